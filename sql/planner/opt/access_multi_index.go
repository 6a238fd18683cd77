package opt

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// maxArms is the maximum number of disjuncts in an OR for which an index union is considered.
const maxArms = 100

// addMultiIndexScans adds candidates that read a table through several indexes. They compute the union or intersection
// of the primary keys that the indexes return, and then fetch the rows. EXPLAIN shows them as bitmap scans.
func (o *optimizer) addMultiIndexScans(c *candidates, g *group, scan *plan.Scan, constraints []*constraint) {
	// An intersection would lose the rows that have a NULL in their primary key.
	if len(scan.Filter) == 0 || len(scan.Table.Indexes) == 0 || scan.Table.StoresAggregateStates() {
		return
	}
	for i, f := range scan.Filter {
		if or, ok := f.(*plan.Or); ok && len(or.Arguments) <= maxArms {
			o.addIndexUnion(c, g, scan, i, or)
		}
	}
	o.addIndexIntersection(c, g, scan, constraints)
}

// searchConditions returns the lists of conditions by which an index finds the rows of one arm of an OR. Each has those
// of the arm and, if the index uses them for further keys or needs them for its predicate, some of shared.
func (o *optimizer) searchConditions(scan *plan.Scan, arm, shared []plan.Scalar) (lists [][]plan.Scalar) {
	pathBy := func(ix *catalog.Index, conditions []plan.Scalar) *path {
		return o.pathFor(scan, ix, conditions, o.constraintsOf(scan.Columns, conditions))
	}
	narrows := func(ix *catalog.Index) bool { return ix.Predicate != 0 || pathBy(ix, arm).columns > 0 }
	hasKeys := slices.ContainsFunc(arm, func(c plan.Scalar) bool { return o.arrayOfKeys(scan, c) != nil })
	if hasKeys || slices.ContainsFunc(o.indexesFor(scan, arm), narrows) || o.searchFor(scan, arm, arm) != nil {
		lists = append(lists, arm)
	}
	if len(shared) == 0 {
		return lists
	}
	all := slices.Concat(shared, arm)
	for _, ix := range o.indexesFor(scan, all) {
		p := pathBy(ix, all)
		if p.columns == 0 || p.columns <= pathBy(ix, shared).columns {
			continue
		}
		var inPredicate plan.ColumnSet
		if ix.Predicate != 0 {
			inPredicate = plan.ColumnsOf(o.indexExpression(scan, ix.Predicate))
		}
		var needed []plan.Scalar
		for i, c := range shared {
			if p.used[i] || plan.ColumnsOf(c).Intersects(inPredicate) {
				needed = append(needed, c)
			}
		}
		needed = append(needed, arm...)
		if !slices.ContainsFunc(lists, func(known []plan.Scalar) bool { return slices.Equal(known, needed) }) {
			lists = append(lists, needed)
		}
	}
	return lists
}

// armScan returns the keyScan for one arm of an OR that is cheapest together with fetching its rows, or nil if no index
// can find them.
func (o *optimizer) armScan(scan *plan.Scan, arm, shared []plan.Scalar) (best plan.Node, key []plan.ColumnID) {
	costOf := func(n plan.Node) float64 { return n.Estimated().Cost + n.Estimated().Rows*lookupCost }
	for _, conditions := range o.searchConditions(scan, arm, shared) {
		if n, ids := o.keyScan(scan, conditions); best == nil || costOf(n) < costOf(best) {
			best, key = n, ids
		}
	}
	return best, key
}

// keyScan plans a scan for the primary keys of the rows that satisfy conditions.
func (o *optimizer) keyScan(scan *plan.Scan, conditions []plan.Scalar) (plan.Node, []plan.ColumnID) {
	if i := slices.IndexFunc(scan.Filter, plan.IsUnexpired); i >= 0 && slices.ContainsFunc(conditions, mayFail) {
		conditions = append(slices.Clip(conditions), scan.Filter[i])
	}
	used := plan.ColumnsOf(conditions...)
	columns := slices.DeleteFunc(slices.Clone(scan.Columns), func(c plan.TableColumn) bool {
		return !used.Has(c.ID) && !scan.Table.Primary.IsKeyColumn(c.Column)
	})
	keys := &plan.Scan{Table: scan.Table, Filter: conditions, IgnoredIndexes: scan.IgnoredIndexes}
	var key []plan.ColumnID
	key, keys.Columns = o.primaryKey(scan.Table, columns)
	return o.best(o.groupOf(keys), allRowsAnyOrder), key
}

// addIndexUnion adds a candidate that uses a separate index scan for each disjunct of the OR at scan.Filter[at].
func (o *optimizer) addIndexUnion(c *candidates, g *group, scan *plan.Scan, at int, or *plan.Or) {
	var union plan.Node
	var ids []plan.ColumnID
	// Other ORs are left out, because each arm would try unions for them in turn.
	shared := slices.DeleteFunc(slices.Clone(scan.Filter), func(f plan.Scalar) bool {
		_, isOr := f.(*plan.Or)
		return isOr || mayFail(f)
	})
	for _, arm := range or.Arguments {
		n, key := o.armScan(scan, plan.Conjuncts(arm, nil), shared)
		if n == nil || c.cannotWin(n.Estimated().Startup, n.Estimated().Cost) {
			return
		}
		if union == nil {
			union, ids = n, key
			continue
		}
		s := &plan.SetOperation{
			Operator: plan.Union, All: true, Left: union, Right: n, LeftColumns: ids, RightColumns: key,
		}
		for _, id := range key {
			s.Columns = append(s.Columns, o.NewColumn(o.Metadata[id-1].Name, o.TypeOf(id)))
		}
		l, r := union.Estimated(), n.Estimated()
		union, ids = costed(s, l.Rows+r.Rows, l.Startup, l.Cost+r.Cost), s.Columns
	}
	e := union.Estimated()
	distinct := costed(&plan.DistinctRows{Input: union, On: ids}, e.Rows, e.Startup, e.Cost+e.Rows*aggregateCost)
	rest := slices.Delete(slices.Clone(scan.Filter), at, at+1)
	o.addFetch(c, g, scan, distinct, ids, rest)
}

// addFetch adds the candidate that fetches the rows for the primary keys from an index union or intersection.
func (o *optimizer) addFetch(
	c *candidates, g *group, scan *plan.Scan, keys plan.Node, ids []plan.ColumnID, filter []plan.Scalar,
) {
	e := keys.Estimated()
	penalty := o.penalty(plan.CombinedScans)
	n := &plan.IndexJoin{
		Origin: scan.Origin, Input: keys, Table: scan.Table, PrimaryKey: ids, Columns: scan.Columns, Filter: filter,
	}
	total := penalty + e.Cost + startCost + e.Rows*lookupCost + o.filterCost(filter, e.Rows)
	c.add(costed(n, o.rowsOf(g), penalty+e.Startup+startCost, total))
}

// addIndexIntersection adds a candidate that intersects two single-column indexes, each constrained to one value. Both
// scans then yield their entries in primary key order, so a merge join can intersect them.
func (o *optimizer) addIndexIntersection(c *candidates, g *group, scan *plan.Scan, constraints []*constraint) {
	type found struct {
		ix        *catalog.Index
		condition int
		rows      float64
	}
	var all []found
	rows := o.tableRows(scan.Table)
	for i, k := range constraints {
		if k == nil || len(k.equal) != 1 || k.null || !k.exact {
			continue
		}
		for _, ix := range o.indexesFor(scan, nil) {
			if !ix.Unique && len(ix.Columns) == 1 && ix.Encoding != catalog.PrimaryEncoding &&
				plan.FindColumn(scan.Columns, ix.Columns[0].Column) == k.column {
				all = append(all, found{ix, i, rows * o.selectivity(scan.Filter[i:i+1])})
				break
			}
		}
	}
	if len(all) < 2 || slices.ContainsFunc(scan.Table.Primary.Columns, scan.Table.LosesOrder) {
		return
	}
	slices.SortStableFunc(all, func(a, b found) int { return int(math.Copysign(1, a.rows-b.rows)) })
	// An index that begins with both columns reads only the common entries, whatever the estimates say.
	a, b := all[0].ix.Columns[0].Column, all[1].ix.Columns[0].Column
	if slices.ContainsFunc(o.indexesFor(scan, scan.Filter), func(ix *catalog.Index) bool {
		both := catalog.Index{Columns: ix.Columns[:min(2, len(ix.Columns))]}
		return a != b && both.IsKeyColumn(a) && both.IsKeyColumn(b)
	}) {
		return
	}
	join := &plan.Join{Kind: plan.Inner, Method: plan.Merge}
	for side, f := range all[:2] {
		s := &plan.Scan{Table: scan.Table, Index: f.ix, Spans: extendSpans([]plan.Span{{}}, constraints[f.condition])}
		var key []plan.ColumnID
		for _, k := range scan.Table.Primary.Columns {
			column := scan.Table.Column(k.Column)
			id := o.NewColumn(column.Name, column.Type)
			key, s.Columns = append(key, id), append(s.Columns, plan.TableColumn{ID: id, Column: k.Column})
		}
		o.withFoundCost(costed(s, f.rows, startCost, startCost+f.rows*0.8))
		if side == 0 {
			join.Left, join.EqualLeft = s, key
		} else {
			join.Right, join.EqualRight = s, key
		}
	}
	l, r := join.Left.Estimated(), join.Right.Estimated()
	costed(join, l.Rows*r.Rows/math.Max(rows, 1), l.Startup+r.Startup, l.Cost+r.Cost+(l.Rows+r.Rows)*mergeCost)
	rest := slices.Clone(scan.Filter)
	first, second := min(all[0].condition, all[1].condition), max(all[0].condition, all[1].condition)
	rest = slices.Delete(slices.Delete(rest, second, second+1), first, first+1)
	o.addFetch(c, g, scan, join, join.EqualLeft, rest)
}
