package mvcc

import (
	"bytes"
	"errors"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// ChangedKeys returns, in ascending order, the keys of span that have an intent, or a version at or after since. For
// all other keys, every read at or after since returns the same value and meets no uncertain one. ok is false if there
// are more than limit. If onlyIntents is set, the caller knows that there is no such version.
//
// A version at exactly since counts as a change, because the timestamp cache lets a transaction write at the timestamp
// of its own reads.
func (r *Reader) ChangedKeys(
	span kvpb.Span, since hlc.Timestamp, onlyIntents bool, limit int,
) (changed [][]byte, ok bool, err error) {
	if err := r.Open(); err != nil {
		return nil, false, err
	}
	if changed, err = r.intentKeys(span, limit+1); err != nil || onlyIntents {
		return changed, len(changed) <= limit, err
	}
	recent, err := r.versions.Clone(pebble.CloneOptions{IterOptions: timeBound(span, since.Prev(), hlc.MaxTimestamp)})
	if err != nil {
		return nil, false, err
	}
	defer recent.Close()
	for valid := recent.First(); valid && len(changed) <= limit; valid = recent.NextPrefix() {
		key, ts, err := engine.DecodeKey(recent.Key())
		if err != nil {
			return nil, false, err
		}
		if since.LessEq(ts) {
			changed = append(changed, bytes.Clone(key))
		}
	}
	ok = len(changed) <= limit
	slices.SortFunc(changed, bytes.Compare)
	return slices.CompactFunc(changed, bytes.Equal), ok, recent.Error()
}

// intentKeys returns up to limit keys of span that may have intents.
func (r *Reader) intentKeys(span kvpb.Span, limit int) (found [][]byte, _ error) {
	if r.narrowed || !r.hasLocks {
		return slices.Clone(r.lockedIn(span)), nil
	}
	r.locks.SetBounds(append(keys.AppendLock(nil, span.Key), 0), append(keys.AppendLock(nil, span.EndKey), 0))
	defer r.locks.SetBounds(nil, nil)
	for valid := r.locks.First(); valid && len(found) < limit; valid = r.locks.Next() {
		key, err := currentIntent(r.locks, &r.intent)
		if err != nil {
			return nil, err
		}
		found = append(found, bytes.Clone(key))
	}
	return found, r.locks.Error()
}

// GetAll returns the values of ascending keys as Get does. It returns no rows if they exceed o.TargetBytes. A
// *kvpb.LockConflictError lists several intents, as for a scan.
func (r *Reader) GetAll(wanted [][]byte, o *ReadOptions) (rows []kvpb.KeyValue, _ error) {
	var conflicts []kvpb.Lock
	for i, size := 0, 0; i < len(wanted) && len(conflicts) < maxConflicts; i++ {
		value, at, err := r.Get(wanted[i], o)
		if conflict, ok := errors.AsType[*kvpb.LockConflictError](err); ok {
			conflicts = append(conflicts, conflict.Locks...)
			continue
		}
		size += len(value)
		if err != nil || (o.TargetBytes > 0 && int64(size) > o.TargetBytes) {
			return nil, err
		}
		rows = append(rows, kvpb.KeyValue{Key: wanted[i], Value: value, Timestamp: at})
	}
	if len(conflicts) > 0 {
		return nil, &kvpb.LockConflictError{Locks: conflicts}
	}
	return rows, nil
}
