package parser

import "github.com/cairndb/cairn/sql/types/mysqltypes"

// Definitions are statements of DDL that are one to the client, with one command tag. They have a
// transaction of their own: one that is open is committed before.
type Definitions struct {
	Tag  string
	List []Node
	// Temporary: they are about temporary tables, and part of the transaction that is open.
	Temporary bool
}

// CreateTable is CREATE TABLE, also AS query.
type CreateTable struct {
	Name        TableName
	IfNotExists bool
	Temporary   bool
	Unlogged    bool
	Columns     []*ColumnDefinition
	Constraints []*Constraint
	Like        []LikeTable
	Inherits    []TableName
	PartitionBy string // "" if not partitioned
	PartitionOf *TableName
	Options     []Option
	OnCommit    string // "", preserve, delete, drop
	Tablespace  string
	// As is the query of CREATE TABLE AS; its column names stand in AsColumns.
	As         Node
	AsColumns  []string
	WithNoData bool
	OfType     *TypeName
}

// LikeTable is LIKE table in CREATE TABLE; Options is PostgreSQL's mask of
// INCLUDING.
type LikeTable struct {
	Table   TableName
	Options uint32
}

// ColumnDefinition is a column of CREATE TABLE and ADD COLUMN.
type ColumnDefinition struct {
	Position          Position
	Name              string
	Type              *TypeName
	Collation         []string
	CollationPosition Position
	Constraints       []*Constraint
	Options           []Option
	// Declared is set where Type stands for one of MySQL's.
	Declared *mysqltypes.Declaration
	// AutoIncrement gives it a sequence, as a serial type does.
	AutoIncrement bool
	Comment       string
}

// ConstraintKind is the kind of a Constraint.
type ConstraintKind uint8

// The kinds of constraints, of columns and of tables.
const (
	NullAllowed ConstraintKind = iota
	NotNull
	DefaultValue
	Check
	PrimaryKey
	Unique
	ForeignKey
	Identity
	Generated
	Exclusion
)

// Constraint is a constraint of a column or table.
type Constraint struct {
	Position   Position
	Kind       ConstraintKind
	Name       string     // "" if none is written
	Expression Expression // of Check, DefaultValue, Generated
	Columns    []string   // of PrimaryKey, Unique, ForeignKey of a table
	Including  []string
	UsingIndex string
	// NullsNotDistinct is of Unique.
	NullsNotDistinct bool
	// IndexOptions and IndexTablespace are of PrimaryKey and Unique.
	IndexOptions    []Option
	IndexTablespace string

	References        *TableName
	ReferencedColumns []string
	Match             MatchKind
	OnDelete          ReferentialAction
	OnUpdate          ReferentialAction
	OnDeleteColumns   []string

	// Always: GENERATED ALWAYS AS IDENTITY rather than BY DEFAULT.
	Always  bool
	Options []SequenceOption // of Identity

	Deferrable, InitiallyDeferred bool
	NotValid, NoInherit           bool
	// Waivable is of ForeignKey, see catalog.ForeignKey.
	Waivable bool
	// Written is of Check, see catalog.Check.
	Written string
}

// MatchKind is MATCH SIMPLE, FULL or PARTIAL.
type MatchKind uint8

// The kinds of matching.
const (
	MatchSimple MatchKind = iota
	MatchFull
	MatchPartial
)

// ReferentialAction is ON DELETE and ON UPDATE.
type ReferentialAction uint8

// The referential actions.
const (
	NoAction ReferentialAction = iota
	Restrict
	Cascade
	SetNull
	SetDefault
)

// IndexElement is a key column of an index, or an ON CONFLICT element.
type IndexElement struct {
	Position   Position
	Column     string     // or
	Expression Expression // of an expression index
	Descending bool
	NullsFirst bool
	Collation  []string
	Class      []string // operator class
}

// CreateIndex is CREATE INDEX.
type CreateIndex struct {
	Position         Position
	Name             string // "" : named by the system
	Table            TableName
	Method           string // btree if none is written
	Unique           bool
	NullsNotDistinct bool
	Concurrently     bool
	IfNotExists      bool
	Elements         []IndexElement
	Including        []string
	Where            Expression
	Options          []Option
	Tablespace       string
	// Local: Name must be unique within the table only, and is the first column's if there is none.
	Local bool
	// Implied: it is made only if no index begins with its columns.
	Implied bool
}

// CreateSchema is CREATE SCHEMA.
type CreateSchema struct {
	Name          string
	IfNotExists   bool
	Authorization string
	Elements      []Node
}

// CreateExtension is CREATE EXTENSION.
type CreateExtension struct {
	Name        string
	IfNotExists bool
	Options     []Option // schema, new_version, cascade
}

// CreateDatabase is CREATE DATABASE.
type CreateDatabase struct {
	Name    string
	Options []Option
}

// DropDatabase is DROP DATABASE.
type DropDatabase struct {
	Name     string
	IfExists bool
	Force    bool
}

// CreateView is CREATE VIEW.
type CreateView struct {
	Name      TableName
	Columns   []string
	Query     Query
	Text      string // the query's text as written
	Replace   bool
	Temporary bool
	Recursive bool
	Options   []Option
	Check     string // "", local, cascaded
	// Materialized view: a feature of its own.
	Materialized bool
	Tablespace   string
	IfNotExists  bool
	WithNoData   bool
	// AnyColumns: with Replace it may have other columns than before, if no view reads it.
	AnyColumns bool
}

// RefreshView is REFRESH MATERIALIZED VIEW.
type RefreshView struct {
	Name         TableName
	Concurrently bool
	WithNoData   bool
}

// CreateEnum is CREATE TYPE … AS ENUM.
type CreateEnum struct {
	Name   TableName
	Labels []string
}

// CreateComposite is CREATE TYPE … AS (…).
type CreateComposite struct {
	Name       TableName
	Attributes []*ColumnDefinition
}

// CreateDomain is CREATE DOMAIN.
type CreateDomain struct {
	Name        TableName
	Type        *TypeName
	Collation   []string
	Constraints []*Constraint
}

// AlterEnum is ALTER TYPE … ADD VALUE, or RENAME VALUE Old TO New.
type AlterEnum struct {
	Name TableName
	Old  *string // nil for ADD VALUE
	New  string
	// Neighbor, if it is not nil, is the label that the new one precedes or, with After, follows.
	Neighbor    *string
	After       bool
	IfNotExists bool
}

// AlterDomain is ALTER DOMAIN with one subcommand, of the kinds of ALTER TABLE's.
type AlterDomain struct {
	Name    TableName
	Command AlterCommand
}

// CreateFunction is CREATE FUNCTION.
type CreateFunction struct {
	Name       TableName
	Replace    bool
	Parameters []FunctionParameter
	Returns    *TypeName // nil: as the output parameters say
	// Options are those of the statement by PostgreSQL's names, "as" among them.
	Options []Option
	// MySQL: the body is in that dialect.
	MySQL bool
}

// FunctionParameter is a parameter of CREATE FUNCTION.
type FunctionParameter struct {
	Name    string
	Mode    ParameterMode
	Type    *TypeName
	Default Expression
}

// ParameterMode says which way a parameter goes.
type ParameterMode uint8

// The modes.
const (
	ParameterIn ParameterMode = iota
	ParameterOut
	ParameterInOut
	ParameterVariadic
	ParameterTable
)

// SequenceOption is an option of CREATE SEQUENCE.
type SequenceOption struct {
	Position Position
	Kind     SequenceOptionKind
	Value    int64
	// None: NO MINVALUE, NO MAXVALUE, NO CYCLE; RESTART without value; OWNED BY NONE.
	None  bool
	Names []string // of OWNED BY
	Type  *TypeName
}

// SequenceOptionKind is the kind of a SequenceOption.
type SequenceOptionKind uint8

// The options of sequences.
const (
	SequenceStart SequenceOptionKind = iota
	SequenceIncrement
	SequenceMinValue
	SequenceMaxValue
	SequenceCache
	SequenceCycle
	SequenceOwnedBy
	SequenceRestart
	SequenceType
	SequenceName
)

// CreateSequence is CREATE SEQUENCE.
type CreateSequence struct {
	Name        TableName
	IfNotExists bool
	Temporary   bool
	Unlogged    bool
	Options     []SequenceOption
}

// AlterSequence is ALTER SEQUENCE name options.
type AlterSequence struct {
	Name     TableName
	IfExists bool
	Options  []SequenceOption
}

// ObjectKind is what a DROP, COMMENT, RENAME, OWNER or GRANT is about.
type ObjectKind uint8

// The kinds of objects.
const (
	ObjectTable ObjectKind = iota
	ObjectIndex
	ObjectView
	ObjectSequence
	ObjectSchema
	ObjectDatabase
	ObjectColumn
	ObjectConstraint
	ObjectRole
	ObjectType
	ObjectFunction
	ObjectMaterializedView
	ObjectExtension
	ObjectDomain
	ObjectStatistics
	ObjectAttribute
	ObjectDomainConstraint
	ObjectOther
)

// Drop is DROP of anything that has names.
type Drop struct {
	Kind         ObjectKind
	Names        []TableName
	IfExists     bool
	Cascade      bool
	Concurrently bool
	// What names the kind where it is ObjectOther, as in "TRIGGER".
	What string
	// Parameters are the types of functions' parameters, by place in Names; nil where the
	// statement doesn't say them.
	Parameters [][]*TypeName
	// Orphan: views that read it stay, and fail until there is a relation of its name again. With
	// IfExists a relation of another kind counts as none.
	Orphan bool
}

// CreateStatistics is CREATE STATISTICS.
type CreateStatistics struct {
	Name        TableName
	IfNotExists bool
	Kinds       []string // none: all
	Columns     []string
	Table       TableName
}

// Truncate is TRUNCATE.
type Truncate struct {
	Tables          []TableName
	RestartIdentity bool
	Cascade         bool
}

// AlterTable is ALTER TABLE, INDEX, VIEW or SEQUENCE with subcommands.
type AlterTable struct {
	Kind     ObjectKind
	Table    TableName
	IfExists bool
	Commands []AlterCommand
}

// AlterCommandKind is the kind of an AlterCommand.
type AlterCommandKind uint8

// The subcommands of ALTER TABLE.
const (
	AddColumn AlterCommandKind = iota
	DropColumn
	AlterColumnType
	SetColumnDefault
	DropColumnDefault
	SetNotNull
	DropNotNull
	AddConstraint
	DropConstraint
	ValidateConstraint
	AlterConstraint
	ChangeOwner
	AddIdentity
	SetIdentity
	DropIdentity
	DropExpression
	EnableRowSecurity
	DisableRowSecurity
	ForceRowSecurity
	NoForceRowSecurity
	AlterNothing // asks for what no table is without
	SetStatistics
	SetStorageOptions
	ResetStorageOptions
	SetLogged
	SetUnlogged
	ClusterOn            // the index Name, or none
	ModifyColumn         // Name becomes all that Column says, but for its name and its keys
	MoveColumn           // Name comes after the one of NewName, or first
	DropKey              // Name is as catalog.Table.KeyNamed takes it
	RenameKey            // likewise, to NewName
	RestartAutoIncrement // at Next, or above the largest value
	OtherAlter           // What names it
)

// AlterCommand is one subcommand of ALTER TABLE.
type AlterCommand struct {
	Position   Position
	Kind       AlterCommandKind
	Name       string // of the column or constraint
	Column     *ColumnDefinition
	Type       *TypeName
	Collation  []string // of Type
	Using      Expression
	Default    Expression
	Constraint *Constraint
	Owner      string
	IfExists   bool // also IF NOT EXISTS of ADD COLUMN
	Cascade    bool
	Options    []Option
	Sequence   []SequenceOption
	Target     int32 // of SET STATISTICS; -1: the default
	What       string
	NewName    string
	Next       int64
	// Narrow is of DropColumn: indexes that have other columns too stay, with those, and views as with Drop.Orphan.
	Narrow bool
}

// Rename is ALTER … RENAME.
type Rename struct {
	Kind     ObjectKind
	Table    TableName // the relation, or what has only a name
	Name     string    // of the column or constraint
	NewName  string
	IfExists bool
	// RelationKind is the kind of Table for ObjectColumn and ObjectConstraint.
	RelationKind ObjectKind
}

// SetSchema is ALTER … SET SCHEMA.
type SetSchema struct {
	Kind     ObjectKind
	Table    TableName
	Schema   string
	IfExists bool
}

// ChangeOwnerOf is ALTER … OWNER TO for what isn't a relation.
type ChangeOwnerOf struct {
	Kind  ObjectKind
	Name  TableName
	Owner string
	// Parameters are the types of a function's parameters, or nil if the statement does not give them.
	Parameters []*TypeName
}

// Comment is COMMENT ON.
type Comment struct {
	Kind  ObjectKind
	Table TableName
	Name  string // of the column or constraint
	// Parameters are the types of a function's parameters, or nil if the statement does not give them.
	Parameters []*TypeName
	// Text is the comment; Null removes it.
	Text string
	Null bool
}

// CreateRole is CREATE ROLE, USER or GROUP.
type CreateRole struct {
	Name    string
	User    bool
	Options []Option
}

// AlterRole is ALTER ROLE … with options, or SET, or ALTER GROUP with members.
type AlterRole struct {
	Name string
	// DropMembers: the option rolemembers names those that leave.
	DropMembers bool
	Options     []Option
	Set         *Set
	// Database is that of IN DATABASE, with Set.
	Database string
}

// DropRole is DROP ROLE.
type DropRole struct {
	Names    []string
	IfExists bool
}

// Grant is GRANT or REVOKE of privileges on objects.
type Grant struct {
	Revoke bool
	// Privileges is empty for ALL without a column list.
	Privileges []Privilege
	Kind       ObjectKind
	Names      []TableName
	// Parameters are as in Drop.
	Parameters  [][]*TypeName
	AllInSchema bool
	Roles       []string
	GrantOption bool
	Cascade     bool
	Grantor     string // of GRANTED BY, or ""
}

// Privilege is one privilege in GRANT or REVOKE. Name is empty for ALL, and Columns for the whole object.
type Privilege struct {
	Name    string
	Columns []string
}

// AlterDefaultPrivileges is ALTER DEFAULT PRIVILEGES. Action has no Names.
type AlterDefaultPrivileges struct {
	Roles, Schemas []string
	Action         *Grant
}

// Policy has the parts that CREATE POLICY and ALTER POLICY share. Clauses that are not written are nil.
type Policy struct {
	Name         string
	Table        TableName
	Roles        []string
	Using, Check Expression
}

// CreatePolicy is CREATE POLICY.
type CreatePolicy struct {
	Policy
	Command     string // all, select, insert, update or delete
	Restrictive bool
}

// AlterPolicy is ALTER POLICY, with NewName for RENAME TO.
type AlterPolicy struct {
	Policy
	NewName string
}

// DropPolicy is DROP POLICY.
type DropPolicy struct {
	Name     string
	Table    TableName
	IfExists bool
}

// DropOwned is DROP OWNED.
type DropOwned struct {
	Roles   []string
	Cascade bool
}

// ReassignOwned is REASSIGN OWNED.
type ReassignOwned struct {
	Roles []string
	Owner string
}

// GrantRole is GRANT role TO role.
type GrantRole struct {
	Revoke  bool
	Granted []string
	Roles   []string
	Admin   bool   // the statement grants or revokes the admin option
	Grantor string // of GRANTED BY, or ""
}

// SplitAt is ALTER TABLE|INDEX … SPLIT AT VALUES, an extension, or with Undo
// UNSPLIT AT VALUES.
type SplitAt struct {
	Undo  bool
	Index bool
	Table TableName
	Rows  [][]Expression
}

// AlterDatabase is ALTER DATABASE name SET and other options.
type AlterDatabase struct {
	Name    string
	Options []Option
	Set     *Set
}

func (*Definitions) statement()            {}
func (*CreateTable) statement()            {}
func (*CreateIndex) statement()            {}
func (*CreateSchema) statement()           {}
func (*CreateDatabase) statement()         {}
func (*DropDatabase) statement()           {}
func (*CreateView) statement()             {}
func (*CreateSequence) statement()         {}
func (*CreateStatistics) statement()       {}
func (*CreateExtension) statement()        {}
func (*AlterSequence) statement()          {}
func (*Drop) statement()                   {}
func (*Truncate) statement()               {}
func (*AlterTable) statement()             {}
func (*Rename) statement()                 {}
func (*SetSchema) statement()              {}
func (*ChangeOwnerOf) statement()          {}
func (*Comment) statement()                {}
func (*CreateRole) statement()             {}
func (*AlterRole) statement()              {}
func (*DropRole) statement()               {}
func (*Grant) statement()                  {}
func (*GrantRole) statement()              {}
func (*AlterDefaultPrivileges) statement() {}
func (*CreatePolicy) statement()           {}
func (*AlterPolicy) statement()            {}
func (*DropPolicy) statement()             {}
func (*DropOwned) statement()              {}
func (*ReassignOwned) statement()          {}
func (*SplitAt) statement()                {}
func (*AlterDatabase) statement()          {}
func (*RefreshView) statement()            {}
func (*CreateEnum) statement()             {}
func (*CreateComposite) statement()        {}
func (*CreateDomain) statement()           {}
func (*CreateFunction) statement()         {}
func (*AlterEnum) statement()              {}
func (*AlterDomain) statement()            {}
