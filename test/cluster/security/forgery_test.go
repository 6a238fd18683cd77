//go:build integration

package security

import (
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/test/cluster"
)

func TestForgedValues(t *testing.T) {
	n := startTarget(t, "--cache=64MiB")
	conn := n.attacker(t)
	expect := func(want string, statements ...string) {
		for _, s := range statements {
			if got, err := run(t.Context(), conn, s); got != want || err != nil {
				t.Errorf("%.200s: got SQLSTATE %q and error %v, want %q", s, got, err, want)
			}
		}
	}
	expect("", "CREATE TYPE holder AS (tree pg_node_tree)", "CREATE DOMAIN tree AS pg_node_tree",
		"CREATE FUNCTION forged() RETURNS record LANGUAGE plpgsql AS 'BEGIN RETURN ROW(''x''::text); END'",
		"CREATE FUNCTION latter(anyelement, anyelement) RETURNS anyelement LANGUAGE sql AS 'SELECT $2'",
		"CREATE FUNCTION keep(pg_node_tree, text) RETURNS pg_node_tree LANGUAGE sql AS 'SELECT $1'",
		"CREATE AGGREGATE adopt(text) (sfunc = keep, stype = pg_node_tree); ALTER FUNCTION keep STRICT",
		"CREATE TABLE source (a int DEFAULT 1)",
		"CREATE TABLE kept AS SELECT adbin, ROW(adbin)::holder AS h FROM pg_attrdef, generate_series(1, 9)",
		"SELECT * FROM unnest(ARRAY[ROW('a'::varchar)]) t(a text)",
		"ANALYZE kept", "SELECT pg_get_expr((h).tree, 0) FROM kept WHERE h IS NOT NULL AND adbin <> ''")
	expect(pgerror.FeatureNotSupported,
		"SELECT 'x'::pg_node_tree", "SELECT 'x'::text::tree", "SELECT '{x}'::tree[]", "SELECT '(x)'::holder",
		"SELECT pg_node_tree_in('x')", "SELECT forged()::holder",
		`SELECT json_populate_record(NULL::holder, '{"tree": "x"}')`,
		"DO $$DECLARE t pg_node_tree := 'x'::text; BEGIN END$$",
		"DO $$DECLARE h holder := latter(ROW(NULL::pg_node_tree), ROW('x'::text)); BEGIN END$$")
	expect(pgerror.DatatypeMismatch,
		"SELECT * FROM unnest(ARRAY[forged()]) t(a pg_node_tree)",
		"SELECT * FROM json_populate_record(forged(), '{}') t(a pg_node_tree)",
		`WITH RECURSIVE t(r, n) AS (SELECT ROW(NULL::pg_node_tree), 1 UNION ALL SELECT forged(), 2 FROM t WHERE n = 1)
			SELECT (r).f1 FROM t`)
	expect(pgerror.UndefinedFunction, // This value keeps its own type.
		"SELECT pg_get_expr((latter(ROW(NULL::pg_node_tree), ROW('x'::text))).f1, 0)")
	expect(pgerror.InvalidFunctionDefinition, "SELECT adopt('x')")

	key := strings.Repeat("A", 43) + "="
	verifier := func(iterations string, salt int) string {
		return "ALTER ROLE attacker PASSWORD 'SCRAM-SHA-256$" + iterations + ":" + strings.Repeat("AAAA", salt) +
			"$" + key + ":" + key + "'"
	}
	expect("", verifier("600000", 20))
	expect(pgerror.ProgramLimitExceeded, verifier("4096", 200), verifier("4096", 100_000), verifier("2000000000", 4))
	tooLong := "ALTER ROLE attacker SET my.setting = '" + strings.Repeat("x", 300_000) + "'"
	if got := sqlState(t, n.Connect(t), tooLong); got != pgerror.ProgramLimitExceeded {
		t.Errorf("a long default setting: got SQLSTATE %q, want 54000", got)
	}
}

// TestDomainOverEachType checks that no domain keeps other roles from reading the system catalogs.
func TestDomainOverEachType(t *testing.T) {
	t.Parallel()
	c := cluster.StartSingle(t, t.TempDir()).Connect(t)
	execute(t, c, `DO $$DECLARE base oid; BEGIN
		FOR base IN SELECT oid FROM pg_type WHERE typtype IN ('b', 'r', 'm') LOOP
			EXECUTE format('CREATE DOMAIN d%s AS %s', base, base::regtype);
		END LOOP; END$$`)
	execute(t, c, `SELECT t::text, format_type(oid, NULL) FROM pg_type t; TABLE information_schema.domains;
		SELECT pg_describe_object(classid, objid, objsubid) FROM pg_depend`)
}
