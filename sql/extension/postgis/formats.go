package postgis

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/twpayne/go-polyline"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/extension/postgis/spatial/format"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
	"github.com/cairndb/cairn/sql/types/json"
)

// readers has the beginnings of the names of the functions that read one kind, or any kind.
var readers = [...]string{
	spatial.AnyKind: "st_geom", spatial.Point: "st_point", spatial.LineString: "st_line",
	spatial.Polygon: "st_poly,st_polygon", spatial.MultiPoint: "st_mpoint,st_multipoint",
	spatial.MultiLineString: "st_mline", spatial.MultiPolygon: "st_mpoly", spatial.Collection: "st_geomcoll",
}

// reader declares functions that read a format, with and without an SRID.
func (r *registry) reader(prefixes, suffix, input string, eval func(call) (datum, error)) {
	names := strings.ReplaceAll(prefixes, ",", suffix+",") + suffix
	r.function(names+"("+input+") geometry", eval)
	r.function(names+"("+input+", int4) geometry", eval)
}

// readKind returns a function that parses its argument. Its result is NULL if the geometry has another kind.
func readKind(kind spatial.Kind, parse func(string) (shape, error)) func(call) (datum, error) {
	return func(c call) (datum, error) {
		g, err := parse(c.text(0))
		if err == nil {
			err = g.CheckPaths()
		}
		if err != nil || (kind != spatial.AnyKind && g.Kind != kind) {
			return fail(err)
		}
		return c.withSRID(g, 1)
	}
}

func fromWKT(kind spatial.Kind) func(call) (datum, error) { return readKind(kind, spatial.ParseWKT) }
func fromWKB(kind spatial.Kind) func(call) (datum, error) { return readKind(kind, spatial.ParseWKB) }
func fromAnyText(c call) (datum, error)                   { return c.built(spatial.Parse(c.text(0))) }

func defineTextInput(r *registry) {
	for kind, names := range readers {
		r.reader(names, "fromtext", "text", fromWKT(spatial.Kind(kind)))
	}
	r.reader("st_geometry", "fromtext", "text", fromWKT(spatial.AnyKind))
	r.reader("st_multilinestring", "fromtext", "text", fromWKT(spatial.MultiLineString))
	r.reader("st_multipolygon", "fromtext", "text", fromWKT(spatial.MultiPolygon))
	r.function("st_geomfromewkt,geomfromewkt(text) geometry", fromAnyText)
	r.function("st_wkttosql(text) geometry", fromWKT(spatial.AnyKind))
	r.function("st_geogfromtext,st_geographyfromtext(text) geography", fromWKT(spatial.AnyKind))
	for _, input := range []string{"text", "json", "jsonb"} {
		r.function("st_geomfromgeojson("+input+") geometry", func(c call) (datum, error) {
			g, err := spatial.ParseGeoJSON(c.text(0))
			g.SRID = cmp.Or(g.SRID, spatial.WGS84)
			return c.built(g, err)
		})
	}
}

func defineOtherInput(r *registry) {
	for kind, names := range readers {
		r.reader(names, "fromwkb", "bytea", fromWKB(spatial.Kind(kind)))
	}
	r.reader("st_linestring", "fromwkb", "bytea", fromWKB(spatial.LineString))
	r.function("st_geomfromewkb,geomfromewkb,st_wkbtosql(bytea) geometry", fromWKB(spatial.AnyKind))
	r.function("st_geogfromwkb(bytea) geography", fromWKB(spatial.AnyKind))
	r.function("st_box2dfromgeohash(text, int4=NULL) box2d", fromGeohash, calledOnNull)
	r.function("st_geomfromgeohash,st_pointfromgeohash(text, int4=NULL) geometry", fromGeohash, calledOnNull)
	r.function("st_linefromencodedpolyline(txtin text, nprecision int4=5) geometry", func(c call) (datum, error) {
		pairs, _, err := polylineCodec(c).DecodeCoords([]byte(c.text(0)))
		if err != nil {
			return invalid("invalid encoded polyline: %v", err)
		}
		line, scale := shape{Kind: spatial.LineString, SRID: spatial.WGS84}, polylineCodec(c).Scale
		for _, p := range pairs { // The library's sums have rounding errors.
			v := vertex{X: math.Round(p[1]*scale) / scale, Y: math.Round(p[0]*scale) / scale}
			line.Vertices = append(line.Vertices, v)
		}
		return c.result(line)
	})
}

func polylineCodec(c call) polyline.Codec {
	digits := min(c.int(1), spatial.DefaultDigits)
	if digits < 0 {
		digits = 5
	}
	return polyline.Codec{Dim: 2, Scale: math.Pow10(digits)}
}

// A geohash halves the longitudes and latitudes in turn, five times for each digit. The libraries stop at 12 digits,
// but a point needs 20.
const geohashDigits = "0123456789bcdefghjkmnpqrstuvwxyz"

func world() spatial.Box { return spatial.Box{}.Expand(vertex{X: 180, Y: 90}) }

// halves returns the two cells within a cell of a geohash that has a number of bits.
func halves(cell spatial.Box, bits int) [2]spatial.Box {
	low, high, middle := cell, cell, cell.Min.Toward(cell.Max, 0.5)
	if bits%2 == 0 {
		low.Max.X, high.Min.X = middle.X, middle.X
	} else {
		low.Max.Y, high.Min.Y = middle.Y, middle.Y
	}
	return [2]spatial.Box{low, high}
}

func fromGeohash(c call) (datum, error) {
	hash, cell := strings.ToLower(c.text(0)), world()
	if c.intOr(1, -1) >= 0 {
		hash = hash[:min(c.int(1), len(hash))]
	}
	for bit := range 5 * len(hash) {
		digit := strings.IndexByte(geohashDigits, hash[bit/5])
		if digit < 0 {
			return invalid("invalid character at position %d of a geohash", bit/5+1)
		}
		cell = halves(cell, bit)[digit>>(4-bit%5)&1]
	}
	switch {
	case !c.has(0):
		return null()
	case c.Return == box2dType:
		return boxOf(c.Return, cell, 0), nil
	case c.Name == "st_pointfromgeohash":
		return c.result(shape{}.NewPoint(cell.Min.Toward(cell.Max, 0.5)))
	}
	return c.result(envelope(shape{}.NewLine(cell.Min, cell.Max)))
}

// toGeohash returns the cell of the geometry's center. By default, it is the smallest cell whose inner borders the
// geometry does not touch.
func toGeohash(c call) (datum, error) {
	const pointDigits, mostDigits = 20, 1000
	b, cell, length := spatial.BoundsOf(c.text(0)), world(), max(c.int(1), 0)
	switch {
	case b.IsEmpty():
		return null()
	case !cell.Contains(b):
		return invalid("Geohash requires inputs in decimal degrees")
	case length > mostDigits:
		return invalid("a geohash can have at most %d characters", mostDigits)
	}
	center, digit := spatial.BoxAround(b.Min.Toward(b.Max, 0.5)), 0
	var hash []byte
	for bit := range 5 * cmp.Or(length, pointDigits) {
		cells := halves(cell, bit)
		cell, digit = cells[0], digit<<1
		if cells[1].Contains(center) {
			cell, digit = cells[1], digit|1
		}
		if length == 0 && !b.Min.At(b.Max) && b.Overlaps(cells[0]) && b.Overlaps(cells[1]) {
			break
		}
		if bit%5 == 4 {
			hash, digit = append(hash, geohashDigits[digit]), 0
		}
	}
	return text(string(hash))
}

func defineOutput(r *registry) {
	asText := func(c call) (datum, error) {
		w := spatial.WKT{Extended: c.Name == "st_asewkt", Digits: c.intOr(1, spatial.DefaultDigits)}
		return text(w.Format(c.shape(0)))
	}
	r.function("st_astext,st_asewkt(geo) text", asText)
	r.function("st_astext,st_asewkt(geo, int4) text", asText)
	for _, order := range []string{"", ", text"} {
		r.function("st_asbinary(geometry"+order+") bytea", asBinary)
		r.function("st_asbinary(geography"+order+") bytea", asBinary, calledOnNull)
		r.function("st_asewkb(geometry"+order+") bytea", asBinary)
		r.function("st_ashexewkb(geometry"+order+") text", asBinary)
	}
	r.function("st_asgeojson(geom geometry, maxdecimaldigits int4=9, options int4=8) text", asGeoJSON)
	r.function("st_asgeojson(geog geography, maxdecimaldigits int4=9, options int4=0) text", asGeoJSON)
	r.declare("st_asgeojson(r record, geom_column text=, maxdecimaldigits int4=9, pretty_bool bool=false, "+
		"id_column text=) text", func(o *types.Overload) {
		o.Volatility = 's'
		o.Bind = func(args []*types.T, _ *types.T) types.EvalFunc {
			return func(ctx *types.Context, a []datum) (datum, error) { return asFeature(call{ctx, a, nil}, args[0]) }
		}
	})
	const gmlOptions = "maxdecimaldigits int4=15, options int4=0"
	r.function("st_asgml(geom geometry, "+gmlOptions+") text", asGML, calledOnNull)
	r.function("st_asgml(geog geography, "+gmlOptions+", nprefix text=gml, id text=) text", asGML)
	r.function("st_asgml(version int4, geom geometry, "+gmlOptions+", nprefix text=NULL, id text=NULL) text", asGML,
		calledOnNull)
	r.function("st_asgml(version int4, geog geography, "+gmlOptions+", nprefix text=gml, id text=) text", asGML)
	r.function("st_askml(geom geo, maxdecimaldigits int4=15, nprefix text=) text", func(c call) (datum, error) {
		g, err := transform(c.shape(0), spatial.WGS84)
		if err != nil || g.IsEmpty() {
			return fail(err)
		}
		if err := reserveMarkup(c, c.text(2)); err != nil {
			return fail(err)
		}
		return text(format.KML(g, c.text(2), c.int(1)))
	})
	r.function("st_assvg(geom geo, rel int4=0, maxdecimaldigits int4=15) text", func(c call) (datum, error) {
		return text(string(format.AppendSVG(nil, c.shape(0), c.flag(1), c.int(2))))
	})
	r.forText(1, "st_astext,st_asewkt,st_asgeojson,st_asgml,st_askml,st_assvg(text) text")
	r.function("st_geohash(geom geo, maxchars int4=0) text", toGeohash)
	r.function("st_asencodedpolyline(geom geometry, nprecision int4=5) text", func(c call) (datum, error) {
		g := c.shape(0)
		isPointList := g.Kind == spatial.LineString || g.Kind == spatial.MultiPoint
		if g.SRID != spatial.WGS84 || !isPointList || !g.IsFinite() {
			return invalid("an encoded polyline requires a LineString or MultiPoint with SRID 4326")
		}
		var pairs [][]float64
		for _, v := range g.AllVertices() {
			pairs = append(pairs, []float64{v.Y, v.X})
		}
		return text(string(polylineCodec(c).EncodeCoords(nil, pairs)))
	})
}

// reserveMarkup reserves the memory for the prefix of each XML tag. An element of the first argument
// has at least four bytes of WKB.
func reserveMarkup(c call, prefix string) error {
	return c.ctx.Reserve(4 * int64(len(c.text(0))) * int64(len(prefix)))
}

func asBinary(c call) (datum, error) {
	if !c.has(0) {
		return null()
	}
	w := spatial.WKB{ISO: c.Name == "st_asbinary", BigEndian: strings.EqualFold(c.text(1), "XDR")}
	b := w.Append(nil, c.shape(0))
	if c.Return == types.Text {
		b = spatial.AppendHex(nil, string(b))
	}
	return text(string(b))
}

func crsName(srid int32, long bool) string {
	switch {
	case srid == 0:
		return ""
	case long:
		return fmt.Sprint("urn:ogc:def:crs:EPSG::", srid)
	}
	return fmt.Sprint("EPSG:", srid)
}

func asGeoJSON(c call) (datum, error) {
	const withBox, shortCRS, longCRS, unusualCRS = 1, 2, 4, 8
	g, options := c.shape(0), c.int(2)
	w := spatial.GeoJSON{Digits: c.int(1), Box: options&withBox != 0}
	if options&(shortCRS|longCRS) != 0 || (options&unusualCRS != 0 && g.SRID != spatial.WGS84) {
		w.CRS = crsName(g.SRID, options&longCRS != 0)
	}
	return text(string(w.Append(nil, g)))
}

// fieldsOf returns the fields of a row whose expression has the type t, and the position of its geometry. That is the
// field with a name or, if the name is empty, the first one of a spatial type.
func fieldsOf(t *types.T, row datum, name string) (fields []types.Field, position int, _ error) {
	if t.Family != types.TupleFamily {
		return nil, 0, spatial.Invalid("the first argument must be a row")
	}
	tuple := row.Tuple()
	if t.Fields == nil && tuple.Type != nil {
		t = tuple.Type
	}
	fields = t.Fields
	if len(fields) != len(tuple.Elems) {
		fields = nil
		for i, t := range tuple.Types {
			fields = append(fields, types.Field{Name: fmt.Sprint("f", i+1), Type: t})
		}
	}
	position = slices.IndexFunc(fields, func(f types.Field) bool {
		return isSpatial(f.Type) && (name == "" || f.Name == name)
	})
	if position < 0 {
		return nil, 0, spatial.Invalid("geometry column is missing")
	}
	return fields, position, nil
}

// asFeature returns a row as a feature object of GeoJSON.
func asFeature(c call, t *types.T) (datum, error) {
	fields, position, err := fieldsOf(t, c.args[0], c.text(1))
	if err != nil {
		return fail(err)
	}
	object, id, separator := types.String("null"), "", ", "
	if c.flag(3) {
		separator = ",\n "
	}
	var properties []string
	for i, v := range c.args[0].Tuple().Elems {
		switch f := fields[i]; {
		case i != position && f.Name == c.text(4):
			id = `, "id": ` + string(functions.AppendJSON(nil, c.ctx, f.Type, v))
		case i != position:
			key := append(json.AppendString(nil, f.Name), ": "...)
			properties = append(properties, string(functions.AppendJSON(key, c.ctx, f.Type, v)))
		case !v.Null:
			object, err = asGeoJSON(call{args: []datum{v, c.args[2], types.Int(8)}})
		}
	}
	if id == "" && c.text(4) != "" {
		return invalid("Specified id column %q is missing", c.text(4))
	}
	return types.String(`{"type": "Feature", "geometry": ` + object.S + id + `, "properties": {` +
		strings.Join(properties, separator) + "}}"), err
}

func asGML(c call) (datum, error) {
	const longCRS, omitDimension, plainLines, reserved, latitudeFirst, onlyBox = 1, 2, 4, 8, 16, 32
	w, isGeography := format.GML{Version: 2, Prefix: "gml"}, slices.Contains(c.Args, geographyType)
	if !isSpatial(c.Args[0]) {
		w.Version, c.args = c.int(0), c.args[1:]
	}
	if w.Version != 2 && w.Version != 3 {
		return invalid("Only GML 2 and GML 3 are supported")
	}
	if !c.has(0) {
		return null()
	}
	g, options := c.shape(0), c.int(2)
	if options&reserved != 0 {
		return invalid("option %d of %s is not defined", reserved, c.Name)
	}
	if g.IsEmpty() {
		return null()
	}
	if c.has(3) {
		w.Prefix = c.text(3)
	}
	w.Digits, w.CRS, w.ID = c.intOr(1, spatial.DefaultDigits), crsName(g.SRID, options&longCRS != 0), c.text(4)
	w.HasID = c.has(4) && !isGeography
	w.OmitDimension, w.PlainLines, w.Envelope = options&omitDimension != 0, options&plainLines != 0,
		options&onlyBox != 0
	swapsAxes := options&latitudeFirst != 0 || (isGeography && options&longCRS != 0)
	if w.Version == 3 && swapsAxes {
		g = g.Map(flip)
	}
	if err := reserveMarkup(c, w.Prefix); err != nil {
		return fail(err)
	}
	return text(w.Format(g))
}
