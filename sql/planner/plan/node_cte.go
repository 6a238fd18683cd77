package plan

// CTE identifies a common table expression: a query that is computed once and read by CTEScan nodes. The query itself
// is in the enclosing With, so that a rewrite can replace it without finding the readers.
type CTE struct {
	Name    string
	Columns []ColumnID
	// SetsRowCount is true if the rows that the query modifies count toward the statement's command tag. MERGE and
	// multi-table writes are planned as such CTEs.
	SetsRowCount bool
	// Action is set for the join of a MERGE. It is the column with the number of the WHEN clause that applies to a row.
	Action ColumnID
	// If Dispatch is set too, the CTEs that follow this one and have SetsRowCount take turns, so that they change the
	// rows in the order of this CTE, which row-level triggers and volatile routines can observe.
	Dispatch bool
	// The binder sets Inline if the optimizer may substitute the query for the only CTEScan, and Unused if it should
	// drop the CTE.
	Inline, Unused bool
	// OuterRows is set if the CTE is the left input of a join that ReduceBySemiJoin has rewritten.
	OuterRows bool
}

// WithQuery is a CTE together with its query, which yields CTE.Columns.
type WithQuery struct {
	*CTE
	Query Node
}

func (m *mapper) withQuery(q WithQuery) WithQuery {
	q.Query = m.input(q.Query)
	return q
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

// Output returns the input's columns.
func (n *With) Output() []ColumnID { return n.Input.Output() }

// Inputs returns the queries of the CTEs, then the input.
func (n *With) Inputs() []Node {
	nodes := make([]Node, 0, len(n.CTEs)+1)
	for _, t := range n.CTEs {
		nodes = append(nodes, t.Query)
	}
	return append(nodes, n.Input)
}

// InputColumns implements Node.
func (n *With) InputColumns(input int) ColumnSet {
	if input < len(n.CTEs) {
		return ColumnSetOf(n.CTEs[input].Columns...)
	}
	return ColumnSet{}
}

// Properties implements Node.
func (n *With) Properties() Properties { return Pure | NoNewColumns | NoExtraRows | NoRepeatedValues }

func (n *With) mapped(m *mapper) Node {
	c := *n
	c.CTEs = mapEach(m, n.CTEs, m.withQuery)
	c.Input = m.input(n.Input)
	return ifChanged(m, n, &c)
}

// CTEScan reads a CTE under its own column IDs.
type CTEScan struct {
	Estimate
	Origin
	CTE     *CTE
	Columns []ColumnID // one for each of CTE.Columns
}

// Output returns the columns.
func (n *CTEScan) Output() []ColumnID { return n.Columns }

// Inputs returns nothing, because the CTE's query is an input of the enclosing With.
func (n *CTEScan) Inputs() []Node { return nil }

// InputColumns implements Node.
func (n *CTEScan) InputColumns(int) ColumnSet { return ColumnSet{} }

// Properties implements Node.
func (n *CTEScan) Properties() Properties { return Pure | NoExtraRows | NoRepeatedValues }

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

// Output returns the columns.
func (n *RecursiveUnion) Output() []ColumnID { return n.Columns }

// Inputs returns the initial query and the step.
func (n *RecursiveUnion) Inputs() []Node { return []Node{n.Initial, n.Step} }

// InputColumns implements Node.
func (n *RecursiveUnion) InputColumns(input int) ColumnSet {
	return ColumnSetOf([][]ColumnID{n.InitialColumns, n.StepColumns}[input]...)
}

// Properties implements Node.
func (n *RecursiveUnion) Properties() Properties { return Pure | NoRepeatedValues }

func (n *RecursiveUnion) mapped(m *mapper) Node {
	c := *n
	c.Initial = m.input(n.Initial)
	c.Step = m.input(n.Step)
	return ifChanged(m, n, &c)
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

// Output implements Node.
func (n *BidirectionalSearch) Output() []ColumnID {
	return ConcatIDs(n.ForwardColumns, n.BackwardColumns)
}

// Inputs implements Node.
func (n *BidirectionalSearch) Inputs() []Node { return []Node{n.Forward, n.Backward} }

// InputColumns implements Node.
func (n *BidirectionalSearch) InputColumns(input int) ColumnSet {
	return ColumnSetOf([][]ColumnID{n.ForwardColumns, n.BackwardColumns}[input]...)
}

// Properties implements Node.
func (n *BidirectionalSearch) Properties() Properties { return Pure | NoRepeatedValues }

func (n *BidirectionalSearch) mapped(m *mapper) Node {
	c := *n
	c.Forward = m.input(n.Forward)
	c.Backward = m.input(n.Backward)
	return ifChanged(m, n, &c)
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
	Origin
	Work    *WorkTable
	Columns []ColumnID
}

// Output returns the columns.
func (n *WorkScan) Output() []ColumnID { return n.Columns }

// Inputs returns nothing.
func (n *WorkScan) Inputs() []Node { return nil }

// InputColumns implements Node.
func (n *WorkScan) InputColumns(int) ColumnSet { return ColumnSet{} }

// Properties implements Node.
func (n *WorkScan) Properties() Properties { return Pure | NoExtraRows | NoRepeatedValues }
