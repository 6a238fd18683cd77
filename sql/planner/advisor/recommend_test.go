//go:build integration

package advisor_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

func TestIndexRecommendations(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `
		create table t (k int primary key, a int, b int, "C" varchar, half int, p point);
		insert into t select i, i % 200, i, i, i % 2, point(i, i) from generate_series(1, 4000) i;
		create table small as select generate_series(1, 20) as n;
		create view v as select * from t;
		create table parts (k int, a int) partition by hash (k);
		create table part0 partition of parts for values with (modulus 2, remainder 0);
		create table part1 (a int, k int);
		alter table parts attach partition part1 for values with (modulus 2, remainder 1);
		insert into parts select k, b from t`)
	sqltest.Rows(t, c, "analyze")
	recommended := func(query string) (statements string) {
		var plans []struct {
			Indexes []struct{ Statement string } `json:"Index Recommendations"`
		}
		output := sqltest.Rows(t, c, "explain (recommend, format json) "+query)
		if err := json.Unmarshal([]byte(output), &plans); err != nil {
			t.Fatal(err)
		}
		for _, index := range plans[0].Indexes {
			statements += index.Statement
		}
		return statements
	}
	for query, want := range map[string]string{
		"select * from t where b = 5":                                "t (b);",
		"select * from t where b > 3500 and a = 5":                   "t (a, b);",
		"select * from t where a = 5 order by b desc limit 1":        "t (a, b DESC);",
		"select * from t order by b nulls first limit 1":             "t (b NULLS FIRST);",
		`update v set a = 1 where "C" in ('1', '2')`:                 `t ("C");`,
		"select * from t x join t y on y.b = x.half where x.k = 3":   "t (b);",
		"select * from parts where a = 5":                            "parts (a);",
		"select * from t where k = 5":                                "",
		"select * from t where half = 1":                             "",
		"select * from t where p ~= point(1, 1) and xmin = '5'":      "",
		"select * from small, pg_class where n = 5 and relpages = n": "",
	} {
		got := recommended(query)
		if strings.TrimPrefix(got, "CREATE INDEX ON public.") != want {
			t.Errorf("%s: got %q, want %q", query, got, want)
		}
		if plain := sqltest.Rows(t, c, "explain "+query); strings.Contains(plain, "Recommend") {
			t.Errorf("%s: plain EXPLAIN prints %s", query, plain)
		}
		sqltest.Rows(t, c, "begin;"+got)
		if plan := sqltest.Rows(t, c, "explain "+query); (got != "" && !strings.Contains(plan, "_idx")) ||
			recommended(query) != "" {
			t.Errorf("%s: after %s the plan is %s", query, got, plan)
		}
		sqltest.Rows(t, c, "rollback")
	}
}
