package host

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/control"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/introspect"
	"github.com/cairndb/cairn/sql/session/portal"
	"github.com/cairndb/cairn/sql/session/privilege"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/statement"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
)

// DialectParts are the parts of a session that another dialect works with.
type DialectParts struct {
	Account    *limit.Account
	Request    *client.Request
	Types      *types.Context
	Notices    *client.Notices
	Settings   *scope.Settings
	Tx         *transaction.Transaction
	Guard      *privilege.Guard
	Statements *statement.Set
	Portals    *portal.Set
	Control    *control.Control
	Retrier    *control.Retrier
	Inspector  *introspect.Inspector
	Sequences  *catalog.SequenceState
	// LockTable runs LOCK TABLE.
	LockTable func(context.Context, *parser.LockTable) error
}

// newOtherDialect is the function that RegisterDialect has received, or nil.
var newOtherDialect func(DialectParts) dialect.Hooks

// RegisterDialect adds a dialect to the build. It must be called at most once, by an init function. open returns the
// dialect's part of a new session. It must not call the other parts yet.
func RegisterDialect(open func(DialectParts) dialect.Hooks) {
	if newOtherDialect != nil {
		panic("a build can have only one dialect besides PostgreSQL's")
	}
	newOtherDialect = open
}

// NewDialect returns the dialect's part of a new session.
func NewDialect(parts DialectParts) dialect.Hooks {
	if newOtherDialect == nil {
		return dialect.PostgresOnly{}
	}
	return newOtherDialect(parts)
}
