package planar

import (
	"cmp"
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Clip returns the part of g within a box, without the pieces of a lower dimension where g only touches it.
// It repairs a geometry that the library cannot intersect.
func Clip(l limit.Limiter, g Geometry, b spatial.Box) (Geometry, error) {
	switch bounds := g.Bounds(); {
	case b.Contains(bounds):
		return g, nil
	case !b.Overlaps(bounds):
		return g.New(g.Kind), nil
	case g.Kind.Single() == spatial.LineString:
		return clipLines(g, b), CheckCoordinates(g)
	case g.Kind == spatial.Collection, g.Kind == spatial.MultiPoint:
		g, err := mapMembers(g, func(p Geometry) (Geometry, error) { return Clip(l, p, b) })
		return g.NewSimplest(g.Elements(spatial.AnyKind)...), err
	}
	// An edge can skip a vertex that lies beyond the same side of the box as both of its neighbors.
	g, err := withValidAreas(l, thin(g, func(path []Vertex, _ int, _ bool) []Vertex {
		kept := []Vertex{path[0]}
		for i := 1; i < len(path); i++ {
			if i == len(path)-1 ||
				sidesBeyond(&b, &kept[len(kept)-1])&sidesBeyond(&b, &path[i])&sidesBeyond(&b, &path[i+1]) == 0 {
				kept = append(kept, path[i])
			}
		}
		return kept
	}))
	if err != nil {
		return g, err
	}
	g, err = Intersection.Of(l, g, g.Flat().NewRectangle(b))
	if polygons := g.Elements(spatial.Polygon); len(polygons) > 0 {
		return g.NewSimplest(polygons...), err
	}
	return g.New(spatial.Polygon), err
}

// clipLines clips each edge by itself (Liang and Barsky, 1984). An overlay would merge the edges that coincide.
func clipLines(g Geometry, b spatial.Box) Geometry {
	var pieces []Geometry
	for path := range linework(g).Paths() {
		continues := false
		for _, e := range edgesOf(g.NewLine(path...)) {
			from, to := 0.0, 1.0
			for _, axis := range [...][4]float64{{e.a.X, e.b.X, b.Min.X, b.Max.X}, {e.a.Y, e.b.Y, b.Min.Y, b.Max.Y}} {
				start, step := axis[0], axis[1]-axis[0]
				if step != 0 {
					low, high := (axis[2]-start)/step, (axis[3]-start)/step
					from, to = max(from, min(low, high)), min(to, max(low, high))
				}
			}
			at := func(fraction float64) Vertex {
				v := e.a.Toward(e.b, fraction)
				v.X, v.Y = max(b.Min.X, min(v.X, b.Max.X)), max(b.Min.Y, min(v.Y, b.Max.Y))
				return v
			}
			inside := from < to && sidesBeyond(&b, &e.a)&sidesBeyond(&b, &e.b) == 0
			if inside && !continues {
				pieces = append(pieces, g.NewLine(at(from)))
			}
			if inside {
				last := &pieces[len(pieces)-1]
				last.Vertices = append(last.Vertices, at(to))
			}
			continues = inside && to == 1
		}
	}
	return g.NewSimplest(pieces...)
}

// Subdivide cuts g into pieces of at most the given number of vertices, which must be 5 or more.
func Subdivide(l limit.Limiter, g Geometry, most int) (pieces []Geometry, _ error) {
	size := int64(0)
	for pending := []Geometry{g}; len(pending) > 0; {
		piece := pending[len(pending)-1]
		pending, size = pending[:len(pending)-1], size+4*spatial.VertexBytes
		if err := l.Interrupted(); err != nil {
			return nil, err
		}
		if err := l.Reserve(size); err != nil {
			return nil, err
		}
		parts := slices.Clone(piece.Parts)
		switch {
		case piece.IsEmpty() || piece.Dimension() < g.Dimension():
			continue
		case piece.Kind > spatial.MultiPoint:
		case piece.NumVertices() <= most:
			pieces = append(pieces, piece)
			continue
		default:
			var err error
			parts, err = halve(l, piece)
			if err != nil {
				return nil, err
			}
		}
		slices.Reverse(parts)
		pending = append(pending, parts...)
	}
	return pieces, nil
}

// halve cuts a list of points or a line in the middle. It cuts a polygon across its longer side, through the vertex
// that is nearest to the middle, so that the cuts end with trapezoids at the latest.
func halve(l limit.Limiter, g Geometry) (halves []Geometry, err error) {
	if g.Kind != spatial.Polygon {
		return bisect(g), nil
	}
	b := g.Bounds()
	wide := b.Max.X-b.Min.X >= b.Max.Y-b.Min.Y
	along := func(v *Vertex) *float64 {
		if wide {
			return &v.X
		}
		return &v.Y
	}
	for range 2 {
		low, high, cut := *along(&b.Min), *along(&b.Max), math.Inf(1)
		for _, v := range g.AllVertices() {
			at := *along(&v)
			if low < at && at < high && math.Abs(2*at-low-high) < math.Abs(2*cut-low-high) {
				cut = at
			}
		}
		if cut > high {
			wide = !wide
			continue
		}
		boxes := slices.Repeat([]spatial.Box{b.Expand(Vertex{X: b.Max.X - b.Min.X, Y: b.Max.Y - b.Min.Y})}, 2)
		*along(&boxes[0].Max), *along(&boxes[1].Min) = cut, cut
		for _, box := range boxes {
			half, failed := Intersection.Of(l, g, g.Flat().NewRectangle(box))
			halves, err = append(halves, half), cmp.Or(err, failed)
		}
		return halves, err
	}
	hull, err := ConvexHull(l, g) // All vertices are corners of the box.
	return []Geometry{hull}, err
}
