package spatial

import (
	"encoding/binary"
	"math"
	"math/bits"
)

// The flags in the type word of EWKB. ISO's WKB instead adds 1000 to the kind for Z, and 2000 for M.
const (
	flagZ    = 0x80000000
	flagM    = 0x40000000
	flagSRID = 0x20000000
)

// WKB describes a variant of well-known binary. The zero value is the form of a datum.
type WKB struct{ ISO, BigEndian bool }

// Encode returns the datum of a geometry.
func (g Geometry) Encode() string {
	var small [64]byte
	return string(WKB{}.Append(small[:0], g))
}

// Append appends the binary form of a geometry.
func (w WKB) Append(b []byte, g Geometry) []byte {
	word := uint32(g.Kind) | uint32(g.Layout)*flagM
	if w.ISO {
		word = uint32(g.Kind) + [...]uint32{XYZ: 1000, XYM: 2000, XYZM: 3000}[g.Layout]
	} else if g.SRID != 0 {
		word |= flagSRID
	}
	if w.BigEndian {
		b = w.word(append(b, 0), word)
	} else {
		b = w.word(append(b, 1), word)
	}
	if word&flagSRID != 0 {
		b = w.word(b, uint32(g.SRID))
	}
	switch {
	case g.Kind == Point && (len(g.Vertices) == 0 || (math.IsNaN(g.Vertices[0].X) && math.IsNaN(g.Vertices[0].Y))):
		nan := math.NaN()
		return w.vertices(b, g.Layout, Vertex{nan, nan, nan, nan})
	case g.Kind == Point:
		return w.vertices(b, g.Layout, g.Vertices[0])
	case g.Kind == LineString:
		return w.path(b, g.Layout, g.Vertices)
	}
	b = w.word(b, uint32(len(g.Parts)))
	for _, p := range g.Parts {
		p.Layout, p.SRID = g.Layout, 0
		if g.Kind == Polygon {
			b = w.path(b, g.Layout, p.Vertices)
		} else {
			b = w.Append(b, p)
		}
	}
	return b
}

func (w WKB) word(b []byte, n uint32) []byte {
	if w.BigEndian {
		return binary.BigEndian.AppendUint32(b, n)
	}
	return binary.LittleEndian.AppendUint32(b, n)
}

func (w WKB) path(b []byte, l Layout, path []Vertex) []byte {
	return w.vertices(w.word(b, uint32(len(path))), l, path...)
}

func (w WKB) vertices(b []byte, l Layout, vertices ...Vertex) []byte {
	const quietNaN = 0x7ff8 << 48
	var numbers [4]float64
	for _, v := range vertices {
		for _, f := range l.Append(numbers[:0], v) {
			n := math.Float64bits(f)
			if math.IsNaN(f) {
				n = quietNaN
			}
			if w.BigEndian {
				n = bits.ReverseBytes64(n)
			}
			b = binary.LittleEndian.AppendUint64(b, n)
		}
	}
	return b
}

// wkbReader reads WKB and EWKB. After an error, it returns zeros.
type wkbReader struct {
	rest      string
	bigEndian bool
	err       error
}

func (r *wkbReader) fail(err error) {
	if r.err == nil {
		r.rest, r.err = "", err
	}
}

func (r *wkbReader) truncated() { r.fail(Invalid("WKB structure does not match expected size!")) }

// take returns the next n bytes, at most 8.
func (r *wkbReader) take(n int) (s string) {
	if len(r.rest) < n {
		r.truncated()
		return "\x00\x00\x00\x00\x00\x00\x00\x00"
	}
	s, r.rest = r.rest[:n], r.rest[n:]
	return s
}

func (r *wkbReader) word() uint32 {
	n := binary.LittleEndian.Uint32([]byte(r.take(4)))
	if r.bigEndian {
		return bits.ReverseBytes32(n)
	}
	return n
}

// count reads the number of the items that follow, each of which takes at least size bytes.
func (r *wkbReader) count(size int) int {
	n := int(r.word())
	if n > len(r.rest)/size {
		r.truncated()
		return 0
	}
	return n
}

func (r *wkbReader) number(at int) float64 {
	n := binary.LittleEndian.Uint64([]byte(r.rest[at : at+8]))
	if r.bigEndian {
		n = bits.ReverseBytes64(n)
	}
	return math.Float64frombits(n)
}

func (r *wkbReader) vertex(l Layout) (v Vertex) {
	size := 8 * l.Size()
	if len(r.rest) < size {
		r.truncated()
		return v
	}
	v.X, v.Y = r.number(0), r.number(8)
	if l.HasZ() {
		v.Z = r.number(16)
	}
	if l.HasM() {
		v.M = r.number(size - 8)
	}
	r.rest = r.rest[size:]
	return v
}

// point reads the vertex of a point, and reports false if the point is empty.
func (r *wkbReader) point(l Layout) (Vertex, bool) {
	v := r.vertex(l)
	return v, !math.IsNaN(v.X) || !math.IsNaN(v.Y)
}

func (r *wkbReader) path(l Layout) []Vertex {
	path := make([]Vertex, r.count(8*l.Size()))
	for i := range path {
		path[i] = r.vertex(l)
	}
	return path
}

func (r *wkbReader) header() (h Modifier) {
	order := r.take(1)[0]
	if order > 1 {
		r.fail(Invalid("Invalid endian flag value encountered."))
	}
	r.bigEndian = order == 0
	word := r.word()
	code := word & 0x0fffffff
	switch kind := code % 1000; {
	case code >= 4000 || kind == 0 || int(kind) >= len(kindNames):
		r.fail(Invalid("Unknown WKB type (%d)!", code))
	case Kind(kind) > Collection:
		r.fail(Kind(kind).unsupported())
	default:
		h.Kind, h.Layout = Kind(kind), Layout(word&(flagZ|flagM)/flagM)|[...]Layout{XY, XYZ, XYM, XYZM}[code/1000]
	}
	if word&flagSRID != 0 {
		srid, err := CheckSRID(int64(int32(r.word())))
		if err != nil {
			r.fail(err)
		}
		h.SRID = srid
	}
	return h
}

// body reads the geometry that follows a header.
func (r *wkbReader) body(h Modifier, depth int) Geometry {
	g := Geometry{Kind: h.Kind, Layout: h.Layout, SRID: h.SRID}
	if depth > MaxDepth {
		r.fail(tooDeep())
	}
	switch g.Kind {
	case Point:
		if v, ok := r.point(g.Layout); ok {
			g.Vertices = []Vertex{v}
		}
	case LineString:
		g.Vertices = r.path(g.Layout)
	case Polygon:
		for range r.count(4) {
			g.Parts = append(g.Parts, g.NewLine(r.path(g.Layout)...))
		}
		if len(g.Parts) > 0 && g.Parts[0].IsEmpty() {
			g.Parts = nil
		}
	default:
		for n := r.count(9); n > 0 && r.err == nil; n-- {
			part := r.header()
			if g.Kind != Collection && part.Kind != g.Kind.Single() {
				r.fail(Invalid("%s cannot contain %s element", g.Kind, part.Kind))
			} else if part.Layout != g.Layout {
				r.fail(mixedLayouts())
			}
			part.SRID = g.SRID
			g.Parts = append(g.Parts, r.body(part, depth+1))
		}
	}
	return g
}

// ParseWKB reads WKB or EWKB in either byte order, and ignores any bytes after it. It does not call CheckPaths. The
// error is 22023, 54001 beyond MaxDepth, or 0A000 for a curve or a surface.
func ParseWKB(data string) (Geometry, error) {
	r := wkbReader{rest: data}
	g := r.body(r.header(), 1)
	return g, r.err
}

// Decode is the inverse of Encode.
func Decode(datum string) Geometry {
	g, _ := ParseWKB(datum) // A datum is well formed.
	return g
}

// HeaderOf returns the kind, layout and SRID of a datum.
func HeaderOf(datum string) Modifier {
	r := wkbReader{rest: datum}
	return r.header()
}

// PointOf returns the vertex of a datum if that is a point and is not empty. It does not allocate.
func PointOf(datum string) (Vertex, bool) {
	r := wkbReader{rest: datum}
	h := r.header()
	if h.Kind != Point {
		return Vertex{}, false
	}
	return r.point(h.Layout)
}

// BoundsOf is like Decode(datum).Bounds(), but covers only X and Y and does not allocate.
func BoundsOf(datum string) Box {
	r, b := wkbReader{rest: datum}, EmptyBox()
	for r.rest != "" { // The members of collections follow each other.
		h, paths := r.header(), 0
		switch h.Kind {
		case Point:
			if v, ok := r.point(h.Layout); ok {
				b.addFlat(v.X, v.Y)
			}
		case LineString:
			paths = 1
		case Polygon:
			paths = r.count(4)
		default:
			r.word()
		}
		for size := 8 * h.Layout.Size(); paths > 0; paths-- {
			end := r.count(size) * size
			for at := 0; at < end; at += size {
				b.addFlat(r.number(at), r.number(at+8))
			}
			r.rest = r.rest[end:]
		}
	}
	return b
}

// AppendHex appends bytes as upper-case hexadecimal digits. For a datum, that is its text form.
func AppendHex(b []byte, data string) []byte {
	const digits = "0123456789ABCDEF"
	for i := range len(data) {
		b = append(b, digits[data[i]>>4], digits[data[i]&15])
	}
	return b
}

// SortKey returns the bytes by which datums are compared. Only identical datums are equal. Empty geometries come first,
// and the others follow a Hilbert curve through the centers of their boxes, so that neighbors tend to sort together.
func SortKey(datum string) string {
	b := BoundsOf(datum)
	if b.IsEmpty() {
		return "\x00" + datum
	}
	center := b.Min.Toward(b.Max, 0.5)
	if !center.IsFinite() {
		return "\x02" + datum
	}
	x, y, position := math.Float32bits(float32(center.X)), math.Float32bits(float32(center.Y)), uint64(0)
	for bit := 31; bit >= 0; bit-- {
		right, up := x>>bit&1, y>>bit&1
		position = position<<2 | uint64(3*right^up)
		if up == 0 {
			x, y = y^-right, x^-right
		}
	}
	return string(binary.BigEndian.AppendUint64([]byte{1}, position)) + datum
}
