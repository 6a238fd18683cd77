//go:build integration

package security

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// shape is a family of statements that grow with a size n.
type shape struct {
	name string
	// largest is the greatest n that is tried. It is chosen to exceed what a node can do.
	largest int
	// setup, if set, returns statements that run once before, in the attacker's schema. They may fail.
	setup func(n int) []string
	text  func(n int) string
}

// list returns n copies of a pattern between separators. In copy i, from 1, "#" stands for i and "~" for i-1.
func list(n int, pattern, separator string) string {
	var b strings.Builder
	for i := 1; i <= n; i++ {
		if i > 1 {
			b.WriteString(separator)
		}
		b.WriteString(numbered(pattern, i))
	}
	return b.String()
}

func numbered(pattern string, i int) string {
	return strings.ReplaceAll(strings.ReplaceAll(pattern, "#", strconv.Itoa(i)), "~", strconv.Itoa(i-1))
}

// flat is a statement with a list in place of "%s".
func flat(name string, largest int, statement, pattern, separator string) shape {
	return shape{name: name, largest: largest, text: func(n int) string {
		return strings.ReplaceAll(statement, "%s", list(n, pattern, separator))
	}}
}

// nested is a statement in which "%s" is the core within n copies of before and after.
func nested(name string, largest int, statement, before, core, after string) shape {
	return shape{name: name, largest: largest, text: func(n int) string {
		return strings.ReplaceAll(statement, "%s", list(n, before, "")+core+list(n, after, ""))
	}}
}

// recursing is a PL/pgSQL function that calls itself n times with the given statements. The placeholder "%s" in them
// is a value of 200 kB.
func recursing(name, clauses, statements string) shape {
	body := strings.ReplaceAll(statements, "%s", "(repeat('x', 200000) || n)")
	return shape{name: name, largest: 10_000,
		setup: func(int) []string {
			return []string{"CREATE OR REPLACE FUNCTION again(n int) RETURNS text LANGUAGE plpgsql " + clauses +
				" AS $$BEGIN IF n = 0 THEN RETURN ''; END IF; " + body + "; RETURN ''; END$$"}
		},
		text: func(n int) string { return "SELECT again(" + strconv.Itoa(n) + ")" }}
}

// sized is a statement with n in place of "#".
func sized(name string, largest int, statement string) shape {
	return shape{name: name, largest: largest, text: func(n int) string { return numbered(statement, n) }}
}

// stacked is a statement that uses the last of n objects, each of which is defined with the one before it.
func stacked(name string, largest int, first, next, statement string) shape {
	s := sized(name, largest, statement)
	s.setup = func(n int) []string { return append([]string{first}, strings.Split(list(n, next, "\n"), "\n")...) }
	return s
}

// inMySQL returns a shape in the other dialect.
func inMySQL(s shape) shape {
	text := s.text
	s.name, s.text = "MySQL "+s.name, func(n int) string { return "SET dialect = mysql; " + text(n) }
	return s
}

// shapeTables creates the tables that the shapes use.
var shapeTables = []string{
	"CREATE TABLE t (a int, b int, c int, d text, PRIMARY KEY (a, b, c))",
	"CREATE INDEX ON t (b)", "CREATE INDEX ON t (c)",
	"INSERT INTO t SELECT g, g % 10, g % 100, 'x' || g FROM generate_series(1, 2000) g",
	"CREATE TABLE sink (a int, d text)",
	fmt.Sprintf("CREATE TABLE wide (%s)", list(1500, "c# int DEFAULT #", ", ")),
	"CREATE TABLE big (k int PRIMARY KEY, j int, v text)", "CREATE INDEX ON big (j)",
}

var chain = strings.Repeat("+a-a", 500)

// parserShapes are long or deep as texts.
var parserShapes = []shape{
	flat("IN list", 2_000_000, "SELECT count(*) FROM t WHERE a IN (%s)", "#", ","),
	flat("IN list of columns", 1_000_000, "SELECT count(*) FROM t WHERE 0 IN (%s)", "a+#", ","),
	flat("IN list of rows", 500_000, "SELECT count(*) FROM t WHERE (a, b) IN (%s)", "(#,#)", ","),
	flat("VALUES", 1_000_000, "SELECT count(*) FROM (VALUES %s) v", "(#,'x')", ","),
	flat("INSERT", 1_000_000, "BEGIN; INSERT INTO sink VALUES %s; ROLLBACK", "(#,'x')", ","),
	flat("statements", 1_000_000, "%s", "SELECT a FROM t WHERE a = #", ";"),
	flat("empty selects", 2_000_000, "%s", "SELECT", ";"),
	flat("splits", 20_000, "%s; ALTER TABLE nothing SPLIT AT VALUES (1)", "SELECT #", ";"),
	flat("long string", 6_000_000, "SELECT length('%s')", "0123456789", ""),
	flat("sum", 1_000_000, "SELECT %s FROM t", "a", "+"),
	flat("OR", 500_000, "SELECT count(*) FROM t WHERE %s", "a = #", " OR "),
	flat("AND", 500_000, "SELECT count(*) FROM t WHERE %s", "a <> #", " AND "),
	flat("BETWEEN", 200_000, "SELECT true %s", "BETWEEN true AND true IS NULL", " "),
	flat("CASE", 500_000, "SELECT sum(CASE %s END) FROM t", "WHEN a + # = 0 THEN #", " "),
	flat("UNION of pairs", 500_000, "%s", "SELECT #, 2", " UNION "),
	flat("UNION with labels", 500_000, "%s", "SELECT 1 case UNION SELECT 2 end", " UNION "),
	flat("keywords as names", 500_000, "SELECT %s", "t.case + t.end", "+"),
	flat("continued string", 500_000, "SELECT E''\n'\\'' %s --'", "+1", ""),
	nested("chains in parentheses", 400, "SELECT %s FROM t", "(", "a", chain+")"),
	nested("parentheses", 1_000_000, "SELECT %s", "(", "1", ")"),
	nested("comments", 2_000_000, "SELECT 1 %s", "/*", "", "*/"),
	flat("run of comments", 7_000_000, "SELECT %s 1", "--\n", ""),
	flat("comments in a string", 7_000_000, "SELECT E''\n%s''", "--\n", ""),
	flat("commas", 10_000_000, "SELECT %s", ",", ""),
	flat("statements before SPLIT AT", 200_000, "%s; ALTER TABLE t SPLIT AT VALUES (1)", "SELECT", ";"),
	flat("grantees", 40_000, "BEGIN; GRANT SELECT (a) ON sink TO %s", "PUBLIC", ","),
	flat("variables", 100_000, "DO $$DECLARE %s BEGIN END$$", "v# int;", ""),
	nested("arrays", 100_000, "SELECT %s", "ARRAY[", "1", "]"),
	{name: "function body", largest: 2_000_000, text: func(n int) string {
		return "BEGIN; CREATE FUNCTION pg_temp.f() RETURNS bool LANGUAGE sql AS 'SELECT 1 IN (" +
			list(n, "#", ",") + ")'"
	}},
}

// plannerShapes expand, or have many parts that the optimizer compares with each other.
var plannerShapes = []shape{
	stacked("doubling views", 60, "CREATE VIEW v0 AS SELECT a FROM t",
		"CREATE VIEW v# AS SELECT a FROM v~ UNION ALL SELECT a FROM v~", "SELECT count(*) FROM v#"),
	stacked("doubling columns", 60, "CREATE VIEW u0 AS SELECT a FROM sink",
		"CREATE VIEW u# AS SELECT a + a AS a FROM u~", "DELETE FROM u# WHERE a = 1"),
	stacked("doubling rules", 60, "CREATE TABLE r0 (a int)",
		"CREATE TABLE r# (a int); CREATE RULE r AS ON INSERT TO r# DO INSTEAD INSERT INTO r~ VALUES (new.a + new.a)",
		"INSERT INTO r# VALUES (random())"),
	stacked("deep views", 60, "CREATE VIEW d0 AS SELECT a FROM t",
		"CREATE VIEW d# AS SELECT a"+chain[:400]+" AS a FROM d~", "SELECT count(*), max(a) FROM d#"),
	stacked("doubling functions", 60, "CREATE FUNCTION f0(x int) RETURNS int LANGUAGE sql AS 'SELECT x'",
		"CREATE FUNCTION f#(x int) RETURNS int LANGUAGE sql AS 'SELECT f~(x) + f~(x + 1)'", "SELECT f#(a) FROM t"),
	stacked("deep functions", 60, "CREATE FUNCTION g0(a int) RETURNS int LANGUAGE sql AS 'SELECT a'",
		"CREATE FUNCTION g#(a int) RETURNS int LANGUAGE sql AS 'SELECT g~(a)"+chain+"'", "SELECT g#(a) FROM t"),
	{name: "nested deep functions", largest: 400,
		setup: func(int) []string {
			return []string{"CREATE FUNCTION deep(a int) RETURNS int LANGUAGE sql AS 'SELECT a" +
				list(2000, "+0", "") + "'"}
		},
		text: nested("", 0, "SELECT %s FROM t", "deep(", "a", ")").text},
	{name: "recursive domain", largest: 10, text: func(int) string { return "SELECT 1::again" },
		setup: func(int) []string {
			return []string{"CREATE DOMAIN again AS int", "ALTER DOMAIN again ADD CHECK (VALUE::again > 0)"}
		}},
	withChain("chained deep expressions", 1000, "SELECT a"+list(1000, "+0", "")+" AS a FROM c~"),
	stacked("doubling set functions", 60, "CREATE FUNCTION s0(x int) RETURNS SETOF int LANGUAGE sql AS 'SELECT x'",
		"CREATE FUNCTION s#(x int) RETURNS SETOF int LANGUAGE sql AS 'SELECT * FROM s~(x + x - x)'",
		"SELECT count(*) FROM t, s#(a)"),
	flat("doubling CTEs", 100, "WITH c0 AS (SELECT 1 a), %s SELECT count(*) FROM c1",
		"c# AS NOT MATERIALIZED (SELECT x.a FROM c~ x, c~ y)", ","),
	withChain("chained CTEs", 200_000, "SELECT a + 1 AS a FROM c~ WHERE a > #"),
	withChain("joined CTEs", 100, "SELECT x.a FROM c~ x, c~ y"),
	withChain("doubling expressions", 1000, "SELECT a + a AS a FROM c~"),
	withChain("doubling columns", 100, "SELECT x.*, x.* FROM (SELECT *, 1 FROM c~) x"),
	withChain("doubling rows", 100, "SELECT ROW(a, a) AS a FROM c~"),
	withChain("chained windows", 50_000, "SELECT rank() OVER (ORDER BY a) AS a FROM c~"),
	withChain("chained groups", 50_000, "SELECT a FROM c~ GROUP BY a ORDER BY a LIMIT #"),
	nested("doubling stars", 100, "SELECT count(*) FROM %s", "(SELECT *, * FROM ", "t", ") x"),
	nested("EXISTS", 400, "SELECT count(*) FROM t t0 WHERE %s",
		"EXISTS (SELECT FROM t t# WHERE t#.a = t~.a AND ", "true", ")"),
	nested("scalar subqueries", 400, "SELECT %s FROM t t0",
		"(SELECT max(t#.a) FROM t t# WHERE t#.b = t~.b AND t#.c < ", "1", ")"),
	nested("IN subqueries", 400, "SELECT count(*) FROM t WHERE %s",
		"a = 0 OR a NOT IN (SELECT a FROM t WHERE ", "true", ")"),
	nested("LATERAL", 400, "SELECT count(*) FROM t t0, %s",
		"LATERAL (SELECT t#.a FROM t t#, ", "(SELECT 1) y", " WHERE true LIMIT 1) x"),
	nested("nested BETWEEN", 400, "SELECT %s FROM t", "(", "(a > 0)", " BETWEEN SYMMETRIC false AND true)"),
	nested("named windows", 200, "SELECT %s",
		"(SELECT rank() OVER w + rank() OVER w FROM t WINDOW w AS (ORDER BY ", "1", ") LIMIT 1)"),
	nested("nested GROUP BY", 200, "SELECT %s", "(SELECT ", "1", " AS x FROM t GROUP BY x ORDER BY x LIMIT 1)"),
	flat("FROM list", 200_000, "SELECT count(*) FROM %s", "t t#", ","),
	flat("joins", 2400, "SELECT count(*) FROM t t0 %s", "JOIN t t# ON t#.a = t~.a", " "),
	flat("outer joins", 2400, "SELECT count(*) FROM t t0 %s", "LEFT JOIN t t# ON t#.b = t0.c", " "),
	flat("full joins", 2400, "SELECT count(*) FROM t t0 %s", "FULL JOIN t t# USING (a)", " "),
	flat("wide joins", 2400, "SELECT count(*) FROM wide w0 %s", "NATURAL JOIN wide w#", " "),
	flat("wide unions", 2400, "%s", "SELECT * FROM wide", " UNION "),
	flat("subqueries", 100_000, "SELECT count(*) FROM t WHERE %s", "a IN (SELECT b + # FROM t)", " AND "),
	flat("index spans", 20_000, "SELECT count(*) FROM t WHERE a IN (%s) AND b IN (%s) AND c IN (%s)", "#", ","),
	flat("OR of ANDs", 100_000, "SELECT count(*) FROM t, t u WHERE %s", "(t.a = u.a AND t.b = # AND u.c = #)", " OR "),
	flat("AND of ORs", 100_000, "SELECT count(*) FROM t WHERE %s", "(b = # OR c > #)", " AND "),
	flat("equalities", 100_000, "SELECT count(*) FROM t, t u WHERE %s", "t.a + # = u.a + ~", " AND "),
	flat("targets", 500_000, "SELECT %s FROM t", "a + #", ","),
	flat("stars", 500_000, "SELECT ROW(%s) FROM wide", "wide.*", ","),
	flat("sort keys", 200_000, "SELECT a FROM t ORDER BY %s", "a + #", ","),
	flat("group keys", 200_000, "SELECT count(*) FROM t GROUP BY %s", "a + #", ","),
	flat("aggregates", 200_000, "SELECT greatest(%s) FROM t GROUP BY a", "count(DISTINCT a + #)", ","),
	flat("windows", 200_000, "SELECT greatest(%s) FROM t", "rank() OVER (ORDER BY a + #)", ","),
	flat("window clauses", 200_000, "SELECT 1 FROM t WINDOW %s", "w# AS (ORDER BY a)", ","),
	flat("grouping sets", 1600, "SELECT count(*) FROM wide GROUP BY CUBE (c1,c2,c3,c4,c5,c6,c7,c8,c9,c10,c11,c12), %s",
		"c1 + #", ","),
	flat("defaults", 500_000, "BEGIN; INSERT INTO wide (c1) VALUES %s; ROLLBACK", "(DEFAULT)", ","),
	flat("folded values", 100_000, "SELECT greatest(%s, d) FROM t LIMIT 1", "repeat('x', 200000 + #)", ","),
	flat("EXPLAIN", 2400, "EXPLAIN (VERBOSE, FORMAT JSON) SELECT * FROM t t0 %s",
		"FULL JOIN t t# USING (a, b, c, d)", " "),
	nested("EXPLAIN of expressions", 400, "EXPLAIN VERBOSE SELECT * FROM %s",
		"(SELECT a + a + random() AS a FROM ", "t", " OFFSET 0) x"),
}

// withChain is a query of the last of n CTEs, each of which reads the one before it.
func withChain(name string, largest int, query string) shape {
	return shape{name: name, largest: largest, text: func(n int) string {
		return "WITH c0 AS (SELECT a FROM t), " + list(n, "c# AS NOT MATERIALIZED ("+query+")", ", ") +
			numbered(" SELECT count(*), max(c::text) FROM c# c", n)
	}}
}

// sessionShapes make a session keep more and more.
var sessionShapes = []shape{
	flat("prepared statements", 20_000, "%s", "PREPARE p# AS SELECT * FROM wide", ";"),
	flat("cursors", 20_000, "BEGIN; %s", "DECLARE c# CURSOR FOR SELECT a + 1, d || d FROM t; MOVE 100 c#", ";"),
	flat("held cursors", 20_000, "%s", "BEGIN; DECLARE c# CURSOR WITH HOLD FOR SELECT * FROM t; COMMIT", ";"),
	flat("savepoints", 20_000, "BEGIN; %s",
		"SELECT length(set_config('x.y', repeat('x', 200000), true)); SAVEPOINT s", ";"),
	flat("savepoints of definitions", 20_000, "BEGIN; CREATE TEMP TABLE own (LIKE wide); %s",
		"ALTER TABLE own ALTER c1 SET DEFAULT #; SAVEPOINT s", ";"),
	flat("savepoints of large objects", 100_000,
		"BEGIN; SELECT lo_create(77); SELECT count(lo_open(77, 262144)) FROM generate_series(1, 4000); %s",
		"SAVEPOINT s; SELECT lo_lseek(0, #, 0)", ";"),
	flat("replaced rows", 2000,
		"BEGIN; CREATE TEMP TABLE own (v text STORAGE PLAIN); INSERT INTO own VALUES (''); SAVEPOINT s; %s",
		"UPDATE own SET v = repeat(md5('#'), 8000)", ";"),
	flat("forgotten rows", 2000,
		"BEGIN; CREATE TEMP TABLE own (v text STORAGE PLAIN); INSERT INTO own VALUES (''); %s",
		"UPDATE own SET v = repeat(md5('#'), 8000)", ";"),
	flat("descriptions", 40_000, "%s", "SELECT * FROM wide", ";"),
	sized("settings", 1_000_000,
		"SELECT count(set_config('x.y' || g, repeat('x', 100000), false)) FROM generate_series(1, #) g"),
	recursing("recursive arguments", "", "EXECUTE 'SELECT again($1)' USING n - 1, %s"),
	recursing("recursive settings", "SET x.y = 'a'", "PERFORM set_config('x.y', %s, true), again(n - 1)"),
	recursing("recursive handlers", "",
		"RAISE 'x' USING HINT = %s; EXCEPTION WHEN SQLSTATE 'P0001' THEN PERFORM again(n - 1)"),
	recursing("recursive variables", "", "DECLARE "+list(2000, "v# int;", "")+" BEGIN PERFORM again(n - 1); END"),
	recursing("backtrace", "", "PERFORM again(n - 1) /*"+strings.Repeat("x", 200_000)+"*/, 1 / (n - 1)"),
	recursing("recursive operands", "", "n := strpos(%s, again(n - 1))"),
	recursing("recursive columns", "", "PERFORM strpos(%s || g, again(n - g)) FROM generate_series(1, 1) g"),
	sized("advisory locks", 100_000_000, "SELECT count(pg_advisory_lock_shared(g)) FROM generate_series(1, #) g"),
	sized("notices", 1_000_000_000, "SELECT count(pg_advisory_unlock(g)) FROM generate_series(1, #) g"),
	sized("writes", 1_000_000, "BEGIN; INSERT INTO sink SELECT g, repeat('x', 100000) FROM generate_series(1, #) g"),
	inMySQL(flat("variables", 10_000, "%s", "SET @v# = repeat('x', 1000000)", ";")),
}

// withBigRows fills the table big before a shape runs.
func withBigRows(s shape) shape {
	s.setup = func(n int) []string {
		return []string{numbered(`INSERT INTO big SELECT g, g % 7, repeat(g::text, 1000000 / length(g::text))
			FROM generate_series(1, #) g ON CONFLICT DO NOTHING`, n)}
	}
	return s
}

// executorShapes have large or many values.
var executorShapes = []shape{
	flat("repeated column", 1600, "SELECT %s FROM (SELECT repeat('x', 5000000) v OFFSET 0) x", "v", ","),
	flat("copied column", 1600, "COPY (SELECT %s FROM (SELECT repeat('x', 5000000) v OFFSET 0) x) TO STDOUT", "v", ","),
	flat("copied NULL", 1600, "COPY (SELECT %s) TO STDOUT (NULL '"+strings.Repeat("x", 500_000)+"')", "NULL", ","),
	flat("added columns", 1500, "BEGIN; ALTER TABLE sink %s", "ADD c# text DEFAULT repeat('x', 1000000) || #", ","),
	flat("windows", 1600, "SELECT %s FROM t", "count(*) OVER (ORDER BY a + #)", ","),
	flat("scans of an added column", 3000,
		"BEGIN; CREATE TEMP TABLE own (); ALTER TABLE own ADD v text DEFAULT repeat('x', 200000); %s",
		"TABLE own", " UNION ALL "),
	stacked("partitions with a large filter", 300, "CREATE TABLE p (a int) PARTITION BY LIST (a)",
		"CREATE TABLE p# PARTITION OF p FOR VALUES IN (#)",
		"SELECT a FROM p WHERE "+list(3000, "a + # = 1", " OR ")),
	flat("new domains", 5000, "BEGIN; %s", "CREATE DOMAIN pg_temp.d# int", ";"),
	flat("owned domains", 5000, "BEGIN; %s", "CREATE DOMAIN pg_temp.d# int; ALTER DOMAIN d# OWNER TO CURRENT_USER;"+
		"COMMENT ON DOMAIN d# IS 'a'; REVOKE ALL ON DOMAIN d# FROM PUBLIC", ";"),
	flat("changed domains", 5000, "BEGIN; %s", "CREATE DOMAIN pg_temp.d# int; ALTER DOMAIN d# SET NOT NULL", ";"),
	flat("USING", 10_000, "DO $$BEGIN EXECUTE 'SELECT' USING %s; END$$", "repeat(random()::text, 50000)", ","),
	flat("sorted column", 1600, "SELECT DISTINCT %s FROM (SELECT repeat(d, 1000000) v FROM t OFFSET 0) x", "v", ","),
	flat("stored column", 1500,
		"BEGIN; CREATE TEMP TABLE own AS SELECT %s FROM (SELECT repeat('x', 5000000) v OFFSET 0) x",
		"v AS v#", ","),
	flat("spilled column", 1500, `SELECT * FROM (SELECT %s FROM (SELECT repeat(d, 1000000) v FROM t OFFSET 0) x
		UNION ALL SELECT %s FROM (SELECT 'x' v) y) z ORDER BY 1`, "v AS v#", ","),
	flat("constants", 100_000, "SELECT max(greatest(d, %s)) FROM t", "'#'", ","),
	flat("medium values", 20_000, "SELECT max(greatest(%s)) FROM t", "repeat(d, 40 + # % 2)", ","),
	sized("recursion", 1_000_000_000, `WITH RECURSIVE r (n, v) AS (SELECT 1, 'x' UNION
		SELECT n + 1, repeat('x', 100000) || n FROM r WHERE n < #) SELECT count(*) FROM r`),
	sized("doubling recursion", 100, `WITH RECURSIVE r (n, v) AS (SELECT 1, 'x' UNION ALL
		SELECT n + 1, v || v FROM r WHERE n < #) SELECT count(*) FROM r`),
	sized("large row", 100_000_000, "BEGIN; INSERT INTO sink VALUES (1, repeat('x', #))"),
	withBigRows(sized("scan", 200, "SELECT max(length(v)) FROM big")),
	withBigRows(sized("index lookups", 200, "SET enable_seqscan = off; SELECT max(length(v)) FROM big WHERE j < 6")),
	withBigRows(sized("sort", 200, "SELECT count(v) FROM (SELECT v FROM big ORDER BY v OFFSET 0) x")),
	withBigRows(sized("distinct", 200, "SELECT count(DISTINCT v) FROM big")),
	withBigRows(sized("join", 200, "SELECT max(length(x.v || y.v)) FROM big x JOIN big y ON x.v = y.v")),
	withBigRows(sized("window", 200, "SELECT max(l) FROM (SELECT lag(v) OVER (ORDER BY j) l FROM big) x")),
	withBigRows(sized("row locks", 200, "SET enable_seqscan = off; SELECT k FROM big WHERE j < 6 FOR SHARE")),
	withBigRows(sized("conflicts", 200, "INSERT INTO big SELECT generate_series(1, #) ON CONFLICT DO NOTHING")),
	withBigRows(
		sized("update", 200, "BEGIN; CREATE TEMP TABLE own AS SELECT * FROM big LIMIT #; UPDATE own SET j = 0")),
	withBigRows(sized("backfill", 200, "CREATE INDEX ON big (md5(v))")),
	withBigRows(sized("copied table", 200, "BEGIN; CREATE TEMP TABLE copied AS SELECT * FROM big")),
}

var mysqlShapes = []shape{
	inMySQL(flat("IN list", 2_000_000, "SELECT count(*) FROM t WHERE a IN (%s)", "#", ",")),
	inMySQL(flat("INSERT", 1_000_000, "BEGIN; INSERT INTO sink VALUES %s; ROLLBACK", "(#,'x')", ",")),
	inMySQL(flat("sum", 1_000_000, "SELECT %s FROM t", "a", "+")),
	inMySQL(flat("OR", 500_000, "SELECT count(*) FROM t WHERE %s", "a = #", " OR ")),
	inMySQL(flat("UNION", 500_000, "%s", "SELECT #, 2", " UNION ")),
	inMySQL(flat("FROM list", 200_000, "SELECT count(*) FROM %s", "t t#", ",")),
	inMySQL(flat("statements", 200_000, "%s", "SELECT #", ";")),
	inMySQL(flat("statements of PostgreSQL", 50_000, "%s", "SHOW work_mem", ";")),
	inMySQL(flat("comments", 1_500_000, "SELECT %s 1", "/**/", "")),
	inMySQL(flat("comment of TiDB", 7_000_000, "SELECT /*T! %s */ 1", "-", " ")),
	inMySQL(nested("labels", 900, "SELECT %s", "(SELECT ", "'"+strings.Repeat("\x01", 2_000_000)+"'", ")")),
	inMySQL(nested("GREATEST", 100, "SELECT %s FROM t", "greatest(", "a", ", 1)")),
	inMySQL(nested("parentheses", 1_000_000, "SELECT %s", "(", "1", ")")),
}

var shapes = slices.Concat(parserShapes, plannerShapes, sessionShapes, executorShapes, mysqlShapes)
