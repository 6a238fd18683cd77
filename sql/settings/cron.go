package settings

// cronParameters returns the parameters of pg_cron, whose scheduler reads those of each database.
func cronParameters() []*Parameter {
	list := []*Parameter{{
		Name: "timezone", Default: "GMT", Kind: "string", Description: "Sets the time zone of the schedules.",
		read: func(text string) (string, error) {
			name, _, err := LoadZone(text)
			return name, err
		},
	}, {
		Name: "log_run", Default: "on", Kind: "bool", Description: "Records each run in cron.job_run_details.",
	}, {
		Name: "launch_active_jobs", Default: "on", Kind: "bool", Description: "Runs the jobs that are active.",
	}, {
		Name: "max_running_jobs", Default: "32", Kind: "integer", minimum: "1", maximum: "1000",
		Description: "Sets how many of a database's jobs can run at once.",
	}, {
		Name: "enable_superuser_jobs", Default: "on", Kind: "bool", Description: "Lets jobs run as superusers.",
	}, {
		Name: "log_statement", Default: "off", Kind: "bool", Description: "Logs the command of each run.",
	}}
	for _, p := range list {
		p.Name, p.Category, p.Context = "cron."+p.Name, "Customized Options", "sighup"
		p.Hidden, p.Stored = true, true
	}
	return list
}
