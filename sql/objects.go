package sql

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/types"
)

// ObjectByName implements the input functions of regclass, regtype, regnamespace and regrole.
func (s *Session) ObjectByName(ctx context.Context, reg *types.T, name string) (types.OID, bool, error) {
	s.open()
	if n, err := strconv.ParseUint(strings.TrimSpace(name), 10, 32); err == nil {
		return types.OID(n), true, nil
	}
	if strings.TrimSpace(name) == "-" {
		return 0, true, nil
	}
	depth := 0
	if element, ok := strings.CutSuffix(name, "[]"); ok && reg.OID == types.RegtypeOID {
		name, depth = element, 1
	}
	parts, ok := splitQualified(name)
	if !ok || len(parts) > 1 && (reg.OID == types.RegnamespaceOID || reg.OID == types.RegroleOID) {
		return 0, false, pgerror.New(pgerror.InvalidName, "invalid name syntax")
	}
	x := s.tx.catalog
	switch reg.OID {
	case types.RegclassOID:
		n := catalog.Name{Object: parts[len(parts)-1]}
		switch len(parts) {
		case 1:
		case 2:
			n.Schema = parts[0]
		case 3:
			n.Database, n.Schema = parts[0], parts[1]
		default:
			return 0, false, pgerror.Newf(pgerror.Syntax, "improper relation name (too many dotted names): %s",
				strings.Join(parts, "."))
		}
		return s.relationOID(ctx, n)
	case types.RegtypeOID:
		t, err := catalog.TypeNamed(ctx, x, parts, nil, depth)
		if err != nil {
			return 0, false, err
		}
		return t.DeclaredOID(), true, nil
	case types.RegnamespaceOID:
		d, err := x.SchemaNamed(ctx, parts[0])
		if err != nil || d == nil {
			return 0, false, err
		}
		return types.OID(d.ID), true, nil
	case types.RegroleOID:
		return s.RoleByName(ctx, parts[0])
	}
	return 0, false, nil
}

// relationOID resolves the name of anything that has a row in pg_class: a relation, an index or a composite type.
func (s *Session) relationOID(ctx context.Context, n catalog.Name) (types.OID, bool, error) {
	r, err := s.tx.catalog.Unlocked().Relation(ctx, n)
	if err != nil {
		if pgerror.Code(err) == pgerror.InvalidSchemaName {
			return 0, false, nil
		}
		return 0, false, err
	}
	if r != nil {
		return types.OID(r.Head().ID), true, nil
	}
	_, index, err := s.tx.catalog.Unlocked().Index(ctx, n)
	if err != nil {
		return 0, false, err
	}
	if index != nil {
		return types.OID(index.OID), true, nil
	}
	t, err := s.tx.catalog.Type(ctx, n)
	if err != nil || t == nil || t.Form != catalog.CompositeForm {
		return 0, false, err
	}
	return types.OID(t.RelationID), true, nil
}

// compositeName returns the name of the composite type with the given pg_class OID, as regclass prints it.
func (s *Session) compositeName(ctx context.Context, relation types.OID) (string, bool, error) {
	all, err := s.tx.catalog.Types(ctx)
	i := slices.IndexFunc(all, func(t *catalog.Type) bool {
		return t.Form == catalog.CompositeForm && types.OID(t.RelationID) == relation
	})
	if err != nil || i < 0 {
		return "", false, err
	}
	name := types.QuoteIdentifier(all[i].Name)
	visible, _, err := s.relationOID(ctx, catalog.Name{Object: all[i].Name})
	if visible != relation {
		name = types.QuoteIdentifier(all[i].SchemaName) + "." + name
	}
	return name, err == nil, err
}

// classObject is a relation or an index of the current database.
type found struct {
	relation catalog.Relation
	index    *catalog.Index // If set, the object is this index, and relation is its table.
}

func (f found) name() string {
	if f.index != nil {
		return f.index.Name
	}
	return f.relation.Head().Name
}

// object finds a relation or an index by its OID.
func (s *Session) object(ctx context.Context, oid types.OID) (f found, ok bool, err error) {
	s.open()
	r, err := s.tx.catalog.Unlocked().RelationByID(ctx, catalog.ID(oid))
	if err != nil || r != nil {
		return found{relation: r}, r != nil, err
	}
	relations, err := s.tx.catalog.Relations(ctx)
	if err != nil {
		return f, false, err
	}
	for _, r := range relations {
		t, ok := r.(*catalog.Table)
		if !ok || t.IsVirtual() {
			continue
		}
		if i := indexOf(t, catalog.ID(oid)); i != nil {
			return found{relation: t, index: i}, true, nil
		}
	}
	return f, false, nil
}

func indexOf(t *catalog.Table, oid catalog.ID) *catalog.Index {
	if t.Primary.OID == oid && t.HasPrimaryKey() {
		return &t.Primary
	}
	for i := range t.Indexes {
		if t.Indexes[i].OID == oid {
			return &t.Indexes[i]
		}
	}
	return nil
}

// ObjectName implements the output functions of regclass, regtype, regnamespace and regrole.
func (s *Session) ObjectName(ctx context.Context, reg *types.T, object types.OID) (string, bool, error) {
	s.open()
	switch reg.OID {
	case types.RegclassOID:
		f, ok, err := s.object(ctx, object)
		if err != nil {
			return "", false, err
		}
		if !ok {
			return s.compositeName(ctx, object)
		}
		name, err := s.relationName(ctx, f)
		return name, err == nil, err
	case types.RegtypeOID:
		t, ok, err := s.tx.catalog.TypeByOID(ctx, object)
		if err != nil || !ok {
			return "", false, err
		}
		return catalog.ShownTypeName(ctx, s.tx.catalog, t), true, nil
	case types.RegnamespaceOID:
		d, err := s.tx.catalog.SchemaByID(ctx, catalog.ID(object))
		if err != nil || d == nil {
			return "", false, err
		}
		return types.QuoteIdentifier(d.Name), true, nil
	case types.RegroleOID:
		name, ok, err := s.RoleName(ctx, object)
		return types.QuoteIdentifier(name), ok, err
	}
	return "", false, nil
}

// relationName returns a relation's quoted name, which is qualified unless the relation is visible in the search path.
func (s *Session) relationName(ctx context.Context, f found) (string, error) {
	visible, err := s.visible(ctx, f)
	if err != nil || visible {
		return types.QuoteIdentifier(f.name()), err
	}
	return s.qualifiedName(ctx, f)
}

func (s *Session) qualifiedName(ctx context.Context, f found) (string, error) {
	schema, err := s.tx.catalog.SchemaByID(ctx, f.relation.SchemaOf())
	if err != nil || schema == nil {
		return types.QuoteIdentifier(f.name()), err
	}
	return types.QuoteIdentifier(schema.Name) + "." + types.QuoteIdentifier(f.name()), nil
}

// visible reports whether the object's unqualified name resolves to the object.
func (s *Session) visible(ctx context.Context, f found) (bool, error) {
	n := catalog.Name{Object: f.name()}
	if f.index != nil {
		_, index, err := s.tx.catalog.Unlocked().Index(ctx, n)
		return index != nil && index.OID == f.index.OID, err
	}
	r, err := s.tx.catalog.Unlocked().Relation(ctx, n)
	return r != nil && r.Head().ID == f.relation.Head().ID, err
}

// ObjectVisible implements pg_table_is_visible and the related functions. system names the system catalog to which the
// OID belongs.
func (s *Session) ObjectVisible(
	ctx context.Context, system string, object types.OID,
) (visible, exists bool, err error) {
	switch system {
	case "pg_class":
		f, ok, err := s.object(ctx, object)
		if err != nil {
			return false, false, err
		}
		if !ok {
			return s.typeVisible(ctx, object) // A composite type also has a row in pg_class.
		}
		visible, err = s.visible(ctx, f)
		return visible, true, err
	case "pg_type":
		if object < types.OID(catalog.FirstUserID) {
			_, ok := types.ByOID(object)
			return ok, ok, nil
		}
		return s.typeVisible(ctx, object)
	case "pg_proc":
		if _, ok := types.FunctionByOID(object); ok {
			return true, true, nil
		}
		f, err := s.functionMade(ctx, object)
		if err != nil || f == nil {
			return false, false, err
		}
		found, err := s.tx.catalog.Functions(ctx, catalog.Name{Object: f.Name})
		return slices.Contains(found, f), true, err
	case "pg_operator":
		_, ok := types.OperatorByOID(object)
		return ok, ok, nil
	}
	// Objects of all other kinds are in pg_catalog, which is always searched.
	return true, true, nil
}

// userFunction returns the user-defined function with the given OID, or nil if there is none.
func (s *Session) functionMade(ctx context.Context, oid types.OID) (*catalog.Function, error) {
	s.open()
	r, err := s.tx.catalog.Unlocked().RelationByID(ctx, catalog.ID(oid))
	f, _ := r.(*catalog.Function)
	return f, err
}

// typeVisible reports whether a user-defined type is visible in the search path.
func (s *Session) typeVisible(ctx context.Context, oid types.OID) (visible, exists bool, err error) {
	s.open()
	all, err := s.tx.catalog.Types(ctx)
	if err != nil {
		return false, false, err
	}
	for _, t := range all {
		if types.OID(t.ID) == oid || types.OID(t.ArrayID) == oid || types.OID(t.RelationID) == oid {
			found, err := s.tx.catalog.Type(ctx, catalog.Name{Object: t.Name})
			return found != nil && found.ID == t.ID, true, err
		}
	}
	return false, false, nil
}

// Comment implements obj_description, col_description and shobj_description. If system is empty, it tries each system
// catalog in turn.
func (s *Session) Comment(ctx context.Context, system string, object types.OID, column int32) (string, bool, error) {
	s.open()
	x := s.tx.catalog
	text := ""
	if system == "" {
		for _, system := range []string{"pg_class", "pg_namespace", "pg_constraint", "pg_proc", "pg_operator"} {
			if text, ok, err := s.Comment(ctx, system, object, 0); ok || err != nil {
				return text, ok, err
			}
		}
		return "", false, nil
	}
	switch system {
	case "pg_class":
		f, ok, err := s.object(ctx, object)
		if err != nil || !ok {
			return "", false, err
		}
		switch columns := attributesOf(f.relation); {
		case f.index != nil:
			text = f.index.Comment
		case column == 0:
			text = f.relation.Head().Comment
		case column > 0 && int(column) <= len(columns) && !columns[column-1].Dropped:
			text = columns[column-1].Comment
		}
	case "pg_namespace":
		d, err := x.SchemaByID(ctx, catalog.ID(object))
		if err != nil || d == nil {
			return "", false, err
		}
		text = d.Comment
	case "pg_database", "pg_authid":
		d, err := s.shared(ctx, object)
		if err != nil || d == nil {
			return "", false, err
		}
		text = d.Head().Comment
	case "pg_constraint":
		c, ok, err := s.constraint(ctx, object)
		if err != nil || !ok {
			return "", false, err
		}
		text = c.comment()
	case "pg_type":
		r, err := x.Unlocked().RelationByID(ctx, catalog.ID(object))
		if err != nil {
			return "", false, err
		}
		if t, ok := r.(*catalog.Type); ok {
			text = t.Comment
		}
	case "pg_proc":
		if f, ok := types.FunctionByOID(object); ok {
			text = f.Description
		} else if f, err := s.functionMade(ctx, object); err != nil {
			return "", false, err
		} else if f != nil {
			text = f.Comment
		}
	case "pg_operator":
		if f, ok := types.OperatorByOID(object); ok {
			text = f.Description
		}
	}
	return text, text != "", nil
}

// attributesOf returns the columns of a table or view in the order of their attribute numbers.
func attributesOf(r catalog.Relation) (columns []*catalog.Column) {
	switch r := r.(type) {
	case *catalog.Table:
		return r.Attributes()
	case *catalog.View:
		for i := range r.Columns {
			columns = append(columns, &r.Columns[i])
		}
	}
	return columns
}

// sharedObject finds a database or a role by its OID. It returns nil if there is none.
func (s *Session) shared(ctx context.Context, object types.OID) (catalog.Descriptor, error) {
	s.open()
	databases, err := s.tx.catalog.Databases(ctx)
	if err != nil {
		return nil, err
	}
	for _, d := range databases {
		if types.OID(d.ID) == object {
			return d, nil
		}
	}
	roles, err := s.tx.catalog.Roles(ctx)
	if err != nil {
		return nil, err
	}
	for _, r := range roles {
		if types.OID(r.ID) == object {
			return r, nil
		}
	}
	return nil, nil
}

// HasPrivilege implements has_table_privilege, the related functions, and pg_has_role.
func (s *Session) HasPrivilege(ctx context.Context, check types.PrivilegeCheck) (has, exists bool, err error) {
	s.open()
	var object catalog.Descriptor
	switch check.Catalog {
	case "pg_class":
		f, ok, err := s.object(ctx, check.Object)
		if err != nil || !ok {
			return false, false, err
		}
		object = f.relation
		if _, ok := object.(*catalog.Sequence); check.Sequence && !ok {
			return false, false, pgerror.Newf(pgerror.WrongObjectType, "%q is not a sequence", f.name())
		}
		if exists, err := hasCheckedColumn(f.relation, check); err != nil || !exists {
			return false, false, err
		}
	case "pg_type":
		all, err := s.tx.catalog.Types(ctx)
		if err != nil {
			return false, false, err
		}
		id := catalog.ID(check.Object)
		if i := slices.IndexFunc(all, func(t *catalog.Type) bool { return t.ID == id || t.ArrayID == id }); i >= 0 {
			object = all[i]
		}
	case "pg_namespace":
		d, err := s.tx.catalog.SchemaByID(ctx, catalog.ID(check.Object))
		if err != nil || d == nil {
			return false, false, err
		}
		object = d
	case "pg_database":
		d, err := s.shared(ctx, check.Object)
		if err != nil || d == nil {
			return false, false, err
		}
		object = d
	case "pg_authid":
		role, _ := s.shared(ctx, check.Role)
		of, _ := s.shared(ctx, check.Object)
		r, ok := role.(*catalog.Role)
		o, alsoRole := of.(*catalog.Role)
		if !ok || !alsoRole {
			return false, false, nil
		}
		has, err = s.hasRole(ctx, r, o.Name, check)
		return has, true, err
	case "pg_proc":
		if d, err := s.tx.catalog.Unlocked().RelationByID(ctx, catalog.ID(check.Object)); err != nil {
			return false, false, err
		} else if f, ok := d.(*catalog.Function); ok {
			object = f
		}
	}
	if object == nil {
		return true, true, nil
	}
	role := ""
	if check.Role != 0 {
		d, err := s.shared(ctx, check.Role)
		if err != nil {
			return false, false, err
		}
		if d != nil { // A role that does not exist has the privileges of PUBLIC.
			role = d.Head().Name
		}
	}
	rights, err := s.tx.catalog.Rights(ctx, role)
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

// hasRole implements pg_has_role. MEMBER asks whether r may SET ROLE to the other role, and USAGE whether it inherits
// that role's privileges.
func (s *Session) hasRole(ctx context.Context, r *catalog.Role, of string, check types.PrivilegeCheck) (bool, error) {
	rights, err := s.tx.catalog.Rights(ctx, r.Name)
	has := r.Superuser
	for i := 0; i < len(check.Privileges) && !has && err == nil; i++ {
		switch {
		case i < len(check.WithGrant) && check.WithGrant[i]:
			has, err = catalog.IsAdmin(ctx, s.tx.catalog, r.Name, of)
		case check.Privileges[i] == "USAGE":
			has = rights.Has(of)
		default:
			has, err = catalog.IsMember(ctx, s.tx.catalog, r.Name, of)
		}
	}
	return has, err
}

// hasCheckedColumn reports whether a relation has the column that a privilege check asks about, if it asks about one.
// An unknown name is error 42703.
func hasCheckedColumn(r catalog.Relation, check types.PrivilegeCheck) (bool, error) {
	columns := attributesOf(r)
	switch name := check.ColumnName; {
	case r.Kind() == catalog.SequenceKind || schemachange.IsSystemColumn(name):
		return true, nil
	case name == "":
		return check.Column <= 0 || int(check.Column) <= len(columns) && !columns[check.Column-1].Dropped, nil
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

// RoleName returns the name of the role with the given OID, or false if there is none.
func (s *Session) RoleName(ctx context.Context, role types.OID) (string, bool, error) {
	d, err := s.shared(ctx, role)
	if err != nil {
		return "", false, err
	}
	if r, ok := d.(*catalog.Role); ok {
		return r.Name, true, nil
	}
	return "", false, nil
}

// RoleByName returns the OID of a role, or false if there is none.
func (s *Session) RoleByName(ctx context.Context, name string) (types.OID, bool, error) {
	s.open()
	r, err := s.tx.catalog.RoleNamed(ctx, name)
	if err != nil || r == nil {
		return 0, false, err
	}
	return types.OID(r.ID), true, nil
}

// DatabaseName returns the name of the database with the given OID, or false if there is none.
func (s *Session) DatabaseName(ctx context.Context, database types.OID) (string, bool, error) {
	d, err := s.shared(ctx, database)
	if err != nil {
		return "", false, err
	}
	if d, ok := d.(*catalog.Database); ok {
		return d.Name, true, nil
	}
	return "", false, nil
}

// DatabaseByName returns the OID of a database, or false if there is none.
func (s *Session) DatabaseByName(ctx context.Context, name string) (types.OID, bool, error) {
	s.open()
	d, err := s.tx.catalog.DatabaseNamed(ctx, name)
	if err != nil || d == nil {
		return 0, false, err
	}
	return types.OID(d.ID), true, nil
}

// SerialSequence implements pg_get_serial_sequence.
func (s *Session) SerialSequence(ctx context.Context, table, column string) (string, bool, error) {
	oid, ok, err := s.ObjectByName(ctx, types.Regclass, table)
	if err != nil {
		return "", false, err
	}
	var r catalog.Relation
	if ok {
		if r, err = s.tx.catalog.Unlocked().RelationByID(ctx, catalog.ID(oid)); err != nil {
			return "", false, err
		}
	}
	if r == nil {
		return "", false, pgerror.Newf(pgerror.UndefinedTable, "relation \"%s\" does not exist", table)
	}
	t, ok := r.(*catalog.Table)
	if !ok {
		return "", false, nil // Only the columns of tables own sequences.
	}
	c := t.ColumnNamed(column)
	if c == nil {
		return "", false, catalog.UndefinedColumn(t, column)
	}
	if c.OwnedSequence == 0 {
		return "", false, nil
	}
	q, err := s.tx.catalog.Unlocked().RelationByID(ctx, c.OwnedSequence)
	if err != nil || q == nil {
		return "", false, err
	}
	name, err := s.qualifiedName(ctx, found{relation: q})
	return name, err == nil, err
}

// RelationSize implements pg_relation_size and the related functions. It returns 0 for every existing relation, because
// sizes are tracked only per range.
func (s *Session) RelationSize(ctx context.Context, relation types.OID, _ types.SizePart) (int64, bool, error) {
	_, ok, err := s.object(ctx, relation)
	return 0, ok, err
}

// DatabaseSize implements pg_database_size. Like RelationSize, it returns 0.
func (s *Session) DatabaseSize(ctx context.Context, database types.OID) (int64, bool, error) {
	d, err := s.shared(ctx, database)
	_, ok := d.(*catalog.Database)
	return 0, ok, err
}

// constraint is a constraint that was found by its OID. Exactly one of index, check and foreign is set.
type constraint struct {
	table   *catalog.Table
	index   *catalog.Index
	check   *catalog.Check
	foreign *catalog.ForeignKey
}

func (c constraint) comment() string {
	switch {
	case c.check != nil:
		return c.check.Comment
	case c.foreign != nil:
		return c.foreign.Comment
	case c.index != nil:
		return c.index.ConstraintComment
	}
	return ""
}

func (s *Session) constraint(ctx context.Context, oid types.OID) (c constraint, ok bool, err error) {
	s.open()
	relations, err := s.tx.catalog.Relations(ctx)
	if err != nil {
		return c, false, err
	}
	id := catalog.ID(oid)
	for _, r := range relations {
		t, isTable := r.(*catalog.Table)
		if !isTable || t.IsVirtual() {
			continue
		}
		c.table = t
		if t.HasPrimaryKey() && t.Primary.ConstraintOID == id {
			c.index = &t.Primary
			return c, true, nil
		}
		if i := slices.IndexFunc(t.Indexes, func(x catalog.Index) bool {
			return x.Constraint && x.ConstraintOID == id
		}); i >= 0 {
			c.index = &t.Indexes[i]
			return c, true, nil
		}
		if i := slices.IndexFunc(t.Checks, func(x catalog.Check) bool { return x.OID == id }); i >= 0 {
			c.check = &t.Checks[i]
			return c, true, nil
		}
		if i := slices.IndexFunc(t.ForeignKeys, func(x catalog.ForeignKey) bool { return x.OID == id }); i >= 0 {
			c.foreign = &t.ForeignKeys[i]
			return c, true, nil
		}
	}
	all, err := s.tx.catalog.Types(ctx)
	if err != nil {
		return c, false, err
	}
	for _, t := range all {
		if i := slices.IndexFunc(t.Checks, func(x catalog.Check) bool { return x.OID == id }); i >= 0 {
			return constraint{table: t.ValueTable(), check: &t.Checks[i]}, true, nil
		}
	}
	return constraint{}, false, nil
}

// Definition implements pg_get_indexdef, pg_get_viewdef, pg_get_constraintdef and the related functions.
func (s *Session) Definition(ctx context.Context, request types.DefinitionRequest) (string, bool, error) {
	switch request.Kind {
	case types.IndexDefinition:
		f, ok, err := s.object(ctx, request.Object)
		if err != nil || !ok || f.index == nil {
			return "", false, err
		}
		text, err := s.indexDefinition(ctx, f, int(request.Column), request.Pretty)
		return text, err == nil, err
	case types.ViewDefinition:
		f, ok, err := s.object(ctx, request.Object)
		if err != nil || !ok {
			return "", false, err
		}
		v, isView := f.relation.(*catalog.View)
		if t, ok := f.relation.(*catalog.Table); ok && t.Query != "" {
			v, isView = &catalog.View{Header: t.Header, Query: t.Query}, true
			for _, c := range t.VisibleColumns() {
				v.Columns = append(v.Columns, *c)
			}
		}
		if !isView {
			return "", false, nil
		}
		text, err := s.viewDefinition(ctx, v, request.Pretty)
		return text, err == nil, err
	case types.ConstraintDefinition:
		c, ok, err := s.constraint(ctx, request.Object)
		if err != nil || !ok {
			return "", false, err
		}
		text, err := s.constraintDefinition(ctx, c, request.Pretty)
		return text, err == nil, err
	case types.StatisticsDefinition, types.StatisticsColumnsDefinition:
		return s.statisticsDefinition(ctx, request)
	case types.FunctionArguments, types.FunctionIdentity, types.FunctionResult:
		f, err := s.functionMade(ctx, request.Object)
		if err != nil || f == nil {
			return "", false, err
		}
		if request.Kind == types.FunctionResult {
			return f.Result(func(t *types.T) string { return s.parameterTypeName(ctx, t) }), true, nil
		}
		text, err := s.functionArguments(ctx, f, request.Kind == types.FunctionIdentity)
		return text, err == nil, err
	}
	return "", false, nil
}

// statisticsDefinition prints the CREATE STATISTICS statement of a statistics object, or only its columns.
func (s *Session) statisticsDefinition(ctx context.Context, request types.DefinitionRequest) (string, bool, error) {
	s.open()
	relations, err := s.tx.catalog.Relations(ctx)
	if err != nil {
		return "", false, err
	}
	for _, r := range relations {
		t, ok := r.(*catalog.Table)
		if !ok {
			continue
		}
		i := slices.IndexFunc(t.Statistics, func(o catalog.StatisticsObject) bool {
			return o.OID == catalog.ID(request.Object)
		})
		if i < 0 {
			continue
		}
		o := &t.Statistics[i]
		columns := columnNames(t, o.Columns)
		if request.Kind == types.StatisticsColumnsDefinition {
			return columns, true, nil
		}
		table, err := s.relationName(ctx, found{relation: t})
		if err != nil {
			return "", false, err
		}
		schema, err := s.tx.catalog.SchemaByID(ctx, t.Schema)
		if err != nil {
			return "", false, err
		}
		kinds := schemachange.StatisticsKinds(o)
		if kinds != "" {
			kinds = " (" + kinds + ")"
		}
		return fmt.Sprintf("CREATE STATISTICS %s.%s%s ON %s FROM %s", types.QuoteIdentifier(schema.Name),
			types.QuoteIdentifier(o.Name), kinds, columns, table), true, nil
	}
	return "", false, nil
}

func columnNames(t *catalog.Table, ids []catalog.ColumnID) string {
	names := make([]string, len(ids))
	for i, id := range ids {
		if c := t.Column(id); c != nil {
			names[i] = types.QuoteIdentifier(c.Name)
		}
	}
	return strings.Join(names, ", ")
}

func keyColumns(x *catalog.Index) []catalog.ColumnID {
	ids := make([]catalog.ColumnID, len(x.Columns))
	for i, c := range x.Columns {
		ids[i] = c.Column
	}
	return ids
}

func (s *Session) indexDefinition(ctx context.Context, f found, column int, pretty bool) (string, error) {
	t, x := f.relation.(*catalog.Table), f.index
	if column > 0 {
		all := append(keyColumns(x), x.Stored...)
		if column > len(all) {
			return "", nil
		}
		return s.indexColumn(ctx, t, all[column-1], pretty)
	}
	table, err := s.qualifiedName(ctx, found{relation: t})
	if pretty {
		table, err = s.relationName(ctx, found{relation: t})
	}
	if err != nil {
		return "", err
	}
	var b strings.Builder
	b.WriteString("CREATE ")
	if x.Unique || x.Deferrable {
		b.WriteString("UNIQUE ")
	}
	fmt.Fprintf(&b, "INDEX %s ON %s USING btree (", types.QuoteIdentifier(x.Name), table)
	for i, c := range x.Columns {
		if i > 0 {
			b.WriteString(", ")
		}
		text, err := s.indexColumn(ctx, t, c.Column, pretty)
		if err != nil {
			return "", err
		}
		b.WriteString(text + c.Options())
	}
	b.WriteByte(')')
	if len(x.Stored) > 0 {
		b.WriteString(" INCLUDE (" + columnNames(t, x.Stored) + ")")
	}
	if x.NullsNotDistinct {
		b.WriteString(" NULLS NOT DISTINCT")
	}
	if len(x.Parameters) > 0 {
		settings := make([]string, len(x.Parameters))
		for i, setting := range x.Parameters {
			name, value, _ := strings.Cut(setting, "=")
			if types.QuoteIdentifier(value) != value {
				value = "'" + value + "'" // A validated value contains no quotes.
			}
			settings[i] = name + "=" + value
		}
		b.WriteString(" WITH (" + strings.Join(settings, ", ") + ")")
	}
	if x.Predicate != 0 {
		text, err := s.deparsed(ctx, t.Column(x.Predicate).Computed, t, pretty)
		if err != nil {
			return "", err
		}
		b.WriteString(" WHERE " + text)
	}
	return b.String(), nil
}

// indexColumn prints an index column or expression as it appears in CREATE INDEX.
func (s *Session) indexColumn(ctx context.Context, t *catalog.Table, id catalog.ColumnID, pretty bool) (string, error) {
	c := t.Column(id)
	if c.Computed == "" {
		return types.QuoteIdentifier(c.Name), nil
	}
	return s.deparsedBy(ctx, bind.DeparseIndexKey, c.Computed, t, pretty)
}

func (s *Session) constraintDefinition(ctx context.Context, c constraint, pretty bool) (string, error) {
	switch {
	case c.index != nil:
		text := "UNIQUE "
		if c.index.Primary {
			text = "PRIMARY KEY "
		}
		if c.index.NullsNotDistinct {
			text += "NULLS NOT DISTINCT "
		}
		text += "(" + columnNames(c.table, keyColumns(c.index)) + ")"
		if len(c.index.Stored) > 0 {
			text += " INCLUDE (" + columnNames(c.table, c.index.Stored) + ")"
		}
		return text + whenChecked(c.index.Deferrable, c.index.InitiallyDeferred), nil
	case c.check != nil:
		expr, err := s.deparsed(ctx, c.check.Expr, c.table, pretty)
		if err != nil {
			return "", err
		}
		text := "CHECK (" + expr + ")"
		if c.check.NotValid {
			text += " NOT VALID"
		}
		return text, nil
	case c.foreign != nil:
		return s.foreignKeyDefinition(ctx, c)
	}
	return "", nil
}

var actionNames = [...]string{
	catalog.NoAction: "", catalog.Restrict: "RESTRICT", catalog.Cascade: "CASCADE", catalog.SetNull: "SET NULL",
	catalog.SetDefault: "SET DEFAULT",
}

func whenChecked(deferrable, initiallyDeferred bool) string {
	text := ""
	if deferrable {
		text = " DEFERRABLE"
	}
	if initiallyDeferred {
		text += " INITIALLY DEFERRED"
	}
	return text
}

func (s *Session) foreignKeyDefinition(ctx context.Context, c constraint) (string, error) {
	k := c.foreign
	referenced, err := s.tx.catalog.TableByID(ctx, k.ReferencedTable)
	if err != nil {
		return "", err
	}
	name, err := s.relationName(ctx, found{relation: referenced})
	if err != nil {
		return "", err
	}
	text := "FOREIGN KEY (" + columnNames(c.table, k.Columns) + ") REFERENCES " + name + "(" +
		columnNames(referenced, k.ReferencedColumns) + ")"
	if k.MatchFull {
		text += " MATCH FULL"
	}
	if a := actionNames[k.OnUpdate]; a != "" {
		text += " ON UPDATE " + a
	}
	if a := actionNames[k.OnDelete]; a != "" {
		text += " ON DELETE " + a
	}
	text += whenChecked(k.Deferrable, k.InitiallyDeferred)
	if k.NotValid {
		text += " NOT VALID"
	}
	return text, nil
}

func (s *Session) viewDefinition(ctx context.Context, v *catalog.View, pretty bool) (string, error) {
	list, err := postgres.ParseStored(v.Query)
	if err != nil || len(list) != 1 {
		return v.Query, nil
	}
	q, ok := list[0].AST.(parser.Query)
	if !ok {
		return v.Query, nil
	}
	columns := make([]string, len(v.Columns))
	for i := range v.Columns {
		columns[i] = v.Columns[i].Name
	}
	text, err := s.deparsedQuery(ctx, q, columns, pretty)
	if err != nil {
		return storedUnlessTransient(v.Query+";", err)
	}
	return text, nil
}
