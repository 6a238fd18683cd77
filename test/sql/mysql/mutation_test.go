//go:build integration

package mysql_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/tier"
)

var (
	mutations = flag.Int("mutations", 3, "how many changed statements TestMutations makes of each")

	operand = regexp.MustCompile(`'[^']*'|-?\b\d+(\.\d+)?\b|\bNULL\b|\b[a-z_]+\b`)
	hostile = []string{
		"NULL", "''", "-1", "0", "9223372036854775807", "-9223372036854775808", "18446744073709551616", "1e308",
		"1e-300", "0.000000000000000000000000000001", "TRUE", "x'ff00'", "b'1'", "'ä'", "'%'", "'$[9999999999]'",
		"'9999-12-31 23:59:59.999999'", "'0000-00-00'", "NOW(6)", "CURTIME()", "CURDATE()", "JSON_ARRAY(1)", "(1, 2)",
		"(SELECT 1)", "COUNT(*)", "ROW_NUMBER() OVER ()", "@a", "DEFAULT", "1 / 3", "CAST(1 AS FLOAT)",
		"'a' COLLATE utf8mb4_bin", "$1",
	}
	// foreignValues are values that only the PostgreSQL dialect can produce.
	foreignValues = []string{
		"'NaN'::numeric", "'Infinity'::numeric", "1e1000", "'NaN'::float8", "'-Infinity'::float4",
		"'infinity'::timestamptz", "'-infinity'::date", "'4000-01-01 BC'::timestamp", "'5000000-01-01'::date",
		"'100 years 1 day'::interval", "'24:00'::time", "'1:00+02'::timetz", "true", "ARRAY[1]", "gen_random_uuid()",
		"'::1'::inet", "'a'::char(3)", `'a'::"char"`, "'a'::name", "repeat('1', 99)::varbit", `'{"a": 1e999}'::json`,
		"1::money", "1::oid", "point(1, 2)", `'a' COLLATE "de-x-icu"`, "int4range(1, 2)", "'t'::tsvector",
	}
)

// mutated replaces one operand of a statement, or replaces some of its words with words from another statement.
func mutated(random *rand.Rand, statement, other string) string {
	if places := operand.FindAllStringIndex(statement, -1); len(places) > 0 && random.IntN(3) > 0 {
		at, own := places[random.IntN(len(places))], places[random.IntN(len(places))]
		with := hostile[random.IntN(len(hostile))]
		switch random.IntN(4) {
		case 0:
			with = statement[own[0]:own[1]]
		case 1:
			with = fmt.Sprintf("(SELECT c%d FROM public.foreign_values)", random.IntN(len(foreignValues)))
		}
		return statement[:at[0]] + with + statement[at[1]:]
	}
	words, others := strings.Fields(statement), strings.Fields(other)
	at, from := random.IntN(len(words)+1), random.IntN(len(others))
	return strings.Join(
		slices.Concat(words[:at], others[from:min(from+random.IntN(6), len(others))],
			words[min(at+random.IntN(3), len(words)):]),
		" ",
	)
}

// TestMutations runs the statements of the test files and random mutations of them. No statement may cause an internal
// error.
func TestMutations(t *testing.T) {
	seed := tier.Seed(t)
	if !tier.IsLong() {
		*mutations = 1
	}
	names, err := filepath.Glob(*files)
	if err != nil {
		t.Fatal(err)
	}
	url, random, ran := startCairn(t), rand.New(rand.NewPCG(seed, 0)), 0
	var columns []string
	for i, v := range foreignValues {
		columns = append(columns, fmt.Sprintf("%s AS c%d", v, i))
	}
	mustRun(t, connect(t, url), "CREATE TABLE IF NOT EXISTS foreign_values AS SELECT "+strings.Join(columns, ", "))
	for i, file := range names {
		session := func() *pgconn.PgConn {
			conn := connect(t, url, "dialect=mysql")
			mustRun(t, conn, fmt.Sprintf("CREATE DATABASE IF NOT EXISTS mutated_%d_%d; USE mutated_%[1]d_%d", seed, i))
			mustRun(t, conn, "SET statement_timeout = 500")
			return conn
		}
		conn := session()
		statements := statementsOf(t, file)
		for _, statement := range statements {
			for n := 0; n <= *mutations; n++ {
				text := statement
				if n > 0 {
					text = mutated(random, statement, statements[random.IntN(len(statements))])
				}
				if strings.Contains(text, "SLEEP") {
					continue
				}
				ran++
				_, err := conn.Exec(t.Context(), text).ReadAll()
				if strings.Contains(text, "$1") && stateOf(err) == "42P02" {
					err = conn.ExecParams(t.Context(), text, [][]byte{[]byte("1")}, nil, nil, nil).Read().Err
				}
				if strings.HasPrefix(stateOf(err), "XX") || conn.IsClosed() {
					t.Errorf("%s: %v", text, err)
					conn = session()
				}
			}
		}
	}
	t.Logf("%d statements", ran)
}
