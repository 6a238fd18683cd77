package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// IndexEvaluator evaluates a table's index expressions and partial index predicates (catalog.Column.Computed), one row
// at a time. It is not safe for concurrent use.
type IndexEvaluator struct {
	columns   []catalog.ColumnID // the computed columns
	used      []catalog.ColumnID
	evaluator *Evaluator
	table     *catalog.Table
	// session is the statement's evaluation context. The expressions do not use it directly. They run in env, whose
	// Types field points to settings, a copy of session in which load resets the settings that affect text output.
	session  *types.Context
	env      Env
	settings types.Context
	// absent lists the indexes that cannot have an entry for the row that was last passed to StoredRow.
	absent []*catalog.Index
}

// NewIndexEvaluator compiles the result of bind.IndexExpressions. It returns nil if there is nothing to compute. Row
// and StoredRow accept a nil receiver.
func NewIndexEvaluator(
	ctx context.Context, env *Env, t *catalog.Table, computed []plan.ColumnValue,
) (*IndexEvaluator, error) {
	if len(computed) == 0 {
		return nil, nil
	}
	d := &IndexEvaluator{table: t}
	d.use(env)
	var ids []plan.ColumnID
	var columnTypes []*types.T
	var expressions []plan.Scalar
	seen := map[catalog.ColumnID]bool{}
	for _, c := range computed {
		d.columns, expressions = append(d.columns, c.Column), append(expressions, c.Value)
		for _, id := range t.Column(c.Column).Uses {
			if !seen[id] {
				seen[id] = true
				d.used, ids, columnTypes = append(d.used, id), append(ids, plan.ColumnID(id)), append(columnTypes,
					t.Column(id).Type)
			}
		}
	}
	var err error
	d.evaluator, err = NewEvaluator(ctx, &d.env, ids, columnTypes, expressions)
	return d, err
}

// use makes the evaluator run in a copy of an execution's environment. It does nothing if env is nil, which is the case
// while a plan is being prepared.
func (d *IndexEvaluator) use(env *Env) {
	if env == nil {
		return
	}
	d.session, d.env = env.Types, *env
	d.env.Types = &d.settings
}

// renew attaches the evaluator to a new execution, whose settings may differ from those of the last one.
func (d *IndexEvaluator) renew(rt *runtime) {
	own := d.evaluator.rt
	d.use(rt.env)
	own.ctx = rt.ctx
	own.execution++
}

// load makes a row the evaluator's input. The stored parameter says that the row already exists in the table, which
// suppresses warnings and domain checks.
//
// load also resets extra_float_digits and bytea_output to their defaults. PostgreSQL treats the text output of floats
// and bytea as immutable although it depends on these settings, but every session must compute the same index entry for
// a row in order to find it again.
func (d *IndexEvaluator) load(row []types.Datum, stored bool) {
	d.settings = *d.session
	d.settings.ExtraFloatDigits, d.settings.ByteaEscape = 0, false
	if stored {
		d.settings.Warn = func(*pgerror.Error) error { return nil }
	}
	d.evaluator.rt.skipDomainChecks = stored
	for i, id := range d.used {
		d.evaluator.batch.Columns[i].Set(0, row[id-1])
	}
}

// compute sets computed column number i of the loaded row.
func (d *IndexEvaluator) compute(row []types.Datum, i int) error {
	v, err := d.evaluator.values[i].eval(d.evaluator.batch, rows{n: 1})
	if err == nil {
		row[d.columns[i]-1] = v.Datum(0)
	}
	return err
}

// Row sets the computed columns of a new row. The column with ID n is at position n-1.
func (d *IndexEvaluator) Row(row []types.Datum) error { return d.rowExcept(row, nil) }

// rowExcept is like Row, but leaves out some of the computed columns.
func (d *IndexEvaluator) rowExcept(row []types.Datum, except []catalog.ColumnID) error {
	if d == nil {
		return nil
	}
	d.load(row, false)
	for i, id := range d.columns {
		if slices.Contains(except, id) {
			continue
		}
		if err := d.compute(row, i); err != nil {
			return err
		}
	}
	return nil
}

// StoredRow sets the computed columns of an existing row. Unless an index has records, these are the values that its
// entries have. StoredRow does not check domain constraints, because they may have changed since the row was written.
//
// If an expression fails for an index that is being built or dropped, the row has no entry there. If it fails for any
// other index, the entry cannot be found, and StoredRow returns the error.
func (d *IndexEvaluator) StoredRow(row []types.Datum) error { return d.storedRowExcept(row, nil) }

// storedRowExcept is like StoredRow, but leaves out some of the computed columns.
func (d *IndexEvaluator) storedRowExcept(row []types.Datum, except []catalog.ColumnID) error {
	if d == nil {
		return nil
	}
	d.load(row, true)
	d.absent = d.absent[:0]
	for i, id := range d.columns {
		if slices.Contains(except, id) {
			continue
		}
		err := d.compute(row, i)
		if err == nil {
			continue
		}
		if !isRowError(err) {
			return err
		}
		row[id-1] = types.DNull
		for n := range d.table.Indexes {
			ix := &d.table.Indexes[n]
			if ix.Predicate != id && !ix.IsKeyColumn(id) {
				continue
			}
			if ix.State == catalog.Public {
				return pgerror.Newf(pgerror.Code(err),
					"could not compute an existing row's entry in index %q", ix.Name).
					WithDetail("%v", err).
					WithHint("Drop the index to change or delete the row.")
			}
			d.absent = append(d.absent, ix)
		}
	}
	return nil
}

// hasEntry reports whether an index can have an entry for the row that was last passed to StoredRow.
func (d *IndexEvaluator) hasEntry(l *rowenc.Layout, row []types.Datum) bool {
	isIndex := func(ix *catalog.Index) bool { return ix.ID == l.Index.ID }
	return l.HasEntryFor(row) && (d == nil || !slices.ContainsFunc(d.absent, isIndex))
}
