package catalog

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
)

// SystemObject is a language or a tablespace. Users cannot create these, so only their privileges are stored: those of
// a language in its database, and those of a tablespace in the bootstrap superuser, who owns both kinds.
type SystemObject struct {
	Header
	// Trusted is set for a language that roles other than superusers can be allowed to use.
	Trusted bool
	kind    Kind
	holder  Descriptor
}

// SystemGrants is the stored ACL of a SystemObject.
type SystemGrants struct {
	Kind   Kind   `json:"kind"`
	Name   string `json:"name"`
	Grants ACL    `json:"grants"`
}

// The OIDs of the system objects, apart from PLpgSQLLanguageID.
const (
	InternalLanguageID  ID = 12
	CLanguageID         ID = 13
	SQLLanguageID       ID = 14
	DefaultTablespaceID ID = 1663
	globalTablespaceID  ID = 1664
)

var systemObjects = []SystemObject{
	{kind: LanguageKind, Header: Header{ID: InternalLanguageID, Name: "internal"}},
	{kind: LanguageKind, Header: Header{ID: CLanguageID, Name: "c"}},
	{kind: LanguageKind, Header: Header{ID: SQLLanguageID, Name: "sql"}, Trusted: true},
	{kind: LanguageKind, Header: Header{ID: PLpgSQLLanguageID, Name: "plpgsql"}, Trusted: true},
	{kind: TablespaceKind, Header: Header{ID: DefaultTablespaceID, Name: "pg_default"}},
	{kind: TablespaceKind, Header: Header{ID: globalTablespaceID, Name: "pg_global"}},
}

// Kind returns LanguageKind or TablespaceKind.
func (o *SystemObject) Kind() Kind { return o.kind }

// SystemGrantsOf returns the field in which a descriptor stores the ACLs of system objects. It is never nil.
func SystemGrantsOf(d Descriptor) *[]SystemGrants {
	switch d := d.(type) {
	case *Database:
		return &d.Languages
	case *Role:
		return &d.Tablespaces
	}
	return new([]SystemGrants)
}

// SystemObjects returns the languages of the current database, or the tablespaces. The caller may change them.
func SystemObjects(ctx context.Context, r Resolver, kind Kind) ([]*SystemObject, error) {
	roles, err := r.Roles(ctx)
	i := slices.IndexFunc(roles, func(role *Role) bool { return role.ID == BootstrapSuperuserID })
	if i < 0 {
		return nil, err
	}
	return systemObjectsIn(r.CurrentDatabase(), roles[i], kind), err
}

func systemObjectsIn(database *Database, superuser Descriptor, kind Kind) (all []*SystemObject) {
	if database == nil { // It has been dropped.
		return nil
	}
	for _, o := range systemObjects {
		if o.kind != kind {
			continue
		}
		o.Owner, o.holder = superuser.Head().Name, superuser
		if kind == LanguageKind {
			o.holder = database
		}
		for _, stored := range *SystemGrantsOf(o.holder) {
			if stored.Name == o.Name {
				o.Grants, o.Granted = stored.Grants, true
			}
		}
		all = append(all, &o)
	}
	return all
}

// UnqualifiedObject returns the present version of a language, a tablespace, a wrapper or a server. The error is 42704
// if there is none.
func (x *Transaction) UnqualifiedObject(ctx context.Context, kind Kind, name string) (Descriptor, error) {
	now, err := x.PresentSchema(ctx)
	if err != nil {
		return nil, err
	}
	if kind.IsSchemaless() {
		d, err := DefinitionTaking(ctx, now, kind, Name{Object: name})
		if d != nil || err != nil {
			return d, err
		}
	}
	for _, o := range systemObjectsIn(now.CurrentDatabase(), now.peek(BootstrapSuperuserID), kind) {
		if o.Name == name {
			return o, nil
		}
	}
	return nil, pgerror.Newf(pgerror.UndefinedObject, "%s %q does not exist", kind, name)
}

// RequireSystemObject returns error 42501 unless a role has USAGE on a language or CREATE on a tablespace, and 42704
// if there is no such object.
func (x *Transaction) RequireSystemObject(ctx context.Context, r *Rights, kind Kind, name string) error {
	o, err := x.UnqualifiedObject(ctx, kind, name)
	if err != nil {
		return err
	}
	if kind == LanguageKind && !o.(*SystemObject).Trusted && !r.Superuser() {
		return Denied(o)
	}
	return r.Require(o, AllPrivileges(o))
}

// WriteSystemGrants stores the ACL of a system object.
func (x *Transaction) WriteSystemGrants(ctx context.Context, o *SystemObject) error {
	holder := o.holder
	if x.changes.descriptors.has(holder.Head().ID) { // A statement can name several objects.
		holder = x.peek(holder.Head().ID)
	}
	holder = Clone(holder)
	list := SystemGrantsOf(holder)
	*list = slices.DeleteFunc(*list, func(g SystemGrants) bool { return g.Name == o.Name })
	*list = append(*list, SystemGrants{o.kind, o.Name, o.Grants})
	return x.Write(ctx, holder)
}
