//go:build brokenrules

package faultinject

import "sync/atomic"

var broken atomic.Int32

// Break breaks a rule in the whole process, and none other, until Keep.
func Break(r Rule) { broken.Store(int32(r)) }

// Keep has all rules kept again.
func Keep() { broken.Store(int32(none)) }

// Broken reports whether a rule is to be broken.
func Broken(r Rule) bool { return broken.Load() == int32(r) }

// All returns all rules.
func All() []Rule {
	all := make([]Rule, 0, count-1)
	for r := none + 1; r < count; r++ {
		all = append(all, r)
	}
	return all
}
