package opt

import "slices"

// equalColumns knows columns that have the same value wherever both are seen,
// because inner joins compare them. The zero value knows none.
type equalColumns struct{ parent []ColumnID }

// find returns the column that stands for all that equal id.
func (e *equalColumns) find(id ColumnID) ColumnID {
	for int(id) < len(e.parent) && e.parent[id] != id {
		id = e.parent[id]
	}
	return id
}

func (e *equalColumns) same(a, b ColumnID) bool { return a == b || e.find(a) == e.find(b) }

// unite notes that two columns are equal.
func (e *equalColumns) unite(a, b ColumnID) {
	for id := ColumnID(len(e.parent)); id <= max(a, b); id++ {
		e.parent = append(e.parent, id)
	}
	a, b = e.find(a), e.find(b)
	e.parent[max(a, b)] = min(a, b)
}

// maxClass bounds for how many equal columns all pairs are written down.
const maxClass = 16

// equality is a condition column = column, or column = constant.
type equality struct {
	call  *Call
	left  *Variable
	right *Variable // nil: a constant
}

// readEquality returns what a condition says about the equality of columns of one
// type; nil: nothing.
func readEquality(c Scalar) *equality {
	call, ok := c.(*Call)
	if !ok || call.Function.Name != "=" || len(call.Arguments) != 2 || !call.Function.IsOperator() {
		return nil
	}
	l, _ := stripText(call.Arguments[0]).(*Variable)
	r, _ := stripText(call.Arguments[1]).(*Variable)
	if l == nil && r != nil && call.Arguments[0].Type().OID == call.Arguments[1].Type().OID {
		l, r = r, nil
		call = &Call{Function: call.Function, Arguments: []Scalar{call.Arguments[1], call.Arguments[0]}, Operator: "="}
	}
	switch {
	case l == nil:
		return nil
	case r != nil:
		if call.Arguments[0].Type().OID != call.Arguments[1].Type().OID {
			return nil
		}
	case !isConstant(call.Arguments[1]) || HasSubquery(call.Arguments[1]):
		return nil
	}
	return &equality{call: call, left: l, right: r}
}

// closeEqualities adds what follows from conditions that make columns equal:
//
//	a = b, b = constant   a = constant; a = b says nothing more and is implied
//	a = b, b = c          a = c, so that a and c can be joined first
func (o *optimizer) closeEqualities(all []Scalar) (closed, implied []Scalar) {
	var classes equalColumns
	var pairs []*equality
	for _, c := range all {
		if e := readEquality(c); e != nil && e.right != nil && e.left.ID != e.right.ID {
			classes.unite(e.left.ID, e.right.ID)
			pairs = append(pairs, e)
		}
	}
	if len(pairs) == 0 {
		return all, nil
	}
	constants := map[ColumnID]*equality{} // by class
	fixed := columnSet{}
	for _, c := range all {
		if e := readEquality(c); e != nil && e.right == nil {
			if class := classes.find(e.left.ID); constants[class] == nil {
				constants[class] = e
			}
			if k := constants[classes.find(e.left.ID)]; equalScalar(k.call.Arguments[1], e.call.Arguments[1]) {
				fixed.add(e.left.ID)
			}
		}
	}
	members := map[ColumnID][]Scalar{} // by class: the columns as = takes them
	var order []ColumnID
	joined := map[[2]ColumnID]bool{}
	for _, e := range pairs {
		class := classes.find(e.left.ID)
		if members[class] == nil {
			order = append(order, class)
		}
		for i, v := range []*Variable{e.left, e.right} {
			if !slices.ContainsFunc(members[class], func(s Scalar) bool {
				return stripText(s).(*Variable).ID == v.ID
			}) {
				members[class] = append(members[class], e.call.Arguments[i])
			}
		}
		joined[[2]ColumnID{min(e.left.ID, e.right.ID), max(e.left.ID, e.right.ID)}] = true
	}
	for _, class := range order {
		list := members[class]
		k := constants[class]
		for i, a := range list {
			id := stripText(a).(*Variable).ID
			if k != nil && !fixed.has(id) && a.Type().OID == k.call.Arguments[0].Type().OID {
				fixed.add(id)
				closed = append(closed, &Call{
					Function: k.call.Function, Arguments: []Scalar{a, k.call.Arguments[1]}, Operator: "=",
				})
			}
			for _, b := range list[i+1:] {
				other := stripText(b).(*Variable).ID
				if k == nil && len(list) <= maxClass && !joined[[2]ColumnID{min(id, other), max(id, other)}] {
					closed = append(closed,
						&Call{
							Function: pairs[slices.IndexFunc(pairs,
								func(e *equality) bool { return classes.same(e.left.ID, id) })].call.Function,
							Arguments: []Scalar{a, b}, Operator: "=",
						})
				}
			}
		}
	}
	var given []Scalar
	for _, c := range all {
		if e := readEquality(c); e != nil && e.right != nil && fixed.has(e.left.ID) && fixed.has(e.right.ID) {
			implied = append(implied, c)
		} else {
			given = append(given, c)
		}
	}
	return append(given, closed...), implied
}
