package server

import (
	"bytes"
	"slices"
	"sync"

	"github.com/tidwall/btree"

	"github.com/cairndb/cairn/kv/kvpb"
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
type intentKeys struct {
	mu       sync.Mutex
	lease    int64                 // guarded by mu; the sequence of the lease that the set was loaded for
	complete bool                  // guarded by mu; if it is false, the set is disabled and empty
	keys     *btree.BTreeG[[]byte] // guarded by mu; the keys are immutable
	bytes    int                   // guarded by mu; the total size of keys
}

// Limits of a range's intent set.
const (
	maxIntentKeys  = 16 << 10
	maxIntentBytes = 1 << 20
)

// newKeySet returns an empty set of keys.
func newKeySet() *btree.BTreeG[[]byte] {
	return btree.NewBTreeGOptions(func(a, b []byte) bool { return bytes.Compare(a, b) < 0 },
		btree.Options{NoLocks: true})
}

// load reloads the set for a lease.
func (k *intentKeys) load(lease int64, from engine.Reader, d *kvpb.RangeDescriptor) error {
	found, all, err := mvcc.LockedKeys(from, d.Start, d.End, maxIntentKeys)
	if err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.lease, k.complete, k.keys, k.bytes = lease, all, newKeySet(), 0
	if all {
		k.addLocked(found)
	}
	return nil
}

func (k *intentKeys) addLocked(written [][]byte) {
	for _, key := range written {
		if k.keys.Len() >= maxIntentKeys || k.bytes+len(key) > maxIntentBytes {
			k.forgetLocked()
			return
		}
		if _, known := k.keys.Get(key); !known {
			k.keys.Set(bytes.Clone(key))
			k.bytes += len(key)
		}
	}
}

func (k *intentKeys) forgetLocked() {
	k.complete, k.keys, k.bytes = false, newKeySet(), 0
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

// applied records the intents that a command has written and removed under a lease. The command's latches must be held.
func (k *intentKeys) applied(lease int64, written, gone [][]byte) {
	if len(written) == 0 && len(gone) == 0 {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.lease != lease || !k.complete {
		return
	}
	for _, key := range gone {
		if old, known := k.keys.Delete(key); known {
			k.bytes -= len(old)
		}
	}
	// Add last, so that a key that is in both lists stays in the set.
	k.addLocked(written)
}

// split removes the keys of the right-hand range, which begins at start.
func (k *intentKeys) split(start []byte) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.keys == nil {
		return
	}
	var moved [][]byte
	k.keys.Ascend(start, func(key []byte) bool {
		moved = append(moved, key)
		return true
	})
	for _, key := range moved {
		k.keys.Delete(key)
		k.bytes -= len(key)
	}
}

// maxNarrowed limits the number of intent keys that narrow returns for one batch, beyond one for each request.
const maxNarrowed = 64

// narrow appends the batch's keys that have intents to locked, in ascending order. known is false if the set is
// disabled or there are too many. intents returns the range's applied intent count.
func (k *intentKeys) narrow(locked [][]byte, x *execution, intents func() int64) (_ [][]byte, known bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !k.complete {
		// The set can be enabled again if the range has no intents. A concurrent writer is either already counted, or
		// adds its intents after this mutex is released.
		if k.lease != x.lease.Sequence || intents() != 0 {
			return locked, false
		}
		k.complete = true
	}
	if k.keys.Len() == 0 {
		return locked, true
	}
	most := maxNarrowed + len(x.batch.Requests)
	for i := range x.batch.Requests {
		r := &x.batch.Requests[i]
		span := spanOf(r)
		if r.Kind == kvpb.PollChanges && r.Poll.Lag > 0 {
			span, most = x.polledSpan(r), maxIntentKeys
		}
		switch {
		case r.Kind == kvpb.EndTxn:
			for _, s := range r.EndTxn.LockSpans {
				if len(s.EndKey) == 0 {
					locked = k.pointLocked(locked, s.Key)
				}
			}
		case len(span.EndKey) == 0:
			locked = k.pointLocked(locked, r.Key)
		default:
			k.keys.Ascend(r.Key, func(key []byte) bool {
				if bytes.Compare(key, span.EndKey) >= 0 || len(locked) > most {
					return false
				}
				locked = append(locked, key)
				return true
			})
		}
		if len(locked) > most {
			return locked, false
		}
	}
	slices.SortFunc(locked, bytes.Compare)
	return slices.CompactFunc(locked, bytes.Equal), true
}

func (k *intentKeys) pointLocked(locked [][]byte, key []byte) [][]byte {
	if found, ok := k.keys.Get(key); ok {
		locked = append(locked, found)
	}
	return locked
}
