package pgcatalog

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/extension"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/textsearch"
)

// extensionTables describe the installed and the available extensions.
var extensionTables = map[string]systemtable.Definition{
	"pg_extension": {
		Columns: "oid extname extowner extnamespace extrelocatable extversion extconfig extcondition",
		Rows:    extensionRows,
	},
	"pg_available_extensions": {
		Columns: "name default_version installed_version comment", Rows: availableExtensionRows,
	},
	"pg_available_extension_versions": {
		Columns: "name version installed superuser trusted relocatable schema requires comment",
		Rows:    extensionVersionRows,
	},
}

// installedExtensions maps the built-in extensions of the current database to their descriptors.
type installedExtensions map[*types.Extension]*catalog.Extension

func extensionsOf(s *systemtable.Scan) (installedExtensions, error) {
	all, err := catalog.InstalledExtensions(s.Ctx, s.Resolver)
	installed := installedExtensions{}
	for _, f := range all {
		installed[types.ExtensionNamed(f.Name)] = f
	}
	delete(installed, nil)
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
		var tables, conditions []types.Datum
		for _, c := range f.Configuration {
			if s.Descriptor(c.Relation) != nil {
				tables = append(tables, systemtable.ID(c.Relation))
				conditions = append(conditions, types.String(c.Condition))
			}
		}
		s.Emit(systemtable.ID(f.ID), types.String(f.Name), systemtable.ID(owners[f.Owner]), systemtable.ID(f.Schema),
			types.Bool(f.Relocatable), types.String(f.Release), arrayOrNull(types.OIDType, tables),
			arrayOrNull(types.Text, conditions))
	}
	return err
}

func arrayOrNull(of *types.T, elements []types.Datum) types.Datum {
	if len(elements) == 0 {
		return types.DNull
	}
	return types.ArrayOf(types.NewArray(of, elements))
}

// eachPackage visits the available extensions, each with its version in the current database or "".
func eachPackage(s *systemtable.Scan, visit func(p *extension.Package, installed string)) error {
	all, err := catalog.InstalledExtensions(s.Ctx, s.Resolver)
	if err != nil || s.Session == nil {
		return err
	}
	versions := map[string]string{}
	for _, f := range all {
		versions[f.Name] = f.Release
	}
	return s.Session.EachPackage(s.Ctx, func(p *extension.Package) { visit(p, versions[p.Name]) })
}

func availableExtensionRows(s *systemtable.Scan) error {
	return eachPackage(s, func(p *extension.Package, installed string) {
		s.Emit(types.String(p.Name), systemtable.TextOrNull(p.Control.DefaultVersion),
			systemtable.TextOrNull(installed), systemtable.TextOrNull(p.Control.Comment))
	})
}

func extensionVersionRows(s *systemtable.Scan) error {
	return eachPackage(s, func(p *extension.Package, installed string) {
		paths := p.PathsFrom("")
		for _, version := range p.Versions() {
			if paths[version] == nil {
				continue
			}
			// An update changes neither the schema nor the comment.
			c, first := p.ControlOf(version), p.ControlOf(paths[version][0].To)
			var requires []types.Datum
			for _, name := range c.Requires {
				requires = append(requires, types.String(name))
			}
			s.Emit(types.String(p.Name), types.String(version), types.Bool(version == installed),
				types.Bool(c.Superuser), types.Bool(c.Trusted), types.Bool(c.Relocatable),
				systemtable.TextOrNull(first.Schema), arrayOrNull(types.Name, requires),
				systemtable.TextOrNull(first.Comment))
		}
	})
}

// extensionPrivilegeRows emits the rows of pg_init_privs that the scripts of extensions have caused.
func extensionPrivilegeRows(s *systemtable.Scan) error {
	for _, d := range s.Find(catalog.ContentsOf(s.Resolver.CurrentDatabase().ID)...) {
		for _, initial := range d.Head().Initial {
			a := catalog.AddressOf(d)
			a.Column = initial.Column
			if len(initial.Grants) > 0 && (a.Column == 0 || catalog.ColumnOf(d, a.Column) != nil) {
				object := (&dependencies{s}).shown(a)
				s.Emit(object[1], object[0], object[2], char('e'), aclArray(s, initial.Grants))
			}
		}
	}
	return s.Err()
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
	all, err := catalog.InstalledExtensions(d.Ctx, d.Resolver)
	if err != nil {
		return err
	}
	emitEdges(d, all...) // A search for a linked object does not find the extension that holds the edge.
	for _, f := range all {
		if slices.Contains(f.Requires, catalog.PLpgSQLExtensionID) { // The graph omits what cannot be dropped.
			d.add(catalog.AddressOf(f), catalog.AddressOf(all[0]), catalog.NormalDependency)
		}
	}
	installed, err := extensionsOf(d.Scan)
	member := func(object catalog.Address, e *types.Extension) {
		if f := installed[e]; f != nil {
			d.add(object, catalog.AddressOf(f), catalog.ExtensionDependency)
		}
	}
	member(catalog.Address{Catalog: catalog.PgLanguage, ID: catalog.PLpgSQLLanguageID}, types.PLpgSQL)
	for _, name := range []string{"plpgsql_call_handler", "plpgsql_inline_handler", "plpgsql_validator"} {
		member(catalog.Address{Catalog: catalog.PgProc, ID: catalog.ID(functionNamed(name).I)}, types.PLpgSQL)
	}
	for _, t := range textsearch.Templates() {
		member(catalog.Address{Catalog: catalog.PgTSTemplate, ID: catalog.ID(t)}, types.OID(t).Extension())
	}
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
