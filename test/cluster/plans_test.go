//go:build integration

package cluster

import (
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/harness/sqltest"
)

// TestPinnedPlans follows a regression from its detection to a pin, which must reach the prepared statement of another
// node and survive the death of all nodes.
func TestPinnedPlans(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	operator, application := c.Nodes[0].Connect(t), c.Nodes[1].Connect(t)
	// The statement sleeps for the first row of its plan, which takes no time in the index on delay.
	sqltest.Script(t, operator, `
		create table t (id int primary key, delay float8, pad int); create index fast on t (delay) -> CREATE INDEX
		insert into t values (1, 0.25, 0), (2, 0, 0) -> INSERT 0 2`)
	const query = "select id, pg_sleep(delay) from (select * from t where pad = $1 limit 1) first"
	run := func(conn *pgx.Conn, hints string) (id int) {
		if err := conn.QueryRow(t.Context(), hints+query, 0).Scan(&id, nil); err != nil {
			t.Fatal(err)
		}
		return id
	}
	for range 20 {
		run(operator, "/*+ IndexScan(t fast) */")
	}
	// The delay grows with the time that the fast plan has taken on this machine.
	const history = "from cairn.plan_history where query like 'select id, pg_sleep%'"
	sqltest.Script(t, operator,
		"update t set delay = delay + (select 5 * mean_exec_time / 1000 "+history+") where id = 1 -> UPDATE 1")
	for range 3 {
		run(application, "")
	}
	sqltest.Script(t, operator, `
		select hints, calls, regressed `+history+` order by 1 -> (IndexScan(t fast),20,f;SeqScan(t),3,t)
		select cairn.pin_plan(queryid, planid) `+history+` and not regressed -> (IndexScan(t fast))`)
	c.Nodes[0].waitFor(t, "the report of the regression", func() (reported bool) {
		for _, n := range c.Nodes {
			count, _ := n.Metric("cairn_sql_plan_regressions_total")
			reported = reported || (count == 1 && strings.Contains(n.Log(), "has made a statement slower"))
		}
		return reported
	})
	if run(application, "") != 2 {
		t.Error("the prepared statement does not follow the pin")
	}
	for _, step := range []func(*Node, Owner){(*Node).Kill, (*Node).Start, (*Node).WaitReady} {
		for _, n := range c.Nodes {
			step(n, t)
		}
	}
	operator, application = c.Nodes[0].Connect(t), c.Nodes[2].Connect(t)
	if run(application, "") != 2 {
		t.Error("the pin has not survived the restart")
	}
	sqltest.Script(t, operator, `
		select pinned, regressed `+history+` order by hints -> (t,f;f,t)
		select cairn.unpin_plan(queryid) from cairn.pinned_plans -> (t)`)
	if run(application, "") != 1 {
		t.Error("the prepared statement still follows the pin")
	}
}
