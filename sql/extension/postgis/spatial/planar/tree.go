package planar

import (
	"cmp"
	"container/heap"
	"math"
	"slices"
)

// A rectangle is the box around an edge or a geometry in the plane.
type rectangle struct{ MinX, MinY, MaxX, MaxY float64 }

func (r rectangle) overlaps(s rectangle) bool {
	return r.MinX <= s.MaxX && s.MinX <= r.MaxX && r.MinY <= s.MaxY && s.MinY <= r.MaxY
}

// greater is like max, but returns b if either is NaN.
func greater(a, b float64) float64 {
	if a > b {
		return a
	}
	return b
}

var noRectangle = rectangle{math.Inf(1), math.Inf(1), math.Inf(-1), math.Inf(-1)}

func (r *rectangle) include(s rectangle) {
	r.MinX, r.MinY = -greater(-r.MinX, -s.MinX), -greater(-r.MinY, -s.MinY)
	r.MaxX, r.MaxY = greater(r.MaxX, s.MaxX), greater(r.MaxY, s.MaxY)
}

// A boxTree finds items by their boxes. It is an R-tree with up to four children in a node, and one item in a leaf.
//
// The order of a search decides ties, such as which of two equally near points is the closest, and indexes store those
// results. It must therefore remain that of the library's R-tree, which Cairn 0.1.0 used. That tree itself takes
// quadratic time to build if many boxes have the same center.
type boxTree struct {
	bounds   rectangle
	children []boxTree // nil in a leaf
	position int       // of a leaf's item
}

func treeOf[T any](items []T, box func(T) rectangle) *boxTree {
	leaves := make([]boxTree, len(items))
	for i, item := range items {
		leaves[i] = boxTree{bounds: box(item), position: i}
	}
	return new(parentOf(leaves))
}

func parentOf(leaves []boxTree) boxTree {
	const fanOut = 4
	children := leaves
	if len(leaves) > fanOut {
		children = make([]boxTree, 0, fanOut)
		for _, half := range halvesOf(leaves) {
			if len(leaves) <= 2*fanOut {
				children = append(children, parentOf(half))
				continue
			}
			for _, quarter := range halvesOf(half) {
				children = append(children, parentOf(quarter))
			}
		}
	}
	return boxTree{bounds: boundsOf(children), children: children}
}

func boundsOf(trees []boxTree) rectangle {
	bounds := noRectangle
	for i := range trees {
		bounds.include(trees[i].bounds)
	}
	return bounds
}

// An axis is a direction in which boxes are ordered.
type axis struct{ isHorizontal bool }

// center returns twice the coordinate of a box's center.
func (a axis) center(t *boxTree) float64 {
	if a.isHorizontal {
		return t.bounds.MinX + t.bounds.MaxX
	}
	return t.bounds.MinY + t.bounds.MaxY
}

// halvesOf divides leaves across their longer side.
func halvesOf(leaves []boxTree) [2][]boxTree {
	b, middle := boundsOf(leaves), len(leaves)/2
	axis{isHorizontal: b.MaxX-b.MinX > b.MaxY-b.MinY}.selectLeast(leaves, middle)
	return [2][]boxTree{leaves[:middle], leaves[middle:]}
}

// selectLeast moves the k leaves with the least centers to the front. It is quickselect with Lomuto's partition and the
// pivots of ranqd1 from Numerical Recipes. It sorts an input that was made to defeat those pivots (Musser, 1997).
func (a axis) selectLeast(leaves []boxTree, k int) {
	const mostPasses = 64
	// No remaining center is less than floor.
	floor, steps, random := math.Inf(-1), mostPasses*len(leaves), uint32(0)
	for len(leaves) > 3 {
		if steps < 0 {
			slices.SortFunc(leaves, func(p, q boxTree) int { return cmp.Compare(a.center(&p), a.center(&q)) })
			return
		}
		random = random*1664525 + 1013904223
		chosen, last, less := uint64(random)*uint64(len(leaves))>>32, len(leaves)-1, 0
		leaves[chosen], leaves[last] = leaves[last], leaves[chosen]
		pivot := a.center(&leaves[last])
		if pivot > floor { // Otherwise the pass would move nothing, so equal centers take linear time.
			less, steps = a.partition(leaves, pivot), steps-len(leaves)
		}
		leaves[less], leaves[last] = leaves[last], leaves[less]
		switch {
		case k == less:
			return
		case k < less:
			leaves = leaves[:less]
		default:
			leaves, k, floor = leaves[less+1:], k-less-1, greater(pivot, floor)
		}
	}
	for i := range leaves {
		for j := i; j > 0 && a.center(&leaves[j]) < a.center(&leaves[j-1]); j-- {
			leaves[j], leaves[j-1] = leaves[j-1], leaves[j]
		}
	}
}

// partition moves the leaves whose centers are less than a pivot to the front, and returns their number.
func (a axis) partition(leaves []boxTree, pivot float64) (less int) {
	for i := range leaves {
		if a.center(&leaves[i]) < pivot {
			leaves[i], leaves[less] = leaves[less], leaves[i]
			less++
		}
	}
	return less
}

// search visits the positions of the items whose boxes overlap a window. It stops and returns false when visit does.
func (t *boxTree) search(window rectangle, visit func(position int) bool) bool {
	more := true
	for i := 0; i < len(t.children) && more; i++ {
		switch child := &t.children[i]; {
		case !child.bounds.overlaps(window):
		case child.children == nil:
			more = visit(child.position)
		default:
			more = child.search(window, visit)
		}
	}
	return more
}

// searchNear visits the items by the distance of their boxes from a box, until visit returns false.
func (t *boxTree) searchNear(from rectangle, visit func(position int) bool) {
	for f := (&frontier{from: from}); t.children != nil || visit(t.position); t = heap.Pop(f).(*boxTree) {
		for i := range t.children {
			heap.Push(f, &t.children[i])
		}
		if f.Len() == 0 {
			return
		}
	}
}

// A frontier has the subtrees that searchNear has yet to enter. It implements heap.Interface.
type frontier struct {
	from  rectangle
	trees []distantTree
}

type distantTree struct {
	*boxTree
	squaredDistance float64
}

func (f *frontier) Len() int { return len(f.trees) }
func (f *frontier) Less(i, j int) bool {
	return f.trees[i].squaredDistance < f.trees[j].squaredDistance
}
func (f *frontier) Swap(i, j int) { f.trees[i], f.trees[j] = f.trees[j], f.trees[i] }

func (f *frontier) Push(tree any) {
	t := tree.(*boxTree)
	x := greater(0, greater(t.bounds.MinX-f.from.MaxX, f.from.MinX-t.bounds.MaxX))
	y := greater(0, greater(t.bounds.MinY-f.from.MaxY, f.from.MinY-t.bounds.MaxY))
	f.trees = append(f.trees, distantTree{t, x*x + y*y})
}

func (f *frontier) Pop() any {
	last := f.trees[len(f.trees)-1]
	f.trees = f.trees[:len(f.trees)-1]
	return last.boxTree
}
