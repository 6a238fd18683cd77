package statistics

import (
	"cmp"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// This file estimates the values of the rows that have been inserted since a table was analyzed. Most columns keep
// their distribution, but serial numbers and times of creation continue beyond the greatest value that was sampled.

const (
	// MinGrowth is the number of inserted rows below which the statistics are used as they are.
	MinGrowth = 100
	// growthRatio is the factor by which the inserted rows must have increased for new estimates to be worth new plans.
	growthRatio = 1.25
	// fewRows is the size below which an analysis says nothing about a table that has grown since.
	fewRows = 10
	// trendCorrelation is the correlation with the order of the rows from which a column is assumed to follow it.
	trendCorrelation = 0.8
	// possibleTrend is the share of the new rows that is assumed to lie above the maximum of a column that may be
	// increasing, although neither the order of the rows nor the clock shows that.
	possibleTrend = 0.1
	// recentShare is the smallest part of the sampled values, at one of their ends, whose density is extrapolated.
	recentShare = 0.1
)

// HasOutgrown reports whether estimates that allow for a number of inserted rows need to be made again for a larger
// one. Steps are fixed, so that a series of small increases is noticed too.
func HasOutgrown(before, now int64) bool {
	step := func(added int64) float64 {
		return math.Floor(math.Log(float64(max(added, 1))/MinGrowth) / math.Log(growthRatio))
	}
	return now >= MinGrowth && step(now) > step(before)
}

// growth describes a column's values in the rows that have been inserted since the analysis. It is zero for none.
type growth struct {
	// unseen is the share of all rows that is assumed for a value that the analysis has not found.
	unseen float64
	// above has the rows above the maximum. below has those below the minimum, with the signs of their values reversed.
	above, below trend
}

// trend is a set of new rows whose values are spread evenly from edge to edge + reach.
type trend struct {
	share       float64 // of the rows without NULL
	edge, reach float64
	// stray is the fraction of these rows that is assumed to exceed any value, because the reach is uncertain.
	stray float64
}

// exceeding returns the fraction of the trend's rows whose values are greater than x.
func (t *trend) exceeding(x float64) float64 {
	switch {
	case x < t.edge:
		return 1
	case x < t.edge+t.reach:
		return max(t.stray, 1-(x-t.edge)/t.reach)
	}
	return t.stray
}

// shareAt returns the share of the trend if it may include x, and otherwise 0.
func (t *trend) shareAt(x float64) float64 {
	if x > t.edge && x <= t.edge+math.Ceil(t.reach*growthRatio) {
		return t.share
	}
	return 0
}

// Grown returns the statistics of a table that now has the given number of rows, of which added have been inserted
// since the analysis. now is the time, in the unit of Table.At.
func (t *Table) Grown(rows float64, added, now int64) *Table {
	n := t.WithRows(rows)
	n.Added, n.unpacked = added, new(atomic.Pointer[unpackedTable])
	switch {
	case t.Rows < 1, t.Rows < fewRows && added >= MinGrowth:
		n.Columns, n.Groups = nil, nil
	case added >= MinGrowth:
		n.Columns = slices.Clone(n.Columns)
		for i, original := range t.Columns {
			c := *n.Columns[i]
			c.growth = original.extrapolate(t, float64(added), now)
			n.Columns[i] = &c
		}
	}
	return n
}

// extrapolate returns the growth of a column of t.
func (c *Column) extrapolate(t *Table, added float64, now int64) growth {
	// Where anything from one to all of the new rows is possible, the geometric mean is wrong by the smallest factor.
	stray, share := 1/math.Sqrt(added), added/(t.Rows+added)
	g := growth{unseen: share * stray}
	points := c.points()
	if len(points) < 2 {
		return g
	}
	continued := func(sign float64) (_ trend, recentWidth float64) {
		edge, width, within := recentValues(points, sign, max(recentShare, added/t.Rows))
		return trend{edge: edge, reach: width * added / (t.Rows * within), stray: stray}, width
	}
	var width float64
	g.below, _ = continued(-1)
	g.above, width = continued(1)
	up, down := 0.0, 0.0
	day := unitsPerDay(c.Type)
	switch correlation := c.correlationWithoutTies(); {
	case correlation >= trendCorrelation:
		up = 1
	case correlation <= -trendCorrelation:
		down = 1
	case day > 0, c.Type.Family == types.IntFamily && c.Distinct >= 0.9*t.Rows:
		up = possibleTrend
	}
	if day > 0 {
		clock := func(at int64) float64 { return float64(at/1000-datetime.EpochMicros) / microsPerDay * day }
		then, present := clock(t.At), clock(max(now, t.At))
		if g.above.edge <= then { // The column has no times in the future.
			g.above.reach = min(g.above.reach, present-g.above.edge)
		}
		if math.Abs(then-g.above.edge) <= max(day, width) { // The column follows the clock.
			up, g.above.reach = 1, max(g.above.reach, present-then)
		}
	}
	g.above.share, g.below.share = share*up/max(1, up+down), share*down/max(1, up+down)
	return g
}

const microsPerDay = float64(24 * time.Hour / time.Microsecond)

// unitsPerDay returns the difference between the numbers of two successive days, or 0 if t does not hold dates.
func unitsPerDay(t *types.T) float64 {
	switch t.OID {
	case types.DateOID:
		return 1
	case types.TimestampOID, types.TimestampTZOID:
		return microsPerDay
	}
	return 0
}

// numberOf maps a value to a number. It returns false if the distances between the type's values have no meaning.
func numberOf(t *types.T, v types.Datum) (float64, bool) {
	switch t.OID {
	case types.Int2OID, types.Int4OID, types.Int8OID, types.DateOID, types.TimestampOID, types.TimestampTZOID:
		return float64(v.I), true
	case types.Float4OID, types.Float8OID:
		return v.Float(), true
	case types.NumericOID:
		return decimalOf(v), true
	}
	return 0, false
}

// point is a sampled value as a number, and the share of the rows without NULL for which it stands.
type point struct{ at, share float64 }

// points returns the finite values of a column in ascending order. It returns nil unless they are numbers, of which at
// least two differ.
func (c *Column) points() (points []point) {
	add := func(v types.Datum, share float64) {
		x, ok := numberOf(c.Type, v)
		isInfinite := math.IsInf(x, 0) || math.IsNaN(x) || (unitsPerDay(c.Type) > 0 && datetime.IsInfinite(v.I))
		if ok && !isInfinite && share > 0 {
			points = append(points, point{x, share / (1 - c.NullShare)})
		}
	}
	for i, v := range c.Common {
		add(v, c.Shares[i])
	}
	bucket := c.rest() / float64(max(1, len(c.Bounds)-1))
	for _, v := range c.Bounds {
		add(v, bucket)
	}
	slices.SortFunc(points, func(a, b point) int { return cmp.Compare(a.at, b.at) })
	if len(points) == 0 || points[0].at == points[len(points)-1].at {
		return nil
	}
	return points
}

// recentValues returns the greatest of some points, the width of an interval that ends there, and the share of the rows
// in that interval, which is about wanted if there are enough. If sign is -1, it first reverses the points' signs.
func recentValues(points []point, sign, wanted float64) (edge, width, share float64) {
	for i := range points {
		p := points[i]
		if sign > 0 {
			p = points[len(points)-1-i]
		}
		if i == 0 {
			edge = sign * p.at
		}
		width = edge - sign*p.at
		if width > 0 && (share >= wanted || i == len(points)-1) {
			break
		}
		share += p.share
	}
	return edge, width, share
}

// correlationWithoutTies is Correlation without the part that results from equal values, which are sorted in the order
// of their rows. A column that mostly has one value would otherwise seem to be increasing.
func (c *Column) correlationWithoutTies() float64 {
	const mostTies = 0.9
	ties := 0.0
	for _, share := range c.Shares {
		ties += math.Pow(share/(1-c.NullShare), 2)
	}
	if ties > mostTies {
		return 0
	}
	return (c.Correlation - ties) / (1 - ties)
}

// equalAmongNew returns the share of the rows that are new and have a value that is not among the most common ones.
func (c *Column) equalAmongNew(v types.Datum) float64 {
	g := &c.growth
	share := g.unseen
	if g.above.share+g.below.share > 0 {
		x, _ := numberOf(c.Type, v)
		share = max(share, g.above.shareAt(x), g.below.shareAt(-x))
	}
	return min(share, 1/max(1, c.Distinct))
}

// belowWithNew returns the result of Below, given that for the rows that were analyzed.
func (c *Column) belowWithNew(analyzed float64, v types.Datum, inclusive bool) float64 {
	above, below := &c.growth.above, &c.growth.below
	if above.share+below.share == 0 {
		return analyzed
	}
	x, _ := numberOf(c.Type, v)
	if math.IsNaN(x) {
		x = math.Inf(1)
	}
	// The rows that satisfy the condition are those up to last, and those before next.
	last, next := x, x
	switch {
	case c.Type.Family != types.IntFamily:
	case inclusive:
		next++
	default:
		last--
	}
	added := above.share*(1-above.exceeding(last)) + below.share*below.exceeding(-next)
	return analyzed*(1-above.share-below.share) + added*(1-c.NullShare)
}
