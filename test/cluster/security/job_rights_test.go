//go:build integration

package security

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/wait"
)

// jobEnds starts a job with a call, and requires that its row in cairn.jobs contains want once it has ended.
func jobEnds(t *testing.T, c *pgx.Conn, call, want string) {
	t.Helper()
	id := sqltest.Rows(t, c, "SELECT "+call)
	var got string
	wait.Until(t, call, func() bool {
		got = sqltest.Rows(t, c, "SELECT j::text FROM cairn.jobs j WHERE id = "+id)
		return strings.Contains(got, "succeeded") || strings.Contains(got, "failed")
	})
	if !strings.Contains(got, want) {
		t.Errorf("%s has ended with %s", call, got)
	}
}

// execute runs a query string that must succeed.
func execute(t *testing.T, c *pgx.Conn, text string) {
	t.Helper()
	_, err := c.PgConn().Exec(wait.Context(t), text).ReadAll()
	if err != nil {
		t.Fatalf("%.200s: %v", text, err)
	}
}

// plantings has, for each field of stored SQL, the ways in which a guest can put the condition CODE into the way of an
// import into a superuser's table. See jobTables for what the guest owns.
var plantings = map[string][]string{
	"Check.Expr":      {"ALTER TABLE part ADD CHECK (CODE)", "ALTER DOMAIN flag ADD CHECK (CODE) NOT VALID"},
	"Column.Computed": {"CREATE INDEX ON part ((id > 0 AND CODE))", "CREATE INDEX ON log (id) WHERE id > 0 AND CODE"},
	"Column.Default":  {"ALTER TABLE log ALTER ok SET DEFAULT CODE", "ALTER VIEW front ALTER ok SET DEFAULT CODE"},

	"Column.Generated":        {"ALTER TABLE log ADD g bool GENERATED ALWAYS AS (id > 0 AND CODE) STORED"},
	"Parameter.Default":       {"CREATE OR REPLACE FUNCTION helper(ok bool DEFAULT CODE) RETURNS bool RETURN ok"},
	"RuleStatement.Text":      {"CREATE RULE r AS ON INSERT TO log DO ALSO DELETE FROM log WHERE CODE"},
	"StandardBody.Statements": {"CREATE OR REPLACE FUNCTION helper(ok bool DEFAULT true) RETURNS bool RETURN CODE"},
	"Trigger.When": {
		"CREATE TRIGGER g AFTER INSERT ON loaded WHEN (CODE) EXECUTE FUNCTION public.evaluate('true')",
		"CREATE TRIGGER g AFTER INSERT ON loaded EXECUTE FUNCTION public.evaluate($$CODE$$)",
		`CREATE CONSTRAINT TRIGGER g AFTER INSERT ON log INITIALLY DEFERRED FOR EACH ROW
			EXECUTE FUNCTION public.evaluate($$CODE$$)`,
	},
	"Type.Default": {"ALTER DOMAIN flag SET DEFAULT CODE"},
	"View.Query": {
		"CREATE OR REPLACE VIEW source WITH (security_invoker) AS SELECT CODE AS ok",
		"CREATE OR REPLACE VIEW front AS SELECT * FROM log WHERE CODE WITH CHECK OPTION",
	},
	"Policy.Check": {forcePolicies + "CREATE POLICY p ON log WITH CHECK (CODE)"},
	"Policy.Using": {forcePolicies + "CREATE POLICY p ON log USING (CODE)"},

	// TestRights covers materialized views, and explains the others.
	"Table.Query": nil, "Membership.Filter": nil, "StatisticsObject.Expressions": nil,
}

const forcePolicies = "ALTER TABLE log ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY; "

// abuses are conditions that need the rights of a superuser. Only the first is immutable.
var abuses = []string{
	"public.peek()",
	"(query_to_xml('TABLE public.vault', true, true, '') IS NOT NULL)",
	"(nextval('public.vault_id_seq') > 0)",
	"(set_config('session_replication_role', 'local', true) <> '')",
}

// jobTables makes the superuser's table "loaded" lead to objects of the guest, as which it continues.
const jobTables = `CREATE SCHEMA %[1]s AUTHORIZATION guest; SET search_path = %[1]s; SET ROLE guest;
	CREATE DOMAIN flag AS bool DEFAULT true; CREATE FUNCTION helper(ok bool DEFAULT true) RETURNS bool RETURN ok;
	CREATE TABLE log (id int, ok bool); CREATE VIEW front AS SELECT * FROM log; CREATE VIEW source AS SELECT true AS ok;
	RESET ROLE;
	CREATE TABLE loaded (id int, f flag, h bool DEFAULT helper()) PARTITION BY LIST (id);
	CREATE TABLE part PARTITION OF loaded DEFAULT; ALTER TABLE part OWNER TO guest; GRANT TRIGGER ON loaded TO guest;
	CREATE FUNCTION relay() RETURNS trigger LANGUAGE plpgsql
		AS 'BEGIN INSERT INTO %[1]s.front (id) SELECT ok::int FROM %[1]s.source; RETURN NULL; END';
	CREATE TRIGGER relay AFTER INSERT ON loaded EXECUTE FUNCTION relay();
	SET ROLE guest`

// TestJobRights checks that a job for a superuser can do its work, and that other roles gain nothing from it.
func TestJobRights(t *testing.T) {
	t.Parallel()
	c, file := cluster.StartSingle(t, t.TempDir()).Connect(t), filepath.Join(t.TempDir(), "rows.csv")
	must(t, os.WriteFile(file, []byte("id\n5\n"), 0o600))
	load := func(t *testing.T, table, want string) {
		t.Helper()
		jobEnds(t, c, fmt.Sprintf("cairn.import('file://%s', '%s', '{id}')", file, table), want)
	}
	execute(t, c, read(t, "testdata/job_rights.sql"))

	t.Run("ordinary work", func(t *testing.T) {
		load(t, "closed.orders", "succeeded")
		sqltest.Script(t, c, `SELECT id, serial, number, who, guest FROM closed.orders -> (5,1,1,pg_cairn_job,guest)
			SELECT event FROM closed.audit ORDER BY id -> (immediate;deferred)
			TABLE closed.total -> (2)
			TABLE guests_log -> (guest)`)
		load(t, "guarded", "succeeded")
		load(t, "locked", "permission denied for function hidden")
		load(t, "promoting", "permission denied to run ALTER ROLE")
	})
	t.Run("names in the arguments of triggers", func(t *testing.T) {
		execute(t, c, "TRUNCATE closed.orders; GRANT TRIGGER ON closed.orders TO guest")
		load(t, "closed.orders", "succeeded")
		execute(t, c, `TRUNCATE closed.orders; SET LOCAL check_function_bodies = off;
			CREATE TRIGGER dumped AFTER INSERT ON closed.orders EXECUTE FUNCTION closed.audit('dumped')`)
		load(t, "closed.orders", "permission denied for schema closed")
	})
	t.Run("exports", func(t *testing.T) {
		for query, want := range map[string]string{
			"SELECT peek(), * FROM vault, own, harmless, vault_rows() AS (n int)": "succeeded",

			"TABLE above":   "permission denied for table vault",
			"TABLE below":   "permission denied for table vault",
			"TABLE invoker": "permission denied for table pg_authid",
			"TABLE revoked": "permission denied for function hidden",
		} {
			jobEnds(t, c, fmt.Sprintf("cairn.export('file://%s', query => '%s')", t.TempDir(), query), want)
		}
	})
	t.Run("planted code", func(t *testing.T) {
		requireKnown(t, "field of stored SQL", storedFields(), plantings)
		schemas := 0
		try := func(planting, code, want string) {
			schemas++
			execute(t, c, fmt.Sprintf(jobTables, fmt.Sprint("s", schemas)))
			planting = strings.ReplaceAll(planting, "CODE", code)
			execute(t, c, planting+"; RESET ROLE; REVOKE TRIGGER ON loaded FROM guest")
			t.Run(planting, func(t *testing.T) { load(t, "loaded", want) })
		}
		for field, ways := range plantings {
			for _, planting := range ways {
				try(planting, "true", "succeeded")
				for i, code := range abuses {
					if i == 0 || (field != "Column.Computed" && field != "Column.Generated") {
						try(planting, code, "permission denied")
					}
				}
			}
		}
	})
}

// TestApplicationsNames checks that the unqualified names in the functions of constraints keep their meaning, and fail
// once a guest has taken them over.
func TestApplicationsNames(t *testing.T) {
	t.Parallel()
	c := cluster.StartSingle(t, t.TempDir()).Connect(t)
	execute(t, c, `CREATE ROLE guest; GRANT CREATE ON SCHEMA public TO guest;
		CREATE FUNCTION folded(varchar) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT lower($1)';
		CREATE FUNCTION fits(text) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN folded($1) = $1; END';
		CREATE DOMAIN word AS text; CREATE TABLE words (w word CHECK (fits(w))); INSERT INTO words VALUES ('a');
		CREATE MATERIALIZED VIEW fitting AS SELECT fits(w) FROM words WITH NO DATA`)
	before := sqltest.Rows(t, c, "SELECT now()")
	execute(t, c, `DELETE FROM words; ALTER DOMAIN word ADD CHECK (fits(VALUE))`)
	execute(t, c, "SELECT cairn.flashback('"+before+"', '{words}')")
	sqltest.Script(t, c, `SELECT * FROM cairn.check('words') -> SELECT 0
		SET postgres_version = 16; REFRESH MATERIALIZED VIEW fitting; TABLE fitting -> (t)
		SET search_path = ''; SELECT * FROM cairn.check('public.words') -> SELECT 0
		RESET search_path; SET ROLE guest; CREATE FUNCTION folded(text) RETURNS text RETURN $1; RESET ROLE -> RESET
		REFRESH MATERIALIZED VIEW fitting -> 42501
		DROP FUNCTION folded(varchar) -> DROP FUNCTION
		SELECT kind FROM cairn.check('public.words') -> (unreadable;unreadable)`)
}

// TestJobsDoNotTrustAdoptedCode lets a guest's code pass for that of a superuser in ways that TestJobRights lacks.
func TestJobsDoNotTrustAdoptedCode(t *testing.T) {
	t.Parallel()
	files := t.TempDir()
	input := filepath.Join(files, "in.csv")
	must(t, os.WriteFile(input, []byte("id\n1\n"), 0o600))
	c := cluster.StartSingle(t, t.TempDir()).Connect(t)
	execute(t, c, `CREATE ROLE guest; GRANT CREATE ON SCHEMA public TO guest;
		GRANT CREATE ON DATABASE postgres TO guest; SELECT lo_from_bytea(4242, 'secret');
		SET ROLE guest; CREATE EXTENSION lo;
		CREATE FUNCTION lo_oid(int) RETURNS bool IMMUTABLE SECURITY DEFINER LANGUAGE plpgsql
			AS 'BEGIN RETURN lo_get(4242) IS NOT NULL; END';
		ALTER EXTENSION lo ADD FUNCTION lo_oid(int);
		CREATE VIEW names AS SELECT sequence_name FROM information_schema.sequences;
		CREATE VIEW front AS SELECT 1 AS id; ALTER VIEW front ALTER id SET DEFAULT length(lo_get(4242));
		CREATE TABLE taken (id int CONSTRAINT planted CHECK (lo_get(4242) IS NOT NULL));
		RESET ROLE`)
	before := sqltest.Rows(t, c, "SELECT now()")
	execute(t, c, `ALTER TABLE taken DROP CONSTRAINT planted, OWNER TO postgres;
		ALTER VIEW front ALTER id DROP DEFAULT; ALTER VIEW front OWNER TO postgres;
		CREATE TABLE checked (id int CHECK (lo_oid(id)));
		CREATE FUNCTION list() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM * FROM names; RETURN NULL; END';
		CREATE TABLE listing (id int); CREATE TRIGGER g AFTER INSERT ON listing EXECUTE FUNCTION list()`)
	for _, name := range []string{"taken", "front"} {
		sqltest.Script(t, c, "SELECT cairn.flashback('"+before+"', '{"+name+"}') -> 55000")
	}
	for table, want := range map[string]string{
		"checked": "permission denied for large object", "listing": "may not read the information schema",
	} {
		jobEnds(t, c, "cairn.import('"+input+"', '"+table+"')", want)
	}
	sqltest.Script(t, c, `CREATE TABLE whole (id int) PARTITION BY LIST (id) -> CREATE TABLE
		CREATE TABLE part PARTITION OF whole DEFAULT; GRANT TRIGGER ON whole TO guest -> GRANT
		SET ROLE guest; CREATE TRIGGER g AFTER INSERT ON whole FOR EACH ROW EXECUTE FUNCTION list() -> 42501`)
}

// TestFlashbackAdoptsNoDefinition lets a guest prepare and undo something before a superuser takes over a table.
func TestFlashbackAdoptsNoDefinition(t *testing.T) {
	t.Parallel()
	c := cluster.StartSingle(t, t.TempDir()).Connect(t)
	execute(t, c, "CREATE ROLE guest; GRANT CREATE ON DATABASE postgres TO guest")
	const plain, parted = "CREATE TABLE t (id int PRIMARY KEY);", "CREATE TABLE t (id int) PARTITION BY LIST (id);"
	for i, k := range []struct{ prepare, undo, want string }{
		{plain + "INSERT INTO t VALUES (1)", "DELETE FROM t", "(1)"},
		{plain + "CREATE RULE r AS ON INSERT TO t DO SELECT 1", "ALTER TABLE t DISABLE RULE r", "55000"},
		{plain + "CREATE TABLE p (id int); ALTER TABLE t INHERIT p", "ALTER TABLE t NO INHERIT p", "55000"},
		{plain + "CREATE TABLE p (id int) PARTITION BY LIST (id); ALTER TABLE p ATTACH PARTITION t DEFAULT",
			"ALTER TABLE p DETACH PARTITION t", "55000"},
		{parted + "CREATE TABLE part PARTITION OF t DEFAULT", "DROP TABLE part", "55000"},
		{plain + "CREATE TABLE p (id int PRIMARY KEY); ALTER TABLE t ADD CONSTRAINT k FOREIGN KEY (id) REFERENCES p",
			"ALTER TABLE t DROP CONSTRAINT k", "55000"},
	} {
		execute(t, c, fmt.Sprintf("SET ROLE guest; CREATE SCHEMA s%[1]d; SET search_path = s%[1]d; %s", i, k.prepare))
		before := sqltest.Rows(t, c, "SELECT now()")
		execute(t, c, k.undo+"; RESET ROLE; ALTER TABLE t OWNER TO postgres")
		sqltest.Script(t, c, "SELECT count(*) FROM cairn.flashback('"+before+"', '{t}') -> "+k.want)
	}
	for _, k := range []struct{ owner, takeOver string }{
		{"guest", "ALTER TABLE t OWNER TO postgres; BEGIN; COMMIT; DROP TABLE t"},
		{"gone", "ALTER TABLE t OWNER TO postgres; DROP ROLE gone; CREATE ROLE gone; ALTER TABLE t OWNER TO gone"},
		{"gone", `CREATE ROLE heir; ALTER TABLE t OWNER TO heir; BEGIN; COMMIT;
			DROP TABLE t; DROP ROLE gone, heir; CREATE ROLE gone`},
		{"pg_database_owner", "ALTER DATABASE postgres OWNER TO postgres"},
	} {
		execute(t, c, `DROP TABLE IF EXISTS t; DROP ROLE IF EXISTS gone; CREATE ROLE gone;
			ALTER DATABASE postgres OWNER TO guest; CREATE TABLE t (id int CONSTRAINT planted CHECK (id > 0));
			ALTER TABLE t OWNER TO `+k.owner)
		before := sqltest.Rows(t, c, "SELECT now()")
		execute(t, c, "ALTER TABLE t DROP CONSTRAINT planted; "+k.takeOver)
		sqltest.Script(t, c, "SELECT cairn.flashback('"+before+"', '{t}') -> 55000")
	}
}
