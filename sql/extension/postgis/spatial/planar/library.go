// Package planar computes with geometries in the plane.
//
// Relations, overlays, buffers and hulls come from the library simplefeatures, which has a port of JTS. The
// functions here prepare its inputs, bound its memory and time, and add the operations that it lacks. Results have the
// SRID of the first argument. Errors have SQLSTATE 22023 or 54000, or come from the limit.Limiter.
package planar

import (
	"cmp"
	"slices"

	"github.com/peterstace/simplefeatures/geom"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/types/limit"
)

// These are the types of nearly all arguments and results.
type (
	Geometry = spatial.Geometry
	Vertex   = spatial.Vertex
)

const (
	// nodeBytes is about the memory that the library needs for each crossing of two edges.
	nodeBytes = 4 << 10
	// fewVertices is the size up to which a computation that takes quadratic time and memory is harmless.
	fewVertices = 64
	// largestCoordinate keeps the products of coordinates finite, which the library assumes.
	largestCoordinate = 1e100
)

// CheckCoordinates returns an error if X or Y of a vertex is too large to compute with, or is NaN.
func CheckCoordinates(g Geometry) error {
	plane := spatial.Box{}.Expand(Vertex{X: largestCoordinate, Y: largestCoordinate})
	if !g.IsEmpty() && !plane.Contains(g.Bounds()) {
		return spatial.Invalid("Geometry contains invalid coordinates")
	}
	return nil
}

// withLibrary calls f with the library's form of the inputs, unless the forecast of its work forbids that. All
// computations of the library must go through it. The library may panic for a geometry that is not valid, which becomes
// an error.
func withLibrary[R any](work *forecast, f func([]geom.Geometry) (R, error), inputs ...Geometry) (result R, err error) {
	if !work.proceeds() {
		return result, work.err
	}
	in := make([]geom.Geometry, len(inputs))
	for i, g := range inputs {
		if err := CheckCoordinates(g); err != nil {
			return result, err
		}
		if err := g.CheckPaths(); err != nil {
			return result, err
		}
		in[i], err = geom.UnmarshalWKB(spatial.WKB{ISO: true}.Append(nil, g.Flat()), geom.NoValidate{})
		if err != nil {
			return result, libraryError(err)
		}
	}
	defer func() {
		problem := recover()
		if problem != nil {
			err = libraryError(problem)
		}
	}()
	result, err = f(in)
	if err != nil {
		return result, libraryError(err)
	}
	return result, nil
}

func libraryError(problem any) error {
	return spatial.Invalid("the geometry operation failed").WithDetail("%v", problem).
		WithHint("Check the arguments with ST_IsValidReason, and repair them with ST_MakeValid.")
}

// construct is withLibrary for a result that is a geometry.
func construct(work *forecast, f func([]geom.Geometry) (geom.Geometry, error), inputs ...Geometry) (Geometry, error) {
	result, err := withLibrary(work, f, inputs...)
	g := spatial.Decode(string(result.AsBinary()))
	g.SRID = inputs[0].SRID
	return g, err
}

// near returns a collection without the members whose boxes miss that of another geometry.
func near(g, other Geometry) Geometry {
	if g.Kind.IsCollection() {
		window := other.Bounds()
		g.Parts = slices.DeleteFunc(slices.Clone(g.Parts), func(p Geometry) bool {
			return !p.Bounds().Overlaps(window)
		})
	}
	return g
}

// Overlay is a Boolean operation on the point sets of two geometries.
type Overlay int

// The overlays.
const (
	Intersection Overlay = iota
	Union
	Difference
	SymmetricDifference
)

// Of computes the overlay. The result has elevations if an argument does, and no measures.
func (o Overlay) Of(l limit.Limiter, a, b Geometry) (Geometry, error) {
	switch {
	case b.IsEmpty() && o == Intersection, a.IsEmpty() && (o == Union || o == SymmetricDifference):
		return b, nil
	case a.IsEmpty() || b.IsEmpty():
		return a, nil
	case o == Union && max(a.Kind, b.Kind) == spatial.Collection:
		g, err := UnaryUnion(l, a.Flat().NewCollection(a, b))
		if err != nil {
			return g, err
		}
		return withElevations(l, g, a, b)
	case o == Intersection && max(a.Kind, b.Kind) != spatial.Collection && a.IsFinite() && b.IsFinite():
		a, b = near(a, b), near(b, a)
	}
	compute := [...]func(a, b geom.Geometry) (geom.Geometry, error){
		geom.Intersection, geom.Union, geom.Difference, geom.SymmetricDifference,
	}[o]
	g, err := construct(o.forecast(l, a, b), func(in []geom.Geometry) (geom.Geometry, error) {
		return compute(in[0], in[1])
	}, a, b)
	if err != nil {
		return g, err
	}
	return withElevations(l, g, a, b)
}

// UnaryUnion returns the union of the parts of g. Lines are split where they meet.
func UnaryUnion(l limit.Limiter, g Geometry) (Geometry, error) {
	if err := CheckCoordinates(g); err != nil || g.IsEmpty() {
		return g, err
	}
	of := func(kind spatial.Kind) Geometry { return g.Flat().New(kind.Multi(), g.Elements(kind)...) }
	points, lines := of(spatial.Point), of(spatial.LineString)
	union, err := cascade(l, of(spatial.Polygon), func(few Geometry) (Geometry, error) {
		unite := func(in []geom.Geometry) (geom.Geometry, error) { return geom.UnaryUnion(in[0]) }
		return construct(Union.forecast(l, few, Geometry{}), unite, few)
	})
	if err == nil && len(points.Parts)+len(lines.Parts) > 0 {
		work := Union.forecast(l, lines.New(spatial.Collection, points, lines), union)
		union, err = construct(work, uniteKinds, points, lines, union)
	}
	union = union.NewSimplest(union.Elements(spatial.AnyKind)...)
	if err != nil {
		return g, err
	}
	return withElevations(l, union, g)
}

// cascade returns the union of the areas that a function makes of a few neighboring members of a collection at a time.
// Inner edges vanish early, so most of their crossings are never computed, and each call of the library stays short.
func cascade(l limit.Limiter, g Geometry, areaOf func(Geometry) (Geometry, error)) (Geometry, error) {
	const fewMembers = 8
	if len(g.Parts) <= fewMembers {
		return areaOf(g)
	}
	return uniteHalves(l, g, func(half Geometry) (Geometry, error) { return cascade(l, half, areaOf) })
}

// uniteHalves returns the union of the areas that a function makes of two halves of a line or a collection.
func uniteHalves(l limit.Limiter, g Geometry, areaOf func(Geometry) (Geometry, error)) (_ Geometry, err error) {
	areas := bisect(g)
	for i, half := range areas {
		areas[i], err = areaOf(half)
		if err != nil {
			return g, err
		}
	}
	// Only the polygons along the cut can meet.
	var apart []Geometry
	for i, area := range areas {
		var along []Geometry
		window := areas[1-i].Bounds()
		for _, polygon := range area.Elements(spatial.Polygon) {
			if polygon.Bounds().Overlaps(window) {
				along = append(along, polygon)
			} else {
				apart = append(apart, polygon)
			}
		}
		areas[i] = g.Flat().New(spatial.MultiPolygon, along...)
	}
	union, err := Union.Of(l, areas[0], areas[1])
	return g.Flat().NewSimplest(append(union.Elements(spatial.Polygon), apart...)...), cmp.Or(err, l.Interrupted())
}

// bisect cuts a line at its middle vertex, or sorts the members of a collection to two sides.
func bisect(g Geometry) []Geometry {
	if g.Kind == spatial.LineString {
		middle := len(g.Vertices) / 2
		return []Geometry{g.NewLine(g.Vertices[:middle+1]...), g.NewLine(g.Vertices[middle:]...)}
	}
	members, b, compare := g.Elements(spatial.AnyKind), g.Bounds(), compareXY
	if b.Max.X-b.Min.X < b.Max.Y-b.Min.Y {
		compare = compareYX
	}
	start := func(member Geometry) Vertex {
		if member.Kind == spatial.Polygon {
			member = member.Parts[0]
		}
		return member.Vertices[0]
	}
	slices.SortFunc(members, func(p, q Geometry) int { return compare(start(p), start(q)) })
	return []Geometry{g.New(g.Kind, members[:len(members)/2]...), g.New(g.Kind, members[len(members)/2:]...)}
}

// uniteKinds returns the union of points, lines and polygons. The library's unary union recovers from rounding errors
// only within one kind.
func uniteKinds(in []geom.Geometry) (union geom.Geometry, err error) {
	for i := 0; i < 2 && err == nil; i++ { // The polygons are united already.
		in[i], err = geom.UnaryUnion(in[i])
	}
	points := in[0]
	for _, g := range slices.DeleteFunc(in[1:], geom.Geometry.IsEmpty) {
		if err == nil && !points.IsEmpty() {
			points, err = geom.Difference(points, g)
		}
		if err == nil && !union.IsEmpty() {
			g, err = geom.Union(union, g)
		}
		union = g
	}
	return geom.NewGeometryCollection([]geom.Geometry{points, union}).AsGeometry(), err
}

// withElevations gives a result of the library, which has only X and Y, the elevations of the inputs that have them. A
// vertex of an input keeps its own, and another vertex gets the mean of the nearest places on the inputs.
func withElevations(l limit.Limiter, g Geometry, inputs ...Geometry) (Geometry, error) {
	var sources []*edgeIndex
	for _, input := range inputs {
		if input.Layout.HasZ() && !input.IsEmpty() {
			sources, g.Layout = append(sources, indexEdges(input)), spatial.XYZ
		}
	}
	if len(sources) == 0 {
		return g, nil
	}
	g = g.Map(func(v Vertex) Vertex {
		if l.Interrupted() != nil {
			return v
		}
		sum := 0.0
		for _, source := range sources {
			found := source.nearest(edge{v, v}, farApart())
			if found.edge.a.At(v) || found.edge.b.At(v) {
				return Vertex{X: v.X, Y: v.Y, Z: found.To.Z}
			}
			sum += found.To.Z
		}
		v.Z = sum / float64(len(sources))
		return v
	})
	return g, l.Interrupted()
}

// PointOnSurface returns a point that intersects g.
func PointOnSurface(g Geometry) (Geometry, error) {
	work := &forecast{Limiter: limit.None} // The library only sorts the edges that one line crosses.
	p, err := construct(work, func(in []geom.Geometry) (geom.Geometry, error) {
		return in[0].PointOnSurface().AsGeometry(), nil
	}, g)
	if p.IsEmpty() && !g.IsEmpty() {
		p = g.Flat().NewPoint(g.AllVertices()[0])
	}
	return p, err
}
