package sql

import (
	"iter"
	"slices"
	"strconv"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/gateway/admission"
	"github.com/cairndb/cairn/sql/gateway/rolebudget"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
)

// statementFrame is the state of the statement that a session is running. The statement's timestamp and context are
// in Session.types, where expressions need them.
type statementFrame struct {
	// query is the query string that the client sent, and queryBytes is the memory charged for its syntax trees.
	query      string
	queryBytes int64
	// remaining holds the running statement of query and those after it, in the simple protocol.
	remaining []*prepared
	// literals holds the fingerprint and the literals of query, in the simple protocol.
	literals postgres.Literals
	authority
	// changingSchema is set while a schema change is between two consistent states, so that a function which it calls
	// must not start another. scanned is the table whose rows it is reading, or nil.
	changingSchema bool
	scanned        *catalog.Table
	// extension is the extension whose script is running, or 0.
	extension catalog.ID
	installer installer
	// callAuthor is the role that has written the function call that is being made, or "". See job_rights.go.
	callAuthor string
	// substitution holds the variables of a routine while one of its statements is being bound, and is nil otherwise.
	substitution *bind.Substitution
	// filling is the statement whose hints apply to the query of the running CREATE TABLE AS, or nil.
	filling *prepared
	// timeoutStart is when the statement_timeout of the extended protocol began, or zero. See Session.continueTimeout.
	timeoutStart time.Time
	// outputBegin is the Client.Mark position at which the running INSERT began. See Session.mayDeferChecks.
	outputBegin int64
	// slot is the permission of admission control, or zero.
	slot admission.Slot
	// ticket counts the statement among those of its role while hasTicket is set.
	ticket    rolebudget.Ticket
	hasTicket bool
	// rows is reused as the argument of Client.Rows.
	rows Rows
}

// following returns the statements that come after p in the client's query string. It returns nil if p is not a
// statement of that string, but for example of a routine.
func (f *statementFrame) following(p *prepared) iter.Seq[parser.Node] {
	if len(f.remaining) == 0 || f.remaining[0] != p {
		return nil
	}
	return func(yield func(parser.Node) bool) {
		for _, next := range f.remaining[1:] {
			if !yield(next.statement.AST) {
				return
			}
		}
	}
}

// setChangingSchema sets changingSchema until restore is called.
func (f *statementFrame) setChangingSchema(changing bool) (restore func()) {
	before := f.changingSchema
	f.changingSchema = changing
	return func() { f.changingSchema = before }
}

// beginScan implements schemachange.Session.Scanning.
func (f *statementFrame) beginScan(t *catalog.Table) (done func()) {
	f.scanned = t
	return func() { f.scanned = nil }
}

// checkNotScanned returns error 55006 if a plan writes to the table that a schema change is reading.
func (f *statementFrame) checkNotScanned(uses []catalog.TableUse) error {
	if f.scanned != nil && slices.Contains(uses, catalog.TableUse{ID: f.scanned.ID, Mode: lock.RowExclusive}) {
		return pgerror.Newf(pgerror.ObjectInUse, "cannot modify %q while a schema change is reading it", f.scanned.Name)
	}
	return nil
}

// remainingTimeout returns the part of a statement timeout that Parse, Bind and Describe have not used, or 0 if there
// is no timeout.
func (f *statementFrame) remainingTimeout(timeout time.Duration) time.Duration {
	if timeout == 0 || f.timeoutStart.IsZero() {
		return timeout
	}
	return max(timeout-time.Since(f.timeoutStart), time.Nanosecond)
}

// finish releases the statement's memory. It drops a large query string, so that an idle session does not retain it.
func (f *statementFrame) finish(account *limit.Account) {
	account.Release(&f.queryBytes)
	if len(f.query) > maxShownQuery {
		f.query = ""
	}
	f.rows = Rows{}
}

// readLiterals sets the portal's parameter values for an auto-parameterized statement. They come from the literals in
// the running query string that the cached plan has replaced by parameters.
func (f *statementFrame) readLiterals(ctx *types.Context, p *portal) error {
	open := p.prepared.cached.plan.AutoParameters
	p.parameters = p.parameters[:0]
	for i := range open {
		d, err := f.literal(ctx, p.prepared.template.sources[open[i].Number])
		if err != nil {
			return err
		}
		if d, err = open[i].Value(ctx, d); err != nil {
			return err
		}
		p.parameters = append(p.parameters, d)
	}
	return nil
}

// literal returns the value of a number or string literal of the running query.
func (f *statementFrame) literal(ctx *types.Context, from literalSource) (types.Datum, error) {
	l := f.literals.List[from.index]
	text := l.Text(f.query)
	switch l.Kind {
	case postgres.IntegerLiteral, postgres.BigintLiteral:
		n, err := strconv.ParseInt(text, 10, 64)
		if from.negative {
			n = -n
		}
		return types.Int(n), err
	case postgres.DecimalLiteral:
		if from.negative {
			text = "-" + text
		}
		return types.Parse(ctx, types.Numeric, text)
	}
	return types.String(text), nil
}
