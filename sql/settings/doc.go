// Package settings defines the run-time parameters of a session, which PostgreSQL calls GUCs: their names, defaults and
// valid values, and their parsed form. Package scope keeps each session's values, and package parameter implements SET,
// RESET and SHOW.
//
// A value goes through three steps:
//
//	SET's arguments ─ Text → text ─ Parameter.Canonical → value as SHOW prints it ─ Values.With → Values
//
// Parameters and Values are immutable, so they are safe for concurrent use, and a rollback only has to restore a
// pointer. Every parameter that a session can change either takes effect, rejects the values that Cairn cannot honor,
// or is documented as having no effect. TestNoSettingIsIgnored enforces that.
//
// # Files
//
//   - settings.tsv lists PostgreSQL's parameters. parameter.go loads them and adds Cairn's own.
//   - parse.go validates and formats values by their type and unit.
//   - values.go defines Values, and the hooks of the parameters that have special syntax or an effect.
//   - monitoring.go has the parameters for logging and statement statistics.
//   - zone.go resolves time zones.
package settings
