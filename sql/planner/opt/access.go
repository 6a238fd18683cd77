package opt

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// maxSpans limits the number of spans in the cross product of IN lists on several key columns.
const maxSpans = 10000

// path is an access path: an index, the spans to read from it, and the conditions that those spans enforce.
type path struct {
	index *catalog.Index
	spans []plan.Span
	// used[i] is true if the spans enforce condition i, so that it need not be checked.
	used []bool
	// equal is the number of leading key columns that have the same value in all spans.
	equal int
	// unique is true if each span contains at most one row.
	unique  bool
	empty   bool
	columns int // number of key columns that the spans constrain
}

// constraintsOf returns the constraint of each condition on the columns of a table, or nil for a condition that has
// none.
func (o *optimizer) constraintsOf(columns []plan.TableColumn, conditions []plan.Scalar) []*constraint {
	if len(conditions) == 0 {
		return nil
	}
	own := plan.ColumnSetOf(plan.TableColumnIDs(columns)...)
	constraints := make([]*constraint, len(conditions))
	for i, c := range conditions {
		constraints[i] = o.constrain(c, own)
	}
	return constraints
}

// pathFor derives spans of an index that contain all rows which satisfy the conditions.
func (o *optimizer) pathFor(
	scan *plan.Scan, ix *catalog.Index, conditions []plan.Scalar, constraints []*constraint,
) *path {
	o.Poll()
	p := &path{index: ix, used: make([]bool, len(conditions))}
	columns, seen := o.matchIndexExpressions(scan, ix, conditions)
	if len(columns) > len(scan.Columns) {
		constraints = o.constraintsOf(columns, seen)
	}
	spans := []plan.Span{{}}
	single := true
	for _, key := range ix.Columns {
		id := plan.FindColumn(columns, key.Column)
		if id == 0 {
			break
		}
		if at := pickEqual(constraints, id); at >= 0 {
			c := constraints[at]
			if n := max(1, len(c.equal)); len(spans)*n > maxSpans {
				break
			}
			spans = extendSpans(spans, c)
			p.used[at] = c.exact
			p.columns++
			single = single && len(c.equal) <= 1
			if single {
				p.equal++
			}
			if !c.null && len(c.equal) == 0 {
				p.empty = true
			}
			continue
		}
		if scan.Table.LosesOrder(key) {
			break
		}
		if o.addRange(spans, constraints, id, p.used) || addNotNull(scan.Table, key.Column, spans, seen, id, p.used) {
			p.columns++
		}
		break
	}
	p.unique = ix.Unique && p.columns == len(ix.Columns) && len(spans) > 0 && spans[0].Low == nil &&
		spans[0].High == nil && !spans[0].NotNull && !hasNullEqual(spans)
	var alternative *path
	switch {
	case p.empty:
	case p.columns == 0 || (p.columns == 1 && spans[0].NotNull):
		alternative = o.pathOfOr(scan, conditions, &path{index: ix})
	case p.columns == p.equal && p.columns < len(ix.Columns):
		alternative = o.pathOfOr(scan, conditions, p)
	}
	if alternative != nil {
		return alternative
	}
	if p.columns > 0 {
		p.spans = spans
	}
	return p
}

func hasNullEqual(spans []plan.Span) bool {
	return slices.ContainsFunc(spans, func(s plan.Span) bool { return slices.Contains(s.NullEqual, true) })
}

// pickEqual returns the index of the equality constraint on a column that allows the fewest values, or -1.
func pickEqual(constraints []*constraint, id plan.ColumnID) int {
	best := -1
	for i, c := range constraints {
		if c == nil || c.column != id || c.low != nil || c.high != nil {
			continue
		}
		if best < 0 || len(c.equal) < len(constraints[best].equal) {
			best = i
		}
	}
	return best
}

func extendSpans(spans []plan.Span, c *constraint) []plan.Span {
	values := c.equal
	if c.null {
		values = []plan.Scalar{&plan.Constant{Value: types.DNull, T: types.Unknown}}
	}
	out := make([]plan.Span, 0, len(spans)*len(values))
	for _, s := range spans {
		for _, v := range values {
			n := plan.Span{Equal: append(slices.Clone(s.Equal), v)}
			if c.null || s.NullEqual != nil {
				n.NullEqual = append(slices.Clone(s.NullEqual), make([]bool, len(n.Equal)-len(s.NullEqual))...)
				n.NullEqual[len(n.Equal)-1] = c.null
			}
			out = append(out, n)
		}
	}
	return out
}

// addRange sets the lower and upper bounds of the spans from the range constraints on the column id, and reports
// whether there are any. If there are several lower or several upper bounds, as in a > 1 AND a > $1, it uses the one
// that seems to exclude the most rows, and leaves the others to the scan's filter.
func (o *optimizer) addRange(spans []plan.Span, constraints []*constraint, id plan.ColumnID, used []bool) bool {
	var low, high *plan.Bound
	share := func(low, high *plan.Bound) float64 {
		list := func(b *plan.Bound) []*plan.Bound { return slices.DeleteFunc([]*plan.Bound{b}, isNil) }
		return o.columnSelectivity(&restriction{column: id, low: list(low), high: list(high)})
	}
	for _, c := range constraints {
		if c == nil || c.column != id {
			continue
		}
		if c.low != nil && (low == nil || share(c.low, nil) < share(low, nil)) {
			low = c.low
		}
		if c.high != nil && (high == nil || share(nil, c.high) < share(nil, high)) {
			high = c.high
		}
	}
	for i, c := range constraints {
		if c != nil && c.column == id && (c.low != nil || c.high != nil) {
			used[i] = c.exact && (c.low == nil || low == c.low) && (c.high == nil || high == c.high)
		}
	}
	if low == nil && high == nil {
		return false
	}
	for i := range spans {
		spans[i].Low, spans[i].High = low, high
	}
	return true
}

func isNil(b *plan.Bound) bool { return b == nil }

// addNotNull restricts the spans to the keys in which the column id is not NULL, and reports whether a condition
// requires that of a column that can be NULL.
func addNotNull(
	t *catalog.Table, key catalog.ColumnID, spans []plan.Span, conditions []plan.Scalar, id plan.ColumnID, used []bool,
) bool {
	at := slices.IndexFunc(conditions, func(c plan.Scalar) bool {
		test, ok := c.(*plan.IsNull)
		if !ok || !test.Negated {
			return false
		}
		v, ok := test.Argument.(*plan.Variable)
		return ok && v.ID == id && v.T.Family != types.TupleFamily
	})
	if at < 0 || t.Hierarchy != nil || t.Column(key).NotNull {
		return false
	}
	for i := range spans {
		spans[i].NotNull = true
	}
	used[at] = true
	return true
}

// pathOfOr returns an access path for a condition such as a = 1 OR a > 5, with the spans of all its disjuncts. They
// extend prefix, a path that fixes none or some of the leading key columns, as in tenant = 1 AND (day, id) > (5, 7). It
// returns nil unless one of the conditions is an OR in which every disjunct constrains a further column of the index.
func (o *optimizer) pathOfOr(scan *plan.Scan, conditions []plan.Scalar, prefix *path) *path {
	for i, c := range conditions {
		key := plan.FindColumn(scan.Columns, prefix.index.Columns[prefix.columns].Column)
		if arms := o.armsOf(c, key); arms != nil {
			if p := o.pathOfArms(scan, conditions, prefix, arms, i); p != nil {
				return p
			}
		}
	}
	return nil
}

// maxUnequalShare is the selectivity up to which an index serves the operator <>.
const maxUnequalShare = 0.1

// armsOf returns the disjuncts of a condition, or nil if it has none. state <> 'done' has the two ranges around that
// value if state is the given key column, and most rows have that value.
func (o *optimizer) armsOf(c plan.Scalar, key plan.ColumnID) []plan.Scalar {
	if or, ok := c.(*plan.Or); ok {
		return or.Arguments
	}
	call, ok := c.(*plan.Call)
	if !ok || key == 0 || call.Function.Comparison() != types.NotEqual ||
		indexedColumn(call.Arguments[0], plan.ColumnSetOf(key)) == nil ||
		o.selectivity([]plan.Scalar{c}) > maxUnequalShare {
		return nil
	}
	less, greater := o.comparedBy(types.Less, call), o.comparedBy(types.Greater, call)
	if less == nil || greater == nil {
		return nil
	}
	return []plan.Scalar{less, greater}
}

// pathOfArms is pathOfOr for the disjuncts of conditions[at].
func (o *optimizer) pathOfArms(
	scan *plan.Scan, conditions []plan.Scalar, prefix *path, arms []plan.Scalar, at int,
) *path {
	p := &path{index: prefix.index, used: make([]bool, len(conditions)), columns: len(prefix.index.Columns)}
	var shared []plan.Scalar
	for i, used := range prefix.used {
		if used {
			shared = append(shared, conditions[i])
		}
	}
	exact := true
	for _, arm := range arms {
		list := plan.Conjuncts(arm, slices.Clip(shared))
		inner := o.pathFor(scan, p.index, list, o.constraintsOf(scan.Columns, list))
		if inner.columns <= prefix.columns || slices.Contains(inner.used[:len(shared)], false) ||
			len(p.spans)+len(inner.spans) > maxSpans {
			return nil
		}
		exact = exact && !slices.Contains(inner.used, false)
		p.spans = append(p.spans, inner.spans...)
		p.columns = min(p.columns, inner.columns)
	}
	copy(p.used, prefix.used)
	p.used[at], p.equal, p.empty = exact, equalPrefix(p.spans), len(p.spans) == 0
	return p
}

// indexOrder returns the order of the rows that a scan of an index yields.
func (o *optimizer) indexOrder(scan *plan.Scan, ix *catalog.Index, reverse bool) []plan.OrderKey {
	var keys []plan.OrderKey
	add := func(c catalog.IndexColumn) bool {
		id := plan.FindColumn(scan.Columns, c.Column)
		if id == 0 || scan.Table.LosesOrder(c) {
			return false
		}
		keys = append(keys, plan.OrderKey{
			ID: id, Descending: c.Descending != reverse, NullsFirst: c.NullsFirst != reverse,
		})
		return true
	}
	for _, c := range ix.Columns {
		if !add(c) {
			return keys
		}
	}
	if ix.Encoding != catalog.PrimaryEncoding && !ix.Unique {
		for _, c := range scan.Table.Primary.Columns {
			if !ix.IsKeyColumn(c.Column) && !add(c) {
				return keys
			}
		}
	}
	return keys
}

// addScans adds a candidate for each index through which the table can be read.
func (o *optimizer) addScans(c *candidates, g *group, scan *plan.Scan) {
	constraints := o.constraintsOf(scan.Columns, scan.Filter)
	for _, ix := range o.indexesFor(scan, scan.Filter) {
		p := o.pathFor(scan, ix, scan.Filter, constraints)
		if p.empty {
			c.plan = costed(emptyNode(scan), 0, 0, 0)
			*plan.OriginOf(c.plan) = scan.Origin
			return
		}
		c.add(o.scanBy(g, scan, p, false, &c.required))
		if p.unique && len(p.spans) == 1 && ix == &scan.Table.Primary && c.violations == 0 {
			return // No plan is cheaper than reading one row by its primary key.
		}
		if len(c.order) > 0 && o.ordered(o.indexOrder(scan, ix, true), pathConstants(scan, p), c.order[:1], scan) {
			c.add(o.scanBy(g, scan, p, true, &c.required))
		}
	}
	o.addSearch(c, g, scan)
	o.addArrayLookups(c, g, scan)
	o.addMultiIndexScans(c, g, scan, constraints)
	o.addHintedScans(c, g, scan, constraints)
}

// pathConstants returns the columns that have the same value in all rows of a scan through a path.
func pathConstants(scan *plan.Scan, p *path) plan.ColumnSet {
	set := plan.WithConstantColumns(plan.ColumnSet{}, scan.Filter)
	for i := range p.equal {
		if id := plan.FindColumn(scan.Columns, p.index.Columns[i].Column); id != 0 {
			set.Add(id)
		}
	}
	return set
}

// scanRows estimates the number of rows that a scan yields.
func (o *optimizer) scanRows(scan *plan.Scan) float64 {
	if scan.Table.Hierarchy != nil {
		return o.hierarchyRows(scan)
	}
	rows := o.tableRows(scan.Table) * o.selectivity(scan.Filter)
	if len(scan.Filter) > 0 && rows > 1.5 {
		fixed := plan.WithConstantColumns(plan.ColumnSet{}, scan.Filter)
		if !fixed.Empty() && o.IsUnique(scan, fixed) {
			return 1
		}
	}
	return rows
}

// covers reports whether an index contains all columns that a scan needs.
func covers(scan *plan.Scan, ix *catalog.Index) bool {
	if ix.Encoding == catalog.PrimaryEncoding {
		return true
	}
	return !slices.ContainsFunc(scan.Columns, func(c plan.TableColumn) bool {
		return !plan.IndexContains(scan.Table, ix, c.Column)
	})
}

// fewRows is the table size below which a full scan prefers the primary index to a covering secondary index, because
// the narrower index would save very little.
const fewRows = 1000

// scanBy builds the scan for a path. It adds an IndexJoin if the index does not cover the query.
func (o *optimizer) scanBy(g *group, scan *plan.Scan, p *path, reverse bool, r *required) plan.Node {
	s := &plan.Scan{Origin: scan.Origin, Table: scan.Table, Index: p.index, Spans: p.spans, Reverse: reverse}
	if len(r.order) > 0 && len(p.index.Columns) > 0 {
		first := p.index.Columns[0]
		s.ForOrder = isExpression(scan.Table, first) || plan.FindColumn(scan.Columns, first.Column) == r.order[0].ID
	}
	var predicate plan.Scalar
	if p.index.Predicate != 0 {
		predicate = o.indexExpression(scan, p.index.Predicate)
	}
	var filter []plan.Scalar
	for i, c := range scan.Filter {
		if !p.used[i] && (predicate == nil || !o.Implies([]plan.Scalar{predicate}, c, o.binder)) {
			filter = append(filter, c)
		}
	}
	filter = cheapestFirst(filter)
	rows := o.rowsOf(g)
	tableRows := o.tableRows(scan.Table)
	fetched := math.Max(1, tableRows)
	if p.columns > 0 {
		fetched = math.Min(fetched, o.spanRows(scan, p.index, p.spans, tableRows))
	}
	if predicate != nil {
		// The predicate and the spans may well be correlated, so the result's rows are a lower bound.
		fetched = math.Max(1, math.Min(fetched, math.Max(rows, fetched*o.selectivity([]plan.Scalar{predicate}))))
		scan = withoutUnneeded(scan, p.index, filter)
	}
	spanCost := float64(max(1, len(p.spans)))
	if !covers(scan, p.index) {
		return o.withFoundCost(o.fetchRows(scan, s, filter, fetched, spanCost, rows))
	}
	s.Columns, s.Filter = scan.Columns, filter
	width, method := 1.0, plan.IndexScans
	switch {
	case p.index.Encoding != catalog.PrimaryEncoding:
		width, method = 0.8, plan.IndexOnlyScans
		if p.spans == nil && len(r.order) == 0 && fetched < fewRows {
			// Make this index slightly more expensive than the primary index. For a small table, the saving does not
			// justify returning the rows in an order other than that of the primary key.
			width = 1.01
		}
	case p.spans == nil:
		method = plan.SequentialScans
	}
	if p.spans == nil {
		method |= plan.FullScans
	}
	penalty := o.penalty(method)
	costed(s, rows, penalty+startCost, penalty+startCost+spanCost+fetched*width+o.filterCost(filter, fetched))
	if r.fraction < 1 && rows*r.fraction >= 1 {
		s.LimitHint = int64(rows * r.fraction)
	}
	return o.withFoundCost(s)
}

// withoutUnneeded returns a scan without the columns that an index lacks and that only conditions other than filter
// use.
func withoutUnneeded(scan *plan.Scan, ix *catalog.Index, filter []plan.Scalar) *plan.Scan {
	used, narrow := plan.ColumnsOf(filter...), *scan
	narrow.Columns = slices.DeleteFunc(slices.Clone(scan.Columns), func(c plan.TableColumn) bool {
		return scan.FilterOnly.Has(c.ID) && !used.Has(c.ID) && !plan.IndexContains(scan.Table, ix, c.Column)
	})
	return &narrow
}

// splitFetched divides the conditions of a scan through a non-covering index into those that are checked on the index
// entry and those that are checked after the row has been fetched. The parameter missing holds the columns that the
// index lacks. A condition is checked on the row if it uses such a column, or if it may raise an error and follows
// another condition on the row, which could be its guard (as d <> 0 is for 1 / d > 0).
func splitFetched(conditions []plan.Scalar, missing plan.ColumnSet) (entry, row []plan.Scalar) {
	for _, c := range conditions {
		if plan.ColumnsOf(c).Intersects(missing) || (len(row) > 0 && mayFail(c)) {
			row = append(row, c)
		} else {
			entry = append(entry, c)
		}
	}
	return entry, row
}

// fetchRows completes the scan s of a non-covering index, and puts an IndexJoin above it.
func (o *optimizer) fetchRows(scan, s *plan.Scan, filter []plan.Scalar, fetched, spanCost, rows float64) plan.Node {
	join := &plan.IndexJoin{Origin: scan.Origin, Table: scan.Table}
	for _, c := range scan.Columns {
		if plan.IndexContains(scan.Table, s.Index, c.Column) {
			s.Columns = append(s.Columns, c)
			join.Keep = append(join.Keep, c.ID)
		} else {
			join.Columns = append(join.Columns, c)
		}
	}
	missing := plan.ColumnSetOf(plan.TableColumnIDs(join.Columns)...)
	s.Filter, join.Filter = splitFetched(filter, missing)
	join.PrimaryKey, s.Columns = o.primaryKey(scan.Table, s.Columns)
	found := fetched * o.selectivity(s.Filter)
	penalty := o.penalty(plan.IndexScans)
	if s.Spans == nil {
		penalty += o.penalty(plan.FullScans)
	}
	costed(s, found, penalty+startCost, penalty+startCost+spanCost+fetched*0.8+o.filterCost(s.Filter, fetched))
	join.Input = s
	// The cost of the filter favors an index whose spans enforce more conditions, even if they seem to exclude nothing.
	each := lookupCost + compareCost*float64(len(join.Filter))
	return costed(join, rows, s.Startup+startCost, s.Cost+startCost+found*each+o.filterCost(join.Filter, found))
}

// arrayOfKeys returns a condition of a scan if it has the form column = ANY (array), where an index begins with the
// column and the array is unknown during planning. Otherwise it returns nil.
func (o *optimizer) arrayOfKeys(scan *plan.Scan, condition plan.Scalar) *plan.AnyAll {
	x, ok := condition.(*plan.AnyAll)
	if !ok || x.All || !x.Operator.IsEquality() {
		return nil
	}
	own := plan.ColumnSetOf(plan.TableColumnIDs(scan.Columns)...)
	if _, constant := x.Array.(*plan.Constant); constant || !o.usableValue(x.Array, own) ||
		!o.indexBeginsWith(scan, x.Left) {
		return nil
	}
	return x
}

// addArrayLookups adds candidates for each arrayOfKeys, such as a parameter. They look up its distinct elements.
func (o *optimizer) addArrayLookups(c *candidates, g *group, scan *plan.Scan) {
	for i, f := range scan.Filter {
		x := o.arrayOfKeys(scan, f)
		if x == nil {
			continue
		}
		unnest, err := types.ResolveFunction("unnest", []*types.T{x.Array.Type()}, nil, false)
		if err != nil {
			continue
		}
		id := o.NewColumn("unnest", x.Array.Type().Elem)
		length := o.arrayLength(x.Array, o.tableRows(scan.Table))
		elements := costed(
			&plan.FunctionScan{
				Sets: []plan.SetItem{
					{Function: unnest, Arguments: []plan.Scalar{x.Array}, Columns: []plan.ColumnID{id}},
				},
			},
			length, 0, length)
		distinct := costed(&plan.DistinctRows{Input: elements, On: []plan.ColumnID{id}}, length, 0, 2*length)
		rest := *scan
		rest.Filter = append(slices.Clone(scan.Filter[:i]), scan.Filter[i+1:]...)
		equal := &plan.Call{Function: x.Operator, Arguments: []plan.Scalar{x.Left, o.Variable(id)}, Operator: "="}
		for _, ix := range o.indexesFor(scan, scan.Filter) {
			n := o.lookupBy(plan.Inner, distinct, &rest, ix, []plan.Scalar{equal}, o.rowsOf(g))
			if n == nil {
				continue
			}
			// A lookup is costed for an average key, but the estimate of the rows may know that these are common ones.
			if fetch, ok := n.(*plan.IndexJoin); ok && valueOf(x.Array) != nil {
				fetch.Cost += max(0, fetch.Rows-fetch.Input.Estimated().Rows) * (1 + lookupCost)
			}
			c.add(n)
		}
		if o.needsScans(scan, x.Left) || o.narrowsLookups(&rest, []plan.Scalar{equal}) {
			p := &joinPair{kind: plan.Inner, rightTree: &rest, on: []plan.Scalar{equal}}
			o.addParameterizedJoinFrom(c, g, p, distinct)
		}
	}
}
