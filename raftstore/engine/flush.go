package engine

import (
	"context"
	"sync/atomic"
)

// backlog counts the bytes in the state engine's memtables, so that they can be flushed after a burst of writes.
// Otherwise they would stay until the memtable fills or some operation has to wait for a flush. Until then every read
// would search them, and the Raft logs would have to be retained and replayed after a crash.
type backlog struct {
	total atomic.Int64 // bytes written since the engine was opened
	// These are the values of total at the start of the last flush, at the last call of BurstIsOver, and before the
	// last flush that FlushMost waited for.
	begun, looked, flushed atomic.Int64
	wanted                 atomic.Bool // see FlushSoon
	// peak is the most that was written between two calls of BurstIsOver since the last flush.
	peak atomic.Int64
}

// A burst leaves at least burstBytes unflushed. It is over when less than 1/calmShare of those bytes were written
// between two checks, and less than 1/peakShare of its peak. Without the second condition, any steady load would be
// flushed after calmShare checks, and each small flush of scattered keys makes a compaction rewrite a whole level.
const (
	burstBytes = 2 << 20
	calmShare  = 32
	peakShare  = 8
)

// NoteWritten counts bytes written to the state engine, for BurstIsOver and FlushMost.
func (e *Engines) NoteWritten(bytes int) { e.backlog.total.Add(int64(bytes)) }

// FlushSoon makes the next call of BurstIsOver return true, however little has been written.
func (e *Engines) FlushSoon() { e.backlog.wanted.Store(true) }

// negligibleBytes is the amount of unflushed data that is not worth a flush and the resulting compaction.
const negligibleBytes = 256 << 10

// FlushMost returns when at most negligibleBytes of the writes to the state engine are unflushed. It is cheap enough to
// call once for each of many ranges.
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

// Flush returns when all earlier writes to the state engine are durable, or when ctx ends.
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

// BurstIsOver reports whether the state engine should be flushed, because its memtables hold much data but little was
// written since the last call. It returns true once per burst, and should be called every second or two.
func (e *Engines) BurstIsOver() bool {
	b := &e.backlog
	total := b.total.Load()
	unflushed, came := total-b.begun.Load(), total-b.looked.Swap(total)
	peak := max(b.peak.Load(), came)
	b.peak.Store(peak)
	calm := came <= min(unflushed/calmShare, peak/peakShare)
	if !b.wanted.Swap(false) && (unflushed < burstBytes || !calm) {
		return false
	}
	b.reset()
	return true
}

func (b *backlog) reset() {
	b.begun.Store(b.total.Load())
	b.peak.Store(0)
}
