package version

import (
	"errors"
	"strings"
	"sync"
	"testing"
)

func TestIncompatibleBinariesAreRefused(t *testing.T) {
	for _, c := range []struct {
		own, oldest, active, target Version // relative to First
		says                        string  // empty if the binary is accepted
	}{
		{1, 0, 0, 0, ""}, {1, 0, 0, 1, ""}, {1, 0, 1, 1, ""}, {3, 2, 2, 0, ""},
		{0, 0, 0, 1, "too old"}, {1, 0, 2, 0, "too old"}, {3, 2, 1, 0, "too new"}, {3, 2, 1, 2, "too new"},
	} {
		err := Binary{Own: First + c.own, Oldest: First + c.oldest}.Check(First+c.active, First+c.target)
		if c.says == "" {
			if err != nil {
				t.Errorf("%+v: %v", c, err)
			}
			continue
		}
		refused, ok := errors.AsType[*RefusedError](err)
		if !ok || !strings.Contains(err.Error(), c.says) || refused.Hint() == "" {
			t.Errorf("%+v: %v", c, err)
		}
	}
	if err := This.Check(This.Own, 0); err != nil {
		t.Error(err)
	}
}

func TestVersionNeverDecreases(t *testing.T) {
	c := NewCluster(First)
	rises := make(chan bool, 8)
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() { rises <- c.Raise(First + 1) })
	}
	all.Wait()
	close(rises)
	rose := 0
	for r := range rises {
		if r {
			rose++
		}
	}
	if rose != 1 || c.Raise(First) || c.Version() != First+1 {
		t.Errorf("rose %d times, to %d", rose, c.Version())
	}
}
