package budget

import (
	"context"
	"iter"
)

// Meter charges the processor time of a statement or a request to the budget of a role. It travels in their context.
// Package sql/gateway/rolebudget implements it. It is safe for concurrent use.
type Meter interface {
	// Role returns the ID of the role, or 0 if it has no budget.
	Role() uint32
	// Throttled reports whether the role's processor time is limited.
	Throttled() bool
	// Join charges the work of the calling goroutine until that calls leave.
	Join() (leave func())
	// Pause makes a goroutine whose work is charged wait while the role is over its share, or until ctx ends.
	Pause(ctx context.Context)
}

type meterKey struct{}

// WithMeter returns a context whose work is charged to m.
func WithMeter(ctx context.Context, m Meter) context.Context {
	return context.WithValue(ctx, meterKey{}, m)
}

// MeterOf returns the Meter of a context, or nil if it has none.
func MeterOf(ctx context.Context) Meter {
	m, _ := ctx.Value(meterKey{}).(Meter)
	return m
}

// RoleOf is Meter.Role for any context.
func RoleOf(ctx context.Context) uint32 {
	m := MeterOf(ctx)
	if m == nil {
		return 0
	}
	return m.Role()
}

// Join is Meter.Join for any context. Each goroutine that computes for a statement calls it first.
func Join(ctx context.Context) (leave func()) {
	m := MeterOf(ctx)
	if m == nil {
		return func() {}
	}
	return m.Join()
}

// Check is Meter.Pause for any context, and returns the context's error. A loop that computes for a statement calls it
// in place of ctx.Err. The caller must hold no mutex or latch that other sessions need.
func Check(ctx context.Context) error {
	m := MeterOf(ctx)
	if m != nil {
		m.Pause(ctx)
	}
	return ctx.Err()
}

// Pull is like iter.Pull2, which statements must not use: a Meter binds their goroutine to changing threads, and Go
// ends the process if a coroutine is then resumed. The sequence runs in a goroutine that has joined the Meter of ctx,
// and only during calls of next and stop, which pass on its panics.
func Pull[K, V any](ctx context.Context, sequence iter.Seq2[K, V]) (next func() (K, V, bool), stop func()) {
	type pair struct {
		key   K
		value V
	}
	wanted, pairs := make(chan bool), make(chan pair)
	var panicked any
	go func() {
		defer close(pairs)
		defer func() { panicked = recover() }()
		defer Join(ctx)()
		if <-wanted {
			sequence(func(key K, value V) bool {
				_ = Check(ctx) // The sequence decides whether a cancellation ends it.
				pairs <- pair{key, value}
				return <-wanted
			})
		}
	}()
	running := true
	resume := func(more bool) (p pair) {
		if running {
			wanted <- more
			p, running = <-pairs
			if !running && panicked != nil {
				panic(panicked)
			}
		}
		return p
	}
	next = func() (K, V, bool) {
		p := resume(true)
		return p.key, p.value, running
	}
	return next, func() {
		for running {
			resume(false)
		}
	}
}
