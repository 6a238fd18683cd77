// Package cluster runs whole clusters in one process for simulations. The nodes are real, including their SQL layer,
// but their clocks, disks and network are simulated and can be made to fail.
//
//	Cluster ─┬─ Machine ─┬─ clock   skews, jumps, sleeps
//	         │           ├─ disk    loses unsynced writes in a crash; slow, stalled, full, fails to sync, flips bits
//	         │           └─ process cmd/node.Node; killed, stopped, restarted
//	         └─ network.Network     partitioned, lossy, slow; Raft messages lost, duplicated, reordered
//
// Inside a testing/synctest bubble, time is virtual and idle periods take no real time. A run is not fully
// deterministic, because goroutines that are ready at the same instant run in any order. The seed does determine the
// faults, the clients' operations and the message delays.
//
// A crash has three steps. The machine is first disconnected from the network. Its disk is then copied in the state
// that a crash would leave. Finally the node is stopped, and its remaining writes go to the old copy. A client in the
// same process (Machine.Do) gets an unknown outcome.
package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/sim/network"
	kvcluster "github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// MaxOffset is the --max-offset of the simulated nodes.
const MaxOffset = 50 * time.Millisecond

// Options configure a cluster.
type Options struct {
	Nodes int
	Seed  uint64
	// Skewed gives each clock a random offset below MaxOffset.
	Skewed bool
	// MayStop allows nodes to stop themselves because of their disk. Otherwise that is reported.
	MayStop bool
	// RealTime is for a cluster outside a synctest bubble. Its network has no delays, and its Raft messages are not
	// checked. Configure may give its nodes file systems of their own, on which a crash loses no writes, like the death
	// of a process.
	RealTime bool
	// Configure, if set, adjusts the configuration of a node before each start. Machines are numbered from 0.
	Configure func(machine int, c *node.Config)
}

// Cluster is a simulated cluster. Its methods are not safe for concurrent use unless their comments say so.
type Cluster struct {
	t       testing.TB // nil unless Start has created the cluster
	report  func(error)
	mayStop atomic.Bool
	options Options
	Network *network.Network

	mu         sync.Mutex
	random     *rand.Rand            // guarded by mu
	machines   []*Machine            // guarded by mu; in order of joining
	messages   MessageFaults         // guarded by mu
	leaders    map[leadership]uint64 // guarded by mu; the leader observed in each term of each range
	votes      map[ballot]vote       // guarded by mu; the votes observed
	campaigned chan struct{}         // guarded by mu; see NextCampaign
	// afterVote is the callback of AfterVote. It is guarded by mu.
	afterVote func(voter *Machine, candidate kvpb.NodeID)
	faults    map[string]int // guarded by mu; by kind
	stopping  bool           // guarded by mu
	wait      sync.WaitGroup // delayed messages and running nodes
}

// New returns a cluster without machines, which the caller must close. See Boot. report receives the failures that no
// injected fault explains, such as a node that stops itself. It must be safe for concurrent use and must not call the
// cluster.
func New(o Options, report func(error)) *Cluster {
	c := &Cluster{
		report: report, options: o, Network: network.New(o.Seed), random: rand.New(rand.NewPCG(o.Seed, 17)),
		faults: map[string]int{}, leaders: map[leadership]uint64{}, votes: map[ballot]vote{},
	}
	if o.RealTime {
		c.Network = network.NewImmediate()
	}
	c.mayStop.Store(o.MayStop)
	return c
}

// Boot adds Options.Nodes machines and waits until the initial ranges are fully replicated.
func (c *Cluster) Boot() error {
	for range c.options.Nodes {
		m := c.addMachine()
		m.Start()
		if err := c.awaitServing(m); err != nil {
			return err
		}
	}
	return c.Wait("the first ranges have their replicas", func(ctx context.Context) bool {
		ranges, err := c.Ranges(ctx)
		if err != nil || len(ranges) == 0 {
			return false
		}
		for _, d := range ranges {
			voters := 0
			for _, r := range d.Replicas {
				if r.Type == kvpb.Voter {
					voters++
				}
			}
			if voters < min(c.options.Nodes, 3) {
				return false
			}
		}
		return true
	})
}

// Resume takes the place of Boot if Options.Configure supplies the stores of an earlier cluster. It starts all machines
// at once, because none can serve without a quorum.
func (c *Cluster) Resume() error {
	for range c.options.Nodes {
		c.addMachine().disk.used = true
	}
	for _, m := range c.Machines() {
		m.Start()
	}
	return c.awaitServing(c.Machines()...)
}

// Start boots a cluster that is closed when the test ends. Its failures fail the test.
func Start(t testing.TB, o Options) *Cluster {
	t.Helper()
	c := New(o, func(err error) { t.Errorf("seed %d: %v", o.Seed, err) })
	c.t = t
	t.Cleanup(c.Close)
	if err := c.Boot(); err != nil {
		t.Fatalf("seed %d: %v", o.Seed, err)
	}
	return c
}

func (c *Cluster) reportf(format string, arguments ...any) {
	c.report(fmt.Errorf(format, arguments...))
}

// AllowStops sets Options.MayStop from now on. It is safe for concurrent use.
func (c *Cluster) AllowStops() { c.mayStop.Store(true) }

// Close stops all nodes. Later calls do nothing.
func (c *Cluster) Close() {
	c.mu.Lock()
	closed := c.stopping
	c.stopping = true
	c.mu.Unlock()
	if closed {
		return
	}
	c.Network.HealAll()
	for _, m := range c.Machines() {
		m.disk.heal()
	}
	var ends sync.WaitGroup
	for _, m := range c.Machines() {
		ends.Go(m.Stop)
	}
	ends.Wait()
	c.wait.Wait()
	if !c.options.RealTime {
		time.Sleep(clientsEnd)
	}
}

// clientsEnd is how long Close waits for abandoned client connections. pgx cancels their queries in the background,
// which takes up to 15 s. Virtual time stops when the test returns, so these goroutines would otherwise never finish.
const clientsEnd = 20 * time.Second

// Seed returns the cluster's random seed.
func (c *Cluster) Seed() uint64 { return c.options.Seed }

// Machines returns the machines in the order in which they joined. Safe for
// concurrent use.
func (c *Cluster) Machines() []*Machine {
	c.mu.Lock()
	defer c.mu.Unlock()
	return append([]*Machine(nil), c.machines...)
}

// Random calls fn with the cluster's random generator. It is safe for concurrent use.
func (c *Cluster) Random(fn func(*rand.Rand)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fn(c.random)
}

// IntN returns a random number in [0, n). It is safe for concurrent use.
func (c *Cluster) IntN(n int) (drawn int) {
	c.Random(func(r *rand.Rand) { drawn = r.IntN(n) })
	return drawn
}

// Sleep waits for a random time of up to most, ending at an instant at which no other event is scheduled. It is safe
// for concurrent use.
func (c *Cluster) Sleep(most time.Duration) { time.Sleep(c.Network.Delay(most)) }

// Count records that a fault was injected. It is safe for concurrent use.
func (c *Cluster) Count(kind string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.faults[kind]++
}

// Faults returns the number of injected faults by kind.
func (c *Cluster) Faults() map[string]int {
	all := c.Network.Counts()
	c.mu.Lock()
	defer c.mu.Unlock()
	for kind, n := range c.faults {
		all[kind] += n
	}
	return all
}

// Wait waits until a condition holds, and returns an error after three minutes. It is safe for concurrent use.
func (c *Cluster) Wait(what string, condition func(context.Context) bool) error {
	deadline, interval := time.Now().Add(3*time.Minute), 100*time.Millisecond
	if c.options.RealTime {
		interval = 2 * time.Millisecond
	}
	for {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		holds := condition(ctx)
		cancel()
		if holds {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("timed out waiting until %s", what)
		}
		time.Sleep(interval)
	}
}

// Await is Wait for a cluster that Start has returned. A timeout ends the test.
func (c *Cluster) Await(what string, condition func(context.Context) bool) {
	c.t.Helper()
	if err := c.Wait(what, condition); err != nil {
		c.t.Fatalf("seed %d: %v", c.options.Seed, err)
	}
}

// awaitServing waits until the nodes of the machines serve. It returns an error as soon as one of them stops itself.
func (c *Cluster) awaitServing(machines ...*Machine) (failure error) {
	err := c.Wait("the nodes serve", func(context.Context) bool {
		serving := true
		for _, m := range machines {
			if err := m.Failure(); err != nil {
				failure = fmt.Errorf("%s did not start: %w", m.Name, err)
				return true
			}
			serving = serving && m.Node() != nil
		}
		return serving
	})
	return errors.Join(failure, err)
}

// Heal ends all network, disk and clock faults and restarts the machines that are down.
func (c *Cluster) Heal() {
	c.Network.HealAll()
	c.SetMessageFaults(MessageFaults{})
	for _, m := range c.Machines() {
		m.disk.heal()
		m.clock.Settle()
		if !m.Removed() {
			m.Start()
		}
	}
}

// errNoNode means that no node is serving.
var errNoNode = errors.New("no node serves")

// Serving returns a random machine whose node is serving. It is safe for concurrent use.
func (c *Cluster) Serving() (*Machine, bool) {
	var serving []*Machine
	for _, m := range c.Machines() {
		if m.Node() != nil && !m.Removed() {
			serving = append(serving, m)
		}
	}
	if len(serving) == 0 {
		return nil, false
	}
	return serving[c.IntN(len(serving))], true
}

// send sends one request through some node.
func (c *Cluster) send(ctx context.Context, q kvpb.Request) (*kvpb.Response, error) {
	m, ok := c.Serving()
	if !ok {
		return nil, errNoNode
	}
	n := m.Node()
	if n == nil {
		return nil, errNoNode
	}
	response, err := n.Router().Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{q}})
	if err != nil {
		return nil, err
	}
	return &response.Responses[0], nil
}

// Ranges returns all descriptors in the range directory.
func (c *Cluster) Ranges(ctx context.Context) ([]kvpb.RangeDescriptor, error) {
	response, err := c.send(ctx, kvpb.Request{Kind: kvpb.Scan, Key: keys.MetaMin, EndKey: keys.MetaMax})
	if err != nil {
		return nil, err
	}
	all := make([]kvpb.RangeDescriptor, len(response.Rows))
	for i, row := range response.Rows {
		if err := all[i].Unmarshal(row.Value); err != nil {
			return nil, fmt.Errorf("the directory's entry %x: %w", row.Key, err)
		}
	}
	return all, nil
}

// IsCaughtUp reports whether every machine that has not been removed serves, and whether the replicas on those machines
// have applied the descriptors in the range directory.
func (c *Cluster) IsCaughtUp(ctx context.Context) bool {
	ranges, err := c.Ranges(ctx)
	if err != nil {
		return false
	}
	for _, m := range c.Machines() {
		n := m.Node()
		if m.Removed() {
			continue
		}
		if n == nil {
			return false
		}
		applied := map[kvpb.RangeID]int64{}
		for _, status := range n.Server().ReplicaStatuses(nil, math.MaxInt32) {
			applied[status.Descriptor.Range] = int64(status.Descriptor.Generation)
		}
		for _, d := range ranges {
			if _, member := d.ReplicaOn(kvpb.StoreID(n.ID())); member && applied[d.Range] < int64(d.Generation) {
				return false
			}
		}
	}
	return true
}

// IsReplicatedOn reports whether every range has a voter on each of the machines and no other replica.
func (c *Cluster) IsReplicatedOn(ctx context.Context, machines []*Machine) bool {
	ranges, err := c.Ranges(ctx)
	for _, d := range ranges {
		for _, m := range machines {
			isVoter := func(r kvpb.ReplicaDescriptor) bool { return r.Node == m.ID() && r.Type == kvpb.Voter }
			if len(d.Replicas) != len(machines) || !slices.ContainsFunc(d.Replicas, isVoter) {
				return false
			}
		}
	}
	return err == nil
}

// Leaseholder returns the machine whose node holds the lease of the range that
// holds key.
func (c *Cluster) Leaseholder(ctx context.Context, key []byte) (*Machine, bool) {
	m, ok := c.Serving()
	if !ok {
		return nil, false
	}
	response, err := m.Node().Router().Send(ctx, &kvpb.BatchRequest{
		Requests: []kvpb.Request{{Kind: kvpb.LeaseInfo, Key: key}},
	})
	if err != nil || len(response.Ranges) == 0 {
		return nil, false
	}
	for _, m := range c.Machines() {
		if m.ID() == response.Ranges[0].Leaseholder.Node {
			return m, true
		}
	}
	return nil, false
}

// Split splits a range at key.
func (c *Cluster) Split(ctx context.Context, key []byte) error {
	_, err := c.send(ctx, kvpb.Request{Kind: kvpb.AdminSplit, Key: key, Admin: &kvpb.AdminArgs{SplitKey: key}})
	return err
}

// TransferLease gives the lease of the range that holds key to another store.
func (c *Cluster) TransferLease(ctx context.Context, key []byte, to kvpb.StoreID) error {
	_, err := c.send(ctx, kvpb.Request{Kind: kvpb.AdminTransferLease, Key: key, Admin: &kvpb.AdminArgs{Store: to}})
	return err
}

// ChangeReplicas moves the replicas of the range that holds key to the given stores.
func (c *Cluster) ChangeReplicas(ctx context.Context, key []byte, to []kvpb.ReplicaTarget) error {
	_, err := c.send(ctx, kvpb.Request{Kind: kvpb.AdminChangeReplicas, Key: key, Admin: &kvpb.AdminArgs{Targets: to}})
	return err
}

// Merge merges a range with its right neighbor.
func (c *Cluster) Merge(ctx context.Context, d *kvpb.RangeDescriptor) error {
	_, err := c.send(ctx, kvpb.Request{Kind: kvpb.AdminMerge, Key: d.Start, Admin: &kvpb.AdminArgs{SplitKey: d.End}})
	return err
}

// Decommission decommissions a machine's node and removes the machine. If ctx ends first, the node is recommissioned.
func (c *Cluster) Decommission(ctx context.Context, m *Machine) error {
	ids := []kvpb.NodeID{m.ID()}
	for {
		err := c.command(func(command node.Connection) error {
			status, err := command.Decommission(ctx, ids, func(kvpb.NodeID, string) {})
			if err == nil && status[0].Replicas == 0 {
				status, err = command.EndDecommission(ctx, ids)
			}
			if err == nil && status[0].Membership == kvcluster.Decommissioned {
				return nil
			}
			return errors.Join(err, errNotYet)
		})
		if err == nil {
			m.Remove()
			return nil
		}
		select {
		case <-ctx.Done():
			// Cancel the decommissioning, as an operator would.
			undo, cancel := context.WithTimeout(context.Background(), 30*time.Second)
			defer cancel()
			return errors.Join(err, c.command(func(command node.Connection) error {
				_, err := command.Recommission(undo, ids)
				return err
			}))
		case <-time.After(time.Second):
		}
	}
}

var errNotYet = errors.New("not yet")

// command runs an administrative command against a random node.
func (c *Cluster) command(fn func(node.Connection) error) error {
	m, ok := c.Serving()
	if !ok {
		return errNoNode
	}
	return fn(m.Connection())
}

// Connection returns the connection for administrative commands to the machine's node.
func (m *Machine) Connection() node.Connection {
	return node.Connection{Host: m.RPCAddress(), Insecure: true, Dial: m.cluster.Network.Host("operator").Dial}
}

// logger returns the nodes' logger, which discards everything unless CAIRN_TEST_LOG is set.
func logger() *slog.Logger {
	if os.Getenv("CAIRN_TEST_LOG") != "" {
		return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
	}
	return slog.New(slog.DiscardHandler)
}
