package concurrency

import (
	"bytes"
	"cmp"
	"slices"
	"sort"

	"github.com/cairndb/cairn/kv/kvpb"
)

// A bulk write locks thousands of keys that no other transaction wants. The lock table packs such locks into sorted
// runs, which take a fraction of the time and memory of its entries.
//
// The invariant is that a key with an entry is in no run. An entry therefore takes its key's locks out of all runs when
// it is created, and all waiting is done at entries. A key may be in several runs, even of one transaction.

const (
	// minRunKeys is the number of keys from which locks are packed. maxRuns limits the runs of a range, because a
	// locking request searches those of all other transactions.
	minRunKeys = 128
	maxRuns    = 32
)

// lockRun holds unreplicated locks of one transaction at one strength.
type lockRun struct {
	txn      kvpb.TxnMeta
	strength kvpb.LockStrength
	keys     []byte // concatenated in ascending order
	locks    []packedLock
	held     int // the number of locks that have not been removed
}

// packedLock has the fields of a holder that vary within a run. taken is zero once the lock has been removed.
type packedLock struct {
	end     uint32 // of the key in lockRun.keys
	taken   acquisitions
	changes int32
}

func (p *packedLock) isHeld() bool { return p.taken.first != 0 }

// packedBytes is what a packed lock counts in Config.Bytes.
func packedBytes(key []byte) int64 { return int64(16 + keyWeight*len(key)) }

func (r *lockRun) key(i int) []byte {
	start := uint32(0)
	if i > 0 {
		start = r.locks[i-1].end
	}
	return r.keys[start:r.locks[i].end:r.locks[i].end]
}

func (r *lockRun) last() []byte { return r.key(len(r.locks) - 1) }

// search returns the position of the first key at or after key.
func (r *lockRun) search(key []byte) int {
	switch {
	case bytes.Compare(key, r.key(0)) <= 0:
		return 0
	case bytes.Compare(r.last(), key) < 0:
		return len(r.locks)
	}
	return sort.Search(len(r.locks), func(i int) bool { return bytes.Compare(r.key(i), key) >= 0 })
}

// heldIn calls visit with the positions of the locks in a span that are held, until it returns false.
func (r *lockRun) heldIn(s kvpb.Span, visit func(i int) bool) {
	for i := r.search(s.Key); i < len(r.locks) && contains(s, r.key(i)); i++ {
		if r.locks[i].isHeld() && !visit(i) {
			return
		}
	}
}

// holder returns a lock in the form that an entry has.
func (r *lockRun) holder(i int) holder {
	h := holder{txn: r.txn, strength: r.strength, changes: r.locks[i].changes}
	h.taken[r.strength-1] = r.locks[i].taken
	return h
}

// add appends a lock whose key is not below the last one. It reports false if the run had the key already.
func (r *lockRun) add(key []byte, l packedLock) bool {
	if n := len(r.locks); n > 0 && bytes.Equal(r.last(), key) {
		last := &r.locks[n-1]
		last.taken, last.changes = last.taken.with(l.taken), cmp.Or(last.changes, l.changes)
		return false
	}
	r.keys = append(r.keys, key...)
	l.end = uint32(len(r.keys))
	r.locks, r.held = append(r.locks, l), r.held+1
	return true
}

// remove takes a lock out of a run. The caller must call dropEmptyRuns before it searches the runs again.
func (t *lockTable) remove(r *lockRun, i int) {
	r.locks[i].taken, r.held = acquisitions{}, r.held-1
	t.bytes.Add(-packedBytes(r.key(i)))
}

func (t *lockTable) dropEmptyRuns() {
	t.runs = slices.DeleteFunc(t.runs, func(r *lockRun) bool { return r.held == 0 })
}

// acquireAll is acquire for the unreplicated locks on n keys in ascending order.
func (t *lockTable) acquireAll(
	txn *kvpb.TxnMeta, n int, key func(int) []byte, strength kvpb.LockStrength, mark, changes int32,
) {
	if n < t.minRunKeys || len(t.runs) >= maxRuns {
		for i := range n {
			t.acquire(txn, key(i), strength, mark, changes, false)
		}
		return
	}
	run := &lockRun{
		txn: *txn, strength: strength, keys: make([]byte, 0, n*len(key(n-1))), locks: make([]packedLock, 0, n),
	}
	for i := range n {
		if k := key(i); t.get(k) != nil {
			t.acquire(txn, k, strength, mark, changes, false)
		} else if run.add(k, packedLock{taken: acquisitions{mark + 1, mark + 1}, changes: changes}) {
			t.bytes.Add(packedBytes(k))
		}
	}
	if run.held == 0 {
		return
	}
	// As in a binary counter, each lock is copied a logarithmic number of times.
	for i := len(t.runs) - 1; i >= 0; i-- {
		if older := t.runs[i]; older.txn.ID == txn.ID && older.strength == strength {
			if older.held > 2*run.held {
				break
			}
			run, t.runs = t.merge(older, run), slices.Delete(t.runs, i, i+1)
		}
	}
	t.runs = append(t.runs, run)
}

// merge returns a run with the locks of two others.
func (t *lockTable) merge(older, newer *lockRun) *lockRun {
	merged := &lockRun{
		txn: newer.txn, strength: newer.strength,
		keys: make([]byte, 0, len(older.keys)+len(newer.keys)), locks: make([]packedLock, 0, older.held+newer.held),
	}
	for i, j := 0, 0; i < len(older.locks) || j < len(newer.locks); {
		from, at := older, &i
		if i == len(older.locks) || (j < len(newer.locks) && bytes.Compare(newer.key(j), older.key(i)) < 0) {
			from, at = newer, &j
		}
		if key := from.key(*at); from.locks[*at].isHeld() && !merged.add(key, from.locks[*at]) {
			t.bytes.Add(-packedBytes(key))
		}
		*at++
	}
	return merged
}

// unpack moves the locks on a new entry's key from the runs to the entry.
func (t *lockTable) unpack(l *lock) {
	for _, r := range t.runs {
		r.heldIn(kvpb.Span{Key: l.key}, func(i int) bool {
			h, packed := t.hold(l, &r.txn), &r.locks[i]
			h.taken[r.strength-1] = h.taken[r.strength-1].with(packed.taken)
			h.strength, h.changes = max(h.strength, r.strength), cmp.Or(h.changes, packed.changes)
			t.remove(r, i)
			return false
		})
	}
	t.dropEmptyRuns()
}

// unpackIn creates entries for the first limit locks in a span of each run that is wanted.
func (t *lockTable) unpackIn(s kvpb.Span, limit int, wanted func(*lockRun) bool) {
	var found [][]byte
	for _, r := range t.runs {
		if left := limit; wanted(r) {
			r.heldIn(s, func(i int) bool {
				found, left = append(found, r.key(i)), left-1
				return left > 0
			})
		}
	}
	for _, key := range found {
		t.getOrCreate(key)
	}
}

// unpackAll creates entries for all packed locks in a span.
func (t *lockTable) unpackAll(s kvpb.Span) {
	t.unpackIn(s, allLocks, func(*lockRun) bool { return true })
}

const allLocks = int(^uint(0) >> 1)

// unpackConflicts creates entries for the packed locks that conflict with an access.
func (t *lockTable) unpackConflicts(g *Guard, a *LockAccess) {
	if len(t.runs) > 0 && a.Strength != kvpb.LockNone {
		t.unpackIn(a.Span, allLocks, func(r *lockRun) bool {
			return lockConflicts[a.Strength][r.strength] && r.txn.ID != g.txnID()
		})
	}
}

// eachPacked calls keep with a transaction's packed locks in a span, and removes those for which it returns false.
func (t *lockTable) eachPacked(id kvpb.TxnID, s kvpb.Span, keep func(r *lockRun, i int) bool) {
	for _, r := range t.runs {
		if r.txn.ID == id {
			r.heldIn(s, func(i int) bool {
				if !keep(r, i) {
					t.remove(r, i)
				}
				return true
			})
		}
	}
	t.dropEmptyRuns()
}

// resolvePacked is resolved for the packed locks.
func (t *lockTable) resolvePacked(a *kvpb.ResolveArgs, span kvpb.Span) {
	switch {
	case a.Status == kvpb.Committed || a.Status == kvpb.Aborted:
		t.eachPacked(a.Txn.ID, span, func(r *lockRun, i int) bool {
			t.noteEnd(r.key(i), r.strength, &a.Txn, a.Status)
			return false
		})
	case a.Released.Start != 0:
		t.eachPacked(a.Txn.ID, span, func(r *lockRun, i int) bool {
			h := r.holder(i)
			held := h.release(a.Released, a.Kept)
			r.locks[i].taken, r.locks[i].changes = h.taken[r.strength-1], h.changes
			return held
		})
	}
}
