//go:build amd64 || arm64

package prefetch

// lines asks for the lines from one address up to another, and for one at least.
func lines(from, to uintptr)
