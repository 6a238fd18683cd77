package concurrency

import (
	"bytes"
	"cmp"
	"iter"
	"slices"
	"sort"
	"sync/atomic"

	"github.com/tidwall/btree"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// LockAccess describes how a request accesses the locks on a span. LockNone is a non-locking read at the request's
// timestamp, which conflicts only with intents at or below that timestamp. The other strengths conflict like
// PostgreSQL's row locks. A write requests LockUpdate, and an intent is held as LockUpdate.
type LockAccess struct {
	Span     kvpb.Span
	Strength kvpb.LockStrength
	// IfAbsent lets the request pass the holders of a row's key unless one of them is changing it. It may then lock or
	// write the key only if Guard.Passed does not list it.
	IfAbsent bool
	// Resolves is set for an access without a lock whose evaluation cannot read past the intent of an ended
	// transaction.
	Resolves bool
}

// holderBytes estimates the memory of a lock with one holder, apart from its key.
const holderBytes = 320

// keyWeight is how many times the key of a lock counts in Config.Bytes, at the least. A limit on that thus also bounds
// the result of HandOver, which consists mostly of keys.
const keyWeight = 8

// lockConflicts is PostgreSQL's table of conflicting row locks.
var lockConflicts = [5][5]bool{
	kvpb.LockKeyShare:    {kvpb.LockUpdate: true},
	kvpb.LockShare:       {kvpb.LockNoKeyUpdate: true, kvpb.LockUpdate: true},
	kvpb.LockNoKeyUpdate: {kvpb.LockShare: true, kvpb.LockNoKeyUpdate: true, kvpb.LockUpdate: true},
	kvpb.LockUpdate: {kvpb.LockKeyShare: true, kvpb.LockShare: true, kvpb.LockNoKeyUpdate: true,
		kvpb.LockUpdate: true},
}

// Conflicts reports whether two transactions cannot both hold a lock at the given strengths.
func Conflicts(a, b kvpb.LockStrength) bool { return lockConflicts[a][b] }

// holder is a transaction that holds a lock.
type holder struct {
	txn      kvpb.TxnMeta
	strength kvpb.LockStrength
	durable  bool // the lock is an intent, which only intent resolution releases
	// changes is the kvpb.Header.LockMark of the first locking read with kvpb.Header.Changes, or zero.
	changes int32
	// taken records, for each strength, the first and the last locking read that acquired the lock. Intents are not
	// recorded here.
	taken [kvpb.LockUpdate]acquisitions // indexed by strength - 1
}

// conflicts reports whether the holder's lock conflicts with a locking request of another transaction.
func (h *holder) conflicts(g *Guard, strength kvpb.LockStrength) bool {
	return lockConflicts[strength][h.strength] && (!g.request.AwaitsChanges || h.isChanging())
}

// mayChange is the value of holder.changes for a lock whose purpose is no longer known.
const mayChange = -1

// isChanging reports whether the holder has written the key or intends to.
func (h *holder) isChanging() bool {
	return h.durable || (h.changes != 0 && h.strength >= kvpb.LockNoKeyUpdate)
}

// acquisitions holds the kvpb.Header.LockMark, plus one, of the first and the last locking read. Zero means none.
type acquisitions struct{ first, last int32 }

// with returns the union of two sets of acquisitions. b must not be zero.
func (a acquisitions) with(b acquisitions) acquisitions {
	return acquisitions{min(cmp.Or(a.first, b.first), b.first), max(a.last, b.last)}
}

// takenBefore reports whether a locking read with a lower mark has acquired the lock.
func (h *holder) takenBefore(mark int32) bool {
	return slices.ContainsFunc(h.taken[:], func(t acquisitions) bool { return t.first != 0 && t.first <= mark })
}

// release undoes the acquisitions by reads whose marks are in r, except up to the strength kept. It reports whether
// the transaction still holds the lock at some strength.
func (h *holder) release(r kvpb.SequenceRange, kept kvpb.LockStrength) bool {
	h.strength = kvpb.LockNone
	if r.Start <= h.changes && h.changes <= r.End {
		h.changes = 0
	}
	for s := range h.taken {
		t := &h.taken[s]
		switch {
		case s < int(kept):
		case t.first <= r.Start: // acquired before r, or never
		case t.last > r.End+1:
			t.first = t.last // acquired again after r
		default:
			*t = acquisitions{}
		}
		if t.first != 0 {
			h.strength = kvpb.LockStrength(s + 1)
		}
	}
	return h.strength != kvpb.LockNone
}

// waiter is a request in a lock's queue. If waiting is false, the request is only keeping its position.
type waiter struct {
	guard    *Guard
	strength kvpb.LockStrength
	waiting  bool
}

// lock is the lock table's entry for one key.
type lock struct {
	key     []byte
	holders []holder
	queue   []*waiter // locking requests in order of arrival
	readers []*waiter // waiting non-locking reads
	first   [1]holder // inline storage for the common case of one holder
}

// isContended reports whether a request waits for the lock or has a position in its queue.
func (l *lock) isContended() bool { return len(l.queue)+len(l.readers) > 0 }

func (l *lock) idle() bool {
	return len(l.holders) == 0 && !l.isContended()
}

// blocker is the transaction that blocks a request.
type blocker struct {
	txn     kvpb.TxnMeta
	held    bool // it holds the lock; otherwise it is ahead in the queue
	durable bool
}

// blocks returns the first transaction that blocks the request at this lock, if there is one.
func (l *lock) blocks(g *Guard, strength kvpb.LockStrength) (blocker, bool) {
	own := g.txnID()
	if strength == kvpb.LockNone {
		for i := range l.holders {
			h := &l.holders[i]
			isOther := own.IsZero() || h.txn.ID != own
			if h.durable && isOther && h.concerns(g) {
				return blocker{h.txn, true, true}, true
			}
		}
		return blocker{}, false
	}
	var mine *holder
	for i := range l.holders {
		h := &l.holders[i]
		if !own.IsZero() && h.txn.ID == own {
			mine = h
		} else if h.conflicts(g, strength) {
			return blocker{h.txn, true, h.durable}, true
		}
	}
	for w := range l.waitersAhead(g, mine, strength) {
		return blocker{w.guard.txnMeta(), false, false}, true
	}
	return blocker{}, false
}

// waitersAhead yields the requests in the queue that g must not overtake. mine is the lock that its transaction holds
// already, or nil.
func (l *lock) waitersAhead(g *Guard, mine *holder, strength kvpb.LockStrength) iter.Seq[*waiter] {
	return func(yield func(*waiter) bool) {
		for _, w := range l.queue {
			if w.guard.arrival >= g.arrival || l.passes(mine, strength, w) {
				return
			}
			isOwn := !g.txnID().IsZero() && w.guard.txnID() == g.txnID()
			if lockConflicts[strength][w.strength] && !isOwn && !l.passesAtRow(g, strength, w) && !yield(w) {
				return
			}
		}
	}
}

// passes reports whether a request of the holder h, which may be nil, goes ahead of a waiter and of all later ones.
// Queueing behind a request that waits for h would deadlock. On a table it passes no other waiters, as in PostgreSQL,
// because transactions that read the table before they write it could otherwise starve LOCK TABLE.
func (l *lock) passes(h *holder, wanted kvpb.LockStrength, w *waiter) bool {
	if h == nil {
		return false
	}
	return wanted <= h.strength || lockConflicts[w.strength][h.strength] || !isTable(l.key)
}

func isTable(key []byte) bool {
	_, index, _, ok := keys.DecodeIndex(key)
	return ok && index == 0
}

// passesAtRow reports whether the lock is on a row and has a holder that blocks w but not g. As in PostgreSQL, g then
// passes w. For example, a foreign key check does not wait behind a DELETE that waits for another foreign key check.
// Locks on tables and advisory locks are strictly first come, first served.
func (l *lock) passesAtRow(g *Guard, strength kvpb.LockStrength, w *waiter) bool {
	if !isRow(l.key) {
		return false
	}
	for i := range l.holders {
		h := &l.holders[i]
		blocksRequest := h.txn.ID != g.txnID() && h.conflicts(g, strength)
		if h.txn.ID != w.guard.txnID() && h.conflicts(w.guard, w.strength) && !blocksRequest {
			return true
		}
	}
	return false
}

func isRow(key []byte) bool {
	_, index, _, ok := keys.DecodeIndex(key)
	return ok && index != 0
}

// isOnlyLocked reports whether the lock is on a row and has holders, none of which is changing it.
func (l *lock) isOnlyLocked() bool {
	return len(l.holders) > 0 && isRow(l.key) &&
		!slices.ContainsFunc(l.holders, func(h holder) bool { return h.isChanging() })
}

// concerns reports whether the holder's intent could be visible to the non-locking read g.
func (h *holder) concerns(g *Guard) bool {
	r := &g.request
	return h.txn.WriteTimestamp.LessEq(r.Timestamp.Max(r.UncertaintyLimit)) && !g.Pushed(h.txn.ID)
}

// allBlocking returns all transactions that block a waiting request: first the holders of the lock, and then the
// requests ahead in the queue.
func (l *lock) allBlocking(g *Guard, strength kvpb.LockStrength) []kvpb.TxnMeta {
	var all []kvpb.TxnMeta
	own := g.txnID()
	add := func(t kvpb.TxnMeta) {
		same := func(other kvpb.TxnMeta) bool { return other.ID == t.ID }
		if !t.ID.IsZero() && t.ID != own && !slices.ContainsFunc(all, same) {
			all = append(all, t)
		}
	}
	mine := l.holder(own)
	for i := range l.holders {
		h := &l.holders[i]
		blocksRead := strength == kvpb.LockNone && h.durable && h.concerns(g)
		if blocksRead || h.conflicts(g, strength) {
			add(h.txn)
		}
	}
	for w := range l.waitersAhead(g, mine, strength) {
		add(w.guard.txnMeta())
	}
	return all
}

func (l *lock) holder(id kvpb.TxnID) *holder {
	for i := range l.holders {
		if l.holders[i].txn.ID == id {
			return &l.holders[i]
		}
	}
	return nil
}

// lockTable holds the locks of a range and their queues. It is a state machine that performs no I/O and reads no clock.
// It is guarded by Manager.mu.
type lockTable struct {
	locks      btree.BTreeG[*lock] // by key
	runs       []*lockRun          // the locks without entries, oldest first; see lock_runs.go
	minRunKeys int                 // the constant, except in tests
	finished   *Finished
	bytes      *atomic.Int64 // see Config.Bytes
	committed  CommittedHolder
	waiting    map[*Guard]struct{} // requests that are waiting for a lock
	probe      lock                // reusable search key
	hint       btree.PathHint      // speeds up locks, because a request's keys are adjacent and sorted
}

func (t *lockTable) init(c *Config) {
	t.finished, t.bytes, t.committed, t.waiting = c.Finished, c.Bytes, c.Committed, map[*Guard]struct{}{}
	t.minRunKeys = minRunKeys
	t.locks = *btree.NewBTreeGOptions(func(a, b *lock) bool { return bytes.Compare(a.key, b.key) < 0 },
		btree.Options{NoLocks: true})
}

func (t *lockTable) empty() bool { return t.locks.Len() == 0 && len(t.runs) == 0 }

// get returns the entry of a key, or nil if it has none. The key may still have packed locks then.
func (t *lockTable) get(key []byte) *lock {
	if t.locks.Len() == 0 {
		return nil
	}
	t.probe.key = key
	l, _ := t.locks.GetHint(&t.probe, &t.hint)
	return l
}

func (t *lockTable) getOrCreate(key []byte) *lock {
	l := t.get(key)
	if l == nil {
		l = &lock{key: bytes.Clone(key)} // The key may be a part of a large block of rows.
		l.holders = l.first[:0]
		t.locks.SetHint(l, &t.hint)
		t.unpack(l)
	}
	return l
}

// hold returns a transaction's share of a lock, and adds an empty one if it has none.
func (t *lockTable) hold(l *lock, txn *kvpb.TxnMeta) *holder {
	if h := l.holder(txn.ID); h != nil {
		return h
	}
	t.charge(l, 1)
	l.holders = append(l.holders, holder{txn: *txn})
	return &l.holders[len(l.holders)-1]
}

// charge counts the memory of holders that are added to a lock, or removed if their number is negative.
func (t *lockTable) charge(l *lock, holders int) {
	t.bytes.Add(int64(holders * max(holderBytes+len(l.key), keyWeight*len(l.key))))
}

func (t *lockTable) dropIfIdle(l *lock) {
	if l.idle() {
		t.locks.DeleteHint(l, &t.hint)
	}
}

// in returns the locks in a span as a new slice, so the caller can modify the table while iterating.
func (t *lockTable) in(s kvpb.Span) []*lock {
	if t.locks.Len() == 0 {
		return nil
	}
	if len(s.EndKey) == 0 {
		if l := t.get(s.Key); l != nil {
			return []*lock{l}
		}
		return nil
	}
	var found []*lock
	t.locks.Ascend(&lock{key: s.Key}, func(l *lock) bool {
		if bytes.Compare(l.key, s.EndKey) >= 0 {
			return false
		}
		found = append(found, l)
		return true
	})
	return found
}

// decision tells a request what to do after it has scanned the lock table.
type decision int

const (
	proceed decision = iota
	wait             // wait for the lock g.blocked
	resolve          // resolve g.toResolve, the intents of finished transactions that block a write
)

// finishedIntents are the intents of one finished transaction that block a request.
type finishedIntents struct {
	txn   *kvpb.Transaction
	spans []kvpb.Span
}

// maxResolve is the maximum number of intents that a request resolves in one batch.
const maxResolve = 1000

// scan checks the locks in the request's spans. At the first lock that blocks the request, it adds the request to that
// lock's queue and stops.
func (t *lockTable) scan(g *Guard) decision {
	g.toResolve, g.passed = nil, nil
	t.stopWaiting(g)
	if t.empty() {
		return proceed
	}
	found := 0
	for i, access := range g.request.Locks {
		if g.request.Wait != kvpb.WaitSkip { // skips looks at the keys that such a request reaches.
			t.unpackConflicts(g, &access)
		}
		for _, l := range t.in(access.Span) {
			for {
				b, blocked := l.blocks(g, access.Strength)
				if !blocked {
					break
				}
				if ended := t.finished.get(b.txn.ID); ended != nil && b.held {
					if !b.durable || (g.request.ReadOnly && ended.Status == kvpb.Committed) {
						t.releaseEnded(l, &ended.TxnMeta, ended.Status) // Evaluation reads past any intent.
						continue
					}
					if access.Strength == kvpb.LockNone && !access.Resolves {
						break // The read interprets the intent without resolving it.
					}
					g.addFinished(ended, l.key)
					found++
					if found >= maxResolve {
						return resolve
					}
					break
				}
				if g.request.Wait == kvpb.WaitSkip && access.Strength != kvpb.LockNone {
					break
				}
				if access.IfAbsent && l.isOnlyLocked() {
					g.passed = append(g.passed, l.key)
					break
				}
				if found > 0 {
					return resolve
				}
				t.unreserve(g, g.request.Locks[i+1:], l)
				t.reserve(g, g.request.Locks[:i])
				g.blockedIfAbsent = access.IfAbsent
				t.enqueue(l, g, access.Strength)
				if len(g.txnMeta().Key) == 0 {
					// The request has no transaction record at which others could push it, so a deadlock through its
					// positions in other queues would never be detected.
					t.leaveQueues(g, func(other *lock) bool { return other != l })
				}
				return wait
			}
		}
	}
	if found > 0 {
		return resolve
	}
	return proceed
}

func (g *Guard) addFinished(txn *kvpb.Transaction, key []byte) {
	span := kvpb.Span{Key: key}
	for i := range g.toResolve {
		if g.toResolve[i].txn.ID == txn.ID {
			g.toResolve[i].spans = append(g.toResolve[i].spans, span)
			return
		}
	}
	g.toResolve = append(g.toResolve, finishedIntents{txn: txn, spans: []kvpb.Span{span}})
}

// enqueue makes the request wait for the lock. Its position in the queue is determined by its arrival.
func (t *lockTable) enqueue(l *lock, g *Guard, strength kvpb.LockStrength) {
	g.blocked, g.blockedStrength = l, strength
	t.waiting[g] = struct{}{}
	if strength == kvpb.LockNone {
		l.readers = append(l.readers, &waiter{g, strength, true})
		return
	}
	l.position(g, strength).waiting = true
}

// reserve gives a request that is about to wait positions at the rows that precede the awaited one. Otherwise another
// transaction could lock one of them and then queue behind the request, which is a deadlock although both use the same
// order.
func (t *lockTable) reserve(g *Guard, earlier []LockAccess) {
	for _, a := range earlier {
		if g.request.Reserves && a.Strength != kvpb.LockNone && len(a.Span.EndKey) == 0 && isRow(a.Span.Key) {
			t.getOrCreate(a.Span.Key).position(g, a.Strength)
		}
	}
}

// unreserve gives up a read's positions at the rows that follow the awaited one. It has such positions if another
// transaction has overtaken it at an earlier row, and that transaction may need the following rows next.
func (t *lockTable) unreserve(g *Guard, later []LockAccess, awaited *lock) {
	if len(g.queued) == 0 || len(later) == 0 || !g.request.ReadOnly {
		return
	}
	follows := map[*lock]bool{}
	for _, a := range later {
		if len(a.Span.EndKey) == 0 && isRow(a.Span.Key) {
			follows[t.get(a.Span.Key)] = true
		}
	}
	t.leaveQueues(g, func(l *lock) bool { return follows[l] && l != awaited })
}

// position returns the request's entry in the queue, and adds one if it has none.
func (l *lock) position(g *Guard, strength kvpb.LockStrength) *waiter {
	for _, w := range l.queue {
		if w.guard == g {
			w.strength = max(w.strength, strength)
			return w
		}
	}
	i := sort.Search(len(l.queue), func(i int) bool { return l.queue[i].guard.arrival > g.arrival })
	l.queue = slices.Insert(l.queue, i, &waiter{guard: g, strength: strength})
	g.queued = append(g.queued, l)
	if invariants.Enabled {
		l.assertOrder()
	}
	return l.queue[i]
}

// notify wakes the lock's waiters that are no longer blocked, and those that are pushing a transaction that is no
// longer their first blocker.
func (t *lockTable) notify(l *lock) {
	for _, w := range l.queue {
		t.notifyWaiter(l, w)
	}
	l.readers = slices.DeleteFunc(l.readers, func(w *waiter) bool {
		t.notifyWaiter(l, w)
		return !w.waiting
	})
	if invariants.Enabled {
		l.assertOrder()
	}
	t.dropIfIdle(l)
}

func (t *lockTable) notifyWaiter(l *lock, w *waiter) {
	if !w.waiting {
		return
	}
	b, blocked := l.blocks(w.guard, w.strength)
	if !blocked || (w.guard.blockedIfAbsent && l.isOnlyLocked()) {
		w.waiting = false
		w.guard.blocked = nil
		delete(t.waiting, w.guard)
		w.guard.wake()
	} else if !w.guard.pushing.IsZero() && (b.txn.ID != w.guard.pushing || b.held != w.guard.pushingHeld) {
		w.guard.wake()
	}
}

// stopWaiting ends the request's current wait. The request keeps its positions in the queues.
func (t *lockTable) stopWaiting(g *Guard) {
	l := g.blocked
	if l == nil {
		return
	}
	g.blocked = nil
	delete(t.waiting, g)
	if g.blockedStrength == kvpb.LockNone {
		l.readers = slices.DeleteFunc(l.readers, func(w *waiter) bool { return w.guard == g })
		t.dropIfIdle(l)
		return
	}
	for _, w := range l.queue {
		if w.guard == g {
			w.waiting = false
		}
	}
}

// leave removes a request from all queues.
func (t *lockTable) leave(g *Guard) {
	t.stopWaiting(g)
	t.leaveQueues(g, func(*lock) bool { return true })
}

// leaveQueues gives up a request's positions in the queues of the locks for which leaves is true.
func (t *lockTable) leaveQueues(g *Guard, leaves func(*lock) bool) {
	g.queued = slices.DeleteFunc(g.queued, func(l *lock) bool {
		if leaves(l) {
			l.queue = slices.DeleteFunc(l.queue, func(w *waiter) bool { return w.guard == g })
			t.notify(l)
		}
		return leaves(l)
	})
}

// acquire records that a transaction holds a lock. See Manager.LockAcquired and holder.changes.
func (t *lockTable) acquire(
	txn *kvpb.TxnMeta, key []byte, strength kvpb.LockStrength, mark, changes int32, durable bool,
) {
	l := t.get(key)
	if l == nil {
		if durable {
			// An uncontended intent needs no entry, because evaluation finds it in the state engine.
			t.eachPacked(txn.ID, kvpb.Span{Key: key}, func(r *lockRun, i int) bool {
				return strength < r.strength || r.locks[i].taken.first <= mark
			})
			return
		}
		l = t.getOrCreate(key)
	}
	h := t.hold(l, txn)
	if durable || !h.durable {
		h.txn = *txn
	}
	if !durable {
		h.taken[strength-1] = h.taken[strength-1].with(acquisitions{mark + 1, mark + 1})
	}
	h.strength = max(h.strength, strength)
	h.durable, h.changes = h.durable || durable, cmp.Or(h.changes, changes)
	if durable && strength >= h.strength && !h.takenBefore(mark) && !l.isContended() {
		t.release(l, txn.ID) // The intent takes the place of the entry, which saves memory in large transactions.
		return
	}
	t.notify(l)
}

// discover records an intent that evaluation found.
func (t *lockTable) discover(found *kvpb.Lock) {
	l := t.getOrCreate(found.Key)
	h := t.hold(l, &found.Txn)
	h.txn, h.durable = found.Txn, true
	h.strength = max(h.strength, found.Strength)
	t.notify(l)
}

// release removes a transaction's lock.
func (t *lockTable) release(l *lock, id kvpb.TxnID) {
	n := len(l.holders)
	l.holders = slices.DeleteFunc(l.holders, func(h holder) bool { return h.txn.ID == id })
	if len(l.holders) != n {
		t.charge(l, -1)
		t.notify(l)
	}
}

// releaseEnded removes the lock of a transaction that has ended.
func (t *lockTable) releaseEnded(l *lock, txn *kvpb.TxnMeta, status kvpb.TxnStatus) {
	if h := l.holder(txn.ID); h != nil {
		t.noteEnd(l.key, h.strength, txn, status)
		t.release(l, txn.ID)
	}
}

// noteEnd is called for each lock of a transaction that has ended.
func (t *lockTable) noteEnd(key []byte, strength kvpb.LockStrength, txn *kvpb.TxnMeta, status kvpb.TxnStatus) {
	if t.committed != nil && status == kvpb.Committed {
		t.committed(kvpb.Span{Key: key}, strength, *txn)
	}
}

// resolved records that a transaction's intents in a span have been resolved.
func (t *lockTable) resolved(r *kvpb.ResolveArgs, span kvpb.Span) {
	t.resolvePacked(r, span)
	for _, l := range t.in(span) {
		h := l.holder(r.Txn.ID)
		if h == nil {
			continue
		}
		switch {
		case r.Status == kvpb.Committed || r.Status == kvpb.Aborted:
			t.releaseEnded(l, &r.Txn, r.Status)
		case r.Released.Start != 0:
			h.durable = false // If the intent is still there, the waiters find it again.
			if h.release(r.Released, r.Kept) {
				t.notify(l)
			} else {
				t.release(l, r.Txn.ID)
			}
		case r.Txn.Epoch > h.txn.Epoch:
			// The intent of an earlier epoch has been removed, but the transaction keeps the lock in memory.
			h.durable = false
			t.notify(l)
		case h.txn.WriteTimestamp.Less(r.Txn.WriteTimestamp):
			h.txn.WriteTimestamp = r.Txn.WriteTimestamp
			t.notify(l)
		}
	}
}

// clear evicts all locks at or after the address from. Their waiters fail with err.
func (t *lockTable) clear(from []byte, err error) {
	b := kvpb.Bounds{Start: from, End: pastAllKeys}
	for _, r := range slices.Clone(t.runs) {
		t.eachPacked(r.txn.ID, b.Extent(), func(r *lockRun, i int) bool { return !b.Contains(r.key(i)) })
	}
	for _, l := range t.within(b) {
		t.evict(l, err)
	}
}

// within returns the unpacked locks within some bounds.
func (t *lockTable) within(b kvpb.Bounds) []*lock {
	if faultinject.Broken(faultinject.SplitsDivideLocksByAddress) {
		return t.in(kvpb.Span{Key: b.Start, EndKey: b.End})
	}
	return slices.DeleteFunc(t.in(b.Extent()), func(l *lock) bool { return !b.Contains(l.key) })
}

// pastAllKeys is greater than every key of the key space.
var pastAllKeys = []byte{0xff, 0xff, 0xff}

// evict removes a lock and wakes its waiters. They fail with err, or scan the table again if err is nil.
func (t *lockTable) evict(l *lock, err error) {
	t.locks.DeleteHint(l, &t.hint)
	for _, w := range append(l.queue, l.readers...) {
		w.guard.queued = slices.DeleteFunc(w.guard.queued, func(p *lock) bool { return p == l })
		if w.waiting {
			w.guard.blocked = nil
			delete(t.waiting, w.guard)
			w.guard.failed = err
			w.guard.wake()
		}
	}
	t.charge(l, -len(l.holders))
	l.holders, l.queue, l.readers = nil, nil, nil
}

// moveTo moves the locks at or after the address from to the lock table of a split's right-hand range. Their waiters
// are woken and then discover that their keys belong to another range.
func (t *lockTable) moveTo(from []byte, right *lockTable) {
	b := kvpb.Bounds{Start: from, End: pastAllKeys}
	t.unpackAll(b.Extent())
	for _, l := range t.within(b) {
		holders := l.holders
		t.evict(l, nil)
		if len(holders) > 0 {
			moved := right.getOrCreate(l.key)
			right.charge(moved, len(holders)-len(moved.holders))
			moved.holders = append(moved.holders[:0], holders...)
		}
	}
}

// ended caches txn if it has ended, and wakes the requests that wait for its locks.
func (t *lockTable) ended(txn *kvpb.Transaction) {
	if !t.finished.add(txn) {
		return
	}
	for g := range t.waiting {
		if g.blocked.holder(txn.ID) != nil {
			g.wake()
		}
	}
}

// skips reports whether a SKIP LOCKED read must skip key.
func (t *lockTable) skips(g *Guard, key []byte) bool {
	t.unpackIn(kvpb.Span{Key: key}, 1, func(r *lockRun) bool { return r.txn.ID != g.txnID() })
	l := t.get(key)
	if l == nil {
		return false
	}
	for _, access := range g.request.Locks {
		strength := access.Strength
		if strength == kvpb.LockNone && g.request.SkipsWriters {
			strength = kvpb.LockNoKeyUpdate
		}
		if strength != kvpb.LockNone && contains(access.Span, key) {
			// The lock table does not know whether an intent has been committed, so a non-locking read must find out.
			b, blocked := l.blocks(g, strength)
			skips := blocked && (access.Strength != kvpb.LockNone || !b.durable)
			hasFinished := skips && b.held && t.finished.getBefore(b.txn.ID, g.known) != nil
			if skips && !hasFinished {
				if b.held {
					g.NoteSkipped(&b.txn)
				}
				return true
			}
		}
	}
	return false
}
