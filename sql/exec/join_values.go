package exec

import (
	"cmp"
	"context"

	"github.com/cairndb/cairn/sql/types/vector"
)

// valuesJoin executes a plan.Join that binds values: it reads the only row of the left input, and then passes on the
// batches of the right input, which can refer to that row.
type valuesJoin struct {
	rt          *runtime
	left, right Operator
	outer       []outerUse
	row         *vector.Batch // nil until the right input has been opened
	values      []*vector.Vector
	out         vector.Batch
}

func (j *valuesJoin) Open(ctx context.Context) error {
	j.row = nil
	return j.left.Open(ctx)
}

func (j *valuesJoin) Next(ctx context.Context) (_ *vector.Batch, err error) {
	if j.row == nil {
		if j.row, err = j.left.Next(ctx); err != nil || j.row == nil {
			return nil, err
		}
		for _, u := range j.outer {
			j.rt.setOuter(u.id, j.row.Columns[u.position].Datum(j.row.Row(0)))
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
