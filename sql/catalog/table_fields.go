package catalog

import (
	"reflect"
	"slices"
	"strings"
)

// Two shortcuts let one version of a table stand for another: keepsRows and mayStandIn. Each lists the stored fields
// that may differ, or that it compares by itself. A change of any other field, including a future one, rules it out.
var (
	// commonFields may differ for both.
	commonFields = strings.Fields(`Version Comment MemberOf Grants Granted Initial Fence Guarded Columns Primary Indexes
		Checks ForeignKeys ReferencedBy Statistics NextColumn NextIndex UnresolvedKeys Order Query Unpopulated Foreign
		Incremental MaintainedViews Parameters Tenant Unlogged ReplicaIdentity Publications RewrittenTo Reindexing
		Triggers Inheritance HadAuditedChild Authors OptionalKeys`)
	keepsRowsFields = slices.Concat(commonFields, strings.Fields("Owner RowSecurity ForceRowSecurity Policies"))
	standInFields   = slices.Concat(commonFields,
		strings.Fields("Name Schema Rules Truncations TruncatedWith Flashbacks RestoredFrom"))
)

// differsOnlyIn reports whether two versions of a table agree in all stored fields but the named ones.
func differsOnlyIn(a, b *Table, fields []string) bool {
	return sameExcept(reflect.ValueOf(a).Elem(), reflect.ValueOf(b).Elem(), fields)
}

func sameExcept(a, b reflect.Value, fields []string) bool {
	for i := range a.NumField() {
		field, x, y := a.Type().Field(i), a.Field(i), b.Field(i)
		switch {
		case !field.IsExported(), field.Tag.Get("json") == "-", slices.Contains(fields, field.Name):
		case x.Kind() == reflect.Slice && x.Len() == 0 && y.Len() == 0:
		case field.Anonymous:
			if !sameExcept(x, y, fields) {
				return false
			}
		case !reflect.DeepEqual(x.Interface(), y.Interface()):
			return false
		}
	}
	return true
}
