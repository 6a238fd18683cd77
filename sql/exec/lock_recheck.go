package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
)

// recheckingLock executes a plan.LockRows at READ COMMITTED. It locks a batch of rows together, and then evaluates the
// plan.Recheck for each one that another transaction has changed since the snapshot.
type recheckingLock struct {
	*lockRows
	rt   *runtime
	node *plan.LockRows
	// strengths has the position of each table's plan.LockedTable.Strength, or -1.
	strengths []int
	// revisions has the changed rows that the scan below has locked and that have not arrived here yet.
	revisions revisions
	// changed has the new versions for some positions of the current batch, with an element for each table.
	changed map[int32][]lockedRow

	// row is the row that is being rechecked. Its schema has the columns of the input, followed by those that only the
	// recheck uses.
	row    vector.Batch
	schema schema
	steps  []recheckStep // beginning with one for plan.Recheck.Previous
	// columns is a copy of a batch with changed rows.
	columns []*vector.Vector
}

// revisions holds kvpb.Revisions by their keys.
type revisions map[string]kvpb.Revision

type recheckStep struct {
	branch     int // the position of plan.RecheckStep.Branch, or -1
	conditions []scalar
	nulls      []plan.ColumnID
	items      []scalar
	positions  []int // of items
}

func (b *builder) recheckingLock(n *plan.LockRows) (Operator, schema, error) {
	r := &recheckingLock{rt: b.rt, node: n, changed: map[int32][]lockedRow{}}
	if n.InScan {
		r.revisions = revisions{}
	}
	outer := b.revisions
	b.revisions = r.revisions
	l, s, err := b.plainLock(n)
	b.revisions = outer
	if err != nil {
		return nil, nil, err
	}
	r.lockRows, r.columns, r.schema = l, newVectors(s.types()), slices.Clone(s)
	for _, t := range n.Tables {
		r.strengths = append(r.strengths, s.find(t.Strength))
	}
	for _, id := range n.RecheckedColumns() {
		if r.schema.find(id) < 0 {
			r.schema = append(r.schema, column{id, b.typeOf(id)})
		}
	}
	r.row = vector.Batch{Columns: newVectors(r.schema.types()), Length: 1}
	r.steps, err = b.recheckSteps(n.Recheck, r.schema)
	return r, s, err
}

func (b *builder) recheckSteps(r *plan.Recheck, s schema) (steps []recheckStep, err error) {
	// The expressions occur in the input too. Their effects and their measurements must not count twice.
	effects, stats, rechecking := b.effects, b.stats, b.rechecking
	defer func() { b.effects, b.stats, b.rechecking = effects, stats, rechecking }()
	b.stats, b.rechecking = nil, true
	for _, from := range slices.Concat([]plan.RecheckStep{{Items: r.Previous}}, r.Steps) {
		step := recheckStep{branch: s.find(from.Branch), nulls: from.Nulls}
		if step.conditions, err = b.scalars(from.Conditions, s); err != nil {
			return nil, err
		}
		for _, item := range from.Items {
			value, err := b.scalar(item.Value, s)
			if err != nil {
				return nil, err
			}
			step.items, step.positions = append(step.items, value), append(step.positions, s.find(item.ID))
		}
		steps = append(steps, step)
	}
	return steps, nil
}

func (r *recheckingLock) Open(ctx context.Context) error {
	clear(r.revisions)
	return r.Operator.Open(ctx)
}

func (r *recheckingLock) Next(ctx context.Context) (*vector.Batch, error) {
	for {
		b, err := r.Operator.Next(ctx)
		if err != nil || b == nil {
			return nil, err
		}
		if r.node.InScan && len(r.revisions) == 0 && !r.skipsModified() {
			return b, nil
		}
		r.selection = r.selection[:0]
		for n := range b.Length {
			r.selection = append(r.selection, int32(b.Row(n)))
		}
		clear(r.changed)
		for t := range r.tables {
			if err := r.lock(ctx, t, b); err != nil {
				return nil, err
			}
		}
		r.out = vector.Batch{Columns: b.Columns}
		if len(r.changed) > 0 && !faultinject.Broken(faultinject.ChangedRowsAreRechecked) {
			err = r.recheckChanged(ctx, b)
		}
		r.out.Length, r.out.Selection = len(r.selection), r.selection
		if r.out.Length > 0 || err != nil {
			return rowsThenError(&r.out, err)
		}
	}
}

// skipsModified reports whether the operator must omit the rows that the transaction has modified since the read view.
// See runtime.dropModified.
func (r *recheckingLock) skipsModified() bool { return !r.node.Implicit && r.rt.mayMeetModified() }

// lock locks the rows of table number t for the selected rows of b. It deselects those that were deleted or skipped.
func (r *recheckingLock) lock(ctx context.Context, t int, b *vector.Batch) error {
	var lost [vector.Size]bool
	table := &r.tables[t]
	for rest := r.selection; len(rest) > 0; {
		n := len(rest)
		if p := r.strengths[t]; p >= 0 {
			strengths := b.Columns[p].Ints
			for n = 1; n < len(rest) && strengths[rest[n]] == strengths[rest[0]]; {
				n++
			}
			table.locker.lock.Strength = kvpb.LockStrength(strengths[rest[0]])
		}
		run := rest[:n]
		rest = rest[n:]
		if table.locker.lock.Strength == kvpb.LockNone {
			continue
		}
		err := table.eachTable(ctx, b, run, func(locker *rowLocker, keys [][]byte, rows []int32) error {
			return r.lockRun(ctx, t, locker, keys, rows, &lost)
		})
		if err != nil {
			return err
		}
	}
	r.selection = slices.DeleteFunc(r.selection, func(i int32) bool { return lost[i] })
	return nil
}

// lockRun locks the keys of some rows of the batch. It notes the changed rows, and sets lost for those that are gone.
func (r *recheckingLock) lockRun(
	ctx context.Context, t int, locker *rowLocker, keys [][]byte, rows []int32, lost *[vector.Size]bool,
) error {
	for _, i := range rows {
		lost[i] = true
	}
	var superseded [vector.Size]bool
	err := r.eachNewest(ctx, locker, keys, func(k int, v lockedRow) error {
		i := rows[k]
		superseded[k] = v.superseded
		lost[i] = v.changed && v.value == nil && !r.node.Tables[t].Optional
		if v.changed && !lost[i] {
			if r.changed[i] == nil {
				r.changed[i] = make([]lockedRow, len(r.tables))
			}
			r.changed[i][t], keys[k] = v, v.key
		}
		return nil
	})
	if err != nil || !r.skipsModified() {
		return err
	}
	modified, err := r.rt.modified(ctx, keys)
	for k := range modified {
		lost[rows[k]] = lost[rows[k]] || (modified[k] && !superseded[k])
	}
	return err
}

// eachNewest is locker.lockNewest, but does not lock the rows again if the scan has.
func (r *recheckingLock) eachNewest(
	ctx context.Context, locker *rowLocker, keys [][]byte, visit func(int, lockedRow) error,
) error {
	if !r.node.InScan {
		return locker.lockNewest(ctx, keys, visit)
	}
	for k, key := range keys {
		var v lockedRow
		var skipped bool
		var err error
		if revision, changed := r.revisions[string(key)]; changed {
			delete(r.revisions, string(key))
			v, skipped, err = locker.follow(ctx, revision)
		}
		if err == nil && !skipped {
			err = visit(k, v)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// recheckChanged makes r.out a copy of b in which the changed rows have their new values, and deselects those that no
// longer qualify. After an error, the selection ends before the failing row.
func (r *recheckingLock) recheckChanged(ctx context.Context, b *vector.Batch) error {
	prepareVectors(r.columns, b.End())
	r.out.Columns = r.columns
	rows := r.selection
	r.selection = r.selection[:0]
	for _, i := range rows {
		from, at := b.Columns, int(i)
		if versions := r.changed[i]; versions != nil {
			passed, err := r.recheck(b, at, versions)
			if err == nil && !passed && r.node.Implicit && versions[0].value != nil {
				err = r.rt.leaveUnchanged(ctx, versions[0].key)
			}
			if err != nil {
				return err
			} else if !passed {
				continue
			}
			from, at = r.row.Columns, 0
		}
		for c, v := range r.columns {
			v.Copy(int(i), from[c], at)
		}
		r.selection = append(r.selection, i)
	}
	return nil
}

// recheck computes r.row from the row at position i of b and the new versions, and reports whether it qualifies.
func (r *recheckingLock) recheck(b *vector.Batch, i int, versions []lockedRow) (bool, error) {
	prepareVectors(r.row.Columns, 1)
	for c, v := range r.row.Columns {
		if c < len(r.columns) {
			v.Copy(0, b.Columns[c], i)
		} else {
			v.SetNull(0)
		}
	}
	if _, err := r.evaluate(r.steps[:1]); err != nil {
		return false, err
	}
	for t, v := range versions {
		if err := r.setVersion(&r.node.Tables[t], v); err != nil {
			return false, err
		}
	}
	return r.evaluate(r.steps[1:])
}

// setVersion gives the columns of t in r.row the values of a changed version.
func (r *recheckingLock) setVersion(t *plan.LockedTable, v lockedRow) error {
	if !v.changed {
		return nil
	}
	if v.value == nil {
		r.setNull(plan.TableColumnIDs(t.Columns))
		return nil
	}
	for _, c := range t.Columns {
		d, err := v.column(t.Table, c.Column)
		if err != nil {
			return err
		}
		r.emptied(r.schema.find(c.ID)).Set(0, d)
	}
	return nil
}

// emptied returns the vector at position p of r.row, prepared for a new value.
func (r *recheckingLock) emptied(p int) *vector.Vector {
	v := r.row.Columns[p]
	v.Prepare(v.Type, 1)
	return v
}

func (r *recheckingLock) setNull(ids []plan.ColumnID) {
	for _, id := range ids {
		if p := r.schema.find(id); p >= 0 {
			r.row.Columns[p].SetNull(0)
		}
	}
}

// evaluate applies steps to r.row, and reports whether it has passed their conditions.
func (r *recheckingLock) evaluate(steps []recheckStep) (bool, error) {
	for _, step := range steps {
		if step.branch >= 0 && r.row.Columns[step.branch].Null(0) {
			continue
		}
		holds, err := allTrue(step.conditions, &r.row)
		if err != nil || (!holds && step.nulls == nil) {
			return false, err
		}
		if !holds {
			r.setNull(step.nulls)
		}
		for k, item := range step.items {
			value, err := item.eval(&r.row, rows{n: 1})
			if err != nil {
				return false, err
			}
			r.emptied(step.positions[k]).Copy(0, value, 0)
		}
	}
	return true, nil
}

// repeatedSubquery is an uncorrelated subquery in a recheck. It uses the result that the statement has computed
// already, because a query that locks rows or calls a volatile function must not run twice.
type repeatedSubquery struct {
	first *subquery
	left  []scalar
	out   vector.Vector
}

func (q *repeatedSubquery) eval(b *vector.Batch, r rows) (*vector.Vector, error) {
	swap := func() { q.first.left, q.left, q.first.out, q.out = q.left, q.first.left, q.out, q.first.out }
	swap()
	_, err := q.first.eval(b, r)
	swap()
	return &q.out, err
}
