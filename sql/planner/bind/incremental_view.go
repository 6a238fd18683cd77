package bind

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/incremental"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// The query of an incremental view is divided at its aggregation. Writers evaluate the part below it, which is the
// delta query, for the rows that they change. Readers evaluate the part above it, on the stored states.

// AllRows is the source for which Binder.ViewDelta binds a query over the whole base tables.
const AllRows = -1

// expectedChanges is the estimated number of rows that a statement changes. It favors index lookups, because above READ
// COMMITTED a scan of a base table would conflict with all of that table's writers.
const expectedChanges = 10

// incrementalQuery is the bound query of an incremental view.
type incrementalQuery struct {
	view *catalog.Table
	// resolver finds the base tables. changed is the position of the one that a plan.Input replaces, or AllRows.
	resolver catalog.IDResolver
	changed  int
	scans    []*plan.Scan
	sources  []plan.Node // the scans, except for the plan.Input

	*query
	// aggregation points to the link that holds the plan.Aggregate, or is nil if there is none.
	aggregation *plan.Node
	shape       *incremental.Shape
}

// NotIncremental returns error 0A000 for something that the query of an incremental view cannot contain.
func NotIncremental(what string) *pgerror.Error {
	return pgerror.Unsupported(what + " in an incremental materialized view")
}

// bindIncremental binds the query of an incremental view, whose references need the privileges of its owner.
func (b *binder) bindIncremental(
	view *catalog.Table, resolver catalog.IDResolver, changed int,
) (*incrementalQuery, error) {
	v := &incrementalQuery{view: view, resolver: resolver, changed: changed, shape: &incremental.Shape{}}
	b.incremental = v
	defer func() { b.incremental = nil }()
	var err error
	if v.query, err = b.view(definitionOf(view), nil); err != nil {
		return nil, err
	}
	for link := &v.node; link != nil && v.aggregation == nil; {
		switch n := (*link).(type) {
		case *plan.Project:
			link = &n.Input
		case *plan.Filter:
			link = &n.Input
		case *plan.Aggregate:
			v.aggregation = link
			err = b.describeAggregation(v.shape, n)
		case *plan.ProjectSet:
			return nil, NotIncremental("a set-returning function")
		default:
			link = nil
		}
	}
	return v, err
}

func definitionOf(view *catalog.Table) *catalog.View {
	v := &catalog.View{Header: view.Header, Schema: view.Schema, Query: view.Query}
	for _, c := range view.VisibleColumns() {
		v.Columns = append(v.Columns, *c)
	}
	return v
}

// incrementalSource binds the next table reference of the view that is being bound.
func (b *binder) incrementalSource(s *scope, e *parser.TableReference, name string) (plan.Node, []*relation, error) {
	v := b.incremental
	position := len(v.scans)
	if position >= len(v.view.Incremental.Tables) {
		return nil, nil, pgerror.Newf(pgerror.DataCorrupted, "view %q does not list all of its tables", v.view.Name)
	}
	stored, err := v.resolver.TableByID(b.ctx, v.view.Incremental.Tables[position])
	if err != nil {
		return nil, nil, err
	}
	b.dependOnDescriptor(stored)
	use := &relationUse{relation: stored, role: b.role, need: catalog.MaySelect}
	b.uses = append(b.uses, use)
	// The optimizer must not rely on foreign keys, which need not hold in the middle of a statement.
	t := *stored
	t.ForeignKeys = nil
	node, r := b.tableRelation(s, &t, name, false)
	use.attach(r)
	if e.Alias == nil {
		r.schema = e.Schema
	}
	v.scans = append(v.scans, r.scan)
	if position == v.changed {
		input := &plan.Input{Estimate: plan.Estimate{Rows: expectedChanges}, Name: incremental.ChangedRows}
		for _, c := range r.scan.Columns {
			input.Columns, input.Types = append(input.Columns, c.ID), append(input.Types, b.TypeOf(c.ID))
		}
		node = input
	}
	v.sources = append(v.sources, node)
	return node, []*relation{r}, b.nameItemColumns(r, e)
}

// describeAggregation fills in the parts of a shape that come from the aggregation.
func (b *binder) describeAggregation(shape *incremental.Shape, n *plan.Aggregate) error {
	shape.Grouped = true
	for _, id := range n.GroupBy {
		shape.Groups = append(shape.Groups, b.TypeOf(id))
	}
	for i, item := range n.Aggregates {
		input := types.Boolean
		if len(item.Arguments) > 0 {
			input = b.TypeOf(item.Arguments[0])
		}
		a, reason := incremental.NewAggregate(item.Function, input)
		if reason != "" {
			e := NotIncremental(reason)
			adds := item.Function.Meaning == types.Sum || item.Function.Meaning == types.Average
			if adds && input.Family == types.FloatFamily {
				return e.WithDetail("A sum of floating-point numbers depends on the order of the additions.").
					WithHint("Cast the argument to numeric.")
			}
			return e
		}
		a.Number = i + 1
		for j, other := range shape.Aggregates {
			if a.KeepsInputs() && other.KeepsInputs() && n.Aggregates[j].Filter == item.Filter &&
				slices.Equal(n.Aggregates[j].Arguments, item.Arguments) {
				a.Number = other.Number
			}
		}
		shape.Aggregates = append(shape.Aggregates, a)
	}
	return nil
}

// deltaQuery returns the delta query and its result columns, and completes the shape.
func (b *binder) deltaQuery(v *incrementalQuery) (plan.Node, []plan.ColumnID) {
	var columns []plan.ColumnID
	for _, scan := range v.scans {
		columns = append(columns, keyIDs(scan.Table, scan.Columns)...)
	}
	node := v.node
	if v.aggregation == nil {
		for _, c := range v.columns {
			columns = append(columns, c.id)
		}
	} else {
		n := (*v.aggregation).(*plan.Aggregate)
		p := b.NewProjector(n.Input)
		columns = append(columns, n.GroupBy...)
		for _, item := range n.Aggregates {
			input := plan.BoolConstant(true)
			if len(item.Arguments) > 0 {
				input = b.Variable(item.Arguments[0])
			}
			if item.Filter != 0 {
				input = &plan.Case{
					Whens: []plan.When{{Condition: b.Variable(item.Filter), Result: input}}, T: input.Type(),
				}
			}
			columns = append(columns, p.Column(input))
		}
		node = p.Finish()
	}
	used := plan.ColumnSetOf(columns...)
	plan.AnyNodeScalar(node, func(s plan.Scalar) bool {
		plan.AddColumns(&used, s)
		return false
	})
	for _, scan := range v.scans {
		source := incremental.Source{Table: scan.Table}
		for _, c := range scan.Columns {
			source.Columns = append(source.Columns, c.Column)
			if used.Has(c.ID) {
				source.Used = append(source.Used, c.Column)
			}
		}
		v.shape.Sources = append(v.shape.Sources, source)
	}
	return node, columns
}

// ViewDelta binds the delta query of an incremental view. The table reference at the position source is replaced by a
// plan.Input with the name incremental.ChangedRows, unless source is AllRows.
func (b Binder) ViewDelta(view *catalog.Table, source int) (plan.Logical, *incremental.Shape, error) {
	v, err := b.b.bindIncremental(view, b.b.c.Resolver, source)
	if err != nil {
		return plan.Logical{}, nil, err
	}
	node, columns := b.b.deltaQuery(v)
	p := &plan.Plan{}
	for _, id := range columns {
		p.Columns = append(p.Columns, plan.ResultColumn{ID: id, Type: b.b.TypeOf(id)})
	}
	logical, err := b.b.logicalPlan(p, node)
	return logical, v.shape, err
}

// DescribeIncremental checks the expressions of an incremental view's query, and returns its shape. For each grouping
// key it also returns the position of a result column that shows the key, or -1. The caller must have checked the
// query's clauses. The error is 0A000 if the view cannot be maintained.
func DescribeIncremental(c *Context, view *catalog.Table) (shape *incremental.Shape, shown []int, err error) {
	_, err = withBinder(c, func(b *binder) (*incrementalQuery, error) {
		b.asWritten = true // Folding could hide a function whose result depends on the session.
		v, err := b.bindIncremental(view, c.Resolver, AllRows)
		if err != nil {
			return nil, err
		}
		return v, checkMaintainable(v.node)
	})
	if err != nil {
		return nil, nil, err
	}
	shape, err = withBinder(c, func(b *binder) (*incremental.Shape, error) {
		v, err := b.bindIncremental(view, c.Resolver, AllRows)
		if err != nil {
			return nil, err
		}
		if b.deltaQuery(v); v.aggregation != nil {
			for _, id := range (*v.aggregation).(*plan.Aggregate).GroupBy {
				shown = append(shown, slices.IndexFunc(v.columns, func(c queryColumn) bool { return c.id == id }))
			}
		}
		return v.shape, nil
	})
	return shape, shown, err
}

// checkMaintainable requires that the result of a plan depends only on the columns that it reads.
func checkMaintainable(n plan.Node) (err error) {
	if _, ok := n.(*plan.ProjectSet); ok {
		return NotIncremental("a set-returning function")
	}
	plan.VisitNodeScalars(n, func(s plan.Scalar) {
		if err == nil && plan.UsesWholeRow(s) {
			err = NotIncremental("a reference to a whole row")
		}
		if err == nil && plan.Volatility(s) != 'i' {
			err = NotIncremental(describeMutable(s)).WithDetail("Its result can change although the rows do not.")
		}
	})
	for _, input := range n.Inputs() {
		if err == nil {
			err = checkMaintainable(input)
		}
	}
	return err
}

// describeMutable names the innermost part of an expression that is not immutable.
func describeMutable(s plan.Scalar) (what string) {
	plan.VisitChildren(s, func(operand plan.Scalar) {
		if what == "" && plan.Volatility(operand) != 'i' {
			what = describeMutable(operand)
		}
	})
	if what != "" {
		return what
	}
	switch s := s.(type) {
	case *plan.Call:
		if s.Function.IsOperator() {
			return "the non-immutable operator " + s.Function.Name
		}
		return "the non-immutable function " + cmp.Or(s.Function.RoutineName, s.Function.Name)
	case *plan.Cast:
		return "the non-immutable cast from " + s.Input.Type().String() + " to " + s.Type().String()
	}
	return "a non-immutable comparison"
}

// incrementalRows binds a reference to a populated incremental view. As for a plain view, the owner must be allowed to
// read the base tables, because the view would otherwise go on disclosing their changes after a REVOKE.
func (b *binder) incrementalRows(s *scope, view *catalog.Table, name string) (plan.Node, *relation, error) {
	node, r := b.tableRelation(s, view, name, false)
	// The hidden columns hold the keys of base rows, which the reader may have no right to see.
	r.columns = slices.DeleteFunc(r.columns, func(c relationColumn) bool { return c.hidden })
	firstUse := len(b.uses)
	var q *query
	var err error
	if view.Incremental.AfterSnapshot {
		q, err = b.view(definitionOf(view), nil)
	} else {
		q, err = b.storedAggregates(view, name)
	}
	if err != nil || q == nil {
		return node, r, err
	}
	// The reader's conditions must not see the rows or groups that the view's query rejects.
	rows := &plan.Project{Input: b.viewBarrier(q.node, firstUse)}
	for i, c := range r.columns {
		id := c.value.(*plan.Variable).ID
		rows.Items = append(rows.Items, plan.Item{ID: id, Value: b.Variable(q.columns[i].id)})
		if !view.Primary.IsKeyColumn(b.Metadata[id-1].Attribute) {
			b.forgetSource(id) // The statistics of the stored column do not describe it.
		}
	}
	r.scan = nil
	return rows, r, nil
}

func (b *binder) forgetSource(id plan.ColumnID) {
	m := &b.Metadata[id-1]
	m.Table, m.Attribute, m.Source = 0, 0, nil
}

// storedAggregates binds the query of an incremental view, with its aggregation replaced by a read of the stored
// states. It returns nil if the query has no aggregation.
func (b *binder) storedAggregates(view *catalog.Table, name string) (*query, error) {
	first := len(b.Metadata)
	v, err := b.bindIncremental(view, b.c.WithoutLocks(), AllRows)
	if err != nil {
		return nil, err
	}
	for id := first + 1; id <= len(b.Metadata); id++ {
		b.forgetSource(plan.ColumnID(id)) // The plan does not read the base tables.
	}
	if v.aggregation == nil {
		return nil, nil
	}
	rows, groups, state, err := b.combinedStates(view, name, v.shape)
	if err != nil {
		return nil, err
	}
	original := (*v.aggregation).(*plan.Aggregate)
	results := &plan.Project{}
	for i, id := range original.GroupBy {
		results.Items = append(results.Items, plan.Item{ID: id, Value: groups[i]})
	}
	bounds := b.NewProjector(rows)
	for i, a := range v.shape.Aggregates {
		value := v.shape.Result(a, state)
		if a.KeepsInputs() {
			low, high := v.shape.InputBounds(a, groups)
			if value, err = b.extremeInput(view, name, a, bounds.Column(low), bounds.Column(high)); err != nil {
				return nil, err
			}
		}
		results.Items = append(results.Items, plan.Item{ID: original.Aggregates[i].ID, Value: value})
	}
	results.Input, *v.aggregation = bounds.Finish(), results
	return v.query, nil
}

// storedRows returns a scan of a view's stored rows, and a function that finds the scan's columns.
func (b *binder) storedRows(view *catalog.Table, name string) (plan.Node, func(catalog.ColumnID) plan.ColumnID) {
	node, r := b.tableRelation(&scope{}, view, name, false)
	return node, func(c catalog.ColumnID) plan.ColumnID { return plan.FindColumn(r.scan.Columns, c) }
}

// combinedStates returns a node with one row for each group of a view, and its grouping keys and state.
func (b *binder) combinedStates(
	view *catalog.Table, name string, shape *incremental.Shape,
) (node plan.Node, groups []plan.Scalar, state plan.Scalar, _ error) {
	key := incremental.KeyOf(view)
	if len(key.Groups) != len(shape.Groups) {
		return nil, nil, nil, pgerror.Newf(pgerror.DataCorrupted, "view %q has other groups than its query", view.Name)
	}
	node, column := b.storedRows(view, name)
	isPartial, err := b.operator("=", b.Variable(column(key.Entry)),
		&plan.Constant{Value: types.String(""), T: types.Bytea}, parser.NoPosition)
	if err != nil {
		return nil, nil, nil, err
	}
	node = &plan.Filter{Input: node, Conditions: []plan.Scalar{isPartial}}
	var groupBy []plan.ColumnID
	for _, c := range key.Groups {
		groupBy, groups = append(groupBy, column(c)), append(groups, b.Variable(column(c)))
	}
	states := column(view.Incremental.State)
	combine := func(groupBy []plan.ColumnID) {
		item := plan.AggregateItem{
			ID: b.NewColumn("state", types.Bytea), Function: incremental.Combine(), Arguments: []plan.ColumnID{states},
		}
		node, states = &plan.Aggregate{Input: node, GroupBy: groupBy, Aggregates: []plan.AggregateItem{item}}, item.ID
		if len(groupBy) > 0 {
			node = &plan.Filter{Input: node, Conditions: []plan.Scalar{incremental.HasRows(b.Variable(states))}}
		}
	}
	if slices.ContainsFunc(shape.Groups, incremental.HasVariants) {
		combine(append(slices.Clone(groupBy), column(key.Variant)))
	}
	combine(groupBy)
	return node, groups, b.Variable(states), nil
}

// extremeInput returns the value of min or max, which is the first or the last input row between two entries.
func (b *binder) extremeInput(
	view *catalog.Table, name string, a incremental.Aggregate, low, high plan.ColumnID,
) (plan.Scalar, error) {
	node, column := b.storedRows(view, name)
	entry := column(incremental.KeyOf(view).Entry)
	above, errLow := b.operator(">=", b.Variable(entry), b.Variable(low), parser.NoPosition)
	below, errHigh := b.operator("<", b.Variable(entry), b.Variable(high), parser.NoPosition)
	if err := cmp.Or(errLow, errHigh); err != nil {
		return nil, err
	}
	last := a.Function == incremental.Max
	node = &plan.Limit{
		Count: &plan.Constant{Value: types.Int(1), T: types.Int8},
		Input: &plan.Sort{
			Input: &plan.Filter{Input: node, Conditions: []plan.Scalar{above, below}},
			Keys:  []plan.OrderKey{{ID: entry, Descending: last, NullsFirst: last}},
		},
	}
	return a.DecodeInput(&plan.Subquery{
		Kind: plan.One, Query: node, Columns: []plan.ColumnID{column(view.Incremental.State)},
		Outer: plan.OuterColumns(node, nil, nil), T: types.Bytea,
	}), nil
}
