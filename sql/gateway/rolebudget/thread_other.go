//go:build !linux

package rolebudget

import "time"

// maxThreads is 0, because only Linux has the clocks of other threads. Goroutines are charged for elapsed time.
const maxThreads = 0

func currentThread() int           { return 0 }
func threadTime(int) time.Duration { return 0 }
func yieldThread()                 {}
