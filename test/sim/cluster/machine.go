package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/test/sim/network"
	"github.com/cairndb/cairn/txn"
)

// Machine is where a node runs: it outlives the node's process. Its methods are
// safe for concurrent use.
type Machine struct {
	cluster *Cluster
	Name    string // also its host on the network
	index   int
	clock   *clock
	disk    *disk

	mu      sync.Mutex
	process *process    // guarded by mu; nil: none runs
	removed bool        // guarded by mu; it does not come back
	id      kvpb.NodeID // guarded by mu
	failure error       // guarded by mu; why the last process ended itself
}

// process is one life of a node.
type process struct {
	machine *Machine
	host    *network.Host
	cancel  context.CancelFunc
	ended   chan struct{} // closed when nothing of it runs any more

	mu   sync.Mutex
	node *node.Node // guarded by mu; once it serves
	// eager is the node's transactions laid down write by write: guarded by mu.
	eager *txn.DB
	dead  bool // guarded by mu; from the moment of its crash
}

// Join adds a machine to the cluster and waits until its node serves.
func (c *Cluster) Join() *Machine {
	c.mu.Lock()
	index := len(c.machines)
	m := &Machine{cluster: c, Name: fmt.Sprintf("n%d", index+1), index: index, disk: newDisk()}
	m.clock = &clock{}
	if c.options.Skewed {
		m.clock.set(time.Duration(c.random.Int64N(int64(MaxOffset * 9 / 10))))
	}
	c.machines = append(c.machines, m)
	c.mu.Unlock()
	m.Start()
	c.Await(m.Name+" serves", func(context.Context) bool { return m.Node() != nil })
	return m
}

// ID returns the node's id, once it has joined. It changes when the node rebuilds a damaged store.
func (m *Machine) ID() kvpb.NodeID {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.id
}

// StoreDir is the directory of the store on every machine's disk.
const StoreDir = "store"

// config is what the machine's node is started with.
func (m *Machine) config(p *process) node.Config {
	c := node.DefaultConfig()
	host := p.host
	c.StoreDir, c.FS, c.Logger = StoreDir, m.disk.fs(), logger().With("node", m.Name)
	c.Insecure, c.InsecureRemote = true, true
	c.SQLAddress, c.RPCAddress, c.HTTPAddress = m.Name+":26257", m.Name+":26357", m.Name+":8080"
	c.Cache, c.MaxSQLMemory = node.Bytes(512<<20), node.Bytes(64<<20)
	c.MaxOffset, c.Clock = MaxOffset, m.clock.now
	c.Ballast = node.Bytes(0)
	// Nothing that the process does from then on reaches anybody.
	c.Fatal = func(err error) { p.over(err); p.cancel() }
	c.Listen = func(address string) (net.Listener, error) { return host.Listen(address) }
	c.Dial = host.Dial
	c.Transport = func(t raftstore.Transport) raftstore.Transport { return faultyTransport{t, m.cluster, m} }
	// The first founds the cluster, and the others join; later all know all.
	c.SingleNode = m.index == 0 && !m.disk.used
	for _, other := range m.cluster.Machines() {
		if other != m && (other.index < m.index || m.disk.used) {
			c.Join = append(c.Join, other.Name+":26357")
		}
	}
	if m.index == 0 && len(c.Join) == 0 {
		c.SingleNode = true
	}
	return c
}

// Start starts a node on the machine, if none runs. It does not wait until it
// serves: that may take the other nodes.
func (m *Machine) Start() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.process != nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	p := &process{machine: m, host: m.cluster.Network.Host(m.Name), cancel: cancel, ended: make(chan struct{})}
	m.process, m.failure = p, nil
	config := m.config(p)
	m.disk.used = true
	m.cluster.wait.Go(func() { p.run(ctx, config) })
}

// run is a life of a node: until it is killed, or ends itself.
func (p *process) run(ctx context.Context, config node.Config) {
	defer close(p.ended)
	n, err := node.Start(ctx, config)
	if err != nil {
		p.over(err)
		return
	}
	p.machine.noteID(n.ID())
	p.mu.Lock()
	if p.dead {
		p.mu.Unlock()
		n.Close()
		return
	}
	p.node = n
	p.eager = txn.NewDB(txn.Config{Sender: n.Router(), Clock: n.DB().Clock(), Node: n.ID(), BufferBytes: 1})
	p.mu.Unlock()
	select {
	case <-ctx.Done():
	case err := <-n.Failed():
		// What it could not go on with is the crash of its process.
		p.over(err)
	}
	p.eager.Close()
	n.Close()
}

// noteID records the ID with which the node serves. A new ID means that the node has rebuilt its store, which would
// otherwise hide a bug that damages a store or mistakes a crash for damage.
func (m *Machine) noteID(id kvpb.NodeID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if c := m.cluster; m.id != 0 && m.id != id && !c.options.MayStop && !m.disk.replaced.Load() {
		c.t.Errorf("seed %d: %s has rebuilt a store that was not damaged on purpose", c.options.Seed, m.Name)
	}
	m.id = id
}

// over notes that a process has ended by itself.
func (p *process) over(err error) {
	m, c := p.machine, p.machine.cluster
	p.mu.Lock()
	killed := p.dead
	p.dead = true
	p.mu.Unlock()
	if killed {
		return
	}
	harmed := m.disk.isHarmed()
	p.host.Crash()
	m.disk.crash(c)
	m.mu.Lock()
	if m.process == p {
		m.process, m.failure = nil, err
	}
	m.mu.Unlock()
	c.mu.Lock()
	stopping := c.stopping
	c.faults["node ended itself"]++
	c.mu.Unlock()
	if !stopping && !harmed && !c.options.MayStop {
		c.t.Errorf("seed %d: %s ended itself: %v", c.options.Seed, m.Name, err)
	}
}

// Kill ends the node's process as a power cut would, or a SIGKILL if the disk
// keeps everything: at once, with what was not synced lost in part. It returns
// when the machine can start another.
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

// Failure returns the error with which the last process ended itself, or nil if it has not done so.
func (m *Machine) Failure() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.failure
}

// Stop ends the process without a crash of the disk, and waits for it.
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

// Remove kills the node for good.
func (m *Machine) Remove() {
	m.mu.Lock()
	m.removed = true
	m.mu.Unlock()
	m.Kill()
}

// Removed reports whether the machine is out of use.
func (m *Machine) Removed() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.removed
}

// Node returns the node that serves on the machine, nil for none.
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

// IsUp reports whether a process runs, serving or not.
func (m *Machine) IsUp() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.process != nil
}

// Disk returns how to make the machine's disk fail.
func (m *Machine) Disk() *Disk { return (*Disk)(m.disk) }

// Clock returns how to make the machine's clock fail.
func (m *Machine) Clock() *Clock { return (*Clock)(m.clock) }

// ErrDown: nothing was sent, the machine's node does not serve.
var ErrDown = errors.New("the node is down")

// ErrCrashed: the node crashed meanwhile; the outcome is unknown.
var ErrCrashed = errors.New("the node crashed")

// Do has a client within the node's process work with its transactions; eager
// ones lay each write down at once. It returns ErrDown, ErrCrashed, or what fn
// returned.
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
