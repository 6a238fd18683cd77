package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
)

// isUnique reports whether no two rows of a node agree in some columns, NULLs
// being equal to each other here: the columns hold a key of the rows.
func (o *optimizer) isUnique(n Node, columns columnSet) bool {
	o.poll()
	switch x := n.(type) {
	case *Scan:
		fixed := addConstants(columns, x.Filter)
		return slices.ContainsFunc(readableIndexes(x.Table), func(ix *catalog.Index) bool {
			return ix.Unique && scanHasKey(x, ix, fixed)
		})
	case *Filter:
		return o.isUnique(x.Input, addConstants(columns, x.Conditions))
	case *Sort:
		return o.isUnique(x.Input, columns)
	case *Limit:
		n, known := constantLimit(x)
		return known && n <= 1 && !x.WithTies || o.isUnique(x.Input, columns)
	case *LockRows:
		return o.isUnique(x.Input, columns)
	case *With:
		return o.isUnique(x.Input, columns)
	case *Window:
		return o.isUnique(x.Input, columns)
	case *Project:
		below := columns.clone()
		for _, i := range x.Items {
			if v, ok := i.Value.(*Variable); ok && columns.has(i.ID) {
				below.add(v.ID)
			}
		}
		return o.isUnique(x.Input, below)
	case *Aggregate:
		return len(x.GroupingSets) == 0 && columnSetOf(x.GroupBy...).within(columns)
	case *DistinctRows:
		return columnSetOf(x.On...).within(columns) || o.isUnique(x.Input, columns)
	case *Values:
		return len(x.Rows) <= 1
	case *SetOperation:
		return !x.All && columnSetOf(x.Columns...).within(columns)
	case *joinGroup:
		return o.joinsUniquely(x.inputs, x.on, columns)
	case *Join:
		switch {
		case x.Kind == Semi || x.Kind == Anti:
			return o.isUnique(x.Left, columns)
		case x.Kind == Inner:
			return o.joinsUniquely([]Node{x.Left, x.Right}, x.On, columns)
		case x.Kind == Left && o.isUnique(x.Left, columns):
			// The left row is known, and with it what it is compared with.
			known := columns.clone()
			known.addAll(x.Left.Output())
			return o.isUnique(x.Right, equalTo(known, x.On))
		}
	}
	return false
}

// scanHasKey reports whether columns have all of a unique index, without NULLs.
func scanHasKey(x *Scan, ix *catalog.Index, columns columnSet) bool {
	return !slices.ContainsFunc(ix.Columns, func(k catalog.IndexColumn) bool {
		id := columnOf(x.Columns, k.Column)
		return id == 0 || !columns.has(id) || !columnNeverNull(x, id) && !comparedWithConstant(x.Filter, id)
	})
}

func comparedWithConstant(conditions []Scalar, id ColumnID) bool {
	return addConstants(columnSet{}, conditions).has(id)
}

// joinsUniquely is isUnique for inner joins: one input after the other is known
// as a row, and with it what equals its columns.
func (o *optimizer) joinsUniquely(inputs []Node, on []Scalar, columns columnSet) bool {
	known := equalTo(columns, on)
	left := slices.Clone(inputs)
	for len(left) > 0 {
		i := slices.IndexFunc(left, func(in Node) bool { return o.isUnique(in, known) })
		if i < 0 {
			return false
		}
		known = known.clone()
		known.addAll(left[i].Output())
		known = equalTo(known, on)
		left = slices.Delete(left, i, i+1)
	}
	return true
}

// equalTo adds the columns that conditions make equal to some.
func equalTo(columns columnSet, on []Scalar) columnSet {
	out := columns.clone()
	for changed := true; changed; {
		changed = false
		for _, c := range on {
			e := readEquality(c)
			if e == nil || e.right == nil {
				continue
			}
			if l, r := out.has(e.left.ID), out.has(e.right.ID); l != r {
				out.add(e.left.ID)
				out.add(e.right.ID)
				changed = true
			}
		}
	}
	return out
}

// determines reports whether all rows of a node that agree in some columns have one
// value in another.
func (o *optimizer) determines(n Node, columns columnSet, id ColumnID) bool {
	o.poll()
	if columns.has(id) {
		return true
	}
	switch x := n.(type) {
	case *Scan:
		fixed := addConstants(columns, x.Filter)
		return columnOfID(x.Columns, id) &&
			slices.ContainsFunc(readableIndexes(x.Table), func(ix *catalog.Index) bool {
				return ix.Unique && scanHasKey(x, ix, fixed)
			})
	case *Project:
		below := columns.clone()
		for _, i := range x.Items {
			if v, ok := i.Value.(*Variable); ok && columns.has(i.ID) {
				below.add(v.ID)
			}
		}
		for _, i := range x.Items {
			if i.ID == id {
				used := columnsOf(i.Value)
				_, plain := i.Value.(*Variable)
				return !isVolatile(i.Value) && !slices.ContainsFunc(used.ids(), func(u ColumnID) bool {
					// Of the equal numerics 1.0 and 1.00 an expression may make different values.
					return !plain && below.has(u) && !equalMeansSame(o.typeOf(u)) || !o.determines(x.Input, below, u)
				})
			}
		}
		return o.determines(x.Input, below, id)
	case *Join:
		return o.determines(x.Left, columns, id) && (x.Kind != Right && x.Kind != Full || hasRow(x.Left, columns)) ||
			o.determines(x.Right, columns, id) && (x.Kind != Left && x.Kind != Full || hasRow(x.Right, columns))
	case *Filter, *Sort, *Limit, *LockRows, *joinGroup:
		return slices.ContainsFunc(n.Inputs(), func(in Node) bool { return o.determines(in, columns, id) })
	}
	return false
}

// hasRow reports whether columns tell a row of a node from the NULLs that an outer join
// has in its place.
func hasRow(n Node, columns columnSet) bool {
	return slices.ContainsFunc(n.Output(), func(id ColumnID) bool { return columns.has(id) && columnNeverNull(n, id) })
}

func columnOfID(columns []TableColumn, id ColumnID) bool {
	return slices.ContainsFunc(columns, func(c TableColumn) bool { return c.ID == id })
}
