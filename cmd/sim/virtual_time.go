package sim

import (
	"flag"
	"testing"
	"testing/synctest"
)

// InVirtualTime starts fn in a testing/synctest bubble, and returns a channel that receives its result. It is for a
// program that is not a test, may be called only once, and leaves goroutines behind, so the program should exit soon
// after the result.
//
// A bubble needs a *testing.T, which only testing.Main creates outside "go test". Main would print PASS and exit the
// process when its test returns, so the test never does.
func InVirtualTime(fn func() error) <-chan error {
	// Channels that were made outside a bubble may be used within it.
	result, never := make(chan error, 1), make(chan struct{})
	testing.Init()
	_ = flag.CommandLine.Parse(nil) // This keeps Main from parsing the program's arguments.
	test := testing.InternalTest{Name: "simulation", F: func(t *testing.T) {
		synctest.Test(t, func(*testing.T) {
			result <- fn()
			<-never
		})
	}}
	matchAll := func(_, _ string) (bool, error) { return true, nil }
	go testing.Main(matchAll, []testing.InternalTest{test}, nil, nil)
	return result
}
