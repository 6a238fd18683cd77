package catalog

import (
	"reflect"
	"slices"
	"testing"
)

func TestShortcutsNoticeUnlistedFields(t *testing.T) {
	for _, name := range slices.Concat(keepsRowsFields, standInFields) {
		if _, exists := reflect.TypeFor[Table]().FieldByName(name); !exists {
			t.Errorf("Table has no field %s", name)
		}
	}
	old := &Table{}
	for i, c := range []struct {
		changed        *Table
		keeps, standIn bool
	}{
		{&Table{Header: Header{Comment: "new"}, Policies: []Policy{}}, true, true},
		{&Table{Header: Header{Name: "new"}}, false, true},
		{&Table{RowSecurity: true}, true, false},
		{&Table{Database: 7}, false, false},
	} {
		if keepsRows(old, c.changed) != c.keeps || mayStandIn(old, c.changed) != c.standIn {
			t.Errorf("case %d: want keepsRows %t and mayStandIn %t", i, c.keeps, c.standIn)
		}
	}
}
