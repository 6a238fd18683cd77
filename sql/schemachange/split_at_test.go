package schemachange

import (
	"slices"
	"testing"
)

func TestBisectionOrderIsAPermutation(t *testing.T) {
	if got := bisectionOrder(7); !slices.Equal(got, []int{3, 1, 5, 0, 2, 4, 6}) {
		t.Errorf("%v", got)
	}
	for n := range 40 {
		got := bisectionOrder(n)
		slices.Sort(got)
		for i := range n {
			if len(got) != n || got[i] != i {
				t.Fatalf("%d: %v", n, got)
			}
		}
	}
}
