package opt_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/planner/plannertest"
)

// TestScripts checks the plans that the optimizer chooses. See plannertest.RunScripts for the commands.
func TestScripts(t *testing.T) { plannertest.RunScripts(t, "testdata") }

// TestPlanningLongListsIsLinear checks that planning ten times as many values takes about ten times the work. It counts
// allocations instead of time, so that load on the machine cannot affect the result.
func TestPlanningLongListsIsLinear(t *testing.T) {
	c := plannertest.NewCatalog()
	if err := c.Define(
		"CREATE TABLE t (a int PRIMARY KEY, b int, c int); CREATE INDEX t_b ON t (b); CREATE INDEX t_c ON t (c)",
	); err != nil {
		t.Fatal(err)
	}
	list := func(n int, format, separator string) string {
		parts := make([]string, n)
		for i := range parts {
			parts[i] = fmt.Sprintf(format, i)
		}
		return strings.Join(parts, separator)
	}
	for name, text := range map[string]func(n int) string{
		"IN":     func(n int) string { return "SELECT * FROM t WHERE a IN (" + list(n, "%d", ", ") + ")" },
		"NOT IN": func(n int) string { return "SELECT * FROM t WHERE a NOT IN (" + list(n, "%d", ", ") + ")" },
		"IN of a join": func(n int) string {
			return "SELECT * FROM t JOIN t u ON t.b = u.a WHERE t.b IN (" + list(n, "%d", ", ") + ")"
		},
		"OR": func(n int) string { return "SELECT * FROM t WHERE " + list(n/10, "b = %d", " OR ") },
		"OR of pairs": func(n int) string {
			return "SELECT * FROM t WHERE " + list(n/10, "(b = %d AND c = 1)", " OR ")
		},
		"VALUES": func(n int) string {
			return "SELECT * FROM t JOIN (VALUES " + list(n, "(%d)", ", ") + ") v(x) ON a = x"
		},
	} {
		work := func(n int) float64 {
			statements, err := postgres.Parse(text(n))
			if err != nil {
				t.Fatal(err)
			}
			context := c.Context("")
			return testing.AllocsPerRun(1, func() {
				if _, err := planner.Build(context, statements[0].AST); err != nil {
					t.Fatal(err)
				}
			})
		}
		if few, many := work(1000), work(10000); many > 12*few {
			t.Errorf("%s: planning 1,000 values allocates %.0f times, 10,000 values %.0f times", name, few, many)
		}
	}
}

// TestManyRelations checks that the optimizer chooses no cross join for a connected join graph, however many relations
// it has.
func TestManyRelations(t *testing.T) {
	c := plannertest.NewCatalog()
	if err := c.Define("CREATE TABLE t (a int PRIMARY KEY, b int, c int)"); err != nil {
		t.Fatal(err)
	}
	for _, n := range []int{5, 12, 40, 90} {
		var tables, conditions []string
		for i := range n {
			tables = append(tables, fmt.Sprintf("t t%d", i))
			conditions = append(conditions, fmt.Sprintf("t%d.a = f.b + %d", i, i))
		}
		text := "SELECT count(*) FROM " + strings.Join(tables, ", ") + ", t f WHERE " +
			strings.Join(conditions, " AND ")
		p, err := c.Plan(text)
		if err != nil {
			t.Fatal(err)
		}
		if err := plannertest.CheckPlan(p); err != nil {
			t.Fatal(err)
		}
		relations := 0
		var walk func(plan.Node)
		walk = func(n plan.Node) {
			switch x := n.(type) {
			case *plan.Join:
				if x.Method == plan.NestedLoop && len(x.On) == 0 {
					t.Errorf("a join without a condition")
				}
			case *plan.Scan, *plan.LookupJoin:
				relations++
			}
			for _, in := range n.Inputs() {
				walk(in)
			}
		}
		if walk(p.Root); relations != n+1 {
			t.Errorf("%d relations of %d", relations, n+1)
		}
	}
}
