package statistics

import (
	"math"
	"sort"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/sql/types"
)

// CommonShare returns the fraction of rows that have one of the most common values.
func (c *Column) CommonShare() float64 {
	total := 0.0
	for _, s := range c.Shares {
		total += s
	}
	return total
}

// rest returns the fraction of rows that have neither NULL nor one of the most common values.
func (c *Column) rest() float64 { return max(0, 1-c.NullShare-c.CommonShare()) }

// find returns the position of v among the most common values, or -1.
func (c *Column) find(v types.Datum) int {
	for i, common := range c.Common {
		if types.Compare(c.Type, common, v) == 0 {
			return i
		}
	}
	return -1
}

// Equal returns the selectivity of "column = v". v must not be NULL.
func (c *Column) Equal(v types.Datum) float64 {
	if invariants.Enabled && v.Null {
		invariants.Violated("column %d is estimated to equal NULL", c.ID)
	}
	if i := c.find(v); i >= 0 {
		return c.Shares[i]
	}
	share := c.rest() / max(1, c.Distinct-float64(len(c.Common)))
	if n := len(c.Shares); n > 0 {
		share = min(share, c.Shares[n-1])
	}
	return max(share, c.equalAmongNew(v))
}

// EqualUnknown returns the selectivity of an equality with an unknown value, such as a parameter.
func (c *Column) EqualUnknown() float64 {
	share := (1 - c.NullShare) / max(1, c.Distinct)
	if len(c.Shares) > 0 {
		share = min(share, c.Shares[0])
	}
	return share
}

// Below returns the selectivity of "column < v", or of "column <= v" if inclusive is set. v must not be NULL.
func (c *Column) Below(v types.Datum, inclusive bool) float64 {
	if invariants.Enabled && v.Null {
		invariants.Violated("column %d is estimated to be below NULL", c.ID)
	}
	share := 0.0
	for i, common := range c.Common {
		if d := types.Compare(c.Type, common, v); d < 0 || (d == 0 && inclusive) {
			share += c.Shares[i]
		}
	}
	return c.belowWithNew(share+c.rest()*c.position(v), v, inclusive)
}

// position returns the fraction of the histogram that lies below v.
func (c *Column) position(v types.Datum) float64 {
	last := len(c.Bounds) - 1
	at := sort.Search(len(c.Bounds), func(i int) bool { return types.Compare(c.Type, c.Bounds[i], v) > 0 })
	switch {
	case at == 0:
		return 0
	case at > last:
		return 1
	}
	return (float64(at-1) + between(c.Type, v, c.Bounds[at-1], c.Bounds[at])) / float64(last)
}

// between interpolates the position of v between low (0) and high (1).
func between(t *types.T, v, low, high types.Datum) float64 {
	var at, from, to float64
	switch {
	case t.Family == types.IntFamily:
		at, from, to = float64(v.I)-float64(low.I), 0, float64(high.I)-float64(low.I)
	case t.Family == types.FloatFamily:
		at, from, to = v.Float(), low.Float(), high.Float()
	case t.Family == types.DecimalFamily:
		at, from, to = decimalOf(v), decimalOf(low), decimalOf(high)
	case t.SortKey != nil && t.Collation.IsLinguistic():
		const bytes = 4 << 10
		v.S, low.S, high.S = t.SortKeyPrefix(v.S, bytes), t.SortKeyPrefix(low.S, bytes), t.SortKeyPrefix(high.S, bytes)
		fallthrough
	case t.Family == types.BytesFamily && t.OID != types.JSONBOID && t.SortKey == nil:
		shared := 0
		for shared < len(low.S) && shared < len(high.S) && low.S[shared] == high.S[shared] {
			shared++
		}
		at, from, to = fraction(v.S, shared), fraction(low.S, shared), fraction(high.S, shared)
	default:
		return 0.5
	}
	if share := (at - from) / (to - from); share >= 0 && share <= 1 {
		return share
	}
	return 0.5 // not finite, or too close
}

func decimalOf(d types.Datum) float64 {
	f, err := d.Decimal().Float64()
	if err != nil {
		return math.NaN()
	}
	return f
}

// fraction maps a string to a number between 0 and 1, for interpolating within a histogram bucket. It skips the first
// from bytes, and reads up to eight further bytes as the digits of a fraction. Bytes outside the range from space to
// 'z' are clamped to that range, because most strings use no others.
func fraction(s string, from int) float64 {
	const first, last = ' ', 'z'
	value, digit := 0.0, 1.0
	for i := from; i < len(s) && i < from+8; i++ {
		digit /= last - first + 2
		value += digit * float64(min(max(s[i], first), last)-first+1)
	}
	return value
}

// EqualPairs returns the selectivity of the join condition a = b, as a fraction of all pairs of rows. The columns'
// types must be comparable without a cast.
//
// As in PostgreSQL, the most common values are matched exactly. Each other value is assumed to occur on the side that
// has more distinct values.
func EqualPairs(a, b *Column) float64 {
	if len(a.Common) == 0 || len(b.Common) == 0 {
		return (1 - a.NullShare) * (1 - b.NullShare) / max(1, a.Distinct, b.Distinct)
	}
	matched, matches := 0.0, 0.0
	matchedA, matchedB := 0.0, 0.0
	for i, v := range a.Common {
		if at := b.find(v); at >= 0 {
			matched += a.Shares[i] * b.Shares[at]
			matchedA += a.Shares[i]
			matchedB += b.Shares[at]
			matches++
		}
	}
	oneWay := func(a, b *Column, matchedA, matchedB float64) float64 {
		unmatchedA, unmatchedB := a.CommonShare()-matchedA, b.CommonShare()-matchedB
		share := matched
		if others := b.Distinct - float64(len(b.Common)); others > 0 {
			share += unmatchedA * b.rest() / others
		}
		if others := b.Distinct - matches; others > 0 {
			share += a.rest() * (b.rest() + unmatchedB) / others
		}
		return share
	}
	return min(oneWay(a, b, matchedA, matchedB), oneWay(b, a, matchedB, matchedA))
}

// MatchedShare returns the selectivity of a semi join on a = b, which is the fraction of a's rows that have a match.
// The parameter distinct is the number of distinct values of b among the rows that reach the join, which is less than
// b.Distinct if they are filtered.
func MatchedShare(a, b *Column, distinct float64) float64 {
	if distinct >= b.Distinct && len(a.Common) > 0 && len(b.Common) > 0 && float64(len(b.Common)) >= b.Distinct {
		// All of b's values are known.
		share := 0.0
		for i, v := range a.Common {
			if b.find(v) >= 0 {
				share += a.Shares[i]
			}
		}
		others := max(0, b.Distinct-float64(len(a.Common)))
		return share + a.rest()*min(1, others/max(1, a.Distinct-float64(len(a.Common))))
	}
	return (1 - a.NullShare) * min(1, distinct/max(1, a.Distinct))
}

// DistinctAmong estimates how many distinct values remain after a filter. The table has the given number of rows, and
// the column the given number of distinct values. picked is the number of rows that the filter keeps, which are assumed
// to be chosen at random.
func DistinctAmong(distinct, rows, picked float64) float64 {
	if rows <= 0 || distinct <= 0 || picked >= rows {
		return max(0, min(distinct, max(picked, 1)))
	}
	return min(distinct*(1-math.Pow(1-picked/rows, rows/distinct)), picked)
}
