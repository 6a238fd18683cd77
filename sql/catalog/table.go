package catalog

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/declaration"
)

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
	// NotNullAfterSnapshot is set, in one transaction's private copy of the descriptor, if the column may have NULLs in
	// that transaction's snapshot.
	NotNullAfterSnapshot bool `json:"-"`
	// Default is empty if there is none. For serial and identity columns it calls nextval.
	Default StoredSQL `json:"default,omitempty"`
	// Generated is the expression of GENERATED ALWAYS AS … STORED.
	Generated StoredSQL `json:"generated,omitempty"`
	Identity  Identity  `json:"identity,omitempty"`
	// OwnedSequence is the sequence behind a serial or identity column.
	OwnedSequence ID `json:"ownedSequence,omitempty"`
	// SharedSequence takes its place in the identity column of a partition. An ancestor owns it.
	SharedSequence ID `json:"sharedSequence,omitempty"`
	// NotNullName is the name that was given to the NOT NULL constraint, by which DROP CONSTRAINT finds it.
	NotNullName string `json:"notNullName,omitempty"`
	// Missing is the column's value in rows that were written before ADD COLUMN ... DEFAULT, like
	// pg_attribute.attmissingval. It is encoded by rowenc.AppendValue, and nil means NULL.
	Missing []byte `json:"missing,omitzero"`
	// Hidden columns, such as the row ID of a table without a primary key, appear neither in SELECT * nor in
	// pg_attribute.
	Hidden  bool `json:"hidden,omitempty"`
	Dropped bool `json:"dropped,omitempty"`
	// Computed is set for a column that exists only in indexes. It is an index expression or a
	// partial index's predicate, which writers evaluate. Such a column is hidden and cannot be referenced by name; its
	// Name is the expression in readable form. Uses lists the columns that the expression refers to.
	Computed StoredSQL  `json:"computed,omitempty"`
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
	Inherited
	// Storage and Compression are pg_attribute.attstorage and attcompression, or 0 for the default. Options are the
	// column's options, each as "name=value"; the slice is never changed in place. All three are only recorded.
	Storage     byte     `json:"storage,omitempty"`
	Compression byte     `json:"compression,omitempty"`
	Options     []string `json:"options,omitempty"`
	// Dialect is set for a column that was defined in another dialect. It applies to sessions of every dialect.
	Dialect *declaration.Column `json:"declared,omitempty"`
}

// IndexColumn is a key column of an index.
type IndexColumn struct {
	Column ColumnID `json:"column"`
	// Name is the name that pg_attribute shows for an index expression.
	Name       string `json:"name,omitempty"`
	Descending bool   `json:"desc,omitempty"`
	// NullsFirst is true by default for a descending column, and false for an ascending one.
	NullsFirst bool `json:"nullsFirst,omitempty"`
	// Class is the operator class, if it is not the default one or has ClassParameters. Those have the form of
	// Index.Parameters, and no effect.
	Class           string   `json:"class,omitempty"`
	ClassParameters []string `json:"classParameters,omitempty"`
	// ExtensionClass is set if the operator class belongs to an extension.
	ExtensionClass ExtensionClass `json:"extensionClass,omitzero"`
	// Collation is an explicit collation, which must sort like the column's own. It is stored only so that the index's
	// definition is shown as it was written.
	Collation string `json:"collation,omitempty"`
	// Recollated is set if Column is computed, and is merely a column of the table with another collation.
	Recollated bool `json:"recollated,omitempty"`
	// OrderedKeys is set if the keys have the types.Order of their type. Before version.Results they were the bytes of
	// the values, and such keys can only serve equality. It must not change while keys exist.
	OrderedKeys bool `json:"labelKeys,omitempty"`
}

// KeyType returns the type with which a column of an index or of the partition key is encoded.
func (t *Table) KeyType(c IndexColumn) *types.T {
	if c.OrderedKeys {
		return t.Columns[c.Column-1].Type.WithOrderedKeys()
	}
	return t.Columns[c.Column-1].Type
}

// LosesOrder reports whether the keys of a column may have another order than its values.
func (t *Table) LosesOrder(c IndexColumn) bool {
	return !c.OrderedKeys && t.Column(c.Column).Type.NeedsOrderedKeys()
}

// WithKeysOf returns a copy of key columns with the encoding that new keys have at a cluster version.
func (t *Table) WithKeysOf(v version.Version, columns ...IndexColumn) []IndexColumn {
	columns = slices.Clone(columns)
	for i, c := range columns {
		columns[i].OrderedKeys = v >= version.Results && t.Column(c.Column).Type.NeedsOrderedKeys()
	}
	return columns
}

// ExtensionClass identifies an operator class of an extension.
type ExtensionClass struct {
	OID       ID `json:"oid"`
	Extension ID `json:"extension"`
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
	// Deferrable marks the index of a deferrable constraint. Unique is false for such an index, because it can hold
	// duplicate keys until they are checked at the end of the statement or at commit. A deferrable primary key
	// therefore is a secondary index of a table with a hidden row ID.
	Deferrable        bool `json:"deferrable,omitempty"`
	InitiallyDeferred bool `json:"initiallyDeferred,omitempty"`
	// Predicate is the computed column that holds the predicate of a partial index, or 0 if the index has all rows.
	Predicate ColumnID `json:"predicate,omitempty"`
	// Recorded is set if the index's expressions or predicate may give another result for the same row later. The index
	// then records the results from which each row's entries were made (rowenc.Records). It changes the layout of the
	// index's keys, so it can be set only before the index is built.
	Recorded bool `json:"recorded,omitempty"`
	// AfterSnapshot is set, in one transaction's private copy of the descriptor, if the index was built after that
	// transaction's snapshot. The transaction maintains the index and checks constraints with it, but its queries must
	// not read it, because the entries are not visible at its snapshot.
	AfterSnapshot bool `json:"-"`
	// Built is the cluster version at which the index was last built, or a lower one. See version.Results.
	Built version.Version `json:"built,omitempty"`
	// Job is the ID of the job that is building or dropping the index online, or 0.
	Job int64 `json:"job,omitempty"`
	// Comment is the comment on the index, and ConstraintComment the comment on its constraint.
	Comment           string `json:"comment,omitempty"`
	ConstraintComment string `json:"constraintComment,omitempty"`
	// Label is the index's name in MySQL's dialect, where names need to be unique only within a table. It is empty if
	// that name equals Name, which is unique in the schema. See KeyName.
	Label string `json:"label,omitempty"`
	// Parameters are the storage parameters, as in Table. Clustered marks the index that CLUSTER uses by default.
	Parameters []string `json:"parameters,omitempty"`
	Clustered  bool     `json:"clustered,omitempty"`
	// Parent is the OID of the partitioned index to which this index of a partition is attached, or 0. Incomplete marks
	// a partitioned index that some partition lacks, after CREATE INDEX ON ONLY.
	Parent     ID   `json:"parent,omitempty"`
	Incomplete bool `json:"incomplete,omitempty"`
	// ReplicaIdentity marks the index of REPLICA IDENTITY USING INDEX.
	ReplicaIdentity bool `json:"replicaIdentity,omitempty"`
	// Method is the access method, or "" for a B-tree.
	Method string `json:"method,omitempty"`
	// Exclusion is set for the index of an exclusion constraint. It has the operator for each key column, and is
	// replaced, never changed in place.
	Exclusion []types.OID `json:"exclusion,omitempty"`
	// Shards is the number of parts into which a hash of the first key column divides a B-tree, or 0 for none.
	Shards int `json:"shards,omitempty"`
	// Centroids is set for a vector index, unless the table had too few vectors when the index was built.
	Centroids *Centroids `json:"centroids,omitempty"`
}

// Centroids are the centers of the partitions of a vector index. They are immutable.
type Centroids struct {
	Mean []float32 `json:"mean"`
	// Offsets holds the difference between each centroid and Mean, in the compact form that sql/table/access defines.
	Offsets []byte `json:"offsets"`
	// SquaredRadii has, for each centroid, the largest squared distance of the vectors that its partition takes.
	SquaredRadii []float64 `json:"squaredRadii"`
	// Dimensions is that of the indexed values, and Vectors is their number when the centroids were chosen. Share is
	// the fraction of them that a search then had to read at least.
	Dimensions int     `json:"dimensions"`
	Vectors    int     `json:"vectors"`
	Share      float64 `json:"share"`
}

// BTree is the name of the default access method.
const BTree = "btree"

// MethodName returns the name of the index's access method.
func (ix *Index) MethodName() string { return cmp.Or(ix.Method, BTree) }

// IsOrdered reports whether the index is stored as a B-tree, with one entry per row in the order of its key columns.
// All other indexes are inverted, including that of an exclusion constraint whose method is btree. See
// sql/table/access.
func (ix *Index) IsOrdered() bool { return ix.Method == "" && ix.Exclusion == nil }

// DeclaredUnique reports whether the index was declared UNIQUE or PRIMARY KEY. Unless Unique is set too, the
// constraint is deferrable.
func (ix *Index) DeclaredUnique() bool { return ix.Unique || (ix.Deferrable && ix.Exclusion == nil) }

// ComputedColumnsOf returns the IDs of the computed columns that hold an index's expressions and predicate.
func (t *Table) ComputedColumnsOf(ix *Index) (ids []ColumnID) {
	for _, c := range t.ComputedColumns() {
		if ix.Predicate == c.ID || ix.IsKeyColumn(c.ID) {
			ids = append(ids, c.ID)
		}
	}
	return ids
}

// Check is a check constraint.
type Check struct {
	OID      ID         `json:"oid"`
	Name     string     `json:"name"`
	Expr     StoredSQL  `json:"expr"`
	Columns  []ColumnID `json:"columns"` // the columns that Expr refers to
	State    State      `json:"state,omitempty"`
	NotValid bool       `json:"notValid,omitempty"` // enforced for new rows, but not validated
	Comment  string     `json:"comment,omitempty"`
	// SourceExpr is the condition as the user wrote it, if that was in another dialect than Expr.
	SourceExpr string `json:"written,omitempty"`
	NoInherit  bool   `json:"noInherit,omitempty"`
	Inherited
}

func (c *Check) part() Part {
	return newPart("constraint", PgConstraint, c.OID, &c.Name, &c.Comment).withSearchableName()
}

func (c *Check) unshare() { c.Columns = slices.Clone(c.Columns) }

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
	// DeleteSets lists the columns that ON DELETE SET NULL or SET DEFAULT sets. It is empty for all of Columns.
	DeleteSets []ColumnID `json:"deleteSets,omitempty"`
	// ChecksOptional is set if a session can turn off the checks of this key with foreign_key_checks = 0.
	ChecksOptional bool `json:"waivable,omitempty"`
	// Firing says when the key is enforced on the table that has this copy of it.
	Firing KeyFiring `json:"firing,omitzero"`
	// Parent is the OID of the key from which this one was derived for a partition, or 0. ToPartition is set if that is
	// a partition of the referenced table, and not of the referencing one.
	Parent      ID   `json:"parent,omitempty"`
	ToPartition bool `json:"toPartition,omitempty"`
}

// Sets reports whether SET NULL or SET DEFAULT changes one of the key's columns when a referenced row is deleted or, if
// deleted is false, updated.
func (f *ForeignKey) Sets(column ColumnID, deleted bool) bool {
	return !deleted || len(f.DeleteSets) == 0 || slices.Contains(f.DeleteSets, column)
}

// Table is the descriptor of a base table, a materialized view, or a virtual table of pg_catalog or information_schema.
type Table struct {
	Header
	Schema   ID       `json:"schema"`
	Database ID       `json:"database"`
	Columns  []Column `json:"columns"` // ordered by ID, including dropped columns
	// Primary is the index that holds the rows. If the table has no PRIMARY KEY
	// its key is the hidden column rowid and Primary.Primary is false.
	Primary      Index              `json:"primary"`
	Indexes      []Index            `json:"indexes,omitempty"` // the secondary indexes, in any State
	Checks       []Check            `json:"checks,omitempty"`
	ForeignKeys  []ForeignKey       `json:"foreignKeys,omitempty"`
	ReferencedBy []ForeignKey       `json:"referencedBy,omitempty"`
	Statistics   []StatisticsObject `json:"statistics,omitempty"`
	NextColumn   ColumnID           `json:"nextColumn"`
	NextIndex    IndexID            `json:"nextIndex"`
	OnCommit     OnCommit           `json:"onCommit,omitempty"`
	// Home is the name of the schema for which MySQL's dialect has created a temporary table, and otherwise "".
	Home string `json:"home,omitempty"`
	// UnresolvedKeys are the foreign keys of MySQL's dialect that wait for their referenced tables.
	UnresolvedKeys []UnresolvedForeignKey `json:"awaited,omitempty"`
	// OptionalKeys names the foreign keys that a dump has yet to add, and that then get ChecksOptional. The slice is
	// replaced, never changed in place.
	OptionalKeys []string `json:"optionalKeys,omitempty"`
	// Order lists columns in the order of SELECT *, if FIRST or AFTER in MySQL's dialect has made that differ from the
	// order of their IDs. Columns that it does not list come last.
	Order []ColumnID `json:"order,omitempty"`
	// Query is set for a materialized view.
	// Unpopulated is set if the view cannot be read until it is refreshed (WITH NO DATA).
	Query       StoredSQL `json:"query,omitempty"`
	Unpopulated bool      `json:"unpopulated,omitempty"`
	// Foreign is set for a foreign table.
	Foreign *Foreign `json:"foreign,omitempty"`
	// Incremental is set for an incremental materialized view, and MaintainedViews for the tables that such views read.
	Incremental     *Incremental    `json:"incremental,omitempty"`
	MaintainedViews MaintainedViews `json:"maintainedViews,omitempty"`

	// Parameters are the storage parameters, each as "name=value". The slice is replaced, never changed in place.
	Parameters []string `json:"parameters,omitempty"`
	// Tenant is the column that the parameter colocate_by names, or 0. Only a rewrite may change it; see IndexPrefix.
	Tenant ColumnID `json:"tenant,omitempty"`
	// Unlogged records CREATE UNLOGGED TABLE for the system catalogs. Such a table is stored as durably as any other.
	Unlogged bool `json:"unlogged,omitempty"`
	// ReplicaIdentity is pg_class.relreplident, or 0 for the default.
	ReplicaIdentity byte        `json:"replicaIdentity,omitempty"`
	Publications    Memberships `json:"publications,omitempty"`
	// Truncations counts the TRUNCATE statements, so that a change stream can tell one from a rewrite.
	// TruncatedWith has the options of the last one, as in the Truncate message of pgoutput.
	Truncations   int64 `json:"truncations,omitempty"`
	TruncatedWith byte  `json:"truncatedWith,omitempty"`
	// RewrittenTo is the ID of the last primary index that a transaction built without changing any row itself.
	RewrittenTo IndexID `json:"rewrittenTo,omitempty"`
	// Flashbacks counts the flashbacks. RestoredFrom is the earliest time from which one has brought the table back
	// after it was dropped, and is empty if none has.
	Flashbacks   int64         `json:"flashbacks,omitempty"`
	RestoredFrom hlc.Timestamp `json:"restoredFrom,omitzero"`
	// CopyOf is the ID of the original if the table was copied with its database. It does not have the type ID, because
	// it is no reference: the original may be gone.
	CopyOf uint32 `json:"copyOf,omitempty"`
	// HadAuditedChild is set if the statistics may hold values of an audited table that is no longer a descendant.
	HadAuditedChild bool `json:"hadAuditedChild,omitempty"`
	// Authors are those of the expressions that were copied with LIKE or from a former parent. A new owner adopts them.
	Authors []Author `json:"authors,omitempty"`

	// Reindexing is set while REINDEX CONCURRENTLY waits for the users of a table that has no secondary index.
	Reindexing bool `json:"reindexing,omitempty"`

	// RowSecurity says that the Policies are enforced, and ForceRowSecurity that they apply to the owner as well.
	RowSecurity      bool     `json:"rowSecurity,omitempty"`
	ForceRowSecurity bool     `json:"forceRowSecurity,omitempty"`
	Policies         []Policy `json:"policies,omitempty"`

	Triggers Triggers `json:"triggers,omitempty"`
	Rules    Rules    `json:"rules,omitempty"`
	Inheritance
	// Hierarchy is set in the result of AsHierarchy.
	Hierarchy *Hierarchy `json:"-"`
	// View is set in the result of View.AsTable.
	View *View `json:"-"`
	// Past is set if the table is read at another time than the rest of its statement.
	Past *Past `json:"-"`
	// adaptation tells apart the copies that Transaction.adapt makes of one version. It is 0 in the original.
	adaptation uint64

	// Virtual generates the rows of a virtual table. It is nil for a stored table.
	Virtual *VirtualTable `json:"-"`
}

func (t *Table) partLists() []partList {
	return []partList{
		listOf((*[]Rule)(&t.Rules)), listOf((*[]Trigger)(&t.Triggers)), listOf(&t.Policies), listOf(&t.Statistics),
		listOf(&t.Checks),
	}
}

// IsVirtual reports whether the table has no storage.
func (t *Table) IsVirtual() bool { return t.Virtual != nil }

// Column returns the column with the given ID, in any state, or nil if it does not exist or has been dropped.
func (t *Table) Column(id ColumnID) *Column {
	// Column IDs are dense, so the ID gives the position unless the descriptor is corrupt.
	if i := int(id) - 1; i >= 0 && i < len(t.Columns) && t.Columns[i].ID == id && !t.Columns[i].Dropped {
		return &t.Columns[i]
	}
	if id == StoredRowColumn {
		return &storedRowColumn
	}
	if id.IsSystem() {
		return &systemColumns[systemColumnIndex(id)]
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
	return t.inOrder(visible)
}

// inOrder sorts columns that are in the order of their IDs into that of SELECT *.
func (t *Table) inOrder(columns []*Column) []*Column {
	if t.Order != nil {
		slices.SortFunc(columns, func(a, b *Column) int { return t.ColumnPosition(a.ID) - t.ColumnPosition(b.ID) })
	}
	return columns
}

// ColumnNames returns the names of the given columns.
func (t *Table) ColumnNames(ids []ColumnID) (names []string) {
	for _, id := range ids {
		names = append(names, t.Column(id).Name)
	}
	return names
}

// ColumnPosition returns a sort key for the column's position in SELECT *.
func (t *Table) ColumnPosition(id ColumnID) int {
	if i := slices.Index(t.Order, id); i >= 0 {
		return i
	}
	return len(t.Order) + int(id)
}

// Keys returns the primary key, if there is one, and the public indexes.
func (t *Table) Keys() []*Index {
	if t.HasPrimaryKey() {
		return append([]*Index{&t.Primary}, t.PublicIndexes()...)
	}
	return t.PublicIndexes()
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
		if !t.PartitionKey().IsKeyColumn(c.ID) && !slices.ContainsFunc(t.Indexes, func(ix Index) bool {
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

// StoredColumnIDs returns the IDs of StoredColumns.
func (t *Table) StoredColumnIDs() (ids []ColumnID) {
	for _, c := range t.StoredColumns() {
		ids = append(ids, c.ID)
	}
	return ids
}

// MaintainedIndexes returns the secondary indexes that writers must update.
func (t *Table) MaintainedIndexes() (maintained []*Index) {
	for i := range t.Indexes {
		if t.Indexes[i].State != Absent {
			maintained = append(maintained, &t.Indexes[i])
		}
	}
	return maintained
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

// HasPrimaryKey reports whether the table's rows are keyed by a PRIMARY KEY constraint. That is false if the constraint
// is deferrable.
func (t *Table) HasPrimaryKey() bool { return t.Primary.Primary }

// PrimaryKeyConstraint returns the index of the PRIMARY KEY constraint, even if it is deferrable, or nil.
func (t *Table) PrimaryKeyConstraint() *Index {
	if t.Primary.Primary {
		return &t.Primary
	}
	if i := slices.IndexFunc(t.Indexes, func(ix Index) bool { return ix.Primary }); i >= 0 {
		return &t.Indexes[i]
	}
	return nil
}

// IsKeyColumn reports whether the column is part of an index's key.
func (ix *Index) IsKeyColumn(id ColumnID) bool {
	return slices.ContainsFunc(ix.Columns, func(c IndexColumn) bool { return c.Column == id })
}

// KeyColumnIDs returns the IDs of the index's key columns, in order.
func (ix *Index) KeyColumnIDs() []ColumnID {
	ids := make([]ColumnID, len(ix.Columns))
	for i := range ix.Columns {
		ids[i] = ix.Columns[i].Column
	}
	return ids
}

// NeverNull reports whether readers can assume that the column has no NULLs.
func (c *Column) NeverNull() bool { return c.NotNull && !c.NotNullAfterSnapshot }

// IndexNamed returns the primary key or secondary index with the given name, or nil.
func (t *Table) IndexNamed(name string) *Index {
	if t.Primary.Primary && t.Primary.Name == name {
		return &t.Primary
	}
	for i := range t.Indexes {
		if t.Indexes[i].Name == name {
			return &t.Indexes[i]
		}
	}
	return nil
}

// DeclaredColumn returns the column that the definition of an index names for a key, or else its computed column.
func (t *Table) DeclaredColumn(k IndexColumn) *Column {
	c := t.Column(k.Column)
	if k.Recollated {
		return t.Column(c.Uses[0])
	}
	return c
}

// ConstraintNamed returns the OID of the table's constraint with a name, or 0.
func (t *Table) ConstraintNamed(name string) ID {
	if i := slices.IndexFunc(t.Checks, func(k Check) bool { return k.Name == name }); i >= 0 {
		return t.Checks[i].OID
	}
	if i := slices.IndexFunc(t.ForeignKeys, func(f ForeignKey) bool { return f.Name == name }); i >= 0 {
		return t.ForeignKeys[i].OID
	}
	if g := t.Triggers.ConstraintNamed(name); g != nil {
		return g.Constraint.OID
	}
	if ix := t.IndexNamed(name); ix != nil && ix.Constraint {
		return ix.ConstraintOID
	}
	return 0
}
