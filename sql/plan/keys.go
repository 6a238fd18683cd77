package plan

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
)

// IsUnique reports whether no two rows of a node agree in some columns, NULLs
// being equal to each other here: the columns hold a key of the rows.
func (b *Builder) IsUnique(n Node, columns ColumnSet) bool {
	b.Poll()
	switch x := n.(type) {
	case *Scan:
		fixed := WithConstantColumns(columns, x.Filter)
		return slices.ContainsFunc(ReadableIndexes(x.Table), func(ix *catalog.Index) bool {
			return ix.Unique && scanHasKey(x, ix, fixed)
		})
	case *Filter:
		return b.IsUnique(x.Input, WithConstantColumns(columns, x.Conditions))
	case *Sort:
		return b.IsUnique(x.Input, columns)
	case *Limit:
		n, known := ConstantLimit(x)
		return known && n <= 1 && !x.WithTies || b.IsUnique(x.Input, columns)
	case *LockRows:
		return b.IsUnique(x.Input, columns)
	case *With:
		return b.IsUnique(x.Input, columns)
	case *Window:
		return b.IsUnique(x.Input, columns)
	case *Project:
		below := columns.Clone()
		for _, i := range x.Items {
			if v, ok := i.Value.(*Variable); ok && columns.Has(i.ID) {
				below.Add(v.ID)
			}
		}
		return b.IsUnique(x.Input, below)
	case *Aggregate:
		return len(x.GroupingSets) == 0 && ColumnSetOf(x.GroupBy...).SubsetOf(columns)
	case *DistinctRows:
		return ColumnSetOf(x.On...).SubsetOf(columns) || b.IsUnique(x.Input, columns)
	case *Values:
		return len(x.Rows) <= 1
	case *SetOperation:
		return !x.All && ColumnSetOf(x.Columns...).SubsetOf(columns)
	case *JoinGroup:
		return b.joinsUniquely(x.Members, x.On, columns)
	case *Join:
		switch {
		case x.Kind == Semi || x.Kind == Anti:
			return b.IsUnique(x.Left, columns)
		case x.Kind == Inner:
			return b.joinsUniquely([]Node{x.Left, x.Right}, x.On, columns)
		case x.Kind == Left && b.IsUnique(x.Left, columns):
			// The left row is known, and with it what it is compared with.
			known := columns.Clone()
			known.AddAll(x.Left.Output())
			return b.IsUnique(x.Right, EqualTo(known, x.On))
		}
	}
	return false
}

// scanHasKey reports whether columns have all of a unique index, without NULLs.
func scanHasKey(x *Scan, ix *catalog.Index, columns ColumnSet) bool {
	return !slices.ContainsFunc(ix.Columns, func(k catalog.IndexColumn) bool {
		id := FindColumn(x.Columns, k.Column)
		return id == 0 || !columns.Has(id) || !ColumnNeverNull(x, id) && !comparedWithConstant(x.Filter, id)
	})
}

func comparedWithConstant(conditions []Scalar, id ColumnID) bool {
	return WithConstantColumns(ColumnSet{}, conditions).Has(id)
}

// joinsUniquely is IsUnique for inner joins: one input after the other is known
// as a row, and with it what equals its columns.
func (b *Builder) joinsUniquely(inputs []Node, on []Scalar, columns ColumnSet) bool {
	known := EqualTo(columns, on)
	left := slices.Clone(inputs)
	for len(left) > 0 {
		i := slices.IndexFunc(left, func(in Node) bool { return b.IsUnique(in, known) })
		if i < 0 {
			return false
		}
		known = known.Clone()
		known.AddAll(left[i].Output())
		known = EqualTo(known, on)
		left = slices.Delete(left, i, i+1)
	}
	return true
}

// EqualTo adds the columns that conditions make equal to some.
func EqualTo(columns ColumnSet, on []Scalar) ColumnSet {
	out := columns.Clone()
	for changed := true; changed; {
		changed = false
		for _, c := range on {
			e := ParseEquality(c)
			if e == nil || e.Right == nil {
				continue
			}
			if l, r := out.Has(e.Left.ID), out.Has(e.Right.ID); l != r {
				out.Add(e.Left.ID)
				out.Add(e.Right.ID)
				changed = true
			}
		}
	}
	return out
}

// Determines reports whether all rows of a node that agree in some columns have one
// value in another.
func (b *Builder) Determines(n Node, columns ColumnSet, id ColumnID) bool {
	b.Poll()
	if columns.Has(id) {
		return true
	}
	switch x := n.(type) {
	case *Scan:
		fixed := WithConstantColumns(columns, x.Filter)
		return ContainsColumn(x.Columns, id) &&
			slices.ContainsFunc(ReadableIndexes(x.Table), func(ix *catalog.Index) bool {
				return ix.Unique && scanHasKey(x, ix, fixed)
			})
	case *Project:
		below := columns.Clone()
		for _, i := range x.Items {
			if v, ok := i.Value.(*Variable); ok && columns.Has(i.ID) {
				below.Add(v.ID)
			}
		}
		for _, i := range x.Items {
			if i.ID == id {
				used := ColumnsOf(i.Value)
				_, plain := i.Value.(*Variable)
				return !IsVolatile(i.Value) && !slices.ContainsFunc(used.IDs(), func(u ColumnID) bool {
					// Of the equal numerics 1.0 and 1.00 an expression may make different values.
					return !plain && below.Has(u) && !EqualityIsIdentity(b.TypeOf(u)) ||
						!b.Determines(x.Input, below, u)
				})
			}
		}
		return b.Determines(x.Input, below, id)
	case *Join:
		return b.Determines(x.Left, columns, id) && (x.Kind != Right && x.Kind != Full || hasRow(x.Left, columns)) ||
			b.Determines(x.Right, columns, id) && (x.Kind != Left && x.Kind != Full || hasRow(x.Right, columns))
	case *Filter, *Sort, *Limit, *LockRows, *JoinGroup:
		return slices.ContainsFunc(n.Inputs(), func(in Node) bool { return b.Determines(in, columns, id) })
	}
	return false
}

// hasRow reports whether columns tell a row of a node from the NULLs that an outer join
// has in its place.
func hasRow(n Node, columns ColumnSet) bool {
	return slices.ContainsFunc(n.Output(), func(id ColumnID) bool { return columns.Has(id) && ColumnNeverNull(n, id) })
}

func ColumnNeverNull(n Node, id ColumnID) bool {
	switch x := n.(type) {
	case *Scan:
		for _, c := range x.Columns {
			if c.ID == id {
				column := x.Table.Column(c.Column)
				return column != nil && (column.NeverNull() || x.Table.Primary.IsKeyColumn(c.Column))
			}
		}
		return false
	case *Project:
		for _, i := range x.Items {
			if i.ID == id {
				if v, ok := i.Value.(*Variable); ok {
					return ColumnNeverNull(x.Input, v.ID)
				}
				k, ok := i.Value.(*Constant)
				return ok && !k.Value.Null
			}
		}
		return ColumnNeverNull(x.Input, id)
	case *Filter:
		for _, c := range x.Conditions {
			if t, ok := c.(*IsNull); ok && t.Negated {
				if v, ok := t.Argument.(*Variable); ok && v.ID == id {
					return true
				}
			}
		}
		return ColumnNeverNull(x.Input, id)
	case *Join:
		left := slices.Contains(x.Left.Output(), id)
		switch x.Kind {
		case Inner:
			if left {
				return ColumnNeverNull(x.Left, id)
			}
			return ColumnNeverNull(x.Right, id)
		case Left, Semi, Anti:
			return left && ColumnNeverNull(x.Left, id)
		}
		return false
	case *Sort:
		return ColumnNeverNull(x.Input, id)
	case *DistinctRows:
		return ColumnNeverNull(x.Input, id)
	case *Limit:
		return ColumnNeverNull(x.Input, id)
	}
	return false
}

// ReadableIndexes are the primary index and those that readers may use whatever rows
// they look for; see indexesFor.
func ReadableIndexes(t *catalog.Table) []*catalog.Index {
	indexes := []*catalog.Index{&t.Primary}
	for _, ix := range t.PublicIndexes() {
		if ix.Predicate == 0 && !ix.AfterSnapshot {
			indexes = append(indexes, ix)
		}
	}
	return indexes
}

// ConstantLimit is the number of rows that a Limit reads, if it is known.
func ConstantLimit(x *Limit) (int64, bool) {
	total := int64(0)
	for _, s := range []Scalar{x.Count, x.Offset} {
		if s == nil {
			if s == x.Count {
				return 0, false
			}
			continue
		}
		k, ok := s.(*Constant)
		if !ok || k.Value.Null || k.Value.I < 0 || k.Value.I > math.MaxInt32 {
			return 0, false
		}
		total += k.Value.I
	}
	return total, true
}

// IndexHas reports whether an index's entries hold a column: see
// rowenc.Layout.Contains.
func IndexHas(t *catalog.Table, ix *catalog.Index, column catalog.ColumnID) bool {
	return ix.Encoding == catalog.PrimaryEncoding || ix.IsKeyColumn(column) || slices.Contains(ix.Stored, column) ||
		t.Primary.IsKeyColumn(column)
}
