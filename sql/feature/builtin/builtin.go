// Package builtin links all features into a server. Import it for its side effects.
package builtin

import (
	_ "github.com/cairndb/cairn/sql/feature/branches"
	_ "github.com/cairndb/cairn/sql/feature/cairnviews"
	_ "github.com/cairndb/cairn/sql/feature/extensions"
	_ "github.com/cairndb/cairn/sql/feature/flashback"
	_ "github.com/cairndb/cairn/sql/feature/freespace"
	_ "github.com/cairndb/cairn/sql/feature/inspect"
	_ "github.com/cairndb/cairn/sql/feature/plans"
	_ "github.com/cairndb/cairn/sql/feature/subscriptions"
	_ "github.com/cairndb/cairn/sql/jobs/backup"
	_ "github.com/cairndb/cairn/sql/jobs/consistency"
	_ "github.com/cairndb/cairn/sql/jobs/cron"
	_ "github.com/cairndb/cairn/sql/jobs/transfer"
	_ "github.com/cairndb/cairn/sql/jobs/ttl"
	_ "github.com/cairndb/cairn/sql/jobs/vacuum"
	_ "github.com/cairndb/cairn/sql/session/monitor"
	_ "github.com/cairndb/cairn/sql/stream/changefeed"
	_ "github.com/cairndb/cairn/sql/stream/replication"
)
