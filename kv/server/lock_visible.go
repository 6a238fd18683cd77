package server

import (
	"errors"

	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/kvpb"
)

// visibleOnly reports whether r is a locking read that concerns only the keys that its snapshot shows. See
// kvpb.Header.VisibleOnly.
func (x *execution) visibleOnly(r *kvpb.Request) bool {
	return x.batch.VisibleOnly && r.Lock != kvpb.LockNone && !x.info.writes
}

// lockVisible evaluates a locking read under VisibleOnly. It returns errMetLock if the request must first wait for
// the lock on one of the keys that it found.
func (x *execution) lockVisible(i int) error {
	r, a := &x.batch.Requests[i], &x.answers[i]
	first := len(x.effects.locked)
	err := x.read(i)
	if errors.As(err, new(*kvpb.WriteTooOldError)) || errors.As(err, new(*kvpb.LockConflictError)) {
		err = x.lockAfterReading(r, a)
	} else if r.Kind == kvpb.Get && !a.Found {
		x.effects.locked = x.effects.locked[:first]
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
	for _, l := range x.effects.locked[first:] {
		if meets(l.key) {
			return errMetLock
		}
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
	lock := func(key []byte) (locked bool, err error) {
		value, _, err := x.reader.Get(key, x.readOptions(r))
		if old, ok := errors.AsType[*kvpb.WriteTooOldError](err); ok && r.Lock == kvpb.LockKeyShare &&
			x.batch.IgnoreUpdates {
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
		if locked, err := lock(row.Key); err != nil {
			return err
		} else if locked {
			kept = append(kept, row)
		}
	}
	a.Rows, a.NumKeys = kept, int64(len(kept))
	return nil
}
