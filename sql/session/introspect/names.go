package introspect

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

// ObjectByName implements the input functions of regclass, regtype, regnamespace and regrole. The error is 42602 for a
// malformed name, and 42601 for a relation's name with too many parts.
func (in *Inspector) ObjectByName(ctx context.Context, reg *types.T, name string) (types.OID, bool, error) {
	x := in.session.Catalog()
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
	if !ok || (len(parts) > 1 && (reg.OID == types.RegnamespaceOID || reg.OID == types.RegroleOID)) {
		return 0, false, pgerror.New(pgerror.InvalidName, "invalid name syntax")
	}
	if len(parts) > 1 {
		if err := in.requireSchema(ctx, parts[len(parts)-2]); err != nil {
			return 0, false, err
		}
	}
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
		return in.relationOID(ctx, n)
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
		return in.RoleByName(ctx, parts[0])
	case types.RegconfigOID, types.RegdictionaryOID:
		return in.textSearchOID(ctx, reg, parts)
	case types.RegcollationOID:
		c, err := catalog.CollationNamed(ctx, x, parts)
		return types.Text.WithCollation(c, false).CollationOID(), err == nil, err
	}
	return 0, false, nil
}

// requireSchema returns error 42501 if a schema exists and the current user lacks the USAGE privilege on it.
func (in *Inspector) requireSchema(ctx context.Context, name string) error {
	if name == "" {
		return nil
	}
	x := in.session.Catalog()
	schema, err := x.SchemaNamed(ctx, name)
	if schema == nil || schema.IsTemporary() || x.Names().User == "" {
		return err
	}
	rights, err := x.Rights(ctx, x.Names().SchemaUser())
	if err != nil {
		return err
	}
	return rights.Require(schema, catalog.MayUse)
}

// relationOID resolves the name of anything that has a row in pg_class: a relation, an index or a composite type.
func (in *Inspector) relationOID(ctx context.Context, n catalog.Name) (types.OID, bool, error) {
	r, err := in.session.Catalog().Unlocked().Relation(ctx, n)
	if err != nil {
		if pgerror.Code(err) == pgerror.InvalidSchemaName {
			return 0, false, nil
		}
		return 0, false, err
	}
	if r != nil {
		return types.OID(r.Head().ID), true, nil
	}
	_, index, err := in.session.Catalog().Unlocked().Index(ctx, n)
	if err != nil {
		return 0, false, err
	}
	if index != nil {
		return types.OID(index.OID), true, nil
	}
	t, err := in.session.Catalog().Type(ctx, n)
	if err != nil || t == nil || t.Form != catalog.CompositeForm {
		return 0, false, err
	}
	return types.OID(t.RelationID), true, nil
}

// compositeName returns the name of the composite type with the given pg_class OID, as regclass prints it.
func (in *Inspector) compositeName(ctx context.Context, relation types.OID) (string, bool, error) {
	all, err := catalog.Find[*catalog.Type](ctx, in.session.Catalog(), catalog.WithOID(catalog.ID(relation)))
	i := slices.IndexFunc(all, func(t *catalog.Type) bool {
		return t.Form == catalog.CompositeForm && types.OID(t.RelationID) == relation
	})
	if err != nil || i < 0 {
		return "", false, err
	}
	name := types.QuoteIdentifier(all[i].Name)
	visible, _, err := in.relationOID(ctx, catalog.Name{Object: all[i].Name})
	if visible != relation {
		name = types.QuoteIdentifier(all[i].SchemaName) + "." + name
	}
	return name, err == nil, err
}

// classObject is a relation or an index of the current database.
type classObject struct {
	relation catalog.Relation
	index    *catalog.Index // If set, the object is this index, and relation is its table.
}

func (f classObject) name() string {
	if f.index != nil {
		return f.index.Name
	}
	return f.relation.Head().Name
}

// object finds a relation or an index by its OID.
func (in *Inspector) object(ctx context.Context, oid types.OID) (f classObject, ok bool, err error) {
	x := in.session.Catalog()
	// Indexes come first, because RelationByID asks the store before it reports that there is no relation.
	tables, err := catalog.Find[*catalog.Table](ctx, x, catalog.WithOID(catalog.ID(oid)))
	if err != nil {
		return f, false, err
	}
	for _, t := range tables {
		if i := indexOf(t, catalog.ID(oid)); i != nil {
			return classObject{relation: t, index: i}, true, nil
		}
	}
	r, err := x.Unlocked().RelationByID(ctx, catalog.ID(oid))
	return classObject{relation: r}, r != nil, err
}

// compositeRelation returns a table without storage that stands for the row of a composite type in pg_class. It returns
// nil if the OID is not that of such a row.
func (in *Inspector) compositeRelation(ctx context.Context, oid types.OID) (*catalog.Table, error) {
	all, err := catalog.Find[*catalog.Type](ctx, in.session.Catalog(), catalog.WithOID(catalog.ID(oid)))
	for _, t := range all {
		if oid != 0 && t.RelationID == catalog.ID(oid) {
			header := catalog.Header{ID: t.RelationID, Name: t.Name, Owner: t.Owner}
			return &catalog.Table{Header: header, Schema: t.Schema, Database: t.Database, Columns: t.Columns}, nil
		}
	}
	return nil, err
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

// QualifyType implements types.ObjectFunctions.
func (in *Inspector) QualifyType(ctx context.Context, t *types.T, name string) string {
	return catalog.QualifyBuiltInType(ctx, in.session.Catalog(), t, name)
}

// ObjectName implements the output functions of regclass, regtype, regproc, regprocedure, regnamespace and regrole.
func (in *Inspector) ObjectName(ctx context.Context, reg *types.T, object types.OID) (string, bool, error) {
	x := in.session.Catalog()
	switch reg.OID {
	case types.RegclassOID:
		f, ok, err := in.object(ctx, object)
		if err != nil {
			return "", false, err
		}
		if !ok {
			return in.compositeName(ctx, object)
		}
		name, err := in.relationName(ctx, f)
		return name, err == nil, err
	case types.RegtypeOID:
		t, ok, err := x.TypeByOID(ctx, object)
		if err != nil || !ok {
			return "", false, err
		}
		if t.Domain != 0 && t.Domain != object { // An array of a domain over an array exists only in the catalogs.
			return catalog.ShownTypeName(ctx, x, t) + "[]", true, nil
		}
		return catalog.ShownTypeName(ctx, x, t), true, nil
	case types.RegprocOID, types.RegprocedureOID, types.RegoperOID, types.RegoperatorOID, types.RegcollationOID,
		types.RegconfigOID, types.RegdictionaryOID:
		return in.definitionName(ctx, reg, object)
	case types.RegnamespaceOID:
		d, err := x.SchemaByID(ctx, catalog.ID(object))
		if err != nil || d == nil {
			return "", false, err
		}
		return types.QuoteIdentifier(d.Name), true, nil
	case types.RegroleOID:
		name, ok, err := in.RoleName(ctx, object)
		return types.QuoteIdentifier(name), ok, err
	}
	return "", false, nil
}

// relationName returns a relation's quoted name, which is qualified unless the relation is visible in the search path.
func (in *Inspector) relationName(ctx context.Context, f classObject) (string, error) {
	visible, err := in.visible(ctx, f)
	if err != nil || visible {
		return types.QuoteIdentifier(f.name()), err
	}
	return in.qualifiedName(ctx, f)
}

func (in *Inspector) qualifiedName(ctx context.Context, f classObject) (string, error) {
	schema, err := in.session.Catalog().SchemaByID(ctx, f.relation.SchemaOf())
	if err != nil || schema == nil {
		return types.QuoteIdentifier(f.name()), err
	}
	return types.QuoteIdentifier(schema.Name) + "." + types.QuoteIdentifier(f.name()), nil
}

// visible reports whether the object's unqualified name resolves to the object.
func (in *Inspector) visible(ctx context.Context, f classObject) (bool, error) {
	n := catalog.Name{Object: f.name()}
	if f.index != nil {
		_, index, err := in.session.Catalog().Unlocked().Index(ctx, n)
		return index != nil && index.OID == f.index.OID, err
	}
	r, err := in.session.Catalog().Unlocked().Relation(ctx, n)
	return r != nil && r.Head().ID == f.relation.Head().ID, err
}

// ObjectVisible implements pg_table_is_visible and the related functions. system names the system catalog to which the
// OID belongs.
func (in *Inspector) ObjectVisible(
	ctx context.Context, system string, object types.OID,
) (visible, exists bool, err error) {
	_, isType := types.ByOID(object)
	isOfRoutines := system == "pg_proc" || system == "pg_operator"
	isKnown := (isType && system == "pg_type") || (isOfRoutines && types.MemberByOID(object) != nil)
	if object.IsOfExtension() && isKnown {
		return catalog.IsMemberVisible(ctx, in.session.Catalog(), object), true, nil
	}
	switch system {
	case "pg_class":
		f, ok, err := in.object(ctx, object)
		if err != nil {
			return false, false, err
		}
		if !ok {
			return in.typeVisible(ctx, object) // A composite type also has a row in pg_class.
		}
		visible, err = in.visible(ctx, f)
		return visible, true, err
	case "pg_type":
		if object < types.OID(catalog.FirstUserID) {
			t, ok := types.ByOID(object)
			return ok && catalog.MeansBuiltInType(ctx, in.session.Catalog(), t.Name), ok, nil
		}
		return in.typeVisible(ctx, object)
	case "pg_proc", "pg_operator", "pg_collation", "pg_ts_config", "pg_ts_dict":
		_, isFunction := types.FunctionByOID(object)
		_, isOperator := types.OperatorByOID(object)
		isBuiltInRoutine := (isFunction && system == "pg_proc") || (isOperator && system == "pg_operator")
		if isBuiltInRoutine || (!isOfRoutines && object < types.OID(catalog.FirstUserID)) {
			return true, true, nil
		}
		f, err := in.userDefinition(ctx, object)
		if f == nil || f.Kind().Catalog().String() != system {
			return false, false, err
		}
		return catalog.IsVisible(ctx, in.session.Catalog(), f), true, nil
	case "pg_opclass", "pg_opfamily":
		for _, c := range access.Classes() {
			if c.Extension != "" && c.OID == object { // Each class of an extension is its own family.
				return c.Qualifier(ctx, in.session.Catalog()) == "", true, nil
			}
		}
		fallthrough
	case "pg_conversion", "pg_ts_template":
		description, err := in.describeBuiltIn(ctx, system, object)
		return true, description != "", err
	case "pg_statistic_ext":
		return in.statisticsVisible(ctx, catalog.ID(object))
	}
	// Objects of all other kinds are in pg_catalog, which is always searched.
	return true, true, nil
}

// statisticsVisible reports whether the schema of a statistics object is in the search path.
func (in *Inspector) statisticsVisible(ctx context.Context, oid catalog.ID) (visible, exists bool, err error) {
	x := in.session.Catalog()
	tables, err := catalog.Find[*catalog.Table](ctx, x, catalog.WithOID(oid))
	for _, t := range tables {
		for _, o := range t.Statistics {
			if o.OID == oid {
				path, err := x.SearchPath(ctx)
				return slices.ContainsFunc(path, func(s *catalog.Schema) bool { return s.ID == o.Schema }), true,
					err
			}
		}
	}
	return false, false, err
}

// userDefinition returns the descriptor of the routine, operator or other definition with the given OID, or nil.
func (in *Inspector) userDefinition(ctx context.Context, oid types.OID) (catalog.Definition, error) {
	r, err := in.session.Catalog().Unlocked().RelationByID(ctx, catalog.ID(oid))
	d, _ := r.(catalog.Definition)
	return d, err
}

// userFunction is userDefinition for a routine.
func (in *Inspector) userFunction(ctx context.Context, oid types.OID) (*catalog.Function, error) {
	d, err := in.userDefinition(ctx, oid)
	f, _ := d.(*catalog.Function)
	return f, err
}

// typeVisible reports whether a user-defined type is visible in the search path.
func (in *Inspector) typeVisible(ctx context.Context, oid types.OID) (visible, exists bool, err error) {
	x := in.session.Catalog()
	if id := catalog.RelationOfRowType(oid); id != 0 {
		r, err := x.Unlocked().RelationByID(ctx, id)
		if err != nil || !catalog.HasRowType(r) {
			return false, false, err
		}
		hidden := catalog.IsHiddenByBuiltInType(ctx, x, r.Head().Name)
		found, err := x.Type(ctx, catalog.Name{Object: r.Head().Name})
		return !hidden && found != nil && found.RelationID == id, true, err
	}
	all, err := catalog.Find[*catalog.Type](ctx, x, catalog.WithOID(catalog.ID(oid)))
	if err != nil {
		return false, false, err
	}
	for _, t := range all {
		if types.OID(t.ID) == oid || types.OID(t.ArrayID) == oid || types.OID(t.RelationID) == oid {
			found, err := x.Type(ctx, catalog.Name{Object: t.Name})
			hidden := types.OID(t.RelationID) != oid && catalog.IsHiddenByBuiltInType(ctx, x, t.Name)
			return !hidden && found != nil && found.ID == t.ID, true, err
		}
	}
	return false, false, nil
}

// sharedObject finds a database or a role by its OID. It returns nil if there is none.
func (in *Inspector) sharedObject(ctx context.Context, object types.OID) (catalog.Descriptor, error) {
	x := in.session.Catalog()
	databases, err := x.Databases(ctx)
	if err != nil {
		return nil, err
	}
	for _, d := range databases {
		if types.OID(d.ID) == object {
			return d, nil
		}
	}
	roles, err := x.Roles(ctx)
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

// RoleName returns the name of the role with the given OID, or false if there is none.
func (in *Inspector) RoleName(ctx context.Context, role types.OID) (string, bool, error) {
	d, err := in.sharedObject(ctx, role)
	if err != nil {
		return "", false, err
	}
	if r, ok := d.(*catalog.Role); ok {
		return r.Name, true, nil
	}
	return "", false, nil
}

// RoleByName returns the OID of a role, or false if there is none.
func (in *Inspector) RoleByName(ctx context.Context, name string) (types.OID, bool, error) {
	x := in.session.Catalog()
	if name == catalog.JobRole && x.Names().User == name { // It stands for its sponsor, or else for PUBLIC.
		name = x.Names().Sponsor
		if name == "" {
			return 0, true, nil
		}
	}
	r, err := x.RoleNamed(ctx, name)
	if err != nil || r == nil {
		return 0, false, err
	}
	return types.OID(r.ID), true, nil
}

// DatabaseName returns the name of the database with the given OID, or false if there is none.
func (in *Inspector) DatabaseName(ctx context.Context, database types.OID) (string, bool, error) {
	d, err := in.sharedObject(ctx, database)
	if err != nil {
		return "", false, err
	}
	if d, ok := d.(*catalog.Database); ok {
		return d.Name, true, nil
	}
	return "", false, nil
}

// DatabaseByName returns the OID of a database, or false if there is none.
func (in *Inspector) DatabaseByName(ctx context.Context, name string) (types.OID, bool, error) {
	x := in.session.Catalog()
	d, err := x.DatabaseNamed(ctx, name)
	if err != nil || d == nil {
		return 0, false, err
	}
	return types.OID(d.ID), true, nil
}

// splitQualified splits a possibly qualified and quoted name at its dots, as the reg* types do. It is stricter than the
// splitter for type names in package types, because it rejects empty quoted names and unquoted names that contain white
// space.
func splitQualified(text string) ([]string, bool) {
	var parts []string
	rest := strings.TrimSpace(text)
	for {
		var part string
		if strings.HasPrefix(rest, `"`) {
			end := 1
			for {
				i := strings.IndexByte(rest[end:], '"')
				if i < 0 {
					return nil, false
				}
				end += i + 1
				if end >= len(rest) || rest[end] != '"' {
					break
				}
				end++
			}
			part, rest = strings.ReplaceAll(rest[1:end-1], `""`, `"`), rest[end:]
		} else {
			end := strings.IndexAny(rest, ". \t\n")
			if end < 0 {
				end = len(rest)
			}
			part, rest = strings.ToLower(rest[:end]), rest[end:]
		}
		if part == "" {
			return nil, false
		}
		parts = append(parts, types.TruncateName(part))
		rest = strings.TrimSpace(rest)
		if rest == "" {
			return parts, true
		}
		if rest[0] != '.' {
			return nil, false
		}
		rest = strings.TrimSpace(rest[1:])
	}
}
