package catalog

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Privileges is a set of privileges on an object. The bits are stored and must not be renumbered.
type Privileges uint32

// The privileges of PostgreSQL's GRANT.
const (
	MayInsert Privileges = 1 << iota
	MaySelect
	MayUpdate
	MayDelete
	MayTruncate
	MayReference
	MayTrigger
	MayExecute
	MayUse
	MayCreate
	MayCreateTemporary
	MayConnect
	MayMaintain
)

// privilegeNames are the privileges in the order in which ACLs print them.
var privilegeNames = []struct {
	is     Privileges
	letter byte
	name   string
}{
	{MayInsert, 'a', "INSERT"}, {MaySelect, 'r', "SELECT"}, {MayUpdate, 'w', "UPDATE"}, {MayDelete, 'd', "DELETE"},
	{MayTruncate, 'D', "TRUNCATE"}, {MayReference, 'x', "REFERENCES"}, {MayTrigger, 't', "TRIGGER"},
	{MayExecute, 'X', "EXECUTE"}, {MayUse, 'U', "USAGE"}, {MayCreate, 'C', "CREATE"},
	{MayCreateTemporary, 'T', "TEMPORARY"}, {MayConnect, 'c', "CONNECT"}, {MayMaintain, 'm', "MAINTAIN"},
}

// PrivilegeNamed returns the privilege with the given upper-case name, or 0.
func PrivilegeNamed(name string) Privileges {
	if name == "TEMP" {
		return MayCreateTemporary
	}
	for _, p := range privilegeNames {
		if p.name == name {
			return p.is
		}
	}
	return 0
}

// Grant is an entry of an ACL: the privileges that one role has granted to another.
type Grant struct {
	Grantee string `json:"grantee,omitempty"` // "" means PUBLIC
	Grantor string `json:"grantor"`
	// Grantable is the subset of Privileges that was granted WITH GRANT OPTION.
	Privileges Privileges `json:"privileges"`
	Grantable  Privileges `json:"grantable,omitempty"`
}

// String prints a grant as PostgreSQL's aclitem does: "ada=r*w/postgres".
func (g Grant) String() string {
	var b strings.Builder
	b.WriteString(types.QuoteACLRole(g.Grantee) + "=")
	for _, p := range privilegeNames {
		if g.Privileges&p.is != 0 {
			b.WriteByte(p.letter)
			if g.Grantable&p.is != 0 {
				b.WriteByte('*')
			}
		}
	}
	return b.String() + "/" + types.QuoteACLRole(g.Grantor)
}

// AllPrivileges returns the privileges that apply to an object of d's kind.
func AllPrivileges(d Descriptor) Privileges {
	switch d.(type) {
	case *Table, *View:
		return MayInsert | MaySelect | MayUpdate | MayDelete | MayTruncate | MayReference | MayTrigger | MayMaintain
	case *Sequence:
		return MaySelect | MayUpdate | MayUse
	case *Schema:
		return MayUse | MayCreate
	case *Database:
		return MayCreate | MayCreateTemporary | MayConnect
	case *Type, *Wrapper, *Server:
		return MayUse
	case *Function:
		return MayExecute
	case *SystemObject:
		if d.Kind() == LanguageKind {
			return MayUse
		}
		return MayCreate
	case *LargeObject:
		return MaySelect | MayUpdate
	}
	return 0
}

// ColumnPrivileges are the privileges that can be granted on a column.
const ColumnPrivileges = MayInsert | MaySelect | MayUpdate | MayReference

// restrictedCatalogs are the system catalogs that PUBLIC may not read.
var restrictedCatalogs = []string{
	"pg_authid", "pg_backend_memory_contexts", "pg_config", "pg_file_settings", "pg_hba_file_rules",
	"pg_ident_file_mappings", "pg_largeobject", "pg_replication_origin_status", "pg_shadow", "pg_shmem_allocations",
	"pg_statistic", "pg_statistic_ext_data", "pg_user_mapping",
}

// GrantsOf returns the ACL of an object, which is the built-in default until something is granted or revoked.
func GrantsOf(d Descriptor) ACL {
	h := d.Head()
	if h.Granted {
		return h.Grants
	}
	grants := ACL{{Grantee: h.Owner, Grantor: h.Owner, Privileges: AllPrivileges(d)}}
	public := Privileges(0)
	switch d := d.(type) {
	case *Schema:
		if d.Virtual || d.Name == PublicSchemaName {
			public = MayUse
		}
	case *Database:
		public = MayCreateTemporary | MayConnect
	case *Type, *Function:
		public = AllPrivileges(d)
	case *SystemObject:
		public = AllPrivileges(d) & MayUse
	case *Table:
		if d.IsVirtual() && !slices.Contains(restrictedCatalogs, d.Name) {
			public = MaySelect
		}
		if d.IsVirtual() && d.Name == "pg_settings" {
			public |= MayUpdate
		}
	case *View:
		if isVirtualSchema(d.Schema) {
			public = MaySelect
		}
	}
	if public == 0 {
		return grants
	}
	all := Grant{Grantor: h.Owner, Privileges: public}
	switch d.(type) {
	case *Database, *Type, *Function, *SystemObject: // in PostgreSQL's order
		return ACL{all, grants[0]}
	}
	return append(grants, all)
}

// ACL is an access control list. It has at most one entry for each pair of grantee and grantor.
type ACL []Grant

// Add returns a new list that also has the privileges of g.
func (a ACL) Add(g Grant) ACL {
	a = slices.Clone(a)
	if i := a.find(g.Grantee, g.Grantor); i >= 0 {
		a[i].Privileges, a[i].Grantable = a[i].Privileges|g.Privileges, a[i].Grantable|g.Grantable
		return a
	}
	return append(a, g)
}

func (a ACL) find(grantee, grantor string) int {
	return slices.IndexFunc(a, func(g Grant) bool { return g.Grantee == grantee && g.Grantor == grantor })
}

// Revoke returns a new list without the privileges and the grant options of g. The grantee may have used a grant option
// that it now loses to pass the privilege on to other roles. If cascade is set, those dependent grants are revoked as
// well. Otherwise Revoke fails with 2BP01. The owner of the object never loses its grant options.
func (a ACL) Revoke(g Grant, owner string, cascade bool) (ACL, error) {
	i := a.find(g.Grantee, g.Grantor)
	if i < 0 {
		return a, nil
	}
	a = slices.Clone(a)
	lost := a[i].Grantable & (g.Privileges | g.Grantable)
	a[i].Privileges, a[i].Grantable = a[i].Privileges&^g.Privileges, a[i].Grantable&^lost
	if a[i].Privileges == 0 {
		a = slices.Delete(a, i, i+1)
	}
	for _, other := range a {
		if other.Grantee == g.Grantee {
			lost &^= other.Grantable
		}
	}
	if lost == 0 || g.Grantee == owner {
		return a, nil
	}
	for _, dependent := range a {
		if dependent.Grantor != g.Grantee || dependent.Privileges&lost == 0 {
			continue
		}
		if !cascade {
			return nil, pgerror.New(pgerror.DependentObjectsStillExist, "dependent privileges exist").
				WithHint("Use CASCADE to revoke them too.")
		}
		var err error
		if a, err = a.Revoke(
			Grant{Grantee: dependent.Grantee, Grantor: g.Grantee, Privileges: lost}, owner, true,
		); err != nil {
			return nil, err
		}
	}
	return a, nil
}

// Mentions reports whether a role is a grantee or a grantor in the list.
func (a ACL) Mentions(role string) bool {
	return slices.ContainsFunc(a, func(g Grant) bool { return g.Grantee == role || g.Grantor == role })
}

// Names returns the names of the privileges in upper case.
func (p Privileges) Names() (names []string) {
	for _, n := range privilegeNames {
		if p&n.is != 0 {
			names = append(names, n.name)
		}
	}
	return names
}

// RelationColumns returns the columns of a table or view, including the dropped and hidden ones, so that the column
// with ID n is at index n-1. It returns nil for other descriptors.
func RelationColumns(d Descriptor) []Column {
	switch d := d.(type) {
	case *Table:
		return d.Columns
	case *View:
		return d.Columns
	}
	return nil
}

// ACLsOf returns the ACLs that a descriptor stores: its own, the initial ones, those of its columns, those of system
// objects, and a database's default privileges. They may be changed if the descriptor is a clone.
func ACLsOf(d Descriptor) []*ACL {
	all := []*ACL{&d.Head().Grants}
	for i := range d.Head().Initial {
		all = append(all, &d.Head().Initial[i].Grants)
	}
	columns := RelationColumns(d)
	for i := range columns {
		if !columns[i].Dropped && columns[i].Grants != nil {
			all = append(all, &columns[i].Grants)
		}
	}
	system := *SystemGrantsOf(d)
	for i := range system {
		all = append(all, &system[i].Grants)
	}
	if database, ok := d.(*Database); ok {
		for i := range database.DefaultPrivileges {
			all = append(all, &database.DefaultPrivileges[i].Grants)
		}
	}
	return all
}

// ChangeOwner gives a descriptor, which must be a clone, a new owner, which replaces the old one in its ACLs.
func ChangeOwner(d Descriptor, owner string) {
	h := d.Head()
	acls := ACLsOf(d)
	if d.Kind() == DatabaseKind {
		acls = acls[:1] // The others are not about the database itself.
	}
	for _, acl := range acls {
		var merged ACL
		for _, g := range *acl {
			if g.Grantee == h.Owner {
				g.Grantee = owner
			}
			if g.Grantor == h.Owner {
				g.Grantor = owner
			}
			merged = merged.Add(g)
		}
		*acl = merged
	}
	if t, ok := d.(*Table); ok && owner != h.Owner {
		t.Authors = nil
	}
	h.Owner = owner
}

// DefaultPrivileges is the ACL that new objects of one role and class get (ALTER DEFAULT PRIVILEGES).
type DefaultPrivileges struct {
	OID  ID     `json:"oid"`
	Role string `json:"role"`
	// Schema is 0 for an entry that applies in the whole database and replaces the built-in default. An entry for one
	// schema adds to that.
	Schema ID `json:"schema,omitempty"`
	// Class is the kind of object that the entry applies to, as ClassOf returns it, for example 'r' for relations.
	Class  byte `json:"class"`
	Grants ACL  `json:"grants"`
}

// ClassOf returns the class of an object as pg_default_acl.defaclobjtype has it, or 0 if it has no default privileges.
func ClassOf(d Descriptor) byte {
	return map[Kind]byte{
		TableKind: 'r', ViewKind: 'r', SequenceKind: 'S', FunctionKind: 'f', TypeKind: 'T', SchemaKind: 'n',
	}[d.Kind()]
}

// PinDefaultGrants must be called before a schema is renamed to newName. A schema without an explicit ACL gets its
// default privileges by name: PUBLIC has USAGE only on the schema named public. If the rename is to or from that name,
// PinDefaultGrants therefore stores the current privileges explicitly, so that the rename does not change them.
func (s *Schema) PinDefaultGrants(newName string) {
	if s.Name == PublicSchemaName || newName == PublicSchemaName {
		s.Grants, s.Granted = GrantsOf(s), true
	}
}
