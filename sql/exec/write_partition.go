package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// This file enforces the partition constraint on the rows that are written to a partition.

// failingRow returns the detail of a constraint violation. A row that was routed is shown as a row of the table that
// the statement names, and with the privileges on that table.
func (c *constraints) failingRow(ctx context.Context, b *vector.Batch, i int) string {
	row := c.reader.read(b.Columns, i)
	if c.complete != nil {
		row = c.complete(b, i, row)
		if row == nil {
			return ""
		}
	}
	if r := c.router; r != nil {
		return failingRow(ctx, c.rt, r.table.Named(), r.toRoot(c.table, row), c.given)
	}
	return failingRow(ctx, c.rt, c.table, row, c.given)
}

// testPartition returns error 23514 for the first row of b that fails a check, which may be nil.
func (c *constraints) testPartition(ctx context.Context, check *partitionCheck, b *vector.Batch) error {
	for n := 0; check != nil && n < b.Length; n++ {
		row := c.reader.read(b.Columns, b.Row(n))
		if holds, err := check.holds(ctx, row); err != nil {
			return err
		} else if !holds {
			return partitionViolation(ctx, c.rt, c.table, c.failingRow(ctx, b, b.Row(n)))
		}
	}
	return nil
}

// insertedRowsCheck returns the check for the rows that are inserted into t. The router has tested its rows already,
// but a trigger can change them.
func (b *builder) insertedRowsCheck(t *catalog.Table) *partitionCheck {
	if b.member != nil && !t.Triggers.HasRowTrigger(catalog.Before, catalog.OnInsert) {
		return nil
	}
	return b.partitionCheck(t)
}

// requireSamePartition is called when a trigger has returned a new row for an INSERT. It returns error 0A000 if the
// partition has the trigger from its parent, and the row now belongs elsewhere.
func (s *triggerSet) requireSamePartition(ctx context.Context, t *trigger, row []types.Datum) error {
	if t.Parent == 0 || s.event != catalog.OnInsert {
		return nil
	}
	if s.partition == nil {
		s.partition = &partitionCheck{rt: s.rt, constraint: PartitionConstraint{table: s.table}}
	}
	if holds, err := s.partition.holds(ctx, row); err != nil || holds {
		return err
	}
	return pgerror.New(pgerror.FeatureNotSupported,
		"moving row to another partition during a BEFORE FOR EACH ROW trigger is not supported").
		WithDetail("Before executing trigger %q, the row was to be in partition \"%s.%s\".", t.Name, s.schemaName,
			s.table.Name)
}

// requireSamePartition returns error 0A000 if ON CONFLICT DO UPDATE has produced a row for another partition.
func (u *upsert) requireSamePartition(ctx context.Context, row []types.Datum) error {
	if holds, err := u.partition.holds(ctx, row); err != nil || holds {
		return err
	}
	return pgerror.New(pgerror.FeatureNotSupported, "invalid ON UPDATE specification").
		WithDetail("The result tuple would appear in a different partition than the original tuple.")
}

// rowMovement is the part of an update of a partition that handles rows which no longer belong there.
type rowMovement struct {
	check *partitionCheck
	// router is nil if the statement names the partition itself, so that rows cannot move.
	router *router
	// deletion has the triggers that fire for a row that moves. It may be nil.
	deletion *triggerSet
}

// rowMovement returns nil if an update cannot affect the partition constraint.
func (b *builder) rowMovement(n *plan.Update) *rowMovement {
	if !n.ChangesPartitionKey {
		return nil
	}
	m := &rowMovement{check: b.partitionCheck(n.Table)}
	if b.member != nil {
		b.member.singly, m.router = true, b.member.router
		m.deletion = b.member.triggerSet(n.Table, catalog.OnDelete, catalog.OnUpdate, nil)
		if m.deletion != nil {
			m.deletion.withoutKeys = true
		}
	}
	return m
}

// leavePartition checks the partition constraint for the new rows in b. If the only row of b must move, it deletes the
// old row and reports true. The router then inserts the new row, unless a trigger has skipped the deletion.
func (u *update) leavePartition(ctx context.Context, b *vector.Batch) (bool, error) {
	m := u.movement
	if m == nil {
		return false, nil
	}
	if m.router == nil {
		return false, u.constraints.testPartition(ctx, m.check, b)
	}
	old, row := u.old.read(b.Columns, b.Row(0)), u.new.read(b.Columns, b.Row(0))
	if holds, err := m.check.holds(ctx, row); err != nil || holds {
		return false, err
	}
	if m.deletion.hasBefore() {
		if passed, err := m.deletion.fireBefore(ctx, old, nil); err != nil || !passed {
			return true, err
		}
	}
	if err := u.unmodified.confirm(ctx, old); err != nil {
		return true, err
	}
	if err := u.requireKeysOfRoot(ctx); err != nil {
		return true, err
	}
	if err := u.writer.remove(ctx, u.old.stored(b.Columns, b.Row(0)), old, rowLeftPartition); err != nil {
		return true, err
	}
	if m.deletion != nil {
		if _, err := m.deletion.queueRow(ctx, old, nil); err != nil {
			return true, err
		}
	}
	m.router.moved = true
	return true, u.rt.keyChecks.moved(ctx, u.table, old, row)
}

// requireKeysOfRoot returns error 0A000 if a foreign key references a partitioned table between the updated partition
// and the table that the statement names. Such a key could not tell a move within that table from a move out of it.
func (u *update) requireKeysOfRoot(ctx context.Context) error {
	if len(u.table.ReferencedBy) == 0 {
		return nil
	}
	root := u.movement.router.table
	ancestors, err := catalog.Ancestors(ctx, u.rt.env.Members.Unlocked(), u.table)
	for _, t := range ancestors {
		if t.ID == root.ID {
			break
		}
		if slices.ContainsFunc(t.ReferencedBy, func(f catalog.ForeignKey) bool { return f.Parent == 0 }) {
			return pgerror.New(pgerror.FeatureNotSupported, "cannot move tuple across partitions when a non-root "+
				"ancestor of the source partition is directly referenced in a foreign key").
				WithDetail("A foreign key points to ancestor %q but not the root ancestor %q.", t.Name, root.Name).
				WithHint("Consider defining the foreign key on table %q.", root.Name)
		}
	}
	return err
}

// moved is removed for a row that moves to another partition. That is an update for a foreign key that references an
// ancestor of t, and a deletion for one that references t itself.
func (k *keyChecks) moved(_ context.Context, t *catalog.Table, old, row []types.Datum) error {
	for i := range t.ReferencedBy {
		fk, replacement := &t.ReferencedBy[i], row
		if !fk.ToPartition {
			replacement = nil
		}
		if err := k.removedKey(t, fk, old, replacement); err != nil {
			return err
		}
	}
	return nil
}
