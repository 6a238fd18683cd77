package bind

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// writeTarget is the relation that INSERT, UPDATE, DELETE or MERGE names.
type writeTarget struct {
	// table is the table that is modified, or the view whose INSTEAD OF triggers or rules make the change (see
	// catalog.View.AsTable). view is set if the statement names an automatically updatable view of it.
	table *catalog.Table
	view  *targetView
	use   *relationUse
}

// target resolves the relation that a statement modifies.
func (b *binder) target(s *scope, n parser.TableName, need catalog.Privileges, tag plan.Tag) (*writeTarget, error) {
	if b.isTransitionTable(n) {
		return nil, pgerror.Newf(pgerror.FeatureNotSupported,
			"relation %q cannot be the target of a modifying statement", n.Name)
	}
	found, err := b.resolve(n)
	if err != nil {
		return nil, err
	}
	use, err := b.use(found, need)
	if err != nil {
		return nil, err
	}
	if err := refuseMergeWithRules(found, tag); err != nil {
		return nil, err
	}
	switch d := found.(type) {
	case *catalog.Table:
		if d.IsVirtual() {
			return b.catalogTarget(d, use, tag)
		}
		if d.Query != "" && tag == plan.TagMerge {
			return nil, pgerror.Newf(pgerror.FeatureNotSupported, "cannot execute MERGE on relation %q", d.Name).
				WithDetail("This operation is not supported for materialized views.")
		}
		if d.Query != "" {
			return nil, pgerror.Newf(pgerror.WrongObjectType, "cannot change materialized view %q", d.Name)
		}
		b.changed = append(b.changed, d)
		return &writeTarget{table: withDescendants(d, n.Only, tag), use: use}, nil
	case *catalog.View:
		if err := b.lockView(d, lock.RowExclusive); err != nil {
			return nil, err
		}
		if ends, err := b.endsAtView(s, d, tag); err != nil {
			return nil, err
		} else if ends {
			t := d.AsTable()
			b.changed = append(b.changed, t)
			return &writeTarget{table: t, use: use}, nil
		}
		v, err := b.updatable(s, use, tag)
		if err != nil {
			return nil, err
		}
		b.changed = append(b.changed, v.table)
		return &writeTarget{table: v.table, view: v, use: use}, nil
	case *catalog.Sequence:
		return nil, pgerror.Newf(pgerror.WrongObjectType, "cannot change sequence %q", d.Name)
	}
	return nil, pgerror.Newf(pgerror.WrongObjectType, "cannot change relation %q", n.Name)
}

// catalogTarget returns a system catalog as the target of a statement, or error 42501 if it does not accept the change.
func (b *binder) catalogTarget(t *catalog.Table, use *relationUse, tag plan.Tag) (*writeTarget, error) {
	v := catalog.WritableCatalog(t, eventOfTag[tag])
	if v == nil {
		return nil, pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied: %q is a system catalog", t.Name)
	}
	for i, c := range v.Columns {
		v.Columns[i].Type = c.Type.OrCollation(b.collationIn(t))
	}
	return &writeTarget{table: v.AsTable(), use: use}, nil
}

// targetRows returns the existing rows of a target, and its relation with the given name.
func (b *binder) targetRows(s *scope, target *writeTarget, name string) (plan.Node, *relation, error) {
	switch {
	case target.view != nil:
		target.view.relation.name = name
		return target.view.rows, target.view.relation, nil
	case target.table.View != nil:
		node, r, err := b.triggerViewRows(s, target.table, name, plan.TagUpdate)
		if err == nil {
			target.use.attach(r)
		}
		return node, r, err
	}
	_, r := b.tableRelation(s, target.table, name, true)
	target.use.attach(r)
	return target.use.visibleRows(r.scan), r, nil
}

// changedRows binds the input of UPDATE or DELETE: the target table, joined with the other relations and filtered by
// the condition.
func (b *binder) changedRows(
	s *scope, target *writeTarget, name parser.TableName, alias *parser.Alias, from []parser.TableExpression,
	where parser.Expression,
) (plan.Node, *plan.Scan, error) {
	t, visible := target.table, name.Name
	if alias != nil {
		visible = alias.Name
	}
	node, r, err := b.targetRows(s, target, visible)
	if err != nil {
		return nil, nil, err
	}
	if alias == nil {
		r.schema = b.schemaName(t, name.Schema)
	}
	if err := b.aliasColumns(r, alias); err != nil {
		return nil, nil, err
	}
	if err := b.addRelations(s, []*relation{r}); err != nil {
		return nil, nil, err
	}
	// FROM may not refer to the target, not even with LATERAL.
	setLateral(s.relations, true, false)
	other, err := b.from(s, from)
	if err != nil {
		return nil, nil, err
	}
	setLateral(s.relations, false, true)
	if other != nil {
		node = plan.NewJoin(plan.Inner, node, other, nil)
	}
	node, err = b.where(s, node, where)
	return node, r.scan, err
}

// where adds the condition of an UPDATE or a DELETE, which may be nil.
func (b *binder) where(s *scope, node plan.Node, where parser.Expression) (plan.Node, error) {
	if where == nil {
		return node, nil
	}
	s.clause = clauseWhere
	condition, err := b.boolean(s, where, "WHERE")
	if err != nil {
		return nil, err
	}
	return &plan.Filter{Input: node, Conditions: plan.Conjuncts(condition, nil)}, nil
}

// orderAndLimit applies the ORDER BY and LIMIT of an UPDATE or DELETE, if it has them.
func (b *binder) orderAndLimit(s *scope, node plan.Node, tail *parser.Tail) (plan.Node, error) {
	var order []sortKey
	s.clause = clause{name: "ORDER BY"}
	for _, o := range tail.OrderBy {
		v, err := b.orderValue(s, o)
		if err == nil {
			v, err = b.coercions().Literal(v)
		}
		if err != nil {
			return nil, err
		}
		if err := b.sortable(v.Type(), o); err != nil {
			return nil, err
		}
		order = append(order, sortKey{value: v, descending: o.Descending, nullsFirst: o.NullsFirst})
	}
	if len(order) > 0 {
		p := b.NewProjector(node)
		keys := orderKeys(p, order)
		node = &plan.Sort{Input: p.Finish(), Keys: keys}
	}
	return b.limit(s, tail, node, nil)
}

// returning adds RETURNING above a node that modifies rows.
func (b *binder) returning(s *scope, node plan.Node, targets []parser.Target) (*query, error) {
	if len(targets) == 0 {
		return &query{node: node}, nil
	}
	columns, err := b.returningColumns(s, targets)
	if err != nil {
		return nil, err
	}
	p := b.NewProjector(node)
	for i, c := range columns {
		columns[i].id = p.Named(c.value, c.name)
	}
	return &query{node: p.Finish(), columns: columns}, nil
}

// returningColumns binds the expressions of a RETURNING list, without projecting them.
func (b *binder) returningColumns(s *scope, targets []parser.Target) (out []queryColumn, _ error) {
	s.clause = clauseReturning
	for i := range targets {
		columns, err := b.targetColumns(s, &targets[i])
		if err != nil {
			return nil, err
		}
		for _, c := range columns {
			if c.value, err = b.textIfUnknown(c.value, c.position); err != nil {
				return nil, err
			}
			out = append(out, c)
		}
	}
	if len(out) == 0 && len(targets) > 0 {
		return nil, b.fail(targets[0].Expression.At(), pgerror.Syntax, "RETURNING must have at least one column")
	}
	return out, nil
}
