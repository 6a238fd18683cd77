package pgcatalog

import (
	"cmp"
	_ "embed"
	"slices"
	"strconv"
	"sync"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/pgdata"
)

//go:embed descriptions.tsv
var descriptionData string

// builtInComment is a row of descriptions.tsv.
type builtInComment struct {
	class, object catalog.ID
	text          string
}

// builtInComments returns the rows of descriptions.tsv, in the order of their objects' OIDs.
var builtInComments = sync.OnceValue(func() (all []builtInComment) {
	for _, f := range pgdata.Rows(descriptionData) {
		class, _ := strconv.Atoi(f[0]) // The file is generated.
		object, _ := strconv.Atoi(f[1])
		all = append(all, builtInComment{catalog.ID(class), catalog.ID(object), f[2]})
	}
	return all
})

// BuiltInComment returns the comment on a built-in access method, collation, language, operator or type. system names
// the object's catalog.
func BuiltInComment(system string, object catalog.ID) (string, bool) {
	all := builtInComments()
	i, found := slices.BinarySearchFunc(all, object, func(c builtInComment, id catalog.ID) int {
		return cmp.Compare(c.object, id)
	})
	if t := systemCatalogs[system]; !found || t == nil || t.ID != all[i].class {
		return "", false
	}
	return all[i].text, true
}

// builtInDescriptionRows emits the comments on built-in objects that the database has not replaced.
func builtInDescriptionRows(s *systemtable.Scan) {
	replaced := s.Resolver.CurrentDatabase().Comments
	for _, c := range builtInComments() {
		isReplaced := func(own catalog.BuiltInComment) bool { return catalog.ID(own.Object) == c.object }
		if s.WantsID(0, c.object) && !slices.ContainsFunc(replaced, isReplaced) {
			s.Emit(systemtable.ID(c.object), systemtable.ID(c.class), types.Int(0), types.String(c.text))
		}
	}
}

func descriptionRows(s *systemtable.Scan) error {
	row := func(object catalog.ID, class catalog.Catalog, column int, text string) {
		if text != "" {
			s.Emit(systemtable.ID(object), class.Datum(), types.Int(int64(column)), types.String(text))
		}
	}
	partRow := func(p catalog.Part) { row(p.ID, p.Catalog, 0, *p.Comment) }
	builtInDescriptionRows(s)
	schemas, err := s.Schemas()
	if err != nil {
		return err
	}
	for _, x := range schemas {
		row(x.ID, catalog.PgNamespace, 0, x.Comment)
	}
	userTypes, err := s.Types()
	if err != nil {
		return err
	}
	for _, t := range userTypes {
		row(t.ID, catalog.PgType, 0, t.Comment)
		for i, c := range t.Columns {
			if !c.Dropped {
				row(t.RelationID, catalog.PgClass, i+1, c.Comment)
			}
		}
		catalog.VisitNamedParts(t, partRow)
	}
	definitions, err := s.Definitions()
	if err != nil {
		return err
	}
	for _, f := range definitions {
		row(f.Head().ID, f.Kind().Catalog(), 0, f.Head().Comment)
	}
	catalog.VisitNamedParts(s.Resolver.CurrentDatabase(), partRow)
	for _, c := range s.Resolver.CurrentDatabase().Comments {
		system, err := s.Resolver.Relation(s.Ctx, catalog.Name{Schema: catalog.PgCatalogSchemaName, Object: c.Catalog})
		if err != nil {
			return err
		}
		row(catalog.ID(c.Object), catalog.Catalog(system.Head().ID), 0, c.Text)
	}
	extensions, err := catalog.InstalledExtensions(s.Ctx, s.Resolver)
	if err != nil {
		return err
	}
	for _, f := range extensions {
		if f.Version == 0 { // The others are among the definitions.
			row(f.ID, catalog.PgExtension, 0, f.Comment)
		}
	}
	all, err := s.Relations()
	if err != nil {
		return err
	}
	for _, r := range all {
		row(r.Head().ID, catalog.PgClass, 0, r.Head().Comment)
		switch r := r.(type) {
		case *catalog.View:
			for i, c := range r.Columns {
				row(r.ID, catalog.PgClass, i+1, c.Comment)
			}
		case *catalog.Table:
			for i, c := range r.Attributes() {
				if !c.Dropped {
					row(r.ID, catalog.PgClass, i+1, c.Comment)
				}
			}
		}
		catalog.VisitNamedParts(r, partRow)
	}
	return largeObjectDescriptionRows(s)
}
