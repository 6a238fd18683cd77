package mysqlsession

import (
	"github.com/cairndb/cairn/sql/mysql/mysqlparser"
	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/session/dialect"
)

// language implements dialect.Language for an sql_mode.
type language mysqltypes.Mode

func (l language) KeyPrefix() string { return string([]byte{0, 'm', byte(l), byte(l >> 8)}) }

func (l language) Grammar() parser.Grammar { return mysqlparser.Grammar(mysqltypes.Mode(l)) }

func (l language) Normalize(n *postgres.Normalizer) { mysqlparser.Normalize(n, mysqltypes.Mode(l)) }

func (l language) StandardStrings() bool { return mysqltypes.Mode(l)&mysqltypes.EscapesKnown == 0 }

func (l language) ScanLiterals(literals *postgres.Literals, text string) {
	mysqlparser.Scan(literals, l.KeyPrefix(), text, mysqltypes.Mode(l))
}

// Syntax returns the syntax in which the session currently parses statements.
func (m *session) Syntax() dialect.Syntax {
	v := m.Settings.Current
	if !v.MySQL {
		return dialect.Syntax{}
	}
	mode := m.variables.mode
	// MySQL's backslash escapes imply standard_conforming_strings = off, but PostgreSQL drivers reject a server that
	// reports that value. It is therefore reported only to clients that have set it themselves, and to psql, which
	// needs it to find the end of a statement.
	if mode&mysqltypes.NoBackslashEscapes == 0 && (v.BackslashEscapes || v.ApplicationName == "psql") {
		mode |= mysqltypes.EscapesKnown
	}
	if m.language != dialect.Language(language(mode)) {
		m.language = language(mode)
	}
	return dialect.Syntax{Other: m.language}
}

// ParseSmall parses a query string that is too short to need memory accounting.
func (m *session) ParseSmall(text string, d dialect.Syntax) ([]parser.Statement, error) {
	if l, ok := d.Other.(language); ok {
		// The parser is reused, because creating one takes longer than running it.
		return m.parser.Parse(text, mysqltypes.Mode(l))
	}
	return postgres.Parse(text)
}
