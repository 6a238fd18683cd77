//go:build !brokenrules

package faultinject

// Broken reports whether a rule is to be broken: never, in this build.
func Broken(Rule) bool { return false }
