//go:build integration

package views

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
)

var rounds = flag.Int("rounds", 4, "number of rounds, each with its own views")

// randomTables have the same columns. They differ in their keys, and changes of a spread to the others.
const randomTables = `
CREATE TABLE a (k int PRIMARY KEY, x int, y int, n numeric, s text);
CREATE TABLE b (k int UNIQUE, x int REFERENCES a ON DELETE CASCADE ON UPDATE CASCADE, y int, n numeric, s text);
CREATE TABLE c (k int, x int, y int, n numeric, s text);
CREATE INDEX ON b (x); CREATE INDEX ON c (y);
CREATE FUNCTION follow() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
    UPDATE c SET y = NEW.y, n = NEW.n WHERE k = NEW.k;
    RETURN NEW;
END $$;
CREATE TRIGGER early BEFORE UPDATE ON a FOR EACH ROW WHEN (NEW.k % 4 = 0) EXECUTE FUNCTION follow();
CREATE TRIGGER late AFTER INSERT ON a FOR EACH ROW WHEN (NEW.k % 4 = 1) EXECUTE FUNCTION follow()`

type generator struct{ *rand.Rand }

func (g generator) pick(choices ...string) string { return choices[g.IntN(len(choices))] }

// list joins between least and most results of item.
func (g generator) list(least, most int, separator string, item func() string) string {
	items := make([]string, least+g.IntN(most-least+1))
	for i := range items {
		items[i] = item()
	}
	return strings.Join(items, separator)
}

func (g generator) table() string { return g.pick("a", "b", "c") }

// query returns a query that an incremental view can have.
func (g generator) query() string {
	from, tables := g.table()+" t0", 1
	alias := func() string { return fmt.Sprint("t", g.IntN(tables)) }
	integer := func() string { return alias() + "." + g.pick("k", "x", "y") }
	for range g.IntN(3) {
		from += fmt.Sprintf(" JOIN %s t%d ON t%[2]d.%s %s %s", g.table(), tables, g.pick("k", "x", "y"),
			g.pick("=", "=", "=", "<", "IS NOT DISTINCT FROM"), integer())
		tables++
	}
	condition := func() string {
		return g.pick(integer()+" > 2", integer()+" IS NULL", integer()+" <> "+integer(), alias()+".s < 'c'")
	}
	// Numerics that are equal and yet distinguishable are left out, because the query may return any of them.
	value := func() string {
		return g.pick(integer(), integer(), integer()+" % 2", alias()+".s", "trim_scale("+alias()+".n)",
			integer()+" + "+integer(), "coalesce(upper("+alias()+".s), '')")
	}
	if g.IntN(2) == 0 {
		from += " WHERE " + g.list(1, 2, g.pick(" AND ", " OR "), condition)
	}
	aggregate := func() string {
		number := g.pick(integer(), integer()+"::int8", alias()+".n", alias()+".n * "+integer())
		call := g.pick("count(*)", "count("+value()+")", "sum("+number+")", "avg("+number+")", "min("+value()+")",
			"max("+value()+")")
		return call + g.pick("", "", "", " FILTER (WHERE "+condition()+")")
	}
	var targets, groups []string
	kind := g.IntN(4)
	if kind == 0 {
		targets = []string{value(), g.pick(value(), alias()+".n")}
	} else {
		for range kind - 1 {
			groups = append(groups, value())
			if g.IntN(5) > 0 {
				targets = append(targets, groups[len(groups)-1])
			}
		}
		for range 1 + g.IntN(4) {
			targets = append(targets, g.pick(aggregate(), aggregate(), aggregate(), "count(*) + sum("+integer()+")"))
		}
	}
	for i := range targets {
		targets[i] += fmt.Sprint(" AS c", i)
	}
	if len(groups) > 0 {
		from += " GROUP BY " + strings.Join(groups, ", ") + g.pick("", "", " HAVING count(*) > 1")
	}
	return "SELECT " + strings.Join(targets, ", ") + " FROM " + from
}

func (g generator) integer() string { return g.pick("0", "1", "2", "3", "4", "5", "6", "7", "NULL") }

func (g generator) number() string {
	return g.pick("1", "1.0", "-2.50", "0.001", "1e30", "0", "7", "NULL",
		g.pick("'NaN'", "'Infinity'", "'-Infinity'", "3"))
}

func (g generator) text() string { return g.pick("'a'", "'A'", "'b'", "'d'", "''", "NULL") }

// change returns a statement that changes a table.
func (g generator) change(table string) string {
	where := " WHERE " + g.pick("k", "x", "y") + g.pick(" = ", " = ", " > ") + g.integer()
	switch g.IntN(7) {
	case 0:
		return "DELETE FROM " + table + where
	case 1, 2, 3:
		return "UPDATE " + table + " SET " + g.pick("k = k + 8", "k = k % 8", "x = "+g.integer(), "y = x, x = y",
			"y = "+g.integer(), "n = "+g.number(), "s = "+g.text(), "s = s") + where
	}
	rows := g.list(1, 3, ", ", func() string {
		return fmt.Sprintf("(%d, %s, %s, %s, %s)", g.IntN(10), g.integer(), g.integer(), g.number(), g.text())
	})
	conflict := g.pick(" ON CONFLICT DO NOTHING", " ON CONFLICT (k) DO UPDATE SET y = excluded.y, n = excluded.n")
	if table == "c" {
		conflict = ""
	}
	return "INSERT INTO " + table + " VALUES " + rows + conflict
}

func (g generator) statement(inBlock bool) string {
	switch n := g.IntN(60); {
	case n == 0:
		return g.pick("TRUNCATE b", "TRUNCATE c", "ALTER TABLE c ADD r float8 DEFAULT random(); ALTER TABLE c DROP r",
			"REFRESH MATERIALIZED VIEW v0", "ANALYZE")
	case n < 8 && inBlock:
		return g.pick("COMMIT", "COMMIT", "ROLLBACK", "SAVEPOINT s", "ROLLBACK TO s")
	case n < 4:
		return "BEGIN ISOLATION LEVEL " + g.pick(levels...) + "; SAVEPOINT s"
	case n < 20:
		return fmt.Sprintf("WITH w AS (%s) %s", g.change(g.table()), g.change(g.table()))
	}
	return g.change(g.table())
}

// expectedErrors are the violations of constraints, and changes of one row by two parts of a statement.
var expectedErrors = []string{"23502", "23503", "23505", "21000", "27000"}

func TestRandom(t *testing.T) {
	seed := tier.Seed(t)
	t.Parallel()
	c := start(t).Connect(t, "")
	for round := range uint64(*rounds) {
		g := generator{rand.New(rand.NewPCG(seed+round, 0))}
		run(t, c, "ROLLBACK; DROP SCHEMA public CASCADE; CREATE SCHEMA public; %s", randomTables)
		var queries, history []string
		for step := range 100 {
			if step%5 == 0 && len(queries) < 8 && c.PgConn().TxStatus() == 'I' {
				name := fmt.Sprint("v", len(queries))
				queries = append(queries, g.query())
				create(t, c, name, queries[len(queries)-1])
				sqltest.Run(t, c, "CREATE INDEX ON "+name+g.pick(" (c0)", " (c1 DESC)")) // This may be refused.
			}
			statement := g.statement(c.PgConn().TxStatus() != 'I')
			outcome := sqltest.Run(t, c, statement)
			history = append(history, statement+"; -- "+outcome)
			if outcome[0] < 'A' && !slices.Contains(expectedErrors, outcome) {
				t.Errorf("unexpected error %s", outcome)
			} else if c.PgConn().TxStatus() == 'E' {
				run(t, c, "ROLLBACK TO s")
			}
			for i := 0; i < len(queries) && step%4 == 3; i++ {
				compare(t, c, fmt.Sprint("v", i), queries[i])
			}
			if t.Failed() {
				t.Fatalf("with CAIRN_SEED=%d after\n%s", seed+round, strings.Join(history, "\n"))
			}
		}
		sqltest.Script(t, c, "COMMIT -> COMMIT\nSELECT * FROM cairn.check() -> ()")
	}
}
