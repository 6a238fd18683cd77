package sql

import (
	"cmp"
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/planner"
)

// memberPlanner implements exec.MemberPlanner for the statements of a session. Privileges and row-level security apply
// only to the table that a statement names, so it checks none on the members.
type memberPlanner struct{ s *Session }

func (m memberPlanner) Scan(
	ctx context.Context, outer *plan.Plan, n *plan.Append, member *catalog.Table,
) (*plan.Plan, error) {
	return planner.BuildMemberScan(m.s.planContext(ctx, m.s.tx.catalog, "", nil), outer, n, member)
}

func (m memberPlanner) Write(
	ctx context.Context, outer *plan.Plan, w plan.MemberWrite,
) (*plan.Plan, func(context.Context) (bool, error), error) {
	s := m.s
	p, r, uses, err := s.tx.planAndLock(ctx, func(r catalog.Resolver) (*plan.Plan, error) {
		return planner.BuildMemberWrite(s.planContext(ctx, r, "", nil), outer, w)
	})
	if err != nil {
		return nil, nil, err
	}
	c := s.newCachedPlan(p)
	c.tables, c.uses = r.tables, uses
	reusable := !r.uncommitted
	return p, func(ctx context.Context) (bool, error) {
		if !reusable || !s.bindingIsCurrent(c) {
			return false, nil
		}
		current, err := s.tx.catalog.LockStatementTables(ctx, c.tables, c.uses)
		return current, cmp.Or(err, s.frame.checkNotScanned(c.uses))
	}, s.frame.checkNotScanned(uses)
}

func (m memberPlanner) Lock(ctx context.Context, u catalog.TableUse) (*catalog.Table, error) {
	if _, err := m.s.tx.catalog.LockStatementTables(ctx, nil, []catalog.TableUse{u}); err != nil {
		return nil, err
	}
	return m.s.tx.catalog.TableByID(ctx, u.ID)
}

func (m memberPlanner) Unlocked() catalog.IDResolver { return m.s.tx.catalog.Unlocked() }
