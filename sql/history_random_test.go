package sql_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
)

// TestRandomHistory changes the rows and the definition of a table at random, and copies it after each transaction.
// Queries of the table at earlier times must equal those of the copies, and its changes must lead from copy to copy.
func TestRandomHistory(t *testing.T) {
	tier.Integration(t)
	for _, seed := range tier.Seeds(t, tier.Pick[uint64](3, 3, 300)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			g := &historyGenerator{timeline: newTimeline(t), Rand: rand.New(rand.NewPCG(seed, 50))}
			g.create(int(seed % 3))
			for range 25 {
				g.change()
				g.run("SET debug_parallel_query = " + g.pick("on", "off"))
				g.compareQueries()
				g.compareChanges()
			}
		})
	}
}

// historyGenerator works on the table t. The table copy_i has its rows at times[i].
type historyGenerator struct {
	*timeline
	*rand.Rand
	times []string
}

func (g *historyGenerator) pick(choices ...string) string {
	text := choices[g.IntN(len(choices))]
	for strings.Contains(text, "#") {
		text = strings.Replace(text, "#", fmt.Sprint(g.IntN(60)), 1)
	}
	return text
}

func (g *historyGenerator) create(kind int) {
	g.run(`CREATE TYPE mood AS ENUM ('a', 'b', 'c'); CREATE TYPE pair AS (x int, y text)
		CREATE TABLE t (id int, v int, m mood, p pair, tags int[], body text, extra int` + []string{
		", PRIMARY KEY (id))",
		"); CREATE TABLE part () INHERITS (t)",
		", PRIMARY KEY (id)) PARTITION BY RANGE (id); CREATE TABLE rest PARTITION OF t DEFAULT;" +
			"CREATE TABLE part PARTITION OF t FOR VALUES FROM (0) TO (30)",
	}[kind])
}

func (g *historyGenerator) condition() string {
	return g.pick("id = #", "id BETWEEN # AND #", "id % 3 = # % 3", "v = #", "v + 1 < #", "m = 'b'", "(p).x > #",
		"tags @> ARRAY[# % 5]", "id IN (#, #, #)", "true")
}

func (g *historyGenerator) write() string {
	insert := "INSERT INTO " + g.pick("t", "t", "t", "part") + ` (id, v, m, p, tags, body)
		SELECT i, (i + #) % 40, (enum_range(NULL::mood))[1 + i % 4],
			jsonb_populate_record(NULL::pair, jsonb_build_object('x', i, 'y', '#')), ARRAY[i % 5],
			repeat(md5(i || '#'), i % 3 * 60)
		FROM generate_series(# / 4, 15 + #, 2) i ON CONFLICT DO NOTHING`
	where := " WHERE " + g.condition()
	return g.pick(insert, insert, insert, "DELETE FROM t"+where, "UPDATE t SET v = #"+where,
		"UPDATE t SET body = body || '#'"+where, "UPDATE t SET id = 100 - id"+where)
}

func (g *historyGenerator) alter() string {
	return g.pick("TRUNCATE t", "TRUNCATE part", "ALTER TABLE t DROP extra", "ALTER TABLE t ADD extra int DEFAULT #",
		"ALTER TABLE t ADD r# float8 DEFAULT random()", "ALTER TABLE t RENAME extra TO e#",
		"ALTER TABLE t ALTER v TYPE int8 USING v + id % 2", "ALTER TABLE t ALTER v TYPE int4",
		"ALTER TABLE t ALTER id TYPE int8", "CREATE INDEX i ON t (v)", "CREATE INDEX ON t ((v + 1)) WHERE m = 'b'",
		"CREATE INDEX ON t (m, p)", "CREATE INDEX ON t USING gin (tags)", "DROP INDEX i", "ANALYZE t",
		"ALTER TYPE mood ADD VALUE 'n#' BEFORE 'b'", "ALTER TYPE mood RENAME VALUE 'a' TO 'z'",
		"ALTER TYPE pair DROP ATTRIBUTE y", "ALTER TYPE pair ADD ATTRIBUTE y int",
		"ALTER TABLE t DETACH PARTITION part", "ALTER TABLE t ATTACH PARTITION part FOR VALUES FROM (0) TO (30)",
		"ALTER TABLE part NO INHERIT t", "ALTER TABLE part INHERIT t")
}

// change runs a transaction, which may be invalid for the table's present state, and copies the table.
func (g *historyGenerator) change() {
	text := g.pick(g.write(), g.write(), g.alter(), g.alter(), g.alter()+";"+g.write(), g.write()+";"+g.alter())
	if g.IntN(15) == 0 {
		var rows strings.Builder
		for i := range 40 {
			fmt.Fprintf(&rows, "%d\t%s\n", i, strings.Repeat("x", 150*i))
		}
		text = "TRUNCATE t; COPY t (id, body) FROM STDIN"
		if _, err := g.c.PgConn().CopyFrom(g.t.Context(), strings.NewReader(rows.String()), text); err != nil {
			g.t.Fatal(err)
		}
	} else {
		text += " -> " + sqltest.Run(g.t, g.c, text)
	}
	g.t.Log(len(g.times), strings.Join(strings.Fields(text), " "))
	g.run(fmt.Sprintf("CREATE TABLE copy_%d AS TABLE t", len(g.times)))
	g.times = append(g.times, g.now())
}

// same checks that two statements return the same rows. It undoes their writes.
func (g *historyGenerator) same(statement, oracle string) {
	var results [2]string
	level := g.pick("SERIALIZABLE", "READ COMMITTED")
	for i, text := range []string{statement, oracle} {
		results[i] = g.rows("BEGIN ISOLATION LEVEL " + level + "; WITH q AS (" + text +
			") SELECT left(q::text, 60), md5(q::text) FROM q ORDER BY 1, 2")
		g.run("ROLLBACK")
	}
	if results[0] != results[1] {
		g.t.Fatalf("%s\n%s\ndiffers from\n%s\n%s", statement, results[0], oracle, results[1])
	}
}

func (g *historyGenerator) compareQueries() {
	for range 3 {
		i, j, where := g.IntN(len(g.times)), g.IntN(len(g.times)), " WHERE "+g.condition()
		text := g.pick("SELECT * FROM $a a"+where, "SELECT to_jsonb(a) FROM $a a"+where,
			"SELECT m, count(*), max(v) FROM $a a"+where+" GROUP BY m", "SELECT v FROM $a a ORDER BY v LIMIT 3",
			"SELECT a.*, b.* FROM (SELECT * FROM $a a"+where+") a "+g.pick("", "LEFT", "FULL")+" JOIN $b b USING ("+
				g.pick("id", "id, m", "v", "p")+")",
			"SELECT id FROM t WHERE NOT EXISTS (SELECT FROM $a a WHERE a.id = t.id AND a.v = t.v)",
			"SELECT id, body FROM $a a EXCEPT ALL SELECT id, body FROM t",
			"DELETE FROM t USING $a a WHERE a.id = t.id AND a.v < # RETURNING t.id",
			"UPDATE t SET body = (SELECT max(body) FROM $a a WHERE a.id = t.id)"+where+" RETURNING id, body",
			"INSERT INTO t (id, m, p, body) SELECT id, m, p, body FROM $a a"+where+
				" ON CONFLICT DO NOTHING RETURNING id, m, p, body")
		g.same(strings.NewReplacer("$a", "t PAST "+g.times[i], "$b", "t AS OF SYSTEM TIME "+g.times[j]).Replace(text),
			strings.NewReplacer("$a", fmt.Sprint("copy_", i), "$b", fmt.Sprint("copy_", j)).Replace(text))
	}
}

// compareChanges checks that a copy with the new rows equals a later one with the old rows. The list may extend beyond
// the two, so that the commit times must be right.
func (g *historyGenerator) compareChanges() {
	j := g.IntN(len(g.times))
	i := g.IntN(j + 1)
	changes := fmt.Sprintf("cairn.row_changes('t', %s%s) WHERE commit_time > %s AND commit_time <= %s",
		g.pick(g.times[i], g.times[0]), g.pick("", ", "+g.times[j]), g.times[i], g.times[j])
	const columns = "id, v, m, p, tags, body"
	const side = "SELECT " + columns + " FROM copy_%d UNION ALL " +
		"SELECT " + columns + " FROM (SELECT (%s).* FROM %s AND operation <> '%s') c"
	g.same(fmt.Sprintf(side, i, "new", changes, "DELETE"), fmt.Sprintf(side, j, "old", changes, "INSERT"))
}
