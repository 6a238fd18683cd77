package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/plan"
)

// canEliminateLeftJoin reports whether a left join can be eliminated, because each left row has at most one match and
// no right column is needed.
func (o *optimizer) canEliminateLeftJoin(x *plan.Join, needed plan.ColumnSet) bool {
	if x.Kind != plan.Left || x.Lateral || plan.ColumnSetOf(x.Right.Output()...).Intersects(needed) ||
		slices.ContainsFunc(x.On, plan.IsVolatile) || plan.NodeIsVolatile(x.Right) {
		return false
	}
	return o.IsUnique(x.Right, plan.WithEqualColumns(plan.ColumnSetOf(x.Left.Output()...), x.On))
}

// neededGroups returns the GROUP BY columns of x that must be kept. A column is dropped if it is not in the set needed
// and the other grouping columns determine it. For example, GROUP BY id, name becomes GROUP BY id if id is the primary
// key and nothing above uses name.
func (o *optimizer) neededGroups(x *plan.Aggregate, needed plan.ColumnSet) []plan.ColumnID {
	groups := slices.Clone(x.GroupBy)
	for i := len(groups) - 1; i >= 0 && len(groups) > 1; i-- {
		if id := groups[i]; !needed.Has(id) {
			others := plan.ColumnSetOf(groups...)
			others.Remove(id)
			if o.Determines(x.Input, others, id) {
				groups = slices.Delete(groups, i, i+1)
			}
		}
	}
	return groups
}

// eliminateForeignKeyJoin removes from the inner joins g a table that is joined only along a foreign key that
// references it, if none of its columns is needed. For example, SELECT o.* FROM orders o JOIN customers c ON c.id =
// o.customer_id need not read customers, because the constraint guarantees that the row exists. It returns g itself if
// there is no such table.
func (o *optimizer) eliminateForeignKeyJoin(g *plan.JoinGroup, needed plan.ColumnSet) *plan.JoinGroup {
	if len(g.Links) > 0 {
		return g
	}
	for i, in := range g.Members {
		scan, ok := in.(*plan.Scan)
		if !ok || len(scan.Filter) > 0 || scan.Lock.Strength != 0 || len(scan.Table.ReferencedBy) == 0 {
			continue
		}
		own := plan.ColumnSetOf(plan.TableColumnIDs(scan.Columns)...)
		if own.Intersects(needed) {
			continue
		}
		about, rest := plan.Partition(g.On, func(c plan.Scalar) bool { return plan.ColumnsOf(c).Intersects(own) })
		for k, other := range g.Members {
			from, ok := other.(*plan.Scan)
			if !ok || k == i || !refersTo(from, scan, about) {
				continue
			}
			// The join would have discarded the rows whose foreign key is NULL.
			filter := slices.Clone(from.Filter)
			for _, c := range about {
				for _, id := range columnsOfScan(from, c) {
					if !plan.ColumnNeverNull(from, id) {
						filter = append(filter, &plan.IsNull{Argument: o.Variable(id), Negated: true})
					}
				}
			}
			referring := *from
			referring.Filter = filter
			inputs := slices.Clone(g.Members)
			inputs[k] = &referring
			return &plan.JoinGroup{Members: slices.Delete(inputs, i, i+1), On: rest}
		}
	}
	return g
}

func columnsOfScan(scan *plan.Scan, c plan.Scalar) []plan.ColumnID {
	used := plan.ColumnsOf(c)
	return slices.DeleteFunc(used.IDs(), func(id plan.ColumnID) bool { return !plan.ContainsColumn(scan.Columns, id) })
}

// refersTo reports whether the table of the scan from has an enforced foreign key that references the table of the scan
// to, and the join conditions in the parameter on are exactly the equalities between that key's columns and the
// referenced columns.
func refersTo(from, to *plan.Scan, on []plan.Scalar) bool {
	pairs := map[catalog.ColumnID]catalog.ColumnID{}
	for _, c := range on {
		e := plan.ParseEquality(c)
		if e == nil || e.Right == nil || e.Left.T.OID != e.Right.T.OID {
			return false
		}
		l, r := e.Left.ID, e.Right.ID
		if plan.ContainsColumn(to.Columns, l) {
			l, r = r, l
		}
		i := slices.IndexFunc(from.Columns, func(c plan.TableColumn) bool { return c.ID == l })
		j := slices.IndexFunc(to.Columns, func(c plan.TableColumn) bool { return c.ID == r })
		if i < 0 || j < 0 {
			return false
		}
		pairs[from.Columns[i].Column] = to.Columns[j].Column
	}
	return slices.ContainsFunc(from.Table.ForeignKeys, func(k catalog.ForeignKey) bool {
		if k.ReferencedTable != to.Table.ID || k.NotValid || k.State != catalog.Public || k.Deferrable ||
			k.ChecksOptional || len(k.Columns) != len(pairs) || len(on) != len(pairs) {
			return false
		}
		for i, c := range k.Columns {
			if pairs[c] != k.ReferencedColumns[i] {
				return false
			}
		}
		return true
	})
}
