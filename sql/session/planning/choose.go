package planning

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/cache"
	"github.com/cairndb/cairn/sql/types"
)

// maxCustomPlans is the number of custom plans that are cached for one generic plan.
const maxCustomPlans = 16

// customPlans lists the latest custom plans for a generic plan, newest first. It is immutable.
type customPlans struct{ list []*Cached }

// Builder plans a statement for the values of one execution. The findings are nil except for a corrected plan.
type Builder func(*plan.Findings) (*Cached, error)

// Choose returns the plan with which a statement runs for the values of its parameters: its generic plan, which must be
// valid and locked, or else a custom plan. That comes from the cache if one there suits the values, and otherwise from
// build, whose errors Choose returns. It implements plan_cache_mode, and replaces a plan that Review has found wanting.
func (pl *Planner) Choose(generic *Cached, source *Source, values []types.Datum, build Builder) (*Cached, error) {
	p := generic.Plan
	// To the client, literals are not parameters.
	isForced := pl.Settings.Current.ForceGenericPlan && len(p.Parameters) > 0 && len(p.AutoParameters) == 0
	switch {
	case p.AwaitsValues:
		return build(nil)
	case p.ReadsHistory || isForced:
		return generic, nil
	}
	c, err := pl.suitable(generic, values, nil, nil, build)
	if err != nil {
		return nil, err
	}
	return pl.corrected(c, source, values, func(owner *corrector, findings *plan.Findings) (*Cached, error) {
		return pl.suitable(generic, values, owner, findings, build)
	})
}

// suitable returns a plan that suits the values, and was made with the given findings of a corrector. These may be nil.
func (pl *Planner) suitable(
	generic *Cached, values []types.Datum, owner *corrector, findings *plan.Findings, build Builder,
) (*Cached, error) {
	mayReuse := !pl.Settings.Current.ForceCustomPlan || len(generic.Plan.Parameters) == 0
	if mayReuse && findings == nil && generic.Plan.Assumptions.Hold(pl.Types, values) {
		return generic, nil
	}
	var known []*Cached
	if cached := pl.Cache.custom.Get(generic); cached != nil && mayReuse {
		known = cached.list
	}
	for _, c := range known {
		if c.findings == findings && c.Plan.Assumptions.Hold(pl.Types, values) && pl.isValidBeside(c, generic) {
			return c, nil
		}
	}
	c, err := build(findings)
	if err != nil || c == generic {
		return c, err
	}
	c.Family = generic.Family
	c.corrector.Store(owner)
	if mayReuse && c.Plan.Assumptions.CanHold() && pl.isValidBeside(c, generic) {
		pl.Cache.addCustom(generic, c, known)
	}
	return c, nil
}

// PlanToExplain is PlanOnce for the statement within an EXPLAIN, whose text is in source. Like Choose, it replaces a
// plan that has been misestimated.
func (pl *Planner) PlanToExplain(
	ctx context.Context, n *parser.Explain, source *Source, declared []*types.T, values []types.Datum,
) (*Cached, error) {
	c, err := pl.PlanOnce(ctx, n, source, declared, values)
	if err != nil {
		return nil, err
	}
	return pl.corrected(c, source.Explained(), values, func(_ *corrector, findings *plan.Findings) (*Cached, error) {
		return pl.Plan(ctx, &Request{Node: n, Source: source, Types: declared, Values: values, Findings: findings})
	})
}

// Findings returns those from which a corrected plan was made, or nil.
func (c *Cached) Findings() *plan.Findings { return c.findings }

// isValidBeside reports whether a custom plan is valid, given that its generic plan is. A generic plan without an epoch
// belongs to one transaction, and its custom plans last as long as it does.
func (pl *Planner) isValidBeside(custom, generic *Cached) bool {
	if generic.Plan.Epoch == 0 {
		return pl.SuitsSettings(custom)
	}
	return pl.IsValid(custom)
}

// addCustom caches a custom plan before the known ones. If two sessions do so at once, one of their plans is lost.
func (c *Cache) addCustom(generic, custom *Cached, known []*Cached) {
	list := slices.Concat([]*Cached{custom}, known[:min(len(known), maxCustomPlans-1)])
	bytes := generic.Plan.Bytes // The key keeps it in memory.
	for i, p := range list {
		if bytes+p.Plan.Bytes > cache.MaxEntryBytes {
			list = slices.Clone(list[:i])
			break
		}
		bytes += p.Plan.Bytes
	}
	c.custom.Put(generic, &customPlans{list}, bytes)
}
