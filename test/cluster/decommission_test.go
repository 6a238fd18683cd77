//go:build integration

package cluster

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/test/harness/wait"
)

// cairn runs a cairn command against a node and returns its output and exit code.
func (n *Node) cairn(t testing.TB, arguments ...string) (string, int) {
	t.Helper()
	ctx := wait.Context(t)
	command := exec.CommandContext(ctx, Binary(t), append(arguments, "--host="+n.RPC)...)
	out, err := command.CombinedOutput()
	if ctx.Err() != nil {
		t.Fatalf("cairn %s does not end:\n%s\n%s", strings.Join(arguments, " "), out, n.Log())
	}
	if _, exited := err.(*exec.ExitError); err != nil && !exited {
		t.Fatal(err)
	}
	return string(out), command.ProcessState.ExitCode()
}

// expect runs a command and checks whether it succeeds and that its output contains words.
func (n *Node) expect(t testing.TB, succeeds bool, words []string, arguments ...string) {
	t.Helper()
	out, code := n.cairn(t, arguments...)
	if (code == 0) != succeeds {
		t.Errorf("cairn %s: exit code %d\n%s", strings.Join(arguments, " "), code, out)
	}
	for _, w := range words {
		if !strings.Contains(out, w) {
			t.Errorf("cairn %s does not say %q:\n%s", strings.Join(arguments, " "), w, out)
		}
	}
}

// cut creates the table "pieces" and splits it into about a dozen ranges.
func (c *Cluster) cut(t testing.TB) {
	t.Helper()
	conn := c.Nodes[0].Connect(t)
	statements := "CREATE TABLE pieces (id INT PRIMARY KEY, v TEXT); INSERT INTO pieces SELECT n, n::text FROM " +
		"generate_series(1, 1000) AS n;"
	if _, err := conn.PgConn().Exec(context.Background(), statements).ReadAll(); err != nil {
		t.Fatal(err)
	}
	for i := range 10 {
		if _, err := conn.Exec(
			context.Background(), fmt.Sprintf("ALTER TABLE pieces SPLIT AT VALUES (%d)", 100*i),
		); err != nil {
			t.Fatal(err)
		}
	}
}

// countPieces checks the rows of the table "pieces" through a node.
func countPieces(t testing.TB, n *Node) {
	t.Helper()
	var count int
	if err := n.Connect(t).QueryRow(context.Background(),
		"SELECT count(*) FROM pieces WHERE v = id::text").Scan(&count); err != nil || count != 1000 {
		t.Errorf("%d rows of 1000, %v", count, err)
	}
}

// waitStatus waits until n's status of the node about satisfies so.
func (n *Node) waitStatus(t testing.TB, about *Node, what string, so func(cluster.Status) bool) {
	t.Helper()
	n.waitFor(t, what, func() bool { return so(n.status(t, about)) })
}

func ranges(s cluster.Status) (count int) {
	for _, store := range s.Stores {
		count += store.Ranges
	}
	return count
}

// TestDecommission decommissions live and dead nodes under load.
func TestDecommission(t *testing.T) {
	t.Parallel()
	c := startNumbered(t)
	first := c.Nodes[0]
	c.cut(t)
	w := startWriters(t, first, c.Nodes[1])
	for range 2 {
		c.add(t, first.RPC).WaitReady(t)
	}
	leaver, dying := c.Nodes[3], c.Nodes[4]
	for _, n := range []*Node{leaver, dying} {
		first.waitStatus(t, n, "replicas on a new node", func(s cluster.Status) bool { return ranges(s) > 0 })
	}

	// Invalid requests are rejected.
	first.expect(t, false, []string{"there is no node 9", "cairn node ls"}, "node", "decommission", "9")
	first.expect(t, false, []string{`invalid node ID "x"`}, "node", "decommission", "x")
	first.expect(t, false, []string{"--wait=some"}, "node", "decommission", "4", "--wait=some")
	first.expect(t, false, []string{"only 2 of 5 live nodes would remain", "(at least 1)"}, "node",
		"decommission", "3,4,5")
	first.expect(t, false, []string{"there is no node 7"}, "node", "recommission", "7")
	first.expect(t, true, []string{"node 4: active"}, "node", "recommission", "4")

	// Decommissioning can be canceled.
	first.expect(t, true, []string{"node 4: decommissioning", "--wait=all"}, "node", "decommission", "4", "--wait=none")
	first.waitStatus(t, leaver, "decommissioning", func(s cluster.Status) bool {
		return s.Membership == cluster.Decommissioning
	})
	first.expect(t, true, []string{"live, decommissioning"}, "node", "status")
	first.expect(t, true, []string{"node 4: active"}, "node", "recommission", "4")

	// A node that decommissions itself reports success and then stops.
	leaver.expect(t, true, []string{"node 4: decommissioned"}, "node", "decommission", "4")
	wait.Receive(t, "the node's exit", leaver.Exited())
	if code := leaver.ExitCode(); code != 0 || !strings.Contains(leaver.Log(), "this node was decommissioned") {
		t.Errorf("the decommissioned node left with code %d:\n%s", code, tail(leaver.Log(), 2000))
	}
	first.expect(t, true, []string{"node 4: decommissioned"}, "node", "decommission", "4")
	first.expect(t, false, []string{"node 4 was decommissioned", "new directory"}, "node", "recommission", "4")
	first.expect(t, true, []string{"decommissioned"}, "node", "status")
	leaver.Start(t)
	wait.Receive(t, "the node's exit", leaver.Exited())
	if code := leaver.ExitCode(); code == 0 ||
		!strings.Contains(leaver.Log(), "this node (4) was decommissioned and cannot rejoin") {
		t.Errorf("the decommissioned node, started again, left with code %d:\n%s", code, tail(leaver.Log(), 2000))
	}

	// Decommissioning a dead node re-replicates its ranges without waiting for time_until_dead.
	dying.Kill(t)
	first.expect(t, true, []string{"node 5: decommissioned"}, "node", "decommission", "5")
	w.waitFor(t, 50)
	w.verify(t, first)
	countPieces(t, c.Nodes[2])
	first.expect(t, false, []string{"only 2 of 3 live nodes would remain"}, "node", "decommission", "2")
}

// TestReplicasOfADeadNodeAreReplaced checks that a dead node's ranges are re-replicated automatically after
// time_until_dead.
func TestReplicasOfADeadNodeAreReplaced(t *testing.T) {
	t.Parallel()
	c := startNumbered(t)
	first := c.Nodes[0]
	c.cut(t)
	spare := c.add(t, first.RPC)
	spare.WaitReady(t)
	first.expect(t, false, []string{"time_until_dead can't be \"1s\""}, "setting", "set", "time_until_dead", "1s")
	first.expect(t, false, []string{"replication_factor can't be \"4\""}, "setting", "set", "replication_factor", "4")
	first.expect(t, false, []string{"there is no setting \"x\"", "time_until_dead"}, "setting", "set", "x", "1")
	first.expect(t, true, []string{"time_until_dead", "10s"}, "setting", "set", "time_until_dead", "10s")
	first.waitStatus(t, spare, "replicas on the new node", func(s cluster.Status) bool { return ranges(s) > 0 })
	total, _ := first.Metric("cairn_replicas")
	c.Nodes[2].Kill(t)
	// The ranges are fully replicated when each of the three remaining nodes has all of them.
	first.waitFor(t, "re-replication", func() bool {
		for _, n := range []*Node{first, c.Nodes[1], spare} {
			if have, ok := n.Metric("cairn_replicas"); !ok || have < total {
				return false
			}
		}
		return true
	})
	countPieces(t, spare)
}

// TestDrainCommand checks that a drained node has no clients or leases, keeps running, and serves again after a
// restart.
func TestDrainCommand(t *testing.T) {
	t.Parallel()
	c := startNumbered(t)
	c.cut(t)
	n := c.Nodes[1]
	id := fmt.Sprint(c.Nodes[0].status(t, n).ID) // IDs are assigned in the order of joining.
	c.holdLease(t, n)
	idle := n.Connect(t)
	c.Nodes[0].expect(t, false, []string{"there is no node 8"}, "node", "drain", "8")
	c.Nodes[0].expect(t, false, []string{"must be positive"}, "node", "drain", "--timeout=-1s")
	c.Nodes[0].expect(t, true, []string{"node " + id + ": drained"},
		"node", "drain", id, "--timeout="+wait.Limit.String())
	if _, err := idle.Exec(context.Background(), "SELECT 1"); err == nil {
		t.Error("a drained node still answers")
	}
	n.waitFor(t, "transfer the leases that arrived during the drain", func() bool {
		leases, ok := n.Metric("cairn_leases")
		return ok && leases == 0
	})
	n.expect(t, true, []string{"node " + id + ": drained"}, "node", "drain")
	c.Nodes[0].waitStatus(t, n, "draining", func(s cluster.Status) bool { return s.Draining && s.Live })
	countPieces(t, c.Nodes[2])
	n.Kill(t)
	c.Nodes[0].waitStatus(t, n, "silent", func(s cluster.Status) bool { return !s.Live })
	c.Nodes[0].expect(t, false, []string{"does not answer", "cairn node decommission " + id}, "node", "drain", id)
	n.Start(t)
	n.WaitReady(t)
	countPieces(t, n)
}

// TestLocalitiesSpreadReplicas checks that each of three zones gets one replica of each range.
func TestLocalitiesSpreadReplicas(t *testing.T) {
	t.Parallel()
	zone := 0
	c := StartClusterWith(t, 4, func(*Node) []string {
		zone++
		return []string{fmt.Sprintf("--locality=region=eu,zone=%d", min(zone, 3))}
	})
	c.cut(t)
	// Nodes 3 and 4 share a zone, so they divide its replicas between them. Nodes 1 and 2 have all ranges.
	c.Nodes[0].waitFor(t, "spread replicas", func() bool {
		var have [4]float64
		for i, n := range c.Nodes {
			have[i], _ = n.Metric("cairn_replicas")
		}
		return have[0] > 10 && have[0] == have[1] && have[2]+have[3] == have[0] && have[2] > 0 && have[3] > 0
	})
	n := newNode(t, t.TempDir())
	out, err := exec.Command(Binary(t), "start", "--insecure", "--store="+n.Store, "--listen="+n.SQL, "--rpc="+n.RPC,
		"--http="+n.HTTP, "--join="+n.RPC, "--locality=eu").CombinedOutput()
	if err == nil || !strings.Contains(string(out), "invalid locality") {
		t.Errorf("a bad locality: %v\n%s", err, out)
	}
}
