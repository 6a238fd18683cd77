// Package tsmsystemtime is the extension tsm_system_time, whose method of TABLESAMPLE limits the time.
package tsmsystemtime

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
			Name: "tsm_system_time", Versions: []string{"1.0"},
			Comment: "TABLESAMPLE method which accepts time in milliseconds as a limit",
			OIDs:    []types.OIDRange{{First: 8611, Last: 8611}},
			Declarations: []types.Declaration{
				{Meaning: types.TimedSample, Traits: types.RetrySafe, Functions: "system_time"},
			},
		},
		Tables: tables,
	})
}
