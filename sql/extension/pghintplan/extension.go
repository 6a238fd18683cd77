// Package pghintplan is the extension pg_hint_plan, for compatibility. The planner obeys hints without it.
package pghintplan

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
			Name: "pg_hint_plan", Versions: []string{"1.5", "1.5.1", "1.5.2", "1.6.0", "1.6.1", "1.7.0", "1.7.1"},
			Comment: "optimizer hints in comments",
			Script:  script, Schema: "hint_plan", Untrusted: true,
		},
	})
}
