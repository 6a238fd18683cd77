package sql_test

import (
	"fmt"
	"math"
	"runtime"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
)

// dimension is a way in which a statement or a session can be large. In setup and work, {n} stands for the size, and
// {separator|text} for n copies of the text, in which # is the number of the copy.
type dimension struct {
	name        string
	n           int
	setup, work string
}

const keyed = "CREATE TABLE t (k int PRIMARY KEY, v int, s text);"

func loop(body string) string {
	return "DO $$ BEGIN FOR i IN 1..{n} LOOP " + body + " END LOOP; END $$"
}

var dimensions = []dimension{
	{"text length", 100, "", "SELECT 1 WHERE { OR |'é#' = 'x' || #::text}"},
	{"statements in a text", 50, "", "{;|SELECT #::text}"},
	{"rows of VALUES", 200, keyed, "INSERT INTO t VALUES {,|(#, #.5, 'é#')}"},
	{"rows of VALUES with expressions", 100, keyed, "INSERT INTO t VALUES {,|(# + 1, abs(#), lower('É#'))}"},
	{"elements of IN", 200, keyed, "SELECT * FROM t WHERE k IN ({,|#}) AND v NOT IN ({,|#})"},
	{"elements of an array", 200, keyed, "SELECT * FROM t WHERE k = ANY (ARRAY[{,|#}])"},
	{"arms of OR", 50, keyed, "SELECT * FROM t WHERE { OR |k = # AND v = #}"},
	{"arms of CASE", 50, keyed + "INSERT INTO t VALUES (1)", "UPDATE t SET v = CASE { |WHEN k = # THEN #} END"},
	{"arms of UNION ALL", 20, keyed, "{ UNION ALL |SELECT v FROM t WHERE k = #}"},
	{"common table expressions", 20, keyed, "WITH {,|c# AS (SELECT # AS a)} { UNION ALL |TABLE c#}"},
	{"columns", 25, "", "CREATE TABLE t ({,|c# int}); INSERT INTO t VALUES ({,|#}); UPDATE t SET {,|c# = 0}; TABLE t"},
	// The search for a join order is cubic up to 24 relations, so the smaller statement has that many.
	{"joins", 24, "CREATE TABLE t (a int, b int, c int, d int, e int, f int, g int, h int, i int, j int, k int, v int)",
		"SELECT t.v FROM t { |LEFT JOIN t t# ON t#.v = t.k + #}"},
	{"partitions", 8, "CREATE TABLE t (k int, v int) PARTITION BY LIST (k);" +
		"{;|CREATE TABLE t# PARTITION OF t FOR VALUES IN (#)}",
		"INSERT INTO t SELECT generate_series(1, {n}); UPDATE t SET v = 1; SELECT count(*) FROM t"},
	{"indexes", 5, keyed + "{;|CREATE INDEX ON t ((v + #))}",
		"INSERT INTO t VALUES (1, 1); UPDATE t SET v = 2 WHERE v + 1 = 2; DELETE FROM t"},
	{"nested savepoints", 50, keyed, "BEGIN; {;|SAVEPOINT s#; INSERT INTO t VALUES (#)}; ROLLBACK TO s1; COMMIT"},
	{"rollbacks", 100, keyed, loop("INSERT INTO t VALUES (i); " +
		"BEGIN INSERT INTO t VALUES (-i); RAISE 'no'; EXCEPTION WHEN OTHERS THEN END;")},
	{"row locks", 100, keyed + "INSERT INTO t SELECT generate_series(1, {n})",
		loop("PERFORM FROM t WHERE k = i FOR UPDATE;")},
	{"row locks of one statement", 1000, keyed + "INSERT INTO t SELECT generate_series(1, {n})",
		"SELECT FROM t FOR UPDATE"},
	{"advisory locks", 30, "", loop("PERFORM pg_advisory_xact_lock(i);")},
	{"loop iterations", 100, "CREATE TABLE t (k serial PRIMARY KEY)", loop("INSERT INTO t DEFAULT VALUES;")},
	{"own earlier writes", 100, keyed, loop("INSERT INTO t VALUES (i); PERFORM FROM t WHERE k > i - 3 LIMIT 2;")},
	{"own writes of one row", 100, keyed + "INSERT INTO t VALUES (0, 0)",
		loop("UPDATE t SET v = i WHERE k = 0;") + "; INSERT INTO t VALUES (1, 1, repeat('x', 9000000))"},
	{"rows of an upsert", 100, keyed + "CREATE FUNCTION f(int) RETURNS bool LANGUAGE plpgsql AS " +
		"'BEGIN RETURN EXISTS (SELECT FROM t WHERE k = $1); END'; ALTER TABLE t ADD CHECK (f(k) IS NOT NULL)",
		"INSERT INTO t SELECT generate_series(1, {n}) ON CONFLICT DO NOTHING"},
	{"value size", 200_000, keyed, "INSERT INTO t VALUES (1, 1, repeat('x', {n})); SELECT md5(s) FROM t"},
}

// expand returns the setup or the work of a dimension for a size.
func expand(text string, n int) string {
	before, rest, found := strings.Cut(text, "{")
	if !found {
		return text
	}
	field, after, _ := strings.Cut(rest, "}")
	expanded := fmt.Sprint(n)
	if separator, element, isList := strings.Cut(field, "|"); isList {
		elements := make([]string, n)
		for i := range elements {
			elements[i] = strings.ReplaceAll(element, "#", fmt.Sprint(i+1))
		}
		expanded = strings.Join(elements, separator)
	}
	return before + expanded + expand(after, n)
}

// allocated returns the objects and the bytes that the process allocates during a call.
func allocated(f func()) (objects, bytes float64) {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return float64(after.Mallocs - before.Mallocs), float64(after.TotalAlloc - before.TotalAlloc)
}

// TestGrowth fails if the work for a statement of eight times the size is closer to 64 times than to 8 times as much.
// It counts allocations instead of time. Background work can only add to them, so it takes the least of several
// attempts.
func TestGrowth(t *testing.T) {
	tier.Integration(t)
	const attempts, mostGrowth = 10, 22
	// A statement that works in batches allocates less than one object for each element. Linear work that is counted
	// only at the larger size, such as background work after its setup, would then exceed mostGrowth by itself.
	const objectsPerElement = 8
	c := sqlscript.StartNode(t).Connect(t, "")
	schemas := 0
	measure := func(d dimension, n int) (objects, bytes float64) {
		schemas++
		sqltest.Rows(t, c, fmt.Sprintf("CREATE SCHEMA s%d; SET search_path = s%[1]d; %s", schemas, expand(d.setup, n)))
		work := expand(d.work, n)
		return allocated(func() {
			if _, err := c.PgConn().Exec(t.Context(), work).ReadAll(); err != nil {
				t.Errorf("%s: %v", d.name, err)
			}
		})
	}
	for _, d := range dimensions {
		objects, bytes := measure(d, d.n)
		mostObjects := max(mostGrowth*objects, float64(objectsPerElement*8*d.n))
		for attempt := 1; ; attempt++ {
			moreObjects, moreBytes := measure(d, 8*d.n)
			t.Logf("%s: %.1f times the objects, %.1f times the bytes", d.name, moreObjects/objects, moreBytes/bytes)
			// As in PostgreSQL, each join has a list of the columns of all joins below it.
			if moreObjects <= mostObjects && (moreBytes <= mostGrowth*bytes || d.name == "joins") {
				break
			}
			if attempt == attempts {
				t.Errorf("%s: the work grows faster than linearly", d.name)
				break
			}
		}
	}
}

// TestCatalogQueriesIgnoreOtherSchemas fails if a query about one schema or one kind of type allocates much more once
// another schema has many tables.
func TestCatalogQueriesIgnoreOtherSchemas(t *testing.T) {
	tier.Integration(t)
	queries := []string{
		"SELECT typname FROM pg_type LEFT JOIN pg_range ON oid = rngtypid WHERE typtype IN ('r', 'e', 'd')",
		"SELECT typname FROM pg_type WHERE typelem IN (16, 23)",
		"SELECT typname, enumlabel FROM pg_type t JOIN pg_enum ON enumtypid = t.oid",
		`SELECT attname FROM pg_constraint c JOIN pg_namespace n ON n.oid = connamespace
			JOIN pg_attribute ON attrelid = conrelid AND attnum = conkey[1] WHERE nspname = 'public'`,
		"SELECT relname FROM pg_class WHERE relnamespace = (SELECT oid FROM pg_namespace WHERE nspname = 'public')",
		"SELECT relname FROM pg_class WHERE relnamespace IN (SELECT oid FROM pg_namespace WHERE nspname = 'public')",
		"SELECT attname FROM pg_attribute WHERE attrelid = (SELECT oid FROM pg_class WHERE relname = 't')",
		"SELECT * FROM information_schema.columns WHERE table_schema = 'public'",
		"SELECT * FROM pg_indexes WHERE schemaname = current_schema()",
	}
	c := sqlscript.StartNode(t).Connect(t, "")
	measure := func(query string) float64 {
		least := math.Inf(1)
		for range 10 {
			_, bytes := allocated(func() { sqltest.Rows(t, c, query) })
			least = min(least, bytes)
		}
		return least
	}
	sqltest.Rows(t, c, keyed+"CREATE SCHEMA other")
	before := map[string]float64{}
	for _, query := range queries {
		before[query] = measure(query)
	}
	sqltest.Rows(t, c, expand("{;|CREATE TABLE other.t# (k int PRIMARY KEY)}", 1000))
	for _, query := range queries {
		if after := measure(query); after > 1.2*before[query] {
			t.Errorf("%.0f bytes instead of %.0f: %s", after, before[query], query)
		}
	}
}
