// Package portal runs planned statements. A portal is one execution of a statement, which can be suspended and resumed,
// and a cursor is a portal that also knows its position.
//
// Set.Start takes the snapshot, chooses the plan and starts its operators. Set.Run sends the rows to the client.
package portal

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/activity"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/observer"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/privilege"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/statement"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/types/vector"
)

// Portal is one execution of a statement, which can be suspended and resumed. Bind and DECLARE CURSOR create portals,
// and each planned statement of a simple query runs in a temporary one.
type Portal struct {
	set        *Set
	Name       string
	Serial     int64 // increases in the order of creation
	created    int64 // a timestamptz
	Prepared   *statement.Prepared
	Parameters []types.Datum
	Formats    []int16
	Columns    []plan.ResultColumn

	// chosen is the plan of a started portal, and executable has its operators.
	chosen     *planning.Cached
	executable *exec.Prepared
	// shared is true if executable must be returned to the prepared statement.
	shared bool
	// Release, if set, returns executable to the nested statement that has lent it.
	Release func()
	env     exec.Env
	query   *exec.Query
	Started bool // the portal has taken its snapshot
	opened  bool // query.Open has been called
	Done    bool
	// batch is the current batch of results. Its rows from the index next onward have not been sent yet.
	batch    *vector.Batch
	next     int
	count    int64 // rows returned by the last run
	sent     int64 // rows returned by all runs
	affected int64
	command  client.CommandTag // without the row count
	// running is set while the portal's statement runs, and Failed once a run has ended in an error.
	running, Failed bool

	// Limited is set if the client fetches the rows in parts, with a row limit in Execute. optimistic is set if the
	// statement runs without first removing clock uncertainty, and relies on a retry instead (see
	// attempt.Protect).
	Limited, optimistic bool

	Observed observer.Call

	// OfClient is set if the portal runs a statement of the client, and not one that another statement runs.
	OfClient bool

	Simple bool    // belongs to the simple protocol, which has no parameters
	cursor *cursor // set for a cursor
	// Held is set if the portal survives the end of the current transaction. That is true of a cursor declared WITH
	// HOLD once the transaction that declared it has committed. In MySQL mode, it is also set while the portal runs a
	// utility statement, which may commit.
	Held bool

	// statementBytes is the memory size of the portal's prepared statement. bytes is the memory charged for the portal.
	statementBytes, bytes int64
}

// open opens the query of a started portal, unless that has been done.
func (p *Portal) open(ctx context.Context) error {
	if p.opened || p.Done {
		return nil
	}
	p.opened, p.running = true, true
	err := p.query.Open(ctx)
	p.running = false
	return err
}

// nextBatch reads the next batch of an open portal into p.batch, which is nil at the end. Meanwhile the portal is
// marked as running, so that a function which the query calls can neither fetch from it nor close it.
func (p *Portal) nextBatch(ctx context.Context) (err error) {
	p.running = true
	p.batch, err = p.query.Next(ctx)
	p.running, p.next = false, 0
	return err
}

// Tag returns the command tag of the last run. If the statement returns rows, the tag counts those of that run,
// unless rules have rewritten it.
func (p *Portal) Tag() client.CommandTag {
	tag := p.command
	rewritten := p.Prepared.Cached != nil && p.Prepared.Cached.Plan.Rewritten != nil
	tag.Rows = p.affected
	if p.Columns != nil && !rewritten {
		tag.Rows = p.count
	}
	return tag
}

// CheckRunnable refuses a portal that has failed, is running, or has finished a statement that returns no rows.
func (p *Portal) CheckRunnable() error {
	if p.Failed || p.running || (p.Done && p.Columns == nil) {
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "portal \"%s\" cannot be run", p.Name)
	}
	return nil
}

// Set holds a session's portals and cursors, and accounts for their memory.
type Set struct {
	Account    *limit.Account
	Client     client.Connection
	Memory     *limit.Memory
	Types      *types.Context
	Activity   *activity.Activity
	Scope      *scope.Scope
	Tx         *transaction.Transaction
	Guard      *privilege.Guard
	Env        *execution.Environment
	Planner    *planning.Planner
	Statements *statement.Set
	Observer   *observer.Observer
	Dialect    dialect.Hooks

	// RunUtility runs a statement that does not go through the planner.
	RunUtility func(context.Context, *statement.Prepared, []types.Datum, *execution.Output) (client.CommandTag, error)
	// CanRestart reports whether a restart of the transaction would undo everything that it has done.
	CanRestart func() bool
	// Route is called before a plan with tables runs. The statement fails with its error. It may be nil.
	Route func(_ *planning.Cached, values []types.Datum) error

	// mayDefer is the method value mayDeferChecks, which would otherwise be allocated for each statement. outputBegin
	// is the client.Connection.Mark position at which the running INSERT began.
	mayDefer    func() bool
	outputBegin int64
	// rows is reused as the argument of client.Connection.Rows.
	rows client.Rows

	byName map[string]*Portal // "" is the unnamed portal
	free   *Portal            // the last unnamed portal, kept for reuse
	serial int64              // the serial number of the latest portal
	// Unnamed is the number in the last name that was generated for a cursor of PL/pgSQL.
	Unnamed int64
}

// Create returns a new portal, which is neither started nor registered under its name.
func (ps *Set) Create(name string, p *statement.Prepared, parameters []types.Datum, formats []int16) *Portal {
	made := ps.free
	if made != nil && name == "" {
		ps.free = nil
	} else {
		made = &Portal{}
	}
	ps.serial++
	made.set = ps
	made.Name, made.Serial, made.Prepared, made.Columns, made.Simple = name, ps.serial, p, p.Columns, false
	made.Parameters = append(made.Parameters[:0], parameters...)
	made.Formats = append(made.Formats[:0], formats...)
	return made
}

// Find returns a portal, or error 34000.
func (ps *Set) Find(name []byte) (*Portal, error) {
	if p := ps.byName[string(name)]; p != nil {
		return p, nil
	}
	return nil, pgerror.Newf(pgerror.InvalidCursorName, "portal \"%s\" does not exist", name)
}

// portalBytes estimates the size of a portal, without its strings and values.
const portalBytes = 1024

// charge charges the current memory use of a portal that outlives the current protocol message.
func (ps *Set) charge(p *Portal) error {
	bytes := portalBytes + int64(len(p.Name)+2*len(p.Formats)) + statement.ParameterBytes(p.Parameters)
	if p.Name != "" {
		bytes += p.statementBytes
		if p.executable != nil {
			bytes += p.executable.Bytes()
		}
	}
	return ps.Account.Resize(&p.bytes, bytes)
}

// stop ends a portal's execution and releases its operators. The portal keeps its name.
func (ps *Set) stop(p *Portal) error {
	var err error
	if p.query != nil {
		if p.shared && p.query.Outcome() == plan.Unneeded && ps.Observer.Plan == p.chosen.Plan {
			ps.Observer.UsePlan(p.chosen.Original())
		}
		if p.shared && ps.Planner.Review(p.chosen, &p.Prepared.Source, p.Parameters, p.query) {
			ps.Observer.NoteMisestimated(p.chosen.Plan)
		}
		err = p.query.Close()
		p.query = nil
	}
	if p.shared {
		ps.Statements.ReturnOperators(p.Prepared, p.executable, p.Parameters)
	}
	if p.Release != nil {
		p.Release()
	}
	p.shared, p.executable, p.batch, p.Release = false, nil, nil, nil
	return err
}

// Reset returns a portal to the state in which Bind left it.
func (ps *Set) Reset(p *Portal) {
	_ = ps.stop(p)
	if p.cursor != nil {
		p.cursor.forget()
		p.cursor = nil
	}
	p.Started, p.Done, p.count, p.sent, p.affected = false, false, 0, 0, 0
}

// Close stops a portal and removes it.
func (ps *Set) Close(p *Portal) {
	ps.Observer.CloseCall(&p.Observed)
	_ = ps.stop(p)
	if p.cursor != nil {
		p.cursor.forget()
	}
	ps.Account.Release(&p.bytes)
	if ps.byName[p.Name] == p {
		delete(ps.byName, p.Name)
		if p.Name == "" {
			ps.Statements.BindUnnamed(nil)
		}
	}
	if p.Name == "" && p.cursor == nil && cap(p.Parameters) <= maxKeptParameters {
		// The slice is reused, but the values are dropped because they may be large.
		clear(p.Parameters)
		*p = Portal{Parameters: p.Parameters[:0], Formats: p.Formats[:0]}
		ps.free = p
	}
}

// maxKeptParameters is the capacity up to which the parameter slice of the unnamed portal is reused.
const maxKeptParameters = 64

func (ps *Set) closeIf(which func(*Portal) bool) {
	for _, p := range ps.byName {
		if which(p) {
			ps.Close(p)
		}
	}
}

// Fail stops the portals of a failed transaction or subtransaction and marks them as failed. It affects only portals
// whose serial number is greater than the parameter after, that is, those created since a savepoint. As in PostgreSQL,
// they keep their names until the client rolls back.
func (ps *Set) Fail(after int64) {
	for _, p := range ps.byName {
		if !p.Held && p.Serial > after {
			_ = ps.stop(p)
			p.Failed = true
		}
	}
}

// ResetForRetry prepares the portals for a retry of their transaction. Those that Bind created start again, unless
// they have finished. Cursors are closed, because the retry runs their DECLARE again.
func (ps *Set) ResetForRetry() {
	for _, p := range ps.byName {
		switch {
		case p.Held || !p.Started || (p.Done && p.cursor == nil):
		case p.cursor != nil && p.cursor.declared:
			ps.Close(p)
		default:
			ps.Reset(p)
		}
	}
}

// register makes a portal known under its name.
func (ps *Set) register(p *Portal) {
	if ps.byName == nil {
		ps.byName = map[string]*Portal{}
	}
	ps.byName[p.Name] = p
}

// Named returns a portal, or nil. "" is the unnamed portal.
func (ps *Set) Named(name string) *Portal { return ps.byName[name] }

// HasOnly reports whether p, which may be nil, is the only portal.
func (ps *Set) HasOnly(p *Portal) bool {
	return len(ps.byName) == 0 || (len(ps.byName) == 1 && p != nil && ps.byName[p.Name] == p)
}

// CloseNamed closes a portal, if it exists.
func (ps *Set) CloseNamed(name []byte) {
	if p := ps.byName[string(name)]; p != nil {
		ps.Close(p)
	}
}

// CloseAll closes all portals and cursors.
func (ps *Set) CloseAll() { ps.closeIf(func(*Portal) bool { return true }) }

// CloseFailed closes the unnamed portal and the unfinished portals of a statement that has failed, for a transaction
// block that continues.
func (ps *Set) CloseFailed(text string) {
	ps.closeIf(func(p *Portal) bool {
		unfinished := p.Started && !p.Done && p.cursor == nil
		return p.Name == "" || (unfinished && p.Prepared.Text == text)
	})
}

// CloseReadingCursors closes the cursors of the transaction that have not finished their queries.
func (ps *Set) CloseReadingCursors() {
	ps.closeIf(func(p *Portal) bool { return !p.Held && p.cursor != nil && p.query != nil })
}

// EndRequest drops the references to the last rows that were sent.
func (ps *Set) EndRequest() { ps.rows = client.Rows{} }

// AfterExecute charges a named portal for its operators after an Execute message, or marks it as failed if that has
// ended with err. It returns err, or 53200 if there is no memory.
func (ps *Set) AfterExecute(p *Portal, err error) error {
	if ps.byName[p.Name] != p {
		return err
	}
	if err == nil && p.Name != "" {
		err = ps.charge(p)
	}
	if err != nil && !p.Held {
		p.Failed = true
	}
	return err
}

// Shown returns the rows of pg_cursors.
func (ps *Set) Shown() []catalog.Cursor {
	var list []catalog.Cursor
	for _, p := range ps.byName {
		c := catalog.Cursor{Name: p.Name, Statement: p.Prepared.Text, Created: p.created}
		if p.cursor != nil {
			c.Hold, c.Binary, c.Scrollable = p.cursor.hold, p.cursor.binary, !p.cursor.noScroll
		}
		list = append(list, c)
	}
	slices.SortFunc(list, func(a, b catalog.Cursor) int { return strings.Compare(a.Name, b.Name) })
	return list
}
