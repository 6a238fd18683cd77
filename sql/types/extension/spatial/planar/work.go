package planar

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/extension/spatial"
	"github.com/cairndb/cairn/sql/types/limit"
)

// The library can be neither limited nor interrupted, and several of its steps take quadratic time or memory. The code
// in this file counts those steps beforehand, reserves their memory, and refuses a call that would take more than
// mostWork. It does not count work that is proportional to the input, so that size alone is no obstacle.
//
// The times of the steps were measured once. They are only weights, so the outcome is the same on every machine.
const (
	mostWork = 3 * time.Second

	// pairWork is for two edges, or two monotone chains of edges, whose boxes overlap.
	pairWork = 400 * time.Nanosecond
	// An overlay locates a point by the edges at its height. A relation reads the box of each path, and the vertices
	// of the paths whose boxes contain the point.
	edgeWork, pathWork, vertexWork = 100 * time.Nanosecond, 100 * time.Nanosecond, 30 * time.Nanosecond
	// ringsWork is for two rings, one of which may be a hole of the other.
	ringsWork = 10 * time.Nanosecond
	// copyWork is for a vertex that takes part in another overlay.
	copyWork = 3 * time.Microsecond
)

// A forecast adds up the work of one call of the library. It keeps the first error, after which it counts nothing.
type forecast struct {
	limit.Limiter
	work time.Duration
	err  error
}

// add adds some steps, and reports whether the call may still be made.
func (f *forecast) add(steps int, each time.Duration) bool {
	f.work += time.Duration(min(steps, int(mostWork))) * each
	if f.err == nil && f.work > mostWork {
		f.err = pgerror.New(pgerror.ProgramLimitExceeded, "the geometries are too complex for this operation").
			WithDetail("Too many of their parts or edges would have to be compared with each other.").
			WithHint("Divide them with ST_Dump or ST_Subdivide, or simplify them.")
	}
	return f.err == nil
}

// proceeds reports whether the call may still be made and the statement has not been canceled.
func (f *forecast) proceeds() bool {
	f.err = cmp.Or(f.err, f.Interrupted())
	return f.err == nil
}

// eachPair adds the work for each two edges whose boxes overlap, and visits them.
func (f *forecast) eachPair(edges []edge, visit func(i, j int) error) {
	if !f.proceeds() {
		return
	}
	f.err = indexOf(edges).eachPair(f, func(i, j int) error {
		if edges[i].a.At(edges[i].b) || !f.add(1, pairWork) {
			return f.err
		}
		return visit(i, j)
	})
}

// addChains adds the search for edges that meet, which compares the runs of edges that lead into the same quadrant.
func (f *forecast) addChains(edges []edge) {
	quadrant := func(e edge) [2]bool { return [2]bool{e.b.X >= e.a.X, e.b.Y >= e.a.Y} }
	var chains []edge
	for _, e := range edges {
		switch last := len(chains) - 1; {
		case e.a.At(e.b):
		case last >= 0 && chains[last].b.At(e.a) && quadrant(chains[last]) == quadrant(e):
			chains[last].b = e.b
		default:
			chains = append(chains, e)
		}
	}
	f.eachPair(chains, func(int, int) error {
		f.add(1, pairWork) // Chains are bisected, and so cost twice as much as edges.
		return f.err
	})
}

// addNoding adds the splitting of edges where they meet, and reserves its memory. It returns a height for each node.
func (f *forecast) addNoding(edges []edge) (heights []float64) {
	if len(edges) <= fewVertices {
		return nil
	}
	bytes := int64(len(edges)) * nodeBytes / 8
	f.err = cmp.Or(f.err, f.Reserve(bytes))
	f.eachPair(edges, func(i, j int) error {
		switch d, e := edges[i], edges[j]; {
		case (d.a.At(e.a) && d.b.At(e.b)) || (d.a.At(e.b) && d.b.At(e.a)):
			bytes += nodeBytes / 4
		case d.splits(e) || e.splits(d):
			bytes += nodeBytes
			heights = append(heights, d.crossing(e).Y)
			if len(heights) > len(edges) {
				f.add(4, copyWork)
			}
		default:
			return nil
		}
		return cmp.Or(f.err, f.Reserve(bytes))
	})
	f.addChains(edges)
	return heights
}

// addRays adds the locating of points at some heights among edges.
func (f *forecast) addRays(heights []float64, edges []edge) {
	const negligible = 1 << 18
	if len(heights)*len(edges) < negligible || !f.proceeds() {
		return
	}
	slices.Sort(heights)
	for _, e := range edges {
		if !e.a.At(e.b) {
			box := e.box()
			below, _ := slices.BinarySearch(heights, box.MinY)
			f.add(sort.Search(len(heights), func(i int) bool { return heights[i] > box.MaxY })-below, edgeWork)
		}
	}
}

// startsOf returns the height of the first vertex of each path.
func startsOf(g Geometry) (heights []float64) {
	for path := range g.Paths() {
		heights = append(heights, path[0].Y)
	}
	return heights
}

// addRings adds the assignment of holes to shells in a result that is made of the rings of g.
func (f *forecast) addRings(g Geometry) {
	rings := 0
	for _, polygon := range g.Elements(spatial.Polygon) {
		rings += len(polygon.Parts)
	}
	f.add(rings*rings/2, ringsWork)
}

// addVisits adds work for the vertices of each target, once for each visitor whose box overlaps its own.
func (f *forecast) addVisits(visitors, targets []Geometry, each time.Duration) {
	tree := treeOf(visitors, boxOf)
	for i := 0; i < len(targets) && f.proceeds(); i++ {
		size := targets[i].NumVertices()
		tree.search(boxOf(targets[i]), func(int) bool { return f.add(size, each) })
	}
}

// operandsOf returns the parts of g that the library overlays one by one: the members of a mixed collection.
func operandsOf(g Geometry) []Geometry {
	if g.Kind == spatial.Collection && Homogenize(g).Kind == spatial.Collection {
		return g.Elements(spatial.AnyKind)
	}
	return []Geometry{g}
}

// meetingEdges returns the edges of two geometries. If local is set, only the area where both lie matters.
func meetingEdges(a, b Geometry, local bool) (ofA, ofB []edge) {
	if local && a.Kind.Single() == spatial.Polygon && b.Kind.Single() == spatial.Polygon {
		return edgesIn(a, b.Bounds()), edgesIn(b, a.Bounds())
	}
	return edgesOf(a), edgesOf(b)
}

// newForecast also reports whether the geometries need one.
func newForecast(l limit.Limiter, a, b Geometry) (*forecast, bool) {
	f := &forecast{Limiter: l, err: cmp.Or(CheckCoordinates(a), CheckCoordinates(b))}
	return f, f.proceeds() && a.NumVertices()+b.NumVertices() > fewVertices
}

// admit prepares for an overlay of two geometries, or for the union of the parts of a if b is empty.
func (o Overlay) admit(l limit.Limiter, a, b Geometry) error {
	f, needed := newForecast(l, a, b)
	if !needed {
		return f.err
	}
	ofA, ofB := meetingEdges(a, b, o == Intersection)
	edges := slices.Concat(ofA, ofB)
	nodes := f.addNoding(edges)
	both := a.New(spatial.Collection, a, b)
	if both.Dimension() == 2 || len(both.Elements(spatial.Point)) > 0 {
		f.addRays(append(nodes, startsOf(both)...), edges)
		f.addRings(both)
	}
	if partsOfA, partsOfB := operandsOf(a), operandsOf(b); o != Union && len(partsOfA)+len(partsOfB) > 2 {
		each := copyWork
		if o == SymmetricDifference { // It consists of two differences.
			each *= 2
		}
		f.addVisits(partsOfA, partsOfB, each)
		f.addVisits(partsOfB, partsOfA, each)
		if o != Intersection { // Each part that is subtracted can add to the vertices of the next overlay.
			f.add(len(partsOfB)*b.NumVertices()/2, each)
		}
		if o == SymmetricDifference {
			f.add(len(partsOfA)*a.NumVertices()/2, each)
		}
	}
	return f.err
}

// admitRelation prepares for computing the intersection matrix.
func admitRelation(l limit.Limiter, a, b Geometry) error {
	f, needed := newForecast(l, a, b)
	if !needed {
		return f.err
	}
	ofA, ofB := meetingEdges(a, b, true)
	nodes := len(f.addNoding(append(ofA, ofB...)))
	for range 2 {
		var ends []Geometry
		for _, path := range linesOf(a) {
			ends = append(ends, a.NewPoint(path.Vertices[0]))
			if !path.IsClosed() {
				ends = append(ends, a.NewPoint(path.Last()))
			}
		}
		paths := slices.DeleteFunc(linesOf(b), func(path Geometry) bool { return len(path.Vertices) == 1 })
		f.add(len(ends)*len(paths), pathWork)
		f.addVisits(ends, paths, vertexWork)
		if b.Kind == spatial.Collection { // Each of its nodes may lie within its other members.
			f.add((nodes+min(a.NumVertices(), b.NumVertices())+len(paths))*b.NumVertices(), 2*vertexWork)
		}
		a, b = b, a
	}
	return f.err
}

// nesting forecasts how a buffer finds the depth of each outline, for which it reads all outlines at the same height.
func (s bufferStyle) nesting(l limit.Limiter, g Geometry, distance float64) *forecast {
	f, paths := &forecast{Limiter: l}, linesOf(g)
	band := func(path Geometry) rectangle {
		box := boxOf(path)
		return rectangle{MinY: box.MinY - math.Abs(distance), MaxY: box.MaxY + math.Abs(distance)}
	}
	tree := treeOf(paths, band)
	f.add(len(paths)*len(paths), ringsWork)
	for i := 0; i < len(paths) && f.proceeds(); i++ {
		size := len(paths[i].Vertices)
		if distance != 0 {
			size += 4 * s.segments
		}
		tree.search(band(paths[i]), func(j int) bool { return i == j || f.add(size, edgeWork) })
	}
	return f
}

// admit prepares for a buffer, whose memory reserve covers.
func (s bufferStyle) admit(l limit.Limiter, g Geometry, distance float64) error {
	f := s.nesting(l, g, distance)
	if !f.proceeds() || g.NumVertices() <= fewVertices {
		return f.err
	}
	outline, _ := rawOutline(g, math.Abs(distance))
	f.eachPair(outline, func(i, j int) error {
		if j > i+2 && outline[i].crosses(outline[j]) {
			f.add(4, copyWork)
		}
		return f.err
	})
	f.addChains(outline)
	return f.err
}
