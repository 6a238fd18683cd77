package sql

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/plpgsql"
	"github.com/cairndb/cairn/sql/types"
)

// nestedPlan is the plan of a nested statement. Unlike the node's plan cache, it stays valid in a transaction that has
// changed the schema, as long as there is no further change. Migrations and functions that create temporary tables
// would otherwise plan every statement in every iteration of a loop.
type nestedPlan struct {
	// Substitution lists the variables that the plan has as parameters.
	bind.Substitution
	cached *cachedPlan
	// environment is the one in which the plan was made, and generation is the last routineCache.generation at which it
	// was found to be valid.
	environment planEnvironment
	generation  uint64
	// rowType describes the result rows, or is nil if the statement returns none.
	rowType *types.T
	// idle holds the operators of finished executions. There are several after a recursion.
	idle []*execution

	// simple is set for an expression that needs no query. Its result has the type valueType. volatile is set if it
	// calls a volatile function, and borrows if it keeps no reference to the arrays that it reads.
	simple            *exec.RowExpression
	valueType         *types.T
	volatile, borrows bool
}

// execution holds the operators and buffers of one run of a nestedPlan.
type execution struct {
	executable *exec.Prepared
	env        exec.Env
	row        []types.Datum
}

// maxIdleExecutions limits the operators that a plan keeps after a recursion.
const maxIdleExecutions = 8

// isValid reports whether a plan, which may be nil, can run with the current schema, settings and variables.
func (p *nestedPlan) isValid(s *Session, v bind.Variables, want *types.T) bool {
	if p == nil || p.Inline || p.cached.plan.ReadsHistory || (p.Result == nil) != (want == nil) ||
		want != nil && !sameVariableType(p.Result, want) {
		return false
	}
	if s.routines.refreshEnvironment(); p.generation != s.routines.generation && !p.suits(s) {
		return false
	}
	p.generation, p.Result = s.routines.generation, want
	for i := range p.References {
		if _, t, err := v.Read(&p.References[i]); err != nil || !sameVariableType(t, p.Types[i]) {
			return false
		}
	}
	return true
}

// suits reports whether the plan is valid in the session's current environment.
func (p *nestedPlan) suits(s *Session) bool {
	c, made, now := p.cached, &p.environment, &s.routines.environment
	// A plan without an epoch depends on something that only lasts for its transaction, such as the value of 'now'.
	if made.schema != now.schema || made.authority != now.authority ||
		c.plan.Epoch == 0 && made.transaction != now.transaction {
		return false
	}
	for i, name := range c.plan.Settings {
		if s.settings.value(name) != c.settings[i] {
			return false
		}
	}
	return (made.settings == now.settings && made.temporary == now.temporary || c.names == s.settings.planNames()) &&
		c.suitsIsolation(&s.tx) && s.server.statisticsAreCurrent(c)
}

// sameVariableType reports whether a plan for values of one type serves for those of the other.
func sameVariableType(a, b *types.T) bool {
	return a == b || a.Equal(b) && a.DeclaredOID() == b.DeclaredOID() &&
		slices.EqualFunc(a.Fields, b.Fields, func(f, g types.Field) bool {
			return f.Name == g.Name && sameVariableType(f.Type, g.Type)
		})
}

// readVariables stores the values of the plan's parameters. It returns false if the plan does not suit them.
func (p *nestedPlan) readVariables(v bind.Variables, values []types.Datum) bool {
	for i := range p.References {
		d, t, err := v.Read(&p.References[i])
		if err != nil || t != p.Types[i] && !sameVariableType(t, p.Types[i]) {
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
func (p *nestedPlan) finish(s *Session, c *cachedPlan) {
	s.routines.refreshEnvironment()
	p.cached, p.environment, p.generation, p.Variables = c, s.routines.environment, s.routines.generation, nil
	if c.plan.Epoch != 0 {
		p.environment.transaction = nil
	}
	if columns := c.resultColumns(); columns != nil {
		p.rowType = rowTypeOf(columns)
	}
	if !p.Inline && !c.plan.ReadsHistory {
		s.routines.grow(c.plan.Bytes)
	}
}

// planSimple plans an expression that needs no query. It returns nil for any other expression.
func (n *nestedStatement) planSimple(ctx context.Context, v bind.Variables, want *types.T) (*nestedPlan, error) {
	s, p := n.session, n.newPlan(v, want)
	if err := s.openSchema(ctx); err != nil {
		return nil, err
	}
	before := s.tx.catalog.SchemaVersion()
	s.frame.substitution = &p.Substitution
	binding := s.planner.bindContext(ctx, s.tx.catalog, n.source.SQL, nil)
	s.frame.substitution = nil
	value, bound, err := bind.SimpleExpression(binding, n.statements[0].AST)
	if err != nil || value == nil {
		return nil, err
	}
	if p.simple = exec.NewRowExpression(value, len(p.References)); p.simple == nil {
		return nil, nil
	}
	p.finish(s, s.planner.newCachedPlan(bound))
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
	s := n.session
	if err := s.openSchema(ctx); err != nil {
		return nil, err
	}
	// Whether old rows may be read is decided during planning, and depends on the earlier statements.
	if p := n.plan; p.isValid(s, v, want) && p.simple == nil && !s.tx.guardsHistory && !s.frame.borrowed {
		if ok, err := p.cached.lock(ctx, s.tx.catalog); ok || err != nil {
			return p, err
		}
	}
	p := n.newPlan(v, want)
	before := s.tx.catalog.SchemaVersion()
	c, err := n.build(ctx, statement, &p.Substitution, nil)
	if err != nil {
		return nil, err
	}
	p.finish(s, c)
	// If the schema has changed during planning, the plan may reflect either version. It is good for this execution.
	p.environment.schema, n.plan = before, p
	return p, nil
}

// build plans the statement. values are the values of the variables for a custom plan, or nil.
func (n *nestedStatement) build(
	ctx context.Context, statement parser.Node, sub *bind.Substitution, values []types.Datum,
) (*cachedPlan, error) {
	s := n.session
	s.frame.substitution = sub
	defer func() { s.frame.substitution = nil }()
	own := max(0, slices.IndexFunc(n.statements, func(s parser.Statement) bool { return s.AST == statement }))
	source := &prepared{text: n.source.SQL, statement: n.statements[own]}
	return s.planner.buildParameterized(ctx, statement, source, nil, nil, values, nil)
}

// takeExecution returns operators for the plan, with the current values of the variables as their parameters.
func (p *nestedPlan) takeExecution(ctx context.Context, s *Session, v bind.Variables) (e *execution, err error) {
	if last := len(p.idle) - 1; last >= 0 {
		e, p.idle = p.idle[last], p.idle[:last]
	} else {
		e = &execution{}
		if e.executable, err = exec.Prepare(ctx, s.memory, p.cached.plan); err != nil {
			return nil, err
		}
		if e.env.Parameters = make([]types.Datum, len(p.References)); p.rowType != nil {
			e.row = make([]types.Datum, len(p.rowType.Fields))
		}
	}
	p.readVariables(v, e.env.Parameters)
	return e, nil
}

// putExecution keeps the operators of a finished execution, unless they hold on to much memory.
func (p *nestedPlan) putExecution(e *execution) {
	const maxBytes = 1 << 20
	if len(p.idle) < maxIdleExecutions && e.executable.Bytes()+parameterBytes(e.env.Parameters) <= maxBytes {
		clear(e.row)
		e.env = exec.Env{Parameters: e.env.Parameters}
		p.idle = append(p.idle, e)
	}
}

// customPlan returns the operators of a plan for the current values of the variables, or those of the generic plan if
// that is good enough. See sessionPlanner.customPlan.
func (n *nestedStatement) customPlan(
	ctx context.Context, statement parser.Node, p *nestedPlan, v bind.Variables, e *execution,
) (*exec.Prepared, error) {
	if !p.cached.wantsCustomPlan() || len(p.References) == 0 || p.cached.plan.ReadsHistory {
		return e.executable, nil
	}
	sub := p.Substitution
	sub.Variables = v
	custom, err := n.build(ctx, statement, &sub, e.env.Parameters)
	if err != nil || !n.session.planner.differsFromGeneric(ctx, p.cached, custom) ||
		len(sub.References) > len(p.References) {
		return e.executable, err
	}
	return exec.Prepare(ctx, n.session.memory, custom.plan)
}
