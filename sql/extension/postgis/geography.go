package postgis

import (
	"fmt"
	"math"
	"slices"
	"sync"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/extension/postgis/spatial/planar"
	"github.com/cairndb/cairn/sql/extension/postgis/spatial/projection"
	"github.com/cairndb/cairn/sql/extension/postgis/spatial/sphere"
	"github.com/cairndb/cairn/sql/types"
)

// surfaces has the spheroid and the sphere of each geographic reference system.
var surfaces = sync.OnceValue(func() map[int32][2]sphere.Surface {
	all := map[int32][2]sphere.Surface{}
	for _, e := range projection.Entries() {
		if e.IsGeographic() {
			s, _ := projection.Lookup(e.SRID) // A test checks all entries.
			all[e.SRID] = [2]sphere.Surface{sphere.SurfaceOf(s.Spheroid, false), sphere.SurfaceOf(s.Spheroid, true)}
		}
	}
	return all
})

// surface returns the spheroid of the first argument, or its sphere if the argument use_spheroid is false.
func (c call) surface() sphere.Surface {
	i := slices.Index(c.Args, types.Boolean)
	if i >= 0 && !c.flag(i) {
		return c.sphere()
	}
	return surfaces()[c.header(0).SRID][0]
}

func (c call) sphere() sphere.Surface { return surfaces()[c.header(0).SRID][1] }

// ofNearest returns a function of the points of two geographies that are nearest on a surface. Its result is ifEmpty if
// one is empty.
func ofNearest(
	on func(call) sphere.Surface, ifEmpty datum, eval func(c call, s sphere.Surface, from, to vertex) (datum, error),
) func(call) (datum, error) {
	shapes := &recent[*sphere.Shape]{prepare: sphere.ShapeOf}
	return func(c call) (datum, error) {
		s := on(c)
		if a, b, ok := c.twoPoints(); ok {
			return eval(c, s, a, b)
		}
		return shapes.with(c, func(a, b *sphere.Shape) (datum, error) {
			if a.IsEmpty() || b.IsEmpty() {
				return ifEmpty, nil
			}
			from, to, err := s.Nearest(c.ctx, a, b)
			if err != nil {
				return fail(err)
			}
			return eval(c, s, from, to)
		})
	}
}

func exactDistance(_ call, s sphere.Surface, a, b vertex) (datum, error) {
	return number(s.Between(a, b))
}

// roundedDistance leaves out the digits that are only rounding errors.
func roundedDistance(_ call, s sphere.Surface, a, b vertex) (datum, error) {
	return number(math.Round(s.Between(a, b)*1e8) / 1e8)
}

const (
	twoGeographies = "(geog1 geography, geog2 geography"
	useSpheroid    = ", use_spheroid bool=true"
)

func defineGeography(r *registry) {
	boxes := &recent[spatial.Box]{prepare: func(g shape) spatial.Box { return sphere.BoundsOf(g.Encode()) }}
	r.operators(geographyType, "bool", operator{"&&", "overlaps", "&&", "", func(c call) (datum, error) {
		return boxes.with(c, func(a, b spatial.Box) (datum, error) { return truth(overlapIn(spatial.XYZ, a, b)) })
	}})
	r.operators(geographyType, "float8", operator{"<->", "distance_knn", "<->", "",
		ofNearest(call.sphere, types.DNull, exactDistance)})
	r.function("st_distance"+twoGeographies+useSpheroid+") float8",
		ofNearest(call.surface, types.DNull, roundedDistance))
	within := func(c call, s sphere.Surface, a, b vertex) (datum, error) {
		const rounding = 5e-9 // A pair is within the distance that ST_Distance reports for it.
		return truth(s.Within(a, b, c.float(2)+rounding))
	}
	r.function("st_dwithin"+twoGeographies+", tolerance float8"+useSpheroid+") bool",
		ofNearest(call.surface, types.Bool(false), within))
	r.function("st_intersects"+twoGeographies+") bool", ofNearest(call.sphere, types.Bool(false), within))
	shapes := &recent[*sphere.Shape]{prepare: sphere.ShapeOf}
	r.function("st_covers,st_coveredby"+twoGeographies+") bool", func(c call) (datum, error) {
		return shapes.with(c, func(a, b *sphere.Shape) (datum, error) {
			if c.Name == "st_coveredby" {
				a, b = b, a
			}
			return tested(sphere.Covers(c.ctx, a, b))
		})
	})
	r.function("st_closestpoint,st_shortestline(geography, geography"+useSpheroid+") geography",
		ofNearest(call.surface, types.DNull, func(c call, _ sphere.Surface, a, b vertex) (datum, error) {
			return c.result(connection(c, shape{SRID: c.header(0).SRID}, a, b))
		}))
	r.function("st_area(geog geography"+useSpheroid+") float8", func(c call) (datum, error) {
		return number(planar.Area(c.shape(0), c.surface().RingArea))
	})
	for i, name := range []string{"st_length", "st_perimeter"} {
		r.function(name+"(geog geography"+useSpheroid+") float8", func(c call) (datum, error) {
			return number(sloped(c.surface().Between).Length(c.shape(0), spatial.LineString+spatial.Kind(i)))
		})
	}
	r.function("st_azimuth"+twoGeographies+") float8", func(c call) (datum, error) {
		v, err := c.points(2)
		if err != nil || v[0].At(v[1]) {
			return fail(err)
		}
		return number(c.surface().Azimuth(v[0], v[1]))
	})
	defineLinearReferencing(r, "geography", useSpheroid, func(c call) planar.Space { return spaceOn(c.surface()) })
	defineGeographyConstructors(r)
	defineSpheroidMeasures(r)
}

func spaceOn(s sphere.Surface) planar.Space {
	return planar.Space{Metric: s.Between, Toward: s.Toward, Closest: sphere.Closest}
}

func defineGeographyConstructors(r *registry) {
	r.function("st_project(geog geography, distance float8, azimuth float8) geography", func(c call) (datum, error) {
		if !c.has(0) || !c.has(1) {
			return null()
		}
		v, err := c.point(0)
		return c.built(c.shape(0).NewPoint(c.surface().Travel(v, c.float(1), c.float(2))), err)
	}, calledOnNull)
	r.function("st_project(geog_from geography, geog_to geography, distance float8) geography",
		func(c call) (datum, error) {
			v, err := c.points(2)
			if err != nil {
				return fail(err)
			} else if v[0].At(v[1]) {
				return invalid("equal points have no azimuth")
			}
			// The azimuth is that at the first point, although it changes along the way to the second.
			return c.result(c.shape(1).NewPoint(c.surface().Travel(v[1], c.float(2), c.surface().Azimuth(v[0], v[1]))))
		})
	r.function("st_centroid(geography"+useSpheroid+") geography", func(c call) (datum, error) {
		g := c.shape(0).Flat()
		if g.IsEmpty() {
			return c.result(g.New(spatial.Collection))
		} else if g.Kind == spatial.Point {
			return c.args[0], nil
		}
		return c.result(g.NewPoint(sphere.Centroid(g)))
	})
	r.function("st_segmentize(geog geography, max_segment_length float8) geography", func(c call) (datum, error) {
		if c.float(1) <= 0 {
			return invalid("the maximum length of a segment must be positive")
		}
		return c.built(spaceOn(c.sphere()).Divide(c.ctx, c.shape(0), func(length float64) float64 {
			return math.Exp2(math.Ceil(math.Log2(max(length/c.float(1), 1)))) // Edges are halved until they fit.
		}))
	})
	for _, variant := range bufferVariants {
		r.function("st_buffer(geography, float8"+variant+") geography", func(c call) (datum, error) {
			return c.built(onLocalMap(c.shape(0), func(g shape) (shape, error) { return buffer(c, g) }))
		})
	}
	r.function("st_intersection(geography, geography) geography", func(c call) (datum, error) {
		a, b := c.shape(0), c.shape(1)
		return c.built(onLocalMap(a.NewCollection(a, b), func(both shape) (shape, error) {
			return planar.Intersection.Of(c.ctx, both.Parts[0], both.Parts[1])
		}))
	})
}

// onLocalMap applies an operation of the plane to a geography. As the PostGIS manual describes, the map is a UTM zone
// if the geography fits in one. Otherwise it is an azimuthal projection around the geography's center.
func onLocalMap(g shape, operation func(shape) (shape, error)) (shape, error) {
	if g.IsEmpty() {
		return operation(g)
	}
	box := sphere.BoundsOf(g.Encode())
	width := 0.0
	for _, w := range sphere.Windows(box, sphere.Exact) {
		width += w.Max.X - w.Min.X
	}
	center := sphere.Center(box)
	definition := fmt.Sprintf("+proj=laea +lon_0=%g +lat_0=%g", center.X, center.Y)
	if width < 6 && math.Abs(center.Y) < 80 {
		definition = fmt.Sprintf("+proj=utm +zone=%g", min(math.Floor(center.X/6)+31, 60))
	}
	globe, err := projection.Lookup(g.SRID)
	if err != nil {
		return g, err
	}
	local, err := projection.Parse(definition)
	if err == nil {
		g, err = projection.Transform(g, globe, local)
	}
	if err == nil {
		g, err = operation(g)
	}
	if err != nil {
		return g, err
	}
	return projection.Transform(g, local, globe)
}

// defineSpheroidMeasures declares the functions that treat a geometry as a geography.
func defineSpheroidMeasures(r *registry) {
	given := func(c call, i int) sphere.Surface {
		s, _ := spatial.ParseSpheroid(c.text(i)) // A datum is well formed.
		return sphere.SurfaceOf(s, false)
	}
	distance := func(signature string, measure func(call) (datum, error)) {
		r.function(signature+") float8", func(c call) (_ datum, err error) {
			c.args = slices.Clone(c.args)
			for i := range 2 {
				c.args[i], err = geographyOf(c.ctx, c.shape(i))
				if err != nil {
					return fail(err)
				}
			}
			return measure(c)
		})
	}
	distance("st_distancesphere"+twoGeometries, ofNearest(call.sphere, types.DNull, roundedDistance))
	distance("st_distancesphere"+twoGeometries+", radius float8",
		ofNearest(call.sphere, types.DNull, func(c call, _ sphere.Surface, a, b vertex) (datum, error) {
			if c.float(2) < 0 {
				return invalid("the radius must not be negative")
			}
			return number(sphere.SurfaceOf(spatial.Spheroid{Radius: c.float(2)}, false).Between(a, b))
		}))
	distance("st_distancespheroid"+twoGeometries, ofNearest(call.surface, types.DNull, exactDistance))
	distance("st_distancespheroid"+twoGeometries+", spheroid",
		ofNearest(func(c call) sphere.Surface { return given(c, 2) }, types.DNull, exactDistance))
	r.function("st_lengthspheroid(geometry, spheroid) float8", func(c call) (datum, error) {
		return number(sloped(given(c, 1).Between).Length(c.shape(0), spatial.AnyKind))
	})
	r.function("st_length2dspheroid(geometry, spheroid) float8", func(c call) (datum, error) {
		return number(planar.Metric(given(c, 1).Between).Length(c.shape(0), spatial.AnyKind))
	})
}
