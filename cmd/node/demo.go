package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Demo is a temporary in-memory cluster in the current process.
type Demo struct{ Nodes []*Node }

// StartDemo starts a cluster of count nodes on free loopback ports.
func StartDemo(ctx context.Context, count int, logger *slog.Logger) (*Demo, error) {
	return startTogether(ctx, count, func(int) Config { return demoConfig(logger) })
}

// startTogether starts a cluster of count nodes in this process. Node i uses config(i).
func startTogether(ctx context.Context, count int, config func(int) Config) (*Demo, error) {
	first := config(0)
	first.SingleNode = true
	founder, err := Start(ctx, first)
	if err != nil {
		return nil, err
	}
	d := &Demo{Nodes: []*Node{founder}}
	for i := 1; i < count; i++ {
		c := config(i)
		c.Join = []string{founder.rpcAddress}
		n, err := Start(ctx, c)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("node %d: %w", len(d.Nodes)+1, err), d.Stop(ctx))
		}
		d.Nodes = append(d.Nodes, n)
	}
	return d, nil
}

func demoConfig(logger *slog.Logger) Config {
	c := DefaultConfig()
	c.StoreDir, c.FS, c.Logger, c.Insecure = "store", vfs.NewMem(), logger, true
	c.SQLAddress, c.RPCAddress, c.HTTPAddress = "127.0.0.1:0", "127.0.0.1:0", "127.0.0.1:0"
	c.Cache, c.MaxSQLMemory, c.MaxSQLDisk = Bytes(64<<20), Bytes(256<<20), Bytes(256<<20)
	return c
}

// Stop stops all nodes without draining them. Their data is lost.
func (d *Demo) Stop(context.Context) error {
	errs := make([]error, len(d.Nodes))
	var done sync.WaitGroup
	for i, n := range d.Nodes {
		done.Go(func() { errs[i] = n.close() })
	}
	done.Wait()
	return errors.Join(errs...)
}
