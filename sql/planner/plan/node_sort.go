package plan

// OrderKey is a column to sort by.
type OrderKey struct {
	ID         ColumnID
	Descending bool
	NullsFirst bool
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

// Output returns the input's columns.
func (n *Sort) Output() []ColumnID { return n.Input.Output() }

// Inputs returns the input.
func (n *Sort) Inputs() []Node { return []Node{n.Input} }

// InputColumns implements Node.
func (n *Sort) InputColumns(int) ColumnSet { return keyColumnSet(n.Keys) }

// Properties implements Node.
func (n *Sort) Properties() Properties {
	if n.Presorted > 0 {
		return Pure | Abandonable | NoNewColumns | NoRepeatedValues
	}
	return Pure | Abandonable | NoNewColumns | NoRepeatedValues | ReadsAllInput
}

func (n *Sort) mapped(m *mapper) Node {
	c := *n
	c.Input = m.input(n.Input)
	return ifChanged(m, n, &c)
}

// Limit skips Offset rows and then yields Count rows. Each is nil or an int8 expression that uses no column of Input.
// With WithTies, it also yields the rows that equal the last row in Keys.
type Limit struct {
	Estimate
	Input         Node
	Count, Offset Scalar
	WithTies      bool
	Keys          []OrderKey
	// Milliseconds, a volatile float8, ends the rows after that time. If it is set, there is no Count or Offset.
	Milliseconds Scalar
	// Barrier marks a security barrier, which has neither Count nor Offset.
	Barrier bool
	// InFrom is true for the barrier of a view that the statement reads, as opposed to one that it changes.
	InFrom bool
	// InScan is true for a row-level security barrier whose input is a single scan that can evaluate all the policy
	// conditions itself, because none is volatile or has a subquery. The optimizer may remove such a barrier if no
	// expression could leak the table's columns.
	InScan bool
	// Approximate lets a nearest-neighbor search supply the rows in spite of WithTies.
	Approximate bool
}

// Output returns the input's columns.
func (n *Limit) Output() []ColumnID { return n.Input.Output() }

// Inputs returns the input.
func (n *Limit) Inputs() []Node { return []Node{n.Input} }

// InputColumns implements Node.
func (n *Limit) InputColumns(int) ColumnSet { return keyColumnSet(n.Keys) }

// Properties implements Node.
func (n *Limit) Properties() Properties {
	return Pure | Abandonable | NoNewColumns | NoExtraRows | NoRepeatedValues
}

func (n *Limit) mapped(m *mapper) Node {
	c := *n
	c.Input = m.input(n.Input)
	c.Count = m.scalar(n.Count)
	c.Offset = m.scalar(n.Offset)
	c.Milliseconds = m.scalar(n.Milliseconds)
	return ifChanged(m, n, &c)
}

// Hedge has two plans for the same few rows. It yields those of Input, unless Input's reads cost more than Budget
// before it has ended. It then yields those of Fallback. Neither may have any effects.
type Hedge struct {
	Estimate
	Input, Fallback Node
	Budget          float64
	Columns         []ColumnID // those that both plans yield
	// Required, an int8, is nil or the number of rows that Input must yield. With fewer, Fallback runs instead.
	Required Scalar
	Role     HedgeRole
	// Risky is set if Input must not go on without a fallback. It is then abandoned if its rows do not fit in memory.
	// Any other Input is kept once it has yielded a full batch.
	Risky bool
}

// HedgeRole says which input of a Hedge is a corrected plan. If either is, Budget is a measured amount of work.
type HedgeRole uint8

const (
	// NoCorrection is the role of a Hedge within a plan.
	NoCorrection HedgeRole = iota
	// CorrectionFirst implements Findings.Budget.
	CorrectionFirst
	// OriginalFirst implements Findings.Lead.
	OriginalFirst
)

// Output returns Columns.
func (n *Hedge) Output() []ColumnID { return n.Columns }

// Inputs returns Input and Fallback.
func (n *Hedge) Inputs() []Node { return []Node{n.Input, n.Fallback} }

// InputColumns implements Node.
func (n *Hedge) InputColumns(int) ColumnSet { return ColumnSetOf(n.Columns...) }

// Properties implements Node.
func (*Hedge) Properties() Properties { return Pure | Abandonable }

func (n *Hedge) mapped(m *mapper) Node {
	c := *n
	c.Input, c.Fallback = m.input(n.Input), m.input(n.Fallback)
	c.Required = m.scalar(n.Required)
	return ifChanged(m, n, &c)
}
