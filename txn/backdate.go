package txn

import (
	"context"
	"errors"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// A serializable transaction normally takes its place in the serial order at its commit timestamp, and a refresh shows
// that its reads still hold there. A migration beside a writer cannot show that. It is backdated instead: it takes its
// place at its snapshot, and shows that its writes might as well have been made there.
//
//	          snapshot                            commit
//	refresh:     │── no read key is written ───────→●
//	backdating:  ●←─────── no written key is read ───│
//
// From the refresh that fails, the transaction has two read timestamps. Its queries keep the snapshot. Its other reads
// move on and are refreshed as before, because the catalog and the constraints must be valid at the commit.

// Backdater supplies the knowledge of the schema and of the other nodes that backdating needs.
type Backdater interface {
	// MayReadNewest reports whether a key may show data from after the snapshot, as one in an index that the
	// transaction has built does. inView is set if the read has a View. It must be safe for concurrent use.
	MayReadNewest(key []byte, inView bool) bool
	// Confirm is called before each attempt to commit, with the spans that have been written through the transaction,
	// and with the tables in which MayReadNewest has admitted a read with a View. It must pass the writes that others
	// can read to DB.CloseWindow on all nodes, and returns false unless that succeeds. The commit also fails if another
	// transaction has written to one of the returned spans since the snapshot.
	Confirm(ctx context.Context, w Window, readNewest []uint32) (unchanged []kvpb.Span, ok bool, err error)
}

// backdating is the part of an epoch that this file uses.
type backdating struct {
	backdater Backdater // may be nil
	// checks are those reads of tables for which isQuery is false.
	checks spanSet
	// written covers the intents and, if there is a backdater, the writes of the commit.
	written    spanSet
	readNewest []uint32 // see Backdater.Confirm
	// backdated is the snapshot of the queries, and outdated is the error of its refresh. Both are nil until then.
	backdated *snapshot
	outdated  *kvpb.TransactionRetryError
}

// AllowBackdating lets MoveToPresent and Commit succeed although the results of queries have changed, until the
// transaction restarts. It has no effect below Serializable.
func (t *Txn) AllowBackdating(b Backdater) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.options.Isolation == kvpb.Serializable {
		t.backdater = b
	}
}

// IsBackdated reports whether the snapshot of the transaction's queries has stayed behind its read timestamp.
func (t *Txn) IsBackdated() bool { return t.backdatingError() != nil }

// backdatingError returns the conflict that has made the transaction backdated, or nil.
func (t *Txn) backdatingError() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.outdated == nil {
		return nil
	}
	return new(*t.outdated)
}

// isQuery reports whether a batch only has reads that backdating need not refresh. Those of a constraint check do not
// qualify unless they lock their keys, because a transaction at a weaker level could violate the constraint unnoticed.
func (b *Batch) isQuery(kinds requestKinds) bool {
	if b.View == nil || b.View.forCheck || b.Validated || b.TryLock || kinds.writes() {
		return false
	}
	isUnlocked := func(q kvpb.Request) bool { return b.Mode.IsProbe() || q.Kind != kvpb.Get || q.Lock == kvpb.LockNone }
	return !b.Latest || !slices.ContainsFunc(b.Requests, isUnlocked)
}

// snapshotForLocked returns the snapshot that a batch reads, or nil if it reads at the transaction's read timestamp.
func (t *Txn) snapshotForLocked(b *Batch, kinds requestKinds) *snapshot {
	if t.backdated == nil {
		return t.earlierSnapshotLocked(b.View)
	}
	readsNewest := func(q kvpb.Request) bool { return !isTableKey(q.Key) || t.backdater.MayReadNewest(q.Key, true) }
	if !b.isQuery(kinds) || slices.ContainsFunc(b.Requests, readsNewest) {
		return nil
	}
	return t.backdated
}

// noteRead records a serializable read for the backdating of this transaction and of others.
func (t *Txn) noteRead(ctx context.Context, spans []kvpb.Span, readAt hlc.Timestamp, kind readKind) error {
	t.mu.Lock()
	for _, span := range spans {
		if !kind.isQuery && isTableKey(span.Key) {
			t.checks.add(span)
		}
	}
	id, backdated := t.txn.ID, t.backdated
	t.mu.Unlock()
	err := t.db.readLog.add(id, spans, readAt)
	if err != nil || backdated == nil || readAt.LessEq(backdated.timestamp) {
		return err
	}
	return t.requireSnapshot(ctx, spans, readAt, !kind.isDirect)
}

// requireSnapshot fails if a backdated transaction has read data at readAt that its snapshot does not have.
func (t *Txn) requireSnapshot(ctx context.Context, spans []kvpb.Span, readAt hlc.Timestamp, inView bool) error {
	t.mu.Lock()
	at := t.backdated.timestamp
	spans = slices.DeleteFunc(slices.Clone(spans), func(s kvpb.Span) bool {
		table, inTable := keys.TableOf(s.Key)
		isExempt := !inTable || t.backdater.MayReadNewest(s.Key, inView)
		if inTable && isExempt && inView && !slices.Contains(t.readNewest, table) {
			t.readNewest = append(t.readNewest, table)
		}
		return isExempt
	})
	t.mu.Unlock()
	if err := t.logReads(spans, at); err != nil {
		return err
	}
	return t.refreshSpans(ctx, spans, at, readAt)
}

// refreshOrBackdate is refreshTo for a caller that does not need the snapshot of the queries to move.
func (t *Txn) refreshOrBackdate(ctx context.Context, to hlc.Timestamp) error {
	err := t.refreshTo(ctx, to)
	if !IsRowConflict(err) || !t.backdate(err) {
		return err
	}
	return t.refreshTo(ctx, to)
}

// backdate sets the reads of the queries aside after a failed refresh, if that is allowed and has not been done.
func (t *Txn) backdate(conflict error) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.backdater == nil || t.backdated != nil {
		return false
	}
	t.outdated, _ = errors.AsType[*kvpb.TransactionRetryError](conflict)
	t.backdated = &snapshot{t.txn.ReadTimestamp, t.txn.UncertaintyLimit, t.txn.ObservedTimestamps, t.reads}
	t.reads.reset()
	for _, span := range t.backdated.reads.spans {
		if !isTableKey(span.Key) {
			t.reads.add(span)
		}
	}
	for _, span := range t.checks.spans {
		t.reads.add(span)
	}
	return true
}

// confirmBackdating returns an error if the transaction is backdated, and must not commit at its read timestamp.
func (t *Txn) confirmBackdating(ctx context.Context) error {
	conflict := t.backdatingError()
	if conflict == nil {
		return nil
	}
	t.mu.Lock()
	backdater, readNewest := t.backdater, t.readNewest
	w := Window{Txn: t.txn.ID, From: t.backdated.timestamp, To: t.txn.ReadTimestamp}
	w.Spans = slices.Clone(t.written.spans)
	t.mu.Unlock()
	unchanged, ok, err := backdater.Confirm(ctx, w, readNewest)
	if err != nil {
		return err
	}
	if !ok {
		return conflict
	}
	return t.refreshSpans(ctx, unchanged, w.From, w.To)
}
