package txn

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// A transaction commits only if it has held each of its locks without interruption. A leaseholder guarantees the locks
// in its memory until the end of a kvpb.Guarantee, and the earliest such end is a deadline for the commit. A
// transaction that takes longer renews its guarantees first, which fails if one of the leaseholders has died.
// kv/server/guarantees.go explains why that is safe.

// guarantees holds one guarantee for each range on which a transaction has taken locks. A range has several if it has
// changed its bounds or lost locks in between, and one for each colocated index.
type guarantees struct {
	list   []guarantee
	relied hlc.Timestamp // the deadline of the last EndTxn
}

type guarantee struct {
	kvpb.Guarantee
	mark int32 // the lowest kvpb.Header.LockMark of its locks
}

// add records the guarantees of a response, and reports whether one of the stores has too many locks.
func (g *guarantees) add(received []kvpb.Guarantee, mark int32) (crowded bool) {
	for i := range received {
		next := &received[i]
		crowded = crowded || next.Crowded
		known := g.continuedBy(next)
		if known == nil {
			g.list = append(g.list, guarantee{*next, mark})
			continue
		}
		known.Span, known.Until = covering(known.Span, next.Span), known.Until.Max(next.Until)
		known.Locks, known.mark = known.Locks+next.Locks, min(known.mark, mark)
	}
	return crowded
}

// continuedBy returns the guarantee for which next also vouches, or nil.
func (g *guarantees) continuedBy(next *kvpb.Guarantee) *guarantee {
	for i := len(g.list) - 1; i >= 0; i-- {
		if k := &g.list[i]; k.Range == next.Range && k.Generation == next.Generation && next.Since.LessEq(k.At) &&
			k.Since.LessEq(next.At) && keys.MayShareSpan(k.Span.Key, next.Span.Key) {
			return k
		}
	}
	return nil
}

// covering returns the smallest span that contains a and b.
func covering(a, b kvpb.Span) kvpb.Span {
	if len(a.EndKey) == 0 {
		a.EndKey = keys.Next(a.Key)
	}
	if bytes.Compare(b.Key, a.Key) < 0 {
		a.Key = b.Key
	}
	if bytes.Compare(b.Key, a.EndKey) >= 0 || bytes.Compare(b.EndKey, a.EndKey) > 0 {
		a.EndKey = endOf(&b)
	}
	return a
}

// release drops the guarantees whose locks were all taken with at least the given mark.
func (g *guarantees) release(mark int32) {
	g.list = slices.DeleteFunc(g.list, func(k guarantee) bool { return k.mark >= mark })
}

// inMemory returns the number of locks that were taken since the last call of persistLocks.
func (g *guarantees) inMemory() (locks int64) {
	for i := range g.list {
		locks += g.list[i].Locks
	}
	return locks
}

// until returns the time until which all locks are guaranteed.
func (g *guarantees) until() hlc.Timestamp {
	until := hlc.MaxTimestamp
	for i := 0; i < len(g.list) && !faultinject.Broken(faultinject.CommitsWithinGuarantees); i++ {
		until = until.Min(g.list[i].Until)
	}
	return until
}

// confirmLocks makes sure that the locks of the transaction and of its session have lasted until now, by any
// clock, and are guaranteed until at. If one was lost, the error is a *kvpb.TransactionAbortedError.
func (t *Txn) confirmLocks(ctx context.Context, at hlc.Timestamp) error {
	t.mu.Lock()
	session, locks := t.sessionLocks(), len(t.guarantees.list) > 0
	t.mu.Unlock()
	if err := session.confirm(ctx, at); err != nil || !locks {
		return err
	}
	clock := t.db.config.Clock
	t.mu.Lock()
	if at.Max(clock.Now().Add(clock.MaxOffset())).LessEq(t.guarantees.until()) {
		t.mu.Unlock()
		return nil
	}
	// Only the end of the transaction removes guarantees now, so the indexes stay valid.
	var requests []kvpb.Request
	for _, g := range t.guarantees.list {
		requests = append(requests,
			kvpb.Request{Kind: kvpb.RenewLocks, Key: g.Span.Key, EndKey: endOf(&g.Span), RefreshFrom: g.At})
	}
	c := *t.txn
	t.mu.Unlock()
	c.WriteTimestamp = c.WriteTimestamp.Max(at)
	response, err := t.db.config.Sender.Send(ctx,
		&kvpb.BatchRequest{Header: kvpb.Header{Txn: &c, Gateway: t.gateway()}, Requests: requests})
	if err != nil {
		return withIndex(err, -1)
	}
	byEnd := func(a, b kvpb.Guarantee) int { return a.Until.Compare(b.Until) }
	until := slices.MinFunc(response.Guarantees, byEnd).Until
	t.mu.Lock()
	defer t.mu.Unlock()
	for i := range requests {
		t.guarantees.list[i].Until = t.guarantees.list[i].Until.Max(until)
	}
	return nil
}

// excludesOthersLocked reports whether a transaction without writes has locks that its client may rely on. The weakest
// lock on a name only keeps an object from being replaced, which a snapshot does not need.
func (t *Txn) excludesOthersLocked() bool {
	for _, strength := range t.names {
		if strength > kvpb.LockKeyShare {
			return len(t.guarantees.list) > 0
		}
	}
	return len(t.guarantees.list) > 0 && t.lockedKeys > 0
}

// confirmPending makes sure that no other transaction has aborted this one and taken its locks. An EndTxn finds that
// out by itself.
func (t *Txn) confirmPending(ctx context.Context) error {
	t.mu.Lock()
	meta := t.txn.TxnMeta
	t.mu.Unlock()
	response, err := t.db.sendPush(ctx, kvpb.QueryTxn, &kvpb.PushArgs{Pushee: meta})
	if err == nil && response.Txn.Status != kvpb.Pending {
		return &kvpb.TransactionAbortedError{Reason: kvpb.AbortLockLost}
	}
	return withIndex(err, -1)
}

// commitDeadlineLocked returns the latest timestamp at which an EndTxn that is sent now may commit. It is never further
// ahead than a new guarantee would be, because LockNames can add one while the request is in flight.
func (t *Txn) commitDeadlineLocked() hlc.Timestamp {
	deadline := t.guarantees.until().Min(t.sessionLocks().until()).Min(cmp.Or(t.deadline, hlc.MaxTimestamp))
	if t.keeper != nil {
		deadline = deadline.Min(t.txn.WriteTimestamp.Max(t.db.config.Clock.Now()).Add(kvpb.GuaranteeDuration))
	}
	t.guarantees.relied = deadline
	return deadline
}

// persistLocks moves the transaction's locks from the memory of the leaseholders to the ranges' storage.
func (t *Txn) persistLocks(ctx context.Context) error {
	var requests []kvpb.Request
	t.mu.Lock()
	for i := range t.guarantees.list {
		if g := &t.guarantees.list[i]; g.Locks > 0 {
			requests = append(requests, kvpb.Request{Kind: kvpb.PersistLocks, Key: g.Span.Key, EndKey: endOf(&g.Span)})
			g.Locks = 0
		}
	}
	t.changeLocked().PersistsLocks = true
	t.mu.Unlock()
	err := sendResumable(requests, func(batch []kvpb.Request) (*kvpb.BatchResponse, error) {
		response, _, err := t.sendWithRefresh(ctx, &kvpb.BatchRequest{Requests: batch}, 0)
		return response, err
	})
	if err != nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		for i := range t.guarantees.list { // Any of them may still have locks in memory.
			t.guarantees.list[i].Locks++
		}
	}
	return withIndex(unambiguous(err), -1)
}

// sendResumable sends requests in batches, and follows their resume spans.
func sendResumable(requests []kvpb.Request, send func([]kvpb.Request) (*kvpb.BatchResponse, error)) error {
	for len(requests) > 0 {
		n := min(len(requests), resolverBatch)
		response, err := send(requests[:n:n])
		if err != nil {
			return err
		}
		var rest []kvpb.Request
		for i, q := range requests[:n] {
			if resume := response.Responses[i].Resume; resume != nil {
				q.Key = resume.Key
				rest = append(rest, q)
			}
		}
		requests = append(requests[n:], rest...)
	}
	return nil
}
