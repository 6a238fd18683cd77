package plan

import (
	"github.com/cairndb/cairn/sql/types"
)

// Window computes the window functions that share one window definition. Its output is the input's columns followed by
// the functions.
type Window struct {
	Estimate
	Input       Node
	PartitionBy []ColumnID
	OrderBy     []OrderKey
	Functions   []WindowItem
}

// Output returns the input's columns, then the functions.
func (n *Window) Output() []ColumnID {
	input := n.Input.Output()
	ids := make([]ColumnID, 0, len(input)+len(n.Functions))
	ids = append(ids, input...)
	for _, f := range n.Functions {
		ids = append(ids, f.ID)
	}
	return ids
}

// Inputs returns the input.
func (n *Window) Inputs() []Node { return []Node{n.Input} }

// InputColumns implements Node.
func (n *Window) InputColumns(int) ColumnSet {
	used := keyColumnSet(n.OrderBy)
	used.AddAll(n.PartitionBy)
	for _, f := range n.Functions {
		used.AddAll(f.Arguments)
		used.addOptional(f.Filter)
	}
	return used
}

// Properties implements Node.
func (n *Window) Properties() Properties { return Pure | Abandonable | ReadsAllInput }

func (n *Window) mapped(m *mapper) Node {
	c := *n
	c.Input = m.input(n.Input)
	c.Functions = mapEach(m, n.Functions, m.windowItem)
	return ifChanged(m, n, &c)
}

// WindowItem is a call of a window function.
type WindowItem struct {
	ID        ColumnID
	Function  *types.Bound
	Arguments []ColumnID
	Filter    ColumnID
	Frame     Frame
}

func (m *mapper) windowItem(w WindowItem) WindowItem {
	w.Frame.Start.Offset = m.scalar(w.Frame.Start.Offset)
	w.Frame.End.Offset = m.scalar(w.Frame.End.Offset)
	return w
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
