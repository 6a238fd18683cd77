package opt

import "slices"

// computeLate takes what a join's sides compute above the join. PostgreSQL does so, too:
// a value that can't be computed must not matter for rows that the join drops, and what
// is joined below a side's projection can change places with the other side then.
func (o *optimizer) computeLate(j *Join) Node {
	top := &Project{}
	anything := func(Scalar) bool { return true }
	var right columnSet
	switch j.Kind {
	case Inner:
		right = o.takeItems(j, &j.Right, top, anything)
	case Left:
		// A missing row has NULL in its own columns, and in nothing else for sure.
		var own columnSet
		producedWithin(j.Right, &own)
		right = o.takeItems(j, &j.Right, top, func(s Scalar) bool {
			v, ok := s.(*Variable)
			return ok && own.has(v.ID)
		})
	case Semi, Anti:
		o.takeItems(j, &j.Right, &Project{}, anything)
	}
	left := o.takeItems(j, &j.Left, top, anything)
	if len(top.Items) == 0 {
		return j
	}
	left.union(right)
	top.Input, top.Keep = j, left.ids()
	return top
}

// takeItems moves those computed columns of a side to top that may be computed there. It
// returns the other columns that the side had.
func (o *optimizer) takeItems(j *Join, side *Node, top *Project, may func(Scalar) bool) columnSet {
	rest := columnSetOf((*side).Output()...)
	p, ok := (*side).(*Project)
	if !ok || j.Kind == Full || slices.ContainsFunc(p.Items, func(i Item) bool { return isVolatile(i.Value) }) {
		return rest
	}
	for {
		in, ok := p.Input.(*Project)
		if !ok {
			break
		}
		merged, ok := o.mergeProjects(p, in).(*Project)
		if !ok {
			break
		}
		p = merged
	}
	var needed columnSet // where they are
	if j.Lateral {
		needed = freeColumns(j.Right)
	}
	for _, c := range j.On {
		if j.NullAware || isVolatile(c) {
			needed.union(columnsOf(c))
		}
	}
	used := columnsOf(j.On...) // by what takes the place of the column
	for _, i := range top.Items {
		addColumns(&used, i.Value)
	}
	values := map[ColumnID]Scalar{}
	var stay []Item
	for _, i := range p.Items {
		if needed.has(i.ID) || !may(i.Value) || used.has(i.ID) && HasSubquery(i.Value) {
			stay = append(stay, i)
			continue
		}
		values[i.ID] = i.Value
		rest.remove(i.ID)
	}
	grows := func(s Scalar) bool { return growsTooMuch(s, values) }
	if len(values) == 0 || slices.ContainsFunc(j.On, grows) ||
		slices.ContainsFunc(top.Items, func(i Item) bool { return grows(i.Value) }) {
		return columnSetOf((*side).Output()...)
	}
	if *side = p.Input; len(stay) > 0 {
		*side = &Project{Input: p.Input, Keep: uniqueIDs(p.Input.Output()), Items: stay}
	}
	moved := func(s Scalar) Scalar { return o.refold(substitute(s, values)) }
	j.On, _ = mapList(j.On, moved)
	top.Items, _ = mapItems(top.Items, moved) // a lateral side computes with the other one
	for _, i := range p.Items {
		if values[i.ID] != nil {
			top.Items = append(top.Items, i)
		}
	}
	return rest
}

// filterBelow checks conditions before a projection computes anything.
func (o *optimizer) filterBelow(n Node, conditions []Scalar) Node {
	p, ok := n.(*Project)
	if !ok {
		return filtered(n, conditions)
	}
	below, above := p.translate(o, conditions)
	if len(below) == 0 {
		return filtered(n, above)
	}
	return filtered(&Project{Input: o.filterBelow(p.Input, below), Keep: p.Keep, Items: p.Items}, above)
}

// translate returns conditions on a projection's columns as conditions on its input, and
// those that must wait for what is computed once.
func (x *Project) translate(o *optimizer, conditions []Scalar) (below, above []Scalar) {
	values := map[ColumnID]Scalar{}
	var opaque columnSet
	for _, i := range x.Items {
		if isVolatile(i.Value) || HasSubquery(i.Value) {
			opaque.add(i.ID)
		} else {
			values[i.ID] = i.Value
		}
	}
	translatable, above := split(conditions, func(c Scalar) bool {
		return notVolatile(c) && !columnsOf(c).intersects(opaque) && !growsTooMuch(c, values)
	})
	for _, c := range translatable {
		below = conjuncts(o.refold(substitute(c, values)), below)
	}
	return below, above
}
