package server

import (
	"bytes"
	"slices"

	"github.com/tidwall/btree"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/multicore"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/raftstore/engine"
)

// intentKeys is the leaseholder's in-memory set of the keys that have intents, so that the state engine is searched
// only for those. A frequently locked key has many tombstones in the memtable, and a search would skip all of them only
// to find nothing.
//
// The set may contain keys whose intents are gone, but it never lacks an intent that a request must see. A command adds
// its intents after it is applied and before it releases its latches, and removes resolved ones after it is applied. A
// request that consults the set under its latches and then pins its engine view therefore sees every intent that it
// must. An intent that is written concurrently is above its timestamp and was not acknowledged when the request began.
//
// The set is reloaded from the state engine for each new lease. Commands of other leases are ignored, because they were
// either applied before the load or never will be. If there are too many keys, the set is disabled until the range has
// no intents.
//
// The set also knows whose intents they are. A scan that has pushed a transaction above its timestamp ignores all
// intents of that transaction, and therefore need not look at any of them.
type intentKeys struct {
	mu       multicore.TimedMutex
	lease    int64                    // guarded by mu; the sequence of the lease that the set was loaded for
	complete bool                     // guarded by mu; if it is false, the set is disabled and empty
	keys     *btree.BTreeG[intentKey] // guarded by mu
	bytes    int                      // guarded by mu; the total size of keys
	// bulk covers the intents of large transactions for which keys had no room, until the range has no intents. It is
	// guarded by mu.
	bulk []bulkIntents
}

// intentKey is an immutable key that may have an intent. The owner is zero if it is unknown.
type intentKey struct {
	key   []byte
	owner kvpb.TxnID
}

// bulkIntents has the lowest and the highest key of some intents of one transaction.
type bulkIntents struct {
	owner       kvpb.TxnID
	first, last []byte
}

func (b *bulkIntents) overlaps(s kvpb.Span) bool {
	return bytes.Compare(s.Key, b.last) <= 0 &&
		(bytes.Compare(b.first, s.Key) <= 0 || bytes.Compare(b.first, s.EndKey) < 0)
}

// Limits of a range's intent set.
const (
	maxIntentKeys  = 16 << 10
	maxIntentBytes = 1 << 20
	maxBulkOwners  = 16
)

// newKeySet returns an empty set of keys.
func newKeySet() *btree.BTreeG[intentKey] {
	return btree.NewBTreeGOptions(func(a, b intentKey) bool { return bytes.Compare(a.key, b.key) < 0 },
		btree.Options{NoLocks: true})
}

// load reloads the set for a lease.
func (k *intentKeys) load(lease int64, from engine.Reader, d *kvpb.RangeDescriptor) error {
	spans, err := engine.Spans(from, d.Bounds())
	if err != nil {
		return err
	}
	found, all, err := mvcc.LockedKeys(from, spans, maxIntentKeys)
	if err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.forgetLocked()
	k.lease, k.complete = lease, all
	if all {
		k.addLocked(kvpb.TxnID{}, found)
	}
	return nil
}

func (k *intentKeys) addLocked(owner kvpb.TxnID, written [][]byte) {
	for i, key := range written {
		// A bulk write leaves half of the set to other transactions.
		isBulk := len(written) >= manyWrites && owner != (kvpb.TxnID{})
		isHalfFull := 2*k.keys.Len() >= maxIntentKeys || 2*k.bytes >= maxIntentBytes
		if isBulk && isHalfFull && k.addBulkLocked(owner, written[i:]) {
			return
		}
		if k.keys.Len() >= maxIntentKeys || k.bytes+len(key) > maxIntentBytes {
			k.forgetLocked()
			return
		}
		if _, known := k.keys.Set(intentKey{bytes.Clone(key), owner}); !known {
			k.bytes += len(key)
		}
	}
}

// addBulkLocked covers some keys by their owner's entry in k.bulk. It returns false if there are too many owners.
func (k *intentKeys) addBulkLocked(owner kvpb.TxnID, written [][]byte) bool {
	i := slices.IndexFunc(k.bulk, func(b bulkIntents) bool { return b.owner == owner })
	if i < 0 && len(k.bulk) == maxBulkOwners {
		return false
	}
	first, last := slices.MinFunc(written, bytes.Compare), slices.MaxFunc(written, bytes.Compare)
	if i < 0 {
		k.bulk = append(k.bulk, bulkIntents{owner, bytes.Clone(first), bytes.Clone(last)})
		return true
	}
	if b := &k.bulk[i]; bytes.Compare(first, b.first) < 0 {
		b.first = bytes.Clone(first)
	}
	if b := &k.bulk[i]; bytes.Compare(b.last, last) < 0 {
		b.last = bytes.Clone(last)
	}
	return true
}

func (k *intentKeys) forgetLocked() {
	k.complete, k.keys, k.bytes, k.bulk = false, newKeySet(), 0, nil
}

// forget disables the set until the next lease. It is called when a command with an ambiguous outcome may still apply.
func (k *intentKeys) forget() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.lease = 0
	k.forgetLocked()
}

// canReload reports whether the set could be rebuilt from the state engine for the lease ready. That is not the case
// after forget.
func (k *intentKeys) canReload(ready int64) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.lease == ready
}

// applied records the intents that a command has written for their owner, and those that it has removed, under a
// lease. The command's latches must be held.
func (k *intentKeys) applied(lease int64, owner kvpb.TxnID, written, gone [][]byte) {
	if len(written) == 0 && len(gone) == 0 {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.lease != lease || !k.complete {
		return
	}
	for _, key := range gone {
		if old, known := k.keys.Delete(intentKey{key: key}); known {
			k.bytes -= len(old.key)
		}
	}
	// Add last, so that a key that is in both lists stays in the set.
	k.addLocked(owner, written)
}

// split removes the keys of the right-hand range, which begins at start.
func (k *intentKeys) split(start []byte) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.keys == nil {
		return
	}
	var moved []intentKey
	k.keys.Ascend(intentKey{key: start}, func(e intentKey) bool {
		if keys.CompareAddresses(e.key, start) >= 0 || faultinject.Broken(faultinject.SplitsDivideIntentsByAddress) {
			moved = append(moved, e)
		}
		return true
	})
	for _, e := range moved {
		k.keys.Delete(e)
		k.bytes -= len(e.key)
	}
}

// maxNarrowed limits the number of intent keys that narrow returns for one batch, beyond one for each request.
const maxNarrowed = 64

// narrow appends the batch's keys that have intents to locked, in ascending order. known is false if the set is
// disabled or there are too many. intents returns the range's applied intent count. The intents of the owners for which
// ignores returns true are omitted.
func (k *intentKeys) narrow(
	locked [][]byte, x *execution, intents func() int64, ignores func(kvpb.TxnID) bool,
) (_ [][]byte, known bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	// The set can start anew if the range has no intents. A concurrent writer is either already counted, or adds its
	// intents after this mutex is released.
	isInexact := !k.complete || k.bulk != nil
	if isInexact && k.lease == x.lease.Sequence && intents() == 0 {
		k.complete, k.bulk = true, nil
	}
	if !k.complete || (k.keys.Len() == 0 && k.bulk == nil) {
		return locked, k.complete
	}
	most := maxNarrowed + len(x.batch.Requests)
	add := func(span kvpb.Span) bool {
		if slices.ContainsFunc(k.bulk, func(b bulkIntents) bool { return b.overlaps(span) && !ignores(b.owner) }) {
			return false
		}
		k.keys.Ascend(intentKey{key: span.Key}, func(e intentKey) bool {
			inside := bytes.Equal(e.key, span.Key) || bytes.Compare(e.key, span.EndKey) < 0
			if inside && !ignores(e.owner) {
				locked = append(locked, e.key)
			}
			return inside && len(span.EndKey) > 0 && len(locked) <= most
		})
		return len(locked) <= most
	}
	for i := range x.batch.Requests {
		switch r := &x.batch.Requests[i]; {
		case r.Kind == kvpb.EndTxn:
			known = !slices.ContainsFunc(r.EndTxn.LockSpans,
				func(s kvpb.Span) bool { return len(s.EndKey) == 0 && !add(s) })
		case r.Kind == kvpb.PollChanges && r.Poll.Lag > 0:
			most = maxIntentKeys
			known = add(x.polledSpan(r))
		default:
			known = add(spanOf(r))
		}
		if !known {
			return locked, false
		}
	}
	slices.SortFunc(locked, bytes.Compare)
	return slices.CompactFunc(locked, bytes.Equal), true
}

// ignoresIntentsOf reports whether the batch need not see any intent of a transaction, because it only scans below the
// timestamp to which it has pushed that transaction.
func (x *execution) ignoresIntentsOf(owner kvpb.TxnID) bool {
	ignores := x.guard != nil && x.guard.Pushed(owner) && x.batch.IsNonLockingRead() && len(x.batch.Requests) == 1 &&
		x.batch.Requests[0].Kind == kvpb.Scan && x.batch.Requests[0].RefreshFrom.IsEmpty()
	x.ignoresIntents = x.ignoresIntents || ignores
	return ignores
}
