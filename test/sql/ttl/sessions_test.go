//go:build integration

package ttl

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/wait"
)

// must runs statements, in which it expands the abbreviations, and fails the test if one fails.
func must(t *testing.T, c *pgx.Conn, statements string) {
	t.Helper()
	if _, err := c.PgConn().Exec(t.Context(), expand(statements)).ReadAll(); err != nil {
		t.Fatalf("%s: %v", statements, err)
	}
}

// awaitRows waits until a query has a result.
func awaitRows(t *testing.T, c *pgx.Conn, query, want string) {
	t.Helper()
	wait.Until(t, query+" returns "+want, func() bool { return sqltest.Rows(t, c, query) == want })
}

// TestTimeOfExpiry lets a row expire by the clock, while transactions that have begun earlier are open.
func TestTimeOfExpiry(t *testing.T) {
	n := startNode(t)
	c := n.Connect(t, "")
	must(t, c, "CREATE TABLE t (id int PRIMARY KEY, at timestamptz) WITH (ttl = 0, ttl_column = at)")
	// The other transactions begin first, so the row outlives their start however slow the test is.
	var earlier []*pgx.Conn
	for _, level := range levels {
		earlier = append(earlier, n.Connect(t, ""))
		must(t, earlier[len(earlier)-1], "BEGIN ISOLATION LEVEL "+level)
	}
	must(t, c, "INSERT INTO t VALUES (1, now() + interval '100 ms')")
	awaitRows(t, c, "SELECT count(*) FROM t", "0")
	for _, e := range earlier {
		sqltest.Script(t, e, "SELECT id FROM t -> (1)")
	}
	importer := n.Connect(t, "")
	snapshot := sqltest.Rows(t, earlier[1], "SELECT pg_export_snapshot()")
	must(t, importer, "BEGIN ISOLATION LEVEL REPEATABLE READ; SET TRANSACTION SNAPSHOT '"+snapshot+"'")
	sqltest.Script(t, importer, "SELECT id FROM t -> (1)\nCOMMIT -> COMMIT\nSELECT id FROM t -> ()")
}

// TestHistoricalReads checks that a historical read judges expiry at its own timestamp.
func TestHistoricalReads(t *testing.T) {
	c := startNode(t).Connect(t, "")
	must(t, c, "CREATE TABLE t (id int PRIMARY KEY, at timestamptz) WITH (ttl = 0, ttl_column = at)")
	var past string
	for life := 100; past == ""; life *= 2 { // On a slow machine, the row may expire before it has been seen.
		must(t, c, fmt.Sprintf("INSERT INTO t VALUES (1, now() + interval '%d ms')", life))
		past = sqltest.Rows(t, c, "SELECT now() FROM t")
	}
	awaitRows(t, c, "SELECT count(*) FROM t", "0")
	sqltest.Script(t, c, "SELECT id FROM t AS OF SYSTEM TIME '"+past+"' -> (1)\nSELECT id FROM t -> ()")
}

// TestReplacedSinceSnapshot writes keys whose expired rows another transaction has deleted after the writer's snapshot.
func TestReplacedSinceSnapshot(t *testing.T) {
	n := startNode(t)
	c, other := n.Connect(t, ""), n.Connect(t, "")
	must(t, c, "CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE, at timestamptz) WITH TTL; CREATE TABLE unrelated ()")
	for _, level := range append([]string{""}, levels...) {
		for _, conflict := range []string{"", "ON CONFLICT DO NOTHING", "ON CONFLICT (u) DO UPDATE SET id = 0"} {
			must(t, c, "ALTER TABLE t SET (ttl = '10 days'); DELETE FROM t; INSERT INTO t VALUES (1, 1, OLD)")
			must(t, c, "ALTER TABLE t EXPIRE")
			if must(t, c, "BEGIN"); level != "" {
				must(t, c, "SET TRANSACTION ISOLATION LEVEL "+level)
			}
			must(t, c, "TABLE unrelated")
			must(t, other, "INSERT INTO t VALUES (1, 2)")
			insert := fmt.Sprintf("INSERT INTO t VALUES (2, 1) %s /* %s */", conflict, level)
			sqltest.Script(t, c, insert+" -> INSERT 0 1\nCOMMIT -> COMMIT")
			sqltest.Script(t, c, "SELECT id, u FROM t ORDER BY id -> (1,2;2,1)")
		}
	}
}

var lostRace = regexp.MustCompile(`SQLSTATE (23505|23P01|40001|40P01)`)

// TestOneWriterWins lets sessions at all isolation levels compete for the keys of expired rows.
func TestOneWriterWins(t *testing.T) {
	const keys = 30
	n := startNode(t)
	c := n.Connect(t, "")
	for _, constraint := range []string{"UNIQUE (k)", "UNIQUE (k) DEFERRABLE", "EXCLUDE (k WITH =)"} {
		must(t, c, "CREATE TABLE t (k int, at timestamptz, "+constraint+") WITH TTL")
		must(t, c, fmt.Sprintf("INSERT INTO t SELECT generate_series(1, %d), OLD; ALTER TABLE t EXPIRE", keys))
		var writers sync.WaitGroup
		won := make([]int64, 2*len(levels))
		for i := range won {
			w, insert := n.Connect(t, ""), "INSERT INTO t VALUES ($1)"
			must(t, w, "SET default_transaction_isolation = '"+levels[i/2]+"'")
			if i%2 == 0 && !strings.Contains(constraint, "DEFERRABLE") {
				insert += " ON CONFLICT DO NOTHING"
			}
			writers.Go(func() {
				for k := 1; k <= keys; k++ {
					tag, err := w.Exec(t.Context(), insert, k)
					if err == nil {
						won[i] += tag.RowsAffected()
					} else if !lostRace.MatchString(err.Error()) {
						t.Error(constraint, err)
					}
				}
			})
		}
		writers.Wait()
		total := int64(0)
		for _, rows := range won {
			total += rows
		}
		sqltest.Script(t, c, fmt.Sprintf(`
			SELECT count(*), count(DISTINCT k), %d FROM t -> (%[2]d,%[2]d,%[2]d)
			SELECT * FROM cairn.check() -> ()
			DROP TABLE t -> DROP TABLE`, total, keys))
	}
}

// TestCopy loads rows over expired ones, through the transaction and in bulk.
func TestCopy(t *testing.T) {
	c := startNode(t).Connect(t, "")
	for _, rows := range []int{20, 30_000} {
		must(t, c, "CREATE TABLE t (id int PRIMARY KEY, u text UNIQUE, at timestamptz) WITH TTL")
		must(t, c, "INSERT INTO t SELECT g, repeat('0', 149) || g, OLD FROM generate_series(1, 9) g")
		must(t, c, "INSERT INTO t VALUES (0); ALTER TABLE t EXPIRE")
		var in, out strings.Builder
		for i := 1; i <= rows; i++ {
			fmt.Fprintf(&in, "%d\t%0150d\t\\N\n", i, i+1)
		}
		in.WriteString("1\t\\N\t2000-01-01\n")
		if _, err := c.PgConn().CopyFrom(t.Context(), strings.NewReader(in.String()), "COPY t FROM STDIN"); err != nil {
			t.Fatal(err)
		}
		must(t, c, "ALTER TABLE t SET (ttl = '10 days'); INSERT INTO t VALUES (-1, '', OLD); ALTER TABLE t EXPIRE")
		tag, err := c.PgConn().CopyTo(t.Context(), &out, "COPY t (id) TO STDOUT")
		if err != nil || tag.RowsAffected() != int64(rows+1) {
			t.Errorf("COPY TO after loading %d rows: %v, %v", rows, tag, err)
		}
		sqltest.Script(t, c, "SELECT * FROM cairn.check() -> ()\nDROP TABLE t -> DROP TABLE")
	}
}
