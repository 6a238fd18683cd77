package opt

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/statistics"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// columnPair recognizes an equality of two table columns, ignoring casts.
func (o *optimizer) columnPair(c plan.Scalar) (a, b plan.ColumnID, ok bool) {
	call, ok := c.(*plan.Call)
	if !ok || !call.Function.IsEquality() {
		return 0, 0, false
	}
	a, b = o.tableColumn(call.Arguments[0]), o.tableColumn(call.Arguments[1])
	return a, b, a != 0 && b != 0
}

// tableColumn returns the table column that s refers to, ignoring a cast that keeps its values distinct, or 0 if s is
// anything else.
func (o *optimizer) tableColumn(s plan.Scalar) plan.ColumnID {
	if c, ok := s.(*plan.Cast); ok && !mergesValues(c.Input.Type(), c.Cast.To) {
		s = c.Input
	}
	if v, ok := s.(*plan.Variable); ok && o.logical.Tables[o.Metadata[v.ID-1].Table] != nil {
		return v.ID
	}
	return 0
}

// mergesValues reports whether a cast usually gives many values the same result, as that of a timestamp to a date does.
func mergesValues(from, to *types.T) bool {
	isTimestamp := from.OID == types.TimestampOID || from.OID == types.TimestampTZOID
	return to.OID == types.BooleanOID || (isTimestamp && to.OID == types.DateOID)
}

// equijoinSelectivity estimates the fraction of the cross product in which each pair of columns is equal.
func (o *optimizer) equijoinSelectivity(pairs [][2]plan.ColumnID) float64 {
	o.Poll()
	selectivity := 1.0
	for len(pairs) > 0 {
		// Equalities between the same two tables are estimated together, because they may form a composite key.
		tables := o.tablesOf(pairs[0])
		var rest, same [][2]plan.ColumnID
		for _, p := range pairs {
			if now := o.tablesOf(p); now == tables {
				same = append(same, p)
			} else if now[0] == tables[1] && now[1] == tables[0] {
				same = append(same, [2]plan.ColumnID{p[1], p[0]})
			} else {
				rest = append(rest, p)
			}
		}
		pairs = rest
		independent := 1.0
		for _, p := range same {
			independent *= o.pairSelectivity(p[0], p[1])
		}
		if len(same) > 1 {
			independent = math.Max(independent, o.compositeKeySelectivity(tables, same))
		}
		selectivity *= independent
	}
	return selectivity
}

func (o *optimizer) tablesOf(p [2]plan.ColumnID) [2]catalog.ID {
	return [2]catalog.ID{o.Metadata[p[0]-1].Table, o.Metadata[p[1]-1].Table}
}

// pairSelectivity is equijoinSelectivity for one pair of columns.
func (o *optimizer) pairSelectivity(a, b plan.ColumnID) float64 {
	ka, kb := o.columnStatistics(a, equateValues), o.columnStatistics(b, equateValues)
	if ka != nil && kb != nil && sameOrder(ka.Type, kb.Type) {
		pair := [2]*statistics.Column{ka, kb}
		if _, isKnown := o.equalPairs[pair]; !isKnown {
			if o.equalPairs == nil {
				o.equalPairs = map[[2]*statistics.Column]float64{}
			}
			o.equalPairs[pair] = statistics.EqualPairs(ka, kb)
		}
		return o.equalPairs[pair]
	}
	return 1 / math.Max(defaultDistinct, math.Max(o.distinctOf(a), o.distinctOf(b)))
}

// compositeKeySelectivity estimates several equalities between two tables from the number of distinct combinations on
// each side. It returns 0 if that number is known for neither side.
func (o *optimizer) compositeKeySelectivity(tables [2]catalog.ID, pairs [][2]plan.ColumnID) float64 {
	most := 0.0
	for side, id := range tables {
		columns := make([]catalog.ColumnID, len(pairs))
		for i, p := range pairs {
			columns[i] = o.Metadata[p[side]-1].Attribute
		}
		if distinct, exact := o.distinctTogether(o.logical.Tables[id], columns); exact {
			most = math.Max(most, distinct)
		}
	}
	if most == 0 {
		return 0
	}
	return 1 / most
}

// joinRows estimates the number of rows that a join yields.
func (o *optimizer) joinRows(kind plan.JoinKind, left, right plan.Node, on []plan.Scalar) float64 {
	o.Poll()
	l, r := math.Max(left.Estimated().Rows, 0), math.Max(right.Estimated().Rows, 0)
	switch kind {
	case plan.Semi:
		return l * o.semiJoinSelectivity(left, right, on)
	case plan.Anti:
		return l * math.Max(minUnmatchedShare, 1-o.semiJoinSelectivity(left, right, on))
	}
	rows := l * r * o.selectivity(on)
	switch kind {
	case plan.Left:
		rows = math.Max(rows, l)
	case plan.Right:
		rows = math.Max(rows, r)
	case plan.Full:
		rows = math.Max(rows, l+r)
	}
	return rows
}

// selectivityAfter estimates the selectivity of the conditions on the result of a join. After a left join, IS NULL of a
// right column also accepts the rows without a match.
func (o *optimizer) selectivityAfter(p *joinPair) float64 {
	tests, others := plan.Partition(p.after, func(c plan.Scalar) bool {
		test, ok := c.(*plan.IsNull)
		return ok && !test.Negated && p.kind == plan.Left && plan.ColumnsOf(c).SubsetOf(p.right.columns())
	})
	if len(tests) == 0 {
		return o.selectivity(others)
	}
	matched := o.semiJoinSelectivity(p.left, p.right, p.on)
	return o.selectivity(others) * math.Max(minUnmatchedShare, 1-matched*(1-o.selectivity(tests)))
}

// minUnmatchedShare is the least share of rows that are expected to lack a match, if a query asks for those.
const minUnmatchedShare = 0.01

// semiJoinSelectivity estimates the fraction of left rows that have a match on the right.
func (o *optimizer) semiJoinSelectivity(left, right plan.Node, on []plan.Scalar) float64 {
	r := right.Estimated().Rows
	outer := plan.ColumnSetOf(left.Output()...)
	for _, e := range o.expressions {
		if plan.ColumnsOf(e.value).Intersects(outer) {
			outer.Add(e.column)
		}
	}
	selectivity, rest := 1.0, []plan.Scalar(nil)
	for _, c := range on {
		a, b, ok := o.columnPair(o.withAnalyzedColumns(c))
		if ok && !outer.Has(a) {
			a, b = b, a
		}
		if !ok || !outer.Has(a) || outer.Has(b) {
			rest = append(rest, c)
			continue
		}
		distinct := o.distinctAmong([]plan.ColumnID{b}, right, r)
		if ka, kb := o.columnStatistics(a, equateValues), o.columnStatistics(b, equateValues); ka != nil && kb != nil &&
			sameOrder(ka.Type, kb.Type) {
			selectivity = math.Min(selectivity, statistics.MatchedShare(ka, kb, distinct))
		} else {
			selectivity = math.Min(selectivity, distinct/math.Max(1, math.Max(o.distinctOf(a), o.distinctOf(b))))
		}
	}
	if len(rest) == len(on) {
		// Without statistics for both sides, each of the r right rows is an independent chance of a match.
		least := 0.1
		if slices.ContainsFunc(on, func(c plan.Scalar) bool { return o.equatesColumnOf(c, outer) }) {
			least = 0
		}
		return math.Min(0.9, math.Max(least, r*o.selectivity(on)))
	}
	return math.Min(1, selectivity*math.Max(0.1, math.Sqrt(o.selectivity(rest))))
}

// equatesColumnOf reports whether c is an equality with a table column that is in a set.
func (o *optimizer) equatesColumnOf(c plan.Scalar, set plan.ColumnSet) bool {
	call, ok := c.(*plan.Call)
	return ok && call.Function.IsEquality() && slices.ContainsFunc(call.Arguments, func(s plan.Scalar) bool {
		return o.tableColumn(s) != 0 && set.Has(o.tableColumn(s))
	})
}

// distinctAmong estimates the number of distinct combinations of columns among the given number of rows from input.
func (o *optimizer) distinctAmong(columns []plan.ColumnID, input plan.Node, rows float64) float64 {
	tables := map[catalog.ID][]catalog.ColumnID{}
	total := 1.0
	var add func(id plan.ColumnID)
	add = func(id plan.ColumnID) {
		if t := o.Metadata[id-1].Table; o.logical.Tables[t] != nil {
			if !slices.Contains(tables[t], o.Metadata[id-1].Attribute) {
				tables[t] = append(tables[t], o.Metadata[id-1].Attribute)
			}
			return
		}
		value := definitionOf(input, id)
		if value == nil {
			total *= defaultDistinct
			return
		}
		value = o.withAnalyzedColumns(value)
		used := plan.ColumnsOf(value)
		if n, ok := o.sampledDistinct(value, used.IDs()); ok {
			total *= n
			return
		}
		for _, id := range used.IDs() {
			add(id)
		}
	}
	for _, id := range columns {
		add(id)
	}
	for id, list := range tables {
		t := o.logical.Tables[id]
		distinct, _ := o.distinctTogether(t, list)
		total *= math.Max(1, statistics.DistinctAmong(distinct, o.tableRows(t), rows))
	}
	return math.Max(1, math.Min(total, rows))
}

// definitionOf returns the expression by which a projection in the tree n computes a column, or nil if none does.
func definitionOf(n plan.Node, id plan.ColumnID) plan.Scalar {
	if p, ok := n.(*plan.Project); ok {
		for _, i := range p.Items {
			if i.ID == id {
				return i.Value
			}
		}
	}
	for _, in := range n.Inputs() {
		if s := definitionOf(in, id); s != nil {
			return s
		}
	}
	return nil
}

// sampledDistinct estimates the number of distinct values of an expression over one column, such as extract(year FROM
// day). It evaluates the expression for the column's most common values and histogram bounds, and counts the different
// results. It returns false if there are more than half as many results as inputs, because the sample then says little
// about the total.
func (o *optimizer) sampledDistinct(s plan.Scalar, columns []plan.ColumnID) (float64, bool) {
	if _, plain := s.(*plan.Variable); plain || len(columns) != 1 || plan.HasSubquery(s) || plan.IsVolatile(s) {
		return 0, len(columns) == 0
	}
	known := o.columnStatistics(columns[0], useBy(s))
	if known == nil {
		return 0, false
	}
	seen := map[uint64]bool{}
	tried := slices.Concat(known.Common, known.Bounds)
	for _, v := range tried {
		k, ok := o.withValue(s, columns[0], known.Type, v).(*plan.Constant)
		if !ok {
			return 0, false
		}
		seen[types.HashTo(0, k.T, k.Value)] = true
	}
	return float64(len(seen)), len(tried) > 0 && len(seen) <= len(tried)/2
}
