package exec

import (
	"context"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// EvalScalar evaluates an expression that refers to no columns, such as a default, a constant in a DDL statement or an
// argument of EXECUTE.
func EvalScalar(ctx context.Context, env *Env, s plan.Scalar) (types.Datum, error) {
	e, err := NewEvaluator(ctx, env, nil, nil, []plan.Scalar{s})
	if err != nil {
		return types.Datum{}, err
	}
	out, err := e.Row(nil)
	if err != nil {
		return types.Datum{}, err
	}
	return out[0], nil
}

// Evaluator evaluates expressions over rows that do not come from a plan, such as check constraints, defaults and
// generated columns during a schema change. It is not safe for concurrent use.
type Evaluator struct {
	rt     *runtime
	values []scalar
	batch  *vector.Batch
	out    []types.Datum
}

// NewEvaluator compiles expressions whose Variables refer to the given columns.
func NewEvaluator(
	ctx context.Context, env *Env, columns []plan.ColumnID, columnTypes []*types.T, expressions []plan.Scalar,
) (*Evaluator, error) {
	rt := &runtime{env: env, ctx: ctx, execution: 1, outerVersion: 1}
	rt.memory.rt = rt
	s := make(schema, len(columns))
	batch := &vector.Batch{Length: 1}
	for i := range columns {
		s[i] = column{columns[i], columnTypes[i]}
		v := &vector.Vector{}
		v.Prepare(columnTypes[i], 1)
		batch.Columns = append(batch.Columns, v)
	}
	b := &builder{rt: rt}
	values, err := b.scalars(expressions, s)
	if err != nil {
		return nil, err
	}
	if err := b.allKnown(); err != nil {
		return nil, err
	}
	return &Evaluator{rt: rt, values: values, batch: batch, out: make([]types.Datum, len(values))}, nil
}

// Row evaluates the expressions over one row, which has a datum for each
// column. The result is valid until the next call.
func (e *Evaluator) Row(row []types.Datum) ([]types.Datum, error) {
	for i, d := range row {
		e.batch.Columns[i].Set(0, d)
	}
	for i, s := range e.values {
		v, err := s.eval(e.batch, rows{n: 1})
		if err != nil {
			return nil, err
		}
		e.out[i] = v.Datum(0)
	}
	return e.out, nil
}
