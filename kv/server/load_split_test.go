package server

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
)

func TestSplitSample(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	key := func(i int) []byte { return fmt.Appendf(nil, "\x04k%04d", i) }
	point := func(i int) kvpb.Span { return kvpb.Span{Key: key(i)} }
	for _, x := range []struct {
		what      string
		requests  int
		request   func() kvpb.Span
		low, high int // the expected bounds of the split key; both 0 for no split
	}{
		{"even", 5000, func() kvpb.Span { return point(random.IntN(1000)) }, 200, 800},
		{"one key", 5000, func() kvpb.Span { return point(500) }, 0, 0},
		{"too few", 50, func() kvpb.Span { return point(random.IntN(1000)) }, 0, 0},
		{"two hot keys", 5000, func() kvpb.Span { return point([]int{100, 900}[random.IntN(2)]) }, 101, 900},
		{"nearly all to one key", 5000, func() kvpb.Span {
			if random.IntN(10) == 0 {
				return point(random.IntN(1000))
			}
			return point(500)
		}, 0, 0},
		{"scans of everything", 5000, func() kvpb.Span { return kvpb.Span{Key: key(0), EndKey: key(1000)} }, 0, 0},
		{"short scans", 5000, func() kvpb.Span {
			i := random.IntN(1000)
			return kvpb.Span{Key: key(i), EndKey: key(i + 10)}
		}, 200, 800},
		{
			"skewed", 20000,
			func() kvpb.Span { return point(int(1000 * random.Float64() * random.Float64() * random.Float64())) }, 20,
			300,
		},
	} {
		s := newSplitSample(3)
		for range x.requests {
			s.add(x.request())
		}
		got := s.key(&kvpb.RangeDescriptor{Start: []byte("\x04"), End: []byte("\x05")})
		if x.high == 0 {
			if got != nil {
				t.Errorf("%s: split at %q", x.what, got)
			}
		} else if string(got) < string(key(x.low)) || string(got) > string(key(x.high)) {
			t.Errorf("%s: split at %q", x.what, got)
		}
	}
	s := newSplitSample(3)
	for range 5000 {
		s.add(point(random.IntN(1000)))
	}
	if got := s.key(&kvpb.RangeDescriptor{Start: []byte("\x04x"), End: []byte("\x05")}); got != nil {
		t.Errorf("split at %q, which is not in the range", got)
	}
}

func TestLoadSplitTurns(t *testing.T) {
	begin := time.Unix(1000, 0)
	var l loadSplit
	for _, x := range []struct {
		second       int
		load         float64
		helps        bool
		sample, ripe bool
	}{
		{0, 50, true, false, false},
		{1, 150, false, false, false}, // no other node
		{2, 150, true, true, false},
		{5, 150, true, true, false},
		{6, 50, true, false, false}, // a short spike
		{7, 150, true, true, false},
		{12, 150, true, true, false},
		{17, 150, true, false, true},
		{18, 150, true, false, false}, // backing off
		{76, 150, true, false, false},
		{77, 150, true, true, false},
	} {
		sample, ripe := l.step(begin.Add(time.Duration(x.second)*time.Second), x.load, 100, x.helps)
		if sample != x.sample || ripe != x.ripe {
			t.Errorf("at %d s: sample %t, ripe %t", x.second, sample, ripe)
		}
	}
	if sample, _ := l.step(begin.Add(time.Hour), 1e9, -1, true); sample {
		t.Error("samples though it never splits by load")
	}
}

// TestSplitByLoad checks that a busy range is split among its requests, and only if there are several nodes.
func TestSplitByLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Minute)
		defer cancel()
		c, stop := routedCluster(t, ctx, func(c *Config) { c.SplitRate = 50 })
		n := c.running()[0]
		random := rand.New(rand.NewPCG(4, 4))
		deadline := time.Now().Add(3 * time.Minute)
		for len(c.ranges(ctx)) < 2 {
			if time.Now().After(deadline) {
				t.Fatal("the range is not split")
			}
			for range 100 {
				key := fmt.Appendf(nil, "\x04k%03d", random.IntN(1000))
				if _, err := n.router.Send(ctx, &kvpb.BatchRequest{
					Requests: []kvpb.Request{{Kind: kvpb.Put, Key: key, Value: []byte("v")}},
				}); err != nil {
					t.Fatal(err)
				}
				time.Sleep(10 * time.Millisecond)
			}
		}
		if at := string(c.ranges(ctx)[0].End); at < "\x04k100" || at > "\x04k900" {
			t.Errorf("split at %q", at)
		}
		stop()
		time.Sleep(2 * time.Second)
		c.checkReplicas(ctx)
		c.stopAll()
	})
}

// TestSplitByLoadMustRelieveANode checks that a busy range on idle processors is split only if a part can move to
// a node that has no replica of it.
func TestSplitByLoadMustRelieveANode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, stop := routedCluster(t, t.Context(), func(c *Config) {
			c.SplitRate, c.ProcessorTime = 20, func() time.Duration { return 0 }
		})
		defer c.stopAll()
		defer stop()
		isSplitWithin := func(d time.Duration) bool {
			for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
				c.get(t.Context(), fmt.Sprintf("\x04k%03d", c.noise.IntN(1000)))
			}
			all := c.ranges(t.Context())
			return len(all) > 1 && all[1].ForLoad
		}
		if isSplitWithin(time.Minute) {
			t.Error("three idle nodes have split the range")
		}
		c.start(4, nil)
		if !isSplitWithin(time.Minute) {
			t.Error("four nodes have not split the range")
		}
	})
}

func TestOnlyContentionThatASplitRelievesCounts(t *testing.T) {
	var c contention
	now, large := time.Unix(1, 0), nodeLoad{processors: 64}
	for _, step := range []struct {
		name               string
		mutexes, conflicts time.Duration
		node               nodeLoad
		limits             bool
	}{
		{"the first interval", time.Hour, 0, large, false},
		{"contended mutexes", 30 * time.Second, time.Second, large, true},
		{"short waits", 10 * time.Second, 0, large, false},
		{"a hot row", 30 * time.Second, 200 * time.Second, large, false},
		{"a small machine", 30 * time.Second, 0, nodeLoad{processors: 4}, false},
		{"no idle processors", 30 * time.Second, 0, nodeLoad{processors: 64, saturated: true}, false},
		{"contended mutexes again", 30 * time.Second, 0, large, true},
	} {
		now = now.Add(time.Second)
		if c.limits(now, c.mutexes+step.mutexes, c.conflicts+step.conflicts, step.node) != step.limits {
			t.Errorf("%s: limits is not %t", step.name, step.limits)
		}
	}
}

func TestUtilization(t *testing.T) {
	var u utilization
	now := time.Unix(1, 0)
	for i, step := range []struct {
		busy      time.Duration
		saturated bool
	}{{time.Hour, false}, {800 * time.Millisecond, true}, {700 * time.Millisecond, false}, {time.Second, true}} {
		now = now.Add(time.Second)
		if u.saturated(now, u.busy+step.busy) != step.saturated {
			t.Errorf("step %d: saturated is not %t", i, step.saturated)
		}
	}
}
