package bind

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// relationUse is one reference to a table, view or sequence, with the privileges that it requires. It corresponds to
// the permission fields of PostgreSQL's RangeTblEntry. Name resolution records each column that is read, in whichever
// clause, and checkPrivileges checks all uses after the statement has been bound.
type relationUse struct {
	relation catalog.Relation
	// role is the role whose privileges apply: "" for the current user, or the owner of the view that contains the
	// reference.
	role string
	// rights takes the place of Context.Rights for a relation that is read at an earlier time, and is nil otherwise.
	rights func(ctx context.Context, role string) (*catalog.Rights, error)
	need   catalog.Privileges
	// The columns that are read, that INSERT supplies, and that UPDATE assigns.
	selected, inserted, updated []catalog.ColumnID

	// above and below link the use of a modified updatable view with the use of the relation in its FROM clause. base
	// maps each column of such a view to the table column that it stands for, or nil.
	above, below *relationUse
	base         []*catalog.Column
	// security is set if row-level security applies.
	security *rowSecurity
	// behindBarrier is set if a view keeps the user's conditions from some of the rows.
	behindBarrier bool
}

// use records a reference to a relation.
func (b *binder) use(r catalog.Relation, need catalog.Privileges) (*relationUse, error) {
	if !b.asWritten && !b.c.DescribeOnly && b.c.LockPrivileges == 0 {
		if err := b.c.RestrictedKinds.Check(r); err != nil {
			return nil, err
		}
		if err := catalog.RequireRows(b.ctx, b.c.Resolver, r); err != nil {
			return nil, err
		}
	}
	u := &relationUse{relation: r, role: cmp.Or(b.role, b.invoker()), need: need}
	if b.history.past != nil {
		u.rights = b.c.Rights
	}
	b.uses = append(b.uses, u)
	return u, b.secure(u)
}

// attach links the columns of r to u, so that each reference to one of them is recorded as a read that needs the SELECT
// privilege. It must be called before column aliases are applied to r, because it finds the table's columns by name.
func (u *relationUse) attach(r *relation) {
	r.use = u
	for i := range r.columns {
		c := &r.columns[i]
		c.use, c.id = u, catalog.ColumnID(i+1)
		if t, ok := u.relation.(*catalog.Table); ok {
			c.id = c.columnOf(t)
			if c.id == 0 || c.id == catalog.TableOIDColumn {
				c.use = nil
			}
		}
	}
}

// read records that the statement reads the column, and returns its value. In a rule or an updatable view that is an
// expression.
func (c *relationColumn) read(b *binder) plan.Scalar {
	if _, plain := c.value.(*plan.Variable); !plain {
		b.chargeCopy(c.value)
	}
	if c.use != nil {
		c.use.read(c.id)
	}
	return c.value
}

func (u *relationUse) read(column catalog.ColumnID) {
	u.need |= catalog.MaySelect
	if !slices.Contains(u.selected, column) {
		u.selected = append(u.selected, column)
	}
}

// add records that the statement reads or writes a column of the modified table. If u is the use of an updatable view,
// it records the corresponding column in each view down to the table. kind is MaySelect, MayInsert or MayUpdate.
func (u *relationUse) add(kind catalog.Privileges, column catalog.ColumnID) {
	for ; u != nil; u = u.below {
		list := &u.selected
		if kind == catalog.MayInsert {
			list = &u.inserted
		} else if kind == catalog.MayUpdate {
			list = &u.updated
		}
		if u.below == nil {
			*list = append(*list, column)
		}
		for i, c := range u.base {
			if c != nil && c.ID == column {
				*list = append(*list, catalog.ColumnID(i+1))
			}
		}
	}
}

func (u *relationUse) assign(set []plan.ColumnValue) {
	for _, v := range set {
		u.add(catalog.MayUpdate, v.Column)
	}
}

// needs returns the privileges that this reference requires. When a statement writes through an updatable view, the
// underlying relation requires the same privileges as the view. For example, DELETE FROM v does not require SELECT on
// the table merely because the view's query reads it.
func (u *relationUse) needs() catalog.Privileges {
	for u.above != nil {
		u = u.above
	}
	return u.need
}

// baseTableUse follows u through any updatable views and returns the use of the underlying table.
func (u *relationUse) baseTableUse() *relationUse {
	for u.below != nil {
		u = u.below
	}
	return u
}

// checkPrivileges returns error 42501 for the first reference whose role lacks a required privilege.
func (b *binder) checkPrivileges() error {
	if b.c.Rights == nil {
		return nil
	}
	for _, u := range b.uses {
		if u.relation.Head().ID == b.c.Authorized {
			continue
		}
		rightsOf := b.c.Rights
		if u.rights != nil {
			rightsOf = u.rights
		}
		if u.role != "" {
			user, err := rightsOf(b.ctx, "")
			if err == nil {
				err = user.RequireUnchanged(u.relation)
			}
			if err != nil {
				return err
			}
		}
		rights, err := rightsOf(b.ctx, u.role)
		if err != nil {
			return err
		}
		if anyOf := b.c.LockPrivileges; anyOf != 0 {
			if err := rights.Require(u.relation, anyOf); err != nil {
				return err
			}
			continue
		}
		for _, required := range []struct {
			privilege catalog.Privileges
			columns   []catalog.ColumnID
		}{
			{catalog.MaySelect, u.selected}, {catalog.MayInsert, u.inserted}, {catalog.MayUpdate, u.updated},
			{catalog.MayDelete, nil},
		} {
			if u.needs()&required.privilege == 0 {
				continue
			}
			if err := rights.RequireColumns(u.relation, required.privilege, required.columns); err != nil {
				return err
			}
		}
		if err := b.checkChildKeys(u, rights); err != nil {
			return err
		}
	}
	return nil
}

// checkHistoricalView returns error 42501 if a view in a historical read shows rows that the user could not read
// itself, and also reads a second table. That one may hold permissions that have since been deleted. uses are those of
// the view's query.
func (b *binder) checkHistoricalView(v *catalog.View, uses []*relationUse) error {
	if b.c.Rights == nil || b.c.DescribeOnly {
		return nil
	}
	user, err := b.c.Rights(b.ctx, "")
	if err != nil || !user.IsHistorical() {
		return err
	}
	tables, borrowed := 0, false
	for _, u := range uses {
		if u.relation.Kind() == catalog.ViewKind {
			continue
		}
		tables++
		if borrowed || u.role == "" {
			continue
		}
		t, isTable := u.relation.(*catalog.Table)
		hidesRows := isTable && user.SubjectToRowSecurity(t)
		borrowed = hidesRows || user.RequireColumns(u.relation, catalog.MaySelect, u.selected) != nil
	}
	if borrowed && tables > 1 {
		return catalog.Denied(v).
			WithDetail("A historical read of a view of several tables requires the privilege to read those tables.")
	} else if borrowed {
		b.guardHistory()
	}
	return nil
}

func (b *binder) guardHistory() {
	if b.c.GuardsHistory != nil {
		b.c.GuardsHistory()
	}
}

// checkChildKeys requires SELECT on the primary keys that the ctid of an inheritance parent reveals, if they have
// columns that the parent lacks.
func (b *binder) checkChildKeys(u *relationUse, rights *catalog.Rights) error {
	t, ok := u.relation.(*catalog.Table)
	if !ok || !t.IsParent() || t.IsPartitioned() || !slices.Contains(u.selected, catalog.TIDColumn) {
		return nil
	}
	family, err := catalog.Family(b.ctx, t.MemberResolver(b.c.Resolver), t)
	for i := 1; i < len(family) && err == nil; i++ {
		child := family[i]
		own := slices.DeleteFunc(child.Primary.KeyColumnIDs(), func(id catalog.ColumnID) bool {
			return child.Column(id).Hidden || t.ColumnLike(child, id) != 0
		})
		if len(own) > 0 {
			err = rights.RequireColumns(child, catalog.MaySelect, own)
		}
	}
	return err
}

// require returns error 42501 unless the current user has a privilege on a schema or function.
func (b *binder) require(d catalog.Descriptor, need catalog.Privileges) error {
	if b.c.Rights == nil {
		return nil
	}
	rights, err := b.c.Rights(b.ctx, b.invoker())
	if err != nil {
		return err
	}
	return rights.Require(d, need)
}

// requireSchema checks the USAGE privilege on the named schema, if it exists. The names in stored SQL were checked when
// it was stored.
func (b *binder) requireSchema(name string, at parser.Position) error {
	if b.c.Rights == nil || b.stored != nil || name == "" {
		return nil
	}
	schema, err := b.c.Resolver.SchemaNamed(b.ctx, name)
	if err != nil || schema == nil {
		return err
	}
	return b.positioned(b.require(schema, catalog.MayUse), at)
}

// roleOf returns the role whose privileges apply to the relations in a view's query.
func roleOf(v *catalog.View) string {
	if v.SecurityInvoker() {
		return ""
	}
	return v.Owner
}
