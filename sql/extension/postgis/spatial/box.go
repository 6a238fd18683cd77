package spatial

import (
	"math"
	"strconv"
	"strings"
)

// Box is a bounding box. A bound is NaN if one of the coordinates is.
type Box struct{ Min, Max Vertex }

// EmptyBox returns the box of a geometry without vertices.
func EmptyBox() Box {
	inf := math.Inf(1)
	return Box{Vertex{inf, inf, inf, inf}, Vertex{-inf, -inf, -inf, -inf}}
}

// BoxAround returns the smallest box that contains the vertices.
func BoxAround(vertices ...Vertex) Box {
	b := EmptyBox()
	b.Add(vertices...)
	return b
}

// Bounds returns the smallest box that contains all vertices.
func (g Geometry) Bounds() Box {
	b := EmptyBox()
	for path := range g.Paths() {
		b.Add(path...)
	}
	return b
}

// Add extends the box to the vertices.
func (b *Box) Add(vertices ...Vertex) {
	for _, v := range vertices {
		b.addFlat(v.X, v.Y)
		b.Min.Z, b.Min.M, b.Max.Z, b.Max.M = min(b.Min.Z, v.Z), min(b.Min.M, v.M), max(b.Max.Z, v.Z), max(b.Max.M, v.M)
	}
}

func (b *Box) addFlat(x, y float64) {
	b.Min.X, b.Min.Y, b.Max.X, b.Max.Y = min(b.Min.X, x), min(b.Min.Y, y), max(b.Max.X, x), max(b.Max.Y, y)
}

// IsEmpty reports whether the box contains nothing.
func (b Box) IsEmpty() bool { return b.Min.X > b.Max.X }

// Overlaps reports whether two boxes have a point in common in the plane.
func (b Box) Overlaps(c Box) bool {
	return b.Min.X <= c.Max.X && c.Min.X <= b.Max.X && b.Min.Y <= c.Max.Y && c.Min.Y <= b.Max.Y &&
		!b.IsEmpty() && !c.IsEmpty()
}

// Contains reports whether c is not empty and lies within b in the plane.
func (b Box) Contains(c Box) bool {
	return b.Min.X <= c.Min.X && c.Max.X <= b.Max.X && b.Min.Y <= c.Min.Y && c.Max.Y <= b.Max.Y && !c.IsEmpty()
}

// Distance returns the distance between two boxes in the plane.
func (b Box) Distance(c Box) float64 {
	dx, dy := max(b.Min.X-c.Max.X, c.Min.X-b.Max.X, 0), max(b.Min.Y-c.Max.Y, c.Min.Y-b.Max.Y, 0)
	return math.Sqrt(dx*dx + dy*dy)
}

// Expand returns the box with each side moved outward.
func (b Box) Expand(by Vertex) Box {
	return Box{
		Vertex{b.Min.X - by.X, b.Min.Y - by.Y, b.Min.Z - by.Z, b.Min.M - by.M},
		Vertex{b.Max.X + by.X, b.Max.Y + by.Y, b.Max.Z + by.Z, b.Max.M + by.M},
	}
}

// Rounded rounds X, Y and Z outward to single precision. The operators of PostGIS compare such boxes.
func (b Box) Rounded() Box {
	b.Min.X, b.Min.Y, b.Min.Z = -roundUp(-b.Min.X), -roundUp(-b.Min.Y), -roundUp(-b.Min.Z)
	b.Max.X, b.Max.Y, b.Max.Z = roundUp(b.Max.X), roundUp(b.Max.Y), roundUp(b.Max.Z)
	return b
}

func roundUp(f float64) float64 {
	single := float32(f)
	if float64(single) < f {
		single = math.Nextafter32(single, float32(math.Inf(1)))
	}
	return float64(single)
}

// NewRectangle returns a box as a clockwise polygon with the layout and SRID of g.
func (g Geometry) NewRectangle(b Box) Geometry {
	upperLeft, lowerRight := b.Min, b.Max
	upperLeft.Y, lowerRight.Y = b.Max.Y, b.Min.Y
	return g.New(Polygon, g.NewLine(b.Min, upperLeft, b.Max, lowerRight, b.Min))
}

// Encode returns the datum of a box2d, for the layout XY, or of a box3d, for XYZ. It is that of the box's diagonal.
func (b Box) Encode(l Layout, srid int32) string {
	return Geometry{Layout: l, SRID: srid}.NewLine(b.Min, b.Max).Encode()
}

// DecodeBox is the inverse of Box.Encode.
func DecodeBox(datum string) Box {
	diagonal := Decode(datum).Vertices
	return Box{diagonal[0], diagonal[1]}
}

func boxPrefix(l Layout) string {
	if l == XYZ {
		return "BOX3D("
	}
	return "BOX("
}

// ParseBox returns the datum for the text of a box2d or box3d. It fails with 22023.
func ParseBox(text string, l Layout) (string, error) {
	s, b := scanner{text: text}, EmptyBox()
	s.expect(boxPrefix(l))
	for _, end := range []string{",", ")"} {
		var numbers [3]float64
		if len(s.numbers(numbers[:0:l.Size()])) < 2 {
			s.syntaxError()
		}
		b.Add(l.Vertex(numbers[:]))
		s.expect(end)
	}
	if s.finish() != nil {
		return "", Invalid("invalid input syntax for a box").
			WithHint("Write it as %sxmin ymin,xmax ymax).", boxPrefix(l))
	}
	return b.Encode(l, 0), nil
}

// AppendBox appends the text of the datum of a box2d or box3d.
func AppendBox(b []byte, datum string) []byte {
	box, l := DecodeBox(datum), HeaderOf(datum).Layout
	b = append(AppendVertex(append(b, boxPrefix(l)...), l, box.Min, ' ', DefaultDigits), ',')
	return append(AppendVertex(b, l, box.Max, ' ', DefaultDigits), ')')
}

// Spheroid is an ellipsoid of revolution. Its datum is its text.
type Spheroid struct {
	Name string
	// Radius is the equatorial radius in meters. InverseFlattening is 0 for a sphere.
	Radius, InverseFlattening float64
}

// Flattening returns the difference between the axes as a fraction of Radius.
func (s Spheroid) Flattening() float64 {
	if s.InverseFlattening == 0 {
		return 0
	}
	return 1 / s.InverseFlattening
}

// ParseSpheroid reads a text such as SPHEROID["WGS 84",6378137,298.257223563]. It fails with 22023.
func ParseSpheroid(text string) (Spheroid, error) {
	s := scanner{text: text}
	if !s.accept(`SPHEROID["`) {
		s.expect(`SPHEROID("`)
	}
	name, _, _ := strings.Cut(s.rest(), `"`)
	s.at += len(name)
	s.expect(`"`)
	var numbers [2]float64
	for i := range numbers {
		s.expect(",")
		if len(s.numbers(numbers[i:i:i+1])) == 0 {
			s.syntaxError()
		}
	}
	if s.err != nil || !(numbers[0] > 0) || (numbers[1] != 0 && !(numbers[1] > 1)) {
		return Spheroid{}, Invalid("SPHEROID parser - couldn't parse the spheroid")
	}
	return Spheroid{name, numbers[0], numbers[1]}, nil
}

func (s Spheroid) String() string {
	number := func(f float64) string { return "," + strconv.FormatFloat(f, 'f', -1, 64) }
	return `SPHEROID("` + s.Name + `"` + number(s.Radius) + number(s.InverseFlattening) + ")"
}
