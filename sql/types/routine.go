package types

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
)

// RoutineFunctions runs user-defined routines in the session's transaction. A routine can run statements of its own,
// so these methods must be called on the session's goroutine, with no read of the calling query in progress and with
// none of its writes pending. Errors are those of the routine's body, and 54001 if calls are nested too deeply.
type RoutineFunctions interface {
	// CallFunction calls a function that returns one value. The result has the type call.Return.
	CallFunction(ctx context.Context, call *RoutineCall, args []Datum) (Datum, error)
	// CallSetFunction calls a set-returning function. Each row has one value for each of call.Columns, or a single
	// value of the type call.Return if there are no Columns.
	CallSetFunction(ctx context.Context, call *RoutineCall, args []Datum) (RowSource, error)
	// RunQuery runs a query for a built-in function that RunsQueries. The query sees the caller's snapshot and must not
	// write. The error is 42P11 for a statement that returns no rows.
	RunQuery(ctx context.Context, query string) (columns []Field, rows QueryRows, _ error)
	// RunInternalQuery is RunQuery for a query that is a part of Cairn. Its names cannot mean the objects of users.
	RunInternalQuery(ctx context.Context, query string) (QueryRows, error)
	// TypeByName resolves the name of a type as it is written in a cast, with its modifiers. The error is 42601 for
	// other text, and 42704 for an unknown type.
	TypeByName(ctx context.Context, name string) (*T, error)
	// DomainViolation returns the error for the first constraint of a domain in t that a value violates, or nil.
	DomainViolation(ctx context.Context, t *T, value Datum) (*pgerror.Error, error)
	// CallTrigger calls a trigger function. The result is NULL or a row of the type event.RowType.
	CallTrigger(ctx context.Context, function OID, event *TriggerEvent) (Datum, error)
}

// QueryRows are the rows of a query. Their reader must call Close.
type QueryRows interface {
	RowSource
	RowCloser
}

// RoutineCall describes one place in a plan that calls a user-defined function. It is immutable after binding.
type RoutineCall struct {
	// Function is the function's OID in pg_proc.
	Function OID
	// Args are the types of the input parameters, with polymorphic types resolved. The arguments of a variadic
	// parameter have been collected into one array.
	Args []*T
	// Return is the type of the result or of each row, with polymorphic types resolved.
	Return *T
	// Columns are the result's columns if they come from several output parameters or from a column definition list.
	// Otherwise they are nil.
	Columns []Field
	// Exempt is set if the caller needs no privilege on the function, as for the support functions of an aggregate.
	Exempt bool
}

// TriggerEvent tells a trigger function why it was called. PL/pgSQL shows it as NEW, OLD and the TG_ variables.
type TriggerEvent struct {
	// Name is the trigger's name, and Arguments are the strings that CREATE TRIGGER passes to the function.
	Name      string
	Arguments []string
	// When is "BEFORE", "AFTER" or "INSTEAD OF". Operation is "INSERT", "UPDATE", "DELETE" or "TRUNCATE".
	When, Operation string
	// ForEachRow is false for a statement-level trigger.
	ForEachRow bool

	Table                  OID
	TableSchema, TableName string
	// RowType is the row type of the table. Old and New are rows of that type, or NULL if the event has no such row.
	RowType  *T
	Old, New Datum
	// Planned is a *catalog.Function. Unless that is nil, Old and New lack the columns that this version does not use.
	Planned any
	// Rows has the system columns of Old and New. It may be nil.
	Rows TriggerRows
	// TransitionTables are the relations of the trigger's REFERENCING clause. They are visible to the statements of the
	// trigger function itself, but not to those of the routines that it calls.
	TransitionTables []TransitionTable
}

// Column returns the position of a column in the rows of the event, or -1.
func (e *TriggerEvent) Column(name string) int {
	return slices.IndexFunc(e.RowType.Fields, func(f Field) bool { return f.Name == name })
}

// TriggerRows supplies the system columns of the rows of a TriggerEvent.
type TriggerRows interface {
	// SystemColumn returns the value and type of a system column of the old or the new row. The type is nil if the
	// rows have no column of that name. It returns error 0A000 if the value is not available to the trigger.
	SystemColumn(ctx context.Context, name string, old bool) (Datum, *T, error)
}

// TransitionTable holds the old or the new versions of all rows that a statement has changed in a table. Its columns
// are the fields of TriggerEvent.RowType.
type TransitionTable struct {
	Name string
	// Rows belongs to the executor, and is empty once the statement that fired the trigger has ended.
	Rows any
}
