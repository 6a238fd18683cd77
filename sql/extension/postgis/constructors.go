package postgis

import (
	"cmp"
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/types"
)

func defineConstructors(r *registry) {
	point := func(signature string, l spatial.Layout) {
		r.function(signature+" geometry", func(c call) (datum, error) {
			v := l.Vertex([]float64{c.float(0), c.float(1), c.float(2), c.float(3)})
			return c.withSRID(shape{Layout: l}.NewPoint(v), l.Size())
		})
	}
	const xy = "(xcoordinate float8, ycoordinate float8, "
	point("st_makepoint,st_point(float8, float8)", spatial.XY)
	point("st_point(float8, float8, srid int4)", spatial.XY)
	point("st_makepoint(float8, float8, float8)", spatial.XYZ)
	point("st_makepoint(float8, float8, float8, float8)", spatial.XYZM)
	point("st_makepointm(float8, float8, float8)", spatial.XYM)
	point("st_pointz"+xy+"zcoordinate float8, srid int4=0)", spatial.XYZ)
	point("st_pointm"+xy+"mcoordinate float8, srid int4=0)", spatial.XYM)
	point("st_pointzm"+xy+"zcoordinate float8, mcoordinate float8, srid int4=0)", spatial.XYZM)
	r.function("st_makeenvelope(float8, float8, float8, float8, int4=0) geometry", func(c call) (datum, error) {
		return c.withSRID(shape{}.NewRectangle(spatial.Box{Min: c.vertexFrom(0), Max: c.vertexFrom(2)}), 4)
	})
	r.function("st_makeline(geom1 geometry, geom2 geometry) geometry", func(c call) (datum, error) {
		if max(c.header(0).Kind, c.header(1).Kind) > spatial.LineString {
			return invalid("Input geometries must be points or lines")
		}
		return makeLine(c, []shape{c.shape(0), c.shape(1)})
	})
	r.function("st_collect(geom1 geometry, geom2 geometry) geometry", func(c call) (datum, error) {
		switch {
		case !c.has(0):
			return c.args[1], nil
		case !c.has(1):
			return c.args[0], nil
		}
		return collect(c, []shape{c.shape(0), c.shape(1)})
	}, calledOnNull)
	r.function("st_linefrommultipoint(geometry) geometry", func(c call) (datum, error) {
		g := c.shape(0)
		return c.built(g.NewLine(g.AllVertices()...), c.require(spatial.MultiPoint))
	})
	r.function("st_makepolygon(geometry) geometry", func(c call) (datum, error) { return c.built(makePolygon(c.args)) })
	r.function("st_makepolygon(geometry, _geometry) geometry", func(c call) (datum, error) {
		return c.built(makePolygon(slices.Concat(c.args[:1], c.args[1].Array().Elems)))
	})
	r.function("st_polygon(geometry, int4) geometry", func(c call) (datum, error) {
		g, err := makePolygon(c.args[:1])
		if err != nil {
			return fail(err)
		}
		return c.withSRID(g, 1)
	})
	const half = math.Pi * 6378137
	webMercator := shape{SRID: 3857}.NewLine(vertex{X: -half, Y: -half}, vertex{X: half, Y: half})
	r.function("st_tileenvelope(zoom int4, x int4, y int4, bounds geometry="+
		geometryType.Text(nil, encoded(webMercator))+", margin float8=0) geometry", tileEnvelope)
	r.function("st_asmvtgeom(geom geometry, bounds box2d, extent int4=4096, buffer int4=256, clip_geom bool=true) "+
		"geometry", toTile, calledOnNull)
	r.grid("st_square", tiling{step: vertex{X: 1, Y: 1}, ring: []vertex{{}, {Y: 1}, {X: 1, Y: 1}, {X: 1}, {}}})
	r.grid("st_hexagon", tiling{step: vertex{X: 1.5, Y: math.Sqrt(3)}, stagger: 0.5, ring: []vertex{
		{X: -1}, {X: -0.5, Y: -0.5}, {X: 0.5, Y: -0.5}, {X: 1}, {X: 0.5, Y: 0.5}, {X: -0.5, Y: 0.5}, {X: -1},
	}})
}

// shapesOf decodes the datums that are not NULL. Their SRIDs must agree.
func shapesOf(datums []datum) (all []shape, err error) {
	var first spatial.Modifier
	for _, d := range datums {
		if !d.Null {
			first = cmp.Or(first, spatial.HeaderOf(d.S))
			all = append(all, spatial.Decode(d.S))
			if err == nil {
				err = checkSameSRID(first, spatial.HeaderOf(d.S))
			}
		}
	}
	return all, err
}

func checkSameLayout(all []shape) error {
	if slices.ContainsFunc(all, func(g shape) bool { return g.Layout != all[0].Layout }) {
		return spatial.Invalid("cannot combine geometries with differing dimensionality")
	}
	return nil
}

func makePolygon(datums []datum) (shape, error) {
	rings, err := shapesOf(datums)
	if slices.ContainsFunc(rings, func(g shape) bool { return g.Kind != spatial.LineString }) {
		return shape{}, spatial.Invalid("the rings of a polygon must be lines")
	}
	polygon := rings[0].New(spatial.Polygon, rings...)
	if err != nil {
		return polygon, err
	}
	if err := checkSameLayout(rings); err != nil {
		return polygon, err
	}
	return polygon, polygon.CheckPaths()
}

func collect(c call, all []shape) (datum, error) {
	return c.built(all[0].NewCollection(all...), checkSameLayout(all))
}

// makeLine connects points and lines, and skips other kinds.
func makeLine(c call, all []shape) (datum, error) {
	all = slices.DeleteFunc(all, func(g shape) bool { return g.Kind == spatial.Polygon || g.Kind > spatial.MultiPoint })
	if len(all) == 0 {
		return null()
	}
	line := all[0].NewLine()
	for _, g := range all {
		added := g.AllVertices()
		if g.Kind == spatial.LineString && len(added) > 0 && !line.IsEmpty() && line.Last().At(added[0]) {
			added = added[1:]
		}
		line.Vertices, line.Layout = append(line.Vertices, added...), line.Layout|g.Layout
	}
	return c.result(line)
}

// A tiling covers the plane with columns of equal cells. Its lengths are in units of a cell's side.
type tiling struct {
	// step has the distances between columns and between rows.
	step vertex
	// ring is the cell (0, 0), and stagger is the rise of odd columns. Both count Y in rows.
	ring    []vertex
	stagger float64
}

func (t tiling) cell(like shape, origin vertex, size float64, i, j int) shape {
	return like.Flat().New(spatial.Polygon, like.NewLine(t.ring...)).Map(func(v vertex) vertex {
		return vertex{X: origin.X + size*(t.step.X*float64(i)+v.X),
			Y: origin.Y + size*t.step.Y*(float64(j)+t.stagger*float64(i&1)+v.Y)}
	})
}

// grid declares the functions that return one cell, and all cells whose boxes reach a box.
func (r *registry) grid(name string, t tiling) {
	r.function(name+"(size float8, cell_i int4, cell_j int4, origin geometry=POINT(0 0)) geometry",
		func(c call) (datum, error) {
			origin, ok := spatial.PointOf(c.text(3))
			if !ok {
				return invalid("the origin must be a point that is not empty")
			}
			return c.result(t.cell(c.shape(3), origin, c.float(0), c.int(1), c.int(2)))
		})
	r.rows(name+"grid(size float8, bounds geometry) geom geometry, i int4, j int4", func(c call) (rowSource, error) {
		g, size, reach := c.shape(1), c.float(0), spatial.BoxAround(t.ring...)
		if g.IsEmpty() || size <= 0 {
			return func() []datum { return nil }, nil
		}
		b := g.Map(func(v vertex) vertex { return vertex{X: v.X / size, Y: v.Y / (size * t.step.Y)} }).Bounds()
		if !(spatial.Box{}).Expand(vertex{X: math.MaxInt32 - 2, Y: math.MaxInt32 - 2}).Contains(b) {
			return nil, spatial.Invalid("the cells are too small for these coordinates")
		}
		floor := func(f float64) int { return int(math.Floor(f)) }
		// Only a staggered grid includes a column that merely touches the left side of the box.
		i, j, lastRow := floor((b.Min.X-reach.Max.X)/t.step.X), 0, 0
		if t.stagger != 0 {
			i = int(math.Ceil((b.Min.X-reach.Max.X)/t.step.X)) - 1
		}
		return func() []datum {
			for j++; j > lastRow; {
				i++
				rise := t.stagger * float64(i&1)
				j, lastRow = floor(b.Min.Y-rise-reach.Min.Y), floor(b.Max.Y-rise-reach.Min.Y)
			}
			if i > floor((b.Max.X-reach.Min.X)/t.step.X) {
				return nil
			}
			return []datum{encoded(t.cell(g, vertex{}, size, i, j)), types.Int(int64(i)), types.Int(int64(j))}
		}, nil
	})
}
