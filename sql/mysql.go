package sql

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/mysql/mysqlparser"
	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

// mysqlSession holds the state that only MySQL mode needs, and implements dialectHooks. The hooks drive the
// session's transaction, so this part refers back to the session.
//
// The dialect determines two things. First, it selects the parser; a prepared statement keeps the dialect in which it
// was parsed. Second, the session's current dialect determines where transactions begin and end. In MySQL mode:
//
//   - Each statement outside a transaction block commits by itself, unless autocommit is off.
//   - DDL, BEGIN and LOCK TABLES commit the open block.
//   - A failed statement is rolled back, but its block continues.
type mysqlSession struct {
	session     *Session
	parser      mysqlparser.Parser
	variables   variables
	diagnostics diagnostics
	inserts     inserts
	// notInserted caches the method value inserts.notInserted, which would otherwise be allocated for every statement.
	notInserted func(int64)

	// savepoint is the state to which the transaction returns if the running statement fails. It is valid if marked is
	// set.
	savepoint sessionMark
	marked    bool
	// lockedTables is set if LOCK TABLES began the transaction.
	lockedTables bool
}

// active reports whether the session is in MySQL mode.
func (m *mysqlSession) active() bool { return m.session.settings.current.MySQL }

// rules returns the rules of the session's current dialect.
func (m *mysqlSession) rules() dialectRules {
	if !m.active() {
		return dialectRules{}
	}
	return dialectRules{
		separateStatements: true, statementHooks: true, blockSurvivesErrors: true, numberedErrors: true, quietEnd: true,
		flexibleSnapshots: true,
	}
}

// configureExecutor passes foreign_key_checks to the executor, and lets it report unused AUTO_INCREMENT values.
func (m *mysqlSession) configureExecutor(e *exec.Env) {
	e.SkipForeignKeyChecks, e.NotInserted = m.skipsForeignKeyChecks(), m.notInserted
	e.CheckUnresolvedKeys = m.active() && !e.SkipForeignKeyChecks
}

// discard resets the variables and LAST_INSERT_ID(), for DISCARD ALL.
func (m *mysqlSession) discard() {
	m.session.account.Release(&m.variables.bytes)
	m.variables, m.inserts = variables{}, inserts{}
}

// mark returns the values of LAST_INSERT_ID() and ROW_COUNT(), which rewind restores for a retry.
func (m *mysqlSession) mark() dialectMark { return dialectMark{m.inserts.lastID, m.inserts.rowCount} }

func (m *mysqlSession) rewind(to dialectMark) {
	m.inserts.lastID, m.inserts.rowCount = to.lastID, to.rowCount
}

// setStrict sets whether the running statement treats warnings as errors.
func (m *mysqlSession) setStrict(strict bool) { m.diagnostics.strict.Store(strict) }

// deferModes handles SET TRANSACTION outside a transaction block, which in MySQL mode applies to the next transaction.
// It returns false in all other cases.
func (m *mysqlSession) deferModes(modes *parser.TransactionModes) bool {
	if !m.active() || m.session.tx.state == inBlock {
		return false
	}
	m.variables.next = modes
	return true
}

// applyNextModes applies the modes that deferModes has saved to a new transaction.
func (m *mysqlSession) applyNextModes(tx *transaction) {
	if next := m.variables.next; next != nil {
		if tx.isolation = cmp.Or(next.Isolation, tx.isolation); next.ReadOnly != nil {
			tx.readOnly = *next.ReadOnly
		}
	}
}

// afterTransaction is called when a transaction has committed or rolled back, before its state is cleared. It discards
// the modes that SET TRANSACTION saved for the next transaction, unless this transaction was implicit and ran no
// queries. Otherwise the transaction of the SET TRANSACTION itself would discard them.
func (m *mysqlSession) afterTransaction(tx *transaction) {
	if tx.statements > 0 || tx.state == inBlock {
		m.variables.next = nil
	}
	m.marked, m.lockedTables = false, false
}

// recordError puts a statement's error into the diagnostics area, and returns it with MySQL's error number.
func (m *mysqlSession) recordError(e *pgerror.Error) *pgerror.Error {
	m.diagnostics.clear()
	m.diagnostics.add(condition{level: "Error", Error: e})
	m.inserts.rowCount = -1
	return mysqltypes.Numbered(e)
}

// beforeStatement applies MySQL's implicit commits and autocommit setting. It is called before the first attempt of
// each statement in MySQL mode.
func (m *mysqlSession) beforeStatement(ctx context.Context, p *prepared) error {
	s := m.session
	if !p.statement.Diagnostic {
		m.diagnostics.clear()
	}
	for _, message := range p.statement.Notices {
		m.note(pgerror.New(pgerror.SuccessfulCompletion, message))
	}
	commits, begins := false, p.planned()
	switch n := p.statement.AST.(type) {
	case *parser.DDLBatch:
		commits = !n.Temporary
	case *parser.Transaction:
		commits, begins = n.Kind == parser.Begin && s.tx.state == inBlock, n.Kind == parser.Savepoint
	case *parser.LockTables:
		commits = len(n.Locks) > 0 || m.lockedTables
	case *parser.Execute, *parser.Copy:
		begins = true
	}
	switch {
	case s.tx.state == failedBlock:
	case commits && (s.tx.state == inBlock || s.tx.statements > 0):
		return m.commitImplicitly(ctx)
	case begins && m.variables.manualCommit && s.tx.state != inBlock:
		if s.tx.state == idle {
			s.initTransaction()
		}
		s.tx.state = inBlock
	}
	return nil
}

// commitImplicitly commits the transaction and begins an implicit one for the current statement.
func (m *mysqlSession) commitImplicitly(ctx context.Context) error {
	s := m.session
	if _, err := s.runEnd(ctx, &parser.Transaction{Kind: parser.Commit}); err != nil {
		return err
	}
	s.types.TransactionTime = s.types.StatementTime
	s.initTransaction()
	s.tx.state = implicit
	return nil
}

// markStatement creates the implicit savepoint to which a block returns if the next statement fails. It does nothing
// outside MySQL mode.
func (m *mysqlSession) markStatement(p *prepared) {
	if !m.active() || m.session.tx.state != inBlock {
		return
	}
	switch p.statement.AST.(type) {
	case *parser.Transaction, *parser.Set, *parser.Show, *parser.SetVariables, *parser.Use:
	default:
		m.session.mark(&m.savepoint, 0)
		m.marked = true
	}
}

// afterStatement is called after each successful statement in MySQL mode.
func (m *mysqlSession) afterStatement(p *prepared) {
	m.marked = false
	if _, executes := p.statement.AST.(*parser.Execute); !executes && !p.planned() {
		m.inserts.rowCount = 0
	}
	m.sendWarnings()
}

// undoStatement rolls back a failed statement, and reports whether its transaction block can continue. That is only
// possible in MySQL mode.
func (m *mysqlSession) undoStatement(e *pgerror.Error) bool {
	s := m.session
	marked := m.marked
	m.marked = false
	if !m.active() || s.tx.state != inBlock || slices.Contains([]string{"08", "40", "58", "XX"}, e.Code[:2]) {
		return false
	}
	if !marked {
		return true
	}
	if p := s.portals.byName[""]; p != nil {
		s.portals.close(p)
	}
	s.portals.closeIf(func(p *portal) bool {
		return p.started && !p.done && p.cursor == nil && p.prepared.text == s.frame.query
	})
	return s.rewind(context.Background(), &m.savepoint, rolledBack) == nil
}

// runLockTables runs LOCK TABLES and UNLOCK TABLES. beforeStatement has already committed the previous transaction.
func (m *mysqlSession) runLockTables(ctx context.Context, n *parser.LockTables) (string, error) {
	s := m.session
	if len(n.Locks) == 0 {
		return "UNLOCK TABLES", nil
	}
	s.tx.state, m.lockedTables = inBlock, true
	for _, lock := range n.Locks {
		if err := s.runLock(ctx, lock); err != nil {
			s.tx.state = implicit
			return "", err
		}
	}
	return "LOCK TABLES", nil
}

// runUse runs USE, which selects a schema. If no schema has the name but the connection's database does, it restores
// the session's initial search path.
func (m *mysqlSession) runUse(ctx context.Context, n *parser.Use) error {
	s := m.session
	if err := s.openSchema(ctx); err != nil {
		return err
	}
	g := settings.Builtin("search_path")
	switch schema, err := s.tx.catalog.SchemaNamed(ctx, n.Schema); {
	case err != nil:
		return err
	case schema != nil:
		m.putPermanently(g, types.QuoteIdentifier(n.Schema))
	case n.Schema == s.request.Database:
		m.putPermanently(g, s.settings.initial.Get(g))
	default:
		return pgerror.Newf(pgerror.InvalidSchemaName, "Unknown database '%s'", n.Schema).
			WithHint("In MySQL mode, a database is a schema of the connected database. Create it with CREATE DATABASE.")
	}
	return nil
}
