package sql_test

import (
	"testing"
	"time"

	"github.com/cairndb/cairn/sql/session/planhistory"
	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

func TestPlanHistoryLimits(t *testing.T) {
	n := sqlscript.StartNode(t)
	c := n.Connect(t, "")
	prune := func(since time.Time) {
		limits := planhistory.Limits{Since: since, Plans: 2, Periods: 3}
		if err := planhistory.Prune(t.Context(), n.DB, limits); err != nil {
			t.Fatal(err)
		}
	}
	sqltest.Script(t, c, `
		create role quiet; set role quiet; select 0 as oldest; reset role -> RESET
		select 1 as a; select 2 as b; select 3 as c; set pg_stat_statements.track = none -> SET
		select count(*) from cairn.plan_history -> (4)`)
	prune(time.Now().Add(-time.Hour))
	sqltest.Script(t, c, `
		select query from cairn.plan_history order by 1 -> (select $1 as c;select $1 as oldest)
		select count(*) from cairn.statement_history -> (3)`)
	prune(time.Now().Add(time.Hour))
	sqltest.Script(t, c, "select from cairn.plan_history union all select from cairn.statement_history -> SELECT 0")
}
