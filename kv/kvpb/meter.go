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

// Observer is told what the batches of a context do. It must be safe for concurrent use.
type Observer interface {
	// NoteBatch is called for each response of a node.
	NoteBatch(NodeID)
	// NoteBarrier is called for each clock barrier, even if it was unnecessary because this node holds the leases.
	NoteBarrier()
	// NoteWait is called for each lock wait, once its batch has returned.
	NoteWait(Contention)
}

type observerKey struct{}

// WithObserver returns a context whose batches are reported to o.
func WithObserver(ctx context.Context, o Observer) context.Context {
	return context.WithValue(ctx, observerKey{}, o)
}

// ReportBatch passes a node's response and its lock waits to the context's Observer, if it has one.
func ReportBatch(ctx context.Context, node NodeID, waits []Contention) {
	if o, ok := ctx.Value(observerKey{}).(Observer); ok {
		o.NoteBatch(node)
		for _, w := range waits {
			o.NoteWait(w)
		}
	}
}

// ReportBarrier calls NoteBarrier of the context's Observer, if it has one.
func ReportBarrier(ctx context.Context) {
	if o, ok := ctx.Value(observerKey{}).(Observer); ok {
		o.NoteBarrier()
	}
}
