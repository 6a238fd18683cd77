package server

import (
	"bytes"
	"sync"
	"sync/atomic"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// checkCopy sets the fields of a scan's response that kvpb.Copy describes.
func (x *execution) checkCopy(r *kvpb.Request, a *kvpb.Response) error {
	c := r.Copy
	if x.guard == nil || // A follower does not keep its GC threshold in memory.
		!x.batch.IsNonLockingRead() || !bytes.Equal(r.Key, c.Span.Key) || !bytes.Equal(r.EndKey, c.Span.EndKey) {
		return nil
	}
	a.Timestamp = x.readAt
	since := c.At
	if c.Confirmed.LessEq(x.readAt) {
		since = since.Max(c.Confirmed)
	}
	unwritten := x.replica.lastWrites.latest(x, c.Span).Less(since)
	// Garbage collection may have removed a tombstone at or below the threshold without a trace.
	if since.LessEq(*x.replica.gcThreshold.Load()) || x.readAt.Less(since) {
		return nil
	}
	if faultinject.Broken(faultinject.CachedScansAreChecked) {
		a.Found = true
		return nil
	}
	changed, few, err := x.reader.ChangedKeys(c.Span, since, unwritten, c.MaxChanges)
	if err != nil {
		return err
	}
	o := x.readOptions(r)
	if !few { // They may be the intents of one large transaction, which the next attempt ignores once it is pushed.
		_, err := x.reader.GetAll(changed[:1], o)
		return err
	}
	o.TargetBytes = x.batch.TargetBytes
	a.Rows, err = x.reader.GetAll(changed, o)
	a.Found = len(a.Rows) == len(changed)
	return err
}

// lastWrites has an upper bound for the timestamps of the versions in each index of a range. It shows that a copy is
// current without a look at the state engine, whose memtables cannot be searched by time. It begins to record when the
// first copy is made, and anew with each lease and each descriptor. It is safe for concurrent use.
//
// A batch notes its versions under its latches and before it is proposed. Those that it cannot have noted, because
// recording began later or because another replica proposed them, are below the clock reading in floor.
type lastWrites struct {
	active atomic.Bool

	mu                sync.Mutex // guards the following fields
	lease, generation int64
	floor             hlc.Timestamp
	byIndex           *[indexBuckets]hlc.Timestamp
}

// indexBuckets is the number of groups into which the indexes are hashed.
const indexBuckets = 61

func bucketOf(table, index uint32) uint32 { return (table*7 + index) % indexBuckets }

// renewLocked starts anew if the batch has another lease or descriptor.
func (w *lastWrites) renewLocked(x *execution) {
	generation := x.replica.raft.Descriptor().Generation
	if w.byIndex == nil || w.lease != x.lease.Sequence || w.generation != generation {
		w.active.Store(true)
		w.lease, w.generation, w.byIndex = x.lease.Sequence, generation, new([indexBuckets]hlc.Timestamp)
		w.floor = x.server.Clock.Now()
	}
}

// note records the versions of a batch that is about to be proposed. Its timestamps must be below the clock.
func (w *lastWrites) note(x *execution) {
	if !w.active.Load() || (len(x.writer.Versions) == 0 && x.sstable == nil) {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.renewLocked(x); x.sstable != nil {
		w.floor = x.server.Clock.Now()
	}
	for _, v := range x.writer.Versions {
		if table, index, _, ok := keys.DecodeIndex(v.Key); ok {
			last := &w.byIndex[bucketOf(table, index)]
			*last = last.Max(v.Timestamp)
		}
	}
}

// latest returns an upper bound for the versions in a span. The batch must have opened its view of the state engine.
func (w *lastWrites) latest(x *execution, span kvpb.Span) hlc.Timestamp {
	table, index, columns, ok := keys.DecodeIndex(span.Key)
	if !ok || bytes.Compare(keys.PrefixEnd(span.Key[:len(span.Key)-len(columns)]), span.EndKey) < 0 {
		return hlc.MaxTimestamp
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.renewLocked(x)
	return w.floor.Max(w.byIndex[bucketOf(table, index)])
}
