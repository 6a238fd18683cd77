package exec

import (
	"cmp"
	"context"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// runRewritten runs the statements into which rules have turned a statement. Each sees the changes of the earlier ones,
// and checks its constraints and fires its triggers before the next one starts.
func (q *Query) runRewritten(ctx context.Context) error {
	p := q.prepared
	for i, step := range p.steps {
		env := *p.rt.env
		if i > 0 {
			env.Txn.Step()
			env.View = nil
		}
		running, err := step.Start(ctx, &env)
		if err != nil {
			return err
		}
		err = q.readStep(ctx, running, i == p.plan.Rewritten.Returning)
		if err := cmp.Or(err, running.Close()); err != nil {
			return err
		}
		if i == p.plan.Rewritten.Counted {
			p.rt.affected = running.RowsAffected()
		}
	}
	return nil
}

// readStep runs one statement to its end. If keep is set, its rows become the result of q.
func (q *Query) readStep(ctx context.Context, step *Query, keep bool) error {
	step.Expect(0)
	if err := step.Open(ctx); err != nil {
		return err
	}
	if p := step.prepared.plan; p.Tag == plan.TagSelect && len(p.Columns) > 0 && q.prepared.rt.env.ShowRows != nil {
		return showStep(ctx, step, q.prepared.rt.env.ShowRows(p.Columns))
	}
	var picked []*vector.Vector
	for {
		b, err := step.Next(ctx)
		if err != nil || b == nil {
			return err
		}
		if keep {
			picked = pick(picked, b, step.Columns)
			if err := q.buffered.add(picked, rowsOf(b)); err != nil {
				return err
			}
		}
	}
}

// showStep passes the rows of a rule's SELECT action to show.
func showStep(ctx context.Context, step *Query, show func([][]types.Datum) error) error {
	for {
		b, err := step.Next(ctx)
		if err != nil || b == nil {
			return err
		}
		rows := make([][]types.Datum, b.Length)
		for n := range rows {
			for _, position := range step.Columns {
				rows[n] = append(rows[n], b.Columns[position].Datum(b.Row(n)))
			}
		}
		if err := show(rows); err != nil {
			return err
		}
	}
}

// prepareRewritten compiles the statements of a plan that has Rewritten set.
func (p *Prepared) prepareRewritten(ctx context.Context, pool budget.Pool) error {
	p.writes = true
	for _, step := range p.plan.Rewritten.Steps {
		prepared, err := Prepare(ctx, pool, step)
		if err != nil {
			return err
		}
		p.steps = append(p.steps, prepared)
	}
	return nil
}

// ReferentialAction is the action of a foreign key for one key, on a table that has rules or partitions.
type ReferentialAction struct {
	Referencing, Referenced *catalog.Table
	ForeignKey              *catalog.ForeignKey
	Action                  catalog.Action
	// Key has the old values of the referenced columns, and Replacement has the new ones. It is nil for a deleted row.
	Key, Replacement []types.Datum
}

// propagateAsStatements runs an action as one statement for each key, so that the table's rules and partitioning apply
// to it.
func (k *keyChecks) propagateAsStatements(ctx context.Context, l *keyList, m *KeyMapper, action catalog.Action) error {
	rt := k.rt
	if rt.env.Isolation == kvpb.Snapshot {
		// The statements cannot see referencing rows that are newer than the snapshot. Locking one of them fails.
		err := k.eachReferencing(ctx, m, func(m *KeyMapper) error {
			r, err := newReferencing(ctx, rt, m, m.fk.Columns)
			if err != nil {
				return err
			}
			return r.findReferencing(ctx, l.keys, kvpb.LockNoKeyUpdate, func(int, []types.Datum) error { return nil })
		})
		if err != nil {
			return err
		}
	}
	if err := rt.maintainViews(ctx); err != nil {
		return err
	}
	defer rt.asOwner(m.referencing)()
	rt.env.Types.TriggerDepth++
	defer func() { rt.env.Types.TriggerDepth-- }()
	for i, key := range l.keys {
		err := rt.env.RunReferentialAction(ctx, &ReferentialAction{
			Referencing: m.referencing, Referenced: l.table, ForeignKey: l.fk, Action: action, Key: key,
			Replacement: l.replacements[i],
		})
		if err != nil {
			return err
		}
	}
	rt.step()
	return nil
}
