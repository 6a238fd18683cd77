package functions

import (
	"math"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

const (
	microsPerSecond = 1_000_000
	microsPerMinute = 60 * microsPerSecond
	microsPerHour   = 60 * microsPerMinute
	microsPerDay    = 24 * microsPerHour
	secondsPerDay   = 86400
	daysPerMonth    = 30
	monthsPerYear   = 12
	// postgresEpoch is 2000-01-01 in Unix seconds, and epochJulian is its Julian day.
	postgresEpoch = 946684800
	epochJulian   = 2451545
)

// The bounds of timestamps: 4714-11-24 BC to 294276-12-31.
const (
	minimumTimestamp = -211813488000000000
	endTimestamp     = 9223371331200000000
	minimumDate      = -2451545
	endDate          = 2145031949
)

func isInfiniteTimestamp(v int64) bool { return v == math.MaxInt64 || v == math.MinInt64 }

func errTimestampRange() error {
	return pgerror.New(pgerror.DatetimeFieldOverflow, "timestamp out of range")
}

func checkTimestamp(v int64) (int64, error) {
	if v < minimumTimestamp || v >= endTimestamp {
		return 0, errTimestampRange()
	}
	return v, nil
}

// timestampDatum returns a finite timestamp as a datum, or 22008 if it is out of range.
func timestampDatum(v int64) (types.Datum, error) {
	v, err := checkTimestamp(v)
	return types.Int(v), err
}

// civil is a date and time of day in the proleptic Gregorian calendar; year 0
// is 1 BC.
type civil struct {
	year, month, day, hour, minute, second, micros int
}

func floorDivide(a, b int64) (quotient, remainder int64) {
	quotient, remainder = a/b, a%b
	if remainder < 0 {
		quotient, remainder = quotient-1, remainder+b
	}
	return quotient, remainder
}

// civilOf breaks a timestamp down into its fields.
func civilOf(micros int64) civil {
	days, rest := floorDivide(micros, microsPerDay)
	c := civilOfDate(days)
	c.setTime(rest)
	return c
}

func civilOfDate(days int64) (c civil) {
	c.year, c.month, c.day = datetime.DateOf(days)
	return c
}

func (c *civil) setTime(rest int64) {
	c.hour = int(rest / microsPerHour)
	c.minute = int(rest / microsPerMinute % 60)
	c.second = int(rest / microsPerSecond % 60)
	c.micros = int(rest % microsPerSecond)
}

func (c civil) days() int64 { return datetime.DaysOf(c.year, c.month, c.day) }

func (c civil) timeOfDay() int64 {
	return int64(c.hour)*microsPerHour + int64(c.minute)*microsPerMinute + int64(c.second)*microsPerSecond +
		int64(c.micros)
}

func (c civil) timestamp() int64 { return c.days()*microsPerDay + c.timeOfDay() }

func isLeap(year int) bool { return year%4 == 0 && (year%100 != 0 || year%400 == 0) }

func daysInMonth(year, month int) int {
	switch month {
	case 2:
		if isLeap(year) {
			return 29
		}
		return 28
	case 4, 6, 9, 11:
		return 30
	}
	return 31
}

// weekday returns the day of the week, with Sunday as 0.
func weekday(days int64) int {
	_, r := floorDivide(days+6, 7)
	return int(r)
}

func (c civil) dayOfYear() int { return int(c.days()-datetime.DaysOf(c.year, 1, 1)) + 1 }

// firstISOWeek returns the Monday of the first week of an ISO year.
func firstISOWeek(year int) int64 {
	fourth := datetime.DaysOf(year, 1, 4)
	return fourth - int64((weekday(fourth)+6)%7)
}

func isoWeek(days int64, year int) (isoYear, week int) {
	isoYear = year
	if days < firstISOWeek(year) {
		isoYear = year - 1
	} else if days >= firstISOWeek(year+1) {
		isoYear = year + 1
	}
	return isoYear, int((days-firstISOWeek(isoYear))/7) + 1
}

func locationOf(ctx *types.Context) *time.Location {
	if ctx.Location == nil {
		return time.UTC
	}
	return ctx.Location
}

// zoneOffset returns the offset of the session's time zone at a timestamptz, in seconds east of UTC.
func zoneOffset(ctx *types.Context, timestamp int64) int {
	return offsetAt(locationOf(ctx), timestamp)
}

func offsetAt(location *time.Location, timestamp int64) int {
	_, offset := datetime.ZoneAt(location, timestamp)
	return offset
}

// toLocal turns a timestamptz value into the local timestamp.
func toLocal(location *time.Location, timestamp int64) int64 {
	if isInfiniteTimestamp(timestamp) {
		return timestamp
	}
	return timestamp + int64(offsetAt(location, timestamp))*microsPerSecond
}

// fromLocal is the inverse of toLocal. Like PostgreSQL, it uses the offset before a daylight saving transition for a
// time that is skipped, and the offset after it for a time that occurs twice.
func fromLocal(location *time.Location, local int64) int64 {
	if isInfiniteTimestamp(local) {
		return local
	}
	return datetime.ToUTC(location, local)
}

// addInterval adds an interval to a timestamp or, if location is not nil, to a timestamptz. Months and days are then
// added in local time.
func addInterval(timestamp int64, v datetime.Interval, location *time.Location) (int64, error) {
	if location == nil {
		return datetime.AddInterval(timestamp, v)
	}
	return datetime.AddIntervalTZ(location, timestamp, v)
}
