package catalog

import (
	"strings"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/declaration"
)

// ID identifies a descriptor. It is also the object's OID.
type ID uint32

// ColumnID numbers the columns of a table from 1, including the hidden ones, and is never reused. Clients see
// Table.AttributeNumber instead.
type ColumnID uint32

// IndexID numbers the indexes of a table from 1. It is part of the key of every index entry, and is never reused.
type IndexID uint32

// Version is the version of a descriptor. It starts at 1 and increases with each committed change.
type Version uint64

// The IDs and names of the objects that every cluster starts with. They are those of PostgreSQL 15.
const (
	Template1DatabaseID   ID = 1
	Template0DatabaseID   ID = 4
	PostgresDatabaseID    ID = 5
	PgCatalogSchemaID     ID = 11
	PublicSchemaID        ID = 2200
	InformationSchemaID   ID = 13183
	PgToastSchemaID       ID = 99
	FirstUserID           ID = 16384
	BootstrapSuperuserID  ID = 10
	DatabaseOwnerRoleID   ID = 6171
	DatabaseOwnerRoleName    = "pg_database_owner"
	PgCatalogSchemaName      = "pg_catalog"
	InformationSchemaName    = "information_schema"
	PublicSchemaName         = "public"
	DefaultDatabaseName      = "postgres"
	Template0Name            = "template0"
	Template1Name            = "template1"
	DefaultSuperuserName     = "postgres"
	HiddenRowIDColumnName    = "rowid"
	MaxNameLengthBytes       = 63
	virtualOIDBase        ID = 12000 // see VirtualTable
)

// Header holds the fields that all descriptors have.
type Header struct {
	ID      ID      `json:"id"`
	Name    string  `json:"name"`
	Version Version `json:"version"`
	Owner   string  `json:"owner,omitempty"`
	Comment string  `json:"comment,omitempty"`
	// ModificationTime is the commit timestamp of this version. It comes from MVCC and is not part of the stored value.
	ModificationTime hlc.Timestamp `json:"-"`
	// Uncommitted is set if this version is private to the transaction that resolved it, usually because that
	// transaction wrote it. A plan that uses such a version must not be cached.
	Uncommitted bool `json:"-"`
	// MemberOf is the extension with which the object was created and is dropped, or 0.
	MemberOf ID `json:"memberOf,omitempty"`
	// Grants is the object's ACL if Granted is set. Otherwise the default privileges apply; see GrantsOf.
	Grants  ACL  `json:"grants,omitempty"`
	Granted bool `json:"granted,omitempty"`
	// Initial has the rows of pg_init_privs.
	Initial []InitialGrants `json:"initialGrants,omitempty"`
	// Fence identifies the schema change that has locked the relation, and is nil if there is none. See
	// Transaction.LockForSchemaChange.
	Fence *lock.Fence `json:"fence,omitempty"`
	// Guarded marks a table that LOCK TABLE has recently locked in a strong mode. Every statement that uses a guarded
	// table takes its lock in the KV lock table, not only in memory. See package lock.
	Guarded bool `json:"guarded,omitempty"`

	// types is the TypeSet in which the OIDs of the descriptor's user-defined types were looked up. It is nil if the
	// descriptor uses no such types.
	types *TypeSet
	// entries caches the result of indexEntriesOf in a descriptor that is no longer modified. It may be nil.
	entries []indexEntry
	// bytes is the estimated memory of the descriptor as it was last stored, and charges the parts of it for which
	// other roles than the owner pay. See quota.go.
	bytes   int64
	charges charges
}

// Head returns h. It lets every type that embeds Header implement Descriptor.
func (h *Header) Head() *Header { return h }

// ResolveTypesIn sets the TypeSet in which a descriptor that has not been stored yet resolves its types.
func (h *Header) ResolveTypesIn(s *TypeSet) { h.types = s }

// LoadType resolves a type that the descriptor stores.
func (h *Header) LoadType(s StoredType) (*types.T, error) { return h.types.Load(s) }

// TypeName returns the name of a type that the descriptor stores.
func (h *Header) TypeName(s StoredType) string {
	t, err := h.types.Load(s)
	if err != nil {
		return "???"
	}
	return t.SignatureName()
}

// Database is the descriptor of a database.
type Database struct {
	Header
	DatabaseOptions
	Locale Locale `json:"locale"`
	// PLpgSQLComment, unless nil, replaces the built-in comment on the extension plpgsql.
	PLpgSQLComment    *string             `json:"plpgsqlComment,omitempty"`
	DefaultPrivileges []DefaultPrivileges `json:"defaultPrivileges,omitempty"`
	EventTriggers     []EventTrigger      `json:"eventTriggers,omitempty"`
	Publications      []Publication       `json:"publications,omitempty"`
	Languages         []SystemGrants      `json:"languages,omitempty"`
	// Comments is replaced, never changed in place.
	Comments []BuiltInComment `json:"comments,omitempty"`
	// Pins is replaced, never changed in place.
	Pins []Pin `json:"pins,omitempty"`
	// LargeObjectComments is set once any large object has had a comment. Until then pg_description need not read them.
	LargeObjectComments bool `json:"largeObjectComments,omitempty"`
}

func (d *Database) partLists() []partList {
	return []partList{listOf(&d.EventTriggers), listOf(&d.Publications), listOf(&d.Subscriptions)}
}

// BuiltInComment is a comment on an object without a descriptor. It replaces the object's own, even if Text is empty.
type BuiltInComment struct {
	// Catalog is the name of the system catalog that lists the object. Object is not of type types.OID, because the
	// database does not depend on it.
	Catalog string `json:"catalog"`
	Object  uint32 `json:"object"`
	Text    string `json:"text"`
}

// DatabaseOptions are the properties of a database that its copies do not inherit.
type DatabaseOptions struct {
	// GCTTL is the number of seconds for which old row versions are kept, or 0 for the cluster's default.
	GCTTL int64 `json:"gcTTL,omitempty"`
	// Settings are the defaults for sessions in the database (ALTER DATABASE SET).
	Settings Settings `json:"settings,omitempty"`
	// ConnLimit is how many sessions the database may have in the whole cluster, or nil for any number.
	ConnLimit *int32 `json:"connLimit,omitempty"`
	// IsTemplate lets every role with CREATEDB copy the database, and keeps it from being dropped.
	IsTemplate bool `json:"isTemplate,omitempty"`
	// RefusesConnections is ALLOW_CONNECTIONS false.
	RefusesConnections bool `json:"refusesConnections,omitempty"`
	// Subscriptions are not copied, because only one subscriber can use a replication slot.
	Subscriptions []Subscription `json:"subscriptions,omitempty"`
	// Branch is set if the database was created as a branch. It is never changed in place.
	Branch *Branch `json:"branch,omitempty"`
}

// Schema is a namespace of relations within a database.
type Schema struct {
	Header
	Database     ID          `json:"database"`
	Publications Memberships `json:"publications,omitempty"`
	// Virtual is set for pg_catalog, information_schema and pg_cairn, which exist in every database and store no data.
	Virtual bool `json:"-"`
}

// TemporarySchemaPrefix starts the name of every schema that holds a session's temporary relations. A session refers to
// its own temporary schema as TemporarySchemaAlias.
const (
	TemporarySchemaPrefix = "pg_temp_"
	TemporarySchemaAlias  = "pg_temp"
)

// IsTemporary reports whether the schema holds the temporary relations of a session.
func (s *Schema) IsTemporary() bool { return strings.HasPrefix(s.Name, TemporarySchemaPrefix) }

// View is the descriptor of a view.
type View struct {
	Header
	Schema   ID        `json:"schema"`
	Database ID        `json:"database"`
	Query    StoredSQL `json:"query"`
	// Graph is set for a property graph. Its Query is its definition, which begins with PROPERTY GRAPH, and it has no
	// columns.
	Graph bool `json:"graph,omitempty"`
	// Columns are the view's output columns. They have no constraints and no storage.
	Columns []Column `json:"columns"`
	// Check is the CHECK OPTION: "", local or cascaded.
	Check string `json:"check,omitempty"`
	// Parameters are the view's WITH options other than check_option, each as "name=value".
	Parameters []string `json:"parameters,omitempty"`
	// Orphaned takes the place of Query after a statement in MySQL's dialect has dropped, renamed or changed a table
	// or column that the view reads. It is the query with the names that those had.
	Orphaned string `json:"orphaned,omitempty"`
	// Source is set for a view of MySQL's dialect. Query has the conversions that the types of its columns required, so
	// the source is bound again when those change.
	Source   *declaration.View `json:"source,omitempty"`
	Triggers Triggers          `json:"triggers,omitempty"`
	Rules    Rules             `json:"rules,omitempty"`
}

func (v *View) partLists() []partList {
	return []partList{listOf((*[]Rule)(&v.Rules)), listOf((*[]Trigger)(&v.Triggers))}
}

// Sequence is the descriptor of a sequence. The sequence's current value is stored separately, in the counter at Key.
type Sequence struct {
	Header
	Schema     ID         `json:"schema"`
	Database   ID         `json:"database"`
	Type       *types.T   `json:"-"` // int2, int4 or int8
	StoredType StoredType `json:"type"`
	Start      int64      `json:"start"`
	Increment  int64      `json:"increment"`
	Min        int64      `json:"min"`
	Max        int64      `json:"max"`
	Cache      int64      `json:"cache"`
	Cycle      bool       `json:"cycle,omitempty"`
	// The sequence's value is Base plus the value of a counter key in KV, and Counter is the number that identifies
	// that key (see Key). The key is absent, which counts as 0, until the first nextval. Counter keys are not
	// transactional, so RESTART does not overwrite the key. It switches the descriptor to a new key and a new Base,
	// which is undone if its transaction rolls back.
	Base    int64  `json:"base"`
	Counter uint32 `json:"counter"`
	// Generation counts the flashbacks that have brought the sequence back. It is part of the counter's key, so that
	// the cleanup after an earlier DROP does not delete that.
	Generation uint32 `json:"generation,omitempty"`
	// OwnerTable and OwnerColumn record OWNED BY. The sequence is dropped together with that column.
	OwnerTable  ID       `json:"ownerTable,omitempty"`
	OwnerColumn ColumnID `json:"ownerColumn,omitempty"`
	// Identity is set if the sequence belongs to an identity column. Unlike a sequence that is merely OWNED BY a
	// column, it has an internal dependency in pg_depend and cannot be dropped by itself.
	Identity bool `json:"identity,omitempty"`
	// Unlogged records CREATE UNLOGGED SEQUENCE for the system catalogs. It has no effect on how the sequence is
	// stored.
	Unlogged bool `json:"unlogged,omitempty"`

	// draft holds the sequence's uncommitted position after ALTER SEQUENCE. It is set only in the altering
	// transaction's copy of the descriptor.
	draft *sequenceDraft
}

// StoredType is the form in which a descriptor stores a type.
type StoredType struct {
	OID    types.OID `json:"oid"`
	Typmod int32     `json:"typmod"`
	Domain types.OID `json:"domain,omitempty"`
	// ElementDomain is the domain of an array's elements.
	ElementDomain types.OID `json:"elementDomain,omitempty"`
	Collation     string    `json:"collation,omitempty"`
	// DefinedCollation is that of a user or a database. It takes the place of Collation, which names a built-in one.
	DefinedCollation types.CollationDefinition `json:"definedCollation,omitzero"`
}

// Kind returns DatabaseKind.
func (*Database) Kind() Kind { return DatabaseKind }

// Kind returns SchemaKind.
func (*Schema) Kind() Kind { return SchemaKind }

// Kind returns RoleKind.
func (*Role) Kind() Kind { return RoleKind }

// Kind returns TableKind.
func (*Table) Kind() Kind { return TableKind }

// Kind returns ViewKind.
func (*View) Kind() Kind { return ViewKind }

// Kind returns SequenceKind.
func (*Sequence) Kind() Kind { return SequenceKind }

// SchemaOf returns the ID of the table's schema.
func (t *Table) SchemaOf() ID { return t.Schema }

// SchemaOf returns the ID of the view's schema.
func (v *View) SchemaOf() ID { return v.Schema }

// SchemaOf returns the ID of the sequence's schema.
func (s *Sequence) SchemaOf() ID { return s.Schema }

var (
	_ Descriptor = (*Database)(nil)
	_ Descriptor = (*Schema)(nil)
	_ Descriptor = (*Role)(nil)
	_ Relation   = (*Table)(nil)
	_ Relation   = (*View)(nil)
	_ Relation   = (*Sequence)(nil)
)

// DatabaseOf returns the ID of the database that an object is in, or 0 for a database or a role.
func DatabaseOf(d Descriptor) ID {
	switch d := d.(type) {
	case *Schema:
		return d.Database
	case *Table:
		return d.Database
	case *View:
		return d.Database
	case *Sequence:
		return d.Database
	case *Type:
		return d.Database
	case *Function:
		return d.Database
	case interface{ definition() *DefinitionHeader }:
		return d.definition().Database
	}
	return 0
}

// IsGraph reports whether d, which may be nil, is a property graph.
func IsGraph(d Descriptor) bool {
	v, ok := d.(*View)
	return ok && v.Graph
}

// SecurityBarrier reports whether the view has the option security_barrier.
func (v *View) SecurityBarrier() bool { return isOn(v.Parameters, "security_barrier", false) }

// SecurityInvoker reports whether the view has the option security_invoker.
func (v *View) SecurityInvoker() bool { return isOn(v.Parameters, "security_invoker", false) }

// isOn returns the value of the named Boolean storage parameter. If the parameter is not set, it returns the default
// value, standard.
func isOn(parameters []string, name string, standard bool) bool {
	for _, setting := range parameters {
		if value, found := strings.CutPrefix(setting, name+"="); found {
			on, err := types.Parse(nil, types.Boolean, value)
			return err == nil && on.Bool()
		}
	}
	return standard
}
