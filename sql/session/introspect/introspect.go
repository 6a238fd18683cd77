// Package introspect answers the questions that SQL functions ask about database objects: the reg* types,
// pg_table_is_visible, obj_description, has_table_privilege, pg_get_viewdef and their relatives. Package
// types/functions defines those functions and reaches an Inspector through the interface types.ObjectFunctions.
//
// An Inspector only reads the catalog, as the session's transaction sees it. Its methods return false rather than an
// error for an object that does not exist, because most of the SQL functions return NULL in that case.
//
// # Files
//
//   - names.go converts between names and OIDs, and decides whether a name is visible in the search path.
//   - properties.go returns comments, owned sequences and sizes.
//   - privileges.go implements the has_*_privilege functions and pg_has_role.
//   - definitions.go prints the definitions of indexes, constraints, views and statistics objects.
//   - describe.go implements pg_describe_object.
//   - text_search.go builds the user-defined text search configurations and dictionaries.
//   - deparse.go binds stored expressions and queries, and prints them for the session's search path.
package introspect

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/types"
)

// Session is what an Inspector needs from the session that it serves.
type Session interface {
	// Catalog returns the catalog of the session's transaction. It begins the transaction if necessary.
	Catalog() *catalog.Transaction
	// BindContext returns the context for binding stored SQL with the session's settings and privileges.
	BindContext(context.Context, catalog.Resolver) *bind.Context
}

// Inspector looks up database objects for one session. Like the session, it is not safe for concurrent use.
type Inspector struct {
	session    Session
	textSearch textSearchCache
}

var _ types.ObjectFunctions = (*Inspector)(nil)

// New returns an inspector for a session.
func New(s Session) *Inspector { return &Inspector{session: s} }
