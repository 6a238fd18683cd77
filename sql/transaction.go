package sql

import (
	"cmp"
	"context"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/txn"
	"github.com/cairndb/cairn/txn/hlc"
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

// transaction is the state of a session's SQL transaction. kv and catalog are nil until a statement needs them.
type transaction struct {
	state   transactionState
	kv      *txn.Txn
	catalog *catalog.Transaction

	isolation            string // the level as the client named it
	readOnly, deferrable bool
	asOf                 hlc.Timestamp // the timestamp of AS OF SYSTEM TIME, if any
	imported             hlc.Timestamp // the snapshot of SET TRANSACTION SNAPSHOT, if any
	pipeline             pipeline
	savepoints           []savepoint
	// settingsBefore holds the settings that a rollback restores.
	beforeCurrent, beforeLasting *settings
	// statements counts the statements that have run in the transaction.
	statements int
	// consumedInput is set once the transaction has read COPY data from the client, which makes a retry impossible.
	consumed bool
	// retried is set if the transaction or one of its statements has been retried.
	retried bool
	// ranDDL is set if the transaction has run a schema change.
	defining bool
	// audited counts the statements in the audit log that succeeded and have not been undone.
	audited int
	// multiStatement is set in the implicit transaction of a query string with more than one statement, which counts as
	// a transaction block.
	several bool
	// pipelined is set once an Execute message has run in an implicit transaction. moreFollows is set while an Execute
	// runs that is not known to be the last before the Sync.
	pipelined, followed bool
	// failedAt is the serial number of the last portal that was created before the block failed.
	failedAt int64
	number   uint64
	// undoErr is set if a failed block could not return to its last savepoint. ROLLBACK TO then reports it.
	lost error
	// changed holds the row modification counts by table, for auto-analyze.
	changed []catalog.Changes
	// deferred holds the pending checks of deferred constraints.
	deferred exec.Deferred
	// statement is what an error returns to, if marked: see markStatement.
	statement savepoint
	marked    bool
	// lockedTables: LOCK TABLES began it.
	lockedTables bool
}

// savepoint is the state that ROLLBACK TO restores. Of two savepoints with the same name, the later one hides the
// earlier.
type savepoint struct {
	bytes            int64 // the memory charged for the savepoint
	name             string
	kv               txn.Savepoint
	locks            txn.LockMark
	catalog          catalog.Savepoint
	tableLocks       catalog.LockMark
	current, lasting *settings
	readOnly         bool
	portals          int64 // the serial number of the last portal created before it
	advisory         int64 // the serial number of the last advisory lock acquired before it
	constraints      exec.DeferredSavepoint
	audited          int
}

// initTransaction sets the modes of the next transaction from the session's defaults, and clears the state of the
// previous one.
func (t *transaction) prepare(s *Session) {
	v := s.current
	t.isolation, t.readOnly, t.deferrable = v.isolation, v.readOnly, v.deferrable
	if m := s.variables.next; m != nil {
		if t.isolation = cmp.Or(m.Isolation, t.isolation); m.ReadOnly != nil {
			t.readOnly = *m.ReadOnly
		}
	}
	t.beforeCurrent, t.beforeLasting = s.current, s.lasting
	t.statements, t.consumed, t.defining, t.several, t.number = 0, false, false, false, 0
	t.asOf, t.pipeline, t.pipelined, t.followed = hlc.Timestamp{}, pipeline{}, false, false
	t.changed, t.retried, t.imported = t.changed[:0], false, hlc.Timestamp{}
}

// autoCommits reports whether the running statement is the only one of an implicit transaction.
func (t *transaction) autoCommits() bool {
	return t.state == implicit && !t.several && !t.pipelined && !t.followed
}

// ensureTxn begins the KV transaction and its view of the catalog, unless they exist. Outside a block it starts an
// implicit transaction.
func (s *Session) open() {
	if s.tx.kv != nil {
		return
	}
	if s.tx.state == idle {
		s.tx.prepare(s)
		s.tx.state = implicit
	}
	o := txn.Options{Name: "sql", Isolation: levelOf(s.tx.isolation), AsOf: s.tx.asOf, Snapshot: s.tx.imported}
	o.ReadOnly = s.tx.readOnly && s.temporary.schema == "" // READ ONLY does not apply to temporary relations.
	if s.tx.deferrable && s.tx.readOnly && o.Isolation == kvpb.Serializable && o.AsOf.IsEmpty() {
		o.AsOf = s.settleDeferrable(s.server.config.Clock.Now())
	}
	s.tx.kv = s.server.config.DB.Begin(o)
	s.tx.catalog = s.server.config.Catalog.Begin(s.tx.kv, s.names())
	s.showTransaction(s.tx.kv)
	s.introduce()
}

// publishLocks makes the transaction's table locks visible in pg_locks. It also associates the transaction with the
// session's advisory locks, so that deadlock detection treats them as one holder.
func (s *Session) introduce() {
	s.openCatalog.Store(s.tx.catalog)
	if s.advisory.claims != nil {
		s.advisory.claims.Accompany(s.tx.kv)
	}
}

// commit commits the transaction. After an error the transaction is still open, and the caller must retry it or roll it
// back.
func (s *Session) commit(ctx context.Context) error {
	if err := s.holdCursors(ctx); err != nil {
		return err
	}
	ended := func(p *portal) bool { return !p.held && !p.holdable() }
	if s.tx.kv != nil {
		if err := s.checkDeferred(ctx, true); err != nil {
			return err
		}
		if err := s.commitTemporary(ctx); err != nil {
			return err
		}
		// These portals are stopped but not closed, because a retry runs them again if the commit fails.
		for _, p := range s.portals {
			if ended(p) {
				_ = s.stopPortal(p)
			}
		}
		if err := s.tx.catalog.BeforeCommit(ctx); err != nil {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		// The commit may wait for locks, so it must be interruptible. Commit then determines whether it took effect.
		s.tx.kv.SetLockTimeout(s.current.lockTimeout)
		if err := s.tx.kv.Commit(ctx); err != nil {
			if isAmbiguous(err) {
				s.auditEnd("unknown")
			}
			return err
		}
		s.auditEnd("committed")
		s.tx.catalog.Committed(ctx)
		if len(s.tx.changed) > 0 {
			s.server.tallies.add(s.tx.changed)
		}
	}
	s.closePortals(ended)
	for _, p := range s.portals {
		p.held = true
	}
	s.current = s.lasting
	s.settle()
	return nil
}

// rollback rolls back the transaction, closes its portals and restores the settings.
func (s *Session) rollback() {
	s.closePortals(func(p *portal) bool { return !p.held })
	s.release()
	if s.tx.state != idle {
		s.current, s.lasting = s.tx.beforeCurrent, s.tx.beforeLasting
	}
	s.settle()
}

// rollbackKV rolls back the KV transaction and releases its locks, without changing the SQL transaction state.
func (s *Session) release() {
	s.auditEnd("rolled back")
	if s.tx.kv == nil {
		return
	}
	ctx := context.Background()
	// The KV transaction is rolled back first, because it may hold locks on keys that the catalog must clean up.
	if err := s.tx.kv.Rollback(ctx); err != nil {
		s.server.config.Logger.Debug("rollback failed", "error", err)
	}
	s.tx.catalog.RolledBack(ctx)
	s.tx.kv, s.tx.catalog = nil, nil
	s.showTransaction(nil)
	s.releaseAdvisory(0, false)
}

// finishTransaction returns the session to the idle state after a commit or a rollback.
func (s *Session) settle() {
	s.tx.deferred.Forget()
	if s.tx.kv != nil {
		s.showTransaction(nil)
	}
	if s.tx.statements > 0 || s.tx.state == inBlock {
		s.variables.next = nil
	}
	s.tx.state, s.tx.kv, s.tx.catalog, s.tx.marked, s.tx.lockedTables = idle, nil, nil, false, false
	s.truncateSavepoints(0)
	s.tx.statements, s.tx.lost = 0, nil
	s.releaseAdvisory(0, false)
	s.applySettings()
}

const (
	maxRetries   = 1000
	maxRetryTime = 10 * time.Second
	maxBackoff   = 50 * time.Millisecond
)

// withTransactionRetry calls fn, and restarts the transaction and calls fn again after a retryable error. It retries
// only if fn has done all of the transaction's work so far and none of its output has been sent.
func (s *Session) retrying(ctx context.Context, fn func() error) error {
	alone := s.tx.statements == 0 && s.tx.state != failedBlock && len(s.tx.savepoints) == 0 &&
		!(s.tx.state == implicit && s.tx.pipelined)
	state := s.tx.state
	mark, advisory, constraints := s.client.Mark(), s.advisory.serial, s.tx.deferred.Savepoint()
	var began time.Time
	for attempt := 0; ; attempt++ {
		err := fn()
		if err == nil || !alone || !txn.IsRetryable(err) || isAmbiguous(err) || s.tx.consumed || ctx.Err() != nil ||
			s.deadlocked(err) {
			return err
		}
		if attempt == 0 {
			began = time.Now()
		}
		if attempt == maxRetries || time.Since(began) > maxRetryTime || !s.client.Rewind(mark) {
			return err
		}
		if err := pause(ctx, attempt); err != nil {
			return err
		}
		s.releaseAdvisory(advisory, true)
		s.restart(state)
		s.tx.deferred.RollbackTo(constraints)
	}
}

// deadlockPersists reports whether err is a deadlock that a retry could run into again, because the session holds
// advisory locks that outlast the transaction.
func (s *Session) deadlocked(err error) bool {
	return txn.IsDeadlock(err) && len(s.advisory.taken) > 0
}

// backoff sleeps before a retry, with exponential backoff and random jitter. The first retry is immediate.
func pause(ctx context.Context, attempt int) error {
	if attempt == 0 {
		return nil
	}
	limit := min(time.Millisecond<<min(attempt, 10), maxBackoff)
	timer := time.NewTimer(rand.N(limit))
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// restartTransaction returns the transaction to its state before the first statement, for a retry.
func (s *Session) restart(state transactionState) {
	s.auditEnd("rolled back for a retry")
	for _, p := range s.portals {
		switch {
		case p.held || !p.started:
		case p.cursor != nil && p.cursor.declared:
			s.closePortal(p)
		default:
			s.resetPortal(p)
		}
	}
	s.tx.state, s.tx.retried = state, true
	s.truncateSavepoints(0)
	s.tx.statements, s.tx.changed = 0, s.tx.changed[:0]
	s.tx.deferred.Forget()
	if s.tx.kv == nil {
		return
	}
	if s.tx.state == idle || s.tx.state == implicit {
		s.tx.state = implicit
		s.current, s.lasting = s.tx.beforeCurrent, s.tx.beforeLasting
		s.applySettings()
	}
	if s.tx.defining {
		s.tx.defining = false
		s.release()
		s.open()
		return
	}
	s.tx.catalog.RolledBack(context.Background())
	s.tx.kv.Restart()
	s.tx.catalog = s.server.config.Catalog.Begin(s.tx.kv, s.names())
	s.introduce()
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
		return "RELEASE", s.runRelease(t.Name)
	case parser.RollbackTo:
		return "ROLLBACK", s.runRollbackTo(ctx, t.Name)
	default:
		return "", pgerror.Unsupported("two-phase commit (PREPARE TRANSACTION)")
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
		s.tx.isolation = m.Isolation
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
		if !s.current.mysql {
			s.notice("WARNING", pgerror.New(pgerror.NoActiveSQLTransaction, "there is no transaction in progress"))
		}
	}
	isolation, readOnly, deferrable := s.tx.isolation, s.tx.readOnly, s.tx.deferrable
	switch {
	case tag == "ROLLBACK":
		s.rollback()
	case state == failedBlock:
		tag = "ROLLBACK"
		s.rollback()
	default:
		if err := s.commit(ctx); err != nil {
			// A COMMIT that fails ends the block.
			e := s.failure(ctx, err)
			if state == inBlock {
				s.rollback()
				return "", e
			}
			return "", err
		}
	}
	if t.Chain {
		s.types.TransactionTime = s.types.StatementTime
		s.tx.prepare(s)
		s.tx.isolation, s.tx.readOnly, s.tx.deferrable = isolation, readOnly, deferrable
		s.tx.state = inBlock
	}
	return tag, nil
}

// requireBlock returns error 25P01 outside a transaction block.
func (s *Session) requireBlock(what string) error {
	if s.tx.state != inBlock && s.tx.state != failedBlock && !s.tx.several {
		return pgerror.Newf(pgerror.NoActiveSQLTransaction, "%s can only be used in transaction blocks", what)
	}
	return nil
}

// forbidBlock returns error 25001 for a statement that cannot share its transaction with others, unless it is alone.
// The statement then commits as soon as it ends, even if no Sync follows it.
func (s *Session) forbidBlock(what string) error {
	switch {
	case s.tx.state == inBlock || s.tx.several:
		return pgerror.Newf(pgerror.ActiveSQLTransaction, "%s cannot run inside a transaction block", what)
	case s.tx.pipelined:
		return pgerror.Newf(pgerror.ActiveSQLTransaction, "%s cannot be executed within a pipeline", what)
	}
	s.tx.followed = false
	return nil
}

func (s *Session) runSavepoint(name string) error {
	if s.tx.state != inBlock {
		return pgerror.New(pgerror.NoActiveSQLTransaction, "SAVEPOINT can only be used in transaction blocks")
	}
	p := s.savepoint(name)
	if err := s.chargeSavepoint(&p); err != nil {
		return err
	}
	s.tx.savepoints = append(s.tx.savepoints, p)
	return nil
}

func (s *Session) savepoint(name string) savepoint {
	s.open()
	return savepoint{
		name: name, kv: s.tx.kv.Savepoint(), locks: s.tx.kv.MarkLocks(), catalog: s.tx.catalog.Savepoint(),
		current: s.current, lasting: s.lasting, portals: s.portalSerial, readOnly: s.tx.readOnly,
		tableLocks: s.tx.catalog.MarkLocks(), advisory: s.advisory.serial, constraints: s.tx.deferred.Savepoint(),
		audited: s.tx.audited,
	}
}

func (s *Session) findSavepoint(name string) (int, error) {
	for i := len(s.tx.savepoints) - 1; i >= 0; i-- {
		if s.tx.savepoints[i].name == name {
			return i, nil
		}
	}
	return 0, pgerror.Newf(pgerror.InvalidSavepoint, "savepoint \"%s\" does not exist", name)
}

func (s *Session) runRelease(name string) error {
	if s.tx.state != inBlock {
		return pgerror.New(pgerror.NoActiveSQLTransaction, "RELEASE SAVEPOINT can only be used in transaction blocks")
	}
	i, err := s.findSavepoint(name)
	if err != nil {
		return err
	}
	s.tx.readOnly = s.tx.savepoints[i].readOnly
	s.truncateSavepoints(i)
	return nil
}

func (s *Session) runRollbackTo(ctx context.Context, name string) error {
	if s.tx.state != inBlock && s.tx.state != failedBlock {
		return pgerror.New(pgerror.NoActiveSQLTransaction,
			"ROLLBACK TO SAVEPOINT can only be used in transaction blocks")
	}
	i, err := s.findSavepoint(name)
	if err != nil {
		return err
	}
	if s.tx.lost != nil {
		return s.tx.lost
	}
	if err := s.returnTo(ctx, s.tx.savepoints[i]); err != nil {
		return err
	}
	s.truncateSavepoints(i + 1)
	return nil
}

// abortSubtransaction undoes what a block has done since its last savepoint, because a statement has failed. As in
// PostgreSQL, other sessions then need not wait for the client's ROLLBACK TO. It returns false if the transaction has
// no savepoint or cannot return to it.
func (s *Session) abortSubtransaction() bool {
	if len(s.tx.savepoints) == 0 {
		return false
	}
	last := s.tx.savepoints[len(s.tx.savepoints)-1]
	s.failPortals(last.portals)
	s.tx.lost = s.undoTo(context.Background(), last)
	return s.tx.lost == nil
}

// returnTo undoes the block's work since a savepoint, and closes the portals created since then.
func (s *Session) returnTo(ctx context.Context, to savepoint) error {
	s.closePortals(func(p *portal) bool { return !p.held && p.serial > to.portals })
	return s.undoTo(ctx, to)
}

// undoTo undoes the writes, locks and settings since a savepoint. No portal created after it may still be running.
func (s *Session) undoTo(ctx context.Context, to savepoint) error {
	if err := s.tx.kv.RollbackTo(ctx, to.kv); err != nil {
		return err
	}
	if s.tx.audited > to.audited {
		s.auditUndo(to.audited)
	}
	s.tx.kv.ReleaseLocks(ctx, to.locks)
	s.releaseAdvisory(to.advisory, false)
	s.tx.catalog.RollbackTo(to.catalog)
	s.tx.deferred.RollbackTo(to.constraints)
	if err := s.tx.catalog.ReleaseLocks(ctx, to.tableLocks); err != nil {
		return err
	}
	s.current, s.lasting, s.tx.readOnly = to.current, to.lasting, to.readOnly
	s.applySettings()
	s.tx.state = inBlock
	return nil
}

// checkWritable returns error 25006 in a READ ONLY transaction. what names the statement.
func (s *Session) checkWritable(what string) error {
	if s.tx.readOnly {
		return pgerror.Newf(pgerror.ReadOnlySQLTransaction, "cannot execute %s in a read-only transaction", what)
	}
	return nil
}

// checkWritableIn is checkWritable for a write to a relation in a schema. Temporary relations may be written, except by
// a transaction that reads at a fixed timestamp.
func (s *Session) checkWritableIn(ctx context.Context, schema catalog.ID, what string) error {
	if s.tx.readOnly && !s.tx.kv.Options().ReadOnly {
		if d, err := s.tx.catalog.SchemaByID(ctx, schema); err != nil || d != nil && d.IsTemporary() {
			return err
		}
	}
	return s.checkWritable(what)
}

// checkPlanWritable is checkWritableIn for each table that a plan changes or locks.
func (s *Session) checkPlanWritable(ctx context.Context, plan *plan.Plan, what string) error {
	for _, t := range plan.Written {
		if err := s.checkWritableIn(ctx, t.Schema, what); err != nil {
			return err
		}
	}
	return nil
}

func lower(s string) string { return strings.ToLower(s) }
