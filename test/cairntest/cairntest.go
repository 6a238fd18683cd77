// Package cairntest runs a Cairn cluster inside a Go program, for testing applications. The nodes are complete servers.
// Clients connect to them over loopback TCP with any PostgreSQL driver, as the superuser postgres without a password.
//
//	func TestCheckout(t *testing.T) {
//		c := cairntest.Start(t, cairntest.Options{Nodes: 3})
//		pool, err := pgxpool.New(t.Context(), c.URL())
//		…
//		c.Node(0).Kill()
//		c.FailNextCommit(cairntest.SerializationFailure)
//		…
//	}
//
// A test can kill and restart nodes, partition the network between them, skew their clocks and make commits fail. The
// cluster runs in real time, so it cannot be used in a testing/synctest bubble. Clusters share nothing, so tests with a
// cluster each can run in parallel. All methods are safe for concurrent use.
//
// The package needs cgo, because Cairn compiles PostgreSQL's grammar.
package cairntest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/cmd/sim/origin"
)

// Options configure a cluster. The zero value is one node in memory.
type Options struct {
	// Nodes is the number of nodes: 1, which is the default, or from 3 to 9. With three or more nodes all data has
	// three replicas.
	Nodes int
	// Dir is the directory for the nodes' stores, such as t.TempDir(). If it is empty, the data is kept in memory,
	// where it also survives Node.Kill. If Dir holds the stores of an earlier cluster with as many nodes, that cluster
	// is started again.
	Dir string
	// Logger receives the nodes' logs. If it is nil, they are discarded.
	Logger *slog.Logger
	// From fills the database postgres of a new cluster from a backup, or from a branch or another database of a
	// running cluster. It is an error if Dir holds an earlier cluster.
	From Source
}

// Source names the initial data of a cluster, in one of two ways:
//
//	Source{Backup: "s3://backups/shop", AsOf: "2027-03-01 09:59:00+01", Passphrase: secret}
//	Source{URL: "postgresql://postgres@localhost:26257/rehearsal"}
type Source = origin.Source

const maxNodes = 9

// Cluster is a running cluster.
type Cluster struct {
	machines *cluster.Cluster
	nodes    []*Node
	faults   commitFaults

	// control is held while a node is started, and guards closed.
	control sync.Mutex
	closed  bool

	mu     sync.Mutex // guards the fields below
	t      testing.TB // receives the failures; nil if Close returns them
	failed []error
}

// Start starts a cluster that is closed when the test ends. It returns when every node accepts clients and all data has
// its replicas, so that any one of three nodes may be killed at once. The test fails if the cluster does not start, or
// for any of the reasons for which Close returns an error.
func Start(t testing.TB, o Options) *Cluster {
	t.Helper()
	c, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	c.mu.Lock()
	c.t = t
	c.mu.Unlock()
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	})
	return c
}

// New is like Start for callers without a test, such as TestMain. The caller must close the cluster.
func New(o Options) (*Cluster, error) {
	if o.Nodes == 0 {
		o.Nodes = 1
	}
	if o.Nodes < 1 || o.Nodes == 2 || o.Nodes > maxNodes {
		return nil, fmt.Errorf("cairntest: Options.Nodes must be 1 or from 3 to %d, not %d", maxNodes, o.Nodes)
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	c := &Cluster{}
	c.machines = cluster.New(cluster.Options{
		Nodes: o.Nodes, RealTime: true,
		Configure: func(i int, config *node.Config) { c.nodes[i].configure(config, o.Logger) },
	}, c.report)
	if err := c.start(o); err != nil {
		_ = c.Close() // It would repeat err.
		return nil, fmt.Errorf("cairntest: %w", err)
	}
	return c, nil
}

func (c *Cluster) start(o Options) error {
	stores := 0
	if o.Dir != "" {
		names, _ := vfs.Default.List(o.Dir) // If Dir is missing the nodes create it, and they report other errors.
		for i := range maxNodes {
			if slices.Contains(names, storeName(i)) {
				stores++
			}
		}
	}
	if stores != 0 && stores != o.Nodes {
		return fmt.Errorf("%s holds the stores of %d nodes, but Options.Nodes is %d", o.Dir, stores, o.Nodes)
	}
	if stores != 0 && o.From != (Source{}) {
		return fmt.Errorf("%s holds an earlier cluster, so Options.From cannot apply", o.Dir)
	}
	for i := range o.Nodes {
		n := &Node{cluster: c, index: i, fs: vfs.NewMem(), dir: storeName(i)}
		if o.Dir != "" {
			n.fs, n.dir = vfs.Default, filepath.Join(o.Dir, storeName(i))
		}
		var err error
		if n.port, err = reservePort(); err != nil {
			return fmt.Errorf("reserving a port: %w", err)
		}
		c.nodes = append(c.nodes, n)
	}
	if stores > 0 {
		return c.machines.Resume()
	}
	if err := c.machines.Boot(); err != nil {
		return err
	}
	if o.From != (Source{}) {
		if err := c.fill(context.Background(), o.From); err != nil {
			return err
		}
	}
	return c.machines.Wait("all replicas have caught up", c.machines.IsCaughtUp)
}

func (c *Cluster) fill(ctx context.Context, from Source) error {
	config, err := pgx.ParseConfig(c.URL())
	if err != nil {
		return err
	}
	data, err := origin.Open(ctx, from)
	if err != nil {
		return err
	}
	return errors.Join(data.Restore(ctx, config), data.Close())
}

func storeName(node int) string { return fmt.Sprint("node", node) }

// report records a failure of the cluster.
func (c *Cluster) report(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err = fmt.Errorf("cairntest: %w", err); c.t != nil {
		c.t.Error(err)
	} else {
		c.failed = append(c.failed, err)
	}
}

// Close stops the nodes and waits until all of their goroutines have ended. It keeps the stores in Options.Dir. It
// returns an error if a node has stopped itself for no reason that the caller gave, if a Restart has failed, or if a
// fault of FailNextCommit has met no commit. Later calls do nothing.
func (c *Cluster) Close() error {
	c.control.Lock()
	closed := c.closed
	c.closed = true
	c.control.Unlock()
	if closed {
		return nil
	}
	c.machines.Close()
	for _, n := range c.nodes {
		n.port.release()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.t = nil
	return errors.Join(errors.Join(c.failed...), c.faults.checkTaken())
}

// URL returns a connection string that lists all nodes in order. pgx, its database/sql driver and libpq connect to the
// first one that answers. The string has parameters already, so append others with "&".
func (c *Cluster) URL() string {
	var addresses []string
	for _, n := range c.nodes {
		addresses = append(addresses, n.port.address)
	}
	// A node that is cut off from the others accepts connections, but may be unable to finish the login.
	return urlOf(strings.Join(addresses, ",")) + "&connect_timeout=10"
}

func urlOf(hosts string) string {
	return "postgresql://postgres@" + hosts + "/postgres?sslmode=disable"
}

// Node returns a node. Nodes are numbered from 0, and node i has the ID i+1 in SQL, for example in cairn.nodes, and the
// locality zone=i+1. Node panics if there is no such node.
func (c *Cluster) Node(i int) *Node {
	if i < 0 || i >= len(c.nodes) {
		panic(fmt.Sprintf("cairntest: there is no node %d: the nodes are numbered from 0 to %d", i, len(c.nodes)-1))
	}
	return c.nodes[i]
}

// Partition cuts the network between the given nodes and all others, in addition to earlier partitions. Messages are
// held back without an error, and clients can still reach every node. The side with a majority of the replicas takes
// over within several seconds. Partition panics if one of the nodes does not exist.
func (c *Cluster) Partition(nodes ...int) {
	for _, i := range nodes {
		inside := c.Node(i).machine().Name
		for j, n := range c.nodes {
			if !slices.Contains(nodes, j) {
				c.machines.Network.Cut(inside, n.machine().Name)
				c.machines.Network.Cut(n.machine().Name, inside)
			}
		}
	}
}

// Heal ends all partitions. The nodes may need a few seconds to notice.
func (c *Cluster) Heal() { c.machines.Network.HealAll() }

// dialer returns a node's dial function. It reaches the other nodes through simulated, and anything else, such as the
// sink of a changefeed, over TCP.
func (c *Cluster) dialer(simulated dialFunc) dialFunc {
	return func(ctx context.Context, address string) (net.Conn, error) {
		for _, m := range c.machines.Machines() {
			if strings.HasPrefix(address, m.Name+":") {
				return simulated(ctx, address)
			}
		}
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}
}

type dialFunc = func(ctx context.Context, address string) (net.Conn, error)
