// Package sphere computes with geographies, whose X and Y are longitude and latitude in degrees.
//
// An edge is the shorter arc of a great circle, and a ring encloses the smaller of the two areas that it bounds.
// Relations and the nearest points of edges are found on the sphere, with the library S2. Lengths and areas are then
// measured on a Surface, with Karney's geodesics.
package sphere

import (
	"cmp"
	"math"
	"slices"

	"github.com/golang/geo/r3"
	"github.com/golang/geo/s1"
	"github.com/golang/geo/s2"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
)

const (
	radiansPerDegree = math.Pi / 180
	// touching is the angle within which points count as equal, which is less than a micrometer on the Earth.
	touching s1.Angle = 5e-14
	// No geodesic of the Earth's ellipsoids is more curved than a circle of this radius.
	leastRadius = 6.3e6
)

func pointOf(v spatial.Vertex) s2.Point {
	sinLon, cosLon := math.Sincos(v.X * radiansPerDegree)
	sinLat, cosLat := math.Sincos(v.Y * radiansPerDegree)
	return s2.Point{Vector: r3.Vector{X: cosLon * cosLat, Y: sinLon * cosLat, Z: sinLat}}
}

func vertexOf(p s2.Point) spatial.Vertex {
	at := s2.LatLngFromPoint(p)
	return spatial.Vertex{X: at.Lng.Degrees(), Y: at.Lat.Degrees()}
}

// arc is an edge. Its ends are equal if it stands for a point.
type arc struct{ a, b s2.Point }

// ring tests whether points lie within it.
type ring struct {
	points []s2.Point
	// outside is a point that the ring does not enclose, if it fits in a hemisphere. Otherwise loop is set.
	outside s2.Point
	loop    *s2.Loop
}

func ringOf(points []s2.Point) ring {
	r := ring{points: slices.Compact(append(slices.Clone(points), points[0]))}
	var sum r3.Vector
	for _, p := range r.points[1:] {
		sum = sum.Add(p.Vector)
	}
	if len(r.points) > 3 && slices.ContainsFunc(points, func(p s2.Point) bool { return p.Dot(sum) <= 1e-9 }) {
		r.loop = s2.LoopFromPoints(slices.Clone(r.points[1:]))
		r.loop.Normalize()
	}
	r.outside = s2.Point{Vector: sum.Ortho()}
	return r
}

func (r ring) encloses(p s2.Point) (inside bool) {
	if r.loop != nil {
		return r.loop.ContainsPoint(p)
	}
	if len(r.points) <= 3 || p.Dot(r.outside.Vector) <= -1+1e-15 {
		return false
	}
	crosser := s2.NewChainEdgeCrosser(r.outside, p, r.points[0])
	for _, next := range r.points[1:] {
		inside = inside != crosser.EdgeOrVertexChainCrossing(next)
	}
	return inside
}

// Shape is a geography in geocentric coordinates. It is not safe for concurrent use.
type Shape struct {
	arcs []arc
	// starts has the first point of each path.
	starts   []s2.Point
	polygons [][]ring
	tree     *capTree
}

// ShapeOf converts a geography.
func ShapeOf(g spatial.Geometry) *Shape {
	s := &Shape{arcs: make([]arc, 0, g.NumVertices())}
	for _, element := range g.Elements(spatial.AnyKind) {
		var rings []ring
		for path := range element.Paths() {
			points := make([]s2.Point, len(path))
			for i, v := range path {
				points[i] = pointOf(v)
			}
			if len(points) == 1 || (element.Kind == spatial.Polygon && points[0] != points[len(points)-1]) {
				points = append(points, points[0])
			}
			for i, next := range points[1:] {
				s.arcs = append(s.arcs, arc{points[i], next})
			}
			s.starts = append(s.starts, points[0])
			if element.Kind == spatial.Polygon {
				rings = append(rings, ringOf(points))
			}
		}
		if rings != nil {
			s.polygons = append(s.polygons, rings)
		}
	}
	return s
}

// IsEmpty reports whether the shape has no points.
func (s *Shape) IsEmpty() bool { return len(s.arcs) == 0 }

// encloses reports whether p lies in one of the polygons. The result for a point on a ring is arbitrary.
func (s *Shape) encloses(p s2.Point) bool {
	return slices.ContainsFunc(s.polygons, func(rings []ring) bool {
		return rings[0].encloses(p) && !slices.ContainsFunc(rings[1:], func(hole ring) bool { return hole.encloses(p) })
	})
}

// BoundsOf returns the box around a datum in geocentric coordinates on the unit sphere. The operator && compares these.
func BoundsOf(datum string) spatial.Box {
	b := spatial.EmptyBox()
	add := func(p s2.Point) { b.Add(spatial.Vertex{X: p.X, Y: p.Y, Z: p.Z}) }
	if v, ok := spatial.PointOf(datum); ok {
		add(pointOf(v))
		return b
	}
	s := ShapeOf(spatial.Decode(datum))
	for _, axis := range [...]r3.Vector{{X: 1}, {X: -1}, {Y: 1}, {Y: -1}, {Z: 1}, {Z: -1}} {
		pole := s2.Point{Vector: axis}
		if s.encloses(pole) {
			add(pole)
		}
		for _, e := range s.arcs {
			add(e.a)
			add(e.b)
			add(e.closest(pole))
		}
	}
	return b
}

// Center returns the longitude and latitude of the middle of a geocentric box.
func Center(b spatial.Box) spatial.Vertex {
	middle := b.Min.Toward(b.Max, 0.5)
	return vertexOf(s2.PointFromCoords(middle.X, middle.Y, middle.Z))
}

// Windows returns one or two boxes of longitude and latitude in degrees. They contain all that is within a distance in
// meters of a geocentric box, on any Surface of the Earth. If two geocentric boxes overlap, then so do their windows,
// because a window covers the longitudes and heights of the whole solid box.
func Windows(b spatial.Box, distance float64) []spatial.Box {
	const roundingError = 1e-7 // that of the arc sine near a pole
	margin := max(distance, 0)/leastRadius + roundingError
	south, north := math.Asin(max(b.Min.Z, -1)), math.Asin(min(b.Max.Z, 1))
	polar := max(north, -south)
	if distance < 0 {
		margin = 0
	}
	window := func(west, east float64) spatial.Box {
		return spatial.Box{
			Min: spatial.Vertex{X: west / radiansPerDegree, Y: max((south-margin)/radiansPerDegree, -90)},
			Max: spatial.Vertex{X: east / radiansPerDegree, Y: min((north+margin)/radiansPerDegree, 90)},
		}
	}
	reachesPole := margin > 0 && polar+margin >= math.Pi/2
	if reachesPole || (b.Min != b.Max && b.Contains(spatial.Box{})) {
		return []spatial.Box{window(-math.Pi, math.Pi)}
	}
	span := s1.EmptyInterval()
	for _, x := range [...]float64{b.Min.X, b.Max.X} {
		span = span.AddPoint(math.Atan2(b.Min.Y, x)).AddPoint(math.Atan2(b.Max.Y, x))
	}
	span = span.Expanded(math.Asin(math.Sin(margin) / math.Cos(polar)))
	if span.IsInverted() {
		return []spatial.Box{window(-math.Pi, span.Hi), window(span.Lo, math.Pi)}
	}
	return []spatial.Box{window(span.Lo, span.Hi)}
}

// LeastDistance returns a lower bound on the meters between two windows, by the haversine formula.
func LeastDistance(a, b spatial.Box) float64 {
	aroundTheBack := 360 - max(a.Max.X, b.Max.X) + min(a.Min.X, b.Min.X)
	lon := max(min(max(a.Min.X-b.Max.X, b.Min.X-a.Max.X), aroundTheBack), 0) * radiansPerDegree
	lat := max(a.Min.Y-b.Max.Y, b.Min.Y-a.Max.Y, 0) * radiansPerDegree
	polar := min(max(a.Max.Y, b.Max.Y, -a.Min.Y, -b.Min.Y), 90) * radiansPerDegree
	return 2 * leastRadius * math.Asin(min(math.Hypot(math.Sin(lat/2), math.Cos(polar)*math.Sin(lon/2)), 1))
}

// Exact is the distance for which Windows adds no margin for rounding errors, so that a point remains one.
const Exact = -1

// Centroid returns the direction of the center of mass of the parts of g that have the highest dimension.
func Centroid(g spatial.Geometry) spatial.Vertex {
	var points, lines, areas r3.Vector
	s := ShapeOf(g)
	for _, e := range s.arcs {
		points, lines = points.Add(e.a.Vector), lines.Add(s2.EdgeTrueCentroid(e.a, e.b).Vector)
	}
	for _, rings := range s.polygons {
		for i, r := range rings {
			if len(r.points) > 3 {
				areas = areas.Add(r.moment().Mul(float64(1 - 2*min(i, 1))))
			}
		}
	}
	return vertexOf(s2.Point{Vector: cmp.Or(areas, lines, points)})
}

// moment returns the integral of the position over the area of a ring. Its sign comes from where the outline lies,
// because a ring that crosses itself has no orientation.
func (r ring) moment() r3.Vector {
	var outline r3.Vector
	for i, p := range r.points[1:] {
		outline = outline.Add(s2.EdgeTrueCentroid(r.points[i], p).Vector)
	}
	moment := s2.LoopFromPoints(r.points[1:]).Centroid()
	return moment.Mul(math.Copysign(1, moment.Dot(outline)))
}
