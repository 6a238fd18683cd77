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

// namedType identifies a user-defined type, or the row type of a relation.
type namedType struct {
	id, array, relation catalog.ID
	typeName
	owner   string
	defined *catalog.Type // nil for a row type
}

// typesOf returns the user-defined types among some descriptors, followed by the row types of some relations.
func typesOf(defined []*catalog.Type, relations []catalog.Relation) []namedType {
	all := make([]namedType, 0, len(defined)+len(relations))
	for _, t := range defined {
		all = append(all, namedType{t.ID, t.ArrayID, t.RelationID, typeName{t.Schema, t.Name}, t.Owner, t})
	}
	for _, r := range relations {
		if h := r.Head(); catalog.HasRowType(r) {
			all = append(all, namedType{
				catalog.RowTypeID(h.ID), catalog.RowArrayID(h.ID), h.ID, typeName{r.SchemaOf(), h.Name}, h.Owner, nil,
			})
		}
	}
	return all
}

// wantedTypes returns the user-defined types and the row types for a scan of pg_type. If the query uses the names of
// their array types, it returns those too, by the ID of the element type.
func wantedTypes(s *systemtable.Scan) (wanted []namedType, arrayNames map[catalog.ID]string, _ error) {
	defined, err := s.Types()
	if err != nil {
		return nil, nil, err
	}
	if !s.WantsKind("bc") { // The query wants neither arrays nor row types.
		return typesOf(defined, nil), nil, nil
	}
	relations, err := s.Relations()
	wanted = typesOf(defined, relations)
	if err != nil || !s.Uses("typname") {
		return wanted, nil, err
	}
	if s.HasWholeSchemas() {
		return wanted, nameArrays(wanted), nil
	}
	elements := slices.Clone(wanted)
	for _, t := range wanted {
		rivals, err := arrayNameRivals(s, t.typeName)
		if err != nil {
			return nil, nil, err
		}
		elements = append(elements, rivals...)
	}
	slices.SortFunc(elements, func(a, b namedType) int { return cmp.Compare(a.id, b.id) })
	return wanted, nameArrays(elements), nil
}

// arrayNameRivals returns the types that can be in the way of the array type of t. Only a name that starts with an
// underscore can be, and only a long one can be cut to the same array name as another.
func arrayNameRivals(s *systemtable.Scan, t typeName) ([]namedType, error) {
	var searches []catalog.Search
	stem := strings.TrimLeft(t.name, "_")
	if stem != t.name { // The array type of the stem can need the same name.
		searches = append(searches, catalog.NamedIn(t.schema, stem))
	}
	for name := "_" + stem; len(name) <= len(t.name)+maxArrayPrefix; name = "_" + name {
		searches = append(searches, catalog.NamedIn(t.schema, name))
		if len(name) >= catalog.MaxNameLengthBytes {
			cut := strings.ToValidUTF8(name[:catalog.MaxNameLengthBytes], "")
			searches = append(searches, catalog.NamedLike(cut), catalog.NamedLike(cut[1:]))
		}
	}
	found, err := catalog.Find[catalog.Relation](s.Ctx, s.Resolver, searches...)
	return typesOf(catalog.Only[*catalog.Type](found), found), err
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

// nameArrays names the array types of some types, which must be ordered by ID. As in PostgreSQL, a name is that of the
// element type after an underscore, cut to the maximum length. It gets a number if an older type has taken it, and
// another underscore if a younger one has.
func nameArrays(elements []namedType) map[catalog.ID]string {
	names, taken := make(map[catalog.ID]string, len(elements)), make(map[typeName]catalog.ID, len(elements))
	for _, t := range elements {
		if strings.HasPrefix(t.name, "_") {
			taken[t.typeName] = t.id
		}
	}
	for _, t := range elements {
		stem, suffix := "_"+t.name, ""
		for number := 1; names[t.id] == ""; {
			name := strings.ToValidUTF8(stem[:min(len(stem), catalog.MaxNameLengthBytes-len(suffix))], "") + suffix
			switch key := (typeName{t.schema, name}); {
			case taken[key] == 0:
				taken[key], names[t.id] = t.id, name
			case taken[key] > t.id && len(stem) < catalog.MaxNameLengthBytes:
				stem = "_" + stem
			default:
				suffix, number = "_"+strconv.Itoa(number), number+1
			}
		}
	}
	return names
}
