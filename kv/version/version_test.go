package version

import (
	"errors"
	"strings"
	"sync"
	"testing"
)

func TestIncompatibleBinariesAreRefused(t *testing.T) {
	for _, c := range []struct {
		own, oldest, cluster Version
		says                 string // empty if the binary is accepted
	}{
		{2, 1, 1, ""}, {2, 1, 2, ""}, {2, 1, 0, ""}, {0, 0, 0, ""}, {0, 0, 1, ""},
		{0, 0, 2, "too old"}, {2, 1, 3, "too old"}, {4, 3, 2, "too new"}, {4, 3, 3, ""},
	} {
		err := Binary{Own: c.own, Oldest: c.oldest}.Check(c.cluster)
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
	if err := This.Check(This.Own); err != nil {
		t.Error(err)
	}
}

func TestVersionNeverDecreases(t *testing.T) {
	c := NewCluster(0)
	if c.Version() != First || c.Active(Second) {
		t.Errorf("a new cluster has version %d", c.Version())
	}
	rises := make(chan bool, 8)
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() { rises <- c.Raise(Second) })
	}
	all.Wait()
	close(rises)
	rose := 0
	for r := range rises {
		if r {
			rose++
		}
	}
	if rose != 1 || !c.Active(Second) || c.Raise(First) || c.Version() != Second {
		t.Errorf("rose %d times, to %d", rose, c.Version())
	}
	if (*Cluster)(nil).Active(This.Own) != true {
		t.Error("a nil Cluster must have this binary's features active")
	}
}
