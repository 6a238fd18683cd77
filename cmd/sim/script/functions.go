package script

import (
	"errors"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
)

// applyFunc computes a function or an operator. None of the arguments is NULL.
type applyFunc func(random *rand.Rand, arguments []Value) (Value, error)

// function is a function that expressions can call by name.
type function struct {
	apply     applyFunc
	arguments int
	variadic  bool // it accepts further arguments
	seeded    bool // the last argument may be omitted, and is then :default_seed
}

var functions = map[string]function{
	"abs":      {apply: numeric(absolute, func(a []float64) (any, error) { return math.Abs(a[0]), nil }), arguments: 1},
	"double":   {apply: ofDouble(func(x float64) float64 { return x }), arguments: 1},
	"exp":      {apply: ofDouble(math.Exp), arguments: 1},
	"ln":       {apply: ofDouble(math.Log), arguments: 1},
	"sqrt":     {apply: ofDouble(math.Sqrt), arguments: 1},
	"int":      {apply: ofIntegers(func(a []int64) (any, error) { return a[0], nil }), arguments: 1},
	"mod":      {apply: ofIntegers(remainder), arguments: 2},
	"pi":       {apply: ofDoubles(func([]float64) (any, error) { return math.Pi, nil })},
	"pow":      {apply: ofDoubles(power), arguments: 2},
	"power":    {apply: ofDoubles(power), arguments: 2},
	"greatest": {apply: numeric(greatest[int64], greatest[float64]), arguments: 1, variadic: true},
	"least":    {apply: numeric(least[int64], least[float64]), arguments: 1, variadic: true},

	"hash":         {apply: ofIntegers(hashMurmur2), arguments: 2, seeded: true},
	"hash_murmur2": {apply: ofIntegers(hashMurmur2), arguments: 2, seeded: true},
	"hash_fnv1a":   {apply: ofIntegers(hashFNV1a), arguments: 2, seeded: true},
	"permute":      {apply: ofIntegers(permute), arguments: 3, seeded: true},

	"random":             {apply: inRange(uniform), arguments: 2},
	"random_exponential": {apply: inRange(exponential), arguments: 3},
	"random_gaussian":    {apply: inRange(gaussian), arguments: 3},
	"random_zipfian":     {apply: inRange(zipfian), arguments: 3},
}

// operators holds the infix operators other than AND and OR.
var operators = map[string]applyFunc{
	"+":  arithmetic((*big.Int).Add, func(x, y float64) float64 { return x + y }),
	"-":  arithmetic((*big.Int).Sub, func(x, y float64) float64 { return x - y }),
	"*":  arithmetic((*big.Int).Mul, func(x, y float64) float64 { return x * y }),
	"/":  numeric(quotient, func(a []float64) (any, error) { return a[0] / a[1], nil }),
	"%":  ofIntegers(remainder),
	"=":  comparison(false, true, false),
	"<>": comparison(true, false, true),
	"!=": comparison(true, false, true),
	"<":  comparison(true, false, false),
	"<=": comparison(true, true, false),
	">":  comparison(false, false, true),
	">=": comparison(false, true, true),
	"|":  bitwise(func(x, y int64) int64 { return x | y }),
	"#":  bitwise(func(x, y int64) int64 { return x ^ y }),
	"&":  bitwise(func(x, y int64) int64 { return x & y }),
	"<<": bitwise(func(x, y int64) int64 { return x << (y & 63) }),
	">>": bitwise(func(x, y int64) int64 { return x >> (y & 63) }),
}

// converting returns a function that converts each argument before it calls f.
func converting[T any](convert func(Value) (T, error), f func([]T) (any, error)) applyFunc {
	return func(_ *rand.Rand, values []Value) (result Value, err error) {
		arguments := make([]T, len(values))
		for i, v := range values {
			if arguments[i], err = convert(v); err != nil {
				return result, err
			}
		}
		result.v, err = f(arguments)
		return result, err
	}
}

func ofIntegers(f func([]int64) (any, error)) applyFunc  { return converting(Value.toInteger, f) }
func ofDoubles(f func([]float64) (any, error)) applyFunc { return converting(Value.toDouble, f) }

func ofDouble(f func(float64) float64) applyFunc {
	return ofDoubles(func(a []float64) (any, error) { return f(a[0]), nil })
}

// numeric returns a function that computes with doubles if any argument is one, and otherwise with integers.
func numeric(integers func([]int64) (any, error), doubles func([]float64) (any, error)) applyFunc {
	return func(r *rand.Rand, values []Value) (Value, error) {
		if slices.ContainsFunc(values, func(v Value) bool { _, ok := v.v.(float64); return ok }) {
			return ofDoubles(doubles)(r, values)
		}
		return ofIntegers(integers)(r, values)
	}
}

// exactly applies an operation to integers, and returns an error if it overflows.
func exactly(operation func(z, x, y *big.Int) *big.Int, x, y int64) (any, error) {
	if z := operation(new(big.Int), big.NewInt(x), big.NewInt(y)); z.IsInt64() {
		return z.Int64(), nil
	}
	return nil, errOutOfRange
}

func arithmetic(integers func(z, x, y *big.Int) *big.Int, doubles func(x, y float64) float64) applyFunc {
	return numeric(
		func(a []int64) (any, error) { return exactly(integers, a[0], a[1]) },
		func(a []float64) (any, error) { return doubles(a[0], a[1]), nil })
}

// comparison returns an operator with the given results if its left operand is less, equal or greater.
func comparison(less, equal, greater bool) applyFunc {
	return numeric(compare[int64](less, equal, greater), compare[float64](less, equal, greater))
}

func compare[T int64 | float64](less, equal, greater bool) func([]T) (any, error) {
	return func(a []T) (any, error) {
		if less && greater {
			return a[0] != a[1], nil // This includes NaN.
		}
		return (less && a[0] < a[1]) || (equal && a[0] == a[1]) || (greater && a[0] > a[1]), nil
	}
}

func bitwise(f func(x, y int64) int64) applyFunc {
	return ofIntegers(func(a []int64) (any, error) { return f(a[0], a[1]), nil })
}

var not = converting(Value.toBoolean, func(a []bool) (any, error) { return !a[0], nil })

var errDivisionByZero = errors.New("division by zero")

func quotient(a []int64) (any, error) {
	if a[1] == 0 {
		return nil, errDivisionByZero
	}
	return exactly((*big.Int).Quo, a[0], a[1])
}

func remainder(a []int64) (any, error) {
	if a[1] == 0 {
		return nil, errDivisionByZero
	}
	return a[0] % a[1], nil
}

func absolute(a []int64) (any, error) {
	if a[0] == math.MinInt64 {
		return nil, errOutOfRange
	}
	return max(a[0], -a[0]), nil
}

func power(a []float64) (any, error) { return math.Pow(a[0], a[1]), nil }

func greatest[T int64 | float64](a []T) (any, error) { return slices.Max(a), nil }
func least[T int64 | float64](a []T) (any, error)    { return slices.Min(a), nil }
