package txn

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
)

// The resolver finishes what a transaction leaves behind, in the background:
//
//	parallel commit ─→ record: COMMITTED ─┐
//	rollback ────────→ record: ABORTED ───┼→ locks released, several transactions in a batch ─→ done
//	commit ───────────────────────────────┘      └→ spans with many intents: one after the other
//
// Its queues are bounded: when one is full the one who adds to it does the work
// himself, so that transactions can't end faster than they are cleaned up after.
// What can't be released now is found by whoever meets it, and by the range of
// the record, which looks for ended transactions.
const (
	resolverQueue   = 4096
	resolverWorkers = 4
	resolverBatch   = 200 // spans
	resolverTimeout = 10 * time.Second
	// recordWorkers is how many records are told of their transaction's end at
	// the same time.
	recordWorkers = 16
	// longQueue bounds the transactions with spans of many intents that wait for
	// their turn. longPause is between two of their batches, which have longBatch
	// spans: together they may be a whole table, and each batch keeps others off its
	// spans.
	longQueue = 256
	longPause = 2 * time.Millisecond
	longBatch = 16
)

// ending says what a transaction's record must be told before its locks are
// released.
type ending uint8

const (
	endNothing ending = iota
	endAborted
	endCommitted // it is staged
)

// release is work for the resolver.
type release struct {
	txn   *kvpb.Transaction // ended; immutable
	spans []kvpb.Span
	end   ending
	done  chan struct{} // closed at the end
}

type resolver struct {
	db      *DB
	records chan *release
	queue   chan *release
	long    chan longRelease
	ctx     context.Context
	cancel  context.CancelFunc
	work    sync.WaitGroup
}

// longRelease is what is left of spans with many intents.
type longRelease struct {
	requests []kvpb.Request
	done     []chan struct{}
}

func (r *resolver) start(db *DB) {
	r.db = db
	r.records = make(chan *release, resolverQueue)
	r.queue = make(chan *release, resolverQueue)
	r.long = make(chan longRelease, longQueue)
	r.ctx, r.cancel = context.WithCancel(context.Background())
	for range recordWorkers {
		r.work.Go(r.runRecords)
	}
	for range resolverWorkers {
		r.work.Go(r.run)
	}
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

// do releases what a few transactions have left.
func (r *resolver) do(batch []*release) {
	var requests []kvpb.Request
	done := make([]chan struct{}, 0, len(batch))
	for _, w := range batch {
		args := &kvpb.ResolveArgs{Txn: w.txn.TxnMeta, Status: w.txn.Status, IgnoredSeqNums: w.txn.IgnoredSeqNums}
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

// resolve sends some resolutions, and returns what is left of spans that had
// too many intents for one request.
func (r *resolver) resolve(requests []kvpb.Request) (rest []kvpb.Request, ok bool) {
	ctx, cancel := context.WithTimeout(r.ctx, resolverTimeout)
	defer cancel()
	response, err := r.db.config.Sender.Send(ctx, &kvpb.BatchRequest{
		Header: kvpb.Header{Gateway: r.db.config.Node}, Requests: requests,
	})
	if err != nil {
		r.db.config.Logger.Debug("locks of ended transactions could not be released", "error", err)
		return nil, false
	}
	for i := range requests {
		if resume := response.Responses[i].Resume; resume != nil {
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

// doLong resolves spans with many intents piece by piece, with pauses, so that
// others' writes get their turn.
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

// endRecord tells a transaction's record of its end, and leaves in w the spans
// that its range has not dealt with by itself.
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
			return // somebody was faster; the spans are ours to release all the same
		}
		// It may have committed (its outcome was unknown), or be unreachable:
		// only its record can say.
		r.db.config.Logger.Debug("a transaction's record could not be told of its end", "transaction",
			w.txn.ID.Short(), "error", err)
		w.spans = nil
		return
	}
	w.spans = nil
	if t := response.Responses[0].Txn; t != nil {
		w.spans = t.LockSpans
	}
}

// closed is the channel of work that there was none of.
var closed = func() chan struct{} { c := make(chan struct{}); close(c); return c }()

// release gives up the locks of a transaction that has ended on the spans.
func (db *DB) release(ended *kvpb.Transaction, spans []kvpb.Span) <-chan struct{} {
	if len(spans) == 0 {
		return closed
	}
	w := &release{txn: ended, spans: spans}
	db.resolver.add(w)
	return w.done
}

// abort ends a transaction that may have laid intents, at its record.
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

// makeExplicit has the record of a transaction that is committed by its writes
// in flight say so, and then releases its locks.
func (db *DB) makeExplicit(committed *kvpb.Transaction, spans []kvpb.Span) {
	db.resolver.add(&release{txn: committed, spans: spans, end: endCommitted})
}

// abandon gives up what an aborted transaction holds. It is called with t.mu
// held and unlocks it: adding to a full queue means doing the work.
func (t *Txn) abandon() {
	t.status = kvpb.Aborted
	t.db.heartbeats.remove(t)
	aborted, spans := t.txn, mergeSpans(t.locks.spans)
	t.mu.Unlock()
	t.db.abort(aborted, spans)
}
