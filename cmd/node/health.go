package node

import (
	"fmt"
	"slices"

	"github.com/cairndb/cairn/cmd/console"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/kvpb"
)

// health returns the node's state for /health. It may be called at any time.
func (n *Node) health() console.Health {
	h := console.Health{Reason: n.notReady()}
	h.Ready = h.Reason == ""
	for _, id := range n.unreachableNodes() {
		h.UnreachableNodes = append(h.UnreachableNodes, int(id))
	}
	return h
}

// notReady says why clients should not connect to the node, or returns "" if they can.
func (n *Node) notReady() string {
	switch {
	case n.draining.Load():
		return "draining"
	case n.rebuilding.Load():
		return "the store is damaged; waiting for the other nodes in order to rebuild it"
	case !isClosed(n.hasIdentity):
		return "not part of a cluster yet"
	case !n.ready.Load():
		return "waiting for enough of the cluster's nodes"
	}
	if first, ok := n.directory.FirstRange(); ok && !first.HasQuorum(n.directory.HasLiveNode) {
		return "the range directory has lost its quorum"
	}
	if _, unavailable := n.kv.Replication(); unavailable > 0 {
		return fmt.Sprintf("%d of this node's ranges have lost their quorum", unavailable)
	}
	return ""
}

// unreachableNodes returns the members of the cluster that are not live, in order.
func (n *Node) unreachableNodes() (ids []kvpb.NodeID) {
	if !isClosed(n.hasIdentity) {
		return nil
	}
	for id, m := range n.directory.State().Members {
		if m.Membership != cluster.Decommissioned && !n.directory.Live(id) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
