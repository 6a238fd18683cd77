package cstack

import (
	"sync"
	"testing"
)

func TestEachCallHasItsStack(t *testing.T) {
	var callers sync.WaitGroup
	for range 8 {
		callers.Go(func() {
			for bytes := 1; bytes <= MaxBytes; bytes *= 2 {
				got := -1
				err := Run(bytes, func() { got = available() })
				if err != nil || got < 0 {
					t.Errorf("the function did not run with %d bytes: %v", bytes, err)
				}
				if got > 0 && got < bytes { // Some builds cannot tell the size.
					t.Errorf("the function has %d bytes instead of %d", got, bytes)
				}
			}
		})
	}
	callers.Wait()
}

func TestTooLargeAStackIsRefused(t *testing.T) {
	if Run(MaxBytes+1, func() { t.Error("the function ran") }) == nil {
		t.Error("there is no error")
	}
}
