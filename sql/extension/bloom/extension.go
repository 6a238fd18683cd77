// Package bloom is the extension bloom, whose indexes Cairn stores like hash indexes.
package bloom

import (
	"embed"
	"strconv"

	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

//go:embed classes.tsv
var tables embed.FS

func init() {
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: "bloom", Versions: []string{"1.0"},
			Comment:   "bloom access method - signature file based index",
			Untrusted: true,
		},
		Tables: tables,
		Indexes: access.Support{Methods: []*access.Method{
			{OID: 9003, Name: "bloom", CanMultiColumn: true, BitmapOnly: true, Parameters: parameters()},
		}},
	})
}

// parameters returns those of an index, which are the bits of a signature and of each column in it.
func parameters() access.Parameters {
	const maxColumns = 32
	all := access.Parameters{"length": {Min: 1, Max: 4096}}
	for i := range maxColumns {
		all["col"+strconv.Itoa(i+1)] = access.Bounds{Min: 1, Max: 4095}
	}
	return all
}
