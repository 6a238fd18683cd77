package plan

import (
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// TableColumn associates a column of a table with its ID in the plan.
type TableColumn struct {
	ID     ColumnID
	Column catalog.ColumnID
}

// Scan reads an index of a base table in key order.
type Scan struct {
	Estimate
	Origin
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
	// ForOrder is set if the consumer needs an order that begins like that of Index.
	ForOrder bool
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

// Output returns the columns read.
func (n *Scan) Output() []ColumnID { return TableColumnIDs(n.Columns) }

// Inputs returns nothing.
func (n *Scan) Inputs() []Node { return nil }

// InputColumns implements Node.
func (n *Scan) InputColumns(int) ColumnSet { return ColumnSet{} }

// Properties implements Node.
func (n *Scan) Properties() Properties {
	return Pure | NoExtraRows | NoRepeatedValues | abandonableIf(n.Lock == Locking{} && n.Nearest == nil)
}

func (n *Scan) ownColumns() []ColumnID { return n.Output() }

func (n *Scan) mapped(m *mapper) Node {
	c := *n
	c.Spans = mapEach(m, n.Spans, m.span)
	c.Filter = m.list(n.Filter)
	c.Search = m.search(n.Search)
	c.Nearest = mapPointer(m, n.Nearest, m.nearest)
	return ifChanged(m, n, &c)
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

func (m *mapper) span(s Span) Span {
	s.Equal = m.list(s.Equal)
	s.Low = mapPointer(m, s.Low, m.bound)
	s.High = mapPointer(m, s.High, m.bound)
	return s
}

// Bound is one end of a Span's range.
type Bound struct {
	Value     Scalar
	Inclusive bool
	// Optional is set if the scan's filter implies the bound. The range is then open at this end if Value is outside
	// the range of dates or timestamps.
	Optional bool
}

func (m *mapper) bound(b Bound) Bound {
	b.Value = m.scalar(b.Value)
	return b
}

// VirtualScan reads a virtual table.
type VirtualScan struct {
	Estimate
	Origin
	Table   *catalog.Table
	Columns []TableColumn
	// Constraints restrict the lookup columns of the table, so that it need not generate all of its rows.
	Constraints []VirtualConstraint
	Filter      []Scalar
	// Collation is that of the strings, for which a virtual table declares none.
	Collation *types.Collation
}

// Output returns the columns read.
func (n *VirtualScan) Output() []ColumnID { return TableColumnIDs(n.Columns) }

// Inputs returns nothing.
func (n *VirtualScan) Inputs() []Node { return nil }

// InputColumns implements Node.
func (n *VirtualScan) InputColumns(int) ColumnSet { return ColumnSet{} }

// Properties implements Node.
func (n *VirtualScan) Properties() Properties { return Pure | NoExtraRows | NoRepeatedValues }

func (n *VirtualScan) ownColumns() []ColumnID { return n.Output() }

func (n *VirtualScan) mapped(m *mapper) Node {
	c := *n
	c.Constraints = mapEach(m, n.Constraints, m.constraint)
	c.Filter = m.list(n.Filter)
	return ifChanged(m, n, &c)
}

// VirtualConstraint restricts a column of a virtual table to any of Values.
type VirtualConstraint struct {
	Column catalog.ColumnID
	Values []Scalar
	// Array is set if Values holds one array, whose elements are the values.
	Array bool
}

func (m *mapper) constraint(c VirtualConstraint) VirtualConstraint {
	c.Values = m.list(c.Values)
	return c
}

// Values yields rows of expressions. It may have no columns, as EmptyRow does.
type Values struct {
	Estimate
	Origin
	Columns []ColumnID
	Rows    [][]Scalar
}

// Output returns the columns.
func (n *Values) Output() []ColumnID { return n.Columns }

// Inputs returns nothing.
func (n *Values) Inputs() []Node { return nil }

// InputColumns implements Node.
func (n *Values) InputColumns(int) ColumnSet { return ColumnSet{} }

// Properties implements Node.
func (n *Values) Properties() Properties { return Pure | Abandonable | NoExtraRows }

func (n *Values) mapped(m *mapper) Node {
	c := *n
	c.Rows = mapEach(m, n.Rows, m.list)
	return ifChanged(m, n, &c)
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

// Output returns the columns.
func (n *Input) Output() []ColumnID { return n.Columns }

// Inputs returns nothing.
func (n *Input) Inputs() []Node { return nil }

// InputColumns implements Node.
func (n *Input) InputColumns(int) ColumnSet { return ColumnSet{} }

// Properties implements Node.
func (n *Input) Properties() Properties { return Pure | NoExtraRows | NoRepeatedValues }
