package plpgsql

import (
	"slices"
	"strconv"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// loop holds what all kinds of loops have in common.
type loop struct {
	location
	construct
	body []statement
}

// loop compiles any kind of loop.
func (c *compiler) loop(label string) (s statement) {
	l := &loop{construct: construct{isLoop: true}}
	outer := c.beginScope(label, &l.construct)
	var what string
	first := c.peek()
	switch first.Text {
	case "loop":
		s, what = &whileLoop{loop: l}, "LOOP"
	case "while":
		c.take()
		s, what = &whileLoop{loop: l, condition: c.expressionUntil("loop")}, "WHILE"
	case "for":
		c.take()
		s, what = c.forLoop(l)
	default:
		c.take()
		s, what = c.foreachLoop(l), "FOREACH over array"
	}
	l.location = c.at(first, what)
	c.expect("loop")
	l.body = c.statements()
	c.expect("end")
	c.expect("loop")
	c.endLabel(label)
	c.expect(";")
	c.names = outer
	return s
}

// iterate runs the body once. If the loop must end, it returns false and the flow of the loop as a whole.
func (l *loop) iterate(f *frame) (more bool, next flow, err error) {
	if next, err = f.run(l.body); err != nil {
		return false, proceed, err
	}
	f.at = &l.location
	if next == returned || (next != proceed && f.target != &l.construct) {
		return false, next, nil
	}
	err = budget.Check(f.ctx)
	return next != exited && err == nil, proceed, err
}

// whileLoop is WHILE or, without a condition, LOOP.
type whileLoop struct {
	*loop
	condition *expression
}

func (s *whileLoop) run(f *frame) (flow, error) {
	for {
		if s.condition != nil {
			if ok, err := f.isTrue(s.condition); err != nil || !ok {
				return proceed, err
			}
		}
		if more, next, err := s.iterate(f); !more {
			return next, err
		}
	}
}

// forLoop compiles the header of a FOR loop, and returns the statement and its name in the CONTEXT of errors. The kind
// of loop determines whether the names before IN refer to existing variables, so they are read last.
func (c *compiler) forLoop(l *loop) (statement, string) {
	names := c.skipUntil("expression", "in")
	c.take()
	if c.accept("execute") {
		s := &rowLoop{loop: l, into: c.loopTargets(names), query: c.dynamicQuery("loop")}
		return s, "FOR over EXECUTE statement"
	}
	if v, cursor := c.peekVariable(); v != nil && v.t.OID == types.RefcursorOID {
		if v.cursor == nil {
			c.failAt(c.peek(), pgerror.Syntax, "cursor FOR loop must use a bound cursor variable")
		}
		c.skipNames(cursor)
		s := &rowLoop{loop: l, cursor: v, query: c.boundQuery(v)}
		s.into = &targets{row: c.declare(c.loopVariable(names, "cursor"), types.Record)}
		return s, "FOR over cursor"
	}
	at := c.peek()
	reverse := c.accept("reverse")
	first := c.skipUntil("expression", "loop", "..")
	if !c.accept("..") {
		if reverse {
			c.failAt(at, pgerror.Syntax, "cannot specify REVERSE in query FOR loop")
		}
		query := &staticQuery{c.queryOf(first)}
		return &rowLoop{loop: l, into: c.loopTargets(names), query: query}, "FOR over SELECT rows"
	}
	s := &integerLoop{loop: l, reverse: reverse, from: c.expressionOf(first), to: c.expressionUntil("loop", "by")}
	if c.accept("by") {
		s.step = c.expressionUntil("loop")
	}
	s.counter = c.declare(c.loopVariable(names, "integer"), types.Int4)
	return s, "FOR with integer loop variable"
}

// loopVariable returns the name of the variable that a loop of the given kind declares.
func (c *compiler) loopVariable(s span, kind string) string {
	first := c.tokens[s.begin]
	switch {
	case !first.isName():
		c.failNear(first, "syntax error")
	case s.end-s.begin > 1 && c.tokens[s.begin+1].is(","):
		c.failAt(first, pgerror.Syntax, "%s FOR loop must have only one target variable", kind)
	case s.end-s.begin > 1:
		c.failNear(c.tokens[s.begin+1], "syntax error")
	}
	return first.Text
}

// loopTargets goes back to compile the targets of a loop over rows.
func (c *compiler) loopTargets(s span) *targets {
	resume := c.next
	c.next = s.begin
	if t, _ := c.peekTarget(); t == nil && s.end-s.begin == 1 {
		c.failAt(c.peek(), pgerror.Syntax,
			"loop variable of loop over rows must be a record variable or list of scalar variables")
	}
	t := c.targets()
	if c.next != s.end {
		c.failNear(c.peek(), "syntax error")
	}
	c.next = resume
	return t
}

// integerLoop is FOR counter IN [REVERSE] from .. to [BY step].
type integerLoop struct {
	*loop
	counter        *variable
	reverse        bool
	from, to, step *expression
}

func (s *integerLoop) run(f *frame) (next flow, err error) {
	bounds := [...]int64{0, 0, 1}
	for i, e := range [...]*expression{s.from, s.to, s.step} {
		if e == nil {
			continue
		}
		d, err := f.evaluateAs(e, types.Int4)
		if err != nil {
			return proceed, err
		}
		if d.Null {
			return proceed, pgerror.Newf(pgerror.NullValueNotAllowed, "%s of FOR loop cannot be null",
				[...]string{"lower bound", "upper bound", "BY value"}[i])
		}
		bounds[i] = d.I
	}
	i, last, step := bounds[0], bounds[1], bounds[2]
	if step <= 0 {
		return proceed, pgerror.New(pgerror.InvalidParameterValue, "BY value of FOR loop must be greater than zero")
	}
	count := last - i
	if s.reverse {
		count = -count
	}
	found := count >= 0
	count /= step
	if s.reverse {
		step = -step
	}
	for more := found; more && count >= 0; count, i = count-1, i+step {
		counter := &f.slots[s.counter.slot].value
		counter.I, counter.Null = i, false
		if more, next, err = s.iterate(f); err != nil {
			return proceed, err
		}
	}
	f.setFound(found)
	return next, nil
}

// rowLoop is a FOR loop over the rows of a query, an EXECUTE or a bound cursor.
type rowLoop struct {
	*loop
	into  *targets
	query query
	// cursor is the variable of the bound cursor, or nil.
	cursor *variable
}

func (s *rowLoop) run(f *frame) (next flow, err error) {
	options := CursorOptions{NoScroll: true, Loop: true}
	var rows Cursor
	if s.cursor == nil {
		rows, err = s.query.open(f, options)
	} else {
		name, _ := f.valueOf(s.cursor)
		defer func() { f.slots[s.cursor.slot].value = name }()
		rows, err = f.openCursor(s.cursor, s.query, options)
	}
	if err != nil {
		return proceed, err
	}
	defer rows.Close()
	found := false
	for more := true; more; found = true {
		row, err := rows.Next(f.ctx)
		if err == nil && (row != nil || !found) {
			err = f.assignRow(s.into, row, rows.RowType())
		}
		if err != nil {
			return proceed, err
		}
		if row == nil {
			break
		}
		if more, next, err = s.iterate(f); err != nil {
			return proceed, err
		}
	}
	f.setFound(found)
	return next, nil
}

// foreachLoop is FOREACH targets [SLICE n] IN ARRAY expression.
type foreachLoop struct {
	*loop
	// into has one target, or one for each field of the elements.
	into  []*target
	slice int
	array *expression
}

func (c *compiler) foreachLoop(l *loop) statement {
	if t, names := c.peekTarget(); t == nil && len(names) == 1 {
		c.failAt(c.peek(), pgerror.Syntax, "loop variable of FOREACH must be a known variable or list of variables")
	}
	into := c.targets()
	s := &foreachLoop{loop: l, into: into.list}
	if into.row != nil {
		s.into = []*target{wholeTarget(into.row)}
	}
	if c.accept("slice") {
		t := c.take()
		var err error
		if s.slice, err = strconv.Atoi(t.Text); err != nil || t.Kind != postgres.Integer {
			c.failNear(t, "syntax error")
		}
	}
	c.expect("in")
	c.expect("array")
	s.array = c.expressionUntil("loop")
	return s
}

func (s *foreachLoop) run(f *frame) (next flow, err error) {
	d, t, err := f.evaluate(s.array, nil)
	if err == nil {
		err = s.check(f, d, t)
	}
	if err != nil {
		return proceed, err
	}
	array := d.Array()
	dims, size := array.Dims[len(array.Dims)-s.slice:], 1
	for _, n := range dims {
		size *= int(n)
	}
	var bytes int64
	if err := f.host.Memory().Resize(&bytes, d.Size()); err != nil {
		return proceed, err
	}
	defer f.host.Memory().Release(&bytes)
	elementType := t.Elem.WithTypmod(t.Typmod)
	for elements := range slices.Chunk(array.Elems, size) {
		if s.slice > 0 {
			part := types.Array{
				Elem: array.Elem, Dims: dims, Bounds: array.Bounds[len(array.Dims)-s.slice:], Elems: elements,
			}
			err = f.assign(s.into[0], types.ArrayOf(&part), t)
		} else {
			err = s.assignElement(f, elements[0], elementType)
		}
		more := false
		if err == nil {
			more, next, err = s.iterate(f)
		}
		if err != nil {
			return proceed, err
		}
		if !more {
			break
		}
	}
	f.setFound(len(array.Elems) > 0)
	return next, nil
}

// check verifies that the value d of the type t is an array that suits the loop.
func (s *foreachLoop) check(f *frame, d types.Datum, t *types.T) error {
	if d.Null {
		return pgerror.New(pgerror.NullValueNotAllowed, "FOREACH expression must not be null")
	}
	if t.Family != types.ArrayFamily {
		return pgerror.Newf(pgerror.DatatypeMismatch, "FOREACH expression must yield an array, not type %s",
			t.WithTypmod(-1))
	}
	if dimensions := len(d.Array().Dims); s.slice > dimensions {
		return pgerror.Newf(pgerror.ArraySubscriptError, "slice dimension (%d) is out of the valid range 0..%d",
			s.slice, dimensions)
	}
	target, err := f.typeOf(s.into[0])
	if err != nil {
		return err
	}
	switch isArray := len(s.into) == 1 && target.Family == types.ArrayFamily; {
	case s.slice > 0 && !isArray:
		return pgerror.New(pgerror.DatatypeMismatch, "FOREACH ... SLICE loop variable must be of an array type")
	case s.slice == 0 && isArray:
		return pgerror.New(pgerror.DatatypeMismatch, "FOREACH loop variable must not be of an array type")
	}
	return nil
}

func (s *foreachLoop) assignElement(f *frame, d types.Datum, t *types.T) error {
	switch {
	case len(s.into) == 1:
		return f.assign(s.into[0], d, t)
	case d.Null:
		return f.assignRow(&targets{list: s.into}, nil, t)
	case t.Family != types.TupleFamily:
		return pgerror.New(pgerror.DatatypeMismatch, "cannot assign non-composite value to a row variable")
	}
	return f.assignRow(&targets{list: s.into}, d.Tuple().Elems, typeOfRow(d, t))
}
