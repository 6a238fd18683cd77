package mysqltypes

import (
	"hash/crc32"
	"math"
	"math/big"
	"math/bits"
	"math/rand/v2"
	"strconv"
	"strings"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/decimal"
)

// operators implements the operators that differ from PostgreSQL's even for operands of the same type (sections 14.6.1
// and 14.12).
var operators = []function{
	{"divide", "nn", func(a []*types.T) *types.T { return max(widest(a), Decimal).Type() }, divide, plain},
	{"rescale", "ni", always(types.Numeric), func(c *call) types.Datum {
		return types.Decimal(decimal.Round(c.decimal(0), min(max(c.integer(1), 0), MaxScale)))
	}, plain},
	{"unsigned", "n", func(a []*types.T) *types.T { return a[0] }, func(c *call) types.Datum {
		if (c.class(0) == Integer && c.values[0].I < 0) || (c.class(0) == Decimal && !isUint64(c.decimal(0))) {
			return c.fail(
				Error(1690, pgerror.NumericValueOutOfRange, "BIGINT UNSIGNED value is out of range: %s", c.text(0)))
		}
		return c.values[0]
	}, plain},
	{"quotient", "nn", always(types.Numeric), func(c *call) types.Datum {
		q := divide(c)
		if !q.Null {
			q = types.Decimal(decimal.Round(q.Decimal(), min(scaleOf(c.decimal(0))+DivisionIncrement, MaxScale)))
		}
		return q
	}, plain},
	{"div", "nn", anInteger, integerDivide, plain},
	{"div_unsigned", "nn", anUnsigned, integerDivide, plain},
	{"mod", "nn", func(a []*types.T) *types.T { return widest(a).Type() }, modulo, plain},
	{"bitand", "ii", anUnsigned, bitwise(func(a, b uint64) uint64 { return a & b }), plain},
	{"bitor", "ii", anUnsigned, bitwise(func(a, b uint64) uint64 { return a | b }), plain},
	{"bitxor", "ii", anUnsigned, bitwise(func(a, b uint64) uint64 { return a ^ b }), plain},
	{"shift_left", "ii", anUnsigned, bitwise(func(a, b uint64) uint64 { return a << b }), plain},
	{"shift_right", "ii", anUnsigned, bitwise(func(a, b uint64) uint64 { return a >> b }), plain},
	{"bitnot", "i", anUnsigned, func(c *call) types.Datum { return unsigned(^c.castInteger(0)) }, plain},
	{"member_number", "sss*", anInteger, memberNumber, plain},
	{"compared_year", "i", anInteger, func(c *call) types.Datum {
		year, _ := c.year(0)
		return types.Int(year)
	}, plain},
}

var largestUnsigned = unsigned(math.MaxUint64).Decimal()

func isUint64(d *apd.Decimal) bool { return d.Sign() >= 0 && d.Cmp(largestUnsigned) <= 0 }

// numericFunctions are the mathematical functions (section 14.6.2).
var numericFunctions = []function{
	{"abs", "n", sameNumber, absolute, plain},
	{"acos", "d", aDouble, ofDouble(math.Acos), plain},
	{"asin", "d", aDouble, ofDouble(math.Asin), plain},
	{"atan atan2", "d|d", aDouble, func(c *call) types.Datum {
		if c.has(1) {
			return c.finite(math.Atan2(c.double(0), c.double(1)))
		}
		return c.finite(math.Atan(c.double(0)))
	}, plain},
	{
		"bit_count", "i", anInteger,
		func(c *call) types.Datum { return types.Int(int64(bits.OnesCount64(c.castInteger(0)))) }, plain,
	},
	{"ceil ceiling", "n", wholeLikeFirst, rounding(apd.RoundCeiling, math.Ceil), plain},
	{"conv", "sii", aText, convertBase, plain},
	{"cos", "d", aDouble, ofDouble(math.Cos), plain},
	{"cot", "d", aDouble, ofDouble(func(x float64) float64 { return 1 / math.Tan(x) }), plain},
	{
		"crc32", "s", anInteger,
		func(c *call) types.Datum { return types.Int(int64(crc32.ChecksumIEEE([]byte(c.text(0))))) }, plain,
	},
	{"degrees", "d", aDouble, ofDouble(func(x float64) float64 { return x * (180 / math.Pi) }), plain},
	{"exp", "d", aDouble, ofDouble(math.Exp), plain},
	{"floor", "n", wholeLikeFirst, rounding(apd.RoundFloor, math.Floor), plain},
	{"ln", "d", aDouble, logarithm(math.Log), plain},
	{"log", "d|d", aDouble, logarithm(math.Log), plain},
	{"log10", "d", aDouble, logarithm(log10), plain},
	{"log2", "d", aDouble, logarithm(math.Log2), plain},
	{"pi", "", aDouble, func(*call) types.Datum { return types.Float(math.Pi) }, plain},
	{"pow power", "dd", aDouble, power, plain},
	{"radians", "d", aDouble, ofDouble(func(x float64) float64 { return x * (math.Pi / 180) }), plain},
	{"rand", "", aDouble, func(*call) types.Datum { return types.Float(rand.Float64()) }, stateless},
	{"round", "n|i", sameNumber, rounding(apd.RoundHalfUp, math.RoundToEven), plain},
	{
		"sign", "n", anInteger,
		func(c *call) types.Datum { return types.Int(int64(big.NewFloat(c.finite(c.double(0)).Float()).Sign())) },
		plain,
	},
	{"sin", "d", aDouble, ofDouble(math.Sin), plain},
	{"sqrt", "d", aDouble, ofDouble(math.Sqrt), plain},
	{"tan", "d", aDouble, ofDouble(math.Tan), plain},
	{"truncate", "ni", sameNumber, rounding(apd.RoundDown, math.Trunc), plain},
}

// widest returns the class in which arithmetic on the given types is done.
func widest(arguments []*types.T) (class Class) {
	for _, t := range arguments {
		class = max(class, NumberClass(t))
	}
	return class
}

func sameNumber(a []*types.T) *types.T { return NumberClass(a[0]).Type() }

func wholeLikeFirst(a []*types.T) *types.T {
	if NumberClass(a[0]) == Decimal {
		return DecimalOf(MaxPrecision, 0)
	}
	return sameNumber(a)
}

func (c *call) outOfRange(kind string) types.Datum {
	return c.fail(Error(1690, pgerror.NumericValueOutOfRange, "%s value is out of range", kind))
}

// finite returns a DOUBLE result. NaN becomes NULL, and infinity is an error.
func (c *call) finite(f float64) types.Datum {
	switch {
	case math.IsNaN(f):
		return types.DNull
	case math.IsInf(f, 0):
		return c.outOfRange("DOUBLE")
	}
	return types.Float(f)
}

// number converts a decimal to the call's result type, which may be an integer.
func (c *call) number(d *apd.Decimal) types.Datum {
	if c.result.Family == types.DecimalFamily {
		return types.Decimal(d)
	}
	n, err := d.Int64()
	if err != nil {
		return c.outOfRange("BIGINT")
	}
	return types.Int(n)
}

func (c *call) dividedByZero() types.Datum {
	return c.warnAndReturnNull(Error(1365, pgerror.DivisionByZero, "Division by 0"))
}

func scaleOf(d *apd.Decimal) int64 { return int64(max(-d.Exponent, 0)) }

// quotient returns a / b, truncated to a scale.
func quotient(a, b *apd.Decimal, scale int64) *apd.Decimal {
	dividend, divisor := new(apd.BigInt).Set(&a.Coeff), new(apd.BigInt).Set(&b.Coeff)
	shift, widened := int64(a.Exponent)-int64(b.Exponent)+scale, dividend
	if shift < 0 {
		shift, widened = -shift, divisor
	}
	widened.Mul(widened, new(apd.BigInt).Exp(apd.NewBigInt(10), apd.NewBigInt(shift), nil))
	q := apd.NewWithBigInt(dividend.Quo(dividend, divisor), int32(-scale))
	q.Negative = a.Negative != b.Negative && !q.IsZero()
	return q
}

// divide implements /. Like MySQL, it keeps extra digits, in groups of nine, for further computation, so that 1/3*3 is
// 1.0000. The binder rounds the final result with the function rescale.
func divide(c *call) types.Datum {
	if c.result.Family == types.FloatFamily {
		a, b := c.double(0), c.double(1)
		if b == 0 {
			return c.dividedByZero()
		}
		return c.finite(a / b)
	}
	a, b := c.decimal(0), c.decimal(1)
	if b.IsZero() {
		return c.dividedByZero()
	}
	groups := func(digits int64) int64 { return (digits + 8) / 9 * 9 }
	scale := max(groups(scaleOf(a))+groups(scaleOf(b)), groups(scaleOf(a)+scaleOf(b)+DivisionIncrement))
	return types.Decimal(quotient(a, b, min(scale, groups(2*MaxScale))))
}

func integerDivide(c *call) types.Datum {
	if a, b := c.values[0].I, c.values[1].I; c.class(0) == Integer && c.class(1) == Integer && b != 0 && b != -1 {
		return types.Int(a / b)
	}
	a, b := c.decimal(0), c.decimal(1)
	if b.IsZero() {
		return c.dividedByZero()
	}
	return c.number(quotient(a, b, 0))
}

func modulo(c *call) types.Datum {
	switch ClassOf(c.result) {
	case Integer:
		if b := c.integer(1); b != 0 {
			return types.Int(c.integer(0) % b)
		}
	case Decimal:
		if b := c.decimal(1); !b.IsZero() {
			rest, err := types.ModuloNumeric(c.decimal(0), b)
			return c.checked(types.Decimal(rest), err)
		}
	default:
		if b := c.double(1); b != 0 {
			return c.finite(math.Mod(c.double(0), b))
		}
	}
	return c.dividedByZero()
}

func bitwise(operate func(a, b uint64) uint64) func(*call) types.Datum {
	return func(c *call) types.Datum { return unsigned(operate(c.castInteger(0), c.castInteger(1))) }
}

func ofDouble(f func(float64) float64) func(*call) types.Datum {
	return func(c *call) types.Datum { return c.finite(f(c.double(0))) }
}

func absolute(c *call) types.Datum {
	if c.result.Family == types.FloatFamily {
		return types.Float(math.Abs(c.double(0)))
	}
	return c.number(new(apd.Decimal).Abs(c.decimal(0)))
}

// log10 is exact for powers of ten, unlike math.Log10.
func log10(x float64) float64 {
	if n := math.Round(math.Log10(x)); math.Pow10(int(n)) == x {
		return n
	}
	return math.Log10(x)
}

// logarithm implements a logarithm of the last argument. If there are two arguments, the first is the base.
func logarithm(log func(float64) float64) func(*call) types.Datum {
	return func(c *call) types.Datum {
		x, divisor := c.double(len(c.values)-1), 1.0
		if c.has(1) {
			divisor = log(c.double(0))
		}
		if x <= 0 || divisor == 0 || math.IsInf(divisor, 0) {
			return c.warnAndReturnNull(
				Error(3020, pgerror.InvalidArgumentForLogarithm, "Invalid argument for logarithm"))
		}
		return c.finite(log(x) / divisor)
	}
}

func power(c *call) types.Datum {
	f := math.Pow(c.double(0), c.double(1))
	if math.IsNaN(f) {
		return c.outOfRange("DOUBLE")
	}
	return c.finite(f)
}

// rounding implements a rounding function whose optional second argument is the number of decimal places.
func rounding(exact apd.Rounder, approximate func(float64) float64) func(*call) types.Datum {
	return func(c *call) types.Datum {
		digits := c.optionalInteger(1, 0)
		if c.result.Family == types.FloatFamily {
			x, unit := c.double(0), math.Pow10(int(min(max(digits, -digits), 400)))
			switch {
			case digits < 0 && math.IsInf(unit, 0):
				return types.Float(0)
			case digits < 0:
				return c.finite(approximate(x/unit) * unit)
			case math.IsInf(x*unit, 0) || math.IsInf(unit, 0):
				return types.Float(x)
			}
			return c.finite(approximate(x*unit) / unit)
		}
		return c.number(roundDecimal(c.decimal(0), digits, exact))
	}
}

func roundDecimal(d *apd.Decimal, digits int64, how apd.Rounder) *apd.Decimal {
	digits = min(max(digits, -2*MaxPrecision), MaxScale)
	if how == apd.RoundHalfUp {
		return decimal.Round(decimal.Round(d, digits), max(digits, 0))
	}
	cut := quotient(d, apd.New(1, 0), digits)
	awayFromZero := (how == apd.RoundCeiling && !d.Negative) || (how == apd.RoundFloor && d.Negative)
	if awayFromZero && cut.Cmp(d) != 0 {
		cut.Coeff.Add(&cut.Coeff, apd.NewBigInt(1))
		cut.Negative = d.Negative
	}
	return decimal.Round(cut, max(digits, 0))
}

// convertBase implements CONV. A negative base means that the number is signed.
func convertBase(c *call) types.Datum {
	from, to := c.integer(1), c.integer(2)
	valid := func(base int64) bool { return (base >= 2 && base <= 36) || (base <= -2 && base >= -36) }
	if !valid(from) || !valid(to) {
		return types.DNull
	}
	text, negative := strings.CutPrefix(strings.TrimSpace(c.text(0)), "-")
	base, end := int(max(from, -from)), 0
	for ; end < len(text); end++ {
		if _, err := strconv.ParseUint(text[end:end+1], base, 8); err != nil {
			break
		}
	}
	n, _ := strconv.ParseUint(text[:end], base, 64) // On overflow, ParseUint returns the maximum.
	if negative {
		n = -n
	}
	if to < 0 {
		return types.String(strings.ToUpper(strconv.FormatInt(int64(n), int(-to))))
	}
	return types.String(strings.ToUpper(strconv.FormatUint(n, int(to))))
}
