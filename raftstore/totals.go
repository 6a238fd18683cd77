package raftstore

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cairndb/cairn/kv/kvpb"
)

// Totals summarizes the replicas of a store.
type Totals struct {
	Replicas int
	// Leaders counts the Raft leaders, and Leases those of them that also hold the lease.
	Leaders, Leases int
	// LiveBytes excludes old MVCC versions and TotalBytes includes them. Both come from the range statistics.
	LiveBytes, TotalBytes int64
}

// ReplicaGroup counts a store's ranges that have the same types of replicas on the same nodes, and the same Progress.
// There are few groups however many ranges there are, so it is cheap to determine which ranges a failed node affects.
type ReplicaGroup struct {
	// Example is the descriptor of a range that is or was in the group.
	Example  *kvpb.RangeDescriptor
	Progress Progress
	Ranges   int
}

// groupKey identifies a ReplicaGroup. It has room for a change of all of the at most 7 voters.
type groupKey struct {
	leader  kvpb.NodeID
	damaged bool
	members [14]struct {
		node kvpb.NodeID
		kind kvpb.ReplicaType
		lags bool
	}
}

func groupOf(d *kvpb.RangeDescriptor, p Progress) groupKey {
	key := groupKey{leader: p.Leader, damaged: p.Damaged}
	for i, r := range d.Replicas[:min(len(d.Replicas), len(key.members))] {
		m := &key.members[i]
		m.node, m.kind, m.lags = r.Node, r.Type, slices.Contains(p.Lagging, r.Node)
	}
	return key
}

// totalsTracker maintains a store's totals incrementally. Any code that changes a replica's contribution calls
// noteChanged afterwards. Only those replicas are recounted, so quiesced replicas cost nothing.
type totalsTracker struct {
	counting sync.Mutex                // acquired before all other locks
	totals   Totals                    // guarded by counting
	groups   map[groupKey]ReplicaGroup // guarded by counting
	hadGaps  bool                      // guarded by counting; some replica may be counted as damaged

	mu      sync.Mutex // acquired after all other locks
	changed []*Replica // guarded by mu; contains a replica at most once (see replicaTotals.recount)
}

// replicaTotals is a replica's entry in the totalsTracker.
type replicaTotals struct {
	// recount is set while the replica is in totalsTracker.changed.
	recount atomic.Bool
	// counted is the contribution that the totals include. It is guarded by totalsTracker.counting.
	counted contribution
}

// contribution is one replica's share of the totals.
type contribution struct {
	descriptor   *kvpb.RangeDescriptor // nil if the replica is not in the store
	progress     Progress
	leads, holds bool
	live, total  int64
}

// addLocked adds a replica's contribution if sign is 1, and subtracts it if sign is -1.
func (t *totalsTracker) addLocked(p *contribution, sign int) {
	if p.descriptor == nil {
		return
	}
	key := groupOf(p.descriptor, p.progress)
	group := t.groups[key]
	group.Example, group.Progress = p.descriptor, p.progress
	group.Ranges += sign
	t.totals.Replicas += sign
	t.totals.LiveBytes += int64(sign) * p.live
	t.totals.TotalBytes += int64(sign) * p.total
	if p.leads {
		t.totals.Leaders += sign
	}
	if p.holds {
		t.totals.Leases += sign
	}
	if group.Ranges == 0 {
		delete(t.groups, key)
	} else {
		t.groups[key] = group
	}
}

// noteChanged marks the replica to be recounted.
func (r *Replica) noteChanged() {
	if r.totals.recount.Load() || r.totals.recount.Swap(true) {
		return
	}
	t := &r.store.totals
	t.mu.Lock()
	t.changed = append(t.changed, r)
	t.mu.Unlock()
}

// Totals returns the current totals of the store's replicas.
func (s *Store) Totals() Totals {
	t := &s.totals
	t.counting.Lock()
	defer t.counting.Unlock()
	t.recountLocked()
	return t.totals
}

// ReplicaGroups returns the groups of the store's ranges, in no particular order.
func (s *Store) ReplicaGroups() []ReplicaGroup {
	t := &s.totals
	t.counting.Lock()
	defer t.counting.Unlock()
	hasGaps := len(s.Engines.Gaps()) > 0
	if hasGaps || t.hadGaps { // Gaps open and close in the engine, which does not know the replicas.
		for _, r := range s.Replicas() {
			r.noteChanged()
		}
	}
	t.hadGaps = hasGaps
	t.recountLocked()
	return slices.Collect(maps.Values(t.groups))
}

// recountLocked recounts the replicas that have changed.
func (t *totalsTracker) recountLocked() {
	t.mu.Lock()
	changed := t.changed
	t.changed = nil
	t.mu.Unlock()
	for _, r := range changed {
		r.totals.recount.Store(false) // Clear the flag first, so that a concurrent change sets it again.
		now := r.contribution()
		t.addLocked(&r.totals.counted, -1)
		t.addLocked(&now, 1)
		r.totals.counted = now
		t.hadGaps = t.hadGaps || now.progress.Damaged
	}
}

// contribution returns the replica's current share of the totals.
func (r *Replica) contribution() (p contribution) {
	if here, ok := r.store.Replica(r.id); !ok || here != r {
		return p
	}
	r.mu.Lock()
	p.leads = r.leads()
	r.mu.Unlock()
	v := r.view.Load()
	p.descriptor, p.progress = r.Descriptor(), r.Progress()
	p.holds = p.leads && r.holds(&v.lease) && v.lease.Sequence > v.revoked
	p.live, p.total = v.stats.LiveBytes, v.stats.KeyBytes+v.stats.ValueBytes
	return p
}
