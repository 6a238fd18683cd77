// Package builtin links all features into a server. Import it for its side effects.
package builtin

import (
	_ "github.com/cairndb/cairn/sql/feature/cairnviews"
	_ "github.com/cairndb/cairn/sql/jobs/backup"
	_ "github.com/cairndb/cairn/sql/jobs/transfer"
	_ "github.com/cairndb/cairn/sql/jobs/ttl"
	_ "github.com/cairndb/cairn/sql/stream/changefeed"
)
