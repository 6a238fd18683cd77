package planar

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/types/limit"
)

// linework returns the lines and rings of g that have a length, as a MultiLineString.
func linework(g Geometry) Geometry {
	lines := g.New(spatial.MultiLineString)
	for path := range g.Paths() {
		path = slices.CompactFunc(slices.Clone(path), Vertex.At)
		if len(path) > 1 {
			lines.Parts = append(lines.Parts, g.NewLine(path...))
		}
	}
	return lines
}

// Boundary returns the rings of polygons, or the ends at which an odd number of lines meet.
func Boundary(g Geometry) Geometry {
	var parts []Geometry
	switch g.Kind.Single() {
	case spatial.Point:
		return g.New(g.Kind)
	case spatial.LineString:
		ends, lines := map[Vertex]int{}, g.Elements(spatial.LineString)
		for _, line := range lines {
			ends[line.Vertices[0]]++
			ends[line.Last()]++
		}
		for _, line := range lines {
			for _, v := range []Vertex{line.Vertices[0], line.Last()} {
				if ends[v]%2 == 1 {
					parts, ends[v] = append(parts, g.NewPoint(v)), 0
				}
			}
		}
		return g.New(spatial.MultiPoint, parts...)
	case spatial.Polygon:
		return Homogenize(g.New(spatial.MultiLineString, linesOf(g)...))
	}
	return Homogenize(g.MapParts(Boundary))
}

func linesOf(g Geometry) (lines []Geometry) {
	for path := range g.Paths() {
		lines = append(lines, g.NewLine(path...))
	}
	return lines
}

// Homogenize returns the simplest geometry with the elements of g, grouped by their kinds.
func Homogenize(g Geometry) Geometry {
	var groups []Geometry
	for kind := spatial.Point; kind <= spatial.Polygon; kind++ {
		elements := g.Elements(kind)
		if len(elements) > 0 {
			groups = append(groups, g.NewSimplest(elements...))
		}
	}
	if len(groups) == 0 {
		return g.New(g.Kind)
	}
	return g.NewSimplest(groups...)
}

// A network has lines that are connected where their ends coincide. Arc 2n is line n, and arc 2n+1 is its reverse.
type network struct {
	arcs [][]Vertex
	// leaving has the arcs that begin at each node, in counterclockwise order from the east.
	leaving map[Vertex][]int
	// places has the position of each arc among those that leave its node.
	places []int
}

func networkOf(lines []Geometry) *network {
	n := &network{leaving: map[Vertex][]int{}, places: make([]int, 2*len(lines))}
	for _, line := range lines {
		for _, arc := range [][]Vertex{line.Vertices, line.Reverse().Vertices} {
			n.leaving[arc[0].Flat()], n.arcs = append(n.leaving[arc[0].Flat()], len(n.arcs)), append(n.arcs, arc)
		}
	}
	for node, arcs := range n.leaving {
		slices.SortStableFunc(arcs, func(i, j int) int {
			p, q := n.arcs[i][1], n.arcs[j][1]
			return cmp.Or(compareYX(q, node)-compareYX(p, node), -edge{node, p}.side(q))
		})
		for place, arc := range arcs {
			n.places[arc] = place
		}
	}
	return n
}

// following returns the arcs that begin where an arc ends, and the position of its reverse among them.
func (n *network) following(arc int) (arcs []int, back int) {
	arcs = n.leaving[n.arcs[arc^1][0].Flat()]
	return arcs, n.places[arc^1]
}

// MergeLines joins lines at the nodes where exactly two end. If directed is set, it reverses none of them.
func MergeLines(g Geometry, directed bool) (Geometry, error) {
	if err := CheckCoordinates(g); err != nil || g.IsEmpty() {
		return g, err
	}
	n := networkOf(linework(g).Parts)
	passes := func(arcs []int) bool { return len(arcs) == 2 && (!directed || arcs[0]%2 != arcs[1]%2) }
	used := make([]bool, len(n.arcs)/2)
	var merged []Geometry
	follow := func(arc int) {
		line, votes := g.NewLine(n.arcs[arc][0]), 0
		for !used[arc/2] {
			line.Vertices, votes, used[arc/2] = append(line.Vertices, n.arcs[arc][1:]...), votes+arc%2*2-1, true
			arcs, back := n.following(arc)
			if passes(arcs) {
				arc = arcs[1-back]
			}
		}
		if votes > 0 { // The result has the direction of most of its lines.
			line = line.Reverse()
		}
		merged = append(merged, line)
	}
	nodes := slices.SortedFunc(maps.Keys(n.leaving), compareXY)
	for _, cycles := range []bool{false, true} {
		for _, node := range nodes {
			for _, arc := range n.leaving[node] {
				if !used[arc/2] && passes(n.leaving[node]) == cycles {
					follow(arc)
				}
			}
		}
	}
	g.Layout &= spatial.XYZ
	return g.NewSimplest(merged...), nil
}

// rings walks around each face with the face on the right. It cuts a walk into rings wherever it returns to a vertex,
// which also removes the lines that lead nowhere.
func (n *network) rings() (rings [][]Vertex) {
	used := make([]bool, len(n.arcs))
	for arc := range n.arcs {
		walk := []Vertex{n.arcs[arc][0]}
		visited := map[Vertex]int{walk[0].Flat(): 0}
		for !used[arc] {
			for _, v := range n.arcs[arc][1:] {
				at, seen := visited[v.Flat()]
				if !seen || at >= len(walk) || !walk[at].At(v) {
					visited[v.Flat()], walk = len(walk), append(walk, v)
					continue
				}
				if len(walk)-at > 2 {
					rings = append(rings, append(slices.Clone(walk[at:]), walk[at]))
				}
				walk = walk[:at+1]
			}
			arcs, back := n.following(arc)
			used[arc] = true
			arc = arcs[(back+1)%len(arcs)]
		}
	}
	return rings
}

// Polygonize returns the faces that the lines of g enclose. The lines must meet only at their ends.
func Polygonize(l limit.Limiter, g Geometry) (faces []Geometry, _ error) {
	if err := CheckCoordinates(g); err != nil {
		return nil, err
	}
	var holes []Geometry
	var shells []*Operand
	var areas []float64
	for _, ring := range networkOf(linework(g).Parts).rings() {
		line, area := g.NewLine(ring...), ClockwiseArea(ring)
		face := g.New(spatial.Polygon, line)
		defect, err := Validate(l, face)
		switch {
		case err != nil:
			return nil, err
		case defect != nil:
		case isCounterclockwise(ring):
			holes = append(holes, line)
		default:
			faces, shells, areas = append(faces, face), append(shells, NewOperand(face)), append(areas, area)
		}
	}
	tree := treeOf(faces, boxOf)
	for _, hole := range holes {
		owner, least, bounds := -1, math.Inf(1), hole.Bounds()
		tree.search(boxOf(hole), func(i int) bool {
			// A hole touches its shell in at most one vertex.
			if areas[i] < least && shells[i].bounds.Contains(bounds) &&
				max(shells[i].locate(hole.Vertices[0]), shells[i].locate(hole.Vertices[1])) == interior {
				owner, least = i, areas[i]
			}
			return l.Interrupted() == nil
		})
		if owner >= 0 {
			faces[owner].Parts = append(faces[owner].Parts, hole)
		}
	}
	return faces, l.Interrupted()
}

// alternateFaces returns the union of the faces of g that are an odd number of steps from the outside. Each crossing of
// a line is a step if everyLine is set, and otherwise only entering a hole is.
func alternateFaces(l limit.Limiter, g Geometry, everyLine bool) (Geometry, error) {
	faces, err := Polygonize(l, g)
	if err != nil {
		return g, err
	}
	rightOf := map[edge]int{} // Faces are numbered from 1, so the outside is 0.
	for i, face := range faces {
		for _, e := range edgesOf(face.Map(Vertex.Flat)) {
			rightOf[e] = i + 1
		}
	}
	type neighbor struct {
		face int
		step bool
	}
	neighbors := make([][]neighbor, len(faces)+1)
	for i, face := range faces {
		for ring, line := range face.Map(Vertex.Flat).Parts {
			for _, e := range edgesOf(line) {
				other := rightOf[e.reverse()]
				neighbors[i+1] = append(neighbors[i+1], neighbor{other, everyLine || ring > 0})
				if other == 0 {
					neighbors[0] = append(neighbors[0], neighbor{i + 1, true})
				}
			}
		}
	}
	filled, area := map[int]bool{0: false}, g.New(spatial.MultiPolygon)
	for queue := []int{0}; len(queue) > 0; queue = queue[1:] {
		for _, n := range neighbors[queue[0]] {
			if _, seen := filled[n.face]; !seen {
				filled[n.face], queue = filled[queue[0]] != n.step, append(queue, n.face)
			}
		}
		if filled[queue[0]] {
			area.Parts = append(area.Parts, faces[queue[0]-1])
		}
	}
	return UnaryUnion(l, area)
}

// BuildArea returns the area that the lines of g enclose, with inner rings as holes.
func BuildArea(l limit.Limiter, g Geometry) (Geometry, error) { return alternateFaces(l, g, false) }

// Split returns a collection of the pieces into which a blade cuts the lines and polygons of g.
func Split(l limit.Limiter, g, blade Geometry) (Geometry, error) {
	if err := CheckCoordinates(g); err != nil {
		return g, err
	}
	if err := CheckCoordinates(blade); err != nil {
		return g, err
	}
	result, bytes := g.New(spatial.Collection), int64(0)
	for _, element := range g.Elements(spatial.AnyKind) {
		var pieces Geometry
		var err error
		switch {
		case element.Kind == spatial.LineString && pathLength(element.Vertices) == 0:
			pieces = element
		case element.Kind == spatial.LineString && blade.Kind.Single() == spatial.Point:
			pieces, err = splitAtPoints(l, element, indexEdges(blade))
		case element.Kind == spatial.LineString && blade.Kind != spatial.Collection:
			pieces, err = splitLine(l, element, linework(blade))
		case element.Kind == spatial.Polygon && blade.Kind.Single() == spatial.LineString:
			pieces, err = splitPolygon(l, element, blade)
		default:
			err = spatial.Invalid("Splitting a %s by a %s is unsupported", element.Kind, blade.Kind)
		}
		bytes += int64(pieces.NumVertices()) * spatial.VertexBytes
		if err != nil {
			return g, err
		}
		if err := l.Interrupted(); err != nil {
			return g, err
		}
		if err := l.Reserve(bytes); err != nil {
			return g, err
		}
		result.Parts = append(result.Parts, pieces.Elements(element.Kind)...)
	}
	if blade.Dimension() > 0 {
		result.Layout &= spatial.XYZ
	}
	return result, nil
}

func splitAtPoints(l limit.Limiter, line Geometry, points *edgeIndex) (Geometry, error) {
	pieces, piece := line.New(spatial.MultiLineString), []Vertex{line.Vertices[0]}
	for _, e := range edgesOf(line) {
		var cuts []Vertex
		points.tree.search(e.box(), func(i int) bool {
			v := e.closest(points.edges[i].a)
			if v.At(points.edges[i].a) && !v.At(e.b) {
				cuts = append(cuts, v)
			}
			return true
		})
		bytes := int64(len(pieces.Parts)+len(cuts)) * 2 * spatial.VertexBytes
		if err := l.Interrupted(); err != nil {
			return line, err
		}
		if err := l.Reserve(bytes); err != nil {
			return line, err
		}
		slices.SortFunc(cuts, func(a, b Vertex) int { return cmp.Compare(Between(e.a, a), Between(e.a, b)) })
		for _, v := range cuts {
			pieces.Parts, piece = append(pieces.Parts, line.NewLine(append(piece, v)...)), []Vertex{v}
		}
		piece = append(piece, e.b)
	}
	pieces.Parts = append(pieces.Parts, line.NewLine(piece...))
	return linework(pieces), nil
}

func splitLine(l limit.Limiter, line, blade Geometry) (Geometry, error) {
	matrix, err := Relate(l, line, blade)
	if err != nil || matrix[0] == '1' {
		return line, cmp.Or[error](err, spatial.Invalid("Splitter line has linear intersection with input"))
	}
	return Difference.Of(l, line, blade)
}

func splitPolygon(l limit.Limiter, polygon, blade Geometry) (Geometry, error) {
	lines, err := Union.Of(l, linework(polygon), blade)
	if err != nil {
		return polygon, err
	}
	return facesIn(l, polygon, lines)
}

// validArea returns the area that lies in a shell of g but in none of its holes, however the rings cross or coincide.
func validArea(l limit.Limiter, g Geometry) (Geometry, error) {
	defect, err := Validate(l, g)
	if defect == nil {
		return g, err
	}
	g = g.MapPaths(func(ring []Vertex) []Vertex { return append(ring, ring[0]) })
	lines, err := UnaryUnion(l, linework(g))
	if err == nil {
		g, err = facesIn(l, g, lines)
	}
	if err != nil || g.IsEmpty() {
		return g.New(spatial.Polygon), err
	}
	return UnaryUnion(l, g)
}

// withValidAreas applies validArea to the polygons of g.
func withValidAreas(l limit.Limiter, g Geometry) (Geometry, error) {
	switch g.Kind.Single() {
	case spatial.Polygon:
		return validArea(l, g)
	case spatial.Collection:
		return mapMembers(g, func(p Geometry) (Geometry, error) { return withValidAreas(l, p) })
	}
	return g, nil
}

// mapMembers is like MapParts for a function that can fail. It returns the first error.
func mapMembers(g Geometry, f func(Geometry) (Geometry, error)) (_ Geometry, err error) {
	g = g.MapParts(func(p Geometry) Geometry {
		if err == nil {
			p, err = f(p)
		}
		return p
	})
	return g, err
}

// facesIn returns those faces of some lines that lie in an area. The lines must include its rings.
func facesIn(l limit.Limiter, polygon, lines Geometry) (Geometry, error) {
	faces, err := Polygonize(l, lines)
	whole := NewOperand(polygon)
	faces = slices.DeleteFunc(faces, func(face Geometry) bool {
		p, failed := PointOnSurface(face)
		err = cmp.Or(err, failed, l.Interrupted())
		return err != nil || whole.locate(p.Vertices[0]) != interior
	})
	return polygon.NewCollection(faces...), err
}
