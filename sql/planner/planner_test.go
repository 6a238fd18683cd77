package planner

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/explain"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/statistics"
	"github.com/cairndb/cairn/sql/types"
)

// TestPlans runs the datadriven scripts in testdata/plans. The input of each command is SQL, and the output is its
// result or the error with its position.
//
//	define                    runs CREATE TABLE, CREATE INDEX and CREATE VIEW
//	rows table=t count=n [distinct=(c:n[:low:high], …)]
//	                          sets a table's row count, and the distinct count and range of its columns
//	plan [without=(m, …)] [costs] [verbose]
//	                          prints the plan as EXPLAIN does, with the given methods disabled
//	columns                   prints the result columns and the parameter types
//	deparse [qualify]         prints a query as pg_get_viewdef does, or as the catalog stores it
//	expression [table=t]      prints an expression as the catalog stores it and as psql shows it
func TestPlans(t *testing.T) {
	datadriven.Walk(t, "testdata/plans", func(t *testing.T, path string) {
		c := newTestCatalog()
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			out, err := runCommand(c, d)
			if err != nil {
				return formatError(err)
			}
			return out
		})
	})
}

func formatError(err error) string {
	e, ok := err.(*pgerror.Error)
	if !ok {
		return "ERROR: " + err.Error() + "\n"
	}
	var b strings.Builder
	fmt.Fprintf(&b, "ERROR %s: %s", e.Code, e.Message)
	if e.Position > 0 {
		fmt.Fprintf(&b, " (at %d)", e.Position)
	}
	if e.Detail != "" {
		fmt.Fprintf(&b, "\nDETAIL: %s", e.Detail)
	}
	if e.Hint != "" {
		fmt.Fprintf(&b, "\nHINT: %s", e.Hint)
	}
	return b.String() + "\n"
}

func buildText(c *testCatalog, text string) (*plan.Plan, error) {
	statements, err := postgres.Parse(text)
	if err != nil {
		return nil, err
	}
	return Build(c.context(text), statements[0].AST)
}

// methodNames maps the suffixes of the enable_* settings to their methods.
var methodNames = map[string]plan.Methods{
	"seqscan": plan.SequentialScans, "indexscan": plan.IndexScans, "indexonlyscan": plan.IndexOnlyScans,
	"bitmapscan": plan.CombinedScans, "hashjoin": plan.HashJoins, "mergejoin": plan.MergeJoins,
	"nestloop": plan.NestedLoops, "sort": plan.Sorts, "incremental_sort": plan.IncrementalSorts,
	"hashagg": plan.HashAggregates,
}

func runCommand(c *testCatalog, d *datadriven.TestData) (string, error) {
	switch d.Cmd {
	case "define":
		return "", c.define(d.Input)
	case "rows":
		var table string
		var count int
		var distinct []string
		for _, a := range d.CmdArgs {
			switch a.Key {
			case "table":
				table = a.Vals[0]
			case "distinct":
				distinct = a.Vals
			case "count":
				count, _ = strconv.Atoi(a.Vals[0])
			}
		}
		t := c.relations[table].(*catalog.Table)
		c.analyzed[t.ID] = analyzedAs(t, float64(count), distinct)
		return "", nil
	case "plan":
		c.disabled = 0
		for _, a := range d.CmdArgs {
			if a.Key == "without" {
				for _, name := range a.Vals {
					c.disabled |= methodNames[name]
				}
			}
		}
		p, err := buildText(c, d.Input)
		if err != nil {
			return "", err
		}
		if err := checkPlan(p); err != nil {
			return "", err
		}
		options := explain.Options{Verbose: d.HasArg("verbose"), Costs: d.HasArg("costs")}
		lines, err := explain.Print(context.Background(), nil, p, options, nil)
		return strings.Join(lines, "\n") + "\n", err
	case "columns":
		p, err := buildText(c, d.Input)
		if err != nil {
			return "", err
		}
		if err := checkPlan(p); err != nil {
			return "", err
		}
		var b strings.Builder
		for _, k := range p.Columns {
			fmt.Fprintf(&b, "%s %s\n", k.Name, k.Type.String())
		}
		for i, k := range p.Parameters {
			fmt.Fprintf(&b, "$%d %s\n", i+1, k.String())
		}
		return b.String(), nil
	case "deparse":
		statements, err := postgres.Parse(d.Input)
		if err != nil {
			return "", err
		}
		q, err := bind.DeparseQuery(c.context(d.Input), statements[0].AST.(parser.Query),
			map[bool]bind.QueryStyle{true: bind.StoredQuery, false: bind.PrettyQuery}[d.HasArg("qualify")])
		return q + "\n", err
	case "expression":
		return deparseExpression(c, d)
	}
	return "", fmt.Errorf("unknown command %q", d.Cmd)
}

// analyzedAs returns statistics for a table. Each element of columns has the form name:distinct[:low:high].
func analyzedAs(t *catalog.Table, rows float64, columns []string) *statistics.Table {
	out := &statistics.Table{Rows: rows}
	for _, text := range columns {
		f := strings.Split(text, ":")
		column := t.ColumnNamed(f[0])
		known := &statistics.Column{ID: uint32(column.ID), Type: column.Type}
		known.Distinct, _ = strconv.ParseFloat(f[1], 64)
		for _, bound := range f[2:] {
			cast, _ := types.FindCast(types.Unknown, column.Type, types.ExplicitCast)
			if v, err := cast.Eval(&types.Context{}, types.String(bound)); err == nil {
				known.Bounds = append(known.Bounds, v)
			}
		}
		out.Columns = append(out.Columns, known)
	}
	slices.SortFunc(out.Columns, func(a, b *statistics.Column) int { return int(a.ID) - int(b.ID) })
	return out
}

func deparseExpression(c *testCatalog, d *datadriven.TestData) (string, error) {
	e, err := parseTestExpression(d.Input)
	if err != nil {
		return "", err
	}
	var name, typ string
	for _, a := range d.CmdArgs {
		switch a.Key {
		case "table":
			name = a.Vals[0]
		case "type":
			typ = strings.Join(a.Vals, ",")
		}
	}
	what := "DEFAULT expressions"
	context := c.context("SELECT " + d.Input)
	var table *catalog.Table
	if name != "" {
		table, what = c.relations[name].(*catalog.Table), "check constraints"
	}
	var want *types.T
	if typ != "" {
		want, _ = types.ByName(typ)
	}
	s, columns, err := bind.TableExpression(context, table, e, want, what)
	if err != nil {
		return "", err
	}
	names := func(id plan.ColumnID) string { return table.Columns[id-1].Name }
	return fmt.Sprintf("%s\n%s\n%v\n", bind.Deparse(s, names), bind.DeparsePretty(s, names), columns), nil
}

// checkPlan checks the invariants of a plan: each node gets the columns that it uses from its inputs or from an outer
// query, and the root yields the result columns.
func checkPlan(p *plan.Plan) error {
	var outer plan.ColumnSet
	if err := checkNode(p.Root, outer); err != nil {
		return err
	}
	have := plan.ColumnSetOf(p.Root.Output()...)
	for _, c := range p.Columns {
		if !have.Has(c.ID) {
			return fmt.Errorf("the root lacks result column %d (%s)", c.ID, c.Name)
		}
	}
	return nil
}

// checkNode checks a tree whose expressions may also use the columns of outer.
func checkNode(n plan.Node, outer plan.ColumnSet) error {
	available := outer.Clone()
	for _, in := range n.Inputs() {
		available.AddAll(in.Output())
	}
	switch x := n.(type) {
	case *plan.JoinGroup:
		return fmt.Errorf("a join group is left over")
	case *plan.Scan:
		available.AddAll(plan.TableColumnIDs(x.Columns))
		for _, c := range x.Columns {
			if !plan.IndexContains(x.Table, x.Index, c.Column) {
				return fmt.Errorf("index %s lacks column %d", x.Index.Name, c.Column)
			}
		}
	case *plan.LookupJoin:
		available.AddAll(plan.TableColumnIDs(x.Columns))
	case *plan.IndexJoin, *plan.VirtualScan, *plan.Window:
		available.AddAll(n.Output())
	case *plan.Insert:
		if x.OnConflict != nil {
			available.AddAll(plan.TableColumnIDs(x.OnConflict.Existing))
		}
	}
	var err error
	check := func(s plan.Scalar) {
		if used := plan.ColumnsOf(s); !used.SubsetOf(available) && err == nil {
			used.Subtract(available)
			err = fmt.Errorf("%T uses columns %v that are not there", n, used.IDs())
		}
		plan.AnyScalar(s, func(y plan.Scalar) bool {
			if q, ok := y.(*plan.Subquery); ok && err == nil {
				inner := available.Clone()
				err = checkNode(q.Query, inner)
			}
			return false
		})
	}
	plan.VisitNodeScalars(n, check)
	need := func(input plan.Node, ids ...plan.ColumnID) {
		have := plan.ColumnSetOf(input.Output()...)
		for _, id := range ids {
			if !have.Has(id) && err == nil {
				err = fmt.Errorf("%T needs column %d, which its input lacks", n, id)
			}
		}
	}
	switch x := n.(type) {
	case *plan.Project:
		need(x.Input, x.Keep...)
	case *plan.Join:
		need(x.Left, x.EqualLeft...)
		need(x.Right, x.EqualRight...)
	case *plan.Aggregate:
		need(x.Input, x.GroupBy...)
		for _, a := range x.Aggregates {
			need(x.Input, a.Arguments...)
		}
	case *plan.Sort:
		for _, k := range x.Keys {
			need(x.Input, k.ID)
		}
	case *plan.DistinctRows:
		need(x.Input, x.On...)
	case *plan.Insert:
		need(x.Input, plan.TableColumnIDs(x.Row)...)
	case *plan.Update:
		need(x.Input, plan.TableColumnIDs(x.Old)...)
		need(x.Input, plan.TableColumnIDs(x.New)...)
	case *plan.Delete:
		need(x.Input, plan.TableColumnIDs(x.Old)...)
	case *plan.SetOperation:
		need(x.Left, x.LeftColumns...)
		need(x.Right, x.RightColumns...)
	case *plan.LockRows:
		for _, t := range x.Tables {
			need(x.Input, t.Keys...)
		}
	case *plan.IndexJoin:
		need(x.Input, x.PrimaryKey...)
	}
	if err != nil {
		return err
	}
	below := outer
	if j, ok := n.(*plan.Join); ok && j.Lateral {
		if err := checkNode(j.Left, outer); err != nil {
			return err
		}
		right := outer.Clone()
		right.AddAll(j.Left.Output())
		return checkNode(j.Right, right)
	}
	for _, in := range n.Inputs() {
		if err := checkNode(in, below); err != nil {
			return err
		}
	}
	return nil
}

// TestDefaultsOfManyRowsAreComputedTogether checks that the defaults of a multi-row VALUES are computed in one
// projection, so that a default such as nextval does not need a round trip for each row.
func TestDefaultsOfManyRowsAreComputedTogether(t *testing.T) {
	c := newTestCatalog()
	if err := c.define("CREATE TABLE t (a int PRIMARY KEY, b timestamp DEFAULT (CURRENT_TIMESTAMP))"); err != nil {
		t.Fatal(err)
	}
	for text, together := range map[string]bool{
		"INSERT INTO t (a) VALUES (1)": false, "INSERT INTO t (a) VALUES (1), (2)": true,
	} {
		statements, err := postgres.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		p, err := Build(c.context(text), statements[0].AST)
		if err != nil {
			t.Fatal(err)
		}
		if _, above := p.Root.(*plan.Insert).Input.(*plan.Project); above != together {
			t.Errorf("%s: its input is %T", text, p.Root.(*plan.Insert).Input)
		}
	}
}

// TestPlanningLongListsIsLinear checks that planning ten times as many values takes about ten times the work. It counts
// allocations instead of time, so that load on the machine cannot affect the result.
func TestPlanningLongListsIsLinear(t *testing.T) {
	c := newTestCatalog()
	if err := c.define(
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
			context := c.context("")
			return testing.AllocsPerRun(1, func() {
				if _, err := Build(context, statements[0].AST); err != nil {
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
	c := newTestCatalog()
	if err := c.define("CREATE TABLE t (a int PRIMARY KEY, b int, c int)"); err != nil {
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
		p, err := buildText(c, text)
		if err != nil {
			t.Fatal(err)
		}
		if err := checkPlan(p); err != nil {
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
