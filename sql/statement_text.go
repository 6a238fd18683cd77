package sql

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/explain"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/plan"
)

const (
	// maxRecordedText is the length in bytes at which the statistics and the log cut a statement or a plan.
	maxRecordedText = 8 << 10
	// maxPlanTextMemory limits the memory, and thereby the time, for printing a plan that the client has not asked for.
	maxPlanTextMemory = 1 << 20
)

// abbreviate returns a copy of text that is cut after limit bytes.
func abbreviate(text string, limit int) string {
	if len(text) <= limit {
		return strings.Clone(text)
	}
	return strings.ToValidUTF8(text[:limit], "") + "…"
}

// secretWords suggest that the strings of a statement include a password, a key or a URL with credentials.
var secretWords = []string{"passw", "passphrase", "identified", "secret", "credential", "crypt", "hmac", "://"}

// mayHoldSecret reports whether the recorded part of a statement mentions one of secretWords.
func mayHoldSecret(text string) bool {
	text = strings.ToLower(text[:min(len(text), maxRecordedText)])
	return slices.ContainsFunc(secretWords, func(word string) bool { return strings.Contains(text, word) })
}

// keepsConstants reports whether statements of this kind count as different if their constants differ. As in
// PostgreSQL 15, that applies to most utility statements.
func (p *prepared) keepsConstants() bool {
	switch p.statement.AST.(type) {
	case nil, *parser.CallProcedure, *parser.Explain, *parser.DeclareCursor, *parser.Execute, *parser.SetVariables:
		return false
	}
	return !p.planned()
}

// normalize scans the statement. maxBytes is as in postgres.Normalizer.
func (p *prepared) normalize(maxBytes int) postgres.Normalizer {
	n := postgres.Normalizer{
		Text: strings.Trim(p.statement.Text, "; \t\r\n"), Parameters: p.statement.Parameters, MaxBytes: maxBytes,
		KeepConstants: p.keepsConstants(),
	}
	if p.fromSQL {
		n.Parameters = len(p.parameters)
	}
	if n.KeepConstants && mayHoldSecret(n.Text) {
		n.Text = p.syntax.redact(n.Text)
	}
	p.syntax.normalize(&n)
	return n
}

// normalizedText returns the statement as pg_stat_statements shows it.
func (p *prepared) normalizedText() string {
	n := p.normalize(maxRecordedText + 1)
	return abbreviate(n.Normalized(), maxRecordedText)
}

var quotedText = regexp.MustCompile(`("[^"]*")+|('[^']*')+`)

// planText returns the output of EXPLAIN for a plan that has run, with '?' in the place of its strings. It returns ""
// if the plan cannot be printed, which must not affect the statement, because that may have committed.
func (s *Session) planText(p *plan.Plan) string {
	defer func() {
		if r := recover(); r != nil {
			s.server.config.Logger.Error("printing a plan panicked", "panic", fmt.Sprint(r),
				"statement", s.dialect.syntax().redact(s.frame.query))
		}
	}()
	lines, err := explain.Print(context.Background(), exec.NewMemory(maxPlanTextMemory, nil), p,
		explain.Options{Costs: true, Executable: true}, nil)
	if err != nil {
		return ""
	}
	text := strings.Join(lines, "\n")
	if strings.Contains(text, "'") {
		text = quotedText.ReplaceAllStringFunc(text, func(quoted string) string {
			if quoted[0] == '"' {
				return quoted
			}
			return "'?'"
		})
	}
	return abbreviate(text, maxRecordedText)
}
