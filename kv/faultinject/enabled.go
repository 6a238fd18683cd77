//go:build brokenrules

package faultinject

import "sync/atomic"

var broken atomic.Int32

// Break makes the whole process violate one rule until Keep is called.
func Break(r Rule) { broken.Store(int32(r)) }

// Keep ends the violation that Break has started.
func Keep() { broken.Store(int32(none)) }

// Broken reports whether a rule should be violated.
func Broken(r Rule) bool { return broken.Load() == int32(r) }

// All returns all rules.
func All() []Rule {
	all := make([]Rule, 0, count-1)
	for r := none + 1; r < count; r++ {
		all = append(all, r)
	}
	return all
}
