package pgcron

import (
	_ "embed"

	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

//go:embed install.sql
var script string

func init() {
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: extensionName, Versions: []string{"1.6"},
			Comment: "Job scheduler for PostgreSQL",
			Script:  script, Schema: "pg_catalog", Untrusted: true,
			// This table names the database in which the jobs run. They must not run in a branch, even if it
			// gets that name.
			UnbranchedTables: []string{"home"},
		},
		Settings: parameters(),
	})
}

// parameters returns the settings, of which the scheduler reads those of each database.
func parameters() []settings.OfExtension {
	list := []settings.OfExtension{{
		Name: "timezone", Default: "GMT", Kind: "string", Description: "Sets the time zone of the schedules.",
		Read: func(text string) (string, error) {
			name, _, err := settings.LoadZone(text)
			return name, err
		},
	}, {
		Name: "log_run", Default: "on", Kind: "bool", Description: "Records each run in cron.job_run_details.",
	}, {
		Name: "launch_active_jobs", Default: "on", Kind: "bool", Description: "Runs the jobs that are active.",
	}, {
		Name: "max_running_jobs", Default: "32", Kind: "integer", Minimum: "1", Maximum: "1000",
		Description: "Sets how many of a database's jobs can run at once.",
	}, {
		Name: "enable_superuser_jobs", Default: "on", Kind: "bool", Description: "Lets jobs run as superusers.",
	}, {
		Name: "log_statement", Default: "off", Kind: "bool", Description: "Logs the command of each run.",
	}}
	for i := range list {
		list[i].Name, list[i].OfDatabase = "cron."+list[i].Name, true
	}
	return list
}
