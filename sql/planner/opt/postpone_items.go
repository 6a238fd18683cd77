package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// PostgreSQL replaces a column of a view, a subquery or a CTE by its expression, which is therefore evaluated only
// where the query reaches it. Applications rely on that, both for speed and to avoid errors:
//
//	SELECT sum(rate) FILTER (WHERE tries > 0) FROM (SELECT tries, score / tries AS rate FROM answers) rates
//
// The pass in this file has the same effect without repeating any expression that all rows need. It takes an item out
// of its projection if only some rows need it, and carries it up the tree. The item is computed at the first node that
// needs it for all of its rows, and is copied into the conditional branches that use it before. The pass precedes
// normalize, because a subquery that has become a join is computed for all rows.

// expensiveCost is the plan.EvaluationCost above which an item is computed after a sort that has a LIMIT, as in
// PostgreSQL. A cheaper one is not worth carrying its operands through the sort.
const expensiveCost = 10

// columnUse describes how the ancestors of a node use its columns.
type columnUse struct {
	all plan.ColumnSet
	// always are the columns that are used for each row, and late those that are used for each row that a sort and its
	// LIMIT let through.
	always, late plan.ColumnSet
	// limited is set if only projections lie between the node and a LIMIT.
	limited bool
}

func useOfAll(columns plan.ColumnSet) columnUse { return columnUse{all: columns, always: columns} }

// with returns the use of a node's input if the node itself uses some columns for each row.
func (u columnUse) with(own plan.ColumnSet) columnUse {
	c := columnUse{all: u.all.Clone(), always: u.always.Clone(), late: u.late.Clone()}
	c.all.Union(own)
	c.always.Union(own)
	return c
}

// needsNow reports whether an item must not be carried any further.
func (u columnUse) needsNow(i postponedItem) bool {
	return u.always.Has(i.ID) || (u.late.Has(i.ID) && i.cost <= expensiveCost)
}

// postponed is a tree together with the items that it no longer computes. An item may use the output of the tree and
// the items before it.
type postponed struct {
	node  plan.Node
	items []postponedItem
}

type postponedItem struct {
	plan.Item
	// size and cost are those of the value after all postponed items have been substituted in it.
	size, cost int
}

// postponeItems applies the pass to a bound query whose result has the wanted columns.
func (o *optimizer) postponeItems(n plan.Node, wanted plan.ColumnSet) plan.Node {
	if !o.Allows(plan.PostponeItems) {
		return n
	}
	return o.postponeIn(n, useOfAll(wanted)).node
}

// postponeIn returns n without its unused items. None of the postponed items is in use.always.
func (o *optimizer) postponeIn(n plan.Node, use columnUse) postponed {
	o.Poll()
	switch x := n.(type) {
	case *plan.Project:
		return o.postponeInProject(x, use)
	case *plan.Filter:
		if !slices.ContainsFunc(x.Conditions, isRowSecurityCheck) { // A new row is computed before it is checked.
			return o.postponeInFilter(x, use)
		}
	case *plan.Join:
		return o.postponeInJoin(x, use)
	case *plan.Aggregate:
		return o.postponeInAggregate(x)
	case *plan.Window:
		return o.postponeInWindow(x, use)
	case *plan.Sort:
		if use.limited {
			return o.postponeInSort(x, use)
		}
	case *plan.LockRows:
		return o.postponeInLock(x, use)
	case *plan.With:
		if o.canInlineWith(x) {
			return o.postponeIn(o.inlineWith(x), use)
		}
		if len(x.CTEs) > 0 && x.CTEs[0].Action != 0 {
			return o.postponeInMerge(x, use)
		}
	}
	limit, isLimit := n.(*plan.Limit)
	i := -1
	return postponed{node: plan.MapNode(n, func(input plan.Node) plan.Node {
		i++
		below := useOfAll(neededOfInput(n, i, use.all))
		below.limited = isLimit && limit.Count != nil
		return o.postponeIn(input, below).node
	}, keepScalar)}
}

func (o *optimizer) postponeInProject(x *plan.Project, use columnUse) postponed {
	items := make([]plan.Item, 0, len(x.Items))
	for _, i := range x.Items {
		if plan.IsVolatile(i.Value) { // The other items must keep their order relative to it.
			use = useOfAll(use.with(plan.ColumnSetOf(i.ID)).all)
		}
		if use.all.Has(i.ID) {
			items = append(items, i)
		}
	}
	below := use.with(plan.ColumnSet{})
	below.limited = use.limited
	for _, i := range items {
		plan.AddColumns(&below.all, i.Value)
		if use.always.Has(i.ID) {
			addUnconditional(&below.always, i.Value)
		} else if use.late.Has(i.ID) {
			addUnconditional(&below.late, i.Value)
		}
	}
	p := o.postponeIn(x.Input, below)
	var staying []plan.Item
	var moving []postponedItem
	lower := p.byID()
	for _, i := range items {
		if use.always.Has(i.ID) {
			staying = append(staying, i)
			continue
		}
		m := measureItem(i, lower)
		isTrivial := m.size == 1 && m.cost == 0
		if isTrivial || use.needsNow(m) || m.size > maxSubstitutionGrowth || !o.Apply(plan.PostponeItems) {
			staying = append(staying, i)
		} else {
			moving = append(moving, m)
		}
	}
	staying = o.itemsOver(&p, staying)
	p.items = append(p.items, moving...)
	switch {
	case len(p.items) == 0 && p.node == x.Input && slices.Equal(staying, x.Items):
		p.node = x
	case len(staying) > 0:
		kept := plan.ColumnSetOf(x.Keep...)
		kept.Union(use.all)
		for _, i := range p.items {
			plan.AddColumns(&kept, i.Value)
		}
		keep := slices.DeleteFunc(slices.Clone(p.node.Output()), func(id plan.ColumnID) bool { return !kept.Has(id) })
		p.node = &plan.Project{Input: p.node, Keep: plan.UniqueIDs(keep), Items: staying, AfterSort: x.AfterSort}
	}
	return p
}

func measureItem(i plan.Item, lower map[plan.ColumnID]postponedItem) postponedItem {
	m := postponedItem{Item: i, size: plan.SizeOf(i.Value, maxSubstitutionGrowth), cost: plan.EvaluationCost(i.Value)}
	add := func(id plan.ColumnID) { m.size, m.cost = m.size+lower[id].size, m.cost+lower[id].cost }
	plan.Walk(i.Value, func(s plan.Scalar) {
		switch x := s.(type) {
		case *plan.Variable:
			add(x.ID)
		case *plan.Subquery:
			for _, id := range x.Outer {
				add(id)
			}
		}
	})
	return m
}

func (o *optimizer) postponeInFilter(x *plan.Filter, use columnUse) postponed {
	below := columnUse{all: withScalars(use.all, x.Conditions)}
	for _, c := range x.Conditions {
		addUnconditional(&below.always, c)
	}
	p := o.postponeIn(x.Input, below)
	p.node = plan.MapNode(x, func(plan.Node) plan.Node { return p.node }, o.substitution(p.byID()))
	return o.settle(p, use)
}

func (o *optimizer) postponeInSort(x *plan.Sort, use columnUse) postponed {
	p := o.postponeIn(x.Input, columnUse{all: use.all, late: use.all}.with(x.InputColumns(0)))
	sorted := plan.MapNode(x, func(plan.Node) plan.Node { return p.node }, keepScalar)
	p.node = sorted
	o.compute(&p, use.all.Clone())
	for n := p.node; n != sorted; n = n.Inputs()[0] {
		n.(*plan.Project).AfterSort = true
	}
	return postponed{node: p.node}
}

func (o *optimizer) postponeInLock(x *plan.LockRows, use columnUse) postponed {
	below := use.with(neededOfInput(x, 0, plan.ColumnSet{}))
	for _, t := range x.Tables { // The recheck, which normalize derives from the tree below, may replace any of them.
		below.all.AddAll(plan.TableColumnIDs(t.Columns))
	}
	p := o.postponeIn(x.Input, below)
	p.node = plan.MapNode(x, func(plan.Node) plan.Node { return p.node }, keepScalar)
	return p
}

// postponeInMerge carries items from the join of a MERGE, which is its first CTE, into the actions that read it.
func (o *optimizer) postponeInMerge(x *plan.With, use columnUse) postponed {
	join := x.CTEs[0]
	p := o.postponeIn(join.Query,
		columnUse{all: plan.ColumnSetOf(join.Columns...), always: plan.ColumnSetOf(join.Action)})
	narrow, pending := *join.CTE, p.byID()
	narrow.Columns = plan.UniqueIDs(p.node.Output())
	substitute := o.substitution(pending)
	var readJoin func(n plan.Node) plan.Node
	readJoin = func(n plan.Node) plan.Node {
		scan, ok := n.(*plan.CTEScan)
		if !ok || scan.CTE != join.CTE {
			return plan.MapNode(n, readJoin, keepScalar)
		}
		rows, values := &plan.CTEScan{CTE: &narrow}, map[plan.ColumnID]plan.Scalar{}
		for _, id := range narrow.Columns {
			var own plan.ColumnID
			if at := slices.Index(join.Columns, id); at >= 0 {
				own = scan.Columns[at]
			} else {
				own = o.NewColumn(o.Metadata[id-1].Name, o.TypeOf(id))
			}
			rows.Columns, values[id] = append(rows.Columns, own), o.Variable(own)
		}
		project := &plan.Project{Input: rows, Keep: rows.Columns}
		for at, id := range join.Columns {
			if item, ok := pending[id]; ok {
				value := plan.Substitute(substitute(item.Value), values)
				project.Items = append(project.Items, plan.Item{ID: scan.Columns[at], Value: value})
			}
		}
		return project
	}
	with := &plan.With{CTEs: []plan.WithQuery{{CTE: &narrow, Query: p.node}}, Input: o.postponeItems(x.Input, use.all)}
	for _, action := range x.CTEs[1:] {
		action.Query = o.postponeItems(readJoin(action.Query), plan.ColumnSetOf(action.Columns...))
		with.CTEs = append(with.CTEs, action)
	}
	return postponed{node: with}
}

func (o *optimizer) postponeInJoin(x *plan.Join, use columnUse) postponed {
	own := plan.ColumnsOf(x.On...)
	if x.Lateral {
		own.Union(plan.FreeColumns(x.Right))
	}
	var items []postponedItem
	i := -1
	joined := plan.MapNode(x, func(input plan.Node) plan.Node {
		i++
		below := use.with(own)
		isNullable := x.Kind == plan.Full || (x.Kind == plan.Left && i == 1) || (x.Kind == plan.Right && i == 0)
		if isGrouped(input) {
			below = useOfAll(below.all)
		} else if isNullable {
			below = columnUse{all: use.all}.with(own)
		}
		p := o.postponeIn(input, below)
		if isNullable {
			o.compute(&p, p.notNullWithInput())
		}
		items = append(items, p.items...)
		return p.node
	}, keepScalar)
	return o.settle(postponed{joined, items}, use)
}

// isGrouped reports whether the projections at the top of n are computed once for each group. A join may repeat the
// groups many times.
func isGrouped(n plan.Node) bool {
	switch n.(type) {
	case *plan.Project, *plan.Filter:
		return isGrouped(n.Inputs()[0])
	case *plan.Aggregate:
		return true
	}
	return false
}

// notNullWithInput returns the items that must be computed below an outer join, because they could fail or have a value
// for a NULL-extended row.
func (p *postponed) notNullWithInput() (ids plan.ColumnSet) {
	own := plan.ColumnSetOf(p.node.Output()...)
	for _, i := range p.items {
		used := plan.ColumnsOf(i.Value)
		if used.Empty() || !used.SubsetOf(own) || plan.AnyScalar(i.Value, acceptsNull) {
			ids.Add(i.ID)
		}
		own.Add(i.ID)
	}
	return ids
}

func acceptsNull(s plan.Scalar) bool {
	switch x := s.(type) {
	case *plan.Variable, *plan.Constant, *plan.Parameter, *plan.Cast:
		return false
	case *plan.Call:
		return !plan.IsStrict(x)
	}
	return true
}

func (o *optimizer) postponeInAggregate(x *plan.Aggregate) postponed {
	below := columnUse{all: x.InputColumns(0), always: plan.ColumnSetOf(x.GroupBy...)}
	for _, a := range x.Aggregates {
		if a.Filter != 0 {
			below.always.Add(a.Filter)
		} else {
			below.always.AddAll(plan.ConcatIDs(a.Arguments, plan.KeyColumns(a.OrderBy)))
		}
	}
	g := o.newGuards(o.postponeIn(x.Input, below))
	c := *x
	c.Aggregates = slices.Clone(x.Aggregates)
	for i := range c.Aggregates {
		a := &c.Aggregates[i]
		a.Arguments, a.OrderBy = g.columns(a.Arguments, a.Filter), slices.Clone(a.OrderBy)
		for k, id := range g.columns(plan.KeyColumns(a.OrderBy), a.Filter) {
			a.OrderBy[k].ID = id
		}
	}
	c.Input = g.finish().node
	return postponed{node: &c}
}

func (o *optimizer) postponeInWindow(x *plan.Window, use columnUse) postponed {
	below := use.with(plan.ColumnSetOf(plan.ConcatIDs(x.PartitionBy, plan.KeyColumns(x.OrderBy))...))
	below.all.Union(neededOfInput(x, 0, plan.ColumnSet{}))
	for _, f := range x.Functions {
		if f.Filter != 0 {
			below.always.Add(f.Filter)
		} else {
			below.always.AddAll(f.Arguments)
		}
	}
	g := o.newGuards(o.postponeIn(x.Input, below))
	c := *x
	c.Functions = slices.Clone(x.Functions)
	for i, f := range c.Functions {
		c.Functions[i].Arguments = g.columns(f.Arguments, f.Filter)
	}
	p := g.finish()
	c.Input, p.node = p.node, &c
	return p
}

// guards computes the postponed arguments of aggregates for the rows that pass their FILTER.
type guards struct {
	o       *optimizer
	input   postponed
	pending map[plan.ColumnID]postponedItem
	items   []plan.Item
	made    map[[2]plan.ColumnID]plan.ColumnID // by argument and filter
}

func (o *optimizer) newGuards(input postponed) *guards {
	return &guards{o: o, input: input, pending: input.byID(), made: map[[2]plan.ColumnID]plan.ColumnID{}}
}

// columns returns the columns that have the values of some arguments wherever the column filter is true.
func (g *guards) columns(arguments []plan.ColumnID, filter plan.ColumnID) []plan.ColumnID {
	guarded := slices.Clone(arguments)
	for i, id := range arguments {
		if _, ok := g.pending[id]; !ok {
			continue
		}
		key, t := [2]plan.ColumnID{id, filter}, g.o.TypeOf(id)
		if g.made[key] == 0 {
			g.made[key] = g.o.NewColumn(g.o.Metadata[id-1].Name, t)
			when := plan.When{Condition: g.o.Variable(filter), Result: g.o.Variable(id)}
			g.items = append(g.items, plan.Item{ID: g.made[key], Value: &plan.Case{Whens: []plan.When{when}, T: t}})
		}
		guarded[i] = g.made[key]
	}
	return guarded
}

func (g *guards) finish() postponed {
	p := g.input
	if items := g.o.itemsOver(&p, g.items); len(items) > 0 {
		p.node = &plan.Project{Input: p.node, Keep: plan.UniqueIDs(p.node.Output()), Items: items}
	}
	return p
}

// settle computes the postponed items that the parent of the tree needs now.
func (o *optimizer) settle(p postponed, use columnUse) postponed {
	var wanted plan.ColumnSet
	for _, i := range p.items {
		if use.needsNow(i) {
			wanted.Add(i.ID)
		}
	}
	o.compute(&p, wanted)
	return p
}

// itemsOver prepares p to be the input of a projection, and returns the items of that projection.
func (o *optimizer) itemsOver(p *postponed, items []plan.Item) []plan.Item {
	if len(p.items) == 0 {
		return items
	}
	var wanted plan.ColumnSet
	for _, i := range items {
		addUnconditional(&wanted, i.Value)
	}
	o.compute(p, wanted)
	items, _ = plan.MapItems(items, o.substitution(p.byID()))
	return items
}

// compute adds projections to the tree for the wanted items and for those that they always use. It changes wanted.
func (o *optimizer) compute(p *postponed, wanted plan.ColumnSet) {
	for _, i := range slices.Backward(p.items) {
		if wanted.Has(i.ID) {
			addUnconditional(&wanted, i.Value)
		}
	}
	all := p.items
	p.items = slices.DeleteFunc(slices.Clone(all), func(i postponedItem) bool { return wanted.Has(i.ID) })
	if len(p.items) == len(all) {
		return
	}
	substitute := o.substitution(p.byID())
	var top *plan.Project
	var inTop plan.ColumnSet
	for _, i := range all {
		if !wanted.Has(i.ID) {
			continue
		}
		value := substitute(i.Value)
		if top == nil || plan.ColumnsOf(value).Intersects(inTop) {
			top, inTop = &plan.Project{Input: p.node, Keep: plan.UniqueIDs(p.node.Output())}, plan.ColumnSet{}
			p.node = top
		}
		top.Items = append(top.Items, plan.Item{ID: i.ID, Value: value})
		inTop.Add(i.ID)
	}
}

func (p *postponed) byID() map[plan.ColumnID]postponedItem {
	if len(p.items) == 0 {
		return nil
	}
	items := make(map[plan.ColumnID]postponedItem, len(p.items))
	for _, i := range p.items {
		items[i.ID] = i
	}
	return items
}

// substitution returns a function that replaces some postponed items in an expression by their values.
func (o *optimizer) substitution(items map[plan.ColumnID]postponedItem) func(plan.Scalar) plan.Scalar {
	if len(items) == 0 {
		return keepScalar
	}
	var replace func(plan.Scalar) plan.Scalar
	replace = func(s plan.Scalar) plan.Scalar {
		v, ok := s.(*plan.Variable)
		if !ok || items[v.ID].Value == nil {
			return nil
		}
		o.Charge(int64(items[v.ID].size) * plan.ScalarBytes)
		return plan.MapScalar(items[v.ID].Value, replace)
	}
	return func(s plan.Scalar) plan.Scalar { return plan.MapScalar(s, replace) }
}

// addUnconditional adds the columns that each evaluation of s uses. They include the outer columns of a subquery,
// because a copy of an expression within it would be evaluated for each of its rows.
func addUnconditional(set *plan.ColumnSet, s plan.Scalar) {
	switch x := s.(type) {
	case *plan.Variable:
		set.Add(x.ID)
	case *plan.Subquery:
		set.AddAll(x.Outer)
	}
	i := 0
	plan.VisitChildren(s, func(operand plan.Scalar) {
		if !isBranch(s, i) {
			addUnconditional(set, operand)
		}
		i++
	})
}

func callsRoutine(s plan.Scalar) bool {
	return plan.AnyCall(s, func(f *types.Bound) bool { return f.Routine != nil })
}
