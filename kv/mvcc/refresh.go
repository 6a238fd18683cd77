package mvcc

import (
	"bytes"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

func refreshFailed(key []byte, conflict kvpb.TxnMeta, at hlc.Timestamp) error {
	conflict.Key = bytes.Clone(conflict.Key)
	return &kvpb.TransactionRetryError{
		Reason: kvpb.RetryRefreshFailed, Key: bytes.Clone(key), Conflict: conflict, At: at,
	}
}

// Refresh checks that key has no version in (from, to] and no intent of
// another transaction at or below to. Otherwise it returns a
// *kvpb.TransactionRetryError.
func (r *Reader) Refresh(key []byte, id kvpb.TxnID, from, to hlc.Timestamp) error {
	intent, err := r.IntentAt(key)
	if err != nil {
		return err
	}
	if intent != nil {
		if err := r.refreshed(key, intent, id, from, to); err != nil {
			return err
		}
	}
	if err := r.Open(); err != nil {
		return err
	}
	if row, ok := r.cachedRow(key); ok && row.Timestamp.LessEq(from) {
		return nil
	}
	r.scratch = engine.AppendVersion(r.scratch[:0], key, to)
	if !r.versions.SeekPrefixGE(r.scratch) {
		return r.versions.Error()
	}
	_, ts, err := engine.DecodeKey(r.versions.Key())
	if err != nil {
		return err
	}
	if from.Less(ts) {
		return refreshFailed(key, kvpb.TxnMeta{}, ts)
	}
	return nil
}

// RefreshExistence checks that key has had a live version at all times in
// [from, to], and no intent of another transaction at or below to that may
// change that. Otherwise it returns a *kvpb.TransactionRetryError.
func (r *Reader) RefreshExistence(key []byte, id kvpb.TxnID, from, to hlc.Timestamp) error {
	intent, err := r.IntentAt(key)
	if err != nil {
		return err
	}
	if intent != nil && !intent.Weak {
		if err := r.refreshed(key, intent, id, from, to); err != nil {
			return err
		}
	}
	if err := r.Open(); err != nil {
		return err
	}
	r.scratch = engine.AppendVersion(r.scratch[:0], key, to)
	for valid := r.versions.SeekPrefixGE(r.scratch); valid; valid = r.versions.Next() {
		_, ts, err := engine.DecodeKey(r.versions.Key())
		if err != nil {
			return err
		}
		raw, err := r.versions.ValueAndErr()
		if err != nil {
			return err
		}
		value, _, err := decodeValue(raw)
		switch {
		case err != nil:
			return err
		case value == nil && from.Less(ts):
			return refreshFailed(key, kvpb.TxnMeta{}, ts)
		case ts.LessEq(from):
			return nil
		}
	}
	return r.versions.Error()
}

// RefreshRange is like Refresh for all keys of span. A block property filter skips the SSTable blocks that have no
// versions in (from, to]. A change is a *kvpb.TransactionRetryError.
func (r *Reader) RefreshRange(span kvpb.Span, id kvpb.TxnID, from, to hlc.Timestamp) error {
	if r.hasLocks {
		if err := r.refreshLocks(span, id, from, to); err != nil {
			return err
		}
	}
	iter, err := r.from.NewIter(timeBound(span, from, to))
	if err != nil {
		return err
	}
	defer iter.Close()
	for valid := r.pastDead(iter, span, from); valid; valid = iter.Next() {
		key, ts, err := engine.DecodeKey(iter.Key())
		if err != nil {
			return err
		}
		if from.Less(ts) && ts.LessEq(to) {
			return refreshFailed(key, kvpb.TxnMeta{}, ts)
		}
	}
	return iter.Error()
}

func (r *Reader) refreshLocks(span kvpb.Span, id kvpb.TxnID, from, to hlc.Timestamp) error {
	if r.narrowed {
		for _, key := range r.lockedIn(span) {
			intent, err := r.IntentAt(key)
			if err != nil {
				return err
			}
			if intent == nil {
				continue
			}
			if err := r.refreshed(key, intent, id, from, to); err != nil {
				return err
			}
		}
		return nil
	}
	iter, err := r.from.NewIter(&pebble.IterOptions{
		KeyTypes:   pebble.IterKeyTypePointsOnly,
		LowerBound: append(keys.AppendLock(nil, span.Key), 0),
		UpperBound: append(keys.AppendLock(nil, span.EndKey), 0)})
	if err != nil {
		return err
	}
	defer iter.Close()
	var intent Intent
	for iter.First(); iter.Valid(); iter.Next() {
		value, err := iter.ValueAndErr()
		if err != nil {
			return err
		}
		if err := intent.decode(value); err != nil {
			return err
		}
		if intent.Txn.ID == id || to.Less(intent.Txn.WriteTimestamp) {
			continue
		}
		lockKey, _, err := engine.DecodeKey(iter.Key())
		if err != nil {
			return err
		}
		key, err := keys.DecodeLock(lockKey)
		if err != nil {
			return err
		}
		if err := r.refreshed(key, &intent, id, from, to); err != nil {
			return err
		}
	}
	return iter.Error()
}
