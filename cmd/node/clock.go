package node

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/timekeeper"
	"github.com/cairndb/cairn/raftstore"
)

const (
	// surveyPause is the least time between two extra measurements of a peer's clock.
	surveyPause = 100 * time.Millisecond
	// clockWarnInterval is the time between two warnings about a wrong system clock.
	clockWarnInterval = time.Minute
)

func newTimekeeper(c *Config) *timekeeper.Keeper {
	monotonic, began := c.Monotonic, time.Now()
	if monotonic == nil {
		monotonic = func() int64 { return int64(time.Since(began)) }
	}
	return timekeeper.New(timekeeper.Config{System: c.Clock, Monotonic: monotonic, MaxOffset: c.MaxOffset})
}

// resumeClock sets the clock of a starting node, before its replicas are loaded. If too few peers have answered to
// confirm the time, the node continues where it has stopped, as if it had only been suspended.
func (n *Node) resumeClock(ctx context.Context) error {
	stored, err := raftstore.ReadTime(n.engines)
	if err != nil {
		return err
	}
	if faultinject.Broken(faultinject.ClocksResumeAtStoredTime) {
		stored = raftstore.StoredTime{HasPeers: stored.HasPeers}
	}
	n.time.Advance(stored.Earliest, stored.Calendar)
	voters := n.electorate()
	n.time.Steer(voters, n.saveCalendar)
	if n.time.Confirmed() {
		return nil
	}
	resumed := n.config.Clock() + int64(stored.Calendar.Last().Lead)
	if resumed < stored.Earliest || resumed > stored.Latest {
		resumed = stored.Latest
	}
	n.time.Advance(resumed, nil)
	if n.identity.Node == 1 && !stored.HasPeers { // The store has the only replica of the first range.
		// It has no restart wait, so a system clock that was set back a little would hide its last commits.
		if err := hlc.Sleep(ctx, time.Duration(stored.Latest-n.time.Now())); err != nil {
			return err
		}
		voters.HasQuorum = func([]kvpb.NodeID) bool { return true }
		n.time.Steer(voters, n.saveCalendar)
	}
	return nil
}

// electorate returns the nodes that vote on the time. Dead members are left out, because they may never have been
// decommissioned. A quorum of the first range keeps the two sides of a partition from both deciding.
func (n *Node) electorate() timekeeper.Electorate {
	voters := timekeeper.Electorate{Complete: true}
	for _, s := range n.directory.Nodes() {
		switch {
		case s.ID == n.identity.Node, s.Membership == cluster.Decommissioned:
		case s.Live:
			voters.Peers = append(voters.Peers, s.ID)
		default:
			voters.Complete = false
		}
	}
	first, known := n.directory.FirstRange()
	voters.HasQuorum = func(peers []kvpb.NodeID) bool {
		return known && first.HasQuorum(func(r kvpb.ReplicaDescriptor) bool {
			return r.Node == n.identity.Node || slices.Contains(peers, r.Node)
		})
	}
	return voters
}

// saveCalendar stores a calendar that is about to take effect.
func (n *Node) saveCalendar(c hlc.Calendar) {
	before, after := n.time.Calendar().Last().Lead, c.Last().Lead
	if after-before > n.config.MaxOffset {
		n.config.Logger.Warn("the stored time is ahead of the system clock; now() follows the system clock, and "+
			"internal timestamps stay ahead of it", "lead", after.Round(time.Millisecond))
	}
	if err := raftstore.WriteCalendar(n.engines, c); err != nil {
		n.storeFailed(fmt.Errorf("storing a correction of the clock: %w", err))
	}
}

// measureClock must be called just before a gossip request. The result takes the answer of a member.
func (n *Node) measureClock(address string) func(*cluster.ExchangeResponse) {
	record, began, asked := n.time.Measure(), time.Now(), n.config.Clock()
	return func(r *cluster.ExchangeResponse) {
		reading := r.Time
		if reading.System == 0 { // A node of release 0.1 has only a system clock, and does not name itself.
			reading.System = r.Clock
			for _, peer := range r.Nodes {
				if peer.RPCAddress == address {
					r.From = peer.ID
				}
			}
		}
		record(r.From, reading)
		n.timings.noteHeartbeat(asked, reading.System, asked+int64(time.Since(began)))
	}
}

// keepTime steers the clock until ctx ends.
func (n *Node) keepTime(ctx context.Context) {
	var asking sync.Map // the addresses that a survey is asking or has just asked
	var warnAt time.Time
	answered := make(chan struct{}, 1)
	for alerted := false; ; {
		pause := n.clock.InStep(exchangeInterval)
		if n.time.Steer(n.electorate(), n.saveCalendar) || alerted {
			n.survey(ctx, &asking, answered)
			pause = surveyPause
		}
		off := n.systemClockError()
		if off != 0 && time.Now().After(warnAt) {
			warnAt = time.Now().Add(clockWarnInterval)
			n.config.Logger.Warn("the system clock differs from the other nodes' by more than --max-offset, so the "+
				"node ignores it", "ahead", off, "hint", "synchronize all machines with a time server, such as chrony")
		}
		alerted = false
		select {
		case <-ctx.Done():
			return
		case <-n.time.Alerts():
			alerted = true
		case <-answered:
		case <-time.After(pause):
		}
	}
}

// survey gossips with all other members in the background, and signals answered after each.
func (n *Node) survey(ctx context.Context, asking *sync.Map, answered chan<- struct{}) {
	for _, s := range n.directory.Nodes() {
		if s.ID == n.identity.Node || s.Membership == cluster.Decommissioned {
			continue
		}
		if _, busy := asking.LoadOrStore(s.RPCAddress, true); busy {
			continue
		}
		n.run(func() {
			defer asking.Delete(s.RPCAddress)
			n.exchangeWith(ctx, s.RPCAddress)
			select {
			case answered <- struct{}{}:
			default:
			}
			_ = hlc.Sleep(ctx, surveyPause)
		})
	}
}

// systemClockError returns how far the system clock is ahead, or 0 if it is within the maximum offset.
func (n *Node) systemClockError() time.Duration {
	off := n.time.SystemError()
	if off.Abs() <= n.config.MaxOffset {
		return 0
	}
	return off.Round(10 * time.Millisecond)
}
