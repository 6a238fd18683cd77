package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rpc"
)

// drainRequest starts draining a node or polls the progress.
type drainRequest struct {
	// Node is the node to drain. Zero means the node that receives the request.
	Node kvpb.NodeID `json:"node,omitempty"`
	// Timeout limits how long the node waits for its clients to disconnect.
	Timeout time.Duration `json:"timeout"`
}

// DrainStatus describes the progress of a drain.
type DrainStatus struct {
	Node kvpb.NodeID `json:"node"`
	// Connections and Leases count the remaining client connections and transferable leases.
	Connections int `json:"connections"`
	Leases      int `json:"leases"`
	// Lagging and Vital count the replicated ranges that would be unavailable without the node, because other nodes
	// are still catching up, or because too few others run. They are set together with Done.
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
		status.Lagging, status.Vital = topology{n}.reports(ctx).needing(n.identity.Node, n.directory.Live)
	default:
	}
	status.Connections, status.Leases = n.sql.Sessions(), n.kv.LeasesToMove()
	return status, ctx.Err()
}

// needing returns DrainStatus.Lagging and Vital of a node.
func (reports rangeReports) needing(node kvpb.NodeID, live func(kvpb.NodeID) bool) (lagging, vital int) {
	remains := func(m kvpb.ReplicaDescriptor) bool { return m.Node != node && live(m.Node) }
	hasPeers := false // The operator of a single node knows that stopping it stops everything.
	for _, r := range reports {
		hasPeers = hasPeers || len(r.Descriptor.Replicas) > 1
	}
	for _, r := range reports.current() {
		ready := func(m kvpb.ReplicaDescriptor) bool {
			return remains(m) && slices.Contains(r.reporters, m.Node) && !slices.Contains(r.lagging, m.Node)
		}
		switch {
		case !hasPeers || !slices.Contains(r.reporters, node):
		case !r.Descriptor.HasQuorum(remains):
			vital++
		case !r.Descriptor.HasQuorum(ready):
			lagging++
		}
	}
	return lagging, vital
}

// beginDrain starts disconnecting clients and transferring leases in the background. Later calls do nothing.
func (n *Node) beginDrain(timeout time.Duration) {
	if n.draining.Swap(true) {
		return
	}
	n.kv.BeginDrain()
	n.beat() // Tell the other nodes to stop sending leases and replicas.
	n.config.Logger.Info("draining", "timeout", timeout)
	n.events.Record(nodeEvent(n.identity.Node, "draining", "is draining"))
	n.run(func() {
		defer close(n.drained)
		ctx, cancel := context.WithTimeout(n.running, timeout+leaseDrainTime)
		defer cancel()
		leases := make(chan error, 1)
		n.run(func() { leases <- n.kv.Drain(ctx) })
		n.drainClients(ctx, timeout)
		// The node may have acquired further leases while it waited for its clients.
		err := errors.Join(<-leases, n.kv.Drain(ctx))
		n.config.Logger.Info("drained", "connections", n.sql.Sessions(), "leases", n.kv.LeasesToMove(), "error", err)
	})
}
