package mvcc

import (
	"bytes"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// AddSSTable evaluates a bulk ingest. For each of the pairs (see kvpb.AppendPair) that is in span, it calls add in key
// order with a version at w.Timestamp. It returns the number of versions. A key that already has a live value causes a
// *kvpb.ConditionFailedError, unless it is the same value and was written at or after since. In that case an earlier
// attempt wrote it, and the key is skipped. The arguments of add are valid only during the call.
func (w *Writer) AddSSTable(
	add func(key, value []byte) error, pairs []byte, span kvpb.Span, since hlc.Timestamp,
) (added int64, err error) {
	return w.addVersions(add, pairs, span, w.Timestamp, func(key, value []byte) (p previous, skip bool, err error) {
		var present []byte
		if p, present, err = w.newest(key); err != nil {
			return p, false, err
		}
		switch {
		case present != nil && !since.IsEmpty() && since.LessEq(p.at) && bytes.Equal(present, value):
			return p, true, nil
		case present != nil:
			return p, false, &kvpb.ConditionFailedError{Key: bytes.Clone(key), Actual: bytes.Clone(present)}
		case p.exists && w.Timestamp.LessEq(p.at):
			return p, false, &kvpb.WriteTooOldError{Key: bytes.Clone(key), Timestamp: w.Timestamp, Actual: p.at.Next()}
		}
		return p, false, nil
	})
}

// Backfill is like AddSSTable, but it writes versions at the past timestamp at. It skips keys that have a version at or
// after that timestamp. An intent at or below it causes a *kvpb.LockConflictError.
func (w *Writer) Backfill(
	add func(key, value []byte) error, pairs []byte, span kvpb.Span, at hlc.Timestamp,
) (added int64, err error) {
	return w.addVersions(add, pairs, span, at, func(key, _ []byte) (p previous, skip bool, err error) {
		intent, err := w.IntentAt(key)
		if err == nil && intent != nil && intent.Txn.WriteTimestamp.LessEq(at) {
			err = &kvpb.LockConflictError{Locks: []kvpb.Lock{intent.lock(key)}}
		}
		if err == nil {
			p, _, err = w.newest(key)
		}
		return p, p.exists && at.LessEq(p.at), err
	})
}

// addVersions implements AddSSTable and Backfill. It calls look for each key unless the span is known to be empty. look
// returns the key's newest version and whether to skip the key.
func (w *Writer) addVersions(add func(key, value []byte) error, pairs []byte, span kvpb.Span, at hlc.Timestamp,
	look func(key, value []byte) (p previous, skip bool, err error)) (added int64, err error) {
	known, something := false, true
	var last []byte
	for len(pairs) > 0 {
		var key, value []byte
		if key, value, pairs, err = kvpb.NextPair(pairs); err != nil {
			return added, &kvpb.RequestError{Message: err.Error()}
		}
		if last != nil && bytes.Compare(last, key) >= 0 {
			return added, &kvpb.RequestError{Message: "the keys of an SSTable are not in ascending order"}
		}
		last = key
		if bytes.Compare(key, span.Key) < 0 {
			continue
		}
		if bytes.Compare(key, span.EndKey) >= 0 {
			break
		}
		if !known {
			if something, err = w.hasAnything(kvpb.Span{Key: key, EndKey: span.EndKey}); err != nil {
				return added, err
			}
			known = true
		}
		var p previous
		if something {
			var skip bool
			if p, skip, err = look(key, value); err != nil {
				return added, err
			}
			if skip {
				continue
			}
		}
		w.keyBuffer = engine.AppendVersion(w.keyBuffer[:0], key, at)
		w.valueBuffer = appendValue(w.valueBuffer[:0], notNil(value), hlc.Timestamp{}, hlc.Timestamp{})
		w.countVersion(key, notNil(value), len(w.valueBuffer), p)
		if err := add(w.keyBuffer, w.valueBuffer); err != nil {
			return added, err
		}
		added++
	}
	return added, nil
}

// hasAnything reports whether any key of span has a version, or may have an intent.
func (w *Writer) hasAnything(span kvpb.Span) (bool, error) {
	if w.hasLocks && (!w.narrowed || len(w.lockedIn(span)) > 0) {
		return true, nil
	}
	if err := w.Open(); err != nil {
		return false, err
	}
	w.scratch = engine.AppendKey(w.scratch[:0], span.Key)
	if !w.versions.SeekGE(w.scratch) {
		return false, w.versions.Error()
	}
	key, _, err := engine.DecodeKey(w.versions.Key())
	return bytes.Compare(key, span.EndKey) < 0, err
}
