package planar

import (
	"cmp"
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Orient returns g with the shells of its polygons in one direction and their holes in the other.
func Orient(g Geometry, clockwise bool) Geometry {
	wanted := clockwise
	return g.MapParts(func(p Geometry) Geometry {
		if g.Kind != spatial.Polygon {
			return Orient(p, clockwise)
		}
		area := ClockwiseArea(p.Vertices)
		if area != 0 && area > 0 != wanted {
			p = p.Reverse()
		}
		wanted = !clockwise
		return p
	})
}

// startAtLeast returns a ring so that it begins at its least vertex.
func startAtLeast(ring []Vertex, compare func(a, b Vertex) int) []Vertex {
	first := max(slices.Index(ring, slices.MinFunc(ring, compare)), 0)
	return slices.Concat(ring[first:len(ring)-1], ring[:first+1])
}

// Normalize returns g with its vertices, rings and parts in a canonical order, which is that of JTS.
func Normalize(g Geometry) Geometry {
	descending := func(a, b Geometry) int { return compareGeometries(b, a) }
	fromLeast := func(ring []Vertex) []Vertex { return startAtLeast(ring, compareXY) }
	switch {
	case g.Kind == spatial.Polygon && !g.IsEmpty():
		g = Orient(g, true).MapPaths(fromLeast)
		slices.SortStableFunc(g.Parts[1:], descending)
	case g.Kind == spatial.LineString && g.IsClosed():
		g = Normalize(g.New(spatial.Polygon, g)).Parts[0]
	case g.Kind == spatial.LineString:
		g = slices.MinFunc([]Geometry{g, g.Reverse()}, compareGeometries)
	default:
		g = g.MapParts(Normalize)
		slices.SortStableFunc(g.Parts, descending)
	}
	return g
}

func compareGeometries(a, b Geometry) int {
	return cmp.Or(cmp.Compare(a.Kind.Single(), b.Kind.Single()), cmp.Compare(a.Kind, b.Kind),
		cmp.Compare(len(a.Vertices), len(b.Vertices)), slices.CompareFunc(a.Vertices, b.Vertices, compareXY),
		slices.CompareFunc(a.Parts, b.Parts, compareGeometries))
}

// thin replaces each path with some of its vertices, and drops the lines and rings that are left with too few. The
// function is told how many the path needs, and whether it is a hole.
func thin(g Geometry, f func(path []Vertex, needed int, hole bool) []Vertex) Geometry {
	if g.Kind == spatial.LineString && !g.IsEmpty() {
		g.Vertices = f(g.Vertices, 2, false)
		if len(g.Vertices) < 2 {
			g.Vertices = nil
		}
	}
	var kept []Geometry
	for i, p := range g.Parts {
		if g.Kind != spatial.Polygon {
			p = thin(p, f)
		} else if !p.IsEmpty() {
			p.Vertices = f(p.Vertices, 4, i > 0)
		}
		hasShell := i == 0 || len(kept) > 0
		isUsableRing := len(p.Vertices) >= 4 && hasShell
		if !p.IsEmpty() && (g.Kind != spatial.Polygon || isUsableRing) {
			kept = append(kept, p)
		}
	}
	g.Parts = kept
	return g
}

// SnapToGrid moves each vertex to the nearest point of a grid, and drops the parts that collapse. It leaves the
// coordinates alone for which the size is not positive.
func SnapToGrid(g Geometry, origin, size Vertex) Geometry {
	snap := func(f, origin, size float64) float64 {
		if size > 1e-15 && size < 1 && 1/size == math.Round(1/size) { // Division gives 0.3, and not 3 × 0.1.
			return math.RoundToEven((f-origin)*(1/size))/(1/size) + origin
		} else if size > 0 {
			return math.RoundToEven((f-origin)/size)*size + origin
		}
		return f
	}
	g = g.Map(func(v Vertex) Vertex {
		return Vertex{X: snap(v.X, origin.X, size.X), Y: snap(v.Y, origin.Y, size.Y), Z: snap(v.Z, origin.Z, size.Z),
			M: snap(v.M, origin.M, size.M)}
	})
	return thin(g, func(path []Vertex, _ int, _ bool) []Vertex { return slices.Compact(path) })
}

// RemoveRepeated drops the vertices that are within a distance of the one before, as far as their paths can spare them,
// and the points of a MultiPoint that are that near to an earlier one.
func RemoveRepeated(g Geometry, distance float64) Geometry {
	repeats := func(a, b Vertex) bool { return a == b || (distance > 0 && Between(a, b) <= distance) }
	switch g.Kind {
	case spatial.Collection:
		return g.MapParts(func(p Geometry) Geometry { return RemoveRepeated(p, distance) })
	case spatial.MultiPoint:
		index, kept := indexEdges(g), g.New(g.Kind)
		dropped := make([]bool, len(index.edges))
		for i, e := range index.edges {
			if dropped[i] {
				continue
			}
			kept.Parts = append(kept.Parts, g.NewPoint(e.a))
			near := spatial.BoxAround(e.a).Expand(Vertex{X: distance, Y: distance})
			index.tree.search(edge{near.Min, near.Max}.box(), func(j int) bool {
				dropped[j] = dropped[j] || repeats(e.a.Flat(), index.edges[j].a.Flat())
				return true
			})
		}
		return kept
	}
	return thin(g, func(path []Vertex, needed int, _ bool) []Vertex {
		kept, spare := []Vertex{path[0]}, len(path)-needed
		for i, v := range path[1:] {
			if spare <= 0 || !repeats(kept[len(kept)-1], v) {
				kept = append(kept, v)
				continue
			}
			spare--
			if i == len(path)-2 {
				kept[len(kept)-1] = v
			}
		}
		return kept
	})
}

// douglasPeucker keeps the vertices of a path that lie farther than the tolerance from the simplified path, and at
// least needed of them. mayJoin, if it is not nil, can forbid an edge between two positions.
func douglasPeucker(
	l limit.Limiter, path []Vertex, tolerance float64, needed int, mayJoin func(i, j int) bool,
) []Vertex {
	kept, first, ends := []Vertex{path[0]}, 0, []int{len(path) - 1}
	for len(ends) > 0 && l.Interrupted() == nil {
		last := ends[len(ends)-1]
		chord, farthest, distance := edge{path[first], path[last]}, first, -1.0
		for i := first + 1; i < last; i++ {
			d := Between(path[i], chord.closest(path[i]))
			if d > distance {
				farthest, distance = i, d
			}
		}
		isNeeded := distance > tolerance || len(kept)+len(ends) < needed
		if farthest > first && (isNeeded || (mayJoin != nil && !mayJoin(first, last))) {
			ends = append(ends, farthest)
		} else {
			kept, first, ends = append(kept, path[last]), last, ends[:len(ends)-1]
		}
	}
	return kept
}

// Simplify applies the Douglas-Peucker algorithm to each path. Lines and shells that collapse are dropped unless
// preserve is set.
func Simplify(l limit.Limiter, g Geometry, tolerance float64, preserve bool) (Geometry, error) {
	g = thin(g, func(path []Vertex, needed int, hole bool) []Vertex {
		if len(path) == 2 { // Nothing can be removed, so the line stays even if it has no length.
			return path
		}
		if preserve && !hole {
			return douglasPeucker(l, path, math.Abs(tolerance), needed, nil)
		}
		return slices.CompactFunc(douglasPeucker(l, path, math.Abs(tolerance), 0, nil), Vertex.At)
	})
	return g, l.Interrupted()
}

// SimplifyPreservingTopology is like Simplify, but never makes paths collapse, meet or change sides. It joins two
// vertices only if no other edge of the input reaches into the convex hull of those in between, within which both the
// old and the new edges lie (Saalfeld, 1999).
func SimplifyPreservingTopology(l limit.Limiter, g Geometry, tolerance float64) (Geometry, error) {
	if err := CheckCoordinates(g); err != nil {
		return g, err
	}
	if err := g.CheckPaths(); err != nil {
		return g, err
	}
	g = RemoveRepeated(g, 0)
	lines := slices.DeleteFunc(g.Elements(spatial.AnyKind), func(e Geometry) bool { return e.Kind == spatial.Point })
	index, offset, joined := indexEdges(g.NewCollection(lines...)), 0, map[edge]bool{}
	g = thin(g, func(path []Vertex, needed int, _ bool) []Vertex {
		if path[0].At(path[len(path)-1]) {
			needed = 4
		}
		kept := douglasPeucker(l, path, tolerance, needed, func(i, j int) bool {
			chord := edge{path[i].Flat(), path[j].Flat()}
			free := !joined[chord] && !joined[chord.reverse()] && index.isClear(l, path[i:j+1], offset+i)
			joined[chord] = joined[chord] || free
			return free
		})
		offset += len(path) - 1
		return kept
	})
	return g, l.Interrupted()
}

// isClear reports whether the other edges avoid the hull of a run of edges, the first of which has a position.
func (x *edgeIndex) isClear(l limit.Limiter, run []Vertex, position int) bool {
	hull, err := ConvexHull(l, Geometry{}.NewLine(run...))
	chord, free := edge{run[0], run[len(run)-1]}, err == nil
	isEnd := func(v Vertex) bool { return v.At(chord.a) || v.At(chord.b) }
	intrudes := func(v Vertex) bool { return !isEnd(v) && locate(hull, v) != exterior }
	x.tree.search(boxOf(hull), func(i int) bool {
		e := x.edges[i]
		if i < position || i >= position+len(run)-1 {
			free = l.Interrupted() == nil && !e.splits(chord) && !intrudes(e.a) && !intrudes(e.b) &&
				!(isEnd(e.a) && isEnd(e.b))
		}
		return free
	})
	return free
}

// Smooth cuts the corners of lines and rings once (Chaikin, 1974). Lines keep their ends, and rings do if keepEnds is
// set.
func Smooth(g Geometry, keepEnds bool) Geometry {
	return thin(g, func(path []Vertex, needed int, _ bool) []Vertex {
		if len(path) < 3 {
			return path
		}
		var cut []Vertex
		for i, next := range path[1:] {
			cut = append(cut, path[i].Toward(next, 0.25), path[i].Toward(next, 0.75))
		}
		if needed > 2 && !keepEnds {
			return append(cut, cut[0])
		}
		cut[0], cut[len(cut)-1] = path[0], path[len(path)-1]
		return cut
	})
}
