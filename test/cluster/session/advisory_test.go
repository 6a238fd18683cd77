//go:build integration

package session

import (
	"strings"
	"testing"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/test/harness/wait"
)

// advisoryLocksHoldOnAllNodes checks PostgreSQL's rules for advisory locks across nodes: acquisitions are counted, last
// for the session or the transaction, and are exclusive or shared.
func advisoryLocksHoldOnAllNodes(t *testing.T, d *node.Demo) {
	a, b := connect(t, d.Nodes[1], "a"), connect(t, d.Nodes[2], "b")
	expect := func(c *client, want, sql string) {
		t.Helper()
		if got := c.text(sql); got != want {
			t.Errorf("%s: %s, not %s", sql, got, want)
		}
	}
	const tries = "SELECT pg_try_advisory_xact_lock(1), pg_try_advisory_xact_lock_shared(1)"
	a.run("SELECT pg_advisory_lock(1); SELECT pg_advisory_lock(1)")
	expect(b, "f|f", tries)
	expect(a, "t", "SELECT pg_advisory_unlock(1)")
	expect(b, "f|f", tries)
	expect(b, "1|ExclusiveLock|t", "SELECT objid, mode, granted FROM pg_locks WHERE locktype = 'advisory'")
	expect(a, "t|f", "SELECT pg_advisory_unlock(1), pg_advisory_unlock(1)")
	expect(b, "t|t", tries)
	a.run("SELECT pg_advisory_lock_shared(1)")
	expect(b, "f|t", tries)
	// A session can hold a lock in both modes, and releases each mode separately.
	a.run("SELECT pg_advisory_lock(1)")
	expect(b, "f|f", tries)
	expect(a, "t", "SELECT pg_advisory_unlock(1)")
	expect(b, "f|t", tries)
	a.run("DISCARD ALL")
	expect(b, "t|t", tries)
	// A key of two integers never names the same lock as a key of one.
	a.run(
		"BEGIN; SELECT pg_advisory_xact_lock(0, 1); SAVEPOINT s; SELECT pg_advisory_xact_lock(2), " +
			"pg_advisory_lock(3); ROLLBACK TO s",
	)
	expect(b, "f|t|t|f",
		"SELECT pg_try_advisory_xact_lock(0, 1), pg_try_advisory_xact_lock(1), pg_try_advisory_xact_lock(2), "+
			"pg_try_advisory_xact_lock(3)")
	a.run("ROLLBACK")
	expect(b, "t|f", "SELECT pg_try_advisory_xact_lock(0, 1), pg_try_advisory_xact_lock(3)")
	// A session that waited for the lock sees what the previous holder committed.
	a.run(
		"SELECT pg_advisory_unlock_all(); BEGIN; SELECT pg_advisory_xact_lock(4); UPDATE parent SET balance = 77 " +
			"WHERE id = 1",
	)
	seen := make(chan string, 1)
	go func() {
		seen <- b.text("BEGIN; SELECT pg_advisory_xact_lock(4); SELECT balance FROM parent WHERE id = 1")
	}()
	awaitBlocked(t, connect(t, d.Nodes[0], "observer"), b)
	a.run("COMMIT")
	if got := <-seen; got != "77" {
		t.Errorf("after the wait: %s", got)
	}
	b.run("COMMIT")
}

// advisoryDeadlocksAreFound checks deadlocks that involve both a row lock and an advisory lock, which may outlast the
// waiting transaction.
func advisoryDeadlocksAreFound(t *testing.T, d *node.Demo) {
	for _, function := range []string{"pg_advisory_lock", "pg_advisory_xact_lock"} {
		old, young, o := connect(t, d.Nodes[1], "old"), connect(t, d.Nodes[2], "young"), connect(t,
			d.Nodes[0], "observer")
		old.run("BEGIN; SELECT " + function + "(5)")
		young.run("BEGIN; UPDATE parent SET balance = 1 WHERE id = 2")
		oldDone := old.begin("UPDATE parent SET balance = 2 WHERE id = 2")
		awaitBlocked(t, o, old)
		err := wait.Receive(t, "the young one", young.begin("SELECT "+function+"(5)"))
		if code(err) != "40P01" ||
			!strings.Contains(detail(err), " waits for ExclusiveLock on advisory lock [5,0,5,1]; blocked by process ") {
			t.Errorf("the young one: %v\n%s", err, detail(err))
		}
		young.run("ROLLBACK")
		if err := wait.Receive(t, "the old one", oldDone); err != nil {
			t.Error(err)
		}
		old.run("ROLLBACK; SELECT pg_advisory_unlock_all()")
	}
}
