package opt

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// offerNode offers all ways to run a node of the normalized tree.
func (o *optimizer) offerNode(c *choice, g *group) {
	switch x := g.node.(type) {
	case *Scan:
		o.offerScans(c, g, x)
	case *VirtualScan:
		c.offer(o.planVirtual(g, x))
	case *Filter:
		in := o.best(g.inputs[0], c.required)
		e := in.Estimated()
		c.offer(
			costed(&Filter{Input: in, Conditions: cheapestFirst(x.Conditions)}, o.rowsOf(g), e.Startup,
				e.Cost+e.Rows*0.1),
		)
	case *Project:
		o.offerProject(c, g, x)
	case *Join:
		o.offerLateral(c, g, x)
	case *Aggregate:
		o.offerAggregates(c, g, x)
	case *DistinctRows:
		o.offerDistinct(c, g, x)
	case *Sort:
		c.offer(o.best(g.inputs[0], required{order: x.Keys, fraction: c.fraction}))
	case *Limit:
		c.offer(o.planLimit(g, x))
	case *LockRows:
		c.offer(o.planLock(c, g, x))
	case *Update:
		c.offer(o.planChange(g, x.Old, x.scanLock()))
	case *Delete:
		c.offer(o.planChange(g, x.Old, kvpb.LockUpdate))
	case *Window:
		in := o.best(g.inputs[0], everything)
		n := *x
		n.Input = in
		e := in.Estimated()
		startup := e.Cost + sortCost(e.Rows)
		c.offer(costed(&n, e.Rows, startup, startup+e.Rows))
	case *With:
		in := o.best(g.inputs[0], c.required)
		e := *in.Estimated()
		for _, t := range x.Tables {
			e.Startup, e.Cost = e.Startup+t.Query.Estimated().Cost, e.Cost+t.Query.Estimated().Cost
		}
		c.offer(costed(&With{Tables: x.Tables, Input: in}, e.Rows, e.Startup, e.Cost))
	default:
		c.offer(o.planOther(g))
	}
}

// withBest returns a group's node over the best plans of its inputs.
func (o *optimizer) withBest(g *group) Node {
	i := -1
	return mapNode(g.node, func(Node) Node { i++; return o.best(g.inputs[i], everything) }, keepScalar)
}

// planOther plans what offers no choice.
func (o *optimizer) planOther(g *group) Node {
	n := o.withBest(g)
	rows, cost := o.rowsOf(g), 0.0
	for _, in := range n.Inputs() {
		cost += in.Estimated().Cost
	}
	startup := cost
	if s, ok := n.(*SetOperation); ok && s.Operator == Union && s.All {
		startup = s.Left.Estimated().Startup
	}
	return costed(n, rows, startup, cost+rows*0.1)
}

// planScalar plans the subqueries in an expression, each once.
func (o *optimizer) planScalar(s Scalar) Scalar {
	o.poll()
	if !HasSubquery(s) {
		return s
	}
	e, ok := s.(*Subquery)
	if !ok {
		return mapChildren(s, o.planScalar, nil)
	}
	if planned := o.planned[e]; planned != nil {
		return planned
	}
	planned := mapChildren(e, o.planScalar, func(Node) Node { return o.planSubquery(e) }).(*Subquery)
	if o.planned == nil {
		o.planned = map[*Subquery]*Subquery{}
	}
	o.planned[e], o.planned[planned] = planned, planned
	return planned
}

// planSubquery plans the query of a subquery that was not joined.
func (o *optimizer) planSubquery(e *Subquery) Node {
	wanted := slices.Clone(e.Columns)
	if e.Comparison != nil {
		c := columnsOf(e.Comparison)
		wanted = append(wanted, c.ids()...)
	}
	q := o.prune(o.push(o.normalizedQuery(e), nil), columnSetOf(wanted...))
	g := o.groupOf(q)
	need := everything
	if e.Kind == Exists {
		need.fraction = part(1, o.rowsOf(g))
	}
	return o.best(g, need)
}

// offerProject asks for an order below where all its columns are passed on, maybe
// under another name.
func (o *optimizer) offerProject(c *choice, g *group, x *Project) {
	below := required{fraction: c.fraction}
	for _, k := range c.order {
		for _, i := range x.Items {
			if i.ID == k.ID {
				k.ID = 0
				if v, ok := i.Value.(*Variable); ok {
					k.ID = v.ID
				}
				break
			}
		}
		if k.ID == 0 || !g.inputs[0].columns().has(k.ID) {
			below.order = nil
			break
		}
		below.order = append(below.order, k)
	}
	in := o.best(g.inputs[0], below)
	e := in.Estimated()
	p := o.rejoinTargets(&Project{Input: in, Keep: x.Keep, Items: x.Items})
	c.offer(costed(p, e.Rows, e.Startup, e.Cost+e.Rows*0.05*float64(len(x.Items))))
}

// rejoinTargets computes a select list from left to right in one projection, if its volatile targets were postponed
// until after a sort that is not needed. Then current_setting sees an earlier set_config of its row, as in PostgreSQL.
// It returns any other projection as it is.
func (o *optimizer) rejoinTargets(late *Project) *Project {
	early, ok := late.Input.(*Project)
	isPostponed := func(i Item) bool { return o.targetPlaces[i.ID] > 0 && isVolatile(i.Value) }
	if !ok || !slices.ContainsFunc(late.Items, isPostponed) {
		return late
	}
	joined := &Project{Input: early.Input, Keep: slices.Clone(late.Keep)}
	for _, i := range early.Items {
		readsIt := func(l Item) bool { return columnsOf(l.Value).has(i.ID) }
		if isVolatile(i.Value) || slices.ContainsFunc(late.Items, readsIt) {
			return late
		}
		if at := slices.Index(joined.Keep, i.ID); at >= 0 {
			joined.Keep, joined.Items = slices.Delete(joined.Keep, at, at+1), append(joined.Items, i)
		}
	}
	joined.Items = append(joined.Items, late.Items...)
	slices.SortStableFunc(joined.Items, func(a, b Item) int { return o.targetPlaces[a.ID] - o.targetPlaces[b.ID] })
	return joined
}

// offerLateral runs the right side once for each left row.
func (o *optimizer) offerLateral(c *choice, g *group, x *Join) {
	below := required{fraction: c.fraction}
	if g.inputs[0].hasKeys(c.order) {
		below.order = c.order
	}
	n := *x
	n.Method, n.Left, n.Right = NestedLoop, o.best(g.inputs[0], below), o.best(g.inputs[1], everything)
	l, r := n.Left.Estimated(), n.Right.Estimated()
	c.offer(costed(&n, o.rowsOf(g), l.Startup+r.Startup, l.Cost+math.Max(1, l.Rows)*r.Cost))
}

// hasKeys reports whether a group yields the columns of an order.
func (g *group) hasKeys(order []OrderKey) bool {
	return !slices.ContainsFunc(order, func(k OrderKey) bool { return !g.columns().has(k.ID) })
}

// offerAggregates groups by hashing, or rows that come sorted as they come.
func (o *optimizer) offerAggregates(c *choice, g *group, x *Aggregate) {
	if n := o.planExtrema(x); n != nil {
		c.offer(n)
	}
	grouped := len(x.GroupBy) > 0 && len(x.GroupingSets) == 0
	offer := func(in Node) {
		n := *x
		n.Input = in
		n.Ordered = grouped && o.groupedTogether(in, x.GroupBy)
		e, rows := in.Estimated(), o.rowsOf(g)
		if n.Ordered {
			c.offer(costed(&n, rows, e.Startup, e.Cost+e.Rows*orderedCost+rows*0.1))
			return
		}
		startup := e.Cost + e.Rows*aggregateCost
		if grouped {
			startup += o.penalty(HashAggregates)
		}
		c.offer(costed(&n, rows, startup, startup+rows*0.1))
	}
	offer(o.best(g.inputs[0], everything))
	if grouped {
		for _, order := range o.groupingOrders(g.inputs[0], x.GroupBy, c.order) {
			offer(o.best(g.inputs[0], required{order: order, fraction: c.fraction}))
		}
	}
}

// offerDistinct is offerAggregates for DISTINCT. That with ON has its order already.
func (o *optimizer) offerDistinct(c *choice, g *group, x *DistinctRows) {
	offer := func(in Node, ordered bool) {
		n := *x
		n.Input, n.Ordered = in, ordered
		e, rows := in.Estimated(), o.rowsOf(g)
		if ordered {
			c.offer(costed(&n, rows, e.Startup, e.Cost+e.Rows*orderedCost))
			return
		}
		off := o.penalty(HashAggregates)
		c.offer(costed(&n, rows, off+e.Startup, off+e.Cost+e.Rows*aggregateCost))
	}
	if x.Ordered {
		offer(o.best(g.inputs[0], everything), true)
		return
	}
	in := o.best(g.inputs[0], everything)
	offer(in, o.groupedTogether(in, x.On))
	for _, order := range o.groupingOrders(g.inputs[0], x.On, c.order) {
		offer(o.best(g.inputs[0], required{order: order, fraction: c.fraction}), true)
	}
}

// groupingOrders are orders in which equal groups of some columns stand together
// and that may cost little or be of use above.
func (o *optimizer) groupingOrders(in *group, columns []ColumnID, wanted []OrderKey) [][]OrderKey {
	var orders [][]OrderKey
	set := columnSetOf(columns...)
	complete := func(keys []OrderKey) {
		left := set.clone()
		var order []OrderKey
		for _, k := range keys {
			if left.has(k.ID) {
				left.remove(k.ID)
				order = append(order, k)
			}
		}
		for _, id := range columns {
			if left.has(id) {
				left.remove(id)
				order = append(order, OrderKey{ID: id})
			}
		}
		if len(order) > 0 &&
			!slices.ContainsFunc(orders, func(other []OrderKey) bool { return slices.Equal(order, other) }) {
			orders = append(orders, order)
		}
	}
	if len(wanted) > 0 && set.has(wanted[0].ID) {
		complete(wanted)
	}
	for _, keys := range o.naturalOrders(in) {
		n := 0
		for n < len(keys) && set.has(keys[n].ID) {
			n++
		}
		if n == len(columns) {
			complete(keys[:n])
		}
	}
	if o.c.Disabled&HashAggregates != 0 {
		complete(nil)
	}
	return orders
}

// groupedTogether reports whether rows that are equal in some columns stand
// together: the input is sorted by just these.
func (o *optimizer) groupedTogether(n Node, columns []ColumnID) bool {
	keys, constants := o.provided(n)
	left := columnSetOf(columns...)
	left.subtract(constants)
	for _, k := range keys {
		if left.empty() {
			return true
		}
		if !left.has(k.ID) {
			if constants.has(k.ID) {
				continue
			}
			return false
		}
		left.remove(k.ID)
	}
	return left.empty()
}

// planExtrema reads each of min(x), max(y), … from the end of an index; nil: there is
// none that begins so.
func (o *optimizer) planExtrema(x *Aggregate) Node {
	scan, ok := x.Input.(*Scan)
	if !ok || len(x.GroupBy) > 0 || len(x.GroupingSets) > 0 {
		return nil
	}
	var all Node
	for _, a := range x.Aggregates {
		n := o.planExtremum(scan, a)
		if n == nil {
			return nil
		}
		if all != nil {
			l, r := all.Estimated(), n.Estimated()
			n = costed(&Join{Kind: Inner, Method: NestedLoop, Left: all, Right: n}, 1, l.Cost+r.Cost, l.Cost+r.Cost)
		}
		all = n
	}
	return all
}

func (o *optimizer) planExtremum(scan *Scan, a AggregateItem) Node {
	if a.Function.Name != "min" && a.Function.Name != "max" || len(a.Arguments) != 1 || a.Filter != 0 ||
		!columnOfID(scan.Columns, a.Arguments[0]) {
		return nil
	}
	c := *scan
	id := a.Arguments[0]
	if !columnNeverNull(scan, id) {
		c.Filter = append(slices.Clone(scan.Filter), &IsNull{Argument: o.variable(id), Negated: true})
	}
	used := withScalars(columnSetOf(id), c.Filter)
	c.Columns = keepColumns(scan.Columns, used)
	key := OrderKey{ID: id, Descending: a.Function.Name == "max", NullsFirst: a.Function.Name == "max"}
	g := o.groupOf(&c)
	in := o.best(g, required{order: []OrderKey{key}, fraction: part(1, o.rowsOf(g))})
	if _, sorts := in.(*Sort); sorts {
		return nil
	}
	e := in.Estimated()
	cost := e.Startup + (e.Cost-e.Startup)*part(1, e.Rows)
	limit := &Limit{Input: limitScan(in, 1), Count: &Constant{Value: types.Int(1), T: types.Int8}}
	costed(limit, 1, cost, cost)
	return costed(&Aggregate{Input: limit, Aggregates: []AggregateItem{a}}, 1, cost, cost)
}

// constantLimit is the number of rows that a Limit reads, if it is known.
func constantLimit(x *Limit) (int64, bool) {
	total := int64(0)
	for _, s := range []Scalar{x.Count, x.Offset} {
		if s == nil {
			if s == x.Count {
				return 0, false
			}
			continue
		}
		k, ok := s.(*Constant)
		if !ok || k.Value.Null || k.Value.I < 0 || k.Value.I > math.MaxInt32 {
			return 0, false
		}
		total += k.Value.I
	}
	return total, true
}

// limitOf is constantLimit with a guess where it isn't known.
func limitOf(x *Limit) float64 {
	if n, known := constantLimit(x); known {
		return float64(n)
	}
	return 100
}

func (o *optimizer) planLimit(g *group, x *Limit) Node {
	need := everything
	if x.Count != nil {
		need.fraction = part(limitOf(x), o.rowsOf(g.inputs[0]))
	}
	in := o.best(g.inputs[0], need)
	n, known := constantLimit(x)
	known = known && !x.WithTies
	if l, ok := g.inputs[0].node.(*LockRows); ok && x.Count != nil && (!known || !locksWanted(in)) {
		in = lockAbove(l, o.best(g.inputs[0].inputs[0], need))
	}
	if known && n > 0 {
		in = limitScan(in, n)
	}
	c := *x
	c.Input = in
	e := in.Estimated()
	return costed(&c, o.rowsOf(g), e.Startup, need.costOf(e.Startup, e.Cost))
}

// limitScan stops a scan or sort after so many rows where every row it yields
// reaches the limit above.
func limitScan(n Node, limit int64) Node {
	switch x := n.(type) {
	case *Scan:
		c := *x
		c.Limit = limit
		c.Expected = 0
		return &c
	case *Sort:
		c := *x
		c.Limit = limit
		return &c
	case *IndexJoin:
		if len(x.Filter) == 0 {
			c := *x
			c.Input = limitScan(x.Input, limit)
			return &c
		}
	case *Project:
		c := *x
		c.Input = limitScan(x.Input, limit)
		return &c
	}
	return n
}

// planLock lets a scan lock the rows itself where that locks no others.
func (o *optimizer) planLock(c *choice, g *group, x *LockRows) Node {
	in := o.best(g.inputs[0], c.required)
	if len(x.Tables) == 1 && x.Recheck == nil {
		if locked, ok := lockScan(in, x.Tables[0]); ok {
			return locked
		}
	}
	return lockAbove(x, in)
}

// lockAbove locks rows when they have been read.
func lockAbove(x *LockRows, in Node) Node {
	n := *x
	n.Input = in
	e := in.Estimated()
	return costed(&n, e.Rows, e.Startup, e.Cost+e.Rows*lookupCost)
}

// locksWanted reports whether a plan that locks rows where it reads them locks no more of
// them than a limit lets through, see limitScan.
func locksWanted(n Node) bool {
	switch x := n.(type) {
	case *Scan:
		return true
	case *IndexJoin:
		_, plain := x.Input.(*Scan)
		return plain && x.Lock.Wait != kvpb.WaitSkip // for those that it skips, there must be others
	case *Project:
		return locksWanted(x.Input)
	}
	return false
}

// lockScan sets the lock of the one scan below a node that only passes rows on.
func lockScan(n Node, t LockedTable) (Node, bool) {
	switch x := n.(type) {
	case *Scan:
		// Only the primary index has the rows' locks.
		if x.Table == t.Table && len(x.Filter) == 0 && x.Index == &x.Table.Primary && x.readsAny(t.Keys) {
			c := *x
			c.Lock = t.Lock
			return &c, true
		}
	case *IndexJoin:
		if x.Table == t.Table && len(x.Filter) == 0 && x.fetchesAny(t.Keys) {
			c := *x
			c.Lock = t.Lock
			return &c, true
		}
	case *Project:
		if in, ok := lockScan(x.Input, t); ok {
			c := *x
			c.Input = in
			return &c, true
		}
	}
	return nil, false
}

// readsAny and fetchesAny tell a table from others of the query, and from itself under
// another name, by its columns.
func (x *Scan) readsAny(ids []ColumnID) bool {
	return slices.ContainsFunc(ids, func(id ColumnID) bool { return columnOfID(x.Columns, id) })
}

func (x *IndexJoin) fetchesAny(ids []ColumnID) bool {
	return slices.ContainsFunc(ids, func(id ColumnID) bool {
		return slices.Contains(x.PrimaryKey, id) || columnOfID(x.Columns, id)
	})
}

// Assigns reports whether the statement may give a column another value.
func (x *Update) Assigns(column catalog.ColumnID) bool {
	for i, c := range x.New {
		if c.Column == column {
			return c.ID != x.Old[i].ID
		}
	}
	return false
}

// AssignedKeys returns the assigned columns that a foreign key could reference. As in PostgreSQL, a row is locked FOR
// UPDATE if one of them changes, and FOR NO KEY UPDATE otherwise.
func (x *Update) AssignedKeys() (columns []catalog.ColumnID) {
	for _, ix := range append(x.Table.PublicIndexes(), &x.Table.Primary) {
		for _, c := range ix.Columns {
			if ix.Unique && ix.Predicate == 0 && x.Assigns(c.Column) && !slices.Contains(columns, c.Column) {
				columns = append(columns, c.Column)
			}
		}
	}
	return columns
}

// scanLock returns the lock that the statement can take while it reads its rows. There is none if the strength depends
// on the row.
func (x *Update) scanLock() kvpb.LockStrength {
	if len(x.AssignedKeys()) > 0 {
		return kvpb.LockNone
	}
	return kvpb.LockNoKeyUpdate
}

// planChange plans an Update or Delete of rows with the columns old.
func (o *optimizer) planChange(g *group, old []TableColumn, strength kvpb.LockStrength) Node {
	in := lockTarget(o.best(g.inputs[0], everything), tableColumnIDs(old), strength)
	n := mapNode(g.node, func(Node) Node { return in }, keepScalar)
	e := in.Estimated()
	return costed(n, e.Rows, e.Startup, e.Cost+e.Rows*lookupCost)
}

// lockTarget locks the rows that a statement is about to change when they are
// read, where few of them are read in vain: a later write then can't fail for
// somebody else's.
func lockTarget(n Node, old []ColumnID, strength kvpb.LockStrength) Node {
	switch x := n.(type) {
	case *Scan:
		if x.Spans != nil && x.Index == &x.Table.Primary && x.readsAny(old) {
			c := *x
			c.Lock = Locking{Strength: strength}
			return &c
		}
	case *IndexJoin:
		if x.fetchesAny(old) {
			c := *x
			c.Lock = Locking{Strength: strength}
			return &c
		}
	case *Project:
		c := *x
		c.Input = lockTarget(x.Input, old, strength)
		return &c
	}
	return n
}
