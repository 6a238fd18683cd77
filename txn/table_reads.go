package txn

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Window is the interval in which the writes of a backdated transaction are missing from its tables, although it comes
// earlier in the serial order. No other serializable transaction may read them at a timestamp in (From, To).
type Window struct {
	Txn    kvpb.TxnID    `json:"txn"`
	Tables []uint32      `json:"tables"`
	From   hlc.Timestamp `json:"from"`
	To     hlc.Timestamp `json:"to"`
}

// tableReads records when the serializable transactions of one gateway have read each table, and the windows in which
// they must not. The ranges' timestamp caches cannot serve for that, because they forget the details within seconds.
type tableReads struct {
	since      hlc.Timestamp // at or above the reads before the node's start
	hasWindows atomic.Bool
	// slots is indexed by the remainder of a table's ID. Sharing a slot can cause a conflict but cannot hide one.
	slots [2048]tableSlot
}

type tableSlot struct {
	mu sync.Mutex
	// reader has read at latest, and all other transactions at or below second.
	reader         kvpb.TxnID
	latest, second hlc.Timestamp
	windows        []Window // without Txn and Tables
}

// maxWindows is the number of a slot's windows beyond which the two oldest are joined.
const maxWindows = 8

func (r *tableReads) lockSlot(table uint32) *tableSlot {
	s := &r.slots[int(table)%len(r.slots)]
	s.mu.Lock()
	return s
}

// firstReadable returns the first timestamp from at on that is in none of the windows.
func (s *tableSlot) firstReadable(at hlc.Timestamp) hlc.Timestamp {
	for _, w := range s.windows {
		if w.From.Less(at) && at.Less(w.To) {
			return s.firstReadable(w.To)
		}
	}
	return at
}

func (s *tableSlot) add(reader kvpb.TxnID, at hlc.Timestamp) {
	switch {
	case reader == s.reader:
		s.latest = s.latest.Max(at)
	case s.latest.Less(at):
		s.reader, s.latest, s.second = reader, at, s.latest
	default:
		s.second = s.second.Max(at)
	}
}

func (s *tableSlot) close(w Window) bool {
	if w.From.Less(s.second) || (s.reader != w.Txn && w.From.Less(s.latest)) {
		return false
	}
	s.windows = append(s.windows, Window{From: w.From, To: w.To})
	if len(s.windows) > maxWindows {
		a, b := s.windows[0], s.windows[1]
		s.windows = slices.Replace(s.windows, 0, 2, Window{From: a.From.Min(b.From), To: a.To.Max(b.To)})
	}
	return true
}

// CloseWindow keeps this node's serializable transactions from reading in a window. It returns false if one of them
// may have read one of the tables since the window's start.
func (db *DB) CloseWindow(w Window) bool {
	if w.From.Less(db.tableReads.since) {
		return false
	}
	db.tableReads.hasWindows.Store(true)
	return !slices.ContainsFunc(w.Tables, func(table uint32) bool {
		s := db.tableReads.lockSlot(table)
		defer s.mu.Unlock()
		return !s.close(w)
	})
}

func (t *Txn) obeysWindows() bool {
	return t.options.Isolation == kvpb.Serializable && t.options.AsOf.IsEmpty()
}

// noteTableReads records that the transaction relies on the state of some spans at a timestamp. It returns a retryable
// error if that is in a window. Every tracked read and every refresh passes through it.
func (t *Txn) noteTableReads(spans []kvpb.Span, at hlc.Timestamp) error {
	if !t.obeysWindows() {
		return nil
	}
	id, previous := t.ID(), uint32(0)
	for _, span := range spans {
		table, ok := keys.TableOf(span.Key)
		if !ok || table == previous {
			continue
		}
		previous = table
		s := t.db.tableReads.lockSlot(table)
		s.add(id, at)
		readable := s.firstReadable(at)
		s.mu.Unlock()
		if readable != at {
			return &kvpb.TransactionRetryError{Reason: kvpb.RetryRefreshFailed, Key: span.Key, At: readable}
		}
	}
	return nil
}

// leaveWindows moves the transaction past the windows of a key's table, so that noteTableReads need not fail.
func (t *Txn) leaveWindows(ctx context.Context, key []byte) error {
	if !t.db.tableReads.hasWindows.Load() || !t.obeysWindows() {
		return nil
	}
	table, ok := keys.TableOf(key)
	if !ok {
		return nil
	}
	at := t.ReadTimestamp()
	s := t.db.tableReads.lockSlot(table)
	readable := s.firstReadable(at)
	s.mu.Unlock()
	if readable == at {
		return nil
	}
	return t.refreshTo(ctx, readable)
}
