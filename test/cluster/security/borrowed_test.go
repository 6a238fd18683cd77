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

// TestBorrowedRights tries to get or keep the rights of another role through jobs, old rows and incremental views.
func TestBorrowedRights(t *testing.T) {
	t.Parallel()
	n := target{cluster.StartSingle(t, t.TempDir())}
	sqltest.Script(t, n.Connect(t), `CREATE ROLE guest; CREATE ROLE readers ROLE guest -> CREATE ROLE
		GRANT CREATE ON SCHEMA public TO guest -> GRANT`)
	t.Run("imports", n.importsLendNothing)
	t.Run("exports", n.exportsLendNothing)
	t.Run("old rows", n.oldRowsGrantNothing)
	t.Run("incremental views", n.writersStopViews)
}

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

func (n target) exportsLendNothing(t *testing.T) {
	c := n.Connect(t)
	ends(t, c.PgConn(), "", `CREATE FUNCTION promote() RETURNS int LANGUAGE sql AS 'SELECT 1';
		CREATE FUNCTION hidden() RETURNS int IMMUTABLE RETURN 1; REVOKE ALL ON FUNCTION hidden FROM PUBLIC;
		SET ROLE guest;
		CREATE VIEW harmless AS SELECT lower('A'); CREATE VIEW built_in AS SELECT pg_cancel_backend(0);
		CREATE VIEW defined AS SELECT promote(); CREATE VIEW revoked AS SELECT hidden();
		CREATE VIEW invoker WITH (security_invoker) AS TABLE pg_authid; RESET ROLE;
		CREATE VIEW above AS TABLE built_in`)
	const refused = "cannot evaluate the expressions"
	wanted := map[string]string{
		"harmless": "succeeded", "built_in": refused, "defined": refused, "above": refused, "invoker": refused,
		"revoked": "permission denied for function hidden",
	}
	for view, want := range wanted {
		jobEnds(t, c, fmt.Sprintf("cairn.export('file://%s', query => 'TABLE %s')", t.TempDir(), view), want)
	}
}

func (n target) importsLendNothing(t *testing.T) {
	c, file := n.Connect(t), filepath.Join(t.TempDir(), "rows.csv")
	must(t, os.WriteFile(file, []byte("id\n5\n"), 0o600))
	load := func(table, want string) {
		t.Helper()
		jobEnds(t, c, fmt.Sprintf("cairn.import('file://%s', '%s', '{id}')", file, table), want)
	}
	ends(t, c.PgConn(), "", `CREATE FUNCTION log() RETURNS trigger LANGUAGE plpgsql
		AS 'BEGIN INSERT INTO audit SELECT user; RETURN new; END'`)
	sqltest.Script(t, c, `CREATE TABLE events (id int) PARTITION BY LIST (id) -> CREATE TABLE
		CREATE TABLE mine PARTITION OF events DEFAULT; ALTER TABLE mine OWNER TO guest; SET ROLE guest -> SET
		CREATE TABLE audit (who name); CREATE FUNCTION who() RETURNS name RETURN current_user -> CREATE FUNCTION
		CREATE TRIGGER log AFTER INSERT ON mine FOR EACH ROW EXECUTE FUNCTION log() -> CREATE TRIGGER
		CREATE TABLE closed (id int) -> CREATE TABLE
		ALTER TABLE closed ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY -> ALTER TABLE
		CREATE TRIGGER log AFTER INSERT ON closed FOR EACH ROW EXECUTE FUNCTION log() -> CREATE TRIGGER
		REVOKE ALL ON closed FROM guest; RESET ROLE -> RESET
		CREATE TABLE signed (id int, who name DEFAULT who()) -> CREATE TABLE`)
	for _, table := range []string{"events", "closed", "signed"} {
		load(table, "succeeded")
	}
	sqltest.Script(t, c, `TABLE audit UNION ALL SELECT who FROM signed -> (guest;guest;guest)
		ALTER TABLE mine ADD CHECK (NOT pg_cancel_backend(0)) -> ALTER TABLE`)
	load("events", "cannot evaluate the expressions")
	ends(t, c.PgConn(), "", `CREATE FUNCTION locked() RETURNS int RETURN 1; REVOKE ALL ON FUNCTION locked FROM PUBLIC;
		SET ROLE guest; ALTER TABLE mine DROP CONSTRAINT mine_check; CREATE INDEX ON mine ((id + 1));
		CREATE DOMAIN theirs AS int CHECK (NOT pg_cancel_backend(0)); CREATE TABLE own (id int, v int DEFAULT locked());
		CREATE FUNCTION greet(who name DEFAULT current_user) RETURNS name RETURN who; RESET ROLE;
		CREATE TABLE typed (id theirs); CREATE TABLE greeted (id int, who name DEFAULT greet());
		CREATE TABLE routed (id int) PARTITION BY LIST (id); CREATE TABLE relayed (id int PRIMARY KEY);
		CREATE TABLE router PARTITION OF routed DEFAULT PARTITION BY LIST (abs(id)); ALTER TABLE router OWNER TO guest;
		CREATE TABLE leaf PARTITION OF router DEFAULT; CREATE VIEW target AS TABLE leaf;
		ALTER VIEW target OWNER TO guest;
		CREATE FUNCTION relay() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO target VALUES (1); END';
		CREATE TRIGGER relay AFTER INSERT ON relayed EXECUTE FUNCTION relay()`)
	for _, table := range []string{"events", "typed", "greeted", "routed", "relayed"} {
		load(table, "cannot evaluate the expressions")
	}
	load("own", "permission denied for function locked")
}

func (n target) oldRowsGrantNothing(t *testing.T) {
	c := n.Connect(t)
	setup := `CREATE TABLE acl AS SELECT 'guest'::name u; CREATE TABLE base AS SELECT 1 id;
		CREATE FUNCTION ok(int, int) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN EXISTS (TABLE acl); END';
		CREATE OPERATOR === (LEFTARG = int, RIGHTARG = int, FUNCTION = ok); CREATE DOMAIN d AS int CHECK (ok(1, 1));
		CREATE FUNCTION step(bool, int) RETURNS bool RETURN ok(1, 1);
		CREATE AGGREGATE ag(int) (SFUNC = step, STYPE = bool);
		CREATE FUNCTION definer() RETURNS SETOF int SECURITY DEFINER LANGUAGE sql AS 'SELECT id FROM base, acl';
		GRANT SELECT ON acl TO guest;`
	conditions := map[string]string{
		"id === 1": "42501", "id::d = 1": "42501", "(SELECT ag(1))": "42501", "user IN (TABLE acl)": "42501",
		"pg_has_role('readers', 'member')": "SELECT 0",
		"id = 1":                           "SELECT 1",
	}
	wanted := map[string]string{"definer()": "42501", "acl": "SELECT 1"}
	for condition, want := range conditions {
		table, view := fmt.Sprint("t", len(wanted)), fmt.Sprint("v", len(wanted))
		setup += fmt.Sprintf(`CREATE TABLE %[1]s AS TABLE base; ALTER TABLE %[1]s ENABLE ROW LEVEL SECURITY;
			CREATE POLICY p ON %[1]s USING (%[3]s); CREATE VIEW %[2]s AS SELECT id FROM base WHERE %[3]s;
			GRANT SELECT ON %[1]s, %[2]s TO guest;`, table, view, condition)
		wanted[table], wanted[view] = want, want
	}
	ends(t, c.PgConn(), "", setup)
	then := sqltest.Rows(t, c, "SELECT clock_timestamp()")
	ends(t, c.PgConn(), "", "DELETE FROM acl; REVOKE readers FROM guest", "SET ROLE guest")
	for relation, want := range wanted {
		sqltest.Script(t, c, "SELECT * FROM "+relation+" AS OF SYSTEM TIME '"+then+"' -> "+want)
	}
	// A plan from before the use of the policy must not read the old rows either.
	for relation, want := range wanted {
		if want == "42501" && relation[0] == 't' {
			ends(t, c.PgConn(), "", "BEGIN AS OF SYSTEM TIME '"+then+"'", "SELECT ok(1, 1)")
			sqltest.Script(t, c, "SELECT * FROM "+relation+" -> 42501\nROLLBACK -> ROLLBACK")
		}
	}
}

func (n target) writersStopViews(t *testing.T) {
	admin, guest := n.Connect(t), n.Connect(t)
	sqltest.Script(t, admin, `CREATE ROLE viewers ROLE guest; CREATE TABLE source (id int PRIMARY KEY) -> CREATE TABLE
		GRANT SELECT, TRIGGER ON source TO viewers; INSERT INTO source VALUES (1) -> INSERT 0 1`)
	// The index fails on any row that reaches it after the REVOKE, which does not wait for the view's reader.
	sqltest.Script(t, guest, `SET ROLE guest; CREATE MATERIALIZED VIEW m WITH (incremental) AS TABLE source -> SELECT 1
		CREATE INDEX spy ON m ((1 / (id - 2))) -> CREATE INDEX
		BEGIN; TABLE m -> (1)`)
	sqltest.Script(t, admin, "REVOKE viewers FROM guest -> REVOKE ROLE")
	sqltest.Script(t, guest, `COMMIT -> COMMIT
		TABLE m -> 42501`)
	sqltest.Script(t, admin, `BEGIN; INSERT INTO source VALUES (2); ROLLBACK -> ROLLBACK
		GRANT viewers TO guest; TABLE m -> (1)
		REVOKE viewers FROM guest -> REVOKE ROLE
		INSERT INTO source VALUES (2) -> INSERT 0 1
		GRANT viewers TO guest; INSERT INTO source VALUES (3) -> INSERT 0 1
		TABLE m -> 55000
		TRUNCATE source; INSERT INTO source VALUES (4) -> INSERT 0 1
		TABLE m -> 55000
		REFRESH MATERIALIZED VIEW m; INSERT INTO source VALUES (5); TABLE m ORDER BY 1 -> (4;5)`)
}
