package cairntest

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/sim/cluster"
)

// Node is a node of a cluster. It keeps its store and its port across restarts.
type Node struct {
	cluster *Cluster
	index   int
	port    *port
	fs      vfs.FS
	dir     string
}

func (n *Node) machine() *cluster.Machine { return n.cluster.machines.Machines()[n.index] }

// configure adjusts the configuration of a simulated node.
func (n *Node) configure(c *node.Config, logger *slog.Logger) {
	c.FS, c.StoreDir, c.SQLAddress = n.fs, n.dir, n.port.address
	c.Logger, c.Locality = logger.With("cairntest.node", n.index), fmt.Sprint("zone=", n.index+1)
	c.Dial, c.TakeCommitFault = n.cluster.dialer(c.Dial), n.cluster.faults.take
}

// URL returns a connection string for this node alone. It has parameters already, so append others with "&".
func (n *Node) URL() string { return urlOf(n.port.address) }

// Kill ends the node as if its process had been killed. Its clients' connections are reset, and new ones are refused.
// Statements on other nodes may wait for several seconds, until its leases have expired. Killing a node that is down
// does nothing.
func (n *Node) Kill() { n.machine().Kill() }

// Restart starts the node again with its store, after killing it if it is running. It waits until the node accepts
// clients. It does not wait if the node might lack a quorum, that is, if two or more other nodes are down or cut off
// from it. A test can therefore kill all nodes and restart them one by one. Restart does nothing after Cluster.Close.
func (n *Node) Restart() {
	c, m := n.cluster, n.machine()
	m.Kill()
	c.control.Lock()
	if !c.closed {
		m.Start()
	}
	c.control.Unlock()
	err := c.machines.Wait(fmt.Sprintf("node %d has restarted", n.index), func(context.Context) bool {
		all := c.machines.Machines()
		reached := slices.DeleteFunc(slices.Clone(all), func(other *cluster.Machine) bool {
			return !other.IsUp() || c.machines.Network.IsCut(m.Name, other.Name)
		})
		starting := func(m *cluster.Machine) bool { return m.Node() == nil }
		// Nodes that were restarted without a quorum finish starting along with this one.
		return !m.IsUp() || len(reached) < len(all)-1 || !slices.ContainsFunc(reached, starting)
	})
	if err != nil {
		c.report(err)
	}
}

// Running reports whether the node accepts clients.
func (n *Node) Running() bool { return n.machine().Node() != nil }

// SkewClock sets the node's system clock to the true time plus offset, which may be negative. While the clocks are
// within 450 ms of each other, now() follows the node's own: at once if it moves forward, and within seconds if it
// moves back. Beyond that, all nodes follow the majority, as in production. So set all clocks to travel in time.
func (n *Node) SkewClock(offset time.Duration) {
	n.machine().Clock().Jump(offset)
}
