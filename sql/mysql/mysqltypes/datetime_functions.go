package mysqltypes

import (
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/sql/types/decimal"
)

// calendarFunctions are the date and time functions (section 14.7). Units are passed as strings, such as "DAY_HOUR".
var calendarFunctions = []function{
	{"add_days", "mss", shifted(Date), addInterval(1), plain},
	{"subtract_days", "mss", shifted(Date), addInterval(-1), plain},
	{"add_seconds", "mss", shifted(Datetime), addInterval(1), plain},
	{"subtract_seconds", "mss", shifted(Datetime), addInterval(-1), plain},
	{"addtime", "mt", shifted(Datetime), addTime(1), plain},
	{"subtime", "mt", shifted(Datetime), addTime(-1), plain},
	{"convert_tz", "mss", datetimeLikeFirst, convertZone, plain},
	{"date", "m", aDate, keepingZeroDate(dateDatum), plain},
	{"date_format", "ms", aText, func(c *call) types.Datum { return c.formatted(c.datetime(0), nil) }, plain},
	{
		"datediff", "mm", anInteger,
		func(c *call) types.Datum { return types.Int(dayNumber(c.datetime(0)) - dayNumber(c.datetime(1))) }, plain,
	},
	{"day dayofmonth", "m", anInteger, partOfDate(time.Time.Day), plain},
	{"dayname", "m", aText, func(c *call) types.Datum { return types.String(c.datetime(0).Weekday().String()) }, plain},
	{"dayofweek", "m", anInteger, ofDatetime(func(m time.Time) int { return int(m.Weekday()) + 1 }), plain},
	{"dayofyear", "m", anInteger, ofDatetime(time.Time.YearDay), plain},
	{"extract", "sm", anInteger, extract, plain},
	{"from_days", "i", aDate, func(c *call) types.Datum {
		return c.temporalResult(time.Date(0, 1, 1+int(min(max(c.integer(0), -1), 1e7)), 0, 0, 0, 0, time.UTC))
	}, plain},
	{"get_format", "ss", aText, standardFormat, plain},
	{"hour", "m", anInteger, ofDuration(time.Hour, math.MaxInt64), plain},
	{"last_day", "m", aDate, func(c *call) types.Datum { return dateDatum(lastDay(c.datetime(0))) }, plain},
	{"makedate", "ii", aDate, makeDate, plain},
	{"maketime", "iin", func(a []*types.T) *types.T { return durationLikeFirst(a[2:]) }, makeTime, plain},
	{"microsecond", "m", anInteger, ofDuration(time.Microsecond, 1e6), plain},
	{"minute", "m", anInteger, ofDuration(time.Minute, 60), plain},
	{"month", "m", anInteger, partOfDate(func(m time.Time) int { return int(m.Month()) }), plain},
	{"monthname", "m", aText, func(c *call) types.Datum { return types.String(c.datetime(0).Month().String()) }, plain},
	{"period_add", "ii", anInteger, func(c *call) types.Datum {
		months := c.period(0) + c.integer(1)
		return types.Int(months/12*100 + months%12 + 1)
	}, plain},
	{"period_diff", "ii", anInteger, func(c *call) types.Datum { return types.Int(c.period(0) - c.period(1)) }, plain},
	{"quarter", "m", anInteger, partOfDate(quarter), plain},
	{
		"sec_to_time", "n", durationLikeFirst, func(c *call) types.Datum { return c.durationDatum(c.seconds(0, 1e9)) },
		plain,
	},
	{"second", "m", anInteger, ofDuration(time.Second, 60), plain},
	{"str_to_date", "ss", always(types.Timestamp), readFormatted, plain},
	{"time", "m", durationLikeFirst, func(c *call) types.Datum { return c.durationDatum(c.duration(0)) }, plain},
	{"time_format", "ts", aText, func(c *call) types.Datum {
		d := c.duration(0)
		return c.formatted(time.Unix(0, 0).UTC().Add(d.Abs()), &d)
	}, plain},
	{
		"time_to_sec", "t", anInteger,
		func(c *call) types.Datum { return types.Int(int64(c.duration(0) / time.Second)) }, plain,
	},
	{
		"timediff", "mm", func(a []*types.T) *types.T { return temporalOf(Time, digitsLike(a...)) }, timeDifference,
		plain,
	},
	{"timestamp", "m|t", func(a []*types.T) *types.T {
		return temporalOf(Datetime, digitsLike(a...))
	}, func(c *call) types.Datum {
		if c.has(1) {
			return c.temporalResult(c.datetime(0).Add(c.duration(1)))
		}
		return datetimeDatum(c.datetime(0))
	}, plain},
	{"timestampdiff", "smm", anInteger, unitsBetween, plain},
	{"to_days", "m", anInteger, func(c *call) types.Datum { return types.Int(dayNumber(c.datetime(0))) }, plain},
	{
		"to_seconds", "m", anInteger,
		func(c *call) types.Datum { return types.Int(c.datetime(0).Unix() + unixDay*86400) }, plain,
	},
	{"week", "m|i", anInteger, func(c *call) types.Datum {
		_, week := weekOf(c.datetime(0), c.optionalInteger(1, 0))
		return types.Int(int64(week))
	}, plain},
	{"weekday", "m", anInteger, ofDatetime(func(m time.Time) int { return (int(m.Weekday()) + 6) % 7 }), plain},
	{"weekofyear", "m", anInteger, ofDatetime(func(m time.Time) int { _, week := m.ISOWeek(); return week }), plain},
	{"year", "m", anInteger, partOfDate(time.Time.Year), plain},
	{"yearweek", "m|i", anInteger, func(c *call) types.Datum {
		year, week := weekOf(c.datetime(0), c.optionalInteger(1, 0)|weeksFromOne)
		return types.Int(int64(year*100 + week))
	}, plain},
}

// clockFunctions depend on the current time or on the session's time zone. Those that return the current time take an
// optional number of fractional digits.
var clockFunctions = []function{
	{"now current_timestamp localtime localtimestamp", "|i", ofClock(Datetime), currentTime((*call).now), stable},
	{"curdate current_date", "", aDate, currentTime((*call).now), stable},
	{"curtime current_time", "|i", ofClock(Time), currentTime((*call).now), stable},
	{
		"sysdate", "|i", ofClock(Datetime), currentTime(func(c *call) time.Time { return c.local(c.ctx.ClockTime()) }),
		stateless,
	},
	{"utc_timestamp", "|i", ofClock(Datetime), currentTime(universal), stable},
	{"utc_date", "", aDate, currentTime(universal), stable},
	{"utc_time", "|i", ofClock(Time), currentTime(universal), stable},
	{"from_unixtime", "n|s", func(a []*types.T) *types.T {
		if len(a) > 1 {
			return Text
		}
		return datetimeLikeFirst(a)
	}, fromUnixTime, stable},
	{"unix_timestamp", "|m", func(a []*types.T) *types.T {
		if len(a) > 0 && ClassOf(a[0]) == Datetime && digitsLike(a[0]) > 0 {
			return DecimalOf(20, digitsLike(a[0]))
		}
		return types.Int8
	}, unixTime, stable},
}

// unixDay is TO_DAYS('1970-01-01').
const unixDay = 719528

func dayNumber(m time.Time) int64 { return midnight(m).Unix()/86400 + unixDay }

func quarter(m time.Time) int { return (int(m.Month()) + 2) / 3 }

func lastDay(m time.Time) time.Time { return time.Date(m.Year(), m.Month()+1, 0, 0, 0, 0, 0, time.UTC) }

func universal(c *call) time.Time { return datetime.TimeOf(c.ctx.StatementTime) }

func ofDatetime(part func(time.Time) int) func(*call) types.Datum {
	return func(c *call) types.Datum { return types.Int(int64(part(c.datetime(0)))) }
}

func ofDuration(unit time.Duration, modulus int64) func(*call) types.Datum {
	return func(c *call) types.Datum { return types.Int(int64(c.duration(0).Abs()/unit) % modulus) }
}

func ofClock(class Class) func([]*types.T) *types.T {
	return func(a []*types.T) *types.T { return temporalOf(class, -len(a)) }
}

func currentTime(read func(*call) time.Time) func(*call) types.Datum {
	return func(c *call) types.Datum {
		digits := c.optionalInteger(0, 0)
		if digits < 0 || digits > 6 {
			return c.fail(
				Error(1426, pgerror.InvalidParameterValue, "Too-big precision %d specified. Maximum is 6.", digits))
		}
		return c.temporalResult(read(c).Truncate(time.Second / time.Duration(math.Pow10(int(digits)))))
	}
}

// temporalResult converts a datetime to the call's result type. It returns NULL with a warning if the year is outside 1
// to 9999.
func (c *call) temporalResult(m time.Time) types.Datum {
	if m.Year() < 1 || m.Year() > maxYear {
		return c.warnAndReturnNull(
			Error(1441, pgerror.DatetimeFieldOverflow, "Datetime function: datetime field overflow"))
	}
	switch ClassOf(c.result) {
	case Date:
		return dateDatum(m)
	case Time:
		return c.durationDatum(m.Sub(midnight(m)))
	}
	return datetimeDatum(m)
}

// seconds converts argument i, a number of seconds, to a duration. The parameter most is the largest magnitude in
// seconds, to which the value is clamped.
func (c *call) seconds(i int, most float64) time.Duration {
	whole, part := math.Modf(max(min(c.double(i), most), -most))
	return time.Duration(whole)*time.Second + time.Duration(math.Round(part*1e6))*time.Microsecond
}

// shifted returns the function that computes the result type of DATE_ADD, ADDTIME and similar functions from the type
// of the first argument. The parameter date is the class of the result if that argument is a DATE: Date when adding
// whole days, and Datetime otherwise.
func shifted(date Class) func([]*types.T) *types.T {
	return func(a []*types.T) *types.T {
		switch class := ClassOf(a[0]); {
		case class == Date:
			return date.Type()
		case class.IsTemporal() && date == Date:
			return temporalOf(class, digitsLike(a[0]))
		case class.IsTemporal():
			return class.Type()
		}
		return Text
	}
}

// unit is a unit of INTERVAL, with its length in months or microseconds.
type unit struct {
	name           string
	months, micros int64
}

var units = []unit{
	{"YEAR", 12, 0}, {"MONTH", 1, 0}, {"DAY", 0, 86400e6}, {"HOUR", 0, 3600e6}, {"MINUTE", 0, 60e6}, {"SECOND", 0, 1e6},
	{"MICROSECOND", 0, 1}, {"QUARTER", 3, 0}, {"WEEK", 0, 7 * 86400e6},
}

// units returns the range of units that an argument names. For example, DAY_MINUTE is DAY, HOUR and MINUTE.
func (c *call) units(i int) []unit {
	first, last, compound := strings.Cut(c.text(i), "_")
	for from, u := range units {
		for to := from; u.name == first && to < len(units); to++ {
			if !compound || units[to].name == last {
				return units[from : to+1]
			}
		}
	}
	c.fail(Error(1210, pgerror.InvalidParameterValue, "%q is not a unit of time", clipped(c.text(i))))
	return units[:1]
}

// interval returns the interval whose amount is the second argument and whose unit is the third (section 11.5).
func (c *call) interval() (months, micros int64) {
	// a bound in microseconds that prevents overflow; 4*most exceeds the distance between any two datetimes
	const most = 1e17
	in := c.units(2)
	if u := in[0]; len(in) == 1 {
		if u.name == "SECOND" {
			return 0, int64(math.Round(max(min(c.double(1)*1e6, 4*most), -4*most)))
		}
		bound := 4 * most / max(u.micros, u.months*1e12)
		n := max(min(c.integer(1), bound), -bound)
		return n * u.months, n * u.micros
	}
	text := strings.TrimSpace(c.text(1))
	numbers := strings.FieldsFunc(text, func(r rune) bool { return r < '0' || r > '9' })
	c.null = c.null || len(numbers) > len(in)
	if c.null {
		return 0, 0
	}
	for i, u := range in[len(in)-len(numbers):] {
		if u.name == "MICROSECOND" {
			numbers[i] = (numbers[i] + "000000")[:6]
		}
		n, _ := strconv.ParseInt(numbers[i], 10, 64)
		n = min(n, 4*most/max(u.micros, u.months*1e12))
		months, micros = months+n*u.months, micros+n*u.micros
	}
	if strings.HasPrefix(text, "-") {
		return -months, -micros
	}
	return months, micros
}

// addMonths adds months, and clamps the day to the end of the resulting month.
func addMonths(m time.Time, months int64) time.Time {
	first := time.Date(m.Year(), m.Month()+time.Month(months), 1, 0, 0, 0, 0, time.UTC)
	return first.AddDate(0, 0, min(m.Day(), lastDay(first).Day())-1).Add(m.Sub(midnight(m)))
}

func addInterval(sign int64) func(*call) types.Datum {
	return func(c *call) types.Datum {
		months, micros := c.interval()
		if c.class(0) == Time {
			c.null = c.null || months != 0 || max(micros, -micros) > 2*maxDuration.Microseconds()
			return c.durationDatum(c.duration(0) + time.Duration(sign*micros)*time.Microsecond)
		}
		m, class := c.datetimeWithClass(0)
		if in := c.units(2); in[len(in)-1].months == 0 && in[len(in)-1].micros < day.Microseconds() {
			class = Datetime
		}
		return c.movedTo(time.UnixMicro(addMonths(m, sign*months).UnixMicro()+sign*micros).UTC(), class)
	}
}

// movedTo is like temporalResult, but formats the result as a string if the call's result type is a string.
func (c *call) movedTo(m time.Time, class Class) types.Datum {
	if d := c.temporalResult(m); d.Null || ClassOf(c.result) != String {
		return d
	}
	return types.String(formatDatetime(m, class, -1))
}

// isDatetime reports whether an argument that may be a datetime or a duration is a datetime.
func (c *call) isDatetime(i int) bool {
	class := c.class(i)
	return class != Time && (class.IsTemporal() || looksLikeDatetime(c.text(i)))
}

func addTime(sign time.Duration) func(*call) types.Datum {
	return func(c *call) types.Datum {
		if c.isDatetime(1) {
			return types.DNull
		}
		if c.isDatetime(0) {
			return c.movedTo(c.datetime(0).Add(sign*c.duration(1)), Datetime)
		}
		sum := c.durationDatum(c.duration(0) + sign*c.duration(1))
		if ClassOf(c.result) == String {
			return types.String(TextOf(c.ctx, types.Interval, sum))
		}
		return sum
	}
}

func timeDifference(c *call) types.Datum {
	switch {
	case c.isDatetime(0) != c.isDatetime(1):
		return types.DNull
	case c.isDatetime(0):
		return c.durationDatum(max(c.datetime(0).Sub(c.datetime(1)), -math.MaxInt64))
	}
	return c.durationDatum(c.duration(0) - c.duration(1))
}

func unitsBetween(c *call) types.Datum {
	u, from, to, sign := c.units(0)[0], c.datetime(1), c.datetime(2), int64(1)
	if u.months == 0 {
		return types.Int((to.UnixMicro() - from.UnixMicro()) / u.micros)
	}
	if to.Before(from) {
		from, to, sign = to, from, -1
	}
	months := int64(to.Year()-from.Year())*12 + int64(to.Month()-from.Month())
	if into := func(m time.Time) time.Duration {
		return m.Sub(midnight(m).AddDate(0, 0, -m.Day()))
	}; into(to) < into(from) {
		months--
	}
	return types.Int(sign * months / u.months)
}

func extract(c *call) types.Datum {
	in := c.units(0)
	var m time.Time
	if c.class(1).IsTemporal() && c.isZeroDate(1) {
		return types.Int(0)
	}
	var clock time.Duration
	days := 0
	isTimeUnit := in[0].months == 0 && in[0].micros < day.Microseconds()
	isDayAndTime := len(in) > 1 && in[0].name == "DAY"
	if isTimeUnit || (isDayAndTime && !c.isDatetime(1)) {
		clock = c.duration(1)
	} else {
		m = c.datetime(1)
		days, clock = m.Day(), m.Sub(midnight(m))
	}
	_, week := weekOf(m, 0)
	size := clock.Abs()
	parts := map[string]int{
		"YEAR": m.Year(), "MONTH": int(m.Month()), "DAY": days, "QUARTER": quarter(m), "WEEK": week,
		"HOUR": int(size / time.Hour), "MINUTE": int(size / time.Minute % 60), "SECOND": int(size / time.Second % 60),
		"MICROSECOND": int(size / time.Microsecond % 1e6),
	}
	n := int64(0)
	for _, u := range in {
		n *= 100
		if u.name == "MICROSECOND" {
			n *= 10000
		}
		n += int64(parts[u.name])
	}
	if clock < 0 {
		n = -n
	}
	return types.Int(n)
}

// The bits of WEEK's mode argument.
const (
	weeksFromMonday = 1 << iota
	weeksFromOne    // days before the first week belong to the previous year's last week, not to week 0
	// swaps the definition of week 1, which is otherwise the first full week if weeks start on Sunday, and the first
	// week with four days in the year if they start on Monday
	weeksOtherRule
)

// weekOf returns the week number of a day, and the year that the week belongs to.
func weekOf(m time.Time, mode int64) (year, week int) {
	monday := mode&weeksFromMonday != 0
	firstDay := func(year int) int64 {
		january := time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC)
		before := int64(january.Weekday()) // how many days of the week of January 1 lie in the previous year
		if monday {
			before = (before + 6) % 7
		}
		if fourDays := monday != (mode&weeksOtherRule != 0); before == 0 || (fourDays && before <= 3) {
			return dayNumber(january) - before
		}
		return dayNumber(january) - before + 7
	}
	year, today := m.Year(), dayNumber(m)
	switch {
	case mode&weeksFromOne == 0:
	case today < firstDay(year):
		year--
	case today >= firstDay(year+1):
		year++
	}
	return year, int(today-firstDay(year)+7) / 7
}

// period converts an argument such as 202403 to the number of months since year 0.
func (c *call) period(i int) int64 {
	p := c.integer(i)
	year, month := p/100, p%100
	if p <= 0 || month < 1 || month > 12 {
		c.fail(Error(1210, pgerror.InvalidParameterValue, "Incorrect period %d", p))
	}
	if year < 100 {
		year = int64(fullYear(int(year)))
	}
	return year*12 + month - 1
}

func makeDate(c *call) types.Datum {
	year, days := c.integer(0), c.integer(1)
	if year < 0 || year > maxYear || days < 1 || days > 1e7 {
		return types.DNull
	}
	if year < 100 {
		year = int64(fullYear(int(year)))
	}
	return c.temporalResult(time.Date(int(year), 1, int(days), 0, 0, 0, 0, time.UTC))
}

func makeTime(c *call) types.Datum {
	hours, minutes, seconds := max(min(c.integer(0), 1e6), -1e6), c.integer(1), c.seconds(2, 100)
	if minutes < 0 || minutes > 59 || seconds < 0 || seconds >= time.Minute {
		return types.DNull
	}
	d := time.Duration(max(hours, -hours))*time.Hour + time.Duration(minutes)*time.Minute + seconds
	if hours < 0 {
		d = -d
	}
	return c.durationDatum(d)
}

// Zone returns the time zone for a name or an offset such as +05:30, or false if there is none.
func Zone(name string) (*time.Location, bool) {
	if offset, err := time.Parse("-07:00", name); err == nil {
		_, east := offset.Zone()
		return time.FixedZone(name, east), east >= -14*3600 && east <= 14*3600
	}
	if strings.EqualFold(name, "SYSTEM") {
		return time.UTC, true
	}
	if strings.IndexAny(name, "+-0123456789") == 0 {
		// Reject a malformed offset here, because LoadLocation would accept it as a POSIX zone, in which the sign
		// is reversed.
		return nil, false
	}
	zone, err := datetime.LoadLocation(name)
	return zone, err == nil
}

func convertZone(c *call) types.Datum {
	from, known := Zone(c.text(1))
	to, alsoKnown := Zone(c.text(2))
	if !known || !alsoKnown {
		return types.DNull
	}
	instant := datetime.ToUTC(from, datetime.TimestampOf(c.datetime(0)))
	return c.temporalResult(datetime.TimeOf(datetime.ToLocal(to, instant)))
}

// lastUnixTime is the largest Unix time that MySQL supports, around the end of the year 3000.
const lastUnixTime = 32536771199

func fromUnixTime(c *call) types.Datum {
	if seconds := c.double(0); seconds < 0 || seconds > lastUnixTime {
		return types.DNull
	}
	micros, _ := quotient(decimal.Round(c.decimal(0), 6), apd.New(1, -6), 0).Int64()
	m := c.local(datetime.TimestampOf(time.UnixMicro(micros)))
	if c.has(1) {
		return c.formatted(m, nil)
	}
	return datetimeDatum(m)
}

func unixTime(c *call) types.Datum {
	timestamp := c.ctx.StatementTime
	if c.has(0) {
		timestamp = c.values[0].I
		if c.types[0].OID != types.TimestampTZOID {
			timestamp = datetime.ToUTC(c.location(), datetime.TimestampOf(c.datetime(0)))
		}
	}
	moment := datetime.TimeOf(timestamp)
	if moment.Unix() < 0 || moment.Unix() > lastUnixTime {
		moment = time.Unix(0, 0)
	}
	scale, _ := ScaleOf(c.result)
	return c.number(quotient(apd.New(moment.UnixMicro(), -6), apd.New(1, 0), int64(scale)))
}
