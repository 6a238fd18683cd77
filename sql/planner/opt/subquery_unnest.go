package opt

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// unnest turns a condition that is a subquery into a semi or anti join:
//
//	EXISTS (q)                semi join
//	x = ANY (q), IN           semi join on x = y
//	x < ALL (q)               anti join on (x < y) IS NOT TRUE
//	NOT x = ANY (q), NOT IN   anti join on (x = y) IS NOT FALSE
//
// A comparison with a scalar subquery may become a join too. See joinValue and joinElements.
func (o *optimizer) unnest(c plan.Scalar, input plan.Node) (*plan.Join, bool) {
	o.Poll()
	negated := false
	if not, ok := c.(*plan.Not); ok {
		negated, c = true, not.Argument
	}
	sub, ok := c.(*plan.Subquery)
	if !ok {
		if negated {
			return nil, false
		}
		if j, ok := o.joinElements(c, input); ok {
			return j, true
		}
		return o.joinValue(c, input)
	}
	// An uncorrelated subquery runs once either way. psql restricts system tables by such a one with a volatile
	// function.
	_, isVirtual := input.(*plan.VirtualScan)
	runsOnce := isVirtual && len(sub.Outer) == 0 && sub.Kind == plan.Any && !negated
	if slices.ContainsFunc(sub.Left, func(l plan.Scalar) bool { return plan.HasSubquery(l) || plan.IsVolatile(l) }) ||
		(!runsOnce && plan.NodeIsVolatile(sub.Query)) {
		return nil, false
	}
	if sub.Kind != plan.Exists && len(sub.Outer) > 0 && queryMayFail(sub.Query) {
		// As a join, the subquery would also be evaluated for rows that match no outer row, and could raise an error
		// for one of them.
		return nil, false
	}
	if left, _ := plan.RowEqualities(sub); len(left) > 1 && negated && len(sub.Outer) == 0 {
		return nil, false // The executor hashes the rows, whereas the join would have to compare all pairs.
	}
	j := &plan.Join{Kind: plan.Semi, Method: plan.NestedLoop, Left: input}
	if (sub.Kind == plan.Any && negated) || (sub.Kind == plan.All && !negated) {
		j.Kind = plan.Anti
	}
	switch sub.Kind {
	case plan.Exists:
		if len(sub.Outer) == 0 { // It is tested once, before any row is read.
			return nil, false
		}
		if negated {
			j.Kind = plan.Anti
		}
		j.Right, j.On, ok = o.pullUp(o.normalizedQuery(sub), anyRow)
		return j, ok && o.Apply(plan.UnnestSubquery)
	case plan.Any, plan.All:
		if j.Right, j.On, ok = o.pullUp(o.normalizedQuery(sub), anyCopies); !ok || !o.Apply(plan.UnnestSubquery) {
			return nil, false
		}
		if sub.Kind == plan.Any && !negated {
			j.On = append(plan.Conjuncts(inlinedComparison(sub), nil), j.On...)
			return j, true
		}
		// The join for NOT IN reads its whole right input, and would do so again for each row of an enclosing query. A
		// subquery keeps its hash table.
		ok = o.compareAll(j, sub)
		return j, ok && !(j.NullAware && o.inCorrelated && len(sub.Outer) == 0)
	}
	return nil, false
}

// normalizedQuery returns the normalized query of a subquery. It caches the result, because a subquery that cannot
// become a join is later planned from the same tree.
func (o *optimizer) normalizedQuery(e *plan.Subquery) plan.Node {
	n := o.normalized[e]
	if n == nil {
		n = e.Query
		if e.Kind == plan.Exists {
			n = withSameExistence(n)
		}
		enclosing := o.inCorrelated
		o.inCorrelated = len(e.Outer) > 0
		n = o.normalize(o.postponeItems(n, resultColumns(e)))
		o.inCorrelated = enclosing
		if o.normalized == nil {
			o.normalized = map[*plan.Subquery]plan.Node{}
		}
		o.normalized[e] = n
	}
	return n
}

// withSameExistence returns the query of an EXISTS without the sorting and grouping at its top, which would read all
// rows before the first.
func withSameExistence(n plan.Node) plan.Node {
	switch x := n.(type) {
	case *plan.Limit:
		if keepsExistence(x) && !x.WithTies {
			return plan.MapNode(n, withSameExistence, keepScalar)
		}
	case *plan.Aggregate:
		if len(x.GroupBy) > 0 && len(x.GroupingSets) == 0 && len(x.Aggregates) == 0 {
			return withSameExistence(x.Input)
		}
	case *plan.Project, *plan.Sort, *plan.DistinctRows:
		if !plan.NodeIsVolatile(n) {
			return withSameExistence(n.Inputs()[0])
		}
	}
	return n
}

// resultColumns returns the columns of a subquery's rows that its expression uses.
func resultColumns(e *plan.Subquery) plan.ColumnSet {
	columns := plan.ColumnsOf(e.Comparison)
	columns.AddAll(e.Columns)
	return columns
}

// inlinedComparison returns the comparison of an ANY or ALL subquery with its placeholders replaced by the left
// operands.
func inlinedComparison(e *plan.Subquery) plan.Scalar {
	return plan.MapScalar(e.Comparison, func(s plan.Scalar) plan.Scalar {
		if v, ok := s.(*plan.Variable); ok {
			if i := slices.Index(e.Placeholders, v.ID); i >= 0 {
				return e.Left[i]
			}
		}
		return nil
	})
}

// compareAll adds to the join j the condition for x op ALL (subquery), for its negation, or for NOT (x op ANY
// (subquery)). In an anti join, a subquery row for which the comparison is NULL also counts as a match, because it
// keeps the original condition from being true. That test is omitted for NOT IN if the operands cannot be NULL.
func (o *optimizer) compareAll(j *plan.Join, sub *plan.Subquery) bool {
	compared := inlinedComparison(sub)
	if sub.Kind == plan.All {
		call, ok := compared.(*plan.Call)
		if ok && call.Function.Comparison() == types.NotEqual && j.Kind == plan.Anti {
			// x <> ALL is NOT IN.
			equal, err := types.ResolveOperator("=", call.Arguments[0].Type(), call.Arguments[1].Type())
			if err == nil && equal.Args[0].Equal(call.Function.Args[0]) && equal.Args[1].Equal(call.Function.Args[1]) {
				return o.compareNotIn(j, sub, &plan.Call{Function: equal, Arguments: call.Arguments, Operator: "="})
			}
		}
		// For x op ALL (…), the anti join drops the outer row if the comparison is not true for some subquery row. For
		// NOT (x op ALL (…)), the semi join keeps the outer row if the comparison is false for some subquery row.
		j.On = append(j.On, &plan.IsTruth{Argument: compared, Value: plan.True, Negated: true})
		if j.Kind == plan.Semi {
			j.On[len(j.On)-1] = &plan.IsTruth{Argument: compared, Value: plan.False}
		}
		return true
	}
	if call, ok := compared.(*plan.Call); ok && call.Function.IsEquality() {
		return o.compareNotIn(j, sub, call)
	}
	j.On = append(j.On, &plan.IsTruth{Argument: compared, Value: plan.False, Negated: true})
	return true
}

// compareNotIn adds the comparison of x NOT IN (SELECT y …) to an anti join.
func (o *optimizer) compareNotIn(j *plan.Join, sub *plan.Subquery, equal *plan.Call) bool {
	// An equality with hashing compares any two values that are not NULL. Others may be unknown, as that of rows is.
	if len(sub.Left) == 1 && equal.Function.Hashable && o.neverNull(j.Left, equal.Arguments[0]) &&
		o.neverNull(j.Right, equal.Arguments[1]) && o.Apply(plan.NotInWithoutNulls) {
		j.On = append([]plan.Scalar{equal}, j.On...)
		return true
	}
	// A null-aware hash join can handle NULLs if this is the only condition.
	if used := plan.ColumnsOf(sub.Left...); len(j.On) == 0 && len(sub.Left) == 1 && !used.Empty() &&
		used.SubsetOf(plan.ColumnSetOf(j.Left.Output()...)) && equal.Function.Hashable {
		if _, _, ok := o.comparedForms(equal.Arguments[0], equal.Arguments[1]); ok {
			j.On, j.NullAware = []plan.Scalar{equal}, true
			return true
		}
	}
	j.On = append(j.On, &plan.IsTruth{Argument: equal, Value: plan.False, Negated: true})
	return true
}

// joinValue turns column = (SELECT …) into an inner join if the subquery is uncorrelated and yields at most one row,
// and an index begins with the column.
func (o *optimizer) joinValue(c plan.Scalar, input plan.Node) (*plan.Join, bool) {
	call, ok := c.(*plan.Call)
	if !ok || !call.Function.IsEquality() {
		return nil, false
	}
	for i, a := range call.Arguments {
		column := indexedColumn(call.Arguments[1-i], plan.ColumnSetOf(input.Output()...))
		value, wrap := a, func(s plan.Scalar) plan.Scalar { return s }
		if k, ok := a.(*plan.Cast); ok {
			value, wrap = k.Input, func(s plan.Scalar) plan.Scalar { cast := *k; cast.Input = s; return &cast }
		}
		sub, ok := value.(*plan.Subquery)
		if !ok || column == nil || sub.Kind != plan.One || len(sub.Outer) > 0 || plan.NodeIsVolatile(sub.Query) ||
			!o.indexBeginsWith(input, column) || !o.IsUnique(sub.Query, plan.ColumnSet{}) ||
			!o.Apply(plan.JoinValue) {
			continue
		}
		arguments := slices.Clone(call.Arguments)
		arguments[i] = wrap(o.Variable(sub.Columns[0]))
		on := &plan.Call{Function: call.Function, Arguments: arguments, Operator: "="}
		return &plan.Join{
			Kind: plan.Inner, Method: plan.NestedLoop, Left: input, Right: sub.Query, On: []plan.Scalar{on},
		}, true
	}
	return nil, false
}

// unnestLateral decorrelates the right input of a normalized lateral join if it can, so that it need not run once for
// each left row.
func (o *optimizer) unnestLateral(j *plan.Join) {
	if free := plan.FreeColumns(j.Right); !free.Intersects(plan.ColumnSetOf(j.Left.Output()...)) {
		j.Lateral = false
		return
	}
	if plan.NodeIsVolatile(j.Right) || queryMayFail(j.Right) || slices.ContainsFunc(j.On, plan.HasSubquery) {
		return
	}
	if right, on, ok := o.pullUp(j.Right, allRows); ok && o.Apply(plan.DecorrelateLateral) {
		j.Right, j.On, j.Lateral = right, append(slices.Clone(j.On), on...), false
	}
}

// decorrelate replaces the correlated subqueries in s by joins with input, where an equivalent join exists. It returns
// the rewritten expression and its new input.
func (o *optimizer) decorrelate(s plan.Scalar, input plan.Node) (plan.Scalar, plan.Node) {
	o.Poll()
	if !plan.HasSubquery(s) || o.mustKeepOrder(input) {
		return s, input
	}
	d := decorrelation{o: o, input: input, available: plan.ColumnSetOf(input.Output()...)}
	s = d.replace(s, guard{})
	return s, d.input
}

// decorrelation holds the state of one call of decorrelate.
type decorrelation struct {
	o         *optimizer
	input     plan.Node      // including the joins added so far
	available plan.ColumnSet // the columns of the original input
}

// replace decorrelates the subqueries in s, which is evaluated under g.
func (d *decorrelation) replace(s plan.Scalar, g guard) plan.Scalar {
	if e, ok := s.(*plan.Subquery); ok {
		return d.subquery(e, g)
	}
	if c, ok := s.(*plan.Coalesce); ok && isTentative(c.Arguments[0]) { // An earlier call has made it.
		return s
	}
	i := -1
	return plan.MapChildren(s, func(operand plan.Scalar) plan.Scalar {
		i++
		return d.replace(operand, g.within(s, i))
	}, nil)
}

func (d *decorrelation) subquery(e *plan.Subquery, g guard) plan.Scalar {
	o := d.o
	if len(e.Outer) == 0 || !plan.ColumnSetOf(e.Outer...).SubsetOf(d.available) || plan.NodeIsVolatile(e.Query) {
		return e
	}
	if plan.DependsOnSettings(e) && o.mayChangeSettings() {
		return e // A join would compute the values of all rows under the settings of the first.
	}
	if r, ok := o.joined[e]; ok {
		if plan.ColumnsOf(r).SubsetOf(plan.ColumnSetOf(d.input.Output()...)) {
			return r
		}
		return e
	}
	own := columnsWithin(e.Query)
	if own.Intersects(o.joinedColumns) {
		return e
	}
	if g.isConditional && !o.joinsDespite(e, g) {
		return o.hashExists(e)
	}
	r, joined, ok := o.joinSubquery(e, d.input)
	if !ok || !o.Apply(plan.DecorrelateSubquery) {
		return o.hashExists(e)
	}
	if o.joined == nil {
		o.joined = map[*plan.Subquery]plan.Scalar{}
	}
	o.joinedColumns.Union(own)
	d.input, o.joined[e] = joined, r
	return r
}

// columnsWithin returns the columns that any node of a tree yields.
func columnsWithin(n plan.Node) plan.ColumnSet {
	columns := plan.ColumnSetOf(n.Output()...)
	for _, input := range n.Inputs() {
		columns.Union(columnsWithin(input))
	}
	return columns
}

// mayChangeSettings reports whether the statement calls a volatile function or a row trigger while it reads its rows.
func (o *optimizer) mayChangeSettings() bool {
	var firesTriggers func(plan.Node) bool
	firesTriggers = func(n plan.Node) bool {
		_, ok := n.(*plan.RowTriggers)
		return ok || slices.ContainsFunc(n.Inputs(), firesTriggers)
	}
	changes := func(f *types.Bound) bool {
		return f.Volatility == 'v' && (f.Routine != nil || f.RunsQueries || f.Has(types.ChangesSettings))
	}
	return firesTriggers(o.logical.Root) ||
		plan.AnyNodeScalar(o.logical.Root, func(s plan.Scalar) bool { return plan.AnyCall(s, changes) })
}

// countOf returns count(*) over the rows for which the column filter is true, or over all rows if filter is 0.
func (o *optimizer) countOf(filter plan.ColumnID) plan.AggregateItem {
	return plan.AggregateItem{
		ID:       o.NewColumn("count", types.Int8),
		Function: builtIn(types.ResolveFunction("count", nil, nil, false)), Filter: filter,
	}
}

// joinSubquery decorrelates one subquery. It returns the expression that replaces it and the new input.
func (o *optimizer) joinSubquery(e *plan.Subquery, input plan.Node) (plan.Scalar, plan.Node, bool) {
	query := o.normalizedQuery(e)
	switch e.Kind {
	case plan.Exists:
		return o.joinExists(query, input)
	case plan.Any, plan.All:
		return o.joinQuantified(e, query, input)
	case plan.Rows:
		return o.joinArray(e, query, input)
	}
	var value plan.Scalar = o.Variable(e.Columns[0])
	node := query
	if p, ok := node.(*plan.Project); ok {
		if i := slices.IndexFunc(p.Items, func(i plan.Item) bool { return i.ID == e.Columns[0] }); i >= 0 {
			value = p.Items[i].Value
		}
		node = p.Input
	}
	if agg, ok := node.(*plan.Aggregate); ok && len(agg.GroupBy) == 0 && len(agg.GroupingSets) == 0 &&
		!plan.HasSubquery(value) {
		return o.joinAggregate(agg, value, input)
	}
	// A plain left join gives the same result as the scalar subquery if at most one row can match. That holds if the
	// subquery's columns in the correlated equalities contain a unique key.
	inner, on, ok := o.pullUp(query, allRows)
	if !ok || queryMayFail(query) || !slices.Contains(inner.Output(), e.Columns[0]) {
		return nil, nil, false
	}
	var key plan.ColumnSet
	own := plan.ColumnSetOf(inner.Output()...)
	for _, c := range on {
		if mine, _, _ := o.correlation(c, own); mine != nil {
			if id := comparedColumn(plan.StripTextCast(mine)); id != 0 {
				key.Add(id)
			}
		}
	}
	if !o.IsUnique(inner, key) {
		return o.joinOnlyRow(e, query, input)
	}
	return o.Variable(e.Columns[0]), &plan.Join{
		Kind: plan.Left, Method: plan.NestedLoop, Left: input, Right: inner, On: on,
	}, true
}

// joinExists decorrelates EXISTS where its value is needed, for example in a select list or below OR. It declines
// where a join would read all matches of an outer row although a subplan finds the first one cheaply.
func (o *optimizer) joinExists(query, input plan.Node) (plan.Scalar, plan.Node, bool) {
	inner, on, ok := o.pullUp(query, allRows)
	if !ok || len(on) == 0 || queryMayFail(query) {
		return nil, nil, false
	}
	// IS NOT NULL is also false for a row with a NULL field, which can have a match.
	if keys, on, ok := o.groupByCorrelation(inner, on); ok && o.TypeOf(keys.GroupBy[0]).Family != types.TupleFamily {
		return &plan.IsNull{Argument: o.Variable(keys.GroupBy[0]), Negated: true},
			&plan.Join{Kind: plan.Left, Method: plan.NestedLoop, Left: input, Right: keys, On: on}, true
	}
	var compared plan.ColumnSet
	for _, c := range on {
		mine, _, _ := o.correlation(c, plan.ColumnSetOf(inner.Output()...))
		plan.AddColumns(&compared, mine)
	}
	if compared.Empty() || slices.ContainsFunc(compared.IDs(), func(id plan.ColumnID) bool {
		return o.indexBeginsWith(inner, o.Variable(id))
	}) {
		return nil, nil, false
	}
	count := o.countOf(0)
	return o.joinAggregate(&plan.Aggregate{Input: query, Aggregates: []plan.AggregateItem{count}},
		o.compareCount(count.ID, ">", 0), input)
}

// joinArray decorrelates ARRAY(SELECT …), which is like array_agg except that it yields an empty array for no rows.
func (o *optimizer) joinArray(e *plan.Subquery, query, input plan.Node) (plan.Scalar, plan.Node, bool) {
	var order []plan.OrderKey
	switch n := query.(type) {
	case *plan.Sort:
		query, order = n.Input, n.Keys
	case *plan.Limit:
		if sorted, ok := n.Input.(*plan.Sort); ok {
			order = sorted.Keys
		}
	}
	element := o.TypeOf(e.Columns[0])
	collect, err := types.ResolveFunction("array_agg", []*types.T{element}, nil, false)
	// Decline if the elements are themselves arrays, because array_agg fails if their dimensions differ. Also decline
	// if the query has a sort whose order was not found above.
	if err != nil || element.Elem != nil || (order == nil && hasSort(query)) {
		return nil, nil, false
	}
	grouped, on, ok := o.pullUpUnindexed(query)
	if !ok {
		return nil, nil, false
	}
	id := o.NewColumn("array", e.T)
	grouped.Aggregates = []plan.AggregateItem{{ID: id, Function: collect, Arguments: e.Columns, OrderBy: order}}
	value := &plan.Coalesce{Arguments: []plan.Scalar{o.Variable(id), plan.FoldArray(&plan.ArrayOf{T: e.T})}, T: e.T}
	return value, &plan.Join{Kind: plan.Left, Method: plan.NestedLoop, Left: input, Right: grouped, On: on}, true
}

func hasSort(n plan.Node) bool {
	_, ok := n.(*plan.Sort)
	return ok || slices.ContainsFunc(n.Inputs(), hasSort)
}

// joinOnlyRow decorrelates a scalar subquery that may yield several rows. It left-joins the input with one row from
// each group of matches and the size of that group. Several matches must be an error only for outer rows that use the
// value, so the returned expression is CASE WHEN count > 1 THEN (a subquery with two rows) ELSE value END, whose
// subquery raises the usual error 21000.
func (o *optimizer) joinOnlyRow(e *plan.Subquery, query, input plan.Node) (plan.Scalar, plan.Node, bool) {
	grouped, on, ok := o.pullUpUnindexed(query)
	if !ok {
		return nil, nil, false
	}
	w := &plan.Window{Input: grouped.Input, PartitionBy: grouped.GroupBy}
	several := o.compareCount(o.countIn(w, "count"), ">", 1)
	column := []plan.ColumnID{o.NewColumn("several", e.T)}
	null := []plan.Scalar{&plan.Constant{Value: types.DNull, T: e.T}}
	failure := &plan.Subquery{
		Kind: plan.One, Query: &plan.Values{Columns: column, Rows: [][]plan.Scalar{null, null}}, Columns: column,
		T: e.T,
	}
	value := &plan.Case{
		Whens: []plan.When{{Condition: several, Result: failure}}, Else: o.Variable(e.Columns[0]), T: e.T,
	}
	return value, &plan.Join{
		Kind: plan.Left, Method: plan.NestedLoop, Left: input, Right: firstOfEach(w, grouped.GroupBy, nil), On: on,
	}, true
}

// joinQuantified decorrelates x op ANY (subquery) or x op ALL (subquery) where its value is needed, for example in a
// select list. For each input row it computes two counts over the subquery's rows: the comparisons that decide the
// result (true for ANY, false for ALL), and those that are NULL. The returned CASE derives true, false or NULL from the
// counts.
func (o *optimizer) joinQuantified(e *plan.Subquery, query, input plan.Node) (plan.Scalar, plan.Node, bool) {
	compared := inlinedComparison(e)
	grouped, on, ok := o.pullUpUnindexed(query)
	if !ok || mayFail(compared) || plan.HasSubquery(compared) ||
		!plan.ColumnsOf(e.Left...).SubsetOf(plan.ColumnSetOf(input.Output()...)) {
		return nil, nil, false
	}
	out, matched, ok := o.groupByRow(input, grouped.Input, on)
	if !ok {
		return nil, nil, false
	}
	decides := compared
	if e.Kind == plan.All {
		decides = &plan.Not{Argument: compared}
	}
	p := o.NewProjector(out.Input)
	some := func(condition plan.Scalar) plan.Scalar {
		count := o.countOf(p.Column(&plan.And{Arguments: []plan.Scalar{o.Variable(matched), condition}}))
		out.Aggregates = append(out.Aggregates, count)
		return o.compareCount(count.ID, ">", 0)
	}
	value := &plan.Case{T: types.Boolean, Else: plan.BoolConstant(e.Kind == plan.All), Whens: []plan.When{
		{Condition: some(decides), Result: plan.BoolConstant(e.Kind == plan.Any)},
		{
			Condition: some(&plan.IsNull{Argument: compared}),
			Result:    &plan.Constant{Value: types.DNull, T: types.Boolean},
		},
	}}
	out.Input = p.Finish()
	return value, out, true
}

// joinAggregate decorrelates a subquery with aggregates but no GROUP BY, such as (SELECT max(a) + 1 FROM t WHERE t.k =
// outer.k). agg is its aggregation, and value is its select-list expression. If all correlated conditions are
// equalities, it groups the subquery by the compared columns (t.k) and left-joins the input with the groups. Otherwise
// it left-joins the input with the subquery's rows first, and then aggregates with one group for each input row.
func (o *optimizer) joinAggregate(
	agg *plan.Aggregate, value plan.Scalar, input plan.Node,
) (plan.Scalar, plan.Node, bool) {
	inner, on, ok := o.pullUp(agg.Input, allRows)
	if !ok || len(on) == 0 || queryMayFail(agg.Input) || slices.ContainsFunc(agg.Aggregates, needsOwnGroup) ||
		o.findsExtrema(agg, inner, on) {
		return nil, nil, false
	}
	// Grouping first would also compute the groups that match no outer row. It also needs to know each result for no
	// rows, which is declared for all aggregates that cannot fail.
	if grouped, on, ok := o.groupByCorrelation(inner, on); ok &&
		!slices.ContainsFunc(agg.Aggregates, aggregateMayFail) {
		join := &plan.Join{Kind: plan.Left, Method: plan.NestedLoop, Left: input, On: on}
		join.Right = &plan.Aggregate{Input: grouped.Input, GroupBy: grouped.GroupBy, Aggregates: agg.Aggregates}
		return zeroCounts(value, agg.Aggregates), join, true
	}
	out, matched, ok := o.groupByRow(input, inner, on)
	if !ok {
		return nil, nil, false
	}
	for _, item := range agg.Aggregates {
		item.Filter = cmp.Or(item.Filter, matched)
		out.Aggregates = append(out.Aggregates, item)
	}
	return value, out, true
}

// findsExtrema reports whether a correlated subquery computes only min and max, which a subplan reads from the ends of
// index spans that are long. A join would read all of their entries. inner and on are the results of pullUp.
func (o *optimizer) findsExtrema(agg *plan.Aggregate, inner plan.Node, on []plan.Scalar) bool {
	var fixed plan.ColumnSet
	conditions := on
	inner = unprojected(inner)
	if f, ok := inner.(*plan.Filter); ok {
		inner, fixed = f.Input, plan.WithConstantColumns(fixed, f.Conditions)
		conditions = slices.Concat(on, f.Conditions)
	}
	scan, ok := inner.(*plan.Scan)
	if !ok || scan.Table.Hierarchy != nil {
		return false
	}
	all := o.tableRows(scan.Table)
	entries := all
	for _, c := range on {
		mine, _, _ := o.correlation(c, plan.ColumnSetOf(scan.Output()...))
		if id := comparedColumn(plan.StripTextCast(mine)); id != 0 {
			fixed.Add(id)
			entries /= o.distinctValues(scan.Table, o.Metadata[id-1].Attribute, all)
		}
	}
	isMissing := func(a plan.AggregateItem) bool {
		isExtremum := (a.Function.Meaning == types.Min || a.Function.Meaning == types.Max) && a.Filter == 0
		if !isExtremum {
			return true
		}
		argument := a.Arguments[0]
		if v := sortedColumn(definitionOf(agg.Input, argument)); v != nil {
			argument = v.ID
		}
		return !slices.ContainsFunc(o.indexesFor(scan, conditions), func(ix *catalog.Index) bool {
			keys := o.indexOrder(scan, ix, false)
			at := slices.IndexFunc(keys, func(k plan.OrderKey) bool { return !fixed.Has(k.ID) })
			searched := plan.ColumnSetOf(plan.KeyColumns(keys[:at+1])...)
			return searched.Intersects(plan.ColumnsOf(on...)) && keys[at].ID == argument
		})
	}
	return entries >= startCost && !slices.ContainsFunc(agg.Aggregates, isMissing)
}

// needsOwnGroup reports whether an aggregate in a correlated subquery must be computed separately for each outer row,
// which prevents decorrelation. That is so if its direct arguments use columns, which may be outer ones, as in
// percentile_cont(outer.p) WITHIN GROUP (…). It is also so if its result for no rows may not be the NULL that a left
// join would supply, as for rank(…) WITHIN GROUP or a user-defined aggregate with an initial value.
func needsOwnGroup(a plan.AggregateItem) bool {
	return a.Function.Hypothetical != nil || a.Function.UserDefined || !plan.ColumnsOf(a.Direct...).Empty()
}

// groupByRow left-joins input with the subquery's rows in inner, and groups the result by all columns of input, so that
// there is one group per input row. The caller adds the aggregate functions to the returned node. An input row without
// a match still yields one NULL-extended row, so each function must use the result matched, a boolean column, as its
// FILTER. ok is false unless the input rows are known to be distinct.
func (o *optimizer) groupByRow(
	input, inner plan.Node, on []plan.Scalar,
) (_ *plan.Aggregate, matched plan.ColumnID, ok bool) {
	rows := plan.UniqueIDs(input.Output())
	if slices.ContainsFunc(rows, func(id plan.ColumnID) bool { return !o.binder.HasEquality(o.TypeOf(id)) }) ||
		!o.IsUnique(input, plan.ColumnSetOf(rows...)) {
		return nil, 0, false
	}
	matched = o.NewColumn("matched", types.Boolean)
	marked := &plan.Project{
		Input: inner, Keep: plan.UniqueIDs(inner.Output()),
		Items: []plan.Item{{ID: matched, Value: plan.BoolConstant(true)}},
	}
	return &plan.Aggregate{
		Input: &plan.Join{Kind: plan.Left, Method: plan.NestedLoop, Left: input, Right: marked, On: on}, GroupBy: rows,
	}, matched, true
}

// zeroCounts rewrites value so that a count is 0 instead of NULL where a left join found no group.
func zeroCounts(value plan.Scalar, aggregates []plan.AggregateItem) plan.Scalar {
	counts := plan.ColumnSet{}
	for _, a := range aggregates {
		if a.Function.Has(types.ZeroWithoutRows) {
			counts.Add(a.ID)
		}
	}
	return plan.MapScalar(value, func(x plan.Scalar) plan.Scalar {
		if v, ok := x.(*plan.Variable); ok && counts.Has(v.ID) {
			return &plan.Coalesce{
				Arguments: []plan.Scalar{v, &plan.Constant{Value: types.Int(0), T: types.Int8}}, T: types.Int8,
			}
		}
		return nil
	})
}

// correlation recognizes a correlated equality such as t.k = outer.k, where the parameter own holds the subquery's
// columns. It returns the operand over those columns as mine, and the operand that uses none of them as outer. swapped
// is true if mine is the right operand. For any other condition, mine is nil.
func (o *optimizer) correlation(c plan.Scalar, own plan.ColumnSet) (mine, outer plan.Scalar, swapped bool) {
	call, ok := c.(*plan.Call)
	if !ok || !plan.IsEquivalence(call.Function) || plan.HasSubquery(c) {
		return nil, nil, false
	}
	mine, outer = call.Arguments[0], call.Arguments[1]
	if used := plan.ColumnsOf(mine); !used.SubsetOf(own) || used.Empty() {
		mine, outer, swapped = outer, mine, true
	}
	if used := plan.ColumnsOf(mine); !used.SubsetOf(own) || used.Empty() || plan.ColumnsOf(outer).Intersects(own) {
		return nil, nil, false
	}
	return mine, outer, swapped
}

// groupByCorrelation prepares a decorrelated subquery for grouping by its correlation keys. Each of the conditions must
// be an equality between an expression over inner and an outer value, such as t.k + 1 = outer.k, and otherwise the last
// result is false. It returns an Aggregate, without aggregate functions yet, that groups inner by those expressions,
// and the conditions rewritten to use its grouping columns.
func (o *optimizer) groupByCorrelation(inner plan.Node, on []plan.Scalar) (*plan.Aggregate, []plan.Scalar, bool) {
	own := plan.ColumnSetOf(inner.Output()...)
	p := o.NewProjector(inner)
	grouped := &plan.Aggregate{}
	var conditions []plan.Scalar
	for _, c := range on {
		mine, outer, swapped := o.correlation(c, own)
		if mine == nil {
			return nil, nil, false
		}
		id := p.Column(mine)
		grouped.GroupBy = append(grouped.GroupBy, id)
		arguments := []plan.Scalar{o.Variable(id), outer}
		if swapped {
			arguments = []plan.Scalar{outer, o.Variable(id)}
		}
		conditions = append(conditions, &plan.Call{
			Function: c.(*plan.Call).Function, Arguments: arguments, Operator: "=",
		})
	}
	grouped.Input = p.Finish()
	grouped.GroupBy = plan.UniqueIDs(grouped.GroupBy)
	return grouped, conditions, true
}
