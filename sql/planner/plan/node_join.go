package plan

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
)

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
	// DefersErrors is set for a join that BindsValues if only its right input uses them. The error of a value is then
	// raised where that value is used.
	DefersErrors bool
	// SingleRight is set for a nested loop whose right input has at most one row, which it reads first.
	SingleRight bool
}

// KeepsOrder reports whether the left rows of a physical join stay in their order. Other joins lose it if they spill to
// disk or run on several nodes.
func (n *Join) KeepsOrder() bool { return n.Lateral || n.Method == Merge || n.SingleRight }

// Output returns the left side's columns, then (unless Semi or Anti) the right side's.
func (n *Join) Output() []ColumnID {
	if n.Kind == Semi || n.Kind == Anti {
		return n.Left.Output()
	}
	return slices.Clip(appendOutput(nil, n))
}

// appendOutput appends the output of a node without copying it once for each level of a tree of joins.
func appendOutput(ids []ColumnID, n Node) []ColumnID {
	if j, ok := n.(*Join); ok && j.Kind != Semi && j.Kind != Anti {
		return appendOutput(appendOutput(ids, j.Left), j.Right)
	}
	return append(ids, n.Output()...)
}

// Inputs returns both sides.
func (n *Join) Inputs() []Node { return []Node{n.Left, n.Right} }

// InputColumns implements Node.
func (n *Join) InputColumns(input int) ColumnSet {
	return ColumnSetOf([][]ColumnID{n.EqualLeft, n.EqualRight}[input]...)
}

// Properties implements Node.
func (n *Join) Properties() Properties { return Pure | Abandonable | NoNewColumns }

func (n *Join) mapped(m *mapper) Node {
	c := *n
	c.Left = m.input(n.Left)
	c.Right = m.input(n.Right)
	c.On = m.list(n.On)
	return ifChanged(m, n, &c)
}

// BindsValues reports whether the join only computes one row of values, to which its right input then refers. Such a
// join preserves the order of the right input.
func (j *Join) BindsValues() bool {
	p, ok := j.Left.(*Project)
	return ok && j.Lateral && j.Kind == Inner && len(j.On) == 0 && IsEmptyRow(p.Input)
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

// Output returns the columns of all inputs.
func (n *JoinGroup) Output() []ColumnID {
	var ids []ColumnID
	for _, in := range n.Members {
		ids = append(ids, in.Output()...)
	}
	return ids
}

// Inputs returns the relations to be joined.
func (n *JoinGroup) Inputs() []Node { return n.Members }

// InputColumns implements Node.
func (n *JoinGroup) InputColumns(int) ColumnSet { return ColumnSet{} }

// Properties implements Node.
func (n *JoinGroup) Properties() Properties { return Pure | NoNewColumns }

func (n *JoinGroup) mapped(m *mapper) Node {
	c := *n
	c.Members = mapEach(m, n.Members, m.input)
	c.On = m.list(n.On)
	return ifChanged(m, n, &c)
}

// IndexJoin fetches from the primary index the rows that Input identifies, usually by scanning a secondary index. It
// preserves the order of Input.
type IndexJoin struct {
	Estimate
	Origin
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

// Output returns the columns fetched, then those kept.
func (n *IndexJoin) Output() []ColumnID { return TableColumnIDs(n.Columns, n.Keep...) }

// Inputs returns the input.
func (n *IndexJoin) Inputs() []Node { return []Node{n.Input} }

// InputColumns implements Node.
func (n *IndexJoin) InputColumns(int) ColumnSet {
	return ColumnSetOf(ConcatIDs(n.PrimaryKey, n.Keep)...)
}

// Properties implements Node.
func (n *IndexJoin) Properties() Properties {
	return Pure | NoExtraRows | NoRepeatedValues | abandonableIf(n.Lock == Locking{})
}

func (n *IndexJoin) ownColumns() []ColumnID { return n.Output() }

func (n *IndexJoin) mapped(m *mapper) Node {
	c := *n
	c.Input = m.input(n.Input)
	c.Filter = m.list(n.Filter)
	return ifChanged(m, n, &c)
}

// LookupJoin looks up the matching entries of an index for each row of Input. It must preserve the order of Input,
// because the optimizer relies on that to omit sorts.
type LookupJoin struct {
	Estimate
	Origin
	Kind  JoinKind // Inner, Left, Semi or Anti
	Input Node
	Table *catalog.Table
	Index *catalog.Index
	// Columns are read from Index, which contains them all. An IndexJoin above this node fetches any others.
	Columns []TableColumn
	// Equal are the values of the leading key columns. They are expressions over the columns of Input, and have the
	// types of the key columns.
	Equal []Scalar
	// Low and High may restrict the next key column, as in a Span. They use no columns of Input.
	Low, High *Bound
	// Unique is true if at most one entry matches each input row.
	Unique bool
	// On holds further conditions over both sides.
	On []Scalar
}

// Span returns the keys that are read for one input row.
func (n *LookupJoin) Span() Span { return Span{Equal: n.Equal, Low: n.Low, High: n.High} }

// Output returns the input's columns, then (unless Semi or Anti) the table's.
func (n *LookupJoin) Output() []ColumnID {
	if n.Kind == Semi || n.Kind == Anti {
		return n.Input.Output()
	}
	return ConcatIDs(n.Input.Output(), TableColumnIDs(n.Columns))
}

// Inputs returns the input.
func (n *LookupJoin) Inputs() []Node { return []Node{n.Input} }

// InputColumns implements Node.
func (n *LookupJoin) InputColumns(int) ColumnSet { return ColumnSet{} }

// Properties implements Node.
func (n *LookupJoin) Properties() Properties { return Pure | Abandonable }

func (n *LookupJoin) ownColumns() []ColumnID { return TableColumnIDs(n.Columns) }

func (n *LookupJoin) mapped(m *mapper) Node {
	c := *n
	c.Input = m.input(n.Input)
	c.Equal = m.list(n.Equal)
	c.Low = mapPointer(m, n.Low, m.bound)
	c.High = mapPointer(m, n.High, m.bound)
	c.On = m.list(n.On)
	return ifChanged(m, n, &c)
}
