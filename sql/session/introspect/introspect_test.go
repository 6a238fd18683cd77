package introspect

import (
	"slices"
	"testing"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

func TestSplitQualified(t *testing.T) {
	for text, want := range map[string][]string{ // nil for an invalid name
		"T":              {"t"},
		` db . "S""x".t`: {"db", `S"x`, "t"},
		`"a.b"`:          {"a.b"},
		"a b":            nil,
		"a.":             nil,
		`""`:             nil,
		`"a`:             nil,
	} {
		if got, ok := splitQualified(text); ok != (want != nil) || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, %t; want %q", text, got, ok, want)
		}
	}
}

func TestConstraintDefinitionOfIndex(t *testing.T) {
	table := &catalog.Table{Columns: []catalog.Column{{ID: 1, Name: "a"}, {ID: 2, Name: "B"}}}
	index := &catalog.Index{
		Columns: []catalog.IndexColumn{{Column: 1}}, Stored: []catalog.ColumnID{2},
		NullsNotDistinct: true, Deferrable: true,
	}
	got, err := New(nil).constraintDefinition(t.Context(), constraint{table: table, index: index}, false)
	if want := `UNIQUE NULLS NOT DISTINCT (a) INCLUDE ("B") DEFERRABLE`; err != nil || got != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}

func TestHasCheckedColumn(t *testing.T) {
	view := &catalog.View{Columns: []catalog.Column{{ID: 1, Name: "a"}}}
	for _, c := range []struct {
		check types.PrivilegeCheck
		want  bool
	}{
		{types.PrivilegeCheck{}, true},
		{types.PrivilegeCheck{ColumnName: "a"}, true},
		{types.PrivilegeCheck{Column: 1}, true},
		{types.PrivilegeCheck{Column: 2}, false},
	} {
		if got, err := hasCheckedColumn(view, c.check); err != nil || got != c.want {
			t.Errorf("%+v: got %t, %v", c.check, got, err)
		}
	}
	_, err := hasCheckedColumn(view, types.PrivilegeCheck{ColumnName: "b"})
	if pgerror.Code(err) != pgerror.UndefinedColumn {
		t.Errorf("unknown column: %v", err)
	}
}
