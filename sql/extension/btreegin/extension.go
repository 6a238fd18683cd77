// Package btreegin is the extension btree_gin, which has operator classes of GIN for ordered types.
package btreegin

import (
	"embed"

	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/types"
)

//go:embed classes.tsv
var tables embed.FS

func init() {
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: "btree_gin", Versions: []string{"1.0", "1.1", "1.2", "1.3"},
			Comment: "support for indexing common datatypes in GIN",
			OIDs:    []types.OIDRange{{First: 15800, Last: 15999}},
		},
		Tables: tables,
	})
}
