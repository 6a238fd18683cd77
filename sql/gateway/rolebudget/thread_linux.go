package rolebudget

import (
	"time"

	"golang.org/x/sys/unix"
)

// maxThreads limits the goroutines that are bound to threads, because a blocked one keeps its thread. The others are
// charged for elapsed time, but for at most maxAdvance in each turn.
const maxThreads = 2048

func currentThread() int { return unix.Gettid() }

// threadTime reads the clock that pthread_getcpuclockid would name.
func threadTime(thread int) time.Duration {
	const schedulerClock, ofThread = 2, 4
	var t unix.Timespec
	_ = unix.ClockGettime(int32(^thread<<3|ofThread|schedulerClock), &t) // A bound thread cannot have ended.
	return time.Duration(t.Nano())
}

// yieldThread lets the threads run that the kernel has queued behind this one, which it does even beside an idle
// processor.
func yieldThread() { _, _, _ = unix.Syscall(unix.SYS_SCHED_YIELD, 0, 0, 0) }
