package geometry

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Value is an argument or the result of a Procedure, as a datum holds it.
type Value struct {
	// Bits holds the bits of a float64, an integer, or 1 for true.
	Bits int64
	// Shape is a shape in binary form.
	Shape string
	Null  bool
}

// Procedure is a geometric operation with one or two arguments, which are never NULL.
type Procedure func(limiter limit.Limiter, args [2]Value) (Value, error)

// argument decodes a value as an A, which is a shape, a float64 or an int.
func argument[A any](v Value) A {
	var a A
	switch p := any(&a).(type) {
	case *float64:
		*p = math.Float64frombits(uint64(v.Bits))
	case *int:
		*p = int(v.Bits)
	case *Point:
		*p = decode[Point](v.Shape)
	case *Segment:
		*p = decode[Segment](v.Shape)
	case *Line:
		*p = decode[Line](v.Shape)
	case *Box:
		*p = decode[Box](v.Shape)
	case *Path:
		*p = decode[Path](v.Shape)
	case *Polygon:
		*p = decode[Polygon](v.Shape)
	case *Circle:
		*p = decode[Circle](v.Shape)
	}
	return a
}

// valueOf is the inverse of argument. It converts nil to NULL.
func valueOf(v any) Value {
	switch v := v.(type) {
	case nil:
		return Value{Null: true}
	case bool:
		if v {
			return Value{Bits: 1}
		}
		return Value{}
	case int:
		return Value{Bits: int64(v)}
	case float64:
		return Value{Bits: int64(math.Float64bits(v))}
	}
	return Value{Shape: encode(v)}
}

func result(c *arithmetic, v any) (Value, error) {
	if c.err != nil {
		return Value{}, c.err
	}
	return valueOf(v), nil
}

func of1[A any](f func(c *arithmetic, a A) any) Procedure {
	return func(limiter limit.Limiter, args [2]Value) (Value, error) {
		c := &arithmetic{limiter: limiter}
		return result(c, f(c, argument[A](args[0])))
	}
}

func of2[A, B any](f func(c *arithmetic, a A, b B) any) Procedure {
	return func(limiter limit.Limiter, args [2]Value) (Value, error) {
		c := &arithmetic{limiter: limiter}
		return result(c, f(c, argument[A](args[0]), argument[B](args[1])))
	}
}

// swapped returns a procedure with its two arguments exchanged.
func swapped(p Procedure) Procedure {
	return func(limiter limit.Limiter, args [2]Value) (Value, error) {
		return p(limiter, [2]Value{args[1], args[0]})
	}
}

// pointOrNull returns the nearest point, or nil if it is undefined.
func pointOrNull(n nearest) any {
	if n.distance != n.distance {
		return nil
	}
	return n.point
}

// Procedures holds the operations, keyed by their names in PostgreSQL's source.
var Procedures = makeProcedures()

func makeProcedures() map[string]Procedure {
	all := make(map[string]Procedure)
	for _, group := range []func(map[string]Procedure){
		addPoints, addSegments, addLines, addBoxes, addPaths, addPolygons, addCircles, addPositions, addDistances,
		addConversions,
	} {
		group(all)
	}
	return all
}

// comparisons maps the suffixes of the comparison procedures, such as "lt" in box_lt, to functions that compare two
// lengths, areas or counts within the tolerance.
var comparisons = map[string]func(a, b float64) bool{
	"eq": same, "ne": func(a, b float64) bool { return math.Abs(a-b) > tolerance },
	"lt": less, "le": lessOrSame,
	"gt": func(a, b float64) bool { return a > b+tolerance },
	"ge": func(a, b float64) bool { return a+tolerance >= b },
}

func addPoints(all map[string]Procedure) {
	all["point_eq"] = of2(func(_ *arithmetic, a, b Point) any { return a.is(b) })
	all["point_ne"] = of2(func(_ *arithmetic, a, b Point) any { return !a.is(b) })
	all["point_left"] = of2(func(_ *arithmetic, a, b Point) any { return less(a.X, b.X) })
	all["point_right"] = swapped(all["point_left"])
	all["point_below"] = of2(func(_ *arithmetic, a, b Point) any { return less(a.Y, b.Y) })
	all["point_above"] = swapped(all["point_below"])
	all["point_vert"] = of2(func(_ *arithmetic, a, b Point) any { return same(a.X, b.X) })
	all["point_horiz"] = of2(func(_ *arithmetic, a, b Point) any { return same(a.Y, b.Y) })
	all["point_distance"] = of2(func(c *arithmetic, a, b Point) any { return c.distance(a, b) })
	all["point_slope"] = of2(func(c *arithmetic, a, b Point) any { return c.slope(a, b) })
	// Shapes are translated, rotated and scaled point by point.
	for name, f := range map[string]func(c *arithmetic, p, q Point) Point{
		"add": (*arithmetic).add, "sub": (*arithmetic).subtract, "mul": (*arithmetic).multiply,
		"div": (*arithmetic).divide,
	} {
		all["point_"+name] = of2(func(c *arithmetic, a, b Point) any { return f(c, a, b) })
		all["box_"+name] = of2(func(c *arithmetic, a Box, b Point) any {
			return boxOf(f(c, a.High, b), f(c, a.Low, b))
		})
		all["path_"+name+"_pt"] = of2(func(c *arithmetic, a Path, b Point) any {
			moved := Path{a.Closed, make([]Point, len(a.Points))}
			for i, p := range a.Points {
				moved.Points[i] = f(c, p, b)
			}
			return moved
		})
		all["circle_"+name+"_pt"] = of2(func(c *arithmetic, a Circle, b Point) any {
			moved := Circle{f(c, a.Center, b), a.Radius}
			switch name {
			case "mul":
				moved.Radius = c.times(a.Radius, c.hypotenuse(b.X, b.Y))
			case "div":
				moved.Radius = c.over(a.Radius, c.hypotenuse(b.X, b.Y))
			}
			return moved
		})
	}
}

func addSegments(all map[string]Procedure) {
	for name, holds := range comparisons {
		all["lseg_"+name] = of2(func(c *arithmetic, a, b Segment) any { return holds(c.length(a), c.length(b)) })
	}
	all["lseg_eq"] = of2(func(_ *arithmetic, a, b Segment) any { return a[0].is(b[0]) && a[1].is(b[1]) })
	all["lseg_ne"] = of2(func(_ *arithmetic, a, b Segment) any { return !a[0].is(b[0]) || !a[1].is(b[1]) })
	all["lseg_construct"] = of2(func(_ *arithmetic, a, b Point) any { return Segment{a, b} })
	all["lseg_length"] = of1(func(c *arithmetic, a Segment) any { return c.length(a) })
	all["lseg_center"] = of1(func(c *arithmetic, a Segment) any { return c.middle(a[0], a[1]) })
	all["lseg_horizontal"] = of1(func(_ *arithmetic, a Segment) any { return same(a[0].Y, a[1].Y) })
	all["lseg_vertical"] = of1(func(_ *arithmetic, a Segment) any { return same(a[0].X, a[1].X) })
	all["lseg_parallel"] = of2(func(c *arithmetic, a, b Segment) any {
		return same(c.slope(a[0], a[1]), c.slope(b[0], b[1]))
	})
	all["lseg_perp"] = of2(func(c *arithmetic, a, b Segment) any {
		return same(c.slope(a[0], a[1]), c.normalSlope(b[0], b[1]))
	})
	all["lseg_intersect"] = of2(func(c *arithmetic, a, b Segment) any {
		_, ok := c.segmentsMeet(a, b)
		return ok
	})
	all["lseg_interpt"] = of2(func(c *arithmetic, a, b Segment) any {
		if p, ok := c.segmentsMeet(a, b); ok {
			return p
		}
		return nil
	})
	all["lseg_distance"] = of2(func(c *arithmetic, a, b Segment) any { return c.onSegmentToSegment(a, b).distance })
	all["close_lseg"] = of2(func(c *arithmetic, a, b Segment) any {
		if c.slope(a[0], a[1]) == c.slope(b[0], b[1]) {
			return nil
		}
		return pointOrNull(c.onSegmentToSegment(b, a))
	})
}

func addLines(all map[string]Procedure) {
	all["line_construct_pp"] = of2(func(c *arithmetic, a, b Point) any {
		if a.is(b) {
			c.fail(pgerror.InvalidParameterValue, "invalid line specification: must be two distinct points")
		}
		return c.lineThrough(a, b)
	})
	all["line_horizontal"] = of1(func(_ *arithmetic, a Line) any { return isZero(a.A) })
	all["line_vertical"] = of1(func(_ *arithmetic, a Line) any { return isZero(a.B) })
	all["line_intersect"] = of2(func(c *arithmetic, a, b Line) any {
		_, ok := c.crossing(a, b)
		return ok
	})
	all["line_parallel"] = of2(func(c *arithmetic, a, b Line) any {
		_, ok := c.crossing(a, b)
		return !ok
	})
	all["line_interpt"] = of2(func(c *arithmetic, a, b Line) any {
		if p, ok := c.crossing(a, b); ok {
			return p
		}
		return nil
	})
	all["line_perp"] = of2(func(c *arithmetic, a, b Line) any {
		switch {
		case isZero(a.A):
			return isZero(b.B)
		case isZero(b.A):
			return isZero(a.B)
		case isZero(a.B):
			return isZero(b.A)
		case isZero(b.B):
			return isZero(a.A)
		}
		return same(c.over(c.times(a.A, b.A), c.times(a.B, b.B)), -1)
	})
	counts := func(v float64) bool { return !isZero(v) && v == v }
	all["line_eq"] = of2(func(c *arithmetic, a, b Line) any {
		ratio := 1.0
		switch {
		case counts(b.A):
			ratio = c.over(a.A, b.A)
		case counts(b.B):
			ratio = c.over(a.B, b.B)
		case counts(b.C):
			ratio = c.over(a.C, b.C)
		}
		exactly := func(a, b float64) bool { return a == b || (a != a && b != b) }
		scales := func(x, y float64) bool { return same(x, c.times(ratio, y)) }
		isMultiple := scales(a.A, b.A) && scales(a.B, b.B) && scales(a.C, b.C)
		return isMultiple || (exactly(a.A, b.A) && exactly(a.B, b.B) && exactly(a.C, b.C))
	})
	all["line_distance"] = of2(func(c *arithmetic, a, b Line) any {
		if _, ok := c.crossing(a, b); ok {
			return 0.0
		}
		ratio := 1.0
		switch {
		case counts(a.A) && counts(b.A):
			ratio = c.over(a.A, b.A)
		case counts(a.B) && counts(b.B):
			ratio = c.over(a.B, b.B)
		}
		return c.over(math.Abs(c.minus(a.C, c.times(ratio, b.C))), c.hypotenuse(a.A, a.B))
	})
}

func addBoxes(all map[string]Procedure) {
	for name, holds := range comparisons {
		all["box_"+name] = of2(func(c *arithmetic, a, b Box) any { return holds(c.area(a), c.area(b)) })
	}
	all["box_same"] = of2(func(_ *arithmetic, a, b Box) any { return a.High.is(b.High) && a.Low.is(b.Low) })
	all["box_overlap"] = of2(func(_ *arithmetic, a, b Box) any { return a.overlaps(b) })
	all["box_contain"] = of2(func(_ *arithmetic, a, b Box) any { return a.contains(b) })
	all["box_contained"] = swapped(all["box_contain"])
	all["box_below_eq"] = of2(func(_ *arithmetic, a, b Box) any { return lessOrSame(a.High.Y, b.Low.Y) })
	all["box_above_eq"] = of2(func(_ *arithmetic, a, b Box) any { return lessOrSame(b.High.Y, a.Low.Y) })
	all["box_area"] = of1(func(c *arithmetic, a Box) any { return c.area(a) })
	all["box_width"] = of1(func(c *arithmetic, a Box) any { return c.minus(a.High.X, a.Low.X) })
	all["box_height"] = of1(func(c *arithmetic, a Box) any { return c.minus(a.High.Y, a.Low.Y) })
	all["box_center"] = of1(func(c *arithmetic, a Box) any { return c.middle(a.High, a.Low) })
	all["box_diagonal"] = of1(func(_ *arithmetic, a Box) any { return Segment{a.High, a.Low} })
	all["box_distance"] = of2(func(c *arithmetic, a, b Box) any {
		return c.distance(c.middle(a.High, a.Low), c.middle(b.High, b.Low))
	})
	all["boxes_bound_box"] = of2(func(_ *arithmetic, a, b Box) any { return a.with(b) })
	all["box_intersect"] = of2(func(_ *arithmetic, a, b Box) any {
		if !a.overlaps(b) {
			return nil
		}
		return Box{
			Point{minimum(a.High.X, b.High.X), minimum(a.High.Y, b.High.Y)},
			Point{maximum(a.Low.X, b.Low.X), maximum(a.Low.Y, b.Low.Y)},
		}
	})
}

func addPaths(all map[string]Procedure) {
	for name, holds := range comparisons {
		all["path_n_"+name] = of2(func(_ *arithmetic, a, b Path) any {
			return holds(float64(len(a.Points)), float64(len(b.Points)))
		})
	}
	all["path_npoints"] = of1(func(_ *arithmetic, a Path) any { return len(a.Points) })
	all["path_isclosed"] = of1(func(_ *arithmetic, a Path) any { return a.Closed })
	all["path_isopen"] = of1(func(_ *arithmetic, a Path) any { return !a.Closed })
	all["path_close"] = of1(func(_ *arithmetic, a Path) any { return Path{true, a.Points} })
	all["path_open"] = of1(func(_ *arithmetic, a Path) any { return Path{false, a.Points} })
	all["path_add"] = of2(func(_ *arithmetic, a, b Path) any {
		if a.Closed || b.Closed {
			return nil
		}
		return Path{false, slices.Concat(a.Points, b.Points)}
	})
	all["path_length"] = of1(func(c *arithmetic, a Path) any {
		length := 0.0
		for _, s := range a.segments() {
			length = c.plus(length, c.length(s))
		}
		return length
	})
	all["path_area"] = of1(func(c *arithmetic, a Path) any {
		if !a.Closed {
			return nil
		}
		area := 0.0
		for i, p := range a.Points {
			q := a.Points[(i+1)%len(a.Points)]
			area = c.minus(c.plus(area, c.times(p.X, q.Y)), c.times(p.Y, q.X))
		}
		return c.over(math.Abs(area), 2)
	})
	all["path_inter"] = of2(func(c *arithmetic, a, b Path) any {
		return bounds(a.Points).overlaps(bounds(b.Points)) && c.anySegmentsMeet(a.segments(), b.segments())
	})
	all["path_distance"] = of2(func(c *arithmetic, a, b Path) any { return c.shortest(a.segments(), b.segments()) })
}

// shortest returns the smallest distance between a segment of a and a segment of b, or nil if either is empty.
func (c *arithmetic) shortest(a, b []Segment) any {
	var shortest any
	for _, s := range a {
		if c.stops() {
			return nil
		}
		for _, t := range b {
			if d := c.onSegmentToSegment(s, t).distance; shortest == nil || before(d, shortest.(float64)) {
				shortest = d
			}
		}
	}
	return shortest
}

func addPolygons(all map[string]Procedure) {
	all["poly_npoints"] = of1(func(_ *arithmetic, a Polygon) any { return len(a) })
	all["poly_same"] = of2(func(c *arithmetic, a, b Polygon) any { return c.sameVertices(a, b) })
	all["poly_contain"] = of2(func(c *arithmetic, a, b Polygon) any { return c.polygonContains(a, b) })
	all["poly_contained"] = swapped(all["poly_contain"])
	all["poly_contain_pt"] = of2(func(c *arithmetic, a Polygon, b Point) any { return c.isInside(b, a) })
	all["pt_contained_poly"] = swapped(all["poly_contain_pt"])
	overlap := func(c *arithmetic, a, b Polygon) bool {
		return bounds(a).overlaps(bounds(b)) &&
			(c.anySegmentsMeet(a.segments(), b.segments()) || c.isInside(a[0], b) || c.isInside(b[0], a))
	}
	all["poly_overlap"] = of2(func(c *arithmetic, a, b Polygon) any { return overlap(c, a, b) })
	all["poly_distance"] = of2(func(c *arithmetic, a, b Polygon) any {
		if overlap(c, a, b) {
			return 0.0
		}
		return c.shortest(a.segments(), b.segments())
	})
}

func addCircles(all map[string]Procedure) {
	area := func(c *arithmetic, a Circle) float64 { return c.times(c.times(a.Radius, a.Radius), math.Pi) }
	for name, holds := range comparisons {
		all["circle_"+name] = of2(func(c *arithmetic, a, b Circle) any { return holds(area(c, a), area(c, b)) })
	}
	all["circle_area"] = of1(func(c *arithmetic, a Circle) any { return area(c, a) })
	all["circle_diameter"] = of1(func(c *arithmetic, a Circle) any { return c.times(a.Radius, 2) })
	all["circle_radius"] = of1(func(_ *arithmetic, a Circle) any { return a.Radius })
	all["circle_center"] = of1(func(_ *arithmetic, a Circle) any { return a.Center })
	all["circle_same"] = of2(func(_ *arithmetic, a, b Circle) any {
		bothNaN := a.Radius != a.Radius && b.Radius != b.Radius
		return (bothNaN || same(a.Radius, b.Radius)) && a.Center.is(b.Center)
	})
	all["circle_overlap"] = of2(func(c *arithmetic, a, b Circle) any {
		return lessOrSame(c.distance(a.Center, b.Center), c.plus(a.Radius, b.Radius))
	})
	all["circle_contain"] = of2(func(c *arithmetic, a, b Circle) any {
		return lessOrSame(c.distance(a.Center, b.Center), c.minus(a.Radius, b.Radius))
	})
	all["circle_contained"] = swapped(all["circle_contain"])
	all["circle_contain_pt"] = of2(func(c *arithmetic, a Circle, b Point) any {
		return c.distance(a.Center, b) <= a.Radius
	})
	all["pt_contained_circle"] = swapped(all["circle_contain_pt"])
}

// extent is the interval that a shape covers on one axis.
type extent struct{ low, high float64 }

// addPositions defines the left, right, above and below operators for boxes, polygons and circles. Polygons are
// compared without tolerance.
func addPositions(all map[string]Procedure) {
	exactly := func(a, b float64) bool { return a < b }
	atMost := func(a, b float64) bool { return a <= b }
	positions(all, "box", less, lessOrSame, func(_ *arithmetic, b Box) (x, y extent) {
		return extent{b.Low.X, b.High.X}, extent{b.Low.Y, b.High.Y}
	})
	positions(all, "poly", exactly, atMost, func(_ *arithmetic, p Polygon) (x, y extent) {
		b := bounds(p)
		return extent{b.Low.X, b.High.X}, extent{b.Low.Y, b.High.Y}
	})
	positions(all, "circle", less, lessOrSame, func(c *arithmetic, a Circle) (x, y extent) {
		return extent{c.minus(a.Center.X, a.Radius), c.plus(a.Center.X, a.Radius)},
			extent{c.minus(a.Center.Y, a.Radius), c.plus(a.Center.Y, a.Radius)}
	})
}

func positions[S shape](
	all map[string]Procedure, name string, less, atMost func(a, b float64) bool,
	extents func(c *arithmetic, s S) (x, y extent),
) {
	for i, names := range [][4]string{
		{"left", "right", "overleft", "overright"}, {"below", "above", "overbelow", "overabove"},
	} {
		define := func(n int, holds func(a, b extent) bool) {
			all[name+"_"+names[n]] = of2(func(c *arithmetic, a, b S) any {
				ax, ay := extents(c, a)
				bx, by := extents(c, b)
				if i == 0 {
					return holds(ax, bx)
				}
				return holds(ay, by)
			})
		}
		define(0, func(a, b extent) bool { return less(a.high, b.low) })
		define(1, func(a, b extent) bool { return less(b.high, a.low) })
		define(2, func(a, b extent) bool { return atMost(a.high, b.high) })
		define(3, func(a, b extent) bool { return atMost(b.low, a.low) })
	}
}

// addDistances defines the distance, closest point and intersection operators between different kinds of shapes.
func addDistances(all map[string]Procedure) {
	positive := func(d float64) float64 {
		if d < 0 {
			return 0
		}
		return d
	}
	all["dist_pl"] = of2(func(c *arithmetic, a Point, b Line) any { return c.onLineToPoint(b, a).distance })
	all["dist_ps"] = of2(func(c *arithmetic, a Point, b Segment) any { return c.onSegmentToPoint(b, a).distance })
	all["dist_pb"] = of2(func(c *arithmetic, a Point, b Box) any { return c.inBoxToPoint(b, a).distance })
	all["dist_sl"] = of2(func(c *arithmetic, a Segment, b Line) any { return c.onSegmentToLine(a, b).distance })
	all["dist_sb"] = of2(func(c *arithmetic, a Segment, b Box) any { return c.inBoxToSegment(b, a).distance })
	all["dist_ppoly"] = of2(func(c *arithmetic, a Point, b Polygon) any { return c.toPolygon(a, b) })
	all["dist_pc"] = of2(func(c *arithmetic, a Point, b Circle) any {
		return positive(c.minus(c.distance(a, b.Center), b.Radius))
	})
	all["dist_cpoly"] = of2(func(c *arithmetic, a Circle, b Polygon) any {
		return positive(c.minus(c.toPolygon(a.Center, b), a.Radius))
	})
	all["dist_ppath"] = of2(func(c *arithmetic, a Point, b Path) any {
		n := nearest{distance: math.NaN()}
		for i, s := range b.segments() {
			if m := c.onSegmentToPoint(s, a); i == 0 || before(m.distance, n.distance) {
				n = m
			}
		}
		if len(b.segments()) == 0 {
			return 0.0
		}
		return n.distance
	})
	all["circle_distance"] = of2(func(c *arithmetic, a, b Circle) any {
		return positive(c.minus(c.distance(a.Center, b.Center), c.plus(a.Radius, b.Radius)))
	})
	for name, opposite := range map[string]string{
		"dist_lp": "dist_pl", "dist_sp": "dist_ps", "dist_bp": "dist_pb", "dist_ls": "dist_sl", "dist_bs": "dist_sb",
		"dist_polyp": "dist_ppoly", "dist_cpoint": "dist_pc", "dist_polyc": "dist_cpoly", "dist_pathp": "dist_ppath",
	} {
		all[name] = swapped(all[opposite])
	}
	all["close_pl"] = of2(func(c *arithmetic, a Point, b Line) any { return pointOrNull(c.onLineToPoint(b, a)) })
	all["close_ps"] = of2(func(c *arithmetic, a Point, b Segment) any { return pointOrNull(c.onSegmentToPoint(b, a)) })
	all["close_pb"] = of2(func(c *arithmetic, a Point, b Box) any { return pointOrNull(c.inBoxToPoint(b, a)) })
	all["close_sb"] = of2(func(c *arithmetic, a Segment, b Box) any { return pointOrNull(c.inBoxToSegment(b, a)) })
	all["close_ls"] = of2(func(c *arithmetic, a Line, b Segment) any {
		slope := math.Inf(1)
		switch {
		case isZero(a.A):
			slope = 0
		case !isZero(a.B):
			slope = c.over(a.A, -a.B)
		}
		if c.slope(b[0], b[1]) == slope {
			return nil
		}
		return pointOrNull(c.onSegmentToLine(b, a))
	})
	all["on_pl"] = of2(func(c *arithmetic, a Point, b Line) any { return c.isOnLine(a, b) })
	all["on_ps"] = of2(func(c *arithmetic, a Point, b Segment) any { return c.isOnSegment(a, b) })
	all["on_pb"] = of2(func(_ *arithmetic, a Point, b Box) any { return b.has(a) })
	all["box_contain_pt"] = swapped(all["on_pb"])
	all["on_sl"] = of2(func(c *arithmetic, a Segment, b Line) any { return c.isOnLine(a[0], b) && c.isOnLine(a[1], b) })
	all["on_sb"] = of2(func(_ *arithmetic, a Segment, b Box) any { return b.has(a[0]) && b.has(a[1]) })
	all["on_ppath"] = of2(func(c *arithmetic, a Point, b Path) any {
		if b.Closed {
			return c.isInside(a, b.Points)
		}
		return slices.ContainsFunc(b.segments(), func(s Segment) bool { return c.isOnSegment(a, s) })
	})
	all["inter_sl"] = of2(func(c *arithmetic, a Segment, b Line) any {
		_, ok := c.segmentMeetsLine(a, b)
		return ok
	})
	all["inter_sb"] = of2(func(c *arithmetic, a Segment, b Box) any { return c.boxMeetsSegment(b, a) })
	all["inter_lb"] = of2(func(c *arithmetic, a Line, b Box) any {
		for _, edge := range b.edges() {
			if _, ok := c.segmentMeetsLine(edge, a); ok {
				return true
			}
		}
		return false
	})
}

func addConversions(all map[string]Procedure) {
	all["construct_point"] = of2(func(_ *arithmetic, x, y float64) any { return Point{x, y} })
	all["points_box"] = of2(func(_ *arithmetic, a, b Point) any { return boxOf(a, b) })
	all["point_box"] = of1(func(_ *arithmetic, a Point) any { return Box{a, a} })
	all["cr_circle"] = of2(func(_ *arithmetic, a Point, radius float64) any { return Circle{a, radius} })
	all["box_circle"] = of1(func(c *arithmetic, a Box) any {
		center := c.middle(a.High, a.Low)
		return Circle{center, c.distance(center, a.High)}
	})
	all["circle_box"] = of1(func(c *arithmetic, a Circle) any {
		d := c.over(a.Radius, math.Sqrt2)
		return Box{
			Point{c.plus(a.Center.X, d), c.plus(a.Center.Y, d)}, Point{c.minus(a.Center.X, d), c.minus(a.Center.Y, d)},
		}
	})
	all["box_poly"] = of1(func(_ *arithmetic, a Box) any {
		return Polygon{a.Low, {a.Low.X, a.High.Y}, a.High, {a.High.X, a.Low.Y}}
	})
	all["poly_box"] = of1(func(_ *arithmetic, a Polygon) any { return bounds(a) })
	all["poly_path"] = of1(func(_ *arithmetic, a Polygon) any { return Path{true, a} })
	all["path_poly"] = of1(func(c *arithmetic, a Path) any {
		if !a.Closed {
			c.fail(pgerror.InvalidParameterValue, "open path cannot be converted to polygon")
		}
		return Polygon(a.Points)
	})
	all["poly_circle"] = of1(func(c *arithmetic, a Polygon) any { return c.circleAround(a) })
	all["poly_center"] = of1(func(c *arithmetic, a Polygon) any { return c.circleAround(a).Center })
	all["circle_poly"] = of2(func(c *arithmetic, corners int, a Circle) any {
		switch {
		case isZero(a.Radius):
			c.fail(pgerror.FeatureNotSupported, "cannot convert circle with radius zero to polygon")
		case corners < 2:
			c.fail(pgerror.InvalidParameterValue, "must request at least 2 points")
		case corners > 1<<26:
			c.fail(pgerror.ProgramLimitExceeded, "too many points requested")
		default:
			const cornerBytes = 64 // the memory per vertex, in the Polygon and again in its binary form
			c.err = c.limiter.Reserve(cornerBytes * int64(corners))
		}
		if c.err != nil {
			return nil
		}
		polygon := make(Polygon, corners)
		step := c.over(2*math.Pi, float64(corners))
		for i := range polygon {
			if c.stops() {
				return nil
			}
			sin, cos := math.Sincos(c.times(step, float64(i)))
			polygon[i] = Point{c.minus(a.Center.X, c.times(a.Radius, cos)), c.plus(a.Center.Y, c.times(a.Radius, sin))}
		}
		return polygon
	})
}
