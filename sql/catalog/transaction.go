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

// Transaction is the schema as one transaction sees it. It implements Resolver. Names and IDs resolve to the newest
// committed descriptors in the node's cache, unless the transaction has changed them itself. Lists, from which the
// system catalogs are generated, show the schema at the transaction's snapshot. Both rules match PostgreSQL.
//
// The session must call:
//
//   - BeforeCommit before each attempt to commit;
//   - Committed or RolledBack exactly once at the end, even if the transaction is going to be retried, in which case
//     the retry gets a new Transaction;
//   - Savepoint and MarkLocks at SAVEPOINT, and RollbackTo and ReleaseLocks at ROLLBACK TO;
//   - Use, with the plan's tables, before it runs a plan.
//
// A Transaction belongs to one session and is not safe for concurrent use.
type Transaction struct {
	manager *Manager
	txn     *txn.Txn
	names   Names

	next, previous *Transaction // guarded by Manager.activeMu

	mu sync.Mutex
	// holds are the tables that the transaction uses or locks. Guarded by mu, as is adapted.
	holds       []tableHold
	inlineHolds [4]tableHold // initial backing array of holds
	adapted     map[ID]adaptedTable
	wanted      TableUse // the lock requested last; guarded by mu
	wait        kvpb.WaitPolicy
	lockTimeout time.Duration

	// private, if set, is the schema that the transaction sees instead of the node's cache. historical is set if that
	// is the schema of AS OF SYSTEM TIME.
	private    *snapshot
	historical bool
	// rights is the last result of Rights.
	rights *Rights
	// listed is the schema at timestamp listedAt. Lists use it if the cache is newer than the transaction's snapshot.
	listed   *snapshot
	listedAt hlc.Timestamp
	// deadline is the lease expiration that was last given to txn, and term is the term of that lease.
	deadline, term int64
	checked        *snapshot // the cached schema after the last refresh for a missing name

	changes Savepoint // the transaction's schema changes so far
	// changeBegan is the committed schema at the start of the running call of RunChange, and nil outside of one.
	changeBegan *snapshot
	// stored holds the version that each changed descriptor had before the transaction, or 0 if it is new.
	stored map[ID]Version
	fenced map[ID]Version // the fenced tables, and the versions that carry the fence
	number uint64         // identifies the transaction in fences
	// shared is set if the transaction has changed an object that is not temporary. quiet is set if Committed need not
	// wait for other nodes even then. epoch is the one that BeforeCommit wrote, and 0 before that.
	shared     bool
	quiet      bool
	epoch      uint64
	onCommit   []func(context.Context)
	onRollback []func(context.Context)
	onEnd      []func(context.Context)
	// beforeCommit holds the hooks of OnBeforeCommit. The first changes.beforeCommit of them are in effect, and the
	// first beforeCommitDone have already run.
	beforeCommit     []func(context.Context) error
	beforeCommitDone int

	// analyzed holds the uncommitted statistics of tables that the transaction owns.
	analyzed map[ID]*statistics.Table

	path   []*Schema // cached result of SearchPath for pathOf; reset by any change
	pathOf *snapshot
	types  transactionTypes
}

// adaptedTable is a result of atSnapshot, and the read timestamp that it is for.
type adaptedTable struct {
	table *Table
	at    hlc.Timestamp
}

// Savepoint records a transaction's schema changes up to some point.
type Savepoint struct {
	// descriptors holds the changed descriptors, with nil for a dropped one. names holds the changed names, with 0 for
	// a freed one.
	descriptors            map[ID]Descriptor
	names                  map[nameKey]ID
	onCommit, beforeCommit int
	amendments             []amendment
	nameChanges            []nameChange
}

var _ Resolver = (*Transaction)(nil)

// Txn returns the transaction that x belongs to.
func (x *Transaction) Txn() *txn.Txn { return x.txn }

// SetNames changes how unqualified names are resolved, for example after SET search_path or SET ROLE.
func (x *Transaction) SetNames(n Names) { x.names, x.path = n, nil }

// Names returns the state that determines how unqualified names are resolved.
func (x *Transaction) Names() Names { return x.names }

// NewID allocates a descriptor ID or OID that has never been used.
func (x *Transaction) NewID(ctx context.Context) (ID, error) { return x.manager.newID(ctx) }

// OnCommit registers f to run after the transaction has committed. Rolling back to an earlier savepoint cancels it.
func (x *Transaction) OnCommit(f func(context.Context)) {
	x.onCommit = append(x.onCommit[:x.changes.onCommit:x.changes.onCommit], f)
	x.changes.onCommit++
}

// OnRollback registers f to run if the transaction ends without committing. Savepoints do not affect it.
func (x *Transaction) OnRollback(f func(context.Context)) { x.onRollback = append(x.onRollback, f) }

// OnEnd registers f to run when the transaction has committed or rolled back. Savepoints do not affect it.
func (x *Transaction) OnEnd(f func(context.Context)) { x.onEnd = append(x.onEnd, f) }

// OnBeforeCommit registers f to run just before the transaction commits. An error from f prevents the commit. Rolling
// back to an earlier savepoint cancels it.
func (x *Transaction) OnBeforeCommit(f func(context.Context) error) {
	x.beforeCommit = append(x.beforeCommit[:x.changes.beforeCommit:x.changes.beforeCommit], f)
	x.changes.beforeCommit++
}

// Changed reports whether the transaction has written or fenced any descriptor.
func (x *Transaction) Changed() bool { return len(x.changes.descriptors) > 0 || len(x.fenced) > 0 }

// Created reports whether the transaction has created the descriptor.
func (x *Transaction) Created(id ID) bool {
	v, ok := x.stored[id]
	return ok && v == 0
}

// Owns reports whether other transactions are unable to write a relation until x ends, because x has created it or
// locked it with LockIn.
func (x *Transaction) Owns(id ID) bool {
	_, fenced := x.fenced[id]
	return fenced || x.Created(id)
}

// Exclusive reports whether x owns a relation and other transactions cannot read it either.
func (x *Transaction) Exclusive(id ID) bool {
	return x.Created(id) || x.Owns(id) && x.holdsIn(id, AccessExclusive)
}

// changed reports whether the transaction has stored its own version of a descriptor.
func (x *Transaction) changed(id ID) bool {
	_, own := x.changes.descriptors[id]
	return own && !x.amends(id)
}

// Create stores a new descriptor with Version 1, and assigns it an ID if it has none. If the name is in use, the error
// is 42P07 or its equivalent for the kind of object.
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

// Write stores a modified clone of a descriptor and sets its next Version. A table that other transactions may be using
// must be locked first, unless the change is compatible with them, as a step of an online schema change is.
func (x *Transaction) Write(ctx context.Context, d Descriptor) error {
	h := d.Head()
	old, err := x.acquire(ctx, d)
	if err != nil {
		return err
	}
	h.Version = x.stored[h.ID] + 1
	return x.store(ctx, d, old, nil)
}

// WriteKeepingFence is like Write, but preserves a fence that another transaction has stored in the descriptor. The
// steps of an online schema change, which run in separate transactions, use it.
func (x *Transaction) WriteKeepingFence(ctx context.Context, d Descriptor) error {
	h := d.Head()
	old, err := x.acquire(ctx, d)
	if err != nil {
		return err
	}
	h.Version = x.stored[h.ID] + 1
	return x.store(ctx, d, old, x.foreignFence(old))
}

// foreignFence returns d's fence if it belongs to another transaction, and nil otherwise.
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
			Kind: kvpb.Delete, Key: countersKey(t.ID),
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

// Rename gives d, which must be a clone, a new name and parent, and stores it. newParent is a schema or database, or 0
// to keep the current one.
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

// touch records that x is about to change a descriptor whose stored version is v.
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

// acquire locks the stored descriptor, which must be the version that d was cloned from. It returns that descriptor
// with the transaction's earlier changes applied.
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

// readLocked reads and locks the newest version of a descriptor. It returns nil if there is none.
func (x *Transaction) readLocked(ctx context.Context, id ID) (Descriptor, error) {
	responses, err := x.txn.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: descriptorKey(id), Lock: kvpb.LockUpdate}},
	})
	if err != nil || responses[0].Value == nil {
		return nil, err
	}
	return x.decode(id, responses[0].Value, responses[0].Timestamp)
}

// store writes d with the given fence, which may be nil, and updates its names. old is the version that d replaces, or
// nil.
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

// requireFree locks the names, and fails if one of them is in use.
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

// RollbackTo discards the schema changes made since the savepoint. The savepoint remains valid.
func (x *Transaction) RollbackTo(s Savepoint) {
	touched := len(x.changes.descriptors) > 0
	x.changes = s.clone()
	x.beforeCommitDone, x.listed = min(x.beforeCommitDone, s.beforeCommit), nil
	if touched && x.changes.descriptors == nil {
		x.changes.descriptors, x.changes.names = map[ID]Descriptor{}, map[nameKey]ID{}
	}
	x.path, x.types = nil, transactionTypes{}
}

// BeforeCommit prepares the commit. It runs the OnBeforeCommit hooks, stores pending amendments, increments the schema
// epoch if the transaction has changed the schema, and sets the commit deadline.
func (x *Transaction) BeforeCommit(ctx context.Context) error {
	for ; x.beforeCommitDone < x.changes.beforeCommit; x.beforeCommitDone++ {
		if err := x.beforeCommit[x.beforeCommitDone](ctx); err != nil {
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

// checkTerm validates the tables that the transaction uses after a gap between two leases. Schema changes did not wait
// for this node during the gap, so a writer can commit only if none of its tables has changed. The results of a
// read-only transaction remain valid.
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
	// Remove the fence from tables that were locked but not changed.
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

// checkParents returns a retryable error if x and a concurrent transaction together would leave an object in a dropped
// schema or database. Their writes do not overlap, so KV finds no conflict. latest is the schema at the epoch that x
// has locked.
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
		// The cache must be updated even if the client has gone away.
		ctx = context.WithoutCancel(ctx)
		m.committed(ctx, x.changes.descriptors, x.epoch, x.txn.CommitTimestamp())
		m.countFences(-len(x.fenced))
	}
	m.end(x)
	if x.epoch != 0 && x.shared && !x.quiet {
		m.waitForEpoch(ctx, x.epoch)
	}
	for _, f := range x.onCommit[:x.changes.onCommit] {
		f(ctx)
	}
	for _, f := range x.onEnd {
		f(ctx)
	}
}

// UseHistoricalSchema makes a historical (AS OF SYSTEM TIME) transaction see the schema at its read timestamp.
func (x *Transaction) UseHistoricalSchema(ctx context.Context) error {
	if x.private != nil {
		return nil
	}
	s, err := x.manager.readSnapshot(ctx, x.txn)
	if err == nil {
		x.private, x.historical, x.path = s, true, nil
	}
	return err
}

// NewSnapshot must be called when the transaction moves to a later snapshot, as READ COMMITTED does for each statement.
func (x *Transaction) NewSnapshot() { x.checked = nil }

// RolledBack must be called after the transaction has ended without committing. If it has fenced tables, RolledBack
// rolls back the KV transaction, unless that has already happened, and removes the fences.
func (x *Transaction) RolledBack(ctx context.Context) {
	m := x.manager
	m.end(x)
	if len(x.fenced) > 0 {
		// The transaction's locks on the descriptors would block the removal of the fences.
		if err := x.txn.Rollback(context.WithoutCancel(ctx)); err != nil {
			m.config.Logger.Debug("rollback failed", "error", err)
		}
		m.unfence(context.WithoutCancel(ctx), x)
	}
	if x.epoch != 0 {
		// The commit may have succeeded if its outcome was ambiguous.
		if err := m.refresh(ctx); err != nil {
			m.expiration.Store(0)
		}
	}
	for _, f := range append(x.onRollback, x.onEnd...) {
		f(context.WithoutCancel(ctx))
	}
}

// ensureLease makes sure that the node holds a lease, and sets the transaction's deadline to the lease's expiration.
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

// ExtendDeadline implements txn.DeadlineKeeper. A commit that has missed the expiration of the node's lease can proceed
// under the next lease, provided that there was no gap between the two or that its tables are unchanged.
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

// Run runs fn in a new transaction and commits it, retrying as necessary, so fn may be called several times. A schema
// change uses it for a step that other transactions must see at once.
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

// againError reports a retryable failure of an attempt that had fenced tables. The retry needs a new KV transaction.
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
			return &againError{err} // the fences are removed after the rollback
		}
		// End x before the KV transaction restarts, because everything after the restart belongs to the next attempt.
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
