// Package simulator runs the allocator on clusters of any size in virtual time, while nodes fail, join and are
// decommissioned, disks fill up and load shifts. It shows that the allocator converges, and measures how long that
// takes and how much data moves. "make bench NAME=allocator" writes the results to docs/benchmarks/allocator.md.
//
//	step: metrics ─→ ClusterView ─→ Plan and PlanLease for the ranges that are due
//	        ↑                                │
//	        └── replicas, leases, bytes ←────┘ limited by the snapshot rate
//
// All stores decide from the metrics at the start of a step, just as real nodes decide from the last gossip. They see
// each other's decisions in the next step. A run is determined by its seed. Simulation.check verifies every action
// against the allocator's invariants.
package simulator

import (
	"fmt"
	"math"
	"math/rand/v2"
	"time"

	"github.com/cairndb/cairn/kv/allocator"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Step is the virtual duration of one step, and therefore the maximum age of the metrics.
const Step = 10 * time.Second

// These constants set the rate at which stores work.
const (
	// sweep is the interval at which a leaseholder examines each of its ranges.
	sweep = 10 * time.Minute
	// snapshotBytes is how much a store can send, and receive, in one step. It corresponds to 64 MiB/s.
	snapshotBytes = 64 << 20 * int64(Step/time.Second)
	// balanceShare is the fraction of snapshotBytes that rebalancing may use.
	balanceShare = 0.5
)

// maxReplicas limits a range's replicas, so that simulatedRange has a fixed size.
const maxReplicas = 5

// simulatedRange is a compact representation of a range.
type simulatedRange struct {
	kib      int32
	load     float32
	replicas [maxReplicas]int16 // indexes of nodes
	count    int8
	lease    int8 // index into replicas
	pending  bool
}

// Node is a node with one store.
type Node struct {
	Locality allocator.Locality
	Capacity int64 // bytes
	// Foreign is the number of bytes that other files occupy on the disk.
	Foreign int64

	used                  int64
	ranges, leases        int
	load                  float64
	died                  time.Duration // time of death, or -1 if the node is alive
	decommissioning, gone bool

	// These are the remaining budgets of the current step.
	sends, receives int64
	leasesLeft      int
}

// Config describes the initial state of a simulation.
type Config struct {
	Seed              uint64
	Nodes             []Node
	Ranges            int
	ReplicationFactor int
	// Bytes generates each range's size in KiB, and Load its requests per second.
	Bytes func(*rand.Rand) int32
	Load  func(*rand.Rand) float32
	// If Placed is true, each range starts fully replicated on random nodes in different zones. Otherwise it starts
	// with one replica on the first node.
	Placed bool
}

// Figures counts the work done since the simulation began.
type Figures struct {
	Moves      int   // replicas created
	Leases     int   // leases transferred
	BytesMoved int64 // bytes sent in snapshots
}

// Simulation is a simulated cluster. It is not safe for concurrent use.
type Simulation struct {
	config  Config
	random  *rand.Rand
	now     time.Duration
	nodes   []Node
	ranges  []simulatedRange
	pending []int32 // ranges to examine in the next step
	cursor  int     // next range of the periodic sweep
	stores  []allocator.Store
	// figures counts the work so far. lastAction is the time of the most recent action.
	figures    Figures
	lastAction time.Duration
	scratch    allocator.Range
	err        error
}

// New returns a simulation at time 0.
func New(c Config) *Simulation {
	if c.ReplicationFactor == 0 {
		c.ReplicationFactor = allocator.DefaultReplicationFactor
	}
	s := &Simulation{config: c, random: rand.New(rand.NewPCG(c.Seed, 0)), ranges: make([]simulatedRange, c.Ranges)}
	for _, n := range c.Nodes {
		s.join(n)
	}
	zones := map[string][]int16{}
	var names []string
	for i := range s.nodes {
		name := s.nodes[i].Locality.String()
		if zones[name] == nil {
			names = append(names, name)
		}
		zones[name] = append(zones[name], int16(i))
	}
	for i := range s.ranges {
		r := &s.ranges[i]
		r.kib, r.load = c.Bytes(s.random), c.Load(s.random)
		if !c.Placed {
			s.put(r, 0)
			s.nodes[0].leases++
			s.nodes[0].load += float64(r.load)
			continue
		}
		s.placeAtRandom(r, zones, names)
	}
	return s
}

func (s *Simulation) placeAtRandom(r *simulatedRange, zones map[string][]int16, names []string) {
	at := s.random.Perm(len(names))
	for i := 0; int(r.count) < min(s.config.ReplicationFactor, len(s.nodes)); i++ {
		zone := zones[names[at[i%len(at)]]]
		if n := zone[s.random.IntN(len(zone))]; r.indexOf(n) < 0 {
			s.put(r, n)
		}
	}
	r.lease = int8(s.random.IntN(int(r.count)))
	holder := &s.nodes[r.replicas[r.lease]]
	holder.leases++
	holder.load += float64(r.load)
}

func (r *simulatedRange) bytes() int64 { return int64(r.kib) << 10 }

func (r *simulatedRange) indexOf(n int16) int8 {
	for i := range r.count {
		if r.replicas[i] == n {
			return i
		}
	}
	return -1
}

func (s *Simulation) put(r *simulatedRange, n int16) {
	r.replicas[r.count] = n
	r.count++
	s.nodes[n].ranges++
	s.nodes[n].used += r.bytes()
}

func (s *Simulation) take(r *simulatedRange, i int8) {
	n := &s.nodes[r.replicas[i]]
	n.ranges--
	n.used -= r.bytes()
	r.count--
	r.replicas[i] = r.replicas[r.count]
	if r.lease == r.count {
		r.lease = i
	}
}

func (s *Simulation) moveLease(r *simulatedRange, to int8) {
	from, holder := &s.nodes[r.replicas[r.lease]], &s.nodes[r.replicas[to]]
	from.leases--
	from.load -= float64(r.load)
	holder.leases++
	holder.load += float64(r.load)
	r.lease = to
}

func (s *Simulation) join(n Node) {
	n.died = -1
	s.nodes = append(s.nodes, n)
}

// Join adds nodes.
func (s *Simulation) Join(nodes ...Node) {
	for _, n := range nodes {
		s.join(n)
	}
}

// Kill stops nodes permanently. Other replicas acquire their leases.
func (s *Simulation) Kill(nodes ...int) {
	for _, n := range nodes {
		s.nodes[n].died = s.now
	}
	for i := range s.ranges {
		r := &s.ranges[i]
		if s.nodes[r.replicas[r.lease]].died < 0 {
			continue
		}
		from := int8(s.random.IntN(int(r.count)))
		for j := range r.count {
			if to := (from + j) % r.count; s.nodes[r.replicas[to]].died < 0 {
				s.moveLease(r, to)
				break
			}
		}
	}
}

// Decommission starts decommissioning nodes. Each is removed when it has no replicas left.
func (s *Simulation) Decommission(nodes ...int) {
	for _, n := range nodes {
		s.nodes[n].decommissioning = true
	}
	s.look(func(n *Node) bool { return n.decommissioning && !n.gone })
}

// Fill adds other files to the nodes' disks until the fraction share is used.
func (s *Simulation) Fill(share float64, nodes ...int) {
	for _, at := range nodes {
		n := &s.nodes[at]
		n.Foreign = max(0, int64(share*float64(n.Capacity))-n.used)
	}
}

// Heat multiplies the load of a span of ranges.
func (s *Simulation) Heat(from, to int, factor float32) {
	for i := from; i < to; i++ {
		r := &s.ranges[i]
		s.nodes[r.replicas[r.lease]].load += float64(r.load * (factor - 1))
		r.load *= factor
	}
}

// look queues the ranges that have a replica on a node for which concerns returns true.
func (s *Simulation) look(concerns func(*Node) bool) {
	for i := range s.ranges {
		r := &s.ranges[i]
		for j := range r.count {
			if !r.pending && concerns(&s.nodes[r.replicas[j]]) {
				r.pending = true
				s.pending = append(s.pending, int32(i))
			}
		}
	}
}

// view returns the view that all stores have at the start of a step.
func (s *Simulation) view() *allocator.ClusterView {
	s.stores = s.stores[:0]
	for i := range s.nodes {
		n := &s.nodes[i]
		st := allocator.Store{
			ID: kvpb.StoreID(i + 1), Node: kvpb.NodeID(i + 1), Locality: n.Locality, CapacityBytes: n.Capacity,
			AvailableBytes: n.Capacity - n.used - n.Foreign, Ranges: n.ranges, Leases: n.leases, Load: n.load,
			Live: n.died < 0, Decommissioning: n.decommissioning, Decommissioned: n.gone,
		}
		if n.died >= 0 {
			st.Silent = s.now - n.died
		}
		s.stores = append(s.stores, st)
	}
	return allocator.NewClusterView(s.stores, allocator.Options{
		ReplicationFactor: s.config.ReplicationFactor, Round: uint64(s.now / Step),
	})
}

// Advance runs one step. It returns an error if an action violates an invariant.
func (s *Simulation) Advance() error {
	for i := range s.nodes {
		n := &s.nodes[i]
		if n.died >= 0 && s.now-n.died > allocator.DefaultTimeUntilDead &&
			s.now-n.died <= allocator.DefaultTimeUntilDead+Step {
			s.look(func(n *Node) bool { return n.died >= 0 })
		}
		if n.decommissioning && n.ranges == 0 {
			n.gone = true
		}
	}
	p := s.view()
	for i := range s.nodes {
		s.nodes[i].sends, s.nodes[i].receives = snapshotBytes, snapshotBytes
		s.nodes[i].leasesLeft = p.LeaseBudget(kvpb.StoreID(i + 1))
	}
	pending := s.pending
	s.pending = s.pending[:0]
	for _, i := range pending {
		s.ranges[i].pending = false
		if s.consider(p, i) {
			s.ranges[i].pending = true
			s.pending = append(s.pending, i)
		}
	}
	for range max(1, len(s.ranges)/int(sweep/Step)) {
		if !s.ranges[s.cursor].pending && s.consider(p, int32(s.cursor)) {
			s.ranges[s.cursor].pending = true
			s.pending = append(s.pending, int32(s.cursor))
		}
		s.cursor = (s.cursor + 1) % len(s.ranges)
	}
	s.now += Step
	return s.err
}

// consider plans one range as its leaseholder would. It reports whether the range must be examined again in the next
// step.
func (s *Simulation) consider(p *allocator.ClusterView, i int32) (again bool) {
	r := &s.ranges[i]
	if s.err != nil || s.nodes[r.replicas[r.lease]].died >= 0 {
		return false
	}
	d := &s.scratch
	*d = allocator.Range{ID: kvpb.RangeID(i + 1), Replicas: d.Replicas[:0], Bytes: r.bytes(), Load: float64(r.load)}
	for j := range r.count {
		id := kvpb.StoreID(r.replicas[j] + 1)
		d.Replicas = append(d.Replicas, kvpb.ReplicaDescriptor{
			Node: kvpb.NodeID(id), Store: id, Replica: kvpb.ReplicaID(j + 1),
		})
	}
	d.Leaseholder = d.Replicas[r.lease].Store
	a := p.Plan(d)
	deferred := a.Deferred
	if a.None() || deferred {
		a = p.PlanLease(d)
	}
	if a.None() {
		return deferred
	}
	s.err = s.check(r, a)
	if s.err != nil {
		return false
	}
	s.carryOut(r, a)
	// Further rebalancing waits for the next sweep.
	return a.Urgency > allocator.Balance
}

// carryOut applies an action if the step's budgets allow it.
func (s *Simulation) carryOut(r *simulatedRange, a allocator.Action) {
	holder := &s.nodes[r.replicas[r.lease]]
	if a.Kind == allocator.TransferLease {
		if a.Urgency == allocator.Balance {
			if holder.leasesLeft <= 0 {
				return // A later step can transfer another lease.
			}
			holder.leasesLeft--
		}
		s.moveLease(r, r.indexOf(int16(a.Lease-1)))
		s.figures.Leases++
		s.lastAction = s.now
		return
	}
	kept := int64(0)
	if a.Urgency == allocator.Balance {
		kept = int64((1 - balanceShare) * float64(snapshotBytes))
	}
	bytes := r.bytes()
	if holder.sends-kept < int64(len(a.Add))*bytes {
		return
	}
	for _, t := range a.Add {
		if s.nodes[t.Store-1].receives-kept < bytes {
			return
		}
	}
	for _, t := range a.Add {
		holder.sends -= bytes
		s.nodes[t.Store-1].receives -= bytes
		s.figures.Moves++
		s.figures.BytesMoved += bytes
		if int(r.count) == maxReplicas && len(a.Remove) > 0 {
			s.take(r, r.indexOf(int16(a.Remove[0]-1)))
			a.Remove = a.Remove[1:]
		}
		s.put(r, int16(t.Store-1))
	}
	for _, id := range a.Remove {
		s.take(r, r.indexOf(int16(id-1)))
	}
	s.lastAction = s.now
}

// check returns an error if an action would lose the range's quorum, put two replicas on one node, add a replica to an
// unsuitable store, remove the leaseholder, transfer the lease to an unsuitable store, or reduce diversity for the sake
// of rebalancing.
func (s *Simulation) check(r *simulatedRange, a allocator.Action) error {
	var after []int16
	removed := map[int16]bool{}
	for _, id := range a.Remove {
		removed[int16(id-1)] = true
		if r.indexOf(int16(id-1)) < 0 || r.replicas[r.lease] == int16(id-1) {
			return fmt.Errorf("%+v removes a replica that isn't there or holds the lease", a)
		}
	}
	for j := range r.count {
		if !removed[r.replicas[j]] {
			after = append(after, r.replicas[j])
		}
	}
	if a.Kind == allocator.TransferLease {
		to := int16(a.Lease - 1)
		if i := r.indexOf(to); i < 0 || i == r.lease || s.nodes[to].died >= 0 || s.nodes[to].decommissioning {
			return fmt.Errorf("%+v: the store can't take the lease", a)
		}
		return nil
	}
	for _, t := range a.Add {
		n := &s.nodes[t.Store-1]
		if r.indexOf(int16(t.Store-1)) >= 0 || n.died >= 0 || n.decommissioning {
			return fmt.Errorf("%+v: the store can't take a replica", a)
		}
		after = append(after, int16(t.Store-1))
	}
	alive := 0
	for _, n := range after {
		if s.nodes[n].died < 0 {
			alive++
		}
	}
	if 2*alive <= len(after) || len(after) > maxReplicas {
		return fmt.Errorf("%+v leaves %d replicas of which %d live", a, len(after), alive)
	}
	if a.Urgency == allocator.Balance && s.spread(after) < s.spread(r.replicas[:r.count])-1e-4 {
		return fmt.Errorf("%+v narrows the spread", a)
	}
	return nil
}

// spread returns the sum of the nodes' pairwise diversities.
func (s *Simulation) spread(nodes []int16) float64 {
	sum := 0.0
	for i, a := range nodes {
		for _, b := range nodes[:i] {
			sum += allocator.Diversity(s.nodes[a].Locality, s.nodes[b].Locality)
		}
	}
	return sum
}

// Settle runs until a whole sweep has passed without an action, and returns the time until the last action. It returns
// an error if that takes longer than limit. watch, if not nil, is called after each step.
func (s *Simulation) Settle(limit time.Duration, watch func()) (time.Duration, error) {
	begin := s.now
	s.lastAction = begin
	for waiting := true; waiting || len(s.pending) > 0 || s.now-max(s.lastAction, begin) < sweep+Step; {
		if err := s.Advance(); err != nil {
			return 0, err
		}
		if watch != nil {
			watch()
		}
		waiting = false
		for i := range s.nodes {
			d := s.nodes[i].died
			waiting = waiting || (d >= 0 && s.now-d <= allocator.DefaultTimeUntilDead+2*Step)
		}
		if s.now-begin > limit {
			return 0, fmt.Errorf("not settled after %s: %d ranges pending", limit, len(s.pending))
		}
	}
	return s.lastAction - begin, nil
}

// Now returns the virtual time.
func (s *Simulation) Now() time.Duration { return s.now }

// Figures returns the work done so far.
func (s *Simulation) Figures() Figures { return s.figures }

// Imbalance is the ratio of the maximum to the mean over the active stores. A value of 1 is perfectly balanced.
type Imbalance struct{ Replicas, Leases, Bytes, Load float64 }

// Imbalance returns the current imbalance.
func (s *Simulation) Imbalance() Imbalance {
	var most, sum [4]float64
	n := 0.0
	for i := range s.nodes {
		node := &s.nodes[i]
		if node.died >= 0 || node.decommissioning {
			continue
		}
		n++
		for j, v := range [4]float64{float64(node.ranges), float64(node.leases), float64(node.used), node.load} {
			most[j], sum[j] = max(most[j], v), sum[j]+v
		}
	}
	ratio := func(j int) float64 {
		if sum[j] <= 0 {
			return 1
		}
		return most[j] * n / sum[j]
	}
	return Imbalance{ratio(0), ratio(1), ratio(2), ratio(3)}
}

// Danger counts the ranges that are at risk.
type Danger struct {
	// Short counts ranges with fewer live replicas than the replication factor.
	Short int
	// NoQuorum counts ranges that have lost their quorum.
	NoQuorum int
	// OneRegion counts ranges that would lose their quorum if one region failed. A region is the first tier of a
	// locality.
	OneRegion int
	// Leaving counts ranges that have a quorum and a replica on a decommissioning node.
	Leaving int
	// Fullest is the used fraction of the fullest disk.
	Fullest float64
}

// Danger returns the current counts.
func (s *Simulation) Danger() Danger {
	var d Danger
	region := make([]int, len(s.nodes))
	regions := map[string]int{}
	for i := range s.nodes {
		name := fmt.Sprint("node ", i)
		if l := s.nodes[i].Locality; len(l) > 0 {
			name = l[:1].String()
		}
		if _, known := regions[name]; !known {
			regions[name] = len(regions)
		}
		region[i] = regions[name]
		if n := &s.nodes[i]; n.died < 0 && !n.decommissioning && n.Capacity > 0 {
			d.Fullest = max(d.Fullest, float64(n.used+n.Foreign)/float64(n.Capacity))
		}
	}
	for i := range s.ranges {
		r := &s.ranges[i]
		live, leaving, together := 0, false, 0
		for j := range r.count {
			n := &s.nodes[r.replicas[j]]
			leaving = leaving || n.decommissioning
			if n.died < 0 {
				live++
			}
			same := 0
			for k := range r.count {
				if region[r.replicas[j]] == region[r.replicas[k]] {
					same++
				}
			}
			together = max(together, same)
		}
		if live < s.config.ReplicationFactor {
			d.Short++
		}
		if 2*live <= int(r.count) {
			d.NoQuorum++
		}
		if leaving && 2*live > int(r.count) {
			d.Leaving++
		}
		if 2*(int(r.count)-together) <= int(r.count) {
			d.OneRegion++
		}
	}
	return d
}

// Skewed returns a generator of log-normally distributed loads with the given mean.
func Skewed(mean, sigma float64) func(*rand.Rand) float32 {
	return func(r *rand.Rand) float32 {
		return float32(mean * math.Exp(sigma*r.NormFloat64()-sigma*sigma/2))
	}
}
