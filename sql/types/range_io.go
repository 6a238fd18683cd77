package types

import (
	"encoding/binary"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ascii"
)

func malformedRange(text, detail string) error {
	return pgerror.Newf(pgerror.InvalidTextRepresentation, "malformed range literal: \"%s\"", text).
		WithDetail("%s", detail)
}

func parseRange(ctx *Context, t *T, text string) (Datum, error) {
	s := ascii.TrimSpace(text)
	if len(s) >= 5 && strings.EqualFold(s[:5], "empty") {
		if len(s) > 5 {
			return DNull, malformedRange(text, "Junk after \"empty\" key word.")
		}
		return RangeOf(&Range{Empty: true}), nil
	}
	if s == "" || (s[0] != '[' && s[0] != '(') {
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
	lower.Infinite = low == nil
	if !lower.Infinite {
		if lower.Value, err = Parse(ctx, t.Subtype, *low); err != nil {
			return DNull, err
		}
	}
	upper.Infinite = high == nil
	if !upper.Infinite {
		if upper.Value, err = Parse(ctx, t.Subtype, *high); err != nil {
			return DNull, err
		}
	}
	r, err := NewRange(t, lower, upper)
	return RangeOf(r), err
}

// rangeBoundText reads a bound up to the next comma, parenthesis or bracket, with which rest begins. value is nil for
// an omitted bound.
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
			i++
			if i < len(s) {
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
	b = append(b, '(')
	if r.Lower.Inclusive {
		b[len(b)-1] = '['
	}
	b = append(appendRangeBound(b, ctx, subtype, r.Lower), ',')
	b = append(appendRangeBound(b, ctx, subtype, r.Upper), ')')
	if r.Upper.Inclusive {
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
	s, ok := strings.CutPrefix(ascii.TrimSpace(text), "{")
	if !ok {
		return DNull, malformedMultirange(text, "Missing left brace.")
	}
	var ranges []*Range
	bytes := int64(0)
	for s = ascii.TrimSpace(s); !strings.HasPrefix(s, "}") || ranges != nil; {
		end := 0
		switch {
		case s == "":
			return DNull, malformedMultirange(text, "Unexpected end of input.")
		case len(s) >= 5 && strings.EqualFold(s[:5], "empty"):
			end = 5
		case s[0] == '[' || s[0] == '(':
			end = rangeLength(s)
			if end < 0 {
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
		s = ascii.TrimSpace(s[end:])
		if strings.HasPrefix(s, "}") {
			break
		}
		if s == "" {
			return DNull, malformedMultirange(text, "Unexpected end of input.")
		}
		if s[0] != ',' {
			return DNull, malformedMultirange(text, "Expected comma or end of multirange.")
		}
		s = ascii.TrimSpace(s[1:])
	}
	if len(s) > 1 {
		return DNull, malformedMultirange(text, "Junk after closing right brace.")
	}
	return MultirangeOf(NewMultirange(t, ranges)), nil
}

// rangeLength returns the length of the range literal at the start of s, or -1 if it is unterminated.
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
