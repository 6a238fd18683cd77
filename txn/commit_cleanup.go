package txn

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/multicore"
)

// This file cleans up after parallel commits. Nobody waits for that, because the commit is announced to the
// leaseholders first, which costs no Raft entry. The rest is done for all transactions of an interval together, so that
// it costs two entries for each range and interval instead of two for each range and transaction:
//
//	commit ─→ announce ─→ … cleanupInterval … ─→ finalize records ─→ resolve intents ─→ (next interval) delete records
//
// If a step fails, the GC queue of the record's range repeats the whole cleanup later.
const (
	cleanupInterval = 50 * time.Millisecond
	// cleanupKeys is the number of keys at which a cleanup starts early, and maxAnnounced the most of one transaction.
	cleanupKeys, maxAnnounced = 4096, 512
	// announceTimeout is short because the cleanup soon makes an announcement unnecessary.
	announceTimeout = time.Second
)

// finishParallelCommit starts the cleanup of an implicitly committed transaction with the given lock spans.
func (db *DB) finishParallelCommit(committed *kvpb.Transaction, spans []kvpb.Span) {
	w, r := &release{txn: committed, spans: spans}, &db.resolver
	// Receipts are kept for single keys only.
	if len(spans) <= maxAnnounced && !slices.ContainsFunc(spans, func(s kvpb.Span) bool { return len(s.EndKey) > 0 }) {
		select {
		case r.commits <- w:
			select {
			case r.announcements <- w:
			default: // Other transactions wait for the cleanup instead.
			}
			return
		default:
		}
	}
	w.end = endCommitted
	r.add(w)
}

func (r *resolver) runAnnouncements() {
	for {
		var requests []kvpb.Request
		select {
		case <-r.ctx.Done():
			return
		case w := <-r.announcements:
			requests = w.appendRequests(nil, kvpb.AnnounceCommit, w.txn.Resolution())
		}
		for more := true; more && len(requests) < resolverBatch; {
			select {
			case w := <-r.announcements:
				requests = w.appendRequests(requests, kvpb.AnnounceCommit, w.txn.Resolution())
			default:
				more = false
			}
		}
		r.send(requests, announceTimeout)
	}
}

// appendRequests appends a request for each of the transaction's keys.
func (w *release) appendRequests(requests []kvpb.Request, kind kvpb.Kind, args *kvpb.ResolveArgs) []kvpb.Request {
	requests = slices.Grow(requests, len(w.spans))
	for _, s := range w.spans {
		requests = append(requests, kvpb.Request{Kind: kind, Key: s.Key, Resolve: args})
	}
	return requests
}

// send sends a batch of the cleanup. It returns nil if that has failed.
func (r *resolver) send(requests []kvpb.Request, timeout time.Duration) []kvpb.Response {
	ctx, cancel := context.WithTimeout(r.ctx, timeout)
	defer cancel()
	response, err := r.db.config.Sender.Send(ctx, &kvpb.BatchRequest{
		Header: kvpb.Header{Gateway: r.db.config.Node}, Requests: requests,
	})
	if err != nil {
		r.db.config.Logger.Debug("failed to clean up after finished transactions", "error", err)
		return nil
	}
	return response.Responses
}

// runCleanups collects the transactions of each interval and starts their cleanup.
func (r *resolver) runCleanups() {
	// Several cleanups run at once only under heavy load, or if a range is slow or unavailable.
	slots := make(chan struct{}, multicore.Workers(16, 1))
	resolved := make(chan []*release, cap(slots))
	var commits, deletions []*release
	var due <-chan time.Time // nil while there is nothing to do
	for keys := 0; ; {
		start := false
		select {
		case <-r.ctx.Done():
			return
		case w := <-r.commits:
			commits, keys = append(commits, w), keys+len(w.spans)
		case some := <-resolved:
			deletions = append(deletions, some...)
		case <-due:
			start = true
		}
		if !start && keys < cleanupKeys {
			if due == nil {
				due = time.After(cleanupInterval)
			}
			continue
		}
		select {
		case slots <- struct{}{}:
		case <-r.ctx.Done():
			return
		}
		finalize, remove := commits, deletions
		commits, deletions, keys, due = nil, nil, 0, nil
		r.work.Go(func() {
			done := r.cleanUp(finalize, remove)
			if <-slots; len(done) > 0 {
				select {
				case resolved <- done:
				case <-r.ctx.Done():
				}
			}
		})
	}
}

// cleanUp finalizes the records of commits and resolves their intents, and deletes the records of deletions. It returns
// the transactions whose records can be deleted next.
func (r *resolver) cleanUp(commits, deletions []*release) (resolved []*release) {
	requests := make([]kvpb.Request, 0, len(commits)+len(deletions))
	for _, w := range commits {
		requests = append(requests, kvpb.Request{Kind: kvpb.FinalizeTxn, Key: w.txn.Key, Resolve: w.txn.Resolution()})
	}
	for _, w := range deletions {
		requests = append(requests, kvpb.Request{Kind: kvpb.DeleteTxn, Key: w.txn.Key, Resolve: w.txn.Resolution()})
	}
	responses := r.send(requests, resolverTimeout)
	if responses == nil {
		return nil
	}
	requests = nil
	for i, w := range commits {
		if responses[i].Found {
			args := w.txn.Resolution()
			args.Receipts = true
			requests, resolved = w.appendRequests(requests, kvpb.ResolveIntent, args), append(resolved, w)
		}
	}
	// A range evaluates a sorted batch faster, because it need not look for overlaps.
	slices.SortFunc(requests, func(a, b kvpb.Request) int {
		return cmp.Or(bytes.Compare(a.Key, b.Key), bytes.Compare(a.Resolve.Txn.ID[:], b.Resolve.Txn.ID[:]))
	})
	for part := range slices.Chunk(requests, cleanupKeys/4) {
		for ok := true; len(part) > 0; {
			if part, ok = r.resolve(part); !ok {
				return nil
			}
		}
	}
	return resolved
}
