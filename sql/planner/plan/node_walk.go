package plan

import "slices"

// VisitNodeScalars calls visit for the top-level expressions of n, but not for those of its inputs.
func VisitNodeScalars(n Node, visit func(Scalar)) {
	mapped := func(s Scalar) Scalar { visit(s); return s }
	MapNode(n, func(in Node) Node { return in }, mapped)
}

// mapNodeScalars rebuilds a tree with f applied to all its expressions.
func mapNodeScalars(n Node, f func(Scalar) Scalar) Node {
	return MapNode(n, func(in Node) Node { return mapNodeScalars(in, f) }, f)
}

// MapItems is MapList for the values of projection items.
func MapItems(items []Item, f func(Scalar) Scalar) ([]Item, bool) {
	var out []Item
	for i, x := range items {
		if v := f(x.Value); v != x.Value {
			if out == nil {
				out = slices.Clone(items)
			}
			out[i].Value = v
		}
	}
	if out == nil {
		return items, false
	}
	return out, true
}

// MapNode rebuilds n with input applied to its inputs and f applied to its own expressions. It returns n itself if
// nothing changes, and then allocates nothing.
func MapNode(n Node, input func(Node) Node, f func(Scalar) Scalar) Node {
	m := mapper{onInput: input, onScalar: f}
	return m.node(n)
}

// CopyNode returns a copy of n, which must have inputs, with input applied to each of them in order.
func CopyNode(n Node, input func(Node) Node) Node {
	m := mapper{onInput: input, onScalar: func(s Scalar) Scalar { return s }, changes: 1}
	return m.node(n)
}

// mapper replaces the inputs and expressions of one node. It counts the replacements, so that only the structs and
// slices that contain one are copied.
type mapper struct {
	onInput  func(Node) Node
	onScalar func(Scalar) Scalar
	changes  int
}

// node calls the method mapped, which every operator with inputs or expressions has. It is not a method of Node,
// because a call through an interface would move the closures of all traversals to the heap.
func (m *mapper) node(n Node) Node {
	switch n := n.(type) {
	case *Aggregate:
		return n.mapped(m)
	case *Append:
		return n.mapped(m)
	case *BidirectionalSearch:
		return n.mapped(m)
	case *Delete:
		return n.mapped(m)
	case *DistinctRows:
		return n.mapped(m)
	case *Fetch:
		return n.mapped(m)
	case *Filter:
		return n.mapped(m)
	case *FunctionScan:
		return n.mapped(m)
	case *Hedge:
		return n.mapped(m)
	case *IndexJoin:
		return n.mapped(m)
	case *Insert:
		return n.mapped(m)
	case *Join:
		return n.mapped(m)
	case *JoinGroup:
		return n.mapped(m)
	case *Limit:
		return n.mapped(m)
	case *LockRows:
		return n.mapped(m)
	case *LookupJoin:
		return n.mapped(m)
	case *Project:
		return n.mapped(m)
	case *ProjectSet:
		return n.mapped(m)
	case *RecursiveUnion:
		return n.mapped(m)
	case *RowTriggers:
		return n.mapped(m)
	case *Scan:
		return n.mapped(m)
	case *SetOperation:
		return n.mapped(m)
	case *Sort:
		return n.mapped(m)
	case *StatementTriggers:
		return n.mapped(m)
	case *Update:
		return n.mapped(m)
	case *Values:
		return n.mapped(m)
	case *VirtualScan:
		return n.mapped(m)
	case *Window:
		return n.mapped(m)
	case *With:
		return n.mapped(m)
	}
	return n
}

func (m *mapper) count(changed bool) {
	if changed {
		m.changes++
	}
}

func (m *mapper) input(n Node) Node {
	mapped := m.onInput(n)
	m.count(mapped != n)
	return mapped
}

// scalar maps an expression, which may be nil.
func (m *mapper) scalar(s Scalar) Scalar {
	mapped := mapOptional(s, m.onScalar)
	m.count(mapped != s)
	return mapped
}

func (m *mapper) list(list []Scalar) []Scalar {
	list, changed := MapList(list, m.onScalar)
	m.count(changed)
	return list
}

func (m *mapper) items(items []Item) []Item {
	items, changed := MapItems(items, m.onScalar)
	m.count(changed)
	return items
}

// mapEach applies f, a method of m, to each element. It returns list itself if none changes.
func mapEach[T any](m *mapper, list []T, f func(T) T) []T {
	start := m.changes
	for i := range list {
		before := m.changes
		mapped := f(list[i])
		if m.changes == before {
			continue
		}
		if before == start {
			list = slices.Clone(list)
		}
		list[i] = mapped
	}
	return list
}

// mapPointer applies f, a method of m, to *p. It returns p itself if that is nil or does not change.
func mapPointer[T any](m *mapper, p *T, f func(T) T) *T {
	if p == nil {
		return nil
	}
	before := m.changes
	mapped := f(*p)
	if m.changes == before {
		return p
	}
	return new(mapped)
}

// ifChanged returns original if m has changed nothing, and otherwise a copy of mapped, which can thus stay on the
// caller's stack.
func ifChanged[T any](m *mapper, original, mapped *T) *T {
	if m.changes == 0 {
		return original
	}
	return new(*mapped)
}

// producedHere adds the columns that n itself introduces to set, including those that are visible only to its own
// expressions.
func producedHere(n Node, set *ColumnSet) {
	if owner, ok := n.(columnOwner); ok {
		set.AddAll(owner.ownColumns())
	} else if !n.Properties().Has(NoNewColumns) {
		set.AddAll(n.Output())
	}
}

// FreeColumns returns the columns that a tree refers to but does not produce: its references to outer queries.
func FreeColumns(n Node) ColumnSet {
	var used, produced ColumnSet
	collectColumns(n, &used, &produced)
	used.Subtract(produced)
	return used
}

func collectColumns(n Node, used, produced *ColumnSet) {
	VisitNodeScalars(n, func(s Scalar) { AddColumns(used, s) })
	producedHere(n, produced)
	for _, in := range n.Inputs() {
		collectColumns(in, used, produced)
	}
}

// AddProducedColumns adds all columns that the nodes of a tree introduce to set.
func AddProducedColumns(n Node, set *ColumnSet) {
	producedHere(n, set)
	for _, in := range n.Inputs() {
		AddProducedColumns(in, set)
	}
}
