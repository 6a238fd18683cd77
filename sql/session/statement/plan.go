package statement

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/types"
)

// ResultTypeChanged returns error 0A000 for a statement whose result columns differ from those that the client was
// told.
func ResultTypeChanged() error {
	return pgerror.New(pgerror.FeatureNotSupported, "cached plan must not change result type").
		WithOrigin(pgerror.StaleResultType)
}

// EnsurePlan gives p a valid generic plan, and takes the table locks that the plan needs. It tries the statement's own
// plan first. It returns the errors of planning and of SetPlan.
func (ss *Set) EnsurePlan(ctx context.Context, p *Prepared) error {
	if err := ss.Tx.OpenSchema(ctx); err != nil {
		return err
	}
	if ss.Planner.IsValid(p.Cached) && !p.discarded {
		if ok, err := p.Cached.Lock(ctx, ss.Tx.Catalog); ok || err != nil {
			return err
		}
	}
	request := p.request(nil)
	c, err := ss.Planner.GenericPlan(ctx, &request, cmp.Or(p.cacheText, p.Statement.Text), p.Declared)
	if err != nil {
		return err
	}
	return ss.SetPlan(p, c)
}

// request describes a custom plan for the given parameter values, or the generic plan if values is nil.
func (p *Prepared) request(values []types.Datum) planning.Request {
	r := planning.Request{
		Node: p.Statement.AST, Source: &p.Source, Types: p.Declared, Values: values, Literals: p.firstLiterals,
	}
	switch {
	case p.template != nil:
		r.Open = p.template.parameterized
	case p.Described:
		r.Types = p.Parameters
	}
	return r
}

// ChoosePlan returns the plan that a statement with a valid generic plan uses for the values of its parameters. It
// returns the errors of planning, and 0A000 if a historical query had other columns at its time.
func (ss *Set) ChoosePlan(ctx context.Context, p *Prepared, values []types.Datum) (*planning.Cached, error) {
	chosen, err := ss.Planner.Choose(p.Cached, &p.Source, values, func(f *plan.Findings) (*planning.Cached, error) {
		request := p.request(values)
		request.Findings = f
		return ss.Planner.Plan(ctx, &request)
	})
	if err == nil && chosen.Plan.ReadsHistory && !SameColumns(p.Cached.ResultColumns(), chosen.ResultColumns()) {
		return nil, pgerror.New(pgerror.FeatureNotSupported, "the query had other result columns at that time").
			WithHint("Name the columns, or write the time as a constant.")
	}
	return chosen, err
}

// SameColumns reports whether two results have the same names and types.
func SameColumns(a, b []plan.ResultColumn) bool {
	return slices.EqualFunc(a, b, func(a, b plan.ResultColumn) bool { return a.Name == b.Name && a.Type.Equal(b.Type) })
}

// DescribePlanned determines the parameter types and result columns of a new statement that goes through the planner.
// It returns the errors of binding.
func (ss *Set) DescribePlanned(ctx context.Context, p *Prepared) error {
	err := ss.EnsurePlan(ctx, p)
	if err != nil && isStatementError(err) {
		// Planning failed, for example on 1/0. Parse must not report such an error, so only describe the statement
		// here. Bind plans it again and reports the error, as in PostgreSQL.
		p.Columns, p.Parameters, err = ss.Planner.Describe(ctx, p.Statement.AST, p.Text, p.Declared)
	}
	if err == nil {
		p.SetDescribed()
	}
	return err
}

// SetDescribed records that the parameter types and result columns are those that the client is told.
func (p *Prepared) SetDescribed() {
	p.Described = true
	if p.Name != "" && p.Cached != nil {
		p.firstLiterals = p.Cached.Plan.Literals
	}
}

// PlanExecution ensures that a statement has a plan, and returns the statement to run with its parameter values. Those
// of an auto-parameterized statement come from the running query string, and reuse the memory of the given ones. If the
// shared plan does not suit them, the result is another statement. It returns the errors of EnsurePlan.
func (ss *Set) PlanExecution(
	ctx context.Context, p *Prepared, values []types.Datum,
) (*Prepared, []types.Datum, error) {
	err := ss.EnsurePlan(ctx, p)
	if p.template == nil || (err != nil && !isStatementError(err)) {
		return p, values, err
	}
	if err == nil && !p.Cached.Plan.DependsOnLiterals {
		var unsuitable error
		values, unsuitable = ss.readLiterals(p, values[:0])
		if unsuitable == nil && ss.checkConstants(ctx, p.Cached, values) == nil {
			return p, values, nil
		}
	}
	// The shared auto-parameterized plan failed, or it does not suit these literals. Parse and plan the query's own
	// text instead, so that the plan fits its literals and any error has the right wording and position.
	list, wrong := ss.Parse(ss.Query)
	if wrong != nil {
		return p, values, wrong
	}
	own := ss.newPrepared(ss.Query, list, nil)[0]
	wrong = ss.EnsurePlan(ctx, own)
	if wrong == nil && err != nil {
		// This query is valid, so the planning error came from the literals of the earlier query whose syntax tree is
		// in the cache entry. Evict that entry.
		ss.Cache.statements.Forget(p.template.key, p.template)
		delete(ss.simple, p.template.key)
	}
	return own, values[:0], wrong
}

// FindParameterized returns the auto-parameterized statement that would run a query string, with a valid plan, and the
// values of its parameters. It returns nil if the string would be planned by itself, and the errors of EnsurePlan.
func (ss *Set) FindParameterized(ctx context.Context, text string) (*Prepared, []types.Datum, error) {
	if len(text) > planning.MaxCachedText || ss.Settings.Current.DiscardCaches {
		return nil, nil, nil
	}
	query, literals := ss.Query, ss.Literals
	defer func() { ss.Query, ss.Literals = query, literals }()
	ss.Query, ss.Literals = text, postgres.Literals{}
	shared, masked := maskComments(ss.Dialect.Syntax(), text)
	ss.Scan(shared)
	e := ss.Cache.findFingerprint(shared, &ss.Literals)
	if e == nil || e.parameterized == nil {
		return nil, nil, nil
	}
	p := ss.newPrepared(shared, e.list, e)[0]
	p.setText(text, masked)
	p, values, err := ss.PlanExecution(ctx, p, nil)
	if err != nil || !p.IsParameterized() {
		return nil, nil, err
	}
	return p, values, nil
}

// isStatementError reports whether a planning error may be caused by the statement's text, as opposed to a lock wait,
// cancellation or a lower layer.
func isStatementError(err error) bool {
	switch pgerror.Code(err)[:2] {
	case "40", "55", "57", "XX":
		return false
	}
	return true
}

// checkConstants evaluates the expressions that consist only of auto-parameterized literals and other constants, such
// as 1 / 0. Constant folding would have raised their errors during planning if the literals had not been replaced by
// parameters.
func (ss *Set) checkConstants(ctx context.Context, c *planning.Cached, values []types.Datum) error {
	constants := c.Plan.ConstantExpressions
	if len(constants) == 0 {
		return nil
	}
	env := ss.Env.New(values)
	e, err := exec.NewEvaluator(ctx, env, nil, nil, constants)
	if err == nil {
		_, err = e.Row(nil)
	}
	return err
}
