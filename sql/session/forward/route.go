package forward

import (
	"errors"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// ErrForward ends a statement that has not used any data yet, so that another node can run it.
var ErrForward = errors.New("the transaction is forwarded to another node")

// Locate returns a key of a plan's first access, and the node that is believed to have its lease, or 0. The key is nil
// if the access may need several nodes. table is any of the plan's tables. A wrong result costs only time.
func Locate(c Cluster, p *plan.Plan, table *catalog.Table, values []types.Datum) (kvpb.NodeID, []byte) {
	index := &table.Primary
	var first plan.Scalar // the value of the index's first column, or nil
	var insert *plan.Insert
	for n := p.Root; n != nil; {
		inputs := n.Inputs()
		switch x := n.(type) {
		case *plan.Insert:
			insert = x
		case *plan.Scan:
			table, index = x.Table, x.Index
			if len(x.Spans) > 0 && len(x.Spans[0].Equal) > 0 {
				first = x.Spans[0].Equal[0]
			}
		case *plan.Values:
			if insert != nil && len(insert.Table.Primary.Columns) > 0 {
				table, index = insert.Table, &insert.Table.Primary
				first = firstValueOf(insert.Input, plan.FindColumn(insert.Row, index.Columns[0].Column))
			}
		}
		n = nil
		if len(inputs) > 0 {
			n = inputs[0]
		}
	}
	prefix := table.IndexPrefix(index)
	if key := keyOf(prefix, table, index, first, values); key != nil {
		return c.Leaseholder(key), key
	}
	node := c.Leaseholder(prefix)
	if node != c.Leaseholder(append(slices.Clip(prefix), 0xff, 0xff)) {
		return 0, nil
	}
	return node, prefix
}

// firstValueOf returns the expression for a column in the first row of a VALUES list below projections, or nil.
func firstValueOf(n plan.Node, id plan.ColumnID) plan.Scalar {
	switch x := n.(type) {
	case *plan.Values:
		if i := slices.Index(x.Columns, id); i >= 0 && len(x.Rows) > 0 {
			return x.Rows[0][i]
		}
	case *plan.Project:
		i := slices.IndexFunc(x.Items, func(item plan.Item) bool { return item.ID == id })
		if i < 0 {
			return firstValueOf(x.Input, id)
		}
		if v, ok := withoutCasts(x.Items[i].Value).(*plan.Variable); ok {
			return firstValueOf(x.Input, v.ID)
		}
		return x.Items[i].Value
	}
	return nil
}

func withoutCasts(s plan.Scalar) plan.Scalar {
	for c, ok := s.(*plan.Cast); ok; c, ok = s.(*plan.Cast) {
		s = c.Input
	}
	return s
}

// keyOf returns the key at which the entries with a value in their first column begin, or nil if that is not known.
func keyOf(prefix []byte, t *catalog.Table, ix *catalog.Index, first plan.Scalar, values []types.Datum) []byte {
	d := types.DNull
	first = withoutCasts(first)
	switch x := first.(type) {
	case *plan.Constant:
		d = x.Value
	case *plan.Parameter:
		if x.Index <= len(values) {
			d = values[x.Index-1]
		}
	}
	if d.Null || !ix.IsOrdered() || ix.Shards > 0 {
		return nil
	}
	column := t.Column(ix.Columns[0].Column)
	if column == nil {
		return nil
	}
	from, to := first.Type(), column.Type
	bothIntegers, bothTexts := plan.IsInteger(from) && plan.IsInteger(to), plan.IsText(from) && plan.IsText(to)
	if from.OID != to.OID && !bothIntegers && !bothTexts {
		return nil
	}
	key, err := rowenc.AppendKey(slices.Clip(prefix), to, d, ix.Columns[0].Descending)
	if err != nil {
		return nil
	}
	return key
}
