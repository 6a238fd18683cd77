package planar

import (
	"cmp"
	"errors"
	"math"
	"math/big"
	"slices"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/types/limit"
)

// edge is a segment of a line or ring. Its ends are equal if it stands for a point.
type edge struct{ a, b Vertex }

func compareXY(a, b Vertex) int { return cmp.Or(cmp.Compare(a.X, b.X), cmp.Compare(a.Y, b.Y)) }
func compareYX(a, b Vertex) int { return cmp.Or(cmp.Compare(a.Y, b.Y), cmp.Compare(a.X, b.X)) }

// Between returns the distance between two vertices.
func Between(a, b Vertex) float64 {
	dx, dy := b.X-a.X, b.Y-a.Y
	square := dx*dx + dy*dy
	if square < 1e-290 || square > 1e290 {
		return math.Hypot(dx, dy)
	}
	return math.Sqrt(square)
}

// side returns 1 if v is to the left of the edge, -1 if it is to the right, and 0 if it is on its line. The result is
// exact for finite coordinates. The error bound is from Shewchuk, "Adaptive Precision Floating-Point Arithmetic"
// (1997).
func (e edge) side(v Vertex) int {
	left, right := (e.a.X-v.X)*(e.b.Y-v.Y), (e.a.Y-v.Y)*(e.b.X-v.X)
	if math.Abs(left-right) >= 4e-16*(math.Abs(left)+math.Abs(right)) ||
		!e.a.IsFinite() || !e.b.IsFinite() || !v.IsFinite() {
		return cmp.Compare(left, right)
	}
	if e.a.At(e.b) {
		return 0
	}
	product := func(a, b, c, d float64) *big.Float {
		const exact = 4400 // bits
		x := new(big.Float).SetPrec(exact).Sub(big.NewFloat(a), big.NewFloat(b))
		return x.Mul(x, new(big.Float).SetPrec(exact).Sub(big.NewFloat(c), big.NewFloat(d)))
	}
	return product(e.a.X, v.X, e.b.Y, v.Y).Cmp(product(e.a.Y, v.Y, e.b.X, v.X))
}

func (e edge) reverse() edge { return edge{e.b, e.a} }

func (e edge) box() rectangle {
	return rectangle{MinX: min(e.a.X, e.b.X), MinY: min(e.a.Y, e.b.Y), MaxX: max(e.a.X, e.b.X), MaxY: max(e.a.Y, e.b.Y)}
}

// has reports whether v lies exactly on the edge.
func (e edge) has(v Vertex) bool {
	b := e.box()
	return b.MinX <= v.X && v.X <= b.MaxX && b.MinY <= v.Y && v.Y <= b.MaxY && e.side(v) == 0
}

// crosses reports whether two edges meet in a single point that is an end of neither.
func (e edge) crosses(f edge) bool { return e.side(f.a)*e.side(f.b) < 0 && f.side(e.a)*f.side(e.b) < 0 }

// crossing returns the point of e at which f crosses it.
func (e edge) crossing(f edge) Vertex {
	dx, dy := f.b.X-f.a.X, f.b.Y-f.a.Y
	fraction := ((e.a.Y-f.a.Y)*dx - (e.a.X-f.a.X)*dy) / ((e.b.X-e.a.X)*dy - (e.b.Y-e.a.Y)*dx)
	if !(fraction > 0) { // Rounding can make the edges look parallel.
		return e.a
	}
	return e.a.Toward(e.b, min(fraction, 1))
}

// splits reports whether e meets f anywhere but at the ends of f.
func (e edge) splits(f edge) bool {
	inside := func(v Vertex) bool { return !v.At(f.a) && !v.At(f.b) && f.has(v) }
	return inside(e.a) || inside(e.b) || e.crosses(f)
}

// closest returns the point of the edge that is nearest to v.
func (e edge) closest(v Vertex) Vertex {
	dx, dy := e.b.X-e.a.X, e.b.Y-e.a.Y
	fraction := ((v.X-e.a.X)*dx + (v.Y-e.a.Y)*dy) / (dx*dx + dy*dy)
	if !(fraction > 0) {
		return e.a
	}
	if fraction >= 1 {
		return e.b
	}
	p, b := e.a.Toward(e.b, fraction), e.box()
	p.X, p.Y = max(b.MinX, min(p.X, b.MaxX)), max(b.MinY, min(p.Y, b.MaxY)) // Indexes rely on this despite rounding.
	if e.has(v) {
		p.X, p.Y = v.X, v.Y
	}
	return p
}

// Pair is a point on each of two geometries, with their distance.
type Pair struct {
	From, To Vertex
	Distance float64
	edge     edge // To lies on it.
}

func farApart() Pair { return Pair{Distance: math.Inf(1)} }

// consider replaces the pair with the nearest points of two edges, if those are nearer.
func (p *Pair) consider(e, f edge) {
	try := func(from, to Vertex) {
		d := Between(from, to)
		if d < p.Distance {
			*p = Pair{from, to, d, f}
		}
	}
	switch {
	case e.a.At(e.b):
		try(e.a, f.closest(e.a))
	case f.a.At(f.b):
		try(e.closest(f.a), f.a)
	case e.crosses(f):
		try(e.crossing(f), e.crossing(f))
	default:
		try(e.a, f.closest(e.a))
		try(e.b, f.closest(e.b))
		try(e.closest(f.a), f.a)
		try(e.closest(f.b), f.b)
	}
}

func edgesOf(g Geometry) []edge {
	edges := make([]edge, 0, g.NumVertices())
	for path := range g.Paths() {
		for i := range max(len(path)-1, 1) {
			edges = append(edges, edge{path[i], path[min(i+1, len(path)-1)]})
		}
	}
	return edges
}

// edgeIndex finds the edges of a geometry by their boxes.
type edgeIndex struct {
	edges []edge
	tree  *boxTree
}

func indexEdges(g Geometry) *edgeIndex { return indexOf(edgesOf(g)) }

func indexOf(edges []edge) *edgeIndex { return &edgeIndex{edges, treeOf(edges, edge.box)} }

// errFound ends a search.
var errFound = errors.New("found")

func boxOf(g Geometry) rectangle {
	b := g.Bounds()
	return edge{b.Min, b.Max}.box()
}

// nearest returns the nearest points of e and the indexed edges, or best if that is at least as near.
func (x *edgeIndex) nearest(e edge, best Pair) Pair {
	from := e.box()
	x.tree.searchNear(from, func(i int) bool {
		to := x.edges[i].box()
		gap := Vertex{X: max(from.MinX-to.MaxX, to.MinX-from.MaxX, 0), Y: max(from.MinY-to.MaxY, to.MinY-from.MaxY, 0)}
		if Between(Vertex{}, gap) >= best.Distance {
			return false
		}
		best.consider(e, x.edges[i])
		return true
	})
	return best
}

// eachPair calls visit with the positions of each two edges whose boxes overlap.
func (x *edgeIndex) eachPair(l limit.Limiter, visit func(i, j int) error) (err error) {
	for i := 0; i < len(x.edges) && err == nil; i++ {
		x.tree.search(x.edges[i].box(), func(j int) bool {
			if j > i {
				err = visit(i, j)
			}
			return err == nil
		})
		err = cmp.Or(l.Interrupted(), err)
	}
	return err
}

// common returns the ends of two edges that lie on both. There are several only if the edges overlap.
func (e edge) common(f edge) []Vertex {
	ends := slices.DeleteFunc([]Vertex{e.a, e.b, f.a, f.b}, func(v Vertex) bool { return !e.has(v) || !f.has(v) })
	return slices.CompactFunc(ends, Vertex.At)
}

// edgesIn returns the edges of g whose boxes overlap a window.
func edgesIn(g Geometry, w spatial.Box) (edges []edge) {
	for path := range g.Paths() {
		for i := range max(len(path)-1, 1) {
			a, b := &path[i], &path[min(i+1, len(path)-1)]
			if sidesBeyond(&w, a)&sidesBeyond(&w, b) == 0 {
				edges = append(edges, edge{*a, *b})
			}
		}
	}
	return edges
}

// sidesBeyond has a bit for each side of a box beyond which v lies.
func sidesBeyond(b *spatial.Box, v *Vertex) (sides int) {
	for i, beyond := range [...]bool{v.X < b.Min.X, v.X > b.Max.X, v.Y < b.Min.Y, v.Y > b.Max.Y} {
		if beyond {
			sides |= 1 << i
		}
	}
	return sides
}
