package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
)

// filter keeps the rows for which all conditions are true.
type filter struct {
	Operator
	conditions []scalar
	gate       gate
	begun      bool // Next was called since Open
	isClosed   bool // the result of gate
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
	if err != nil {
		return nil, nil, err
	}
	f := &filter{Operator: &paced{Operator: op, pace: b.paceSince(before)}, conditions: conditions}
	if !b.writes { // A write must run even if none of its rows is wanted.
		f.gate = gateOf(n.Conditions, conditions, s)
	}
	return f, s, nil
}

// A gate has the conditions of a node that are the same for all of its rows. If one is not true, the node need not read
// its input, as with a One-Time Filter in PostgreSQL.
type gate []scalar

// gateOf returns the gate for some conditions over the columns of s. compiled are the same conditions.
func gateOf(conditions []plan.Scalar, compiled []scalar, s schema) (g gate) {
	for i, c := range conditions {
		usesRow := slices.ContainsFunc(plan.ColumnIDsOf(c), func(id plan.ColumnID) bool { return s.find(id) >= 0 })
		if !usesRow && !plan.IsVolatile(c) && (isSingle(compiled[i]) || !hasEffects(c) || plan.HasSubquery(c)) {
			g = append(g, compiled[i])
		}
	}
	return g
}

// isClosed reports whether no row can pass. It leaves the error of a condition to the first row that reaches it.
func (g gate) isClosed() (bool, error) {
	for _, condition := range g {
		switch d, err := evalOne(condition); {
		case err != nil && isRowError(err):
			return false, nil
		case err != nil || d.Null || !d.Bool():
			return true, err
		}
	}
	return false, nil
}

func (f *filter) Open(ctx context.Context) error {
	f.begun = false
	return f.Operator.Open(ctx)
}

func (f *filter) Next(ctx context.Context) (_ *vector.Batch, err error) {
	if !f.begun {
		f.begun = true
		f.isClosed, err = f.gate.isClosed()
	}
	if f.isClosed {
		return nil, err
	}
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
