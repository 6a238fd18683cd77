package opt

import (
	"math"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/mysqltypes"
)

// maxSpans bounds what IN lists of several key columns multiply to.
const maxSpans = 10000

// constraint is what a condition says about one column.
type constraint struct {
	column plan.ColumnID
	// equal are the values that it may have; null: it is NULL.
	equal []plan.Scalar
	null  bool
	// low and high are a range's ends.
	low, high *plan.Bound
	// exact: the condition says nothing else, so a span can take its place.
	exact bool
}

// constrain reads a condition as a constraint on a column of own; nil if it is
// none.
func (o *optimizer) constrain(c plan.Scalar, own plan.ColumnSet) *constraint {
	o.Poll()
	switch x := c.(type) {
	case *plan.Call:
		return o.constrainCall(x, own)
	case *plan.InList:
		return o.constrainIn(x, own)
	case *plan.AnyAll:
		return o.constrainArray(x, own)
	case *plan.IsNull:
		// Of a row it is also true where all fields are NULL.
		if v, ok := x.Argument.(*plan.Variable); ok && !x.Negated && own.Has(v.ID) && v.T.Family != types.TupleFamily {
			return &constraint{column: v.ID, null: true, exact: true}
		}
	case *plan.Variable:
		if own.Has(x.ID) && x.T.OID == types.BooleanOID {
			return &constraint{column: x.ID, equal: []plan.Scalar{plan.BoolConstant(true)}, exact: true}
		}
	case *plan.Not:
		if v, ok := x.Argument.(*plan.Variable); ok && own.Has(v.ID) && v.T.OID == types.BooleanOID {
			return &constraint{column: v.ID, equal: []plan.Scalar{plan.BoolConstant(false)}, exact: true}
		}
	case *plan.Distinct:
		if l := indexedColumn(x.Left, own); l != nil && x.Negated && o.usableValue(x.Right, own) &&
			l.T.OID == x.Right.Type().OID {
			if k, ok := x.Right.(*plan.Constant); ok && !k.Value.Null {
				return &constraint{column: l.ID, equal: []plan.Scalar{x.Right}, exact: true}
			}
		}
	}
	return nil
}

// indexedColumn sees a column through casts that keep the order of an index.
func indexedColumn(s plan.Scalar, own plan.ColumnSet) *plan.Variable {
	switch x := s.(type) {
	case *plan.Variable:
		if own.Has(x.ID) {
			return x
		}
	case *plan.Cast:
		v, ok := x.Input.(*plan.Variable)
		if !ok || !own.Has(v.ID) {
			return nil
		}
		if plan.SameTextOrder(v.T, x.Cast.To) && x.Cast.To.Typmod == -1 ||
			plan.IsInteger(v.T) && plan.IsInteger(x.Cast.To) && v.T.Size <= x.Cast.To.Size {
			return v
		}
		if v.T.OID == types.OIDTypeOID && x.Cast.Relabel || x.Cast.Relabel && x.Cast.To.OID == types.OIDTypeOID {
			return v
		}
	}
	return nil
}

// usableValue: s has one value while the table is scanned.
func (o *optimizer) usableValue(s plan.Scalar, own plan.ColumnSet) bool {
	o.Poll()
	return !plan.ColumnsOf(s).Intersects(own) && !plan.IsVolatile(s)
}

func (o *optimizer) constrainCall(x *plan.Call, own plan.ColumnSet) *constraint {
	if len(x.Arguments) == 2 && x.Function.Name == mysqltypes.Prefix+"like" {
		return lenientLikePrefix(x, own)
	}
	if len(x.Arguments) != 2 || !x.Function.IsOperator() {
		return nil
	}
	name, column, value := x.Function.Name, indexedColumn(x.Arguments[0], own), x.Arguments[1]
	if column == nil {
		if column, value = indexedColumn(x.Arguments[1], own), x.Arguments[0]; column == nil {
			return nil
		}
		flipped, ok := map[string]string{"=": "=", "<": ">", "<=": ">=", ">": "<", ">=": "<="}[name]
		if !ok {
			return nil
		}
		name = flipped
	}
	if !o.usableValue(value, own) {
		return nil
	}
	switch name {
	case "=":
		v, exact := o.adapt(value, column.T)
		if v == nil {
			return nil
		}
		return &constraint{column: column.ID, equal: []plan.Scalar{v}, exact: exact}
	case "<", "<=", ">", ">=":
		v, exact := o.adaptBound(value, column.T)
		if v == nil {
			return nil
		}
		bound := &plan.Bound{Value: v, Inclusive: !exact || name == "<=" || name == ">="}
		if name[0] == '<' {
			return &constraint{column: column.ID, high: bound, exact: exact}
		}
		return &constraint{column: column.ID, low: bound, exact: exact}
	case "~~":
		return likePrefix(x, column, value)
	}
	return nil
}

// likePrefix: LIKE 'abc%' holds values from 'abc' to before 'abd'.
func likePrefix(x *plan.Call, column *plan.Variable, value plan.Scalar) *constraint {
	k, ok := value.(*plan.Constant)
	if !ok || k.Value.Null || !plan.SameTextOrder(column.T, types.Text) || !plan.IsText(k.T) ||
		indexedColumn(x.Arguments[0], plan.ColumnSetOf(column.ID)) == nil {
		return nil
	}
	pattern := k.Value.S
	i := strings.IndexAny(pattern, `%_\`)
	if i < 0 {
		return &constraint{
			column: column.ID, equal: []plan.Scalar{&plan.Constant{Value: k.Value, T: column.T.WithTypmod(-1)}},
			exact: true,
		}
	}
	if i == 0 || pattern[i] == '\\' {
		return nil
	}
	prefix := pattern[:i]
	c := &constraint{
		column: column.ID,
		low: &plan.Bound{
			Value: &plan.Constant{Value: types.String(prefix), T: column.T.WithTypmod(-1)}, Inclusive: true,
		},
	}
	next := []byte(prefix)
	for len(next) > 0 && next[len(next)-1] >= 0x7f {
		next = next[:len(next)-1]
	}
	if len(next) > 0 {
		next[len(next)-1]++
		c.high = &plan.Bound{Value: &plan.Constant{Value: types.String(string(next)), T: column.T.WithTypmod(-1)}}
	}
	return c
}

// lenientLikePrefix is likePrefix for a LIKE that may ignore case.
func lenientLikePrefix(x *plan.Call, own plan.ColumnSet) *constraint {
	column, isColumn := x.Arguments[0].(*plan.Variable)
	k, isConstant := x.Arguments[1].(*plan.Constant)
	if !isColumn || !isConstant || indexedColumn(column, own) == nil || !plan.IsText(column.T) || k.Value.Null ||
		mysqltypes.ClassOf(k.T) != mysqltypes.String || k.T.ExplicitCollation ||
		column.T.Collation != nil && column.T.Collation != types.Insensitive {
		return nil
	}
	low, high, ok := mysqltypes.LikeBounds(k.Value.S)
	if !ok {
		return nil
	}
	t := column.T.WithTypmod(-1)
	return &constraint{
		column: column.ID, low: &plan.Bound{Value: &plan.Constant{Value: types.String(low), T: t}, Inclusive: true},
		high: &plan.Bound{Value: &plan.Constant{Value: types.String(high), T: t}},
	}
}

func (o *optimizer) constrainIn(x *plan.InList, own plan.ColumnSet) *constraint {
	column := indexedColumn(x.Left, own)
	if column == nil || x.Negated {
		return nil
	}
	c := &constraint{column: column.ID, exact: true}
	for _, i := range x.Items {
		if k, ok := i.(*plan.Constant); ok && k.Value.Null {
			continue // never equal; what it makes unknown is not true either
		}
		if !o.usableValue(i, own) {
			return nil
		}
		v, exact := o.adapt(i, column.T)
		if v == nil {
			return nil
		}
		c.equal = append(c.equal, v)
		c.exact = c.exact && exact
	}
	return c
}

// constrainArray reads column = ANY (constant array) as IN.
func (o *optimizer) constrainArray(x *plan.AnyAll, own plan.ColumnSet) *constraint {
	column := indexedColumn(x.Left, own)
	if column == nil || x.All || x.Operator.Name != "=" {
		return nil
	}
	var items []plan.Scalar
	switch a := x.Array.(type) {
	case *plan.Constant:
		if a.Value.Null {
			return nil
		}
		array := a.Value.Array()
		for _, d := range array.Elems {
			items = append(items, &plan.Constant{Value: d, T: a.T.Elem})
		}
	case *plan.ArrayOf:
		if a.Nested {
			return nil
		}
		items = a.Elements
	default:
		return nil
	}
	return o.constrainIn(&plan.InList{Left: x.Left, Items: items}, own)
}

var integerLimits = map[types.OID][2]int64{
	types.Int2OID: {math.MinInt16, math.MaxInt16},
	types.Int4OID: {math.MinInt32, math.MaxInt32},
	types.Int8OID: {math.MinInt64, math.MaxInt64},
}

// adapt gives a value that is compared with a column the column's type. A value
// that the type can't hold becomes NULL, which matches nothing. nil: it can't be
// adapted.
func (o *optimizer) adapt(value plan.Scalar, t *types.T) (plan.Scalar, bool) {
	o.Poll()
	from, plain := value.Type(), t.WithTypmod(-1)
	switch {
	case from.OID == t.OID:
		return value, true
	case plan.IsText(from) && plan.IsText(t):
		return o.relabel(value, plain), true
	case t.OID == types.OIDTypeOID && from.Family == types.IntFamily && isRegType(from), isRegType(t) &&
		from.OID == types.OIDTypeOID:
		return o.relabel(value, plain), true
	case plan.IsInteger(from) && plan.IsInteger(t):
		limits := integerLimits[t.OID]
		if from.Size <= t.Size {
			return o.relabel(value, plain), true
		}
		if k, ok := value.(*plan.Constant); ok {
			if k.Value.Null || k.Value.I < limits[0] || k.Value.I > limits[1] {
				return &plan.Constant{Value: types.DNull, T: plain}, true
			}
			return &plan.Constant{Value: k.Value, T: plain}, true
		}
		within := &plan.And{
			Arguments: []plan.Scalar{
				o.compareInteger(">=", value, limits[0]), o.compareInteger("<=", value, limits[1]),
			},
		}
		return &plan.Case{Whens: []plan.When{{Condition: within, Result: o.relabel(value, plain)}}, T: plain}, true
	}
	return nil, false
}

func isRegType(t *types.T) bool {
	switch t.OID {
	case types.RegclassOID, types.RegtypeOID, types.RegprocOID, types.RegprocedureOID, types.RegnamespaceOID,
		types.RegroleOID, types.RegoperOID, types.RegoperatorOID:
		return true
	}
	return false
}

// adaptBound is adapt for an end of a range; a value that the type can't hold
// becomes the type's own limit, and then the condition must be checked as well.
func (o *optimizer) adaptBound(value plan.Scalar, t *types.T) (plan.Scalar, bool) {
	from := value.Type()
	if !plan.IsInteger(from) || !plan.IsInteger(t) || from.Size <= t.Size {
		return o.adapt(value, t)
	}
	plain := t.WithTypmod(-1)
	limits := integerLimits[t.OID]
	if k, ok := value.(*plan.Constant); ok && !k.Value.Null {
		v := min(max(k.Value.I, limits[0]), limits[1])
		return &plan.Constant{Value: types.Int(v), T: plain}, v == k.Value.I
	}
	limit := func(v int64) plan.Scalar { return &plan.Constant{Value: types.Int(v), T: plain} }
	return &plan.Case{Whens: []plan.When{
		{Condition: o.compareInteger("<", value, limits[0]), Result: limit(limits[0])},
		{Condition: o.compareInteger(">", value, limits[1]), Result: limit(limits[1])},
	}, Else: o.relabel(value, plain), T: plain}, false
}

func (o *optimizer) compareInteger(operator string, value plan.Scalar, limit int64) plan.Scalar {
	call, err := o.binder.Operator(operator, value, &plan.Constant{Value: types.Int(limit), T: types.Int8})
	if err != nil {
		return plan.NullBoolConstant()
	}
	return call
}

// relabel casts between types whose values look the same.
func (o *optimizer) relabel(value plan.Scalar, t *types.T) plan.Scalar {
	if k, ok := value.(*plan.Constant); ok {
		return &plan.Constant{Value: k.Value, T: t}
	}
	cast, ok := types.FindCast(value.Type(), t, types.ExplicitCast)
	if !ok {
		return value
	}
	return &plan.Cast{Input: value, Cast: cast, Implicit: true}
}

// path is a way to read a table: an index, what of it, and what is left to check.
type path struct {
	index *catalog.Index
	spans []plan.Span
	// used tells which conditions the spans take the place of.
	used []bool
	// equal is how many key columns have one value in all spans.
	equal int
	// unique: at most one row a span.
	unique  bool
	empty   bool
	columns int // how many key columns the spans restrict
}

// constraintsOf reads conditions as constraints on a table's columns.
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

// pathFor finds the spans of an index that hold all rows that meet conditions.
func (o *optimizer) pathFor(
	scan *plan.Scan, ix *catalog.Index, conditions []plan.Scalar, constraints []*constraint,
) *path {
	o.Poll()
	p := &path{index: ix, used: make([]bool, len(conditions))}
	columns, seen := o.throughIndex(scan, ix, conditions)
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
		if addRange(spans, constraints, id, p.used) {
			p.columns++
		}
		break
	}
	p.unique = ix.Unique && p.columns == len(ix.Columns) && len(spans) > 0 && spans[0].Low == nil &&
		spans[0].High == nil && !hasNullEqual(spans)
	if p.columns > 0 {
		p.spans = spans
		return p
	}
	if alternative := o.pathOfOr(scan, ix, conditions); alternative != nil {
		return alternative
	}
	return p
}

func hasNullEqual(spans []plan.Span) bool {
	return slices.ContainsFunc(spans, func(s plan.Span) bool { return slices.Contains(s.NullEqual, true) })
}

// pickEqual chooses the equality on a column with the fewest values.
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

// addRange puts the ranges of a column into the spans. Of several ends on one
// side the first counts; the others are still checked.
func addRange(spans []plan.Span, constraints []*constraint, id plan.ColumnID, used []bool) bool {
	var low, high *plan.Bound
	for i, c := range constraints {
		if c == nil || c.column != id {
			continue
		}
		took := false
		if c.low != nil && low == nil {
			low, took = c.low, true
		}
		if c.high != nil && high == nil {
			high, took = c.high, took || c.low == nil
		}
		used[i] = took && c.exact && (c.low == nil || low == c.low) && (c.high == nil || high == c.high)
	}
	if low == nil && high == nil {
		return false
	}
	for i := range spans {
		spans[i].Low, spans[i].High = low, high
	}
	return true
}

// pathOfOr takes the spans of each arm of an OR.
func (o *optimizer) pathOfOr(scan *plan.Scan, ix *catalog.Index, conditions []plan.Scalar) *path {
	for i, c := range conditions {
		or, ok := c.(*plan.Or)
		if !ok {
			continue
		}
		p := &path{index: ix, used: make([]bool, len(conditions)), columns: len(ix.Columns)}
		exact := true
		for _, arm := range or.Arguments {
			list := plan.Conjuncts(arm, nil)
			inner := o.pathFor(scan, ix, list, o.constraintsOf(scan.Columns, list))
			if inner.columns == 0 {
				p = nil
				break
			}
			exact = exact && !slices.Contains(inner.used, false)
			p.spans = append(p.spans, inner.spans...)
			p.columns = min(p.columns, inner.columns)
		}
		if p == nil || len(p.spans) > maxSpans {
			continue
		}
		p.used[i] = exact
		return p
	}
	return nil
}

// order is the order in which an index is read.
func (o *optimizer) indexOrder(scan *plan.Scan, ix *catalog.Index, reverse bool) []plan.OrderKey {
	var keys []plan.OrderKey
	add := func(c catalog.IndexColumn) bool {
		id := plan.FindColumn(scan.Columns, c.Column)
		if id == 0 {
			return false
		}
		keys = append(keys, plan.OrderKey{
			ID: id, Descending: c.Descending != reverse, NullsFirst: c.Descending != reverse,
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

// offerScans offers the indexes that a table can be read by.
func (o *optimizer) offerScans(c *choice, g *group, scan *plan.Scan) {
	constraints := o.constraintsOf(scan.Columns, scan.Filter)
	for _, ix := range o.indexesFor(scan, scan.Filter) {
		p := o.pathFor(scan, ix, scan.Filter, constraints)
		if p.empty {
			c.plan = costed(emptyNode(scan), 0, 0, 0)
			return
		}
		c.offer(o.scanBy(g, scan, p, false, &c.required))
		if p.unique && len(p.spans) == 1 && ix == &scan.Table.Primary {
			return // nothing beats one row by its key
		}
		if len(c.order) > 0 && o.ordered(o.indexOrder(scan, ix, true), pathConstants(scan, p), c.order[:1], scan) {
			c.offer(o.scanBy(g, scan, p, true, &c.required))
		}
	}
	o.offerByArray(c, g, scan)
	o.offerCombined(c, g, scan, constraints)
}

// pathConstants are the columns that have one value in all spans of a path.
func pathConstants(scan *plan.Scan, p *path) plan.ColumnSet {
	var set plan.ColumnSet
	for i := range p.equal {
		if id := plan.FindColumn(scan.Columns, p.index.Columns[i].Column); id != 0 {
			set.Add(id)
		}
	}
	return set
}

// scanRows estimates how many of a table's rows a scan yields.
func (o *optimizer) scanRows(scan *plan.Scan) float64 {
	rows := o.tableRows(scan.Table) * o.selectivity(scan.Filter)
	if len(scan.Filter) > 0 && rows > 1.5 {
		fixed := plan.WithConstantColumns(plan.ColumnSet{}, scan.Filter)
		if !fixed.Empty() && o.IsUnique(scan, fixed) {
			return 1
		}
	}
	return rows
}

// covers reports whether an index has all columns of a scan.
func covers(scan *plan.Scan, ix *catalog.Index) bool {
	if ix.Encoding == catalog.PrimaryEncoding {
		return true
	}
	return !slices.ContainsFunc(scan.Columns, func(c plan.TableColumn) bool {
		return !plan.IndexHas(scan.Table, ix, c.Column)
	})
}

// fewRows are so few that it hardly matters how they are read.
const fewRows = 1000

// scanBy builds the scan of a path, with a join to the row where the index
// lacks columns.
func (o *optimizer) scanBy(g *group, scan *plan.Scan, p *path, reverse bool, r *required) plan.Node {
	s := &plan.Scan{Table: scan.Table, Index: p.index, Spans: p.spans, Reverse: reverse, Lock: scan.Lock}
	var filter []plan.Scalar
	for i, c := range scan.Filter {
		if !p.used[i] {
			filter = append(filter, c)
		}
	}
	filter = cheapestFirst(filter)
	rows := o.rowsOf(g)
	tableRows := o.tableRows(scan.Table)
	fetched := math.Max(1, tableRows)
	if p.index.Predicate != 0 {
		fetched = math.Max(1, rows) // its condition is among the scan's
	}
	if p.columns > 0 {
		fetched = math.Min(fetched, o.spanRows(scan, p.index, p.spans, tableRows))
	}
	spanCost := float64(max(1, len(p.spans)))
	if !covers(scan, p.index) {
		return o.fetchRows(scan, s, filter, fetched, spanCost, rows)
	}
	s.Columns, s.Filter = scan.Columns, filter
	width, method := 1.0, plan.IndexScans
	switch {
	case p.index.Encoding != catalog.PrimaryEncoding:
		width, method = 0.8, plan.IndexOnlyScans
		if p.spans == nil && len(r.order) == 0 && fetched < fewRows {
			width = 1.01 // nothing is saved that would be worth another order of the rows
		}
	case p.spans == nil:
		method = plan.SequentialScans
	}
	off := o.penalty(method)
	costed(s, rows, off+startCost, off+startCost+spanCost+fetched*width)
	if r.fraction < 1 && rows*r.fraction >= 1 {
		s.LimitHint = int64(rows * r.fraction)
	}
	return s
}

// splitFetched splits conditions into those that are checked on the entries of an index
// and those that wait for the row: they need columns that are missing, or may fail where
// one of these doesn't hold.
func splitFetched(conditions []plan.Scalar, missing plan.ColumnSet) (entry, row []plan.Scalar) {
	for _, c := range conditions {
		if plan.ColumnsOf(c).Intersects(missing) || len(row) > 0 && mayFail(c) {
			row = append(row, c)
		} else {
			entry = append(entry, c)
		}
	}
	return entry, row
}

// fetchRows reads an index that lacks columns, and the rows it points to.
func (o *optimizer) fetchRows(scan, s *plan.Scan, filter []plan.Scalar, fetched, spanCost, rows float64) plan.Node {
	join := &plan.IndexJoin{Table: scan.Table, Lock: scan.Lock}
	s.Lock = plan.Locking{}
	for _, c := range scan.Columns {
		if plan.IndexHas(scan.Table, s.Index, c.Column) {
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
	off := o.penalty(plan.IndexScans)
	costed(s, found, off+startCost, off+startCost+spanCost+fetched*0.8)
	join.Input = s
	return costed(join, rows, s.Startup+startCost, s.Cost+startCost+found*lookupCost)
}

// offerByArray reads column = ANY (array) where the array is not known yet: its
// elements, without duplicates, are looked up in an index.
func (o *optimizer) offerByArray(c *choice, g *group, scan *plan.Scan) {
	var own plan.ColumnSet
	for i, f := range scan.Filter {
		x, ok := f.(*plan.AnyAll)
		if !ok || x.All || x.Operator.Name != "=" || scan.Lock.Strength != 0 {
			continue
		}
		own = plan.ColumnSetOf(plan.TableColumnIDs(scan.Columns)...)
		column := indexedColumn(x.Left, own)
		if _, constant := x.Array.(*plan.Constant); column == nil || constant || !plan.ColumnsOf(x.Array).Empty() ||
			!o.usableValue(x.Array, own) || !indexBeginsWith(scan, column.ID) {
			continue
		}
		unnest, err := types.ResolveFunction("unnest", []*types.T{x.Array.Type()}, nil, false)
		if err != nil {
			continue
		}
		id := o.NewColumn("unnest", x.Array.Type().Elem)
		elements := costed(
			&plan.FunctionScan{
				Sets: []plan.SetItem{
					{Function: unnest, Arguments: []plan.Scalar{x.Array}, Columns: []plan.ColumnID{id}},
				},
			},
			10, 0, 10)
		distinct := costed(&plan.DistinctRows{Input: elements, On: []plan.ColumnID{id}}, 10, 0, 20)
		rest := *scan
		rest.Filter = append(slices.Clone(scan.Filter[:i]), scan.Filter[i+1:]...)
		equal := &plan.Call{Function: x.Operator, Arguments: []plan.Scalar{x.Left, o.Variable(id)}, Operator: "="}
		for _, ix := range o.indexesFor(scan, rest.Filter) {
			if n := o.lookupBy(plan.Inner, distinct, &rest, ix, []plan.Scalar{equal}, o.rowsOf(g)); n != nil {
				c.offer(n)
			}
		}
	}
}

// virtualRows is how many rows a virtual table has, as far as anybody knows.
const virtualRows = 100.0

// planVirtual passes equalities on lookup columns to a virtual table.
func (o *optimizer) planVirtual(g *group, x *plan.VirtualScan) plan.Node {
	c := *x
	own := plan.ColumnSetOf(plan.TableColumnIDs(x.Columns)...)
	rows := virtualRows
	for _, f := range x.Filter {
		k := o.constrain(f, own)
		if k == nil || len(k.equal) == 0 || k.null {
			continue
		}
		for _, column := range x.Columns {
			if column.ID == k.column && slices.Contains(x.Table.Virtual.Lookups, column.Column) {
				c.Constraints = append(c.Constraints, plan.VirtualConstraint{Column: column.Column, Values: k.equal})
				rows = float64(len(k.equal))
			}
		}
	}
	return costed(&c, o.rowsOf(g), startCost, startCost+rows)
}
