package script

import (
	"cmp"
	"errors"
	"math"
	"math/bits"
	"math/rand/v2"
)

// distribution draws a number from [0, count). The meaning of parameter is that in the manual of pgbench.
type distribution func(r *rand.Rand, count int64, parameter float64) (int64, error)

// inRange returns a function of the arguments (lower bound, upper bound[, parameter]). Both bounds are inclusive.
func inRange(draw distribution) applyFunc {
	return func(r *rand.Rand, a []Value) (Value, error) {
		low, lowErr := a[0].toInteger()
		high, highErr := a[1].toInteger()
		parameter, parameterErr := a[len(a)-1].toDouble()
		if err := cmp.Or(lowErr, highErr, parameterErr); err != nil {
			return Value{}, err
		}
		if high < low {
			return Value{}, errors.New("the range of a random number is empty")
		}
		count := high - low + 1
		if count <= 0 {
			return Value{}, errors.New("the range of a random number is too large")
		}
		offset, err := draw(r, count, parameter)
		return Value{low + offset}, err
	}
}

// scale maps a fraction in [0, 1] to [0, count).
func scale(fraction float64, count int64) int64 {
	if scaled := fraction * float64(count); scaled < float64(count) {
		return min(int64(scaled), count-1)
	}
	return count - 1
}

func uniform(r *rand.Rand, count int64, _ float64) (int64, error) { return r.Int64N(count), nil }

// exponential inverts the distribution function of an exponential distribution that is cut off at parameter.
func exponential(r *rand.Rand, count int64, parameter float64) (int64, error) {
	if !(parameter > 0) {
		return 0, errors.New("the parameter of random_exponential must be greater than zero")
	}
	return scale(-math.Log1p(r.Float64()*math.Expm1(-parameter))/parameter, count), nil
}

// gaussian draws from a normal distribution that is cut off at parameter standard deviations on both sides.
func gaussian(r *rand.Rand, count int64, parameter float64) (int64, error) {
	if !(parameter >= 2) {
		return 0, errors.New("the parameter of random_gaussian must be at least 2")
	}
	for {
		if x := r.NormFloat64(); math.Abs(x) < parameter {
			return scale((x/parameter+1)/2, count), nil
		}
	}
}

func zipfian(r *rand.Rand, count int64, parameter float64) (int64, error) {
	if !(parameter >= 1.001 && parameter <= 1000) {
		return 0, errors.New("the parameter of random_zipfian must be between 1.001 and 1000")
	}
	return min(int64(rand.NewZipf(r, parameter, 1, uint64(count-1)).Uint64()), count-1), nil
}

// hashMurmur2 is MurmurHash64A of the eight bytes of a[0], with the seed a[1].
func hashMurmur2(a []int64) (any, error) { return int64(murmur2(uint64(a[0]), uint64(a[1]))), nil }

func murmur2(value, seed uint64) uint64 {
	const multiplier, shift = 0xc6a4a7935bd1e995, 47
	length := uint64(8)
	value *= multiplier
	value = (value ^ value>>shift) * multiplier
	h := (seed ^ length*multiplier ^ value) * multiplier
	h = (h ^ h>>shift) * multiplier
	return h ^ h>>shift
}

// hashFNV1a is FNV-1a of the eight bytes of a[0], with the seed a[1] mixed into the offset basis.
func hashFNV1a(a []int64) (any, error) {
	h := 0xcbf29ce484222325 ^ uint64(a[1])
	for shift := 0; shift < 64; shift += 8 {
		h = (h ^ uint64(a[0])>>shift&0xff) * 0x100000001b3
	}
	return int64(h), nil
}

// permute maps a[0] to its place in a pseudorandom permutation of [0, a[1]), which the seed a[2] selects. It applies a
// Feistel network until the result is in range (Black and Rogaway, "Ciphers with Arbitrary Finite Domains", 2002). The
// permutation differs from that of pgbench.
func permute(a []int64) (any, error) {
	size, seed := uint64(a[1]), uint64(a[2])
	if a[1] <= 0 {
		return nil, errors.New("the size of permute must be greater than zero")
	}
	half := (bits.Len64(size-1) + 1) / 2
	mask := uint64(1)<<half - 1
	for x := uint64(a[0]) % size; ; {
		left, right := x>>half, x&mask
		for round := range uint64(4) {
			left, right = right, left^murmur2(right<<2|round, seed)&mask
		}
		x = left<<half | right
		if x < size {
			return int64(x), nil
		}
	}
}
