package sql

import (
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/peer"
	"github.com/cairndb/cairn/sql/types"
)

// unknownOutcomeDelay is how long a transaction counts as running after its commit has had an unknown outcome. It
// exceeds the time for which a catalog lease lets the commit take effect.
const unknownOutcomeDelay = time.Minute

// currentSnapshot is the snapshot of transaction IDs for a read timestamp. catalog/transaction_log.go describes it.
type currentSnapshot struct {
	types.Snapshot
	at hlc.Timestamp
}

// endTransactionID releases the transaction's number, if it has one. It counts as running until the delay has passed.
func (s *Session) endTransactionID(delay time.Duration) {
	if s.tx.xid != 0 {
		s.server.xids.End(s.tx.xid, s.server.config.Clock.Now().Add(delay))
		s.tx.xid = 0
	}
}

// CurrentSnapshot implements types.SessionFunctions.
func (s *sessionFunctions) CurrentSnapshot(ctx context.Context) (*types.Snapshot, error) {
	s.ensureTxn()
	if s.tx.kv.CanTakeSnapshot() { // Otherwise the statement has read rows, which the result must describe.
		if err := s.tx.kv.RemoveUncertainty(ctx); err != nil {
			return nil, err
		}
	}
	at := s.tx.kv.ReadTimestamp()
	if s.tx.snapshot != nil && s.tx.snapshot.at == at {
		return &s.tx.snapshot.Snapshot, nil
	}
	ceiling, err := s.server.xids.Ceiling(ctx)
	if err != nil {
		return nil, err
	}
	running, err := s.server.runningTransactions(ctx, &peer.Floor{ID: ceiling, At: at})
	if err != nil {
		return nil, err
	}
	slices.Sort(running)
	snapshot := types.Snapshot{Minimum: slices.Min(append(running, ceiling)), Maximum: ceiling}
	snapshot.Running = slices.DeleteFunc(slices.Compact(running), func(id uint64) bool { return id == s.tx.xid })
	s.tx.snapshot = &currentSnapshot{snapshot, at}
	return &snapshot, nil
}

// runningTransactions lists the numbers below a floor whose transactions had not ended at its timestamp.
func (s *Server) runningTransactions(ctx context.Context, floor *peer.Floor) ([]uint64, error) {
	running, err := s.preparedAt(ctx, floor.At)
	if err != nil {
		return nil, err
	}
	nodes := []feature.NodeStatus{{ID: s.config.Node}}
	if s.config.Topology != nil {
		nodes = s.config.Topology.Nodes()
	}
	for _, n := range nodes {
		if n.Membership == "decommissioned" {
			continue
		}
		own, err := s.runningOn(ctx, n.ID, floor)
		if err != nil {
			return nil, err
		}
		running = append(running, own...)
	}
	return running, nil
}

// runningOn is runningTransactions for one node. If that does not answer, it waits until the node can be excluded.
func (s *Server) runningOn(ctx context.Context, node kvpb.NodeID, floor *peer.Floor) ([]uint64, error) {
	const pause = 250 * time.Millisecond
	for {
		since, excluded, err := s.config.Catalog.ExcludedSince(ctx, node)
		switch {
		case err != nil || excluded && !floor.At.Less(since):
			return nil, err
		case excluded: // The session can retry this error by itself.
			return nil, &kvpb.TransactionRetryError{Reason: kvpb.RetryDeadline, At: since}
		}
		asking, cancel := context.WithTimeout(ctx, peer.Timeout)
		a, err := s.peers.Ask(asking, node, &peer.Request{Floor: floor})
		cancel()
		switch {
		case err == nil && a.Found:
			return a.Running, nil
		case err == nil:
			return nil, pgerror.Newf(pgerror.SerializationFailure,
				"node %d no longer knows which transactions were running when the snapshot was taken", node)
		}
		if err := s.config.Catalog.Exclude(ctx, node); err != nil {
			return nil, err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// preparedAt returns the numbers of the transactions that were prepared at a timestamp.
func (s *Server) preparedAt(ctx context.Context, at hlc.Timestamp) (ids []uint64, _ error) {
	entries, err := s.readPreparedEntries(ctx, keys.PreparedPrefix, keys.PrefixEnd(keys.PreparedPrefix), at)
	for _, e := range entries {
		ids = append(ids, e.XID)
	}
	return ids, err
}
