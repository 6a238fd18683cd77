package routine

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/routine/plpgsql"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/statement"
	"github.com/cairndb/cairn/sql/types"
)

// nestedPlan is the plan of a nested statement. Unlike the node's plan cache, it stays valid in a transaction that has
// changed the schema, as long as there is no further change. Migrations and functions that create temporary tables
// would otherwise plan every statement in every iteration of a loop.
type nestedPlan struct {
	// Substitution lists the variables that the plan has as parameters.
	bind.Substitution
	cached *planning.Cached
	source *planning.Source // nil if simple is set
	// environment is the one in which the plan was made, and generation is the last routineCache.generation at which it
	// was found to be valid.
	environment planEnvironment
	generation  uint64
	// rowType describes the result rows, or is nil if the statement returns none.
	rowType *types.T
	// idle holds the operators of finished executions, latest first. There are several after a recursion, or if custom
	// plans have run. values is a buffer for takeRun.
	idle   []*planRun
	values []types.Datum

	// simple is set for an expression that needs no query. Its result has the type valueType. volatile is set if it
	// calls a volatile function, and borrows if it keeps no reference to the arrays that it reads.
	simple            *exec.RowExpression
	valueType         *types.T
	volatile, borrows bool
}

// planRun holds the operators and buffers of one run of a nestedPlan.
type planRun struct {
	chosen     *planning.Cached
	executable *exec.Prepared // the operators of chosen
	env        exec.Env
	row        []types.Datum
}

// maxIdleRuns limits the operators that a plan keeps.
const maxIdleRuns = 8

// isValid reports whether a plan, which may be nil, can run with the current schema, settings and variables.
func (p *nestedPlan) isValid(rn *Runner, v bind.Variables, want *types.T) bool {
	if p == nil || p.Inline || p.cached.Plan.ReadsHistory {
		return false
	}
	if (p.Result == nil) != (want == nil) || (want != nil && !sameVariableType(p.Result, want)) {
		return false
	}
	if rn.refreshEnvironment(); p.generation != rn.cache.generation && !p.suits(rn) {
		return false
	}
	p.generation, p.Result = rn.cache.generation, want
	for i := range p.References {
		if _, t, err := v.Read(&p.References[i]); err != nil || !sameVariableType(t, p.Types[i]) {
			return false
		}
	}
	return true
}

// suits reports whether the plan is valid in the session's current environment.
func (p *nestedPlan) suits(rn *Runner) bool {
	c, made, now := p.cached, &p.environment, &rn.cache.environment
	// A plan without an epoch depends on something that only lasts for its transaction, such as the value of 'now'.
	hasExpired := c.Plan.Epoch == 0 && made.transaction != now.transaction
	if hasExpired || made.schema != now.schema || made.authority != now.authority {
		return false
	}
	unchanged := made.settings == now.settings && made.temporary == now.temporary
	sameNames := unchanged || c.Names == rn.Scope.CurrentBinding()
	return sameNames && rn.Planner.SuitsSettings(c) && rn.Planner.StatisticsAreCurrent(c)
}

// sameVariableType reports whether a plan for values of one type serves for those of the other.
func sameVariableType(a, b *types.T) bool {
	if a == b {
		return true
	}
	sameField := func(f, g types.Field) bool { return f.Name == g.Name && sameVariableType(f.Type, g.Type) }
	return a.Equal(b) && a.DeclaredOID() == b.DeclaredOID() && slices.EqualFunc(a.Fields, b.Fields, sameField)
}

// readVariables stores the values of the plan's parameters. It returns false if the plan does not suit them.
func (p *nestedPlan) readVariables(v bind.Variables, values []types.Datum) bool {
	for i := range p.References {
		d, t, err := v.Read(&p.References[i])
		if err != nil || (t != p.Types[i] && !sameVariableType(t, p.Types[i])) {
			return false
		}
		if values[i].Set(d); t != p.Types[i] {
			p.Types[i] = t
		}
	}
	return true
}

// newPlan returns a plan that has yet to be bound. The statement of an EXECUTE runs once, so it is planned for the
// actual values.
func (n *nestedStatement) newPlan(v bind.Variables, want *types.T) *nestedPlan {
	return &nestedPlan{Substitution: bind.Substitution{
		Variables: v, Inline: n.source.Kind == plpgsql.Dynamic, Result: want, Part: n.part, Stored: n.stored,
	}}
}

// finish completes a plan that has been bound as c.
func (p *nestedPlan) finish(rn *Runner, c *planning.Cached) {
	rn.refreshEnvironment()
	p.cached, p.environment, p.generation, p.Variables = c, rn.cache.environment, rn.cache.generation, nil
	if c.Plan.Epoch != 0 {
		p.environment.transaction = nil
	}
	if columns := c.ResultColumns(); columns != nil {
		p.rowType = planning.RowTypeOf(columns)
	}
	if !p.Inline && !c.Plan.ReadsHistory {
		rn.grow(c.Plan.Bytes)
	}
}

// planSimple plans an expression that needs no query. It returns nil for any other expression.
func (n *nestedStatement) planSimple(ctx context.Context, v bind.Variables, want *types.T) (*nestedPlan, error) {
	rn := n.runner
	p := n.newPlan(v, want)
	if err := rn.Tx.OpenSchema(ctx); err != nil {
		return nil, err
	}
	before := rn.Tx.Catalog.SchemaVersion()
	rn.Planner.Substitution = &p.Substitution
	binding := rn.Planner.BindContext(ctx, rn.Tx.Catalog, n.source.SQL, nil)
	rn.Planner.Substitution = nil
	value, bound, err := bind.SimpleExpression(binding, n.statements[0].AST)
	if err != nil || value == nil {
		return nil, err
	}
	p.simple = exec.NewRowExpression(value, len(p.References))
	if p.simple == nil {
		return nil, nil
	}
	p.finish(rn, rn.Planner.NewCachedPlan(bound))
	p.environment.schema = before
	p.valueType, p.volatile = value.Type(), plan.IsVolatile(value)
	family := p.valueType.Family
	p.borrows = family != types.ArrayFamily && family != types.TupleFamily &&
		!plan.AnyCall(value, func(f *types.Bound) bool { return f.Routine != nil || f.RunsQueries })
	return p, nil
}

// ensurePlan returns a valid plan for a query, a DML statement or a CALL, and takes the table locks that it needs.
func (n *nestedStatement) ensurePlan(
	ctx context.Context, statement parser.Node, v bind.Variables, want *types.T,
) (*nestedPlan, error) {
	rn := n.runner
	if err := rn.Tx.OpenSchema(ctx); err != nil {
		return nil, err
	}
	// Whether old rows may be read is decided during planning, and depends on the earlier statements.
	if p := n.plan; p.isValid(rn, v, want) && p.simple == nil && !rn.Tx.GuardsHistory && !rn.Scope.Borrowed {
		if ok, err := p.cached.Lock(ctx, rn.Tx.Catalog); ok || err != nil {
			return p, err
		}
	}
	p := n.newPlan(v, want)
	before := rn.Tx.Catalog.SchemaVersion()
	own := max(0, slices.IndexFunc(n.statements, func(s parser.Statement) bool { return s.AST == statement }))
	p.source = &planning.Source{Text: n.source.SQL, Statement: n.statements[own]}
	c, err := rn.build(ctx, &p.Substitution, planning.Request{Node: statement, Source: p.source})
	if err != nil {
		return nil, err
	}
	p.finish(rn, c)
	// If the schema has changed during planning, the plan may reflect either version. It is good for this execution.
	p.environment.schema, n.plan = before, p
	return p, nil
}

// build plans a statement with the variables of a routine.
func (rn *Runner) build(ctx context.Context, sub *bind.Substitution, r planning.Request) (*planning.Cached, error) {
	rn.Planner.Substitution = sub
	defer func() { rn.Planner.Substitution = nil }()
	return rn.Planner.Plan(ctx, &r)
}

// takeRun returns the operators of the plan that suits the current values of the variables, which are their parameters.
func (n *nestedStatement) takeRun(
	ctx context.Context, statement parser.Node, p *nestedPlan, v bind.Variables,
) (e *planRun, err error) {
	rn := n.runner
	p.values = slices.Grow(p.values[:0], len(p.References))[:len(p.References)]
	defer clear(p.values)
	p.readVariables(v, p.values)
	chosen, err := rn.Planner.Choose(p.cached, p.source, p.values, func(f *plan.Findings) (*planning.Cached, error) {
		sub := p.Substitution
		sub.Variables = v
		custom, err := rn.build(ctx, &sub, planning.Request{
			Node: statement, Source: p.source, Values: p.values, Findings: f,
		})
		if len(sub.References) > len(p.References) {
			return p.cached, err
		}
		return custom, err
	})
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(p.idle, func(e *planRun) bool { return e.chosen == chosen }); i >= 0 {
		e = p.idle[i]
		p.idle = slices.Delete(p.idle, i, i+1)
	} else {
		e = &planRun{chosen: chosen}
		if e.executable, err = exec.Prepare(ctx, rn.Memory, chosen.Plan); err != nil {
			return nil, err
		}
		e.env.Parameters = make([]types.Datum, len(p.References))
		if p.rowType != nil {
			e.row = make([]types.Datum, len(p.rowType.Fields))
		}
	}
	copy(e.env.Parameters, p.values)
	return e, nil
}

// putRun keeps the operators of a finished execution, unless they hold on to much memory.
func (p *nestedPlan) putRun(e *planRun) {
	const maxBytes = 1 << 20
	bytes := e.executable.Bytes() + statement.ParameterBytes(e.env.Parameters)
	if e.chosen != p.cached {
		bytes += e.chosen.Plan.Bytes
	}
	if bytes <= maxBytes {
		clear(e.row)
		e.env = exec.Env{Parameters: e.env.Parameters}
		p.idle = slices.Insert(p.idle[:min(len(p.idle), maxIdleRuns-1)], 0, e)
	}
}
