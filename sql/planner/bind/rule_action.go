package bind

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// ruleRows are the rows that a statement would change, as the condition and the actions of a rule see them. It is a
// FROM item of an action, but has no name there. The relations old and new are in the enclosing scope instead.
type ruleRows struct {
	parser.TableExpression
	table *catalog.Table
	node  plan.Node
	// withoutTarget is node without the changed relation, if the statement's WHERE clause does not need that relation.
	// An action that uses neither OLD nor NEW is joined with it instead, and so does not run for each row.
	withoutTarget plan.Node
	// old and new map the table's columns to their values. They are nil if the event has no such row. As in PostgreSQL,
	// the values are expressions, which are evaluated again for each reference.
	old, new map[catalog.ColumnID]plan.Scalar
}

// scope returns the scope that has the relations old and new. Only a condition can omit those names.
func (r *ruleRows) scope(forCondition bool) *scope {
	s := &scope{clause: clauseWhere}
	for i, row := range []map[catalog.ColumnID]plan.Scalar{r.old, r.new} {
		if row == nil {
			continue
		}
		named := &relation{name: ruleRowNames[i], table: r.table, nameVisible: true, columnsVisible: forCondition}
		for _, c := range r.table.VisibleColumns() {
			named.columns = append(named.columns, relationColumn{name: c.Name, value: row[c.ID]})
		}
		s.relations = append(s.relations, named)
	}
	return s
}

var ruleRowNames = []string{"old", "new"}

// joinRuleRows binds the rows as a FROM item of the query level s, to which their columns then belong.
func (b *binder) joinRuleRows(s *scope, r *ruleRows) plan.Node {
	for _, id := range r.node.Output() {
		b.label(id).scope = s
	}
	return r.node
}

// changedRuleRows returns the rows of an UPDATE or DELETE. node and scan are the results of changedRows.
func (b *binder) changedRuleRows(
	target *writeTarget, node plan.Node, scan *plan.Scan, tag plan.Tag, set []plan.ColumnValue,
) *ruleRows {
	r := &ruleRows{table: target.table, node: node, old: map[catalog.ColumnID]plan.Scalar{}}
	for _, c := range scan.Columns {
		r.old[c.Column] = b.Variable(c.ID)
	}
	if tag == plan.TagUpdate {
		r.new = maps.Clone(r.old)
		for _, v := range set {
			r.new[v.Column] = v.Value
		}
	}
	if v := target.view; v != nil && len(v.conditions) > 0 {
		return r
	}
	var conditions []plan.Scalar
	if f, ok := node.(*plan.Filter); ok {
		node, conditions = f.Input, f.Conditions
	}
	used, others := plan.ColumnsOf(conditions...), plan.EmptyRow()
	if j, ok := node.(*plan.Join); ok {
		others = j.Right
	}
	if !slices.ContainsFunc(scan.Columns, func(c plan.TableColumn) bool { return used.Has(c.ID) }) {
		r.withoutTarget = plan.WithFilter(others, conditions)
	}
	return r
}

// ruleRows returns the rows of an INSERT whose source has been bound. An omitted column has its default.
func (x *insertBinder) ruleRows() (_ *ruleRows, err error) {
	r := &ruleRows{table: x.table, node: x.node, new: map[catalog.ColumnID]plan.Scalar{}}
	values, _ := x.node.(*plan.Values)
	for i, c := range x.columns {
		if values != nil && len(values.Rows) == 1 && len(values.Columns) == len(x.columns) {
			r.node, r.new[c.ID] = plan.EmptyRow(), values.Rows[0][i]
		} else if x.values[i] != 0 {
			r.new[c.ID] = x.b.Variable(x.values[i])
		}
	}
	for _, c := range x.table.VisibleColumns() {
		if r.new[c.ID] == nil && err == nil {
			r.new[c.ID], err = x.omitted(c)
		}
	}
	return r, err
}

// generateNew makes the generated columns of NEW follow its other columns.
func (b *binder) generateNew(r *ruleRows) error {
	if r.new == nil {
		return nil
	}
	var row []plan.TableColumn
	values := map[plan.ColumnID]plan.Scalar{}
	for _, c := range r.table.VisibleColumns() {
		id := b.NewColumn(c.Name, c.Type)
		row, values[id] = append(row, plan.TableColumn{ID: id, Column: c.ID}), r.new[c.ID]
	}
	for _, c := range r.table.VisibleColumns() {
		if c.Generated == "" {
			continue
		}
		v, err := b.generatedOver(r.table, c, row)
		if err != nil {
			return err
		}
		r.new[c.ID] = plan.Substitute(v, values)
	}
	return nil
}

// ruleCondition binds the condition of a rule with the privileges of the relation's owner.
func (b *binder) ruleCondition(rule *catalog.Rule, r *ruleRows) (plan.Scalar, error) {
	stored := b.expand(rule.Condition.Text)
	query, err := parseStored[*parser.Select](b, stored)
	if err != nil {
		return nil, err
	}
	defer b.enterStored(stored, r.table.Owner, r.table.Owner)()
	return b.boolean(r.scope(true), query.Where, "WHERE")
}

// divert returns node without the rows that the conditional INSTEAD rules take over.
func (b *binder) divert(a *appliedRules, node plan.Node, r *ruleRows) (plan.Node, error) {
	if err := b.generateNew(r); err != nil {
		return nil, err
	}
	var kept []plan.Scalar
	for _, rule := range a.diverting {
		condition, err := b.ruleCondition(rule, r)
		if err != nil {
			return nil, err
		}
		kept = append(kept, &plan.IsTruth{Argument: condition, Value: plan.True, Negated: true})
	}
	return plan.WithFilter(node, kept), nil
}

// divert removes the rows that the conditional INSTEAD rules take over from the source of an INSERT.
func (x *insertBinder) divert(a *appliedRules) error {
	if len(a.diverting) == 0 {
		return nil
	}
	r, err := x.ruleRows()
	if err == nil {
		x.node, err = x.b.divert(a, x.node, r)
	}
	return err
}

// substituteChange binds what takes the place of an UPDATE or DELETE for which a.substitutes is true.
func (b *binder) substituteChange(
	s *scope, a *appliedRules, target *writeTarget, scan *plan.Scan, r *ruleRows, returning []parser.Target,
) (*query, error) {
	q, err := b.substitute(s, a, r, returning, func(row []plan.TableColumn) { b.showNewRow(s, scan, row) })
	if err != nil {
		return nil, err
	}
	return q, b.filterRows(target.use, catalog.SelectCommand)
}

// substitute binds what takes the place of an INSERT for which a.substitutes is true.
func (x *insertBinder) substitute(a *appliedRules) (*query, error) {
	r, err := x.ruleRows()
	if err != nil {
		return nil, err
	}
	for _, c := range x.columns {
		x.use.add(catalog.MayInsert, c.ID)
	}
	return x.b.substitute(x.s, a, r, x.e.Returning, func(row []plan.TableColumn) {
		x.s.relations = []*relation{x.relationOver(x.s, cmp.Or(x.e.Alias, x.e.Table.Name), row)}
	})
}

// substitute binds the action of a.step over the rows r, or a query without rows if there is no step. If the action
// returns a row of the relation, it passes that row to show, and then binds the statement's RETURNING list over it.
func (b *binder) substitute(
	s *scope, a *appliedRules, r *ruleRows, returning []parser.Target, show func([]plan.TableColumn),
) (q *query, err error) {
	if a.step == nil {
		q = b.noRows(r.table)
		q.node = plan.NewJoin(plan.Inner, r.node, q.node, nil)
	} else if q, err = b.followStep(a.step, r, len(returning) > 0); err != nil {
		return nil, err
	} else if len(q.columns) == 0 || q.ofSelectAction {
		return q, nil
	}
	var row []plan.TableColumn
	p, visible := b.NewProjector(q.node), r.table.VisibleColumns()
	for _, c := range append(r.table.StoredColumns(), b.systemColumnsOf(r.table)...) {
		var value plan.Scalar = &plan.Constant{Value: types.DNull, T: c.Type}
		i := slices.IndexFunc(visible, func(v *catalog.Column) bool { return v.ID == c.ID })
		if i >= len(q.columns) || c.ID.IsSystem() {
			// The column is a system column or is newer than the rule. That matters only if the statement returns it.
			value = plan.InternalCall("missing_column", 's', c.Type, []plan.Scalar{b.Variable(q.columns[0].id)},
				func(*types.Context, []types.Datum) (types.Datum, error) {
					return types.DNull, pgerror.Newf(pgerror.InvalidObjectDefinition,
						"the RETURNING list of the rule has no entry for column %q", c.Name)
				})
		} else if i >= 0 {
			if value, err = b.assign(b.Variable(q.columns[i].id), c, parser.NoPosition); err != nil {
				return nil, err
			}
		}
		id := b.NewColumn(c.Name, c.Type)
		p.Items = append(p.Items, plan.Item{ID: id, Value: value})
		row = append(row, plan.TableColumn{ID: id, Column: c.ID})
	}
	show(row)
	if a.step != nil {
		// The action need not pass on the columns of the statement's other relations.
		s.relations = s.relations[:1]
	}
	return b.returning(s, p.Finish(), returning)
}

// noRows returns a query with the visible columns of a table and no rows.
func (b *binder) noRows(t *catalog.Table) *query {
	v := &catalog.View{}
	for _, c := range t.VisibleColumns() {
		v.Columns = append(v.Columns, *c)
	}
	return b.viewColumns(v)
}

// followStep binds the action of a step. The result has columns only if the action is a query, or if
// returning is set and the action has RETURNING.
func (b *binder) followStep(step *RuleStep, r *ruleRows, returning bool) (*query, error) {
	rule := step.rule
	stored := b.expand(rule.Actions[step.action].Text)
	action, err := parseStored[parser.Node](b, stored)
	if err != nil {
		return nil, err
	}
	if b.currentCTE != nil && returningOf(action) == nil {
		return nil, errRuleInCTE("DO INSTEAD NOTIFY and SELECT")
	}
	if err := b.generateNew(r); err != nil {
		return nil, err
	}
	if r.withoutTarget != nil && !rule.Condition.UsesRow && !rule.Actions[step.action].UsesRow {
		r.node = r.withoutTarget
	}
	if rule.Condition.Text != "" {
		condition, err := b.ruleCondition(rule, r)
		if err != nil {
			return nil, err
		}
		r.node = plan.WithFilter(r.node, plan.Conjuncts(condition, nil))
	}
	defer b.enterStored(stored, r.table.Owner, r.table.Owner)()
	outer := b.rules.active
	b.rules.active = append(slices.Clip(outer), activeRule{step.relation, rule.Event})
	defer func() { b.rules.active = outer }()
	if returningOf(action) != nil && !returning {
		*returningList(action) = nil
	}
	q, err := b.ruleAction(action, r, r.scope(false))
	if err == nil && !q.ofSelectAction && returningOf(action) == nil {
		q.columns = nil
	}
	return q, err
}

// returningList returns the address of the RETURNING list of an INSERT, UPDATE or DELETE.
func returningList(statement parser.Node) *[]parser.Target {
	switch s := statement.(type) {
	case *parser.Insert:
		return &s.Returning
	case *parser.Update:
		return &s.Returning
	}
	return &statement.(*parser.Delete).Returning
}

// ruleAction binds an action, joined with the rows r. outer has the relations old and new.
func (b *binder) ruleAction(action parser.Node, r *ruleRows, outer *scope) (*query, error) {
	s := &scope{parent: outer, top: true, clause: clauseSelect}
	if b.currentCTE == nil {
		b.rules.found = Rewriting{Tag: plan.TagSelect}
	}
	switch e := action.(type) {
	case *parser.Listen:
		b.rules.found.Notifies = true
		call := builtInCall("pg_notify", &plan.Constant{Value: types.String(e.Channel), T: types.Text},
			&plan.Constant{Value: types.String(e.Payload), T: types.Text})
		p := b.NewProjector(plan.EmptyRow())
		p.Column(call)
		return &query{node: p.Finish()}, nil
	case *parser.Insert:
		return b.insertOver(s, e, r)
	case *parser.Update:
		joined := *e
		joined.From = append([]parser.TableExpression{r}, e.From...)
		return b.update(s, &joined)
	case *parser.Delete:
		joined := *e
		joined.Using = append([]parser.TableExpression{r}, e.Using...)
		return b.delete(s, &joined)
	case parser.Query:
		joined, err := r.joinedWith(e)
		if err != nil {
			return nil, err
		}
		q, err := b.query(s, joined, queryOptions{})
		if err == nil {
			q.ofSelectAction = true
		}
		return q, err
	}
	return nil, pgerror.Unsupported("this kind of statement in a rule")
}

// joinedWith returns a query with the rows r as its first FROM item.
func (r *ruleRows) joinedWith(query parser.Query) (parser.Query, error) {
	switch e := query.(type) {
	case *parser.Select:
		joined := *e
		joined.From = append([]parser.TableExpression{r}, e.From...)
		return &joined, nil
	case *parser.Values:
		return &parser.Select{
			Position: parser.NoPosition,
			Targets:  []parser.Target{{Expression: &parser.ColumnReference{Position: parser.NoPosition, Star: true}}},
			From:     []parser.TableExpression{r, &parser.SubqueryReference{Query: e, Lateral: true}},
		}, nil
	}
	if !plan.IsEmptyRow(r.node) {
		return nil, errConditionalSetOperation()
	}
	return query, nil
}

func errConditionalSetOperation() error {
	return pgerror.New(pgerror.FeatureNotSupported, "conditional UNION/INTERSECT/EXCEPT statements are not implemented")
}

// sourceOver binds the source of an INSERT that is the action of a rule, joined with the rows r.
func (x *insertBinder) sourceOver(r *ruleRows) (err error) {
	defer func() { x.s.parent = nil }() // ON CONFLICT and RETURNING cannot refer to OLD and NEW.
	if x.e.Source != nil && x.plainValues() == nil {
		joined := *x.e
		if joined.Source, err = r.joinedWith(x.e.Source); err != nil {
			return err
		}
		x.e = &joined
		return x.querySource()
	}
	if err := x.source(); err != nil || plan.IsEmptyRow(r.node) {
		return err
	}
	values, ok := x.node.(*plan.Values)
	if !ok || len(values.Rows) > 1 {
		x.node = plan.NewJoin(plan.Inner, r.node, x.node, nil)
		return nil
	}
	project := &plan.Project{Input: r.node}
	for i, id := range values.Columns {
		project.Items = append(project.Items, plan.Item{ID: id, Value: values.Rows[0][i]})
	}
	x.node = project
	return nil
}
