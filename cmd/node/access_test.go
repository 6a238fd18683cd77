package node

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
)

// logIn connects as a role.
func logIn(t *testing.T, n *Node, role string) (*client, error) {
	conn, err := pgx.Connect(t.Context(), n.URL()+"?sslmode=disable&user="+role)
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() { conn.Close(context.Background()) })
	return &client{t, conn, conn.PgConn().PID()}, nil
}

func mustLogIn(t *testing.T, n *Node, role string) *client {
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

// thePastHasThePrivilegesOfThePresent tries to read with AS OF SYSTEM TIME what the user could read at that time.
func thePastHasThePrivilegesOfThePresent(t *testing.T, d *Demo) {
	admin := connect(t, d.Nodes[0], "admin")
	admin.run(`CREATE ROLE historian LOGIN SUPERUSER; CREATE ROLE archive; GRANT archive TO historian;
		CREATE TABLE revoked (v int); CREATE TABLE filtered (v int); CREATE TABLE dropped (v int);
		INSERT INTO revoked VALUES (1); INSERT INTO filtered VALUES (1), (2);
		CREATE VIEW narrowed AS SELECT v FROM revoked;
		GRANT SELECT ON revoked, filtered, dropped, narrowed TO historian`)
	then := admin.text("SELECT clock_timestamp()")
	admin.run(`ALTER ROLE historian NOSUPERUSER; REVOKE archive FROM historian;
		REVOKE SELECT ON revoked FROM historian; DROP TABLE dropped;
		CREATE OR REPLACE VIEW narrowed AS SELECT v FROM revoked WHERE v > 1;
		ALTER TABLE filtered ENABLE ROW LEVEL SECURITY; CREATE POLICY small ON filtered USING (v = 1)`)
	user, past := mustLogIn(t, d.Nodes[1], "historian"), " AS OF SYSTEM TIME '"+then+"'"
	for _, relation := range []string{"revoked", "dropped", "narrowed"} {
		user.fails("SELECT * FROM "+relation+past, "42501")
	}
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

// aDemotedSuperuserLosesItsPowers checks the powers that are not privileges on objects, in a session that stays open.
func aDemotedSuperuserLosesItsPowers(t *testing.T, d *Demo) {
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

// aNameDoesNotPassPrivilegesOn gives the name of a session's role, and of a grantee, to another role.
func aNameDoesNotPassPrivilegesOn(t *testing.T, d *Demo) {
	admin, rival := connect(t, d.Nodes[0], "admin"), connect(t, d.Nodes[2], "rival")
	admin.run("CREATE ROLE reused LOGIN; CREATE TABLE granted_late ()")
	user := mustLogIn(t, d.Nodes[1], "reused")
	admin.run("DROP ROLE reused; CREATE ROLE reused SUPERUSER")
	user.fails("TABLE pg_authid", "28000")

	rival.run("BEGIN; GRANT SELECT ON granted_late TO reused")
	admin.run("DROP ROLE reused")
	rival.fails("COMMIT", "40001")
}

func connectionLimitsCountAllNodes(t *testing.T, d *Demo) {
	connect(t, d.Nodes[0], "admin").run("CREATE ROLE limited LOGIN CONNECTION LIMIT 2")
	mustLogIn(t, d.Nodes[0], "limited")
	mustLogIn(t, d.Nodes[1], "limited")
	if _, err := logIn(t, d.Nodes[2], "limited"); code(err) != "53300" {
		t.Errorf("the third session: %v", err)
	}
}

// lockErrorsHideKeys checks the detail that Cairn adds to errors about conflicts.
func lockErrorsHideKeys(t *testing.T, d *Demo) {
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
