package allocator

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
)

// PlanLease decides whether the leaseholder of r should transfer its lease. The range's main gateway takes precedence
// over the balance between stores, but not over lease preferences. PlanLease does not retain r.
func (p *ClusterView) PlanLease(r *Range) Action {
	at, known := p.byID[r.Leaseholder]
	if !known || len(r.Replicas) < 2 || len(r.Replicas) > maxVoters {
		return Action{}
	}
	holder := &p.stores[at]
	leaves := holder.state == Draining || holder.state == Decommissioning
	gap := p.evenLeases()
	spares := !r.Unbalanced && (float64(holder.Leases) >= p.meanLeases || p.overloaded(holder))
	mayStay := r.Gateway == 0 && !spares && r.crowding(holder.ID) == 0
	settled := r.Gateway == holder.Node || mayStay
	if settled && !leaves && !r.avoids(holder) {
		return Action{}
	}
	x := &p.scratch
	*x = plan{ClusterView: p, r: r}
	for i := range r.Replicas {
		if r.Replicas[i].Type.VotesNew() {
			m := member{ReplicaDescriptor: r.Replicas[i]}
			if at, known := p.byID[m.Store]; known {
				m.store = &p.stores[at]
			}
			x.members[len(x.voters)] = m
			x.voters = x.members[:len(x.voters)+1]
		}
	}
	if leaves {
		return x.moveLease(Evacuate, fmt.Sprintf("store %d is %s", holder.ID, holder.state))
	}
	if r.avoids(holder) {
		return x.shedLease(holder)
	}
	if to := x.bestHolder(func(s *store) bool { return s.Node == r.Gateway && !x.prefers(holder, s) }); to != nil {
		return Action{
			Kind: TransferLease, Lease: to.ID, Reason: fmt.Sprintf("node %d sends most of the requests", r.Gateway),
		}
	}
	if a := x.leaseByNeighbors(holder); !a.None() || !spares {
		return a
	}
	if a := x.leaseByCount(holder, gap); !a.None() {
		return a
	}
	return x.leaseByLoad(holder)
}

// avoids reports whether a store is too sick to hold the range's lease. A lack of processor time does not count on the
// main gateway, because sending the requests elsewhere would cost that node even more.
func (r *Range) avoids(s *store) bool {
	switch {
	case s.Condition == kvpb.Healthy, s.Condition == kvpb.SlowProcessor && s.Node == r.Gateway:
		return false
	case s.Condition < kvpb.DiskFull:
		return !faultinject.Broken(faultinject.SlowStoresShedLeases)
	}
	return !faultinject.Broken(faultinject.FullStoresShedLeases)
}

// shedLease transfers the lease of a sick store to a healthy one, or else to one that is less sick.
func (x *plan) shedLease(holder *store) Action {
	to := cmp.Or(x.bestHolder(nil), x.lastResort())
	if to == nil || to.Condition >= holder.Condition {
		return Action{}
	}
	reason := fmt.Sprintf("store %d is sick: %s", holder.ID, holder.Condition)
	return Action{Kind: TransferLease, Urgency: Evacuate, Lease: to.ID, Reason: reason}
}

// lastResort returns the least sick of the other voters that are running, intact and not about to stop, or nil.
func (x *plan) lastResort() (best *store) {
	for i := range x.voters {
		s := x.voters[i].store
		if s == nil || !s.Live || s.state > Suspect || s.Condition == kvpb.Damaged || s.ID == x.r.Leaseholder {
			continue
		}
		if best == nil || s.Condition < best.Condition {
			best = s
		}
	}
	return best
}

// Neighbors is the number of ranges on each side whose leases count in crowding.
const Neighbors = 5

// crowding measures how many of the range's neighbors have their leases on a store. The nearest two on each side count
// more, so that a scan of only a few ranges uses all of their stores too.
func (r *Range) crowding(id kvpb.StoreID) (sum int) {
	weights := [Neighbors]int{4, 2, 1, 1, 1}
	for _, side := range [][]kvpb.StoreID{r.Before, r.After} {
		for distance, holder := range side {
			if holder == id {
				sum += weights[distance]
			}
		}
	}
	return sum
}

// leaseByNeighbors transfers the lease of a scanned range to a store with less crowding. Equal lease counts and equal
// average loads do not balance a single query, because one store may still hold most leases of the query's table. Two
// ranges count each other with the same weight, so each move lowers the total crowding, and the moves come to an end.
func (x *plan) leaseByNeighbors(holder *store) Action {
	crowding := x.r.crowding(holder.ID)
	to := x.bestHolder(func(s *store) bool { return x.r.crowding(s.ID) < crowding && !x.prefers(holder, s) })
	if to == nil {
		return Action{}
	}
	return Action{
		Kind: TransferLease, Lease: to.ID,
		Reason: fmt.Sprintf("store %d has the leases of neighboring ranges that are scanned", holder.ID),
	}
}

// crowds reports whether leaseByNeighbors would undo a transfer of the lease.
func (x *plan) crowds(from, to *store) bool { return x.r.crowding(to.ID) > x.r.crowding(from.ID) }

// SparesLeases reports whether PlanLease may move any of a store's leases to balance their number or their load.
func (p *ClusterView) SparesLeases(id kvpb.StoreID) bool {
	at, known := p.byID[id]
	if !known {
		return false
	}
	holder := &p.stores[at]
	if holder.state == Draining || holder.state == Decommissioning || p.overloaded(holder) {
		return true
	}
	gap := p.evenLeases()
	return float64(holder.Leases) >= p.meanLeases && slices.ContainsFunc(p.stores, func(s store) bool {
		return s.state == Healthy && s.Condition == kvpb.Healthy && holder.Leases-s.Leases >= gap
	})
}

// leaseByCount transfers the lease to a store that has significantly fewer leases, unless that would overload the
// store.
func (x *plan) leaseByCount(holder *store, gap int) Action {
	to := x.bestHolder(func(s *store) bool {
		load := s.Load + x.r.Load
		isLight := x.r.Load == 0 || load < minLoad
		staysEven := load <= holder.Load-x.r.Load || load <= x.meanLoad*(1+evenLoadShare/2)
		hasFewer := holder.Leases-s.Leases >= gap
		return hasFewer && !x.prefers(holder, s) && !x.crowds(holder, s) && (isLight || staysEven)
	})
	if to == nil || !x.sampled(x.r.ID, (x.meanLeases-float64(to.Leases)+1)/max(x.givers, 1)) {
		return Action{}
	}
	return Action{
		Kind: TransferLease, Lease: to.ID,
		Reason: fmt.Sprintf("store %d has %d leases, store %d %d", holder.ID, holder.Leases, to.ID, to.Leases),
	}
}

// leaseByLoad transfers the lease from an overloaded store to a less loaded one, if the range has a significant load
// and the lease counts stay balanced.
func (x *plan) leaseByLoad(holder *store) Action {
	if !x.overloaded(holder) || x.r.Load < x.meanLoad/1000 {
		return Action{}
	}
	var to *store
	for i := range x.voters {
		s := x.voters[i].store
		qualifies := s != nil && s.state == Healthy && !x.r.avoids(s) && x.relieves(holder, s)
		if qualifies && (to == nil || s.Load < to.Load) {
			to = s
		}
	}
	if to == nil || !x.sampled(x.r.ID, x.loadShare(to)) {
		return Action{}
	}
	return Action{
		Kind: TransferLease, Lease: to.ID,
		Reason: fmt.Sprintf("store %d serves %.0f requests a second, store %d %.0f", holder.ID, holder.Load,
			to.ID, to.Load),
	}
}

// overloaded reports whether a store's load is significantly above the mean.
func (p *ClusterView) overloaded(s *store) bool {
	return s.Load > p.meanLoad*(1+evenLoadShare/2)+minLoad
}

// relieves reports whether transferring the range's lease reduces the difference in load between two stores while
// keeping their lease counts balanced.
func (x *plan) relieves(from, to *store) bool {
	return to.ID != from.ID && !x.prefers(from, to) && !x.crowds(from, to) && to.Load+x.r.Load < from.Load-x.r.Load/4 &&
		from.Load-to.Load > x.meanLoad*evenLoadShare && to.Load+x.r.Load/2 < max(x.meanLoad, x.r.Load) &&
		to.Leases < from.Leases+max(x.evenLeases()-2, 1)
}

// loadShare returns the probability with which a range moves to the underloaded store to. It keeps concurrent decisions
// from overloading that store.
func (x *plan) loadShare(to *store) float64 {
	if x.meanLoad <= 0 {
		return 1
	}
	return (x.meanLoad - to.Load + x.r.Load) / (max(x.r.Load, x.meanLoad/100) * float64(max(x.takers, 1)) / 4)
}
