package plan

// Projector collects what is computed above a node.
type Projector struct {
	b         *Builder
	Input     Node
	Available ColumnSet
	Items     []Item
	// AfterVolatile is the first of items that follows the last volatile target. Stable items before it are not
	// shared with later targets, because that target may have changed their value, as set_config does.
	AfterVolatile int
}

func (b *Builder) NewProjector(input Node) *Projector {
	return &Projector{b: b, Input: input, Available: ColumnSetOf(input.Output()...)}
}

// Column returns the column that holds the value of s.
func (p *Projector) Column(s Scalar) ColumnID { return p.Named(s, "") }

// Guarded is column for a value that must be evaluated only where the boolean column guard is true; elsewhere it
// is unspecified. A guard of 0 is always true.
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
		}
	}
	p.Items = append(p.Items, Item{ID: id, Value: s})
	return id
}

// Finish returns the input with what was computed; the rest of the input is
// passed on, and cut away later where nobody needs it.
func (p *Projector) Finish() Node {
	if len(p.Items) == 0 {
		return p.Input
	}
	return &Project{Input: p.Input, Keep: UniqueIDs(p.Input.Output()), Items: p.Items}
}
