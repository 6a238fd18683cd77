package plan

import (
	"encoding/binary"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/table/partition"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// A statement on a partitioned table, or on a table with children, is planned for the result of
// catalog.Table.AsHierarchy. Its plan mentions none of the tables that store the rows, which are called members, so
// its cost does not depend on their number. The executor has a member planned when it first reads or writes it:
//
//   - A Scan of a hierarchy becomes an Append, and each member gets its own access path.
//   - An Insert, Update or Delete of a hierarchy is a template, from which the binder derives one for each member.
//
// A member's plan uses the column IDs of the statement's plan, and adds its own after those.

// Append reads the members of a hierarchy.
type Append struct {
	Estimate
	Origin
	// Table, Columns and Filter are those of the Scan.
	Table   *catalog.Table
	Columns []TableColumn
	Filter  []Scalar
	// Pruning has sets of partition keys, each of which contains those of all rows that can pass Filter.
	Pruning []KeySet
	// Order is the order of each member's rows and of the result. Unless Merge is set, the partitions are read one
	// after the other in the order of their bounds, or in the opposite order if Reverse is set.
	Order          []OrderKey
	Merge, Reverse bool
	// Fraction is the part of the rows that the consumer is expected to read. Limit is as in Scan.
	Fraction float64
	Limit    int64
	// Nearest, if set, lets each member omit all but its nearest rows.
	Nearest *NearestRows
	// Members are planned in advance only for EXPLAIN. They are those that remain after pruning by constants, and have
	// the IDs in MemberIDs.
	Members   []Node
	MemberIDs []catalog.ID
	// Accesses describes the plans of a sample of the members, beginning with the largest.
	Accesses []Access
}

// Output implements Node.
func (n *Append) Output() []ColumnID { return TableColumnIDs(n.Columns) }

// Inputs implements Node.
func (n *Append) Inputs() []Node { return n.Members }

// InputColumns implements Node.
func (n *Append) InputColumns(int) ColumnSet { return ColumnSet{} }

// Properties implements Node.
func (n *Append) Properties() Properties { return Pure | NoExtraRows | NoRepeatedValues }

func (n *Append) ownColumns() []ColumnID { return n.Output() }

func (n *Append) mapped(m *mapper) Node {
	c := *n
	// The members are finished plans that evaluate the same conditions, so only the conditions are visited.
	c.Filter = m.list(n.Filter)
	c.Nearest = mapPointer(m, n.Nearest, func(r NearestRows) NearestRows {
		return NearestRows{m.scalar(r.Distance), m.scalar(r.Count), m.scalar(r.Offset)}
	})
	c.Pruning, c.Members, c.MemberIDs = nil, nil, nil
	return ifChanged(m, n, &c)
}

// NearestRows has the fields of a Nearest that do not depend on an index.
type NearestRows struct{ Distance, Count, Offset Scalar }

// KeySet is a set of partition keys.
type KeySet struct {
	Spans []Span
	// AnyOf, if set, takes the place of Spans. It is an array of the possible values of the key's first column.
	AnyOf Scalar
}

// Partitions returns the partitions that n must read, in the order in which it does. value returns the value of an
// expression in Pruning, or false if that is unknown.
func (n *Append) Partitions(value func(Scalar) (types.Datum, bool)) ([]catalog.ID, error) {
	var sets [][]partition.Span
	for _, keys := range n.Pruning {
		var spans []partition.Span
		for i := range keys.Spans {
			if s, possible := keys.Spans[i].partitionKeys(value); possible {
				spans = append(spans, s)
			}
		}
		if keys.AnyOf != nil {
			array, known := value(keys.AnyOf)
			if !known {
				continue
			}
			for i := 0; !array.Null && i < len(array.Array().Elems); i++ {
				spans = append(spans, partition.Span{Equal: array.Array().Elems[i : i+1]})
			}
		}
		sets = append(sets, spans)
	}
	ids, err := partition.Prune(n.Table, sets...)
	ids = slices.DeleteFunc(ids, func(id catalog.ID) bool { return id == n.Table.Detaching() })
	if n.Reverse {
		slices.Reverse(ids)
	}
	return ids, err
}

// partitionKeys evaluates a span, and widens it where a value is unknown. It returns false if the span is empty.
func (s *Span) partitionKeys(value func(Scalar) (types.Datum, bool)) (keys partition.Span, possible bool) {
	for i, e := range s.Equal {
		d, known := value(e)
		if !known {
			return keys, true
		}
		if d.Null && (s.NullEqual == nil || !s.NullEqual[i]) {
			return keys, false
		}
		keys.Equal = append(keys.Equal, d)
	}
	possible = true
	limit := func(b *Bound) *partition.Limit {
		if b == nil {
			return nil
		}
		d, known := value(b.Value)
		if !known {
			return nil
		}
		possible = possible && !d.Null
		return &partition.Limit{Value: d, Inclusive: b.Inclusive}
	}
	keys.Low, keys.High = limit(s.Low), limit(s.High)
	return keys, possible
}

// MemberWrite asks for the plan that makes a statement's changes to one member of a hierarchy.
type MemberWrite struct {
	// Template is the statement's Insert, Update or Delete.
	Template Node
	// Columns are those of the template's input. The member's plan reads them from an Input node, and yields them with
	// the values that it has written.
	Columns []ColumnID
	Member  catalog.ID
	// Moved asks for the insertion of a row that an Update has removed from another partition.
	Moved bool
}

// TableOID returns the value of the column tableoid for the rows of a table.
func TableOID(t *catalog.Table) Scalar {
	return &Constant{Value: types.Int(int64(t.ID)), T: types.OIDType}
}

// RowKey returns the value of catalog.Hierarchy.RowKey for a row of t with the given primary key.
func RowKey(t *catalog.Table, primaryKey []Scalar) Scalar {
	layout := rowenc.NewLayout(t, &t.Primary)
	return InternalCall("row_key", 'i', types.Bytea, primaryKey,
		func(_ *types.Context, values []types.Datum) (types.Datum, error) {
			key, _, err := layout.AppendPartialKey(nil, values)
			return types.String(string(key)), err
		})
}

// PackRemainder returns the value of catalog.Hierarchy.Remainder for the values of some columns. Each is preceded by
// its length plus 1, or by 0 if it is NULL.
func PackRemainder(values []Scalar) Scalar {
	if len(values) == 0 {
		return &Constant{Value: types.String(""), T: types.Bytea}
	}
	return InternalCall("row_remainder", 'i', types.Bytea, values,
		func(_ *types.Context, datums []types.Datum) (types.Datum, error) {
			var packed []byte
			for i, d := range datums {
				packed = AppendRemainder(packed, values[i].Type(), d)
			}
			return types.String(string(packed)), nil
		})
}

// AppendRemainder appends one value in the format of PackRemainder.
func AppendRemainder(packed []byte, t *types.T, d types.Datum) []byte {
	if d.Null {
		return append(packed, 0)
	}
	value := rowenc.AppendValue(nil, t, d)
	return append(binary.AppendUvarint(packed, uint64(len(value)+1)), value...)
}

// UnpackRemainder returns the value number i, of type t, in a result of PackRemainder.
func UnpackRemainder(remainder Scalar, i int, t *types.T) Scalar {
	arguments := []Scalar{remainder, &Constant{Value: types.Int(int64(i)), T: types.Int4}}
	return InternalCall("remainder_column", 'i', t, arguments,
		func(_ *types.Context, arguments []types.Datum) (types.Datum, error) {
			packed := arguments[0].S
			for n := 0; ; n++ {
				length, width := binary.Uvarint([]byte(packed[:min(len(packed), binary.MaxVarintLen64)]))
				end := width + max(int(length)-1, 0)
				switch {
				case n < i:
					packed = packed[end:]
				case length == 0:
					return types.DNull, nil
				default:
					return rowenc.DecodeValue([]byte(packed[width:end]), t)
				}
			}
		})
}

// PruningValues returns the expressions for which Partitions can call its argument.
func (n *Append) PruningValues() (values []Scalar) {
	m := &mapper{onScalar: func(s Scalar) Scalar { values = append(values, s); return s }}
	for _, keys := range n.Pruning {
		if keys.AnyOf != nil {
			values = append(values, keys.AnyOf)
		}
		mapEach(m, keys.Spans, m.span)
	}
	return values
}
