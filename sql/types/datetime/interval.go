package datetime

import (
	"cmp"
	"math"
	"strconv"
)

// Interval is a PostgreSQL interval. The three fields are independent, and only the justify_* functions convert
// between them.
type Interval struct {
	Months int32
	Days   int32
	Micros int64
}

// InfiniteInterval returns infinity if sign is positive, and otherwise -infinity. As in PostgreSQL's binary format, all
// fields have their extreme value, so comparisons, hashes and keys need no special case.
func InfiniteInterval(sign int) Interval {
	if sign > 0 {
		return Interval{Months: math.MaxInt32, Days: math.MaxInt32, Micros: math.MaxInt64}
	}
	return Interval{Months: math.MinInt32, Days: math.MinInt32, Micros: math.MinInt64}
}

// Infinity returns 1 for infinity, -1 for -infinity and 0 for a finite interval.
func (v Interval) Infinity() int {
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
	if !IsInfinite(timestamp) {
		return 0
	}
	return cmp.Compare(timestamp, 0)
}

// infiniteOrUndefined is InfiniteInterval, except that the sign 0 of infinity - infinity or infinity * 0 gives 22008.
func infiniteOrUndefined(sign int) (Interval, error) {
	if sign == 0 {
		return Interval{}, intervalOutOfRange()
	}
	return InfiniteInterval(sign), nil
}

// The bits of an interval's field mask, as the grammar produces them from PostgreSQL's datetime field numbers.
const (
	IntervalFullRange     = 0x7fff
	IntervalFullPrecision = 0xffff
	IntervalYear          = 1 << 2
	IntervalMonth         = 1 << 1
	IntervalDay           = 1 << 3
	IntervalHour          = 1 << 10
	IntervalMinute        = 1 << 11
	IntervalSecond        = 1 << 12
)

// IntervalFields has the words that follow "interval" for each restricted field mask.
var IntervalFields = map[int32]string{
	IntervalYear:                 " year",
	IntervalMonth:                " month",
	IntervalDay:                  " day",
	IntervalHour:                 " hour",
	IntervalMinute:               " minute",
	IntervalSecond:               " second",
	IntervalYear | IntervalMonth: " year to month",
	IntervalDay | IntervalHour:   " day to hour",
	IntervalDay | IntervalHour | IntervalMinute:                  " day to minute",
	IntervalDay | IntervalHour | IntervalMinute | IntervalSecond: " day to second",
	IntervalHour | IntervalMinute:                                " hour to minute",
	IntervalHour | IntervalMinute | IntervalSecond:               " hour to second",
	IntervalMinute | IntervalSecond:                              " minute to second",
}

// FieldsText returns what follows the word "interval" in the name of a type with a modifier.
func FieldsText(typmod int32) string {
	text := IntervalFields[typmod>>16&IntervalFullRange]
	if precision := typmod & 0xffff; precision != IntervalFullPrecision {
		text += "(" + strconv.Itoa(int(precision)) + ")"
	}
	return text
}
