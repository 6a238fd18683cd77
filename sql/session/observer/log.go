package observer

import (
	"cmp"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/gateway/querystats"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

// logStatement implements log_statement for the observed statement, which is about to run.
func (o *Observer) logStatement() {
	level := o.Settings.Current.LogStatement
	if level != settings.LogNone && level >= o.logLevelOf(o.statement.Statement.AST) {
		o.Logger.Info("statement", o.logAttributes()...)
	}
}

// logDuration implements log_min_duration_statement for the observed statement. Unlike PostgreSQL, it includes
// statements that have failed, because those that time out are the slowest.
func (o *Observer) logDuration(elapsed time.Duration, err error) {
	if limit := o.Settings.Current.LogMinDuration; limit < 0 || elapsed < limit {
		return
	}
	x := &o.execution
	attributes := append(o.logAttributes(), "duration_ms", querystats.Milliseconds(elapsed), "rows", x.Rows,
		"retries", x.Retries, "contention_ms", querystats.Milliseconds(x.Contention))
	if err != nil {
		attributes = append(attributes, "sqlstate", client.Cause(o.Types.Ctx, err).Code)
	}
	if o.Plan != nil {
		attributes = append(attributes, "plan", o.planText(o.Plan))
	}
	o.Logger.Info("slow statement", attributes...)
}

func (o *Observer) logAttributes() []any {
	text := o.statement.Statement.Text
	if o.statement.IsParameterized() { // In a replay, the statement has the literals of a later query.
		text = o.Statements.Query
	}
	// Cairn's own routines take keys as positional arguments, which no word announces.
	sensitive := func(text string) bool {
		return planning.MayHoldSecret(text) ||
			strings.Contains(strings.ToLower(client.Abbreviate(text, dialect.MaxRecordedText)), types.CairnSchema+".")
	}
	subject := o.subject
	if explain, ok := o.statement.Statement.AST.(*parser.Explain); ok {
		if execute, ok := explain.Statement.(*parser.Execute); ok {
			subject = cmp.Or(o.Statements.Named(execute.Name), subject)
		}
	}
	if sensitive(text) || sensitive(subject.Statement.Text) {
		if block, ok := o.statement.Statement.AST.(*parser.Do); ok { // The body is code, which must stay visible.
			text = "DO $$ " + o.statement.Syntax.Redact(block.Body) + " $$"
		} else {
			text = o.statement.Syntax.Redact(text)
		}
	}
	return []any{
		"pid", o.Activity.PID, "user", o.Request.User, "database", o.Request.Database,
		"application", o.Settings.Current.ApplicationName, "queryid", o.execution.Query,
		"statement", client.Abbreviate(strings.Trim(text, "; \t\r\n"), dialect.MaxRecordedText),
	}
}

// logLevelOf returns the lowest value of log_statement that includes a statement.
func (o *Observer) logLevelOf(statement parser.Node) settings.LogLevel {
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
		if p := o.Statements.Named(n.Name); p != nil && p.Planned() {
			return o.logLevelOf(p.Statement.AST)
		}
	case *parser.Explain:
		if analyzes(n) {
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

// analyzes reports whether an EXPLAIN runs its statement.
func analyzes(n *parser.Explain) (on bool) {
	for _, o := range n.Options {
		if o.Name == "analyze" {
			value, _ := settings.ParseBool(o.Value)
			on = value || !o.HasValue
		}
	}
	return on
}
