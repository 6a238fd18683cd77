package kvpb

import (
	"context"
	"sync/atomic"
)

// Meter accumulates the network traffic and the lock wait time of batches. It is safe for concurrent use.
type Meter struct {
	// NetworkBytes is the encoded size of the requests and responses that were sent between nodes.
	NetworkBytes atomic.Int64
	// LockWaitNanos is the time spent waiting for the locks of other transactions.
	LockWaitNanos atomic.Int64
}

type meterKey struct{}

// WithMeter returns a context whose batches are counted in m.
func WithMeter(ctx context.Context, m *Meter) context.Context {
	return context.WithValue(ctx, meterKey{}, m)
}

// MeterOf returns the context's Meter, or nil if it has none.
func MeterOf(ctx context.Context) *Meter {
	m, _ := ctx.Value(meterKey{}).(*Meter)
	return m
}

type contentionKey struct{}

// WithContentionObserver returns a context whose batches pass each of their lock waits to observe when they return.
// observe must be safe for concurrent use.
func WithContentionObserver(ctx context.Context, observe func(Contention)) context.Context {
	return context.WithValue(ctx, contentionKey{}, observe)
}

// ReportContention passes lock waits to the context's observer, if it has one.
func ReportContention(ctx context.Context, waits []Contention) {
	for _, w := range waits {
		if observe, ok := ctx.Value(contentionKey{}).(func(Contention)); ok {
			observe(w)
		}
	}
}
