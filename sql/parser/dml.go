package parser

import "slices"

// Insert is INSERT.
type Insert struct {
	With       *With
	Table      TableName
	Alias      string
	Columns    []InsertColumn
	Source     Query // nil for DEFAULT VALUES
	Overriding Overriding
	OnConflict *OnConflict
	Returning  []Target
	// MySQLSemantics selects MySQL's rules for INSERT; see dialect_nodes.go.
	MySQLSemantics bool
	// IgnoreErrors is set for INSERT IGNORE. A value that does not fit its column raises a warning, and the nearest
	// value that fits is stored.
	IgnoreErrors bool
	// Recomputed allows VALUES to supply values for generated columns, as MariaDB's dumps do. They are treated as
	// DEFAULT.
	Recomputed bool
	// FillsNewTable is set for the INSERT of CREATE TABLE AS or of a materialized view, which needs no privilege.
	FillsNewTable bool
}

// InsertColumn is a target column.
type InsertColumn struct {
	Position Position
	Name     string
	Steps    []IndirectionStep
	Table    string // the column's table qualifier in a joined Update, if written
}

// Overriding is OVERRIDING SYSTEM|USER VALUE.
type Overriding uint8

// The forms of the OVERRIDING clause.
const (
	OverridingNone Overriding = iota
	OverridingUser
	OverridingSystem
)

// OnConflict is ON CONFLICT.
type OnConflict struct {
	Position Position
	// The arbiter, which is the unique index whose conflicts the clause handles, is given by Elements (ON CONFLICT
	// (columns)), by Constraint (ON CONSTRAINT name), or not at all.
	Elements   []IndexElement
	Predicate  Expression // WHERE of a partial index
	Constraint string
	Update     bool // DO UPDATE; else DO NOTHING
	Set        []Assignment
	Where      Expression
	// InOrder is set for MySQL's INSERT IGNORE, ON DUPLICATE KEY UPDATE and REPLACE. A conflict on any unique index
	// counts, and each row sees the effects of the rows before it. Replace is also set for REPLACE, which deletes the
	// conflicting rows.
	InOrder, Replace bool
}

// Assignment is column = value, or (columns) = row.
type Assignment struct {
	Position Position
	Columns  []InsertColumn
	// Value is the new value. For several columns it is a *Row, a *Subquery or another row value.
	Value Expression
	// Multiple is set if the assignment was written as (…) = ….
	Multiple bool
}

// Update is UPDATE.
type Update struct {
	With      *With
	Table     TableName
	Alias     *Alias
	Set       []Assignment
	From      []TableExpression
	Where     Expression
	Cursor    string // WHERE CURRENT OF
	Returning []Target
	// Joined marks a multi-table UPDATE. From lists all relations, Table is empty, and the relations whose columns are
	// assigned are updated.
	Joined bool
	// MySQLSemantics selects MySQL's rules for UPDATE; see dialect_nodes.go.
	MySQLSemantics bool
	Tail           // ORDER BY and LIMIT only
}

// Delete is DELETE.
type Delete struct {
	With      *With
	Table     TableName
	Alias     *Alias
	Using     []TableExpression
	Where     Expression
	Cursor    string
	Returning []Target
	// Targets replaces Table in a multi-table DELETE. It names the relations of Using whose rows are deleted.
	Targets []TableName
	Tail    // ORDER BY and LIMIT only
}

// Merge is MERGE.
type Merge struct {
	With      *With
	Table     TableName
	Alias     *Alias
	Source    TableExpression
	On        Expression
	Clauses   []MergeClause
	Returning []Target
}

// MergeKind is the action of a WHEN clause of MERGE.
type MergeKind uint8

// The actions of MERGE.
const (
	MergeNothing MergeKind = iota
	MergeInsert
	MergeUpdate
	MergeDelete
)

// Has reports whether the statement has a WHEN clause of a kind.
func (m *Merge) Has(match MergeMatch) bool {
	return slices.ContainsFunc(m.Clauses, func(c MergeClause) bool { return c.Match == match })
}

// MergeMatch says to which rows a WHEN clause applies. Its value is the clause's text.
type MergeMatch string

// The kinds of WHEN clause.
const (
	Matched            MergeMatch = "MATCHED"
	NotMatchedByTarget MergeMatch = "NOT MATCHED"
	NotMatchedBySource MergeMatch = "NOT MATCHED BY SOURCE"
)

// MergeClause is WHEN [NOT] MATCHED [AND Condition] THEN ….
type MergeClause struct {
	Match     MergeMatch
	Condition Expression
	Kind      MergeKind
	Set       []Assignment // for MergeUpdate
	// The remaining fields are for MergeInsert. Values is empty for DEFAULT VALUES.
	Columns    []InsertColumn
	Overriding Overriding
	Values     []Expression
}

func (*Insert) statement() {}
func (*Update) statement() {}
func (*Delete) statement() {}
func (*Merge) statement()  {}
