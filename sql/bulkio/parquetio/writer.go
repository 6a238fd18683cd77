// Package parquetio converts between batches of SQL values and Apache Parquet files, as package copyio does for the
// formats of COPY. docs/reference/import-export.md lists the mapping of types.
package parquetio

import (
	"encoding/binary"
	"io"
	"math"
	"math/big"
	"slices"

	"github.com/cockroachdb/apd/v3"
	"github.com/parquet-go/parquet-go"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/sql/types/vector"
)

// Parquet counts time from 1970, and PostgreSQL from 2000. Infinite dates and timestamps are the largest integer and
// its negative, as in DuckDB.
const (
	epochDays     = 10957
	secondsPerDay = 86400
	epochMicros   = epochDays * secondsPerDay * 1e6
)

// Writer writes a Parquet file with one row group, which it holds in memory until End.
type Writer struct {
	out      *parquet.GenericWriter[any]
	names    []string
	encoders []encoder
	rows     [1]parquet.Row
}

// encoder converts a datum that is not NULL, or returns false if Parquet cannot represent it.
type encoder func(types.Datum) (parquet.Value, bool)

// orderedGroup keeps the columns in their order, whereas parquet.Group sorts them by name.
type orderedGroup struct {
	parquet.Group
	fields []parquet.Field
}

func (g orderedGroup) Fields() []parquet.Field { return g.fields }

// NewWriter begins a file. The error is 42701 if two columns have the same name.
func NewWriter(c *types.Context, out io.Writer, names []string, columns []*types.T) (*Writer, error) {
	if len(names) == 0 {
		return nil, pgerror.Unsupported("a Parquet file without columns")
	}
	w, root := &Writer{names: names}, orderedGroup{Group: parquet.Group{}}
	for i, name := range names {
		if slices.Contains(names[:i], name) {
			return nil, pgerror.Newf(pgerror.DuplicateColumn, "column %q specified more than once", name)
		}
		node, encode := encoderOf(c, columns[i])
		root.Group[name], w.encoders = parquet.Optional(node), append(w.encoders, encode)
		root.fields = append(root.fields, parquet.Group{name: root.Group[name]}.Fields()...)
	}
	w.out = parquet.NewGenericWriter[any](out, parquet.NewSchema("row", root), parquet.Compression(&parquet.Snappy))
	return w, nil
}

// Row writes row number at of a batch. positions holds the index in the batch of each column.
func (w *Writer) Row(b *vector.Batch, at int, positions []int) error {
	row := w.rows[0][:0]
	for i, position := range positions {
		if b.Columns[position].Null(at) {
			row = append(row, parquet.NullValue().Level(0, 0, i))
			continue
		}
		value, ok := w.encoders[i](b.Columns[position].Datum(at))
		if !ok {
			return pgerror.Newf(pgerror.NumericValueOutOfRange, "Parquet cannot represent a value of column %q",
				w.names[i]).WithHint("Export a query that casts the column to text.")
		}
		row = append(row, value.Level(0, 1, i))
	}
	w.rows[0] = row
	_, err := w.out.WriteRows(w.rows[:])
	return err
}

// End completes the file.
func (w *Writer) End() error { return w.out.Close() }

func encoderOf(c *types.Context, t *types.T) (parquet.Node, encoder) {
	type value = parquet.Value
	integer := func(d types.Datum) (value, bool) { return parquet.Int64Value(d.I), true }
	switch t.OID {
	case types.Boolean.OID:
		return parquet.Leaf(parquet.BooleanType),
			func(d types.Datum) (value, bool) { return parquet.BooleanValue(d.Bool()), true }
	case types.Int2OID, types.Int4OID:
		return parquet.Int(8 * int(t.Size)),
			func(d types.Datum) (value, bool) { return parquet.Int32Value(int32(d.I)), true }
	case types.Int8OID:
		return parquet.Int(64), integer
	case types.Float4OID:
		return parquet.Leaf(parquet.FloatType),
			func(d types.Datum) (value, bool) { return parquet.FloatValue(float32(d.Float())), true }
	case types.Float8OID:
		return parquet.Leaf(parquet.DoubleType),
			func(d types.Datum) (value, bool) { return parquet.DoubleValue(d.Float()), true }
	case types.ByteaOID:
		return parquet.Leaf(parquet.ByteArrayType),
			func(d types.Datum) (value, bool) { return parquet.ByteArrayValue([]byte(d.S)), true }
	case types.UUIDOID:
		return parquet.UUID(), func(d types.Datum) (value, bool) {
			data, err := types.AppendBinary(nil, t, d)
			return parquet.FixedLenByteArrayValue(data), err == nil
		}
	case types.DateOID:
		return parquet.Date(), encodeDate
	case types.TimeOID:
		return parquet.TimeAdjusted(parquet.Microsecond, false), integer
	case types.Timestamp.OID, types.TimestampTZ.OID:
		return parquet.TimestampAdjusted(parquet.Microsecond, t.OID == types.TimestampTZ.OID), encodeTimestamp
	case types.NumericOID:
		if precision, scale := int(t.Typmod-4)>>16, int(t.Typmod-4)&0xffff; scale <= precision && precision <= 38 {
			return parquet.Decimal(scale, precision, parquet.FixedLenByteArrayType(decimalBytes)),
				func(d types.Datum) (value, bool) { return encodeDecimal(d.Decimal(), scale) }
		}
	}
	node := parquet.String()
	if t.OID == types.JSONOID || t.OID == types.JSONBOID {
		node = parquet.JSON()
	}
	text := []byte{}
	return node, func(d types.Datum) (value, bool) {
		text = types.AppendText(text[:0], c, t, d)
		return parquet.ByteArrayValue(text), true
	}
}

func encodeDate(d types.Datum) (parquet.Value, bool) {
	data, err := types.AppendBinary(nil, types.Date, d)
	if err != nil {
		return parquet.Value{}, false
	}
	days := int32(binary.BigEndian.Uint32(data))
	if days != math.MaxInt32 && days != math.MinInt32 {
		days += epochDays
	}
	return parquet.Int32Value(max(days, -math.MaxInt32)), true
}

func encodeTimestamp(d types.Datum) (parquet.Value, bool) {
	if d.I == datetime.Infinity || d.I == datetime.NegativeInfinity {
		return parquet.Int64Value(max(d.I, -math.MaxInt64)), true
	}
	return parquet.Int64Value(d.I + epochMicros), d.I < math.MaxInt64-epochMicros
}

// decimalBytes hold 38 digits, which is the most that other systems read.
const decimalBytes = 16

// encodeDecimal returns d times 10 to the power of scale, in big-endian two's complement.
func encodeDecimal(d *apd.Decimal, scale int) (parquet.Value, bool) {
	shift := int64(d.Exponent) + int64(scale)
	n := new(big.Int).Exp(big.NewInt(10), big.NewInt(shift), nil)
	if n.Mul(n, d.Coeff.MathBigInt()); d.Form != apd.Finite || shift < 0 || n.BitLen() >= 8*decimalBytes {
		return parquet.Value{}, false
	}
	if d.Sign() < 0 {
		n.Sub(modulus(decimalBytes), n)
	}
	return parquet.FixedLenByteArrayValue(n.FillBytes(make([]byte, decimalBytes))), true
}

// modulus returns the number of values that some bytes can have.
func modulus(bytes int) *big.Int { return new(big.Int).Lsh(big.NewInt(1), uint(8*bytes)) }
