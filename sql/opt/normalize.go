package opt

import (
	"maps"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/statistics"
)

// optimizer turns what the binder made into a plan:
//
//	normalize   common tables in place, subqueries to joins
//	push        conditions down to where they can be checked first
//	prune       columns that nobody needs
//	best        indexes, orders, join orders and methods, by cost, in the memo
//
// Nodes are rebuilt rather than changed, except for CommonTables.
type optimizer struct {
	*binder
	// joined are the subqueries that became joins, with what stands for them:
	// one may be used several times (BETWEEN).
	joined map[*Subquery]Scalar
	// normalized are the queries of subqueries that were looked at.
	normalized map[*Subquery]Node
	// planned are subqueries that were planned, and what became of them.
	planned map[*Subquery]*Subquery
	equals  equalColumns
	exposed *exposure
	// statistics are of the tables that the statement reads, where there are any.
	statistics map[catalog.ID]*statistics.Table
	varies     bool // see Plan.Varies
	replanning int  // see maxReplanning
	// impliedShares are the shares of pairs of rows that are left for an OR by what was
	// derived from it for single tables.
	impliedShares map[*Or]float64
}

func (o *optimizer) optimize(root Node, wanted []ColumnID) (Node, error) {
	failures := maps.Clone(o.failures) // without those of what is put together below
	if o.hasBarriersInScans {
		o.exposed = exposureOf(root)
	}
	root = o.normalize(root)
	root = o.push(root, nil)
	root = o.prune(root, columnSetOf(wanted...))
	if err := failureIn(root, failures); err != nil {
		return nil, err
	}
	return o.best(o.groupOf(root), everything), nil
}

// normalize works from the top: what a subquery becomes is normalized with the
// rest.
func (o *optimizer) normalize(n Node) Node {
	o.descend(0)
	defer o.ascend()
	switch x := n.(type) {
	case *CommonScan:
		if x.Table.inline {
			p := &Project{Input: x.Table.Query}
			for i, id := range x.Columns {
				p.Items = append(p.Items, Item{ID: id, Value: o.variable(x.Table.Columns[i])})
			}
			return o.normalize(p)
		}
		return n
	case *Limit:
		if x.Barrier && !o.exposed.needs(x) {
			return o.normalize(x.Input)
		}
	case *With:
		return o.normalizeWith(x)
	case *Filter:
		return o.normalizeFilter(x)
	case *Project:
		return o.normalizeProject(x)
	case *Join:
		return o.normalizeJoin(x)
	}
	return mapNode(n, o.normalize, keepScalar)
}

func keepScalar(s Scalar) Scalar { return s }

func (o *optimizer) normalizeWith(x *With) Node {
	var tables []*CommonTable
	for _, t := range x.Tables {
		if t.inline || t.unused {
			continue
		}
		t.Query = o.normalize(t.Query)
		tables = append(tables, t)
	}
	in := o.normalize(x.Input)
	if len(tables) == 0 {
		return in
	}
	return &With{Tables: tables, Input: in}
}

func (o *optimizer) normalizeFilter(x *Filter) Node {
	input := x.Input
	var rest []Scalar
	for _, c := range x.Conditions {
		if joined, ok := o.unnest(c, input); ok {
			input = joined
			continue
		}
		c, input = o.decorrelate(c, input)
		rest = append(rest, c)
	}
	return o.filterBelow(o.normalize(input), rest)
}

func (o *optimizer) normalizeProject(x *Project) Node {
	if x.afterSort {
		return mapNode(x, o.normalize, keepScalar)
	}
	input := x.Input
	items := slices.Clone(x.Items)
	for i := range items {
		items[i].Value, input = o.decorrelate(items[i].Value, input)
	}
	return &Project{Input: o.normalize(input), Keep: x.Keep, Items: items}
}

func (o *optimizer) normalizeJoin(x *Join) Node {
	if regrouped, ok := regroupLateral(x); ok {
		return o.normalizeJoin(regrouped)
	}
	left, right := x.Left, x.Right
	kind := x.Kind
	if kind == Right {
		left, right, kind = right, left, Left
	}
	var on, above []Scalar
	for _, c := range x.On {
		switch {
		case !HasSubquery(c):
			on = append(on, c)
		case kind == Inner:
			above = append(above, c)
		case kind == Left && notVolatile(c) && !columnsOf(c).intersects(columnSetOf(left.Output()...)):
			right = &Filter{Input: right, Conditions: []Scalar{c}} // There the subquery can become a join.
		default:
			on = append(on, c)
		}
	}
	j := &Join{
		Kind: kind, Method: NestedLoop, Left: left, Right: right, On: on, Lateral: x.Lateral, NullAware: x.NullAware,
	}
	if len(above) > 0 {
		return o.normalizeFilter(&Filter{Input: j, Conditions: above})
	}
	j.Left, j.Right = o.normalize(left), o.normalize(right)
	n := o.computeLate(j)
	if x.Lateral {
		o.unnestLateral(j)
	}
	return n
}

// regroupLateral turns a, (b JOIN LATERAL c) into (a, LATERAL c) JOIN b if c depends only on a, so that b is read
// once instead of once for each row of a.
func regroupLateral(x *Join) (*Join, bool) {
	inner, ok := x.Right.(*Join)
	if !ok || x.Kind != Inner || !x.Lateral || inner.Kind != Inner || inner.Lateral {
		return nil, false
	}
	if free := freeColumns(inner.Left); free.intersects(columnSetOf(x.Left.Output()...)) ||
		nodeIsVolatile(inner) || queryMayFail(inner.Right) {
		return nil, false
	}
	return joinNodes(Inner, joinNodes(Inner, x.Left, inner.Right, nil), inner.Left, slices.Concat(inner.On, x.On)), true
}

// neverNull reports whether an expression over a node's columns can't be NULL.
func (o *optimizer) neverNull(n Node, s Scalar) bool {
	switch x := s.(type) {
	case *Constant:
		return !x.Value.Null
	case *Cast:
		return o.neverNull(n, x.Input)
	case *Variable:
		return columnNeverNull(n, x.ID)
	}
	return false
}

func columnNeverNull(n Node, id ColumnID) bool {
	switch x := n.(type) {
	case *Scan:
		for _, c := range x.Columns {
			if c.ID == id {
				column := x.Table.Column(c.Column)
				return column != nil && (column.NeverNull() || x.Table.Primary.IsKeyColumn(c.Column))
			}
		}
		return false
	case *Project:
		for _, i := range x.Items {
			if i.ID == id {
				if v, ok := i.Value.(*Variable); ok {
					return columnNeverNull(x.Input, v.ID)
				}
				k, ok := i.Value.(*Constant)
				return ok && !k.Value.Null
			}
		}
		return columnNeverNull(x.Input, id)
	case *Filter:
		for _, c := range x.Conditions {
			if t, ok := c.(*IsNull); ok && t.Negated {
				if v, ok := t.Argument.(*Variable); ok && v.ID == id {
					return true
				}
			}
		}
		return columnNeverNull(x.Input, id)
	case *Join:
		left := slices.Contains(x.Left.Output(), id)
		switch x.Kind {
		case Inner:
			if left {
				return columnNeverNull(x.Left, id)
			}
			return columnNeverNull(x.Right, id)
		case Left, Semi, Anti:
			return left && columnNeverNull(x.Left, id)
		}
		return false
	case *Sort:
		return columnNeverNull(x.Input, id)
	case *DistinctRows:
		return columnNeverNull(x.Input, id)
	case *Limit:
		return columnNeverNull(x.Input, id)
	}
	return false
}

// indexBeginsWith reports whether an index of the table that a column comes
// from begins with it.
func indexBeginsWith(n Node, id ColumnID) bool {
	if s, ok := n.(*Scan); ok {
		for _, c := range s.Columns {
			if c.ID == id {
				return slices.ContainsFunc(readableIndexes(s.Table), func(ix *catalog.Index) bool {
					return ix.Columns[0].Column == c.Column
				})
			}
		}
		return false
	}
	return slices.ContainsFunc(n.Inputs(), func(in Node) bool { return indexBeginsWith(in, id) })
}

// readableIndexes are the primary index and those that readers may use whatever rows
// they look for; see indexesFor.
func readableIndexes(t *catalog.Table) []*catalog.Index {
	indexes := []*catalog.Index{&t.Primary}
	for _, ix := range t.PublicIndexes() {
		if ix.Predicate == 0 && !ix.AfterSnapshot {
			indexes = append(indexes, ix)
		}
	}
	return indexes
}
