package exec

import (
	"context"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// cell is an expression in a VALUES list. A constant is stored in d without being compiled, because bulk inserts have
// thousands of them. Any other expression is in s.
type cell struct {
	d types.Datum
	s scalar
}

// values executes plan.Values.
type values struct {
	rt   *runtime
	rows [][]cell
	pace pace
	next int
	out  *vector.Batch
}

func (b *builder) values(n *plan.Values) (Operator, schema, error) {
	s := b.schemaOf(n.Columns)
	v := &values{rt: b.rt, rows: make([][]cell, len(n.Rows)), out: &vector.Batch{}}
	before := b.effects
	slab := make([]cell, len(n.Rows)*len(n.Columns))
	for i, row := range n.Rows {
		cells := slab[i*len(n.Columns) : (i+1)*len(n.Columns)]
		for c, e := range row {
			if constant, ok := e.(*plan.Constant); ok {
				cells[c].d = constant.Value
				continue
			}
			var err error
			if cells[c].s, err = b.scalar(e, nil); err != nil {
				return nil, nil, err
			}
		}
		v.rows[i] = cells
	}
	v.pace = b.paceSince(before)
	for _, c := range s {
		v.out.Columns = append(v.out.Columns, &vector.Vector{Type: c.t})
	}
	return v, s, nil
}

func (v *values) Open(context.Context) error {
	v.next = 0
	return nil
}

func (v *values) Next(ctx context.Context) (*vector.Batch, error) {
	if v.next == len(v.rows) {
		return nil, nil
	}
	if err := budget.Check(ctx); err != nil {
		return nil, err
	}
	n := min(len(v.rows)-v.next, v.pace.rows(), vector.Size)
	prepareVectors(v.out.Columns, n)
	v.out.Length = 0
	for bytes := int64(0); v.out.Length < n && bytes < vector.MaxBytes; v.out.Length++ {
		row := v.rows[v.next]
		for c := range row {
			d := row[c].d
			if row[c].s != nil {
				var err error
				if d, err = evalOne(row[c].s); err != nil {
					return rowsThenError(v.out, err)
				}
				bytes += d.Size()
			}
			v.out.Columns[c].Set(v.out.Length, d)
		}
		v.next++
	}
	return v.out, nil
}

func (v *values) Close() error { return nil }

// input returns the batches that the caller supplies through Env.Input.
type input struct{ rt *runtime }

func (i *input) Open(context.Context) error {
	if i.rt.env.Input == nil {
		return internalf("the plan requires Env.Input")
	}
	return nil
}

func (i *input) Next(ctx context.Context) (*vector.Batch, error) {
	for {
		b, err := i.rt.env.Input(ctx)
		if err != nil || b == nil || b.Length > 0 {
			return b, err
		}
	}
}

func (i *input) Close() error { return nil }
