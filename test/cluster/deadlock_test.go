//go:build integration

package cluster

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/wait"
)

// lockStep is a statement of a deadlock test.
type lockStep struct {
	session   int
	statement string
	// waits makes the test continue as soon as the statement is blocked. The statement's result is checked before its
	// session's next statement.
	waits bool
	state string // the expected SQLSTATE
}

// TestDeadlocks checks cycles of waits whose outcome is that of PostgreSQL, but whose timing is not, so that they
// cannot be among the interleavings of test/sql/oracle.
func TestDeadlocks(t *testing.T) {
	t.Parallel()
	node := StartSingle(t, filepath.Join(t.TempDir(), "store"))
	tests := map[string][]lockStep{
		"a schema change lets a queued reader pass": {
			{0, "SELECT FROM a", false, ""},
			{1, "UPDATE b SET n = 1 WHERE id = 1", false, ""},
			{2, "UPDATE b SET n = 1 WHERE id = 2", false, ""},
			{2, "ALTER TABLE a ADD extra int", true, ""},
			{0, "UPDATE b SET n = 2 WHERE id = 1", true, ""},
			{1, "SELECT FROM a", false, ""},
			{1, "COMMIT", false, ""},
			{0, "COMMIT", false, ""},
			{2, "COMMIT", false, ""},
		},
		"a reader changes the table ahead of a waiting schema change": {
			{0, "SELECT FROM a", false, ""},
			{1, "UPDATE b SET n = 1", false, ""},
			{1, "ALTER TABLE a ADD extra int", true, ""},
			{0, "ALTER TABLE a ADD other int", false, ""},
			{0, "COMMIT", false, ""},
			{1, "COMMIT", false, ""},
		},
		"two readers that both want the table deadlock": {
			{0, "SELECT FROM a", false, ""},
			{1, "SELECT FROM a", false, ""},
			{0, "LOCK TABLE a", true, ""},
			{1, "LOCK TABLE a", false, "40P01"},
			{0, "COMMIT", false, ""},
		},
		"a cycle through the second holder of a shared lock": {
			{0, "SELECT FROM a FOR SHARE", false, ""},
			{1, "SELECT FROM a FOR SHARE", false, ""},
			{2, "UPDATE b SET n = 1", false, ""},
			{1, "UPDATE b SET n = 2", true, ""},
			{2, "UPDATE a SET n = 1", false, "40P01"},
			{1, "COMMIT", false, ""},
		},
		"a savepoint survives a deadlock": {
			{0, "UPDATE a SET n = 1", false, ""},
			{1, "INSERT INTO b VALUES (3, 3); SAVEPOINT s; UPDATE b SET n = 1 WHERE id = 1", false, ""},
			{0, "UPDATE b SET n = 2 WHERE id = 1", true, ""},
			{1, "UPDATE a SET n = 2", false, "40P01"},
			{0, "COMMIT", false, ""},
			{1, "ROLLBACK TO s; COMMIT; SELECT 1 / count(*) FROM b WHERE id = 3", false, ""},
		},
	}
	databases := 0
	for name, steps := range tests {
		databases++
		schema := fmt.Sprintf("s%d", databases)
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			runLockSteps(t, node, schema, steps)
		})
	}
}

func runLockSteps(t *testing.T, node *Node, schema string, steps []lockStep) {
	ctx := wait.Context(t)
	connect := func(setup string) *pgconn.PgConn {
		conn, err := pgconn.Connect(ctx, node.URL()+"&search_path="+schema)
		if err == nil {
			t.Cleanup(func() { _ = conn.Conn().Close() })
			_, err = conn.Exec(ctx, setup).ReadAll()
		}
		if err != nil {
			t.Fatal(err)
		}
		return conn
	}
	control := connect("CREATE SCHEMA " + schema + `;
		CREATE TABLE a (id int PRIMARY KEY, n int); INSERT INTO a VALUES (1, 0);
		CREATE TABLE b (id int PRIMARY KEY, n int); INSERT INTO b VALUES (1, 0), (2, 0)`)
	conns, running := map[int]*pgconn.PgConn{}, map[int]chan error{}
	finish := func(session int) {
		if done := running[session]; done != nil {
			if err := <-done; err != nil {
				t.Fatal(err)
			}
		}
		delete(running, session)
	}
	for _, step := range steps {
		finish(step.session)
		if conns[step.session] == nil {
			conns[step.session] = connect("BEGIN ISOLATION LEVEL READ COMMITTED")
		}
		conn, done := conns[step.session], make(chan error, 1)
		running[step.session] = done
		blocked := fmt.Sprintf("SELECT WHERE cardinality(pg_blocking_pids(%d)) > 0", conn.PID())
		go func() {
			if _, err := conn.Exec(ctx, step.statement).ReadAll(); sqlState(err) != step.state {
				done <- fmt.Errorf("%s: %v, want SQLSTATE %q", step.statement, err, step.state)
			}
			close(done)
		}()
		if !step.waits {
			finish(step.session)
			continue
		}
		wait.Until(t, step.statement+" waits", func() bool {
			results, err := control.Exec(ctx, blocked).ReadAll()
			if err != nil {
				t.Fatalf("%s does not wait: %v", step.statement, err)
			}
			return len(results[0].Rows) > 0
		})
	}
}
