package datetime

import (
	"math"
	"strconv"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/decimal"
)

// postgresEpoch is 2000-01-01 in Unix seconds.
const postgresEpoch = 946684800

// EpochMicros is the time of the timestamptz 0, 2000-01-01, in microseconds since the Unix epoch.
const EpochMicros = postgresEpoch * 1_000_000

// TimestampOf converts a time.Time to a timestamptz value.
func TimestampOf(t time.Time) int64 { return (t.Unix()-postgresEpoch)*1e6 + int64(t.Nanosecond()/1000) }

// TimeOf converts a finite timestamptz value to a time.Time in UTC.
func TimeOf(timestamp int64) time.Time {
	seconds, micros := FloorDivide(timestamp, 1e6)
	return time.Unix(seconds+postgresEpoch, micros*1000).UTC()
}

// FloorDivide divides by a positive b, so that the remainder is not negative.
func FloorDivide(a, b int64) (quotient, remainder int64) {
	quotient, remainder = a/b, a%b
	if remainder < 0 {
		quotient, remainder = quotient-1, remainder+b
	}
	return quotient, remainder
}

// Dates count days, and timestamps microseconds, since 2000-01-01. In both, InfiniteTime and NegativeInfiniteTime
// represent ±infinity.
const (
	Infinity         int64 = math.MaxInt64
	NegativeInfinity int64 = math.MinInt64

	MicrosPerDay int64 = 86400 * 1e6

	minTimestamp int64 = -211813488000000000 // 4714-11-24 BC
	endTimestamp int64 = 9223371331200000000 // 294277-01-01
	MinDate      int64 = -2451545            // Julian day 0
	EndDate      int64 = 2145031949          // 5874898-01-01
)

// IsInfinite reports whether a date or a timestamp is infinite.
func IsInfinite(v int64) bool { return v == Infinity || v == NegativeInfinity }

// DaysOf returns the number of days from 2000-01-01 to a date. Year 0 is 1 BC. The algorithm is from Howard Hinnant,
// "chrono-Compatible Low-Level Date Algorithms".
func DaysOf(year, month, day int) int64 {
	y := int64(year)
	if month <= 2 {
		y--
	}
	era, yearOfEra := FloorDivide(y, 400)
	m := int64((month + 9) % 12)
	dayOfYear := (153*m+2)/5 + int64(day) - 1
	dayOfEra := yearOfEra*365 + yearOfEra/4 - yearOfEra/100 + dayOfYear
	return era*146097 + dayOfEra - 719468 - 10957
}

// DateOf is the inverse of DaysOf.
func DateOf(days int64) (year, month, day int) {
	era, dayOfEra := FloorDivide(days+10957+719468, 146097)
	yearOfEra := (dayOfEra - dayOfEra/1460 + dayOfEra/36524 - dayOfEra/146096) / 365
	dayOfYear := dayOfEra - (365*yearOfEra + yearOfEra/4 - yearOfEra/100)
	m := (5*dayOfYear + 2) / 153
	day = int(dayOfYear - (153*m+2)/5 + 1)
	month = int(m + 3)
	if month > 12 {
		month -= 12
	}
	year = int(yearOfEra + era*400)
	if month <= 2 {
		year++
	}
	return year, month, day
}

func daysInMonth(year, month int) int {
	switch month {
	case 2:
		if year%4 == 0 && (year%100 != 0 || year%400 == 0) {
			return 29
		}
		return 28
	case 4, 6, 9, 11:
		return 30
	}
	return 31
}

// TimestampOutOfRange returns error 22008.
func TimestampOutOfRange() *pgerror.Error {
	return pgerror.New(pgerror.DatetimeFieldOverflow, "timestamp out of range")
}

// ValidTimestamp reports whether v is a finite timestamp within the range of the type.
func ValidTimestamp(v int64) bool { return v >= minTimestamp && v < endTimestamp }

// RoundMicros rounds microseconds to a number of fractional digits of a second, half away from zero.
func RoundMicros(v int64, precision int32) int64 {
	if precision < 0 || precision >= 6 {
		return v
	}
	unit := int64(decimal.Uint64Powers[6-precision])
	if v >= 0 {
		return (v + unit/2) / unit * unit
	}
	return (v - unit/2) / unit * unit
}

func appendTwo(b []byte, v int) []byte { return append(b, byte('0'+v/10%10), byte('0'+v%10)) }

func appendYear(b []byte, year int) []byte {
	if year < 1 {
		year = 1 - year
	}
	for n := 1000; n > year && n > 1; n /= 10 {
		b = append(b, '0')
	}
	return strconv.AppendInt(b, int64(year), 10)
}

func appendBC(b []byte, year int) []byte {
	if year < 1 {
		return append(b, " BC"...)
	}
	return b
}

func appendInfinity(b []byte, v int64) []byte {
	if v < 0 {
		return append(b, "-infinity"...)
	}
	return append(b, "infinity"...)
}

// AppendDate appends the text form of a date.
func AppendDate(b []byte, env Settings, days int64) []byte {
	if IsInfinite(days) {
		return appendInfinity(b, days)
	}
	year, month, day := DateOf(days)
	style, order := env.DateStyle, env.DateOrder
	separator := byte('-')
	switch style {
	case ISODates:
		b = append(appendYear(b, year), '-')
		b = append(appendTwo(b, month), '-')
		return appendBC(appendTwo(b, day), year)
	case SQLDates:
		separator = '/'
	case GermanDates:
		separator, order = '.', DayMonthYear
	}
	if style == PostgresDates && order == YearMonthDay {
		order = MonthDayYear
	}
	b = appendDayMonth(b, month, day, separator, order)
	b = append(b, separator)
	return appendBC(appendYear(b, year), year)
}

func appendDayMonth(b []byte, month, day int, separator byte, order DateOrder) []byte {
	if order == DayMonthYear {
		return appendTwo(append(appendTwo(b, day), separator), month)
	}
	return appendTwo(append(appendTwo(b, month), separator), day)
}

// AppendTime formats a time of day, given in microseconds. The result can be 24:00:00.
func AppendTime(b []byte, micros int64) []byte {
	seconds := micros / 1e6
	b = append(appendTwo(b, int(seconds/3600)), ':')
	b = append(appendTwo(b, int(seconds/60%60)), ':')
	return appendFraction(appendTwo(b, int(seconds%60)), micros%1e6)
}

// appendFraction formats a fraction of a second, given in microseconds, without trailing zeros.
func appendFraction(b []byte, micros int64) []byte {
	if micros == 0 {
		return b
	}
	b = append(b, '.')
	for unit := int64(100000); micros > 0; unit /= 10 {
		b = append(b, byte('0'+micros/unit))
		micros %= unit
	}
	return b
}

// appendOffset formats an offset in seconds east of UTC as +hh[:mm[:ss]].
func appendOffset(b []byte, offset int) []byte {
	sign := byte('+')
	if offset < 0 {
		sign, offset = '-', -offset
	}
	b = append(b, sign)
	if offset >= 100*3600 { // A POSIX zone can be almost a week away from UTC.
		b = append(b, '1')
	}
	b = appendTwo(b, offset/3600%100)
	if offset%3600 != 0 {
		b = appendTwo(append(b, ':'), offset/60%60)
		if offset%60 != 0 {
			b = appendTwo(append(b, ':'), offset%60)
		}
	}
	return b
}

// A timetz is packed into one integer: the UTC time in microseconds, followed by zoneBits bits of zone offset.
// Comparing the integers therefore gives PostgreSQL's order.
const zoneBits = 18

// PackTimeTZ returns the timetz for a time of day in microseconds and an offset in seconds east of UTC.
func PackTimeTZ(micros int64, offsetEast int) int64 {
	west := int64(-offsetEast)
	return (micros+west*1e6)<<zoneBits | (west + 1<<(zoneBits-1))
}

// UnpackTimeTZ returns the time of day in microseconds and the offset in seconds east of UTC.
func UnpackTimeTZ(v int64) (micros int64, offsetEast int) {
	west := v&(1<<zoneBits-1) - 1<<(zoneBits-1)
	return v>>zoneBits - west*1e6, int(-west)
}

// AppendTimeTZ appends the text form of a timetz.
func AppendTimeTZ(b []byte, v int64) []byte {
	micros, offset := UnpackTimeTZ(v)
	return appendOffset(AppendTime(b, micros), offset)
}

// AppendTimestamp appends the text form of a timestamp.
func AppendTimestamp(b []byte, env Settings, v int64) []byte {
	return appendLocalTimestamp(b, env, v, 0, nil)
}

// AppendTimestampTZ appends the text form of a timestamptz, in the settings' time zone.
func AppendTimestampTZ(b []byte, env Settings, v int64) []byte {
	if IsInfinite(v) {
		return appendInfinity(b, v)
	}
	location := env.location()
	offset := OffsetAt(location, v)
	return appendLocalTimestamp(b, env, v+int64(offset)*1e6, offset, location)
}

// appendLocalTimestamp formats a local date and time. location is nil for a timestamp without time zone.
func appendLocalTimestamp(b []byte, env Settings, local int64, offset int, location *time.Location) []byte {
	if IsInfinite(local) {
		return appendInfinity(b, local)
	}
	days, micros := FloorDivide(local, MicrosPerDay)
	year, month, day := DateOf(days)
	style, order := env.DateStyle, env.DateOrder
	switch style {
	case ISODates:
		b = append(appendYear(b, year), '-')
		b = append(appendTwo(b, month), '-')
		b = append(appendTwo(b, day), ' ')
		b = AppendTime(b, micros)
		if location != nil {
			b = appendOffset(b, offset)
		}
		return appendBC(b, year)
	case PostgresDates:
		b = append(b, weekdayNames[weekday(days)]...)
		b = append(b, ' ')
		if order == DayMonthYear {
			b = append(appendTwo(b, day), ' ')
			b = append(b, monthNames[month-1]...)
		} else {
			b = append(b, monthNames[month-1]...)
			b = appendTwo(append(b, ' '), day)
		}
		b = AppendTime(append(b, ' '), micros)
		b = appendYear(append(b, ' '), year)
	default:
		separator := byte('/')
		if style == GermanDates {
			separator, order = '.', DayMonthYear
		}
		b = append(appendDayMonth(b, month, day, separator, order), separator)
		b = append(appendYear(b, year), ' ')
		b = AppendTime(b, micros)
	}
	if location != nil {
		b = appendZoneName(b, style, local, offset, location)
	}
	return appendBC(b, year)
}

// appendZoneName formats a time zone's abbreviation, or its offset if it has none.
func appendZoneName(b []byte, style DateStyle, local int64, offset int, location *time.Location) []byte {
	name, _ := ZoneAt(location, local-int64(offset)*1e6)
	if name == "" {
		if style == PostgresDates {
			b = append(b, ' ')
		}
		return appendOffset(b, offset)
	}
	return append(append(b, ' '), name...)
}

// weekday returns the day of the week, with Sunday as 0.
func weekday(days int64) int {
	_, w := FloorDivide(days+6, 7) // 2000-01-01 was a Saturday
	return int(w)
}

var (
	monthNames   = [...]string{"Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"}
	weekdayNames = [...]string{"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"}
)
