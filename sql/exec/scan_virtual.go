package exec

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// virtualScan reads a virtual table. It generates all rows when it is opened, and reuses them within the execution as
// long as the constraints have the same values.
type virtualScan struct {
	rt          *runtime
	table       *catalog.Table
	columns     []catalog.ColumnID
	constraints []virtualConstraint
	filter      []scalar
	store       *rowStore
	execution   uint64
	image       []byte // encoded constraint values for which store was filled
	scratch     []byte
	next        int
	row         []types.Datum
	out         *vector.Batch
	filtered    vector.Batch
	selection   []int32
}

type virtualConstraint struct {
	column catalog.ColumnID
	values []scalar
	array  bool
}

func (b *builder) virtualScan(n *plan.VirtualScan) (Operator, schema, error) {
	s, ids := tableSchema(n.Table, n.Columns)
	v := &virtualScan{rt: b.rt, table: n.Table, store: newRowStore(b.rt, s.types()), row: make([]types.Datum, len(s)),
		out: &vector.Batch{Columns: newVectors(s.types())}}
	v.columns = append([]catalog.ColumnID{}, ids...) // A nil list would stand for all columns.
	for _, c := range n.Constraints {
		values, err := b.scalars(c.Values, nil)
		if err != nil {
			return nil, nil, err
		}
		v.constraints = append(v.constraints, virtualConstraint{c.Column, values, c.Array})
	}
	var err error
	v.filter, err = b.conditions(n.Filter, s)
	b.rt.atEnd = append(b.rt.atEnd, func() {
		v.store.reset()
		v.execution = 0
	})
	return v, s, err
}

func (v *virtualScan) Open(ctx context.Context) error {
	v.next = 0
	v.scratch = v.scratch[:0]
	var constraints []catalog.VirtualConstraint
	for _, c := range v.constraints {
		t := v.table.Columns[c.column-1].Type
		out := catalog.VirtualConstraint{Column: c.column}
		for _, s := range c.values {
			d, err := evalOne(s)
			if err != nil {
				return err
			}
			values := []types.Datum{d}
			if c.array && !d.Null {
				values = d.Array().Elems
			}
			for _, d := range values {
				if v.scratch = appendExactEncoding(v.scratch, t, d); !d.Null { // NULL equals nothing
					out.Values = append(out.Values, d)
				}
			}
		}
		v.scratch = append(v.scratch, 0xff)
		constraints = append(constraints, out)
	}
	if v.execution == v.rt.execution && string(v.scratch) == string(v.image) {
		return nil
	}
	v.store.reset()
	v.execution = 0
	env := &catalog.VirtualEnv{Resolver: v.rt.env.Resolver, Session: v.rt.env.Session, Columns: v.columns}
	err := v.table.Virtual.Rows(ctx, env, constraints, func(row []types.Datum) error {
		for i, id := range v.columns {
			v.row[i] = row[id-1]
		}
		v.store.appendDatums(v.row)
		return v.store.charge()
	})
	if err != nil {
		return err
	}
	v.execution, v.image = v.rt.execution, append(v.image[:0], v.scratch...)
	return nil
}

func (v *virtualScan) Next(ctx context.Context) (*vector.Batch, error) {
	for v.next < v.store.length {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		v.next += v.store.emit(v.out, v.next)
		if len(v.filter) == 0 {
			return v.out, nil
		}
		r, selection, err := selectUntilError(v.filter, v.out, rowsOf(v.out), v.selection)
		v.selection = selection
		if r.n > 0 || err != nil {
			v.filtered = vector.Batch{Columns: v.out.Columns, Length: r.n, Selection: r.selection}
			return rowsThenError(&v.filtered, err)
		}
	}
	return nil, nil
}

// Close keeps the rows for the next Open in the same execution. Their memory is released when the query is closed.
func (v *virtualScan) Close() error { return nil }
