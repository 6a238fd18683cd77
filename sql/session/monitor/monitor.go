// Package monitor shows a session what the other sessions of the cluster are doing, and lets it signal them. It has the
// rows of pg_stat_activity, pg_locks and pg_stat_database, the views cairn.statements and cairn.contention, and the
// details of errors about conflicts. Package peer collects the data from the nodes.
package monitor

import (
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/gateway/peer"
)

// Monitor implements the methods of types.SessionFunctions and catalog.SessionState that concern other sessions.
type Monitor struct {
	// Session is the one that asks. Its rights decide what it may see.
	Session feature.Session
	// PreparedName returns the name of a transaction if it is prepared.
	PreparedName func(context.Context, kvpb.TxnID) (string, bool)
}

// Activity implements catalog.SessionState. It returns the rows of pg_stat_activity for all nodes.
func (m Monitor) Activity(ctx context.Context) []catalog.Activity {
	sessions := m.lockSnapshot(ctx).sessions
	rights := m.observerRights(ctx)
	for i := range sessions {
		hideActivity(rights, &sessions[i])
	}
	return sessions
}

// Locks implements catalog.SessionState. It returns the rows of pg_locks for all nodes.
func (m Monitor) Locks(ctx context.Context) []catalog.Lock {
	return m.lockSnapshot(ctx).rows()
}

// BlockingPIDs implements types.SessionFunctions.
func (m Monitor) BlockingPIDs(ctx context.Context, pid int32) ([]int32, error) {
	return m.lockSnapshot(ctx).blocking(pid), nil
}

// SafeSnapshotBlockers implements types.SessionFunctions.
func (m Monitor) SafeSnapshotBlockers(ctx context.Context, pid int32) []int32 {
	sessions := m.Session.Node().Peers.AskAll(ctx, &peer.Request{Sessions: true}).Sessions
	var blockers []int32
	for _, waiter := range sessions {
		if waiter.PID != pid {
			continue
		}
		for _, a := range sessions { // The waiter may not have noticed yet that a transaction has ended.
			if a.SerializableWriter && slices.Contains(waiter.AwaitedWriters, a.PID) {
				blockers = append(blockers, a.PID)
			}
		}
	}
	return blockers
}

// Scans implements catalog.SessionState.
func (m Monitor) Scans(ctx context.Context) map[catalog.ID]catalog.ScanCount {
	return m.Session.Node().Peers.AskAll(ctx, &peer.Request{Scans: true}).Scans
}

// hiddenQuery replaces the statements of sessions that the current user may not inspect.
const hiddenQuery = "<insufficient privilege>"

// hideActivity clears all fields of a pg_stat_activity row except those that identify the session. It does nothing if
// rights, which are those of the user who reads the view, include the privileges of the session's role or of
// pg_read_all_stats.
func hideActivity(rights *catalog.Rights, a *catalog.Activity) {
	if rights != nil && (rights.Has(a.User) || rights.Has(catalog.ReadAllStats)) {
		return
	}
	if a.Progress != nil {
		a.Progress = &catalog.Progress{Command: a.Progress.Command}
	}
	*a = catalog.Activity{
		PID: a.PID, Database: a.Database, User: a.User, ApplicationName: a.ApplicationName, Query: hiddenQuery,
		Transaction: a.Transaction, Ended: a.Ended, XID: a.XID, Progress: a.Progress,
		BackendStart: catalog.NoTime, QueryStart: catalog.NoTime, XactStart: catalog.NoTime,
		StateChange: catalog.NoTime,
	}
}

// observerRights returns the current user's rights, or nil if they cannot be read. It does not use the session's
// transaction, which may have failed.
func (m Monitor) observerRights(ctx context.Context) (rights *catalog.Rights) {
	names := catalog.Names{Database: m.Session.CurrentDatabase(), User: m.Session.CurrentUser()}
	_ = m.Session.Node().Read(ctx, names, func(x *catalog.Transaction) (err error) {
		rights, err = x.Rights(ctx, names.User)
		return err
	})
	return rights
}

// pollInterval is the longest pause between two checks of a statement that waits for other sessions.
const pollInterval = 20 * time.Millisecond

// Poll calls done until it returns true or an error, or until the timeout has passed, and returns its last result.
func Poll(ctx context.Context, timeout time.Duration, done func() (bool, error)) (bool, error) {
	began := time.Now()
	for pause := time.Millisecond; ; pause = min(2*pause, pollInterval) {
		if ok, err := done(); ok || err != nil || time.Since(began) > timeout {
			return ok, err
		}
		if err := hlc.Sleep(ctx, pause); err != nil {
			return false, err
		}
	}
}
