package plpgsql

import (
	"context"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Host is the session in which routines are compiled and run. Its methods are called on the session's goroutine.
type Host interface {
	// Types returns the context in which values are printed and compared.
	Types() *types.Context
	// Memory returns the account to which the values of variables are charged.
	Memory() *limit.Account
	// Setting returns the value of a built-in setting.
	Setting(name string) string
	// Notice sends a message to the client. It fails if the client does not accept it before the statement ends.
	Notice(severity string, e *pgerror.Error) error

	// Parse parses SQL text.
	Parse(ctx context.Context, text string) ([]parser.Statement, error)
	// ResolveType resolves the name of a type.
	ResolveType(ctx context.Context, name *parser.TypeName) (*types.T, error)
	// Collate returns a type with the named collation.
	Collate(ctx context.Context, t *types.T, names []string) (*types.T, error)
	// RowType returns the row type of a table, a view or a composite type, or error 42P01.
	RowType(ctx context.Context, names []string) (*types.T, error)

	// Prepare returns a handle for a statement, which is parsed and planned when it first runs.
	Prepare(Source) Statement
	// Convert converts a value by an assignment cast or, if there is none, through its text form. It checks domain
	// constraints.
	Convert(ctx context.Context, d types.Datum, from, to *types.T) (types.Datum, error)

	// Fetch moves a cursor, and passes its rows to emit unless f is a MOVE. CloseCursor closes a cursor. Both return
	// error 34000 if the cursor does not exist.
	Fetch(ctx context.Context, f *parser.Fetch, emit Emit) (Result, error)
	CloseCursor(name string) error

	// Subtransaction calls run. If that fails, it undoes what run has done to the database and returns the error as
	// caught. If the transaction cannot continue after the error, it returns it as fatal instead.
	Subtransaction(ctx context.Context, run func() error) (caught *pgerror.Error, fatal error)
	// EndTransaction commits or rolls back the transaction and begins another. It returns error 2D000 unless the
	// routine has been called by CALL or DO outside a transaction block.
	EndTransaction(ctx context.Context, commit, chain bool) error

	// Describe sets the function that describes the running routine in the CONTEXT of errors and notices.
	Describe(Activity)
	// Trace adds the lines of Backtrace to an error, unless that has been done.
	Trace(error) error
	// Backtrace returns one line for each routine and statement in progress, the innermost first.
	Backtrace() string
}

// Activity is work that is in progress.
type Activity interface {
	// Context returns a line for the CONTEXT of an error.
	Context() string
}

// Source is the text of an expression or a SQL statement in a routine.
type Source struct {
	Kind SourceKind
	// Text is the text that errors show. SQL is the text that is parsed, which is Offset characters longer at the
	// front. For example, the expression "a + 1" is parsed as "SELECT a + 1".
	Text, SQL string
	Offset    int32
}

// SourceKind says how a Source is used.
type SourceKind uint8

// The kinds of sources.
const (
	// Static is one SQL statement that is written in the routine.
	Static SourceKind = iota
	// Dynamic is the string of an EXECUTE. It can have several statements, and it runs once.
	Dynamic
	// Expression and Assignment are a SELECT that must return one column and at most one row.
	Expression
	Assignment
	// PartAssignment is like Assignment, but the select list begins with the element or field that is assigned to. See
	// bind.Substitution.Part.
	PartAssignment
)

// Statement is a prepared expression or SQL statement. Its methods can be called recursively.
type Statement interface {
	// Evaluate computes an expression into result, and returns its type. If want is not nil, the value is converted as
	// by Host.Convert.
	Evaluate(ctx context.Context, v bind.Variables, want *types.T, result *types.Datum) (*types.T, error)
	// Borrows reports whether the last Evaluate has certainly kept no reference to an array that it read from a
	// variable, not even in its result.
	Borrows() bool
	// Execute runs a statement and passes its rows to emit, which may be nil. If limit is not 0, it stops after that
	// many rows, although a statement that writes still does all of its work.
	Execute(ctx context.Context, v bind.Variables, limit int64, emit Emit) (Result, error)
	// Open opens a cursor for the statement. It returns error 42P11 if the statement returns no rows, and 42P03 if the
	// name is in use.
	Open(ctx context.Context, v bind.Variables, o CursorOptions) (Cursor, error)
	// Outputs returns the output parameters of the procedure that a CALL names.
	Outputs(ctx context.Context, v bind.Variables) ([]Output, error)
}

// Emit receives one row, which is valid during the call, and the record type that describes it.
type Emit func(rowType *types.T, row []types.Datum) error

// Result is the outcome of a SQL statement.
type Result struct {
	// RowType describes the rows of the statement. It is nil if the statement is not of a kind that returns rows.
	RowType *types.T
	// Count is the number of rows that the statement has returned or, if it writes, has affected.
	Count int64
	// Tag is the command tag without a count, such as "SELECT". Utility is set unless the statement is a query, INSERT,
	// UPDATE, DELETE or MERGE.
	Tag     string
	Utility bool
}

// Output is an output parameter of a procedure, with the expression that a CALL passes for it.
type Output struct {
	Name     string
	Number   int // the position among all parameters, counted from 1
	Argument parser.Expression
}

// CursorOptions are the properties of a new cursor.
type CursorOptions struct {
	// Name is the cursor's name, or "" for a generated one.
	Name             string
	Scroll, NoScroll bool
	// Loop is set for the cursor of a FOR loop. Only Cursor.Close closes it, and it survives COMMIT and ROLLBACK.
	Loop bool
	// Updatable is set if WHERE CURRENT OF may refer to the cursor.
	Updatable bool
}

// Cursor is an open cursor.
type Cursor interface {
	Name() string
	RowType() *types.T
	// Next returns the next row, or nil after the last.
	Next(ctx context.Context) ([]types.Datum, error)
	Close()
}
