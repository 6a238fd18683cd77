// Package pgerror defines the errors that clients see, with a SQLSTATE, a message, and optional detail and hint. An
// error is created by the code that knows its SQLSTATE, may be wrapped with %w on the way up, and is written to the
// wire by pgwire.
package pgerror

import (
	"errors"
	"fmt"
)

// Error holds the fields of an ErrorResponse message of the PostgreSQL protocol.
type Error struct {
	Code     string // SQLSTATE, one of this package's constants
	Message  string
	Detail   string
	Hint     string
	Position int32 // the one-based character position in the query string, or 0
	// InternalPosition is like Position, but refers to InternalQuery, which is a statement that a routine has run.
	InternalPosition int32
	InternalQuery    string
	// Where has one line for each activity that was in progress, the innermost first. Traced is set once it lists the
	// routine calls.
	Where  string
	Traced bool

	Schema, Table, Column, DataType, Constraint string

	// Origin is set for the errors that drivers recognize by their routine field, and is nil for all others.
	Origin *Origin

	cause error
}

// Origin is the location in PostgreSQL's source code that raises an error. Some errors share their SQLSTATE with
// unrelated ones, so drivers recognize them by the name of the routine, which does not depend on the message language.
type Origin struct {
	Routine, File string
	Line          int32
}

// The origins that drivers look for. On each of them a driver discards its prepared statement and prepares it again.
var (
	// StaleResultType marks a prepared statement whose result columns have changed (asyncpg, pgjdbc, postgres.js,
	// Rails).
	StaleResultType = &Origin{"RevalidateCachedQuery", "plancache.c", 730}
	// MissingStatement marks a prepared statement that does not exist, as after DISCARD ALL (postgres.js).
	MissingStatement = &Origin{"FetchPreparedStatement", "prepare.c", 451}
	// AssignedType marks a value that cannot be assigned to its column, as after ALTER COLUMN TYPE (postgres.js).
	AssignedType = &Origin{"transformAssignedExpr", "parse_target.c", 587}
)

// Raised is the origin of the errors and notices of PL/pgSQL's RAISE. Clients tell an application's messages from the
// server's by it.
var Raised = &Origin{"exec_stmt_raise", "pl_exec.c", 3891}

// Size returns the total length of the error's texts in bytes.
func (e *Error) Size() int64 {
	return int64(len(e.Message) + len(e.Detail) + len(e.Hint) + len(e.InternalQuery) + len(e.Where) + len(e.Schema) +
		len(e.Table) + len(e.Column) + len(e.DataType) + len(e.Constraint))
}

// WithOrigin sets the origin and returns e.
func (e *Error) WithOrigin(o *Origin) *Error {
	e.Origin = o
	return e
}

// WithCause records the lower-level error that e reports, and returns e.
func (e *Error) WithCause(cause error) *Error {
	e.cause = cause
	return e
}

// Unwrap returns the error that was passed to WithCause.
func (e *Error) Unwrap() error { return e.cause }

func (e *Error) Error() string { return e.Message }

// New returns an error with a SQLSTATE and a message.
func New(code, message string) *Error { return &Error{Code: code, Message: message} }

// Newf is New with formatting.
func Newf(code, format string, args ...any) *Error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// Unsupported returns the error (0A000) for a feature that Cairn lacks. Its message is "<feature> is not supported by
// Cairn yet".
func Unsupported(feature string) *Error {
	return &Error{Code: FeatureNotSupported, Message: feature + " is not supported by Cairn yet"}
}

// Restricted returns the error (42501) for an action, such as "execute PREPARE", that a function may not take while a
// maintenance statement runs it on behalf of its owner.
func Restricted(action string) *Error {
	return Newf(InsufficientPrivilege, "cannot %s within security-restricted operation", action)
}

// WithDetail sets the detail and returns e.
func (e *Error) WithDetail(format string, args ...any) *Error {
	e.Detail = fmt.Sprintf(format, args...)
	return e
}

// WithHint sets the hint and returns e.
func (e *Error) WithHint(format string, args ...any) *Error {
	e.Hint = fmt.Sprintf(format, args...)
	return e
}

// WithPosition sets the one-based character position unless one is already set, and returns e.
func (e *Error) WithPosition(position int32) *Error {
	if e.Position == 0 {
		e.Position = position
	}
	return e
}

// Code returns the SQLSTATE of err, or XX000 if it has none.
func Code(err error) string {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Code
	}
	return Internal
}

// AddContext appends a line to Where.
func (e *Error) AddContext(line string) {
	if e.Where != "" && line != "" {
		e.Where += "\n"
	}
	e.Where += line
}
