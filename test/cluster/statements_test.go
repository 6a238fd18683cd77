//go:build integration

package cluster

import (
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/sqltest"
)

func TestStatementMonitoring(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	sqltest.Script(t, c.Nodes[0].Connect(t), `
		create extension pg_stat_statements -> CREATE EXTENSION
		create table t (k int primary key, v int); insert into t values (1, 0), (2, 0) -> INSERT 0 2`)
	t.Run("statistics", func(t *testing.T) { testStatisticsOfAllNodes(t, c) })
	t.Run("contention", func(t *testing.T) { testContentionAcrossNodes(t, c) })
	t.Run("log", func(t *testing.T) { testStatementLog(t, c.Nodes[1]) })
}

func testStatisticsOfAllNodes(t *testing.T, c *Cluster) {
	for _, n := range c.Nodes {
		sqltest.Script(t, n.Connect(t), "select v from t where k < 9 -> SELECT 2")
		for _, name := range []string{"statement", "transaction"} {
			if count, _ := n.Metric("cairn_sql_" + name + "_duration_seconds_count"); count == 0 {
				t.Errorf("the histogram of %ss is empty", name)
			}
		}
	}
	sqltest.Script(t, c.Nodes[0].Connect(t), `
		select calls, rows from pg_stat_statements where query = 'select v from t where k < $1' -> (3,6)
		select pg_stat_statements_reset() -> SELECT 1
		select query from pg_stat_statements -> (select pg_stat_statements_reset())`)
}

func testContentionAcrossNodes(t *testing.T, c *Cluster) {
	watcher, blocker, waiter := c.Nodes[0].Connect(t), c.Nodes[1].Connect(t), c.Nodes[2].Connect(t)
	sqltest.Script(t, blocker, `
		set application_name = holder -> SET
		begin; update t set v = 1 where k = 1; select 1 -> SELECT 1`)
	sqltest.Script(t, waiter, "set local lock_timeout = 20; delete from t where k = 1 -> 55P03")
	const latest = `select wait_time >= 10, table_name, index_name, key, waiting_query, blocking_application, ` +
		`blocking_query from cairn.contention where lock_type = 'tuple' order by started desc limit 1 -> ` +
		`(t,t,t_pkey,(k)=(1),`
	const holder = ",holder,update t set v = $1 where k = $2; select $1)"
	sqltest.Script(t, watcher, latest+"delete from t where k = $1"+holder)

	running := waiter.PgConn().Exec(t.Context(), "update t set v = v + 1 where k = 1")
	c.Nodes[0].waitFor(t, "a waiting statement", func() bool {
		return sqltest.Rows(t, watcher, "select 1 from pg_locks where waitstart < now() - interval '20 ms'") != ""
	})
	sqltest.Script(t, blocker, "commit -> COMMIT")
	_ = blocker.Close(t.Context())
	if _, err := running.ReadAll(); err != nil {
		t.Fatal(err)
	}
	sqltest.Script(t, watcher, strings.Replace(latest, "where", "where wait_time >= 10 and", 1)+
		"update t set v = v + $1 where k = $2"+holder+`
		select contention_time between 10 and total_exec_time from pg_stat_statements where query ~ 'v = v' -> (t)`)
}

func testStatementLog(t *testing.T, n *Node) {
	sqltest.Script(t, n.Connect(t), "alter role all set log_statement = 'mod' -> ALTER ROLE")
	sqltest.Script(t, n.Connect(t), `
		select 'unlogged' -> SELECT 1
		delete from t where k = 101 -> DELETE 0
		delete from t where k = 102 -> DELETE 0
		delete from t where k = 103 -> DELETE 0
		set log_min_duration_statement = '1h'; select 'unlogged' -> SELECT 1
		set log_min_duration_statement = 0 -> SET
		create role u password 'hunter2' -> CREATE ROLE
		do $$ begin alter role u password 'hunter2'; end $$ -> DO
		prepare p as select k as password from t where v::text = $1; execute p('hunter2') -> SELECT 0
		select max(v) from t final -> SELECT 1`)
	n.waitFor(t, "the plan of a slow statement", func() bool { return strings.Contains(n.Log(), "Scan on t final") })
	for text, want := range map[string]bool{
		"k = 103": true, "create role u": true, "begin alter role u": true, "unlogged": false, "hunter2": false,
	} {
		if strings.Contains(n.Log(), text) != want {
			t.Errorf("the log contains %q: %t\n%s", text, !want, n.Log())
		}
	}
}
