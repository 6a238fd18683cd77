// Package tsmsystemrows is the extension tsm_system_rows, whose method of TABLESAMPLE limits the rows.
package tsmsystemrows

import (
	"embed"

	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/types"
)

//go:embed functions.tsv
var tables embed.FS

func init() {
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: "tsm_system_rows", Versions: []string{"1.0"},
			Comment: "TABLESAMPLE method which accepts number of rows as a limit",
			OIDs:    []types.OIDRange{{First: 8610, Last: 8610}},
			Declarations: []types.Declaration{
				{Traits: types.RetrySafe, Functions: "system_rows"},
			},
		},
		Tables: tables,
	})
}
