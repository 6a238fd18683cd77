package concurrency

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/multicore"
)

// PushDelay is how long a request waits for a transaction before pushing it. Most locks are released sooner. No
// deadlock is detected in less time.
const PushDelay = 40 * time.Millisecond

// Request describes the latches and locks that a request needs. The caller must not modify the slices until it has
// called Finish.
type Request struct {
	Txn       *kvpb.Transaction // nil for a non-transactional request
	Timestamp hlc.Timestamp     // read timestamp
	// UncertaintyLimit is either empty or above Timestamp. A value written between the two may have been committed
	// before the transaction began.
	UncertaintyLimit hlc.Timestamp
	// Wait and LockTimeout apply to locking accesses. A non-locking read waits only for a commit in progress.
	Wait        kvpb.WaitPolicy
	LockTimeout time.Duration // 0 means no timeout
	// Yields and AwaitsChanges are described in kvpb.Header.
	Yields, AwaitsChanges bool
	Latches               []Latch
	Locks                 []LockAccess
	// NoLockTable makes the request take only latches. It is set for requests that end, push or refresh transactions or
	// that resolve intents.
	NoLockTable bool
	// SkipsWriters makes a read with WaitSkip skip the keys of writes that are being replicated, instead of waiting for
	// their latches. The workers of a queue can then commit concurrently.
	SkipsWriters bool
	// ReadOnly is set if the request writes nothing, and so need not resolve the intents of committed transactions.
	ReadOnly bool
	// Reserves makes a request that waits for a row keep later requests from the rows before it in Locks.
	Reserves bool
	// Contention, if not nil, collects the request's waits for locks, including one that ends in an error.
	Contention *[]kvpb.Contention
}

// Guard represents a request's latches and its positions in lock queues, from Sequence until Finish. It must not be
// used after Finish.
type Guard struct {
	manager *Manager
	request Request
	arrival uint64

	// Only the request's own goroutine changes the following fields. Others read the first two while the latches are
	// held.

	latches []heldLatch
	run     []heldLatch // a prefix of latches; see latches.runs
	stripe  *readStripe // holds the latch of a point read; if it is nil, the latches are in the latch set
	latched bool
	skipped []string // the keys whose latches SkipsWriters has passed; sorted
	// hasQueued is set if the request has waited for a lock, and so may have positions in queues.
	hasQueued bool

	// done is closed when the latches are released. The first waiter allocates it. It is guarded by the mutex of stripe
	// or of the latch set.
	done chan struct{}

	// The following fields are guarded by manager.mu.

	queued          []*lock // locks in whose queues the request has a position
	blocked         *lock   // lock that the request is waiting for
	blockedStrength kvpb.LockStrength
	blockedIfAbsent bool
	passed          [][]byte // see Passed
	toResolve       []finishedIntents
	pushing         kvpb.TxnID // transaction that the request is pushing
	pushingHeld     bool
	failed          error
	// pushed are the transactions that the request has pushed above its timestamp. Only the request's own goroutine
	// changes it.
	pushed []kvpb.TxnMeta

	since  time.Time     // when the current wait began
	signal chan struct{} // capacity 1; signals that the state of the wait has changed
	waits  []*Guard

	known       uint64                      // Finished.count when evaluation began; not guarded
	waited      time.Duration               // not guarded
	skippedTxns map[kvpb.TxnID]kvpb.TxnMeta // not guarded
}

// Waited returns how long the request has waited for locks. g may be nil.
func (g *Guard) Waited() time.Duration {
	if g == nil {
		return 0
	}
	return g.waited
}

// Ended returns the transaction id if it was known to have ended before the request's evaluation began, and nil
// otherwise. The request can read past that transaction's intents without resolving them. The result is valid only for
// views of the state engine that were opened under the request's latches.
func (g *Guard) Ended(id kvpb.TxnID) *kvpb.Transaction {
	return g.manager.table.finished.getBefore(id, g.known)
}

// Pushed reports whether the request has pushed a transaction above its read timestamp. That transaction was still
// pending after the reader began, so the request's non-locking reads ignore all of its intents. This spares a reader
// one push and one resolution for each row of a large uncommitted write.
func (g *Guard) Pushed(id kvpb.TxnID) bool {
	for i := range g.pushed {
		if g.pushed[i].ID == id && g.request.Timestamp.Less(g.pushed[i].WriteTimestamp) {
			return true
		}
	}
	return false
}

// Passed returns the keys at which the request has passed conflicting locks because of LockAccess.IfAbsent.
func (g *Guard) Passed() [][]byte { return g.passed }

func (g *Guard) txnID() kvpb.TxnID {
	if g.request.Txn == nil {
		return kvpb.TxnID{}
	}
	return g.request.Txn.ID
}

func (g *Guard) txnMeta() kvpb.TxnMeta {
	if g.request.Txn == nil {
		return kvpb.TxnMeta{}
	}
	return g.request.Txn.TxnMeta
}

func (g *Guard) wake() {
	select {
	case g.signal <- struct{}{}:
	default:
	}
}

// SkipsLocked reports whether a request with the policy WaitSkip must skip key because the lock table has a conflicting
// lock on it, or because it is being written. A locking read also skips the intents that it finds in the state engine.
func (g *Guard) SkipsLocked(key []byte) bool {
	if g.request.Wait != kvpb.WaitSkip {
		return false
	}
	if _, found := slices.BinarySearch(g.skipped, string(key)); found {
		return true
	}
	g.manager.mu.Lock()
	defer g.manager.mu.Unlock()
	return g.manager.table.skips(g, key)
}

// NoteSkipped records that the request has skipped a key because of a transaction's lock.
func (g *Guard) NoteSkipped(holder *kvpb.TxnMeta) {
	if _, known := g.skippedTxns[holder.ID]; known || g.request.Timestamp.Less(holder.Heard().Add(kvpb.MinExpiry)) {
		return
	}
	if g.skippedTxns == nil {
		g.skippedTxns = map[kvpb.TxnID]kvpb.TxnMeta{}
	}
	own := *holder
	own.Key = slices.Clone(own.Key) // It may be part of an iterator's buffer.
	g.skippedTxns[holder.ID] = own
}

// Skipped returns those of the transactions whose locks the request has skipped that are old enough to be abandoned.
func (g *Guard) Skipped() map[kvpb.TxnID]kvpb.TxnMeta { return g.skippedTxns }

// FirstConflict returns the first key in a.Span on which the request would have to wait, or nil if there is none. It
// serves locking reads with a limit, which can end before their span does. Such reads declare only the locks that they
// have reached, so that they do not wait for rows that they will not return. The caller must hold the request's
// latches.
//
// It releases the locks of transactions that have ended, because the read would otherwise be repeated for each of them.
func (g *Guard) FirstConflict(a LockAccess) []byte {
	g.manager.mu.Lock()
	defer g.manager.mu.Unlock()
	if invariants.Enabled && !g.latched {
		invariants.Violated("a request looks for conflicts at %x without its latches", a.Span.Key)
	}
	g.manager.table.unpackConflicts(g, &a)
	for _, l := range g.manager.table.in(a.Span) {
		for b, blocked := l.blocks(g, a.Strength); blocked; b, blocked = l.blocks(g, a.Strength) {
			ended := g.Ended(b.txn.ID)
			if ended == nil || !b.held {
				return l.key
			}
			g.manager.table.releaseEnded(l, &ended.TxnMeta, ended.Status)
		}
	}
	return nil
}

// Pusher sends the requests that resolve a conflict: to the range that stores the blocking transaction's record, and to
// the range that stores its intents. Package kv/server implements it with the router.
type Pusher interface {
	// Push pushes a transaction that holds a lock. It blocks until the push succeeds, the pushee ends or ctx ends, and
	// returns the pushee's current state. A PushTouch does not block. It returns a *kvpb.TransactionPushError if the
	// pushee is alive. Push may modify its arguments.
	Push(context.Context, *kvpb.PushArgs) (*kvpb.Transaction, error)
	// Resolve resolves the intents of txn on the spans. txn has either ended or been pushed. If it was pushed, it was
	// still pending after the clock read pendingAt.
	Resolve(ctx context.Context, spans []kvpb.Span, txn *kvpb.Transaction, pendingAt hlc.Timestamp) error
}

// Config holds the dependencies of a Manager.
type Config struct {
	Pusher Pusher
	Clock  *hlc.Clock
	Logger *slog.Logger
	// Finished is the cache that the ranges of a store share. If it is nil, the manager creates its own.
	Finished *Finished
	// Bytes counts the memory of the locks. The ranges of a store share it. If it is nil, the manager has its own.
	Bytes     *atomic.Int64
	Committed CommittedHolder // may be nil
}

// CommittedHolder is called when the lock of a committed transaction is released. It must not call the Manager.
type CommittedHolder func(kvpb.Span, kvpb.LockStrength, kvpb.TxnMeta)

// Manager isolates the requests of one range. It is safe for concurrent use after Init.
type Manager struct {
	pusher Pusher
	logger *slog.Logger
	clock  *hlc.Clock

	pointReads pointReads

	latchMu  multicore.TimedMutex
	arrivals uint64  // guarded by latchMu
	latches  latches // guarded by latchMu

	mu     multicore.TimedMutex
	table  lockTable // guarded by mu
	pushes pushQueue // guarded by mu

	// conflicted is the total time for which requests have waited for the latches and locks of others.
	conflicted atomic.Int64
	grants     grants // used only if assertions are enabled
}

// Waited returns the total time for which requests have waited for the manager's mutexes, and for conflicting requests
// and transactions. Dividing the range shortens only the former.
func (m *Manager) Waited() (mutexes, conflicts time.Duration) {
	return m.latchMu.Waited() + m.mu.Waited(), time.Duration(m.conflicted.Load())
}

// Init initializes a zero Manager. The Manager must not be copied afterwards.
func (m *Manager) Init(c Config) {
	m.pusher, m.logger, m.clock = c.Pusher, c.Logger, c.Clock
	m.latches.list = m.latches.few[:0]
	if m.logger == nil {
		m.logger = slog.New(slog.DiscardHandler)
	}
	if c.Finished == nil {
		c.Finished = NewFinished()
	}
	if c.Bytes == nil {
		c.Bytes = new(atomic.Int64)
	}
	m.table.init(&c)
	m.pushes.init()
}

// maxPooledLatches is the number of latches above which a guard is not reused, so that their memory is freed.
const maxPooledLatches = 16 << 10

var guards = sync.Pool{New: func() any { return new(Guard) }}

// Sequence waits until no earlier request or lock conflicts with r. It returns a guard that blocks conflicting later
// requests until Finish is called. g is nil on the first call, and the result of HandleConflict on later calls, for
// which r may have a later timestamp.
//
// If Sequence fails, it releases the guard. The error is one of the following:
//   - the context's error
//   - *kvpb.LockNotAvailableError, under WaitError or after the lock timeout
//   - *kvpb.TransactionAbortedError, if the request's transaction was aborted, for example to break a deadlock
//   - *kvpb.NotLeaseholderError, after LeaseLost
func (m *Manager) Sequence(ctx context.Context, g *Guard, r Request) (*Guard, error) {
	// An intent blocks a point read only if evaluation finds it too, so the first attempt can leave out the lock table.
	needsTable := !r.NoLockTable && len(r.Locks) > 0 && (g != nil || !r.isPointRead())
	if g == nil {
		g = guards.Get().(*Guard)
		g.manager = m
	}
	g.request = r
	var limits waitLimits
	for {
		decided, err := proceed, m.latch(ctx, g)
		if err == nil && needsTable {
			decided = m.scan(g)
		}
		switch {
		case err != nil:
		case decided == proceed:
			return g, nil
		case decided == resolve:
			err = m.resolveFinished(ctx, g)
		default:
			began := time.Now()
			err = m.waitForLock(ctx, g, &limits)
			waited := time.Since(began)
			g.waited += waited
			m.conflicted.Add(int64(waited))
		}
		if err != nil {
			limits.stop()
			m.Finish(g)
			return nil, err
		}
	}
}

// latch acquires the request's latches. If it fails, the caller must release them all the same.
func (m *Manager) latch(ctx context.Context, g *Guard) error {
	m.unlatch(g) // The caller may be sequencing again without a conflict.
	g.latches, g.skipped, g.latched = slices.Grow(g.latches[:0], len(g.request.Latches)), nil, true
	for _, l := range g.request.Latches {
		g.latches = append(g.latches, heldLatch{Latch: l, guard: g})
	}
	if !g.request.isPointRead() || !m.pointReads.tryAdd(g) {
		if err := m.awaitAll(ctx, m.pointReads.announce(g, m.insertLatches(g))); err != nil {
			return err
		}
	}
	if invariants.Enabled {
		m.grants.add(g)
	}
	g.known = m.table.finished.count.Load()
	return nil
}

// insertLatches adds the request to the latch set, and returns a channel for each request that it must wait for.
func (m *Manager) insertLatches(g *Guard) (ends []chan struct{}) {
	m.latchMu.Lock()
	if g.arrival == 0 {
		m.arrivals++
		g.arrival = m.arrivals
	}
	g.waits = m.latches.insert(g, g.waits[:0])
	for _, other := range g.waits {
		ends = append(ends, other.unlatched())
	}
	m.latchMu.Unlock()
	clear(g.waits)
	slices.Sort(g.skipped)
	return ends
}

// awaitAll waits until some channels of Guard.unlatched are closed.
func (m *Manager) awaitAll(ctx context.Context, ends []chan struct{}) error {
	if len(ends) == 0 {
		return nil
	}
	defer func(began time.Time) { m.conflicted.Add(int64(time.Since(began))) }(time.Now())
	for _, end := range ends {
		select {
		case <-end:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// unlatched returns a channel that is closed when the latches are released. The caller holds the mutex of g.done.
func (g *Guard) unlatched() chan struct{} {
	if g.done == nil {
		g.done = make(chan struct{})
	}
	return g.done
}

// signalUnlatched wakes the requests that wait for the latches. The caller holds the mutex of g.done.
func (g *Guard) signalUnlatched() {
	if g.done != nil {
		close(g.done)
		g.done = nil
	}
}

// scan scans the lock table. It releases the latches unless the decision is to proceed.
func (m *Manager) scan(g *Guard) decision {
	m.mu.Lock()
	decided := m.table.scan(g)
	m.mu.Unlock()
	g.hasQueued = g.hasQueued || decided == wait
	if decided != proceed {
		m.unlatch(g)
	}
	return decided
}

// unlatch releases the request's latches, if it has any.
func (m *Manager) unlatch(g *Guard) {
	if !g.latched {
		return
	}
	g.latched = false
	if invariants.Enabled {
		m.grants.remove(g)
	}
	if g.stripe != nil {
		m.pointReads.remove(g)
		return
	}
	m.pointReads.withdraw(g)
	m.latchMu.Lock()
	defer m.latchMu.Unlock()
	m.latches.remove(g)
	g.signalUnlatched()
}

// HandleConflict adds the intents that evaluation found to the lock table, releases the latches, and returns the guard
// for the next call to Sequence. Under WaitError, that call fails only if the transaction of one of the intents turns
// out to be alive.
func (m *Manager) HandleConflict(ctx context.Context, g *Guard, e *kvpb.LockConflictError) (*Guard, error) {
	if err := ctx.Err(); err != nil {
		m.Finish(g)
		return nil, err
	}
	m.mu.Lock()
	for i := range e.Locks {
		found := &e.Locks[i]
		m.table.discover(found)
		// Evaluation could not ignore this intent, so the request must push again and resolve it.
		g.pushed = slices.DeleteFunc(g.pushed, func(t kvpb.TxnMeta) bool { return t.ID == found.Txn.ID })
	}
	m.mu.Unlock()
	m.unlatch(g)
	return g, nil
}

// Finish releases a request's latches and its positions in lock queues. g may be nil.
func (m *Manager) Finish(g *Guard) {
	if g == nil {
		return
	}
	if g.hasQueued {
		m.mu.Lock()
		m.table.leave(g)
		m.mu.Unlock()
	}
	m.unlatch(g)
	if len(g.latches) > maxPooledLatches {
		return
	}
	for i := range g.latches {
		g.latches[i] = heldLatch{}
	}
	// The channels are not pooled, because a channel must not outlive the synctest bubble that created it.
	*g = Guard{latches: g.latches[:0], queued: g.queued[:0], waits: g.waits[:0]}
	guards.Put(g)
}

// LockAcquired records that a transaction has written an intent (durable) or completed a locking read. The caller must
// hold the request's latches. mark is described at kvpb.Header.LockMark.
func (m *Manager) LockAcquired(txn *kvpb.TxnMeta, key []byte, strength kvpb.LockStrength, mark int32, durable bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.table.acquire(txn, key, strength, mark, 0, durable)
}

// LocksAcquired is LockAcquired for the unreplicated locks on n keys in ascending order. toChange says that the
// transaction has taken them in order to change the keys; see kvpb.Header.Changes.
func (m *Manager) LocksAcquired(
	txn *kvpb.TxnMeta, n int, key func(int) []byte, strength kvpb.LockStrength, mark int32, toChange bool,
) {
	m.mu.Lock()
	defer m.mu.Unlock()
	changes := int32(0)
	if toChange {
		changes = mark
	}
	m.table.acquireAll(txn, n, key, strength, mark, changes)
}

// LeftUnchanged records that a transaction keeps a lock that it has taken to change a key, but does not change it.
func (m *Manager) LeftUnchanged(txn kvpb.TxnID, key []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.table.eachPacked(txn, kvpb.Span{Key: key}, func(r *lockRun, i int) bool {
		r.locks[i].changes = 0
		return true
	})
	if l := m.table.get(key); l != nil && l.holder(txn) != nil {
		l.holder(txn).changes = 0
		m.table.notify(l)
	}
}

// LocksResolved records that ResolveIntent, ResolveIntentRange or EndTxn has resolved a transaction's locks on a span.
// If the transaction has ended, its locks are released. If it was pushed, its intents have moved to
// r.Txn.WriteTimestamp.
func (m *Manager) LocksResolved(r *kvpb.ResolveArgs, span kvpb.Span) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if r.Persisted && r.Status != kvpb.Pending {
		// Deleting the stored locks can take long, and requests must not wait for those that are still there.
		m.table.ended(r.Ended())
	}
	if m.table.empty() {
		return
	}
	m.table.resolved(r, span)
}

// TransactionUpdated records that a transaction has ended or been pushed, and wakes the requests and pushes that wait
// for it.
func (m *Manager) TransactionUpdated(t *kvpb.Transaction) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.table.ended(t)
	m.pushes.updated(t)
}

// CommitAnnounced records that a transaction is implicitly committed, and releases its lock on key. Its intents stay in
// the state engine, where requests read past them. No latches are needed.
func (m *Manager) CommitAnnounced(r *kvpb.ResolveArgs, key []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.table.finished.get(r.Txn.ID) == nil {
		ended := r.Ended()
		ended.Implicit = true
		m.table.finished.add(ended)
	}
	if l := m.table.get(key); l != nil {
		m.table.releaseEnded(l, &r.Txn, kvpb.Committed)
	}
}

// HeldBy returns the locks that a transaction's locking reads have taken in a span, on up to limit keys in ascending
// order. next is the key at which to continue, or nil.
func (m *Manager) HeldBy(txn kvpb.TxnID, span kvpb.Span, limit int) (held []kvpb.HeldLock, next []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.table.unpackIn(span, limit+1, func(r *lockRun) bool { return r.txn.ID == txn })
	m.table.locks.Ascend(&lock{key: span.Key}, func(l *lock) bool {
		if !contains(span, l.key) {
			return false
		}
		h := l.holder(txn)
		if h == nil {
			return true
		}
		limit--
		if limit < 0 {
			next = l.key
			return false
		}
		for _, a := range h.handedAcquisitions() {
			held = append(held,
				kvpb.HeldLock{Key: l.key, Txn: h.txn, Strength: a.strength, First: a.first - 1, Last: a.last - 1})
		}
		return true
	})
	return held, next
}

// LocksPersisted frees the memory of a result of HeldBy that has been stored. It keeps the locks that have waiters or
// that have been acquired again since.
func (m *Manager) LocksPersisted(held []kvpb.HeldLock) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for i := range held {
		stored := &held[i]
		l := m.table.get(stored.Key)
		if l == nil || l.isContended() {
			continue
		}
		h := l.holder(stored.Txn.ID)
		if h == nil || h.taken[stored.Strength-1] != (acquisitions{stored.First + 1, stored.Last + 1}) {
			continue
		}
		h.taken[stored.Strength-1] = acquisitions{}
		if h.taken == [kvpb.LockUpdate]acquisitions{} {
			m.table.release(l, stored.Txn.ID)
		}
	}
}

// LockFound copies a stored lock to the lock table, so that a request can wait for it. The caller must hold a write
// latch on its key.
func (m *Manager) LockFound(l *kvpb.HeldLock) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.table.acquire(&l.Txn, l.Key, l.Strength, l.First, mayChange, false)
	m.table.acquire(&l.Txn, l.Key, l.Strength, l.Last, mayChange, false)
}

// RepeatPushes makes all waiting pushes evaluate again, because their pushees may have become abandoned.
func (m *Manager) RepeatPushes() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.pushes.clear(nil, nil)
}

// LeaseLost discards all locks and fails all waiters with a *kvpb.NotLeaseholderError that has no hint. Latches are
// kept, because their holders are still evaluating. The manager can be used again immediately.
func (m *Manager) LeaseLost() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.table.clear(nil, &kvpb.NotLeaseholderError{})
	m.pushes.clear(nil, &kvpb.NotLeaseholderError{})
}

// Split moves the locks at or after key to the manager of the new right-hand range. It wakes the requests that wait for
// those locks or for transactions whose records are in that range, and kv/server then redirects them. If another store
// has the right-hand range's lease, right is nil and the locks are discarded.
func (m *Manager) Split(key []byte, right *Manager) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.pushes.clear(key, nil)
	if right == nil {
		m.table.clear(key, nil)
		return
	}
	// No request uses right yet, so the two mutexes cannot deadlock.
	right.mu.Lock()
	defer right.mu.Unlock()
	m.table.moveTo(key, &right.table)
}

// WaitingLock describes a lock with its holders and waiters.
type WaitingLock struct {
	Key     []byte
	Holders []LockHolder
	Waiters []LockWaiter // in queue order, followed by non-locking readers
}

// LockHolder describes a transaction that holds a lock.
type LockHolder struct {
	Txn      kvpb.TxnMeta
	Strength kvpb.LockStrength
	Durable  bool // the lock is an intent
}

// LockWaiter describes a request that waits for a lock. Txn is zero for a non-transactional request.
type LockWaiter struct {
	Txn      kvpb.TxnMeta
	Strength kvpb.LockStrength
	// Since is when the wait began. It is zero for a request that is only keeping its position.
	Since time.Time
	// BlockedBy lists the conflicting holders, followed by the conflicting requests ahead in the queue.
	BlockedBy []kvpb.TxnMeta
}

// Empty reports whether the lock table is empty.
func (m *Manager) Empty() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.table.empty()
}

// Waiting returns up to limit entries of the lock table: first the contended locks in key order, and then the others.
func (m *Manager) Waiting(limit int) []WaitingLock {
	all := m.waiting(limit, true)
	if len(all) < limit {
		all = append(all, m.waiting(limit-len(all), false)...)
	}
	return all
}

func (m *Manager) waiting(limit int, contended bool) []WaitingLock {
	m.mu.Lock()
	defer m.mu.Unlock()
	var all []WaitingLock
	m.table.locks.Scan(func(l *lock) bool {
		if contended != (len(l.queue)+len(l.readers) > 0) {
			return true
		}
		w := WaitingLock{Key: slices.Clone(l.key)}
		for _, h := range l.holders {
			w.Holders = append(w.Holders, LockHolder{h.txn, h.strength, h.durable})
		}
		for _, queue := range [][]*waiter{l.queue, l.readers} {
			for _, q := range queue {
				waiter := LockWaiter{Txn: q.guard.txnMeta(), Strength: q.strength}
				// A NOWAIT request is in the queue only while it checks whether the holder is alive.
				if q.waiting && (q.guard.request.Wait != kvpb.WaitError || q.strength == kvpb.LockNone) {
					waiter.Since, waiter.BlockedBy = q.guard.since, l.allBlocking(q.guard, q.strength)
				}
				w.Waiters = append(w.Waiters, waiter)
			}
		}
		all = append(all, w)
		return len(all) < limit
	})
	for _, r := range m.table.runs {
		for i := 0; !contended && i < len(r.locks) && len(all) < limit; i++ {
			if r.locks[i].isHeld() {
				all = append(all, WaitingLock{Key: r.key(i), Holders: []LockHolder{{Txn: r.txn, Strength: r.strength}}})
			}
		}
	}
	return all
}
