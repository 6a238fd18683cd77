package sql

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/charset"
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
	return s.settings.standardStrings(text)
}

// backslashEscapes reports whether the session uses PostgreSQL's dialect with standard_conforming_strings off.
func (st *sessionSettings) backslashEscapes() bool {
	return st.current.BackslashEscapes && !st.current.MySQL
}

// standardStrings converts SQL that is written for the session's standard_conforming_strings to standard SQL.
func (st *sessionSettings) standardStrings(text string) (string, error) {
	if !st.backslashEscapes() {
		return text, nil
	}
	text, warnings, err := postgres.MarkEscapeStrings(text)
	if st.current.Get(settings.Builtin("escape_string_warning")) == "on" {
		for _, w := range warnings {
			st.session.notice("WARNING", w)
		}
	}
	return text, err
}

// checkBodyStrings returns error 0A000 if the body of a new routine relies on the session's
// standard_conforming_strings = off, which does not apply to it.
func (st *sessionSettings) checkBodyStrings(f *catalog.Function) error {
	if !st.backslashEscapes() || f.BackslashEscapes() {
		return nil
	}
	if marked, _, err := postgres.MarkEscapeStrings(f.Body); err != nil || marked == f.Body {
		return err
	}
	return pgerror.Unsupported("a routine whose body depends on the session's standard_conforming_strings").
		WithHint("Use the escape string syntax (E'...'), or add SET standard_conforming_strings = off to the routine.")
}

// Definition implements types.ObjectFunctions.
func (s *sessionFunctions) Definition(ctx context.Context, request types.DefinitionRequest) (string, bool, error) {
	return s.settings.printedSQL(s.Inspector.Definition(ctx, request))
}

// Expression implements types.ObjectFunctions.
func (s *sessionFunctions) Expression(
	ctx context.Context, stored string, relation types.OID, pretty bool,
) (string, bool, error) {
	return s.settings.printedSQL(s.Inspector.Expression(ctx, stored, relation, pretty))
}

// printedSQL adapts a definition to the session's standard_conforming_strings, because a dump is restored with the
// value under which it was taken.
func (st *sessionSettings) printedSQL(text string, found bool, err error) (string, bool, error) {
	if st.backslashEscapes() {
		text = postgres.DoubleBackslashes(text)
	}
	return text, found, err
}

// noteLongNames sends a notice for each identifier of a statement that has been truncated.
func (s *Session) noteLongNames(statement *parser.Statement) {
	for _, name := range statement.LongNames {
		s.notice("NOTICE", pgerror.Newf(pgerror.NameTooLong, `identifier "%s" will be truncated to "%s"`, name,
			types.TruncateName(name)))
	}
}
