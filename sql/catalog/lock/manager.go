package lock

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/multicore"
	"github.com/cairndb/cairn/txn"
)

// Manager knows the table locks of a node's running transactions. It is safe for concurrent use.
type Manager struct {
	catalog Catalog
	process Process
	ctx     context.Context // canceled by Close
	cancel  context.CancelFunc
	// cleaners are the goroutines that retry the removal of fences.
	cleaners sync.WaitGroup
	// owners numbers the transactions that store fences.
	owners atomic.Uint64

	running multicore.Striped[lockers]

	mu       sync.Mutex
	released chan struct{} // guarded by mu; closed and replaced when a transaction releases locks
	waiters  atomic.Int32  // the number of goroutines that wait on released
}

// lockers is a list of some of the running transactions.
type lockers struct {
	mu    sync.Mutex // acquired before Locker.mu
	first *Locker    // guarded by mu
}

// NewManager returns the Manager of a process.
func NewManager(c Catalog, p Process) *Manager {
	m := &Manager{catalog: c, process: p, released: make(chan struct{})}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	return m
}

// Close stops the background work. The node's transactions must have ended.
func (m *Manager) Close() {
	m.cancel()
	m.cleaners.Wait()
}

// Begin makes l, which must be the zero value, the Locker of a transaction. The caller must call Locker.End. It
// supplies the memory, so that a transaction needs no allocation for its locks.
func (m *Manager) Begin(l *Locker, t *txn.Txn) {
	if invariants.Enabled && l.manager != nil {
		invariants.Violated("a Locker is used for a second transaction")
	}
	stripe := m.running.Local()
	l.manager, l.txn, l.stripe = m, t, stripe
	stripe.mu.Lock()
	defer stripe.mu.Unlock()
	l.next = stripe.first
	if stripe.first != nil {
		stripe.first.previous = l
	}
	stripe.first = l
}

// remove takes l off the list of running transactions, if it is on it.
func (m *Manager) remove(l *Locker) {
	stripe := l.stripe
	stripe.mu.Lock()
	if l.previous != nil {
		l.previous.next = l.next
	} else if stripe.first == l {
		stripe.first = l.next
	}
	if l.next != nil {
		l.next.previous = l.previous
	}
	l.next, l.previous = nil, nil
	stripe.mu.Unlock()
	m.signalRelease()
}

// signalRelease wakes the goroutines in awaitOldVersions after a transaction has released locks. One that begins to
// wait later sees the release.
func (m *Manager) signalRelease() {
	if m.waiters.Load() == 0 {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	close(m.released)
	m.released = make(chan struct{})
}

// whileNoneBegins calls f while no transaction can begin or end.
func (m *Manager) whileNoneBegins(f func()) {
	for stripe := range m.running.All() {
		stripe.mu.Lock()
	}
	defer func() {
		for stripe := range m.running.All() {
			stripe.mu.Unlock()
		}
	}()
	f()
}

// IfIdle calls f and returns true if no transaction is running. None begins until f has returned.
func (m *Manager) IfIdle(f func()) (idle bool) {
	m.whileNoneBegins(func() {
		for stripe := range m.running.All() {
			if stripe.first != nil {
				return
			}
		}
		f()
		idle = true
	})
	return idle
}

// eachEntry calls visit with every entry of the running transactions, under the mutex of its Locker.
func (m *Manager) eachEntry(visit func(*Locker, *entry)) {
	m.whileNoneBegins(func() {
		for stripe := range m.running.All() {
			for l := stripe.first; l != nil; l = l.next {
				l.mu.Lock()
				for i := range l.entries {
					visit(l, &l.entries[i])
				}
				l.mu.Unlock()
			}
		}
	})
}

// InUse reports whether a running transaction uses a relation.
func (m *Manager) InUse() (used bool) {
	m.eachEntry(func(_ *Locker, e *entry) { used = used || e.first != 0 })
	return used
}

// OldVersions returns the old versions that running transactions use, in order and without duplicates.
func (m *Manager) OldVersions() []OldVersion {
	var writers, readers []OldVersion
	m.eachEntry(func(_ *Locker, e *entry) {
		var newest Version
		if r := m.catalog.Cached(e.id); r != nil {
			newest = r.LockState().Version
		}
		if e.written != 0 && e.written != newest {
			writers = append(writers, OldVersion{ID: e.id, Version: e.written})
		}
		if e.first != 0 && e.first != newest {
			readers = append(readers, OldVersion{ID: e.id, Version: e.first, Reads: true})
		}
	})
	// If a writer and a reader use the same version, the writer comes first and is kept.
	all := append(writers, readers...)
	compare := func(a, b OldVersion) int { return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Version, b.Version)) }
	slices.SortStableFunc(all, compare)
	return slices.CompactFunc(all, func(a, b OldVersion) bool { return compare(a, b) == 0 })
}

// Users selects the transactions that a wait for old versions concerns.
type Users bool

// The values of Users.
const (
	AllUsers Users = false
	Writers  Users = true
)

// AwaitVersion waits until no node can use a version of a relation below v, which must have been committed. For a
// dropped relation, pass its last version plus one. It has no timeout, and the deadlock detector cannot see the wait,
// so a transaction must call Locker.AwaitVersion instead.
func (m *Manager) AwaitVersion(ctx context.Context, id ID, v Version) error {
	return m.awaitOldVersions(ctx, id, v, AllUsers, nil)
}

// awaitOldVersions waits until no transaction on any node, other than except, uses a version of a relation below v.
func (m *Manager) awaitOldVersions(ctx context.Context, id ID, v Version, users Users, except *Locker) error {
	if r := m.catalog.Cached(id); r != nil && r.LockState().Version < v {
		if err := m.catalog.Refresh(ctx); err != nil {
			return err
		}
	}
	m.waiters.Add(1)
	defer m.waiters.Add(-1)
	for {
		m.mu.Lock()
		released := m.released
		m.mu.Unlock()
		inUse := false
		m.eachEntry(func(l *Locker, e *entry) {
			if l != except && e.id == id && e.usesOlder(v, users) {
				inUse = true
			}
		})
		if !inUse {
			break
		}
		select {
		case <-released:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return m.catalog.AwaitLeases(ctx, func(old OldVersion) bool {
		concerned := users == AllUsers || !old.Reads
		return concerned && old.ID == id && old.Version < v
	})
}

// transfer lists the KV locks that one entry lacks. mode is a weak mode or 0.
type transfer struct {
	locker   *Locker
	id       ID
	mode     Mode
	outdated kvpb.LockStrength
}

// transferConcurrency is the number of entries that Transfer handles in parallel.
const transferConcurrency = 16

// Transfer turns the weak locks of the running transactions into KV locks, where another transaction may need to wait
// for them. That is the case if the relation is marked, or if a transaction uses an old version of it during an online
// change. The locks are granted at once, because a transaction that wants a conflicting lock first waits for every node
// to make this call. If it returns false, a transaction still lacks its locks, and the node must not report that it has
// seen the mark.
func (m *Manager) Transfer(ctx context.Context) (complete bool) {
	var all []transfer
	hasOnlineChanges := m.catalog.HasOnlineChanges()
	m.eachEntry(func(l *Locker, e *entry) {
		if e.transferred >= e.modes.weak() && !hasOnlineChanges {
			return // This spares a migration a lookup of each earlier table for each further one.
		}
		r := m.catalog.Cached(e.id)
		if r == nil {
			return
		}
		state, t := r.LockState(), transfer{locker: l, id: e.id}
		if mode := e.modes.weak(); e.transferred < mode && state.isMarked() {
			t.mode = mode
		}
		if s := e.outdatedStrength(state.Version); e.outdated < s && m.catalog.ChangesOnline(e.id) {
			t.outdated = s
		}
		if t.mode != 0 || t.outdated != kvpb.LockNone {
			e.hasKeys = true
			all = append(all, t)
		}
	})
	if len(all) == 1 { // This is the usual case, in which a schema change transfers its own lock.
		return all[0].run(ctx)
	}
	running := make(chan struct{}, transferConcurrency)
	var done sync.WaitGroup
	var failed atomic.Bool
	for _, t := range all {
		running <- struct{}{}
		done.Go(func() {
			defer func() { <-running }()
			if !t.run(ctx) {
				failed.Store(true)
			}
		})
	}
	done.Wait()
	return !failed.Load()
}

// run takes the locks, and returns false if that must be tried again.
func (t transfer) run(ctx context.Context) bool {
	l, noWait := t.locker, txn.NameOptions{Wait: kvpb.WaitError}
	err := l.txn.LockNames(ctx, t.mode.locks(t.id, 0), noWait)
	if err != nil {
		t.mode = 0
	}
	if t.outdated != kvpb.LockNone {
		// This lock only makes a wait visible to deadlock detection. The lease lists the version in any case.
		if l.txn.LockNames(ctx, []txn.NameLock{keyLock(t.id, outdatedKey, t.outdated)}, noWait) != nil {
			t.outdated = kvpb.LockNone
		}
	}
	l.update(t.id, func(e *entry) {
		e.transferred, e.outdated = max(e.transferred, t.mode), max(e.outdated, t.outdated)
	})
	// A conflicting lock belongs to the schema change for which the transaction works, or was taken while the node had
	// no lease, which the catalog detects at the commit. After a retryable error the transaction cannot commit.
	return err == nil || IsNotAvailable(err) || txn.IsRetryable(err)
}

// awaitTransfers waits until every node with a valid lease has seen the marks in this node's cache, and has therefore
// transferred its weak locks on those relations.
func (m *Manager) awaitTransfers(ctx context.Context) error {
	for pause := time.Millisecond; !m.Transfer(ctx); pause = min(2*pause, time.Second) {
		if err := hlc.Sleep(ctx, pause); err != nil {
			return err
		}
	}
	return m.catalog.AwaitLeases(ctx, func(OldVersion) bool { return false })
}
