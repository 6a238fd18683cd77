package sql_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
)

// TestScanCache checks that queries return the same rows from the scan cache as from storage, and that they see exactly
// their snapshot and their own writes.
func TestScanCache(t *testing.T) {
	n := sqlscript.StartNode(t)
	a, b := n.Connect(t, ""), n.Connect(t, "")
	sqltest.Script(t, a, `
		CREATE TABLE t (g int, k int, v bigint, f float8, d numeric, c char(3), s text, PRIMARY KEY (g, k))`+
		` -> CREATE TABLE
		INSERT INTO t SELECT i / 3, i % 3, 1, nullif(i % 5, 0) / -4.0, i * 0.01, nullif(i % 4, 0), 'x' || i`+
		` FROM generate_series(0, 5999) i -> INSERT 0 6000
		ALTER TABLE t SPLIT AT VALUES (1000, 1) -> ALTER TABLE
		ANALYZE t -> ANALYZE
		SET enable_hashjoin = off; SET enable_mergejoin = off -> SET`)
	// fill makes the cache hold the current rows.
	fill := func() {
		t.Helper()
		n.ScanCache.Clear()
		if sqltest.Rows(t, a, "SELECT sum(v) FROM t"); n.ScanCache.Bytes() < 100_000 {
			t.Fatalf("the cache has only %d bytes", n.ScanCache.Bytes())
		}
	}
	for _, query := range []string{
		"SELECT * FROM t WHERE f < -0.5 AND c <> '1' ORDER BY g, k",
		"SELECT count(f), count(c), sum(d), max(s) FROM t WHERE g > 100 AND s LIKE '%7'",
		"SELECT i, t.* FROM generate_series(2100, -5, -7) i LEFT JOIN t ON g = i ORDER BY i, k",
		"SELECT i, t.* FROM generate_series(0, 999) i JOIN t ON g = i * 37 % 2050 AND k = i % 4 ORDER BY i",
		"SELECT i FROM generate_series(-50, 2100) i WHERE NOT EXISTS (SELECT FROM t WHERE g = i) ORDER BY i",
		"SELECT * FROM t ORDER BY g, k LIMIT 5 OFFSET 2999",
		"SELECT * FROM t WHERE s LIKE '%7' ORDER BY g DESC, k DESC LIMIT 5 OFFSET 590",
		"SELECT * FROM t WHERE g BETWEEN 3 AND 1990 ORDER BY g DESC, k DESC LIMIT 1500 OFFSET 4500",
	} {
		n.ScanCache.Clear()
		sqltest.Rows(t, a, "BEGIN; SELECT FROM t WHERE g = 0 FOR SHARE") // Such a transaction does not use the cache.
		want := sqltest.Rows(t, a, query)
		if sqltest.Run(t, a, "COMMIT"); n.ScanCache.Bytes() != 0 {
			t.Errorf("%s: a transaction with locks has filled the cache", query)
		}
		fill()
		if sqltest.Rows(t, a, query) != want {
			t.Errorf("%s: the cache returns other rows", query)
		}
	}
	sqltest.Script(t, a, "SELECT 1 / (g - 1500) FROM t WHERE 1 / (g - 1500) > 0 -> 22012")

	for _, query := range []string{
		"SELECT sum(v) FROM t", "SELECT sum(v) FROM generate_series(0, 1999) i JOIN t ON g = i",
	} {
		total := func(want int) {
			t.Helper()
			sqltest.Script(t, a, fmt.Sprintf("%s -> (%d)", query, want))
		}
		fill()
		sqltest.Rows(t, b, "UPDATE t SET v = 2 WHERE g = 7")
		total(6003)

		fill()
		sqltest.Rows(t, a, "BEGIN; DELETE FROM t WHERE g = 7")
		total(5997)
		sqltest.Rows(t, a, "ROLLBACK")
		total(6003)

		// The cache is newer than the snapshot.
		sqltest.Rows(t, a, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT FROM t WHERE g = 0")
		sqltest.Rows(t, b, "UPDATE t SET v = 1 WHERE g = 7")
		n.ScanCache.Clear()
		sqltest.Script(t, b, "SELECT sum(v) FROM t -> (6000)")
		total(6003)
		sqltest.Rows(t, a, "COMMIT")

		// The transaction that has made the copy commits a write at the copy's timestamp.
		sqltest.Rows(t, a, "BEGIN ISOLATION LEVEL SERIALIZABLE")
		fill()
		sqltest.Rows(t, a, "UPDATE t SET v = 2 WHERE g = 7; COMMIT")
		total(6003)

		// Reading the cache counts as reading the rows, so write skew is detected.
		fill()
		sqltest.Rows(t, a, "BEGIN ISOLATION LEVEL SERIALIZABLE")
		total(6003)
		sqltest.Rows(t, b, "BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT sum(v) FROM t")
		sqltest.Script(t, b, "UPDATE t SET v = 1 WHERE g = 7; COMMIT -> COMMIT")
		sqltest.Script(t, a, "UPDATE t SET v = 2 WHERE g = 8; COMMIT -> 40001")
		sqltest.Rows(t, a, "ROLLBACK")
	}

	fill()
	sqltest.Script(t, a, `
		ALTER TABLE t ADD COLUMN added int DEFAULT 2 -> ALTER TABLE
		SELECT sum(added) FROM t -> (12000)`)
}

// TestScanCacheFollowsChanges changes few or many random rows between scans, so that segments are updated or replaced.
// An older snapshot keeps reading beside them.
func TestScanCacheFollowsChanges(t *testing.T) {
	tier.Integration(t)
	n := sqlscript.StartNode(t)
	reader, writer, old := n.Connect(t, ""), n.Connect(t, ""), n.Connect(t, "")
	sqltest.Rows(t, writer, `CREATE TABLE t (k int PRIMARY KEY, v int, s text);
		INSERT INTO t SELECT 2 * i, i, i FROM generate_series(1, 8000) i`)
	sqltest.Rows(t, writer, "ALTER TABLE t SPLIT AT VALUES (9001)")
	sqltest.Rows(t, writer, "ANALYZE t")
	sqltest.Rows(t, reader, "SET enable_hashjoin = off; SET enable_mergejoin = off")
	const query = `SELECT count(*), sum(k::bigint * v), sum(length(s)),
		(SELECT sum(k::bigint * v) FROM t WHERE k BETWEEN 3000 AND 15000),
		(SELECT sum(k::bigint * v) FROM (SELECT * FROM t WHERE k < 15990 ORDER BY k DESC LIMIT 2000 OFFSET 3000) page),
		(SELECT sum(k::bigint * v) FROM (SELECT * FROM t ORDER BY k LIMIT 2000 OFFSET 3000) page),
		(SELECT sum(v) FROM generate_series(1, 16000, 7) i JOIN t ON k = i) FROM t`
	random, oldSums := rand.New(rand.NewPCG(tier.Seed(t), 1)), ""
	for step := range 60 {
		from, count := random.IntN(16000), []int{1, 20, 500, 7000}[random.IntN(4)]
		sqltest.Rows(t, writer, fmt.Sprintf([]string{
			"UPDATE t SET v = v + 1 WHERE k BETWEEN %d AND %d",
			"UPDATE t SET s = repeat('x', k %% 7 * 500) WHERE k BETWEEN %d AND %d AND k %% 50 = 0",
			"DELETE FROM t WHERE k BETWEEN %d AND %d AND k %% 3 = 0",
			"INSERT INTO t SELECT i, 1 FROM generate_series(%d, %d, 3) i ON CONFLICT DO NOTHING",
			"BEGIN; DELETE FROM t WHERE k BETWEEN %d AND %d; ROLLBACK",
		}[random.IntN(5)], from, from+count))
		// A transaction with locks does not use the cache.
		want := sqltest.Rows(t, writer, "SELECT FROM t LIMIT 1 FOR SHARE; "+query)
		if got := sqltest.Rows(t, reader, query); got != want {
			t.Fatalf("step %d: the cache gives %s instead of %s", step, got, want)
		}
		if step%10 == 0 {
			sqltest.Rows(t, old, "COMMIT; BEGIN ISOLATION LEVEL REPEATABLE READ")
			oldSums = want
		}
		if got := sqltest.Rows(t, old, query); got != oldSums {
			t.Fatalf("step %d: the older snapshot has %s instead of %s", step, got, oldSums)
		}
	}
	if n.ScanCache.Bytes() == 0 {
		t.Error("the scans have not used the cache")
	}
}

// TestScansBesideALargeTransaction reads a table while another transaction has intents on all of its rows, and inserts
// rows among deleted ones.
func TestScansBesideALargeTransaction(t *testing.T) {
	tier.Integration(t)
	n := sqlscript.StartNode(t)
	reader, writer, other := n.Connect(t, ""), n.Connect(t, ""), n.Connect(t, "")
	sqltest.Rows(t, writer, `CREATE TABLE t (k int PRIMARY KEY, v int, s text); CREATE TABLE large (s text);
		INSERT INTO t SELECT i, 1 FROM generate_series(1, 30000) i`)
	sqltest.Rows(t, writer, "DELETE FROM t WHERE k BETWEEN 20001 AND 21000; ANALYZE t")
	// Only one transaction of a node keeps a large write buffer.
	sqltest.Rows(t, other, "BEGIN; INSERT INTO large SELECT repeat('x', 1000000) FROM generate_series(1, 10)")
	sums := func(all, deleted int) {
		t.Helper()
		for range 3 {
			sqltest.Script(t, reader, fmt.Sprintf(`SELECT sum(v) FROM t -> (%d)
				SELECT count(*) FROM t WHERE k BETWEEN 20001 AND 21000 -> (%d)`, all, deleted))
		}
	}
	sums(29000, 0)
	sqltest.Rows(t, writer, `BEGIN ISOLATION LEVEL READ COMMITTED; UPDATE t SET v = 2, s = repeat('x', 300) WHERE k > 1;
		INSERT INTO t SELECT i, 2, repeat('x', 10000) FROM generate_series(20001, 21000) i`)
	sums(29000, 0)
	sqltest.Rows(t, other, "ROLLBACK; UPDATE t SET v = 2 WHERE k = 1")
	sums(29001, 0)
	sqltest.Rows(t, writer, "COMMIT")
	sums(60000, 1000)
}
