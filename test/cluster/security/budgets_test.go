//go:build integration

package security

import (
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/wait"
)

// budgetRun has a superuser on the first node of a cluster, and connects the visitor to the second.
type budgetRun struct {
	rightsRun
	root *pgx.Conn
}

func TestBudgets(t *testing.T) {
	t.Parallel()
	nodes := cluster.StartCluster(t, 3).Nodes
	r := &budgetRun{rightsRun{node: nodes[1]}, nodes[0].Connect(t)}
	r.run(t, r.root, `CREATE ROLE keeper; CREATE ROLE visitor LOGIN IN ROLE keeper;
		CREATE TABLE items (id int PRIMARY KEY, n int); GRANT ALL ON items TO keeper;
		INSERT INTO items SELECT generate_series(1, 3000)`)
	t.Run("memory and disk", r.space)
	t.Run("statements", r.statements)
	t.Run("processor", r.processor)
}

func (r *budgetRun) visit(t *testing.T) *pgx.Conn {
	c := r.connect(t, visitor, "postgres")
	r.run(t, c, "SET ROLE keeper")
	return c
}

// start runs a statement until it has a wait event, and returns the function that waits for its error.
func (r *budgetRun) start(t *testing.T, c *pgx.Conn, statement, event string) (outcome func() string) {
	query := fmt.Sprint("SELECT wait_event FROM pg_stat_activity WHERE pid = ", c.PgConn().PID())
	result := c.PgConn().Exec(t.Context(), statement)
	wait.Until(t, statement+" to wait for "+event, func() bool { return sqltest.Rows(t, r.root, query) == event })
	return func() string { return fmt.Sprint(result.Close()) }
}

func (r *budgetRun) space(t *testing.T) {
	const sort = "SELECT FROM generate_series(1, 20000) i ORDER BY repeat(i::text, 200) OFFSET 20000"
	c := r.visit(t)
	sqltest.Script(t, r.root, `ALTER ROLE visitor SET budget_memory = '8MB' -> ALTER ROLE
		ALTER ROLE visitor SET budget_cpu_percent = 101 -> 22023
		ALTER ROLE visitor IN DATABASE postgres SET budget_memory = '8MB' -> 0A000
		ALTER DATABASE postgres SET budget_memory = '8MB' -> 0A000`)
	sqltest.Script(t, c, `SELECT repeat('x', id * 20000000) FROM items WHERE id = 1 -> 53200
		RESET ROLE; SET budget_memory = 0 -> 55P02
		RESET ROLE; ALTER ROLE visitor RESET budget_memory -> 42501
		RESET ROLE; ALTER ROLE visitor RESET ALL -> ALTER ROLE
		SELECT DISTINCT username, max_memory FROM cairn.role_budgets -> (visitor,8388608)
		`+sort+" -> SELECT 0")
	r.run(t, r.root, "ALTER ROLE ALL SET budget_temp_disk = '1MB'")
	sqltest.Script(t, c, sort+` -> 53400
		SELECT sum(temp_disk) FROM cairn.role_budgets -> (0)`)
	r.run(t, r.root, "ALTER ROLE visitor RESET ALL")
	sqltest.Script(t, c, sort+" -> SELECT 0")
}

func (r *budgetRun) statements(t *testing.T) {
	holder, blocked, queued := r.visit(t), r.visit(t), r.visit(t)
	r.run(t, r.root, "ALTER ROLE visitor SET budget_statements = 1")
	r.run(t, holder, "BEGIN; UPDATE items SET n = 1 WHERE id = 1")
	updated := r.start(t, blocked, "UPDATE items SET n = 2 WHERE id = 1", "transactionid")
	sqltest.Script(t, queued, "SET statement_timeout = 20; SELECT 1 -> 57014")
	selected := r.start(t, queued, "SELECT 1", "StatementBudget")
	r.run(t, holder, "UPDATE items SET n = 1 WHERE id = 2") // This must not wait for the statement that it blocks.
	sqltest.Script(t, r.root, "SELECT sum(queued) FROM cairn.role_budgets -> (1)")
	r.run(t, holder, "COMMIT")
	expect(t, "the waiting statements", updated()+selected(), "<nil><nil>")

	r.run(t, holder, "BEGIN; DECLARE held CURSOR WITH HOLD FOR TABLE items")
	r.run(t, queued, "CREATE TEMP TABLE nodes (id int PRIMARY KEY, parent int REFERENCES nodes INITIALLY DEFERRED)")
	r.run(t, queued, "BEGIN; INSERT INTO nodes VALUES (1, 2); INSERT INTO nodes VALUES (2, 1)")
	slept := r.start(t, blocked, "SELECT pg_sleep(3600)", "NULL")
	wait.Until(t, "the sleep to begin", func() bool {
		return sqltest.Rows(t, r.root, "SELECT sum(running) FROM cairn.role_budgets WHERE username = 'visitor'") == "1"
	})
	held, checked := r.start(t, holder, "COMMIT", "StatementBudget"), r.start(t, queued, "COMMIT", "StatementBudget")
	r.run(t, r.root, fmt.Sprintf("SELECT pg_cancel_backend(%d)", blocked.PgConn().PID()))
	expect(t, "the sleep", slept(), "57014")
	expect(t, "the waiting commits", held()+checked(), "<nil><nil>")
	r.run(t, r.root, "ALTER ROLE visitor RESET ALL")
}

func (r *budgetRun) processor(t *testing.T) {
	c := r.visit(t)
	cancel := fmt.Sprintf("SELECT pg_cancel_backend(%d)", c.PgConn().PID())
	looped := r.start(t, c, "DO $$ BEGIN LOOP END LOOP; END $$", "NULL")
	r.run(t, r.root, "ALTER ROLE visitor SET budget_cpu_percent = 5")
	wait.Until(t, "the running statement to pause", func() bool {
		return sqltest.Rows(t, r.root, "SELECT sum(cpu_wait_time) > 0 FROM cairn.role_budgets") == "t"
	})
	r.run(t, r.root, cancel)
	expect(t, "the loop", looped(), "57014")
	for _, endless := range []string{
		"SELECT count(*) FROM items a, items b, items c WHERE a.id + b.id < c.id",
		"WITH RECURSIVE r AS (SELECT 1 UNION ALL TABLE r) SELECT count(*) FROM r",
	} {
		ended := r.start(t, c, endless, "CPUBudget")
		r.run(t, r.root, cancel)
		expect(t, endless, ended(), "57014")
	}
	sqltest.Script(t, c, `BEGIN; DECLARE c CURSOR FOR SELECT * FROM cairn.row_changes('items', '-10m') -> DECLARE CURSOR
		MOVE 1500 c -> MOVE 1500
		MOVE 1500 c -> MOVE 1500
		COMMIT; SET debug_parallel_query = on -> SET
		SELECT count(*) FROM (SELECT DISTINCT a.id % 2000 FROM items a JOIN items b ON a.id = b.id + 1) s -> (2000)`)
	sqltest.Script(t, r.root, "SELECT count(*) > 1 FROM cairn.role_budgets WHERE cpu_time > 0 -> (t)")
}
