package kvpb

import (
	"context"
	"sync/atomic"
)

// Meter adds up what batches cost on their way. It is safe for concurrent use.
type Meter struct {
	// Moved is bytes between nodes: requests and responses, as they are on the wire.
	Moved atomic.Int64
	// Waited is nanoseconds of waiting for others' locks.
	Waited atomic.Int64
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
