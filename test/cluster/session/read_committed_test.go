//go:build integration

package session

import (
	"testing"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/test/harness/wait"
)

// readCommittedWaitsInsteadOfFailing checks that a later statement of a block waits for a conflicting transaction, and
// then has the outcome that it would have had after it.
func readCommittedWaitsInsteadOfFailing(t *testing.T, d *node.Demo) {
	a, b, o := connect(t, d.Nodes[0], "a"), connect(t, d.Nodes[1], "b"), connect(t, d.Nodes[2], "observer")
	a.run(`CREATE SCHEMA rc; SET search_path = rc; CREATE SCHEMA rc_gone; CREATE ROLE rc_role;
		SELECT lo_from_bytea(73, 'a'); ALTER LARGE OBJECT 73 OWNER TO rc_role;
		CREATE TYPE e AS ENUM (); CREATE TABLE t AS SELECT 1 AS a;
		CREATE TABLE whole (a int) PARTITION BY LIST (a); CREATE TABLE part PARTITION OF whole DEFAULT`)
	for _, c := range []struct{ first, second, want string }{
		{"SELECT lo_put(73, 0, 'b')", "SELECT lo_put(73, length(lo_get(73)), 'c')", ""},
		{"ALTER LARGE OBJECT 73 OWNER TO CURRENT_USER", "DROP OWNED BY rc_role", ""},
		{"SELECT lo_unlink(73) WHERE lo_get(73) = 'bc'", "SELECT lo_get(73), lo_unlink(73)", "42704"},
		{"TRUNCATE part", "INSERT INTO whole TABLE t", ""},
		{"ALTER TYPE e ADD VALUE 'a'", "ALTER TYPE e ADD VALUE 'b'", ""},
		{"CREATE PUBLICATION rc_a", "CREATE PUBLICATION rc_b", ""},
		{"ALTER TABLE t ALTER a TYPE bigint", "CREATE VIEW v AS TABLE t", ""},
		{"CREATE VIEW w AS TABLE v", "DROP VIEW v", "2BP01"},
		{"DROP SCHEMA rc_gone", "CREATE TABLE rc_gone.t ()", "3F000"},
		{"GRANT SELECT ON t TO rc_role", "DROP ROLE rc_role", "2BP01"},
	} {
		const begin = "BEGIN ISOLATION LEVEL READ COMMITTED; SET search_path = rc; SELECT; "
		a.run(begin + c.first)
		b.run(begin)
		second := b.begin(c.second)
		awaitBlocked(t, o, b)
		a.run("COMMIT")
		if err := wait.Receive(t, c.second, second); (err != nil || c.want != "") && code(err) != c.want {
			t.Errorf("%s after %s returned %v, want SQLSTATE %q", c.second, c.first, err, c.want)
		}
		b.run("COMMIT")
	}
	if got := a.text("SELECT a, enum_range(NULL::e) FROM part"); got != "1|{a,b}" {
		t.Errorf("got %s", got)
	}
	a.run("DROP PUBLICATION rc_a, rc_b; DROP SCHEMA rc CASCADE; DROP ROLE rc_role")
}
