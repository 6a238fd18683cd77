package bind

import (
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// nested returns a new scope for a subquery within s.
func (s *scope) nested() *scope {
	return &scope{parent: s, ctes: s.ctes, clause: clauseSelect}
}

func (b *binder) subquery(s *scope, e *parser.Subquery) (plan.Scalar, error) {
	b.subqueryAt = e.Position
	b.nesting.subqueries++
	defer func() { b.nesting.subqueries-- }()
	first := b.NextRelation()
	// The subquery gets its own scope, so it may contain aggregates even inside an aggregate's argument.
	q, err := b.query(s.nested(), e.Query, queryOptions{})
	if err != nil {
		return nil, err
	}
	b.NameRelation(q.node, "ANY_subquery", first)
	out := &plan.Subquery{Query: q.node, T: types.Boolean}
	for _, c := range q.columns {
		out.Columns = append(out.Columns, c.id)
	}
	switch e.Kind {
	case parser.ExistsSubquery:
		out.Kind, out.Columns = plan.Exists, nil
		if own, ok := e.Query.(*parser.Select); ok {
			out.HasClauses = own.Limit != nil || own.Distinct || len(own.OrderBy) > 0
		}
		if p, ok := q.node.(*plan.Project); ok && !b.asWritten {
			// EXISTS ignores the subquery's select list, so drop its projection, even if it calls volatile functions.
			out.Query = p.Input
		}
	case parser.ScalarSubquery, parser.ArraySubquery:
		if len(q.columns) != 1 {
			return nil, b.fail(e.Position, pgerror.Syntax, "subquery must return only one column")
		}
		out.T, out.Name = b.subqueryType(b.TypeOf(q.columns[0].id)), q.columns[0].name
		if e.Kind == parser.ArraySubquery {
			if out.T.Domain != 0 && out.T.Elem != nil {
				return nil, b.unsupported(e.Position, "an array of a domain over an array")
			}
			out.Kind = plan.Rows
			t := types.ArrayTypeOf(out.T)
			if t == nil {
				return nil, b.fail(e.Position, pgerror.UndefinedObject, "could not find array type for data type %s",
					out.T.String())
			}
			out.T = t
		}
	default:
		out.Kind = plan.Any
		if e.Kind == parser.AllSubquery {
			out.Kind = plan.All
		}
		left, err := b.scalar(s, e.Left)
		if err != nil {
			return nil, err
		}
		if err := b.compareSubquery(out, left, e); err != nil {
			return nil, err
		}
	}
	out.Outer = plan.OuterColumns(out.Query, out.Comparison, out.Placeholders)
	if b.trace != nil {
		b.trace.subqueries[out] = e
	}
	return out, nil
}

// compareSubquery binds the comparison of an ANY or ALL subquery.
func (b *binder) compareSubquery(out *plan.Subquery, left plan.Scalar, e *parser.Subquery) error {
	operator, at := e.Operator, e.Position
	list := []plan.Scalar{left}
	row, isRow := plan.RowConstructor(left)
	if isRow {
		list = row.Fields
	}
	switch {
	case len(list) < len(out.Columns):
		return b.fail(at, pgerror.Syntax, "subquery has too many columns")
	case len(list) > len(out.Columns):
		return b.fail(at, pgerror.Syntax, "subquery has too few columns")
	}
	right := make([]plan.Scalar, len(list))
	placeholders := make([]plan.Scalar, len(list))
	for i := range list {
		column := b.Variable(out.Columns[i])
		value, converted, err := b.coerceComparison(e.LooseCoercion, list[i], column)
		if err != nil {
			return err
		}
		right[i] = converted
		if converted != column && b.trace != nil {
			return b.unsupported(at, "a comparison with a subquery of another type in a view")
		}
		if isUnknown(value) {
			to := right[i].Type()
			if bound, err := b.resolveOperator(e.Schema, operator, types.Unknown, to); err == nil &&
				!bound.Args[0].IsPseudo() {
				to = bound.Args[0]
			}
			r, err := b.mustCoerce(value, to.AsDomain(nil).WithTypmod(-1), types.ImplicitCast, at)
			if err != nil {
				return err
			}
			value = r
		}
		id := b.NewColumn("", value.Type())
		out.Left = append(out.Left, value)
		out.Placeholders = append(out.Placeholders, id)
		placeholder := b.Variable(id)
		if value.Type().ExplicitCollation { // A column never has one.
			placeholder.T = value.Type()
		}
		placeholders[i] = placeholder
	}
	var err error
	if isRow {
		out.Comparison, err = b.compareRows(e.Schema, operator, placeholders, right, at)
		return err
	}
	c, err := b.operatorIn(e.Schema, operator, placeholders[0], right[0], at)
	if err != nil {
		return err
	}
	if c.Type().OID != types.BooleanOID {
		return b.fail(at, pgerror.WrongObjectType, "operator %s must return type boolean", operator)
	}
	out.Comparison = c
	return nil
}

// rowSubquery binds (a, b) op (SELECT …), where the query yields at most one row.
func (b *binder) rowSubquery(s *scope, e *parser.Binary, sub *parser.Subquery) (plan.Scalar, error) {
	left, err := b.scalar(s, e.Left)
	if err != nil {
		return nil, err
	}
	q, err := b.query(s.nested(), sub.Query, queryOptions{})
	if err != nil {
		return nil, err
	}
	row := left.(*plan.RowOf)
	switch {
	case len(row.Fields) < len(q.columns):
		return nil, b.fail(e.Position, pgerror.Syntax, "subquery has too many columns")
	case len(row.Fields) > len(q.columns):
		return nil, b.fail(e.Position, pgerror.Syntax, "subquery has too few columns")
	}
	if b.trace != nil {
		// The query is only printed, and looks like a comparison with ANY except for that word.
		written := *sub
		written.Operator, written.Schema, written.LooseCoercion = e.Operator, e.Schema, e.LooseCoercion
		out := &plan.Subquery{Kind: plan.Any, Query: q.node, T: types.Boolean}
		for _, c := range q.columns {
			out.Columns = append(out.Columns, c.id)
		}
		err := b.compareSubquery(out, row, &written)
		out.Outer, b.trace.subqueries[out] = plan.OuterColumns(out.Query, out.Comparison, out.Placeholders), &written
		return out, err
	}
	value := b.rowOfQuery(q)
	shared := sharedOperands{b: b}
	result := shared.operand(value)
	fields := make([]plan.Scalar, len(row.Fields))
	for i := range fields {
		fields[i] = &plan.Field{Row: result, Index: i, T: value.T.Fields[i].Type}
	}
	return shared.finish(b.binaryOf(e.Operator, row, &plan.RowOf{Fields: fields, T: value.T}, e))
}

// rowOfQuery returns a scalar subquery that yields the single row of q as a record.
func (b *binder) rowOfQuery(q *query) *plan.Subquery {
	var fields []types.Field
	var values []plan.Scalar
	for _, c := range q.columns {
		fields = append(fields, types.Field{Name: c.name, Type: b.TypeOf(c.id)})
		values = append(values, b.Variable(c.id))
	}
	t := types.RecordOf(fields)
	id := b.NewColumn("row", t)
	out := &plan.Subquery{
		Query:   &plan.Project{Input: q.node, Items: []plan.Item{{ID: id, Value: &plan.RowOf{Fields: values, T: t}}}},
		Columns: []plan.ColumnID{id}, T: t,
	}
	out.Outer = plan.OuterColumns(out.Query, nil, nil)
	return out
}

// markNested sets plan.Subquery.Nested in the conjuncts of x, the result of binding the condition e. For example,
// IN (…) OR false is bound like IN (…), but only the latter is a join in PostgreSQL, which matters for a recheck.
func markNested(e parser.Expression, x plan.Scalar) {
	if l, ok := e.(*parser.Logical); ok && l.Operator == parser.And {
		return // Each argument has been bound as a condition.
	} else if ok && l.Operator == parser.Not {
		e = l.Arguments[0]
	}
	if _, ok := e.(*parser.Subquery); ok {
		return
	}
	for _, c := range plan.Conjuncts(x, nil) {
		if not, ok := c.(*plan.Not); ok {
			c = not.Argument
		}
		if sub, ok := c.(*plan.Subquery); ok {
			sub.Nested = true
		}
	}
}
