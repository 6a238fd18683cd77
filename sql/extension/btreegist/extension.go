// Package btreegist is the extension btree_gist, which has distances and operator classes of GiST for ordered types.
package btreegist

import (
	"embed"

	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

//go:embed classes.tsv functions.tsv operators.tsv
var tables embed.FS

func init() {
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: "btree_gist", Versions: []string{"1.2", "1.3", "1.4", "1.5", "1.6", "1.7"},
			Comment: "support for indexing common datatypes in GiST",
			OIDs:    []types.OIDRange{{First: 16000, Last: 16199}},
		},
		Tables: tables, Functions: defineDistances,
		Indexes: access.Support{ExcludesInequality: true},
	})
}
