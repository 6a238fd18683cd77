package exec

import (
	"context"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
)

// filter keeps the rows for which all conditions are true.
type filter struct {
	Operator
	conditions []scalar
	selection  []int32
	out        vector.Batch
}

func (b *builder) filter(n *plan.Filter) (Operator, schema, error) {
	op, s, err := b.build(n.Input)
	if err != nil {
		return nil, nil, err
	}
	before := b.effects
	conditions, err := b.conditions(n.Conditions, s)
	return &filter{Operator: &paced{Operator: op, pace: b.paceSince(before)}, conditions: conditions}, s, err
}

func (f *filter) Next(ctx context.Context) (*vector.Batch, error) {
	for {
		b, err := f.Operator.Next(ctx)
		if err != nil || b == nil {
			return nil, err
		}
		var r rows
		r, f.selection, err = selectUntilError(f.conditions, b, rowsOf(b), f.selection)
		if r.n > 0 || err != nil {
			f.out = vector.Batch{Columns: b.Columns, Length: r.n, Selection: r.selection}
			return rowsThenError(&f.out, err)
		}
	}
}
