package plpgsql

import (
	"math"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/types"
)

// boundCursor is the declaration of a cursor variable with its query.
type boundCursor struct {
	parameters       []*variable
	query            *expression
	scroll, noScroll bool
}

// scrollOption compiles [[NO] SCROLL].
func (c *compiler) scrollOption() (scroll, noScroll bool) {
	if c.accept("no") {
		c.expect("scroll")
		return false, true
	}
	return c.accept("scroll"), false
}

// cursorDeclaration compiles the rest of "name [[NO] SCROLL] CURSOR [(parameters)] FOR query".
func (c *compiler) cursorDeclaration(name string) *variable {
	cursor := &boundCursor{}
	cursor.scroll, cursor.noScroll = c.scrollOption()
	c.expect("cursor")
	outer := c.beginScope(name, nil)
	if c.accept("(") {
		for more := true; more; more = c.accept(",") {
			parameter := c.newName()
			cursor.parameters = append(cursor.parameters, c.declare(parameter, c.variableType(parameter, c.dataType())))
		}
		c.expect(")")
	}
	c.expect("is", "for")
	cursor.query = c.queryUntil(";")
	c.names = outer
	v := c.declare(name, types.Refcursor)
	v.cursor = cursor
	return v
}

// boundQuery is the query of a bound cursor with an argument for each of its parameters.
type boundQuery struct {
	cursor    *boundCursor
	arguments []*expression
}

// boundQuery compiles the arguments that follow the name of a bound cursor.
func (c *compiler) boundQuery(v *variable) *boundQuery {
	parameters := v.cursor.parameters
	q := &boundQuery{cursor: v.cursor, arguments: make([]*expression, len(parameters))}
	switch at, given := c.peek(), c.accept("("); {
	case given && len(parameters) == 0:
		c.failAt(at, pgerror.Syntax, "cursor \"%s\" has no arguments", v.name)
	case !given && len(parameters) > 0:
		c.failAt(at, pgerror.Syntax, "cursor \"%s\" has arguments", v.name)
	}
	for n := range parameters {
		i, at := n, c.peek()
		if at.isName() && c.peekAt(1).is(":=", "=>") {
			i = slices.IndexFunc(parameters, func(p *variable) bool { return p.name == at.Text })
			if i < 0 {
				c.failAt(at, pgerror.Syntax, "cursor \"%s\" has no argument named \"%s\"", v.name, at.Text)
			}
			c.next += 2
		}
		if q.arguments[i] != nil {
			c.failAt(at, pgerror.Syntax, "value for parameter \"%s\" of cursor \"%s\" specified more than once",
				parameters[i].name, v.name)
		}
		q.arguments[i] = c.expressionUntil(",", ")")
		switch end, last := c.take(), n == len(parameters)-1; {
		case end.is(")") && !last:
			c.failAt(end, pgerror.Syntax, "not enough arguments for cursor \"%s\"", v.name)
		case end.is(",") && last:
			c.failAt(end, pgerror.Syntax, "too many arguments for cursor \"%s\"", v.name)
		}
	}
	return q
}

func (q *boundQuery) prepare(f *frame) (Statement, bind.Variables, error) {
	for i, p := range q.cursor.parameters {
		if err := f.assignExpression(wholeTarget(p), q.arguments[i]); err != nil {
			return nil, nil, err
		}
	}
	return q.cursor.query.statement, f.variables(q.cursor.query), nil
}

func (q *boundQuery) open(f *frame, o CursorOptions) (Cursor, error) {
	statement, variables, err := q.prepare(f)
	if err != nil {
		return nil, err
	}
	o.Scroll, o.NoScroll = q.cursor.scroll, q.cursor.noScroll
	return statement.Open(f.ctx, variables, o)
}

// cursorVariable compiles the name of a variable of the type refcursor.
func (c *compiler) cursorVariable() *variable {
	t, names := c.peekTarget()
	switch {
	case t == nil:
		c.failUnknownVariable()
	case t.reference.Field != "" || t.variable.isRow() || c.peekAt(2*len(names)-1).is("["):
		c.failAt(c.peek(), pgerror.DatatypeMismatch, "cursor variable must be a simple variable")
	case t.variable.t.OID != types.RefcursorOID:
		c.failAt(c.peek(), pgerror.DatatypeMismatch, "variable \"%s\" must be of type cursor or refcursor",
			t.variable.name)
	}
	c.skipNames(names)
	return t.variable
}

// open is OPEN.
type open struct {
	location
	cursor  *variable
	query   query
	options CursorOptions
}

func (c *compiler) open() statement {
	s := &open{location: c.at(c.take(), "OPEN"), cursor: c.cursorVariable()}
	if s.cursor.cursor != nil {
		s.query = c.boundQuery(s.cursor)
		c.expect(";")
		return s
	}
	s.options.Scroll, s.options.NoScroll = c.scrollOption()
	if t := c.take(); !t.is("for") {
		c.failNear(t, `syntax error, expected "FOR"`)
	}
	if c.accept("execute") {
		s.query = c.dynamicQuery(";")
	} else {
		s.query = &staticQuery{c.queryUntil(";")}
	}
	c.take()
	return s
}

func (s *open) run(f *frame) (flow, error) {
	_, err := f.openCursor(s.cursor, s.query, s.options)
	return proceed, err
}

// openCursor opens a cursor with the name that a variable holds. If that is NULL, it stores a generated name.
func (f *frame) openCursor(v *variable, q query, o CursorOptions) (Cursor, error) {
	name, _ := f.valueOf(v)
	if name.Null && v.constant {
		return nil, errConstant(v)
	}
	o.Name, o.Updatable = name.S, true
	cursor, err := q.open(f, o)
	if err != nil {
		return nil, err
	}
	if err := f.store(v, types.String(cursor.Name()), v.t); err != nil {
		cursor.Close()
		return nil, err
	}
	return cursor, nil
}

// cursorName returns the name that a cursor variable holds.
func (f *frame) cursorName(v *variable) (string, error) {
	name, _ := f.valueOf(v)
	if name.Null {
		return "", pgerror.Newf(pgerror.NullValueNotAllowed, "cursor variable \"%s\" is null", v.name)
	}
	return name.S, nil
}

// fetch is FETCH or, without targets, MOVE.
type fetch struct {
	location
	cursor *variable
	// request lacks the name of the cursor. If count is not nil, it computes request.Count.
	request parser.Fetch
	count   *expression
	into    *targets
}

func (c *compiler) fetch() statement {
	first := c.take()
	s := &fetch{location: c.at(first, strings.ToUpper(first.Text))}
	s.request = parser.Fetch{Move: first.Text == "move", Count: 1}
	several := c.direction(s)
	s.cursor = c.cursorVariable()
	if !s.request.Move {
		c.expect("into")
		s.into = c.targets()
	}
	if c.expect(";"); several && !s.request.Move {
		c.failAt(first, pgerror.FeatureNotSupported, "FETCH statement cannot return multiple rows")
	}
	return s
}

// direction compiles the direction of FETCH or MOVE, and reports whether it can cover several rows.
func (c *compiler) direction(s *fetch) (several bool) {
	r := &s.request
	if v, _ := c.peekVariable(); c.accept("from", "in") || v != nil {
		return false
	}
	switch t := c.peek(); {
	case c.accept("next"):
	case c.accept("prior"):
		r.Direction = parser.FetchBackward
	case c.accept("first"):
		r.Direction = parser.FetchAbsolute
	case c.accept("last"):
		r.Direction, r.Count = parser.FetchAbsolute, -1
	case c.accept("absolute"):
		r.Direction, s.count = parser.FetchAbsolute, c.expressionUntil("from", "in")
	case c.accept("relative"):
		r.Direction, s.count = parser.FetchRelative, c.expressionUntil("from", "in")
	default:
		if c.accept("forward", "backward") && t.is("backward") {
			r.Direction = parser.FetchBackward
		}
		several = !c.peek().is("from", "in")
		if c.accept("all") {
			r.Count = math.MaxInt64
		} else if several {
			s.count = c.expressionUntil("from", "in")
		}
	}
	if t := c.take(); !t.is("from", "in") {
		c.failNear(t, "expected FROM or IN")
	}
	return several
}

func (s *fetch) run(f *frame) (_ flow, err error) {
	request := s.request
	if request.Cursor, err = f.cursorName(s.cursor); err != nil {
		return proceed, err
	}
	if s.count != nil {
		count, err := f.evaluateAs(s.count, types.Int4)
		if err != nil {
			return proceed, err
		}
		if count.Null {
			return proceed, pgerror.New(pgerror.NullValueNotAllowed, "relative or absolute cursor position is null")
		}
		request.Count = count.I
	}
	var row []types.Datum
	result, err := f.host.Fetch(f.ctx, &request, func(_ *types.T, r []types.Datum) error {
		row = slices.Clone(r)
		return nil
	})
	if err == nil && s.into != nil {
		err = f.assignRow(s.into, row, result.RowType)
	}
	if err == nil {
		f.rowCount = result.Count
		f.setFound(result.Count > 0)
	}
	return proceed, err
}

// closeCursor is CLOSE.
type closeCursor struct {
	location
	cursor *variable
}

func (c *compiler) close() statement {
	s := &closeCursor{location: c.at(c.take(), "CLOSE"), cursor: c.cursorVariable()}
	c.expect(";")
	return s
}

func (s *closeCursor) run(f *frame) (flow, error) {
	name, err := f.cursorName(s.cursor)
	if err != nil {
		return proceed, err
	}
	return proceed, f.host.CloseCursor(name)
}
