package exec

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/vector"
)

// recheckingLock is LockRows for a cursor. At READ COMMITTED an ordinary statement that meets a concurrently updated
// row starts again with a new snapshot, but a cursor cannot, because the client already has some of its rows. It locks
// the newest version of the row instead and evaluates the query for that one row again, like PostgreSQL's EvalPlanQual.
type recheckingLock struct {
	*lockRows
	rt        *runtime
	recheck   scalar
	positions []int            // batch positions of the columns that recheck recomputes, in the order of its fields
	columns   []*vector.Vector // copies of those columns, which hold the recomputed values of changed rows
}

func (b *builder) recheckingLock(n *plan.LockRows, l *lockRows, s schema) (Operator, schema, error) {
	r := &recheckingLock{lockRows: l, rt: b.rt}
	var err error
	if r.positions, err = s.positions(n.Rechecked); err != nil {
		return nil, nil, err
	}
	for _, p := range r.positions {
		r.columns = append(r.columns, &vector.Vector{Type: s[p].t})
	}
	r.recheck, err = b.scalar(n.Recheck, s)
	return r, s, err
}

func (r *recheckingLock) Next(ctx context.Context) (*vector.Batch, error) {
	r.tables[0].locker.batch.Latest = r.rt.env.Isolation == kvpb.ReadCommitted
	if !r.tables[0].locker.batch.Latest {
		return r.lockRows.Next(ctx)
	}
	for {
		b, err := r.Operator.Next(ctx)
		if err != nil || b == nil {
			return nil, err
		}
		changed, err := r.lock(ctx, b)
		if err != nil {
			return nil, err
		}
		r.out = vector.Batch{Columns: b.Columns}
		if len(changed) > 0 {
			if err := r.replace(b, changed); err != nil {
				return nil, err
			}
		}
		if r.out.Length, r.out.Selection = len(r.selection), r.selection; r.out.Length > 0 {
			return &r.out, nil
		}
	}
}

// lock locks the newest versions of a batch's rows and selects those that still exist. It returns those among them that
// have changed since the cursor's snapshot.
func (r *recheckingLock) lock(ctx context.Context, b *vector.Batch) (changed []int32, err error) {
	all := make([]int32, b.Length)
	for n := range all {
		all[n] = int32(b.Row(n))
	}
	r.selection = r.selection[:0]
	err = r.tables[0].eachTable(ctx, b, all, func(locker *rowLocker, keys [][]byte, rows []int32) error {
		newest, err := locker.lockRows(ctx, keys)
		if err != nil {
			return err
		}
		// Read the rows as of the cursor's view too, to tell which have changed.
		seen, err := (&rowLocker{rt: r.rt, table: locker.table}).lockRows(ctx, keys)
		for n, i := range rows {
			if newest[n] == nil {
				continue
			}
			r.selection = append(r.selection, i)
			if !bytes.Equal(newest[n], seen[n]) {
				changed = append(changed, i)
			}
		}
		return err
	})
	return changed, err
}

// replace evaluates the query again for the changed rows. It puts their new values into out, and deselects those that
// no longer meet the query's condition.
func (r *recheckingLock) replace(b *vector.Batch, changed []int32) error {
	r.rt.endCall() // Stop background reads, because they use the read view that is replaced below.
	view := r.rt.view
	r.rt.step()
	r.rt.view.Sequence = view.Sequence
	rechecked, err := r.recheck.eval(b, rows{changed, len(changed)})
	r.rt.endCall()
	r.rt.view = view
	if err != nil {
		return err
	}
	r.out.Columns = slices.Clone(b.Columns)
	for k, p := range r.positions {
		v := r.columns[k]
		v.Prepare(v.Type, b.End())
		for _, i := range r.selection {
			v.Copy(int(i), b.Columns[p], int(i))
		}
		for _, i := range changed {
			if !rechecked.Null(int(i)) {
				v.Set(int(i), rechecked.Datum(int(i)).Tuple().Elems[k])
			}
		}
		r.out.Columns[p] = v
	}
	r.selection = slices.DeleteFunc(r.selection, func(i int32) bool {
		return slices.Contains(changed, i) && rechecked.Null(int(i))
	})
	return nil
}
