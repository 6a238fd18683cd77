package mvcc

import (
	"bytes"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// Resolve performs intent resolution for one key. If the transaction committed, its intent becomes a version at the
// commit timestamp. If it aborted, the intent is removed. If it was pushed, the intent moves to the new write
// timestamp. If it has rolled back to a savepoint, the intent loses the writes since then.
//
// Resolve reports whether the transaction had an intent on key. A missing intent is not an error, because
// another request may have resolved it already.
func (w *Writer) Resolve(key []byte, a *kvpb.ResolveArgs) (found bool, err error) {
	intent, err := w.IntentAt(key)
	switch {
	case err != nil:
		return false, err
	case intent != nil && intent.Txn.ID == a.Txn.ID:
		return true, w.resolve(key, intent, a)
	case !a.Receipts:
		return false, nil
	}
	if has, err := w.HasReceipt(key, a.Txn.ID); err != nil || !has {
		return false, err
	}
	return false, w.Batch.Delete(engine.AppendKey(nil, keys.Receipt(key, a.Txn.ID)), nil)
}

// HasReceipt reports whether an intent on key was resolved while its transaction was only implicitly committed. See
// kvpb.ResolveArgs.Implicit.
func (r *Reader) HasReceipt(key []byte, id kvpb.TxnID) (bool, error) {
	if err := r.Open(); err != nil {
		return false, err
	}
	r.scratch = engine.AppendKey(r.scratch[:0], keys.Receipt(key, id))
	return r.versions.SeekPrefixGE(r.scratch), r.versions.Error()
}

func (w *Writer) resolve(key []byte, intent *Intent, a *kvpb.ResolveArgs) error {
	switch {
	case a.Status == kvpb.Committed:
		if a.Implicit && !faultinject.Broken(faultinject.EarlyResolutionLeavesReceipt) {
			if err := w.Batch.Set(engine.AppendKey(nil, keys.Receipt(key, a.Txn.ID)), nil, nil); err != nil {
				return err
			}
		}
		s := intent.settle(a.Status, &a.Txn, a.IgnoredSeqNums)
		if err := w.removeIntent(key); err != nil || !s.version {
			// The intent yields no version if it belongs to an earlier epoch, was rolled back to a savepoint, or is
			// above the commit timestamp. The last case is a delayed request that the coordinator had already retried:
			// every write that was acknowledged to the coordinator is at or below the commit timestamp.
			return err
		}
		if invariants.Enabled && s.at.Less(intent.Txn.WriteTimestamp) {
			invariants.Violated("the intent on %x at %s commits lower, at %s", key, intent.Txn.WriteTimestamp, s.at)
		}
		p, _, err := w.newest(key)
		if err != nil {
			return err
		}
		if p.exists && s.at.LessEq(p.at) {
			return &kvpb.RequestError{Message: "an intent resolves below a committed version"}
		}
		return w.putVersion(key, &s, p, false)
	case a.Status == kvpb.Aborted:
		return w.removeIntent(key)
	case a.Status == kvpb.Pending && intent.Txn.Epoch < a.Txn.Epoch:
		// The transaction has restarted in a later epoch.
		return w.removeIntent(key)
	case a.Released.Start != 0:
		last := intent.Txn.Sequence
		if intent.Txn.Epoch != a.Txn.Epoch || last < a.Undone.Start || last > a.Undone.End {
			return nil
		}
		if !intent.undo(a.Undone.Start) {
			return w.removeIntent(key)
		}
		return w.putIntent(key, intent)
	case a.Status == kvpb.Pending &&
		(intent.Txn.WriteTimestamp.Less(a.Txn.WriteTimestamp) || intent.Local.Less(a.PendingAt.Timestamp)):
		intent.Txn.WriteTimestamp = intent.Txn.WriteTimestamp.Max(a.Txn.WriteTimestamp)
		// Readers that began before PendingAt can now treat the intent as written after they began.
		intent.Local = intent.Local.Max(a.PendingAt.Timestamp)
		return w.putIntent(key, intent)
	default:
		return nil
	}
}

// ResolveRange resolves the transaction's intents in span. It stops after limit intents or when the batch reaches
// limitBytes. It returns the number of intents resolved and the remaining span, which is nil if it is done.
func (w *Writer) ResolveRange(
	span kvpb.Span, a *kvpb.ResolveArgs, limit int64, limitBytes int,
) (resolved int64, resume *kvpb.Span, err error) {
	if !w.hasLocks || (w.narrowed && len(w.lockedIn(span)) == 0) {
		return 0, nil, nil
	}
	if limit <= 0 || w.Batch.Len() >= limitBytes {
		return 0, &span, nil
	}
	from, to := append(keys.AppendLock(nil, span.Key), 0), append(keys.AppendLock(nil, span.EndKey), 0)
	options := w.options
	options.LowerBound, options.UpperBound = from, to
	if err := w.Open(); err != nil {
		return 0, nil, err
	}
	iter, err := w.from.NewIter(&options)
	if err != nil {
		return 0, nil, err
	}
	defer iter.Close()
	var intent Intent
	for iter.First(); iter.Valid(); iter.Next() {
		key, err := currentIntent(iter, &intent)
		if err != nil {
			return 0, nil, err
		}
		if intent.Txn.ID != a.Txn.ID {
			continue
		}
		key = bytes.Clone(key)
		if resolved >= limit || w.Batch.Len() >= limitBytes {
			return resolved, &kvpb.Span{Key: key, EndKey: span.EndKey}, nil
		}
		if err := w.resolve(key, &intent, a); err != nil {
			return 0, nil, err
		}
		resolved++
	}
	return resolved, nil, iter.Error()
}

// IntentGroup summarizes intents of one transaction.
type IntentGroup struct {
	Txn  kvpb.TxnMeta
	Span kvpb.Span // from the first of them to the last
}

// maxGroupedBytes limits the values that GroupIntents reads.
const maxGroupedBytes = 4 << 20

// GroupIntents groups the first limit intents in span by transaction, or fewer if they are large. next is the key at
// which to continue, or nil. Each colocated index has groups of its own.
func GroupIntents(from engine.Reader, span kvpb.Span, limit int) (groups []IntentGroup, next []byte, err error) {
	iter, err := from.NewIter(&pebble.IterOptions{
		KeyTypes:   pebble.IterKeyTypePointsOnly,
		LowerBound: append(keys.AppendLock(nil, span.Key), 0), UpperBound: append(keys.AppendLock(nil, span.EndKey), 0),
	})
	if err != nil {
		return nil, nil, err
	}
	defer iter.Close()
	positions, size := map[kvpb.TxnID]int{}, 0
	var intent Intent
	for iter.First(); iter.Valid(); iter.Next() {
		key, err := currentIntent(iter, &intent)
		if err != nil {
			return nil, nil, err
		}
		if limit == 0 || size > maxGroupedBytes {
			return groups, bytes.Clone(key), nil
		}
		limit, size = limit-1, size+len(intent.Value)
		at, known := positions[intent.Txn.ID]
		if !known || !keys.MayShareSpan(groups[at].Span.Key, key) {
			at = len(groups)
			positions[intent.Txn.ID] = at
			intent.Txn.Key = bytes.Clone(intent.Txn.Key)
			groups = append(groups, IntentGroup{Txn: intent.Txn, Span: kvpb.Span{Key: bytes.Clone(key)}})
		}
		g := &groups[at]
		g.Span.EndKey = append(append(g.Span.EndKey[:0], key...), 0)
	}
	return groups, nil, iter.Error()
}

// currentIntent decodes the intent at an iterator's position and returns its key. Both alias the iterator's memory.
func currentIntent(iter *pebble.Iterator, intent *Intent) (key []byte, err error) {
	lockKey, _, err := engine.DecodeKey(iter.Key())
	if err != nil {
		return nil, err
	}
	value, err := iter.ValueAndErr()
	if err != nil {
		return nil, err
	}
	if err := intent.decode(value); err != nil {
		return nil, err
	}
	return keys.DecodeLock(lockKey)
}
