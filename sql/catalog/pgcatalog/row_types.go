package pgcatalog

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// wantedTypes returns the user-defined types and the row types for a scan of pg_type, and the names of their array
// types by the ID of the element type. The row types have no attributes, which pg_type does not show.
func wantedTypes(s *systemtable.Scan) (wanted []*catalog.Type, arrayNames map[catalog.ID]string, _ error) {
	if oids, restricted := s.Wanted(0); restricted &&
		!slices.ContainsFunc(oids, func(oid types.Datum) bool { return oid.I >= int64(catalog.FirstUserID) }) {
		return nil, nil, nil
	}
	defined, err := s.Resolver.Types(s.Ctx)
	if err != nil {
		return nil, nil, err
	}
	relations, err := s.Resolver.Relations(s.Ctx)
	if err != nil {
		return nil, nil, err
	}
	// Only a name that starts with an underscore can be in the way of an array type, and only a long one can be cut to
	// the same array name as another.
	taken := map[typeName]bool{}
	var contested []*catalog.Type
	add := func(t catalog.Type) {
		mayCollide := strings.HasPrefix(t.Name, "_") || len(t.Name) >= catalog.MaxNameLengthBytes-1
		isWanted := (s.WantsID(0, t.ID) || s.WantsID(0, t.ArrayID)) && wantsTypeOrArrayNamed(s, t.Name)
		if !isWanted && !mayCollide {
			return
		}
		kept := t
		if isWanted {
			wanted = append(wanted, &kept)
		}
		if mayCollide {
			taken[typeName{t.Schema, t.Name}], contested = true, append(contested, &kept)
		}
	}
	for _, t := range defined {
		add(*t)
	}
	for _, r := range relations {
		if h := r.Head(); catalog.HasRowType(r) {
			add(catalog.Type{
				Header: catalog.Header{ID: catalog.RowTypeID(h.ID), Name: h.Name, Owner: h.Owner},
				Schema: r.SchemaOf(), Form: catalog.RowForm, ArrayID: catalog.RowArrayID(h.ID), RelationID: h.ID,
			})
		}
	}
	return wanted, nameArrays(slices.Concat(contested, wanted), taken), nil
}

// wantsTypeOrArrayNamed reports whether the scan's constraint on typname may admit the name of a type or of its array.
func wantsTypeOrArrayNamed(s *systemtable.Scan, name string) bool {
	names, restricted := s.Wanted(1)
	return !restricted || slices.ContainsFunc(names, func(wanted types.Datum) bool {
		return wanted.S == name || strings.HasPrefix(wanted.S, "_") &&
			strings.HasPrefix(strings.TrimLeft(name, "_"), strings.TrimLeft(wanted.S, "_"))
	})
}

// typeName is the name of a type in its schema.
type typeName struct {
	schema catalog.ID
	name   string
}

// nameArrays names the array types of the given types, in order. As in PostgreSQL, a name is that of the element type
// with as many leading underscores as are needed to avoid the taken names, and is cut to the maximum length.
func nameArrays(elements []*catalog.Type, taken map[typeName]bool) map[catalog.ID]string {
	names := make(map[catalog.ID]string, len(elements))
	for _, t := range elements {
		name := t.Name
		for tries := 0; names[t.ID] == ""; tries++ {
			name = "_" + name
			name = strings.ToValidUTF8(name[:min(len(name), catalog.MaxNameLengthBytes)], "")
			if key := (typeName{t.Schema, name}); !taken[key] || tries == catalog.MaxNameLengthBytes {
				taken[key], names[t.ID] = true, name
			}
		}
	}
	return names
}
