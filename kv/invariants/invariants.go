// Package invariants switches on assertions that are too expensive for production.
//
// In a release, Enabled is the constant false, so the compiler removes the checks:
//
//	if invariants.Enabled && commit.Less(read) {
//		invariants.Violated("transaction %s commits at %s, below its read timestamp %s", id, commit, read)
//	}
//
// With the build tag "assertions", the variable CAIRN_ASSERTIONS=on enables them, so that `make run` and the tests can
// share one build. The tag "invariants" always enables them, and Pebble's own assertions too.
//
// Any package may import this one.
package invariants

import (
	"fmt"
	"runtime/debug"
	"time"
)

// Violated ends the process with a panic that names a broken invariant and shows the caller's stack. It never returns.
//
// The panic happens in a goroutine of its own. Sessions and jobs recover from the panics of their goroutines, and a
// test that expects some statements to fail would not notice the violation.
func Violated(format string, arguments ...any) {
	message := fmt.Sprintf("invariant violated: %s\n\n%s", fmt.Sprintf(format, arguments...), debug.Stack())
	go func() { panic(message) }()
	for {
		time.Sleep(time.Second)
	}
}
