package planner_test

import (
	"testing"

	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/planner/explain"
	"github.com/cairndb/cairn/sql/planner/plannertest"
)

// FuzzBuild checks that planning any statement that parses gives either a plan that passes plannertest.CheckPlan or an
// error that is not an internal error.
func FuzzBuild(f *testing.F) {
	c := plannertest.NewCatalog()
	if err := c.Define(
		"CREATE TABLE t (a int PRIMARY KEY, b text, c numeric); CREATE TABLE u (a int, d int[], e jsonb); CREATE " +
			"INDEX i ON t (b); CREATE VIEW v AS SELECT a, b FROM t",
	); err != nil {
		f.Fatal(err)
	}
	for _, text := range []string{
		"select distinct on (b) t.*, d[1:a], e->'x' from t full join u using (a) where c between 1 and $1 order by b " +
			"collate \"C\" limit 2",
		"select b, grouping(b), sum(c) filter (where a>0), rank() over (order by b) from t group by rollup (a, b) " +
			"having min(a)>1",
		"select (select max(a) from u where a<t.a), array(select a from u where a=c) from t where (a,b) not in " +
			"(select * from v) for update",
		"with recursive r(n) as (values (1) union select n+1 from r) select * from r, lateral (select unnest(d) from " +
			"u where a=n limit 1) x",
		"insert into t values (1, default, 2) on conflict (a) do update set (b,c)=(select b,1 from v) returning case " +
			"when a>0 then b end",
		"with w as (delete from v returning *) update u set d[1]=w.a from w where exists (select from t " +
			"tablesample system (1))",
		"merge into t using u on t.a=u.a when matched and c>0 then delete when not matched then insert (a) " +
			"values (u.a)",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		statements, _ := postgres.Parse(text)
		for _, s := range statements {
			p, err := planner.Build(c.Context(text), s.AST)
			if err == nil {
				_, err = explain.Print(t.Context(), nil, p, explain.Options{Verbose: true}, nil)
			}
			if err == nil {
				err = plannertest.CheckPlan(p)
			}
			if err != nil && pgerror.Code(err) == pgerror.Internal {
				t.Errorf("%s: %v", text, err)
			}
		}
	})
}
