package bind

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// A SQL function whose body is one query is inlined if that does not change its meaning: the body replaces the call,
// and the arguments replace the parameters. The optimizer then sees through the function.
//
//	SELECT twice(a) FROM t    with twice(x) AS 'SELECT x * 2'    →  SELECT a * 2 FROM t
//	… FROM t, children(t.a)   →  … FROM t, LATERAL (the function's query)
//
// Whether a body qualifies is often known only after it has been bound. If it does not, or if binding it fails, the
// call stays a call, and reports the error when it runs.

// maxInlineDepth limits the nesting of inlined functions. Deeper calls remain calls.
const maxInlineDepth = 16

// maxInlineWork limits the work for one call together with the calls in its body, whose number can be exponential in
// their depth. Further calls remain calls. Each body counts with the bytes of its text plus inlineOverhead.
const maxInlineWork, inlineOverhead = 16 << 10, 128

// inlining describes the outermost call that is being inlined.
type inlining struct {
	active bool
	work   int // see maxInlineWork
}

// queryClauses are the clauses in which a call may become a subquery. Other expressions, such as constraints and the
// arguments of CALL, are not planned as part of a query.
var queryClauses = []clause{
	clauseSelect, clauseOrderBy, clauseDistinct, clauseGroupBy, clauseHaving, clauseWhere, clauseJoin, clauseFrom,
	clauseValues, clauseOnlyRow, clauseUpdate,
}

// inlinable returns the descriptor and the query of a function that is a candidate for inlining, or nil.
func (b *binder) inlinable(bound *types.Bound) (*catalog.Function, parser.Query, error) {
	if bound.Volatility != 'i' && b.stored == nil {
		b.history.routine = bound.RoutineName
	}
	// A function reads present rows, so it must not become part of a view of an earlier time.
	if b.asWritten || b.keepsForm || b.trace != nil || b.history.past != nil {
		return nil, nil, nil
	}
	hasUnknownFields := bound.Return.OID == types.RecordOID && len(bound.Return.Fields) == 0
	if bound.Return.OID == types.VoidOID || hasUnknownFields {
		return nil, nil, nil
	}
	f, err := catalog.DefinitionByOID[*catalog.Function](b.ctx, b.c.Resolver, bound.OID)
	if err != nil || f.Language != catalog.LanguageSQL || f.SecurityDefiner || len(f.Settings) > 0 {
		return nil, nil, err
	}
	if b.c.DescribeOnly && !bodyRulesOf(f).storesResult {
		return nil, nil, nil // The declared result type describes the call.
	}
	if !b.inlining.active {
		b.inlining.work = 0
	} else if b.inlining.work > maxInlineWork {
		return nil, nil, nil
	}
	for depth, outer := 0, b.body; outer != nil; depth, outer = depth+1, outer.caller {
		if outer.function.ID == f.ID || depth >= maxInlineDepth {
			return nil, nil, nil
		}
	}
	c := *b.c
	c.Ctx, c.Types = b.ctx, b.types
	statements, err := ParseBody(&c, f)
	if err != nil || len(statements) != 1 {
		return nil, nil, b.ctx.Err()
	}
	b.Charge(int64(len(statements[0].Text)))
	b.inlining.work += len(statements[0].Text) + inlineOverhead
	// A body must stay apart if it runs with other rights than its caller, or resolves its names under another seal.
	extension, err := catalog.BuiltInExtensionOf(b.ctx, b.c.Resolver, f)
	seal := b.c.Seal
	hasOwnSeal := extension != "" || seal.IsOwnSQL() || b.job != nil ||
		(seal.Level == catalog.OwnerSeal && seal.Author != f.Owner)
	if err != nil || b.c.Sponsored || (f.Standard == nil && hasOwnSeal) {
		return nil, nil, err
	}
	if strings.Contains(statements[0].Text, "/*+") && !bodyRulesOf(f).storesResult { // Its hints need their own plan.
		return nil, nil, nil
	}
	// The result of a MySQL function is described by its body, so it is always inlined.
	if q, ok := statements[0].AST.(parser.Query); ok && (bodyRulesOf(f).storesResult || b.Apply(plan.InlineFunction)) {
		return f, q, nil
	}
	return nil, nil, nil
}

// tryInlining binds the query of a function over its arguments, and converts its columns to the result type. accept
// decides whether the bound query can replace the call. If it cannot, tryInlining leaves no trace of it in the binder
// and returns nil.
func (b *binder) tryInlining(
	f *catalog.Function, e parser.Query, bound *types.Bound, arguments []plan.Scalar, accept func(*query) bool,
) (_ *query, spread bool, _ error) {
	uses, writes, changed, locked, routines := b.uses, b.writes, b.changed, b.locked, b.routines
	caller, nesting, laterCTEs, groupingSetQueries := b.body, b.nesting, b.laterCTEs, b.groupingSetQueries
	defer func(active bool) { b.inlining.active = active }(b.inlining.active)
	b.inlining.active = true
	var stored *storedSQL
	if f.Standard != nil {
		stored = b.expand(f.Standard.Statements[0])
	}
	leave := b.enterStored(stored, "", "")
	b.body, b.writes, b.laterCTEs = &routineBody{f, arguments, caller}, false, nil
	b.nesting.subqueries++
	q, err := b.query((&scope{clause: clauseSelect}).nested(), e, queryOptions{})
	if err == nil && bodyRulesOf(f).storesResult {
		err = b.storeColumns(q, []*types.T{b.coercions().ReturnType(bound.Return)})
	} else if err == nil {
		spread, err = b.returnColumns(f, bound.Return, q)
	}
	leave()
	// Grouping sets tell two parameters apart, but could not tell their arguments apart if those were equal.
	accepted := err == nil && !b.writes && b.groupingSetQueries == groupingSetQueries && accept(q)
	b.body, b.nesting, b.laterCTEs, b.writes = caller, nesting, laterCTEs, writes
	if accepted {
		return q, spread, nil
	}
	b.uses, b.changed, b.locked, b.routines = uses, changed, locked, routines
	if e, ok := err.(*pgerror.Error); ok && slices.Contains([]string{"0A", "22", "3F", "42"}, e.Code[:2]) {
		err = nil // The body is at fault, and not the catalog or the statement's resources.
	}
	return nil, false, err
}

// returnColumns converts the columns of a function's query to its result type. See ResultTypes.
func (b *binder) returnColumns(f *catalog.Function, result *types.T, q *query) (spread bool, _ error) {
	columns := make([]*types.T, len(q.columns))
	for i, k := range q.columns {
		columns[i] = b.TypeOf(k.id)
	}
	targets, spread, err := ResultTypes(f, result, columns)
	if err != nil {
		return false, err
	}
	p := b.NewProjector(q.node)
	for i, t := range targets {
		k := &q.columns[i]
		if t.OID == types.RecordOID {
			return false, pgerror.Unsupported("inlining a function that returns a row as a record")
		}
		if columns[i].DeclaredOID() == t.DeclaredOID() && columns[i].Equal(t) {
			continue
		}
		v, err := b.mustCoerce(b.Variable(k.id), t, types.AssignmentCast, parser.NoPosition)
		if err != nil {
			return false, err
		}
		if got := v.Type(); got.Typmod != t.Typmod || (got.Domain != 0 && t.Domain == 0) {
			// The call has the declared type, without the modifier or the domain of the column.
			cast, _ := types.FindCast(got, t, types.AssignmentCast)
			v = &plan.Cast{Input: v, Cast: cast, Implicit: true}
		}
		k.value, k.id = v, p.Named(v, k.name)
	}
	q.node = p.Finish()
	return spread, nil
}

// inlineScalar returns the expression that replaces a call of a function that returns one value, or nil.
func (b *binder) inlineScalar(in clause, bound *types.Bound, arguments []plan.Scalar) (plan.Scalar, error) {
	f, e, err := b.inlinable(bound)
	// The body may use a parameter conditionally or not at all, but a call always evaluates its arguments.
	if f == nil || (slices.ContainsFunc(arguments, plan.IsVolatile) && bodyRulesOf(f).ownSnapshot) {
		return nil, err
	}
	// A VOLATILE function reads a new snapshot for each call, which a subquery cannot do.
	mayRead := (f.Volatility != 'v' && slices.Contains(queryClauses, in)) || !bodyRulesOf(f).ownSnapshot
	// The expression of an index keeps the call, and a subquery would not match that.
	mayRead = mayRead && !(bodyRulesOf(f).ownSnapshot && b.isInIndex(f))
	if !mayRead && selectsFromRelation(e) {
		return nil, nil
	}
	shared, values := sharedOperands{b: b}, slices.Clone(arguments)
	replaceEach(values, shared.value)
	var value plan.Scalar
	simple := false
	q, spread, err := b.tryInlining(f, e, bound, values, func(q *query) bool {
		value, simple = valueOfQuery(b, q)
		if simple && !plan.HasSubquery(value) {
			return f.Volatility == 'v' || !plan.IsVolatile(value)
		}
		// An uncorrelated subquery in the body runs once for each call, and not once for the statement.
		simple = simple && !plan.DependsOnSettings(value)
		return mayRead && !plan.NodeIsVolatile(q.node)
	})
	if q == nil {
		return nil, err
	}
	// Inlining drops an argument that the function's body does not use. Record all arguments, so that an ungrouped
	// column in one of them is still reported under GROUP BY.
	b.foldedAwayOperands = append(b.foldedAwayOperands, arguments...)
	if !simple || spread {
		if value, err = b.firstRow(q, bound, spread); err != nil {
			return nil, err
		}
	}
	if f.Strict && len(values) > 0 {
		var missing []plan.Scalar
		for _, a := range values {
			missing = append(missing, b.fold(isMissing(a, false)))
		}
		null := &plan.Constant{Value: types.DNull, T: value.Type()}
		value = &plan.Case{
			Whens: []plan.When{{Condition: b.fold(&plan.Or{Arguments: missing}), Result: null}},
			Else:  value, T: value.Type(),
		}
	}
	return shared.finish(b.fold(value), nil)
}

// isInIndex reports whether a function occurs in an index or the partition key of a table that has been bound so far.
func (b *binder) isInIndex(f *catalog.Function) bool {
	address := catalog.Address{Catalog: catalog.PgProc, ID: f.ID}
	callsIt := func(c *catalog.Column) bool { return slices.Contains(c.Computed.Uses(), address) }
	return f.Volatility == 'i' && slices.ContainsFunc(b.uses, func(u *relationUse) bool {
		t, ok := u.relation.(*catalog.Table)
		return ok && slices.ContainsFunc(t.ComputedColumns(), callsIt)
	})
}

// selectsFromRelation reports whether the syntax of a query already shows that it is more than an expression.
func selectsFromRelation(q parser.Query) bool {
	s, ok := q.(*parser.Select)
	if !ok || len(s.From) == 0 {
		return false
	}
	_, named := s.From[0].(*parser.TableReference)
	return named
}

// firstRow returns a subquery that computes the result of a function from the first row of its query.
func (b *binder) firstRow(q *query, bound *types.Bound, spread bool) (plan.Scalar, error) {
	q.node = &plan.Limit{Input: q.node, Count: &plan.Constant{Value: types.Int(1), T: types.Int8}}
	if !spread {
		id := q.columns[0].id
		return &plan.Subquery{
			Query: q.node, Columns: []plan.ColumnID{id}, Outer: plan.OuterColumns(q.node, nil, nil), T: b.TypeOf(id),
			Inlined: true,
		}, nil
	}
	for i, field := range bound.Return.Fields {
		q.columns[i].name = field.Name
	}
	row := b.rowOfQuery(q)
	row.Inlined = true
	return b.mustCoerce(row, bound.Return, types.AssignmentCast, parser.NoPosition)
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

// inlineSet returns the query that replaces a call of a set-returning function in FROM, or nil. Its columns are those
// that the function has in FROM.
func (b *binder) inlineSet(bound *types.Bound, arguments []plan.Scalar) (*query, error) {
	f, e, err := b.inlinable(bound)
	if f == nil || f.Volatility == 'v' || slices.ContainsFunc(arguments, plan.IsVolatile) {
		return nil, err
	}
	// The body may mention a parameter many times, so large arguments are computed once, in a row of their own.
	computed, values := b.NewProjector(plan.EmptyRow()), slices.Clone(arguments)
	for i, a := range values {
		if plan.SizeOf(a, maxCopiedNodes) > maxCopiedNodes || plan.HasSubquery(a) {
			values[i] = &plan.Variable{ID: computed.Column(a), T: a.Type()}
		}
	}
	q, spread, err := b.tryInlining(f, e, bound, values, func(q *query) bool { return !plan.NodeIsVolatile(q.node) })
	if q == nil {
		return nil, err
	}
	if f.Strict && len(values) > 0 {
		given := make([]plan.Scalar, len(values))
		for i, a := range values {
			given[i] = isMissing(a, true)
		}
		q.node = &plan.Filter{Input: q.node, Conditions: given}
	}
	if row := computed.Finish(); !plan.IsEmptyRow(row) {
		q.node = plan.NewJoin(plan.Inner, row, q.node, nil)
	}
	if !spread && bound.Return.Family == types.TupleFamily {
		row, p := b.Variable(q.columns[0].id), b.NewProjector(q.node)
		q.columns = nil
		for i, f := range bound.Return.Fields {
			q.columns = append(q.columns, queryColumn{id: p.Named(&plan.Field{Row: row, Index: i, T: f.Type}, f.Name)})
		}
		q.node = p.Finish()
	}
	return q, nil
}
