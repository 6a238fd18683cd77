package mvcc

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/test/harness/tier"
)

// TestSweepFindsWhatSeeksFind looks up keys that are dense, sparse, absent, repeated and out of order.
func TestSweepFindsWhatSeeksFind(t *testing.T) {
	s, random := newScript(t), rand.New(rand.NewPCG(tier.Seed(t), 1))
	const stored = 3000
	for ts := 1; ts <= 8; ts++ {
		for k := random.IntN(5); k < stored; k += 1 + random.IntN(ts) {
			if random.IntN(5) == 0 {
				s.run(fmt.Sprintf("del k=%04d ts=%d", k, ts))
			} else {
				s.run(fmt.Sprintf("put k=%04d v=%d ts=%[2]d", k, ts))
			}
		}
		if ts == 4 {
			if err := s.state.Flush(); err != nil {
				t.Fatal(err)
			}
		}
	}
	for round := range 12 {
		seeking, sweeping := NewReader(s.state, false), NewReader(s.state, false)
		sweeping.Sweep(key(fmt.Sprintf("%04d", stored-random.IntN(100))))
		o := &ReadOptions{Timestamp: hlc.Timestamp{WallTime: int64(1 + random.IntN(9))}}
		for k := 2; k < stored+10; k = max(k+random.IntN(5+round%4*6)-1, 0) {
			wanted := key(fmt.Sprintf("%04d", k) + []string{"", "", "", "absent"}[random.IntN(4)])
			got, want := fmt.Sprint(sweeping.Get(wanted, o)), fmt.Sprint(seeking.Get(wanted, o))
			if got != want {
				t.Fatalf("round %d: %q at %s is %s, want %s", round, wanted, o.Timestamp, got, want)
			}
		}
		if sweeping.sweep.iterator == nil {
			t.Errorf("round %d has not swept", round)
		}
		seeking.Close()
		sweeping.Close()
	}
}
