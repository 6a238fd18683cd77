package node

import (
	"context"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rpc"
)

const (
	// leaseDrainTime is added to the time limit of a drain, so that a slow client cannot use up the time for the lease
	// transfers. A lease that is not transferred loses its locks, which aborts transactions of other nodes.
	leaseDrainTime = 7 * time.Second
	// lateLeaseTime limits the transfer of the leases that have arrived since the drain.
	lateLeaseTime = 2 * time.Second
	// lastCleanupTime limits the cleanup of the SQL layer when all nodes stop, because the quorum may be gone already.
	// The sockets of the clients are closed sooner, so no client sees the resulting errors.
	lastCleanupTime = 2 * time.Second
	// laggingPause is the interval at which a stopping node asks whether the others have caught up.
	laggingPause = 250 * time.Millisecond
	// announceTimeout limits how long a stopping node waits for the other nodes to acknowledge that it stops.
	announceTimeout = 500 * time.Millisecond
	// redirectTime is how long the node then keeps redirecting the batches that were already on their way.
	redirectTime = 100 * time.Millisecond
	// avoidTime is how long the other nodes send it no batches. By then they have seen its connections close.
	avoidTime = 2 * time.Second
)

// DrainTime returns the longest time for which Stop waits for clients and for lagging nodes.
func (c *Config) DrainTime() time.Duration { return c.DrainNotice + c.DrainPoolWait + c.DrainTimeout }

// Stop takes the node through the remaining phases of a drain, transfers the leases, and stops it. If ctx ends, it
// stops immediately. No acknowledged write is lost in either case.
func (n *Node) Stop(ctx context.Context) error {
	patience, cancel := context.WithTimeout(ctx, n.config.DrainTime())
	defer cancel()
	n.events.Record(nodeEvent(n.identity.Node, "stopping", "is shutting down"))
	n.beginDrain(n.config.DrainTimeout)
	select {
	case <-n.drained:
	case <-ctx.Done():
	}
	n.awaitLaggingPeers(patience)
	n.flushEvents(ctx)
	leases, cancel := context.WithTimeout(ctx, lateLeaseTime)
	defer cancel()
	if err := n.kv.Drain(leases); err != nil {
		n.config.Logger.Warn("stopping before all leases were transferred", "error", err)
	}
	if n.countPeers() > 0 && n.surroundings().alone {
		limit := time.AfterFunc(lastCleanupTime, n.failRequests)
		defer limit.Stop()
	}
	n.closeSQL()
	n.announceStop(ctx)
	return n.close()
}

// awaitLaggingPeers waits while some range needs this node only because another one is still catching up.
func (n *Node) awaitLaggingPeers(ctx context.Context) {
	for last := 0; !n.surroundings().alone && !isClosed(n.leave); {
		lagging, _ := topology{n}.reports(ctx).needing(n.identity.Node, n.peerStays)
		if lagging == 0 || hlc.Sleep(ctx, laggingPause) != nil {
			return
		}
		if lagging != last {
			n.config.Logger.Info("waiting for other nodes to catch up before stopping", "ranges", lagging)
		}
		last = lagging
	}
}

// announceStop asks the other nodes to send no more batches. Their caches may still name this node as a leaseholder,
// and the outcome of a write that crosses the closing of its connection would be ambiguous.
func (n *Node) announceStop(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, announceTimeout)
	defer cancel()
	var calls sync.WaitGroup
	for _, peer := range n.directory.Nodes() {
		if peer.ID == n.identity.Node || !peer.Live {
			continue
		}
		calls.Go(func() {
			// The node stops even if a peer does not answer or is too old to know the call.
			_, _ = rpc.Call[kvpb.NodeID, struct{}](ctx, n.dialer, peer.RPCAddress, callStopping, &n.identity.Node)
			time.Sleep(redirectTime)
		})
	}
	calls.Wait()
}

// stoppingPeers is the set of nodes that have announced within avoidTime that they stop. It is safe for concurrent use.
type stoppingPeers struct {
	until sync.Map // from kvpb.NodeID to time.Time
}

// add handles callStopping.
func (p *stoppingPeers) add(_ context.Context, id *kvpb.NodeID) (*struct{}, error) {
	p.until.Store(*id, time.Now().Add(avoidTime))
	return &struct{}{}, nil
}

func (p *stoppingPeers) contains(id kvpb.NodeID) bool {
	until, found := p.until.Load(id)
	return found && time.Until(until.(time.Time)) > 0
}
