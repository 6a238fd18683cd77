package txn

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// NameLock is a lock on a key that never has a value and only represents an object, such as a table. Name locks
// conflict in the same way as row locks.
type NameLock struct {
	Key      []byte
	Strength kvpb.LockStrength
}

// The marks of name locks lie above those of row locks. They count the downgrades, so that a delayed downgrade cannot
// release a lock that has been acquired again.
const (
	maxDowngrades = 1 << 24
	firstNameMark = maxSequence + maxDowngrades
)

// NameOptions specifies how to wait for name locks.
type NameOptions struct {
	Wait    kvpb.WaitPolicy // WaitBlock or WaitError
	Timeout time.Duration   // 0 for no timeout
	// Await waits until the locks are available, without taking them.
	Await bool
	// Yields is set if the caller can give up its place in the lock queue and ask again, which makes this wait the
	// first choice for breaking a deadlock. See kvpb.ModeYield.
	Yields bool
}

// LockNames locks names, all or none, independently of what the transaction reads and writes. The locks last until
// the transaction ends or DowngradeNames releases them.
//
// Any goroutine may call it at any time. That includes the commit, because a commit can wait for locks and must then be
// able to take part in a deadlock. Locks for a transaction that ends meanwhile are released at once, without an error.
// Errors: *kvpb.LockNotAvailableError, *kvpb.TransactionAbortedError.
func (t *Txn) LockNames(ctx context.Context, locks []NameLock, o NameOptions) error {
	if len(locks) == 0 {
		return nil
	}
	if !o.Await {
		t.prepareAnchor(ctx, locks[0].Key)
	}
	t.mu.Lock()
	if err := t.usableLocked(); err != nil && !errors.Is(err, errCommitting) && !t.victim {
		t.mu.Unlock()
		if errors.Is(err, errEnded) {
			return nil
		}
		return err
	}
	requests := make([]kvpb.Request, len(locks))
	spans := make([]kvpb.Span, len(locks))
	for i, l := range locks {
		requests[i] = kvpb.Request{Kind: kvpb.Get, Key: l.Key, Lock: l.Strength}
		spans[i] = kvpb.Span{Key: l.Key}
		if o.Await {
			requests[i].Kind, requests[i].EndKey = kvpb.Scan, keys.Next(l.Key)
		} else {
			t.noteNameLocked(l)
		}
	}
	present, mark := *t.txn, firstNameMark+t.downgrades
	t.mu.Unlock()
	// The keys have no values. Reading at the current time avoids any timestamp conflict.
	present.ReadTimestamp = present.ReadTimestamp.Max(t.db.config.Clock.Now())
	present.WriteTimestamp, present.UncertaintyLimit = present.WriteTimestamp.Max(
		present.ReadTimestamp), hlc.Timestamp{}
	header := kvpb.Header{
		Txn: &present, Gateway: t.gateway(), Wait: o.Wait, LockTimeout: o.Timeout, LockMark: mark,
	}
	if o.Yields {
		header.Mode = kvpb.ModeYield
	}
	response, err := t.db.config.Sender.Send(ctx, &kvpb.BatchRequest{Header: header, Requests: requests})
	t.mu.Lock()
	t.interrupted = t.interrupted || (err != nil && ctx.Err() != nil)
	over := t.state.over() || t.txn.ID != present.ID
	committing, prepared := t.state == stateCommitting, t.state == statePrepared
	if err == nil && !over {
		t.guarantees.add(response.Guarantees, 0)
		endsEarly := func(g kvpb.Guarantee) bool { return g.Until.Less(t.guarantees.relied) }
		if committing && slices.ContainsFunc(response.Guarantees, endsEarly) {
			err = errCommitting // The commit that is in flight could outlast the guarantee.
		}
	}
	t.mu.Unlock()
	switch {
	case prepared: // the transaction still needs its locks
		return nil
	case over:
		present.Status, present.PersistsLocks = kvpb.Aborted, false // This is not its true outcome.
		awaitRelease(ctx, t.db.release(&present, spans))
		return nil
	case err == nil || committing: // only the commit may decide the transaction's outcome
		return err
	default:
		return t.fail(err)
	}
}

// noteNameLocked records a lock that is about to be requested.
func (t *Txn) noteNameLocked(l NameLock) {
	t.anchorLocked(l.Key)
	if t.names == nil {
		t.names = map[string]kvpb.LockStrength{}
	}
	strongest, known := t.names[string(l.Key)]
	t.names[string(l.Key)] = max(strongest, l.Strength)
	if !known {
		t.locks.add(kvpb.Span{Key: l.Key})
	}
	if t.state == stateCommitting {
		t.lateNames = append(t.lateNames, kvpb.Span{Key: l.Key})
	}
}

// DowngradeNames weakens the transaction's name locks. For each entry of kept, it releases the locks on that key that
// are stronger than the entry's strength; LockNone releases all of them. It takes no new lock, so a weaker lock remains
// only if LockNames took one earlier. No request is sent for a key that was never locked more strongly.
func (t *Txn) DowngradeNames(ctx context.Context, kept []NameLock) {
	var spans [kvpb.LockUpdate][]kvpb.Span // the keys to downgrade, indexed by the strongest lock that remains
	t.mu.Lock()
	for _, l := range kept {
		if t.names[string(l.Key)] > l.Strength {
			spans[l.Strength] = append(spans[l.Strength], kvpb.Span{Key: l.Key})
		}
	}
	present, marks := t.txn, kvpb.SequenceRange{Start: firstNameMark, End: firstNameMark + t.downgrades}
	if slices.ContainsFunc(spans[:], func(s []kvpb.Span) bool { return len(s) > 0 }) {
		t.downgrades++
	}
	t.mu.Unlock()
	for strength := range spans {
		args := &kvpb.ResolveArgs{
			Txn: present.TxnMeta, Released: marks, Kept: kvpb.LockStrength(strength), Persisted: present.PersistsLocks,
		}
		t.sendRelease(ctx, args, spans[strength])
	}
}

// releaseLateNames releases the name locks that were requested while the commit was running, and that its EndTxn
// therefore did not list. It does nothing unless the transaction has ended.
func (t *Txn) releaseLateNames() {
	t.mu.Lock()
	spans := t.lateNames
	t.lateNames = nil
	if !t.state.over() || len(spans) == 0 {
		t.mu.Unlock()
		return
	}
	c := *t.txn
	t.mu.Unlock()
	// Names have no intents, so this status only releases the locks.
	c.Status, c.PersistsLocks = kvpb.Aborted, false
	t.db.release(&c, spans)
}
