package plan

import (
	"slices"

	"github.com/cairndb/cairn/sql/types"
)

// Assumptions are what the optimizer has assumed about the values of the parameters. A plan is reused only for values
// for which they hold. The zero value holds for all values.
type Assumptions struct {
	// NeedsValues is set if the plan was made without values, and a plan for any particular ones may be much better.
	NeedsValues bool
	// Values lists the parameters that were replaced by constants. The plan is wrong for other values.
	Values []AssumedValue
	// Rows lists the estimates that depend on parameters. The plan may be slow if one of them is far off.
	Rows []AssumedRows
	// Unmatched has a function for each partial index that the plan does without, because the values do not imply its
	// predicate. It reports whether other values might, and is safe for concurrent use.
	Unmatched []func(*types.Context, []types.Datum) bool
	// Strict is set if the plan costs so much more than planning that it is reused only for nearly equal estimates.
	Strict bool
}

// AssumedValue is the value of the parameter with the index Parameter, which counts from 1.
type AssumedValue struct {
	Parameter int
	Value     types.Datum
	// AnyValue is set if it only matters that the parameter is not NULL.
	AnyValue bool
}

// AssumedRows is an estimated number of rows. Estimate computes it for other values of the parameters, and is safe for
// concurrent use.
type AssumedRows struct {
	Rows     float64
	Estimate func(*types.Context, []types.Datum) float64
}

// Two numbers of rows are similar if they differ by at most similarFactor after similarSlack has been added to both.
// Only one estimate of a plan may differ by more than closeFactor, because their errors multiply. Under Strict,
// none may differ by more than strictFactor.
const similarFactor, closeFactor, strictFactor, similarSlack = 3, 2, 1.5, 8

// SimilarRows reports whether a plan for a rows is about as good for b rows.
func SimilarRows(a, b float64) bool { return isWithin(similarFactor, a, b) }

func isWithin(factor, a, b float64) bool {
	return max(a, b)+similarSlack <= factor*(min(a, b)+similarSlack)
}

// Hold reports whether a plan with these assumptions is correct for the given values, and suits them.
func (a *Assumptions) Hold(c *types.Context, values []types.Datum) bool {
	if a.NeedsValues {
		return false
	}
	for i := range a.Values {
		if assumed := &a.Values[i]; !assumed.matches(values[assumed.Parameter-1]) {
			return false
		}
	}
	for _, mayMatch := range a.Unmatched {
		if mayMatch(c, values) {
			return false
		}
	}
	loose, most := 0, float64(similarFactor)
	if a.Strict {
		most = strictFactor
	}
	for _, assumed := range a.Rows {
		rows := assumed.Estimate(c, values)
		if !isWithin(closeFactor, assumed.Rows, rows) {
			loose++
		}
		if loose > 1 || !isWithin(most, assumed.Rows, rows) {
			return false
		}
	}
	return true
}

// matches requires identical values, because equal ones such as 1.0 and 1.00 can give different results. A value with
// a Ref matches nothing, since its owner may have changed it in place.
func (a *AssumedValue) matches(d types.Datum) bool {
	if d.Null || a.Value.Null || a.AnyValue {
		return d.Null == a.Value.Null
	}
	return d.Ref == nil && a.Value.Ref == nil && d.I == a.Value.I && d.S == a.Value.S
}

// CanHold reports whether the assumptions can hold for any later execution.
func (a *Assumptions) CanHold() bool {
	return !a.NeedsValues && !slices.ContainsFunc(a.Values, func(v AssumedValue) bool { return !v.matches(v.Value) })
}

// Add adds the assumptions of another plan with the same parameters.
func (a *Assumptions) Add(other *Assumptions) {
	a.NeedsValues, a.Strict = a.NeedsValues || other.NeedsValues, a.Strict || other.Strict
	a.Values, a.Rows = append(a.Values, other.Values...), append(a.Rows, other.Rows...)
	a.Unmatched = append(a.Unmatched, other.Unmatched...)
}
