// Package tablefunc is the extension tablefunc, whose functions run a query and rearrange its rows.
package tablefunc

import (
	"embed"

	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/types"
)

//go:embed functions.tsv
var tables embed.FS

//go:embed install.sql
var script string

func init() {
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: "tablefunc", Versions: []string{"1.0"},
			Comment: "functions that manipulate whole tables, including crosstab",
			Script:  script, OIDs: []types.OIDRange{{First: 15600, Last: 15799}},
			Declarations: []types.Declaration{
				{Traits: types.RetrySafe, Functions: "normal_rand"},
			},
		},
		Tables: tables, Functions: defineTableFunctions,
	})
}
