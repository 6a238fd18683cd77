package sql_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
)

// expectEstimate checks that the estimated rows of a query differ from the actual ones by at most a factor.
func expectEstimate(t *testing.T, c *pgx.Conn, query string, factor float64) {
	t.Helper()
	top, _, _ := strings.Cut(sqltest.Rows(t, c, "EXPLAIN (ANALYZE, TIMING OFF) "+query), ";")
	m := planLine.FindStringSubmatch(top)
	guess, _ := strconv.ParseFloat(m[1], 64)
	actual, _ := strconv.ParseFloat(m[2], 64)
	guess, actual = max(guess, 1), max(actual, 1)
	if max(guess/actual, actual/guess) > factor {
		t.Errorf("%s: %.0f rows are expected of %.0f", query, guess, actual)
	}
}

// runEach runs each statement in its own transaction.
func runEach(t *testing.T, c *pgx.Conn, statements ...string) {
	t.Helper()
	for _, s := range statements {
		sqltest.Rows(t, c, s)
	}
}

// literals has at least two values of each type that is not an array.
const literals = `1|0|a|b|2000-01-01|2001-01-01|01:00|02:00|0/1|0/2|(1,1)|(2,2)|[1,2)|[2,3)|` +
	`{[1,2)}|{[2,3)}|[2000-01-01,)|{[2000-01-01,)}|empty|{}|{a}|{b}|[1]|[2]|{1:1}/2|{1:2}/2|a=>1|b=>1|$|$.a|` +
	`00:00:00:00:00:01|00:00:00:00:00:02|00000000000000000000000000000001|00000000000000000000000000000002|` +
	`((0,0),(1,1))|((0,0),(2,1))|<(0,0),1>|<(0,0),2>|=r/postgres|=w/postgres|[a,b)|{[a,b)}|(a,{b})|(b,{})|` +
	`POINT(1 1)|POINT(2 2)|BOX(0 0,1 1)|BOX(0 0,2 2)|BOX3D(0 0 0,1 1 1)|BOX3D(0 0 0,2 2 2)|SPHEROID["a",9,3]|` +
	`SPHEROID["a",8,3]|978-0-393-04002-9|978-3-16-148410-0|1436-4522|0317-8471|M-1234-5678-5|M-2306-7118-7|` +
	`1:2:|1:3:|10.0.0.0/8|11.0.0.0/8|220356483481|036000291452|(6378168)|(-6378168)`

const userTypes = `CREATE TYPE letter AS ENUM ('b', 'a'); CREATE DOMAIN vowel AS letter; CREATE DOMAIN number AS int;
	CREATE DOMAIN word AS letter[]; CREATE TYPE letters AS RANGE (subtype = text);
	CREATE TYPE nested AS (head letter, tail letter[]); CREATE TYPE opaque AS (x json, y int);
	CREATE TABLE line_of (x text COLLATE "en-x-icu", y int); CREATE TYPE pair AS (x int, y numeric)`

// TestEachTypeHasStatistics analyzes a skewed column of each type and of its arrays, including those of extensions and
// each kind of user-defined type.
func TestEachTypeHasStatistics(t *testing.T) {
	tier.Integration(t)
	c := sqlscript.StartNode(t).Connect(t, "")
	for name := range strings.SplitSeq(sqltest.Rows(t, c, "SELECT name FROM pg_available_extensions"), ";") {
		sqltest.Rows(t, c, `CREATE EXTENSION IF NOT EXISTS "`+name+`" CASCADE`)
	}
	runEach(t, c, userTypes)
	all := sqltest.Rows(t, c, `SELECT format_type(oid, -1) FROM pg_type WHERE typtype <> 'p' AND typarray <> 0
		AND (typrelid = 0 OR typname IN ('pair', 'nested', 'opaque', 'line_of'))`)
	for name := range strings.SplitSeq(all, ";") {
		var values []string
		for text := range strings.SplitSeq(literals, "|") {
			value := fmt.Sprintf("'%s'::%s", text, name)
			if len(values) < 2 && sqltest.Run(t, c, "SELECT "+value) == "SELECT 1" {
				values = append(values, value)
			}
		}
		switch {
		case len(values) == 2:
			checkStatisticsOf(t, c, values[0], values[1])
			if name != "word" { // Cairn has no arrays of a domain over an array.
				checkStatisticsOf(t, c, "ARRAY["+values[0]+"]", "ARRAY["+values[1]+"]")
			}
		case sqltest.Run(t, c, "SELECT '1'::"+name) != "0A000": // Some internal types accept no input.
			t.Errorf("add literals of the type %s", name)
		}
	}
}

func checkStatisticsOf(t *testing.T, c *pgx.Conn, common, rare string) {
	t.Helper()
	runEach(t, c, fmt.Sprintf(`CREATE TABLE skewed AS SELECT i, CASE WHEN i > 10 THEN %s ELSE %s END AS v
		FROM generate_series(1, 50) i`, common, rare), "ANALYZE skewed")
	defer runEach(t, c, "DROP TABLE skewed")
	shown := sqltest.Rows(t, c, `SELECT n_distinct, most_common_freqs, most_common_vals[1] FROM pg_stats
		WHERE tablename = 'skewed' AND attname = 'v'`)
	if sqltest.Run(t, c, "SELECT DISTINCT v FROM skewed") != "SELECT 2" { // The type has no equality.
		if shown == "" {
			t.Errorf("%s has no statistics", common)
		}
		return
	}
	if want := "2,{0.8,0.2}," + sqltest.Rows(t, c, "SELECT "+common); shown != want {
		t.Errorf("%s has the statistics %s instead of %s", common, shown, want)
	}
	for _, value := range []string{common, rare} {
		if query := "SELECT FROM skewed WHERE v = " + value; strings.HasPrefix(sqltest.Run(t, c, query), "SELECT") {
			expectEstimate(t, c, query, 1)
		}
	}
}

// TestStatisticsFollowTheirTypes changes user-defined types while statistics hold their values.
func TestStatisticsFollowTheirTypes(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	runEach(t, c, `CREATE TYPE phase AS ENUM ('new', 'done'); CREATE TYPE step AS (phase phase, n int);
		CREATE TABLE job (id int PRIMARY KEY, phase phase, step step, urgent bool) WITH (autovacuum_enabled = false);
		CREATE STATISTICS together ON phase, urgent FROM job; CREATE INDEX job_step ON job (((step).phase));
		INSERT INTO job SELECT i, p, (p, i)::step, i <= 100
		FROM generate_series(1, 1000) i, CAST(CASE WHEN i > 100 THEN 'done' ELSE 'new' END AS phase) p`,
		"ANALYZE job", "ANALYZE job (id)", "ALTER TYPE phase RENAME VALUE 'done' TO 'over'",
		"ALTER TYPE phase ADD VALUE 'paid' BEFORE 'over'")
	for _, condition := range []string{
		"phase = 'over'", "phase < 'paid'", "phase::text = 'new'", "phase = 'new' AND urgent", "(step).phase = 'new'",
		"(step).n <= 300", "step > '(over,500)'::step", "phase = ANY ('{new,paid}')", "phase <> 'over'",
	} {
		expectEstimate(t, c, "SELECT FROM job WHERE "+condition, 1.2)
	}
	const shown = "SELECT attname, most_common_vals, histogram_bounds[1] FROM pg_stats WHERE attname ~ 'phase|step'"
	sqltest.Script(t, c, shown+` AND tablename = 'job' -> (phase,{over,new},NULL;step,NULL,(new,1))
		SELECT most_common_vals FROM pg_stats WHERE tablename = 'job_step' -> ({over,new})
		SELECT most_common_vals FROM pg_stats_ext -> ({{over,f},{new,t}})
		ALTER TYPE step DROP ATTRIBUTE n -> ALTER TYPE
		ALTER TYPE step ADD ATTRIBUTE n text -> ALTER TYPE
		SELECT count(*) FROM job WHERE (step).n > 'a' -> (0)
		`+shown+` AND tablename = 'job' -> (phase,{over,new},NULL)
		DROP INDEX job_step -> DROP INDEX
		DROP TYPE phase CASCADE -> DROP TYPE
		SELECT count(*) FROM job WHERE urgent -> (100)
		`+shown+` -> ()`)
}

// TestLongValuesInStatistics checks that conditions are not evaluated on parts of documents or of characters.
func TestLongValuesInStatistics(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	runEach(t, c, `CREATE TABLE note AS SELECT jsonb_build_object('a', repeat('x', 1200), 'b', i / 90) AS doc
		FROM generate_series(0, 99) i`, "CREATE TABLE line AS SELECT repeat('€', 400) s FROM generate_series(1, 9)",
		"ANALYZE")
	expectEstimate(t, c, `SELECT FROM note WHERE doc @> '{"b": 0}'`, 1)
	sqltest.Script(t, c, "SELECT octet_length(most_common_vals[1]) FROM pg_stats WHERE tablename = 'line' -> (1023)")
}

// TestEstimatesAfterGrowth checks the estimates for rows that have been inserted since the last analysis.
func TestEstimatesAfterGrowth(t *testing.T) {
	const create = `CREATE TABLE event (id int PRIMARY KEY, at timestamp, day date, seen timestamptz, countdown numeric,
		owner int, state text, local timestamp GENERATED ALWAYS AS (seen AT TIME ZONE 'UTC') STORED)
		WITH (autovacuum_enabled = false)`
	insert := func(from, to int) string {
		return fmt.Sprintf(`INSERT INTO event SELECT i, at, at, now() - (11000 - i) * interval '10 min', -i, i %% 50,
			CASE WHEN i > 10900 THEN 'new' ELSE 'done' END
			FROM generate_series(%d, %d) i, CAST(date '2024-01-01' + i * interval '10 min' AS timestamp) at`, from, to)
	}
	for _, analyzed := range []int{10_000, 200} {
		c := sqlscript.StartNode(t).Connect(t, "")
		runEach(t, c, create, insert(1, analyzed), "ANALYZE event")
		expectEstimate(t, c, fmt.Sprint("SELECT FROM event WHERE id > ", analyzed), 1)
		runEach(t, c, insert(analyzed+1, 11_000))
		for _, condition := range []string{
			"id > 10000", "id > 10500", "id > 9900", "id BETWEEN 10200 AND 10300", "id < 100", "id = 10500",
			"at > '2024-03-13'", "at >= date '2024-03-12' AND at < date '2024-03-13'", "countdown < -10500",
			"seen > now() - interval '3 days'", "seen >= current_date - 4", "seen < now() - interval '30 days'",
			"seen >= date_trunc('day', now()) - interval '4 days'", "owner < 10", "owner = 7", "state = 'done'",
			"local > now() - interval '3 days'",
		} {
			expectEstimate(t, c, "SELECT FROM event WHERE "+condition, 1.5)
		}
		expectEstimate(t, c, "SELECT FROM event WHERE state = 'new'", 4)
		if analyzed > 1000 {
			expectEstimate(t, c, "SELECT FROM event WHERE day = '2024-03-13'", 1.5)
			expectEstimate(t, c, "SELECT FROM event WHERE day >= '2024-03-13'", 1.5)
		}
	}
	for _, analyzed := range []int{0, 1} {
		c := sqlscript.StartNode(t).Connect(t, "")
		runEach(t, c, create, insert(1, analyzed), "ANALYZE event", "SELECT FROM event", insert(analyzed+1, 2000))
		expectEstimate(t, c, "SELECT FROM event", 1)
		expectEstimate(t, c, "SELECT FROM event WHERE id > 1000", 2)
		expectEstimate(t, c, "SELECT FROM event WHERE owner = 1", 5)
	}
}

// TestAnalyzedRowsAreNotNew checks that the rows that ANALYZE sees in its own transaction are not counted again.
func TestAnalyzedRowsAreNotNew(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	runEach(t, c, "CREATE TABLE t (id int PRIMARY KEY)", `INSERT INTO t SELECT generate_series(1, 2000); ANALYZE t;
		INSERT INTO t SELECT generate_series(2001, 2500)`)
	expectEstimate(t, c, "SELECT FROM t", 1)
	expectEstimate(t, c, "SELECT FROM t WHERE id > 2000", 1.1)
}
