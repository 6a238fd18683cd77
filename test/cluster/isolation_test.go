//go:build integration

package cluster

import (
	"errors"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/sqltest"
)

func TestDefaultIsolationIsChosenOnce(t *testing.T) {
	store := t.TempDir()
	for _, level := range []string{"read-committed", "serializable"} {
		n := StartSingle(t, store, "--default-isolation="+level)
		sqltest.Script(t, n.Connect(t), "SHOW transaction_isolation -> (read committed)")
		n.Kill(t)
	}
}

// Only a client that has not chosen its level is told about the default, and counts for the console.
func TestConflictNamesTheDefaultLevel(t *testing.T) {
	n := StartSingle(t, t.TempDir())
	other := n.Connect(t)
	sqltest.Rows(t, other, "CREATE TABLE t AS SELECT 0 AS n")
	advice := ""
	for _, begin := range []string{
		"BEGIN ISOLATION LEVEL SERIALIZABLE", "SET default_transaction_isolation = serializable; BEGIN", "BEGIN",
	} {
		conn := n.Connect(t)
		sqltest.Rows(t, conn, begin+"; TABLE t")
		sqltest.Rows(t, other, "UPDATE t SET n = n + 1")
		_, err := conn.Exec(t.Context(), "UPDATE t SET n = n + 1; COMMIT")
		e, ok := errors.AsType[*pgconn.PgError](err)
		if !ok || e.Code != "40001" || strings.Contains(e.Hint, "ALTER ROLE") != (begin == "BEGIN") {
			t.Fatalf("%s: %#v", begin, err)
		}
		sqltest.Rows(t, conn, "ROLLBACK")
		_, advice, _ = strings.Cut(e.Hint, ": ")
	}
	if count, _ := n.Metric("cairn_sql_conflicts_total"); count != 1 {
		t.Errorf("%g conflicts were counted", count)
	}
	statement, _, _ := strings.Cut(advice, ". ")
	sqltest.Rows(t, other, statement)
	sqltest.Script(t, n.Connect(t), `SHOW transaction_isolation -> (read committed)
		SELECT count(*) FROM t AS OF SYSTEM TIME '-1ms' -> (1)
		BEGIN AS OF SYSTEM TIME '-1ms' -> BEGIN
		SELECT count(*) FROM t WHERE n = 99 -> (0)
		SELECT FROM t WHERE n = 99 -> SELECT 0`)
}
