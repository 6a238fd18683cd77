package opt

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// offerJoins offers all ways to carry out the joins of a group.
func (o *optimizer) offerJoins(c *choice, g *group) {
	for _, p := range g.pairs {
		o.offerLookup(c, g, p)
		o.offerHash(c, g, p, p.kind)
		switch p.kind {
		case plan.Inner:
			o.offerLookup(c, g, p.exchanged())
			o.offerHash(c, g, p.exchanged(), plan.Inner)
		case plan.Left:
			o.offerHash(c, g, p.exchanged(), plan.Right)
		case plan.Full:
			o.offerHash(c, g, p.exchanged(), plan.Full)
		case plan.Semi:
			o.offerDistinctRight(c, g, p)
		}
		o.offerMerge(c, g, p)
		o.offerLoop(c, g, p)
		o.offerRestricted(c, g, p)
	}
}

// exchanged is the join seen from the right side.
func (p *joinPair) exchanged() *joinPair {
	x := *p
	x.left, x.right, x.equalLeft, x.equalRight = p.right, p.left, p.equalRight, p.equalLeft
	return &x
}

// comparedForms returns two sides of an equality as hash tables and merges compare
// them, which have the same kind of values. ok is false if there is no such form.
func (o *optimizer) comparedForms(l, r plan.Scalar) (a, b plan.Scalar, ok bool) {
	lt, rt := l.Type(), r.Type()
	if lt.OID == rt.OID || plan.IsText(lt) && plan.IsText(rt) {
		return plan.StripTextCast(l), plan.StripTextCast(r), true
	}
	if cast, found := types.FindCast(lt, rt, types.ImplicitCast); found && plan.IsInteger(lt) && plan.IsInteger(rt) {
		return o.binder.Fold(&plan.Cast{Input: l, Cast: cast, Implicit: true}), r, true
	}
	if cast, found := types.FindCast(rt, lt, types.ImplicitCast); found && plan.IsInteger(lt) && plan.IsInteger(rt) {
		return l, o.binder.Fold(&plan.Cast{Input: r, Cast: cast, Implicit: true}), true
	}
	return nil, nil, false
}

// offerHash builds a hash table of the right side.
func (o *optimizer) offerHash(c *choice, g *group, p *joinPair, kind plan.JoinKind) {
	if len(p.equalLeft) == 0 || p.nullAware && (len(p.rest) > 0 || len(p.equalLeft) != 1) {
		return
	}
	left, right := o.best(p.left, required{fraction: c.fraction}), o.best(p.right, everything)
	l, r := left.Estimated(), right.Estimated()
	off := o.penalty(plan.HashJoins)
	startup := off + l.Startup + r.Cost + r.Rows*hashCost
	total := startup + l.Cost - l.Startup + l.Rows*probeCost + g.rows*0.1
	if c.hopeless(startup, total) {
		return
	}
	j := &plan.Join{Kind: kind, Method: plan.Hash, On: p.rest, NullAware: p.nullAware}
	lp, rp := o.NewProjector(left), o.NewProjector(right)
	for i := range p.equalLeft {
		j.EqualLeft = append(j.EqualLeft, lp.Column(guardedKey(p.equalLeft[i], p.rest, lp.Available)))
		j.EqualRight = append(j.EqualRight, rp.Column(guardedKey(p.equalRight[i], p.rest, rp.Available)))
	}
	j.Left, j.Right = o.projected(lp), o.projected(rp)
	c.offer(costed(j, g.rows, startup, total))
}

// projected is a projector's node with an estimate.
func (o *optimizer) projected(p *plan.Projector) plan.Node {
	n := p.Finish()
	if n != p.Input {
		e := p.Input.Estimated()
		costed(n, e.Rows, e.Startup, e.Cost+e.Rows*0.05)
	}
	return n
}

// offerMerge joins both sides sorted by columns that are equal, in orders that they
// may have for nothing or that are wanted above.
func (o *optimizer) offerMerge(c *choice, g *group, p *joinPair) {
	if p.nullAware || len(p.equalLeft) == 0 {
		return
	}
	var left, right []plan.OrderKey
	for i := range p.equalLeft {
		l, r := comparedColumn(p.equalLeft[i]), comparedColumn(p.equalRight[i])
		if l == 0 || r == 0 {
			return
		}
		left, right = append(left, plan.OrderKey{ID: l}), append(right, plan.OrderKey{ID: r})
	}
	for _, order := range o.mergeOrders(c, p, left, right) {
		lo, ro := make([]plan.OrderKey, len(order)), make([]plan.OrderKey, len(order))
		for i, k := range order {
			lo[i], ro[i] = left[k], right[k]
		}
		o.offerMergeBy(c, g, p, lo, ro)
	}
}

func (o *optimizer) offerMergeBy(c *choice, g *group, p *joinPair, left, right []plan.OrderKey) {
	j := &plan.Join{
		Kind: p.kind, Method: plan.Merge, On: p.rest, EqualLeft: keyColumns(left), EqualRight: keyColumns(right),
	}
	j.Left = o.best(p.left, required{order: left, fraction: c.fraction})
	j.Right = o.best(p.right, required{order: right, fraction: c.fraction})
	l, r := j.Left.Estimated(), j.Right.Estimated()
	off := o.penalty(plan.MergeJoins)
	startup := off + l.Startup + r.Startup
	total := off + l.Cost + r.Cost + (l.Rows+r.Rows)*mergeCost + g.rows*0.1
	if !c.hopeless(startup, total) {
		c.offer(costed(j, g.rows, startup, total))
	}
}

// comparedColumn is the column that one side of an equality is, 0 if it is none:
// integers of all sizes compare with each other as they are.
func comparedColumn(s plan.Scalar) plan.ColumnID {
	if k, ok := s.(*plan.Cast); ok && k.Implicit && plan.IsInteger(k.Input.Type()) && plan.IsInteger(k.Cast.To) {
		s = k.Input
	}
	if v, ok := s.(*plan.Variable); ok {
		return v.ID
	}
	return 0
}

// mergeOrders returns permutations of the equal columns.
func (o *optimizer) mergeOrders(c *choice, p *joinPair, left, right []plan.OrderKey) [][]int {
	var orders [][]int
	add := func(keys []plan.OrderKey, side []plan.OrderKey) {
		var order []int
		for _, k := range keys {
			at := slices.IndexFunc(side, func(s plan.OrderKey) bool { return o.equals.same(s.ID, k.ID) })
			if at < 0 || k.Descending || slices.Contains(order, at) {
				break
			}
			order = append(order, at)
		}
		if len(order) == 0 && keys != nil {
			return
		}
		for i := range side {
			if !slices.Contains(order, i) {
				order = append(order, i)
			}
		}
		if !slices.ContainsFunc(orders, func(other []int) bool { return slices.Equal(other, order) }) {
			orders = append(orders, order)
		}
	}
	if len(c.order) > 0 {
		add(c.order, left)
		add(c.order, right)
	}
	for _, keys := range o.naturalOrders(p.left) {
		add(keys, left)
	}
	for _, keys := range o.naturalOrders(p.right) {
		add(keys, right)
	}
	if o.options.Disabled&(plan.HashJoins|plan.NestedLoops) != 0 {
		add(nil, left)
	}
	return orders
}

// offerLoop compares all pairs of rows, with the right side's kept. Where hashing
// does it, that is safer: there may be more rows than expected.
func (o *optimizer) offerLoop(c *choice, g *group, p *joinPair) {
	if len(p.equalLeft) > 0 && o.options.Disabled&plan.HashJoins == 0 && !p.nullAware {
		return
	}
	left, right := o.best(p.left, required{fraction: c.fraction}), o.best(p.right, everything)
	kind := p.kind
	if l, r := left.Estimated(), right.Estimated(); kind == plan.Inner && l.Rows < r.Rows && c.fraction == 1 {
		left, right = right, left
	}
	l, r := left.Estimated(), right.Estimated()
	off := o.penalty(plan.NestedLoops)
	startup := off + l.Startup + r.Cost
	total := startup + l.Cost - l.Startup + math.Max(1, l.Rows)*math.Max(1, r.Rows)*compare + g.rows*0.1
	if c.hopeless(startup, total) {
		return
	}
	j := &plan.Join{Kind: kind, Method: plan.NestedLoop, Left: left, Right: right, On: p.on, NullAware: p.nullAware}
	c.offer(costed(j, g.rows, startup, total))
}

// offerDistinctRight looks up the left side's rows of a semi join for each distinct
// value of the right side: where that is small and the left side has an index.
func (o *optimizer) offerDistinctRight(c *choice, g *group, p *joinPair) {
	if _, ok := p.left.node.(*plan.Scan); !ok || len(p.rest) > 0 || len(p.equalRight) == 0 {
		return
	}
	var keys []plan.ColumnID
	for _, s := range p.equalRight {
		id := comparedColumn(s)
		if id == 0 {
			return
		}
		keys = append(keys, id)
	}
	right := o.best(p.right, everything)
	e := right.Estimated()
	rows := o.distinctAmong(keys, right, e.Rows)
	if c.hopeless(e.Startup, e.Cost+rows*lookupCost) {
		return
	}
	distinct := costed(&plan.DistinctRows{Input: right, On: plan.UniqueIDs(keys)}, rows, e.Startup,
		e.Cost+e.Rows*aggregateCost)
	x := &joinPair{kind: plan.Inner, left: p.right, right: p.left, on: p.on}
	o.offerLookupFrom(c, g, x, distinct)
}

// offerRestricted runs the right side anew for each left row, restricted to what
// matches it: where that is more than a table and an index finds the rows, such as
// the groups of an aggregate.
func (o *optimizer) offerRestricted(c *choice, g *group, p *joinPair) {
	if p.kind == plan.Full || p.nullAware || len(p.equalLeft) == 0 || p.right.node == nil {
		return
	}
	left := o.best(p.left, required{fraction: c.fraction})
	l := left.Estimated()
	if c.hopeless(l.Startup, l.Cost+math.Max(1, l.Rows)*lookupCost+2*startCost) || !o.restrictable(p) {
		return
	}
	if o.replanning == maxReplanning {
		return
	}
	o.replanning++
	defer func() { o.replanning-- }()
	o.offerReduced(c, g, p, left)
	matching := o.groupOf(o.push(p.right.node, p.on))
	need := everything
	if p.kind == plan.Semi || p.kind == plan.Anti {
		need.fraction = part(1, o.rowsOf(matching))
	}
	right := o.best(matching, need)
	if need.fraction < 1 {
		e := right.Estimated()
		right = costed(
			&plan.Limit{Input: limitScan(right, 1), Count: &plan.Constant{Value: types.Int(1), T: types.Int8}}, 1,
			e.Startup, need.costOf(e.Startup, e.Cost))
	}
	r := right.Estimated()
	off := o.penalty(plan.NestedLoops)
	j := &plan.Join{Kind: p.kind, Method: plan.NestedLoop, Left: left, Right: right, Lateral: true}
	c.offer(costed(j, g.rows, off+l.Startup+r.Startup, off+l.Cost+math.Max(1, l.Rows)*r.Cost+g.rows*0.1))
}

// maxReplanning bounds how deeply offerRestricted plans a right side again within another. Each level multiplies the
// planning time of the levels below it.
const maxReplanning = 2

// restrictable reports whether an index finds the right side's rows for a value of
// the left side, or there would be fewer of them to sort.
func (o *optimizer) restrictable(p *joinPair) bool {
	switch p.right.node.(type) {
	case *plan.Scan:
		if p.kind == plan.Inner {
			return false // that is a lookup
		}
	case *plan.Aggregate, *plan.DistinctRows, *plan.Project, *plan.Filter, *plan.Window, *plan.SetOperation:
	default:
		return false
	}
	if slices.ContainsFunc(p.on, plan.HasSubquery) || !rerunnable(p.right.node) {
		return false
	}
	return sorts(p.right.node) || slices.ContainsFunc(p.equalRight, func(s plan.Scalar) bool {
		id := comparedColumn(s)
		return id != 0 && indexBeginsWith(p.right.node, id)
	})
}

func sorts(n plan.Node) bool {
	switch n.(type) {
	case *plan.Sort, *plan.Window:
		return true
	}
	return slices.ContainsFunc(n.Inputs(), sorts)
}

// rerunnable: conditions can be pushed into a tree that was planned before.
func rerunnable(n plan.Node) bool {
	switch n.(type) {
	case *plan.With, *plan.RecursiveUnion, *plan.WorkScan, *plan.CTEScan:
		return false
	}
	found := false
	plan.VisitNodeScalars(n, func(s plan.Scalar) { found = found || plan.HasSubquery(s) || plan.IsVolatile(s) })
	return !found && !slices.ContainsFunc(n.Inputs(), func(in plan.Node) bool { return !rerunnable(in) })
}
