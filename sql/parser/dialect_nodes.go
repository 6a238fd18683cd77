package parser

// This file holds the nodes that only sql/mysql/mysqlparser produces, and explains the fields of shared nodes that only
// it sets.
//
// LooseCoercion, on expressions, joins, set operations and VALUES, selects MySQL's coercion rules. Operands of
// different types are converted as sql/mysql/mysqltypes specifies, where PostgreSQL would report an error. For example,
// 1 = '1x' is true. Integer arithmetic is done in 64 bits, division returns a decimal, and division by zero
// returns NULL.
//
// MySQLSemantics, on statements, selects MySQL's types and conversions for results and stored values. In addition:
//   - In a Select, expressions in HAVING, GROUP BY and ORDER BY can use the aliases of the select list, and a column
//     that is functionally dependent on the grouped columns need not be grouped.
//   - In an Insert, NULL and 0 in an AUTO_INCREMENT column take the next value of its sequence.
//   - In an Update, each assignment sees the results of the assignments before it.
//
// The other MySQL-only fields each select one behavior, and are described where they are declared:
//
//	queries  Select.AnyValues, Target.Label, OrderItem.EnumOrder, TableReference.Hints, Binary.Signed, IsNonZero,
//	         Call.PrefersStored, TableName.MySQL
//	writes   Insert.IgnoreErrors and Recomputed, OnConflict.InOrder and Replace, Update.Joined, Delete.Targets
//	DDL      ColumnDefinition.Declared and AutoIncrement, Constraint.ObeysForeignKeyChecks and Written,
//	         CreateFunction.MySQL, CreateIndex.TableScopedName and IfNotCovered, CreateView.AnyColumns and
//	         Source, Drop.KeepDependentViews, Rename.ViewsKeepNames and InCurrentSchema,
//	         AlterCommand.NarrowIndexes, and the subcommands from ModifyColumn to RestartAutoIncrement
//	session  Statement.Notices and Diagnostic, Prepare.Replace and KeepsSearchPath

// DDLBatch is a list of DDL statements that the client wrote as one statement, and that therefore has one command tag.
// It runs in a transaction of its own, and an open transaction is committed first.
type DDLBatch struct {
	Tag  string
	List []Node
	// Temporary is set if the statements concern temporary tables. They then run in the open transaction.
	Temporary bool
}

// Variable is the user variable @name or, if System is set, the system variable @@name.
type Variable struct {
	Position Position
	Name     string // in lower case
	System   bool
}

// IndexHint is USE INDEX, IGNORE INDEX or FORCE INDEX, which restrict the indexes that may be used to read a table.
type IndexHint struct {
	Keys []string // index names, as the table's KeyNamed accepts them
	// Ignore excludes these indexes. Force prefers any of them to a full table scan.
	Ignore, Force bool
}

// Listing is the result of a SHOW statement, such as SHOW COLUMNS, used as a table in FROM.
type Listing struct {
	Position Position
	What     string    // "columns", "create table"
	Table    TableName // only Schema is set when tables are listed
	Full     bool
	// Subject is the index of the column that can also be referred to as ListingSubject, or -1.
	Subject int
}

// ListingSubject is an alias for the column of a Listing that the LIKE clause of SHOW filters on.
const ListingSubject = "?subject?"

// SetVariables assigns to variables. All values are computed before the first is assigned.
type SetVariables struct{ List []VariableAssignment }

// VariableAssignment is one assignment of SetVariables. Value may be a *Default.
type VariableAssignment struct {
	Variable Variable
	Value    Expression
}

// Use is USE, which makes a schema the only entry of the search path.
type Use struct{ Schema string }

// LockTables is LOCK TABLES, which commits the open transaction and begins one that holds the given locks. Without
// locks it is UNLOCK TABLES, which commits that transaction.
type LockTables struct{ Locks []*LockTable }

func (*DDLBatch) statement()      {}
func (*SetVariables) statement()  {}
func (*Use) statement()           {}
func (*LockTables) statement()    {}
func (*Listing) tableExpression() {}
func (*Variable) expression()     {}
func (e *Variable) At() Position  { return e.Position }
