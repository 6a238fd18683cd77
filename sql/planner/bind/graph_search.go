package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// ANY SHORTEST becomes a breadth-first search: a recursive union that keeps only the first row for each vertex, and
// whose step is an ordinary join with the edge tables. It runs once for each vertex at one end of the pattern. If the
// conditions single out a vertex at both ends, it runs from both until the searches meet.
//
// A row of the search has these columns:
//
//	vertex   the number of the vertex's table, if there are several, and the key columns of each table
//	phase    the smaller of the distance and the quantifier's lower bound
//	distance the number of edges from the start
//	lists    the used properties of these edges, as arrays
//
// A vertex is visited once in each phase, because a walk that is too short does not rule out a longer one.

// pathSearch builds the plan for (left)-[edge]->{min,max}(right).
type pathSearch struct {
	*matcher
	pattern           *parser.ElementPattern
	left, edge, right *elementVariable
	// tables are the vertex tables that the search can visit. vertex is a model for the columns that identify a vertex,
	// in which the key of a table begins at offsets[table].
	tables  []*parser.GraphElement
	vertex  []plan.ColumnID
	offsets map[*parser.GraphElement]int
}

// searchRows names the columns of a search.
type searchRows struct {
	all, vertex, lists []plan.ColumnID
	distance           plan.ColumnID
}

// shortestPaths returns the matches of a pattern with ANY SHORTEST. It removes the conditions that it applies from
// m.conditions.
func (m *matcher) shortestPaths() plan.Node {
	elements := m.table.Paths[0].Elements
	s := &pathSearch{
		matcher: m, pattern: elements[1], offsets: map[*parser.GraphElement]int{},
		left: m.variableOf[elements[0]], edge: m.variableOf[elements[1]], right: m.variableOf[elements[2]],
	}
	s.dropUnmatchable()
	if len(s.left.elements) == 0 || len(s.right.elements) == 0 {
		return m.union(m.outputs())
	}
	s.describeVertices()
	onLeft, onRight := s.takeConditions(s.left), s.takeConditions(s.right)
	leftIsOne, rightIsOne := s.singlesOut(s.left, onLeft), s.singlesOut(s.right, onRight)
	var node plan.Node
	switch {
	case s.left == s.right || (leftIsOne && rightIsOne):
		node = s.between(onLeft, onRight)
	case rightIsOne || (len(onLeft) == 0 && len(onRight) > 0):
		node = s.from(s.right, onRight, s.left, onLeft)
	default:
		node = s.from(s.left, onLeft, s.right, onRight)
	}
	if outer := plan.FreeColumns(node); !outer.Empty() {
		// OFFSET 0 keeps the optimizer from decorrelating the conditions, which would start a search at every vertex.
		node = &plan.Limit{Input: node, Offset: &plan.Constant{Value: types.Int(0), T: types.Int8}}
	}
	return node
}

// dropUnmatchable removes the tables in which no path can begin or end from the variables, so that they are not read
// and need no privileges.
func (s *pathSearch) dropUnmatchable() {
	begins, ends := map[string]bool{}, map[string]bool{}
	for _, o := range s.orientations(s.pattern) {
		begins[o.near.Vertex], ends[o.far.Vertex] = true, true
	}
	for _, e := range s.left.elements {
		if s.pattern.Quantifier.Min == 0 && slices.Contains(s.right.elements, e) {
			begins[e.Alias], ends[e.Alias] = true, true
		}
	}
	s.left.elements = slices.DeleteFunc(s.left.elements, func(e *parser.GraphElement) bool { return !begins[e.Alias] })
	s.right.elements = slices.DeleteFunc(s.right.elements, func(e *parser.GraphElement) bool { return !ends[e.Alias] })
}

// describeVertices sets tables, vertex and offsets.
func (s *pathSearch) describeVertices() {
	reachable := slices.Concat(s.left.elements, s.right.elements)
	for _, e := range s.edge.elements {
		reachable = append(reachable, s.graph.Vertex(e.Source.Vertex), s.graph.Vertex(e.Destination.Vertex))
	}
	s.tables = slices.DeleteFunc(slices.Clone(s.graph.Vertices), func(e *parser.GraphElement) bool {
		return !slices.Contains(reachable, e)
	})
	if len(s.tables) > 1 {
		s.vertex = append(s.vertex, s.b.NewColumn("vertex_table", types.Int4))
	}
	for _, e := range s.tables {
		s.offsets[e] = len(s.vertex)
		for _, column := range e.Key {
			s.vertex = append(s.vertex, s.b.NewColumn(s.columnNames(e, column)[0], s.propertyType(e, column)))
		}
	}
}

// identify returns the values that identify the vertex of a table with the given key.
func (s *pathSearch) identify(e *parser.GraphElement, key []plan.Scalar) []plan.Scalar {
	values := make([]plan.Scalar, len(s.vertex))
	for i, id := range s.vertex {
		values[i] = &plan.Constant{Value: types.DNull, T: s.b.TypeOf(id)}
	}
	values[0] = integer(int64(slices.Index(s.tables, e)))
	copy(values[s.offsets[e]:], key)
	return values
}

// keyIn is the inverse of identify. It returns the key of a vertex, and the conditions for it to be in the table e.
func (s *pathSearch) keyIn(e *parser.GraphElement, vertex []plan.ColumnID) (key, conditions []plan.Scalar) {
	if len(s.tables) > 1 {
		conditions = append(conditions,
			s.operator("=", s.b.Variable(vertex[0]), integer(int64(slices.Index(s.tables, e)))))
	}
	return s.variablesOf(vertex[s.offsets[e]:][:len(e.Key)]), conditions
}

// takeConditions removes the conditions on v alone from the matcher, and returns them.
func (s *pathSearch) takeConditions(v *elementVariable) (taken []plan.Scalar) {
	taken, s.conditions = plan.Partition(s.conditions, func(c plan.Scalar) bool {
		used := plan.ColumnsOf(c)
		return used.Intersects(v.own) && !slices.ContainsFunc(used.IDs(), func(id plan.ColumnID) bool {
			return s.scope.owns(s.b, id) && !v.own.Has(id)
		})
	})
	return taken
}

// singlesOut reports whether conditions equate all columns of a unique key in each of v's tables with fixed values.
func (s *pathSearch) singlesOut(v *elementVariable, conditions []plan.Scalar) bool {
	var fixed plan.ColumnSet
	for _, c := range conditions {
		call, ok := c.(*plan.Call)
		for i := 0; ok && call.Function.IsEquality() && i < 2; i++ {
			property := call.Arguments[i]
			if cast, isCast := property.(*plan.Cast); isCast && cast.Implicit {
				property = cast.Input
			}
			if p, ok := property.(*plan.Variable); ok && !plan.ColumnsOf(call.Arguments[1-i]).Intersects(v.own) {
				fixed.Add(p.ID)
			}
		}
	}
	return !slices.ContainsFunc(v.elements, func(e *parser.GraphElement) bool {
		var columns []string
		for _, property := range v.used {
			if column, ok := e.Property(property.name).(*parser.ColumnReference); ok && fixed.Has(idOf(property)) {
				columns = append(columns, s.columnNames(e, column)...)
			}
		}
		return !isSubset(s.columnNames(e, e.Key...), columns) &&
			!s.anyIndex(e, func(key []string, unique bool) bool { return unique && isSubset(key, columns) })
	})
}

// columnNames returns the current names of columns of an element's table.
func (m *matcher) columnNames(e *parser.GraphElement, list ...*parser.ColumnReference) (names []string) {
	m.describe(e, func(scan *elementScan) {
		for _, value := range m.columns(scan, list) {
			if column, ok := value.(*plan.Variable); ok {
				names = append(names, m.b.label(column.ID).column)
			}
		}
	})
	return names
}

func isSubset(some, all []string) bool {
	return !slices.ContainsFunc(some, func(name string) bool { return !slices.Contains(all, name) })
}

// vertices returns the vertices that satisfy the conditions on v, with its outputs and the columns that identify them.
func (s *pathSearch) vertices(v *elementVariable, conditions []plan.Scalar) (_ plan.Node, vertex []plan.ColumnID) {
	var branches []branch
	for _, e := range v.elements {
		scan := s.scan(e)
		branches = append(branches,
			branch{scan.node, append(s.properties(scan, v), s.identify(e, s.columns(scan, e.Key))...)})
	}
	vertex = s.copyColumns(s.vertex)
	return plan.WithFilter(s.union(plan.ConcatIDs(v.outputs, vertex), branches...), conditions), vertex
}

// from searches from each vertex for start, and joins the results with the vertices for end.
func (s *pathSearch) from(
	start *elementVariable, onStart []plan.Scalar, end *elementVariable, onEnd []plan.Scalar,
) plan.Node {
	starts, vertex := s.vertices(start, onStart)
	found, rows := s.search(vertex, search{backward: start == s.right, min: s.pattern.Quantifier.Min})
	var branches []branch
	for _, e := range end.elements {
		scan := s.scan(e)
		key, conditions := s.keyIn(e, rows.vertex)
		conditions = append(conditions, s.equal(s.columns(scan, e.Key), key)...)
		branches = append(branches, branch{plan.WithFilter(scan.node, conditions), s.properties(scan, end)})
	}
	node := plan.NewJoin(plan.Inner, starts, found, nil)
	node = plan.NewJoin(plan.Inner, node, s.union(end.outputs, branches...), nil)
	return s.finish(plan.WithFilter(node, onEnd), s.b.Variable(rows.distance), s.variablesOf(rows.lists))
}

// between searches for one path for each pair of vertices.
func (s *pathSearch) between(onLeft, onRight []plan.Scalar) plan.Node {
	pairs, left := s.vertices(s.left, onLeft)
	right, bounds := left, s.pattern.Quantifier
	if s.right != s.left {
		var others plan.Node
		others, right = s.vertices(s.right, onRight)
		pairs = plan.NewJoin(plan.Inner, pairs, others, nil)
	}
	if !s.isIndexedBothWays() {
		found, rows := s.search(left, search{min: bounds.Min})
		first := &plan.Limit{
			Input: plan.WithFilter(found, s.notDistinct(s.variablesOf(rows.vertex), s.variablesOf(right))),
			Count: &plan.Constant{Value: types.Int(1), T: types.Int8},
		}
		node := plan.NewJoin(plan.Inner, pairs, first, nil)
		return s.finish(node, s.b.Variable(rows.distance), s.variablesOf(rows.lists))
	}
	forward, f := s.search(left, search{min: bounds.Min, verified: true})
	backward, b := s.search(right, search{backward: true, verified: true})
	meeting := &plan.BidirectionalSearch{
		Forward: forward, ForwardColumns: slices.Concat(f.vertex, []plan.ColumnID{f.distance}, f.lists),
		Backward: backward, BackwardColumns: slices.Concat(b.vertex, []plan.ColumnID{b.distance}, b.lists),
		Keys: len(s.vertex), MaxLength: int64(bounds.Max),
	}
	var lists []plan.Scalar
	for i := range f.lists {
		lists = append(lists, s.call("array_cat", s.b.Variable(f.lists[i]), s.b.Variable(b.lists[i])))
	}
	length := s.operator("+", s.b.Variable(f.distance), s.b.Variable(b.distance))
	return s.finish(plan.NewJoin(plan.Inner, pairs, meeting, nil), length, lists)
}

// isIndexedBothWays reports whether the edges can be looked up by the vertex at their right end. Otherwise every step
// of a backward search would scan whole tables.
func (s *pathSearch) isIndexedBothWays() bool {
	return !slices.ContainsFunc(s.orientations(s.pattern), func(o orientation) bool {
		return !s.anyIndex(o.edge, func(key []string, _ bool) bool {
			return slices.Contains(s.columnNames(o.edge, o.far.Key...), key[0])
		})
	})
}

// finish adds the outputs for the edges and the length of the path to a node that has those for the vertices.
func (s *pathSearch) finish(node plan.Node, length plan.Scalar, lists []plan.Scalar) plan.Node {
	p := &plan.Project{Input: node, Keep: plan.UniqueIDs(plan.ConcatIDs(s.left.outputs, s.right.outputs))}
	for i, id := range s.edge.outputs {
		p.Items = append(p.Items, plan.Item{ID: id, Value: lists[i]})
	}
	if s.lengths[0] != 0 {
		p.Items = append(p.Items, plan.Item{ID: s.lengths[0], Value: length})
	}
	return p
}

// search describes one breadth-first search.
type search struct {
	// backward is set if the search goes from the right end of the pattern to the left.
	backward bool
	// min is the lowest distance in the result.
	min int
	// verified is set if every vertex in the result must exist. Otherwise the search may return the key at the end of
	// a dangling edge, but need not look up the vertex of every edge: it does that once when it leaves the vertex.
	verified bool
}

func (s *pathSearch) newRows() searchRows {
	r := searchRows{vertex: s.copyColumns(s.vertex), lists: s.copyColumns(s.edge.outputs)}
	phase := s.b.NewColumn("phase", types.Int4)
	r.distance = s.b.NewColumn("distance", types.Int4)
	r.all = slices.Concat(r.vertex, []plan.ColumnID{phase, r.distance}, r.lists)
	return r
}

// search returns the vertices that can be reached from start, in the order of their distance.
func (s *pathSearch) search(start []plan.ColumnID, how search) (plan.Node, searchRows) {
	initial, step, result := s.newRows(), s.newRows(), s.newRows()
	// The step is planned for a small frontier, so that it uses indexes even if the tables have no statistics. A scan
	// in every step would make the time grow with the product of the graph's size and its diameter.
	work := &plan.WorkTable{Name: "frontier", Rows: 1}
	var steps []branch
	for _, o := range s.orientations(s.pattern) {
		if how.backward {
			o.near, o.far = o.far, o.near
		}
		steps = append(steps, s.step(work, o, how))
	}
	first := slices.Concat(s.variablesOf(start), []plan.Scalar{integer(0), integer(0)}, s.lists(s.edge, nil))
	node := &plan.RecursiveUnion{
		Initial: s.union(initial.all, branch{plan.EmptyRow(), first}), InitialColumns: initial.all,
		Step: s.union(step.all, steps...), StepColumns: step.all,
		Columns: result.all, Work: work, Keys: len(s.vertex) + 1,
	}
	if how.min == 0 {
		return node, result
	}
	return plan.WithFilter(node,
		[]plan.Scalar{s.operator(">=", s.b.Variable(result.distance), integer(int64(how.min)))}), result
}

// step returns the rows that one orientation of an edge table adds to a search.
func (s *pathSearch) step(work *plan.WorkTable, o orientation, how search) branch {
	near, far, rows := s.graph.Vertex(o.near.Vertex), s.graph.Vertex(o.far.Vertex), s.newRows()
	var node plan.Node = &plan.WorkScan{Work: work, Columns: rows.all}
	referenced, conditions := s.keyIn(near, rows.vertex)
	if limit := s.pattern.Quantifier.Max; limit != parser.Unbounded {
		conditions = append(conditions, s.operator("<", s.b.Variable(rows.distance), integer(int64(limit))))
	}
	join := func(scan *elementScan, columns []*parser.ColumnReference, with []plan.Scalar) {
		node = plan.NewJoin(plan.Inner, node, scan.node, s.equal(s.columns(scan, columns), with))
	}
	node = plan.WithFilter(node, conditions)
	if !how.verified || !slices.Equal(s.columnNames(near, o.near.References...), s.columnNames(near, near.Key...)) {
		vertex := s.scan(near)
		join(vertex, near.Key, referenced)
		referenced = s.columns(vertex, o.near.References)
	}
	edge := s.scanQuantified(o.edge, s.edge)
	join(edge, o.near.Key, referenced)
	key := s.columns(edge, o.far.Key)
	farKey, _ := s.keyIn(far, rows.vertex)
	if how.verified || !slices.Equal(s.columnNames(far, o.far.References...), s.columnNames(far, far.Key...)) ||
		!slices.EqualFunc(key, farKey, func(a, b plan.Scalar) bool { return SamePropertyType(a.Type(), b.Type()) }) {
		vertex := s.scan(far)
		join(vertex, o.far.References, key)
		key = s.columns(vertex, far.Key)
	}
	distance := s.operator("+", s.b.Variable(rows.distance), integer(1))
	phase := &plan.Extremum{Arguments: []plan.Scalar{distance, integer(int64(how.min))}, Least: true, T: types.Int4}
	values := append(s.identify(far, key), phase, distance)
	for i, value := range s.properties(edge, s.edge) {
		if list := s.b.Variable(rows.lists[i]); how.backward {
			values = append(values, s.call("array_prepend", value, list))
		} else {
			values = append(values, s.call("array_append", list, value))
		}
	}
	return branch{node, values}
}
