package catalog

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// TableMode is how strongly a transaction locks a table.
type TableMode uint8

// PostgreSQL's modes, with its numbers. The first three, which statements take for
// what they read and write, are weak: they don't conflict with each other.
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

// Locks on tables lie in the lock table of the rows, on names that belong to the
// table (keys.TableLock). So they wait, time out and deadlock together with rows.
// PostgreSQL's table of conflicts is made of the conflicts of row locks:
//
//	                        strong     users       writers[0…7]
//	AccessShare                        KeyShare
//	RowShare                           Share
//	RowExclusive                       Share       Share, of all
//	ShareUpdateExclusive    Update
//	Share                   Share                  Update, of any one
//	ShareRowExclusive       Update                 Update, of one
//	Exclusive               Update     NoKeyUpdate
//	AccessExclusive         Update     Update
//
// Statements don't pay for that as long as nobody locks the table strongly: what
// their transactions use is known to their node (Transaction.holds). Whoever wants a
// strong lock first marks the table, in a transaction of its own, and waits until
// all nodes have seen the mark. A node that sees it takes the locks that its running
// transactions should have (Manager.lockUses); later ones take theirs by
// themselves. Only then the strong lock is asked for. The mark is a Fence for a
// schema change; for LOCK TABLE it is Guarded, which is taken away some time after
// the last use (Manager.unguard).
//
//	strong ─→ mark ─→ nodes lock for their transactions ─→ users, writers: waits here
//
// The lock on strong comes before the mark: who holds it keeps the mark.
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
	outdatedPart = writersPart + writerParts
	fencePart    = outdatedPart + 1
)

func nameLock(id ID, part byte, s kvpb.LockStrength) txn.NameLock {
	return txn.NameLock{Key: keys.TableLock(uint32(id), part), Strength: s}
}

// fenceLock is the lock on the table's "fence" name: of the fence's owner for a strong mode, and of a statement that
// waits for the fence for a weak one.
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

// queueLock is taken in a strong mode before the table is marked.
func (m TableMode) queueLock(id ID) txn.NameLock {
	if m == Share {
		return nameLock(id, strongPart, kvpb.LockShare)
	}
	return nameLock(id, strongPart, kvpb.LockUpdate)
}

// changeLocks are taken by a schema change before it fences the table. Two changes in Share mode exclude each other,
// unlike in PostgreSQL, because each of them writes the table's descriptor.
func (m TableMode) changeLocks(id ID) []txn.NameLock {
	if m < Share {
		return []txn.NameLock{m.queueLock(id)}
	}
	return []txn.NameLock{m.queueLock(id), m.fenceLock(id)}
}

// locks are taken once the table is marked. part chooses among the writers' names. A weak mode includes the weaker
// ones, so that it can be downgraded to them.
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

func (s modeSet) has(m TableMode) bool     { return s&(1<<m) != 0 }
func (s modeSet) with(m TableMode) modeSet { return s | 1<<m }

// weak returns the strongest weak mode in the set, or 0.
func (s modeSet) weak() TableMode {
	for m := RowExclusive; m > 0; m-- {
		if s.has(m) {
			return m
		}
	}
	return 0
}

// TableUse is a table and how strongly it is locked.
type TableUse struct {
	ID   ID
	Mode TableMode
}

// SetLockWait says how x waits for locks from now on, and for how long; 0: without a bound.
func (x *Transaction) SetLockWait(wait kvpb.WaitPolicy, timeout time.Duration) {
	if timeout != x.lockTimeout {
		x.txn.SetLockTimeout(timeout)
	}
	x.wait, x.lockTimeout = wait, timeout
}

// lockNames takes locks on a table's names under the transaction's wait policy. u is what pg_locks shows meanwhile.
func (x *Transaction) lockNames(ctx context.Context, u TableUse, locks ...txn.NameLock) error {
	x.mu.Lock()
	x.wanted = u
	x.hold(u.ID).named = true
	x.mu.Unlock()
	// A strong request that is past the table's queue waits for its users, and keeps others queued meanwhile.
	part := locks[0].Key[len(locks[0].Key)-1]
	yields := u.Mode >= Share && part != strongPart
	return x.txn.LockNames(ctx, locks, txn.NameOptions{Wait: x.wait, Timeout: x.lockTimeout, Yields: yields})
}

// granted records that x holds a table in a strong mode.
func (x *Transaction) granted(u TableUse) {
	x.mu.Lock()
	defer x.mu.Unlock()
	h := x.hold(u.ID)
	h.modes = h.modes.with(u.Mode)
}

// Locks returns the transaction's locks on tables, and the one that it asked for
// last. Others may call it.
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
		mark.modes[h.id] = h.modes
	}
	return mark
}

// ReleaseLocks gives up the table locks and fences that x has taken since a mark, as ROLLBACK TO does in PostgreSQL.
// The caller must first undo the transaction's writes and release its row locks since then.
func (x *Transaction) ReleaseLocks(ctx context.Context, mark LockMark) error {
	for _, h := range x.copyHolds() {
		kept := mark.modes[h.id]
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

// trimNames releases the locks on a table's names that none of the modes in which x holds the table needs.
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

// LockTable locks an existing table in any mode, to the transaction's end or to
// ROLLBACK TO.
func (x *Transaction) LockTable(ctx context.Context, u TableUse) error {
	if x.Created(u.ID) {
		return nil
	}
	if u.Mode <= RowExclusive {
		return x.lockForStatement(ctx, u)
	}
	if !x.manager.locksTables() {
		if u.Mode == ShareUpdateExclusive {
			return nil // it conflicts with schema changes only, whose fences do not need it
		}
		return pgerror.Unsupported("LOCK TABLE in a strong mode before the cluster's upgrade is final")
	}
	if err := x.lockNames(ctx, u, u.Mode.queueLock(u.ID)); err != nil {
		return err
	}
	if _, fenced := x.fenced[u.ID]; !fenced && u.Mode >= Share {
		if err := x.manager.guard(txn.OnBehalfOf(ctx, x.txn), u.ID); err != nil {
			return err
		}
		if err := x.awaitNodes(ctx, x.manager.settleMarks); err != nil {
			return err
		}
	}
	if err := x.lockMarked(ctx, u); err != nil {
		return err
	}
	x.txn.Renew()
	return nil
}

// lockMarked takes the second part of a strong lock, once all nodes have seen the
// table's mark.
func (x *Transaction) lockMarked(ctx context.Context, u TableUse) error {
	if u.Mode == Share {
		// Any of the writers' names will do.
		for part := range writerParts {
			err := x.txn.LockNames(ctx, u.Mode.locks(u.ID, part), txn.NameOptions{Wait: kvpb.WaitError})
			if err == nil {
				x.granted(u)
			}
			if !isRefusal(err) {
				return err
			}
		}
	}
	if locks := u.Mode.locks(u.ID, rand.IntN(writerParts)); len(locks) > 0 {
		if err := x.lockNames(ctx, u, locks...); err != nil {
			return err
		}
	}
	x.granted(u)
	return nil
}

func isRefusal(err error) bool { return errors.As(err, new(*kvpb.LockNotAvailableError)) }

// locksTables reports whether all nodes know of locks on tables.
func (m *Manager) locksTables() bool { return m.config.DB.Version().Active(version.TableLocks) }

// guard marks a table for LOCK TABLE. The caller holds the lock that keeps the mark.
func (m *Manager) guard(ctx context.Context, id ID) error {
	if err := m.refresh(ctx); err != nil {
		return err
	}
	if t, ok := m.current.Load().byID[id].(*Table); !ok || t.Guarded {
		return nil
	}
	return m.setGuarded(ctx, id, true, nil)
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
		t, ok := d.(*Table)
		if err != nil || !ok || t.Guarded == guarded {
			return err
		}
		if err := side.touch(id, t.Version); err != nil {
			return err
		}
		n := Clone(t)
		n.Version++
		n.Guarded = guarded
		return side.store(ctx, n, t, t.Fence)
	})
}

// settleMarks returns when all nodes have locked, for their running transactions,
// the tables that are marked in the schema as it is now.
func (m *Manager) settleMarks(ctx context.Context) error {
	m.lockUses(ctx)
	epoch := m.current.Load().epoch
	for pause := 5 * time.Millisecond; ; pause = min(2*pause, 50*time.Millisecond) {
		rows, err := m.leases(ctx)
		if err != nil {
			return err
		}
		behind := func(l lease) bool { return l.Node != int32(m.config.Node) && m.valid(l) && l.Epoch < epoch }
		if !slices.ContainsFunc(rows, behind) {
			return nil
		}
		m.remindOthers()
		if err := pauseFor(ctx, pause); err != nil {
			return err
		}
	}
}

// QueueForChange waits until no other transaction changes the named tables or has them locked in conflict with a
// strong mode, and keeps others from doing so until x ends. A statement that is going to lock tables calls it before it
// resolves them, because a transaction that uses a table while it waits is waited for itself. A name may be that of
// an index; unknown names are ignored. If related is set, it includes the tables that foreign keys connect them with.
func (x *Transaction) QueueForChange(ctx context.Context, mode TableMode, related bool, names ...Name) error {
	if !x.manager.locksTables() || x.txn.Options().ReadOnly {
		return nil
	}
	var ids []ID
	for _, name := range names {
		t, err := x.glance(ctx, name)
		if err != nil {
			return err
		}
		if t == nil || t.IsVirtual() {
			continue
		}
		ids = append(ids, t.ID)
		if related {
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

// ChangeOnline reduces the lock that QueueForChange took in Share mode to what a change needs that never fences the
// table: it keeps other schema changes away, and no statement.
func (x *Transaction) ChangeOnline(ctx context.Context, id ID) error {
	if err := x.LockTable(ctx, TableUse{id, ShareUpdateExclusive}); err != nil {
		return err
	}
	x.trimNames(ctx, id)
	return nil
}

// KeepChangesAway takes ShareUpdateExclusive on a table without waiting. False: another
// transaction changes it or has it locked strongly.
func (x *Transaction) KeepChangesAway(ctx context.Context, id ID) (bool, error) {
	if !x.manager.locksTables() {
		return false, nil
	}
	defer x.SetLockWait(x.wait, x.lockTimeout)
	x.SetLockWait(kvpb.WaitError, x.lockTimeout)
	err := x.LockTable(ctx, TableUse{id, ShareUpdateExclusive})
	if isRefusal(err) {
		return false, nil
	}
	return err == nil, err
}

// glance returns the table that has a name, or an index of it, without using it; nil for
// none.
func (x *Transaction) glance(ctx context.Context, name Name) (*Table, error) {
	schemas, err := x.schemasFor(ctx, name)
	if err != nil {
		return nil, err
	}
	for _, s := range schemas {
		if id := x.named(nameKey{s.ID, relationNames, name.Object}); id != 0 {
			t, _ := x.peek(id).(*Table)
			return t, nil
		}
	}
	return nil, nil
}

// lockingAtOnce is how many transactions lockUses locks for at the same time.
const lockingAtOnce = 16

// lockUses takes the locks that the node's running transactions should have on tables that are marked, or that they
// use in an outdated version. No other lock is in the way, because its holder would have waited for this call.
func (m *Manager) lockUses(ctx context.Context) {
	current := m.current.Load()
	type missing struct {
		x        *Transaction
		id       ID
		mode     TableMode
		outdated kvpb.LockStrength
	}
	var all []missing
	m.eachHold(func(x *Transaction, h *tableHold) {
		d, ok := current.byID[h.id]
		if !ok {
			return
		}
		t, isTable := d.(*Table)
		l := missing{x: x, id: h.id}
		if mode := h.modes.weak(); h.locked < mode && m.marked(d.Head()) {
			l.mode = mode
		}
		if s := h.outdatedLock(d.Head().Version); h.outdated < s && isTable && current.changesIndexes(t) {
			l.outdated = s
		}
		if l.mode != 0 || l.outdated != kvpb.LockNone {
			h.named = true
			all = append(all, l)
		}
	})
	slots := make(chan struct{}, lockingAtOnce)
	var done sync.WaitGroup
	for _, l := range all {
		slots <- struct{}{}
		done.Go(func() {
			defer func() { <-slots }()
			locks := l.mode.locks(l.id, 0)
			if l.outdated != kvpb.LockNone {
				locks = append(locks, nameLock(l.id, outdatedPart, l.outdated))
			}
			if err := l.x.txn.LockNames(ctx, locks, txn.NameOptions{Wait: kvpb.WaitError}); err != nil {
				m.config.Logger.Debug("a running transaction got no lock on its table", "table", l.id, "error", err)
				return
			}
			l.x.mu.Lock()
			defer l.x.mu.Unlock()
			h := l.x.hold(l.id)
			h.locked, h.outdated = max(h.locked, l.mode), max(h.outdated, l.outdated)
		})
	}
	done.Wait()
}

// changesIndexes reports whether an index is being built or dropped online on t, or on a table that t references.
func (s *snapshot) changesIndexes(t *Table) bool {
	changing := func(t *Table) bool {
		return slices.ContainsFunc(t.Indexes, func(ix Index) bool { return ix.State != Public })
	}
	return changing(t) || slices.ContainsFunc(t.ForeignKeys, func(f ForeignKey) bool {
		referenced, ok := s.byID[f.ReferencedTable].(*Table)
		return ok && changing(referenced)
	})
}

// marked reports whether users of a table must lock its names. Who has guarded it
// knows that all nodes understand that, even if this one has not heard of it yet.
func (m *Manager) marked(h *Header) bool { return h.Guarded || h.Fence != nil && m.locksTables() }

// unguard takes away the marks of tables some time after they were made, unless
// somebody has one locked strongly, so that their users no longer pay for them.
// Other nodes than the first one, which may be gone, wait longer.
func (m *Manager) unguard(ctx context.Context) {
	after := m.config.GuardDuration
	if m.config.Node != 1 {
		after += m.config.GuardDuration * time.Duration(1+m.config.Node%8)
	}
	for _, d := range m.current.Load().all() {
		t, ok := d.(*Table)
		if !ok || !t.Guarded || t.Fence != nil || m.now()-t.ModificationTime.WallTime < int64(after) {
			continue
		}
		err := m.setGuarded(ctx, t.ID, false, func(ctx context.Context, side *Transaction) error {
			queue := []txn.NameLock{AccessExclusive.queueLock(t.ID)}
			return side.txn.LockNames(ctx, queue, txn.NameOptions{Wait: kvpb.WaitError})
		})
		if err != nil && !isRefusal(err) {
			m.config.Logger.Debug("a table stays marked", "table", t.Name, "error", err)
		}
	}
}
