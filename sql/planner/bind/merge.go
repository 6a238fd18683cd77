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
//
// At READ COMMITTED, a concurrent update can part a target row from its source row. If there are clauses for both kinds
// of unmatched rows, one row of the join then has two actions. Its number has a digit for each, in the base radix.
type mergeBinder struct {
	b *binder
	e *parser.Merge
	*writeTarget
	scan *plan.Scan
	// scopes has the relations that each kind of clause can see, and applies the condition for its rows.
	scopes   map[parser.MergeMatch]*scope
	applies  map[parser.MergeMatch]plan.Scalar
	radix    int // 0 if a row has at most one action
	joined   plan.WithQuery
	number   plan.ColumnID
	updates  []*plan.Update
	returned []queryColumn // the RETURNING list, over the columns of joined
}

var mergePrivileges = map[parser.MergeKind]catalog.Privileges{
	parser.MergeInsert: catalog.MayInsert, parser.MergeUpdate: catalog.MayUpdate, parser.MergeDelete: catalog.MayDelete,
	parser.MergeNothing: catalog.MaySelect,
}

var mergeTags = map[parser.MergeKind]plan.Tag{
	parser.MergeInsert: plan.TagInsert, parser.MergeUpdate: plan.TagUpdate, parser.MergeDelete: plan.TagDelete,
}

// merge binds MERGE.
func (b *binder) merge(s *scope, e *parser.Merge) (*query, error) {
	e = withCurrentNames(b, e, e.Table)
	if e.With != nil && e.With.Recursive {
		return nil, pgerror.New(pgerror.Syntax, "WITH RECURSIVE is not supported for MERGE statement")
	}
	b.writes = true
	return b.withCTEs(s, e.With, func() (*query, error) {
		var need catalog.Privileges
		for _, c := range e.Clauses {
			need |= mergePrivileges[c.Kind]
		}
		s.merge = e
		target, err := b.target(s, e.Table, need, plan.TagMerge)
		if err != nil {
			return nil, err
		}
		m := &mergeBinder{b: b, e: e, writeTarget: target}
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
		return q, m.filterTarget()
	})
}

// bindReturning binds the RETURNING list over the join, to which it can add columns through p.
func (m *mergeBinder) bindReturning(p *plan.Projector) (err error) {
	if len(m.e.Returning) == 0 {
		return nil
	}
	b, s := m.b, m.scopes[parser.Matched]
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
	unless := func(action string) plan.Scalar {
		return builtInCall("textne", name, &plan.Constant{Value: types.String(action), T: types.Text})
	}
	target := s.relations[0]
	s.newRow = func() *relation { return target.version(nil, unless("DELETE")) }
	s.oldRow = func() *relation { return target.version(b.copyRow(p, m.scan.Columns), unless("INSERT")) }
	// RETURNING * lists the source before the target.
	relations := s.relations
	b.mergeAction, s.relations = name, slices.Concat(relations[1:], relations[:1])
	defer func() { b.mergeAction, s.relations, s.oldRow, s.newRow = nil, relations, nil, nil }()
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

// hasNumber returns the condition that a column like m.number selects the clause with a number.
func (m *mergeBinder) hasNumber(column plan.ColumnID, number int) (plan.Scalar, error) {
	var digit plan.Scalar = m.b.Variable(column)
	if m.weight(number) > 1 {
		digit = builtInCall("int4div", digit, integer(int64(m.radix)))
	} else if m.radix > 0 {
		digit = builtInCall("int4mod", digit, integer(int64(m.radix)))
	}
	return m.b.operator("=", digit, integer(int64(number)), parser.NoPosition)
}

// weight returns the value of the digit of m.number that selects the clause with a number.
func (m *mergeBinder) weight(number int) int {
	if m.radix > 0 && m.e.Clauses[number-1].Match == parser.NotMatchedByTarget {
		return m.radix
	}
	return 1
}

// withTriggers adds the table's triggers to the statement. The privileges in need tell which actions it has.
func (m *mergeBinder) withTriggers(statement plan.Node, need catalog.Privileges) plan.Node {
	if m.b.routines.volatile ||
		slices.ContainsFunc(m.table.Triggers, func(t catalog.Trigger) bool { return t.ForEachRow }) {
		m.joined.Dispatch = true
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

// mergeEndsAtView is endsAtView for MERGE, whose actions must all use INSTEAD OF triggers if any does.
func mergeEndsAtView(v *catalog.View, e *parser.Merge) (bool, error) {
	var some, lacking bool
	for _, c := range e.Clauses {
		if c.Kind != parser.MergeNothing {
			has := changesThroughTrigger(v, mergeTags[c.Kind])
			some, lacking = some || has, lacking || !has
		}
	}
	if some && lacking {
		return false, pgerror.Newf(pgerror.FeatureNotSupported, "cannot merge into view %q", v.Name).
			WithDetail("MERGE is not supported for views with INSTEAD OF triggers for some actions but not all.").
			WithHint("To enable merging into the view, either provide a full set of INSTEAD OF triggers or drop the " +
				"existing INSTEAD OF triggers.")
	}
	return some, nil
}

// refuseMergeWithRules returns error 0A000 if a MERGE would change a relation that has rules.
func refuseMergeWithRules(r catalog.Relation, tag plan.Tag) error {
	if tag != plan.TagMerge || len(catalog.RulesOf(r).All()) == 0 {
		return nil
	}
	return pgerror.Newf(pgerror.FeatureNotSupported, "cannot execute MERGE on relation %q", r.Head().Name).
		WithDetail("MERGE is not supported for relations with rules.")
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
	target, r, err := b.targetRows(s, m.writeTarget, visible)
	if err != nil {
		return err
	}
	if err := b.aliasColumns(r, e.Alias); err != nil {
		return err
	}
	m.scan = r.scan
	whole := &scope{ctes: s.ctes, relations: append([]*relation{r}, sourceRelations...)}
	m.scopes = map[parser.MergeMatch]*scope{
		parser.Matched:            whole,
		parser.NotMatchedByTarget: {ctes: s.ctes, relations: sourceRelations, mentioned: whole.relations},
		parser.NotMatchedBySource: {ctes: s.ctes, relations: []*relation{r}, mentioned: whole.relations},
	}
	for _, o := range whole.relations {
		for _, c := range o.columns {
			if v, ok := c.value.(*plan.Variable); ok {
				b.label(v.ID).scope = whole
			}
		}
	}
	joined, err := m.joinRows(source, target)
	if err != nil {
		return err
	}
	p := b.NewProjector(joined)
	number, err := m.clauseNumber()
	if err != nil {
		return err
	}
	m.number = p.Named(number, "action")
	node, err := m.lock(p.Finish(), e.Has(parser.NotMatchedByTarget))
	if err != nil {
		return err
	}
	p = b.NewProjector(node)
	if err := m.bindReturning(p); err != nil {
		return err
	}
	node = p.Finish()
	m.joined.CTE = &plan.CTE{Name: "merge", Columns: plan.UniqueIDs(node.Output()), Action: m.number}
	m.joined.Query = node
	return nil
}

// filterTarget applies the policies for SELECT, if the statement reads a column of the target.
func (m *mergeBinder) filterTarget() error {
	s := m.use.baseTableUse().security
	if s != nil && m.use.needs()&catalog.MaySelect == 0 {
		s.barrier.Input = s.scan
		return nil
	}
	return m.b.filterRows(m.use, catalog.SelectCommand)
}

// joinRows returns the join that keeps the unmatched rows for which there are clauses, and sets m.applies.
func (m *mergeBinder) joinRows(source, target plan.Node) (plan.Node, error) {
	b, whole := m.b, m.scopes[parser.Matched]
	whole.clause = clauseJoin
	on, err := b.boolean(whole, m.e.On, "JOIN/ON")
	if err != nil {
		return nil, err
	}
	mark := func(node *plan.Node) plan.ColumnID {
		p := b.NewProjector(*node)
		id := p.Named(plan.BoolConstant(true), "present")
		*node = p.Finish()
		return id
	}
	var key plan.ColumnID
	if m.table.View != nil {
		key = mark(&target)
	} else {
		key = plan.FindColumn(m.scan.Columns, m.table.Primary.Columns[0].Column)
	}
	kind, hasTarget := plan.Inner, isMissing(b.Variable(key), true)
	m.applies = map[parser.MergeMatch]plan.Scalar{parser.Matched: hasTarget}
	if m.e.Has(parser.NotMatchedByTarget) {
		kind, m.applies[parser.NotMatchedByTarget] = plan.Left, isMissing(b.Variable(key), false)
	}
	if !m.e.Has(parser.NotMatchedBySource) {
		return plan.NewJoin(kind, source, target, plan.Conjuncts(on, nil)), nil
	}
	present := mark(&source)
	for _, r := range whole.relations[1:] {
		if !r.nullable {
			r.nullable, r.presence = true, func() plan.ColumnID { return present }
		}
	}
	hasSource := isMissing(b.Variable(present), true)
	both := []plan.Scalar{hasTarget, hasSource}
	kind = map[plan.JoinKind]plan.JoinKind{plan.Inner: plan.Right, plan.Left: plan.Full}[kind]
	if kind == plan.Full && b.c.Rechecks { // A recheck keeps both sides of a full join.
		if plan.IsVolatile(on) {
			return nil, pgerror.Unsupported("a volatile ON in a MERGE with both kinds of NOT MATCHED at READ COMMITTED")
		}
		still, err := b.boolean(whole, m.e.On, "JOIN/ON")
		if err != nil {
			return nil, err
		}
		both, m.radix = append(both, &plan.IsTruth{Argument: still, Value: plan.True}), len(m.e.Clauses)+1
	}
	p := b.NewProjector(plan.NewJoin(kind, source, target, plan.Conjuncts(on, nil)))
	matched := b.Variable(p.Named(&plan.And{Arguments: both}, "matched"))
	m.applies = map[parser.MergeMatch]plan.Scalar{
		parser.Matched:            matched,
		parser.NotMatchedByTarget: &plan.And{Arguments: []plan.Scalar{hasSource, &plan.Not{Argument: matched}}},
		parser.NotMatchedBySource: &plan.And{Arguments: []plan.Scalar{hasTarget, &plan.Not{Argument: matched}}},
	}
	return p.Finish(), nil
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
	low, high := &plan.Case{T: types.Int4, Else: integer(0)}, &plan.Case{T: types.Int4, Else: integer(0)}
	unconditional := map[parser.MergeMatch]bool{}
	for i, c := range m.e.Clauses {
		if unconditional[c.Match] {
			return nil, pgerror.New(pgerror.Syntax, "unreachable WHEN clause specified after unconditional WHEN clause")
		}
		conditions := []plan.Scalar{m.applies[c.Match]}
		if c.Condition == nil {
			unconditional[c.Match] = true
		} else {
			s := m.scopes[c.Match]
			s.clause = clause{name: "MERGE WHEN conditions"}
			condition, err := b.boolean(s, c.Condition, "WHEN")
			if err != nil {
				return nil, err
			}
			conditions = append(conditions, condition)
		}
		digit, weight := low, m.weight(i+1)
		if weight > 1 {
			digit = high
		}
		digit.Whens = append(digit.Whens, plan.When{
			Condition: &plan.And{Arguments: conditions}, Result: integer(int64(weight * (i + 1))),
		})
	}
	if m.radix > 0 {
		return builtInCall("int4pl", low, high), nil
	}
	return low, nil
}

// action returns the CTE that carries out a WHEN clause.
func (m *mergeBinder) action(c *parser.MergeClause, number int) (plan.WithQuery, error) {
	ids, fresh := m.freshColumns()
	node, row, err := m.clause(c, number, &plan.CTEScan{CTE: m.joined.CTE, Columns: ids}, fresh)
	if err != nil {
		return plan.WithQuery{}, err
	}
	node = statementOf(node).Input
	out := plan.WithQuery{CTE: &plan.CTE{Name: "merge", SetsRowCount: true}, Query: node}
	if m.returned == nil {
		return out, nil
	}
	for _, k := range m.scan.Columns {
		if k.Column != catalog.StoredRowColumn {
			fresh[k.ID] = plan.FindColumn(row, k.Column)
		}
	}
	p := m.b.NewProjector(node)
	out.Columns, _ = m.freshColumns()
	var used plan.ColumnSet
	for _, column := range m.returned {
		plan.AddColumns(&used, column.value)
	}
	for i, id := range m.joined.Columns {
		var value plan.Scalar = &plan.Constant{Value: types.DNull, T: m.b.TypeOf(id)}
		if id == m.number {
			value = integer(int64(m.weight(number) * number))
		} else if used.Has(id) { // Computing another column of the source might fail.
			value = m.b.Variable(fresh[id])
		}
		p.Items = append(p.Items, plan.Item{ID: out.Columns[i], Value: value})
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
	if c.Kind != parser.MergeInsert {
		command := catalog.UpdateCommand
		if c.Kind == parser.MergeDelete {
			command = catalog.DeleteCommand
		}
		checks, err := b.checkTargetRows(m.use, command, old, "target row")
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
		s := m.scopes[c.Match]
		s.clause = clauseUpdate
		assigned, err := m.view.assignments(b, c.Set, plan.TagMerge, false)
		if err != nil {
			return nil, nil, err
		}
		set, err := b.assignments(s, m.table, m.scan.Columns, assigned, storeMode{})
		if err != nil {
			return nil, nil, err
		}
		for i := range set {
			set[i].Value = m.over(fresh, set[i].Value)
		}
		update := &plan.Update{Input: node, Table: m.table, Old: old, Merge: true, MergeTargets: m.targets()}
		out, err := b.updateOf(m.use, update, set, true)
		if err != nil {
			return nil, nil, err
		}
		out.Checks = append(out.Checks, m.view.checksOf(b, out.New)...)
		m.updates = append(m.updates, out)
		return out, out.New, b.secureUpdate(m.use, out)
	}
	return m.insert(c, node, fresh)
}

// targets returns the columns that any clause assigns. It leaves out the invalid ones, which their clauses report.
func (m *mergeBinder) targets() (columns []catalog.ColumnID) {
	for _, c := range m.e.Clauses {
		m.b.Poll()
		list, _ := m.view.assignments(m.b, c.Set, plan.TagMerge, true)
		for _, a := range list {
			for _, target := range a.Columns {
				if column := m.table.ColumnNamed(target.Name); column != nil && !slices.Contains(columns, column.ID) {
					columns = append(columns, column.ID)
				}
			}
		}
	}
	return columns
}

// insert binds WHEN NOT MATCHED THEN INSERT.
func (m *mergeBinder) insert(
	c *parser.MergeClause, node plan.Node, fresh map[plan.ColumnID]plan.ColumnID,
) (plan.Node, []plan.TableColumn, error) {
	b := m.b
	m.scopes[c.Match].clause = clauseValues
	x := &insertBinder{b: b, s: m.scopes[c.Match], table: m.table, view: m.view, use: m.use,
		merges: true, unread: m.returned == nil,
		e: &parser.Insert{Table: m.e.Table, Columns: c.Columns, Overriding: c.Overriding}}
	if err := x.targetColumns(); err != nil {
		return nil, nil, err
	}
	if err := m.view.checkDefaults(); err != nil {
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
		// The value gets a column of its own, because a partition's trigger changes it, and RETURNING reads the source.
		item := plan.Item{ID: b.NewColumn(x.columns[i].Name, v.Type()), Value: m.over(fresh, v)}
		p.Items, x.values = append(p.Items, item), append(x.values, item.ID)
	}
	x.node, x.s = p.Finish(), &scope{}
	q, err := x.finish()
	if err != nil {
		return nil, nil, err
	}
	return q.node, x.row, nil
}
