// Package boolean has PostgreSQL's two rules for reading a Boolean value. Both ignore case, and neither skips spaces.
package boolean

import (
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Parse is PostgreSQL's parse_bool, the rule for the type boolean, settings and storage parameters. It accepts any
// unambiguous prefix of true, false, yes, no, on and off, as well as 1 and 0.
func Parse(text string) (value, ok bool) {
	switch t := strings.ToLower(text); {
	case t == "":
	case strings.HasPrefix("true", t), strings.HasPrefix("yes", t), t == "on", t == "1":
		return true, true
	case strings.HasPrefix("false", t), strings.HasPrefix("no", t), t == "of", t == "off", t == "0":
		return false, true
	}
	return false, false
}

// ParseOption is PostgreSQL's defGetBoolean, the stricter rule for the value of a statement's option. The error is
// 42601, and names the option.
func ParseOption(name, text string) (bool, error) {
	switch strings.ToLower(text) {
	case "true", "on", "1":
		return true, nil
	case "false", "off", "0":
		return false, nil
	}
	return false, pgerror.Newf(pgerror.Syntax, "%s requires a Boolean value", name)
}
