package vacuum

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/vacuum/analyze"
)

// compileExpressions returns the expressions of a table that get statistics, or nil if there are none. The session must
// act as the table's owner while they are compiled and evaluated.
func compileExpressions(ctx context.Context, s feature.Maintenance, t *catalog.Table) (*analyze.Expressions, error) {
	var e analyze.Expressions
	var values []plan.Scalar
	for _, c := range t.AnalyzedExpressions() {
		stored := *s.BindContext(ctx)
		stored.Rights = nil
		value, uses, err := bind.TableExpression(&stored, t, bind.StoredNode(c.Computed), nil, "statistics expressions")
		if err != nil {
			return nil, err
		}
		if !value.Type().IsPseudo() && !plan.IsVolatile(value) &&
			!slices.ContainsFunc(uses, catalog.ColumnID.IsSystem) {
			values, e.IDs, e.Types = append(values, value), append(e.IDs, c.ID), append(e.Types, value.Type())
			e.Uses = append(e.Uses, uses...)
		}
	}
	if values == nil {
		return nil, nil
	}
	slices.Sort(e.Uses)
	e.Uses = slices.Compact(e.Uses)
	var columns []plan.ColumnID
	var columnTypes []*types.T
	for _, id := range e.Uses {
		columns, columnTypes = append(columns, plan.ColumnID(id)), append(columnTypes, t.Column(id).Type)
	}
	evaluator, err := exec.NewEvaluator(ctx, s.ExecEnv(), columns, columnTypes, values)
	if err != nil {
		return nil, err
	}
	e.Evaluate = evaluator.Row
	return &e, nil
}

// analyzeInSession runs the automatic analysis of a table that has expressions, which only a session can evaluate.
func (v *Service) analyzeInSession(ctx context.Context, t *catalog.Table) error {
	login, err := v.loginFor(ctx, t, analyze.JobKind, "analyze "+t.Name)
	if login.Database == "" {
		return err
	}
	return v.node.InSession(ctx, login, func(ctx context.Context, s feature.JobSession) error {
		return v.vacuumTable(ctx, s, &parser.Vacuum{Analyze: true, SkipLocked: true}, &analyze.Request{Table: t}, true)
	})
}
