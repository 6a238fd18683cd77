package systemtable

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// Wanted returns the values to which the query restricts lookup column n, and whether it restricts that column at all.
// n is an index into Definition.Lookups followed by Definition.References.
func (s *Scan) Wanted(n int) ([]types.Datum, bool) { return s.valuesOf(s.table.Virtual.Lookups[n]) }

func (s *Scan) valuesOf(column catalog.ColumnID) ([]types.Datum, bool) {
	for _, c := range s.constraints {
		if c.Column == column {
			return c.Values, true
		}
	}
	return nil, false
}

// WantsID reports whether the query's constraint on lookup column n, which holds an OID, admits the given ID.
func (s *Scan) WantsID(n int, id catalog.ID) bool {
	values, restricted := s.Wanted(n)
	return !restricted || slices.ContainsFunc(values, func(v types.Datum) bool { return v.I == int64(id) })
}

// WantsKind reports whether the query's constraint on Definition.Kind admits any of some characters.
func (s *Scan) WantsKind(kinds string) bool {
	values, restricted := s.valuesOf(s.table.Virtual.Kind)
	isWanted := func(v types.Datum) bool { return strings.ContainsAny(v.S, kinds) }
	return !restricted || slices.ContainsFunc(values, isWanted)
}

// Uses reports whether the query uses any of the named columns. The values of unused columns need not be computed.
func (s *Scan) Uses(columns ...string) bool {
	return slices.ContainsFunc(s.used, func(id catalog.ColumnID) bool {
		return slices.Contains(columns, s.table.Columns[id-1].Name)
	})
}

// HasWholeSchemas reports whether Relations and the like have returned all descriptors of each schema of which they
// have returned any. One of them must have been called.
func (s *Scan) HasWholeSchemas() bool { return !s.partial }

// Relations returns the tables, views and sequences from which the rows that the query wants can come, ordered by ID.
// It may return others too. Tables, Types, Functions and Schemas do the same for other kinds of descriptors.
func (s *Scan) Relations() ([]catalog.Relation, error) {
	all, err := candidates(s, s.Resolver.Relations)
	return slices.DeleteFunc(all, func(r catalog.Relation) bool { return r.Kind().Catalog() != catalog.PgClass }), err
}

// Tables is like Relations for the tables and materialized views that have storage.
func (s *Scan) Tables() ([]*catalog.Table, error) {
	all, err := s.Relations()
	return slices.DeleteFunc(catalog.Only[*catalog.Table](all), (*catalog.Table).IsVirtual), err
}

// Types is like Relations for user-defined types.
func (s *Scan) Types() ([]*catalog.Type, error) { return candidates(s, s.Resolver.Types) }

// Schemas is like Relations for schemas.
func (s *Scan) Schemas() ([]*catalog.Schema, error) { return candidates(s, s.Resolver.Schemas) }

// Functions is like Relations for routines.
func (s *Scan) Functions() ([]*catalog.Function, error) {
	return candidates(s, s.Resolver.AllFunctions)
}

// BuiltInFunctions returns the descriptions of the built-in functions, including the members of installed extensions,
// that the query may want. A lookup column that is restricted must hold the OIDs or the names of functions.
func (s *Scan) BuiltInFunctions() (functions []*catalog.Function, _ error) {
	schemas, restricted := s.wantedSchemas()
	isWanted := func(schema catalog.ID) bool { return !restricted || slices.Contains(schemas, schema) }
	installed, err := catalog.InstalledExtensions(s.Ctx, s.Resolver)
	if err != nil {
		return nil, err
	}
	wanted := map[*types.Extension]bool{}
	for _, f := range installed {
		wanted[types.ExtensionNamed(f.Name)] = isWanted(f.Schema)
	}
	wanted[nil] = isWanted(catalog.PgCatalogSchemaID) // for the functions of no extension
	for _, o := range types.AllFunctions() {
		if o.Unlisted || !s.wantsFunction(o) || !wanted[o.OID.Extension()] {
			continue
		}
		f, err := catalog.BuiltInFunction(s.Ctx, s.Resolver, o)
		if err != nil {
			return nil, err
		}
		if f != nil {
			functions = append(functions, f)
		}
	}
	return functions, nil
}

func (s *Scan) wantsFunction(o *types.Overload) bool {
	matches := func(v types.Datum) bool { return v.S == o.Name || v.I == int64(o.OID) }
	for n := range s.table.Virtual.Lookups {
		if values, restricted := s.Wanted(n); restricted && !slices.ContainsFunc(values, matches) {
			return false
		}
	}
	return true
}

// Definitions is like Relations for all kinds of catalog.Definition.
func (s *Scan) Definitions() ([]catalog.Definition, error) {
	return candidates(s, func(ctx context.Context) ([]catalog.Definition, error) {
		return catalog.Find[catalog.Definition](ctx, s.Resolver, catalog.Definitions())
	})
}

// Descriptor returns the descriptor with an ID in the schema that the scan shows, or nil. It takes no lock. An error
// ends the scan.
func (s *Scan) Descriptor(id catalog.ID) catalog.Descriptor {
	if at := slices.IndexFunc(s.recent[:], func(d catalog.Descriptor) bool {
		return d != nil && d.Head().ID == id
	}); at >= 0 {
		return s.recent[at]
	}
	for _, d := range s.Find(catalog.WithOID(id)) {
		if d.Head().ID == id {
			s.Remember(d)
			return d
		}
	}
	return nil
}

// Remember lets the next few calls of Descriptor find d without a search.
func (s *Scan) Remember(d catalog.Descriptor) {
	copy(s.recent[1:], s.recent[:])
	s.recent[0] = d
}

// ReferencedTable returns the table that a foreign key references, in the schema that the scan shows. It takes no lock,
// so that the scan neither waits for a schema change nor blocks one.
func (s *Scan) ReferencedTable(f *catalog.ForeignKey) (*catalog.Table, error) {
	if t, ok := s.Descriptor(f.ReferencedTable).(*catalog.Table); ok {
		return t, nil
	}
	return nil, cmp.Or(s.err, fmt.Errorf("systemtable: foreign key %s references the missing table %d", f.Name,
		f.ReferencedTable))
}

// Find is like Resolver.Find, but an error ends the scan.
func (s *Scan) Find(searches ...catalog.Search) []catalog.Descriptor {
	found, err := s.Resolver.Find(s.Ctx, searches...)
	if s.err == nil {
		s.err = err
	}
	return found
}

// SchemaName returns the name of the schema with an ID.
func (s *Scan) SchemaName(id catalog.ID) types.Datum {
	if schema := s.Descriptor(id); schema != nil {
		return types.String(schema.Head().Name)
	}
	return types.String("")
}

// candidates returns the descriptors of type D that the scan's constraints select, or else those of list.
func candidates[D catalog.Descriptor](s *Scan, list func(context.Context) ([]D, error)) ([]D, error) {
	if !s.searched {
		var searches []catalog.Search
		searches, s.restricted = s.searches()
		if s.restricted {
			s.found = s.Find(searches...)
		}
		s.searched = true
	}
	if !s.restricted {
		return list(s.Ctx)
	}
	return catalog.Only[D](s.found), s.err
}

// searches translates the constraint on the first restricted lookup column, or else the one on the schema.
func (s *Scan) searches() (searches []catalog.Search, restricted bool) {
	isZero := func(v types.Datum) bool { return v.I == 0 }
	for n, column := range s.table.Virtual.Lookups {
		values, restricted := s.Wanted(n)
		isReference := n >= s.firstReference
		if !restricted || (isReference && slices.ContainsFunc(values, isZero)) {
			continue
		}
		for _, v := range values {
			switch {
			case s.table.Columns[column-1].Type.Family != types.IntFamily:
				searches = s.appendNamed(searches, v.S)
			case isReference:
				searches = s.appendRelated(searches, catalog.ID(v.I))
			default:
				searches = append(searches, catalog.WithOID(catalog.ID(v.I)))
			}
		}
		s.partial = true
		return searches, true
	}
	schemas, restricted := s.wantedSchemas()
	for _, id := range schemas {
		searches = append(searches, catalog.Mentioning(id))
	}
	return searches, restricted
}

// wantedSchemas returns the schemas to which the query restricts Definition.Schema, and whether it restricts it at all.
func (s *Scan) wantedSchemas() (ids []catalog.ID, restricted bool) {
	values, restricted := s.valuesOf(s.table.Virtual.Schema)
	for _, v := range values {
		if s.table.Columns[s.table.Virtual.Schema-1].Type.Family == types.IntFamily {
			ids = append(ids, catalog.ID(v.I))
			continue
		}
		for _, d := range catalog.Only[*catalog.Schema](s.Find(catalog.Named(v.S))) {
			ids = append(ids, d.ID)
		}
	}
	return ids, restricted
}

// appendNamed appends the searches for a name in the schemas that the query wants.
func (s *Scan) appendNamed(searches []catalog.Search, name string) []catalog.Search {
	if s.definition.Derived != nil {
		searches = append(searches, s.definition.Derived(name)...)
	}
	schemas, restricted := s.wantedSchemas()
	if !restricted {
		return append(searches, catalog.Named(name))
	}
	for _, schema := range schemas {
		searches = append(searches, catalog.NamedIn(schema, name))
	}
	return searches
}

// appendRelated appends the searches for the descriptor that contains an object, and for all that may refer to it.
func (s *Scan) appendRelated(searches []catalog.Search, oid catalog.ID) []catalog.Search {
	searches = append(searches, catalog.WithOID(oid), catalog.Mentioning(oid))
	for _, owner := range s.Find(catalog.WithOID(oid)) {
		searches = append(searches, catalog.Mentioning(owner.Head().ID))
	}
	return searches
}
