// Package transaction holds the state of a session's SQL transaction, and what a node knows about those of other
// sessions.
//
// A session is in one of PostgreSQL's transaction states. Outside a transaction block, the statements between two Sync
// messages, or in one simple query, form an implicit transaction. The KV transaction begins when a statement first
// needs it (Transaction.Open). READ COMMITTED takes a snapshot for each statement, and the other levels take one for
// the transaction. AS OF SYSTEM TIME reads both the rows and the schema at a past timestamp.
//
// Ending a transaction involves all parts of the session, so package control does that.
package transaction

import (
	"cmp"
	"context"
	"sync/atomic"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/activity"
	"github.com/cairndb/cairn/sql/session/advisory"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/txn"
)

// State is the state of a session's transaction, as in PostgreSQL.
type State uint8

// Outside a transaction block, a session is either idle or in an implicit transaction, which lasts until the end of the
// query string or the next Sync.
const (
	Idle State = iota
	Implicit
	InBlock
	FailedBlock
)

// Modes holds what BEGIN and SET TRANSACTION can choose.
type Modes struct {
	Isolation            string // the level as the client named it
	ReadOnly, Deferrable bool
	// NamedLevel is set if BEGIN or SET TRANSACTION has named the level. Such a client expects PostgreSQL's
	// serialization failures, whereas others may have been written for READ COMMITTED and are spared as many as
	// possible.
	NamedLevel bool
	AsOf       hlc.Timestamp // the timestamp of AS OF SYSTEM TIME, if any
	// AsOfOperand is the expression from which AsOf was computed, if any.
	AsOfOperand parser.Expression
	imported    hlc.Timestamp // the snapshot of SET TRANSACTION SNAPSHOT, if any
}

// Transaction is a session's SQL transaction. It is not safe for concurrent use.
type Transaction struct {
	Cluster  *Cluster
	Request  *client.Request
	Types    *types.Context
	Notices  *client.Notices
	Activity *activity.Activity
	Advisory *advisory.Locks
	Settings *scope.Settings
	Scope    *scope.Scope
	Dialect  dialect.Hooks
	Limits   catalog.Limits
	// Gateway is the client's node in a delegate, and otherwise 0.
	Gateway kvpb.NodeID
	// OnTie implements BeforeTie, and OnStrongLock is lock.Locker.BeforeStrong. Both may be nil.
	OnTie        func() error
	OnStrongLock func(context.Context) error

	State State
	// KV and Catalog are nil until Open is called. They are either both nil or both set.
	KV      *txn.Txn
	Catalog *catalog.Transaction
	Modes
	Extent
	Retries
	Progress
	Nesting

	// NextModes is nil or overrides the defaults in the next transaction that runs a statement.
	NextModes *parser.TransactionModes
	// StartSettings are the settings that a rollback restores.
	StartSettings scope.SettingsSnapshot
	// HasSavepoints is set while the block has a savepoint.
	HasSavepoints bool
	// Irreversible counts the effects that no rewind undoes. See PreventRetry.
	Irreversible atomic.Int64
	// Deferred holds the pending checks of deferred constraints.
	Deferred     exec.Deferred
	LargeObjects OpenLargeObjects
	// orderedXID is the last number that ShownTransactionID has returned, and trackedXID the last one that has been
	// passed to outcome.Log.Begin, in any transaction.
	orderedXID, trackedXID uint64
	// HighestXID is the highest number that the session has had, also on other nodes.
	HighestXID uint64
	// atEnd is called when the transaction ends.
	atEnd []func()
}

// Extent says how a transaction relates to the client's messages. It is zero at the start of each transaction.
type Extent struct {
	// MultiStatement is set in the implicit transaction of a query string with more than one statement, which counts as
	// a transaction block.
	MultiStatement bool
	// Pipelined is set once an Execute message has run in an implicit transaction. MoreFollows is set while an Execute
	// runs that is not known to be the last before the Sync.
	Pipelined, MoreFollows bool
	// Continued is set if a procedure has begun the transaction with COMMIT or ROLLBACK. It cannot be retried, because
	// that would repeat the whole CALL.
	Continued bool
	// Unused is set in such a transaction until the procedure does anything in it other than SET.
	Unused bool
	// Settled is set once the transaction has used a table or run a command that ties it to this node.
	Settled bool
	// KeepsTime is set if statements that no retry repeats have run on another node, and may have shown now().
	KeepsTime bool
}

// Retries holds what one attempt of a transaction tells the next. It is zero at the start of each transaction.
type Retries struct {
	// Retried is set if the transaction has been restarted.
	Retried bool
	// Unreplayable is set once the transaction has done something that cannot be replayed.
	Unreplayable bool
	// DeferredChecks is set if an INSERT of this attempt has left its uniqueness checks to the commit.
	DeferredChecks bool
}

// Progress records what the statements of a transaction have done. It is zero at the start of each attempt.
type Progress struct {
	// Statements counts the statements that have used the KV transaction.
	Statements int
	// RanDDL is set after a schema change, and LockedRows after a query with a locking clause.
	RanDDL, LockedRows bool
	// Slow is set once a statement of the block has taken slowStatement.
	Slow bool
	// ShowedTemporary is set if current_schema has returned the temporary schema before it exists. PostgreSQL creates
	// the schema at that point, and then refuses to prepare the transaction.
	ShowedTemporary bool
	// GuardsHistory is set once a historical transaction has planned a statement that calls routines, and in which a
	// policy or a view decides which rows the user sees. It lasts, because the statement may be that of a cursor.
	GuardsHistory bool
	// FirstDraw is the time of the first call of nextval, or zero.
	FirstDraw hlc.Timestamp
	// Changed holds the row modification counts by table, for auto-analyze.
	Changed []catalog.RowChanges

	// xid is the number for txid_current and xmin, and recentXID the one for age(xid). Each is 0 until it is needed.
	xid, recentXID uint64
	// snapshot is the last result of CurrentSnapshot, or nil.
	snapshot *currentSnapshot
}

// Nesting describes the statements and routines that are in progress. It is empty between the client's statements.
type Nesting struct {
	// Callers are the running statements. A routine must call Callers.Suspend before it uses the transaction.
	Callers exec.Callers
	// routines are the routine calls in progress, the outermost first.
	routines []routineCall
	// ChangingSchema is set while a schema change is between two consistent states, so that a function which it calls
	// must not start another. scanned is the table whose rows it is reading, or nil.
	ChangingSchema bool
	scanned        *catalog.Table
}

// Init sets the modes of the next transaction from the session's defaults, and clears the state of the previous one.
func (tx *Transaction) Init() {
	if invariants.Enabled && (tx.KV != nil || tx.HasSavepoints) {
		invariants.Violated("a transaction begins before the previous one has ended")
	}
	v := tx.Settings.Current
	tx.Modes = Modes{Isolation: v.Isolation, ReadOnly: v.ReadOnly, Deferrable: v.Deferrable}
	tx.Extent, tx.Retries = Extent{}, Retries{}
	tx.Irreversible.Store(0)
	tx.beginAttempt()
	tx.Activity.TimeTransaction(true)
	if next := tx.NextModes; next != nil {
		tx.Isolation = cmp.Or(next.Isolation, tx.Isolation)
		if next.ReadOnly != nil {
			tx.ReadOnly = *next.ReadOnly
		}
	}
	tx.StartSettings = tx.Settings.Snapshot()
}

// BeginImplicit starts an implicit transaction, unless the session is already in a transaction. It does not begin the
// KV transaction.
func (tx *Transaction) BeginImplicit() {
	if tx.State == Idle {
		tx.Init()
		tx.State = Implicit
	}
}

// beginAttempt clears what the statements of an earlier transaction or attempt have recorded.
func (tx *Transaction) beginAttempt() {
	tx.EndTransactionID(0)
	tx.Activity.XID.Store(0)
	tx.Progress = Progress{Changed: tx.Changed[:0]}
}

// ReadHistory makes the transaction a read-only one that sees the rows and the schema of an earlier time. The KV
// transaction must not have begun.
func (tx *Transaction) ReadHistory(at hlc.Timestamp) {
	if invariants.Enabled && tx.KV != nil {
		invariants.Violated("an open transaction is moved to %s", at)
	}
	tx.AsOf, tx.ReadOnly = at, true
}

// HasBlock reports whether the session is in a transaction block, which may have failed.
func (tx *Transaction) HasBlock() bool { return tx.State == InBlock || tx.State == FailedBlock }

// HasStableSnapshot reports whether the KV transaction has begun with a snapshot that must not move.
func (tx *Transaction) HasStableSnapshot() bool {
	return tx.KV != nil && tx.KV.Options().StableSnapshot
}

// AutoCommits reports whether the running statement is the only one of an implicit transaction.
func (tx *Transaction) AutoCommits() bool {
	return tx.State == Implicit && !tx.MultiStatement && !tx.Pipelined && !tx.MoreFollows && !tx.InRoutine()
}

// SpansStatements reports whether further statements can follow the running one in its transaction, so that a statement
// such as SET LOCAL makes sense.
func (tx *Transaction) SpansStatements() bool {
	return tx.State == InBlock || tx.MultiStatement || tx.InRoutine()
}

// Open begins the KV transaction and its view of the catalog, unless they exist. Outside a block it starts an
// implicit transaction.
func (tx *Transaction) Open() {
	if tx.KV != nil {
		return
	}
	tx.BeginImplicit()
	o := txn.Options{Name: "sql", Isolation: IsolationLevel(tx.Isolation), AsOf: tx.AsOf, Snapshot: tx.imported}
	o.Gateway = tx.Gateway
	o.StableSnapshot = tx.NamedLevel && !tx.Dialect.Rules().FlexibleSnapshots
	o.LateCommit = o.StableSnapshot || (tx.State == InBlock && o.Isolation.IsWeak())
	o.ReadOnly = tx.ReadOnly && tx.Scope.TemporarySchema == "" // READ ONLY does not apply to temporary relations.
	if tx.Deferrable && tx.ReadOnly && o.Isolation == kvpb.Serializable && o.AsOf.IsEmpty() {
		o.AsOf = tx.waitForSafeSnapshot()
	}
	tx.Types.ExpiryTime = tx.Types.TransactionTime
	if !tx.AsOf.IsEmpty() {
		tx.Types.ExpiryTime = datetime.TimestampOf(tx.Types.Clock.TimeOf(tx.AsOf))
	}
	tx.KV = tx.Cluster.DB.Begin(o)
	tx.beginCatalog()
	tx.Activity.SerializableWriter.Store(o.Isolation == kvpb.Serializable && !tx.ReadOnly && o.AsOf.IsEmpty())
	tx.Activity.SetTransaction(tx.KV)
	tx.publishLocks()
}

// beginCatalog gives the KV transaction its view of the schema.
func (tx *Transaction) beginCatalog() {
	tx.Catalog = tx.Cluster.Manager.Begin(tx.KV, tx.Scope.Names())
	tx.Scope.Attach(tx.Catalog)
	tx.Catalog.SetLimits(tx.Limits)
	tx.Catalog.SetReader(tx)
	tx.Catalog.Locker().BeforeStrong = tx.OnStrongLock
}

// publishLocks makes the transaction's table locks visible in pg_locks. It also associates the transaction with the
// session's advisory locks, so that it commits only while they last.
func (tx *Transaction) publishLocks() {
	tx.Activity.Catalog.Store(tx.Catalog)
	tx.Advisory.Protect(tx.KV)
}

// DiscardKV rolls back the open KV transaction and releases its locks. The SQL transaction continues, and
// keeps its advisory locks.
func (tx *Transaction) DiscardKV() {
	ctx := context.Background()
	// The KV transaction is rolled back first, because it may hold locks on keys that the catalog must clean up.
	if err := tx.KV.Rollback(ctx); err != nil {
		tx.Cluster.Logger.Debug("rollback failed", "error", err)
	}
	tx.Catalog.RolledBack(ctx)
	tx.KV, tx.Catalog = nil, nil
	tx.Scope.Attach(nil)
	tx.Activity.SetTransaction(nil)
}

// End forgets a transaction whose KV transaction, if it had one, has committed or rolled back.
func (tx *Transaction) End() {
	tx.EndTransactionID(0)
	tx.Deferred.Reset()
	for _, fn := range tx.atEnd {
		fn()
	}
	if tx.KV != nil {
		tx.Activity.SetTransaction(nil)
	}
	tx.Activity.ForgetStatements()
	// The transaction of the statement that has set NextModes must not use them up.
	if tx.Statements > 0 || tx.State == InBlock {
		tx.NextModes = nil
	}
	tx.State, tx.KV, tx.Catalog = Idle, nil, nil
	tx.Scope.Attach(nil)
	tx.Statements, tx.LargeObjects, tx.atEnd = 0, nil, nil
	tx.Activity.TimeTransaction(false)
}

// OnEnd arranges for fn to be called when the transaction commits or rolls back.
func (tx *Transaction) OnEnd(fn func()) { tx.atEnd = append(tx.atEnd, fn) }

// PreventRetry records an effect that no rewind undoes, so that the work since any earlier mark is not run again.
func (tx *Transaction) PreventRetry() { tx.Irreversible.Add(1) }

// PreventReplay rules out a replay of the transaction. It is called for anything that the replay log does not record.
func (tx *Transaction) PreventReplay() { tx.Unreplayable = true }

// HasWorked reports whether a restart would lose work that the transaction has done before the running statement.
func (tx *Transaction) HasWorked() bool {
	inPipeline := tx.State == Implicit && tx.Pipelined
	return tx.Statements > 0 || tx.HasSavepoints || inPipeline || tx.State == FailedBlock
}

// CanMove reports whether another node could begin the transaction again without anybody noticing, as far as the
// transaction itself is concerned.
func (tx *Transaction) CanMove() bool {
	isOrdinary := tx.AsOf.IsEmpty() && tx.imported.IsEmpty() && !tx.Deferrable && tx.State != FailedBlock
	hasEffects := tx.Irreversible.Load() > 0 || tx.xid != 0 || !tx.FirstDraw.IsEmpty() || len(tx.atEnd) > 0
	if !isOrdinary || hasEffects || tx.Settled || tx.Retried || tx.Continued || len(tx.LargeObjects) > 0 {
		return false
	}
	return tx.KV == nil || tx.KV.IsUnused()
}

// BeforeTie must be called before a statement does anything but use a table that keeps the transaction from moving. It
// returns forward.ErrForward if the statements that may follow would be better off on another node.
func (tx *Transaction) BeforeTie() error {
	if tx.OnTie == nil || tx.Settled || tx.AutoCommits() {
		return nil
	}
	return tx.OnTie()
}

// FixesSnapshot reports whether the first statement of the transaction determines its snapshot for good.
func (tx *Transaction) FixesSnapshot() bool {
	return tx.HasStableSnapshot() || tx.Isolation == "repeatable read"
}

// IdleState returns the state that pg_stat_activity shows between statements.
func (tx *Transaction) IdleState() activity.IdleState {
	switch tx.State {
	case InBlock:
		return activity.IdleInBlock
	case FailedBlock:
		return activity.IdleAborted
	}
	return activity.IdleOutside
}

// Restart begins the transaction again at the present time, in the given state and modes. If the KV transaction is
// still open, it is restarted and not replaced, because the locks of the failed attempt help the next one to succeed.
func (tx *Transaction) Restart(state State, modes Modes) {
	tx.State, tx.Modes, tx.Retried = state, modes, true
	tx.beginAttempt()
	tx.RenewTimes()
	if tx.KV != nil {
		tx.Catalog.RolledBack(context.Background())
		tx.KV.Restart()
		tx.beginCatalog()
		tx.publishLocks()
	}
}

// RenewTimes sets now() and statement_timestamp() to the present, for a retry.
func (tx *Transaction) RenewTimes() {
	now := tx.Activity.Now()
	tx.Types.StatementTime = now
	if tx.KeepsTime {
		return
	}
	tx.Types.TransactionTime = now
	if tx.AsOf.IsEmpty() {
		tx.Types.ExpiryTime = now
	}
}

// ChangeModes sets the modes other than AS OF SYSTEM TIME. It returns error 25001 if it is too late for that, and 25006
// for READ WRITE in a historical transaction.
func (tx *Transaction) ChangeModes(m *parser.TransactionModes) error {
	if m.Isolation != "" {
		if tx.KV != nil && m.Isolation != tx.Isolation {
			return pgerror.New(pgerror.ActiveSQLTransaction,
				"SET TRANSACTION ISOLATION LEVEL must be called before any query")
		}
		tx.Isolation, tx.NamedLevel = m.Isolation, true
	}
	if m.ReadOnly != nil {
		if !*m.ReadOnly && tx.ReadOnly && tx.KV != nil {
			return pgerror.New(pgerror.ActiveSQLTransaction, "transaction read-write mode must be set before any query")
		}
		if !*m.ReadOnly && !tx.AsOf.IsEmpty() {
			return pgerror.New(pgerror.ReadOnlySQLTransaction,
				"cannot set transaction read-write mode in a transaction AS OF SYSTEM TIME")
		}
		tx.ReadOnly = *m.ReadOnly
	}
	if m.Deferrable != nil {
		if tx.KV != nil {
			return pgerror.New(pgerror.ActiveSQLTransaction,
				"SET TRANSACTION [NOT] DEFERRABLE must be called before any query")
		}
		tx.Deferrable = *m.Deferrable
	}
	return nil
}

// IsolationLevel converts the name of an isolation level. As in PostgreSQL, READ UNCOMMITTED behaves like READ
// COMMITTED.
func IsolationLevel(isolation string) kvpb.Isolation {
	switch isolation {
	case "repeatable read":
		return kvpb.Snapshot
	case "read committed", "read uncommitted":
		return kvpb.ReadCommitted
	default:
		return kvpb.Serializable
	}
}

// OpenSchema ensures that the KV transaction has begun and that the catalog shows the schema at its timestamp. It fails
// if the session has lost its advisory locks or its role has been replaced.
func (tx *Transaction) OpenSchema(ctx context.Context) error {
	if err := tx.Advisory.Confirm(ctx); err != nil {
		return err
	}
	tx.Open()
	tx.Catalog.Locker().SetWait(kvpb.WaitBlock, tx.Settings.Current.LockTimeout)
	if !tx.AsOf.IsEmpty() {
		if err := tx.Catalog.UseHistoricalSchema(ctx); err != nil {
			return err
		}
	}
	return tx.Scope.CheckIdentity(ctx)
}

// BeginStatement begins a statement, and the transaction if necessary. At READ COMMITTED the statement gets a new
// snapshot of both the data and the schema. Open portals keep their own read views. It returns the errors of
// OpenSchema.
func (tx *Transaction) BeginStatement(ctx context.Context) error {
	if err := tx.OpenSchema(ctx); err != nil {
		return err
	}
	if tx.KV.Options().Isolation == kvpb.ReadCommitted {
		tx.Catalog.NewSnapshot()
	}
	tx.KV.BeginStatement()
	return nil
}

// CountChanges adds to the transaction's row modification counts.
func (tx *Transaction) CountChanges(c *catalog.RowChanges) {
	for i := range tx.Changed {
		if known := &tx.Changed[i]; known.Table == c.Table {
			known.Add(c)
			return
		}
	}
	tx.Changed = append(tx.Changed, *c)
}

// Rechecks reports whether the transaction needs plans for READ COMMITTED. See plan.LockRows.
func (tx *Transaction) Rechecks() bool { return IsolationLevel(tx.Isolation) == kvpb.ReadCommitted }

// Step makes the transaction's writes so far visible, and at READ COMMITTED takes a new snapshot.
func (tx *Transaction) Step() {
	if tx.KV.Options().Isolation == kvpb.ReadCommitted {
		tx.Catalog.NewSnapshot()
	}
	tx.KV.Step()
}

// IsMigration reports whether the transaction is a block that changes the schema of other sessions.
func (tx *Transaction) IsMigration() bool {
	return tx.State == InBlock && tx.Catalog != nil && tx.Catalog.ChangesSharedSchema()
}
