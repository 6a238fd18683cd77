package types

import (
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
)

// AssignElement returns a copy of the array with one element replaced, as in UPDATE … SET a[1] = …. A one-dimensional
// array grows to reach the subscript and is padded with NULLs. A NULL or empty array becomes an array of that element
// alone. The error is 2202E if the subscripts do not fit the array, and 54000 if it would become too large.
func AssignElement(ctx *Context, array Datum, elem *T, subscripts []Datum, value Datum) (Datum, error) {
	at, err := assignedSubscripts(subscripts)
	if err != nil {
		return DNull, err
	}
	if array.Null || len(array.Array().Dims) == 0 {
		dims := make([]int32, len(at))
		for i := range dims {
			dims[i] = 1
		}
		return ArrayOf(&Array{Elem: elem, Dims: dims, Bounds: at, Elems: []Datum{value}}), nil
	}
	old := array.Array()
	if len(old.Dims) != len(at) {
		return DNull, pgerror.New(pgerror.ArraySubscriptError, "wrong number of array subscripts")
	}
	if len(at) == 1 {
		out, err := grown(ctx, old, at[0], at[0])
		if err != nil {
			return DNull, err
		}
		out.Elems[at[0]-out.Bounds[0]] = value
		return ArrayOf(out), nil
	}
	place := 0
	for i, n := range at {
		if n < old.Bounds[i] || n >= old.Bounds[i]+old.Dims[i] {
			return DNull, pgerror.New(pgerror.ArraySubscriptError, "array subscript out of range")
		}
		place = place*int(old.Dims[i]) + int(n-old.Bounds[i])
	}
	out := *old
	out.Elems = append([]Datum(nil), old.Elems...)
	out.Elems[place] = value
	return ArrayOf(&out), nil
}

// AssignSlice returns a copy of the array in which a slice is replaced by the leading elements of source. bounds has
// the lower and upper bound of each dimension, with nil for an omitted bound. Only one-dimensional arrays can grow. The
// error is 2202E if the bounds do not fit the array, and 54000 if it would become too large.
func AssignSlice(ctx *Context, array Datum, elem *T, bounds [][2]*Datum, source Datum) (Datum, error) {
	if source.Null {
		return array, nil
	}
	old := &Array{Elem: elem}
	if !array.Null {
		old = array.Array()
	}
	slice, err := assignedSlice(old, bounds, source.Array().Elems)
	if err != nil || len(old.Dims) == 0 {
		return ArrayOf(slice), err
	}
	out := &Array{Elem: old.Elem, Dims: old.Dims, Bounds: old.Bounds, Elems: slices.Clone(old.Elems)}
	if len(old.Dims) == 1 {
		if out, err = grown(ctx, old, slice.Bounds[0], slice.Bounds[0]+slice.Dims[0]-1); err != nil {
			return DNull, err
		}
	}
	for n, value := range slice.Elems {
		place, stride := 0, 1
		for d, length := range slices.Backward(slice.Dims) {
			place += stride * (int(slice.Bounds[d]-out.Bounds[d]) + n%int(length))
			n, stride = n/int(length), stride*int(out.Dims[d])
		}
		out.Elems[place] = value
	}
	return ArrayOf(out), nil
}

// assignedSlice builds the new value of the slice in an assignment such as a[2:3] = source. It returns an array with
// the slice's bounds, filled with as many of the given elements as it needs. An omitted bound is taken from old, the
// array being updated.
func assignedSlice(old *Array, bounds [][2]*Datum, elements []Datum) (*Array, error) {
	if len(old.Dims) > 0 && len(bounds) > len(old.Dims) {
		return nil, pgerror.New(pgerror.ArraySubscriptError, "wrong number of array subscripts")
	}
	slice, count := &Array{Elem: old.Elem}, int64(1)
	for d := range max(len(bounds), len(old.Dims)) {
		var whole [2]Datum
		if len(old.Dims) > 0 {
			whole = [2]Datum{Int(int64(old.Bounds[d])), Int(int64(old.Bounds[d] + old.Dims[d] - 1))}
		} else if slices.Contains(bounds[d][:], nil) {
			return nil, pgerror.New(pgerror.ArraySubscriptError, "array slice subscript must provide both boundaries").
				WithDetail(
					"When assigning to a slice of an empty array value, slice boundaries must be fully specified.")
		}
		ends := whole
		for end := range ends {
			if d < len(bounds) && bounds[d][end] != nil {
				ends[end] = *bounds[d][end]
			}
		}
		at, err := assignedSubscripts(ends[:])
		switch count *= ends[1].I - ends[0].I + 1; {
		case err != nil:
			return nil, err
		case at[0] > at[1]:
			return nil, pgerror.New(pgerror.ArraySubscriptError, "upper bound cannot be less than lower bound")
		case len(old.Dims) > 1 && (ends[0].I < whole[0].I || ends[1].I > whole[1].I):
			return nil, pgerror.New(pgerror.ArraySubscriptError, "array subscript out of range")
		case count > int64(len(elements)):
			return nil, pgerror.New(pgerror.ArraySubscriptError, "source array too small")
		}
		slice.Bounds, slice.Dims = append(slice.Bounds, at[0]), append(slice.Dims, at[1]-at[0]+1)
	}
	slice.Elems = elements[:count:count]
	return slice, nil
}

// grown copies a one-dimensional array, padded with NULLs to cover the subscripts first to last.
func grown(ctx *Context, a *Array, first, last int32) (*Array, error) {
	low, high := int64(min(first, a.Bounds[0])), max(int64(last), int64(a.Bounds[0])+int64(a.Dims[0])-1)
	if high-low >= maxArrayElements {
		return nil, pgerror.Newf(pgerror.ProgramLimitExceeded, "array size exceeds the maximum allowed (%d)",
			maxArrayElements)
	}
	if err := ctx.Reserve((high - low + 1) * DatumBytes); err != nil {
		return nil, err
	}
	out := &Array{
		Elem: a.Elem, Dims: []int32{int32(high - low + 1)}, Bounds: []int32{int32(low)},
		Elems: make([]Datum, high-low+1),
	}
	for i := range out.Elems {
		out.Elems[i] = DNull
	}
	copy(out.Elems[int64(a.Bounds[0])-low:], a.Elems)
	return out, nil
}

func assignedSubscripts(subscripts []Datum) ([]int32, error) {
	at := make([]int32, len(subscripts))
	for i, s := range subscripts {
		if s.Null {
			return nil, pgerror.New(pgerror.NullValueNotAllowed, "array subscript in assignment must not be null")
		}
		at[i] = int32(s.I)
	}
	return at, nil
}
