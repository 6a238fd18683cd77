package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rpc"
)

// drainRequest begins a node's drain, or asks how far it is.
type drainRequest struct {
	// Node is who is to drain; 0: who is asked.
	Node kvpb.NodeID `json:"node,omitempty"`
	// Timeout bounds how long clients may take to leave by themselves.
	Timeout time.Duration `json:"timeout"`
}

// DrainStatus is how far a node's drain has come.
type DrainStatus struct {
	Node kvpb.NodeID `json:"node"`
	// Connections of clients, and Leases that another node could hold, that are
	// still there.
	Connections int `json:"connections"`
	Leases      int `json:"leases"`
	// Done: the drain has ended, with what is left.
	Done bool `json:"done"`
}

// waitServing returns an error while the node can't reach the cluster's ranges.
func (n *Node) waitServing() error {
	select {
	case <-n.serving:
		return nil
	default:
		return errors.New("this node can't reach enough of the cluster's nodes yet")
	}
}

// handleDrain drains this node, or passes the request on to the one that is
// meant. A node that has drained serves no clients and holds no leases until it
// is started again; its replicas go on to follow.
func (n *Node) handleDrain(ctx context.Context, r *drainRequest) (*DrainStatus, error) {
	if err := n.waitServing(); err != nil {
		return nil, err
	}
	if !n.ready.Load() {
		return nil, errors.New("this node is starting; try again in a moment")
	}
	if r.Node != 0 && r.Node != n.identity.Node {
		s, known := n.directory.Status(r.Node)
		switch {
		case !known:
			return nil, fmt.Errorf("there is no node %d that this one knows\n  cairn node ls shows the cluster's nodes",
				r.Node)
		case !s.Live:
			return nil, fmt.Errorf(
				"node %d does not answer: there is nothing to drain\n  to move its data to other nodes: cairn node "+
					"decommission %d",
				r.Node, r.Node,
			)
		}
		return rpc.Call[drainRequest, DrainStatus](ctx, n.dialer, s.RPCAddress, callDrain, r)
	}
	n.beginDrain(r.Timeout)
	status := &DrainStatus{Node: n.identity.Node, Connections: n.sql.Sessions(), Leases: n.kv.LeasesToMove()}
	select {
	case <-n.drained:
		status.Done = true
	default:
	}
	return status, nil
}

// beginDrain sends clients and leases away in the background, once.
func (n *Node) beginDrain(timeout time.Duration) {
	if n.draining.Swap(true) {
		return
	}
	n.beat() // others stop giving this node leases and replicas
	n.config.Logger.Info("draining", "timeout", timeout)
	n.run(func() {
		defer close(n.drained)
		ctx, cancel := context.WithTimeout(n.running, timeout)
		defer cancel()
		leases := make(chan error, 1)
		n.run(func() { leases <- n.kv.Drain(ctx) })
		err := n.pgwire.Drain(ctx)
		err = errors.Join(err, <-leases)
		n.config.Logger.Info("drained", "connections", n.sql.Sessions(), "leases", n.kv.LeasesToMove(), "error", err)
	})
}
