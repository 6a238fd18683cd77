package cluster

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/sim/crashfs"
)

// Snapshot is a copy of all disks of a cluster, taken at one instant.
type Snapshot struct {
	of    *Cluster
	disks []*crashfs.FS
}

// Snapshot copies the disks, whether or not the nodes are running. No machine may have been removed. It is safe for
// concurrent use.
func (c *Cluster) Snapshot() Snapshot {
	s := Snapshot{of: c}
	for _, m := range c.Machines() {
		everything := vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(0, 0))}
		s.disks = append(s.disks, m.Disk().Files().CrashClone(everything))
	}
	return s
}

// Start runs the copy as a cluster with a network of its own. It shares only the real files with its original, such as
// backups. It may be called once, and the caller must close the result even after an error.
func (s Snapshot) Start() (*Cluster, error) {
	options := s.of.options
	options.Seed++
	c := New(options, s.of.report)
	for _, files := range s.disks {
		m := c.addMachine()
		m.Disk().Replace(files)
		m.disk.used = true
	}
	return c, c.Wait("the copy serves", func(ctx context.Context) bool {
		c.Heal() // A node that finds damage stops to repair it.
		return c.IsCaughtUp(ctx)
	})
}

// RecoverFrom removes all other machines, and makes one serve alone as cairn recover does.
func (c *Cluster) RecoverFrom(survivor *Machine) error {
	c.AllowStops()
	for _, m := range c.Machines() {
		if m != survivor {
			m.Remove()
		}
	}
	survivor.Start()
	var plan *node.Recovery
	if err := c.Wait("a recovery can be planned", func(ctx context.Context) bool {
		var err error
		plan, err = survivor.Connection().PlanRecovery(ctx)
		return err == nil && len(plan.Survivors) == 1
	}); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- survivor.Connection().Recover(ctx, plan) }()
	err := c.Wait("the recovery has ended", func(context.Context) bool {
		survivor.Start()
		return len(done) > 0
	})
	return errors.Join(err, <-done)
}
