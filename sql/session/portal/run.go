package portal

import (
	"context"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
)

// Start takes the statement's snapshot, chooses a plan and starts its operators. It returns the errors of planning,
// 25006 if the plan writes in a read-only transaction, and 42P02 for a parameter in a simple query.
func (ps *Set) Start(ctx context.Context, p *Portal) error {
	if err := ps.Tx.BeginStatement(ctx); err != nil {
		return err
	}
	var err error
	if p.Prepared, p.Parameters, err = ps.Statements.PlanExecution(ctx, p.Prepared, p.Parameters); err != nil {
		return err
	}
	plan := p.Prepared.Cached.Plan
	if p.Simple && !p.Prepared.IsParameterized() && len(plan.Parameters) > 0 {
		return ps.Planner.RefuseParameters(ctx, p.Prepared.Statement.AST, p.Prepared.Text)
	}
	name := planning.WritingName(p.Prepared.Statement.AST, plan)
	if err := ps.Tx.UsePlan(ctx, plan, p.Prepared.Cached.Uses, name); err != nil {
		return err
	}
	p.Columns = p.Prepared.Columns
	if p.chosen, err = ps.Statements.ChoosePlan(ctx, p.Prepared, p.Parameters); err != nil {
		return err
	}
	if p.chosen == p.Prepared.Cached {
		p.Prepared.GenericRuns++
	} else {
		p.Prepared.CustomRuns++
	}
	if p.executable, err = ps.Statements.TakeOperators(ctx, p.Prepared, p.chosen); err != nil {
		return err
	}
	p.shared = true
	return ps.runExecutable(ctx, p)
}

// BeforeRun must be called before a plan of the client or of a routine starts. It returns the error of Route.
func (ps *Set) BeforeRun(c *planning.Cached, values []types.Datum) error {
	switch {
	case ps.Route == nil:
	case len(c.Tables) > 0:
		return ps.Route(c, values)
	case ps.Tx.HasBlock() && ps.Tx.FixesSnapshot():
		return ps.Tx.BeforeTie()
	}
	return nil
}

// runExecutable starts p.executable as a statement of the transaction.
func (ps *Set) runExecutable(ctx context.Context, p *Portal) error {
	if err := ps.BeforeRun(p.chosen, p.Parameters); err != nil {
		return err
	}
	p.env.OfClient, p.env.OwesBarrier = p.OfClient && p.cursor == nil && !ps.Tx.InRoutine(), false
	if !ps.Tx.InRoutine() {
		if err := ps.guardAgainstUncertainty(ctx, p); err != nil {
			return err
		}
		ps.Tx.Statements++
		ps.Observer.UsePlan(p.chosen)
		ps.Dialect.BeforeRun(p.Prepared.Cached.Plan)
	}
	p.command = client.CommandTag{Name: planning.TagNames[p.Prepared.Cached.Plan.Tag], Counted: true}
	if p.Prepared.Cached.Plan.Tag == plan.TagInsert {
		p.command.Name = "INSERT 0"
	}
	ps.Env.Fill(&p.env)
	p.env.Parameters, p.env.MayDeferChecks, p.env.ShowRows = p.Parameters, nil, nil
	if p.Simple && p.Prepared.Cached.Plan.Rewritten != nil {
		p.env.ShowRows = ps.showRuleRows
	}
	isPlainInsert := p.Prepared.Cached.Plan.Tag == plan.TagInsert && p.Prepared.Cached.Plan.Rewritten == nil
	maySuspend := p.Limited && p.Columns != nil
	if p.OfClient && isPlainInsert && !maySuspend {
		if ps.mayDefer == nil {
			ps.mayDefer = ps.mayDeferChecks
		}
		p.env.MayDeferChecks, ps.outputBegin = ps.mayDefer, ps.Client.Mark()
	}
	ps.Planner.ReportPlan(p.executable.Plan())
	query, err := p.executable.Start(ctx, &p.env)
	if err != nil {
		return err
	}
	p.query, p.Started, p.opened = query, true, false
	return nil
}

// mayDeferChecks implements exec.Env.MayDeferChecks. A duplicate key then fails the commit with a retryable error, and
// the retry reports it in the usual way. So the statement must not have done anything that a retry would repeat.
func (ps *Set) mayDeferChecks() bool {
	isFirstAttempt := ps.Tx.AutoCommits() && ps.Tx.Statements == 1 && !ps.Tx.Retried
	hasOutput := ps.Client.Mark() != ps.outputBegin
	may := isFirstAttempt && !hasOutput && ps.CanRestart() && !ps.Dialect.Rules().StatementHooks
	ps.Tx.DeferredChecks = ps.Tx.DeferredChecks || may
	return may
}

// StartBoundQueries starts the queries whose portals have been created by Bind but not yet executed, so that they take
// their snapshots now. It skips the portal except, which is about to run anyway. PostgreSQL takes a query's snapshot in
// Bind. Cairn postpones that until something else is about to happen in the transaction, because a query that starts
// only in Execute can still be retried.
func (ps *Set) StartBoundQueries(ctx context.Context, except *Portal) {
	isAlone := except != nil && len(ps.byName) == 1 // This is the usual case, and iterating over a map is slow.
	if isAlone || ps.Tx.State == transaction.FailedBlock {
		return
	}
	for _, p := range ps.byName {
		if p == except || p.Started || p.Failed || p.Prepared.Cached == nil || p.Prepared.Statement.AsOf != nil {
			continue
		}
		query, isSelect := p.Prepared.Statement.AST.(*parser.Select)
		if !p.Prepared.Cached.Plan.ReadOnly && !(isSelect && query.With == nil) {
			continue
		}
		err := ps.Start(ctx, p)
		if err == nil {
			err = ps.charge(p)
		}
		if err != nil {
			ps.Reset(p) // Its Execute will get the same error and report it.
			continue
		}
		ps.Tx.KV.PinSnapshot()
		ps.Tx.PreventReplay()
	}
}

// StartAnnounced starts a portal and, if it returns rows, calls the callback announce to describe its columns to the
// client. As in PostgreSQL, a statement that writes, such as INSERT … RETURNING, runs first, so that its columns are
// not described if it fails.
func (ps *Set) StartAnnounced(ctx context.Context, p *Portal, announce func([]plan.ResultColumn)) (err error) {
	if err := ps.Start(ctx, p); err != nil || p.Columns == nil {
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
	announce(p.Columns)
	return nil
}

// Run sends the next rows of a started portal, at most limit unless that is 0. suspended is set if it stopped at
// the limit. It returns the errors of the statement and of the connection.
func (ps *Set) Run(ctx context.Context, p *Portal, limit int64) (suspended bool, err error) {
	if p.cursor != nil {
		return ps.runCursor(ctx, p, limit)
	}
	p.count = 0
	if !p.Done {
		p.query.Expect(limit)
	}
	if err := p.open(ctx); err != nil {
		return false, err
	}
	for !p.Done {
		if p.batch == nil {
			if err := p.nextBatch(ctx); err != nil {
				return false, err
			}
			if p.batch == nil {
				p.Done, p.affected = true, p.query.RowsAffected()
				return false, ps.finishPortal(ctx, p)
			}
		}
		n := p.batch.Length - p.next
		if limit > 0 && p.Columns != nil {
			n = int(min(int64(n), limit-p.count))
		}
		if p.Columns != nil {
			r := &ps.rows
			r.Types, r.Columns, r.Positions, r.Formats, r.Batch, r.Begin, r.End = ps.Types, p.Columns, p.query.Columns,
				p.Formats, p.batch, p.next, p.next+n
			r.Query = p
			if err := ps.Client.Rows(r); err != nil {
				return false, err
			}
		}
		p.next += n
		p.count += int64(n)
		p.sent += int64(n)
		if p.next == p.batch.Length {
			p.batch = nil
		}
		if limit > 0 && p.count == limit && p.Columns != nil {
			ps.Tx.KV.PinSnapshot()
			return true, nil
		}
		if limit > p.count {
			p.query.Expect(limit - p.count)
		}
	}
	return false, nil
}

// finishPortal ends a portal's statement after its last row.
func (ps *Set) finishPortal(ctx context.Context, p *Portal) error {
	if err := ps.Dialect.AfterRun(ctx, p.affected, p.Columns != nil); err != nil {
		return err
	}
	if !p.Prepared.Cached.Plan.ReadOnly && !ps.Tx.InRoutine() {
		if err := ps.removeUncertaintyIfNoWrites(ctx, p); err != nil {
			return err
		}
	}
	// Evaluating the last row may have canceled this session, as in SELECT pg_cancel_backend(pg_backend_pid()).
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := ps.stop(p); err != nil || ps.Tx.InRoutine() || ps.Tx.State != transaction.InBlock {
		return err
	}
	if err := ps.Tx.ValidateIfSlow(ctx); err != nil {
		return err
	}
	return ps.Tx.KV.CheckCanCommit(ctx)
}

// RunUtilityPortal runs the utility statement of a portal. If store is set, the statement's rows are not sent, and the
// portal becomes a cursor over them. The statement may close its own portal, as COMMIT does.
func (ps *Set) RunUtilityPortal(ctx context.Context, p *Portal, store bool) (client.CommandTag, error) {
	out := &execution.Output{Env: ps.Env, Formats: p.Formats, Stores: store}
	p.running = true
	tag, err := ps.RunUtility(ctx, p.Prepared, p.Parameters, out)
	p.running = false
	if err != nil || ps.Named(p.Name) != p {
		out.Reset()
		return tag, err
	}
	p.Started, p.Done, p.command = true, true, tag
	if store {
		p.cursor = &cursor{noScroll: true, keep: keepAll, rows: out.Stored, read: out.Count, ended: true}
		if out.Stored != nil {
			p.Columns = out.StoredColumns
		}
	}
	return tag, nil
}

// showRuleRows implements exec.Env.ShowRows. As in PostgreSQL, only the simple protocol can carry such a result.
func (ps *Set) showRuleRows(columns []plan.ResultColumn) func([][]types.Datum) error {
	out := &execution.Output{Env: ps.Env, Describe: true}
	out.SendColumns(columns)
	return func(rows [][]types.Datum) error { return out.SendRows(columns, rows) }
}
