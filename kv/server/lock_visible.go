package server

import (
	"errors"

	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// lockVisible evaluates a locking read in a mode that concerns only visible keys. It returns errMetLock if the request
// must first wait for the lock on one of the keys that it found.
func (x *execution) lockVisible(i int) error {
	r, a := &x.batch.Requests[i], &x.answers[i]
	first := len(x.effects.locked)
	var err error
	if r.IsFollow() {
		_, err = x.follow(r, a, r.Key, r.RefreshFrom, r.FollowedSequence())
	} else {
		err = x.read(i)
		if errors.As(err, new(*kvpb.WriteTooOldError)) || errors.As(err, new(*kvpb.LockConflictError)) {
			err = x.lockAfterReading(r, a)
		} else if r.Kind == kvpb.Get && !a.Found {
			x.effects.locked = x.effects.locked[:first]
		}
	}
	if x.batch.Wait == kvpb.WaitSkip {
		return err
	}
	meets := func(key []byte) bool {
		if x.guard.FirstConflict(concurrency.LockAccess{Span: kvpb.Span{Key: key}, Strength: r.Lock}) == nil {
			return false
		}
		x.met = append(x.met[:0], key)
		return true
	}
	for n := first; n < len(x.effects.locked); n++ {
		if meets(x.effects.locked[n].key) {
			x.effects.locked, err = x.effects.locked[:n], errMetLock
		}
	}
	if x.batch.Mode == kvpb.ModeFollow && (err == errMetLock || errors.As(err, new(*kvpb.LockConflictError))) {
		// Lock the earlier rows before waiting, as PostgreSQL does. A large batch then makes progress with each wait.
		if err := x.meetStoredLocks(); err != nil {
			return err
		}
		x.takeLocks()
	}
	if old, ok := errors.AsType[*kvpb.WriteTooOldError](err); ok && meets(old.Key) {
		return errMetLock
	}
	return err
}

// lockAfterReading is the slow path of lockVisible, for a span that has newer versions or intents. It reads the
// snapshot first and then checks for conflicts on the keys that it found.
func (x *execution) lockAfterReading(r *kvpb.Request, a *kvpb.Response) error {
	plain := *r
	plain.Lock, *a = kvpb.LockNone, kvpb.Response{}
	lock := func(key []byte) (returned bool, err error) {
		value, _, err := x.reader.Get(key, x.readOptions(r))
		if x.batch.Mode == kvpb.ModeFollow && errors.As(err, new(*kvpb.WriteTooOldError)) {
			return x.follow(r, a, key, x.readAt, 0)
		}
		if old, ok := errors.AsType[*kvpb.WriteTooOldError](err); ok && r.Lock == kvpb.LockKeyShare &&
			x.batch.Mode == kvpb.ModeIgnoreUpdates {
			if old.Deleted || x.reader.RefreshExistence(key, x.id, x.readAt, old.Actual) != nil {
				return false, err
			}
		} else if err != nil || value == nil { // no value: the key is skipped because it is locked
			return false, err
		}
		x.effects.locked = append(x.effects.locked, lockTaken{key, r.Lock})
		return true, nil
	}
	if r.Kind == kvpb.Get {
		value, at, err := x.reader.Get(r.Key, x.readOptions(&plain))
		if err != nil || value == nil {
			return err
		}
		if a.Found, err = lock(r.Key); a.Found {
			a.Value, a.Timestamp = value, at
		}
		return err
	}
	if err := x.scan(&plain, a); err != nil {
		return err
	}
	kept := a.Rows[:0]
	for _, row := range a.Rows {
		if returned, err := lock(row.Key); err != nil {
			return err
		} else if returned {
			kept = append(kept, row)
		}
	}
	a.Rows, a.NumKeys = kept, int64(len(kept))
	return nil
}

// follow adds the Revision of a row to a, and locks the row if it still has its key. The arguments are those of
// mvcc.Reader.Follow. It reports false if SKIP LOCKED omits the row.
func (x *execution) follow(
	r *kvpb.Request, a *kvpb.Response, key []byte, since hlc.Timestamp, sequence int32,
) (bool, error) {
	revision, left, err := x.reader.Follow(key, since, sequence)
	if err != nil {
		return false, err
	}
	if !left {
		o := x.readOptions(r)
		o.Timestamp = o.Timestamp.Max(revision.Timestamp)
		if revision.Value, _, err = x.reader.Get(key, o); err != nil || revision.Value == nil {
			return false, err
		}
		x.effects.locked = append(x.effects.locked, lockTaken{key, r.Lock})
	}
	a.Revisions = append(a.Revisions, revision)
	x.writeAt = x.writeAt.Max(revision.Timestamp.Next())
	return true, x.server.Clock.Update(x.writeAt) // Every served timestamp must be below the clock.
}
