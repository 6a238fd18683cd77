package geometry

import (
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
)

// ReadFloat parses the number at the start of a string, with any white space around it, and returns the rest. It
// returns 22P02 if there is no number. AppendFloat formats a number.
type (
	ReadFloat   func(text string) (v float64, rest string, err error)
	AppendFloat func(b []byte, v float64) []byte
)

func space(s string) string { return strings.TrimLeft(s, " \t\n\v\f\r") }

// reader parses the text form of a shape. It keeps the first error.
type reader struct {
	kind, text, rest string
	float            ReadFloat
	err              error
}

func (r *reader) fail() {
	if r.err == nil {
		r.err = pgerror.Newf(pgerror.InvalidTextRepresentation, "invalid input syntax for type %s: \"%s\"",
			r.kind, r.text)
	}
}

// skip consumes the character c and, if spaces is set, any white space after it. It returns false if c is not next.
func (r *reader) skip(c byte, spaces bool) bool {
	if r.rest == "" || r.rest[0] != c {
		return false
	}
	r.rest = r.rest[1:]
	if spaces {
		r.rest = space(r.rest)
	}
	return true
}

func (r *reader) expect(c byte, spaces bool) {
	if !r.skip(c, spaces) {
		r.fail()
	}
}

func (r *reader) number() float64 {
	if r.err != nil {
		return 0
	}
	v, rest, err := r.float(r.rest)
	r.rest = rest
	if pgerror.Code(err) == pgerror.InvalidTextRepresentation {
		r.fail()
	} else if err != nil {
		r.err = err
	}
	return v
}

// point reads (x,y) or x,y.
func (r *reader) point() Point {
	r.rest = space(r.rest)
	enclosed := r.skip('(', false)
	p := Point{X: r.number()}
	r.expect(',', false)
	p.Y = r.number()
	if enclosed {
		r.expect(')', true)
	}
	return p
}

// points parses count points. Each point and the whole list may be in parentheses, and an open path is in brackets.
func (r *reader) points(count int, mayBeOpen bool) (points []Point, open bool) {
	r.rest = space(r.rest)
	enclosed := false
	open = r.skip('[', false)
	if open && !mayBeOpen {
		r.fail()
	} else if strings.HasPrefix(r.rest, "(") {
		inner := space(r.rest[1:])
		enclosed = strings.HasPrefix(inner, "(") || strings.LastIndexByte(r.rest, '(') == 0
		if enclosed && !open {
			r.rest = inner
		}
	}
	for range count {
		if r.err != nil {
			return nil, open
		}
		points = append(points, r.point())
		r.skip(',', false)
	}
	if open {
		if !r.skip(']', true) {
			r.expect(')', true)
		}
	} else if enclosed {
		r.expect(')', true)
	}
	return points, open
}

// count derives the number of points from the number of commas.
func (r *reader) count() int {
	commas := strings.Count(r.text, ",")
	if commas%2 == 0 {
		r.fail()
	}
	return (commas + 1) / 2
}

// Parse converts the text form of a shape to its binary form. kind is the SQL type name, such as "box", and the
// function float parses each coordinate. Parse returns 22P02 for bad syntax, and passes on any other error from float.
func Parse(kind, text string, float ReadFloat) (string, error) {
	r := &reader{kind: kind, text: text, rest: text, float: float}
	var s any
	switch kind {
	case "point":
		s = r.point()
	case "lseg":
		if points, _ := r.points(2, true); r.err == nil {
			s = Segment(points)
		}
	case "box":
		if points, _ := r.points(2, false); r.err == nil {
			s = boxOf(points[0], points[1])
		}
	case "line":
		s = r.line()
	case "polygon":
		points, _ := r.points(r.count(), false)
		s = Polygon(points)
	case "path":
		s = r.path()
	case "circle":
		s = r.circle()
	}
	if r.err == nil && r.rest != "" {
		r.fail()
	}
	if r.err != nil {
		return "", r.err
	}
	return encode(s), nil
}

func (r *reader) path() Path {
	count := r.count()
	r.rest = space(r.rest)
	alone := strings.HasPrefix(r.rest, "(") && strings.LastIndexByte(r.rest, '(') == 0
	if alone {
		r.rest = r.rest[1:]
	}
	points, open := r.points(count, true)
	if alone {
		r.expect(')', true)
	}
	return Path{!open, points}
}

// line reads {A,B,C} or two points.
func (r *reader) line() Line {
	r.rest = space(r.rest)
	if !r.skip('{', false) {
		points, _ := r.points(2, true)
		if r.err == nil && points[0].is(points[1]) {
			r.err = pgerror.New(pgerror.InvalidTextRepresentation,
				"invalid line specification: must be two distinct points")
		}
		if r.err != nil {
			return Line{}
		}
		var c arithmetic
		l := c.lineThrough(points[0], points[1])
		r.err = c.err
		return l
	}
	l := Line{A: r.number()}
	r.expect(',', false)
	l.B = r.number()
	r.expect(',', false)
	l.C = r.number()
	r.expect('}', true)
	if r.err == nil && r.rest == "" && isZero(l.A) && isZero(l.B) {
		r.err = pgerror.New(pgerror.InvalidTextRepresentation,
			"invalid line specification: A and B cannot both be zero")
	}
	return l
}

// circle reads <(x,y),r>, ((x,y),r) or x,y,r.
func (r *reader) circle() Circle {
	r.rest = space(r.rest)
	enclosed := strings.HasPrefix(r.rest, "<") || strings.HasPrefix(r.rest, "(")
	if enclosed {
		if inner := space(r.rest[1:]); strings.HasPrefix(inner, "(") || r.rest[0] == '<' {
			r.rest = inner
		} else if closing := strings.IndexByte(r.rest, ')'); strings.Count(r.rest[:max(closing, 0)], ",") > 1 {
			// (x,y,r)
			r.rest = inner
		} else {
			enclosed = false
		}
	}
	c := Circle{Center: r.point()}
	r.skip(',', false)
	c.Radius = r.number()
	if c.Radius < 0 {
		r.fail()
	}
	if enclosed && !r.skip('>', true) {
		r.expect(')', true)
	}
	return c
}

// AppendText appends the text form of a shape, which is given in binary form.
func AppendText(b []byte, kind, s string, float AppendFloat) []byte {
	point := func(p Point) { b = append(float(append(float(append(b, '('), p.X), ','), p.Y), ')') }
	points := func(begin, end string, points ...Point) []byte {
		b = append(b, begin...)
		for i, p := range points {
			if i > 0 {
				b = append(b, ',')
			}
			point(p)
		}
		return append(b, end...)
	}
	switch kind {
	case "point":
		return points("", "", decode[Point](s))
	case "lseg":
		segment := decode[Segment](s)
		return points("[", "]", segment[:]...)
	case "box":
		box := decode[Box](s)
		return points("", "", box.High, box.Low)
	case "line":
		l := decode[Line](s)
		return append(float(append(float(append(float(append(b, '{'), l.A), ','), l.B), ','), l.C), '}')
	case "polygon":
		return points("(", ")", decode[Polygon](s)...)
	case "path":
		path := decode[Path](s)
		if path.Closed {
			return points("(", ")", path.Points...)
		}
		return points("[", "]", path.Points...)
	}
	c := decode[Circle](s)
	b = append(b, '<')
	point(c.Center)
	return append(float(append(b, ','), c.Radius), '>')
}
