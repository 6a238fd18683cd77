package catalog

import (
	"context"
	"math/bits"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Rights holds the effective privileges of one role. Every privilege check in Cairn goes through it. It is immutable
// and valid until the schema changes, so callers obtain it again for each statement.
//
// A historical (AS OF SYSTEM TIME) transaction is checked against the current privileges, because REVOKE would
// otherwise not protect existing data. If an object has been dropped, or has changed so much that the current
// privileges no longer fit its old version, only its owner can read that version.
type Rights struct {
	name string
	// roles are the role and those whose privileges it inherits, the nearest first. It is empty for PUBLIC and for a
	// role that does not exist.
	roles []*Role
	// temporary is the name of the session's temporary schema, which it may use under any role.
	temporary string
	// database is the present name of the session's database.
	database string
	// present is the current schema, from which the privileges are taken. past is the older schema that a historical
	// (AS OF SYSTEM TIME) transaction reads, and is nil in other transactions.
	present, past *snapshot
	// changed has, for the rights of a Past, the uncommitted changes that apply on top of present.
	changed descriptorMap
	// disowned is the result of Transaction.disowned, unless the role is a superuser.
	disowned map[ID]bool
}

// Rights returns the rights of a role. The empty name means PUBLIC.
func (x *Transaction) Rights(ctx context.Context, role string) (*Rights, error) {
	now, err := x.PresentSchema(ctx)
	if err != nil {
		return nil, err
	}
	var past *snapshot
	if x.historical {
		past = x.private
	}
	unchanged := now.changes.descriptors.len() == 0
	if last := x.rights; unchanged && last != nil && last.name == role && last.present == now.base() &&
		last.past == past && last.temporary == x.names.Temporary && last.database == now.names.Database {
		return last, nil
	}
	r := &Rights{
		name: role, temporary: x.names.Temporary, database: now.names.Database, present: now.base(), past: past,
	}
	if x.hosted != nil && !unchanged {
		r.changed = now.Savepoint().descriptors
	}
	if role != "" {
		if r.roles, err = memberships(ctx, now, role, isInherited); err != nil {
			return nil, err
		}
	}
	if past != nil && !r.Superuser() {
		if r.disowned, err = x.disowned(ctx, r); err != nil {
			return nil, err
		}
	}
	if unchanged {
		x.rights = r
	}
	return r, nil
}

// Groups returns the names of a role and of all roles that it is a member of, whether it inherits from them or not.
func (x *Transaction) Groups(ctx context.Context, role string) ([]string, error) {
	roles, err := memberships(ctx, x, role, isAny)
	names := make([]string, len(roles))
	for i, r := range roles {
		names[i] = r.Name
	}
	return names, err
}

// SuperuserRights returns the rights with which the system does its own work, such as dropping temporary tables.
func SuperuserRights() *Rights {
	return &Rights{name: DefaultSuperuserName, roles: []*Role{{Superuser: true}}}
}

// PresentSchema returns x itself, or a read-only view of the newest schema if x is a historical transaction.
func (x *Transaction) PresentSchema(ctx context.Context) (*Transaction, error) {
	if !x.historical {
		return x, nil
	}
	if x.hosted != nil {
		return x.hosted.host.PresentSchema(ctx)
	}
	if _, err := x.manager.ensure(ctx); err != nil {
		return nil, err
	}
	return &Transaction{manager: x.manager, names: x.names, private: x.manager.current.Load()}, nil
}

// IsHistorical reports whether the rights belong to a historical (AS OF SYSTEM TIME) transaction.
func (r *Rights) IsHistorical() bool { return r.past != nil }

// Name returns the name of the role.
func (r *Rights) Name() string { return r.name }

// attributes returns the role's own attributes, which are never inherited.
func (r *Rights) attributes() *Role {
	if len(r.roles) == 0 {
		return &Role{}
	}
	return r.roles[0]
}

// Superuser reports whether the role is a superuser.
func (r *Rights) Superuser() bool { return r.attributes().Superuser }

// MayCreateRoles reports whether the role is a superuser or has the attribute CREATEROLE.
func (r *Rights) MayCreateRoles() bool { return r.Superuser() || r.attributes().CreateRole }

// MayCreateDatabases reports whether the role is a superuser or has the attribute CREATEDB.
func (r *Rights) MayCreateDatabases() bool { return r.Superuser() || r.attributes().CreateDB }

// HasAttribute reports whether the role is a superuser or has the attribute that a function reads.
func (r *Rights) HasAttribute(of func(*Role) bool) bool { return r.Superuser() || of(r.attributes()) }

// Has reports whether the role has the privileges of another role. A superuser has those of every role.
func (r *Rights) Has(role string) bool { return r.Superuser() || r.inherits(role) }

// inherits reports whether the role is the given one or inherits from it. Every role inherits from PUBLIC ("").
func (r *Rights) inherits(role string) bool {
	return role == "" || slices.ContainsFunc(r.roles, func(own *Role) bool { return own.Name == role })
}

// current returns the version of a descriptor whose privileges must be checked. That is d itself, except in a
// historical (AS OF SYSTEM TIME) transaction, where it is the object's present version. The result is nil if the object
// has since been dropped or changed too much (see privilegesStillApply). Only its owner may then use it.
func (r *Rights) current(d Descriptor) Descriptor {
	if r.past != nil && d.Kind() == LargeObjectKind {
		return nil // Its present privileges are not in the schema.
	}
	if _, ok := d.(*SystemObject); ok || r.past == nil || virtualByID[d.Head().ID] != nil {
		return d
	}
	now, own := r.changed.lookUp(d.Head().ID)
	if !own {
		now = r.present.byID.get(d.Head().ID)
	}
	if now == nil || !privilegesStillApply(d, now) {
		return nil
	}
	return now
}

// privilegesStillApply reports whether the privileges and policies of an object's present version, now, can safely be
// applied to its older version, old. They cannot if, for example, a view has since been redefined, because a role that
// may read the new view could then read what the old one exposed.
func privilegesStillApply(old, now Descriptor) bool {
	switch now := now.(type) {
	case *View:
		old := old.(*View)
		return now.Schema == old.Schema && now.Query == old.Query && now.Owner == old.Owner &&
			now.SecurityInvoker() == old.SecurityInvoker() && now.SecurityBarrier() == old.SecurityBarrier()
	case *Table:
		old := old.(*Table)
		return now.Schema == old.Schema && (!now.RowSecurity || now == old || policiesFit(now, old))
	}
	return true
}

// policiesFit reports whether the policies of a table mean the same for the rows of an older version.
func policiesFit(now, old *Table) bool {
	for _, c := range now.VisibleColumns() {
		was, namesake := old.Column(c.ID), old.ColumnNamed(c.Name)
		reads := func(r Reference) bool {
			return r.Address == ColumnAddress(now.ID, c.ID) || r.Form == RowReference || r.Form == StarReference
		}
		uses := func(p Policy) bool { return slices.ContainsFunc(p.Using.References(), reads) }
		nameHasMoved := namesake != nil && namesake != was
		isNewOrRetyped := was == nil || was.StoredType != c.StoredType
		if nameHasMoved || (isNewOrRetyped && slices.ContainsFunc(now.Policies, uses)) {
			return false
		}
	}
	return true
}

// RequireUnchanged is a check for historical (AS OF SYSTEM TIME) reads. It returns error 42501 if the object d has
// since been dropped or changed so much that its present privileges do not apply, unless the role owns d. The current
// user must pass this check even for a relation that it reads through a view, with the rights of the view's owner.
func (r *Rights) RequireUnchanged(d Descriptor) error {
	if r.current(d) == nil && !r.Owns(d) {
		return Denied(d)
	}
	return nil
}

// Owns reports whether the role has the privileges of an object's owner.
func (r *Rights) Owns(d Descriptor) bool {
	if r.Superuser() {
		return true
	}
	if now := r.current(d); now != nil {
		return now.Head().Owner != "" && r.inherits(now.Head().Owner)
	}
	for _, now := range []Descriptor{r.present.byID.get(d.Head().ID), r.changed.get(d.Head().ID)} {
		if now != nil && now.Kind() == d.Kind() && !r.inherits(now.Head().Owner) {
			return false // A change of the object must not give it back to a former owner.
		}
	}
	if r.disowned[d.Head().ID] {
		return false
	}
	// The owner's name may have been given to another role since.
	owner := r.past.names.get(nameKey{0, roleNames, d.Head().Owner})
	return slices.ContainsFunc(r.roles, func(own *Role) bool { return own.ID == owner })
}

// On returns the role's privileges on an object, and those of them that it may grant.
func (r *Rights) On(d Descriptor) (may, mayGrant Privileges) {
	all, now := AllPrivileges(d), r.current(d)
	if r.Superuser() || (now == nil && r.Owns(d)) {
		return all, all
	}
	if now == nil {
		return 0, 0
	}
	may, mayGrant = r.granted(GrantsOf(now))
	if r.Owns(d) {
		mayGrant = all
	}
	switch d := d.(type) {
	case *Schema:
		if d.Name == r.temporary {
			may = all
		} else if r.inherits(ReadAllData) || r.inherits(WriteAllData) {
			may |= MayUse
		}
	case *Table, *View, *Sequence:
		if r.inherits(ReadAllData) {
			may |= MaySelect
		}
		if r.inherits(Maintain) {
			may |= all & MayMaintain
		}
		if r.inherits(WriteAllData) && d.Head().ID >= FirstUserID {
			may |= all & (MayInsert | MayUpdate | MayDelete)
		}
	}
	return may, mayGrant
}

// OnColumn is On for a column of a table or view. It includes the privileges on the whole relation.
func (r *Rights) OnColumn(d Descriptor, column ColumnID) (may, mayGrant Privileges) {
	may, mayGrant = r.On(d)
	if columns := RelationColumns(r.current(d)); column > 0 && int(column) <= len(columns) &&
		!columns[column-1].Dropped {
		own, ownGrantable := r.granted(columns[column-1].Grants)
		may, mayGrant = may|own, mayGrant|ownGrantable
	}
	return may & ColumnPrivileges, mayGrant & ColumnPrivileges
}

// OnAnyColumn returns the union of the role's privileges on a relation and on each of its columns.
func (r *Rights) OnAnyColumn(d Descriptor) (may, mayGrant Privileges) {
	may, mayGrant = r.On(d)
	for _, c := range RelationColumns(r.current(d)) {
		if !c.Dropped {
			own, ownGrantable := r.granted(c.Grants)
			may, mayGrant = may|own, mayGrant|ownGrantable
		}
	}
	return may, mayGrant
}

func (r *Rights) granted(acl ACL) (may, mayGrant Privileges) {
	for _, g := range acl {
		if r.inherits(g.Grantee) {
			may, mayGrant = may|g.Privileges, mayGrant|g.Grantable
		}
	}
	return may, mayGrant
}

// May reports whether the role has at least one of some privileges on an object.
func (r *Rights) May(d Descriptor, anyOf Privileges) bool {
	may, _ := r.On(d)
	return may&anyOf != 0
}

// Require returns error 42501 unless the role has at least one of some privileges on an object.
func (r *Rights) Require(d Descriptor, anyOf Privileges) error {
	if r.May(d, anyOf) {
		return nil
	}
	return Denied(d)
}

// RequireColumns returns error 42501 unless the role has a privilege on a relation or on each of the given columns.
// If there are none, as in SELECT count(*), the privilege on any column is enough.
func (r *Rights) RequireColumns(d Descriptor, need Privileges, columns []ColumnID) error {
	if r.May(d, need) {
		return nil
	}
	if may, _ := r.OnAnyColumn(d); may&need == 0 {
		return Denied(d)
	}
	for _, id := range columns {
		if may, _ := r.OnColumn(d, id); may&need == 0 {
			return Denied(d)
		}
	}
	return nil
}

// MaySee reports whether error messages and statistics may show the role the values of some columns of a table.
// An incremental view stores more than its query returns: the keys of base rows, and the groups that HAVING rejects.
// The privileges on a table of another database do not count, because the role may be unable to connect to it.
func (r *Rights) MaySee(t *Table, columns ...ColumnID) bool {
	if r.Superuser() {
		return true
	}
	if t.Database != 0 && t.Database != r.present.names.get(nameKey{0, databaseNames, r.database}) {
		return false
	}
	hidden := func(id ColumnID) bool { return t.Column(id).Hidden }
	if t.Incremental != nil {
		revealsStates := t.StoresAggregateStates() && !r.Owns(t)
		if revealsStates || slices.ContainsFunc(columns, hidden) {
			return false
		}
	}
	return !r.SubjectToRowSecurity(t) && r.RequireColumns(t, MaySelect, columns) == nil
}

// Grantor chooses the role that is recorded as the grantor when this role runs GRANT or REVOKE on the object d, whose
// ACL is acl. It also returns the subset of the wanted privileges that this grantor may grant. As in PostgreSQL's
// select_best_grantor, the grantor is the object's owner if this role has the owner's privileges. Otherwise it is the
// role, among this one and those that it inherits from, that holds the most of the wanted grant options. Ties go to the
// nearest.
func (r *Rights) Grantor(d Descriptor, acl ACL, wanted Privileges) (grantor string, grantable Privileges) {
	if r.Owns(d) {
		return d.Head().Owner, wanted
	}
	grantor = r.name
	for _, role := range r.roles {
		var own Privileges
		for _, g := range acl {
			if g.Grantee == role.Name {
				own |= g.Grantable & wanted
			}
		}
		if bits.OnesCount32(uint32(own)) > bits.OnesCount32(uint32(grantable)) {
			grantor, grantable = role.Name, own
		}
	}
	return grantor, grantable
}

// Denied returns error 42501 for an object on which a role lacks a privilege.
func Denied(d Descriptor) *pgerror.Error {
	return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied for %s", Describe(d))
}

// Describe names an object as errors about privileges do, for example "table accounts".
func Describe(d Descriptor) string {
	if t, ok := d.(*Type); ok {
		return "type " + t.SQLName()
	}
	if d.Kind() == ServerKind {
		return "foreign server " + d.Head().Name
	}
	return KindName(d) + " " + d.Head().Name
}
