package fuzzystrmatch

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
			Name: "fuzzystrmatch", Versions: []string{"1.1"},
			Comment: "determine similarities and distance between strings",
			OIDs:    []types.OIDRange{{First: 14800, Last: 14999}},
		},
		Tables: tables, Functions: defineFuzzyMatching,
	})
}
