package types

import (
	"cmp"
	"math"

	"github.com/cairndb/cairn/sql/pgerror"
)

// AddMonths adds months to a date, given in days. The day is clamped to the end of the resulting month.
func AddMonths(days int64, months int32) int64 {
	year, month, day := DateOf(days)
	total := int64(year)*12 + int64(month-1) + int64(months)
	y, m := floorDivide(total, 12)
	year, month = int(y), int(m)+1
	return DaysOf(year, month, min(day, daysInMonth(year, month)))
}

// AddInterval adds an interval to a timestamp: months, then days, then time.
func AddInterval(timestamp int64, v IntervalValue) (int64, error) {
	switch sign := timeInfinity(timestamp) + v.Infinity(); {
	case sign > 0:
		return InfiniteTime, nil
	case sign < 0:
		return NegativeInfiniteTime, nil
	case isInfiniteTime(timestamp):
		return 0, timestampOutOfRange()
	}
	days, micros := floorDivide(timestamp, microsPerDay)
	if v.Months != 0 {
		days = AddMonths(days, v.Months)
		if _, err := checkedTimestamp(days, micros, 0); err != nil {
			return 0, err
		}
	}
	timestamp, err := checkedTimestamp(days+int64(v.Days), micros, 0)
	if err != nil {
		return 0, err
	}
	return checkedTimestamp(0, timestamp, v.Micros)
}

func checkedTimestamp(days, micros, more int64) (int64, error) {
	t, ok := mulInt64(days, microsPerDay)
	if ok {
		if t, ok = addInt64(t, micros); ok {
			t, ok = addInt64(t, more)
		}
	}
	if !ok || !validTimestamp(t) {
		return 0, timestampOutOfRange()
	}
	return t, nil
}

// AddIntervalTZ adds an interval to a timestamptz. Months and days are added in the session's local time, and the time
// part as elapsed time.
func AddIntervalTZ(ctx *Context, timestamp int64, v IntervalValue) (int64, error) {
	if isInfiniteTime(timestamp) || v.Infinity() != 0 {
		return AddInterval(timestamp, v)
	}
	if v.Months != 0 || v.Days != 0 {
		location := ctx.location()
		local, err := AddInterval(ToLocal(location, timestamp), IntervalValue{Months: v.Months, Days: v.Days})
		if err != nil {
			return 0, err
		}
		timestamp = ToUTC(location, local)
	}
	return checkedTimestamp(0, timestamp, v.Micros)
}

// NegateInterval returns -v.
func NegateInterval(v IntervalValue) (IntervalValue, error) {
	return SubtractIntervals(IntervalValue{}, v)
}

// AddIntervals returns a + b.
func AddIntervals(a, b IntervalValue) (IntervalValue, error) {
	if a.Infinity() != 0 || b.Infinity() != 0 {
		return infiniteOrUndefined(a.Infinity() + b.Infinity())
	}
	micros, ok := addInt64(a.Micros, b.Micros)
	if !ok {
		return a, intervalOutOfRange()
	}
	return NewInterval(int64(a.Months)+int64(b.Months), int64(a.Days)+int64(b.Days), micros)
}

// SubtractIntervals returns a - b.
func SubtractIntervals(a, b IntervalValue) (IntervalValue, error) {
	if a.Infinity() != 0 || b.Infinity() != 0 {
		return infiniteOrUndefined(a.Infinity() - b.Infinity())
	}
	micros, ok := subInt64(a.Micros, b.Micros)
	if !ok {
		return a, intervalOutOfRange()
	}
	return NewInterval(int64(a.Months)-int64(b.Months), int64(a.Days)-int64(b.Days), micros)
}

// NewInterval returns the finite interval with the given fields, or 22008 if there is none.
func NewInterval(months, days, micros int64) (IntervalValue, error) {
	v := IntervalValue{Months: int32(months), Days: int32(days), Micros: micros}
	if months != int64(v.Months) || days != int64(v.Days) || v.Infinity() != 0 {
		return IntervalValue{}, intervalOutOfRange()
	}
	return v, nil
}

// MultiplyInterval returns v * factor. Fractional months carry into days, at 30 days per month, and fractional days
// into the time part.
func MultiplyInterval(v IntervalValue, factor float64) (IntervalValue, error) {
	if math.IsInf(factor, 0) {
		return infiniteOrUndefined(compareIntervals(v, IntervalValue{}) * cmp.Compare(factor, 0))
	}
	return scaleInterval(v, func(x float64) float64 { return x * factor })
}

// DivideInterval returns v / divisor, or 22012 if divisor is zero.
func DivideInterval(v IntervalValue, divisor float64) (IntervalValue, error) {
	if divisor == 0 {
		return v, errDivision()
	}
	return scaleInterval(v, func(x float64) float64 { return x / divisor })
}

func scaleInterval(v IntervalValue, scale func(float64) float64) (IntervalValue, error) {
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
	r := IntervalValue{Months: int32(months), Days: int32(days)}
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
func SubtractTimestamps(a, b int64) (IntervalValue, error) {
	if isInfiniteTime(a) || isInfiniteTime(b) {
		return infiniteOrUndefined(timeInfinity(a) - timeInfinity(b))
	}
	micros, ok := subInt64(a, b)
	if !ok {
		return IntervalValue{}, intervalOutOfRange()
	}
	return NewInterval(0, micros/microsPerDay, micros%microsPerDay)
}

// compareIntervals compares intervals, counting 24 hours per day and 30 days per month.
func compareIntervals(a, b IntervalValue) int {
	daysA, microsA := intervalSpan(a)
	daysB, microsB := intervalSpan(b)
	if daysA != daysB {
		return compareInts(daysA, daysB)
	}
	return compareInts(microsA, microsB)
}

func intervalSpan(v IntervalValue) (days, micros int64) {
	days, micros = floorDivide(v.Micros, microsPerDay)
	return days + int64(v.Months)*30 + int64(v.Days), micros
}

func compareInts(a, b int64) int {
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	}
	return 0
}

// DateToTimestamp returns midnight of a date, or 22008 if that is beyond the range of timestamps.
func DateToTimestamp(days int64) (int64, error) {
	if isInfiniteTime(days) {
		return days, nil
	}
	if days >= endTimestamp/microsPerDay {
		return 0, pgerror.New(pgerror.DatetimeFieldOverflow, "date out of range for timestamp")
	}
	return days * microsPerDay, nil
}

func dateToTimestampTZ(ctx *Context, days int64) (int64, error) {
	v, err := DateToTimestamp(days)
	if err != nil || isInfiniteTime(v) {
		return v, err
	}
	return timestampToTZ(ctx, v)
}

func timestampToTZ(ctx *Context, v int64) (int64, error) {
	if isInfiniteTime(v) {
		return v, nil
	}
	v = ToUTC(ctx.location(), v)
	if !validTimestamp(v) {
		return 0, timestampOutOfRange()
	}
	return v, nil
}

func timestampFromTZ(ctx *Context, v int64) int64 {
	if isInfiniteTime(v) {
		return v
	}
	return ToLocal(ctx.location(), v)
}

func timestampToDate(v int64) int64 {
	if isInfiniteTime(v) {
		return v
	}
	days, _ := floorDivide(v, microsPerDay)
	return days
}

func timeOfDay(micros int64) int64 {
	_, rest := floorDivide(micros, microsPerDay)
	return rest
}

// intResult wraps a value and an error as the result of an EvalFunc.
func intResult(v int64, err error) (Datum, error) {
	if err != nil {
		return DNull, err
	}
	return Int(v), nil
}

func intervalResult(v IntervalValue, err error) (Datum, error) {
	if err != nil {
		return DNull, err
	}
	return IntervalOf(v), nil
}

func defineDatetimes() {
	defineDates()
	defineTimestamps()
	defineIntervals()
	defineTimes()
	defineDatetimeCasts()
}

func addDays(days, more int64) (Datum, error) {
	if isInfiniteTime(days) {
		return Int(days), nil
	}
	if days += more; days < minDate || days >= endDate {
		return DNull, pgerror.New(pgerror.DatetimeFieldOverflow, "date out of range")
	}
	return Int(days), nil
}

func defineDates() {
	define("date_mi", func(_ *Context, a []Datum) (Datum, error) {
		if isInfiniteTime(a[0].I) || isInfiniteTime(a[1].I) {
			return DNull, pgerror.New(pgerror.DatetimeFieldOverflow, "cannot subtract infinite dates")
		}
		return Int(a[0].I - a[1].I), nil
	})
	define("date_pli", func(_ *Context, a []Datum) (Datum, error) { return addDays(a[0].I, a[1].I) })
	define("integer_pl_date", func(_ *Context, a []Datum) (Datum, error) { return addDays(a[1].I, a[0].I) })
	define("date_mii", func(_ *Context, a []Datum) (Datum, error) { return addDays(a[0].I, -a[1].I) })
	addToDate := func(days int64, v IntervalValue) (Datum, error) {
		t, err := DateToTimestamp(days)
		if err != nil {
			return DNull, err
		}
		return intResult(AddInterval(t, v))
	}
	define("date_pl_interval", func(_ *Context, a []Datum) (Datum, error) { return addToDate(a[0].I, a[1].Interval()) })
	define("interval_pl_date", func(_ *Context, a []Datum) (Datum, error) { return addToDate(a[1].I, a[0].Interval()) })
	define("date_mi_interval", func(_ *Context, a []Datum) (Datum, error) {
		v, err := NegateInterval(a[1].Interval())
		if err != nil {
			return DNull, err
		}
		return addToDate(a[0].I, v)
	})
	dateTime := func(days, micros int64) (Datum, error) {
		t, err := DateToTimestamp(days)
		if err != nil || isInfiniteTime(t) {
			return Int(t), err
		}
		return intResult(checkedTimestamp(0, t, micros))
	}
	define("datetime_timestamp", func(_ *Context, a []Datum) (Datum, error) { return dateTime(a[0].I, a[1].I) })
	define("timedate_pl", func(_ *Context, a []Datum) (Datum, error) { return dateTime(a[1].I, a[0].I) })
	dateTimeTZ := func(days, packed int64) (Datum, error) {
		t, err := DateToTimestamp(days)
		if err != nil || isInfiniteTime(t) {
			return Int(t), err
		}
		micros, offset := unpackTimeTZ(packed)
		return intResult(checkedTimestamp(0, t, micros-int64(offset)*1e6))
	}
	define("datetimetz_timestamptz", func(_ *Context, a []Datum) (Datum, error) { return dateTimeTZ(a[0].I, a[1].I) })
	define("timetzdate_pl", func(_ *Context, a []Datum) (Datum, error) { return dateTimeTZ(a[1].I, a[0].I) })
}

func defineTimestamps() {
	define("timestamp_mi", func(_ *Context, a []Datum) (Datum, error) {
		return intervalResult(SubtractTimestamps(a[0].I, a[1].I))
	})
	define("timestamp_pl_interval", func(_ *Context, a []Datum) (Datum, error) {
		return intResult(AddInterval(a[0].I, a[1].Interval()))
	})
	define("interval_pl_timestamp", func(_ *Context, a []Datum) (Datum, error) {
		return intResult(AddInterval(a[1].I, a[0].Interval()))
	})
	define("timestamp_mi_interval", func(_ *Context, a []Datum) (Datum, error) {
		v, err := NegateInterval(a[1].Interval())
		if err != nil {
			return DNull, err
		}
		return intResult(AddInterval(a[0].I, v))
	})
	define("timestamptz_pl_interval", func(ctx *Context, a []Datum) (Datum, error) {
		return intResult(AddIntervalTZ(ctx, a[0].I, a[1].Interval()))
	})
	define("interval_pl_timestamptz", func(ctx *Context, a []Datum) (Datum, error) {
		return intResult(AddIntervalTZ(ctx, a[1].I, a[0].Interval()))
	})
	define("timestamptz_mi_interval", func(ctx *Context, a []Datum) (Datum, error) {
		v, err := NegateInterval(a[1].Interval())
		if err != nil {
			return DNull, err
		}
		return intResult(AddIntervalTZ(ctx, a[0].I, v))
	})
}

func defineIntervals() {
	define("interval_um", func(_ *Context, a []Datum) (Datum, error) {
		return intervalResult(NegateInterval(a[0].Interval()))
	})
	define("interval_pl", func(_ *Context, a []Datum) (Datum, error) {
		return intervalResult(AddIntervals(a[0].Interval(), a[1].Interval()))
	})
	define("interval_mi", func(_ *Context, a []Datum) (Datum, error) {
		return intervalResult(SubtractIntervals(a[0].Interval(), a[1].Interval()))
	})
	define("interval_mul", func(_ *Context, a []Datum) (Datum, error) {
		return intervalResult(MultiplyInterval(a[0].Interval(), a[1].Float()))
	})
	define("mul_d_interval", func(_ *Context, a []Datum) (Datum, error) {
		return intervalResult(MultiplyInterval(a[1].Interval(), a[0].Float()))
	})
	define("interval_div", func(_ *Context, a []Datum) (Datum, error) {
		return intervalResult(DivideInterval(a[0].Interval(), a[1].Float()))
	})
}

func defineTimes() {
	define("time_mi_time", func(_ *Context, a []Datum) (Datum, error) {
		return IntervalOf(IntervalValue{Micros: a[0].I - a[1].I}), nil
	})
	for name, add := range map[string]func(value, micros int64) Datum{
		"time": func(value, micros int64) Datum { return Int(timeOfDay(value + micros)) },
		"timetz": func(value, micros int64) Datum {
			local, offset := unpackTimeTZ(value)
			return packTimeTZ(timeOfDay(local+micros), offset)
		},
	} {
		shift := func(value, by Datum, sign int64) (Datum, error) {
			switch {
			case by.Interval().Infinity() == 0:
				return add(value.I, sign*(by.Interval().Micros%microsPerDay)), nil
			case sign > 0:
				return DNull, pgerror.New(pgerror.DatetimeFieldOverflow, "cannot add infinite interval to time")
			}
			return DNull, pgerror.New(pgerror.DatetimeFieldOverflow, "cannot subtract infinite interval from time")
		}
		define(name+"_pl_interval", func(_ *Context, a []Datum) (Datum, error) { return shift(a[0], a[1], 1) })
		define("interval_pl_"+name, func(_ *Context, a []Datum) (Datum, error) { return shift(a[1], a[0], 1) })
		define(name+"_mi_interval", func(_ *Context, a []Datum) (Datum, error) { return shift(a[0], a[1], -1) })
	}
}

func defineDatetimeCasts() {
	define("date_timestamp", func(_ *Context, a []Datum) (Datum, error) { return intResult(DateToTimestamp(a[0].I)) })
	define("date_timestamptz", func(ctx *Context, a []Datum) (Datum, error) {
		return intResult(dateToTimestampTZ(ctx, a[0].I))
	})
	define("timestamp_date", func(_ *Context, a []Datum) (Datum, error) { return Int(timestampToDate(a[0].I)), nil })
	define("timestamptz_date", func(ctx *Context, a []Datum) (Datum, error) {
		return Int(timestampToDate(timestampFromTZ(ctx, a[0].I))), nil
	})
	define("timestamp_timestamptz", func(ctx *Context, a []Datum) (Datum, error) {
		return intResult(timestampToTZ(ctx, a[0].I))
	})
	define("timestamptz_timestamp", func(ctx *Context, a []Datum) (Datum, error) {
		if isInfiniteTime(a[0].I) {
			return a[0], nil
		}
		return intResult(checkedTimestamp(0, timestampFromTZ(ctx, a[0].I), 0))
	})
	define("timestamp_time", func(_ *Context, a []Datum) (Datum, error) {
		if isInfiniteTime(a[0].I) {
			return DNull, nil
		}
		return Int(timeOfDay(a[0].I)), nil
	})
	define("timestamptz_time", func(ctx *Context, a []Datum) (Datum, error) {
		if isInfiniteTime(a[0].I) {
			return DNull, nil
		}
		return Int(timeOfDay(timestampFromTZ(ctx, a[0].I))), nil
	})
	define("timestamptz_timetz", func(ctx *Context, a []Datum) (Datum, error) {
		if isInfiniteTime(a[0].I) {
			return DNull, nil
		}
		return packTimeTZ(timeOfDay(timestampFromTZ(ctx, a[0].I)), offsetAt(ctx.location(), a[0].I)), nil
	})
	define("timetz_time", func(_ *Context, a []Datum) (Datum, error) {
		micros, _ := unpackTimeTZ(a[0].I)
		return Int(micros), nil
	})
	define("time_timetz", func(ctx *Context, a []Datum) (Datum, error) {
		now := int64(0)
		if ctx != nil {
			now = ctx.TransactionTime
		}
		location := ctx.location()
		days, _ := floorDivide(ToLocal(location, now), microsPerDay)
		return packTimeTZ(a[0].I, offsetOfLocal(location, days*microsPerDay+a[0].I)), nil
	})
	define("time_interval", func(_ *Context, a []Datum) (Datum, error) {
		return IntervalOf(IntervalValue{Micros: a[0].I}), nil
	})
	define("interval_time", func(_ *Context, a []Datum) (Datum, error) {
		if a[0].Interval().Infinity() != 0 {
			return DNull, pgerror.New(pgerror.DatetimeFieldOverflow, "cannot convert infinite interval to time")
		}
		return Int(timeOfDay(a[0].Interval().Micros)), nil
	})
}
