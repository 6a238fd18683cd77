package opt

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// The executor skips the rows of an OFFSET before an IndexJoin fetches them. A deep page of a table thus needs only the
// keys of the rows before it.

// minDeepOffset is the number of skipped rows from which an OFFSET gets plans of its own.
const minDeepOffset = 1000

// deepOffset returns the rows that a Limit skips if they are many and most of those that it reads, and otherwise 0.
func (o *optimizer) deepOffset(x *plan.Limit) float64 {
	if x.Offset == nil || x.Count == nil || x.WithTies {
		return 0
	}
	total := o.limitOf(x, math.MaxInt32)
	if total < minDeepOffset {
		return 0
	}
	count := o.limitOf(&plan.Limit{Count: x.Count}, math.MaxInt32)
	if offset := total - count; offset >= minDeepOffset && lookupCost*count <= offset {
		return offset
	}
	return 0
}

// skippedCost returns the part of the cost of n, the input of the Limit x, that the OFFSET saves.
func (o *optimizer) skippedCost(x *plan.Limit, n plan.Node) float64 {
	if j, ok := unprojected(n).(*plan.IndexJoin); ok && len(j.Filter) == 0 && j.Lock == (plan.Locking{}) {
		return min(o.deepOffset(x), j.Rows) * lookupCost
	}
	return 0
}

// bestForLimit returns the cheapest input for the Limit x, which reads the given part of the group's rows.
func (o *optimizer) bestForLimit(x *plan.Limit, g *group, need required) plan.Node {
	in := o.best(g, need)
	if o.deepOffset(x) == 0 {
		return in
	}
	o.hasDeepOffset = true
	cost := func(n plan.Node) float64 {
		return need.costOf(n.Estimated().Startup, n.Estimated().Cost) - o.skippedCost(x, n)
	}
	early := o.best(g, required{fraction: fractionOf(1, o.rowsOf(g))})
	if o.skippedCost(x, early) > 0 && cost(early) < cost(in) && o.violations(early) <= o.violations(in) {
		return early
	}
	return in
}

// sortOnlyKeys changes each sort of a table below a deep OFFSET in a physical plan, so that it carries only the columns
// that it and the scan need. The others are fetched for the rows after the OFFSET.
func (o *optimizer) sortOnlyKeys(n plan.Node) plan.Node {
	if _, isAppend := n.(*plan.Append); isAppend || !o.hasDeepOffset {
		return n
	}
	if x, ok := n.(*plan.Limit); ok && o.deepOffset(x) > 0 {
		return plan.MapNode(n, o.fetchAfterSort, keepScalar)
	}
	return plan.MapNode(n, o.sortOnlyKeys, keepScalar)
}

func (o *optimizer) fetchAfterSort(n plan.Node) plan.Node {
	if p, ok := n.(*plan.Project); ok {
		// The executor computes items with effects for the skipped rows too, so all of those would be fetched.
		mustRun := func(i plan.Item) bool { return plan.IsVolatile(i.Value) || callsRoutine(i.Value) }
		if slices.ContainsFunc(p.Items, mustRun) {
			return n
		}
		return plan.MapNode(n, o.fetchAfterSort, keepScalar)
	}
	sort, ok := n.(*plan.Sort)
	if !ok {
		return n
	}
	scan, ok := sort.Input.(*plan.Scan)
	if !ok || scan.Index.ID != scan.Table.Primary.ID || scan.Nearest != nil || scan.Lock != (plan.Locking{}) {
		return n
	}
	narrow, sorted := *scan, *sort
	fetch := &plan.IndexJoin{Estimate: sort.Estimate, Origin: scan.Origin, Table: scan.Table, Input: &sorted}
	used := withScalars(sort.InputColumns(0), scan.Filter)
	narrow.Columns, sorted.Input = nil, &narrow
	for _, c := range scan.Columns {
		if used.Has(c.ID) || scan.Index.IsKeyColumn(c.Column) {
			narrow.Columns, fetch.Keep = append(narrow.Columns, c), append(fetch.Keep, c.ID)
		} else {
			fetch.Columns = append(fetch.Columns, c)
		}
	}
	if len(fetch.Columns) == 0 || !o.Apply(plan.PostponeFetch) {
		return n
	}
	fetch.PrimaryKey, narrow.Columns = o.primaryKey(scan.Table, narrow.Columns)
	return fetch
}
