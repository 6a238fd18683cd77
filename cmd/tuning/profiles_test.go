package tuning

import (
	"runtime"
	"runtime/pprof"
	"sync"
	"testing"
)

func TestContentionAppearsInTheProfiles(t *testing.T) {
	SampleContention()
	defer runtime.SetMutexProfileFraction(0)
	defer runtime.SetBlockProfileRate(0)
	var mu sync.Mutex
	for turn := 0; pprof.Lookup("mutex").Count() == 0 || pprof.Lookup("block").Count() == 0; turn++ {
		if turn == 1_000_000 {
			t.Fatal("a profile is still empty")
		}
		var all sync.WaitGroup
		for range 4 {
			all.Go(func() {
				mu.Lock()
				defer mu.Unlock()
				runtime.Gosched()
			})
		}
		all.Wait()
	}
}
