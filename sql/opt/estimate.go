package opt

import (
	"math"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/statistics"
	"github.com/cairndb/cairn/sql/types"
)

// Costs are in units of reading one row in the order of a key, one to two microseconds.
// The others were measured beside that.
const (
	startCost     = 30.0 // of a scan, a lookup, …: a message and a seek
	lookupCost    = 10.0 // of one row by its key among many
	hashCost      = 0.4  // of putting a row into a hash table
	probeCost     = 0.15 // of looking a row up there
	mergeCost     = 0.3  // of a row of either side of a merge join
	aggregateCost = 1.0  // of finding a row's group
	orderedCost   = 0.1  // of grouping a row whose group stands together
	compare       = 0.05 // of comparing a pair of rows
)

// Shares of rows that conditions keep, where nothing better is known.
const (
	rangeOne  = 1.0 / 3
	rangeBoth = 0.05
	otherwise = 1.0 / 3
	pattern   = 0.1
	nullShare = 0.01
	// leastPrefix: texts crowd behind the words that people ask for, which no histogram shows.
	leastPrefix = 1e-4
	// defaultRows is the size of a table that nobody counted.
	defaultRows = 1000.0
	// defaultDistinct is how many values a column has that nobody looked at.
	defaultDistinct = 100.0
	// maxEstimated bounds how many values of a list, and spans of an index, are looked at
	// one by one.
	maxEstimated = 200
)

func sortCost(rows float64) float64 { return rows * math.Log2(rows+2) * 0.1 }

// readStatistics reads what is known of the tables that the statement reads.
func (o *optimizer) readStatistics() error {
	o.statistics = make(map[catalog.ID]*statistics.Table, len(o.logical.Tables))
	for id, t := range o.logical.Tables {
		s, err := o.options.Resolver.Statistics(o.Context(), t)
		if err != nil {
			return err
		}
		if s != nil {
			o.statistics[id] = s
		}
	}
	return nil
}

func (o *optimizer) tableRows(t *catalog.Table) float64 {
	if s := o.statistics[t.ID]; s != nil && s.Rows > 0 {
		return s.Rows
	}
	return defaultRows // an empty table is about to be filled
}

// known returns what is known of the values of a plan's column; nil for nothing.
func (o *optimizer) known(id plan.ColumnID) *statistics.Column {
	m := &o.Metadata[id-1]
	if m.Table == 0 {
		return nil
	}
	c := o.statistics[m.Table].Column(uint32(m.Attribute))
	if c == nil || c.Type.OID != m.Type.OID {
		return nil
	}
	return c
}

// distinctValues estimates how many values a column has.
func (o *optimizer) distinctValues(t *catalog.Table, column catalog.ColumnID, rows float64) float64 {
	if c := o.statistics[t.ID].Column(uint32(column)); c != nil {
		return math.Max(1, c.Distinct)
	}
	for _, ix := range plan.ReadableIndexes(t) {
		if ix.Unique && len(ix.Columns) == 1 && ix.Columns[0].Column == column {
			return math.Max(1, rows)
		}
	}
	return math.Max(1, math.Min(rows, math.Max(defaultDistinct, rows/10)))
}

// distinctOf estimates the distinct values of a plan's column by the table it
// comes from, 0 if it comes from none.
func (o *optimizer) distinctOf(id plan.ColumnID) float64 {
	o.Poll()
	m := o.Metadata[id-1]
	if t := o.logical.Tables[m.Table]; t != nil {
		return o.distinctValues(t, m.Attribute, o.tableRows(t))
	}
	return 0
}

// distinctTogether estimates how many combinations of values some columns of a table
// have; exact: it is known, not guessed as if they had nothing to do with each other.
func (o *optimizer) distinctTogether(t *catalog.Table, columns []catalog.ColumnID) (distinct float64, exact bool) {
	rows := o.tableRows(t)
	for _, ix := range plan.ReadableIndexes(t) {
		if ix.Unique &&
			!slices.ContainsFunc(ix.Columns, func(k catalog.IndexColumn) bool {
				return !slices.Contains(columns, k.Column)
			}) {
			return math.Max(1, rows), true
		}
	}
	ids := make([]uint32, len(columns))
	distinct = 1
	for i, id := range columns {
		ids[i] = uint32(id)
		distinct *= o.distinctValues(t, id, rows)
	}
	slices.Sort(ids)
	if g := o.statistics[t.ID].Group(slices.Compact(ids)); g != nil {
		return math.Max(1, g.Distinct), true
	}
	return math.Max(1, math.Min(distinct, rows)), len(ids) < 2
}

// restriction is what conditions say together about one column.
type restriction struct {
	column plan.ColumnID
	// equal are the values that it may have, where only some are named: listed.
	equal     []plan.Scalar
	listed    bool
	null      bool
	low, high []*plan.Bound
	prefix    bool // the bounds are those of LIKE
}

// restrict reads a condition as a restriction; nil if it is none or says more.
func (o *optimizer) restrict(c plan.Scalar) *restriction {
	o.Poll()
	own := plan.ColumnSet{}
	used := plan.ColumnsOf(c)
	for _, id := range used.IDs() {
		if o.Metadata[id-1].Table != 0 {
			own.Add(id)
		}
	}
	if own.Empty() {
		return nil
	}
	k := o.constrain(c, own)
	if k == nil || isPattern(c) && !isPrefix(c) {
		return nil
	}
	r := &restriction{
		column: k.column, equal: k.equal, null: k.null, prefix: isPattern(c),
		listed: k.low == nil && k.high == nil && !k.null,
	}
	if k.low != nil {
		r.low = []*plan.Bound{k.low}
	}
	if k.high != nil {
		r.high = []*plan.Bound{k.high}
	}
	return r
}

func isPattern(c plan.Scalar) bool {
	call, ok := c.(*plan.Call)
	return ok && call.Function.Name == "~~"
}

// isPrefix: the condition is LIKE 'abc%', or LIKE without a wildcard.
func isPrefix(c plan.Scalar) bool {
	k, ok := c.(*plan.Call).Arguments[1].(*plan.Constant)
	return ok && !strings.ContainsAny(strings.TrimSuffix(k.Value.S, "%"), `%_\`)
}

// selectivity estimates the share of rows that meet all conditions.
func (o *optimizer) selectivity(conditions []plan.Scalar) float64 {
	share := 1.0
	var restrictions []*restriction
	var pairs [][2]plan.ColumnID
	for _, c := range conditions {
		for _, c := range plan.Conjuncts(c, nil) {
			if a, b, ok := o.columnPair(c); ok {
				pairs = append(pairs, [2]plan.ColumnID{a, b})
			} else if r := o.restrict(c); r != nil {
				restrictions = addRestriction(restrictions, r)
			} else {
				share *= o.share(c)
			}
		}
	}
	return share * o.restrictedShare(restrictions) * o.pairShare(pairs)
}

// addRestriction puts what is said about one column together.
func addRestriction(list []*restriction, r *restriction) []*restriction {
	for _, known := range list {
		if known.column != r.column {
			continue
		}
		if r.listed && (!known.listed || len(r.equal) < len(known.equal)) {
			known.equal, known.listed = r.equal, true
		}
		known.null = known.null || r.null
		known.low, known.high = append(known.low, r.low...), append(known.high, r.high...)
		return list
	}
	return append(list, r)
}

// restrictedShare estimates the share of rows that meet restrictions of different
// columns. Where columns depend on each other, fewer combinations of values share the
// rows than if they didn't.
func (o *optimizer) restrictedShare(list []*restriction) float64 {
	o.noteVariance(list)
	share, list := o.commonShare(list)
	least := 1.0
	listed := map[catalog.ID][]catalog.ColumnID{}
	for _, r := range list {
		one := o.columnShare(r)
		share *= one
		if m := &o.Metadata[r.column-1]; r.listed && m.Table != 0 {
			listed[m.Table] = append(listed[m.Table], m.Attribute)
			least = math.Min(least, one)
		}
	}
	for id, columns := range listed {
		if t := o.logical.Tables[id]; t != nil && len(columns) > 1 {
			share = math.Min(share*o.dependence(t, columns), math.Max(share, least))
		}
	}
	return share
}

// commonShare estimates restrictions of columns whose frequent combinations of values are
// known. It returns the others.
func (o *optimizer) commonShare(list []*restriction) (share float64, rest []*restriction) {
	if len(list) < 2 {
		return 1, list
	}
	m := &o.Metadata[list[0].column-1]
	s := o.statistics[m.Table]
	if s == nil {
		return 1, list
	}
	for _, g := range s.Groups {
		if len(g.Common) == 0 {
			continue
		}
		covered := func(r *restriction) bool {
			m := &o.Metadata[r.column-1]
			return o.statistics[m.Table] == s && slices.Contains(g.Columns, uint32(m.Attribute)) &&
				o.known(r.column) != nil && o.isForeseen(r)
		}
		rest := slices.DeleteFunc(slices.Clone(list), covered)
		if len(list)-len(rest) > 1 {
			return o.combinedShare(g, slices.DeleteFunc(slices.Clone(list), func(r *restriction) bool {
				return !covered(r)
			})), rest
		}
	}
	return 1, list
}

// isForeseen reports whether all that a restriction says can be told now.
func (o *optimizer) isForeseen(r *restriction) bool {
	unknown := func(s plan.Scalar) bool {
		_, ok := o.foreseen(s)
		return !ok
	}
	bound := func(b *plan.Bound) bool { return unknown(b.Value) }
	return !slices.ContainsFunc(r.equal, unknown) && !slices.ContainsFunc(r.low, bound) &&
		!slices.ContainsFunc(r.high, bound)
}

// combinedShare adds up the frequent combinations that meet restrictions. What the columns
// by themselves would have these be is taken from their estimate for the rest.
func (o *optimizer) combinedShare(g *statistics.Group, list []*restriction) float64 {
	apart := 1.0
	for _, r := range list {
		apart *= o.columnShare(r)
	}
	met, metApart, common := 0.0, 0.0, 0.0
	for i, values := range g.Common {
		common += g.Shares[i]
		meets, product := true, 1.0
		for _, r := range list {
			known := o.known(r.column)
			v := values[slices.Index(g.Columns, known.ID)]
			meets = meets && o.admits(r, known.Type, v)
			if !v.Null {
				product *= known.Equal(v)
			}
		}
		if meets {
			met += g.Shares[i]
			metApart += product
		}
	}
	return math.Min(1, met+math.Min(math.Max(0, apart-metApart), math.Max(0, 1-common)))
}

// admits reports whether a value meets a restriction, all of which is foreseen.
func (o *optimizer) admits(r *restriction, t *types.T, v types.Datum) bool {
	if v.Null || r.null {
		return v.Null && r.null
	}
	compare := func(s plan.Scalar) (int, bool) {
		k, ok := o.foreseen(s)
		if !ok || k.Value.Null || !sameOrder(k.T, t) {
			return 0, false
		}
		return types.Compare(t, v, k.Value), true
	}
	if r.listed &&
		!slices.ContainsFunc(r.equal, func(s plan.Scalar) bool { d, ok := compare(s); return ok && d == 0 }) {
		return false
	}
	for _, b := range r.low {
		if d, ok := compare(b.Value); !ok || d < 0 || d == 0 && !b.Inclusive {
			return false
		}
	}
	for _, b := range r.high {
		if d, ok := compare(b.Value); !ok || d > 0 || d == 0 && !b.Inclusive {
			return false
		}
	}
	return true
}

// worthPlanning is from how many rows on that some values of parameters may find a plan is
// made for the values.
const worthPlanning = 1000

// noteVariance notes it where restrictions keep few rows or many, as the values of
// parameters may be.
func (o *optimizer) noteVariance(list []*restriction) {
	if o.varies || len(o.logical.Plan.Parameters) == 0 || len(o.options.Values) > 0 {
		return
	}
	open, most := false, math.Inf(1)
	for _, r := range list {
		known, t := o.known(r.column), o.logical.Tables[o.Metadata[r.column-1].Table]
		if known == nil || t == nil {
			continue
		}
		if math.IsInf(most, 1) {
			most = o.tableRows(t)
		}
		switch {
		case !r.hasParameter():
			most *= o.columnShare(r)
		case r.listed:
			share := known.EqualUnknown()
			if len(known.Shares) > 0 {
				share = known.Shares[0]
			}
			most *= math.Min(1, share*float64(len(r.equal)))
			open = true
		default:
			open = true
		}
	}
	o.varies = open && most > worthPlanning
}

// hasParameter reports whether values are those of parameters.
func (r *restriction) hasParameter() bool {
	has := func(s plan.Scalar) bool {
		return plan.AnyScalar(s, func(x plan.Scalar) bool {
			_, ok := x.(*plan.Parameter)
			return ok
		})
	}
	bound := func(b *plan.Bound) bool { return has(b.Value) }
	return slices.ContainsFunc(r.equal, has) || slices.ContainsFunc(r.low, bound) || slices.ContainsFunc(r.high, bound)
}

// dependence returns by how much combinations of values of some columns are more
// frequent than if the columns were independent.
func (o *optimizer) dependence(t *catalog.Table, columns []catalog.ColumnID) float64 {
	factor := 1.0
	for len(columns) > 1 {
		group := o.largestGroup(t, columns)
		if group == nil {
			break
		}
		together, _ := o.distinctTogether(t, group)
		apart := 1.0
		for _, id := range group {
			apart *= o.distinctValues(t, id, o.tableRows(t))
		}
		factor *= math.Max(1, apart/together)
		columns = slices.DeleteFunc(slices.Clone(columns), func(id catalog.ColumnID) bool {
			return slices.Contains(group, id)
		})
	}
	return factor
}

// largestGroup returns the most of some columns whose combinations were counted.
func (o *optimizer) largestGroup(t *catalog.Table, columns []catalog.ColumnID) []catalog.ColumnID {
	var best []catalog.ColumnID
	consider := func(ids []catalog.ColumnID) {
		if len(ids) > max(1, len(best)) &&
			!slices.ContainsFunc(ids, func(id catalog.ColumnID) bool { return !slices.Contains(columns, id) }) {
			best = ids
		}
	}
	for _, ix := range plan.ReadableIndexes(t) {
		if ix.Unique {
			ids := make([]catalog.ColumnID, len(ix.Columns))
			for i, k := range ix.Columns {
				ids[i] = k.Column
			}
			consider(ids)
		}
	}
	if s := o.statistics[t.ID]; s != nil {
		for _, g := range s.Groups {
			ids := make([]catalog.ColumnID, len(g.Columns))
			for i, id := range g.Columns {
				ids[i] = catalog.ColumnID(id)
			}
			consider(ids)
		}
	}
	return best
}

// columnShare estimates the share of rows that meet one column's restriction.
func (o *optimizer) columnShare(r *restriction) float64 {
	known := o.known(r.column)
	switch {
	case r.null && known != nil:
		return known.NullShare
	case r.null:
		return nullShare
	case !r.listed && r.prefix:
		return math.Max(leastPrefix, o.rangeShare(known, r.low, r.high))
	case !r.listed:
		return o.rangeShare(known, r.low, r.high)
	}
	share, values := 0.0, r.equal[:min(len(r.equal), maxEstimated)]
	for _, v := range values {
		share += o.valueShare(r.column, known, v)
	}
	if len(r.equal) > len(values) {
		share *= float64(len(r.equal)) / float64(len(values))
	}
	if known == nil && len(r.equal) > 1 {
		return math.Min(0.8, share)
	}
	return math.Min(1, share)
}

// valueShare estimates the share of rows in which a column has a value.
func (o *optimizer) valueShare(id plan.ColumnID, known *statistics.Column, value plan.Scalar) float64 {
	if known == nil {
		return 1 / math.Max(defaultDistinct, o.distinctOf(id))
	}
	if k, ok := o.foreseen(value); ok {
		if k.Value.Null {
			return 0
		}
		if sameOrder(k.T, known.Type) {
			return known.Equal(k.Value)
		}
	}
	return known.EqualUnknown()
}

// rangeShare estimates the share of rows whose value lies between bounds.
func (o *optimizer) rangeShare(known *statistics.Column, low, high []*plan.Bound) float64 {
	if known == nil {
		switch {
		case len(low) > 0 && len(high) > 0:
			return rangeBoth
		default:
			return rangeOne
		}
	}
	from, to, unknown := 0.0, 1-known.NullShare, 0
	for _, b := range low {
		if k, ok := o.foreseen(b.Value); ok && !k.Value.Null && sameOrder(k.T, known.Type) {
			from = math.Max(from, known.Below(k.Value, !b.Inclusive))
		} else {
			unknown++
		}
	}
	for _, b := range high {
		if k, ok := o.foreseen(b.Value); ok && !k.Value.Null && sameOrder(k.T, known.Type) {
			to = math.Min(to, known.Below(k.Value, b.Inclusive))
		} else {
			unknown++
		}
	}
	share := to - from
	switch {
	case unknown == 1:
		share *= rangeOne
	case unknown > 1:
		share *= rangeBoth
	}
	// A histogram can't tell nothing from little.
	return math.Max(share, known.EqualUnknown()/2)
}

// share estimates the share of rows that meet a condition that restricts no column by
// itself.
func (o *optimizer) share(c plan.Scalar) float64 {
	o.Poll()
	switch x := c.(type) {
	case *plan.And:
		return o.selectivity(x.Arguments)
	case *plan.Or:
		none := 1.0
		for _, a := range x.Arguments {
			none *= 1 - o.selectivity([]plan.Scalar{a})
		}
		if left, ok := o.impliedShares[x]; ok {
			return math.Min(1, (1-none)/left)
		}
		return 1 - none
	case *plan.Not:
		return math.Max(0.05, 1-o.selectivity([]plan.Scalar{x.Argument}))
	case *plan.IsNull:
		return o.notNullShare(x)
	case *plan.InList:
		if x.Negated {
			return math.Max(0, 1-o.selectivity([]plan.Scalar{
				&plan.InList{Left: x.Left, Items: x.Items, Equal: x.Equal},
			}))
		}
	case *plan.Constant:
		if plan.IsTrue(x) {
			return 1
		}
		return 0
	case *plan.Subquery:
		return 0.5
	}
	if share, ok := o.triedShare(c); ok {
		return share
	}
	switch x := c.(type) {
	case *plan.Call:
		return o.callShare(x)
	case *plan.InList:
		return math.Min(0.8, float64(len(x.Items))/defaultDistinct)
	case *plan.AnyAll:
		if v, ok := x.Left.(*plan.Variable); ok && !x.All && x.Operator.Name == "=" && o.known(v.ID) != nil {
			return math.Min(0.5, 10*o.known(v.ID).EqualUnknown())
		}
		return pattern
	}
	return otherwise
}

// callShare is for calls of which nothing is known but their names.
func (o *optimizer) callShare(x *plan.Call) float64 {
	if len(x.Arguments) != 2 {
		return otherwise
	}
	switch x.Function.Name {
	case "=":
		share := 1 / defaultDistinct
		for _, a := range x.Arguments {
			if id := o.tableColumn(a); id != 0 {
				share = math.Min(share, 1/o.distinctOf(id))
			}
		}
		return share
	case "<", "<=", ">", ">=":
		return rangeOne
	case "<>":
		return 0.9
	case "~~", "~~*", "~":
		return pattern
	}
	return otherwise
}

func (o *optimizer) notNullShare(x *plan.IsNull) float64 {
	null := nullShare
	if v, ok := x.Argument.(*plan.Variable); ok {
		if known := o.known(v.ID); known != nil {
			null = known.NullShare
		}
	}
	if x.Negated {
		return 1 - null
	}
	return null
}

// spanRows estimates how many entries of an index lie in spans.
func (o *optimizer) spanRows(scan *plan.Scan, ix *catalog.Index, spans []plan.Span, tableRows float64) float64 {
	total := 0.0
	looked := spans[:min(len(spans), maxEstimated)]
	for i := range looked {
		s := &looked[i]
		if ix.Unique && len(s.Equal) >= len(ix.Columns) && s.NullEqual == nil {
			total++
			continue
		}
		var restrictions []*restriction
		share := 1.0 // by what only the index has: expressions
		for n, v := range s.Equal {
			id := plan.FindColumn(scan.Columns, ix.Columns[n].Column)
			if id == 0 {
				share /= defaultDistinct
				continue
			}
			r := &restriction{column: id, equal: []plan.Scalar{v}, listed: true}
			if s.NullEqual != nil && s.NullEqual[n] {
				r.null, r.listed = true, false
			}
			restrictions = append(restrictions, r)
		}
		if s.Low != nil || s.High != nil {
			r := &restriction{column: plan.FindColumn(scan.Columns, ix.Columns[len(s.Equal)].Column)}
			if s.Low != nil {
				r.low = []*plan.Bound{s.Low}
			}
			if s.High != nil {
				r.high = []*plan.Bound{s.High}
			}
			if r.column == 0 {
				share *= o.rangeShare(nil, r.low, r.high)
			} else {
				restrictions = append(restrictions, r)
			}
		}
		total += math.Max(1, tableRows*share*o.restrictedShare(restrictions))
	}
	if len(spans) > len(looked) {
		total *= float64(len(spans)) / float64(len(looked))
	}
	return math.Min(total, math.Max(1, tableRows))
}
