package engine

import (
	"context"
	"sync/atomic"
)

// backlog counts what State has in memory only. What a burst of writes leaves there would stay
// until the memtable is full or somebody needs it flushed, who then pays for it; till then each read
// searches it, and the logs are kept for it, and applied again after a crash.
type backlog struct {
	total atomic.Int64 // bytes since State was opened
	// What total was when the last flush began, at the last look for a burst, and before the last
	// flush that FlushMost has waited for.
	begun, looked, flushed atomic.Int64
}

// A burst has left at least burstBytes, and is over when less than a calmShare of that has come
// between two looks.
const (
	burstBytes = 2 << 20
	calmShare  = 32
)

// NoteWritten counts bytes that were written to State, for BurstIsOver and FlushMost.
func (e *Engines) NoteWritten(bytes int) { e.backlog.total.Add(int64(bytes)) }

// negligibleBytes are not worth a flush, and the compaction that follows it.
const negligibleBytes = 256 << 10

// FlushMost returns when all but negligibleBytes of what was written to State is in its tables.
// It may be called for one range after the other.
func (e *Engines) FlushMost(ctx context.Context) error {
	total := e.backlog.total.Load()
	if total-e.backlog.flushed.Load() <= negligibleBytes {
		return nil
	}
	if err := e.Flush(ctx); err != nil {
		return err
	}
	e.backlog.flushed.Store(total)
	return nil
}

// Flush returns when all that was written to State before is durable, or with ctx's error.
func (e *Engines) Flush(ctx context.Context) error {
	flushed, err := e.State.AsyncFlush()
	if err != nil {
		return err
	}
	select {
	case <-flushed:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// BurstIsOver reports, once, that State should be flushed: it has much in memory, and little
// of that has come since the last call, which was a second or two ago.
func (e *Engines) BurstIsOver() bool {
	b := &e.backlog
	total := b.total.Load()
	unflushed, came := total-b.begun.Load(), total-b.looked.Swap(total)
	if unflushed < burstBytes || came > unflushed/calmShare {
		return false
	}
	b.reset()
	return true
}

func (b *backlog) reset() { b.begun.Store(b.total.Load()) }
