package sql

import (
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/querystats"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/monitor"
	"github.com/cairndb/cairn/sql/settings"
)

// observer measures the statements that the client sends, for the statistics, the metrics and the log. A measurement
// covers all retries and the commit of an implicit transaction. It does not allocate for a statement that the node has
// seen before.
type observer struct {
	session  *Session
	database catalog.ID
	// user is the current role under the settings userFor.
	user    catalog.ID
	userFor *settings.Values
	observation
}

// observation is the measurement in progress.
type observation struct {
	// statement is nil between measurements. subject is the statement that counts, which differs for EXECUTE.
	statement, subject *prepared
	execution          querystats.Execution
	tracked            bool
	plan               *plan.Plan            // nil for most utility statements
	finishTrace        func(TracedStatement) // nil unless the statement is traced
	// rows is the result of an Execute message, and suspended is its portal if that has further rows.
	rows      int64
	suspended *portal
}

// begin starts to measure a statement, which must then run in StatementContext. portal is nil in the simple protocol.
func (o *observer) begin(p *prepared, portal *portal) {
	o.observation = observation{statement: p, subject: o.subjectOf(p)}
	o.tracked = o.tracks(o.subject)
	o.session.audit.beginStatement()
	switch {
	case portal != nil && portal.unrecorded != nil:
		o.execution, portal.unrecorded = *portal.unrecorded, nil
	case portal != nil && portal.done:
		o.execution.Key, o.execution.Outcome = o.identify(), querystats.Auxiliary
	default:
		o.execution.Key = o.identify()
		o.logStatement()
	}
	if _, control := p.statement.AST.(*parser.Transaction); !control {
		o.session.activity.addStatement(o.execution.Key)
	}
	o.beginTrace()
	o.execution.Began = time.Now()
}

// subjectOf returns the prepared statement that an EXECUTE names, and otherwise p itself.
func (o *observer) subjectOf(p *prepared) *prepared {
	if n, ok := p.statement.AST.(*parser.Execute); ok && o.session.prepared.byName[n.Name] != nil {
		return o.session.prepared.byName[n.Name]
	}
	return p
}

// tracks reports whether the session collects statistics for a statement.
func (o *observer) tracks(p *prepared) bool {
	switch p.statement.AST.(type) {
	case *parser.Prepare, *parser.Execute, *parser.Deallocate:
		return false
	}
	return o.session.settings.current.TrackStatements && (o.session.settings.current.TrackUtility || p.planned())
}

// identify returns the key of the observed statement. It makes a new statement known to the statistics at once,
// because cairn.contention may need its text before it ends.
func (o *observer) identify() querystats.Key {
	s := o.session
	if o.userFor != s.settings.current {
		o.user, o.userFor = s.identities.ids[s.CurrentUser()], s.settings.current
	}
	key := querystats.Key{Database: uint32(o.database), User: uint32(o.user), Query: o.subject.queryID}
	if key.Query == 0 {
		n := o.subject.normalize(0)
		key.Query, o.subject.queryID = n.ID(), n.ID()
		if o.tracked && s.server.statistics.Text(key) == "" {
			s.server.statistics.Add(key, o.subject.normalizedText())
		}
	}
	return key
}

// end ends the measurement in progress, if there is one.
func (o *observer) end(rows int64, err error) {
	if o.statement == nil {
		return
	}
	elapsed := time.Since(o.execution.Began)
	o.execution.Duration += elapsed
	o.execution.Rows += rows
	if err != nil {
		o.execution.Outcome, o.suspended = querystats.Failed, nil
		o.execution.Canceled = clientError(err).Code == pgerror.QueryCanceled
		if pgerror.Code(err) == pgerror.InsufficientPrivilege {
			o.session.audit.statement() // Its denial is recorded when only the whole query string is still known.
		}
	}
	if observe := o.session.server.config.ObserveStatement; observe != nil {
		observe(elapsed.Seconds())
	}
	o.recordWaits()
	o.logDuration(elapsed, err)
	o.endTrace(err)
	o.recordExecution()
}

// recordExecution adds the observed statement to the statistics, and ends the observation.
func (o *observer) recordExecution() {
	store := o.session.server.statistics
	x := &o.execution
	o.notePlan()
	if o.tracked {
		if o.suspended != nil {
			// The call is counted when the portal ends, but its text and its plan are at hand only now.
			o.suspended.unrecorded = new(*x)
			x.Outcome, x.Retries, x.Contention = querystats.Auxiliary, 0, 0
		}
		planText := o.recordHistory()
		known, wantsPlan := store.Record(x)
		if !known {
			store.Add(x.Key, o.subject.normalizedText())
			_, wantsPlan = store.Record(x)
		}
		if wantsPlan && o.plan != nil {
			if planText == "" {
				planText = o.planText(o.plan)
			}
			store.SetPlan(x.Key, planText)
		}
	}
	o.observation = observation{}
}

// recordUnattributed records the lock waits and retries of a message that executes no statement, such as a Parse that
// waits for a table lock or a Sync that commits. They count for the text of the latest statement.
func (o *observer) recordUnattributed() {
	s := o.session
	if s.activity.waits.Empty() && o.execution.Retries == 0 {
		o.plan = nil
		return
	}
	o.subject = &prepared{statement: parser.Statement{Text: s.frame.query}, syntax: s.dialect.syntax()}
	o.tracked, o.plan = s.settings.current.TrackStatements && s.frame.query != "", nil
	o.execution.Key, o.execution.Outcome, o.execution.Began = o.identify(), querystats.Auxiliary, time.Now()
	o.recordWaits()
	o.recordExecution()
}

// endTransaction is called when the KV transaction has ended.
func (o *observer) endTransaction() {
	s := o.session
	o.rememberTransaction()
	if observe := s.server.config.ObserveTransaction; observe != nil {
		observe(float64(max(s.server.now()-s.types.TransactionTime, 0)) / 1e6)
	}
}

// recordWaits moves the lock waits of the observed statement to its statistics and to the contention log.
func (o *observer) recordWaits() {
	s := o.session
	waits, total := s.activity.waits.Take()
	o.execution.Contention += total
	if len(waits) == 0 {
		return
	}
	waiter := o.describeTransaction(kvpb.TxnID{}).Party
	waiter.Query = abbreviate(o.subject.normalizedText(), monitor.MaxShownStatement)
	for _, w := range waits {
		w.Database, w.QueryID, w.Waiter = s.request.Database, o.execution.Query, waiter
		s.server.contention.Add(w)
	}
}

// describeTransaction describes the session and its open transaction. It is safe for concurrent use.
func (o *observer) describeTransaction(id kvpb.TxnID) querystats.Transaction {
	s := o.session
	a := &s.activity
	a.mu.Lock()
	defer a.mu.Unlock()
	return querystats.Transaction{Statements: a.statements, Party: querystats.Party{
		Transaction: id, Node: s.server.config.Node, PID: s.pid, User: s.request.User, Application: a.applicationName,
	}}
}

// rememberTransaction keeps a transaction that is ending identifiable for the sessions that have waited for it.
func (o *observer) rememberTransaction() {
	s := o.session
	if s.tx.kv != nil && s.tx.kv.MayBlockOthers() {
		s.server.ended.Add(o.describeTransaction(s.tx.kv.ID()))
	}
}
