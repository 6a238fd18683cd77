//go:build integration

package security

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/wait"
)

// sqlState runs statements and returns the SQLSTATE of their error, or "" if they succeed.
func sqlState(t *testing.T, conn *pgx.Conn, statements string) string {
	t.Helper()
	ctx := wait.Context(t)
	_, err := conn.PgConn().Exec(ctx, statements).ReadAll()
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	}
	if err != nil {
		t.Fatalf("%.200s: %v", statements, err)
	}
	return ""
}

func TestResourceLimits(t *testing.T) {
	// A session may use half of the SQL memory, which is 16 MiB here.
	node := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"), "--cache=64MiB", "--max-sql-memory=32MiB")
	if code := sqlState(t, node.Connect(t), "CREATE EXTENSION pg_trgm"); code != "" {
		t.Fatalf("CREATE EXTENSION: SQLSTATE %s", code)
	}
	check := func(name, settings, want string, statements ...string) {
		t.Run(name, func(t *testing.T) {
			conn := node.Connect(t)
			for _, s := range statements {
				if got := sqlState(t, conn, settings+s); got != want {
					t.Errorf("%.200s: got SQLSTATE %q, want %q", s, got, want)
				}
				// This needs nearly all of the session's memory, so it fails if the statement has left any charged.
				if got := sqlState(t, conn, "RESET ALL; SELECT octet_length(repeat('x', 15500000))"); got != "" {
					t.Fatalf("after %.200s: got SQLSTATE %q", s, got)
				}
			}
		})
	}
	// repeated has one value of 1 MB in each of 40 rows, and padded has 40 fields of 1 MB.
	const repeated = "(SELECT x, g FROM (SELECT repeat('x', 1000000 + a) x FROM generate_series(1, 1) a OFFSET 0) s, " +
		"generate_series(1, 40) g OFFSET 0) r"
	var padded []string
	for i := range 40 {
		padded = append(padded, fmt.Sprintf("c%d char(1000000)", i))
	}
	record := "CREATE TYPE padded AS (" + strings.Join(padded, ", ") + "); "
	check("values that fit one at a time", "", "",
		"SELECT 1 / (count(*) = 40 AND sum(g) = 820)::int FROM (SELECT DISTINCT x, g FROM "+repeated+") d WHERE x > ''",
		"SELECT max(octet_length(repeat('x', 5000000 + g))) FROM generate_series(1, 30) g",
		"SELECT count(*) FROM generate_series(1, 30) g WHERE rpad('', 3000000 + g) <> 'x'",
		"SELECT count(ARRAY[repeat('x', 1000000), g::text]) FROM generate_series(1, 100) g",
		"SELECT count(*) FROM generate_series(1, 20) g, string_to_table(repeat(',', 50000 + g), ',')",
		"SELECT count(DISTINCT (repeat('x', 100000), g % 2)), min(repeat('y', 100000)) FROM generate_series(1, 1000) g",
		"SELECT jsonb_build_object('csv', repeat('1,', 300000), 'k', 1) - 'csv'",
		"SELECT ('<a>' || repeat('a=', 200000) || '</a>')::xml IS NULL",
		"SELECT split_part(repeat(',', 5000000), ',', -2)",
		"EXPLAIN ANALYZE SELECT repeat('x', 5000000 + g) FROM generate_series(1, 3) g",
		"DECLARE c SCROLL CURSOR FOR SELECT repeat('x', 1000000 + g) FROM generate_series(1, 40) g; MOVE "+
			"ALL c; CLOSE c",
		"SELECT jsonb_array_length(j), j @> '[1]', j ? 'a', j = '[]' "+
			"FROM CAST('[' || repeat('1,', 500000) || '1]' AS jsonb) j",
		"SELECT regexp_match(repeat('a', 300000), '(a)*')",
		"SELECT btrim(repeat('é', 300000), repeat('ü', 300000) || 'é')",
		"SELECT exp(2999.5), ln(1e131071), log(1e-16383, 2), gcd(9::numeric ^ 90000, 7::numeric ^ 90000)",
		"SELECT (SELECT range_agg(int4range(3 * g, 3 * g + 2)) FROM generate_series(1, 20000) g) - '{[1,7)}'")
	check("values that do not fit", "", pgerror.OutOfMemory,
		"SELECT octet_length(repeat('x', 50000000))",
		"SELECT octet_length(repeat('x', 50000000 + g)) FROM generate_series(1, 2) g",
		"SELECT repeat('x', 6000000), repeat('y', 6000000), repeat('z', 6000000)",
		"SELECT octet_length(reverse(reverse(repeat('x', 6000000))))",
		"SELECT octet_length(lpad('', 50000000))",
		"SELECT octet_length(format('%50000000s', ''))",
		"SELECT octet_length(format(repeat('%1$s', 500), repeat('x', 100000)))",
		"SELECT octet_length(replace(repeat('x', 7000), 'x', repeat('y', 7000)))",
		"SELECT octet_length(regexp_replace(repeat('x', 7000), '.*', repeat('\\&', 7000)))",
		"SELECT octet_length(array_to_string(array_fill(1, '{7000}'), repeat('x', 7000)))",
		"SELECT octet_length(concat_ws(repeat('x', 7000), VARIADIC array_fill(1, '{7000}')))",
		"SELECT cardinality(array_fill(1, '{2000000}'))",
		"SELECT cardinality(array_fill(repeat('x', 7000), '{7000}'))",
		"SELECT cardinality(string_to_array(repeat(',', 2000000), ','))",
		"SELECT cardinality(regexp_split_to_array(repeat(',', 500000), ','))",
		"SELECT count(*) FROM string_to_table(repeat('x', 2000000), NULL)",
		"SELECT octet_length(string_agg(repeat('x', 1000000), '')) FROM generate_series(1, 50)",
		"SELECT octet_length(string_agg(repeat('x', 5000000), '')) FROM generate_series(1, 1000)",
		"SELECT octet_length(string_agg('x', repeat('x', 1000000)) OVER ()) FROM generate_series(1, 50)",
		"SELECT cardinality(array_agg(ROW(repeat('x', 1000000 + g)))) FROM generate_series(1, 50) g",
		"SELECT count(*) FROM jsonb_array_elements(('[' || repeat('1,', 500000) || '1]')::jsonb)",
		"SELECT ('[' || repeat('1e99999,', 500) || '1]')::jsonb",
		"SELECT ('{' || repeat('1,', 1000000) || '1}')::int[]",
		"SELECT ('{' || repeat('1e99999,', 500) || '1}')::numeric[]",
		"SELECT array_fill('x'::text, '{50}')::char(1000000)[]",
		"SELECT jsonb_pretty((repeat('[', 5000) || repeat(']', 5000))::jsonb)",
		"SELECT jsonb_path_query_array((repeat('[', 500) || repeat(']', 500))::jsonb, '$.**.**.**')",
		"SELECT xpath('/a', ('<a>' || repeat('<b/>', 500000) || '</a>')::xml)",
		"SELECT polygon(10000000, '<(0,0),1>')",
		"SELECT count(g + 1e100000) FROM generate_series(1, 1000) g",
		"SELECT "+strings.Repeat("ROW(", 40)+`'"'`+strings.Repeat(")", 40)+"::text",
		"SELECT mysql_repeat('x', 50000000)",
		"CREATE TABLE grown AS SELECT ARRAY[1] a; UPDATE grown SET a[100000000] = 1",
		record+"SELECT ('(' || repeat('a,', 39) || 'a)')::padded IS NULL",
		record+"SELECT json_populate_record(NULL::padded, json_object_agg('c' || g, 1)) IS NULL "+
			"FROM generate_series(0, 39) g",
	)
	const cube = "CUBE (a, a, a, a, a, a, a, a, a, a, a, a)"
	const grouped = "SELECT 1 FROM generate_series(1, 2) a GROUP BY "
	check("grouping sets", "", pgerror.StatementTooComplex,
		grouped+cube+", "+cube,
		grouped+"GROUPING SETS ("+strings.Repeat(cube+", ", 200)+"())",
		grouped+"ROLLUP ("+strings.Repeat("a, ", 5000)+"a)",
	)
	check("index keys", "", pgerror.ProgramLimitExceeded,
		"CREATE TABLE indexed (j jsonb UNIQUE); "+
			"INSERT INTO indexed SELECT ('[' || repeat('1,', 200000) || '1]')::jsonb")
	doubling := "CREATE TYPE t0 AS (a int)"
	for i := range 30 {
		doubling += fmt.Sprintf("; CREATE TYPE t%d AS (a t%d, b t%[2]d[])", i+1, i)
	}
	check("nested types", "", pgerror.StatementTooComplex, doubling)
	// Each of these would run for much longer than sqlState waits.
	check("timeouts", "SET statement_timeout = '200ms'; ", pgerror.QueryCanceled,
		"SELECT max(length(repeat('x', 10000000 + g))) FROM generate_series(1, 1000000) g",
		"SELECT word_similarity('ab', repeat('ab ', 300000))",
		"SELECT array_fill(1, '{140000}') && array_fill(2, '{140000}')",
		"SELECT (SELECT jsonb_agg(g) FROM generate_series(1, 150000) g) @> "+
			"(SELECT jsonb_agg(150000) FROM generate_series(1, 150000))",
		"SELECT xpath('//b[count(//b[count(//b) > 0]) > 0]', ('<a>' || repeat('<b/>', 5000) || '</a>')::xml)",
		"SELECT mysql_like(repeat('a', 2000000), concat('%', repeat('a', 1000000), 'b'))",
		"SELECT mysql_regexp_replace(repeat('a', 1000000), 'a*b|a', '')",
		"SELECT p <-> p FROM (SELECT path(polygon(50000, '<(0,0),1>'))) AS t (p)",
	)
}
