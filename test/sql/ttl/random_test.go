//go:build integration

package ttl

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
)

// In a template, {a|b} is a choice, {k} a key, and {live} a time that has not expired.
const schemaTemplate = `
	CREATE TABLE parent (id int PRIMARY KEY);
	CREATE TABLE t (
		id int {PRIMARY KEY|PRIMARY KEY|UNIQUE}, u int, v int, at timestamptz,
		p int REFERENCES parent {|ON DELETE CASCADE|ON DELETE SET NULL|ON DELETE RESTRICT} {|ON UPDATE CASCADE}
	) {partitioning};
	{CREATE INDEX ON t (v)|CREATE INDEX ON t (p, v)|CREATE INDEX ON t USING gin ((ARRAY[u, v]))};
	{|CREATE INDEX ON t (at)|CREATE INDEX ON t (at DESC, v)};
	INSERT INTO parent SELECT generate_series(0, 30)`

var (
	partitioning = `PARTITION BY HASH (id);
		CREATE TABLE even PARTITION OF t FOR VALUES WITH (MODULUS 2, REMAINDER 0);
		CREATE TABLE odd PARTITION OF t FOR VALUES WITH (MODULUS 2, REMAINDER 1)`
	constraints = []string{
		"ALTER TABLE t ADD CONSTRAINT c {UNIQUE (u)|UNIQUE (u) DEFERRABLE|EXCLUDE (u WITH =)|UNIQUE (id, u)}",
		"ALTER TABLE t ADD CONSTRAINT c EXCLUDE USING gist (int4range(u, u + 2) WITH &&)",
		"CREATE UNIQUE INDEX i ON t ((v % 20)) WHERE v > 10",
		"ALTER TABLE t ADD CONSTRAINT k CHECK (v <> {k})",
	}
	statements = []string{
		"INSERT INTO t VALUES {row}",
		"INSERT INTO t VALUES {row}",
		"INSERT INTO t VALUES {row}, {row} {|ON CONFLICT DO NOTHING|ON CONFLICT (id) DO NOTHING} RETURNING id",
		"INSERT INTO t VALUES {row}, {row}, {row} ON CONFLICT (id) DO UPDATE SET {u = excluded.u|at = excluded.at}",
		"INSERT INTO t VALUES {row} ON CONFLICT (u) DO UPDATE SET v = t.v + 1 RETURNING *",
		`MERGE INTO t USING (VALUES ({k})) s (id) ON t.id = s.id WHEN MATCHED THEN {DELETE|UPDATE SET u = {k}}
			WHEN NOT MATCHED THEN INSERT VALUES (s.id, {k}, {k}, {live})`,
		"UPDATE t SET {id|u|v|p} = {k} WHERE id = {k} RETURNING *",
		"UPDATE t SET at = {{live}|{live}|'2000-01-01'} WHERE {id|u|v} = {k}",
		"DELETE FROM t WHERE {id|u|v} = {k} RETURNING *",
		"{DELETE FROM parent|UPDATE parent SET id = id + 100} WHERE id = {k}",
		"INSERT INTO parent SELECT generate_series(0, 30) ON CONFLICT DO NOTHING",
		"SELECT {*|count(*)|min(v), max(at)|id} FROM t WHERE {true|id = {k}|u < {k}|v = {k} OR u = {k}|at < {live}}",
		"SELECT id FROM t WHERE {ARRAY[u, v] @> ARRAY[{k}]|v > {k}} {|FOR UPDATE}",
		"SELECT a.id, b.id FROM t a {|LEFT|FULL} JOIN t b ON a.{u|v} = b.{id|u|v}",
		"SELECT count(*) FROM parent WHERE {|NOT} EXISTS (SELECT FROM t WHERE p = parent.id)",
		"SET enable_{seqscan|hashjoin|mergejoin} = {on|off}",
		"{constraint}",
		"{ALTER TABLE t DROP CONSTRAINT {c|k}|DROP INDEX i|ALTER TABLE t ALTER v TYPE int USING v + 0}",
	}
	innermost = regexp.MustCompile(`\{[^{}]*\}`)
)

// comparison runs statements on a table with a TTL, and on a plain table from which it deletes the rows that an
// explicit filter selects. They are in different schemas.
type comparison struct {
	t           *testing.T
	random      *rand.Rand
	real, model *pgx.Conn
	// days is the TTL. The rows' times are whole days before noon, and half a day from the next cutoff.
	days int
	noon string
	log  []string
}

func (c *comparison) fill(text string) string {
	for innermost.MatchString(text) {
		text = innermost.ReplaceAllStringFunc(text, func(hole string) string {
			switch hole {
			case "{k}":
				return strconv.Itoa(c.random.IntN(30))
			case "{live}":
				return fmt.Sprintf("timestamptz '%s' - interval '%d hours'", c.noon, 24*(c.days-1-c.random.IntN(3)))
			case "{row}":
				return "({k}, {{k}|{k}|NULL}, {k}, {{live}|{live}|{live}|{live}|NULL}, {{k}|NULL})"
			case "{constraint}":
				return constraints[c.random.IntN(len(constraints))]
			case "{partitioning}":
				return []string{"", "", partitioning}[c.random.IntN(3)]
			}
			choices := strings.Split(hole[1:len(hole)-1], "|")
			return choices[c.random.IntN(len(choices))]
		})
	}
	return text
}

// outcome returns the last command tag and the sorted rows, or the SQLSTATE.
func (c *comparison) outcome(conn *pgx.Conn, text string) string {
	results, err := conn.PgConn().Exec(c.t.Context(), text).ReadAll()
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && e.Code != "XX000" && e.Code != "42601" {
		return "error " + e.Code
	} else if err != nil {
		c.t.Fatalf("%s: %v", text, err)
	}
	var rows []string
	last := results[len(results)-1]
	for _, r := range last.Rows {
		rows = append(rows, fmt.Sprintf("%q", r))
	}
	slices.Sort(rows)
	return fmt.Sprint(last.CommandTag, rows)
}

// both runs a statement on both tables, and reports whether it has succeeded.
func (c *comparison) both(text string) bool {
	c.log = append(c.log, text)
	got, want := c.outcome(c.real, text), c.outcome(c.model, text)
	if got != want {
		c.t.Fatalf("%s\ngot  %s\nwant %s", strings.Join(c.log, ";\n"), got, want)
	}
	return !strings.HasPrefix(got, "error")
}

func (c *comparison) filterModel() {
	must(c.t, c.model, fmt.Sprintf("DELETE FROM t WHERE at <= now() - interval '%d hours'", 24*c.days))
}

// setTTL sets the TTL. Shortening it has the effect of time passing.
func (c *comparison) setTTL(days int) {
	c.days = days
	c.log = append(c.log, fmt.Sprintf("ALTER TABLE t SET (ttl = '%d days', ttl_column = at)", days))
	must(c.t, c.real, c.log[len(c.log)-1])
	c.filterModel()
}

func (c *comparison) statement() bool {
	text := c.fill(statements[c.random.IntN(len(statements))])
	succeeded := c.both(text)
	if succeeded && strings.Contains(text, "2000-01-01") {
		c.filterModel()
	}
	return succeeded
}

func (c *comparison) transaction() {
	c.both("BEGIN ISOLATION LEVEL " + levels[c.random.IntN(len(levels))])
	for range 4 {
		if c.both("SAVEPOINT s"); !c.statement() || c.random.IntN(5) == 0 {
			c.both("ROLLBACK TO s")
		}
	}
	c.both(c.fill("{COMMIT|COMMIT|COMMIT|ROLLBACK}"))
}

func TestRandomStatements(t *testing.T) {
	n := startNode(t)
	for _, seed := range tier.Seeds(t, tier.Pick[uint64](2, 2, 6)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			c := &comparison{
				t: t, random: rand.New(rand.NewPCG(seed, 0)),
				real: n.Connect(t, "&search_path=with_ttl"), model: n.Connect(t, "&search_path=model"),
			}
			must(t, c.real, "DROP SCHEMA IF EXISTS with_ttl, model CASCADE")
			must(t, c.real, "CREATE SCHEMA with_ttl; CREATE SCHEMA model")
			c.noon = sqltest.Rows(t, c.real, "SELECT now() - interval '12 hours'")
			if !c.both(c.fill(schemaTemplate)) {
				t.Fatal("the schema is invalid:", c.log)
			}
			c.both(c.fill("{constraint}"))
			for c.setTTL(1000); len(c.log) < 400; {
				switch choice := c.random.IntN(100); {
				case choice == 0:
					c.setTTL(c.days + 2)
				case choice < 8:
					c.setTTL(c.days - 1)
					sqltest.Script(t, c.real, "SELECT * FROM cairn.check() -> ()")
				case choice < 16:
					c.transaction()
				default:
					c.statement()
				}
			}
			c.both("TABLE t")
			sqltest.Script(t, c.real, "SELECT * FROM cairn.check() -> ()")
		})
	}
}
