package sphere

import (
	"math"

	"github.com/golang/geo/s2"
	"github.com/tidwall/geodesic"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
)

// Surface measures on an ellipsoid or a sphere. Lengths are in meters, and azimuths in radians clockwise from north. It
// is immutable.
type Surface struct{ ellipsoid *geodesic.Ellipsoid }

// SurfaceOf returns the surface of a spheroid or, if round is set, that of the sphere with its mean radius.
func SurfaceOf(s spatial.Spheroid, round bool) Surface {
	if round {
		return Surface{geodesic.NewEllipsoid((2*s.Radius+(s.Radius-s.Radius*s.Flattening()))/3, 0)}
	}
	return Surface{geodesic.NewEllipsoid(s.Radius, s.Flattening())}
}

func (s Surface) onSphere(a, b spatial.Vertex) float64 {
	return s.ellipsoid.Radius() * pointOf(a).Distance(pointOf(b)).Radians()
}

// radii returns the least and the greatest radius of curvature. An arc's length lies between their products with its
// angle.
func (s Surface) radii() (shortest, longest float64) {
	a, ratio := s.ellipsoid.Radius(), 1-s.ellipsoid.Flattening()
	return min(a*ratio*ratio, a/ratio), max(a*ratio*ratio, a/ratio)
}

// estimate is like Between for two different points, within 0.003%. On the Earth it is much faster, because it uses
// the formula of Andoyer, which is linear in the flattening. That fails near the antipodes.
func (s Surface) estimate(p, q s2.Point) float64 {
	sin, f := p.Cross(q.Vector).Norm(), s.ellipsoid.Flattening()
	angle := math.Atan2(sin, p.Dot(q.Vector))
	if angle > 2.5 || math.Abs(f) > 1.0/290 {
		return s.Between(vertexOf(p), vertexOf(q))
	}
	chord, sum := p.Sub(q.Vector), p.Add(q.Vector)
	excess := (angle+3*sin)*chord.Z*chord.Z/chord.Norm2() + (angle-3*sin)*sum.Z*sum.Z/sum.Norm2()
	return s.ellipsoid.Radius() * (angle - f/2*excess)
}

// Between returns the length of the shortest way between two points.
func (s Surface) Between(a, b spatial.Vertex) (length float64) {
	if s.ellipsoid.Flattening() == 0 {
		return s.onSphere(a, b)
	}
	s.ellipsoid.Inverse(a.Y, a.X, b.Y, b.X, &length, nil, nil)
	return length
}

// Within reports whether Between(a, b) is at most a distance. It seldom needs the geodesic, because the radii of
// curvature differ from the equatorial radius by at most twice the flattening.
func (s Surface) Within(a, b spatial.Vertex, distance float64) bool {
	rough := s.onSphere(a, b)
	if math.Abs(rough-distance) > 3*s.ellipsoid.Flattening()*rough+1e-6 {
		return rough < distance
	}
	return s.Between(a, b) <= distance
}

// Azimuth returns the direction in which the shortest way from a to b begins, from 0 to 2π.
func (s Surface) Azimuth(a, b spatial.Vertex) (azimuth float64) {
	s.ellipsoid.Inverse(a.Y, a.X, b.Y, b.X, nil, &azimuth, nil)
	if azimuth < 0 {
		azimuth += 360
	}
	return azimuth * radiansPerDegree
}

// Travel returns the end of a geodesic.
func (s Surface) Travel(from spatial.Vertex, distance, azimuth float64) spatial.Vertex {
	s.ellipsoid.Direct(from.Y, from.X, azimuth/radiansPerDegree, distance, &from.Y, &from.X, nil)
	return from
}

// RingArea returns the area of a ring in square meters, which is negative if the ring is clockwise.
func (s Surface) RingArea(ring []spatial.Vertex) (area float64) {
	if s.ellipsoid.Flattening() == 0 { // The library would divide by the eccentricity.
		var points []s2.Point
		for _, v := range ring {
			points = append(points, pointOf(v))
		}
		for i := 2; i < len(points); i++ {
			area += s2.SignedArea(points[0], points[i-1], points[i])
		}
		return math.Remainder(area, 4*math.Pi) * s.ellipsoid.Radius() * s.ellipsoid.Radius()
	}
	polygon := s.ellipsoid.PolygonInit(false)
	for _, v := range ring {
		polygon.AddPoint(v.Y, v.X)
	}
	polygon.Compute(false, true, &area, nil)
	return area
}

// Toward returns the position at a fraction of the shortest way from a to b.
func (s Surface) Toward(a, b spatial.Vertex, fraction float64) spatial.Vertex {
	v, linear := s.Travel(a, fraction*s.Between(a, b), s.Azimuth(a, b)), a.Toward(b, fraction)
	v.Z, v.M = linear.Z, linear.M
	return v
}

// Closest returns the position on the edge from a to b that is nearest to v.
func Closest(a, b, v spatial.Vertex) spatial.Vertex {
	e := arc{pointOf(a), pointOf(b)}
	switch p := e.closest(pointOf(v)); p {
	case e.a:
		return a
	case e.b:
		return b
	default:
		return vertexOf(p)
	}
}
