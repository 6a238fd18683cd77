package observer

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/explain"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/types/limit"
)

// withoutConstants returns the output of EXPLAIN with '?' in the place of strings and ? in the place of numbers. It
// keeps the estimates, and the numbers of subplans and parameters.
func withoutConstants(text string) string {
	const digits = "0123456789"
	isPlain := func(r rune) bool { return r > '9' || r == ' ' }
	var b strings.Builder
	b.Grow(len(text))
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
		default:
			length += len(rest[1:]) - len(strings.TrimLeftFunc(rest[1:], isPlain))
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
func (o *Observer) planText(p *plan.Plan) string {
	defer func() {
		if r := recover(); r != nil {
			o.Logger.Error("printing a plan panicked", "panic", fmt.Sprint(r),
				"statement", o.Dialect.Syntax().Redact(o.Statements.Query))
		}
	}()
	lines, err := explain.Print(context.Background(), limit.NewMemory(maxPlanTextMemory, nil), p,
		explain.Options{Costs: !o.estimatesAuditedRows(p), Executable: true}, nil)
	if err != nil {
		return ""
	}
	return client.Abbreviate(withoutConstants(strings.Join(lines, "\n")), dialect.MaxRecordedText)
}

// estimatesAuditedRows reports whether the estimates of a plan may reveal rows whose reads must leave a record.
func (o *Observer) estimatesAuditedRows(p *plan.Plan) bool {
	return slices.ContainsFunc(planning.EstimatedTables(p), func(t *catalog.Table) bool {
		return o.Audit.AuditedMembers(t, catalog.StatisticsAccess) != nil
	})
}

// maxPlanTextMemory limits the memory, and thereby the time, for printing a plan that the client has not asked for.
const maxPlanTextMemory = 1 << 20
