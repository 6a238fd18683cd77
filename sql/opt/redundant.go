package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
)

// addsNothing reports whether a left join only passes its left side on: each row
// has one match at most, and nobody needs what it has.
func (o *optimizer) addsNothing(x *Join, needed columnSet) bool {
	if x.Kind != Left || x.Lateral || columnSetOf(x.Right.Output()...).intersects(needed) ||
		slices.ContainsFunc(x.On, isVolatile) || nodeIsVolatile(x.Right) {
		return false
	}
	return o.isUnique(x.Right, equalTo(columnSetOf(x.Left.Output()...), x.On))
}

// neededGroups leaves out columns of GROUP BY that nobody needs and that the others
// determine.
func (o *optimizer) neededGroups(x *Aggregate, needed columnSet) []ColumnID {
	groups := slices.Clone(x.GroupBy)
	for i := len(groups) - 1; i >= 0 && len(groups) > 1; i-- {
		if id := groups[i]; !needed.has(id) {
			others := columnSetOf(groups...)
			others.remove(id)
			if o.determines(x.Input, others, id) {
				groups = slices.Delete(groups, i, i+1)
			}
		}
	}
	return groups
}

// withoutReferenced leaves out of a group a table that another one of it refers to
// with a foreign key, where nothing but the key is wanted of it: the row is there.
func (o *optimizer) withoutReferenced(g *joinGroup, needed columnSet) *joinGroup {
	if len(g.links) > 0 {
		return g
	}
	for i, in := range g.inputs {
		scan, ok := in.(*Scan)
		if !ok || len(scan.Filter) > 0 || scan.Lock.Strength != 0 || len(scan.Table.ReferencedBy) == 0 {
			continue
		}
		own := columnSetOf(tableColumnIDs(scan.Columns)...)
		if own.intersects(needed) {
			continue
		}
		about, rest := split(g.on, func(c Scalar) bool { return columnsOf(c).intersects(own) })
		for k, other := range g.inputs {
			from, ok := other.(*Scan)
			if !ok || k == i || !refersTo(from, scan, about) {
				continue
			}
			// A reference with a NULL leads nowhere.
			filter := slices.Clone(from.Filter)
			for _, c := range about {
				for _, id := range columnsOfScan(from, c) {
					if !columnNeverNull(from, id) {
						filter = append(filter, &IsNull{Argument: o.variable(id), Negated: true})
					}
				}
			}
			referring := *from
			referring.Filter = filter
			inputs := slices.Clone(g.inputs)
			inputs[k] = &referring
			return &joinGroup{inputs: slices.Delete(inputs, i, i+1), on: rest}
		}
	}
	return g
}

func columnsOfScan(scan *Scan, c Scalar) []ColumnID {
	used := columnsOf(c)
	return slices.DeleteFunc(used.ids(), func(id ColumnID) bool { return !columnOfID(scan.Columns, id) })
}

// refersTo reports whether conditions are just the equality of a foreign key's
// columns in one table with those that they refer to in another.
func refersTo(from, to *Scan, on []Scalar) bool {
	pairs := map[catalog.ColumnID]catalog.ColumnID{}
	for _, c := range on {
		e := readEquality(c)
		if e == nil || e.right == nil || e.left.T.OID != e.right.T.OID {
			return false
		}
		l, r := e.left.ID, e.right.ID
		if columnOfID(to.Columns, l) {
			l, r = r, l
		}
		i := slices.IndexFunc(from.Columns, func(c TableColumn) bool { return c.ID == l })
		j := slices.IndexFunc(to.Columns, func(c TableColumn) bool { return c.ID == r })
		if i < 0 || j < 0 {
			return false
		}
		pairs[from.Columns[i].Column] = to.Columns[j].Column
	}
	return slices.ContainsFunc(from.Table.ForeignKeys, func(k catalog.ForeignKey) bool {
		if k.ReferencedTable != to.Table.ID || k.NotValid || k.State != catalog.Public || k.Deferrable || k.Waivable ||
			len(k.Columns) != len(pairs) || len(on) != len(pairs) {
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
