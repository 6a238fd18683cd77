package engine

import (
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// Timings receives the durations of a store's disk work. The functions are called concurrently and must not block.
type Timings struct {
	// LogSync covers a durable write to the log engine. The others cover both engines.
	LogSync, Flush, Compaction, WriteStall func(time.Duration)
}

// attach makes the listener of one database report to t, which may be nil.
func (t *Timings) attach(l *pebble.EventListener) {
	if t == nil {
		return
	}
	flushEnd := l.FlushEnd
	l.FlushEnd = func(info pebble.FlushInfo) {
		flushEnd(info)
		t.Flush(info.TotalDuration)
	}
	l.CompactionEnd = func(info pebble.CompactionInfo) { t.Compaction(info.TotalDuration) }
	var stalled time.Time // Pebble holds the database's mutex while it reports stalls.
	l.WriteStallBegin = func(pebble.WriteStallBeginInfo) { stalled = time.Now() }
	l.WriteStallEnd = func() { t.WriteStall(time.Since(stalled)) }
}
