package plpgsql

import (
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// returnStatement is RETURN or RETURN NEXT. Its value is that of the variable or the expression. If both are nil, it is
// that of the output parameters.
type returnStatement struct {
	location
	next     bool
	variable *variable
	value    *expression
}

// returnQuery is RETURN QUERY.
type returnQuery struct {
	location
	query query
}

func (c *compiler) returnStatement() statement {
	first, r := c.take(), c.routine
	if c.peek().is("next", "query") { // These words are keywords here even if a variable has the same name.
		return c.returnRows(first)
	}
	s := &returnStatement{location: c.at(first, "RETURN")}
	switch at := c.peek(); {
	case !r.ReturnsSet && len(r.outputs) == 0 && r.Kind != EventTrigger && r.Return.OID != types.VoidOID:
		c.returnValue(s)
	case at.is(";"):
	case r.ReturnsSet:
		c.fail(c.positioned(at,
			pgerror.New(pgerror.DatatypeMismatch, "RETURN cannot have a parameter in function returning set").
				WithHint("Use RETURN NEXT or RETURN QUERY.")))
	case r.Kind == Procedure:
		c.failAt(at, pgerror.Syntax, "RETURN cannot have a parameter in a procedure")
	case len(r.outputs) > 0:
		c.failAt(at, pgerror.DatatypeMismatch, "RETURN cannot have a parameter in function with OUT parameters")
	default:
		c.failAt(at, pgerror.DatatypeMismatch, "RETURN cannot have a parameter in function returning void")
	}
	c.take()
	return s
}

// returnValue compiles the value of RETURN or RETURN NEXT. A plain variable needs no expression.
func (c *compiler) returnValue(s *returnStatement) {
	if v, names := c.peekVariable(); v != nil && c.peekAt(2*len(names)-1).is(";") {
		c.skipNames(names)
		s.variable = v
		return
	}
	s.value = c.expressionUntil(";")
}

// returnRows compiles what follows RETURN in RETURN NEXT and RETURN QUERY.
func (c *compiler) returnRows(first token) statement {
	what := "RETURN QUERY"
	if c.take().is("next") {
		what = "RETURN NEXT"
	}
	if !c.routine.ReturnsSet {
		c.failAt(first, pgerror.DatatypeMismatch, "cannot use %s in a non-SETOF function", what)
	}
	at := c.at(first, what)
	defer c.take()
	switch {
	case what == "RETURN NEXT":
		s := &returnStatement{location: at, next: true}
		if len(c.routine.outputs) == 0 {
			c.returnValue(s)
		} else if !c.peek().is(";") {
			c.failAt(c.peek(), pgerror.DatatypeMismatch,
				"RETURN NEXT cannot have a parameter in function with OUT parameters")
		}
		return s
	case c.accept("execute"):
		return &returnQuery{at, c.dynamicQuery(";")}
	}
	return &returnQuery{at, &staticQuery{c.queryUntil(";")}}
}

func (s *returnStatement) run(f *frame) (_ flow, err error) {
	var t *types.T
	switch {
	case s.variable != nil:
		f.value, t = f.valueOf(s.variable)
	case s.value != nil:
		if t, err = f.compute(s.value, nil); err != nil {
			return proceed, err
		}
	default:
		f.value, t = f.outputValue()
	}
	if !s.next {
		f.resultType = t
		if !f.value.Null && t.Family != types.TupleFamily && !f.routine.ReturnsSet &&
			f.wantedType().Family == types.TupleFamily {
			return proceed, errNotComposite()
		}
		return returned, nil
	}
	d := f.value
	want, err := f.rowOfSet()
	switch {
	case err != nil:
	case want.Family != types.TupleFamily && s.variable != nil && s.variable.isRow():
		err = pgerror.New(pgerror.DatatypeMismatch, "wrong result type supplied in RETURN NEXT")
	case want.Family != types.TupleFamily:
		d, err = f.convert(d, t, want)
	case d.Null:
		d = types.NewRow(want, nulls(len(want.Fields)))
	case s.variable != nil && !s.variable.isRow():
		err = pgerror.New(pgerror.DatatypeMismatch, "wrong result type supplied in RETURN NEXT")
	case s.variable != nil:
		d, err = f.matchRow(d, t, want, "wrong record type supplied in RETURN NEXT")
	default:
		d, err = f.matchRow(d, t, want, wrongRecordType)
	}
	if err != nil {
		return proceed, err
	}
	return proceed, f.in.Emit(d)
}

const wrongRecordType = "returned record type does not match expected record type"

// outputValue returns the result that the output parameters form. It is the void value if there are none.
func (f *frame) outputValue() (types.Datum, *types.T) {
	r := f.routine
	switch {
	case r.outputRow != nil:
		elements := make([]types.Datum, len(r.outputs))
		for i, v := range r.outputs {
			elements[i], _ = f.valueOf(v)
		}
		return types.NewRow(r.outputRow, elements), r.outputRow
	case len(r.outputs) == 1:
		return f.valueOf(r.outputs[0])
	}
	return types.Datum{}, types.Void
}

// wantedType returns the type of the function's result, with the fields of a record if they are known.
func (f *frame) wantedType() *types.T {
	switch r := f.routine; {
	case r.outputRow != nil:
		return r.outputRow
	case f.in.Expected != nil:
		return f.in.Expected
	default:
		return r.Return
	}
}

// rowOfSet returns the type of each row of a set-returning function.
func (f *frame) rowOfSet() (*types.T, error) {
	want := f.wantedType()
	if want.OID == types.RecordOID && want.Fields == nil {
		return nil, pgerror.New(pgerror.FeatureNotSupported,
			"materialize mode required, but it is not allowed in this context")
	}
	return want, nil
}

// finalResult converts the value of RETURN to the routine's result type.
func (f *frame) finalResult() (types.Datum, error) {
	r, t, want := f.routine, f.resultType, f.wantedType()
	if t == want {
		return f.value, nil
	}
	d := f.value
	f.at = &castingResult
	switch {
	case r.ReturnsSet || r.Kind == EventTrigger:
		return types.DNull, nil
	case r.Kind == Trigger:
		f.at = &functionExit
		if d.Null || !f.in.Trigger.ForEachRow || f.in.Trigger.When == "AFTER" {
			return types.DNull, nil
		}
		return f.matchRow(d, t, f.in.Trigger.RowType,
			"returned row structure does not match the structure of the triggering table")
	case want.Family != types.TupleFamily || d.Null:
		return f.convert(d, t, want)
	}
	return f.matchRow(d, t, want, wrongRecordType)
}

// matchRow returns a row of the type t as a row of the type want. Unlike an assignment, it demands that the fields
// agree in number and type, and otherwise returns error 42804 with the given message.
func (f *frame) matchRow(d types.Datum, t, want *types.T, message string) (types.Datum, error) {
	switch {
	case t == want:
		return d, nil
	case t.Family != types.TupleFamily:
		return types.DNull, errNotComposite()
	}
	t = typeOfRow(d, t)
	if want.OID == types.RecordOID && want.Fields == nil {
		row := d.Tuple()
		return types.TupleOf(&types.Tuple{Type: t, Types: row.Types, Elems: row.Elems}), nil
	}
	if t.OID != want.OID || !t.IsNamedRow() {
		if err := matchFields(t.Fields, want.Fields, message); err != nil {
			return types.DNull, err
		}
	}
	return f.convert(d, t, want)
}

func errNotComposite() error {
	return pgerror.New(pgerror.DatatypeMismatch,
		"cannot return non-composite value from function returning composite type")
}

func matchFields(got, want []types.Field, message string) error {
	for i := range min(len(got), len(want)) {
		if got[i].Type.OID != want[i].Type.OID {
			return pgerror.New(pgerror.DatatypeMismatch, message).WithDetail(
				"Returned type %s does not match expected type %s in column %d.", got[i].Type, want[i].Type, i+1)
		}
	}
	if len(got) != len(want) {
		return pgerror.New(pgerror.DatatypeMismatch, message).WithDetail(
			"Number of returned columns (%d) does not match expected column count (%d).", len(got), len(want))
	}
	return nil
}

func (s *returnQuery) run(f *frame) (flow, error) {
	want, err := f.rowOfSet()
	if err != nil {
		return proceed, err
	}
	statement, variables, err := s.query.prepare(f)
	if err != nil {
		return proceed, err
	}
	fields := want.Fields
	if want.Family != types.TupleFamily {
		fields = []types.Field{{Type: want}}
	}
	const mismatch = "structure of query does not match function result type"
	checked := false
	result, err := statement.Execute(f.ctx, variables, 0, func(t *types.T, row []types.Datum) (err error) {
		if !checked {
			checked, err = true, matchFields(t.Fields, fields, mismatch)
			if err != nil {
				return err
			}
		}
		var d types.Datum
		if want.Family == types.TupleFamily {
			d, err = f.convert(types.NewRow(t, slices.Clone(row)), t, want)
		} else {
			d, err = f.convert(row[0], t.Fields[0].Type, want)
		}
		if err != nil {
			return err
		}
		return f.in.Emit(d)
	})
	switch {
	case err != nil:
		return proceed, err
	case result.RowType == nil:
		return proceed, pgerror.Newf(pgerror.Syntax, "%s query does not return tuples", result.Tag)
	}
	f.rowCount = result.Count
	f.setFound(result.Count > 0)
	return proceed, matchFields(result.RowType.Fields, fields, mismatch)
}
