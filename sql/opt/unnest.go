package opt

import (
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
	if slices.ContainsFunc(sub.Left, func(l Scalar) bool { return hasSubquery(l) || isVolatile(l) }) || nodeIsVolatile(sub.Query) {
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
	if used := columnsOf(sub.Left...); len(j.On) == 0 && len(sub.Left) == 1 && !used.empty() && used.within(columnSetOf(j.Left.Output()...)) && equal.Function.Hashable {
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
		if !ok || column == nil || sub.Kind != One || len(sub.Outer) > 0 || nodeIsVolatile(sub.Query) || !indexBeginsWith(input, column.ID) || !o.isUnique(sub.Query, columnSet{}) {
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
	if nodeIsVolatile(j.Right) || queryMayFail(j.Right) || slices.ContainsFunc(j.On, hasSubquery) {
		return
	}
	if right, on, ok := o.pullUp(j.Right, allRows); ok {
		j.Right, j.On, j.Lateral = right, append(slices.Clone(j.On), on...), false
	}
}

// decorrelate replaces subqueries in s that depend on the row by joins of the
// input, as far as there are any that yield the same.
func (o *optimizer) decorrelate(s Scalar, input Node) (Scalar, Node) {
	if !hasSubquery(s) {
		return s, input
	}
	available := columnSetOf(input.Output()...)
	out := mapScalar(s, func(x Scalar) Scalar {
		switch e := x.(type) {
		case *Case: // of these two only the first part is sure to be evaluated
			if len(e.Whens) == 0 {
				return x
			}
			c := *e
			c.Whens = slices.Clone(e.Whens)
			c.Whens[0].Condition, input = o.decorrelate(e.Whens[0].Condition, input)
			return &c
		case *Coalesce:
			c := &Coalesce{Arguments: slices.Clone(e.Arguments), T: e.T}
			c.Arguments[0], input = o.decorrelate(e.Arguments[0], input)
			return c
		case *Subquery:
			if e.Kind != One && e.Kind != Exists || len(e.Outer) == 0 || !columnSetOf(e.Outer...).within(available) || nodeIsVolatile(e.Query) {
				return x
			}
			if r, ok := o.joined[e]; ok {
				if columnsOf(r).within(columnSetOf(input.Output()...)) {
					return r
				}
				return x
			}
			if r, joined, ok := o.joinSubquery(e, input); ok {
				input = joined
				if o.joined == nil {
					o.joined = map[*Subquery]Scalar{}
				}
				o.joined[e] = r
				return r
			}
			return x
		}
		return nil
	})
	return out, input
}

// joinSubquery is decorrelate for one subquery.
func (o *optimizer) joinSubquery(e *Subquery, input Node) (Scalar, Node, bool) {
	query := o.normalizedQuery(e)
	if e.Kind == Exists {
		count, err := types.ResolveFunction("count", nil, nil, false)
		if err != nil {
			return nil, nil, false
		}
		id := o.newColumn("count", types.Int8, columnLabel{})
		found, err := o.operator(">", o.variable(id), &Constant{Value: types.Int(0), T: types.Int8}, -1)
		if err != nil {
			return nil, nil, false
		}
		return o.joinAggregate(&Aggregate{Input: query, Aggregates: []AggregateItem{{ID: id, Function: count}}}, found, input)
	}
	var value Scalar = o.variable(e.Columns[0])
	node := query
	if p, ok := node.(*Project); ok {
		if i := slices.IndexFunc(p.Items, func(i Item) bool { return i.ID == e.Columns[0] }); i >= 0 {
			value = p.Items[i].Value
		}
		node = p.Input
	}
	if agg, ok := node.(*Aggregate); ok && len(agg.GroupBy) == 0 && len(agg.GroupingSets) == 0 && !hasSubquery(value) {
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
		return nil, nil, false
	}
	return o.variable(e.Columns[0]), &Join{Kind: Left, Method: NestedLoop, Left: input, Right: inner, On: on}, true
}

// joinAggregate replaces an aggregate without groups of rows that depend on the
// input's row, and value that is computed of it, by a join: with the groups of all
// rows, if those that belong to an input's row are told by equality, else
//
//	aggregate of (input left join rows), grouped by the input's rows
func (o *optimizer) joinAggregate(agg *Aggregate, value Scalar, input Node) (Scalar, Node, bool) {
	inner, on, ok := o.pullUp(agg.Input, allRows)
	if !ok || len(on) == 0 || queryMayFail(agg.Input) {
		return nil, nil, false
	}
	if grouped, on, ok := o.groupByCorrelation(inner, on); ok {
		join := &Join{Kind: Left, Method: NestedLoop, Left: input, On: on}
		join.Right = &Aggregate{Input: grouped.Input, GroupBy: grouped.GroupBy, Aggregates: agg.Aggregates}
		return zeroCounts(value, agg.Aggregates), join, true
	}
	rows := uniqueIDs(input.Output())
	for _, id := range rows {
		if o.binder.comparable(o.typeOf(id), 0) != nil {
			return nil, nil, false
		}
	}
	if !o.isUnique(input, columnSetOf(rows...)) {
		return nil, nil, false
	}
	// Rows without a match come once, with NULLs that no aggregate must see.
	marker := o.newColumn("matched", types.Boolean, columnLabel{})
	marked := &Project{Input: inner, Keep: uniqueIDs(inner.Output()), Items: []Item{{ID: marker, Value: boolean(true)}}}
	out := &Aggregate{Input: &Join{Kind: Left, Method: NestedLoop, Left: input, Right: marked, On: on}, GroupBy: rows, Aggregates: slices.Clone(agg.Aggregates)}
	for i := range out.Aggregates {
		if out.Aggregates[i].Filter == 0 {
			out.Aggregates[i].Filter = marker
		}
	}
	return value, out, true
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
	if !ok || call.Function.Name != "=" || len(call.Arguments) != 2 || !call.Function.IsOperator() || hasSubquery(c) {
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
