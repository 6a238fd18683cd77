package sphere

import (
	"cmp"
	"math"
	"slices"

	"github.com/golang/geo/s1"
	"github.com/golang/geo/s2"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/types/limit"
)

func (e arc) closest(p s2.Point) s2.Point {
	if e.a == e.b {
		return e.a
	}
	return s2.Project(p, e.a, e.b)
}

// capTree bounds runs of consecutive arcs by spherical caps. Unlike S2's index, it is cheap enough to build for one
// use, and a search of it can be interrupted.
type capTree struct {
	arcs   []arc
	center s2.Point
	radius s1.Angle
	halves []*capTree // nil for a single arc
}

func capTreeOf(arcs []arc) *capTree {
	if len(arcs) == 1 {
		e := arcs[0]
		return &capTree{arcs: arcs, center: e.a, radius: e.a.Distance(e.b)}
	}
	first, second := capTreeOf(arcs[:len(arcs)/2]), capTreeOf(arcs[len(arcs)/2:])
	t := &capTree{arcs: arcs, center: second.arcs[0].a, halves: []*capTree{first, second}}
	for _, half := range t.halves {
		t.radius = max(t.radius, t.center.Distance(half.center)+half.radius)
	}
	return t
}

func (s *Shape) caps() *capTree {
	if s.tree == nil {
		s.tree = capTreeOf(s.arcs)
	}
	return s.tree
}

// gap returns a lower bound on the angle between the arcs of two trees.
func (t *capTree) gap(u *capTree) s1.Angle { return t.center.Distance(u.center) - t.radius - u.radius }

// pairSearch visits the nearest points of the pairs of arcs that are within reach of each other.
type pairSearch struct {
	limit.Limiter
	reach s1.Angle
	visit func(from, to s2.Point)
	// skips, unless it is nil, can rule out two trees that are within reach.
	skips func(t, u *capTree, gap s1.Angle) bool
}

func (s *pairSearch) run(t, u *capTree) {
	if t.halves == nil && u.halves == nil {
		s.compare(t.arcs[0], u.arcs[0])
		return
	}
	pairs := [2][2]*capTree{{t, u}, {t, u}}
	if u.halves == nil || (t.halves != nil && t.radius > u.radius) {
		pairs[0][0], pairs[1][0] = t.halves[0], t.halves[1]
	} else {
		pairs[0][1], pairs[1][1] = u.halves[0], u.halves[1]
	}
	gaps, nearer := [2]s1.Angle{pairs[0][0].gap(pairs[0][1]), pairs[1][0].gap(pairs[1][1])}, 0
	if gaps[1] < gaps[0] {
		nearer = 1
	}
	for _, i := range [...]int{nearer, 1 - nearer} {
		isOpen := gaps[i] <= s.reach && s.reach > 0 && s.Interrupted() == nil
		if isOpen && (s.skips == nil || !s.skips(pairs[i][0], pairs[i][1], gaps[i])) {
			s.run(pairs[i][0], pairs[i][1])
		}
	}
}

func (s *pairSearch) compare(e, f arc) {
	if e.a != e.b && f.a != f.b && s2.CrossingSign(e.a, e.b, f.a, f.b) == s2.Cross {
		at := s2.Intersection(e.a, e.b, f.a, f.b)
		s.visit(at, at)
	}
	for _, p := range [...]arc{{e.a, f.closest(e.a)}, {e.b, f.closest(e.b)}, {e.closest(f.a), f.a},
		{e.closest(f.b), f.b}} {
		if p.a.Distance(p.b) < s.reach {
			s.visit(p.a, p.b)
		}
	}
}

// Nearest returns the nearest points of two shapes that are not empty. They are equal if the shapes intersect. The
// points of each pair of arcs are found on the sphere, but the pairs are compared on the surface, because its distances
// differ by up to 1% with their direction.
func (s Surface) Nearest(l limit.Limiter, a, b *Shape) (from, to spatial.Vertex, _ error) {
	for _, pair := range [...][2]*Shape{{a, b}, {b, a}} {
		for _, p := range pair[0].starts {
			if l.Interrupted() == nil && pair[1].encloses(p) {
				return vertexOf(p), vertexOf(p), nil
			}
		}
	}
	var best arc
	least := math.Inf(1)
	shortest, longest := s.radii()
	search := pairSearch{Limiter: l, reach: s1.InfAngle()}
	search.visit = func(from, to s2.Point) {
		switch angle := from.Distance(to); {
		case angle < touching:
			best, search.reach = arc{from, from}, 0
		case shortest == longest:
			best, search.reach = arc{from, to}, angle
		default:
			if d := s.estimate(from, to); !(d >= least) {
				best, least, search.reach = arc{from, to}, d, s1.Angle(d/shortest)
			}
		}
	}
	if shortest != longest {
		// The reach is too wide by a share of the distance, which can exceed the size of the shapes. This bound is too
		// low only by a share of the radii.
		search.skips = func(t, u *capTree, gap s1.Angle) bool {
			return gap.Radians()*longest > least &&
				s.estimate(t.center, u.center)-(t.radius+u.radius).Radians()*longest > least
		}
	}
	search.run(a.caps(), b.caps())
	return vertexOf(best.a), vertexOf(best.b), l.Interrupted()
}

// contacts returns the points at which an arc meets the arcs of the shape.
func (s *Shape) contacts(l limit.Limiter, e arc) (points []s2.Point) {
	search := pairSearch{Limiter: l, reach: touching, visit: func(at, _ s2.Point) { points = append(points, at) }}
	search.run(capTreeOf([]arc{e}), s.caps())
	return points
}

// anyPiece cuts arcs where they meet those of some shapes, and reports whether the middle of a piece passes a test.
func anyPiece(l limit.Limiter, arcs []arc, test func(e arc, middle s2.Point) bool, cutters ...*Shape) bool {
	return slices.ContainsFunc(arcs, func(e arc) bool {
		cuts := []s2.Point{e.a, e.b}
		for i := 0; i < len(cutters) && e.a != e.b; i++ {
			cuts = append(cuts, cutters[i].contacts(l, e)...)
		}
		slices.SortFunc(cuts, func(p, q s2.Point) int { return cmp.Compare(e.a.Distance(p), e.a.Distance(q)) })
		for i, p := range cuts[1:] {
			if p.Distance(cuts[i]) > 100*touching {
				p = s2.Interpolate(0.5, cuts[i], p)
			} else if len(cuts) > 2 {
				continue
			}
			if l.Interrupted() != nil || test(e, p) {
				return true
			}
		}
		return false
	})
}

// Covers reports whether no point of b lies outside a. It is false if either is empty.
func Covers(l limit.Limiter, a, b *Shape) (bool, error) {
	outside := func(_ arc, p s2.Point) bool { return !a.encloses(p) && len(a.contacts(l, arc{p, p})) == 0 }
	if a.IsEmpty() || b.IsEmpty() || anyPiece(l, b.arcs, outside, a) {
		return false, l.Interrupted()
	}
	if len(b.polygons) == 0 {
		return true, l.Interrupted()
	}
	// An area of b that is still not covered, such as a hole of a, borders on an arc of a.
	inner := slices.DeleteFunc(slices.Clone(a.arcs), func(e arc) bool {
		return l.Interrupted() != nil || e.a == e.b || (!b.encloses(e.a) && len(b.contacts(l, e)) == 0)
	})
	bordersGap := func(e arc, p s2.Point) bool {
		step := e.a.PointCross(e.b).Normalize().Mul(10 * touching.Radians())
		return slices.ContainsFunc([]s2.Point{{Vector: p.Add(step)}, {Vector: p.Sub(step)}}, func(q s2.Point) bool {
			return b.encloses(q) && !a.encloses(q)
		})
	}
	return !anyPiece(l, inner, bordersGap, a, b), l.Interrupted()
}
