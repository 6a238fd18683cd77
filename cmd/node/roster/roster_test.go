package roster

import (
	"fmt"
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
)

// trio is a cluster whose nodes have all heard from each other.
type trio struct {
	a, b, c *Roster
	tokens  uint32
}

func newTrio() *trio {
	x := new(trio)
	x.a, x.b, x.c = x.start(1, Record{}), x.start(2, Record{}), x.start(3, Record{})
	gossip(x.a, x.b, x.c)
	return x
}

func (x *trio) start(id kvpb.NodeID, stored Record) *Roster {
	x.tokens++
	r := New(Process{ClusterID: "c", Node: id, Address: fmt.Sprint(id)}, stored, []string{"seed"}, x.tokens)
	save(r)
	return r
}

// recoverA returns node 1 after a recovery without the other two.
func (x *trio) recoverA() *Roster {
	stored := save(x.a)
	stored.Recovery = Recovery{Survivors: []kvpb.NodeID{1}, Lost: []kvpb.NodeID{2, 3}}
	return x.start(1, stored)
}

// fork lets node 3 run with an old copy of store 1, while node 2 has seen the newer one.
func (x *trio) fork() {
	old := save(x.a)
	gossip(x.a, x.b)
	x.a = x.start(1, old)
	gossip(x.a, x.c)
}

// restartA restarts node 1 many times in the presence of some peers.
func (x *trio) restartA(peers ...*Roster) *Roster {
	for range 4 * minRuns {
		x.a = x.start(1, save(x.a))
		gossip(append(peers, x.a)...)
	}
	return x.a
}

func save(r *Roster) Record {
	record, _ := r.Unsaved()
	r.Saved(record)
	return record
}

func gossip(nodes ...*Roster) {
	for range 2 {
		for _, from := range nodes {
			save(from)
			for _, to := range nodes {
				to.Admit(from.Greeting())
			}
		}
	}
}

func TestVerdicts(t *testing.T) {
	for _, c := range []struct {
		name string
		// peer returns the node that meets b.
		peer             func(x *trio) *Roster
		ofPeer, ofMember Verdict
	}{
		{"many unseen restarts", func(x *trio) *Roster { return x.restartA() }, Admitted, Admitted},
		{"old copy after many restarts", func(x *trio) *Roster {
			old := x.start(1, save(x.a))
			gossip(x.a, x.b)
			x.a = old
			return x.restartA()
		}, PeerOutdated, SelfOutdated},
		{"fork after many restarts", func(x *trio) *Roster {
			x.fork()
			return x.restartA(x.c)
		}, OtherHistory, OtherHistory},
		{"node that has joined after a fork was decommissioned", func(x *trio) *Roster {
			x.fork()
			x.c.Remove(1)
			peer := x.start(4, Record{})
			gossip(x.c, peer)
			return peer
		}, OtherHistory, OtherHistory},
		{"old copy that has run alone for long", func(x *trio) *Roster {
			old := x.start(1, save(x.a))
			gossip(x.a, x.b)
			for range 100 {
				save(old)
			}
			return old
		}, PeerOutdated, SelfOutdated},
		{"copy from many restarts ago, known through a third node", func(x *trio) *Roster {
			old := save(x.a)
			for range 2 * minRuns {
				x.a = x.start(1, save(x.a))
			}
			gossip(x.a, x.c)
			gossip(x.c, x.b)
			return x.start(1, old)
		}, PeerOutdated, SelfOutdated},
		{"copy of the cluster that has decommissioned the member", func(x *trio) *Roster {
			a, c := x.start(1, save(x.a)), x.start(3, save(x.c))
			gossip(a, c)
			a.Remove(2)
			gossip(x.b, x.c)
			return a
		}, OtherHistory, OtherHistory},
		{"clone", func(x *trio) *Roster { return x.start(2, save(x.b)) }, Twin, Twin},
		{"survivor", (*trio).recoverA, SelfLost, OtherRecovery},
		{"copy that was recovered for a rehearsal", func(x *trio) *Roster {
			peer := x.recoverA()
			peer.own.Address = "elsewhere"
			gossip(x.a, x.b)
			return peer
		}, OtherRecovery, OtherRecovery},
		{"nodes that have joined either side of a recovery", func(x *trio) *Roster {
			peer := x.start(5, Record{})
			gossip(x.recoverA(), peer)
			x.b = x.start(4, Record{})
			gossip(x.b, x.c)
			return peer
		}, SelfLost, OtherRecovery},
		{"decommissioned", func(x *trio) *Roster { x.b.Remove(1); return x.a }, PeerGone, SelfGone},
		{"other cluster", func(x *trio) *Roster { x.a.own.ClusterID = "d"; return x.a }, OtherCluster, OtherCluster},
		{"other offset", func(x *trio) *Roster {
			x.a.own.MaxOffset = time.Hour
			return x.a
		}, OtherMaxOffset, OtherMaxOffset},
	} {
		x := newTrio()
		peer := c.peer(x)
		if got := x.b.Admit(peer.Greeting()); got != c.ofPeer {
			t.Errorf("%s: the member says %q, want %q", c.name, got, c.ofPeer)
		}
		if got := peer.Admit(x.b.Greeting()); got != c.ofMember {
			t.Errorf("%s: the peer says %q, want %q", c.name, got, c.ofMember)
		}
	}
}

func TestOnlyATransplantedStoreForgetsItsPeers(t *testing.T) {
	for _, c := range []struct {
		address, join string
		want          int
	}{{"1", "other", 2}, {"new", "seed", 2}, {"new", "2", 2}, {"new", "other", 0}} {
		r := New(Process{Node: 1, Address: c.address}, save(newTrio().a), []string{c.join}, 9)
		if got := r.Addresses(); len(got) != c.want {
			t.Errorf("%+v: the node remembers %q", c, got)
		}
	}
}

func TestAcknowledgedRunsAreTrimmed(t *testing.T) {
	x := newTrio()
	if runs := len(x.restartA(x.b, x.c).own.Lineage.Runs); runs != minRuns {
		t.Errorf("the lineage has %d runs, want %d", runs, minRuns)
	}
}

func TestOnlyHostsWithoutStrangersAreTrusted(t *testing.T) {
	var h Hosts
	now := time.Now()
	h.NoteGossip(now.Add(-ContactMemory), "upgraded", true)
	h.NoteGossip(now.Add(-ContactMemory), "member", false)
	h.NoteGossip(now, "member", true)
	h.NoteGossip(now, "shared", false)
	h.NoteGossip(now, "shared", true)
	for _, host := range []string{"member", "shared", "upgraded", "unknown"} {
		if got := h.Trusts(now, host); got != (host == "member") {
			t.Errorf("the trust in host %s is %t", host, got)
		}
	}
}
