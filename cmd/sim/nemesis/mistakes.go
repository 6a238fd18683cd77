package nemesis

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/cmd/sim/crashfs"
	"github.com/cairndb/cairn/cmd/sim/network"
	kvcluster "github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
)

// These are the mistakes of an operator. They take turns with the hardware faults, and each fails the run unless
// service returns. They need three nodes. They exclude Move, which can leave a range that cannot afford to lose a
// store.
const (
	OldDisk             Fault = "old disk"     // a store is put back from a copy
	ClonedDisk          Fault = "cloned disk"  // a copy is started on another machine
	EmptiedDisk         Fault = "emptied disk" // and cairn init is run on its node
	SwappedDisks        Fault = "swapped disks"
	ReusedAddress       Fault = "reused address" // by another cluster, or by a recovered copy of this one
	ChangedAddress      Fault = "changed address"
	StaleJoin           Fault = "stale join list" // a majority restarts, and its --join nodes are gone
	ParallelInit        Fault = "parallel init"   // of three further nodes, one of which crashes
	InterruptedCommands Fault = "interrupted commands"
)

// Mistakes lists the mistakes of an operator.
var Mistakes = slices.Sorted(maps.Keys(mistakes))

var mistakes = map[Fault]func(*injection) error{
	OldDisk: (*injection).putBackDisk, ClonedDisk: (*injection).cloneDisk, EmptiedDisk: (*injection).emptyDisk,
	SwappedDisks: (*injection).swapDisks, ReusedAddress: (*injection).reuseAddress,
	ChangedAddress: (*injection).changeAddresses, StaleJoin: (*injection).restartWithStaleJoin,
	ParallelInit: (*injection).initInParallel, InterruptedCommands: (*injection).interruptCommands,
}

// copyAge is the time after which all members durably know that a store has moved on from a copy.
const copyAge = 4 * time.Second

// makeMistake runs to its end even if the nemesis is stopped, because Cluster.Heal cannot undo a mistake.
func (n *injection) makeMistake(mistake func(*injection) error) {
	err := n.awaitService()
	if err == nil {
		n.degrade()
		err = mistake(n)
	}
	if err == nil {
		n.disturbRepair()
		err = n.awaitService()
	}
	if err != nil {
		n.cluster.Report(fmt.Errorf("%s: %w", n.fault, err))
	}
}

// chosen reports whether to combine a mistake with another fault of the plan.
func (n *injection) chosen(f Fault) bool { return n.sometimes() && slices.Contains(n.plan.Faults, f) }

// disturbRepair cuts off and crashes nodes while the cluster is getting over a mistake.
func (n *injection) disturbRepair() {
	n.cluster.Heal()
	if n.chosen(Partition) {
		n.sleep(copyAge)
		n.cut(Partition)
	}
	if n.chosen(Kill) {
		n.sleep(copyAge)
		n.anyMachine().Kill()
	}
	n.last()
}

// degrade begins some of the plan's faults that stop no node. They last until the cluster is healed.
func (n *injection) degrade() {
	if n.chosen(BadMessages) {
		n.cluster.SetMessageFaults(cluster.MessageFaults{Lost: 10, Doubled: 10, Late: 10, LateBy: time.Second / 5})
	}
	if n.chosen(SlowDisk) {
		n.anyMachine().Disk().SetSyncTime(upTo(n.random, 80*time.Millisecond))
	}
	if n.chosen(SlowLinks) {
		quality := network.Quality{Latency: time.Millisecond, Jitter: upTo(n.random, 20*time.Millisecond)}
		n.eachLink(func(from, to string) { n.cluster.Network.SetQuality(from, to, quality) })
	}
}

func (n *injection) awaitService() error {
	c := n.cluster
	return c.Wait("all nodes serve and have their replicas", func(ctx context.Context) bool {
		c.Heal()
		return c.IsReplicatedOn(ctx, c.Machines()) && c.IsCaughtUp(ctx)
	})
}

// awaitReady starts the machines and waits until they are ready for clients. None may stop itself.
func (n *injection) awaitReady(machines ...*cluster.Machine) (failure error) {
	for _, m := range machines {
		m.Start()
	}
	err := n.cluster.Wait("the nodes are ready", func(context.Context) bool {
		ready := true
		for _, m := range machines {
			running := m.Node()
			ready = ready && running != nil && running.Health().Ready
			failure = errors.Join(failure, m.Failure())
		}
		return ready || failure != nil
	})
	return errors.Join(failure, err)
}

// shuffled returns the three machines in random order.
func (n *injection) shuffled() (a, b, c *cluster.Machine) {
	all := n.cluster.Machines()
	n.random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	n.note("%s, %s, %s", all[0].Name, all[1].Name, all[2].Name)
	return all[0], all[1], all[2]
}

func (n *injection) sometimes() bool { return n.random.IntN(2) == 0 }

// putBackDisk sometimes offers the old copy a majority with a node that has missed the latest commits too.
func (n *injection) putBackDisk() error {
	m, lagging, intact := n.shuffled()
	old := m.Disk().Copy()
	time.Sleep(copyAge)
	if n.sometimes() {
		lagging.Kill()
		time.Sleep(2 * copyAge)
		intact.Kill()
	}
	m.Kill()
	m.Disk().Replace(old)
	m.Start()
	lagging.Start()
	time.Sleep(2 * copyAge)
	n.last()
	return nil
}

func (n *injection) cloneDisk() error {
	original, b, c := n.shuffled()
	id, clone := original.ID(), n.cluster.Outsider("clone")
	defer clone.Kill()
	clone.Disk().Replace(original.Disk().Copy())
	if n.sometimes() {
		time.Sleep(copyAge)
		original.Kill()
	} else if n.sometimes() {
		n.cluster.Network.Cut(clone.Name, original.Name)
	}
	clone.SetJoin(b.RPCAddress(), c.RPCAddress())
	for range 2 {
		clone.Start()
		err := n.cluster.Wait("the clone gives up", func(context.Context) bool { return clone.Failure() != nil })
		if err != nil {
			return err
		}
	}
	if err := n.awaitReady(original); err != nil || original.ID() == id {
		return err
	}
	return errors.New("the original has lost its ID")
}

func (n *injection) emptyDisk() error {
	m, b, _ := n.shuffled()
	lost := []kvpb.NodeID{m.ID()}
	m.Kill()
	if n.sometimes() {
		b.Kill()
	}
	m.Disk().Replace(crashfs.New())
	m.Start()
	n.sleep(20 * time.Millisecond)
	if id, err := m.Connection().Init(context.Background(), catalog.Initial{}); err == nil {
		return fmt.Errorf("init has created the second cluster %s", id)
	}
	if err := n.awaitReady(n.cluster.Machines()...); err != nil {
		return err
	}
	decommission := func(ctx context.Context, at *cluster.Machine) (done bool) {
		_, _ = at.Connection().Decommission(ctx, lost, func(kvpb.NodeID, string) {}) // The status tells the outcome.
		status, err := at.Connection().EndDecommission(ctx, lost)
		return err == nil && status[0].Membership == kvcluster.Decommissioned
	}
	n.interrupt(n.cluster.Machines(), func(ctx context.Context, at *cluster.Machine) { decommission(ctx, at) })
	return n.cluster.Wait("the lost node is decommissioned", func(ctx context.Context) bool {
		n.cluster.Heal()
		return decommission(ctx, b)
	})
}

// interrupt runs a command through several nodes at once. It cancels some calls early, and sometimes restarts a node.
func (n *injection) interrupt(machines []*cluster.Machine, command func(context.Context, *cluster.Machine)) {
	const moment = 15 * time.Millisecond
	var commands sync.WaitGroup
	for _, m := range machines {
		timeout := time.Minute
		if n.sometimes() {
			timeout = upTo(n.random, moment)
		}
		commands.Go(func() {
			ctx, cancel := context.WithTimeout(context.Background(), timeout)
			defer cancel()
			command(ctx, m)
		})
	}
	if m := machines[n.random.IntN(len(machines))]; n.sometimes() {
		n.sleep(moment)
		m.Kill()
		n.last()
		m.Start()
	}
	commands.Wait()
}

func (n *injection) swapDisks() error {
	a, b, _ := n.shuffled()
	a.Kill()
	b.Kill()
	cluster.SwapDisks(a, b)
	n.last()
	return nil
}

func (n *injection) changeAddresses() error {
	a, b, c := n.shuffled()
	for _, m := range []*cluster.Machine{a, b, c}[:1+n.random.IntN(3)] {
		m.Kill()
		m.ChangeAddress()
	}
	n.last()
	return nil
}

func (n *injection) reuseAddress() error {
	dead, b, c := n.shuffled()
	dead.Kill()
	stranger := dead.Squatter()
	defer stranger.Kill()
	recovered := n.sometimes()
	if recovered {
		files, err := n.recoverCopy(dead)
		if err != nil {
			return err
		}
		stranger.Disk().Replace(files)
	}
	if err := n.awaitReady(stranger); err != nil {
		return err
	}
	n.last()
	restarted := []*cluster.Machine{b, c}[:n.random.IntN(3)]
	for _, m := range restarted {
		m.Kill()
	}
	if recovered && len(restarted) > 0 {
		// To a starting node, this is exactly a recovery that has given it up. It may wait until the original returns.
		b.Start()
		c.Start()
		time.Sleep(2 * copyAge)
		return errors.Join(b.Failure(), c.Failure(), stranger.Failure())
	}
	return errors.Join(n.awaitReady(b, c), stranger.Failure())
}

// recoverCopy returns a copy of a store that has become a cluster of its own. Nothing keeps it from reaching the
// others.
func (n *injection) recoverCopy(of *cluster.Machine) (*crashfs.FS, error) {
	m := n.cluster.Outsider("rehearsal")
	defer m.Kill()
	m.Disk().Replace(of.Disk().Copy())
	err := n.cluster.Wait("the copy has been recovered", func(ctx context.Context) bool {
		m.Start()
		plan, err := m.Connection().PlanRecovery(ctx)
		if err == nil && len(plan.Ranges) > 0 {
			_ = m.Connection().Recover(ctx, plan) // It times out, because only the next call restarts the node.
		}
		return m.Node() != nil
	})
	return m.Disk().Copy(), err
}

func (n *injection) restartWithStaleJoin() error {
	time.Sleep(copyAge)
	gone, b, c := n.shuffled()
	for _, m := range n.cluster.Machines() {
		m.Kill()
		m.SetJoin(gone.RPCAddress())
		defer m.SetJoin()
	}
	return n.awaitReady(b, c)
}

func (n *injection) initInParallel() error {
	var machines []*cluster.Machine
	var addresses []string
	for i := range 3 {
		m := n.cluster.Outsider(fmt.Sprint("new", i+1))
		defer m.Kill()
		machines, addresses = append(machines, m), append(addresses, m.RPCAddress())
	}
	for _, m := range machines {
		m.SetJoin(addresses...)
		m.Start()
	}
	n.sleep(time.Second)
	initialize := func(ctx context.Context, m *cluster.Machine) {
		_, _ = m.Connection().Init(ctx, catalog.Initial{}) // Most must fail.
	}
	n.interrupt(machines, initialize)
	n.interrupt(machines, initialize)
	time.Sleep(time.Second)
	initialize(context.Background(), machines[0])
	if err := n.awaitReady(machines...); err != nil {
		return err
	}
	for _, m := range machines {
		if m.Node().ClusterID() != machines[0].Node().ClusterID() {
			return errors.New("init has created several clusters")
		}
	}
	return nil
}

// interruptCommands repeats init and drains a node. emptyDisk interrupts a decommissioning.
func (n *injection) interruptCommands() error {
	drained, _, _ := n.shuffled()
	n.interrupt(n.cluster.Machines(), func(ctx context.Context, at *cluster.Machine) {
		if _, err := at.Connection().Init(ctx, catalog.Initial{}); err == nil {
			n.cluster.Report(errors.New("a member has accepted init"))
		}
		_, _ = at.Connection().Drain(ctx, drained.ID(), time.Second) // It may have been interrupted.
	})
	n.last()
	drained.Kill()
	return nil
}
