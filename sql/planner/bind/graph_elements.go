package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file has the pieces from which the plans of GRAPH_TABLE are built.

// inDefinition prepares for binding a part of the graph's definition, until leave is called. Unlike the tables of a
// view, those of a graph are read with the privileges of whoever reads the graph.
func (m *matcher) inDefinition() (leave func()) {
	return m.b.enterStored(m.definition, m.b.role, m.owner)
}

// scan returns a new scan of a vertex table or an edge table.
func (m *matcher) scan(e *parser.GraphElement) *elementScan {
	defer m.inDefinition()()
	scan, err := m.b.scanElement(e)
	m.b.Check(err)
	return scan
}

// value binds an expression of the graph's definition over a scan.
func (m *matcher) value(scan *elementScan, e parser.Expression) plan.Scalar {
	defer m.inDefinition()()
	value, err := m.b.scalar(scan.scope, e)
	m.b.Check(err)
	return value
}

func (m *matcher) columns(scan *elementScan, list []*parser.ColumnReference) (values []plan.Scalar) {
	for _, column := range list {
		values = append(values, m.value(scan, column))
	}
	return values
}

// property returns the value of a property, which is NULL if the scanned table lacks it.
func (m *matcher) property(scan *elementScan, property relationColumn) plan.Scalar {
	if e := scan.element.Property(property.name); e != nil {
		return m.value(scan, e)
	}
	return &plan.Constant{Value: types.DNull, T: property.value.Type()}
}

// properties returns the values of the used properties of a variable.
func (m *matcher) properties(scan *elementScan, v *elementVariable) (values []plan.Scalar) {
	for _, property := range v.used {
		values = append(values, m.property(scan, property))
	}
	return values
}

// describe calls f with a scan that does not become part of the plan, so neither it nor f needs any privileges.
func (m *matcher) describe(e *parser.GraphElement, f func(*elementScan)) {
	b := m.b
	c, uses, routines, opaqueViews := b.c, b.uses, b.routines, b.opaqueViews
	unchecked := *c
	unchecked.Rights, unchecked.DescribeOnly, b.c, b.opaqueViews = nil, true, &unchecked, true
	defer func() { b.c, b.uses, b.routines, b.opaqueViews = c, uses, routines, opaqueViews }()
	if m.described[e] == nil {
		m.described[e] = m.scan(e)
	}
	f(m.described[e])
}

func (m *matcher) propertyType(e *parser.GraphElement, expression parser.Expression) (t *types.T) {
	m.describe(e, func(scan *elementScan) { t = m.value(scan, expression).Type() })
	return t
}

// anyIndex reports whether test holds for the names of the key columns of a B-tree on all rows of an element's table.
func (m *matcher) anyIndex(e *parser.GraphElement, test func(columns []string, unique bool) bool) (found bool) {
	m.describe(e, func(scan *elementScan) {
		t := scan.scope.relations[0].table
		found = t != nil && !t.IsVirtual() &&
			slices.ContainsFunc(plan.ReadableIndexes(t), func(ix *catalog.Index) bool {
				var names []string
				for _, c := range ix.Columns {
					names = append(names, t.Column(c.Column).Name)
				}
				return ix.IsOrdered() && ix.Predicate == 0 && test(names, ix.Unique)
			})
	})
	return found
}

// scanQuantified returns a scan for one repetition of a quantified edge pattern, with the pattern's condition.
func (m *matcher) scanQuantified(e *parser.GraphElement, v *elementVariable) *elementScan {
	b, scan, where := m.b, m.scan(e), v.patterns[0].Where
	if where == nil {
		return scan
	}
	// The condition is bound again, and not copied, because each of its subqueries needs its own columns.
	r, p := *v.relation, b.NewProjector(scan.node)
	r.columns = slices.Clone(r.columns)
	for i, c := range r.columns {
		if v.tested.Has(idOf(c)) {
			r.columns[i].value = b.Variable(p.Named(m.property(scan, c), c.name))
		}
	}
	s := m.scope.parent.nested()
	s.clause, s.relations = clauseElement, slices.Clone(m.scope.relations)
	if i := slices.Index(s.relations, v.relation); i >= 0 {
		s.relations[i] = &r
	}
	condition, err := b.boolean(s, where, "WHERE")
	b.Check(err)
	scan.node = plan.WithFilter(p.Finish(), plan.Conjuncts(condition, nil))
	return scan
}

// orientation is a way to traverse the edges of a table: from the vertex at the end near to that at the end far.
type orientation struct {
	edge      *parser.GraphElement
	near, far *parser.EdgeEnd
}

// orientations returns the ways to traverse an edge pattern from left to right.
func (m *matcher) orientations(p *parser.ElementPattern) (all []orientation) {
	for _, e := range m.variableOf[p].elements {
		if p.Direction != parser.PointsLeft {
			all = append(all, orientation{e, e.Source, e.Destination})
		}
		if p.Direction != parser.PointsRight {
			all = append(all, orientation{e, e.Destination, e.Source})
		}
	}
	return all
}

// call returns a call of a built-in function.
func (m *matcher) call(name string, arguments ...plan.Scalar) *plan.Call {
	e := &parser.Call{Position: parser.NoPosition, Names: []string{name}, BuiltIn: true}
	at := slices.Repeat([]parser.Position{parser.NoPosition}, len(arguments))
	arguments, bound, err := m.b.resolveCall(name, e, arguments, at)
	m.b.Check(err)
	return &plan.Call{Function: bound, Arguments: arguments}
}

func (m *matcher) operator(name string, left, right plan.Scalar) *plan.Call {
	call, err := m.b.operator(name, left, right, parser.NoPosition)
	m.b.Check(err)
	return call
}

// equal returns the conditions that two lists are pairwise equal.
func (m *matcher) equal(left, right []plan.Scalar) (conditions []plan.Scalar) {
	for i := range left {
		conditions = append(conditions, m.operator("=", left[i], right[i]))
	}
	return conditions
}

// notDistinct is like equal, but NULL is equal to NULL.
func (m *matcher) notDistinct(left, right []plan.Scalar) (conditions []plan.Scalar) {
	for i := range left {
		equal := m.operator("=", left[i], right[i])
		conditions = append(conditions, &plan.Distinct{
			Left: equal.Arguments[0], Right: equal.Arguments[1], Equal: equal.Function, Negated: true,
		})
	}
	return conditions
}

func (m *matcher) variablesOf(ids []plan.ColumnID) (values []plan.Scalar) {
	for _, id := range ids {
		values = append(values, m.b.Variable(id))
	}
	return values
}

// copyColumns returns new columns with the names and types of ids.
func (m *matcher) copyColumns(ids []plan.ColumnID) (copies []plan.ColumnID) {
	for _, id := range ids {
		copies = append(copies, m.b.NewColumn(m.b.Metadata[id-1].Name, m.b.TypeOf(id)))
	}
	return copies
}

// branch is an operand of UNION ALL, with its value for each column of the union.
type branch struct {
	node   plan.Node
	values []plan.Scalar
}

// union returns the UNION ALL of any number of branches, with the given columns.
func (m *matcher) union(columns []plan.ColumnID, branches ...branch) plan.Node {
	switch len(branches) {
	case 0:
		return &plan.Values{Columns: columns}
	case 1:
		p := &plan.Project{Input: branches[0].node}
		for i, id := range columns {
			p.Items = append(p.Items, plan.Item{ID: id, Value: branches[0].values[i]})
		}
		return p
	}
	left, right, half := m.copyColumns(columns), m.copyColumns(columns), len(branches)/2
	return &plan.SetOperation{
		Operator: plan.Union, All: true, Columns: columns, LeftColumns: left, RightColumns: right,
		Left: m.union(left, branches[:half]...), Right: m.union(right, branches[half:]...),
	}
}
