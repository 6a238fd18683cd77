package lock

import (
	"context"
	"errors"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// Locker has the table locks of one transaction. Unless a method says otherwise, only the goroutine of that transaction
// may call it.
//
// The methods that wait follow SetWait. They fail with *kvpb.LockNotAvailableError (55P03) if they may not wait any
// longer, with 40P01 in a deadlock, and with 40001 if the failure of a node has held them up for too long.
type Locker struct {
	// BeforeStrong, unless it is nil, is called before each request for a strong lock, which fails with its error.
	BeforeStrong func(context.Context) error

	manager *Manager
	txn     *txn.Txn

	stripe         *lockers
	next, previous *Locker // guarded by stripe.mu

	mu      sync.Mutex
	entries []entry  // guarded by mu
	inline  [4]entry // the initial array of entries
	wanted  Request  // guarded by mu; the lock that was requested last
	// positions has the index of each entry once there are more than fewEntries. It is guarded by mu.
	positions map[ID]int

	wait    kvpb.WaitPolicy
	timeout time.Duration
	grants  int
	// provisional is the value of SetProvisional.
	provisional bool
	// lapses lists those of all entries.
	lapses []*lapse

	// fenced has the relations with the transaction's Fence, and the versions that carry it. owner identifies the
	// transaction in that fence, or is 0. unpin is set while fenced is not empty.
	fenced map[ID]Version
	owner  uint64
	unpin  func()
}

// entry has the locks of one transaction on one relation.
type entry struct {
	id    ID
	modes modeSet
	// relation is the cached version that the transaction saw last, and is nil unless it has a weak lock.
	relation Relation
	// first is the relation's version when the transaction began to use it, and written is its version when the
	// transaction began to write to it. Each is 0 until then. A schema change that has committed version v waits for
	// the transactions whose versions here are below v.
	first, written Version
	// provisional is set if all locks were taken under SetProvisional.
	provisional bool
	// upgrade is the mode for which LockStrong is waiting, or 0.
	upgrade Mode
	// reserved is the mode in modes that EndReservations releases, or 0.
	reserved Mode
	// lapse is set for a reservation with a time limit.
	lapse *lapse

	// hasKeys is set if the transaction may have locks on the relation's keys. transferred is the strongest weak mode
	// for which it has them, and outdated is the strength of its lock on "outdated".
	hasKeys     bool
	transferred Mode
	outdated    kvpb.LockStrength
	// queued is a mode whose changeLocks the transaction has, or 0.
	queued Mode
}

// restrict drops the modes that are not in kept.
func (e *entry) restrict(kept modeSet) {
	e.modes &= kept
	if !e.modes.has(RowExclusive) {
		e.written = 0
	}
	if e.modes.weak() == 0 {
		e.first, e.relation, e.outdated = 0, nil, kvpb.LockNone
	}
}

// usesOlder reports whether the transaction is among some users of a version below v.
func (e *entry) usesOlder(v Version, users Users) bool {
	oldest := e.first
	if users == Writers {
		oldest = e.written
	}
	return oldest != 0 && oldest < v
}

// outdatedStrength returns the strength of the lock that the transaction needs on "outdated", now that the current
// version is v. Writers and readers differ, so that an online change can wait for the writers alone or for both.
func (e *entry) outdatedStrength(v Version) kvpb.LockStrength {
	switch {
	case e.usesOlder(v, Writers):
		return kvpb.LockShare
	case e.usesOlder(v, AllUsers):
		return kvpb.LockKeyShare
	default:
		return kvpb.LockNone
	}
}

// entryLocked returns the entry of a relation, and adds it if there is none. The caller holds l.mu.
func (l *Locker) entryLocked(id ID) *entry {
	if invariants.Enabled && l.mu.TryLock() {
		invariants.Violated("the locks on relation %d are used without the mutex", id)
	}
	if e := l.findLocked(id); e != nil {
		return e
	}
	if l.entries == nil {
		l.entries = l.inline[:0]
	}
	l.entries = append(l.entries, entry{id: id})
	if l.positions == nil && len(l.entries) > fewEntries {
		l.positions = map[ID]int{}
	}
	for i := len(l.positions); l.positions != nil && i < len(l.entries); i++ {
		l.positions[l.entries[i].id] = i
	}
	return &l.entries[len(l.entries)-1]
}

// fewEntries is the number of entries up to which a linear search is faster than a map.
const fewEntries = 16

// findLocked returns the entry of a relation, or nil. The caller holds l.mu.
func (l *Locker) findLocked(id ID) *entry {
	if i, ok := l.positions[id]; ok {
		return &l.entries[i]
	}
	for i := len(l.positions); i < len(l.entries); i++ {
		if l.entries[i].id == id {
			return &l.entries[i]
		}
	}
	return nil
}

// update changes the entry of a relation. It is safe for concurrent use.
func (l *Locker) update(id ID, change func(*entry)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change(l.entryLocked(id))
}

func (l *Locker) copyEntry(id ID) entry {
	l.mu.Lock()
	defer l.mu.Unlock()
	return *l.entryLocked(id)
}

func (l *Locker) copyEntries() []entry {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.entries)
}

// End makes the node forget the transaction's locks. The KV transaction releases its own, and fences remain until
// FencesCommitted or RemoveFences is called.
func (l *Locker) End() {
	l.manager.remove(l)
	for _, p := range l.lapses {
		p.cancel()
	}
}

// Has reports whether the transaction has locked a relation in exactly the given mode.
func (l *Locker) Has(id ID, mode Mode) bool { return l.copyEntry(id).modes.has(mode) }

// HasAny reports whether the transaction has locked a relation in any mode.
func (l *Locker) HasAny(id ID) bool { return l.copyEntry(id).modes != 0 }

// WeakMode returns the strongest weak mode in which the transaction has locked a relation, or 0.
func (l *Locker) WeakMode(id ID) Mode { return l.copyEntry(id).modes.weak() }

// Status returns the locks that the transaction has, and the one that it requested last. It is safe for concurrent use.
func (l *Locker) Status() (granted []Request, wanted Request) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, e := range l.entries {
		for m := AccessShare; m <= AccessExclusive; m++ {
			if e.modes.has(m) {
				granted = append(granted, Request{e.id, m})
			}
		}
	}
	return granted, l.wanted
}

// Use describes a relation on which a transaction has a weak lock.
type Use struct {
	ID ID
	// Mode is the strongest weak mode.
	Mode Mode
	// First is the version that the transaction saw first, and Relation the one that it saw last.
	First    Version
	Relation Relation
}

// Uses returns the relations on which the transaction has weak locks.
func (l *Locker) Uses() iter.Seq[Use] {
	return func(yield func(Use) bool) {
		for _, e := range l.copyEntries() {
			if e.relation != nil && !yield(Use{e.id, e.modes.weak(), e.first, e.relation}) {
				return
			}
		}
	}
}

// Attempted returns the relations that the transaction has locked or tried to lock, with their WeakMode.
func (l *Locker) Attempted() iter.Seq2[ID, Mode] {
	return func(yield func(ID, Mode) bool) {
		for _, e := range l.copyEntries() {
			if !yield(e.id, e.modes.weak()) {
				return
			}
		}
	}
}

// Grants counts the requests that the KV lock table has granted. If it has grown, the transaction may have waited.
func (l *Locker) Grants() int { return l.grants }

// SetWait sets the wait policy and the timeout of later requests, also for rows. A zero timeout means no limit.
func (l *Locker) SetWait(wait kvpb.WaitPolicy, timeout time.Duration) {
	if timeout != l.timeout {
		l.txn.SetLockTimeout(timeout)
	}
	l.wait, l.timeout = wait, timeout
}

// Wait returns the arguments of the last call of SetWait.
func (l *Locker) Wait() (kvpb.WaitPolicy, time.Duration) { return l.wait, l.timeout }

// withoutWaiting calls request under a policy that makes it fail instead of waiting.
func (l *Locker) withoutWaiting(request func() error) error {
	before := l.wait
	l.wait = kvpb.WaitError
	defer func() { l.wait = before }()
	return request()
}

// IsNotAvailable reports whether a request has failed because of its wait policy or its timeout.
func IsNotAvailable(err error) bool { return errors.As(err, new(*kvpb.LockNotAvailableError)) }

// lockKeys acquires KV locks for a request, which Status shows meanwhile.
func (l *Locker) lockKeys(ctx context.Context, r Request, locks ...txn.NameLock) error {
	if !r.Mode.IsWeak() {
		l.lapseNow(r.ID) // A later lapse would also release the new locks.
		if l.BeforeStrong != nil {
			if err := l.BeforeStrong(ctx); err != nil {
				return err
			}
		}
	}
	l.update(r.ID, func(e *entry) { l.wanted, e.hasKeys = r, true })
	// A strong request that is past "strong" waits for the relation's users, and blocks later requests meanwhile. It
	// can give up its place in the queue and ask again, which makes it the first choice for breaking a deadlock.
	yields := r.Mode >= Share && keyOf(locks[0]) != strongKey
	err := l.txn.LockNames(ctx, locks, txn.NameOptions{Wait: l.wait, Timeout: l.timeout, Yields: yields})
	if err != nil {
		return err
	}
	l.grants++
	l.txn.CommitAfterPresent() // The grant has moved the clock past the commits of the earlier holders.
	return nil
}

// trimKeys releases or downgrades the KV locks on a relation to those that the remaining modes require.
func (l *Locker) trimKeys(ctx context.Context, id ID) {
	l.update(id, func(e *entry) { e.transferred, e.queued = min(e.transferred, e.modes.weak()), 0 })
	e := l.copyEntry(id)
	kept := make([]txn.NameLock, fenceKey+1)
	for key := range kept {
		kept[key] = keyLock(id, byte(key), kvpb.LockNone)
	}
	kept[outdatedKey].Strength = e.outdated
	keep := func(locks ...txn.NameLock) {
		for _, lock := range locks {
			k := &kept[keyOf(lock)]
			k.Strength = max(k.Strength, lock.Strength)
		}
	}
	for m := AccessShare; m <= AccessExclusive; m++ {
		if !e.modes.has(m) {
			continue
		}
		for slot := range slots {
			keep(m.locks(id, slot)...)
			if m == Share {
				keep(slotLock(id, slot))
			}
		}
		if !m.IsWeak() {
			keep(m.queueLock(id))
		}
		if m >= Share && l.HasFenced(id) {
			keep(m.fenceLock(id))
		}
	}
	l.txn.DowngradeNames(ctx, kept)
}

// Savepoint records the locks of a transaction for RollbackTo.
type Savepoint struct {
	modes  map[ID]modeSet
	fenced []ID
}

// Bytes estimates the memory of the savepoint.
func (s Savepoint) Bytes() int64 { return int64(24*len(s.modes) + 4*cap(s.fenced)) }

// Savepoint returns the locks that the transaction has now.
func (l *Locker) Savepoint() Savepoint {
	var s Savepoint
	for id := range l.fenced {
		s.fenced = append(s.fenced, id)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.entries) > 0 {
		s.modes = make(map[ID]modeSet, len(l.entries))
	}
	for _, e := range l.entries {
		s.modes[e.id] = e.modes.without(e.reserved)
	}
	return s
}

// RollbackTo gives up the locks and fences that the transaction has taken since a savepoint, as PostgreSQL does. The
// caller must first undo the transaction's writes and release its row locks since then. It returns the relations whose
// fences it has removed, even with an error, because their descriptors have new versions.
func (l *Locker) RollbackTo(ctx context.Context, s Savepoint) (unfenced []ID, _ error) {
	for _, e := range l.copyEntries() {
		if l.HasFenced(e.id) && !slices.Contains(s.fenced, e.id) {
			lifted, err := l.liftFence(ctx, e.id)
			if err != nil {
				return unfenced, err
			}
			if !lifted {
				continue
			}
			unfenced = append(unfenced, e.id)
		}
		kept := s.modes[e.id]
		if e.reserved != 0 {
			kept = kept.with(e.reserved) // A reservation ends by itself.
		}
		l.update(e.id, func(e *entry) { e.restrict(kept) })
		if e.hasKeys {
			l.trimKeys(ctx, e.id)
		}
	}
	l.manager.signalRelease()
	return unfenced, nil
}

// PreparedLocks returns the KV locks that the transaction needs in order to outlive its node, whose lease will not
// cover it. It then also counts as a user of an old version of each relation, so that online changes wait for it.
func (l *Locker) PreparedLocks() (locks []txn.NameLock) {
	for _, e := range l.copyEntries() {
		for m := AccessShare; m <= AccessExclusive; m++ {
			switch {
			case !e.modes.has(m):
			case m.IsWeak():
				locks = append(locks, m.locks(e.id, 0)...)
			default: // This lock keeps the guard. The KV transaction persists the mode's other locks.
				locks = append(locks, m.queueLock(e.id))
			}
		}
		if e.first != 0 {
			locks = append(locks, keyLock(e.id, outdatedKey, e.outdatedStrength(^Version(0))))
		}
	}
	return locks
}

// unseenWaitLimit is the timeout for the few waits that the deadlock detector cannot see, because the awaited
// transaction has no lock in the KV lock table. That happens only after a failure, so the error is 40001.
const unseenWaitLimit = 15 * time.Second

// minNodeWait is the least time that a request waits for the other nodes to answer, however small its timeout is. That
// wait happens even if no other transaction uses the relation.
const minNodeWait = time.Second

var (
	errUnseenWait = pgerror.New(pgerror.SerializationFailure, "could not lock a table after the failure of a node").
			WithDetail("The transaction waited %s for a node, or for a holder that lost its lock.", unseenWaitLimit)
	errTimeout = &kvpb.LockNotAvailableError{Timeout: minNodeWait}
)

// awaitNodes calls wait, which waits for other nodes, under the transaction's timeout or unseenWaitLimit, whichever is
// shorter. The wait is normally brief, because the transaction has already waited for the conflicting transactions of
// those nodes through their locks, and because the lease of a dead node expires.
func (l *Locker) awaitNodes(ctx context.Context, wait func(context.Context) error) error {
	limit, cause := unseenWaitLimit, error(errUnseenWait)
	if l.timeout > 0 && l.timeout < limit {
		limit, cause = max(l.timeout, minNodeWait), errTimeout
	}
	bounded, cancel := context.WithTimeoutCause(ctx, limit, cause)
	defer cancel()
	err := wait(bounded)
	if err != nil && ctx.Err() == nil && bounded.Err() != nil {
		return cause
	}
	return err
}
