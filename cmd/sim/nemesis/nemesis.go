// Package nemesis injects random faults into a simulated cluster. One goroutine injects hardware faults and heals each
// before the next. Another performs administrative operations, such as splits and lease transfers. Each fault is an
// Event with a seed of its own, which determines its victims, its duration and its other choices. A list of events can
// therefore be replayed, however the goroutines of the cluster are scheduled.
package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/cmd/sim/damage"
	"github.com/cairndb/cairn/cmd/sim/network"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Fault is a kind of fault. Its value is its name in statistics.
type Fault string

// These are the hardware faults.
const (
	Kill    Fault = "kill one" // one node crashes and loses unsynced writes
	KillAll Fault = "kill all" // all nodes crash at once
	// slows the disks first, so that the crash can fall between two syncs
	KillSyncing    Fault = "kill all during syncs"
	KillAgain      Fault = "kill during startup"
	KillVoter      Fault = "kill after a vote" // a node restarts right after it votes, and the candidate is cut off
	KillCandidate  Fault = "kill all during an election"
	Stop           Fault = "suspend one"       // a node is unresponsive but keeps its connections
	Partition      Fault = "partition"         // one node is cut off from the others
	OneWay         Fault = "one-way partition" // a node can send but not receive, or the reverse
	Bridge         Fault = "bridge"            // two nodes cannot reach each other, but a third reaches both
	SlowLinks      Fault = "slow, lossy links" // segments are delayed, lost and retransmitted
	BadMessages    Fault = "messages lost, duplicated, reordered"
	ClockJump      Fault = "clock jump" // within the maximum offset
	SlowDisk       Fault = "slow disk"
	SlowProcessor  Fault = "slow processor"
	StalledDisk    Fault = "stalled disk"
	SyncError      Fault = "sync failure"     // the node must stop before it acknowledges
	NearlyFullDisk Fault = "disk nearly full" // only the reserve is left
	FullDisk       Fault = "disk full"
	FlippedBit     Fault = "flipped bit" // in an SSTable block that the node reads
	// DamagedStore is for clusters of three nodes. The next fault waits until the store has been rebuilt.
	DamagedStore Fault = "damaged store"
)

// These are the administrative operations, which also occur in a healthy cluster.
const (
	Split    Fault = "split"
	Transfer Fault = "lease transfer"
	Move     Fault = "replica move"
	Merge    Fault = "merge"
	Replace  Fault = "node joined, another decommissioned"
)

// Hardware lists the faults that every cluster must tolerate.
var Hardware = []Fault{
	Kill, KillAll, KillSyncing, KillAgain, KillVoter, KillCandidate, Stop, Partition, OneWay, Bridge, SlowLinks,
	BadMessages, ClockJump, SlowDisk, SlowProcessor, StalledDisk, SyncError, NearlyFullDisk, FullDisk, FlippedBit,
	WrongClock, Sleep,
}

// Operator lists the administrative operations that work on any cluster.
var Operator = []Fault{Split, Transfer, Move, Merge}

// isAdministrative reports whether a fault is an administrative operation.
func isAdministrative(f Fault) bool { return f == Replace || slices.Contains(Operator, f) }

// Plan selects the faults and their frequency.
type Plan struct {
	Faults []Fault
	// Pause is the maximum time between two hardware faults, and Last the maximum duration of one. Operate is the
	// maximum time between two administrative operations.
	Pause, Last, Operate time.Duration
	// Least is added to the duration of each hardware fault.
	Least time.Duration
	// Lead is the time from an Event until its fault is injected. Clients can use it to get busy.
	Lead time.Duration
	// SplitKeys are the keys at which ranges may be split.
	SplitKeys [][]byte
	// Replay, if not nil, takes the place of random events.
	Replay []Event
	// OnEvent is called at each event, and OnNote with the choices that its fault makes. Both must be safe for
	// concurrent use.
	OnEvent func(Event)
	OnNote  func(string)
}

// Event is a decision to inject a fault.
type Event struct {
	At    time.Duration `json:"at"` // since Start
	Fault Fault         `json:"fault"`
	Seed  uint64        `json:"seed"`
}

// Nemesis injects faults until Stop is called.
type Nemesis struct {
	cluster *cluster.Cluster
	plan    Plan
	began   time.Time
	ctx     context.Context
	cancel  context.CancelFunc
	work    sync.WaitGroup
	outages []Outage // owned by the goroutine for hardware faults until Stop
}

// Outage is a hardware fault that was injected.
type Outage struct {
	Fault      Fault
	Begin, End time.Time
	Machines   []*cluster.Machine // those that were not healthy
}

// Outages returns the hardware faults of a nemesis that has been stopped.
func (n *Nemesis) Outages() []Outage { return n.outages }

// Start starts injecting faults.
func Start(c *cluster.Cluster, p Plan) *Nemesis {
	ctx, cancel := context.WithCancel(context.Background())
	n := &Nemesis{cluster: c, plan: p, began: time.Now(), ctx: ctx, cancel: cancel}
	n.work.Go(func() { n.run(false, p.Pause, 1) })
	n.work.Go(func() { n.run(true, p.Operate, 2) })
	return n
}

// run injects either the hardware faults or the administrative operations, one after the other.
func (n *Nemesis) run(administrative bool, pause time.Duration, stream uint64) {
	if n.plan.Replay != nil {
		for _, e := range n.plan.Replay {
			if isAdministrative(e.Fault) == administrative && n.wait(time.Until(n.began.Add(e.At))) {
				n.carryOut(e)
			}
		}
		return
	}
	faults := slices.DeleteFunc(slices.Clone(n.plan.Faults),
		func(f Fault) bool { return isAdministrative(f) != administrative })
	random := rand.New(rand.NewPCG(n.cluster.Seed(), stream))
	for len(faults) > 0 && n.wait(upTo(random, pause)) {
		n.carryOut(Event{At: time.Since(n.began), Fault: faults[random.IntN(len(faults))], Seed: random.Uint64()})
	}
}

func (n *Nemesis) carryOut(e Event) {
	if n.plan.OnEvent(e); n.wait(n.plan.Lead) {
		(&injection{Nemesis: n, fault: e.Fault, random: rand.New(rand.NewPCG(e.Seed, 0))}).inject()
	}
}

// Stop stops injecting faults and heals the remaining ones.
func (n *Nemesis) Stop() {
	n.cancel()
	n.work.Wait()
	n.cluster.Heal()
}

// wait returns false if the nemesis is stopped before the time has passed.
func (n *Nemesis) wait(d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return n.ctx.Err() == nil
	case <-n.ctx.Done():
		return false
	}
}

func upTo(random *rand.Rand, most time.Duration) time.Duration {
	return time.Duration(random.Int64N(int64(most) + 1))
}

// injection carries out one event. All of its choices must come from random.
type injection struct {
	*Nemesis
	fault  Fault
	random *rand.Rand
	struck []*cluster.Machine // see Outage.Machines
}

func (n *injection) note(format string, arguments ...any) {
	n.plan.OnNote(string(n.fault) + ": " + fmt.Sprintf(format, arguments...))
}

// sleep waits for a random time of up to most. It returns false if the nemesis has been stopped.
func (n *injection) sleep(most time.Duration) bool { return n.wait(upTo(n.random, most)) }

// last waits for the random duration of a fault.
func (n *injection) last() {
	n.wait(n.plan.Least + upTo(n.random, n.plan.Last))
	n.note("healing")
}

// victim returns a random machine and notes the choice.
func (n *injection) victim() *cluster.Machine {
	m := n.anyMachine()
	n.note("%s", m.Name)
	n.struck = []*cluster.Machine{m}
	return m
}

func (n *injection) anyMachine() *cluster.Machine {
	var there []*cluster.Machine
	for _, m := range n.cluster.Machines() {
		if !m.Removed() {
			there = append(there, m)
		}
	}
	return there[n.random.IntN(len(there))]
}

func (n *injection) inject() {
	c, f := n.cluster, n.fault
	if isAdministrative(f) {
		n.operate(f)
		return
	}
	c.Count(string(f))
	began := time.Now()
	n.struck = c.Machines()
	defer func() { n.outages = append(n.outages, Outage{f, began, time.Now(), n.struck}) }()
	switch f {
	case Kill:
		m := n.victim()
		m.Kill()
		n.last()
		m.Start()
	case KillAll:
		n.killAll()
	case KillSyncing:
		for _, m := range c.Machines() {
			m.Disk().SetSyncTime(time.Duration(1+n.random.IntN(10)) * time.Millisecond)
		}
		n.sleep(200 * time.Millisecond)
		n.killAll()
	case KillAgain:
		m := n.victim()
		for range 3 {
			m.Kill()
			n.sleep(50 * time.Millisecond)
			m.Start()
			n.sleep(1500 * time.Millisecond)
		}
	case KillVoter:
		n.killVoter()
	case KillCandidate:
		n.killCandidate()
	case Stop, Partition, OneWay, Bridge:
		n.cut(f)
	case SlowLinks:
		n.eachLink(func(from, to string) {
			c.Network.SetQuality(from, to, network.Quality{
				Latency: time.Millisecond, Jitter: time.Duration(1+n.random.IntN(60)) * time.Millisecond,
				LossPercent: n.random.IntN(10),
			})
		})
		n.last()
		c.Network.HealAll()
	case BadMessages:
		c.SetMessageFaults(cluster.MessageFaults{
			Lost: n.random.IntN(25), Doubled: n.random.IntN(25), Late: n.random.IntN(25),
			LateBy: time.Duration(1+n.random.IntN(400)) * time.Millisecond,
		})
		n.last()
		c.SetMessageFaults(cluster.MessageFaults{})
	case ClockJump:
		m := n.victim()
		m.Clock().Jump(time.Duration(n.random.IntN(int(cluster.MaxOffset) * 9 / 10)))
	case WrongClock:
		n.setClocksWrong(n.victim())
	case WrongClocks:
		n.setClocksWrong(c.Machines()...)
	case Sleep:
		n.suspend()
	case SlowDisk:
		m := n.victim()
		m.Disk().SetSyncTime(time.Duration(3+n.random.IntN(80)) * time.Millisecond)
		n.last()
		m.Disk().Heal()
	case SlowProcessor:
		n.slowProcessor()
	case StalledDisk, SyncError, NearlyFullDisk, FullDisk, FlippedBit:
		n.failDisk(f)
	case DamagedStore:
		n.damageStore()
	default:
		n.makeMistake(mistakes[f])
	}
}

// slowProcessor makes a node wait for a processor whenever a message from another node arrives.
func (n *injection) slowProcessor() {
	m, wait := n.victim(), time.Duration(10+n.random.IntN(80))*time.Millisecond
	m.SetProcessorWait(wait)
	for _, other := range n.cluster.Machines() {
		n.cluster.Network.SetQuality(other.Name, m.Name, network.Quality{Latency: wait / 2, Jitter: wait / 2})
	}
	n.last()
	m.SetProcessorWait(0)
	n.cluster.Network.HealAll()
}

// damageStore kills a node's process, damages its Raft log, and waits until all ranges have three replicas again.
func (n *injection) damageStore() {
	c, m := n.cluster, n.victim()
	files := m.Disk().Files()
	m.Kill()
	random := n.random
	// The machine keeps running, so unsynced writes survive.
	files = files.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: random})
	action := []damage.Action{damage.Flip, damage.Truncate, damage.Delete}[random.IntN(3)]
	if err := (damage.Case{Action: action, Pattern: "log/*.log"}).Apply(files, cluster.StoreDir, random); err != nil {
		c.Count(string(DamagedStore) + " (failed)") // The process was killed before it had a WAL.
	}
	m.Disk().Replace(files)
	m.Start()
	for n.sleep(time.Second) && (m.Node() == nil || !c.IsReplicatedOn(n.ctx, c.Machines())) {
	}
}

// killAll simulates a power failure of all machines, which also heals their disks.
func (n *injection) killAll() {
	for _, m := range n.cluster.Machines() {
		m.Kill()
		m.Disk().Heal()
	}
	n.last()
	for _, m := range n.cluster.Machines() {
		if !m.Removed() {
			m.Start()
		}
	}
}

// failDisk injects a temporary disk fault, which may stop the node.
func (n *injection) failDisk(f Fault) {
	m := n.victim()
	switch f {
	case StalledDisk:
		m.Disk().Stall()
	case SyncError:
		m.Disk().FailSyncs()
	case NearlyFullDisk:
		m.Disk().Fill()
	case FullDisk:
		m.Disk().FillUp(n.random.IntN(2) == 0)
	case FlippedBit:
		// Restart the node, because it would not reread a block that it has cached.
		m.Kill()
		m.Disk().Rot()
		m.Start()
	}
	n.last()
	m.Disk().Heal()
	m.Start()
}

// killCandidate restarts all nodes with slow disks to force elections, and crashes them again as soon as a replica asks
// for votes. A candidate that has lost its term would then campaign for the same term twice.
func (n *injection) killCandidate() {
	n.killAll()
	campaigned := n.cluster.NextCampaign()
	for _, m := range n.cluster.Machines() {
		m.Disk().SetSyncTime(time.Duration(1+n.random.IntN(10)) * time.Millisecond)
	}
	select {
	case <-campaigned:
	case <-time.After(campaignBegins): // A single node holds no elections.
	case <-n.ctx.Done():
	}
	n.killAll()
}

// campaignBegins is the time for which killCandidate waits for an election after a restart.
const campaignBegins = 10 * time.Second

// voteArrives is the maximum time for a vote to reach the candidate.
const voteArrives = 5 * time.Millisecond

// killVoter restarts all nodes to force elections, and crashes a node right after it votes. It also cuts off the
// candidate, so that other nodes campaign in the same term. A voter that has lost its vote would then elect a second
// leader.
func (n *injection) killVoter() {
	voted := make(chan struct{})
	n.cluster.AfterVote(func(voter *cluster.Machine, candidate kvpb.NodeID) {
		defer close(voted)
		for _, m := range n.cluster.Machines() {
			if m.ID() != candidate {
				continue
			}
			for _, other := range n.cluster.Machines() {
				if other != m {
					n.cluster.Network.Cut(m.Name, other.Name)
				}
			}
		}
		time.Sleep(voteArrives)
		voter.Kill()
		voter.Start()
	})
	for _, m := range n.cluster.Machines() {
		m.Kill()
	}
	for _, m := range n.cluster.Machines() {
		if !m.Removed() {
			m.Start()
		}
	}
	select {
	case <-voted:
		n.last()
	case <-n.ctx.Done():
		if !n.cluster.AfterVote(nil) {
			<-voted // The callback is already running.
		}
	}
	n.cluster.Network.HealAll()
}

// eachLink calls fn for each direction between two of the machines.
func (n *injection) eachLink(fn func(from, to string)) {
	for _, a := range n.cluster.Machines() {
		for _, b := range n.cluster.Machines() {
			if a != b {
				fn(a.Name, b.Name)
			}
		}
	}
}

// cut partitions the network temporarily.
func (n *injection) cut(f Fault) {
	w := n.cluster.Network
	victim := n.victim().Name
	hears := n.random.IntN(2) == 0
	other := n.anyMachine().Name
	if f == Bridge {
		for other == victim && len(n.cluster.Machines()) > 2 {
			other = n.anyMachine().Name
		}
		n.note("%s", other)
		n.struck = nil
	}
	n.eachLink(func(from, to string) {
		touchesVictim := from == victim || to == victim
		joinsBoth := victim != other && touchesVictim && (from == other || to == other)
		switch {
		case f == OneWay && hears && from == victim, f == OneWay && !hears && to == victim,
			f == Bridge && joinsBoth, (f == Stop || f == Partition) && touchesVictim:
			w.Cut(from, to)
		}
	})
	if f == Stop {
		w.Cut(cluster.ClientHost, victim)
		w.Cut(victim, cluster.ClientHost)
	}
	n.last()
	w.HealAll()
}

// operateTimeout limits an administrative operation.
const operateTimeout = 20 * time.Second

// operate performs an administrative operation. Concurrent faults can make it fail, which is only counted.
func (n *injection) operate(f Fault) {
	c := n.cluster
	ctx, cancel := context.WithTimeout(n.ctx, operateTimeout)
	defer cancel()
	if len(n.plan.SplitKeys) == 0 {
		return
	}
	key := n.plan.SplitKeys[n.random.IntN(len(n.plan.SplitKeys))]
	var err error
	switch f {
	case Split:
		err = c.Split(ctx, key)
	case Transfer:
		d, ok := n.rangeOf(ctx, key)
		if !ok {
			return
		}
		err = c.TransferLease(ctx, key, d.Replicas[n.random.IntN(len(d.Replicas))].Store)
	case Move:
		d, ok := n.rangeOf(ctx, key)
		if !ok {
			return
		}
		err = c.ChangeReplicas(ctx, key, n.targets(&d))
	case Merge:
		d, ok := n.rangeOf(ctx, key)
		if !ok {
			return
		}
		err = c.Merge(ctx, &d)
	case Replace:
		err = n.replace()
	}
	if n.note("key %q, error %v", key, err); err == nil {
		c.Count(string(f))
	} else {
		c.Count(string(f) + " (failed)")
	}
}

// replaceTimeout limits the decommissioning of a node.
const replaceTimeout = 2 * time.Minute

// replace adds a node and decommissions another.
func (n *injection) replace() error {
	leaving := n.victim()
	n.cluster.Join()
	ctx, cancel := context.WithTimeout(n.ctx, replaceTimeout)
	defer cancel()
	return n.cluster.Decommission(ctx, leaving)
}

func (n *injection) rangeOf(ctx context.Context, key []byte) (kvpb.RangeDescriptor, bool) {
	all, err := n.cluster.Ranges(ctx)
	if err != nil {
		return kvpb.RangeDescriptor{}, false
	}
	for _, d := range all {
		if d.Contains(key) && len(d.Replicas) > 0 {
			return d, true
		}
	}
	return kvpb.RangeDescriptor{}, false
}

// targets returns up to three random nodes for a range's replicas. In a cluster of three it sometimes returns two.
func (n *injection) targets(d *kvpb.RangeDescriptor) []kvpb.ReplicaTarget {
	machines := n.cluster.Machines()
	var order []int
	for i, m := range machines {
		if !m.Removed() {
			order = append(order, i)
		}
	}
	n.random.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	count := min(3, len(order))
	if len(order) == 3 && len(d.Replicas) == 3 && n.random.IntN(3) == 0 {
		count = 2
	}
	var targets []kvpb.ReplicaTarget
	for _, i := range order[:count] {
		id := machines[i].ID()
		targets = append(targets, kvpb.ReplicaTarget{Node: id, Store: kvpb.StoreID(id)})
	}
	return targets
}
