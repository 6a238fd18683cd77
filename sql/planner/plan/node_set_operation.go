package plan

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
	Origin
	Operator                  SetOperator
	All                       bool
	Left, Right               Node
	Columns                   []ColumnID
	LeftColumns, RightColumns []ColumnID
	// Order, if set, is the order of Columns in which both inputs of UNION ALL are sorted. They are then merged.
	Order []OrderKey
}

// Output returns the columns.
func (n *SetOperation) Output() []ColumnID { return n.Columns }

// Inputs returns both sides.
func (n *SetOperation) Inputs() []Node { return []Node{n.Left, n.Right} }

// InputColumns implements Node.
func (n *SetOperation) InputColumns(input int) ColumnSet {
	return ColumnSetOf([][]ColumnID{n.LeftColumns, n.RightColumns}[input]...)
}

// Properties implements Node.
func (n *SetOperation) Properties() Properties {
	return Pure | Abandonable | NoExtraRows | NoRepeatedValues
}

func (n *SetOperation) mapped(m *mapper) Node {
	c := *n
	c.Left = m.input(n.Left)
	c.Right = m.input(n.Right)
	return ifChanged(m, n, &c)
}
