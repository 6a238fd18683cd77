package opt

import (
	"slices"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// maxGroup is the maximum number of members of a JoinGroup. Larger joins are split into nested groups.
const maxGroup = maxRelations

// emptyNode returns a node that has the columns of n but no rows.
func emptyNode(n plan.Node) plan.Node { return &plan.Values{Columns: plan.UniqueIDs(n.Output())} }

// push performs predicate pushdown: it applies conditions to n, and moves them and the conditions within n as far down
// as they filter the same rows. The result checks every one of the conditions somewhere.
func (o *optimizer) push(n plan.Node, conditions []plan.Scalar) (result plan.Node) {
	o.Poll()
	if invariants.Enabled {
		defer o.verifyStep("push", n, conditions, n.Output(), &result)
	}
	if slices.ContainsFunc(conditions, plan.IsNeverTrue) {
		return emptyNode(n)
	}
	switch x := n.(type) {
	case *plan.JoinGroup:
		return o.pushGroup(x, conditions)
	case *plan.Filter:
		// Below a join, a check of row-level security would fail for rows that the statement does not write.
		if slices.ContainsFunc(x.Conditions, isRowSecurityCheck) || !o.Apply(plan.PushConditions) {
			return plan.WithFilter(plan.WithFilter(o.push(x.Input, nil), x.Conditions), conditions)
		}
		return o.push(x.Input, append(slices.Clone(x.Conditions), conditions...))
	case *plan.Project:
		return o.pushProject(x, conditions)
	case *plan.Join:
		return o.pushJoin(x, conditions)
	case *plan.Scan:
		own, above := plan.Partition(o.compareKeys(conditions, keepScalar), func(c plan.Scalar) bool {
			return !plan.HasSubquery(c) && !plan.IsVolatile(c)
		})
		for i, c := range own {
			own[i] = o.compareDates(c)
		}
		own = o.withTIDRange(x, own)
		if slices.ContainsFunc(own, func(c plan.Scalar) bool { return plan.IsNeverTrue(c) || seeksNoNull(x, c) }) {
			return emptyNode(n)
		}
		if len(own) > 0 {
			c := *x
			c.Filter = append(slices.Clone(x.Filter), own...)
			c.Filter = o.withEqualValues(o.specializeScan(&c))
			return plan.WithFilter(&c, above)
		}
		return plan.WithFilter(x, above)
	case *plan.VirtualScan:
		own, above := plan.Partition(conditions, func(c plan.Scalar) bool {
			return !plan.HasSubquery(c) && !plan.IsVolatile(c)
		})
		if len(own) > 0 {
			c := *x
			c.Filter = append(slices.Clone(x.Filter), own...)
			return plan.WithFilter(&c, above)
		}
		return plan.WithFilter(x, above)
	case *plan.Sort:
		below, above := plan.Partition(conditions, notVolatile)
		return plan.WithFilter(&plan.Sort{Input: o.push(x.Input, below), Keys: x.Keys}, above)
	case *plan.Limit:
		if x.Barrier {
			below, above := plan.Partition(conditions, plan.IsLeakproof)
			return plan.WithFilter(plan.NewBarrier(o.push(x.Input, below)), above)
		}
	case *plan.LockRows: // Rows that the query filters out must not be locked.
		below, above := plan.Partition(conditions, notVolatile)
		lock := *x
		lock.Input = o.push(x.Input, below)
		if r := x.Recheck; r != nil && len(below) > 0 {
			steps := append(slices.Clip(r.Steps), plan.RecheckStep{Conditions: below})
			lock.Recheck = &plan.Recheck{Previous: r.Previous, Steps: steps}
		}
		return plan.WithFilter(&lock, above)
	case *plan.Aggregate:
		groups := plan.ColumnSetOf(x.GroupBy...)
		below, above := plan.Partition(conditions, func(c plan.Scalar) bool {
			used := plan.ColumnsOf(c)
			return len(x.GroupingSets) == 0 && notVolatile(c) && !used.Empty() && used.Intersects(groups) &&
				!used.Intersects(outputsBut(x, groups))
		})
		c := *x
		c.Input = o.push(x.Input, below)
		return plan.WithFilter(&c, above)
	case *plan.DistinctRows:
		on := plan.ColumnSetOf(x.On...)
		below, above := plan.Partition(conditions, func(c plan.Scalar) bool {
			return notVolatile(c) && !plan.ColumnsOf(c).Intersects(outputsBut(x, on)) && o.keepsGroups(c, on)
		})
		c := *x
		c.Input = o.push(x.Input, below)
		return plan.WithFilter(&c, above)
	case *plan.Window:
		partition := plan.ColumnSetOf(x.PartitionBy...)
		below, above := plan.Partition(conditions, func(c plan.Scalar) bool {
			return notVolatile(c) && !plan.ColumnsOf(c).Intersects(outputsBut(x, partition)) &&
				o.keepsGroups(c, partition)
		})
		c := *x
		c.Input = o.push(o.limitByPosition(x, above), below)
		return plan.WithFilter(&c, above)
	case *plan.ProjectSet:
		sets := plan.ColumnSetOf(plan.SetColumns(x.Sets)...)
		below, above := plan.Partition(conditions, func(c plan.Scalar) bool {
			return notVolatile(c) && !plan.ColumnsOf(c).Intersects(sets)
		})
		c := *x
		c.Input = o.push(x.Input, below)
		return plan.WithFilter(&c, above)
	case *plan.SetOperation:
		return o.pushSetOperation(x, conditions)
	case *plan.With:
		tables := slices.Clone(x.CTEs)
		for i, t := range tables {
			tables[i].Query = o.push(t.Query, nil)
		}
		return &plan.With{CTEs: tables, Input: o.push(x.Input, conditions)}
	}
	return plan.WithFilter(plan.MapNode(n, func(in plan.Node) plan.Node { return o.push(in, nil) }, keepScalar),
		conditions)
}

// seeksNoNull reports whether a condition is IS NULL of a column of a scan that cannot be NULL.
func seeksNoNull(scan *plan.Scan, c plan.Scalar) bool {
	test, ok := c.(*plan.IsNull)
	if !ok || test.Negated {
		return false
	}
	v, ok := test.Argument.(*plan.Variable)
	return ok && v.T.Family != types.TupleFamily && plan.ColumnNeverNull(scan, v.ID)
}

// withEqualValues adds $1 = $2 to conditions such as a = $1 and a = $2. The scan then reads nothing if that is false.
func (o *optimizer) withEqualValues(conditions []plan.Scalar) []plan.Scalar {
	const most = 32 // The search is quadratic.
	var known []*plan.Equality
	for _, c := range conditions[:min(len(conditions), most)] {
		e := plan.ParseEquality(c)
		if e == nil || e.Right != nil {
			continue
		}
		at := slices.IndexFunc(known, func(first *plan.Equality) bool {
			return plan.EqualScalars(first.Call.Arguments[0], e.Call.Arguments[0]) &&
				plan.SameFunction(first.Call.Function, e.Call.Function)
		})
		if at < 0 {
			known = append(known, e)
		} else if same := o.equalValues(known[at].Call, e.Call); same != nil && !plan.IsTrue(same) {
			if !slices.ContainsFunc(conditions, func(c plan.Scalar) bool { return plan.EqualScalars(c, same) }) {
				conditions = append(slices.Clip(conditions), same)
			}
		}
	}
	return conditions
}

// equalValues returns the comparison of the right operands of two equalities with the same operator, or nil.
func (o *optimizer) equalValues(first, second *plan.Call) plan.Scalar {
	column, a, b := first.Arguments[0].Type(), first.Arguments[1], second.Arguments[1]
	call := &plan.Call{Function: first.Function, Arguments: []plan.Scalar{a, b}, Operator: "="}
	if column.OID != a.Type().OID {
		if !plan.IsInteger(column) || !plan.IsInteger(a.Type()) {
			return nil
		}
		var err error
		if call, err = o.binder.Operator("=", a, b); err != nil {
			return nil
		}
	}
	if mayFail(call) || !o.Apply(plan.CloseEqualities) {
		return nil
	}
	return o.binder.Fold(call)
}

// keepsGroups reports whether an expression has the same value for all rows that have equal values in some columns. For
// example, k = 1 does for a numeric column k, but k::text = '1.0' tells 1.0 from 1.00.
func (o *optimizer) keepsGroups(s plan.Scalar, keys plan.ColumnSet) bool {
	keeps := func(list ...plan.Scalar) bool {
		return !slices.ContainsFunc(list, func(x plan.Scalar) bool { return !o.keepsGroups(x, keys) })
	}
	isCompared := func(x plan.Scalar, by *types.Bound, side int) bool {
		v, ok := plan.StripTextCast(x).(*plan.Variable)
		return (ok && by.Compares != "" && by.Args[side].CollatesLike(v.T)) || keeps(x)
	}
	switch x := s.(type) {
	case *plan.And:
		return keeps(x.Arguments...)
	case *plan.Or:
		return keeps(x.Arguments...)
	case *plan.IsNull:
		_, isColumn := x.Argument.(*plan.Variable)
		return isColumn || keeps(x.Argument)
	case *plan.InList:
		return isCompared(x.Left, x.Equal, 0) && keeps(x.Items...)
	case *plan.AnyAll:
		return isCompared(x.Left, x.Operator, 0) && keeps(x.Array)
	case *plan.Call:
		if len(x.Arguments) == 2 {
			return isCompared(x.Arguments[0], x.Function, 0) && isCompared(x.Arguments[1], x.Function, 1)
		}
	}
	used := plan.ColumnsOf(s)
	return !slices.ContainsFunc(used.IDs(), func(id plan.ColumnID) bool {
		return keys.Has(id) && o.TypeOf(id).Family != types.IntFamily && !plan.EqualityIsIdentity(o.TypeOf(id))
	})
}

func notVolatile(c plan.Scalar) bool { return !plan.IsVolatile(c) }

// outputsBut returns the output columns of n, except those in the given set.
func outputsBut(n plan.Node, but plan.ColumnSet) plan.ColumnSet {
	out := plan.ColumnSetOf(n.Output()...)
	out.Subtract(but)
	return out
}

func (o *optimizer) pushProject(x *plan.Project, conditions []plan.Scalar) plan.Node {
	below, above := o.translate(x, conditions)
	return plan.WithFilter(&plan.Project{Input: o.push(x.Input, below), Keep: x.Keep, Items: x.Items}, above)
}

// refold repeats constant folding after a substitution.
func (o *optimizer) refold(s plan.Scalar) plan.Scalar {
	o.Poll()
	var all func(plan.Scalar) plan.Scalar
	all = func(x plan.Scalar) plan.Scalar {
		return o.binder.Fold(plan.MapChildren(x, all, func(n plan.Node) plan.Node { return n }))
	}
	return all(s)
}

func (o *optimizer) pushSetOperation(x *plan.SetOperation, conditions []plan.Scalar) plan.Node {
	below, above := plan.Partition(conditions, notVolatile)
	side := func(n plan.Node, columns []plan.ColumnID, conditions []plan.Scalar) plan.Node {
		values := map[plan.ColumnID]plan.Scalar{}
		for i, id := range x.Columns {
			values[id] = o.Variable(columns[i])
		}
		list := make([]plan.Scalar, len(conditions))
		for i, c := range conditions {
			list[i] = plan.Substitute(c, values)
		}
		return o.push(n, list)
	}
	right := below
	if x.Operator == plan.Except {
		// Push a condition into the right side of EXCEPT only if it cannot distinguish equal values. For example,
		// x::text = '1.0' keeps the numeric 1.0 on the left but would discard the equal 1.00 on the right, which must
		// still remove the left row.
		right, _ = plan.Partition(below, func(c plan.Scalar) bool {
			used := plan.ColumnsOf(c)
			return !slices.ContainsFunc(used.IDs(), func(id plan.ColumnID) bool {
				return !plan.EqualityIsIdentity(o.TypeOf(id))
			})
		})
	}
	c := *x
	c.Left, c.Right = side(x.Left, x.LeftColumns, below), side(x.Right, x.RightColumns, right)
	return plan.WithFilter(&c, above)
}

func (o *optimizer) pushJoin(x *plan.Join, conditions []plan.Scalar) plan.Node {
	if x.Kind != plan.Inner && x.Kind != plan.Full {
		x = o.reduceInputs(o.compareJoinKeys(x))
	}
	left, right := plan.ColumnSetOf(x.Left.Output()...), plan.ColumnSetOf(x.Right.Output()...)
	switch x.Kind {
	case plan.Inner:
		if x.Lateral {
			return o.pushLateral(x, conditions, right)
		}
		return o.pushInner(x, conditions)
	case plan.Left:
		if rejectNulls(conditions, x.Right) && o.Apply(plan.SimplifyOuterJoin) {
			inner := *x
			inner.Kind, inner.Method = plan.Inner, plan.NestedLoop
			return o.push(&inner, conditions)
		}
		toLeft, above := plan.Partition(conditions, func(c plan.Scalar) bool {
			used := plan.ColumnsOf(c)
			return (notVolatile(c) || used.Intersects(left)) && !used.Intersects(right)
		})
		toRight, on := plan.Partition(o.withConstants(x, toLeft, right), func(c plan.Scalar) bool {
			used := plan.ColumnsOf(c)
			return (notVolatile(c) || used.Intersects(right)) && !used.Intersects(left)
		})
		return plan.WithFilter(
			&plan.Join{
				Kind: plan.Left, Method: plan.NestedLoop, Left: o.push(x.Left, toLeft), Right: o.push(x.Right, toRight),
				On:      on,
				Lateral: x.Lateral,
			},
			above,
		)
	case plan.Semi, plan.Anti:
		if o.isInnerJoin(x) {
			return o.push(&plan.Join{Kind: plan.Inner, Method: plan.NestedLoop, Left: x.Left, Right: x.Right, On: x.On},
				conditions)
		}
		toLeft, above := plan.Partition(conditions, notVolatile)
		toRight, on := plan.Partition(o.withConstants(x, toLeft, right), func(c plan.Scalar) bool {
			return notVolatile(c) && !plan.ColumnsOf(c).Intersects(left) && !plan.ColumnsOf(c).Empty()
		})
		if x.Kind == plan.Semi {
			var more []plan.Scalar
			more, on = plan.Partition(on, func(c plan.Scalar) bool {
				return notVolatile(c) && !plan.ColumnsOf(c).Intersects(right)
			})
			toLeft = append(toLeft, more...)
		}
		c := *x
		c.Left, c.Right, c.On = o.push(x.Left, toLeft), o.push(x.Right, toRight), on
		return plan.WithFilter(&c, above)
	case plan.Full:
		if j := keptSideFirst(x, conditions); j != nil && o.Apply(plan.SimplifyOuterJoin) {
			return o.push(j, conditions)
		}
	}
	c := *x
	c.Left, c.Right = o.push(x.Left, nil), o.push(x.Right, nil)
	return plan.WithFilter(&c, conditions)
}

// isInnerJoin reports whether a JoinGroup can replace a join. With at most one match per row, a semi join is an inner
// join, which allows more join orders.
func (o *optimizer) isInnerJoin(x *plan.Join) bool {
	if x.Lateral || x.Kind != plan.Semi {
		return !x.Lateral && x.Kind == plan.Inner
	}
	return o.IsUnique(x.Right, plan.WithEqualColumns(plan.ColumnSetOf(x.Left.Output()...), x.On)) &&
		o.Apply(plan.SemiJoinAsInner)
}

// withConstants returns the conditions of a left, semi or anti join whose left rows satisfy toLeft. If that has
// a.tenant = $1, then b.tenant = a.tenant becomes b.tenant = $1, which the right input can check by itself. Only a semi
// join also carries constants to its left input, because the others keep the left rows that have no match.
func (o *optimizer) withConstants(x *plan.Join, toLeft []plan.Scalar, right plan.ColumnSet) []plan.Scalar {
	if x.NullAware {
		return x.On
	}
	_, _, constants := parseEqualities(toLeft)
	mayFix := right.Has
	if x.Kind == plan.Semi {
		_, _, own := parseEqualities(x.On)
		constants, mayFix = append(constants, own...), anyColumn
		below := o.constantColumns(x.Right)
		for _, id := range right.IDs() {
			if below[id] != nil {
				constants = append(constants, below[id])
			}
		}
	}
	on, _ := o.carryConstants(x.On, constants, mayFix)
	return on
}

// reduceOuterJoins turns the left joins in a tree into inner joins if a condition rejects their NULL-extended rows. The
// rows of the tree must matter only if they satisfy the conditions. It returns n itself if there is no such join.
func (o *optimizer) reduceOuterJoins(n plan.Node, conditions []plan.Scalar) plan.Node {
	o.Poll()
	switch x := n.(type) {
	case *plan.Filter:
		if input := o.reduceOuterJoins(x.Input, conditions); input != x.Input {
			return &plan.Filter{Input: input, Conditions: x.Conditions}
		}
	case *plan.Join:
		if x.Kind == plan.Right || x.Kind == plan.Full {
			return n
		}
		c := *x
		if x.Kind == plan.Left && rejectNulls(conditions, x.Right) && o.Apply(plan.SimplifyOuterJoin) {
			c.Kind, c.Method = plan.Inner, plan.NestedLoop
		}
		c.Left = o.reduceOuterJoins(x.Left, conditions)
		if c.Kind == plan.Inner {
			c.Right = o.reduceOuterJoins(x.Right, conditions)
		}
		if c.Kind != x.Kind || c.Left != x.Left || c.Right != x.Right {
			return &c
		}
	}
	return n
}

// rejectNulls reports whether one of the conditions rejects a row in which all columns of n are NULL.
func rejectNulls(conditions []plan.Scalar, n plan.Node) bool {
	columns := plan.ColumnSetOf(n.Output()...)
	return slices.ContainsFunc(conditions, func(c plan.Scalar) bool { return plan.RejectsNulls(c, columns) })
}

// reduceInputs applies reduceOuterJoins to those inputs of a left, semi or anti join whose rows must match to matter.
func (o *optimizer) reduceInputs(x *plan.Join) *plan.Join {
	if x.NullAware {
		return x
	}
	c := *x
	c.Right = o.reduceOuterJoins(x.Right, x.On)
	if x.Kind == plan.Semi {
		c.Left = o.reduceOuterJoins(x.Left, x.On)
	}
	return &c
}

// keptSideFirst turns a full join into a left join if a condition rejects the rows in which one side is NULL-extended.
// Otherwise it returns nil.
func keptSideFirst(x *plan.Join, conditions []plan.Scalar) *plan.Join {
	for _, sides := range [][2]plan.Node{{x.Left, x.Right}, {x.Right, x.Left}} {
		if rejectNulls(conditions, sides[0]) {
			return &plan.Join{Kind: plan.Left, Method: plan.NestedLoop, Left: sides[0], Right: sides[1], On: x.On}
		}
	}
	return nil
}

// pushLateral pushes conditions into an inner lateral join. The right input can check conditions on both sides, because
// it runs once for each left row.
func (o *optimizer) pushLateral(x *plan.Join, conditions []plan.Scalar, right plan.ColumnSet) plan.Node {
	all := append(slices.Clone(x.On), conditions...)
	toLeft, rest := plan.Partition(all, func(c plan.Scalar) bool {
		return notVolatile(c) && !plan.ColumnsOf(c).Intersects(right)
	})
	toRight, rest := plan.Partition(rest, func(c plan.Scalar) bool { return notVolatile(c) })
	return plan.WithFilter(
		&plan.Join{
			Kind: plan.Inner, Method: plan.NestedLoop, Left: o.push(x.Left, toLeft), Right: o.push(x.Right, toRight),
			Lateral: true, DefersErrors: x.DefersErrors,
		},
		rest,
	)
}

// pushInner flattens a tree of inner joins into a JoinGroup, and pushes conditions into its members.
func (o *optimizer) pushInner(x *plan.Join, conditions []plan.Scalar) plan.Node {
	inputs, all := o.flattenInner(x, conditions)
	if slices.ContainsFunc(all, plan.IsNeverTrue) {
		return emptyNode(x)
	}
	if len(inputs) == 1 {
		return o.push(inputs[0], all)
	}
	all, implied := o.closeEqualities(o.compareKeys(all, keepScalar))
	outputs := make([]plan.ColumnSet, len(inputs))
	for i, in := range inputs {
		outputs[i] = plan.ColumnSetOf(in.Output()...)
	}
	touched := func(c plan.Scalar) []int {
		var list []int
		used := plan.ColumnsOf(c)
		for i := range inputs {
			if used.Intersects(outputs[i]) {
				list = append(list, i)
			}
		}
		return list
	}
	pushed := make([][]plan.Scalar, len(inputs))
	g := &plan.JoinGroup{}
	var above []plan.Scalar
	for _, c := range all {
		// As in PostgreSQL, a volatile condition on one input is evaluated for the rows of that input.
		if plan.IsVolatile(c) && len(touched(c)) != 1 {
			above = append(above, c)
			continue
		}
		parts := []plan.Scalar{c}
		if len(touched(c)) > 1 {
			parts = o.factorOr(c)
		}
		for _, part := range parts {
			switch list := touched(part); len(list) {
			case 0:
				// The condition uses no column of any input, so it has the same value for all rows. Check it as early
				// as possible, in the first input.
				pushed[0] = append(pushed[0], part)
			case 1:
				pushed[list[0]] = append(pushed[list[0]], part)
			default:
				g.On = append(g.On, part)
				if or, ok := part.(*plan.Or); ok {
					for _, i := range list {
						pushed[i] = append(pushed[i], o.deriveFromOr(or, outputs[i])...)
					}
				}
			}
		}
	}
	for _, c := range implied {
		if list := touched(c); len(list) == 2 {
			g.Links = append(g.Links, [2]int{list[0], list[1]})
		}
	}
	for i, in := range inputs {
		g.Members = append(g.Members, o.push(in, pushed[i]))
	}
	return plan.WithFilter(o.boundedGroup(g), above)
}

// pushGroup pushes additional conditions into the members of an existing JoinGroup.
func (o *optimizer) pushGroup(x *plan.JoinGroup, conditions []plan.Scalar) plan.Node {
	g := &plan.JoinGroup{On: x.On, Links: x.Links}
	for _, in := range x.Members {
		own := plan.ColumnSetOf(in.Output()...)
		others := outputsBut(x, own)
		var below []plan.Scalar
		below, conditions = plan.Partition(conditions, func(c plan.Scalar) bool {
			return notVolatile(c) && plan.ColumnsOf(c).Intersects(own) && !plan.ColumnsOf(c).Intersects(others)
		})
		g.Members = append(g.Members, o.push(in, below))
	}
	return plan.WithFilter(g, conditions)
}

// flattenInner returns the inputs and all conditions of a tree of inner joins. It treats a left join as an inner join
// if a condition rejects its NULL-extended rows.
func (o *optimizer) flattenInner(x *plan.Join, conditions []plan.Scalar) ([]plan.Node, []plan.Scalar) {
	var inputs []plan.Node
	all := slices.Clone(conditions)
	var flatten func(plan.Node)
	flatten = func(n plan.Node) {
		switch j := n.(type) {
		case *plan.Join:
			if o.isInnerJoin(j) {
				for _, c := range j.On {
					all = plan.Conjuncts(c, all)
				}
				flatten(j.Left)
				flatten(j.Right)
				return
			}
		case *plan.Filter:
			if in, ok := j.Input.(*plan.Join); ok && o.isInnerJoin(in) {
				all = append(all, j.Conditions...)
				flatten(in)
				return
			}
		}
		inputs = append(inputs, n)
	}
	flatten(x)
	for i := 0; i < len(inputs); i++ {
		if reduced := o.reduceOuterJoins(inputs[i], all); reduced != inputs[i] {
			inputs = slices.Delete(inputs, i, i+1)
			flatten(reduced)
			i = -1
		}
	}
	for i := 0; i < len(inputs) && len(inputs) > 1; i++ {
		if plan.IsEmptyRow(inputs[i]) { // A subquery without FROM adds nothing to the join.
			inputs = slices.Delete(inputs, i, i+1)
			i--
		}
	}
	return inputs, all
}

// boundedGroup splits a group with more than maxGroup members into nested groups.
func (o *optimizer) boundedGroup(g *plan.JoinGroup) *plan.JoinGroup {
	if len(g.Members) > maxGroup {
		g = o.leadingFirst(o.connectedGroup(g))
	}
	for len(g.Members) > maxGroup {
		o.Poll()
		inner := &plan.JoinGroup{Members: g.Members[:maxGroup]}
		have := plan.ColumnSetOf(inner.Output()...)
		rest := plan.ColumnSet{}
		for _, in := range g.Members[maxGroup:] {
			rest.AddAll(in.Output())
		}
		inner.On, g.On = plan.Partition(g.On, func(c plan.Scalar) bool {
			return !plan.ColumnsOf(c).Intersects(rest) && plan.ColumnsOf(c).Intersects(have)
		})
		var links [][2]int
		for _, l := range g.Links {
			if l[1] < maxGroup {
				inner.Links = append(inner.Links, l)
			} else {
				links = append(links, [2]int{max(l[0]-maxGroup+1, 0), l[1] - maxGroup + 1})
			}
		}
		g = &plan.JoinGroup{Members: append([]plan.Node{inner}, g.Members[maxGroup:]...), On: g.On, Links: links}
	}
	return g
}

// connectedGroup reorders the members of a group so that, where possible, a condition connects each with an earlier
// one.
func (o *optimizer) connectedGroup(g *plan.JoinGroup) *plan.JoinGroup {
	uses := make([]plan.ColumnSet, len(g.On))
	for i, c := range g.On {
		uses[i] = plan.ColumnsOf(c)
	}
	positions := make([]int, len(g.Members)) // each member's position in the new order, starting at 1
	var have plan.ColumnSet
	joined := func(i int) bool {
		o.Poll()
		own := plan.ColumnSetOf(g.Members[i].Output()...)
		return slices.ContainsFunc(uses, func(u plan.ColumnSet) bool {
			return u.Intersects(own) && u.Intersects(have)
		}) ||
			slices.ContainsFunc(g.Links, func(l [2]int) bool {
				return (l[0] == i && positions[l[1]] > 0) || (l[1] == i && positions[l[0]] > 0)
			})
	}
	out := &plan.JoinGroup{On: g.On}
	for range g.Members {
		next := -1
		for i := range g.Members {
			if positions[i] == 0 && (next < 0 || joined(i)) {
				next = i
				if joined(i) {
					break
				}
			}
		}
		out.Members = append(out.Members, g.Members[next])
		positions[next] = len(out.Members)
		have.AddAll(g.Members[next].Output())
	}
	for _, l := range g.Links {
		a, b := positions[l[0]]-1, positions[l[1]]-1
		out.Links = append(out.Links, [2]int{min(a, b), max(a, b)})
	}
	return out
}
