package catalog

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog/statistics"
	"github.com/cairndb/cairn/sql/types"
)

// Name is a relation's name as it was written. Schema and Database may be empty.
type Name struct {
	Database, Schema, Object string
	// MySQL is set for a name that was written in MySQL's dialect. A temporary table then hides the relation of its
	// Table.Home, even if the name is qualified, and is not visible from other schemas.
	MySQL bool
}

// String returns the name as PostgreSQL's error messages show it.
func (n Name) String() string {
	switch {
	case n.Database != "":
		return n.Database + "." + n.Schema + "." + n.Object
	case n.Schema != "":
		return n.Schema + "." + n.Object
	default:
		return n.Object
	}
}

// Resolver finds descriptors for one transaction. A lookup by name that finds nothing returns nil and no error, so that
// the caller can choose the error; UndefinedTable builds the usual one. The caller must not modify the descriptors. A
// lookup by ID does not find the objects of other databases, unless Names.AllDatabases is set.
//
// A Resolver is not safe for concurrent use, except that remote or parallel parts of a plan may call the ByID methods
// for objects that have already been resolved.
type Resolver interface {
	// CurrentDatabase returns the session's database.
	CurrentDatabase() *Database
	// Version returns the version of PostgreSQL whose system catalogs the resolver finds.
	Version() types.PostgresVersion
	// SearchPath returns the schemas of the search path that exist. pg_catalog comes first unless the path names it.
	SearchPath(ctx context.Context) ([]*Schema, error)
	// CreationSchema returns the schema in which an object with an unqualified name is created, which is the first one
	// in the search path. The error is 3F000 if there is none.
	CreationSchema(ctx context.Context) (*Schema, error)

	// Relation finds a table, view or sequence by name, using the search path if the name is unqualified. It returns
	// nil if the name's schema does not exist, and error 0A000 if the name refers to another database.
	Relation(ctx context.Context, name Name) (Relation, error)
	// Index finds an index by name, and also returns its table.
	Index(ctx context.Context, name Name) (*Table, *Index, error)
	// Type finds a user-defined type or the row type of a relation by name. It ignores built-in types, which
	// TypeNamed considers too.
	Type(ctx context.Context, name Name) (*Type, error)
	// Functions finds the user-defined functions with a name, in search path order. A miss does not refresh the cache
	// if a built-in function has the same name, so a new overload of a built-in function may be found late.
	Functions(ctx context.Context, name Name) ([]*Function, error)
	// Definitions finds the definitions of a kind with a name, in search path order. Casts and extensions are found in
	// any schema. It never refreshes the cache, because most statements that ask use none.
	Definitions(ctx context.Context, kind Kind, name Name) ([]Definition, error)
	// RefreshAfterMiss looks for a newer schema, and reports whether a failed lookup is worth repeating.
	RefreshAfterMiss(ctx context.Context) (bool, error)
	// RelationByID finds a table, view, sequence, type, row type or Definition by ID.
	RelationByID(ctx context.Context, id ID) (Relation, error)
	// TableByID is RelationByID for a table that must exist. The error is 42P01 if it does not.
	TableByID(ctx context.Context, id ID) (*Table, error)

	SchemaNamed(ctx context.Context, name string) (*Schema, error)
	SchemaByID(ctx context.Context, id ID) (*Schema, error)
	DatabaseNamed(ctx context.Context, name string) (*Database, error)
	RoleNamed(ctx context.Context, name string) (*Role, error)

	// Statistics returns the planner statistics of a table, or nil if there are none.
	Statistics(ctx context.Context, t *Table) (*statistics.Table, error)
	// RowCountersOf returns the row counters of those tables that have them, and possibly of others.
	RowCountersOf(ctx context.Context, tables []*Table) (map[ID]*RowCounters, error)

	// Finder searches the schema that the following lists show. Prefer it to a list, whose cost grows with the schema.
	Finder
	// Relations lists the relations of the current database, including virtual ones, ordered by ID. The following
	// methods list other kinds of objects in the same way.
	Relations(ctx context.Context) ([]Relation, error)
	Types(ctx context.Context) ([]*Type, error)
	AllFunctions(ctx context.Context) ([]*Function, error)
	Schemas(ctx context.Context) ([]*Schema, error)
	Databases(ctx context.Context) ([]*Database, error)
	Roles(ctx context.Context) ([]*Role, error)
	// DescriptorCount estimates the cost of those lists. It counts the descriptors of all databases.
	DescriptorCount() int

	// Epoch returns a number that changes whenever any descriptor may have changed. A plan can be reused without checks
	// while the epoch, search path and database stay the same. Epoch returns 0 once the transaction has changed the
	// schema itself; its plans must not be cached then.
	Epoch() uint64
}
