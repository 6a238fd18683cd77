package node

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cairndb/cairn/cmd/node/roster"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// objection is a peer's reason why a starting node must keep its replicas stopped. It stands until that peer answers as
// a member, so that it outlasts the peer's restart. It is not stored, because the peer may be the one in the wrong.
type objection struct {
	witness *roster.Greeting
	verdict roster.Verdict // SelfOutdated or SelfLost
}

func (g *greeter) object(o objection) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.objectLocked(o)
}

func (g *greeter) objectLocked(o objection) {
	if g.objections == nil {
		g.node.abandon(&RestartError{Cause: g.node.outdated(o.witness)}) // The replicas may have started.
	} else if g.objections[o.witness.Node].verdict != roster.SelfOutdated {
		g.objections[o.witness.Node] = o
	}
}

func (g *greeter) withdrawObjection(witness kvpb.NodeID) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.objections, witness)
}

// standingObjections returns the objections in the order of their witnesses.
func (g *greeter) standingObjections() (standing []objection) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(g.objections)) {
		standing = append(standing, g.objections[id])
	}
	return standing
}

// closeObjections reports whether the node may go on.
func (g *greeter) closeObjections() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.objections) == 0 {
		g.objections = nil
	}
	return g.objections == nil
}

func (o objection) String() string {
	return fmt.Sprintf("node %d at %s objects to this store, because %s", o.witness.Node, o.witness.Address, o.verdict)
}

func (n *Node) outdated(witness *roster.Greeting) *engine.DamageError {
	return &engine.DamageError{Dir: n.config.StoreDir, Cause: fmt.Errorf(
		"it is a copy, and node %d has seen a newer one at %s", witness.Node, witness.Members[n.identity.Node].Address)}
}

// answerObjection returns either the reason why the node must wait, or the error that ends its start.
//
// An old copy that has replaced the newer one has forgotten votes and writes, and is rebuilt like a damaged store if
// the cluster can do without it. A copy at another address must not be, because that would decommission the original.
func (n *Node) answerObjection(ctx context.Context, o objection) (obstacle string, _ error) {
	if o.verdict == roster.SelfLost {
		return o.String(), nil
	}
	cause := n.outdated(o.witness).Cause
	refusal := fmt.Errorf("store %s cannot be node %d: %w", n.config.StoreDir, n.identity.Node, cause)
	switch {
	case o.witness.Members[n.identity.Node].Address != n.rpcAddress:
		return "", hint(refusal, "use the newer copy; to add a node, "+useNewStore)
	case n.config.SingleNode:
		return "", hint(refusal, `use the newer copy, or run "cairn start" with --join to rebuild this one`)
	}
	if err := n.askToRetire(ctx); err != nil {
		return fmt.Sprintf("%s; it cannot be rebuilt yet: %v", o, err), nil
	}
	return "", &RestartError{Cause: n.engines.MarkDamaged(fmt.Errorf("its node was retired, because %w", cause))}
}
