package txn

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/txn/hlc"
)

// Loader writes many pairs past transactions: sorted tables that go into the ranges as
// they are, without intents, locks or a memtable. It is for keys that nobody reads or
// writes until a transaction that commits later says that they are there, and that are
// cleared if none does: rows and entries under new ids of indexes. That transaction
// must call MoveToPresent between the load and its commit, and before it reads what was
// loaded itself.
//
//	Add ─→ pairs, sorted where they don't come so ─→ one AddTable at a time ─→ ranges
//
// With NewBackfiller others may write to the index meanwhile, as long as nobody reads it.
//
// A Loader is for the keys of one index and belongs to one goroutine. Its errors are
// those of the ranges; a key that comes twice is a *kvpb.ConditionFailedError.
type Loader struct {
	db *DB
	// pairs are those not sent yet, as kvpb.AppendPair has them.
	pairs []byte
	// last is where the last of pairs begins. While ascending, pairs are in order, and
	// order is empty.
	last      int
	ascending bool
	order     []loadedPair
	spare     []byte     // another buffer
	flight    chan error // of the request under way; nil: there is none

	// at, if set, is when a backfill's versions are from; since is when the first of
	// pairs was read.
	at, since hlc.Timestamp
}

// loadedPair is a pair among unsorted ones.
type loadedPair struct {
	image uint64 // of the key behind the prefix that all have: most keys differ there
	at    uint32 // in Loader.pairs
}

// A Loader sends tables of loadTableBytes. Pairs that don't come in order are sorted
// up to loadSortBytes at a time: the tables of several such runs overlap.
const (
	loadTableBytes = 4 << 20
	loadSortBytes  = 8 << 20
)

// CanLoad reports whether all nodes understand what a Loader sends.
func (db *DB) CanLoad() bool { return db.config.Version.Active(version.SSTableIngestion) }

// CanDraw reports whether all nodes understand kvpb.AllocateSequence.
func (db *DB) CanDraw() bool { return db.config.Version.Active(version.SequenceAllocation) }

// CanPurge reports whether all nodes understand kvpb.Purge.
func (db *DB) CanPurge() bool { return db.config.Version.Active(version.Purges) }

// NewLoader returns a Loader. Finish or Close must be called.
func (db *DB) NewLoader() *Loader { return &Loader{db: db, ascending: true} }

// NewBackfiller returns a Loader for an index that all writers keep up since a time, at:
// what they have written or deleted since then stands against what is loaded. Pairs may
// be of rows as of any later time; ReadAt tells it. Keys must not be able to come twice.
func (db *DB) NewBackfiller(at hlc.Timestamp) *Loader {
	return &Loader{db: db, ascending: true, at: at}
}

// ReadAt tells when the pairs to be added next were read.
func (l *Loader) ReadAt(ts hlc.Timestamp) {
	if len(l.pairs) == 0 {
		l.since = ts
	}
}

// Add takes a copy of a pair.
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
	if len(l.pairs) < loadTableBytes || !l.ascending && len(l.pairs) < loadSortBytes {
		return nil
	}
	return l.flush(ctx)
}

// Finish sends what is left and waits until all is there.
func (l *Loader) Finish(ctx context.Context) error {
	err := l.flush(ctx)
	if waited := l.wait(); err == nil {
		err = waited
	}
	return err
}

// Close waits for what is under way. To be called where Finish is not.
func (l *Loader) Close() { _ = l.wait() }

func (l *Loader) wait() error {
	if l.flight == nil {
		return nil
	}
	err := <-l.flight
	l.flight = nil
	return err
}

// flush sends all pairs; the last request stays under way.
func (l *Loader) flush(ctx context.Context) error {
	if len(l.pairs) == 0 {
		return nil
	}
	if l.ascending {
		pairs := l.pairs
		if err := l.send(ctx, pairs); err != nil {
			return err
		}
		l.pairs, l.spare = l.spare[:0], pairs
		return nil
	}
	if err := l.sort(); err != nil {
		return err
	}
	var table []byte
	var before []byte
	for _, p := range l.order {
		key, value, _, err := kvpb.NextPair(l.pairs[p.at:])
		if err != nil {
			return err
		}
		if before != nil && bytes.Equal(before, key) {
			return &kvpb.ConditionFailedError{Key: bytes.Clone(key), Actual: bytes.Clone(value)}
		}
		before = key
		if len(table)+len(key)+len(value) > loadTableBytes && len(table) > 0 {
			if err := l.send(ctx, table); err != nil {
				return err
			}
			table = make([]byte, 0, loadTableBytes+64) // the other is being sent
		}
		table = kvpb.AppendPair(table, key, value)
	}
	l.pairs, l.order, l.ascending = l.pairs[:0], l.order[:0], true
	return l.send(ctx, table)
}

// sort makes order the order of pairs' keys.
func (l *Loader) sort() error {
	first, _, _, err := kvpb.NextPair(l.pairs)
	if err != nil {
		return err
	}
	common := len(first)
	for rest := l.pairs; len(rest) > 0; {
		var key []byte
		if key, _, rest, err = kvpb.NextPair(rest); err != nil {
			return err
		}
		common = min(common, len(key))
		for !bytes.Equal(first[:common], key[:common]) {
			common--
		}
	}
	keyAt := func(at uint32) []byte {
		key, _, _, _ := kvpb.NextPair(l.pairs[at:]) // it was read before
		return key[common:]
	}
	for at := 0; at < len(l.pairs); {
		key, _, rest, err := kvpb.NextPair(l.pairs[at:])
		if err != nil {
			return err
		}
		var image [8]byte
		copy(image[:], key[common:])
		l.order = append(l.order, loadedPair{binary.BigEndian.Uint64(image[:]), uint32(at)})
		at = len(l.pairs) - len(rest)
	}
	slices.SortFunc(l.order, func(a, b loadedPair) int {
		if a.image != b.image {
			return cmp.Compare(a.image, b.image)
		}
		return bytes.Compare(keyAt(a.at), keyAt(b.at))
	})
	return nil
}

// send sends sorted pairs once the request before is done. They must stay as they are
// until the next send.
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
		if last, _, rest, err = kvpb.NextPair(rest); err != nil {
			return err
		}
	}
	// What was sent before lies below the clock: so a range can tell an earlier attempt
	// of the request from another pair of the same key.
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
	flight := make(chan error, 1)
	l.flight = flight
	l.db.flights.Go(func() {
		_, err := l.db.config.Sender.Send(ctx, b)
		flight <- err
	})
	return nil
}

// MoveToPresent moves the transaction past all that this node knows to have happened,
// as after a Loader's Finish: it commits later, and reads what is there by now. Where
// what it has read has changed it must be restarted. A Snapshot transaction goes on
// reading where it did.
func (t *Txn) MoveToPresent(ctx context.Context) error {
	now := t.db.config.Clock.Now()
	t.mu.Lock()
	if err := t.usableLocked(); err != nil {
		t.mu.Unlock()
		return err
	}
	if t.options.Isolation.IsWeak() {
		// A ReadCommitted one reads anew with its next statement.
		c := t.changeLocked()
		c.WriteTimestamp = c.WriteTimestamp.Max(now)
		t.mu.Unlock()
		return nil
	}
	t.mu.Unlock()
	if err := t.refreshTo(ctx, now); err != nil {
		return t.fail(err)
	}
	return nil
}
