package functions

import (
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// privilegeFamily is a group of has_*_privilege functions.
type privilegeFamily struct {
	function string
	catalog  string
	// reg is the reg* type that resolves the object's name, or nil if there is none.
	reg        *types.T
	privileges string
}

var privilegeFamilies = []privilegeFamily{
	{"has_table_privilege", "pg_class", types.Regclass,
		"SELECT INSERT UPDATE DELETE TRUNCATE REFERENCES TRIGGER MAINTAIN RULE"},
	{"has_any_column_privilege", "pg_class", types.Regclass, "SELECT INSERT UPDATE REFERENCES"},
	{"has_sequence_privilege", "pg_class", types.Regclass, "USAGE SELECT UPDATE"},
	{"has_schema_privilege", "pg_namespace", types.Regnamespace, "CREATE USAGE"},
	{"has_function_privilege", "pg_proc", types.Regprocedure, "EXECUTE"},
	{"has_type_privilege", "pg_type", types.Regtype, "USAGE"},
	{"has_database_privilege", "pg_database", nil, "CREATE TEMPORARY TEMP CONNECT"},
	{"has_language_privilege", "pg_language", nil, "USAGE"},
	{"has_tablespace_privilege", "pg_tablespace", nil, "CREATE"},
	{"has_foreign_data_wrapper_privilege", "pg_foreign_data_wrapper", nil, "USAGE"},
	{"has_server_privilege", "pg_foreign_server", nil, "USAGE"},
}

func definePrivileges(d Definitions) {
	for _, family := range privilegeFamilies {
		for _, object := range []string{"text", "oid"} {
			for _, role := range []string{"", "name,", "oid,"} {
				d.Session(family.function+"("+role+object+",text)", family.check(role, object))
			}
		}
	}
	for _, object := range []string{"text", "oid"} {
		for _, column := range []string{"text", "int2"} {
			for _, role := range []string{"", "name,", "oid,"} {
				d.Session("has_column_privilege("+role+object+","+column+",text)",
					columnPrivilege(role, object, column))
			}
		}
	}
	for _, member := range []string{"name", "oid"} {
		for _, role := range []string{"", "name,", "oid,"} {
			d.Session("pg_has_role("+role+member+",text)", roleMembership(role, member))
		}
	}
	for _, role := range []string{"", "name,", "oid,"} {
		d.Session("has_parameter_privilege("+role+"text,text)", parameterPrivilege(role))
	}
	for _, kind := range []string{"oid", "text"} {
		active := func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
			table, err := privilegeFamilies[0].object(ctx, s, kind, a[0])
			if err != nil {
				return types.DNull, err
			}
			is, err := s.RowSecurityActive(ctx.Ctx, table)
			return types.Bool(is), err
		}
		d.Session("row_security_active("+kind+")", active)
	}
}

// roleArgument splits off the optional first argument of a has_*_privilege call, which is the role to check, and
// returns that role and the remaining arguments. kind is that argument's part of the signature: "oid,", "name,", or ""
// if it is omitted and the current user is checked.
func roleArgument(
	ctx *types.Context, s types.SessionFunctions, kind string, a []types.Datum,
) (types.OID, []types.Datum, error) {
	if kind == "oid," {
		return types.OID(a[0].I), a[1:], nil
	}
	name, rest := s.CurrentUser(), a
	if kind != "" {
		name, rest = a[0].S, a[1:]
		if name == "public" {
			return 0, rest, nil
		}
	}
	role, err := roleNamed(ctx, s, name)
	return role, rest, err
}

func roleNamed(ctx *types.Context, s types.SessionFunctions, name string) (types.OID, error) {
	oid, found, err := s.RoleByName(ctx.Ctx, name)
	if err == nil && !found {
		err = pgerror.Newf(pgerror.UndefinedObject, "role \"%s\" does not exist", name)
	}
	return oid, err
}

// parsePrivileges reads a list like "SELECT, UPDATE WITH GRANT OPTION".
func parsePrivileges(check *types.PrivilegeCheck, list, allowed string) error {
	for item := range strings.SplitSeq(list, ",") {
		item = strings.TrimSpace(item)
		name := strings.ToUpper(item)
		grant := strings.HasSuffix(name, " WITH GRANT OPTION") || strings.HasSuffix(name, " WITH ADMIN OPTION")
		if grant {
			name = name[:len(name)-len(" WITH GRANT OPTION")]
		}
		found := false
		for p := range strings.FieldsSeq(allowed) {
			found = found || p == name
		}
		if !found {
			return pgerror.Newf(pgerror.InvalidParameterValue, "unrecognized privilege type: \"%s\"", item)
		}
		if name == "TEMP" {
			name = "TEMPORARY"
		}
		if name == "RULE" { // RULE is an obsolete privilege that no role has.
			continue
		}
		check.Privileges, check.WithGrant = append(check.Privileges, name), append(check.WithGrant, grant)
	}
	return nil
}

func (f privilegeFamily) check(role, object string) sessionFunc {
	return func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
		roleOID, rest, err := roleArgument(ctx, s, role, a)
		if err != nil {
			return types.DNull, err
		}
		check := types.PrivilegeCheck{Role: roleOID, Catalog: f.catalog,
			Sequence: f.function == "has_sequence_privilege"}
		if f.function == "has_any_column_privilege" {
			check.Column = types.AnyColumn
		}
		if object == "text" && f.reg == nil && f.catalog != "pg_database" {
			check.Name = &rest[0].S
		} else if check.Object, err = f.object(ctx, s, object, rest[0]); err != nil {
			return types.DNull, err
		}
		if err := parsePrivileges(&check, rest[1].S, f.privileges); err != nil {
			return types.DNull, err
		}
		return privilegeAnswer(ctx, s, check)
	}
}

func privilegeAnswer(ctx *types.Context, s types.SessionFunctions, check types.PrivilegeCheck) (types.Datum, error) {
	has, exists, err := s.HasPrivilege(ctx.Ctx, check)
	if err != nil || !exists {
		return types.DNull, err
	}
	return types.Bool(has), nil
}

func (f privilegeFamily) object(
	ctx *types.Context, s types.SessionFunctions, kind string, v types.Datum,
) (types.OID, error) {
	if kind == "oid" {
		return types.OID(v.I), nil
	}
	if f.reg == nil {
		oid, found, err := s.DatabaseByName(ctx.Ctx, v.S)
		if err == nil && !found {
			err = pgerror.Newf(pgerror.InvalidCatalogName, "database \"%s\" does not exist", v.S)
		}
		return oid, err
	}
	if f.reg == types.Regnamespace { // A schema is given by its plain name, not as an identifier.
		v.S = types.QuoteIdentifier(v.S)
	}
	oid, err := types.Parse(ctx, f.reg, v.S)
	return types.OID(oid.I), err
}

func columnPrivilege(role, object, column string) sessionFunc {
	table := privilegeFamilies[0]
	return func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
		roleOID, rest, err := roleArgument(ctx, s, role, a)
		if err != nil {
			return types.DNull, err
		}
		check := types.PrivilegeCheck{Role: roleOID, Catalog: "pg_class"}
		if check.Object, err = table.object(ctx, s, object, rest[0]); err != nil {
			return types.DNull, err
		}
		if column == "int2" {
			check.Column = int32(rest[1].I)
		} else {
			check.ColumnName = rest[1].S
		}
		if err := parsePrivileges(&check, rest[2].S, "SELECT INSERT UPDATE REFERENCES"); err != nil {
			return types.DNull, err
		}
		return privilegeAnswer(ctx, s, check)
	}
}

func roleMembership(role, member string) sessionFunc {
	return func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
		roleOID, rest, err := roleArgument(ctx, s, role, a)
		if err != nil {
			return types.DNull, err
		}
		check := types.PrivilegeCheck{Role: roleOID, Catalog: "pg_authid", Object: types.OID(rest[0].I)}
		if member == "name" {
			if check.Object, err = roleNamed(ctx, s, rest[0].S); err != nil {
				return types.DNull, err
			}
		}
		if err := parsePrivileges(&check, rest[1].S, "MEMBER USAGE SET"); err != nil {
			return types.DNull, err
		}
		return privilegeAnswer(ctx, s, check)
	}
}

// parameterPrivilege implements has_parameter_privilege. These privileges cannot be granted, so only superusers have
// them.
func parameterPrivilege(role string) sessionFunc {
	return func(ctx *types.Context, s types.SessionFunctions, a []types.Datum) (types.Datum, error) {
		roleOID, rest, err := roleArgument(ctx, s, role, a)
		if err != nil {
			return types.DNull, err
		}
		check := types.PrivilegeCheck{Role: roleOID, Catalog: "pg_parameter_acl"}
		list := strings.ReplaceAll(strings.ToUpper(rest[1].S), "ALTER SYSTEM", "SET")
		if err := parsePrivileges(&check, list, "SET"); err != nil {
			return types.DNull, err
		}
		return privilegeAnswer(ctx, s, check)
	}
}
