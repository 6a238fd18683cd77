package spatial

import (
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
)

// WGS84 is the SRID of longitude and latitude on the WGS 84 ellipsoid, the default of geography and of GeoJSON.
const WGS84 = 4326

// GeoJSON describes how to write the geometry objects of RFC 7946.
type GeoJSON struct {
	Digits int
	// CRS is the name of the reference system to include, or empty. Box includes the bounding box.
	CRS string
	Box bool
}

// AsJSON returns the result of the cast from geometry to json.
func AsJSON(g Geometry) string {
	w := GeoJSON{Digits: DefaultDigits}
	if g.SRID != 0 {
		w.CRS = "EPSG:" + strconv.Itoa(int(g.SRID))
	}
	return string(w.Append(nil, g))
}

// Append appends a geometry without its measures. A coordinate that is not finite becomes a string.
func (w GeoJSON) Append(b []byte, g Geometry) []byte {
	l := g.Layout & XYZ
	b = append(b, `{"type":"`+g.Kind.String()+`",`...)
	if w.CRS != "" {
		b = append(b, `"crs":{"type":"name","properties":{"name":"`+w.CRS+`"}},`...)
	}
	if w.Box && !g.IsEmpty() {
		box := g.Bounds()
		b = appendList(append(b, `"bbox":`...), l.Append(l.Append(nil, box.Min), box.Max), w.paddedNumber)
		b = append(b, ',')
	}
	if g.Kind != Collection {
		return append(w.coordinates(append(b, `"coordinates":`...), g, l), '}')
	}
	return append(appendList(append(b, `"geometries":`...), g.Parts, func(b []byte, p Geometry) []byte {
		p.Layout = l
		return GeoJSON{Digits: w.Digits}.Append(b, p)
	}), '}')
}

func (w GeoJSON) paddedNumber(b []byte, f float64) []byte {
	return strconv.AppendFloat(b, f, 'f', min(max(w.Digits, 0), DefaultDigits), 64)
}

func (w GeoJSON) number(b []byte, f float64) []byte {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return append(AppendNumber(append(b, '"'), f, 0), '"')
	}
	return AppendNumber(b, f, w.Digits)
}

func (w GeoJSON) coordinates(b []byte, g Geometry, l Layout) []byte {
	var numbers [3]float64
	position := func(b []byte, v Vertex) []byte { return appendList(b, l.Append(numbers[:0], v), w.number) }
	switch {
	case g.Kind == Point && !g.IsEmpty():
		return position(b, g.Vertices[0])
	case g.Kind == LineString:
		return appendList(b, g.Vertices, position)
	}
	return appendList(b, g.Parts, func(b []byte, p Geometry) []byte { return w.coordinates(b, p, l) })
}

func appendList[T any](b []byte, items []T, appendItem func([]byte, T) []byte) []byte {
	b = append(b, '[')
	for i, item := range items {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendItem(b, item)
	}
	return append(b, ']')
}

type geoJSONObject struct {
	Type        string
	Coordinates []any
	Geometries  []geoJSONObject
	CRS         struct{ Properties struct{ Name string } }
}

// ParseGeoJSON reads a geometry object. Its SRID is 0 unless it names a reference system. The error is 22023 or 54001.
func ParseGeoJSON(text string) (Geometry, error) {
	var object geoJSONObject
	if err := json.Unmarshal([]byte(text), &object); err != nil {
		return Geometry{}, Invalid("invalid GeoJSON representation").WithDetail("%s.", err)
	}
	var r geoJSONReader
	g := r.object(object)
	if r.err != nil {
		return g, r.err
	}
	g.Layout = r.layout
	name := strings.ToUpper(object.CRS.Properties.Name)
	code, err := strconv.Atoi(name[strings.LastIndexByte(name, ':')+1:])
	switch {
	case name == "":
	case strings.HasSuffix(name, ":CRS84"):
		g.SRID = WGS84
	case err == nil && code > 0 && code <= MaxSRID && strings.Contains(name, "EPSG:"):
		g.SRID = int32(code)
	default:
		return g, Invalid("unknown reference system %q in GeoJSON", object.CRS.Properties.Name)
	}
	return g, g.CheckDepth()
}

type geoJSONReader struct {
	layout Layout
	err    error
}

func (r *geoJSONReader) object(o geoJSONObject) Geometry {
	number := slices.IndexFunc(kindNames[:Collection+1], func(n string) bool { return strings.EqualFold(n, o.Type) })
	g := Geometry{Kind: Kind(number)}
	switch {
	case number <= 0:
		r.err = Invalid("invalid GeoJson representation")
	case g.Kind != Collection && o.Coordinates == nil:
		r.err = Invalid("Unable to find 'coordinates' in GeoJSON string")
	case g.Kind != Collection:
		return r.coordinates(g.Kind, o.Coordinates)
	case o.Geometries == nil:
		r.err = Invalid("Unable to find 'geometries' in GeoJSON string")
	}
	for _, member := range o.Geometries {
		g.Parts = append(g.Parts, r.object(member))
	}
	return g
}

func (r *geoJSONReader) coordinates(kind Kind, value any) Geometry {
	g := Geometry{Kind: kind}
	items, isList := value.([]any)
	if !isList {
		r.err = Invalid("The 'coordinates' in GeoJSON are not sufficiently nested")
	}
	for i := 0; i < len(items) && r.err == nil; i++ {
		switch kind {
		case Point:
			return g.NewPoint(r.position(items))
		case LineString:
			g.Vertices = append(g.Vertices, r.coordinates(Point, items[i]).Vertices...)
		case Polygon:
			ring := r.coordinates(LineString, items[i])
			if !ring.IsEmpty() {
				g.Parts = append(g.Parts, ring)
			} else if i == 0 {
				return g
			}
		default:
			g.Parts = append(g.Parts, r.coordinates(kind.Single(), items[i]))
		}
	}
	if g.IsEmpty() {
		g.Parts = nil
	}
	return g
}

func (r *geoJSONReader) position(items []any) Vertex {
	var numbers [3]float64
	if len(items) < 2 {
		r.err = Invalid("Too few ordinates in GeoJSON")
	} else if len(items) > 2 {
		r.layout = XYZ
	}
	for i, item := range items[:min(len(items), 3)] {
		number, ok := item.(float64)
		if text, isText := item.(string); isText {
			parsed, err := strconv.ParseFloat(text, 64)
			number, ok = parsed, err == nil
		}
		if !ok {
			r.err = Invalid("a coordinate in GeoJSON is not a number")
		}
		numbers[i] = number
	}
	return XYZ.Vertex(numbers[:])
}
