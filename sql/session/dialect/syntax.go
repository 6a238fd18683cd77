package dialect

import (
	"regexp"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
)

// Syntax says how SQL text is parsed. The zero value is PostgreSQL's dialect. Equal values parse in the same way.
type Syntax struct{ Other Language }

// Language is the syntax of another dialect than PostgreSQL's, with its options. Its values must be comparable.
type Language interface {
	// KeyPrefix returns the prefix that keeps the language's entries in the statement cache apart from all others. It
	// must begin with a NUL byte, so that it cannot be confused with the start of a query string or fingerprint.
	KeyPrefix() string
	// Grammar returns the parser.
	Grammar() parser.Grammar
	// ScanLiterals computes the fingerprint of a query string, which begins with KeyPrefix, and finds its literals.
	ScanLiterals(l *postgres.Literals, text string)
	// Normalize passes the tokens of a statement to n.
	Normalize(n *postgres.Normalizer)
	// StandardStrings returns the value of standard_conforming_strings that is reported to the client.
	StandardStrings() bool
}

// IsPostgres reports whether the syntax is that of PostgreSQL.
func (d Syntax) IsPostgres() bool { return d.Other == nil }

// KeyPrefix returns the prefix of the keys in the statement cache, which is empty for PostgreSQL's dialect.
func (d Syntax) KeyPrefix() string {
	if d.IsPostgres() {
		return ""
	}
	return d.Other.KeyPrefix()
}

// ScanLiterals computes the fingerprint of a query string and finds its literals.
func (d Syntax) ScanLiterals(l *postgres.Literals, text string) {
	if d.IsPostgres() {
		l.Scan(text)
	} else {
		d.Other.ScanLiterals(l, text)
	}
}

// Grammar returns the dialect's parser.
func (d Syntax) Grammar() parser.Grammar {
	if d.IsPostgres() {
		return postgres.Grammar
	}
	return d.Other.Grammar()
}

var settingDialect = regexp.MustCompile(`^(?i)SET\s+(SESSION\s+)?dialect\s*(=|TO)\s*['"]?\w+['"]?\s*;`)

// SwitchLength returns the length of the SET dialect statement at the start of a query string, if more text follows
// it. Otherwise it returns 0.
func SwitchLength(text string) int {
	own := strings.TrimLeft(text, " \t\r\n")
	if len(own) < 3 || !strings.EqualFold(own[:3], "SET") {
		return 0
	}
	if n := len(settingDialect.FindString(own)); n > 0 && strings.TrimSpace(own[n:]) != "" {
		return len(text) - len(own) + n
	}
	return 0
}

// MaxRecordedText is the length in bytes at which the statistics and the log cut a statement or a plan.
const MaxRecordedText = 8 << 10

// Redact returns the beginning of a statement in a form that is safe to log.
func (d Syntax) Redact(text string) string {
	return d.RedactWith(postgres.Redactor{Text: text, MaxBytes: MaxRecordedText})
}

// RedactWith is like Redact with the text and the options of r.
func (d Syntax) RedactWith(r postgres.Redactor) string {
	d.Normalize(&postgres.Normalizer{Text: r.Text, Divert: r.Add})
	return r.String()
}

// Normalize passes the tokens of a statement to n.
func (d Syntax) Normalize(n *postgres.Normalizer) {
	if d.IsPostgres() {
		n.Scan()
	} else {
		d.Other.Normalize(n)
	}
}
