//go:build integration

package session

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/node"
)

// logIn connects as a role.
func logIn(t *testing.T, n *node.Node, role string) (*client, error) {
	conn, err := pgx.Connect(t.Context(), n.URL()+"?sslmode=disable&user="+role)
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() { conn.Close(context.Background()) })
	return &client{t, conn, conn.PgConn().PID()}, nil
}

func mustLogIn(t *testing.T, n *node.Node, role string) *client {
	t.Helper()
	c, err := logIn(t, n, role)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func (c *client) fails(sql, sqlState string) error {
	c.t.Helper()
	err := c.try(sql)
	if code(err) != sqlState {
		c.t.Errorf("%s: got %v, want SQLSTATE %s", sql, err, sqlState)
	}
	return err
}

// historicalReadsUseCurrentPrivileges checks that AS OF SYSTEM TIME does not bring back a revoked privilege.
func historicalReadsUseCurrentPrivileges(t *testing.T, d *node.Demo) {
	admin := connect(t, d.Nodes[0], "admin")
	admin.run(`CREATE ROLE historian LOGIN SUPERUSER; CREATE ROLE archive; GRANT archive TO historian;
		CREATE TABLE revoked (v int); CREATE TABLE filtered (v int); CREATE TABLE dropped (v int);
		INSERT INTO revoked VALUES (1); INSERT INTO filtered VALUES (1), (2);
		CREATE VIEW narrowed AS SELECT v FROM revoked;
		CREATE VIEW above AS TABLE narrowed; CREATE VIEW invoked AS TABLE revoked;
		CREATE TABLE moved (v int); CREATE TABLE renewed (v int);
		CREATE TABLE lent (v int); CREATE TABLE shares (v int); ALTER TABLE lent ENABLE ROW LEVEL SECURITY;
		CREATE POLICY listed ON lent USING (v IN (TABLE shares)); GRANT SELECT ON lent, shares TO historian;
		GRANT SELECT ON revoked, filtered, dropped, narrowed, above, invoked, moved, renewed TO historian`)
	then := admin.text("SELECT clock_timestamp()")
	admin.run(`ALTER ROLE historian NOSUPERUSER; REVOKE archive FROM historian;
		REVOKE SELECT ON revoked FROM historian; DROP TABLE dropped;
		CREATE OR REPLACE VIEW narrowed AS SELECT v FROM revoked WHERE v > 1;
		ALTER VIEW invoked SET (security_invoker); CREATE SCHEMA vault; ALTER TABLE moved SET SCHEMA vault;
		ALTER TABLE renewed DROP v, ADD v int, ENABLE ROW LEVEL SECURITY;
		ALTER TABLE filtered ENABLE ROW LEVEL SECURITY; CREATE POLICY small ON filtered USING (v = 1)`)
	user, past := mustLogIn(t, d.Nodes[1], "historian"), " AS OF SYSTEM TIME '"+then+"'"
	for _, relation := range strings.Fields("revoked dropped narrowed above invoked moved renewed lent") {
		user.fails("SELECT * FROM "+relation+past, "42501")
	}
	user.run("TABLE lent")
	if got := user.text("SELECT * FROM filtered" + past); got != "1" {
		t.Errorf("a policy that is newer than the snapshot lets through %q", got)
	}
	for _, statement := range []string{"SET ROLE archive", "SET SESSION AUTHORIZATION postgres", "TABLE pg_authid"} {
		user.run("BEGIN" + past)
		user.fails(statement, "42501")
		user.run("ROLLBACK")
	}
	admin.run("SELECT * FROM dropped" + past)
}

// demotedSuperuserLosesPowers checks the powers that are not privileges on objects, in a session that stays open.
func demotedSuperuserLosesPowers(t *testing.T, d *node.Demo) {
	admin := connect(t, d.Nodes[0], "admin")
	admin.run("CREATE ROLE demoted LOGIN SUPERUSER; CREATE ROLE bystander LOGIN")
	user, other := mustLogIn(t, d.Nodes[1], "demoted"), mustLogIn(t, d.Nodes[2], "bystander")
	other.run("SELECT 'private'")
	spy := fmt.Sprintf("SELECT query, state FROM pg_stat_activity WHERE pid = %d", other.pid)
	cancel := func(c *client) string { return fmt.Sprintf("SELECT pg_cancel_backend(%d)", c.pid) }
	admin.run("ALTER ROLE demoted NOSUPERUSER")
	if got := user.text(spy); got != "<insufficient privilege>|" {
		t.Errorf("pg_stat_activity shows %q", got)
	}
	user.fails(cancel(other), "42501")
	user.fails("SET SESSION AUTHORIZATION postgres", "42501")
	user.fails("SET temp_file_limit = -1", "42501")
	admin.run("GRANT pg_monitor, pg_signal_backend TO demoted")
	if got := user.text(spy); got != "SELECT 'private'|idle" {
		t.Errorf("pg_stat_activity shows a member of pg_monitor %q", got)
	}
	user.run(cancel(other))
	user.fails(cancel(admin), "42501")
}

// reusedRoleNameGainsNothing gives the name of a session's role, and of a grantee, to a new role, and checks that no
// privileges pass along with the name.
func reusedRoleNameGainsNothing(t *testing.T, d *node.Demo) {
	admin, rival := connect(t, d.Nodes[0], "admin"), connect(t, d.Nodes[2], "rival")
	admin.run("CREATE ROLE reused LOGIN; CREATE TABLE granted_late ()")
	user := mustLogIn(t, d.Nodes[1], "reused")
	admin.run("DROP ROLE reused; CREATE ROLE reused SUPERUSER")
	user.fails("TABLE pg_authid", "28000")

	rival.run("BEGIN; GRANT SELECT ON granted_late TO reused")
	admin.run("DROP ROLE reused")
	rival.fails("COMMIT", "40001")
}

func connectionLimitsCountAllNodes(t *testing.T, d *node.Demo) {
	connect(t, d.Nodes[0], "admin").run("CREATE ROLE limited LOGIN CONNECTION LIMIT 2")
	mustLogIn(t, d.Nodes[0], "limited")
	mustLogIn(t, d.Nodes[1], "limited")
	if _, err := logIn(t, d.Nodes[2], "limited"); code(err) != "53300" {
		t.Errorf("the third session: %v", err)
	}
}

// lockErrorsHideKeys checks that the detail of a lock conflict error omits key values that the user may not read.
func lockErrorsHideKeys(t *testing.T, d *node.Demo) {
	admin := connect(t, d.Nodes[0], "admin")
	admin.run(`CREATE ROLE blind LOGIN; CREATE TABLE cards (number text PRIMARY KEY, uses int);
		INSERT INTO cards VALUES ('4111', 0); GRANT UPDATE ON cards TO blind`)
	user := mustLogIn(t, d.Nodes[1], "blind")
	admin.run("BEGIN; UPDATE cards SET uses = 1 WHERE number = '4111'")
	got := detail(user.fails("SET lock_timeout = '20ms'; UPDATE cards SET uses = 2", "55P03"))
	if !strings.Contains(got, `table "cards"`) || strings.Contains(got, "number") {
		t.Errorf("the detail is %q", got)
	}
	admin.run("ROLLBACK")
}

// extensionStatementsDoNotEscalate checks that statements which PostgreSQL lacks cannot be used to gain privileges.
func extensionStatementsDoNotEscalate(t *testing.T, d *node.Demo) {
	admin := connect(t, d.Nodes[0], "admin")
	admin.run(`CREATE ROLE borrower LOGIN; CREATE SCHEMA borrowed AUTHORIZATION borrower;
		CREATE TABLE shared (id int PRIMARY KEY, v int); INSERT INTO shared VALUES (1, 1);
		CREATE VIEW visible AS SELECT * FROM shared WHERE v = 2; GRANT ALL ON visible TO borrower`)
	user := mustLogIn(t, d.Nodes[1], "borrower")
	user.run(`CREATE TABLE borrowed.checked (a int CHECK (set_config('app.mark', current_user, false) = 'borrower'));
		INSERT INTO borrowed.checked VALUES (1)`)
	admin.run("SET app.mark = 'unchanged'")
	if got := admin.text("SELECT count(*) FROM cairn.check('borrowed.checked')"); got != "0" {
		t.Errorf("cairn.check did not evaluate a constraint as its owner: %s problems", got)
	}
	if got := admin.text("SHOW app.mark"); got != "unchanged" {
		t.Errorf("a constraint has changed the caller's setting to %q", got)
	}

	user.run("SET dialect = mysql")
	user.fails("REPLACE INTO visible VALUES (1, 2)", "0A000")
	user.run("SET foreign_key_checks = 0")
	user.run("CREATE TABLE borrowed.probe (a int, FOREIGN KEY (a) REFERENCES public.later (id))")
	admin.run("SET dialect = mysql")
	admin.run("CREATE TABLE later (id int PRIMARY KEY)")
	admin.run("RESET dialect")
	if got := admin.text("SELECT count(*) FROM pg_constraint WHERE confrelid = 'later'::regclass"); got != "0" {
		t.Error("a foreign key references a table without the privilege")
	}
}
