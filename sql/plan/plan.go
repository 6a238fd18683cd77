// Package opt turns syntax trees into plans: it resolves names and types
// (binding), rewrites what it bound (normalization, decorrelation), and chooses
// indexes, join orders and methods by cost.
//
//	parser.Node → bind → Node → normalize, push, prune → memo → Plan → sql/exec
//
// Rewrites that always help are done on the tree: subqueries become joins
// (unnest.go, pullup.go), conditions move down (pushdown.go), what equality implies
// is added (equality.go), what keys make redundant goes (redundant.go). Where cost
// decides, the memo has the alternatives (memo.go): indexes (access*.go), orders
// (ordering.go), ways to group (physical.go), orders and methods of joins (join_*.go).
//
// Plans are immutable once made, and may be cached and run by several sessions
// at once. Columns have ids that are unique in a plan: expressions refer to
// ids, and whoever runs a node finds out where in its input's batch an id is.
package plan

import (
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// Plan is a statement that is ready to run.
type Plan struct {
	// Bytes estimates the memory that the plan takes.
	Bytes int64
	Root  Node
	// Columns are what the client gets, in order; none for statements that
	// return no rows.
	Columns []ResultColumn
	// RowKeys is how many of the last Columns of a cursor are not for the client: the primary keys of its rows.
	RowKeys int
	// Parameters are the types of $1, $2, ….
	Parameters []*types.T
	// AutoParameters says, for a plan with open literals, what each parameter is made of.
	AutoParameters []AutoParameter
	// ConstantExpressions are expressions of open literals alone: where one can't be worked out the
	// statement fails, even if no row would come to it. See failureIn.
	ConstantExpressions []Scalar
	// Names and types of the plan's columns, by ColumnID - 1.
	Metadata []ColumnMetadata
	Tag      Tag
	// ReadOnly: it writes nothing and takes no locks.
	ReadOnly bool
	// Written are the tables whose rows it changes or locks, without those that referential actions reach.
	Written []*catalog.Table
	// Volatile: it calls a volatile function, so running it again could be observed.
	Volatile bool
	// ParameterSensitive: for some values of the parameters another plan may be much better, see
	// Context.Values.
	ParameterSensitive bool
	// Epoch is the catalog's at planning; 0: not to be cached.
	Epoch uint64
	// Volatile parts that must not be evaluated at planning are left in; what
	// depends on settings (time zone, search path) was resolved at planning:
	// Settings names them, so that a cached plan is dropped when they change.
	Settings []string
	// DependsOnLiterals: for other values of its open literals it is not the plan that binding them would give.
	DependsOnLiterals bool
	// Strict: a warning about a value is an error (types.Context.Warn).
	Strict bool
}

// Tag is the kind of a command tag.
type Tag uint8

// The tags of planned statements.
const (
	TagSelect Tag = iota
	TagInsert
	TagUpdate
	TagDelete
	TagMerge
)

// ResultColumn is a column of a statement's result.
type ResultColumn struct {
	ID   ColumnID
	Name string
	Type *types.T
	// Table and Attribute are the table and the attribute number of the column that it comes from unchanged, else 0.
	Table     catalog.ID
	Attribute int
	// Label is as in parser.Target.
	Label string
}

// ColumnMetadata describes a column of a plan, for EXPLAIN and RowDescription.
type ColumnMetadata struct {
	Name string
	Type *types.T
	// Relation is what the query calls the relation that it is a column of; "" if it is of
	// none.
	Relation  string
	Table     catalog.ID
	Attribute catalog.ColumnID

	Source *catalog.Table // the descriptor of Table
}

// SetSource records that the column is a column of a table.
func (m *ColumnMetadata) SetSource(t *catalog.Table, column catalog.ColumnID) {
	m.Table, m.Attribute, m.Source = t.ID, column, t
}

// Node is an operator of a plan. The concrete types are the pointers of this
// file.
type Node interface {
	// Output are the ids of the columns that the node yields, in the order in
	// which they stand in its batches.
	Output() []ColumnID
	// Inputs are the nodes below.
	Inputs() []Node
	// Estimated returns what the planner expects of it.
	Estimated() *Estimate
}

// Estimate is what the planner expects of a node.
type Estimate struct {
	Rows float64
	// Startup is the cost until the first row, Cost that of all rows.
	Startup, Cost float64
}

// Estimated returns e itself: it makes every type that embeds Estimate answer.
func (e *Estimate) Estimated() *Estimate { return e }

// TableColumn is a table's column as a plan's column.
type TableColumn struct {
	ID     ColumnID
	Column catalog.ColumnID
}

// Scan reads an index of a base table in the order of its keys.
type Scan struct {
	Estimate
	Table *catalog.Table
	// Index has all Columns, see rowenc.Layout.Contains.
	Index   *catalog.Index
	Columns []TableColumn
	// Spans are what is read, in rising order and disjoint as far as the planner
	// knows (their values may be parameters: the executor sorts and merges them
	// after evaluation); nil: all of the index.
	Spans []Span
	// Filter holds further conditions over Columns, to be evaluated on each row.
	Filter  []Scalar
	Reverse bool
	// Limit stops the scan after so many rows that passed Filter; 0: none.
	Limit int64
	// LimitHint is how many rows the consumer probably wants; 0: all. It sizes
	// the first fetch.
	LimitHint int64
	Lock      Locking
	// IgnoredIndexes are indexes that it must not be planned with.
	IgnoredIndexes []catalog.IndexID
}

// Locking says how rows that are read get locked.
type Locking struct {
	Strength kvpb.LockStrength // LockNone: not
	Wait     kvpb.WaitPolicy
}

// Span restricts an index's key columns: the first len(Equal) have these
// values, the next one lies between Low and High. The scalars are constants,
// parameters, or refer to outer columns; they have the key columns' types. A
// value that is NULL matches nothing, unless NullEqual. NULLs of the range
// column are not within a span that has a Low or a High, except as stated.
type Span struct {
	Equal []Scalar
	// NullEqual[i] says that Equal[i] is IS NULL (Equal[i] is then a NULL
	// constant). Nil: none is.
	NullEqual []bool
	Low, High *Bound
}

// Bound is one end of a Span's range.
type Bound struct {
	Value     Scalar
	Inclusive bool
}

// IndexJoin fetches the rows that entries of a secondary index point to, in the
// order of Input.
type IndexJoin struct {
	Estimate
	Input Node
	Table *catalog.Table
	// PrimaryKey are Input's columns with the primary key, in its order.
	PrimaryKey []ColumnID
	// Columns are read from the row; they may include columns of Input, which
	// then have ids of their own. Output is Columns then Keep.
	Columns []TableColumn
	Keep    []ColumnID // columns of Input that are passed on
	Filter  []Scalar
	Lock    Locking
}

// LookupJoin looks up, for each row of Input, entries of an index. Rows come in
// the order of Input: sorts above may have been left out for that.
type LookupJoin struct {
	Estimate
	Kind  JoinKind // Inner, Left, Semi, Anti
	Input Node
	Table *catalog.Table
	Index *catalog.Index
	// Columns are read from Index (which has them); IndexJoin above fetches more.
	Columns []TableColumn
	// Equal are the values of the first key columns, over Input's columns, with
	// the key columns' types.
	Equal []Scalar
	// Unique: at most one entry matches.
	Unique bool
	// On holds further conditions over both sides.
	On   []Scalar
	Lock Locking
}

// VirtualScan reads a virtual table.
type VirtualScan struct {
	Estimate
	Table   *catalog.Table
	Columns []TableColumn
	// Constraints are equalities on lookup columns: any of Values.
	Constraints []VirtualConstraint
	Filter      []Scalar
}

// VirtualConstraint restricts a column of a virtual table to some values.
type VirtualConstraint struct {
	Column catalog.ColumnID
	Values []Scalar
}

// Values yields rows of expressions. Without columns it yields empty rows: one
// empty row is the input of SELECT without FROM.
type Values struct {
	Estimate
	Columns []ColumnID
	Rows    [][]Scalar
}

// Input yields rows that the caller feeds (COPY … FROM).
type Input struct {
	Estimate
	Columns []ColumnID
	Types   []*types.T
}

// Filter keeps the rows for which all Conditions are true.
type Filter struct {
	Estimate
	Input      Node
	Conditions []Scalar
}

// Project passes Keep on and adds Items. Output is Keep, then the Items.
type Project struct {
	Estimate
	Input Node
	Keep  []ColumnID
	Items []Item
	// AfterSort keeps subqueries in Items from becoming joins, which would lose the order of Input.
	AfterSort bool
}

// Item is a computed column.
type Item struct {
	ID    ColumnID
	Value Scalar
}

// JoinKind is the kind of a join.
type JoinKind uint8

// The kinds. Semi keeps the left rows that have a match, Anti those that have none.
const (
	Inner JoinKind = iota
	Left
	Right
	Full
	Semi
	Anti
)

// JoinMethod is how a Join is carried out.
type JoinMethod uint8

// The methods. Hash builds a table of the right side. Merge needs both sides
// sorted by the equal columns. NestedLoop compares all pairs; with
// Join.Lateral it runs the right side once for each left row. Only Merge and
// lateral joins yield rows in the left side's order: others write both sides to
// disk, apart by their keys, where memory is short. The same holds for Aggregate,
// DistinctRows and SetOperation unless they are Ordered.
const (
	Hash JoinMethod = iota
	Merge
	NestedLoop
)

// Join combines two inputs. Output is the left side's, then (unless Semi or
// Anti) the right side's.
type Join struct {
	Estimate
	Kind        JoinKind
	Method      JoinMethod
	Left, Right Node
	// EqualLeft and EqualRight are pairwise equal columns of the same type (Hash
	// and Merge). NullEqual: NULLs match each other there (IS NOT DISTINCT FROM).
	EqualLeft, EqualRight []ColumnID
	NullEqual             bool
	// NullAware makes an Anti join that of NOT IN: a NULL on either side of the
	// one equal column makes the comparison unknown, and the row is dropped
	// (unless the right side is empty).
	NullAware bool
	// On holds further conditions over both sides.
	On []Scalar
	// Lateral: the right side refers to columns of the left side.
	Lateral bool
}

// Aggregate groups its input. Output is GroupBy, then the aggregates. Without
// GroupBy and grouping sets it yields one row, also for no input.
type Aggregate struct {
	Estimate
	Input   Node
	GroupBy []ColumnID
	// GroupingSets, if there are any, are subsets of GroupBy: the input is
	// grouped by each, with NULL for the other columns. GroupingID, if set, is
	// an output column with the number of the set.
	GroupingSets [][]ColumnID
	GroupingID   ColumnID
	Aggregates   []AggregateItem
	// Ordered: the input is sorted by GroupBy (or equal groups stand together).
	Ordered bool
}

// AggregateItem is one aggregate.
type AggregateItem struct {
	ID        ColumnID
	Function  *types.Bound
	Arguments []ColumnID
	Distinct  bool
	OrderBy   []OrderKey
	Filter    ColumnID // a boolean column; 0: none
	// Direct arguments of ordered-set aggregates are evaluated once a group.
	Direct []Scalar
}

// OrderKey is a column to sort by.
type OrderKey struct {
	ID         ColumnID
	Descending bool
	NullsFirst bool
}

// DistinctRows keeps one row of those that are equal in On; with Ordered input
// the first of each run (DISTINCT ON with ORDER BY).
type DistinctRows struct {
	Estimate
	Input   Node
	On      []ColumnID
	Ordered bool
}

// Sort sorts; with Limit it keeps the first Limit rows only.
type Sort struct {
	Estimate
	Input Node
	Keys  []OrderKey
	// Presorted: the input is sorted by the first so many keys already.
	Presorted int
	Limit     int64
}

// Limit passes Count rows on after skipping Offset; nil is none. Both are
// int8 over no columns. WithTies also passes the peers of the last row by Keys.
type Limit struct {
	Estimate
	Input         Node
	Count, Offset Scalar
	WithTies      bool
	Keys          []OrderKey
	// Barrier marks a security barrier, which has neither Count nor Offset.
	Barrier bool
	// InScan says that the barrier is above one scan that can evaluate all of its conditions itself.
	InScan bool
}

// SetOperator is the operator of a SetOperation.
type SetOperator uint8

// The set operators.
const (
	Union SetOperator = iota
	Intersect
	Except
)

// SetOperation combines two inputs by whole rows. Columns[i] is made of
// LeftColumns[i] and RightColumns[i], which have its type.
type SetOperation struct {
	Estimate
	Operator                  SetOperator
	All                       bool
	Left, Right               Node
	Columns                   []ColumnID
	LeftColumns, RightColumns []ColumnID
}

// Window computes window functions of one window over Input. Output is
// Input's, then the functions.
type Window struct {
	Estimate
	Input       Node
	PartitionBy []ColumnID
	OrderBy     []OrderKey
	Functions   []WindowItem
}

// WindowItem is one window function.
type WindowItem struct {
	ID        ColumnID
	Function  *types.Bound
	Arguments []ColumnID
	Filter    ColumnID
	Frame     Frame
}

// Frame is a window frame; offsets are scalars without columns.
type Frame struct {
	Mode       FrameMode
	Start, End FrameBound
	Exclude    FrameExclusion
}

// FrameMode is RANGE, ROWS or GROUPS.
type FrameMode uint8

// The frame modes.
const (
	RangeFrame FrameMode = iota
	RowsFrame
	GroupsFrame
)

// FrameExclusion is the EXCLUDE clause.
type FrameExclusion uint8

// The exclusions.
const (
	ExcludeNone FrameExclusion = iota
	ExcludeCurrentRow
	ExcludeGroup
	ExcludeTies
)

// FrameBound is one end of a frame.
type FrameBound struct {
	Kind   BoundKind
	Offset Scalar
}

// BoundKind is the kind of a FrameBound.
type BoundKind uint8

// The kinds of frame bounds.
const (
	UnboundedPreceding BoundKind = iota
	Preceding
	CurrentRow
	Following
	UnboundedFollowing
)

// ProjectSet evaluates set-returning functions of a select list in lockstep:
// each row of Input comes once for each row of the longest set, shorter ones
// are filled up with NULL. Output is Input's, then the sets' columns.
type ProjectSet struct {
	Estimate
	Input Node
	Sets  []SetItem
}

// SetItem is a call of a set-returning function. Several Columns take the
// fields of a row type. Arguments are over the input's (or outer) columns.
type SetItem struct {
	Function  *types.Bound
	Arguments []Scalar
	Columns   []ColumnID
	// Scalar: the function returns one value, not a set; in FROM that is one row.
	Scalar Scalar
}

// FunctionScan is functions in FROM, in lockstep; Ordinality numbers the rows
// in a column of its own (0: none).
type FunctionScan struct {
	Estimate
	Sets       []SetItem
	Ordinality ColumnID
}

// CTE is a query that is computed once and read by CommonScans.
type CTE struct {
	Name    string
	Query   Node
	Columns []ColumnID
	// SetsRowCount: the rows that the query changes are the statement's.
	SetsRowCount bool
	// While the plan is made: inline puts the query where it is read, unused
	// leaves it out.
	Inline, Unused bool
}

// With computes common tables for Input: those with data-modifying statements
// completely, others as far as they are read.
type With struct {
	Estimate
	CTEs  []*CTE
	Input Node
}

// CTEScan reads a CommonTable under ids of its own.
type CTEScan struct {
	Estimate
	CTE     *CTE
	Columns []ColumnID // one for each of Table.Columns
}

// RecursiveUnion is WITH RECURSIVE: Initial's rows, then Step's over the rows
// that came new in the last round, which it reads by a WorkScan, until there
// are none.
type RecursiveUnion struct {
	Estimate
	Initial, Step               Node
	All                         bool
	Columns                     []ColumnID
	InitialColumns, StepColumns []ColumnID
	Work                        *WorkTable
}

// WorkTable is what a RecursiveUnion's last round found.
type WorkTable struct{ Name string }

// WorkScan reads a WorkTable.
type WorkScan struct {
	Estimate
	Work    *WorkTable
	Columns []ColumnID
}

// LockRows locks the base rows that Input's rows come from (FOR UPDATE above a
// join or sort): Keys are the primary key columns of Table.
type LockRows struct {
	Estimate
	Input  Node
	Tables []LockedTable
	// Recheck, if set, is a subquery that evaluates the query again for the row of the one locked table. It returns the
	// new values of the columns Rechecked as a record, or NULL if the row no longer qualifies.
	Recheck   Scalar
	Rechecked []ColumnID
}

// LockedTable is a table whose rows LockRows locks.
type LockedTable struct {
	Table *catalog.Table
	Keys  []ColumnID
	Lock  Locking
}

// Check is a condition that new rows must meet: 23514 with the constraint's
// name where it is false. It is over the columns of the new row.
type Check struct {
	Name string
	Expr Scalar
	// View: Name is a view's, which rows must not leave (44000).
	View bool
	// AfterConflict says that the check applies only to the rows that ON CONFLICT has updated.
	AfterConflict bool
}

// Insert adds Input's rows to a table. Its output is its input's; with
// OnConflict only the rows that were inserted or updated, with their final
// values in Row.
type Insert struct {
	Estimate
	Input Node
	Table *catalog.Table
	// Row has a column of Input for each stored column of the table
	// (Table.StoredColumns), defaults filled in and cast to the columns' types.
	Row              []TableColumn
	IndexExpressions []ColumnValue // see IndexExpressions
	Checks           []Check
	OnConflict       *OnConflict
	// Supplied are the columns whose values the statement supplies. An error may show them to any user.
	Supplied []catalog.ColumnID
}

// OnConflict is what happens to a row that meets an existing one.
type OnConflict struct {
	// Arbiters are the unique indexes in question; nil: all (DO NOTHING only).
	Arbiters []*catalog.Index
	// Update: DO UPDATE. Existing are the ids under which the expressions see
	// the existing row (all stored columns); the proposed row (excluded) they see
	// under the ids of Insert.Row.
	Update   bool
	Existing []TableColumn
	Set      []ColumnValue
	Where    Scalar // nil: always
	// Visible are the conditions of the views that the statement names, innermost first, over Existing. A conflicting
	// row that fails one is error 55000.
	Visible []Check
	// InOrder and Replace are as in parser.OnConflict. The node has no output then.
	InOrder, Replace bool
	// SkipViolations, with InOrder: a new row that violates a check or a foreign key is left out, with a warning.
	SkipViolations bool
}

// ColumnValue is a new value of a column.
type ColumnValue struct {
	Column catalog.ColumnID
	Value  Scalar
}

// Update replaces rows. Its output is its input's.
type Update struct {
	Estimate
	Input Node
	Table *catalog.Table
	// Old and New have a column of Input for each stored column; they have the
	// same id where nothing changes.
	Old, New         []TableColumn
	IndexExpressions []ColumnValue // see IndexExpressions
	Checks           []Check
	Supplied         []catalog.ColumnID // as in Insert
	// Dedupe: a join may yield a row several times; only the first counts.
	Dedupe bool
	// Merge is set for a WHEN clause of MERGE, where modifying a row a second time is error 21000.
	Merge bool
}

// Delete removes rows. Its output is its input's.
type Delete struct {
	Estimate
	Input            Node
	Table            *catalog.Table
	Old              []TableColumn
	IndexExpressions []ColumnValue // see IndexExpressions
	Dedupe           bool
	Merge            bool // as in Update
}

// JoinGroup is inner joins before their order is chosen. It exists only while
// a plan is made.
type JoinGroup struct {
	Estimate
	Members []Node
	On      []Scalar
	// Links are pairs of inputs that are joined by columns which have one constant
	// value in both: there is no condition left that says so.
	Links [][2]int
}

// Assigns reports whether the statement may give a column another value.
func (x *Update) Assigns(column catalog.ColumnID) bool {
	for i, c := range x.New {
		if c.Column == column {
			return c.ID != x.Old[i].ID
		}
	}
	return false
}

// AssignedKeys returns the assigned columns that a foreign key could reference. As in PostgreSQL, a row is locked FOR
// UPDATE if one of them changes, and FOR NO KEY UPDATE otherwise.
func (x *Update) AssignedKeys() (columns []catalog.ColumnID) {
	for _, ix := range append(x.Table.PublicIndexes(), &x.Table.Primary) {
		for _, c := range ix.Columns {
			if ix.Unique && ix.Predicate == 0 && x.Assigns(c.Column) && !slices.Contains(columns, c.Column) {
				columns = append(columns, c.Column)
			}
		}
	}
	return columns
}

// Clause returns the locking clause, for example "FOR UPDATE". The strength must not be kvpb.LockNone.
func (l Locking) Clause() string {
	return [...]string{"FOR KEY SHARE", "FOR SHARE", "FOR NO KEY UPDATE", "FOR UPDATE"}[l.Strength-1]
}
