package sql_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/harness/sqltest"
)

// TestMigrationsBesideTraffic runs a block while another session repeats a statement after each of its first lines.
func TestMigrationsBesideTraffic(t *testing.T) {
	const inserter = "INSERT INTO item (a) VALUES (0) -> INSERT 0 1"
	const backfill = "UPDATE item SET b = a -> UPDATE 1500"
	const copying = "CREATE TABLE copy AS TABLE item -> SELECT 1500"
	const reading = "SELECT count(*) FROM item -> (1500)"
	cases := []struct{ name, traffic, first, rest string }{
		{"backfill", inserter, backfill, `ALTER TABLE item ADD c int -> ALTER TABLE
			CREATE UNIQUE INDEX ON item (a, id) -> CREATE INDEX
			UPDATE item SET c = b -> UPDATE 1500
			SELECT count(*) FROM item WHERE a = 0 -> (0)
			INSERT INTO log VALUES (1); COMMIT -> COMMIT
			SELECT count(*) FROM item WHERE a = 0 -> (1)`},
		{"rewrite", inserter, backfill, `ALTER TABLE item ALTER a TYPE bigint; COMMIT -> COMMIT
			SELECT count(*) FROM item -> (1501)`},
		{"newer rows are validated", inserter, backfill, "ALTER TABLE item ALTER b SET NOT NULL -> 23502"},
		{"newer rows are referencing", inserter, backfill, `
			INSERT INTO log SELECT generate_series(0, 1500) -> INSERT 0 1501
			ALTER TABLE item ADD FOREIGN KEY (a) REFERENCES log -> ALTER TABLE
			DELETE FROM log WHERE id = 0 -> 40001`},
		{"newer values are not dropped", inserter, backfill, "ALTER TABLE item DROP a; COMMIT -> 40001"},
		{"newer rows are not dropped", inserter, copying, "DROP TABLE item CASCADE; COMMIT -> 40001"},
		{"copy", "UPDATE item SET b = coalesce(b, 0) + 1; " + inserter, `TABLE log -> SELECT 0
			CREATE TABLE copy (LIKE item) -> CREATE TABLE
			INSERT INTO copy SELECT * FROM item WHERE a > 0 -> INSERT 0 1500
			ALTER TABLE copy ADD PRIMARY KEY (id); ANALYZE copy -> ANALYZE`,
			`SELECT count(*) FROM copy JOIN item USING (id, b) -> (1500)
			INSERT INTO log VALUES (1); COMMIT -> COMMIT`},
		{"report", inserter, `CREATE TEMPORARY TABLE r ON COMMIT DROP AS TABLE item -> SELECT 1500
			CREATE INDEX ON r (a) -> CREATE INDEX
			INSERT INTO r TABLE item -> INSERT 0 1500`, "COMMIT -> COMMIT"},
		{"report without DDL", inserter, "INSERT INTO kept SELECT a FROM item -> INSERT 0 1500", "COMMIT -> COMMIT"},
		{"replay beside readers", "TABLE item; " + inserter, "UPDATE item SET b = a WHERE a > 0 -> UPDATE 1500",
			"ALTER TABLE item ADD c int -> ALTER TABLE\nCOMMIT -> COMMIT"},
		{"beside users of other rows", "UPDATE item SET b = 1 WHERE id = 1; SELECT FROM item WHERE id = 2; " + inserter,
			"UPDATE item SET b = a WHERE id > 2 -> UPDATE 1498", "ALTER TABLE item ADD c int; COMMIT -> COMMIT"},
		{"updated parents", "UPDATE item SET b = 1; " + inserter, reading, `
			CREATE TABLE child (id int REFERENCES item); INSERT INTO child SELECT id FROM item -> INSERT 0 1500
			COMMIT -> COMMIT`},
		{"locked copy", inserter, "TABLE log -> SELECT 0", `LOCK item; CREATE TABLE copy AS TABLE item -> SELECT 1501
			DROP TABLE item CASCADE; COMMIT -> COMMIT`},
		{"query after a rewrite", inserter, reading,
			"ALTER TABLE item ALTER a TYPE bigint; TABLE item; COMMIT -> 40001"},
		{"USING", inserter, backfill, "ALTER TABLE item ALTER a TYPE text USING b; COMMIT -> 40001"},
		{"DROP is a write", "TABLE log; " + inserter, reading, "DROP TABLE log; COMMIT -> 40001"},
		{"view swap", inserter, copying, "CREATE OR REPLACE VIEW shown AS TABLE copy; COMMIT -> 40001"},
		{"domain", inserter, reading, "ALTER DOMAIN d ADD CHECK (value > 0); COMMIT -> 40001"},
		{"same view", inserter, copying, "DROP VIEW shown; CREATE VIEW shown AS TABLE item; END -> COMMIT"},
		{"schema swap", inserter, copying, "ALTER SCHEMA public RENAME TO retired; COMMIT -> 40001"},
		{"dropped index", "SELECT FROM log WHERE code = 1; " + inserter, reading,
			"ALTER TABLE log DROP CONSTRAINT log_code_key; INSERT INTO log VALUES (1, 1); COMMIT -> 40001"},
		{"new child", "TABLE log; " + inserter, reading,
			"CREATE TABLE more () INHERITS (log); INSERT INTO more VALUES (1); COMMIT -> 40001"},
		{"empty child", "TABLE log; " + inserter, reading, "CREATE TABLE more () INHERITS (log); COMMIT -> COMMIT"},
		{"child of another session", "TABLE log; CREATE TABLE more () INHERITS (log); " + inserter, copying,
			"INSERT INTO more VALUES (1); COMMIT -> 40001"},
		{"reused name", "TABLE log; " + inserter, copying,
			"ALTER TABLE log RENAME TO old; ALTER TABLE copy RENAME TO log; COMMIT -> 40001"},
		{"reused key", "DELETE FROM item WHERE id = 1 -> DELETE 1", reading,
			"ALTER TABLE log ADD c int; INSERT INTO item VALUES (1) -> 40001"},
		{"write skew", "TABLE log; " + inserter, copying, "INSERT INTO log VALUES (1); COMMIT -> 40001"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := startVirtualNode(t)
				migration, other := n.Connect(t, ""), n.Connect(t, "")
				sqltest.Script(t, migration, `CREATE TABLE item (id serial PRIMARY KEY, a int, b int) -> CREATE TABLE
					CREATE TABLE log (id int PRIMARY KEY, code int UNIQUE) -> CREATE TABLE
					CREATE TEMPORARY TABLE kept (a int) -> CREATE TABLE
					INSERT INTO item (a, b) SELECT generate_series(1, 1500), 0 -> INSERT 0 1500
					CREATE VIEW shown AS SELECT id FROM item; CREATE DOMAIN d int -> CREATE DOMAIN
					BEGIN -> BEGIN`)
				for line := range strings.Lines(c.first) {
					sqltest.Script(t, migration, line)
					sqltest.Script(t, other, c.traffic)
				}
				time.Sleep(5 * time.Second) // The ranges close the snapshot's timestamp.
				sqltest.Script(t, migration, c.rest)
				sqltest.Script(t, migration, "ROLLBACK; SELECT count(*) FROM cairn.check() -> (0)")
			})
		})
	}
}

// TestReadsAfterBackdating checks that a transaction that has seen a writer also sees the migration before that, even
// if the migration commits later.
func TestReadsAfterBackdating(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startVirtualNode(t)
		migration, early, late := n.Connect(t, ""), n.Connect(t, ""), n.Connect(t, "")
		sqltest.Script(t, late, "CREATE TABLE item (a int); CREATE TABLE log (a int) -> CREATE TABLE")
		sqltest.Script(t, early, "BEGIN; TABLE item -> SELECT 0")
		sqltest.Script(t, migration, "BEGIN; INSERT INTO log SELECT count(*) FROM item -> INSERT 0 1")
		sqltest.Script(t, late, "INSERT INTO item VALUES (1) -> INSERT 0 1\nBEGIN; TABLE item -> (1)")
		time.Sleep(5 * time.Second)
		sqltest.Script(t, migration, "CREATE TABLE other (); COMMIT -> COMMIT")
		sqltest.Script(t, late, "TABLE log -> (0)")
		sqltest.Script(t, early, "TABLE log -> SELECT 0")
	})
}

// TestRefreshAtNamedLevel checks that a refresh commits beside a writer, unless that has read the view.
func TestRefreshAtNamedLevel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startVirtualNode(t)
		a, b := n.Connect(t, ""), n.Connect(t, "")
		sqltest.Script(t, a, `CREATE TABLE item (a int) -> CREATE TABLE
			CREATE MATERIALIZED VIEW v AS SELECT count(*) FROM item -> SELECT 1
			CREATE UNIQUE INDEX ON v (count) -> CREATE INDEX`)
		for source, want := range map[string]string{"SELECT 1": "COMMIT", "TABLE v": "40001"} {
			sqltest.Rows(t, a, "BEGIN ISOLATION LEVEL SERIALIZABLE; REFRESH MATERIALIZED VIEW CONCURRENTLY v")
			sqltest.Script(t, b, "INSERT INTO item "+source+" -> INSERT 0 1")
			sqltest.Script(t, a, "COMMIT -> "+want)
		}
	})
}

// sumStep adds to the sum of a table, or has read it.
type sumStep struct {
	table, value int
	isRead       bool
}

// hasSerialOrder reports whether some order of the transactions explains their reads.
func hasSerialOrder(sums [3]int, transactions [][]sumStep) bool {
	for i, steps := range transactions {
		after, explained := sums, true
		for _, s := range steps {
			if s.isRead {
				explained = explained && after[s.table] == s.value
			} else {
				after[s.table] += s.value
			}
		}
		if explained && hasSerialOrder(after, slices.Delete(slices.Clone(transactions), i, i+1)) {
			return true
		}
	}
	return len(transactions) == 0
}

// TestBackdatingIsSerializable interleaves random transactions, some of which have DDL and can thus be backdated.
func TestBackdatingIsSerializable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, random := startVirtualNode(t), rand.New(rand.NewPCG(1, 2))
		sessions := []*pgx.Conn{n.Connect(t, ""), n.Connect(t, ""), n.Connect(t, "")}
		sqltest.Script(t, sessions[0],
			"CREATE TABLE t0 (v int); CREATE TABLE t1 (v int); CREATE TABLE t2 (v int) -> CREATE TABLE")
		for round := range 200 {
			sqltest.Script(t, sessions[0], "DELETE FROM t0; DELETE FROM t1; DELETE FROM t2; SELECT 1 -> (1)")
			turns := slices.Repeat([]int{0, 1, 2}, 4)
			random.Shuffle(len(turns), func(i, j int) { turns[i], turns[j] = turns[j], turns[i] })
			if round%2 == 0 { // One transaction makes its later steps after the others have ended.
				first := slices.Index(turns, 2) + 1
				slices.SortStableFunc(turns[first:], func(a, b int) int { return a/2 - b/2 })
			}
			steps, history := make([][]sumStep, len(sessions)), ""
			var isFailed [3]bool
			for i, who := range turns {
				s := sumStep{table: random.IntN(3), value: 1 << i, isRead: random.IntN(2) == 0}
				statement := fmt.Sprintf("INSERT INTO t%d VALUES (%d)", s.table, s.value)
				if s.isRead {
					statement = fmt.Sprintf("SELECT coalesce(sum(v), 0) FROM t%d", s.table)
				}
				isLast := !slices.Contains(turns[i+1:], who)
				switch {
				case isLast:
					statement = "COMMIT"
				case len(steps[who]) == 0:
					statement = "BEGIN; " + statement
				case random.IntN(3) == 0:
					statement = fmt.Sprintf("DROP TABLE IF EXISTS own%d; CREATE TABLE own%[1]d (); %s", who, statement)
				}
				results, err := sessions[who].PgConn().Exec(t.Context(), statement).ReadAll()
				switch {
				case err != nil:
					if !isFailed[who] && !strings.Contains(err.Error(), "40001") {
						t.Fatal(err)
					}
					isFailed[who], steps[who] = true, nil
				case !isLast:
					if s.isRead {
						s.value, _ = strconv.Atoi(string(results[len(results)-1].Rows[0][0]))
					}
					steps[who] = append(steps[who], s)
				}
				history += fmt.Sprintf("\n%d: %s -> %d %v", who, statement, s.value, err)
			}
			if !hasSerialOrder([3]int{}, steps) {
				t.Fatalf("round %d is not serializable:%s", round, history)
			}
		}
	})
}
