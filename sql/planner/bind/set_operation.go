package bind

import (
	"slices"
	"strconv"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/declaration"
)

var setOperatorNames = [...]string{"UNION", "INTERSECT", "EXCEPT"}

// setOperation binds UNION, INTERSECT or EXCEPT, with its ORDER BY and LIMIT.
func (b *binder) setOperation(s *scope, e *parser.SetOperation, o queryOptions) (*query, error) {
	if len(o.locks) > 0 {
		return nil, pgerror.Newf(pgerror.FeatureNotSupported, "%s is not allowed with UNION/INTERSECT/EXCEPT",
			lockName(o.locks[0].Strength))
	}
	if len(e.Locks) > 0 {
		return nil, pgerror.Newf(pgerror.FeatureNotSupported, "%s is not allowed with UNION/INTERSECT/EXCEPT",
			lockName(e.Locks[0].Strength))
	}
	q, err := b.setOperands(s, e, o)
	if err != nil {
		return nil, err
	}
	return b.queryTail(s, &e.Tail, q)
}

// queryTail adds ORDER BY and LIMIT to a query whose ORDER BY can refer only to output columns.
func (b *binder) queryTail(s *scope, t *parser.Tail, q *query) (*query, error) {
	var keys []plan.OrderKey
	for _, item := range t.OrderBy {
		i, err := b.outputColumn(q, item.Expression)
		if err != nil {
			return nil, err
		}
		if err := b.sortable(b.TypeOf(q.columns[i].id), item); err != nil {
			return nil, err
		}
		if b.trace != nil {
			b.trace.positions[item.Expression] = i + 1
		}
		keys = append(keys, plan.OrderKey{
			ID: q.columns[i].id, Descending: item.Descending, NullsFirst: item.NullsFirst,
		})
	}
	node := q.node
	if len(keys) > 0 {
		node = &plan.Sort{Input: node, Keys: plan.UniqueKeys(keys)}
	}
	node, err := b.limit(s, t, node, keys)
	if err != nil {
		return nil, err
	}
	return &query{node: node, columns: q.columns}, nil
}

// outputColumn returns the index of the column that an ORDER BY item of a set operation names.
func (b *binder) outputColumn(q *query, e parser.Expression) (int, error) {
	switch x := e.(type) {
	case *parser.Constant:
		if x.Kind != parser.IntegerConstant {
			return 0, b.fail(x.Position, pgerror.Syntax, "non-integer constant in ORDER BY")
		}
		if x.Int < 1 || int(x.Int) > len(q.columns) {
			return 0, b.fail(x.Position, pgerror.InvalidColumnReference,
				"ORDER BY position %d is not in select list", x.Int)
		}
		return int(x.Int) - 1, nil
	case *parser.ColumnReference:
		if len(x.Names) != 1 || x.Star {
			break
		}
		found := -1
		for i, c := range q.columns {
			if c.name == x.Names[0] {
				if found >= 0 {
					return 0, b.fail(x.Position, pgerror.AmbiguousColumn, "ORDER BY %q is ambiguous", c.name)
				}
				found = i
			}
		}
		if found < 0 {
			return 0, b.fail(x.Position, pgerror.UndefinedColumn, "column %q does not exist", x.Names[0])
		}
		return found, nil
	}
	return 0, b.fail(leftmost(e), pgerror.FeatureNotSupported, "invalid UNION/INTERSECT/EXCEPT ORDER BY clause").
		WithDetail("Only result column names can be used, not expressions or functions.").
		WithHint("Add the expression/function to every SELECT, or move the UNION into a FROM clause.")
}

// operand binds an operand of a set operation. A WITH, ORDER BY or LIMIT in its parentheses applies only to it.
func (b *binder) operand(s *scope, e parser.Query) (*query, error) {
	inner := &scope{parent: s.parent, ctes: s.ctes, clause: clauseSelect}
	if x, ok := e.(*parser.SetOperation); ok && x.With == nil && len(x.OrderBy) == 0 && x.Limit == nil &&
		x.Offset == nil && len(x.Locks) == 0 {
		return b.setOperands(inner, x, queryOptions{keepUnknown: true})
	}
	return b.query(inner, e, queryOptions{keepUnknown: true})
}

func (b *binder) setOperands(s *scope, e *parser.SetOperation, o queryOptions) (*query, error) {
	outerNesting := b.nesting
	defer func() { b.nesting = outerNesting }()
	switch {
	case e.All && e.Operator == parser.Intersect:
		b.nesting.intersections++
	case e.All && e.Operator == parser.Except:
		b.nesting.differences++
	}
	left, err := b.operand(s, e.Left)
	if err != nil {
		return nil, err
	}
	if e.Operator == parser.Except {
		b.nesting.differences++
	}
	right, err := b.operand(s, e.Right)
	if err != nil {
		return nil, err
	}
	return b.combine(e, left, right)
}

// combine converts both operands to common types and builds the SetOperation.
func (b *binder) combine(e *parser.SetOperation, left, right *query) (*query, error) {
	what := setOperatorNames[e.Operator]
	if len(left.columns) != len(right.columns) {
		at := parser.NoPosition
		if len(right.columns) > 0 {
			at = right.columns[0].position
		}
		return nil, b.fail(at, pgerror.Syntax, "each %s query must have the same number of columns", what)
	}
	var declared []*declaration.Type
	if e.LooseCoercion {
		var err error
		if declared, err = b.convertAlternatives(what, left, right); err != nil {
			return nil, err
		}
	}
	node := &plan.SetOperation{Operator: plan.SetOperator(e.Operator), All: e.All, Left: left.node, Right: right.node}
	out := &query{node: node}
	ts := make([]*types.T, len(left.columns))
	for i := range left.columns {
		l, r := &left.columns[i], &right.columns[i]
		t, err := b.resolution().UnifyTypes(what, []*types.T{b.operandType(l), b.operandType(r)})
		if err != nil {
			return nil, b.positioned(err, r.position)
		}
		t = t.WithCollation(t.Collation, false)
		if !e.All || e.Operator != parser.Union {
			at := r.position
			if sameType(b.TypeOf(l.id), t) {
				at = l.position
			}
			b.implyOrdering(t, false)
			if err := b.comparable(t, at); err != nil {
				return nil, err
			}
		}
		ts[i] = t
		if declared != nil {
			ts[i] = t.WithDialect(declared[i])
		}
	}
	if err := b.convertColumns(left, ts); err != nil {
		return nil, err
	}
	if err := b.convertColumns(right, ts); err != nil {
		return nil, err
	}
	node.Left, node.Right = left.node, right.node
	for i, l := range left.columns {
		id := b.NewColumn(l.name, ts[i])
		node.Columns = append(node.Columns, id)
		node.LeftColumns = append(node.LeftColumns, l.id)
		node.RightColumns = append(node.RightColumns, right.columns[i].id)
		out.columns = append(out.columns, queryColumn{name: l.name, label: l.label, id: id, position: l.position})
	}
	return out, nil
}

// operandType returns the type of a column in one operand of a set operation. If the column is written with a COLLATE
// clause, as in SELECT a COLLATE "C" UNION …, the type's collation is marked as explicit, so that it takes precedence
// over the other operand's.
func (b *binder) operandType(c *queryColumn) *types.T {
	t := b.TypeOf(c.id)
	if c.value != nil && c.value.Type().ExplicitCollation {
		return t.WithCollation(c.value.Type().Collation, true)
	}
	return t
}

// convertColumns casts those columns of a query that do not have the types ts.
func (b *binder) convertColumns(q *query, ts []*types.T) error {
	p := b.NewProjector(q.node)
	for i := range q.columns {
		c := &q.columns[i]
		if sameType(b.TypeOf(c.id), ts[i]) {
			continue
		}
		v, err := b.mustCoerce(b.valueOfColumn(c), ts[i], types.ImplicitCast, c.position)
		if err != nil {
			return err
		}
		c.value, c.id = v, p.Named(v, c.name)
	}
	q.node = p.Finish()
	return nil
}

// valueOfColumn returns the expression to use when a query's result column is coerced to another type. That is normally
// a reference to the column. For an untyped literal or parameter, as in INSERT INTO t SELECT '1', it is the literal or
// parameter itself, so that it takes the target type directly.
func (b *binder) valueOfColumn(c *queryColumn) plan.Scalar {
	switch c.value.(type) {
	case *plan.Constant, *plan.Parameter:
		if isUnknown(c.value) {
			return c.value
		}
	}
	return b.Variable(c.id)
}

// valuesQuery binds VALUES as a query.
func (b *binder) valuesQuery(s *scope, e *parser.Values, o queryOptions) (*query, error) {
	if len(e.Locks) > 0 {
		return nil, pgerror.Newf(pgerror.FeatureNotSupported, "%s cannot be applied to VALUES",
			lockName(e.Locks[0].Strength))
	}
	// ORDER BY may contain expressions, so bind this as SELECT * FROM (VALUES …).
	if b.trace == nil && len(e.OrderBy) > 0 {
		return b.selectQuery(s, selectFromValues(e), o)
	}
	rows, at, err := b.valueRows(s, e)
	if err != nil {
		return nil, err
	}
	width := len(rows[0])
	node := &plan.Values{}
	out := &query{}
	for i := range width {
		column := make([]plan.Scalar, len(rows))
		positions := make([]parser.Position, len(rows))
		for j := range rows {
			column[j], positions[j] = rows[j][i], at[j][i]
		}
		t := column[0].Type()
		if len(rows) > 1 || !o.keepUnknown || !isUnknown(column[0]) {
			a, err := b.alternatives(e.LooseCoercion, "VALUES", column, positions)
			if err != nil {
				return nil, err
			}
			column, t = a.List, a.Type
		}
		for j := range rows {
			rows[j][i] = column[j]
		}
		name := "column" + strconv.Itoa(i+1)
		if e.LooseCoercion {
			name = "column_" + strconv.Itoa(i)
		}
		id := b.newColumn(name, t, columnLabel{scope: s})
		node.Columns = append(node.Columns, id)
		c := queryColumn{name: name, id: id, position: positions[0]}
		if len(rows) == 1 {
			c.value = column[0]
		}
		out.columns = append(out.columns, c)
	}
	if b.trace != nil {
		b.trace.rows[e] = rows
	}
	node.Rows = rows
	out.node = node
	return b.queryTail(s, &e.Tail, out)
}

// valueRows binds the rows of VALUES.
func (b *binder) valueRows(s *scope, e *parser.Values) ([][]plan.Scalar, [][]parser.Position, error) {
	rows := make([][]plan.Scalar, len(e.Rows))
	at := make([][]parser.Position, len(e.Rows))
	outerClause := s.clause
	s.clause = clauseValues
	defer func() { s.clause = outerClause }()
	for i, r := range e.Rows {
		if b.trace != nil && slices.ContainsFunc(r, isStar) {
			return nil, nil, b.unsupported(e.Position, "* in VALUES in a view")
		}
		var err error
		if rows[i], at[i], err = b.expanded(s, r); err != nil {
			return nil, nil, err
		}
		if len(rows[i]) != len(rows[0]) {
			return nil, nil, b.fail(leftmost(r[0]), pgerror.Syntax, "VALUES lists must all be the same length")
		}
	}
	return rows, at, nil
}
