package mysqltypes

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// The specifiers of DATE_FORMAT and STR_TO_DATE (section 14.7).

// layouts maps the specifiers that have an equivalent in package time to that layout.
var layouts = map[byte]string{
	'a': "Mon", 'b': "Jan", 'c': "1", 'd': "02", 'e': "2", 'h': "03", 'I': "03", 'i': "04", 'j': "002", 'l': "3",
	'M': "January", 'm': "01", 'p': "PM", 'r': "03:04:05 PM", 'S': "05", 's': "05", 'W': "Monday", 'Y': "2006",
	'y': "06",
}

// weekModes gives the WEEK mode of each specifier for a week or its year.
var weekModes = map[byte]int64{'U': 0, 'u': 1, 'V': 2, 'v': 3, 'X': 2, 'x': 3}

// The specifiers of date fields and of time fields.
const (
	dateSpecifiers = "abcDdejMmUuVvWwXxYy"
	timeSpecifiers = "fHhIiklprSsT"
)

// formatted implements DATE_FORMAT and TIME_FORMAT: it formats m with the format string in the call's second argument.
// The parameter duration is nil for DATE_FORMAT. For TIME_FORMAT it is the TIME value, which supplies the sign and the
// hours (possibly more than 23), and m supplies the minutes and seconds.
func (c *call) formatted(m time.Time, duration *time.Duration) types.Datum {
	format, hours := c.text(1), m.Hour()
	var b []byte
	if duration != nil {
		hours = int(duration.Abs() / time.Hour)
		if *duration < 0 {
			b = append(b, '-')
		}
	}
	for i := 0; i < len(format); i++ {
		if format[i] != '%' || i == len(format)-1 {
			b = append(b, format[i])
			continue
		}
		i++
		if duration != nil && strings.IndexByte(dateSpecifiers, format[i]) >= 0 {
			return types.DNull
		}
		b = appendSpecifier(b, format[i], m, hours)
	}
	c.null = c.null || format == ""
	return c.string(string(b))
}

func appendSpecifier(b []byte, specifier byte, m time.Time, hours int) []byte {
	if layout, ok := layouts[specifier]; ok {
		return m.AppendFormat(b, layout)
	}
	if mode, ok := weekModes[specifier]; ok {
		year, week := weekOf(m, mode)
		if specifier|0x20 == 'x' {
			return fmt.Appendf(b, "%04d", year)
		}
		return fmt.Appendf(b, "%02d", week)
	}
	switch specifier {
	case 'D':
		suffix := "th"
		if last := m.Day() % 10; last >= 1 && last <= 3 && m.Day()/10 != 1 {
			suffix = [...]string{"st", "nd", "rd"}[last-1]
		}
		return fmt.Appendf(b, "%d%s", m.Day(), suffix)
	case 'f':
		return fmt.Appendf(b, "%06d", m.Nanosecond()/1000)
	case 'H':
		return fmt.Appendf(b, "%02d", hours)
	case 'k':
		return fmt.Appendf(b, "%d", hours)
	case 'T':
		return m.AppendFormat(fmt.Appendf(b, "%02d", hours), ":04:05")
	case 'w':
		return fmt.Appendf(b, "%d", m.Weekday())
	}
	return append(b, specifier)
}

// FormatClass returns the result class of STR_TO_DATE for a format: Date, Time or Datetime.
func FormatClass(format string) Class {
	has := func(specifiers string) bool {
		for i := 0; i+1 < len(format); i++ {
			if format[i] == '%' {
				i++
				if strings.IndexByte(specifiers, format[i]) >= 0 {
					return true
				}
			}
		}
		return false
	}
	switch {
	case !has(timeSpecifiers):
		return Date
	case !has(dateSpecifiers):
		return Time
	}
	return Datetime
}

// formatReader parses a string according to a format.
type formatReader struct {
	text      string
	parts     [6]int // year, month, day, hour, minute and second
	fraction  time.Duration
	yearDay   int
	twelve    bool // the hour is on a 12-hour clock
	afternoon bool
	failed    bool
}

func (r *formatReader) number(width int) int {
	end := min(digitsAt(r.text, 0), width)
	n, err := strconv.Atoi(r.text[:end])
	r.text, r.failed = r.text[end:], r.failed || err != nil
	return n
}

// name consumes one of count names, or its first three letters if short is set, and returns its one-based index.
func (r *formatReader) name(count int, short bool, nameOf func(int) string) int {
	for n := 1; n <= count; n++ {
		name := nameOf(n)
		if short {
			name = name[:3]
		}
		if len(r.text) >= len(name) && strings.EqualFold(r.text[:len(name)], name) {
			r.text = r.text[len(name):]
			return n
		}
	}
	r.failed = true
	return 0
}

// numberSpecifiers lists the format specifiers that read a number of one or two digits, such as %m and %d. It maps each
// to the index in formatReader.parts that receives the number.
var numberSpecifiers = map[byte]int{
	'c': 1, 'm': 1, 'd': 2, 'e': 2, 'D': 2, 'H': 3, 'k': 3, 'h': 3, 'I': 3, 'l': 3, 'i': 4, 'S': 5, 's': 5,
}

func (r *formatReader) specifier(s byte) {
	if part, ok := numberSpecifiers[s]; ok {
		r.parts[part], r.twelve = r.number(2), r.twelve || strings.IndexByte("hIl", s) >= 0
		if s == 'D' {
			r.text = r.text[min(2, len(r.text)):]
		}
		return
	}
	switch s {
	case 'Y', 'y':
		before := len(r.text)
		r.parts[0] = r.number(map[byte]int{'Y': 4, 'y': 2}[s])
		if before-len(r.text) <= 2 {
			r.parts[0] = fullYear(r.parts[0])
		}
	case 'M', 'b':
		r.parts[1] = r.name(12, s == 'b', func(n int) string { return time.Month(n).String() })
	case 'W', 'a':
		r.name(7, s == 'a', func(n int) string { return time.Weekday(n - 1).String() })
	case 'p':
		r.afternoon = r.name(2, false, func(n int) string { return [...]string{"AM", "PM"}[n-1] }) == 2
		r.failed = r.failed || !r.twelve
	case 'j':
		r.yearDay = r.number(3)
	case 'f':
		r.fraction, r.text = cutFraction("." + r.text)
	case 'r':
		r.read("%I:%i:%S %p")
	case 'T':
		r.read("%H:%i:%S")
	default:
		r.literal(s)
	}
}

func (r *formatReader) literal(c byte) {
	r.failed = r.failed || r.text[0] != c
	r.text = r.text[1:]
}

func (r *formatReader) read(format string) {
	for i := 0; i < len(format) && !r.failed; i++ {
		r.text = strings.TrimLeft(r.text, " ")
		if r.text == "" {
			return
		}
		switch {
		case format[i] == '%' && i+1 < len(format):
			i++
			r.specifier(format[i])
		case format[i] != ' ':
			r.literal(format[i])
		}
	}
}

// readFormatted implements STR_TO_DATE. A time without a date gets an arbitrary date.
func readFormatted(c *call) types.Datum {
	r, format := &formatReader{text: c.text(0)}, c.text(1)
	for specifier := range weekModes {
		if strings.Contains(format, "%"+string(rune(specifier))) {
			return c.fail(pgerror.Unsupported("STR_TO_DATE of weeks"))
		}
	}
	if FormatClass(format) == Time {
		r.parts = [6]int{2000, 1, 1}
	}
	if r.read(format); r.twelve {
		r.failed = r.failed || r.parts[3] < 1 || r.parts[3] > 12
		r.parts[3] %= 12
		if r.afternoon {
			r.parts[3] += 12
		}
	}
	if r.yearDay > 0 {
		r.parts[1], r.parts[2] = 1, 1
	}
	m, ok := datetimeOf(r.parts)
	if !ok || r.failed || r.parts[0] == 0 {
		return c.warnAndReturnNull(
			Error(1411, pgerror.InvalidDatetimeFormat, "Incorrect datetime value: '%s' for function str_to_date",
				clipped(c.text(0))),
		)
	}
	if strings.TrimSpace(r.text) != "" {
		c.warn(
			Error(1292, pgerror.InvalidDatetimeFormat, "Truncated incorrect datetime value: '%s'", clipped(c.text(0))))
	}
	return c.temporalResult(m.AddDate(0, 0, max(r.yearDay-1, 0)).Add(r.fraction))
}

// standardFormats has the date, time and datetime formats of GET_FORMAT.
var standardFormats = map[string][3]string{
	"USA":      {"%m.%d.%Y", "%h:%i:%s %p", "%Y-%m-%d %H.%i.%s"},
	"JIS":      {"%Y-%m-%d", "%H:%i:%s", "%Y-%m-%d %H:%i:%s"},
	"ISO":      {"%Y-%m-%d", "%H:%i:%s", "%Y-%m-%d %H:%i:%s"},
	"EUR":      {"%d.%m.%Y", "%H.%i.%s", "%Y-%m-%d %H.%i.%s"},
	"INTERNAL": {"%Y%m%d", "%H%i%s", "%Y%m%d%H%i%s"},
}

func standardFormat(c *call) types.Datum {
	formats, known := standardFormats[strings.ToUpper(c.text(1))]
	return types.Datum{S: formats[map[string]int{"TIME": 1, "DATETIME": 2}[c.text(0)]], Null: !known}
}
