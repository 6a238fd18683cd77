package server

import (
	"bytes"
	"cmp"
	"context"
	"errors"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// The locks of locking reads are normally in the leaseholder's memory. A transaction moves its own to the ranges'
// storage when it is prepared, and when it has many and the store's memory for locks is used up:
//
//	lock table ── PersistLocks ─→ storage ── a request conflicts with one ─→ copy in the lock table, where it waits
//
// A lock is stored before it leaves the lock table, and a request looks at the lock table before the storage, so it
// cannot miss the lock. Most requests need not look, because of a summary in memory.

// storedLocks summarizes the stored locks of a range. It is immutable.
type storedLocks struct {
	first, last []byte     // bound the keys
	owner       kvpb.TxnID // is zero if there may be several
}

// noteStored adds locks of one transaction to the summary.
func (r *replica) noteStored(held []kvpb.HeldLock) {
	added := storedLocks{first: held[0].Key, last: held[0].Key, owner: held[0].Txn.ID}
	for i := range held {
		added.cover(held[i].Key, held[i].Key)
	}
	for {
		known, next := r.storedLocks.Load(), added
		if known != nil {
			next.cover(known.first, known.last)
			if known.owner != next.owner {
				next.owner = kvpb.TxnID{}
			}
		}
		if r.storedLocks.CompareAndSwap(known, &next) {
			return
		}
	}
}

func (s *storedLocks) cover(first, last []byte) {
	if bytes.Compare(first, s.first) < 0 {
		s.first = first
	}
	if bytes.Compare(last, s.last) > 0 {
		s.last = last
	}
}

// mayHave reports whether a span may have stored locks. s may be nil.
func (s *storedLocks) mayHave(span kvpb.Span) bool {
	if s == nil || bytes.Compare(span.Key, s.last) > 0 {
		return false
	}
	return bytes.Compare(span.Key, s.first) >= 0 || bytes.Compare(span.EndKey, s.first) > 0
}

// persistLocks evaluates a PersistLocks request.
func (x *execution) persistLocks(r *kvpb.Request, a *kvpb.Response) error {
	held, next := x.replica.locks.HeldBy(x.id, spanOf(r), int(x.storedLeft))
	if next != nil {
		a.Resume = &kvpb.Span{Key: next, EndKey: r.EndKey}
	}
	var value []byte
	for i := range held {
		value = held[i].Append(value[:0])
		if err := x.writer.Batch.Set(persistedLockKey(&held[i]), value, nil); err != nil {
			return err
		}
	}
	x.storedLeft -= int64(len(held))
	x.effects.persisted = append(x.effects.persisted, held...)
	return nil
}

func persistedLockKey(l *kvpb.HeldLock) []byte {
	return engine.AppendKey(nil, keys.PersistedLock(l.Key, l.Txn.ID, byte(l.Strength), l.First))
}

func decodePersistedLock(key, value []byte) (l kvpb.HeldLock, err error) {
	err = l.Unmarshal(bytes.Clone(value))
	if err == nil && (l.Strength == kvpb.LockNone || l.Strength > kvpb.LockUpdate) {
		err = errors.New("malformed persisted lock")
	}
	l.Key = key
	return l, err
}

func (s *Server) newLockIterator() (*pebble.Iterator, error) {
	return s.Engines.State.NewIter(&pebble.IterOptions{KeyTypes: pebble.IterKeyTypePointsOnly})
}

// eachPersistedLock calls visit for the stored locks in a span, in the order of their keys, until it returns false.
func eachPersistedLock(iter *pebble.Iterator, span kvpb.Span, visit func(*kvpb.HeldLock) bool) error {
	var from, to []byte
	if len(span.EndKey) == 0 {
		from = keys.PersistedLocks(span.Key)
		to = keys.PrefixEnd(from)
	} else {
		from, to = keys.TxnRecordSpan(span.Key, span.EndKey)
	}
	iter.SetBounds(engine.AppendKey(nil, from), engine.AppendKey(nil, to))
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
		l, err := decodePersistedLock(bytes.Clone(key), iter.Value())
		if err != nil || !visit(&l) {
			return err
		}
	}
	return iter.Error()
}

// findPersistedLocks finds out whether the range has stored locks.
func (r *replica) findPersistedLocks(d *kvpb.RangeDescriptor) error {
	found, err := r.server.hasPersistedLocks(d)
	if found {
		extent := d.Bounds().Extent()
		r.storedLocks.Store(&storedLocks{first: extent.Key, last: extent.EndKey})
	}
	return err
}

func (s *Server) hasPersistedLocks(d *kvpb.RangeDescriptor) (found bool, _ error) {
	iter, err := s.newLockIterator()
	if err != nil {
		return false, err
	}
	spans, err := engine.Spans(s.Engines.State, d.Bounds())
	for i := 0; i < len(spans) && err == nil && !found; i++ {
		err = eachPersistedLock(iter, spans[i], func(*kvpb.HeldLock) bool {
			found = true
			return false
		})
	}
	return found, cmp.Or(err, iter.Close())
}

// eachStored is eachPersistedLock with the batch's iterator, which shows the locks as of the first call.
func (x *execution) eachStored(span kvpb.Span, visit func(*kvpb.HeldLock) bool) (err error) {
	if x.stored == nil {
		if x.stored, err = x.server.newLockIterator(); err != nil {
			return err
		}
	}
	return eachPersistedLock(x.stored, span, visit)
}

// closeStored closes the iterator of eachStored. It returns err, or else the error from closing it.
func (x *execution) closeStored(err error) error {
	if x.stored != nil {
		err = cmp.Or(err, x.stored.Close())
		x.stored = nil
	}
	return err
}

// mayMeetStoredLocks reports whether the range may have stored locks of other transactions.
func (x *execution) mayMeetStoredLocks() bool {
	s := x.replica.storedLocks.Load()
	areOthers := s != nil && (s.owner != x.id || x.txn == nil)
	return areOthers && !faultinject.Broken(faultinject.StoredLocksAreMet)
}

// isBlockedBy reports whether a stored lock keeps the batch from locking its key at the given strength. Like the lock
// table, it records the lock of a committed transaction in the timestamp cache.
func (x *execution) isBlockedBy(l *kvpb.HeldLock, strength kvpb.LockStrength) bool {
	if l.Txn.ID == x.id || !concurrency.Conflicts(l.Strength, strength) {
		return false
	}
	ended := x.guard.Ended(l.Txn.ID)
	if ended != nil && ended.Status == kvpb.Committed {
		x.replica.reads.addHolder(kvpb.Span{Key: l.Key}, l.Strength, ended.TxnMeta)
	}
	return ended == nil
}

// meetStoredLock returns errMetLock if a stored lock blocks an access to a span. It has then copied the conflicting
// locks on the first such key to the lock table, where the next attempt waits for them.
func (x *execution) meetStoredLock(span kvpb.Span, strength kvpb.LockStrength) error {
	if !x.replica.storedLocks.Load().mayHave(span) {
		return nil
	}
	var met []byte
	err := x.eachStored(span, func(l *kvpb.HeldLock) bool {
		if met != nil && !bytes.Equal(met, l.Key) {
			return false
		}
		if x.isBlockedBy(l, strength) {
			met = l.Key
			x.replica.locks.LockFound(l)
		}
		return true
	})
	if err != nil || met == nil {
		return err
	}
	x.met = append(x.met[:0], met)
	return errMetLock
}

// meetStoredLocks calls meetStoredLock for the keys that the batch's reads are about to lock.
func (x *execution) meetStoredLocks() error {
	if len(x.effects.locked) == 0 || !x.mayMeetStoredLocks() {
		return nil
	}
	err := x.closeStored(nil) // The iterator must be younger than the last look at the lock table.
	for i := 0; i < len(x.effects.locked) && err == nil; i++ {
		err = x.meetStoredLock(kvpb.Span{Key: x.effects.locked[i].key}, x.effects.locked[i].strength)
	}
	return err
}

// scansMeetStoredLocks calls meetStoredLock for the spans that the batch's locking scans have read. As in the lock
// table, a scan that is not restricted to visible keys also waits for the locks on absent ones.
func (x *execution) scansMeetStoredLocks() (err error) {
	if !x.mayMeetStoredLocks() || x.batch.Wait == kvpb.WaitSkip {
		return nil
	}
	err = x.closeStored(nil) // See meetStoredLocks.
	for i := 0; i < len(x.batch.Requests) && err == nil; i++ {
		r := &x.batch.Requests[i]
		if !isRead(r.Kind) || r.Kind == kvpb.Get || r.Lock == kvpb.LockNone || x.batch.Mode.IsVisibleOnly() {
			continue
		}
		if span := scanned(r, &x.answers[i]); bytes.Compare(span.Key, span.EndKey) < 0 {
			err = x.meetStoredLock(span, r.Lock)
		}
	}
	return err
}

// writesMeetStoredLocks calls meetStoredLock for the keys that the batch writes.
func (x *execution) writesMeetStoredLocks() (err error) {
	if !x.info.txnWrites || !x.mayMeetStoredLocks() {
		return nil
	}
	for i := 0; i < len(x.batch.Requests) && err == nil; i++ {
		if r := &x.batch.Requests[i]; isWrite(r.Kind) {
			err = x.meetStoredLock(spanOf(r), cmp.Or(r.Lock, kvpb.LockUpdate))
		}
	}
	return x.closeStored(err)
}

// skipper returns the function that tells which keys a batch with WaitSkip omits. It may miss a stored lock,
// because meetStoredLocks checks the keys that are finally locked.
func (x *execution) skipper() func(key []byte) bool {
	if !x.mayMeetStoredLocks() {
		return x.guard.SkipsLocked
	}
	strength := cmp.Or(x.batch.Requests[0].Lock, kvpb.LockNoKeyUpdate) // All reads of such a batch lock alike.
	return func(key []byte) bool {
		skips := x.guard.SkipsLocked(key)
		if !skips && x.replica.storedLocks.Load().mayHave(kvpb.Span{Key: key}) {
			_ = x.eachStored(kvpb.Span{Key: key}, func(l *kvpb.HeldLock) bool { // closeStored reports a read error.
				skips = x.isBlockedBy(l, strength)
				if skips {
					x.guard.NoteSkipped(&l.Txn)
				}
				return !skips
			})
		}
		return skips
	}
}

// deletePersistedLocks deletes the stored locks in a span that a resolution releases. It returns the key at which to
// continue if it has reached the batch's limit.
func (x *execution) deletePersistedLocks(args *kvpb.ResolveArgs, span kvpb.Span) (next []byte, err error) {
	var last []byte
	var failed error
	err = x.eachStored(span, func(l *kvpb.HeldLock) bool {
		if x.storedLeft <= 0 && len(span.EndKey) > 0 && !bytes.Equal(l.Key, last) {
			next = l.Key
			return false
		}
		x.storedLeft--
		last = l.Key
		isMarked := args.Released.Start <= l.First && l.Last <= args.Released.End
		released := args.Status != kvpb.Pending || (isMarked && l.Strength > args.Kept)
		if l.Txn.ID == args.Txn.ID && released {
			failed = x.writer.Batch.Delete(persistedLockKey(l), nil)
		}
		return failed == nil
	})
	if last != nil && args.Status == kvpb.Committed { // See isBlockedBy.
		x.replica.reads.addHolder(kvpb.Span{Key: span.Key, EndKey: keys.Next(last)}, kvpb.LockUpdate, args.Txn)
	}
	return next, cmp.Or(err, failed)
}

// cleanPersistedLocks deletes those of the stored locks whose transactions have ended. No record lists the locks of a
// transaction whose coordinator has died. The locks must be in the order of their keys.
func (s *Server) cleanPersistedLocks(ctx context.Context, locks []kvpb.HeldLock) error {
	var requests []kvpb.Request
	requestOf := func(l *kvpb.HeldLock) string { return string(l.Txn.ID[:]) + string(keys.ColocatedIndexOf(l.Key)) }
	last := map[string][]byte{}
	for _, l := range locks {
		last[requestOf(&l)] = l.Key
	}
	for _, l := range locks {
		end, isFirst := last[requestOf(&l)]
		if !isFirst {
			continue
		}
		delete(last, requestOf(&l))
		t, err := s.touchTxn(ctx, &l.Txn)
		if err != nil {
			return err
		}
		if t == nil {
			continue
		}
		args := t.Resolution()
		args.Persisted, args.Poison = true, t.Status == kvpb.Aborted
		requests = append(requests,
			kvpb.Request{Kind: kvpb.ResolveIntentRange, Key: l.Key, EndKey: keys.Next(end), Resolve: args})
	}
	return s.sendResolutions(ctx, requests)
}
