package bind

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/declaration"
)

// This file has MySQL's additions to queries: session variables, SHOW, index hints, aliases in later clauses, and the
// types of results.

// sessionVariable binds @name to its current value, which makes the plan uncacheable.
func (b *binder) sessionVariable(e *parser.Variable) (plan.Scalar, error) {
	if b.c.Variable == nil {
		return nil, b.unsupported(e.Position, "a session variable in a DDL statement")
	}
	b.uncacheable = true
	d, t, err := b.c.Variable(e)
	if err != nil {
		return nil, b.positioned(err, e.Position)
	}
	return &plan.Constant{Value: d, T: t}, nil
}

// listing binds the result of a SHOW statement to its current rows, which makes the plan uncacheable.
func (b *binder) listing(s *scope, e *parser.Listing) (plan.Node, []*relation, error) {
	if b.c.List == nil {
		return nil, nil, b.unsupported(e.Position, "SHOW in a DDL statement")
	}
	b.uncacheable = true
	fields, rows, err := b.c.List(b.ctx, e)
	if err != nil {
		return nil, nil, b.positioned(err, e.Position)
	}
	node := &plan.Values{}
	q := &query{node: node}
	for _, f := range fields {
		node.Columns = append(node.Columns, b.NewColumn(f.Name, f.Type))
		q.columns = append(q.columns, queryColumn{
			name: strings.ToLower(f.Name), label: f.Name, id: node.Columns[len(q.columns)],
		})
	}
	for _, row := range rows {
		values := make([]plan.Scalar, len(row))
		for i, d := range row {
			values[i] = &plan.Constant{Value: d, T: fields[i].Type}
		}
		node.Rows = append(node.Rows, values)
	}
	r := b.queryRelation(s, "", q)
	if e.Subject >= 0 {
		r.columns = append(r.columns, relationColumn{
			name: parser.ListingSubject, value: r.columns[e.Subject].value, hidden: true,
		})
	}
	return q.node, []*relation{r}, nil
}

// presentResult gives the result columns of a query the names and types that a client of its dialect expects.
func (b *binder) presentResult(q *query) error {
	p := b.NewProjector(q.node)
	for i := range q.columns {
		c := &q.columns[i]
		if c.label != "" {
			c.name = c.label
		}
		column := plan.Scalar(b.Variable(c.id))
		x, err := b.coercions().Present(column, c.position)
		if err != nil {
			return err
		}
		if x != column {
			c.id = p.Named(x, c.name)
		}
	}
	q.node = p.Finish()
	return nil
}

// traceWidening makes the deparser print the casts of a recursive query's first term to its widened types ts. Stored
// SQL is in PostgreSQL's dialect, which would keep the narrow ones.
func (b *binder) traceWidening(union *parser.SetOperation, ts []*types.T) (err error) {
	first, _ := union.Left.(*parser.Select)
	if b.trace == nil || !union.LooseCoercion || b.trace.selects[first] == nil {
		return nil
	}
	for i := 0; i < len(ts) && err == nil; i++ {
		target := &b.trace.selects[first].targets[i]
		if !isUnknown(target.value) && target.value.Type().OID != ts[i].OID {
			target.value, err = b.mustCoerce(target.value, ts[i], types.ExplicitCast, parser.NoPosition)
		}
	}
	return err
}

// storeColumns converts the columns of a query to the types ts, as an assignment in MySQL mode would.
func (b *binder) storeColumns(q *query, ts []*types.T) error {
	p := b.NewProjector(q.node)
	for i := range q.columns {
		c := &q.columns[i]
		v, err := b.store(storeMode{loose: true}, b.valueOfColumn(c),
			&catalog.Column{Name: c.name, Type: ts[i]}, c.position)
		if err != nil {
			return err
		}
		c.value, c.id = v, p.Named(v, c.name)
	}
	q.node = p.Finish()
	return nil
}

// applyIndexHints restricts the indexes of a scan according to USE INDEX, FORCE INDEX and IGNORE INDEX.
func (b *binder) applyIndexHints(scan *plan.Scan, e *parser.TableReference) error {
	if len(e.Hints) == 0 {
		return nil
	}
	if scan == nil {
		return b.unsupported(e.Position, "an index hint on a relation that is not a table")
	}
	var used []catalog.IndexID
	limited := false
	for _, h := range e.Hints {
		limited = limited || !h.Ignore
		if h.Force {
			b.c.Disabled |= plan.SequentialScans
		}
		for _, name := range h.Keys {
			switch ix := scan.Table.KeyNamed(name); {
			case ix == nil:
				return b.positioned(
					pgerror.Newf(pgerror.UndefinedObject, "Key '%s' doesn't exist in table '%s'",
						name, e.Name),
					e.Position,
				)
			case h.Ignore && ix.Primary:
				return b.unsupported(e.Position, "IGNORE INDEX (PRIMARY)")
			case h.Ignore:
				scan.IgnoredIndexes = append(scan.IgnoredIndexes, ix.ID)
			default:
				used = append(used, ix.ID)
			}
		}
	}
	for _, ix := range scan.Table.PublicIndexes() {
		if limited && !slices.Contains(used, ix.ID) {
			scan.IgnoredIndexes = append(scan.IgnoredIndexes, ix.ID)
		}
	}
	return nil
}

// target returns the select-list item that an alias refers to, or nil. MySQL allows such references in HAVING, GROUP BY
// and ORDER BY expressions. isColumn is true if a column at this level has the same name.
func (s *scope) target(name string, isColumn bool) plan.Scalar {
	i := slices.IndexFunc(s.targets, func(t target) bool { return t.name == name })
	if i < 0 {
		return nil
	}
	columnWins := isColumn && (s.insideAggregate || s.preferred == nil || !s.preferred(name))
	if columnWins {
		return nil
	}
	return s.targets[i].value
}

// usesOnlySelectList reports whether v can be computed from the select list alone. MySQL allows such an expression in
// the ORDER BY of SELECT DISTINCT.
func (q *selectBinder) usesOnlySelectList(v plan.Scalar) bool {
	rest := plan.MapScalar(v, func(x plan.Scalar) plan.Scalar {
		if slices.ContainsFunc(q.targets[:q.visible], func(t target) bool { return plan.EqualScalars(t.value, x) }) {
			return &plan.Constant{Value: types.DNull, T: x.Type()}
		}
		return nil
	})
	return len(plan.ColumnsOf(rest).IDs()) == 0
}

// convertAlternatives converts the columns of both operands of a set operation to common types by MySQL's rules.
// It returns the declared type of each column of the result.
func (b *binder) convertAlternatives(what string, sides ...*query) (declared []*declaration.Type, _ error) {
	projectors := []*plan.Projector{b.NewProjector(sides[0].node), b.NewProjector(sides[1].node)}
	value := func(c *queryColumn) plan.Scalar {
		// Use a decimal constant itself instead of its column, because its scale, such as 2 for 1.50, comes from its
		// value and not from its type.
		if k, ok := c.value.(*plan.Constant); ok && k.T.Family == types.DecimalFamily {
			return k
		}
		return b.valueOfColumn(c)
	}
	for i := range sides[0].columns {
		l, r := &sides[0].columns[i], &sides[1].columns[i]
		values := []plan.Scalar{value(l), value(r)}
		common, err := b.coercions().Unite(what, values, []parser.Position{l.position, r.position})
		if err != nil {
			return nil, err
		}
		declared = append(declared, common)
		for side, c := range []*queryColumn{l, r} {
			c.value, c.id = values[side], projectors[side].Named(values[side], c.name)
		}
	}
	for side, p := range projectors {
		sides[side].node = p.Finish()
	}
	return declared, nil
}

// homeSchema returns the name of the schema of the stored function whose body is being bound, if that is in MySQL's
// dialect, and otherwise "". It is the current database of the body, whatever that of the caller is.
func (b *binder) homeSchema() (string, error) {
	var f *catalog.Function
	if b.body != nil {
		f = b.body.function
	} else if sub := b.substitution(); sub != nil {
		if body, ok := sub.Variables.(FunctionVariables); ok {
			f = body.Function()
		}
	}
	if f == nil || !f.MySQL {
		return "", nil
	}
	schema, err := b.c.Resolver.SchemaByID(b.ctx, f.Schema)
	if schema == nil {
		return "", err
	}
	return schema.Name, err
}

// inHomeSchema qualifies the name of a relation with homeSchema, unless it is qualified.
func (b *binder) inHomeSchema(name catalog.Name) (_ catalog.Name, err error) {
	if name.Schema == "" {
		name.Schema, err = b.homeSchema()
	}
	return name, err
}

// preferStored qualifies a call that has PrefersStored with the schema of the stored function that it means, if any.
func (b *binder) preferStored(e *parser.Call) (*parser.Call, error) {
	if !e.PrefersStored || len(e.Names) > 1 {
		return e, nil
	}
	defined, err := b.definedFunctions(e)
	i := slices.IndexFunc(defined, func(f *catalog.Function) bool { return f.MySQL })
	if err != nil || i < 0 {
		return e, err
	}
	schema, err := b.c.Resolver.SchemaByID(b.ctx, defined[i].Schema)
	if schema == nil {
		return e, err
	}
	qualified := *e
	qualified.Names = []string{schema.Name, e.Names[0]}
	return &qualified, nil
}
