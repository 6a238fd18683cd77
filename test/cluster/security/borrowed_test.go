//go:build integration

package security

import (
	"fmt"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// TestBorrowedRights tries to get or keep the rights of another role through old rows and incremental views.
func TestBorrowedRights(t *testing.T) {
	t.Parallel()
	n := target{cluster.StartSingle(t, t.TempDir())}
	sqltest.Script(t, n.Connect(t), `CREATE ROLE guest; CREATE ROLE readers ROLE guest -> CREATE ROLE
		GRANT CREATE ON SCHEMA public TO guest -> GRANT`)
	t.Run("old rows", n.oldRowsGrantNothing)
	t.Run("incremental views", n.writersStopViews)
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
