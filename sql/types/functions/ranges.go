package functions

import (
	"unsafe"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

func defineRanges(d Definitions) {
	for name, subtype := range map[string]string{
		"int4": "int4", "int8": "int8", "num": "numeric", "ts": "timestamp", "tstz": "timestamptz", "date": "date",
	} {
		d.Bind(name+"range("+subtype+","+subtype+")", newRange)
		d.Bind(name+"range("+subtype+","+subtype+",text)", newRange)
		d.Bind(name+"multirange()", newMultirange)
		d.Bind(name+"multirange(_"+name+"range)", newMultirange)
	}
	d.Bind("multirange(anyrange)", newMultirange)
	for _, t := range []string{"anyrange", "anymultirange"} {
		d.Scalar("isempty("+t+")", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return types.Bool(len(a[0].Ranges()) == 0), nil
		})
		for _, upper := range []bool{false, true} {
			name := "lower"
			if upper {
				name = "upper"
			}
			d.Scalar(name+"("+t+")", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
				if b, ok := boundOf(a[0], upper); ok && !b.Infinite {
					return b.Value, nil
				}
				return types.DNull, nil
			})
			d.Scalar(name+"_inc("+t+")", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
				b, _ := boundOf(a[0], upper)
				return types.Bool(b.Inclusive), nil
			})
			d.Scalar(name+"_inf("+t+")", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
				b, _ := boundOf(a[0], upper)
				return types.Bool(b.Infinite), nil
			})
		}
		d.Aggregate("range_agg("+t+")", func(_ []*types.T, ret *types.T) func() types.Accumulator {
			return func() types.Accumulator { return &rangeUnion{t: ret} }
		})
		d.Aggregate("range_intersect_agg("+t+")", func(_ []*types.T, ret *types.T) func() types.Accumulator {
			return func() types.Accumulator {
				return &fold{combine: func(_ *types.Context, a, b types.Datum) (types.Datum, error) {
					return intersection(ret, a, b), nil
				}}
			}
		})
	}
	d.Bind("range_merge(anyrange,anyrange)", func(_ []*types.T, ret *types.T) types.EvalFunc {
		return func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return types.RangeOf(types.SpanRanges(ret.Subtype, a[0].Range(), a[1].Range())), nil
		}
	})
	d.Bind("range_merge(anymultirange)", func(_ []*types.T, ret *types.T) types.EvalFunc {
		return func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			span := &types.Range{Empty: true}
			for _, r := range a[0].Ranges() {
				span = types.SpanRanges(ret.Subtype, span, r)
			}
			return types.RangeOf(span), nil
		}
	})
	d.Rows("unnest(anymultirange)", func(_ *types.Context, a []types.Datum) (types.RowSource, error) {
		var values []types.Datum
		for _, r := range a[0].Ranges() {
			values = append(values, types.RangeOf(r))
		}
		return &ValueRows{Values: values}, nil
	})
}

// boundOf returns the lower or upper bound of a range or multirange, or false if it is empty.
func boundOf(d types.Datum, upper bool) (types.RangeBound, bool) {
	ranges := d.Ranges()
	switch {
	case len(ranges) == 0:
		return types.RangeBound{}, false
	case upper:
		return ranges[len(ranges)-1].Upper, true
	}
	return ranges[0].Lower, true
}

// newRange implements the range constructors, which take two bounds and optional flags such as "[)".
func newRange(_ []*types.T, ret *types.T) types.EvalFunc {
	return func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		flags := "[)"
		if len(a) == 3 {
			if a[2].Null {
				return types.DNull, pgerror.New(pgerror.DataException,
					"range constructor flags argument must not be null")
			}
			flags = a[2].S
		}
		switch flags {
		case "[]", "[)", "(]", "()":
		default:
			return types.DNull, pgerror.New(pgerror.Syntax, "invalid range bound flags").
				WithHint("Valid values are \"[]\", \"[)\", \"(]\", and \"()\".")
		}
		r, err := types.NewRange(ret, types.RangeBound{Value: a[0], Infinite: a[0].Null, Inclusive: flags[0] == '['},
			types.RangeBound{Value: a[1], Infinite: a[1].Null, Inclusive: flags[1] == ']'})
		return types.RangeOf(r), err
	}
}

// newMultirange implements the multirange constructors, which take no argument, a range, or an array of ranges.
func newMultirange(args []*types.T, ret *types.T) types.EvalFunc {
	return func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		var ranges []*types.Range
		switch {
		case len(a) == 0:
		case args[0].Family != types.ArrayFamily:
			ranges = a[0].Ranges()
		case len(a[0].Array().Dims) > 1:
			return types.DNull, pgerror.New(pgerror.CardinalityViolation,
				"multiranges cannot be constructed from multidimensional arrays")
		default:
			for _, e := range a[0].Array().Elems {
				if e.Null {
					return types.DNull, pgerror.New(pgerror.NullValueNotAllowed,
						"multirange values cannot contain null members")
				}
				ranges = append(ranges, e.Range())
			}
		}
		return types.MultirangeOf(types.NewMultirange(ret, ranges)), nil
	}
}

func intersection(t *types.T, a, b types.Datum) types.Datum {
	if t.Family == types.MultirangeFamily {
		return types.MultirangeOf(
			types.NewMultirange(t, types.IntersectRanges(t.Subtype.Subtype, a.Ranges(), b.Ranges())))
	}
	if common := types.IntersectRanges(t.Subtype, a.Ranges(), b.Ranges()); len(common) > 0 {
		return types.RangeOf(common[0])
	}
	return types.RangeOf(&types.Range{Empty: true})
}

// rangeUnion implements range_agg, which collects ranges into a multirange of type t.
type rangeUnion struct {
	t      *types.T
	ranges []*types.Range
	some   bool
	bytes  int64
}

func (u *rangeUnion) Add(_ *types.Context, a []types.Datum) error {
	u.ranges, u.some = append(u.ranges, a[0].Ranges()...), true
	u.bytes += a[0].Size()
	return nil
}

func (u *rangeUnion) Result(*types.Context) (types.Datum, error) {
	if !u.some {
		return types.DNull, nil
	}
	return types.MultirangeOf(types.NewMultirange(u.t, u.ranges)), nil
}

func (u *rangeUnion) MemoryBytes() int64 { return int64(unsafe.Sizeof(*u)) + u.bytes }
