package tuning

import (
	"runtime"
	"time"
)

// The mutex profile samples one in mutexFraction of the contended acquisitions, and the block profile one wait for
// each blockInterval of waiting. Both scale their samples up, and neither costs anything unless a goroutine waits.
const (
	mutexFraction = 100
	blockInterval = 10 * time.Millisecond
)

// SampleContention makes the runtime fill its mutex and block profiles.
func SampleContention() {
	runtime.SetMutexProfileFraction(mutexFraction)
	runtime.SetBlockProfileRate(int(blockInterval))
}
