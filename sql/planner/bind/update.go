package bind

import (
	"errors"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// update binds UPDATE. s is nil for a top-level statement.
func (b *binder) update(s *scope, e *parser.Update) (*query, error) {
	e = withCurrentNames(b, e, e.Table)
	if s == nil {
		s = &scope{top: true}
	}
	b.writes = true
	return b.withCTEs(s, e.With, func() (*query, error) {
		if e.Joined {
			return b.updateJoined(s, e)
		}
		target, err := b.target(s, e.Table, catalog.MayUpdate, plan.TagUpdate)
		if err != nil {
			return nil, err
		}
		rules, err := b.applyRules(target, plan.TagUpdate,
			ruleClauses{returning: len(e.Returning) > 0, cursor: e.Cursor})
		if err != nil {
			return nil, err
		}
		t, view := target.table, target.view
		node, scan, err := b.changedRows(s, target, e.Table, e.Alias, e.From, e.Where)
		if err == nil {
			node, err = b.currentOf(e.Cursor, node, scan, view)
		}
		if err == nil {
			node, err = b.orderAndLimit(s, node, &e.Tail)
		}
		if err != nil {
			return nil, err
		}
		s.clause = clauseUpdate
		assigned, err := view.assignments(b, e.Set, plan.TagUpdate, updateRules(e).TableDefaults)
		if err != nil {
			return nil, err
		}
		set, err := b.assignments(s, t, scan.Columns, assigned, storeMode{loose: e.MySQLSemantics})
		if err != nil {
			return nil, err
		}
		if rules.any() {
			rows := b.changedRuleRows(target, node, scan, plan.TagUpdate, set)
			if rules.substitutes() {
				target.use.assign(set)
				return b.substituteChange(s, &rules, target, scan, rows, e.Returning)
			}
			if node, err = b.divert(&rules, node, rows); err != nil {
				return nil, err
			}
		}
		out, err := b.updateOf(target.use,
			&plan.Update{Input: node, Table: t, Old: scan.Columns, Dedupe: len(e.From) > 0}, set, false)
		if err != nil {
			return nil, err
		}
		out.Checks = append(out.Checks, view.checksOf(b, out.New)...)
		if len(e.Returning) > 0 {
			before := s.relations[0].present()
			s.oldRow, s.newRow = func() *relation { return b.rowBeforeUpdate(before, out) }, s.relations[0].present
		}
		b.showNewRow(s, scan, out.New)
		q, err := b.returning(s, triggered(out), e.Returning)
		if err != nil {
			return nil, err
		}
		if err := b.filterRows(target.use, catalog.UpdateCommand); err != nil {
			return q, err
		}
		return q, b.secureUpdate(target.use, out)
	})
}

// updateOf completes an Update, of which the caller has set Input, Table, Old, Dedupe and Merge, with the assignments
// in set. locked says that the rows of Input have been through lockTarget.
func (b *binder) updateOf(
	use *relationUse, out *plan.Update, set []plan.ColumnValue, locked bool,
) (*plan.Update, error) {
	use.assign(set)
	t, node, old := out.Table, out.Input, out.Old
	out.New, out.Supplied = slices.Clone(old), use.baseTableUse().updated
	err := b.checkReplicaIdentity(t, catalog.OnUpdate)
	if err != nil {
		return nil, err
	}
	if out.IndexExpressions, err = IndexExpressions(b.c, t); err != nil {
		return nil, err
	}
	if set, err = b.addOnUpdateColumns(t, old, set); err != nil {
		return nil, err
	}
	if !locked && hasLimit(node) {
		node, locked = b.lockBelowLimit(node, t, old, kvpb.LockNoKeyUpdate), true
	}
	shared := b.NewProjector(node)
	shared.Items = b.sharedSubqueries(set)
	p := b.NewProjector(shared.Finish())
	// Volatile functions are called in the order of the table's columns, as in PostgreSQL.
	slices.SortStableFunc(set, func(a, c plan.ColumnValue) int { return int(a.Column) - int(c.Column) })
	for _, v := range set {
		i := slices.IndexFunc(out.New, func(c plan.TableColumn) bool { return c.Column == v.Column })
		id := b.NewColumn(t.Column(v.Column).Name, v.Value.Type())
		p.Items = append(p.Items, plan.Item{ID: id, Value: v.Value})
		out.New[i].ID = id
	}
	out.Input = p.Finish()
	if out.Assigned, err = b.assignedColumns(t, old, set, out.MergeTargets...); err != nil {
		return nil, err
	}
	if !locked {
		out.Input = b.lockUpdated(out)
	}
	if triggers := b.rowTriggers(plan.RowTriggers{
		Input: out.Input, Table: t, Event: catalog.OnUpdate, Assigned: out.Assigned, Old: old, Dedupe: out.Dedupe,
		Merge: out.Merge,
	}, out.New); triggers != nil {
		out.Input = triggers
	}
	var changed plan.ColumnSet
	for i := range out.New {
		if out.New[i].ID != out.Old[i].ID {
			changed.Add(out.New[i].ID)
		}
	}
	depends := func(v plan.Scalar) bool { return plan.ColumnsOf(v).Intersects(changed) }
	if err := b.generate(t, out.New, &out.Input, depends); err != nil {
		return nil, err
	}
	if out.ChangesPartitionKey, err = b.changesPartitionKey(out); err != nil {
		return nil, err
	}
	if out.Checks, err = b.checks(t, out.New); err != nil {
		return nil, err
	}
	out.Checks = slices.DeleteFunc(out.Checks, func(k plan.Check) bool {
		used := plan.ColumnsOf(k.Expr)
		// The old row is not known to satisfy a check that is NOT VALID or can change its result, so such a check
		// applies even if its columns are unchanged.
		if plan.Volatility(k.Expr) != 'i' || !plan.IsReproducible(k.Expr) || plan.HasSubquery(k.Expr) ||
			slices.ContainsFunc(t.Checks, func(c catalog.Check) bool { return c.Name == k.Name && c.NotValid }) {
			return false
		}
		for i := range out.New {
			if out.New[i].ID != out.Old[i].ID && used.Has(out.New[i].ID) {
				return false
			}
		}
		return true
	})
	out.Input = b.computeSystemColumns(t, out.New, out.Input)
	return out, nil
}

// sharedSubqueries returns an item for each subquery of SET (a, b) = (SELECT …), and rewrites set to use the items,
// so that all columns come from one evaluation.
func (b *binder) sharedSubqueries(set []plan.ColumnValue) (items []plan.Item) {
	shared := map[plan.ColumnID]plan.ColumnID{} // by the subquery's result column, which its copies have too
	for i := range set {
		set[i].Value = plan.MapScalar(set[i].Value, func(s plan.Scalar) plan.Scalar {
			q, ok := s.(*plan.Subquery)
			if !ok {
				return nil
			}
			if !q.Spread {
				return q
			}
			if shared[q.Columns[0]] == 0 {
				shared[q.Columns[0]] = b.NewColumn("row", q.T)
				items = append(items, plan.Item{ID: shared[q.Columns[0]], Value: q})
			}
			return b.Variable(shared[q.Columns[0]])
		})
	}
	return items
}

// showNewRow makes the names of the target's columns refer to the new values, for RETURNING.
func (b *binder) showNewRow(s *scope, scan *plan.Scan, row []plan.TableColumn) {
	fresh := map[plan.ColumnID]plan.ColumnID{}
	for i, c := range scan.Columns {
		if c.Column == catalog.StoredRowColumn { // It is the last, and has no name.
			break
		}
		fresh[c.ID] = row[i].ID
		if m := &b.Metadata[row[i].ID-1]; m.Table == 0 {
			m.SetSource(scan.Table, c.Column)
		}
	}
	for _, r := range s.relations {
		for i := range r.columns {
			r.columns[i].value = plan.MapScalar(r.columns[i].value, func(s plan.Scalar) plan.Scalar {
				if v, ok := s.(*plan.Variable); ok && fresh[v.ID] != 0 {
					return b.Variable(fresh[v.ID])
				}
				return nil
			})
		}
	}
}

// assignments binds the SET list of UPDATE or ON CONFLICT DO UPDATE.
func (b *binder) assignments(
	s *scope, t *catalog.Table, old []plan.TableColumn, list []parser.Assignment, how storeMode,
) ([]plan.ColumnValue, error) {
	if how.assignsInOrder() {
		return b.assignInOrder(s, t, old, list, how)
	}
	var out []plan.ColumnValue
	parts := map[catalog.ColumnID]bool{} // columns with assignments to elements or fields
	add := func(target parser.InsertColumn, c *catalog.Column, v plan.Scalar, at parser.Position) error {
		before := slices.IndexFunc(out, func(o plan.ColumnValue) bool { return o.Column == c.ID })
		if len(target.Steps) > 0 {
			old, ok := b.valueOf(s, t, c)
			if before >= 0 {
				old, ok = out[before].Value, parts[c.ID]
			}
			if ok {
				v, err := b.assignPart(s, old, target, c, v, at)
				if before >= 0 {
					out[before].Value = v
				} else {
					out, parts[c.ID] = append(out, plan.ColumnValue{Column: c.ID, Value: v}), true
				}
				return err
			}
		}
		if before >= 0 {
			return b.fail(parser.NoPosition, pgerror.Syntax, "multiple assignments to same column %q", target.Name)
		}
		v, err := b.assign(v, c, at)
		out = append(out, plan.ColumnValue{Column: c.ID, Value: v})
		return err
	}
	one := func(target parser.InsertColumn, e parser.Expression) error {
		if catalog.IsSystemColumn(target.Name) && t.View == nil {
			return b.fail(target.Position, pgerror.FeatureNotSupported, "cannot assign to system column %q",
				target.Name)
		}
		c, err := b.assignable(t, target)
		missing, _ := errors.AsType[*pgerror.Error](err)
		if missing != nil && len(target.Steps) > 0 && s.tableNamed(target.Name) != nil {
			return missing.WithHint("SET target columns cannot be qualified with the relation name.")
		}
		if err != nil {
			return err
		}
		v, err := b.assignedValue(s, t, c, e)
		if err != nil {
			return err
		}
		return add(target, c, v, leftmost(e))
	}
	for _, a := range list {
		if !a.Multiple {
			if err := one(a.Columns[0], a.Value); err != nil {
				return nil, err
			}
			continue
		}
		row, ok := a.Value.(*parser.Row)
		if !ok || len(row.Elements) != len(a.Columns) || slices.ContainsFunc(row.Elements, isStar) {
			if err := b.assignRow(s, t, &a, add); err != nil {
				return nil, err
			}
			continue
		}
		for i, target := range a.Columns { // Bind the elements separately, because each may be DEFAULT.
			if err := one(target, row.Elements[i]); err != nil {
				return nil, err
			}
		}
	}
	for i, o := range out {
		if parts[o.Column] {
			var err error
			whole := t.Column(o.Column).Type
			if out[i].Value, err = b.asDomain(o.Value, whole.AsDomain(nil), whole); err != nil {
				return nil, err
			}
		}
	}
	return out, nil
}

// assignedValue binds the value assigned to one column, which may be DEFAULT.
func (b *binder) assignedValue(
	s *scope, t *catalog.Table, c *catalog.Column, e parser.Expression,
) (plan.Scalar, error) {
	if _, ok := e.(*parser.Default); ok {
		if c.Generated != "" {
			return b.expressionOverTarget(s, t, c)
		}
		return b.defaultValue(t, c)
	}
	if err := mayBeUpdated(c); err != nil {
		return nil, err
	}
	return b.scalar(s, e)
}

// mayBeUpdated rejects an explicit value for a generated column or a GENERATED ALWAYS identity column.
func mayBeUpdated(c *catalog.Column) error {
	detail := ""
	switch {
	case c.Generated != "":
		detail = "Column %q is a generated column."
	case c.Identity == catalog.IdentityAlways:
		detail = "Column %q is an identity column defined as GENERATED ALWAYS."
	}
	if detail != "" {
		return pgerror.Newf(pgerror.GeneratedAlways, "column %q can only be updated to DEFAULT", c.Name).
			WithDetail(detail, c.Name)
	}
	return nil
}

// expressionOverTarget returns the current value of a generated column, for an assignment of DEFAULT to it.
func (b *binder) expressionOverTarget(s *scope, t *catalog.Table, c *catalog.Column) (plan.Scalar, error) {
	for _, r := range s.relations {
		if r.table == t {
			if v, n := r.column(b, c.Name); n == 1 {
				return v, nil
			}
		}
	}
	return nil, pgerror.Unsupported("setting this generated column to DEFAULT")
}

// assignRow binds (a, b) = (SELECT …) and (a, b) = ROW(x.*).
func (b *binder) assignRow(
	s *scope, t *catalog.Table, a *parser.Assignment,
	add func(parser.InsertColumn, *catalog.Column, plan.Scalar, parser.Position) error,
) (err error) {
	var values []plan.Scalar
	at := leftmost(a.Value)
	switch e := a.Value.(type) {
	case *parser.Row:
		if values, _, err = b.expanded(s, e.Elements); err != nil {
			return err
		}
	case *parser.Subquery:
		q, err := b.query(s.nested(), e.Query, queryOptions{})
		if err != nil {
			return err
		}
		row := b.rowOfQuery(q)
		row.Spread = true
		for i, f := range row.T.Fields {
			values = append(values, &plan.Field{Row: row, Index: i, T: f.Type})
		}
	default:
		return b.fail(at, pgerror.FeatureNotSupported,
			"source for a multiple-column UPDATE item must be a sub-SELECT or ROW() expression")
	}
	if len(values) != len(a.Columns) {
		return b.fail(at, pgerror.Syntax, "number of columns does not match number of values")
	}
	for i, target := range a.Columns {
		c, err := b.assignable(t, target)
		if err != nil {
			return err
		}
		if err := mayBeUpdated(c); err != nil {
			return err
		}
		if err := add(target, c, values[i], at); err != nil {
			return err
		}
	}
	return nil
}
