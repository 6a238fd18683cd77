package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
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
		isConstant := !s.hasColumnOf(c) && !plan.IsVolatile(c)
		if isConstant && (isSingle(compiled[i]) || !hasEffects(c) || plan.HasSubquery(c)) {
			g = append(g, compiled[i])
		}
	}
	return g
}

// hasColumnOf reports whether an expression uses a column of s.
func (s schema) hasColumnOf(e plan.Scalar) bool {
	return slices.ContainsFunc(plan.ColumnIDsOf(e), func(id plan.ColumnID) bool { return s.find(id) >= 0 })
}

// scanGate is gateOf for a scan. It adds the conditions that the key of its only span decides.
func (b *builder) scanGate(n *plan.Scan, filter []scalar, s schema) (gate, error) {
	g := gateOf(n.Filter, filter, s)
	if len(n.Spans) != 1 || n.Spans[0].NullEqual != nil {
		return g, nil
	}
	onRow, _ := plan.Partition(n.Filter, s.hasColumnOf)
	onKey, err := b.conditions(conditionsOnKey(onRow, n.Index, n.Columns, n.Spans[0].Equal), nil)
	return append(g, onKey...), err
}

// conditionsOnKey returns those conditions on the columns of an index entry that can be tested without reading it,
// given the values of its leading key columns. The results use these values in place of the columns.
func conditionsOnKey(
	conditions []plan.Scalar, ix *catalog.Index, columns []plan.TableColumn, key []plan.Scalar,
) (early []plan.Scalar) {
	if len(conditions) == 0 || len(key) == 0 {
		return nil
	}
	replace := func(s plan.Scalar) plan.Scalar {
		// A stored value can differ from an equal one, as 1.00 does from 1.0.
		v, ok := s.(*plan.Variable)
		for i := 0; ok && i < len(key) && plan.EqualityIsIdentity(v.T); i++ {
			t := key[i].Type()
			if v.ID == plan.FindColumn(columns, ix.Columns[i].Column) && t.OID == v.T.OID && t.CollatesLike(v.T) {
				return key[i]
			}
		}
		return nil
	}
	own := plan.ColumnSetOf(plan.TableColumnIDs(columns)...)
	isRepeatable := func(c plan.Scalar) bool { return !plan.HasSubquery(c) && !plan.IsVolatile(c) && !hasEffects(c) }
	for _, c := range conditions {
		if !isRepeatable(c) {
			continue
		}
		c = plan.MapScalar(c, replace)
		if !plan.ColumnsOf(c).Intersects(own) && isRepeatable(c) {
			early = append(early, c)
		}
	}
	return early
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
