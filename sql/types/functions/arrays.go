package functions

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// maximumArraySize is the maximum number of elements in an array.
const maximumArraySize = 134217727

func errArraySize() error {
	return pgerror.Newf(pgerror.ProgramLimitExceeded, "array size exceeds the maximum allowed (%d)", maximumArraySize)
}

func defineArrays(d Definitions) {
	d.Scalar("array_ndims(anyarray)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		dims, _ := a[0].ArrayShape()
		if len(dims) == 0 {
			return types.DNull, nil
		}
		return types.Int(int64(len(dims))), nil
	})
	d.Scalar("array_dims(anyarray)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		dims, bounds := a[0].ArrayShape()
		if len(dims) == 0 {
			return types.DNull, nil
		}
		var b []byte
		for i, length := range dims {
			b = strconv.AppendInt(append(b, '['), int64(bounds[i]), 10)
			b = append(strconv.AppendInt(append(b, ':'), int64(bounds[i]+length-1), 10), ']')
		}
		return types.String(string(b)), nil
	})
	dimension := func(f func(length, bound int32) int32) types.EvalFunc {
		return func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			dims, bounds := a[0].ArrayShape()
			n := a[1].I
			if n < 1 || n > int64(len(dims)) {
				return types.DNull, nil
			}
			return types.Int(int64(f(dims[n-1], bounds[n-1]))), nil
		}
	}
	d.Scalar("array_length(anyarray,int4)", dimension(func(length, _ int32) int32 { return length }))
	d.Scalar("array_lower(anyarray,int4)", dimension(func(_, bound int32) int32 { return bound }))
	d.Scalar("array_upper(anyarray,int4)", dimension(func(length, bound int32) int32 { return bound + length - 1 }))
	d.Scalar("cardinality(anyarray)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		dims, _ := a[0].ArrayShape()
		count := int64(min(len(dims), 1))
		for _, length := range dims {
			count *= int64(length)
		}
		return types.Int(count), nil
	})
	defineArrayEdits(d)
	defineArraySearch(d)
	defineArrayTexts(d)
}

// elementType returns the element type of an array type, or t itself if it is not an array.
func elementType(t *types.T) *types.T {
	if t.Elem == nil {
		return t
	}
	return t.Elem
}

func defineArrayEdits(d Definitions) {
	d.Scalar("trim_array(anyarray,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		array, n := a[0].Array(), a[1].I
		length := int64(0)
		if len(array.Dims) > 0 {
			length = int64(array.Dims[0])
		}
		if n < 0 || n > length {
			return types.DNull, pgerror.Newf(pgerror.ArraySubscriptError,
				"number of elements to trim must be between 0 and %d", length)
		}
		if n == length {
			return types.ArrayOf(&types.Array{Elem: array.Elem}), nil
		}
		out := &types.Array{
			Elem: array.Elem, Dims: append([]int32(nil), array.Dims...), Bounds: make([]int32, len(array.Dims)),
		}
		for i := range out.Bounds {
			out.Bounds[i] = 1
		}
		out.Dims[0] = int32(length - n)
		out.Elems = slices.Clone(array.Elems[:int64(len(array.Elems))/length*(length-n)])
		return types.ArrayOf(out), nil
	})
	d.search("array_remove(anycompatiblearray,anycompatible)", func(args []*types.T, _ *types.T) types.EvalFunc {
		t := elementType(args[0])
		return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			if a[0].Null {
				return types.DNull, nil
			}
			array := a[0].Array()
			if len(array.Dims) > 1 {
				return types.DNull, pgerror.New(pgerror.FeatureNotSupported,
					"removing elements from multidimensional arrays is not supported")
			}
			kept := make([]types.Datum, 0, len(array.Elems))
			for _, e := range array.Elems {
				if !notDistinct(ctx, t, e, a[1]) {
					kept = append(kept, e)
				}
			}
			if len(kept) == len(array.Elems) {
				return a[0], nil
			}
			out := arrayOf(t, kept).Array()
			if len(kept) > 0 {
				out.Bounds[0] = array.Bounds[0]
			}
			return types.ArrayOf(out), nil
		}
	})
	d.search("array_replace(anycompatiblearray,anycompatible,anycompatible)",
		func(args []*types.T, _ *types.T) types.EvalFunc {
			t := elementType(args[0])
			return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
				if a[0].Null {
					return types.DNull, nil
				}
				array := *a[0].Array()
				array.Elems = append([]types.Datum(nil), array.Elems...)
				added, each := int64(0), a[2].Size()
				for i, e := range array.Elems {
					if notDistinct(ctx, t, e, a[1]) {
						added += each
						if err := ctx.Reserve(added); err != nil {
							return types.DNull, err
						}
						array.Elems[i] = a[2]
					}
				}
				return types.ArrayOf(&array), nil
			}
		})
	fill := func(ctx *types.Context, t *types.T, a []types.Datum, bounds *types.Array) (types.Datum, error) {
		dims := a[1].Array()
		for _, list := range []*types.Array{dims, bounds} {
			if list == nil {
				continue
			}
			if len(list.Dims) > 1 {
				return types.DNull, pgerror.New(pgerror.ArraySubscriptError, "wrong number of array subscripts").
					WithDetail("Dimension array must be one dimensional.")
			}
			for _, e := range list.Elems {
				if e.Null {
					return types.DNull, pgerror.New(pgerror.NullValueNotAllowed, "dimension values cannot be null")
				}
			}
		}
		if len(dims.Elems) > types.MaxDimensions {
			return types.DNull, types.TooManyDimensions(len(dims.Elems))
		}
		if bounds != nil && len(bounds.Elems) != len(dims.Elems) {
			return types.DNull, pgerror.New(pgerror.ArraySubscriptError, "wrong number of array subscripts").
				WithDetail("Low bound array has different size than dimensions array.")
		}
		out := &types.Array{Elem: t}
		count := int64(1)
		for i, e := range dims.Elems {
			if e.I < 0 || count*max(e.I, 1) > maximumArraySize {
				return types.DNull, errArraySize()
			}
			count *= e.I
			out.Dims = append(out.Dims, int32(e.I))
			bound := int32(1)
			if bounds != nil {
				bound = int32(bounds.Elems[i].I)
			}
			if int64(bound)+e.I > math.MaxInt32 {
				return types.DNull, types.LowerBoundTooLarge(bound)
			}
			out.Bounds = append(out.Bounds, bound)
		}
		if len(dims.Elems) == 0 || count == 0 {
			return types.ArrayOf(&types.Array{Elem: t}), nil
		}
		if err := ctx.Reserve(count * (datumBytes + a[0].Size())); err != nil {
			return types.DNull, err
		}
		out.Elems = make([]types.Datum, count)
		for i := range out.Elems {
			out.Elems[i] = a[0]
		}
		return types.ArrayOf(out), nil
	}
	d.Bind("array_fill(anyelement,_int4)", func(args []*types.T, _ *types.T) types.EvalFunc {
		return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			if a[1].Null {
				return types.DNull, pgerror.New(pgerror.NullValueNotAllowed,
					"dimension array or low bound array cannot be null")
			}
			return fill(ctx, args[0], a, nil)
		}
	})
	d.Bind("array_fill(anyelement,_int4,_int4)", func(args []*types.T, _ *types.T) types.EvalFunc {
		return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			if a[1].Null || a[2].Null {
				return types.DNull, pgerror.New(pgerror.NullValueNotAllowed,
					"dimension array or low bound array cannot be null")
			}
			return fill(ctx, args[0], a, a[2].Array())
		}
	})
}

// search is like bind, for a function that compares the elements of its first argument with a value. It checks that the
// element type has an equality operator.
func (d Definitions) search(signature string, bind func(args []*types.T, ret *types.T) types.EvalFunc) {
	d.Bind(signature, func(args []*types.T, ret *types.T) types.EvalFunc {
		eval, missing := bind(args, ret), elementType(args[0]).RequireEquality()
		return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			if missing != nil && !a[0].Null && len(a[0].Array().Elems) > 0 {
				return types.DNull, missing
			}
			result, err := eval(ctx, a)
			return result, cmp.Or(err, ctx.Interrupted())
		}
	})
}

// notDistinct implements IS NOT DISTINCT FROM for the functions that search arrays. Comparing large values can be slow,
// so once the statement is canceled it skips the comparison and returns false. The wrapper in definitions.search then
// reports the cancellation.
func notDistinct(ctx *types.Context, t *types.T, a, b types.Datum) bool {
	if a.Null || b.Null {
		return a.Null && b.Null
	}
	if ctx.Interrupted() != nil {
		return false
	}
	if t.Family == types.BytesFamily && t.IsEqualByBytes() {
		return a.S == b.S
	}
	order, err := ctx.Compare(t, a, b)
	return err == nil && order == 0
}

func defineArraySearch(d Definitions) {
	position := func(args []*types.T, _ *types.T) types.EvalFunc {
		t := elementType(args[0])
		return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			if a[0].Null {
				return types.DNull, nil
			}
			array := a[0].Array()
			if len(array.Dims) > 1 {
				return types.DNull, pgerror.New(pgerror.FeatureNotSupported,
					"searching for elements in multidimensional arrays is not supported")
			}
			from := int64(0)
			if len(a) > 2 {
				if a[2].Null {
					return types.DNull, pgerror.New(pgerror.NullValueNotAllowed, "initial position must not be null")
				}
				from = a[2].I
			}
			for i, e := range array.Elems {
				subscript := int64(array.Bounds[0]) + int64(i)
				if (len(a) < 3 || subscript >= from) && notDistinct(ctx, t, e, a[1]) {
					return types.Int(subscript), nil
				}
			}
			return types.DNull, nil
		}
	}
	d.search("array_position(anycompatiblearray,anycompatible)", position)
	d.search("array_position(anycompatiblearray,anycompatible,int4)", position)
	d.search("array_positions(anycompatiblearray,anycompatible)", func(args []*types.T, _ *types.T) types.EvalFunc {
		t := elementType(args[0])
		return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			if a[0].Null {
				return types.DNull, nil
			}
			array := a[0].Array()
			if len(array.Dims) > 1 {
				return types.DNull, pgerror.New(pgerror.FeatureNotSupported,
					"searching for elements in multidimensional arrays is not supported")
			}
			var found []types.Datum
			for i, e := range array.Elems {
				if notDistinct(ctx, t, e, a[1]) {
					found = append(found, types.Int(int64(array.Bounds[0])+int64(i)))
				}
			}
			return arrayOf(types.Int4, found), nil
		}
	})
}

// splitText splits s at each occurrence of separator, or into single characters if separator is NULL. Parts that equal
// the parameter null (the null_string argument of string_to_array) become NULL.
func splitText(ctx *types.Context, s string, separator, null types.Datum) ([]types.Datum, error) {
	count := 1
	switch {
	case s == "":
		return nil, nil
	case separator.Null:
		count, separator.S = utf8.RuneCountInString(s), ""
	case separator.S != "":
		count += strings.Count(s, separator.S)
	}
	const stringBytes = 16
	if err := ctx.Reserve(int64(count) * (stringBytes + datumBytes)); err != nil {
		return nil, err
	}
	out := make([]types.Datum, 0, count)
	for _, part := range strings.SplitN(s, separator.S, count) {
		if !null.Null && part == null.S {
			out = append(out, types.DNull)
		} else {
			out = append(out, types.String(part))
		}
	}
	return out, nil
}

func defineArrayTexts(d Definitions) {
	third := func(a []types.Datum) types.Datum {
		if len(a) > 2 {
			return a[2]
		}
		return types.DNull
	}
	toArray := func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		if a[0].Null {
			return types.DNull, nil
		}
		parts, err := splitText(ctx, a[0].S, a[1], third(a))
		return arrayOf(types.Text, parts), err
	}
	toTable := func(ctx *types.Context, a []types.Datum) (types.RowSource, error) {
		if a[0].Null {
			return &ValueRows{}, nil
		}
		parts, err := splitText(ctx, a[0].S, a[1], third(a))
		return &ValueRows{Values: parts}, err
	}
	d.Scalar("string_to_array(text,text)", toArray)
	d.Scalar("string_to_array(text,text,text)", toArray)
	d.Rows("string_to_table(text,text)", toTable)
	d.Rows("string_to_table(text,text,text)", toTable)
	join := func(args []*types.T, _ *types.T) types.EvalFunc {
		t := elementType(args[0])
		return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			if a[0].Null || a[1].Null {
				return types.DNull, nil
			}
			var b []byte
			first := true
			for _, e := range a[0].Array().Elems {
				null := third(a)
				if e.Null && null.Null {
					continue
				}
				if err := reserveText(ctx, int64(len(b)+len(a[1].S)+len(e.S))); err != nil {
					return types.DNull, err
				}
				if !first {
					b = append(b, a[1].S...)
				}
				first = false
				if e.Null {
					b = append(b, null.S...)
				} else {
					b = types.AppendText(b, ctx, t, e)
				}
			}
			return types.String(string(b)), nil
		}
	}
	d.Bind("array_to_string(anyarray,text)", join)
	d.Bind("array_to_string(anyarray,text,text)", join)
}
