package opt

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// The first rows of a join by a distance usually come from the nearest rows of the table to which the distance refers:
//
//	Limit(n) → Sort(d) → Join(t, u)   becomes   Limit(n) → Sort(d) → Join(Limit(k, WITH TIES) → Sort(d) → t, u)
//
// The new join yields a prefix of the sorted rows of the old one, for any k. The result is therefore right if it has n
// rows, and otherwise a plan.Hedge runs the old plan.

// k is nearestMargin times the number of rows that are expected to suffice, plus spareNearestRows.
const nearestMargin, spareNearestRows = 2, 8

// joinNearestFirst returns whole, the plan of the Limit g, or a cheaper one that has it as its fallback. limitOver
// plans g for another input.
func (o *optimizer) joinNearestFirst(g *group, whole plan.Node, limitOver func(plan.Node) *plan.Limit) plan.Node {
	limit := g.node.(*plan.Limit)
	if limit.WithTies || o.joiningNearest {
		return whole
	}
	scan, distance := sortedScan(limit.Input)
	if scan == nil || plan.NodeIsVolatile(limit) || !canRunTwice(limit) {
		return whole
	}
	o.joiningNearest = true
	defer func() { o.joiningNearest = false }()
	rowsPerResult := max(1, o.rowsOf(o.groupOf(scan))/max(1, o.rowsOf(g.inputs[0])))
	count := min(nearestMargin*o.limitOf(limit, o.rowsOf(g.inputs[0]))*rowsPerResult+spareNearestRows, math.MaxInt32)
	nearest := o.firstByDistance(scan, distance, int64(count))
	if !searchesNearest(o.best(o.groupOf(nearest), allRowsAnyOrder)) {
		return whole
	}
	var replace func(plan.Node) plan.Node
	replace = func(n plan.Node) plan.Node {
		if n == plan.Node(scan) {
			return nearest
		}
		return plan.MapNode(n, replace, keepScalar)
	}
	bet := limitOver(o.best(o.groupOf(replace(limit.Input)), allRowsAnyOrder))
	if !o.prefers(bet, whole) || !o.Apply(plan.HedgeLimit) {
		return whole
	}
	h := newHedge(g, bet, whole, math.Inf(1))
	h.Required = limit.Count
	return costed(h, bet.Rows, bet.Cost, bet.Cost)
}

// sortedScan returns a scan below a join or filter in a normalized tree, and the expression over its columns by which
// the tree's rows ascend. It returns nil unless the table has an inverted index, and removing a row from the scan would
// only remove the rows that are made from it.
func sortedScan(n plan.Node) (*plan.Scan, plan.Scalar) {
	switch x := n.(type) {
	case *plan.Project:
		return sortedScan(x.Input)
	case *plan.Sort:
		if len(x.Keys) > 0 && !x.Keys[0].Descending && !x.Keys[0].NullsFirst {
			return sourceScan(x.Input, &plan.Variable{ID: x.Keys[0].ID}, false)
		}
	}
	return nil, nil
}

// sourceScan is sortedScan for an expression over the columns of n. joined is set below a join or filter.
func sourceScan(n plan.Node, value plan.Scalar, joined bool) (*plan.Scan, plan.Scalar) {
	used, eligible := plan.ColumnsOf(value), n.Inputs()
	switch x := n.(type) {
	case *plan.Scan:
		if _, ok := value.(*plan.Call); ok && joined && hasInvertedIndex(x.Table) {
			return x, value
		}
		return nil, nil
	case *plan.Project:
		for _, item := range x.Items {
			if !used.Has(item.ID) {
				continue
			}
			if _, ok := value.(*plan.Variable); ok {
				return sourceScan(x.Input, item.Value, joined)
			}
			if _, ok := item.Value.(*plan.Variable); !ok {
				return nil, nil
			}
			value = plan.Substitute(value, map[plan.ColumnID]plan.Scalar{item.ID: item.Value})
		}
		return sourceScan(x.Input, value, joined)
	case *plan.Join:
		if !slices.Contains([]plan.JoinKind{plan.Inner, plan.Left, plan.Semi, plan.Anti}, x.Kind) {
			return nil, nil
		}
		eligible = eligible[:1]
	case *plan.JoinGroup, *plan.Filter:
	default:
		return nil, nil
	}
	sources := slices.DeleteFunc(slices.Clone(n.Inputs()), func(in plan.Node) bool {
		return !used.Intersects(plan.ColumnSetOf(in.Output()...))
	})
	if len(sources) != 1 || !slices.Contains(eligible, sources[0]) {
		return nil, nil
	}
	return sourceScan(sources[0], value, true)
}

// canRunTwice reports whether a normalized tree has only nodes that share no state with their copies.
func canRunTwice(n plan.Node) bool {
	switch n.(type) {
	case *plan.Scan, *plan.Limit, *plan.Project, *plan.Filter, *plan.Sort, *plan.Join, *plan.JoinGroup,
		*plan.DistinctRows, *plan.Aggregate, *plan.Values:
		return !slices.ContainsFunc(n.Inputs(), func(in plan.Node) bool { return !canRunTwice(in) })
	}
	return false
}

// firstByDistance returns a normalized tree for the count nearest rows of a scan, and those that are as near.
func (o *optimizer) firstByDistance(scan *plan.Scan, distance plan.Scalar, count int64) plan.Node {
	id := o.NewColumn("distance", distance.Type())
	measured := &plan.Project{
		Input: scan, Keep: slices.DeleteFunc(slices.Clone(scan.Output()), scan.FilterOnly.Has),
		Items: []plan.Item{{ID: id, Value: distance}},
	}
	keys := []plan.OrderKey{{ID: id}}
	return &plan.Limit{
		Input: &plan.Sort{Input: measured, Keys: keys}, Count: &plan.Constant{Value: types.Int(count), T: types.Int8},
		WithTies: true, Keys: keys, Approximate: true,
	}
}

// searchesNearest reports whether a plan has a nearest-neighbor search.
func searchesNearest(n plan.Node) bool {
	switch x := n.(type) {
	case *plan.Scan:
		return x.Nearest != nil
	case *plan.Append:
		return x.Nearest != nil
	}
	return slices.ContainsFunc(n.Inputs(), searchesNearest)
}
