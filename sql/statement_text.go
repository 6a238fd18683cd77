package sql

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/planner/explain"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/limit"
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
	n := p.normalizer(maxBytes)
	p.syntax.normalize(&n)
	return n
}

func (p *prepared) normalizer(maxBytes int) postgres.Normalizer {
	n := postgres.Normalizer{
		Text: strings.Trim(p.statement.Text, "; \t\r\n"), Parameters: p.statement.Parameters, MaxBytes: maxBytes,
		KeepConstants: p.keepsConstants(),
	}
	if p.serial > 0 {
		n.Parameters = len(p.parameters)
	}
	if n.KeepConstants && mayHoldSecret(n.Text) {
		n.Text = p.syntax.redact(n.Text)
	}
	return n
}

// normalizedText returns the statement as pg_stat_statements shows it.
func (p *prepared) normalizedText() string {
	n := p.normalize(maxRecordedText + 1)
	return abbreviate(n.Normalized(), maxRecordedText)
}

// durableText is like normalizedText for a statement that does not keep its constants, but also omits its comments, in
// which applications put all kinds of data.
func (p *prepared) durableText() string {
	n := p.normalizer(maxRecordedText + 1)
	n.OmitComments = true
	p.syntax.normalize(&n)
	return abbreviate(n.Normalized(), maxRecordedText)
}

// tracedText is like normalizedText, but also omits the constants of utility statements, because traces leave the
// cluster.
func (p *prepared) tracedText() string {
	if p.keepsConstants() {
		return abbreviate(p.syntax.redact(strings.Trim(p.statement.Text, "; \t\r\n")), maxRecordedText)
	}
	return p.normalizedText()
}

// withoutConstants returns the output of EXPLAIN with '?' in the place of strings and ? in the place of numbers. It
// keeps the estimates, and the numbers of subplans and parameters.
func withoutConstants(text string) string {
	const digits = "0123456789"
	var b strings.Builder
	for at := 0; at < len(text); {
		rest, length, replacement := text[at:], 1, ""
		switch c := rest[0]; {
		case c == '"' || c == '\'':
			length = quotedLength(rest)
			if c == '\'' {
				replacement = "'?'"
			}
		case strings.HasPrefix(rest, "(cost="):
			length = max(strings.IndexByte(rest, ')'), 1)
		case c >= '0' && c <= '9':
			length = len(rest) - len(strings.TrimLeft(rest, digits+"."))
			if before := text[:at]; at > 0 && strings.IndexByte(" ([,:-", text[at-1]) >= 0 &&
				!strings.HasSuffix(before, "Plan ") {
				replacement = "?"
			}
		}
		b.WriteString(cmp.Or(replacement, rest[:length]))
		at += length
	}
	return b.String()
}

// quotedLength returns the length of the quoted token at the beginning of text. A doubled quote does not end it.
func quotedLength(text string) (length int) {
	for length < len(text) && text[length] == text[0] {
		end := strings.IndexByte(text[length+1:], text[0])
		if end < 0 {
			return len(text)
		}
		length += end + 2
	}
	return length
}

// planText returns the output of EXPLAIN for a plan that has run, without its constants. It returns "" if the plan
// cannot be printed, which must not affect the statement, because that may have committed.
func (o *observer) planText(p *plan.Plan) string {
	s := o.session
	defer func() {
		if r := recover(); r != nil {
			s.server.config.Logger.Error("printing a plan panicked", "panic", fmt.Sprint(r),
				"statement", s.dialect.syntax().redact(s.frame.query))
		}
	}()
	lines, err := explain.Print(context.Background(), limit.NewMemory(maxPlanTextMemory, nil), p,
		explain.Options{Costs: !o.estimatesAuditedRows(p), Executable: true}, nil)
	if err != nil {
		return ""
	}
	return abbreviate(withoutConstants(strings.Join(lines, "\n")), maxRecordedText)
}

// estimatesAuditedRows reports whether the estimates of a plan may reveal rows whose reads must leave a record.
func (o *observer) estimatesAuditedRows(p *plan.Plan) bool {
	return slices.ContainsFunc(estimatedTables(p), func(t *catalog.Table) bool {
		return o.session.auditedMembers(t, catalog.StatisticsAccess) != nil
	})
}

// estimatedTables returns the tables whose columns a plan uses, including those of earlier times.
func estimatedTables(p *plan.Plan) (tables []*catalog.Table) {
	seen := map[*catalog.Table]bool{}
	for _, step := range p.Statements() {
		for _, m := range step.Metadata {
			if m.Source != nil && !seen[m.Source] {
				seen[m.Source] = true
				tables = append(tables, m.Source)
			}
		}
	}
	return tables
}
