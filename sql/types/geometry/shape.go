package geometry

import (
	"encoding/binary"
	"math"

	"github.com/cairndb/cairn/sql/pgerror"
)

// The geometric types. Values are immutable.
type (
	// Point is a point, or a vector from the origin.
	Point struct{ X, Y float64 }
	// Segment is a line between two points.
	Segment [2]Point
	// Line is the set of points for which Ax + By + C = 0.
	Line struct{ A, B, C float64 }
	// Box is a rectangle, given by its upper right and lower left corners.
	Box struct{ High, Low Point }
	// Path is an open or closed sequence of connected points.
	Path struct {
		Closed bool
		Points []Point
	}
	// Polygon is like a closed path, but includes its interior.
	Polygon []Point
	// Circle is a disk.
	Circle struct {
		Center Point
		Radius float64
	}
)

// shape is the constraint that all geometric types satisfy.
type shape interface {
	Point | Segment | Line | Box | Path | Polygon | Circle
}

func appendFloats(b []byte, values ...float64) []byte {
	for _, v := range values {
		b = binary.BigEndian.AppendUint64(b, math.Float64bits(v))
	}
	return b
}

func appendPoints(b []byte, points []Point) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(len(points)))
	for _, p := range points {
		b = appendFloats(b, p.X, p.Y)
	}
	return b
}

// encode returns a shape in PostgreSQL's binary form.
func encode(s any) string {
	b := make([]byte, 0, 128)
	switch s := s.(type) {
	case Point:
		return string(appendFloats(b, s.X, s.Y))
	case Segment:
		return string(appendFloats(b, s[0].X, s[0].Y, s[1].X, s[1].Y))
	case Line:
		return string(appendFloats(b, s.A, s.B, s.C))
	case Box:
		return string(appendFloats(b, s.High.X, s.High.Y, s.Low.X, s.Low.Y))
	case Path:
		closed := byte(0)
		if s.Closed {
			closed = 1
		}
		return string(appendPoints(append(b, closed), s.Points))
	case Polygon:
		return string(appendPoints(b, s))
	}
	c := s.(Circle)
	return string(appendFloats(b, c.Center.X, c.Center.Y, c.Radius))
}

// floatAt returns the nth float of a shape.
func floatAt(s string, n int) float64 {
	if len(s) < 8*n+8 {
		return 0
	}
	return math.Float64frombits(binary.BigEndian.Uint64([]byte(s[8*n : 8*n+8])))
}

func pointAt(s string, n int) Point { return Point{floatAt(s, 2*n), floatAt(s, 2*n+1)} }

func pointsOf(s string) []Point {
	if len(s) < 4 {
		return nil
	}
	s = s[4:]
	points := make([]Point, len(s)/16)
	for i := range points {
		points[i] = pointAt(s, i)
	}
	return points
}

// decode reads what encode wrote.
func decode[S shape](s string) S {
	var value S
	switch v := any(&value).(type) {
	case *Point:
		*v = pointAt(s, 0)
	case *Segment:
		*v = Segment{pointAt(s, 0), pointAt(s, 1)}
	case *Line:
		*v = Line{floatAt(s, 0), floatAt(s, 1), floatAt(s, 2)}
	case *Box:
		*v = Box{pointAt(s, 0), pointAt(s, 1)}
	case *Path:
		*v = Path{s != "" && s[0] != 0, pointsOf(s[min(1, len(s)):])}
	case *Polygon:
		*v = pointsOf(s)
	case *Circle:
		*v = Circle{pointAt(s, 0), floatAt(s, 2)}
	}
	return value
}

// Vertices returns the points of a value of the SQL type point, path or polygon.
func Vertices(kind, s string) []Point {
	switch kind {
	case "point":
		return []Point{decode[Point](s)}
	case "path":
		return decode[Path](s).Points
	}
	return decode[Polygon](s)
}

// FromVertices returns a point, an open path, a polygon, or the box with a lower and an upper corner.
func FromVertices(kind string, points []Point) string {
	switch kind {
	case "point":
		return encode(points[0])
	case "path":
		return encode(Path{Points: points})
	case "box":
		return encode(Box{Low: points[0], High: points[1]})
	}
	return encode(Polygon(points))
}

// Check validates the binary form of the SQL type named kind, and returns it in normalized form.
func Check(kind, s string) (string, error) {
	bad := func(message string) (string, error) {
		return "", pgerror.New(pgerror.InvalidBinaryRepresentation, message)
	}
	length := map[string]int{"point": 16, "lseg": 32, "line": 24, "box": 32, "circle": 24}[kind]
	if points := s; length == 0 {
		if kind == "path" && s != "" {
			points = s[1:]
			s = encode(decode[Path](s)) // Normalize any nonzero flag to 1.
		}
		if len(points) < 4 {
			return "", pgerror.New(pgerror.ProtocolViolation, "insufficient data left in message")
		}
		count := int32(binary.BigEndian.Uint32([]byte(points[:4])))
		if count <= 0 || count > math.MaxInt32/16-1 {
			return bad("invalid number of points in external \"" + kind + "\" value")
		}
		length = len(s) - len(points) + 4 + 16*int(count)
	}
	switch {
	case len(s) < length:
		return "", pgerror.New(pgerror.ProtocolViolation, "insufficient data left in message")
	case len(s) > length:
		return bad("incorrect binary data format")
	}
	switch kind {
	case "box":
		b := decode[Box](s)
		return encode(boxOf(b.High, b.Low)), nil
	case "line":
		if l := decode[Line](s); isZero(l.A) && isZero(l.B) {
			return bad("invalid line specification: A and B cannot both be zero")
		}
	case "circle":
		if decode[Circle](s).Radius < 0 {
			return bad("invalid radius in external \"circle\" value")
		}
	}
	return s, nil
}

// BoundingBox returns the smallest box that contains a point, box, polygon or circle, which is given in binary form.
// kind is the name of its type. If a coordinate of the shape is NaN, so is one of the box.
func BoundingBox(kind, s string) Box {
	points := []Point{pointAt(s, 0)}
	switch kind {
	case "box":
		points = append(points, pointAt(s, 1))
	case "polygon":
		points = pointsOf(s)
	case "circle":
		c := decode[Circle](s)
		points = []Point{{c.Center.X - c.Radius, c.Center.Y - c.Radius}, {c.Center.X + c.Radius, c.Center.Y + c.Radius}}
	}
	b := Box{High: Point{math.Inf(-1), math.Inf(-1)}, Low: Point{math.Inf(1), math.Inf(1)}}
	for _, p := range points {
		b = Box{High: Point{max(b.High.X, p.X), max(b.High.Y, p.Y)}, Low: Point{min(b.Low.X, p.X), min(b.Low.Y, p.Y)}}
	}
	return b
}
