package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// GRAPH_TABLE is bound in two steps. The conditions and the COLUMNS clause are bound first, as if each element variable
// were a table whose columns are the properties. The binder then builds a plan that yields those of the columns that
// were used, with one row for each match: joins for an ordinary pattern (graph_joins.go), or a breadth-first search for
// ANY SHORTEST (graph_search.go). Unused properties are never computed and need no privileges.

var (
	clauseElement = clause{"an element pattern", false, false, false}
	clauseMatch   = clause{"GRAPH_TABLE", true, false, false}
)

// matcher holds the state of binding one GRAPH_TABLE. The methods that return no error end binding with
// plan.Limits.Check instead.
type matcher struct {
	b     *binder
	table *parser.GraphTable
	graph *parser.PropertyGraph
	// definition is the stored SQL of graph.
	definition *storedSQL
	owner      string
	// scope has the relations of the named variables.
	scope     *scope
	variables []*elementVariable
	// variableOf has a variable for every element pattern, including those without a name.
	variableOf map[*parser.ElementPattern]*elementVariable
	// lengths has the column for the number of edges of each path, or 0 if the path has no variable.
	lengths []plan.ColumnID
	// conditions are the conjuncts of all WHERE clauses other than those of quantified edges.
	conditions []plan.Scalar
	// described caches the scans that were bound only to learn about types and indexes.
	described map[*parser.GraphElement]*elementScan
}

// elementVariable stands for a vertex or an edge of a match.
type elementVariable struct {
	// patterns are the variable's occurrences, and elements the tables that satisfy the labels of all of them.
	patterns []*parser.ElementPattern
	elements []*parser.GraphElement
	relation *relation
	// own are the columns of relation. used are the properties that the matches must provide, and outputs has a column
	// for each. For a group variable, that is an array with the values for all of its edges.
	own     plan.ColumnSet
	used    []relationColumn
	outputs []plan.ColumnID
	// tested are the properties in the condition of a group variable, and aggregates are the calls over its edges.
	tested     plan.ColumnSet
	aggregates []*aggregateCall
}

func (v *elementVariable) isEdge() bool { return v.patterns[0].Direction != parser.NotAnEdge }

// isGroup reports whether the variable belongs to a quantified edge pattern, and so stands for a list of edges.
func (v *elementVariable) isGroup() bool { return v.patterns[0].Quantifier != nil }

func (v *elementVariable) kind() string {
	if v.isEdge() {
		return "edge"
	}
	return "vertex"
}

func idOf(c relationColumn) plan.ColumnID { return c.value.(*plan.Variable).ID }

// graphTable binds GRAPH_TABLE, which can refer to earlier items of FROM without LATERAL.
func (b *binder) graphTable(s *scope, e *parser.GraphTable) (plan.Node, []*relation, error) {
	name := "graph_table"
	if e.Alias != nil {
		name = e.Alias.Name
	}
	if locks := locksOf(s.locks, name); len(locks) > 0 {
		return nil, nil, b.unsupported(e.Position, lockName(locks[0].Strength)+" on GRAPH_TABLE")
	}
	view, err := b.propertyGraph(e.Graph)
	if err != nil {
		return nil, nil, err
	}
	definition := b.expand(view.Query)
	graph, err := parseStored[*parser.PropertyGraph](b, definition)
	if err != nil {
		return nil, nil, err
	}
	defer func(before bool) { s.lateralActive = before }(s.lateralActive)
	s.lateralActive = true
	m := &matcher{
		b: b, table: e, graph: graph, scope: s.nested(), variableOf: map[*parser.ElementPattern]*elementVariable{},
		described: map[*parser.GraphElement]*elementScan{}, definition: definition, owner: view.Owner,
	}
	q, err := m.bind()
	if err != nil {
		return nil, nil, err
	}
	r := b.queryRelation(s, name, q)
	return q.node, []*relation{r}, b.aliasColumns(r, e.Alias)
}

// propertyGraph resolves the name of a graph.
func (b *binder) propertyGraph(name *parser.TableReference) (*catalog.View, error) {
	if name.AsOf != nil {
		if past, err := b.pastOf(name.AsOf); err != nil {
			return nil, err
		} else if past != nil {
			return nil, b.noHistory(name)
		}
	}
	found, err := b.resolve(name.TableName)
	if err != nil {
		return nil, err
	}
	if !catalog.IsGraph(found) {
		return nil, b.fail(name.Position, pgerror.WrongObjectType, "%q is not a property graph", name.Name)
	}
	if _, err := b.use(found, catalog.MaySelect); err != nil {
		return nil, err
	}
	if b.trace != nil {
		b.trace.relations[name] = tracedRelation{relation: found}
	}
	return found.(*catalog.View), nil
}

// errGraphAsTable is the error for a statement that reads or writes a property graph like a table.
func errGraphAsTable(v *catalog.View) error {
	return pgerror.Newf(pgerror.WrongObjectType, "cannot open relation %q", v.Name).
		WithDetail("This operation is not supported for property graphs.").
		WithHint("Query the graph with GRAPH_TABLE, and change its data through its tables.")
}

func (m *matcher) bind() (*query, error) {
	b := m.b
	if err := m.declareVariables(); err != nil {
		return nil, err
	}
	columns, err := m.bindExpressions()
	if err == nil {
		err = m.chooseOutputs(columns)
	}
	if err != nil {
		return nil, err
	}
	var node plan.Node
	switch {
	case b.asWritten:
		node = &plan.Values{Columns: m.outputs()}
	case m.table.Paths[0].Shortest:
		node = m.shortestPaths()
	default:
		node = m.joins()
	}
	for _, v := range m.variables {
		if len(v.aggregates) > 0 && !b.asWritten {
			node = plan.NewJoin(plan.Inner, node, m.aggregateEdges(v), nil)
		}
	}
	p := &plan.Project{Input: plan.WithFilter(node, m.conditions)}
	q := &query{node: p}
	for _, c := range columns {
		c.id = b.NewColumn(c.name, c.value.Type())
		p.Items, q.columns = append(p.Items, plan.Item{ID: c.id, Value: c.value}), append(q.columns, c)
	}
	return q, nil
}

// declareVariables creates the variables of all patterns and adds the named ones to the scope.
func (m *matcher) declareVariables() error {
	b, named := m.b, map[string]*elementVariable{}
	m.scope.pathLengths = map[string]plan.ColumnID{}
	for _, path := range m.table.Paths {
		if err := m.checkSelector(path); err != nil {
			return err
		}
		for _, p := range path.Elements {
			b.Charge(plan.NodeBytes)
			v := named[p.Variable]
			switch {
			case v == nil:
				v = &elementVariable{}
				m.variables = append(m.variables, v)
			case v.isEdge() != (p.Direction != parser.NotAnEdge):
				return b.fail(p.Position, pgerror.DuplicateAlias,
					"element variable %q stands for both a vertex and an edge", p.Variable)
			case v.isGroup() || p.Quantifier != nil:
				return b.fail(p.Position, pgerror.DuplicateAlias,
					"element variable %q of a quantified edge is specified more than once", p.Variable)
			}
			m.variableOf[p], v.patterns = v, append(v.patterns, p)
			if p.Variable != "" {
				named[p.Variable] = v
			}
		}
	}
	for _, path := range m.table.Paths {
		var length plan.ColumnID
		if name := path.Variable; named[name] != nil || m.scope.pathLengths[name] != 0 {
			return b.fail(path.Position, pgerror.DuplicateAlias, "variable %q is specified more than once", name)
		} else if name != "" {
			length = b.newColumn("path_length", types.Int4, columnLabel{scope: m.scope, column: "path_length"})
			m.scope.pathLengths[name] = length
		}
		m.lengths = append(m.lengths, length)
	}
	for _, v := range m.variables {
		if err := m.declare(v); err != nil {
			return err
		}
	}
	return nil
}

// checkSelector refuses the combinations of selectors and quantifiers that are not supported.
func (m *matcher) checkSelector(path *parser.PathPattern) error {
	refuse := func(at parser.Position, feature, hint string) error {
		return pgerror.Unsupported(feature).WithPosition(m.b.at(at)).WithHint("%s", hint)
	}
	switch {
	case path.Shortest && len(m.table.Paths) > 1:
		return refuse(path.Position, "ANY SHORTEST together with other path patterns", "Join two uses of GRAPH_TABLE.")
	case path.Shortest && (len(path.Elements) != 3 || path.Elements[1].Quantifier == nil):
		return refuse(path.Position, "ANY SHORTEST over a pattern other than one quantified edge",
			"Write the pattern as (a)-[e]->{1,10}(b) or (a)-[e]->+(b).")
	}
	for _, p := range path.Elements {
		if !path.Shortest && p.Quantifier != nil && p.Quantifier.Max == parser.Unbounded {
			return refuse(p.Position, "an unbounded quantifier without ANY SHORTEST",
				"Give an upper bound, as in {1,4}, or use ANY SHORTEST to find each reachable vertex once.")
		}
	}
	return nil
}

// declare finds the tables of a variable and creates its relation. The relation has the properties of the labels that
// the variable's patterns name, or those of all labels if they name none or use ! or %.
func (m *matcher) declare(v *elementVariable) error {
	candidates := m.graph.Vertices
	if v.isEdge() {
		candidates = m.graph.Edges
	}
	v.elements = slices.Clone(candidates)
	labels := map[string]bool{}
	for _, p := range v.patterns {
		if p.Labels == nil {
			continue
		}
		if err := m.checkLabels(p.Labels, v, candidates, labels); err != nil {
			return err
		}
		v.elements = slices.DeleteFunc(v.elements, func(e *parser.GraphElement) bool { return !satisfies(e, p.Labels) })
	}
	name := v.patterns[0].Variable
	v.relation = &relation{name: name, nameVisible: true, graphElement: true}
	if name == "" {
		return nil
	}
	seen := map[string]bool{}
	for _, e := range candidates {
		for _, l := range e.Labels {
			for _, p := range l.Properties {
				if seen[p.Alias] || (len(labels) > 0 && !labels[l.Name] && !labels[anyLabel]) {
					continue
				}
				label := columnLabel{scope: m.scope, relation: name, column: p.Alias}
				id := m.b.newColumn(p.Alias, m.propertyType(e, p.Expression), label)
				m.b.Metadata[id-1].Relation, seen[p.Alias] = name, true
				v.relation.columns = append(v.relation.columns, relationColumn{name: p.Alias, value: m.b.Variable(id)})
				v.own.Add(id)
				if m.b.trace != nil {
					m.b.trace.owners[id] = v.relation
				}
			}
		}
	}
	m.scope.relations = append(m.scope.relations, v.relation)
	return nil
}

// anyLabel is the key in a set of labels that stands for all of them. No label has this name.
const anyLabel = ""

// checkLabels checks that each label in an expression belongs to one of candidates, and adds it to labels.
func (m *matcher) checkLabels(
	e *parser.LabelExpression, v *elementVariable, candidates []*parser.GraphElement, labels map[string]bool,
) error {
	switch e.Operator {
	case 0:
		if !slices.ContainsFunc(candidates, func(c *parser.GraphElement) bool { return satisfies(c, e) }) {
			return m.b.fail(e.Position, pgerror.UndefinedObject, "property graph %q has no %s label %q",
				m.table.Graph.Name, v.kind(), e.Name)
		}
		labels[e.Name] = true
	case '!', '%':
		labels[anyLabel] = true
	}
	for _, operand := range e.Operands {
		if err := m.checkLabels(operand, v, candidates, labels); err != nil {
			return err
		}
	}
	return nil
}

// satisfies reports whether the labels of a table satisfy an expression.
func satisfies(element *parser.GraphElement, e *parser.LabelExpression) bool {
	holds := func(operand *parser.LabelExpression) bool { return satisfies(element, operand) }
	switch e.Operator {
	case '%':
		return true
	case '|':
		return slices.ContainsFunc(e.Operands, holds)
	case '!':
		return !holds(e.Operands[0])
	case '&':
		return !slices.ContainsFunc(e.Operands, func(operand *parser.LabelExpression) bool { return !holds(operand) })
	}
	return element.Label(e.Name) != nil
}

// bindExpressions binds the WHERE clauses, and returns the bound COLUMNS clause.
func (m *matcher) bindExpressions() (columns []queryColumn, err error) {
	b, s := m.b, m.scope
	s.clause = clauseElement
	for _, v := range m.variables {
		for _, p := range v.patterns {
			if err := m.bindCondition(p.Where, v); err != nil {
				return nil, err
			}
		}
	}
	s.clause = clauseMatch
	if err := m.bindCondition(m.table.Where, nil); err != nil {
		return nil, err
	}
	for _, t := range m.table.Columns {
		more, err := b.targetColumns(s, t)
		if err != nil {
			return nil, err
		}
		for _, c := range more {
			if c.value, err = b.textIfUnknown(c.value, c.position); err == nil {
				err = m.rejectGroups(c.value, c.position)
			}
			if err != nil {
				return nil, err
			}
			columns = append(columns, c)
		}
		if len(columns) > maxTargets {
			return nil, pgerror.Newf(pgerror.TooManyColumns, "target lists can have at most %d entries", maxTargets)
		}
	}
	if len(s.groupings) > 0 {
		return nil, b.fail(s.groupings[0].positions[0], pgerror.Grouping,
			"grouping operations are not allowed in GRAPH_TABLE")
	}
	b.trace.recordMatch(m, columns)
	return columns, nil
}

// bindCondition binds the WHERE clause e, which may be nil, of a pattern of v or, if v is nil, of the whole match.
func (m *matcher) bindCondition(e parser.Expression, v *elementVariable) error {
	if e == nil {
		return nil
	}
	condition, err := m.b.boolean(m.scope, e, "WHERE")
	if err != nil {
		return err
	}
	if m.b.trace != nil {
		m.b.trace.scalars[e] = condition
	}
	if v == nil || !v.isGroup() {
		m.conditions = plan.Conjuncts(condition, m.conditions)
		return m.rejectGroups(condition, leftmost(e))
	}
	v.tested = plan.ColumnsOf(condition)
	if slices.ContainsFunc(v.tested.IDs(), func(id plan.ColumnID) bool {
		return m.scope.owns(m.b, id) && !v.own.Has(id)
	}) {
		return m.b.unsupported(leftmost(e), "a reference to another variable in the condition of a quantified edge")
	}
	return nil
}

// rejectGroups returns an error if an expression uses a group variable outside of an aggregate.
func (m *matcher) rejectGroups(value plan.Scalar, at parser.Position) error {
	used := plan.ColumnsOf(value)
	for _, v := range m.variables {
		if v.isGroup() && used.Intersects(v.own) {
			return m.b.fail(at, pgerror.Grouping,
				"element variable %q stands for a list of edges and must be used in an aggregate function",
				v.relation.name).WithHint("Use array_agg to list a property, or sum to add it up.")
		}
	}
	return nil
}

// chooseOutputs assigns each aggregate to its group variable, and finds the properties that the matches must provide.
func (m *matcher) chooseOutputs(columns []queryColumn) error {
	used := plan.ColumnsOf(m.conditions...)
	for _, c := range columns {
		plan.AddColumns(&used, c.value)
	}
	for _, a := range m.scope.aggregates {
		inputs := plan.ColumnsOf(a.arguments...)
		plan.AddColumns(&inputs, a.filter)
		for _, k := range a.order {
			plan.AddColumns(&inputs, k.value)
		}
		groups := slices.DeleteFunc(slices.Clone(m.variables), func(v *elementVariable) bool {
			return !v.isGroup() || !inputs.Intersects(v.own)
		})
		if len(groups) != 1 {
			return m.b.fail(a.call.Position, pgerror.Grouping,
				"an aggregate function in GRAPH_TABLE must use the variable of exactly one quantified edge").
				WithHint("To aggregate over all matches, call the function outside of GRAPH_TABLE.")
		}
		for _, direct := range a.direct {
			if err := m.rejectGroups(direct, a.call.Position); err != nil {
				return err
			}
			plan.AddColumns(&used, direct)
		}
		groups[0].aggregates = append(groups[0].aggregates, a)
		used.AddAll(inputs.IDs())
	}
	for _, v := range m.variables {
		for _, c := range v.relation.columns {
			output := idOf(c)
			if !used.Has(output) {
				continue
			}
			if t := c.value.Type(); v.isGroup() {
				if t.Elem != nil || t.Family == types.TupleFamily || listType(t) == nil {
					return m.b.unsupported(v.aggregates[0].call.Position,
						"an aggregate over an edge property of type "+t.String())
				}
				output = m.b.NewColumn(c.name, listType(t))
			}
			v.used, v.outputs = append(v.used, c), append(v.outputs, output)
		}
	}
	return nil
}

// listType returns the type of the array that holds a property's values along a path, or nil if there is none.
func listType(t *types.T) *types.T { return types.ArrayTypeOf(t.AsDomain(nil).WithTypmod(-1)) }

// outputs returns the columns that the matches must provide: those of each variable, and then the lengths of the paths.
func (m *matcher) outputs() (ids []plan.ColumnID) {
	for _, v := range m.variables {
		ids = append(ids, v.outputs...)
	}
	return append(ids, slices.DeleteFunc(slices.Clone(m.lengths), func(id plan.ColumnID) bool { return id == 0 })...)
}

// aggregateEdges returns a node that computes the aggregates of a group variable from the arrays of one match.
func (m *matcher) aggregateEdges(v *elementVariable) plan.Node {
	edges := &plan.FunctionScan{}
	for i, c := range v.used {
		unnest := m.call("unnest", m.b.Variable(v.outputs[i]))
		edges.Sets = append(edges.Sets, plan.SetItem{
			Function: unnest.Function, Arguments: unnest.Arguments, Columns: []plan.ColumnID{idOf(c)},
		})
	}
	q := &selectBinder{b: m.b, s: &scope{aggregates: v.aggregates}, e: &parser.Select{}, node: edges, grouped: true}
	m.b.Check(q.group())
	return q.node
}

// pathLength returns the value of a call of path_length with a path variable, or nil for any other call.
func (b *binder) pathLength(s *scope, e *parser.Call) plan.Scalar {
	if len(e.Names) != 1 || e.Names[0] != "path_length" || len(e.Arguments) != 1 || e.Over != nil || e.Distinct ||
		e.Filter != nil || e.OrderBy != nil {
		return nil
	}
	path, ok := e.Arguments[0].(*parser.ColumnReference)
	for ; ok && len(path.Names) == 1 && !path.Star && s != nil; s = s.parent {
		if id := s.pathLengths[path.Names[0]]; id != 0 {
			return b.Variable(id)
		}
	}
	return nil
}

// unknownProperty returns the error for a property that the labels of an element variable do not have.
func (b *binder) unknownProperty(r *relation, name string, at parser.Position) error {
	return b.fail(at, pgerror.UndefinedColumn, "property %q for element variable %q not found", name, r.name)
}

// elementAsValue returns the error for an element variable without a property.
func (b *binder) elementAsValue(r *relation, at parser.Position) error {
	return pgerror.Unsupported("an element variable as a value").WithPosition(b.at(at)).
		WithHint("Name one of its properties, as in %s.id.", types.QuoteIdentifier(r.name))
}
