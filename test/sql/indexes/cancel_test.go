//go:build integration

package indexes

import (
	"testing"

	"github.com/cairndb/cairn/test/harness/sqltest"
)

// TestCanceledBuildFails cancels an index build at the last row of its first chunk, before it has found any entry. The
// build must not take the end of its reader for the end of the table.
func TestCanceledBuildFails(t *testing.T) {
	c := connect(t, start(t))
	run(t, c, `CREATE TABLE t AS SELECT i FROM generate_series(1, 5000) i;
		CREATE FUNCTION late(i int) RETURNS bool IMMUTABLE LANGUAGE sql
		AS 'SELECT CASE WHEN i = 2048 THEN NOT pg_cancel_backend(pg_backend_pid()) ELSE i > 2048 END'`)
	sqltest.Script(t, c, `
		BEGIN -> BEGIN
		CREATE INDEX ON t (i) WHERE late(i) -> 57014
		COMMIT -> ROLLBACK`)
}
