package sql

import (
	"github.com/cairndb/cairn/sql/charset"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/settings"
)

// Encoding returns the session's client_encoding. The session converts the query strings, parameters and COPY data that
// it receives, and the COPY data that it sends. The connection must convert all other output.
func (s *Session) Encoding() *charset.Encoding { return s.types.ClientEncoding }

// standardText converts a query string from the client to the form that the parser and the statement cache expect:
// UTF-8, with standard_conforming_strings on.
func (s *Session) standardText(text string) (string, error) {
	if e := s.Encoding(); e.Converts() {
		decoded, err := e.Decode([]byte(text))
		if err != nil {
			return "", err
		}
		text = string(decoded)
	}
	v := s.settings.current
	if !v.BackslashEscapes || v.MySQL {
		return text, nil
	}
	text, warnings, err := postgres.MarkEscapeStrings(text)
	if v.Get(settings.Builtin("escape_string_warning")) == "on" {
		for _, w := range warnings {
			s.notice("WARNING", w)
		}
	}
	return text, err
}
