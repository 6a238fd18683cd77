package advisor

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/access"
)

// maxKeyColumns limits the width of a recommended index.
const maxKeyColumns = 4

type keyColumn struct {
	column                 catalog.ColumnID
	descending, nullsFirst bool
}

// candidate is an index that might help.
type candidate struct {
	*use
	key []keyColumn
}

// use describes how a statement selects rows through one reference to a table.
type use struct {
	table      *catalog.Table
	partitions []catalog.ID // those that the statement reads
	// equal has the columns that must equal a value, compared those in other comparisons and in join conditions, and
	// order those of a sort.
	equal, compared, order []keyColumn
}

// source is the origin of a column of the plan.
type source struct {
	*use
	keyColumn
}

// collector finds the uses in a plan.
type collector struct {
	uses    []*use
	sources map[plan.ColumnID]source
}

// candidatesOf returns the distinct candidates for a plan. Their keys begin with the columns of equalities, because an
// index can serve only one other comparison or sort order after those.
func candidatesOf(p *plan.Plan) (list []candidate) {
	c := &collector{}
	for _, step := range p.Statements() {
		c.sources = map[plan.ColumnID]source{}
		c.visit(step.Root)
	}
	for _, u := range c.uses {
		add := func(columns ...keyColumn) {
			key := u.keyOf(columns)
			same := func(c candidate) bool { return c.table.ID == u.table.ID && slices.Equal(c.key, key) }
			if len(key) > 0 && !slices.ContainsFunc(list, same) && !u.hasIndex(key) {
				list = append(list, candidate{u, key})
			}
		}
		add()
		for _, k := range u.compared {
			add(k)
		}
		add(u.order...)
	}
	return list
}

// hasIndex reports whether the table already has an index with these key columns. Such a candidate could seem better
// only because an execution has shown the real index to be worse than estimated.
func (u *use) hasIndex(key []keyColumn) bool {
	return slices.ContainsFunc(plan.ReadableIndexes(u.table), func(ix *catalog.Index) bool {
		return slices.EqualFunc(ix.Columns, key, func(have catalog.IndexColumn, want keyColumn) bool {
			isSameOrder := have.Descending == want.descending && have.NullsFirst == want.nullsFirst
			isReversed := len(key) == 1 && have.Descending != want.descending && have.NullsFirst != want.nullsFirst
			return have.Column == want.column && (isSameOrder || isReversed) && !u.table.LosesOrder(have)
		})
	})
}

// keyOf returns the indexable columns among the equalities and more, without repetitions.
func (u *use) keyOf(more []keyColumn) (key []keyColumn) {
	for _, k := range slices.Concat(u.equal, more) {
		column := u.table.Column(k.column)
		if len(key) < maxKeyColumns && column != nil && !column.Hidden &&
			!slices.ContainsFunc(key, func(have keyColumn) bool { return have.column == k.column }) &&
			access.MethodNamed(catalog.BTree).DefaultClass(column.Type) != nil {
			key = append(key, k)
		}
	}
	return key
}

func (c *collector) visit(n plan.Node) {
	if x, ok := n.(*plan.Append); ok && x.Table.IsPartitioned() {
		c.addUse(x.Table.Named(), x.Columns).addPartitions(x)
		c.addConditions(x.Filter)
		return
	}
	for _, in := range n.Inputs() {
		c.visit(in)
	}
	plan.VisitNodeScalars(n, c.visitSubqueries)
	switch x := n.(type) {
	case *plan.Scan:
		c.addUse(x.Table, x.Columns).addSpans(x)
		c.addConditions(x.Filter)
	case *plan.IndexJoin:
		if s, ok := c.sources[x.PrimaryKey[0]]; ok {
			c.addSources(s.use, x.Columns)
			c.addConditions(x.Filter)
		}
	case *plan.LookupJoin:
		u := c.addUse(x.Table, x.Columns)
		if x.Low != nil || x.High != nil {
			u.compared = append(u.compared, keyColumn{column: x.Index.Columns[len(x.Equal)].Column})
		}
		c.addConditions(x.On)
		c.addOperands(false, x.Equal...)
	case *plan.Filter:
		c.addConditions(x.Conditions)
	case *plan.Join:
		for _, id := range plan.ConcatIDs(x.EqualLeft, x.EqualRight) {
			c.addOperands(false, &plan.Variable{ID: id})
		}
		c.addConditions(x.On)
	case *plan.Sort:
		for _, k := range x.Keys {
			if s, ok := c.sources[k.ID]; ok {
				s.order = append(s.order, keyColumn{s.column, k.Descending, k.NullsFirst})
			}
		}
	}
}

func (c *collector) visitSubqueries(s plan.Scalar) {
	if q, ok := s.(*plan.Subquery); ok {
		c.visit(q.Query)
	}
	plan.VisitChildren(s, c.visitSubqueries)
}

func (c *collector) addUse(t *catalog.Table, columns []plan.TableColumn) *use {
	u := &use{table: t}
	c.uses = append(c.uses, u)
	c.addSources(u, columns)
	return u
}

func (c *collector) addSources(u *use, columns []plan.TableColumn) {
	for _, column := range columns {
		c.sources[column.ID] = source{u, keyColumn{column: column.Column}}
	}
}

func (u *use) addPartitions(n *plan.Append) {
	u.partitions = append(u.partitions, n.MemberIDs...)
	for _, member := range n.Members {
		if inner, ok := member.(*plan.Append); ok {
			u.addPartitions(inner)
		}
	}
}

// addSpans adds the conditions that an existing index already serves, because a wider one may serve more.
func (u *use) addSpans(scan *plan.Scan) {
	if len(scan.Spans) == 0 {
		return
	}
	span := scan.Spans[0]
	for i, k := range scan.Index.Columns {
		if i < len(span.Equal) {
			u.equal = append(u.equal, keyColumn{column: k.Column})
		} else if i == len(span.Equal) && (span.Low != nil || span.High != nil || span.NotNull) {
			u.compared = append(u.compared, keyColumn{column: k.Column})
		}
	}
}

func (c *collector) addConditions(conditions []plan.Scalar) {
	for _, condition := range conditions {
		switch x := condition.(type) {
		case *plan.Call:
			c.addOperands(x.Function.IsEquality() && slices.ContainsFunc(x.Arguments, plan.IsConstant), x.Arguments...)
		case *plan.InList:
			c.addOperands(!x.Negated, x.Left)
		case *plan.IsNull:
			c.addOperands(!x.Negated, x.Argument)
		default:
			plan.Walk(x, func(s plan.Scalar) { c.addOperands(false, s) })
		}
	}
}

// addOperands adds those operands of a comparison that are columns of tables.
func (c *collector) addOperands(equality bool, operands ...plan.Scalar) {
	for _, operand := range operands {
		if cast, ok := operand.(*plan.Cast); ok {
			operand = cast.Input
		}
		v, ok := operand.(*plan.Variable)
		if !ok {
			continue
		}
		if s, ok := c.sources[v.ID]; ok && equality {
			s.equal = append(s.equal, s.keyColumn)
		} else if ok {
			s.compared = append(s.compared, s.keyColumn)
		}
	}
}
