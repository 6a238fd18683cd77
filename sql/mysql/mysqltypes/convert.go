package mysqltypes

import (
	"math"
	"math/big"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/decimal"
	"github.com/cairndb/cairn/sql/types/declaration"
)

// conversions implement CAST, and the implicit conversions that the binder inserts (sections 14.3 and 14.10).
var conversions = []function{
	{"as_signed", "i", anInteger, func(c *call) types.Datum { return types.Int(int64(c.castInteger(0))) }, plain},
	{"as_unsigned", "i", anUnsigned, func(c *call) types.Datum { return unsigned(c.castInteger(0)) }, plain},
	{"as_double", "d", aDouble, func(c *call) types.Datum { return types.Float(c.double(0)) }, plain},
	{"as_decimal", "n|ii", always(types.Numeric), asDecimal, plain},
	{"as_char", "s|i", func(a []*types.T) *types.T { return textOf(a[0]) }, asChar, plain},
	{"as_binary", "s|i", someBytes, asBinary, plain},
	{"as_date", "m", aDate, keepingZeroDate(dateDatum), plain},
	{"as_datetime", "m", datetimeLikeFirst, keepingZeroDate(datetimeDatum), plain},
	{"as_time", "t", durationLikeFirst, func(c *call) types.Datum { return c.durationDatum(c.duration(0)) }, plain},
	{"as_year", "i", anInteger, asYear, plain},
	{"stored_integer", "n", always(types.Numeric), storedInteger, plain},
	{"stored_year", "i", anInteger, storedYear, plain},
	{"stored_char", "s", func(a []*types.T) *types.T { return textOf(a[0]) }, storedString, plain},
	{"stored_binary", "s", someBytes, storedString, plain},
	{"stored_bits", "i", anInteger, storedBits, plain},
	{"as_json", "j", aJSON, asJSON, plain},
	{"json_of", "j", aJSON, func(c *call) types.Datum { return c.jsonDatum(c.jsonOf(0)) }, plain},
}

// BigintUnsigned is the type of arithmetic on unsigned integers, and Unsigned is its storage type.
var (
	BigintUnsigned = &declaration.Type{Name: "bigint", Unsigned: true}
	Unsigned       = DecimalOf(20, 0).WithDialect(BigintUnsigned)
)

var anUnsigned = always(Unsigned)

func unsigned(n uint64) types.Datum {
	d := new(apd.Decimal)
	d.Coeff.SetUint64(n)
	return types.Decimal(d)
}

func textOf(t *types.T) *types.T {
	if ClassOf(t) == String {
		return aString([]*types.T{t})
	}
	return Text
}

// text returns an argument as a string, or as bytes.
func (c *call) text(i int) string {
	t, d := c.types[i], c.values[i]
	switch class := c.class(i); class {
	case String, Binary, JSON:
		if t.OID == types.BPCharOID {
			return strings.TrimRight(d.S, " ")
		}
		return d.S
	case Integer:
		if d.I == 0 && t.Dialect.IsYear() {
			return "0000"
		}
		return strconv.FormatInt(d.I, 10)
	case Double:
		return formatDouble(d.Float(), t.OID == types.Float4OID)
	case Bits:
		return string(bitsAsNumber(d.S).FillBytes(make([]byte, (len(d.S)+7)/8)))
	case Date, Datetime:
		if c.isZeroDate(i) {
			return zeroDatetimeText[:len(formatDatetime(time.Time{}, class, fractionDigits(t)))]
		}
		return formatDatetime(c.datetime(i), class, fractionDigits(t))
	case Time:
		return formatDuration(c.duration(i), fractionDigits(t))
	}
	return t.Text(c.ctx, d)
}

// string returns a string result. Unless the result type is binary, invalid UTF-8 makes it NULL with a warning.
func (c *call) string(s string) types.Datum {
	if c.result.OID != types.ByteaOID && (!utf8.ValidString(s) || strings.IndexByte(s, 0) >= 0) {
		return c.warnAndReturnNull(
			Error(1300, pgerror.CharacterNotInRepertoire, "Invalid utf8mb4 character string: '%X'",
				s[:min(len(s), 32)]),
		)
	}
	return types.String(s)
}

func bitsAsNumber(digits string) *big.Int {
	n, _ := new(big.Int).SetString("0"+digits, 2)
	return n
}

// formatDouble formats a float in its shortest exact form, with an exponent if it is very large or small.
func formatDouble(f float64, single bool) string {
	digits := -1
	if single {
		f, _ = strconv.ParseFloat(strconv.FormatFloat(f, 'e', 5, 32), 64) // A FLOAT shows six digits.
	}
	if size := math.Abs(f); f == 0 || (size >= 1e-15 && size < 1e15) || math.IsNaN(f) || math.IsInf(f, 0) {
		return strconv.FormatFloat(f, 'f', digits, 64)
	}
	return strings.Replace(strconv.FormatFloat(f, 'e', digits, 64), "e+", "e", 1)
}

func digitsAt(s string, i int) int {
	for i < len(s) && s[i] >= '0' && s[i] <= '9' {
		i++
	}
	return i
}

// numberPrefix returns the number at the start of a string, or "" if there is none, and whether it is the whole string.
func numberPrefix(s string, integer bool) (number string, whole bool) {
	s = strings.TrimRight(strings.TrimLeft(s, " \t\n\r"), " ")
	begin := 0
	if s != "" && (s[0] == '-' || s[0] == '+') {
		begin++
	}
	end := digitsAt(s, begin)
	digits := end - begin
	if !integer && end < len(s) && s[end] == '.' {
		end = digitsAt(s, end+1)
		digits = end - begin - 1
	}
	if digits == 0 {
		return "", false
	}
	if exponent := end + 1; !integer && exponent < len(s) && s[end]|0x20 == 'e' {
		if s[exponent] == '-' || s[exponent] == '+' {
			exponent++
		}
		if after := digitsAt(s, exponent); after > exponent {
			end = after
		}
	}
	return s[:end], end == len(s)
}

func truncatedValue(kind, text string) *pgerror.Error {
	return Error(1292, pgerror.InvalidTextRepresentation, "Truncated incorrect %s value: '%s'", kind, clipped(text))
}

// clipped truncates and sanitizes a value for use in a message.
func clipped(s string) string {
	return strings.ToValidUTF8(strings.ReplaceAll(s[:min(len(s), 128)], "\x00", "?"), "?")
}

// numberText returns the number at the start of a string argument, and warns about any trailing text.
func (c *call) numberText(i int, kind string) string {
	s := c.text(i)
	if c.class(i) == JSON {
		s = strings.Trim(s, `"`)
		if truth, ok := map[string]string{"true": "1", "false": "0"}[s]; ok {
			return truth
		}
	}
	number, whole := numberPrefix(s, kind == "INTEGER")
	if !whole && (s != "" || kind != "DOUBLE") {
		c.warn(truncatedValue(kind, s))
	}
	if number == "" {
		return "0"
	}
	return number
}

func (c *call) double(i int) float64 {
	text := ""
	switch class := c.class(i); {
	case class == Integer:
		return float64(c.values[i].I)
	case class == Double:
		return c.values[i].Float()
	case class == Decimal || class == Bits || class.IsTemporal():
		text = c.decimal(i).String()
	default:
		text = c.numberText(i, "DOUBLE")
	}
	f, _ := strconv.ParseFloat(text, 64)
	return max(min(f, math.MaxFloat64), -math.MaxFloat64)
}

func (c *call) decimal(i int) *apd.Decimal {
	d := c.values[i]
	switch c.class(i) {
	case Integer:
		return types.NumericFromInt(d.I)
	case Decimal:
		if d.Decimal().Form == apd.Finite {
			return d.Decimal()
		}
	case Double:
		return parseDecimal(strconv.FormatFloat(d.Float(), 'f', -1, 64))
	case Bits:
		return parseDecimal(bitsAsNumber(d.S[max(len(d.S)-64, 0):]).String())
	case Date, Datetime, Time:
		text := c.text(i)
		return parseDecimal(text[:1] + punctuation.Replace(text[1:]))
	}
	return parseDecimal(c.numberText(i, "DECIMAL"))
}

var punctuation = strings.NewReplacer("-", "", " ", "", ":", "")

// parseDecimal parses a result of numberPrefix. A magnitude far beyond the range of DECIMAL is clamped to one that is
// still out of range.
func parseDecimal(number string) *apd.Decimal {
	const farBeyond = 2 * MaxPrecision
	f, _ := strconv.ParseFloat(number, 64)
	d, _, err := apd.NewFromString(shortened(number, f))
	switch {
	case math.Abs(f) > math.Pow10(farBeyond):
		return decimal.Round(apd.New(int64(math.Copysign(1, f)), farBeyond), 0)
	case err != nil || d.Form != apd.Finite:
		return new(apd.Decimal)
	}
	return decimal.Round(d, int64(min(max(-d.Exponent, 0), farBeyond)))
}

// shortened cuts a very long numeric literal down to at most about 1,000 digits, because parsing takes time quadratic
// in the length and no DECIMAL can hold more. f is the literal's value as a float, which replaces a long literal that
// has an exponent.
func shortened(number string, f float64) string {
	const most = 1000
	switch {
	case len(number) <= most:
		return number
	case strings.ContainsAny(number, "eE"):
		return strconv.FormatFloat(f, 'e', -1, 64)
	}
	digits := strings.TrimLeft(number, "+-0")
	digits = "0" + digits[:min(len(digits), most)]
	if number[0] == '-' {
		return "-" + digits
	}
	return digits
}

// integer returns an argument rounded and clamped to the range of BIGINT.
func (c *call) integer(i int) int64 {
	if c.class(i) == Integer {
		return c.values[i].I
	}
	n := c.wholeNumber(i)
	switch {
	case n.IsInt64():
		return n.Int64()
	case n.Sign() < 0:
		return math.MinInt64
	}
	return math.MaxInt64
}

// optionalInteger is like integer, but returns the default value given as standard if argument i was omitted.
func (c *call) optionalInteger(i int, standard int64) int64 {
	if c.has(i) {
		return c.integer(i)
	}
	return standard
}

// wholeNumber rounds a numeric argument, but truncates a string at its decimal point.
func (c *call) wholeNumber(i int) *big.Int {
	var d *apd.Decimal
	switch c.class(i) {
	case Double:
		d = parseDecimal(strconv.FormatFloat(math.RoundToEven(c.values[i].Float()), 'f', 0, 64))
	case String, Binary, Other:
		d = parseDecimal(c.numberText(i, "INTEGER"))
	default:
		d = c.decimal(i)
	}
	n, _ := new(big.Int).SetString(decimal.Round(d, 0).Text('f'), 10)
	return n
}

// castInteger returns the 64-bit pattern of a signed or unsigned argument.
func (c *call) castInteger(i int) uint64 {
	if c.class(i) == Integer {
		return uint64(c.values[i].I)
	}
	n := c.wholeNumber(i)
	switch {
	case n.IsUint64():
		return n.Uint64()
	case n.IsInt64():
		return uint64(n.Int64())
	}
	c.warn(Error(1292, pgerror.NumericValueOutOfRange, "Truncated incorrect INTEGER value: '%s'", clipped(c.text(i))))
	if n.Sign() < 0 {
		return 1 << 63
	}
	return math.MaxUint64
}

// fitDecimal rounds to a scale. If the result exceeds the precision, it returns the nearest number that fits, and
// false.
func fitDecimal(d *apd.Decimal, precision, scale int) (*apd.Decimal, bool) {
	d = decimal.Round(d, int64(scale))
	if d.IsZero() || d.NumDigits() <= int64(precision) {
		return d, true
	}
	most := parseDecimal(strings.Repeat("9", precision-scale) + "." + strings.Repeat("9", scale))
	most.Negative = d.Negative
	return most, false
}

func asDecimal(c *call) types.Datum {
	d := c.decimal(0)
	if c.has(2) {
		precision := min(max(c.integer(1), 1), MaxPrecision)
		fitted, ok := fitDecimal(d, int(precision), int(min(max(c.integer(2), 0), precision)))
		d = fitted
		if !ok {
			c.warn(Error(1264, pgerror.NumericValueOutOfRange, "Out of range value for CAST of %s", clipped(c.text(0))))
		}
	}
	return types.Decimal(d)
}

func asChar(c *call) types.Datum {
	s := c.text(0)
	if cut := (characters{}).first(s, c.optionalInteger(1, math.MaxInt64)); cut != s {
		c.warn(
			Error(1292, pgerror.StringDataRightTruncation, "Truncated incorrect CHAR(%d) value: '%s'",
				c.integer(1), clipped(s)),
		)
		s = cut
	}
	return c.string(s)
}

func asBinary(c *call) types.Datum {
	s := c.text(0)
	n := max(c.optionalInteger(1, int64(len(s))), 0)
	if n < int64(len(s)) {
		c.warn(
			Error(1292, pgerror.StringDataRightTruncation, "Truncated incorrect BINARY(%d) value: '%s'", n, clipped(s)))
		return types.String(s[:n])
	}
	if !c.canAllocate(n) {
		return types.DNull
	}
	return types.String(s + strings.Repeat("\x00", int(n)-len(s)))
}

// MaxString is max_allowed_packet, the size in bytes of the longest string that a function may produce.
const MaxString = 64 << 20

// canAllocate reports whether the call may build a string of the given size. If that exceeds MaxString, the result is
// NULL with a warning.
func (c *call) canAllocate(sizeBytes int64) bool {
	if sizeBytes > MaxString {
		c.warnAndReturnNull(
			Error(1301, pgerror.ProgramLimitExceeded,
				"Result of a function was larger than max_allowed_packet (%d)", MaxString),
		)
	}
	return !c.null && c.reserve(2*sizeBytes)
}

// year converts an argument to a YEAR, expanding two-digit years. It returns false if the year is out of range.
func (c *call) year(i int) (int64, bool) {
	if class := c.class(i); class == Date || class == Datetime {
		return int64(c.datetime(i).Year()), true
	}
	n := c.integer(i)
	if (n > 0 && n < 100) || (n == 0 && c.class(i) == String && len(c.text(i)) < 4) {
		n = int64(fullYear(int(n)))
	}
	return n, n == 0 || (n >= 1901 && n <= 2155)
}

func asYear(c *call) types.Datum {
	year, ok := c.year(0)
	if !ok {
		return c.warnAndReturnNull(
			Error(1292, pgerror.NumericValueOutOfRange, "Incorrect YEAR value: '%s'", clipped(c.text(0))))
	}
	return types.Int(year)
}

// IndexableLiteralCast returns a cast that converts a string literal to the type to, for a comparison such as
// int_column = '42'. MySQL would convert both sides to a common type, whereas casting only the literal lets the
// comparison use an index. The cast fails for a literal for which the result could differ from MySQL's, such as '4.5'
// for an integer. IndexableLiteralCast returns nil if there is no such cast for the type.
func IndexableLiteralCast(to *types.T) *types.BoundCast { return exactCasts[to.OID] }

var exactCasts = map[types.OID]*types.BoundCast{
	types.Int2OID: exactInteger, types.Int4OID: exactInteger, types.Int8OID: exactInteger,
	types.NumericOID: exactCast(types.Numeric, func(_ *types.Context, s string) (types.Datum, bool) {
		number, whole := numberPrefix(s, false)
		return types.Decimal(parseDecimal(number)), whole
	}),
	types.DateOID: exactCast(types.Date, func(_ *types.Context, s string) (types.Datum, bool) {
		m, _, ok := parseDatetime(s)
		return dateDatum(m), ok && m.Equal(midnight(m))
	}),
	types.TimestampOID: exactCast(types.Timestamp, func(_ *types.Context, s string) (types.Datum, bool) {
		m, _, ok := parseDatetime(s)
		return datetimeDatum(m), ok
	}),
}

var exactInteger = exactCast(types.Int8, func(_ *types.Context, s string) (types.Datum, bool) {
	n, err := strconv.ParseInt(s, 10, 64)
	return types.Int(n), err == nil
})

func exactCast(to *types.T, read func(*types.Context, string) (types.Datum, bool)) *types.BoundCast {
	return types.NewCast(types.Unknown, to, func(ctx *types.Context, d types.Datum) (types.Datum, error) {
		if value, ok := read(ctx, d.S); ok {
			return value, nil
		}
		return types.DNull, truncatedValue(to.SQLName, d.S)
	})
}
