package settings

import (
	"slices"
	"strconv"
	"time"
)

// Monitoring holds the parsed values of the parameters for logging and statement statistics.
type Monitoring struct {
	LogStatement LogLevel
	// LogMinDuration is log_min_duration_statement. A negative value disables it.
	LogMinDuration time.Duration
	// TrackStatements and TrackUtility are pg_stat_statements.track and pg_stat_statements.track_utility.
	TrackStatements, TrackUtility bool
}

// LogLevel is a value of log_statement. Each level includes the statements of the lower ones.
type LogLevel int

// The values of log_statement.
const (
	LogNone LogLevel = iota
	LogDDL
	LogModifications
	LogAll
)

// MaxTrackedStatements is the value of pg_stat_statements.max, which applies to each node.
const MaxTrackedStatements = 5000

func monitoringParameters() []*Parameter {
	list := []*Parameter{{
		Name: "max", Default: strconv.Itoa(MaxTrackedStatements), Context: "postmaster", Kind: "integer",
		minimum: "100", maximum: "1073741823",
		Description: "Shows the number of statements for which each node keeps statistics.",
	}, {
		Name: "save", Default: "off", Context: "sighup", Kind: "bool",
		Description: "Shows whether statement statistics survive a restart.",
	}, {
		Name: "track", Default: "top", Context: "superuser", Kind: "enum", choices: []string{"none", "top", "all"},
		Description: "Sets the statements for which statistics are collected.",
		apply:       func(v *Values, value string) { v.TrackStatements = value != "none" },
	}, {
		Name: "track_planning", Default: "off", Context: "superuser", Kind: "bool",
		Description: "Collects planning time separately from execution time.",
	}, {
		Name: "track_utility", Default: "on", Context: "superuser", Kind: "bool",
		Description: "Collects statistics for utility statements.",
		apply:       func(v *Values, value string) { v.TrackUtility = value == "on" },
	}}
	for _, p := range list {
		p.Name, p.Category = "pg_stat_statements."+p.Name, "Customized Options"
	}
	return list
}

func installLogHooks() {
	level, duration := byName["log_statement"], byName["log_min_duration_statement"]
	level.apply = func(v *Values, value string) { v.LogStatement = LogLevel(slices.Index(level.choices, value)) }
	duration.apply = func(v *Values, value string) {
		ms, _ := duration.readNumber(value)
		v.LogMinDuration = time.Duration(ms * float64(time.Millisecond))
	}
}
