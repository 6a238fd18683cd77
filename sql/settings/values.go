package settings

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/charset"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// Values holds a value for every parameter. It is immutable: SET makes a new Values, and a rollback returns to the old
// one.
type Values struct {
	// values holds the values that have been set, by lower-case name, as SHOW prints them.
	values map[string]string
	bytes  int64 // the size of values

	// The remaining fields are the parsed values of the parameters that Cairn acts on.
	TransactionTimeout                           time.Duration
	StatementTimeout, LockTimeout                time.Duration
	IdleInTransactionTimeout, IdleSessionTimeout time.Duration
	WALSenderTimeout                             time.Duration
	MinMessages                                  int
	Isolation                                    string
	ResultsBuffer                                int   // in bytes
	TempFileLimit                                int64 // in bytes per query; 0 means no limit
	ReadOnly, Deferrable                         bool
	SearchPath                                   []string
	Location                                     *time.Location
	DateStyle                                    datetime.DateStyle
	DateOrder                                    datetime.DateOrder
	IntervalStyle                                datetime.IntervalStyle
	ExtraFloatDigits                             types.ExtraFloatDigits
	ByteaEscape                                  bool
	ApplicationName                              string
	// MySQL is set if the dialect is MySQL's. BackslashEscapes is set if the client has turned
	// standard_conforming_strings off.
	MySQL, BackslashEscapes bool
	ClientEncoding          *charset.Encoding
	Version                 types.PostgresVersion
	// RestrictedKinds is restrict_nonsystem_relation_kind.
	RestrictedKinds catalog.RestrictedKinds
	// Replica is set if session_replication_role is replica.
	Replica bool
	// Disabled holds the planner methods that the enable_* parameters turn off.
	Disabled plan.Methods
	// ForceCustomPlan and ForceGenericPlan are plan_cache_mode.
	ForceCustomPlan, ForceGenericPlan bool
	// Distribute is set unless max_parallel_workers_per_gather is 0, and ForceParallel if debug_parallel_query is on.
	Distribute, ForceParallel bool
	// AdmissionControl is set unless the statements of the session bypass admission control.
	AdmissionControl bool
	// Forwards is forward_transactions.
	Forwards bool
	// SchemaQuota is max_schema_memory in bytes, or negative for the default.
	SchemaQuota int64
	// MaxReservationTime is max_reservation_time.
	MaxReservationTime time.Duration
	Monitoring
	Hinting
	Debugging
}

// MessageLevels lists the levels of client_min_messages in ascending order.
var MessageLevels = []string{"debug5", "debug4", "debug3", "debug2", "debug1", "log", "info", "notice", "warning",
	"error"}

// Defaults returns the default values of all parameters.
func Defaults() *Values {
	v := &Values{values: map[string]string{}}
	for _, p := range sorted {
		if p.apply != nil {
			p.apply(v, p.Default)
		}
	}
	return v
}

// Get returns the value of a parameter as SHOW prints it.
func (v *Values) Get(p *Parameter) string {
	if value, ok := v.values[strings.ToLower(p.Name)]; ok {
		return value
	}
	return p.Default
}

// With returns a copy of v in which one parameter has another value. The value must be in canonical form.
func (v *Values) With(p *Parameter, value string) *Values {
	n := *v
	n.values = maps.Clone(v.values)
	name := strings.ToLower(p.Name)
	if old, ok := n.values[name]; ok {
		n.bytes -= Size(name, old)
	}
	n.values[name] = value
	n.bytes += Size(name, value)
	if p.apply != nil {
		p.apply(&n, value)
	}
	return &n
}

// Without returns a copy of v in which a parameter has not been set.
func (v *Values) Without(p *Parameter) *Values {
	n, name := v.With(p, p.Default), strings.ToLower(p.Name)
	n.bytes -= Size(name, p.Default)
	delete(n.values, name)
	return n
}

// All yields the values that have been set, by lower-case name.
func (v *Values) All() iter.Seq2[string, string] { return maps.All(v.values) }

// Size estimates the memory of a named value in bytes.
func Size(name, value string) int64 { return entryBytes + int64(len(name)+len(value)) }

// entryBytes is the estimated size of a map entry without its strings.
const entryBytes = 96

// Bytes returns the estimated memory of the values that have been set.
func (v *Values) Bytes() int64 { return v.bytes }

// Lookup returns the value that has been set for a lower-case name, or false if the parameter has its default.
func (v *Values) Lookup(name string) (string, bool) {
	value, ok := v.values[name]
	return value, ok
}

// installHooks sets the read and apply functions of the parameters that have them.
func installHooks() {
	apply := func(name string, f func(v *Values, value string)) { byName[strings.ToLower(name)].apply = f }
	read := func(name string, f func(text string) (string, error)) { byName[strings.ToLower(name)].read = f }
	duration := func(name string, field func(v *Values) *time.Duration) {
		p := byName[name]
		apply(name, func(v *Values, value string) {
			ms, _ := p.readNumber(value)
			*field(v) = time.Duration(ms * float64(time.Millisecond))
		})
	}
	read("plpgsql.extra_errors", func(text string) (string, error) { return readChecks("plpgsql.extra_errors", text) })
	read("plpgsql.extra_warnings", func(text string) (string, error) {
		return readChecks("plpgsql.extra_warnings", text)
	})
	duration("transaction_timeout", func(v *Values) *time.Duration { return &v.TransactionTimeout })
	duration("statement_timeout", func(v *Values) *time.Duration { return &v.StatementTimeout })
	duration("lock_timeout", func(v *Values) *time.Duration { return &v.LockTimeout })
	duration("idle_in_transaction_session_timeout", func(v *Values) *time.Duration {
		return &v.IdleInTransactionTimeout
	})
	duration("idle_session_timeout", func(v *Values) *time.Duration { return &v.IdleSessionTimeout })
	apply("forward_transactions", func(v *Values, value string) { v.Forwards = value == "on" })
	duration("max_reservation_time", func(v *Values) *time.Duration { return &v.MaxReservationTime })
	duration("wal_sender_timeout", func(v *Values) *time.Duration { return &v.WALSenderTimeout })
	buffer := byName["results_buffer_size"]
	apply(buffer.Name, func(v *Values, value string) {
		kilobytes, _ := buffer.readNumber(value)
		v.ResultsBuffer = int(kilobytes) << 10
	})
	tempFiles := byName["temp_file_limit"]
	apply(catalog.QuotaSetting, func(v *Values, value string) {
		kilobytes, _ := Builtin(catalog.QuotaSetting).readNumber(value)
		v.SchemaQuota = int64(kilobytes) << 10
	})
	apply(tempFiles.Name, func(v *Values, value string) {
		kilobytes, _ := tempFiles.readNumber(value)
		v.TempFileLimit = max(int64(kilobytes)<<10, 0)
		if kilobytes == 0 {
			v.TempFileLimit = 1 // 0 forbids temporary files, so use a limit that no file fits in.
		}
	})
	apply("client_min_messages", func(v *Values, value string) { v.MinMessages = slices.Index(MessageLevels, value) })
	apply("default_transaction_isolation", func(v *Values, value string) { v.Isolation = value })
	apply("default_transaction_read_only", func(v *Values, value string) { v.ReadOnly = value == "on" })
	apply("default_transaction_deferrable", func(v *Values, value string) { v.Deferrable = value == "on" })
	for name, method := range plan.MethodSettings {
		apply(name, func(v *Values, value string) {
			v.Disabled |= method
			if value == "on" {
				v.Disabled &^= method
			}
		})
	}
	apply("max_parallel_workers_per_gather", func(v *Values, value string) { v.Distribute = value != "0" })
	apply("plan_cache_mode", func(v *Values, value string) {
		v.ForceCustomPlan, v.ForceGenericPlan = value == "force_custom_plan", value == "force_generic_plan"
	})
	apply("debug_discard_caches", func(v *Values, value string) { v.DiscardCaches = value != "0" })
	apply("debug_print_plan", func(v *Values, value string) { v.PrintPlan = value == "on" })
	byName["createrole_self_grant"].read = readSelfGrant
	apply("debug_parallel_query", func(v *Values, value string) {
		v.ForceParallel, v.Disabled = value != "off", v.Disabled&^plan.UnhedgedLimits
		if v.ForceParallel {
			v.Disabled |= plan.UnhedgedLimits
		}
	})
	apply("session_replication_role", func(v *Values, value string) { v.Replica = value == "replica" })
	apply("application_name", func(v *Values, value string) { v.ApplicationName = value })
	apply("dialect", func(v *Values, value string) { v.MySQL = value == "mysql" })
	apply("standard_conforming_strings", func(v *Values, value string) { v.BackslashEscapes = value == "off" })
	apply("bytea_output", func(v *Values, value string) { v.ByteaEscape = value == "escape" })
	apply("extra_float_digits", func(v *Values, value string) {
		n, _ := strconv.Atoi(value)
		v.ExtraFloatDigits = types.ExtraFloatDigits(n - 1)
	})
	apply("search_path", func(v *Values, value string) { v.SearchPath, _ = splitIdentifiers(value) })
	read("search_path", func(text string) (string, error) {
		if _, ok := splitIdentifiers(text); !ok {
			return "", byName["search_path"].invalid(text).WithDetail("List syntax is invalid.")
		}
		return text, nil
	})
	apply(RestrictKinds, func(v *Values, value string) { v.RestrictedKinds, _ = parseRestrictedKinds(value) })
	read(RestrictKinds, func(text string) (string, error) {
		_, err := parseRestrictedKinds(text)
		return text, err
	})
	read("client_encoding", readEncoding)
	apply("client_encoding", func(v *Values, value string) { v.ClientEncoding = charset.Named(value) })
	levels := byName["client_min_messages"]
	levels.read = func(text string) (string, error) {
		if strings.ToLower(text) == "debug" {
			return "debug2", nil
		}
		if strings.ToLower(text) == "info" {
			return "info", nil
		}
		return levels.readChoice(text)
	}
	read("default_text_search_config", readTextSearchConfiguration)
	read("DateStyle", func(text string) (string, error) { return ReadDateStyle(text, "ISO, MDY") })
	apply("DateStyle", applyDateStyle)
	apply("IntervalStyle", func(v *Values, value string) {
		v.IntervalStyle = datetime.IntervalStyle(
			max(0, slices.Index([]string{"postgres", "postgres_verbose", "sql_standard", "iso_8601"}, value)))
	})
	read("TimeZone", func(text string) (string, error) {
		name, _, err := LoadZone(text)
		return name, err
	})
	apply("TimeZone", func(v *Values, value string) { _, v.Location, _ = LoadZone(value) })
	read("application_name", func(text string) (string, error) {
		// As in PostgreSQL, each byte that is not printable ASCII is escaped.
		var b []byte
		for _, c := range []byte(text) {
			if c < 32 || c > 126 {
				b = fmt.Appendf(b, `\x%02x`, c)
			} else {
				b = append(b, c)
			}
		}
		return types.TruncateName(string(b)), nil
	})
}

func readEncoding(text string) (string, error) {
	e := charset.Named(text)
	if e == nil {
		return "", byName["client_encoding"].invalid(text)
	}
	return e.Name, e.RequireSupported()
}

// dateStyleNames and dateOrderNames are spelled as SHOW prints them.
var (
	dateStyleNames = []string{"ISO", "Postgres", "SQL", "German"}
	dateOrderNames = []string{"MDY", "DMY", "YMD"}
)

// readTextSearchConfiguration leaves the names that are not built in to the session, which has the catalog.
func readTextSearchConfiguration(text string) (string, error) {
	d, err := types.Parse(nil, types.Regconfig, text)
	switch {
	case pgerror.Code(err) == pgerror.UndefinedObject:
		return text, nil
	case err != nil:
		return "", err
	}
	return "pg_catalog." + types.Regconfig.Text(nil, d), nil
}

// ReadDateStyle returns the canonical form of a DateStyle value. If text names only the style or only the order, the
// other is taken from current. The error is 22023 if the text is invalid.
func ReadDateStyle(text, current string) (string, error) {
	style, unchangedOrder, _ := strings.Cut(current, ", ")
	order := ""
	seenStyle := ""
	for word := range strings.SplitSeq(text, ",") {
		w := strings.ToLower(strings.TrimSpace(word))
		newStyle, newOrder := "", ""
		switch {
		case w == "iso":
			newStyle = "ISO"
		case w == "sql":
			newStyle = "SQL"
		case strings.HasPrefix(w, "postgres"):
			newStyle = "Postgres"
		case w == "german":
			newStyle = "German"
			if order == "" {
				order = "DMY"
			}
		case w == "ymd":
			newOrder = "YMD"
		case w == "dmy" || strings.HasPrefix(w, "euro"):
			newOrder = "DMY"
		case w == "mdy" || w == "us" || strings.HasPrefix(w, "noneuro"):
			newOrder = "MDY"
		case w == "default":
			unchangedOrder = "MDY"
			if seenStyle == "" {
				style = "ISO"
			}
		default:
			return "", byName["datestyle"].invalid(text).
				WithDetail("Unrecognized key word: \"%s\".", strings.TrimSpace(word))
		}
		if newStyle != "" {
			if seenStyle != "" && seenStyle != newStyle {
				return "", byName["datestyle"].invalid(text).WithDetail(`Conflicting "datestyle" specifications.`)
			}
			seenStyle, style = newStyle, newStyle
		}
		if newOrder != "" {
			order = newOrder
		}
	}
	if order == "" {
		order = unchangedOrder
	}
	return style + ", " + order, nil
}

func applyDateStyle(v *Values, value string) {
	style, order, _ := strings.Cut(value, ", ")
	v.DateStyle = datetime.DateStyle(max(0, slices.Index(dateStyleNames, style)))
	v.DateOrder = datetime.DateOrder(max(0, slices.Index(dateOrderNames, order)))
}

// splitIdentifiers splits a comma-separated list of possibly quoted names.
func splitIdentifiers(text string) ([]string, bool) {
	var names []string
	rest := strings.TrimSpace(text)
	if rest == "" {
		return nil, true
	}
	for {
		var name string
		if strings.HasPrefix(rest, `"`) {
			end := 1
			var b strings.Builder
			for {
				i := strings.IndexByte(rest[end:], '"')
				if i < 0 {
					return nil, false
				}
				b.WriteString(rest[end : end+i])
				end += i + 1
				if end < len(rest) && rest[end] == '"' {
					b.WriteByte('"')
					end++
					continue
				}
				break
			}
			name, rest = b.String(), rest[end:]
		} else {
			end := strings.IndexAny(rest, ", \t\n\r\f")
			if end < 0 {
				end = len(rest)
			}
			if end == 0 {
				return nil, false
			}
			name, rest = strings.ToLower(rest[:end]), rest[end:]
		}
		names = append(names, name)
		rest = strings.TrimSpace(rest)
		if rest == "" {
			return names, true
		}
		if rest[0] != ',' {
			return nil, false
		}
		rest = strings.TrimSpace(rest[1:])
		if rest == "" {
			return nil, false
		}
	}
}

// readChecks validates the list of PL/pgSQL's optional checks that is assigned to a parameter.
func readChecks(name, text string) (string, error) {
	text = strings.ToLower(text)
	if text == "all" || text == "none" || text == "" {
		return text, nil
	}
	for check := range strings.SplitSeq(text, ",") {
		check = strings.TrimSpace(check)
		if !slices.Contains([]string{"shadowed_variables", "too_many_rows", "strict_multi_assignment"}, check) {
			return "", pgerror.Newf(pgerror.InvalidParameterValue, "invalid value for parameter \"%s\": \"%s\"", name,
				text).WithDetail("Unrecognized key word: \"%s\".", check)
		}
	}
	return text, nil
}

func readSelfGrant(text string) (string, error) {
	for word := range strings.SplitSeq(strings.ToLower(text), ",") {
		word = strings.TrimSpace(word)
		if word != "set" && word != "inherit" && text != "" {
			return "", pgerror.Newf(pgerror.InvalidParameterValue,
				`invalid value for parameter "createrole_self_grant": %q`, text).
				WithDetail("Unrecognized key word: %q.", word)
		}
	}
	return text, nil
}

// RestrictKinds is the setting with which pg_dump keeps its queries from running the code of views (CVE-2024-7348).
const RestrictKinds = "restrict_nonsystem_relation_kind"

func parseRestrictedKinds(text string) (kinds catalog.RestrictedKinds, _ error) {
	words, ok := splitIdentifiers(text)
	if !ok {
		return kinds, byName[RestrictKinds].invalid(text).WithDetail("List syntax is invalid.")
	}
	for _, word := range words {
		switch strings.ToLower(word) {
		case "view":
			kinds.Views = true
		case "foreign-table":
			kinds.ForeignTables = true
		default:
			return kinds, byName[RestrictKinds].invalid(text).WithDetail("Unrecognized key word: %q.", word)
		}
	}
	return kinds, nil
}
