package postgres

import (
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// MarkEscapeStrings implements standard_conforming_strings = off. It returns a query string in which each ordinary
// string with a backslash is written as E'…', and PostgreSQL's warning for each of them. It fails with 0A000 for a
// string with Unicode escapes, which is unsafe in that mode.
func MarkEscapeStrings(text string) (marked string, warnings []*pgerror.Error, err error) {
	if !strings.Contains(text, `\`) {
		return text, nil, nil
	}
	var out strings.Builder
	copied := 0
	for s := (scanner{text: text}); s.pos < len(text); {
		s.skipSpace()
		begin, mark := s.pos, " E"
		switch letter := s.peek(0) | 0x20; {
		case letter == 'u' && s.peek(1) == '&' && s.peek(2) == '\'':
			return "", nil, errUnicodeEscapes().WithPosition(parser.Character(text, parser.Position(begin)))
		case letter == 'n' && s.peek(1) == '\'':
			s.pos, mark = s.pos+1, "nchar E"
		case s.peek(0) != '\'':
			s.next()
			continue
		case begin == 0 || !isNameByte(text[begin-1]):
			mark = "E"
		}
		quote := s.pos
		s.quoted('\'', true)
		if _, escaped, found := strings.Cut(text[quote:s.pos], `\`); found {
			out.WriteString(text[copied:begin] + mark)
			copied = quote
			if len(warnings) < maxEscapeWarnings {
				warnings = append(warnings,
					escapeWarning(escaped).WithPosition(parser.Character(text, parser.Position(quote))))
			}
		}
	}
	return out.String() + text[copied:], warnings, nil
}

func errUnicodeEscapes() *pgerror.Error {
	return pgerror.New(pgerror.FeatureNotSupported, "unsafe use of string constant with Unicode escapes").
		WithDetail(`String constants with Unicode escapes cannot be used when "standard_conforming_strings" is off.`)
}

// maxEscapeWarnings limits the warnings for one query string, because finding the position of each takes linear time.
const maxEscapeWarnings = 100

// escapeWarning returns the warning for a string in which the given text follows the first backslash.
func escapeWarning(escaped string) *pgerror.Error {
	warning := func(what, hint string) *pgerror.Error {
		return pgerror.Newf(pgerror.NonstandardEscape, "nonstandard use of %s in a string literal", what).
			WithHint("%s", hint)
	}
	switch {
	case strings.HasPrefix(escaped, `'`):
		return warning(`\'`, "Use '' to write quotes in strings, or use the escape string syntax (E'...').")
	case strings.HasPrefix(escaped, `\`):
		return warning(`\\`, `Use the escape string syntax for backslashes, e.g., E'\\'.`)
	}
	return warning("escape", `Use the escape string syntax for escapes, e.g., E'\r\n'.`)
}

// EscapesGrammar is Grammar with standard_conforming_strings = off.
var EscapesGrammar = parser.Grammar{
	Parse: func(text string) ([]parser.Statement, error) {
		marked, _, err := MarkEscapeStrings(text)
		if err != nil {
			return nil, err
		}
		return Parse(marked)
	},
	Nodes: func(text string) int {
		marked, _, _ := MarkEscapeStrings(text) // Parse reports the error.
		return Grammar.Nodes(marked)
	},
}

// DoubleBackslashes converts standard SQL to text that means the same with standard_conforming_strings = off.
func DoubleBackslashes(text string) string {
	if !strings.Contains(text, `\`) {
		return text
	}
	var out strings.Builder
	copied := 0
	for s := (scanner{text: text}); s.next() != tokenEnd; {
		if text[s.at] == '\'' {
			out.WriteString(text[copied:s.at] + strings.ReplaceAll(text[s.at:s.pos], `\`, `\\`))
			copied = s.pos
		}
	}
	return out.String() + text[copied:]
}
