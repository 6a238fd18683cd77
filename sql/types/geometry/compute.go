package geometry

import (
	"math"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/limit"
)

// is reports whether two points are equal. NaN equals NaN here.
func (p Point) is(q Point) bool {
	exactly := func(a, b float64) bool { return a == b || (a != a && b != b) }
	return (same(p.X, q.X) && same(p.Y, q.Y)) || (exactly(p.X, q.X) && exactly(p.Y, q.Y))
}

func (c *arithmetic) add(p, q Point) Point { return Point{c.plus(p.X, q.X), c.plus(p.Y, q.Y)} }

func (c *arithmetic) subtract(p, q Point) Point { return Point{c.minus(p.X, q.X), c.minus(p.Y, q.Y)} }

// multiply and divide treat points as complex numbers, so they rotate and scale.
func (c *arithmetic) multiply(p, q Point) Point {
	return Point{c.minus(c.times(p.X, q.X), c.times(p.Y, q.Y)), c.plus(c.times(p.X, q.Y), c.times(p.Y, q.X))}
}

func (c *arithmetic) divide(p, q Point) Point {
	by := c.plus(c.times(q.X, q.X), c.times(q.Y, q.Y))
	return Point{
		c.over(c.plus(c.times(p.X, q.X), c.times(p.Y, q.Y)), by),
		c.over(c.minus(c.times(p.Y, q.X), c.times(p.X, q.Y)), by),
	}
}

func (c *arithmetic) distance(p, q Point) float64 {
	return c.hypotenuse(c.minus(p.X, q.X), c.minus(p.Y, q.Y))
}

func (c *arithmetic) middle(p, q Point) Point {
	return Point{c.over(c.plus(p.X, q.X), 2), c.over(c.plus(p.Y, q.Y), 2)}
}

func (c *arithmetic) length(s Segment) float64 { return c.distance(s[0], s[1]) }

// slope returns the slope of the line through two points, which is infinite for a vertical line.
func (c *arithmetic) slope(p, q Point) float64 {
	switch {
	case same(p.X, q.X):
		return math.Inf(1)
	case same(p.Y, q.Y):
		return 0
	}
	return c.over(c.minus(p.Y, q.Y), c.minus(p.X, q.X))
}

// normalSlope returns the slope of a perpendicular to the line through two points.
func (c *arithmetic) normalSlope(p, q Point) float64 {
	switch {
	case same(p.X, q.X):
		return 0
	case same(p.Y, q.Y):
		return math.Inf(1)
	}
	return c.over(c.minus(p.X, q.X), c.minus(q.Y, p.Y))
}

func (c *arithmetic) line(p Point, slope float64) Line {
	switch {
	case math.IsInf(slope, 0):
		return Line{-1, 0, p.X}
	case slope == 0:
		return Line{0, -1, p.Y}
	}
	return Line{slope, -1, withoutSign(c.minus(p.Y, c.times(slope, p.X)))}
}

func (c *arithmetic) lineThrough(p, q Point) Line { return c.line(p, c.slope(p, q)) }

// crossing returns the intersection of two lines, or false if they are parallel or identical.
func (c *arithmetic) crossing(l, m Line) (Point, bool) {
	if isZero(l.B) {
		l, m = m, l
		if isZero(l.B) {
			return Point{}, false
		}
	}
	if same(m.A, c.times(l.A, c.over(m.B, l.B))) {
		return Point{}, false
	}
	x := c.over(c.minus(c.times(l.B, m.C), c.times(m.B, l.C)), c.minus(c.times(l.A, m.B), c.times(m.A, l.B)))
	y := c.over(-c.plus(c.times(l.A, x), l.C), l.B)
	return Point{withoutSign(x), withoutSign(y)}, true
}

// isOnSegment reports whether a point lies on a segment, in which case its distances to the endpoints add up to the
// length.
func (c *arithmetic) isOnSegment(p Point, s Segment) bool {
	return same(c.distance(p, s[0])+c.distance(p, s[1]), c.length(s))
}

func (c *arithmetic) isOnLine(p Point, l Line) bool {
	return isZero(c.plus(c.plus(c.times(l.A, p.X), c.times(l.B, p.Y)), l.C))
}

// segmentMeetsLine returns the intersection of a segment and a line. A result within tolerance of an endpoint is
// replaced by that endpoint.
func (c *arithmetic) segmentMeetsLine(s Segment, l Line) (Point, bool) {
	p, ok := c.crossing(c.lineThrough(s[0], s[1]), l)
	switch {
	case !ok || !c.isOnSegment(p, s):
		return Point{}, false
	case s[0].is(p):
		return s[0], true
	case s[1].is(p):
		return s[1], true
	}
	return p, true
}

func (c *arithmetic) segmentsMeet(s, t Segment) (Point, bool) {
	p, ok := c.segmentMeetsLine(s, c.lineThrough(t[0], t[1]))
	return p, ok && c.isOnSegment(p, t)
}

// nearest is the result of a closest-point search between two shapes: the point on the first that is closest to the
// second, and the distance between the shapes. The distance is NaN if it is undefined.
type nearest struct {
	point    Point
	distance float64
}

// or returns the nearer of two results, or the first if there is a tie.
func (n nearest) or(m nearest) nearest {
	if before(m.distance, n.distance) {
		return m
	}
	return n
}

func (c *arithmetic) onLineToPoint(l Line, p Point) nearest {
	slope := 0.0 // the slope of the perpendicular
	switch {
	case isZero(l.A):
		slope = math.Inf(1)
	case !isZero(l.B):
		slope = c.over(l.B, l.A)
	}
	foot, ok := c.crossing(c.line(p, slope), l)
	if !ok {
		return nearest{p, math.NaN()}
	}
	return nearest{foot, c.distance(foot, p)}
}

func (c *arithmetic) onSegmentToLine(s Segment, l Line) nearest {
	if p, ok := c.segmentMeetsLine(s, l); ok {
		return nearest{p, 0}
	}
	if d, e := c.onLineToPoint(l, s[0]).distance, c.onLineToPoint(l, s[1]).distance; d < e {
		return nearest{s[0], d}
	} else {
		return nearest{s[1], e}
	}
}

func (c *arithmetic) onSegmentToPoint(s Segment, p Point) nearest {
	q := c.onSegmentToLine(s, c.line(p, c.normalSlope(s[0], s[1]))).point
	// For a very long segment, rounding can put q beyond an end. An index relies on the distance being no less than
	// that of the bounding box, so this departs from PostgreSQL.
	q = Point{X: confine(q.X, s[0].X, s[1].X), Y: confine(q.Y, s[0].Y, s[1].Y)}
	return nearest{q, c.distance(q, p)}
}

func (c *arithmetic) onSegmentToSegment(s, t Segment) nearest {
	if p, ok := c.segmentsMeet(s, t); ok {
		return nearest{p, 0}
	}
	return c.onSegmentToPoint(s, t[0]).or(c.onSegmentToPoint(s, t[1])).
		or(nearest{s[0], c.onSegmentToPoint(t, s[0]).distance}).or(nearest{s[1], c.onSegmentToPoint(t, s[1]).distance})
}

// boxOf returns the box with two opposite corners.
func boxOf(p, q Point) Box {
	if before(p.X, q.X) {
		p.X, q.X = q.X, p.X
	}
	if before(p.Y, q.Y) {
		p.Y, q.Y = q.Y, p.Y
	}
	return Box{p, q}
}

// bounds returns the bounding box of the points.
func bounds(points []Point) Box {
	b := Box{points[0], points[0]}
	for _, p := range points[1:] {
		b = b.with(Box{p, p})
	}
	return b
}

func (b Box) with(o Box) Box {
	return Box{
		Point{maximum(b.High.X, o.High.X), maximum(b.High.Y, o.High.Y)},
		Point{minimum(b.Low.X, o.Low.X), minimum(b.Low.Y, o.Low.Y)},
	}
}

func (b Box) overlaps(o Box) bool {
	return lessOrSame(b.Low.X, o.High.X) && lessOrSame(o.Low.X, b.High.X) && lessOrSame(b.Low.Y, o.High.Y) &&
		lessOrSame(o.Low.Y, b.High.Y)
}

func (b Box) contains(o Box) bool {
	return lessOrSame(o.High.X, b.High.X) && lessOrSame(b.Low.X, o.Low.X) && lessOrSame(o.High.Y, b.High.Y) &&
		lessOrSame(b.Low.Y, o.Low.Y)
}

func (b Box) has(p Point) bool {
	return b.High.X >= p.X && b.Low.X <= p.X && b.High.Y >= p.Y && b.Low.Y <= p.Y
}

// edges returns the sides: left, top, bottom, right.
func (b Box) edges() [4]Segment {
	upperLeft, lowerRight := Point{b.Low.X, b.High.Y}, Point{b.High.X, b.Low.Y}
	return [4]Segment{{b.Low, upperLeft}, {b.High, upperLeft}, {b.Low, lowerRight}, {b.High, lowerRight}}
}

func (c *arithmetic) area(b Box) float64 {
	return c.times(c.minus(b.High.X, b.Low.X), c.minus(b.High.Y, b.Low.Y))
}

func (c *arithmetic) inBoxToPoint(b Box, p Point) nearest {
	if b.has(p) {
		return nearest{p, 0}
	}
	edges := b.edges()
	n := c.onSegmentToPoint(edges[0], p)
	for _, edge := range edges[1:] {
		n = n.or(c.onSegmentToPoint(edge, p))
	}
	return n
}

func (c *arithmetic) boxMeetsSegment(b Box, s Segment) bool {
	if !bounds(s[:]).overlaps(b) {
		return false
	}
	if b.has(s[0]) || b.has(s[1]) {
		return true
	}
	for _, edge := range b.edges() {
		if _, ok := c.segmentsMeet(edge, s); ok {
			return true
		}
	}
	return false
}

// inBoxToSegment returns the point of a box that is closest to a segment. If they intersect, it returns the point of
// the segment that is closest to the box's center.
func (c *arithmetic) inBoxToSegment(b Box, s Segment) nearest {
	if c.boxMeetsSegment(b, s) {
		return nearest{c.onSegmentToPoint(s, c.middle(b.High, b.Low)).point, 0}
	}
	edges := b.edges()
	n := c.onSegmentToSegment(edges[0], s)
	for _, edge := range edges[1:] {
		n = n.or(c.onSegmentToSegment(edge, s))
	}
	return n
}

// segments returns the segments of a path. The closing segment of a closed path comes first.
func (p Path) segments() []Segment {
	var segments []Segment
	for i := range p.Points {
		switch {
		case i > 0:
			segments = append(segments, Segment{p.Points[i-1], p.Points[i]})
		case p.Closed:
			segments = append(segments, Segment{p.Points[len(p.Points)-1], p.Points[0]})
		}
	}
	return segments
}

func (p Polygon) segments() []Segment { return Path{true, p}.segments() }

func (c *arithmetic) anySegmentsMeet(a, b []Segment) bool {
	for _, s := range a {
		if c.stops() {
			return false
		}
		for _, t := range b {
			if _, ok := c.segmentsMeet(s, t); ok {
				return true
			}
		}
	}
	return false
}

// sign returns -1, 0 or 1 for a negative, zero or positive number. For NaN it returns NaN, which fails every
// comparison.
func sign(v float64) float64 {
	switch {
	case isZero(v):
		return 0
	case v > 0:
		return 1
	case v < 0:
		return -1
	}
	return v
}

// turn returns how much the polygon edge from previous to p adds to the polygon's winding number around the origin, in
// half crossings of the positive x-axis. That is ±2 if the edge crosses that half-axis, ±1 if it only begins or ends on
// it, and 0 otherwise. Upward is positive. The result on is true if the edge passes through the origin.
func (c *arithmetic) turn(p, previous Point) (turns int, on bool) {
	x, y, px, py := sign(p.X), sign(p.Y), sign(previous.X), sign(previous.Y)
	direction := func(up bool) int {
		if up {
			return 1
		}
		return -1
	}
	up := direction(y > 0)
	switch {
	case y == 0 && x == 0:
		return 0, true
	case y == 0 && py == 0:
		return 0, px != x
	case y == 0 && x > 0:
		return direction(py < 0), false
	case y == 0:
		return 0, false
	case py == 0 && px < 0:
		return 0, false
	case py == 0:
		return up, false
	case py == float64(up):
		return 0, false
	case x >= 0 && px > 0:
		return 2 * up, false
	case x < 0 && px <= 0:
		return 0, false
	}
	z := sign(c.minus(c.times(c.minus(p.X, previous.X), p.Y), c.times(c.minus(p.Y, previous.Y), p.X)))
	if z == float64(up) {
		return 0, false
	}
	return 2 * up, z == 0
}

// isInside reports whether a point is in a polygon or on its border.
func (c *arithmetic) isInside(p Point, polygon []Point) bool {
	turns := 0
	previous := c.subtract(polygon[0], p)
	for i := range polygon {
		next := c.subtract(polygon[(i+1)%len(polygon)], p)
		n, on := c.turn(next, previous)
		if on {
			return true
		}
		turns, previous = turns+n, next
	}
	return turns != 0
}

func (c *arithmetic) toPolygon(p Point, polygon Polygon) float64 {
	if c.isInside(p, polygon) {
		return 0
	}
	segments := polygon.segments()
	n := c.onSegmentToPoint(Segment{segments[0][1], segments[0][0]}, p)
	for _, s := range segments[1:] {
		n = n.or(c.onSegmentToPoint(s, p))
	}
	return n.distance
}

// isSegmentInside reports whether a segment lies within a polygon. It splits the segment where it crosses edges[from:],
// and checks each piece.
func (c *arithmetic) isSegmentInside(p, q Point, edges []Segment, from int, polygon Polygon) bool {
	if limit.CheckStack() != nil {
		c.fail(pgerror.StatementTooComplex, "stack depth limit exceeded")
	}
	if c.stops() {
		return false
	}
	crossed := false
	for i := from; i < len(edges); i++ {
		edge := edges[i]
		first, second := c.isOnSegment(p, edge), c.isOnSegment(q, edge)
		switch {
		case first && second:
			return true
		case first:
			if !c.isTouchingInside(p, q, edge, edges, i+1, polygon) {
				return false
			}
		case second:
			if !c.isTouchingInside(q, p, edge, edges, i+1, polygon) {
				return false
			}
		default:
			if at, ok := c.segmentsMeet(Segment{p, q}, edge); ok {
				crossed = true
				if !c.isSegmentInside(p, at, edges, i+1, polygon) || !c.isSegmentInside(q, at, edges, i+1, polygon) {
					return false
				}
			}
		}
	}
	return crossed || c.isInside(c.middle(p, q), polygon)
}

// isTouchingInside is the case of isSegmentInside in which the segment's endpoint named on lies on an edge of the
// polygon. If the segment runs along that edge and past its corner, the part from the corner to end must lie inside the
// polygon. Otherwise this edge does not rule the segment out, and the result is true.
func (c *arithmetic) isTouchingInside(on, end Point, edge Segment, edges []Segment, from int, polygon Polygon) bool {
	s := Segment{on, end}
	for i, corner := range edge {
		if !on.is(corner) && c.isOnSegment(corner, s) {
			return c.isSegmentInside(end, corner, edges, from, polygon)
		}
		if i == 0 && on.is(corner) {
			return !c.isOnSegment(edge[1], s) || c.isSegmentInside(end, edge[1], edges, from, polygon)
		}
	}
	return true
}

func (c *arithmetic) polygonContains(outer, inner Polygon) bool {
	if !bounds(outer).contains(bounds(inner)) {
		return false
	}
	edges := outer.segments()
	for _, s := range inner.segments() {
		if !c.isSegmentInside(s[0], s[1], edges, 0, outer) {
			return false
		}
	}
	return true
}

// sameVertices reports whether two polygons have the same vertices, starting at any vertex and in either direction.
func (c *arithmetic) sameVertices(a, b Polygon) bool {
	n := len(a)
	if n != len(b) {
		return false
	}
	follows := func(start, step int) bool {
		for i, p := range a {
			if !p.is(b[((start+step*i)%n+n)%n]) {
				return false
			}
		}
		return true
	}
	for start, p := range b {
		if p.is(a[0]) && !c.stops() && (follows(start, 1) || follows(start, -1)) {
			return true
		}
	}
	return false
}

// circleAround returns the circle whose center is the mean of a polygon's vertices, and whose radius is their mean
// distance from it.
func (c *arithmetic) circleAround(p Polygon) Circle {
	n := float64(len(p))
	var circle Circle
	for _, q := range p {
		circle.Center = c.add(circle.Center, q)
	}
	circle.Center = Point{c.over(circle.Center.X, n), c.over(circle.Center.Y, n)}
	for _, q := range p {
		circle.Radius = c.plus(circle.Radius, c.distance(q, circle.Center))
	}
	circle.Radius = c.over(circle.Radius, n)
	return circle
}

// confine returns the nearer of two bounds if x is clearly not between them, and otherwise x.
func confine(x, a, b float64) float64 {
	confined := min(max(x, min(a, b)), max(a, b))
	if math.IsNaN(confined) || same(x, confined) {
		return x
	}
	return confined
}
