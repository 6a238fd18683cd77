package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// exactness specifies how closely the result of pullUp must match the rows of the original query.
type exactness uint8

const (
	// allRows requires the same rows, each the same number of times.
	allRows exactness = iota
	// anyCopies requires the same rows, but allows duplicates.
	anyCopies
	// anyRow requires only that the result is empty exactly if the original is, as for EXISTS.
	anyRow
)

// pullUp removes the correlated conditions from a normalized subquery, so that a join can check them. It returns the
// now uncorrelated query and those conditions, or false if it cannot decorrelate the query.
func (o *optimizer) pullUp(n plan.Node, e exactness) (plan.Node, []plan.Scalar, bool) {
	o.Poll()
	if free := plan.FreeColumns(n); free.Empty() {
		return n, nil, true
	}
	switch x := n.(type) {
	case *plan.Filter:
		return o.pullUpFilter(x, e)
	case *plan.Project:
		inner, on, ok := o.pullUp(x.Input, e)
		if !ok {
			return nil, nil, false
		}
		own := plan.ColumnSetOf(inner.Output()...)
		p := &plan.Project{Input: inner, Keep: plan.UniqueIDs(inner.Output())}
		for _, i := range x.Items {
			if plan.ColumnsOf(i.Value).SubsetOf(own) {
				p.Items = append(p.Items, i)
			} else if e != anyRow {
				return nil, nil, false
			}
		}
		return p, on, true
	case *plan.Sort:
		// The order does not matter here, so drop the sort. It must stay under allRows, because an aggregate above,
		// such as array_agg, may depend on it.
		if e != allRows {
			return o.pullUp(x.Input, e)
		}
	case *plan.DistinctRows:
		if e == anyRow || (!x.Ordered && e == anyCopies) {
			return o.pullUp(x.Input, e)
		}
		if x.Ordered {
			break
		}
		if grouped, on, ok := o.pullUpEqualities(x.Input); ok {
			return &plan.DistinctRows{
				Input: grouped.Input, On: plan.UniqueIDs(plan.ConcatIDs(x.On, grouped.GroupBy)),
			}, on, true
		}
	case *plan.Aggregate:
		if len(x.GroupBy) == 0 || len(x.GroupingSets) > 0 || slices.ContainsFunc(x.Aggregates, needsOwnGroup) {
			break
		}
		if grouped, on, ok := o.pullUpEqualities(x.Input); ok {
			return &plan.Aggregate{
				Input: grouped.Input, GroupBy: plan.UniqueIDs(plan.ConcatIDs(x.GroupBy, grouped.GroupBy)),
				Aggregates: x.Aggregates,
			}, on, true
		}
	case *plan.Window:
		if grouped, on, ok := o.pullUpEqualities(x.Input); ok {
			w := &plan.Window{
				Input: grouped.Input, PartitionBy: plan.UniqueIDs(plan.ConcatIDs(grouped.GroupBy, x.PartitionBy)),
				OrderBy: x.OrderBy, Functions: x.Functions,
			}
			free := plan.FreeColumns(w)
			return w, on, free.Empty()
		}
	case *plan.Limit:
		count, known := plan.ConstantLimit(x)
		if !known || count == 0 {
			break
		}
		if e == anyRow && x.Offset == nil {
			return o.pullUp(x.Input, e)
		}
		return o.pullUpLimit(x, count)
	case *plan.SetOperation:
		return o.pullUpSetOperation(x)
	case *plan.Join:
		return o.pullUpJoin(x, e)
	}
	return nil, nil, false
}

// pullUpEqualities is pullUp for n, the input of an aggregation, a DISTINCT or a window function in a correlated
// subquery. It succeeds only if all correlated conditions are equalities, such as t.k = outer.k. The node above n can
// then compute the results for all outer rows at once by also grouping on t.k. The returned Aggregate is only a
// carrier: its Input is the decorrelated n, and its GroupBy lists those extra columns.
func (o *optimizer) pullUpEqualities(n plan.Node) (*plan.Aggregate, []plan.Scalar, bool) {
	inner, on, ok := o.pullUp(n, allRows)
	if !ok {
		return nil, nil, false
	}
	return o.groupByCorrelation(inner, on)
}

// pullUpUnindexed is like pullUpEqualities, but succeeds only if none of the subquery's columns in the correlated
// equalities is a key column of an index. With an index, running the subquery for each outer row is cheap. Without one,
// each run would scan the whole table, so a join is better.
func (o *optimizer) pullUpUnindexed(n plan.Node) (*plan.Aggregate, []plan.Scalar, bool) {
	grouped, on, ok := o.pullUpEqualities(n)
	// As a join, n would also be evaluated for rows that match no outer row, so it must not be able to raise an error.
	if !ok || len(on) == 0 || queryMayFail(n) {
		return nil, nil, false
	}
	compared := plan.ColumnSetOf(grouped.GroupBy...)
	if p, ok := grouped.Input.(*plan.Project); ok {
		for _, item := range p.Items {
			if used := plan.ColumnsOf(item.Value); compared.Has(item.ID) {
				compared.AddAll(used.IDs())
			}
		}
	}
	return grouped, on, !isIndexed(n, compared)
}

// pullUpLimit is pullUp for a correlated subquery with LIMIT, such as SELECT … WHERE t.k = outer.k ORDER BY a LIMIT 3.
// It numbers the rows with row_number() OVER (PARTITION BY t.k ORDER BY a) and filters on that number. The parameter
// last is OFFSET plus LIMIT. It returns false if an index could find the first rows without reading the others.
func (o *optimizer) pullUpLimit(x *plan.Limit, last int64) (plan.Node, []plan.Scalar, bool) {
	input, order := x.Input, []plan.OrderKey(nil)
	if sorted, ok := input.(*plan.Sort); ok {
		input, order = sorted.Input, sorted.Keys
	}
	grouped, on, ok := o.pullUpUnindexed(input)
	if !ok || (len(order) == 0 && x.WithTies) || (len(order) > 0 && o.indexBeginsWith(input, o.Variable(order[0].ID))) {
		return nil, nil, false
	}
	count, rows := x.Count.(*plan.Constant).Value.I, grouped.Input
	if count == 0 {
		return nil, nil, false
	}
	if last > 1 || x.WithTies {
		w := &plan.Window{Input: rows, PartitionBy: grouped.GroupBy, OrderBy: order}
		number := o.countIn(w, "row_number")
		rank := number
		if x.WithTies {
			rank = o.countIn(w, "rank")
		}
		rows, order = &plan.Filter{
			Input:      w,
			Conditions: []plan.Scalar{o.compareCount(number, ">", last-count), o.compareCount(rank, "<=", last)},
		}, nil
	}
	if count == 1 && !x.WithTies {
		rows = firstOfEach(rows, grouped.GroupBy, order)
	}
	free := plan.FreeColumns(rows)
	return rows, on, free.Empty()
}

// firstOfEach returns a plan that groups the rows of n by the given columns and keeps the first row of each group in
// the given order, as SELECT DISTINCT ON … ORDER BY does.
func firstOfEach(n plan.Node, on []plan.ColumnID, order []plan.OrderKey) plan.Node {
	var keys []plan.OrderKey
	for _, id := range on {
		keys = append(keys, plan.OrderKey{ID: id})
	}
	return &plan.DistinctRows{
		Input: &plan.Sort{Input: n, Keys: plan.UniqueKeys(append(keys, order...))}, On: on, Ordered: true,
	}
}

// countIn adds the window function row_number, rank or count to w, and returns its column.
func (o *optimizer) countIn(w *plan.Window, name string) plan.ColumnID {
	id := o.NewColumn(name, types.Int8)
	w.Functions = append(w.Functions, plan.WindowItem{
		ID: id, Function: builtIn(types.ResolveFunction(name, nil, nil, false)),
		Frame: plan.Frame{End: plan.FrameBound{Kind: plan.CurrentRow}},
	})
	return id
}

// compareCount compares a column of type bigint with a number.
func (o *optimizer) compareCount(id plan.ColumnID, operator string, n int64) plan.Scalar {
	return &plan.Call{Function: builtIn(types.ResolveOperator(operator, types.Int8, types.Int8)), Operator: operator,
		Arguments: []plan.Scalar{o.Variable(id), &plan.Constant{Value: types.Int(n), T: types.Int8}}}
}

// builtIn unwraps the result of resolving a built-in function, which cannot fail for any statement.
func builtIn(f *types.Bound, err error) *types.Bound {
	if err != nil {
		panic(err)
	}
	return f
}

// pullUpSetOperation is pullUp for a UNION, INTERSECT or EXCEPT whose two inputs are correlated with the same outer
// values, as in SELECT x FROM a WHERE a.k = outer.k UNION SELECT y FROM b WHERE b.k = outer.k. The columns a.k and b.k
// become an additional column of the set operation, which the join then compares with outer.k.
func (o *optimizer) pullUpSetOperation(x *plan.SetOperation) (plan.Node, []plan.Scalar, bool) {
	left, leftOn, leftOK := o.pullUpUnindexed(x.Left)
	right, rightOn, rightOK := o.pullUpUnindexed(x.Right)
	if !leftOK || !rightOK || len(leftOn) != len(rightOn) {
		return nil, nil, false
	}
	s := &plan.SetOperation{
		Operator: x.Operator, All: x.All, Left: left.Input, Right: right.Input, Columns: slices.Clone(x.Columns),
		LeftColumns: slices.Clone(x.LeftColumns), RightColumns: slices.Clone(x.RightColumns), Origin: x.Origin,
	}
	var on []plan.Scalar
	for i, c := range leftOn {
		l, leftOuter, _ := o.correlation(c, plan.ColumnSetOf(left.GroupBy...))
		r, rightOuter, _ := o.correlation(rightOn[i], plan.ColumnSetOf(right.GroupBy...))
		if !plan.EqualScalars(leftOuter, rightOuter) || !l.Type().Equal(r.Type()) || !o.binder.HasEquality(l.Type()) {
			return nil, nil, false
		}
		leftID, rightID := l.(*plan.Variable).ID, r.(*plan.Variable).ID
		id := o.NewColumn(o.Metadata[leftID-1].Name, l.Type())
		s.Columns = append(s.Columns, id)
		s.LeftColumns, s.RightColumns = append(s.LeftColumns, leftID), append(s.RightColumns, rightID)
		on = append(on, plan.Substitute(c, map[plan.ColumnID]plan.Scalar{leftID: o.Variable(id)}))
	}
	free := plan.FreeColumns(s)
	return s, on, free.Empty()
}

// isIndexed reports whether one of columns is or occurs in a key of an index of a table that n scans.
func isIndexed(n plan.Node, columns plan.ColumnSet) bool {
	s, ok := n.(*plan.Scan)
	if !ok {
		return slices.ContainsFunc(n.Inputs(), func(in plan.Node) bool { return isIndexed(in, columns) })
	}
	isCompared := func(c catalog.ColumnID) bool {
		id := plan.FindColumn(s.Columns, c)
		return id != 0 && columns.Has(id)
	}
	for _, ix := range append([]*catalog.Index{&s.Table.Primary}, s.Table.PublicIndexes()...) {
		for _, key := range ix.Columns {
			if isCompared(key.Column) {
				return true
			}
			if isExpression(s.Table, key) && slices.ContainsFunc(s.Table.Column(key.Column).Uses, isCompared) {
				return true
			}
		}
	}
	return false
}

func (o *optimizer) pullUpFilter(x *plan.Filter, e exactness) (plan.Node, []plan.Scalar, bool) {
	if e == anyRow {
		// The filter examines the values of its input rows, so it is not enough to preserve whether there is any row.
		e = anyCopies
	}
	if j, ok := x.Input.(*plan.Join); ok && (j.Kind == plan.Semi || j.Kind == plan.Anti || j.Kind == plan.Left) &&
		!j.Lateral {
		// Push the conditions that do not use the right input into the left input. If one of them equates an outer
		// column with a local column, pullUpJoin can then use the local column in place of the outer one in the join's
		// conditions.
		right := plan.ColumnSetOf(j.Right.Output()...)
		below, above := plan.Partition(x.Conditions, func(c plan.Scalar) bool {
			return !plan.HasSubquery(c) && !plan.ColumnsOf(c).Intersects(right)
		})
		if len(below) > 0 {
			c := *j
			c.Left = &plan.Filter{Input: j.Left, Conditions: below}
			if len(above) == 0 {
				return o.pullUpJoin(&c, e)
			}
			x = &plan.Filter{Input: &c, Conditions: above}
		}
	}
	inner, on, ok := o.pullUp(x.Input, e)
	if !ok {
		return nil, nil, false
	}
	own := plan.ColumnSetOf(inner.Output()...)
	var rest []plan.Scalar
	for _, c := range x.Conditions {
		switch {
		case plan.ColumnsOf(c).SubsetOf(own):
			rest = append(rest, c)
		case plan.HasSubquery(c):
			return nil, nil, false
		default:
			on = append(on, c)
		}
	}
	return plan.WithFilter(inner, rest), on, true
}

func (o *optimizer) pullUpJoin(x *plan.Join, e exactness) (plan.Node, []plan.Scalar, bool) {
	if x.Lateral || x.NullAware || x.Kind == plan.Full {
		return nil, nil, false
	}
	sideRows := e
	if e == anyRow {
		// The join examines the values of its input rows, so it is not enough to preserve whether each input has any
		// row.
		sideRows = anyCopies
	}
	left, on, ok := o.pullUp(x.Left, sideRows)
	if !ok {
		return nil, nil, false
	}
	right, conditions := x.Right, slices.Clone(x.On)
	if x.Kind == plan.Inner || x.Kind == plan.Semi || x.Kind == plan.Anti {
		rightRows := sideRows
		if x.Kind != plan.Inner {
			rightRows = anyCopies
		}
		var more []plan.Scalar
		if right, more, ok = o.pullUp(x.Right, rightRows); !ok {
			return nil, nil, false
		}
		conditions = append(conditions, more...)
	} else if free := plan.FreeColumns(right); !free.Empty() {
		return nil, nil, false
	}
	j := &plan.Join{Kind: x.Kind, Method: plan.NestedLoop, Left: left, Right: right}
	own := plan.ColumnSetOf(plan.ConcatIDs(left.Output(), right.Output())...)
	known := correlated(on, own)
	var outer []plan.Scalar
	for _, c := range conditions {
		if plan.ColumnsOf(c).SubsetOf(own) {
			j.On = append(j.On, c)
			continue
		}
		if x.Kind != plan.Inner {
			// Replace outer columns by the local columns that they are equated with.
			c = plan.Substitute(c, known)
		}
		switch {
		case plan.ColumnsOf(c).SubsetOf(own):
			j.On = append(j.On, c)
		case plan.HasSubquery(c):
			return nil, nil, false
		default:
			outer = append(outer, c)
		}
	}
	if len(outer) > 0 && x.Kind != plan.Inner {
		if x.Kind != plan.Semi || e == allRows {
			return nil, nil, false
		}
		// Conditions that move above the join need the right input's columns, which a semi join does not output. Use an
		// inner join, which differs only by producing duplicates, and the caller allows those.
		j.Kind = plan.Inner
	}
	return j, append(on, outer...), true
}

// correlated finds the conditions of the form local column = outer column, where the parameter own holds the subquery's
// local columns. It returns a map from each such outer column to the local column that can replace it. Both columns
// must have the same type, whose equal values must be indistinguishable.
func correlated(on []plan.Scalar, own plan.ColumnSet) map[plan.ColumnID]plan.Scalar {
	known := map[plan.ColumnID]plan.Scalar{}
	for _, c := range on {
		q := plan.ParseEquality(c)
		if q == nil || q.Right == nil || q.Left.T.OID != q.Right.T.OID || !plan.EqualityIsIdentity(q.Left.T) {
			continue
		}
		if own.Has(q.Left.ID) && !own.Has(q.Right.ID) {
			known[q.Right.ID] = q.Left
		} else if own.Has(q.Right.ID) && !own.Has(q.Left.ID) {
			known[q.Left.ID] = q.Right
		}
	}
	return known
}
