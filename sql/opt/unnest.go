package opt

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/sql/types"
)

// unnest turns a condition that is a subquery into a semi or anti join:
//
//	EXISTS (q)              semi join
//	x = ANY (q), IN         semi join on x = y
//	x < ALL (q)             anti join on (x < y) IS NOT TRUE
//	NOT x = ANY (q), NOT IN anti join on (x = y) IS NOT FALSE
//
// A condition that compares with a subquery of one row may become a join as well.
func (o *optimizer) unnest(c Scalar, input Node) (*Join, bool) {
	o.poll()
	negated := false
	if not, ok := c.(*Not); ok {
		negated, c = true, not.Argument
	}
	sub, ok := c.(*Subquery)
	if !ok {
		if negated {
			return nil, false
		}
		return o.joinValue(c, input)
	}
	if slices.ContainsFunc(sub.Left, func(l Scalar) bool { return HasSubquery(l) || isVolatile(l) }) ||
		nodeIsVolatile(sub.Query) {
		return nil, false
	}
	if sub.Kind != Exists && len(sub.Outer) > 0 && queryMayFail(sub.Query) {
		return nil, false // for rows that it isn't run for
	}
	j := &Join{Kind: Semi, Method: NestedLoop, Left: input}
	if sub.Kind == Any && negated || sub.Kind == All && !negated {
		j.Kind = Anti
	}
	switch sub.Kind {
	case Exists:
		if negated {
			j.Kind = Anti
		}
		j.Right, j.On, ok = o.pullUp(o.normalizedQuery(sub), anyRow)
		return j, ok
	case Any, All:
		if j.Right, j.On, ok = o.pullUp(o.normalizedQuery(sub), anyCopies); !ok {
			return nil, false
		}
		if sub.Kind == Any && !negated {
			j.On = append(conjuncts(sub.comparison(), nil), j.On...)
			return j, true
		}
		return j, o.compareAll(j, sub)
	}
	return nil, false
}

// normalizedQuery is the query of a subquery, normalized once: what is not joined
// after all is planned from there.
func (o *optimizer) normalizedQuery(e *Subquery) Node {
	n := o.normalized[e]
	if n == nil {
		n = o.normalize(e.Query)
		if o.normalized == nil {
			o.normalized = map[*Subquery]Node{}
		}
		o.normalized[e] = n
	}
	return n
}

// comparison is the comparison of ANY or ALL with the left side put in.
func (e *Subquery) comparison() Scalar {
	return mapScalar(e.Comparison, func(s Scalar) Scalar {
		if v, ok := s.(*Variable); ok {
			if i := slices.Index(e.Placeholders, v.ID); i >= 0 {
				return e.Left[i]
			}
		}
		return nil
	})
}

// compareAll adds the comparison of [NOT] ALL and NOT ANY to a join: what decides is
// a row for which it is unknown, too, unless there can be none.
func (o *optimizer) compareAll(j *Join, sub *Subquery) bool {
	compared := sub.comparison()
	if sub.Kind == All {
		if call, ok := compared.(*Call); ok && call.Function.Name == "<>" && j.Kind == Anti {
			// x <> ALL is NOT IN.
			equal, err := types.ResolveOperator("=", call.Arguments[0].Type(), call.Arguments[1].Type())
			if err == nil && equal.Args[0].Equal(call.Function.Args[0]) && equal.Args[1].Equal(call.Function.Args[1]) {
				return o.compareNotIn(j, sub, &Call{Function: equal, Arguments: call.Arguments, Operator: "="})
			}
		}
		// NOT ALL: a row for which it is false.
		j.On = append(j.On, &IsTruth{Argument: compared, Value: True, Negated: true})
		if j.Kind == Semi {
			j.On[len(j.On)-1] = &IsTruth{Argument: compared, Value: False}
		}
		return true
	}
	if call, ok := compared.(*Call); ok && call.Function.Name == "=" {
		return o.compareNotIn(j, sub, call)
	}
	j.On = append(j.On, &IsTruth{Argument: compared, Value: False, Negated: true})
	return true
}

// compareNotIn adds the comparison of x NOT IN (SELECT y …) to an anti join.
func (o *optimizer) compareNotIn(j *Join, sub *Subquery, equal *Call) bool {
	if len(sub.Left) == 1 && o.neverNull(j.Left, sub.Left[0]) && o.neverNull(j.Right, o.variable(sub.Columns[0])) {
		j.On = append([]Scalar{equal}, j.On...)
		return true
	}
	// A hash join knows how to treat NULLs where there is nothing else to compare.
	if used := columnsOf(sub.Left...); len(j.On) == 0 && len(sub.Left) == 1 && !used.empty() &&
		used.within(columnSetOf(j.Left.Output()...)) && equal.Function.Hashable {
		if _, _, ok := o.comparedForms(equal.Arguments[0], equal.Arguments[1]); ok {
			j.On, j.NullAware = []Scalar{equal}, true
			return true
		}
	}
	j.On = append(j.On, &IsTruth{Argument: equal, Value: False, Negated: true})
	return true
}

// joinValue turns column = (SELECT …) into a join where the query has one row at most
// and an index finds the column's rows.
func (o *optimizer) joinValue(c Scalar, input Node) (*Join, bool) {
	call, ok := c.(*Call)
	if !ok || call.Function.Name != "=" || len(call.Arguments) != 2 || !call.Function.IsOperator() {
		return nil, false
	}
	for i, a := range call.Arguments {
		column := indexedColumn(call.Arguments[1-i], columnSetOf(input.Output()...))
		value, wrap := a, func(s Scalar) Scalar { return s }
		if k, ok := a.(*Cast); ok {
			value, wrap = k.Input, func(s Scalar) Scalar { cast := *k; cast.Input = s; return &cast }
		}
		sub, ok := value.(*Subquery)
		if !ok || column == nil || sub.Kind != One || len(sub.Outer) > 0 || nodeIsVolatile(sub.Query) ||
			!indexBeginsWith(input, column.ID) || !o.isUnique(sub.Query, columnSet{}) {
			continue
		}
		arguments := slices.Clone(call.Arguments)
		arguments[i] = wrap(o.variable(sub.Columns[0]))
		on := &Call{Function: call.Function, Arguments: arguments, Operator: "="}
		return &Join{Kind: Inner, Method: NestedLoop, Left: input, Right: sub.Query, On: []Scalar{on}}, true
	}
	return nil, false
}

// unnestLateral makes the right side of a normalized lateral join independent of the
// left one, where it can: else it has to be run for each row.
func (o *optimizer) unnestLateral(j *Join) {
	if free := freeColumns(j.Right); !free.intersects(columnSetOf(j.Left.Output()...)) {
		j.Lateral = false
		return
	}
	if nodeIsVolatile(j.Right) || queryMayFail(j.Right) || slices.ContainsFunc(j.On, HasSubquery) {
		return
	}
	if right, on, ok := o.pullUp(j.Right, allRows); ok {
		j.Right, j.On, j.Lateral = right, append(slices.Clone(j.On), on...), false
	}
}

// decorrelate replaces subqueries in s that depend on the row by joins of the
// input, as far as there are any that yield the same.
func (o *optimizer) decorrelate(s Scalar, input Node) (Scalar, Node) {
	o.poll()
	if !HasSubquery(s) {
		return s, input
	}
	d := decorrelation{o: o, input: input, available: columnSetOf(input.Output()...)}
	s = d.replace(s, false)
	return s, d.input
}

// decorrelation is decorrelate under way.
type decorrelation struct {
	o         *optimizer
	input     Node      // with the joins so far
	available columnSet // before them
}

// replace replaces the subqueries of s; guarded: it may not be evaluated for all rows, or any.
func (d *decorrelation) replace(s Scalar, guarded bool) Scalar {
	return mapScalar(s, func(x Scalar) Scalar {
		switch e := x.(type) {
		case *Case:
			c := &Case{T: e.T}
			for i, w := range e.Whens {
				c.Whens = append(c.Whens, When{
					Condition: d.replace(w.Condition, guarded || i > 0), Result: d.replace(w.Result, true),
				})
			}
			if e.Else != nil {
				c.Else = d.replace(e.Else, true)
			}
			return c
		case *Coalesce:
			c := &Coalesce{T: e.T}
			for i, a := range e.Arguments {
				c.Arguments = append(c.Arguments, d.replace(a, guarded || i > 0))
			}
			return c
		case *Subquery:
			return d.subquery(e, guarded)
		}
		return nil
	})
}

func (d *decorrelation) subquery(e *Subquery, guarded bool) Scalar {
	o := d.o
	if len(e.Outer) == 0 || !columnSetOf(e.Outer...).within(d.available) || nodeIsVolatile(e.Query) {
		return e
	}
	if r, ok := o.joined[e]; ok {
		if columnsOf(r).within(columnSetOf(d.input.Output()...)) {
			return r
		}
		return e
	}
	if guarded && !o.searchesAll(e) {
		return e
	}
	r, joined, ok := o.joinSubquery(e, d.input)
	if !ok {
		return e
	}
	if o.joined == nil {
		o.joined = map[*Subquery]Scalar{}
	}
	d.input, o.joined[e] = joined, r
	return r
}

// searchesAll reports whether a subquery compares plain outer columns with what no index has. As a
// join it then costs as much as for one row, and computes nothing of rows that don't ask for it.
func (o *optimizer) searchesAll(e *Subquery) bool {
	rows := o.normalizedQuery(e)
	if p, ok := rows.(*Project); ok {
		rows = p.Input
	}
	if agg, ok := rows.(*Aggregate); ok {
		rows = agg.Input
	}
	grouped, on, ok := o.pullUpUnindexed(rows)
	return ok && !slices.ContainsFunc(slices.Concat(on, e.Left), func(s Scalar) bool {
		if mine, outer, _ := o.correlation(s, columnSetOf(grouped.GroupBy...)); mine != nil {
			s = outer
		}
		return comparedColumn(stripText(s)) == 0
	})
}

// countOf is count(*) of the rows for which a column is true; 0: of all.
func (o *optimizer) countOf(filter ColumnID) AggregateItem {
	return AggregateItem{
		ID:       o.newColumn("count", types.Int8, columnLabel{}),
		Function: builtIn(types.ResolveFunction("count", nil, nil, false)), Filter: filter,
	}
}

// joinSubquery is decorrelate for one subquery.
func (o *optimizer) joinSubquery(e *Subquery, input Node) (Scalar, Node, bool) {
	query := o.normalizedQuery(e)
	switch e.Kind {
	case Exists:
		count := o.countOf(0)
		return o.joinAggregate(&Aggregate{Input: query, Aggregates: []AggregateItem{count}},
			o.compareCount(count.ID, ">", 0), input)
	case Any, All:
		return o.joinQuantified(e, query, input)
	case Rows:
		return o.joinArray(e, query, input)
	}
	var value Scalar = o.variable(e.Columns[0])
	node := query
	if p, ok := node.(*Project); ok {
		if i := slices.IndexFunc(p.Items, func(i Item) bool { return i.ID == e.Columns[0] }); i >= 0 {
			value = p.Items[i].Value
		}
		node = p.Input
	}
	if agg, ok := node.(*Aggregate); ok && len(agg.GroupBy) == 0 && len(agg.GroupingSets) == 0 && !HasSubquery(value) {
		return o.joinAggregate(agg, value, input)
	}
	// At most one row matches where its columns that are compared are a key.
	inner, on, ok := o.pullUp(query, allRows)
	if !ok || queryMayFail(query) || !slices.Contains(inner.Output(), e.Columns[0]) {
		return nil, nil, false
	}
	var key columnSet
	own := columnSetOf(inner.Output()...)
	for _, c := range on {
		if mine, _, _ := o.correlation(c, own); mine != nil {
			if id := comparedColumn(stripText(mine)); id != 0 {
				key.add(id)
			}
		}
	}
	if !o.isUnique(inner, key) {
		return o.joinOnlyRow(e, query, input)
	}
	return o.variable(e.Columns[0]), &Join{Kind: Left, Method: NestedLoop, Left: input, Right: inner, On: on}, true
}

// joinArray is joinSubquery for ARRAY(SELECT …), which is array_agg but for no rows.
func (o *optimizer) joinArray(e *Subquery, query, input Node) (Scalar, Node, bool) {
	var order []OrderKey
	switch n := query.(type) {
	case *Sort:
		query, order = n.Input, n.Keys
	case *Limit:
		if sorted, ok := n.Input.(*Sort); ok {
			order = sorted.Keys
		}
	}
	element := o.typeOf(e.Columns[0])
	collect, err := types.ResolveFunction("array_agg", []*types.T{element}, nil, false)
	if err != nil || element.Elem != nil || order == nil && hasSort(query) { // arrays may not fit together
		return nil, nil, false
	}
	grouped, on, ok := o.pullUpUnindexed(query)
	if !ok {
		return nil, nil, false
	}
	id := o.newColumn("array", e.T, columnLabel{})
	grouped.Aggregates = []AggregateItem{{ID: id, Function: collect, Arguments: e.Columns, OrderBy: order}}
	value := &Coalesce{Arguments: []Scalar{o.variable(id), foldArray(&ArrayOf{T: e.T})}, T: e.T}
	return value, &Join{Kind: Left, Method: NestedLoop, Left: input, Right: grouped, On: on}, true
}

func hasSort(n Node) bool {
	_, ok := n.(*Sort)
	return ok || slices.ContainsFunc(n.Inputs(), hasSort)
}

// joinOnlyRow is joinSubquery for a value of which there may be several: that is an error for the
// rows that ask for one of these, which a subquery of two rows raises.
func (o *optimizer) joinOnlyRow(e *Subquery, query, input Node) (Scalar, Node, bool) {
	grouped, on, ok := o.pullUpUnindexed(query)
	if !ok {
		return nil, nil, false
	}
	w := &Window{Input: grouped.Input, PartitionBy: grouped.GroupBy}
	several := o.compareCount(o.countIn(w, "count"), ">", 1)
	column, null := []ColumnID{
		o.newColumn("several", e.T, columnLabel{}),
	}, []Scalar{&Constant{Value: types.DNull, T: e.T}}
	failure := &Subquery{
		Kind: One, Query: &Values{Columns: column, Rows: [][]Scalar{null, null}}, Columns: column, T: e.T,
	}
	value := &Case{Whens: []When{{Condition: several, Result: failure}}, Else: o.variable(e.Columns[0]), T: e.T}
	return value, &Join{
		Kind: Left, Method: NestedLoop, Left: input, Right: firstOfEach(w, grouped.GroupBy, nil), On: on,
	}, true
}

// joinQuantified is joinSubquery for ANY and ALL: for each of the input's rows it counts the
// comparisons that decide, and those that are unknown.
func (o *optimizer) joinQuantified(e *Subquery, query, input Node) (Scalar, Node, bool) {
	compared := e.comparison()
	grouped, on, ok := o.pullUpUnindexed(query)
	if !ok || mayFail(compared) || HasSubquery(compared) ||
		!columnsOf(e.Left...).within(columnSetOf(input.Output()...)) {
		return nil, nil, false
	}
	out, matched, ok := o.groupByRow(input, grouped.Input, on)
	if !ok {
		return nil, nil, false
	}
	decides := compared
	if e.Kind == All {
		decides = &Not{Argument: compared}
	}
	p := newProjector(o.binder, out.Input)
	some := func(condition Scalar) Scalar {
		count := o.countOf(p.column(&And{Arguments: []Scalar{o.variable(matched), condition}}))
		out.Aggregates = append(out.Aggregates, count)
		return o.compareCount(count.ID, ">", 0)
	}
	value := &Case{T: types.Boolean, Else: boolean(e.Kind == All), Whens: []When{
		{Condition: some(decides), Result: boolean(e.Kind == Any)},
		{Condition: some(&IsNull{Argument: compared}), Result: &Constant{Value: types.DNull, T: types.Boolean}},
	}}
	out.Input = p.finish()
	return value, out, true
}

// joinAggregate replaces an aggregate without groups of rows that depend on the
// input's row, and value that is computed of it, by a join: with the groups of all
// rows, if those that belong to an input's row are told by equality, else
//
//	aggregate of (input left join rows), grouped by the input's rows
func (o *optimizer) joinAggregate(agg *Aggregate, value Scalar, input Node) (Scalar, Node, bool) {
	inner, on, ok := o.pullUp(agg.Input, allRows)
	if !ok || len(on) == 0 || queryMayFail(agg.Input) || slices.ContainsFunc(agg.Aggregates, needsOwnGroup) {
		return nil, nil, false
	}
	if grouped, on, ok := o.groupByCorrelation(inner, on); ok {
		join := &Join{Kind: Left, Method: NestedLoop, Left: input, On: on}
		join.Right = &Aggregate{Input: grouped.Input, GroupBy: grouped.GroupBy, Aggregates: agg.Aggregates}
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

// needsOwnGroup reports whether an aggregate can't be computed for all outer rows at once: its direct
// arguments may be of those, or it has a value for no rows that zeroCounts doesn't know.
func needsOwnGroup(a AggregateItem) bool {
	return a.Function.Hypothetical != nil || !columnsOf(a.Direct...).empty()
}

// groupByRow returns an Aggregate without aggregates whose groups are the matches of the input's rows,
// if these can be told apart. A row without any comes once, with NULLs that no aggregate must see: for
// all others matched is true.
func (o *optimizer) groupByRow(input, inner Node, on []Scalar) (_ *Aggregate, matched ColumnID, ok bool) {
	rows := uniqueIDs(input.Output())
	if slices.ContainsFunc(rows, func(id ColumnID) bool { return o.binder.comparable(o.typeOf(id), 0) != nil }) ||
		!o.isUnique(input, columnSetOf(rows...)) {
		return nil, 0, false
	}
	matched = o.newColumn("matched", types.Boolean, columnLabel{})
	marked := &Project{
		Input: inner, Keep: uniqueIDs(inner.Output()), Items: []Item{{ID: matched, Value: boolean(true)}},
	}
	return &Aggregate{
		Input: &Join{Kind: Left, Method: NestedLoop, Left: input, Right: marked, On: on}, GroupBy: rows,
	}, matched, true
}

// zeroCounts lets counts be 0 where a left join found no group.
func zeroCounts(value Scalar, aggregates []AggregateItem) Scalar {
	counts := columnSet{}
	for _, a := range aggregates {
		if a.Function.Name == "count" || a.Function.Name == "regr_count" {
			counts.add(a.ID)
		}
	}
	return mapScalar(value, func(x Scalar) Scalar {
		if v, ok := x.(*Variable); ok && counts.has(v.ID) {
			return &Coalesce{Arguments: []Scalar{v, &Constant{Value: types.Int(0), T: types.Int8}}, T: types.Int8}
		}
		return nil
	})
}

// correlation reads a condition as an equality of something of a subquery's own
// columns with something of outer ones; mine is nil if it is none.
func (o *optimizer) correlation(c Scalar, own columnSet) (mine, outer Scalar, swapped bool) {
	call, ok := c.(*Call)
	if !ok || call.Function.Name != "=" || len(call.Arguments) != 2 || !call.Function.IsOperator() || HasSubquery(c) {
		return nil, nil, false
	}
	mine, outer = call.Arguments[0], call.Arguments[1]
	if used := columnsOf(mine); !used.within(own) || used.empty() {
		mine, outer, swapped = outer, mine, true
	}
	if used := columnsOf(mine); !used.within(own) || used.empty() || columnsOf(outer).intersects(own) {
		return nil, nil, false
	}
	return mine, outer, swapped
}

// groupByCorrelation returns an Aggregate without aggregates that groups by what
// conditions compare with outer columns, and the conditions over its groups; ok is
// false if one is no equality.
func (o *optimizer) groupByCorrelation(inner Node, on []Scalar) (*Aggregate, []Scalar, bool) {
	own := columnSetOf(inner.Output()...)
	p := newProjector(o.binder, inner)
	grouped := &Aggregate{}
	var conditions []Scalar
	for _, c := range on {
		mine, outer, swapped := o.correlation(c, own)
		if mine == nil {
			return nil, nil, false
		}
		id := p.column(mine)
		grouped.GroupBy = append(grouped.GroupBy, id)
		arguments := []Scalar{o.variable(id), outer}
		if swapped {
			arguments = []Scalar{outer, o.variable(id)}
		}
		conditions = append(conditions, &Call{Function: c.(*Call).Function, Arguments: arguments, Operator: "="})
	}
	grouped.Input = p.finish()
	grouped.GroupBy = uniqueIDs(grouped.GroupBy)
	return grouped, conditions, true
}
