package exec

import (
	"context"
	"hash/fnv"
	"maps"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/planner/incremental"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// JoinKeys is the plan of a query for the keys that a writer of an incremental view must lock.
type JoinKeys struct {
	incremental.JoinLock
	Plan *plan.Plan
}

// joinKeyQuery is a compiled JoinKeys.
type joinKeyQuery struct {
	incremental.JoinLock
	query *Prepared
	types []*types.T
}

// joinLocker locks the join keys of one set of changes. The names of the locks have hashes of the keys.
type joinLocker struct {
	view *IncrementalView
	// wanted are the locks to take next. held are some of those that have been taken.
	wanted, held map[string]kvpb.LockStrength
}

// joinLocksPerBatch limits the memory of a joinLocker and the size of its requests.
const joinLocksPerBatch = 4096

// lockJoins waits for the transactions that have changed rows which the changed rows may join with, and makes later
// ones wait. At READ COMMITTED, the transaction's snapshot afterwards has the newest such rows.
func (v *IncrementalView) lockJoins(ctx context.Context, d *delta) error {
	l := &joinLocker{view: v, wanted: map[string]kvpb.LockStrength{}, held: map[string]kvpb.LockStrength{}}
	// Writers that begin at different ends of a chain of joins would deadlock if each took its locks on the way. So
	// all locks are first taken in one order, as the rows are now.
	for i := range v.joinKeys {
		if err := l.collect(ctx, d, &v.joinKeys[i]); err != nil {
			return err
		}
	}
	if err := l.lock(ctx); err != nil {
		return err
	}
	// The rows on the way to a distant join can have changed until the nearer joins were locked.
	for i := range v.joinKeys {
		if v.joinKeys[i].Distance == 0 {
			continue
		}
		if err := l.collect(ctx, d, &v.joinKeys[i]); err != nil {
			return err
		}
		if err := l.lock(ctx); err != nil {
			return err
		}
	}
	return nil
}

// collect adds the locks that a query finds for both versions of the changed rows to l.wanted.
func (l *joinLocker) collect(ctx context.Context, d *delta, q *joinKeyQuery) error {
	strength := kvpb.LockShare
	if q.Exclusive {
		strength = kvpb.LockUpdate
	}
	hash := fnv.New64a()
	var key []byte
	want := func(values []types.Datum) (err error) {
		if slices.ContainsFunc(values, func(d types.Datum) bool { return d.Null }) {
			return nil
		}
		if key, err = incremental.AppendKeys(key[:0], q.types, values); err != nil {
			return err
		}
		hash.Reset()
		hash.Write(key)
		name := string(keys.JoinLock(uint32(l.view.table.ID), q.Join, hash.Sum64()))
		if max(l.held[name], l.wanted[name]) < strength {
			l.wanted[name] = strength
		}
		if len(l.wanted) < joinLocksPerBatch {
			return nil
		}
		return l.lock(ctx)
	}
	for _, version := range []rowVersion{oldVersion, newVersion} {
		if env := d.env(q.Source, version); env != nil {
			if err := l.view.run(ctx, q.query, env, true, want); err != nil {
				return err
			}
		}
	}
	return nil
}

// lock takes the wanted locks.
func (l *joinLocker) lock(ctx context.Context) error {
	if len(l.wanted) == 0 {
		return nil
	}
	rt := l.view.rt
	b := &txn.Batch{Latest: true, Untracked: true, AllWrites: true, LockTimeout: rt.env.LockTimeout}
	for _, name := range slices.Sorted(maps.Keys(l.wanted)) {
		b.Requests = append(b.Requests, kvpb.Request{Kind: kvpb.Get, Key: []byte(name), Lock: l.wanted[name]})
	}
	if _, err := rt.env.Txn.Send(ctx, b); err != nil {
		return lockError(err, l.view.table)
	}
	if len(l.held) >= joinLocksPerBatch {
		clear(l.held)
	}
	maps.Copy(l.held, l.wanted)
	clear(l.wanted)
	// The previous holders have not seen this transaction's changes, so it must come after them. Above READ COMMITTED,
	// the commit then fails if the snapshot lacks one of their changes that matters.
	rt.env.Txn.CommitAfterPresent()
	rt.env.Txn.Step()
	rt.view = rt.env.Txn.ViewOfAllWrites()
	return nil
}
