package bind

import (
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// mergeBinder holds the state of binding one MERGE. The source is joined with the target once, and each row gets the
// number of the first WHEN clause that matches it. Each WHEN clause becomes a statement over the rows with its number:
//
//	source ⟕ target → CASE … END AS action → CTE ─┬→ action = 1 → Update
//	                                              ├→ action = 2 → Insert
//	                                              └→ …
//
// For RETURNING, each of these statements yields its rows of the CTE with the target's columns as it has left them, and
// the result is computed over their union.
type mergeBinder struct {
	b        *binder
	e        *parser.Merge
	table    *catalog.Table
	use      *relationUse
	scan     *plan.Scan
	whole    *scope // has both the source and the target
	source   *scope
	joined   plan.WithQuery
	number   plan.ColumnID
	updates  []*plan.Update
	returned []queryColumn // the RETURNING list, over the columns of joined
}

var mergePrivileges = map[parser.MergeKind]catalog.Privileges{
	parser.MergeInsert: catalog.MayInsert, parser.MergeUpdate: catalog.MayUpdate, parser.MergeDelete: catalog.MayDelete,
	parser.MergeNothing: catalog.MaySelect,
}

// merge binds MERGE.
func (b *binder) merge(e *parser.Merge) (*query, error) {
	e = withCurrentNames(b, e, e.Table)
	if e.With != nil && e.With.Recursive {
		return nil, pgerror.New(pgerror.Syntax, "WITH RECURSIVE is not supported for MERGE statement")
	}
	b.writes = true
	s := &scope{top: true}
	return b.withCTEs(s, e.With, func() (*query, error) {
		var need catalog.Privileges
		for _, c := range e.Clauses {
			need |= mergePrivileges[c.Kind]
		}
		target, err := b.mergeTarget(e.Table, need)
		if err != nil {
			return nil, err
		}
		m := &mergeBinder{b: b, e: e, table: target.table, use: target.use}
		if err := m.join(s); err != nil {
			return nil, err
		}
		out := &plan.With{CTEs: []plan.WithQuery{m.joined}, Input: &plan.Values{}}
		byKind := map[parser.MergeKind][]plan.WithQuery{}
		for i, c := range e.Clauses {
			if c.Kind == parser.MergeNothing {
				continue
			}
			action, err := m.action(&e.Clauses[i], i+1)
			if err != nil {
				return nil, err
			}
			byKind[c.Kind] = append(byKind[c.Kind], action)
		}
		// Deletions and updates run first, because they may free unique keys that inserted rows need.
		out.CTEs = slices.Concat(out.CTEs, byKind[parser.MergeDelete], byKind[parser.MergeUpdate],
			byKind[parser.MergeInsert])
		q := &query{}
		if m.returned != nil {
			out.Input, q.columns = m.result(out.CTEs[1:])
		}
		q.node = m.withTriggers(out, need)
		return q, nil
	})
}

// bindReturning binds the RETURNING list over the join.
func (m *mergeBinder) bindReturning() (err error) {
	if len(m.e.Returning) == 0 {
		return nil
	}
	b, s := m.b, m.whole
	name := &plan.Case{T: types.Text}
	for i, c := range m.e.Clauses {
		applies, err := m.hasNumber(m.number, i+1)
		if err != nil {
			return err
		}
		text := [...]string{"", "INSERT", "UPDATE", "DELETE"}[c.Kind]
		name.Whens = append(name.Whens, plan.When{
			Condition: applies, Result: &plan.Constant{Value: types.String(text), T: types.Text},
		})
	}
	// RETURNING * lists the source before the target.
	relations := s.relations
	b.mergeAction, s.relations = name, slices.Concat(relations[1:], relations[:1])
	defer func() { b.mergeAction, s.relations = nil, relations }()
	m.returned, err = b.returningColumns(s, m.e.Returning)
	return err
}

// result returns the node that computes RETURNING from the rows of the actions, and its columns.
func (m *mergeBinder) result(actions []plan.WithQuery) (plan.Node, []queryColumn) {
	ids, fresh := m.freshColumns()
	var rows plan.Node = &plan.Values{Columns: ids}
	for _, action := range actions {
		left := ids
		right, _ := m.freshColumns()
		ids, fresh = m.freshColumns()
		rows = &plan.SetOperation{
			Operator: plan.Union, All: true, Left: rows, Right: &plan.CTEScan{CTE: action.CTE, Columns: right},
			Columns: ids, LeftColumns: left, RightColumns: right,
		}
	}
	p := m.b.NewProjector(rows)
	for i, c := range m.returned {
		m.returned[i].id = p.Named(m.over(fresh, c.value), c.name)
	}
	return p.Finish(), m.returned
}

// freshColumns returns a new column for each column of the join, as a list and by the join's columns.
func (m *mergeBinder) freshColumns() (ids []plan.ColumnID, fresh map[plan.ColumnID]plan.ColumnID) {
	fresh = map[plan.ColumnID]plan.ColumnID{}
	for _, id := range m.joined.Columns {
		column := m.b.Metadata[id-1]
		fresh[id] = m.b.newColumn(column.Name, column.Type, *m.b.label(id))
		ids = append(ids, fresh[id])
	}
	return ids, fresh
}

// over rewrites an expression that was bound over the join to read the given replacements of its columns.
func (m *mergeBinder) over(fresh map[plan.ColumnID]plan.ColumnID, s plan.Scalar) plan.Scalar {
	return plan.MapScalar(s, func(s plan.Scalar) plan.Scalar {
		if v, ok := s.(*plan.Variable); ok && fresh[v.ID] != 0 {
			return m.b.Variable(fresh[v.ID])
		}
		return nil
	})
}

func (m *mergeBinder) hasNumber(column plan.ColumnID, number int) (plan.Scalar, error) {
	return m.b.operator("=", m.b.Variable(column), &plan.Constant{Value: types.Int(int64(number)), T: types.Int4},
		parser.NoPosition)
}

// withTriggers adds the table's triggers to the statement. The privileges in need tell which actions it has.
func (m *mergeBinder) withTriggers(statement plan.Node, need catalog.Privileges) plan.Node {
	if m.b.routines.volatile ||
		slices.ContainsFunc(m.table.Triggers, func(t catalog.Trigger) bool { return t.ForEachRow }) {
		m.joined.Dispatch = m.number
	}
	n := plan.StatementTriggers{Input: statement, Table: m.table}
	if need&catalog.MayInsert != 0 {
		n.Events = append(n.Events, catalog.OnInsert)
	}
	if need&catalog.MayUpdate != 0 {
		n.Events = append(n.Events, catalog.OnUpdate)
	}
	if need&catalog.MayDelete != 0 {
		n.Events = append(n.Events, catalog.OnDelete)
	}
	for _, u := range m.updates {
		n.Assigned = append(n.Assigned, u.Assigned...)
	}
	return statementTriggers(n)
}

func (b *binder) mergeTarget(n parser.TableName, need catalog.Privileges) (*writeTarget, error) {
	found, err := b.resolve(n)
	if err != nil {
		return nil, err
	}
	if v, ok := found.(*catalog.View); ok {
		return nil, pgerror.Newf(pgerror.FeatureNotSupported, "cannot execute MERGE on relation %q", v.Name).
			WithDetail("This operation is not supported for views.")
	}
	return b.target(nil, n, need, plan.TagMerge)
}

// join binds the join of source and target, and the action number of each row.
func (m *mergeBinder) join(s *scope) error {
	b, e := m.b, m.e
	visible := e.Table.Name
	if e.Alias != nil {
		visible = e.Alias.Name
	}
	source, sourceRelations, err := b.tableExpression(s, e.Source)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(sourceRelations, func(r *relation) bool { return r.nameVisible && r.name == visible }) {
		return pgerror.Newf(pgerror.DuplicateAlias, "name %q specified more than once", visible).
			WithDetail("The name is used both as MERGE target table and data source.")
	}
	setLateral(sourceRelations, false, true)
	_, r := b.tableRelation(s, m.table, visible, true)
	m.use.attach(r)
	if err := b.aliasColumns(r, e.Alias); err != nil {
		return err
	}
	m.scan = r.scan
	m.source = &scope{ctes: s.ctes, relations: sourceRelations, mentioned: append(slices.Clone(sourceRelations), r)}
	m.whole = &scope{ctes: s.ctes, relations: append([]*relation{r}, sourceRelations...)}
	for _, o := range m.whole.relations {
		for _, c := range o.columns {
			if v, ok := c.value.(*plan.Variable); ok {
				b.label(v.ID).scope = m.whole
			}
		}
	}
	m.whole.clause = clauseJoin
	on, err := b.boolean(m.whole, e.On, "JOIN/ON")
	if err != nil {
		return err
	}
	kind := plan.Inner
	if slices.ContainsFunc(e.Clauses, func(c parser.MergeClause) bool { return !c.Matched }) {
		kind = plan.Left
	}
	p := b.NewProjector(plan.NewJoin(kind, source, m.use.visibleRows(r.scan), plan.Conjuncts(on, nil)))
	number, err := m.clauseNumber()
	if err != nil {
		return err
	}
	m.number = p.Named(number, "action")
	node, err := m.lock(p.Finish(), kind == plan.Left)
	if err != nil {
		return err
	}
	m.joined = plan.WithQuery{CTE: &plan.CTE{Name: "merge", Columns: plan.UniqueIDs(node.Output())}, Query: node}
	if err := m.bindReturning(); err != nil {
		return err
	}
	return b.filterRows(m.use, catalog.SelectCommand)
}

// lock applies lockTarget to the rows of the join that a WHEN clause changes. A recheck can select another clause. With
// optional, that may be one for rows without a match.
func (m *mergeBinder) lock(node plan.Node, optional bool) (plan.Node, error) {
	value := func(s kvpb.LockStrength) plan.Scalar {
		return &plan.Constant{Value: types.Int(int64(s)), T: types.Int4}
	}
	strength := &plan.Case{T: types.Int4, Else: value(kvpb.LockNone)}
	for i, c := range m.e.Clauses {
		applies, err := m.hasNumber(m.number, i+1)
		if err != nil {
			return nil, err
		}
		switch c.Kind {
		case parser.MergeUpdate:
			strength.Whens = append(strength.Whens, plan.When{Condition: applies, Result: value(kvpb.LockNoKeyUpdate)})
		case parser.MergeDelete:
			strength.Whens = append(strength.Whens, plan.When{Condition: applies, Result: value(kvpb.LockUpdate)})
		}
	}
	if len(strength.Whens) == 0 {
		return node, nil
	}
	node = m.b.lockTarget(node, m.table, m.scan.Columns, kvpb.LockNoKeyUpdate, strength)
	if l, ok := node.(*plan.LockRows); ok {
		l.Tables[0].Optional = optional
	}
	return node, nil
}

// clauseNumber returns an expression for the number of the first WHEN clause that matches a row, or 0 if none does.
func (m *mergeBinder) clauseNumber() (plan.Scalar, error) {
	b := m.b
	key := b.Variable(plan.FindColumn(m.scan.Columns, m.table.Primary.Columns[0].Column))
	out := &plan.Case{T: types.Int4, Else: &plan.Constant{Value: types.Int(0), T: types.Int4}}
	unconditional := [2]bool{}
	for i, c := range m.e.Clauses {
		kind := 0
		if c.Matched {
			kind = 1
		}
		if unconditional[kind] {
			return nil, pgerror.New(pgerror.Syntax, "unreachable WHEN clause specified after unconditional WHEN clause")
		}
		conditions := []plan.Scalar{isMissing(key, c.Matched)}
		if c.Condition == nil {
			unconditional[kind] = true
		} else {
			s := m.scopeOf(&c)
			s.clause = clause{name: "MERGE WHEN conditions"}
			condition, err := b.boolean(s, c.Condition, "WHEN")
			if err != nil {
				return nil, err
			}
			conditions = append(conditions, condition)
		}
		out.Whens = append(out.Whens, plan.When{
			Condition: &plan.And{Arguments: conditions},
			Result:    &plan.Constant{Value: types.Int(int64(i + 1)), T: types.Int4},
		})
	}
	return out, nil
}

// scopeOf returns the scope of a WHEN clause. WHEN NOT MATCHED cannot see the target.
func (m *mergeBinder) scopeOf(c *parser.MergeClause) *scope {
	if c.Matched {
		return m.whole
	}
	return m.source
}

// action returns the CTE that carries out a WHEN clause.
func (m *mergeBinder) action(c *parser.MergeClause, number int) (plan.WithQuery, error) {
	ids, fresh := m.freshColumns()
	node, row, err := m.clause(c, number, &plan.CTEScan{CTE: m.joined.CTE, Columns: ids}, fresh)
	out := plan.WithQuery{CTE: &plan.CTE{Name: "merge", SetsRowCount: true}, Query: node}
	if err != nil || m.returned == nil {
		return out, err
	}
	for _, k := range m.scan.Columns {
		if k.Column != catalog.StoredRowColumn {
			fresh[k.ID] = plan.FindColumn(row, k.Column)
		}
	}
	p := m.b.NewProjector(node)
	out.Columns, _ = m.freshColumns()
	for i, id := range m.joined.Columns {
		p.Items = append(p.Items, plan.Item{ID: out.Columns[i], Value: m.b.Variable(fresh[id])})
	}
	out.Query = p.Finish()
	return out, nil
}

// clause binds the action of a WHEN clause over the rows of scan that have its number. It also returns the columns of
// the target row after the action.
func (m *mergeBinder) clause(
	c *parser.MergeClause, number int, scan *plan.CTEScan, fresh map[plan.ColumnID]plan.ColumnID,
) (plan.Node, []plan.TableColumn, error) {
	b := m.b
	mine, err := m.hasNumber(fresh[m.number], number)
	if err != nil {
		return nil, nil, err
	}
	var node plan.Node = &plan.Filter{Input: scan, Conditions: []plan.Scalar{mine}}
	old := make([]plan.TableColumn, len(m.scan.Columns))
	for i, k := range m.scan.Columns {
		old[i] = plan.TableColumn{ID: fresh[k.ID], Column: k.Column}
	}
	if c.Matched {
		command := catalog.UpdateCommand
		if c.Kind == parser.MergeDelete {
			command = catalog.DeleteCommand
		}
		checks, err := b.checkTargetRows(m.use, command, old, "target row", nil)
		if err != nil {
			return nil, nil, err
		}
		node = plan.WithFilter(node, checks)
	}
	switch c.Kind {
	case parser.MergeDelete:
		out, err := b.deleteOf(&plan.Delete{Input: node, Table: m.table, Old: old, Merge: true})
		return out, old, err
	case parser.MergeUpdate:
		m.whole.clause = clauseUpdate
		set, err := b.assignments(m.whole, m.table, nil, c.Set, storeMode{})
		if err != nil {
			return nil, nil, err
		}
		for i := range set {
			set[i].Value = m.over(fresh, set[i].Value)
		}
		out, err := b.updateOf(m.use, &plan.Update{Input: node, Table: m.table, Old: old, Merge: true}, set, true)
		if err != nil {
			return nil, nil, err
		}
		m.updates = append(m.updates, out)
		return out, out.New, b.secureUpdate(m.use, out)
	}
	return m.insert(c, node, fresh)
}

// insert binds WHEN NOT MATCHED THEN INSERT.
func (m *mergeBinder) insert(
	c *parser.MergeClause, node plan.Node, fresh map[plan.ColumnID]plan.ColumnID,
) (plan.Node, []plan.TableColumn, error) {
	b := m.b
	m.source.clause = clauseValues
	x := &insertBinder{b: b, s: m.source, table: m.table, use: m.use,
		merges: true, unread: m.returned == nil,
		e: &parser.Insert{Table: m.e.Table, Columns: c.Columns, Overriding: c.Overriding}}
	if err := x.targetColumns(); err != nil {
		return nil, nil, err
	}
	if len(c.Values) == 0 {
		x.columns = nil
	} else if err := x.countColumns(len(c.Values),
		func(i int) parser.Position { return leftmost(c.Values[i]) }); err != nil {
		return nil, nil, err
	}
	p := b.NewProjector(node)
	for i, e := range c.Values {
		if x.isPart(i) {
			return nil, nil, b.unsupported(c.Columns[i].Position,
				"an array element or field as a target of INSERT in MERGE")
		}
		var dflt plan.Scalar
		v, err := x.value(x.columns[i], e, &dflt)
		if err != nil {
			return nil, nil, err
		}
		x.values = append(x.values, p.Named(m.over(fresh, v), x.columns[i].Name))
	}
	x.node, x.s = p.Finish(), &scope{}
	q, err := x.finish()
	if err != nil {
		return nil, nil, err
	}
	return q.node, x.row, nil
}
