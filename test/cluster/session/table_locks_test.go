//go:build integration

package session

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/test/harness/wait"
)

var tableModes = []string{
	"ACCESS SHARE", "ROW SHARE", "ROW EXCLUSIVE", "SHARE UPDATE EXCLUSIVE", "SHARE", "SHARE ROW EXCLUSIVE", "EXCLUSIVE",
	"ACCESS EXCLUSIVE",
}

// tableLocksConflictAsInPostgreSQL checks each pair of table lock modes against PostgreSQL's conflict table, both for
// LOCK TABLE and for the statements that implicitly take the three weakest modes.
func tableLocksConflictAsInPostgreSQL(t *testing.T, d *node.Demo) {
	a, b := connect(t, d.Nodes[0], "a"), connect(t, d.Nodes[2], "b")
	a.run("CREATE TABLE locked (id INT PRIMARY KEY, v INT); INSERT INTO locked VALUES (1, 1)")
	statements := []string{
		"SELECT * FROM locked", "SELECT * FROM locked FOR SHARE", "UPDATE locked SET v = v WHERE id = 1",
	}
	for held, row := range []string{
		".......x", "......xx", "....xxxx", "...xxxxx", "..xx.xxx", "..xxxxxx", ".xxxxxxx", "xxxxxxxx",
	} {
		a.run("BEGIN; LOCK TABLE locked IN " + tableModes[held] + " MODE")
		for wanted, mark := range row {
			err := b.try("BEGIN; LOCK TABLE locked IN " + tableModes[wanted] + " MODE NOWAIT")
			if got := code(err) == "55P03"; got != (mark == 'x') {
				t.Errorf("%s held, %s: %v", tableModes[held], tableModes[wanted], err)
			}
			b.run("ROLLBACK")
			if wanted < len(statements) {
				err := b.try(timeoutIf(mark == 'x') + statements[wanted])
				if got := code(err) == "55P03"; got != (mark == 'x') {
					t.Errorf("%s held, %s: %v", tableModes[held], statements[wanted], err)
				}
			}
		}
		a.run("ROLLBACK")
	}
	// LOCK TABLE also waits for the implicit lock of a transaction that used the table earlier.
	for i, statement := range statements {
		b.run("BEGIN; " + statement)
		for mode, mark := range []string{".......x", "......xx", "....xxxx"}[i] {
			err := a.try("BEGIN; " + timeoutIf(mark == 'x') + "LOCK TABLE locked IN " + tableModes[mode] + " MODE")
			if got := code(err) == "55P03"; got != (mark == 'x') {
				t.Errorf("%s, then %s: %v", statement, tableModes[mode], err)
			}
			a.run("ROLLBACK")
		}
		b.run("ROLLBACK")
	}
	a.run("BEGIN; SAVEPOINT s; LOCK TABLE locked; ROLLBACK TO s")
	b.run("UPDATE locked SET v = 2")
	a.run("ROLLBACK")
}

// tableLockDeadlockAbortsOne checks that a deadlock of two LOCK TABLE statements fails one transaction. It must not be
// retried internally, because it would lose the table lock that it already held.
func tableLockDeadlockAbortsOne(t *testing.T, d *node.Demo) {
	a, b, o := connect(t, d.Nodes[0], "a"), connect(t, d.Nodes[1], "b"), connect(t, d.Nodes[2], "observer")
	a.run("CREATE TABLE first (); CREATE TABLE second ()")
	a.run("BEGIN")
	a.run("LOCK TABLE first")
	b.run("BEGIN")
	b.run("LOCK TABLE second")
	older := a.begin("LOCK TABLE second")
	awaitBlocked(t, o, a)
	if err := b.try("LOCK TABLE first"); code(err) != "40P01" {
		t.Errorf("the younger one: %v", err)
	}
	if err := wait.Receive(t, "the older one", older); err != nil {
		t.Errorf("the older one: %v", err)
	}
	a.run("ROLLBACK")
	b.run("ROLLBACK")
}

// tableLockWaiterSeesCommit checks that a transaction that waited for a table lock sees the rows that the previous
// holder committed.
func tableLockWaiterSeesCommit(t *testing.T, d *node.Demo) {
	a, b, o := connect(t, d.Nodes[1], "a"), connect(t, d.Nodes[2], "b"), connect(t, d.Nodes[0], "observer")
	a.run("CREATE TABLE counted (n INT PRIMARY KEY)")
	for i, level := range []string{"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"} {
		a.run("BEGIN; LOCK TABLE counted IN EXCLUSIVE MODE")
		seen := make(chan string, 1)
		go func() {
			seen <- b.text(
				"BEGIN ISOLATION LEVEL " + level +
					"; LOCK TABLE counted IN EXCLUSIVE MODE; SELECT count(*) FROM counted",
			)
		}()
		awaitBlocked(t, o, b)
		if got := o.text(
			"SELECT relation::regclass, mode, granted FROM pg_locks WHERE locktype = 'relation' AND relation = " +
				"'counted'::regclass AND mode = 'ExclusiveLock' ORDER BY granted",
		); got != "counted|ExclusiveLock|f\ncounted|ExclusiveLock|t" {
			t.Errorf("pg_locks: %s", got)
		}
		a.run(fmt.Sprintf("INSERT INTO counted VALUES (%d); COMMIT", i))
		if got := <-seen; got != fmt.Sprint(i+1) {
			t.Errorf("%s: %s rows, not %d", level, got, i+1)
		}
		b.run("COMMIT")
	}
}

// deadlocksThroughTablesAreFound checks deadlocks that involve both row locks and the table locks of schema changes or
// LOCK TABLE.
func deadlocksThroughTablesAreFound(t *testing.T, d *node.Demo) {
	connect(t, d.Nodes[0], "setup").run(
		"CREATE TABLE changed (id INT PRIMARY KEY); CREATE TABLE changed2 (id INT PRIMARY KEY)")
	account := regexp.MustCompile(
		`Process \d+ waits for \w+Lock on relation \d+ of database 5; blocked by process \d+\.`)
	for i, statement := range []string{
		"ALTER TABLE changed ADD COLUMN c%d INT", "TRUNCATE changed", "CREATE INDEX ON changed (id)",
		"LOCK TABLE changed IN SHARE ROW EXCLUSIVE MODE", "DROP TABLE changed",
	} {
		for _, youngFirst := range []bool{false, true} {
			old, young, o := connect(t, d.Nodes[0], "old"), connect(t, d.Nodes[1], "young"), connect(t,
				d.Nodes[2], "observer")
			change := strings.Replace(statement, "%d", fmt.Sprint(i, youngFirst)[2:], 1)
			old.run("BEGIN; UPDATE parent SET balance = 1 WHERE id = 15")
			young.run(fmt.Sprintf("BEGIN; INSERT INTO changed VALUES (%d)", 100+i))
			var oldDone, youngDone <-chan error
			if youngFirst {
				youngDone = young.begin("UPDATE parent SET balance = 2 WHERE id = 15")
				awaitBlocked(t, o, young)
				oldDone = old.begin(change)
			} else {
				oldDone = old.begin(change)
				awaitBlocked(t, o, old)
				youngDone = young.begin("UPDATE parent SET balance = 2 WHERE id = 15")
			}
			err := wait.Receive(t, "the young one", youngDone)
			if code(err) != "40P01" || !account.MatchString(detail(err)) ||
				!strings.Contains(detail(err), `It waits for table "changed".`) {
				t.Errorf("%s: %v\n%s", statement, err, detail(err))
			}
			young.run("ROLLBACK")
			if err := wait.Receive(t, "the old one", oldDone); err != nil {
				t.Errorf("%s: %v", statement, err)
			}
			old.run("ROLLBACK")
		}
	}
}

// schemaChangesObeyLockTimeout checks that lock_timeout ends a schema change that waits for a reader of its table.
func schemaChangesObeyLockTimeout(t *testing.T, d *node.Demo) {
	a, b := connect(t, d.Nodes[1], "user"), connect(t, d.Nodes[0], "b")
	b.run("CREATE TABLE used (id INT PRIMARY KEY)")
	a.run("BEGIN; SELECT * FROM used")
	err := b.try("SET lock_timeout = '300ms'; ALTER TABLE used ADD COLUMN c INT")
	if code(err) != "55P03" || !strings.Contains(detail(err), `application "user"`) {
		t.Errorf("%v\n%s", err, detail(err))
	}
	a.run("SELECT * FROM used; COMMIT")
	b.run("ALTER TABLE used ADD COLUMN c INT")
}

// tableLocksExcludeWriters runs writers on all nodes, most of which begin before the table is first locked. Other
// sessions lock the table and count its rows twice, and the counts must agree.
func tableLocksExcludeWriters(t *testing.T, d *node.Demo) {
	setup := connect(t, d.Nodes[0], "setup")
	var writers, lockers []*client
	for i := range 6 {
		writers, lockers = append(writers,
			connect(t, d.Nodes[i%3], "writer")), append(lockers, connect(t, d.Nodes[i%3], "locker"))
	}
	for round := range 8 {
		table := fmt.Sprint("guarded", round)
		setup.run("CREATE TABLE " + table + " (id BIGSERIAL PRIMARY KEY)")
		var done sync.WaitGroup
		stop := make(chan struct{})
		for i, w := range writers {
			done.Go(func() {
				for statements := []string{
					"INSERT INTO " + table + " DEFAULT VALUES",
					"BEGIN; SELECT 1 FROM " + table + " LIMIT 1; INSERT INTO " + table + " DEFAULT VALUES; COMMIT",
				}; ; {
					select {
					case <-stop:
						return
					default:
					}
					if err := w.try(statements[i%2]); err != nil && code(err) != "40001" {
						t.Errorf("a writer: %v", err)
						w.run("ROLLBACK")
					}
				}
			})
		}
		var lock sync.WaitGroup
		for i, l := range lockers {
			lock.Go(func() {
				mode := tableModes[4+round%2*(i%4)] // Every other round has only SHARE, whose requests overlap.
				got := l.text(
					"BEGIN ISOLATION LEVEL READ COMMITTED; LOCK TABLE " + table + " IN " + mode +
						" MODE; SELECT count(*) FROM " + table,
				)
				if again := l.text("SELECT count(*) FROM " + table); again != got {
					t.Errorf("%s: %s rows, then %s", mode, got, again)
				}
				l.run("COMMIT")
			})
		}
		lock.Wait()
		close(stop)
		done.Wait()
	}
}

// timeoutIf returns the prefix that ends the wait of a statement which must be blocked. Any other statement may take
// its time, because the holder keeps its lock until that statement has ended.
func timeoutIf(blocked bool) string {
	if blocked {
		return "SET LOCAL lock_timeout = '20ms'; "
	}
	return ""
}
