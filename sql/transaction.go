package sql

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/txn"
)

// transactionState is the state of a session's transaction, as in PostgreSQL.
type transactionState uint8

// Outside a transaction block, a session is either idle or in an implicit transaction, which lasts until the end of the
// query string or the next Sync.
const (
	idle transactionState = iota
	implicit
	inBlock
	failedBlock
)

// transactionModes holds what BEGIN and SET TRANSACTION can choose.
type transactionModes struct {
	isolation            string // the level as the client named it
	readOnly, deferrable bool
	// namedLevel is set if BEGIN or SET TRANSACTION has named the level. Such a client expects PostgreSQL's
	// serialization failures, whereas others may have been written for READ COMMITTED and are spared as many as
	// possible.
	namedLevel bool
	asOf       hlc.Timestamp // the timestamp of AS OF SYSTEM TIME, if any
	// asOfOperand is the expression from which asOf was computed, if any.
	asOfOperand parser.Expression
	imported    hlc.Timestamp // the snapshot of SET TRANSACTION SNAPSHOT, if any
}

// transaction is the state of a session's SQL transaction. kv and catalog are nil until a statement needs them.
type transaction struct {
	state   transactionState
	kv      *txn.Txn
	catalog *catalog.Transaction

	transactionModes
	// start is the state that a rollback restores, and attempt is the state from which a retry begins. Statements that
	// do not use the KV transaction, such as SET, can lie between the two.
	start, attempt sessionMark
	replay         replayLog
	savepoints     []savepoint
	// statements counts the statements that have run in the transaction.
	statements int
	// irreversible counts the effects that no rewind undoes. See Session.preventRetry.
	irreversible atomic.Int64
	// deferredChecks is set if an INSERT of this attempt has left its uniqueness checks to the commit.
	deferredChecks bool
	// continued is set if a procedure has begun the transaction with COMMIT or ROLLBACK. It cannot be retried, because
	// that would repeat the whole CALL.
	continued bool
	// unused is set in such a transaction until the procedure does anything in it other than SET.
	unused bool
	// inRoutine is set while a routine runs.
	inRoutine bool
	// retried is set if the transaction or one of its statements has been retried.
	retried bool
	// ranDDL is set if the transaction has run a schema change.
	ranDDL bool
	// lockedRows is set if it has run a query with a locking clause.
	lockedRows bool
	// showedTemporary is set if current_schema has returned the temporary schema before it exists. PostgreSQL creates
	// the schema at that point, and then refuses to prepare the transaction.
	showedTemporary bool
	// multiStatement is set in the implicit transaction of a query string with more than one statement, which counts as
	// a transaction block.
	multiStatement bool
	// pipelined is set once an Execute message has run in an implicit transaction. moreFollows is set while an Execute
	// runs that is not known to be the last before the Sync.
	pipelined, moreFollows bool
	// failedAt is the serial number of the last portal that was created before the block failed.
	failedAt int64
	// xid is the number for txid_current and xmin, and recentXID the one for age(xid). Each is 0 until it is needed.
	xid, recentXID uint64
	// orderedXID is the last number that ShownTransactionID has returned, in any transaction.
	orderedXID uint64
	// trackedXID is the last number that has been passed to outcome.Log.Begin, in any transaction.
	trackedXID uint64
	// firstDraw is the time of the first call of nextval, or zero.
	firstDraw hlc.Timestamp
	// slow is set once a statement of the block has taken slowStatement.
	slow bool
	// undoErr is set if a failed block could not return to its last savepoint. ROLLBACK TO then reports it.
	undoErr error
	// changed holds the row modification counts by table, for auto-analyze.
	changed []catalog.RowChanges
	// guardsHistory is set once a historical transaction has planned a statement that calls routines, and in which a
	// policy or a view decides which rows the user sees. It lasts, because the statement may be that of a cursor.
	guardsHistory bool
	// deferred holds the pending checks of deferred constraints.
	deferred exec.Deferred

	// account is charged for the savepoints.
	account *limit.Account

	// snapshot is the last result of CurrentSnapshot, or nil.
	snapshot *currentSnapshot

	largeObjects openLargeObjects
}

// initTransaction sets the modes of the next transaction from the session's defaults, and clears the state of the
// previous one.
func (s *Session) initTransaction() {
	s.endTransactionID(0)
	s.tx.init(s.settings.current)
	s.activity.xid.Store(0)
	s.timeTransaction(true)
	s.dialect.applyNextModes(&s.tx)
	s.mark(&s.tx.start, wholeTransaction)
}

// beginImplicit starts an implicit transaction, unless the session is already in a transaction. It does not begin the
// KV transaction.
func (s *Session) beginImplicit() {
	if s.tx.state == idle {
		s.initTransaction()
		s.tx.state = implicit
	}
}

func (tx *transaction) init(v *settings.Values) {
	tx.transactionModes = transactionModes{isolation: v.Isolation, readOnly: v.ReadOnly, deferrable: v.Deferrable}
	tx.irreversible.Store(0)
	tx.multiStatement, tx.pipelined, tx.moreFollows = false, false, false
	tx.retried, tx.deferredChecks, tx.continued, tx.unused = false, false, false, false
	tx.replay.reset()
	tx.beginAttempt()
}

// beginAttempt clears what the statements of an earlier transaction or attempt have recorded.
func (tx *transaction) beginAttempt() {
	tx.statements, tx.changed, tx.xid, tx.recentXID = 0, tx.changed[:0], 0, 0
	tx.snapshot, tx.lockedRows = nil, false
	tx.ranDDL, tx.guardsHistory, tx.showedTemporary, tx.slow, tx.firstDraw = false, false, false, false, hlc.Timestamp{}
}

// autoCommits reports whether the running statement is the only one of an implicit transaction.
func (tx *transaction) autoCommits() bool {
	return tx.state == implicit && !tx.multiStatement && !tx.pipelined && !tx.moreFollows && !tx.inRoutine
}

// spansStatements reports whether further statements can follow the running one in its transaction, so that a statement
// such as SET LOCAL makes sense.
func (tx *transaction) spansStatements() bool {
	return tx.state == inBlock || tx.multiStatement || tx.inRoutine
}

// ensureTxn begins the KV transaction and its view of the catalog, unless they exist. Outside a block it starts an
// implicit transaction.
func (s *Session) ensureTxn() {
	if s.tx.kv != nil {
		return
	}
	s.beginImplicit()
	o := txn.Options{Name: "sql", Isolation: isolationLevel(s.tx.isolation), AsOf: s.tx.asOf, Snapshot: s.tx.imported}
	o.StableSnapshot = s.tx.namedLevel && !s.dialect.rules().flexibleSnapshots
	o.LateCommit = o.StableSnapshot || s.tx.state == inBlock && o.Isolation.IsWeak()
	o.ReadOnly = s.tx.readOnly && s.temporary.schema == "" // READ ONLY does not apply to temporary relations.
	if s.tx.deferrable && s.tx.readOnly && o.Isolation == kvpb.Serializable && o.AsOf.IsEmpty() {
		o.AsOf = s.waitForSafeSnapshot()
	}
	if s.types.ExpiryTime = s.types.TransactionTime; !s.tx.asOf.IsEmpty() {
		s.types.ExpiryTime = datetime.TimestampOf(s.types.Clock.TimeOf(s.tx.asOf))
	}
	s.tx.kv = s.server.config.DB.Begin(o)
	s.beginCatalog()
	s.activity.serializableWriter.Store(o.Isolation == kvpb.Serializable && !s.tx.readOnly && o.AsOf.IsEmpty())
	s.activity.setTransaction(s.tx.kv)
	s.publishLocks()
}

// maxSchemaCommitWait bounds each lock wait in the commit of a schema change. That commit has locked the schema epoch,
// so all other schema changes wait for it. It therefore fails with a retryable error instead of waiting longer.
const maxSchemaCommitWait = 2 * time.Second

// beginCatalog gives the KV transaction its view of the schema.
func (s *Session) beginCatalog() {
	s.tx.catalog = s.server.config.Catalog.Begin(s.tx.kv, s.names())
	s.tx.catalog.SetLimits(s.schemaLimits)
	s.tx.catalog.SetReader(&s.calls)
}

// publishLocks makes the transaction's table locks visible in pg_locks. It also associates the transaction with the
// session's advisory locks, so that it commits only while they last.
func (s *Session) publishLocks() {
	s.activity.catalog.Store(s.tx.catalog)
	if s.advisory.kvLocks != nil {
		s.advisory.kvLocks.Protect(s.tx.kv)
	}
}

// commit commits the transaction. After an error the transaction is still open, and the caller must retry it or roll it
// back.
func (s *Session) commit(ctx context.Context) error {
	if s.server.config.TakeCommitFault != nil && !s.request.forJob {
		return s.commitWithFaults(ctx)
	}
	return s.commitBy(ctx, s.notifications.commit)
}

// commitBy is commit with a function that ends the KV transaction, which either commits or prepares it.
func (s *Session) commitBy(ctx context.Context, end func(context.Context) error) error {
	if err := s.portals.materializeHoldable(ctx, s.takeTicket); err != nil {
		return err
	}
	ended := func(p *portal) bool { return !p.held && !p.holdable() }
	impatient := false // set if maxSchemaCommitWait applies
	if s.tx.kv != nil {
		if err := s.checkDeferred(ctx, true); err != nil {
			return err
		}
		if err := s.keepSequenceOrder(ctx); err != nil {
			return err
		}
		s.allowBackdatingOfReport()
		if err := s.temporary.commit(ctx); err != nil {
			return err
		}
		// Stop the portals that end with the transaction, but do not close them yet, because a retry must run them
		// again if the commit fails.
		for _, p := range s.portals.byName {
			if ended(p) {
				_ = s.portals.stop(p)
			}
		}
		if err := s.tx.catalog.MarkRewrites(ctx, s.tx.changed); err != nil {
			return err
		}
		if err := s.tx.catalog.BeforeCommit(ctx); err != nil {
			return err
		}
		if err := s.announceCommit(ctx); err != nil {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		// The commit may wait for locks, so it honors lock_timeout and cancellation. If it is interrupted, Txn.Commit
		// finds out whether it took effect.
		timeout := s.settings.current.LockTimeout
		impatient = s.tx.catalog.Changed() && (timeout == 0 || timeout > maxSchemaCommitWait)
		if impatient {
			timeout = maxSchemaCommitWait
		}
		s.tx.kv.SetLockTimeout(timeout)
	}
	if err := end(ctx); err != nil {
		if impatient && errors.As(err, new(*kvpb.LockNotAvailableError)) && !isAmbiguous(err) {
			return s.tx.catalog.StaleDescriptorError(0)
		}
		if isAmbiguous(err) {
			s.audit.endTransaction("unknown")
			s.endTransactionID(unknownOutcomeDelay)
		}
		return err
	}
	if s.tx.kv != nil {
		s.audit.endTransaction("committed")
		s.tx.catalog.Committed(ctx)
		s.counters.AddCommit(s.tx.changed)
		if len(s.tx.changed) > 0 {
			s.server.changes.Add(s.tx.changed)
		}
	}
	s.portals.closeIf(ended)
	for _, p := range s.portals.byName {
		p.held = true
	}
	s.settings.commit()
	s.finishTransaction()
	return nil
}

// rollback rolls back the transaction, closes its portals and restores the settings.
func (s *Session) rollback() {
	if s.tx.state == idle {
		s.mark(&s.tx.start, wholeTransaction) // There is nothing to undo except portals.
	}
	_ = s.rewind(context.Background(), &s.tx.start, rolledBack) // Only a return to a savepoint can fail.
	s.finishTransaction()
}

// rollbackKV rolls back the KV transaction and releases its locks, without changing the SQL transaction state.
func (s *Session) rollbackKV() {
	s.audit.endTransaction("rolled back")
	if s.tx.kv == nil {
		return
	}
	s.counters.Rollbacks.Add(1)
	s.observer.endTransaction()
	s.discardKV()
}

// discardKV is rollbackKV for an open KV transaction that statistics should not count.
func (s *Session) discardKV() {
	ctx := context.Background()
	// The KV transaction is rolled back first, because it may hold locks on keys that the catalog must clean up.
	if err := s.tx.kv.Rollback(ctx); err != nil {
		s.server.config.Logger.Debug("rollback failed", "error", err)
	}
	s.tx.catalog.RolledBack(ctx)
	s.tx.kv, s.tx.catalog = nil, nil
	s.activity.setTransaction(nil)
	s.advisory.releaseSince(0, false)
}

// finishTransaction returns the session to the idle state after a commit or a rollback.
func (s *Session) finishTransaction() {
	s.endTransactionID(0)
	s.notifications.rollbackTo(notificationMark{})
	s.tx.deferred.Reset()
	s.features.endTransaction()
	if s.tx.kv != nil {
		s.observer.endTransaction()
		s.activity.setTransaction(nil)
	}
	s.activity.forgetStatements()
	s.dialect.afterTransaction(&s.tx)
	s.tx.state, s.tx.kv, s.tx.catalog = idle, nil, nil
	s.tx.truncateSavepoints(0)
	s.tx.replay.reset()
	s.sequences.EndTransaction()
	s.tx.statements, s.tx.undoErr, s.tx.largeObjects = 0, nil, nil
	s.advisory.endTransaction()
	s.settings.apply()
	s.timeTransaction(false)
}

// runTransaction runs a transaction control statement, such as BEGIN, COMMIT or SAVEPOINT.
func (s *Session) runTransaction(ctx context.Context, t *parser.Transaction) (tag string, err error) {
	switch t.Kind {
	case parser.Begin:
		return s.runBegin(ctx, t)
	case parser.Commit, parser.Rollback:
		return s.runEnd(ctx, t)
	case parser.Savepoint:
		return "SAVEPOINT", s.runSavepoint(t.Name)
	case parser.Release:
		return "RELEASE", s.tx.runRelease(t.Name)
	case parser.RollbackTo:
		return "ROLLBACK", s.runRollbackTo(ctx, t.Name)
	case parser.PrepareTransaction:
		return s.runPrepareTransaction(ctx, t.Name)
	case parser.CommitPrepared:
		return "COMMIT PREPARED", s.finishPrepared(ctx, "COMMIT PREPARED", t.Name, true)
	default:
		return "ROLLBACK PREPARED", s.finishPrepared(ctx, "ROLLBACK PREPARED", t.Name, false)
	}
}

func (s *Session) runBegin(ctx context.Context, t *parser.Transaction) (string, error) {
	tag := "BEGIN"
	if t.Start {
		tag = "START TRANSACTION"
	}
	if s.tx.state == inBlock {
		s.notice("WARNING", pgerror.New(pgerror.ActiveSQLTransaction, "there is already a transaction in progress"))
	}
	if err := s.setModes(ctx, &t.Modes); err != nil {
		return "", err
	}
	s.tx.state = inBlock
	return tag, nil
}

// setModes sets the modes of the current transaction, for BEGIN and SET TRANSACTION.
func (s *Session) setModes(ctx context.Context, m *parser.TransactionModes) error {
	if m.Isolation != "" {
		if s.tx.kv != nil && m.Isolation != s.tx.isolation {
			return pgerror.New(pgerror.ActiveSQLTransaction,
				"SET TRANSACTION ISOLATION LEVEL must be called before any query")
		}
		s.tx.isolation, s.tx.namedLevel = m.Isolation, true
	}
	if m.ReadOnly != nil {
		if !*m.ReadOnly && s.tx.readOnly && s.tx.kv != nil {
			return pgerror.New(pgerror.ActiveSQLTransaction, "transaction read-write mode must be set before any query")
		}
		if !*m.ReadOnly && !s.tx.asOf.IsEmpty() {
			return pgerror.New(pgerror.ReadOnlySQLTransaction,
				"cannot set transaction read-write mode in a transaction AS OF SYSTEM TIME")
		}
		s.tx.readOnly = *m.ReadOnly
	}
	if m.Deferrable != nil {
		if s.tx.kv != nil {
			return pgerror.New(pgerror.ActiveSQLTransaction,
				"SET TRANSACTION [NOT] DEFERRABLE must be called before any query")
		}
		s.tx.deferrable = *m.Deferrable
	}
	if m.AsOf != nil {
		return s.setAsOf(ctx, m.AsOf)
	}
	return nil
}

// runEnd runs COMMIT and ROLLBACK.
func (s *Session) runEnd(ctx context.Context, t *parser.Transaction) (string, error) {
	tag := "COMMIT"
	if t.Kind == parser.Rollback {
		tag = "ROLLBACK"
	}
	state := s.tx.state
	if state == idle || state == implicit {
		if t.Chain {
			return "", pgerror.Newf(pgerror.NoActiveSQLTransaction,
				"%s AND CHAIN can only be used in transaction blocks", tag)
		}
		if !s.dialect.rules().quietEnd {
			s.notice("WARNING", pgerror.New(pgerror.NoActiveSQLTransaction, "there is no transaction in progress"))
		}
	}
	isolation, readOnly, deferrable, namedLevel := s.tx.isolation, s.tx.readOnly, s.tx.deferrable, s.tx.namedLevel
	switch {
	case tag == "ROLLBACK":
		s.rollback()
	case state == failedBlock:
		tag = "ROLLBACK"
		s.rollback()
	default:
		if err := s.runCommit(ctx); err != nil {
			return "", err
		}
	}
	if t.Chain {
		s.types.TransactionTime = s.types.StatementTime
		s.initTransaction()
		s.tx.isolation, s.tx.readOnly, s.tx.deferrable, s.tx.namedLevel = isolation, readOnly, deferrable, namedLevel
		s.tx.state = inBlock
	}
	return tag, nil
}

// runCommit commits the transaction for a COMMIT statement. If that fails, it ends a transaction block.
func (s *Session) runCommit(ctx context.Context) error {
	mark := s.client.Mark()
	err := s.commit(ctx)
	if err == nil || s.tx.state != inBlock {
		return err
	}
	if err = s.tx.replay.retry(ctx, err, mark, func() error { return s.commit(ctx) }); err == nil {
		return nil
	}
	e := s.statementError(ctx, err)
	s.rollback()
	return e
}

// requireBlock returns error 25P01 outside a transaction block.
func (tx *transaction) requireBlock(what string) error {
	if !tx.spansStatements() && tx.state != failedBlock {
		return pgerror.Newf(pgerror.NoActiveSQLTransaction, "%s can only be used in transaction blocks", what)
	}
	return nil
}

// forbidBlock returns error 25001 if a statement that needs a transaction of its own, such as VACUUM, is in a
// transaction block, in a query string with several statements, or later in a pipeline. what names the statement.
// Otherwise it arranges for the statement to commit as soon as it ends, even if no Sync follows it.
func (tx *transaction) forbidBlock(what string) error {
	switch {
	case tx.state == inBlock || tx.multiStatement:
		return pgerror.Newf(pgerror.ActiveSQLTransaction, "%s cannot run inside a transaction block", what)
	case tx.inRoutine:
		return pgerror.Newf(pgerror.ActiveSQLTransaction, "%s cannot be executed from a function", what)
	case tx.pipelined:
		return pgerror.Newf(pgerror.ActiveSQLTransaction, "%s cannot be executed within a pipeline", what)
	}
	tx.moreFollows = false
	return nil
}

// checkWritable returns error 25006 in a READ ONLY transaction. what names the statement.
func (tx *transaction) checkWritable(what string) error {
	if tx.readOnly {
		return pgerror.Newf(pgerror.ReadOnlySQLTransaction, "cannot execute %s in a read-only transaction", what)
	}
	return nil
}

// checkWritableIn returns error 25006 if a READ ONLY transaction writes to a relation in the given schema. As in
// PostgreSQL, writes to temporary relations are allowed, unless the KV transaction itself is read-only, as it is when
// it reads at a fixed timestamp. what names the statement.
func (tx *transaction) checkWritableIn(ctx context.Context, schema catalog.ID, what string) error {
	if tx.readOnly && !tx.kv.Options().ReadOnly {
		if d, err := tx.catalog.SchemaByID(ctx, schema); err != nil || d != nil && d.IsTemporary() {
			return err
		}
	}
	return tx.checkWritable(what)
}

// checkPlanWritable is checkWritableIn for each table that a plan changes or locks.
func (tx *transaction) checkPlanWritable(ctx context.Context, plan *plan.Plan, what string) error {
	for _, t := range slices.Concat(plan.Changed, plan.Locked) {
		if err := tx.checkWritableIn(ctx, t.Schema, what); err != nil {
			return err
		}
	}
	return nil
}

// isolationLevel converts the name of an isolation level. As in PostgreSQL, READ UNCOMMITTED behaves like READ
// COMMITTED.
func isolationLevel(isolation string) kvpb.Isolation {
	switch isolation {
	case "repeatable read":
		return kvpb.Snapshot
	case "read committed", "read uncommitted":
		return kvpb.ReadCommitted
	default:
		return kvpb.Serializable
	}
}

// openSchema ensures that the KV transaction has begun and that the catalog shows the schema at its timestamp. It fails
// if the session has lost its advisory locks or its role has been replaced.
func (s *Session) openSchema(ctx context.Context) error {
	if err := s.checkAdvisory(ctx); err != nil {
		return err
	}
	s.ensureTxn()
	s.tx.catalog.Locker().SetWait(kvpb.WaitBlock, s.settings.current.LockTimeout)
	if !s.tx.asOf.IsEmpty() {
		if err := s.tx.catalog.UseHistoricalSchema(ctx); err != nil {
			return err
		}
	}
	return s.checkIdentity(ctx)
}

// beginClientStatement prepares the session for a statement of the client, in either protocol.
func (s *Session) beginClientStatement(ctx context.Context, p *prepared) error {
	if err := s.statementAsOf(ctx, p); err != nil {
		return err
	}
	s.dialect.markStatement(p)
	if s.tx.kv != nil && !s.looksBack() {
		s.tx.kv.ReleaseViews()
	}
	return nil
}

// looksBack reports, between two statements of the client, whether the session may still read or restore an earlier
// state of its transaction. An omission here makes that use fail; see txn.Txn.ReleaseViews.
func (s *Session) looksBack() bool {
	if len(s.tx.savepoints) > 0 || len(s.tx.largeObjects) > 0 || !s.tx.deferred.IsEmpty() {
		return true
	}
	for _, p := range s.portals.byName {
		if p.started && !p.held {
			return true
		}
	}
	return false
}

// beginStatement begins a statement, and the transaction if necessary. At READ COMMITTED the statement gets a new
// snapshot of both the data and the schema. Open portals keep their own read views.
func (s *Session) beginStatement(ctx context.Context) error {
	if err := s.openSchema(ctx); err != nil {
		return err
	}
	if s.tx.kv.Options().Isolation == kvpb.ReadCommitted {
		s.tx.catalog.NewSnapshot()
	}
	s.tx.kv.BeginStatement()
	return nil
}

// failTransaction rolls back an implicit transaction, or puts a transaction block into the failed state.
func (s *Session) failTransaction() {
	switch s.tx.state {
	case implicit, idle:
		s.rollback()
	case inBlock:
		s.tx.replay.abandon()
		recoverable := s.abortSubtransaction()
		s.tx.state, s.tx.failedAt = failedBlock, s.portals.serial
		if !recoverable {
			// Undo the block now instead of at ROLLBACK. Other sessions then need not wait for its locks, and a short
			// statement_timeout that it has set does not apply to the ROLLBACK itself.
			_ = s.rewind(context.Background(), &s.tx.start, failed) // Only a return to a savepoint can fail.
			s.endTransactionID(0)
		}
	}
}

// checkFailed returns error 25P02 in a failed block, unless the statement ends the block or rolls back to a savepoint.
func (tx *transaction) checkFailed(ast parser.Node) error {
	if tx.state != failedBlock {
		return nil
	}
	if t, ok := ast.(*parser.Transaction); ok {
		switch t.Kind {
		case parser.Commit, parser.Rollback, parser.RollbackTo, parser.PrepareTransaction:
			return nil
		}
	}
	return errInFailedBlock()
}

func errInFailedBlock() error {
	return pgerror.New(pgerror.InFailedSQLTransaction,
		"current transaction is aborted, commands ignored until end of transaction block")
}

// countChanges adds to the transaction's row modification counts.
func (tx *transaction) countChanges(c *catalog.RowChanges) {
	for i := range tx.changed {
		if known := &tx.changed[i]; known.Table == c.Table {
			known.Add(c)
			return
		}
	}
	tx.changed = append(tx.changed, *c)
}
