package spatial

import (
	"bytes"
	"encoding/hex"
	"errors"
	"math"
	"strconv"
	"strings"
)

// DefaultDigits is the number of decimal places that most text formats keep.
const DefaultDigits = 15

// AppendNumber appends the shortest text that identifies f, rounded to at most the given number of decimal places.
// Very large and very small numbers get an exponent.
func AppendNumber(b []byte, f float64, digits int) []byte {
	switch size := math.Abs(f); {
	case f == 0:
		return append(b, '0')
	case math.IsNaN(f):
		return append(b, "NaN"...)
	case f < 0:
		start := len(b)
		b = AppendNumber(append(b, '-'), size, digits)
		if string(b[start:]) == "-0" {
			return append(b[:start], '0')
		}
		return b
	case math.IsInf(f, 0):
		return append(b, "Infinity"...)
	case size >= 1e15 || size <= 1e-8:
		mantissa, exponent, _ := strings.Cut(strconv.FormatFloat(f, 'e', -1, 64), "e")
		b = append(appendRounded(b, []byte(mantissa), digits), 'e', exponent[0])
		return append(b, strings.TrimLeft(exponent[1:], "0")...)
	}
	var text [40]byte
	return appendRounded(b, strconv.AppendFloat(text[:0], f, 'f', -1, 64), digits)
}

// appendRounded appends an unsigned decimal number, which it may modify, with ties rounded to even.
func appendRounded(b, number []byte, digits int) []byte {
	point := bytes.IndexByte(number, '.')
	end := point + 1 + max(digits, 0)
	if point < 0 || end >= len(number) {
		return append(b, number...)
	}
	kept, dropped := bytes.TrimSuffix(number[:end], []byte(".")), string(number[end:])
	carry := dropped > "5" || (dropped == "5" && kept[len(kept)-1]&1 == 1)
	for i := len(kept) - 1; carry && i >= 0; i-- {
		if kept[i] == '9' {
			kept[i] = '0'
		} else if kept[i] != '.' {
			kept[i], carry = kept[i]+1, false
		}
	}
	if carry {
		b = append(b, '1')
	}
	return append(b, bytes.TrimSuffix(bytes.TrimRight(number[:end], "0"), []byte("."))...)
}

// AppendVertex appends the coordinates of a vertex with a separator between them.
func AppendVertex(b []byte, l Layout, v Vertex, separator byte, digits int) []byte {
	var numbers [4]float64
	for _, f := range l.Append(numbers[:0], v) {
		b = append(AppendNumber(b, f, digits), separator)
	}
	return b[:len(b)-1]
}

// WKT describes a variant of well-known text: that of ISO, or the extended one with an SRID.
type WKT struct {
	Extended bool
	Digits   int
}

// Format returns the text of a geometry.
func (w WKT) Format(g Geometry) string {
	var b []byte
	if w.Extended && g.SRID != 0 {
		b = append(b, "SRID="+strconv.Itoa(int(g.SRID))+";"...)
	}
	return string(w.tagged(b, g, g.Layout))
}

func (w WKT) tagged(b []byte, g Geometry, l Layout) []byte {
	b = append(b, strings.ToUpper(g.Kind.String())...)
	if !w.Extended && l != XY {
		return w.body(append(b, " "+l.Suffix()+" "...), g, l)
	}
	if l == XYM {
		b = append(b, 'M')
	}
	if len(g.Vertices)+len(g.Parts) == 0 {
		b = append(b, ' ')
	}
	return w.body(b, g, l)
}

func (w WKT) body(b []byte, g Geometry, l Layout) []byte {
	if len(g.Vertices)+len(g.Parts) == 0 {
		return append(b, "EMPTY"...)
	}
	b = append(b, '(')
	for _, v := range g.Vertices {
		b = append(AppendVertex(b, l, v, ' ', w.Digits), ',')
	}
	for _, p := range g.Parts {
		switch {
		case g.Kind == Collection:
			b = w.tagged(b, p, l)
		case g.Kind == MultiPoint && w.Extended && !p.IsEmpty():
			b = AppendVertex(b, l, p.Vertices[0], ' ', w.Digits)
		default:
			b = w.body(b, p, l)
		}
		b = append(b, ',')
	}
	return append(b[:len(b)-1], ')')
}

// scanner reads the tokens of a text form. After an error, it finds no more.
type scanner struct {
	text string
	at   int
	err  error
}

func (s *scanner) fail(err error) {
	if s.err == nil {
		s.at, s.err = len(s.text), err
	}
}

func (s *scanner) syntaxError() {
	if s.err != nil {
		return
	}
	before := strings.ToValidUTF8(s.text[max(s.at-40, 0):min(s.at+1, len(s.text))], "")
	s.fail(Invalid("parse error - invalid geometry").
		WithHint("\"%s\" <-- parse error at position %d within geometry", before, s.at+1))
}

// rest returns the unread text after any spaces.
func (s *scanner) rest() string {
	for s.at < len(s.text) && s.text[s.at] <= ' ' {
		s.at++
	}
	return s.text[s.at:]
}

// accept skips a token if it is next, without regard to case.
func (s *scanner) accept(token string) bool {
	rest := s.rest()
	found := len(rest) >= len(token) && strings.EqualFold(rest[:len(token)], token)
	if found {
		s.at += len(token)
	}
	return found
}

func (s *scanner) expect(token string) {
	if !s.accept(token) {
		s.syntaxError()
	}
}

// finish returns the first error, or one for unread text.
func (s *scanner) finish() error {
	if s.rest() != "" {
		s.syntaxError()
	}
	return s.err
}

// numbers appends the numbers that come next, up to the capacity of the slice.
func (s *scanner) numbers(into []float64) []float64 {
	for len(into) < cap(into) {
		token := s.rest()
		end := strings.IndexFunc(token, func(r rune) bool { return r <= ' ' || r == ',' || r == ')' || r == ']' })
		if end <= 0 || strings.ContainsAny(token[:end], "xX_") {
			break
		}
		f, err := strconv.ParseFloat(token[:end], 64)
		if err != nil && !errors.Is(err, strconv.ErrRange) {
			break
		}
		into, s.at = append(into, f), s.at+end
	}
	return into
}

// kind reads the name of a kind and its suffix. It reports false if there is none.
func (s *scanner) kind() (kind Kind, l Layout, ok bool) {
	rest, length := s.rest(), 0
	for k, name := range kindNames {
		if len(name) > length && len(rest) >= len(name) && strings.EqualFold(rest[:len(name)], name) {
			kind, length = Kind(k), len(name)
		}
	}
	s.at += length
	if kind > Collection {
		s.fail(kind.unsupported())
	}
	if s.accept("Z") {
		l = XYZ
	}
	if s.accept("M") {
		l |= XYM
	}
	return kind, l, length > 0
}

// srid reads the prefix "SRID=n;", if there is one.
func (s *scanner) srid() int32 {
	if !s.accept("SRID=") {
		return 0
	}
	digits, _, _ := strings.Cut(s.rest(), ";")
	n, err := strconv.ParseInt(strings.TrimSpace(digits), 10, 64)
	if err != nil {
		s.syntaxError()
		return 0
	}
	s.at += len(digits)
	s.expect(";")
	srid, err := CheckSRID(n)
	if err != nil {
		s.fail(err)
	}
	return srid
}

// wktReader reads WKT. The first suffix or vertex determines the layout of the whole geometry.
type wktReader struct {
	scanner
	layout      Layout
	layoutKnown bool
}

func mixedLayouts() error { return Invalid("can not mix dimensionality in a geometry") }

func (r *wktReader) tagged(depth int) Geometry {
	kind, l, _ := r.kind()
	if kind == AnyKind {
		r.syntaxError()
	}
	if l != XY {
		if r.layoutKnown && l != r.layout {
			r.fail(mixedLayouts())
		}
		r.layout, r.layoutKnown = l, true
	}
	return r.body(kind, depth)
}

func (r *wktReader) body(kind Kind, depth int) Geometry {
	g := Geometry{Kind: kind}
	if depth > MaxDepth {
		r.fail(tooDeep())
	}
	if r.accept("EMPTY") {
		return g
	}
	r.expect("(")
	for more := r.err == nil; more; more = kind != Point && r.accept(",") {
		switch rest := r.rest(); {
		case kind <= LineString:
			g.Vertices = append(g.Vertices, r.vertex())
		case kind == Polygon:
			g.Parts = append(g.Parts, r.body(LineString, depth))
		case kind == Collection:
			g.Parts = append(g.Parts, r.tagged(depth+1))
		case kind == MultiPoint && rest != "" && !strings.Contains("(eE", rest[:1]) && depth < MaxDepth:
			g.Parts = append(g.Parts, g.NewPoint(r.vertex()))
		default:
			g.Parts = append(g.Parts, r.body(kind.Single(), depth+1))
		}
	}
	r.expect(")")
	return g
}

func (r *wktReader) vertex() Vertex {
	var numbers [4]float64
	n := len(r.numbers(numbers[:0]))
	switch {
	case n < 2:
		r.syntaxError()
	case !r.layoutKnown:
		r.layout, r.layoutKnown = [...]Layout{3: XYZ, 4: XYZM}[n], true
	case n != r.layout.Size():
		r.fail(mixedLayouts())
	}
	return r.layout.Vertex(numbers[:])
}

// ParseWKT reads WKT or EWKT. Its errors are those of ParseWKB and CheckPaths.
func ParseWKT(text string) (Geometry, error) {
	r := wktReader{scanner: scanner{text: text}}
	srid := r.srid()
	g := r.tagged(1)
	g.Layout, g.SRID = r.layout, srid
	if err := r.finish(); err != nil {
		return g, err
	}
	return g, g.CheckPaths()
}

// Parse is the input function of geometry. It reads EWKT, GeoJSON, or EWKB in hexadecimal digits.
func Parse(text string) (Geometry, error) {
	s := scanner{text: text}
	srid := s.srid()
	if strings.HasPrefix(text, "{") {
		return ParseGeoJSON(text)
	}
	if !strings.HasPrefix(s.rest(), "0") {
		return ParseWKT(text)
	}
	data, err := hex.DecodeString(s.rest())
	if err != nil {
		return Geometry{}, Invalid("invalid hexadecimal digits in geometry")
	}
	g, err := ParseWKB(string(data))
	if srid != 0 {
		g.SRID = srid
	}
	return g, err
}
