package plan

import (
	"reflect"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// sameSubquery reports whether two subqueries are equal except for positions, origins and the IDs of the columns that
// they produce. The binder needs this to match a subquery in the select list with one in GROUP BY.
func sameSubquery(a, b *Subquery) bool {
	r := renaming{forward: map[ColumnID]ColumnID{}, backward: map[ColumnID]ColumnID{}}
	for _, s := range []*Subquery{a, b} {
		for _, id := range s.Outer {
			r.forward[id], r.backward[id] = id, id // An outer column has the same ID in both.
		}
	}
	return r.same(reflect.ValueOf(a).Elem(), reflect.ValueOf(b).Elem())
}

// renaming is a one-to-one mapping between the columns of two queries.
type renaming struct{ forward, backward map[ColumnID]ColumnID }

func (r renaming) column(a, b ColumnID) bool {
	to, known := r.forward[a]
	from, taken := r.backward[b]
	if !known && !taken {
		r.forward[a], r.backward[b] = b, a
		return true
	}
	return known && taken && to == b && from == a
}

// same compares two trees of this package's types field by field, and values of other packages as EqualScalars does.
// Reflection makes it safe to add fields: at worst, equal queries are reported as different.
func (r renaming) same(a, b reflect.Value) bool {
	if a.Type() != b.Type() {
		return false
	}
	switch a.Kind() {
	case reflect.Interface:
		if a.IsNil() || b.IsNil() {
			return a.IsNil() == b.IsNil()
		}
		return r.same(a.Elem(), b.Elem())
	case reflect.Pointer:
		return r.samePointer(a, b)
	case reflect.Slice:
		if a.Len() != b.Len() {
			return false
		}
		for i := range a.Len() {
			if !r.same(a.Index(i), b.Index(i)) {
				return false
			}
		}
		return true
	case reflect.Struct:
		for i := range a.NumField() {
			name := a.Type().Field(i).Name
			if name != "Position" && name != "Origin" && !r.same(a.Field(i), b.Field(i)) {
				return false
			}
		}
		return true
	}
	if a.Type() == reflect.TypeFor[ColumnID]() {
		return r.column(ColumnID(a.Int()), ColumnID(b.Int()))
	}
	return a.Comparable() && a.Equal(b)
}

func (r renaming) samePointer(a, b reflect.Value) bool {
	if a.IsNil() || b.IsNil() {
		return a.IsNil() && b.IsNil()
	}
	if a.CanInterface() && b.CanInterface() {
		switch x := a.Interface().(type) {
		case *Constant:
			return EqualScalars(x, b.Interface().(*Constant))
		case *RowOf:
			if x.WholeRowOf != nil {
				// Treat whole-row references as different, because WholeRowOf points into the binder's state, which
				// this package cannot compare.
				return false
			}
		case *catalog.Table: // Each reference to a hierarchy has a descriptor of its own.
			y := b.Interface().(*catalog.Table)
			return x.ID == y.ID && x.Past == y.Past && (x.Hierarchy == nil) == (y.Hierarchy == nil)
		case *catalog.Index:
			return x.ID == b.Interface().(*catalog.Index).ID
		case *types.T:
			return x.Equal(b.Interface().(*types.T))
		case *types.Bound:
			return SameFunction(x, b.Interface().(*types.Bound))
		case *types.BoundCast:
			y := b.Interface().(*types.BoundCast)
			return x.From.Equal(y.From) && x.To.Equal(y.To)
		}
	}
	if a.Type().Elem().PkgPath() != reflect.TypeFor[Subquery]().PkgPath() {
		return a.Pointer() == b.Pointer()
	}
	return r.same(a.Elem(), b.Elem())
}
