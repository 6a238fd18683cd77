package node

import (
	"strings"
	"testing"
	"time"
)

// advisoryLocksHoldOnAllNodes has PostgreSQL's rules of advisory locks: counted,
// for the session or the transaction, exclusive or shared.
func advisoryLocksHoldOnAllNodes(t *testing.T, d *Demo) {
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
	// Both at once, given up one by one.
	a.run("SELECT pg_advisory_lock(1)")
	expect(b, "f|f", tries)
	expect(a, "t", "SELECT pg_advisory_unlock(1)")
	expect(b, "f|t", tries)
	a.run("DISCARD ALL")
	expect(b, "t|t", tries)
	// Two numbers are another lock than one.
	a.run(
		"BEGIN; SELECT pg_advisory_xact_lock(0, 1); SAVEPOINT s; SELECT pg_advisory_xact_lock(2), " +
			"pg_advisory_lock(3); ROLLBACK TO s",
	)
	expect(b, "f|t|t|f",
		"SELECT pg_try_advisory_xact_lock(0, 1), pg_try_advisory_xact_lock(1), pg_try_advisory_xact_lock(2), "+
			"pg_try_advisory_xact_lock(3)")
	a.run("ROLLBACK")
	expect(b, "t|f", "SELECT pg_try_advisory_xact_lock(0, 1), pg_try_advisory_xact_lock(3)")
	// Who waited sees what was committed under the lock.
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

// advisoryDeadlocksAreFound has circles through advisory locks, which outlast the
// transaction that waits, and rows.
func advisoryDeadlocksAreFound(t *testing.T, d *Demo) {
	for _, function := range []string{"pg_advisory_lock", "pg_advisory_xact_lock"} {
		old, young, o := connect(t, d.Nodes[1], "old"), connect(t, d.Nodes[2], "young"), connect(t,
			d.Nodes[0], "observer")
		old.run("BEGIN; SELECT " + function + "(5)")
		young.run("BEGIN; UPDATE parent SET balance = 1 WHERE id = 2")
		oldDone := old.begin("UPDATE parent SET balance = 2 WHERE id = 2")
		awaitBlocked(t, o, old)
		closed := time.Now()
		err := wait(t, "the young one", young.begin("SELECT "+function+"(5)"))
		t.Logf("%s: found after %v", function, time.Since(closed).Round(time.Millisecond))
		if code(err) != "40P01" ||
			!strings.Contains(detail(err), " waits for ExclusiveLock on advisory lock [5,0,5,1]; blocked by process ") {
			t.Errorf("the young one: %v\n%s", err, detail(err))
		}
		young.run("ROLLBACK")
		if err := wait(t, "the old one", oldDone); err != nil {
			t.Error(err)
		}
		old.run("ROLLBACK; SELECT pg_advisory_unlock_all()")
	}
}
