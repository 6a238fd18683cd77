package sql

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// memberPlanner implements exec.MemberPlanner for the statements of a session. Privileges and row-level security apply
// only to the table that a statement names, so it checks none on the members.
type memberPlanner struct{ s *Session }

func (m memberPlanner) Scan(
	ctx context.Context, outer *plan.Plan, n *plan.Append, member *catalog.Table,
) (*plan.Plan, error) {
	p, err := planner.BuildMemberScan(m.s.planner.bindContext(ctx, m.s.tx.catalog, "", nil), outer, n, member)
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
	m.s.reportHints(&own)
	return p, nil
}

func (m memberPlanner) Write(
	ctx context.Context, outer *plan.Plan, w plan.MemberWrite,
) (*plan.Plan, func(context.Context) (bool, error), error) {
	s := m.s
	p, r, uses, err := s.tx.planAndLock(ctx, func(r catalog.Resolver) (*plan.Plan, error) {
		return planner.BuildMemberWrite(s.planner.bindContext(ctx, r, "", nil), outer, w)
	})
	if err != nil {
		return nil, nil, err
	}
	c := s.planner.newCachedPlan(p)
	c.lockedRelations, c.uses = r.lockedRelations, uses
	reusable := !r.uncommitted
	return p, func(ctx context.Context) (bool, error) {
		if !reusable || !s.planner.bindingIsCurrent(c) {
			return false, nil
		}
		current, err := c.lock(ctx, s.tx.catalog)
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

// withDerivedConstraints adds the copies that partitions have of some constraints to a list of their OIDs.
func (tx *transaction) withDerivedConstraints(ctx context.Context, oids []catalog.ID) ([]catalog.ID, error) {
	for i := 0; i < len(oids); i++ {
		owners, err := catalog.Find[*catalog.Table](ctx, tx.catalog, catalog.WithOID(oids[i]))
		if err != nil {
			return nil, err
		}
		for _, t := range owners {
			for _, f := range slices.Concat(t.ForeignKeys, t.ReferencedBy) {
				if f.Parent == oids[i] && f.ToPartition && !slices.Contains(oids, f.OID) {
					oids = append(oids, f.OID)
				}
			}
			for k := 0; t.IsPartitioned() && k < len(t.Children); k++ {
				child, err := tx.catalog.Unlocked().TableByID(ctx, t.Children[k])
				if err != nil {
					return nil, err
				}
				if oid := copyOfConstraint(t, child, oids[i]); oid != 0 && !slices.Contains(oids, oid) {
					oids = append(oids, oid)
				}
			}
		}
	}
	return oids, nil
}

// copyOfConstraint returns the OID that a constraint of parent has in the partition child, or 0.
func copyOfConstraint(parent, child *catalog.Table, oid catalog.ID) catalog.ID {
	for _, f := range child.ForeignKeys {
		if f.Parent == oid {
			return f.OID
		}
	}
	for _, ix := range parent.Keys() {
		if own := child.IndexAttachedTo(ix.OID); own != nil && ix.ConstraintOID == oid {
			return own.ConstraintOID
		}
	}
	for _, g := range child.Triggers {
		if original := parent.Triggers.WithOID(g.Parent); original != nil && original.Constraint.OID == oid {
			return g.Constraint.OID
		}
	}
	return 0
}

// changedWith returns the tables whose rows or indexes a schema change of r may alter along with those of r: the
// descendants, or the partition that ALTER TABLE attaches or detaches.
func (tx *transaction) changedWith(ctx context.Context, r catalog.Relation, n parser.Node) ([]catalog.Relation, error) {
	if alter, ok := n.(*parser.AlterTable); ok && len(alter.Commands) > 0 && alter.Commands[0].Other.Name != "" {
		name := alter.Commands[0].Other
		var err error
		if r, err = tx.catalog.Unlocked().Relation(ctx,
			catalog.Name{Schema: name.Schema, Object: name.Name}); err != nil {
			return nil, err
		}
	}
	t, ok := r.(*catalog.Table)
	if _, creates := n.(*parser.CreateTable); !ok || creates {
		return nil, nil
	}
	family, err := catalog.Family(ctx, tx.catalog.Unlocked(), t)
	changed := make([]catalog.Relation, len(family))
	for i, member := range family {
		changed[i] = member
	}
	return changed, err
}

// withMembers adds the members of the hierarchies among tables, any of which the statements that use them may open.
func (tx *transaction) withMembers(ctx context.Context, tables []*catalog.Table) ([]*catalog.Table, error) {
	for _, t := range tables {
		if t.Hierarchy != nil {
			family, err := catalog.Family(ctx, tx.catalog.Unlocked(), t.Named())
			if err != nil {
				return nil, err
			}
			tables = append(tables, family[1:]...)
		}
	}
	return tables, nil
}
