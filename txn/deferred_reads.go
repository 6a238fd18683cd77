package txn

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
)

// A serializable transaction need not refresh the read of a key that it has locked and will write. The lock keeps the
// key from changing, and the write verifies that, because the lock may be too weak or may have been refused. Such
// a read is deferred: it moves from Txn.reads to Txn.watched. A transaction that only updates rows by
// their keys is then left without anything to refresh, so the leaseholders can move its timestamp by themselves.

// maxDeferred limits the reads and the locks that deferReadsLocked compares with each other. Before a locking read it
// is called only for up to fewDeferred reads, so that it costs nothing in a transaction that keeps its reads.
const (
	maxDeferred = 128
	fewDeferred = 4
)

// deferReadsLocked defers the reads of the keys in the write buffer, and of those that the requests write. final is
// set if the commit is about to send these writes. Otherwise they must be certain to stay in the buffer.
func (t *Txn) deferReadsLocked(requests []kvpb.Request, final bool) {
	refreshes := !t.options.Isolation.IsWeak() && !t.options.StableSnapshot && t.state != stateCommitting
	hasWrites := !t.buffer.empty() || len(requests) > 0
	mayBeUndone := !final && t.watched.mark > 0
	isLarge := t.reads.condensedBytes > 0 || max(len(t.reads.spans), len(t.locks.spans), len(requests)) > maxDeferred
	if !refreshes || !hasWrites || mayBeUndone || isLarge {
		return
	}
	deferrable := func(read kvpb.Span) bool {
		isKey := func(s kvpb.Span) bool { return len(s.EndKey) == 0 && bytes.Equal(s.Key, read.Key) }
		writes := func(q kvpb.Request) bool {
			return (q.Kind == kvpb.Put || q.Kind == kvpb.Delete) && bytes.Equal(q.Key, read.Key)
		}
		isRow := len(read.EndKey) == 0 && isTableKey(read.Key)
		isWritten := isRow && (t.buffer.get(read.Key) != nil || slices.ContainsFunc(requests, writes))
		return isWritten && slices.ContainsFunc(t.locks.spans, isKey)
	}
	first := slices.IndexFunc(t.reads.spans, deferrable)
	if first < 0 {
		return
	}
	kept := t.reads.spans[:first:first] // A refresh in progress may share the slice.
	for i, read := range t.reads.spans[first:] {
		switch {
		case i > 0 && !deferrable(read):
			kept = append(kept, read)
		case !faultinject.Broken(faultinject.WritesCheckDeferredReads):
			t.watched.add(watchedRead{span: read, at: t.txn.ReadTimestamp})
		}
	}
	t.reads.spans = kept
	t.reads.measure()
	t.reads.version++
}

// resumeDeferredReads tracks the deferred reads in the usual way again, after a failed commit has undone some writes.
func (t *Txn) resumeDeferredReads(ctx context.Context) error {
	if t.options.Isolation.IsWeak() {
		return nil
	}
	t.mu.Lock()
	deferred := t.watched.reads
	t.watched.reads, t.watched.sizeBytes = nil, 0
	t.mu.Unlock()
	for _, r := range deferred {
		if err := t.record(ctx, []kvpb.Span{r.span}, r.at, readKind{}); err != nil {
			return err
		}
	}
	return nil
}
