package concurrency

import (
	"context"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
)

func TestAPointReadPassesNoMutexOfTheRange(t *testing.T) {
	m := newManager(Config{})
	m.mu.Lock()
	m.latchMu.Lock()
	g, err := m.Sequence(t.Context(), nil,
		Request{Latches: []Latch{{Span: span("k")}}, Locks: []LockAccess{{Span: span("k")}}})
	if err != nil {
		t.Fatal(err)
	}
	m.Finish(g)
}

// TestLatchesExcludeEachOther runs reads and writes of keys and spans in parallel, and cancels some of their waits.
func TestLatchesExcludeEachOther(t *testing.T) {
	const keys, writing = 8, 1000
	m, seed := newManager(Config{}), tier.Seed(t)
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	var users [keys]atomic.Int32 // A reader counts as 1, and a writer as writing.
	request := func(random *rand.Rand) {
		from, count, weight, ctx := random.IntN(keys), 1, int32(1), t.Context()
		l := Latch{Span: kvpb.Span{Key: []byte{byte(from)}}, Write: random.IntN(4) == 0}
		if random.IntN(8) == 0 {
			count += random.IntN(keys - from)
			l.Span.EndKey = []byte{byte(from + count)}
		}
		if l.Write {
			weight = writing
		}
		if random.IntN(8) == 0 {
			ctx = canceled
		}
		g, err := m.Sequence(ctx, nil, Request{Latches: []Latch{l}})
		if err != nil {
			return
		}
		defer m.Finish(g)
		for key := from; key < from+count; key++ {
			if users[key].Add(weight) > writing {
				t.Errorf("key %d is used during a write", key)
			}
			defer users[key].Add(-weight)
		}
		runtime.Gosched()
	}
	var all sync.WaitGroup
	for client := range uint64(8) {
		all.Go(func() {
			random := rand.New(rand.NewPCG(seed, client))
			for range 5000 {
				request(random)
			}
		})
	}
	all.Wait()
	for stripe := range m.pointReads.stripes.All() {
		if len(stripe.readers) > 0 || stripe.spans != 0 || stripe.points != [keyClasses]int32{} {
			t.Error("a stripe has latches left")
		}
	}
}
