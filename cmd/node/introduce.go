package node

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/cmd/node/roster"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rpc"
)

// This file has the checks that a node makes before its replicas start, so that an old copy or a clone of a store
// neither votes nor displaces the original.

// probe asks the node at an address who it is, and tells it nothing. Every release answers gossip that names no cluster
// with the ID of its own.
func (n *Node) probe(ctx context.Context, address string) (*gossipResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, silentAfter)
	defer cancel()
	return rpc.Call[gossipRequest, gossipResponse](ctx, n.visitor, address, callExchange, &gossipRequest{})
}

// sighting is the answer to a probe.
type sighting struct {
	address string
	*gossipResponse
}

// node returns the ID of the node that has answered, or 0 for release 0.1.0.
func (s sighting) node() kvpb.NodeID {
	if s.Greeting == nil {
		return 0
	}
	return s.Greeting.Node
}

// probeAll probes all addresses but the node's own at once. It returns the answers in the order of their nodes.
func (n *Node) probeAll(ctx context.Context, addresses []string) (answers []sighting, failures []error) {
	addresses = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(addresses))), n.isSelf)
	responses, errs := make([]*gossipResponse, len(addresses)), make([]error, len(addresses))
	var probes sync.WaitGroup
	for i, address := range addresses {
		probes.Go(func() { responses[i], errs[i] = n.probe(ctx, address) })
	}
	probes.Wait()
	for i, address := range addresses {
		if errs[i] == nil {
			answers = append(answers, sighting{address, responses[i]})
		} else {
			failures = append(failures, fmt.Errorf("%s: %w", address, errs[i]))
		}
	}
	slices.SortStableFunc(answers, func(a, b sighting) int { return cmp.Compare(a.node(), b.node()) })
	return answers, failures
}

// contacts returns the addresses at which the node looks for members that gossip has not told it about.
func (n *Node) contacts() []string { return append(n.greeter.roster.Addresses(), n.config.Join...) }

// introduce lets the reachable members check the store, and then tells them that this process runs it. It tells them in
// order, so that of two copies that start at once, the loser is refused before any member has admitted it.
func (n *Node) introduce(ctx context.Context) error {
	members, err := n.awaitConsent(ctx)
	if err == nil {
		err = n.saveRoster()
	}
	if err != nil {
		return err
	}
	if slices.ContainsFunc(members, func(s sighting) bool { return s.Greeting == nil }) {
		// The gossip of a stranger of release 0.1.0 must arrive before its Raft messages can. See roster.Hosts.
		if err := hlc.Sleep(ctx, 2*exchangeInterval); err != nil {
			return err
		}
	}
	for _, member := range members {
		// Gossip repeats a failed exchange. A refusal has canceled ctx.
		attempt, cancel := context.WithTimeout(ctx, silentAfter)
		_, _ = n.gossip(attempt, member.address)
		cancel()
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
	n.greeter.introduced.Store(true)
	return nil
}

// awaitConsent returns the reachable members once no objection stands, however long that takes.
func (n *Node) awaitConsent(ctx context.Context) ([]sighting, error) {
	stored, err := n.loadObjections()
	if err != nil {
		return nil, err
	}
	for warnAt := time.Now().Add(joinWarnDelay); ; {
		members, err := n.awaitWitnesses(ctx)
		mayGoOn := err == nil && n.greeter.closeObjections()
		standing := n.greeter.standingObjections()
		unsaved := n.saveObjections(stored, standing)
		if err != nil || unsaved != nil || mayGoOn {
			return members, cmp.Or(err, unsaved)
		}
		stored = standing
		repeated := slices.IndexFunc(standing, func(o objection) bool { return !o.loaded })
		obstacle, err := n.answerObjection(ctx, standing[max(repeated, 0)])
		if err != nil {
			return nil, err
		}
		if time.Now().After(warnAt) {
			warnAt = time.Now().Add(joinWarnInterval)
			n.config.Logger.Warn("the node keeps its replicas stopped", "reason", obstacle,
				"hint", "keep all stores, start the other nodes, and see "+objectionsFile+" in docs/how-to/recover.md")
		}
		if err := hlc.Sleep(ctx, retryInterval); err != nil {
			return nil, err
		}
	}
}

const (
	// witnessPatience is how long a starting node waits for a member that may know a newer copy of its store.
	witnessPatience = cluster.DeadAfter
	witnessPause    = 100 * time.Millisecond
)

// awaitWitnesses returns the reachable members once all have answered, or one that serves or objects, or after
// witnessPatience. A node with a new address always waits that long, because the original of a fresh clone needs time
// to get ahead.
func (n *Node) awaitWitnesses(ctx context.Context) ([]sighting, error) {
	peers := n.greeter.roster.Peers()
	for deadline := time.Now().Add(witnessPatience); ; {
		members, err := n.findMembers(ctx)
		if err != nil || len(peers) == 0 || len(n.greeter.standingObjections()) > 0 || time.Now().After(deadline) {
			return members, err
		}
		isMissing := func(id kvpb.NodeID) bool {
			return !slices.ContainsFunc(members, func(s sighting) bool { return s.node() == id })
		}
		isServing := func(s sighting) bool { return s.Ready || s.Greeting == nil }
		if !n.hasMoved() && (slices.ContainsFunc(members, isServing) || !slices.ContainsFunc(peers, isMissing)) {
			return members, nil
		}
		if err := hlc.Sleep(ctx, witnessPause); err != nil {
			return nil, err
		}
	}
}

// hasMoved reports whether the cluster does not know the node by its current address.
func (n *Node) hasMoved() bool {
	return n.greeter.roster.Member(n.identity.Node).Address != n.rpcAddress
}

// findMembers returns the reachable members and updates the objections. It fails if the store cannot be used.
func (n *Node) findMembers(ctx context.Context) (members []sighting, _ error) {
	if n.config.AdvertiseRPC != "" {
		r, err := n.probe(ctx, n.rpcAddress)
		if err == nil && r.Greeting != nil && n.greeter.roster.Judge(r.Greeting) == roster.Twin {
			return nil, n.copiedError(n.rpcAddress)
		}
	}
	answers, _ := n.probeAll(ctx, n.contacts())
	for _, s := range answers {
		verdict := roster.Admitted
		if s.Greeting != nil {
			verdict = n.greeter.roster.Judge(s.Greeting)
		} else if n.greeter.admitGossip(s.address, s.ClusterID, nil) != nil {
			continue
		}
		if n.hasMoved() && (verdict == roster.Admitted || verdict == roster.Twin) {
			if err := n.checkNotCopied(ctx, s.address); err != nil {
				return nil, err
			}
		}
		if verdict == roster.Admitted || verdict == roster.Starting {
			n.greeter.withdrawObjection(s.node())
			members = append(members, s)
			continue
		}
		// A survivor is believed only at an address where the node looks for its cluster.
		if verdict == roster.SelfLost {
			n.greeter.object(objection{Witness: s.Greeting, Lost: true})
		}
		_ = n.greeter.reject(s.Greeting, verdict) // The news of a decommissioning cancels ctx.
	}
	n.greeter.withdrawLaterWitnesses(members)
	return members, context.Cause(ctx)
}

// checkNotCopied returns an error if the peer at address knows another running process with this node's identity. Two
// such processes could vote twice in one election. A peer that does not answer proves nothing.
func (n *Node) checkNotCopied(ctx context.Context, address string) error {
	ctx, cancel := context.WithTimeout(ctx, silentAfter)
	defer cancel()
	known, err := rpc.Call[nodesRequest, nodesResponse](ctx, n.visitor, address, callNodes, &nodesRequest{})
	if err != nil {
		return nil
	}
	for _, other := range known.Nodes {
		if other.ID != n.identity.Node || !other.Live || n.isSelf(other.RPCAddress) {
			continue
		}
		// The node may simply have moved to a new address, so the old one must answer.
		r, err := rpc.Call[reportRequest, reportResponse](ctx, n.visitor, other.RPCAddress, callReport,
			&reportRequest{})
		if err == nil && r.ClusterID == n.clusterID() && r.Node == other.ID {
			return n.copiedError(other.RPCAddress)
		}
	}
	return nil
}

func (n *Node) copiedError(original string) error {
	return hint(fmt.Errorf("store %s is a copy of the store of node %d, which is running at %s",
		n.config.StoreDir, n.identity.Node, original), "to add a node, "+useNewStore)
}
