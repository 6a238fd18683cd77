package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// commonScope is the tables of WITH clauses that are in view.
type commonScope struct {
	parent *commonScope
	table  *boundTable
}

// boundTable is a table of WITH.
type boundTable struct {
	parsed *parser.CommonTable
	// with is the clause that it belongs to; state says how far it is bound.
	with    *withClause
	state   bindingState
	columns []queryColumn
	table   *plan.CTE
	// scope is where its query was bound, to bind it again.
	scope *commonScope
	space *space
	// writes: its query changes rows; it is run once and completely.
	writes     bool
	references int
	// In a recursive table's own query: what a reference to itself means.
	work       *plan.WorkTable
	recursive  recursiveState
	referenced bool
	// tracks are the columns of SEARCH and CYCLE, the last ones of columns: the
	// table's own query does not see them.
	tracks []track
	// around is what stood around the recursive term when its binding began.
	around surroundings
}

// surroundings are what a recursive reference must not stand in.
type surroundings struct{ subqueries, nullableSides, intersections, differences int }

// since names one of them that was entered since before, if any.
func (s surroundings) since(before surroundings) string {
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

// recursiveState says where in a recursive table's query the binder is.
type recursiveState uint8

const (
	notRecursive recursiveState = iota
	outsideUnion                // of a query that is no UNION
	inInitial
	inStep
)

// withClause is a WITH clause that is being bound.
type withClause struct {
	space     *space
	recursive bool
	// tables are those bound so far: what a table reads comes before it.
	tables []*boundTable
}

// bindingState says how far a table of WITH is bound. Those of WITH RECURSIVE may
// read tables that are written behind them, which are then bound first.
type bindingState uint8

const (
	bindingAhead bindingState = iota
	bindingUnderWay
	bindingDone
)

func (c *commonScope) find(name string) *boundTable {
	for ; c != nil; c = c.parent {
		if c.table.parsed.Name == name {
			return c.table
		}
	}
	return nil
}

// withTables binds a WITH clause around a query or a statement.
func (b *binder) withTables(s *space, w *parser.With, body func() (*query, error)) (*query, error) {
	if w == nil {
		return body()
	}
	outer := s.common
	defer func() { s.common = outer }()
	clause := &withClause{space: s, recursive: w.Recursive}
	if err := b.bindWith(clause, w.Tables); err != nil {
		return nil, err
	}
	q, err := body()
	if err != nil {
		return nil, err
	}
	node := &plan.With{Input: q.node}
	for _, t := range clause.tables {
		node.CTEs = append(node.CTEs, t.table)
		// What is read once and has no effects is computed where it is read.
		t.table.Inline = t.references == 1 && !t.writes && t.parsed.Materialized != parser.MaterializeAlways &&
			!plan.NodeIsVolatile(t.table.Query)
		t.table.Unused = t.references == 0 && !t.writes
	}
	q.node = node
	return q, nil
}

// bindWith binds the tables of a WITH clause and brings them into view: each
// for those behind it, with RECURSIVE for all.
func (b *binder) bindWith(clause *withClause, tables []*parser.CommonTable) error {
	for i, t := range tables {
		if slices.ContainsFunc(tables[:i], func(o *parser.CommonTable) bool { return o.Name == t.Name }) {
			return b.fail(t.Position, pgerror.DuplicateAlias, "WITH query name %q specified more than once", t.Name)
		}
	}
	s := clause.space
	all := make([]*boundTable, len(tables))
	for i, t := range tables {
		all[i] = &boundTable{parsed: t, with: clause}
		if clause.recursive {
			s.common = &commonScope{parent: s.common, table: all[i]}
		}
	}
	for i, t := range all {
		before := b.later
		if !clause.recursive {
			b.later = append(slices.Clone(before), tables[i:]...)
		}
		err := b.bindCommon(t)
		b.later = before
		if err != nil {
			return err
		}
		if !clause.recursive {
			s.common = &commonScope{parent: s.common, table: t}
		}
	}
	return nil
}

// bindCommon binds a table of WITH unless it is bound or reads itself.
func (b *binder) bindCommon(t *boundTable) error {
	switch t.state {
	case bindingDone:
		return nil
	case bindingUnderWay:
		if b.common == t || b.common.with != t.with {
			return nil
		}
		return b.fail(t.parsed.Position, pgerror.FeatureNotSupported,
			"mutual recursion between WITH items is not implemented")
	}
	outer := b.common
	b.common, t.state = t, bindingUnderWay
	err := b.commonTable(t.with.space, t)
	b.common, t.state = outer, bindingDone
	t.with.tables = append(t.with.tables, t)
	return err
}

// commonTable binds one table of WITH.
func (b *binder) commonTable(s *space, bound *boundTable) error {
	t := bound.parsed
	bound.scope, bound.space = s.common, s
	inner := &space{parent: s.parent, common: s.common, place: placeSelect}
	if err := b.checkTracks(t, bound.with.recursive); err != nil {
		return err
	}
	var q *query
	var err error
	switch x := t.Query.(type) {
	case *parser.Insert, *parser.Update, *parser.Delete:
		if !s.top {
			return b.fail(t.Position, pgerror.FeatureNotSupported,
				"WITH clause containing a data-modifying statement must be at the top level")
		}
		bound.writes = true
		q, err = b.modify(inner, x)
	case parser.Query:
		if bound.with.recursive {
			q, err = b.recursiveTable(inner, x, bound)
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
	bound.table = &plan.CTE{Name: t.Name, Query: q.node}
	for _, c := range q.columns {
		bound.table.Columns = append(bound.table.Columns, c.id)
	}
	bound.recursive = notRecursive
	return nil
}

// modify binds a statement that changes rows.
func (b *binder) modify(s *space, e parser.Node) (*query, error) {
	switch x := e.(type) {
	case *parser.Insert:
		return b.insert(s, x)
	case *parser.Update:
		return b.update(s, x)
	case *parser.Delete:
		return b.delete(s, x)
	}
	return nil, pgerror.Unsupported("this kind of statement in WITH")
}

func (b *binder) nameColumns(q *query, t *parser.CommonTable) error {
	if len(t.Columns) > len(q.columns) {
		return b.fail(t.Position, pgerror.InvalidColumnReference,
			"WITH query %q has %d columns available but %d columns specified", t.Name, len(q.columns), len(t.Columns))
	}
	for i, name := range t.Columns {
		q.columns[i].name = name
	}
	return nil
}

// recursiveTable binds a table of WITH RECURSIVE, which may read itself.
func (b *binder) recursiveTable(s *space, e parser.Query, bound *boundTable) (*query, error) {
	union, ok := e.(*parser.SetOperation)
	if !ok || union.Operator != parser.Union {
		bound.recursive = outsideUnion
		return b.query(s, e, queryOptions{})
	}
	bound.recursive = inInitial
	return b.withTables(s, union.With, func() (*query, error) { return b.recursiveTerms(s, union, bound) })
}

func (b *binder) recursiveTerms(s *space, union *parser.SetOperation, bound *boundTable) (*query, error) {
	t := bound.parsed
	left, err := b.operand(s, union.Left)
	if err != nil {
		return nil, err
	}
	ts := make([]*types.T, len(left.columns))
	for i, c := range left.columns {
		ts[i] = b.TypeOf(c.id)
		if ts[i].OID == types.UnknownOID {
			ts[i] = types.Text
		}
		if union.Lenient { // the step's values are converted to these
			ts[i] = widened(b.valueOfColumn(&left.columns[i]))
		}
	}
	if err := b.convertColumns(left, ts); err != nil {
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
	bound.recursive, bound.columns, bound.work, bound.around = inStep, left.columns, &plan.WorkTable{
		Name: t.Name,
	}, b.around
	right, err := b.operand(s, step)
	if err != nil {
		return nil, err
	}
	if len(bound.tracks) > 0 {
		if err := b.continueTracks(s, bound, right); err != nil {
			return nil, err
		}
		if b.trace != nil {
			// What is printed is the query as it was written.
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
	union *parser.SetOperation, bound *boundTable, left, right *query, ts []*types.T,
) (*query, error) {
	if len(left.columns) != len(right.columns) {
		return nil, b.fail(parser.NoPosition, pgerror.Syntax, "each UNION query must have the same number of columns")
	}
	if union.Lenient {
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
		if t.OID != ts[i].OID || t.Typmod != ts[i].Typmod {
			return nil, b.fail(l.position, pgerror.DatatypeMismatch,
				"recursive query %q column %d has type %s in non-recursive term but type %s overall", bound.parsed.Name,
				i+1, ts[i].String(), t.String()).
				WithHint("Cast the output of the non-recursive term to the correct type.")
		}
		if overall := b.overridingCollation(ts[i], r); overall != nil && !union.Lenient {
			return nil, b.fail(l.position, pgerror.CollationMismatch,
				"recursive query %q column %d has collation %q in non-recursive term but collation %q overall",
				bound.parsed.Name, i+1, ts[i].Collation, overall).
				WithHint("Use the COLLATE clause to set the collation of the non-recursive term.")
		}
	}
	for i := 0; i < len(ts) && !union.All; i++ {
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

// overridingCollation returns the collation that a column of a recursive term has in place of that of the
// non-recursive term's type, or nil if they agree.
func (b *binder) overridingCollation(initial *types.T, step *queryColumn) *types.Collation {
	c := b.TypeOf(step.id).Collation
	explicit := step.value != nil && step.value.Type().ExplicitCollation
	if c != initial.Collation &&
		(initial.Collation == nil && c.IsLinguistic() || initial.Collation != nil && explicit) {
		return c
	}
	return nil
}

// commonReference reads a table of WITH.
func (b *binder) commonReference(
	s *space, t *boundTable, e *parser.TableReference, name string,
) (plan.Node, []*relation, error) {
	fresh := func() *query {
		q := &query{}
		for _, c := range t.columns {
			ct := b.TypeOf(c.id)
			q.columns = append(q.columns, queryColumn{name: c.name, id: b.NewColumn(c.name, ct)})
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
		if t.referenced && b.around.subqueries == t.around.subqueries {
			return nil, nil, b.fail(e.Position, pgerror.InvalidRecursion,
				"recursive reference to query %q must not appear more than once", t.parsed.Name)
		}
		if within := b.around.since(t.around); within != "" {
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
			t.references > 1 && !isRecursive(t.table.Query) &&
			!plan.NodeIsVolatile(t.table.Query) {
			var err error
			if q, err = b.query(
				&space{parent: t.space.parent, common: t.scope, place: placeSelect}, body, queryOptions{},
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
		q.node = &plan.CTEScan{CTE: t.table, Columns: ids(q)}
	}
	r := b.queryRelation(s, name, q)
	if t.recursive == inStep {
		for i := len(r.columns) - len(t.tracks); i < len(r.columns); i++ {
			r.columns[i].hidden = true
		}
	}
	r.common = true
	r.query, r.recursive = false, t.recursive == inStep
	return q.node, []*relation{r}, b.aliasColumns(r, e.Alias)
}

func isRecursive(n plan.Node) bool {
	if _, ok := n.(*plan.RecursiveUnion); ok {
		return true
	}
	for _, in := range n.Inputs() {
		if isRecursive(in) {
			return true
		}
	}
	return false
}
