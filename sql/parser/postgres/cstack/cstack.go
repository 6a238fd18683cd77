// Package cstack runs recursive C code on a stack that is known to be large enough.
//
// A cgo call uses the stack of whichever thread runs the goroutine. Its size depends on the system, the C library and
// "ulimit -s", and an overflow kills the process. If that stack is too small, the call moves to a thread of this
// package. Those threads are started when all others are busy, and are reused but never ended, because PostgreSQL's
// grammar takes one of the process's few thread-specific keys for each thread that it runs on.
package cstack

// #include "cstack.h"
import "C"

import (
	"fmt"
	"runtime"
	"runtime/cgo"
	"syscall"
)

// MaxBytes is the most that Run can provide. The package's threads have twice as much.
const MaxBytes = 16 << 20

// Run calls f so that its cgo calls have the given bytes of stack. Because f may run in another goroutine, it must not
// panic. Run returns an error if it needs a thread and cannot start one. It is safe for concurrent use.
func Run(bytes int, f func()) error {
	if bytes > MaxBytes {
		return fmt.Errorf("a stack cannot have %d bytes", bytes)
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if bytes <= available() {
		f()
		return nil
	}
	handle := cgo.NewHandle(f)
	defer handle.Delete()
	status := C.cairn_run_on_worker(C.uintptr_t(handle), 2*MaxBytes)
	if status != 0 {
		return fmt.Errorf("starting a thread: %w", syscall.Errno(status))
	}
	return nil
}

// available returns a lower bound for the unused bytes of the current thread's stack.
func available() int { return int(C.cairn_stack_available()) }

//export cairnCallHandle
func cairnCallHandle(handle C.uintptr_t) { cgo.Handle(handle).Value().(func())() }
