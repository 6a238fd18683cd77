package sql

import (
	"cmp"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/gateway/querystats"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

// logStatement implements log_statement for the observed statement, which is about to run.
func (o *observer) logStatement() {
	level := o.session.settings.current.LogStatement
	if level != settings.LogNone && level >= o.logLevelOf(o.statement.statement.AST) {
		o.session.server.config.Logger.Info("statement", o.logAttributes()...)
	}
}

// logDuration implements log_min_duration_statement for the observed statement. Unlike PostgreSQL, it includes
// statements that have failed, because those that time out are the slowest.
func (o *observer) logDuration(elapsed time.Duration, err error) {
	s := o.session
	if limit := s.settings.current.LogMinDuration; limit < 0 || elapsed < limit {
		return
	}
	x := &o.execution
	attributes := append(o.logAttributes(), "duration_ms", querystats.Milliseconds(elapsed), "rows", x.Rows,
		"retries", x.Retries, "contention_ms", querystats.Milliseconds(x.Contention))
	if err != nil {
		attributes = append(attributes, "sqlstate", causeOfFailure(s.types.Ctx, err).Code)
	}
	if o.plan != nil {
		attributes = append(attributes, "plan", o.planText(o.plan))
	}
	s.server.config.Logger.Info("slow statement", attributes...)
}

func (o *observer) logAttributes() []any {
	s := o.session
	text := o.statement.statement.Text
	if o.statement.template != nil { // The statement has the literals of an earlier query.
		text = s.frame.query
	}
	// Cairn's own routines take keys as positional arguments, which no word announces.
	sensitive := func(text string) bool {
		return mayHoldSecret(text) ||
			strings.Contains(strings.ToLower(abbreviate(text, maxRecordedText)), types.CairnSchema+".")
	}
	subject := o.subject
	if explain, ok := o.statement.statement.AST.(*parser.Explain); ok {
		if execute, ok := explain.Statement.(*parser.Execute); ok {
			subject = cmp.Or(s.prepared.byName[execute.Name], subject)
		}
	}
	if sensitive(text) || sensitive(subject.statement.Text) {
		if block, ok := o.statement.statement.AST.(*parser.Do); ok { // The body is code, which must stay visible.
			text = "DO $$ " + o.statement.syntax.redact(block.Body) + " $$"
		} else {
			text = o.statement.syntax.redact(text)
		}
	}
	return []any{
		"pid", s.pid, "user", s.request.User, "database", s.request.Database,
		"application", s.settings.current.ApplicationName, "queryid", o.execution.Query,
		"statement", abbreviate(strings.Trim(text, "; \t\r\n"), maxRecordedText),
	}
}

// logLevelOf returns the lowest value of log_statement that includes a statement.
func (o *observer) logLevelOf(statement parser.Node) settings.LogLevel {
	switch n := statement.(type) {
	case *parser.Insert, *parser.Update, *parser.Delete, *parser.Merge, *parser.Truncate:
		return settings.LogModifications
	case *parser.Copy:
		if n.From {
			return settings.LogModifications
		}
	case *parser.Prepare:
		return o.logLevelOf(n.Query)
	case *parser.Execute:
		if p := o.session.prepared.byName[n.Name]; p != nil && p.planned() {
			return o.logLevelOf(p.statement.AST)
		}
	case *parser.Explain:
		if options, _ := explainOptions(n.Options, ""); options.Analyze {
			return o.logLevelOf(n.Statement)
		}
	case parser.Query, *parser.Transaction, *parser.Set, *parser.SetVariables, *parser.Use, *parser.LockTables,
		*parser.Show, *parser.Deallocate, *parser.Discard, *parser.DeclareCursor, *parser.Fetch, *parser.CloseCursor,
		*parser.Vacuum, *parser.Maintenance, *parser.LockTable, *parser.Listen, *parser.Do, *parser.CallProcedure,
		*parser.SetConstraints:
	default:
		return settings.LogDDL
	}
	return settings.LogAll
}
