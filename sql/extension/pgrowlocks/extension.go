// Package pgrowlocks is the extension pgrowlocks, which is a script over the functions of sql/feature/inspect.
package pgrowlocks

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
			Name: "pgrowlocks", Versions: []string{"1.2"},
			Comment: "show row-level locking information",
			Script:  script, Untrusted: true,
		},
	})
}
