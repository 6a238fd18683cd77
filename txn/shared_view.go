package txn

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// This file lets other nodes read on behalf of a transaction, for distributed queries:
//
//	gateway:     Txn.Share ─→ SharedView ──────→ DB.NewReader ─→ Reader.Send …    other node
//	             Txn.AddReads ←──────── spans ── Reader.Reads
//
// A Reader never moves its timestamp, because only the gateway knows all reads that a move must validate. The gateway
// must not use what a Reader has read until AddReads has succeeded.

// SharedView is a View in a form that can be sent to another node as JSON. It includes the transaction's intents, but
// not its buffered writes; see Txn.CanShare.
type SharedView struct {
	Transaction []byte        `json:"transaction"` // an encoded kvpb.Transaction
	Sequence    int32         `json:"sequence"`
	LockTimeout time.Duration `json:"lockTimeout,omitempty"`
	// Untouched is set if the transaction has neither written nor locked anything. See Batch.Coarse.
	Untouched bool `json:"untouched,omitempty"`

	view   View
	readAt hlc.Timestamp
}

// CanShare reports whether other nodes can read a span. They cannot if the transaction has writes there that only its
// gateway knows, or if it is backdated.
func (t *Txn) CanShare(span kvpb.Span) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return !t.buffer.touches(span) && t.backdated == nil
}

// Share waits until the transaction's flushed writes have reached their ranges, and returns a view for other nodes. It
// fails as Send does.
func (t *Txn) Share(ctx context.Context, view View) (*SharedView, error) {
	if err := t.awaitAllFlushes(ctx); err != nil {
		return nil, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := t.usableAtLocked(&view); err != nil {
		return nil, err
	}
	c := *t.txn
	if s := view.snapshot; s != t.snapshot {
		c.ReadTimestamp, c.UncertaintyLimit, c.ObservedTimestamps = s.timestamp, s.uncertaintyLimit, s.observed
	}
	t.sent = true
	return &SharedView{
		Transaction: c.Append(nil), Sequence: view.Sequence, LockTimeout: t.lockTimeout,
		Untouched: t.buffer.empty() && t.locks.empty(), view: view, readAt: c.ReadTimestamp,
	}, nil
}

// AddReads records the spans that Readers have read under a result of Share, as if the transaction had read them
// itself. It fails with a retryable error if the snapshot has moved since Share, and the spans have changed meanwhile.
func (t *Txn) AddReads(ctx context.Context, shared *SharedView, spans []kvpb.Span) error {
	if faultinject.Broken(faultinject.SharedReadsAreRecorded) {
		return nil
	}
	for _, span := range spans {
		if err := t.checkRead(ctx, span.Key, &shared.view); err != nil {
			return err
		}
	}
	for readAt := shared.readAt; ; {
		t.mu.Lock()
		t.newestSeen = t.newestSeen.Max(shared.readAt)
		t.shown.newest = t.shown.newest.Max(shared.readAt)
		s := shared.view.snapshot
		if s == t.snapshot {
			t.mu.Unlock()
			if err := t.record(ctx, spans, readAt, readKind{isQuery: true}); err != nil {
				return t.fail(err)
			}
			return nil
		}
		present := s.timestamp
		if present == readAt {
			for _, span := range spans {
				s.reads.add(span)
			}
			t.mu.Unlock()
			return nil
		}
		t.mu.Unlock()
		if err := t.refreshSpans(ctx, spans, readAt, present); err != nil {
			return t.fail(err)
		}
		readAt = present
	}
}

// TryRemovingUncertainty calls RemoveUncertainty if view is the current one and nothing depends on its snapshot yet. It
// reports whether it did. The errors are those of RemoveUncertainty.
func (t *Txn) TryRemovingUncertainty(ctx context.Context, view View) (bool, error) {
	t.mu.Lock()
	current := view.snapshot == t.snapshot
	t.mu.Unlock()
	if !current || !t.CanTakeSnapshot() {
		return false, nil
	}
	return true, t.RemoveUncertainty(ctx)
}

// Reader makes non-locking reads under another node's SharedView. It is safe for concurrent use.
type Reader struct {
	db   *DB
	view *SharedView

	mu    sync.Mutex
	txn   *kvpb.Transaction // guarded by mu; immutable
	reads spanSet           // guarded by mu
}

// NewReader returns a Reader, which need not be closed. It fails if the view is malformed.
func (db *DB) NewReader(view *SharedView) (*Reader, error) {
	r := &Reader{db: db, view: view, txn: new(kvpb.Transaction)}
	return r, r.txn.Unmarshal(view.Transaction)
}

var errNotARead = errors.New("a shared view allows only non-locking reads")

// Send executes a batch of non-locking reads. It ignores the batch's View. After any error, the caller must discard all
// that the Reader has read. IsUncertain recognizes the error for a value in the uncertainty interval.
func (r *Reader) Send(ctx context.Context, b *Batch) ([]kvpb.Response, error) {
	if classify(b.Requests) != (requestKinds{reads: true}) || b.Latest || b.AllWrites || b.Commit {
		return nil, errNotARead
	}
	for i := range b.Requests {
		b.Requests[i].Sequence = r.view.Sequence
	}
	request := &kvpb.BatchRequest{Header: b.header(), Requests: b.Requests}
	request.Gateway, request.LockTimeout = r.db.config.Node, r.view.LockTimeout
	coarse := b.Coarse && len(b.Requests) > 1 && r.view.Untouched
	if coarse {
		request.Mode, request.Changes = kvpb.ModeCoarse, false
	}
	r.mu.Lock()
	request.Txn = r.txn
	r.mu.Unlock()
	response, err := r.db.config.Sender.Send(ctx, request)
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if now := response.Txn; now != nil && len(now.ObservedTimestamps) > len(r.txn.ObservedTimestamps) {
		c := *r.txn
		c.ObservedTimestamps, r.txn = now.ObservedTimestamps, &c
	}
	for _, span := range readSpans(b.Requests, response.Responses, coarse) {
		r.reads.add(span)
	}
	return b.inOrder(response.Responses), nil
}

// Reads returns spans that cover all reads so far, for AddReads. They take at most about 256 KiB.
func (r *Reader) Reads() []kvpb.Span {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(mergeSpans(r.reads.spans))
}

// IsUncertain reports whether a Reader has met a value in the uncertainty interval.
func IsUncertain(err error) bool { return errors.As(err, new(*kvpb.UncertaintyError)) }
