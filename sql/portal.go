package sql

import (
	"cmp"
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/vector"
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
	shared     bool // executable belongs to prepared
	env        exec.Env
	query      *exec.Query
	started    bool // the portal has taken its snapshot
	opened     bool // query.Open has been called
	done       bool
	batch      *vector.Batch // its rows from next on have not been sent yet
	next       int
	count      int64 // rows returned by the last run
	sent       int64 // rows returned by all runs
	affected   int64
	command    CommandTag // without the row count
	// running is set while the portal's utility statement runs, and failed once a run has ended in an error.
	running, failed bool

	// limited is set if the client fetches the rows in parts. See secureSnapshot for optimistic.
	limited, optimistic bool

	simple bool    // belongs to the simple protocol, which has no parameters
	cursor *cursor // set for a cursor
	held   bool    // the portal survives the end of a transaction

	// statementBytes is the size of prepared. bytes is the memory charged for the portal, and inherited is the charge
	// that it took over from a statement that was removed.
	statementBytes, bytes, inherited int64
}

// create returns a new portal, which is neither started nor registered under its name.
func (s *Session) newPortal(name string, p *prepared, parameters []types.Datum, formats []int16) *portal {
	made := s.free
	if made != nil && name == "" {
		s.free = nil
	} else {
		made = &portal{}
	}
	s.portalSerial++
	made.name, made.serial, made.prepared, made.columns, made.simple = name, s.portalSerial, p, p.columns, false
	made.parameters = append(made.parameters[:0], parameters...)
	made.formats = append(made.formats[:0], formats...)
	return made
}

// startPortal takes the statement's snapshot, chooses a plan and starts its operators.
func (s *Session) startPortal(ctx context.Context, p *portal) error {
	if err := s.beginStatement(ctx); err != nil {
		return err
	}
	if err := s.planPortal(ctx, p); err != nil {
		return err
	}
	plan := p.prepared.cached.plan
	if p.simple && p.prepared.open == nil && len(plan.Parameters) > 0 {
		return s.refuseParameters(ctx, p.prepared.statement.AST, p.prepared.text)
	}
	if s.tx.readOnly && !plan.ReadOnly {
		if err := s.checkPlanWritable(ctx, plan, writingName(p.prepared.statement.AST, plan)); err != nil {
			return err
		}
	}
	p.columns = p.prepared.columns
	plannedFor := s.planForValues
	if p.limited && s.mayRepeat(p) {
		plannedFor = s.planAsCursor
	}
	custom, err := plannedFor(ctx, p)
	if err != nil {
		return err
	}
	if custom != nil {
		p.prepared.customRuns++
		p.executable = custom
		return s.runExecutable(ctx, p)
	}
	p.prepared.genericRuns++
	if p.prepared.executable == nil {
		e, err := exec.Prepare(plan)
		if err != nil {
			return err
		}
		p.prepared.executable = e
	}
	p.executable = p.prepared.executable
	if p.prepared.busy {
		e, err := exec.Prepare(plan)
		if err != nil {
			return err
		}
		p.executable = e
	} else {
		p.prepared.busy, p.shared = true, true
	}
	return s.runExecutable(ctx, p)
}

// runExecutable starts p.executable as a statement of the transaction.
func (s *Session) runExecutable(ctx context.Context, p *portal) error {
	if err := s.secureSnapshot(ctx, p); err != nil {
		return err
	}
	s.tx.statements++
	s.beginRun(p.prepared.cached.plan)
	p.command = CommandTag{Name: tagNames[p.prepared.cached.plan.Tag], Counted: true}
	if p.prepared.cached.plan.Tag == plan.TagInsert {
		p.command.Name = "INSERT 0"
	}
	s.fillEnv(&p.env)
	p.env.Parameters = p.parameters
	query, err := p.executable.Start(ctx, &p.env)
	if err != nil {
		return err
	}
	p.query, p.started, p.opened = query, true, false
	return nil
}

// open opens the query of a started portal, unless that has been done.
func (p *portal) open(ctx context.Context) error {
	if p.opened || p.done {
		return nil
	}
	p.opened = true
	return p.query.Open(ctx)
}

// startBoundQueries takes the snapshots of the queries that have been bound but not executed yet, except for one portal
// that is about to run. PostgreSQL does so in Bind. Cairn waits until something else happens in the transaction,
// because a query that starts in Execute can still be retried.
func (s *Session) startBoundQueries(ctx context.Context, except *portal) {
	if s.tx.state == failedBlock {
		return
	}
	for _, p := range s.portals {
		if p == except || p.started || p.failed || p.prepared.cached == nil || p.prepared.statement.AsOf != nil {
			continue
		}
		query, isSelect := p.prepared.statement.AST.(*parser.Select)
		if !p.prepared.cached.plan.ReadOnly && !(isSelect && query.With == nil) {
			continue
		}
		if err := cmp.Or(s.startPortal(ctx, p), s.chargePortal(p)); err != nil {
			s.resetPortal(p) // Its Execute will get the same error and report it.
			continue
		}
		s.tx.kv.PinSnapshot()
	}
}

// startAnnounced starts a portal and passes its columns to announce. As in PostgreSQL, a statement that writes
// announces them only after it has succeeded.
func (s *Session) startAnnounced(ctx context.Context, p *portal, announce func([]plan.ResultColumn)) (err error) {
	if err := s.startPortal(ctx, p); err != nil || p.columns == nil {
		return err
	}
	if p.query.Writes() {
		if err := p.open(ctx); err != nil {
			return err
		}
		if p.batch, err = p.query.Next(ctx); err != nil {
			return err
		}
		p.next = 0
	}
	announce(p.columns)
	return nil
}

// beforeRun discards the warnings and generated values of an earlier attempt of the statement.
func (s *Session) beginRun(plan *plan.Plan) {
	s.diagnostics.beginRun(plan.Strict)
	s.inserts.drawn, s.inserts.skipping, s.inserts.largest = s.inserts.drawn[:0], nil, 0
}

// fillEnv gives the executor the session's transaction, settings and callbacks. It does not allocate.
func (s *Session) fillEnv(e *exec.Env) {
	e.Txn, e.Types, e.Resolver, e.Session, e.Memory, e.LockTimeout, e.BindExpression = s.tx.kv, &s.types, s.tx.catalog,
		s, s.memory, s.current.lockTimeout, s.bindExpression
	e.Deferred, e.WaiveKeys, e.NotInserted = &s.tx.deferred, s.waivesKeys(), s.notInserted
	e.Isolation, e.Changed = s.tx.kv.Options().Isolation, s.changed
	e.Disk, e.DiskLimit = s.server.config.Disk, s.current.tempFileLimit
	e.ActAs = s.actAsFunc
	e.Parts, e.Cuts = s.server.config.Parts, s.server.config.Cuts
}

// bindExpression binds a default, a check constraint or a generated column for the executor.
func (s *Session) boundExpression(
	ctx context.Context, table *catalog.Table, text string, want *types.T,
) (plan.Scalar, error) {
	e, err := s.parseExpression(text)
	if err != nil {
		return nil, err
	}
	scalar, _, err := bind.TableExpression(s.planContext(ctx, s.tx.catalog, text, nil), table, e, want,
		"expressions")
	if err != nil || want == nil {
		return scalar, err
	}
	return bind.DomainOf(s.planContext(ctx, s.tx.catalog, text, nil), scalar, want)
}

// runPortal sends the next rows of a started portal, at most limit unless that is 0. suspended is set if it stopped at
// the limit.
func (s *Session) runPortal(ctx context.Context, p *portal, limit int64) (suspended bool, err error) {
	if p.cursor != nil {
		return s.runCursor(ctx, p, limit)
	}
	p.count = 0
	if !p.done {
		p.query.Expect(limit)
	}
	if err := p.open(ctx); err != nil {
		return false, err
	}
	if limit == 0 && !p.done && p.batch == nil && s.mayRepeat(p) {
		if err := p.query.ReadAhead(ctx, maxReadAhead); err != nil {
			return false, err
		}
	}
	for !p.done {
		if p.batch == nil {
			if p.batch, err = p.query.Next(ctx); err != nil {
				return false, err
			}
			p.next = 0
			if p.batch == nil {
				p.done, p.affected = true, p.query.RowsAffected()
				if err := s.ended(ctx, p); err != nil {
					return false, err
				}
				if !p.prepared.cached.plan.ReadOnly {
					if err := s.keepReadOnlySafe(ctx, p); err != nil {
						return false, err
					}
				}
				// The statement may have canceled or terminated itself in its last row.
				if err := ctx.Err(); err != nil {
					return false, err
				}
				return false, s.stopPortal(p)
			}
		}
		n := p.batch.Length - p.next
		if limit > 0 && p.columns != nil {
			n = int(min(int64(n), limit-p.count))
		}
		if p.columns != nil {
			r := &s.rows
			r.Types, r.Columns, r.Positions, r.Formats, r.Batch, r.Begin, r.End = &s.types, p.columns, p.query.Columns,
				p.formats, p.batch, p.next, p.next+n
			r.session, r.portal = s, p
			if err := s.client.Rows(r); err != nil {
				return false, err
			}
		}
		p.next += n
		p.count += int64(n)
		p.sent += int64(n)
		if p.next == p.batch.Length {
			p.batch = nil
		}
		if limit > 0 && p.count == limit && p.columns != nil {
			s.tx.kv.PinSnapshot()
			return true, nil
		}
		if limit > p.count {
			p.query.Expect(limit - p.count)
		}
	}
	return false, nil
}

// maxReadAhead is the size of the rows that a READ COMMITTED query locks before it returns the first one. Until it
// returns a row, the query can be retried with a new snapshot if it meets a concurrently updated row.
const maxReadAhead = 16 << 20

// mayRetryLockingRead reports whether a portal is a READ COMMITTED query that locks rows, which other transactions may
// have changed since its snapshot.
func (s *Session) mayRepeat(p *portal) bool {
	c := p.prepared.cached
	return len(c.uses) > 0 && c.plan.Tag == plan.TagSelect && levelOf(s.tx.isolation) == kvpb.ReadCommitted
}

// stop ends a portal's execution and releases its operators. The portal keeps its name.
func (s *Session) stopPortal(p *portal) error {
	var err error
	if p.query != nil {
		err = p.query.Close()
		p.query = nil
	}
	if p.shared && p.prepared.executable == p.executable {
		p.prepared.busy = false
		s.noteIdle(p.prepared, p.parameters)
	}
	p.shared, p.executable, p.batch = false, nil, nil
	return err
}

// reset returns a portal to the state in which Bind left it.
func (s *Session) resetPortal(p *portal) {
	_ = s.stopPortal(p)
	if p.cursor != nil {
		p.cursor.forget()
		p.cursor = nil
	}
	p.started, p.done, p.count, p.sent, p.affected = false, false, 0, 0, 0
}

// close stops a portal and removes it.
func (s *Session) closePortal(p *portal) {
	_ = s.stopPortal(p)
	if p.cursor != nil {
		p.cursor.forget()
	}
	s.held.Release(&p.bytes)
	s.held.Release(&p.inherited)
	if s.portals[p.name] == p {
		delete(s.portals, p.name)
	}
	if p.name == "" && p.cursor == nil && cap(p.parameters) <= maxKeptParameters {
		// The slice is reused, but the values are dropped because they may be large.
		clear(p.parameters)
		*p = portal{parameters: p.parameters[:0], formats: p.formats[:0]}
		s.free = p
	}
}

const maxKeptParameters = 64

func (s *Session) closePortals(which func(*portal) bool) {
	for _, p := range s.portals {
		if which(p) {
			s.closePortal(p)
		}
	}
}

// fail stops the transaction's portals whose serial number is greater than after. As in PostgreSQL, they keep their
// names until the client rolls back.
func (s *Session) failPortals(after int64) {
	for _, p := range s.portals {
		if !p.held && p.serial > after {
			_ = s.stopPortal(p)
			p.failed = true
		}
	}
}

var tagNames = [...]string{
	plan.TagSelect: "SELECT", plan.TagInsert: "INSERT", plan.TagUpdate: "UPDATE", plan.TagDelete: "DELETE",
	plan.TagMerge: "MERGE",
}

// writingName returns PostgreSQL's name for a statement in the error of a read-only transaction.
func writingName(n parser.Node, p *plan.Plan) string {
	if q, ok := n.(*parser.Select); ok && p.Tag == plan.TagSelect && len(q.Locks) > 0 {
		switch q.Locks[0].Strength {
		case parser.ForKeyShare:
			return "SELECT FOR KEY SHARE"
		case parser.ForShare:
			return "SELECT FOR SHARE"
		case parser.ForNoKeyUpdate:
			return "SELECT FOR NO KEY UPDATE"
		default:
			return "SELECT FOR UPDATE"
		}
	}
	return tagNames[p.Tag]
}

// tag returns the command tag of the last run. If the statement returns rows, the tag counts those of that run.
func (p *portal) tag() CommandTag {
	tag := p.command
	if tag.Rows = p.affected; p.columns != nil {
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

// runUtilityPortal runs the utility statement of a portal. If store is set, the statement's rows are not sent, and the
// portal becomes a cursor over them. The statement may close its own portal, as COMMIT does.
func (s *Session) runUtilityPortal(ctx context.Context, p *portal, store bool) (CommandTag, error) {
	out := &output{session: s, formats: p.formats, stores: store}
	p.running = true
	tag, err := s.runUtility(ctx, p.prepared, p.parameters, out)
	p.running = false
	if err != nil || s.portals[p.name] != p {
		out.reset()
		return tag, err
	}
	p.started, p.done, p.command = true, true, tag
	if store {
		p.cursor = &cursor{noScroll: true, keep: keepAll, rows: out.stored, read: out.count, ended: true}
		if out.stored != nil {
			p.columns = out.storedColumns
		}
	}
	return tag, nil
}

// output receives the rows of a utility statement.
type output struct {
	session  *Session
	describe bool // set in the simple protocol, where a RowDescription precedes the rows
	formats  []int16
	// If stores is set, the rows are collected in stored instead of being sent. stored is nil until there is a row.
	stores        bool
	stored        *exec.RowList
	storedColumns []plan.ResultColumn
	count         int64
}

// reset discards the stored rows.
func (o *output) reset() {
	if o.stored != nil {
		o.stored.Close()
	}
	o.stored, o.count = nil, 0
}

// columns sends a RowDescription, if the protocol requires one.
func (o *output) columns(columns []plan.ResultColumn) {
	if o.describe {
		o.session.client.Columns(columns, nil)
	}
}

// rows sends or stores rows that have already been computed.
func (o *output) rows(columns []plan.ResultColumn, rows [][]types.Datum) error {
	if len(rows) == 0 {
		return nil
	}
	kinds := make([]*types.T, len(columns))
	positions := make([]int, len(columns))
	for i, c := range columns {
		kinds[i], positions[i] = c.Type, i
	}
	if err := checkResultFormats(o.formats, columns); err != nil {
		return err
	}
	if o.stores {
		return o.store(columns, kinds, rows)
	}
	batch := vector.NewBatch(kinds)
	for len(rows) > 0 {
		n := min(len(rows), vector.Size)
		batch.Reset()
		for i, row := range rows[:n] {
			for j, d := range row {
				batch.Columns[j].Set(i, d)
			}
		}
		batch.Length = n
		if err := o.session.client.Rows(&Rows{
			Types: &o.session.types, Columns: columns, Positions: positions, Formats: o.formats, Batch: batch, End: n,
		}); err != nil {
			return err
		}
		rows = rows[n:]
	}
	return nil
}

func (o *output) store(columns []plan.ResultColumn, kinds []*types.T, rows [][]types.Datum) error {
	if s := o.session; o.stored == nil {
		env := &exec.Env{Memory: s.memory, Disk: s.server.config.Disk, DiskLimit: s.current.tempFileLimit}
		o.stored, o.storedColumns = exec.NewRowList(env, kinds), columns
	}
	for _, row := range rows {
		if err := o.stored.Append(row); err != nil {
			return err
		}
		o.count++
	}
	return nil
}

// internalQueryAs is internalQuery with the privileges of another role.
func (s *Session) internalQueryAs(ctx context.Context, role string, n parser.Node) (affected int64, err error) {
	defer s.actAs(role)()
	_, affected, err = s.internalQuery(ctx, n)
	return affected, err
}

// internalQuery runs a statement in the session's transaction on behalf of a schema change, and returns its rows.
func (s *Session) internalQuery(ctx context.Context, n parser.Node) (rows [][]types.Datum, affected int64, err error) {
	if !isPlanned(n) {
		return nil, 0, pgerror.New(pgerror.Internal, "an internal statement that is not a query")
	}
	c, err := s.buildPlan(ctx, n, "", nil, nil)
	if err != nil {
		return nil, 0, err
	}
	return s.collect(ctx, c.plan, nil)
}

// collect runs a plan and returns its rows.
func (s *Session) collect(
	ctx context.Context, plan *plan.Plan, parameters []types.Datum,
) (rows [][]types.Datum, affected int64, err error) {
	s.tx.kv.Step()
	s.diagnostics.strict.Store(plan.Strict)
	env := &exec.Env{Parameters: parameters}
	s.fillEnv(env)
	q, err := exec.Build(ctx, env, plan)
	if err != nil {
		return nil, 0, err
	}
	if err := q.Open(ctx); err != nil {
		return nil, 0, err
	}
	defer func() { _ = q.Close() }()
	q.Expect(0)
	for {
		b, err := q.Next(ctx)
		if err != nil {
			return nil, 0, err
		}
		if b == nil {
			return rows, q.RowsAffected(), nil
		}
		for i := range b.Length {
			row := make([]types.Datum, len(q.Columns))
			for j, c := range q.Columns {
				row[j] = b.Columns[c].Datum(b.Row(i))
			}
			rows = append(rows, row)
		}
	}
}
