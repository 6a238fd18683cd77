package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// cteScope is a linked list of the CTEs that are in scope, innermost first.
type cteScope struct {
	parent *cteScope
	cte    *boundCTE
}

// boundCTE is the binder's state for one CTE.
type boundCTE struct {
	parsed *parser.CTE
	// with is the clause that defines the CTE.
	with    *withClause
	state   bindingState
	columns []queryColumn
	cte     plan.WithQuery
	// visibleCTEs and scope are the environment of the CTE's query, for binding it again under NOT MATERIALIZED.
	visibleCTEs *cteScope
	scope       *scope
	// writes is true for a data-modifying CTE, which runs exactly once and to completion.
	writes     bool
	references int
	// These fields are used while the query of a recursive CTE is being bound. work is the working table that a
	// self-reference reads, recursive says which part of the query is being bound, and referenced is true once a
	// self-reference has been seen.
	work       *plan.WorkTable
	recursive  recursiveState
	referenced bool
	// tracks are the columns that SEARCH and CYCLE add at the end of columns. They are hidden from * in the CTE's own
	// query.
	tracks []searchCycleColumn
	// nesting is the value of binder.nesting at the start of the recursive term.
	nesting nesting
}

// beginRecursiveTerm lets the recursive term refer to the CTE, which has the given columns there.
func (t *boundCTE) beginRecursiveTerm(columns []queryColumn, at nesting) {
	t.recursive, t.columns, t.work, t.nesting = inStep, columns, &plan.WorkTable{Name: t.parsed.Name}, at
}

// nesting counts the enclosing constructs within which a recursive reference is not allowed.
type nesting struct{ subqueries, nullableSides, intersections, differences int }

// since returns the name, for an error message, of a construct that is counted in s but not in the earlier state
// before. It returns "" if no subquery, outer join, INTERSECT or EXCEPT has been entered since then.
func (s nesting) since(before nesting) string {
	switch {
	case s.subqueries > before.subqueries:
		return "a subquery"
	case s.nullableSides > before.nullableSides:
		return "an outer join"
	case s.intersections > before.intersections:
		return "INTERSECT"
	case s.differences > before.differences:
		return "EXCEPT"
	}
	return ""
}

// recursiveState identifies the part of a recursive CTE's query that is being bound.
type recursiveState uint8

const (
	notRecursive recursiveState = iota
	outsideUnion                // the query is not a UNION
	inInitial
	inStep
)

// withClause is a WITH clause that is being bound.
type withClause struct {
	scope     *scope
	recursive bool
	// ctes are the CTEs bound so far, each after those that it reads.
	ctes []*boundCTE
}

// bindingState is the progress of binding a CTE. In WITH RECURSIVE, a CTE may read a later one, which is then bound
// first.
type bindingState uint8

const (
	bindingNotStarted bindingState = iota
	bindingInProgress
	bindingDone
)

func (c *cteScope) find(name string) *boundCTE {
	for ; c != nil; c = c.parent {
		if c.cte.parsed.Name == name {
			return c.cte
		}
	}
	return nil
}

// withCTEs binds a WITH clause, which may be nil, and calls body to bind the statement that it belongs to.
func (b *binder) withCTEs(s *scope, w *parser.With, body func() (*query, error)) (*query, error) {
	if w == nil {
		return body()
	}
	outer := s.ctes
	defer func() { s.ctes = outer }()
	with := &withClause{scope: s, recursive: w.Recursive}
	if err := b.bindWith(with, w.CTEs); err != nil {
		return nil, err
	}
	q, err := body()
	if err != nil {
		return nil, err
	}
	node := &plan.With{Input: q.node}
	for _, t := range with.ctes {
		node.CTEs = append(node.CTEs, t.cte)
		// A CTE that is read once and has no side effects is inlined.
		t.cte.Inline = t.references == 1 && !t.writes && t.parsed.Materialized != parser.MaterializeAlways &&
			!plan.NodeIsVolatile(t.cte.Query)
		t.cte.Unused = t.references == 0 && !t.writes
	}
	q.node = node
	return q, nil
}

// bindWith binds the CTEs of a WITH clause and adds them to the scope. Each is visible to the later ones or, with
// RECURSIVE, to all of them.
func (b *binder) bindWith(with *withClause, tables []*parser.CTE) error {
	for i, t := range tables {
		if slices.ContainsFunc(tables[:i], func(o *parser.CTE) bool { return o.Name == t.Name }) {
			return b.fail(t.Position, pgerror.DuplicateAlias, "WITH query name %q specified more than once", t.Name)
		}
	}
	s := with.scope
	all := make([]*boundCTE, len(tables))
	for i, t := range tables {
		all[i] = &boundCTE{parsed: t, with: with}
		if with.recursive {
			s.ctes = &cteScope{parent: s.ctes, cte: all[i]}
		}
	}
	for i, t := range all {
		before := b.laterCTEs
		if !with.recursive {
			b.laterCTEs = append(slices.Clone(before), tables[i:]...)
		}
		err := b.bindCTE(t)
		b.laterCTEs = before
		if err != nil {
			return err
		}
		if !with.recursive {
			s.ctes = &cteScope{parent: s.ctes, cte: t}
		}
	}
	return nil
}

// bindCTE binds a CTE, unless it has been bound already or this is a reference from within its own query.
func (b *binder) bindCTE(t *boundCTE) error {
	switch t.state {
	case bindingDone:
		return nil
	case bindingInProgress:
		if b.currentCTE == t || b.currentCTE.with != t.with {
			return nil
		}
		return b.fail(t.parsed.Position, pgerror.FeatureNotSupported,
			"mutual recursion between WITH items is not implemented")
	}
	outer := b.currentCTE
	b.currentCTE, t.state = t, bindingInProgress
	err := b.bindCTEQuery(t.with.scope, t)
	b.currentCTE, t.state = outer, bindingDone
	t.with.ctes = append(t.with.ctes, t)
	return err
}

// bindCTEQuery binds the query of one CTE.
func (b *binder) bindCTEQuery(s *scope, bound *boundCTE) error {
	t := bound.parsed
	bound.visibleCTEs, bound.scope = s.ctes, s
	inner := &scope{parent: s.parent, ctes: s.ctes, clause: clauseSelect}
	if err := b.checkTracks(t, bound.with.recursive); err != nil {
		return err
	}
	var q *query
	var err error
	switch x := t.Query.(type) {
	case *parser.Insert, *parser.Update, *parser.Delete, *parser.Merge:
		if !s.top {
			return b.fail(t.Position, pgerror.FeatureNotSupported,
				"WITH clause containing a data-modifying statement must be at the top level")
		}
		bound.writes = true
		q, err = b.modify(inner, x)
	case parser.Query:
		if bound.with.recursive {
			q, err = b.recursiveCTE(inner, x, bound)
		} else {
			q, err = b.query(inner, x, queryOptions{})
		}
	default:
		return b.unsupported(t.Position, "this kind of statement in WITH")
	}
	if err != nil {
		return err
	}
	if err := b.nameColumns(q, t); err != nil {
		return err
	}
	bound.columns = q.columns
	bound.cte = plan.WithQuery{CTE: &plan.CTE{Name: t.Name}, Query: q.node}
	for _, c := range q.columns {
		bound.cte.Columns = append(bound.cte.Columns, c.id)
	}
	bound.recursive = notRecursive
	return nil
}

// modify binds the statement of a data-modifying CTE.
func (b *binder) modify(s *scope, e parser.Node) (*query, error) {
	switch x := e.(type) {
	case *parser.Insert:
		return b.insert(s, x)
	case *parser.Update:
		return b.update(s, x)
	case *parser.Delete:
		return b.delete(s, x)
	case *parser.Merge:
		return b.merge(s, x)
	}
	return nil, pgerror.Unsupported("this kind of statement in WITH")
}

func (b *binder) nameColumns(q *query, t *parser.CTE) error {
	if len(t.Columns) > len(q.columns) {
		return b.fail(t.Position, pgerror.InvalidColumnReference,
			"WITH query %q has %d columns available but %d columns specified", t.Name, len(q.columns), len(t.Columns))
	}
	for i, name := range t.Columns {
		q.columns[i].name, q.columns[i].label = name, ""
	}
	return nil
}

// recursiveCTE binds the query of a CTE in WITH RECURSIVE, which may refer to itself.
func (b *binder) recursiveCTE(s *scope, e parser.Query, bound *boundCTE) (*query, error) {
	union, ok := e.(*parser.SetOperation)
	if !ok || union.Operator != parser.Union {
		bound.recursive = outsideUnion
		return b.query(s, e, queryOptions{})
	}
	bound.recursive = inInitial
	return b.withCTEs(s, union.With, func() (*query, error) { return b.recursiveTerms(s, union, bound) })
}

func (b *binder) recursiveTerms(s *scope, union *parser.SetOperation, bound *boundCTE) (*query, error) {
	t := bound.parsed
	left, err := b.operand(s, union.Left)
	if err != nil {
		return nil, err
	}
	ts := make([]*types.T, len(left.columns))
	for i, c := range left.columns {
		ts[i] = b.TypeOf(c.id)
		if ts[i].OID == types.UnknownOID {
			ts[i] = types.Text.CollatedAs(ts[i]).OrCollation(b.Collation)
		}
		// MySQL converts the values of the recursive term to the types of the non-recursive term, so widen those types,
		// for example from integer to bigint.
		if union.LooseCoercion {
			ts[i] = b.coercions().RecursiveType(b.valueOfColumn(&left.columns[i]))
		}
	}
	if err := b.convertColumns(left, ts); err != nil {
		return nil, err
	}
	if err := b.traceWidening(union, ts); err != nil {
		return nil, err
	}
	if err := b.nameColumns(left, t); err != nil {
		return nil, err
	}
	step := union.Right
	if t.Search != nil || t.Cycle != nil {
		if step, err = b.startTracks(s, bound, union, left); err != nil {
			return nil, err
		}
		for _, c := range left.columns[len(ts):] {
			ts = append(ts, b.TypeOf(c.id))
		}
	}
	bound.beginRecursiveTerm(left.columns, b.nesting)
	right, err := b.operand(s, step)
	if err != nil {
		return nil, err
	}
	if len(bound.tracks) > 0 {
		if err := b.continueTracks(s, bound, right); err != nil {
			return nil, err
		}
		if b.trace != nil {
			// The deparser must print the recursive term as written, without the added columns.
			written := *b.trace.selects[step.(*parser.Select)]
			written.visible -= len(bound.tracks)
			b.trace.selects[union.Right.(*parser.Select)] = &written
		}
	}
	if !bound.referenced {
		q, err := b.combine(union, left, right)
		if err != nil {
			return nil, err
		}
		return b.queryTail(s, &union.Tail, q)
	}
	if len(union.OrderBy) > 0 {
		return nil, b.fail(leftmost(union.OrderBy[0].Expression), pgerror.FeatureNotSupported,
			"ORDER BY in a recursive query is not implemented")
	}
	if union.Offset != nil {
		return nil, b.fail(leftmost(union.Offset), pgerror.FeatureNotSupported,
			"OFFSET in a recursive query is not implemented")
	}
	if union.Limit != nil {
		return nil, b.fail(leftmost(union.Limit), pgerror.FeatureNotSupported,
			"LIMIT in a recursive query is not implemented")
	}
	if len(union.Locks) > 0 {
		return nil, pgerror.New(pgerror.FeatureNotSupported, "FOR UPDATE/SHARE in a recursive query is not implemented")
	}
	return b.recursiveUnion(union, bound, left, right, ts)
}

func (b *binder) recursiveUnion(
	union *parser.SetOperation, bound *boundCTE, left, right *query, ts []*types.T,
) (*query, error) {
	if len(left.columns) != len(right.columns) {
		return nil, b.fail(parser.NoPosition, pgerror.Syntax, "each UNION query must have the same number of columns")
	}
	if union.LooseCoercion {
		if err := b.storeColumns(right, ts); err != nil {
			return nil, err
		}
	}
	for i := range ts {
		l, r := &left.columns[i], &right.columns[i]
		if b.TypeOf(r.id).OID == types.UnknownOID {
			continue
		}
		t, err := types.UnifyTypes("UNION", []*types.T{ts[i], b.TypeOf(r.id)})
		if err != nil {
			return nil, b.positioned(err, r.position)
		}
		if t.DeclaredOID() != ts[i].DeclaredOID() || t.Typmod != ts[i].Typmod {
			return nil, b.fail(l.position, pgerror.DatatypeMismatch,
				"recursive query %q column %d has type %s in non-recursive term but type %s overall", bound.parsed.Name,
				i+1, ts[i].String(), t.String()).
				WithHint("Cast the output of the non-recursive term to the correct type.")
		}
		if overall := b.overridingCollation(ts[i], r); overall != nil && !union.LooseCoercion {
			return nil, b.fail(l.position, pgerror.CollationMismatch,
				"recursive query %q column %d has collation %q in non-recursive term but collation %q overall",
				bound.parsed.Name, i+1, ts[i].Collation, overall).
				WithHint("Use the COLLATE clause to set the collation of the non-recursive term.")
		}
	}
	for i := 0; i < len(ts) && !union.All; i++ {
		b.implyOrdering(ts[i], false)
		if err := b.comparable(ts[i], left.columns[i].position); err != nil {
			return nil, err
		}
	}
	if err := b.convertColumns(right, ts); err != nil {
		return nil, err
	}
	node := &plan.RecursiveUnion{Initial: left.node, Step: right.node, All: union.All, Work: bound.work}
	out := &query{node: node}
	for i, l := range left.columns {
		id := b.NewColumn(l.name, ts[i])
		node.Columns = append(node.Columns, id)
		node.InitialColumns = append(node.InitialColumns, l.id)
		node.StepColumns = append(node.StepColumns, right.columns[i].id)
		out.columns = append(out.columns, queryColumn{name: l.name, label: l.label, id: id, position: l.position})
	}
	return out, nil
}

// overridingCollation returns the collation of a column in the recursive term if that overrides the collation of the
// non-recursive term. Otherwise it returns nil.
func (b *binder) overridingCollation(initial *types.T, step *queryColumn) *types.Collation {
	c := b.TypeOf(step.id).Collation
	explicit := step.value != nil && step.value.Type().ExplicitCollation
	overrides := explicit
	if initial.Collation.IsDefault() {
		overrides = c.IsLinguistic()
	}
	if c != initial.Collation && overrides {
		return c
	}
	return nil
}

// cteReference binds a reference to a CTE in FROM.
func (b *binder) cteReference(
	s *scope, t *boundCTE, e *parser.TableReference, name string,
) (plan.Node, []*relation, error) {
	fresh := func() *query {
		q := &query{}
		for _, c := range t.columns {
			ct := b.TypeOf(c.id)
			q.columns = append(q.columns, queryColumn{name: c.name, label: c.label, id: b.NewColumn(c.name, ct)})
		}
		return q
	}
	ids := func(q *query) []plan.ColumnID {
		var out []plan.ColumnID
		for _, c := range q.columns {
			out = append(out, c.id)
		}
		return out
	}
	var q *query
	switch t.recursive {
	case outsideUnion:
		return nil, nil, b.fail(t.parsed.Position, pgerror.InvalidRecursion,
			"recursive query %q does not have the form non-recursive-term UNION [ALL] recursive-term", t.parsed.Name)
	case inInitial:
		return nil, nil, b.fail(e.Position, pgerror.InvalidRecursion,
			"recursive reference to query %q must not appear within its non-recursive term", t.parsed.Name)
	case inStep:
		if t.referenced && b.nesting.subqueries == t.nesting.subqueries {
			return nil, nil, b.fail(e.Position, pgerror.InvalidRecursion,
				"recursive reference to query %q must not appear more than once", t.parsed.Name)
		}
		if within := b.nesting.since(t.nesting); within != "" {
			return nil, nil, b.fail(e.Position, pgerror.InvalidRecursion,
				"recursive reference to query %q must not appear within %s", t.parsed.Name, within)
		}
		t.referenced = true
		q = fresh()
		q.node = &plan.WorkScan{Work: t.work, Columns: ids(q)}
	default:
		if t.writes && len(t.columns) == 0 {
			return nil, nil, b.fail(e.Position, pgerror.FeatureNotSupported,
				"WITH query %q does not have a RETURNING clause", t.parsed.Name)
		}
		t.references++
		if body, ok := t.parsed.Query.(parser.Query); ok && t.parsed.Materialized == parser.MaterializeNever &&
			t.references > 1 && !isRecursive(t.cte.Query) &&
			!plan.NodeIsVolatile(t.cte.Query) {
			var err error
			if q, err = b.query(
				&scope{parent: t.scope.parent, ctes: t.visibleCTEs, clause: clauseSelect}, body, queryOptions{},
			); err != nil {
				return nil, nil, err
			}
			if err := b.nameColumns(q, t.parsed); err != nil {
				return nil, nil, err
			}
			t.references--
			break
		}
		q = fresh()
		q.node = &plan.CTEScan{CTE: t.cte.CTE, Columns: ids(q)}
	}
	r := b.queryRelation(s, name, q)
	if t.recursive == inStep {
		for i := len(r.columns) - len(t.tracks); i < len(r.columns); i++ {
			r.columns[i].hidden = true
		}
	}
	r.isCTE = true
	r.query, r.recursive = false, t.recursive == inStep
	return q.node, []*relation{r}, b.aliasColumns(r, e.Alias)
}

// isRecursive reports whether a tree is a recursive query or a part of one.
func isRecursive(n plan.Node) bool {
	switch n.(type) {
	case *plan.RecursiveUnion, *plan.WorkScan:
		return true
	}
	for _, in := range n.Inputs() {
		if isRecursive(in) {
			return true
		}
	}
	return false
}
