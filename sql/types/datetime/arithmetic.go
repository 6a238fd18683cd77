package datetime

import (
	"cmp"
	"math"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/checked"
)

// AddMonths adds months to a date, given in days. The day is clamped to the end of the resulting month.
func AddMonths(days int64, months int32) int64 {
	year, month, day := DateOf(days)
	total := int64(year)*12 + int64(month-1) + int64(months)
	y, m := FloorDivide(total, 12)
	year, month = int(y), int(m)+1
	return DaysOf(year, month, min(day, daysInMonth(year, month)))
}

// AddInterval adds an interval to a timestamp: months, then days, then time.
func AddInterval(timestamp int64, v Interval) (int64, error) {
	switch sign := timeInfinity(timestamp) + v.Infinity(); {
	case sign > 0:
		return Infinity, nil
	case sign < 0:
		return NegativeInfinity, nil
	case IsInfinite(timestamp):
		return 0, TimestampOutOfRange()
	}
	days, micros := FloorDivide(timestamp, MicrosPerDay)
	if v.Months != 0 {
		days = AddMonths(days, v.Months)
		if _, err := CheckedTimestamp(days, micros, 0); err != nil {
			return 0, err
		}
	}
	timestamp, err := CheckedTimestamp(days+int64(v.Days), micros, 0)
	if err != nil {
		return 0, err
	}
	return CheckedTimestamp(0, timestamp, v.Micros)
}

// CheckedTimestamp returns the timestamp that is the sum of some days and two numbers of microseconds. The error is
// 22008 if it is out of range.
func CheckedTimestamp(days, micros, more int64) (int64, error) {
	t, ok := checked.Multiply(days, MicrosPerDay)
	if ok {
		if t, ok = checked.Add(t, micros); ok {
			t, ok = checked.Add(t, more)
		}
	}
	if !ok || !ValidTimestamp(t) {
		return 0, TimestampOutOfRange()
	}
	return t, nil
}

// NegateInterval returns -v.
func NegateInterval(v Interval) (Interval, error) {
	return SubtractIntervals(Interval{}, v)
}

// AddIntervals returns a + b.
func AddIntervals(a, b Interval) (Interval, error) {
	if a.Infinity() != 0 || b.Infinity() != 0 {
		return infiniteOrUndefined(a.Infinity() + b.Infinity())
	}
	micros, ok := checked.Add(a.Micros, b.Micros)
	if !ok {
		return a, intervalOutOfRange()
	}
	return NewInterval(int64(a.Months)+int64(b.Months), int64(a.Days)+int64(b.Days), micros)
}

// SubtractIntervals returns a - b.
func SubtractIntervals(a, b Interval) (Interval, error) {
	if a.Infinity() != 0 || b.Infinity() != 0 {
		return infiniteOrUndefined(a.Infinity() - b.Infinity())
	}
	micros, ok := checked.Subtract(a.Micros, b.Micros)
	if !ok {
		return a, intervalOutOfRange()
	}
	return NewInterval(int64(a.Months)-int64(b.Months), int64(a.Days)-int64(b.Days), micros)
}

// NewInterval returns the finite interval with the given fields, or 22008 if there is none.
func NewInterval(months, days, micros int64) (Interval, error) {
	v := Interval{Months: int32(months), Days: int32(days), Micros: micros}
	if months != int64(v.Months) || days != int64(v.Days) || v.Infinity() != 0 {
		return Interval{}, intervalOutOfRange()
	}
	return v, nil
}

// MultiplyInterval returns v * factor. Fractional months carry into days, at 30 days per month, and fractional days
// into the time part.
func MultiplyInterval(v Interval, factor float64) (Interval, error) {
	if math.IsInf(factor, 0) {
		return infiniteOrUndefined(CompareIntervals(v, Interval{}) * cmp.Compare(factor, 0))
	}
	return scaleInterval(v, func(x float64) float64 { return x * factor })
}

// DivideInterval returns v / divisor, or 22012 if divisor is zero.
func DivideInterval(v Interval, divisor float64) (Interval, error) {
	if divisor == 0 {
		return v, pgerror.New(pgerror.DivisionByZero, "division by zero")
	}
	return scaleInterval(v, func(x float64) float64 { return x / divisor })
}

func scaleInterval(v Interval, scale func(float64) float64) (Interval, error) {
	if v.Infinity() != 0 {
		scaled := scale(math.Inf(v.Infinity()))
		if math.IsNaN(scaled) {
			return v, intervalOutOfRange()
		}
		return InfiniteInterval(cmp.Compare(scaled, 0)), nil
	}
	toMicros := func(x float64) float64 { return math.RoundToEven(x*1e6) / 1e6 }
	months, days := scale(float64(v.Months)), scale(float64(v.Days))
	fits := func(x float64) bool { return !math.IsNaN(x) && x >= math.MinInt32 && x < math.MaxInt32+1 }
	if !fits(months) || !fits(days) {
		return v, intervalOutOfRange()
	}
	r := Interval{Months: int32(months), Days: int32(days)}
	monthDays := toMicros((months - float64(r.Months)) * 30)
	seconds := toMicros((days - float64(r.Days) + monthDays - math.Trunc(monthDays)) * 86400)
	carried := int64(seconds / 86400)
	seconds -= float64(carried * 86400)
	micros := math.RoundToEven(scale(float64(v.Micros)) + seconds*1e6)
	if math.IsNaN(micros) || micros < math.MinInt64 || micros >= math.MaxInt64 {
		return v, intervalOutOfRange()
	}
	return NewInterval(int64(r.Months), int64(r.Days)+carried+int64(monthDays), int64(micros))
}

// SubtractTimestamps returns a - b as an interval of days and time.
func SubtractTimestamps(a, b int64) (Interval, error) {
	if IsInfinite(a) || IsInfinite(b) {
		return infiniteOrUndefined(timeInfinity(a) - timeInfinity(b))
	}
	micros, ok := checked.Subtract(a, b)
	if !ok {
		return Interval{}, intervalOutOfRange()
	}
	return NewInterval(0, micros/MicrosPerDay, micros%MicrosPerDay)
}

// CompareIntervals compares intervals, counting 24 hours per day and 30 days per month.
func CompareIntervals(a, b Interval) int {
	daysA, microsA := IntervalSpan(a)
	daysB, microsB := IntervalSpan(b)
	if daysA != daysB {
		return cmp.Compare(daysA, daysB)
	}
	return cmp.Compare(microsA, microsB)
}

// IntervalSpan returns the length by which intervals are compared, in which a month has 30 days. micros is less than a
// day, and not negative.
func IntervalSpan(v Interval) (days, micros int64) {
	days, micros = FloorDivide(v.Micros, MicrosPerDay)
	return days + int64(v.Months)*30 + int64(v.Days), micros
}

// DateToTimestamp returns midnight of a date, or 22008 if that is beyond the range of timestamps.
func DateToTimestamp(days int64) (int64, error) {
	if IsInfinite(days) {
		return days, nil
	}
	if days >= endTimestamp/MicrosPerDay {
		return 0, pgerror.New(pgerror.DatetimeFieldOverflow, "date out of range for timestamp")
	}
	return days * MicrosPerDay, nil
}

// TimestampToDate returns the day of a timestamp.
func TimestampToDate(v int64) int64 {
	if IsInfinite(v) {
		return v
	}
	days, _ := FloorDivide(v, MicrosPerDay)
	return days
}

// TimeOfDay reduces microseconds to a time, modulo one day.
func TimeOfDay(micros int64) int64 {
	_, rest := FloorDivide(micros, MicrosPerDay)
	return rest
}

// AddIntervalTZ adds an interval to a timestamptz. Months and days are added in the local time of a zone, and the time
// part as elapsed time.
func AddIntervalTZ(zone *time.Location, timestamp int64, v Interval) (int64, error) {
	if IsInfinite(timestamp) || v.Infinity() != 0 {
		return AddInterval(timestamp, v)
	}
	if v.Months != 0 || v.Days != 0 {
		local, err := AddInterval(ToLocal(zone, timestamp), Interval{Months: v.Months, Days: v.Days})
		if err != nil {
			return 0, err
		}
		timestamp = ToUTC(zone, local)
	}
	return CheckedTimestamp(0, timestamp, v.Micros)
}

// DateToTimestampTZ returns the beginning of a day in a zone, or error 22008.
func DateToTimestampTZ(zone *time.Location, days int64) (int64, error) {
	v, err := DateToTimestamp(days)
	if err != nil || IsInfinite(v) {
		return v, err
	}
	return TimestampToTZ(zone, v)
}

// TimestampToTZ interprets a timestamp as a local time of a zone. The error is 22008.
func TimestampToTZ(zone *time.Location, v int64) (int64, error) {
	if IsInfinite(v) {
		return v, nil
	}
	v = ToUTC(zone, v)
	if !ValidTimestamp(v) {
		return 0, TimestampOutOfRange()
	}
	return v, nil
}

// TimestampFromTZ returns the local time of a timestamptz in a zone.
func TimestampFromTZ(zone *time.Location, v int64) int64 {
	if IsInfinite(v) {
		return v
	}
	return ToLocal(zone, v)
}
