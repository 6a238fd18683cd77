package plan

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
)

// IsUnique reports whether columns are known to contain a key of n, so that no two of its rows agree in all of them.
// NULLs count as equal to each other. For an empty set, it reports whether n yields at most one row.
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
		return (known && n <= 1 && !x.WithTies) || b.IsUnique(x.Input, columns)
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
		case x.Kind == Inner && !x.Lateral:
			return b.joinsUniquely([]Node{x.Left, x.Right}, x.On, columns)
		case (x.Kind == Left || x.Kind == Inner) && b.IsUnique(x.Left, columns):
			// The columns determine the left row, and therefore also the right columns that the join equates with it.
			// A key of a lateral input says nothing before that, because it holds only within one run of the input.
			known := columns.Clone()
			known.AddAll(x.Left.Output())
			return b.IsUnique(x.Right, WithEqualColumns(known, x.On))
		}
	}
	return false
}

// scanHasKey reports whether columns include all key columns of ix, and none of these can be NULL in the scan's rows.
func scanHasKey(x *Scan, ix *catalog.Index, columns ColumnSet) bool {
	return !slices.ContainsFunc(ix.Columns, func(k catalog.IndexColumn) bool {
		id := FindColumn(x.Columns, k.Column)
		return id == 0 || !columns.Has(id) || (!ColumnNeverNull(x, id) && !comparedWithConstant(x.Filter, id))
	})
}

func comparedWithConstant(conditions []Scalar, id ColumnID) bool {
	return WithConstantColumns(ColumnSet{}, conditions).Has(id)
}

// joinsUniquely is IsUnique for the inner join of inputs under the conditions in the parameter on. It starts with the
// given columns as known. If the known columns contain a key of one input, they determine that input's row, so all its
// columns become known, as do the columns that the conditions equate with them. The given columns are a key of the join
// if repeating this step determines every input.
func (b *Builder) joinsUniquely(inputs []Node, on []Scalar, columns ColumnSet) bool {
	known := WithEqualColumns(columns, on)
	left := slices.Clone(inputs)
	for len(left) > 0 {
		i := slices.IndexFunc(left, func(in Node) bool { return b.IsUnique(in, known) })
		if i < 0 {
			return false
		}
		known = known.Clone()
		known.AddAll(left[i].Output())
		known = WithEqualColumns(known, on)
		left = slices.Delete(left, i, i+1)
	}
	return true
}

// WithEqualColumns returns a copy of columns that also has every column which the conditions equate with one of them,
// directly or transitively.
func WithEqualColumns(columns ColumnSet, on []Scalar) ColumnSet {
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

// Determines reports whether the column id is functionally dependent on columns: all rows of n that agree in columns
// also agree in id.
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
					// An expression can give different results for equal values, such as the numerics 1.0 and 1.00.
					return (!plain && below.Has(u) && !EqualityIsIdentity(b.TypeOf(u))) ||
						!b.Determines(x.Input, below, u)
				})
			}
		}
		return b.Determines(x.Input, below, id)
	case *Join:
		holdsIn := func(side Node, nullExtended bool) bool {
			return b.Determines(side, columns, id) && (!nullExtended || hasNonNullColumn(side, columns))
		}
		extendsLeft, extendsRight := x.Kind == Right || x.Kind == Full, x.Kind == Left || x.Kind == Full
		return holdsIn(x.Left, extendsLeft) || (!x.Lateral && holdsIn(x.Right, extendsRight))
	case *Filter, *Sort, *Limit, *LockRows, *JoinGroup:
		return slices.ContainsFunc(n.Inputs(), func(in Node) bool { return b.Determines(in, columns, id) })
	}
	return false
}

// hasNonNullColumn reports whether the given columns include an output column of n that is never NULL. Such a column
// distinguishes a real row of n from the row of NULLs that an outer join supplies in its place.
func hasNonNullColumn(n Node, columns ColumnSet) bool {
	return slices.ContainsFunc(n.Output(), func(id ColumnID) bool { return columns.Has(id) && ColumnNeverNull(n, id) })
}

// ColumnNeverNull reports whether a column is known not to be NULL in any row of the logical node n.
func ColumnNeverNull(n Node, id ColumnID) bool {
	switch x := n.(type) {
	case *Scan:
		for _, c := range x.Columns {
			if c.ID == id {
				column := x.Table.Column(c.Column)
				return column != nil &&
					(column.NeverNull() || (x.Table.Primary.IsKeyColumn(c.Column) && !x.Table.StoresAggregateStates()))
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

// ReadableIndexes returns the B-trees that any query may read: the primary index, and the public indexes that are not
// partial and exist in the transaction's snapshot.
func ReadableIndexes(t *catalog.Table) []*catalog.Index {
	indexes := []*catalog.Index{&t.Primary}
	for _, ix := range t.PublicIndexes() {
		if ix.Predicate == 0 && !ix.AfterSnapshot && ix.IsOrdered() {
			indexes = append(indexes, ix)
		}
	}
	return indexes
}

// ConstantLimit returns the number of rows that a Limit reads, which is Count plus Offset. It returns false if that is
// not known during planning.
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

// IndexContains reports whether the entries of an index contain a column. See rowenc.Layout.Contains.
func IndexContains(t *catalog.Table, ix *catalog.Index, column catalog.ColumnID) bool {
	return ix.Encoding == catalog.PrimaryEncoding || ix.IsKeyColumn(column) || slices.Contains(ix.Stored, column) ||
		t.Primary.IsKeyColumn(column)
}

// NodeIsVolatile reports whether a tree calls a volatile function or has other side effects, such as row locks.
func NodeIsVolatile(n Node) bool { return CallsVolatile(n) || hasSideEffects(n) }

// CallsVolatile reports whether a tree calls a volatile function, in an expression or as a source of rows.
func CallsVolatile(n Node) bool {
	return AnyNodeScalar(n, IsVolatile) || anyNodeFunction(n, isVolatileFunction)
}

func hasSideEffects(n Node) bool {
	return !n.Properties().Has(Pure) || slices.ContainsFunc(n.Inputs(), hasSideEffects)
}
