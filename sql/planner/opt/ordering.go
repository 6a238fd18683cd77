package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// provided returns the sort order of a physical node's rows, and the columns that are constant in all of them.
func (o *optimizer) provided(n plan.Node) ([]plan.OrderKey, plan.ColumnSet) {
	o.Poll()
	switch x := n.(type) {
	case *plan.Scan:
		if x.Nearest != nil || (x.Search != nil && x.Index.Shards > 0) {
			break
		}
		p := &path{index: x.Index, equal: equalPrefix(x.Spans)}
		return o.indexOrder(x, x.Index, x.Reverse), pathConstants(x, p)
	case *plan.Append:
		return x.Order, plan.WithConstantColumns(plan.ColumnSet{}, x.Filter)
	case *plan.IndexJoin:
		keys, constants := o.provided(x.Input)
		return keys, plan.WithConstantColumns(constants, x.Filter)
	case *plan.LookupJoin:
		return o.provided(x.Input)
	case *plan.Join:
		if x.BindsValues() {
			return o.provided(x.Right)
		}
		if x.KeepsOrder() && x.Kind != plan.Right && x.Kind != plan.Full {
			return o.provided(x.Left)
		}
	case *plan.SetOperation:
		return x.Order, plan.ColumnSet{}
	case *plan.Filter:
		keys, constants := o.provided(x.Input)
		return keys, plan.WithConstantColumns(constants, x.Conditions)
	case *plan.Project:
		return providedByProject(o, x)
	case *plan.Sort:
		_, constants := o.provided(x.Input)
		return x.Keys, constants
	case *plan.Limit:
		return o.provided(x.Input)
	case *plan.Hedge: // Its fallback has the required order, but may lack one that Input happens to have.
		keys, _ := o.provided(x.Fallback)
		if own, constants := o.provided(x.Input); o.ordered(own, constants, keys, x.Input) {
			return keys, plan.ColumnSet{}
		}
		return nil, plan.ColumnSet{}
	case *plan.LockRows: // A recheck gives a row new values in its old place. It tests the conditions again.
		keys, constants := o.provided(x.Input)
		for i, k := range keys {
			if x.MayChange(k.ID) && !constants.Has(k.ID) {
				return keys[:i], constants
			}
		}
		return keys, constants
	case *plan.DistinctRows:
		if x.Ordered {
			return o.provided(x.Input)
		}
	case *plan.Aggregate:
		if x.Ordered {
			keys, constants := o.provided(x.Input)
			var grouped []plan.OrderKey
			for _, k := range keys {
				if slices.Contains(x.GroupBy, k.ID) {
					grouped = append(grouped, k)
				} else if !constants.Has(k.ID) {
					break
				}
			}
			return grouped, constants
		}
	case *plan.With:
		return o.provided(x.Input)
	}
	return nil, plan.ColumnSet{}
}

func providedByProject(o *optimizer, x *plan.Project) ([]plan.OrderKey, plan.ColumnSet) {
	keys, constants := o.provided(x.Input)
	kept := x.Keep
	if byIndex, ok := o.expressionOrders[x]; ok {
		keys, kept = byIndex, slices.Clone(kept)
		for _, i := range x.Items {
			kept = append(kept, i.ID)
		}
	}
	renamed := map[plan.ColumnID]plan.ColumnID{}
	constants = constants.Clone()
	for _, i := range x.Items {
		if v, ok := i.Value.(*plan.Variable); ok {
			renamed[v.ID] = i.ID
			if constants.Has(v.ID) {
				constants.Add(i.ID)
			}
		}
		if _, ok := i.Value.(*plan.Constant); ok {
			constants.Add(i.ID)
		}
	}
	var out []plan.OrderKey
	for _, k := range keys {
		switch {
		case slices.Contains(kept, k.ID):
		case renamed[k.ID] != 0:
			k.ID = renamed[k.ID]
		case constants.Has(k.ID):
			continue
		default:
			return out, constants
		}
		out = append(out, k)
	}
	return out, constants
}

// equalPrefix returns the number of leading key columns that have the same value in all spans.
func equalPrefix(spans []plan.Span) int {
	if len(spans) == 0 {
		return 0
	}
	n := len(spans[0].Equal)
	for _, s := range spans[1:] {
		n = min(n, len(s.Equal))
		for i := range n {
			if !plan.EqualScalars(s.Equal[i], spans[0].Equal[i]) {
				n = i
				break
			}
		}
	}
	return n
}

// ordered reports whether the provided order of n satisfies the required order. It ignores constant columns, and the
// placement of NULLs in columns that cannot be NULL.
func (o *optimizer) ordered(
	provided []plan.OrderKey, constants plan.ColumnSet, required []plan.OrderKey, n plan.Node,
) bool {
	o.Poll()
	i := 0
	var seen plan.ColumnSet
	equals := o.equalAmong(n, provided, required)
	for _, want := range required {
		if constants.Has(want.ID) || seen.Has(equals.find(want.ID)) {
			continue
		}
		for i < len(provided) && !equals.same(provided[i].ID, want.ID) &&
			(constants.Has(provided[i].ID) || seen.Has(equals.find(provided[i].ID))) {
			i++
		}
		if i == len(provided) || !equals.same(provided[i].ID, want.ID) {
			// The provided order lacks this sort column. That does not matter if the columns matched so far contain the
			// primary key, because no ties remain: rows in the order of id also satisfy ORDER BY id, name.
			return keyIsCovered(n, seen, constants)
		}
		have := provided[i]
		if have.Descending != want.Descending ||
			(have.NullsFirst != want.NullsFirst && !planColumnNeverNull(n, have.ID)) {
			return false
		}
		seen.Add(have.ID)
		seen.Add(equals.find(have.ID))
		i++
	}
	return true
}

// keyIsCovered reports whether n reads a single table and each column of its primary key is in one of two sets: seen,
// the sort columns matched so far, or constants, the columns that have the same value in all rows.
func keyIsCovered(n plan.Node, seen, constants plan.ColumnSet) bool {
	scan := scanBelow(n)
	if scan == nil {
		return false
	}
	for _, k := range scan.Table.Primary.Columns {
		id := plan.FindColumn(scan.Columns, k.Column)
		if id == 0 || (!seen.Has(id) && !constants.Has(id)) {
			return false
		}
	}
	return true
}

// scanBelow returns the scan below n if each row of n comes from a different row of that scan. Otherwise it returns
// nil.
func scanBelow(n plan.Node) *plan.Scan {
	switch x := n.(type) {
	case *plan.Scan:
		return x
	case *plan.IndexJoin:
		return scanBelow(x.Input)
	case *plan.Filter:
		return scanBelow(x.Input)
	case *plan.Project:
		return scanBelow(x.Input)
	}
	return nil
}

func planColumnNeverNull(n plan.Node, id plan.ColumnID) bool {
	switch x := n.(type) {
	case *plan.IndexJoin:
		return planColumnNeverNull(x.Input, id)
	case *plan.LookupJoin:
		return planColumnNeverNull(x.Input, id)
	case *plan.LockRows:
		return planColumnNeverNull(x.Input, id)
	case *plan.Project:
		for _, i := range x.Items {
			if i.ID == id {
				v, ok := i.Value.(*plan.Variable)
				return ok && planColumnNeverNull(x.Input, v.ID)
			}
		}
		return planColumnNeverNull(x.Input, id)
	}
	return plan.ColumnNeverNull(n, id)
}

// maxOrders is the maximum number of natural orders that are considered for a group.
const maxOrders = 6

// naturalOrders returns orders that a group may be able to provide without sorting, because an index has them.
func (o *optimizer) naturalOrders(g *group) [][]plan.OrderKey {
	if !g.ordersKnown {
		g.orders = o.findOrders(g)
		g.orders, g.ordersKnown = g.orders[:min(len(g.orders), maxOrders)], true
	}
	return g.orders
}

func (o *optimizer) findOrders(g *group) [][]plan.OrderKey {
	switch x := g.node.(type) {
	case nil:
		return slices.Concat(o.naturalOrders(g.pairs[0].left), o.naturalOrders(g.pairs[0].right))
	case *plan.Scan:
		constants := plan.WithConstantColumns(plan.ColumnSet{}, x.Filter)
		var orders [][]plan.OrderKey
		for _, ix := range o.indexesFor(x, x.Filter) {
			if !covers(x, ix) {
				continue
			}
			keys := slices.DeleteFunc(o.indexOrder(x, ix, false), func(k plan.OrderKey) bool {
				return constants.Has(k.ID)
			})
			if len(keys) > 0 {
				orders = append(orders, keys)
			}
		}
		return orders
	case *plan.Filter:
		return o.naturalOrders(g.inputs[0])
	case *plan.Project:
		return renamedOrders(o.naturalOrders(g.inputs[0]), x)
	case *plan.Aggregate, *plan.DistinctRows:
		// A streaming aggregation preserves the order of its input.
		if keys, _ := o.provided(o.best(g, allRowsAnyOrder)); len(keys) > 0 {
			return [][]plan.OrderKey{keys}
		}
	}
	return nil
}

// renamedOrders translates orders to the column IDs above a projection.
func renamedOrders(orders [][]plan.OrderKey, x *plan.Project) [][]plan.OrderKey {
	out := make([][]plan.OrderKey, len(orders))
	for i, keys := range orders {
		out[i] = slices.Clone(keys)
		for k, key := range keys {
			at := slices.IndexFunc(x.Items, func(item plan.Item) bool {
				v, ok := item.Value.(*plan.Variable)
				return ok && v.ID == key.ID
			})
			if at >= 0 && !slices.Contains(x.Keep, key.ID) {
				out[i][k].ID = x.Items[at].ID
			}
		}
	}
	return out
}
