package sim

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/cmd/sim/nemesis"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/sim/check"
	"github.com/cairndb/cairn/test/sim/workload"
)

// plannedRestarts returns a scenario in which an operator restarts the nodes behind a load balancer.
func plannedRestarts(name string, faults ...nemesis.Fault) Scenario {
	return Scenario{
		Name: name, Nodes: 3, Clients: 10, For: 50 * time.Second, Think: 200 * time.Millisecond, TinyLogs: true,
		Workloads: func() []workload.Workload { return []workload.Workload{&workload.Restarts{}} },
		Plan: nemesis.Plan{
			Faults: faults, Pause: 15 * time.Second, Last: 6 * time.Second, Operate: 4 * time.Second,
		},
	}
}

func outcomes() []workload.Workload { return []workload.Workload{&workload.Outcomes{}} }

// tryLogin returns the error of a new connection.
func tryLogin(ctx context.Context, m *cluster.Machine) error {
	conn, err := workload.Connect(ctx, m)
	if err != nil {
		return err
	}
	return conn.Close(ctx)
}

func TestAllNodesStopAtOnce(t *testing.T) {
	Seeds(t, 1, func(t *testing.T, seed uint64) {
		synctest.Test(t, func(t *testing.T) {
			c := cluster.Start(t, cluster.Options{Nodes: 3, Seed: seed})
			var stops sync.WaitGroup
			began := time.Now()
			for _, m := range c.Machines() {
				idle, err := workload.Connect(t.Context(), m)
				if err != nil {
					t.Fatal(err)
				}
				defer idle.Close(t.Context())
				stops.Go(func() { m.Terminate() })
			}
			stops.Wait()
			if took := time.Since(began); took >= node.DefaultConfig().DrainNotice {
				t.Errorf("the nodes have stopped after %s", took)
			}
			first := c.Machines()[0]
			first.Start()
			c.Await("a node without a majority says so", func(ctx context.Context) bool {
				err := tryLogin(ctx, first)
				return check.SQLState(err) == "57P03" && strings.Contains(err.Error(), "starting up")
			})
		})
	})
}

func TestDecommissionDrainsClientsUntilItIsCanceled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster.Start(t, cluster.Options{Nodes: 4, Seed: 1})
		m := c.Machines()[1]
		operator, ids := c.Machines()[0].Connection(), []kvpb.NodeID{m.ID()}
		pooled, err := workload.Connect(t.Context(), m)
		if err != nil {
			t.Fatal(err)
		}
		defer pooled.Close(t.Context())
		c.Await("the decommissioning begins", func(ctx context.Context) bool {
			_, err := operator.Decommission(ctx, ids, func(kvpb.NodeID, string) {})
			return err == nil
		})
		c.Await("the node refuses new sessions", func(ctx context.Context) bool {
			c.Sleep(time.Second)
			_, err := operator.EndDecommission(ctx, ids)
			return err == nil && check.SQLState(tryLogin(ctx, m)) == "57P03"
		})
		if _, err := pooled.Exec(t.Context(), "CREATE TABLE t ()"); err != nil {
			t.Errorf("a pooled connection: %v", err)
		}
		if _, err := operator.Recommission(t.Context(), ids); err != nil {
			t.Fatal(err)
		}
		c.Await("the node serves again", func(ctx context.Context) bool {
			return m.Node().Health().Ready && tryLogin(ctx, m) == nil
		})
	})
}
