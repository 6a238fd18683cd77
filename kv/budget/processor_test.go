package budget

import (
	"slices"
	"testing"
	"testing/synctest"
)

func TestPull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // It fails if a goroutine remains.
		for wanted := range 5 {
			next, stop := Pull(t.Context(), slices.All([]int{10, 11, 12}))
			for i := range wanted {
				_, value, ok := next()
				if ok != (i < 3) || (ok && value != 10+i) {
					t.Errorf("element %d is %d, %t", i, value, ok)
				}
			}
			stop()
			stop()
		}
		next, stop := Pull(t.Context(), func(func(int, int) bool) { panic("broken") })
		defer stop()
		defer func() {
			if recover() != "broken" {
				t.Error("the panic has not reached the caller")
			}
		}()
		next()
	})
}
