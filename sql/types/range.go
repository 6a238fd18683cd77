package types

import (
	"slices"
	"sort"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/checked"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// Range is an immutable value of a range type, in canonical form. Integer and date ranges are always [lower,upper).
type Range struct {
	Lower, Upper RangeBound
	// Empty ranges have no bounds.
	Empty bool
}

// RangeBound is the lower or upper bound of a range.
type RangeBound struct {
	Value     Datum // a value of the subtype, unless Infinite is set
	Infinite  bool
	Inclusive bool
	Upper     bool
}

// Multirange is an immutable value of a multirange type. Its ranges are sorted and non-empty, and neither overlap nor
// touch.
type Multirange struct{ Ranges []*Range }

// RangeOf returns a range datum. r must not change afterwards.
func RangeOf(r *Range) Datum { return Datum{Ref: r} }

// MultirangeOf returns a multirange datum.
func MultirangeOf(m *Multirange) Datum { return Datum{Ref: m} }

// Range returns the value of a range datum that is not NULL.
func (d Datum) Range() *Range { return d.Ref.(*Range) }

// Ranges returns the non-empty ranges of a non-NULL range or multirange datum. The caller must not modify them.
func (d Datum) Ranges() []*Range {
	if m, ok := d.Ref.(*Multirange); ok {
		return m.Ranges
	}
	if r := d.Range(); !r.Empty {
		return []*Range{r}
	}
	return nil
}

// compareBoundValues compares the values of two bounds, ignoring whether they are inclusive.
func compareBoundValues(subtype *T, a, b RangeBound) int {
	side := func(b RangeBound) int {
		switch {
		case !b.Infinite:
			return 0
		case b.Upper:
			return 1
		}
		return -1
	}
	if a.Infinite || b.Infinite {
		return side(a) - side(b)
	}
	return Compare(subtype, a.Value, b.Value)
}

// compareBounds orders bounds, taking inclusiveness into account: "(1" comes after "[1", and "1)" before "1]".
func compareBounds(subtype *T, a, b RangeBound) int {
	if c := compareBoundValues(subtype, a, b); c != 0 || a.Infinite {
		return c
	}
	offset := func(b RangeBound) int {
		switch {
		case b.Inclusive:
			return 0
		case b.Upper:
			return -1
		}
		return 1
	}
	return offset(a) - offset(b)
}

func compareRanges(subtype *T, a, b *Range) int {
	if a.Empty || b.Empty {
		return int(bit(b.Empty)) - int(bit(a.Empty))
	}
	if c := compareBounds(subtype, a.Lower, b.Lower); c != 0 {
		return c
	}
	return compareBounds(subtype, a.Upper, b.Upper)
}

func compareMultiranges(subtype *T, a, b *Multirange) int {
	return slices.CompareFunc(a.Ranges, b.Ranges, func(x, y *Range) int { return compareRanges(subtype, x, y) })
}

func (r *Range) hash(h uint64, subtype *T) uint64 {
	if r.Empty {
		return mixHash(h, hashNull)
	}
	for _, b := range []RangeBound{r.Lower, r.Upper} {
		h = mixHash(h, bit(b.Infinite)<<1|bit(b.Inclusive))
		if !b.Infinite {
			h = HashTo(h, subtype, b.Value)
		}
	}
	return h
}

func rangeError(message string) *pgerror.Error { return pgerror.New(pgerror.DataException, message) }

// NewRange returns the canonical range of type t between two bounds, and sets their Upper fields. It returns 22000 if
// the lower bound is greater.
func NewRange(t *T, lower, upper RangeBound) (*Range, error) {
	lower.Upper, upper.Upper = false, true
	lower.Inclusive, upper.Inclusive = lower.Inclusive && !lower.Infinite, upper.Inclusive && !upper.Infinite
	c := compareBoundValues(t.Subtype, lower, upper)
	if c > 0 {
		return nil, rangeError("range lower bound must be less than or equal to range upper bound")
	}
	if c == 0 && !(lower.Inclusive && upper.Inclusive) {
		return &Range{Empty: true}, nil
	}
	if !isDiscrete(t.Subtype) || t.Schema != "" { // A user-defined range type has no canonical form.
		return &Range{Lower: lower, Upper: upper}, nil
	}
	var err error
	if !lower.Inclusive {
		if lower, err = nextBound(t.Subtype, lower); err != nil {
			return nil, err
		}
	}
	if upper.Inclusive {
		if upper, err = nextBound(t.Subtype, upper); err != nil {
			return nil, err
		}
	}
	if compareBounds(t.Subtype, lower, upper) > 0 { // An infinite date has stayed inclusive.
		return &Range{Empty: true}, nil
	}
	return &Range{Lower: lower, Upper: upper}, nil
}

// isDiscrete reports whether every value of a subtype has a successor.
func isDiscrete(t *T) bool { return t.OID == Int4OID || t.OID == Int8OID || t.OID == DateOID }

// nextBound moves a bound to the next value and inverts Inclusive.
func nextBound(subtype *T, b RangeBound) (RangeBound, error) {
	if b.Infinite || (subtype.OID == DateOID && datetime.IsInfinite(b.Value.I)) {
		return b, nil
	}
	v, ok := checked.Add(b.Value.I, 1)
	switch {
	case subtype.OID == DateOID:
		if v >= datetime.EndDate {
			return b, pgerror.New(pgerror.DatetimeFieldOverflow, "date out of range")
		}
	case !ok:
		return b, typeOutOfRange(subtype)
	default:
		if _, err := intOf(subtype, v); err != nil {
			return b, err
		}
	}
	b.Value, b.Inclusive = Int(v), !b.Inclusive
	return b, nil
}

// NewMultirange returns the union of the ranges as a value of the multirange type t.
func NewMultirange(t *T, ranges []*Range) *Multirange {
	subtype := t.Subtype.Subtype
	sorted := slices.DeleteFunc(slices.Clone(ranges), func(r *Range) bool { return r.Empty })
	slices.SortFunc(sorted, func(a, b *Range) int { return compareRanges(subtype, a, b) })
	m := &Multirange{}
	for _, r := range sorted {
		if n := len(m.Ranges); n > 0 {
			last := m.Ranges[n-1]
			if overlapping(subtype, last, r) || boundsTouch(subtype, last.Upper, r.Lower) {
				m.Ranges[n-1] = SpanRanges(subtype, last, r)
				continue
			}
		}
		m.Ranges = append(m.Ranges, r)
	}
	return m
}

// SpanRanges returns the smallest range that contains both ranges.
func SpanRanges(subtype *T, a, b *Range) *Range {
	switch {
	case a.Empty:
		return b
	case b.Empty:
		return a
	}
	r := *a
	if compareBounds(subtype, b.Lower, r.Lower) < 0 {
		r.Lower = b.Lower
	}
	if compareBounds(subtype, b.Upper, r.Upper) > 0 {
		r.Upper = b.Upper
	}
	return &r
}

func overlapping(subtype *T, a, b *Range) bool {
	return compareBounds(subtype, a.Lower, b.Upper) <= 0 && compareBounds(subtype, b.Lower, a.Upper) <= 0
}

// boundsTouch reports whether an upper and a lower bound are adjacent, with neither a gap nor an overlap.
func boundsTouch(subtype *T, upper, lower RangeBound) bool {
	return !upper.Infinite && !lower.Infinite && Compare(subtype, upper.Value, lower.Value) == 0 &&
		upper.Inclusive != lower.Inclusive
}

// intersectRanges returns the intersection of two ranges, or nil if it is empty.
func intersectRanges(subtype *T, a, b *Range) *Range {
	if !overlapping(subtype, a, b) {
		return nil
	}
	r := *a
	if compareBounds(subtype, b.Lower, r.Lower) > 0 {
		r.Lower = b.Lower
	}
	if compareBounds(subtype, b.Upper, r.Upper) < 0 {
		r.Upper = b.Upper
	}
	return &r
}

// IntersectRanges returns the intersection of two lists of ranges. Like the other functions on lists, it requires them
// to be sorted and disjoint, as in a multirange.
func IntersectRanges(subtype *T, a, b []*Range) []*Range {
	var common []*Range
	for len(a) > 0 && len(b) > 0 {
		if r := intersectRanges(subtype, a[0], b[0]); r != nil {
			common = append(common, r)
		}
		if compareBounds(subtype, a[0].Upper, b[0].Upper) < 0 {
			a = a[1:]
		} else {
			b = b[1:]
		}
	}
	return common
}

// subtractRange returns the parts of a that lie before and after b.
func subtractRange(subtype *T, a, b *Range) []*Range {
	if !overlapping(subtype, a, b) {
		return []*Range{a}
	}
	opposite := func(b RangeBound) RangeBound {
		b.Inclusive, b.Upper = !b.Inclusive, !b.Upper
		return b
	}
	var rest []*Range
	if compareBounds(subtype, a.Lower, b.Lower) < 0 {
		rest = append(rest, &Range{Lower: a.Lower, Upper: opposite(b.Lower)})
	}
	if compareBounds(subtype, a.Upper, b.Upper) > 0 {
		rest = append(rest, &Range{Lower: opposite(b.Upper), Upper: a.Upper})
	}
	return rest
}

func subtractRanges(subtype *T, a, b []*Range) []*Range {
	var rest []*Range
	for _, x := range a {
		parts := []*Range{x}
		for ; len(b) > 0; b = b[1:] {
			// The ranges of b are sorted, so b[0] can only overlap the last of the parts of x that remain.
			if last := len(parts) - 1; last >= 0 {
				parts = append(parts[:last], subtractRange(subtype, parts[last], b[0])...)
			}
			if compareBounds(subtype, b[0].Upper, x.Upper) >= 0 {
				break
			}
		}
		rest = append(rest, parts...)
	}
	return rest
}

// containsRanges reports whether each range in b lies within a range in a.
func containsRanges(subtype *T, a, b []*Range) bool {
	for _, y := range b {
		a = a[sort.Search(len(a), func(i int) bool { return compareBounds(subtype, a[i].Upper, y.Upper) >= 0 }):]
		if len(a) == 0 || compareBounds(subtype, a[0].Lower, y.Lower) > 0 {
			return false
		}
	}
	return true
}

// subtypeOf returns the type of the bounds of a range or multirange.
func subtypeOf(t *T) *T {
	if t.Family == MultirangeFamily {
		return t.Subtype.Subtype
	}
	return t.Subtype
}

// rangeTests implements the predicates on ranges and multiranges, under PostgreSQL's names. A range is treated as a
// multirange with one member.
var rangeTests = map[string]func(subtype *T, a, b []*Range) bool{
	"overlaps": func(subtype *T, a, b []*Range) bool { return len(IntersectRanges(subtype, a, b)) > 0 },
	"contains": containsRanges,
	"contained_by": func(subtype *T, a, b []*Range) bool {
		return containsRanges(subtype, b, a)
	},
	"before": whereBoth(func(subtype *T, a, b []*Range) bool {
		return compareBounds(subtype, a[len(a)-1].Upper, b[0].Lower) < 0
	}),
	"after": whereBoth(func(subtype *T, a, b []*Range) bool {
		return compareBounds(subtype, a[0].Lower, b[len(b)-1].Upper) > 0
	}),
	"overleft": whereBoth(func(subtype *T, a, b []*Range) bool {
		return compareBounds(subtype, a[len(a)-1].Upper, b[len(b)-1].Upper) <= 0
	}),
	"overright": whereBoth(func(subtype *T, a, b []*Range) bool {
		return compareBounds(subtype, a[0].Lower, b[0].Lower) >= 0
	}),
	"adjacent": whereBoth(func(subtype *T, a, b []*Range) bool {
		return boundsTouch(subtype, a[len(a)-1].Upper, b[0].Lower) ||
			boundsTouch(subtype, b[len(b)-1].Upper, a[0].Lower)
	}),
}

// whereBoth wraps a predicate so that it is false if either operand is empty.
func whereBoth(test func(subtype *T, a, b []*Range) bool) func(subtype *T, a, b []*Range) bool {
	return func(subtype *T, a, b []*Range) bool { return len(a) > 0 && len(b) > 0 && test(subtype, a, b) }
}

func defineRanges() {
	for name, test := range rangeTests {
		bound := func(args []*T, _ *T) EvalFunc {
			subtype := subtypeOf(args[0])
			return func(_ *Context, a []Datum) (Datum, error) {
				return Bool(test(subtype, a[0].Ranges(), a[1].Ranges())), nil
			}
		}
		for _, pattern := range []string{
			"range_*", "range_*_multirange", "multirange_*_range", "multirange_*_multirange",
		} {
			defineBind(strings.Replace(pattern, "*", name, 1), bound)
		}
	}
	for _, c := range comparisons {
		compare := func(args []*T, _ *T) EvalFunc {
			t := args[0]
			return func(_ *Context, a []Datum) (Datum, error) { return Bool(c.holds(Compare(t, a[0], a[1]))), nil }
		}
		defineBind("range_"+c.suffix, compare)
		defineBind("multirange_"+c.suffix, compare)
	}
	containsElement := func(ranges, element int) func(args []*T, _ *T) EvalFunc {
		return func(args []*T, _ *T) EvalFunc {
			subtype := subtypeOf(args[ranges])
			return func(_ *Context, a []Datum) (Datum, error) {
				point := []*Range{{
					Lower: RangeBound{Value: a[element], Inclusive: true},
					Upper: RangeBound{Value: a[element], Inclusive: true, Upper: true},
				}}
				return Bool(containsRanges(subtype, a[ranges].Ranges(), point)), nil
			}
		}
	}
	for _, name := range []string{"range", "multirange"} {
		defineBind(name+"_contains_elem", containsElement(0, 1))
		defineBind("elem_contained_by_"+name, containsElement(1, 0))
	}
	defineRangeSets()
}

// defineRangeSets implements union, intersection and difference. For ranges, the result must be a single range.
func defineRangeSets() {
	for name, combine := range map[string]struct {
		of   func(subtype *T, a, b []*Range) []*Range
		what string
	}{
		"union":     {func(_ *T, a, b []*Range) []*Range { return slices.Concat(a, b) }, "union"},
		"intersect": {IntersectRanges, "intersection"},
		"minus":     {subtractRanges, "difference"},
	} {
		defineBind("multirange_"+name, func(_ []*T, ret *T) EvalFunc {
			return func(_ *Context, a []Datum) (Datum, error) {
				return MultirangeOf(NewMultirange(ret, combine.of(subtypeOf(ret), a[0].Ranges(), a[1].Ranges()))), nil
			}
		})
		defineBind("range_"+name, func(_ []*T, ret *T) EvalFunc {
			return func(_ *Context, a []Datum) (Datum, error) {
				switch m := NewMultirange(
					ret.Multirange, combine.of(ret.Subtype, a[0].Ranges(), a[1].Ranges()),
				); len(m.Ranges) {
				case 0:
					return RangeOf(&Range{Empty: true}), nil
				case 1:
					return RangeOf(m.Ranges[0]), nil
				}
				return DNull, rangeError("result of range " + combine.what + " would not be contiguous")
			}
		})
	}
	defineBind("multirange_constructor1", func(_ []*T, ret *T) EvalFunc {
		return func(_ *Context, a []Datum) (Datum, error) {
			return MultirangeOf(NewMultirange(ret, a[0].Ranges())), nil
		}
	})
}
