package opt

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// recheckBuilder derives a plan.Recheck from the input of a LockRows, as the binder has built it. Each condition and
// each projection that depends on a locked table becomes a step. A node that is neither, such as a scan or an
// aggregation, keeps the row that it has contributed.
type recheckBuilder struct {
	o *optimizer
	plan.Recheck
	// keys are the primary keys of the locked tables. changing has all columns whose values a recheck can change.
	keys, changing plan.ColumnSet
	// tid is the column ctid of the locked table, if there is only one, or 0.
	tid plan.ColumnID
	// secured is set below the barrier of a policy or of a target view, whose conditions are evaluated again in full.
	secured bool
	// computed is set within a lateral subquery that reads no relation. All its expressions are evaluated again.
	computed bool
}

// withRecheck returns x with its Recheck, if it needs one.
func (o *optimizer) withRecheck(x *plan.LockRows) *plan.LockRows {
	if !x.Rechecks || x.Recheck != nil {
		return x
	}
	r := &recheckBuilder{o: o}
	for _, t := range x.Tables {
		r.keys.AddAll(t.Keys)
		r.changing.AddAll(plan.TableColumnIDs(t.Columns))
	}
	if len(x.Tables) == 1 {
		r.tid = plan.FindColumn(x.Tables[0].Columns, catalog.TIDColumn)
	}
	r.add(x.Input, nil)
	c := *x
	c.Recheck = &r.Recheck
	return &c
}

// add adds the steps for a tree, and reports whether it scans a locked table. nulls is plan.RecheckStep.Nulls.
func (r *recheckBuilder) add(n plan.Node, nulls []plan.ColumnID) (locked bool) {
	r.o.Poll()
	switch x := n.(type) {
	case *plan.Scan:
		locked = r.yieldsLocked(x)
		r.addConditions(x.Filter, locked, nulls)
	case *plan.Filter:
		locked = r.add(x.Input, nulls)
		r.addConditions(x.Conditions, locked, nulls)
	case *plan.Project:
		first := len(r.Steps)
		locked = r.add(x.Input, nulls)
		var step plan.RecheckStep
		for _, item := range x.Items {
			if r.mustRepeat(item.Value, locked) {
				step.Items = append(step.Items, item)
				r.changing.Add(item.ID)
			}
		}
		r.Steps = append(r.Steps, step)
		// The steps may need any column of the input. Keeping those without a reason would prevent rewrites that
		// other isolation levels have, so that an outline would not apply to all.
		if locked || slices.ContainsFunc(r.Steps[first:], hasWork) {
			x.Keep = plan.UniqueIDs(x.Input.Output())
		}
	case *plan.Values:
		var step plan.RecheckStep
		for i := 0; len(x.Rows) == 1 && i < len(x.Columns); i++ {
			if value := x.Rows[0][i]; r.mustRepeat(value, false) {
				step.Items = append(step.Items, plan.Item{ID: x.Columns[i], Value: value})
				r.changing.Add(x.Columns[i])
			}
		}
		r.Steps = append(r.Steps, step)
	case *plan.Sort, *plan.Limit:
		if limit, ok := n.(*plan.Limit); ok && limit.Barrier && !limit.InFrom && !r.secured {
			r.secured = true
			defer func() { r.secured = false }()
		}
		return r.yieldsLocked(n) && r.add(n.Inputs()[0], nulls)
	case *plan.Join:
		return r.addJoin(x, nulls)
	case *plan.SetOperation:
		if free := plan.FreeColumns(x); x.Operator == plan.Union && x.All && free.Intersects(r.changing) {
			r.addUnion(x, nulls)
		}
	}
	return locked
}

func hasWork(s plan.RecheckStep) bool { return len(s.Items)+len(s.Conditions) > 0 }

func (r *recheckBuilder) yieldsLocked(n plan.Node) bool {
	return slices.ContainsFunc(n.Output(), r.keys.Has)
}

func (r *recheckBuilder) addJoin(x *plan.Join, nulls []plan.ColumnID) (locked bool) {
	preserved, other := x.Left, x.Right
	switch x.Kind {
	case plan.Inner:
		locked = r.add(preserved, nulls)
		locked = r.add(other, nulls) || locked
		r.addConditions(x.On, locked, nulls)
		return locked
	case plan.Right:
		preserved, other = other, preserved
	case plan.Left:
	case plan.Full: // Only MERGE locks a side of a full join, and it tests the join condition again itself.
		return r.yieldsLocked(other) && r.add(other, other.Output())
	default:
		return false
	}
	locked, nulls = r.add(preserved, nulls), other.Output()
	on := x.On
	if free := plan.FreeColumns(other); r.yieldsLocked(other) {
		locked = r.add(other, nulls) || locked
	} else if x.Kind == plan.Left && free.Intersects(r.changing) {
		// The lateral side is evaluated again. A column tells whether it had a row, and whether that still qualifies.
		matched := plan.Item{ID: r.o.NewColumn("matched", types.Boolean), Value: plan.BoolConstant(true)}
		nulls = append(slices.Clip(nulls), matched.ID)
		outer := r.computed
		r.computed = readsNoRelation(other)
		if r.computed {
			r.Steps = append(r.Steps, plan.RecheckStep{Items: []plan.Item{matched}}) // It may have a row only now.
		}
		r.add(other, nulls)
		r.computed = outer
		x.Right = &plan.Project{Input: other, Keep: other.Output(), Items: []plan.Item{matched}}
		r.changing.Add(matched.ID)
		on = []plan.Scalar{&plan.And{Arguments: append([]plan.Scalar{r.o.Variable(matched.ID)}, on...)}}
	}
	if r.addConditions(on, locked, nulls) {
		r.changing.AddAll(nulls)
	}
	return locked
}

// readsNoRelation reports whether n is a SELECT without FROM.
func readsNoRelation(n plan.Node) bool {
	switch x := n.(type) {
	case *plan.Project, *plan.Filter:
		return readsNoRelation(n.Inputs()[0])
	case *plan.Values:
		return len(x.Rows) == 1
	}
	return false
}

// addUnion adds the steps for a lateral UNION ALL, which evaluate the branch that has contributed the row. For that it
// extends x to yield all columns of each branch, which are NULL in the rows of the other.
func (r *recheckBuilder) addUnion(x *plan.SetOperation, nulls []plan.ColumnID) {
	results := slices.Clip(x.Columns)
	lists := [2][]plan.ColumnID{slices.Clip(x.LeftColumns), slices.Clip(x.RightColumns)}
	var added [2][]plan.Item
	x.Columns = results
	for side, input := range []plan.Node{x.Left, x.Right} {
		first := len(r.Steps)
		r.add(input, nulls)
		var assign, restore plan.RecheckStep
		for i, id := range results {
			assign.Items = append(assign.Items, plan.Item{ID: id, Value: r.o.Variable(lists[side][i])})
		}
		r.Steps = append(r.Steps, assign)
		taken := plan.Item{ID: r.o.NewColumn("branch", types.Boolean), Value: plan.BoolConstant(true)}
		for i := first; i < len(r.Steps); i++ {
			r.Steps[i].Branch = cmp.Or(r.Steps[i].Branch, taken.ID)
		}
		added[side] = append(added[side], taken)
		for _, id := range append(slices.Clip(plan.UniqueIDs(input.Output())), taken.ID) {
			t := r.o.TypeOf(id)
			carried, null := r.o.NewColumn("", t), r.o.NewColumn("", t)
			added[1-side] = append(added[1-side], plan.Item{ID: null, Value: &plan.Constant{Value: types.DNull, T: t}})
			lists[side], lists[1-side] = append(lists[side], id), append(lists[1-side], null)
			x.Columns = append(x.Columns, carried)
			restore.Items = append(restore.Items, plan.Item{ID: id, Value: r.o.Variable(carried)})
		}
		r.Steps = slices.Insert(r.Steps, first, restore)
	}
	x.Left = &plan.Project{Input: x.Left, Keep: plan.UniqueIDs(x.Left.Output()), Items: added[0]}
	x.Right = &plan.Project{Input: x.Right, Keep: plan.UniqueIDs(x.Right.Output()), Items: added[1]}
	x.LeftColumns, x.RightColumns = lists[0], lists[1]
	r.changing.AddAll(results)
}

// mustRepeat reports whether a recheck evaluates an expression. locked says that its node is above a locked table.
func (r *recheckBuilder) mustRepeat(s plan.Scalar, locked bool) bool {
	return r.computed || plan.ColumnsOf(s).Intersects(r.changing) || (locked && plan.IsVolatile(s))
}

// addConditions adds a step for those of the conditions that must be tested again, and reports whether there are any.
func (r *recheckBuilder) addConditions(conditions []plan.Scalar, locked bool, nulls []plan.ColumnID) bool {
	step := plan.RecheckStep{Nulls: nulls}
	for _, c := range conditions {
		if r.mustRepeat(c, locked) {
			step.Conditions = append(step.Conditions, r.withFixedMatch(r.withoutOldVersion(c))...)
		}
	}
	step.Conditions = cheapestFirst(step.Conditions)
	r.Steps = append(r.Steps, step)
	return len(step.Conditions) > 0
}

// withFixedMatch returns the conditions that test c again. PostgreSQL turns IN and [NOT] EXISTS into joins, and holds
// the subquery's row fixed like that of any other relation. The row that matched the old values must therefore match
// the new ones, and NOT EXISTS, which matched none, stays true.
func (r *recheckBuilder) withFixedMatch(c plan.Scalar) []plan.Scalar {
	if r.secured || r.computed {
		return []plan.Scalar{c}
	}
	if not, ok := c.(*plan.Not); ok && isJoinInPostgres(c) && r.correlation(not.Argument.(*plan.Subquery)) != nil {
		return nil
	}
	sub, ok := c.(*plan.Subquery)
	if !ok || !isJoinInPostgres(c) {
		return []plan.Scalar{c}
	}
	if f := r.correlation(sub); f != nil {
		both := &plan.Filter{Input: f.Input, Conditions: slices.Clone(f.Conditions)}
		for _, condition := range f.Conditions {
			if plan.ColumnsOf(condition).Intersects(r.changing) && !plan.AnyScalar(condition, r.isChangingSubquery) {
				both.Conditions = append(both.Conditions, r.previous(condition))
			}
		}
		outer := plan.FreeColumns(both)
		return []plan.Scalar{&plan.Subquery{Kind: plan.Exists, Query: both, Outer: outer.IDs(), T: sub.T}}
	}
	if !isIn(sub) {
		return []plan.Scalar{c}
	}
	var unchanged []plan.Scalar
	for _, left := range sub.Left {
		if plan.IsVolatile(left) || plan.HasSubquery(left) {
			return []plan.Scalar{c}
		}
		equal, err := r.o.binder.Operator("=", left, r.previous(left))
		if err != nil {
			return []plan.Scalar{c}
		}
		unchanged = append(unchanged, equal)
	}
	return unchanged
}

func (r *recheckBuilder) isChangingSubquery(s plan.Scalar) bool {
	_, ok := s.(*plan.Subquery)
	return ok && plan.ColumnsOf(s).Intersects(r.changing)
}

// withoutOldVersion replaces by false each part of a condition for which namesVersion holds.
func (r *recheckBuilder) withoutOldVersion(c plan.Scalar) plan.Scalar {
	if r.tid == 0 {
		return c
	}
	return plan.MapScalar(c, func(s plan.Scalar) plan.Scalar {
		if r.namesVersion(s) {
			return plan.BoolConstant(false)
		}
		if used := plan.ColumnsOf(s); !used.Has(r.tid) {
			return s // An uncorrelated subquery must keep its identity, so that it runs only once.
		}
		return nil
	})
}

// namesVersion reports whether a condition selects the locked row by its ctid. In PostgreSQL that identifies one
// version, so DELETE … WHERE ctid IN (SELECT ctid … WHERE expired) spares a row that has just been renewed.
func (r *recheckBuilder) namesVersion(c plan.Scalar) bool {
	isTID := func(s plan.Scalar) bool {
		v, ok := s.(*plan.Variable)
		return ok && v.ID == r.tid
	}
	switch x := c.(type) {
	case *plan.Call:
		return len(x.Arguments) == 2 && isTIDEquality(x.Function) && isTID(x.Arguments[0]) != isTID(x.Arguments[1])
	case *plan.InList:
		return !x.Negated && isTID(x.Left)
	case *plan.AnyAll:
		return !x.All && isTID(x.Left) && isTIDEquality(x.Operator)
	case *plan.Subquery:
		return isIn(x) && slices.ContainsFunc(x.Left, isTID)
	}
	return false
}

// isIn reports whether a subquery is tested with IN or = ANY.
func isIn(sub *plan.Subquery) bool {
	return sub.Kind == plan.Any && !slices.ContainsFunc(plan.Conjuncts(sub.Comparison, nil), func(s plan.Scalar) bool {
		call, ok := s.(*plan.Call)
		return !ok || !call.Function.IsEquality()
	})
}

// correlation returns the WHERE clause of an EXISTS that PostgreSQL turns into a join, and otherwise nil.
func (r *recheckBuilder) correlation(sub *plan.Subquery) *plan.Filter {
	if sub.Kind != plan.Exists {
		return nil
	}
	query := sub.Query
	for sub.HasClauses && keepsExistence(query) {
		query = query.Inputs()[0]
	}
	if p, ok := query.(*plan.Project); ok {
		query = p.Input
	}
	f, ok := query.(*plan.Filter)
	if !ok || !isPlainJoinInput(f) || plan.NodeIsVolatile(f) {
		return nil
	}
	if free := plan.FreeColumns(f.Input); free.Intersects(r.changing) {
		return nil
	}
	return f
}

// keepsExistence reports whether n is a node that PostgreSQL removes from an EXISTS, because it yields a row exactly if
// its input does.
func keepsExistence(n plan.Node) bool {
	switch x := n.(type) {
	case *plan.Project, *plan.Sort, *plan.DistinctRows:
		return true
	case *plan.Limit:
		count, ok := x.Count.(*plan.Constant)
		return ok && x.Offset == nil && (count.Value.Null || count.Value.I > 0)
	}
	return false
}

// previous returns an expression for the value that s, whose subqueries cannot change, had before the recheck.
func (r *recheckBuilder) previous(s plan.Scalar) plan.Scalar {
	values := map[plan.ColumnID]plan.Scalar{}
	for _, id := range plan.ColumnIDsOf(s) {
		if r.changing.Has(id) {
			item := plan.Item{ID: r.o.NewColumn("previous", r.o.TypeOf(id)), Value: r.o.Variable(id)}
			r.Previous, values[id] = append(r.Previous, item), r.o.Variable(item.ID)
		}
	}
	return plan.Substitute(s, values)
}

// pruneLock prunes the recheck of x, and then its input, which must supply the columns that the recheck holds fixed.
func (o *optimizer) pruneLock(x *plan.LockRows, needed plan.ColumnSet) plan.Node {
	c, need := *x, x.InputColumns(0)
	need.Union(needed)
	if x.Recheck != nil {
		need.Union(pruneRecheck(&c, need))
	}
	c.Input = o.prune(x.Input, need)
	return &c
}

// pruneRecheck reduces the recheck of n to what the needed columns depend on. It returns the input columns that the
// recheck reads.
func pruneRecheck(n *plan.LockRows, needed plan.ColumnSet) plan.ColumnSet {
	r := &plan.Recheck{Previous: n.Recheck.Previous}
	used := needed.Clone()
	var assigned plan.ColumnSet
	for _, step := range slices.Backward(n.Recheck.Steps) {
		step.Items = slices.DeleteFunc(slices.Clone(step.Items), func(item plan.Item) bool {
			return !used.Has(item.ID) && !plan.IsVolatile(item.Value)
		})
		for _, item := range step.Items {
			assigned.Add(item.ID)
			plan.AddColumns(&used, item.Value)
		}
		used.Union(plan.ColumnsOf(step.Conditions...))
		if hasWork(step) {
			r.Steps = append(r.Steps, step)
			if step.Branch != 0 {
				used.Add(step.Branch)
			}
		}
	}
	slices.Reverse(r.Steps)
	n.Recheck, n.Tables = r, slices.Clone(n.Tables)
	for i := range n.Tables {
		n.Tables[i].Columns = keepColumns(n.Tables[i].Columns, used)
	}
	if len(n.Tables) == 1 { // Of several tables, only some may have a new version.
		assigned.AddAll(plan.TableColumnIDs(n.Tables[0].Columns))
	}
	used.Subtract(assigned)
	for _, item := range r.Previous {
		used.Remove(item.ID)
		plan.AddColumns(&used, item.Value)
	}
	return used
}
