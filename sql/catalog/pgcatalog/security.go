package pgcatalog

import (
	"maps"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// securityTables show the defaults of roles and the privileges that are not those of a single object.
var securityTables = map[string]systemtable.Definition{
	"pg_db_role_setting": {Columns: "setdatabase setrole setconfig", Rows: roleSettingRows},
	"pg_default_acl":     {Columns: "oid defaclrole defaclnamespace defaclobjtype defaclacl", Rows: defaultACLRows},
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
			aclArray(p.Grants))
	}
	return nil
}

// aclArray returns an ACL as an aclitem[].
func aclArray(acl catalog.ACL) types.Datum {
	items := make([]types.Datum, len(acl))
	for i, g := range acl {
		items[i] = types.String(g.String())
	}
	return types.ArrayOf(types.NewArray(types.ACLItem, items))
}
