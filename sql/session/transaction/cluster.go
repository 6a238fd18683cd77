package transaction

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/gateway/outcome"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// Cluster holds what a node knows about the SQL transactions of all sessions on all nodes: their numbers, their
// outcomes and the names of the prepared ones. It is safe for concurrent use.
type Cluster struct {
	Clock    *hlc.Clock
	DB       *txn.DB
	Logger   *slog.Logger
	Manager  *catalog.Manager
	Node     kvpb.NodeID
	Peers    *peer.Cluster
	Topology feature.Topology

	xids     *catalog.TransactionIDs
	outcomes *outcome.Log
	floors   sync.Map // from a kvpb.NodeID to a uint64 below which that node gives out no transaction IDs
}

// Start must be called before any other method, and Stop after the last.
func (cl *Cluster) Start() {
	cl.xids = catalog.NewTransactionIDs(cl.DB.NonTransactional(), cl.Clock.Now())
	cl.outcomes = outcome.NewLog(outcome.Config{
		DB: cl.DB, Node: cl.Node, Logger: cl.Logger, IsOpenOn: cl.isOpenOn, IsPrepared: cl.isPrepared,
	})
}

// Stop ends the background work.
func (cl *Cluster) Stop() {
	cl.outcomes.Close()
	cl.xids.Close()
}

// PrepareIDs reserves transaction IDs in the background, so that a new session need not wait for its first one.
func (cl *Cluster) PrepareIDs() { cl.xids.Prepare() }

// AnswerTransactions serves the parts of another node's request that concern transactions.
func (cl *Cluster) AnswerTransactions(ctx context.Context, r *peer.Request, a *peer.Answer) {
	if r.Floor != nil {
		cl.answerFloor(ctx, r.Floor, a)
	}
	if r.IsOpen != 0 {
		a.Found = cl.outcomes.IsOpen(r.IsOpen)
	}
	if r.Window != nil {
		a.Found = cl.DB.CloseWindow(*r.Window)
	}
}

// members returns the nodes that have not been decommissioned, whether or not they are alive.
func (cl *Cluster) members() (ids []kvpb.NodeID) {
	if cl.Topology == nil {
		return []kvpb.NodeID{cl.Node}
	}
	for _, n := range cl.Topology.Nodes() {
		if n.Membership != "decommissioned" {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

// askOrExclude sends a request about a node's transactions from a timestamp on. If the node does not answer, it waits
// until that can be excluded. The answer for a node that was excluded by the timestamp has only Found.
func (cl *Cluster) askOrExclude(
	ctx context.Context, node kvpb.NodeID, r *peer.Request, at hlc.Timestamp,
) (*peer.Answer, error) {
	const pause = 250 * time.Millisecond
	for {
		since, excluded, err := cl.Manager.ExcludedSince(ctx, node)
		switch {
		case err != nil:
			return nil, err
		case excluded && !at.Less(since):
			return &peer.Answer{Found: true}, nil
		case excluded: // The session can retry this error by itself.
			return nil, &kvpb.TransactionRetryError{Reason: kvpb.RetryDeadline, At: since}
		}
		asking, cancel := context.WithTimeout(ctx, peer.Timeout)
		a, err := cl.Peers.Ask(asking, node, r)
		cancel()
		if err == nil {
			return a, nil
		}
		if err := cl.Manager.Exclude(ctx, node); err != nil {
			return nil, err
		}
		if err := hlc.Sleep(ctx, pause); err != nil {
			return nil, err
		}
	}
}

// isOpenOn is outcome.Config.IsOpenOn.
func (cl *Cluster) isOpenOn(ctx context.Context, gateway kvpb.NodeID, id uint64) (bool, error) {
	hasLeft := func(n feature.NodeStatus) bool { return n.ID == gateway && n.Membership == "decommissioned" }
	if cl.Topology != nil && slices.ContainsFunc(cl.Topology.Nodes(), hasLeft) {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, peer.Timeout)
	defer cancel()
	a, err := cl.Peers.Ask(ctx, gateway, &peer.Request{IsOpen: id})
	return err == nil && a.Found, err
}

// isPrepared is outcome.Config.IsPrepared.
func (cl *Cluster) isPrepared(ctx context.Context, id uint64) (bool, error) {
	entries, err := cl.preparedEntries(ctx, keys.PreparedPrefix, keys.PrefixEnd(keys.PreparedPrefix))
	return slices.ContainsFunc(entries, func(e *PreparedEntry) bool { return e.XID == id }), err
}

// runningTransactions lists the numbers below a floor whose transactions had not ended at its timestamp.
func (cl *Cluster) runningTransactions(ctx context.Context, floor *peer.Floor) ([]uint64, error) {
	running, err := cl.preparedAt(ctx, floor.At)
	if err != nil {
		return nil, err
	}
	for _, node := range cl.members() {
		a, err := cl.raiseFloor(ctx, node, floor)
		if err != nil {
			return nil, err
		}
		running = append(running, a.Running...)
	}
	return running, nil
}

// orderTransactionID returns when all nodes give out only higher numbers than id. It asks those of which that is not
// known yet, so it costs little while one node has all the transactions that show their numbers.
func (cl *Cluster) orderTransactionID(ctx context.Context, id uint64) error {
	if _, err := cl.xids.SkipTo(ctx, id+1); err != nil {
		return err
	}
	nodes := cl.members()
	errs := make([]error, len(nodes))
	var requests sync.WaitGroup
	for i, node := range nodes {
		if floor, known := cl.floors.Load(node); node == cl.Node || (known && floor.(uint64) > id) {
			continue
		}
		requests.Go(func() {
			a, err := cl.raiseFloor(ctx, node, &peer.Floor{ID: id + 1, At: hlc.MaxTimestamp, Skip: true})
			if err == nil {
				cl.floors.Store(node, a.Floor)
			}
			errs[i] = err
		})
	}
	requests.Wait()
	return cmp.Or(errs...)
}

// answerFloor is the other side of raiseFloor.
func (cl *Cluster) answerFloor(ctx context.Context, floor *peer.Floor, a *peer.Answer) {
	switch err := cl.xids.Rejoin(ctx, cl.Manager.RejoinedIn()); {
	case err != nil:
	case floor.Skip:
		a.Floor, err = cl.xids.SkipTo(ctx, floor.ID)
		a.Found = err == nil
	default:
		a.Running, a.Found = cl.xids.RaiseFloor(floor.ID, floor.At)
	}
}

// raiseFloor sends a floor to a node, unless that is excluded.
func (cl *Cluster) raiseFloor(ctx context.Context, node kvpb.NodeID, floor *peer.Floor) (*peer.Answer, error) {
	a, err := cl.askOrExclude(ctx, node, &peer.Request{Floor: floor}, floor.At)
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
func (cl *Cluster) preparedAt(ctx context.Context, at hlc.Timestamp) (ids []uint64, _ error) {
	entries, err := cl.readPreparedEntries(ctx, keys.PreparedPrefix, keys.PrefixEnd(keys.PreparedPrefix), at)
	for _, e := range entries {
		ids = append(ids, e.XID)
	}
	return ids, err
}
