package informationschema

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// The standard's views show only the objects that the current user owns or has a privilege on.

// has reports whether the user owns an object, or has any of the given privileges on it or on one of its columns.
func (r *reader) has(d catalog.Descriptor, anyOf catalog.Privileges) bool {
	may, _ := r.rights.OnAnyColumn(d)
	return may&anyOf != 0 || r.rights.Owns(d)
}

// hasColumn reports whether the user owns a relation or has any privilege on one of its columns.
func (r *reader) hasColumn(d catalog.Descriptor, column catalog.ColumnID) bool {
	may, _ := r.rights.OnColumn(d, column)
	return may != 0 || r.rights.Owns(d)
}

// forOwner returns a part of an object's definition, or NULL if it is empty or the user does not own the object.
func (r *reader) forOwner(d catalog.Descriptor, text string) types.Datum {
	if !r.rights.Owns(d) {
		return types.DNull
	}
	return systemtable.TextOrNull(text)
}

// anyPrivilege omits MAINTAIN, which the standard does not have.
const anyPrivilege = ^catalog.MayMaintain

func enabledRolesRows(s *systemtable.Scan) error {
	r, err := newReader(s)
	if err != nil {
		return err
	}
	roles, err := s.Resolver.Roles(s.Ctx)
	for _, role := range roles {
		if r.rights.Has(role.Name) {
			s.Emit(types.String(role.Name))
		}
	}
	return err
}

func applicableRolesRows(s *systemtable.Scan) error {
	r, err := newReader(s)
	if err != nil {
		return err
	}
	roles, err := s.Resolver.Roles(s.Ctx)
	for _, member := range roles {
		groups := member.MemberOf
		if member.Name == s.Resolver.CurrentDatabase().Owner {
			groups = append(slices.Clip(groups), catalog.RoleGrant{Role: catalog.DatabaseOwnerRoleName})
		}
		for _, group := range groups {
			if r.rights.Has(member.Name) {
				s.Emit(types.String(member.Name), types.String(group.Role), yesOrNo(group.Admin))
			}
		}
	}
	return err
}

const (
	tableGrantColumns = `grantor grantee table_catalog table_schema table_name privilege_type is_grantable
		with_hierarchy`
	columnGrantColumns = "grantor grantee table_catalog table_schema table_name column_name privilege_type is_grantable"
)

// grantRow is a single privilege from an ACL entry.
type grantRow struct {
	grantor, grantee, privilege string
	grantable                   bool
}

// grantRows appends to rows one row for each privilege in acl that the current user has granted or received. Only the
// privileges in the mask among are considered. Grants to PUBLIC are included if the user made them, or if the public
// parameter is true.
func (r *reader) grantRows(
	rows []grantRow, acl catalog.ACL, owner string, among catalog.Privileges, public bool,
) []grantRow {
	for _, g := range acl {
		countsGrantee := g.Grantee != "" || public
		isVisible := r.rights.Has(g.Grantor) || (countsGrantee && r.rights.Has(g.Grantee))
		if !isVisible {
			continue
		}
		for _, name := range (g.Privileges & among).Names() {
			row := grantRow{
				g.Grantor, g.Grantee, name, g.Grantable&catalog.PrivilegeNamed(name) != 0 || g.Grantee == owner,
			}
			if row.grantee == "" {
				row.grantee = "PUBLIC"
			}
			if !slices.Contains(rows, row) {
				rows = append(rows, row)
			}
		}
	}
	return rows
}

// grantedRelations returns the tables and views, without the materialized views.
func (r *reader) grantedRelations() []catalog.Relation {
	return slices.DeleteFunc(slices.Clone(r.all), func(d catalog.Relation) bool {
		t, isTable := d.(*catalog.Table)
		return (isTable && t.Query != "") || d.Kind() == catalog.SequenceKind
	})
}

// tableGrants returns the definition of the view table_privileges if the public parameter is true, and otherwise that
// of role_table_grants, which omits the privileges that the user has only through PUBLIC.
func tableGrants(public bool) systemtable.Definition {
	rows := func(s *systemtable.Scan) error {
		r, err := read(s)
		if err != nil {
			return err
		}
		for _, d := range r.grantedRelations() {
			for _, g := range r.grantRows(nil, catalog.GrantsOf(d), d.Head().Owner, anyPrivilege, public) {
				s.Emit(types.String(g.grantor), types.String(g.grantee), r.database, r.SchemaName(d.SchemaOf()),
					types.String(d.Head().Name), types.String(g.privilege), yesOrNo(g.grantable),
					yesOrNo(g.privilege == "SELECT"))
			}
		}
		return nil
	}
	return systemtable.Definition{Columns: tableGrantColumns, Lookups: "table_name", Schema: "table_schema", Rows: rows}
}

// columnGrants returns the definition of the view column_privileges if the public parameter is true, and otherwise that
// of role_column_grants, which omits the privileges that the user has only through PUBLIC.
func columnGrants(public bool) systemtable.Definition {
	rows := func(s *systemtable.Scan) error {
		r, err := read(s)
		if err != nil {
			return err
		}
		for _, d := range r.grantedRelations() {
			owner := d.Head().Owner
			whole := slices.Clip(r.grantRows(nil, catalog.GrantsOf(d), owner, catalog.ColumnPrivileges, public))
			for _, c := range catalog.RelationColumns(d) {
				if c.Dropped || c.Hidden || c.State != catalog.Public {
					continue
				}
				for _, g := range r.grantRows(whole, c.Grants, owner, catalog.ColumnPrivileges, public) {
					s.Emit(types.String(g.grantor), types.String(g.grantee), r.database, r.SchemaName(d.SchemaOf()),
						types.String(d.Head().Name), types.String(c.Name), types.String(g.privilege),
						yesOrNo(g.grantable))
				}
			}
		}
		return nil
	}
	return systemtable.Definition{
		Columns: columnGrantColumns, Lookups: "table_name", Schema: "table_schema", Rows: rows,
	}
}
