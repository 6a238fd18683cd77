package catalog

import (
	"context"
	"slices"
	"sync"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/catalog/statistics"
	"github.com/cairndb/cairn/txn"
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
//   - Savepoint, also of the Locker, at SAVEPOINT, and RollbackTo and ReleaseLocks at ROLLBACK TO;
//   - LockStatementTables, with the plan's tables, before it runs a plan.
//
// A Transaction belongs to one session and is not safe for concurrent use.
type Transaction struct {
	manager *Manager
	txn     *txn.Txn
	names   Names

	locks lock.Locker

	mu sync.Mutex // guards readViews.completeAt

	readViews

	// private, if set, is the schema that the transaction sees instead of the node's cache. historical is set if that
	// is the schema of AS OF SYSTEM TIME.
	private    *snapshot
	historical bool
	// past and present are the schemas from which the private one of a historical transaction is made.
	past, present *snapshot
	// hosted is set if x is part of a Past.
	hosted *Past
	// rights is the last result of Rights.
	rights *Rights
	// listed is the schema at timestamp listedAt. Lists use it if the cache is newer than the transaction's snapshot.
	listed   *snapshot
	listedAt hlc.Timestamp
	// deadline is the expiration of the node's catalog lease as it was last set as the KV transaction's commit
	// deadline. term is the value of Manager.term under which the transaction's tables are known to be current. If
	// Manager.term differs, the lease has lapsed since.
	deadline, term int64
	checked        *snapshot // the cached schema after the last refresh for a missing name

	changes Savepoint // the transaction's schema changes so far
	// changeBegan is the committed schema at the start of the running call of RunChange, and nil outside of one.
	changeBegan *snapshot
	// replaced is the committed schema that the changes replace. It is set together with epoch.
	replaced *snapshot
	// stored holds the version that each changed descriptor had before the transaction, or 0 if it is new.
	stored map[ID]Version
	// lockedAfterSnapshot are the fenced tables whose rows may be newer than the snapshot. See movePastUsers.
	lockedAfterSnapshot []ID
	// shared is set if the transaction has changed an object that is not temporary, so that Committed must wait for the
	// other nodes to see the change. quiet suppresses that wait, for the internal transactions of Manager.Run. epoch is
	// the new schema epoch that BeforeCommit wrote, and is 0 until then.
	shared     bool
	quiet      bool
	epoch      uint64
	onCommit   []func(context.Context)
	onRollback []func(context.Context)
	onEnd      []func(context.Context)
	// beforeCommit holds the hooks that OnBeforeCommit registered. changes.beforeCommit is the number of them that are
	// in effect, which ROLLBACK TO can lower. beforeCommitDone is the number that have already run.
	beforeCommit     []func(context.Context) error
	beforeCommitDone int

	// analyzed holds the uncommitted statistics of tables that the transaction owns.
	analyzed map[ID]*statistics.Table
	// largeStatistics lists the tables whose committed statistics are charged, and statisticsBytes is their memory.
	largeStatistics []ID
	statisticsBytes int64

	path   []*Schema // cached result of SearchPath for pathOf; reset by any change
	pathOf *snapshot
	types  transactionTypes
	// pinnedSchemas is set by PinSchemas.
	pinnedSchemas map[string]ID
	// footprint is set during Record.
	footprint *Footprint

	// charged is the amount in limits.Account. copiedBytes is the memory of private or listed.
	limits               Limits
	charged, copiedBytes int64
	// retainedTypeBytes is the result of bytesOfTypeSets at the last change of a type.
	retainedTypeBytes int64
}

// Savepoint records a transaction's schema changes up to some point.
type Savepoint struct {
	// descriptors holds the changed descriptors, with nil for a dropped one. names holds the changed names, with 0 for
	// a freed one.
	descriptors            descriptorMap
	names                  cowMap[nameKey, ID]
	onCommit, beforeCommit int
	amendments             []amendment
	reliances              []reliance
	// serial identifies the latest change among all that the node has made, or is 0 if there is none.
	serial uint64
	// bytes is the estimated memory of the changes. written also counts the descriptors and the sets of types that
	// later changes have replaced.
	bytes, written int64
}

var _ Resolver = (*Transaction)(nil)

// Txn returns the transaction that x belongs to.
func (x *Transaction) Txn() *txn.Txn { return x.txn }

// SetNames changes how unqualified names are resolved, for example after SET search_path or SET ROLE.
func (x *Transaction) SetNames(n Names) { x.names, x.path = n, nil }

// Names returns the state that determines how unqualified names are resolved.
func (x *Transaction) Names() Names { return x.names }

// ReachAllDatabases sets Names.AllDatabases until end is called, for a statement that changes another database.
func (x *Transaction) ReachAllDatabases() (end func()) {
	before := x.names.AllDatabases
	x.names.AllDatabases = true
	return func() { x.names.AllDatabases = before }
}

// NewID allocates a descriptor ID or OID that has never been used. The error is 54000 if the cluster has run out of
// them.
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
func (x *Transaction) Changed() bool { return x.changes.descriptors.len() > 0 || x.locks.HasFences() }

// Created reports whether the transaction has created the descriptor.
func (x *Transaction) Created(id ID) bool {
	v, ok := x.stored[id]
	return ok && v == 0
}

// HasSchemaLock reports whether other transactions are unable to write a relation until x ends, because x has created
// it or locked it with LockForSchemaChange.
func (x *Transaction) HasSchemaLock(id ID) bool {
	return x.locks.HasFenced(lock.ID(id)) || x.Created(id)
}

// Exclusive reports whether x owns a relation and other transactions cannot read it either.
func (x *Transaction) Exclusive(id ID) bool {
	return x.Created(id) || (x.HasSchemaLock(id) && x.locks.Has(lock.ID(id), lock.AccessExclusive))
}

// changed reports whether the transaction has stored its own version of a descriptor.
func (x *Transaction) changed(id ID) bool {
	own := x.changes.descriptors.has(id)
	return own && !x.amends(id)
}

// Savepoint returns a mark for RollbackTo.
func (x *Transaction) Savepoint() Savepoint {
	saved := x.changes
	x.changes = saved.fork()
	return saved
}

// BytesSince estimates the memory that a new savepoint would keep alive in addition to an earlier one, if later
// changes replaced all of the present ones.
func (x *Transaction) BytesSince(earlier Savepoint) int64 {
	return min(x.changes.written-earlier.written, x.changes.bytes+x.retainedTypeBytes)
}

// fork returns a copy of s in constant time. Only the copy may be modified afterwards.
func (s Savepoint) fork() Savepoint {
	s.descriptors, s.names, s.reliances = s.descriptors.fork(), s.names.fork(), slices.Clip(s.reliances)
	return s
}

// RollbackTo discards the schema changes made since the savepoint. The savepoint remains valid.
func (x *Transaction) RollbackTo(s Savepoint) {
	x.changes = s.fork()
	x.beforeCommitDone, x.listed = min(x.beforeCommitDone, s.beforeCommit), nil
	x.path, x.types = nil, transactionTypes{}
	_ = x.charge() // The amount shrinks.
}

// NewSnapshot must be called when the transaction moves to a later snapshot, as READ COMMITTED does for each statement.
func (x *Transaction) NewSnapshot() { x.checked = nil }
