package opt

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/statistics"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// The default selectivities and sizes, for use when there are no statistics.
const (
	oneBoundSelectivity  = 1.0 / 3
	twoBoundsSelectivity = 0.05
	// narrowSelectivity applies to two bounds that are known only during execution, as in PostgreSQL.
	narrowSelectivity  = 0.005
	defaultSelectivity = 1.0 / 3
	patternSelectivity = 0.1
	nullSelectivity    = 0.01
	// minPrefixSelectivity is the lower bound for LIKE 'abc%'. Values tend to cluster under the prefixes that users
	// search for, which a histogram is too coarse to show.
	minPrefixSelectivity = 1e-4
	// defaultRows is the assumed row count of a table without statistics.
	defaultRows = 1000.0
	// defaultDistinct is the assumed number of distinct values in a column without statistics.
	defaultDistinct = 100.0
	// maxEstimated is the maximum number of list values or index spans that are estimated individually. The estimate
	// for the rest is extrapolated.
	maxEstimated = 200
)

// readStatistics loads the statistics of the tables that the statement reads.
func (o *optimizer) readStatistics() error {
	o.statistics = make(map[catalog.ID]*statistics.Table, len(o.logical.Tables))
	for id, t := range o.logical.Tables {
		s, err := o.statisticsOf(t)
		if err != nil {
			return err
		}
		if s != nil && (t.Hierarchy == nil || (t.IsPartitioned() && s.Rows > 0)) { // A parent's own rows say little.
			o.statistics[id] = s
		}
	}
	return nil
}

// statisticsOf returns the statistics of a table, or nil. A table that is small now may have been large at an earlier
// time, which is often the reason for reading it, so later statistics must not make a full scan look cheap.
func (o *optimizer) statisticsOf(t *catalog.Table) (*statistics.Table, error) {
	s, err := o.options.Resolver.Statistics(o.Context(), t)
	if err != nil || t.Past == nil {
		return s, err
	}
	areOldEnough := s != nil && s.At != 0 && s.At <= t.Past.At.WallTime
	if areOldEnough || (s != nil && s.Rows >= pastRows) {
		return s, nil
	}
	return &statistics.Table{Rows: pastRows}, nil
}

// pastRows is the assumed size of a table at a time for which there are no statistics.
const pastRows = 100_000

func (o *optimizer) tableRows(t *catalog.Table) float64 {
	if t.Hierarchy != nil {
		return o.hierarchySize(t)
	}
	if s := o.statistics[t.ID]; s != nil && s.Rows > 0 {
		return s.Rows
	}
	return defaultRows // A table that was empty when it was analyzed has probably been filled since.
}

// distinctValues estimates the number of distinct values in a column of a table that has the given number of rows.
func (o *optimizer) distinctValues(t *catalog.Table, column catalog.ColumnID, rows float64) float64 {
	if column == catalog.TIDColumn {
		return math.Max(1, rows)
	}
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

// distinctOf estimates the number of distinct values in the table column behind a plan column. It returns 0 if the
// column does not come from a table.
func (o *optimizer) distinctOf(id plan.ColumnID) float64 {
	o.Poll()
	m := o.Metadata[id-1]
	if t := o.logical.Tables[m.Table]; t != nil {
		return o.distinctValues(t, m.Attribute, o.tableRows(t))
	}
	return 0
}

// distinctTogether estimates the number of distinct combinations of values in columns of a table. exact is false if it
// had to assume that the columns are independent.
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

// restriction is the combination of all constraints on one column, for estimating their selectivity.
type restriction struct {
	column plan.ColumnID
	// If listed is set, the column must have one of the values in equal.
	equal     []plan.Scalar
	listed    bool
	null      bool
	low, high []*plan.Bound
	prefix    bool // the bounds come from a LIKE prefix
}

// restrict converts a condition to a restriction. It returns nil if a restriction cannot express the condition.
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
	if k == nil || (isPattern(c) && !isPrefix(c)) {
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

// selectivity estimates the fraction of rows that satisfy all conditions.
func (o *optimizer) selectivity(conditions []plan.Scalar) float64 {
	selectivity := 1.0
	var restrictions []*restriction
	var pairs [][2]plan.ColumnID
	for _, c := range conditions {
		for _, c := range plan.Conjuncts(o.withAnalyzedColumns(c), nil) {
			if a, b, ok := o.columnPair(c); ok {
				pairs = append(pairs, [2]plan.ColumnID{a, b})
			} else if r := o.restrict(c); r != nil {
				restrictions = addRestriction(restrictions, r)
			} else {
				selectivity *= o.conditionSelectivity(c)
			}
		}
	}
	for _, r := range restrictions {
		o.assumeRestriction(r)
	}
	return selectivity * o.restrictionsSelectivity(restrictions) * o.equijoinSelectivity(pairs)
}

// addRestriction adds r to list, merging it with any earlier restriction of the same column.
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

// restrictionsSelectivity estimates the combined selectivity of restrictions on different columns. It multiplies their
// selectivities and then corrects for correlation. For example, city = … AND zip = … matches more rows than the product
// suggests, because the two columns have far fewer combinations of values than independent columns would.
func (o *optimizer) restrictionsSelectivity(list []*restriction) float64 {
	selectivity, list := o.multiColumnSelectivity(list)
	least := 1.0
	listed := map[catalog.ID][]catalog.ColumnID{}
	for _, r := range list {
		one := o.columnSelectivity(r)
		selectivity *= one
		if m := &o.Metadata[r.column-1]; r.listed && m.Table != 0 {
			listed[m.Table] = append(listed[m.Table], m.Attribute)
			least = math.Min(least, one)
		}
	}
	for id, columns := range listed {
		if t := o.logical.Tables[id]; t != nil && len(columns) > 1 {
			selectivity = math.Min(selectivity*o.dependence(t, columns), math.Max(selectivity, least))
		}
	}
	return selectivity
}

// multiColumnSelectivity estimates the restrictions that a multi-column list of most common values (MCVs) covers. It
// returns the other restrictions in rest.
func (o *optimizer) multiColumnSelectivity(list []*restriction) (selectivity float64, rest []*restriction) {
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
			at := slices.Index(g.Columns, uint32(m.Attribute))
			return o.statistics[m.Table] == s && at >= 0 && g.Types[at].OID == m.Type.OID &&
				r.use() <= o.allowedUse(r.column) && o.columnStatistics(r.column, r.use()) != nil && o.isPredictable(r)
		}
		rest := slices.DeleteFunc(slices.Clone(list), covered)
		if len(list)-len(rest) > 1 {
			return o.combinationsSelectivity(g, slices.DeleteFunc(slices.Clone(list), func(r *restriction) bool {
				return !covered(r)
			})), rest
		}
	}
	return 1, list
}

// isPredictable reports whether all values in a restriction can be predicted during planning.
func (o *optimizer) isPredictable(r *restriction) bool {
	unknown := func(s plan.Scalar) bool {
		_, ok := o.predictedValue(s)
		return !ok
	}
	bound := func(b *plan.Bound) bool { return unknown(b.Value) }
	return !slices.ContainsFunc(r.equal, unknown) && !slices.ContainsFunc(r.low, bound) &&
		!slices.ContainsFunc(r.high, bound)
}

// combinationsSelectivity estimates the selectivity of restrictions on several columns from g, their multi-column list
// of most common values (MCVs). It adds up the frequencies of the MCVs that satisfy the restrictions. For the rows
// outside the list, it adds the estimate that assumes independent columns, minus what that same assumption predicts for
// the matching MCVs, so that they are not counted twice.
func (o *optimizer) combinationsSelectivity(g *statistics.Group, list []*restriction) float64 {
	independent := 1.0
	for _, r := range list {
		independent *= o.columnSelectivity(r)
	}
	met, metApart, common := 0.0, 0.0, 0.0
	for i, values := range g.Common {
		common += g.Shares[i]
		meets, product := true, 1.0
		for _, r := range list {
			known := o.columnStatistics(r.column, r.use())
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
	return math.Min(1, met+math.Min(math.Max(0, independent-metApart), math.Max(0, 1-common)))
}

// admits reports whether the column value v, of type t, satisfies the restriction r. All values in r must be known
// during planning (see isPredictable).
func (o *optimizer) admits(r *restriction, t *types.T, v types.Datum) bool {
	if v.Null || r.null {
		return v.Null && r.null
	}
	compare := func(s plan.Scalar) (int, bool) {
		k, ok := o.predictedValue(s)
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
		if d, ok := compare(b.Value); !ok || d < 0 || (d == 0 && !b.Inclusive) {
			return false
		}
	}
	for _, b := range r.high {
		if d, ok := compare(b.Value); !ok || d > 0 || (d == 0 && !b.Inclusive) {
			return false
		}
	}
	return true
}

// dependence returns the factor by which a combination of values in the columns is more frequent than it would be if
// the columns were independent.
func (o *optimizer) dependence(t *catalog.Table, columns []catalog.ColumnID) float64 {
	factor := 1.0
	for len(columns) > 1 {
		group := o.largestGroup(t, columns)
		if group == nil {
			break
		}
		together, _ := o.distinctTogether(t, group)
		independent := 1.0
		for _, id := range group {
			independent *= o.distinctValues(t, id, o.tableRows(t))
		}
		factor *= math.Max(1, independent/together)
		columns = slices.DeleteFunc(slices.Clone(columns), func(id catalog.ColumnID) bool {
			return slices.Contains(group, id)
		})
	}
	return factor
}

// largestGroup returns the largest subset of at least two columns whose number of distinct combinations is known from a
// unique index or from statistics. It returns nil if there is none.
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

// columnSelectivity estimates the selectivity of the restriction on one column.
func (o *optimizer) columnSelectivity(r *restriction) float64 {
	known := o.columnStatistics(r.column, r.use())
	switch {
	case r.null && known != nil:
		return known.NullShare
	case r.null:
		return nullSelectivity
	case known != nil && len(r.equal) == 1 && o.tableColumn(r.equal[0]) != 0:
		// The common values of a column tend to be those that the outer rows of a join look up most often.
		return math.Max(known.EqualUnknown(), o.pairSelectivity(r.column, o.tableColumn(r.equal[0])))
	case known != nil:
		operands := r.operands()
		return r.share(known, func(i int) (types.Datum, bool) {
			if k, ok := o.predictedValue(operands[i]); ok && (k.Value.Null || sameOrder(k.T, known.Type)) {
				return k.Value, true
			}
			return types.Datum{}, false
		})
	case r.listed:
		return math.Min(0.8, float64(len(r.equal))/math.Max(defaultDistinct, o.distinctOf(r.column)))
	case o.columnStatistics(r.column, countValues) != nil:
		// The histogram is withheld. Using an index for a wide range costs less than not using it for a narrow one.
		return narrowSelectivity
	}
	return r.defaultRangeShare()
}

// operands returns the values with which a restriction compares its column. Lower bounds precede upper bounds.
func (r *restriction) operands() []plan.Scalar {
	if r.listed {
		return r.equal
	}
	list := make([]plan.Scalar, 0, len(r.low)+len(r.high))
	for _, b := range slices.Concat(r.low, r.high) {
		list = append(list, b.Value)
	}
	return list
}

// share estimates the selectivity of a list or a range from the statistics of its column. value returns one of the
// first maxEstimated operands, or false if that is unknown.
func (r *restriction) share(known *statistics.Column, value func(operand int) (types.Datum, bool)) (share float64) {
	if !r.listed {
		return r.rangeShare(known, value)
	}
	estimated := min(len(r.equal), maxEstimated)
	for i := range estimated {
		if d, ok := value(i); !ok {
			share += known.EqualUnknown()
		} else if !d.Null {
			share += known.Equal(d)
		}
	}
	return math.Min(1, share*float64(len(r.equal))/float64(max(1, estimated)))
}

// defaultRangeShare is the selectivity of a range without statistics.
func (r *restriction) defaultRangeShare() float64 {
	if len(r.low) > 0 && len(r.high) > 0 {
		return twoBoundsSelectivity
	}
	return oneBoundSelectivity
}

func (r *restriction) rangeShare(known *statistics.Column, value func(operand int) (types.Datum, bool)) float64 {
	from, to, unknown := 0.0, 1-known.NullShare, 0
	for i := range min(len(r.low)+len(r.high), maxEstimated) {
		switch d, ok := value(i); {
		case !ok || d.Null:
			unknown++
		case i < len(r.low):
			from = math.Max(from, known.Below(d, !r.low[i].Inclusive))
		default:
			to = math.Min(to, known.Below(d, r.high[i-len(r.low)].Inclusive))
		}
	}
	share := to - from
	switch {
	case unknown == 1:
		share *= oneBoundSelectivity
	case unknown > 1 && len(r.low) > 0 && len(r.high) > 0:
		share *= narrowSelectivity
	case unknown > 1:
		share *= twoBoundsSelectivity
	}
	if r.prefix {
		share = math.Max(share, minPrefixSelectivity)
	}
	if len(known.Bounds) == 0 { // All values are known.
		return math.Max(0, share)
	}
	// Never estimate zero, because a histogram cannot distinguish an empty range from one with few rows.
	return math.Max(share, known.EqualUnknown()/2)
}

// conditionSelectivity estimates the selectivity of a condition that is not a restriction of one column.
func (o *optimizer) conditionSelectivity(c plan.Scalar) float64 {
	o.Poll()
	if plan.IsUnexpired(c) {
		// Expired rows are deleted soon. Statistics would mislead, because all sampled rows expire eventually.
		return 1
	}
	switch x := c.(type) {
	case *plan.And:
		return o.selectivity(x.Arguments)
	case *plan.Or:
		none := 1.0
		for _, a := range x.Arguments {
			none *= 1 - o.selectivity([]plan.Scalar{a})
		}
		if left, ok := o.derivedSelectivity[x]; ok {
			return math.Min(1, (1-none)/left)
		}
		return 1 - none
	case *plan.Not:
		return math.Max(0.05, 1-o.selectivity([]plan.Scalar{x.Argument}))
	case *plan.IsNull:
		return o.nullTestSelectivity(x)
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
	case *plan.AnyAll:
		if selectivity, ok := o.arraySelectivity(x); ok {
			return selectivity
		}
	}
	if selectivity, ok := o.sampledSelectivity(c); ok {
		return selectivity
	}
	switch x := c.(type) {
	case *plan.Call:
		return o.callSelectivity(x)
	case *plan.InList:
		return math.Min(0.8, float64(len(x.Items))/defaultDistinct)
	case *plan.AnyAll:
		if v, ok := x.Left.(*plan.Variable); ok && !x.All && x.Operator.IsEquality() {
			if known := o.columnStatistics(v.ID, countValues); known != nil {
				return math.Min(0.5, assumedArrayLength*known.EqualUnknown())
			}
		}
		return patternSelectivity
	}
	return defaultSelectivity
}

// callSelectivity guesses the selectivity of a call from the meaning of its function.
func (o *optimizer) callSelectivity(x *plan.Call) float64 {
	if x.Function.Meaning == types.SpatialOverlap {
		return overlapSelectivity
	}
	if len(x.Arguments) != 2 {
		return defaultSelectivity
	}
	switch x.Function.Compares {
	case types.Equal:
		if plan.IsConstant(x) { // It keeps all rows or none, and the plan matters only in the first case.
			return 1
		}
		selectivity := 1 / defaultDistinct
		for _, a := range x.Arguments {
			if id := o.tableColumn(a); id != 0 {
				selectivity = math.Min(selectivity, 1/o.distinctOf(id))
			}
		}
		return selectivity
	case types.Less, types.LessOrEqual, types.Greater, types.GreaterOrEqual:
		return oneBoundSelectivity
	case types.NotEqual:
		return 0.9
	}
	switch x.Function.Meaning {
	case types.LikeMatch, types.ILikeMatch, types.RegexpMatch, types.StartsWith:
		return patternSelectivity
	}
	return defaultSelectivity
}

func (o *optimizer) nullTestSelectivity(x *plan.IsNull) float64 {
	null := nullSelectivity
	if v, ok := x.Argument.(*plan.Variable); ok {
		if known := o.columnStatistics(v.ID, countValues); known != nil {
			null = known.NullShare
		}
	}
	if x.Negated {
		return 1 - null
	}
	return null
}

// spanRows estimates the number of index entries in spans.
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
		selectivity := 1.0 // The selectivity of the constraints on index expressions without statistics.
		for n, v := range s.Equal {
			id := o.keyColumn(scan, ix.Columns[n])
			if id == 0 {
				selectivity /= defaultDistinct
				continue
			}
			r := &restriction{column: id, equal: []plan.Scalar{v}, listed: true}
			if s.NullEqual != nil && s.NullEqual[n] {
				r.null, r.listed = true, false
			}
			restrictions = append(restrictions, r)
		}
		if s.Low != nil || s.High != nil {
			r := &restriction{column: o.keyColumn(scan, ix.Columns[len(s.Equal)])}
			if s.Low != nil {
				r.low = []*plan.Bound{s.Low}
			}
			if s.High != nil {
				r.high = []*plan.Bound{s.High}
			}
			if r.column == 0 {
				selectivity *= r.defaultRangeShare()
			} else {
				restrictions = append(restrictions, r)
			}
		}
		if s.NotNull {
			if id := o.keyColumn(scan, ix.Columns[len(s.Equal)]); id != 0 {
				selectivity *= o.nullTestSelectivity(&plan.IsNull{Argument: o.Variable(id), Negated: true})
			}
		}
		total += math.Max(1, tableRows*selectivity*o.restrictionsSelectivity(restrictions))
	}
	if len(spans) > len(looked) {
		total *= float64(len(spans)) / float64(len(looked))
	}
	return math.Min(total, math.Max(1, tableRows))
}
