package plan

// Projector collects expressions to compute in a Project above a node. It computes equal expressions only once.
type Projector struct {
	b     *Builder
	Input Node
	// Available are the columns that need no item, initially those of Input.
	Available ColumnSet
	Items     []Item
	// AfterVolatile is the number of Items up to and including the last volatile select-list item. A later expression
	// does not reuse one of those items unless it is immutable, because the volatile call may have changed its value.
	// For example, current_setting('x') must be evaluated again after set_config('x', …).
	AfterVolatile int
}

// NewProjector returns a Projector above input, without items.
func (b *Builder) NewProjector(input Node) *Projector {
	return &Projector{b: b, Input: input, Available: ColumnSetOf(input.Output()...)}
}

// Column returns a column that holds the value of s, adding an item if necessary.
func (p *Projector) Column(s Scalar) ColumnID { return p.Named(s, "") }

// Guarded is like Column for a value that must be evaluated only where the boolean column guard is true. Elsewhere the
// value is unspecified. A guard of 0 is always true.
func (p *Projector) Guarded(s Scalar, guard ColumnID) ColumnID {
	switch s.(type) {
	case *Variable, *Constant, *Parameter:
	default:
		if guard != 0 {
			s = &Case{Whens: []When{{Condition: p.b.Variable(guard), Result: s}}, T: s.Type()}
		}
	}
	return p.Column(s)
}

// Named is like Column, but gives a new column the specified name.
func (p *Projector) Named(s Scalar, name string) ColumnID {
	p.b.Poll()
	if v, ok := s.(*Variable); ok && p.Available.Has(v.ID) {
		return v.ID
	}
	for at, i := range p.Items {
		if EqualScalars(i.Value, s) && !IsVolatile(s) && (at >= p.AfterVolatile || Volatility(s) == 'i') {
			return i.ID
		}
	}
	if name == "" {
		name = "?column?"
	}
	id := p.b.NewColumn(name, s.Type())
	if v, ok := s.(*Variable); ok {
		if m := p.b.Metadata[v.ID-1]; m.Source != nil {
			p.b.Metadata[id-1].SetSource(m.Source, m.Attribute)
			p.b.Metadata[id-1].Readable = m.Readable
		}
	}
	p.Items = append(p.Items, Item{ID: id, Value: s})
	return id
}

// Finish returns a node that yields the items and all columns of the input. The optimizer prunes unused columns later.
func (p *Projector) Finish() Node {
	if len(p.Items) == 0 {
		return p.Input
	}
	return &Project{Input: p.Input, Keep: UniqueIDs(p.Input.Output()), Items: p.Items}
}
