package raftstore

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/tidwall/btree"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// StoreReport describes the replicas of a store that has survived a loss of quorum.
type StoreReport struct {
	Node     kvpb.NodeID     `json:"node"`
	Store    kvpb.StoreID    `json:"store"`
	Replicas []ReplicaReport `json:"replicas"`
}

// ReplicaReport describes one surviving replica.
type ReplicaReport struct {
	Descriptor kvpb.RangeDescriptor   `json:"descriptor"`
	Self       kvpb.ReplicaDescriptor `json:"self"`
	// LastTerm and LastIndex identify the last entry of the replica's log.
	LastTerm  uint64 `json:"lastTerm"`
	LastIndex uint64 `json:"lastIndex"`
	// Closed is the replica's closed timestamp: it has all writes at or below it. It is zero if it is unknown.
	Closed hlc.Timestamp `json:"closed"`
	// Damaged is set if the replica has gaps, which a recovery makes permanent.
	Damaged bool `json:"damaged,omitempty"`
}

// Report describes the store's replicas for PlanRecovery.
func (s *Store) Report() StoreReport {
	report := StoreReport{Node: s.Node, Store: s.Config.Store}
	for _, r := range s.Replicas() {
		replica := ReplicaReport{Descriptor: *r.Descriptor(), Self: r.Self(), Closed: r.Closed(), Damaged: r.HasGaps()}
		r.mu.Lock()
		replica.LastTerm, replica.LastIndex = r.mu.log.lastTerm, r.mu.log.last
		r.mu.Unlock()
		report.Replicas = append(report.Replicas, replica)
	}
	return report
}

// RecoveryPlan restores the quorum of all ranges after the permanent loss of stores. Each surviving store applies its
// part with ApplyRecovery.
type RecoveryPlan struct {
	// Ranges are the ranges that have lost their quorum, in key order.
	Ranges []RangeRecovery `json:"ranges"`
	// Discards are the other surviving replicas of those ranges' keys.
	Discards []Discard `json:"discards,omitempty"`
	// Lost are the stores that have replicas but did not report, ordered by node.
	Lost []kvpb.ReplicaTarget `json:"lost,omitempty"`
	// Healthy is the number of ranges that still have a quorum.
	Healthy int `json:"healthy"`
	// LastRange is at least as high as every range ID that is in use.
	LastRange kvpb.RangeID `json:"lastRange"`
}

// RangeRecovery makes one replica the only voter of a range.
type RangeRecovery struct {
	// Source is the most recent surviving replica. It is nil if there is none, and the range is then created empty.
	Source *ReplicaReport `json:"source,omitempty"`
	// Descriptor is the range's descriptor afterwards.
	Descriptor kvpb.RangeDescriptor `json:"descriptor"`
}

// Discard names a replica that a recovery deletes.
type Discard struct {
	Range   kvpb.RangeID           `json:"range"`
	Replica kvpb.ReplicaDescriptor `json:"replica"`
}

// recoveryMargin is added to the highest generation, replica ID and range ID that the survivors know, because the lost
// stores may have gone on to use higher ones.
const recoveryMargin = 1 << 20

// PlanRecovery plans the recovery from the reports of all surviving stores, of which there must be at least one. The
// plan has no ranges if every range has a quorum. It does no I/O.
func PlanRecovery(stores []StoreReport) (*RecoveryPlan, error) {
	p := &recoveryPlanner{stores: stores, exists: map[Discard]bool{}}
	for _, s := range stores {
		for i := range s.Replicas {
			r := &s.Replicas[i]
			p.replicas = append(p.replicas, r)
			p.exists[replicaKey(r.Descriptor.Range, r.Self)] = true
			p.generation = max(p.generation, r.Descriptor.Generation)
			p.plan.LastRange = max(p.plan.LastRange, r.Descriptor.Range)
		}
	}
	p.generation += recoveryMargin
	p.plan.LastRange += recoveryMargin
	p.chooseNewest()
	if err := p.coverKeySpace(); err != nil {
		return nil, err
	}
	if err := p.discardOthers(); err != nil {
		return nil, err
	}
	p.findLost()
	return &p.plan, nil
}

type recoveryPlanner struct {
	stores     []StoreReport
	replicas   []*ReplicaReport
	exists     map[Discard]bool // by replicaKey
	generation int64            // of the new descriptors
	// newest holds the most recent replica of each range by start key. These do not overlap.
	newest btree.Map[string, *ReplicaReport]
	plan   RecoveryPlan
}

// replicaKey identifies a replica regardless of its type.
func replicaKey(id kvpb.RangeID, r kvpb.ReplicaDescriptor) Discard {
	r.Type = kvpb.Voter
	return Discard{Range: id, Replica: r}
}

// chooseNewest fills newest. Of two overlapping replicas, the one with the higher generation has seen more splits and
// merges. Among equal generations, Raft's election rule picks the log that has most committed entries.
func (p *recoveryPlanner) chooseNewest() {
	slices.SortFunc(p.replicas, func(a, b *ReplicaReport) int {
		return cmp.Or(cmp.Compare(b.Descriptor.Generation, a.Descriptor.Generation),
			cmp.Compare(b.LastTerm, a.LastTerm), cmp.Compare(b.LastIndex, a.LastIndex),
			intactFirst(a, b), cmp.Compare(a.Self.Store, b.Self.Store),
			cmp.Compare(a.Descriptor.Range, b.Descriptor.Range))
	})
	for _, r := range p.replicas {
		d, overlaps := &r.Descriptor, false
		p.newest.Descend(string(d.End), func(start string, other *ReplicaReport) bool {
			if start == string(d.End) {
				return true
			}
			overlaps = bytes.Compare(other.Descriptor.End, d.Start) > 0
			return false
		})
		if !overlaps {
			p.newest.Set(string(d.Start), r)
		}
	}
}

func (p *recoveryPlanner) hasQuorum(d *kvpb.RangeDescriptor) bool {
	return d.HasQuorum(func(r kvpb.ReplicaDescriptor) bool { return p.exists[replicaKey(d.Range, r)] })
}

// coverKeySpace plans a recovery for each range without a quorum, and an empty range for each gap.
func (p *recoveryPlanner) coverKeySpace() error {
	covered := keys.Min
	for _, r := range p.newest.Values() {
		if err := p.fillGap(covered, r.Descriptor.Start); err != nil {
			return err
		}
		covered = r.Descriptor.End
		if p.hasQuorum(&r.Descriptor) {
			p.plan.Healthy++
			continue
		}
		// With a new replica ID, the replica ignores the lost ones if they ever come back.
		d, voter := r.Descriptor, r.Self
		voter.Replica, voter.Type = d.NextReplicaID+recoveryMargin, kvpb.Voter
		d.Replicas, d.NextReplicaID, d.Generation = []kvpb.ReplicaDescriptor{voter}, voter.Replica+1, p.generation
		p.plan.Ranges = append(p.plan.Ranges, RangeRecovery{Source: r, Descriptor: d})
	}
	return p.fillGap(covered, keys.Max)
}

func (p *recoveryPlanner) fillGap(start, end []byte) error {
	if bytes.Equal(start, end) {
		return nil
	}
	if bytes.Compare(start, keys.TableMin) < 0 {
		return errors.New("no current replica of the system catalog has survived, so the cluster cannot be recovered")
	}
	s := slices.MinFunc(p.stores, func(a, b StoreReport) int { return cmp.Compare(a.Store, b.Store) })
	p.plan.LastRange++
	p.plan.Ranges = append(p.plan.Ranges, RangeRecovery{Descriptor: kvpb.RangeDescriptor{
		Range: p.plan.LastRange, Start: start, End: end, Generation: p.generation,
		Replicas: []kvpb.ReplicaDescriptor{{Node: s.Node, Store: s.Store, Replica: 1}}, NextReplicaID: 2,
	}})
	return nil
}

// discardOthers plans to delete every replica that overlaps a recovered range without being its source.
func (p *recoveryPlanner) discardOthers() error {
	for _, r := range p.replicas {
		d := &r.Descriptor
		i, _ := slices.BinarySearchFunc(p.plan.Ranges, keys.Next(d.Start), func(x RangeRecovery, key []byte) int {
			return bytes.Compare(x.Descriptor.End, key)
		})
		if i == len(p.plan.Ranges) || p.plan.Ranges[i].Source == r ||
			bytes.Compare(p.plan.Ranges[i].Descriptor.Start, d.End) >= 0 {
			continue
		}
		// A member of a range with a quorum overlaps only until it has applied a split, and it must not be deleted.
		if n, ok := p.newest.Get(string(d.Start)); ok && n.Descriptor.Range == d.Range && p.hasQuorum(&n.Descriptor) {
			if _, member := replicaByID(&n.Descriptor, r.Self.Replica); member {
				return fmt.Errorf("the replica of range %d on node %d is still catching up; try again",
					d.Range, r.Self.Node)
			}
		}
		p.plan.Discards = append(p.plan.Discards, Discard{Range: d.Range, Replica: r.Self})
	}
	return nil
}

func (p *recoveryPlanner) findLost() {
	lost := map[kvpb.StoreID]kvpb.ReplicaTarget{}
	for _, r := range p.newest.Values() {
		for _, m := range r.Descriptor.Replicas {
			lost[m.Store] = kvpb.ReplicaTarget{Node: m.Node, Store: m.Store}
		}
	}
	for _, s := range p.stores {
		delete(lost, s.Store)
	}
	p.plan.Lost = slices.SortedFunc(maps.Values(lost), func(a, b kvpb.ReplicaTarget) int {
		return cmp.Compare(a.Node, b.Node)
	})
}

func intactFirst(a, b *ReplicaReport) int {
	switch {
	case a.Damaged == b.Damaged:
		return 0
	case a.Damaged:
		return 1
	}
	return -1
}
