package plan

import (
	"github.com/cairndb/cairn/sql/types"
)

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

// Output returns GroupBy, the GroupingID if there is one, then the aggregates.
func (n *Aggregate) Output() []ColumnID {
	ids := make([]ColumnID, 0, len(n.GroupBy)+len(n.Aggregates)+1)
	ids = append(ids, n.GroupBy...)
	if n.GroupingID != 0 {
		ids = append(ids, n.GroupingID)
	}
	for _, a := range n.Aggregates {
		ids = append(ids, a.ID)
	}
	return ids
}

// Inputs returns the input.
func (n *Aggregate) Inputs() []Node { return []Node{n.Input} }

// InputColumns implements Node.
func (n *Aggregate) InputColumns(int) ColumnSet {
	used := ColumnSetOf(n.GroupBy...)
	for _, a := range n.Aggregates {
		used.AddAll(a.Arguments)
		used.Union(keyColumnSet(a.OrderBy))
		used.addOptional(a.Filter)
	}
	return used
}

// Properties implements Node.
func (n *Aggregate) Properties() Properties {
	if n.Ordered {
		return Pure | Abandonable
	}
	return Pure | Abandonable | ReadsAllInput
}

func (n *Aggregate) mapped(m *mapper) Node {
	c := *n
	c.Input = m.input(n.Input)
	c.Aggregates = mapEach(m, n.Aggregates, m.aggregate)
	return ifChanged(m, n, &c)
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

func (m *mapper) aggregate(a AggregateItem) AggregateItem {
	a.Direct = m.list(a.Direct)
	return a
}

// DistinctRows keeps one row from each set of rows that are equal in On. If Ordered is set, equal rows are adjacent in
// the input and it keeps the first, as DISTINCT ON with ORDER BY requires.
type DistinctRows struct {
	Estimate
	Input   Node
	On      []ColumnID
	Ordered bool
}

// Output returns the input's columns.
func (n *DistinctRows) Output() []ColumnID { return n.Input.Output() }

// Inputs returns the input.
func (n *DistinctRows) Inputs() []Node { return []Node{n.Input} }

// InputColumns implements Node.
func (n *DistinctRows) InputColumns(int) ColumnSet { return ColumnSetOf(n.On...) }

// Properties implements Node.
func (n *DistinctRows) Properties() Properties {
	return Pure | Abandonable | NoNewColumns | NoExtraRows | NoRepeatedValues
}

func (n *DistinctRows) mapped(m *mapper) Node {
	c := *n
	c.Input = m.input(n.Input)
	return ifChanged(m, n, &c)
}
