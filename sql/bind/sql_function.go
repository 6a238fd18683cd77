package bind

import (
	"errors"
	"fmt"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// A function written in SQL is inlined: its body replaces the call, and the arguments replace the parameters. The plan
// contains no trace of the function.
//
//	SELECT twice(a) FROM t    with twice(x) AS 'SELECT x * 2'    →  SELECT a * 2 FROM t
//	… FROM t, children(t.a)   →  … FROM t, LATERAL (the function's query)

// sqlFunctions returns the user-defined functions that have the name in the call e. The second result has their
// overloads for overload resolution, followed by those of any built-in functions of that name which live outside
// pg_catalog, such as the functions of extensions.
func (b *binder) sqlFunctions(e *parser.Call) ([]*catalog.Function, []*types.Overload, error) {
	if e.BuiltIn {
		return nil, nil, nil
	}
	name := catalog.Name{Object: e.Names[len(e.Names)-1]}
	if len(e.Names) > 1 {
		if !inUserSchema(e) {
			return nil, nil, nil
		}
		name.Schema = e.Names[len(e.Names)-2]
		if own := types.CairnFunctions(name.Object); own != nil && name.Schema == types.CairnSchema {
			return nil, own, nil
		}
		if err := b.requireSchema(name.Schema, e.Position); err != nil {
			return nil, nil, err
		}
	}
	found, err := b.c.Resolver.Functions(b.ctx, name)
	if err != nil {
		return nil, nil, b.positioned(err, e.Position)
	}
	overloads := make([]*types.Overload, len(found))
	for i, f := range found {
		if overloads[i], err = f.Overload(); err != nil {
			return nil, nil, err
		}
	}
	if name.Schema == catalog.PublicSchemaName {
		for _, o := range types.Functions(name.Object) {
			if o.OID.IsOfExtension() {
				overloads = append(overloads, o)
			}
		}
	}
	return found, overloads, nil
}

// inPathOrder merges the built-in overloads of a name with those of the user-defined functions, in the order of their
// schemas on the search path. If two functions have the same argument types, a call resolves to the first.
func (b *binder) inPathOrder(
	builtIn []*types.Overload, defined []*catalog.Function, overloads []*types.Overload,
) ([]*types.Overload, error) {
	path, err := b.c.Resolver.SearchPath(b.ctx)
	if err != nil {
		return nil, err
	}
	// before counts the user-defined functions whose schemas precede pg_catalog on the search path. They form a prefix
	// of the slice defined, which is already in search path order.
	before := 0
	for _, s := range path {
		if s.Name == catalog.PgCatalogSchemaName {
			break
		}
		for before < len(defined) && defined[before].Schema == s.ID {
			before++
		}
	}
	return slices.Concat(overloads[:before], builtIn, overloads[before:]), nil
}

// sqlCall is a call of a function written in SQL.
type sqlCall struct {
	function  *catalog.Function
	bound     *types.Bound
	arguments []plan.Scalar
}

// sqlFunctionOf returns the user-defined function that a call was resolved to, or nil for a built-in function.
func (b *binder) sqlFunctionOf(e *parser.Call, bound *types.Bound) (*catalog.Function, error) {
	if bound.OID < types.OID(catalog.FirstUserID) {
		return nil, nil
	}
	if b.asWritten || b.trace != nil {
		return nil, b.unsupported(e.Position, "a SQL function in a view, index, default or constraint")
	}
	found, _, err := b.sqlFunctions(e)
	if err != nil {
		return nil, err
	}
	f := functionWithOID(found, bound.OID)
	if f == nil {
		return nil, b.fail(e.Position, pgerror.Internal,
			"function %s disappeared while the statement was being bound", bound.Name)
	}
	b.dependOnDescriptor(f)
	if b.c.DescribeOnly {
		return f, nil
	}
	return f, b.require(f, catalog.MayExecute)
}

func functionWithOID(list []*catalog.Function, oid types.OID) *catalog.Function {
	for _, f := range list {
		if types.OID(f.ID) == oid {
			return f
		}
	}
	return nil
}

// defaultArgument binds the default of a parameter that a call omits.
func (b *binder) defaultArgument(f *catalog.Function, i int, t *types.T) (plan.Scalar, error) {
	e, err := b.c.ParseExpression(f.Inputs()[i].Default)
	if err != nil {
		return nil, err
	}
	defer b.enterStored(b.role)()
	v, err := b.scalar(&scope{clause: clause{name: "DEFAULT expressions"}}, e)
	if err != nil {
		return nil, err
	}
	return b.mustCoerce(v, t, types.AssignmentCast, parser.NoPosition)
}

// body binds a function's query over its arguments, and converts the result to the declared types.
func (b *binder) body(c *sqlCall) (*query, error) {
	f := c.function
	if b.viewDepth >= maxViewDepth {
		return nil, pgerror.New(pgerror.StatementTooComplex, "stack depth limit exceeded").
			WithDetail("Functions written in SQL are nested too deeply at function %q.", f.Name)
	}
	e, err := b.parseBody(f)
	if err != nil {
		return nil, err
	}
	parameters := &relation{name: f.Name, nameVisible: true, columnsVisible: true}
	for i, p := range f.Inputs() {
		if p.Name != "" {
			parameters.columns = append(parameters.columns, relationColumn{name: p.Name, value: c.arguments[i]})
		}
	}
	text, arguments := b.text, b.arguments
	b.text, b.arguments = "", append([]plan.Scalar{}, c.arguments...)
	caller := b.volatile.function
	rules := bodyRulesOf(f)
	if f.Volatility == 'v' && rules.ownSnapshot {
		b.volatile.function = f
	}
	b.viewDepth++
	q, err := b.query((&scope{clause: clauseSelect, relations: []*relation{parameters}}).nested(), e, queryOptions{})
	b.viewDepth--
	b.text, b.arguments, b.volatile.function = text, arguments, caller
	if err != nil {
		return nil, err
	}
	if rules.storesResult {
		return q, b.storeColumns(q, []*types.T{c.bound.Return})
	}
	return q, b.returnColumns(c, q)
}

// volatileReads records the tables that VOLATILE functions read. In PostgreSQL each call of such a function sees what
// the statement has written so far, but an inlined function reads the statement's snapshot.
type volatileReads struct {
	// function is the VOLATILE function whose body is being bound, if any.
	function *catalog.Function
	reads    []volatileRead
	// input is the plan node that produces the rows to be written by the most recently bound INSERT, UPDATE or DELETE.
	// reads[:beforeWrite] were recorded before its RETURNING clause was bound, so they happen before the write.
	input       plan.Node
	beforeWrite int
}

type volatileRead struct {
	function *catalog.Function
	table    catalog.ID
}

func (v *volatileReads) note(t *catalog.Table) {
	if v.function != nil {
		v.reads = append(v.reads, volatileRead{v.function, t.ID})
	}
}

// checkVolatileReads rejects a statement that calls a VOLATILE SQL function which reads a table that the statement
// modifies. In PostgreSQL the function would see the rows written so far, but the inlined function would not. A
// statement that writes at most one row is allowed, as in INSERT INTO t VALUES (next_free_id()), because the function
// runs before that write, unless it is called in RETURNING.
func (b *binder) checkVolatileReads(tag plan.Tag) error {
	reads := b.volatile.reads
	if len(reads) > 0 && tag != plan.TagSelect && len(b.changed) == 1 && b.volatile.input != nil &&
		b.IsUnique(b.volatile.input, plan.ColumnSet{}) {
		reads = reads[b.volatile.beforeWrite:]
	}
	for _, read := range reads {
		if i := slices.IndexFunc(b.changed, func(t *catalog.Table) bool { return t.ID == read.table }); i >= 0 {
			return pgerror.Unsupported("a VOLATILE function that reads a table which the statement changes").
				WithDetail("Function %q reads table %q.", read.function.Name, b.changed[i].Name).
				WithHint("Declare the function STABLE if it need not see the statement's own changes.")
		}
	}
	return nil
}

// parseBody parses the body of a function, which must be a single query.
func (b *binder) parseBody(f *catalog.Function) (parser.Query, error) {
	statements, err := b.parse(b.c.BodyGrammar(f), f.Body)
	if err != nil {
		return nil, err
	}
	if len(statements) != 1 {
		return nil, pgerror.Unsupported("a SQL function with several statements")
	}
	e, ok := statements[0].AST.(parser.Query)
	if !ok {
		return nil, pgerror.Unsupported("a SQL function whose body is not a query")
	}
	return e, nil
}

// returnColumns converts the columns of a function's query to its declared result types.
func (b *binder) returnColumns(c *sqlCall, q *query) error {
	mismatch := func(detail string, arguments ...any) error {
		return pgerror.Newf(pgerror.InvalidFunctionDefinition, "return type mismatch in function declared to return %s",
			c.bound.Return.WithTypmod(-1).String()).
			WithDetail(detail, arguments...)
	}
	declared := c.bound.ReturnTypes
	if declared == nil && c.bound.Return.Family == types.TupleFamily &&
		(len(q.columns) != 1 || b.TypeOf(q.columns[0].id).OID != c.bound.Return.OID) {
		for _, f := range c.bound.Return.Fields {
			declared = append(declared, f.Type)
		}
		if declared == nil {
			return pgerror.Unsupported("a function written in SQL that returns " + c.bound.Return.String())
		}
	}
	if declared == nil {
		declared = []*types.T{c.bound.Return}
		if len(q.columns) != 1 {
			return mismatch("Final statement must return exactly one column.")
		}
	}
	switch {
	case len(q.columns) < len(declared):
		return mismatch("Final statement returns too few columns.")
	case len(q.columns) > len(declared):
		return mismatch("Final statement returns too many columns.")
	}
	p := b.NewProjector(q.node)
	for i := range q.columns {
		k := &q.columns[i]
		v := plan.Scalar(b.Variable(k.id))
		if k.value != nil && isUnknown(v) {
			v = k.value
		}
		if sameType(v.Type(), declared[i]) {
			continue
		}
		converted, ok, err := b.coerce(v, declared[i], types.AssignmentCast, parser.NoPosition)
		switch {
		case err != nil:
			return err
		case !ok && len(declared) == 1:
			return mismatch("Actual return type is %s.", v.Type().WithTypmod(-1).String())
		case !ok:
			return mismatch("Final statement returns %s instead of %s at column %d.", v.Type().WithTypmod(-1).String(),
				declared[i].String(), i+1)
		}
		k.value, k.id = converted, p.Named(converted, k.name)
	}
	q.node = p.Finish()
	return nil
}

// inline returns the expression that replaces a call of a SQL function.
func (b *binder) inline(e *parser.Call, c *sqlCall) (plan.Scalar, error) {
	if c.bound.Kind == types.SetFunction {
		return nil, b.unsupported(e.Position, "a set-returning function written in SQL in a select list")
	}
	outerNesting := b.nesting
	b.nesting.subqueries++
	defer func() { b.nesting = outerNesting }()
	// Inlining drops an argument that the function's body does not use. Record all arguments, so that an ungrouped
	// column in one of them is still reported under GROUP BY.
	b.foldedAwayOperands = append(b.foldedAwayOperands, c.arguments...)
	shared := sharedOperands{b: b}
	replaceEach(c.arguments, shared.value)
	q, err := b.body(c)
	if err != nil {
		return nil, err
	}
	value, simple := valueOfQuery(b, q)
	if !simple {
		if plan.NodeIsVolatile(q.node) {
			return nil, b.unsupported(e.Position, "a volatile query in a function written in SQL")
		}
		q.node = &plan.Limit{Input: q.node, Count: &plan.Constant{Value: types.Int(1), T: types.Int8}}
		if c.bound.Return.Family == types.TupleFamily &&
			(len(q.columns) > 1 || b.TypeOf(q.columns[0].id).Family != types.TupleFamily) {
			for i, name := range resultNames(c.bound) {
				q.columns[i].name = name
			}
			value = b.rowOfQuery(q)
			if c.bound.Return.OID != types.RecordOID {
				if value, err = b.mustCoerce(value, c.bound.Return, types.AssignmentCast, e.Position); err != nil {
					return nil, err
				}
			}
		} else {
			id := q.columns[0].id
			value = &plan.Subquery{
				Query: q.node, Columns: []plan.ColumnID{id}, Outer: plan.OuterColumns(q.node, nil, nil),
				T: b.TypeOf(id),
			}
		}
	}
	if c.function.Strict && len(c.arguments) > 0 {
		var missing []plan.Scalar
		for _, a := range c.arguments {
			missing = append(missing, &plan.IsNull{Argument: a})
		}
		value = &plan.Case{
			Whens: []plan.When{
				{Condition: &plan.Or{Arguments: missing}, Result: &plan.Constant{Value: types.DNull, T: value.Type()}},
			},
			Else: value, T: value.Type(),
		}
	}
	return shared.finish(b.fold(value), nil)
}

// valueOfQuery returns the expression of a query that has the form SELECT expression, and false for any other query.
func valueOfQuery(b *binder, q *query) (plan.Scalar, bool) {
	if len(q.columns) != 1 {
		return nil, false
	}
	value, node := plan.Scalar(b.Variable(q.columns[0].id)), q.node
	for {
		p, ok := node.(*plan.Project)
		if !ok {
			break
		}
		shared, values := sharedOperands{b: b}, map[plan.ColumnID]plan.Scalar{}
		for _, item := range p.Items {
			values[item.ID] = shared.value(item.Value)
		}
		// finish cannot fail here, because only sharedOperands.mustCopy records an error, and it is not called.
		value, _ = shared.finish(plan.Substitute(value, values), nil)
		node = p.Input
	}
	row, ok := node.(*plan.Values)
	return value, ok && len(row.Rows) == 1 && len(row.Columns) == 0
}

// sqlFunctionReference inlines a set-returning SQL function in FROM. It returns nil for any other function.
func (b *binder) sqlFunctionReference(s *scope, e *parser.FunctionReference) (plan.Node, []*relation, error) {
	call, ok := e.Functions[0].Call.(*parser.Call)
	if !ok {
		return nil, nil, nil
	}
	if defined, _, err := b.sqlFunctions(call); err != nil || len(defined) == 0 ||
		len(e.Columns)+len(e.Functions[0].Columns) == 0 && !b.mayReturnRows(call) {
		return nil, nil, err
	}
	lateral, outerClause := s.lateralActive, s.clause
	s.lateralActive, s.clause = true, clauseFrom
	arguments, bound, err := b.bindCall(s, call.Names[len(call.Names)-1], call)
	s.lateralActive, s.clause = lateral, outerClause
	if err != nil {
		return nil, nil, err
	}
	f, err := b.sqlFunctionOf(call, bound)
	if err != nil || f == nil {
		return nil, nil, err
	}
	switch {
	case len(e.Columns) > 0 || len(e.Functions[0].Columns) > 0:
		return nil, nil, b.unsupported(e.Position, "a column definition list for a function written in SQL")
	case bound.Kind != types.SetFunction:
		return nil, nil, nil // The caller binds it as an ordinary expression.
	case len(e.Functions) > 1:
		return nil, nil, b.unsupported(e.Position,
			"a function written in SQL together with other functions in ROWS FROM")
	case e.Ordinality:
		return nil, nil, b.unsupported(e.Position, "WITH ORDINALITY of a function written in SQL")
	case slices.ContainsFunc(arguments, plan.IsVolatile):
		return nil, nil, b.unsupported(e.Position, "a volatile argument of a function written in SQL")
	}
	// The body may mention a parameter many times, so large arguments are computed once, in a row of their own.
	computed := b.NewProjector(plan.EmptyRow())
	for i, a := range arguments {
		if plan.SizeOf(a, maxCopiedNodes) > maxCopiedNodes {
			arguments[i] = &plan.Variable{ID: computed.Column(a), T: a.Type()}
		}
	}
	c := &sqlCall{f, bound, arguments}
	q, err := b.body(c)
	if err != nil {
		return nil, nil, err
	}
	if f.Strict && len(arguments) > 0 {
		given := make([]plan.Scalar, len(arguments))
		for i, a := range arguments {
			given[i] = &plan.IsNull{Argument: a, Negated: true}
		}
		q.node = &plan.Filter{Input: q.node, Conditions: given}
	}
	if row := computed.Finish(); !plan.IsEmptyRow(row) {
		q.node = plan.NewJoin(plan.Inner, row, q.node, nil)
	}
	name := f.Name
	if e.Alias != nil {
		name = e.Alias.Name
	}
	if id := q.columns[0].id; len(q.columns) == 1 && b.TypeOf(id).Family == types.TupleFamily &&
		bound.Return.Family == types.TupleFamily {
		// Expand a composite result into the columns of the relation.
		p := b.NewProjector(q.node)
		q.columns = nil
		for i, f := range bound.Return.Fields {
			q.columns = append(q.columns, queryColumn{
				id: p.Named(&plan.Field{Row: b.Variable(id), Index: i, T: f.Type}, f.Name),
			})
		}
		q.node = p.Finish()
	}
	if r := resultNames(bound); r != nil {
		for i := range r {
			q.columns[i].name = r[i]
		}
	} else if len(q.columns) == 1 {
		q.columns[0].name = name
	}
	r := b.queryRelation(s, name, q)
	r.scalar = bound.ReturnTypes == nil && bound.Return.Family != types.TupleFamily
	return q.node, []*relation{r}, b.aliasColumns(r, e.Alias)
}

// resultNames returns the declared names of a function's result columns, or nil if it has none.
func resultNames(f *types.Bound) []string {
	switch {
	case f.ReturnNames != nil:
		return f.ReturnNames
	case f.OutName != "":
		return []string{f.OutName}
	}
	var names []string
	for _, field := range f.Return.Fields {
		names = append(names, field.Name)
	}
	return names
}

// CheckFunction validates the body of a SQL function for CREATE FUNCTION, by binding it over placeholder arguments.
func CheckFunction(c *Context, f *catalog.Function) error {
	o, err := f.Overload()
	if err != nil {
		return err
	}
	bound := &types.Bound{Overload: o, Args: o.Args, Return: o.Return}
	call := &sqlCall{function: f, bound: bound}
	_, err = withBinder(c, func(b *binder) (*query, error) {
		for _, t := range o.Args {
			call.arguments = append(call.arguments, b.Variable(b.NewColumn("", t)))
		}
		return b.body(call)
	})
	if e, ok := errors.AsType[*pgerror.Error](err); ok {
		inside := *e
		inside.Where = fmt.Sprintf("SQL function %q", f.Name)
		return &inside
	}
	return err
}
