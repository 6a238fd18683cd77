package types

import (
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// intResult wraps a value and an error as the result of an EvalFunc.
func intResult(v int64, err error) (Datum, error) {
	if err != nil {
		return DNull, err
	}
	return Int(v), nil
}

func intervalResult(v datetime.Interval, err error) (Datum, error) {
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
	if datetime.IsInfinite(days) {
		return Int(days), nil
	}
	days += more
	if days < datetime.MinDate || days >= datetime.EndDate {
		return DNull, pgerror.New(pgerror.DatetimeFieldOverflow, "date out of range")
	}
	return Int(days), nil
}

func defineDates() {
	define("date_mi", func(_ *Context, a []Datum) (Datum, error) {
		if datetime.IsInfinite(a[0].I) || datetime.IsInfinite(a[1].I) {
			return DNull, pgerror.New(pgerror.DatetimeFieldOverflow, "cannot subtract infinite dates")
		}
		return Int(a[0].I - a[1].I), nil
	})
	define("date_pli", func(_ *Context, a []Datum) (Datum, error) { return addDays(a[0].I, a[1].I) })
	define("integer_pl_date", func(_ *Context, a []Datum) (Datum, error) { return addDays(a[1].I, a[0].I) })
	define("date_mii", func(_ *Context, a []Datum) (Datum, error) { return addDays(a[0].I, -a[1].I) })
	addToDate := func(days int64, v datetime.Interval) (Datum, error) {
		t, err := datetime.DateToTimestamp(days)
		if err != nil {
			return DNull, err
		}
		return intResult(datetime.AddInterval(t, v))
	}
	define("date_pl_interval", func(_ *Context, a []Datum) (Datum, error) { return addToDate(a[0].I, a[1].Interval()) })
	define("interval_pl_date", func(_ *Context, a []Datum) (Datum, error) { return addToDate(a[1].I, a[0].Interval()) })
	define("date_mi_interval", func(_ *Context, a []Datum) (Datum, error) {
		v, err := datetime.NegateInterval(a[1].Interval())
		if err != nil {
			return DNull, err
		}
		return addToDate(a[0].I, v)
	})
	dateTime := func(days, micros int64) (Datum, error) {
		t, err := datetime.DateToTimestamp(days)
		if err != nil || datetime.IsInfinite(t) {
			return Int(t), err
		}
		return intResult(datetime.CheckedTimestamp(0, t, micros))
	}
	define("datetime_timestamp", func(_ *Context, a []Datum) (Datum, error) { return dateTime(a[0].I, a[1].I) })
	define("timedate_pl", func(_ *Context, a []Datum) (Datum, error) { return dateTime(a[1].I, a[0].I) })
	dateTimeTZ := func(days, packed int64) (Datum, error) {
		t, err := datetime.DateToTimestamp(days)
		if err != nil || datetime.IsInfinite(t) {
			return Int(t), err
		}
		micros, offset := datetime.UnpackTimeTZ(packed)
		return intResult(datetime.CheckedTimestamp(0, t, micros-int64(offset)*1e6))
	}
	define("datetimetz_timestamptz", func(_ *Context, a []Datum) (Datum, error) { return dateTimeTZ(a[0].I, a[1].I) })
	define("timetzdate_pl", func(_ *Context, a []Datum) (Datum, error) { return dateTimeTZ(a[1].I, a[0].I) })
}

func defineTimestamps() {
	define("timestamp_mi", func(_ *Context, a []Datum) (Datum, error) {
		return intervalResult(datetime.SubtractTimestamps(a[0].I, a[1].I))
	})
	define("timestamp_pl_interval", func(_ *Context, a []Datum) (Datum, error) {
		return intResult(datetime.AddInterval(a[0].I, a[1].Interval()))
	})
	define("interval_pl_timestamp", func(_ *Context, a []Datum) (Datum, error) {
		return intResult(datetime.AddInterval(a[1].I, a[0].Interval()))
	})
	define("timestamp_mi_interval", func(_ *Context, a []Datum) (Datum, error) {
		v, err := datetime.NegateInterval(a[1].Interval())
		if err != nil {
			return DNull, err
		}
		return intResult(datetime.AddInterval(a[0].I, v))
	})
	define("timestamptz_pl_interval", func(ctx *Context, a []Datum) (Datum, error) {
		return intResult(datetime.AddIntervalTZ(ctx.Zone(), a[0].I, a[1].Interval()))
	})
	define("interval_pl_timestamptz", func(ctx *Context, a []Datum) (Datum, error) {
		return intResult(datetime.AddIntervalTZ(ctx.Zone(), a[1].I, a[0].Interval()))
	})
	define("timestamptz_mi_interval", func(ctx *Context, a []Datum) (Datum, error) {
		v, err := datetime.NegateInterval(a[1].Interval())
		if err != nil {
			return DNull, err
		}
		return intResult(datetime.AddIntervalTZ(ctx.Zone(), a[0].I, v))
	})
}

func defineIntervals() {
	define("interval_um", func(_ *Context, a []Datum) (Datum, error) {
		return intervalResult(datetime.NegateInterval(a[0].Interval()))
	})
	define("interval_pl", func(_ *Context, a []Datum) (Datum, error) {
		return intervalResult(datetime.AddIntervals(a[0].Interval(), a[1].Interval()))
	})
	define("interval_mi", func(_ *Context, a []Datum) (Datum, error) {
		return intervalResult(datetime.SubtractIntervals(a[0].Interval(), a[1].Interval()))
	})
	define("interval_mul", func(_ *Context, a []Datum) (Datum, error) {
		return intervalResult(datetime.MultiplyInterval(a[0].Interval(), a[1].Float()))
	})
	define("mul_d_interval", func(_ *Context, a []Datum) (Datum, error) {
		return intervalResult(datetime.MultiplyInterval(a[1].Interval(), a[0].Float()))
	})
	define("interval_div", func(_ *Context, a []Datum) (Datum, error) {
		return intervalResult(datetime.DivideInterval(a[0].Interval(), a[1].Float()))
	})
}

func defineTimes() {
	define("time_mi_time", func(_ *Context, a []Datum) (Datum, error) {
		return IntervalOf(datetime.Interval{Micros: a[0].I - a[1].I}), nil
	})
	for name, add := range map[string]func(value, micros int64) Datum{
		"time": func(value, micros int64) Datum { return Int(datetime.TimeOfDay(value + micros)) },
		"timetz": func(value, micros int64) Datum {
			local, offset := datetime.UnpackTimeTZ(value)
			return TimeTZOf(datetime.TimeOfDay(local+micros), offset)
		},
	} {
		shift := func(value, by Datum, sign int64) (Datum, error) {
			switch {
			case by.Interval().Infinity() == 0:
				return add(value.I, sign*(by.Interval().Micros%datetime.MicrosPerDay)), nil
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
	define("date_timestamp", func(_ *Context, a []Datum) (Datum, error) {
		return intResult(datetime.DateToTimestamp(a[0].I))
	})
	define("date_timestamptz", func(ctx *Context, a []Datum) (Datum, error) {
		return intResult(datetime.DateToTimestampTZ(ctx.Zone(), a[0].I))
	})
	define("timestamp_date", func(_ *Context, a []Datum) (Datum, error) {
		return Int(datetime.TimestampToDate(a[0].I)), nil
	})
	define("timestamptz_date", func(ctx *Context, a []Datum) (Datum, error) {
		return Int(datetime.TimestampToDate(datetime.TimestampFromTZ(ctx.Zone(), a[0].I))), nil
	})
	define("timestamp_timestamptz", func(ctx *Context, a []Datum) (Datum, error) {
		return intResult(datetime.TimestampToTZ(ctx.Zone(), a[0].I))
	})
	define("timestamptz_timestamp", func(ctx *Context, a []Datum) (Datum, error) {
		if datetime.IsInfinite(a[0].I) {
			return a[0], nil
		}
		return intResult(datetime.CheckedTimestamp(0, datetime.TimestampFromTZ(ctx.Zone(), a[0].I), 0))
	})
	define("timestamp_time", func(_ *Context, a []Datum) (Datum, error) {
		if datetime.IsInfinite(a[0].I) {
			return DNull, nil
		}
		return Int(datetime.TimeOfDay(a[0].I)), nil
	})
	define("timestamptz_time", func(ctx *Context, a []Datum) (Datum, error) {
		if datetime.IsInfinite(a[0].I) {
			return DNull, nil
		}
		return Int(datetime.TimeOfDay(datetime.TimestampFromTZ(ctx.Zone(), a[0].I))), nil
	})
	define("timestamptz_timetz", func(ctx *Context, a []Datum) (Datum, error) {
		if datetime.IsInfinite(a[0].I) {
			return DNull, nil
		}
		local := datetime.TimestampFromTZ(ctx.Zone(), a[0].I)
		return TimeTZOf(datetime.TimeOfDay(local), datetime.OffsetAt(ctx.Zone(), a[0].I)), nil
	})
	define("timetz_time", func(_ *Context, a []Datum) (Datum, error) {
		micros, _ := datetime.UnpackTimeTZ(a[0].I)
		return Int(micros), nil
	})
	define("time_timetz", func(ctx *Context, a []Datum) (Datum, error) {
		now := int64(0)
		if ctx != nil {
			now = ctx.TransactionTime
		}
		location := ctx.Zone()
		days, _ := datetime.FloorDivide(datetime.ToLocal(location, now), datetime.MicrosPerDay)
		return TimeTZOf(a[0].I, datetime.OffsetOfLocal(location, days*datetime.MicrosPerDay+a[0].I)), nil
	})
	define("time_interval", func(_ *Context, a []Datum) (Datum, error) {
		return IntervalOf(datetime.Interval{Micros: a[0].I}), nil
	})
	define("interval_time", func(_ *Context, a []Datum) (Datum, error) {
		if a[0].Interval().Infinity() != 0 {
			return DNull, pgerror.New(pgerror.DatetimeFieldOverflow, "cannot convert infinite interval to time")
		}
		return Int(datetime.TimeOfDay(a[0].Interval().Micros)), nil
	})
}
