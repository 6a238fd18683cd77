// Package nemesis injects random faults into a simulated cluster. One goroutine injects hardware faults and heals each
// before the next. Another performs administrative operations, such as splits and lease transfers. All choices come
// from the cluster's seed.
package nemesis

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/damage"
	"github.com/cairndb/cairn/test/sim/cluster"
	"github.com/cairndb/cairn/test/sim/network"
)

// Fault is a kind of fault. Its value is its name in statistics.
type Fault string

// These are the hardware faults.
const (
	Kill    Fault = "kill one" // one node crashes and loses unsynced writes
	KillAll Fault = "kill all" // all nodes crash at once
	// slows the disks first, so that the crash can fall between two syncs
	KillSyncing     Fault = "kill all during syncs"
	KillAgain       Fault = "kill during startup"
	KillVoter       Fault = "kill after a vote" // a node restarts right after it votes, and the candidate is cut off
	Stop            Fault = "suspend one"       // a node is unresponsive but keeps its connections
	Partition       Fault = "partition"         // one node is cut off from the others
	OneWay          Fault = "one-way partition" // a node can send but not receive, or the reverse
	Bridge          Fault = "bridge"            // two nodes cannot reach each other, but a third reaches both
	SlowLinks       Fault = "slow, lossy links" // segments are delayed, lost and retransmitted
	BadMessages     Fault = "messages lost, duplicated, reordered"
	ClockJump       Fault = "clock jump"         // within the maximum offset
	ClockOutOfBound Fault = "clock out of bound" // only for scenarios in which nodes may stop
	SlowDisk        Fault = "slow disk"
	StalledDisk     Fault = "stalled disk"
	SyncError       Fault = "sync failure"     // the node must stop before it acknowledges
	NearlyFullDisk  Fault = "disk nearly full" // the node rejects writes
	FullDisk        Fault = "disk full"
	FlippedBit      Fault = "flipped bit" // in an SSTable block that the node reads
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
	Kill, KillAll, KillSyncing, KillAgain, KillVoter, Stop, Partition, OneWay, Bridge, SlowLinks, BadMessages,
	ClockJump, SlowDisk, StalledDisk, SyncError, NearlyFullDisk, FullDisk, FlippedBit,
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
	// SplitKeys are the keys at which ranges may be split.
	SplitKeys [][]byte
}

// Nemesis injects faults until Stop is called.
type Nemesis struct {
	cluster *cluster.Cluster
	plan    Plan
	ctx     context.Context
	cancel  context.CancelFunc
	work    sync.WaitGroup
}

// Start starts injecting faults.
func Start(c *cluster.Cluster, p Plan) *Nemesis {
	ctx, cancel := context.WithCancel(context.Background())
	n := &Nemesis{cluster: c, plan: p, ctx: ctx, cancel: cancel}
	var hardware, operator []Fault
	for _, f := range p.Faults {
		if isAdministrative(f) {
			operator = append(operator, f)
		} else {
			hardware = append(hardware, f)
		}
	}
	n.repeat(hardware, p.Pause)
	n.repeat(operator, p.Operate)
	return n
}

// repeat starts a goroutine that injects random faults one after the other.
func (n *Nemesis) repeat(faults []Fault, pause time.Duration) {
	if len(faults) == 0 {
		return
	}
	n.work.Go(func() {
		for n.sleep(pause) {
			n.inject(faults[n.cluster.IntN(len(faults))])
		}
	})
}

// Stop stops injecting faults and heals the remaining ones.
func (n *Nemesis) Stop() {
	n.cancel()
	n.work.Wait()
	n.cluster.Heal()
}

// sleep waits for a random time of up to most. It returns false if the nemesis has been stopped.
func (n *Nemesis) sleep(most time.Duration) bool {
	timer := time.NewTimer(n.cluster.Network.Delay(most))
	defer timer.Stop()
	select {
	case <-timer.C:
		return n.ctx.Err() == nil
	case <-n.ctx.Done():
		return false
	}
}

// last waits for the random duration of a fault.
func (n *Nemesis) last() { n.sleep(n.plan.Last) }

// victim returns a random machine.
func (n *Nemesis) victim() *cluster.Machine {
	var there []*cluster.Machine
	for _, m := range n.cluster.Machines() {
		if !m.Removed() {
			there = append(there, m)
		}
	}
	return there[n.cluster.IntN(len(there))]
}

func (n *Nemesis) inject(f Fault) {
	c := n.cluster
	if isAdministrative(f) {
		n.operate(f)
		return
	}
	c.Count(string(f))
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
			m.Disk().SetSyncTime(time.Duration(1+c.IntN(10)) * time.Millisecond)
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
	case Stop, Partition, OneWay, Bridge:
		n.cut(f)
	case SlowLinks:
		n.eachLink(func(from, to string) {
			c.Network.SetQuality(from, to, network.Quality{
				Latency: time.Millisecond, Jitter: time.Duration(1+c.IntN(60)) * time.Millisecond,
				LossPercent: c.IntN(10),
			})
		})
		n.last()
		c.Network.HealAll()
	case BadMessages:
		c.SetMessageFaults(cluster.MessageFaults{
			Lost: c.IntN(25), Doubled: c.IntN(25), Late: c.IntN(25),
			LateBy: time.Duration(1+c.IntN(400)) * time.Millisecond,
		})
		n.last()
		c.SetMessageFaults(cluster.MessageFaults{})
	case ClockJump:
		m := n.victim()
		m.Clock().Jump(time.Duration(c.IntN(int(cluster.MaxOffset) * 9 / 10)))
	case ClockOutOfBound:
		m := n.victim()
		m.Clock().Jump(time.Duration(c.IntN(int(20*cluster.MaxOffset))) - 10*cluster.MaxOffset)
		n.last()
		m.Clock().Settle()
		m.Start()
	case SlowDisk:
		m := n.victim()
		m.Disk().SetSyncTime(time.Duration(1+c.IntN(80)) * time.Millisecond)
		n.last()
		m.Disk().Heal()
	case StalledDisk, SyncError, NearlyFullDisk, FullDisk, FlippedBit:
		n.failDisk(f)
	case DamagedStore:
		n.damageStore()
	}
}

// damageStore kills a node's process, damages its Raft log, and waits until all ranges have three replicas again.
func (n *Nemesis) damageStore() {
	c, m := n.cluster, n.victim()
	files := m.Disk().Files()
	m.Kill()
	random := rand.New(rand.NewPCG(uint64(c.IntN(1<<30)), 0))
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
func (n *Nemesis) killAll() {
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
func (n *Nemesis) failDisk(f Fault) {
	m := n.victim()
	switch f {
	case StalledDisk:
		m.Disk().Stall()
	case SyncError:
		m.Disk().FailSyncs()
	case NearlyFullDisk:
		m.Disk().Fill()
	case FullDisk:
		m.Disk().FillUp(n.cluster.IntN(2) == 0)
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

// voteArrives is the maximum time for a vote to reach the candidate.
const voteArrives = 5 * time.Millisecond

// killVoter restarts all nodes to force elections, and crashes a node right after it votes. It also cuts off the
// candidate, so that other nodes campaign in the same term. A voter that has lost its vote would then elect a second
// leader.
func (n *Nemesis) killVoter() {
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
func (n *Nemesis) eachLink(fn func(from, to string)) {
	for _, a := range n.cluster.Machines() {
		for _, b := range n.cluster.Machines() {
			if a != b {
				fn(a.Name, b.Name)
			}
		}
	}
}

// cut partitions the network temporarily.
func (n *Nemesis) cut(f Fault) {
	c, w := n.cluster, n.cluster.Network
	victim := n.victim().Name
	hears := c.IntN(2) == 0
	other := n.victim().Name
	n.eachLink(func(from, to string) {
		switch {
		case f == OneWay && hears && from == victim, f == OneWay && !hears && to == victim,
			f == Bridge && victim != other && (from == victim && to == other || from == other && to == victim),
			(f == Stop || f == Partition) && (from == victim || to == victim):
			w.Cut(from, to)
		}
	})
	if f == Stop {
		for _, client := range []string{"client"} {
			w.Cut(client, victim)
			w.Cut(victim, client)
		}
	}
	n.last()
	w.HealAll()
}

// operateTimeout limits an administrative operation.
const operateTimeout = 20 * time.Second

// operate performs an administrative operation. Concurrent faults can make it fail, which is only counted.
func (n *Nemesis) operate(f Fault) {
	c := n.cluster
	ctx, cancel := context.WithTimeout(n.ctx, operateTimeout)
	defer cancel()
	if len(n.plan.SplitKeys) == 0 {
		return
	}
	key := n.plan.SplitKeys[c.IntN(len(n.plan.SplitKeys))]
	var err error
	switch f {
	case Split:
		err = c.Split(ctx, key)
	case Transfer:
		d, ok := n.rangeOf(ctx, key)
		if !ok {
			return
		}
		err = c.TransferLease(ctx, key, d.Replicas[c.IntN(len(d.Replicas))].Store)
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
	if err == nil {
		c.Count(string(f))
	} else {
		c.Count(string(f) + " (failed)")
	}
}

// replaceTimeout limits the decommissioning of a node.
const replaceTimeout = 2 * time.Minute

// replace adds a node and decommissions another.
func (n *Nemesis) replace() error {
	leaving := n.victim()
	n.cluster.Join()
	ctx, cancel := context.WithTimeout(n.ctx, replaceTimeout)
	defer cancel()
	return n.cluster.Decommission(ctx, leaving)
}

func (n *Nemesis) rangeOf(ctx context.Context, key []byte) (kvpb.RangeDescriptor, bool) {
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
func (n *Nemesis) targets(d *kvpb.RangeDescriptor) []kvpb.ReplicaTarget {
	machines := n.cluster.Machines()
	var order []int
	for i, m := range machines {
		if !m.Removed() {
			order = append(order, i)
		}
	}
	n.cluster.Random(func(r *rand.Rand) {
		r.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	})
	count := min(3, len(order))
	if len(order) == 3 && len(d.Replicas) == 3 && n.cluster.IntN(3) == 0 {
		count = 2
	}
	var targets []kvpb.ReplicaTarget
	for _, i := range order[:count] {
		id := machines[i].ID()
		targets = append(targets, kvpb.ReplicaTarget{Node: id, Store: kvpb.StoreID(id)})
	}
	return targets
}
