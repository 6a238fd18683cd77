// Package invariants switches on assertions that are too expensive for production.
//
// The build tag "invariants" makes Enabled true, and also switches on Pebble's own assertions. Without the tag, Enabled
// is the constant false, so the compiler removes the checks:
//
//	if invariants.Enabled && commit.Less(read) {
//		invariants.Violated("transaction %s commits at %s, below its read timestamp %s", id, commit, read)
//	}
//
// Any package may import this one.
package invariants

import "fmt"

// Violated panics with a message that names a broken invariant.
func Violated(format string, arguments ...any) {
	panic("invariant violated: " + fmt.Sprintf(format, arguments...))
}
