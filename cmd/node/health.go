package node

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/cmd/console"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Health returns the node's state for /health. It may be called at any time.
func (n *Node) Health() console.Health {
	h := console.Health{Reason: n.notReady()}
	h.Ready = h.Reason == ""
	for _, id := range n.unreachableNodes() {
		h.UnreachableNodes = append(h.UnreachableNodes, int(id))
	}
	if isClosed(n.hasIdentity) {
		self := n.directory.Self()
		self.Condition = n.condition()
		h.Problem = self.Problem()
	}
	return h
}

// notReady says why clients should not connect to the node, or returns "" if they can.
func (n *Node) notReady() string {
	switch p := n.life.current(); {
	case p == awaitingMajority:
		if standing := n.greeter.standingObjections(); len(standing) > 0 {
			return standing[0].String()
		}
		return strings.Join(append([]string{p.notReady()}, n.greeter.currentStrangers()...), "; ")
	case p != servingClients:
		return p.notReady()
	}
	if problem := n.handicap(); problem != "" {
		return problem
	}
	// Every statement needs the first range. The loss of any other one does not count, because no node can serve it.
	first, known := n.directory.FirstRange()
	if known && !first.HasQuorum(n.canReach) && !faultinject.Broken(faultinject.CutOffNodesAreUnready) {
		return "the range directory has lost its quorum, or this node cannot reach it"
	}
	return ""
}

// handicap says why clients and jobs should go to other nodes, or returns "" if they need not.
func (n *Node) handicap() string {
	switch condition := n.condition(); {
	case !n.clock.Confirmed():
		return "the clock has jumped; waiting for the other nodes to confirm the time"
	case condition == kvpb.DiskStalled:
		return "the disk is stalled"
	case condition == kvpb.DiskFull && n.mostNodesAreBetterThan(kvpb.DiskFull):
		return "the disk is full" // A statement that spills would fail.
	case condition != kvpb.Healthy && n.delays.Load().Processor >= cluster.SevereDelay &&
		n.mostNodesAreBetterThan(kvpb.SlowProcessor):
		return "the node gets too little processor time"
	}
	return ""
}

// condition may be called at any time.
func (n *Node) condition() kvpb.Condition {
	if !isClosed(n.hasRanges) {
		return kvpb.Healthy
	}
	return n.kv.Condition()
}

// mostNodesAreBetterThan reports whether more than half of the nodes could take the clients of one in that condition.
func (n *Node) mostNodesAreBetterThan(c kvpb.Condition) bool {
	able := 0
	for _, s := range n.directory.Nodes() {
		if s.ID != n.identity.Node && s.Live && !s.Draining && s.Condition < c {
			able++
		}
	}
	return 2*able > n.countPeers()+1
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
