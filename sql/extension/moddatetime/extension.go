// Package moddatetime is the extension moddatetime, whose trigger records when a row was last updated.
package moddatetime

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
			Name: "moddatetime", Versions: []string{"1.0"},
			Comment: "functions for tracking last modification time",
			Script:  script, Untrusted: true,
		},
	})
}
