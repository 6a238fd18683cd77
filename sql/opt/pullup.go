package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// exactness is what pulling conditions out of a query may change of its rows.
type exactness uint8

const (
	// allRows: the same rows, as often.
	allRows exactness = iota
	// anyCopies: the same rows, some of them more often.
	anyCopies
	// anyRow: all that matters is whether there are rows.
	anyRow
)

// pullUp takes the conditions that refer to outer columns out of a normalized
// query, for a join to check them. It returns the rest, which then is independent.
func (o *optimizer) pullUp(n Node, e exactness) (Node, []Scalar, bool) {
	o.poll()
	if free := freeColumns(n); free.empty() {
		return n, nil, true
	}
	switch x := n.(type) {
	case *Filter:
		return o.pullUpFilter(x, e)
	case *Project:
		inner, on, ok := o.pullUp(x.Input, e)
		if !ok {
			return nil, nil, false
		}
		own := columnSetOf(inner.Output()...)
		p := &Project{Input: inner, Keep: uniqueIDs(inner.Output())}
		for _, i := range x.Items {
			if columnsOf(i.Value).within(own) {
				p.Items = append(p.Items, i)
			} else if e != anyRow {
				return nil, nil, false
			}
		}
		return p, on, true
	case *Sort:
		if e != allRows { // aggregates may see the order
			return o.pullUp(x.Input, e)
		}
	case *DistinctRows:
		if e == anyRow || !x.Ordered && e == anyCopies {
			return o.pullUp(x.Input, e)
		}
		if x.Ordered {
			break
		}
		if grouped, on, ok := o.pullUpEqualities(x.Input); ok {
			return &DistinctRows{Input: grouped.Input, On: uniqueIDs(concat(x.On, grouped.GroupBy))}, on, true
		}
	case *Aggregate:
		if len(x.GroupBy) == 0 || len(x.GroupingSets) > 0 || slices.ContainsFunc(x.Aggregates, needsOwnGroup) {
			break
		}
		if grouped, on, ok := o.pullUpEqualities(x.Input); ok {
			return &Aggregate{
				Input: grouped.Input, GroupBy: uniqueIDs(concat(x.GroupBy, grouped.GroupBy)), Aggregates: x.Aggregates,
			}, on, true
		}
	case *Window:
		if grouped, on, ok := o.pullUpEqualities(x.Input); ok {
			w := &Window{
				Input: grouped.Input, PartitionBy: uniqueIDs(concat(grouped.GroupBy, x.PartitionBy)),
				OrderBy: x.OrderBy, Functions: x.Functions,
			}
			free := freeColumns(w)
			return w, on, free.empty()
		}
	case *Limit:
		count, known := constantLimit(x)
		if !known || count == 0 {
			break
		}
		if e == anyRow && x.Offset == nil {
			return o.pullUp(x.Input, e)
		}
		return o.pullUpLimit(x, count)
	case *SetOperation:
		return o.pullUpSetOperation(x)
	case *Join:
		return o.pullUpJoin(x, e)
	}
	return nil, nil, false
}

// pullUpEqualities is pullUp below a node that works on groups of rows: it may work on those of
// all outer rows at once if each group is of one value of what is compared. See groupByCorrelation.
func (o *optimizer) pullUpEqualities(n Node) (*Aggregate, []Scalar, bool) {
	inner, on, ok := o.pullUp(n, allRows)
	if !ok {
		return nil, nil, false
	}
	return o.groupByCorrelation(inner, on)
}

// pullUpUnindexed is pullUpEqualities for rows that each outer row would have to search all of:
// something is compared, and no index has it.
func (o *optimizer) pullUpUnindexed(n Node) (*Aggregate, []Scalar, bool) {
	grouped, on, ok := o.pullUpEqualities(n)
	if !ok || len(on) == 0 || queryMayFail(n) { // for rows that nobody searches for
		return nil, nil, false
	}
	compared := columnSetOf(grouped.GroupBy...)
	if p, ok := grouped.Input.(*Project); ok {
		for _, item := range p.Items {
			if used := columnsOf(item.Value); compared.has(item.ID) {
				compared.addAll(used.ids())
			}
		}
	}
	return grouped, on, !isIndexed(n, compared)
}

// pullUpLimit is pullUp for a LIMIT that ends with a row's number. Rows are counted for each value of
// what is compared; not where an index may find those few without reading the others.
func (o *optimizer) pullUpLimit(x *Limit, last int64) (Node, []Scalar, bool) {
	input, order := x.Input, []OrderKey(nil)
	if sorted, ok := input.(*Sort); ok {
		input, order = sorted.Input, sorted.Keys
	}
	grouped, on, ok := o.pullUpUnindexed(input)
	if !ok || len(order) == 0 && x.WithTies || len(order) > 0 && indexBeginsWith(input, order[0].ID) {
		return nil, nil, false
	}
	count, rows := x.Count.(*Constant).Value.I, grouped.Input
	if count == 0 {
		return nil, nil, false
	}
	if last > 1 || x.WithTies {
		w := &Window{Input: rows, PartitionBy: grouped.GroupBy, OrderBy: order}
		number := o.countIn(w, "row_number")
		place := number
		if x.WithTies {
			place = o.countIn(w, "rank")
		}
		rows, order = &Filter{
			Input: w, Conditions: []Scalar{o.compareCount(number, ">", last-count), o.compareCount(place, "<=", last)},
		}, nil
	}
	if count == 1 && !x.WithTies {
		rows = firstOfEach(rows, grouped.GroupBy, order)
	}
	free := freeColumns(rows)
	return rows, on, free.empty()
}

// firstOfEach is DISTINCT ON some columns.
func firstOfEach(n Node, on []ColumnID, order []OrderKey) Node {
	var keys []OrderKey
	for _, id := range on {
		keys = append(keys, OrderKey{ID: id})
	}
	return &DistinctRows{Input: &Sort{Input: n, Keys: uniqueKeys(append(keys, order...))}, On: on, Ordered: true}
}

// countIn adds a built-in function that counts rows to a window, and returns its column.
func (o *optimizer) countIn(w *Window, name string) ColumnID {
	id := o.newColumn(name, types.Int8, columnLabel{})
	w.Functions = append(w.Functions, WindowItem{
		ID: id, Function: builtIn(types.ResolveFunction(name, nil, nil, false)),
		Frame: Frame{End: FrameBound{Kind: CurrentRow}},
	})
	return id
}

// compareCount compares a column of type bigint with a number.
func (o *optimizer) compareCount(id ColumnID, operator string, n int64) Scalar {
	return &Call{Function: builtIn(types.ResolveOperator(operator, types.Int8, types.Int8)), Operator: operator,
		Arguments: []Scalar{o.variable(id), &Constant{Value: types.Int(n), T: types.Int8}}}
}

// builtIn returns a function that can't be missing, whatever the statement says.
func builtIn(f *types.Bound, err error) *types.Bound {
	if err != nil {
		panic(err)
	}
	return f
}

// pullUpSetOperation is pullUp where both sides search for the same outer values: what they compare
// these with becomes a part of their rows.
func (o *optimizer) pullUpSetOperation(x *SetOperation) (Node, []Scalar, bool) {
	left, leftOn, leftOK := o.pullUpUnindexed(x.Left)
	right, rightOn, rightOK := o.pullUpUnindexed(x.Right)
	if !leftOK || !rightOK || len(leftOn) != len(rightOn) {
		return nil, nil, false
	}
	s := &SetOperation{
		Operator: x.Operator, All: x.All, Left: left.Input, Right: right.Input, Columns: slices.Clone(x.Columns),
		LeftColumns: slices.Clone(x.LeftColumns), RightColumns: slices.Clone(x.RightColumns),
	}
	var on []Scalar
	for i, c := range leftOn {
		l, leftOuter, _ := o.correlation(c, columnSetOf(left.GroupBy...))
		r, rightOuter, _ := o.correlation(rightOn[i], columnSetOf(right.GroupBy...))
		if !equalScalar(leftOuter, rightOuter) || !l.Type().Equal(r.Type()) || o.binder.comparable(l.Type(), 0) != nil {
			return nil, nil, false
		}
		leftID, rightID := l.(*Variable).ID, r.(*Variable).ID
		id := o.newColumn(o.metadata[leftID-1].Name, l.Type(), columnLabel{})
		s.Columns, s.LeftColumns, s.RightColumns = append(s.Columns, id), append(s.LeftColumns, leftID), append(
			s.RightColumns, rightID)
		on = append(on, substitute(c, map[ColumnID]Scalar{leftID: o.variable(id)}))
	}
	free := freeColumns(s)
	return s, on, free.empty()
}

// isIndexed reports whether one of some columns is among an index's.
func isIndexed(n Node, columns columnSet) bool {
	s, ok := n.(*Scan)
	if !ok {
		return slices.ContainsFunc(n.Inputs(), func(in Node) bool { return isIndexed(in, columns) })
	}
	for _, ix := range append([]*catalog.Index{&s.Table.Primary}, s.Table.PublicIndexes()...) {
		for _, key := range ix.Columns {
			if id := columnOf(s.Columns, key.Column); id != 0 && columns.has(id) {
				return true
			}
		}
	}
	return false
}

func (o *optimizer) pullUpFilter(x *Filter, e exactness) (Node, []Scalar, bool) {
	if e == anyRow {
		e = anyCopies // the conditions look at the columns
	}
	if j, ok := x.Input.(*Join); ok && (j.Kind == Semi || j.Kind == Anti || j.Kind == Left) && !j.Lateral {
		// On the left side they may tell what an outer column equals.
		right := columnSetOf(j.Right.Output()...)
		below, above := split(x.Conditions, func(c Scalar) bool {
			return !HasSubquery(c) && !columnsOf(c).intersects(right)
		})
		if len(below) > 0 {
			c := *j
			c.Left = &Filter{Input: j.Left, Conditions: below}
			if len(above) == 0 {
				return o.pullUpJoin(&c, e)
			}
			x = &Filter{Input: &c, Conditions: above}
		}
	}
	inner, on, ok := o.pullUp(x.Input, e)
	if !ok {
		return nil, nil, false
	}
	own := columnSetOf(inner.Output()...)
	var rest []Scalar
	for _, c := range x.Conditions {
		switch {
		case columnsOf(c).within(own):
			rest = append(rest, c)
		case HasSubquery(c):
			return nil, nil, false
		default:
			on = append(on, c)
		}
	}
	return filtered(inner, rest), on, true
}

func (o *optimizer) pullUpJoin(x *Join, e exactness) (Node, []Scalar, bool) {
	if x.Lateral || x.NullAware || x.Kind == Full {
		return nil, nil, false
	}
	sideRows := e
	if e == anyRow {
		sideRows = anyCopies // the other side looks at the columns
	}
	left, on, ok := o.pullUp(x.Left, sideRows)
	if !ok {
		return nil, nil, false
	}
	right, conditions := x.Right, slices.Clone(x.On)
	if x.Kind == Inner || x.Kind == Semi || x.Kind == Anti {
		rightRows := sideRows
		if x.Kind != Inner {
			rightRows = anyCopies
		}
		var more []Scalar
		if right, more, ok = o.pullUp(x.Right, rightRows); !ok {
			return nil, nil, false
		}
		conditions = append(conditions, more...)
	} else if free := freeColumns(right); !free.empty() {
		return nil, nil, false
	}
	j := &Join{Kind: x.Kind, Method: NestedLoop, Left: left, Right: right}
	own := columnSetOf(concat(left.Output(), right.Output())...)
	known := correlated(on, own)
	var outer []Scalar
	for _, c := range conditions {
		if columnsOf(c).within(own) {
			j.On = append(j.On, c)
			continue
		}
		if x.Kind != Inner {
			// What an outer column equals can stand for it.
			c = substitute(c, known)
		}
		switch {
		case columnsOf(c).within(own):
			j.On = append(j.On, c)
		case HasSubquery(c):
			return nil, nil, false
		default:
			outer = append(outer, c)
		}
	}
	if len(outer) > 0 && x.Kind != Inner {
		if x.Kind != Semi || e == allRows {
			return nil, nil, false
		}
		// Only copies tell an inner join from a semi join.
		j.Kind = Inner
	}
	return j, append(on, outer...), true
}

// correlated returns, for outer columns that conditions equal with own ones of the
// same type, the latter.
func correlated(on []Scalar, own columnSet) map[ColumnID]Scalar {
	known := map[ColumnID]Scalar{}
	for _, c := range on {
		q := readEquality(c)
		if q == nil || q.right == nil || q.left.T.OID != q.right.T.OID || !equalMeansSame(q.left.T) {
			continue
		}
		if own.has(q.left.ID) && !own.has(q.right.ID) {
			known[q.right.ID] = q.left
		} else if own.has(q.right.ID) && !own.has(q.left.ID) {
			known[q.left.ID] = q.right
		}
	}
	return known
}

// equalMeansSame: values of the type that are equal look the same, too.
func equalMeansSame(t *types.T) bool {
	return isInteger(t) || isText(t) || t.OID == types.DateOID || t.OID == types.UUIDOID || t.OID == types.BooleanOID
}
