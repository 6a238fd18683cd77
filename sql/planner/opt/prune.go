package opt

import (
	"slices"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// prune removes unused scan columns, projection items, aggregates and window functions, and joins and groupings that
// have no effect. needed are the columns that the ancestors of n use.
func (o *optimizer) prune(n plan.Node, needed plan.ColumnSet) (result plan.Node) {
	o.Poll()
	if invariants.Enabled {
		wanted := slices.DeleteFunc(slices.Clone(n.Output()), func(id plan.ColumnID) bool { return !needed.Has(id) })
		defer o.verifyStep("prune", n, nil, wanted, &result)
	}
	switch x := n.(type) {
	case *plan.Scan:
		c := *x
		need := withScalars(needed, x.Filter)
		c.Columns, c.FilterOnly = keepColumns(x.Columns, need), plan.ColumnSet{}
		for _, column := range c.Columns {
			if !needed.Has(column.ID) {
				c.FilterOnly.Add(column.ID)
			}
		}
		return &c
	case *plan.VirtualScan:
		c := *x
		c.Columns = keepColumns(x.Columns, withScalars(needed, x.Filter))
		return &c
	case *plan.Project:
		return o.pruneProject(x, needed)
	case *plan.Filter:
		if anti := asAntiJoin(x, needed); anti != nil && o.Apply(plan.SimplifyOuterJoin) {
			return o.prune(anti, needed)
		}
	case *plan.Join:
		if o.canEliminateLeftJoin(x, needed) && o.Apply(plan.EliminateLeftJoin) {
			return o.prune(x.Left, needed)
		}
		need := withScalars(needed, x.On)
		c := *x
		if x.Lateral {
			need.Union(plan.FreeColumns(x.Right))
		}
		if x.NullAware {
			need.Union(plan.ColumnsOf(x.On...))
		}
		c.Left, c.Right = o.prune(x.Left, need), o.prune(x.Right, need)
		return &c
	case *plan.JoinGroup:
		need := withScalars(needed, x.On)
		c := &plan.JoinGroup{On: x.On, Links: x.Links}
		for _, in := range x.Members {
			c.Members = append(c.Members, o.prune(in, need))
		}
		return c
	case *plan.Aggregate:
		return o.pruneAggregate(x, needed)
	case *plan.DistinctRows:
		if o.IsUnique(x.Input, plan.ColumnSetOf(x.On...)) && o.Apply(plan.EliminateGrouping) {
			return o.prune(x.Input, needed)
		}
	case *plan.SetOperation:
		return o.pruneSetOperation(x, needed)
	case *plan.Window:
		return o.pruneWindow(x, needed)
	case *plan.With:
		tables := slices.Clone(x.CTEs)
		for i, t := range tables {
			tables[i].Query = o.prune(t.Query, plan.ColumnSetOf(t.Columns...))
		}
		return &plan.With{CTEs: tables, Input: o.prune(x.Input, needed)}
	case *plan.LockRows:
		return o.pruneLock(x, needed)
	case *plan.Update, *plan.Delete, *plan.Insert:
		n = o.leaveUnread(n, needed)
	}
	return o.pruneInputs(n, needed)
}

// asAntiJoin turns a LEFT JOIN b ON b.k = a.k WHERE b.k IS NULL into an anti join, which needs only the first match of
// each row. It returns nil if x has another form, or if a column of b is needed.
func asAntiJoin(x *plan.Filter, needed plan.ColumnSet) plan.Node {
	j, ok := x.Input.(*plan.Join)
	if !ok || j.Kind != plan.Left || j.Lateral {
		return nil
	}
	right := plan.ColumnSetOf(j.Right.Output()...)
	unmatched, rest := plan.Partition(x.Conditions, func(c plan.Scalar) bool {
		test, ok := c.(*plan.IsNull)
		if !ok || test.Negated {
			return false
		}
		v, ok := test.Argument.(*plan.Variable)
		if !ok || !right.Has(v.ID) || v.T.Family == types.TupleFamily {
			return false
		}
		rejectsNull := func(on plan.Scalar) bool { return plan.RejectsNulls(on, plan.ColumnSetOf(v.ID)) }
		return plan.ColumnNeverNull(j.Right, v.ID) || slices.ContainsFunc(j.On, rejectsNull)
	})
	if len(unmatched) == 0 || withScalars(needed, rest).Intersects(right) || plan.NodeIsVolatile(j) {
		return nil
	}
	anti := *j
	anti.Kind = plan.Anti
	return plan.WithFilter(&anti, rest)
}

// pruneInputs keeps n as it is, and reduces its inputs to the columns that n or its ancestors use.
func (o *optimizer) pruneInputs(n plan.Node, needed plan.ColumnSet) plan.Node {
	if len(n.Inputs()) == 0 {
		return n
	}
	i := -1
	return plan.CopyNode(n, func(input plan.Node) plan.Node {
		i++
		return o.prune(input, neededOfInput(n, i, needed))
	})
}

// neededOfInput returns the columns of the input number i of n that n uses, together with those of its ancestors.
func neededOfInput(n plan.Node, i int, needed plan.ColumnSet) plan.ColumnSet {
	need := n.InputColumns(i)
	need.Union(needed)
	plan.VisitNodeScalars(n, func(s plan.Scalar) { plan.AddColumns(&need, s) })
	return need
}

func withScalars(needed plan.ColumnSet, list []plan.Scalar) plan.ColumnSet {
	need := needed.Clone()
	for _, s := range list {
		plan.AddColumns(&need, s)
	}
	return need
}

// keepColumns returns the columns of a table that are in needed.
func keepColumns(columns []plan.TableColumn, needed plan.ColumnSet) []plan.TableColumn {
	kept := make([]plan.TableColumn, 0, len(columns))
	for _, c := range columns {
		if needed.Has(c.ID) {
			kept = append(kept, c)
		}
	}
	return kept
}

func (o *optimizer) pruneProject(x *plan.Project, needed plan.ColumnSet) plan.Node {
	c := &plan.Project{}
	need := plan.ColumnSet{}
	for _, i := range x.Items {
		if needed.Has(i.ID) || plan.IsVolatile(i.Value) {
			c.Items = append(c.Items, i)
			plan.AddColumns(&need, i.Value)
		}
	}
	output := plan.ColumnSetOf(x.Input.Output()...)
	for _, id := range x.Keep {
		if needed.Has(id) {
			c.Keep = append(c.Keep, id)
			need.Add(id)
		}
	}
	// The items may refer to outer columns, which the input does not supply.
	for _, id := range need.IDs() {
		if !output.Has(id) {
			need.Remove(id)
		}
	}
	c.Input = o.prune(x.Input, need)
	if len(c.Items) == 0 {
		return c.Input
	}
	// Merge adjacent projections.
	if in, ok := c.Input.(*plan.Project); ok {
		if merged := o.mergeProjects(c, in); merged != nil {
			return merged
		}
	}
	return c
}

// mergeProjects merges two adjacent projections. It returns nil if that would evaluate an expression more often or is
// otherwise unsafe.
func (o *optimizer) mergeProjects(above, below *plan.Project) plan.Node {
	uses := map[plan.ColumnID]int{}
	for _, id := range above.Keep {
		uses[id]++
	}
	for _, i := range above.Items {
		if plan.HasSubquery(i.Value) {
			return nil
		}
		var walk func(plan.Scalar)
		walk = func(s plan.Scalar) {
			if v, ok := s.(*plan.Variable); ok {
				uses[v.ID]++
			}
			plan.VisitChildren(s, walk)
		}
		walk(i.Value)
	}
	values := map[plan.ColumnID]plan.Scalar{}
	merged := &plan.Project{Input: below.Input}
	for _, i := range below.Items {
		if o.Poll(); plan.IsVolatile(i.Value) || plan.HasSubquery(i.Value) || plan.TooHighToSubstitute(i.Value) {
			return nil
		}
		if slices.Contains(above.Keep, i.ID) {
			merged.Items = append(merged.Items, i)
			if uses[i.ID] > 1 {
				if _, simple := i.Value.(*plan.Variable); !simple {
					return nil
				}
			}
		} else if _, simple := i.Value.(*plan.Variable); uses[i.ID] > 1 && !simple {
			if _, constant := i.Value.(*plan.Constant); !constant {
				return nil
			}
		}
		values[i.ID] = i.Value
	}
	if !o.Apply(plan.MergeProjections) {
		return nil
	}
	for _, id := range above.Keep {
		if values[id] == nil {
			merged.Keep = append(merged.Keep, id)
		}
	}
	for _, i := range above.Items {
		merged.Items = append(merged.Items, plan.Item{ID: i.ID, Value: o.refold(plan.Substitute(i.Value, values))})
	}
	return merged
}

func (o *optimizer) pruneAggregate(x *plan.Aggregate, needed plan.ColumnSet) plan.Node {
	c := *x
	c.Aggregates = nil
	for _, a := range x.Aggregates {
		if !needed.Has(a.ID) &&
			!(len(x.GroupBy) == 0 && len(c.Aggregates) == 0 && a.ID == x.Aggregates[len(x.Aggregates)-1].ID) {
			continue
		}
		c.Aggregates = append(c.Aggregates, a)
	}
	need := c.InputColumns(0)
	if !needed.Has(x.GroupingID) {
		c.GroupingID = 0
	}
	if len(x.GroupingSets) == 0 && len(x.GroupBy) > 0 {
		if len(c.Aggregates) == 0 && o.IsUnique(x.Input, need) && o.Apply(plan.EliminateGrouping) {
			return o.prune(x.Input, needed)
		}
		c.GroupBy = o.neededGroups(x, needed)
	}
	c.Input = o.prune(x.Input, need)
	return &c
}

func (o *optimizer) pruneWindow(x *plan.Window, needed plan.ColumnSet) plan.Node {
	c := *x
	c.Functions = nil
	for _, f := range x.Functions {
		if needed.Has(f.ID) {
			c.Functions = append(c.Functions, f)
		}
	}
	if len(c.Functions) == 0 {
		return o.prune(x.Input, needed)
	}
	need := c.InputColumns(0)
	need.Union(needed)
	c.Input = o.prune(x.Input, need)
	return &c
}

// pruneSetOperation removes columns only from UNION ALL, because the other set operations compare whole rows.
func (o *optimizer) pruneSetOperation(x *plan.SetOperation, needed plan.ColumnSet) plan.Node {
	c := *x
	if x.Operator == plan.Union && x.All {
		c.Columns, c.LeftColumns, c.RightColumns = nil, nil, nil
		for i, id := range x.Columns {
			if needed.Has(id) {
				c.Columns = append(c.Columns, id)
				c.LeftColumns = append(c.LeftColumns, x.LeftColumns[i])
				c.RightColumns = append(c.RightColumns, x.RightColumns[i])
			}
		}
	}
	c.Left = o.prune(x.Left, plan.ColumnSetOf(c.LeftColumns...))
	c.Right = o.prune(x.Right, plan.ColumnSetOf(c.RightColumns...))
	return &c
}
