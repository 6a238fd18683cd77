package planar

import (
	"errors"
	"slices"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Defect says why a geometry is not valid, in the words of JTS.
type Defect struct {
	Reason   string
	Location Vertex
}

func (d *Defect) Error() string { return d.Reason }

// Validate returns a reason why g is not valid by the rules of OGC, or nil.
func Validate(l limit.Limiter, g Geometry) (defect *Defect, err error) {
	if g.Kind == spatial.Collection {
		for i := 0; i < len(g.Parts) && defect == nil && err == nil; i++ {
			defect, err = Validate(l, g.Parts[i])
		}
		return defect, err
	}
	defect = pathDefect(g)
	if defect != nil || g.Dimension() < 2 || g.IsEmpty() {
		return defect, nil
	}
	err = checkRings(l, g)
	if errors.As(err, &defect) {
		return defect, nil
	}
	return nil, err
}

func pathDefect(g Geometry) *Defect {
	for path := range g.Paths() {
		bad := slices.IndexFunc(path, func(v Vertex) bool { return !v.IsFinite() })
		switch {
		case bad >= 0:
			return &Defect{"Invalid Coordinate", path[bad]}
		case g.Dimension() == 2 && !path[0].At(path[len(path)-1]):
			return &Defect{"Ring is not closed", path[0]}
		case len(slices.CompactFunc(slices.Clone(path), Vertex.At)) < 2*g.Dimension():
			return &Defect{"Too few points in geometry component", path[0]}
		}
	}
	return nil
}

// MakeValid returns a valid geometry that has all the vertices of g, except those that are not finite. The area follows
// the even-odd rule, and the parts that collapse become lines or points.
func MakeValid(l limit.Limiter, g Geometry) (_ Geometry, err error) {
	if g.Kind == spatial.Collection {
		return mapMembers(g, func(p Geometry) (Geometry, error) { return MakeValid(l, p) })
	}
	defect, err := Validate(l, g)
	if defect == nil {
		return g, err
	}
	isArea, points := g.Dimension() == 2, g.New(spatial.MultiPoint)
	lines := linework(g.MapPaths(func(path []Vertex) []Vertex {
		path = slices.DeleteFunc(path, func(v Vertex) bool { return !v.IsFinite() })
		if len(path) > 0 && pathLength(path) == 0 {
			points.Parts = append(points.Parts, g.NewPoint(path[0]))
		} else if len(path) > 0 && isArea {
			path = append(path, path[0])
		}
		return path
	}))
	area := g.New(spatial.Polygon)
	if isArea {
		area, lines, err = fill(l, lines)
		g.Layout &= spatial.XYZ
	}
	parts := slices.DeleteFunc([]Geometry{area, Homogenize(lines), Homogenize(points)}, Geometry.IsEmpty)
	switch {
	case len(parts) == 0:
		return g.New(g.Kind), err
	case g.Kind.IsCollection() && !parts[0].Kind.IsCollection():
		return g.NewCollection(parts...), err
	}
	return g.NewSimplest(parts...), err
}

// fill returns the area within rings that may cross, and the parts of them that do not bound it.
func fill(l limit.Limiter, rings Geometry) (area, rest Geometry, err error) {
	rest, err = UnaryUnion(l, rings)
	if err == nil {
		area, err = alternateFaces(l, rest, true)
	}
	if err == nil {
		rest, err = Difference.Of(l, rest, linework(area))
	}
	return area, rest, err
}

// ReducePrecision is like SnapToGrid, but its polygons are valid. Parts that collapse are dropped.
func ReducePrecision(l limit.Limiter, g Geometry, snap func(Geometry) Geometry) (Geometry, error) {
	// A repair adds vertices where edges cross. Moving those to the grid seldom makes other edges cross.
	const mostRepairs = 32
	for range mostRepairs {
		g = snap(g)
		defect, err := Validate(l, g)
		if defect == nil {
			return g, err
		}
		g, err = withValidAreas(l, g)
		if err != nil {
			return g, err
		}
	}
	return g, spatial.Invalid("the geometry has no valid form on this grid").WithHint("Simplify it first.")
}

// IsSimple reports whether g neither crosses nor touches itself, except at the ends of open lines.
func IsSimple(l limit.Limiter, g Geometry) (simple bool, err error) {
	if err := CheckCoordinates(g); err != nil {
		return false, err
	}
	switch g.Kind.Single() {
	case spatial.Point:
		return RemoveRepeated(g, 0).NumVertices() == g.NumVertices(), nil
	case spatial.LineString:
		return areSimple(l, linework(g))
	}
	for _, p := range g.Parts {
		simple, err = IsSimple(l, p)
		if !simple {
			return false, err
		}
	}
	return true, nil
}

func areSimple(l limit.Limiter, lines Geometry) (bool, error) {
	var owners []*Geometry // of each edge
	for i, line := range lines.Parts {
		owners = append(owners, slices.Repeat([]*Geometry{&lines.Parts[i]}, len(line.Vertices)-1)...)
	}
	endsAt := func(line *Geometry, v Vertex) bool { return line.Vertices[0].At(v) != line.Last().At(v) }
	areAdjacent := func(line *Geometry, i, j int) bool {
		return j == i+1 || (line.IsClosed() && j == i+len(line.Vertices)-2)
	}
	x := indexEdges(lines)
	err := x.eachPair(l, func(i, j int) error {
		switch a, b, common := owners[i], owners[j], x.edges[i].common(x.edges[j]); {
		case len(common) > 1 || x.edges[i].crosses(x.edges[j]):
		case len(common) == 0, a == b && areAdjacent(a, i, j),
			a != b && endsAt(a, common[0]) && endsAt(b, common[0]):
			return nil
		}
		return errFound
	})
	if errors.Is(err, errFound) {
		return false, nil
	}
	return err == nil, err
}
