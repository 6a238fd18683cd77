// Package pgstatstatements is the extension pg_stat_statements, which is a script over Cairn's own statistics.
package pgstatstatements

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
			Name: "pg_stat_statements", Versions: []string{"1.10", "1.11"},
			Comment: "track planning and execution statistics of all SQL statements executed",
			Script:  script, Untrusted: true,
		},
	})
}
