package mysqltypes

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// In this package, a datetime is a DATE or DATETIME value: the session's local time, held in a time.Time in UTC. A
// duration is a TIME value. Section 11.1.3 of the manual describes their literals.

const (
	day         = 24 * time.Hour
	maxDuration = 839*time.Hour - time.Second
	maxYear     = 9999
)

func midnight(m time.Time) time.Time { return m.Truncate(day) }

func datetimeDatum(m time.Time) types.Datum { return types.Int(datetime.TimestampOf(m)) }

func dateDatum(m time.Time) types.Datum {
	return types.Int(datetime.DaysOf(m.Year(), int(m.Month()), m.Day()))
}

// durationDatum returns a TIME, clamped to its range with a warning.
func (c *call) durationDatum(d time.Duration) types.Datum {
	if d.Abs() > maxDuration {
		c.warn(
			Error(1292, pgerror.DatetimeFieldOverflow, "Truncated incorrect time value: '%s'", formatDuration(d, -1)))
		d = max(min(d, maxDuration), -maxDuration)
	}
	return types.IntervalOf(datetime.Interval{Micros: d.Microseconds()})
}

// digitsLike returns the fractional seconds precision of a result computed from the given types, or -1 if it varies.
func digitsLike(arguments ...*types.T) (digits int) {
	for _, t := range arguments {
		switch class := ClassOf(t); {
		case class == Integer || class == Date:
		case class.IsTemporal() && fractionDigits(t) >= 0:
			digits = max(digits, fractionDigits(t))
		default:
			return -1
		}
	}
	return digits
}

func datetimeLikeFirst(a []*types.T) *types.T { return temporalOf(Datetime, digitsLike(a[0])) }
func durationLikeFirst(a []*types.T) *types.T { return temporalOf(Time, digitsLike(a[0])) }

func (c *call) location() *time.Location {
	if c.ctx == nil || c.ctx.Location == nil {
		return time.UTC
	}
	return c.ctx.Location
}

// local converts a timestamptz value to a datetime in the session's time zone.
func (c *call) local(timestamp int64) time.Time {
	return datetime.TimeOf(datetime.ToLocal(c.location(), timestamp))
}

func (c *call) now() time.Time { return c.local(c.ctx.StatementTime) }

// datetime converts an argument to a datetime. An invalid value makes the result NULL, with a warning.
func (c *call) datetime(i int) time.Time {
	m, _ := c.datetimeWithClass(i)
	return m
}

// datetimeWithClass is like datetime, and also returns whether the value is a Date or a Datetime.
func (c *call) datetimeWithClass(i int) (m time.Time, class Class) {
	ok, d := true, c.values[i]
	switch class = c.class(i); {
	case class == Date:
		timestamp, err := datetime.DateToTimestamp(d.I)
		m, ok = datetime.TimeOf(timestamp), err == nil
	case c.types[i].OID == types.TimestampTZOID:
		m = c.local(d.I)
	case class == Datetime:
		m = datetime.TimeOf(d.I)
	case class == Time:
		m, class = midnight(c.now()).Add(c.duration(i)), Datetime
	case class.IsNumber():
		m, class, ok = parseDatetime(padDatetime(c.decimal(i).Text('f')))
	default:
		text, offset, zoned := cutZone(strings.Trim(c.text(i), `"`))
		if m, class, ok = parseDatetime(text); ok && zoned {
			m = c.local(datetime.TimestampOf(m.Add(-offset)))
		}
	}
	if !ok || m.Year() < 0 || m.Year() > maxYear {
		c.warnAndReturnNull(
			Error(1292, pgerror.InvalidDatetimeFormat, "Incorrect datetime value: '%s'",
				clipped(c.types[i].Text(c.ctx, d))),
		)
		return time.Unix(0, 0).UTC(), Datetime
	}
	return m, class
}

// cutZone removes Z, +hh or +hh:mm from the end of a date and time.
func cutZone(s string) (_ string, offset time.Duration, zoned bool) {
	at := strings.LastIndexAny(s, "+-Z")
	if at < 0 || strings.Count(s[:at], ":") != 2 {
		return s, 0, false
	}
	for _, layout := range []string{"Z07:00", "Z07", "Z07:00:00"} {
		if zone, err := time.Parse(layout, s[at:]); err == nil {
			_, seconds := zone.Zone()
			return s[:at], time.Duration(seconds) * time.Second, true
		}
	}
	return s, 0, false
}

// padDatetime restores the leading zeros of a datetime that was written as a number.
func padDatetime(number string) string {
	digits := digitsAt(number, 0)
	for _, width := range []int{6, 8, 12, 14} {
		if digits <= width {
			return strings.Repeat("0", width-digits) + number
		}
	}
	return number
}

func fullYear(twoDigits int) int {
	if twoDigits < 70 {
		return 2000 + twoDigits
	}
	return 1900 + twoDigits
}

// parseDatetime parses a date with an optional time. Dates with a zero month or day are invalid.
func parseDatetime(s string) (m time.Time, class Class, ok bool) {
	fields, rest := splitDatetime(strings.TrimSpace(s))
	if len(fields) < 3 {
		return m, class, false
	}
	var parts [6]int
	for i, f := range fields {
		parts[i], _ = strconv.Atoi(f)
		if len(f) > 4 {
			return m, class, false
		}
	}
	if len(fields[0]) == 2 {
		parts[0] = fullYear(parts[0])
	}
	var fraction time.Duration
	if len(fields) == len(parts) {
		fraction, rest = cutFraction(rest)
	}
	m, ok = datetimeOf(parts)
	class = Datetime
	if len(fields) == 3 {
		class = Date
	}
	return m.Add(fraction), class, ok && rest == ""
}

// splitDatetime returns up to six numeric fields, which are either delimited or of fixed width.
func splitDatetime(s string) (fields []string, rest string) {
	if n := digitsAt(s, 0); n > 4 {
		width := 2
		if n == 8 || n >= 14 {
			width = 4
		}
		for ; n > 0 && len(fields) < 6; width = 2 {
			width = min(width, n)
			fields, s, n = append(fields, s[:width]), s[width:], n-width
		}
		return fields, s
	}
	for {
		n := digitsAt(s, 0)
		if n == 0 {
			return fields, s
		}
		fields, s = append(fields, s[:n]), s[n:]
		if len(fields) == 6 {
			return fields, s
		}
		delimiters := "!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~"
		if len(fields) == 3 {
			delimiters += " T"
		}
		s = strings.TrimLeft(s, delimiters)
	}
}

// datetimeOf builds a datetime from a year, month, day, hour, minute and second. It returns false if a field is out of
// range.
func datetimeOf(p [6]int) (time.Time, bool) {
	m := time.Date(p[0], time.Month(p[1]), p[2], p[3], p[4], p[5], 0, time.UTC)
	return m, m.Year() == p[0] && int(m.Month()) == p[1] && m.Day() == p[2] && m.Hour() == p[3] && m.Minute() == p[4] &&
		m.Second() == p[5]
}

// cutFraction consumes a decimal point and digits, and rounds them to microseconds.
func cutFraction(s string) (time.Duration, string) {
	if !strings.HasPrefix(s, ".") {
		return 0, s
	}
	end := digitsAt(s, 1)
	nanoseconds, _ := strconv.Atoi((s[1:end] + "000000000")[:9])
	return time.Duration(nanoseconds).Round(time.Microsecond), s[end:]
}

// duration converts an argument to a TIME. An invalid value makes the result NULL, with a warning.
func (c *call) duration(i int) time.Duration {
	switch value, class := c.values[i], c.class(i); {
	case c.types[i].OID == types.TimeOID:
		return time.Duration(value.I) * time.Microsecond
	case class == Time:
		v := value.Interval()
		seconds := float64(v.Months)*30*86400 + float64(v.Days)*86400 + float64(v.Micros/1e6)
		return time.Duration(max(min(seconds, 1e9), -1e9))*time.Second + time.Duration(v.Micros%1e6)*time.Microsecond
	case class.IsTemporal() && c.isZeroDate(i):
		return 0
	case class.IsTemporal():
		m := c.datetime(i)
		return m.Sub(midnight(m))
	}
	text := strings.Trim(c.text(i), `"`)
	d, ok := parseDuration(text)
	if !ok {
		c.warnAndReturnNull(
			Error(1292, pgerror.InvalidDatetimeFormat, "Truncated incorrect time value: '%s'", clipped(text)))
	}
	return time.Duration(c.durationDatum(d).Interval().Micros) * time.Microsecond
}

// looksLikeDatetime reports whether a string that may be a datetime or a duration is a datetime.
func looksLikeDatetime(s string) bool {
	_, class, ok := parseDatetime(s)
	return ok && ((class == Datetime && len(s) >= 12) || strings.Count(s, "-") == 2)
}

// parseDuration parses [D ]H:M[:S][.f] or [[H]MM]SS[.f], or takes the time of day from a datetime.
func parseDuration(s string) (d time.Duration, ok bool) {
	s = strings.TrimSpace(s)
	if looksLikeDatetime(s) {
		m, _, _ := parseDatetime(s)
		return m.Sub(midnight(m)), true
	}
	s, negative := strings.CutPrefix(s, "-")
	number := func() int {
		end := digitsAt(s, 0)
		n, err := strconv.Atoi(s[:end])
		s, ok = s[end:], ok && err == nil
		return min(n, 1e10)
	}
	ok = true
	hours, minutes, seconds := number(), 0, 0
	withDays := strings.HasPrefix(s, " ")
	if withDays {
		s = s[1:]
		hours = hours*24 + number()
	}
	if !withDays && !strings.HasPrefix(s, ":") {
		hours, minutes, seconds = hours/10000, hours/100%100, hours%100
	}
	for _, part := range []*int{&minutes, &seconds} {
		if strings.HasPrefix(s, ":") {
			s = s[1:]
			*part = number()
		}
	}
	fraction, rest := cutFraction(s)
	if !ok || rest != "" || minutes > 59 || seconds > 59 {
		return 0, false
	}
	d = time.Duration(min(hours, 1e6)*3600+minutes*60+seconds)*time.Second + fraction
	if negative {
		d = -d
	}
	return d, true
}

// formatFraction formats the given number of fractional digits. For -1 it prints all six, or none if they are zero.
func formatFraction(micros, digits int) string {
	if digits < 0 && micros != 0 {
		digits = 6
	}
	if digits <= 0 {
		return ""
	}
	return fmt.Sprintf(".%06d", micros)[:1+digits]
}

func formatDatetime(m time.Time, class Class, digits int) string {
	if class == Date {
		return m.Format(time.DateOnly)
	}
	return m.Format(time.DateTime) + formatFraction(m.Nanosecond()/1000, digits)
}

func formatDuration(d time.Duration, digits int) string {
	sign := ""
	if d < 0 {
		sign, d = "-", -d
	}
	return fmt.Sprintf("%s%02d:%02d:%02d", sign, d/time.Hour, d/time.Minute%60, d/time.Second%60) +
		formatFraction(int(d%time.Second/time.Microsecond), digits)
}
