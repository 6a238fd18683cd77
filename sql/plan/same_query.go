package plan

import (
	"reflect"

	"github.com/cairndb/cairn/sql/types"
)

// sameSubquery reports whether two subqueries were written alike: they are the
// same but for positions and for the ids of the columns that they make. So a
// subquery in GROUP BY is found again in the select list.
func sameSubquery(a, b *Subquery) bool {
	r := renaming{there: map[ColumnID]ColumnID{}, back: map[ColumnID]ColumnID{}}
	for _, s := range []*Subquery{a, b} {
		for _, id := range s.Outer {
			r.there[id], r.back[id] = id, id // what is outside has one name
		}
	}
	return r.same(reflect.ValueOf(a).Elem(), reflect.ValueOf(b).Elem())
}

// renaming says which column of one query is which of another.
type renaming struct{ there, back map[ColumnID]ColumnID }

func (r renaming) column(a, b ColumnID) bool {
	to, known := r.there[a]
	from, taken := r.back[b]
	if !known && !taken {
		r.there[a], r.back[b] = b, a
		return true
	}
	return known && taken && to == b && from == a
}

// same walks two trees of this package's structures; what belongs to others is
// compared as EqualScalars does it. Comparing whatever fields there are, it
// finds two queries different at worst where a new kind of field is met.
func (r renaming) same(a, b reflect.Value) bool {
	if a.Type() != b.Type() {
		return false
	}
	switch a.Kind() {
	case reflect.Interface:
		return a.IsNil() && b.IsNil() || !a.IsNil() && !b.IsNil() && r.same(a.Elem(), b.Elem())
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
			if a.Type().Field(i).Name != "Position" && !r.same(a.Field(i), b.Field(i)) {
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
				return false // The binder's FROM items cannot be compared here.
			}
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
