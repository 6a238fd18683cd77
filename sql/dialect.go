package sql

import (
	"context"

	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file is the boundary between the session and MySQL mode. The rest of the package implements PostgreSQL's
// behavior, and departs from it only by testing a field of dialectRules or by calling a method of dialectHooks. The
// files mysql*.go implement both.

// dialectRules lists the ways in which the session's current dialect changes its transactions and settings. The zero
// value gives PostgreSQL's behavior.
type dialectRules struct {
	// separateStatements runs each statement of a query string in an implicit transaction of its own.
	separateStatements bool
	// statementHooks is set if beforeStatement and afterStatement must be called. beforeStatement may commit.
	statementHooks bool
	// blockSurvivesErrors lets a transaction block continue after a failed statement.
	blockSurvivesErrors bool
	// numberedErrors is set if errors must pass through dialectHooks.recordError, which adds MySQL's error numbers.
	numberedErrors bool
	// quietEnd omits the warning for COMMIT or ROLLBACK outside a transaction block.
	quietEnd bool
	// flexibleSnapshots keeps a transaction that names its isolation level from getting a stable snapshot.
	flexibleSnapshots bool
}

// dialectHooks lists the points at which MySQL mode takes part in running a statement. mysqlSession implements and
// documents the methods.
//
// A session has the same hooks in both dialects, because MySQL's variables survive SET dialect, and because a statement
// in either dialect can use a table, view or function that was created in the other.
type dialectHooks interface {
	rules() dialectRules

	// Parsing and binding.
	syntax() syntax
	parseSmall(text string, s syntax) ([]parser.Statement, error)
	variable(*parser.Variable) (types.Datum, *types.T, error)
	list(context.Context, *parser.Listing) ([]types.Field, [][]types.Datum, error)

	// The steps of running a statement, in the order in which they are called.
	beforeStatement(context.Context, *prepared) error
	markStatement(*prepared)
	configureExecutor(*exec.Env)
	skipsForeignKeyChecks() bool
	setStrict(bool)
	beforeRun(*plan.Plan)
	afterRun(context.Context, *portal) error
	afterStatement(*prepared)

	// The handling of a failed statement.
	undoStatement(*pgerror.Error) bool
	recordError(*pgerror.Error) *pgerror.Error

	// Transactions, retries and DISCARD ALL.
	mark() dialectMark
	rewind(dialectMark)
	deferModes(*parser.TransactionModes) bool
	applyNextModes(*transaction)
	afterTransaction(*transaction)
	discard()

	// Statements that PostgreSQL does not have.
	runSetVariables(context.Context, *parser.SetVariables, *prepared, []types.Datum) error
	runUse(context.Context, *parser.Use) error
	runLockTables(context.Context, *parser.LockTables) (string, error)
}

// dialectMark is the state of MySQL mode that a retry restores.
type dialectMark struct{ lastID, rowCount int64 }

// dialectFunctions is the interface through which MySQL's built-in functions reach the session.
type dialectFunctions = mysqltypes.Session

var _ dialectFunctions = (*sessionFunctions)(nil)

// newDialect returns the hooks of a new session and the part of it that built-in functions see.
func newDialect(s *Session) (dialectHooks, dialectFunctions) {
	m := &mysqlSession{session: s}
	m.notInserted, s.types.Warn = m.inserts.notInserted, m.diagnostics.warn
	return m, m
}
