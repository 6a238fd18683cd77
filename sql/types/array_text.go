package types

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ascii"
)

// MaxDimensions is the maximum number of dimensions of an array.
const MaxDimensions = 6

const maxArrayElements = 1<<27 - 1

func malformedArray(text, detail string) *pgerror.Error {
	e := pgerror.Newf(pgerror.InvalidTextRepresentation, "malformed array literal: \"%s\"", text)
	e.Detail = detail
	return e
}

// arrayParser parses an array literal, '{…}', optionally preceded by bounds such as '[1:3][0:1]='.
type arrayParser struct {
	elem     *T
	text     string
	at       int
	dims     []int32 // the length at each depth, or -1 until the first sub-array at that depth ends
	elements []Datum // the elements as text, converted once the whole literal is known to be well-formed
	depth    int
	// leaf is the depth of the elements, or 0 until the first one has been seen.
	leaf int
}

func parseArray(ctx *Context, t *T, text string) (Datum, error) {
	p := &arrayParser{elem: t.Elem, text: text}
	p.elements = make([]Datum, 0, 1+strings.Count(text, string(rune(p.elem.Delimiter()))))
	bounds, explicit, err := p.header()
	if err != nil {
		return DNull, err
	}
	if p.at >= len(text) || text[p.at] != '{' {
		return DNull, malformedArray(text, "Array value must start with \"{\" or dimension information.")
	}
	if err := p.braces(); err != nil {
		return DNull, err
	}
	p.space()
	if p.at < len(text) {
		return DNull, malformedArray(text, "Junk after closing right brace.")
	}
	a := &Array{Elem: t.Elem}
	if len(p.elements) == 0 {
		if explicit != nil {
			return DNull, malformedArray(text, "Specified array dimensions do not match array contents.")
		}
		return ArrayOf(a), nil
	}
	a.Dims = p.dims[:p.leaf]
	a.Bounds = bounds
	if explicit == nil {
		for range a.Dims {
			a.Bounds = append(a.Bounds, 1)
		}
	} else if !sameInts(explicit, a.Dims) {
		return DNull, malformedArray(text, "Specified array dimensions do not match array contents.")
	}
	a.Elems, err = p.convert(ctx)
	return ArrayOf(a), err
}

// convert replaces the text of each element with its value.
func (p *arrayParser) convert(ctx *Context) (_ []Datum, err error) {
	// The slice was sized by counting delimiters in the text. Most of them were inside quoted elements, so release the
	// unused capacity.
	if cap(p.elements) > 2*len(p.elements) {
		p.elements = slices.Clone(p.elements)
	}
	converted := int64(0)
	for i, e := range p.elements {
		if e.Null {
			continue
		}
		if p.elements[i], err = Parse(ctx, p.elem, e.S); err != nil {
			return nil, err
		}
		converted += p.elements[i].Size()
		if err := ctx.step(converted); err != nil {
			return nil, err
		}
	}
	return slices.Clip(p.elements), nil
}

func (p *arrayParser) space() {
	for p.at < len(p.text) && ascii.IsSpace(p.text[p.at]) {
		p.at++
	}
}

// header parses the optional bounds in brackets.
func (p *arrayParser) header() (bounds, lengths []int32, err error) {
	p.space()
	for p.at < len(p.text) && p.text[p.at] == '[' {
		end := strings.IndexByte(p.text[p.at:], ']')
		if end < 0 {
			return nil, nil, malformedArray(p.text, "Missing \"]\" after array dimensions.")
		}
		low, high, ranged := strings.Cut(p.text[p.at+1:p.at+end], ":")
		if !ranged {
			low, high = "1", low
		}
		lower, err := strconv.ParseInt(low, 10, 32)
		if err != nil {
			return nil, nil, malformedArray(p.text, "\"[\" must introduce explicitly-specified array dimensions.")
		}
		upper, err := strconv.ParseInt(high, 10, 32)
		if err != nil {
			return nil, nil, malformedArray(p.text, "Missing array dimension value.")
		}
		if upper < lower {
			return nil, nil, pgerror.New(pgerror.ArraySubscriptError, "upper bound cannot be less than lower bound")
		}
		if upper == math.MaxInt32 {
			return nil, nil, pgerror.Newf(pgerror.ProgramLimitExceeded, "array upper bound is too large: %d", upper)
		}
		if len(bounds) == MaxDimensions {
			return nil, nil, errLiteralTooDeep()
		}
		bounds, lengths = append(bounds, int32(lower)), append(lengths, int32(upper-lower+1))
		p.at += end + 1
		p.space()
	}
	if bounds == nil {
		return nil, nil, nil
	}
	if p.at >= len(p.text) || p.text[p.at] != '=' {
		return nil, nil, malformedArray(p.text, "Missing \"=\" after array dimensions.")
	}
	p.at++
	p.space()
	if p.at >= len(p.text) || p.text[p.at] != '{' {
		return nil, nil, malformedArray(p.text, "Array contents must start with \"{\".")
	}
	return bounds, lengths, nil
}

// TooManyDimensions returns the error (54000) for an array of n dimensions.
func TooManyDimensions(n int) error {
	return pgerror.Newf(pgerror.ProgramLimitExceeded,
		"number of array dimensions (%d) exceeds the maximum allowed (%d)", n, MaxDimensions)
}

func errLiteralTooDeep() error {
	return pgerror.Newf(pgerror.ProgramLimitExceeded,
		"number of array dimensions exceeds the maximum allowed (%d)", MaxDimensions)
}

func (p *arrayParser) misquoted() error {
	return malformedArray(p.text, "Incorrectly quoted array element.")
}

func (p *arrayParser) ragged() error {
	return malformedArray(p.text, "Multidimensional arrays must have sub-arrays with matching dimensions.")
}

// braces reads one {…}; p.at is at the opening brace.
func (p *arrayParser) braces() error {
	p.depth++
	if p.depth > MaxDimensions {
		return errLiteralTooDeep()
	}
	if len(p.dims) < p.depth {
		p.dims = append(p.dims, -1)
	}
	p.at++
	count := int32(0)
	for first := true; ; first = false {
		p.space()
		if p.at >= len(p.text) {
			return malformedArray(p.text, "Unexpected end of input.")
		}
		if p.text[p.at] == '}' && first {
			break
		}
		if err := p.item(); err != nil {
			return err
		}
		count++
		p.space()
		if p.at >= len(p.text) {
			return malformedArray(p.text, "Unexpected end of input.")
		}
		if p.text[p.at] == '}' {
			break
		}
		if p.text[p.at] == '{' {
			return malformedArray(p.text, "Unexpected \"{\" character.")
		}
		if p.text[p.at] != p.elem.Delimiter() {
			return malformedArray(p.text, "Unexpected array element.")
		}
		p.at++
	}
	p.at++
	p.depth--
	if before := p.dims[p.depth]; before >= 0 && before != count {
		return p.ragged()
	}
	p.dims[p.depth] = count
	return nil
}

func (p *arrayParser) item() error {
	if c := p.text[p.at]; c == '{' {
		if p.leaf != 0 && p.depth >= p.leaf {
			return p.ragged()
		}
		return p.braces()
	} else if c == p.elem.Delimiter() || c == '}' {
		return malformedArray(p.text, "Unexpected \""+string(rune(c))+"\" character.")
	}
	if (p.leaf != 0 && p.leaf != p.depth) || len(p.dims) > p.depth {
		return p.ragged()
	}
	p.leaf = p.depth
	s, quoted, err := p.element()
	if err != nil {
		return err
	}
	if len(p.elements) >= maxArrayElements {
		return pgerror.Newf(pgerror.ProgramLimitExceeded, "array size exceeds the maximum allowed (%d)",
			maxArrayElements)
	}
	element := String(s)
	if !quoted && strings.EqualFold(s, "null") {
		element = DNull
	}
	p.elements = append(p.elements, element)
	return nil
}

// element reads the text of one element.
func (p *arrayParser) element() (string, bool, error) {
	var b []byte
	quoted := false
	if p.text[p.at] == '"' {
		quoted = true
		for p.at++; ; p.at++ {
			if p.at >= len(p.text) {
				return "", false, malformedArray(p.text, "Unexpected end of input.")
			}
			if p.text[p.at] == '"' {
				p.at++
				break
			}
			if p.text[p.at] == '\\' {
				p.at++
				if p.at >= len(p.text) {
					return "", false, malformedArray(p.text, "Unexpected end of input.")
				}
			}
			b = append(b, p.text[p.at])
		}
		p.space()
		if p.at < len(p.text) && p.text[p.at] != p.elem.Delimiter() && p.text[p.at] != '}' && p.text[p.at] != '{' {
			return "", false, p.misquoted()
		}
		return string(b), true, nil
	}
	kept := 0 // the length without trailing spaces
	for ; p.at < len(p.text) && p.text[p.at] != p.elem.Delimiter() && p.text[p.at] != '}'; p.at++ {
		c := p.text[p.at]
		switch {
		case c == '{':
			return "", false, malformedArray(p.text, "Unexpected \"{\" character.")
		case c == '"':
			return "", false, p.misquoted()
		case c == '\\':
			p.at++
			if p.at >= len(p.text) {
				return "", false, malformedArray(p.text, "Unexpected end of input.")
			}
			quoted = true
			b = append(b, p.text[p.at])
			kept = len(b)
			continue
		}
		b = append(b, c)
		if !ascii.IsSpace(c) {
			kept = len(b)
		}
	}
	return string(b[:kept]), quoted, nil
}

func appendArray(b []byte, ctx *Context, a *Array) []byte {
	if len(a.Elems) == 0 {
		return append(b, "{}"...)
	}
	for _, lower := range a.Bounds {
		if lower == 1 {
			continue
		}
		for i := range a.Bounds {
			b = append(strconv.AppendInt(append(b, '['), int64(a.Bounds[i]), 10), ':')
			b = append(strconv.AppendInt(b, int64(a.Bounds[i])+int64(a.Dims[i])-1, 10), ']')
		}
		b = append(b, '=')
		break
	}
	at := 0
	return appendBraces(b, ctx, a, 0, &at)
}

func appendBraces(b []byte, ctx *Context, a *Array, dimension int, at *int) []byte {
	b = append(b, '{')
	for i := range a.Dims[dimension] {
		if i > 0 {
			b = append(b, a.Elem.Delimiter())
		}
		if dimension+1 < len(a.Dims) {
			b = appendBraces(b, ctx, a, dimension+1, at)
			continue
		}
		if e := a.Elems[*at]; e.Null {
			b = append(b, "NULL"...)
		} else {
			start := len(b)
			b = quoteElement(AppendText(b, ctx, a.Elem, e), start, a.Elem.Delimiter())
		}
		*at++
	}
	return append(b, '}')
}

// quoteElement quotes the array element in b[start:] if necessary.
func quoteElement(b []byte, start int, delimiter byte) []byte {
	text := b[start:]
	quote := len(text) == 0 || (len(text) == 4 && strings.EqualFold(string(text), "null"))
	escapes := 0
	for _, c := range text {
		switch {
		case c == '"' || c == '\\':
			escapes++
			quote = true
		case c == '{' || c == '}' || c == delimiter || ascii.IsSpace(c):
			quote = true
		}
	}
	if !quote {
		return b
	}
	return append(b[:start], quotedText(string(text), escapes, true)...)
}

// quotedText encloses text in double quotes. If the parameter backslash is true, it escapes " and \ with a backslash,
// as in an array literal. Otherwise it doubles them, as in a row literal. escapes is the number of such characters, and
// only sizes the buffer.
func quotedText(text string, escapes int, backslash bool) []byte {
	q := make([]byte, 0, len(text)+escapes+2)
	q = append(q, '"')
	for i := range len(text) {
		if c := text[i]; c == '"' || c == '\\' {
			if backslash {
				q = append(q, '\\')
			} else {
				q = append(q, c)
			}
		}
		q = append(q, text[i])
	}
	return append(q, '"')
}

// parseVector parses an int2vector or oidvector, which is a list of numbers separated by spaces.
func parseVector(t *T, text string) (Datum, error) {
	var elements []Datum
	for word := range strings.FieldsSeq(text) {
		d, err := parseBase(nil, t.Elem, word)
		if err != nil {
			return DNull, err
		}
		elements = append(elements, d)
	}
	return ArrayOf(VectorOf(t, elements)), nil
}

// VectorOf returns an int2vector or oidvector, whose first index is 0.
func VectorOf(t *T, elements []Datum) *Array {
	a := NewArray(t.Elem, elements)
	if len(elements) == 0 {
		a.Dims = []int32{0}
	}
	a.Bounds = []int32{0}
	return a
}

func appendVector(b []byte, a *Array) []byte {
	for i, e := range a.Elems {
		if i > 0 {
			b = append(b, ' ')
		}
		b = strconv.AppendInt(b, e.I, 10)
	}
	return b
}
