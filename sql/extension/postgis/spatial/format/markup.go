// Package format writes geometries for other programs: as GML, KML and SVG, and as Mapbox vector tiles.
package format

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
)

// markup builds an XML text in which all elements have one prefix.
type markup struct {
	text   []byte
	prefix string
	layout spatial.Layout
	digits int
}

func newMarkup(g spatial.Geometry, prefix string, digits int) markup {
	if prefix != "" {
		prefix += ":"
	}
	return markup{prefix: prefix, layout: g.Layout & spatial.XYZ, digits: digits}
}

// within writes nested elements around the output of content. Their names are separated by slashes, and the attributes
// belong to the outermost. The element is empty if content is nil.
func (m *markup) within(names, attributes string, content func()) {
	name, inner, nested := strings.Cut(names, "/")
	m.text = append(m.text, "<"+m.prefix+name+attributes...)
	if content == nil {
		m.text = append(m.text, "/>"...)
		return
	}
	m.text = append(m.text, '>')
	if nested {
		m.within(inner, "", content)
	} else {
		content()
	}
	m.text = append(m.text, "</"+m.prefix+name+">"...)
}

// positions returns the content that lists vertices.
func (m *markup) positions(separator byte, vertices ...spatial.Vertex) func() {
	return func() {
		for i, v := range vertices {
			if i > 0 {
				m.text = append(m.text, ' ')
			}
			m.text = spatial.AppendVertex(m.text, m.layout, v, separator, m.digits)
		}
	}
}

// simple writes the content of a point, line or polygon in the way that KML and GML 2 share.
func (m *markup) simple(g spatial.Geometry) {
	if g.Kind != spatial.Polygon {
		m.within("coordinates", "", m.positions(',', g.Vertices...))
	}
	for i, ring := range g.Parts {
		side := [...]string{"outer", "inner"}[min(i, 1)]
		m.within(side+"BoundaryIs/LinearRing/coordinates", "", m.positions(',', ring.Vertices...))
	}
}

// KML returns a geometry as an element of KML 2.2. The prefix of the namespace may be empty.
func KML(g spatial.Geometry, prefix string, digits int) string {
	m := newMarkup(g, prefix, digits)
	elements := func() {
		for _, element := range g.Elements(spatial.AnyKind) {
			m.within(element.Kind.String(), "", func() { m.simple(element) })
		}
	}
	if g.Kind.IsCollection() {
		m.within("MultiGeometry", "", elements)
	} else {
		elements()
	}
	return string(m.text)
}

// GML describes how to write the Geography Markup Language.
type GML struct {
	// Version is 2 or 3.
	Version, Digits int
	// Prefix is that of the namespace. It, the name of the reference system and the identifier may be empty.
	Prefix, CRS, ID string
	// HasID makes an empty ID count.
	HasID bool
	// Envelope writes only the bounding box. The other two choose among the alternatives of version 3.
	Envelope, OmitDimension, PlainLines bool
}

// Format returns the element for a geometry.
func (o GML) Format(g spatial.Geometry) string {
	w, attributes := gmlWriter{GML: o, markup: newMarkup(g, o.Prefix, o.Digits)}, ""
	if o.CRS != "" {
		attributes = ` srsName="` + o.CRS + `"`
	}
	if !o.OmitDimension {
		w.dimension = ` srsDimension="` + strconv.Itoa(w.layout.Size()) + `"`
	}
	switch b := g.Bounds(); {
	case o.Envelope && o.Version == 2:
		w.within("Box/coordinates", attributes, w.positions(',', b.Min, b.Max))
	case o.Envelope:
		w.within("Envelope", attributes+w.dimension, func() {
			w.within("lowerCorner", "", w.positions(' ', b.Min))
			w.within("upperCorner", "", w.positions(' ', b.Max))
		})
	case (o.ID != "" || o.HasID) && o.Version == 3:
		w.geometry(g, attributes+" "+w.prefix+`id="`+o.ID+`"`)
	default:
		w.geometry(g, attributes)
	}
	return string(w.text)
}

type gmlWriter struct {
	GML
	markup
	dimension string // the attribute
}

// gmlCollections has the names of a collection and of its members in the versions 2 and 3.
var gmlCollections = map[spatial.Kind][2][2]string{
	spatial.MultiPoint:      {{"MultiPoint", "pointMember"}, {"MultiPoint", "pointMember"}},
	spatial.MultiLineString: {{"MultiLineString", "lineStringMember"}, {"MultiCurve", "curveMember"}},
	spatial.MultiPolygon:    {{"MultiPolygon", "polygonMember"}, {"MultiSurface", "surfaceMember"}},
	spatial.Collection:      {{"MultiGeometry", "geometryMember"}, {"MultiGeometry", "geometryMember"}},
}

func (w *gmlWriter) geometry(g spatial.Geometry, attributes string) {
	list := func(name string, path []spatial.Vertex) func() {
		return func() { w.within(name, w.dimension, w.positions(' ', path...)) }
	}
	name, content := g.Kind.String(), list("posList", g.Vertices)
	switch {
	case g.Kind.IsCollection():
		names := gmlCollections[g.Kind][w.Version-2]
		name, content = names[0], func() {
			for _, p := range g.Parts {
				w.within(names[1], "", func() { w.geometry(p, "") })
			}
		}
	case w.Version == 2:
		content = func() { w.simple(g) }
	case g.Kind == spatial.Point:
		content = list("pos", g.Vertices)
	case g.Kind == spatial.Polygon:
		content = func() {
			for i, ring := range g.Parts {
				w.within([...]string{"exterior", "interior"}[min(i, 1)]+"/LinearRing", "",
					list("posList", ring.Vertices))
			}
		}
	case !w.PlainLines:
		name = "Curve/segments/LineStringSegment"
	}
	if g.IsEmpty() {
		content = nil
	}
	w.within(name, attributes, content)
}

// AppendSVG appends the attributes of points or the data of paths, with the Y axis pointing down.
func AppendSVG(b []byte, g spatial.Geometry, relative bool, digits int) []byte {
	switch {
	case g.IsEmpty():
		return b
	case g.Kind == spatial.Point:
		center := map[bool]string{false: "c"}[relative]
		b = spatial.AppendNumber(append(b, center+`x="`...), g.Vertices[0].X, digits)
		return append(spatial.AppendNumber(append(b, `" `+center+`y="`...), -g.Vertices[0].Y, digits), '"')
	case g.Kind == spatial.LineString:
		return appendSVGPath(b, g.Vertices, relative, digits)
	}
	for i, p := range slices.DeleteFunc(slices.Clone(g.Parts), spatial.Geometry.IsEmpty) {
		if i > 0 {
			b = append(b, cmp.Or(map[spatial.Kind]byte{spatial.MultiPoint: ',', spatial.Collection: ';'}[g.Kind], ' '))
		}
		if g.Kind == spatial.Polygon {
			b = appendCommand(appendSVGPath(b, p.Vertices[:len(p.Vertices)-1], relative, digits), " Z", relative)
		} else {
			b = AppendSVG(b, p, relative, digits)
		}
	}
	return b
}

func appendCommand(b []byte, command string, relative bool) []byte {
	if relative {
		command = strings.ToLower(command)
	}
	return append(b, command...)
}

func appendSVGPath(b []byte, path []spatial.Vertex, relative bool, digits int) []byte {
	b = append(b, 'M')
	pen, scale := spatial.Vertex{}, math.Pow10(min(max(digits, 0), spatial.DefaultDigits))
	for i, v := range path {
		if i == 1 {
			b = appendCommand(b, " L", relative)
		}
		if relative { // Positions are rounded before their differences are taken, so that errors do not add up.
			next := spatial.Vertex{X: math.Round(v.X*scale) / scale, Y: math.Round(v.Y*scale) / scale}
			v.X, v.Y, pen = next.X-pen.X, next.Y-pen.Y, next
		}
		v.Y = -v.Y
		b = spatial.AppendVertex(append(b, ' '), spatial.XY, v, ' ', digits)
	}
	return b
}
