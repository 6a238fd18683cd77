//go:build integration

package views

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/wait"
)

var levels = []string{"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"}

// storedRows returns the number of keys that a view has.
func storedRows(t *testing.T, n *sqltest.Node, c *pgx.Conn, view string) int {
	t.Helper()
	oid, _ := strconv.Atoi(sqltest.Rows(t, c, "SELECT '"+view+"'::regclass::oid"))
	prefix := keys.Table(uint32(oid))
	found, err := n.DB.NonTransactional().Send(t.Context(),
		&kvpb.BatchRequest{Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: prefix, EndKey: keys.PrefixEnd(prefix)}}})
	if err != nil {
		t.Fatal(err)
	}
	return len(found.Responses[0].Rows)
}

// TestHotGroup has many transactions open that have all changed one group. One goroutine runs them all, so none of them
// may wait for another, and none may fail.
func TestHotGroup(t *testing.T) {
	t.Parallel()
	n := start(t)
	c := n.Connect(t, "")
	run(t, c, "CREATE TABLE t (k int PRIMARY KEY, g int, v int)")
	run(t, c, "INSERT INTO t SELECT k, 1, k FROM generate_series(0, 99) k")
	create(t, c, "sums", "SELECT g, count(*), sum(v) FROM t GROUP BY g")
	create(t, c, "extremes", "SELECT g, min(v), max(v) FROM t GROUP BY g")
	writers := make([]*pgx.Conn, 12)
	for i := range writers {
		writers[i] = n.Connect(t, fmt.Sprint("&lock_timeout=", wait.Limit.Milliseconds()))
	}
	for round := range 5 {
		for i, w := range writers {
			run(t, w, "BEGIN ISOLATION LEVEL %s; SELECT 1", levels[i%len(levels)])
		}
		run(t, c, "UPDATE t SET v = v + 1 WHERE k = 99") // This is newer than all snapshots.
		for i, w := range writers {
			k := round*len(writers) + i
			run(t, w, "DELETE FROM t WHERE k = %d; INSERT INTO t VALUES (%d, 1, %[2]d)", k, 1000+k)
			if levels[i%len(levels)] != "SERIALIZABLE" { // That would be a real conflict.
				compareAll(t, w)
			}
		}
		for i, w := range writers {
			run(t, w, "%s", []string{"COMMIT", "COMMIT", "COMMIT", "ROLLBACK"}[i%4])
		}
		compareAll(t, c)
		if rows := storedRows(t, n, c, "sums"); rows < 2 || rows > 2*len(writers) {
			t.Errorf("the group has %d partial rows after %d concurrent writers", rows, len(writers))
		}
	}
	run(t, c, "INSERT INTO t VALUES (-1, 1, 1)")
	if rows := storedRows(t, n, c, "sums"); rows != 1 {
		t.Errorf("a writer without competitors has left %d partial rows", rows)
	}
	run(t, c, "DELETE FROM t")
	if rows := storedRows(t, n, c, "sums") + storedRows(t, n, c, "extremes"); rows != 0 {
		t.Errorf("the views of an empty table have %d stored rows", rows)
	}
}

// runBlocked requires that a statement in a block waits for a lock. It then begins the statement again, and returns a
// function that waits for its result.
func runBlocked(t *testing.T, c *pgx.Conn, sql string) func() string {
	t.Helper()
	run(t, c, "SAVEPOINT blocked; SET LOCAL lock_timeout = '5ms'")
	sqltest.Script(t, c, sql+" -> 55P03\nROLLBACK TO blocked -> ROLLBACK")
	result := make(chan string, 1)
	go func() { result <- sqltest.Run(t, c, sql) }()
	return func() string { return <-result }
}

// TestWritersOfOneJoinedRow has two transactions each add one side of a joined row. The second must wait, and can then
// commit only at READ COMMITTED.
func TestWritersOfOneJoinedRow(t *testing.T) {
	n, c := shop(t)
	a, b := n.Connect(t, ""), n.Connect(t, "")
	id := 10
	for _, first := range levels {
		for _, second := range levels {
			for _, end := range []string{"COMMIT", "PREPARE TRANSACTION 'a'"} {
				id++
				run(t, a, "BEGIN ISOLATION LEVEL %s; INSERT INTO users VALUES (%d, 'Oslo')", first, id)
				run(t, b, "BEGIN ISOLATION LEVEL %s; SELECT 1", second)
				inserted := runBlocked(t, b, fmt.Sprintf("INSERT INTO orders VALUES (%d, %[1]d, 1)", id))
				if run(t, a, "%s", end); end != "COMMIT" {
					compareAll(t, c)
					run(t, c, "COMMIT PREPARED 'a'")
				}
				outcome := inserted() + sqltest.Run(t, b, "COMMIT")
				if strings.Contains(outcome, "40001") == (second == "READ COMMITTED") || !compareAll(t, c) {
					t.Fatalf("%s and %s: %s", first, second, outcome)
				}
			}
		}
	}
}

// TestWritersOfDistantRows changes rows at both ends of a chain of joins, and then many rows at random. No statement
// may fail at READ COMMITTED.
func TestWritersOfDistantRows(t *testing.T) {
	n, c := shop(t)
	run(t, c, `CREATE TABLE cities (name varchar(9) PRIMARY KEY, tax int); INSERT INTO cities VALUES ('Rome', 1)`)
	create(t, c, "taxes", "SELECT o.id, amount * tax FROM cities, orders o, users u WHERE u.id = buyer AND city = name")
	writers := make([]*pgx.Conn, 3)
	for i := range writers {
		writers[i] = n.Connect(t, fmt.Sprint("&lock_timeout=", wait.Limit.Milliseconds()))
		run(t, writers[i], "SET default_transaction_isolation = 'read committed'")
	}
	run(t, writers[0], "BEGIN; INSERT INTO cities VALUES ('Oslo', 2)")
	run(t, writers[1], "BEGIN; INSERT INTO orders VALUES (5, 2, 1)")
	run(t, writers[2], "INSERT INTO orders VALUES (6, 2, 1); UPDATE users SET note = 'unused'")
	inserted := runBlocked(t, writers[1], "INSERT INTO orders VALUES (7, 1, 1)")
	run(t, writers[0], "COMMIT")
	if got := inserted() + sqltest.Run(t, writers[1], "COMMIT"); got != "INSERT 0 1COMMIT" || !compareAll(t, c) {
		t.Fatal(got)
	}
	var done sync.WaitGroup
	for i, sql := range []string{
		"UPDATE cities SET tax = %d WHERE name = (ARRAY['Oslo', 'Rome'])[1 + %[1]d %% 2]",
		"UPDATE users SET city = (ARRAY['Oslo', 'Rome'])[1 + %d %% 2] WHERE id = 1 + %[1]d %% 3",
		"UPDATE orders SET buyer = 1 + %d %% 3 WHERE id = 1 + %[1]d %% 7",
	} {
		done.Go(func() {
			for k := range 100 {
				// The order of the locks cannot prevent a deadlock if the rows between two writers change meanwhile.
				_, err := writers[i].Exec(t.Context(), fmt.Sprintf(sql, k))
				if err != nil && !strings.Contains(err.Error(), "40P01") {
					t.Error(err)
				}
			}
		})
	}
	done.Wait()
	compareAll(t, c)
}

// TestWritersOfOtherJoinedRows has transactions change both sides of a join, but for different keys.
func TestWritersOfOtherJoinedRows(t *testing.T) {
	n, c := shop(t)
	run(t, c, "ANALYZE")
	writers := make([]*pgx.Conn, 2*len(levels))
	for i := range writers {
		writers[i] = n.Connect(t, fmt.Sprint("&lock_timeout=", wait.Limit.Milliseconds()))
		run(t, writers[i], `BEGIN ISOLATION LEVEL %s; INSERT INTO users VALUES (%d, 'Oslo');
			INSERT INTO orders VALUES (%[2]d, %[2]d, 1)`, levels[i%len(levels)], 10+i)
	}
	for _, w := range writers {
		run(t, w, "COMMIT")
	}
	compareAll(t, c)
}

// TestKeyDeletedAfterTheSnapshot adds a key that is free now but taken in the transaction's snapshot. The views would
// show both rows to that transaction.
func TestKeyDeletedAfterTheSnapshot(t *testing.T) {
	n, c := shop(t)
	old := n.Connect(t, "")
	for _, write := range []string{
		"INSERT INTO orders VALUES (9, 1, 7)",
		"INSERT INTO orders VALUES (9, 1, 7) ON CONFLICT (id) DO UPDATE SET amount = 7",
		"UPDATE orders SET id = 9 WHERE id = 1",
		"UPDATE orders SET id = (ARRAY[0, 1, 9])[id] WHERE id < 4",
	} {
		run(t, c, "INSERT INTO orders VALUES (9, 2, 5)")
		run(t, old, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1")
		run(t, c, "DELETE FROM orders WHERE id = 9")
		sqltest.Script(t, old, write+" -> 40001\nROLLBACK -> ROLLBACK")
	}
	sqltest.Script(t, old, `BEGIN ISOLATION LEVEL REPEATABLE READ; DELETE FROM orders WHERE id = 1 -> DELETE 1
		UPDATE orders SET id = id - 1 WHERE id IN (2, 3) -> UPDATE 2
		INSERT INTO orders VALUES (1, 1, 1) -> 23505
		ROLLBACK -> ROLLBACK`)
}

// TestViewsInAnOutdatedSnapshot changes rows that join with newer ones. The views must equal their queries even in a
// transaction that cannot commit.
func TestViewsInAnOutdatedSnapshot(t *testing.T) {
	n, c := shop(t)
	old := n.Connect(t, "")
	changes := []string{
		"INSERT INTO orders VALUES (9, 1, 20)", "INSERT INTO orders VALUES (8, 2, 20)",
		"UPDATE orders SET amount = 30", "UPDATE orders SET buyer = 2", "DELETE FROM orders",
		"INSERT INTO users VALUES (2, 'Oslo')", "UPDATE users SET city = 'Bern'", "UPDATE users SET id = 2",
		"DELETE FROM users",
	}
	for _, newer := range changes {
		for _, own := range changes {
			run(t, c, `DELETE FROM orders; DELETE FROM users;
				INSERT INTO users VALUES (1, 'Oslo'); INSERT INTO orders VALUES (1, 1, 10), (2, 2, 7)`)
			run(t, old, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1")
			run(t, c, "%s", newer)
			got := sqltest.Run(t, old, own)
			isEqual := strings.Contains(got, "40001") || strings.Contains(got, "23505") || compareAll(t, old)
			sqltest.Run(t, old, "COMMIT")
			if !isEqual || !compareAll(t, c) {
				t.Fatalf("%s, after %s", own, newer)
			}
		}
	}
}

// TestOlderSnapshots reads and writes in transactions that began before a view was created, refreshed or truncated.
func TestOlderSnapshots(t *testing.T) {
	n, c := shop(t)
	old := n.Connect(t, "")
	const begin = "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1"
	run(t, old, begin)
	past := sqltest.Rows(t, c, "SELECT clock_timestamp()")
	run(t, c, "INSERT INTO orders VALUES (5, 1, 100)")
	create(t, c, "late", "SELECT count(*), max(amount) FROM orders")
	sqltest.Script(t, old, `TABLE late -> (4,10)
		DELETE FROM orders WHERE id = 1 -> DELETE 1
		TABLE late -> (3,7)
		COMMIT -> COMMIT`)
	script(t, c, "TABLE late -> (4,100)")
	run(t, old, begin)
	run(t, c, "TRUNCATE users; REFRESH MATERIALIZED VIEW total")
	compareAll(t, old)
	sqltest.Script(t, old, "INSERT INTO orders VALUES (6, 1, 1) -> 40001\nROLLBACK -> ROLLBACK")
	sqltest.Script(t, c, "SELECT count, max FROM totals AS OF SYSTEM TIME '"+past+"' WHERE city = 'Oslo' -> (2,10)")
	run(t, old, begin)
	create(t, c, "later", "SELECT count(*) FROM orders")
	sqltest.Script(t, old, "ALTER MATERIALIZED VIEW later RENAME count TO n; TABLE later -> (4)\nROLLBACK -> ROLLBACK")
	run(t, old, begin)
	run(t, c, "REFRESH MATERIALIZED VIEW later WITH NO DATA")
	sqltest.Script(t, old, "INSERT INTO orders VALUES (6, 1, 1) -> INSERT 0 1\nTABLE later -> 40001")
}

// TestCreationDuringWrites creates, refreshes and drops views while other sessions write without pause.
func TestCreationDuringWrites(t *testing.T) {
	n, c := shop(t)
	done := make(chan struct{})
	var writers sync.WaitGroup
	defer writers.Wait()
	defer close(done)
	for i, level := range levels {
		w := n.Connect(t, "")
		run(t, w, "SET default_transaction_isolation = '%s'", level)
		writers.Go(func() {
			for k := 0; k < 2000; k++ {
				select {
				case <-done:
					return
				default:
				}
				insert := fmt.Sprintf("INSERT INTO orders VALUES (%d, %d, %d) ", 100*(i+1)+k%20, 1+k%3, k) +
					"ON CONFLICT (id) DO UPDATE SET buyer = excluded.buyer, amount = excluded.amount"
				if _, err := w.Exec(t.Context(), insert); err != nil && !strings.Contains(err.Error(), "40001") {
					t.Error(err)
					return
				}
			}
		})
	}
	for _, level := range levels {
		run(t, c, "SET default_transaction_isolation = '%s'", level)
		create(t, c, "v", "SELECT city, sum(amount), min(amount) FROM orders o JOIN users u ON u.id = buyer GROUP BY 1")
		compareAll(t, c)
		run(t, c, "REFRESH MATERIALIZED VIEW v")
		compareAll(t, c)
		run(t, c, "DROP MATERIALIZED VIEW v")
	}
}
