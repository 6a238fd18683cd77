package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/sim/network"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/txn"
)

// Machine is a simulated host that runs one node process at a time. Its methods are safe for concurrent use.
type Machine struct {
	cluster       *Cluster
	Name          string // also its host name on the network
	index         int
	clock         *Clock
	disk          *disk
	processorWait atomic.Int64 // a time.Duration; see SetProcessorWait
	moves         atomic.Int32 // the number of calls of ChangeAddress
	outsider      bool         // see Cluster.Outsider

	mu      sync.Mutex
	process *process    // guarded by mu; nil if the node is down
	latest  *process    // guarded by mu; the process that was started last, even if it has ended
	removed bool        // guarded by mu; the machine is never restarted
	id      kvpb.NodeID // guarded by mu
	failure error       // guarded by mu; why the last process stopped itself
	join    []string    // guarded by mu; see SetJoin
}

// process is one run of a node, from its start until it stops or crashes.
type process struct {
	machine *Machine
	host    *network.Host
	cancel  context.CancelFunc
	ended   chan struct{} // closed when the node has shut down completely
	signal  chan struct{} // makes a node that serves drain and stop

	mu   sync.Mutex
	node *node.Node // guarded by mu; set once the node serves
	// eager is a coordinator that writes each intent immediately instead of buffering it. It is guarded by mu.
	eager *txn.DB
	dead  bool // guarded by mu; set at the moment of the crash
}

// Join adds a machine to the cluster and waits until its node serves. It reports a failure to start.
func (c *Cluster) Join() *Machine {
	m := c.addMachine()
	m.Start()
	if err := c.awaitServing(m); err != nil {
		c.report(err)
	}
	return m
}

func (c *Cluster) addMachine() *Machine {
	c.mu.Lock()
	defer c.mu.Unlock()
	index := len(c.machines)
	m := &Machine{cluster: c, Name: fmt.Sprintf("n%d", index+1), index: index, disk: newDisk()}
	m.clock = &Clock{booted: time.Now()}
	if c.options.Skewed {
		m.clock.set(time.Duration(c.random.Int64N(int64(MaxOffset * 9 / 10))))
	}
	c.machines = append(c.machines, m)
	return m
}

// ID returns the node's ID, once it has joined. The ID changes when the node rebuilds a damaged store.
func (m *Machine) ID() kvpb.NodeID {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.id
}

// StoreDir is the directory of the store on every machine's disk.
const StoreDir = "store"

// config returns the configuration of the machine's node.
func (m *Machine) config(p *process) node.Config {
	c := node.DefaultConfig()
	host := p.host
	c.StoreDir, c.FS, c.Logger = StoreDir, m.disk.fs(), logger().With("node", m.Name)
	c.Insecure, c.InsecureRemote = true, true
	c.SQLAddress, c.RPCAddress, c.HTTPAddress = m.Name+":26257", m.RPCAddress(), m.Name+":8080"
	c.Cache, c.MaxSQLMemory = node.Bytes(576<<20), node.Bytes(128<<20) // enough for a scan cache
	c.MaxOffset, c.Clock, c.Monotonic = MaxOffset, m.clock.now, m.clock.monotonic
	c.Ballast = node.Bytes(0)
	// A fatal error crashes the simulated process instead of the test.
	c.Fatal = func(err error) { p.over(err); p.cancel() }
	c.Listen = func(address string) (net.Listener, error) { return host.Listen(address) }
	c.Dial = host.Dial
	c.ProcessorWait = func() time.Duration { return time.Microsecond + time.Duration(m.processorWait.Load()) }
	c.ProcessorTime = func() time.Duration { return 0 }
	c.Transport = func(t raftstore.Transport) raftstore.Transport { return faultyTransport{t, m.cluster, p} }
	if m.cluster.options.RealTime {
		c.Cache, c.MaxSQLMemory, c.MaxSQLDisk = node.Bytes(64<<20), node.Bytes(512<<20), node.Bytes(1<<30)
		c.MaxOffset = node.DefaultConfig().MaxOffset
		c.DrainNotice, c.DrainPoolWait = 0, 0
		c.Transport = nil // The simulation's checks of Raft would serialize all messages.
	}
	if m.outsider {
		return m.configureOutsider(c)
	}
	if configure := m.cluster.options.Configure; configure != nil {
		configure(m.index, &c)
	}
	if len(m.join) > 0 {
		c.Join = m.join
		return c
	}
	// The first machine creates the cluster and the others join it. After a restart, each lists all others.
	c.SingleNode = m.index == 0 && !m.disk.used
	for _, other := range m.cluster.Machines() {
		if other != m && (other.index < m.index || m.disk.used) {
			c.Join = append(c.Join, other.RPCAddress())
		}
	}
	if m.index == 0 && len(c.Join) == 0 {
		c.SingleNode = true
	}
	return c
}

// Start starts the machine's node if it is down. It does not wait until the node serves, because that may require other
// nodes.
func (m *Machine) Start() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.process != nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	p := &process{machine: m, host: m.cluster.Network.Host(m.Name), cancel: cancel, ended: make(chan struct{})}
	p.signal = make(chan struct{})
	previous := m.latest
	m.process, m.latest, m.failure = p, p, nil
	config := m.config(p)
	m.disk.used = true
	m.cluster.wait.Go(func() {
		if previous != nil && m.cluster.options.RealTime {
			<-previous.ended // It may still be using the store.
		}
		p.run(ctx, config)
	})
}

// run runs a node until it is killed or stops itself.
func (p *process) run(ctx context.Context, config node.Config) {
	defer close(p.ended)
	n, err := node.Start(ctx, config)
	if err != nil {
		p.over(err)
		return
	}
	p.machine.noteID(n.ID())
	end := n.Close
	if p.machine.cluster.options.RealTime {
		end = n.Kill // Close can take seconds.
	}
	p.mu.Lock()
	if p.dead {
		p.mu.Unlock()
		end()
		return
	}
	p.node = n
	p.eager = txn.NewDB(txn.Config{Sender: n.Router(), Clock: n.DB().Clock(), Node: n.ID(), BufferBytes: 1})
	p.mu.Unlock()
	select {
	case <-ctx.Done():
	case <-p.signal:
		p.mu.Lock()
		p.node = nil // Only clients on the network may use a node whose store is about to close.
		p.mu.Unlock()
		_ = n.Stop(ctx) // Closing a faulty disk can fail.
	case err := <-n.Failed():
		// Treat a fatal error as a crash.
		p.over(err)
	}
	p.eager.Close()
	end()
}

// noteID records the ID with which the node serves. A new ID means that the node has rebuilt its store, which would
// otherwise hide a bug that damages a store or mistakes a crash for damage.
func (m *Machine) noteID(id kvpb.NodeID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if c := m.cluster; m.id != 0 && m.id != id && !c.mayStop.Load() && !m.disk.replaced.Load() {
		c.reportf("%s has rebuilt a store that was not damaged on purpose", m.Name)
	}
	m.id = id
}

// over records that a process has stopped itself, and crashes it.
func (p *process) over(err error) {
	m, c := p.machine, p.machine.cluster
	p.mu.Lock()
	killed := p.dead
	p.dead = true
	p.mu.Unlock()
	if killed {
		return
	}
	_, damaged := errors.AsType[*engine.DamageError](err)
	excused := m.outsider || m.disk.isHarmed() || (damaged && m.disk.replaced.Load())
	p.host.Crash()
	m.disk.crash(c)
	m.mu.Lock()
	if m.process == p {
		m.process, m.failure = nil, err
	}
	m.mu.Unlock()
	c.mu.Lock()
	stopping := c.stopping
	c.faults["node stopped itself"]++
	c.mu.Unlock()
	if !stopping && !excused && !c.mayStop.Load() {
		c.reportf("%s stopped itself: %w", m.Name, err)
	}
}

// Kill crashes the node immediately, like a power failure. Some or all unsynced writes are lost. When Kill returns, the
// machine can be started again.
func (m *Machine) Kill() {
	m.mu.Lock()
	p := m.process
	m.process = nil
	m.mu.Unlock()
	if p == nil {
		return
	}
	p.mu.Lock()
	already := p.dead
	p.dead = true
	p.mu.Unlock()
	if already {
		return
	}
	p.host.Crash()
	m.disk.crash(m.cluster)
	p.cancel()
}

// Failure returns the error with which the last process stopped itself, or nil.
func (m *Machine) Failure() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.failure
}

// Stop stops the node without losing writes and waits until it has shut down.
func (m *Machine) Stop() {
	m.mu.Lock()
	p := m.process
	m.process = nil
	m.mu.Unlock()
	if p == nil {
		return
	}
	p.mu.Lock()
	p.dead = true
	p.mu.Unlock()
	p.cancel()
	<-p.ended
}

// Terminate drains and stops the node, as SIGTERM does. It reports false if the node does not serve, or crashes first.
func (m *Machine) Terminate() bool {
	m.mu.Lock()
	p := m.process
	m.mu.Unlock()
	if p == nil {
		return false
	}
	select {
	case p.signal <- struct{}{}:
	default:
		return false
	}
	<-p.ended
	p.cancel()
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.process != p {
		return false
	}
	m.process = nil
	return true
}

// Remove kills the node permanently.
func (m *Machine) Remove() {
	m.mu.Lock()
	m.removed = true
	m.mu.Unlock()
	m.Kill()
}

// Removed reports whether Remove has been called.
func (m *Machine) Removed() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.removed
}

// Node returns the machine's node if it is serving, and nil otherwise.
func (m *Machine) Node() *node.Node {
	m.mu.Lock()
	p := m.process
	m.mu.Unlock()
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dead {
		return nil
	}
	return p.node
}

// IsUp reports whether the node is running, even if it does not serve yet.
func (m *Machine) IsUp() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.process != nil
}

// ClientHost is the network host of the SQL clients.
const ClientHost = "client"

// ClientConfig returns the configuration of a SQL connection to the machine's node. Closing such a connection never
// waits for the network.
func (m *Machine) ClientConfig() (*pgx.ConnConfig, error) {
	config, err := pgx.ParseConfig(fmt.Sprintf("postgresql://postgres@%s:26257/postgres?sslmode=disable", m.Name))
	if err != nil {
		return nil, err
	}
	host := m.cluster.Network.Host(ClientHost)
	config.DialFunc = func(ctx context.Context, _, address string) (net.Conn, error) { return host.Dial(ctx, address) }
	config.LookupFunc = func(_ context.Context, name string) ([]string, error) { return []string{name}, nil }
	return config, nil
}

// Disk returns the handle for injecting disk faults.
func (m *Machine) Disk() *Disk { return (*Disk)(m.disk) }

// SetProcessorWait sets how long the machine's node finds itself waiting for a processor. Computing takes no virtual
// time, so the caller must also delay the machine's messages.
func (m *Machine) SetProcessorWait(d time.Duration) { m.processorWait.Store(int64(d)) }

// Clock returns the handle for injecting clock faults.
func (m *Machine) Clock() *Clock { return m.clock }

// ErrDown means that the node was not serving, so nothing was sent.
var ErrDown = errors.New("the node is down")

// ErrCrashed means that the node crashed during the operation, whose outcome is unknown.
var ErrCrashed = errors.New("the node crashed")

// Do calls fn with the node's transaction coordinator. If eager is true, the coordinator does not buffer writes. Do
// returns ErrDown, ErrCrashed or the result of fn.
func (m *Machine) Do(eager bool, fn func(*txn.DB) error) error {
	m.mu.Lock()
	p := m.process
	m.mu.Unlock()
	if p == nil {
		return ErrDown
	}
	p.mu.Lock()
	n, db, dead := p.node, p.eager, p.dead
	p.mu.Unlock()
	if n == nil || dead {
		return ErrDown
	}
	if !eager {
		db = n.DB()
	}
	err := fn(db)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dead {
		return ErrCrashed
	}
	return err
}
