package settings

import "strings"

// Hinting holds the parsed values of the parameters of pg_hint_plan.
type Hinting struct {
	// EnableHints is enable_hint, and PrintHints is set unless debug_print is off.
	EnableHints, PrintHints bool
	// These are the severities that parse_messages and message_level name.
	UnfollowedHintLevel, FollowedHintLevel string
}

func hintingParameters() []*Parameter {
	levels := strings.Fields("debug5 debug4 debug3 debug2 debug1 debug log info notice warning")
	severity := func(level string) string { return strings.ToUpper(strings.TrimRight(level, "12345")) }
	list := []*Parameter{{
		Name: "enable_hint", Default: "on", Kind: "bool",
		Description: "Enables the hints in the comments of statements.",
		apply:       func(v *Values, value string) { v.EnableHints = value == "on" },
	}, {
		Name: "enable_hint_table", Default: "off", Kind: "bool",
		Description: "Enables the table of hints, in whose place Cairn has pins.",
	}, {
		Name: "debug_print", Default: "off", Kind: "enum", choices: []string{"off", "on", "detailed", "verbose"},
		Description: "Reports the hints that are followed.",
		apply:       func(v *Values, value string) { v.PrintHints = value != "off" },
	}, {
		Name: "message_level", Default: "log", Kind: "enum", choices: levels,
		Description: "Sets the level of the messages about hints that are followed.",
		apply:       func(v *Values, value string) { v.FollowedHintLevel = severity(value) },
	}, {
		Name: "parse_messages", Default: "warning", Kind: "enum", choices: levels,
		Description: "Sets the level of the messages about hints that are not followed.",
		apply:       func(v *Values, value string) { v.UnfollowedHintLevel = severity(value) },
	}}
	for _, p := range list {
		p.Name, p.Category, p.Context = "pg_hint_plan."+p.Name, "Customized Options", "user"
	}
	return list
}
