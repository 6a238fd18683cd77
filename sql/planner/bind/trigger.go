package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// This file adds the trigger nodes of plan/node_trigger.go to the statements that change rows.

var eventOfTag = map[plan.Tag]catalog.TriggerEvents{
	plan.TagInsert: catalog.OnInsert, plan.TagUpdate: catalog.OnUpdate, plan.TagDelete: catalog.OnDelete,
}

// changesThroughTrigger reports whether a statement changes a view by calling its INSTEAD OF triggers.
func changesThroughTrigger(v *catalog.View, tag plan.Tag) bool {
	return v.Triggers.HasRowTrigger(catalog.InsteadOf, eventOfTag[tag])
}

// triggerViewRows binds the rows of t, a view as a table, as the old rows for its INSTEAD OF triggers. The scan of the
// resulting relation only lists the columns, and is not part of the plan.
func (b *binder) triggerViewRows(s *scope, t *catalog.Table, name string, tag plan.Tag) (plan.Node, *relation, error) {
	scan := &plan.Scan{Table: t}
	for _, c := range t.Columns {
		scan.Columns = append(scan.Columns, plan.TableColumn{ID: b.NewColumn(c.Name, c.Type), Column: c.ID})
	}
	r := b.rowRelation(s, t, name, scan.Columns)
	r.scan = scan
	if tag == plan.TagInsert {
		return nil, r, nil
	}
	q, err := b.view(t.View, nil)
	if err != nil {
		return nil, nil, err
	}
	rows := &plan.Project{Input: q.node}
	for i, c := range scan.Columns {
		rows.Items = append(rows.Items, plan.Item{ID: c.ID, Value: b.Variable(q.columns[i].id)})
	}
	return rows, r, nil
}

// rowTriggers completes n and returns it, or returns nil if no BEFORE ROW or INSTEAD OF trigger can fire. row is the
// new row, if the event has one. It is changed in place to refer to the values that the triggers return.
func (b *binder) rowTriggers(n plan.RowTriggers, row []plan.TableColumn) *plan.RowTriggers {
	t := n.Table
	if t.View == nil && len(t.Triggers.Matching(catalog.Before, true, n.Event, n.Assigned)) == 0 {
		return nil
	}
	for i, c := range row {
		column := t.Column(c.Column)
		if c.ID != 0 {
			n.New = append(n.New, c)
		}
		if column.Generated == "" && !column.Hidden && column.State == catalog.Public {
			row[i].ID = b.NewColumn(column.Name, column.Type)
			n.Result = append(n.Result, row[i])
		}
	}
	return &n
}

// assignedColumns returns the value of plan.Update.Assigned for the assignments set to the row old. In a MERGE,
// others has the targets of all its clauses, because PostgreSQL fires the same triggers for each of them.
func (b *binder) assignedColumns(
	t *catalog.Table, old []plan.TableColumn, set []plan.ColumnValue, others ...catalog.ColumnID,
) (assigned []catalog.ColumnID, _ error) {
	if len(t.Triggers) == 0 {
		return nil, nil
	}
	assigned = slices.Clone(others)
	for _, v := range set {
		assigned = append(assigned, v.Column)
	}
	var targets plan.ColumnSet
	for _, column := range assigned {
		targets.Add(plan.FindColumn(old, column))
	}
	anyMayChange := t.Triggers.HasRowTrigger(catalog.Before, catalog.OnUpdate)
	for _, c := range t.StoredColumns() {
		if c.Generated == "" {
			continue
		}
		v, err := b.generatedOver(t, c, old)
		if err != nil {
			return nil, err
		}
		if anyMayChange || plan.ColumnsOf(v).Intersects(targets) {
			assigned = append(assigned, c.ID)
		}
	}
	return assigned, nil
}

// triggered returns the node that makes the change of an Insert, Update or Delete as a whole statement.
func triggered(change plan.Node) plan.Node { return statementTriggers(statementOf(change)) }

// statementOf describes an Insert, Update or Delete. The result's Input makes the change, which for a view is the work
// of its INSTEAD OF triggers.
func statementOf(change plan.Node) plan.StatementTriggers {
	var checks []plan.Check
	n := plan.StatementTriggers{Input: change}
	switch x := change.(type) {
	case *plan.Insert:
		n.Table, n.Events, checks = x.Table, []catalog.TriggerEvents{catalog.OnInsert}, x.Checks
		if c := x.OnConflict; c != nil && c.Update {
			n.Events, n.Assigned = append(n.Events, catalog.OnUpdate), c.Assigned
		} else if c != nil && c.Replace {
			n.Events = append(n.Events, catalog.OnDelete)
		}
	case *plan.Update:
		n.Table, n.Events, n.Assigned, checks = x.Table, []catalog.TriggerEvents{catalog.OnUpdate}, x.Assigned, x.Checks
	case *plan.Delete:
		n.Table, n.Events = x.Table, []catalog.TriggerEvents{catalog.OnDelete}
	}
	if n.Table.View != nil {
		instead := change.Inputs()[0].(*plan.RowTriggers)
		instead.Checks, n.Input = checks, instead
	}
	return n
}

// statementTriggers returns n, or its input if the relation has no statement-level triggers.
func statementTriggers(n plan.StatementTriggers) plan.Node {
	if !slices.ContainsFunc(n.Table.Triggers, func(t catalog.Trigger) bool { return !t.ForEachRow }) {
		return n.Input
	}
	return new(n)
}

// transitionTable binds a reference to a transition table of the running trigger. It returns a nil node if there is
// none with that name.
func (b *binder) transitionTable(s *scope, e *parser.TableReference, name string) (plan.Node, []*relation, error) {
	if !b.isTransitionTable(e.TableName) {
		return nil, nil, nil
	}
	// The plan serves statements of any size. Lookups for many rows cost about as much as changing them did, whereas a
	// scan for a few rows can cost far more.
	input := &plan.Input{Estimate: plan.Estimate{Rows: expectedChanges}, Name: e.Name}
	q := &query{node: input}
	for _, f := range b.c.Trigger.RowType.Fields {
		id := b.NewColumn(f.Name, f.Type)
		input.Columns, input.Types = append(input.Columns, id), append(input.Types, f.Type)
		q.columns = append(q.columns, queryColumn{name: f.Name, id: id})
	}
	r := b.queryRelation(s, name, q)
	return q.node, []*relation{r}, b.aliasColumns(r, e.Alias)
}

func (b *binder) isTransitionTable(n parser.TableName) bool {
	if b.c.Trigger == nil || b.stored != b.own || n.Schema != "" {
		return false
	}
	for _, t := range b.c.Trigger.TransitionTables {
		if t.Name == n.Name {
			return true
		}
	}
	return false
}
