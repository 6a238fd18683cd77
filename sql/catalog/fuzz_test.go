package catalog

import (
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/types"
)

// FuzzDescriptors checks that no descriptor and no statistics in a backup cause a panic when they are loaded.
func FuzzDescriptors(f *testing.F) {
	for kind := range Kind(32) {
		if kind.New() != nil {
			encoded, _ := encode(kind.New())
			f.Add(encoded)
		}
	}
	table, err := encode(&Table{
		Header: Header{ID: 7, Name: "t"}, Columns: []Column{{ID: 1, Name: "k", Type: types.Int4}},
		Primary: Index{ID: 1, Columns: []IndexColumn{{Column: 1}}},
	})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(table)
	f.Add([]byte(`{"columns":[{"oid":23,"common":["AAAAAQ=="],"shares":[1]}],"groups":[{"columns":[1],"types":[23]}]}`))
	f.Fuzz(func(_ *testing.T, value []byte) {
		_, _ = NewDetachedImage([]kvpb.KeyValue{{Value: value}})
		_, _ = decodeContent(value)
	})
}
