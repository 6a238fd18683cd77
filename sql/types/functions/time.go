package functions

import (
	"cmp"
	"context"
	"math"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

func defineTime(d Definitions) {
	transactionTime := func(ctx *types.Context, _ []types.Datum) (types.Datum, error) {
		return types.Int(ctx.TransactionTime), nil
	}
	d.Scalar("now()", transactionTime)
	d.Scalar("transaction_timestamp()", transactionTime)
	d.Scalar("statement_timestamp()", func(ctx *types.Context, _ []types.Datum) (types.Datum, error) {
		return types.Int(ctx.StatementTime), nil
	})
	// This function comes from CockroachDB, and is meant for AS OF SYSTEM TIME.
	d.Session("follower_read_timestamp()",
		func(ctx *types.Context, s types.SessionFunctions, _ []types.Datum) (types.Datum, error) {
			return types.Int(s.FollowerReadTimestamp(ctx.StatementTime)), nil
		})
	d.Scalar("clock_timestamp()", func(ctx *types.Context, _ []types.Datum) (types.Datum, error) {
		return types.Int(ctx.ClockTime()), nil
	})
	d.Scalar("timeofday()", func(ctx *types.Context, _ []types.Datum) (types.Datum, error) {
		t := datetime.TimeOf(ctx.ClockTime()).In(locationOf(ctx))
		return types.String(t.Format("Mon Jan 02 15:04:05.000000 2006 MST")), nil
	})
	for signature, operator := range map[string]string{
		"timestamp(date,time)": "datetime_pl", "timestamptz(date,timetz)": "datetimetz_pl",
	} {
		d.Scalar(signature, func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			return types.Functions(operator)[0].Eval(ctx, a)
		})
	}
	d.Scalar("timestamptz(date,time)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		local, err := types.Functions("datetime_pl")[0].Eval(ctx, a)
		if err != nil || isInfiniteTimestamp(local.I) {
			return local, err
		}
		instant, err := checkTimestamp(fromLocal(locationOf(ctx), local.I))
		return types.Int(instant), err
	})
	d.Scalar("to_timestamp(float8)", secondsToTimestamp)
	d.Scalar("isfinite(interval)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Bool(a[0].Interval().Infinity() == 0), nil
	})
	defineAges(d)
	defineExtract(d)
	defineTruncation(d)
	defineTimeConstructors(d)
	defineJustification(d)
	defineOverlaps(d)
	defineTimeZones(d)
	defineZonedArithmetic(d)
	defineSleep(d)
}

func secondsToTimestamp(_ *types.Context, a []types.Datum) (types.Datum, error) {
	seconds := a[0].Float()
	switch {
	case seconds != seconds:
		return types.DNull, pgerror.New(pgerror.DatetimeFieldOverflow, "timestamp cannot be NaN")
	case math.IsInf(seconds, 1):
		return types.Int(math.MaxInt64), nil
	case math.IsInf(seconds, -1):
		return types.Int(math.MinInt64), nil
	case seconds < -210866803200 || seconds >= 9224318016000:
		return types.DNull, pgerror.Newf(pgerror.DatetimeFieldOverflow, "timestamp out of range: \"%g\"", seconds)
	}
	v, err := checkTimestamp(int64(math.RoundToEven((seconds - postgresEpoch) * microsPerSecond)))
	return types.Int(v), err
}

func defineAges(d Definitions) {
	age := func(a, b int64) (types.Datum, error) {
		if isInfiniteTimestamp(a) || isInfiniteTimestamp(b) {
			v, err := datetime.SubtractTimestamps(a, b)
			return types.IntervalOf(v), err
		}
		return types.IntervalOf(calendarAge(a, b)), nil
	}
	// today returns local midnight of the day on which the transaction began.
	today := func(ctx *types.Context) int64 {
		local := toLocal(locationOf(ctx), ctx.TransactionTime)
		days, _ := floorDivide(local, microsPerDay)
		return days * microsPerDay
	}
	d.Scalar("age(timestamp,timestamp)",
		func(_ *types.Context, a []types.Datum) (types.Datum, error) { return age(a[0].I, a[1].I) })
	d.Scalar("age(timestamp)",
		func(ctx *types.Context, a []types.Datum) (types.Datum, error) { return age(today(ctx), a[0].I) })
	d.Scalar("age(timestamptz,timestamptz)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		location := locationOf(ctx)
		return age(toLocal(location, a[0].I), toLocal(location, a[1].I))
	})
	d.Scalar("age(timestamptz)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return age(today(ctx), toLocal(locationOf(ctx), a[0].I))
	})
}

// calendarAge returns a - b in years, months, days and time, as PostgreSQL's age() does. If the difference in days is
// negative, it borrows a month, whose length is that of the month of the earlier timestamp.
func calendarAge(a, b int64) datetime.Interval {
	x, y := civilOf(a), civilOf(b)
	sign := 1
	borrow := y
	if a < b {
		sign, borrow = -1, x
	}
	diff := func(p, q int) int { return sign * (p - q) }
	micros, second, minute := diff(x.micros, y.micros), diff(x.second, y.second), diff(x.minute, y.minute)
	hour, day, month, year := diff(x.hour, y.hour), diff(x.day, y.day), diff(x.month, y.month), diff(x.year, y.year)
	carry := func(low, high *int, size int) {
		for *low < 0 {
			*low += size
			*high--
		}
	}
	carry(&micros, &second, microsPerSecond)
	carry(&second, &minute, 60)
	carry(&minute, &hour, 60)
	carry(&hour, &day, 24)
	carry(&day, &month, daysInMonth(borrow.year, borrow.month))
	carry(&month, &year, 12)
	t := civil{hour: hour, minute: minute, second: second, micros: micros}
	return datetime.Interval{
		Months: int32(sign * (year*monthsPerYear + month)), Days: int32(sign * day),
		Micros: int64(sign) * t.timeOfDay(),
	}
}

func defineTruncation(d Definitions) {
	d.Scalar("date_trunc(text,timestamp)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return truncateTimestamp(a[0].S, a[1].I, types.Timestamp, nil)
	})
	d.Scalar("date_trunc(text,timestamptz)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return truncateTimestamp(a[0].S, a[1].I, types.TimestampTZ, locationOf(ctx))
	})
	d.Scalar("date_trunc(text,timestamptz,text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		location, err := datetime.LookupZone(datetime.ZoneOfAbbreviation(a[2].S))
		if err != nil {
			return types.DNull, err
		}
		return truncateTimestamp(a[0].S, a[1].I, types.TimestampTZ, location)
	})
	d.Scalar("date_trunc(text,interval)", truncateInterval)
	bin := func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		stride := a[0].Interval()
		switch {
		case isInfiniteTimestamp(a[1].I):
			return a[1], nil
		case isInfiniteTimestamp(a[2].I):
			return types.DNull, pgerror.New(pgerror.DatetimeFieldOverflow, "origin out of range")
		case stride.Infinity() != 0:
			return types.DNull, pgerror.New(pgerror.DatetimeFieldOverflow,
				"timestamps cannot be binned into infinite intervals")
		case stride.Months != 0:
			return types.DNull, pgerror.New(pgerror.FeatureNotSupported,
				"timestamps cannot be binned into intervals containing months or years")
		}
		micros, err := sumOfMicros(int64(stride.Days), microsPerDay, stride.Micros)
		if err != nil {
			return types.DNull, err
		}
		if micros <= 0 {
			return types.DNull, pgerror.New(pgerror.DatetimeFieldOverflow, "stride must be greater than zero")
		}
		if (a[1].I-a[2].I < 0) != (a[1].I < a[2].I) {
			return types.DNull, pgerror.New(pgerror.DatetimeFieldOverflow, "interval out of range")
		}
		_, rest := floorDivide(a[1].I-a[2].I, micros)
		if a[1].I-rest > a[1].I {
			return types.DNull, errTimestampRange()
		}
		binned, err := checkTimestamp(a[1].I - rest)
		return types.Int(binned), err
	}
	d.Scalar("date_bin(interval,timestamp,timestamp)", bin)
	d.Scalar("date_bin(interval,timestamptz,timestamptz)", bin)
}

// truncateTimestamp truncates in the local time of location. location is nil for a timestamp without time zone.
func truncateTimestamp(unitName string, timestamp int64, t *types.T, location *time.Location) (types.Datum, error) {
	if isInfiniteTimestamp(timestamp) {
		return types.Int(timestamp), nil
	}
	unit, err := timeUnit(unitName, t)
	if err != nil {
		return types.DNull, err
	}
	local := timestamp
	if location != nil {
		local = toLocal(location, timestamp)
	}
	c := civilOf(local)
	switch unit {
	case "microsecond":
	case "millisecond":
		c.micros -= c.micros % 1000
	case "second":
		c.micros = 0
	case "minute":
		c.second, c.micros = 0, 0
	case "hour":
		c.minute, c.second, c.micros = 0, 0, 0
	default:
		c.hour, c.minute, c.second, c.micros = 0, 0, 0, 0
		if !c.truncateDate(unit) {
			return types.DNull, errUnitUnsupported(unitName, t)
		}
	}
	truncated := c.timestamp()
	switch {
	case location == nil:
	case unit == "microsecond" || unit == "millisecond" || unit == "second" || unit == "minute" || unit == "hour":
		// For units below a day, keep the original UTC offset instead of looking it up again, because the truncated
		// local time may be ambiguous at a daylight saving transition.
		truncated = timestamp - (local - truncated)
	default:
		truncated = fromLocal(location, truncated)
	}
	truncated, err = checkTimestamp(truncated)
	return types.Int(truncated), err
}

// truncateDate truncates the date to a unit. It returns false if the unit is not supported.
func (c *civil) truncateDate(unit string) bool {
	switch unit {
	case "day":
	case "week":
		days := c.days()
		days -= int64((weekday(days) + 6) % 7)
		c.year, c.month, c.day = datetime.DateOf(days)
	case "month":
		c.day = 1
	case "quarter":
		c.month, c.day = (c.month-1)/3*3+1, 1
	case "year":
		c.month, c.day = 1, 1
	case "decade":
		year, _ := floorDivide(int64(c.year), 10)
		c.year, c.month, c.day = int(year)*10, 1, 1
	case "century":
		year, _ := floorDivide(int64(c.year)-1, 100)
		c.year, c.month, c.day = int(year)*100+1, 1, 1
	case "millennium":
		year, _ := floorDivide(int64(c.year)-1, 1000)
		c.year, c.month, c.day = int(year)*1000+1, 1, 1
	default:
		return false
	}
	return true
}

func truncateInterval(_ *types.Context, a []types.Datum) (types.Datum, error) {
	unit, err := timeUnit(a[0].S, types.Interval)
	if err != nil {
		return types.DNull, err
	}
	v := a[1].Interval()
	if v.Infinity() != 0 {
		return a[1], nil
	}
	truncateMonths := func(n int32) { v = datetime.Interval{Months: v.Months / n * n} }
	switch unit {
	case "millennium":
		truncateMonths(12000)
	case "century":
		truncateMonths(1200)
	case "decade":
		truncateMonths(120)
	case "year":
		truncateMonths(12)
	case "quarter":
		truncateMonths(3)
	case "month":
		truncateMonths(1)
	case "day":
		v.Micros = 0
	case "hour":
		v.Micros -= v.Micros % microsPerHour
	case "minute":
		v.Micros -= v.Micros % microsPerMinute
	case "second":
		v.Micros -= v.Micros % microsPerSecond
	case "millisecond":
		v.Micros -= v.Micros % 1000
	case "microsecond":
	case "week":
		return types.DNull, pgerror.Newf(pgerror.FeatureNotSupported, "unit \"%s\" not supported for type %s",
			unitSpelling(a[0].S), types.Interval.SQLName).
			WithDetail("Months usually have fractional weeks.")
	default:
		return types.DNull, errUnitUnsupported(a[0].S, types.Interval)
	}
	return types.IntervalOf(v), nil
}

func defineTimeConstructors(d Definitions) {
	date := func(year, month, day int64) (int64, error) {
		y := year
		if y < 0 {
			y++ // 1 BC is year 0
		}
		bad := func() error {
			return pgerror.Newf(pgerror.DatetimeFieldOverflow, "date field value out of range: %d-%02d-%02d",
				year, month, day)
		}
		if year == 0 || year > 10_000_000 || year < -10_000 || month < 1 || month > 12 || day < 1 ||
			day > int64(daysInMonth(int(y), int(month))) {
			return 0, bad()
		}
		days := datetime.DaysOf(int(y), int(month), int(day))
		if days < minimumDate || days >= endDate {
			return 0, pgerror.Newf(pgerror.DatetimeFieldOverflow, "date out of range: %d-%02d-%02d", year, month, day)
		}
		return days, nil
	}
	timeOfDay := func(hour, minute int64, second float64) (int64, error) {
		inRange := hour >= 0 && minute >= 0 && minute <= 59 && second >= 0 && second <= 60
		isPastEndOfDay := hour > 24 || (hour == 24 && (minute > 0 || second > 0))
		if !inRange || isPastEndOfDay {
			return 0, pgerror.Newf(pgerror.DatetimeFieldOverflow, "time field value out of range: %d:%02d:%02g", hour,
				minute, second)
		}
		return hour*microsPerHour + minute*microsPerMinute + int64(math.RoundToEven(second*microsPerSecond)), nil
	}
	timestamp := func(a []types.Datum) (int64, error) {
		days, err := date(a[0].I, a[1].I, a[2].I)
		if err != nil {
			return 0, err
		}
		micros, err := timeOfDay(a[3].I, a[4].I, a[5].Float())
		if err != nil {
			return 0, err
		}
		if days > endTimestamp/microsPerDay {
			return 0, errTimestampRange()
		}
		return checkTimestamp(days*microsPerDay + micros)
	}
	d.Scalar("make_date(int4,int4,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		days, err := date(a[0].I, a[1].I, a[2].I)
		return types.Int(days), err
	})
	d.Scalar("make_time(int4,int4,float8)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		micros, err := timeOfDay(a[0].I, a[1].I, a[2].Float())
		return types.Int(micros), err
	})
	d.Scalar("make_timestamp(int4,int4,int4,int4,int4,float8)",
		func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			v, err := timestamp(a)
			return types.Int(v), err
		})
	d.Scalar("make_timestamptz(int4,int4,int4,int4,int4,float8)",
		func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			v, err := timestamp(a)
			if err != nil {
				return types.DNull, err
			}
			return timestampDatum(fromLocal(locationOf(ctx), v))
		})
	d.Scalar("make_timestamptz(int4,int4,int4,int4,int4,float8,text)",
		func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			v, err := timestamp(a)
			if err != nil {
				return types.DNull, err
			}
			location, err := datetime.LocationOfOffset(a[6].S)
			if err != nil {
				return types.DNull, err
			}
			return timestampDatum(fromLocal(location, v))
		})
	d.Scalar("make_interval(int4,int4,int4,int4,int4,int4,float8)",
		func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			seconds := a[6].Float()
			months, days := a[0].I*monthsPerYear+a[1].I, a[2].I*7+a[3].I
			if math.IsInf(seconds, 0) || seconds != seconds || int64(int32(months)) != months ||
				int64(int32(days)) != days || math.Abs(seconds) > 9e12 {
				return types.DNull, pgerror.New(pgerror.DatetimeFieldOverflow, "interval out of range")
			}
			micros, err := sumOfMicros(a[4].I*60+a[5].I, microsPerMinute,
				int64(math.RoundToEven(seconds*microsPerSecond)))
			return types.IntervalOf(datetime.Interval{Months: int32(months), Days: int32(days), Micros: micros}), err
		})
}

// carry normalizes a quantity that is split into a large unit (high) and a small unit (low), where one large unit
// equals size small ones, such as days and microseconds. It moves whole large units from low to high, and then borrows
// one back if the two have opposite signs.
func carry(high, low, size int64) (int64, int64) {
	high, low = high+low/size, low%size
	if sign := int64(cmp.Compare(high, 0)); sign*low < 0 {
		return high - sign, low + sign*size
	}
	return high, low
}

// sumOfMicros returns units * size + micros, or 22008 if that overflows.
func sumOfMicros(units, size, micros int64) (int64, error) {
	product := units * size
	sum := product + micros
	if product/size != units || (sum < product) != (micros < 0) {
		return 0, pgerror.New(pgerror.DatetimeFieldOverflow, "interval out of range")
	}
	return sum, nil
}

func defineJustification(d Definitions) {
	// justify returns one of the justify_* functions. If toDays is true, each 24 hours of the time become a day. If
	// toMonths is true, each 30 days become a month. The remainders get the sign of the larger unit.
	justify := func(toDays, toMonths bool) types.EvalFunc {
		return func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			v := a[0].Interval()
			if v.Infinity() != 0 {
				return a[0], nil
			}
			months, days, micros := int64(v.Months), int64(v.Days), v.Micros
			if toDays {
				days, micros = carry(days, micros, microsPerDay)
			}
			if toMonths {
				months, days = months+days/daysPerMonth, days%daysPerMonth
				if _, err := datetime.NewInterval(months, 0, 0); err != nil {
					return types.DNull, err
				}
				rest := days
				if rest == 0 && toDays {
					rest = micros
				}
				if sign := int64(cmp.Compare(months, 0)); sign*rest < 0 {
					months, days = months-sign, days+sign*daysPerMonth
				}
				if toDays {
					days, micros = carry(days, micros, microsPerDay)
				}
			}
			v, err := datetime.NewInterval(months, days, micros)
			return types.IntervalOf(v), err
		}
	}
	d.Scalar("justify_hours(interval)", justify(true, false))
	d.Scalar("justify_days(interval)", justify(false, true))
	d.Scalar("justify_interval(interval)", justify(true, true))
	for _, t := range []*types.T{types.Date, types.Timestamp, types.TimestampTZ} {
		d.Scalar("isfinite("+t.Name+")", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return types.Bool(a[0].I != datetime.Infinity && a[0].I != datetime.NegativeInfinity), nil
		})
	}
}

// defineOverlaps defines OVERLAPS, in which each period is a start and either an end or a length.
func defineOverlaps(d Definitions) {
	for _, t := range []*types.T{types.Timestamp, types.TimestampTZ, types.Time, types.TimeTZ} {
		end := func(ctx *types.Context, start, length types.Datum) (types.Datum, error) {
			if start.Null || length.Null {
				return types.DNull, nil
			}
			if t == types.Time && length.Interval().Infinity() != 0 {
				return types.DNull, pgerror.New(pgerror.DatetimeFieldOverflow, "cannot add infinite interval to time")
			}
			if t == types.Time {
				_, v := floorDivide(start.I+length.Interval().Micros%microsPerDay, microsPerDay)
				return types.Int(v), nil
			}
			var location *time.Location
			if t == types.TimestampTZ {
				location = locationOf(ctx)
			}
			v, err := addInterval(start.I, length.Interval(), location)
			return types.Int(v), err
		}
		for _, second := range []string{t.Name, "interval"} {
			for _, fourth := range []string{t.Name, "interval"} {
				if t == types.TimeTZ && (second == "interval" || fourth == "interval") {
					continue
				}
				d.Scalar("overlaps("+t.Name+","+second+","+t.Name+","+fourth+")",
					func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
						end1, end2 := a[1], a[3]
						var err error
						if second == "interval" {
							if end1, err = end(ctx, a[0], a[1]); err != nil {
								return types.DNull, err
							}
						}
						if fourth == "interval" {
							if end2, err = end(ctx, a[2], a[3]); err != nil {
								return types.DNull, err
							}
						}
						return periodsOverlap(t, a[0], end1, a[2], end2), nil
					})
			}
		}
	}
}

// periodsOverlap implements (start1, end1) OVERLAPS (start2, end2). If an endpoint is NULL, the result is NULL unless
// the other endpoints suffice to decide it.
func periodsOverlap(t *types.T, start1, end1, start2, end2 types.Datum) types.Datum {
	order := func(start, end types.Datum) (types.Datum, types.Datum, bool) {
		if start.Null {
			return end, start, !end.Null
		}
		if !end.Null && types.Compare(t, start, end) > 0 {
			return end, start, true
		}
		return start, end, true
	}
	start1, end1, known1 := order(start1, end1)
	start2, end2, known2 := order(start2, end2)
	if !known1 || !known2 {
		return types.DNull
	}
	switch c := types.Compare(t, start1, start2); {
	case c == 0:
		if end1.Null || end2.Null {
			return types.DNull
		}
		return types.Bool(true)
	case c < 0:
		start1, end1, start2, end2 = start2, end2, start1, end1
	}
	// From here on, the first period is the one that starts later.
	if end2.Null {
		return types.DNull
	}
	if types.Compare(t, start1, end2) < 0 {
		return types.Bool(true)
	}
	if end1.Null {
		return types.DNull
	}
	return types.Bool(false)
}

// maxZoneOffset limits an interval that is used as a time zone, in microseconds.
const maxZoneOffset = 7 * microsPerDay

func defineTimeZones(d Definitions) {
	byName := func(_ *types.Context, a []types.Datum) (*time.Location, error) { return datetime.LookupZone(a[0].S) }
	byOffset := func(_ *types.Context, a []types.Datum) (*time.Location, error) {
		v := a[0].Interval()
		if v.Infinity() != 0 {
			return nil, pgerror.Newf(pgerror.InvalidParameterValue, "interval time zone \"%s\" must be finite",
				types.AppendText(nil, nil, types.Interval, a[0]))
		}
		if v.Months != 0 || v.Days != 0 {
			return nil, pgerror.Newf(pgerror.InvalidParameterValue,
				"interval time zone \"%s\" must not include months or days",
				types.AppendText(nil, &types.Context{}, types.Interval, a[0]))
		}
		if v.Micros < -maxZoneOffset || v.Micros > maxZoneOffset {
			return nil, pgerror.New(pgerror.InvalidTimeZoneDisplacement, "time zone displacement out of range")
		}
		return time.FixedZone("", int(v.Micros/microsPerSecond)), nil
	}
	local := func(ctx *types.Context, _ []types.Datum) (*time.Location, error) { return locationOf(ctx), nil }
	for first, zone := range map[string]func(*types.Context, []types.Datum) (*time.Location, error){
		"text,": byName, "interval,": byOffset, "": local,
	} {
		d.Scalar("timezone("+first+"timestamptz)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			value := a[len(a)-1]
			if isInfiniteTimestamp(value.I) {
				return value, nil
			}
			location, err := zone(ctx, a)
			if err != nil {
				return types.DNull, err
			}
			return timestampDatum(toLocal(location, value.I))
		})
		d.Scalar("timezone("+first+"timestamp)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			value := a[len(a)-1]
			if isInfiniteTimestamp(value.I) {
				return value, nil
			}
			location, err := zone(ctx, a)
			if err != nil {
				return types.DNull, err
			}
			return timestampDatum(fromLocal(location, value.I))
		})
		d.Scalar("timezone("+first+"timetz)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			value := a[len(a)-1]
			location, err := zone(ctx, a)
			if err != nil {
				return types.DNull, err
			}
			micros, old := datetime.UnpackTimeTZ(value.I)
			offset := offsetAt(location, ctx.TransactionTime)
			if max(offset, -offset) >= secondsPerDay { // A timetz cannot represent an offset of a day or more.
				return types.DNull, pgerror.New(pgerror.InvalidTimeZoneDisplacement,
					"time zone displacement out of range")
			}
			_, micros = floorDivide(micros+int64(offset-old)*microsPerSecond, microsPerDay)
			return types.TimeTZOf(micros, offset), nil
		})
	}
}

// zoneArgument returns the time zone that the optional argument i names, or else that of the session.
func zoneArgument(ctx *types.Context, a []types.Datum, i int) (*time.Location, error) {
	if i < len(a) {
		return datetime.LookupZone(a[i].S)
	}
	return locationOf(ctx), nil
}

func defineZonedArithmetic(d Definitions) {
	for name, subtracts := range map[string]bool{"date_add": false, "date_subtract": true} {
		shift := func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			by := a[1].Interval()
			location, err := zoneArgument(ctx, a, 2)
			if err == nil && subtracts {
				by, err = datetime.NegateInterval(by)
			}
			if err != nil {
				return types.DNull, err
			}
			shifted, err := addInterval(a[0].I, by, location)
			return types.Int(shifted), err
		}
		d.Scalar(name+"(timestamptz,interval)", shift)
		d.Scalar(name+"(timestamptz,interval,text)", shift)
	}
}

// sleep waits for the duration. It returns early, with an error, if the statement is canceled.
func sleep(ctx *types.Context, duration time.Duration) error {
	statement := ctx.Ctx
	if statement == nil {
		statement = context.Background()
	}
	if duration <= 0 {
		return nil
	}
	if hlc.Sleep(statement, duration) != nil {
		return context.Cause(statement)
	}
	return nil
}

func defineSleep(d Definitions) {
	d.Scalar("pg_sleep(float8)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Datum{}, sleep(ctx, time.Duration(min(a[0].Float(), 1e9)*float64(time.Second)))
	})
	d.Scalar("pg_sleep_for(interval)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		now := ctx.ClockTime()
		end, err := addInterval(now, a[0].Interval(), locationOf(ctx))
		if err != nil {
			return types.DNull, err
		}
		return types.Datum{}, sleep(ctx, time.Duration(min(max(end, now)-now, math.MaxInt64/1000))*time.Microsecond)
	})
	d.Scalar("pg_sleep_until(timestamptz)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		now := ctx.ClockTime()
		if a[0].I < now {
			return types.Datum{}, nil
		}
		return types.Datum{}, sleep(ctx, time.Duration(min(a[0].I-now, int64(math.MaxInt64/1000)))*time.Microsecond)
	})
}
