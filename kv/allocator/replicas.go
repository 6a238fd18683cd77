package allocator

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/cairndb/cairn/kv/kvpb"
)

// member is a replica of the range that is being planned.
type member struct {
	kvpb.ReplicaDescriptor
	// store is nil if the view does not contain the replica's store.
	store *store
	// near is the sum of the diversities to the other members.
	near float32
}

func (m *member) state() State {
	if m.store == nil {
		return Suspect
	}
	return m.store.state
}

// plan holds the working state for planning one range.
type plan struct {
	*ClusterView
	r       *Range
	members [maxVoters]member
	voters  []member // prefix of members that holds the voters
	spread  float32  // sum of the voters' pairwise diversities
}

// Plan returns the next replica change that the leaseholder of r should carry out. It does not retain r.
func (p *ClusterView) Plan(r *Range) Action {
	x := &p.scratch
	*x = plan{ClusterView: p, r: r}
	for _, m := range r.Replicas {
		if m.Type != kvpb.Voter {
			return Action{
				Kind: Finish, Urgency: Repair,
				Reason: fmt.Sprintf("the replica on store %d is in the middle of a change", m.Store),
			}
		}
	}
	if len(r.Replicas) == 0 || len(r.Replicas) > maxVoters {
		return Action{}
	}
	x.loadVoters()
	answering := 0
	for i := range x.voters {
		if s := x.voters[i].store; s != nil && s.canVote() {
			answering++
		}
	}
	if 2*answering <= len(x.voters) {
		return Action{Reason: fmt.Sprintf("no quorum: %d of %d voters answer", answering, len(x.voters))}
	}
	repair, needed := x.repair(answering)
	if !repair.None() {
		return repair
	}
	if needed {
		x.loadVoters() // The search for a repair has changed them.
	}
	var a Action
	if !slices.ContainsFunc(x.voters, func(m member) bool { return m.state() == Suspect || m.state() == Dead }) {
		a = x.conform()
		if a.None() && !needed {
			a = x.balance()
		}
	}
	if !a.None() && !a.Deferred {
		return a
	}
	// The lease moves last, so that it does not return to a replica that gave it up in order to be removed.
	if transfer := x.preferLease(); !transfer.None() {
		return transfer
	}
	a.Reason = cmp.Or(repair.Reason, a.Reason)
	return a
}

// loadVoters fills in the range's voters and their diversities.
func (x *plan) loadVoters() {
	for i, d := range x.r.Replicas {
		x.members[i] = member{ReplicaDescriptor: d}
		if at, known := x.byID[d.Store]; known {
			x.members[i].store = &x.stores[at]
		}
	}
	x.voters, x.spread = x.members[:len(x.r.Replicas)], 0
	for i := range x.voters {
		for j := range x.voters[:i] {
			a, b := &x.voters[i], &x.voters[j]
			if a.store != nil && b.store != nil {
				d := x.between(a.store.group, b.store.group)
				a.near, b.near, x.spread = a.near+d, b.near+d, x.spread+d
			}
		}
	}
}

// gain returns the diversity that a replica in group g would add if the voter at index without were removed. If without
// is -1, no voter is removed.
func (x *plan) gain(g int32, without int) float32 {
	sum := float32(0)
	for i := range x.voters {
		if s := x.voters[i].store; s != nil && i != without {
			sum += x.between(g, s.group)
		}
	}
	return sum
}

// first returns a store of the group g for a new replica. It prefers stores with few replicas and accepts none with
// more than most. The store must satisfy suits. Among stores with similar counts the choice depends on the range ID, so
// that ranges that move at the same time choose different stores.
func (x *plan) first(g *group, without, most int, fits func(*store) bool) *store {
	limit := min(most, x.stores[g.order[0]].Ranges+x.evenRanges()/4)
	few := sort.Search(len(g.order), func(i int) bool { return x.stores[g.order[i]].Ranges > limit })
	if few > 0 {
		start := int(x.mix(x.r.ID) % uint64(few))
		for i := range few {
			if s := &x.stores[g.order[(start+i)%few]]; x.suits(s, without, fits) {
				return s
			}
		}
	}
	for _, at := range g.order[few:] {
		s := &x.stores[at]
		if s.Ranges > most {
			break
		}
		if x.suits(s, without, fits) {
			return s
		}
	}
	return nil
}

// suits reports whether a store can receive a replica of the range if the voter at index without is removed. The store
// must not have a replica, and its node must not have any other than the one that is removed.
func (x *plan) suits(s *store, without int, fits func(*store) bool) bool {
	isAllowed := x.isApart(s, without) && s.acceptsReplicas() && x.r.Policy.allows(s)
	return isAllowed && x.keepsPreference(s, without) && (fits == nil || fits(s))
}

// isApart reports whether a store has no voter, and its node has none except the one at index without.
func (x *plan) isApart(s *store, without int) bool {
	for i := range x.voters {
		if m := &x.voters[i]; m.Store == s.ID || (i != without && m.Node == s.Node) {
			return false
		}
	}
	return true
}

// repairTarget returns the store for a replica that the range lacks, or that replaces the dead one at index without. If
// no store accepts replicas, it returns the emptiest one that has room, because a missing replica is the greater risk.
func (x *plan) repairTarget(without int) *store {
	best, _ := x.widestTarget(without, nil)
	if best != nil {
		return best
	}
	for i := range x.stores {
		s := &x.stores[i]
		isAllowed := s.state == Healthy && x.isApart(s, without) && x.r.Policy.allows(s)
		if isAllowed && x.fullnessAfter(s) < repairLimit && (best == nil || s.fullness < best.fullness) {
			best = s
		}
	}
	return best
}

// widestTarget returns the store that maximizes the range's diversity if the voter at index without is removed, and the
// diversity that it adds. Ties go to the store with the fewest replicas. If without is -1, no voter is removed.
func (x *plan) widestTarget(without int, fits func(*store) bool) (*store, float32) {
	var best *store
	most := float32(0)
	for i := range x.groups {
		g := &x.groups[i]
		if len(g.order) == 0 {
			continue
		}
		gain := x.gain(int32(i), without)
		losesTie := best != nil && gain < most+tiny && x.stores[g.order[0]].Ranges >= best.Ranges
		if losesTie || (best != nil && gain < most-tiny) {
			continue
		}
		gainsMost := best == nil || gain > most+tiny
		if s := x.first(g, without, anyCount, fits); s != nil && (gainsMost || s.Ranges < best.Ranges) {
			best, most = s, gain
		}
	}
	return best, most
}

// anyCount is larger than any store's replica count.
const anyCount = 1 << 60

// tiny is the tolerance for comparing sums of diversities.
const tiny = 1e-4

func targetOf(s *store) kvpb.ReplicaTarget { return kvpb.ReplicaTarget{Node: s.Node, Store: s.ID} }

// repair replaces replicas on dead and decommissioning stores and corrects the number of voters.
func (x *plan) repair(answering int) (Action, bool) {
	wanted := x.Wanted(len(x.voters), x.r.Policy)
	leaving, which := -1, Healthy
	for i := range x.voters {
		// The leaseholder's replica is replaced last, when the new replicas can take over the lease.
		s := x.voters[i].state()
		if s != Dead && s != Decommissioning {
			continue
		}
		if s > which || (s == which && x.voters[leaving].Store == x.r.Leaseholder) {
			leaving, which = i, s
		}
	}
	switch {
	case len(x.voters) > wanted:
		return x.removeOne(wanted, answering), true
	case leaving >= 0:
		return x.replace(leaving, which)
	case len(x.voters) < wanted:
		return x.add(wanted)
	}
	// An even number of voters tolerates no more failures than the next smaller odd number.
	if len(x.voters)%2 == 0 {
		return x.removeOne(wanted, answering), true
	}
	return Action{}, false
}

// replace swaps a voter on a dead or decommissioning store for a new one.
func (x *plan) replace(leaving int, state State) (Action, bool) {
	m := &x.voters[leaving]
	urgency := Repair
	var target *store
	if state == Decommissioning {
		urgency = Evacuate
		target, _ = x.widestTarget(leaving, nil)
	} else {
		target = x.repairTarget(leaving)
	}
	if target == nil {
		return Action{
			Reason: fmt.Sprintf("store %d is %s, and no other store can take its replica", m.Store, state),
		}, true
	}
	if m.Store == x.r.Leaseholder {
		return x.moveLease(urgency, fmt.Sprintf("store %d is %s", m.Store, state)), true
	}
	return Action{
		Kind: Change, Urgency: urgency, Add: []kvpb.ReplicaTarget{targetOf(target)}, Remove: []kvpb.StoreID{m.Store},
		Reason: fmt.Sprintf("store %d is %s", m.Store, state),
	}, true
}

// moveLease transfers the lease. A leaseholder cannot remove its own replica, so this precedes the removal.
func (x *plan) moveLease(urgency Urgency, reason string) Action {
	to := x.bestHolder(nil)
	if to == nil && urgency > Balance {
		to = x.lastResort() // A store that is sick or was recently unreachable is better than one that stops.
	}
	if to == nil {
		return Action{Reason: reason + ", and no other replica can take the lease"}
	}
	return Action{Kind: TransferLease, Urgency: urgency, Lease: to.ID, Reason: reason}
}

// bestHolder returns the healthy voter that the policy prefers, other than the leaseholder. Ties go to the store with
// the fewest leases.
func (x *plan) bestHolder(fits func(*store) bool) *store {
	var best *store
	for i := range x.voters {
		s := x.voters[i].store
		qualifies := s != nil && s.state == Healthy && !x.r.avoids(s) && s.ID != x.r.Leaseholder
		if !qualifies || (fits != nil && !fits(s)) {
			continue
		}
		winsTie := best != nil && !x.prefers(best, s) && s.Leases < best.Leases
		if best == nil || winsTie || x.prefers(s, best) {
			best = s
		}
	}
	return best
}

// add adds all missing voters in one step, because an intermediate configuration would have an even number.
func (x *plan) add(wanted int) (Action, bool) {
	a := Action{Kind: Change, Urgency: Repair, Reason: fmt.Sprintf("%d voters of %d", len(x.voters), wanted)}
	have := len(x.voters)
	for len(x.voters) < wanted {
		s := x.repairTarget(-1)
		if s == nil {
			break
		}
		a.Add = append(a.Add, targetOf(s))
		x.members[len(x.voters)] = member{
			ReplicaDescriptor: kvpb.ReplicaDescriptor{Node: s.Node, Store: s.ID}, store: s,
		}
		x.voters = x.members[:len(x.voters)+1]
	}
	if len(a.Add) > 1 && (have+len(a.Add))%2 == 0 {
		a.Add = a.Add[:len(a.Add)-1]
	}
	switch {
	case len(a.Add) == 0:
		return Action{Reason: a.Reason + ", and no other store can take one"}, true
	case have%2 == 1 && len(a.Add) == 1:
		// A single additional voter would not tolerate more failures.
		return Action{Reason: a.Reason + ", and too few stores can take one"}, true
	}
	return a, true
}

// removeOne removes the least valuable voter. It removes more if that is needed to reach an odd number.
func (x *plan) removeOne(wanted, answering int) Action {
	a := Action{Kind: Change, Urgency: Repair, Reason: fmt.Sprintf("%d voters of %d", len(x.voters), wanted)}
	for len(x.voters) > wanted || (len(x.voters)%2 == 0 && len(x.voters) > 1) {
		worst := -1
		for i := range x.voters {
			if x.voters[i].Store != x.r.Leaseholder && (worst < 0 || x.lessValuable(i, worst)) {
				worst = i
			}
		}
		if worst < 0 {
			break
		}
		m := x.voters[worst]
		if m.store != nil && m.store.canVote() {
			answering--
		}
		if 2*answering <= len(x.voters)-1 {
			break // The remaining voters would have no quorum.
		}
		a.Remove = append(a.Remove, m.Store)
		copy(x.voters[worst:], x.voters[worst+1:])
		x.voters = x.voters[:len(x.voters)-1]
		x.recount()
		if m.state() != Dead && len(x.voters)%2 == 1 {
			break
		}
	}
	if len(a.Remove) == 0 {
		return Action{Reason: a.Reason + ", and none of them can be missed"}
	}
	return a
}

func (x *plan) recount() {
	x.spread = 0
	for i := range x.voters {
		x.voters[i].near = 0
		if s := x.voters[i].store; s != nil {
			x.voters[i].near = x.gain(s.group, i)
		}
	}
}

// lessValuable reports whether voter a should be removed before voter b.
func (x *plan) lessValuable(a, b int) bool {
	m, n := &x.voters[a], &x.voters[b]
	if r, s := worth(m), worth(n); r != s {
		return r < s
	}
	if allowed := x.r.Policy.allows(n.store); allowed != x.r.Policy.allows(m.store) {
		return allowed
	}
	if d := m.near - n.near; d < -tiny || d > tiny {
		return d < 0
	}
	if m.store == nil || n.store == nil {
		return m.Store < n.Store
	}
	if f := m.store.fullness - n.store.fullness; f > evenFullness || f < -evenFullness {
		return f > 0
	}
	if m.store.Ranges != n.store.Ranges {
		return m.store.Ranges > n.store.Ranges
	}
	return m.Store < n.Store
}

// worth ranks a voter by the state of its store.
func worth(m *member) int {
	switch m.state() {
	case Dead:
		return 0
	case Decommissioning:
		return 1
	case Suspect:
		return 2
	case Draining:
		return 3
	}
	return 4
}

// balance moves one replica to a better store. The range must have no suspect or dead voter.
func (x *plan) balance() Action {
	if a, found := x.leaveFull(); found {
		return a
	}
	if x.spread < x.widest[len(x.voters)]-tiny {
		if a, found := x.spreadOut(); found {
			return a
		}
	}
	if a, found := x.evenCounts(); found {
		return a
	}
	if a, found := x.evenDisks(); found {
		return a
	}
	if a, found := x.followLoad(); found {
		return a
	}
	return Action{}
}

// swap replaces the voter at index leaving with a replica on the store to.
func (x *plan) swap(leaving int, to *store, reason string) Action {
	from := x.voters[leaving].Store
	if from == x.r.Leaseholder {
		return x.moveLease(Balance, reason)
	}
	return Action{Kind: Change, Add: []kvpb.ReplicaTarget{targetOf(to)}, Remove: []kvpb.StoreID{from}, Reason: reason}
}

// bestSwap returns the store with the fewest replicas that can replace a voter without reducing the range's diversity.
// The store must satisfy fits and have at most most replicas.
func (x *plan) bestSwap(leaving, most int, fits func(*store) bool) *store {
	var best *store
	near := x.voters[leaving].near - tiny
	for i := range x.groups {
		g := &x.groups[i]
		if len(g.order) == 0 {
			continue
		}
		fewest := x.stores[g.order[0]].Ranges
		isTooFull := fewest > most || (best != nil && fewest >= best.Ranges)
		if isTooFull || x.gain(int32(i), leaving) < near {
			continue
		}
		if s := x.first(g, leaving, most, fits); s != nil && (best == nil || s.Ranges < best.Ranges) {
			best = s
		}
	}
	return best
}

// leaveFull moves a replica away from a store that is nearly full.
func (x *plan) leaveFull() (Action, bool) {
	for i := range x.voters {
		from := x.voters[i].store
		if from.fullness <= overfull {
			continue
		}
		to := x.bestSwap(i, anyCount, func(s *store) bool {
			return s.fullness < from.fullness-evenFullness/2 && x.fitsAfter(s)
		})
		if to != nil {
			return x.swap(i, to, fmt.Sprintf("the disk of store %d is %.0f%% full", from.ID, 100*from.fullness)), true
		}
	}
	return Action{}, false
}

// fitsAfter reports whether the range would leave the store less than nearly full.
func (x *plan) fitsAfter(s *store) bool { return x.fullnessAfter(s) < nearlyFull }

// fullnessAfter returns the used fraction of a store's disk once it has a replica of the range, or 0 if it is unknown.
func (x *plan) fullnessAfter(s *store) float64 {
	if s.CapacityBytes <= 0 {
		return 0
	}
	return s.fullness + float64(x.r.Bytes)/float64(s.CapacityBytes)
}

// spreadOut moves a replica so that the range's diversity increases.
func (x *plan) spreadOut() (Action, bool) {
	leaving, most := -1, float32(tiny)
	var to *store
	for i := range x.voters {
		s, gain := x.widestTarget(i, x.fitsAfter)
		if wider := gain - x.voters[i].near; s != nil && wider > most {
			leaving, to, most = i, s, wider
		}
	}
	if to == nil {
		return Action{}, false
	}
	return x.swap(leaving, to,
		fmt.Sprintf("store %d is farther from the other replicas than store %d", to.ID, x.voters[leaving].Store)), true
}

// evenCounts moves a replica from a store with many replicas to one with few.
func (x *plan) evenCounts() (Action, bool) {
	gap := x.evenRanges()
	leaving := -1
	var to *store
	widest := 0
	// Leaseholders decide concurrently. Each breaks ties by starting at the voter after its own, because otherwise all
	// of them would empty the same store and then have to refill it.
	holder := slices.IndexFunc(x.voters, func(m member) bool { return m.Store == x.r.Leaseholder })
	for step := range x.voters {
		i := (holder + 1 + step) % len(x.voters)
		from := x.voters[i].store
		if from.Ranges-x.fewestRanges < gap || x.voters[i].Store == x.r.Leaseholder {
			continue
		}
		s := x.bestSwap(i, from.Ranges-gap, x.fitsAfter)
		if s != nil && from.Ranges-s.Ranges > widest {
			leaving, to, widest = i, s, from.Ranges-s.Ranges
		}
	}
	if to == nil {
		return Action{}, false
	}
	a := x.swap(leaving, to,
		fmt.Sprintf("store %d has %d replicas, store %d %d", x.voters[leaving].Store, x.voters[leaving].store.Ranges,
			to.ID, to.Ranges))
	// The leaseholders decide from counts that are seconds old. If all of them moved at once, they would overshoot and
	// then reverse each other's moves forever. Sampling moves about an eighth of the difference in each round.
	share := float64(widest) / float64(8*max(x.voters[leaving].store.Ranges, 1))
	a.Deferred = gap < safeGap && !x.sampled(x.r.ID, share)
	return a, true
}

// evenDisks moves a replica from a fuller disk to an emptier one, if the replica counts stay balanced.
func (x *plan) evenDisks() (Action, bool) {
	for i := range x.voters {
		from := x.voters[i].store
		if from.fullness-x.emptiest < evenFullness || from.CapacityBytes <= 0 || from.ID == x.r.Leaseholder {
			continue
		}
		share := float64(x.r.Bytes) / float64(from.CapacityBytes)
		most := from.Ranges + x.evenRanges() - 3
		to := x.bestSwap(i, most, func(s *store) bool {
			return s.CapacityBytes > 0 &&
				from.fullness-s.fullness > evenFullness+share+float64(x.r.Bytes)/float64(s.CapacityBytes) &&
				x.fitsAfter(s)
		})
		if to != nil {
			return x.swap(i, to,
				fmt.Sprintf("the disk of store %d is %.0f%% full, that of store %d %.0f%%", from.ID, 100*from.fullness,
					to.ID, 100*to.fullness)), true
		}
	}
	return Action{}, false
}

// followLoad moves a replica to a less loaded store if the leaseholder is overloaded and no existing replica can take
// the lease. PlanLease then transfers the lease to the new replica.
func (x *plan) followLoad() (Action, bool) {
	at, known := x.byID[x.r.Leaseholder]
	if !known || x.r.Load < x.meanLoad/1000 || x.r.Gateway == x.stores[at].Node {
		return Action{}, false
	}
	holder := &x.stores[at]
	if !x.overloaded(holder) || x.bestHolder(func(s *store) bool { return x.relieves(holder, s) }) != nil {
		return Action{}, false
	}
	leaving := -1
	for i := range x.voters {
		if m := &x.voters[i]; m.Store != holder.ID && (leaving < 0 || m.store.Load > x.voters[leaving].store.Load) {
			leaving = i
		}
	}
	if leaving < 0 {
		return Action{}, false
	}
	from := x.voters[leaving].store
	most := from.Ranges + x.evenRanges() - 3
	to := x.bestSwap(leaving, most, func(s *store) bool { return x.relieves(holder, s) && x.fitsAfter(s) })
	if to == nil || !x.sampled(x.r.ID, x.loadShare(to)) {
		return Action{}, false
	}
	return x.swap(leaving, to,
		fmt.Sprintf("store %d serves %.0f requests a second, store %d %.0f", holder.ID, holder.Load, to.ID,
			to.Load)), true
}
