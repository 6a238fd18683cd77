package mvcc

import (
	"bytes"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// Resolve finishes a transaction's intent on key: a committed one becomes a
// version at the transaction's write timestamp, an aborted one goes, a pending
// one moves to the write timestamp. It reports whether there was one. An
// intent of another transaction, or none, is no error: it was resolved before.
func (w *Writer) Resolve(key []byte, a *kvpb.ResolveArgs) (found bool, err error) {
	intent, err := w.IntentAt(key)
	if err != nil || intent == nil || intent.Txn.ID != a.Txn.ID {
		return false, err
	}
	return true, w.resolve(key, intent, a)
}

func (w *Writer) resolve(key []byte, intent *Intent, a *kvpb.ResolveArgs) error {
	switch {
	case a.Status == kvpb.Committed:
		s := intent.settle(a.Status, &a.Txn, a.IgnoredSeqNums)
		if err := w.removeIntent(key); err != nil || !s.version {
			// Without a version it is of an epoch that did not commit, or rolled back. Or
			// laid above the commit: by a request whose sender had given up on it and
			// repeated it, and that came late. What the coordinator got an answer for
			// lies at or below.
			return err
		}
		p, _, err := w.newest(key)
		if err != nil {
			return err
		}
		if p.exists && s.at.LessEq(p.at) {
			return &kvpb.RequestError{Message: "an intent resolves below a committed version"}
		}
		return w.putVersion(key, s.value, s.at, s.local, p, false)
	case a.Status == kvpb.Aborted:
		return w.removeIntent(key)
	case a.Status == kvpb.Pending && intent.Txn.Epoch < a.Txn.Epoch:
		// The transaction has given the epoch up.
		return w.removeIntent(key)
	case a.Status == kvpb.Pending &&
		(intent.Txn.WriteTimestamp.Less(a.Txn.WriteTimestamp) || intent.Local.Less(a.PendingAt.Timestamp)):
		intent.Txn.WriteTimestamp = intent.Txn.WriteTimestamp.Max(a.Txn.WriteTimestamp)
		// To those who began before, it is as if it had been laid then.
		intent.Local = intent.Local.Max(a.PendingAt.Timestamp)
		return w.putIntent(key, intent)
	default:
		return nil
	}
}

// ResolveRange resolves the transaction's intents in span, up to limit, and only
// while the batch is smaller than limitBytes. It returns how many they were and
// where to go on; nil: there are no more.
func (w *Writer) ResolveRange(
	span kvpb.Span, a *kvpb.ResolveArgs, limit int64, limitBytes int,
) (resolved int64, resume *kvpb.Span, err error) {
	if !w.hasLocks || w.narrowed && len(w.lockedIn(span)) == 0 {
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
	for iter.First(); iter.Valid(); iter.Next() {
		lockKey, _, err := engine.DecodeKey(iter.Key())
		if err != nil {
			return 0, nil, err
		}
		key, err := keys.DecodeLock(lockKey)
		if err != nil {
			return 0, nil, err
		}
		value, err := iter.ValueAndErr()
		if err != nil {
			return 0, nil, err
		}
		var intent Intent
		if err := intent.decode(value); err != nil {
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
