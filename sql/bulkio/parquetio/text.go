package parquetio

import (
	"encoding/hex"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"time"

	"github.com/cockroachdb/apd/v3"
	"github.com/google/uuid"
	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"

	"github.com/cairndb/cairn/sql/types"
)

// printerOf returns a function that prints values of a Parquet type as input for a SQL type, or nil if there is none.
// The types are defined in LogicalTypes.md of Apache's parquet-format.
func printerOf(from parquet.Type, to *types.T) func(parquet.Value) string {
	var logical format.LogicalTypeValue
	if l := from.LogicalType(); l != nil {
		logical = l.Value
	}
	switch l := logical.(type) {
	case *format.DecimalType:
		if l.Scale < 0 || l.Scale > 1000 {
			return nil
		}
		return func(v parquet.Value) string { return decimalText(v, l.Scale) }
	case *format.UUIDType:
		return func(v parquet.Value) string { return uuid.UUID(v.ByteArray()).String() }
	case *format.DateType:
		return func(v parquet.Value) string {
			return instantText(integerOf(v), math.MaxInt32, time.Unix(integerOf(v)*secondsPerDay, 0), "")
		}
	case *format.TimeType:
		return func(v parquet.Value) string {
			d := time.Duration(integerOf(v)) * l.Unit.Value.Duration()
			rest := time.Time{}.Add(d).Format(":04:05.999999999" + zone(l.IsAdjustedToUTC))
			return fmt.Sprintf("%02d%s", d/time.Hour, rest) // The hour can be 24.
		}
	case *format.TimestampType:
		unit, layout := int64(l.Unit.Value.Duration()), clockLayout+zone(l.IsAdjustedToUTC)
		return func(v parquet.Value) string {
			n, perSecond := v.Int64(), int64(time.Second)/unit
			return instantText(n, math.MaxInt64, time.Unix(n/perSecond, n%perSecond*unit), layout)
		}
	case *format.IntType:
		if !l.IsSigned {
			return func(v parquet.Value) string {
				return strconv.FormatUint(v.Uint64()&(math.MaxUint64>>(64-l.BitWidth)), 10)
			}
		}
	case nil, *format.StringType, *format.EnumType, *format.JsonType, *format.NullType:
	default:
		return nil
	}
	return func(v parquet.Value) string { return physicalText(v, to) }
}

const clockLayout = " 15:04:05.999999999"

func zone(adjustedToUTC bool) string {
	if adjustedToUTC {
		return "-07"
	}
	return ""
}

func integerOf(v parquet.Value) int64 {
	if v.Kind() == parquet.Int32 {
		return int64(v.Int32())
	}
	return v.Int64()
}

func physicalText(v parquet.Value, to *types.T) string {
	switch v.Kind() {
	case parquet.Boolean:
		return strconv.FormatBool(v.Boolean())
	case parquet.Int32, parquet.Int64:
		return strconv.FormatInt(integerOf(v), 10)
	case parquet.Float:
		return strconv.FormatFloat(float64(v.Float()), 'f', -1, 32)
	case parquet.Double:
		return strconv.FormatFloat(v.Double(), 'f', -1, 64)
	case parquet.Int96: // Spark and Impala write timestamps as nanoseconds and a Julian day.
		const julianEpoch = 2440588
		n := v.Int96()
		t := time.Unix((int64(n[2])-julianEpoch)*secondsPerDay, int64(n[1])<<32|int64(n[0]))
		return calendarText(t, clockLayout+zone(true))
	}
	if to.OID == types.ByteaOID {
		return `\x` + hex.EncodeToString(v.ByteArray())
	}
	return string(v.ByteArray())
}

// instantText prints t, unless the stored number n stands for an infinite value.
func instantText(n, infinite int64, t time.Time, clock string) string {
	switch {
	case n >= infinite:
		return "infinity"
	case n <= -infinite:
		return "-infinity"
	}
	return calendarText(t, clock)
}

// calendarText prints a date, followed by the time in the layout clock.
func calendarText(t time.Time, clock string) string {
	year, era := t.UTC().Year(), ""
	if year <= 0 {
		year, era = 1-year, " BC"
	}
	return fmt.Sprintf("%04d%s%s", year, t.UTC().Format("-01-02"+clock), era)
}

func decimalText(v parquet.Value, scale int32) string {
	if v.Kind() == parquet.Int32 || v.Kind() == parquet.Int64 {
		return apd.New(integerOf(v), -scale).Text('f')
	}
	data := v.ByteArray()
	n := new(big.Int).SetBytes(data)
	if len(data) > 0 && data[0] >= 0x80 {
		n.Sub(n, modulus(len(data)))
	}
	return apd.NewWithBigInt(new(apd.BigInt).SetMathBigInt(n), -scale).Text('f')
}
