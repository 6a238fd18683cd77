package txn

import (
	"bytes"
	"context"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/multicore"
)

// Window is the interval in which the writes of a backdated transaction are missing from its tables, although it comes
// earlier in the serial order. No other serializable transaction may read them at a timestamp in (From, To).
type Window struct {
	Txn kvpb.TxnID `json:"txn"`
	// Spans cover the writes. Each lies within one table.
	Spans []kvpb.Span `json:"spans"`
	// Indexes has the indexes that some tables have at the commit. A read of any other index of such a table conflicts
	// too, because Spans lack the entries that a dropped index would have got.
	Indexes map[uint32][]uint32 `json:"indexes"`
	From    hlc.Timestamp       `json:"from"`
	To      hlc.Timestamp       `json:"to"`
}

// affects reports whether the writes could change the result of a read. Spans must be sorted and disjoint.
func (w *Window) affects(read kvpb.Span) bool {
	table, index, _, inIndex := keys.DecodeIndex(read.Key)
	kept, isListed := w.Indexes[table]
	inAffectedIndex := inIndex && isListed && !slices.Contains(kept, index)
	return inAffectedIndex || overlapsAny(read, w.Spans...)
}

// readLog records what the serializable transactions of one gateway have read, and the windows in which they must not
// read. It has the keys of recent reads, and only the tables of older ones. The ranges' timestamp caches cannot serve
// for this, because they mix all isolation levels, and a transaction's own reads hide those of others there.
type readLog struct {
	since      hlc.Timestamp // at or above the reads before the node's start
	windowsEnd atomic.Int64  // a wall time after all windows, or 0
	// stripes divides the transactions, and each stripe divides the tables. A window is closed in every stripe.
	stripes multicore.Striped[readLogStripe]
}

type readLogStripe [readLogShards]readLogShard

// These limit a readLogStripe to about 12 MiB. Exceeding one can cause a conflict but cannot hide one.
const (
	readLogShards  = 16
	tablesPerShard = 128
	readsPerShard  = 4096
	maxLoggedBytes = 96 // of a span
	// maxLoggedSpans is the number of spans from which those of one call are not logged individually.
	maxLoggedSpans = 256
	// maxWindows is the number of a table's windows beyond which the two oldest are joined.
	maxWindows = 8
)

type readLogShard struct {
	mu     sync.Mutex
	recent []loggedRead // a ring buffer
	next   int
	tables [tablesPerShard]tableReads
}

type loggedRead struct {
	reader kvpb.TxnID
	at     hlc.Timestamp
	table  *tableReads
	span   kvpb.Span
}

// tableReads is shared by the tables whose IDs have the same remainder.
type tableReads struct {
	// Among the reads that are not in the ring buffer, those of reader are at or below latest, and the others at or
	// below second.
	reader         kvpb.TxnID
	latest, second hlc.Timestamp
	windows        []closedWindow
}

type closedWindow struct {
	span     kvpb.Span
	from, to hlc.Timestamp
}

// stripeOf returns the stripe of a transaction.
func (l *readLog) stripeOf(id kvpb.TxnID) *readLogStripe { return l.stripes.At(uint32(id[0])) }

// place returns where the reads of a key are recorded, or nil if it is not in a table.
func (l *readLogStripe) place(key []byte) (*readLogShard, *tableReads) {
	table, ok := keys.TableOf(key)
	if !ok {
		return nil, nil
	}
	s := &l[table%readLogShards]
	return s, &s.tables[table/readLogShards%tablesPerShard]
}

// add logs a copy of a read, in the memory of the oldest one if the buffer is full.
func (s *readLogShard) add(r loggedRead) {
	if len(s.recent) < readsPerShard {
		s.recent = append(s.recent, loggedRead{})
	}
	old := &s.recent[s.next]
	if old.table != nil {
		old.table.add(old.reader, old.at)
	}
	r.span.Key, r.span.EndKey = append(old.span.Key[:0], r.span.Key...), append(old.span.EndKey[:0], r.span.EndKey...)
	*old, s.next = r, (s.next+1)%readsPerShard
}

func (t *tableReads) add(reader kvpb.TxnID, at hlc.Timestamp) {
	switch {
	case reader == t.reader:
		t.latest = t.latest.Max(at)
	case t.latest.Less(at):
		t.reader, t.latest, t.second = reader, at, t.latest
	default:
		t.second = t.second.Max(at)
	}
}

// firstReadable returns the first timestamp from at on at which a span is in none of the windows.
func (t *tableReads) firstReadable(span kvpb.Span, at hlc.Timestamp) hlc.Timestamp {
	for _, w := range t.windows {
		if w.from.Less(at) && at.Less(w.to) && overlapsAny(span, w.span) {
			return t.firstReadable(span, w.to)
		}
	}
	return at
}

// overlapsAny reports whether a span overlaps one of some sorted and disjoint spans.
func overlapsAny(span kvpb.Span, sorted ...kvpb.Span) bool {
	i := sort.Search(len(sorted), func(i int) bool { return bytes.Compare(span.Key, endOf(&sorted[i])) < 0 })
	return i < len(sorted) && bytes.Compare(sorted[i].Key, endOf(&span)) < 0
}

// cover returns the smallest span that contains two others. It has its own memory.
func cover(a, b kvpb.Span) kvpb.Span {
	bounds := [][]byte{a.Key, endOf(&a), b.Key, endOf(&b)}
	slices.SortFunc(bounds, bytes.Compare)
	return kvpb.Span{Key: bytes.Clone(bounds[0]), EndKey: bytes.Clone(bounds[3])}
}

// close is CloseWindow for sorted and disjoint spans that belong to t.
func (s *readLogShard) close(t *tableReads, w Window) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	conflicts := func(r loggedRead) bool {
		return r.table == t && r.reader != w.Txn && w.From.Less(r.at) && w.affects(r.span)
	}
	if w.From.Less(t.second) || (t.reader != w.Txn && w.From.Less(t.latest)) {
		return false
	}
	if slices.ContainsFunc(s.recent, conflicts) {
		return false
	}
	t.windows = append(t.windows, closedWindow{cover(w.Spans[0], w.Spans[len(w.Spans)-1]), w.From, w.To})
	if len(t.windows) > maxWindows {
		a, b := t.windows[0], t.windows[1]
		joined := closedWindow{cover(a.span, b.span), a.from.Min(b.from), a.to.Max(b.to)}
		t.windows = slices.Replace(t.windows, 0, 2, joined)
	}
	return true
}

// CloseWindow keeps this node's serializable transactions from reading in a window. It returns false if one of them
// may have read one of its spans since its start.
func (db *DB) CloseWindow(w Window) bool {
	if w.From.Less(db.readLog.since) {
		return false
	}
	for end := &db.readLog.windowsEnd; end.Load() <= w.To.WallTime; {
		end.CompareAndSwap(min(end.Load(), w.To.WallTime), w.To.WallTime+1)
	}
	for rest := mergeSpans(w.Spans); len(rest) > 0; {
		n := 1
		for n < len(rest) && mayJoin(&rest[0], &rest[n]) {
			n++
		}
		w.Spans, rest = rest[:n], rest[n:]
		for stripe := range db.readLog.stripes.All() {
			if shard, table := stripe.place(w.Spans[0].Key); shard == nil || !shard.close(table, w) {
				return false
			}
		}
	}
	return true
}

func (t *Txn) obeysWindows() bool {
	return t.options.Isolation == kvpb.Serializable && t.options.AsOf.IsEmpty()
}

// logReads calls readLog.add if the transaction is subject to windows.
func (t *Txn) logReads(spans []kvpb.Span, at hlc.Timestamp) error {
	if !t.obeysWindows() {
		return nil
	}
	return t.db.readLog.add(t.ID(), spans, at)
}

// add records that a transaction relies on the state of some spans at a timestamp. It returns a retryable error if that
// is in a window. Every tracked read and every refresh passes through it.
func (l *readLog) add(id kvpb.TxnID, spans []kvpb.Span, at hlc.Timestamp) error {
	for _, span := range spans {
		shard, table := l.stripeOf(id).place(span.Key)
		if shard == nil {
			continue
		}
		shard.mu.Lock()
		if len(spans) < maxLoggedSpans && len(span.Key)+len(span.EndKey) <= maxLoggedBytes {
			shard.add(loggedRead{id, at, table, span})
		} else {
			table.add(id, at)
		}
		readable := table.firstReadable(span, at)
		shard.mu.Unlock()
		if readable != at {
			return &kvpb.TransactionRetryError{Reason: kvpb.RetryRefreshFailed, Key: span.Key, At: readable}
		}
	}
	return nil
}

// leaveWindows moves the transaction past the windows that some requests would meet, so that logReads need not fail.
func (t *Txn) leaveWindows(ctx context.Context, requests []kvpb.Request) error {
	end := t.db.readLog.windowsEnd.Load()
	if end == 0 || !t.obeysWindows() {
		return nil
	}
	at := t.ReadTimestamp()
	if at.WallTime >= end {
		return nil
	}
	readable := at
	for i := range requests {
		q := &requests[i]
		if shard, table := t.db.readLog.stripeOf(t.ID()).place(q.Key); shard != nil {
			shard.mu.Lock()
			readable = table.firstReadable(kvpb.Span{Key: q.Key, EndKey: q.EndKey}, readable)
			shard.mu.Unlock()
		}
	}
	if readable == at {
		return nil
	}
	return t.refreshTo(ctx, readable)
}
