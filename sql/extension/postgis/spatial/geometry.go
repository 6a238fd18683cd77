// Package spatial defines the values of the extension postgis: geometries, boxes and spheroids, with their text and
// binary forms. The packages below it compute with these values, and package postgis turns that into SQL functions.
//
// The sources are OGC 06-103r4 (Simple Feature Access), the PostGIS manual, and the observed behavior of PostGIS 3.6.
// Nothing may be taken from the source code or the tests of PostGIS, which are under the GPL.
//
// The datum of a geometry or a geography is its little-endian EWKB. Any sequence of points can be stored, so all code
// must tolerate rings that are open or too short, and coordinates that are not finite.
package spatial

import (
	"iter"
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Kind is the type of a geometry, numbered as in WKB.
type Kind uint8

// The supported kinds. AnyKind occurs only in a Modifier.
const (
	AnyKind Kind = iota
	Point
	LineString
	Polygon
	MultiPoint
	MultiLineString
	MultiPolygon
	Collection
)

// kindNames also has the kinds that are refused.
var kindNames = []string{
	"Geometry", "Point", "LineString", "Polygon", "MultiPoint", "MultiLineString", "MultiPolygon", "GeometryCollection",
	"CircularString", "CompoundCurve", "CurvePolygon", "MultiCurve", "MultiSurface", "Curve", "Surface",
	"PolyhedralSurface", "Tin", "Triangle",
}

func (k Kind) String() string {
	if int(k) >= len(kindNames) {
		return "Invalid type"
	}
	return kindNames[k]
}

// IsCollection reports whether the parts of a geometry of this kind are geometries in their own right.
func (k Kind) IsCollection() bool { return k >= MultiPoint }

// Multi returns the kind of a collection whose parts all have the kind k.
func (k Kind) Multi() Kind { return min(k+MultiPoint-Point, Collection) }

// Single returns the kind of the parts of a MultiPoint, MultiLineString or MultiPolygon, and otherwise k.
func (k Kind) Single() Kind {
	if k.IsCollection() && k != Collection {
		return k - MultiPoint + Point
	}
	return k
}

func (k Kind) unsupported() error { return pgerror.Unsupported("the geometry type " + k.String()) }

// Layout says which coordinates the vertices have besides X and Y.
type Layout uint8

// The layouts, numbered as by ST_Zmflag.
const (
	XY Layout = iota
	XYM
	XYZ
	XYZM
)

// HasZ reports whether vertices have an elevation.
func (l Layout) HasZ() bool { return l&XYZ != 0 }

// HasM reports whether vertices have a measure.
func (l Layout) HasM() bool { return l&XYM != 0 }

// Size returns the number of coordinates of a vertex.
func (l Layout) Size() int { return 2 + int(l&1+l>>1) }

// Suffix returns the letters that follow the name of a kind.
func (l Layout) Suffix() string { return [...]string{"", "M", "Z", "ZM"}[l] }

// Append appends the coordinates of a vertex.
func (l Layout) Append(numbers []float64, v Vertex) []float64 {
	numbers = append(numbers, v.X, v.Y)
	if l.HasZ() {
		numbers = append(numbers, v.Z)
	}
	if l.HasM() {
		numbers = append(numbers, v.M)
	}
	return numbers
}

// Vertex is the inverse of Append.
func (l Layout) Vertex(numbers []float64) Vertex {
	v := Vertex{X: numbers[0], Y: numbers[1]}
	if l.HasZ() {
		v.Z = numbers[2]
	}
	if l.HasM() {
		v.M = numbers[l.Size()-1]
	}
	return v
}

// Vertex is a position. The coordinates that its geometry lacks are zero.
type Vertex struct{ X, Y, Z, M float64 }

// VertexBytes bounds the memory for one vertex of a result, from its construction to its encoding.
const VertexBytes = 160

// Flat returns the vertex without Z and M.
func (v Vertex) Flat() Vertex { return Vertex{X: v.X, Y: v.Y} }

// At reports whether two vertices have the same X and Y.
func (v Vertex) At(w Vertex) bool { return v.X == w.X && v.Y == w.Y }

// IsFinite reports whether X and Y are neither infinite nor NaN.
func (v Vertex) IsFinite() bool {
	return math.Abs(v.X) <= math.MaxFloat64 && math.Abs(v.Y) <= math.MaxFloat64
}

// Toward returns the position at a fraction of the straight way to w.
func (v Vertex) Toward(w Vertex, f float64) Vertex {
	if f == 1 {
		return w
	}
	return Vertex{v.X + (w.X-v.X)*f, v.Y + (w.Y-v.Y)*f, v.Z + (w.Z-v.Z)*f, v.M + (w.M-v.M)*f}
}

// Geometry is a decoded geometry or geography. Functions do not modify the geometries that they are given, and their
// results may share memory with them.
type Geometry struct {
	Kind Kind
	// Layout and SRID are those of the outermost geometry. The values in its parts are ignored when it is encoded.
	Layout Layout
	SRID   int32
	// Vertices is set for a LineString, and has at most one element for a Point.
	Vertices []Vertex
	// Parts has the members of a collection, or the rings of a Polygon as LineStrings with the shell first.
	Parts []Geometry
}

// MaxDepth is the number of levels to which geometries may be nested.
const MaxDepth = 200

// Invalid returns an error with SQLSTATE 22023.
func Invalid(format string, args ...any) *pgerror.Error {
	return pgerror.Newf(pgerror.InvalidParameterValue, format, args...)
}

// NewPoint returns a point with the layout and SRID of g.
func (g Geometry) NewPoint(v Vertex) Geometry {
	return Geometry{Kind: Point, Layout: g.Layout, SRID: g.SRID, Vertices: []Vertex{v}}
}

// NewLine returns a line or ring with the layout and SRID of g.
func (g Geometry) NewLine(vertices ...Vertex) Geometry {
	return Geometry{Kind: LineString, Layout: g.Layout, SRID: g.SRID, Vertices: vertices}
}

// New returns a polygon, a collection or an empty geometry with the layout and SRID of g.
func (g Geometry) New(kind Kind, parts ...Geometry) Geometry {
	return Geometry{Kind: kind, Layout: g.Layout, SRID: g.SRID, Parts: parts}
}

// NewCollection returns the most specific kind of collection for the parts, with the layout and SRID of g.
func (g Geometry) NewCollection(parts ...Geometry) Geometry {
	if len(parts) == 0 || slices.ContainsFunc(parts, func(p Geometry) bool { return p.Kind != parts[0].Kind }) {
		return g.New(Collection, parts...)
	}
	return g.New(parts[0].Kind.Multi(), parts...)
}

// NewSimplest is like NewCollection, but returns a single part as it is.
func (g Geometry) NewSimplest(parts ...Geometry) Geometry {
	if len(parts) != 1 {
		return g.NewCollection(parts...)
	}
	only := parts[0]
	only.Layout, only.SRID = g.Layout, g.SRID
	return only
}

// Flat returns the geometry with the layout XY.
func (g Geometry) Flat() Geometry {
	g.Layout = XY
	return g
}

// IsEmpty reports whether the geometry has no vertices.
func (g Geometry) IsEmpty() bool {
	return len(g.Vertices) == 0 && !slices.ContainsFunc(g.Parts, func(p Geometry) bool { return !p.IsEmpty() })
}

// IsClosed reports whether a line has vertices and ends where it begins in the plane.
func (g Geometry) IsClosed() bool { return len(g.Vertices) > 0 && g.Vertices[0].At(g.Last()) }

// Last returns the last vertex of a line that is not empty.
func (g Geometry) Last() Vertex { return g.Vertices[len(g.Vertices)-1] }

// IsFinite reports whether all vertices are finite.
func (g Geometry) IsFinite() bool {
	return !slices.ContainsFunc(g.Vertices, func(v Vertex) bool { return !v.IsFinite() }) &&
		!slices.ContainsFunc(g.Parts, func(p Geometry) bool { return !p.IsFinite() })
}

// NumVertices counts the vertices of all parts.
func (g Geometry) NumVertices() int {
	n := len(g.Vertices)
	for _, p := range g.Parts {
		n += p.NumVertices()
	}
	return n
}

// Dimension returns 0 for points, 1 for lines and 2 for polygons, or the highest of these for a collection.
func (g Geometry) Dimension() (d int) {
	if g.Kind != Collection {
		return int(g.Kind.Single() - Point)
	}
	for _, p := range g.Parts {
		d = max(d, p.Dimension())
	}
	return d
}

// Elements returns the points, lines and polygons in g that are not empty and have a kind, which may be AnyKind.
func (g Geometry) Elements(kind Kind) []Geometry { return g.appendElements(nil, kind) }

func (g Geometry) appendElements(found []Geometry, kind Kind) []Geometry {
	if g.Kind.IsCollection() {
		for _, p := range g.Parts {
			found = p.appendElements(found, kind)
		}
	} else if (kind == AnyKind || kind == g.Kind) && !g.IsEmpty() {
		found = append(found, g)
	}
	return found
}

// Paths yields the vertices of each point, line and ring that has any.
func (g Geometry) Paths() iter.Seq[[]Vertex] {
	return func(yield func([]Vertex) bool) { g.eachPath(yield) }
}

func (g Geometry) eachPath(yield func([]Vertex) bool) bool {
	for _, p := range g.Parts {
		if !p.eachPath(yield) {
			return false
		}
	}
	return len(g.Vertices) == 0 || yield(g.Vertices)
}

// AllVertices returns a copy of the vertices of all parts.
func (g Geometry) AllVertices() []Vertex {
	all := make([]Vertex, 0, g.NumVertices())
	for path := range g.Paths() {
		all = append(all, path...)
	}
	return all
}

// MapParts returns g with each of its direct parts replaced.
func (g Geometry) MapParts(f func(Geometry) Geometry) Geometry {
	g.Parts = slices.Clone(g.Parts)
	for i, p := range g.Parts {
		g.Parts[i] = f(p)
	}
	return g
}

// MapPaths returns g with each of its Paths replaced. The function may modify its argument.
func (g Geometry) MapPaths(f func([]Vertex) []Vertex) Geometry {
	if len(g.Vertices) > 0 {
		g.Vertices = f(slices.Clone(g.Vertices))
	}
	return g.MapParts(func(p Geometry) Geometry { return p.MapPaths(f) })
}

// Map returns g with each vertex replaced.
func (g Geometry) Map(f func(Vertex) Vertex) Geometry {
	return g.MapPaths(func(path []Vertex) []Vertex {
		for i, v := range path {
			path[i] = f(v)
		}
		return path
	})
}

// Reverse returns g with the vertices of each line and ring in the opposite order.
func (g Geometry) Reverse() Geometry {
	return g.MapPaths(func(path []Vertex) []Vertex {
		slices.Reverse(path)
		return path
	})
}

// CheckPaths returns 22023 if a line or ring has too few vertices, or if a ring is open.
func (g Geometry) CheckPaths() error {
	if g.Kind == LineString && len(g.Vertices) == 1 {
		return Invalid("geometry requires more points")
	}
	for _, p := range g.Parts {
		switch {
		case g.Kind != Polygon:
			if err := p.CheckPaths(); err != nil {
				return err
			}
		case len(p.Vertices) < 4:
			return Invalid("geometry requires more points")
		case !p.IsClosed():
			return Invalid("geometry contains non-closed rings")
		}
	}
	return nil
}

// CheckDepth returns 54001 if g is nested so deeply that its text or binary form could not be read again.
func (g Geometry) CheckDepth() error {
	if g.depth() > MaxDepth {
		return tooDeep()
	}
	return nil
}

func (g Geometry) depth() (d int) {
	for i := 0; g.Kind.IsCollection() && i < len(g.Parts); i++ {
		d = max(d, g.Parts[i].depth())
	}
	return d + 1
}

func tooDeep() error {
	return pgerror.Newf(pgerror.StatementTooComplex, "geometry has more than %d nested collections", MaxDepth)
}

// MaxSRID is the largest identifier of a spatial reference system. Zero means that the system is unknown.
const MaxSRID = 999999

// CheckSRID returns the SRID for a number that a user gave. Negative numbers mean unknown. It fails with 22023.
func CheckSRID(n int64) (int32, error) {
	if n > MaxSRID {
		return 0, Invalid("SRID value %d is greater than the maximum, %d", n, MaxSRID)
	}
	return int32(max(n, 0)), nil
}
