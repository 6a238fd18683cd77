package node

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"

	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/liveness"
)

// maxRelays is the number of nodes through which an unreachable one is tried at a time.
const maxRelays = 3

// noteReachability implements server.Config.OnReachability. The requests to a node that is down end at about the time
// at which its leases do, and the router takes them to the next leaseholders.
func (n *Node) noteReachability(store kvpb.StoreID, now liveness.Reachability) {
	node, hasNode := n.directory.NodeOf(store)
	address, hasAddress := n.directory.Address(node)
	if !hasNode || !hasAddress {
		return
	}
	if !faultinject.Broken(faultinject.RequestsLeaveDownNodes) {
		n.dialer.SetUnresponsive(address, now == liveness.Down)
	}
	if now == liveness.Down {
		n.directory.NoteOutage(node)
	}
	if now != liveness.Reachable {
		n.run(func() { n.reroute(address) })
	}
}

// noteAnswer updates the link to a node that has answered a gossip request. ctx is that of the request. The answer
// shows that requests reach the node even if its store seems down, as it does if a firewall admits no connections to
// this one.
func (n *Node) noteAnswer(ctx context.Context, address string, r *cluster.ExchangeResponse) {
	n.dialer.SetUnresponsive(address, r.Stalled && !faultinject.Broken(faultinject.RequestsLeaveDownNodes))
	if n.dialer.RetryDirect(ctx, address) {
		n.config.Logger.Info("the link to another node works again", "peer", address)
	}
}

// reroute looks for another way to a node that does not answer.
func (n *Node) reroute(address string) {
	var relays []string
	for _, s := range n.directory.Nodes() {
		if s.ID != n.identity.Node && s.RPCAddress != address && s.Live && n.dialer.Relay(s.RPCAddress) == "" {
			relays = append(relays, s.RPCAddress)
		}
	}
	rand.Shuffle(len(relays), func(i, j int) { relays[i], relays[j] = relays[j], relays[i] })
	if faultinject.Broken(faultinject.BrokenLinksAreBypassed) {
		return
	}
	if n.dialer.Reroute(n.running, address, relays[:min(len(relays), maxRelays)]) {
		n.config.Logger.Warn("the route to another node is broken, so another one is used; check the network",
			"peer", address, "through", cmp.Or(n.dialer.Relay(address), "the direct link"))
	}
}

// isMemberAddress reports whether other nodes may connect to an address through this one.
func (n *Node) isMemberAddress(address string) bool {
	return isClosed(n.hasIdentity) && slices.ContainsFunc(n.directory.Nodes(), func(s cluster.Status) bool {
		return s.RPCAddress == address && s.Membership != cluster.Decommissioned
	})
}

// brokenLinks returns the live nodes that are reached through a relay.
func (n *Node) brokenLinks() (ids []kvpb.NodeID) {
	for _, s := range n.directory.Nodes() {
		if s.Live && n.dialer.Relay(s.RPCAddress) != "" {
			ids = append(ids, s.ID)
		}
	}
	return ids
}

// canReach reports whether requests to a replica's node can be expected to get an answer.
func (n *Node) canReach(r kvpb.ReplicaDescriptor) bool {
	s, _ := n.directory.Status(r.Node)
	return s.Live && !n.dialer.IsUnresponsive(s.RPCAddress)
}
