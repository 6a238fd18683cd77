package pgcatalog

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
)

// wantedTypes returns the user-defined types and the row types for a scan of pg_type, and the names of their array
// types by the ID of the element type. The row types have no attributes, which pg_type does not show.
func wantedTypes(s *systemtable.Scan) (wanted []*catalog.Type, arrayNames map[catalog.ID]string, _ error) {
	defined, err := s.Types()
	if err != nil {
		return nil, nil, err
	}
	relations, err := s.Relations()
	if err != nil {
		return nil, nil, err
	}
	wanted = append(defined, rowTypesOf(relations)...)
	taken := map[typeName]catalog.ID{}
	var contested []*catalog.Type
	for _, t := range wanted {
		rivals, err := arrayNameRivals(s, t)
		if err != nil {
			return nil, nil, err
		}
		contested = append(contested, rivals...)
	}
	for _, t := range contested {
		taken[typeName{t.Schema, t.Name}] = t.ID
	}
	// As in PostgreSQL, the older type gets the shorter name.
	elements := slices.Concat(contested, wanted)
	slices.SortFunc(elements, func(a, b *catalog.Type) int { return cmp.Compare(a.ID, b.ID) })
	return wanted, nameArrays(elements, taken), nil
}

// rowTypesOf returns the row types of the tables and views among some descriptors, without their attributes.
func rowTypesOf(all []catalog.Relation) (rowTypes []*catalog.Type) {
	for _, r := range all {
		if h := r.Head(); catalog.HasRowType(r) {
			rowTypes = append(rowTypes, &catalog.Type{
				Header: catalog.Header{ID: catalog.RowTypeID(h.ID), Name: h.Name, Owner: h.Owner},
				Schema: r.SchemaOf(), Form: catalog.RowForm, ArrayID: catalog.RowArrayID(h.ID), RelationID: h.ID,
			})
		}
	}
	return rowTypes
}

// arrayNameRivals returns the types that can be in the way of the array type of t. Only a name that starts with an
// underscore can be, and only a long one can be cut to the same array name as another.
func arrayNameRivals(s *systemtable.Scan, t *catalog.Type) ([]*catalog.Type, error) {
	var searches []catalog.Search
	stem := strings.TrimLeft(t.Name, "_")
	if stem != t.Name { // The array type of the stem can need the same name.
		searches = append(searches, catalog.NamedIn(t.Schema, stem))
	}
	for name := "_" + stem; len(name) <= len(t.Name)+maxArrayPrefix; name = "_" + name {
		searches = append(searches, catalog.NamedIn(t.Schema, name))
		if len(name) >= catalog.MaxNameLengthBytes {
			cut := strings.ToValidUTF8(name[:catalog.MaxNameLengthBytes], "")
			searches = append(searches, catalog.NamedLike(cut), catalog.NamedLike(cut[1:]))
		}
	}
	found, err := catalog.Find[catalog.Relation](s.Ctx, s.Resolver, searches...)
	return append(catalog.Only[*catalog.Type](found), rowTypesOf(found)...), err
}

// maxArrayPrefix is the number of underscores up to which arrayNameRivals looks for names that are in the way.
const maxArrayPrefix = 4

// elementsOfArrayNamed returns the searches for the types whose array type can have a name.
func elementsOfArrayNamed(name string) (searches []catalog.Search) {
	search := catalog.Named
	if len(name) > catalog.MaxNameLengthBytes-utf8.UTFMax { // The name may have been cut.
		search = catalog.NamedLike
	}
	for strings.HasPrefix(name, "_") {
		name = name[1:]
		searches = append(searches, search(name), search(arrayNumber.ReplaceAllString(name, "")))
	}
	return searches
}

var arrayNumber = regexp.MustCompile(`_\d+$`)

// typeName is the name of a type in its schema.
type typeName struct {
	schema catalog.ID
	name   string
}

// nameArrays names the array types of the given types, in order. As in PostgreSQL, a name is that of the element type
// after an underscore, cut to the maximum length. It gets a number if an older type has taken it, and another
// underscore if a younger one has.
func nameArrays(elements []*catalog.Type, taken map[typeName]catalog.ID) map[catalog.ID]string {
	names := make(map[catalog.ID]string, len(elements))
	for _, t := range elements {
		stem, suffix := "_"+t.Name, ""
		for number := 1; names[t.ID] == ""; {
			name := strings.ToValidUTF8(stem[:min(len(stem), catalog.MaxNameLengthBytes-len(suffix))], "") + suffix
			switch key := (typeName{t.Schema, name}); {
			case taken[key] == 0:
				taken[key], names[t.ID] = t.ID, name
			case taken[key] > t.ID && len(stem) < catalog.MaxNameLengthBytes:
				stem = "_" + stem
			default:
				suffix, number = "_"+strconv.Itoa(number), number+1
			}
		}
	}
	return names
}
