package planar

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/peterstace/simplefeatures/rtree"

	"github.com/cairndb/cairn/test/harness/tier"
)

func TestTreeHasTheOrderOfTheFirstRelease(t *testing.T) {
	random := rand.New(rand.NewPCG(tier.Seed(t), 1))
	for size := range 400 {
		grid := 1 + random.IntN(20)
		vertex := func() Vertex {
			if size%5 == 0 && random.IntN(30) == 0 {
				return Vertex{X: math.NaN(), Y: math.Inf(1)}
			}
			return Vertex{X: float64(random.IntN(grid)), Y: float64(random.IntN(grid))}
		}
		var edges []edge
		var items []rtree.BulkItem
		for i := range size {
			edges = append(edges, edge{vertex(), vertex()})
			items = append(items, rtree.BulkItem{Box: rtree.Box(edges[i].box()), RecordID: i})
		}
		var got, want []int
		visit := func(i int) bool {
			got = append(got, i)
			return true
		}
		record := func(i int) error {
			want = append(want, i)
			return nil
		}
		own, library, window := treeOf(edges, edge.box), rtree.BulkLoad(items), edge{vertex(), vertex()}.box()
		own.search(window, visit)
		own.searchNear(window, visit)
		err := cmp.Or(library.RangeSearch(rtree.Box(window), record), library.PrioritySearch(rtree.Box(window), record))
		if err != nil || !slices.Equal(got, want) {
			t.Fatalf("%d items: got %v, want %v and %v", size, got, want, err)
		}
	}
}
