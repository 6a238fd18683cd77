// Package pgstattuple is the extension pgstattuple, which is a script over the functions of sql/feature/inspect.
package pgstattuple

import (
	_ "embed"

	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/types"
)

//go:embed install.sql
var script string

func init() {
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: "pgstattuple", Versions: []string{"1.4", "1.5"},
			Comment: "show tuple-level statistics",
			Script:  script, Untrusted: true,
		},
	})
}
