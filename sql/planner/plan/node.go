package plan

import (
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// Node is a relational operator of a plan. It is implemented by pointers to the structs that embed Estimate.
type Node interface {
	// Output returns the IDs of the node's output columns, in the order of the vectors in its batches.
	Output() []ColumnID
	// Inputs returns the child nodes.
	Inputs() []Node
	// Estimated returns the optimizer's estimates for the node.
	Estimated() *Estimate
}

// Estimate holds the estimated row count and cost of a node. The unit of cost is one sequential row read.
type Estimate struct {
	Rows float64
	// Startup is the cost of producing the first row, and Cost is that of producing all rows.
	Startup, Cost float64
}

// Estimated returns e. It implements the method of Node for every type that embeds Estimate.
func (e *Estimate) Estimated() *Estimate { return e }

// TableColumn associates a column of a table with its ID in the plan.
type TableColumn struct {
	ID     ColumnID
	Column catalog.ColumnID
}

// Scan reads an index of a base table in key order.
type Scan struct {
	Estimate
	Table *catalog.Table
	// Index contains all Columns. See rowenc.Layout.Contains.
	Index   *catalog.Index
	Columns []TableColumn
	// FilterOnly are the Columns that no node above uses. It is set only during optimization.
	FilterOnly ColumnSet
	// Spans are the key ranges to read, or nil for the whole index. Their values may be parameters, so the executor
	// sorts and merges the spans after evaluating them.
	Spans []Span
	// Filter holds further conditions over Columns, to be evaluated on each row.
	Filter  []Scalar
	Reverse bool
	// Limit stops the scan after this many rows have passed Filter. 0 means no limit.
	Limit int64
	// LimitHint is the number of rows that the consumer is expected to read, or 0 for all. It sizes the first fetch.
	LimitHint int64
	// Lock is set only in a physical plan, and has a strength only if Index is the primary one.
	Lock Locking
	// IgnoredIndexes are the indexes that the optimizer must not choose for this scan.
	IgnoredIndexes []catalog.IndexID
	// Search and Nearest let a scan of the whole primary index skip rows, by consulting inverted indexes. At most one
	// of them is set.
	Search  *Search
	Nearest *Nearest
}

// Locking specifies the row locks that a read acquires.
type Locking struct {
	Strength kvpb.LockStrength // LockNone for a non-locking read
	// Wait is kvpb.WaitSkip without a Strength for a read that finds the candidates for SKIP LOCKED. It may omit rows
	// that are locked.
	Wait kvpb.WaitPolicy
}

// Clause returns the locking clause, for example "FOR UPDATE". The strength must not be kvpb.LockNone.
func (l Locking) Clause() string {
	return [...]string{"FOR KEY SHARE", "FOR SHARE", "FOR NO KEY UPDATE", "FOR UPDATE"}[l.Strength-1]
}

// Span is a range of index keys: the first len(Equal) key columns have the given values, and the next one lies between
// Low and High. The expressions have the types of the key columns, and may contain parameters and outer columns.
//
// A NULL value matches no key, except as specified by NullEqual. A span with a Low or a High excludes the keys in which
// the range column is NULL.
type Span struct {
	Equal []Scalar
	// NullEqual[i] is true if key column i must be NULL, in which case Equal[i] is a NULL constant. A nil slice means
	// that all are false.
	NullEqual []bool
	Low, High *Bound
	// NotNull excludes those keys even without a Low or a High.
	NotNull bool
}

// Bound is one end of a Span's range.
type Bound struct {
	Value     Scalar
	Inclusive bool
	// Optional is set if the scan's filter implies the bound. The range is then open at this end if Value is outside
	// the range of dates or timestamps.
	Optional bool
}

// IndexJoin fetches from the primary index the rows that Input identifies, usually by scanning a secondary index. It
// preserves the order of Input.
type IndexJoin struct {
	Estimate
	Input Node
	Table *catalog.Table
	// PrimaryKey are the columns of Input that hold the primary key, in key order.
	PrimaryKey []ColumnID
	// Columns are read from the fetched row. If Input also has one of them, it has it under a different ID. The output
	// is Columns followed by Keep.
	Columns []TableColumn
	Keep    []ColumnID // columns of Input that are passed through
	Filter  []Scalar
	Lock    Locking
}

// LookupJoin looks up the matching entries of an index for each row of Input. It must preserve the order of Input,
// because the optimizer relies on that to omit sorts.
type LookupJoin struct {
	Estimate
	Kind  JoinKind // Inner, Left, Semi or Anti
	Input Node
	Table *catalog.Table
	Index *catalog.Index
	// Columns are read from Index, which contains them all. An IndexJoin above this node fetches any others.
	Columns []TableColumn
	// Equal are the values of the leading key columns. They are expressions over the columns of Input, and have the
	// types of the key columns.
	Equal []Scalar
	// Unique is true if at most one entry matches each input row.
	Unique bool
	// On holds further conditions over both sides.
	On []Scalar
}

// VirtualScan reads a virtual table.
type VirtualScan struct {
	Estimate
	Table   *catalog.Table
	Columns []TableColumn
	// Constraints restrict the lookup columns of the table, so that it need not generate all of its rows.
	Constraints []VirtualConstraint
	Filter      []Scalar
}

// VirtualConstraint restricts a column of a virtual table to any of Values.
type VirtualConstraint struct {
	Column catalog.ColumnID
	Values []Scalar
	// Array is set if Values holds one array, whose elements are the values.
	Array bool
}

// Values yields rows of expressions. It may have no columns, as EmptyRow does.
type Values struct {
	Estimate
	Columns []ColumnID
	Rows    [][]Scalar
}

// Input yields rows that the executor's caller supplies, for COPY FROM or from a transition table. The binder may set
// its estimated row count.
type Input struct {
	Estimate
	// Name is the name of the transition table. It is empty for COPY FROM.
	Name    string
	Columns []ColumnID
	Types   []*types.T
}

// Filter keeps the rows for which all Conditions are true.
type Filter struct {
	Estimate
	Input      Node
	Conditions []Scalar
}

// Project passes the columns Keep through and computes Items. Its output is Keep followed by Items.
type Project struct {
	Estimate
	Input Node
	Keep  []ColumnID
	Items []Item
	// AfterSort prevents the decorrelation of subqueries in Items, because a join would lose the order of Input.
	AfterSort bool
}

// Item is a column that a Project computes.
type Item struct {
	ID    ColumnID
	Value Scalar
}

// JoinKind is the kind of a join.
type JoinKind uint8

// The kinds of joins. Semi keeps the left rows that have a match, and Anti keeps those that have none.
const (
	Inner JoinKind = iota
	Left
	Right
	Full
	Semi
	Anti
)

// JoinMethod is the algorithm of a Join.
type JoinMethod uint8

// The join methods. Hash builds a hash table from the right input. Merge requires both inputs to be sorted by the
// equality columns. NestedLoop compares all pairs of rows or, with Join.Lateral, runs the right input once for each
// left row.
//
// Only merge joins and lateral joins preserve the order of the left input, because the others partition their inputs
// when they spill to disk. For the same reason, SetOperation preserves no order, and Aggregate and DistinctRows do so
// only if they are Ordered.
const (
	Hash JoinMethod = iota
	Merge
	NestedLoop
)

// Join combines two inputs. Its output is the left columns followed, except in semi and anti joins, by the right
// columns.
type Join struct {
	Estimate
	Kind        JoinKind
	Method      JoinMethod
	Left, Right Node
	// EqualLeft and EqualRight are the equality columns of a hash or merge join. The columns of each pair have the same
	// type. If NullEqual is set, NULLs in them match each other, as with IS NOT DISTINCT FROM.
	EqualLeft, EqualRight []ColumnID
	NullEqual             bool
	// NullAware gives an anti join the semantics of NOT IN: a NULL on either side of the single equality makes the
	// comparison unknown, so the left row is dropped unless the right input is empty.
	NullAware bool
	// On holds further conditions over both sides.
	On []Scalar
	// Lateral is true if the right input refers to columns of the left input.
	Lateral bool
}

// BindsValues reports whether the join only computes one row of values, to which its right input then refers. Such a
// join preserves the order of the right input.
func (j *Join) BindsValues() bool {
	p, ok := j.Left.(*Project)
	return ok && j.Lateral && j.Kind == Inner && len(j.On) == 0 && IsEmptyRow(p.Input)
}

// Aggregate groups its input and computes aggregates. Without GroupBy and GroupingSets it yields exactly one row, even
// if the input is empty.
type Aggregate struct {
	Estimate
	Input   Node
	GroupBy []ColumnID
	// GroupingSets are subsets of GroupBy. If there are any, the input is grouped by each of them, with NULL in the
	// other grouping columns. GroupingID, unless it is 0, is an output column with the number of each row's set.
	GroupingSets [][]ColumnID
	GroupingID   ColumnID
	Aggregates   []AggregateItem
	// Ordered is true if the rows of each group are adjacent in the input, which allows streaming aggregation.
	Ordered bool
}

// AggregateItem is a call of an aggregate function.
type AggregateItem struct {
	ID        ColumnID
	Function  *types.Bound
	Arguments []ColumnID
	Distinct  bool
	OrderBy   []OrderKey
	Filter    ColumnID // the boolean column of the FILTER clause, or 0
	// Direct are the direct arguments of an ordered-set aggregate, which are evaluated once per group.
	Direct []Scalar
}

// OrderKey is a column to sort by.
type OrderKey struct {
	ID         ColumnID
	Descending bool
	NullsFirst bool
}

// DistinctRows keeps one row from each set of rows that are equal in On. If Ordered is set, equal rows are adjacent in
// the input and it keeps the first, as DISTINCT ON with ORDER BY requires.
type DistinctRows struct {
	Estimate
	Input   Node
	On      []ColumnID
	Ordered bool
}

// Sort sorts its input. If Limit is not 0, it yields only the first Limit rows (a top-K sort).
type Sort struct {
	Estimate
	Input Node
	Keys  []OrderKey
	// Presorted is the number of leading Keys by which the input is already sorted (an incremental sort).
	Presorted int
	Limit     int64
}

// Limit skips Offset rows and then yields Count rows. Each is nil or an int8 expression that uses no column of Input.
// With WithTies, it also yields the rows that equal the last row in Keys.
type Limit struct {
	Estimate
	Input         Node
	Count, Offset Scalar
	WithTies      bool
	Keys          []OrderKey
	// Barrier marks a security barrier, which has neither Count nor Offset.
	Barrier bool
	// InFrom is true for the barrier of a view that the statement reads, as opposed to one that it changes.
	InFrom bool
	// InScan is true for a row-level security barrier whose input is a single scan that can evaluate all the policy
	// conditions itself, because none is volatile or has a subquery. The optimizer may remove such a barrier if no
	// expression could leak the table's columns.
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

// SetOperation is UNION, INTERSECT or EXCEPT. Columns[i] takes its values from LeftColumns[i] and RightColumns[i], and
// all three have the same type.
type SetOperation struct {
	Estimate
	Operator                  SetOperator
	All                       bool
	Left, Right               Node
	Columns                   []ColumnID
	LeftColumns, RightColumns []ColumnID
	// Order, if set, is the order of Columns in which both inputs of UNION ALL are sorted. They are then merged.
	Order []OrderKey
}

// Window computes the window functions that share one window definition. Its output is the input's columns followed by
// the functions.
type Window struct {
	Estimate
	Input       Node
	PartitionBy []ColumnID
	OrderBy     []OrderKey
	Functions   []WindowItem
}

// WindowItem is a call of a window function.
type WindowItem struct {
	ID        ColumnID
	Function  *types.Bound
	Arguments []ColumnID
	Filter    ColumnID
	Frame     Frame
}

// Frame is a window frame. Its offsets use no columns of the input.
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

// The options of the EXCLUDE clause.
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

// ProjectSet evaluates the set-returning functions of a select list in lockstep. It repeats each input row once for
// each row of the longest set, and pads the shorter sets with NULL. Its output is the input's columns followed by those
// of the sets.
type ProjectSet struct {
	Estimate
	Input Node
	Sets  []SetItem
}

// SetItem is a call of a set-returning function. If there are several Columns, they receive the fields of the
// function's row type. Arguments may refer to input columns and outer columns.
type SetItem struct {
	Function  *types.Bound
	Arguments []Scalar
	Columns   []ColumnID
	// Scalar is set instead of Function for an expression that has one value and is not a set. In FROM, it yields one
	// row.
	Scalar Scalar
}

// FunctionScan evaluates functions in FROM in lockstep, as ProjectSet does. Ordinality is the column of WITH
// ORDINALITY, or 0.
type FunctionScan struct {
	Estimate
	Sets       []SetItem
	Ordinality ColumnID
}

// CTE identifies a common table expression: a query that is computed once and read by CTEScan nodes. The query itself
// is in the enclosing With, so that a rewrite can replace it without finding the readers.
type CTE struct {
	Name    string
	Columns []ColumnID
	// SetsRowCount is true if the rows that the query modifies count toward the statement's command tag. MERGE and
	// multi-table writes are planned as such CTEs.
	SetsRowCount bool
	// Dispatch, if not 0, is the column with the number of the WHEN clause of MERGE that applies to a row. The CTEs
	// that follow this one and have SetsRowCount then take turns, so that they change the rows in the order of this
	// CTE, which row-level triggers and volatile routines can observe.
	Dispatch ColumnID
	// The binder sets Inline if the optimizer may substitute the query for the only CTEScan, and Unused if it should
	// drop the CTE.
	Inline, Unused bool
}

// WithQuery is a CTE together with its query, which yields CTE.Columns.
type WithQuery struct {
	*CTE
	Query Node
}

// With computes CTEs for Input. Data-modifying CTEs run to completion, and the others run only as far as they are read.
// Each CTE is visible to the later ones and to Input, including their subqueries.
//
// A query may refer to outer columns. Those count as free columns of the With and not of the CTEScan, so a CTE is
// constant for the nodes below its With, and no rewrite may move a CTEScan above it.
type With struct {
	Estimate
	CTEs  []WithQuery
	Input Node
}

// CTEScan reads a CTE under its own column IDs.
type CTEScan struct {
	Estimate
	CTE     *CTE
	Columns []ColumnID // one for each of CTE.Columns
}

// RecursiveUnion implements WITH RECURSIVE. It yields the rows of Initial, and then runs Step repeatedly until it
// yields no new rows. Step reads the new rows of the previous iteration through a WorkScan.
type RecursiveUnion struct {
	Estimate
	Initial, Step               Node
	All                         bool
	Columns                     []ColumnID
	InitialColumns, StepColumns []ColumnID
	Work                        *WorkTable
	// Keys, if it is not 0, is the number of leading Columns that decide whether a row is new. Of the rows that agree
	// in them, only the first is kept. That makes the recursion a breadth-first search.
	Keys int
}

// BidirectionalSearch finds a shortest path between two vertices by advancing a breadth-first search from each of them
// until they meet. It yields the rows of Forward and Backward for one vertex on that path, or nothing if no path has at
// most MaxLength edges.
//
// Each input must yield every vertex once, in the order of their distance. The first Keys of its columns identify the
// vertex, and the next is its distance, of type integer.
type BidirectionalSearch struct {
	Estimate
	Forward, Backward               Node
	ForwardColumns, BackwardColumns []ColumnID
	Keys                            int
	MaxLength                       int64
}

// WorkTable holds the new rows from the previous iteration of a RecursiveUnion.
type WorkTable struct {
	Name string
	// Rows is the number of rows to plan Step for, or 0 for the optimizer's default.
	Rows float64
}

// WorkScan reads a WorkTable.
type WorkScan struct {
	Estimate
	Work    *WorkTable
	Columns []ColumnID
}

// JoinGroup is a set of inner joins whose order has not been chosen. It exists only during optimization.
type JoinGroup struct {
	Estimate
	Members []Node
	On      []Scalar
	// Links are pairs of indexes into Members whose join condition was removed as redundant. For example, a.x = b.x AND
	// a.x = 1 becomes a.x = 1 in one scan and b.x = 1 in the other. The join search still treats a and b as connected,
	// although no condition remains between them.
	Links [][2]int
}
