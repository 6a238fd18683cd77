package backup

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature/backup/archive"
	"github.com/cairndb/cairn/sql/pgerror"
)

// parseName parses the SQL name of a table, which may have a schema.
func parseName(text string) (catalog.Name, error) {
	parts := catalog.SplitIdentifier(text)
	switch {
	case len(parts) == 0 || len(parts) > 2 || len(parts[len(parts)-1]) > catalog.MaxNameLengthBytes:
		return catalog.Name{}, pgerror.Newf(pgerror.InvalidName, "invalid table name %q", text).
			WithHint("Write table or schema.table, and name the database separately.")
	case len(parts) == 1:
		return catalog.Name{Object: parts[0]}, nil
	}
	return catalog.Name{Schema: parts[0], Object: parts[1]}, nil
}

// findTable returns the named table, followed by the other objects that belong to it.
func findTable(im catalog.Image, database catalog.ID, text string) ([]catalog.Descriptor, error) {
	name, err := parseName(text)
	if err != nil {
		return nil, err
	}
	if name.Schema == "" {
		name.Schema = catalog.PublicSchemaName
	}
	d := im.Relation(database, name)
	if d == nil {
		return nil, catalog.UndefinedTable(name)
	}
	if d.Kind() != catalog.TableKind {
		return nil, pgerror.Newf(pgerror.WrongObjectType, "%q is not a table", text)
	}
	// A table comes with its partitions or children, and with the sequences that they own.
	found, ids := []catalog.Descriptor{d}, map[catalog.ID]bool{d.Head().ID: true}
	for i := 0; i < len(found); i++ {
		for _, id := range found[i].(*catalog.Table).Children {
			if child, ok := im.Get(id).(*catalog.Table); ok && !ids[id] {
				found, ids[id] = append(found, child), true
			}
		}
	}
	for _, q := range catalog.Only[*catalog.Sequence](im.All()) {
		if ids[q.OwnerTable] {
			found = append(found, q)
		}
	}
	return found, nil
}

// selection is a scope with its names resolved. A nil set selects everything.
type selection struct {
	Databases map[catalog.ID]bool `json:"databases"`
	Tables    map[catalog.ID]bool `json:"tables"`
}

// selectScope resolves a scope in the schemas at the end and at the start of a backup. A name needs to exist in only
// one of them, so that the last changes of an object can still be backed up after it has been dropped by mistake.
func selectScope(scope archive.Scope, images ...catalog.Image) (s selection, err error) {
	if scope.Database == "" {
		if len(scope.Tables) > 0 {
			return s, errNoDatabase()
		}
		return s, nil
	}
	s.Databases = map[catalog.ID]bool{}
	if len(scope.Tables) > 0 {
		s.Tables = map[catalog.ID]bool{}
	}
	failures, found := make([]error, len(scope.Tables)), make([]bool, len(scope.Tables))
	for _, im := range images {
		var database *catalog.Database
		if database, err = im.Database(scope.Database); err != nil {
			continue
		}
		s.Databases[database.ID] = true
		for i, name := range scope.Tables {
			var objects []catalog.Descriptor
			objects, failures[i] = findTable(im, database.ID, name)
			for _, d := range objects {
				s.Tables[d.Head().ID], found[i] = true, true
			}
		}
	}
	if len(s.Databases) == 0 {
		return s, err
	}
	if i := slices.Index(found, false); i >= 0 {
		return s, failures[i]
	}
	return s, nil
}

// selectNamed selects the objects that are in a scope according to some versions of descriptors. That includes a
// partition that was created and dropped, or a table that had one of the names for a while.
func selectNamed(scope archive.Scope, all []catalog.Descriptor) (s selection) {
	if scope.Database == "" {
		return s
	}
	s.Databases = map[catalog.ID]bool{}
	if len(scope.Tables) > 0 {
		s.Tables = map[catalog.ID]bool{}
	}
	wanted := map[catalog.ID]map[string]bool{} // the names of the tables in each schema
	for before := -1; before != len(s.Databases)+len(s.Tables)+len(wanted); {
		before = len(s.Databases) + len(s.Tables) + len(wanted)
		for _, d := range all {
			s.addIfNamed(scope, d, wanted)
		}
	}
	return s
}

// addTransient adds the objects that were in one of some scopes only between the start and the end of a backup.
func (s selection) addTransient(h *history, scopes ...archive.Scope) error {
	if s.Databases == nil {
		return nil
	}
	all, err := h.descriptors()
	for _, scope := range scopes {
		named := selectNamed(scope, all)
		maps.Copy(s.Databases, named.Databases)
		maps.Copy(s.Tables, named.Tables)
	}
	return err
}

func (s selection) addIfNamed(scope archive.Scope, d catalog.Descriptor, wanted map[catalog.ID]map[string]bool) {
	switch d := d.(type) {
	case *catalog.Database:
		if d.Name == scope.Database || slices.Contains(scope.Displaced, d.Name) {
			s.Databases[d.ID] = true
		}
	case *catalog.Schema:
		for _, text := range scope.Tables {
			name, err := parseName(text)
			if err == nil && s.Databases[d.Database] && cmp.Or(name.Schema, catalog.PublicSchemaName) == d.Name {
				if wanted[d.ID] == nil {
					wanted[d.ID] = map[string]bool{}
				}
				wanted[d.ID][name.Object] = true
			}
		}
	case *catalog.Table:
		if wanted[d.Schema][d.Name] ||
			slices.ContainsFunc(d.Parents, func(id catalog.ID) bool { return s.Tables[id] }) {
			s.Tables[d.ID] = true
		}
	}
}

func errNoDatabase() error {
	return pgerror.New(pgerror.InvalidParameterValue, "the database of the tables must be named")
}

// hasDefinition reports whether the backup stores a descriptor. Even a backup of one table has all definitions of the
// database, because the table may depend on them.
func (s selection) hasDefinition(d catalog.Descriptor) bool {
	return s.Databases == nil || d.Kind() == catalog.RoleKind || s.Databases[d.Head().ID] ||
		s.Databases[catalog.DatabaseOf(d)]
}

// hasData reports whether the backup stores the rows of a table, or the large objects of a database.
func (s selection) hasData(d catalog.Descriptor) bool {
	return s.hasDefinition(d) && (s.Tables == nil || s.Tables[d.Head().ID])
}

// storageOf returns the table that holds an object's data, or nil if it has none.
func storageOf(d catalog.Descriptor) *catalog.Table {
	switch d := d.(type) {
	case *catalog.Database:
		return catalog.LargeObjectTable(d.ID)
	case *catalog.Table:
		return d
	}
	return nil
}

// prefixesOf returns catalog.Table.DataPrefixes for a table that stores rows. t may be nil.
func prefixesOf(t *catalog.Table) [][]byte {
	if t == nil || t.IsPartitioned() {
		return nil
	}
	return t.DataPrefixes()
}

func indexesOf(t *catalog.Table) []*catalog.Index {
	return append([]*catalog.Index{&t.Primary}, t.PublicIndexes()...)
}
