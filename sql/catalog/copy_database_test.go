package catalog

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/types"
)

// fillOIDs gives every slice, map and pointer in a stored value an element, and sets every number that may be an OID.
func fillOIDs(t *testing.T, v reflect.Value, path string, oid ID) {
	switch v.Kind() {
	case reflect.Struct:
		if v.Type() == reflect.TypeFor[Pin]() { // Its IDs are hashes of names, which a copy has too.
			return
		}
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.IsExported() && f.Tag.Get("json") != "-" {
				fillOIDs(t, v.Field(i), path+"."+f.Name, oid)
			}
		}
	case reflect.Pointer, reflect.Slice, reflect.Map:
		if strings.Count(path, ".") > 8 { // The type is recursive.
			return
		}
		element := reflect.New(v.Type().Elem())
		fillOIDs(t, element.Elem(), path, oid)
		switch v.Kind() {
		case reflect.Pointer:
			v.Set(element)
		case reflect.Slice:
			v.Set(reflect.Append(v, element.Elem()))
		default:
			key := reflect.New(v.Type().Key()).Elem()
			fillOIDs(t, key, path, oid)
			v.Set(reflect.MakeMap(v.Type()))
			v.SetMapIndex(key, element.Elem())
		}
	case reflect.Interface:
		t.Errorf("%s is an interface, in which visitOIDs finds no OIDs", path)
	case reflect.Uint32, reflect.Uint64, reflect.Int64, reflect.Int32, reflect.Int:
		if v.Type() == reflect.TypeFor[ID]() || v.Type() == reflect.TypeFor[types.OID]() {
			v.SetUint(uint64(oid))
		} else if strings.HasSuffix(path, "ID") && v.Type().PkgPath() == "" {
			t.Errorf("%s has the type %s, so a copy of the database would keep its value", path, v.Type())
		}
	}
}

func TestRenumberingReachesEveryOID(t *testing.T) {
	for _, d := range []Descriptor{&Database{}, &Schema{}, &Table{}, &View{}, &Sequence{}, &Type{}, &Function{}} {
		fillOIDs(t, reflect.ValueOf(d).Elem(), reflect.TypeOf(d).String(), 77777)
		OIDMap{77777: 88888}.renumber(d)
		stored, err := json.Marshal(d)
		if err != nil || strings.Contains(string(stored), "77777") || !strings.Contains(string(stored), "88888") {
			t.Errorf("%T was renumbered to %s, %v", d, stored, err)
		}
	}
}

func TestRenumberingStoredSQL(t *testing.T) {
	with := func(id ID) StoredSQL {
		constant := Reference{Address: TypeAddress(ID(types.RegclassOID)),
			Value: &Constant{Parts: []Constant{{Object: id}}}}
		return "SELECT " + StoredColumn(id, 2) + ", '20000'::regclass, NULL::" + constant.SQL()
	}
	v := &View{Query: with(20000)}
	if (OIDMap{20000: 30000}).renumber(v); v.Query != with(30000) {
		t.Errorf("got %q", v.Query)
	}
}

func TestNodeTreesKeepTheirExpressions(t *testing.T) {
	for _, list := range [][]StoredSQL{
		{"1"}, {`'\0'`, `'\\'`}, {StoredColumn(20000, 1) + "," + StoredColumn(20000, 2), StoredColumn(20000, 3)},
	} {
		text := NodeTreeOf(list).S
		if got := FromNodeTree(text); !slices.Equal(got, list) || strings.Contains(text, referenceMark) {
			t.Errorf("%q became %q by way of %q", list, got, text)
		}
	}
}
