package catalog

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/mysqltypes"
	"github.com/cairndb/cairn/txn/hlc"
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
	DefaultSuperuserName     = "postgres"
	HiddenRowIDColumnName    = "rowid"
	MaxNameLengthBytes       = 63
	virtualOIDBase        ID = 12000 // see VirtualTable
)

// Descriptor is a *Database, *Schema, *Table, *View, *Sequence, *Role, *Type or *Function.
type Descriptor interface {
	Head() *Header
	Kind() Kind
}

// Relation is a Descriptor that belongs to a schema: a *Table, *View, *Sequence, *Type or *Function. Types and
// functions have separate namespaces, so Resolver.Relation does not find them.
type Relation interface {
	Descriptor
	// SchemaOf returns the ID of the relation's schema.
	SchemaOf() ID
}

// Kind is the kind of a descriptor. The values are stored and must not be renumbered.
type Kind uint8

// The kinds of descriptors.
const (
	DatabaseKind Kind = iota + 1
	SchemaKind
	TableKind
	ViewKind
	SequenceKind
	RoleKind
	TypeKind
	FunctionKind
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
	// Dependents are the views and other relations whose definitions refer to this object.
	Dependents []ID `json:"dependents,omitempty"`
	// Grants is the object's ACL if Granted is set. Otherwise the default privileges apply; see GrantsOf.
	Grants  ACL  `json:"grants,omitempty"`
	Granted bool `json:"granted,omitempty"`
	// Fence identifies the schema change that has locked the relation, and is nil if there is none. See
	// Transaction.LockIn.
	Fence *Fence `json:"fence,omitempty"`
	// Guarded marks a table that LOCK TABLE has recently locked in a strong mode. Every statement that uses a guarded
	// table takes its lock in the KV lock table, not only in memory. See table_lock.go.
	Guarded bool `json:"guarded,omitempty"`

	// types is the set that the descriptor's user-defined types were resolved in, or nil if it has none.
	types *TypeSet
}

// Fence is stored in the descriptor of a relation that a schema change has locked, and makes other transactions wait
// before they use the relation. It remains valid as long as the catalog lease of the node that runs the change.
type Fence struct {
	Node        int32  `json:"node"`
	Incarnation string `json:"incarnation"` // identifies the node's process
	Transaction uint64 `json:"transaction"` // unique within the process
	// Shared is set if the fence excludes only writers. Readers then take their locks in the KV lock table, as for a
	// Guarded table, so that the owner can exclude them later without storing another fence. An older node that does
	// not know this field excludes readers as well.
	Shared bool `json:"shared,omitempty"`
}

// sameOwner reports whether two fences, either of which may be nil, belong to one transaction.
func (f *Fence) sameOwner(other *Fence) bool {
	return f != nil && other != nil &&
		f.Node == other.Node && f.Incarnation == other.Incarnation && f.Transaction == other.Transaction
}

// excludes reports whether the fence, which may be nil, blocks a statement that needs the given weak lock mode.
func (f *Fence) excludes(mode TableMode) bool { return f != nil && (!f.Shared || mode == RowExclusive) }

// Head returns h. It lets every type that embeds Header implement Descriptor.
func (h *Header) Head() *Header { return h }

// Database is the descriptor of a database.
type Database struct {
	Header
	// GCTTL is the number of seconds for which old row versions are kept, or 0 for the cluster's default.
	GCTTL int64 `json:"gcTTL,omitempty"`
	// Extensions are the names of the extensions that have been created in the database.
	Extensions []string `json:"extensions,omitempty"`
	// ExtensionComments maps the name of an extension to a comment that replaces its built-in one.
	ExtensionComments map[string]string `json:"extensionComments,omitempty"`
	// Settings are the defaults for sessions in the database (ALTER DATABASE SET).
	Settings Settings `json:"settings,omitempty"`
	// ConnLimit is how many sessions the database may have in the whole cluster, or nil for any number.
	ConnLimit         *int32              `json:"connLimit,omitempty"`
	DefaultPrivileges []DefaultPrivileges `json:"defaultPrivileges,omitempty"`
}

// Schema is a namespace of relations within a database.
type Schema struct {
	Header
	Database ID `json:"database"`
	// Virtual is set for pg_catalog and information_schema, which exist in every database and store no data.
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

// OnCommit is the ON COMMIT action of a temporary table. The values are stored and must not be renumbered.
type OnCommit uint8

// The ON COMMIT actions: PRESERVE ROWS, DELETE ROWS and DROP.
const (
	PreserveOnCommit OnCommit = iota
	DeleteOnCommit
	DropOnCommit
)

// State is the stage that an index, column or constraint has reached in an online schema change, as in F1. Writers act
// according to the state. Readers use only Public elements.
type State uint8

// An element that is being added passes through DeleteOnly, WriteOnly and Public. One that is being dropped passes
// through them in reverse.
const (
	// Public elements are in full use.
	Public State = iota
	// DeleteOnly means that DELETE and UPDATE remove the element's entries, but no statement adds any.
	DeleteOnly
	// WriteOnly means that writers maintain the element but readers do not use it, because existing rows may still lack
	// their entries. An index is backfilled in this state. A constraint in this state is enforced for new rows but has
	// not been validated for existing ones.
	WriteOnly
	// Absent means that the element has been dropped and its data is being removed.
	Absent
)

// Identity says whether a column is an identity column.
type Identity uint8

// The kinds of identity columns.
const (
	NoIdentity Identity = iota
	IdentityAlways
	IdentityByDefault
)

// Column is a column of a table.
type Column struct {
	ID   ColumnID `json:"id"`
	Name string   `json:"name"`
	Type *types.T `json:"-"`
	// StoredType is the stored form of Type.
	StoredType StoredType `json:"type"`
	NotNull    bool       `json:"notNull,omitempty"`
	// NotNullState is WriteOnly while SET NOT NULL is being validated. Writers then reject new NULLs, but readers must
	// not assume that the column has none.
	NotNullState State `json:"notNullState,omitempty"`
	// Default is the SQL text of the default expression, "" for none. For
	// serial and identity columns it is nextval('schema.sequence'::regclass).
	Default string `json:"default,omitempty"`
	// Generated is the SQL text of a GENERATED ALWAYS AS … STORED expression.
	Generated string   `json:"generated,omitempty"`
	Identity  Identity `json:"identity,omitempty"`
	// OwnedSequence is the sequence behind a serial or identity column.
	OwnedSequence ID `json:"ownedSequence,omitempty"`
	// Missing is the column's value in rows that were written before ADD COLUMN ... DEFAULT, like
	// pg_attribute.attmissingval. It is encoded by rowenc.AppendValue, and nil means NULL.
	Missing []byte `json:"missing,omitzero"`
	// Hidden columns, such as the row ID of a table without a primary key, appear neither in SELECT * nor in
	// pg_attribute.
	Hidden  bool `json:"hidden,omitempty"`
	Dropped bool `json:"dropped,omitempty"`
	// Computed is set for a column that exists only in indexes. It is the SQL text of an index expression or of a
	// partial index's predicate, which writers evaluate. Such a column is hidden and cannot be referenced by name; its
	// Name is the expression in readable form. Uses lists the columns that the expression refers to.
	Computed string     `json:"computed,omitempty"`
	Uses     []ColumnID `json:"uses,omitempty"`
	// Bare is set if Computed is a function call, which CREATE INDEX accepts without parentheses.
	Bare bool `json:"bare,omitempty"`
	// State is not Public while the column is being added or dropped. A WriteOnly column is invisible, but UPDATE must
	// preserve its value (see Table.StoredColumns), because transactions that use the next or the previous version of
	// the table can see it.
	State   State  `json:"state,omitempty"`
	Comment string `json:"comment,omitempty"`
	// Grants are the privileges on this column alone, which add to those on the relation.
	Grants ACL `json:"grants,omitempty"`
	// StatisticsTarget is the value of ALTER COLUMN SET STATISTICS, or nil for the default.
	StatisticsTarget *int32 `json:"statisticsTarget,omitempty"`
	// Dialect holds the attributes of a column that was defined in MySQL's dialect. They apply to sessions of either
	// dialect. See mysql.go.
	Dialect *mysqltypes.Declaration `json:"declared,omitempty"`
}

// IndexColumn is a key column of an index.
type IndexColumn struct {
	Column ColumnID `json:"column"`
	// Name is the name that pg_attribute shows for an index expression.
	Name       string `json:"name,omitempty"`
	Descending bool   `json:"desc,omitempty"`
	// NullsFirst is true by default for a descending column, which is the order that the key encoding produces. Other
	// combinations of Descending and NullsFirst are rejected.
	NullsFirst bool `json:"nullsFirst,omitempty"`
	// Class is an operator class other than the default, and Collation a collation that sorts as the column's own does.
	// They are only recorded, so that the index reads back as it was written.
	Class     string `json:"class,omitempty"`
	Collation string `json:"collation,omitempty"`
}

// Options returns the clauses that follow the column's name or expression in CREATE INDEX, each after a space.
func (c IndexColumn) Options() string {
	text := ""
	if c.Collation != "" {
		text += " COLLATE " + types.QuoteIdentifier(c.Collation)
	}
	if c.Class != "" {
		text += " " + c.Class
	}
	switch {
	case c.Descending && c.NullsFirst:
		text += " DESC"
	case c.Descending:
		text += " DESC NULLS LAST"
	case c.NullsFirst:
		text += " NULLS FIRST"
	}
	return text
}

// IndexEncoding says what the value of an index entry holds. The constants are stored and must not be renumbered.
type IndexEncoding uint8

// With SecondaryEncoding, an entry maps the key columns to the rest of the primary key and the INCLUDE columns. With
// PrimaryEncoding, it maps them to all other columns of the row. PrimaryEncoding is used by the primary index and by an
// index that is about to replace it.
const (
	SecondaryEncoding IndexEncoding = iota
	PrimaryEncoding
)

// Index is the primary or a secondary index of a table.
type Index struct {
	ID      IndexID `json:"id"`
	OID     ID      `json:"oid"`
	Name    string  `json:"name"`
	Unique  bool    `json:"unique,omitempty"`
	Primary bool    `json:"primary,omitempty"` // the index is also the PRIMARY KEY constraint
	// Constraint says that the index is a UNIQUE (or PRIMARY KEY) constraint of
	// the same name, whose OID is ConstraintOID.
	Constraint    bool          `json:"constraint,omitempty"`
	ConstraintOID ID            `json:"constraintOID,omitempty"`
	Columns       []IndexColumn `json:"columns"`
	// Stored lists the INCLUDE columns.
	Stored           []ColumnID    `json:"stored,omitempty"`
	NullsNotDistinct bool          `json:"nullsNotDistinct,omitempty"`
	Encoding         IndexEncoding `json:"encoding,omitempty"`
	State            State         `json:"state,omitempty"`
	// Deferrable marks the index of a deferrable unique constraint. Unique is false for such an index, because it can
	// hold duplicate keys until they are checked at the end of the statement or at commit.
	Deferrable        bool `json:"deferrable,omitempty"`
	InitiallyDeferred bool `json:"initiallyDeferred,omitempty"`
	// Predicate is the computed column that holds the predicate of a partial index, or 0 if the index has all rows.
	Predicate ColumnID `json:"predicate,omitempty"`
	// AfterSnapshot says that the index was built after the snapshot of the transaction that got this descriptor. The
	// transaction maintains the index and checks constraints with it, but its queries must not read it.
	AfterSnapshot bool `json:"-"`
	// Job is the ID of the job that is building or dropping the index online, or 0.
	Job int64 `json:"job,omitempty"`
	// Comment is the comment on the index, and ConstraintComment the comment on its constraint.
	Comment           string `json:"comment,omitempty"`
	ConstraintComment string `json:"constraintComment,omitempty"`
	// Label is the index's name within its table if that differs from Name, which is unique in the schema. See
	// KeyNamed.
	Label string `json:"label,omitempty"`
	// Parameters are the storage parameters, as in Table. Clustered marks the index that CLUSTER uses by default.
	Parameters []string `json:"parameters,omitempty"`
	Clustered  bool     `json:"clustered,omitempty"`
}

// Check is a check constraint.
type Check struct {
	OID  ID     `json:"oid"`
	Name string `json:"name"`
	// Expr is the SQL text of the condition over the table's column names.
	Expr     string     `json:"expr"`
	Columns  []ColumnID `json:"columns"` // the columns that Expr refers to
	State    State      `json:"state,omitempty"`
	NotValid bool       `json:"notValid,omitempty"` // enforced for new rows, but not validated
	Comment  string     `json:"comment,omitempty"`
	// SourceExpr is the condition as the user wrote it, if that was in another dialect than Expr.
	SourceExpr string `json:"written,omitempty"`
}

// Action is the referential action of a foreign key, which runs when a referenced row is deleted or updated.
type Action uint8

// The referential actions; NO ACTION is the default.
const (
	NoAction Action = iota
	Restrict
	Cascade
	SetNull
	SetDefault
)

// ForeignKey is a foreign key constraint. It is stored twice: in Table.ForeignKeys of the referencing table and in
// Table.ReferencedBy of the referenced table.
type ForeignKey struct {
	OID  ID     `json:"oid"`
	Name string `json:"name"`
	// Columns of Table reference ReferencedColumns of ReferencedTable, pairwise and in the order written.
	// ReferencedIndex is the unique index on the referenced columns, which may have them in another order.
	Table             ID         `json:"table"`
	Columns           []ColumnID `json:"columns"`
	ReferencedTable   ID         `json:"referencedTable"`
	ReferencedColumns []ColumnID `json:"referencedColumns"`
	ReferencedIndex   IndexID    `json:"referencedIndex"`
	OnDelete          Action     `json:"onDelete,omitempty"`
	OnUpdate          Action     `json:"onUpdate,omitempty"`
	MatchFull         bool       `json:"matchFull,omitempty"`
	Deferrable        bool       `json:"deferrable,omitempty"`
	InitiallyDeferred bool       `json:"initiallyDeferred,omitempty"`
	State             State      `json:"state,omitempty"`
	NotValid          bool       `json:"notValid,omitempty"`
	Comment           string     `json:"comment,omitempty"`
	// ChecksOptional is set if a session can turn off the checks of this key with foreign_key_checks = 0. The planner
	// must not assume that such a key holds.
	ChecksOptional bool `json:"waivable,omitempty"`
}

// UnresolvedForeignKey is a foreign key whose referenced table does not exist, which MySQL allows while
// foreign_key_checks is 0. It becomes a ForeignKey when that table is created.
type UnresolvedForeignKey struct {
	Name              string   `json:"name,omitempty"`
	Columns           []string `json:"columns"`
	Schema            string   `json:"schema"`
	Table             string   `json:"table"`
	ReferencedColumns []string `json:"referencedColumns"`
	OnDelete          Action   `json:"onDelete,omitempty"`
	OnUpdate          Action   `json:"onUpdate,omitempty"`
}

// StatisticsKind is a kind of extended statistics, as in pg_statistic_ext.stxkind.
type StatisticsKind string

// The kinds of extended statistics: distinct counts (ndistinct), functional dependencies and most common values (mcv).
const (
	DistinctStatistics   StatisticsKind = "d"
	DependencyStatistics StatisticsKind = "f"
	CommonStatistics     StatisticsKind = "m"
)

// StatisticsObject is an extended statistics object (CREATE STATISTICS), which requests statistics on a group of
// columns. It belongs to the schema of its table.
type StatisticsObject struct {
	OID     ID               `json:"oid"`
	Name    string           `json:"name"`
	Columns []ColumnID       `json:"columns"` // in ascending order
	Kinds   []StatisticsKind `json:"kinds"`
	// Owner is empty in objects from earlier releases, which belong to the owner of their table.
	Owner   string `json:"owner,omitempty"`
	Comment string `json:"comment,omitempty"`
}

// Table is the descriptor of a base table, a materialized view, or a virtual table of pg_catalog or information_schema.
type Table struct {
	Header
	Schema   ID       `json:"schema"`
	Database ID       `json:"database"`
	Columns  []Column `json:"columns"` // ordered by ID, including dropped columns
	// Primary is the index that holds the rows. If the table has no PRIMARY KEY
	// its key is the hidden column rowid and Primary.Primary is false.
	Primary        Index                  `json:"primary"`
	Indexes        []Index                `json:"indexes,omitempty"` // the secondary indexes, in any State
	Checks         []Check                `json:"checks,omitempty"`
	ForeignKeys    []ForeignKey           `json:"foreignKeys,omitempty"`
	ReferencedBy   []ForeignKey           `json:"referencedBy,omitempty"`
	Statistics     []StatisticsObject     `json:"statistics,omitempty"`
	NextColumn     ColumnID               `json:"nextColumn"`
	NextIndex      IndexID                `json:"nextIndex"`
	OnCommit       OnCommit               `json:"onCommit,omitempty"`
	UnresolvedKeys []UnresolvedForeignKey `json:"awaited,omitempty"`
	// Order lists columns in the order of SELECT *, if that differs from the order of their IDs. Columns that it does
	// not list come last.
	Order []ColumnID `json:"order,omitempty"`
	// Query and DependsOn are set for a materialized view, and have the same meaning as in View. Unpopulated is set if
	// the view cannot be read until it is refreshed (WITH NO DATA).
	Query       string `json:"query,omitempty"`
	DependsOn   []ID   `json:"dependsOn,omitempty"`
	Unpopulated bool   `json:"unpopulated,omitempty"`

	// Parameters are the storage parameters, each as "name=value". The slice is replaced, never changed in place.
	Parameters []string `json:"parameters,omitempty"`
	// Unlogged is only recorded: such a table is stored as durably as any other.
	Unlogged bool `json:"unlogged,omitempty"`

	// RowSecurity says that the Policies are enforced, and ForceRowSecurity that they apply to the owner as well.
	RowSecurity      bool     `json:"rowSecurity,omitempty"`
	ForceRowSecurity bool     `json:"forceRowSecurity,omitempty"`
	Policies         []Policy `json:"policies,omitempty"`

	// Virtual generates the rows of a virtual table. It is nil for a stored table.
	Virtual *VirtualTable `json:"-"`
}

// View is the descriptor of a view.
type View struct {
	Header
	Schema   ID `json:"schema"`
	Database ID `json:"database"`
	// Query is the deparsed SQL of the query. All names are qualified as they were resolved when the view was created.
	Query string `json:"query"`
	// Columns are the view's output columns. Only their IDs, names and types are set.
	Columns []Column `json:"columns"`
	// DependsOn are the relations that Query reads.
	DependsOn []ID `json:"dependsOn,omitempty"`
	// Check is the CHECK OPTION: "", local or cascaded.
	Check string `json:"check,omitempty"`
	// Parameters are the options of WITH other than check_option, as in Table.
	Parameters []string `json:"parameters,omitempty"`
	// Orphaned is set if a relation that Query reads has been dropped. That relation is no longer in DependsOn.
	Orphaned bool `json:"orphaned,omitempty"`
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
	// The sequence's value is Base plus its counter. The counter is absent, which means 0, until the first nextval.
	// RESTART switches to a new counter with a new Base, so that it is undone if its transaction rolls back.
	Base    int64  `json:"base"`
	Counter uint32 `json:"counter"`
	// OwnerTable and OwnerColumn record OWNED BY. The sequence is dropped together with that column.
	OwnerTable  ID       `json:"ownerTable,omitempty"`
	OwnerColumn ColumnID `json:"ownerColumn,omitempty"`
	// Identity is set if the sequence belongs to an identity column. Unlike a sequence that is merely OWNED BY a
	// column, it has an internal dependency in pg_depend and cannot be dropped by itself.
	Identity bool `json:"identity,omitempty"`
	// Unlogged is only recorded, as in Table.
	Unlogged bool `json:"unlogged,omitempty"`

	// draft is set only within the transaction that has altered the sequence.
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

// IsVirtual reports whether the table has no storage.
func (t *Table) IsVirtual() bool { return t.Virtual != nil }

// Column returns the column with the given ID, in any state, or nil if it does not exist or has been dropped.
func (t *Table) Column(id ColumnID) *Column {
	// Column IDs are dense, so the ID gives the position unless the descriptor is corrupt.
	if i := int(id) - 1; i >= 0 && i < len(t.Columns) && t.Columns[i].ID == id && !t.Columns[i].Dropped {
		return &t.Columns[i]
	}
	return nil
}

// ColumnNamed returns the public column with the given name, or nil. It also finds hidden columns.
func (t *Table) ColumnNamed(name string) *Column {
	for i := range t.Columns {
		if c := &t.Columns[i]; c.Name == name && !c.Dropped && c.State == Public && c.Computed == "" {
			return c
		}
	}
	return nil
}

// VisibleColumns returns the columns of SELECT *, in order.
func (t *Table) VisibleColumns() []*Column {
	visible := make([]*Column, 0, len(t.Columns))
	for i := range t.Columns {
		if c := &t.Columns[i]; !c.Dropped && !c.Hidden && c.State == Public {
			visible = append(visible, c)
		}
	}
	if t.Order != nil {
		slices.SortFunc(visible, func(a, b *Column) int { return t.ColumnPosition(a.ID) - t.ColumnPosition(b.ID) })
	}
	return visible
}

// ColumnNames returns the names of the given columns.
func (t *Table) ColumnNames(ids []ColumnID) (names []string) {
	for _, id := range ids {
		names = append(names, t.Column(id).Name)
	}
	return names
}

// DialectSetting is the run-time parameter that chooses one of Dialects.
const DialectSetting = "dialect"

// GCTTLSetting names the database setting for how long old row versions are kept before garbage collection.
const GCTTLSetting = "gc_ttl"

// Dialects lists the SQL dialects that a session can use. The first is the default.
var Dialects = []string{"postgres", "mysql"}

// ColumnPosition returns a sort key for the column's position in SELECT *.
func (t *Table) ColumnPosition(id ColumnID) int {
	if i := slices.Index(t.Order, id); i >= 0 {
		return i
	}
	return len(t.Order) + int(id)
}

// PrimaryKeyName is MySQL's name for the primary key of every table.
const PrimaryKeyName = "PRIMARY"

// KeyName returns MySQL's name for the index, which is unique only within its table.
func (ix *Index) KeyName() string {
	if ix.Primary {
		return PrimaryKeyName
	}
	return cmp.Or(ix.Label, ix.Name)
}

// Keys returns the primary key, if there is one, and the public indexes.
func (t *Table) Keys() []*Index {
	if t.HasPrimaryKey() {
		return append([]*Index{&t.Primary}, t.PublicIndexes()...)
	}
	return t.PublicIndexes()
}

// KeyNamed returns the index among Keys with the given KeyName, ignoring case, or nil.
func (t *Table) KeyNamed(name string) *Index {
	for _, ix := range t.Keys() {
		if strings.EqualFold(ix.KeyName(), name) {
			return ix
		}
	}
	return nil
}

// Spelling returns the column's name in the letter case in which it was declared.
func (c *Column) Spelling() string {
	if c.Dialect != nil && strings.EqualFold(c.Dialect.Spelling, c.Name) {
		return c.Dialect.Spelling
	}
	return c.Name
}

// MySQLType returns the column's type in MySQL's dialect, or nil if MySQL has no equivalent.
func (c *Column) MySQLType() *mysqltypes.ColumnType {
	if c.Dialect != nil && c.Dialect.Type.Name != "" {
		return &c.Dialect.Type
	}
	return mysqltypes.ColumnTypeOf(c.Type)
}

// StoredColumns returns the columns that are stored in rows, in order, including hidden columns and those that are not
// Public. UPDATE reads and rewrites all of them.
func (t *Table) StoredColumns() []*Column {
	stored := make([]*Column, 0, len(t.Columns))
	for i := range t.Columns {
		if c := &t.Columns[i]; !c.Dropped && c.Computed == "" {
			stored = append(stored, c)
		}
	}
	return stored
}

// ComputedColumns returns the columns that hold index expressions and partial index predicates.
func (t *Table) ComputedColumns() []*Column {
	var computed []*Column
	for i := range t.Columns {
		if c := &t.Columns[i]; !c.Dropped && c.Computed != "" {
			computed = append(computed, c)
		}
	}
	return computed
}

// RemoveIndexes removes the secondary indexes for which remove returns true, and drops the computed columns that no
// remaining index uses. An index shares its computed columns with the copy that REINDEX CONCURRENTLY builds.
func (t *Table) RemoveIndexes(remove func(*Index) bool) {
	t.Indexes = slices.DeleteFunc(t.Indexes, func(ix Index) bool { return remove(&ix) })
	for _, c := range t.ComputedColumns() {
		if !slices.ContainsFunc(t.Indexes, func(ix Index) bool {
			return ix.IsKeyColumn(c.ID) || ix.Predicate == c.ID
		}) {
			c.Dropped, c.Computed, c.Uses = true, "", nil
		}
	}
}

// UsesColumn reports whether the index's entries depend on a column of the table.
func (t *Table) UsesColumn(ix *Index, id ColumnID) bool {
	if ix.IsKeyColumn(id) || slices.Contains(ix.Stored, id) {
		return true
	}
	return slices.ContainsFunc(t.Columns, func(c Column) bool {
		return slices.Contains(c.Uses, id) && (ix.IsKeyColumn(c.ID) || ix.Predicate == c.ID)
	})
}

// Index returns the primary or secondary index with the given ID, or nil.
func (t *Table) Index(id IndexID) *Index {
	if t.Primary.ID == id {
		return &t.Primary
	}
	for i := range t.Indexes {
		if t.Indexes[i].ID == id {
			return &t.Indexes[i]
		}
	}
	return nil
}

// PublicIndexes returns the secondary indexes that readers may use.
func (t *Table) PublicIndexes() []*Index {
	var public []*Index
	for i := range t.Indexes {
		if t.Indexes[i].State == Public {
			public = append(public, &t.Indexes[i])
		}
	}
	return public
}

// AnalyzesAutomatically reports whether the storage parameter autovacuum_enabled is on, as it is by default.
func (t *Table) AnalyzesAutomatically() bool { return isOn(t.Parameters, "autovacuum_enabled", true) }

// HasPrimaryKey reports whether the table has a PRIMARY KEY constraint.
func (t *Table) HasPrimaryKey() bool { return t.Primary.Primary }

// IsKeyColumn reports whether the column is part of an index's key.
func (ix *Index) IsKeyColumn(id ColumnID) bool {
	return slices.ContainsFunc(ix.Columns, func(c IndexColumn) bool { return c.Column == id })
}

// NeverNull reports whether readers can assume that the column has no NULLs.
func (c *Column) NeverNull() bool { return c.NotNull && c.NotNullState == Public }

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
	}
	return 0
}

// SecurityBarrier reports whether the view has the option security_barrier.
func (v *View) SecurityBarrier() bool { return isOn(v.Parameters, "security_barrier", false) }

// SecurityInvoker reports whether the view has the option security_invoker.
func (v *View) SecurityInvoker() bool { return isOn(v.Parameters, "security_invoker", false) }

// isOn returns the value of a Boolean storage parameter, or standard if it is not set.
func isOn(parameters []string, name string, standard bool) bool {
	for _, setting := range parameters {
		if value, found := strings.CutPrefix(setting, name+"="); found {
			on, err := types.Parse(nil, types.Boolean, value)
			return err == nil && on.Bool()
		}
	}
	return standard
}
