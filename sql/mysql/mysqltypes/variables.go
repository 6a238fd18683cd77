package mysqltypes

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Mode holds the sql_mode flags that affect Cairn (section 7.1.11). The zero value is MySQL 8's default. Views store
// it, so the flags must keep their values.
type Mode uint16

// The sql_mode flags.
const (
	ANSIQuotes Mode = 1 << iota
	PipesAsConcat
	NoBackslashEscapes
	HighNotPrecedence
	RealAsFloat
	AnyValues   // ONLY_FULL_GROUP_BY is off
	ZeroIsValue // NO_AUTO_VALUE_ON_ZERO
	SignedSubtraction
	Lax       // no strict mode is set
	ZeroDates // NO_ZERO_DATE is off, or has no effect because no strict mode is set
	// EscapesKnown is not part of sql_mode. It means that the client has been told that backslashes are escapes in
	// strings.
	EscapesKnown
)

// lastingModes are always in effect, and cannot be turned off.
var lastingModes = []string{"STRICT_TRANS_TABLES", "NO_ZERO_IN_DATE", "ERROR_FOR_DIVISION_BY_ZERO"}

var (
	modes = map[string]Mode{"ANSI_QUOTES": ANSIQuotes, "PIPES_AS_CONCAT": PipesAsConcat,
		"NO_BACKSLASH_ESCAPES": NoBackslashEscapes,
		"HIGH_NOT_PRECEDENCE":  HighNotPrecedence, "REAL_AS_FLOAT": RealAsFloat, "NO_AUTO_VALUE_ON_ZERO": ZeroIsValue,
		"ONLY_FULL_GROUP_BY":      AnyValues,
		"NO_UNSIGNED_SUBTRACTION": SignedSubtraction, "ANSI": RealAsFloat | PipesAsConcat | ANSIQuotes | AnyValues,
		"NO_ZERO_DATE": ZeroDates, "TRADITIONAL": ZeroDates,
		// Cairn always behaves as these modes specify.
		"STRICT_ALL_TABLES": 0, "IGNORE_SPACE": 0, "NO_ENGINE_SUBSTITUTION": 0, "NO_DIR_IN_CREATE": 0,
		"NO_AUTO_CREATE_USER": 0}
	lackingModes = []string{"ALLOW_INVALID_DATES", "PAD_CHAR_TO_FULL_LENGTH", "TIME_TRUNCATE_FRACTIONAL"}
)

// ParseMode parses a value of sql_mode. It returns 22023 for an unknown mode and 0A000 for an unsupported one.
func ParseMode(text string) (mode Mode, _ error) {
	for name := range strings.SplitSeq(strings.ToUpper(text), ",") {
		m, known := modes[name]
		switch {
		case slices.Contains(lackingModes, name):
			return 0, pgerror.Unsupported("the sql_mode " + name)
		case !known && name != "" && !slices.Contains(lastingModes, name):
			return 0, WrongValue("sql_mode", name)
		}
		mode |= m
		if strings.HasPrefix(name, "STRICT_") || name == "TRADITIONAL" {
			mode |= Lax
		}
	}
	// These flags mean that the modes for which the loop has set them are absent.
	mode ^= AnyValues | Lax | ZeroDates
	if mode&Lax != 0 {
		mode |= ZeroDates
	}
	return mode, nil
}

// WrongValue returns the error for an invalid value of a system variable.
func WrongValue(variable, value string) error {
	if variable == "time_zone" {
		return Error(1298, pgerror.InvalidParameterValue, "Unknown or incorrect time zone: '%s'", value)
	}
	return Error(1231, pgerror.InvalidParameterValue, "Variable '%s' can't be set to the value of '%s'",
		variable, value)
}

// IsUTF8 reports whether a character set is UTF-8 or a subset of it.
func IsUTF8(set string) bool {
	return slices.Contains([]string{"utf8mb4", "utf8mb3", "utf8", "ascii"}, strings.ToLower(set))
}

// Variable is one of MySQL's system variables.
type Variable struct {
	Name, Default string
	Kind          VariableKind
	Effect        Effect
}

// VariableKind is the type of a Variable's values.
type VariableKind uint8

// The kinds of variables. A switch is stored as "1" or "0", and shown as ON or OFF.
const (
	StringVariable VariableKind = iota
	SwitchVariable
	NumberVariable
	CharacterSetVariable
	CollationVariable
)

// Effect says what happens when a Variable is set.
type Effect uint8

// The effects of setting a variable.
const (
	Honoured Effect = iota // the session applies the value, or all accepted values are equivalent
	NoEffect               // the value is stored, and a notice says that it has no effect
	Fixed                  // any value other than the default is rejected
)

// Variables lists the supported system variables, sorted by name.
var Variables = []Variable{
	{"auto_increment_increment", "1", NumberVariable, Fixed},
	{"auto_increment_offset", "1", NumberVariable, Fixed},
	{"autocommit", "1", SwitchVariable, Honoured},
	{"character_set_client", "utf8mb4", CharacterSetVariable, Honoured},
	{"character_set_connection", "utf8mb4", CharacterSetVariable, Honoured},
	{"character_set_database", "utf8mb4", CharacterSetVariable, Honoured},
	{"character_set_results", "utf8mb4", CharacterSetVariable, Honoured},
	{"character_set_server", "utf8mb4", CharacterSetVariable, Honoured},
	{"collation_connection", "utf8mb4_0900_ai_ci", CollationVariable, Honoured},
	{"collation_database", "utf8mb4_0900_ai_ci", CollationVariable, Honoured},
	{"collation_server", "utf8mb4_0900_ai_ci", CollationVariable, Honoured},
	{"default_storage_engine", "InnoDB", StringVariable, NoEffect},
	{"default_week_format", "0", NumberVariable, Fixed},
	{"div_precision_increment", strconv.Itoa(DivisionIncrement), NumberVariable, Fixed},
	{"error_count", "0", NumberVariable, Fixed},
	{"explicit_defaults_for_timestamp", "1", SwitchVariable, Fixed},
	{"foreign_key_checks", "1", SwitchVariable, Honoured},
	{"group_concat_max_len", "1024", NumberVariable, Honoured},
	{"innodb_lock_wait_timeout", "0", NumberVariable, Honoured},
	{"interactive_timeout", "28800", NumberVariable, NoEffect},
	{"last_insert_id", "0", NumberVariable, Honoured},
	{"lc_time_names", "en_US", StringVariable, Fixed},
	{"lower_case_table_names", "1", NumberVariable, Fixed},
	{"max_allowed_packet", strconv.Itoa(MaxString), NumberVariable, Fixed},
	{"max_execution_time", "0", NumberVariable, Honoured},
	{"net_read_timeout", "30", NumberVariable, NoEffect},
	{"net_write_timeout", "60", NumberVariable, NoEffect},
	{"sql_auto_is_null", "0", SwitchVariable, Fixed},
	{"sql_log_bin", "1", SwitchVariable, NoEffect},
	{
		"sql_mode", "ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE," +
			"ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION", StringVariable, Honoured,
	},
	{"sql_notes", "1", SwitchVariable, Honoured},
	{"sql_safe_updates", "0", SwitchVariable, Fixed},
	{"system_time_zone", "UTC", StringVariable, Fixed},
	{"time_zone", "SYSTEM", StringVariable, Honoured},
	{"transaction_isolation", "SERIALIZABLE", StringVariable, Honoured},
	{"transaction_read_only", "0", SwitchVariable, Honoured},
	{"unique_checks", "1", SwitchVariable, NoEffect},
	{"version", Version, StringVariable, Fixed},
	{"version_comment", "Cairn", StringVariable, Fixed},
	{"wait_timeout", "28800", NumberVariable, NoEffect},
	{"warning_count", "0", NumberVariable, Fixed},
}

// SystemVariable finds a variable by its lower-case name, including the tx_* names from before MySQL 8. It returns nil
// if there is none.
func SystemVariable(name string) *Variable {
	if rest, old := strings.CutPrefix(name, "tx_"); old {
		name = "transaction_" + rest
	}
	if i := slices.IndexFunc(Variables, func(v Variable) bool { return v.Name == name }); i >= 0 {
		return &Variables[i]
	}
	return nil
}

// Canonical returns a value in the form in which the variable stores it. It returns 22023 for an invalid value and
// 0A000 for an unsupported one.
func (v *Variable) Canonical(value string) (string, error) {
	valid, possible := true, true
	switch lower := strings.ToLower(value); v.Kind {
	case SwitchVariable:
		value, valid = map[string]string{
			"1": "1", "on": "1", "true": "1", "0": "0", "off": "0", "false": "0",
		}[lower]
		if !valid {
			value = lower
		}
	case NumberVariable:
		_, err := strconv.ParseUint(value, 10, 63)
		valid = err == nil
	case CharacterSetVariable:
		value, possible = lower, IsUTF8(value)
	case CollationVariable:
		value, possible = lower, strings.HasSuffix(lower, "_ci")
	}
	switch {
	case !valid:
		return "", WrongValue(v.Name, value)
	case !possible || (v.Effect == Fixed && value != v.Default):
		return "", pgerror.Unsupported("the value '" + value + "' of the variable " + v.Name)
	}
	return value, nil
}
