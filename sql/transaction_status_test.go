package sql_test

import (
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/sqltest"
)

func TestTransactionStatus(t *testing.T) {
	const write = "INSERT INTO t DEFAULT VALUES"
	runInVirtualTime(t, "endings", func(t *testing.T) {
		n := startVirtualNode(t)
		c, other := n.Connect(t, ""), n.Connect(t, "")
		sqltest.Script(t, c, `
			CREATE TABLE t (a int) -> CREATE TABLE
			SELECT txid_status(0) IS NULL, txid_status(1), txid_status(2) -> (t,committed,committed)
			SELECT pg_xact_status(pg_current_xact_id()) -> (in progress)
			SELECT txid_status(txid_current() + 10000) -> 22023
			INSERT INTO t VALUES (1) -> INSERT 0 1
			SELECT txid_status(xmin::text::bigint) IS NULL FROM t -> (t)`)
		for _, level := range []string{"", "ISOLATION LEVEL REPEATABLE READ", "ISOLATION LEVEL READ COMMITTED"} {
			for _, e := range []struct{ before, after, want string }{
				{"", "COMMIT", "committed"},
				{"", write + "; COMMIT AND CHAIN", "committed"},
				{"", write + "; ROLLBACK", "aborted"},
				{"", write + "; SELECT 1/0", "aborted"},
				{"", write + "; NOTIFY c; COMMIT", "committed"},
				{"", "CREATE TABLE u (); DROP TABLE u; COMMIT", "committed"},
				{" READ ONLY", "NOTIFY c; COMMIT", "committed"},
				{"; SAVEPOINT s", write + "; SELECT 1/0; ROLLBACK TO s; COMMIT", "committed"},
				{"; SAVEPOINT s", "ROLLBACK TO s; " + write + "; COMMIT", "committed"},
				{"", write + "; PREPARE TRANSACTION 'p'; COMMIT PREPARED 'p'", "committed"},
				{"", write + "; PREPARE TRANSACTION 'p'; ROLLBACK PREPARED 'p'", "aborted"},
				{"", "PREPARE TRANSACTION 'p'; COMMIT PREPARED 'p'", "committed"},
				{" READ ONLY", "PREPARE TRANSACTION 'p'; COMMIT PREPARED 'p'", ""},
			} {
				_, _ = c.Exec(t.Context(), "ROLLBACK; BEGIN "+level+e.before)
				ask := "SELECT coalesce(txid_status(" + sqltest.Rows(t, c, "SELECT txid_current()") + "), '')"
				for statement := range strings.SplitSeq(e.after, "; ") {
					sqltest.Script(t, other, ask+" -> (in progress)")
					_, _ = c.Exec(t.Context(), statement)
				}
				if got := sqltest.Rows(t, other, ask); got != e.want {
					t.Errorf("%s %+v: got %q", level, e, got)
				}
			}
		}
	})
	runInVirtualTime(t, "a shown ID is not replaced by a replay", func(t *testing.T) {
		n := startVirtualNode(t)
		c, other := n.Connect(t, ""), n.Connect(t, "")
		sqltest.Script(t, c, "CREATE TABLE t AS SELECT 1 a -> SELECT 1\nBEGIN -> BEGIN\nSELECT a > 0 FROM t -> (t)")
		id := sqltest.Rows(t, c, "SELECT txid_current()")
		sqltest.Script(t, other, "UPDATE t SET a = 2 -> UPDATE 1")
		sqltest.Script(t, c, "UPDATE t SET a = a + 1; COMMIT -> 40001")
		sqltest.Script(t, other, "SELECT txid_status("+id+") -> (aborted)")
	})
}
