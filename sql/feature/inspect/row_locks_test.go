//go:build integration

package inspect_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/cairntest"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// TestRowLocks lists locks of each kind from another node: shared, in memory, written and stored.
func TestRowLocks(t *testing.T) {
	cluster := cairntest.Start(t, cairntest.Options{Nodes: 3})
	connect := func(node int) *pgx.Conn {
		c, err := pgx.Connect(t.Context(), cluster.Node(node).URL())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close(context.Background()) })
		return c
	}
	first, second := connect(1), connect(2)
	sqltest.Script(t, first, `
		CREATE EXTENSION pgrowlocks; CREATE TABLE t (id int PRIMARY KEY, v int) -> CREATE TABLE
		INSERT INTO t SELECT generate_series(1, 12000) -> INSERT 0 12000
		CREATE ROLE stranger; CREATE ROLE watcher IN ROLE pg_monitor -> CREATE ROLE
		BEGIN; SELECT FROM t WHERE id = 1 FOR KEY SHARE; SELECT FROM t WHERE id = 2 FOR UPDATE -> SELECT 1
		UPDATE t SET v = 1 WHERE id = 3; DELETE FROM t WHERE id = 4; INSERT INTO t VALUES (0) -> INSERT 0 1`)
	const modes = `SELECT id, modes FROM pgrowlocks('t') JOIN t ON t.ctid = locked_row WHERE id > 1 ORDER BY id -> ` +
		`(2,{"For Update"};3,{"No Key Update"};4,{Update})`
	sqltest.Script(t, second, fmt.Sprintf(`%s
		SELECT DISTINCT pids[1] FROM pgrowlocks('t') -> (%d)
		BEGIN; SELECT FROM t WHERE id = 1 FOR SHARE -> SELECT 1
		SELECT modes FROM pgrowlocks('t') WHERE multi -> ({"For Key Share","For Share"})
		ROLLBACK -> ROLLBACK
		SET ROLE stranger; SELECT pgrowlocks('t') -> 42501
		SET ROLE watcher -> SET
		SELECT count(*), count(locked_row) FROM pgrowlocks('t') -> (4,0)
		RESET ROLE -> RESET
		SELECT pgrowlocks('t_pkey') -> 42809`, modes, first.PgConn().PID()))
	sqltest.Script(t, first, "PREPARE TRANSACTION 'p' -> PREPARE TRANSACTION")
	sqltest.Script(t, second, modes+`
		SELECT DISTINCT pids[1] FROM pgrowlocks('t') -> (0)
		ROLLBACK PREPARED 'p' -> ROLLBACK PREPARED
		SELECT count(*) FROM pgrowlocks('t') -> (0)`)
	sqltest.Script(t, first, "BEGIN; UPDATE t SET v = 2 -> UPDATE 12000")
	sqltest.Script(t, second, "SELECT count(*), count(DISTINCT locked_row) FROM pgrowlocks('t') -> (12000,12000)")
}
