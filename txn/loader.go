package txn

import (
	"bytes"
	"context"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Loader bulk-ingests key-value pairs as SSTables, outside any transaction and without intents or locks. Use it only
// for an index ID that no committed descriptor refers to yet. The data becomes visible when a transaction commits that
// descriptor, and a cleanup job deletes it if none does. That transaction must call MoveToPresent after the load,
// before it commits or reads the data.
//
//	Add ─→ buffer, sorted if necessary ─→ one ingestion request at a time ─→ ranges
//
// A Loader from NewBackfiller allows concurrent writes to the index, but no reads. Other Loaders can fill one index
// concurrently, but a key that two of them add is reported as a duplicate only if its two
// values differ.
//
// A Loader handles the keys of one index and is not safe for concurrent use. It returns the ranges' errors, and a
// *kvpb.ConditionFailedError for a duplicate key.
type Loader struct {
	db *DB
	// pairs holds the unsent pairs in the encoding of kvpb.AppendPair.
	pairs []byte
	// last is the offset of the last pair. While ascending is set, the pairs are sorted.
	last      int
	ascending bool
	sorter    runSorter
	// runs are earlier contents of pairs that have been sorted but not sent. held is their size as charged to budget.
	runs    [][]byte
	held    int64
	budget  budget.Pool
	spare   []byte     // the second buffer, for double buffering
	pending chan error // the result of the request in flight, or nil

	// at and since are used only by a backfill. at is the timestamp given to NewBackfiller, at which the loaded
	// versions are written. since is the timestamp at which the first of the buffered pairs was read (see ReadAt).
	at, since hlc.Timestamp
}

// A Loader sends SSTables of loadTableBytes. It sorts unordered input in runs of loadSortBytes, and holds up to
// loadHeldBytes of compressed runs in order to merge them. The SSTables of different merges overlap, which makes
// ingesting and compacting them several times as expensive.
const (
	loadTableBytes = 4 << 20
	loadSortBytes  = 8 << 20
	loadHeldBytes  = 256 << 20
)

// NewLoader returns a Loader. Finish or Close must be called. budget, which may be nil, provides the memory for sorting
// more than a few megabytes at once.
func (db *DB) NewLoader(budget budget.Pool) *Loader {
	return &Loader{db: db, ascending: true, budget: budget}
}

// NewBackfiller returns a Loader for an index that all writers have maintained since the timestamp at. Their writes and
// deletions take precedence over the loaded pairs. The pairs may be read at any later timestamp, which the caller
// reports with ReadAt. The keys must be unique.
func (db *DB) NewBackfiller(at hlc.Timestamp, budget budget.Pool) *Loader {
	return &Loader{db: db, ascending: true, at: at, budget: budget}
}

// ReadAt sets the timestamp at which the following pairs were read.
func (l *Loader) ReadAt(ts hlc.Timestamp) {
	if len(l.pairs) == 0 && len(l.runs) == 0 {
		l.since = ts
	}
}

// Add copies a pair into the buffer. It can send a full buffer, and then has the errors of Finish.
func (l *Loader) Add(ctx context.Context, key, value []byte) error {
	at := len(l.pairs)
	if at > 0 && l.ascending {
		last, _, _, err := kvpb.NextPair(l.pairs[l.last:])
		if err != nil {
			return err
		}
		if bytes.Compare(last, key) >= 0 {
			l.ascending = false
		}
	}
	l.pairs, l.last = kvpb.AppendPair(l.pairs, key, value), at
	if len(l.pairs) < loadTableBytes || (!l.ascending && len(l.pairs) < loadSortBytes) {
		return nil
	}
	return l.flush(ctx, false)
}

// Finish sends the remaining pairs and waits until all have been ingested. A key that exists already is a
// *kvpb.ConditionFailedError. The other errors are those of kv.Router.Send.
func (l *Loader) Finish(ctx context.Context) error {
	err := l.flush(ctx, true)
	if waited := l.wait(); err == nil {
		err = waited
	}
	return err
}

// Close waits for the request in flight, and releases the Loader's memory. It must be called if Finish is not.
func (l *Loader) Close() {
	_ = l.wait()
	l.releaseRuns()
}

func (l *Loader) wait() error {
	if l.pending == nil {
		return nil
	}
	err := <-l.pending
	l.pending = nil
	return err
}

// flush empties the buffer, without waiting for the last request. Unless all is set, it may hold the pairs back as a
// run.
func (l *Loader) flush(ctx context.Context, all bool) error {
	if l.ascending && len(l.runs) == 0 {
		pairs := l.pairs
		if len(pairs) == 0 {
			return nil
		}
		if err := l.send(ctx, pairs); err != nil {
			return err
		}
		l.pairs, l.spare = l.spare[:0], pairs
		return nil
	}
	run := l.sorter.sort(l.pairs)
	l.runs, l.pairs, l.ascending = append(l.runs, run), l.pairs[:0], true
	if !all && l.reserve(int64(cap(run))) {
		return nil
	}
	defer l.releaseRuns()
	var table []byte
	err := mergeRuns(l.runs, func(key, value []byte) error {
		if len(table)+len(key)+len(value) > loadTableBytes && len(table) > 0 {
			if err := l.send(ctx, table); err != nil {
				return err
			}
			table = make([]byte, 0, loadTableBytes+64) // The previous buffer is still in use.
		}
		table = kvpb.AppendPair(table, key, value)
		return nil
	})
	if err != nil {
		return err
	}
	return l.send(ctx, table)
}

// reserve charges n more bytes of runs to the budget, provided that as much stays free as the Loader then holds.
func (l *Loader) reserve(n int64) bool {
	held := l.held + n
	if l.budget == nil || held > loadHeldBytes || l.budget.Grow(n+held) != nil {
		return false
	}
	l.budget.Shrink(held)
	l.held = held
	return true
}

func (l *Loader) releaseRuns() {
	if l.held > 0 {
		l.budget.Shrink(l.held)
	}
	l.runs, l.held = nil, 0
}

// send waits for the previous request and then sends sorted pairs. They must not be modified until the next send.
func (l *Loader) send(ctx context.Context, pairs []byte) error {
	if err := l.wait(); err != nil {
		return err
	}
	first, _, _, err := kvpb.NextPair(pairs)
	if err != nil {
		return err
	}
	var last []byte
	for rest := pairs; len(rest) > 0; {
		key, _, next, err := kvpb.NextPair(rest)
		if err != nil {
			return err
		}
		if !keys.MayShareSpan(first, key) {
			if err := l.send(ctx, pairs[:len(pairs)-len(rest)]); err != nil {
				return err
			}
			return l.send(ctx, rest)
		}
		last, rest = key, next
	}
	// Give the request a new timestamp, which is above those of all earlier requests. A range that finds one of the
	// keys already present can then tell from its timestamp whether this request is being retried or the key is a
	// duplicate.
	now := l.db.config.Clock.Now()
	b := &kvpb.BatchRequest{
		Header: kvpb.Header{Timestamp: now, Gateway: l.db.config.Node},
		Requests: []kvpb.Request{
			{Kind: kvpb.AddSSTable, Key: first, EndKey: keys.Next(last), Value: pairs, RefreshFrom: now},
		},
	}
	if !l.at.IsEmpty() {
		b.Timestamp, b.Requests[0].Kind, b.Requests[0].RefreshFrom = l.since, kvpb.Backfill, l.at
	}
	result := make(chan error, 1)
	l.pending = result
	l.db.flushes.Go(func() {
		_, err := l.db.config.Sender.Send(ctx, b)
		result <- err
	})
	return nil
}

// MoveToPresent moves the transaction's timestamps to the node's current time, for example after a Loader has finished.
// It fails with a retryable error if earlier reads have changed, unless the transaction can be backdated. Below
// Serializable it moves only the write timestamp.
func (t *Txn) MoveToPresent(ctx context.Context) error {
	t.mu.Lock()
	err := t.usableLocked()
	t.mu.Unlock()
	if err != nil {
		return err
	}
	if t.options.Isolation.IsWeak() {
		t.CommitAfterPresent()
		return nil
	}
	return t.fail(t.refreshOrBackdate(ctx, t.db.config.Clock.Now()))
}

// CommitAfterPresent makes the transaction commit above the node's current time. It sends no request.
func (t *Txn) CommitAfterPresent() { t.CommitAfter(t.db.config.Clock.Now()) }

// CommitAfter makes the transaction's writes commit above a timestamp. It does not move the snapshot.
func (t *Txn) CommitAfter(at hlc.Timestamp) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.txn.WriteTimestamp.LessEq(at) {
		t.changeLocked().WriteTimestamp = at.Next()
	}
}

// RefreshToPresent moves the snapshot to the node's current time, at any isolation level. It fails with a retryable
// error if earlier reads have changed.
func (t *Txn) RefreshToPresent(ctx context.Context) error {
	if err := t.backdatingError(); err != nil {
		return t.fail(err)
	}
	if err := t.refreshTo(ctx, t.db.config.Clock.Now()); err != nil {
		return t.fail(err)
	}
	return nil
}
