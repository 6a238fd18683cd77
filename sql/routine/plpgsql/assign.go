package plpgsql

import (
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/types"
)

// target is a variable, or a field of one, that is assigned to.
type target struct {
	variable *variable
	// reference.Field is "" for the whole variable.
	reference bind.VariableReference
}

func wholeTarget(v *variable) *target {
	return &target{variable: v, reference: bind.VariableReference{Slot: v.slot}}
}

// isRow reports whether the target is a whole variable of a row type.
func (t *target) isRow() bool { return t.reference.Field == "" && t.variable.isRow() }

// findTarget resolves a dotted name to a target and the names of further fields. The target is nil if the name does not
// begin with a variable.
func findTarget(n *namespace, names []string) (*target, []string) {
	v, rest := n.find(names)
	if v == nil {
		return nil, nil
	}
	t := wholeTarget(v)
	if len(rest) > 0 {
		t.reference.Field, rest = rest[0], rest[1:]
	}
	return t, rest
}

// peekTarget returns the target that the next tokens name as a whole, or nil, and those names.
func (c *compiler) peekTarget() (*target, []string) {
	names := c.peekNames()
	if names == nil {
		return nil, nil
	}
	if t, rest := findTarget(c.names, names); len(rest) == 0 {
		return t, names
	}
	return nil, names
}

// target compiles the name of a variable or field that can be assigned to.
func (c *compiler) target() *target {
	t, names := c.peekTarget()
	if t == nil {
		c.failUnknownVariable()
	}
	c.requireAssignable(c.peek(), t.variable)
	c.skipNames(names)
	return t
}

func (c *compiler) requireAssignable(at token, v *variable) {
	if v.constant {
		c.fail(c.positioned(at, errConstant(v)))
	}
}

func errConstant(v *variable) *pgerror.Error {
	return pgerror.Newf(errorInAssignment, "variable \"%s\" is declared CONSTANT", v.name)
}

// targets are the destination of a row: either one variable of a row type, or one target for each column.
type targets struct {
	row  *variable
	list []*target
}

// targets compiles a list of targets that are separated by commas.
func (c *compiler) targets() *targets {
	first := c.target()
	if first.isRow() {
		if c.peek().is(",") {
			c.failAt(c.peek(), pgerror.Syntax, "record variable cannot be part of multiple-item INTO list")
		}
		return &targets{row: first.variable}
	}
	t := &targets{list: []*target{first}}
	for c.accept(",") {
		at, next := c.peek(), c.target()
		if next.isRow() {
			c.failAt(at, pgerror.Syntax, "\"%s\" is not a scalar variable", next.variable.name)
		}
		t.list = append(t.list, next)
	}
	return t
}

// typeOf returns the type of a target.
func (f *frame) typeOf(t *target) (*types.T, error) {
	if t.reference.Field == "" {
		return t.variable.t, nil
	}
	if err := f.findField(&t.reference); err != nil {
		return nil, err
	}
	return f.slots[t.variable.slot].t.Fields[t.reference.Index].Type, nil
}

// assign converts a value of the type from and stores it in a target.
func (f *frame) assign(t *target, d types.Datum, from *types.T) error {
	to, err := f.typeOf(t)
	if err != nil {
		return err
	}
	if t.isRow() && t.variable.isRecord() && (d.Null || from.Family == types.TupleFamily) {
		if from.Family != types.TupleFamily {
			from = types.Record
		}
		return f.store(t.variable, d, typeOfRow(d, from).AsDomain(nil))
	}
	if d, err = f.convert(d, from, to); err != nil {
		return err
	}
	return f.assignConverted(t, d)
}

// assignConverted stores a value that has the type of the target.
func (f *frame) assignConverted(t *target, d types.Datum) (err error) {
	if t.reference.Field == "" {
		return f.store(t.variable, d, t.variable.t)
	}
	if err := f.findField(&t.reference); err != nil {
		return err
	}
	s := &f.slots[t.variable.slot]
	var row types.Datum
	if s.value.Null {
		row = types.NewRow(s.t, nulls(len(s.t.Fields)))
	} else {
		old := s.value.Tuple()
		row = types.TupleOf(&types.Tuple{Type: s.t, Types: old.Types, Elems: slices.Clone(old.Elems)})
	}
	row.Tuple().Elems[t.reference.Index] = d
	if s.t.Domain != 0 {
		if row, err = f.convert(row, s.t.AsDomain(nil), s.t); err != nil {
			return err
		}
	}
	return f.store(t.variable, row, s.t)
}

func nulls(n int) []types.Datum { return slices.Repeat([]types.Datum{types.DNull}, n) }

// assignExpression evaluates an expression and stores its value in a target.
func (f *frame) assignExpression(t *target, e *expression) error {
	want, err := f.typeOf(t)
	if err != nil {
		return err
	}
	if want.Family == types.TupleFamily {
		d, from, err := f.evaluate(e, nil)
		if err != nil {
			return err
		}
		return f.assign(t, d, from)
	}
	if _, err := f.compute(e, want); err != nil {
		return err
	}
	if t.reference.Field == "" {
		return f.storeFrom(t.variable, &f.value, want)
	}
	return f.assignConverted(t, f.value)
}

// assignRow stores a row, which the caller must not use afterwards. If values is nil, it stores a row of NULLs.
func (f *frame) assignRow(t *targets, values []types.Datum, rowType *types.T) error {
	switch v := t.row; {
	case v == nil:
	case v.isRecord():
		if values == nil {
			values = nulls(len(rowType.Fields))
		}
		return f.store(v, types.NewRow(rowType, values), rowType)
	case values == nil: // As in PostgreSQL, the domains of the fields are not checked.
		return f.assign(wholeTarget(v), types.NewRow(v.t, nulls(len(v.t.Fields))), v.t.AsDomain(nil))
	default:
		d, err := f.convertRow(values, rowType, v.t)
		if err != nil {
			return err
		}
		return f.assign(wholeTarget(v), d, v.t.AsDomain(nil))
	}
	if err := f.checkFieldCount(values, len(t.list)); err != nil {
		return err
	}
	for i, one := range t.list {
		d, from := valueAt(values, rowType, i)
		if err := f.assign(one, d, from); err != nil {
			return err
		}
	}
	return nil
}

// assignment is target := expression.
type assignment struct {
	location
	target *target
	value  *expression
	// part is set if the statement assigns to an element or a nested field of the target. The expression then computes
	// the whole new value.
	part bool
}

// elementAssignment is array[index] := expression, which can often modify the array in place.
type elementAssignment struct {
	location
	array        *variable
	index, value *expression
}

// atAssignment reports whether the next tokens begin an assignment.
func (c *compiler) atAssignment() bool {
	names := c.peekNames()
	return names != nil && c.peekAt(2*len(names)-1).is(":=", "=", "[")
}

func (c *compiler) assignment() statement {
	begin, first, names := c.next, c.peek(), c.peekNames()
	t, rest := findTarget(c.names, names)
	if t == nil {
		c.failUnknownVariable()
	}
	c.requireAssignable(first, t.variable)
	c.skipNames(names)
	steps := span{c.next, c.next}
	if !c.peek().is(":=", "=") {
		steps = c.skipUntil("expression", ":=", "=")
	}
	operator := c.take()
	value := c.skipUntil("expression", ";")
	c.take()
	text := c.textOf(span{begin, value.end})
	only := func(s span) *expression {
		before := c.text[first.Start:c.tokens[s.begin].Start]
		return c.prepare(first, selectSource(Assignment, text, blanks(before)+c.textOf(s)))
	}
	at := c.at(first, "assignment")
	if len(rest) == 0 && steps.begin == steps.end {
		return &assignment{location: at, target: t, value: only(value)}
	}
	if array := t.variable.t; t.reference.Field == "" && c.isOneSubscript(steps) &&
		array.Family == types.ArrayFamily && !array.IsVector() && !array.HasDomain() &&
		array.Elem.Family != types.TupleFamily {
		return &elementAssignment{at, t.variable, only(span{steps.begin + 1, steps.end - 1}), only(value)}
	}
	list := c.text[first.Start:operator.Start] + "," + blanks(operator.Text[1:]) +
		c.text[operator.End:c.tokens[value.end-1].End]
	return &assignment{at, t, c.prepare(first, selectSource(PartAssignment, text, list)), true}
}

// isOneSubscript reports whether the tokens are [index], as opposed to a slice, several subscripts or a field.
func (c *compiler) isOneSubscript(s span) bool {
	depth := 0
	for i, t := range c.tokens[s.begin:s.end] {
		switch {
		case t.is("["):
			depth++
		case t.is("]"):
			depth--
			if depth == 0 {
				return i > 1 && s.begin+i == s.end-1
			}
		case t.is(":") && depth == 1:
			return false
		}
	}
	return false
}

func (s *assignment) run(f *frame) (flow, error) {
	if !s.part {
		return proceed, f.assignExpression(s.target, s.value)
	}
	want, err := f.typeOf(s.target)
	if err != nil {
		return proceed, err
	}
	d, _, err := f.evaluate(s.value, want)
	if err != nil {
		return proceed, err
	}
	return proceed, f.assignConverted(s.target, d)
}

func (s *elementAssignment) run(f *frame) (flow, error) {
	t, slot := s.array.t, &f.slots[s.array.slot]
	index, err := f.evaluateAs(s.index, types.Int4)
	if err != nil {
		return proceed, err
	}
	value, err := f.evaluateAs(s.value, t.Elem.WithTypmod(t.Typmod))
	if err != nil {
		return proceed, err
	}
	if slot.exclusive && !index.Null {
		if done, err := f.assignInPlace(slot, index.I, value); done || err != nil {
			return proceed, err
		}
	}
	array, err := types.AssignElement(f.host.Types(), slot.value, t.Elem, []types.Datum{index}, value)
	if err == nil {
		err = f.store(s.array, array, t)
	}
	slot.exclusive = err == nil
	return proceed, err
}

// maxArrayInPlace is the length up to which assignInPlace extends an array. It is below the limits that
// types.AssignElement enforces.
const maxArrayInPlace = 1 << 24

// assignInPlace replaces an element of the exclusive, one-dimensional array in a slot, or appends one. It returns false
// if the index is further out of range.
func (f *frame) assignInPlace(s *slot, index int64, value types.Datum) (bool, error) {
	a := s.value.Array()
	at, length := index-int64(a.Bounds[0]), int64(len(a.Elems))
	growsTooLarge := at == length && max(length, index) >= maxArrayInPlace
	if at < 0 || at > length || growsTooLarge {
		return false, nil
	}
	growth := value.Size() + types.DatumBytes
	if at < length {
		growth = value.Size() - a.Elems[at].Size()
	}
	if err := f.host.Memory().Resize(&s.bytes, s.bytes+growth); err != nil {
		return false, err
	}
	if at < length {
		a.Elems[at] = value
	} else {
		a.Elems = append(a.Elems, value)
		a.Dims[0]++
	}
	return true, nil
}
