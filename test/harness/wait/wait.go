// Package wait lets a test wait for a condition instead of a duration, so that its result does not depend on the
// machine's speed. It has the only time limit of the tests that run in real time, and imports nothing of Cairn.
//
// A test of a promise about time belongs in virtual time (testing/synctest). Otherwise make the wrong outcome take
// forever, so that the test runs into Limit.
package wait

import (
	"context"
	"time"
)

// Limit is the time after which a wait counts as a hang. No correct run comes near it, even on a busy machine.
const Limit = 3 * time.Minute

// longestPause is the longest time between two evaluations of a condition.
const longestPause = 50 * time.Millisecond

// Test is the part of testing.TB that this package needs.
type Test interface {
	Helper()
	Cleanup(func())
	Fatalf(format string, arguments ...any)
}

// Poll calls reached until it returns true, and reports whether that happened within Limit.
func Poll(reached func() bool) bool {
	began := time.Now()
	for pause := time.Millisecond; !reached(); pause = min(2*pause, longestPause) {
		if time.Since(began) > Limit {
			return false
		}
		time.Sleep(pause)
	}
	return true
}

// Until calls reached until it returns true. After Limit it fails the test, with what as the name of the condition.
func Until(t Test, what string, reached func() bool) {
	t.Helper()
	if !Poll(reached) {
		t.Fatalf("still waiting after %s: %s", Limit, what)
	}
}

// For calls check until it returns nil. After Limit it fails the test with the last error.
func For(t Test, check func() error) {
	t.Helper()
	var err error
	succeeded := Poll(func() bool {
		err = check()
		return err == nil
	})
	if !succeeded {
		t.Fatalf("still failing after %s: %v", Limit, err)
	}
}

// Receive returns the next value of a channel. After Limit it fails the test, with what as the name of the event.
func Receive[T any](t Test, what string, from <-chan T) (value T) {
	t.Helper()
	select {
	case value = <-from:
	case <-time.After(Limit):
		t.Fatalf("still waiting after %s: %s", Limit, what)
	}
	return value
}

// Context returns a context that ends after Limit or with the test.
func Context(t Test) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), Limit)
	t.Cleanup(cancel)
	return ctx
}

// Pause keeps a loop in the background, such as a client that reconnects, from occupying a processor. A test must pass
// however short or long the pause is.
func Pause() { time.Sleep(10 * time.Millisecond) }
