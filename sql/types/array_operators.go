package types

import (
	"math"
	"sync/atomic"

	"github.com/cairndb/cairn/sql/pgerror"
)

func incompatibleArrays(detail string) error {
	e := pgerror.New(pgerror.ArraySubscriptError, "cannot concatenate incompatible arrays")
	e.Detail = detail
	return e
}

// AppendElement returns the array with an element added at the end. It treats a NULL array as empty. The error is 22000
// if the array has several dimensions.
func AppendElement(ctx *Context, element *T, array, e Datum) (Datum, error) {
	return addElement(ctx, element, array, e, false)
}

// PrependElement returns the array with an element added at the front. The lower bound does not change. The error is
// 22000 if the array has several dimensions.
func PrependElement(element *T, e, array Datum) (Datum, error) {
	return addElement(nil, element, array, e, true)
}

func addElement(ctx *Context, element *T, array, e Datum, front bool) (Datum, error) {
	if array.Null || len(array.Array().Elems) == 0 {
		return ArrayOf(NewArray(element, []Datum{e})), nil
	}
	a := array.Array()
	if len(a.Dims) != 1 {
		return DNull, pgerror.New(pgerror.DataException, "argument must be empty or one-dimensional array")
	}
	r := &Array{Elem: element, Dims: []int32{a.Dims[0] + 1}, Bounds: a.Bounds}
	if !front && len(a.Elems) >= minGrowingArray {
		if err := r.setAppended(ctx, a, e); err != nil {
			return DNull, err
		}
		return lengthened(r)
	}
	r.Elems = make([]Datum, 0, len(a.Elems)+1)
	if front {
		r.Elems = append(append(r.Elems, e), a.Elems...)
	} else {
		r.Elems = append(append(r.Elems, a.Elems...), e)
	}
	return lengthened(r)
}

// arrayGrowth is a buffer that several arrays share, each of which is a prefix of the next. It makes building an array
// by appending take linear time, as in a loop with "a := a || x", although arrays are immutable.
type arrayGrowth struct {
	buffer []Datum
	// used is the length of the longest array. Only that one can be extended in place. It is atomic because sessions
	// share the constants in plans.
	used atomic.Int64
}

// minGrowingArray is the length from which appending leaves room for further elements.
const minGrowingArray = 32

// covers reports whether an array still has the elements with which setAppended made it. g may be nil.
func (g *arrayGrowth) covers(a *Array) bool {
	return g != nil && len(a.Elems) > 0 && len(a.Elems) == cap(a.Elems) && &a.Elems[0] == &g.buffer[0]
}

// setAppended sets the elements of r to those of a, followed by e.
func (r *Array) setAppended(ctx *Context, a *Array, e Datum) error {
	n, g := len(a.Elems), a.growth
	if !g.covers(a) || n == len(g.buffer) || !g.used.CompareAndSwap(int64(n), int64(n+1)) {
		if err := ctx.Reserve(int64(n+n/4) * DatumBytes); err != nil {
			return err
		}
		g = &arrayGrowth{buffer: make([]Datum, n+n/4)}
		g.used.Store(int64(n + 1))
		copy(g.buffer, a.Elems)
	}
	g.buffer[n] = e
	r.Elems, r.growth = g.buffer[:n+1:n+1], g
	r.elementBytes = a.sizeOfElements() + elementsSize(r.Elems[n:], 1)
	return nil
}

// sizeOfElements returns the memory of the elements of an array that is not part of another value.
func (a *Array) sizeOfElements() int64 {
	if a.growth.covers(a) {
		return a.elementBytes
	}
	if t := a.Elem; t != nil && (t.Family == BoolFamily || t.Family == IntFamily || t.Family == FloatFamily) {
		return DatumBytes * int64(len(a.Elems))
	}
	return elementsSize(a.Elems, 1)
}

// LowerBoundTooLarge is the error for a dimension whose lower bound plus its length does not fit in an integer.
func LowerBoundTooLarge(bound int32) error {
	return pgerror.Newf(pgerror.ProgramLimitExceeded, "array lower bound is too large: %d", bound)
}

// lengthened wraps a as a datum after its first dimension has been extended. It returns 54000 if the upper bound of
// that dimension no longer fits in an int32.
func lengthened(a *Array) (Datum, error) {
	if int64(a.Bounds[0])+int64(a.Dims[0]) > math.MaxInt32 {
		return DNull, LowerBoundTooLarge(a.Bounds[0])
	}
	return ArrayOf(a), nil
}

// ConcatenateArrays joins two arrays along their first dimension. One of them may have one dimension fewer. The error
// is 2202E if their dimensions are incompatible.
func ConcatenateArrays(element *T, a, b Datum) (Datum, error) {
	switch {
	case a.Null:
		return b, nil
	case b.Null:
		return a, nil
	}
	x, y := a.Array(), b.Array()
	if len(x.Elems) == 0 {
		return b, nil
	}
	if len(y.Elems) == 0 {
		return a, nil
	}
	r := &Array{
		Elem: element, Elems: append(append(make([]Datum, 0, len(x.Elems)+len(y.Elems)), x.Elems...), y.Elems...),
	}
	const element1 = "Arrays with differing element dimensions are not compatible for concatenation."
	switch len(x.Dims) - len(y.Dims) {
	case 0:
		if !sameInts(x.Dims[1:], y.Dims[1:]) || !sameInts(x.Bounds[1:], y.Bounds[1:]) {
			return DNull, incompatibleArrays(element1)
		}
		r.Dims, r.Bounds = append([]int32{x.Dims[0] + y.Dims[0]}, x.Dims[1:]...), x.Bounds
	case -1:
		if !sameInts(x.Dims, y.Dims[1:]) || !sameInts(x.Bounds, y.Bounds[1:]) {
			return DNull, incompatibleArrays("Arrays with differing dimensions are not compatible for concatenation.")
		}
		r.Dims, r.Bounds = append([]int32{y.Dims[0] + 1}, y.Dims[1:]...), y.Bounds
	case 1:
		if !sameInts(x.Dims[1:], y.Dims) || !sameInts(x.Bounds[1:], y.Bounds) {
			return DNull, incompatibleArrays("Arrays with differing dimensions are not compatible for concatenation.")
		}
		r.Dims, r.Bounds = append([]int32{x.Dims[0] + 1}, x.Dims[1:]...), x.Bounds
	default:
		e := incompatibleArrays("").(*pgerror.Error)
		return DNull, e.WithDetail("Arrays of %d and %d dimensions are not compatible for concatenation.",
			len(x.Dims), len(y.Dims))
	}
	return lengthened(r)
}

func sameInts(a, b []int32) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range a {
		if a[i] != b[i] {
			return false
		}
	}
	return true
}

// containsElement reports whether a contains e, which must not be NULL. It returns false early if the statement is
// canceled, so the caller must check ctx.Interrupted.
func containsElement(ctx *Context, t *T, a *Array, e Datum) bool {
	if t.Family == IntFamily {
		for i := range a.Elems {
			if a.Elems[i].I == e.I && !a.Elems[i].Null {
				return ctx.Interrupted() == nil
			}
		}
		return false
	}
	for _, mine := range a.Elems {
		if ctx.Interrupted() != nil {
			break
		}
		if !mine.Null && compareDatums(ctx, t, mine, e) == 0 {
			return true
		}
	}
	return false
}

func containsAll(ctx *Context, t *T, a, b *Array) (bool, error) {
	for _, e := range b.Elems {
		if e.Null || !containsElement(ctx, t, a, e) {
			return false, ctx.Interrupted()
		}
	}
	return true, nil
}

func overlap(ctx *Context, t *T, a, b *Array) (bool, error) {
	for _, e := range b.Elems {
		if err := ctx.Interrupted(); err != nil {
			return false, err
		}
		if !e.Null && containsElement(ctx, t, a, e) {
			return true, nil
		}
	}
	return false, ctx.Interrupted()
}

func defineArrays() {
	defineBind("array_append", func(args []*T, _ *T) EvalFunc {
		element := args[0].Elem
		return func(ctx *Context, a []Datum) (Datum, error) { return AppendElement(ctx, element, a[0], a[1]) }
	})
	defineBind("array_prepend", func(args []*T, _ *T) EvalFunc {
		element := args[1].Elem
		return func(_ *Context, a []Datum) (Datum, error) { return PrependElement(element, a[0], a[1]) }
	})
	defineBind("array_cat", func(args []*T, _ *T) EvalFunc {
		element := args[0].Elem
		return func(ctx *Context, a []Datum) (Datum, error) {
			if err := ctx.Reserve(totalSize(a)); err != nil {
				return DNull, err
			}
			return ConcatenateArrays(element, a[0], a[1])
		}
	})
	for name, test := range map[string]func(ctx *Context, t *T, a, b *Array) (bool, error){
		"arraycontains":  containsAll,
		"arraycontained": func(ctx *Context, t *T, a, b *Array) (bool, error) { return containsAll(ctx, t, b, a) },
		"arrayoverlap":   overlap,
	} {
		defineBind(name, func(args []*T, _ *T) EvalFunc {
			return func(ctx *Context, a []Datum) (Datum, error) {
				x, y := a[0].Array(), a[1].Array()
				if len(x.Elems) > 0 && !x.Elem.HasEquality() {
					return DNull, x.Elem.RequireEquality()
				}
				element := x.Elem
				if args[0].IsCollatable() { // A value does not know the collation of the call.
					element = args[0].Elem
				}
				holds, err := test(ctx, element, x, y)
				return Bool(holds), err
			}
		})
	}
}
