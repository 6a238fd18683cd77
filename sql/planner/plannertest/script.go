package plannertest

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/statistics"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/explain"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// RunScripts runs the datadriven scripts in a directory. The input of each command is SQL, and the output is its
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
func RunScripts(t *testing.T, directory string) {
	datadriven.Walk(t, directory, func(t *testing.T, path string) {
		c := NewCatalog()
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

// Plan parses and plans a statement.
func (c *Catalog) Plan(text string) (*plan.Plan, error) {
	statements, err := postgres.Parse(text)
	if err != nil {
		return nil, err
	}
	return planner.Build(c.Context(text), statements[0].AST)
}

// methodNames maps the suffixes of the enable_* settings to their methods.
var methodNames = map[string]plan.Methods{
	"seqscan": plan.SequentialScans, "indexscan": plan.IndexScans, "indexonlyscan": plan.IndexOnlyScans,
	"bitmapscan": plan.CombinedScans, "hashjoin": plan.HashJoins, "mergejoin": plan.MergeJoins,
	"nestloop": plan.NestedLoops, "sort": plan.Sorts, "incremental_sort": plan.IncrementalSorts,
	"hashagg": plan.HashAggregates,
}

func runCommand(c *Catalog, d *datadriven.TestData) (string, error) {
	switch d.Cmd {
	case "define":
		return "", c.Define(d.Input)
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
		p, err := c.Plan(d.Input)
		if err != nil {
			return "", err
		}
		if err := CheckPlan(p); err != nil {
			return "", err
		}
		options := explain.Options{Verbose: d.HasArg("verbose"), Costs: d.HasArg("costs")}
		lines, err := explain.Print(context.Background(), nil, p, options, nil)
		return strings.Join(lines, "\n") + "\n", err
	case "columns":
		p, err := c.Plan(d.Input)
		if err != nil {
			return "", err
		}
		if err := CheckPlan(p); err != nil {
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
		stored, err := bind.StoreQuery(c.Context(d.Input), statements[0].AST.(parser.Query))
		if err != nil {
			return "", err
		}
		q, err := bind.DeparseQuery(c.Context(d.Input), stored, !d.HasArg("plain"))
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

func deparseExpression(c *Catalog, d *datadriven.TestData) (string, error) {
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
	context := c.Context("SELECT " + d.Input)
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
