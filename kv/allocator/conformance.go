package allocator

import (
	"fmt"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
)

// conform moves a replica off a store that violates the constraints, or to a store that is preferred for the lease.
func (x *plan) conform() Action {
	policy := &x.r.Policy
	if len(policy.Constraints)+len(policy.LeasePreferences) == 0 {
		return Action{}
	}
	// The leaseholder's replica is considered last, when the new replicas can take over the lease.
	holder := slices.IndexFunc(x.voters, func(m member) bool { return m.Store == x.r.Leaseholder })
	for step := range x.voters {
		i := (holder + 1 + step) % len(x.voters)
		if m := &x.voters[i]; !policy.allows(m.store) {
			if to, _ := x.widestTarget(i, x.fitsAfter); to != nil {
				return x.swap(i, to, fmt.Sprintf("store %d violates the placement constraints", m.Store))
			}
		}
	}
	for rank := range x.bestRank(-1) {
		for step := range x.voters {
			i := (holder + 1 + step) % len(x.voters)
			to := x.bestSwap(i, anyCount, func(s *store) bool { return policy.rank(s) == rank && x.fitsAfter(s) })
			if to != nil {
				return x.swap(i, to, fmt.Sprintf("store %d is preferred for the lease", to.ID))
			}
		}
	}
	return Action{}
}

// bestRank returns the first lease preference that a voter other than the one at index without satisfies, or the number
// of preferences if there is none.
func (x *plan) bestRank(without int) int {
	best := len(x.r.Policy.LeasePreferences)
	for i := 0; i < len(x.voters) && best > 0; i++ {
		if i != without {
			best = min(best, x.r.Policy.rank(x.voters[i].store))
		}
	}
	return best
}

// keepsPreference reports whether the range has as good a place for its lease after s has replaced the voter at index
// without. A voter that is dead or decommissioning may be replaced regardless.
func (x *plan) keepsPreference(s *store, without int) bool {
	return len(x.r.Policy.LeasePreferences) == 0 || without < 0 || x.voters[without].state() >= Decommissioning ||
		min(x.bestRank(without), x.r.Policy.rank(s)) <= x.bestRank(-1)
}

// preferLease transfers the lease to a healthy voter that the policy prefers to the leaseholder.
func (x *plan) preferLease() Action {
	at, known := x.byID[x.r.Leaseholder]
	to := x.bestHolder(nil)
	if !known || to == nil || !x.prefers(to, &x.stores[at]) {
		return Action{}
	}
	return Action{Kind: TransferLease, Lease: to.ID, Reason: fmt.Sprintf("store %d is preferred for the lease", to.ID)}
}

// prefers reports whether the policy makes a a better leaseholder than b.
func (x *plan) prefers(a, b *store) bool { return x.r.Policy.rank(a) < x.r.Policy.rank(b) }

// Violation describes the most serious way in which a range departs from its policy, or returns "". The lease is not
// examined if r.Leaseholder is 0.
func (p *ClusterView) Violation(r *Range) string {
	if node := p.strandedOn(r); node != 0 {
		return fmt.Sprintf("node %d is being decommissioned, but no other node can take its replica", node)
	}
	voters := 0
	for _, m := range r.Replicas {
		at, known := p.byID[m.Store]
		if len(r.Policy.Constraints) > 0 && (!known || !r.Policy.allows(&p.stores[at])) {
			return fmt.Sprintf("the replica on node %d violates the placement constraints", m.Node)
		}
		if m.Type.VotesNew() {
			voters++
		}
	}
	if factor := r.Policy.ReplicationFactor; factor != 0 && voters != factor {
		return fmt.Sprintf("the number of replicas is %d instead of %d", voters, factor)
	}
	if at, known := p.byID[r.Leaseholder]; known && r.Policy.rank(&p.stores[at]) > 0 {
		return fmt.Sprintf("the lease on node %d does not satisfy the first lease preference", p.stores[at].Node)
	}
	return ""
}

// strandedOn returns a decommissioning node whose replica of a range has nowhere to go, or 0.
func (p *ClusterView) strandedOn(r *Range) kvpb.NodeID {
	if len(r.Replicas) > min(maxVoters, p.Wanted(len(r.Replicas), r.Policy)) {
		return 0 // The range shrinks instead.
	}
	x := &p.scratch
	*x = plan{ClusterView: p, r: r}
	x.loadVoters()
	for i, m := range x.voters {
		if m.state() == Decommissioning {
			if to, _ := x.widestTarget(i, nil); to == nil {
				return m.Node
			}
		}
	}
	return 0
}
