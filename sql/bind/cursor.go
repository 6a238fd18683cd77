package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// WHERE CURRENT OF: a cursor's rows have, behind what the client sees, the primary keys of the rows
// that they are made of, and the condition compares with those.

// primaryKeyOf returns the columns of a scan that are its table's primary key.
func primaryKeyOf(scan *plan.Scan) (key []plan.ColumnID) {
	for _, c := range scan.Table.Primary.Columns {
		key = append(key, plan.FindColumn(scan.Columns, c.Column))
	}
	return key
}

// sources returns the scans of which each row of a cursor's SELECT has exactly one row.
func (q *selection) sources() (scans []*plan.Scan) {
	if !q.b.c.Cursor || !q.s.top || q.grouped || len(q.s.aggregates)+len(q.s.windows)+len(q.on) > 0 || q.e.Distinct {
		return nil
	}
	for _, r := range q.s.relations {
		twice := slices.ContainsFunc(q.s.relations, func(other *relation) bool {
			return other != r && other.table == r.table
		})
		if r.scan != nil && !twice && (len(q.s.relations) == 1 || len(locksOf(q.s.locks, r.name)) > 0) {
			scans = append(scans, r.scan)
		}
	}
	return scans
}

// addRecheck sets LockRows.Recheck for a cursor that locks the rows of one table. targets are the query's columns.
func (q *selection) addRecheck(targets []plan.ColumnID) error {
	b := q.b
	node, locks := q.node.(*plan.LockRows)
	if !locks || len(q.s.relations) != 1 || len(q.sources()) != 1 {
		return nil
	}
	single := *q.e
	single.With, single.Tail = nil, parser.Tail{}
	s := &space{common: q.s.common, place: placeSelect}
	again, err := b.selectQuery(s, &single, queryOptions{})
	if err != nil {
		return err
	}
	sameRow := &plan.Filter{Input: again.node}
	for i, id := range primaryKeyOf(s.relations[0].scan) {
		equal, err := b.operator("=", b.Variable(id), b.Variable(node.Tables[0].Keys[i]), parser.NoPosition)
		if err != nil {
			return err
		}
		sameRow.Conditions = append(sameRow.Conditions, equal)
	}
	again.node = sameRow
	node.Recheck, node.Rechecked = b.rowOfQuery(again), targets
	return nil
}

// addRowKeys lets a plan yield the keys of some scans' rows.
func (b *binder) addRowKeys(p *plan.Plan, scans []*plan.Scan) {
	for _, scan := range scans {
		for _, id := range primaryKeyOf(scan) {
			p.Columns = append(p.Columns, plan.ResultColumn{ID: id, Type: b.TypeOf(id), Table: scan.Table.ID})
			p.RowKeys++
		}
	}
}

// currentOf keeps, of the rows that node has of a scan, the one that a cursor stands on when the
// statement runs; "" is no cursor.
func (b *binder) currentOf(cursor string, node plan.Node, scan *plan.Scan, view *targetView) (plan.Node, error) {
	if cursor == "" {
		return node, nil
	}
	if view != nil {
		return nil, pgerror.New(pgerror.FeatureNotSupported, "WHERE CURRENT OF on a view is not implemented")
	}
	current, f := b.c.CurrentKey, &plan.Filter{Input: node}
	if current == nil {
		return nil, pgerror.Unsupported("WHERE CURRENT OF in this place")
	}
	b.uncacheable = true // it asks this session
	for i, id := range primaryKeyOf(scan) {
		value := plan.InternalCall("current_of", 's', b.TypeOf(id), nil,
			func(*types.Context, []types.Datum) (types.Datum, error) {
				key, err := current(cursor, scan.Table)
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

// CurrentKey returns the primary key of the row of a table that a cursor stands on: 34000 where there
// is no such cursor, 24000 where there is no such row.
type CurrentKey func(cursor string, table *catalog.Table) ([]types.Datum, error)
