//go:build !brokenrules

package faultinject

// Broken reports whether a rule should be violated, which is never the case in this build.
func Broken(Rule) bool { return false }
