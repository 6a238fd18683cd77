package catalog

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// TableMode is the mode of a table lock.
type TableMode uint8

// The lock modes of PostgreSQL, with its numbers. Queries and DML statements take the first three, which are called
// weak because they do not conflict with each other. The others are called strong.
const (
	AccessShare TableMode = iota + 1
	RowShare
	RowExclusive
	ShareUpdateExclusive
	Share
	ShareRowExclusive
	Exclusive
	AccessExclusive
)

var tableModeNames = [...]string{
	"", "AccessShareLock", "RowShareLock", "RowExclusiveLock", "ShareUpdateExclusiveLock", "ShareLock",
	"ShareRowExclusiveLock", "ExclusiveLock", "AccessExclusiveLock",
}

// String returns the name that pg_locks has for the mode.
func (m TableMode) String() string { return tableModeNames[min(int(m), len(tableModeNames)-1)] }

// Table locks are implemented as locks on "lock names", which are special keys of the table (keys.TableLock), in the
// same KV lock table as row locks. They therefore share the row locks' queues, timeouts and deadlock detection.
// PostgreSQL's conflict matrix for tables is composed from the conflicts of the row lock strengths:
//
//	                        strong     users       writers[0…7]
//	AccessShare                        KeyShare
//	RowShare                           Share
//	RowExclusive                       Share       Share, on all
//	ShareUpdateExclusive    Update
//	Share                   Share                  Update, on its own
//	ShareRowExclusive       Update                 Update, on one
//	Exclusive               Update     NoKeyUpdate
//	AccessExclusive         Update     Update
//
// A request for Share first makes one of the "writers" its own by locking the matching name of claims[0…7], so that two
// requests that wait for a writer do not wait for each other afterwards.
//
// As long as no transaction locks a table in a strong mode, weak locks are recorded only in the memory of their node
// (Transaction.holds). A transaction that wants a strong lock first marks the table, in a separate transaction, and
// waits until all nodes have seen the mark. A node that sees the mark takes the KV locks on behalf of its running
// transactions (Manager.lockUses), and later transactions take theirs themselves. Only then is the strong lock
// requested. The mark of a schema change is a Fence. The mark of LOCK TABLE is the Guarded flag, which is cleared after
// a while (Manager.unguard).
//
//	lock "strong" ─→ mark ─→ nodes lock for their transactions ─→ lock "users" or "writers" (waits here)
//
// The lock on "strong" is taken before the table is marked, and the mark is not removed while that lock is held.
//
// Two more names exist so that every wait for a descriptor version is an edge in the deadlock graph:
//
//   - The owner of a fence locks "fence" before it stores the fence. A statement that the fence excludes queues there,
//     and keeps its lock until it uses the table, so that the next schema change cannot overtake it.
//   - A transaction that uses an older version of a table while an index is built or dropped online gets a lock on
//     "outdated". The index change waits for those transactions and for no others.
const (
	strongPart  = 0
	usersPart   = 1
	writersPart = 2
	// writerParts is how many transactions can hold Share at once.
	writerParts  = 8
	claimsPart   = writersPart + writerParts
	outdatedPart = claimsPart + writerParts
	fencePart    = outdatedPart + 1
)

func nameLock(id ID, part byte, s kvpb.LockStrength) txn.NameLock {
	return txn.NameLock{Key: keys.TableLock(uint32(id), part), Strength: s}
}

// fenceLock returns the lock that mode m takes on the table's "fence" lock key, which is the queue for the table's
// Fence. A schema change (strong mode) holds this lock while its Fence is stored. A statement (weak mode) requests it
// in order to wait for that schema change. The strengths conflict exactly if the Fence blocks the statement.
func (m TableMode) fenceLock(id ID) txn.NameLock {
	switch {
	case m == AccessExclusive:
		return nameLock(id, fencePart, kvpb.LockUpdate)
	case m >= Share:
		return nameLock(id, fencePart, kvpb.LockNoKeyUpdate)
	case m == RowExclusive:
		return nameLock(id, fencePart, kvpb.LockShare)
	default:
		return nameLock(id, fencePart, kvpb.LockKeyShare)
	}
}

// queueLock returns the lock that the strong mode m takes on the table's "strong" lock key, where requests for strong
// modes queue behind each other. It is taken first, before the table is marked with a Fence or as Guarded.
func (m TableMode) queueLock(id ID) txn.NameLock {
	if m == Share {
		return nameLock(id, strongPart, kvpb.LockShare)
	}
	return nameLock(id, strongPart, kvpb.LockUpdate)
}

// changeLocks returns the locks that a schema change takes before it fences the table. Two changes in Share mode
// exclude each other, unlike in PostgreSQL, because each of them writes the table's descriptor.
func (m TableMode) changeLocks(id ID) []txn.NameLock {
	if m < Share {
		return []txn.NameLock{m.queueLock(id)}
	}
	return []txn.NameLock{m.queueLock(id), m.fenceLock(id)}
}

// locks returns the KV locks that implement mode m on the table's "users" and "writers" lock keys, according to the
// table at the top of this file. They are taken once the table has a Fence or is Guarded. For Share and
// ShareRowExclusive, the part parameter selects which of the "writers" keys is locked. A weak mode includes the locks
// of the weaker modes, so that it can be downgraded to them.
func (m TableMode) locks(id ID, part int) []txn.NameLock {
	switch m {
	case AccessShare:
		return []txn.NameLock{nameLock(id, usersPart, kvpb.LockKeyShare)}
	case RowShare:
		return append(AccessShare.locks(id, 0), nameLock(id, usersPart, kvpb.LockShare))
	case RowExclusive:
		all := RowShare.locks(id, 0)
		for i := range byte(writerParts) {
			all = append(all, nameLock(id, writersPart+i, kvpb.LockShare))
		}
		return all
	case Share, ShareRowExclusive:
		return []txn.NameLock{nameLock(id, writersPart+byte(part), kvpb.LockUpdate)}
	case Exclusive:
		return []txn.NameLock{nameLock(id, usersPart, kvpb.LockNoKeyUpdate)}
	case AccessExclusive:
		return []txn.NameLock{nameLock(id, usersPart, kvpb.LockUpdate)}
	default:
		return nil
	}
}

// modeSet is a set of lock modes.
type modeSet uint16

func (s modeSet) has(m TableMode) bool        { return s&(1<<m) != 0 }
func (s modeSet) with(m TableMode) modeSet    { return s | 1<<m }
func (s modeSet) without(m TableMode) modeSet { return s &^ (1 << m) }

// weak returns the strongest weak mode in the set, or 0.
func (s modeSet) weak() TableMode {
	for m := RowExclusive; m > 0; m-- {
		if s.has(m) {
			return m
		}
	}
	return 0
}

// TableUse is a table and a lock mode.
type TableUse struct {
	ID   ID
	Mode TableMode
}

// SetLockWait sets the wait policy and timeout for x's subsequent lock requests. A zero timeout means no limit.
func (x *Transaction) SetLockWait(wait kvpb.WaitPolicy, timeout time.Duration) {
	if timeout != x.lockTimeout {
		x.txn.SetLockTimeout(timeout)
	}
	x.wait, x.lockTimeout = wait, timeout
}

// lockNames acquires KV locks on a table's special lock keys, using the transaction's wait policy and lock timeout.
// While it waits, pg_locks shows u as the requested table lock.
func (x *Transaction) lockNames(ctx context.Context, u TableUse, locks ...txn.NameLock) error {
	if u.Mode > RowExclusive {
		x.lapseNow(u.ID) // A later lapse would also release the new locks.
	}
	x.mu.Lock()
	x.wanted = u
	x.hold(u.ID).named = true
	x.mu.Unlock()
	// A strong request that is past the "strong" lock key waits for the table's users, and blocks later requests
	// meanwhile. Mark it as able to give up its place in the queue and ask again, which makes it the first choice for
	// breaking a deadlock (see kvpb.Header.Yields).
	part := locks[0].Key[len(locks[0].Key)-1]
	yields := u.Mode >= Share && part != strongPart
	err := x.txn.LockNames(ctx, locks, txn.NameOptions{Wait: x.wait, Timeout: x.lockTimeout, Yields: yields})
	if err == nil {
		x.grants++
		x.txn.CommitAfterPresent() // The grant has moved the clock past the commits of the earlier holders.
	}
	return err
}

// NameMark is the moment at which a statement began to resolve its names.
type NameMark struct {
	schema *snapshot
	grants int
}

// MarkNames returns a mark for NamesMayHaveChanged.
func (x *Transaction) MarkNames() NameMark { return NameMark{x.base(), x.grants} }

// NamesMayHaveChanged reports whether x has queued for a table lock since a mark, and the schema has changed. The
// statement must then resolve all its names again, because the previous holder may have given them other meanings.
func (x *Transaction) NamesMayHaveChanged(since NameMark) bool {
	return x.grants != since.grants && x.base() != since.schema
}

// granted records that x holds a table in a strong mode.
func (x *Transaction) granted(u TableUse) {
	x.mu.Lock()
	defer x.mu.Unlock()
	h := x.hold(u.ID)
	h.modes, h.reserved = h.modes.with(u.Mode), 0
}

// Locks returns the table locks that x holds, and the one that it requested last. It is safe for concurrent use.
func (x *Transaction) Locks() (held []TableUse, wanted TableUse) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, h := range x.holds {
		for m := AccessShare; m <= AccessExclusive; m++ {
			if h.modes.has(m) {
				held = append(held, TableUse{h.id, m})
			}
		}
	}
	return held, x.wanted
}

// Holds reports whether x has a table locked in any mode.
func (x *Transaction) Holds(id ID) bool { return x.copyHold(id).modes != 0 }

// LockMark records a transaction's locks on tables for ReleaseLocks.
type LockMark struct {
	modes  map[ID]modeSet
	fenced []ID
}

// Bytes estimates the memory of the mark.
func (m LockMark) Bytes() int64 { return int64(24*len(m.modes) + 4*cap(m.fenced)) }

// MarkLocks returns the locks that x has now.
func (x *Transaction) MarkLocks() LockMark {
	var mark LockMark
	for id := range x.fenced {
		mark.fenced = append(mark.fenced, id)
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if len(x.holds) > 0 {
		mark.modes = make(map[ID]modeSet, len(x.holds))
	}
	for _, h := range x.holds {
		mark.modes[h.id] = h.modes.without(h.reserved)
	}
	return mark
}

// ReleaseLocks gives up the table locks and fences that x has taken since a mark, as ROLLBACK TO does in PostgreSQL.
// The caller must first undo the transaction's writes and release its row locks since then.
func (x *Transaction) ReleaseLocks(ctx context.Context, mark LockMark) error {
	for _, h := range x.copyHolds() {
		kept := mark.modes[h.id]
		if h.reserved != 0 {
			kept = kept.with(h.reserved) // A reservation ends by itself.
		}
		if _, fenced := x.fenced[h.id]; fenced && !slices.Contains(mark.fenced, h.id) {
			if lifted, err := x.liftFence(ctx, h.id); err != nil {
				return err
			} else if !lifted {
				continue
			}
		}
		x.mu.Lock()
		x.hold(h.id).restrict(kept)
		x.mu.Unlock()
		if h.named {
			x.trimNames(ctx, h.id)
		}
	}
	x.manager.wakeDrains()
	return nil
}

// trimNames releases or downgrades x's KV locks on a table's special lock keys, and keeps only those that the modes in
// which x still holds the table require.
func (x *Transaction) trimNames(ctx context.Context, id ID) {
	x.mu.Lock()
	h := x.hold(id)
	h.locked = min(h.locked, h.modes.weak())
	modes, outdated := h.modes, h.outdated
	x.mu.Unlock()
	kept := make([]txn.NameLock, fencePart+1)
	for part := range kept {
		kept[part] = nameLock(id, byte(part), kvpb.LockNone)
	}
	kept[outdatedPart].Strength = outdated
	keep := func(locks ...txn.NameLock) {
		for _, l := range locks {
			k := &kept[l.Key[len(l.Key)-1]]
			k.Strength = max(k.Strength, l.Strength)
		}
	}
	_, fenced := x.fenced[id]
	for m := AccessShare; m <= AccessExclusive; m++ {
		if !modes.has(m) {
			continue
		}
		for part := range writerParts {
			keep(m.locks(id, part)...)
			if m == Share {
				keep(claimLock(id, part))
			}
		}
		if m > RowExclusive {
			keep(m.queueLock(id))
		}
		if m >= Share && fenced {
			keep(m.fenceLock(id))
		}
	}
	x.txn.DowngradeNames(ctx, kept)
}

// LockTable locks an existing table in any mode, until the transaction ends or rolls back to an earlier savepoint.
func (x *Transaction) LockTable(ctx context.Context, u TableUse) error {
	if x.Created(u.ID) {
		return nil
	}
	if u.Mode <= RowExclusive {
		return x.lockForStatement(ctx, u)
	}
	if err := x.beginUpgrade(u); err != nil {
		return err
	}
	defer x.setUpgrade(u.ID, 0)
	if err := x.lockNames(ctx, u, u.Mode.queueLock(u.ID)); err != nil {
		return err
	}
	if _, fenced := x.fenced[u.ID]; !fenced && u.Mode >= Share {
		if err := x.manager.guard(txn.OnBehalfOf(ctx, x.txn), u.ID); err != nil {
			return err
		}
		if err := x.awaitNodes(ctx, x.manager.waitForNodesToLock); err != nil {
			return err
		}
	}
	if err := x.lockMarked(ctx, u); err != nil {
		return err
	}
	return x.txn.CatchUp(ctx)
}

// blocks reports whether the strong mode m conflicts with a weak mode, which may be 0.
func (m TableMode) blocks(weak TableMode) bool {
	return weak != 0 &&
		(m == AccessExclusive || m == Exclusive && weak >= RowShare || m >= Share && weak == RowExclusive)
}

// beginUpgrade records that x requests a strong lock. If x and another transaction of this node would each wait for the
// other's weak lock, it reports the deadlock without waiting, as PostgreSQL does. The lock table finds all others.
func (x *Transaction) beginUpgrade(u TableUse) (err error) {
	if held := x.copyHold(u.ID).modes.weak(); held != 0 {
		x.manager.eachHold(func(other *Transaction, h *tableHold) {
			if other != x && h.id == u.ID && h.upgrade.blocks(held) && u.Mode.blocks(h.modes.weak()) {
				err = pgerror.New(pgerror.DeadlockDetected, "deadlock detected").WithDetail(
					"The transaction wants %s on relation %d, and blocks another holder that waits for %s.",
					u.Mode, u.ID, h.upgrade)
			}
		})
	}
	if err == nil {
		x.setUpgrade(u.ID, u.Mode)
	}
	return err
}

func (x *Transaction) setUpgrade(id ID, mode TableMode) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.hold(id).upgrade = mode
}

// lockMarked completes a strong table lock by locking the table's "users" or "writers" lock key, which is where x waits
// for conflicting queries and DML. The table must already have a Fence or be Guarded, and all nodes must have seen
// that, so that their transactions hold KV locks to wait for.
func (x *Transaction) lockMarked(ctx context.Context, u TableUse) error {
	part, err := x.claimPart(ctx, u)
	if err != nil {
		return err
	}
	if locks := u.Mode.locks(u.ID, part); len(locks) > 0 {
		if err := x.lockNames(ctx, u, locks...); err != nil {
			return err
		}
	}
	x.granted(u)
	return nil
}

func claimLock(id ID, part int) txn.NameLock {
	return nameLock(id, claimsPart+byte(part), kvpb.LockUpdate)
}

// claimPart returns one of the "writers" lock keys that no other strong request uses. It waits if there is none.
func (x *Transaction) claimPart(ctx context.Context, u TableUse) (int, error) {
	if u.Mode != Share {
		return 0, nil
	}
	for part := range writerParts {
		err := x.txn.LockNames(ctx, []txn.NameLock{claimLock(u.ID, part)}, txn.NameOptions{Wait: kvpb.WaitError})
		if !isLockNotAvailable(err) {
			return part, err
		}
	}
	part := rand.IntN(writerParts)
	return part, x.lockNames(ctx, u, claimLock(u.ID, part))
}

func isLockNotAvailable(err error) bool { return errors.As(err, new(*kvpb.LockNotAvailableError)) }

// guard sets a table's Guarded flag for LOCK TABLE, which makes all of the table's users take KV locks. The caller must
// hold a lock on the table's "strong" lock key, which keeps unguard from clearing the flag. The node's cache has the
// flag afterwards, as waitForNodesToLock requires.
func (m *Manager) guard(ctx context.Context, id ID) error {
	if err := m.refresh(ctx); err != nil {
		return err
	}
	if d := m.current.Load().byID.get(id); d == nil || d.Head().Guarded {
		return nil
	}
	if err := m.setGuarded(ctx, id, true, nil); err != nil {
		return err
	}
	// Another request for Share may have set the flag first, in which case no commit has updated the cache.
	return m.refresh(ctx)
}

func (m *Manager) setGuarded(
	ctx context.Context, id ID, guarded bool, before func(context.Context, *Transaction) error,
) error {
	return m.Run(ctx, "mark a table", Names{}, func(ctx context.Context, side *Transaction) error {
		if before != nil {
			if err := before(ctx, side); err != nil {
				return err
			}
		}
		d, err := side.readLocked(ctx, id)
		if err != nil || d == nil || d.Head().Guarded == guarded {
			return err
		}
		if err := side.touch(id, d.Head().Version); err != nil {
			return err
		}
		n := Clone(d)
		n.Head().Version++
		n.Head().Guarded = guarded
		return side.store(ctx, n, d, d.Head().Fence)
	})
}

// waitForNodesToLock waits until every node with a valid lease has seen the current schema, including any Fence or
// Guarded flag that was just stored. By then each node has turned the in-memory locks of its running transactions on
// those tables into KV locks (see lockUses), so a strong lock request can wait for them.
func (m *Manager) waitForNodesToLock(ctx context.Context) error {
	for pause := time.Millisecond; !m.lockUses(ctx); pause = min(2*pause, time.Second) {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return m.waitForEpoch(ctx, m.current.Load().epoch)
}

// QueueForChange waits until no other transaction is changing the named tables or holds a conflicting strong lock on
// them, and blocks such transactions until x ends. A DDL statement calls it before it resolves the names. Resolving a
// table takes a weak lock on it, so x would otherwise deadlock with a running schema change: that change would wait for
// x's weak lock, and x for the change.
//
// A name may be that of an index, and unknown names are ignored. If the related parameter is true, the tables connected
// to the named ones by foreign keys are included.
func (x *Transaction) QueueForChange(ctx context.Context, mode TableMode, related bool, names ...Name) error {
	if x.txn.Options().ReadOnly {
		return nil
	}
	var ids []ID
	for _, name := range names {
		d, err := x.peekRelation(ctx, name)
		if err != nil {
			return err
		}
		if !x.isLockable(d) || virtualByID[d.Head().ID] != nil {
			continue
		}
		ids = append(ids, d.Head().ID)
		if t, isTable := d.(*Table); isTable && related {
			for _, f := range t.ForeignKeys {
				ids = append(ids, f.ReferencedTable)
			}
			for _, f := range t.ReferencedBy {
				ids = append(ids, f.Table)
			}
		}
	}
	slices.Sort(ids)
	waited := false
	for _, id := range slices.Compact(ids) {
		if x.Created(id) || x.holdsIn(id, mode) {
			continue
		}
		waited = true
		if err := x.lockNames(ctx, TableUse{id, mode}, mode.changeLocks(id)...); err != nil {
			return err
		}
		if mode == ShareUpdateExclusive {
			x.granted(TableUse{id, mode})
		}
	}
	if !waited {
		return nil
	}
	err := x.manager.refresh(ctx)
	x.txn.Renew()
	return err
}

// DowngradeForOnlineChange reduces the Share lock that QueueForChange took to ShareUpdateExclusive, for a change that
// never fences the table. That mode blocks other schema changes but no queries or DML.
func (x *Transaction) DowngradeForOnlineChange(ctx context.Context, id ID) error {
	if err := x.LockTable(ctx, TableUse{id, ShareUpdateExclusive}); err != nil {
		return err
	}
	x.trimNames(ctx, id)
	return nil
}

// forbidWaiting makes requests for table locks fail instead of waiting, until restore is called.
func (x *Transaction) forbidWaiting() (restore func()) {
	before := x.wait
	x.wait = kvpb.WaitError
	return func() { x.wait = before }
}

// TryBlockSchemaChanges takes ShareUpdateExclusive on a table without waiting. It returns false if another transaction
// is changing the table or holds a strong lock on it.
func (x *Transaction) TryBlockSchemaChanges(ctx context.Context, id ID) (bool, error) {
	defer x.forbidWaiting()()
	err := x.LockTable(ctx, TableUse{id, ShareUpdateExclusive})
	if isLockNotAvailable(err) {
		return false, nil
	}
	return err == nil, err
}

// peekRelation returns the relation that has the given name, or an index of that name, without locking it. It returns
// nil if there is none.
func (x *Transaction) peekRelation(ctx context.Context, name Name) (Descriptor, error) {
	schemas, err := x.schemasFor(ctx, name)
	if err != nil {
		return nil, err
	}
	for _, s := range schemas {
		if id := x.named(nameKey{s.ID, relationNames, name.Object}); id != 0 {
			return x.peek(id), nil
		}
	}
	return nil, nil
}

// lockUsesConcurrency is the number of transactions for which lockUses takes locks in parallel.
const lockUsesConcurrency = 16

// lockUses turns the in-memory table locks of this node's running transactions into KV locks, where another transaction
// may need to wait for them. That is the case if the table has a Fence or is Guarded, or if a transaction uses an old
// version of it during an online index change. The locks are granted at once, because a transaction that wants a
// conflicting lock first waits for every node to make this call. If it returns false, a transaction still lacks its
// locks, and the node must not report that it has seen the mark.
func (m *Manager) lockUses(ctx context.Context) (complete bool) {
	current := m.current.Load()
	type missing struct {
		x        *Transaction
		id       ID
		mode     TableMode
		outdated kvpb.LockStrength
	}
	var all []missing
	m.eachHold(func(x *Transaction, h *tableHold) {
		d, ok := current.byID.lookUp(h.id)
		if !ok {
			return
		}
		t, isTable := d.(*Table)
		l := missing{x: x, id: h.id}
		if mode := h.modes.weak(); h.locked < mode && marked(d.Head()) {
			l.mode = mode
		}
		if s := h.outdatedLock(d.Head().Version); h.outdated < s && isTable && current.changesOnline(t) {
			l.outdated = s
		}
		if l.mode != 0 || l.outdated != kvpb.LockNone {
			h.named = true
			all = append(all, l)
		}
	})
	slots := make(chan struct{}, lockUsesConcurrency)
	var done sync.WaitGroup
	var failed atomic.Bool
	for _, l := range all {
		slots <- struct{}{}
		done.Go(func() {
			defer func() { <-slots }()
			lock := func(locks ...txn.NameLock) error {
				return l.x.txn.LockNames(ctx, locks, txn.NameOptions{Wait: kvpb.WaitError})
			}
			// A conflicting lock belongs to the schema change for which x works, or was taken while the node had no
			// lease, which checkTerm detects. After a retryable error x cannot commit.
			if err := lock(l.mode.locks(l.id, 0)...); err != nil {
				l.mode = 0
				if !isLockNotAvailable(err) && !txn.IsRetryable(err) {
					failed.Store(true)
				}
			}
			// This lock only makes a wait visible to deadlock detection. The lease lists the version in any case.
			if l.outdated != kvpb.LockNone && lock(nameLock(l.id, outdatedPart, l.outdated)) != nil {
				l.outdated = kvpb.LockNone
			}
			l.x.mu.Lock()
			defer l.x.mu.Unlock()
			h := l.x.hold(l.id)
			h.locked, h.outdated = max(h.locked, l.mode), max(h.outdated, l.outdated)
		})
	}
	done.Wait()
	return !failed.Load()
}

// changesOnline reports whether an index is being built or dropped online, or a partition is being detached
// concurrently, on t or on a table that t references.
func (s *snapshot) changesOnline(t *Table) bool {
	changing := func(t *Table) bool {
		return t.Detaching() != 0 || t.Reindexing ||
			slices.ContainsFunc(t.Indexes, func(ix Index) bool { return ix.State != Public })
	}
	return changing(t) || slices.ContainsFunc(t.ForeignKeys, func(f ForeignKey) bool {
		referenced, ok := s.byID.get(f.ReferencedTable).(*Table)
		return ok && changing(referenced)
	})
}

// marked reports whether a table's users must take KV locks instead of only recording their locks in memory, because
// the table is Guarded or has a Fence.
func marked(h *Header) bool { return h.Guarded || h.Fence != nil }

// unguard clears the Guarded flag of tables that were marked more than GuardDuration ago and are not locked in a strong
// mode, so that queries and DML on them need no KV lock requests again. Node 1 normally does this. The other nodes wait
// longer and take over if it is gone.
func (m *Manager) unguard(ctx context.Context) {
	after := m.config.GuardDuration
	if m.config.Node != 1 {
		after += m.config.GuardDuration * time.Duration(1+m.config.Node%8)
	}
	for d := range m.current.Load().byID.search(ofClass(guardedClass)) {
		t := d.Head()
		if !t.Guarded || t.Fence != nil || m.now()-t.ModificationTime.WallTime < int64(after) {
			continue
		}
		err := m.setGuarded(ctx, t.ID, false, func(ctx context.Context, side *Transaction) error {
			queue := []txn.NameLock{AccessExclusive.queueLock(t.ID)}
			return side.txn.LockNames(ctx, queue, txn.NameOptions{Wait: kvpb.WaitError})
		})
		if err != nil && !isLockNotAvailable(err) {
			m.config.Logger.Debug("failed to clear the LOCK TABLE mark of a table", "table", t.Name, "error", err)
		}
	}
}
