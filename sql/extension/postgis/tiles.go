package postgis

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/extension/postgis/spatial/format"
	"github.com/cairndb/cairn/sql/extension/postgis/spatial/planar"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/json"
)

const defaultTileExtent = 4096

func tileEnvelope(c call) (datum, error) {
	g, x, y, margin := c.shape(3), float64(c.int(1)), float64(c.int(2)), c.float(4)
	all, tiles := g.Bounds(), math.Ldexp(1, c.int(0))
	width, height := (all.Max.X-all.Min.X)/tiles, (all.Max.Y-all.Min.Y)/tiles
	switch {
	case c.int(0) < 0 || c.int(0) > 31 || min(x, y) < 0 || max(x, y) >= tiles:
		return invalid("there is no tile %d/%d/%d", c.int(0), c.int(1), c.int(2))
	case !(min(width, height) > 0):
		return invalid("Geometric bounds are too small")
	case margin < -0.5:
		return invalid("Margin must not be less than -50%%")
	}
	tile := spatial.Box{
		Min: vertex{X: all.Min.X + width*(x-margin), Y: max(all.Max.Y-height*(y+1+margin), all.Min.Y)},
		Max: vertex{X: all.Min.X + width*(x+1+margin), Y: min(all.Max.Y-height*(y-margin), all.Max.Y)},
	}
	tile.Min.X, tile.Max.X = max(tile.Min.X, all.Min.X), min(tile.Max.X, all.Max.X)
	return c.result(g.Flat().NewRectangle(tile))
}

// toTile implements ST_AsMVTGeom.
func toTile(c call) (_ datum, err error) {
	if !c.has(0) {
		return null()
	}
	if !c.has(1) {
		return invalid("Geometric bounds cannot be null")
	}
	g, b, size, buffer := c.shape(0), c.box(1), float64(c.intOr(2, defaultTileExtent)), float64(c.intOr(3, 256))
	if size <= 0 || !(b.Min.X < b.Max.X && b.Min.Y < b.Max.Y) {
		return invalid("the bounds and the extent of a tile must have a positive size")
	}
	kind := spatial.Point + spatial.Kind(g.Dimension())
	snap := func(g shape) shape {
		g = planar.SnapToGrid(g.NewSimplest(g.Elements(kind)...), vertex{}, vertex{X: 1, Y: 1})
		return g.NewSimplest(g.Elements(kind)...)
	}
	scaleX, scaleY := size/(b.Max.X-b.Min.X), size/(b.Max.Y-b.Min.Y)
	g = g.Flat().Map(func(v vertex) vertex { return vertex{X: (v.X - b.Min.X) * scaleX, Y: (b.Max.Y - v.Y) * scaleY} })
	g, err = planar.Simplify(c.ctx, planar.RemoveRepeated(snap(g), 0), 0, false)
	if err == nil && (c.flag(4) || !c.has(4)) {
		g, err = planar.Clip(c.ctx, g, spatial.Box{Max: vertex{X: size, Y: size}}.Expand(vertex{X: buffer, Y: buffer}))
	}
	if err == nil {
		g, err = planar.ReducePrecision(c.ctx, g, snap)
	}
	if err != nil || g.IsEmpty() {
		return fail(err)
	}
	return c.result(planar.Orient(g, false))
}

// tileBuilder is the state of ST_AsMVT(row, layer name, extent, geometry column, identifier column).
type tileBuilder struct {
	rowType *types.T
	layer   *format.Layer
}

func (t *tileBuilder) Add(ctx *types.Context, args []datum) error {
	c := call{ctx: ctx, args: args}
	if !c.has(0) {
		return nil
	}
	fields, position, err := fieldsOf(t.rowType, args[0], c.text(3))
	if err != nil {
		return err
	}
	idPosition := slices.IndexFunc(fields, func(f types.Field) bool { return f.Name == c.text(4) && isInteger(f.Type) })
	switch {
	case c.has(4) && idPosition < 0:
		return spatial.Invalid("Could not find column '%s' of integer type", c.text(4))
	case c.intOr(2, 1) <= 0:
		return spatial.Invalid("the extent of a tile must be positive")
	case t.layer == nil:
		name := strings.Clone(cmp.Or(c.text(1), "default"))
		t.layer = &format.Layer{Name: name, Extent: uint32(c.intOr(2, defaultTileExtent))}
		for i, f := range fields {
			if i != position && i != idPosition && f.Type.OID != types.JSONBOID {
				t.layer.Key(f.Name)
			}
		}
	}
	values, id := args[0].Tuple().Elems, int64(-1)
	if values[position].Null || spatial.BoundsOf(values[position].S).IsEmpty() {
		return nil
	}
	for i, v := range values {
		if i == idPosition && !v.Null {
			id = v.I
		} else if i != position && !v.Null && err == nil {
			err = t.tag(ctx, fields[i], v)
		}
	}
	if err != nil {
		return err
	}
	return t.layer.Add(spatial.Decode(values[position].S), id)
}

func isInteger(t *types.T) bool {
	return t.OID == types.Int2OID || t.OID == types.Int4OID || t.OID == types.Int8OID
}

func (t *tileBuilder) tag(ctx *types.Context, f types.Field, v datum) error {
	switch {
	case isInteger(f.Type):
		t.layer.Tag(f.Name, v.I)
	case f.Type.OID == types.BooleanOID:
		t.layer.Tag(f.Name, v.Bool())
	case f.Type.OID == types.Float4OID:
		t.layer.Tag(f.Name, float32(v.Float()))
	case f.Type.OID == types.Float8OID:
		t.layer.Tag(f.Name, v.Float())
	case f.Type.OID == types.JSONBOID:
		return t.tagMembers(v.S)
	default:
		t.layer.Tag(f.Name, f.Type.Text(ctx, v))
	}
	return nil
}

// tagMembers adds an attribute for each scalar in a JSON object.
func (t *tileBuilder) tagMembers(document string) error {
	object, err := json.ParseJSONB(document)
	if err != nil {
		return err
	}
	for _, m := range object.Fields {
		switch m.Value.Kind {
		case json.String:
			t.layer.Tag(m.Key, m.Value.String)
		case json.Boolean:
			t.layer.Tag(m.Key, m.Value.Bool)
		case json.Number:
			whole, fraction, _ := strings.Cut(m.Value.Raw, ".")
			n, err := strconv.ParseInt(whole, 10, 64)
			if err == nil && strings.Trim(fraction, "0") == "" {
				t.layer.Tag(m.Key, n)
			} else {
				f, _ := strconv.ParseFloat(m.Value.Raw, 64) // A number that is too large becomes infinite.
				t.layer.Tag(m.Key, f)
			}
		}
	}
	return nil
}

func (t *tileBuilder) Result(*types.Context) (datum, error) {
	return text(string(cmp.Or(t.layer, &format.Layer{}).Tile()))
}

func (t *tileBuilder) MemoryBytes() int64 { return cmp.Or(t.layer, &format.Layer{}).Bytes() }
