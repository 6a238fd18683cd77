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
// a member, and outlasts the restarts of both. It has a file of its own, which the operator can remove if the peer is
// in the wrong or is lost.
type objection struct {
	Witness *roster.Greeting `json:"witness"`
	// Lost is set if a recovery has given the node up. Otherwise its store is an old copy.
	Lost bool `json:"lost,omitempty"`
	// loaded is set until the witness has repeated a stored objection.
	loaded bool
}

const objectionsFile = "objections.json"

// lateObjection ends a start whose replicas may be running already. Start stores the objection.
type lateObjection struct {
	objection objection
	cause     error
}

func (e *lateObjection) Error() string { return e.cause.Error() }

// loadObjections raises the objections that stood when the node last stopped, and returns them.
func (n *Node) loadObjections() (stored []objection, _ error) {
	file := n.sideFile(objectionsFile)
	err := file.read(&stored)
	if err == nil && slices.ContainsFunc(stored, func(o objection) bool { return o.Witness == nil }) {
		err = fmt.Errorf("%s: an objection names no witness", file.path())
	}
	if err != nil {
		return nil, hint(err,
			"start the other nodes, so that they can check the store again, and then remove this file")
	}
	for _, o := range stored {
		o.loaded = true
		n.greeter.object(o)
	}
	return stored, nil
}

// saveObjections durably replaces the stored objections if they differ from the standing ones.
func (n *Node) saveObjections(stored, standing []objection) error {
	isSame := func(a, b objection) bool { return a.Witness.Node == b.Witness.Node && a.Lost == b.Lost }
	switch {
	case slices.EqualFunc(stored, standing, isSame):
		return nil
	case len(standing) == 0:
		return n.sideFile(objectionsFile).remove()
	}
	return n.sideFile(objectionsFile).write(standing)
}

func (g *greeter) object(o objection) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.objectLocked(o)
}

func (g *greeter) objectLocked(o objection) {
	if g.objections == nil {
		g.node.abandon(&RestartError{Cause: &lateObjection{o, g.node.outdated(o.Witness)}})
	} else if earlier, found := g.objections[o.Witness.Node]; !found || earlier.Lost || !o.Lost {
		g.objections[o.Witness.Node] = o
	}
}

func (g *greeter) withdrawObjection(witness kvpb.NodeID) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.objections, witness)
}

// withdrawLaterWitnesses ends the objections of nodes that joined after the store was copied, once the whole cluster
// has been put back: all known peers have consented, and one of them has the address of the witness.
func (g *greeter) withdrawLaterWitnesses(consenting []sighting) {
	for _, peer := range g.roster.Peers() {
		if !slices.ContainsFunc(consenting, func(s sighting) bool { return s.node() == peer }) {
			return
		}
	}
	for _, o := range g.standingObjections() {
		if slices.ContainsFunc(consenting, func(s sighting) bool { return s.address == o.Witness.Address }) {
			g.withdrawObjection(o.Witness.Node)
		}
	}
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
	verdict := roster.SelfOutdated
	if o.Lost {
		verdict = roster.SelfLost
	}
	return fmt.Sprintf("node %d at %s objects to this store, because %s", o.Witness.Node, o.Witness.Address, verdict)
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
	if o.Lost {
		return o.String(), nil
	}
	cause := n.outdated(o.Witness).Cause
	refusal := fmt.Errorf("store %s cannot be node %d: %w", n.config.StoreDir, n.identity.Node, cause)
	hasMoved := o.Witness.Members[n.identity.Node].Address != n.rpcAddress
	switch {
	case hasMoved && o.loaded: // The witness may be about to start from a copy too.
		return o.String(), nil
	case hasMoved:
		return "", hint(refusal, "use the newer copy, or see docs/how-to/recover.md; to add a node, "+useNewStore)
	case n.config.SingleNode:
		return "", hint(refusal, `use the newer copy, or run "cairn start" with --join to rebuild this one`)
	}
	if err := n.askToRetire(ctx); err != nil {
		return fmt.Sprintf("%s; it cannot be rebuilt yet: %v", o, err), nil
	}
	return "", &RestartError{Cause: n.engines.MarkDamaged(fmt.Errorf("its node was retired, because %w", cause))}
}
