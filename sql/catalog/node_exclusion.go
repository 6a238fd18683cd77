package catalog

import (
	"context"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// A snapshot of transaction IDs cannot ask a dead node which transactions it is running, and a node that seems dead may
// only be cut off. Such a node is excluded: once its catalog lease has expired, a record beside the lease declares all
// of its transactions and unused numbers void. The node removes the record when it next acquires a lease. It then
// aborts its older transactions (checkTerm) and discards its numbers (TransactionIDs.Rejoin).

// exclusionKey returns the key of that record. Its value reads as an expired lease.
func exclusionKey(node kvpb.NodeID) []byte { return append(leaseKey(node), 'x') }

// ExcludedSince returns the timestamp since which no transaction of a node has committed and none with a number that it
// has reserved so far can commit. ok is false unless the node is excluded.
func (m *Manager) ExcludedSince(ctx context.Context, node kvpb.NodeID) (since hlc.Timestamp, ok bool, err error) {
	err = m.config.DB.Run(ctx, txn.Options{Name: "node exclusion", ReadOnly: true},
		func(ctx context.Context, t *txn.Txn) error {
			get := kvpb.Request{Kind: kvpb.Get, Key: exclusionKey(node)}
			responses, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{get}})
			if err == nil {
				since, ok = responses[0].Timestamp, responses[0].Value != nil
			}
			return err
		})
	return since, ok, err
}

// Exclude excludes a node, unless it has a valid lease.
func (m *Manager) Exclude(ctx context.Context, node kvpb.NodeID) error {
	return m.config.DB.Run(ctx, txn.Options{Name: "node exclusion"}, func(ctx context.Context, t *txn.Txn) error {
		leases, err := m.readLeases(ctx, t, leaseKey(node), nil)
		if err != nil || len(leases) > 0 {
			return err
		}
		_, err = t.Send(ctx, &txn.Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Put, Key: exclusionKey(node), Value: []byte("{}")}}, Commit: true,
		})
		return err
	})
}

// endExclusion removes this node's exclusion, if it has one, in the transaction that acquires a lease.
func (m *Manager) endExclusion(ctx context.Context, t *txn.Txn) error {
	key := exclusionKey(m.config.Node)
	responses, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key}}})
	if err != nil || responses[0].Value == nil {
		return err
	}
	m.wasExcluded = true
	_, err = t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Delete, Key: key}}})
	return err
}

// RejoinedIn returns the term of the lease that ended this node's latest exclusion, or 0.
func (m *Manager) RejoinedIn() int64 { return m.rejoinedIn.Load() }

// Number returns a new number for the transaction, which the caller must pass to ids.End.
func (x *Transaction) Number(ctx context.Context, ids *TransactionIDs) (uint64, error) {
	if err := x.ensureLease(ctx); err != nil {
		return 0, err
	}
	if err := ids.Rejoin(ctx, x.manager.RejoinedIn()); err != nil {
		return 0, err
	}
	return ids.Next(ctx)
}

// Rejoin discards all numbers from before a value of Manager.RejoinedIn, unless that has been done.
func (t *TransactionIDs) Rejoin(ctx context.Context, term int64) error {
	if term <= t.rejoinedIn.Load() {
		return nil
	}
	floor, err := t.Ceiling(ctx)
	t.mu.Lock()
	defer t.mu.Unlock()
	if err == nil && term > t.rejoinedIn.Load() {
		t.floor = max(t.floor, floor)
		t.discardBelowFloor()
		clear(t.log.running)
		t.rejoinedIn.Store(term)
	}
	return err
}
