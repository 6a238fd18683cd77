package postgis

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/extension/postgis/spatial/planar"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// process declares a function that computes a geometry from its first argument.
func (r *registry) process(signature string, compute func(c call, g shape) (shape, error)) {
	r.function(signature+" geometry", func(c call) (datum, error) { return c.built(compute(c, c.shape(0))) })
}

// checkNoGrid refuses the optional argument that asks for an overlay in fixed precision.
func checkNoGrid(size float64) error {
	if size > 0 {
		return pgerror.Unsupported("an overlay with a grid size").WithHint("Apply ST_ReducePrecision to the result.")
	}
	return nil
}

// bufferVariants has the parameters that can follow the radius of ST_Buffer.
var bufferVariants = []string{", options text=", ", quadsegs int4"}

func buffer(c call, g shape) (shape, error) {
	style := c.text(2)
	if c.Args[2] == types.Int4 {
		style = fmt.Sprint("quad_segs=", c.int(2))
	}
	return planar.Buffer(c.ctx, g, c.float(1), style)
}

func defineProcessing(r *registry) {
	for overlay, names := range [...]string{
		planar.Intersection: "st_intersection", planar.Union: "st_union", planar.Difference: "st_difference",
		planar.SymmetricDifference: "st_symdifference,st_symmetricdifference",
	} {
		r.process(names+twoGeometries+", gridsize float8=-1)", func(c call, g shape) (shape, error) {
			g, err := planar.Overlay(overlay).Of(c.ctx, g, c.shape(1))
			return g, cmp.Or(checkNoGrid(c.float(2)), err)
		})
	}
	r.function("st_unaryunion(geometry, gridsize float8=-1) geometry", func(c call) (datum, error) {
		g, err := planar.UnaryUnion(c.ctx, c.shape(0))
		return c.built(g, cmp.Or(checkNoGrid(c.float(1)), err))
	})
	for _, variant := range bufferVariants {
		r.process("st_buffer(geom geometry, radius float8"+variant+")", buffer)
		r.forText(1, "st_buffer(text, float8"+variant+") geometry")
	}
	r.editor("st_centroid(geometry)", func(_ call, g shape) shape { return planar.Centroid(g) })
	r.forText(1, "st_centroid(text) geometry")
	r.forText(2, "st_intersection(text, text) geometry")
	r.process("st_pointonsurface(geometry)", pointOnSurface)
	r.process("st_convexhull(geometry)", func(c call, g shape) (shape, error) {
		return planar.ConvexHull(c.ctx, g)
	})
	r.process("st_orientedenvelope(geometry)", func(c call, g shape) (shape, error) {
		return planar.OrientedEnvelope(c.ctx, g)
	})
	r.process("st_minimumboundingcircle(inputgeom geometry, segs_per_quarter int4=48)", boundingCircle)
	r.function("st_minimumboundingradius(geometry) center geometry, radius float8", func(c call) (datum, error) {
		g := c.shape(0).Flat()
		if g.IsEmpty() {
			return c.record(encoded(g.New(spatial.Point)), types.Float(0)), nil
		}
		center, radius, err := planar.BoundingCircle(c.ctx, g)
		return c.record(encoded(g.NewPoint(center)), types.Float(radius)), err
	})
	r.process("st_makevalid(geom geometry, params text=method=linework)", func(c call, g shape) (shape, error) {
		if c.text(1) != "method=linework" {
			return g, pgerror.Unsupported("ST_MakeValid with a method other than linework")
		}
		return planar.MakeValid(c.ctx, withoutM(g))
	})
	defineCutting(r)
	defineSimplification(r)
}

// boundingCircle returns a regular polygon whose edges touch the smallest circle around g.
func boundingCircle(c call, g shape) (shape, error) {
	corners := 4 * c.int(1)
	center, radius, err := planar.BoundingCircle(c.ctx, g)
	if err == nil {
		err = c.ctx.Reserve(int64(corners) * spatial.VertexBytes)
	}
	switch {
	case err != nil || g.IsEmpty():
		return g.Flat().New(spatial.Point), err
	case radius == 0:
		return g.Flat().NewPoint(center), nil
	case corners <= 0:
		return g, spatial.Invalid("Need at least one segment per quarter-circle.")
	}
	ring, step := make([]vertex, corners+1), 2*math.Pi/float64(corners)
	radius /= math.Cos(step / 2)
	for i := range ring {
		sin, cos := math.Sincos(float64(i%corners) * step)
		ring[i] = vertex{X: center.X + radius*sin, Y: center.Y + radius*cos}
	}
	return g.Flat().New(spatial.Polygon, g.NewLine(ring...)), nil
}

func defineCutting(r *registry) {
	r.process("st_split"+twoGeometries+")", func(c call, g shape) (shape, error) {
		return planar.Split(c.ctx, g, c.shape(1))
	})
	r.process("st_clipbybox2d(geom geometry, box box2d)", func(c call, g shape) (shape, error) {
		return planar.Clip(c.ctx, g, c.box(1))
	})
	r.process("st_node(g geometry)", func(c call, g shape) (shape, error) {
		if g.Dimension() != 1 {
			return g, spatial.Invalid("Noding geometries of dimension != 1 is unsupported")
		}
		g, err := planar.UnaryUnion(c.ctx, g)
		return g.NewSimplest(g.Elements(spatial.LineString)...), err
	})
	r.process("st_linemerge(geometry, bool=false)", func(c call, g shape) (shape, error) {
		return planar.MergeLines(g, c.flag(1))
	})
	r.function("st_buildarea(geometry) geometry", func(c call) (datum, error) {
		g := c.shape(0)
		if g.IsEmpty() {
			return c.result(g.New(spatial.Polygon))
		}
		area, err := planar.BuildArea(c.ctx, g)
		if err != nil || area.IsEmpty() {
			return fail(err)
		}
		return c.result(area)
	})
	r.rows("st_subdivide(geom geometry, maxvertices int4=256, gridsize float8=-1) geometry",
		func(c call) (rowSource, error) {
			if c.int(1) < 5 {
				return nil, spatial.Invalid("cannot subdivide to fewer than 5 vertices per output")
			}
			g := c.shape(0)
			pieces, err := planar.Subdivide(c.ctx, g, c.int(1))
			return rowsFor(pieces, func(p shape) []datum { return []datum{encoded(g.NewSimplest(p))} }),
				cmp.Or(checkNoGrid(c.float(2)), err)
		})
}

func defineSimplification(r *registry) {
	r.function("st_simplify(geometry, float8, bool=false) geometry", func(c call) (datum, error) {
		g := c.shape(0)
		simple, err := planar.Simplify(c.ctx, g, c.float(1), c.flag(2))
		if err != nil || (simple.IsEmpty() && !g.IsEmpty()) {
			return fail(err)
		}
		return c.result(simple)
	})
	r.process("st_simplifypreservetopology(geometry, float8)", func(c call, g shape) (shape, error) {
		if c.float(1) < 0 {
			return g, spatial.Invalid("Tolerance must be non-negative")
		}
		return planar.SimplifyPreservingTopology(c.ctx, withoutM(g), c.float(1))
	})
	r.process("st_reduceprecision(geom geometry, gridsize float8)", func(c call, g shape) (shape, error) {
		g, size := withoutM(g), math.Abs(c.float(1))
		round := func(f float64) float64 {
			if size < 1 { // The reciprocal of a size such as 0.1 is exact.
				return math.Floor(f*(1/size)+0.5) / (1 / size)
			}
			return math.Floor(f/size+0.5) * size
		}
		if err := planar.CheckCoordinates(g); err != nil || size < 1e-100 {
			return g, err
		}
		return planar.ReducePrecision(c.ctx, g, func(g shape) shape {
			g = g.Map(func(v vertex) vertex { return vertex{X: round(v.X), Y: round(v.Y), Z: v.Z, M: v.M} })
			return planar.Orient(planar.SnapToGrid(g, vertex{}, vertex{}), true)
		})
	})
	r.process("st_chaikinsmoothing(geometry, int4=1, bool=false)", func(c call, g shape) (shape, error) {
		if c.int(1) < 1 || c.int(1) > 5 {
			return g, spatial.Invalid("Number of iterations must be between 1 and 5")
		}
		err := c.ctx.Reserve(int64(g.NumVertices()) << c.int(1) * spatial.VertexBytes)
		for i := 0; i < c.int(1) && err == nil; i++ {
			g = planar.Smooth(g, c.flag(2))
		}
		return g, err
	})
	r.process("st_segmentize(geometry, float8)", func(c call, g shape) (shape, error) {
		if c.float(1) <= 0 {
			return g, spatial.Invalid("the maximum length of a segment must be positive")
		}
		return planar.Plane().Divide(c.ctx, g, func(length float64) float64 { return math.Ceil(length / c.float(1)) })
	})
}

// pointOnSurface implements ST_PointOnSurface. The result for a line is one of its vertices, and keeps its elevation.
func pointOnSurface(_ call, g shape) (shape, error) {
	p, err := planar.PointOnSurface(g)
	if err != nil || p.IsEmpty() || g.Dimension() != 1 {
		return p, err
	}
	vertices := g.AllVertices()
	if i := slices.IndexFunc(vertices, p.Vertices[0].At); i >= 0 {
		p = withoutM(g.NewPoint(vertices[i]))
	}
	return p, nil
}
