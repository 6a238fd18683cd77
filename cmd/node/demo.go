package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Demo is a temporary in-memory cluster in the current process. Its consoles can stop and restart its nodes.
type Demo struct {
	// Nodes holds the nodes as they were first started. A restart does not change it.
	Nodes []*Node

	ctx    context.Context // ends when the demo stops
	cancel context.CancelFunc
	tasks  sync.WaitGroup

	mu           sync.Mutex          // guards the fields below
	members      map[int]*demoMember // by node ID
	stopWorkload context.CancelFunc  // nil unless the sample workload runs
	failure      error               // of the last operation in the background
}

// StartDemo starts a cluster of count nodes on free loopback ports. Node n has the locality zone=n, so that placement
// policies can name it.
func StartDemo(ctx context.Context, count int, logger *slog.Logger) (*Demo, error) {
	return startTogether(ctx, count, func(i int) Config {
		c := DemoConfig(logger)
		c.Locality = fmt.Sprint("zone=", i+1)
		return c
	})
}

// startTogether starts a cluster of count nodes in this process. Node i uses config(i).
func startTogether(ctx context.Context, count int, config func(int) Config) (*Demo, error) {
	d := &Demo{members: map[int]*demoMember{}}
	d.ctx, d.cancel = context.WithCancel(context.Background())
	for i := range count {
		c := config(i)
		c.demo, c.SingleNode = d, i == 0
		if i > 0 {
			c.Join = []string{d.Nodes[0].rpcAddress}
		}
		n, err := Start(ctx, c)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("node %d: %w", i+1, err), d.Stop(ctx))
		}
		d.mu.Lock()
		d.Nodes, d.members[int(n.ID())] = append(d.Nodes, n), &demoMember{n, demoRunning}
		d.mu.Unlock()
	}
	return d, nil
}

// DemoConfig returns the configuration of a small node that keeps its data in memory. logger may be nil.
func DemoConfig(logger *slog.Logger) Config {
	c := DefaultConfig()
	c.StoreDir, c.FS, c.Logger, c.Insecure = "store", vfs.NewMem(), logger, true
	c.SQLAddress, c.RPCAddress, c.HTTPAddress = "127.0.0.1:0", "127.0.0.1:0", "127.0.0.1:0"
	c.Cache, c.MaxSQLMemory, c.MaxSQLDisk = Bytes(64<<20), Bytes(256<<20), Bytes(256<<20)
	c.DrainNotice, c.DrainPoolWait = 0, 0 // A demo has no load balancer.
	c.ChartInterval = 2 * time.Second
	return c
}

// Stop stops all nodes without draining them. Their data is lost.
func (d *Demo) Stop(context.Context) error {
	d.mu.Lock()
	d.cancel()
	d.mu.Unlock()
	d.tasks.Wait()
	errs := make([]error, len(d.Nodes))
	var done sync.WaitGroup
	for i, n := range d.Nodes {
		done.Go(func() { errs[i] = d.members[int(n.ID())].node.close() })
	}
	done.Wait()
	return errors.Join(errs...)
}
