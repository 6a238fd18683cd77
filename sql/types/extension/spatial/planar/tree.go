package planar

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
)

// A rectangle is the box around an edge or a geometry in the plane.
type rectangle struct{ MinX, MinY, MaxX, MaxY float64 }

func (r rectangle) overlaps(s rectangle) bool {
	return r.MinX <= s.MaxX && s.MinX <= r.MaxX && r.MinY <= s.MaxY && s.MinY <= r.MaxY
}

func (r rectangle) distance(s rectangle) float64 {
	return Between(Vertex{}, Vertex{X: max(r.MinX-s.MaxX, s.MinX-r.MaxX, 0), Y: max(r.MinY-s.MaxY, s.MinY-r.MaxY, 0)})
}

// A boxTree finds items by their boxes. It is a balanced binary tree, which takes O(n log² n) time to build at worst.
// The library's R-tree takes quadratic time if many boxes have the same center.
type boxTree struct {
	bounds rectangle
	items  []boxedItem
	halves *[2]boxTree // nil in a leaf
}

type boxedItem struct {
	rectangle
	position int
	// center is the coordinate by which the items are being divided.
	center float64
}

// treeOf leaves out the boxes with a NaN, which overlap nothing.
func treeOf[T any](items []T, box func(T) rectangle) *boxTree {
	t := &boxTree{items: make([]boxedItem, 0, len(items))}
	for i, item := range items {
		if b := box(item); b.overlaps(b) {
			t.items = append(t.items, boxedItem{rectangle: b, position: i})
		}
	}
	t.divide()
	return t
}

func (t *boxTree) divide() {
	const leafItems = 8
	b := rectangle{math.Inf(1), math.Inf(1), math.Inf(-1), math.Inf(-1)}
	for _, r := range t.items {
		b = rectangle{min(b.MinX, r.MinX), min(b.MinY, r.MinY), max(b.MaxX, r.MaxX), max(b.MaxY, r.MaxY)}
	}
	t.bounds = b
	if len(t.items) <= leafItems {
		return
	}
	isWide := b.MaxX-b.MinX > b.MaxY-b.MinY
	for i := range t.items {
		r := &t.items[i]
		r.center = r.MinY + r.MaxY
		if isWide {
			r.center = r.MinX + r.MaxX
		}
	}
	middle := len(t.items) / 2
	selectLeast(t.items, middle)
	t.halves = &[2]boxTree{{items: t.items[:middle]}, {items: t.items[middle:]}}
	t.halves[0].divide()
	t.halves[1].divide()
}

// selectLeast moves the k items with the least centers to the front. It is Hoare's Find (1961), and sorts if that makes
// too little progress (Musser, 1997).
func selectLeast(items []boxedItem, k int) {
	for rounds := 2 * bits.Len(uint(len(items))); rounds > 0; rounds-- {
		pivot, i, j := items[len(items)/2].center, 0, len(items)-1
		for i <= j {
			for items[i].center < pivot {
				i++
			}
			for pivot < items[j].center {
				j--
			}
			if i <= j {
				items[i], items[j] = items[j], items[i]
				i, j = i+1, j-1
			}
		}
		switch {
		case k <= j:
			items = items[:j+1]
		case k >= i:
			items, k = items[i:], k-i
		default:
			return
		}
	}
	slices.SortFunc(items, func(a, b boxedItem) int { return cmp.Compare(a.center, b.center) })
}

// search visits the positions of the items whose boxes overlap a window. It stops and returns false when visit does.
func (t *boxTree) search(window rectangle, visit func(position int) bool) bool {
	if !t.bounds.overlaps(window) {
		return true
	}
	if t.halves != nil {
		return t.halves[0].search(window, visit) && t.halves[1].search(window, visit)
	}
	for i := range t.items {
		if t.items[i].overlaps(window) && !visit(t.items[i].position) {
			return false
		}
	}
	return true
}

// searchNear visits the items whose boxes are less than *reach away from a box, roughly the nearest first. visit may
// reduce *reach.
func (t *boxTree) searchNear(from rectangle, reach *float64, visit func(position int)) {
	if t.halves == nil {
		for i := range t.items {
			if !(t.items[i].distance(from) >= *reach) {
				visit(t.items[i].position)
			}
		}
		return
	}
	distances, nearer := [2]float64{t.halves[0].bounds.distance(from), t.halves[1].bounds.distance(from)}, 0
	if distances[1] < distances[0] {
		nearer = 1
	}
	for _, i := range [...]int{nearer, 1 - nearer} {
		if !(distances[i] >= *reach) {
			t.halves[i].searchNear(from, reach, visit)
		}
	}
}
