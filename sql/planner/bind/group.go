package bind

import (
	"cmp"
	"slices"
	"sync"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// maxGroupingSets limits the number of grouping sets after expanding CUBE and ROLLUP, as in PostgreSQL.
const maxGroupingSets = 4096

func errTooManyGroupingSets() error {
	return pgerror.Newf(pgerror.StatementTooComplex, "too many grouping sets present (maximum %d)", maxGroupingSets)
}

// bindGroups binds GROUP BY.
func (q *selectBinder) bindGroups() error {
	var lists [][][]int // the grouping sets of each item
	plain, count := true, 1
	for _, e := range q.e.GroupBy {
		if g, ok := e.(*parser.GroupingSet); ok {
			plain = false
			sets, err := q.groupingSets(g)
			if err != nil {
				return err
			}
			count *= len(sets)
			if count > maxGroupingSets {
				return errTooManyGroupingSets()
			}
			lists = append(lists, sets)
			continue
		}
		set, err := q.groupItems(e)
		if err != nil {
			return err
		}
		lists = append(lists, [][]int{set})
	}
	q.grouped = len(q.e.GroupBy) > 0 || (q.having != nil && !q.rules().UngroupedHaving) || len(q.s.aggregates) > 0 ||
		len(q.s.groupings) > 0
	// In MySQL's dialect, HAVING in a query without grouping or aggregates is an ordinary filter, so merge it into
	// WHERE.
	if !q.grouped && q.having != nil {
		q.where, q.having = q.b.fold(&plan.And{
			Arguments: plan.Conjuncts(q.having, plan.Conjuncts(cmp.Or(q.where, plan.BoolConstant(true)), nil)),
		}), nil
	}
	if plain {
		return nil
	}
	q.b.groupingSetQueries++
	// The grouping sets are the cross product of the items' sets.
	q.sets = [][]int{{}}
	for _, sets := range lists {
		var product [][]int
		for _, a := range q.sets {
			for _, c := range sets {
				if err := q.b.types.Interrupted(); err != nil {
					return err
				}
				union := slices.Clone(a)
				for _, x := range c {
					if !slices.Contains(union, x) {
						union = append(union, x)
					}
				}
				product = append(product, union)
			}
		}
		q.sets = product
	}
	if q.e.GroupByDistinct {
		var distinct [][]int
		for _, s := range q.sets {
			slices.Sort(s)
			if !slices.ContainsFunc(distinct, func(o []int) bool { return slices.Equal(o, s) }) {
				distinct = append(distinct, s)
			}
		}
		q.sets = distinct
	}
	return nil
}

// groupItems binds a GROUP BY expression or a parenthesized list of them, and returns their indexes in q.groups.
func (q *selectBinder) groupItems(e parser.Expression) ([]int, error) {
	if r, ok := e.(*parser.Row); ok && !r.Explicit {
		var all []int
		for _, x := range r.Elements {
			set, err := q.groupItems(x)
			if err != nil {
				return nil, err
			}
			all = append(all, set...)
		}
		return all, nil
	}
	i, err := q.targetOf(e, clauseGroupBy, true)
	if err != nil {
		return nil, err
	}
	if err := q.textTarget(i); err != nil {
		return nil, err
	}
	t := q.targets[i]
	q.implyGrouping(i)
	if err := q.b.comparable(t.value.Type(), leftmost(e)); err != nil {
		return nil, err
	}
	for _, id := range plan.ColumnsOf(t.value).IDs() {
		l := *q.b.label(id)
		if l.scope == q.s && l.aggregate && !q.s.yieldsSet(id) {
			return nil, q.b.fail(t.position, pgerror.Grouping, "aggregate functions are not allowed in GROUP BY")
		}
		if l.scope == q.s && l.window {
			return nil, q.b.fail(t.position, pgerror.WindowingError, "window functions are not allowed in GROUP BY")
		}
	}
	q.discardedInKeys = append(q.discardedInKeys, t.discarded...)
	if j := slices.Index(q.groupTargets, i); j >= 0 {
		return []int{j}, nil
	}
	if j := slices.IndexFunc(q.groups, func(g plan.Scalar) bool { return plan.EqualScalars(g, t.value) }); j >= 0 {
		// Another select-list item with the same expression is already a key, as in SELECT a AS x, a AS y … GROUP BY x,
		// y. The two can share that key unless there are grouping sets, where a set may contain x without y.
		if !slices.ContainsFunc(q.e.GroupBy, isGroupingSet) {
			return []int{j}, nil
		}
		if q.b.trace != nil {
			return nil, q.b.unsupported(leftmost(e), "one expression under two names in the grouping sets of a view")
		}
	}
	q.groups, q.groupTargets = append(q.groups, t.value), append(q.groupTargets, i)
	return []int{len(q.groups) - 1}, nil
}

func isGroupingSet(e parser.Expression) bool {
	_, ok := e.(*parser.GroupingSet)
	return ok
}

// groupingSets expands GROUPING SETS, ROLLUP, CUBE and ().
func (q *selectBinder) groupingSets(g *parser.GroupingSet) ([][]int, error) {
	switch g.Kind {
	case parser.EmptyGroupingSet:
		return [][]int{{}}, nil
	case parser.SetsGroupingSet:
		var all [][]int
		for _, e := range g.Elements {
			if inner, ok := e.(*parser.GroupingSet); ok {
				sets, err := q.groupingSets(inner)
				if err != nil {
					return nil, err
				}
				all = append(all, sets...)
				if len(all) > maxGroupingSets {
					return nil, errTooManyGroupingSets()
				}
				continue
			}
			set, err := q.groupItems(e)
			if err != nil {
				return nil, err
			}
			all = append(all, set)
		}
		return all, nil
	}
	items := make([][]int, len(g.Elements))
	for i, e := range g.Elements {
		set, err := q.groupItems(e)
		if err != nil {
			return nil, err
		}
		items[i] = set
	}
	var all [][]int
	if g.Kind == parser.RollupGroupingSet {
		if len(items) >= maxGroupingSets {
			return nil, errTooManyGroupingSets()
		}
		// The grouping sets of ROLLUP are prefixes of one list, so they share this array. Separate copies would take
		// memory quadratic in the number of items.
		prefix := slices.Concat(items...)
		for n, size := len(items), len(prefix); n >= 0; n-- {
			all = append(all, prefix[:size:size])
			if n > 0 {
				size -= len(items[n-1])
			}
		}
		return all, nil
	}
	if len(items) > 12 {
		return nil, q.b.fail(g.Position, pgerror.TooManyColumns, "CUBE is limited to 12 elements")
	}
	for mask := 1<<len(items) - 1; mask >= 0; mask-- {
		var set []int
		for i, x := range items {
			if mask&(1<<(len(items)-1-i)) != 0 {
				set = append(set, x...)
			}
		}
		all = append(all, set)
	}
	return all, nil
}

// group adds the filter for WHERE and, if the query is grouped, the aggregation.
func (q *selectBinder) group() error {
	b := q.b
	if q.where != nil {
		q.node = &plan.Filter{Input: q.node, Conditions: plan.Conjuncts(q.where, nil)}
	}
	if !q.grouped {
		return nil
	}
	q.projectGroupedSets()
	filters := make([]plan.Scalar, len(q.s.aggregates))
	for i, a := range q.s.aggregates {
		filters[i] = a.filter
	}
	guards := q.projectFilters(filters)
	p := b.NewProjector(q.node)
	node := &plan.Aggregate{}
	ids := make([]plan.ColumnID, len(q.groups))
	for i, g := range q.groups {
		ids[i] = p.Column(g)
		if _, ok := g.(*plan.Variable); !ok || (len(q.sets) > 0 && !p.Available.Has(ids[i])) {
			*b.label(ids[i]) = columnLabel{scope: q.s, aggregate: true}
		}
	}
	node.GroupBy = plan.UniqueIDs(ids)
	for i, a := range q.s.aggregates {
		item := plan.AggregateItem{
			ID: a.id, Function: a.function, Distinct: a.distinct, Direct: a.direct, Filter: guards[i],
		}
		for _, x := range a.arguments {
			item.Arguments = append(item.Arguments, p.Guarded(x, guards[i]))
		}
		for _, k := range a.order {
			key := plan.OrderKey{Descending: k.descending, NullsFirst: k.nullsFirst}
			if j := slices.IndexFunc(a.arguments, func(x plan.Scalar) bool {
				return plan.EqualScalars(x, k.value)
			}); j >= 0 {
				// The sort key is also an argument, so share its column. A volatile expression is then evaluated only
				// once.
				key.ID = item.Arguments[j]
			} else {
				key.ID = p.Guarded(k.value, guards[i])
			}
			item.OrderBy = plan.UniqueKeys(append(item.OrderBy, key))
		}
		node.Aggregates = append(node.Aggregates, item)
	}
	if q.sets != nil {
		// For each grouping set, the executor has a hash table with all keys and a state for each aggregate.
		each := plan.GroupingSetBytes + len(node.GroupBy)*plan.ColumnBytes + len(q.s.aggregates)*plan.NodeBytes
		q.b.Charge(int64(len(q.sets) * each))
		q.separateGroups(p, node, ids)
		for _, s := range q.sets {
			set := make([]plan.ColumnID, len(s))
			for i, g := range s {
				set[i] = ids[g]
			}
			node.GroupingSets = append(node.GroupingSets, plan.UniqueIDs(set))
		}
		if len(q.s.groupings) > 0 {
			node.GroupingID = b.newColumn("grouping", types.Int4, columnLabel{scope: q.s, aggregate: true})
		}
	}
	node.Input = p.Finish()
	q.node = node
	if err := q.replaceGroupings(node, ids); err != nil {
		return err
	}
	return q.checkGrouped(node, ids)
}

// projectFilters adds a projection that computes the FILTER conditions of aggregates. They are computed first so that
// an argument is evaluated only for the rows that pass its filter, as in sum(1 / x) FILTER (WHERE x <> 0). It returns a
// column for each condition, or 0 where the condition is nil.
func (q *selectBinder) projectFilters(filters []plan.Scalar) []plan.ColumnID {
	p := q.b.NewProjector(q.node)
	guards := make([]plan.ColumnID, len(filters))
	for i, filter := range filters {
		if filter != nil {
			guards[i] = p.Column(filter)
		}
	}
	q.node = p.Finish()
	return guards
}

// projectGroupedSets adds the set-returning functions that GROUP BY uses, which must be evaluated before grouping.
func (q *selectBinder) projectGroupedSets() {
	used := plan.ColumnsOf(q.groups...)
	var grouped, rest []*setCall
	for i := len(q.s.sets) - 1; i >= 0; i-- { // Go backward, because a call comes after the calls in its arguments.
		c := q.s.sets[i]
		if used.Intersects(plan.ColumnSetOf(c.item.Columns...)) {
			grouped = append([]*setCall{c}, grouped...)
			for _, a := range c.item.Arguments {
				plan.AddColumns(&used, a)
			}
		} else {
			rest = append([]*setCall{c}, rest...)
		}
	}
	q.node, q.s.sets = projectSets(q.node, grouped), rest
}

// separateGroups copies the grouping keys into new columns for a query with grouping sets. In SELECT a, sum(a) … GROUP
// BY ROLLUP (a), the key a becomes NULL in the total row, while the argument of sum must keep its value, so they cannot
// be the same column. If two select-list items with the same expression are both keys, the second also gets its own
// column.
func (q *selectBinder) separateGroups(p *plan.Projector, node *plan.Aggregate, ids []plan.ColumnID) {
	for i, id := range ids {
		repeated := slices.ContainsFunc(q.groups[:i], func(g plan.Scalar) bool {
			return plan.EqualScalars(g, q.groups[i])
		})
		if !repeated && !p.Available.Has(id) {
			continue
		}
		fresh := q.b.newColumn(q.b.Metadata[id-1].Name, q.b.TypeOf(id), columnLabel{scope: q.s, aggregate: true})
		p.Items = append(p.Items, plan.Item{ID: fresh, Value: q.groups[i]})
		if repeated {
			q.targets[q.groupTargets[i]].value = q.b.Variable(fresh)
		}
		ids[i] = fresh
	}
	node.GroupBy = plan.UniqueIDs(ids)
}

// checkGrouped replaces grouped expressions by their grouping columns, and rejects columns that are neither grouped nor
// aggregated.
func (q *selectBinder) checkGrouped(node *plan.Aggregate, ids []plan.ColumnID) error {
	b := q.b
	dependent := q.dependentRelations(node, ids)
	var failure error
	detail := ""
	determined := sync.OnceValue(func() plan.ColumnSet { return q.dependentColumns(node.GroupBy) })
	column := func(x plan.Scalar) plan.Scalar {
		v, ok := x.(*plan.Variable)
		if !ok {
			return nil
		}
		l := *b.label(v.ID)
		if l.scope != q.s || l.aggregate || l.window || slices.Contains(node.GroupBy, v.ID) {
			return v
		}
		r := q.relationOf(v.ID)
		isDependent := r != nil && slices.Contains(dependent, r)
		// The primary key of an inheritance parent does not cover its children, so a group can have several values.
		varies := isDependent && b.trace == nil && r.table.Hierarchy != nil && !r.table.Named().IsPartitioned()
		switch {
		case isDependent && !varies:
			if b.trace != nil {
				b.trace.groupedByKey = append(b.trace.groupedByKey, r.table.Primary.ConstraintOID)
			}
			node.GroupBy = append(node.GroupBy, v.ID)
			for i, set := range node.GroupingSets {
				node.GroupingSets[i] = append(set, v.ID)
			}
		case failure != nil:
		case varies || (q.rules().LooseGrouping && (q.e.AnyValues || determined().Has(v.ID))):
			x, failure = q.anyValue(node, v)
			return cmp.Or(x, plan.Scalar(v))
		default:
			failure = q.ungrouped(v, detail)
		}
		return v
	}
	constant := q.replaceConstantKeys(ids)
	var replace func(plan.Scalar) plan.Scalar
	replace = func(s plan.Scalar) plan.Scalar {
		// A subquery computes an expression from the grouping columns. That differs from the grouping expression if
		// only one of them is in the row's grouping set.
		var inSubqueries map[plan.Scalar]bool
		if q.sets != nil && s != nil {
			inSubqueries = operationsInSubqueries(s)
		}
		return plan.MapScalar(s, func(x plan.Scalar) plan.Scalar {
			for i, g := range q.groups {
				if constant[i] || inSubqueries[x] {
					continue
				}
				if plan.EqualScalars(x, g) {
					return b.Variable(ids[i])
				}
				// With grouping sets, the expressions have kept the form in which they were written. PostgreSQL
				// parses IS NOT DISTINCT FROM as a negation, though.
				d, isDistinct := g.(*plan.Distinct)
				if (q.sets != nil && (!isDistinct || d.Negated)) || g.Type().OID != types.BooleanOID {
					continue
				}
				if plan.EqualScalars(x, b.negate(g)) {
					return &plan.Not{Argument: b.Variable(ids[i])}
				}
				if unflattened := withOperand(x, g, b.Variable(ids[i])); unflattened != nil {
					return replace(unflattened)
				}
			}
			// The fields of a whole row that the primary key determines do not become NULL with the grouping columns.
			if row, ok := x.(*plan.RowOf); ok && q.sets != nil &&
				slices.ContainsFunc(dependent, func(r *relation) bool { return row.WholeRowOf == r }) {
				return plan.MapScalar(row, column)
			}
			return column(x)
		})
	}
	q.replaceAbove(replace)
	detail = "Direct arguments of an ordered-set aggregate must use only grouped columns."
	for i := range node.Aggregates {
		replaceEach(node.Aggregates[i].Direct, replace)
	}
	if failure != nil {
		return failure
	}
	if err := q.checkDiscarded(dependent); err != nil {
		return err
	}
	if q.having != nil {
		q.node = &plan.Filter{Input: q.node, Conditions: plan.Conjuncts(q.having, nil)}
	}
	return nil
}

// withOperand undoes the flattening of nested ANDs or ORs. If the operands of key are consecutive operands of s, it
// returns s with column in their place, and otherwise nil.
func withOperand(s, key, column plan.Scalar) plan.Scalar {
	splice := func(all, part []plan.Scalar) []plan.Scalar {
		for i := 0; len(part) > 1 && i+len(part) <= len(all); i++ {
			if plan.EqualLists(all[i:i+len(part)], part) {
				return slices.Concat(all[:i], []plan.Scalar{column}, all[i+len(part):])
			}
		}
		return nil
	}
	switch x := s.(type) {
	case *plan.And:
		if k, ok := key.(*plan.And); ok {
			if spliced := splice(x.Arguments, k.Arguments); spliced != nil {
				return &plan.And{Arguments: spliced}
			}
		}
	case *plan.Or:
		if k, ok := key.(*plan.Or); ok {
			if spliced := splice(x.Arguments, k.Arguments); spliced != nil {
				return &plan.Or{Arguments: spliced}
			}
		}
	}
	return nil
}

// replaceConstantKeys replaces the grouping expressions that fold to constants by their columns, and reports which they
// are. As in PostgreSQL, an equal constant elsewhere stays as it is, unless it is a key of a window.
func (q *selectBinder) replaceConstantKeys(ids []plan.ColumnID) []bool {
	constant := make([]bool, len(q.groups))
	for i, g := range q.groups {
		constant[i] = plan.IsConstant(g) && plan.Volatility(g) == 'i' && !plan.HasSubquery(g)
		if !constant[i] {
			continue
		}
		replace := func(s plan.Scalar) plan.Scalar {
			if plan.EqualScalars(s, g) {
				return q.b.Variable(ids[i])
			}
			return s
		}
		target := &q.targets[q.groupTargets[i]]
		target.value = replace(target.value)
		for _, w := range q.s.windows {
			replaceEach(w.partition, replace)
			for j := range w.order {
				w.order[j].value = replace(w.order[j].value)
			}
		}
	}
	return constant
}

// operationsInSubqueries returns the expressions other than columns that occur in the subqueries of s.
func operationsInSubqueries(s plan.Scalar) map[plan.Scalar]bool {
	found := map[plan.Scalar]bool{}
	note := func(x plan.Scalar) bool {
		_, isColumn := x.(*plan.Variable)
		found[x] = !isColumn
		return false
	}
	plan.Walk(s, func(x plan.Scalar) {
		if sub, ok := x.(*plan.Subquery); ok {
			plan.AnyNodeScalar(sub.Query, func(top plan.Scalar) bool { return plan.AnyScalar(top, note) })
		}
	})
	return found
}

// checkDiscarded reports ungrouped columns that constant folding has removed from the query, such as x in SELECT
// coalesce(0, x) … GROUP BY y, which PostgreSQL rejects. It cannot match whole expressions against the grouping keys
// any more, so it accepts every column that occurs anywhere in a key.
func (q *selectBinder) checkDiscarded(dependent []*relation) error {
	if q.rules().LooseGrouping || len(q.discardedAbove) == 0 {
		return nil
	}
	grouped := plan.ColumnsOf(slices.Concat(q.groups, q.discardedInKeys)...)
	var found *plan.Variable
	isUngrouped := func(x plan.Scalar) bool {
		v, ok := x.(*plan.Variable)
		if !ok || grouped.Has(v.ID) {
			return false
		}
		found = v
		l := *q.b.label(v.ID)
		return l.scope == q.s && !l.aggregate && !l.window && !slices.Contains(dependent, q.relationOf(v.ID))
	}
	for _, s := range q.discardedAbove {
		if plan.AnyScalar(s, isUngrouped) {
			return q.notGrouped(found).WithPosition(found.Position)
		}
	}
	return nil
}

// replaceAbove applies replace to all expressions that are evaluated after the aggregation.
func (q *selectBinder) replaceAbove(replace func(plan.Scalar) plan.Scalar) {
	for i := range q.targets {
		q.targets[i].value = replace(q.targets[i].value)
	}
	q.having = replace(q.having)
	for _, w := range q.s.windows {
		replaceEach(w.arguments, replace)
		replaceEach(w.partition, replace)
		for i := range w.order {
			w.order[i].value = replace(w.order[i].value)
		}
		w.filter = replace(w.filter)
	}
	for _, c := range q.s.sets {
		replaceEach(c.item.Arguments, replace)
	}
}

func replaceEach(list []plan.Scalar, replace func(plan.Scalar) plan.Scalar) {
	for i := range list {
		list[i] = replace(list[i])
	}
}

// nameOf returns a column's name for error messages.
func (q *selectBinder) nameOf(v *plan.Variable) string {
	l := *q.b.label(v.ID)
	name := cmp.Or(l.column, q.b.Metadata[v.ID-1].Name)
	if l.relation != "" {
		return l.relation + "." + name
	}
	return name
}

func (q *selectBinder) notGrouped(v *plan.Variable) *pgerror.Error {
	return pgerror.Newf(pgerror.Grouping,
		"column %q must appear in the GROUP BY clause or be used in an aggregate function", q.nameOf(v))
}

func (q *selectBinder) ungrouped(v *plan.Variable, detail string) error {
	err := q.notGrouped(v)
	if detail != "" {
		err = err.WithDetail("%s", detail)
	} else if q.withinSubquery(v) {
		err = pgerror.Newf(pgerror.Grouping, "subquery uses ungrouped column %q from outer query", q.nameOf(v))
	}
	return err.WithPosition(v.Position)
}

// withinSubquery reports whether the reference v occurs inside a subquery instead of directly in this query.
func (q *selectBinder) withinSubquery(v *plan.Variable) bool {
	direct := func(s plan.Scalar) bool {
		found := false
		var walk func(plan.Scalar)
		walk = func(x plan.Scalar) {
			found = found || x == plan.Scalar(v)
			plan.VisitChildren(x, walk)
		}
		if s != nil {
			walk(s)
		}
		return found
	}
	if direct(q.having) {
		return false
	}
	for _, t := range q.targets {
		if direct(t.value) {
			return false
		}
	}
	for _, w := range q.s.windows {
		if slices.ContainsFunc(w.arguments, direct) || slices.ContainsFunc(w.partition, direct) {
			return false
		}
		if slices.ContainsFunc(w.order, func(k sortKey) bool { return direct(k.value) }) {
			return false
		}
	}
	for _, c := range q.s.sets {
		if slices.ContainsFunc(c.item.Arguments, direct) {
			return false
		}
	}
	for _, a := range q.s.aggregates {
		if slices.ContainsFunc(a.direct, direct) {
			return false
		}
	}
	return true
}

func (q *selectBinder) relationOf(id plan.ColumnID) *relation {
	for _, r := range q.s.relations {
		if r.scan != nil && slices.ContainsFunc(r.scan.Columns, func(c plan.TableColumn) bool { return c.ID == id }) {
			return r
		}
	}
	return nil
}

// dependentRelations returns the tables whose primary keys are in every grouping set. Their other columns are
// functionally dependent on the keys, and may be selected.
func (q *selectBinder) dependentRelations(node *plan.Aggregate, ids []plan.ColumnID) []*relation {
	var always []plan.ColumnID // the columns that are in every grouping set
	for i, g := range q.groups {
		lacks := func(set []plan.ColumnID) bool { return !slices.Contains(set, ids[i]) }
		if v, ok := g.(*plan.Variable); ok && !slices.ContainsFunc(node.GroupingSets, lacks) {
			always = append(always, v.ID)
		}
	}
	var out []*relation
	for _, r := range q.s.relations {
		if r.scan == nil || !r.table.Named().HasPrimaryKey() {
			continue
		}
		all := true
		for _, k := range r.table.Named().Primary.Columns {
			id := plan.FindColumn(r.scan.Columns, k.Column)
			all = all && slices.Contains(always, id)
		}
		if all {
			out = append(out, r)
		}
	}
	return out
}

// replaceGroupings replaces each GROUPING(…) by its value: a bit mask of the arguments that are not in the row's
// grouping set.
func (q *selectBinder) replaceGroupings(node *plan.Aggregate, ids []plan.ColumnID) error {
	b := q.b
	values := map[plan.ColumnID]plan.Scalar{}
	for _, g := range q.s.groupings {
		var columns []plan.ColumnID
		for j, a := range g.arguments {
			i := slices.IndexFunc(q.groups, func(x plan.Scalar) bool { return plan.EqualScalars(x, a) })
			if i < 0 {
				return b.fail(g.positions[j], pgerror.Grouping,
					"arguments to GROUPING must be grouping expressions of the associated query level")
			}
			columns = append(columns, ids[i])
		}
		if node.GroupingID == 0 {
			values[g.id] = integer(0)
			continue
		}
		out := &plan.Case{T: types.Int4}
		for i, set := range node.GroupingSets {
			mask := int64(0)
			for _, id := range columns {
				mask <<= 1
				if !slices.Contains(set, id) {
					mask |= 1
				}
			}
			equal, err := b.operator("=", b.Variable(node.GroupingID), integer(int64(i)), parser.NoPosition)
			if err != nil {
				return err
			}
			out.Whens = append(out.Whens, plan.When{Condition: equal, Result: integer(mask)})
		}
		values[g.id] = out
	}
	if len(values) == 0 {
		return nil
	}
	replace := func(s plan.Scalar) plan.Scalar {
		return plan.MapScalar(s, func(x plan.Scalar) plan.Scalar {
			if v, ok := x.(*plan.Variable); ok {
				return values[v.ID]
			}
			return nil
		})
	}
	q.replaceAbove(replace)
	return nil
}

func integer(v int64) plan.Scalar { return &plan.Constant{Value: types.Int(v), T: types.Int4} }
