package server

import (
	"bytes"
	"context"
	"errors"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// The locks of locking reads are normally unreplicated, and a commit verifies that none was lost. A prepared
// transaction cannot fail that check any more, so it stores its locks in the ranges first. Requests never read the
// stored locks. Instead, each leaseholder copies them into its lock table before it serves the range.

// persistLocks evaluates a PersistLocks request.
func (x *execution) persistLocks(r *kvpb.Request, a *kvpb.Response) error {
	held := x.replica.locks.UnreplicatedLocks(x.id, spanOf(r))
	if r.Lock != kvpb.LockNone {
		// The lock table knows only the intents that a request has met.
		intent, err := x.reader.IntentAt(r.Key)
		if err != nil {
			return err
		}
		if intent != nil && intent.Txn.ID != x.id && x.guard.Ended(intent.Txn.ID) == nil &&
			(!intent.Weak || r.Lock != kvpb.LockKeyShare) {
			return &kvpb.TransactionRetryError{Reason: kvpb.RetryLockLost, Key: r.Key}
		}
		if len(held) == 0 || held[0].Strength < r.Lock {
			held = []kvpb.Lock{{Key: bytes.Clone(r.Key), Strength: r.Lock}}
		}
	}
	for _, l := range held {
		if x.intentsLeft <= 0 {
			a.Resume = &kvpb.Span{Key: l.Key, EndKey: r.EndKey}
			return nil
		}
		key := engine.AppendKey(nil, keys.PersistedLock(l.Key, x.id))
		l.Txn = x.txn.TxnMeta
		value := (&kvpb.PersistedLock{Txn: l.Txn, Strength: l.Strength}).Append(nil)
		if same, err := x.server.isStored(key, value); err != nil {
			return err
		} else if same {
			continue
		}
		if err := x.writer.Batch.Set(key, value, nil); err != nil {
			return err
		}
		x.intentsLeft--
		x.effects.persisted = append(x.effects.persisted, l)
	}
	return nil
}

// isStored reports whether a key of the state engine has the given value.
func (s *Server) isStored(key, value []byte) (bool, error) {
	stored, closer, err := s.Engines.State.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer closer.Close()
	return bytes.Equal(stored, value), nil
}

func decodePersistedLock(key, value []byte) (kvpb.Lock, error) {
	var stored kvpb.PersistedLock
	err := stored.Unmarshal(bytes.Clone(value))
	if err == nil && (stored.Strength == kvpb.LockNone || stored.Strength > kvpb.LockUpdate) {
		err = errors.New("malformed persisted lock")
	}
	return kvpb.Lock{Key: key, Txn: stored.Txn, Strength: stored.Strength}, err
}

// eachPersistedLock calls fn for each stored lock on the keys of a span.
func (s *Server) eachPersistedLock(span kvpb.Span, fn func(*kvpb.Lock) error) error {
	if len(span.EndKey) == 0 {
		span.EndKey = keys.Next(span.Key)
	}
	from, to := keys.TxnRecordSpan(span.Key, span.EndKey)
	iter, err := s.Engines.State.NewIter(&pebble.IterOptions{KeyTypes: pebble.IterKeyTypePointsOnly,
		LowerBound: engine.AppendKey(nil, from), UpperBound: engine.AppendKey(nil, to)})
	if err != nil {
		return err
	}
	defer iter.Close()
	for iter.First(); iter.Valid(); iter.Next() {
		local, _, err := engine.DecodeKey(iter.Key())
		if err != nil {
			return err
		}
		key, kind, err := keys.DecodeRangeLocal(local)
		if err != nil {
			return err
		}
		if kind != keys.KindPersistedLock {
			continue
		}
		l, err := decodePersistedLock(key, iter.Value())
		if err == nil {
			err = fn(&l)
		}
		if err != nil {
			return err
		}
	}
	return iter.Error()
}

// restorePersistedLocks copies the range's stored locks into its lock table.
func (r *replica) restorePersistedLocks(d *kvpb.RangeDescriptor) error {
	return r.server.eachPersistedLock(kvpb.Span{Key: d.Start, EndKey: d.End}, func(l *kvpb.Lock) error {
		r.locks.LockPersisted(l)
		return nil
	})
}

// deletePersistedLocks deletes the stored locks of a finished transaction in a span.
func (x *execution) deletePersistedLocks(id kvpb.TxnID, span kvpb.Span) error {
	return x.server.eachPersistedLock(span, func(l *kvpb.Lock) error {
		if l.Txn.ID != id {
			return nil
		}
		return x.writer.Batch.Delete(engine.AppendKey(nil, keys.PersistedLock(l.Key, id)), nil)
	})
}

// cleanPersistedLocks deletes those of the stored locks whose transactions have ended. No record lists the locks of a
// transaction that failed before it was prepared.
func (s *Server) cleanPersistedLocks(ctx context.Context, locks []kvpb.Lock) error {
	var requests []kvpb.Request
	ended := map[kvpb.TxnID]*kvpb.ResolveArgs{} // nil for a transaction that is alive
	for _, l := range locks {
		args, known := ended[l.Txn.ID]
		if !known {
			t, err := s.push(ctx, kvpb.PushTxn, &kvpb.PushArgs{Pushee: l.Txn, Type: kvpb.PushTouch})
			if err == nil {
				args = t.Resolution()
				args.Persisted = true
			} else if !errors.As(err, new(*kvpb.TransactionPushError)) {
				return err
			}
			ended[l.Txn.ID] = args
		}
		if args != nil {
			requests = append(requests, kvpb.Request{Kind: kvpb.ResolveIntent, Key: l.Key, Resolve: args})
		}
	}
	return s.sendResolutions(ctx, requests)
}
