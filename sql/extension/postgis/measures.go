package postgis

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/extension/postgis/spatial/planar"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
)

// planarDistance returns a function for the distance between two geometries, which is NULL if one is empty. If there is
// a third argument, any distance up to it is good enough.
func planarDistance() func(call) (datum, error) {
	operands := &recent[*planar.Operand]{prepare: planar.NewOperand}
	return func(c call) (datum, error) {
		if a, b, ok := c.twoPoints(); ok {
			return number(planar.Between(a, b))
		}
		return operands.with(c, func(a, b *planar.Operand) (datum, error) {
			if a.IsEmpty() || b.IsEmpty() {
				return null()
			}
			pair, err := planar.Nearest(c.ctx, a, b, c.float(2))
			return types.Float(pair.Distance), err
		})
	}
}

// twoPoints returns the first two arguments if both are points, which need not be decoded.
func (c call) twoPoints() (a, b vertex, ok bool) {
	a, ok = spatial.PointOf(c.text(0))
	if ok {
		b, ok = spatial.PointOf(c.text(1))
	}
	return a, b, ok
}

// ofPair returns a function of two geometries that is NULL if one is empty.
func ofPair(eval func(c call, a, b shape) (datum, error)) func(call) (datum, error) {
	return func(c call) (datum, error) {
		a, b := c.shape(0), c.shape(1)
		if a.IsEmpty() || b.IsEmpty() {
			return null()
		}
		return eval(c, a, b)
	}
}

// sloped returns a metric that also counts the difference in elevation.
func sloped(flat planar.Metric) planar.Metric {
	return func(a, b vertex) float64 {
		d, rise := flat(a, b), b.Z-a.Z
		return math.Sqrt(d*d + rise*rise)
	}
}

func defineMeasures(r *registry) {
	length := func(names string, metric planar.Metric, kind spatial.Kind) {
		r.function(names+"(geometry) float8", func(c call) (datum, error) {
			return number(metric.Length(c.shape(0), kind))
		})
	}
	length("st_length,st_length2d", planar.Between, spatial.LineString)
	length("st_perimeter,st_perimeter2d", planar.Between, spatial.Polygon)
	length("st_3dlength", sloped(planar.Between), spatial.LineString)
	length("st_3dperimeter", sloped(planar.Between), spatial.Polygon)
	r.function("st_area,st_area2d(geometry) float8", func(c call) (datum, error) {
		return number(planar.Area(c.shape(0), planar.ClockwiseArea))
	})
	r.function("st_distance"+twoGeometries+") float8", planarDistance())
	r.function("st_closestpoint,st_shortestline"+twoGeometries+") geometry",
		ofPair(func(c call, a, b shape) (datum, error) {
			pair, err := planar.Nearest(c.ctx, planar.NewOperand(a), planar.NewOperand(b), 0)
			if err == nil {
				err = planar.CheckCoordinates(a.NewCollection(a, b))
			}
			return c.built(connection(c, a, pair.From, pair.To), err)
		}))
	r.function("st_maxdistance"+twoGeometries+") float8", ofPair(func(c call, a, b shape) (datum, error) {
		pair, err := planar.Farthest(c.ctx, a, b)
		return types.Float(pair.Distance), err
	}))
	r.function("st_longestline"+twoGeometries+") geometry", ofPair(func(c call, a, b shape) (datum, error) {
		pair, err := planar.Farthest(c.ctx, a, b)
		return c.built(connection(c, a, pair.From, pair.To), err)
	}))
	r.function("st_hausdorffdistance"+twoGeometries+") float8", similarity(planar.Hausdorff))
	r.function("st_hausdorffdistance"+twoGeometries+", float8) float8", similarity(planar.Hausdorff))
	r.function("st_frechetdistance"+twoGeometries+", float8=-1) float8", similarity(planar.Frechet))
	r.forText(1, "st_length,st_area(text) float8")
	r.forText(2, "st_distance(text, text) float8", "st_closestpoint,st_shortestline(text, text) geometry")
	defineAngles(r)
	defineLinearReferencing(r, "geometry", "", func(call) planar.Space { return planar.Plane() })
	r.forText(1, "st_lineinterpolatepoint,st_lineinterpolatepoints(text, float8) geometry",
		"st_linesubstring(text, float8, float8) geometry")
	r.forText(2, "st_linelocatepoint(text, text) float8")
}

// connection returns the line between two positions or, for ST_ClosestPoint, the first of them.
func connection(c call, like shape, from, to vertex) shape {
	if c.Name == "st_closestpoint" {
		return like.Flat().NewPoint(from)
	}
	return like.Flat().NewLine(from, to)
}

// similarity returns a function whose optional third argument is the fraction into which it first divides each edge.
func similarity(measure func(l limit.Limiter, a, b shape) (float64, error)) func(call) (datum, error) {
	return ofPair(func(c call, a, b shape) (datum, error) {
		both := a.NewCollection(a, b)
		err := planar.CheckCoordinates(both)
		if c.float(2) > 1 || (c.has(2) && c.float(2) <= 0 && c.Name == "st_hausdorffdistance") {
			return invalid("the fraction must be between 0 and 1")
		}
		if err == nil && c.float(2) > 0 {
			both, err = planar.Plane().Divide(c.ctx, both, func(float64) float64 { return math.Round(1 / c.float(2)) })
		}
		if err != nil {
			return fail(err)
		}
		d, err := measure(c.ctx, both.Parts[0], both.Parts[1])
		return types.Float(d), err
	})
}

func azimuth(a, b vertex) float64 {
	return math.Mod(2*math.Pi+math.Pi/2-math.Atan2(b.Y-a.Y, b.X-a.X), 2*math.Pi)
}

func defineAngles(r *registry) {
	r.function("st_azimuth"+twoGeometries+") float8", func(c call) (datum, error) {
		v, err := c.points(2)
		if err != nil || v[0].At(v[1]) {
			return fail(err)
		}
		return number(azimuth(v[0], v[1]))
	})
	between := func(v ...vertex) (datum, error) {
		if v[0].At(v[1]) || v[2].At(v[3]) {
			return null()
		}
		angle := azimuth(v[2], v[3]) - azimuth(v[0], v[1])
		if angle < 0 {
			angle += 2 * math.Pi
		}
		return number(angle)
	}
	for _, fourth := range []string{"", ", pt4 geometry"} {
		r.function("st_angle(pt1 geometry, pt2 geometry, pt3 geometry"+fourth+") float8", func(c call) (datum, error) {
			n := len(c.args)
			if n == 4 && c.shape(3).IsEmpty() { // That is the default in PostGIS.
				n--
			}
			v, err := c.points(n)
			switch len(v) {
			case 0:
				return fail(err)
			case 3:
				return between(v[0], v[1], v[2], v[1])
			}
			return between(v...)
		})
	}
	r.function("st_angle(line1 geometry, line2 geometry) float8", ofPair(func(_ call, a, b shape) (datum, error) {
		if a.Kind != spatial.LineString || b.Kind != spatial.LineString {
			return null()
		}
		return between(a.Vertices[0], a.Last(), b.Vertices[0], b.Last())
	}))
	r.function("st_project(geom1 geometry, distance float8, azimuth float8) geometry", func(c call) (datum, error) {
		v, err := c.point(0)
		v.X, v.Y = v.X+c.float(1)*math.Sin(c.float(2)), v.Y+c.float(1)*math.Cos(c.float(2))
		return c.built(c.shape(0).NewPoint(v), err)
	})
	r.function("st_project"+twoGeometries+", distance float8) geometry", func(c call) (datum, error) {
		v, err := c.points(2)
		switch {
		case err != nil:
			return fail(err)
		case v[0].At(v[1]):
			return c.args[1], nil
		}
		return c.result(c.shape(1).NewPoint(v[0].Toward(v[1], 1+c.float(2)/planar.Between(v[0], v[1]))))
	})
}

// defineLinearReferencing declares the functions for positions along a line of the type t. They have any further
// parameters after their second one.
func defineLinearReferencing(r *registry, t, further string, spaceOf func(call) planar.Space) {
	declare := func(signature string, eval func(c call, g shape, s planar.Space) (datum, error)) {
		r.function(strings.NewReplacer("T", t, "+", further).Replace(signature), func(c call) (datum, error) {
			for i, t := range c.Args {
				if t == types.Float8 && !(c.float(i) >= 0 && c.float(i) <= 1) {
					return invalid("argument %d of %s must be between 0 and 1", i+1, c.Name)
				}
			}
			return eval(c, c.shape(0), spaceOf(c))
		})
	}
	declare("st_lineinterpolatepoint(T, float8+) T", func(c call, g shape, s planar.Space) (datum, error) {
		return interpolate(c, g, s, false)
	})
	declare("st_lineinterpolatepoints(T, float8+, repeat bool=true) T",
		func(c call, g shape, s planar.Space) (datum, error) {
			return interpolate(c, g, s, c.flag(len(c.args)-1))
		})
	declare("st_linelocatepoint(T, T+) float8", func(c call, g shape, s planar.Space) (datum, error) {
		v, ok := spatial.PointOf(c.text(1))
		if err := c.require(spatial.LineString, spatial.Point); err != nil || !ok || g.IsEmpty() {
			return fail(err)
		}
		route := s.Route(g.Vertices)
		_, offset := route.Locate(v)
		return number(min(offset/cmp.Or(route.Length(), 1), 1))
	})
	declare("st_linesubstring(T, float8, float8) T", substring)
}

func interpolate(c call, g shape, s planar.Space, repeat bool) (datum, error) {
	if err := c.require(spatial.LineString); err != nil || g.IsEmpty() {
		if c.Return == geographyType {
			return fail(err)
		}
		return c.built(g.New(spatial.Point), err)
	}
	route, count := s.Route(g.Vertices), 1.0
	if repeat && c.float(1) > 0 {
		count = math.Floor(1 / c.float(1))
	}
	if count > math.MaxInt32 {
		return invalid("the fraction is too small")
	}
	err := c.ctx.Reserve(4 * int64(count) * spatial.VertexBytes)
	var points []shape
	for n := 1.0; n <= count && err == nil; n++ {
		points, err = append(points, g.NewPoint(route.At(n*c.float(1)*route.Length()))), c.ctx.Interrupted()
	}
	return c.built(g.NewSimplest(points...), err)
}

func substring(c call, g shape, s planar.Space) (datum, error) {
	switch {
	case c.float(1) > c.float(2):
		return invalid("2nd arg must be smaller then 3rd arg")
	case g.Kind.Single() != spatial.LineString:
		return fail(c.require(spatial.LineString))
	case g.IsEmpty():
		return null()
	case !g.IsFinite():
		return fail(planar.CheckCoordinates(g))
	}
	total, passed := s.Length(g, spatial.LineString), 0.0
	from, to := c.float(1)*total, c.float(2)*total
	var parts []shape
	for path := range g.Paths() {
		route := s.Route(path)
		if from <= passed+route.Length() && to >= passed {
			part := g.NewLine(route.Part(max(from-passed, 0), min(to-passed, route.Length()))...)
			if len(part.Vertices) == 1 {
				part.Kind = spatial.Point
			}
			parts = append(parts, part)
		}
		passed += route.Length()
	}
	switch {
	case !g.Kind.IsCollection():
		return c.result(g.NewSimplest(parts...))
	case slices.ContainsFunc(parts, func(p shape) bool { return p.Kind == spatial.Point }):
		return c.result(g.New(spatial.Collection, parts...))
	}
	return c.result(g.NewCollection(parts...))
}
