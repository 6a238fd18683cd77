package plan

import (
	"slices"

	"github.com/cairndb/cairn/sql/types"
)

// Filter keeps the rows for which all Conditions are true.
type Filter struct {
	Estimate
	Input      Node
	Conditions []Scalar
}

// Output returns the input's columns.
func (n *Filter) Output() []ColumnID { return n.Input.Output() }

// Inputs returns the input.
func (n *Filter) Inputs() []Node { return []Node{n.Input} }

// InputColumns implements Node.
func (n *Filter) InputColumns(int) ColumnSet { return ColumnSet{} }

// Properties implements Node.
func (n *Filter) Properties() Properties {
	return Pure | Abandonable | NoNewColumns | NoExtraRows | NoRepeatedValues
}

func (n *Filter) mapped(m *mapper) Node {
	c := *n
	c.Input = m.input(n.Input)
	c.Conditions = m.list(n.Conditions)
	return ifChanged(m, n, &c)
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

// Output returns Keep, then the items.
func (n *Project) Output() []ColumnID {
	ids := make([]ColumnID, 0, len(n.Keep)+len(n.Items))
	ids = append(ids, n.Keep...)
	for _, i := range n.Items {
		ids = append(ids, i.ID)
	}
	return ids
}

// Inputs returns the input.
func (n *Project) Inputs() []Node { return []Node{n.Input} }

// InputColumns implements Node.
func (n *Project) InputColumns(int) ColumnSet { return ColumnSetOf(n.Keep...) }

// Properties implements Node.
func (n *Project) Properties() Properties { return Pure | Abandonable | NoExtraRows }

func (n *Project) mapped(m *mapper) Node {
	c := *n
	c.Input = m.input(n.Input)
	c.Items = m.items(n.Items)
	return ifChanged(m, n, &c)
}

// Item is a column that a Project computes.
type Item struct {
	ID    ColumnID
	Value Scalar
}

// ProjectSet evaluates the set-returning functions of a select list in lockstep. It repeats each input row once for
// each row of the longest set, and pads the shorter sets with NULL. Its output is the input's columns followed by those
// of the sets.
type ProjectSet struct {
	Estimate
	Input Node
	Sets  []SetItem
}

// Output returns the input's columns, then the sets' columns.
func (n *ProjectSet) Output() []ColumnID { return ConcatIDs(n.Input.Output(), SetColumns(n.Sets)) }

// Inputs returns the input.
func (n *ProjectSet) Inputs() []Node { return []Node{n.Input} }

// InputColumns implements Node.
func (n *ProjectSet) InputColumns(int) ColumnSet { return ColumnSet{} }

// Properties implements Node.
func (n *ProjectSet) Properties() Properties { return Pure | setProperties(n.Sets) }

func (n *ProjectSet) mapped(m *mapper) Node {
	c := *n
	c.Input = m.input(n.Input)
	c.Sets = mapEach(m, n.Sets, m.set)
	return ifChanged(m, n, &c)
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

func (m *mapper) set(s SetItem) SetItem {
	s.Arguments = m.list(s.Arguments)
	s.Scalar = m.scalar(s.Scalar)
	return s
}

// setProperties returns the properties of a node that depend on its set-returning functions. Only an immutable
// built-in one is certain to read nothing.
func setProperties(sets []SetItem) Properties {
	return abandonableIf(!slices.ContainsFunc(sets, func(s SetItem) bool {
		return s.Function != nil && (s.Function.Routine != nil || s.Function.Volatility != 'i')
	}))
}

// SetColumns returns the output columns of set-returning functions.
func SetColumns(sets []SetItem) []ColumnID {
	var ids []ColumnID
	for _, s := range sets {
		ids = append(ids, s.Columns...)
	}
	return ids
}

// FunctionScan evaluates functions in FROM in lockstep, as ProjectSet does. Ordinality is the column of WITH
// ORDINALITY, or 0.
type FunctionScan struct {
	Estimate
	Origin
	Sets       []SetItem
	Ordinality ColumnID
}

// Output returns the sets' columns, then the ordinality if there is one.
func (n *FunctionScan) Output() []ColumnID {
	ids := SetColumns(n.Sets)
	if n.Ordinality != 0 {
		ids = append(ids, n.Ordinality)
	}
	return ids
}

// Inputs returns nothing.
func (n *FunctionScan) Inputs() []Node { return nil }

// InputColumns implements Node.
func (n *FunctionScan) InputColumns(int) ColumnSet { return ColumnSet{} }

// Properties implements Node.
func (n *FunctionScan) Properties() Properties { return Pure | NoExtraRows | setProperties(n.Sets) }

func (n *FunctionScan) mapped(m *mapper) Node {
	c := *n
	c.Sets = mapEach(m, n.Sets, m.set)
	return ifChanged(m, n, &c)
}
