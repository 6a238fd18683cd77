package server

import (
	"bytes"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
)

// As in PostgreSQL, the insertion of a duplicate key does not wait for a transaction that has only locked the existing
// row. The lock table does not know whether a key exists, so the request passes such locks at first. If its key turns
// out to be absent, it is sequenced again and waits for them.

// mayPassLocks reports whether a request needs a lock on its key only if that has no value.
func (x *execution) mayPassLocks(r *kvpb.Request) bool {
	inserts := r.Kind == kvpb.ConditionalPut && r.Expected == nil
	return (r.IfAbsent || inserts) && !x.awaitsAll
}

// meetPassedLocks returns errMetLock if the batch is about to lock or write a key whose lock it has passed. A batch
// with writes gets here only if all of its conditions have held.
func (x *execution) meetPassedLocks() error {
	for _, key := range x.guard.Passed() {
		isPassed := func(l lockTaken) bool { return bytes.Equal(l.key, key) }
		if x.info.writes || slices.ContainsFunc(x.effects.locked, isPassed) {
			x.awaitsAll = true
			return errMetLock
		}
	}
	return nil
}

// meetStoredChange returns errMetLock if the holder of a stored lock may be changing an existing key.
func (x *execution) meetStoredChange(key []byte) error {
	if !x.mayMeetStoredLocks() {
		return nil
	}
	return x.meetStoredLock(kvpb.Span{Key: key}, kvpb.LockShare) // This strength conflicts with the exclusive ones.
}
