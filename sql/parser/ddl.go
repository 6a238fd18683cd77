package parser

import (
	"github.com/cairndb/cairn/sql/types/declaration"
)

// CreateTable is CREATE TABLE or CREATE TABLE ... AS query.
type CreateTable struct {
	// SelectInto is set if the statement was written as SELECT … INTO.
	SelectInto  bool
	Name        TableName
	IfNotExists bool
	Temporary   bool
	Unlogged    bool
	Columns     []*ColumnDefinition
	Constraints []*Constraint
	Like        []LikeTable
	Inherits    []TableName
	PartitionBy *PartitionKey // nil if not partitioned
	PartitionOf *TableName
	Bound       *PartitionBound // set with PartitionOf
	Options     []Option
	OnCommit    string // "", preserve, delete, drop
	Tablespace  string
	// As is the query of CREATE TABLE AS, and AsColumns is its column list.
	As         Node
	AsColumns  []string
	WithNoData bool
	OfType     *TypeName
	Foreign    *ForeignClause // set for CREATE FOREIGN TABLE
}

// LikeTable is the LIKE clause of CREATE TABLE. Options is PostgreSQL's bit mask of INCLUDING options.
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
	// Declared holds the type and attributes that the column was declared with in MySQL mode. Type is then its
	// storage type.
	Declared *declaration.Column
	// Compression is the method of the clause COMPRESSION, or "".
	Compression string
	// Storage is the mode of the clause STORAGE, or "".
	Storage string
	// AutoIncrement gives the column a sequence, as a serial type does.
	AutoIncrement bool
	Comment       string
}

// ConstraintKind is the kind of a Constraint.
type ConstraintKind uint8

// The kinds of column and table constraints.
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
	Expression Expression // for Check, DefaultValue and Generated
	Columns    []string   // for a table's PrimaryKey, Unique and ForeignKey
	Including  []string
	UsingIndex string
	// NullsNotDistinct applies to Unique.
	NullsNotDistinct bool
	// IndexOptions and IndexTablespace apply to PrimaryKey and Unique.
	IndexOptions    []Option
	IndexTablespace string
	// Index describes an Exclusion. Its Table is not set.
	Index *CreateIndex

	References        *TableName
	ReferencedColumns []string
	Match             MatchKind
	OnDelete          ReferentialAction
	OnUpdate          ReferentialAction
	OnDeleteColumns   []string

	// Always is set for GENERATED ALWAYS AS IDENTITY, as opposed to BY DEFAULT.
	Always  bool
	Options []SequenceOption // for Identity

	Deferrable, InitiallyDeferred bool
	NotValid, NoInherit           bool
	// ObeysForeignKeyChecks marks a foreign key that a session can disable with foreign_key_checks = 0.
	ObeysForeignKeyChecks bool
	// Written is the text of a Check as the user wrote it, for SHOW CREATE TABLE.
	Written string
}

// MatchKind is MATCH SIMPLE, FULL or PARTIAL.
type MatchKind uint8

// The match types of a foreign key.
const (
	MatchSimple MatchKind = iota
	MatchFull
	MatchPartial
)

// ReferentialAction is the action of a foreign key's ON DELETE or ON UPDATE clause.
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
	Column     string     // empty if Expression is set
	Expression Expression // for an expression index
	Descending bool
	NullsFirst bool
	Collation  []string
	Class      []string // operator class
	// ClassOptions are the parameters of Class.
	ClassOptions []Option
	// OrderClause is "ASC/DESC" or "NULLS FIRST/LAST" if such a clause was written.
	OrderClause string
}

// CreateIndex is CREATE INDEX.
type CreateIndex struct {
	Position         Position
	Name             string // empty if the system chooses the name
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
	// Exclusion is set if this describes the index of an exclusion constraint. It has the possibly qualified name of
	// the operator for each element.
	Exclusion [][]string
	// TableScopedName is set if Name needs to be unique only within the table, as in MySQL, rather than within the
	// schema. An empty Name then defaults to the name of the first column.
	TableScopedName bool
	// IfNotCovered creates the index only if no existing index begins with the same columns.
	IfNotCovered bool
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
	Source    *declaration.View // the statement, if it is in MySQL's dialect
	Replace   bool
	Temporary bool
	Recursive bool
	Options   []Option
	Check     string // "", local, cascaded
	// Materialized is set for CREATE MATERIALIZED VIEW.
	Materialized bool
	Tablespace   string
	IfNotExists  bool
	WithNoData   bool
	// AnyColumns allows CREATE OR REPLACE VIEW to change the view's columns in any way, as in MySQL, provided that no
	// other view depends on it.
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
	// Neighbor is the existing label in ADD VALUE ... BEFORE or AFTER, or nil if there is no such clause. The field
	// After says which of the two was written.
	Neighbor    *string
	After       bool
	IfNotExists bool
}

// AlterDomain is ALTER DOMAIN. It has one subcommand, represented like those of ALTER TABLE.
type AlterDomain struct {
	Name    TableName
	Command AlterCommand
}

// CreateFunction is CREATE FUNCTION or CREATE PROCEDURE.
type CreateFunction struct {
	Name       TableName
	Replace    bool
	Procedure  bool
	Parameters []FunctionParameter
	Returns    *TypeName // nil if the output parameters determine the result
	RoutineOptions
	// Standard is the body if it is written as RETURN or BEGIN ATOMIC.
	Standard *StandardBody
	// MySQL is set if the body is written in MySQL's dialect.
	MySQL bool
}

// RoutineOptions are the options of CREATE FUNCTION and ALTER FUNCTION.
type RoutineOptions struct {
	// Options uses PostgreSQL's option names. A body that is written as a string is the option "as".
	Options []Option
	// Settings are the SET and RESET clauses in order.
	Settings []*Set
}

// StandardBody is the body of a SQL routine in the syntax of the SQL standard.
type StandardBody struct {
	// Statements are the statements of BEGIN ATOMIC. RETURN x is represented as SELECT x, and Returns has the indexes
	// of those statements.
	Statements []Node
	Returns    []int
	// Atomic is false if the body is a single RETURN, without BEGIN ATOMIC.
	Atomic bool
}

// AlterFunction is ALTER FUNCTION, PROCEDURE or ROUTINE with a list of options.
type AlterFunction struct {
	Kind ObjectKind
	Name TableName
	// Parameters are the types of the routine's parameters, or nil if the statement does not give them.
	Parameters []*TypeName
	RoutineOptions
}

// FunctionParameter is a parameter of CREATE FUNCTION.
type FunctionParameter struct {
	Name    string
	Mode    ParameterMode
	Type    *TypeName
	Default Expression
}

// ParameterMode is the direction of a function parameter: IN, OUT and so on.
type ParameterMode uint8

// The parameter modes.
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
	// None is set for NO MINVALUE, NO MAXVALUE, NO CYCLE, OWNED BY NONE, and RESTART without a value.
	None  bool
	Names []string // for OWNED BY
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

// CreateStatistics is CREATE STATISTICS.
type CreateStatistics struct {
	Name        TableName
	IfNotExists bool
	Kinds       []string // empty for all kinds
	Columns     []string
	Expressions []Expression
	Table       TableName
}

// AlterStatistics is ALTER STATISTICS ... SET STATISTICS.
type AlterStatistics struct {
	Name     TableName
	IfExists bool
	Target   int32 // -1 for the default
}

func (*AlterStatistics) statement() {}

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
	SetExpression // Default is the generation expression
	EnableRowSecurity
	DisableRowSecurity
	ForceRowSecurity
	NoForceRowSecurity
	// The next four subcommands apply to the trigger Name or, if that is empty, to ALL or USER (see UserTriggers).
	EnableTrigger
	DisableTrigger
	EnableReplicaTrigger
	EnableAlwaysTrigger
	// The next four subcommands apply to the rule Name.
	EnableRule
	DisableRule
	EnableReplicaRule
	EnableAlwaysRule
	// AddColumnConstraints is not written. It adds the constraints in the definitions of the statement's new columns.
	AddColumnConstraints
	AlterNothing // a no-op, such as SET WITHOUT OIDS
	SetStatistics
	SetStorageOptions
	ResetStorageOptions
	SetColumnStorage // Value is the mode
	SetCompression   // Value is the method
	SetColumnOptions
	ResetColumnOptions
	SetTablespace      // Name is the tablespace
	SetReplicaIdentity // Value is pg_class.relreplident, and Name the index, if any
	SetForeignOptions
	SetLogged
	SetUnlogged
	ClusterOn    // CLUSTER ON Name, or SET WITHOUT CLUSTER if Name is empty
	ModifyColumn // redefines column Name as Column, keeping its name and keys
	MoveColumn   // moves column Name to just after column NewName, or to the front if NewName is empty
	DropKey      // drops the index with the MySQL key name Name, such as PRIMARY (see the table's KeyNamed method)
	RenameKey    // renames the index with the MySQL key name Name to NewName
	// AUTO_INCREMENT = Next; the counter restarts no lower than just above the column's largest value
	RestartAutoIncrement
	AttachPartition
	DetachPartition
	FinalizeDetach // DETACH PARTITION … FINALIZE
	AddParent      // INHERIT
	DropParent     // NO INHERIT
	SetOfType      // OF Type
	DropOfType     // NOT OF
	OtherAlter     // an unsupported subcommand, which What names
)

// AlterCommand is one subcommand of ALTER TABLE.
type AlterCommand struct {
	Position   Position
	Kind       AlterCommandKind
	Name       string // the name of the column or constraint
	Column     *ColumnDefinition
	Type       *TypeName
	Collation  []string // the collation of Type
	Using      Expression
	Default    Expression
	Constraint *Constraint
	Owner      string
	IfExists   bool // IF EXISTS, or IF NOT EXISTS for ADD COLUMN
	Cascade    bool
	Options    []Option
	Sequence   []SequenceOption
	Target     int32 // the target of SET STATISTICS, or -1 for the default
	What       string
	Value      string
	// Number is the position of the column if ALTER INDEX identifies it by that.
	Number  int
	NewName string
	Next    int64
	// NarrowIndexes makes DropColumn remove the column from multi-column indexes instead of dropping them. Dependent
	// views are treated as with Drop.KeepDependentViews.
	NarrowIndexes bool
	// Foreign is the list of SetForeignOptions.
	Foreign []ForeignOption
	// UserTriggers is set for ENABLE TRIGGER USER and DISABLE TRIGGER USER.
	UserTriggers bool
	// Other is the partition or the parent. Bound is set for AttachPartition of a table, and Concurrently for
	// DetachPartition.
	Other        TableName
	Bound        *PartitionBound
	Concurrently bool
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
	// DropMembers is set if the option rolemembers lists members to remove rather than to add.
	DropMembers bool
	Options     []Option
	Set         *Set
	// Database is the IN DATABASE clause of ALTER ROLE … SET.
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
	// Objects are the names of schemas if AllInSchema is set.
	Objects     []ObjectName
	AllInSchema bool
	Roles       []string
	GrantOption bool
	Cascade     bool
	Grantor     string // the role of GRANTED BY, or ""
}

// Privilege is one privilege in GRANT or REVOKE. Name is empty for ALL, and Columns for the whole object.
type Privilege struct {
	Name    string
	Columns []string
}

// AlterDefaultPrivileges is ALTER DEFAULT PRIVILEGES. Action has no Objects.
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

// AlterPolicy is ALTER POLICY with new roles or conditions.
type AlterPolicy struct{ Policy }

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
	Options []Option // admin, inherit and set, which are false in REVOKE
	Cascade bool
	Grantor string // the role of GRANTED BY, or ""
}

// SplitAt is Cairn's ALTER TABLE|INDEX … SPLIT AT VALUES, or UNSPLIT AT VALUES if Undo is set.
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
func (*Truncate) statement()               {}
func (*AlterTable) statement()             {}
func (*CreateRole) statement()             {}
func (*AlterRole) statement()              {}
func (*DropRole) statement()               {}
func (*Grant) statement()                  {}
func (*GrantRole) statement()              {}
func (*AlterDefaultPrivileges) statement() {}
func (*CreatePolicy) statement()           {}
func (*AlterPolicy) statement()            {}
func (*DropOwned) statement()              {}
func (*ReassignOwned) statement()          {}
func (*SplitAt) statement()                {}
func (*AlterDatabase) statement()          {}
func (*RefreshView) statement()            {}
func (*CreateEnum) statement()             {}
func (*CreateComposite) statement()        {}
func (*CreateDomain) statement()           {}
func (*AlterFunction) statement()          {}
func (*CreateFunction) statement()         {}
func (*AlterEnum) statement()              {}
func (*AlterDomain) statement()            {}
