package sql

import (
	"regexp"
	"strings"

	"github.com/cairndb/cairn/sql/mysql/mysqlparser"
	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
)

// syntax says how SQL text is parsed. The zero value is PostgreSQL's dialect.
type syntax struct {
	mysql bool
	mode  mysqltypes.Mode
}

// syntax returns the syntax in which the session currently parses statements.
func (m *mysqlSession) syntax() syntax {
	v := m.session.settings.current
	if !v.MySQL {
		return syntax{}
	}
	mode := m.variables.mode
	// MySQL's backslash escapes imply standard_conforming_strings = off, but PostgreSQL drivers reject a server that
	// reports that value. It is therefore reported only to clients that have set it themselves, and to psql, which
	// needs it to find the end of a statement.
	if mode&mysqltypes.NoBackslashEscapes == 0 && (v.BackslashEscapes || v.ApplicationName == "psql") {
		mode |= mysqltypes.EscapesKnown
	}
	return syntax{true, mode}
}

// keyPrefix returns the prefix that keeps the statement cache's entries for MySQL's dialect, in each sql_mode, apart
// from those for PostgreSQL's, whose prefix is empty. It begins with a NUL byte, so it cannot be confused with the
// start of a query string or fingerprint.
func (d syntax) keyPrefix() string {
	if !d.mysql {
		return ""
	}
	return string([]byte{0, 'm', byte(d.mode), byte(d.mode >> 8)})
}

// grammar returns the dialect's parser.
func (d syntax) grammar() parser.Grammar {
	if d.mysql {
		return mysqlparser.Grammar(d.mode)
	}
	return postgres.Grammar
}

// parse parses a query string in the session's dialect. The syntax trees of a large one are charged to the session
// until the end of the protocol message.
func (s *Session) parse(text string) ([]parser.Statement, error) {
	return s.parseIn(s.dialect.syntax(), text)
}

// parseIn is like parse for any syntax.
func (s *Session) parseIn(d syntax, text string) ([]parser.Statement, error) {
	if len(text) <= parser.SmallText {
		return s.dialect.parseSmall(text, d)
	}
	list, err := d.grammar().ParseWithin(s.types.Ctx, s.memory, text)
	if err != nil {
		return nil, err
	}
	return list, s.account.Resize(&s.frame.queryBytes, d.grammar().TreeBytes(text)+int64(len(list))*statementBytes)
}

// parseSmall parses a query string that is too short to need memory accounting.
func (m *mysqlSession) parseSmall(text string, d syntax) ([]parser.Statement, error) {
	if d.mysql {
		return m.parser.Parse(text, d.mode) // The parser is reused, because creating one takes longer than running it.
	}
	return postgres.Parse(text)
}

// scan computes the fingerprint of a query string and finds its literals.
func (s *Session) scan(text string) {
	if d := s.dialect.syntax(); d.mysql {
		mysqlparser.Scan(&s.frame.literals, d.keyPrefix(), text, d.mode)
		return
	}
	s.frame.literals.Scan(text)
}

var settingDialect = regexp.MustCompile(`^(?i)SET\s+(SESSION\s+)?dialect\s*(=|TO)\s*['"]?\w+['"]?\s*;`)

// dialectSwitch returns the length of the SET dialect statement at the start of a query string, if more text follows
// it. Otherwise it returns 0.
func dialectSwitch(text string) int {
	own := strings.TrimLeft(text, " \t\r\n")
	if len(own) < 3 || !strings.EqualFold(own[:3], "SET") {
		return 0
	}
	if n := len(settingDialect.FindString(own)); n > 0 && strings.TrimSpace(own[n:]) != "" {
		return len(text) - len(own) + n
	}
	return 0
}

// redact returns the beginning of a statement in a form that is safe to log.
func (d syntax) redact(text string) string {
	return d.redactWith(postgres.Redactor{Text: text, MaxBytes: maxRecordedText})
}

func (d syntax) redactWith(r postgres.Redactor) string {
	d.normalize(&postgres.Normalizer{Text: r.Text, Divert: r.Add})
	return r.String()
}

// normalize passes the tokens of a statement to n.
func (d syntax) normalize(n *postgres.Normalizer) {
	if d.mysql {
		mysqlparser.Normalize(n, d.mode)
	} else {
		n.Scan()
	}
}

// standardStrings returns the value of standard_conforming_strings that is reported to the client.
func (d syntax) standardStrings() bool { return d.mode&mysqltypes.EscapesKnown == 0 }
