package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// query binds a SELECT, a set operation or VALUES. s must be a new scope.
func (b *binder) query(s *scope, e parser.Node, o queryOptions) (*query, error) {
	b.Charge(plan.NodeBytes)
	switch x := e.(type) {
	case *parser.Select:
		return b.withCTEs(s, x.With, func() (*query, error) { return b.selectQuery(s, x, o) })
	case *parser.SetOperation:
		return b.withCTEs(s, x.With, func() (*query, error) { return b.setOperation(s, x, o) })
	case *parser.Values:
		return b.withCTEs(s, x.With, func() (*query, error) { return b.valuesQuery(s, x, o) })
	case *parser.Stored:
		return b.storedQuery(catalog.StoredSQL(x.SQL), b.role, b.author, o) // The statement runs for its owner.
	case *parser.PropertyGraph:
		q, _, err := b.graphDefinition(x)
		return q, err
	}
	return nil, pgerror.Unsupported("this kind of query")
}

// selectBinder holds the state of binding one SELECT.
type selectBinder struct {
	b       *binder
	s       *scope
	e       *parser.Select
	options queryOptions
	node    plan.Node
	// targets is the select list, followed by the expressions that only ORDER BY, GROUP BY or DISTINCT ON needs.
	targets []target
	visible int // number of targets in the select list
	where   plan.Scalar
	having  plan.Scalar
	groups  []plan.Scalar
	// groupTargets has, for each of groups, its index in targets.
	groupTargets []int
	sets         [][]int // grouping sets as indexes into groups, or nil
	grouped      bool
	order        []orderKey
	on           []int // DISTINCT ON, as indexes into targets
	// These hold the expressions from which constant folding has dropped operands, such as coalesce(0, x), for
	// checkDiscarded. discardedAbove has those in the clauses that are evaluated after grouping (the select list,
	// HAVING, ORDER BY and DISTINCT ON), and discardedInKeys has those in GROUP BY.
	discardedAbove, discardedInKeys []plan.Scalar
}

// target is an item of a select list.
type target struct {
	queryColumn
	expression parser.Expression
	// discarded lists the subexpressions of this item from which constant folding has dropped operands.
	discarded []plan.Scalar
}

// orderKey is an ORDER BY key. target is an index into selectBinder.targets.
type orderKey struct {
	target                 int
	descending, nullsFirst bool
}

func (b *binder) selectQuery(s *scope, e *parser.Select, o queryOptions) (*query, error) {
	q := &selectBinder{b: b, s: s, e: e, options: o}
	for _, step := range []struct {
		bind      func() error
		discarded *[]plan.Scalar
	}{
		{q.bindFrom, nil}, {q.bindTargets, &q.discardedAbove}, {q.bindWhere, nil}, {q.bindHaving, &q.discardedAbove},
		{q.bindOrder, &q.discardedAbove}, {q.bindGroups, &q.discardedInKeys}, {q.bindDistinct, &q.discardedAbove},
	} {
		before, keepsForm := len(b.foldedAwayOperands), b.keepsForm
		b.keepsForm = keepsForm || (step.discarded != nil && slices.ContainsFunc(e.GroupBy, isGroupingSet))
		err := step.bind()
		b.keepsForm = keepsForm
		if err != nil {
			return nil, err
		}
		if step.discarded != nil {
			*step.discarded = append(*step.discarded, b.foldedAwayOperands[before:]...)
		}
	}
	if err := q.checkWindows(); err != nil {
		return nil, err
	}
	if b.trace != nil {
		if err := b.trace.record(q); err != nil {
			return nil, err
		}
	}
	if err := q.group(); err != nil {
		return nil, err
	}
	isRecursive := slices.ContainsFunc(q.s.mentioned, func(r *relation) bool { return r.recursive })
	if isRecursive && len(q.s.aggregates) > 0 {
		return nil, b.fail(q.s.aggregates[0].call.Position, pgerror.InvalidRecursion,
			"aggregate functions are not allowed in a recursive query's recursive term")
	}
	q.windows()
	return q.finish()
}

func (q *selectBinder) bindFrom() error {
	q.s.locks = slices.Concat(q.e.Locks, q.options.locks)
	node, err := q.b.from(q.s, q.e.From)
	if err == nil && q.e.ReturningOf != nil {
		err = q.addRowVersions()
	}
	if err != nil {
		return err
	}
	if node == nil {
		node = plan.EmptyRow()
	}
	q.node = node
	q.s.named = q.e.Windows
	return nil
}

func (q *selectBinder) bindTargets() error {
	q.s.clause = clauseSelect
	for i := range q.e.Targets {
		t := &q.e.Targets[i]
		before := len(q.b.foldedAwayOperands)
		columns, err := q.b.targetColumns(q.s, t)
		if err != nil {
			return err
		}
		discarded := slices.Clone(q.b.foldedAwayOperands[before:])
		for _, c := range columns {
			q.targets = append(q.targets, target{queryColumn: c, expression: t.Expression, discarded: discarded})
		}
		if err := q.checkTargets(); err != nil {
			return err
		}
	}
	q.visible = len(q.targets)
	for i := 0; q.rules().LiteralTargets && !q.options.keepUnknown && i < q.visible; i++ {
		var err error
		if q.targets[i].value, err = q.b.coercions().Literal(q.targets[i].value); err != nil {
			return err
		}
	}
	return nil
}

// targetColumns binds an item of a select list or RETURNING. A star expands to several columns.
func (b *binder) targetColumns(s *scope, t *parser.Target) ([]queryColumn, error) {
	if r, ok := t.Expression.(*parser.ColumnReference); ok && r.Star {
		columns, isVariable, err := b.starOfVariable(s, r)
		if !isVariable {
			columns, err = b.starOfRelationOrParameter(s, r)
		}
		b.Charge(int64(len(columns)) * plan.ScalarBytes)
		return columns, err
	}
	if i, ok := t.Expression.(*parser.Indirection); ok && len(i.Steps) > 0 && i.Steps[len(i.Steps)-1].Star {
		return b.starOfRow(s, i)
	}
	v, err := b.scalar(s, t.Expression)
	if err != nil {
		return nil, err
	}
	name := t.Alias
	if name == "" {
		name = expressionName(t.Expression)
		if q, ok := v.(*plan.Subquery); ok && q.Kind == plan.One && name == "?column?" && q.Name != "" {
			name = q.Name
		}
	}
	return []queryColumn{{name: name, label: t.Label, value: v, position: leftmost(t.Expression)}}, nil
}

// starOfRow expands (row).*.
func (b *binder) starOfRow(s *scope, e *parser.Indirection) ([]queryColumn, error) {
	inner := e.Argument
	if len(e.Steps) > 1 {
		inner = &parser.Indirection{Position: e.Position, Argument: e.Argument, Steps: e.Steps[:len(e.Steps)-1]}
	}
	v, err := b.rowOperand(s, inner)
	if err != nil {
		return nil, err
	}
	t := v.Type()
	if t.Family != types.TupleFamily || len(t.Fields) == 0 {
		return nil, b.fail(e.Position, pgerror.WrongObjectType, "type %s is not composite", t.String())
	}
	b.Charge(int64(len(t.Fields)) * plan.ScalarBytes)
	columns := make([]queryColumn, len(t.Fields))
	for i, f := range t.Fields {
		x, err := b.field(v, f.Name, e.Position)
		if err != nil {
			return nil, err
		}
		columns[i] = queryColumn{name: f.Name, value: x, position: e.Position}
	}
	return columns, nil
}

func (q *selectBinder) bindWhere() error {
	if q.e.Where == nil {
		return nil
	}
	return q.s.within(clauseWhere, func() (err error) {
		q.where, err = q.b.boolean(q.s, q.e.Where, "WHERE")
		return err
	})
}

func (q *selectBinder) bindHaving() error {
	// From here on, HAVING, ORDER BY and GROUP BY can all refer to the aliases of the select list.
	if q.rules().AliasesInClauses {
		q.s.targets = q.targets[:q.visible:q.visible]
	}
	if q.e.Having == nil {
		return nil
	}
	q.s.preferred = func(name string) bool {
		return !slices.ContainsFunc(q.e.GroupBy, func(e parser.Expression) bool {
			_, ok := e.(*parser.ColumnReference)
			return ok && expressionName(e) == name
		})
	}
	defer func() { q.s.preferred = nil }()
	return q.s.within(clauseHaving, func() (err error) {
		q.having, err = q.b.boolean(q.s, q.e.Having, "HAVING")
		isWindow := func(id plan.ColumnID) bool { return q.b.label(id).window && q.b.label(id).scope == q.s }
		// In MySQL's dialect, HAVING can name a select-list alias that stands for a window function. Reject that like a
		// direct call.
		if err == nil && q.rules().AliasesInClauses && slices.ContainsFunc(plan.ColumnsOf(q.having).IDs(), isWindow) {
			err = q.b.fail(leftmost(q.e.Having), pgerror.WindowingError, "window functions are not allowed in HAVING")
		}
		return err
	})
}

// targetOf returns the index of the target for an item of ORDER BY, GROUP BY or DISTINCT ON, adding one if necessary.
// The item is the name of an output column, its number, or an expression.
func (q *selectBinder) targetOf(e parser.Expression, p clause, preferInput bool) (int, error) {
	b := q.b
	if r, ok := e.(*parser.ColumnReference); ok && len(r.Names) == 1 && !r.Star {
		i, err := q.targetNamed(r, p, preferInput)
		if err != nil || i >= 0 {
			return i, err
		}
	}
	if k, ok := e.(*parser.Constant); ok {
		if k.Kind != parser.IntegerConstant {
			return 0, b.fail(k.Position, pgerror.Syntax, "non-integer constant in %s", p.name)
		}
		if k.Int < 1 || int(k.Int) > q.visible {
			return 0, b.fail(k.Position, pgerror.InvalidColumnReference, "%s position %d is not in select list",
				p.name, k.Int)
		}
		return int(k.Int) - 1, nil
	}
	before := q.s.clause
	q.s.clause = p
	v, err := b.scalar(q.s, e)
	q.s.clause = before
	if err != nil {
		return 0, err
	}
	return q.targetWith(v, e), q.checkTargets()
}

func (q *selectBinder) checkTargets() error {
	if len(q.targets) > maxTargets {
		return pgerror.Newf(pgerror.TooManyColumns, "target lists can have at most %d entries", maxTargets)
	}
	return nil
}

// targetWith returns the index of the target that has the value v, adding one if necessary.
func (q *selectBinder) targetWith(v plan.Scalar, e parser.Expression) int {
	for i := range q.targets {
		if plan.EqualScalars(q.targets[i].value, v) {
			return i
		}
	}
	// v uses the first of several equal volatile calls, whereas each target has its own.
	for i := 0; i < len(q.targets) && len(q.s.repeated) > 0; i++ {
		if plan.EqualScalars(plan.Substitute(q.targets[i].value, q.s.repeated), v) {
			return i
		}
	}
	q.targets = append(q.targets, target{
		queryColumn: queryColumn{name: expressionName(e), value: v, position: leftmost(e)}, expression: e,
	})
	return len(q.targets) - 1
}

// targetNamed returns the index of the output column with a name, or -1. If preferInput is set, as in GROUP BY, an
// input column with that name takes precedence.
func (q *selectBinder) targetNamed(r *parser.ColumnReference, p clause, preferInput bool) (int, error) {
	name := r.Names[0]
	if preferInput {
		for _, x := range q.s.relations {
			if _, n := x.column(q.b, name); n > 0 && x.columnsVisible {
				return -1, nil
			}
		}
	}
	found := -1
	for i := range q.visible {
		if q.targets[i].name != name {
			continue
		}
		if found >= 0 && !plan.EqualScalars(q.targets[i].value, q.targets[found].value) {
			return 0, q.b.fail(r.Position, pgerror.AmbiguousColumn, "%s %q is ambiguous", p.name, name)
		}
		if found < 0 {
			found = i
		}
	}
	return found, nil
}

// textTarget gives an untyped target the type text, for sorting and grouping.
func (q *selectBinder) textTarget(i int) error {
	t := &q.targets[i]
	v, err := q.b.textIfUnknown(t.value, t.position)
	t.value = v
	return err
}

func (q *selectBinder) bindOrder() error {
	for _, o := range q.e.OrderBy {
		i, err := q.targetOf(o.Expression, clauseOrderBy, false)
		if err != nil {
			return err
		}
		if q.rules().OwnSortKeys {
			v, err := q.b.coercions().MemberNumber(q.targets[i].value)
			if err != nil {
				return err
			}
			if v != q.targets[i].value {
				i = q.targetWith(v, o.Expression)
			}
		}
		if err := q.textTarget(i); err != nil {
			return err
		}
		v, err := q.b.sortedBy(q.targets[i].value, o)
		if err != nil {
			return err
		} else if v != q.targets[i].value {
			i = q.targetWith(v, o.Expression)
		}
		q.order = append(q.order, orderKey{target: i, descending: o.Descending, nullsFirst: o.NullsFirst})
	}
	return nil
}

// hasOrder reports whether values of a type can be sorted.
func hasOrder(t *types.T) bool {
	if t.Family == types.TupleFamily || t.Family == types.ArrayFamily || t.OID.IsOfExtension() {
		return t.HasOrder()
	}
	_, err := types.ResolveOperator("<", t, t)
	return err == nil && !t.IsGeometric()
}

// sortedBy returns the value by which an item of ORDER BY sorts. That is v, the value of its expression, unless USING
// names one of the operators that compare strings byte by byte.
func (b *binder) sortedBy(v plan.Scalar, o parser.OrderItem) (plan.Scalar, error) {
	if (o.Using != "~<~" && o.Using != "~>~") || v.Type().Category != 'S' {
		return v, b.sortable(v.Type(), o)
	}
	if plan.IsText(v.Type()) && !v.Type().Collation.IsLinguistic() && !b.asWritten {
		return v, nil // An index can have this order.
	}
	cast, _ := types.FindCast(v.Type(), v.Type().WithCollation(types.CCollation, true), types.ImplicitCast)
	return &plan.Cast{Input: v, Cast: cast, Collate: true}, nil
}

// sortable returns an error if a type cannot be sorted, or if the USING operator is not an ordering operator.
func (b *binder) sortable(t *types.T, o parser.OrderItem) error {
	if o.Using != "" && o.Using != "<" && o.Using != ">" {
		return b.fail(o.UsingPosition, pgerror.WrongObjectType,
			"operator %s is not a valid ordering operator", o.Using).
			WithHint("Ordering operators must be \"<\" or \">\" members of btree operator families.")
	}
	at := leftmost(o.Expression)
	if err := t.Collation.Conflict(); err != nil {
		return b.positioned(err, at)
	}
	if !hasOrder(t) {
		return b.fail(at, pgerror.UndefinedFunction, "could not identify an ordering operator for type %s", t.String()).
			WithHint("Use an explicit ordering operator or modify the query.")
	}
	b.implyOrdering(t, o.Descending)
	return nil
}

func (q *selectBinder) bindDistinct() error {
	if q.e.Distinct {
		for _, k := range q.order {
			if k.target >= q.visible &&
				!(q.rules().LooseGrouping && (q.e.AnyValues || q.usesOnlySelectList(q.targets[k.target].value))) {
				return q.b.fail(q.targets[k.target].position, pgerror.InvalidColumnReference,
					"for SELECT DISTINCT, ORDER BY expressions must appear in select list")
			}
		}
		for i := range q.visible {
			if err := q.textTarget(i); err != nil {
				return err
			}
			q.implyGrouping(i)
			if err := q.b.comparable(q.targets[i].value.Type(), q.targets[i].position); err != nil {
				return err
			}
		}
	}
	for _, e := range q.e.DistinctOn {
		i, err := q.targetOf(e, clauseDistinct, false)
		if err != nil {
			return err
		}
		if err := q.textTarget(i); err != nil {
			return err
		}
		if !slices.Contains(q.on, i) {
			q.on = append(q.on, i)
			q.implyGrouping(i)
		}
	}
	// The DISTINCT ON expressions must be the leading ORDER BY keys, in any order.
	seen := 0
	for _, k := range q.order {
		if slices.Contains(q.on, k.target) {
			seen++
			continue
		}
		if len(q.on) > 0 && seen < len(q.on) {
			return q.b.fail(leftmost(q.e.DistinctOn[0]), pgerror.InvalidColumnReference,
				"SELECT DISTINCT ON expressions must match initial ORDER BY expressions")
		}
		break
	}
	return nil
}

// comparable returns an error if a type has no equality operator.
func (b *binder) comparable(t *types.T, at parser.Position) error {
	if err := t.Collation.Conflict(); err != nil {
		return b.positioned(err, at)
	}
	if t.Family == types.TupleFamily || t.Family == types.ArrayFamily {
		return b.positioned(t.RequireEquality(), at)
	}
	if _, err := types.ResolveOperator("=", t, t); err != nil || t.IsGeometric() {
		return b.fail(at, pgerror.UndefinedFunction, "could not identify an equality operator for type %s", t.String())
	}
	return nil
}

// projectSets adds a ProjectSet for each nesting level of the set-returning functions in a select list.
func projectSets(input plan.Node, sets []*setCall) plan.Node {
	for level := 0; len(sets) > 0; level++ {
		node := &plan.ProjectSet{Input: input}
		var above []*setCall
		for _, c := range sets {
			if c.level == level {
				node.Sets = append(node.Sets, c.item)
			} else {
				above = append(above, c)
			}
		}
		sets = above
		if len(node.Sets) > 0 {
			input = node
		}
	}
	return input
}

// finish adds the projection of the targets, DISTINCT, ORDER BY, row locking and LIMIT.
func (q *selectBinder) finish() (*query, error) {
	b := q.b
	for i := range q.visible {
		if q.options.keepUnknown {
			break
		}
		if err := q.textTarget(i); err != nil {
			return nil, err
		}
	}
	ids := make([]plan.ColumnID, len(q.targets))
	late, setsAreLate := q.postponedTargets()
	if !setsAreLate {
		q.node = projectSets(q.node, q.s.sets)
	}
	q.project(ids, func(i int) bool { return !late[i] })
	keys := make([]plan.OrderKey, len(q.order))
	for i, k := range q.order {
		keys[i] = plan.OrderKey{ID: ids[k.target], Descending: k.descending, NullsFirst: k.nullsFirst}
	}
	if q.e.Distinct {
		q.node = &plan.DistinctRows{Input: q.node, On: plan.UniqueIDs(ids[:q.visible])}
	}
	if len(q.on) > 0 {
		on := make([]plan.ColumnID, len(q.on))
		for i, t := range q.on {
			on[i] = ids[t]
		}
		on = plan.UniqueIDs(on)
		// Sort by the ORDER BY keys and then by the other DISTINCT ON columns, so that equal rows are adjacent.
		sorted := slices.Clone(keys)
		for _, id := range on {
			if !slices.ContainsFunc(sorted, func(k plan.OrderKey) bool { return k.ID == id }) {
				sorted = append(sorted, plan.OrderKey{ID: id})
			}
		}
		q.node = &plan.DistinctRows{
			Input: &plan.Sort{Input: q.node, Keys: plan.UniqueKeys(sorted)}, On: on, Ordered: true,
		}
	} else if len(keys) > 0 {
		q.node = &plan.Sort{Input: q.node, Keys: plan.UniqueKeys(keys)}
	}
	if setsAreLate {
		q.node = projectSets(q.node, q.s.sets)
	}
	if slices.Contains(late, true) {
		q.project(ids, func(i int) bool { return late[i] })
		if p, ok := q.node.(*plan.Project); ok {
			p.AfterSort = true
		}
		if b.targetPositions == nil {
			b.targetPositions = map[plan.ColumnID]int{}
		}
		for i, id := range ids {
			// If the column already has a position, a subquery or an earlier select-list item computes it, so keep that
			// position.
			if b.targetPositions[id] == 0 {
				b.targetPositions[id] = i + 1
			}
		}
	}
	locked, err := q.lock()
	if err != nil {
		return nil, err
	}
	node, err := b.limit(q.s, &q.e.Tail, q.node, keys)
	if err != nil {
		return nil, err
	}
	out := &query{node: node, locked: locked, sources: q.sources()}
	for i := range q.visible {
		c := q.targets[i].queryColumn
		c.id = ids[i]
		out.columns = append(out.columns, c)
	}
	if b.trace != nil {
		b.trace.selects[q.e].out = out
	}
	return out, nil
}

// postponedTargets reports for each select-list item whether it is computed after the sort for ORDER BY instead of
// before it. As in PostgreSQL, that applies to volatile items, and to subqueries if there is a LIMIT. For example,
// SELECT nextval('s') FROM t ORDER BY a LIMIT 10 calls nextval ten times, in the order of the result.
//
// It also applies to the set-returning functions, unless a key uses one, and setsAreLate is then true. DISTINCT ON thus
// keeps all the rows that a function returns for the first row of a group.
func (q *selectBinder) postponedTargets() (late []bool, setsAreLate bool) {
	late = make([]bool, len(q.targets))
	if len(q.order) == 0 || q.e.Distinct || q.rules().EagerTargets || q.b.trace != nil {
		return late, false
	}
	isKey := func(i int) bool {
		return slices.Contains(q.on, i) || slices.ContainsFunc(q.order, func(k orderKey) bool { return k.target == i })
	}
	yieldsSet := func(i int) bool { return slices.ContainsFunc(plan.ColumnIDsOf(q.targets[i].value), q.s.yieldsSet) }
	setsAreLate = len(q.s.sets) > 0
	for i := 0; setsAreLate && i < len(q.targets); i++ {
		setsAreLate = !isKey(i) || !yieldsSet(i)
	}
	for i, t := range q.targets {
		if isKey(i) {
			continue
		}
		savedByLimit := q.e.Limit != nil && plan.HasSubquery(t.value)
		late[i] = plan.IsVolatile(t.value) || savedByLimit || (setsAreLate && yieldsSet(i))
	}
	return late, setsAreLate
}

// project adds a projection that computes each q.targets[i] for which the callback wanted(i) returns true, and stores
// its column in ids[i].
func (q *selectBinder) project(ids []plan.ColumnID, wanted func(target int) bool) {
	p := q.b.NewProjector(q.node)
	for i, t := range q.targets {
		if wanted(i) {
			v, isColumn := t.value.(*plan.Variable)
			if isColumn && i < q.visible && v.T.Collation.Letters() != q.b.TypeOf(v.ID).Collation.Letters() {
				t.value = relabel(q.b.Variable(v.ID), v.T) // The result must keep the rules for case of a COLLATE.
			}
			ids[i] = p.Named(t.value, t.name)
		}
		if plan.IsVolatile(t.value) {
			p.AfterVolatile = len(p.Items)
		}
	}
	if len(p.Items) > 0 {
		q.node = p.Finish()
	}
}

// limit adds LIMIT and OFFSET.
func (b *binder) limit(s *scope, t *parser.Tail, node plan.Node, keys []plan.OrderKey) (plan.Node, error) {
	if t.Limit == nil && t.Offset == nil && !t.WithTies {
		return node, nil
	}
	bound := func(e parser.Expression, p clause) (plan.Scalar, error) {
		if e == nil {
			return nil, nil
		}
		before := s.clause
		s.clause = p
		v, err := b.scalar(s, e)
		s.clause = before
		if err != nil {
			return nil, err
		}
		r, ok, err := b.coerce(v, types.Int8, types.AssignmentCast, leftmost(e))
		if err != nil {
			return nil, err
		}
		if !ok {
			return nil, b.fail(leftmost(e), pgerror.DatatypeMismatch, "argument of %s must be type bigint, not type %s",
				p.name, v.Type().String())
		}
		if b.levelOf(s, plan.ColumnsOf(r)) == s {
			return nil, b.fail(leftmost(e), pgerror.InvalidColumnReference,
				"argument of %s must not contain variables", p.name)
		}
		if k, ok := r.(*plan.Constant); ok && k.Value.Null {
			return nil, nil
		}
		return r, nil
	}
	offset, err := bound(t.Offset, clauseOffset)
	if err != nil {
		return nil, err
	}
	count, err := bound(t.Limit, clauseLimit)
	if err != nil {
		return nil, err
	}
	if count == nil && t.WithTies {
		return nil, pgerror.New(pgerror.InvalidRowCountInLimit,
			"row count cannot be null in FETCH FIRST ... WITH TIES clause")
	}
	if count == nil && offset == nil {
		return node, nil
	}
	if t.WithTies && len(t.OrderBy) == 0 {
		return nil, pgerror.New(pgerror.Syntax, "WITH TIES cannot be specified without ORDER BY clause")
	}
	l := &plan.Limit{Input: node, Count: count, Offset: offset, WithTies: t.WithTies}
	if t.WithTies {
		l.Keys = keys
	}
	return l, nil
}

func orderKeys(p *plan.Projector, keys []sortKey) []plan.OrderKey {
	var out []plan.OrderKey
	for _, k := range keys {
		out = append(out, plan.OrderKey{ID: p.Column(k.value), Descending: k.descending, NullsFirst: k.nullsFirst})
	}
	return plan.UniqueKeys(out)
}
