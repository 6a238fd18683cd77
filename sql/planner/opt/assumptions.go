package opt

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// An estimate that depends on the value of a parameter leaves a plan.AssumedRows, with which the session repeats it for
// other values. Its function outlives the optimizer, so it refers only to the plan and to statistics.

// assumedRows is a plan.AssumedRows for the rows that satisfy a condition on a column, or for a LIMIT if column is 0.
type assumedRows struct {
	plan.AssumedRows
	column plan.ColumnID
	// operand identifies the estimate, which the search makes many times.
	operand plan.Scalar
	// bytes is the size of the statistics to which the function refers. The plan can outlive their cache entry.
	bytes int64
}

// selectivityFunc estimates the selectivity of a condition for the values of the parameters.
type selectivityFunc func(*types.Context, []types.Datum) float64

// maxAssumptions limits the work of deciding whether a plan suits an execution.
const maxAssumptions = 32

// isAssumed reports whether the estimate with the given operand needs no further assumption.
func (o *optimizer) isAssumed(column plan.ColumnID, operand plan.Scalar) bool {
	return len(o.assumed) == maxAssumptions || slices.ContainsFunc(o.assumed, func(a assumedRows) bool {
		return a.column == column && plan.EqualScalars(a.operand, operand)
	})
}

// assume records an estimate of the share of total rows. guess is the share that the plan has without values.
func (o *optimizer) assume(column plan.ColumnID, operand plan.Scalar, total, guess float64, share selectivityFunc) {
	if plan.SimilarRows(0, total) || o.isAssumed(column, operand) {
		return
	}
	a := assumedRows{column: column, operand: operand}
	if column != 0 {
		a.bytes = o.columnStatistics(column, countValues).Memory()
	}
	a.Estimate = func(c *types.Context, values []types.Datum) float64 { return total * share(c, values) }
	a.Rows = total * guess
	if o.hasValues() {
		a.Rows = a.Estimate(o.logical.Types, o.options.Values)
	}
	o.assumed = append(o.assumed, a)
}

// hasValues reports whether all parameters have values.
func (o *optimizer) hasValues() bool { return len(o.options.Values) >= len(o.logical.Plan.Parameters) }

// rowsOfColumn returns the number of rows in the table of a column.
func (o *optimizer) rowsOfColumn(id plan.ColumnID) float64 {
	return o.tableRows(o.logical.Tables[o.Metadata[id-1].Table])
}

// assumeRestriction records the estimate of a restriction, if that depends on parameters.
func (o *optimizer) assumeRestriction(r *restriction) {
	operands := r.operands()
	if r.null || !slices.ContainsFunc(operands, hasParameter) {
		return
	}
	known, all := o.columnStatistics(r.column, r.use()), &plan.And{Arguments: operands}
	if known == nil || o.isAssumed(r.column, all) {
		return
	}
	evaluators := make([]valueFunc, min(len(operands), maxEstimated))
	for i := range evaluators {
		if sameOrder(operands[i].Type(), known.Type) {
			evaluators[i] = valueOf(operands[i])
		}
	}
	share := func(c *types.Context, values []types.Datum) float64 {
		return r.share(known, func(i int) (types.Datum, bool) { return evaluators[i].evaluate(c, values) })
	}
	o.assume(r.column, all, o.rowsOfColumn(r.column), o.columnSelectivity(r), share)
}

// assumedArrayLength is the number of elements in an array that is not known during planning.
const assumedArrayLength = 10

// arraySelectivity estimates column = ANY (array) for an array that depends on parameters. It returns false for any
// other condition, and if the column has no statistics.
func (o *optimizer) arraySelectivity(x *plan.AnyAll) (float64, bool) {
	column, array := indexedColumn(x.Left, plan.ColumnsOf(x.Left)), valueOf(x.Array)
	if column == nil || x.All || !x.Operator.IsEquality() || array == nil || !hasParameter(x.Array) {
		return 0, false
	}
	known := o.columnStatistics(column.ID, equateValues)
	if known == nil || x.Array.Type().Family != types.ArrayFamily || !sameOrder(x.Array.Type().Elem, known.Type) {
		return 0, false
	}
	guess := math.Min(0.5, assumedArrayLength*known.EqualUnknown())
	share := func(c *types.Context, values []types.Datum) (share float64) {
		d, ok := array(c, values)
		if !ok || d.Null {
			return guess
		}
		all := d.Array().Elems
		looked := all[:min(len(all), maxEstimated)]
		for _, element := range looked {
			if !element.Null {
				share += known.Equal(element) * float64(len(all)) / float64(len(looked))
			}
		}
		return math.Min(1, share)
	}
	o.assume(column.ID, x, o.rowsOfColumn(column.ID), guess, share)
	if o.hasValues() {
		return share(o.logical.Types, o.options.Values), true
	}
	return guess, true
}

// maxAssumedElements is the length beyond which all arrays that unnest reads get the same plan.
const maxAssumedElements = 100_000

// arrayLength returns the expected number of elements in an array. The parameter most is as in assumeCount.
func (o *optimizer) arrayLength(array plan.Scalar, most float64) float64 {
	if list, ok := array.(*plan.ArrayOf); ok && !list.Nested {
		return float64(max(1, len(list.Elements)))
	}
	value := valueOf(array)
	if value == nil || array.Type().Family != types.ArrayFamily {
		return assumedArrayLength
	}
	length := func(c *types.Context, values []types.Datum) float64 {
		if d, ok := value(c, values); ok && !d.Null {
			return float64(max(1, len(d.Array().Elems)))
		}
		return assumedArrayLength
	}
	if !hasParameter(array) {
		return length(o.logical.Types, nil)
	}
	return o.assumeCount(array, most, assumedArrayLength, length)
}

// assumeCount is assume for a number of rows that does not come from statistics, and that matters only up to most. It
// returns the number for this plan.
func (o *optimizer) assumeCount(operand plan.Scalar, most, guess float64, count selectivityFunc) float64 {
	share := func(c *types.Context, values []types.Datum) float64 { return math.Min(1, count(c, values)/most) }
	o.assume(0, operand, most, math.Min(1, guess/most), share)
	if o.hasValues() {
		return count(o.logical.Types, o.options.Values)
	}
	return guess
}

// unknownLimit is the number of rows that a Limit reads if its count is not known during planning.
const unknownLimit = 100

// limitOf returns the expected number of rows that a Limit reads, of the given number that its input has.
func (o *optimizer) limitOf(x *plan.Limit, input float64) float64 {
	if n, known := plan.ConstantLimit(x); known {
		return float64(n)
	}
	operands := &plan.And{Arguments: []plan.Scalar{x.Count}}
	count, offset := valueOf(x.Count), valueOf(&plan.Constant{T: types.Int8})
	if x.Offset != nil {
		operands.Arguments, offset = append(operands.Arguments, x.Offset), valueOf(x.Offset)
	}
	if count == nil || offset == nil {
		return unknownLimit
	}
	return o.assumeCount(operands, input, unknownLimit, func(c *types.Context, values []types.Datum) float64 {
		n, isKnown := count(c, values)
		skipped, ok := offset(c, values)
		switch {
		case !isKnown || !ok:
			return unknownLimit
		case n.Null:
			return math.Max(1, input)
		case skipped.Null:
			return math.Max(1, float64(n.I))
		}
		return math.Max(1, float64(n.I)+float64(skipped.I))
	})
}

// finishAssumptions stores the assumptions about rows in the plan, except those that are not worth checking.
func (o *optimizer) finishAssumptions() {
	assumptions := &o.logical.Plan.Assumptions
	for _, a := range o.assumed {
		_, isSampled := a.operand.(*plan.Call)
		if a.column != 0 {
			if o.ofOneRow.Has(a.column) || (isSampled && o.hasNarrowKey(a.column)) {
				continue
			}
			o.Charge(a.bytes)
		}
		assumptions.Rows = append(assumptions.Rows, a.AssumedRows)
	}
}

// hasNarrowKey reports whether a restriction of an indexed column leaves fewer rows in the relation of the column id
// than a sample has values. Evaluating a condition on the sample would then cost more than it can save.
func (o *optimizer) hasNarrowKey(id plan.ColumnID) bool {
	const sampleValues = 100
	return slices.ContainsFunc(o.assumed, func(a assumedRows) bool {
		if _, isRestriction := a.operand.(*plan.And); !isRestriction || a.column == 0 || a.Rows > sampleValues {
			return false
		}
		key, other := &o.Metadata[a.column-1], &o.Metadata[id-1]
		t := o.logical.Tables[key.Table]
		return key.Table == other.Table && key.Relation == other.Relation &&
			slices.ContainsFunc(plan.ReadableIndexes(t), func(ix *catalog.Index) bool {
				return isKey(t, ix, key.Attribute)
			})
	})
}
