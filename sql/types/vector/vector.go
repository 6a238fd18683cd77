// Package vector defines the columnar batches that the executor's operators exchange. A batch has up to Size rows. Each
// column is a slice of its type family's Go type with a NULL bitmap, and a selection vector lists the rows that have
// not been filtered out (Boncz et al., "MonetDB/X100", CIDR 2005).
//
// A batch belongs to the operator that returned it, and is valid until that operator is asked for the next one. A
// consumer must copy the values that it keeps. Nothing in this package is safe for concurrent use.
package vector

import (
	"math"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/types"
)

// Size is the maximum number of rows in a batch.
const Size = 1024

// MaxBytes is the size of variable-length values at which the producer of a batch stops adding rows.
const MaxBytes = 8 << 20

// Vector is one column of a batch. The family of its type determines which slice holds the values. Values at NULL
// positions are undefined, and Refs may be nil there.
type Vector struct {
	Type *types.T
	// HasNulls is false only if no bit of the bitmap is set.
	HasNulls bool
	nulls    [Size / 64]uint64

	Ints     []int64   // BoolFamily (0, 1), IntFamily
	Floats   []float64 // FloatFamily
	Strings  []string  // BytesFamily, UnknownFamily, VoidFamily
	Decimals []Decimal // DecimalFamily; see Numeric
	Refs     []any     // all other families, as in Datum.Ref; Large numerics
}

// New returns a vector of Size zero values, none of which is NULL.
func New(t *types.T) *Vector {
	v := &Vector{}
	v.Reset(t)
	return v
}

// Reset gives the vector type t and capacity for a full batch of Size values, and clears its NULLs.
func (v *Vector) Reset(t *types.T) { v.Prepare(t, Size) }

// Prepare gives the vector type t and capacity for at least n values, and clears its NULLs. n must not exceed Size. The
// values are undefined afterwards. Short batches, such as those of point queries, do not allocate Size values.
func (v *Vector) Prepare(t *types.T, n int) {
	v.Type = t
	v.ClearNulls()
	switch t.Family {
	case types.BoolFamily, types.IntFamily:
		if len(v.Ints) < n {
			v.Ints = make([]int64, roundCapacity(n))
		}
	case types.FloatFamily:
		if len(v.Floats) < n {
			v.Floats = make([]float64, roundCapacity(n))
		}
	case types.DecimalFamily:
		if len(v.Decimals) < n {
			v.Decimals = make([]Decimal, roundCapacity(n))
		}
	case types.IntervalFamily, types.ArrayFamily, types.TupleFamily, types.RangeFamily, types.MultirangeFamily:
		if len(v.Refs) < n {
			v.Refs = make([]any, roundCapacity(n))
		}
	default:
		if len(v.Strings) < n {
			v.Strings = make([]string, roundCapacity(n))
		}
	}
}

// Grow ensures capacity for at least n values, at most Size, and preserves the existing ones. It never shrinks the
// vector.
func (v *Vector) Grow(n int) {
	old := *v
	v.Prepare(v.Type, n)
	v.CopyNulls(&old)
	copy(v.Ints, old.Ints)
	copy(v.Floats, old.Floats)
	copy(v.Strings, old.Strings)
	copy(v.Decimals, old.Decimals)
	copy(v.Refs, old.Refs)
}

// roundCapacity rounds a number of values up to one of three size classes.
func roundCapacity(n int) int {
	switch {
	case n <= 4:
		return 4
	case n <= 64:
		return 64
	default:
		return Size
	}
}

// ClearNulls marks all values as not NULL.
func (v *Vector) ClearNulls() {
	if v.HasNulls {
		clear(v.nulls[:])
		v.HasNulls = false
	}
}

// Null reports whether value i is NULL.
func (v *Vector) Null(i int) bool { return v.HasNulls && v.nulls[i>>6]&(1<<(i&63)) != 0 }

// SetNull makes value i NULL.
func (v *Vector) SetNull(i int) {
	v.HasNulls = true
	v.nulls[i>>6] |= 1 << (i & 63)
}

// UnsetNull makes value i not NULL.
func (v *Vector) UnsetNull(i int) { v.nulls[i>>6] &^= 1 << (i & 63) }

// CopyNulls replaces the vector's NULL bitmap with that of from.
func (v *Vector) CopyNulls(from *Vector) {
	if !from.HasNulls {
		v.ClearNulls()
		return
	}
	v.HasNulls = true
	v.nulls = from.nulls
}

// UnionNulls makes exactly those values NULL that are NULL in a or in b.
func (v *Vector) UnionNulls(a, b *Vector) {
	v.CopyNulls(a)
	if !b.HasNulls {
		return
	}
	v.HasNulls = true
	for i := range v.nulls {
		v.nulls[i] |= b.nulls[i]
	}
}

// SetAllNull makes all values NULL.
func (v *Vector) SetAllNull() {
	v.HasNulls = true
	for i := range v.nulls {
		v.nulls[i] = math.MaxUint64
	}
}

// Datum returns value i.
func (v *Vector) Datum(i int) types.Datum {
	if v.Null(i) {
		return types.DNull
	}
	switch v.Type.Family {
	case types.BoolFamily, types.IntFamily:
		return types.Datum{I: v.Ints[i]}
	case types.FloatFamily:
		return types.Float(v.Floats[i])
	case types.DecimalFamily, types.IntervalFamily, types.ArrayFamily, types.TupleFamily, types.RangeFamily,
		types.MultirangeFamily:
		return types.Datum{Ref: v.Ref(i)}
	default:
		return types.Datum{S: v.Strings[i]}
	}
}

// Set sets value i to d, which must have the vector's type.
func (v *Vector) Set(i int, d types.Datum) {
	if d.Null {
		v.SetNull(i)
		return
	}
	if v.HasNulls {
		v.UnsetNull(i)
	}
	switch v.Type.Family {
	case types.BoolFamily, types.IntFamily:
		v.Ints[i] = d.I
	case types.FloatFamily:
		v.Floats[i] = math.Float64frombits(uint64(d.I))
	case types.DecimalFamily, types.IntervalFamily, types.ArrayFamily, types.TupleFamily, types.RangeFamily,
		types.MultirangeFamily:
		v.SetRef(i, d.Ref)
	default:
		v.Strings[i] = d.S
	}
}

// Copy copies value i of from to position to of v. The vectors must have the same type family.
func (v *Vector) Copy(to int, from *Vector, i int) {
	if from.Null(i) {
		v.SetNull(to)
		return
	}
	if v.HasNulls {
		v.UnsetNull(to)
	}
	switch v.Type.Family {
	case types.BoolFamily, types.IntFamily:
		v.Ints[to] = from.Ints[i]
	case types.FloatFamily:
		v.Floats[to] = from.Floats[i]
	case types.DecimalFamily:
		v.Decimals[to] = from.Decimals[i]
		if v.Decimals[to].Scale == Large {
			v.setLarge(to, from.Refs[i])
		}
	case types.IntervalFamily, types.ArrayFamily, types.TupleFamily, types.RangeFamily, types.MultirangeFamily:
		v.Refs[to] = from.Refs[i]
	default:
		v.Strings[to] = from.Strings[i]
	}
}

// Gather copies value source[i] of from to position i of v, for the first n positions in selection, or for 0 to n-1 if
// selection is nil. The vectors must have the same type family.
func (v *Vector) Gather(from *Vector, source, selection []int32, n int) {
	if selection != nil || from.HasNulls {
		for k := range n {
			i := k
			if selection != nil {
				i = int(selection[k])
			}
			v.Copy(i, from, int(source[i]))
		}
		return
	}
	source = source[:n]
	switch v.Type.Family {
	case types.BoolFamily, types.IntFamily:
		for i, at := range source {
			v.Ints[i] = from.Ints[at]
		}
	case types.FloatFamily:
		for i, at := range source {
			v.Floats[i] = from.Floats[at]
		}
	case types.DecimalFamily, types.IntervalFamily, types.ArrayFamily, types.TupleFamily, types.RangeFamily,
		types.MultirangeFamily:
		for i, at := range source {
			v.Copy(i, from, int(at))
		}
	default:
		for i, at := range source {
			v.Strings[i] = from.Strings[at]
		}
	}
}

// Ref returns value i, for the type families that use Datum.Ref.
func (v *Vector) Ref(i int) any {
	if v.Type.Family == types.DecimalFamily {
		return v.Numeric(i)
	}
	return v.Refs[i]
}

// SetRef sets value i, for the type families that use Datum.Ref.
func (v *Vector) SetRef(i int, ref any) {
	if v.Type.Family == types.DecimalFamily {
		v.SetNumeric(i, ref.(*apd.Decimal))
		return
	}
	v.Refs[i] = ref
}

// Batch is a set of rows, stored by column.
type Batch struct {
	Columns []*Vector
	// Length is the number of rows. If there is a Selection, it counts the selected rows.
	Length int
	// Selection lists the positions of the rows in the vectors, in ascending order. If it is nil, the rows are at the
	// first Length positions.
	Selection []int32
}

// NewBatch returns an empty batch with a vector for each type.
func NewBatch(columns []*types.T) *Batch {
	b := &Batch{Columns: make([]*Vector, len(columns))}
	for i, t := range columns {
		b.Columns[i] = New(t)
	}
	return b
}

// Row returns the position in the vectors of the batch's row n.
func (b *Batch) Row(n int) int {
	if b.Selection != nil {
		return int(b.Selection[n])
	}
	return n
}

// End returns the position after the batch's last row.
func (b *Batch) End() int {
	if b.Selection != nil && b.Length > 0 {
		return int(b.Selection[b.Length-1]) + 1
	}
	return b.Length
}

// Reset empties the batch.
func (b *Batch) Reset() {
	b.Length, b.Selection = 0, nil
	for _, c := range b.Columns {
		c.ClearNulls()
	}
}
