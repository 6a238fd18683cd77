package replication

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// The names of the commands of the replication protocol.
const (
	IdentifySystem = "IDENTIFY_SYSTEM"
	CreateSlot     = "CREATE_REPLICATION_SLOT"
	DropSlot       = "DROP_REPLICATION_SLOT"
	Start          = "START_REPLICATION"
)

// Command is a command of "Streaming Replication Protocol" in the PostgreSQL manual.
type Command struct {
	Name string
	Slot string
	// Temporary, Plugin and Snapshot belong to CreateSlot. Snapshot is "export", "use" or "nothing".
	Temporary        bool
	Plugin, Snapshot string
	// Wait belongs to DropSlot.
	Wait bool
	// Position and Options belong to Start.
	Position LSN
	Options  []Option
}

var errSyntax = pgerror.New(pgerror.Syntax, "syntax error")

// token matches a word or an LSN, a quoted identifier, a string or a single character.
var token = regexp.MustCompile(`^\s*([\pL\pN_$/]+|"(?:[^"]|"")*"|'(?:[^']|'')*'|\S)`)

// tokens is the unparsed rest of a command.
type tokens string

// next consumes a token, which is "" at the end.
func (t *tokens) next() string {
	found := token.FindStringSubmatch(string(*t))
	if found == nil {
		return ""
	}
	*t = (*t)[len(found[0]):]
	return found[1]
}

// accept consumes the next token if it is the given one.
func (t *tokens) accept(want string) bool {
	rest := *t
	if rest.next() != want {
		return false
	}
	*t = rest
	return true
}

// name consumes an identifier, and truncates it as in SQL.
func (t *tokens) name() (string, error) {
	switch text := t.next(); {
	case len(text) > 1 && text[0] == '"':
		return types.TruncateName(strings.ReplaceAll(text[1:len(text)-1], `""`, `"`)), nil
	case text == "" || strings.ContainsAny(text, `'"(),;/`):
		return "", errSyntax
	default:
		return types.TruncateName(strings.ToLower(text)), nil
	}
}

// options consumes a list of options whose opening parenthesis has been consumed.
func (t *tokens) options() (list []Option, err error) {
	for more := true; more && err == nil; more = t.accept(",") {
		var o Option
		o.Name, err = t.name()
		switch rest := *t; {
		case rest.accept(",") || rest.accept(")"):
		case strings.HasPrefix(strings.TrimSpace(string(rest)), "'"):
			text := t.next()
			if len(text) == 1 {
				return nil, errSyntax
			}
			o.Value = strings.ReplaceAll(text[1:len(text)-1], "''", "'")
		case err == nil:
			o.Value, err = t.name()
		}
		list = append(list, o)
	}
	if err == nil && !t.accept(")") {
		err = errSyntax
	}
	return list, err
}

// splitNames parses a list of identifiers. Unlike in a command, an unquoted one may contain punctuation.
func splitNames(list string) (names []string, _ error) {
	for t := tokens(strings.TrimSpace(list)); t != ""; {
		var name string
		if rest := strings.TrimSpace(string(t)); !strings.HasPrefix(rest, `"`) {
			name, rest, _ = strings.Cut(rest, ",")
			name, t = types.TruncateName(strings.ToLower(strings.TrimSpace(name))), tokens(rest)
		} else {
			name, _ = t.name()
			if !t.accept(",") && t.next() != "" {
				name = ""
			}
		}
		if name == "" {
			return nil, pgerror.New(pgerror.InvalidName, "invalid publication_names syntax")
		}
		names = append(names, name)
	}
	return names, nil
}

// ParseCommand parses the text of a Query message. It returns nil if that is not a replication command. The error is
// 42601 for invalid syntax, and 0A000 for the commands of physical replication.
func ParseCommand(text string) (*Command, error) {
	t := tokens(text)
	c := &Command{Name: t.next()}
	var err error
	switch c.Name {
	case IdentifySystem:
	case CreateSlot:
		err = c.parseCreate(&t)
	case DropSlot:
		c.Slot, err = t.name()
		c.Wait = t.accept("WAIT")
	case Start:
		err = c.parseStart(&t)
	case "BASE_BACKUP", "TIMELINE_HISTORY", "READ_REPLICATION_SLOT":
		err = ErrPhysical()
	default:
		return nil, nil
	}
	if t.accept(";"); err == nil && t.next() != "" {
		err = errSyntax
	}
	return c, err
}

// ErrPhysical returns the error, with SQLSTATE 0A000, for a request for physical replication.
func ErrPhysical() *pgerror.Error {
	return pgerror.Unsupported("physical replication").
		WithHint("Use logical replication, for which a client connects with replication=database.")
}

func (c *Command) parseCreate(t *tokens) (err error) {
	if c.Slot, err = t.name(); err != nil {
		return err
	}
	c.Temporary = t.accept("TEMPORARY")
	if t.accept("PHYSICAL") {
		return ErrPhysical()
	} else if !t.accept("LOGICAL") {
		return errSyntax
	}
	if c.Plugin, err = t.name(); err != nil {
		return err
	}
	var options []Option
	if t.accept("(") {
		options, err = t.options()
	}
	for word, o := range map[string]Option{
		"EXPORT_SNAPSHOT": {"snapshot", "export"}, "NOEXPORT_SNAPSHOT": {"snapshot", "nothing"},
		"USE_SNAPSHOT": {"snapshot", "use"},
	} {
		if options == nil && t.accept(word) {
			options = append(options, o)
		}
	}
	if t.accept("TWO_PHASE") {
		options = append(options, Option{Name: "two_phase"})
	}
	c.Snapshot = "export"
	for i := 0; err == nil && i < len(options); i++ {
		switch o := options[i]; {
		case o.Name == "two_phase":
			err = refuseTwoPhase(o)
		case o.Name != "snapshot":
			err = pgerror.Newf(pgerror.Syntax, "unrecognized option: %s", o.Name)
		case o.Value != "export" && o.Value != "nothing" && o.Value != "use":
			err = pgerror.Newf(pgerror.InvalidParameterValue,
				"unrecognized value for CREATE_REPLICATION_SLOT option %q: %q", o.Name, o.Value)
		default:
			c.Snapshot = o.Value
		}
	}
	return err
}

func (c *Command) parseStart(t *tokens) (err error) {
	if t.accept("SLOT") {
		if c.Slot, err = t.name(); err != nil {
			return err
		}
	}
	if c.Slot == "" || !t.accept("LOGICAL") {
		return ErrPhysical()
	}
	high, low, _ := strings.Cut(t.next(), "/")
	for _, half := range []string{high, low} {
		n, err := strconv.ParseUint(half, 16, 32)
		if err != nil {
			return errSyntax
		}
		c.Position = c.Position<<32 | LSN(n)
	}
	if t.accept("(") {
		c.Options, err = t.options()
	}
	return err
}
