package mvcc

import (
	"bytes"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// This file has the reads that serve rangefeeds.

// Version identifies a committed version.
type Version struct {
	Key       []byte
	Timestamp hlc.Timestamp
}

// Change returns a copy of a version and of the value before it. found is false if the view lacks the version.
func (r *Reader) Change(v Version) (c kvpb.Change, found bool, _ error) {
	if err := r.Open(); err != nil {
		return c, false, err
	}
	r.scratch = engine.AppendVersion(r.scratch[:0], v.Key, v.Timestamp)
	if !r.versions.SeekPrefixGE(r.scratch) || !bytes.Equal(r.versions.Key(), r.scratch) {
		return c, false, r.versions.Error()
	}
	c.Key, c.Timestamp = v.Key, v.Timestamp
	var err error
	if c.Value, c.Origin, err = r.copyVersion(); err == nil && r.versions.Next() {
		c.Previous, _, err = r.copyVersion()
	}
	if err != nil {
		return c, false, err
	}
	return c, true, r.versions.Error()
}

func (r *Reader) copyVersion() (value []byte, origin hlc.Timestamp, _ error) {
	raw, err := r.versions.ValueAndErr()
	if err == nil {
		value, origin, err = DecodeVersion(raw)
	}
	return bytes.Clone(value), origin, err
}

// Origin returns the origin timestamp of a version that Get has returned.
func (r *Reader) Origin(v Version) (hlc.Timestamp, error) {
	c, found, err := r.Change(v)
	if found || err != nil {
		return c.Origin, err
	}
	intent, err := r.IntentAt(v.Key)
	if intent == nil || err != nil {
		return hlc.Timestamp{}, err
	}
	return intent.Txn.Origin, nil
}

// Unresolved describes the intents of committed transactions that have yet to become versions.
type Unresolved struct {
	// Oldest is the lowest of their commit timestamps, or empty if there are no such intents.
	Oldest hlc.Timestamp
	// Some has up to maxUnresolved of them.
	Some []Settled
}

const maxUnresolved = 1000

// FindUnresolved adds to u the intents in span that will become versions at or below o.Timestamp. If an intent may do
// so but its transaction is not known to have ended, it returns a *kvpb.LockConflictError.
func (r *Reader) FindUnresolved(span kvpb.Span, o *ReadOptions, u *Unresolved) error {
	if !r.hasLocks || faultinject.Broken(faultinject.IntentsHoldBackResolved) {
		return nil
	}
	var conflicts []kvpb.Lock
	err := r.eachIntent(span, func(key []byte, i *Intent) (more bool) {
		if _, _, conflict, _ := o.sees(i); !conflict {
			return true
		}
		switch s, known := r.settle(i); {
		case !known:
			conflicts = append(conflicts, i.lock(key))
		case s.version && s.at.LessEq(o.Timestamp):
			if u.Oldest.IsEmpty() || s.at.Less(u.Oldest) {
				u.Oldest = s.at
			}
			if len(u.Some) < maxUnresolved {
				u.Some = append(u.Some, Settled{bytes.Clone(key), r.answer.Resolution()})
			}
		}
		return len(conflicts) < maxConflicts
	})
	if err == nil && len(conflicts) > 0 {
		return &kvpb.LockConflictError{Locks: conflicts}
	}
	return err
}

// eachIntent calls visit for the intents in span until it returns false. Its arguments are valid only during the call.
func (r *Reader) eachIntent(span kvpb.Span, visit func(key []byte, i *Intent) (more bool)) error {
	if r.narrowed {
		for _, key := range r.lockedIn(span) {
			if i, err := r.IntentAt(key); err != nil || (i != nil && !visit(key, i)) {
				return err
			}
		}
		return nil
	}
	if err := r.Open(); err != nil {
		return err
	}
	r.locks.SetBounds(append(keys.AppendLock(nil, span.Key), 0), append(keys.AppendLock(nil, span.EndKey), 0))
	defer r.locks.SetBounds(nil, nil)
	for valid := r.locks.First(); valid; valid = r.locks.Next() {
		key, _, err := engine.DecodeKey(r.locks.Key())
		if err == nil {
			key, err = keys.DecodeLock(key)
		}
		if err != nil {
			return err
		}
		raw, err := r.locks.ValueAndErr()
		if err == nil {
			err = r.intent.decode(raw)
		}
		if err != nil || !visit(key, &r.intent) {
			return err
		}
	}
	return r.locks.Error()
}
