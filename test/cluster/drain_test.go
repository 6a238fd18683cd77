//go:build integration

package cluster

import (
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"
)

func runOn(t *testing.T, conn *pgx.Conn, statements string) {
	t.Helper()
	if _, err := conn.Exec(t.Context(), statements); err != nil {
		t.Fatalf("%s: %v", statements, err)
	}
}

// awaitShutdownError waits until the server ends the connection with 57P01.
func awaitShutdownError(t *testing.T, conn *pgx.Conn) {
	t.Helper()
	if _, err := conn.WaitForNotification(t.Context()); err == nil || !strings.Contains(err.Error(), "57P01") {
		t.Fatalf("got %v, want 57P01", err)
	}
}

func TestDrainClosesConnectionsBetweenTransactions(t *testing.T) {
	t.Parallel()
	n := StartSingle(t, t.TempDir(), "--drain-timeout=1h")
	idle, busy := n.Connect(t), n.Connect(t)
	runOn(t, busy, "BEGIN; CREATE TABLE t (a int)")
	n.Signal(t, syscall.SIGTERM)
	awaitShutdownError(t, idle)
	runOn(t, busy, "INSERT INTO t VALUES (1)")
	runOn(t, busy, "COMMIT")
	awaitShutdownError(t, busy)
	<-n.Exited()
}

func TestDrainingNodeServesOnlyCancelRequests(t *testing.T) {
	t.Parallel()
	n := StartSingle(t, t.TempDir(), "--drain-timeout=1h")
	idle, holder, waiter := n.Connect(t), n.Connect(t), n.Connect(t)
	runOn(t, holder, "BEGIN; SELECT pg_advisory_xact_lock(1)")
	runOn(t, waiter, "BEGIN")
	n.Signal(t, syscall.SIGTERM)
	awaitShutdownError(t, idle)
	if _, err := pgx.Connect(t.Context(), n.URL()); err == nil || !strings.Contains(err.Error(), "57P03") {
		t.Errorf("a new session: got %v, want 57P03", err)
	}
	result := waiter.PgConn().Exec(t.Context(), "SELECT pg_advisory_xact_lock(1)")
	for waits := false; !waits; {
		const query = "SELECT EXISTS (SELECT FROM pg_locks WHERE NOT granted)"
		if err := holder.QueryRow(t.Context(), query).Scan(&waits); err != nil {
			t.Fatal(err)
		}
	}
	if err := waiter.PgConn().CancelRequest(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := result.Close(); err == nil || !strings.Contains(err.Error(), "57014") {
		t.Errorf("the canceled statement: got %v, want 57014", err)
	}
	runOn(t, waiter, "ROLLBACK")
	runOn(t, holder, "COMMIT")
	<-n.Exited()
}

// TestDrainTimeoutSparesOtherNodes checks that a node hands over its locks even if a client outlasts the drain.
func TestDrainTimeoutSparesOtherNodes(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3, "--drain-timeout=1ms")
	c.WaitReplicated(t)
	stuck, holder, rival := c.Nodes[0].Connect(t), c.Nodes[1].Connect(t), c.Nodes[2].Connect(t)
	runOn(t, holder, "CREATE TABLE t (a int PRIMARY KEY); INSERT INTO t VALUES (1)")
	c.holdLease(t, c.Nodes[0])
	runOn(t, stuck, "BEGIN; INSERT INTO t VALUES (2)")
	// A forwarded transaction would count as one of the draining node.
	runOn(t, holder, "SET forward_transactions = off; BEGIN; SELECT FROM t WHERE a = 1 FOR UPDATE")
	c.Nodes[0].stop(t)
	awaitShutdownError(t, stuck)
	_, err := rival.Exec(t.Context(), "SELECT FROM t WHERE a = 1 FOR UPDATE NOWAIT")
	if err == nil || !strings.Contains(err.Error(), "55P03") {
		t.Errorf("locking the locked row: got %v, want 55P03", err)
	}
	runOn(t, holder, "INSERT INTO t VALUES (2); COMMIT")
}

// TestDrainTransfersLeasesThatArriveLate checks that no lease stays on a node whose client outlasts the drain.
func TestDrainTransfersLeasesThatArriveLate(t *testing.T) {
	t.Parallel()
	zone := 0
	c := StartClusterWith(t, 3, func(*Node) []string {
		zone++
		return []string{"--locality=zone=" + strconv.Itoa(zone)}
	})
	c.WaitReplicated(t)
	n := c.Nodes[0]
	stuck := n.Connect(t)
	runOn(t, stuck, "ALTER DATABASE postgres SET lease_preferences = 'zone=1'; CREATE TABLE t (a int PRIMARY KEY)")
	c.holdLease(t, n)
	runOn(t, stuck, "BEGIN; SELECT FROM t FOR UPDATE")
	n.waitFor(t, "drain", func() bool { // On a slow machine the command times out, and an operator repeats it.
		out, code := n.cairn(t, "node", "drain", "--timeout=6s")
		drained := code == 0 && strings.Contains(out, "drained; it can be stopped")
		timedOut := code != 0 && strings.Contains(out, "run the command again")
		if !drained && !timedOut {
			t.Fatalf("the drain ended with exit code %d:\n%s", code, out)
		}
		return drained
	})
	if leases, ok := n.Metric("cairn_leases"); !ok || leases > 0 {
		t.Errorf("a drained node has %v leases", leases)
	}
}
