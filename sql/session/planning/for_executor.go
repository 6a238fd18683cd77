package planning

import (
	"context"
	"errors"

	"github.com/cairndb/cairn/sql/bulkio/copyio"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// BoundExpression binds a default, a check constraint or a generated column for the executor.
func (pl *Planner) BoundExpression(
	ctx context.Context, table *catalog.Table, sql catalog.StoredSQL, want *types.T,
) (plan.Scalar, error) {
	c := pl.BindContext(ctx, pl.Tx.Catalog, "", nil)
	scalar, _, err := bind.TableExpression(c, table, bind.StoredNode(sql), want, "expressions")
	if err != nil || want == nil {
		return scalar, err
	}
	return bind.DomainOf(c, scalar, want)
}

// BoundTriggerCondition binds the WHEN condition of a trigger for the executor.
func (pl *Planner) BoundTriggerCondition(
	ctx context.Context, t *catalog.Table, stored catalog.StoredSQL,
) (plan.Scalar, error) {
	return bind.StoredTriggerCondition(pl.BindContext(ctx, pl.Tx.Catalog, "", nil), t, stored)
}

// DomainCheck compiles the constraints of the domains in a type, and reports whether they call user-defined functions.
// It returns the errors of binding them.
func (pl *Planner) DomainCheck(ctx context.Context, t *types.T) (_ copyio.Check, callsRoutines bool, _ error) {
	const id = 1 << 16 // The binder numbers its own columns from 1.
	c := pl.BindContext(ctx, pl.Tx.Catalog, "", nil)
	checked, err := bind.DomainOf(c, &plan.Variable{ID: id, T: t}, t)
	if err != nil {
		return nil, false, err
	}
	env := pl.Env.New(nil)
	evaluator, err := exec.NewEvaluator(ctx, env, []plan.ColumnID{id}, []*types.T{t}, []plan.Scalar{checked})
	check := func(d types.Datum) (*pgerror.Error, error) {
		_, err := evaluator.Row([]types.Datum{d})
		// An error with a context comes from within a function, whose effects only a rollback can undo.
		e, _ := errors.AsType[*pgerror.Error](err)
		if e != nil && e.Where == "" && (e.Code == pgerror.CheckViolation || e.Code == pgerror.NotNullViolation) {
			return e, nil
		}
		return nil, err
	}
	return check, plan.AnyCall(checked, func(f *types.Bound) bool { return f.Routine != nil || f.RunsQueries }), err
}

// memberPlanner implements exec.MemberPlanner for the statements of a session. Privileges and row-level security apply
// only to the table that a statement names, so it checks none on the members.
type memberPlanner struct{ planner *Planner }

// ForMembers returns the planner for the members of hierarchies.
func (pl *Planner) ForMembers() exec.MemberPlanner { return memberPlanner{pl} }

func (m memberPlanner) Scan(
	ctx context.Context, outer *plan.Plan, n *plan.Append, member *catalog.Table,
) (*plan.Plan, error) {
	p, err := planner.BuildMemberScan(m.planner.BindContext(ctx, m.planner.Tx.Catalog, "", nil), outer, n, member)
	if err != nil || p.Hints == nil {
		return p, err
	}
	// The outer plan was checked against a sample of the members only.
	own := plan.Hinting{Hints: p.Hints}
	for i, r := range p.HintResults {
		if r.Problem != "" && !r.Absent && outer.HintResults[i].Problem == "" {
			own.HintResults = append(own.HintResults, r)
		}
	}
	m.planner.ReportHints(&own)
	return p, nil
}

func (m memberPlanner) Write(
	ctx context.Context, outer *plan.Plan, w plan.MemberWrite,
) (*plan.Plan, func(context.Context) (bool, error), error) {
	pl := m.planner
	p, r, uses, err := pl.planAndLock(ctx, func(r catalog.Resolver) (*plan.Plan, error) {
		return planner.BuildMemberWrite(pl.BindContext(ctx, r, "", nil), outer, w)
	})
	if err != nil {
		return nil, nil, err
	}
	c := pl.NewCachedPlan(p)
	c.lockedRelations, c.Uses = r.lockedRelations, uses
	reusable := !r.uncommitted
	return p, func(ctx context.Context) (bool, error) {
		if !reusable || !pl.BindingIsCurrent(c) {
			return false, nil
		}
		current, err := c.Lock(ctx, pl.Tx.Catalog)
		if err != nil {
			return current, err
		}
		return current, pl.Tx.CheckNotScanned(c.Uses)
	}, pl.Tx.CheckNotScanned(uses)
}

func (m memberPlanner) Lock(ctx context.Context, u catalog.TableUse) (*catalog.Table, error) {
	if _, err := m.planner.Tx.Catalog.LockStatementTables(ctx, nil, []catalog.TableUse{u}); err != nil {
		return nil, err
	}
	return m.planner.Tx.Catalog.TableByID(ctx, u.ID)
}

func (m memberPlanner) Unlocked() catalog.IDResolver { return m.planner.Tx.Catalog.Unlocked() }
