package opt

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// addImplementations adds the candidate plans for a group that holds a node of the normalized tree.
func (o *optimizer) addImplementations(c *candidates, g *group) {
	switch x := g.node.(type) {
	case *plan.Scan:
		if x.Table.Hierarchy != nil {
			o.addAppends(c, g, x)
		} else {
			o.addScans(c, g, x)
		}
	case *plan.VirtualScan:
		c.add(o.planVirtual(x, o.rowsOf(g), nil))
	case *plan.Filter:
		in := o.best(g.inputs[0], c.required)
		e := in.Estimated()
		c.add(
			costed(&plan.Filter{Input: in, Conditions: cheapestFirst(x.Conditions)}, o.rowsOf(g), e.Startup,
				e.Cost+e.Rows*0.1+o.filterCost(x.Conditions, e.Rows)),
		)
	case *plan.Project:
		o.addProject(c, g, x)
	case *plan.Join:
		o.addLateralJoin(c, g, x)
	case *plan.Aggregate:
		o.addAggregates(c, g, x)
	case *plan.DistinctRows:
		o.addDistinct(c, g, x)
	case *plan.Sort:
		c.add(o.best(g.inputs[0], required{order: x.Keys, fraction: c.fraction}))
	case *plan.Limit:
		c.add(o.planLimit(g, x))
	case *plan.LockRows:
		c.add(o.planLock(c, g, x))
	case *plan.Update:
		c.add(o.planChange(g, x.Old, scanLock(x)))
	case *plan.Delete:
		c.add(o.planChange(g, x.Old, kvpb.LockUpdate))
	case *plan.RowTriggers:
		c.add(o.planChange(g, x.Old, x.LockStrength()))
	case *plan.Window:
		in := o.best(g.inputs[0], allRowsAnyOrder)
		n := *x
		n.Input = in
		e := in.Estimated()
		startup := e.Cost + sortCost(e.Rows)
		c.add(costed(&n, e.Rows, startup, startup+e.Rows))
	case *plan.SetOperation:
		c.add(o.planOther(g))
		o.addMergeUnion(c, g, x)
	case *plan.With:
		in := o.best(g.inputs[0], c.required)
		e := *in.Estimated()
		for _, t := range x.CTEs {
			e.Startup, e.Cost = e.Startup+t.Query.Estimated().Cost, e.Cost+t.Query.Estimated().Cost
		}
		c.add(costed(&plan.With{CTEs: x.CTEs, Input: in}, e.Rows, e.Startup, e.Cost))
	default:
		c.add(o.planOther(g))
	}
}

// withBest returns the node of a group with the cheapest plans of its inputs as children.
func (o *optimizer) withBest(g *group) plan.Node {
	i := -1
	return plan.MapNode(g.node,
		func(plan.Node) plan.Node { i++; return o.best(g.inputs[i], allRowsAnyOrder) }, keepScalar)
}

// planOther plans a node that has only one implementation.
func (o *optimizer) planOther(g *group) plan.Node {
	n := o.withBest(g)
	rows, cost := o.rowsOf(g), 0.0
	for _, in := range n.Inputs() {
		cost += in.Estimated().Cost
	}
	startup := cost
	if s, ok := n.(*plan.SetOperation); ok && s.Operator == plan.Union && s.All {
		startup = s.Left.Estimated().Startup
	}
	return costed(n, rows, startup, cost+rows*0.1)
}

// addMergeUnion adds a candidate for UNION that merges its inputs in the required order. Without ALL, they are sorted
// by the other columns too, so that duplicates are adjacent.
func (o *optimizer) addMergeUnion(c *candidates, g *group, x *plan.SetOperation) {
	if x.Operator != plan.Union || len(c.order) == 0 || !g.hasKeys(c.order) || plan.NodeIsVolatile(x) {
		return
	}
	n := *x
	n.All, n.Order = true, c.order
	if !x.All {
		ordered := plan.ColumnSetOf(plan.KeyColumns(c.order)...)
		for _, id := range x.Columns {
			if !ordered.Has(id) {
				n.Order = append(slices.Clip(n.Order), plan.OrderKey{ID: id})
			}
		}
	}
	side := func(in *group, columns []plan.ColumnID) plan.Node {
		order := slices.Clone(n.Order)
		for i := range order {
			order[i].ID = columns[slices.Index(x.Columns, order[i].ID)]
		}
		return o.best(in, required{order: order, fraction: c.fraction})
	}
	n.Left, n.Right = side(g.inputs[0], x.LeftColumns), side(g.inputs[1], x.RightColumns)
	l, r := n.Left.Estimated(), n.Right.Estimated()
	// If both inputs must be sorted first, one sort is simpler, unless its plan violates a hint.
	mustSort := l.Startup+r.Startup >= (l.Cost+r.Cost)/2
	if (mustSort && c.violations == 0) || !o.Apply(plan.MergeUnion) {
		return
	}
	merged := costed(&n, o.rowsOf(g), l.Startup+r.Startup, l.Cost+r.Cost+o.rowsOf(g)*mergeCost)
	if x.All {
		c.add(merged)
		return
	}
	distinct := &plan.DistinctRows{Input: merged, On: x.Columns, Ordered: true}
	c.add(costed(distinct, n.Rows, n.Startup, n.Cost+(l.Rows+r.Rows)*orderedCost))
}

// planScalar plans the subqueries in an expression, each only once.
func (o *optimizer) planScalar(s plan.Scalar) plan.Scalar {
	o.Poll()
	if !plan.HasSubquery(s) {
		return s
	}
	e, ok := s.(*plan.Subquery)
	if !ok {
		return plan.MapChildren(s, o.planScalar, nil)
	}
	if planned := o.planned[e]; planned != nil {
		return planned
	}
	planned := plan.MapChildren(e, o.planScalar, func(plan.Node) plan.Node {
		return o.planSubquery(e)
	}).(*plan.Subquery)
	if o.planned == nil {
		o.planned = map[*plan.Subquery]*plan.Subquery{}
	}
	o.planned[e], o.planned[planned] = planned, planned
	return planned
}

// planSubquery optimizes the query of a subquery that was not turned into a join.
func (o *optimizer) planSubquery(e *plan.Subquery) plan.Node {
	q := o.prune(o.push(o.normalizedQuery(e), nil), resultColumns(e))
	g := o.groupOf(q)
	return o.best(g, needOf(e, o.rowsOf(g)))
}

// needOf returns the part of its query's rows that a subquery reads.
func needOf(e *plan.Subquery, rows float64) required {
	if e.Kind == plan.Exists {
		return required{fraction: fractionOf(1, rows)}
	}
	return allRowsAnyOrder
}

// addProject adds the candidate for a projection. It passes the required order on to the input if all of its columns
// come from the input unchanged, possibly under other IDs.
func (o *optimizer) addProject(c *candidates, g *group, x *plan.Project) {
	below := required{fraction: c.fraction}
	for _, k := range c.order {
		for _, i := range x.Items {
			if i.ID == k.ID {
				k.ID = 0
				if v := sortedColumn(i.Value); v != nil {
					k.ID = v.ID
				}
				break
			}
		}
		if k.ID == 0 || !g.inputs[0].columns().Has(k.ID) {
			below.order = nil
			break
		}
		below.order = append(below.order, k)
	}
	c.add(o.projectOver(x, o.best(g.inputs[0], below)))
	if len(below.order) < len(c.order) {
		o.addExpressionOrders(c, g.inputs[0], x)
	}
}

// projectOver returns the projection x with the plan in as its input.
func (o *optimizer) projectOver(x *plan.Project, in plan.Node) *plan.Project {
	e := in.Estimated()
	p := o.rejoinTargets(&plan.Project{Input: in, Keep: x.Keep, Items: x.Items})
	costed(p, e.Rows, e.Startup, e.Cost+e.Rows*0.05*float64(len(x.Items)))
	return p
}

// rejoinTargets undoes the split of a select list into two projections. The binder computes volatile items after ORDER
// BY, in the projection late, and the others before it. If the sort turned out to be unnecessary, the two projections
// are adjacent, and merging them restores left-to-right evaluation. For example, current_setting then sees a set_config
// earlier in the same row, as in PostgreSQL. Any other projection is returned unchanged.
func (o *optimizer) rejoinTargets(late *plan.Project) *plan.Project {
	early, ok := late.Input.(*plan.Project)
	isPostponed := func(i plan.Item) bool { return o.logical.TargetPositions[i.ID] > 0 && plan.IsVolatile(i.Value) }
	if !ok || !slices.ContainsFunc(late.Items, isPostponed) {
		return late
	}
	joined := &plan.Project{Input: early.Input, Keep: slices.Clone(late.Keep)}
	for _, i := range early.Items {
		readsIt := func(l plan.Item) bool { return plan.ColumnsOf(l.Value).Has(i.ID) }
		if plan.IsVolatile(i.Value) || slices.ContainsFunc(late.Items, readsIt) {
			return late
		}
		if at := slices.Index(joined.Keep, i.ID); at >= 0 {
			joined.Keep, joined.Items = slices.Delete(joined.Keep, at, at+1), append(joined.Items, i)
		}
	}
	joined.Items = append(joined.Items, late.Items...)
	slices.SortStableFunc(joined.Items, func(a, b plan.Item) int {
		return o.logical.TargetPositions[a.ID] - o.logical.TargetPositions[b.ID]
	})
	return joined
}

// addLateralJoin adds the candidate for a lateral join, which runs the right input once for each left row.
func (o *optimizer) addLateralJoin(c *candidates, g *group, x *plan.Join) {
	below := required{fraction: c.fraction}
	if g.inputs[0].hasKeys(c.order) {
		below.order = c.order
	}
	right := allRowsAnyOrder
	if x.BindsValues() {
		below, right.fraction = allRowsAnyOrder, c.fraction
		if g.inputs[1].hasKeys(c.order) {
			right.order = c.order
		}
	}
	n := *x
	n.Method, n.Left, n.Right = plan.NestedLoop, o.best(g.inputs[0], below), o.best(g.inputs[1], right)
	l, r := n.Left.Estimated(), n.Right.Estimated()
	c.add(costed(&n, o.rowsOf(g), l.Startup+r.Startup, l.Cost+math.Max(1, l.Rows)*r.Cost))
}

// hasKeys reports whether a group yields all columns of an order.
func (g *group) hasKeys(order []plan.OrderKey) bool {
	return !slices.ContainsFunc(order, func(k plan.OrderKey) bool { return !g.columns().Has(k.ID) })
}

// addAggregates adds candidates for hash aggregation, for streaming aggregation of sorted input, and for reading min
// and max from indexes.
func (o *optimizer) addAggregates(c *candidates, g *group, x *plan.Aggregate) {
	if n := o.planExtrema(x); n != nil && o.Apply(plan.ExtremaFromIndex) {
		c.add(n)
	}
	grouped := len(x.GroupBy) > 0 && len(x.GroupingSets) == 0
	addOver := func(in plan.Node) {
		n := *x
		n.Input = in
		n.Ordered = grouped && o.groupedTogether(in, x.GroupBy)
		e, rows := in.Estimated(), o.rowsOf(g)
		if n.Ordered {
			c.add(costed(&n, rows, e.Startup, e.Cost+e.Rows*orderedCost+rows*0.1))
			return
		}
		startup := e.Cost + e.Rows*aggregateCost
		if grouped {
			startup += o.penalty(plan.HashAggregates)
		}
		c.add(costed(&n, rows, startup, startup+rows*0.1))
	}
	addOver(o.best(g.inputs[0], allRowsAnyOrder))
	if grouped {
		for _, order := range o.groupingOrders(g.inputs[0], x.GroupBy, c.order) {
			addOver(o.best(g.inputs[0], required{order: order, fraction: c.fraction}))
		}
	}
}

// addDistinct adds candidates that remove duplicates by hashing or by streaming over sorted input. If x.Ordered is set,
// as for DISTINCT ON, the binder has already put the required sort below x, so only streaming applies.
func (o *optimizer) addDistinct(c *candidates, g *group, x *plan.DistinctRows) {
	addOver := func(in plan.Node, ordered bool) {
		n := *x
		n.Input, n.Ordered = in, ordered
		e, rows := in.Estimated(), o.rowsOf(g)
		if ordered {
			c.add(costed(&n, rows, e.Startup, e.Cost+e.Rows*orderedCost))
			return
		}
		penalty := o.penalty(plan.HashAggregates)
		c.add(costed(&n, rows, penalty+e.Startup, penalty+e.Cost+e.Rows*aggregateCost))
	}
	in := o.best(g.inputs[0], allRowsAnyOrder)
	addOver(in, x.Ordered || o.groupedTogether(in, x.On))
	if x.Ordered {
		addOver(o.best(g.inputs[0], required{fraction: c.fraction}), true)
		return
	}
	for _, order := range o.groupingOrders(g.inputs[0], x.On, c.order) {
		addOver(o.best(g.inputs[0], required{order: order, fraction: c.fraction}), true)
	}
}

// groupingOrders returns input orders in which the rows of each group are adjacent, and which the input provides
// cheaply or the parent requires.
func (o *optimizer) groupingOrders(in *group, columns []plan.ColumnID, wanted []plan.OrderKey) [][]plan.OrderKey {
	var orders [][]plan.OrderKey
	set := plan.ColumnSetOf(columns...)
	complete := func(keys []plan.OrderKey) {
		left := set.Clone()
		var order []plan.OrderKey
		for _, k := range keys {
			if left.Has(k.ID) {
				left.Remove(k.ID)
				order = append(order, k)
			}
		}
		for _, id := range columns {
			if left.Has(id) {
				left.Remove(id)
				order = append(order, plan.OrderKey{ID: id})
			}
		}
		if len(order) > 0 &&
			!slices.ContainsFunc(orders, func(other []plan.OrderKey) bool { return slices.Equal(order, other) }) {
			orders = append(orders, order)
		}
	}
	if len(wanted) > 0 && set.Has(wanted[0].ID) {
		complete(wanted)
	}
	for _, keys := range o.naturalOrders(in) {
		n := 0
		for n < len(keys) && set.Has(keys[n].ID) {
			n++
		}
		if n == len(columns) {
			complete(keys[:n])
		}
	}
	if o.options.Disabled&plan.HashAggregates != 0 {
		complete(nil)
	}
	return orders
}

// groupedTogether reports whether the order of n makes all rows that are equal in columns adjacent.
func (o *optimizer) groupedTogether(n plan.Node, columns []plan.ColumnID) bool {
	keys, constants := o.provided(n)
	left := plan.ColumnSetOf(columns...)
	left.Subtract(constants)
	for _, k := range keys {
		if left.Empty() {
			return true
		}
		if !left.Has(k.ID) {
			if constants.Has(k.ID) {
				continue
			}
			return false
		}
		left.Remove(k.ID)
	}
	return left.Empty()
}

// planExtrema plans an aggregation that consists only of min and max by reading one entry from the end of an index for
// each. It returns nil if an aggregate has no suitable index.
func (o *optimizer) planExtrema(x *plan.Aggregate) plan.Node {
	if len(x.GroupBy) > 0 || len(x.GroupingSets) > 0 {
		return nil
	}
	var all plan.Node
	for _, a := range x.Aggregates {
		n := o.planExtremum(x.Input, a)
		if n == nil {
			return nil
		}
		if all != nil {
			l, r := all.Estimated(), n.Estimated()
			n = costed(&plan.Join{Kind: plan.Inner, Method: plan.NestedLoop, Left: all, Right: n}, 1, l.Cost+r.Cost,
				l.Cost+r.Cost)
		}
		all = n
	}
	return all
}

// extremumRows returns the rows of an aggregation's input in which the column id is not NULL, or nil if no index can
// provide them in order. The input must be a scan or UNION ALL, with or without a projection.
func (o *optimizer) extremumRows(input plan.Node, id plan.ColumnID) plan.Node {
	// For a row, IS NOT NULL would also reject a value with a NULL field.
	isRow := o.TypeOf(id).Family == types.TupleFamily
	if union, ok := unprojected(input).(*plan.SetOperation); ok {
		if union.Operator != plan.Union || !union.All || isRow || !rerunnable(input) {
			return nil
		}
		notNull := &plan.IsNull{Argument: o.Variable(id), Negated: true}
		return o.prune(o.push(input, []plan.Scalar{notNull}), plan.ColumnSetOf(id))
	}
	var items []plan.Item
	if p, ok := input.(*plan.Project); ok && !plan.NodeIsVolatile(p) {
		input, items = p.Input, p.Items
	}
	scan, ok := input.(*plan.Scan)
	if !ok {
		return nil
	}
	c := *scan
	var rows plan.Node = &c
	var value plan.Scalar = o.Variable(id)
	at := slices.IndexFunc(items, func(i plan.Item) bool { return i.ID == id })
	if at >= 0 && (hasExpressionKey(scan.Table) || sortedColumn(items[at].Value) != nil) &&
		!plan.HasSubquery(items[at].Value) {
		rows, value = &plan.Project{Input: &c, Items: items[at : at+1]}, items[at].Value
		if v := sortedColumn(value); v != nil {
			value = v
		}
	} else if !plan.ContainsColumn(scan.Columns, id) {
		return nil
	}
	if at >= 0 || !plan.ColumnNeverNull(scan, id) {
		if isRow {
			return nil
		}
		c.Filter = append(slices.Clone(scan.Filter), &plan.IsNull{Argument: value, Negated: true})
	}
	c.Columns = keepColumns(scan.Columns, withScalars(plan.ColumnsOf(value), c.Filter))
	return rows
}

// planExtremum plans one aggregate for planExtrema.
func (o *optimizer) planExtremum(input plan.Node, a plan.AggregateItem) plan.Node {
	greatest := a.Function.Meaning == types.Max
	if (!greatest && a.Function.Meaning != types.Min) || a.Filter != 0 || len(a.OrderBy) > 0 {
		return nil
	}
	id := a.Arguments[0]
	rows := o.extremumRows(input, id)
	if rows == nil {
		return nil
	}
	key := plan.OrderKey{ID: id, Descending: greatest, NullsFirst: greatest}
	first := o.best(o.groupOf(firstRowOf(&plan.Sort{Input: rows, Keys: []plan.OrderKey{key}})), allRowsAnyOrder)
	if _, sorts := first.Inputs()[0].(*plan.Sort); sorts {
		return nil
	}
	cost := first.Estimated().Cost
	return costed(&plan.Aggregate{Input: first, Aggregates: []plan.AggregateItem{a}}, 1, cost, cost)
}

func (o *optimizer) planLimit(g *group, x *plan.Limit) plan.Node {
	need := allRowsAnyOrder
	if x.Count != nil {
		rows := o.rowsOf(g.inputs[0])
		need.fraction = fractionOf(o.limitOf(x, rows), rows)
	}
	if x.Count != nil && o.expectsEarlyMatches() {
		need.fraction /= earlyMatchFactor
	}
	in := o.bestForLimit(x, g.inputs[0], need)
	n, known := plan.ConstantLimit(x)
	known = known && !x.WithTies && o.Apply(plan.PushLimit)
	if l, ok := g.inputs[0].node.(*plan.LockRows); ok && x.Count != nil && (!known || !locksOnlyLimitedRows(in)) {
		in = lockAbove(l, o.best(g.inputs[0].inputs[0], need))
	}
	limitOver := func(in plan.Node) *plan.Limit {
		if known && n > 0 {
			in = limitScan(in, n)
		}
		if x.Count != nil && (!x.WithTies || x.Approximate) {
			in = o.useNearestSearch(in, x)
		}
		c := *x
		c.Input = in
		e := in.Estimated()
		costed(&c, o.rowsOf(g), e.Startup, max(e.Startup, need.costOf(e.Startup, e.Cost)-o.skippedCost(x, in)))
		return &c
	}
	if need.fraction == 1 || o.expectsEarlyMatches() {
		return limitOver(in)
	}
	return o.joinNearestFirst(g, o.hedged(g, limitOver(in), limitOver), limitOver)
}

// limitScan pushes a limit into the scan or sort below n, if no node in between can discard rows.
func limitScan(n plan.Node, limit int64) plan.Node {
	switch x := n.(type) {
	case *plan.Scan:
		c := *x
		c.Limit = limit
		c.LimitHint = 0
		return &c
	case *plan.Append:
		return limitAppend(x, limit)
	case *plan.SetOperation:
		if x.Order != nil {
			c := *x
			c.Left, c.Right = limitScan(x.Left, limit), limitScan(x.Right, limit)
			return &c
		}
	case *plan.Sort:
		c := *x
		c.Limit = limit
		return &c
	case *plan.IndexJoin:
		if len(x.Filter) == 0 {
			c := *x
			c.Input = limitScan(x.Input, limit)
			return &c
		}
	case *plan.Project:
		c := *x
		c.Input = limitScan(x.Input, limit)
		return &c
	}
	return n
}
