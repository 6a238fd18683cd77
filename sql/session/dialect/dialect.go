// Package dialect is the boundary between a session and another dialect of SQL, such as MySQL's. The other packages
// implement PostgreSQL's behavior. They depart from it only by testing a field of Rules, by calling a method of Hooks,
// or by parsing in another Syntax.
package dialect

import (
	"context"

	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// Rules lists the ways in which the session's current dialect changes its transactions and settings. The zero
// value gives PostgreSQL's behavior.
type Rules struct {
	// SeparateStatements runs each statement of a query string in an implicit transaction of its own.
	SeparateStatements bool
	// StatementHooks is set if BeforeStatement and AfterStatement must be called. BeforeStatement may commit.
	StatementHooks bool
	// BlockSurvivesErrors lets a transaction block continue after a failed statement.
	BlockSurvivesErrors bool
	// NumberedErrors is set if errors must pass through RecordError.
	NumberedErrors bool
	// QuietEnd omits the warning for COMMIT or ROLLBACK outside a transaction block.
	QuietEnd bool
	// FlexibleSnapshots keeps a transaction that names its isolation level from getting a stable snapshot.
	FlexibleSnapshots bool
	// SkipsForeignKeys turns off the checks of foreign keys.
	SkipsForeignKeys bool
}

// Hooks is the part of a session that belongs to another dialect than PostgreSQL's.
//
// A session has the same hooks whatever the setting "dialect" is, because the dialect's variables survive a change of
// that setting, and because a statement can use a table, view or function that was created in another dialect.
type Hooks interface {
	// Rules returns the rules that are in effect.
	Rules() Rules
	// Syntax returns the syntax in which the session now parses statements.
	Syntax() Syntax
	// ParseSmall parses a query string that is too short to need memory accounting.
	ParseSmall(text string, s Syntax) ([]parser.Statement, error)
	// Variable and List implement the fields of bind.Context with these names.
	Variable(*parser.Variable) (types.Datum, *types.T, error)
	List(context.Context, *parser.Listing) ([]types.Field, [][]types.Datum, error)

	// BeforeStatement is called before the first attempt of a client's statement, and MarkStatement before each.
	BeforeStatement(context.Context, *parser.Statement) error
	MarkStatement(*parser.Statement)
	// ConfigureExecutor completes the environment of each plan that is about to run.
	ConfigureExecutor(*exec.Env)
	// SetStrict sets whether the running statement treats warnings as errors.
	SetStrict(bool)
	// BeforeRun and AfterRun enclose each attempt to run the plan of a client's statement.
	BeforeRun(*plan.Plan)
	AfterRun(ctx context.Context, affected int64, returnsRows bool) error
	// AfterStatement is called when a client's statement has succeeded.
	AfterStatement(*parser.Statement)
	// RunStatement runs a statement that PostgreSQL does not have, and returns its command tag.
	RunStatement(context.Context, parser.Node, QueryFunc) (tag string, _ error)

	// UndoStatement rolls back a failed statement, and reports whether its transaction block can continue.
	UndoStatement(*pgerror.Error) bool
	// RecordError notes the error of a statement, and returns it in the form that the client sees.
	RecordError(*pgerror.Error) *pgerror.Error

	// Mark returns the state that Rewind restores for a retry.
	Mark() Mark
	Rewind(Mark)
	// DefersModes reports whether SET TRANSACTION would now apply to the next transaction.
	DefersModes() bool
	// AfterTransaction is called when a transaction has committed or rolled back.
	AfterTransaction()
	// Discard resets the dialect's state, for DISCARD ALL.
	Discard()
}

// QueryFunc runs a query with the hints and the parameters of the statement that contains it.
type QueryFunc func(parser.Query) ([]plan.ResultColumn, [][]types.Datum, error)

// Mark is the state of a dialect that a retry restores.
type Mark struct{ LastID, RowCount int64 }

// PostgresOnly is the Hooks of a build without another dialect.
type PostgresOnly struct{}

func (PostgresOnly) Rules() Rules { return Rules{} }

func (PostgresOnly) Syntax() Syntax { return Syntax{} }

func (PostgresOnly) ParseSmall(text string, _ Syntax) ([]parser.Statement, error) {
	return postgres.Parse(text)
}

func (PostgresOnly) Variable(*parser.Variable) (types.Datum, *types.T, error) {
	return types.DNull, nil, errNoDialect()
}

func (PostgresOnly) List(context.Context, *parser.Listing) ([]types.Field, [][]types.Datum, error) {
	return nil, nil, errNoDialect()
}

func (PostgresOnly) RunStatement(context.Context, parser.Node, QueryFunc) (string, error) {
	return "", errNoDialect()
}

func (PostgresOnly) BeforeStatement(context.Context, *parser.Statement) error { return nil }

func (PostgresOnly) MarkStatement(*parser.Statement) {}

func (PostgresOnly) ConfigureExecutor(*exec.Env) {}

func (PostgresOnly) SetStrict(bool) {}

func (PostgresOnly) BeforeRun(*plan.Plan) {}

func (PostgresOnly) AfterRun(context.Context, int64, bool) error { return nil }

func (PostgresOnly) AfterStatement(*parser.Statement) {}

func (PostgresOnly) UndoStatement(*pgerror.Error) bool { return false }

func (PostgresOnly) RecordError(e *pgerror.Error) *pgerror.Error { return e }

func (PostgresOnly) Mark() Mark { return Mark{} }

func (PostgresOnly) Rewind(Mark) {}

func (PostgresOnly) DefersModes() bool { return false }

func (PostgresOnly) AfterTransaction() {}

func (PostgresOnly) Discard() {}

func errNoDialect() error {
	return pgerror.Unsupported("a dialect other than PostgreSQL's in this build")
}
