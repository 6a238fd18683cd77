package catalog

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/statistics"
	"github.com/cairndb/cairn/txn"
	"github.com/cairndb/cairn/txn/hlc"
)

// Transaction is the schema as one transaction sees it. It implements Resolver. Names and IDs lead to the newest
// committed descriptors, from the node's cache, unless the transaction has changed them itself. Lists, from which the
// catalog tables are made, show the schema of the transaction's snapshot. Both are as in PostgreSQL.
//
// What the session owes it:
//
//   - before each commit: BeforeCommit;
//   - afterwards Committed, or RolledBack, exactly once; also for a transaction
//     that is going to be restarted, which then begins a new one;
//   - at SAVEPOINT and ROLLBACK TO: Savepoint and RollbackTo, MarkLocks and ReleaseLocks;
//   - before it runs a plan: Use with the plan's tables.
//
// It belongs to one session and is not safe for concurrent use.
type Transaction struct {
	manager *Manager
	txn     *txn.Txn
	names   Names

	next, previous *Transaction // guarded by Manager.activeMu

	mu sync.Mutex
	// holds are the tables that the transaction uses or locks. Guarded by mu, as is adapted.
	holds       []tableHold
	inlineHolds [4]tableHold // the first of holds
	adapted     map[ID]adaptedTable
	wanted      TableUse // the lock that it asked for last; guarded by mu
	wait        kvpb.WaitPolicy
	lockTimeout time.Duration

	// private, if set, is the schema that the transaction sees in place of the node's cache. past says that it is the
	// schema of AS OF SYSTEM TIME.
	private *snapshot
	past    bool
	// rights is the last result of Rights.
	rights *Rights
	// listed is the schema at listedAt, for lists, if the cache is newer than that.
	listed   *snapshot
	listedAt hlc.Timestamp
	// deadline is the end of the lease that txn knows of, term its term.
	deadline, term int64
	checked        *snapshot // known to be the newest when a name was missing

	changes Savepoint // what was done to the schema so far
	// changeBegan is the committed schema at the start of the running call of RunChange, and nil outside of one.
	changeBegan *snapshot
	// stored are the versions that the touched descriptors had before, 0 for
	// those that are new.
	stored map[ID]Version
	fenced map[ID]Version // tables that Lock took, and their versions then
	number uint64         // names the transaction in fences
	// shared is set if the transaction has changed an object that is not temporary. quiet says that Committed need not
	// wait for other nodes even then. epoch is the one that BeforeCommit wrote, and 0 before that.
	shared bool
	quiet  bool
	epoch  uint64
	hooks  []func(context.Context)
	undo   []func(context.Context)
	ends   []func(context.Context)
	// last are the first changes.last ones of what BeforeCommit does first, once.
	last     []func(context.Context) error
	lastDone int

	// analyzed is what is known of tables that the transaction made.
	analyzed map[ID]*statistics.Table

	path   []*Schema // SearchPath for pathOf; nil after any change
	pathOf *snapshot
	types  transactionTypes
}

// adaptedTable is a result of atSnapshot, and the read timestamp that it is for.
type adaptedTable struct {
	table *Table
	at    hlc.Timestamp
}

// Savepoint marks what a transaction did to the schema so far.
type Savepoint struct {
	// descriptors as changed, nil where dropped; names as taken, 0 where freed.
	descriptors map[ID]Descriptor
	names       map[nameKey]ID
	hooks, last int
	amendments  []amendment
	nameChanges []nameChange
}

var _ Resolver = (*Transaction)(nil)

// Txn returns the transaction that x belongs to.
func (x *Transaction) Txn() *txn.Txn { return x.txn }

// SetNames changes where unqualified names lead to (SET search_path, SET ROLE).
func (x *Transaction) SetNames(n Names) { x.names, x.path = n, nil }

// Names returns where unqualified names lead to.
func (x *Transaction) Names() Names { return x.names }

// NewID returns an id that nothing had before.
func (x *Transaction) NewID(ctx context.Context) (ID, error) { return x.manager.newID(ctx) }

// OnCommit has f called once the transaction has committed, unless it is
// rolled back to an earlier savepoint.
func (x *Transaction) OnCommit(f func(context.Context)) {
	x.hooks = append(x.hooks[:x.changes.hooks:x.changes.hooks], f)
	x.changes.hooks++
}

// OnRollback has f called if the transaction ends without a commit, whatever
// savepoints were rolled back to.
func (x *Transaction) OnRollback(f func(context.Context)) { x.undo = append(x.undo, f) }

// OnEnd has f called when the transaction has ended, however it did and whatever
// savepoints were rolled back to.
func (x *Transaction) OnEnd(f func(context.Context)) { x.ends = append(x.ends, f) }

// AtLast has f called before the transaction commits, unless it is rolled back to an
// earlier savepoint. An error keeps it from committing.
func (x *Transaction) AtLast(f func(context.Context) error) {
	x.last = append(x.last[:x.changes.last:x.changes.last], f)
	x.changes.last++
}

// Changed reports whether the transaction wrote descriptors.
func (x *Transaction) Changed() bool { return len(x.changes.descriptors) > 0 || len(x.fenced) > 0 }

// Created reports whether the transaction made the descriptor itself.
func (x *Transaction) Created(id ID) bool {
	v, ok := x.stored[id]
	return ok && v == 0
}

// Owns reports whether no other transaction writes an existing or new relation until this one ends: it made the
// relation, or has locked it (LockIn).
func (x *Transaction) Owns(id ID) bool {
	_, fenced := x.fenced[id]
	return fenced || x.Created(id)
}

// Exclusive reports whether no other transaction reads a relation either.
func (x *Transaction) Exclusive(id ID) bool {
	return x.Created(id) || x.Owns(id) && x.holdsIn(id, AccessExclusive)
}

// changed reports whether the transaction has stored its own version of a descriptor.
func (x *Transaction) changed(id ID) bool {
	_, own := x.changes.descriptors[id]
	return own && !x.amends(id)
}

// Create stores a new descriptor, with Version 1, under its name: 42P07 and
// its like if the name is taken. It gives d an id if it has none.
func (x *Transaction) Create(ctx context.Context, d Descriptor) error {
	h := d.Head()
	if h.ID == 0 {
		id, err := x.NewID(ctx)
		if err != nil {
			return err
		}
		h.ID = id
	}
	h.Version = 1
	if err := x.touch(h.ID, 0); err != nil {
		return err
	}
	return x.store(ctx, d, nil, nil)
}

// Write stores a changed clone of a descriptor. It sets the next Version.
// Tables that transactions may be using must be locked, unless the change is
// one that they can bear, as a step of an online schema change.
func (x *Transaction) Write(ctx context.Context, d Descriptor) error {
	h := d.Head()
	old, err := x.acquire(ctx, d)
	if err != nil {
		return err
	}
	h.Version = x.stored[h.ID] + 1
	return x.store(ctx, d, old, nil)
}

// WriteBeside is Write for a step of an online change, in a transaction of its
// own: the table may be locked by another transaction and stays so.
func (x *Transaction) WriteBeside(ctx context.Context, d Descriptor) error {
	h := d.Head()
	old, err := x.acquire(ctx, d)
	if err != nil {
		return err
	}
	h.Version = x.stored[h.ID] + 1
	return x.store(ctx, d, old, x.foreignFence(old))
}

// foreignFence is the fence that another transaction has around d.
func (x *Transaction) foreignFence(d Descriptor) *Fence {
	if f := d.Head().Fence; f != nil && !x.owns(f) {
		return f
	}
	return nil
}

// Drop removes a descriptor and its name.
func (x *Transaction) Drop(ctx context.Context, d Descriptor) error {
	old, err := x.acquire(ctx, d)
	if err != nil {
		return err
	}
	batch := &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Delete, Key: descriptorKey(d.Head().ID)}}}
	for _, n := range namesOf(old) {
		batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Delete, Key: n.key()})
	}
	if t, ok := old.(*Table); ok {
		batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Delete, Key: contentKey(t.ID)}, kvpb.Request{
			Kind: kvpb.Delete, Key: tallyKey(t.ID),
		})
		if db, ok := x.peek(t.Database).(*Database); ok && db.GCTTL > 0 {
			batch.Requests = append(batch.Requests, retentionOf(t.ID, 0))
		}
	}
	if _, err := x.txn.Send(ctx, batch); err != nil {
		return err
	}
	for _, n := range namesOf(old) {
		x.changes.names[n] = 0
	}
	x.shared = x.shared || !x.isTemporary(d)
	x.changes.descriptors[d.Head().ID] = nil
	if d.Kind() == TypeKind {
		x.types = transactionTypes{}
	}
	x.path = nil
	return nil
}

// Rename gives d, a clone, another name or parent (a schema, a database; 0:
// the same) and stores it.
func (x *Transaction) Rename(ctx context.Context, d Descriptor, newName string, newParent ID) error {
	d.Head().Name = newName
	if newParent != 0 {
		switch d := d.(type) {
		case *Table:
			d.Schema = newParent
		case *View:
			d.Schema = newParent
		case *Sequence:
			d.Schema = newParent
		case *Type:
			d.Schema = newParent
		case *Function:
			d.Schema = newParent
		case *Schema:
			d.Database = newParent
		}
	}
	return x.Write(ctx, d)
}

var errReadOnly = pgerror.New(pgerror.ReadOnlySQLTransaction, "cannot change the schema in a read-only transaction")

// touch begins the change of a descriptor whose stored version is v.
func (x *Transaction) touch(id ID, v Version) error {
	if x.txn.Options().ReadOnly {
		return errReadOnly
	}
	if x.stored == nil {
		x.stored = map[ID]Version{}
	}
	if x.changes.descriptors == nil {
		x.changes.descriptors, x.changes.names = map[ID]Descriptor{}, map[nameKey]ID{}
	}
	x.stored[id] = v
	return nil
}

// acquire locks the stored descriptor, which must be the version that d was
// cloned from, and returns it as it is after the transaction's own changes.
func (x *Transaction) acquire(ctx context.Context, d Descriptor) (Descriptor, error) {
	id := d.Head().ID
	if err := x.storeAmendments(ctx, id); err != nil {
		return nil, err
	}
	if own, ok := x.changes.descriptors[id]; ok {
		if own == nil {
			return nil, pgerror.Newf(pgerror.Internal, "descriptor %d was dropped", id)
		}
		return own, nil
	}
	old, err := x.readLocked(ctx, id)
	if err != nil {
		return nil, err
	}
	if v, ok := x.stored[id]; old == nil || old.Head().Version != d.Head().Version && (!ok || v != old.Head().Version) {
		return nil, x.Stale(id)
	}
	return old, x.touch(id, old.Head().Version)
}

// Stale returns the retryable error of a transaction that has relied on an outdated version of a descriptor.
func (x *Transaction) Stale(id ID) error {
	return &kvpb.TransactionRetryError{
		Reason: kvpb.RetryDeadline, Key: descriptorKey(id), At: x.manager.config.DB.Clock().Now(),
	}
}

// readLocked reads the newest version of a descriptor and locks it; nil if
// there is none.
func (x *Transaction) readLocked(ctx context.Context, id ID) (Descriptor, error) {
	responses, err := x.txn.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: descriptorKey(id), Lock: kvpb.LockUpdate}},
	})
	if err != nil || responses[0].Value == nil {
		return nil, err
	}
	return x.decode(id, responses[0].Value, responses[0].Timestamp)
}

// store writes d, with a fence or none, and its names; old is what it replaces,
// if anything.
func (x *Transaction) store(ctx context.Context, d, old Descriptor, fence *Fence) error {
	d = Clone(d)
	h := d.Head()
	h.Fence = fence
	var taken, freed []nameKey
	var before []nameKey
	if old != nil {
		before = namesOf(old)
	}
	after := namesOf(d)
	for i, n := range after {
		if slices.Contains(after[:i], n) {
			return nameTaken(n)
		}
		if !slices.Contains(before, n) {
			taken = append(taken, n)
		}
	}
	for _, n := range before {
		if !slices.Contains(after, n) {
			freed = append(freed, n)
		}
	}
	if err := x.requireFree(ctx, taken); err != nil {
		return err
	}
	value, err := encode(d)
	if err != nil {
		return err
	}
	batch := &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Put, Key: descriptorKey(h.ID), Value: value}}}
	for _, n := range taken {
		batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Put, Key: n.key(), Value: encodeID(h.ID)})
	}
	for _, n := range freed {
		batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Delete, Key: n.key()})
	}
	if t, ok := d.(*Table); ok && old == nil {
		if db, ok := x.peek(t.Database).(*Database); ok && db.GCTTL > 0 {
			batch.Requests = append(batch.Requests, retentionOf(t.ID, db.GCTTL))
		}
	}
	if _, err := x.txn.Send(ctx, batch); err != nil {
		return err
	}
	for _, n := range freed {
		x.changes.names[n] = 0
	}
	for _, n := range taken {
		x.changes.names[n] = h.ID
	}
	x.noteNames(old, d)
	x.shared = x.shared || !x.isTemporary(d)
	h.Uncommitted = true
	err = x.TypeSet().attachInPlace(d)
	x.changes.descriptors[h.ID] = d
	x.path = nil
	if d.Kind() == TypeKind {
		x.types = transactionTypes{}
	}
	return err
}

// isTemporary reports whether an object is a temporary schema or is in one. Only one session uses it, so other nodes
// need not learn of it at once.
func (x *Transaction) isTemporary(d Descriptor) bool {
	if r, ok := d.(Relation); ok {
		d = x.peek(r.SchemaOf())
	}
	schema, ok := d.(*Schema)
	return ok && schema.IsTemporary()
}

// requireFree fails if one of the names is taken, and locks them.
func (x *Transaction) requireFree(ctx context.Context, names []nameKey) error {
	batch := &txn.Batch{}
	var asked []nameKey
	for _, n := range names {
		if id, own := x.changes.names[n]; own {
			if id != 0 {
				return nameTaken(n)
			}
			continue
		}
		asked = append(asked, n)
		batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Get, Key: n.key(), Lock: kvpb.LockUpdate})
	}
	if len(asked) == 0 {
		return nil
	}
	responses, err := x.txn.Send(ctx, batch)
	if err != nil {
		return err
	}
	for i := range responses {
		if responses[i].Value != nil {
			return nameTaken(asked[i])
		}
	}
	return nil
}

// Savepoint returns a mark for RollbackTo.
func (x *Transaction) Savepoint() Savepoint {
	return x.changes.clone()
}

func (s Savepoint) clone() Savepoint {
	s.descriptors, s.names, s.nameChanges = maps.Clone(s.descriptors), maps.Clone(s.names), slices.Clip(s.nameChanges)
	return s
}

// RollbackTo forgets what was done to the schema since the mark; the mark
// stays valid.
func (x *Transaction) RollbackTo(s Savepoint) {
	touched := len(x.changes.descriptors) > 0
	x.changes = s.clone()
	x.lastDone, x.listed = min(x.lastDone, s.last), nil
	if touched && x.changes.descriptors == nil {
		x.changes.descriptors, x.changes.names = map[ID]Descriptor{}, map[nameKey]ID{}
	}
	x.path, x.types = nil, transactionTypes{}
}

// BeforeCommit prepares the commit: it sets the transaction's deadline, and
// for one that changed the schema it writes the schema's new epoch.
func (x *Transaction) BeforeCommit(ctx context.Context) error {
	for ; x.lastDone < x.changes.last; x.lastDone++ {
		if err := x.last[x.lastDone](ctx); err != nil {
			return err
		}
	}
	for len(x.changes.amendments) > 0 {
		if err := x.storeAmendments(ctx, x.changes.amendments[0].table); err != nil {
			return err
		}
	}
	if x.Changed() && x.epoch == 0 {
		if err := x.writeEpoch(ctx); err != nil {
			return err
		}
	}
	if x.deadline == 0 {
		return nil
	}
	if err := x.ensureLease(ctx); err != nil {
		return err
	}
	return x.checkTerm()
}

// checkTerm checks the tables that the transaction uses after a gap between two leases. Schema changes did not wait
// for this node during the gap, so a writer can commit only if none has happened. What a read-only transaction has
// read stays valid.
func (x *Transaction) checkTerm() error {
	term := x.manager.term.Load()
	if term == x.term || !x.txn.HasWrites() {
		return nil
	}
	current := x.manager.current.Load()
	for _, h := range x.copyHolds() {
		if d := current.byID[h.id]; h.first != 0 && !x.Owns(h.id) && (d == nil || d.Head().Version != h.first) {
			return x.Stale(h.id)
		}
	}
	x.term = term
	return nil
}

func (x *Transaction) writeEpoch(ctx context.Context) error {
	// Tables that were locked and not changed after all lose their fence.
	for id := range x.fenced {
		if d, known := x.changes.descriptors[id]; known && (d == nil || d.Head().Fence == nil) {
			continue
		}
		d, err := x.readLocked(ctx, id)
		if err != nil {
			return err
		}
		if d == nil || d.Head().Fence == nil || !x.owns(d.Head().Fence) {
			return x.Stale(id)
		}
		if err := x.Write(ctx, Clone(d)); err != nil {
			return err
		}
	}
	responses, err := x.txn.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: epochKey, Lock: kvpb.LockUpdate}},
	})
	if err != nil {
		return err
	}
	epoch, err := decodeEpoch(responses[0].Value)
	if err != nil {
		return err
	}
	latest := x.manager.current.Load()
	if latest.epoch != epoch {
		if latest, err = x.manager.readSnapshot(ctx, x.txn); err != nil {
			return err
		}
	}
	if err := x.checkParents(latest); err != nil {
		return err
	}
	if err := x.checkRoles(latest); err != nil {
		return err
	}
	if err := x.checkNames(latest); err != nil {
		return err
	}
	if _, err := x.txn.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Put, Key: epochKey, Value: encodeEpoch(epoch + 1)}},
	}); err != nil {
		return err
	}
	x.epoch = epoch + 1
	return nil
}

// checkParents fails where x and another transaction together would leave something in a schema or
// database that is gone: neither has written what the other has. x has locked the epoch of latest.
func (x *Transaction) checkParents(latest *snapshot) error {
	changes, drops := x.changes.descriptors, false
	for _, d := range changes {
		if d == nil {
			drops = true
		} else if parent := parentOf(d); parent != 0 && virtualByID[parent] == nil && changes[parent] == nil &&
			latest.byID[parent] == nil {
			return x.Stale(parent)
		}
	}
	if !drops {
		return nil
	}
	for id, d := range latest.byID {
		_, changed := changes[id]
		if parent, touched := changes[parentOf(d)]; touched && parent == nil && !changed {
			return x.Stale(id)
		}
	}
	return nil
}

// Committed must be called after the transaction has committed. If that changed the schema, it returns when every node
// knows the new schema or has lost its lease. This includes new objects, because they can change what a name means.
func (x *Transaction) Committed(ctx context.Context) {
	m := x.manager
	if x.epoch != 0 {
		// The client may be gone: the node must learn of it all the same.
		ctx = context.WithoutCancel(ctx)
		m.committed(ctx, x.changes.descriptors, x.epoch, x.txn.CommitTimestamp())
		m.countFences(-len(x.fenced))
	}
	m.end(x)
	if x.epoch != 0 && x.shared && !x.quiet {
		m.waitForEpoch(ctx, x.epoch)
	}
	for _, f := range x.hooks[:x.changes.hooks] {
		f(ctx)
	}
	for _, f := range x.ends {
		f(ctx)
	}
}

// ReadPast has the transaction, which reads the past, see the schema of then.
func (x *Transaction) ReadPast(ctx context.Context) error {
	if x.private != nil {
		return nil
	}
	s, err := x.manager.readSnapshot(ctx, x.txn)
	if err == nil {
		x.private, x.past, x.path = s, true, nil
	}
	return err
}

// NewSnapshot tells that the transaction reads at a later time from now on, as
// READ COMMITTED does with each statement.
func (x *Transaction) NewSnapshot() { x.checked = nil }

// RolledBack tells that the transaction ended otherwise. Where it had tables
// locked it is rolled back here, if it isn't yet.
func (x *Transaction) RolledBack(ctx context.Context) {
	m := x.manager
	m.end(x)
	if len(x.fenced) > 0 {
		// Its locks on the descriptors would be in the way.
		if err := x.txn.Rollback(context.WithoutCancel(ctx)); err != nil {
			m.config.Logger.Debug("rollback failed", "error", err)
		}
		m.unfence(context.WithoutCancel(ctx), x)
	}
	if x.epoch != 0 {
		// The outcome may be unknown.
		if err := m.refresh(ctx); err != nil {
			m.expiration.Store(0)
		}
	}
	for _, f := range append(x.undo, x.ends...) {
		f(context.WithoutCancel(ctx))
	}
}

// ensureLease makes sure that the cache may be used, and tells txn until when.
func (x *Transaction) ensureLease(ctx context.Context) error {
	expiration, err := x.manager.ensure(ctx)
	if err != nil {
		return err
	}
	if x.deadline == 0 {
		x.term = x.manager.term.Load()
	}
	if expiration != x.deadline {
		x.txn.SetDeadline(hlc.Timestamp{WallTime: expiration}, x)
		x.deadline = expiration
	}
	return nil
}

// ExtendDeadline implements txn.DeadlineKeeper: a commit that came too late for the
// node's lease may be made under the next, as long as what it uses is current or
// was promised without a gap.
func (x *Transaction) ExtendDeadline(ctx context.Context, past hlc.Timestamp) (hlc.Timestamp, error) {
	m := x.manager
	if m.expiration.Load() <= past.WallTime {
		if err := m.renew(ctx, true); err != nil {
			return hlc.Timestamp{}, err
		}
	}
	if err := x.checkTerm(); err != nil {
		return hlc.Timestamp{}, err
	}
	x.deadline = m.expiration.Load()
	return hlc.Timestamp{WallTime: x.deadline}, nil
}

// Run runs fn in a transaction of its own and commits it: how a schema change
// takes a step that others see at once. fn may be run several times.
func (m *Manager) Run(
	ctx context.Context, name string, names Names, fn func(context.Context, *Transaction) error,
) error {
	for {
		err := m.runOnce(ctx, name, names, fn)
		again, ok := err.(*againError)
		if !ok {
			return err
		}
		if ctx.Err() != nil {
			return again.cause
		}
	}
}

// againError: the attempt had tables locked, and a new transaction is needed
// for the next.
type againError struct{ cause error }

func (e *againError) Error() string { return e.cause.Error() }

func (m *Manager) runOnce(
	ctx context.Context, name string, names Names, fn func(context.Context, *Transaction) error,
) error {
	var x *Transaction
	err := m.config.DB.Run(ctx, txn.Options{Name: name}, func(ctx context.Context, t *txn.Txn) error {
		x = m.Begin(t, names)
		x.quiet = true
		err := fn(ctx, x)
		if err == nil {
			err = x.BeforeCommit(ctx)
		}
		if err == nil {
			err = t.Commit(ctx)
		}
		switch {
		case err == nil || !txn.IsRetryable(err):
			return err
		case len(x.fenced) > 0:
			return &againError{err} // rolled back first, then the tables are unlocked
		}
		// Before the transaction is restarted: what comes then is another attempt's.
		x.RolledBack(ctx)
		x = nil
		return err
	})
	if x != nil {
		if err != nil {
			x.RolledBack(ctx)
		} else {
			x.Committed(ctx)
		}
	}
	return err
}
