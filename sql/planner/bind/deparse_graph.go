package bind

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// tracedMatch holds the bound parts of a GRAPH_TABLE other than its conditions.
type tracedMatch struct {
	variables []*relation
	columns   []queryColumn
}

// recordMatch records a GRAPH_TABLE. t may be nil.
func (t *trace) recordMatch(m *matcher, columns []queryColumn) {
	if t == nil {
		return
	}
	t.matches[m.table] = tracedMatch{m.scope.relations, columns}
	for _, a := range m.scope.aggregates {
		t.aggregates[a.id] = a
	}
	for name, id := range m.scope.pathLengths {
		t.paths[id] = name
	}
}

// propertyGraph prints a complete definition.
func (p *queryPrinter) propertyGraph(g *parser.PropertyGraph) {
	p.text(" PROPERTY GRAPH")
	for kind, elements := range [][]*parser.GraphElement{g.Vertices, g.Edges} {
		for i, e := range elements {
			if i == 0 {
				p.text("\n    " + [...]string{"VERTEX", "EDGE"}[kind] + " TABLES (")
			} else {
				p.text(",")
			}
			p.elementTable(e)
		}
		if len(elements) > 0 {
			p.text("\n    )")
		}
	}
}

func (p *queryPrinter) elementTable(e *parser.GraphElement) {
	const clause = "\n            "
	p.text("\n        " + p.relationName(p.trace.relations[e.Table].relation, e.Alias, nil))
	p.text(" AS " + types.QuoteIdentifier(e.Alias) + " KEY ")
	p.keyColumns(e.Key)
	for i, end := range []*parser.EdgeEnd{e.Source, e.Destination} {
		if end != nil {
			p.text(clause + [...]string{"SOURCE", "DESTINATION"}[i] + " KEY ")
			p.keyColumns(end.Key)
			p.text(" REFERENCES " + types.QuoteIdentifier(end.Vertex) + " ")
			p.keyColumns(end.References)
		}
	}
	for _, l := range e.Labels {
		if p.text(clause + "LABEL " + types.QuoteIdentifier(l.Name)); len(l.Properties) == 0 {
			p.text(" NO PROPERTIES")
			continue
		}
		var properties []queryColumn
		for _, property := range l.Properties {
			properties = append(properties,
				queryColumn{name: property.Alias, value: p.trace.scalars[property.Expression]})
		}
		p.text(" PROPERTIES ")
		p.namedValues(properties)
	}
}

func (p *queryPrinter) keyColumns(list []*parser.ColumnReference) {
	var values []plan.Scalar
	for _, column := range list {
		values = append(values, p.trace.scalars[column])
	}
	p.text("(")
	p.list(values, false)
	p.text(")")
}

// namedValues prints (expression AS name, …). It omits a name that is that of the column.
func (p *queryPrinter) namedValues(columns []queryColumn) {
	for i, c := range columns {
		p.text([...]string{"(", ", "}[min(i, 1)])
		p.listItem(c.value)
		if own, isColumn := p.columnOf(c.value); !isColumn || own != c.name || p.store != nil {
			p.text(" AS " + types.QuoteIdentifier(c.name))
		}
	}
	p.text(")")
}

func (p *queryPrinter) graphTable(e *parser.GraphTable) {
	defer p.trace.omitQualifiers(false)() // A property always needs its variable.
	traced, inScope := p.trace.matches[e], p.inScope
	names := map[string]string{}
	for _, r := range traced.variables {
		// A variable must not hide an item of FROM, whose name may have changed, or take the name of a path.
		name := r.name
		isPath := func(path *parser.PathPattern) bool { return path.Variable == name }
		for i := 1; slices.Contains(p.inScope, name) || slices.ContainsFunc(e.Paths, isPath); i++ {
			name = numberedName(r.name, i)
		}
		p.aliases[r], p.inScope, names[r.name] = name, append(p.inScope, name), name
	}
	p.text("GRAPH_TABLE (" + p.relationName(p.trace.relations[e.Graph].relation, "graph", nil) + " MATCH ")
	for i, path := range e.Paths {
		if i > 0 {
			p.text(", ")
		}
		if path.Variable != "" {
			p.text(types.QuoteIdentifier(path.Variable) + " = ")
		}
		if path.Shortest {
			p.text("ANY SHORTEST ")
		}
		for _, element := range path.Elements {
			p.elementPattern(element, names[element.Variable])
		}
	}
	if e.Where != nil {
		p.text(" WHERE ")
		p.expression(p.trace.scalars[e.Where], false)
	}
	p.text(" COLUMNS ")
	p.namedValues(traced.columns)
	p.text(")")
	p.inScope = inScope
	p.alias(e, e.Alias)
}

// elementBrackets has the beginning and the end of an element pattern for each direction.
var elementBrackets = [...][2]string{
	parser.NotAnEdge: {"(", ")"}, parser.PointsRight: {"-[", "]->"}, parser.PointsLeft: {"<-[", "]-"},
	parser.PointsAnyWay: {"-[", "]-"},
}

func (p *queryPrinter) elementPattern(e *parser.ElementPattern, variable string) {
	var parts []string
	if variable != "" {
		parts = append(parts, types.QuoteIdentifier(variable))
	}
	if e.Labels != nil {
		parts = append(parts, "IS "+labelText(e.Labels, '|'))
	}
	if e.Where != nil {
		parts = append(parts, "WHERE ")
	}
	if p.text(elementBrackets[e.Direction][0] + strings.Join(parts, " ")); e.Where != nil {
		p.expression(p.trace.scalars[e.Where], false)
	}
	p.text(elementBrackets[e.Direction][1])
	if q := e.Quantifier; q != nil && q.Max == parser.Unbounded {
		p.text(fmt.Sprintf("{%d,}", q.Min))
	} else if q != nil {
		p.text(fmt.Sprintf("{%d,%d}", q.Min, q.Max))
	}
}

// labelText returns a label expression that is an operand of the operator within.
func labelText(e *parser.LabelExpression, within byte) string {
	switch e.Operator {
	case 0:
		return types.QuoteIdentifier(e.Name)
	case '%':
		return "%"
	case '!':
		return "!" + labelText(e.Operands[0], '!')
	}
	var operands []string
	for _, operand := range e.Operands {
		operands = append(operands, labelText(operand, e.Operator))
	}
	text := strings.Join(operands, " "+string(e.Operator)+" ")
	if within == '|' || within == e.Operator {
		return text
	}
	return "(" + text + ")"
}
