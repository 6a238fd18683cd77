package postgis

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/geometry"
)

// cast declares a function that is also a cast.
func (r *registry) cast(signature string, context types.CastContext, eval func(call) (datum, error)) {
	first := r.next
	r.function(signature, eval)
	for oid := first; oid < r.next; oid++ {
		types.RegisterCast(oid, context)
	}
}

func defineCasts(r *registry) {
	for _, t := range []*types.T{geometryType, geographyType, box2dType, box3dType, spheroidType} {
		signatures := []string{"T_in(cstring) T", "T_out(T) cstring"}
		if isSpatial(t) {
			signatures = append(signatures, "T_recv(internal) T", "T_send(T) bytea")
		}
		for _, signature := range signatures {
			r.declare(strings.ReplaceAll(signature, "T", t.Name), func(o *types.Overload) {
				o.Bind = types.InputOutputFunction(o.Name)
			})
		}
	}
	same := func(c call) (datum, error) { return c.args[0], nil }
	r.cast("bytea(geo) bytea", types.ImplicitCast, same)
	r.cast("geometry(geography) geometry", types.ExplicitCast, same)
	r.cast("geography(geometry) geography", types.ImplicitCast, func(c call) (datum, error) {
		return c.result(c.shape(0))
	})
	r.cast("geometry(bytea) geometry", types.ImplicitCast, fromWKB(spatial.AnyKind))
	r.cast("geography(bytea) geography", types.ImplicitCast, fromWKB(spatial.AnyKind))
	r.cast("geometry(text) geometry", types.ImplicitCast, fromAnyText)
	r.cast("text(geometry) text", types.ImplicitCast, func(c call) (datum, error) {
		return text(geometryType.Text(c.ctx, c.args[0]))
	})
	for _, signature := range []string{"json(geometry) json", "jsonb(geometry) jsonb"} {
		r.cast(signature, types.ExplicitCast, func(c call) (datum, error) {
			return types.Parse(c.ctx, c.Return, spatial.AsJSON(c.shape(0)))
		})
	}
	for i, name := range []string{"point", "path", "polygon"} {
		kind := spatial.Point + spatial.Kind(i)
		r.cast(name+"(geometry) "+name, types.ExplicitCast, func(c call) (datum, error) { return toBuiltIn(c, kind) })
		r.cast("geometry("+name+") geometry", types.ExplicitCast, func(c call) (datum, error) {
			g := shape{Kind: kind}
			for _, p := range geometry.Vertices(name, c.text(0)) {
				g.Vertices = append(g.Vertices, vertex{X: p.X, Y: p.Y})
			}
			if kind == spatial.Polygon && !g.IsClosed() {
				g.Vertices = append(g.Vertices, g.Vertices[0])
			}
			if kind == spatial.Polygon {
				g = g.New(kind, g.NewLine(g.Vertices...))
			}
			return c.result(g)
		})
	}
}

// toBuiltIn converts a geometry to one of PostgreSQL's own geometric types. A polygon loses its holes.
func toBuiltIn(c call, kind spatial.Kind) (datum, error) {
	for path := range c.shape(0).Paths() {
		return builtInOf(c.Return, path...), c.require(kind)
	}
	return fail(c.require(kind))
}

func builtInOf(t *types.T, vertices ...vertex) datum {
	points := make([]geometry.Point, len(vertices))
	for i, v := range vertices {
		points[i] = geometry.Point{X: v.X, Y: v.Y}
	}
	return types.String(geometry.FromVertices(t.Name, points))
}

// operator is the declaration of an operator on two values of one type.
type operator struct {
	name, function, commutator, negator string
	eval                                func(call) (datum, error)
}

// comparisons declares the meanings of the functions that follow the order of a type.
var comparisons = map[string]types.Comparison{
	"eq": types.Equal, "neq": types.NotEqual, "lt": types.Less, "le": types.LessOrEqual, "gt": types.Greater,
	"ge": types.GreaterOrEqual,
}

// operators declares operators, which may refer to each other, and their functions.
func (r *registry) operators(t *types.T, result string, all ...operator) {
	oids := map[string]types.OID{}
	for _, op := range all {
		oids[op.name] = r.oid()
	}
	for _, op := range all {
		var options []option
		if op.name != "<->" {
			options = append(options, anySRID)
		}
		r.function(fmt.Sprintf("%s_%s(%[1]s, %[1]s) %[3]s", t.Name, op.function, result), op.eval, options...)
		o := *types.MemberByOID(r.next - 1)
		o.Procedure, o.ProcedureOID, o.OID = o.Name, o.OID, oids[op.name]
		o.Commutator, o.Negator = oids[op.commutator], oids[op.negator]
		o.Mergeable, o.Hashable = op.name == "=", op.name == "="
		o.Compares = comparisons[op.function]
		if slices.Contains([]string{"overlaps", "contains", "within", "same"}, op.function) {
			o.Meaning, o.Traits = types.SpatialOverlap, types.Total
		}
		types.RegisterOperator(op.name, o)
	}
}

func defineOperators(r *registry) {
	for _, t := range []*types.T{geometryType, geographyType} {
		sign := func(wanted ...int) func(call) (datum, error) {
			return func(c call) (datum, error) {
				return truth(slices.Contains(wanted, types.Compare(t, c.args[0], c.args[1])))
			}
		}
		r.operators(t, "bool", operator{"=", "eq", "=", "<>", sign(0)}, operator{"<>", "neq", "<>", "=", sign(-1, 1)},
			operator{"<", "lt", ">", ">=", sign(-1)}, operator{"<=", "le", ">=", ">", sign(-1, 0)},
			operator{">", "gt", "<", "<=", sign(1)}, operator{">=", "ge", "<=", "<", sign(0, 1)})
	}
	type box = spatial.Box
	// boxes compares rounded boxes. The result for an empty geometry is false, or ofEmpty if both are empty.
	boxes := func(ofEmpty bool, holds func(a, b box) bool) func(call) (datum, error) {
		return func(c call) (datum, error) {
			a, b := spatial.BoundsOf(c.text(0)), spatial.BoundsOf(c.text(1))
			if a.IsEmpty() || b.IsEmpty() {
				return truth(ofEmpty && a.IsEmpty() && b.IsEmpty())
			}
			return truth(holds(a.Rounded(), b.Rounded()))
		}
	}
	r.operators(geometryType, "bool",
		operator{"&&", "overlaps", "&&", "", boxes(false, box.Overlaps)},
		operator{"~", "contains", "@", "", boxes(true, box.Contains)},
		operator{"@", "within", "~", "", boxes(true, func(a, b box) bool { return b.Contains(a) })},
		operator{"~=", "same", "~=", "", boxes(true, func(a, b box) bool { return a == b })},
		operator{"<<", "left", ">>", "", boxes(false, func(a, b box) bool { return a.Max.X < b.Min.X })},
		operator{">>", "right", "<<", "", boxes(false, func(a, b box) bool { return a.Min.X > b.Max.X })},
		operator{"<<|", "below", "|>>", "", boxes(false, func(a, b box) bool { return a.Max.Y < b.Min.Y })},
		operator{"|>>", "above", "<<|", "", boxes(false, func(a, b box) bool { return a.Min.Y > b.Max.Y })},
		operator{"&<", "overleft", "", "", boxes(false, func(a, b box) bool { return a.Max.X <= b.Max.X })},
		operator{"&>", "overright", "", "", boxes(false, func(a, b box) bool { return a.Min.X >= b.Min.X })},
		operator{"&<|", "overbelow", "", "", boxes(false, func(a, b box) bool { return a.Max.Y <= b.Max.Y })},
		operator{"|&>", "overabove", "", "", boxes(false, func(a, b box) bool { return a.Min.Y >= b.Min.Y })})
	r.operators(geometryType, "float8", operator{"<->", "distance_centroid", "<->", "", planarDistance()},
		operator{"<#>", "distance_box", "<#>", "", func(c call) (datum, error) {
			a, b := spatial.BoundsOf(c.text(0)).Rounded(), spatial.BoundsOf(c.text(1)).Rounded()
			return number(min(a.Distance(b), math.MaxFloat32))
		}})
}

// defineHigherDimensions declares the operators that also compare Z and M. Even the refused ones must exist, or the
// implicit cast to text could give their names another meaning.
func defineHigherDimensions(r *registry) {
	type box = spatial.Box
	boxes := func(holds func(l spatial.Layout, a, b box) bool) func(call) (datum, error) {
		return func(c call) (datum, error) {
			a, b := c.shape(0), c.shape(1)
			return truth(holds(a.Layout&b.Layout, a.Bounds(), b.Bounds()))
		}
	}
	contains := func(l spatial.Layout, a, b box) bool {
		return a.Rounded().Contains(b.Rounded()) && overlapIn(l, a, spatial.BoxAround(b.Min)) &&
			overlapIn(l, a, spatial.BoxAround(b.Max))
	}
	within := func(l spatial.Layout, a, b box) bool { return contains(l, b, a) }
	same := func(l spatial.Layout, a, b box) bool { return contains(l, a, b) && contains(l, b, a) }
	refused := func(name, function string) operator {
		return operator{name, function, "", "", func(call) (datum, error) { return refuse("the operator " + name) }}
	}
	r.operators(geometryType, "bool", operator{"&&&", "overlaps_nd", "&&&", "", boxes(overlapIn)},
		operator{"~~", "contains_nd", "@@", "", boxes(contains)}, operator{"@@", "within_nd", "~~", "", boxes(within)},
		operator{"~~=", "same_nd", "~~=", "", boxes(same)}, refused("&/&", "overlaps_3d"),
		refused("@>>", "contains_3d"),
		refused("<<@", "contained_3d"), refused("~==", "same_3d"))
	r.operators(geometryType, "float8", refused("<<->>", "distance_centroid_nd"), refused("|=|", "distance_cpa"))
}

// overlapIn reports whether two boxes, once rounded, overlap in all coordinates of a layout.
func overlapIn(l spatial.Layout, a, b spatial.Box) bool {
	a, b = a.Rounded(), b.Rounded()
	overlapsInZ := !l.HasZ() || (a.Min.Z <= b.Max.Z && b.Min.Z <= a.Max.Z)
	overlapsInM := !l.HasM() || (a.Min.M <= b.Max.M && b.Min.M <= a.Max.M)
	return a.Overlaps(b) && overlapsInZ && overlapsInM
}

// boxOf returns a box as a value of the type box, box2d or box3d.
func boxOf(t *types.T, b spatial.Box, srid int32) datum {
	switch t {
	case box2dType:
		return types.String(b.Encode(spatial.XY, 0))
	case box3dType:
		return types.String(b.Encode(spatial.XYZ, srid))
	}
	return builtInOf(t, b.Min, b.Max)
}

// extent returns the box around the arguments. They may be boxes too, whose datums are those of their diagonals.
func extent(c call) (datum, error) {
	b := spatial.EmptyBox()
	for i := range c.args {
		for path := range c.shape(i).Paths() {
			b.Add(path...)
		}
	}
	if b.IsEmpty() {
		return null()
	}
	return boxOf(c.Return, b, c.header(0).SRID), nil
}

// envelope returns the box of g as a polygon, or as a line or a point if it has no area.
func envelope(g shape) shape {
	switch b := g.Bounds(); {
	case b.Min.At(b.Max):
		return g.NewPoint(b.Min)
	case b.Min.X == b.Max.X || b.Min.Y == b.Max.Y:
		return g.NewLine(b.Min, b.Max)
	default:
		return g.NewRectangle(b)
	}
}

func defineBoxes(r *registry) {
	for _, signature := range []string{
		"box2d(geometry) box2d", "box3d(geometry) box3d", "box2d(box3d) box2d", "box3d(box2d) box3d", "box(box3d) box",
	} {
		r.cast(signature, types.ImplicitCast, extent)
	}
	r.cast("box(geometry) box", types.AssignmentCast, extent)
	for _, from := range []string{"box2d", "box3d"} {
		r.cast("geometry("+from+") geometry", types.ImplicitCast, func(c call) (datum, error) {
			if c.box(0).Min.Z != c.box(0).Max.Z {
				return refuse("converting a box3d with a height to a geometry")
			}
			return c.result(envelope(c.shape(0)))
		})
	}
	for _, signature := range []string{
		"st_makebox2d(geom1 geometry, geom2 geometry) box2d", "st_3dmakebox(geom1 geometry, geom2 geometry) box3d",
	} {
		r.function(signature, func(c call) (datum, error) {
			corners, err := c.points(2)
			if corners == nil {
				return fail(cmp.Or[error](err, spatial.Invalid("the corners of a box must not be empty")))
			}
			return extent(c)
		})
	}
	for i, name := range strings.Fields("xmin ymin zmin xmax ymax zmax") {
		r.function("st_"+name+"(box3d) float8", func(c call) (datum, error) {
			b := c.shape(0).Bounds()
			return number([...]float64{b.Min.X, b.Min.Y, b.Min.Z, b.Max.X, b.Max.Y, b.Max.Z}[i])
		})
	}
	for _, signature := range []string{
		"(box2d, float8) box2d", "(box box2d, dx float8, dy float8) box2d", "(box3d, float8) box3d",
		"(box box3d, dx float8, dy float8, dz float8=0) box3d", "(geometry, float8) geometry",
		"(geom geometry, dx float8, dy float8, dz float8=0, dm float8=0) geometry",
	} {
		r.function("st_expand"+signature, expand)
	}
	r.editor("st_envelope(geometry)", func(_ call, g shape) shape {
		if g.IsEmpty() {
			return g
		}
		return envelope(g.Flat())
	})
	r.editor("st_boundingdiagonal(geom geometry, fits bool=false)", func(_ call, g shape) shape {
		if g.IsEmpty() {
			return g.NewLine()
		}
		return g.NewLine(g.Bounds().Min, g.Bounds().Max)
	})
}

func expand(c call) (datum, error) {
	g, by := c.shape(0), c.vertexFrom(1)
	if len(c.args) == 2 {
		by.Y, by.Z, by.M = by.X, by.X, by.X
	}
	switch {
	case g.IsEmpty():
		return c.args[0], nil
	case c.Return == geometryType:
		return c.result(g.NewRectangle(g.Bounds().Expand(by)))
	}
	return boxOf(c.Return, c.box(0).Expand(by), g.SRID), nil
}
