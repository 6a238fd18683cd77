package planar

import (
	"cmp"
	"math"
	"math/rand/v2"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Metric returns the length of an edge. Between is the metric of the plane.
type Metric func(a, b Vertex) float64

// Length returns the total length of the lines in g, if kind is LineString, or of the rings, if it is Polygon.
func (m Metric) Length(g Geometry, kind spatial.Kind) (total float64) {
	for _, element := range g.Elements(kind) {
		for path := range element.Paths() {
			total += m.pathLength(path)
		}
	}
	return total
}

func (m Metric) pathLength(path []Vertex) (length float64) {
	for i := 1; i < len(path); i++ {
		length += m(path[i-1], path[i])
	}
	return length
}

func pathLength(path []Vertex) float64 { return Metric(Between).pathLength(path) }

// ClockwiseArea returns the area of a ring, which is negative if the ring is counterclockwise.
func ClockwiseArea(ring []Vertex) (area float64) {
	for i := 1; i < len(ring)-1; i++ {
		area += (ring[i].X - ring[0].X) * (ring[i-1].Y - ring[i+1].Y)
	}
	return area / 2
}

// Area returns the area of the polygons in g. ringArea returns that of one ring, with either sign.
func Area(g Geometry, ringArea func([]Vertex) float64) (total float64) {
	for _, polygon := range g.Elements(spatial.Polygon) {
		area := math.Abs(ringArea(polygon.Parts[0].Vertices))
		for _, hole := range polygon.Parts[1:] {
			area -= math.Abs(ringArea(hole.Vertices))
		}
		total += area
	}
	return total
}

// Centroid returns the center of mass of the parts of g that have the highest dimension. A polygon without area counts
// as a line, and a line without length as a point; the library has no result for these.
func Centroid(g Geometry) Geometry {
	var sums [3]struct{ x, y, weight float64 }
	add := func(weight float64, corners ...Vertex) {
		sum, x, y := &sums[len(corners)-1], 0.0, 0.0
		for _, v := range corners {
			x, y = x+v.X, y+v.Y
		}
		sum.x, sum.y, sum.weight = sum.x+weight*x, sum.y+weight*y, sum.weight+weight
	}
	for _, element := range Orient(g, false).Elements(spatial.AnyKind) {
		edges := edgesOf(element)
		base := edges[0].a
		add(1, base)
		for _, e := range edges {
			add(Between(e.a, e.b), e.a, e.b)
			if element.Kind == spatial.Polygon {
				add((e.a.X-base.X)*(e.b.Y-base.Y)-(e.b.X-base.X)*(e.a.Y-base.Y), base, e.a, e.b)
			}
		}
	}
	for corners := 3; corners > 0; corners-- {
		s, n := sums[corners-1], float64(corners)
		if s.weight != 0 {
			return g.Flat().NewPoint(Vertex{X: s.x / n / s.weight, Y: s.y / n / s.weight})
		}
	}
	return g.New(spatial.Point)
}

// Farthest returns the vertices of two geometries that are farthest apart. Neither may be empty.
func Farthest(l limit.Limiter, a, b Geometry) (Pair, error) {
	best, others := Pair{Distance: -1}, b.AllVertices()
	for _, v := range a.AllVertices() {
		for _, w := range others {
			d := Between(v, w)
			if d > best.Distance {
				best = Pair{From: v, To: w, Distance: d}
			}
		}
		if err := l.Interrupted(); err != nil {
			return best, err
		}
	}
	return best, nil
}

// Hausdorff returns the greatest distance from a vertex of either geometry to the edges of the other.
func Hausdorff(l limit.Limiter, a, b Geometry) (distance float64, _ error) {
	for range 2 {
		index := indexEdges(b)
		for _, v := range a.AllVertices() {
			distance = max(distance, index.nearest(edge{v, v}, farApart()).Distance)
			if err := l.Interrupted(); err != nil {
				return 0, err
			}
		}
		a, b = b, a
	}
	return distance, nil
}

// Frechet returns the discrete Fréchet distance (Eiter and Mannila, 1994) of two geometries that are not empty.
func Frechet(l limit.Limiter, a, b Geometry) (float64, error) {
	others := b.AllVertices()
	row := make([]float64, len(others)+1)
	for j := range others {
		row[j+1] = math.Inf(1)
	}
	for _, v := range a.AllVertices() {
		diagonal := row[0]
		row[0] = math.Inf(1)
		for j, w := range others {
			diagonal, row[j+1] = row[j+1], max(Between(v, w), min(diagonal, row[j], row[j+1]))
		}
		if err := l.Interrupted(); err != nil {
			return 0, err
		}
	}
	return row[len(others)], nil
}

// BoundingCircle returns the smallest circle around g (Welzl, 1991).
func BoundingCircle(l limit.Limiter, g Geometry) (center Vertex, radius float64, _ error) {
	hull, err := ConvexHull(l, g.Flat())
	all := hull.AllVertices()
	rand.New(rand.NewPCG(1, 1)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	outside := func(v Vertex) bool { return Between(center, v) > radius*(1+1e-14) }
	for i, p := range all {
		if i > 0 && !outside(p) {
			continue
		}
		center, radius = p, 0
		for j, q := range all[:i] {
			if !outside(q) || l.Interrupted() != nil {
				continue
			}
			center = p.Toward(q, 0.5)
			radius = max(Between(center, p), Between(center, q))
			for _, r := range all[:j] {
				if outside(r) {
					center = circumcenter(p, q, r)
					radius = max(Between(center, p), Between(center, q), Between(center, r))
				}
			}
		}
	}
	return center, radius, cmp.Or(err, l.Interrupted())
}

func circumcenter(p, q, r Vertex) Vertex {
	qx, qy, rx, ry := q.X-p.X, q.Y-p.Y, r.X-p.X, r.Y-p.Y
	qq, rr, d := qx*qx+qy*qy, rx*rx+ry*ry, 2*(qx*ry-qy*rx)
	return Vertex{X: p.X + (ry*qq-qy*rr)/d, Y: p.Y + (qx*rr-rx*qq)/d}
}

// Clusters numbers the clusters that DBSCAN (Ester and others, 1996) finds among the geometries, from 0. A geometry
// with at least least neighbors within the distance, including itself, joins them to its cluster. Noise gets -1.
func Clusters(l limit.Limiter, all []Geometry, distance float64, least int) (numbers []int, err error) {
	var operands []*Operand
	var positions []int
	for i, g := range all {
		numbers = append(numbers, -1)
		if err == nil {
			err = CheckCoordinates(g)
		}
		if !g.IsEmpty() && err == nil {
			operands, positions = append(operands, NewOperand(g)), append(positions, i)
		}
	}
	tree := treeOf(operands, func(o *Operand) rectangle { return boxOf(o.Geometry) })
	// recruits returns the neighbors that have no cluster, or nothing if there are too few neighbors.
	recruits := func(o *Operand) (found []int) {
		window, count := o.bounds.Expand(Vertex{X: distance, Y: distance}).Rounded(), 0
		tree.search(edge{window.Min, window.Max}.box(), func(i int) bool {
			free, near := numbers[positions[i]] < 0, farApart()
			if free || count < least {
				near, err = Nearest(l, o, operands[i], distance)
			}
			if near.Distance <= distance {
				count++
				if free {
					found = append(found, i)
				}
			}
			return err == nil
		})
		if count < least {
			return nil
		}
		return found
	}
	next := 0
	for first, position := range positions {
		if numbers[position] >= 0 {
			continue
		}
		for queue := []int{first}; len(queue) > 0 && err == nil; queue = queue[1:] {
			for _, i := range recruits(operands[queue[0]]) {
				numbers[positions[i]], queue = next, append(queue, i)
			}
			err = cmp.Or(err, l.Interrupted())
		}
		next = max(next, numbers[position]+1)
	}
	return numbers, err
}
