package types

import (
	"encoding/binary"
	"slices"
	"sort"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Range is a value of a range type. It is immutable, and in its canonical form:
// bounds of integers and dates are [lower,upper).
type Range struct {
	Lower, Upper RangeBound
	// Empty ranges have no bounds.
	Empty bool
}

// RangeBound is where a range begins or ends.
type RangeBound struct {
	Value     Datum // of the subtype, unless Infinite
	Infinite  bool
	Inclusive bool
	Upper     bool
}

// Multirange is a value of a multirange type: ranges in their order that neither
// are empty nor touch each other. It is immutable.
type Multirange struct{ Ranges []*Range }

// RangeOf and MultirangeOf return datums; the values must not change afterwards.
func RangeOf(r *Range) Datum { return Datum{Ref: r} }

// MultirangeOf returns a multirange datum.
func MultirangeOf(m *Multirange) Datum { return Datum{Ref: m} }

// Range returns the value of a range datum that is not NULL.
func (d Datum) Range() *Range { return d.Ref.(*Range) }

// Ranges returns the ranges that are not empty of a range or a multirange datum
// that is not NULL. They must not be changed.
func (d Datum) Ranges() []*Range {
	if m, ok := d.Ref.(*Multirange); ok {
		return m.Ranges
	}
	if r := d.Range(); !r.Empty {
		return []*Range{r}
	}
	return nil
}

// compareBoundValues compares where two bounds lie, whether inclusive or not.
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

// compareBounds is the order of bounds: (1 comes behind [1, and 1) before 1].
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
		if h = mixHash(h, bit(b.Infinite)<<1|bit(b.Inclusive)); !b.Infinite {
			h = HashTo(h, subtype, b.Value)
		}
	}
	return h
}

func rangeError(message string) *pgerror.Error { return pgerror.New(pgerror.DataException, message) }

// NewRange returns the range of type t between two bounds, whose Upper it sets.
// 22000 where the lower one is greater.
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
	if !isDiscrete(t.Subtype) {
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
	if compareBoundValues(t.Subtype, lower, upper) >= 0 {
		return &Range{Empty: true}, nil
	}
	return &Range{Lower: lower, Upper: upper}, nil
}

// isDiscrete reports whether each value of a subtype has a next one.
func isDiscrete(t *T) bool { return t.OID == Int4OID || t.OID == Int8OID || t.OID == DateOID }

// nextBound moves a bound to the next value and turns its Inclusive around.
func nextBound(subtype *T, b RangeBound) (RangeBound, error) {
	if b.Infinite || subtype.OID == DateOID && isInfiniteTime(b.Value.I) {
		return b, nil
	}
	v, ok := addInt64(b.Value.I, 1)
	switch {
	case subtype.OID == DateOID:
		if v >= endDate {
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

// NewMultirange returns the multirange that has what the ranges have. t is the
// multirange's type.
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

// SpanRanges returns the smallest range that has both.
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

// boundsTouch reports whether nothing lies between the end of a range and the
// beginning of another, and nothing in both.
func boundsTouch(subtype *T, upper, lower RangeBound) bool {
	return !upper.Infinite && !lower.Infinite && Compare(subtype, upper.Value, lower.Value) == 0 &&
		upper.Inclusive != lower.Inclusive
}

// intersectRanges returns nil where two ranges have nothing in common.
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

// IntersectRanges returns what two lists of ranges have in common. Like the other functions of lists, it needs them
// sorted and disjoint, as in a multirange.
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

// subtractRange returns what a has before and behind b.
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
			if last := len(parts) - 1; last >= 0 { // Only the last part can overlap a later range.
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

// containsRanges reports whether each of b lies within one of a.
func containsRanges(subtype *T, a, b []*Range) bool {
	for _, y := range b {
		a = a[sort.Search(len(a), func(i int) bool { return compareBounds(subtype, a[i].Upper, y.Upper) >= 0 }):]
		if len(a) == 0 || compareBounds(subtype, a[0].Lower, y.Lower) > 0 {
			return false
		}
	}
	return true
}

func malformedRange(text, detail string) error {
	return pgerror.Newf(pgerror.InvalidTextRepresentation, "malformed range literal: \"%s\"", text).
		WithDetail("%s", detail)
}

func parseRange(ctx *Context, t *T, text string) (Datum, error) {
	s := trimSpace(text)
	if len(s) >= 5 && strings.EqualFold(s[:5], "empty") {
		if len(s) > 5 {
			return DNull, malformedRange(text, "Junk after \"empty\" key word.")
		}
		return RangeOf(&Range{Empty: true}), nil
	}
	if s == "" || s[0] != '[' && s[0] != '(' {
		return DNull, malformedRange(text, "Missing left parenthesis or bracket.")
	}
	lower := RangeBound{Inclusive: s[0] == '['}
	low, rest, ok := rangeBoundText(s[1:])
	switch {
	case !ok:
		return DNull, malformedRange(text, "Unexpected end of input.")
	case rest[0] != ',':
		return DNull, malformedRange(text, "Missing comma after lower bound.")
	}
	high, rest, ok := rangeBoundText(rest[1:])
	switch {
	case !ok:
		return DNull, malformedRange(text, "Unexpected end of input.")
	case rest[0] == ',':
		return DNull, malformedRange(text, "Too many commas.")
	case len(rest) > 1:
		return DNull, malformedRange(text, "Junk after right parenthesis or bracket.")
	}
	upper := RangeBound{Inclusive: rest[0] == ']'}
	var err error
	if lower.Infinite = low == nil; !lower.Infinite {
		if lower.Value, err = Parse(ctx, t.Subtype, *low); err != nil {
			return DNull, err
		}
	}
	if upper.Infinite = high == nil; !upper.Infinite {
		if upper.Value, err = Parse(ctx, t.Subtype, *high); err != nil {
			return DNull, err
		}
	}
	r, err := NewRange(t, lower, upper)
	return RangeOf(r), err
}

// rangeBoundText reads a bound up to , ) or ], with which rest begins; nil: there
// is none.
func rangeBoundText(s string) (value *string, rest string, ok bool) {
	if s != "" && strings.IndexByte(",)]", s[0]) >= 0 {
		return nil, s, true
	}
	var b []byte
	quoted := false
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case !quoted && strings.IndexByte(",)]", c) >= 0:
			text := string(b)
			return &text, s[i:], true
		case c == '\\':
			if i++; i < len(s) {
				b = append(b, s[i])
			}
		case c == '"' && quoted && i+1 < len(s) && s[i+1] == '"':
			i++
			b = append(b, '"')
		case c == '"':
			quoted = !quoted
		default:
			b = append(b, c)
		}
	}
	return nil, "", false
}

func appendRange(b []byte, ctx *Context, subtype *T, r *Range) []byte {
	if r.Empty {
		return append(b, "empty"...)
	}
	if b = append(b, '('); r.Lower.Inclusive {
		b[len(b)-1] = '['
	}
	b = append(appendRangeBound(b, ctx, subtype, r.Lower), ',')
	if b = append(appendRangeBound(b, ctx, subtype, r.Upper), ')'); r.Upper.Inclusive {
		b[len(b)-1] = ']'
	}
	return b
}

func appendRangeBound(b []byte, ctx *Context, subtype *T, bound RangeBound) []byte {
	if bound.Infinite {
		return b
	}
	start := len(b)
	b = AppendText(b, ctx, subtype, bound.Value)
	text := string(b[start:])
	if text != "" && !strings.ContainsAny(text, "\"\\()[], \t\n\v\f\r") {
		return b
	}
	return append(b[:start], quotedText(text, strings.Count(text, `"`)+strings.Count(text, `\`), false)...)
}

func malformedMultirange(text, detail string) error {
	return pgerror.Newf(pgerror.InvalidTextRepresentation, "malformed multirange literal: \"%s\"", text).
		WithDetail("%s", detail)
}

func parseMultirange(ctx *Context, t *T, text string) (Datum, error) {
	s, ok := strings.CutPrefix(trimSpace(text), "{")
	if !ok {
		return DNull, malformedMultirange(text, "Missing left brace.")
	}
	var ranges []*Range
	bytes := int64(0)
	for s = trimSpace(s); !strings.HasPrefix(s, "}") || ranges != nil; {
		end := 0
		switch {
		case s == "":
			return DNull, malformedMultirange(text, "Unexpected end of input.")
		case len(s) >= 5 && strings.EqualFold(s[:5], "empty"):
			end = 5
		case s[0] == '[' || s[0] == '(':
			if end = rangeLength(s); end < 0 {
				return DNull, malformedMultirange(text, "Unexpected end of input.")
			}
		default:
			return DNull, malformedMultirange(text, "Expected range start.")
		}
		d, err := parseRange(ctx, t.Subtype, s[:end])
		if err != nil {
			return DNull, err
		}
		ranges, bytes = append(ranges, d.Range()), bytes+d.Size()
		if err := ctx.step(bytes); err != nil {
			return DNull, err
		}
		if s = trimSpace(s[end:]); strings.HasPrefix(s, "}") {
			break
		}
		if s == "" {
			return DNull, malformedMultirange(text, "Unexpected end of input.")
		}
		if s[0] != ',' {
			return DNull, malformedMultirange(text, "Expected comma or end of multirange.")
		}
		s = trimSpace(s[1:])
	}
	if len(s) > 1 {
		return DNull, malformedMultirange(text, "Junk after closing right brace.")
	}
	return MultirangeOf(NewMultirange(t, ranges)), nil
}

// rangeLength returns how long the range is with which s begins, -1 if it has no end.
func rangeLength(s string) int {
	quoted := false
	for i := 1; i < len(s); i++ {
		switch c := s[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case !quoted && (c == ')' || c == ']'):
			return i + 1
		}
	}
	return -1
}

func appendMultirange(b []byte, ctx *Context, t *T, m *Multirange) []byte {
	b = append(b, '{')
	for i, r := range m.Ranges {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendRange(b, ctx, t.Subtype.Subtype, r)
	}
	return append(b, '}')
}

// Flags of a range in binary form.
const (
	rangeEmptyWire = 1 << iota
	lowerInclusiveWire
	upperInclusiveWire
	lowerInfiniteWire
	upperInfiniteWire
)

func appendRangeBinary(b []byte, subtype *T, r *Range) ([]byte, error) {
	if r.Empty {
		return append(b, rangeEmptyWire), nil
	}
	b = append(b, byte(bit(r.Lower.Inclusive)*lowerInclusiveWire|bit(r.Upper.Inclusive)*upperInclusiveWire|
		bit(r.Lower.Infinite)*lowerInfiniteWire|bit(r.Upper.Infinite)*upperInfiniteWire))
	for _, bound := range []RangeBound{r.Lower, r.Upper} {
		if bound.Infinite {
			continue
		}
		var err error
		if b, err = appendSized(b, subtype, bound.Value); err != nil {
			return nil, err
		}
	}
	return b, nil
}

func parseRangeBinary(ctx *Context, t *T, b []byte) (Datum, error) {
	if len(b) == 0 {
		return DNull, pgerror.New(pgerror.ProtocolViolation, "insufficient data left in message")
	}
	flags, r := b[0], &binaryReader{ctx: ctx, b: b[1:]}
	if flags&rangeEmptyWire != 0 {
		if len(r.b) > 0 {
			return DNull, wrongLength(t)
		}
		return RangeOf(&Range{Empty: true}), nil
	}
	lower := RangeBound{Infinite: flags&lowerInfiniteWire != 0, Inclusive: flags&lowerInclusiveWire != 0}
	upper := RangeBound{Infinite: flags&upperInfiniteWire != 0, Inclusive: flags&upperInclusiveWire != 0}
	for _, bound := range []*RangeBound{&lower, &upper} {
		if bound.Infinite {
			continue
		}
		var err error
		if bound.Value, err = r.value(t.Subtype); err != nil {
			return DNull, err
		}
		if bound.Value.Null {
			return DNull, wrongLength(t)
		}
	}
	if len(r.b) > 0 {
		return DNull, wrongLength(t)
	}
	value, err := NewRange(t, lower, upper)
	return RangeOf(value), err
}

func appendMultirangeBinary(b []byte, t *T, m *Multirange) ([]byte, error) {
	b = binary.BigEndian.AppendUint32(b, uint32(len(m.Ranges)))
	for _, r := range m.Ranges {
		var err error
		if b, err = appendSized(b, t.Subtype, RangeOf(r)); err != nil {
			return nil, err
		}
	}
	return b, nil
}

func parseMultirangeBinary(ctx *Context, t *T, b []byte) (Datum, error) {
	r := &binaryReader{ctx: ctx, b: b}
	var ranges []*Range
	count := r.int32()
	if count < 0 {
		return DNull, wrongLength(t)
	}
	for range count {
		d, err := r.value(t.Subtype)
		if err != nil {
			return DNull, err
		}
		if d.Null {
			return DNull, wrongLength(t)
		}
		ranges = append(ranges, d.Range())
	}
	if r.short || len(r.b) > 0 {
		return DNull, wrongLength(t)
	}
	return MultirangeOf(NewMultirange(t, ranges)), nil
}

// subtypeOf is the type of a range's or a multirange's bounds.
func subtypeOf(t *T) *T {
	if t.Family == MultirangeFamily {
		return t.Subtype.Subtype
	}
	return t.Subtype
}

// rangeTests are the operators between ranges and multiranges, by PostgreSQL's
// names: a range is a multirange of one.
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

// whereBoth makes a test false where one side is empty.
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

// defineRangeSets defines union, intersection and difference. Those of ranges
// must be one range again.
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
