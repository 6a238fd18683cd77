package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/cmd/node/roster"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
)

// greeter applies the verdicts of the node's roster to its connections, and reports strangers. It implements
// rpc.Greeter. See docs/design/membership.md.
type greeter struct {
	node   *Node
	roster *roster.Roster // set before hasIdentity is closed
	hosts  roster.Hosts
	// introduced is set once the node has found no reason to doubt its store. See introduce.
	introduced atomic.Bool
	// metNewRun asks keepRoster to save the roster at once. It holds at most one token.
	metNewRun chan struct{}

	mu        sync.Mutex
	runs      map[kvpb.NodeID]admittedRun // guarded by mu
	strangers map[string]stranger         // guarded by mu; by address; at most maxStrangers
	// objections is guarded by mu. It is nil once the node has gone on without any. See objection.go.
	objections map[kvpb.NodeID]objection
}

// admittedRun is a member's process. ctx ends when another process has taken its place.
type admittedRun struct {
	roster.Run
	ctx    context.Context
	cancel context.CancelFunc
}

type stranger struct {
	description string
	seen        time.Time
}

const maxStrangers = 100

func newGreeter(n *Node) *greeter {
	return &greeter{
		node: n, metNewRun: make(chan struct{}, 1),
		runs: map[kvpb.NodeID]admittedRun{}, strangers: map[string]stranger{},
		objections: map[kvpb.NodeID]objection{},
	}
}

// greeting returns the node's greeting. Until the node has been introduced, it claims to be a member only to the peers
// that it dials itself.
func (g *greeter) greeting(dialing bool) *roster.Greeting {
	if !isClosed(g.node.hasIdentity) {
		return &roster.Greeting{}
	}
	own := g.roster.Greeting()
	own.Starting = !dialing && !g.introduced.Load()
	return own
}

// Greeting implements rpc.Greeter.
func (g *greeter) Greeting(dialing bool) ([]byte, error) { return json.Marshal(g.greeting(dialing)) }

// Admit implements rpc.Greeter.
func (g *greeter) Admit(encoded []byte) (context.Context, error) {
	var peer roster.Greeting
	if err := json.Unmarshal(encoded, &peer); err != nil {
		return nil, err
	}
	return g.admit(&peer)
}

func (g *greeter) admit(peer *roster.Greeting) (membership context.Context, _ error) {
	if !isClosed(g.node.hasIdentity) {
		return nil, errNotInitialized
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	acknowledged := func() roster.Run { return g.roster.Member(g.node.identity.Node).Lineage.Current() }
	before := acknowledged()
	verdict := g.roster.Admit(peer)
	if verdict != roster.Admitted {
		return nil, g.rejectLocked(peer, verdict)
	}
	delete(g.strangers, peer.Address)
	for id, run := range g.runs {
		if seen := g.roster.Member(id).Lineage; seen.Tick > 0 && seen.Current() != run.Run {
			run.cancel()
			delete(g.runs, id)
		}
	}
	run, known := g.runs[peer.Node]
	if !known {
		run.Run = peer.Lineage.Current()
		run.ctx, run.cancel = context.WithCancel(context.Background())
		g.runs[peer.Node] = run
	}
	// After a restart, the node must know that a member has accepted this copy of its store.
	if !known || acknowledged() != before {
		select {
		case g.metNewRun <- struct{}{}:
		default:
		}
	}
	return run.ctx, nil
}

// reject acts on any verdict but roster.Admitted, and returns it as an error.
func (g *greeter) reject(peer *roster.Greeting, verdict roster.Verdict) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.rejectLocked(peer, verdict)
}

func (g *greeter) rejectLocked(peer *roster.Greeting, verdict roster.Verdict) error {
	n := g.node
	err := fmt.Errorf("the node at %s is ignored, because %s", peer.Address, verdict)
	switch verdict {
	case roster.Starting, roster.Self, roster.PeerGone:
		return err
	case roster.SelfGone:
		if n.noteDecommissioned() {
			return err
		}
	case roster.SelfOutdated:
		g.objectLocked(objection{Witness: peer})
	case roster.OtherCluster:
		if faultinject.Broken(faultinject.StrangersAreIgnored) {
			n.fail(brokenRule, err)
		}
	}
	if run, known := g.runs[peer.Node]; known && run.Run == peer.Lineage.Current() {
		run.cancel()
		delete(g.runs, peer.Node)
	}
	g.reportLocked(peer.Address, err.Error())
	return err
}

// reportLocked logs a stranger unless it has been seen recently.
func (g *greeter) reportLocked(address, description string) {
	g.forgetStrangersLocked()
	previous, known := g.strangers[address]
	if !known && len(g.strangers) >= maxStrangers {
		return
	}
	g.strangers[address] = stranger{description, time.Now()}
	if previous.description == description {
		return
	}
	n := g.node
	n.config.Logger.Warn(description, "hint",
		"check --store, --join and --max-offset of both nodes, and keep both stores; see docs/how-to/recover.md")
	if isClosed(n.hasRanges) {
		n.events.Record(nodeEvent(n.identity.Node, "stranger", "reports that "+description))
	}
}

func (g *greeter) forgetStrangersLocked() {
	maps.DeleteFunc(g.strangers, func(_ string, s stranger) bool { return time.Since(s.seen) > roster.ContactMemory })
}

// currentStrangers describes the strangers that have been seen recently.
func (g *greeter) currentStrangers() (descriptions []string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.forgetStrangersLocked()
	for _, address := range slices.Sorted(maps.Keys(g.strangers)) {
		descriptions = append(descriptions, g.strangers[address].description)
	}
	return descriptions
}

// admitGossip returns an error unless gossip comes from a member. Release 0.1.0 sends no greeting, so only its
// cluster is known.
func (g *greeter) admitGossip(address, clusterID string, peer *roster.Greeting) error {
	if peer != nil {
		_, err := g.admit(peer)
		return err
	}
	if clusterID != g.node.clusterID() {
		return g.reject(&roster.Greeting{Process: roster.Process{Address: address}}, roster.OtherCluster)
	}
	return nil
}

// CheckUngreeted implements rpc.Greeter.
func (g *greeter) CheckUngreeted(ctx context.Context, address string) error {
	r, err := g.node.probe(ctx, address)
	if err != nil {
		return err
	}
	if r.Greeting != nil {
		return errors.New("the node has closed the connection")
	}
	return g.admitGossip(address, r.ClusterID, nil)
}

// AcceptsUngreeted implements rpc.Greeter.
func (g *greeter) AcceptsUngreeted(host string) bool { return g.hosts.Trusts(time.Now(), host) }

// openRoster loads the roster and begins a new run, which introduce makes durable.
func (n *Node) openRoster() error {
	var stored roster.Record
	encoded, err := raftstore.ReadRoster(n.engines)
	if encoded != nil {
		err = json.Unmarshal(encoded, &stored)
	}
	if damage := n.engines.Damage(); damage != nil {
		return &RestartError{Cause: damage}
	}
	if err != nil {
		return fmt.Errorf("reading the members of the cluster from store %s: %w", n.config.StoreDir, err)
	}
	if n.recovery != nil {
		stored.Recovery = n.recovery.sides()
	}
	self := roster.Process{
		ClusterID: n.identity.ClusterID, Node: n.identity.Node, Address: n.rpcAddress, MaxOffset: n.config.MaxOffset,
	}
	n.greeter.roster = roster.New(self, stored, n.config.Join, rand.Uint32())
	return nil
}

// saveRoster must not be called concurrently.
func (n *Node) saveRoster() error {
	record, changed := n.greeter.roster.Unsaved()
	if !changed {
		return nil
	}
	encoded, err := json.Marshal(&record)
	if err == nil {
		err = raftstore.WriteRoster(n.engines, encoded)
	}
	if err != nil {
		return fmt.Errorf("writing the members of the cluster to store %s: %w", n.config.StoreDir, err)
	}
	n.greeter.roster.Saved(record)
	return nil
}

// keepRoster saves the roster once in each round of gossip, until ctx ends.
func (n *Node) keepRoster(ctx context.Context) {
	for saved := n.readPeers().Addresses; ; {
		select {
		case <-ctx.Done():
			return
		case <-n.greeter.metNewRun:
		case <-time.After(n.clock.InStep(exchangeInterval)):
		}
		for id, m := range n.directory.State().Members {
			if m.Membership == cluster.Decommissioned {
				n.greeter.roster.Remove(id)
			} else if address, known := n.directory.Address(id); known {
				n.greeter.roster.NoteAddress(id, address)
			}
		}
		if err := n.saveRoster(); err != nil {
			n.storeFailed(err)
			return
		}
		// The next round repeats a failed write.
		addresses := n.greeter.roster.Addresses()
		if !slices.Equal(addresses, saved) && n.writePeers(addresses) == nil {
			saved = addresses
		}
	}
}
