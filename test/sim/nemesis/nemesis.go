// Package nemesis makes a cluster's life hard, at random from the cluster's seed:
// it breaks hardware and has an operator rearrange the ranges, one fault after
// the other in each of the two roles, and makes good again what it broke.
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

// Fault is a kind of trouble.
type Fault string

// Faults of hardware.
const (
	Kill        Fault = "kill one"                 // a crash of one node; unsynced writes are lost
	KillAll     Fault = "kill all"                 // of all nodes at once
	KillSyncing Fault = "kill all while they sync" // healthy disks take no time: no other kill falls between two syncs
	KillAgain   Fault = "kill while it starts"
	KillVoter   Fault = "kill who has voted" // at once, and its candidate is not heard from then on
	Stop        Fault = "stop one"           // a node hears and says nothing, and keeps its connections
	Partition   Fault = "partition"          // a minority is cut off from the rest
	OneWay      Fault = "one-way cut"        // a node is heard and does not hear, or the other way round
	Bridge      Fault = "bridge"             // two nodes don't reach each other, a third reaches both
	SlowLinks   Fault = "slow, lossy links"  // segments are late, lost and sent again
	BadMessages Fault = "messages lost, doubled, reordered"
	ClockJump   Fault = "clock jump"         // within the bound
	ClockWild   Fault = "clock out of bound" // for runs in which nodes may stop
	SlowDisk    Fault = "slow disk"
	StalledDisk Fault = "stalled disk"
	SyncError   Fault = "disk that fails to sync" // the node must end before it acknowledges
	ScarceDisk  Fault = "disk nearly full"        // the node refuses writes
	FullDisk    Fault = "disk full"
	FlippedBit  Fault = "flipped bit" // in a block that the node reads
	// DamagedStore is for clusters of three nodes. The next fault waits until the store has been rebuilt.
	DamagedStore Fault = "damaged store"
)

// Faults of the operator: what goes on in any cluster.
const (
	Split    Fault = "split"
	Transfer Fault = "lease transfer"
	Move     Fault = "replica move"
	Merge    Fault = "merge"
	Replace  Fault = "node joined, another decommissioned"
)

// Hardware are the faults that every cluster must stand.
var Hardware = []Fault{
	Kill, KillAll, KillSyncing, KillAgain, KillVoter, Stop, Partition, OneWay, Bridge, SlowLinks, BadMessages,
	ClockJump, SlowDisk, StalledDisk, SyncError, ScarceDisk, FullDisk, FlippedBit,
}

// Operator is what goes on in any cluster.
var Operator = []Fault{Split, Transfer, Move, Merge}

// isOperators reports whether a fault is an act of the operator.
func isOperators(f Fault) bool { return f == Replace || slices.Contains(Operator, f) }

// Plan says what happens, and how often.
type Plan struct {
	Faults []Fault
	// Pause is how long it is quiet between two faults of hardware at most, Last how
	// long one lasts at most, Operate the pause between two acts of the operator.
	Pause, Last, Operate time.Duration
	// SplitKeys are where ranges may be split.
	SplitKeys [][]byte
}

// Nemesis is under way until Stop.
type Nemesis struct {
	cluster *cluster.Cluster
	plan    Plan
	ctx     context.Context
	cancel  context.CancelFunc
	work    sync.WaitGroup
}

// Start begins to make trouble.
func Start(c *cluster.Cluster, p Plan) *Nemesis {
	ctx, cancel := context.WithCancel(context.Background())
	n := &Nemesis{cluster: c, plan: p, ctx: ctx, cancel: cancel}
	var hardware, operator []Fault
	for _, f := range p.Faults {
		if isOperators(f) {
			operator = append(operator, f)
		} else {
			hardware = append(hardware, f)
		}
	}
	n.repeat(hardware, p.Pause)
	n.repeat(operator, p.Operate)
	return n
}

// repeat injects one fault after the other.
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

// Stop ends the trouble and heals what is left of it.
func (n *Nemesis) Stop() {
	n.cancel()
	n.work.Wait()
	n.cluster.Heal()
}

// sleep waits up to most, and reports whether to go on.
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

// last waits for as long as a fault lasts.
func (n *Nemesis) last() { n.sleep(n.plan.Last) }

// victim returns a machine at random.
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
	if isOperators(f) {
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
	case ClockWild:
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
	case StalledDisk, SyncError, ScarceDisk, FullDisk, FlippedBit:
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
		c.Count(string(DamagedStore) + " (failed)") // the process was killed before it had a WAL
	}
	m.Disk().Replace(files)
	m.Start()
	for n.sleep(time.Second) && (m.Node() == nil || !c.IsReplicatedOn(n.ctx, c.Machines())) {
	}
}

// killAll is a power failure, after which the disks are well.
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

// failDisk has a disk fail for a while. The node may end itself for it.
func (n *Nemesis) failDisk(f Fault) {
	m := n.victim()
	switch f {
	case StalledDisk:
		m.Disk().Stall()
	case SyncError:
		m.Disk().FailSyncs()
	case ScarceDisk:
		m.Disk().Fill()
	case FullDisk:
		m.Disk().FillUp(n.cluster.IntN(2) == 0)
	case FlippedBit:
		// What a node has in memory it does not read again.
		m.Kill()
		m.Disk().Rot()
		m.Start()
	}
	n.last()
	m.Disk().Heal()
	m.Start()
}

// voteArrives is how long a vote is on its way, at most.
const voteArrives = 5 * time.Millisecond

// killVoter restarts all, so that there are elections, and has somebody forget whom it
// has voted for, if it can. The winner is not heard: others will stand for election in
// the same term.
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
			<-voted // it is under way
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

// cut cuts links for a while.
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

// operateTimeout bounds an act of the operator.
const operateTimeout = 20 * time.Second

// operate rearranges ranges. Where that fails, because of the faults that go on,
// it is left.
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

// replaceTimeout bounds how long a node takes to leave.
const replaceTimeout = 2 * time.Minute

// replace has a node join and another one leave.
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

// targets returns three nodes, or all but one where there are just three, for a
// range's replicas.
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
