package exec

import (
	"cmp"
	"context"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// valuesJoin executes a plan.Join that binds values: it reads the only row of the left input, and then passes on the
// batches of the right input, which can refer to that row.
type valuesJoin struct {
	rt          *runtime
	left, right Operator
	outer       []outerUse
	items       []scalar      // those of the left input if the join defers their errors, or nil
	row         *vector.Batch // nil until the right input has been opened
	values      []*vector.Vector
	out         vector.Batch
}

func (j *valuesJoin) Open(ctx context.Context) error {
	j.row = nil
	return j.left.Open(ctx)
}

// bind reads the left row, and makes its values those of the outer columns.
func (j *valuesJoin) bind(ctx context.Context) (err error) {
	j.row, err = j.left.Next(ctx)
	if err != nil && j.items != nil && isRowError(err) {
		return j.bindEach()
	}
	if err != nil || j.row == nil {
		return err
	}
	for _, u := range j.outer {
		j.rt.setOuter(u.id, j.row.Columns[u.position].Datum(j.row.Row(0)))
	}
	return nil
}

// bindEach is bind for a left input that has failed. Each outer column gets its own value or its own error.
func (j *valuesJoin) bindEach() error {
	for _, u := range j.outer {
		d, err := evalOne(j.items[u.position])
		if err != nil {
			if !isRowError(err) {
				return err
			}
			d = types.DNull
		}
		j.rt.setOuter(u.id, d)
		j.rt.outer[u.id].failure = err
	}
	j.row = &vector.Batch{Length: 1}
	for _, v := range j.values {
		null := &vector.Vector{}
		null.Prepare(v.Type, 1)
		null.SetNull(0)
		j.row.Columns = append(j.row.Columns, null)
	}
	return nil
}

func (j *valuesJoin) Next(ctx context.Context) (*vector.Batch, error) {
	if j.row == nil {
		if err := j.bind(ctx); err != nil || j.row == nil {
			return nil, err
		}
		if err := j.right.Open(ctx); err != nil {
			return nil, err
		}
	}
	b, err := j.right.Next(ctx)
	if err != nil || b == nil {
		return nil, err
	}
	prepareVectors(j.values, b.End())
	for c, v := range j.values {
		for n := range b.Length {
			v.Copy(b.Row(n), j.row.Columns[c], j.row.Row(0))
		}
	}
	j.out.Columns = append(append(j.out.Columns[:0], j.values...), b.Columns...)
	j.out.Length, j.out.Selection = b.Length, b.Selection
	return &j.out, nil
}

func (j *valuesJoin) Close() error {
	j.row = nil
	return cmp.Or(j.left.Close(), j.right.Close())
}
