package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rpc"
)

// drainRequest starts draining a node or polls the progress.
type drainRequest struct {
	// Node is the node to drain. Zero means the node that receives the request.
	Node kvpb.NodeID `json:"node,omitempty"`
	// Timeout limits how long the node waits for open transactions.
	Timeout time.Duration `json:"timeout"`
}

// DrainStatus describes the progress of a drain.
type DrainStatus struct {
	Node kvpb.NodeID `json:"node"`
	// Connections and Leases count the remaining client connections and transferable leases.
	Connections int `json:"connections"`
	Leases      int `json:"leases"`
	// Lagging and Vital count the ranges that would be unavailable without the node, because other nodes
	// are still catching up, or because too few others stay. They are set together with Done.
	Lagging int `json:"lagging"`
	Vital   int `json:"vital"`
	// Done is true if the drain has finished or timed out.
	Done bool `json:"done"`
}

// checkServing returns an error if the node cannot reach the cluster's ranges yet. It does not block.
func (n *Node) checkServing() error {
	select {
	case <-n.serving:
		return nil
	default:
		return errors.New("this node can't reach enough of the cluster's nodes yet")
	}
}

// handleDrain drains this node, or forwards the request to the node that it names. A drained node serves no clients and
// holds no leases until it restarts. Its replicas remain followers.
func (n *Node) handleDrain(ctx context.Context, r *drainRequest) (*DrainStatus, error) {
	if err := n.checkServing(); err != nil {
		return nil, err
	}
	if !n.ready.Load() {
		return nil, errors.New("this node is starting; try again in a moment")
	}
	if r.Node != 0 && r.Node != n.identity.Node {
		s, known := n.directory.Status(r.Node)
		switch {
		case !known:
			return nil, fmt.Errorf("there is no node %d\n  cairn node ls shows the cluster's nodes",
				r.Node)
		case !s.Live:
			return nil, fmt.Errorf(
				"node %d does not answer and cannot be drained\n  to move its data to other nodes: cairn node "+
					"decommission %d",
				r.Node, r.Node,
			)
		}
		return rpc.Call[drainRequest, DrainStatus](ctx, n.dialer, s.RPCAddress, callDrain, r)
	}
	n.beginDrain(r.Timeout)
	status := &DrainStatus{Node: n.identity.Node}
	select {
	case <-n.drained:
		status.Done = true
		// A lease can arrive at any moment from a node that had not yet heard of the drain, even while the reports are
		// collected. The caller therefore polls until the status shows none.
		bounded, cancel := context.WithTimeout(ctx, leaseDrainTime)
		defer cancel()
		if n.kv.LeasesToMove() > 0 {
			n.config.Logger.Info("transferred late leases", "error", n.kv.Drain(bounded))
		}
		n.gossipWithAll(ctx)    // Of two nodes that are drained at once, at least one must know of the other.
		if n.countPeers() > 0 { // The operator of a single node knows that stopping it stops everything.
			status.Lagging, status.Vital = topology{n}.reports(ctx).needing(n.identity.Node, n.peerStays)
		}
	default:
	}
	status.Connections, status.Leases = n.pgwire.Sessions(), n.kv.LeasesToMove()
	return status, ctx.Err()
}

// gossipWithAll makes one exchange with each live peer.
func (n *Node) gossipWithAll(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, silentAfter)
	defer cancel()
	var calls sync.WaitGroup
	for _, s := range n.directory.Nodes() {
		if s.ID != n.identity.Node && s.Live {
			calls.Go(func() { _, _ = n.gossip(ctx, s.RPCAddress) }) // A silent peer reports no replicas either.
		}
	}
	calls.Wait()
}

// needing returns DrainStatus.Lagging and Vital of a node.
func (reports rangeReports) needing(node kvpb.NodeID, live func(kvpb.NodeID) bool) (lagging, vital int) {
	remains := func(m kvpb.ReplicaDescriptor) bool { return m.Node != node && live(m.Node) }
	for _, r := range reports.current() {
		ready := func(m kvpb.ReplicaDescriptor) bool {
			return remains(m) && slices.Contains(r.reporters, m.Node) && !slices.Contains(r.lagging, m.Node)
		}
		switch {
		case !slices.Contains(r.reporters, node):
		case !r.Descriptor.HasQuorum(remains):
			vital++
		case !r.led || !r.Descriptor.HasQuorum(ready):
			lagging++
		}
	}
	return lagging, vital
}

// beginDrain starts to send the clients and the leases to other nodes, for good. timeout limits open transactions.
func (n *Node) beginDrain(timeout time.Duration) {
	n.kv.BeginDrain()
	n.dismissClients(drainPlan{transactions: timeout})
	n.handingOver.Do(func() { n.run(n.handOverLeases) })
}

// handOverLeases transfers the leases while the clients leave, and for up to leaseDrainTime afterwards.
func (n *Node) handOverLeases() {
	defer close(n.drained)
	ctx, cancel := context.WithCancel(n.running)
	defer cancel()
	early := make(chan error, 1)
	n.run(func() { early <- n.kv.Drain(ctx) })
	select {
	case <-n.clientsGone:
	case <-ctx.Done():
	}
	limit := time.AfterFunc(leaseDrainTime, cancel)
	defer limit.Stop()
	// The node may have acquired further leases while it waited for its clients.
	err := errors.Join(<-early, n.kv.Drain(ctx))
	n.config.Logger.Info("drained", "leases", n.kv.LeasesToMove(), "error", err)
}

// dismissClients passes a plan to the lifecycle, with the configured waits for load balancers and pools.
func (n *Node) dismissClients(plan drainPlan) {
	plan.notice, plan.pools = n.config.DrainNotice, n.config.DrainPoolWait
	if !n.life.drain(time.Now(), plan) {
		return
	}
	n.beat() // Tell the other nodes to stop sending leases and replicas.
	n.config.Logger.Info("draining", "notice", plan.notice, "poolWait", plan.pools, "timeout", plan.transactions)
	n.events.Record(nodeEvent(n.identity.Node, "draining", "is draining"))
	n.run(n.followDrain)
}

// drainStep is the interval at which a draining node looks at its surroundings.
const drainStep = 20 * time.Millisecond

// followDrain steps the lifecycle and applies its phases to the open sessions, until the drain ends or is revoked.
func (n *Node) followDrain() {
	for previous := givingNotice; ; {
		s := n.surroundings()
		current, final := n.life.step(time.Now(), s)
		n.pgwire.CloseIdle(current >= closingSessions)
		if current == closedToClients && previous != current && s.sessions > 0 {
			n.config.Logger.Warn("terminated the sessions whose transactions outlasted the drain")
			n.pgwire.Terminate()
		}
		if current == closedToClients && final {
			_ = n.sqlListener.Close() // Some load balancers check only whether the port is open.
			close(n.clientsGone)
		}
		if final || hlc.Sleep(n.running, drainStep) != nil {
			return
		}
		previous = current
	}
}

func (n *Node) surroundings() surroundings {
	takesClients := func(s cluster.Status) bool { return s.ID != n.identity.Node && stays(s) }
	return surroundings{
		sessions: n.pgwire.Sessions(), alone: !slices.ContainsFunc(n.directory.Nodes(), takesClients),
		leaving: n.directory.State().Membership(n.identity.Node) != cluster.Active, left: isClosed(n.leave),
	}
}

// stays reports whether a node runs and is not about to stop.
func stays(s cluster.Status) bool {
	return s.Live && !s.Draining && s.Membership != cluster.Decommissioned
}

func (n *Node) peerStays(id kvpb.NodeID) bool {
	s, _ := n.directory.Status(id)
	return stays(s)
}

// handleDismiss sends away the clients of a node that is being decommissioned, and reports whether they are gone.
func (n *Node) handleDismiss(_ context.Context, id *kvpb.NodeID) (*bool, error) {
	if !n.ready.Load() || *id != n.identity.Node {
		return new(true), nil
	}
	if n.surroundings().leaving { // Otherwise gossip will tell the node before one of the next calls.
		n.dismissClients(drainPlan{transactions: n.config.DrainTimeout, revocable: true})
	}
	return new(n.life.current() == closedToClients), nil
}

// dismissClientsOf calls handleDismiss on the live ones of some nodes, and reports whether all their clients are gone.
// A node that is too old to know the call does not hold up its decommissioning.
func (n *Node) dismissClientsOf(ctx context.Context, ids []kvpb.NodeID) bool {
	all := true
	for _, id := range ids {
		s, _ := n.directory.Status(id)
		if !s.Live || s.Membership != cluster.Decommissioning {
			continue
		}
		gone, err := askForStatus(ctx, n, s, callDismiss, n.handleDismiss, &id)
		if errors.Is(err, context.DeadlineExceeded) || (err == nil && !*gone) {
			all = false
		}
	}
	return all
}
