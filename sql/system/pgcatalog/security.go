package pgcatalog

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// securityTables show the defaults of roles, default privileges and row-level security policies.
var securityTables = map[string]systemtable.Definition{
	"pg_db_role_setting": {Columns: "setdatabase setrole setconfig", Rows: roleSettingRows},
	"pg_default_acl":     {Columns: "oid defaclrole defaclnamespace defaclobjtype defaclacl", Rows: defaultACLRows},
	"pg_policy": {
		Columns: "oid polname polrelid polcmd polpermissive polroles polqual polwithcheck", Lookups: "polrelid",
		Rows: policyRows,
	},
	"pg_policies": {
		Columns: "schemaname tablename policyname permissive roles cmd qual with_check", Lookups: "tablename",
		Schema: "schemaname",
		Rows:   policiesRows,
	},
}

func roleSettingRows(s *systemtable.Scan) error {
	databases, err := s.Resolver.Databases(s.Ctx)
	if err != nil {
		return err
	}
	for _, d := range databases {
		if len(d.Settings) > 0 {
			s.Emit(systemtable.ID(d.ID), systemtable.ID(0), textsOrNull(d.Settings))
		}
	}
	roles, err := s.Resolver.Roles(s.Ctx)
	for _, r := range roles {
		if len(r.CommonSettings) > 0 {
			s.Emit(systemtable.ID(0), systemtable.ID(0), textsOrNull(r.CommonSettings))
		}
		for _, database := range slices.Sorted(maps.Keys(r.Settings)) {
			s.Emit(systemtable.ID(database), systemtable.ID(r.ID), textsOrNull(r.Settings[database]))
		}
	}
	return err
}

func defaultACLRows(s *systemtable.Scan) error {
	roles, err := roleIDs(s)
	if err != nil {
		return err
	}
	for _, p := range s.Resolver.CurrentDatabase().DefaultPrivileges {
		s.Emit(systemtable.ID(p.OID), systemtable.ID(roles[p.Role]), systemtable.ID(p.Schema), char(p.Class),
			aclArray(s, p.Grants))
	}
	return nil
}

// aclArray returns an ACL as an aclitem[].
func aclArray(s *systemtable.Scan, acl catalog.ACL) types.Datum {
	var items []types.Datum
	for _, g := range acl {
		if s.Resolver.Version().Major() < 17 {
			g.Privileges &^= catalog.MayMaintain
		}
		if g.Privileges != 0 {
			items = append(items, types.String(g.String()))
		}
	}
	return types.ArrayOf(types.NewArray(types.ACLItem, items))
}

func policyRows(s *systemtable.Scan) error {
	ids, err := roleIDs(s)
	if err != nil {
		return err
	}
	ids[""] = 0
	all, err := s.Tables()
	for _, t := range all {
		for _, p := range t.Policies {
			var roles []catalog.ID
			for _, name := range p.Roles {
				roles = append(roles, ids[name])
			}
			s.Emit(systemtable.ID(p.OID), types.String(p.Name), systemtable.ID(t.ID), char(byte(p.Command)),
				types.Bool(!p.Restrictive), systemtable.Integers(types.ArrayTypeOf(types.OIDType), roles),
				p.Using.NodeTree(), p.Check.NodeTree())
		}
	}
	return err
}

func policiesRows(s *systemtable.Scan) error {
	if s.Session == nil {
		return nil
	}
	all, err := s.Tables()
	for _, t := range all {
		for _, p := range t.Policies {
			var roles []types.Datum
			for _, name := range slices.Compact(slices.Sorted(slices.Values(p.Roles))) {
				roles = append(roles, types.String(cmp.Or(name, "public")))
			}
			conditions := []string{s.Printed(p.Using, t.ID), s.Printed(p.Check, t.ID)}
			kind := "PERMISSIVE"
			if p.Restrictive {
				kind = "RESTRICTIVE"
			}
			s.Emit(s.SchemaName(t.Schema), types.String(t.Name), types.String(p.Name), types.String(kind),
				types.ArrayOf(types.NewArray(types.Name, roles)), types.String(catalog.PolicyCommands[p.Command]),
				systemtable.TextOrNull(conditions[0]), systemtable.TextOrNull(conditions[1]))
		}
	}
	return err
}
