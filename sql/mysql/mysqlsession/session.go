// Package mysqlsession is the part of a session that implements MySQL's transactions, variables and warnings.
package mysqlsession

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/host"
	"github.com/cairndb/cairn/sql/mysql/mysqlparser"
	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/session/control"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

// session holds the state that only MySQL mode needs, and implements dialect.Hooks.
//
// The dialect determines two things. First, it selects the parser; a prepared statement keeps the dialect in which it
// was parsed. Second, the session's current dialect determines where transactions begin and end. In MySQL mode:
//
//   - Each statement outside a transaction block commits by itself, unless autocommit is off.
//   - DDL, BEGIN and LOCK TABLES commit the open block.
//   - A failed statement is rolled back, but its block continues.
type session struct {
	host.DialectParts

	// language is the last result of Syntax, which would otherwise allocate.
	language    dialect.Language
	parser      mysqlparser.Parser
	variables   variables
	diagnostics diagnostics
	inserts     inserts
	// notInserted caches the method value inserts.notInserted, which would otherwise be allocated for every statement.
	notInserted func(int64)

	// savepoint is the state to which the transaction returns if the running statement fails. It is valid if marked is
	// set.
	savepoint control.Mark
	marked    bool
	// lockedTables is set if LOCK TABLES began the transaction.
	lockedTables bool
}

var _ mysqltypes.Session = (*session)(nil)

// Open returns the dialect's part of a new session.
func Open(parts host.DialectParts) dialect.Hooks {
	m := &session{DialectParts: parts}
	m.notInserted, parts.Types.Warn = m.inserts.notInserted, m.diagnostics.warn
	return m
}

// active reports whether the session is in MySQL mode.
func (m *session) active() bool { return m.Settings.Current.MySQL }

// Rules returns the rules of the session's current dialect.
func (m *session) Rules() dialect.Rules {
	if !m.active() {
		return dialect.Rules{}
	}
	return dialect.Rules{
		SeparateStatements: true, StatementHooks: true, BlockSurvivesErrors: true, NumberedErrors: true, QuietEnd: true,
		FlexibleSnapshots: true, SkipsForeignKeys: m.variables.skipKeyChecks,
	}
}

// ConfigureExecutor passes foreign_key_checks to the executor, and lets it report unused AUTO_INCREMENT values.
func (m *session) ConfigureExecutor(e *exec.Env) {
	e.SkipForeignKeyChecks, e.NotInserted = m.Rules().SkipsForeignKeys, m.notInserted
	e.CheckUnresolvedKeys = m.active() && !e.SkipForeignKeyChecks
}

// Discard resets the variables and LAST_INSERT_ID(), for DISCARD ALL.
func (m *session) Discard() {
	m.Account.Release(&m.variables.bytes)
	m.variables, m.inserts, m.Tx.NextModes = variables{}, inserts{}, nil
}

// Mark returns the values of LAST_INSERT_ID() and ROW_COUNT(), which Rewind restores for a retry.
func (m *session) Mark() dialect.Mark {
	return dialect.Mark{LastID: m.inserts.lastID, RowCount: m.inserts.rowCount}
}

func (m *session) Rewind(to dialect.Mark) {
	m.inserts.lastID, m.inserts.rowCount = to.LastID, to.RowCount
}

// SetStrict sets whether the running statement treats warnings as errors.
func (m *session) SetStrict(strict bool) { m.diagnostics.strict.Store(strict) }

// DefersModes reports whether the session is in MySQL mode and outside a transaction block.
func (m *session) DefersModes() bool { return m.active() && m.Tx.State != transaction.InBlock }

// AfterTransaction forgets the savepoint and the locks of a transaction that has ended.
func (m *session) AfterTransaction() { m.marked, m.lockedTables = false, false }

// RunStatement runs SET of variables, USE, LOCK TABLES or UNLOCK TABLES.
func (m *session) RunStatement(ctx context.Context, n parser.Node, query dialect.QueryFunc) (string, error) {
	switch n := n.(type) {
	case *parser.SetVariables:
		return "SET", m.runSetVariables(ctx, n, query)
	case *parser.Use:
		return "USE", m.runUse(ctx, n)
	case *parser.LockTables:
		return m.runLockTables(ctx, n)
	}
	return "", pgerror.Newf(pgerror.Internal, "%T is not a statement of MySQL", n)
}

// RecordError puts a statement's error into the diagnostics area, and returns it with MySQL's error number.
func (m *session) RecordError(e *pgerror.Error) *pgerror.Error {
	m.diagnostics.clear()
	m.diagnostics.add(condition{level: "Error", Error: e})
	m.inserts.rowCount = -1
	return mysqltypes.Numbered(e)
}

// BeforeStatement applies MySQL's implicit commits and autocommit setting. It is called before the first attempt of
// each statement in MySQL mode.
func (m *session) BeforeStatement(ctx context.Context, p *parser.Statement) error {
	if !p.Diagnostic {
		m.diagnostics.clear()
	}
	for _, message := range p.Notices {
		m.note(pgerror.New(pgerror.SuccessfulCompletion, message))
	}
	commits, begins := false, bind.IsPlanned(p.AST)
	switch n := p.AST.(type) {
	case *parser.DDLBatch:
		commits = !n.Temporary
	case *parser.Transaction:
		commits, begins = n.Kind == parser.Begin && m.Tx.State == transaction.InBlock, n.Kind == parser.Savepoint
	case *parser.LockTables:
		commits = len(n.Locks) > 0 || m.lockedTables
	case *parser.Execute, *parser.Copy:
		begins = true
	}
	switch {
	case m.Tx.State == transaction.FailedBlock:
	case commits && (m.Tx.State == transaction.InBlock || m.Tx.Statements > 0):
		return m.commitImplicitly(ctx)
	case begins && m.variables.manualCommit && m.Tx.State != transaction.InBlock:
		if m.Tx.State == transaction.Idle {
			m.Tx.Init()
		}
		m.Tx.State = transaction.InBlock
	}
	return nil
}

// commitImplicitly commits the transaction and begins an implicit one for the current statement.
func (m *session) commitImplicitly(ctx context.Context) error {
	if _, err := m.Retrier.RunEnd(ctx, &parser.Transaction{Kind: parser.Commit}); err != nil {
		return err
	}
	m.Types.TransactionTime = m.Types.StatementTime
	m.Tx.Init()
	m.Tx.State = transaction.Implicit
	return nil
}

// MarkStatement creates the implicit savepoint to which a block returns if the next statement fails. It does nothing
// outside MySQL mode.
func (m *session) MarkStatement(p *parser.Statement) {
	if !m.active() || m.Tx.State != transaction.InBlock {
		return
	}
	switch p.AST.(type) {
	case *parser.Transaction, *parser.Set, *parser.Show, *parser.SetVariables, *parser.Use:
	default:
		m.Control.SetMark(&m.savepoint)
		m.marked = true
	}
}

// AfterStatement is called after each successful statement in MySQL mode.
func (m *session) AfterStatement(p *parser.Statement) {
	m.marked = false
	if _, executes := p.AST.(*parser.Execute); !executes && !bind.IsPlanned(p.AST) {
		m.inserts.rowCount = 0
	}
	m.sendWarnings()
}

// UndoStatement rolls back a failed statement, and reports whether its transaction block can continue. That is only
// possible in MySQL mode.
func (m *session) UndoStatement(e *pgerror.Error) bool {
	marked := m.marked
	m.marked = false
	endsTransaction := slices.Contains([]string{"08", "40", "58", "XX"}, e.Code[:2])
	if !m.active() || m.Tx.State != transaction.InBlock || endsTransaction {
		return false
	}
	if !marked {
		return true
	}
	m.Portals.CloseFailed(m.Statements.Query)
	return m.Control.UndoSince(context.Background(), &m.savepoint) == nil
}

// runLockTables runs LOCK TABLES and UNLOCK TABLES. BeforeStatement has already committed the previous transaction.
func (m *session) runLockTables(ctx context.Context, n *parser.LockTables) (string, error) {
	if len(n.Locks) == 0 {
		return "UNLOCK TABLES", nil
	}
	m.Tx.State, m.lockedTables = transaction.InBlock, true
	for _, lock := range n.Locks {
		if err := m.LockTable(ctx, lock); err != nil {
			m.Tx.State = transaction.Implicit
			return "", err
		}
	}
	return "LOCK TABLES", nil
}

// runUse runs USE, which selects a schema. If no schema has the name but the connection's database does, it restores
// the session's initial search path.
func (m *session) runUse(ctx context.Context, n *parser.Use) error {
	if err := m.Tx.OpenSchema(ctx); err != nil {
		return err
	}
	g := settings.Builtin("search_path")
	switch schema, err := m.Tx.Catalog.SchemaNamed(ctx, n.Schema); {
	case err != nil:
		return err
	case schema != nil:
		m.Control.PutPermanently(g, types.QuoteIdentifier(n.Schema))
	case n.Schema == m.Request.Database:
		m.Control.PutPermanently(g, m.Settings.Initial.Get(g))
	default:
		return pgerror.Newf(pgerror.InvalidSchemaName, "Unknown database '%s'", n.Schema).
			WithHint("In MySQL mode, a database is a schema of the connected database. Create it with CREATE DATABASE.")
	}
	return nil
}
