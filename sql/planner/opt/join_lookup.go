package opt

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// addLookupJoins adds candidates that look up each left row in an index of the right input's table. They preserve the
// order of the left input.
func (o *optimizer) addLookupJoins(c *candidates, g *group, p *joinPair) {
	_, ok := p.right.node.(*plan.Scan)
	if !ok || p.nullAware || p.kind == plan.Right || p.kind == plan.Full ||
		slices.ContainsFunc(p.on, hasVolatileSubquery) {
		return
	}
	if left := o.orderedLeft(c, p); left != nil {
		o.addLookupJoinsFrom(c, g, p, left)
	}
	o.addLookupJoinsFrom(c, g, p, o.best(p.left, required{fraction: c.fraction}))
}

// orderedLeft returns a plan for the left input of a join in the required order, or nil. Below a LIMIT, the first keys
// of that order will do, or columns that joins equate with them, because an incremental sort completes it.
func (o *optimizer) orderedLeft(c *candidates, p *joinPair) plan.Node {
	order := c.order
	if !p.left.hasKeys(order) {
		order = nil
		columns := p.left.Output()
		for _, k := range c.order {
			at := slices.IndexFunc(columns, func(id plan.ColumnID) bool { return o.equals.same(id, k.ID) })
			if at < 0 || c.fraction == 1 {
				break
			}
			k.ID = columns[at]
			order = append(order, k)
		}
	}
	if len(order) == 0 {
		return nil
	}
	return o.best(p.left, required{order: order, fraction: c.fraction})
}

func hasVolatileSubquery(s plan.Scalar) bool {
	return plan.AnyScalar(s, func(x plan.Scalar) bool {
		q, ok := x.(*plan.Subquery)
		return ok && plan.NodeIsVolatile(q.Query)
	})
}

// addLookupJoinsFrom is addLookupJoins for one given plan of the left input.
func (o *optimizer) addLookupJoinsFrom(c *candidates, g *group, p *joinPair, left plan.Node) {
	scan := p.right.node.(*plan.Scan)
	l := left.Estimated()
	if scan.Table.Hierarchy != nil || c.cannotWin(l.Startup, l.Cost+startCost+l.Rows*lookupCost) {
		return
	}
	for _, ix := range o.indexesFor(scan, slices.Concat(scan.Filter, p.on)) {
		if n := o.lookupBy(p.kind, left, scan, ix, p.on, g.rows); n != nil {
			c.add(n)
		}
	}
}

// lookupBy builds a lookup join from the input left into the index ix, and gives it the estimated row count rows. It
// returns nil unless the conditions equate a leading key column of the index with a value from the left input.
func (o *optimizer) lookupBy(
	kind plan.JoinKind, left plan.Node, scan *plan.Scan, ix *catalog.Index, on []plan.Scalar, rows float64,
) plan.Node {
	outer := plan.ColumnSetOf(left.Output()...)
	conditions := append(slices.Clone(on), scan.Filter...)
	columns, seen := o.matchIndexExpressions(scan, ix, conditions)
	own := plan.ColumnSetOf(plan.TableColumnIDs(columns)...)
	j := &plan.LookupJoin{Origin: scan.Origin, Kind: kind, Input: left, Table: scan.Table, Index: ix}
	used := make([]bool, len(conditions))
	joined := false
	for _, key := range ix.Columns {
		id := plan.FindColumn(columns, key.Column)
		at := -1
		var value plan.Scalar
		for i, c := range seen {
			if id == 0 {
				break
			}
			if l, ok := c.(*plan.InList); ok && len(l.Items) != 1 {
				continue
			}
			k := o.constrain(c, own)
			if k == nil || k.column != id || len(k.equal) != 1 || k.null || !k.exact {
				continue
			}
			if at < 0 || plan.ColumnsOf(k.equal[0]).Intersects(outer) {
				at, value = i, k.equal[0]
			}
		}
		if at < 0 {
			break
		}
		used[at] = true
		joined = joined || plan.ColumnsOf(value).Intersects(outer)
		j.Equal = append(j.Equal, value)
	}
	if !joined {
		return nil
	}
	j.Unique = ix.Unique && len(j.Equal) == len(ix.Columns)
	o.addLookupRange(j, columns, seen[len(on):], used[len(on):])
	var rest []plan.Scalar
	for i, c := range conditions {
		if !used[i] {
			rest = append(rest, c)
		}
	}
	for i, key := range j.Equal {
		j.Equal[i] = guardedKey(key, rest, outer)
	}
	return o.withFoundCost(o.finishLookup(j, scan, cheapestFirst(rest), rows))
}

// addLookupRange sets the bounds of a lookup join from conditions on its table, and marks those that they enforce.
func (o *optimizer) addLookupRange(j *plan.LookupJoin, columns []plan.TableColumn, filter []plan.Scalar, used []bool) {
	if len(j.Equal) == len(j.Index.Columns) {
		return
	}
	key := j.Index.Columns[len(j.Equal)]
	if id := plan.FindColumn(columns, key.Column); id != 0 && !j.Table.LosesOrder(key) {
		spans := []plan.Span{{}}
		o.addRange(spans, o.constraintsOf(columns, filter), id, used)
		j.Low, j.High = spans[0].Low, spans[0].High
	}
}

// finishLookup sets the columns, the remaining conditions and the cost of a lookup join. If the index is not covering,
// it adds an IndexJoin, or returns nil unless the join is an inner join.
func (o *optimizer) finishLookup(j *plan.LookupJoin, scan *plan.Scan, rest []plan.Scalar, rows float64) plan.Node {
	l := j.Input.Estimated()
	tableRows := o.tableRows(scan.Table)
	matches := o.spanRows(scan, j.Index, []plan.Span{j.Span()}, tableRows)
	if j.Unique {
		matches = 1
	}
	if (j.Kind == plan.Semi || j.Kind == plan.Anti) && len(rest) == 0 {
		matches = min(matches, 1) // Only the first match is read.
	}
	found := l.Rows * math.Max(matches, 0.1)
	penalty := o.penalty(plan.NestedLoops | plan.IndexScans)
	startup, total := penalty+l.Startup+startCost, penalty+l.Cost+startCost+l.Rows*lookupCost+found
	if covers(scan, j.Index) {
		j.Columns, j.On = scan.Columns, rest
		return costed(j, rows, startup, total+o.filterCost(rest, found))
	}
	if j.Kind != plan.Inner {
		return nil
	}
	fetch := &plan.IndexJoin{Origin: scan.Origin, Table: scan.Table}
	for _, c := range scan.Columns {
		if plan.IndexContains(scan.Table, j.Index, c.Column) {
			j.Columns = append(j.Columns, c)
		} else {
			fetch.Columns = append(fetch.Columns, c)
		}
	}
	fetch.PrimaryKey, j.Columns = o.primaryKey(scan.Table, j.Columns)
	missing := plan.ColumnSetOf(plan.TableColumnIDs(fetch.Columns)...)
	j.On, fetch.Filter = splitFetched(rest, missing)
	costed(j, found, startup, total+o.filterCost(j.On, found))
	fetch.Input = j
	fetch.Keep = plan.UniqueIDs(j.Output())
	return costed(fetch, rows, startup+startCost, total+startCost+found*lookupCost+o.filterCost(rest, found))
}

// primaryKey returns the plan's column IDs for the primary key of t. The parameter read lists the columns that a scan
// already reads. The second result is that list with any missing key columns appended.
func (o *optimizer) primaryKey(t *catalog.Table, read []plan.TableColumn) ([]plan.ColumnID, []plan.TableColumn) {
	var key []plan.ColumnID
	for _, k := range t.Primary.Columns {
		id := plan.FindColumn(read, k.Column)
		if id == 0 {
			column := t.Column(k.Column)
			id = o.NewColumn(column.Name, column.Type)
			read = append(read, plan.TableColumn{ID: id, Column: k.Column})
		}
		key = append(key, id)
	}
	return key, read
}
