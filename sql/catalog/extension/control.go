package extension

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/boolean"
)

// Control holds the parameters of a control file, which "Extension Files" in the PostgreSQL manual describes.
type Control struct {
	DefaultVersion string   `json:"defaultVersion,omitempty"`
	Comment        string   `json:"comment,omitempty"`
	ModulePathname string   `json:"modulePathname,omitempty"`
	Schema         string   `json:"schema,omitempty"`
	Requires       []string `json:"requires,omitempty"`
	NoRelocate     []string `json:"noRelocate,omitempty"`
	Superuser      bool     `json:"superuser,omitempty"`
	Trusted        bool     `json:"trusted,omitempty"`
	Relocatable    bool     `json:"relocatable,omitempty"`
	// directory and encoding matter only to ReadDirectory.
	directory, encoding string
}

var (
	// controlLine matches a line in the syntax of postgresql.conf, and captures its name and value if it has any.
	controlLine = regexp.MustCompile(
		`^\s*(?:([\pL_][\pL\d_.]*)\b\s*=?\s*('(?:[^'\\]|\\.|'')*'|[\pL\d_.:/+-]+))?\s*(?:#.*)?\s*$`)
	escapeSequence = regexp.MustCompile(`''|\\[0-7]{1,3}|\\.`)
	// listElement matches the first name of a list, and the comma after it.
	listElement = regexp.MustCompile(`^\s*("(?:[^"]|"")+"|[^\s,"]+)\s*(,|$)`)
)

// parseControl parses a control file. primary is nil, or the parameters that a secondary file overrides.
func parseControl(file, text string, primary *Control) (Control, error) {
	c, number := Control{Superuser: true}, 0
	if primary != nil {
		c = *primary
	}
	for line := range strings.Lines(text) {
		number++
		match := controlLine.FindStringSubmatch(line)
		switch {
		case match == nil:
			return c, pgerror.Newf(pgerror.Syntax, "syntax error in file %q line %d", file, number)
		case match[1] == "":
			continue
		case primary != nil && (match[1] == "directory" || match[1] == "default_version"):
			return c, pgerror.Newf(pgerror.Syntax,
				"parameter %q cannot be set in a secondary extension control file", match[1])
		}
		if err := c.set(file, match[1], unquote(match[2])); err != nil {
			return c, err
		}
	}
	if c.Relocatable && c.Schema != "" {
		return c, pgerror.New(pgerror.Syntax, `parameter "schema" cannot be specified when "relocatable" is true`)
	}
	if len(c.Schema) > maxNameBytes {
		return c, pgerror.Newf(pgerror.InvalidParameterValue, "the schema name in file %q is too long", file)
	}
	return c, nil
}

func unquote(value string) string {
	if value[0] != '\'' {
		return value
	}
	return escapeSequence.ReplaceAllStringFunc(value[1:len(value)-1], func(sequence string) string {
		if code, err := strconv.ParseUint(sequence[1:], 8, 16); err == nil {
			return string([]byte{byte(code)})
		}
		letter := strings.Index("bfnrt", sequence[1:])
		if letter >= 0 {
			return "\b\f\n\r\t"[letter : letter+1]
		}
		return sequence[1:]
	})
}

func (c *Control) set(file, name, value string) error {
	text := map[string]*string{
		"default_version": &c.DefaultVersion, "comment": &c.Comment, "module_pathname": &c.ModulePathname,
		"schema": &c.Schema, "directory": &c.directory, "encoding": &c.encoding,
	}[name]
	flag := map[string]*bool{"superuser": &c.Superuser, "trusted": &c.Trusted, "relocatable": &c.Relocatable}[name]
	list := map[string]*[]string{"requires": &c.Requires, "no_relocate": &c.NoRelocate}[name]
	var ok bool
	switch {
	case text != nil:
		*text = value
	case flag != nil:
		if *flag, ok = boolean.Parse(value); !ok {
			return pgerror.Newf(pgerror.InvalidParameterValue, "parameter %q requires a Boolean value", name)
		}
	case list != nil:
		if *list, ok = parseNames(value); !ok {
			return pgerror.Newf(pgerror.InvalidParameterValue, "parameter %q must be a list of extension names", name)
		}
	default:
		return pgerror.Newf(pgerror.Syntax, "unrecognized parameter %q in file %q", name, file)
	}
	return checkText(file, value)
}

// parseNames splits a list of extension names at its commas, and folds those without quotes to lower case.
func parseNames(list string) (names []string, ok bool) {
	for more := strings.TrimSpace(list) != ""; more; {
		match := listElement.FindStringSubmatch(list)
		if match == nil {
			return nil, false
		}
		name := strings.ToLower(match[1])
		if name[0] == '"' {
			name = strings.ReplaceAll(match[1][1:len(match[1])-1], `""`, `"`)
		}
		if CheckName(name) != nil {
			return nil, false
		}
		names, list, more = append(names, name), list[len(match[0]):], match[2] != ""
	}
	return names, true
}
