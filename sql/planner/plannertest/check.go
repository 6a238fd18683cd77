package plannertest

import (
	"fmt"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// CheckPlan checks the invariants of a plan: each node gets the columns that it uses from its inputs or from an outer
// query, and the root yields the result columns.
func CheckPlan(p *plan.Plan) error {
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
	case *plan.IndexJoin, *plan.VirtualScan, *plan.Window, *plan.RowTriggers:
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
