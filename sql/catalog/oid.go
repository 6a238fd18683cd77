package catalog

import (
	"hash/fnv"
	"reflect"

	"github.com/cairndb/cairn/sql/types"
)

// DerivedOID returns an OID for an object that stores none, by hashing its kind, its owner and its number within the
// owner. The top bit is set, so that the result does not collide with a descriptor ID.
func DerivedOID(kind byte, owner ID, n int64) ID {
	h := fnv.New32a()
	h.Write([]byte{kind, byte(owner), byte(owner >> 8), byte(owner >> 16), byte(owner >> 24), byte(n), byte(n >> 8)})
	return ID(h.Sum32() | 1<<31)
}

// DefaultOID returns the OID of a column's row in pg_attrdef.
func DefaultOID(relation ID, column ColumnID) ID { return DerivedOID('d', relation, int64(column)) }

// ViewRuleOID returns the OID of the rule that stands for the query of a view or materialized view.
func ViewRuleOID(view ID) ID { return DerivedOID('r', view, 0) }

// visitOIDs calls visit with each stored value of type ID or types.OID in field i of an addressable struct, at any
// depth, and replaces the value if visit returns another. It uses reflection so that a new field of a descriptor cannot
// be forgotten.
func visitOIDs(parent reflect.Value, i int, visit func(ID) ID) {
	field := parent.Field(i)
	switch field.Kind() {
	case reflect.Bool:
	case reflect.Pointer:
		if !field.IsNil() && field.CanInterface() && parent.Type().Field(i).Tag.Get("json") != "-" {
			visitOIDsIn(field.Elem(), visit)
		}
	default:
		if field.CanInterface() {
			visitOIDsIn(field, visit)
		}
	}
}

func visitOIDsIn(v reflect.Value, visit func(ID) ID) {
	switch v.Kind() {
	case reflect.Uint32:
		if t := v.Type(); t == reflect.TypeFor[ID]() || t == reflect.TypeFor[types.OID]() {
			if oid := visit(ID(v.Uint())); oid != ID(v.Uint()) {
				v.SetUint(uint64(oid))
			}
		}
	case reflect.String:
		if v.Type() == reflect.TypeFor[StoredSQL]() {
			visitOIDsInSQL(v, visit)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			visitOIDs(v, i, visit)
		}
	case reflect.Pointer:
		if !v.IsNil() {
			visitOIDsIn(v.Elem(), visit)
		}
	case reflect.Slice, reflect.Array:
		if t := v.Type().Elem(); t.Kind() != reflect.Uint8 && t != reflect.TypeFor[string]() {
			for i := range v.Len() {
				visitOIDsIn(v.Index(i), visit)
			}
		}
	case reflect.Map:
		visitOIDsInMap(v, visit)
	}
}

func visitOIDsInSQL(v reflect.Value, visit func(ID) ID) {
	mapped := StoredSQL(v.String()).Map(func(r *Reference) (changed bool) {
		visitOIDsIn(reflect.ValueOf(r), func(oid ID) ID {
			replacement := visit(oid)
			changed = changed || replacement != oid
			return replacement
		})
		return changed
	})
	if string(mapped) != v.String() {
		v.SetString(string(mapped))
	}
}

// visitOIDsInMap works on copies of the keys and values, which are not addressable. It replaces the map only if an OID
// has changed, because other goroutines may be reading it otherwise.
func visitOIDsInMap(m reflect.Value, visit func(ID) ID) {
	if m.Len() == 0 {
		return
	}
	result, changed := reflect.MakeMap(m.Type()), false
	visited := func(v reflect.Value) reflect.Value {
		c := reflect.New(v.Type()).Elem()
		c.Set(v)
		visitOIDsIn(c, func(oid ID) ID {
			replacement := visit(oid)
			changed = changed || replacement != oid
			return replacement
		})
		return c
	}
	for key, value := range m.Seq2() {
		result.SetMapIndex(visited(key), visited(value))
	}
	if changed {
		m.Set(result)
	}
}
