package txn

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/multicore"
)

// This file implements asynchronous intent resolution, which cleans up after a finished transaction:
//
//	parallel commit ─→ record: COMMITTED ─┐
//	rollback ────────→ record: ABORTED ───┼→ resolve intents, batched across transactions ─→ done
//	commit ───────────────────────────────┘      └→ spans with many intents: paced, one at a time
//
// Parallel commits of a few keys take the cheaper path in commit_cleanup.go instead.
//
// The queues are bounded. If one is full, the caller does the work itself, so transactions cannot finish faster than
// they are cleaned up. Any intent that is left is resolved by the next request that meets it, or by the GC queue of the
// record's range.
const (
	resolverQueue   = 4096
	resolverBatch   = 200 // spans
	resolverTimeout = 10 * time.Second
	// longQueue limits the queue of spans with many intents. They are resolved in batches of longBatch spans with
	// longPause in between, because they may cover a whole table and each batch blocks other requests.
	longQueue = 256
	longPause = 2 * time.Millisecond
	longBatch = 16
)

// recordUpdate is the final status that a transaction's record needs before its intents can be resolved.
type recordUpdate uint8

const (
	endNothing recordUpdate = iota
	endAborted
	endCommitted // the record of a parallel commit is STAGING and must become COMMITTED
)

// release is the cleanup of one finished transaction.
type release struct {
	txn   *kvpb.Transaction // immutable
	spans []kvpb.Span
	end   recordUpdate
	done  chan struct{} // closed when the cleanup is over
	// partial takes the place of txn for a transaction that goes on. onFailure is then called if its spans may not
	// have been resolved.
	partial   *kvpb.ResolveArgs
	onFailure func()
}

type resolver struct {
	db      *DB
	records chan *release
	queue   chan *release
	long    chan longRelease
	// commits and announcements are the queues of commit_cleanup.go.
	commits, announcements chan *release

	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup
}

// longRelease holds the resume spans of resolutions that had too many intents for one request.
type longRelease struct {
	requests []kvpb.Request
	done     []chan struct{}
}

func (r *resolver) start(db *DB) {
	r.db = db
	r.records = make(chan *release, resolverQueue)
	r.queue = make(chan *release, resolverQueue)
	r.long = make(chan longRelease, longQueue)
	r.commits, r.announcements = make(chan *release, resolverQueue), make(chan *release, resolverQueue)
	r.ctx, r.cancel = context.WithCancel(context.Background())
	for range multicore.Workers(16, 1) { // These mostly wait for replication.
		r.work.Go(r.runRecords)
	}
	for range multicore.Workers(4, 2) {
		r.work.Go(r.run)
		r.work.Go(r.runAnnouncements)
	}
	r.work.Go(r.runCleanups)
	r.work.Go(r.runLong)
}

func (r *resolver) stop() {
	r.cancel()
	r.work.Wait()
	for {
		select {
		case w := <-r.records:
			close(w.done)
		case w := <-r.queue:
			close(w.done)
		case l := <-r.long:
			l.end()
		default:
			return
		}
	}
}

func (r *resolver) add(w *release) {
	w.done = make(chan struct{})
	to := r.queue
	if w.end != endNothing {
		to = r.records
	}
	select {
	case to <- w:
		return
	default:
	}
	if r.ctx.Err() != nil {
		close(w.done)
		return
	}
	if w.end != endNothing {
		r.endRecord(w)
	}
	r.do([]*release{w})
}

func (r *resolver) runRecords() {
	for {
		select {
		case <-r.ctx.Done():
			return
		case w := <-r.records:
			r.endRecord(w)
			if len(w.spans) == 0 {
				close(w.done)
				continue
			}
			select {
			case r.queue <- w:
			default:
				r.do([]*release{w})
			}
		}
	}
}

func (r *resolver) run() {
	for {
		var batch []*release
		select {
		case <-r.ctx.Done():
			return
		case w := <-r.queue:
			batch = append(batch, w)
		}
		for spans := len(batch[0].spans); spans < resolverBatch; {
			select {
			case w := <-r.queue:
				batch = append(batch, w)
				spans += len(w.spans)
				continue
			default:
			}
			break
		}
		r.do(batch)
	}
}

// do resolves the intents and locks of several transactions.
func (r *resolver) do(batch []*release) {
	var requests []kvpb.Request
	done := make([]chan struct{}, 0, len(batch))
	for _, w := range batch {
		args := w.partial
		if args == nil {
			args = w.txn.Resolution()
		}
		for _, s := range w.spans {
			kind := kvpb.ResolveIntent
			if len(s.EndKey) > 0 {
				kind = kvpb.ResolveIntentRange
			}
			requests = append(requests, kvpb.Request{Kind: kind, Key: s.Key, EndKey: s.EndKey, Resolve: args})
		}
		done = append(done, w.done)
	}
	rest := longRelease{done: done}
	for len(requests) > 0 {
		n := min(len(requests), resolverBatch)
		left, ok := r.resolve(requests[:n:n])
		if !ok {
			for _, w := range batch {
				if w.partial != nil {
					w.onFailure()
				}
			}
			break
		}
		rest.requests = append(rest.requests, left...)
		requests = requests[n:]
	}
	if len(rest.requests) == 0 {
		rest.end()
		return
	}
	select {
	case r.long <- rest:
	default:
		r.doLong(&rest)
	}
}

// resolve sends a batch of intent resolutions and returns requests for their resume spans.
func (r *resolver) resolve(requests []kvpb.Request) (rest []kvpb.Request, ok bool) {
	responses := r.send(requests, resolverTimeout)
	if responses == nil {
		return nil, false
	}
	for i := range requests {
		if resume := responses[i].Resume; resume != nil {
			q := requests[i]
			q.Key, q.EndKey = resume.Key, resume.EndKey
			rest = append(rest, q)
		}
	}
	return rest, true
}

func (r *resolver) runLong() {
	for {
		select {
		case <-r.ctx.Done():
			return
		case l := <-r.long:
			r.doLong(&l)
		}
	}
}

// doLong resolves spans with many intents in batches, and pauses in between to let other writes through.
func (r *resolver) doLong(l *longRelease) {
	defer l.end()
	pause := time.NewTimer(0)
	defer pause.Stop()
	for len(l.requests) > 0 {
		select {
		case <-pause.C:
		case <-r.ctx.Done():
			return
		}
		n := min(len(l.requests), longBatch)
		rest, ok := r.resolve(l.requests[:n:n])
		if !ok {
			return
		}
		l.requests = append(rest, l.requests[n:]...)
		pause.Reset(longPause)
	}
}

func (l *longRelease) end() {
	for _, done := range l.done {
		close(done)
	}
}

// endRecord finalizes a transaction's record, and leaves in w the spans that the record's range has not resolved
// itself.
func (r *resolver) endRecord(w *release) {
	ctx, cancel := context.WithTimeout(r.ctx, resolverTimeout)
	defer cancel()
	present := *w.txn
	present.Status = kvpb.Pending
	response, err := r.db.config.Sender.Send(ctx, &kvpb.BatchRequest{
		Header: kvpb.Header{Txn: &present, Gateway: r.db.config.Node},
		Requests: []kvpb.Request{{Kind: kvpb.EndTxn, Key: present.Key, Sequence: present.Sequence,
			EndTxn: &kvpb.EndTxnArgs{Commit: w.end == endCommitted, LockSpans: w.spans}}},
	})
	if err != nil {
		if status, ok := errors.AsType[*kvpb.TransactionStatusError](err); ok && status.Status == w.txn.Status {
			return // A recovery has finalized the record first. The spans must still be resolved.
		}
		// Do not resolve anything. The transaction may have committed after an ambiguous result, or its record may be
		// unreachable.
		r.db.config.Logger.Debug("failed to finalize a transaction record", "transaction",
			w.txn.ID.Short(), "error", err)
		w.spans = nil
		return
	}
	w.spans = nil
	if t := response.Responses[0].Txn; t != nil {
		w.spans = t.LockSpans
	}
}

// closed is an already closed channel, for a cleanup that has nothing to do.
var closed = func() chan struct{} { c := make(chan struct{}); close(c); return c }()

// release resolves a finished transaction's intents and locks on the spans in the background.
func (db *DB) release(ended *kvpb.Transaction, spans []kvpb.Span) <-chan struct{} {
	if len(spans) == 0 {
		return closed
	}
	w := &release{txn: ended, spans: spans}
	db.resolver.add(w)
	return w.done
}

// abort aborts the record of a transaction that may have intents, and then resolves them in the background.
func (db *DB) abort(t *kvpb.Transaction, spans []kvpb.Span) <-chan struct{} {
	if len(spans) == 0 || t.Key == nil {
		return closed
	}
	c := *t
	c.Status = kvpb.Aborted
	w := &release{txn: &c, spans: spans, end: endAborted}
	db.resolver.add(w)
	return w.done
}

// abandon starts the cleanup of an aborted transaction. It is called with t.mu held and unlocks it, because adding to a
// full queue does the work synchronously.
func (t *Txn) abandon() {
	t.status = kvpb.Aborted
	t.db.heartbeats.remove(t)
	aborted, spans := t.txn, mergeSpans(t.locks.spans)
	t.mu.Unlock()
	t.db.abort(aborted, spans)
}
