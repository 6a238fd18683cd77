package sql_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// failing are expressions over the table amount that fail only for its last row. None of them is NULL.
var failing = []string{
	"v::int", "n * 100", "n::numeric(5,2)", "wide::numeric(5,2)", "wide::float8", "big::oid", "n / -1", "f / 0.001",
	"f * f", "'a' ~ ANY (list)", "ARRAY[list, '{a}']", "j ->> 'a'", "day::timestamp", "n::positive",
	"'1' IN (SELECT jsonb_array_elements_text(jb))", "EXISTS (SELECT FROM jsonb_array_elements(jb))",
	"EXISTS (SELECT FROM generate_series(1, 2) LIMIT n)",
}

// startAmounts makes the table amount, and purchases that refer to all but its last row. Their statistics are outdated.
func startAmounts(t *testing.T) *pgx.Conn {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE DOMAIN positive AS int CHECK (VALUE > 0);
		CREATE TABLE amount (id int PRIMARY KEY, k int, v text, n int, wide numeric, big bigint, f float8, list text[],
			j json, jb jsonb, day date);
		CREATE TABLE purchase (id int PRIMARY KEY, batch int, amount int, note text) WITH (autovacuum_enabled = off);
		INSERT INTO amount SELECT i, i, 1, 1, 1, 1, 1, '{a}', '{"a": 1}', '[1]', '2026-01-01'
			FROM generate_series(1, 2999) i;
		INSERT INTO amount VALUES (3000, 3000, 'n/a', -2147483648, 1e400, 1e15, 1e308, '{(,a}', '{"a": "\u0000"}', '1',
			'5000000-01-01');
		INSERT INTO purchase SELECT i, i, 1 FROM generate_series(1, 3000) i; CREATE INDEX ON purchase (batch); ANALYZE;
		INSERT INTO purchase SELECT i, i % 4, 1 + i % 2999 FROM generate_series(3001, 9000) i`)
	return c
}

// Only another plan would test a condition for the row that no purchase refers to.
func TestCorrectionsDoNotFail(t *testing.T) {
	c := startAmounts(t)
	sqltest.Rows(t, c, "SET statement_timeout = '1min'")
	conditions := []string{"1 IN (SELECT generate_series(big, 1, -1))"} // It would not end.
	for _, e := range failing {
		conditions = append(conditions, "("+e+") IS NOT NULL")
	}
	for _, start := range []string{
		"SELECT count(*) FROM purchase,", "SELECT purchase.id FROM purchase,", "SELECT random() FROM purchase,",
		"UPDATE purchase SET note = v FROM",
	} {
		for _, condition := range conditions {
			for _, batch := range []int{1, 1, 1, 2, 3, 100} {
				const format = "%s amount WHERE amount.id = amount AND batch = %d AND %s"
				sqltest.Rows(t, c, fmt.Sprintf(format, start, batch, condition))
			}
		}
	}
}

// An abandoned plan would have checked some values twice.
func TestCorrectionsDoNotRepeatDomainChecks(t *testing.T) {
	c := startAmounts(t)
	sqltest.Rows(t, c, "CREATE SEQUENCE s; CREATE DOMAIN counted AS int CHECK (nextval('s') > 0)")
	for range 5 {
		sqltest.Script(t, c, "SELECT setval('s', 1) -> (1)")
		sqltest.Rows(t, c, `SELECT count(*) FROM purchase p, amount a
			WHERE a.id = amount AND batch = 1 AND a.id::counted > 0 AND v::int > 0`)
		sqltest.Script(t, c, "SELECT currval('s') -> (1502)")
	}
}

func TestBranchesKeepSubqueriesFromFailing(t *testing.T) {
	c := startAmounts(t)
	sqltest.Rows(t, c, `CREATE TABLE wanted AS SELECT i id, i < 3000 ok FROM generate_series(2991, 3000) i;
		ANALYZE wanted; INSERT INTO amount (id, k, f) VALUES (3001, 3000, 1e308)`)
	subqueries := []string{"(SELECT sum(f) FROM amount WHERE k = w.id) > 0"}
	for _, e := range failing {
		for _, form := range []string{
			"(SELECT § FROM amount WHERE k = w.id) IS NOT NULL",
			"(SELECT count(§) FROM amount WHERE k = w.id) > 0",
			"(SELECT count(*) FROM amount WHERE k = w.id AND (§)::text <> '') > 0",
			"EXISTS (SELECT FROM amount WHERE k = w.id AND (§)::text <> '')",
			"ARRAY(SELECT (§) IS NULL FROM amount WHERE k = w.id) = '{f}'",
			"false IN (SELECT (§) IS NULL FROM amount WHERE k = w.id)",
		} {
			subqueries = append(subqueries, strings.Replace(form, "§", e, 1))
		}
	}
	for _, branch := range []string{"CASE WHEN ok THEN %s END", "nullif(NOT ok OR %s, NOT ok)", "ok AND %s"} {
		for _, subquery := range subqueries {
			query := "SELECT count(*) FILTER (WHERE " + fmt.Sprintf(branch, subquery) + ") FROM wanted w"
			if got := sqltest.Rows(t, c, query); got != "9" {
				t.Errorf("%s returns %s", query, got)
			}
		}
	}
}

func TestExistsThatMayFailIsHashed(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE a AS SELECT i id, nullif(i, 5) k, i::text s FROM generate_series(1, 300) i;
		CREATE TABLE b AS SELECT nullif(2 * i, 8)::int8 k, (2 * i)::text s FROM generate_series(1, 300) i;
		CREATE INDEX ON a (id); ANALYZE`)
	for _, correlation := range []string{"b.k = a.k", "a.k + 0 = b.k + 0", "b.k = a.k AND a.s = b.s"} {
		for _, branch := range []string{"%s", "id = 0 OR %s", "CASE WHEN id > 0 THEN %s END"} {
			exists := fmt.Sprintf(branch, "EXISTS (SELECT FROM b WHERE "+correlation+" AND b.s::int > 2)")
			query := "SELECT count(e), count(*) FILTER (WHERE e) FROM (SELECT " + exists + " e FROM a OFFSET 0) x"
			var got string
			if read := entriesRead(t, c, func() { got = sqltest.Rows(t, c, query) }); got != "300,148" || read > 1500 {
				t.Errorf("%s returns %s after %d entries", query, got, read)
			}
		}
	}
	sqltest.Script(t, c, `
		SELECT bool_or(EXISTS (SELECT FROM b WHERE b.s ~ 'x' AND b.k = 10 / (a.id - 7))) FROM a -> (f)`)
	sqltest.Rows(t, c, `CREATE FUNCTION unready(int) RETURNS int STABLE LANGUAGE plpgsql
		AS 'BEGIN RAISE object_not_in_prerequisite_state; END'`)
	sqltest.Script(t, c, `
		SELECT bool_or(EXISTS (SELECT FROM b WHERE b.s ~ 'x' AND b.k = unready(a.id))) FROM a -> (f)
		SELECT bool_or(unready(a.id) IN (SELECT k FROM b WHERE b.s ~ 'x')) FROM a -> (f)`)
}

func TestBoundsFailOnlyWhereTheyAreUsed(t *testing.T) {
	c := startAmounts(t)
	sqltest.Rows(t, c, "CREATE TABLE nothing (id int)")
	const bound = "(SELECT id FROM amount WHERE id = $1::int)"
	for i, one := range []struct{ clauses, want string }{
		{"WHERE $1 = 'all' OR id = " + bound, "(3000)"},
		{"WHERE $1 = 'all' OR id > (SELECT id FROM amount WHERE $1 = 'all' OR id = 7)", "(3000)"},
		{"WHERE id > (SELECT max(id) - 5 FROM amount) AND (k > 0 OR id = " + bound + ")", "(5)"},
		{"WHERE id IN (SELECT id FROM amount WHERE $1 = 'all' OR id = " + bound + ")", "(3000)"},
		{"WHERE $1 <> 'all' AND id > " + bound, "(0)"},
		{"JOIN nothing USING (id) WHERE amount.id > " + bound, "(0)"},
		{"WHERE id > " + bound, "22P02"},
		{"WHERE k < 3000 OR id = " + bound, "22P02"},
	} {
		sqltest.Rows(t, c, fmt.Sprintf("PREPARE p%d (text) AS SELECT count(*) FROM amount %s", i, one.clauses))
		for range 2 {
			sqltest.Script(t, c, fmt.Sprintf("EXECUTE p%d ('all') -> %s", i, one.want))
			sqltest.Rows(t, c, fmt.Sprintf("EXECUTE p%d ('7')", i))
		}
	}
}

// The matches lie at the far end of the index, and the scan of the table meets a later one first.
func TestFallbackOfALimitDoesNotFail(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE g (id int PRIMARY KEY, at int, k int);
		INSERT INTO g SELECT i, i * 7919 % 20000, (i * 7919 % 20000 >= 18000)::int FROM generate_series(1, 20000) i;
		CREATE INDEX ON g (at); ANALYZE g; SET debug_parallel_query = on`)
	sqltest.Script(t, c, `
		SELECT at FROM g WHERE k = 1 AND 1000 / (at - 19990) + k <= 1 ORDER BY at LIMIT 2 -> (18000;18001)
		SELECT at FROM g WHERE k = 1 AND 1000 / (at - 18001) + k <= 1 ORDER BY at LIMIT 2 -> 22012`)
}

func TestInnerHedgeIgnoresTheBudgetOfTheOuterOne(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE x (id int PRIMARY KEY, k int); CREATE TABLE y (id int PRIMARY KEY, k int);
		INSERT INTO x SELECT g, CASE WHEN g % 30 = 1 THEN 0 ELSE 2 + g % 40 END FROM generate_series(1, 30000) g;
		INSERT INTO y SELECT g, CASE WHEN g > 29000 THEN 1 ELSE 2 + g % 40 END FROM generate_series(1, 30000) g;
		CREATE INDEX ON x (k); CREATE INDEX ON y (k); ANALYZE`)
	const nested = `SELECT id FROM x WHERE k < 2
		AND (SELECT y.id FROM y WHERE y.k < 2 AND y.k > 1 / x.k ORDER BY y.id LIMIT 1) > 0 ORDER BY id LIMIT 1`
	if got := sqltest.Run(t, c, nested); got != "22012" {
		t.Errorf("nested hedges end with %s", got)
	}
}

func TestHedgeReturnsTheRowsBeforeAnError(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE h (id int PRIMARY KEY, k int, z int); CREATE INDEX ON h (k);
		INSERT INTO h SELECT g, CASE WHEN g <= 6 OR g > 19850 THEN 1 ELSE 2 + g % 40 END, (g <> 3)::int
		FROM generate_series(1, 20000) g; ANALYZE h`)
	sqltest.Script(t, c, `
		SELECT * FROM (SELECT id, 1 / z FROM h WHERE k < 2 ORDER BY id LIMIT 3) s LIMIT 1 -> (1,1)
		SELECT * FROM (SELECT id FROM h WHERE k < 2 AND 1 / z > 0 ORDER BY id LIMIT 3) s LIMIT 2 -> (1;2)
		SELECT id, 1 / z FROM h WHERE k < 2 ORDER BY id LIMIT 3 -> 22012`)
}

// An uncorrelated IN reads its query once, whatever the types.
func TestInIsHashedForAllTypes(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE a AS SELECT nullif(i, 5) k FROM generate_series(1, 300) i;
		CREATE TABLE b AS SELECT nullif(2 * i, 8) k FROM generate_series(1, 300) i; CREATE INDEX ON a (k)`)
	for _, casts := range [][2]string{
		{"int", "int"}, {"int", "int8"}, {"int8", "int2"}, {"int", "numeric"}, {"numeric", "int"}, {"float8", "float8"},
		{"text::varchar", "text"}, {"text::jsonb", "text::jsonb"}, {"text::interval", "text::interval"},
	} {
		query := fmt.Sprintf(`SELECT count(e), count(*) FILTER (WHERE e)
			FROM (SELECT k::%s IN (SELECT k::%s FROM b) e FROM a OFFSET 0) x`, casts[0], casts[1])
		var got string
		if read := entriesRead(t, c, func() { got = sqltest.Rows(t, c, query) }); got != "149,149" || read > 1500 {
			t.Errorf("%s returns %s after %d entries", query, got, read)
		}
	}
}
