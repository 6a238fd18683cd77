package postgis

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/extension/postgis/spatial/planar"
)

// editor declares a function that turns its first argument into another geometry, and cannot fail.
func (r *registry) editor(signature string, edit func(c call, g shape) shape) {
	r.function(signature+" geometry", func(c call) (datum, error) { return c.result(edit(c, c.shape(0))) }, anySRID)
}

func flip(v vertex) vertex {
	v.X, v.Y = v.Y, v.X
	return v
}

func defineEditors(r *registry) {
	r.function("st_setsrid(geom geo, srid int4) geo", func(c call) (datum, error) { return c.withSRID(c.shape(0), 1) })
	for l, signature := range [...]string{
		spatial.XY: "st_force2d(geometry)", spatial.XYM: "st_force3dm(geom geometry, mvalue float8=0)",
		spatial.XYZ:  "st_force3d,st_force3dz(geom geometry, zvalue float8=0)",
		spatial.XYZM: "st_force4d(geom geometry, zvalue float8=0, mvalue float8=0)",
	} {
		r.editor(signature, func(c call, g shape) shape { return force(c, g, spatial.Layout(l)) })
	}
	r.editor("st_multi(geometry)", func(_ call, g shape) shape { return g.New(g.Kind.Single().Multi(), members(g)...) })
	r.editor("st_forcecollection(geometry)", func(_ call, g shape) shape {
		if g.Kind.IsCollection() {
			return g.New(spatial.Collection, g.Parts...)
		}
		return g.New(spatial.Collection, g)
	})
	r.function("st_collectionextract(geometry) geometry", extract)
	r.function("st_collectionextract(geometry, int4) geometry", extract)
	r.editor("st_collectionhomogenize(geometry)", func(_ call, g shape) shape { return planar.Homogenize(g) })
	r.editor("st_reverse(geometry)", func(_ call, g shape) shape { return g.Reverse() })
	r.editor("st_flipcoordinates(geometry)", func(_ call, g shape) shape { return g.Map(flip) })
	r.editor("st_forcerhr,st_forcepolygoncw(geometry)", func(_ call, g shape) shape { return planar.Orient(g, true) })
	r.editor("st_forcepolygonccw(geometry)", func(_ call, g shape) shape { return planar.Orient(g, false) })
	r.editor("st_normalize(geom geometry)", func(_ call, g shape) shape { return planar.Normalize(withoutM(g)) })
	r.editor("st_removerepeatedpoints(geom geometry, tolerance float8=0)", func(c call, g shape) shape {
		return planar.RemoveRepeated(g, math.Abs(c.float(1)))
	})
	r.editor("st_shiftlongitude(geometry)", func(_ call, g shape) shape {
		return g.Map(func(v vertex) vertex {
			if v.X < 0 || v.X > 180 {
				v.X -= math.Copysign(360, v.X)
			}
			return v
		})
	})
	r.editor("st_snaptogrid(geometry, float8)", func(c call, g shape) shape {
		return planar.SnapToGrid(g, vertex{}, vertex{X: c.float(1), Y: c.float(1)})
	})
	r.editor("st_snaptogrid"+withNumbers(2), func(c call, g shape) shape {
		return planar.SnapToGrid(g, vertex{}, c.vertexFrom(1))
	})
	r.editor("st_snaptogrid"+withNumbers(4), func(c call, g shape) shape {
		return planar.SnapToGrid(g, c.vertexFrom(1), c.vertexFrom(3))
	})
	r.function("st_snaptogrid(geometry, geometry, float8, float8, float8, float8) geometry",
		func(c call) (datum, error) {
			origin, err := c.point(1)
			return c.built(planar.SnapToGrid(c.shape(0), origin, c.vertexFrom(2)), err)
		}, anySRID)
	defineVertexEditors(r)
	defineAffine(r)
}

func withNumbers(n int) string { return "(geometry" + strings.Repeat(", float8", n) + ")" }

// point returns an argument that must be a point and must not be empty.
func (c call) point(i int) (vertex, error) {
	v, ok := spatial.PointOf(c.text(i))
	if !ok {
		return v, spatial.Invalid("argument %d of %s must be a point that is not empty", i+1, c.Name)
	}
	return v, nil
}

// force changes the layout. The arguments after the geometry are the values of new coordinates.
func force(c call, g shape, l spatial.Layout) shape {
	added := l &^ g.Layout
	g.Layout = l
	return g.Map(func(v vertex) vertex {
		if added.HasZ() {
			v.Z = c.float(1)
		}
		if added.HasM() {
			v.M = c.float(len(c.args) - 1)
		}
		return v
	})
}

// withoutM drops the measures, as those functions do for which PostGIS uses a library that has none.
func withoutM(g shape) shape { return force(call{}, g, g.Layout&^spatial.XYM) }

func extract(c call) (datum, error) {
	g := c.shape(0)
	kind := cmp.Or(spatial.Kind(c.int(1)), spatial.Point+spatial.Kind(g.Dimension()))
	switch {
	case c.int(1) < 0 || c.int(1) > int(spatial.Polygon):
		return invalid("only point, linestring and polygon may be extracted")
	case g.Kind == kind || (c.int(1) == 0 && len(g.Parts) == 0):
		return c.args[0], nil
	case g.Kind.IsCollection():
		return c.result(g.New(kind.Multi(), g.Elements(kind)...))
	}
	return c.result(g.New(kind))
}

func defineVertexEditors(r *registry) {
	// replace puts vertices in the place of count vertices of a line.
	replace := func(c call, at, count int, vertices ...vertex) (shape, error) {
		g := c.shape(0)
		if err := c.require(spatial.LineString); err != nil || at < 0 || at+count > len(g.Vertices) {
			return g, cmp.Or[error](err, spatial.Invalid("Point index out of range (0..%d)", len(g.Vertices)-count))
		}
		return g.NewLine(slices.Replace(g.Vertices, at, at+count, vertices...)...), nil
	}
	add := func(c call) (datum, error) {
		at := c.intOr(2, -1)
		if at == -1 {
			at = c.shape(0).NumVertices()
		}
		g, err := replace(c, at, 0, c.shape(1).Vertices...)
		return c.built(g, cmp.Or(c.require(spatial.LineString, spatial.Point), err))
	}
	r.function("st_addpoint(geom1 geometry, geom2 geometry) geometry", add, anySRID)
	r.function("st_addpoint(geom1 geometry, geom2 geometry, int4) geometry", add, anySRID)
	r.function("st_removepoint(geometry, int4) geometry", func(c call) (datum, error) {
		g, err := replace(c, c.int(1), 1)
		if err == nil {
			err = g.CheckPaths()
		}
		return c.built(g, err)
	})
	r.function("st_setpoint(geometry, int4, geometry) geometry", func(c call) (datum, error) {
		v, err := c.point(2)
		if err != nil {
			return fail(err)
		}
		if c.int(1) < 0 {
			return c.built(replace(c, c.int(1)+c.shape(0).NumVertices(), 1, v))
		}
		return c.built(replace(c, c.int(1), 1, v))
	}, anySRID)
}

// affine is a transformation in the order of the arguments of ST_Affine: three rows of a matrix, and the offsets.
type affine [12]float64

func (m affine) apply(v vertex) vertex {
	v.X, v.Y, v.Z = m[0]*v.X+m[1]*v.Y+m[2]*v.Z+m[9], m[3]*v.X+m[4]*v.Y+m[5]*v.Z+m[10], m[6]*v.X+m[7]*v.Y+m[8]*v.Z+m[11]
	return v
}

func planeAffine(a, b, d, e, x, y float64) affine { return affine{a, b, 0, d, e, 0, 0, 0, 1, x, y} }

func rotation(angle float64, about vertex) affine {
	sin, cos := math.Sincos(angle)
	return planeAffine(cos, -sin, sin, cos, about.X-cos*about.X+sin*about.Y, about.Y-sin*about.X-cos*about.Y)
}

func defineAffine(r *registry) {
	declare := func(name string, matrix func(n affine) affine, counts ...int) {
		for _, count := range counts {
			r.editor(name+withNumbers(count), func(c call, g shape) shape {
				var numbers affine
				for i := range count {
					numbers[i] = c.float(i + 1)
				}
				return g.Map(matrix(numbers).apply)
			})
		}
	}
	declare("st_affine", func(n affine) affine { return n }, 12)
	declare("st_affine", func(n affine) affine { return planeAffine(n[0], n[1], n[2], n[3], n[4], n[5]) }, 6)
	declare("st_translate", func(n affine) affine { return affine{0: 1, 4: 1, 8: 1, n[0], n[1], n[2]} }, 2, 3)
	declare("st_scale", func(n affine) affine { return affine{0: n[0], 4: n[1], 8: 1} }, 2)
	declare("st_scale", func(n affine) affine { return affine{0: n[0], 4: n[1], 8: n[2]} }, 3)
	declare("st_transscale", func(n affine) affine { return planeAffine(n[2], 0, 0, n[3], n[0]*n[2], n[1]*n[3]) }, 4)
	declare("st_rotate", func(n affine) affine { return rotation(n[0], vertex{X: n[1], Y: n[2]}) }, 1, 3)
	declare("st_rotatez", func(n affine) affine { return rotation(n[0], vertex{}) }, 1)
	r.function("st_rotate(geometry, float8, geometry) geometry", func(c call) (datum, error) {
		about, err := c.point(2)
		return c.built(c.shape(0).Map(rotation(c.float(1), about).apply), err)
	}, anySRID)
	r.function("st_scale(geometry, geometry, origin geometry=POINT(0 0)) geometry", func(c call) (datum, error) {
		by, err := c.point(1)
		o, originErr := c.point(2)
		if !c.header(1).Layout.HasZ() {
			by.Z = 1
		}
		if !c.header(1).Layout.HasM() {
			by.M = 1
		}
		return c.built(c.shape(0).Map(func(v vertex) vertex {
			return vertex{X: (v.X-o.X)*by.X + o.X, Y: (v.Y-o.Y)*by.Y + o.Y, Z: (v.Z-o.Z)*by.Z + o.Z, M: v.M * by.M}
		}), cmp.Or(err, originErr))
	}, anySRID)
}
