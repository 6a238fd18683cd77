package sql

import (
	_ "embed"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/schemachange"
)

// settingsText describes PostgreSQL's parameters, one per line. Their effects in Cairn are defined by installHooks and
// onlyValues.
//
//go:embed settings.tsv
var settingsText string

// Parameter describes a run-time parameter. Callers must not modify it.
type setting struct {
	name        string // spelled as in SHOW and pg_settings
	standard    string // as SHOW prints it
	unit        string // "ms", "s", "min", "B", "kB", "8kB", or "" for none
	category    string
	description string
	context     string // who may change it: "user", "superuser", "internal", "postmaster", and so on
	kind        string // "bool", "integer", "real", "enum" or "string"
	minimum     string
	maximum     string
	choices     []string // the values of an enum
	// reported is set if the client is sent a ParameterStatus message for each change.
	reported bool
	// Hidden parameters are omitted from SHOW ALL and pg_settings.
	hidden bool
	// only lists the accepted values, if other valid values would require behavior that Cairn lacks.
	only []string
	// read converts a value to its canonical form. If it is nil, Kind determines the conversion.
	read func(text string) (string, error)
	// apply stores the parsed value in its field of Values. It is nil if there is no such field.
	apply func(v *settings, value string)
}

// byName holds all built-in parameters by lower-case name, and sorted holds them in the order of their names.
var (
	settingTable = make(map[string]*setting)
	settingList  []*setting
)

// Reported lists the parameters for which PostgreSQL 15 sends ParameterStatus messages, in its order.
var reportedSettings = []string{
	"application_name", "client_encoding", "DateStyle", "default_transaction_read_only", "in_hot_standby",
	"integer_datetimes", "IntervalStyle", "is_superuser", "server_encoding", "server_version", "session_authorization",
	"standard_conforming_strings", "TimeZone",
}

// onlyValues lists the accepted values of parameters whose other values would require behavior that Cairn lacks.
var onlyValues = map[string][]string{
	"backslash_quote":             {"safe_encoding", "on"},
	"default_with_oids":           {"off"},
	"track_activities":            {"on"},
	"track_counts":                {"on"},
	"array_nulls":                 {"on"},
	"transform_null_equals":       {"off"},
	"standard_conforming_strings": {"on"},
	"quote_all_identifiers":       {"off"},
	"default_table_access_method": {"heap"},
	"default_tablespace":          {"", "pg_default"},
	"temp_tablespaces":            {"", "pg_default"},
	"session_replication_role":    {"origin", "local"},
	"allow_system_table_mods":     {"off"},
	"password_encryption":         {"scram-sha-256"},
	"lc_monetary":                 {"C", "POSIX"},
	"lc_numeric":                  {"C", "POSIX"},
	"lc_time":                     {"C", "POSIX"},
	"local_preload_libraries":     {""},
	"session_preload_libraries":   {""},
	"timezone_abbreviations":      {"Default"},
}

func init() {
	for line := range strings.Lines(settingsText) {
		if line[0] == '#' {
			continue
		}
		f := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		g := &setting{
			name: f[0], standard: f[1], unit: f[2], category: f[3], description: f[4], context: f[5], kind: f[6],
			minimum: f[7], maximum: f[8],
		}
		if f[9] != "" {
			g.choices = strings.Split(f[9], ",")
		}
		settingList = append(settingList, g)
	}
	user := func(name, standard, kind string) *setting {
		return &setting{
			name: name, standard: standard, category: "Client Connection Defaults / Statement Behavior",
			context: "user", kind: kind, hidden: true,
		}
	}
	settingList = append(settingList, user("is_superuser", "off", "bool"), user("session_authorization", "", "string"),
		user("role", "none", "string"), user("seed", "", "real"))
	settingList[len(settingList)-4].context = "internal"
	settingList = append(settingList, user("default_with_oids", "off", "bool"))
	settingList = append(settingList, &setting{
		name: "results_buffer_size", standard: "64", unit: "kB",
		category: "Client Connection Defaults / Statement Behavior",
		description: "Sets how much of a result is buffered before it is sent. Until then the server can retry the " +
			"statement transparently.",
		context: "user", kind: "integer", minimum: "16", maximum: "1024", hidden: true,
	})
	settingList = append(settingList, &setting{
		name: catalog.DialectSetting, standard: catalog.Dialects[0],
		category:    "Client Connection Defaults / Statement Behavior",
		description: "Sets the SQL dialect in which statements are parsed.", context: "user", kind: "enum",
		choices: catalog.Dialects, hidden: true,
	})
	for _, threshold := range [][3]string{
		{"similarity", "0.3", "%"}, {"word_similarity", "0.6", "<%"}, {"strict_word_similarity", "0.5", "<<%"},
	} {
		settingList = append(settingList, &setting{
			name: "pg_trgm." + threshold[0] + "_threshold", standard: threshold[1], category: "Customized Options",
			description: "Sets the threshold used by the " + threshold[2] + " operator.", context: "user", kind: "real",
			minimum: "0", maximum: "1",
		})
	}
	slices.SortFunc(settingList, func(a, b *setting) int {
		return strings.Compare(strings.ToLower(a.name), strings.ToLower(b.name))
	})
	for _, g := range settingList {
		g.only = onlyValues[g.name]
		g.reported = slices.Contains(reportedSettings, g.name)
		settingTable[strings.ToLower(g.name)] = g
	}
	installSettings()
	for _, g := range settingList {
		if g.kind == "integer" && g.unit != "" {
			if n, err := strconv.ParseInt(g.standard, 10, 64); err == nil {
				g.standard = formatUnits(n, g.unit)
			}
		}
		if g.kind == "real" && g.unit != "" {
			if v, err := g.readNumber(g.standard); err == nil {
				g.standard = formatReal(v, g.unit)
			}
		}
	}
}

// Find returns a built-in parameter by its case-insensitive name, or error 42704 if there is none.
func findSetting(name string) (*setting, error) {
	if g, ok := settingTable[name]; ok {
		return g, nil
	}
	if g, ok := settingTable[strings.ToLower(name)]; ok {
		return g, nil
	}
	if strings.EqualFold(name, schemachange.GCTTLSetting) {
		return nil, pgerror.Newf(pgerror.CantChangeRuntimeParam, "parameter \"%s\" can only be set for a database",
			schemachange.GCTTLSetting).
			WithHint("Use ALTER DATABASE name SET gc_ttl = '4h'.")
	}
	return nil, pgerror.Newf(pgerror.UndefinedObject, "unrecognized configuration parameter \"%s\"", name)
}

// Canonical validates a value and returns it as SHOW prints it. It returns error 22023 for an invalid value, and 0A000
// for one that Cairn does not support.
func (g *setting) canonical(text string) (string, error) {
	value := text
	var err error
	switch {
	case g.read != nil:
		value, err = g.read(text)
	case g.kind == "bool":
		on, ok := parseBool(text)
		if !ok {
			return "", pgerror.Newf(pgerror.InvalidParameterValue, "parameter \"%s\" requires a Boolean value", g.name)
		}
		value = onOff(on)
	case g.kind == "integer":
		value, err = g.readInteger(text)
	case g.kind == "real":
		value, err = g.readReal(text)
	case g.kind == "enum":
		value, err = g.readChoice(text)
	}
	if err != nil {
		return "", err
	}
	if g.only != nil && !slices.Contains(g.only, value) {
		return "", pgerror.Unsupported("the value \"" + text + "\" for parameter \"" + g.name + "\"")
	}
	return value, nil
}

func (g *setting) invalid(text string) *pgerror.Error {
	return pgerror.Newf(pgerror.InvalidParameterValue, "invalid value for parameter \"%s\": \"%s\"", g.name, text)
}

// ParseBool reads a Boolean as PostgreSQL does, which accepts any unambiguous prefix of true, false, yes, no, on and
// off, as well as 1 and 0.
func parseBool(text string) (value, ok bool) {
	t := strings.ToLower(strings.TrimSpace(text))
	if t == "" {
		return false, false
	}
	switch {
	case strings.HasPrefix("true", t), strings.HasPrefix("yes", t), t == "on", t == "1":
		return true, true
	case strings.HasPrefix("false", t), strings.HasPrefix("no", t), t == "of", t == "off", t == "0":
		return false, true
	}
	return false, false
}

// OnOff returns the canonical form of a Boolean value.
func onOff(on bool) string {
	if on {
		return "on"
	}
	return "off"
}

func (g *setting) readChoice(text string) (string, error) {
	for _, c := range g.choices {
		if strings.EqualFold(c, text) {
			return c, nil
		}
	}
	// Any spelling of a Boolean is accepted if on and off are among the choices.
	if on, ok := parseBool(text); ok && slices.Contains(g.choices, onOff(on)) {
		return onOff(on), nil
	}
	e := pgerror.Newf(pgerror.InvalidParameterValue, "invalid value for parameter \"%s\": \"%s\"", lower(g.name), text)
	return "", e.WithHint("Available values: %s.", strings.Join(g.choices, ", "))
}

// unitFactors lists, for each base unit, the accepted units from large to small with their size in the base unit.
var unitFactors = map[string][]struct {
	name string
	size float64
}{
	"ms":  {{"d", 86400000}, {"h", 3600000}, {"min", 60000}, {"s", 1000}, {"ms", 1}, {"us", 0.001}},
	"s":   {{"d", 86400}, {"h", 3600}, {"min", 60}, {"s", 1}, {"ms", 0.001}, {"us", 0.000001}},
	"min": {{"d", 1440}, {"h", 60}, {"min", 1}, {"s", 1. / 60}, {"ms", 1. / 60000}},
	"B":   {{"TB", 1 << 40}, {"GB", 1 << 30}, {"MB", 1 << 20}, {"kB", 1 << 10}, {"B", 1}},
	"kB":  {{"TB", 1 << 30}, {"GB", 1 << 20}, {"MB", 1 << 10}, {"kB", 1}, {"B", 1. / 1024}},
	"8kB": {{"TB", 1 << 27}, {"GB", 1 << 17}, {"MB", 128}, {"kB", 1. / 8}, {"B", 1. / 8192}},
	"MB":  {{"TB", 1 << 20}, {"GB", 1 << 10}, {"MB", 1}, {"kB", 1. / 1024}},
}

// readNumber reads a number with an optional unit, and converts it to the parameter's base unit.
func (g *setting) readNumber(text string) (float64, error) {
	t := strings.TrimSpace(text)
	end := len(t)
	for end > 0 && (t[end-1] >= 'a' && t[end-1] <= 'z' || t[end-1] >= 'A' && t[end-1] <= 'Z') {
		end--
	}
	number, unit := strings.TrimSpace(t[:end]), t[end:]
	if strings.HasPrefix(strings.ToLower(t), "0x") {
		number, unit = t, ""
	}
	v, err := strconv.ParseFloat(number, 64)
	if err != nil {
		n, intErr := strconv.ParseInt(number, 0, 64)
		if intErr != nil {
			return 0, g.invalid(text)
		}
		v = float64(n)
	}
	if unit == "" {
		return v, nil
	}
	for _, u := range unitFactors[g.unit] {
		if u.name == unit {
			return v * u.size, nil
		}
	}
	e := g.invalid(text)
	switch {
	case g.unit == "":
	case strings.HasSuffix(g.unit, "B"):
		e = e.WithHint(`Valid units for this parameter are "B", "kB", "MB", "GB", and "TB".`)
	default:
		e = e.WithHint(`Valid units for this parameter are "us", "ms", "s", "min", "h", and "d".`)
	}
	return 0, e
}

func (g *setting) readInteger(text string) (string, error) {
	v, err := g.readNumber(text)
	if err != nil {
		return "", err
	}
	n := roundToEven(v)
	low, _ := strconv.ParseInt(g.minimum, 10, 64)
	high, _ := strconv.ParseInt(g.maximum, 10, 64)
	if float64(n) != float64(roundToEven(v)) || n < low || n > high {
		unit := ""
		if g.unit != "" {
			unit = " " + g.unit
		}
		return "", pgerror.Newf(pgerror.InvalidParameterValue,
			"%d%s is outside the valid range for parameter \"%s\" (%s .. %s)", n, unit, g.name, g.minimum, g.maximum)
	}
	return formatUnits(n, g.unit), nil
}

func roundToEven(v float64) int64 {
	switch {
	case v > 1<<62:
		return 1 << 62
	case v < -(1 << 62):
		return -(1 << 62)
	}
	n := int64(v)
	switch rest := v - float64(n); {
	case rest > 0.5 || rest == 0.5 && n%2 != 0:
		n++
	case rest < -0.5 || rest == -0.5 && n%2 != 0:
		n--
	}
	return n
}

func (g *setting) readReal(text string) (string, error) {
	v, err := g.readNumber(text)
	if err != nil {
		return "", err
	}
	low, lowErr := strconv.ParseFloat(g.minimum, 64)
	high, highErr := strconv.ParseFloat(g.maximum, 64)
	if lowErr == nil && v < low || highErr == nil && v > high {
		return "", pgerror.Newf(pgerror.InvalidParameterValue,
			"%s is outside the valid range for parameter \"%s\" (%s .. %s)", strconv.FormatFloat(v, 'g', -1, 64),
			g.name, g.minimum, g.maximum)
	}
	return formatReal(v, g.unit), nil
}

// formatReal prints six significant digits, in the largest unit that makes the number an integer, or else in the
// smallest.
func formatReal(v float64, unit string) string {
	scaled, name := v, ""
	for _, u := range unitFactors[unit] {
		if v <= 0 {
			break
		}
		if scaled, name = v/u.size, u.name; math.Abs(math.Round(scaled)/scaled-1) <= 1e-8 {
			break
		}
	}
	return strconv.FormatFloat(scaled, 'g', 6, 64) + name
}

// formatUnits prints a number in the largest unit in which it is an integer.
func formatUnits(n int64, unit string) string {
	if unit == "" || n <= 0 {
		return strconv.FormatInt(n, 10)
	}
	for _, u := range unitFactors[unit] {
		if u.size >= 1 && n%int64(u.size) == 0 {
			return strconv.FormatInt(n/int64(u.size), 10) + u.name
		}
		if u.size < 1 && u.size*1024 >= 1 {
			return strconv.FormatInt(int64(float64(n)/u.size), 10) + u.name
		}
	}
	return strconv.FormatInt(n, 10) + unit
}
