package sim

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/sim/check"
	"github.com/cairndb/cairn/txn"
)

// failoverFaults are the faults that are injected into the leaseholder. The clients use other nodes.
var failoverFaults = []struct {
	name   string
	inject func(c *cluster.Cluster, m *cluster.Machine)
}{
	{"kill", func(_ *cluster.Cluster, m *cluster.Machine) { m.Kill() }},
	{
		"suspend (connections stay open)",
		func(c *cluster.Cluster, m *cluster.Machine) { cutBoth(c, m); cutClient(c, m) },
	},
	{"partition", func(c *cluster.Cluster, m *cluster.Machine) { cutBoth(c, m) }},
	{"one-way partition: cannot send", func(c *cluster.Cluster, m *cluster.Machine) { cutFrom(c, m) }},
	{"one-way partition: cannot receive", func(c *cluster.Cluster, m *cluster.Machine) { cutTo(c, m) }},
	{"stalled disk", func(_ *cluster.Cluster, m *cluster.Machine) { m.Disk().Stall() }},
}

func cutFrom(c *cluster.Cluster, m *cluster.Machine) {
	for _, other := range c.Machines() {
		if other != m {
			c.Network.Cut(m.Name, other.Name)
		}
	}
}

func cutTo(c *cluster.Cluster, m *cluster.Machine) {
	for _, other := range c.Machines() {
		if other != m {
			c.Network.Cut(other.Name, m.Name)
		}
	}
}

func cutBoth(c *cluster.Cluster, m *cluster.Machine) { cutFrom(c, m); cutTo(c, m) }

func cutClient(c *cluster.Cluster, m *cluster.Machine) {
	c.Network.Cut("client", m.Name)
	c.Network.Cut(m.Name, "client")
}

// TestFailover measures the virtual time from a fault of a range's leaseholder until a write that began afterwards
// succeeds on another node.
func TestFailover(t *testing.T) {
	tier.Integration(t)
	for _, f := range failoverFaults {
		t.Run(f.name, func(t *testing.T) {
			Seeds(t, 2, func(t *testing.T, seed uint64) {
				synctest.Test(t, func(t *testing.T) {
					c := cluster.Start(t, cluster.Options{Nodes: 3, Seed: seed, Skewed: true})
					took := failover(t, c, f.inject)
					t.Logf("seed %d: %s", seed, took)
					if took > check.AnswerBound {
						t.Errorf("seed %d: writes were possible again after %s", seed, took)
					}
					if err := writeStatistics(&Failover{
						Failover: f.name, Seed: seed, Seconds: took.Seconds(),
					}); err != nil {
						t.Error(err)
					}
				})
			})
		})
	}
}

func failover(t *testing.T, c *cluster.Cluster, inject func(*cluster.Cluster, *cluster.Machine)) time.Duration {
	key := append(keys.Table(4_000_000), "failover"...)
	write := func(m *cluster.Machine, timeout time.Duration) error {
		return m.Do(false, func(db *txn.DB) error {
			ctx, cancel := context.WithTimeout(context.Background(), timeout)
			defer cancel()
			_, err := db.Begin(txn.Options{}).Send(ctx, &txn.Batch{
				Commit: true, Requests: []kvpb.Request{{Kind: kvpb.Put, Key: key, Value: []byte("x")}},
			})
			return err
		})
	}
	if err := write(c.Machines()[0], 10*time.Second); err != nil {
		t.Fatal(err)
	}
	time.Sleep(5 * time.Second)
	var holder *cluster.Machine
	c.Await("the lease is held", func(ctx context.Context) (ok bool) {
		holder, ok = c.Leaseholder(ctx, key)
		return ok
	})
	var other *cluster.Machine
	for _, m := range c.Machines() {
		if m != holder {
			other = m
		}
	}
	// Warm the caches with some writes, and inject the fault at a random time.
	for range 5 {
		if err := write(other, 5*time.Second); err != nil {
			t.Fatal(err)
		}
		c.Sleep(time.Second)
	}
	began := time.Now()
	inject(c, holder)
	// Use several clients, because one whose write went to the failed node waits for it.
	var writers sync.WaitGroup
	first := make(chan time.Duration, 1)
	for stop := false; !stop && time.Since(began) < time.Minute; {
		writers.Go(func() {
			if err := write(other, 20*time.Second); err == nil {
				select {
				case first <- time.Since(began):
				default:
				}
			}
		})
		time.Sleep(50 * time.Millisecond)
		stop = len(first) > 0
	}
	c.Heal()
	writers.Wait()
	select {
	case took := <-first:
		return took
	default:
		return time.Minute
	}
}
