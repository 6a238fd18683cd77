package allocator

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
)

// store is a Store with derived values.
type store struct {
	Store
	state State
	group int32
	// fullness is the used fraction of the disk.
	fullness float64
	// position is the store's index in its group's order, or -1 if it accepts no replicas.
	position int32
}

// group holds the stores of one locality.
type group struct {
	locality Locality
	// order lists the stores that accept replicas, by ascending replica count.
	order []int32
	// nodes is the number of nodes that those stores are on.
	nodes int
}

// ClusterView is a snapshot of the metrics of all stores, as one store knows them. It is not safe for concurrent use.
type ClusterView struct {
	options Options
	stores  []store // ordered by ID
	byID    map[kvpb.StoreID]int32
	groups  []group
	// diversity[a*len(groups)+b] is the diversity of the groups a and b.
	diversity []float32
	// widest[n] is the largest sum of pairwise diversities that n replicas can have.
	widest []float32

	staying int // number of nodes that are neither dead nor decommissioning
	takers  int // number of stores that accept replicas
	// These are the means over the stores that accept replicas.
	meanRanges, meanLeases, meanLoad float64
	// givers is the sum of the lease budgets of all stores that have more leases than the mean.
	givers float64
	// fewestRanges and emptiest are the minimums over the stores that accept replicas.
	fewestRanges int
	emptiest     float64

	scratch plan // reused by each call to Plan and PlanLease
}

// maxVoters is the maximum number of replicas of a range that the allocator handles.
const maxVoters = 16

// NewClusterView returns a view of the cluster that consists of stores.
func NewClusterView(stores []Store, o Options) *ClusterView {
	if o.ReplicationFactor <= 0 {
		o.ReplicationFactor = DefaultReplicationFactor
	}
	if o.TimeUntilDead <= 0 {
		o.TimeUntilDead = DefaultTimeUntilDead
	}
	p := &ClusterView{options: o, stores: make([]store, len(stores)), byID: make(map[kvpb.StoreID]int32, len(stores))}
	for i, s := range stores {
		p.stores[i] = store{Store: s, state: stateOf(&s, o), fullness: fullnessOf(&s)}
	}
	slices.SortFunc(p.stores, func(a, b store) int { return cmp.Compare(a.ID, b.ID) })
	p.group()
	p.count()
	p.computeWidest()
	return p
}

func stateOf(s *Store, o Options) State {
	switch {
	case s.Decommissioned, !s.Live && s.Silent > o.TimeUntilDead:
		return Dead
	case s.Decommissioning:
		return Decommissioning
	case !s.Live:
		return Suspect
	case s.Draining:
		return Draining
	case s.Unsteady:
		return Suspect
	}
	return Healthy
}

func fullnessOf(s *Store) float64 {
	if s.CapacityBytes <= 0 {
		return 0
	}
	return 1 - float64(s.AvailableBytes)/float64(s.CapacityBytes)
}

// acceptsReplicas reports whether new replicas may be placed on the store.
func (s *store) acceptsReplicas() bool { return s.state == Healthy && s.fullness < nearlyFull }

// canVote reports whether the store's replicas can currently vote.
func (s *store) canVote() bool { return s.Live && s.state != Dead }

// group groups the stores by locality.
func (p *ClusterView) group() {
	byLocality := map[string]int32{}
	for i := range p.stores {
		s := &p.stores[i]
		p.byID[s.ID] = int32(i)
		name := s.Locality.String()
		g, known := byLocality[name]
		if !known {
			g = int32(len(p.groups))
			byLocality[name] = g
			p.groups = append(p.groups, group{locality: s.Locality})
		}
		s.group, s.position = g, -1
		if s.acceptsReplicas() {
			p.groups[g].order = append(p.groups[g].order, int32(i))
		}
	}
	for i := range p.groups {
		g := &p.groups[i]
		slices.SortFunc(g.order, func(a, b int32) int {
			return cmp.Or(cmp.Compare(p.stores[a].Ranges, p.stores[b].Ranges), cmp.Compare(a, b))
		})
		nodes := map[kvpb.NodeID]bool{}
		for position, index := range g.order {
			p.stores[index].position = int32(position)
			nodes[p.stores[index].Node] = true
		}
		g.nodes = len(nodes)
	}
	p.diversity = make([]float32, len(p.groups)*len(p.groups))
	for a := range p.groups {
		for b := range p.groups {
			p.diversity[a*len(p.groups)+b] = float32(Diversity(p.groups[a].locality, p.groups[b].locality))
		}
	}
}

// count computes the means and other totals.
func (p *ClusterView) count() {
	staying := map[kvpb.NodeID]bool{}
	leases, load := 0, 0.0
	p.fewestRanges, p.emptiest = 1<<62, 1
	for i := range p.stores {
		s := &p.stores[i]
		if s.state != Dead && s.state != Decommissioning {
			staying[s.Node] = true
		}
		leases += s.Leases
		load += s.Load
		if s.acceptsReplicas() {
			p.takers++
			p.meanRanges += float64(s.Ranges)
			p.fewestRanges = min(p.fewestRanges, s.Ranges)
			p.emptiest = min(p.emptiest, s.fullness)
		}
	}
	p.staying = len(staying)
	n := float64(max(p.takers, 1))
	p.meanRanges, p.meanLeases, p.meanLoad = p.meanRanges/n, float64(leases)/n, load/n
	for i := range p.stores {
		if s := &p.stores[i]; float64(s.Leases) > p.meanLeases {
			p.givers += float64(p.leaseBudget(s))
		}
	}
}

// leaseBudget implements LeaseBudget.
func (p *ClusterView) leaseBudget(s *store) int { return max(1, int(float64(s.Leases)-p.meanLeases)/8) }

// LeaseBudget returns how many leases a store may transfer for rebalancing on the basis of this view. It is limited
// because other stores see the effect only in their next view.
func (p *ClusterView) LeaseBudget(id kvpb.StoreID) int {
	if i, known := p.byID[id]; known {
		return p.leaseBudget(&p.stores[i])
	}
	return 1
}

// computeWidest fills in p.widest. Greedily choosing the group that adds the most diversity is optimal, because
// diversity is an ultrametric.
func (p *ClusterView) computeWidest() {
	p.widest = make([]float32, maxVoters+1)
	left := make([]int, len(p.groups))
	for i := range p.groups {
		left[i] = p.groups[i].nodes
	}
	gain := make([]float32, len(p.groups))
	sum := float32(0)
	for n := 1; n <= maxVoters; n++ {
		best := -1
		for g := range p.groups {
			if left[g] > 0 && (best < 0 || gain[g] > gain[best]) {
				best = g
			}
		}
		if best < 0 {
			p.widest[n] = sum
			continue
		}
		sum += gain[best]
		p.widest[n] = sum
		left[best]--
		for g := range p.groups {
			gain[g] += p.between(int32(g), int32(best))
		}
	}
}

func (p *ClusterView) between(a, b int32) float32 { return p.diversity[int(a)*len(p.groups)+int(b)] }

// evenRanges returns the smallest difference in replica counts that causes rebalancing.
func (p *ClusterView) evenRanges() int { return max(evenCount, int(evenShare*p.meanRanges)) }

func (p *ClusterView) evenLeases() int { return max(evenCount-1, int(evenShare*p.meanLeases)) }

// State returns the state of a store. An unknown store is Suspect.
func (p *ClusterView) State(id kvpb.StoreID) State {
	if i, known := p.byID[id]; known {
		return p.stores[i].state
	}
	return Suspect
}

// Wanted returns how many voters a range should have, given its current number. The result is odd. A range that has
// three voters is not shrunk because nodes have died. It is repaired when enough nodes are available again.
func (p *ClusterView) Wanted(voters int, policy Policy) int {
	factor := cmp.Or(policy.ReplicationFactor, p.options.ReplicationFactor)
	n := min(factor, p.staying)
	if n%2 == 0 {
		n--
	}
	if voters >= 3 && factor >= 3 {
		n = max(n, 3)
	}
	return max(n, 1)
}

// FillsCluster reports whether a range with the policy is meant to have as many replicas as there are nodes, or more.
// Rebalancing then never moves it.
func (p *ClusterView) FillsCluster(policy Policy) bool {
	return p.staying <= cmp.Or(policy.ReplicationFactor, p.options.ReplicationFactor)
}

// sampled selects about the fraction share of all ranges, and a different subset in each round. It limits the combined
// effect of decisions that many stores make from the same metrics.
func (p *ClusterView) sampled(id kvpb.RangeID, share float64) bool {
	return share >= 1 || float64(p.mix(id)>>11)/(1<<53) < share
}

// mix hashes a range ID and the view's round with splitmix64.
func (p *ClusterView) mix(id kvpb.RangeID) uint64 {
	x := uint64(id)*0x9e3779b97f4a7c15 + p.options.Round*0xd1342543de82ef95
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// Applied updates the view with an action that was carried out for r. That keeps the view accurate until the stores
// report new metrics.
func (p *ClusterView) Applied(r *Range, a Action) {
	for _, t := range a.Add {
		p.adjust(t.Store, 1, r.Bytes)
	}
	for _, id := range a.Remove {
		p.adjust(id, -1, -r.Bytes)
	}
	if a.Kind == TransferLease {
		if i, known := p.byID[r.Leaseholder]; known {
			p.stores[i].Leases--
			p.stores[i].Load -= r.Load
		}
		if i, known := p.byID[a.Lease]; known {
			p.stores[i].Leases++
			p.stores[i].Load += r.Load
		}
	}
}

func (p *ClusterView) adjust(id kvpb.StoreID, ranges int, bytes int64) {
	i, known := p.byID[id]
	if !known {
		return
	}
	s := &p.stores[i]
	s.Ranges += ranges
	s.AvailableBytes -= bytes
	s.fullness = fullnessOf(&s.Store)
	if s.position < 0 {
		return
	}
	order := p.groups[s.group].order
	swap := func(with int32) {
		other := &p.stores[order[with]]
		order[s.position], order[with] = order[with], order[s.position]
		s.position, other.position = with, s.position
	}
	for s.position > 0 && p.stores[order[s.position-1]].Ranges > s.Ranges {
		swap(s.position - 1)
	}
	for int(s.position) < len(order)-1 && p.stores[order[s.position+1]].Ranges < s.Ranges {
		swap(s.position + 1)
	}
	p.fewestRanges = min(p.fewestRanges, s.Ranges)
}
