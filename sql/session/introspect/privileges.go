package introspect

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// HasPrivilege implements has_table_privilege, the related functions, and pg_has_role. The error is 42809 if the
// function is for sequences and the relation is not one.
func (in *Inspector) HasPrivilege(ctx context.Context, check types.PrivilegeCheck) (has, exists bool, err error) {
	x := in.session.Catalog()
	var object catalog.Descriptor
	switch check.Catalog {
	case "pg_class":
		f, ok, err := in.object(ctx, check.Object)
		if err != nil {
			return false, false, err
		}
		if !ok {
			composite, err := in.compositeRelation(ctx, check.Object)
			if composite == nil {
				return false, false, err
			}
			f.relation = composite
		}
		object = f.relation
		if _, ok := object.(*catalog.Sequence); check.Sequence && !ok {
			return false, false, pgerror.Newf(pgerror.WrongObjectType, "%q is not a sequence", f.name())
		}
		if exists, err := hasCheckedColumn(f.relation, check); err != nil || !exists {
			return false, false, err
		}
	case "pg_type":
		all, err := catalog.Find[*catalog.Type](ctx, x, catalog.WithOID(catalog.ID(check.Object)))
		if err != nil {
			return false, false, err
		}
		id := catalog.ID(check.Object)
		if i := slices.IndexFunc(all, func(t *catalog.Type) bool { return t.ID == id || t.ArrayID == id }); i >= 0 {
			object = all[i]
		} else if _, exists, err := in.ObjectVisible(ctx, "pg_type", check.Object); !exists {
			return false, false, err
		}
	case "pg_language", "pg_tablespace", "pg_foreign_data_wrapper", "pg_foreign_server":
		if object, err = in.unqualifiedObject(ctx, check.Catalog, check.Object, check.Name); object == nil {
			return false, false, err
		}
	case "pg_namespace":
		d, err := x.SchemaByID(ctx, catalog.ID(check.Object))
		if err != nil || d == nil {
			return false, false, err
		}
		object = d
	case "pg_database":
		d, err := in.sharedObject(ctx, check.Object)
		if err != nil || d == nil {
			return false, false, err
		}
		object = d
	case "pg_authid":
		role, _ := in.sharedObject(ctx, check.Role)
		of, _ := in.sharedObject(ctx, check.Object)
		r, ok := role.(*catalog.Role)
		o, alsoRole := of.(*catalog.Role)
		if !ok || !alsoRole {
			return false, false, nil
		}
		has, err = in.hasRole(ctx, r, o.Name, check)
		return has, true, err
	case "pg_proc":
		if d, err := x.Unlocked().RelationByID(ctx, catalog.ID(check.Object)); err != nil {
			return false, false, err
		} else if f, ok := d.(*catalog.Function); ok {
			object = f
		} else if _, builtIn := types.FunctionByOID(check.Object); !builtIn {
			return false, false, nil
		}
	}
	if object == nil {
		has, err = in.hasFixedPrivilege(ctx, check)
		return has, true, err
	}
	return in.hasGrantedPrivilege(ctx, object, check)
}

// unqualifiedKinds has the kinds that unqualifiedObject finds, by the name of their catalog.
var unqualifiedKinds = map[string]catalog.Kind{
	"pg_language": catalog.LanguageKind, "pg_tablespace": catalog.TablespaceKind,
	"pg_foreign_data_wrapper": catalog.WrapperKind, "pg_foreign_server": catalog.ServerKind,
}

// unqualifiedObject finds an object by its name or, if that is nil, by its OID. The result is error 42704 for an
// unknown name, and nil for an unknown OID.
func (in *Inspector) unqualifiedObject(
	ctx context.Context, system string, oid types.OID, name *string,
) (catalog.Descriptor, error) {
	kind := unqualifiedKinds[system]
	now, err := in.session.Catalog().PresentSchema(ctx)
	if err != nil {
		return nil, err
	}
	if name != nil {
		return now.UnqualifiedObject(ctx, kind, *name)
	}
	if kind.IsSchemaless() {
		d, err := in.userDefinition(ctx, oid)
		if d == nil || d.Kind() != kind {
			return nil, err
		}
		return d, err
	}
	all, err := catalog.SystemObjects(ctx, now, kind)
	for _, o := range all {
		if o.ID == catalog.ID(oid) {
			return o, err
		}
	}
	return nil, err
}

// hasGrantedPrivilege is HasPrivilege for an object with an ACL.
func (in *Inspector) hasGrantedPrivilege(
	ctx context.Context, object catalog.Descriptor, check types.PrivilegeCheck,
) (has, exists bool, _ error) {
	role := ""
	if check.Role != 0 {
		d, err := in.sharedObject(ctx, check.Role)
		if err != nil {
			return false, false, err
		}
		if d != nil { // A role that does not exist has the privileges of PUBLIC.
			role = d.Head().Name
		}
	}
	rights, err := in.session.Catalog().Rights(ctx, role)
	if err != nil {
		return false, false, err
	}
	may, mayGrant := checkedPrivileges(rights, object, check)
	for i, name := range check.Privileges {
		p := catalog.PrivilegeNamed(name)
		if i < len(check.WithGrant) && check.WithGrant[i] {
			has = has || mayGrant&p != 0
		} else {
			has = has || may&p != 0
		}
	}
	return has, true, nil
}

// hasFixedPrivilege answers a check for an object whose privileges cannot be changed. Every role may use the built-in
// functions and types. Only superusers have privileges on parameters, or grant options.
func (in *Inspector) hasFixedPrivilege(ctx context.Context, check types.PrivilegeCheck) (bool, error) {
	if check.Catalog != "pg_parameter_acl" && slices.Contains(check.WithGrant, false) {
		return true, nil
	}
	d, err := in.sharedObject(ctx, check.Role)
	if d == nil || err != nil {
		return false, err
	}
	rights, err := in.session.Catalog().Rights(ctx, d.Head().Name)
	return err == nil && rights.Superuser(), err
}

// checkedPrivileges returns the privileges on the object or the columns that a privilege check asks about.
func checkedPrivileges(
	rights *catalog.Rights, object catalog.Descriptor, check types.PrivilegeCheck,
) (may, mayGrant catalog.Privileges) {
	if check.Column == types.AnyColumn {
		return rights.OnAnyColumn(object)
	}
	if r, ok := object.(catalog.Relation); ok {
		for i, c := range attributesOf(r) {
			if !c.Dropped && (c.Name == check.ColumnName || i+1 == int(check.Column)) {
				return rights.OnColumn(object, c.ID)
			}
		}
	}
	return rights.On(object)
}

// hasRole implements pg_has_role. SET asks whether r may SET ROLE to the other role, and USAGE whether it inherits
// that role's privileges. A historical transaction gets the present answer.
func (in *Inspector) hasRole(
	ctx context.Context, r *catalog.Role, of string, check types.PrivilegeCheck,
) (bool, error) {
	now, err := in.session.Catalog().PresentSchema(ctx)
	if err != nil {
		return false, err
	}
	rights, err := now.Rights(ctx, r.Name)
	has := err == nil && rights.Superuser()
	for i := 0; i < len(check.Privileges) && !has && err == nil; i++ {
		switch {
		case i < len(check.WithGrant) && check.WithGrant[i]:
			has, err = catalog.IsAdmin(ctx, now, r.Name, of)
		case check.Privileges[i] == "SET":
			has, err = catalog.MaySetRole(ctx, now, r.Name, of)
		case check.Privileges[i] == "USAGE":
			has = rights.Has(of)
		default:
			has, err = catalog.IsMember(ctx, now, r.Name, of)
		}
	}
	return has, err
}

// hasCheckedColumn reports whether a relation has the column that a privilege check asks about, if it asks about one.
// An unknown name is error 42703.
func hasCheckedColumn(r catalog.Relation, check types.PrivilegeCheck) (bool, error) {
	columns := attributesOf(r)
	switch name := check.ColumnName; {
	case r.Kind() == catalog.SequenceKind || catalog.IsSystemColumn(name):
		return true, nil
	case name == "":
		return check.Column <= 0 || (int(check.Column) <= len(columns) && !columns[check.Column-1].Dropped), nil
	case slices.ContainsFunc(columns, func(c *catalog.Column) bool { return c.Name == name && !c.Dropped }):
		return true, nil
	}
	for i, c := range columns {
		if c.Dropped && check.ColumnName == catalog.DroppedColumnName(i+1) {
			return false, nil
		}
	}
	return false, pgerror.Newf(pgerror.UndefinedColumn, "column %q of relation %q does not exist",
		check.ColumnName, r.Head().Name)
}
