package sql

import (
	"context"

	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/gateway/querystats"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/types/vector"
)

// portal is one execution of a statement, which can be suspended and resumed. Bind and DECLARE CURSOR create portals,
// and each planned statement of a simple query runs in a temporary one.
type portal struct {
	name       string
	serial     int64 // increases in the order of creation
	created    int64 // a timestamptz
	prepared   *prepared
	parameters []types.Datum
	formats    []int16
	columns    []plan.ResultColumn

	executable *exec.Prepared
	// shared is true if executable is the one cached in the prepared statement, which stays busy until this portal
	// stops.
	shared bool
	// release, if set, returns executable to the nested statement that has lent it.
	release func()
	env     exec.Env
	query   *exec.Query
	started bool // the portal has taken its snapshot
	opened  bool // query.Open has been called
	done    bool
	// batch is the current batch of results. Its rows from the index next onward have not been sent yet.
	batch    *vector.Batch
	next     int
	count    int64 // rows returned by the last run
	sent     int64 // rows returned by all runs
	affected int64
	command  CommandTag // without the row count
	// running is set while the portal's statement runs, and failed once a run has ended in an error.
	running, failed bool

	// limited is set if the client fetches the rows in parts, with a row limit in Execute. optimistic is set if the
	// statement runs without first removing clock uncertainty, and relies on a retry instead (see
	// guardAgainstUncertainty).
	limited, optimistic bool

	// unrecorded holds the statistics of a suspended portal, which count as one call when it ends or is closed.
	unrecorded *querystats.Execution

	// ofClient is set if the portal runs a statement of the client, and not one that another statement runs.
	ofClient bool

	simple bool    // belongs to the simple protocol, which has no parameters
	cursor *cursor // set for a cursor
	// held is set if the portal survives the end of the current transaction. That is true of a cursor declared WITH
	// HOLD once the transaction that declared it has committed. In MySQL mode, it is also set while the portal runs a
	// utility statement, which may commit.
	held bool

	// statementBytes is the memory size of the portal's prepared statement. bytes is the memory charged for the portal.
	// inherited is the charge for a prepared statement that was closed or replaced while this portal still used it.
	statementBytes, bytes, inherited int64
}

// open opens the query of a started portal, unless that has been done.
func (p *portal) open(ctx context.Context) error {
	if p.opened || p.done {
		return nil
	}
	p.opened, p.running = true, true
	err := p.query.Open(ctx)
	p.running = false
	return err
}

// nextBatch reads the next batch of an open portal into p.batch, which is nil at the end. Meanwhile the portal is
// marked as running, so that a function which the query calls can neither fetch from it nor close it.
func (p *portal) nextBatch(ctx context.Context) (err error) {
	p.running = true
	p.batch, err = p.query.Next(ctx)
	p.running, p.next = false, 0
	return err
}

// tag returns the command tag of the last run. If the statement returns rows, the tag counts those of that run,
// unless rules have rewritten it.
func (p *portal) tag() CommandTag {
	tag := p.command
	rewritten := p.prepared.cached != nil && p.prepared.cached.plan.Rewritten != nil
	if tag.Rows = p.affected; p.columns != nil && !rewritten {
		tag.Rows = p.count
	}
	return tag
}

// checkRunnable refuses a portal that has failed, is running, or has finished a statement that returns no rows.
func (p *portal) checkRunnable() error {
	if p.failed || p.running || p.done && p.columns == nil {
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "portal \"%s\" cannot be run", p.name)
	}
	return nil
}

// portalSet holds a session's portals and cursors, and accounts for their memory.
type portalSet struct {
	session *Session
	account *limit.Account

	byName map[string]*portal // "" is the unnamed portal
	free   *portal            // the last unnamed portal, kept for reuse
	serial int64              // the serial number of the latest portal
	// unnamed is the number in the last name that was generated for a cursor of PL/pgSQL.
	unnamed int64
}

// create returns a new portal, which is neither started nor registered under its name.
func (ps *portalSet) create(name string, p *prepared, parameters []types.Datum, formats []int16) *portal {
	made := ps.free
	if made != nil && name == "" {
		ps.free = nil
	} else {
		made = &portal{}
	}
	ps.serial++
	made.name, made.serial, made.prepared, made.columns, made.simple = name, ps.serial, p, p.columns, false
	made.parameters = append(made.parameters[:0], parameters...)
	made.formats = append(made.formats[:0], formats...)
	return made
}

// find returns a portal, or error 34000.
func (ps *portalSet) find(name []byte) (*portal, error) {
	if p := ps.byName[string(name)]; p != nil {
		return p, nil
	}
	return nil, pgerror.Newf(pgerror.InvalidCursorName, "portal \"%s\" does not exist", name)
}

// charge charges the current memory use of a portal that outlives the current protocol message.
func (ps *portalSet) charge(p *portal) error {
	bytes := portalBytes + int64(len(p.name)+2*len(p.formats)) + parameterBytes(p.parameters)
	if p.name != "" {
		bytes += p.statementBytes
		if p.executable != nil {
			bytes += p.executable.Bytes()
		}
	}
	return ps.account.Resize(&p.bytes, bytes)
}

func parameterBytes(parameters []types.Datum) (bytes int64) {
	for _, d := range parameters {
		bytes += types.DatumBytes + d.Size()
	}
	return bytes
}

// stop ends a portal's execution and releases its operators. The portal keeps its name.
func (ps *portalSet) stop(p *portal) error {
	var err error
	if p.query != nil {
		err = p.query.Close()
		p.query = nil
	}
	if p.shared && p.prepared.executable == p.executable {
		p.prepared.busy = false
		ps.session.prepared.noteIdle(p.prepared, p.parameters)
	}
	if p.release != nil {
		p.release()
	}
	p.shared, p.executable, p.batch, p.release = false, nil, nil, nil
	return err
}

// reset returns a portal to the state in which Bind left it.
func (ps *portalSet) reset(p *portal) {
	_ = ps.stop(p)
	if p.cursor != nil {
		p.cursor.forget()
		p.cursor = nil
	}
	p.started, p.done, p.count, p.sent, p.affected = false, false, 0, 0, 0
}

// close stops a portal and removes it.
func (ps *portalSet) close(p *portal) {
	if p.unrecorded != nil {
		ps.session.server.statistics.Record(p.unrecorded)
		if p.unrecorded.InHistory {
			ps.session.server.planHistory.Record(p.unrecorded)
		}
		p.unrecorded = nil
	}
	_ = ps.stop(p)
	if p.cursor != nil {
		p.cursor.forget()
	}
	ps.account.Release(&p.bytes)
	ps.account.Release(&p.inherited)
	if ps.byName[p.name] == p {
		delete(ps.byName, p.name)
	}
	if p.name == "" && p.cursor == nil && cap(p.parameters) <= maxKeptParameters {
		// The slice is reused, but the values are dropped because they may be large.
		clear(p.parameters)
		*p = portal{parameters: p.parameters[:0], formats: p.formats[:0]}
		ps.free = p
	}
}

// maxKeptParameters is the capacity up to which the parameter slice of the unnamed portal is reused.
const maxKeptParameters = 64

func (ps *portalSet) closeIf(which func(*portal) bool) {
	for _, p := range ps.byName {
		if which(p) {
			ps.close(p)
		}
	}
}

// fail stops the portals of a failed transaction or subtransaction and marks them as failed. It affects only portals
// whose serial number is greater than the parameter after, that is, those created since a savepoint. As in PostgreSQL,
// they keep their names until the client rolls back.
func (ps *portalSet) fail(after int64) {
	for _, p := range ps.byName {
		if !p.held && p.serial > after {
			_ = ps.stop(p)
			p.failed = true
		}
	}
}

// resetForRetry prepares the portals for a retry of their transaction. Those that Bind created start again, unless
// they have finished. Cursors are closed, because the retry runs their DECLARE again.
func (ps *portalSet) resetForRetry() {
	for _, p := range ps.byName {
		switch {
		case p.held || !p.started || p.done && p.cursor == nil:
		case p.cursor != nil && p.cursor.declared:
			ps.close(p)
		default:
			ps.reset(p)
		}
	}
}
