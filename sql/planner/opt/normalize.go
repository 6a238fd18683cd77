package opt

import (
	"slices"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// normalize inlines CTEs, removes unnecessary security barriers and turns subqueries into joins. It works top-down, so
// that the joins which replace a subquery are normalized too.
func (o *optimizer) normalize(n plan.Node) (result plan.Node) {
	o.Poll()
	if invariants.Enabled {
		defer o.verifyStep("normalize", n, nil, n.Output(), &result)
	}
	switch x := n.(type) {
	case *plan.Limit:
		// The conditions of a removed barrier must end up in its scan.
		if x.Barrier && !o.exposed.needs(x) && o.Allows(plan.PushConditions) && o.Apply(plan.RemoveBarrier) {
			return o.normalize(x.Input)
		}
		n = o.limitWindow(x)
	case *plan.Scan:
		return o.computeTID(x)
	case *plan.Update, *plan.Delete:
		n = plan.MapNode(n, o.materializeKeys, keepScalar)
	case *plan.LockRows:
		n = o.withRecheck(x)
	case *plan.Sort, *plan.Aggregate:
		o.noteReordered(n)
	case *plan.With:
		return o.normalizeWith(x)
	case *plan.Filter:
		return o.normalizeFilter(x)
	case *plan.Project:
		return o.normalizeProject(x)
	case *plan.Join:
		return o.normalizeJoin(x)
	}
	return plan.MapNode(n, o.normalize, keepScalar)
}

func keepScalar(s plan.Scalar) plan.Scalar { return s }

// normalizeWith inlines CTEs before it normalizes anything that can read them, because the rewrites of a subquery must
// know all of its outer columns, including those that an inlined query brings in.
func (o *optimizer) normalizeWith(x *plan.With) plan.Node {
	if o.canInlineWith(x) {
		return o.normalize(o.inlineWith(x))
	}
	o.noteOrderedCTEs(x)
	return plan.MapNode(x, o.normalize, keepScalar)
}

func (o *optimizer) canInlineWith(x *plan.With) bool {
	return slices.ContainsFunc(x.CTEs, func(t plan.WithQuery) bool {
		return t.Unused || (t.Inline && o.Allows(plan.InlineCTE))
	})
}

// inlineWith returns x without the CTEs that are unused or can be inlined.
func (o *optimizer) inlineWith(x *plan.With) plan.Node {
	var tables []plan.WithQuery
	inlined := map[*plan.CTE]plan.Node{}
	for _, t := range x.CTEs {
		if t.Unused {
			continue
		}
		t.Query = o.inlineCTEs(t.Query, inlined)
		if t.Inline && o.Apply(plan.InlineCTE) {
			inlined[t.CTE] = t.Query
			continue
		}
		tables = append(tables, t)
	}
	in := o.inlineCTEs(x.Input, inlined)
	if len(tables) == 0 {
		return in
	}
	return &plan.With{CTEs: tables, Input: in}
}

// inlineCTEs replaces the scans of some CTEs by their queries, in a tree and in its subqueries.
func (o *optimizer) inlineCTEs(root plan.Node, queries map[*plan.CTE]plan.Node) plan.Node {
	if len(queries) == 0 {
		return root
	}
	var node func(plan.Node) plan.Node
	var scalar func(plan.Scalar) plan.Scalar
	scalar = func(s plan.Scalar) plan.Scalar { return plan.MapChildren(s, scalar, node) }
	node = func(n plan.Node) plan.Node {
		o.Poll()
		scan, ok := n.(*plan.CTEScan)
		if !ok || queries[scan.CTE] == nil {
			return plan.MapNode(n, node, scalar)
		}
		o.noteInlined(scan, queries[scan.CTE])
		p := &plan.Project{Input: queries[scan.CTE]}
		for i, id := range scan.Columns {
			p.Items = append(p.Items, plan.Item{ID: id, Value: o.Variable(scan.CTE.Columns[i])})
		}
		return p
	}
	return node(root)
}

func (o *optimizer) normalizeFilter(x *plan.Filter) plan.Node {
	input := x.Input
	var rest []plan.Scalar
	var bounds []plan.Item
	keepsOrder := slices.ContainsFunc(x.Conditions, plan.HasSubquery) && o.mustKeepOrder(input)
	for _, c := range o.specialize(x.Conditions) {
		if keepsOrder && plan.HasSubquery(c) && !isJoinInPostgres(c) {
			rest = append(rest, c)
			continue
		}
		if joined, ok := o.unnest(c, input); ok {
			input = joined
			continue
		}
		c, input = o.decorrelate(c, input)
		if plan.HasSubquery(c) {
			c, bounds = o.hoistBounds(c, input, bounds)
		}
		rest = plan.Conjuncts(o.expandColumnList(c), rest)
	}
	n := o.filterBelow(o.normalize(input), rest)
	if len(bounds) == 0 {
		return n
	}
	// PostgreSQL first tests the conditions that use no column, so they can keep a bound from failing.
	guards, _ := plan.Partition(rest, plan.IsConstant)
	for _, guard := range slices.Backward(cheapestFirst(guards)) {
		for i, b := range bounds {
			bounds[i].Value = &plan.Case{Whens: []plan.When{{Condition: guard, Result: b.Value}}, T: b.Value.Type()}
		}
	}
	values := &plan.Project{Input: plan.EmptyRow(), Items: bounds}
	return &plan.Join{
		Kind: plan.Inner, Method: plan.NestedLoop, Left: values, Right: n, Lateral: true, DefersErrors: true,
	}
}

func (o *optimizer) normalizeProject(x *plan.Project) plan.Node {
	if x.AfterSort {
		return plan.MapNode(x, o.normalize, keepScalar)
	}
	input := x.Input
	items := slices.Clone(x.Items)
	for i := range items {
		items[i].Value, input = o.decorrelate(items[i].Value, input)
	}
	return &plan.Project{Input: o.normalize(input), Keep: x.Keep, Items: items}
}

func (o *optimizer) normalizeJoin(x *plan.Join) plan.Node {
	if x.DefersErrors && hasConditionalBound(x) { // It is normalized already. As a plain join, it would fail at once.
		return x
	}
	if regrouped, ok := regroupLateral(x); ok && o.Apply(plan.RegroupLateral) {
		return o.normalizeJoin(regrouped)
	}
	left, right := x.Left, x.Right
	kind := x.Kind
	if kind == plan.Right {
		left, right, kind = right, left, plan.Left
	}
	var on, above []plan.Scalar
	for _, c := range o.specializeJoin(x) {
		switch {
		case !plan.HasSubquery(c):
			on = append(on, o.expandColumnList(c))
		case kind == plan.Inner:
			above = append(above, c)
		case kind == plan.Left && notVolatile(c) && !plan.ColumnsOf(c).Intersects(plan.ColumnSetOf(left.Output()...)):
			// This ON condition of a left join does not use the left input. Move it to a Filter on the right input,
			// where its subquery can be turned into a join.
			right = &plan.Filter{Input: right, Conditions: []plan.Scalar{c}}
		default:
			on = append(on, c)
		}
	}
	j := &plan.Join{
		Kind: kind, Method: plan.NestedLoop, Left: left, Right: right, On: on, Lateral: x.Lateral,
		NullAware: x.NullAware,
	}
	if len(above) > 0 {
		return o.normalizeFilter(&plan.Filter{Input: j, Conditions: above})
	}
	j.Left, j.Right = o.normalize(left), o.normalize(right)
	n := o.pullUpProjections(j)
	if x.Lateral && (!o.mustKeepOrder(left) || isPlainJoinInput(right)) {
		o.unnestLateral(j)
	}
	return n
}

// regroupLateral turns a, (b JOIN LATERAL c) into (a, LATERAL c) JOIN b if c depends only on a, so that b is read
// once instead of once for each row of a.
func regroupLateral(x *plan.Join) (*plan.Join, bool) {
	inner, ok := x.Right.(*plan.Join)
	if !ok || x.Kind != plan.Inner || !x.Lateral || inner.Kind != plan.Inner || inner.Lateral {
		return nil, false
	}
	if free := plan.FreeColumns(inner.Left); free.Intersects(plan.ColumnSetOf(x.Left.Output()...)) ||
		plan.NodeIsVolatile(inner) || queryMayFail(inner.Right) {
		return nil, false
	}
	return plan.NewJoin(plan.Inner, plan.NewJoin(plan.Inner, x.Left, inner.Right, nil), inner.Left,
		slices.Concat(inner.On, x.On)), true
}

// neverNull reports whether an expression over the columns of n is known not to be NULL.
func (o *optimizer) neverNull(n plan.Node, s plan.Scalar) bool {
	switch x := s.(type) {
	case *plan.Constant:
		return !x.Value.Null
	case *plan.Cast: // Others can yield NULL, such as that of an infinite timestamp to time.
		from, to := x.Input.Type(), x.Cast.To
		return (x.Cast.Relabel || (isNumber(from) && isNumber(to)) || plan.IsText(to)) && o.neverNull(n, x.Input)
	case *plan.Variable:
		return plan.ColumnNeverNull(n, x.ID)
	}
	return false
}

func isNumber(t *types.T) bool {
	return plan.IsInteger(t) || t.Family == types.FloatFamily || t.Family == types.DecimalFamily
}
