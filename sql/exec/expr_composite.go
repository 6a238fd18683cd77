package exec

import (
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// maxArrayElements is PostgreSQL's limit: 1 GB of 8-byte values.
const maxArrayElements = 1<<27 - 1

func arrayOf(e *plan.ArrayOf) types.EvalFunc {
	elem := e.T.Elem
	if !e.Nested {
		isNull := func(d types.Datum) bool { return d.Null }
		return func(_ *types.Context, args []types.Datum) (types.Datum, error) {
			if e.T.IsVector() && (len(args) == 0 || slices.ContainsFunc(args, isNull)) {
				return types.DNull, types.InvalidVector(e.T)
			}
			if len(args) == 0 {
				return types.ArrayOf(&types.Array{Elem: elem}), nil
			}
			return types.ArrayOf(&types.Array{
				Elem: elem, Dims: []int32{int32(len(args))}, Bounds: []int32{1}, Elems: slices.Clone(args),
			}), nil
		}
	}
	return func(ctx *types.Context, args []types.Datum) (types.Datum, error) {
		out := &types.Array{Elem: elem}
		first := true
		empty := 0
		for _, d := range args {
			var inner *types.Array
			if d.Null {
				inner = &types.Array{}
			} else {
				inner = d.Array()
			}
			if len(inner.Dims) == 0 {
				empty++
				continue
			}
			if first {
				out.Dims = append([]int32{int32(len(args))}, inner.Dims...)
				out.Bounds = append([]int32{1}, inner.Bounds...)
				first = false
			} else if !slices.Equal(out.Dims[1:], inner.Dims) || !slices.Equal(out.Bounds[1:], inner.Bounds) {
				return types.Datum{}, differentDimensions()
			}
			if len(out.Dims) > 6 {
				return types.Datum{}, pgerror.Newf(pgerror.ProgramLimitExceeded,
					"number of array dimensions (%d) exceeds the maximum allowed (6)", len(out.Dims))
			}
			if err := ctx.Reserve(int64(len(out.Elems)+len(inner.Elems)) * types.DatumBytes); err != nil {
				return types.DNull, err
			}
			out.Elems = append(out.Elems, inner.Elems...)
			if len(out.Elems) > maxArrayElements {
				return types.Datum{}, pgerror.Newf(pgerror.ProgramLimitExceeded,
					"array size exceeds the maximum allowed (%d)", maxArrayElements)
			}
		}
		if empty > 0 && !first {
			return types.Datum{}, differentDimensions()
		}
		return types.ArrayOf(out), nil
	}
}

func differentDimensions() error {
	return pgerror.New(pgerror.ArraySubscriptError,
		"multidimensional arrays must have array expressions with matching dimensions")
}

func rowOf(e *plan.RowOf) types.EvalFunc {
	ts := make([]*types.T, len(e.Fields))
	for i, f := range e.Fields {
		ts[i] = f.Type()
	}
	return func(_ *types.Context, args []types.Datum) (types.Datum, error) {
		return types.TupleOf(&types.Tuple{Type: e.T, Types: ts, Elems: slices.Clone(args)}), nil
	}
}

func fieldOf(e *plan.Field) types.EvalFunc {
	rowType := e.Row.Type()
	return func(_ *types.Context, args []types.Datum) (types.Datum, error) {
		if args[0].Null {
			return types.DNull, nil
		}
		fields, err := rowType.Unpack(args[0].Tuple())
		if err != nil {
			return types.DNull, err
		}
		if e.Index >= len(fields) {
			return types.Datum{}, internalf("field %d of a row of %d", e.Index, len(fields))
		}
		return fields[e.Index], nil
	}
}

// subscript compiles array[…].
func (b *builder) subscript(e *plan.Subscript, s schema) (scalar, error) {
	arguments, compute := subscriptOf(e)
	compiled, err := b.scalars(arguments, s)
	return &perRow{
		rt: b.rt, t: e.T, arguments: compiled, strict: true, bounded: b.canRetryRowByRow, compute: compute,
	}, err
}

// subscriptOf returns array[…] as a strict function and its arguments. These are the array, followed by the lower bound
// (for slices) and the upper bound of each subscript.
func subscriptOf(e *plan.Subscript) ([]plan.Scalar, types.EvalFunc) {
	arguments := []plan.Scalar{e.Array}
	var has []bool // whether each bound is present
	for _, x := range e.Indexes {
		for _, bound := range []plan.Scalar{x.Low, x.High} {
			has = append(has, bound != nil)
			if bound != nil {
				arguments = append(arguments, bound)
			}
		}
	}
	return arguments, func(_ *types.Context, args []types.Datum) (types.Datum, error) {
		var space [2 * types.MaxDimensions]int64
		bounds := space[:len(has)]
		next := 1
		for i := range has {
			if has[i] {
				bounds[i] = args[next].I
				next++
			}
		}
		if e.Slice {
			return sliceOf(args[0].Array(), bounds, has), nil
		}
		return elementOf(args[0], bounds, has), nil
	}
}

// elementOf returns an array element, or NULL if the subscripts are out of range. bounds has a lower and an upper slot
// for each dimension, and has says which slots are set. For an element, only one slot of each pair is set, and it holds
// the subscript.
func elementOf(array types.Datum, bounds []int64, has []bool) types.Datum {
	dims, lowest := array.ArrayShape()
	if len(dims) != len(has)/2 {
		return types.DNull
	}
	at := int64(0)
	for d := range dims {
		index := bounds[2*d+1]
		if !has[2*d+1] {
			index = bounds[2*d]
		}
		index -= int64(lowest[d])
		if index < 0 || index >= int64(dims[d]) {
			return types.DNull
		}
		at = at*int64(dims[d]) + index
	}
	return array.ArrayElement(int(at))
}

// sliceOf returns a slice of an array, which is empty if the bounds lie outside the array.
func sliceOf(a *types.Array, bounds []int64, has []bool) types.Datum {
	empty := types.ArrayOf(&types.Array{Elem: a.Elem})
	if len(has)/2 > len(a.Dims) {
		return empty
	}
	low, high := make([]int64, len(a.Dims)), make([]int64, len(a.Dims)) // relative to Bounds, half-open
	count := int64(1)
	for d := range a.Dims {
		high[d] = int64(a.Dims[d])
		if 2*d < len(has) {
			if has[2*d] {
				low[d] = max(bounds[2*d]-int64(a.Bounds[d]), 0)
			}
			if has[2*d+1] {
				high[d] = min(bounds[2*d+1]-int64(a.Bounds[d])+1, high[d])
			}
		}
		if low[d] >= high[d] {
			return empty
		}
		count *= high[d] - low[d]
	}
	out := &types.Array{Elem: a.Elem, Elems: make([]types.Datum, 0, count)}
	for d := range a.Dims {
		out.Dims, out.Bounds = append(out.Dims, int32(high[d]-low[d])), append(out.Bounds, 1)
	}
	index := slices.Clone(low)
	for {
		at := int64(0)
		for d := range a.Dims {
			at = at*int64(a.Dims[d]) + index[d]
		}
		out.Elems = append(out.Elems, a.Elems[at])
		d := len(index) - 1
		for ; d >= 0; d-- {
			index[d]++
			if index[d] < high[d] {
				break
			}
			index[d] = low[d]
		}
		if d < 0 {
			return types.ArrayOf(out)
		}
	}
}
