package node

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cairndb/cairn/kv/allocator"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/eventlog"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// This file has the sources of cairn.events. See docs/design/console.md.

// eventPatience is how long a request or a stopping node waits for the node's queued events to be written.
const eventPatience = 500 * time.Millisecond

// startEvents is called once the node serves clients.
func (n *Node) startEvents(running context.Context) {
	n.events.Record(nodeEvent(n.identity.Node, "started", "started with version "+Version))
	n.run(func() { n.events.Run(running) })
	n.run(func() { n.watchHealth(running) })
}

// flushEvents ignores a failure, because nodes must stop and events must be readable while the cluster refuses writes.
func (n *Node) flushEvents(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, eventPatience)
	defer cancel()
	_ = n.events.Flush(ctx)
}

// Events implements feature.Topology.
func (t topology) Events(ctx context.Context) ([]eventlog.Event, error) {
	t.node.flushEvents(ctx)
	return t.node.events.Read(ctx)
}

// nodeEvent returns an event whose message is the node's name followed by a predicate.
func nodeEvent(id kvpb.NodeID, kind, predicate string) eventlog.Event {
	message := fmt.Sprintf("node %d %s", id, predicate)
	return eventlog.Event{Category: eventlog.Node, Kind: kind, Node: id, Message: message}
}

func (n *Node) recordSchemaChange(user string, changes []string) {
	n.events.Record(eventlog.Event{
		Category: eventlog.Schema, Kind: "schema changed", User: user, Message: strings.Join(changes, "; "),
	})
}

func (n *Node) recordJobFailure(user, message string, final bool) {
	e := eventlog.Event{
		Category: eventlog.Job, Kind: "job failing", Node: n.identity.Node, User: user, Message: message,
	}
	if final {
		e.Kind = "job failed"
	}
	n.events.Record(e)
}

// stateEvents reports the differences between two cluster states.
func stateEvents(before, after *cluster.State, report func(eventlog.Event)) {
	for _, id := range slices.Sorted(maps.Keys(after.Members)) {
		old, known := before.Members[id]
		switch m := after.Members[id]; {
		case !known && m.Membership == cluster.Active:
			report(nodeEvent(id, "joined", "joined the cluster at "+m.RPCAddress))
		case m.Membership == old.Membership:
		case m.Membership == cluster.Active:
			report(nodeEvent(id, "recommissioned", "is no longer decommissioning"))
		default:
			report(nodeEvent(id, string(m.Membership), "is "+string(m.Membership)))
		}
	}
	ofCluster := func(kind, format string, arguments ...any) {
		report(eventlog.Event{Category: eventlog.Cluster, Kind: kind, Message: fmt.Sprintf(format, arguments...)})
	}
	for _, name := range cluster.SettingNames {
		old, value := before.Settings.Get(name, defaultSettings()), after.Settings.Get(name, defaultSettings())
		if old != value {
			ofCluster("setting changed", "the setting %s changed from %s to %s", name, old, value)
		}
	}
	if after.Target > before.Target {
		ofCluster("upgrading", "the upgrade to cluster version %d is being finalized", after.Target)
	}
	if after.Version > before.Version {
		ofCluster("upgraded", "the cluster version rose from %d to %d", before.Version, after.Version)
	}
	if after.Recovery != before.Recovery {
		ofCluster("quorum recovered", "the cluster recovered from a loss of quorum with the plan %s", after.Recovery)
	}
}

// watchHealth records the changes of this node's health and of the other nodes' liveness until ctx ends.
func (n *Node) watchHealth(ctx context.Context) {
	self, problem := n.identity.Node, ""
	watch := livenessWatch{self: self, peers: map[kvpb.NodeID]*watchedPeer{}}
	for hlc.Sleep(ctx, n.clock.InStep(exchangeInterval)) == nil {
		previous := problem
		problem = n.Health().Problem
		if problem != previous && problem != "" {
			n.events.Record(nodeEvent(self, "sick", "has a problem: "+problem))
		} else if problem != previous {
			n.events.Record(nodeEvent(self, "healthy", "no longer has the problem: "+previous))
		}
		watch.observe(time.Now(), n.directory.State(), n.directory.Live, n.events.Record)
	}
}

// livenessWatch turns a node's view of its peers into events. Of the nodes that see a change, the one with the lowest
// ID reports it. Each side of a partition thus reports the other.
type livenessWatch struct {
	self  kvpb.NodeID
	peers map[kvpb.NodeID]*watchedPeer
}

type watchedPeer struct {
	kind string // of the last change
	// missed is when the peer was first seen not to be live, or zero if it is live.
	missed time.Time
	// event describes the last change. This node reports it if the nodes with lower IDs are missed before reportUntil,
	// because they may have died without doing so.
	event       eventlog.Event
	reportUntil time.Time
	// reported is set if this node has reported the outage. It then reports the end as well.
	reported bool
}

// livenessGrace gives gossip the time to reach a node that has just joined, started or been resumed.
const livenessGrace = 2 * time.Second

func (w *livenessWatch) observe(
	now time.Time, s *cluster.State, live func(kvpb.NodeID) bool, report func(eventlog.Event),
) {
	ids := slices.DeleteFunc(slices.Sorted(maps.Keys(s.Members)),
		func(id kvpb.NodeID) bool { return id == w.self || s.Membership(id) == cluster.Decommissioned })
	untilDead := cmp.Or(s.Settings.TimeUntilDead, allocator.DefaultTimeUntilDead)
	isFirst := !slices.ContainsFunc(ids, func(id kvpb.NodeID) bool { return id < w.self && live(id) })
	for _, id := range ids {
		p := cmp.Or(w.peers[id], &watchedPeer{kind: "reachable"})
		w.peers[id] = p
		kind, predicate := p.kind, ""
		switch {
		case live(id):
			p.missed, kind, predicate = time.Time{}, "reachable", fmt.Sprintf("is reachable from node %d again", w.self)
		case p.missed.IsZero():
			p.missed = now
		case now.Sub(p.missed)+cluster.DeadAfter >= untilDead:
			kind, predicate = "dead", fmt.Sprintf("has been unreachable from node %d for %s", w.self, untilDead)
		case now.Sub(p.missed) >= livenessGrace:
			kind, predicate = "unreachable", fmt.Sprintf("is unreachable from node %d", w.self)
		}
		if kind != p.kind {
			p.kind, p.event, p.reportUntil = kind, nodeEvent(id, kind, predicate), now.Add(2*cluster.DeadAfter)
		}
		if (isFirst || p.reported) && now.Before(p.reportUntil) {
			report(p.event)
			p.reportUntil, p.reported = time.Time{}, kind != "reachable"
		}
	}
}
