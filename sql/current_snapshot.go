package sql

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/pgerror"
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
	if s.tx.isTracked() {
		s.server.outcomes.End(s.tx.xid)
	}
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
	s.tx.kv.PinSnapshot()
	view, _ := s.calls.ReadView()
	at := s.tx.kv.TimestampOf(view)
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
	for _, node := range s.members() {
		a, err := s.raiseFloor(ctx, node, floor)
		if err != nil {
			return nil, err
		}
		running = append(running, a.Running...)
	}
	return running, nil
}

// orderTransactionID returns when all nodes give out only higher numbers than id. It asks those of which that is not
// known yet, so it costs little while one node has all the transactions that show their numbers.
func (s *Server) orderTransactionID(ctx context.Context, id uint64) error {
	if _, err := s.xids.SkipTo(ctx, id+1); err != nil {
		return err
	}
	nodes := s.members()
	errs := make([]error, len(nodes))
	var requests sync.WaitGroup
	for i, node := range nodes {
		if floor, known := s.floors.Load(node); node == s.config.Node || (known && floor.(uint64) > id) {
			continue
		}
		requests.Go(func() {
			a, err := s.raiseFloor(ctx, node, &peer.Floor{ID: id + 1, At: hlc.MaxTimestamp, Skip: true})
			if err == nil {
				s.floors.Store(node, a.Floor)
			}
			errs[i] = err
		})
	}
	requests.Wait()
	return cmp.Or(errs...)
}

// answerFloor is the other side of raiseFloor.
func (s *Server) answerFloor(ctx context.Context, floor *peer.Floor, a *peer.Answer) {
	switch err := s.xids.Rejoin(ctx, s.config.Catalog.RejoinedIn()); {
	case err != nil:
	case floor.Skip:
		a.Floor, err = s.xids.SkipTo(ctx, floor.ID)
		a.Found = err == nil
	default:
		a.Running, a.Found = s.xids.RaiseFloor(floor.ID, floor.At)
	}
}

// raiseFloor sends a floor to a node, unless that is excluded.
func (s *Server) raiseFloor(ctx context.Context, node kvpb.NodeID, floor *peer.Floor) (*peer.Answer, error) {
	a, err := s.askOrExclude(ctx, node, &peer.Request{Floor: floor}, floor.At)
	switch {
	case err != nil || a.Found:
		return a, err
	case floor.Skip: // The session can retry this error by itself.
		return nil, &kvpb.TransactionRetryError{Reason: kvpb.RetryDeadline}
	}
	return nil, pgerror.Newf(pgerror.SerializationFailure,
		"node %d no longer knows which transactions were running when the snapshot was taken", node)
}

// preparedAt returns the numbers of the transactions that were prepared at a timestamp.
func (s *Server) preparedAt(ctx context.Context, at hlc.Timestamp) (ids []uint64, _ error) {
	entries, err := s.readPreparedEntries(ctx, keys.PreparedPrefix, keys.PrefixEnd(keys.PreparedPrefix), at)
	for _, e := range entries {
		ids = append(ids, e.XID)
	}
	return ids, err
}
