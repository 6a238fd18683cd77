//go:build integration

package backup

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/cluster"
)

// TestLostHistory checks that each way into the past names a time that works, and the backup that covers the rest.
func TestLostHistory(t *testing.T) {
	t.Parallel()
	conn, location := cluster.StartSingle(t, t.TempDir()).Connect(t), t.TempDir()
	run := func(statement string) (value string) {
		t.Helper()
		results, err := conn.PgConn().Exec(t.Context(), statement).ReadAll()
		if err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
		for _, row := range results[0].Rows {
			value = string(row[0])
		}
		return value
	}
	backUp := func() { run("SELECT cairn.await_job(" + run("SELECT cairn.backup('"+location+"')") + ")") }
	run("CREATE TABLE t AS SELECT generate_series(1, 3000) AS n")
	backUp()
	before := run("SELECT now()")
	run("DELETE FROM t")
	backUp()
	run("SELECT * FROM cairn.free_space()")
	oldestTime := regexp.MustCompile(`oldest possible time .* is (.*)\.`)
	for _, statement := range []string{
		"SELECT * FROM t AS OF SYSTEM TIME '%s'", "INSERT INTO t SELECT * FROM t FOR SYSTEM_TIME AS OF '%s'",
		"SELECT * FROM cairn.row_changes('t', '%s')", "SELECT * FROM cairn.preview_flashback('%s', '{t}')",
		"SELECT * FROM cairn.flashback('%s', database => 'postgres')",
		"SELECT * FROM cairn.preview_branch('b', 'postgres', '%s')",
		"SELECT cairn.create_branch('b', 'postgres', '%s')",
	} {
		_, err := conn.Exec(t.Context(), fmt.Sprintf(statement, before))
		e, ok := errors.AsType[*pgconn.PgError](err)
		if !ok || e.Code != "72000" || !strings.Contains(e.Hint, location) || !oldestTime.MatchString(e.Detail) {
			t.Fatalf("%s: %#v", statement, err)
		}
		run(fmt.Sprintf(statement, oldestTime.FindStringSubmatch(e.Detail)[1]))
	}
}
