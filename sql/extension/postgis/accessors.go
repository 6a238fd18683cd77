package postgis

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/extension/postgis/spatial/planar"
	"github.com/cairndb/cairn/sql/types"
)

// accessor declares a function whose result is NULL unless its first argument has a kind, which may be AnyKind.
func (r *registry) accessor(signature string, kind spatial.Kind, eval func(c call, g shape) (datum, error)) {
	r.function(signature, func(c call) (datum, error) {
		if kind != spatial.AnyKind && c.header(0).Kind != kind {
			return null()
		}
		return eval(c, c.shape(0))
	})
}

// count declares a function that returns a number for any geometry.
func (r *registry) count(signature string, eval func(g shape) int) {
	r.function(signature, func(c call) (datum, error) { return integer(eval(c.shape(0))) })
}

// property declares a Boolean function of one geometry.
func (r *registry) property(name string, eval func(g shape) bool) {
	r.function(name+"(geometry) bool", func(c call) (datum, error) { return truth(eval(c.shape(0))) })
}

func defineAccessors(r *registry) {
	for i, axis := range []spatial.Layout{spatial.XY, spatial.XY, spatial.XYZ, spatial.XYM} {
		r.function("st_"+"xyzm"[i:i+1]+"(geometry) float8", func(c call) (datum, error) {
			v, ok := spatial.PointOf(c.text(0))
			if !ok || c.header(0).Layout&axis != axis {
				return fail(c.require(spatial.Point))
			}
			return number([...]float64{v.X, v.Y, v.Z, v.M}[i])
		})
	}
	r.function("st_srid(geom geo) int4", func(c call) (datum, error) { return integer(int(c.header(0).SRID)) })
	r.function("st_geometrytype(geometry) text", func(c call) (datum, error) {
		return text("ST_" + c.header(0).Kind.String())
	})
	r.function("geometrytype(geo) text", func(c call) (datum, error) {
		name := strings.ToUpper(c.header(0).Kind.String())
		if c.header(0).Layout == spatial.XYM {
			name += "M"
		}
		return text(name)
	})
	r.count("st_ndims,st_coorddim(geometry) int2", func(g shape) int { return g.Layout.Size() })
	r.count("st_zmflag(geometry) int2", func(g shape) int { return int(g.Layout) })
	r.count("st_dimension(geometry) int4", shape.Dimension)
	r.count("st_npoints(geometry) int4", shape.NumVertices)
	r.count("st_numgeometries(geometry) int4", func(g shape) int { return len(members(g)) })
	r.count("st_nrings(geometry) int4", func(g shape) (rings int) {
		for _, polygon := range g.Elements(spatial.Polygon) {
			rings += len(polygon.Parts)
		}
		return rings
	})
	r.function("st_memsize(geometry) int4", func(c call) (datum, error) { return integer(len(c.text(0))) })
	r.property("st_isempty", shape.IsEmpty)
	r.property("st_iscollection", func(g shape) bool { return g.Kind.IsCollection() })
	r.property("st_hasz", func(g shape) bool { return g.Layout.HasZ() })
	r.property("st_hasm", func(g shape) bool { return g.Layout.HasM() })
	r.property("st_hasarc", func(shape) bool { return false }) // Curves cannot be stored.
	r.property("st_isclosed", isClosed)
	r.property("st_ispolygoncw", func(g shape) bool { return planar.Orient(g, true).Encode() == g.Encode() })
	r.property("st_ispolygonccw", func(g shape) bool { return planar.Orient(g, false).Encode() == g.Encode() })
	defineParts(r)
	defineDumps(r)
}

// members returns the geometries that ST_GeometryN numbers.
func members(g shape) []shape {
	switch {
	case g.IsEmpty():
		return nil
	case g.Kind.IsCollection():
		return g.Parts
	}
	return []shape{g}
}

func isClosed(g shape) bool {
	if len(g.Vertices) > 0 {
		return g.IsClosed() && g.Vertices[0].Z == g.Last().Z
	}
	return len(g.Parts) > 0 && !slices.ContainsFunc(g.Parts, func(p shape) bool { return !isClosed(p) })
}

func defineParts(r *registry) {
	nth := func(c call, parts []shape) (datum, error) {
		if c.int(1) < 1 || c.int(1) > len(parts) {
			return null()
		}
		return c.result(parts[c.int(1)-1])
	}
	vertexAt := func(c call, g shape, i int) (datum, error) {
		if i < 0 || i >= len(g.Vertices) {
			return null()
		}
		return c.result(g.NewPoint(g.Vertices[i]))
	}
	holes := func(g shape) []shape { return g.Parts[min(1, len(g.Parts)):] }
	r.function("st_geometryn(geometry, int4) geometry", func(c call) (datum, error) {
		return nth(c, members(c.shape(0)))
	})
	r.accessor("st_interiorringn(geometry, int4) geometry", spatial.Polygon, func(c call, g shape) (datum, error) {
		return nth(c, holes(g))
	})
	r.accessor("st_numinteriorrings,st_numinteriorring(geometry) int4", spatial.Polygon,
		func(_ call, g shape) (datum, error) { return integer(len(holes(g))) })
	r.accessor("st_exteriorring(geometry) geometry", spatial.Polygon, func(c call, g shape) (datum, error) {
		return c.result(append(g.Parts, g.NewLine())[0])
	})
	r.accessor("st_numpoints(geometry) int4", spatial.LineString, func(_ call, g shape) (datum, error) {
		return integer(len(g.Vertices))
	})
	r.accessor("st_pointn(geometry, int4) geometry", spatial.LineString, func(c call, g shape) (datum, error) {
		if c.int(1) < 0 {
			return vertexAt(c, g, len(g.Vertices)+c.int(1))
		}
		return vertexAt(c, g, c.int(1)-1)
	})
	r.accessor("st_startpoint(geometry) geometry", spatial.AnyKind, func(c call, g shape) (datum, error) {
		return vertexAt(c, g.NewLine(g.AllVertices()...), 0)
	})
	r.accessor("st_endpoint(geometry) geometry", spatial.LineString, func(c call, g shape) (datum, error) {
		return vertexAt(c, g, len(g.Vertices)-1)
	})
	r.editor("st_points(geometry)", func(_ call, g shape) shape { return multiPoint(g, g.AllVertices()) })
	r.editor("st_boundary(geometry)", func(_ call, g shape) shape { return planar.Boundary(g) })
}

func multiPoint(like shape, vertices []vertex) shape {
	all := like.New(spatial.MultiPoint)
	for _, v := range vertices {
		all.Parts = append(all.Parts, like.NewPoint(v))
	}
	return all
}

// dump returns a row for each point, line and polygon in g, with its path. Parts are numbered from first.
func dump(g shape, first int64) rowSource {
	pending, path := [][]shape{{g}}, []datum{types.Int(0)}
	if g.IsEmpty() {
		pending = nil
	}
	return func() []datum {
		for last := len(pending) - 1; last >= 0; last = len(pending) - 1 {
			if len(pending[last]) == 0 {
				pending, path = pending[:last], path[:last]
				continue
			}
			next := pending[last][0]
			pending[last], path[last] = pending[last][1:], types.Int(path[last].I+1)
			if !next.Kind.IsCollection() {
				return []datum{types.ArrayOf(types.NewArray(types.Int4, slices.Clone(path[1:]))), encoded(next)}
			}
			pending, path = append(pending, next.Parts), append(path, types.Int(first-1))
		}
		return nil
	}
}

// runs turns each path of g into a collection of all its points, or of all its segments if kind is LineString.
func runs(g shape, kind spatial.Kind) shape {
	parts := g.MapParts(func(p shape) shape { return runs(p, kind) }).Parts
	run := g.New(kind)
	for end := run.Dimension(); end < len(g.Vertices); end++ {
		run.Vertices = g.Vertices[end-run.Dimension() : end+1]
		parts = append(parts, run)
	}
	return g.New(spatial.Collection, parts...)
}

func defineDumps(r *registry) {
	const signature = "(geometry) path _int4, geom geometry"
	r.rows("st_dump"+signature, func(c call) (rowSource, error) { return dump(c.shape(0), 1), nil })
	r.rows("st_dumppoints"+signature, func(c call) (rowSource, error) {
		return dump(runs(c.shape(0), spatial.Point), 1), nil
	})
	r.rows("st_dumpsegments"+signature, func(c call) (rowSource, error) {
		return dump(runs(c.shape(0), spatial.LineString), 1), nil
	})
	r.rows("st_dumprings"+signature, func(c call) (rowSource, error) {
		g := c.shape(0).MapParts(func(ring shape) shape { return ring.New(spatial.Polygon, ring) })
		return dump(g.New(spatial.Collection, g.Parts...), 0), c.require(spatial.Polygon)
	})
}
