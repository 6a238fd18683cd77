// Package builtin links all features into a server. Import it for its side effects.
package builtin

import (
	_ "github.com/cairndb/cairn/sql/feature/backup"
	_ "github.com/cairndb/cairn/sql/feature/branches"
	_ "github.com/cairndb/cairn/sql/feature/cairnviews"
	_ "github.com/cairndb/cairn/sql/feature/changefeed"
	_ "github.com/cairndb/cairn/sql/feature/consistency"
	_ "github.com/cairndb/cairn/sql/feature/extensions"
	_ "github.com/cairndb/cairn/sql/feature/flashback"
	_ "github.com/cairndb/cairn/sql/feature/freespace"
	_ "github.com/cairndb/cairn/sql/feature/inspect"
	_ "github.com/cairndb/cairn/sql/feature/subscriptions"
	_ "github.com/cairndb/cairn/sql/feature/transfer"
	_ "github.com/cairndb/cairn/sql/feature/ttl"
	_ "github.com/cairndb/cairn/sql/jobs/cron"
)
