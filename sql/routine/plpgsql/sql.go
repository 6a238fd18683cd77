package plpgsql

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/types"
)

// query is a SQL statement that is either written in the routine or computed by it.
type query interface {
	// prepare returns the statement and the variables that it sees.
	prepare(f *frame) (Statement, bind.Variables, error)
	open(f *frame, o CursorOptions) (Cursor, error)
}

// staticQuery is a statement that is written in the routine.
type staticQuery struct{ *expression }

func (q *staticQuery) prepare(f *frame) (Statement, bind.Variables, error) {
	return q.statement, f.variables(q.expression), nil
}

func (q *staticQuery) open(f *frame, o CursorOptions) (Cursor, error) {
	return q.statement.Open(f.ctx, f.variables(q.expression), o)
}

// dynamicQuery is the string and the USING list of an EXECUTE.
type dynamicQuery struct {
	text      *expression
	arguments []*expression
}

// dynamicQuery compiles "string [USING expression, …]" up to a terminator.
func (c *compiler) dynamicQuery(terminator string) *dynamicQuery {
	q := &dynamicQuery{text: c.expressionUntil(terminator, "using")}
	if c.accept("using") {
		q.arguments = c.expressionList(terminator)
	}
	return q
}

// expressionList compiles expressions that are separated by commas.
func (c *compiler) expressionList(terminators ...string) (list []*expression) {
	for more := true; more; more = c.accept(",") {
		list = append(list, c.expressionUntil(append([]string{","}, terminators...)...))
	}
	return list
}

func (q *dynamicQuery) prepare(f *frame) (Statement, bind.Variables, error) {
	text, ok, err := f.evaluateText(q.text)
	if err != nil {
		return nil, nil, err
	}
	if !ok {
		return nil, nil, pgerror.New(pgerror.NullValueNotAllowed, "query string argument of EXECUTE is null")
	}
	arguments, bytes := &bind.Arguments{}, int64(0)
	defer f.host.Memory().Release(&bytes) // The statement's portal takes over the charge.
	for _, e := range q.arguments {
		d, t, err := f.evaluate(e, nil)
		if err == nil {
			err = f.host.Memory().Resize(&bytes, bytes+d.Size())
		}
		if err != nil {
			return nil, nil, err
		}
		if t.Family == types.TupleFamily {
			t = typeOfRow(d, t)
		}
		arguments.Add(d, t.WithCollation(nil, false)) // As in PostgreSQL, a parameter has the default collation.
	}
	return f.host.Prepare(Source{Kind: Dynamic, Text: text, SQL: text}), arguments, nil
}

func (q *dynamicQuery) open(f *frame, o CursorOptions) (Cursor, error) {
	statement, arguments, err := q.prepare(f)
	if err != nil {
		return nil, err
	}
	return statement.Open(f.ctx, arguments, o)
}

// sqlStatement is a SQL statement or an EXECUTE, with an optional INTO clause.
type sqlStatement struct {
	location
	query   query
	dynamic bool
	into    *targets
	strict  bool
	// mentioned lists the variables that the statement names, for plpgsql.print_strict_params.
	mentioned []*target
}

// intoClause compiles what follows INTO.
func (c *compiler) intoClause(s *sqlStatement) {
	s.strict = c.accept("strict")
	s.into = c.targets()
}

func (c *compiler) sqlStatement() statement {
	first := c.peek()
	s := &sqlStatement{location: c.at(first, "SQL statement")}
	var text strings.Builder
	copied := first.Start
	// The body of CREATE FUNCTION … BEGIN ATOMIC and the actions of CREATE RULE contain semicolons.
	isRoutineAt := func(n int) bool { return c.peekAt(n).is("function", "procedure") }
	definesRoutine := first.is("create") && (isRoutineAt(1) || (c.peekAt(1).is("or") && isRoutineAt(3)))
	for parentheses, blocks := 0, 0; parentheses > 0 || blocks > 0 || !c.peek().is(";"); {
		previous := c.tokens[c.next-1]
		if t, _ := c.peekTarget(); t != nil && c.routine.printStrictParams && !previous.is(".") {
			s.mentioned = append(s.mentioned, t)
		}
		switch t := c.take(); {
		case t.isEnd():
			c.failNear(t, "unexpected end of function definition")
		case t.is("("):
			parentheses++
		case t.is(")") && parentheses > 0:
			parentheses--
		case definesRoutine && parentheses == 0 && (t.is("begin") || (t.is("case") && blocks > 0)):
			blocks++
		case t.is("end") && parentheses == 0 && blocks > 0:
			blocks--
		case t.is("into") && !previous.is("insert", "merge") && !first.is("import"):
			if s.into != nil {
				c.failNear(t, "INTO specified more than once")
			}
			c.intoClause(s)
			text.WriteString(c.text[copied:t.Start] + blanks(c.text[t.Start:c.peek().Start]))
			copied = c.peek().Start
		}
	}
	text.WriteString(c.text[copied:c.take().Start])
	sql := strings.TrimRight(text.String(), " \t\r\n\f")
	s.query = &staticQuery{c.prepare(first, Source{Text: sql, SQL: sql})}
	return s
}

func (c *compiler) execute() statement {
	s := &sqlStatement{location: c.at(c.take(), "EXECUTE"), dynamic: true}
	q := &dynamicQuery{text: c.expressionUntil("into", "using", ";")}
	for s.query = q; !c.accept(";"); {
		switch t := c.take(); {
		case t.is("into") && s.into == nil:
			c.intoClause(s)
		case t.is("using") && q.arguments == nil:
			q.arguments = c.expressionList(";", "into")
		default:
			c.failNear(t, "syntax error")
		}
	}
	return s
}

func (s *sqlStatement) run(f *frame) (flow, error) {
	statement, variables, err := s.query.prepare(f)
	if err != nil {
		return proceed, err
	}
	var first []types.Datum
	var emit Emit
	limit, severity := int64(0), ""
	if s.into != nil {
		emit = func(_ *types.T, row []types.Datum) error {
			if first == nil {
				first = append(make([]types.Datum, 0, len(row)), row...)
			}
			return nil
		}
		if !s.dynamic { // EXECUTE runs its statement to the end.
			limit, severity = 1, extraCheck(f.host, "too_many_rows")
			if s.strict || severity != "" {
				limit = 2
			}
		}
	}
	result, err := statement.Execute(f.ctx, variables, limit, emit)
	if err != nil {
		return proceed, err
	}
	f.rowCount = result.Count
	if !s.dynamic && !result.Utility {
		f.setFound(result.Count > 0)
	}
	switch {
	case s.into == nil && result.RowType != nil && !s.dynamic:
		e := pgerror.New(pgerror.Syntax, "query has no destination for result data")
		if result.Tag == "SELECT" {
			e.Hint = "If you want to discard the results of a SELECT, use PERFORM instead."
		}
		return proceed, e
	case s.into == nil:
		return proceed, nil
	case result.RowType == nil:
		return proceed, pgerror.New(pgerror.Syntax, "INTO used with a command that cannot return data")
	}
	if err := s.checkRowCount(f, result, variables, severity); err != nil {
		return proceed, err
	}
	return proceed, f.assignRow(s.into, first, result.RowType)
}

// checkRowCount reports a result that has too few or too many rows for INTO. severity is that of the optional check
// too_many_rows.
func (s *sqlStatement) checkRowCount(f *frame, result Result, variables bind.Variables, severity string) error {
	var e *pgerror.Error
	switch {
	case result.Count == 0 && s.strict:
		e, severity = pgerror.New(noDataFound, "query returned no rows"), "ERROR"
	case result.Count > 1:
		if s.strict || (!s.dynamic && !result.Utility && result.Tag != "SELECT") {
			severity = "ERROR"
		}
		e = pgerror.New(tooManyRows, "query returned more than one row")
		if !s.dynamic {
			e.Hint = "Make sure the query returns a single row, or use LIMIT 1."
		}
	}
	if e == nil || severity == "" {
		return nil
	}
	if f.routine.printStrictParams {
		e.Detail = s.describeParameters(f, variables)
	}
	return report(f.host, severity, e)
}

// describeParameters lists the values that the statement has used, as in "parameters: a = '1', b = NULL".
func (s *sqlStatement) describeParameters(f *frame, variables bind.Variables) string {
	var items []string
	add := func(name string, d types.Datum, t *types.T) {
		item := name + " = NULL"
		if !d.Null {
			item = name + " = '" + strings.ReplaceAll(t.Text(f.host.Types(), d), "'", "''") + "'"
		}
		if !slices.Contains(items, item) {
			items = append(items, item)
		}
	}
	if using, ok := variables.(*bind.Arguments); ok {
		for i, d := range using.Values {
			add("$"+strconv.Itoa(i+1), d, using.Types[i])
		}
	}
	bySlot := func(a, b *target) int { return a.variable.slot - b.variable.slot }
	for _, one := range slices.SortedStableFunc(slices.Values(s.mentioned), bySlot) {
		if d, t, err := f.Read(&one.reference); err == nil {
			add(strings.TrimSuffix(one.variable.name+"."+one.reference.Field, "."), *d, t)
		}
	}
	if items == nil {
		return ""
	}
	return "parameters: " + strings.Join(items, ", ")
}

// perform is PERFORM, which runs a query and discards its rows.
type perform struct {
	location
	query *expression
}

func (c *compiler) perform() statement {
	first := c.peek()
	sql := "SELECT" + c.textOf(c.skipUntil("statement", ";"))[len("perform"):]
	c.take()
	at := c.at(first, "PERFORM")
	first.Start++ // SELECT is one letter shorter than PERFORM.
	return &perform{at, c.prepare(first, Source{Text: sql, SQL: sql})}
}

func (s *perform) run(f *frame) (flow, error) {
	result, err := s.query.statement.Execute(f.ctx, f.variables(s.query), 0, nil)
	if err == nil {
		f.rowCount = result.Count
		f.setFound(result.Count > 0)
	}
	return proceed, err
}

// call is CALL or DO. The arguments of a procedure's output parameters receive their values.
type call struct {
	location
	query  *expression
	isCall bool
}

func (c *compiler) call() statement {
	first := c.peek()
	s := &call{location: c.at(first, strings.ToUpper(first.Text)), isCall: first.Text == "call"}
	s.query = c.queryUntil(";")
	c.take()
	return s
}

func (s *call) run(f *frame) (flow, error) {
	into, err := s.outputs(f)
	if err != nil {
		return proceed, err
	}
	var row []types.Datum
	result, err := s.query.statement.Execute(f.ctx, f.variables(s.query), 0, func(_ *types.T, r []types.Datum) error {
		row = slices.Clone(r)
		return nil
	})
	if err != nil || row == nil {
		return proceed, err
	}
	return proceed, f.assignRow(&targets{list: into}, row, result.RowType)
}

// outputs returns the targets of the output parameters.
func (s *call) outputs(f *frame) (into []*target, _ error) {
	if !s.isCall {
		return nil, nil
	}
	outputs, err := s.query.statement.Outputs(f.ctx, f.variables(s.query))
	if err != nil {
		return nil, err
	}
	for _, o := range outputs {
		var t *target
		var rest []string
		switch a := o.Argument.(type) {
		case *parser.ColumnReference:
			if !a.Star {
				t, rest = findTarget(s.query.names, a.Names)
			}
		case *parser.Parameter:
			t, rest = findTarget(s.query.names, []string{"$" + strconv.Itoa(a.Number)})
		}
		if t == nil || len(rest) > 0 {
			name := strconv.Itoa(o.Number)
			if o.Name != "" {
				name = `"` + o.Name + `"`
			}
			return nil, pgerror.Newf(pgerror.Syntax,
				"procedure parameter %s is an output parameter but corresponding argument is not writable", name)
		}
		if t.variable.constant {
			return nil, errConstant(t.variable)
		}
		into = append(into, t)
	}
	return into, nil
}

// endTransaction is COMMIT or ROLLBACK.
type endTransaction struct {
	location
	commit, chain bool
}

func (c *compiler) endTransaction() statement {
	first := c.take()
	s := &endTransaction{location: c.at(first, strings.ToUpper(first.Text)), commit: first.Text == "commit"}
	if c.accept("and") {
		s.chain = !c.accept("no")
		c.expect("chain")
	}
	c.expect(";")
	return s
}

func (s *endTransaction) run(f *frame) (flow, error) {
	return proceed, f.host.EndTransaction(f.ctx, s.commit, s.chain)
}
