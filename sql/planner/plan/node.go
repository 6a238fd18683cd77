package plan

// Node is a relational operator of a plan. It is implemented by pointers to the structs that embed Estimate.
//
// An operator declares its structure beside its type, with these methods and with the method mapped (see MapNode). The
// passes that must handle every operator rely on these declarations, which TestDeclarations compares with the fields.
type Node interface {
	// Output returns the IDs of the node's output columns, in the order of the vectors in its batches.
	Output() []ColumnID
	// Inputs returns the child nodes.
	Inputs() []Node
	// InputColumns returns a new set with the columns of Inputs()[input] that the node names outside of its
	// expressions, such as sort keys.
	InputColumns(input int) ColumnSet
	// Properties returns the guarantees that the node gives, regardless of its inputs and expressions.
	Properties() Properties
	// Estimated returns the optimizer's estimates for the node.
	Estimated() *Estimate
}

// columnOwner is a Node whose expressions can use the columns that it introduces, as the filter of a scan does.
type columnOwner interface {
	// ownColumns returns all columns that the node introduces, whether or not they are part of its output.
	ownColumns() []ColumnID
}

// Properties is a set of guarantees that an operator gives. Each one allows an optimization, so omitting it is safe.
type Properties uint8

const (
	// Pure means that the operator has no side effects, so that the optimizer may change how often it runs. The locks
	// that the optimizer itself moves into a scan do not count.
	Pure Properties = 1 << iota
	// NoNewColumns means that every output column comes from an input.
	NoNewColumns
	// NoExtraRows means that no input row produces more than one output row, which also holds without inputs. A
	// consumer that is certain to read n output rows therefore needs at least n input rows.
	NoExtraRows
	// NoRepeatedValues means that the operator never puts one value into many rows or columns of a batch, so that the
	// executor need not measure and split its batches.
	NoRepeatedValues
	// ReadsAllInput means that the operator reads its inputs to the end, however few of its rows are read.
	ReadsAllInput
	// Abandonable means that a Hedge may stop the operator at any point and run another plan. It takes no locks, shares
	// no state with operators outside it, and counts its reads against the budget. The executor counts its rows.
	Abandonable
)

func abandonableIf(condition bool) Properties {
	if condition {
		return Abandonable
	}
	return 0
}

// Has reports whether p includes all of wanted.
func (p Properties) Has(wanted Properties) bool { return p&wanted == wanted }

// Estimate holds the estimated row count and cost of a node. The unit of cost is one sequential row read.
type Estimate struct {
	Rows float64
	// Startup is the cost of producing the first row, and Cost is that of producing all rows.
	Startup, Cost float64
}

// Estimated returns e. It implements the method of Node for every type that embeds Estimate.
func (e *Estimate) Estimated() *Estimate { return e }
