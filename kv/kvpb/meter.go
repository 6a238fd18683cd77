package kvpb

import (
	"context"
	"sync/atomic"
)

// Meter adds up what batches cost on their way. It is safe for concurrent use.
type Meter struct {
	// NetworkBytes is bytes between nodes: requests and responses, as they are on the wire.
	NetworkBytes atomic.Int64
	// LockWaitNanos is nanoseconds of waiting for others' locks.
	LockWaitNanos atomic.Int64
}

type meterKey struct{}

// WithMeter returns a context whose batches are counted in m.
func WithMeter(ctx context.Context, m *Meter) context.Context {
	return context.WithValue(ctx, meterKey{}, m)
}

// MeterOf returns a context's Meter, nil for none.
func MeterOf(ctx context.Context) *Meter {
	m, _ := ctx.Value(meterKey{}).(*Meter)
	return m
}
