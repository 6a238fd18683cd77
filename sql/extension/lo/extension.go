// Package lo is the extension lo, which has a domain and a trigger for references to large objects.
package lo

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
			Name: "lo", Versions: []string{"1.1"},
			Comment: "Large Object maintenance",
			Script:  script,
		},
	})
}
