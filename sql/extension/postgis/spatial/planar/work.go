package planar

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/pgerror"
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
	// nodeWork is for a place where two edges meet, and cutWork for cutting one of them there in order to build a
	// graph.
	nodeWork, cutWork = 12 * time.Microsecond, 14 * time.Microsecond
	// crowdWork is for two of the resulting pieces whose boxes overlap. Rounding can make them cross again, after which
	// the library starts over with less precision.
	crowdWork = 800 * time.Nanosecond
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
	if f.err == nil {
		f.err = f.Reserve(bytes)
	}
	f.eachPair(edges, func(i, j int) error {
		switch d, e := edges[i], edges[j]; {
		case (d.a.At(e.a) && d.b.At(e.b)) || (d.a.At(e.b) && d.b.At(e.a)):
			bytes += nodeBytes / 4
		case d.splits(e) || e.splits(d):
			bytes += nodeBytes
			heights = append(heights, d.crossing(e).Y)
			if len(heights) > len(edges) {
				f.add(1, nodeWork)
			}
		default:
			return nil
		}
		if f.err != nil {
			return f.err
		}
		return f.Reserve(bytes)
	})
	f.addChains(edges)
	return heights
}

// addGraph adds the building of a graph from edges, which are cut where they meet or nearly do. A number of the cuts
// count as proportional to the input.
func (f *forecast) addGraph(edges []edge, free int) {
	const snapping, cutBytes = 1e-11, nodeBytes / 8
	cuts, count := map[int][]Vertex{}, 0
	cut := func(i int, v Vertex) {
		cuts[i], count = append(cuts[i], v), count+1
		if count > free {
			f.add(1, cutWork)
		}
	}
	cutAtEnds := func(i int, other edge) {
		for _, v := range [...]Vertex{other.a, other.b} {
			e, reach := edges[i], snapping*max(math.Abs(v.X), math.Abs(v.Y))
			if !v.At(e.a) && !v.At(e.b) && e.isNear(v, reach) {
				cut(i, v)
			}
		}
	}
	f.eachPair(edges, func(i, j int) error {
		if edges[i].crosses(edges[j]) {
			v := edges[i].crossing(edges[j])
			cut(i, v)
			cut(j, v)
		}
		cutAtEnds(i, edges[j])
		cutAtEnds(j, edges[i])
		if f.err != nil {
			return f.err
		}
		return f.Reserve(int64(count) * cutBytes)
	})
	var pieces []edge
	for i, path := range cuts {
		path = append(path, edges[i].a, edges[i].b)
		slices.SortFunc(path, compareXY)
		path = slices.CompactFunc(path, Vertex.At)
		for k := range path[1:] {
			pieces = append(pieces, edge{path[k], path[k+1]})
		}
	}
	f.eachPair(pieces, func(int, int) error {
		f.add(1, crowdWork)
		return f.err
	})
}

// isNear reports whether v lies beside the edge, and within a distance of it.
func (e edge) isNear(v Vertex, distance float64) bool {
	dx, dy, x, y := e.b.X-e.a.X, e.b.Y-e.a.Y, v.X-e.a.X, v.Y-e.a.Y
	along, squaredLength := x*dx+y*dy, dx*dx+dy*dy
	return along > 0 && along < squaredLength && math.Abs(x*dy-y*dx) <= distance*math.Sqrt(squaredLength)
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
	f := &forecast{Limiter: l, err: CheckCoordinates(a)}
	if f.err == nil {
		f.err = CheckCoordinates(b)
	}
	return f, f.proceeds() && a.NumVertices()+b.NumVertices() > fewVertices
}

// forecast is for an overlay of two geometries, or for the union of the parts of a if b is empty.
func (o Overlay) forecast(l limit.Limiter, a, b Geometry) *forecast {
	f, needed := newForecast(l, a, b)
	if !needed {
		return f
	}
	ofA, ofB := meetingEdges(a, b, o == Intersection)
	edges := slices.Concat(ofA, ofB)
	nodes := f.addNoding(edges)
	f.addGraph(edges, 2*len(edges))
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
	return f
}

// forecastRelation is for computing the intersection matrix.
func forecastRelation(l limit.Limiter, a, b Geometry) *forecast {
	f, needed := newForecast(l, a, b)
	if !needed {
		return f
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
	return f
}

// nesting forecasts how a buffer finds the depth of each outline, for which it reads all outlines at the same height.
func (s bufferStyle) nesting(l limit.Limiter, g Geometry, distance float64) *forecast {
	f, paths := &forecast{Limiter: l}, linesOf(g)
	band := func(path Geometry) rectangle {
		box := boxOf(path)
		return rectangle{MinY: box.MinY - math.Abs(distance), MaxY: box.MaxY + math.Abs(distance)}
	}
	sizeOf := func(i int) int {
		if distance == 0 {
			return len(paths[i].Vertices)
		}
		return len(paths[i].Vertices) + 4*s.segments
	}
	tree := treeOf(paths, band)
	f.add(len(paths)*len(paths), ringsWork)
	for i := 0; i < len(paths) && f.proceeds(); i++ {
		tree.search(band(paths[i]), func(j int) bool { return j <= i || f.add(sizeOf(i)+sizeOf(j), edgeWork*2/3) })
	}
	return f
}

// forecast is for a buffer, whose outline has been paid for by reserve.
func (s bufferStyle) forecast(l limit.Limiter, g Geometry, distance float64) *forecast {
	f := s.nesting(l, g, distance)
	if !f.proceeds() || g.NumVertices()*s.segments <= fewVertices {
		return f
	}
	var edges []edge
	if distance == 0 || s.isOneSided {
		edges = edgesOf(g)
	}
	for path := range g.Paths() {
		if distance != 0 {
			edges = append(edges, edgesOf(g.NewLine(s.outline(path, math.Abs(distance))...))...)
		}
	}
	f.addGraph(edges, 2*g.NumVertices())
	f.addChains(edges)
	return f
}

// outline returns the ring that the library draws around a path. Unlike rawOutline, it has mitres and the chords of
// arcs, because two nearly equal arcs cross at each chord.
func (s bufferStyle) outline(path []Vertex, distance float64) (ring []Vertex) {
	add := func(v Vertex, heading, distance float64) {
		sin, cos := math.Sincos(heading)
		ring = append(ring, Vertex{X: v.X - sin*distance, Y: v.Y + cos*distance})
	}
	line := Geometry{}.NewLine(slices.CompactFunc(slices.Clone(path), Vertex.At)...)
	edges := append(edgesOf(line), edgesOf(line.Reverse())...)
	headingOf := func(e edge) float64 { return math.Atan2(e.b.Y-e.a.Y, e.b.X-e.a.X) }
	heading := headingOf(edges[0])
	for i, e := range edges {
		add(e.a, heading, distance)
		add(e.b, heading, distance)
		next, turn := edges[(i+1)%len(edges)], math.Pi // A positive turn is clockwise.
		if !next.b.At(e.a) {
			turn = math.Remainder(heading-headingOf(next), 2*math.Pi)
		}
		chords := math.Round(turn / (math.Pi / 2) * float64(s.segments))
		if s.mitreLimit > 0 && chords > 0 && turn < math.Pi {
			add(e.b, heading-turn/2, distance*min(s.mitreLimit, 1/math.Cos(turn/2)))
			chords = 0
		}
		for k := 1.0; k < chords; k++ {
			add(e.b, heading-turn*k/chords, distance)
		}
		heading = math.Remainder(heading-turn, 2*math.Pi)
	}
	return append(ring, ring[0])
}
