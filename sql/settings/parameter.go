package settings

import (
	_ "embed"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/pgdata"
)

// settingsText describes PostgreSQL's parameters, one per line. Their effects in Cairn are defined by installHooks and
// onlyValues.
//
//go:embed settings.tsv
var settingsText string

// Parameter describes a run-time parameter. Callers must not modify it.
type Parameter struct {
	Name        string // spelled as in SHOW and pg_settings
	Default     string // as SHOW prints it
	Unit        string // "ms", "s", "min", "B", "kB", "8kB", or "" for none
	Category    string
	Description string
	Context     string // who may change it: "user", "superuser", "internal", "postmaster", and so on
	Kind        string // "bool", "integer", "real", "enum" or "string"
	minimum     string
	maximum     string
	choices     []string // the values of an enum
	// reported is set if the client is sent a ParameterStatus message for each change.
	reported bool
	// Hidden parameters are omitted from SHOW ALL and pg_settings.
	Hidden bool
	// Stored is set if a superuser can store a default although no session can change the value.
	Stored bool
	// only lists the accepted values, if other valid values would require behavior that Cairn lacks.
	only []string
	// read converts a value to its canonical form. If it is nil, Kind determines the conversion.
	read func(text string) (string, error)
	// apply stores the parsed value in its field of Values. It is nil if there is no such field.
	apply func(v *Values, value string)
}

// byName holds all built-in parameters by lower-case name, and sorted holds them in the order of their names.
var (
	byName = make(map[string]*Parameter)
	sorted []*Parameter
)

// Reported lists the parameters for which PostgreSQL sends ParameterStatus messages, in its order.
var Reported = []string{
	"application_name", "client_encoding", "DateStyle", "default_transaction_read_only", "in_hot_standby",
	"integer_datetimes", "IntervalStyle", "is_superuser", "server_encoding", "server_version", "session_authorization",
	"standard_conforming_strings", "TimeZone",
}

// These settings are privileges that PostgreSQL does not have. A superuser grants one with ALTER ROLE … SET.
const (
	AllowPrepare = "allow_prepared_transactions"
	AllowRanges  = "allow_range_management"
)

// cLocales are the names of the locales that format values as the locale C does.
var cLocales = []string{"C", "POSIX", "C.UTF-8", "C.utf8"}

// onlyValues lists the accepted values of parameters whose other values would require behavior that Cairn lacks.
var onlyValues = map[string][]string{
	"backslash_quote":                     {"safe_encoding", "on"},
	"default_with_oids":                   {"off"},
	"track_activities":                    {"on"},
	"track_counts":                        {"on"},
	"track_functions":                     {"none"},
	"array_nulls":                         {"on"},
	"allow_in_place_tablespaces":          {"off"},
	"exit_on_error":                       {"off"},
	"ignore_checksum_failure":             {"off"},
	"lo_compat_privileges":                {"off"},
	"zero_damaged_pages":                  {"off"},
	"quote_all_identifiers":               {"off"},
	"default_table_access_method":         {"heap"},
	"default_tablespace":                  {"", "pg_default"},
	"temp_tablespaces":                    {"", `""`, "pg_default"},
	"allow_system_table_mods":             {"off"},
	"password_encryption":                 {"scram-sha-256"},
	"lc_monetary":                         cLocales,
	"lc_numeric":                          append([]string{"en_US.UTF-8", "en_US.utf8"}, cLocales...),
	"lc_time":                             append([]string{"en_US.UTF-8", "en_US.utf8"}, cLocales...),
	"local_preload_libraries":             {""},
	"session_preload_libraries":           {""},
	"timezone_abbreviations":              {"Default"},
	"scram_iterations":                    {"4096"},
	"icu_validation_level":                {"disabled"},
	"debug_logical_replication_streaming": {"buffered"},

	"cron.enable_superuser_jobs":        {"on"},
	"cron.log_statement":                {"off"},
	"pg_hint_plan.enable_hint_table":    {"off"},
	"pg_stat_statements.track":          {"none", "top"},
	"pg_stat_statements.track_planning": {"off"},
}

func init() {
	for _, f := range pgdata.Rows(settingsText) {
		p := &Parameter{
			Name: f[0], Default: f[1], Unit: f[2], Category: f[3], Description: f[4], Context: f[5], Kind: f[6],
			minimum: f[7], maximum: f[8],
		}
		if f[9] != "" {
			p.choices = strings.Split(f[9], ",")
		}
		sorted = append(sorted, p)
	}
	user := func(name, standard, kind string) *Parameter {
		return &Parameter{
			Name: name, Default: standard, Category: "Client Connection Defaults / Statement Behavior",
			Context: "user", Kind: kind, Hidden: true,
		}
	}
	sorted = append(sorted, user("is_superuser", "off", "bool"), user("session_authorization", "", "string"),
		user("role", "none", "string"), user("seed", "", "real"))
	sorted[len(sorted)-4].Context = "internal"
	sorted = append(sorted, user("default_with_oids", "off", "bool"))
	sorted = append(sorted, &Parameter{
		Name: "results_buffer_size", Default: "64", Unit: "kB",
		Category: "Client Connection Defaults / Statement Behavior",
		Description: "Sets how much of a result is buffered before it is sent. Until then the server can retry the " +
			"statement transparently.",
		Context: "user", Kind: "integer", minimum: "16", maximum: "1024", Hidden: true,
	})
	sorted = append(sorted, &Parameter{
		Name: "dialect", Default: "postgres",
		Category:    "Client Connection Defaults / Statement Behavior",
		Description: "Sets the SQL dialect in which statements are parsed.", Context: "user", Kind: "enum",
		choices: []string{"postgres"}, Hidden: true,
	})
	sorted = append(sorted, &Parameter{
		Name: "admission_control", Default: "on", Category: "Client Connection Defaults / Statement Behavior",
		Description: "Delays new transactions while the node's processors are overloaded.",
		Context:     "superuser", Kind: "bool", Hidden: true,
		apply: func(v *Values, value string) { v.AdmissionControl = value == "on" },
	})
	forwards := user("forward_transactions", "on", "bool")
	forwards.Description = "Lets the node that has a transaction's data run it, which saves round trips."
	sorted = append(sorted, forwards)
	for _, p := range []*Parameter{
		{
			Name: AllowPrepare, Default: "off", Kind: "bool",
			Description: "Lets a role that is not a superuser run PREPARE TRANSACTION.",
		}, {
			Name: AllowRanges, Default: "off", Kind: "bool",
			Description: "Lets a role that is not a superuser split and place the ranges of its tables.",
		}, {
			Name: "max_reservation_time", Default: "10s", Kind: "integer", Unit: "ms", minimum: "0",
			maximum:     "2147483647",
			Description: "Limits how long a retried statement blocks the writers of tables that its user may not lock.",
		}, {
			Name: catalog.QuotaSetting, Default: "-1", Kind: "integer", Unit: "kB", minimum: "-1",
			maximum:     "2147483647",
			Description: "Limits the memory of the definitions of a role's objects. -1 is half of --max-sql-memory.",
		},
	} {
		p.Category, p.Context, p.Hidden = "Resource Usage", "superuser", true
		sorted = append(sorted, p)
	}
	sorted = append(sorted, budgetParameters()...)
	sorted = append(sorted, hintingParameters()...)
	sorted = slices.Concat(sorted, monitoringParameters(), debuggingParameters(), []*Parameter{versionParameter()})
	slices.SortFunc(sorted, func(a, b *Parameter) int {
		return strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name))
	})
	for _, p := range sorted {
		if p.Kind == "integer" && (p.minimum == "" || p.maximum == "") {
			panic("the integer setting " + p.Name + " needs a minimum and a maximum")
		}
		p.only = onlyValues[p.Name]
		p.reported = slices.Contains(Reported, p.Name)
		byName[strings.ToLower(p.Name)] = p
	}
	byName["force_parallel_mode"] = byName["debug_parallel_query"] // It was renamed in PostgreSQL 16.
	installHooks()
	installLogHooks()
	for _, p := range sorted {
		if p.Kind == "integer" && p.Unit != "" {
			if n, err := strconv.ParseInt(p.Default, 10, 64); err == nil {
				p.Default = formatUnits(n, p.Unit)
			}
		}
		if p.Kind == "real" && p.Unit != "" {
			if v, err := p.readNumber(p.Default); err == nil {
				p.Default = formatReal(v, p.Unit)
			}
		}
	}
}

// Find returns a built-in parameter by its case-insensitive name, or error 42704 if there is none.
func Find(name string) (*Parameter, error) {
	if p, ok := byName[name]; ok {
		return p, nil
	}
	if p, ok := byName[strings.ToLower(name)]; ok {
		return p, nil
	}
	if strings.EqualFold(name, catalog.GCTTLSetting) {
		return nil, pgerror.Newf(pgerror.CantChangeRuntimeParam, "parameter \"%s\" can only be set for a database",
			catalog.GCTTLSetting).
			WithHint("Use ALTER DATABASE name SET gc_ttl = '4h'.")
	}
	return nil, pgerror.Newf(pgerror.UndefinedObject, "unrecognized configuration parameter \"%s\"", name)
}

// IsCustom reports whether a name is that of a custom parameter, such as "app.user", which has two or more parts.
func IsCustom(name string) bool {
	return strings.Contains(name, ".") && byName[strings.ToLower(name)] == nil
}

var customSettingName = regexp.MustCompile(
	`^([A-Za-z_[:^ascii:]][\w$[:^ascii:]]*\.)+[A-Za-z_[:^ascii:]][\w$[:^ascii:]]*$`)

// FindForAssignment is like Find, but also accepts any valid name of a custom parameter, because assigning a value
// creates one. The error is 42602 if such a name is invalid.
func FindForAssignment(name string) (*Parameter, error) {
	p, err := Find(name)
	switch {
	case err == nil || !IsCustom(name):
		return p, err
	case !customSettingName.MatchString(name):
		return nil, pgerror.Newf(pgerror.InvalidName, "invalid configuration parameter name \"%s\"", name).
			WithDetail("Custom parameter names must be two or more simple identifiers separated by dots.")
	}
	return Custom(name), nil
}

// Settable returns error 55P02 if a session cannot change the parameter.
func (p *Parameter) Settable() error {
	switch p.Context {
	case "internal":
		return pgerror.Newf(pgerror.CantChangeRuntimeParam, "parameter \"%s\" cannot be changed", p.Name)
	case "postmaster":
		return pgerror.Newf(pgerror.CantChangeRuntimeParam,
			"parameter \"%s\" cannot be changed without restarting the server", p.Name)
	case "sighup":
		e := pgerror.Newf(pgerror.CantChangeRuntimeParam, "parameter \"%s\" cannot be changed now", p.Name)
		if strings.HasPrefix(p.Name, catalog.BudgetPrefix) {
			return e.WithHint("A superuser can use ALTER ROLE ... SET.")
		}
		if p.Stored {
			return e.WithHint("Use ALTER DATABASE ... SET.")
		}
		return e
	case "backend", "superuser-backend":
		return pgerror.Newf(pgerror.CantChangeRuntimeParam,
			"parameter \"%s\" cannot be set after connection start", p.Name)
	}
	return nil
}

// ValidValues returns the bounds of a number in its base unit, or the values of an enum. The other results are empty.
func (p *Parameter) ValidValues() (minimum, maximum string, choices []string) {
	return p.minimum, p.maximum, p.choices
}

// NamesRole reports whether the parameter is that of SET ROLE or SET SESSION AUTHORIZATION.
func (p *Parameter) NamesRole() bool { return p.Name == "role" || p.Name == "session_authorization" }

// Custom returns a custom parameter with the given name. Its values are strings, and any user may set it.
func Custom(name string) *Parameter { return &Parameter{Name: name, Kind: "string", Context: "user"} }

// Builtin returns the built-in parameter with the given lower-case name, which must exist.
func Builtin(name string) *Parameter { return byName[name] }

// All returns the built-in parameters in the order of their names. The caller must not modify the slice.
func All() []*Parameter { return sorted }
