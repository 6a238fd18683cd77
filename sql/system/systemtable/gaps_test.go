package systemtable

import (
	"testing"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
)

func TestEveryGapNeedsItsReason(t *testing.T) {
	table := &catalog.Table{Header: catalog.Header{Name: "t"}, Columns: []catalog.Column{{Name: "a"}, {Name: "b"}}}
	rows := func(*Scan) error { return nil }
	for _, c := range []struct {
		name       string
		definition Definition
		list       string
		valid      bool
	}{
		{"complete", Definition{Columns: "a b", Rows: rows}, "", true},
		{"no definition", Definition{}, "", false},
		{"empty", Definition{}, "empty: A reason.\n\tt\n", true},
		{"empty without a reason", Definition{}, "empty:\n\tt\n", false},
		{"missing column", Definition{Columns: "a", Rows: rows}, "", false},
		{"missing column of a query", Definition{Columns: "a", Query: "SELECT 1"}, "", false},
		{"unset column", Definition{Columns: "a", Rows: rows}, "unset: A reason.\n\tt: b\n", true},
		{"stale entry", Definition{Columns: "a b", Rows: rows}, "unset: A reason.\n\tt: b\n", false},
	} {
		all := parseGaps(c.list)
		_, err := all.complete(table, c.definition)
		if err == nil {
			err = all.unused()
		}
		if (err == nil) != c.valid {
			t.Errorf("%s: error %v", c.name, err)
		}
	}
	refused, err := parseGaps("refused: A reason.\n\tt\n").complete(table, Definition{})
	if err != nil {
		t.Fatal(err)
	}
	if err := refused.Rows(nil); pgerror.Code(err) != pgerror.FeatureNotSupported {
		t.Errorf("reading a refused table: %v", err)
	}
}
