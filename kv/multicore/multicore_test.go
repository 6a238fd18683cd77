package multicore

import (
	"runtime"
	"slices"
	"sync"
	"testing"
)

func useProcessors(t *testing.T, n int) {
	before := runtime.GOMAXPROCS(n)
	t.Cleanup(func() { runtime.GOMAXPROCS(before) })
}

func TestSizesFollowTheProcessors(t *testing.T) {
	for _, c := range []struct{ processors, workers, stripes int }{{8, 4, 2}, {24, 12, 4}, {64, 32, 16}, {96, 48, 16}} {
		useProcessors(t, c.processors)
		var s Striped[int]
		for hash := range uint32(maxStripes) {
			*s.At(hash)++
		}
		stripes := slices.Collect(s.All())
		if workers := Workers(4, 2); workers != c.workers || len(stripes) != c.stripes {
			t.Errorf("%d processors have %d workers and %d stripes", c.processors, workers, len(stripes))
		}
		if slices.ContainsFunc(stripes, func(n *int) bool { return *n != maxStripes/c.stripes }) {
			t.Errorf("%d processors: the hashes are not spread evenly", c.processors)
		}
	}
}

func TestAWriterExcludesTheReadersOfAllStripes(t *testing.T) {
	useProcessors(t, 16)
	const goroutines, turns = 8, 1000
	var mu RWMutex
	var reads Counter
	var a, b int // guarded by mu
	var all sync.WaitGroup
	for range goroutines {
		all.Go(func() {
			for range turns {
				stripe := mu.RLock()
				if a != b {
					t.Error("a reader sees a part of a write")
				}
				stripe.RUnlock()
				reads.Add(1)
				mu.Lock()
				a++
				runtime.Gosched()
				b++
				mu.Unlock()
			}
		})
	}
	all.Wait()
	if want := goroutines * turns; a != want || reads.Load() != int64(want) {
		t.Errorf("%d writes and %d reads, want %d of each", a, reads.Load(), want)
	}
}
