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
