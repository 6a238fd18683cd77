package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/types"
)

// joinGroup is inner joins before their order is chosen. It exists only while
// a plan is made.
type joinGroup struct {
	Estimate
	inputs []Node
	on     []Scalar
	// links are pairs of inputs that are joined by columns which have one constant
	// value in both: there is no condition left that says so.
	links [][2]int
}

// maxGroup bounds how many inputs a joinGroup has: of more, some are a group of
// their own.
const maxGroup = 32

// Output returns the columns of all inputs.
func (n *joinGroup) Output() []ColumnID {
	var ids []ColumnID
	for _, in := range n.inputs {
		ids = append(ids, in.Output()...)
	}
	return ids
}

// Inputs returns the relations to be joined.
func (n *joinGroup) Inputs() []Node { return n.inputs }

// emptyNode yields no rows of n's columns.
func emptyNode(n Node) Node { return &Values{Columns: uniqueIDs(n.Output())} }

// filtered puts conditions above a node.
func filtered(n Node, conditions []Scalar) Node {
	if len(conditions) == 0 {
		return n
	}
	return &Filter{Input: n, Conditions: conditions}
}

// push moves conditions into a tree, as far down as they hold the same rows back.
// Every condition in is checked somewhere in the result.
func (o *optimizer) push(n Node, conditions []Scalar) Node {
	o.poll()
	if slices.ContainsFunc(conditions, isNeverTrue) {
		return emptyNode(n)
	}
	switch x := n.(type) {
	case *joinGroup:
		return o.pushGroup(x, conditions)
	case *Filter:
		return o.push(x.Input, append(slices.Clone(x.Conditions), conditions...))
	case *Project:
		return o.pushProject(x, conditions)
	case *Join:
		return o.pushJoin(x, conditions)
	case *Scan:
		own, above := split(conditions, func(c Scalar) bool { return !HasSubquery(c) && !isVolatile(c) })
		for i, c := range own {
			own[i] = o.compareDates(c)
		}
		if len(own) > 0 {
			c := *x
			c.Filter = append(slices.Clone(x.Filter), own...)
			return filtered(&c, above)
		}
		return filtered(x, above)
	case *VirtualScan:
		own, above := split(conditions, func(c Scalar) bool { return !HasSubquery(c) && !isVolatile(c) })
		if len(own) > 0 {
			c := *x
			c.Filter = append(slices.Clone(x.Filter), own...)
			return filtered(&c, above)
		}
		return filtered(x, above)
	case *Sort:
		below, above := split(conditions, notVolatile)
		return filtered(&Sort{Input: o.push(x.Input, below), Keys: x.Keys}, above)
	case *Limit:
		if x.Barrier {
			below, above := split(conditions, isLeakproof)
			return filtered(barrier(o.push(x.Input, below)), above)
		}
	case *LockRows: // Rows that the query drops are not locked.
		below, above := split(conditions, notVolatile)
		lock := *x
		lock.Input = o.push(x.Input, below)
		return filtered(&lock, above)
	case *Aggregate:
		groups := columnSetOf(x.GroupBy...)
		below, above := split(conditions, func(c Scalar) bool {
			used := columnsOf(c)
			return len(x.GroupingSets) == 0 && notVolatile(c) && !used.empty() && used.intersects(groups) &&
				!used.intersects(outputsBut(x, groups))
		})
		c := *x
		c.Input = o.push(x.Input, below)
		return filtered(&c, above)
	case *DistinctRows:
		on := columnSetOf(x.On...)
		below, above := split(conditions, func(c Scalar) bool {
			return notVolatile(c) && !columnsOf(c).intersects(outputsBut(x, on))
		})
		c := *x
		c.Input = o.push(x.Input, below)
		return filtered(&c, above)
	case *Window:
		partition := columnSetOf(x.PartitionBy...)
		below, above := split(conditions, func(c Scalar) bool {
			return notVolatile(c) && !columnsOf(c).intersects(outputsBut(x, partition))
		})
		c := *x
		c.Input = o.push(x.Input, below)
		return filtered(&c, above)
	case *ProjectSet:
		sets := columnSetOf(setColumns(x.Sets)...)
		below, above := split(conditions, func(c Scalar) bool {
			return notVolatile(c) && !columnsOf(c).intersects(sets)
		})
		c := *x
		c.Input = o.push(x.Input, below)
		return filtered(&c, above)
	case *SetOperation:
		return o.pushSetOperation(x, conditions)
	case *With:
		for _, t := range x.Tables {
			t.Query = o.push(t.Query, nil)
		}
		return &With{Tables: x.Tables, Input: o.push(x.Input, conditions)}
	}
	return filtered(mapNode(n, func(in Node) Node { return o.push(in, nil) }, keepScalar), conditions)
}

func notVolatile(c Scalar) bool { return !isVolatile(c) }

// outputsBut are a node's columns without some.
func outputsBut(n Node, but columnSet) columnSet {
	out := columnSetOf(n.Output()...)
	out.subtract(but)
	return out
}

func split(list []Scalar, f func(Scalar) bool) (yes, no []Scalar) {
	for _, c := range list {
		if f(c) {
			yes = append(yes, c)
		} else {
			no = append(no, c)
		}
	}
	return yes, no
}

// substitute replaces columns by expressions.
func substitute(s Scalar, values map[ColumnID]Scalar) Scalar {
	return mapScalar(s, func(x Scalar) Scalar {
		if v, ok := x.(*Variable); ok {
			if r := values[v.ID]; r != nil {
				return r
			}
		}
		return nil
	})
}

func (o *optimizer) pushProject(x *Project, conditions []Scalar) Node {
	below, above := x.translate(o, conditions)
	return filtered(&Project{Input: o.push(x.Input, below), Keep: x.Keep, Items: x.Items}, above)
}

// refold folds constants again after columns were replaced.
func (o *optimizer) refold(s Scalar) Scalar {
	o.poll()
	var all func(Scalar) Scalar
	all = func(x Scalar) Scalar {
		return o.fold(mapChildren(x, all, func(n Node) Node { return n }))
	}
	return all(s)
}

func (o *optimizer) pushSetOperation(x *SetOperation, conditions []Scalar) Node {
	below, above := split(conditions, notVolatile)
	side := func(n Node, columns []ColumnID, conditions []Scalar) Node {
		values := map[ColumnID]Scalar{}
		for i, id := range x.Columns {
			values[id] = o.variable(columns[i])
		}
		list := make([]Scalar, len(conditions))
		for i, c := range conditions {
			list[i] = substitute(c, values)
		}
		return o.push(n, list)
	}
	right := below
	if x.Operator == Except {
		// A condition may hold for 1.0 and not for 1.00, which takes it away.
		right, _ = split(below, func(c Scalar) bool {
			used := columnsOf(c)
			return !slices.ContainsFunc(used.ids(), func(id ColumnID) bool { return !equalMeansSame(o.typeOf(id)) })
		})
	}
	c := *x
	c.Left, c.Right = side(x.Left, x.LeftColumns, below), side(x.Right, x.RightColumns, right)
	return filtered(&c, above)
}

func (o *optimizer) pushJoin(x *Join, conditions []Scalar) Node {
	left, right := columnSetOf(x.Left.Output()...), columnSetOf(x.Right.Output()...)
	switch x.Kind {
	case Inner:
		if x.Lateral {
			return o.pushLateral(x, conditions, right)
		}
		return o.pushInner(x, conditions)
	case Left:
		// A condition that no row of NULLs meets makes it an inner join.
		if slices.ContainsFunc(conditions, func(c Scalar) bool { return rejectsNulls(c, right) }) {
			return o.push(
				&Join{Kind: Inner, Method: NestedLoop, Left: x.Left, Right: x.Right, On: x.On, Lateral: x.Lateral},
				conditions)
		}
		toLeft, above := split(conditions, func(c Scalar) bool {
			return notVolatile(c) && !columnsOf(c).intersects(right)
		})
		toRight, on := split(x.On, func(c Scalar) bool {
			return notVolatile(c) && !columnsOf(c).intersects(left)
		})
		return filtered(
			&Join{
				Kind: Left, Method: NestedLoop, Left: o.push(x.Left, toLeft), Right: o.push(x.Right, toRight), On: on,
				Lateral: x.Lateral,
			},
			above,
		)
	case Semi, Anti:
		if x.Kind == Semi && !x.Lateral && o.isUnique(x.Right, equalTo(columnSetOf(x.Left.Output()...), x.On)) {
			// With one match at most it is an inner join, which has more orders.
			return o.push(&Join{Kind: Inner, Method: NestedLoop, Left: x.Left, Right: x.Right, On: x.On}, conditions)
		}
		toLeft, above := split(conditions, notVolatile)
		toRight, on := split(x.On, func(c Scalar) bool {
			return notVolatile(c) && !columnsOf(c).intersects(left) && !columnsOf(c).empty()
		})
		if x.Kind == Semi {
			var more []Scalar
			more, on = split(on, func(c Scalar) bool { return notVolatile(c) && !columnsOf(c).intersects(right) })
			toLeft = append(toLeft, more...)
		}
		c := *x
		c.Left, c.Right, c.On = o.push(x.Left, toLeft), o.push(x.Right, toRight), on
		return filtered(&c, above)
	}
	c := *x
	c.Left, c.Right = o.push(x.Left, nil), o.push(x.Right, nil)
	return filtered(&c, conditions)
}

// pushLateral: the right side is run for each row of the left side.
func (o *optimizer) pushLateral(x *Join, conditions []Scalar, right columnSet) Node {
	all := append(slices.Clone(x.On), conditions...)
	toLeft, rest := split(all, func(c Scalar) bool { return notVolatile(c) && !columnsOf(c).intersects(right) })
	toRight, rest := split(rest, func(c Scalar) bool { return notVolatile(c) })
	return filtered(
		&Join{
			Kind: Inner, Method: NestedLoop, Left: o.push(x.Left, toLeft), Right: o.push(x.Right, toRight),
			Lateral: true,
		},
		rest,
	)
}

// pushInner collects a tree of inner joins into a group.
func (o *optimizer) pushInner(x *Join, conditions []Scalar) Node {
	inputs, all := flattenInner(x, conditions)
	if slices.ContainsFunc(all, isNeverTrue) {
		return emptyNode(x)
	}
	if len(inputs) == 1 {
		return o.push(inputs[0], all)
	}
	all, implied := o.closeEqualities(all)
	outputs := make([]columnSet, len(inputs))
	for i, in := range inputs {
		outputs[i] = columnSetOf(in.Output()...)
	}
	touched := func(c Scalar) []int {
		var list []int
		used := columnsOf(c)
		for i := range inputs {
			if used.intersects(outputs[i]) {
				list = append(list, i)
			}
		}
		return list
	}
	pushed := make([][]Scalar, len(inputs))
	g := &joinGroup{}
	var above []Scalar
	for _, c := range all {
		if isVolatile(c) {
			above = append(above, c)
			continue
		}
		switch list := touched(c); len(list) {
		case 0:
			// One answer for all rows: the earlier it is no, the better.
			pushed[0] = append(pushed[0], c)
		case 1:
			pushed[list[0]] = append(pushed[list[0]], c)
		default:
			for _, part := range o.factorOr(c) {
				list := touched(part)
				if len(list) == 1 {
					pushed[list[0]] = append(pushed[list[0]], part)
					continue
				}
				g.on = append(g.on, part)
				if or, ok := part.(*Or); ok {
					for _, i := range list {
						pushed[i] = append(pushed[i], o.impliedFor(or, outputs[i])...)
					}
				}
			}
		}
	}
	for _, c := range implied {
		if list := touched(c); len(list) == 2 {
			g.links = append(g.links, [2]int{list[0], list[1]})
		}
	}
	for i, in := range inputs {
		g.inputs = append(g.inputs, o.push(in, pushed[i]))
	}
	return filtered(g.bounded(), above)
}

// pushGroup moves more conditions into a group that was made before.
func (o *optimizer) pushGroup(x *joinGroup, conditions []Scalar) Node {
	g := &joinGroup{on: x.on, links: x.links}
	for _, in := range x.inputs {
		own := columnSetOf(in.Output()...)
		others := outputsBut(x, own)
		var below []Scalar
		below, conditions = split(conditions, func(c Scalar) bool {
			return notVolatile(c) && columnsOf(c).intersects(own) && !columnsOf(c).intersects(others)
		})
		g.inputs = append(g.inputs, o.push(in, below))
	}
	return filtered(g, conditions)
}

// flattenInner returns what a tree of inner joins joins, and all its conditions.
// Outer joins whose missing rows no condition lets pass are inner joins, too.
func flattenInner(x *Join, conditions []Scalar) ([]Node, []Scalar) {
	var inputs []Node
	all := slices.Clone(conditions)
	var flatten func(Node)
	flatten = func(n Node) {
		switch j := n.(type) {
		case *Join:
			if j.Kind == Inner && !j.Lateral {
				for _, c := range j.On {
					all = conjuncts(c, all)
				}
				flatten(j.Left)
				flatten(j.Right)
				return
			}
		case *Filter:
			if in, ok := j.Input.(*Join); ok && in.Kind == Inner && !in.Lateral {
				all = append(all, j.Conditions...)
				flatten(in)
				return
			}
		}
		inputs = append(inputs, n)
	}
	flatten(x)
	for i := 0; i < len(inputs); i++ {
		j, ok := inputs[i].(*Join)
		if !ok || j.Kind != Left || j.Lateral {
			continue
		}
		right := columnSetOf(j.Right.Output()...)
		if slices.ContainsFunc(all, func(c Scalar) bool { return rejectsNulls(c, right) }) {
			inputs = slices.Delete(inputs, i, i+1)
			flatten(&Join{Kind: Inner, Method: NestedLoop, Left: j.Left, Right: j.Right, On: j.On})
			i = -1
		}
	}
	for i := 0; i < len(inputs) && len(inputs) > 1; i++ {
		if isEmptyRow(inputs[i]) { // of a FROM-less subquery
			inputs = slices.Delete(inputs, i, i+1)
			i--
		}
	}
	return inputs, all
}

// bounded makes groups of their own of what is too much for one.
func (g *joinGroup) bounded() *joinGroup {
	if len(g.inputs) > maxGroup {
		g = g.connected()
	}
	for len(g.inputs) > maxGroup {
		inner := &joinGroup{inputs: g.inputs[:maxGroup]}
		have := columnSetOf(inner.Output()...)
		rest := columnSet{}
		for _, in := range g.inputs[maxGroup:] {
			rest.addAll(in.Output())
		}
		inner.on, g.on = split(g.on, func(c Scalar) bool {
			return !columnsOf(c).intersects(rest) && columnsOf(c).intersects(have)
		})
		var links [][2]int
		for _, l := range g.links {
			if l[1] < maxGroup {
				inner.links = append(inner.links, l)
			} else {
				links = append(links, [2]int{max(l[0]-maxGroup+1, 0), l[1] - maxGroup + 1})
			}
		}
		g = &joinGroup{inputs: append([]Node{inner}, g.inputs[maxGroup:]...), on: g.on, links: links}
	}
	return g
}

// connected puts the inputs into an order in which each is joined with one before it,
// as far as the conditions allow.
func (g *joinGroup) connected() *joinGroup {
	uses := make([]columnSet, len(g.on))
	for i, c := range g.on {
		uses[i] = columnsOf(c)
	}
	places := make([]int, len(g.inputs)) // in the new order, from 1
	var have columnSet
	joined := func(i int) bool {
		own := columnSetOf(g.inputs[i].Output()...)
		return slices.ContainsFunc(uses, func(u columnSet) bool { return u.intersects(own) && u.intersects(have) }) ||
			slices.ContainsFunc(g.links, func(l [2]int) bool {
				return l[0] == i && places[l[1]] > 0 || l[1] == i && places[l[0]] > 0
			})
	}
	out := &joinGroup{on: g.on}
	for range g.inputs {
		next := -1
		for i := range g.inputs {
			if places[i] == 0 && (next < 0 || joined(i)) {
				next = i
				if joined(i) {
					break
				}
			}
		}
		out.inputs = append(out.inputs, g.inputs[next])
		places[next] = len(out.inputs)
		have.addAll(g.inputs[next].Output())
	}
	for _, l := range g.links {
		a, b := places[l[0]]-1, places[l[1]]-1
		out.links = append(out.links, [2]int{min(a, b), max(a, b)})
	}
	return out
}

// factorOr takes out of an OR what all its arms have in common:
// (a AND b) OR (a AND c) → a AND (b OR c).
func (o *optimizer) factorOr(c Scalar) []Scalar {
	o.poll()
	or, ok := c.(*Or)
	if !ok {
		return []Scalar{c}
	}
	common := conjuncts(or.Arguments[0], nil)
	for _, arm := range or.Arguments[1:] {
		list := conjuncts(arm, nil)
		common, _ = split(common, func(x Scalar) bool {
			return slices.ContainsFunc(list, func(y Scalar) bool { return equalScalar(x, y) })
		})
	}
	if len(common) == 0 {
		return []Scalar{c}
	}
	arms := make([]Scalar, len(or.Arguments))
	for i, arm := range or.Arguments {
		_, rest := split(conjuncts(arm, nil), func(x Scalar) bool {
			return slices.ContainsFunc(common, func(y Scalar) bool { return equalScalar(x, y) })
		})
		arms[i] = conjunction(rest)
		if arms[i] == nil {
			return common
		}
	}
	return append(common, o.fold(&Or{Arguments: arms}))
}

// worthImplying is up to which share of a table's rows an implied condition keeps that
// is worth the check.
const worthImplying = 0.9

// impliedFor returns what an OR over several tables says about one of them:
//
//	(a.x = 1 AND b.y = 2) OR (a.x = 3 AND b.y = 4)   a.x = 1 OR a.x = 3
//
// The OR itself must still be checked. How many rows it keeps is estimated with regard to
// what has been left out before.
func (o *optimizer) impliedFor(or *Or, own columnSet) []Scalar {
	o.poll()
	about := aboutOnly(or, own)
	if about == nil {
		return nil
	}
	list := o.factorOr(about)
	share := o.selectivity(list)
	if share > worthImplying {
		return nil
	}
	if o.impliedShares == nil {
		o.impliedShares = map[*Or]float64{}
	}
	if before, ok := o.impliedShares[or]; ok {
		share *= before
	}
	o.impliedShares[or] = share
	return list
}

// aboutOnly is the part of a condition that only uses some columns; nil: it says nothing
// about them. What may fail is left to the condition, which other ones may guard.
func aboutOnly(c Scalar, own columnSet) Scalar {
	or, ok := c.(*Or)
	if used := columnsOf(c); used.within(own) {
		if used.empty() || isVolatile(c) || HasSubquery(c) || mayFail(c) {
			return nil
		}
		return c
	}
	if !ok {
		return nil
	}
	var arms []Scalar
	for _, arm := range or.Arguments {
		var parts []Scalar
		for _, part := range conjuncts(arm, nil) {
			if about := aboutOnly(part, own); about != nil {
				parts = append(parts, about)
			}
		}
		switch about := conjunction(parts).(type) {
		case nil:
			return nil
		case *Or:
			arms = append(arms, about.Arguments...)
		default:
			arms = append(arms, about)
		}
	}
	return &Or{Arguments: arms}
}

// rejectsNulls reports whether a condition can't be true for a row whose columns
// of the set are all NULL.
func rejectsNulls(c Scalar, columns columnSet) bool {
	switch x := c.(type) {
	case *Call:
		return isStrict(x) && slices.ContainsFunc(x.Arguments, func(a Scalar) bool { return nullWith(a, columns) })
	case *And:
		return slices.ContainsFunc(x.Arguments, func(a Scalar) bool { return rejectsNulls(a, columns) })
	case *Or:
		return !slices.ContainsFunc(x.Arguments, func(a Scalar) bool { return !rejectsNulls(a, columns) })
	case *IsNull:
		return x.Negated && nullWith(x.Argument, columns)
	case *InList:
		return nullWith(x.Left, columns)
	case *AnyAll:
		return !x.All && nullWith(x.Left, columns)
	case *Variable:
		return columns.has(x.ID)
	}
	return false
}

func isStrict(c *Call) bool {
	return !c.Function.CalledOnNull && c.Function.Kind == types.ScalarFunction
}

// nullWith reports whether s is NULL where the columns are.
func nullWith(s Scalar, columns columnSet) bool {
	switch x := s.(type) {
	case *Variable:
		return columns.has(x.ID)
	case *Cast:
		return nullWith(x.Input, columns)
	case *Call:
		return isStrict(x) && slices.ContainsFunc(x.Arguments, func(a Scalar) bool { return nullWith(a, columns) })
	}
	return false
}
