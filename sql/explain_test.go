package sql_test

import (
	"encoding/json"
	"testing"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// planNode is a plan node in EXPLAIN's JSON format.
type planNode struct {
	Plans   []planNode
	Removed int     `json:"Subplans Removed"`
	Loops   int     `json:"Actual Loops"`
	Startup float64 `json:"Actual Startup Time"`
	Total   float64 `json:"Actual Total Time"`
}

func TestExplain(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	explain := func(query string) planNode {
		var plans []struct{ Plan planNode }
		output := sqltest.Rows(t, c, "explain (analyze, format json) "+query)
		if err := json.Unmarshal([]byte(output), &plans); err != nil {
			t.Fatal(err)
		}
		return plans[0].Plan
	}
	sqltest.Rows(t, c, `
		create table parts (at timestamptz) partition by range (at);
		create table past partition of parts for values from (minvalue) to ('2001-01-01');
		create table present partition of parts for values from ('2001-01-01') to ('3001-01-01');
		create table future partition of parts for values from ('3001-01-01') to (maxvalue);
		prepare before(timestamptz) as select * from parts where at < $1`)
	for query, want := range map[string][2]int{ // the partitions that remain, and those that are removed
		"select * from parts":                  {3, 0},
		"select * from parts where at = now()": {1, 2},
		"execute before('2002-01-01')":         {2, 1},
		"execute before(null)":                 {0, 3},
	} {
		if plan := explain(query); [2]int{len(plan.Plans), plan.Removed} != want {
			t.Errorf("%s: %+v", query, plan)
		}
	}

	// Both times are averages over the loops, so the first row cannot come after the last one.
	inner := explain("select * from generate_series(1, 200) a, generate_series(a, 300) b").Plans[1]
	if inner.Loops != 200 || inner.Startup > inner.Total {
		t.Errorf("the inner side of a lateral join: %+v", inner)
	}
}
