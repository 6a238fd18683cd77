// Package planar computes with geometries in the plane.
//
// Relations, overlays, buffers and hulls come from the library simplefeatures, which has a port of JTS. The
// functions here prepare its inputs, bound its memory, and add the operations that it lacks. Results have the SRID of
// the first argument. Errors have SQLSTATE 22023, or come from the limit.Limiter.
package planar

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/peterstace/simplefeatures/geom"

	"github.com/cairndb/cairn/sql/types/extension/spatial"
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

// withLibrary calls f with the library's form of the inputs. The library may panic for a geometry that is not valid,
// which becomes an error.
func withLibrary[R any](f func(in []geom.Geometry) (R, error), inputs ...Geometry) (result R, err error) {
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
func construct(f func(in []geom.Geometry) (geom.Geometry, error), inputs ...Geometry) (Geometry, error) {
	result, err := withLibrary(f, inputs...)
	g := spatial.Decode(string(result.AsBinary()))
	g.SRID = inputs[0].SRID
	return g, err
}

// reserveNodes reserves the memory that the library needs to split the edges of the inputs where they meet. That can be
// quadratic in their size, and the library can be neither limited nor interrupted.
func reserveNodes(l limit.Limiter, inputs ...Geometry) error {
	all := Geometry{Kind: spatial.Collection, Parts: inputs}
	if all.NumVertices() <= fewVertices {
		return nil
	}
	if err := CheckCoordinates(all); err != nil {
		return err
	}
	var bytes int64
	return indexEdges(all).eachContact(l, func() error {
		bytes += nodeBytes
		return l.Reserve(bytes)
	})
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
		return withElevations(g, a, b), err
	}
	if err := reserveNodes(l, a, b); err != nil {
		return a, err
	}
	compute := [...]func(a, b geom.Geometry) (geom.Geometry, error){
		geom.Intersection, geom.Union, geom.Difference, geom.SymmetricDifference,
	}[o]
	g, err := construct(func(in []geom.Geometry) (geom.Geometry, error) { return compute(in[0], in[1]) }, a, b)
	return withElevations(g, a, b), err
}

// UnaryUnion returns the union of the parts of g. Lines are split where they meet.
func UnaryUnion(l limit.Limiter, g Geometry) (Geometry, error) {
	if err := reserveNodes(l, g); err != nil || g.IsEmpty() {
		return g, err
	}
	of := func(kind spatial.Kind) Geometry { return g.New(kind.Multi(), g.Elements(kind)...) }
	union, err := construct(uniteKinds, of(spatial.Point), of(spatial.LineString), of(spatial.Polygon))
	union = union.NewSimplest(union.Elements(spatial.AnyKind)...)
	return withElevations(union, g), err
}

// uniteKinds returns the union of points, lines and polygons. The library's unary union recovers from rounding errors
// only within one kind.
func uniteKinds(in []geom.Geometry) (union geom.Geometry, err error) {
	for i := 0; i < len(in) && err == nil; i++ {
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
func withElevations(g Geometry, inputs ...Geometry) Geometry {
	var sources []*edgeIndex
	for _, input := range inputs {
		if input.Layout.HasZ() && !input.IsEmpty() {
			sources, g.Layout = append(sources, indexEdges(input)), spatial.XYZ
		}
	}
	if len(sources) == 0 {
		return g
	}
	return g.Map(func(v Vertex) Vertex {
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
}

// Buffer returns the area within a distance of g. The style is a list such as "quad_segs=4 endcap=flat join=mitre".
func Buffer(l limit.Limiter, g Geometry, distance float64, style string) (Geometry, error) {
	s, err := parseBufferStyle(style)
	switch {
	case err != nil || g.IsEmpty():
		return g.Flat().New(spatial.Polygon), err
	case !(math.Abs(distance) < largestCoordinate):
		return g, spatial.Invalid("distance must be a finite value")
	}
	const perArcVertex = 512
	if err := l.Reserve(int64(g.NumVertices()+4) * int64(s.segments) * perArcVertex); err != nil {
		return g, err
	}
	if err := reserveNodes(l, g); err != nil {
		return g, err
	}
	return construct(func(in []geom.Geometry) (geom.Geometry, error) {
		return geom.Buffer(in[0], distance*s.sign, s.options...)
	}, g)
}

type bufferStyle struct {
	options  []geom.BufferOption
	segments int
	sign     float64
}

func parseBufferStyle(style string) (bufferStyle, error) {
	const mostSegments = 1 << 24
	s, mitreLimit, mitred := bufferStyle{segments: 8, sign: 1}, 5.0, false
	for word := range strings.FieldsSeq(strings.ReplaceAll(style, "miter", "mitre")) {
		name, value, _ := strings.Cut(word, "=")
		number, err := strconv.ParseFloat(value, 64)
		switch {
		case name == "quad_segs" && err == nil && number < mostSegments:
			s.segments = int(max(number, 1))
		case name == "mitre_limit" && err == nil && math.Abs(number) < largestCoordinate:
			mitreLimit = number
		case word == "endcap=flat" || word == "endcap=butt":
			s.options = append(s.options, geom.BufferEndCapFlat())
		case word == "endcap=square":
			s.options = append(s.options, geom.BufferEndCapSquare())
		case word == "join=bevel":
			s.options = append(s.options, geom.BufferJoinStyleBevel())
		case word == "join=mitre":
			mitred = true
		case word == "side=left":
			s.options = append(s.options, geom.BufferSingleSided())
		case word == "side=right":
			s.options, s.sign = append(s.options, geom.BufferSingleSided()), -1
		case word != "endcap=round" && word != "join=round" && word != "side=both":
			return s, spatial.Invalid("Invalid buffer parameter: %s", word).
				WithHint("The parameters are endcap, join, mitre_limit, quad_segs and side.")
		}
	}
	if mitred {
		s.options = append(s.options, geom.BufferJoinStyleMitre(mitreLimit))
	}
	s.options = slices.Insert(s.options, 0, geom.BufferQuadSegments(s.segments))
	return s, nil
}

// ConvexHull returns the smallest convex geometry that contains g. A polygon is clockwise from its lowest vertex.
func ConvexHull(g Geometry) (Geometry, error) {
	if g.IsEmpty() {
		return g, nil
	}
	all := g.AllVertices()
	hull, err := construct(func(in []geom.Geometry) (geom.Geometry, error) { return in[0].ConvexHull(), nil },
		g.NewLine(append(all, all[0])...))
	if hull.Kind == spatial.Polygon {
		hull = Orient(hull, true).MapPaths(func(ring []Vertex) []Vertex { return startAtLeast(ring, compareYX) })
	} else if hull.Kind == spatial.LineString && hull.Last().At(all[0]) {
		hull = hull.Reverse()
	}
	return withElevations(hull, g), err
}

// OrientedEnvelope returns the rectangle of the least area that contains g.
func OrientedEnvelope(g Geometry) (Geometry, error) {
	if g.IsEmpty() {
		return g.New(spatial.Polygon), nil
	}
	return construct(func(in []geom.Geometry) (geom.Geometry, error) {
		return geom.RotatedMinimumAreaBoundingRectangle(in[0]).ForceCW(), nil
	}, g)
}

// PointOnSurface returns a point that intersects g.
func PointOnSurface(g Geometry) (Geometry, error) {
	p, err := construct(func(in []geom.Geometry) (geom.Geometry, error) {
		return in[0].PointOnSurface().AsGeometry(), nil
	}, g)
	if p.IsEmpty() && !g.IsEmpty() {
		p = g.Flat().NewPoint(g.AllVertices()[0])
	}
	return p, err
}

// IsSimple reports whether g neither crosses nor touches itself, except at the ends of lines.
func IsSimple(g Geometry) (simple bool, err error) {
	if g.Kind != spatial.Collection && g.Kind.Single() != spatial.Polygon {
		return withLibrary(func(in []geom.Geometry) (bool, error) {
			simple, _ := in[0].IsSimple()
			return simple, nil
		}, g)
	}
	for _, p := range g.Parts {
		simple, err = IsSimple(p)
		if !simple {
			return false, err
		}
	}
	return true, nil
}
