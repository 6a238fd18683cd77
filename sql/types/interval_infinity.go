package types

import "math"

// InfiniteInterval returns infinity if sign is positive, and otherwise -infinity. As in PostgreSQL's binary format, all
// fields have their extreme value, so comparisons, hashes and keys need no special case.
func InfiniteInterval(sign int) IntervalValue {
	if sign > 0 {
		return IntervalValue{Months: math.MaxInt32, Days: math.MaxInt32, Micros: math.MaxInt64}
	}
	return IntervalValue{Months: math.MinInt32, Days: math.MinInt32, Micros: math.MinInt64}
}

// Infinity returns 1 for infinity, -1 for -infinity and 0 for a finite interval.
func (v IntervalValue) Infinity() int {
	switch v {
	case InfiniteInterval(1):
		return 1
	case InfiniteInterval(-1):
		return -1
	}
	return 0
}

// timeInfinity is IntervalValue.Infinity for a timestamp.
func timeInfinity(timestamp int64) int {
	if !isInfiniteTime(timestamp) {
		return 0
	}
	return compareInts(timestamp, 0)
}

// infiniteOrUndefined is InfiniteInterval, except that the sign 0 of infinity - infinity or infinity * 0 gives 22008.
func infiniteOrUndefined(sign int) (IntervalValue, error) {
	if sign == 0 {
		return IntervalValue{}, intervalOutOfRange()
	}
	return InfiniteInterval(sign), nil
}
