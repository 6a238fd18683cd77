package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file binds the names old and new in a RETURNING list. Any other meaning of these names takes precedence, such as
// the variables of a trigger function, so that statements that were written before PostgreSQL 18 keep their meaning.

// rowVersion returns the relation old or new of the enclosing RETURNING list, or nil.
func (b *binder) rowVersion(s *scope, name string) *relation {
	for s != nil && s.oldRow == nil {
		s = s.parent
	}
	if s == nil || (name != "old" && name != "new") || b.isVariable(name) {
		return nil
	}
	build := &s.oldRow
	if name == "new" {
		build = &s.newRow
	}
	r := (*build)()
	r.name, *build = name, func() *relation { return r }
	return r
}

// isVariable reports whether a name is that of a variable or parameter of the enclosing routine.
func (b *binder) isVariable(name string) bool {
	sub := b.substitution()
	if sub != nil {
		_, _, ok := sub.Variables.Lookup([]string{name})
		return ok
	}
	return b.c.Routine != nil &&
		slices.ContainsFunc(b.c.Routine.Parameters, func(p catalog.Parameter) bool { return p.Name == name })
}

// version returns a copy of a target's relation that reads some other columns. It has a row only if exists is true, or
// is nil.
func (r *relation) version(columns map[plan.ColumnID]plan.Scalar, exists plan.Scalar) *relation {
	out := *r
	out.columns, out.exists = slices.Clone(r.columns), exists
	for i := range out.columns {
		c := &out.columns[i]
		if columns != nil {
			c.value = plan.Substitute(c.value, columns)
		}
		if exists != nil {
			c.value = onlyIf(exists, c.value)
		}
	}
	return &out
}

func (r *relation) present() *relation { return r.version(nil, nil) }
func (r *relation) absent() *relation  { return r.version(nil, plan.BoolConstant(false)) }

// onlyIf returns an expression that is NULL unless a condition is true.
func onlyIf(condition, value plan.Scalar) plan.Scalar {
	return &plan.Case{Whens: []plan.When{{Condition: condition, Result: value}}, T: value.Type()}
}

// copyRow adds a copy of each column of a row to p, and returns the copies by the IDs of the originals.
func (b *binder) copyRow(p *plan.Projector, row []plan.TableColumn) map[plan.ColumnID]plan.Scalar {
	copies := map[plan.ColumnID]plan.Scalar{}
	for _, c := range row {
		item := plan.Item{ID: b.NewColumn("old", b.TypeOf(c.ID)), Value: b.Variable(c.ID)}
		p.Items, copies[c.ID] = append(p.Items, item), b.Variable(item.ID)
	}
	return copies
}

// rowBeforeUpdate returns the relation old of an UPDATE, whose target is r. In a hierarchy it reads copies, because
// the old and the new row share the columns that are not assigned, which a member's trigger or a move can change.
func (b *binder) rowBeforeUpdate(r *relation, node *plan.Update) *relation {
	if node.Table.Hierarchy == nil {
		return r
	}
	p := b.NewProjector(node.Input)
	copies := b.copyRow(p, node.Old)
	node.Input = p.Finish()
	return r.version(copies, nil)
}

// oldRow returns the relation old of an INSERT, whose target is r. It makes node yield the rows that it updates.
func (x *insertBinder) oldRow(r *relation, node *plan.Insert) *relation {
	b, conflict := x.b, node.OnConflict
	if conflict == nil || !conflict.Update {
		return r.absent()
	}
	p, columns := b.NewProjector(node.Input), map[plan.ColumnID]plan.Scalar{}
	add := func(t *types.T, from plan.ColumnID) plan.Scalar {
		item := plan.Item{ID: b.NewColumn("old", t), Value: &plan.Constant{Value: types.DNull, T: t}}
		p.Items, conflict.Old = append(p.Items, item), append(conflict.Old, [2]plan.ColumnID{item.ID, from})
		return b.Variable(item.ID)
	}
	for _, c := range conflict.Existing {
		columns[plan.FindColumn(x.row, c.Column)] = add(b.TypeOf(c.ID), c.ID)
	}
	updated := add(types.Boolean, 0)
	node.Input = p.Finish()
	if x.table.Hierarchy != nil { // The row stays in its partition.
		delete(columns, plan.FindColumn(x.row, x.table.Hierarchy.TableOID))
	}
	return r.version(columns, updated)
}
