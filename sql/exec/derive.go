package exec

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/opt"
	"github.com/cairndb/cairn/sql/types"
)

// Derivation computes the columns of a table that only its indexes have
// (catalog.Column.Computed), row by row. It belongs to one goroutine.
type Derivation struct {
	columns   []catalog.ColumnID // computed
	used      []catalog.ColumnID
	values    []types.Datum // of used
	evaluator *Evaluator
}

// NewDerivation compiles what opt.TableComputed bound; nil where there is nothing to
// compute.
func NewDerivation(ctx context.Context, env *Env, t *catalog.Table, computed []opt.ColumnValue) (*Derivation, error) {
	if len(computed) == 0 {
		return nil, nil
	}
	d := &Derivation{}
	var ids []opt.ColumnID
	var columnTypes []*types.T
	var expressions []opt.Scalar
	seen := map[catalog.ColumnID]bool{}
	for _, c := range computed {
		d.columns, expressions = append(d.columns, c.Column), append(expressions, c.Value)
		for _, id := range t.Column(c.Column).Uses {
			if !seen[id] {
				seen[id] = true
				d.used, ids, columnTypes = append(d.used, id), append(ids, opt.ColumnID(id)), append(columnTypes, t.Column(id).Type)
			}
		}
	}
	d.values = make([]types.Datum, len(d.used))
	var err error
	d.evaluator, err = NewEvaluator(ctx, env, ids, columnTypes, expressions)
	return d, err
}

// renew makes it part of an execution, which may differ from the last in all settings.
func (d *Derivation) renew(rt *runtime) {
	own := d.evaluator.rt
	own.env, own.ctx = rt.env, rt.ctx
	own.execution++
}

// Row sets the computed columns of a row, which has that of id n at n-1.
func (d *Derivation) Row(row []types.Datum) error {
	if d == nil {
		return nil
	}
	for i, id := range d.used {
		d.values[i] = row[id-1]
	}
	out, err := d.evaluator.Row(d.values)
	if err != nil {
		return err
	}
	for i, id := range d.columns {
		row[id-1] = out[i]
	}
	return nil
}

// storedRow is Row for a row that is there already. What fails to be computed of it is in
// no index: one may be about to be built in vain.
func (d *Derivation) storedRow(row []types.Datum) {
	if d.Row(row) == nil {
		return
	}
	// The other indexes still have entries for the row.
	for i, id := range d.columns {
		row[id-1] = types.DNull
		if v, err := d.evaluator.values[i].eval(d.evaluator.batch, rows{n: 1}); err == nil {
			row[id-1] = v.Datum(0)
		}
	}
}
