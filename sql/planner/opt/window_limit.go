package opt

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// limitWindow rewrites a Limit over window functions. If the query wants its rows in the window's order, a running
// total needs only the first rows and their peers, lead() a few more, and other functions the rest of their partitions:
//
//	Limit(n) → Sort(k) → Window(ORDER BY k)   becomes   … → Window(ORDER BY k) → Limit(n, WITH TIES) → Sort(k)
func (o *optimizer) limitWindow(x *plan.Limit) plan.Node {
	count := x.Count
	if n, known := plan.ConstantLimit(x); known {
		count = bigint(n)
	} else if _, isParameter := count.(*plan.Parameter); !isParameter || x.Offset != nil {
		return x
	}
	if x.WithTies {
		return x
	}
	var sort *plan.Sort
	for n := x.Input; ; n = n.Inputs()[0] {
		switch y := n.(type) {
		case *plan.Sort:
			if sort != nil {
				return x
			}
			sort = y
		case *plan.Project:
			if slices.ContainsFunc(y.Items, func(i plan.Item) bool { return plan.IsVolatile(i.Value) }) {
				return x
			}
		case *plan.Window:
			return o.limitWindowInput(x, sort, y, count)
		default:
			return x
		}
	}
}

// limitWindowInput is limitWindow for the Window w below x, with the Sort between them, which may be nil.
func (o *optimizer) limitWindowInput(x *plan.Limit, sort *plan.Sort, w *plan.Window, count plan.Scalar) plan.Node {
	keys, hasOrder := o.keysOfFirstRows(sort, w)
	ahead, isBounded := o.rowsAhead(w)
	var needless *plan.Sort
	switch {
	case !isBounded || (ahead > 0 && !hasOrder):
		keys = keys[:min(len(keys), len(w.PartitionBy))]
	case ahead > 0:
		// The last rows lack their successors. They must stay behind their peers, which a sort does not ensure.
		needless = sort
		most := bigint(math.MaxInt64 - ahead)
		count = o.foldExtremum(&plan.Extremum{Arguments: []plan.Scalar{count, most}, Least: true, T: types.Int8})
		count = o.builtInCall("int8pl", count, bigint(ahead))
	}
	if len(keys) == 0 || !o.Apply(plan.LimitWindow) {
		return x
	}
	first := firstRowsOf(w, keys, count)
	first.Approximate = ahead == 0 && isBounded && len(w.PartitionBy) == 0 &&
		!slices.ContainsFunc(w.Functions, readsFrame) && len(keys) == len(w.OrderBy)
	var rewrite func(n plan.Node) plan.Node
	rewrite = func(n plan.Node) plan.Node {
		switch n {
		case w:
			return plan.MapNode(w, func(plan.Node) plan.Node { return first }, keepScalar)
		case needless:
			return rewrite(needless.Input)
		}
		return plan.MapNode(n, rewrite, keepScalar)
	}
	return rewrite(x)
}

func bigint(n int64) plan.Scalar { return &plan.Constant{Value: types.Int(n), T: types.Int8} }

// keysOfFirstRows returns the keys of a Window, beginning with its partitioning, as far as they agree with a Sort above
// it, which may be nil. hasOrder is set if the Window yields its rows in the order of the Sort.
func (o *optimizer) keysOfFirstRows(sort *plan.Sort, w *plan.Window) (keys []plan.OrderKey, hasOrder bool) {
	for _, id := range w.PartitionBy {
		keys = append(keys, plan.OrderKey{ID: id})
	}
	keys = append(keys, w.OrderBy...)
	if sort == nil {
		return keys, true
	}
	hasOrder = len(sort.Keys) <= len(keys)
	for i, wanted := range sort.Keys[:min(len(keys), len(sort.Keys))] {
		sortsAlike := wanted.Descending == keys[i].Descending && wanted.NullsFirst == keys[i].NullsFirst
		if !o.isSameKey(sort, wanted.ID, w, keys[i].ID) || (!sortsAlike && i >= len(w.PartitionBy)) {
			return keys[:i], false
		}
		keys[i].Descending, keys[i].NullsFirst, hasOrder = wanted.Descending, wanted.NullsFirst, hasOrder && sortsAlike
	}
	return keys, hasOrder
}

// rowsAhead returns how many rows after the peers of the current one the functions of a Window need. It returns false
// if they may need the rest of the partition.
func (o *optimizer) rowsAhead(w *plan.Window) (rows int64, _ bool) {
	for _, f := range w.Functions {
		if !looksAhead(f) {
			continue
		}
		if f.Function.Meaning != types.Lead && f.Function.Meaning != types.Lag {
			return 0, false
		}
		offset := int64(1)
		if len(f.Arguments) > 1 {
			k, ok := o.projectedValue(w.Input, f.Arguments[1]).(*plan.Constant)
			if !ok || k.Value.Null {
				return 0, false
			}
			offset = k.Value.I
		}
		if f.Function.Meaning == types.Lag {
			offset = -offset
		}
		rows = max(rows, offset)
	}
	return rows, true
}

// canStopEarly reports whether the first results of a Window depend only on its first rows and their peers.
func canStopEarly(w *plan.Window) bool {
	return len(w.PartitionBy) == 0 && len(w.OrderBy) > 0 && !slices.ContainsFunc(w.Functions, looksAhead)
}

// firstRowsOf returns the first count rows of the input of a Window in an order, and their ties.
func firstRowsOf(w *plan.Window, keys []plan.OrderKey, count plan.Scalar) *plan.Limit {
	return &plan.Limit{Input: &plan.Sort{Input: w.Input, Keys: keys}, Count: count, WithTies: true, Keys: keys}
}

// limitByPosition returns the input of a Window without the rows that a condition such as row_number() OVER (…) <= 20
// excludes from the result, like a Run Condition in PostgreSQL. The conditions must still be checked.
func (o *optimizer) limitByPosition(w *plan.Window, conditions []plan.Scalar) plan.Node {
	var positions plan.ColumnSet
	for _, f := range w.Functions {
		if f.Function.Meaning == types.RowPosition {
			positions.Add(f.ID)
		}
	}
	if positions.Empty() || !canStopEarly(w) || plan.NodeIsVolatile(w) {
		return w.Input
	}
	for _, c := range conditions {
		var last plan.Scalar
		switch k := o.constrain(c, positions); {
		case k == nil:
			continue
		case k.high != nil:
			last = k.high.Value
		case len(k.equal) == 1:
			last = k.equal[0]
		}
		if last != nil && plan.IsConstant(last) && !plan.HasSubquery(last) && o.Apply(plan.LimitWindow) {
			count := &plan.Extremum{Arguments: []plan.Scalar{last, bigint(0)}, T: types.Int8}
			return firstRowsOf(w, w.OrderBy, o.binder.Fold(count))
		}
	}
	return w.Input
}

// isSameKey reports whether a key of a Sort has the values of a key of a Window below. Each may compute its own.
func (o *optimizer) isSameKey(sort *plan.Sort, a plan.ColumnID, w *plan.Window, b plan.ColumnID) bool {
	value := o.projectedValue(sort.Input, a)
	return a == b || (o.TypeOf(a).Collation == o.TypeOf(b).Collation && !plan.IsVolatile(value) &&
		plan.EqualScalars(value, o.projectedValue(w.Input, b)))
}

// projectedValue returns the expression of a column if the projections at the top of n compute it, or else the column.
func (o *optimizer) projectedValue(n plan.Node, id plan.ColumnID) plan.Scalar {
	p, ok := n.(*plan.Project)
	if !ok {
		return o.Variable(id)
	}
	for _, item := range p.Items {
		if item.ID == id {
			return item.Value
		}
	}
	return o.projectedValue(p.Input, id)
}

// readsFrame reports whether a function that does not look ahead is an aggregate, which may need all peers of a row.
func readsFrame(f plan.WindowItem) bool { return f.Function.Window == nil }

// looksAhead reports whether a window function's result may depend on rows after the peers of the current one.
func looksAhead(f plan.WindowItem) bool {
	if f.Function.Window == nil {
		// Subtracting an interval such as '1 month -30 days' can give a later time.
		end := f.Frame.End
		return end.Kind > plan.CurrentRow || (end.Offset != nil && end.Offset.Type().OID == types.IntervalOID)
	}
	return !f.Function.Has(types.LooksOnlyBack)
}
