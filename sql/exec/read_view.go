package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// A runtime is the frame of one running statement or cursor. It has its own read view, memory account and queue of
// constraint checks, so several can be open in one transaction without affecting each other.

// send sends a batch under the execution's read view, unless it has its own. Every request for present rows goes
// through it.
func (rt *runtime) send(ctx context.Context, b *txn.Batch) ([]kvpb.Response, error) {
	if b.View == nil {
		b.View = &rt.view
		defer func() { b.View = nil }()
	}
	b.Changes = rt.writes
	if b.Wait == kvpb.WaitSkip {
		b.Candidates = &rt.candidates
	}
	switch rt.env.baseReads {
	case validatedReads:
		b.Validated = true
	case latestReads:
		b.Latest, b.Untracked = true, true
	}
	responses, err := rt.env.Txn.Send(ctx, b)
	// Only a locking read must skip the rows that the transaction has modified since the read view was taken. One that
	// follows rows leaves that to recheckingLock, which knows their new keys.
	if err != nil || !rt.mayMeetModified() || b.AllWrites || b.Mode == kvpb.ModeFollow || len(b.Requests) == 0 ||
		!isLockingRead(&b.Requests[0]) {
		return responses, err
	}
	return responses, rt.dropModified(ctx, b.Requests, responses)
}

// send sends a batch of the fetcher's reads. Those of a table at an earlier time bypass the statement's transaction.
func (f *fetcher) send(ctx context.Context, b *txn.Batch) ([]kvpb.Response, error) {
	if f.table.Past != nil {
		return f.table.Past.Txn().Send(ctx, b)
	}
	return f.rt.send(ctx, b)
}

// mayMeetModified reports whether the execution can read a row that the transaction has modified since the read view. A
// statement that writes without data-modifying CTEs never reads a row again after modifying it.
func (rt *runtime) mayMeetModified() bool { return !rt.writes || rt.modifyingCTEs }

// modified is Transaction.Modified for the read view, and includes the statement's pending writes.
func (rt *runtime) modified(ctx context.Context, keys [][]byte) ([]bool, error) {
	for _, w := range rt.writers {
		if err := w.send(ctx); err != nil {
			return nil, err
		}
	}
	return rt.env.Txn.Modified(ctx, rt.view, keys)
}

func isLockingRead(r *kvpb.Request) bool {
	return r.Lock != kvpb.LockNone && (r.Kind == kvpb.Get || r.Kind == kvpb.Scan || r.Kind == kvpb.ReverseScan)
}

// step advances the execution's read view past its own writes. Constraint checks and referential actions use it after
// the statement's plan has finished.
func (rt *runtime) step() {
	rt.env.Txn.Step()
	rt.view = rt.env.Txn.View()
}

// dropModified removes the rows that the transaction has modified since the view from the responses to locking reads.
// As in PostgreSQL, FOR UPDATE skips a row that a CTE of the statement, or a statement after a cursor's DECLARE, has
// modified.
func (rt *runtime) dropModified(ctx context.Context, requests []kvpb.Request, responses []kvpb.Response) error {
	var keys [][]byte
	for i := range responses {
		if responses[i].Value != nil {
			keys = append(keys, requests[i].Key)
		}
		for _, row := range responses[i].Rows {
			keys = append(keys, row.Key)
		}
	}
	modified, err := rt.modified(ctx, keys)
	if err != nil || modified == nil {
		return err
	}
	next := func(kvpb.KeyValue) bool {
		first := modified[0]
		modified = modified[1:]
		return first
	}
	for i := range responses {
		r := &responses[i]
		if r.Value != nil && next(kvpb.KeyValue{}) {
			r.Value, r.Found = nil, false
		}
		r.Rows = slices.DeleteFunc(r.Rows, next)
	}
	return nil
}
