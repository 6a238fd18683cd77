//go:build integration

package cluster

import (
	"context"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/cairndb/cairn/test/harness/wait"
)

func TestRestartWithOneNodeMissing(t *testing.T) {
	t.Parallel()
	c := startNumbered(t)
	w := startWriters(t, c.Nodes...)
	w.waitFor(t, 100)
	for _, n := range c.Nodes {
		n.Kill(t)
	}
	c.Nodes[1].Start(t)
	c.Nodes[1].waitFor(t, "waiting for other nodes", func() bool {
		return strings.Contains(c.Nodes[1].Log(), "waiting for enough of the cluster's nodes")
	})
	if ready, _ := c.Nodes[1].Metric("cairn_ready"); ready != 0 {
		t.Error("one of three nodes says that it is ready")
	}
	c.Nodes[2].Start(t)
	c.Nodes[1].WaitReady(t)
	c.Nodes[2].WaitReady(t)
	w.waitFor(t, 100)
	c.Nodes[0].Start(t)
	c.Nodes[0].WaitReady(t)
	w.waitFor(t, 100)
	w.verify(t, c.Nodes[0])
}

// TestNodeCatchesUp checks that a restarted node catches up from the Raft log after a few missed writes, and from a
// snapshot after many. It must then be able to replace another node in the quorum.
func TestNodeCatchesUp(t *testing.T) {
	t.Parallel()
	c := startNumbered(t)
	ctx := context.Background()
	conn := c.Nodes[0].Connect(t)
	rows := 0
	insert := func(count, size int) {
		t.Helper()
		for range count {
			rows++
			if _, err := conn.Exec(
				ctx, "INSERT INTO pages SELECT $1, string_agg(md5(random()::text), '') FROM generate_series(1, $2)",
				rows, size/32,
			); err != nil {
				t.Fatalf("row %d: %v", rows, err)
			}
		}
	}
	if _, err := conn.Exec(ctx, "CREATE TABLE pages (id INT PRIMARY KEY, data TEXT)"); err != nil {
		t.Fatal(err)
	}
	for _, absence := range []struct{ rows, size int }{{20, 100}, {60, 1 << 20}} {
		c.Nodes[2].Kill(t)
		insert(absence.rows, absence.size)
		c.Nodes[2].Start(t)
		c.Nodes[2].WaitReady(t)
		// A lease is transferred only to a replica that has caught up.
		c.holdLease(t, c.Nodes[2])
		c.Nodes[1].Kill(t)
		attempt, cancel := context.WithTimeout(ctx, wait.Limit)
		var count int
		if err := c.Nodes[2].Connect(t).QueryRow(attempt,
			"SELECT count(*) FROM pages WHERE length(data) > 90").Scan(&count); err != nil || count != rows {
			t.Errorf("through the node that was away: %d of %d rows, %v", count, rows, err)
		}
		cancel()
		c.Nodes[1].Start(t)
		c.Nodes[1].WaitReady(t)
	}
}

// TestJoinThroughTheWrongAddress checks that a node with an unusable --join address logs the problem and still exits on
// SIGTERM.
func TestJoinThroughTheWrongAddress(t *testing.T) {
	t.Parallel()
	single := StartSingle(t, filepath.Join(t.TempDir(), "store"))
	for name, address := range map[string]string{"nobody": FreeAddress(t), "Postgres": single.SQL} {
		n := new(Cluster).add(t, address)
		n.waitFor(t, "saying that "+name+" is no node", func() bool {
			return strings.Contains(n.Log(), "no --join address is reachable") && strings.Contains(n.Log(), address)
		})
		n.stop(t)
	}
}

// TestJoinListsOnlyItself checks that the first node of a cluster can start and restart with only its own address in
// --join.
func TestJoinListsOnlyItself(t *testing.T) {
	t.Parallel()
	c := &Cluster{}
	first := newNode(t, filepath.Join(t.TempDir(), "store"))
	first.arguments = []string{"start", "--insecure", "--store=" + first.Store, "--listen=" + first.SQL,
		"--rpc=" + first.RPC, "--http=" + first.HTTP, "--join=" + first.RPC}
	c.Nodes = append(c.Nodes, first)
	first.Start(t)
	t.Cleanup(func() { first.cleanUp(t) })
	first.waitFor(t, "waiting for init", func() bool {
		return strings.Contains(first.Log(), "cairn init --host="+first.RPC)
	})
	if out, err := exec.Command(Binary(t), "init", "--host="+first.RPC).CombinedOutput(); err != nil {
		t.Fatalf("cairn init: %v\n%s", err, out)
	}
	first.WaitReady(t)
	c.add(t, first.RPC).WaitReady(t)
	c.add(t, first.RPC).WaitReady(t)
	c.WaitReplicated(t)
	for _, n := range c.Nodes {
		n.Kill(t)
	}
	for _, n := range c.Nodes {
		n.Start(t)
	}
	for _, n := range c.Nodes {
		n.WaitReady(t)
	}
}

func TestSecondSignalLeavesAtOnce(t *testing.T) {
	t.Parallel()
	n := StartSingle(t, filepath.Join(t.TempDir(), "store"), "--drain-timeout=1h")
	conn := n.Connect(t)
	sleeping := make(chan error, 1)
	go func() {
		_, err := conn.Exec(context.Background(), "SELECT pg_sleep(3600)")
		sleeping <- err
	}()
	other := n.Connect(t)
	n.waitFor(t, "a long statement running", func() bool {
		var running int
		err := other.QueryRow(context.Background(),
			"SELECT count(*) FROM pg_stat_activity WHERE state = 'active' AND query LIKE 'SELECT pg_sleep%'").Scan(
			&running)
		return err == nil && running == 1
	})
	n.Signal(t, syscall.SIGTERM)
	n.waitFor(t, "draining", func() bool { return strings.Contains(n.Log(), "draining") })
	n.stop(t)
	if code := n.ExitCode(); code == 0 {
		t.Errorf("exit code %d although clients were cut off", code)
	}
	if err := <-sleeping; err == nil {
		t.Error("the statement has succeeded")
	}
}
