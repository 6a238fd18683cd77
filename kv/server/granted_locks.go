package server

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
)

// GrantedLocks lists the locks that this store knows in a span: those in memory, the stored ones and the intents. It
// returns all of them before the key end, which is that of the span unless there are more than about limit. A lock may
// be listed twice, or belong to a transaction that has ended. It is safe for concurrent use.
func (s *Server) GrantedLocks(span kvpb.Span, limit int) (locks []concurrency.GrantedLock, end []byte, _ error) {
	end = span.EndKey
	isBeyond := func(l concurrency.GrantedLock) bool { return bytes.Compare(l.Key, end) >= 0 }
	add := func(l concurrency.GrantedLock) bool {
		if isBeyond(l) {
			return false
		}
		l.Key = bytes.Clone(l.Key)
		locks = append(locks, l)
		if len(locks)%limit == 0 {
			slices.SortFunc(locks, func(a, b concurrency.GrantedLock) int { return bytes.Compare(a.Key, b.Key) })
			end = keys.Next(locks[limit/2].Key)
			locks = slices.DeleteFunc(locks, isBeyond)
		}
		return true
	}
	reading := s.mu.RLock()
	replicas := slices.Collect(maps.Values(s.replicas))
	reading.RUnlock()
	for _, r := range replicas { // A lock is stored before it leaves the memory, so the memory comes first.
		r.locks.EachGranted(span.Key, add)
	}
	iter, err := s.newLockIterator()
	if err != nil {
		return nil, nil, err
	}
	storedErr := eachPersistedLock(iter, span, func(l *kvpb.HeldLock) bool {
		return add(concurrency.GrantedLock{Key: l.Key, Txn: l.Txn.ID, Strength: l.Strength})
	})
	err = mvcc.EachIntent(iter, span, func(key []byte, intent *mvcc.Intent) bool {
		l := concurrency.GrantedLock{Key: key, Txn: intent.Txn.ID, Strength: kvpb.LockUpdate, Changes: true}
		if intent.Weak {
			l.Strength = kvpb.LockNoKeyUpdate
		}
		return add(l)
	})
	return locks, end, cmp.Or(storedErr, err, iter.Close())
}
