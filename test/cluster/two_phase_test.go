//go:build integration

package cluster

import (
	"errors"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// TestPreparedTransactionsSurvive checks that prepared transactions keep their writes and all kinds of locks when every
// node is killed, and that they can be finished without the node that prepared them.
func TestPreparedTransactionsSurvive(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	c.WaitReplicated(t)
	expect := func(conn *pgx.Conn, code, statements string) {
		t.Helper()
		_, err := conn.PgConn().Exec(t.Context(), statements).ReadAll()
		if e, ok := errors.AsType[*pgconn.PgError](err); (ok && e.Code != code) || (!ok && (err != nil || code != "")) {
			t.Fatalf("%s: got %v, want SQLSTATE %q", statements, err, code)
		}
	}
	first := c.Nodes[0].Connect(t)
	expect(first, "", `CREATE TABLE parents (id int PRIMARY KEY, n int);
		INSERT INTO parents VALUES (1, 0), (2, 0), (3, 0);
		CREATE TABLE children (parent int REFERENCES parents); CREATE TABLE consulted (n int)`)
	expect(first, "", `BEGIN ISOLATION LEVEL READ COMMITTED; INSERT INTO children VALUES (1); TABLE consulted;
		SELECT FROM parents WHERE id = 2 FOR UPDATE; PREPARE TRANSACTION 'kept'`)
	expect(first, "", "BEGIN; TABLE consulted; UPDATE parents SET n = 1 WHERE id = 3; PREPARE TRANSACTION 'undone'")
	expect(first, "0A000", "BEGIN; CREATE TABLE other (); PREPARE TRANSACTION 'changes the schema'")
	expect(first, "0A000", "BEGIN; SELECT pg_advisory_xact_lock(1); PREPARE TRANSACTION 'advisory'")
	for _, n := range c.Nodes {
		n.Kill(t)
	}
	for _, n := range c.Nodes[1:] {
		n.Start(t)
	}
	c.Nodes[1].WaitReady(t)

	second := c.Nodes[1].Connect(t)
	count := func(query string) (n int) {
		t.Helper()
		if err := second.QueryRow(t.Context(), query).Scan(&n); err != nil {
			t.Fatalf("%s: %v", query, err)
		}
		return n
	}
	const written = "SELECT 10 * (SELECT count(*) FROM children) + sum(n) FROM parents"
	if prepared, sum := count("SELECT count(*) FROM pg_prepared_xacts"), count(written); prepared != 2 || sum != 0 {
		t.Fatalf("%d transactions are prepared, and their writes add up to %d", prepared, sum)
	}
	expect(second, "", "UPDATE parents SET n = n WHERE id = 1")
	expect(second, "", "SET lock_timeout = '100ms'")
	for _, blocked := range []string{
		"DELETE FROM parents WHERE id = 1", "UPDATE parents SET n = 2 WHERE id = 2", "DELETE FROM parents WHERE id = 3",
		"DROP TABLE consulted", "CREATE INDEX CONCURRENTLY ON children (parent)",
	} {
		expect(second, "55P03", blocked)
	}
	// The serializable transaction has read the table that this overwrites, so it can no longer move past a reader.
	expect(second, "", "SET LOCAL lock_timeout = 0; INSERT INTO consulted VALUES (1)")
	expect(second, "55P03", "TABLE parents")
	expect(second, "", "RESET lock_timeout")
	expect(second, "", "COMMIT PREPARED 'kept'")
	expect(second, "", "ROLLBACK PREPARED 'undone'")
	if sum := count(written); sum != 10 {
		t.Errorf("the writes add up to %d, want 10", sum)
	}
	expect(second, "", "DELETE FROM parents WHERE id > 1; DROP TABLE consulted")
}
