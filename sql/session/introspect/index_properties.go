package introspect

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

// The properties are those that each method has in PostgreSQL, because tools use them to decide which clauses an index
// can have.

// IndexMethodProperty implements pg_indexam_has_property.
func (in *Inspector) IndexMethodProperty(method types.OID, property string) (has, known bool) {
	i := slices.IndexFunc(access.Methods, func(m *access.Method) bool { return m.OID == method })
	if i < 0 {
		return false, false
	}
	m := access.Methods[i]
	has, known = map[string]bool{
		"can_order": m.CanOrder, "can_unique": m.CanUnique, "can_multi_col": m.CanMultiColumn,
		"can_exclude": m.CanExclude, "can_include": m.CanInclude,
	}[strings.ToLower(property)]
	return has, known
}

// IndexProperty implements pg_index_has_property if column is 0, and otherwise pg_index_column_has_property.
func (in *Inspector) IndexProperty(
	ctx context.Context, index types.OID, column int, property string,
) (has, known bool, err error) {
	f, ok, err := in.object(ctx, index)
	if err != nil || !ok || f.index == nil || column > len(f.index.Columns)+len(f.index.Stored) {
		return false, false, err
	}
	m := access.MethodOf(f.index)
	var properties map[string]bool
	switch {
	case column == 0:
		properties = map[string]bool{
			"clusterable": m.Clusterable, "index_scan": !m.BitmapOnly,
			"bitmap_scan": !m.IsVector(), "backward_scan": m.CanOrder || m.Name == "hash",
		}
	case column > len(f.index.Columns):
		properties = map[string]bool{"orderable": false, "returnable": true}
	default:
		properties = keyColumnProperties(f.relation.(*catalog.Table), f.index, column-1)
	}
	has, known = properties[strings.ToLower(property)]
	return has, known, nil
}

func keyColumnProperties(t *catalog.Table, ix *catalog.Index, position int) map[string]bool {
	m, key := access.MethodOf(ix), ix.Columns[position]
	class := access.ClassOf(t, ix, position)
	return map[string]bool{
		"asc": m.CanOrder && !key.Descending, "desc": key.Descending,
		"nulls_first": key.NullsFirst, "nulls_last": m.CanOrder && !key.NullsFirst,
		"orderable": m.CanOrder, "search_array": m.CanOrder, "returnable": ix.IsOrdered(),
		"search_nulls":       m.SearchesNulls,
		"distance_orderable": class != nil && class.HasDistance(),
	}
}

// CheckIndexMaintenance implements types.ObjectFunctions. The error is 42P01 if the relation does not exist, 42809 if
// it is not an index of the method, and 42501 if the user does not own it.
func (in *Inspector) CheckIndexMaintenance(ctx context.Context, index types.OID, method string) error {
	f, ok, err := in.object(ctx, index)
	switch {
	case err != nil:
		return err
	case !ok:
		return pgerror.Newf(pgerror.UndefinedTable, "relation with OID %d does not exist", index)
	case f.index == nil:
		return pgerror.Newf(pgerror.WrongObjectType, "%q is not an index", f.relation.Head().Name)
	case f.index.MethodName() != method:
		return pgerror.Newf(pgerror.WrongObjectType, "%q is not a %s index", f.index.Name, strings.ToUpper(method))
	}
	rights, err := in.session.Catalog().Rights(ctx, in.session.Catalog().Names().User)
	if err == nil && !rights.Owns(f.relation) {
		err = pgerror.Newf(pgerror.InsufficientPrivilege, "must be owner of index %s", f.index.Name)
	}
	return err
}
