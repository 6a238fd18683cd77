// Package observer measures the statements of a session for pg_stat_statements, the plan history, the contention log,
// the metrics, the log and traces. It keeps constants that may be secrets out of all of them.
package observer

import (
	"log/slog"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/querystats"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/activity"
	"github.com/cairndb/cairn/sql/session/auditor"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/monitor"
	"github.com/cairndb/cairn/sql/session/planhistory"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/statement"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

// Observer measures the statements that the client sends, for the statistics, the metrics and the log. A measurement
// covers all retries and the commit of an implicit transaction. It does not allocate for a statement that the node has
// seen before.
type Observer struct {
	Contention  *querystats.ContentionLog
	Ended       *querystats.History
	Logger      *slog.Logger
	PlanHistory *planhistory.Service
	Statistics  *querystats.Store
	Request     *client.Request
	Types       *types.Context
	Activity    *activity.Activity
	Settings    *scope.Settings
	Scope       *scope.Scope
	Tx          *transaction.Transaction
	Audit       *auditor.Auditor
	Statements  *statement.Set
	Dialect     dialect.Hooks

	// Trace, ObserveStatement and ObserveTransaction may be nil. The latter two receive durations in seconds.
	Trace                                TraceFunc
	ObserveStatement, ObserveTransaction func(seconds float64)

	// Database is the ID of the session's database.
	Database catalog.ID
	// user is the current role under the settings userFor.
	user    catalog.ID
	userFor *settings.Values
	observation
}

// observation is the measurement in progress.
type observation struct {
	// statement is nil between measurements. subject is the statement that counts, which differs for EXECUTE.
	statement, subject *statement.Prepared
	execution          querystats.Execution
	tracked            bool
	Plan               *plan.Plan            // nil for most utility statements
	finishTrace        func(TracedStatement) // nil unless the statement is traced
	// Rows is the result of an Execute message, and Suspended is its call if the portal has further rows.
	Rows      int64
	Suspended *Call
}

// Call holds the statistics of a suspended portal. They count as one call when the portal ends or is closed.
type Call struct{ unrecorded *querystats.Execution }

// CloseCall records the statistics of a portal that is closed before its last row.
func (o *Observer) CloseCall(c *Call) {
	if c.unrecorded == nil {
		return
	}
	o.Statistics.Record(c.unrecorded)
	if c.unrecorded.InHistory {
		o.PlanHistory.Record(c.unrecorded)
	}
	c.unrecorded = nil
}

// Withdraw ends the measurement in progress without a record.
func (o *Observer) Withdraw() {
	o.endTrace(nil)
	o.observation = observation{}
}

// Measuring reports whether a measurement is in progress.
func (o *Observer) Measuring() bool { return o.statement != nil }

// UsePlan records the plan of the observed statement.
func (o *Observer) UsePlan(c *planning.Cached) {
	o.Plan, o.execution.Corrects, o.execution.Advice = c.Plan, c.Corrects(), c.Advice
	o.execution.Family = c.Family
}

// NoteMisestimated records that a plan has read far more than estimated, if it is that of the observed statement.
func (o *Observer) NoteMisestimated(p *plan.Plan) {
	o.execution.Misestimated = o.execution.Misestimated || o.Plan == p
}

// CountRetry records a restart of the transaction.
func (o *Observer) CountRetry() {
	o.execution.Retries++
	o.rememberTransaction()
}

// Begin starts to measure a statement, which must then run in the context that types.Context has afterwards. call is
// that of the statement's portal, or nil in the simple protocol. done is set if the portal has already finished.
func (o *Observer) Begin(p *statement.Prepared, call *Call, done bool) {
	o.observation = observation{statement: p, subject: o.subjectOf(p)}
	o.tracked = o.tracks(o.subject)
	o.Audit.BeginStatement(o.subject.Statement.Text, o.subject.Syntax)
	switch {
	case call != nil && call.unrecorded != nil:
		o.execution, call.unrecorded = *call.unrecorded, nil
	case done:
		o.execution.Key, o.execution.Outcome = o.identify(), querystats.Auxiliary
	default:
		o.execution.Key = o.identify()
		o.logStatement()
	}
	if _, control := p.Statement.AST.(*parser.Transaction); !control {
		o.Activity.AddStatement(o.execution.Key)
	}
	o.beginTrace()
	o.execution.Began = time.Now()
}

// subjectOf returns the prepared statement that an EXECUTE names, and otherwise p itself.
func (o *Observer) subjectOf(p *statement.Prepared) *statement.Prepared {
	if n, ok := p.Statement.AST.(*parser.Execute); ok && o.Statements.Named(n.Name) != nil {
		return o.Statements.Named(n.Name)
	}
	return p
}

// tracks reports whether the session collects statistics for a statement.
func (o *Observer) tracks(p *statement.Prepared) bool {
	switch p.Statement.AST.(type) {
	case *parser.Prepare, *parser.Execute, *parser.Deallocate:
		return false
	}
	return o.Settings.Current.TrackStatements && (o.Settings.Current.TrackUtility || p.Planned())
}

// identify returns the key of the observed statement. It makes a new statement known to the statistics at once,
// because cairn.contention may need its text before it ends.
func (o *Observer) identify() querystats.Key {
	if o.userFor != o.Settings.Current {
		o.user, o.userFor = o.Scope.CurrentUserID(), o.Settings.Current
	}
	key := querystats.Key{Database: uint32(o.Database), User: uint32(o.user), Query: o.subject.QueryID}
	if key.Query == 0 {
		n := o.subject.Normalize(0)
		key.Query, o.subject.QueryID = n.ID(), n.ID()
		if o.tracked && o.Statistics.Text(key) == "" {
			o.Statistics.Add(key, o.subject.NormalizedText())
		}
	}
	return key
}

// End ends the measurement in progress, if there is one.
func (o *Observer) End(rows int64, err error) {
	if o.statement == nil {
		return
	}
	elapsed := time.Since(o.execution.Began)
	o.execution.Duration += elapsed
	o.execution.Rows += rows
	if err != nil {
		o.execution.Outcome, o.Suspended = querystats.Failed, nil
		o.execution.Canceled = client.Error(err).Code == pgerror.QueryCanceled
	}
	if observe := o.ObserveStatement; observe != nil {
		observe(elapsed.Seconds())
	}
	o.recordWaits()
	o.logDuration(elapsed, err)
	o.endTrace(err)
	o.recordExecution()
}

// recordExecution adds the observed statement to the statistics, and ends the observation.
func (o *Observer) recordExecution() {
	store := o.Statistics
	x := &o.execution
	o.notePlan()
	if o.tracked {
		if o.Suspended != nil {
			// The call is counted when the portal ends, but its text and its plan are at hand only now.
			o.Suspended.unrecorded = new(*x)
			x.Outcome, x.Retries, x.Contention = querystats.Auxiliary, 0, 0
		}
		planText := o.recordHistory()
		known, wantsPlan := store.Record(x)
		if !known {
			store.Add(x.Key, o.subject.NormalizedText())
			_, wantsPlan = store.Record(x)
		}
		if wantsPlan && o.Plan != nil {
			if planText == "" {
				planText = o.planText(o.Plan)
			}
			store.SetPlan(x.Key, planText)
		}
	}
	o.observation = observation{}
}

// RecordUnattributed records the lock waits and retries of a message that executes no statement, such as a Parse that
// waits for a table lock or a Sync that commits. They count for the text of the latest statement.
func (o *Observer) RecordUnattributed() {
	if o.Activity.Waits.Empty() && o.execution.Retries == 0 {
		o.Plan = nil
		return
	}
	o.subject = &statement.Prepared{}
	o.subject.Statement.Text, o.subject.Syntax = o.Statements.Query, o.Dialect.Syntax()
	o.tracked, o.Plan = o.Settings.Current.TrackStatements && o.Statements.Query != "", nil
	o.execution.Key, o.execution.Outcome, o.execution.Began = o.identify(), querystats.Auxiliary, time.Now()
	o.recordWaits()
	o.recordExecution()
}

// EndTransaction is called when the KV transaction has ended.
func (o *Observer) EndTransaction() {
	o.rememberTransaction()
	if observe := o.ObserveTransaction; observe != nil {
		observe(float64(max(o.Activity.Now()-o.Types.TransactionTime, 0)) / 1e6)
	}
}

// recordWaits moves the lock waits of the observed statement to its statistics and to the contention log.
func (o *Observer) recordWaits() {
	waits, total := o.Activity.Waits.Take()
	o.execution.Contention += total
	if len(waits) == 0 {
		return
	}
	waiter := o.Activity.DescribeTransaction(kvpb.TxnID{}).Party
	waiter.Query = client.Abbreviate(o.subject.NormalizedText(), monitor.MaxShownStatement)
	for _, w := range waits {
		w.Database, w.QueryID, w.Waiter = o.Request.Database, o.execution.Query, waiter
		o.Contention.Add(w)
	}
}

// rememberTransaction keeps a transaction that is ending identifiable for the sessions that have waited for it.
func (o *Observer) rememberTransaction() {
	if o.Tx.KV != nil && o.Tx.KV.MayBlockOthers() {
		o.Ended.Add(o.Activity.DescribeTransaction(o.Tx.KV.ID()))
	}
}

// recordHistory adds the observed statement to the durable history, unless its text has constants that count.
// It returns the text of the plan if it had to print that.
func (o *Observer) recordHistory() (planText string) {
	x, history := &o.execution, o.PlanHistory
	if !x.InHistory || history.Record(x) {
		return ""
	}
	d := planhistory.Description{Query: o.subject.DurableText()}
	if o.Plan != nil {
		d.Plan, d.Hints = o.planText(o.Plan), o.Plan.Outline
	}
	history.Describe(x, d)
	return d.Plan
}

// notePlan completes the observed execution with what the history needs to know of its plan.
func (o *Observer) notePlan() {
	x, p := &o.execution, o.Plan
	x.InHistory = o.subject.Statement.AST != nil && !o.subject.KeepsConstants()
	if p == nil {
		return
	}
	x.Schema, x.Plan, x.UsesTables = p.Epoch, p.PlanID, p.UsesTables || !p.ReadOnly
	if p.Hints != nil && p.Hints.Pin != 0 {
		x.Pin = p.Hints.Pin
		unfollowed := p.UnfollowedHint()
		if unfollowed != nil {
			x.PinProblem = unfollowed.Text + ": " + unfollowed.Problem
		}
	}
}
