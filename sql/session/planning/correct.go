package planning

import (
	"context"
	"hash/maphash"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/planner/advisor"
	"github.com/cairndb/cairn/sql/planner/opt"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/correction"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/types"
)

// correctorKey identifies a plan of a statement, whichever constants the statement has and however it was sent.
type correctorKey struct {
	names       scope.Binding
	query, plan int64
}

// corrector belongs to all plans with the ID of original. created is a timestamptz.
type corrector struct {
	*correction.Corrector
	original *Cached
	created  int64
}

const (
	// correctorLifetime is the time after which a corrector is dropped.
	correctorLifetime = time.Hour
	// correctorBytes estimates the size of a corrector with its findings.
	correctorBytes = 4 << 10
	// maxGoodRuns limits Cached.goodRuns, so that the sessions that share a busy plan soon stop writing to it.
	maxGoodRuns = 100
)

func keyOfCorrector(c *Cached, source *Source) correctorKey {
	if c.queryID.Load() == 0 {
		n := source.Normalize(0)
		c.queryID.Store(n.ID())
	}
	return correctorKey{names: c.Names, query: c.queryID.Load(), plan: c.Plan.PlanID}
}

// correctorOf returns the corrector of an uncorrected plan, or nil. A plan looks for one only if the node has created
// any since it last did.
func (pl *Planner) correctorOf(c *Cached, source *Source) *corrector {
	found, created := c.corrector.Load(), pl.Cache.correctorsCreated.Load()
	if c.correctorsSeen.Load() != created && c.Plan.UsesTables {
		found = pl.Cache.correctors.Get(keyOfCorrector(c, source))
		c.corrector.Store(found)
		c.correctorsSeen.Store(created)
	}
	if found != nil && pl.Types.StatementTime-found.created > correctorLifetime.Microseconds() {
		pl.Cache.correctors.Forget(keyOfCorrector(c, source), found)
		c.corrector.CompareAndSwap(found, nil)
		return nil
	}
	return found
}

// corrected returns the plan that replaces an uncorrected one for some values, which may be c itself. build plans the
// statement with the findings of a corrector. A pinned plan is never replaced.
func (pl *Planner) corrected(
	c *Cached, source *Source, values []types.Datum, build func(*corrector, *plan.Findings) (*Cached, error),
) (*Cached, error) {
	owner := pl.correctorOf(c, source)
	if owner == nil || (c.Plan.Hints != nil && c.Plan.Hints.Pin != 0) {
		return c, nil
	}
	hash := pl.hashValues(c.Plan, source, values)
	for findings := owner.Findings(hash); findings != nil; findings = owner.Findings(hash) {
		other, err := build(owner, findings)
		if err != nil || !owner.Skip(hash, findings, other.Plan.TriedID) {
			return other, err
		}
	}
	return c, nil
}

// hashValues returns a hash of the constants and the parameters of a statement.
func (pl *Planner) hashValues(p *plan.Plan, source *Source, values []types.Datum) uint64 {
	var h maphash.Hash
	h.SetSeed(valueSeed)
	n := source.normalizer(0)
	n.KeepConstants = true
	source.Syntax.Normalize(&n)
	maphash.WriteComparable(&h, n.ID())
	if len(p.AutoParameters) > 0 { // The text has these values.
		return h.Sum64()
	}
	for i, d := range values[:min(len(values), len(p.Parameters))] {
		if d.Null {
			d = types.DNull
		} else if d.Ref != nil {
			d = types.String(p.Parameters[i].Text(pl.Types, d))
		}
		maphash.WriteComparable(&h, d)
	}
	return h.Sum64()
}

var valueSeed = maphash.MakeSeed()

// Review learns from an execution of c, before q is closed. If that has read far more than estimated, Review returns
// true, asks for new statistics, and lets later executions try another plan. They may also do so if it was expensive.
func (pl *Planner) Review(c *Cached, source *Source, values []types.Datum, q *exec.Query) (misestimated bool) {
	owner := c.corrector.Load()
	e := correction.Execution{
		Used: c.findings, Plan: c.Plan.TriedID, HasFallback: c.Plan.HasFallback,
		Outcome: q.Outcome(), Work: q.Work(), Failed: q.Failed(),
	}
	var unexpected map[catalog.ID]int64
	isExpensive := e.Work >= correction.ExpensiveWork
	if isExpensive && source.Statement.Text != "" {
		nodes := q.Observed()
		if e.Outcome != plan.Unneeded {
			e.Found, unexpected = opt.FindingsOf(c.Plan, c.findings, nodes)
		}
		if root := q.Actual(c.Plan.Root); root != nil {
			e.Guesses = opt.GuessesAbout(c.Plan, nodes, root.Rows)
		}
	}
	if e.Found == nil && c.goodRuns.Load() < maxGoodRuns {
		c.goodRuns.Add(1)
	}
	if owner == nil && (e.Found != nil || len(e.Guesses) > 0) {
		owner = pl.addCorrector(c, source)
	}
	if e.Found != nil && e.Used == nil && !c.suspected.Swap(true) {
		pl.Vacuum.Suspect(unexpected)
	}
	switch {
	case owner == nil:
	case isExpensive || e.Used != nil:
		e.Values = pl.hashValues(c.Plan, source, values)
		owner.Report(e)
	case !e.Failed:
		owner.ReportCheap()
	}
	return e.Found != nil
}

// addCorrector returns the corrector of an uncorrected plan, which it creates unless another session has just done so.
func (pl *Planner) addCorrector(c *Cached, source *Source) *corrector {
	if known := pl.correctorOf(c, source); known != nil {
		return known
	}
	added := &corrector{correction.New(int(c.goodRuns.Load())), c, pl.Types.StatementTime}
	pl.Cache.correctors.Put(keyOfCorrector(c, source), added, correctorBytes+c.Plan.Bytes)
	pl.Cache.correctorsCreated.Add(1)
	return added
}

// Corrects returns the ID of the plan that c replaces because it was misestimated, or 0.
func (c *Cached) Corrects() int64 {
	if c.findings == nil || c.Original().Plan.PlanID == c.Plan.PlanID {
		return 0
	}
	return c.Original().Plan.PlanID
}

// Original returns the plan that a corrected plan replaces, possibly as it was made for other values.
func (c *Cached) Original() *Cached { return c.corrector.Load().original }

// advise returns the statements that create the indexes which would improve a corrected plan, or "".
func (pl *Planner) advise(ctx context.Context, n parser.Node, request *Request, p *plan.Plan) (string, error) {
	list, err := advisor.Recommend(ctx, pl.Tx.Catalog, p, func(r catalog.Resolver) (*plan.Plan, error) {
		c := pl.bindRequest(ctx, r, request)
		c.Unlocked, c.Hints = r, p.Hints
		return planner.Build(c, n)
	})
	return advisor.Statements(list), err
}
