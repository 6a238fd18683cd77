package planning

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/dialect"
)

// Source is a parsed statement with its text.
type Source struct {
	Text      string // the query string to which the statement's positions refer
	Statement parser.Statement
	Syntax    dialect.Syntax // the dialect in which it was parsed
}

// Planned reports whether the statement goes through the planner, as opposed to being a utility statement.
func (p *Source) Planned() bool { return bind.IsPlanned(p.Statement.AST) }

// Explained returns the statement within an EXPLAIN, and otherwise p.
func (p *Source) Explained() *Source {
	n, ok := p.Statement.AST.(*parser.Explain)
	if !ok {
		return p
	}
	text := postgres.Explained(p.Statement.Text, len(n.Options) > 0)
	return &Source{Statement: parser.Statement{AST: n.Statement, Text: text}, Syntax: p.Syntax}
}

// secretWords suggest that the strings of a statement include a password, a key or a URL with credentials.
var secretWords = []string{"passw", "passphrase", "identified", "secret", "credential", "crypt", "hmac", "://"}

// MayHoldSecret reports whether the recorded part of a statement mentions one of secretWords.
func MayHoldSecret(text string) bool {
	text = strings.ToLower(text[:min(len(text), dialect.MaxRecordedText)])
	return slices.ContainsFunc(secretWords, func(word string) bool { return strings.Contains(text, word) })
}

// KeepsConstants reports whether statements of this kind count as different if their constants differ. As in
// PostgreSQL 15, that applies to most utility statements.
func (p *Source) KeepsConstants() bool {
	switch p.Statement.AST.(type) {
	case nil, *parser.CallProcedure, *parser.Explain, *parser.DeclareCursor, *parser.Execute, *parser.SetVariables:
		return false
	}
	return !p.Planned()
}

// Normalize scans the statement. maxBytes is as in postgres.Normalizer.
func (p *Source) Normalize(maxBytes int) postgres.Normalizer {
	n := p.normalizer(maxBytes)
	p.Syntax.Normalize(&n)
	return n
}

func (p *Source) normalizer(maxBytes int) postgres.Normalizer {
	n := postgres.Normalizer{
		Text: strings.Trim(p.Statement.Text, "; \t\r\n"), Parameters: p.Statement.Parameters, MaxBytes: maxBytes,
		KeepConstants: p.KeepsConstants(),
	}
	if n.KeepConstants && MayHoldSecret(n.Text) {
		n.Text = p.Syntax.Redact(n.Text)
	}
	return n
}

// NormalizedText returns the statement as pg_stat_statements shows it.
func (p *Source) NormalizedText() string {
	n := p.Normalize(dialect.MaxRecordedText + 1)
	return client.Abbreviate(n.Normalized(), dialect.MaxRecordedText)
}

// DurableText is like NormalizedText for a statement that does not keep its constants, but also omits its comments, in
// which applications put all kinds of data.
func (p *Source) DurableText() string {
	n := p.normalizer(dialect.MaxRecordedText + 1)
	n.OmitComments = true
	p.Syntax.Normalize(&n)
	return client.Abbreviate(n.Normalized(), dialect.MaxRecordedText)
}

// TracedText is like NormalizedText, but also omits the constants of utility statements, because traces leave the
// cluster.
func (p *Source) TracedText() string {
	if p.KeepsConstants() {
		return client.Abbreviate(p.Syntax.Redact(strings.Trim(p.Statement.Text, "; \t\r\n")), dialect.MaxRecordedText)
	}
	return p.NormalizedText()
}
