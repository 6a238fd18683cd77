package postgis

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/extension/postgis/spatial/planar"
	"github.com/cairndb/cairn/sql/types"
)

// combination is a function of one or more geometries.
type combination func(c call, all []shape) (datum, error)

// combiner declares a combination, both for an array and as an aggregate. Its result is NULL if there are no
// geometries. further has the parameters after them.
func (r *registry) combiner(names, further, result string, combine combination) {
	r.aggregate(names+"(geometry"+further+") "+result, r.ofArray(names, further, result, combine))
}

func (r *registry) ofArray(names, further, result string, combine combination) types.OID {
	r.function(names+"(_geometry"+further+") "+result, func(c call) (datum, error) {
		all, err := shapesOf(c.args[0].Array().Elems)
		if err != nil || len(all) == 0 {
			return fail(err)
		}
		return combine(c, all)
	})
	return r.next - 1
}

func (r *registry) aggregate(signature string, ofArray types.OID) {
	r.declare(signature, func(o *types.Overload) {
		o.Kind, o.CalledOnNull = types.AggregateFunction, true
		o.Accumulate = func([]*types.T, *types.T) func() types.Accumulator {
			final, err := types.Rebind(ofArray, false, types.MemberByOID(ofArray).Args, nil)
			if err != nil {
				panic(err) // A function accepts its own argument types.
			}
			return func() types.Accumulator { return &gatherer{final: final.Eval} }
		}
	})
}

// gatherer collects geometries for a function of an array. That function is bound, so its guard reserves memory and
// lets a canceled statement end.
type gatherer struct {
	final           types.EvalFunc
	shapes, further []datum
	bytes           int64
}

func (g *gatherer) Add(_ *types.Context, args []datum) error {
	if args[0].Null {
		return nil
	}
	if g.shapes == nil {
		g.further = slices.Clone(args[1:])
	}
	g.shapes = append(g.shapes, types.String(strings.Clone(args[0].S)))
	g.bytes += int64(len(args[0].S)) + 2*types.DatumBytes
	return nil
}

func (g *gatherer) Result(ctx *types.Context) (datum, error) {
	return g.final(ctx, append([]datum{types.ArrayOf(types.NewArray(geometryType, g.shapes))}, g.further...))
}

func (g *gatherer) MemoryBytes() int64 { return g.bytes }

// extentBuilder is the state of ST_Extent and ST_3DExtent.
type extentBuilder struct {
	result *types.T
	box    spatial.Box
	srid   int32
}

func (e *extentBuilder) Add(_ *types.Context, args []datum) error {
	g := spatial.Decode(args[0].S)
	for path := range g.Paths() {
		e.box.Add(path...)
	}
	e.srid = g.SRID
	return nil
}

func (e *extentBuilder) Result(*types.Context) (datum, error) {
	if e.box.IsEmpty() {
		return null()
	}
	return boxOf(e.result, e.box, e.srid), nil
}

func (e *extentBuilder) MemoryBytes() int64 { return 80 }

// together returns a collection with all coordinates that one of the geometries has.
func together(all []shape) shape {
	collection := all[0].New(spatial.Collection, all...)
	for _, g := range all {
		collection.Layout |= g.Layout
	}
	return collection
}

func defineAggregates(r *registry) {
	r.combiner("st_collect", "", "geometry", collect)
	r.combiner("st_makeline", "", "geometry", makeLine)
	union := func(c call, all []shape) (datum, error) {
		if err := checkNoGrid(c.float(1)); err != nil || together(all).IsEmpty() {
			return c.built(slices.MaxFunc(all, func(a, b shape) int { return cmp.Compare(a.Kind, b.Kind) }), err)
		}
		return c.built(planar.UnaryUnion(c.ctx, together(slices.DeleteFunc(all, shape.IsEmpty))))
	}
	r.combiner("st_union,st_memunion", "", "geometry", union)
	r.aggregate("st_union(geometry, gridsize float8) geometry", r.ofArray("_st_union", ", float8", "geometry", union))
	r.combiner("st_polygonize", "", "geometry", func(c call, all []shape) (datum, error) {
		lines := together(all)
		faces, err := planar.Polygonize(c.ctx, lines)
		return c.built(lines.New(spatial.Collection, faces...), err)
	})
	r.combiner("st_clusterintersecting", "", "_geometry", clusterArray)
	r.combiner("st_clusterwithin", ", float8", "_geometry", clusterArray)
	for _, signature := range []string{"st_extent(geometry) box2d", "st_3dextent(geometry) box3d"} {
		r.declare(signature, func(o *types.Overload) {
			o.Kind = types.AggregateFunction
			o.Accumulate = func([]*types.T, *types.T) func() types.Accumulator {
				return func() types.Accumulator { return &extentBuilder{result: o.Return, box: spatial.EmptyBox()} }
			}
		})
	}
	parameters := []string{"anyelement", "text", "int4", "text", "text"}
	for n := range parameters {
		r.declare("st_asmvt("+strings.Join(parameters[:n+1], ", ")+") bytea", func(o *types.Overload) {
			o.Kind, o.CalledOnNull = types.AggregateFunction, true
			o.Accumulate = func(args []*types.T, _ *types.T) func() types.Accumulator {
				return func() types.Accumulator { return &tileBuilder{rowType: args[0]} }
			}
		})
	}
	for _, signature := range []string{
		"st_clusterintersectingwin(geometry)", "st_clusterwithinwin(geometry, distance float8)",
		"st_clusterdbscan(geometry, eps float8, minpoints int4)",
	} {
		r.declare(signature+" int4", func(o *types.Overload) {
			o.Kind, o.CalledOnNull, o.Window = types.WindowFunction, true, clusterWindow
		})
	}
}

// clusters numbers the clusters for a call whose optional arguments are a distance and a least number of neighbors.
func clusters(c call, all []shape) ([]int, error) {
	if !(c.float(1) >= 0) || c.int(2) < 0 || slices.ContainsFunc(c.args[1:], func(d datum) bool { return d.Null }) {
		return nil, spatial.Invalid("the parameters of a clustering must be neither negative nor null")
	}
	numbers, err := planar.Clusters(c.ctx, all, c.float(1), c.int(2))
	next := slices.Max(numbers) + 1
	for i, g := range all { // Only DBSCAN has noise. Elsewhere, an empty geometry is a cluster of its own.
		if numbers[i] < 0 && g.Kind != spatial.AnyKind && !c.has(2) {
			numbers[i], next = next, next+1
		}
	}
	return numbers, err
}

func clusterArray(c call, all []shape) (datum, error) {
	numbers, err := clusters(c, all)
	if err != nil {
		return fail(err)
	}
	groups := make([][]shape, slices.Max(numbers)+1)
	for i, n := range numbers {
		groups[n] = append(groups[n], all[i])
	}
	collections := make([]datum, len(groups))
	for i := 0; i < len(groups) && err == nil; i++ {
		collections[i], err = c.result(together(groups[i]))
	}
	return types.ArrayOf(types.NewArray(geometryType, collections)), err
}

func clusterWindow(args []*types.T, _ *types.T) types.WindowFunc {
	return func(ctx *types.Context, p types.WindowPartition, row int) (_ datum, err error) {
		state := p.State()
		if *state == nil {
			*state, err = clusterPartition(call{ctx: ctx, args: make([]datum, len(args))}, p)
		}
		numbers := (*state).([]int)
		if err != nil || numbers[row] < 0 {
			return fail(err)
		}
		return integer(numbers[row])
	}
}

func clusterPartition(c call, p types.WindowPartition) ([]int, error) {
	for i := range c.args {
		c.args[i] = p.Argument(i, 0)
	}
	var all []shape
	var bytes int64
	for row := range p.Rows() {
		const perRow, perByte = 640, 8
		d, g := p.Argument(0, row), shape{}
		bytes += perRow + perByte*int64(len(d.S))
		if err := c.ctx.Reserve(bytes); err != nil {
			return nil, err
		}
		if !d.Null {
			g = spatial.Decode(d.S)
		}
		all = append(all, g)
	}
	return clusters(c, all)
}
