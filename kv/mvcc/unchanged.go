package mvcc

import (
	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// Unchanged reports whether span has no intent, and no version at or after since. Every read at or after since then
// returns the same rows and meets no uncertain value. It may return false for a key whose intent was just resolved.
//
// A version at exactly since counts as a change, because the timestamp cache lets a transaction write at the timestamp
// of its own reads.
func (r *Reader) Unchanged(span kvpb.Span, since hlc.Timestamp) (bool, error) {
	if err := r.Open(); err != nil {
		return false, err
	}
	switch {
	case r.narrowed && len(r.lockedIn(span)) > 0:
		return false, nil
	case !r.narrowed && r.hasLocks:
		r.locks.SetBounds(append(keys.AppendLock(nil, span.Key), 0), append(keys.AppendLock(nil, span.EndKey), 0))
		defer r.locks.SetBounds(nil, nil)
		if r.locks.First() || r.locks.Error() != nil {
			return false, r.locks.Error()
		}
	}
	recent, err := r.versions.Clone(pebble.CloneOptions{IterOptions: timeBound(span, since.Prev(), hlc.MaxTimestamp)})
	if err != nil {
		return false, err
	}
	defer recent.Close()
	for valid := recent.First(); valid; valid = recent.NextPrefix() {
		if _, ts, err := engine.DecodeKey(recent.Key()); err != nil || since.LessEq(ts) {
			return false, err
		}
	}
	return recent.Error() == nil, recent.Error()
}
