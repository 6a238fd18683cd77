package sql_test

import (
	"runtime"
	"strconv"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

func TestAdmissionWithMoreLockWaitersThanSlots(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	const waiters = 24
	n := sqlscript.StartNode(t)
	holder, watcher := n.Connect(t, ""), n.Connect(t, "")
	sqltest.Rows(t, holder, "create table t (k int primary key, v int); insert into t values (1, 0)")
	sqltest.Rows(t, holder, "begin; select from t for update")
	var running []*pgconn.MultiResultReader
	for range waiters {
		running = append(running, n.Connect(t, "").PgConn().Exec(t.Context(),
			"select pg_advisory_xact_lock_shared(1); update t set v = v + 1 where k = 1"))
	}
	const waiting = "select count(distinct pid) from pg_locks where locktype = 'advisory'"
	for sqltest.Rows(t, watcher, waiting) != strconv.Itoa(waiters) {
	}
	sqltest.Script(t, holder, "select v from t -> (0)\ncommit -> COMMIT")
	for _, r := range running {
		if _, err := r.ReadAll(); err != nil {
			t.Fatal(err)
		}
	}
	sqltest.Script(t, watcher, "select v from t -> ("+strconv.Itoa(waiters)+")")
}
