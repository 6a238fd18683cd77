package activity

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/advisory"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/types"
)

func newActivity(t *testing.T) *Activity {
	a := &Activity{
		Types: &types.Context{}, Client: client.Silent{}, Request: &client.Request{},
		Advisory: &advisory.Locks{},
	}
	a.Init()
	t.Cleanup(a.Close)
	return a
}

// expectAfter checks the cause of a context after some virtual time.
func expectAfter(t *testing.T, ctx context.Context, d time.Duration, want error) {
	t.Helper()
	time.Sleep(d)
	synctest.Wait()
	if got := context.Cause(ctx); got != want {
		t.Errorf("the statement's context has the cause %v, want %v", got, want)
	}
}

func TestCancelAffectsOnlyTheRunningStatement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newActivity(t)
		a.CancelStatement()
		ctx := a.BeginStatement("first", 1, 0)
		expectAfter(t, ctx, time.Hour, nil)
		a.CancelStatement()
		expectAfter(t, ctx, 0, client.ErrUserRequest)
		a.EndStatement(IdleOutside, 2)
		expectAfter(t, a.BeginStatement("second", 3, 0), 0, nil)
	})
}

func TestStatementTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newActivity(t)
		a.BeginStatement("fast", 1, time.Second)
		expectAfter(t, a.EndStatement(IdleOutside, 2), time.Minute, nil)
		ctx := a.BeginStatement("slow", 3, 2*time.Second)
		expectAfter(t, ctx, time.Second, nil)
		a.RestartTimeout(2 * time.Second)
		expectAfter(t, ctx, time.Second, nil)
		expectAfter(t, ctx, time.Second, client.ErrStatementTimeout)
	})
}

func TestTransactionTimeoutEndsTheSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newActivity(t)
		a.LimitTransactions(2 * time.Second)
		ctx := a.BeginStatement("BEGIN", 1, 0)
		expectAfter(t, ctx, time.Minute, nil)
		a.TimeTransaction(true)
		a.LimitTransactions(time.Hour) // A running timer ignores the new value.
		expectAfter(t, ctx, time.Second, nil)
		expectAfter(t, ctx, time.Second, client.ErrTransactionTimeout)
		a.EndStatement(IdleAborted, 2)
		expectAfter(t, a.BeginStatement("ROLLBACK", 3, 0), 0, client.ErrTransactionTimeout)
	})
}

func TestShownStates(t *testing.T) {
	a := newActivity(t)
	expect := func(state, waitEvent string, transactionStart int64) {
		t.Helper()
		if r := a.Row(); r.State != state || r.WaitEvent != waitEvent || r.XactStart != transactionStart {
			t.Errorf("got %+v, want %q, %q and %d", r, state, waitEvent, transactionStart)
		}
	}
	a.BeginStatement("BEGIN", 1, 0)
	expect("active", "", 1)
	a.EndStatement(IdleInBlock, 2)
	expect("idle in transaction", "ClientRead", 1)
	a.BeginStatement("SELECT; COMMIT", 3, 0)
	a.AwaitsAdmission.Store(true)
	expect("active", "Admission", 1)
	a.EndStatement(IdleOutside, 4)
	expect("idle", "ClientRead", catalog.NoTime)
}

func TestExportedSnapshots(t *testing.T) {
	a := newActivity(t)
	var id string
	for i := range maxExportedSnapshots {
		var err error
		at := hlc.Timestamp{WallTime: int64(i)}
		if id, err = a.ExportSnapshot(peer.ExportedSnapshot{Timestamp: at}); err != nil {
			t.Fatal(err)
		}
		if s := a.ExportedSnapshot(id); s == nil || s.Timestamp != at {
			t.Fatalf("snapshot %d is %+v", i, s)
		}
	}
	if _, err := a.ExportSnapshot(peer.ExportedSnapshot{}); pgerror.Code(err) != pgerror.ProgramLimitExceeded {
		t.Errorf("got %v beyond the limit", err)
	}
	a.ForgetSnapshots()
	if a.HasExported() || a.ExportedSnapshot(id) != nil {
		t.Error("a snapshot is still exported")
	}
}
