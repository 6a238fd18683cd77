package sql

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// Values holds a value for every parameter. It is immutable: SET makes a new Values, and a rollback returns to the old
// one.
type settings struct {
	// values holds the values that have been set, by lower-case name, as SHOW prints them.
	values map[string]string
	bytes  int64 // the size of values

	// The remaining fields are the parsed values of the parameters that Cairn acts on.
	statementTimeout, lockTimeout time.Duration
	idleTransaction, idleSession  time.Duration
	minMessages                   int
	isolation                     string
	resultsBuffer                 int   // in bytes
	tempFileLimit                 int64 // in bytes per query; 0 means no limit
	readOnly, deferrable          bool
	searchPath                    []string
	location                      *time.Location
	dateStyle                     types.DateStyle
	dateOrder                     types.DateOrder
	intervalStyle                 types.IntervalStyle
	extraFloatDigits              types.ExtraFloatDigits
	byteaEscape                   bool
	applicationName               string
	// MySQL is set if the dialect is MySQL's. BackslashEscapes is set if the client has turned
	// standard_conforming_strings off, which only that dialect allows.
	mysql, backslashes bool
	// Disabled holds the planner methods that the enable_* parameters turn off.
	disabled plan.Methods
}

// methodSettings maps the enable_* parameters to the planner methods that they control.
var methodSettings = map[string]plan.Methods{
	"enable_seqscan":          plan.SequentialScans,
	"enable_indexscan":        plan.IndexScans,
	"enable_indexonlyscan":    plan.IndexOnlyScans,
	"enable_bitmapscan":       plan.CombinedScans,
	"enable_hashjoin":         plan.HashJoins,
	"enable_mergejoin":        plan.MergeJoins,
	"enable_nestloop":         plan.NestedLoops,
	"enable_sort":             plan.Sorts,
	"enable_incremental_sort": plan.IncrementalSorts,
	"enable_hashagg":          plan.HashAggregates,
}

// MessageLevels lists the levels of client_min_messages in ascending order.
var messageLevels = []string{"debug5", "debug4", "debug3", "debug2", "debug1", "log", "info", "notice", "warning",
	"error"}

// Defaults returns the default values of all parameters.
func standardSettings() *settings {
	v := &settings{values: map[string]string{}}
	for _, g := range settingList {
		if g.apply != nil {
			g.apply(v, g.standard)
		}
	}
	return v
}

// Get returns the value of a parameter as SHOW prints it.
func (v *settings) get(g *setting) string {
	if value, ok := v.values[strings.ToLower(g.name)]; ok {
		return value
	}
	return g.standard
}

// With returns a copy of v in which one parameter has another value. The value must be in canonical form.
func (v *settings) with(g *setting, value string) *settings {
	n := *v
	n.values = maps.Clone(v.values)
	name := strings.ToLower(g.name)
	if old, ok := n.values[name]; ok {
		n.bytes -= settingSize(name, old)
	}
	n.values[name] = value
	n.bytes += settingSize(name, value)
	if g.apply != nil {
		g.apply(&n, value)
	}
	return &n
}

// Size estimates the memory of a named value in bytes.
func settingSize(name, value string) int64 { return settingBytes + int64(len(name)+len(value)) }

// installHooks sets the read and apply functions of the parameters that have them.
func installSettings() {
	apply := func(name string, f func(v *settings, value string)) { settingTable[strings.ToLower(name)].apply = f }
	read := func(name string, f func(text string) (string, error)) { settingTable[strings.ToLower(name)].read = f }
	duration := func(name string, field func(v *settings) *time.Duration) {
		g := settingTable[name]
		apply(name, func(v *settings, value string) {
			ms, _ := g.readNumber(value)
			*field(v) = time.Duration(ms * float64(time.Millisecond))
		})
	}
	duration("statement_timeout", func(v *settings) *time.Duration { return &v.statementTimeout })
	duration("lock_timeout", func(v *settings) *time.Duration { return &v.lockTimeout })
	duration("idle_in_transaction_session_timeout", func(v *settings) *time.Duration { return &v.idleTransaction })
	duration("idle_session_timeout", func(v *settings) *time.Duration { return &v.idleSession })
	buffer := settingTable["results_buffer_size"]
	apply(buffer.name, func(v *settings, value string) {
		kilobytes, _ := buffer.readNumber(value)
		v.resultsBuffer = int(kilobytes) << 10
	})
	tempFiles := settingTable["temp_file_limit"]
	apply(tempFiles.name, func(v *settings, value string) {
		kilobytes, _ := tempFiles.readNumber(value)
		if v.tempFileLimit = max(int64(kilobytes)<<10, 0); kilobytes == 0 {
			v.tempFileLimit = 1 // 0 forbids temporary files, so use a limit that no file fits in.
		}
	})
	apply("client_min_messages", func(v *settings, value string) { v.minMessages = slices.Index(messageLevels, value) })
	apply("default_transaction_isolation", func(v *settings, value string) { v.isolation = value })
	apply("default_transaction_read_only", func(v *settings, value string) { v.readOnly = value == "on" })
	apply("default_transaction_deferrable", func(v *settings, value string) { v.deferrable = value == "on" })
	for name, method := range methodSettings {
		apply(name, func(v *settings, value string) {
			if v.disabled |= method; value == "on" {
				v.disabled &^= method
			}
		})
	}
	apply("application_name", func(v *settings, value string) { v.applicationName = value })
	apply(catalog.DialectSetting, func(v *settings, value string) { v.mysql = value == "mysql" })
	apply("standard_conforming_strings", func(v *settings, value string) { v.backslashes = value == "off" })
	apply("bytea_output", func(v *settings, value string) { v.byteaEscape = value == "escape" })
	apply("extra_float_digits", func(v *settings, value string) {
		n, _ := strconv.Atoi(value)
		v.extraFloatDigits = types.ExtraFloatDigits(n - 1)
	})
	apply("search_path", func(v *settings, value string) { v.searchPath, _ = splitIdentifiers(value) })
	read("search_path", func(text string) (string, error) {
		if _, ok := splitIdentifiers(text); !ok {
			return "", settingTable["search_path"].invalid(text).WithDetail("List syntax is invalid.")
		}
		return text, nil
	})
	read("client_encoding", readEncoding)
	levels := settingTable["client_min_messages"]
	levels.read = func(text string) (string, error) {
		if lower(text) == "debug" {
			return "debug2", nil
		}
		if lower(text) == "info" {
			return "info", nil
		}
		return levels.readChoice(text)
	}
	read("default_text_search_config", readTextSearchConfiguration)
	read("DateStyle", func(text string) (string, error) { return readDateStyle(text, "ISO, MDY") })
	apply("DateStyle", applyDateStyle)
	apply("IntervalStyle", func(v *settings, value string) {
		v.intervalStyle = types.IntervalStyle(
			max(0, slices.Index([]string{"postgres", "postgres_verbose", "sql_standard", "iso_8601"}, value)))
	})
	read("TimeZone", func(text string) (string, error) {
		name, _, err := loadZone(text)
		return name, err
	})
	apply("TimeZone", func(v *settings, value string) { _, v.location, _ = loadZone(value) })
	read("application_name", func(text string) (string, error) {
		// As in PostgreSQL, each byte that is not printable ASCII becomes a question mark.
		b := []byte(text)
		for i, c := range b {
			if c < 32 || c > 126 {
				b[i] = '?'
			}
		}
		return types.TruncateName(string(b)), nil
	})
}

// ReadEncoding validates a client encoding. It returns an error for any encoding other than UTF-8.
func readEncoding(text string) (string, error) {
	var letters strings.Builder
	for _, c := range strings.ToLower(text) {
		if c >= 'a' && c <= 'z' || c >= '0' && c <= '9' {
			letters.WriteRune(c)
		}
	}
	switch letters.String() {
	case "utf8", "unicode":
		return "UTF8", nil
	case "latin1", "latin2", "latin9", "sqlascii", "win1250", "win1251", "win1252", "iso88595", "koi8r", "eucjp",
		"sjis", "big5", "gbk", "euckr":
		return "", pgerror.Newf(pgerror.FeatureNotSupported, "conversion between %s and UTF8 is not supported",
			strings.ToUpper(letters.String())).
			WithHint("Use the client encoding UTF8.")
	}
	return "", settingTable["client_encoding"].invalid(text)
}

// dateStyleNames and dateOrderNames are spelled as SHOW prints them.
var (
	dateStyleNames = []string{"ISO", "Postgres", "SQL", "German"}
	dateOrderNames = []string{"MDY", "DMY", "YMD"}
)

func readTextSearchConfiguration(text string) (string, error) {
	d, err := types.Parse(nil, types.Regconfig, text)
	switch {
	case pgerror.Code(err) == pgerror.UndefinedObject:
		return "", settingTable["default_text_search_config"].invalid(text)
	case err != nil:
		return "", err
	}
	return "pg_catalog." + types.Regconfig.Text(nil, d), nil
}

// ReadDateStyle returns the canonical form of a DateStyle value. If text names only the style or only the order, the
// other is taken from current.
func readDateStyle(text, current string) (string, error) {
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
			if unchangedOrder = "MDY"; seenStyle == "" {
				style = "ISO"
			}
		default:
			return "", settingTable["datestyle"].invalid(text).
				WithDetail("Unrecognized key word: \"%s\".", strings.TrimSpace(word))
		}
		if newStyle != "" {
			if seenStyle != "" && seenStyle != newStyle {
				return "", settingTable["datestyle"].invalid(text).WithDetail(`Conflicting "datestyle" specifications.`)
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

func applyDateStyle(v *settings, value string) {
	style, order, _ := strings.Cut(value, ", ")
	v.dateStyle = types.DateStyle(max(0, slices.Index(dateStyleNames, style)))
	v.dateOrder = types.DateOrder(max(0, slices.Index(dateOrderNames, order)))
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

// Text converts the arguments of a SET statement to the text of one value.
func settingText(g *setting, values []parser.Expression) (string, error) {
	list := g.name == "search_path" || g.name == "DateStyle" || g.name == "temp_tablespaces"
	if len(values) > 1 && !list {
		return "", pgerror.Newf(pgerror.InvalidParameterValue, "SET %s takes only one argument", g.name)
	}
	var parts []string
	for _, e := range values {
		text, err := constantText(g, e)
		if err != nil {
			return "", err
		}
		if list && g.name != "DateStyle" {
			text = types.QuoteIdentifier(text)
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, ", "), nil
}

func constantText(g *setting, e parser.Expression) (string, error) {
	switch k := e.(type) {
	case *parser.Constant:
		if k.Kind == parser.IntegerConstant {
			return strconv.Itoa(int(k.Int)), nil
		}
		return k.Text, nil
	case *parser.ColumnReference:
		return strings.Join(k.Names, "."), nil
	case *parser.Binary:
		if k.Left == nil && k.Operator == "-" {
			text, err := constantText(g, k.Right)
			return "-" + text, err
		}
	case *parser.Cast:
		// SET TIME ZONE INTERVAL '…'
		text, err := constantText(g, k.Argument)
		if err != nil {
			return "", err
		}
		if fields := k.Type.Modifiers; len(fields) > 0 && !strings.Contains(text, ":") {
			if _, err := strconv.ParseFloat(text, 64); err == nil {
				return text, nil // INTERVAL '2' HOUR
			}
		}
		d, err := types.Parse(&types.Context{}, types.Interval, text)
		if err != nil {
			return "", err
		}
		if d.Interval().Months != 0 || d.Interval().Days != 0 {
			return "", g.invalid(text).WithDetail("Cannot specify months or days in time zone interval.")
		}
		return strconv.FormatFloat(float64(d.Interval().Micros)/3600e6, 'f', -1, 64), nil
	}
	return "", pgerror.Newf(pgerror.InvalidParameterValue, "invalid value for parameter \"%s\"", g.name)
}
