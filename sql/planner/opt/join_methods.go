package opt

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// addJoins adds the candidates for every join order and join method of a group.
func (o *optimizer) addJoins(c *candidates, g *group) {
	for p := range c.pairsOf(g) {
		o.addLookupJoins(c, g, p)
		o.addJoinWithOneRow(c, g, p)
		o.addVirtualLookupJoin(c, g, p)
		o.addHashJoin(c, g, p, p.kind)
		switch p.kind {
		case plan.Inner:
			o.addLookupJoins(c, g, p.swapped())
			o.addJoinWithOneRow(c, g, p.swapped())
			o.addVirtualLookupJoin(c, g, p.swapped())
			o.addHashJoin(c, g, p.swapped(), plan.Inner)
			_, isUnion := unprojected(p.left.node).(*plan.SetOperation)
			if isUnion || isScan(p.left.node) || (p.left.node != nil && readsVirtual(p.left.node)) {
				o.addParameterizedJoin(c, g, p.swapped())
			}
		case plan.Left:
			o.addHashJoin(c, g, p.swapped(), plan.Right)
		case plan.Full:
			o.addHashJoin(c, g, p.swapped(), plan.Full)
		case plan.Semi:
			o.addSemiJoinAsLookup(c, g, p)
		}
		o.addMergeJoins(c, g, p)
		o.addNestedLoop(c, g, p)
		o.addParameterizedJoin(c, g, p)
	}
}

// swapped returns the join with its inputs swapped.
func (p *joinPair) swapped() *joinPair {
	x := *p
	x.left, x.right, x.equalLeft, x.equalRight = p.right, p.left, p.equalRight, p.equalLeft
	x.rightTree = x.right.node
	return &x
}

// comparedForms converts the operands of an equality to the same representation, as hash and merge joins require. ok is
// false if that is not possible.
func (o *optimizer) comparedForms(l, r plan.Scalar) (a, b plan.Scalar, ok bool) {
	lt, rt := l.Type(), r.Type()
	if lt.OID == rt.OID || (plan.IsText(lt) && plan.IsText(rt)) {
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

// addHashJoin adds a hash join that builds its table from the right input.
func (o *optimizer) addHashJoin(c *candidates, g *group, p *joinPair, kind plan.JoinKind) {
	if len(p.equalLeft) == 0 || (p.nullAware && (len(p.rest) > 0 || len(p.equalLeft) != 1)) {
		return
	}
	left, right := o.best(p.left, required{fraction: c.fraction}), o.best(p.right, allRowsAnyOrder)
	l, r := left.Estimated(), right.Estimated()
	penalty := o.penalty(plan.HashJoins)
	startup := penalty + l.Startup + r.Cost + r.Rows*hashCost
	total := startup + l.Cost - l.Startup + l.Rows*probeCost + g.rows*0.1 + o.matchingCost(p, l.Rows*r.Rows)
	if c.cannotWin(startup, total) {
		return
	}
	j := &plan.Join{Kind: kind, Method: plan.Hash, On: p.rest, NullAware: p.nullAware}
	lp, rp := o.NewProjector(left), o.NewProjector(right)
	for i := range p.equalLeft {
		j.EqualLeft = append(j.EqualLeft, lp.Column(guardedKey(p.equalLeft[i], p.rest, lp.Available)))
		j.EqualRight = append(j.EqualRight, rp.Column(guardedKey(p.equalRight[i], p.rest, rp.Available)))
	}
	j.Left, j.Right = o.projected(lp), o.projected(rp)
	c.add(costed(j, g.rows, startup, total))
}

// projected finishes a projection and sets its estimates.
func (o *optimizer) projected(p *plan.Projector) plan.Node {
	n := p.Finish()
	if n != p.Input {
		e := p.Input.Estimated()
		costed(n, e.Rows, e.Startup, e.Cost+e.Rows*0.05)
	}
	return n
}

// addMergeJoins adds a merge join for each order of the equality columns that an input provides without sorting or that
// the parent requires.
func (o *optimizer) addMergeJoins(c *candidates, g *group, p *joinPair) {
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
		o.addMergeJoin(c, g, p, lo, ro)
	}
}

// maxUnmatchedShare limits unmatchedShare, and is its result without statistics.
const maxUnmatchedShare = 0.01

// unmatchedShare returns the part of its inputs that a merge join on some columns is expected to read before its first
// match. It must pass all rows of the keys that the other input lacks, and a single key can have very many. A lookup
// join has no such risk.
func (o *optimizer) unmatchedShare(keys ...plan.ColumnID) (share float64) {
	for _, id := range keys {
		known := o.columnStatistics(id, equateValues)
		if known == nil {
			return maxUnmatchedShare
		}
		share += known.CommonShare()
	}
	return min(share, maxUnmatchedShare)
}

func (o *optimizer) addMergeJoin(c *candidates, g *group, p *joinPair, left, right []plan.OrderKey) {
	j := &plan.Join{
		Kind: p.kind, Method: plan.Merge, On: p.rest, EqualLeft: plan.KeyColumns(left),
		EqualRight: plan.KeyColumns(right),
	}
	j.Left = o.best(p.left, required{order: left, fraction: c.fraction})
	j.Right = o.best(p.right, required{order: right, fraction: c.fraction})
	l, r := j.Left.Estimated(), j.Right.Estimated()
	penalty := o.penalty(plan.MergeJoins)
	startup := penalty + l.Startup + r.Startup
	total := penalty + l.Cost + r.Cost + (l.Rows+r.Rows)*mergeCost + g.rows*0.1 + o.matchingCost(p, l.Rows*r.Rows)
	startup += (total - startup) * o.unmatchedShare(j.EqualLeft[0], j.EqualRight[0])
	if !c.cannotWin(startup, total) {
		c.add(costed(j, g.rows, startup, total))
	}
}

// comparedColumn returns the column that an operand of an equality refers to, or 0 if it is not a column. It ignores
// implicit integer casts, because integers of all sizes can be compared directly.
func comparedColumn(s plan.Scalar) plan.ColumnID {
	if k, ok := s.(*plan.Cast); ok && k.Implicit && plan.IsInteger(k.Input.Type()) && plan.IsInteger(k.Cast.To) {
		s = k.Input
	}
	if v, ok := s.(*plan.Variable); ok {
		return v.ID
	}
	return 0
}

// mergeOrders returns the permutations of the equality columns that are worth trying for a merge join.
func (o *optimizer) mergeOrders(c *candidates, p *joinPair, left, right []plan.OrderKey) [][]int {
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
	if c.forced || o.options.Disabled&(plan.HashJoins|plan.NestedLoops) != 0 {
		add(nil, left)
	}
	return orders
}

// addNestedLoop adds a join that buffers the right input and compares all pairs of rows. It adds none if a hash join is
// possible, because that is safer when the row counts are underestimated.
func (o *optimizer) addNestedLoop(c *candidates, g *group, p *joinPair) {
	if len(p.equalLeft) > 0 && o.options.Disabled&plan.HashJoins == 0 && !p.nullAware && !c.forced {
		return
	}
	left, right := o.best(p.left, required{fraction: c.fraction}), o.best(p.right, allRowsAnyOrder)
	if len(p.on) == 0 {
		right = o.bestOfMatches(p.right, p.kind)
	}
	if l, r := left.Estimated(), right.Estimated(); p.kind == plan.Inner && l.Rows < r.Rows && c.fraction == 1 &&
		!c.forced {
		left, right = right, left
	}
	o.addNestedLoopOf(c, g, p, left, right, false)
}

// addJoinWithOneRow adds a nested loop that provides the required order, if the right input has at most one row.
func (o *optimizer) addJoinWithOneRow(c *candidates, g *group, p *joinPair) {
	if len(c.order) == 0 || p.kind == plan.Full || p.right.node == nil || !o.IsUnique(p.right.node, plan.ColumnSet{}) {
		return
	}
	if left := o.orderedLeft(c, p); left != nil {
		o.addNestedLoopOf(c, g, p, left, o.best(p.right, allRowsAnyOrder), true)
	}
}

// addNestedLoopOf adds the nested loop over two given plans.
func (o *optimizer) addNestedLoopOf(c *candidates, g *group, p *joinPair, left, right plan.Node, singleRight bool) {
	l, r := left.Estimated(), right.Estimated()
	penalty := o.penalty(plan.NestedLoops)
	startup := penalty + l.Startup + r.Cost
	pairs := math.Max(1, l.Rows) * math.Max(1, r.Rows)
	total := startup + l.Cost - l.Startup + pairs*compareCost + g.rows*0.1 + o.filterCost(p.on, pairs)
	if c.cannotWin(startup, total) {
		return
	}
	j := &plan.Join{
		Kind: p.kind, Method: plan.NestedLoop, Left: left, Right: right, On: p.on, NullAware: p.nullAware,
		SingleRight: singleRight,
	}
	c.add(costed(j, g.rows, startup, total))
}

// addSemiJoinAsLookup adds a semi join that removes duplicates from the right input and looks up each remaining row in
// an index of the left table. That is cheap if the right input is small.
func (o *optimizer) addSemiJoinAsLookup(c *candidates, g *group, p *joinPair) {
	_, isVirtual := p.left.node.(*plan.VirtualScan)
	if _, ok := p.left.node.(*plan.Scan); (!ok && !isVirtual) || len(p.rest) > 0 || len(p.equalRight) == 0 {
		return
	}
	var keys []plan.ColumnID
	projector := o.NewProjector(o.best(p.right, allRowsAnyOrder))
	for _, s := range p.equalRight {
		id := comparedColumn(s)
		if v := lookupColumn(s); isVirtual && v != nil {
			id = v.ID
		}
		if id == 0 {
			if isVirtual || plan.IsVolatile(s) || plan.HasSubquery(s) {
				return
			}
			id = projector.Column(s)
		}
		keys = append(keys, id)
	}
	right := o.projected(projector)
	e := right.Estimated()
	rows := o.distinctAmong(keys, right, e.Rows)
	if c.cannotWin(e.Startup, e.Cost+rows*lookupCost) {
		return
	}
	distinct := costed(&plan.DistinctRows{Input: right, On: plan.UniqueIDs(keys)}, rows, e.Startup,
		e.Cost+e.Rows*aggregateCost)
	x := &joinPair{kind: plan.Inner, left: p.right, right: p.left, rightTree: p.left.node, on: p.on}
	switch {
	case isVirtual:
		o.addVirtualLookupJoinFrom(c, g, x, distinct)
	case scansHierarchy(x.right.node):
		if o.worthParameterizing(x) {
			o.addParameterizedJoinFrom(c, g, x, distinct)
		}
	default:
		o.addLookupJoinsFrom(c, g, x, distinct)
		if o.needsScans(x.rightTree, p.equalLeft...) {
			o.addParameterizedJoinFrom(c, g, x, distinct)
		}
	}
}

func isScan(n plan.Node) bool {
	_, ok := n.(*plan.Scan)
	return ok
}

// unprojected returns the first node at or below n that is not a projection.
func unprojected(n plan.Node) plan.Node {
	if p, ok := n.(*plan.Project); ok {
		return unprojected(p.Input)
	}
	return n
}

func scansHierarchy(n plan.Node) bool {
	scan, ok := n.(*plan.Scan)
	return ok && scan.Table.Hierarchy != nil
}

// addParameterizedJoin adds a nested loop that runs the right input once per left row, with the join conditions pushed
// into it. That pays off if the right input is more than a plain scan, for example an aggregation, and an index can
// find the matching rows.
func (o *optimizer) addParameterizedJoin(c *candidates, g *group, p *joinPair) {
	if p.kind == plan.Full || p.nullAware || p.rightTree == nil {
		return
	}
	searches := o.joinCanSearch(p) || o.joinCanUseRange(p)
	if len(p.equalLeft) == 0 && !searches {
		return
	}
	if !searches && !o.worthParameterizing(p) {
		return
	}
	inputs := []plan.Node{o.best(p.left, required{fraction: c.fraction})}
	// With a LIMIT, a left input in the required order lets the join stop early. How early is only an estimate, so
	// the plan is considered only if the right input stays cheap when the estimate is wrong.
	if c.fraction < 1 && (searches || isScan(unprojected(p.right.node)) || p.right.node == nil) {
		if left := o.orderedLeft(c, p); left != nil {
			inputs = append(inputs, left)
		}
	}
	for _, left := range slices.Compact(inputs) {
		if l := left.Estimated(); !c.cannotWin(l.Startup, l.Cost+math.Max(1, l.Rows)*lookupCost+2*startCost) {
			o.addParameterizedJoinFrom(c, g, p, left)
		}
	}
}

// joinCanUseRange reports whether the right input is a table in whose indexes a join condition can find rows, although
// a lookup join cannot use it: a range, an OR, or a comparison with the elements of an array. That may also be a
// condition on the table alone, for the key column after the joined ones.
func (o *optimizer) joinCanUseRange(p *joinPair) bool {
	scan, ok := p.right.node.(*plan.Scan)
	if !ok || p.kind == plan.Right || len(p.rest)+len(scan.Filter) == 0 || slices.ContainsFunc(p.on, plan.IsVolatile) {
		return false
	}
	own := plan.ColumnSetOf(scan.Output()...)
	isExpressionKey := func(s plan.Scalar) bool { return indexedColumn(s, own) == nil && o.indexBeginsWith(scan, s) }
	var finds func(c plan.Scalar) bool
	finds = func(c plan.Scalar) bool {
		switch x := c.(type) {
		case *plan.Or:
			return !slices.ContainsFunc(x.Arguments, func(arm plan.Scalar) bool { return !finds(arm) })
		case *plan.And:
			return slices.ContainsFunc(x.Arguments, finds)
		case *plan.AnyAll:
			return !x.All && o.usableValue(x.Array, own) && o.mayBeSearched(x.Left, scan)
		case *plan.Call:
			if keyComparison(x) != "" && slices.ContainsFunc(x.Arguments, isExpressionKey) {
				return true
			}
		}
		k := o.constrain(c, own)
		return k != nil && o.mayBeSearched(o.Variable(k.column), scan)
	}
	// The bounds are evaluated for every left row, so they must not be ones that another condition guards.
	isGuarded := slices.ContainsFunc(p.rest, func(c plan.Scalar) bool { return !plan.ColumnsOf(c).Intersects(own) })
	return !isGuarded && (slices.ContainsFunc(p.rest, finds) || o.narrowsLookups(scan, p.on))
}

// narrowsLookups reports whether an index begins with columns that the conditions of a join fix, and continues with one
// for which the scan has a range or a list, as in tenant = t.id AND state IN (1, 2). A lookup join can use the range
// too, but fetches rows through a non-covering index only for an inner join.
func (o *optimizer) narrowsLookups(scan *plan.Scan, on []plan.Scalar) bool {
	return len(scan.Filter) > 0 && slices.ContainsFunc(plan.ReadableIndexes(scan.Table), func(ix *catalog.Index) bool {
		if len(ix.Columns) < 2 {
			return false
		}
		conditions := slices.Concat(on, scan.Filter)
		p := o.pathFor(scan, ix, conditions, o.constraintsOf(scan.Columns, conditions))
		return p.columns > p.equal && slices.Contains(p.used[:len(on)], true)
	})
}

// addParameterizedJoinFrom is addParameterizedJoin for one given plan of the left input. It adds nothing if the right
// input cannot be planned again with the join's conditions.
func (o *optimizer) addParameterizedJoinFrom(c *candidates, g *group, p *joinPair, left plan.Node) {
	if o.replanning >= maxReplanning || slices.ContainsFunc(p.on, plan.HasSubquery) || !rerunnable(p.rightTree) ||
		!o.Apply(plan.ParameterizeJoin) {
		return
	}
	l := left.Estimated()
	o.replanning++
	defer func() { o.replanning-- }()
	if len(p.equalLeft) > 0 {
		o.addSemiJoinReduction(c, g, p, left)
	}
	matching := o.groupOf(o.push(p.rightTree, p.on))
	right := o.bestOfMatches(matching, p.kind)
	r := right.Estimated()
	penalty := o.penalty(plan.NestedLoops)
	j := &plan.Join{Kind: p.kind, Method: plan.NestedLoop, Left: left, Right: right, Lateral: true}
	c.add(costed(j, g.rows, penalty+l.Startup+r.Startup, penalty+l.Cost+math.Max(1, l.Rows)*r.Cost+g.rows*0.1))
}

// bestOfMatches returns the plan for a right input all of whose rows match. A semi or anti join needs only the first.
func (o *optimizer) bestOfMatches(matching *group, kind plan.JoinKind) plan.Node {
	if kind != plan.Semi && kind != plan.Anti {
		return o.best(matching, allRowsAnyOrder)
	}
	need := required{fraction: fractionOf(1, o.rowsOf(matching))}
	right := o.best(matching, need)
	if matching.node != nil && o.IsUnique(matching.node, plan.ColumnSet{}) {
		return right
	}
	e := right.Estimated()
	return costed(firstRowOf(limitScan(right, 1)), 1, e.Startup, need.costOf(e.Startup, e.Cost))
}

// maxReplanning limits how deeply calls of addParameterizedJoin can nest. Each level multiplies the planning time of
// the levels below it.
const maxReplanning = 2

// worthParameterizing reports whether pushing the join conditions into the right input would let it use an index or
// sort fewer rows.
func (o *optimizer) worthParameterizing(p *joinPair) bool {
	switch x := p.rightTree.(type) {
	case *plan.Scan:
		if x.Table.Hierarchy != nil { // Its members may have indexes, and the conditions may prune them.
			return true
		}
		if p.kind == plan.Inner { // A lookup join covers most cases.
			return o.needsScans(x, p.equalRight...)
		}
	case *plan.Aggregate, *plan.DistinctRows, *plan.Project, *plan.Filter, *plan.Window, *plan.SetOperation:
	case *plan.JoinGroup:
	case *plan.Join:
		if x.Lateral && !readsVirtual(x) {
			return false
		}
	default:
		return false
	}
	return sorts(p.rightTree) || slices.ContainsFunc(p.equalRight, func(s plan.Scalar) bool {
		return o.indexBeginsWith(p.rightTree, s)
	})
}

func sorts(n plan.Node) bool {
	switch n.(type) {
	case *plan.Sort, *plan.Window:
		return true
	}
	return slices.ContainsFunc(n.Inputs(), sorts)
}

// rerunnable reports whether a tree that has already been planned can be planned again with additional conditions.
func rerunnable(n plan.Node) bool {
	switch n.(type) {
	case *plan.With, *plan.RecursiveUnion, *plan.WorkScan, *plan.CTEScan:
		return false
	}
	found := false
	plan.VisitNodeScalars(n, func(s plan.Scalar) { found = found || plan.HasSubquery(s) || plan.IsVolatile(s) })
	return !found && !slices.ContainsFunc(n.Inputs(), func(in plan.Node) bool { return !rerunnable(in) })
}
