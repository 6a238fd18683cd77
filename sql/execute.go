package sql

import (
	"cmp"
	"context"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// startPortal takes the statement's snapshot, chooses a plan and starts its operators.
func (s *Session) startPortal(ctx context.Context, p *portal) error {
	if err := s.beginStatement(ctx); err != nil {
		return err
	}
	if err := s.planner.planPortal(ctx, p); err != nil {
		return err
	}
	if err := s.frame.checkNotScanned(p.prepared.cached.uses); err != nil {
		return err
	}
	plan := p.prepared.cached.plan
	if p.simple && p.prepared.template == nil && len(plan.Parameters) > 0 {
		return s.planner.refuseParameters(ctx, p.prepared.statement.AST, p.prepared.text)
	}
	s.tx.lockedRows = s.tx.lockedRows || len(plan.Locked) > 0
	if s.tx.readOnly && !plan.ReadOnly {
		if err := s.tx.checkPlanWritable(ctx, plan, writingName(p.prepared.statement.AST, plan)); err != nil {
			return err
		}
	}
	p.columns = p.prepared.columns
	custom, err := s.planner.customPlan(ctx, p)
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
		e, err := exec.Prepare(ctx, s.memory, plan)
		if err != nil {
			return err
		}
		p.prepared.executable = e
	}
	p.executable = p.prepared.executable
	if p.prepared.busy {
		e, err := exec.Prepare(ctx, s.memory, plan)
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
	p.env.OfClient, p.env.OwesBarrier = p.ofClient && p.cursor == nil && !s.tx.inRoutine, false
	if !s.tx.inRoutine {
		if err := s.tx.guardAgainstUncertainty(ctx, p); err != nil {
			return err
		}
		s.tx.statements++
		s.observer.plan = p.executable.Plan()
		s.dialect.beforeRun(p.prepared.cached.plan)
	}
	p.command = CommandTag{Name: tagNames[p.prepared.cached.plan.Tag], Counted: true}
	if p.prepared.cached.plan.Tag == plan.TagInsert {
		p.command.Name = "INSERT 0"
	}
	s.fillEnv(&p.env)
	p.env.Parameters, p.env.MayDeferChecks, p.env.ShowRows = p.parameters, nil, nil
	if p.simple && p.prepared.cached.plan.Rewritten != nil {
		p.env.ShowRows = s.showRuleRows
	}
	if c := p.prepared.cached; p.ofClient && c.plan.Tag == plan.TagInsert && c.plan.Rewritten == nil &&
		(!p.limited || p.columns == nil) {
		p.env.MayDeferChecks, s.frame.outputBegin = s.callbacks.mayDeferChecks, s.client.Mark()
	}
	s.reportPlan(p.executable.Plan())
	query, err := p.executable.Start(ctx, &p.env)
	if err != nil {
		return err
	}
	p.query, p.started, p.opened = query, true, false
	return nil
}

// reportPlan reports on the hints of a plan that is about to run, and implements the setting debug_print_plan.
func (s *Session) reportPlan(p *plan.Plan) {
	s.reportHints(&p.Hinting)
	if s.settings.current.PrintPlan {
		s.notice("LOG", pgerror.New(pgerror.SuccessfulCompletion, "plan:").WithDetail("%s", p.Dump()))
	}
}

// mayDeferChecks implements exec.Env.MayDeferChecks. A duplicate key then fails the commit with a retryable error, and
// the retry reports it in the usual way. So the statement must not have done anything that a retry would repeat.
func (s *Session) mayDeferChecks() bool {
	may := s.tx.autoCommits() && s.tx.statements == 1 && !s.tx.retried && s.canRetryFrom(&s.tx.attempt) &&
		s.client.Mark() == s.frame.outputBegin && !s.dialect.rules().statementHooks
	s.tx.deferredChecks = s.tx.deferredChecks || may
	return may
}

// startBoundQueries starts the queries whose portals have been created by Bind but not yet executed, so that they take
// their snapshots now. It skips the portal except, which is about to run anyway. PostgreSQL takes a query's snapshot in
// Bind. Cairn postpones that until something else is about to happen in the transaction, because a query that starts
// only in Execute can still be retried.
func (s *Session) startBoundQueries(ctx context.Context, except *portal) {
	if s.tx.state == failedBlock {
		return
	}
	for _, p := range s.portals.byName {
		if p == except || p.started || p.failed || p.prepared.cached == nil || p.prepared.statement.AsOf != nil {
			continue
		}
		query, isSelect := p.prepared.statement.AST.(*parser.Select)
		if !p.prepared.cached.plan.ReadOnly && !(isSelect && query.With == nil) {
			continue
		}
		if err := cmp.Or(s.startPortal(ctx, p), s.portals.charge(p)); err != nil {
			s.portals.reset(p) // Its Execute will get the same error and report it.
			continue
		}
		s.tx.kv.PinSnapshot()
		s.tx.replay.abandon()
	}
}

// startAnnounced starts a portal and, if it returns rows, calls the callback announce to describe its columns to the
// client. As in PostgreSQL, a statement that writes, such as INSERT … RETURNING, runs first, so that its columns are
// not described if it fails.
func (s *Session) startAnnounced(ctx context.Context, p *portal, announce func([]plan.ResultColumn)) (err error) {
	if err := s.startPortal(ctx, p); err != nil || p.columns == nil {
		return err
	}
	if p.query.Writes() {
		if err := p.open(ctx); err != nil {
			return err
		}
		if err := p.nextBatch(ctx); err != nil {
			return err
		}
	}
	announce(p.columns)
	return nil
}

// runPortal sends the next rows of a started portal, at most limit unless that is 0. suspended is set if it stopped at
// the limit.
func (s *Session) runPortal(ctx context.Context, p *portal, limit int64) (suspended bool, err error) {
	if p.cursor != nil {
		return s.portals.runCursor(ctx, p, limit)
	}
	p.count = 0
	if !p.done {
		p.query.Expect(limit)
	}
	if err := p.open(ctx); err != nil {
		return false, err
	}
	for !p.done {
		if p.batch == nil {
			if err := p.nextBatch(ctx); err != nil {
				return false, err
			}
			if p.batch == nil {
				p.done, p.affected = true, p.query.RowsAffected()
				return false, s.finishPortal(ctx, p)
			}
		}
		n := p.batch.Length - p.next
		if limit > 0 && p.columns != nil {
			n = int(min(int64(n), limit-p.count))
		}
		if p.columns != nil {
			r := &s.frame.rows
			r.Types, r.Columns, r.Positions, r.Formats, r.Batch, r.Begin, r.End = &s.types, p.columns, p.query.Columns,
				p.formats, p.batch, p.next, p.next+n
			r.tx, r.portal = &s.tx, p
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

// finishPortal ends a portal's statement after its last row.
func (s *Session) finishPortal(ctx context.Context, p *portal) error {
	if err := s.dialect.afterRun(ctx, p); err != nil {
		return err
	}
	if !p.prepared.cached.plan.ReadOnly && !s.tx.inRoutine {
		if err := s.tx.removeUncertaintyIfNoWrites(ctx, p); err != nil {
			return err
		}
	}
	// Evaluating the last row may have canceled this session, as in SELECT pg_cancel_backend(pg_backend_pid()).
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := s.portals.stop(p); err != nil || s.tx.inRoutine || s.tx.state != inBlock {
		return err
	}
	if err := s.validateIfSlow(ctx); err != nil {
		return err
	}
	return s.tx.kv.CheckCanCommit(ctx)
}

// execCallbacks holds the method values that fillEnv passes to the executor. They are created once per session, because
// each one is an allocation.
type execCallbacks struct {
	bindExpression func(context.Context, *catalog.Table, catalog.StoredSQL, *types.T) (plan.Scalar, error)
	bindCondition  func(ctx context.Context, table *catalog.Table, stored catalog.StoredSQL) (plan.Scalar, error)
	countChanges   func(*catalog.RowChanges)
	runAction      func(context.Context, *exec.ReferentialAction) error
	transactionID  func(context.Context) (uint64, error)
	mayDeferChecks func() bool
}

// fillEnv gives the executor the session's transaction, settings and callbacks. It does not allocate.
func (s *Session) fillEnv(e *exec.Env) {
	config, current := &s.server.config, s.settings.current
	e.Txn, e.Resolver, e.Deferred = s.tx.kv, s.tx.catalog, &s.tx.deferred
	options := s.tx.kv.Options()
	e.Isolation, e.StableSnapshot, e.LockTimeout = options.Isolation, hlc.Timestamp{}, current.LockTimeout
	if options.StableSnapshot {
		e.StableSnapshot = s.tx.kv.TimestampOf(nil)
	}
	e.Types, e.Session, e.InBlock = &s.types, &s.functions, s.tx.state == inBlock
	e.Memory, e.Disk, e.DiskLimit = s.memory, s.disk(), current.TempFileLimit
	e.RangeSpans, e.SplitKeys, e.ScanCache = config.RangeSpans, config.SplitKeys, config.ScanCache
	if current.DiscardCaches {
		e.ScanCache = nil
	}
	if e.Exchange, e.ForceParallel = s.server.exchange, current.ForceParallel; !current.Distribute {
		e.Exchange = nil
	}
	e.BatchRows, e.ForceSpill = current.BatchRows, current.ForceSpill
	e.BindExpression, e.Changed, e.Roles = s.callbacks.bindExpression, s.callbacks.countChanges, sessionRoles{s}
	e.Callers, e.Replica, e.BindTriggerCondition = &s.callers, current.Replica, s.callbacks.bindCondition
	e.TransitionTables = s.calls.transitionTables()
	e.RunReferentialAction, e.Members = s.callbacks.runAction, memberPlanner{s}
	e.TransactionID, e.Scans, e.Views = s.callbacks.transactionID, &s.server.scans, &s.views
	s.dialect.configureExecutor(e)
}

// boundExpression binds a default, a check constraint or a generated column for the executor.
func (sp *sessionPlanner) boundExpression(
	ctx context.Context, table *catalog.Table, sql catalog.StoredSQL, want *types.T,
) (plan.Scalar, error) {
	c := sp.bindContext(ctx, sp.session.tx.catalog, "", nil)
	scalar, _, err := bind.TableExpression(c, table, bind.StoredNode(sql), want, "expressions")
	if err != nil || want == nil {
		return scalar, err
	}
	return bind.DomainOf(c, scalar, want)
}

// internalQueryAs is internalQuery with the privileges of the owner of a materialized view.
func (s *Session) internalQueryAs(ctx context.Context, role string, n parser.Node) (affected int64, err error) {
	defer s.maintainAs(role)()
	_, affected, err = s.internalQuery(ctx, n, &prepared{})
	return affected, err
}

// fillNewTable is internalQuery for CREATE TABLE AS. The table is complete by then, so the query's functions may change
// the schema.
func (s *Session) fillNewTable(ctx context.Context, n parser.Node) (int64, error) {
	defer s.frame.setChangingSchema(false)()
	_, affected, err := s.internalQuery(ctx, n, cmp.Or(s.frame.filling, &prepared{}))
	return affected, err
}

// sealedQuery is internalQuery for a statement that the server has composed.
func (s *Session) sealedQuery(ctx context.Context, n parser.Node) ([][]types.Datum, int64, error) {
	defer s.setSeal(internalSeal)()
	return s.internalQuery(ctx, n, &prepared{})
}

// internalQuery runs a statement in the session's transaction on behalf of a schema change, and returns its rows.
// source supplies its hints.
func (s *Session) internalQuery(
	ctx context.Context, n parser.Node, source *prepared,
) (rows [][]types.Datum, affected int64, err error) {
	if !bind.IsPlanned(n) {
		return nil, 0, pgerror.New(pgerror.Internal, "an internal statement that is not a query")
	}
	c, err := s.planner.build(ctx, n, source, nil, nil)
	if err != nil {
		return nil, 0, err
	}
	s.reportHints(&c.plan.Hinting)
	return s.collect(ctx, c.plan, nil)
}

// collect runs a plan and returns its rows.
func (s *Session) collect(
	ctx context.Context, plan *plan.Plan, parameters []types.Datum,
) (rows [][]types.Datum, affected int64, err error) {
	s.tx.kv.Step()
	s.dialect.setStrict(plan.Strict)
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
