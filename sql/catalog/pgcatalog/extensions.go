package pgcatalog

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/textsearch"
)

// extensionTables describe the installed and the available extensions.
var extensionTables = map[string]systemtable.Definition{
	"pg_extension": {Columns: "oid extname extowner extnamespace extrelocatable extversion", Rows: extensionRows},
	"pg_available_extensions": {
		Columns: "name default_version installed_version comment", Rows: availableExtensionRows,
	},
	"pg_available_extension_versions": {
		Columns: "name version installed superuser trusted relocatable schema requires comment",
		Rows:    extensionVersionRows,
	},
}

// installedExtensions maps the extensions of the current database to their descriptors.
type installedExtensions map[*types.Extension]*catalog.Extension

func extensionsOf(s *systemtable.Scan) (installedExtensions, error) {
	all, err := catalog.InstalledExtensions(s.Ctx, s.Resolver)
	installed := installedExtensions{}
	for _, f := range all {
		installed[types.ExtensionNamed(f.Name)] = f
	}
	return installed, err
}

// schemaOf returns the schema of a built-in type, function or operator. It returns false for a member of an extension
// that the database cannot use.
func (installed installedExtensions) schemaOf(object types.OID) (types.Datum, bool) {
	e := object.Extension()
	if f := installed[e]; f != nil {
		return systemtable.ID(f.Schema), true
	}
	return systemtable.ID(catalog.PgCatalogSchemaID), e == nil
}

func extensionRows(s *systemtable.Scan) error {
	all, err := catalog.InstalledExtensions(s.Ctx, s.Resolver)
	if err != nil {
		return err
	}
	owners, err := roleIDs(s)
	for _, f := range all {
		s.Emit(systemtable.ID(f.ID), types.String(f.Name), systemtable.ID(owners[f.Owner]), systemtable.ID(f.Schema),
			types.Bool(f.ID != catalog.PLpgSQLExtensionID), types.String(f.Release))
	}
	return err
}

func availableExtensionRows(s *systemtable.Scan) error {
	installed, err := extensionsOf(s)
	for _, e := range types.Extensions {
		version := types.DNull
		if f := installed[e]; f != nil {
			version = types.String(f.Release)
		}
		s.Emit(types.String(e.Name), types.String(e.DefaultVersion()), version, types.String(e.Comment))
	}
	return err
}

func extensionVersionRows(s *systemtable.Scan) error {
	installed, err := extensionsOf(s)
	for _, e := range types.Extensions {
		schema, requires := types.DNull, types.DNull
		if e == types.PLpgSQL {
			schema = types.String(catalog.PgCatalogSchemaName)
		}
		if e.Requires != "" {
			requires = types.ArrayOf(types.NewArray(types.Name, []types.Datum{types.String(e.Requires)}))
		}
		for _, version := range e.Versions {
			s.Emit(types.String(e.Name), types.String(version),
				types.Bool(installed[e] != nil && installed[e].Release == version), types.Bool(true),
				types.Bool(!e.Untrusted), types.Bool(e != types.PLpgSQL), schema, requires, types.String(e.Comment))
		}
	}
	return err
}

// castExtension returns the extension to which a built-in cast belongs, or nil.
func castExtension(c types.CatalogCast) *types.Extension {
	if e := c.From.Extension(); e != nil {
		return e
	}
	return c.To.Extension()
}

// memberAddress returns the address of a built-in function or operator of an extension.
func memberAddress(o *types.Overload) catalog.Address {
	if o.IsOperator() {
		return catalog.Address{Catalog: catalog.PgOperator, ID: catalog.ID(o.OID)}
	}
	return catalog.Address{Catalog: catalog.PgProc, ID: catalog.ID(o.OID)}
}

// ofExtensions adds the dependencies of the installed extensions and of their built-in members.
func (d *dependencies) ofExtensions() error {
	installed, err := extensionsOf(d.Scan)
	for _, e := range types.Extensions {
		// A search for a linked object does not find the extension that holds the edge.
		if f := installed[e]; f != nil {
			emitEdges(d, f)
		}
	}
	member := func(object catalog.Address, e *types.Extension) {
		if f := installed[e]; f != nil {
			d.add(object, catalog.AddressOf(f), catalog.ExtensionDependency)
		}
	}
	member(catalog.Address{Catalog: catalog.PgLanguage, ID: plpgsqlLanguage}, types.PLpgSQL)
	for _, name := range []string{"plpgsql_call_handler", "plpgsql_inline_handler", "plpgsql_validator"} {
		member(catalog.Address{Catalog: catalog.PgProc, ID: catalog.ID(functionNamed(name).I)}, types.PLpgSQL)
	}
	template := types.OID(textsearch.UnaccentTemplate)
	member(catalog.Address{Catalog: catalog.PgTSTemplate, ID: catalog.ID(template)}, template.Extension())
	if len(installed) == 1 || !d.mayWantMembers(installed) {
		return err
	}
	for _, t := range types.All() {
		if e := t.OID.Extension(); t.Elem == nil {
			member(catalog.TypeAddress(catalog.ID(t.OID)), e)
		} else if installed[e] != nil {
			d.add(catalog.TypeAddress(catalog.ID(t.OID)), catalog.TypeAddress(catalog.ID(t.Elem.OID)),
				catalog.InternalDependency)
		}
	}
	for _, list := range [][]*types.Overload{types.AllFunctions(), types.AllOperators()} {
		for _, o := range list {
			member(memberAddress(o), o.OID.Extension())
		}
	}
	for _, c := range access.Classes() {
		if c.Extension != "" {
			member(catalog.Address{Catalog: catalog.PgOpclass, ID: catalog.ID(c.OID)},
				types.ExtensionNamed(c.Extension))
			member(catalog.Address{Catalog: catalog.PgOpfamily, ID: catalog.ID(c.Family)},
				types.ExtensionNamed(c.Extension))
		}
	}
	for _, m := range access.Methods {
		if m.Extension != "" {
			member(catalog.Address{Catalog: catalog.PgAm, ID: catalog.ID(m.OID)}, types.ExtensionNamed(m.Extension))
		}
	}
	for i, c := range types.AllCasts() {
		member(catalog.Address{Catalog: catalog.PgCast, ID: catalog.ID(firstCastOID + i)}, castExtension(c))
	}
	return err
}

// mayWantMembers reports whether the constraints of a scan of pg_depend admit rows about built-in members.
func (d *dependencies) mayWantMembers(installed installedExtensions) bool {
	for n := range 2 { // objid and refobjid
		ids, restricted := d.Wanted(n)
		if restricted && !slices.ContainsFunc(ids, func(id types.Datum) bool {
			for _, f := range installed {
				if int64(f.ID) == id.I {
					return true
				}
			}
			return id.I < int64(catalog.FirstUserID)
		}) {
			return false
		}
	}
	return true
}
