package portal

import (
	"context"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/attempt"
)

// guardAgainstUncertainty ensures that clock uncertainty cannot fail the statement in a portal that is about to start,
// in the way that attempt.Protect chooses.
func (ps *Set) guardAgainstUncertainty(ctx context.Context, p *Portal) error {
	c := p.chosen
	q := attempt.Query{
		ReadCommitted: ps.Tx.Rechecks(), ReadOnlyTransaction: ps.Tx.ReadOnly, Alone: ps.Tx.AutoCommits(),
		Retried: ps.Tx.Retried, Irreversible: ps.Tx.Irreversible.Load() > 0,
		Cursor: p.cursor != nil, Limited: p.Limited,
		Writes: !c.Plan.ReadOnly, Select: c.Plan.Tag == plan.TagSelect, NoTables: len(c.Tables) == 0,
		Volatile: c.Plan.Volatile, CallsRoutines: c.Plan.CallsRoutines, CallsVolatile: c.Plan.CallsVolatileRoutines,
		ReadsOnce: c.ReadsOnce,
	}
	if q.Alone && !q.Writes {
		q.Large, q.Streams = c.Plan.Root.Estimated().Rows > attempt.MaxOptimisticRows, c.Streams.Load()
	}
	if q.ReadCommitted && c.ScansOnce {
		q.ScansOnce = p.env.OfClient && ps.Tx.KV.CanTakeSnapshot() && !ps.Tx.KV.HasNoUncertainty()
	}
	protection := attempt.Protect(q)
	p.optimistic = protection == attempt.Optimistic
	needsBarrier := protection == attempt.BarrierFirst || protection == attempt.BarrierIfNeeded
	endsWithStatement := !q.Cursor && !q.Limited
	if needsBarrier && q.ReadCommitted && endsWithStatement && ps.Tx.KV.RemoveUncertaintyIn(ctx, c.Spans) {
		return nil
	}
	switch protection {
	case attempt.BarrierFirst:
		return ps.Tx.TakeCertainSnapshot(ctx)
	case attempt.BarrierIfNeeded:
		p.env.OwesBarrier = !ps.Tx.KV.RemoveUncertaintyIfAlone()
	}
	return nil
}

// removeUncertaintyIfNoWrites is called after a statement that could have written, such as an UPDATE. If it was the
// first statement of a longer transaction and affected no rows, the transaction may turn out to be read-only, and must
// then not fail because of clock uncertainty. The uncertainty is therefore removed now, while this statement can still
// be retried.
func (ps *Set) removeUncertaintyIfNoWrites(ctx context.Context, p *Portal) error {
	hadEffect := p.affected > 0 || p.sent > 0
	beginsLongerTransaction := ps.Tx.Statements <= 1 && !ps.Tx.AutoCommits() && !ps.Tx.HasSavepoints
	if hadEffect || !beginsLongerTransaction || ps.Tx.Rechecks() || ps.Tx.KV.HasWrites() {
		return nil
	}
	return ps.Tx.KV.RemoveUncertainty(ctx)
}

// ReleaseOutput is called before rows of an unfinished statement are sent to the client, after which the statement
// cannot be retried. It returns attempt.ErrEarlyOutput if a clock uncertainty error could still fail the statement. The
// retry then removes the uncertainty before it starts. The same applies to an INSERT that has deferred its checks.
func (p *Portal) ReleaseOutput() error {
	if p.query != nil && p.query.HasDeferredChecks() {
		return attempt.ErrEarlyOutput
	}
	kv := p.set.Tx.KV
	p.optimistic = p.optimistic && !kv.HasNoUncertainty() && !kv.RemoveUncertaintyIfAlone()
	if !p.optimistic {
		return nil
	}
	p.chosen.Streams.Store(true)
	return attempt.ErrEarlyOutput
}
