package catalog

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/mysqltypes"
	"github.com/cairndb/cairn/txn/hlc"
)

// ID names a descriptor; it is also the object's OID.
type ID uint32

// ColumnID numbers the columns of a table from 1, including the hidden ones, and is never reused. Clients see
// Table.AttributeNumber instead.
type ColumnID uint32

// IndexID numbers the indexes of a table from 1; it is part of their keys and
// is never reused.
type IndexID uint32

// Version counts the changes of a descriptor from 1.
type Version uint64

// Ids of what every cluster is born with, as in PostgreSQL 15.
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

// Relation is a Descriptor that lives in a schema: *Table, *View, *Sequence, or *Type and
// *Function, which have names of their own: Resolver.Relation doesn't find them.
type Relation interface {
	Descriptor
	// SchemaOf returns the id of the relation's schema.
	SchemaOf() ID
}

// Kind tells descriptors apart, also where they are stored: never renumber.
type Kind uint8

// The kinds.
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

// Header is what all descriptors have.
type Header struct {
	ID      ID      `json:"id"`
	Name    string  `json:"name"`
	Version Version `json:"version"`
	Owner   string  `json:"owner,omitempty"`
	Comment string  `json:"comment,omitempty"`
	// ModificationTime is when this version was committed; it is the version's
	// MVCC timestamp and not stored.
	ModificationTime hlc.Timestamp `json:"-"`
	// Uncommitted says that the transaction that read it also wrote it; a plan
	// made with it must not be cached.
	Uncommitted bool `json:"-"`
	// Dependents are the views (and other relations) whose definitions use
	// this one.
	Dependents []ID `json:"dependents,omitempty"`
	// Grants are who may do what with it, where Granted; else the defaults hold (GrantsOf).
	Grants  ACL  `json:"grants,omitempty"`
	Granted bool `json:"granted,omitempty"`
	// Fence is the schema change that has the relation for itself, see
	// Transaction.Lock; nil for none.
	Fence *Fence `json:"fence,omitempty"`
	// Guarded tables are locked by LOCK TABLE now and then: whoever uses them takes a
	// lock on their names, see TableMode.
	Guarded bool `json:"guarded,omitempty"`

	// types is the set that the descriptor's user-defined types were resolved in, or nil if it has none.
	types *TypeSet
}

// Fence keeps transactions away from a relation that a schema change has for
// itself. It holds as long as the lease of the node that runs the change.
type Fence struct {
	Node        int32  `json:"node"`
	Incarnation string `json:"incarnation"` // of the node's process
	Transaction uint64 `json:"transaction"` // numbers those of the process
	// Shared says that the fence excludes only writers. Readers lock the table's names, as for a Guarded table, so
	// that the owner can exclude them later without storing another fence. A node that does not know the field
	// excludes readers as well.
	Shared bool `json:"shared,omitempty"`
}

// sameOwner reports whether two fences, either of which may be nil, belong to one transaction.
func (f *Fence) sameOwner(other *Fence) bool {
	return f != nil && other != nil &&
		f.Node == other.Node && f.Incarnation == other.Incarnation && f.Transaction == other.Transaction
}

// excludes reports whether the fence, which may be nil, keeps out a statement with a weak lock mode.
func (f *Fence) excludes(mode TableMode) bool { return f != nil && (!f.Shared || mode == RowExclusive) }

// Head returns h itself: it makes every type that embeds Header a Descriptor.
func (h *Header) Head() *Header { return h }

// Database is a database.
type Database struct {
	Header
	// GCTTL is for how many seconds overwritten versions of rows are kept; 0: the
	// cluster's default.
	GCTTL int64 `json:"gcTTL,omitempty"`
	// Extensions are the names of those that were created in the database.
	Extensions []string `json:"extensions,omitempty"`
	// ExtensionComments replace the comments that extensions come with, by the name of the extension.
	ExtensionComments map[string]string `json:"extensionComments,omitempty"`
	// Settings are the defaults of the database's sessions.
	Settings Settings `json:"settings,omitempty"`
	// ConnLimit is how many sessions the database may have in the whole cluster, or nil for any number.
	ConnLimit         *int32              `json:"connLimit,omitempty"`
	DefaultPrivileges []DefaultPrivileges `json:"defaultPrivileges,omitempty"`
}

// Schema is a namespace of relations within a database.
type Schema struct {
	Header
	Database ID `json:"database"`
	// Virtual schemas hold only virtual tables and are in every database.
	Virtual bool `json:"-"`
}

// TemporarySchemaPrefix begins the names of schemas that hold sessions' temporary
// relations; each session knows its own as TemporarySchemaAlias.
const (
	TemporarySchemaPrefix = "pg_temp_"
	TemporarySchemaAlias  = "pg_temp"
)

// IsTemporary reports whether the schema is one session's own.
func (s *Schema) IsTemporary() bool { return strings.HasPrefix(s.Name, TemporarySchemaPrefix) }

// OnCommit is what happens to a temporary table when a transaction commits. Persisted:
// never renumber.
type OnCommit uint8

// What may happen to it.
const (
	PreserveOnCommit OnCommit = iota
	DeleteOnCommit
	DropOnCommit
)

// State is where an element of a table stands in its online life. Writers look
// at it; readers use Public elements only.
type State uint8

// The states, in the order an element passes them on its way in; on its way
// out it passes them backwards.
const (
	// Public: in full use.
	Public State = iota
	// DeleteOnly: deletions (and the deletion half of updates) remove its
	// entries; nothing adds any.
	DeleteOnly
	// WriteOnly: writers keep it up to date, readers don't use it: existing
	// rows may still lack their entries. An index is backfilled in this state;
	// a constraint in this state is enforced for new rows and not yet proven
	// for old ones.
	WriteOnly
	// Absent: dropped and being cleaned up.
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
	// StoredType is Type as it is persisted.
	StoredType StoredType `json:"type"`
	NotNull    bool       `json:"notNull,omitempty"`
	// NotNullState is not Public while SET NOT NULL is being proven: WriteOnly
	// columns refuse new NULLs but readers must not rely on it.
	NotNullState State `json:"notNullState,omitempty"`
	// Default is the SQL text of the default expression, "" for none. For
	// serial and identity columns it is nextval('schema.sequence'::regclass).
	Default string `json:"default,omitempty"`
	// Generated is the SQL text of a GENERATED ALWAYS AS … STORED expression.
	Generated string   `json:"generated,omitempty"`
	Identity  Identity `json:"identity,omitempty"`
	// OwnedSequence is the sequence behind a serial or identity column.
	OwnedSequence ID `json:"ownedSequence,omitempty"`
	// Missing is the value that rows written before ADD COLUMN … DEFAULT have
	// for it, as rowenc.AppendValue writes it; nil for NULL.
	Missing []byte `json:"missing,omitzero"`
	// Hidden columns (the row id of a table without a primary key) are not in
	// SELECT * nor in pg_attribute.
	Hidden  bool `json:"hidden,omitempty"`
	Dropped bool `json:"dropped,omitempty"`
	// Computed is, for a column that only indexes have, the SQL text of the expression
	// that writers compute it by: a key of an index, or the condition of a partial one.
	// Such columns are hidden and no names lead to them; their Name is the expression as
	// people read it. Uses are the columns that it refers to.
	Computed string     `json:"computed,omitempty"`
	Uses     []ColumnID `json:"uses,omitempty"`
	// Bare: Computed is a function call, which CREATE INDEX takes without parentheses.
	Bare bool `json:"bare,omitempty"`
	// State is not Public while the column is being added or dropped: WriteOnly
	// columns are invisible, but an UPDATE must keep what the row has there
	// (Table.StoredColumns), because a transaction that uses the next or the
	// last version of the table sees it.
	State   State  `json:"state,omitempty"`
	Comment string `json:"comment,omitempty"`
	// Grants are the privileges on this column alone, which add to those on the relation.
	Grants ACL `json:"grants,omitempty"`
	// StatisticsTarget is that of SET STATISTICS, nil for the default.
	StatisticsTarget *int32 `json:"statisticsTarget,omitempty"`
	// Declared is set for a column that was made in MySQL's dialect; it holds for all sessions.
	Declared *mysqltypes.Declaration `json:"declared,omitempty"`
}

// IndexColumn is a key column of an index.
type IndexColumn struct {
	Column ColumnID `json:"column"`
	// Name is that of a computed column in the index, as pg_attribute has it.
	Name       string `json:"name,omitempty"`
	Descending bool   `json:"desc,omitempty"`
	// NullsFirst is as written or, by default, true for descending ones: the
	// order that the encoding has. Other combinations are refused.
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

// IndexEncoding says what an index entry's value holds. Persisted: never
// renumber.
type IndexEncoding uint8

// SecondaryEncoding: key columns → primary key suffix and stored columns.
// PrimaryEncoding: key columns → all other columns of the row; the table's
// primary index has it, and an index that is about to become it.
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
	Primary bool    `json:"primary,omitempty"` // it is the PRIMARY KEY constraint, too
	// Constraint says that the index is a UNIQUE (or PRIMARY KEY) constraint of
	// the same name, whose OID is ConstraintOID.
	Constraint    bool          `json:"constraint,omitempty"`
	ConstraintOID ID            `json:"constraintOID,omitempty"`
	Columns       []IndexColumn `json:"columns"`
	// Stored are the columns of INCLUDE.
	Stored           []ColumnID    `json:"stored,omitempty"`
	NullsNotDistinct bool          `json:"nullsNotDistinct,omitempty"`
	Encoding         IndexEncoding `json:"encoding,omitempty"`
	State            State         `json:"state,omitempty"`
	// Deferrable says that the index is a unique constraint all the same, though not Unique:
	// it takes several entries of a key, which statements or commits look for.
	Deferrable        bool `json:"deferrable,omitempty"`
	InitiallyDeferred bool `json:"initiallyDeferred,omitempty"`
	// Predicate is, for a partial index, the computed column that is true for the rows
	// that the index has; 0: it has all.
	Predicate ColumnID `json:"predicate,omitempty"`
	// AfterSnapshot says that the index was built after the snapshot of the transaction that got this descriptor. The
	// transaction maintains the index and checks constraints with it, but its queries must not read it.
	AfterSnapshot bool `json:"-"`
	// Job is the job that carries the index to Public or out, 0 if there is none.
	Job int64 `json:"job,omitempty"`
	// Comment is the index's, ConstraintComment that of its constraint.
	Comment           string `json:"comment,omitempty"`
	ConstraintComment string `json:"constraintComment,omitempty"`
	// Label is the name that it has within its table, where that is not Name: see KeyNamed.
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
	Columns  []ColumnID `json:"columns"` // that Expr refers to
	State    State      `json:"state,omitempty"`
	NotValid bool       `json:"notValid,omitempty"` // NOT VALID: enforced, not proven
	Comment  string     `json:"comment,omitempty"`
	// Written is Expr in MySQL's dialect, if it was declared so.
	Written string `json:"written,omitempty"`
}

// Action is what happens to referencing rows when a referenced one changes.
type Action uint8

// The referential actions; NO ACTION is the default.
const (
	NoAction Action = iota
	Restrict
	Cascade
	SetNull
	SetDefault
)

// ForeignKey is a referential constraint. The same value stands in
// Table.ForeignKeys of the referencing and in Table.ReferencedBy of the
// referenced table.
type ForeignKey struct {
	OID  ID     `json:"oid"`
	Name string `json:"name"`
	// Table.Columns reference ReferencedTable.ReferencedColumns, pairwise and as
	// written; the latter are the key columns of the index ReferencedIndex, which
	// may have them in another order.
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
	// Waivable: a session may write without it being checked (foreign_key_checks), so that it
	// is nothing to rely on.
	Waivable bool `json:"waivable,omitempty"`
}

// AwaitedKey is a waivable foreign key to a table that is not there. It becomes one when that is made.
type AwaitedKey struct {
	Name              string   `json:"name,omitempty"`
	Columns           []string `json:"columns"`
	Schema            string   `json:"schema"`
	Table             string   `json:"table"`
	ReferencedColumns []string `json:"referencedColumns"`
	OnDelete          Action   `json:"onDelete,omitempty"`
	OnUpdate          Action   `json:"onUpdate,omitempty"`
}

// StatisticsKind is a kind of a statistics object, as in pg_statistic_ext.stxkind.
type StatisticsKind string

// The kinds: how many combinations of values there are, how columns depend on each other,
// and which combinations are frequent.
const (
	DistinctStatistics   StatisticsKind = "d"
	DependencyStatistics StatisticsKind = "f"
	CommonStatistics     StatisticsKind = "m"
)

// StatisticsObject asks to know of columns together: CREATE STATISTICS. It is in the
// schema of its table.
type StatisticsObject struct {
	OID     ID               `json:"oid"`
	Name    string           `json:"name"`
	Columns []ColumnID       `json:"columns"` // in rising order
	Kinds   []StatisticsKind `json:"kinds"`
	// Owner is empty in objects from earlier releases, which belong to the owner of their table.
	Owner   string `json:"owner,omitempty"`
	Comment string `json:"comment,omitempty"`
}

// Table is a table: a base table, or a virtual one of pg_catalog or
// information_schema.
type Table struct {
	Header
	Schema   ID       `json:"schema"`
	Database ID       `json:"database"`
	Columns  []Column `json:"columns"` // in order of their ids; dropped ones stay
	// Primary is the index that holds the rows. If the table has no PRIMARY KEY
	// its key is the hidden column rowid and Primary.Primary is false.
	Primary      Index              `json:"primary"`
	Indexes      []Index            `json:"indexes,omitempty"` // secondary, in every State
	Checks       []Check            `json:"checks,omitempty"`
	ForeignKeys  []ForeignKey       `json:"foreignKeys,omitempty"`
	ReferencedBy []ForeignKey       `json:"referencedBy,omitempty"`
	Statistics   []StatisticsObject `json:"statistics,omitempty"`
	NextColumn   ColumnID           `json:"nextColumn"`
	NextIndex    IndexID            `json:"nextIndex"`
	OnCommit     OnCommit           `json:"onCommit,omitempty"`
	Awaited      []AwaitedKey       `json:"awaited,omitempty"`
	// Order has columns in the order of *, if that is not the one of their ids; others come after them.
	Order []ColumnID `json:"order,omitempty"`
	// Query is, for a materialized view, the SQL of the query that its rows are of, and
	// DependsOn what it reads, as in View. Unpopulated: it has no rows to be read yet.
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

	// Virtual makes the rows of a virtual table; nil for a base table.
	Virtual *VirtualTable `json:"-"`
}

// View is a stored query.
type View struct {
	Header
	Schema   ID `json:"schema"`
	Database ID `json:"database"`
	// Query is the deparsed SQL of the query, with all names qualified as they
	// were resolved when the view was made.
	Query string `json:"query"`
	// Columns are the view's output columns (ids, names and types only).
	Columns []Column `json:"columns"`
	// DependsOn are the relations that Query reads.
	DependsOn []ID `json:"dependsOn,omitempty"`
	// Check is the CHECK OPTION: "", local or cascaded.
	Check string `json:"check,omitempty"`
	// Parameters are the options of WITH other than check_option, as in Table.
	Parameters []string `json:"parameters,omitempty"`
	// Orphaned: something that Query reads was dropped, and is not in DependsOn.
	Orphaned bool `json:"orphaned,omitempty"`
}

// Sequence is a sequence. Its state is the counter at Key.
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
	// The sequence's value is Base plus its counter, which is 0 (not stored)
	// until the first nextval. A restart moves to a new counter with a new Base,
	// so that it is undone when its transaction rolls back.
	Base    int64  `json:"base"`
	Counter uint32 `json:"counter"`
	// OwnerTable and OwnerColumn are of OWNED BY; the sequence is dropped with them.
	OwnerTable  ID       `json:"ownerTable,omitempty"`
	OwnerColumn ColumnID `json:"ownerColumn,omitempty"`
	// Identity says that it belongs to an identity column: pg_depend tells it
	// apart from OWNED BY, and it can't be dropped by itself.
	Identity bool `json:"identity,omitempty"`
	// Unlogged is only recorded, as in Table.
	Unlogged bool `json:"unlogged,omitempty"`

	// draft is set only within the transaction that has altered the sequence.
	draft *sequenceDraft
}

// StoredType is how a type is persisted.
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

// SchemaOf returns the id of the table's schema.
func (t *Table) SchemaOf() ID { return t.Schema }

// SchemaOf returns the id of the view's schema.
func (v *View) SchemaOf() ID { return v.Schema }

// SchemaOf returns the id of the sequence's schema.
func (s *Sequence) SchemaOf() ID { return s.Schema }

// IsVirtual reports whether the table has no storage.
func (t *Table) IsVirtual() bool { return t.Virtual != nil }

// Column returns the column with an id, whatever its state, nil if there is
// none or it is dropped.
func (t *Table) Column(id ColumnID) *Column {
	// Ids are dense: the column is where its id says, unless damaged.
	if i := int(id) - 1; i >= 0 && i < len(t.Columns) && t.Columns[i].ID == id && !t.Columns[i].Dropped {
		return &t.Columns[i]
	}
	return nil
}

// ColumnNamed returns the column with a name, nil if there is none. Hidden
// columns are found, too.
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
		slices.SortFunc(visible, func(a, b *Column) int { return t.Place(a.ID) - t.Place(b.ID) })
	}
	return visible
}

// ColumnNames returns those of some columns.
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

// Dialects are those that a session may have, the default first.
var Dialects = []string{"postgres", "mysql"}

// Place returns a number that tells where a column comes in *.
func (t *Table) Place(id ColumnID) int {
	if i := slices.Index(t.Order, id); i >= 0 {
		return i
	}
	return len(t.Order) + int(id)
}

// PrimaryKeyName is what the primary key is called within its table.
const PrimaryKeyName = "PRIMARY"

// KeyName returns what an index is called within its table.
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

// KeyNamed finds one of Keys by its KeyName, in whatever case; nil: there is none.
func (t *Table) KeyNamed(name string) *Index {
	for _, ix := range t.Keys() {
		if strings.EqualFold(ix.KeyName(), name) {
			return ix
		}
	}
	return nil
}

// Spelling returns the column's name with the capitals that it was declared with.
func (c *Column) Spelling() string {
	if c.Declared != nil && strings.EqualFold(c.Declared.Spelling, c.Name) {
		return c.Declared.Spelling
	}
	return c.Name
}

// MySQLType returns the column's type in MySQL's dialect, nil if that has none like it.
func (c *Column) MySQLType() *mysqltypes.ColumnType {
	if c.Declared != nil && c.Declared.Type.Name != "" {
		return &c.Declared.Type
	}
	return mysqltypes.ColumnTypeOf(c.Type)
}

// StoredColumns returns the columns that rows have, in order: the hidden and
// those in other states than Public as well. An UPDATE reads and rewrites them
// all.
func (t *Table) StoredColumns() []*Column {
	stored := make([]*Column, 0, len(t.Columns))
	for i := range t.Columns {
		if c := &t.Columns[i]; !c.Dropped && c.Computed == "" {
			stored = append(stored, c)
		}
	}
	return stored
}

// ComputedColumns returns the columns that only indexes have.
func (t *Table) ComputedColumns() []*Column {
	var computed []*Column
	for i := range t.Columns {
		if c := &t.Columns[i]; !c.Dropped && c.Computed != "" {
			computed = append(computed, c)
		}
	}
	return computed
}

// RemoveIndexes takes secondary indexes out of the table, with the computed columns that no other index has. An index
// shares these columns with the copy that REINDEX CONCURRENTLY builds.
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

// Index returns the index with an id, the primary one included, nil if there
// is none.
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

// NeverNull reports whether readers may rely on the column having no
// NULLs.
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

// isOn returns the value of a boolean storage parameter, or standard if it is not set.
func isOn(parameters []string, name string, standard bool) bool {
	for _, setting := range parameters {
		if value, found := strings.CutPrefix(setting, name+"="); found {
			on, err := types.Parse(nil, types.Boolean, value)
			return err == nil && on.Bool()
		}
	}
	return standard
}
