package bind

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file implements WHERE CURRENT OF. A cursor's rows have hidden trailing columns with the primary keys of their
// source rows, and WHERE CURRENT OF becomes a comparison with those keys.

// primaryKeyOf returns the columns of a scan that hold its table's primary key.
func primaryKeyOf(scan *plan.Scan) (key []plan.ColumnID) {
	for _, c := range scan.Table.Primary.Columns {
		key = append(key, plan.FindColumn(scan.Columns, c.Column))
	}
	return key
}

// sources returns the table scans that WHERE CURRENT OF can refer to if this SELECT is the query of a cursor. Each
// result row must come from exactly one row of such a scan, so there are none if the query has grouping, DISTINCT or
// window functions. In a join, only tables to which exactly one locked reference refers qualify.
func (q *selectBinder) sources() (scans []*plan.Scan) {
	if !q.b.c.Cursor || !q.s.top || q.grouped || len(q.s.aggregates)+len(q.s.windows)+len(q.on) > 0 || q.e.Distinct {
		return nil
	}
	qualifies := func(r *relation) bool {
		return r.scan != nil && r.pastRow == nil && (len(q.s.relations) == 1 || len(locksOf(q.s.locks, r.name)) > 0)
	}
	for _, r := range q.s.relations {
		isRival := func(other *relation) bool {
			return other != r && qualifies(other) && other.scan.Table.ID == r.scan.Table.ID
		}
		if qualifies(r) && !slices.ContainsFunc(q.s.relations, isRival) {
			scans = append(scans, r.scan)
		}
	}
	return scans
}

// addRowKeys appends the primary keys of the scans to the plan's result, as hidden columns.
func (b *binder) addRowKeys(p *plan.Plan, scans []*plan.Scan) {
	for _, scan := range scans {
		for _, id := range primaryKeyOf(scan) {
			p.Columns = append(p.Columns, plan.ResultColumn{ID: id, Type: b.TypeOf(id), Table: scan.Table.ID})
			p.RowKeys++
		}
	}
}

// currentOf filters node to the row of scan on which a cursor is positioned when the statement runs. It returns node
// unchanged if cursor is "".
func (b *binder) currentOf(cursor string, node plan.Node, scan *plan.Scan, view *targetView) (plan.Node, error) {
	if cursor == "" {
		return node, nil
	}
	if view != nil || scan.Table.View != nil {
		return nil, pgerror.New(pgerror.FeatureNotSupported, "WHERE CURRENT OF on a view is not implemented")
	}
	current, f := b.c.CurrentKey, &plan.Filter{Input: node}
	if current == nil {
		return nil, pgerror.Unsupported("WHERE CURRENT OF in this context")
	}
	b.uncacheable = true // The plan calls back into this session.
	name, err := b.cursorName(cursor)
	if err != nil {
		return nil, err
	}
	for i, id := range primaryKeyOf(scan) {
		value := plan.InternalCall("current_of", 's', b.TypeOf(id), []plan.Scalar{name},
			func(ctx *types.Context, arguments []types.Datum) (types.Datum, error) {
				key, err := current(ctx.Ctx, arguments[0].S, scan.Table)
				if err != nil {
					return types.DNull, err
				}
				return key[i], nil
			})
		equal, err := b.operator("=", b.Variable(id), value, parser.NoPosition)
		if err != nil {
			return nil, err
		}
		f.Conditions = append(f.Conditions, equal)
	}
	return f, nil
}

// CurrentKey returns the primary key of the row of a table on which a cursor is positioned. It returns error 34000 if
// the cursor does not exist, error 24000 if it is not on a row of that table, and error 0A000 if the key may no longer
// identify the row.
type CurrentKey func(ctx context.Context, cursor string, table *catalog.Table) ([]types.Datum, error)
