package introspect

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/system/pgcatalog"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/textsearch"
)

// namedByRegType has the catalogs whose objects are described by a kind and by their name as a reg* type prints it.
var namedByRegType = map[string]struct {
	kind string
	reg  *types.T
}{
	"pg_type": {"type", types.Regtype}, "pg_proc": {"function", types.Regprocedure},
	"pg_operator": {"operator", types.Regoperator}, "pg_collation": {"collation", types.Regcollation},
	"pg_namespace": {"schema", types.Regnamespace}, "pg_authid": {"role", types.Regrole},
	"pg_ts_config": {"text search configuration", types.Regconfig},
	"pg_ts_dict":   {"text search dictionary", types.Regdictionary},
}

// DescribeObject implements types.ObjectFunctions. The error is 22023 if class is not a system catalog.
func (in *Inspector) DescribeObject(ctx context.Context, class, object types.OID, column int32) (string, bool, error) {
	x := in.session.Catalog()
	system, err := x.Unlocked().RelationByID(ctx, catalog.ID(class))
	if system == nil || system.SchemaOf() != catalog.PgCatalogSchemaID {
		return "", false, cmp.Or[error](err,
			pgerror.Newf(pgerror.InvalidParameterValue, "unrecognized object class: %d", class))
	}
	if by, ok := namedByRegType[system.Head().Name]; ok {
		name, exists := in.regText(ctx, by.reg, object)
		if isRaw := by.reg == types.Regnamespace || by.reg == types.Regrole; isRaw && strings.HasPrefix(name, `"`) {
			name = strings.ReplaceAll(name[1:len(name)-1], `""`, `"`)
		}
		return by.kind + " " + name, exists, nil
	}
	if text, err := in.describeBuiltIn(ctx, system.Head().Name, object); text != "" || err != nil {
		return text, err == nil, err
	}
	holders, err := x.Find(ctx, catalog.WithOID(catalog.ID(object)))
	wanted := pgcatalog.Address{Class: catalog.Catalog(class), ID: catalog.ID(object), Column: int(column)}
	for _, d := range holders {
		if f, ok := d.(catalog.Definition); ok && wanted.Class == d.Kind().Catalog() {
			return catalog.DescribeDefinition(ctx, x, f), true, nil
		}
		if text, err := in.describeUnlisted(ctx, d, wanted); text != "" || err != nil {
			return text, err == nil, err
		}
		for _, o := range pgcatalog.ObjectsOf(d, func(catalog.ID) catalog.Descriptor { return nil }) {
			if o.Address == wanted {
				return in.describePart(ctx, d, o), true, nil
			}
		}
	}
	return "", false, err
}

// regText prints an OID as a reg* type, and reports whether there is such an object.
func (in *Inspector) regText(ctx context.Context, reg *types.T, object types.OID) (string, bool) {
	text := reg.Text(in.session.BindContext(ctx, in.session.Catalog()).Types, types.Int(int64(object)))
	return text, strings.Trim(text, "-0123456789") != ""
}

// describeUnlisted describes an object of a descriptor for which pgcatalog.ObjectsOf does not suffice. It returns ""
// for any other.
func (in *Inspector) describeUnlisted(ctx context.Context, d catalog.Descriptor, a pgcatalog.Address) (string, error) {
	x, name := in.session.Catalog(), catalog.NameOfPart(d, a.ID)
	whole := d.Head().Name
	if d.Kind() == catalog.TableKind {
		whole, _ = in.regText(ctx, types.Regclass, types.OID(d.Head().ID))
	}
	whole = catalog.KindName(d) + " " + whole
	switch t, isTable := d.(*catalog.Table); {
	case isTable && a.Class == catalog.PgClass && a.Column < 0 && -a.Column <= len(catalog.SystemColumns()):
		return "column " + catalog.SystemColumns()[-1-a.Column].Name + " of " + whole, nil
	case d.Kind() == catalog.DatabaseKind:
		if p, ok := catalog.PartAt(d, catalog.Address{Catalog: a.Class, ID: a.ID}); ok {
			return p.Noun + " " + name, nil
		}
	case name != "" && a.Class == catalog.PgTrigger && isTable:
		return "trigger " + name + " on " + whole, nil
	case name != "" && a.Class == catalog.PgConstraint && isTable:
		return "constraint " + name + " on " + whole, nil
	case a.Class == catalog.PgPublicationRel || a.Class == catalog.PgPublicationNamespace:
		for i := 0; catalog.MembershipsOf(d) != nil && i < len(*catalog.MembershipsOf(d)); i++ {
			if m := (*catalog.MembershipsOf(d))[i]; m.OID == a.ID {
				database, err := x.Find(ctx, catalog.WithOID(m.Publication))
				if len(database) == 0 {
					return "", err
				}
				name = catalog.NameOfPart(database[0], m.Publication)
				return "publication of " + whole + " in publication " + name, nil
			}
		}
	case a.Class == catalog.PgStatisticExt && isTable:
		for _, o := range t.Statistics {
			if o.OID != a.ID {
				continue
			}
			path, err := x.SearchPath(ctx)
			name := types.QuoteIdentifier(o.Name)
			if !slices.ContainsFunc(path, func(s *catalog.Schema) bool { return s.ID == o.Schema }) {
				schema, _ := in.regText(ctx, types.Regnamespace, types.OID(o.Schema))
				name = schema + "." + name
			}
			return "statistics object " + name, err
		}
	}
	return "", nil
}

// describePart describes one of the objects of a descriptor, such as a table, one of its indexes or a column.
func (in *Inspector) describePart(ctx context.Context, d catalog.Descriptor, o pgcatalog.Object) string {
	relation := func(kind string, id catalog.ID) string {
		name, _ := in.regText(ctx, types.Regclass, types.OID(id))
		return kind + " " + name
	}
	switch kind, isColumn := strings.CutSuffix(o.Type, " column"); {
	case isColumn:
		return "column " + o.Own + " of " + relation(kind, o.ID)
	case kind == "default value":
		return "default value for column " + o.Own + " of " + relation(catalog.KindName(d), d.Head().ID)
	case kind == "domain constraint":
		return "constraint " + o.Own
	case kind == "extension":
		return kind + " " + o.Own
	case o.Of != "":
		return strings.TrimPrefix(kind, "table ") + " " + o.Own + " on " + relation(catalog.KindName(d), d.Head().ID)
	default:
		return relation(kind, o.ID)
	}
}

// describeBuiltIn describes an object that has neither a reg* type nor a stored descriptor. It returns "" for others.
func (in *Inspector) describeBuiltIn(ctx context.Context, system string, object types.OID) (string, error) {
	x := in.session.Catalog()
	switch system {
	case "pg_extension":
		installed, err := catalog.InstalledExtensions(ctx, x)
		for _, f := range installed {
			if f.ID == catalog.ID(object) {
				return catalog.DescribeDefinition(ctx, x, f), nil
			}
		}
		return "", err
	case "pg_database":
		if name, ok, err := in.DatabaseName(ctx, object); ok || err != nil {
			return "database " + name, err
		}
	case "pg_largeobject":
		o, err := x.ReadLargeObject(ctx, catalog.ID(object))
		if o == nil {
			return "", err
		}
		return catalog.Describe(o), nil
	case "pg_language", "pg_tablespace":
		o, err := in.unqualifiedObject(ctx, system, object, nil)
		if o == nil {
			return "", err
		}
		return catalog.Describe(o), nil
	case "pg_cast":
		if c, ok := pgcatalog.BuiltInCast(catalog.ID(object)); ok {
			from, _ := in.regText(ctx, types.Regtype, c.From)
			to, _ := in.regText(ctx, types.Regtype, c.To)
			return "cast from " + from + " to " + to, nil
		}
	case "pg_conversion":
		if name := pgcatalog.ConversionName(object); name != "" {
			return "conversion " + name, nil
		}
	case "pg_ts_template":
		if name := textsearch.Template(object).String(); name != "" {
			return "text search template " + catalog.ExtensionQualifier(ctx, x, object) + name, nil
		}
	case "pg_opclass", "pg_opfamily":
		for _, c := range access.Classes() {
			method := " for access method " + c.Method.Name
			if system == "pg_opclass" && c.OID == object {
				return "operator class " + c.Qualifier(ctx, x) + c.Name + method, nil
			} else if system == "pg_opfamily" && c.Family == object {
				return "operator family " + c.Qualifier(ctx, x) + c.FamilyName + method, nil
			}
		}
	}
	return "", nil
}
