package bind

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file binds the parts of a statement that concern one member of a hierarchy. See plan/node_hierarchy.go.

// withDescendants returns the table for which a statement that names t is bound. only is set for ONLY t.
func withDescendants(t *catalog.Table, only bool, tag plan.Tag) *catalog.Table {
	if (tag == plan.TagInsert && t.IsPartitioned()) || (tag != plan.TagInsert && !only && t.IsParent()) {
		return t.AsHierarchy()
	}
	return t
}

// Extend prepares for planning a member of a hierarchy within a finished plan, whose columns keep their IDs.
func (b Binder) Extend(outer *plan.Plan) plan.Logical {
	b.b.Metadata, b.b.text = slices.Clone(outer.Metadata), ""
	b.b.Relations = slices.Clip(outer.Relations)
	return plan.Logical{
		Plan: &plan.Plan{Tag: outer.Tag, Hinting: outer.Hinting}, Builder: &b.b.Builder, Types: b.b.types,
		Tables: map[catalog.ID]*catalog.Table{},
	}
}

// MemberWrite returns the plan for a statement's changes to one member of a hierarchy, which needs no optimization.
// The caller must have called Extend.
func (b Binder) MemberWrite(w plan.MemberWrite) (plan.Node, error) {
	t, err := b.b.c.Resolver.TableByID(b.b.ctx, w.Member)
	if err != nil {
		return nil, err
	}
	b.b.dependOnDescriptor(t)
	b.b.writes = true
	m := &memberBinder{b: b.b, member: t, columns: w.Columns}
	switch n := w.Template.(type) {
	case *plan.Insert:
		m.table = n.Table
		return m.insert(n)
	case *plan.Update:
		m.table = n.Table
		if w.Moved {
			return m.insert(&plan.Insert{Row: n.New, Checks: n.Checks, Supplied: n.Supplied})
		}
		return m.update(n)
	case *plan.Delete:
		m.table = n.Table
		return m.delete(n)
	}
	return nil, pgerror.Newf(pgerror.Internal, "%T does not change rows", w.Template)
}

// memberBinder derives the Insert, Update or Delete of a member from the statement's template:
//
//	write ← row security ← the template's IDs ← generated columns ← RowTriggers ← the member's row ← Input
//
// The template's expressions, such as check options and RETURNING, must see the row that the member's triggers have
// returned. The Input therefore has other IDs for the row, and a projection gives the template's IDs to the final
// values.
type memberBinder struct {
	b             *binder
	table, member *catalog.Table
	columns       []plan.ColumnID
	// given maps the IDs of the template's row to those under which the Input has them.
	given map[plan.ColumnID]plan.ColumnID
}

// input returns a projection over the Input, in which the columns of row have new IDs.
func (m *memberBinder) input(row []plan.TableColumn) *plan.Projector {
	in := &plan.Input{}
	m.given = map[plan.ColumnID]plan.ColumnID{}
	for _, id := range m.columns {
		if _, known := m.given[id]; !known && plan.ContainsColumn(row, id) {
			m.given[id] = m.b.NewColumn(m.b.Metadata[id-1].Name, m.b.TypeOf(id))
		}
		in.Columns, in.Types = append(in.Columns, m.inputID(id)), append(in.Types, m.b.TypeOf(id))
	}
	return m.b.NewProjector(in)
}

func (m *memberBinder) inputID(id plan.ColumnID) plan.ColumnID { return cmp.Or(m.given[id], id) }

// rowOf translates a row of the template to the member's stored columns. other supplies the value of the column number
// i among those that the hierarchy lacks.
func (m *memberBinder) rowOf(
	p *plan.Projector, row []plan.TableColumn, other func(i int, c *catalog.Column) (plan.Scalar, error),
) (own []plan.TableColumn, _ error) {
	others := 0
	for _, c := range m.member.StoredColumns() {
		id := m.inputID(plan.FindColumn(row, m.table.ColumnLike(m.member, c.ID)))
		if id == 0 {
			v, err := other(others, c)
			if err != nil {
				return nil, err
			}
			id, others = m.b.NewColumn(c.Name, c.Type), others+1
			p.Items = append(p.Items, plan.Item{ID: id, Value: v})
		}
		own = append(own, plan.TableColumn{ID: id, Column: c.ID})
	}
	return own, nil
}

// storedRow is rowOf for a row that the statement has read.
func (m *memberBinder) storedRow(p *plan.Projector, old []plan.TableColumn) ([]plan.TableColumn, error) {
	remainder := m.b.Variable(m.inputID(plan.FindColumn(old, m.table.Hierarchy.Remainder)))
	own, err := m.rowOf(p, old, func(i int, c *catalog.Column) (plan.Scalar, error) {
		return plan.UnpackRemainder(remainder, i, c.Type), nil
	})
	stored := m.inputID(plan.FindColumn(old, catalog.StoredRowColumn))
	return append(own, plan.TableColumn{ID: stored, Column: catalog.StoredRowColumn}), err
}

// publish gives the IDs of the template's row to the values of own, the member's final row, and applies the checks of
// row-level security. It also returns the template's other checks, or all of them if the row may move: the policies
// apply to such a row only after the triggers of its new partition.
func (m *memberBinder) publish(
	node plan.Node, row, own []plan.TableColumn, checks []plan.Check, mayMove bool,
) (plan.Node, []plan.Check) {
	p := m.b.NewProjector(node)
	for _, c := range row {
		value := plan.TableOID(m.member)
		if c.Column == catalog.TIDColumn {
			value = m.b.TIDOf(m.member, own)
		} else if c.Column != m.table.Hierarchy.TableOID {
			value = m.b.Variable(cmp.Or(plan.FindColumn(own, m.member.ColumnLike(m.table, c.Column)), m.given[c.ID]))
		}
		p.Items = append(p.Items, plan.Item{ID: c.ID, Value: value})
	}
	var policies []plan.Scalar
	var rest []plan.Check
	for _, k := range checks {
		if k.Policy && !mayMove {
			policies = append(policies, k.Expr)
		} else {
			rest = append(rest, k)
		}
	}
	return plan.WithFilter(p.Finish(), policies), rest
}

// renumber returns the member's row own with the IDs that row, a row of the template, has for the shared columns. It
// appends the system columns of row.
func (m *memberBinder) renumber(own, row []plan.TableColumn) []plan.TableColumn {
	own = slices.Clone(own)
	for i, c := range own {
		own[i].ID = cmp.Or(plan.FindColumn(row, m.table.ColumnLike(m.member, c.Column)), c.ID)
	}
	for _, c := range row {
		if c.Column.IsSystem() {
			own = append(own, c)
		}
	}
	return own
}

func (m *memberBinder) insert(template *plan.Insert) (plan.Node, error) {
	b, t, p := m.b, m.member, m.input(template.Row)
	row, err := m.rowOf(p, template.Row, func(_ int, c *catalog.Column) (plan.Scalar, error) {
		return b.defaultValue(t, c)
	})
	if err != nil {
		return nil, err
	}
	x := &insertBinder{b: b, table: t, node: p.Finish(), row: row}
	if err := x.fireAndGenerate(); err != nil {
		return nil, err
	}
	n := &plan.Insert{Table: t, Supplied: template.Supplied}
	n.Input, n.Checks = m.publish(x.node, template.Row, x.row, template.Checks, false)
	x.row = m.renumber(x.row, template.Row)
	checks, err := b.checks(t, x.row)
	if err != nil {
		return nil, err
	}
	n.Row, n.Checks = x.row, append(checks, n.Checks...)
	if n.IndexExpressions, err = IndexExpressions(b.c, t); err != nil || template.OnConflict == nil {
		return n, err
	}
	if n.OnConflict, err = m.onConflict(template.OnConflict, template.Row); err != nil || !n.OnConflict.Update {
		return n, err
	}
	if err := b.checkReplicaIdentity(t, catalog.OnUpdate); err != nil {
		return n, err
	}
	return n, x.conflictGenerated(n.OnConflict)
}

func (m *memberBinder) onConflict(
	template *plan.OnConflict, proposed []plan.TableColumn,
) (_ *plan.OnConflict, err error) {
	b, t, c := m.b, m.member, *template
	c.Arbiters, c.Existing, c.Set, c.Generated = nil, nil, nil, nil
	for _, ix := range template.Arbiters {
		own, err := catalog.IndexOfPartition(b.ctx, b.c.Resolver, t, m.table.ID, ix.OID)
		if err != nil {
			return nil, err
		}
		c.Arbiters = append(c.Arbiters, own)
	}
	if template.Existing == nil {
		return &c, nil
	}
	for _, column := range t.StoredColumns() {
		c.Existing = append(c.Existing, plan.TableColumn{ID: b.NewColumn(column.Name, column.Type), Column: column.ID})
	}
	c.Existing = m.renumber(c.Existing, template.Existing)
	oid := m.table.Hierarchy.TableOID
	c.TableOID = [2]plan.ColumnID{plan.FindColumn(template.Existing, oid), plan.FindColumn(proposed, oid)}
	for _, v := range template.Set {
		c.Set = append(c.Set, plan.ColumnValue{Column: t.ColumnLike(m.table, v.Column), Value: v.Value})
	}
	c.Assigned, err = b.assignedColumns(t, c.Existing, c.Set)
	return &c, err
}

func (m *memberBinder) update(template *plan.Update) (plan.Node, error) {
	b, t, p := m.b, m.member, m.input(template.New)
	old, err := m.storedRow(p, template.Old)
	if err != nil {
		return nil, err
	}
	var set []plan.ColumnValue
	for _, c := range template.New {
		if own := t.Column(t.ColumnLike(m.table, c.Column)); own != nil && template.Assigns(c.Column) &&
			own.Generated == "" {
			set = append(set, plan.ColumnValue{Column: own.ID, Value: b.Variable(m.given[c.ID])})
		}
	}
	late := m.readLate(p.Finish(), template.Old, old, template.Unread)
	n := &plan.Update{Input: late, Table: t, Old: old, Dedupe: template.Dedupe, Merge: template.Merge}
	for _, column := range template.MergeTargets {
		n.MergeTargets = append(n.MergeTargets, t.ColumnLike(m.table, column))
	}
	n, err = b.updateOf(&relationUse{}, n, set, true)
	if err != nil {
		return nil, err
	}
	unread := m.skipUnused(late, n, n.ChangedIndexes(), n.ChangesPartitionKey || t.Triggers.SeeRows(catalog.OnUpdate),
		n.Assigns)
	n.Old, n.New = plan.WithoutColumns(n.Old, unread), plan.WithoutColumns(n.New, unread)
	input, checks := m.publish(n.Input, template.New, n.New, template.Checks, n.ChangesPartitionKey)
	n.Input, n.Checks, n.Supplied = input, append(n.Checks, checks...), template.Supplied
	return n, nil
}

func (m *memberBinder) delete(template *plan.Delete) (plan.Node, error) {
	p := m.input(nil)
	old, err := m.storedRow(p, template.Old)
	if err != nil {
		return nil, err
	}
	t, late := m.member, m.readLate(p.Finish(), template.Old, old, template.Unread)
	n, err := m.b.deleteOf(
		&plan.Delete{Input: late, Table: t, Old: old, Dedupe: template.Dedupe, Merge: template.Merge})
	if err != nil {
		return nil, err
	}
	n.Old = plan.WithoutColumns(n.Old, m.skipUnused(late, n, t.MaintainedIndexes(),
		t.Triggers.SeeRows(catalog.OnDelete), func(catalog.ColumnID) bool { return false }))
	return n, nil
}

// readLate returns a projection over a Fetch of the columns that the template has left unread, and puts their IDs into
// own, the member's old row. The caller must pass it to skipUnused.
func (m *memberBinder) readLate(input plan.Node, old, own []plan.TableColumn, unread []catalog.ColumnID) *plan.Project {
	f := &plan.Fetch{
		Input: input, Table: m.member, Keep: plan.UniqueIDs(input.Output()),
		StoredRow: plan.FindColumn(own, catalog.StoredRowColumn),
		Key:       m.inputID(plan.FindColumn(old, m.table.Hierarchy.RowKey)),
	}
	for i, c := range own {
		if !c.Column.IsSystem() && slices.Contains(unread, m.table.ColumnLike(m.member, c.Column)) {
			own[i].ID = m.b.NewColumn(m.b.Metadata[c.ID-1].Name, m.b.TypeOf(c.ID))
			f.Columns = append(f.Columns, own[i])
		}
	}
	return &plan.Project{Input: f, Keep: f.Output()}
}

// skipUnused makes a result of readLate yield NULL for the columns that the write above it does not need, and returns
// those. indexes are as for plan.MayLeaveUnread.
func (m *memberBinder) skipUnused(
	late *plan.Project, write plan.Node, indexes []*catalog.Index, needsAll bool, assigns func(catalog.ColumnID) bool,
) (unread []catalog.ColumnID) {
	var used plan.ColumnSet
	for n := write; n != late; n = n.Inputs()[0] {
		plan.VisitNodeScalars(n, func(s plan.Scalar) { plan.AddColumns(&used, s) })
	}
	f := late.Input.(*plan.Fetch)
	for _, c := range f.Columns {
		if !needsAll && !used.Has(c.ID) && !assigns(c.Column) && plan.MayLeaveUnread(m.member, c.Column, indexes) {
			null := &plan.Constant{Value: types.DNull, T: m.b.TypeOf(c.ID)}
			unread, late.Items = append(unread, c.Column), append(late.Items, plan.Item{ID: c.ID, Value: null})
		}
	}
	f.Columns = plan.WithoutColumns(f.Columns, unread)
	late.Keep = f.Output()
	if len(f.Columns) == 0 {
		late.Input = f.Input
	}
	return unread
}

// securedInput applies the checks of row-level security to the input of a node that writes rows to t. For a hierarchy
// it adds them to the node's checks instead, because they must follow each member's triggers.
func securedInput(t *catalog.Table, input plan.Node, policies []plan.Scalar, checks *[]plan.Check) plan.Node {
	if t.Hierarchy == nil {
		return plan.WithFilter(input, policies)
	}
	for _, p := range policies {
		*checks = append(*checks, plan.Check{Expr: p, Policy: true})
	}
	return input
}

// changesPartitionKey returns the value for n.ChangesPartitionKey.
func (b *binder) changesPartitionKey(n *plan.Update) (bool, error) {
	if !n.Table.IsPartition() || n.Table.Hierarchy != nil {
		return false, nil
	}
	ancestors, err := catalog.Ancestors(b.ctx, b.c.WithoutLocks(), n.Table)
	return slices.ContainsFunc(ancestors, func(t *catalog.Table) bool {
		return t.Partitioning.MayChange || slices.ContainsFunc(t.VisibleColumns(), func(c *catalog.Column) bool {
			return t.UsesColumn(t.PartitionKey(), c.ID) && n.Assigns(n.Table.ColumnLike(t, c.ID))
		})
	}), err
}
