package outcome

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/onestore"
	"github.com/cairndb/cairn/txn"
)

func TestOutcomesAreFinalUntilTheyAreSwept(t *testing.T) {
	for _, isolation := range []kvpb.Isolation{kvpb.Serializable, kvpb.Snapshot, kvpb.ReadCommitted} {
		synctest.Test(t, func(t *testing.T) { testOutcomes(t, isolation) })
	}
}

func testOutcomes(t *testing.T, isolation kvpb.Isolation) {
	const committed, rolledBack, cutOff, committing = 0, 1, 2, 3
	store := onestore.Open(t)
	ctx, db := t.Context(), txn.NewDB(txn.Config{Sender: store.Router, Clock: store.Clock, Node: 1})
	defer db.Close()
	var l *Log
	l = NewLog(Config{
		DB: db, IsPrepared: func(context.Context, uint64) (bool, error) { return false, nil },
		IsOpenOn: func(_ context.Context, _ kvpb.NodeID, id uint64) (bool, error) {
			if id == cutOff {
				return false, errors.New("the gateway does not answer")
			}
			return l.IsOpen(id), nil
		},
	})
	defer l.Close()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	expect := func(all ...Status) {
		t.Helper()
		for id, want := range all {
			if got, err := l.Status(ctx, uint64(id)); got != want || err != nil {
				t.Errorf("transaction %d: got %q and %v, want %q", id, got, err, want)
			}
		}
	}
	var all [4]*txn.Txn
	for id := range all {
		check(l.Begin(ctx, uint64(id)))
	}
	begun := db.Clock().Now()
	for id := range all {
		all[id] = db.Begin(txn.Options{Isolation: isolation})
		defer all[id].Rollback(ctx)
	}
	check(Record(ctx, all[committed], committed, Committed))
	check(all[committed].Commit(ctx))
	check(Record(ctx, all[committing], committing, Committed))
	check(all[committing].Flush(ctx))
	l.End(committed)
	l.End(rolledBack)

	check(l.sweep(ctx, begun))
	expect(Committed, Aborted, Aborted, InProgress)
	check(l.sweep(ctx, db.Clock().Now()))
	expect(Unknown, Unknown, Aborted, InProgress)
	if Record(ctx, all[cutOff], cutOff, Committed) == nil && all[cutOff].Commit(ctx) == nil {
		t.Error("a transaction has committed after it was reported as aborted")
	}
	check(all[committing].Commit(ctx))
	expect(Unknown, Unknown, Aborted, Committed)
}
