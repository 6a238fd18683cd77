package functions

import (
	"math"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// datetimeFields holds the fields that to_timestamp and to_date have parsed. An absent field is zero, except that
// weekday (with Sunday as 0) is -1, and julian and secondsOfDay are unset.
type datetimeFields struct {
	hour, minute, second, micros, secondsOfDay int
	twelveHours, afternoon                     bool
	day, month, dayOfYear, weekday, week       int
	weekOfMonth, year, yearDigits, century     int
	bc, iso, isoSet                            bool
	julian                                     int
	offsetSign, offsetHours, offsetMinutes     int
	hasZone                                    bool
	zone                                       *time.Location // for an abbreviation, instead of the offset
	precision                                  int            // for FF1 to FF6
}

const unset = math.MinInt32

// timeReader parses a string according to a format.
type timeReader struct {
	input   string
	rest    string
	fixed   bool
	skipped int  // the input characters skipped beyond those in the format
	strict  bool // the input must match the whole format exactly
	fields  datetimeFields
}

func errFormat(format string, args ...any) *pgerror.Error {
	return pgerror.Newf(pgerror.InvalidDatetimeFormat, format, args...)
}

// readDatetime parses a string according to a format. It returns the date in days, the time of day in microseconds and,
// if the format has a zone, the offset in seconds east of UTC.
func readDatetime(input, format string, strict bool) (days, micros int64, offset int, hasZone bool, err error) {
	parsed := timeFormatOf(format)
	r := &timeReader{
		input: input, rest: input, fixed: parsed.fixed || strict, strict: strict,
		fields: datetimeFields{weekday: -1, julian: unset, secondsOfDay: unset},
	}
	if err = r.read(parsed.nodes); err != nil {
		return 0, 0, 0, false, err
	}
	if days, err = r.date(); err != nil {
		return 0, 0, 0, false, err
	}
	if micros, err = r.timeOfDay(); err != nil {
		return 0, 0, 0, false, err
	}
	f := &r.fields
	if f.precision > 0 {
		unit := int64(math.Pow10(6 - f.precision))
		micros = (micros + unit/2) / unit * unit
	}
	if f.hasZone && (f.offsetHours > 15 || f.offsetMinutes > 59) {
		return 0, 0, 0, false, pgerror.Newf(pgerror.InvalidTimeZoneDisplacement,
			"time zone displacement out of range: \"%s\"", input)
	}
	if f.zone != nil && days >= minimumDate && days <= endTimestamp/microsPerDay {
		local := days*microsPerDay + micros
		return days, micros, int((local - fromLocal(f.zone, local)) / microsPerSecond), true, nil
	}
	return days, micros, f.offsetSign * (f.offsetHours*3600 + f.offsetMinutes*60), f.hasZone, nil
}

// toDate implements to_date.
func toDate(input, format string) (types.Datum, error) {
	days, _, _, _, err := readDatetime(input, format, false)
	if err == nil && (days < minimumDate || days >= endDate) {
		err = pgerror.Newf(pgerror.DatetimeFieldOverflow, "date out of range: \"%s\"", input)
	}
	return types.Int(days), err
}

// toTimestamp implements to_timestamp(text, text).
func toTimestamp(ctx *types.Context, input, format string) (types.Datum, error) {
	days, micros, offset, hasZone, err := readDatetime(input, format, false)
	switch {
	case err != nil:
		return types.DNull, err
	case days < minimumDate || days > endTimestamp/microsPerDay:
		return types.DNull, errTimestampRange()
	}
	v := days*microsPerDay + micros
	if hasZone {
		v -= int64(offset) * microsPerSecond
	} else {
		v = fromLocal(locationOf(ctx), v)
	}
	v, err = checkTimestamp(v)
	return types.Int(v), err
}

func (r *timeReader) outOfRange() error {
	return pgerror.Newf(pgerror.DatetimeFieldOverflow, "date/time field value out of range: \"%s\"", r.input)
}

func isSeparator(c byte) bool {
	return c > ' ' && c < 0x7f && !(c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z')
}

func isBlank(c byte) bool { return c == ' ' || c >= '\t' && c <= '\r' }

// skipBlanks skips white space and returns the number of bytes skipped.
func (r *timeReader) skipBlanks() int {
	n := 0
	for n < len(r.rest) && isBlank(r.rest[n]) {
		n++
	}
	r.rest = r.rest[n:]
	return n
}

// read parses the input according to the format's nodes. Outside FX mode it skips extra white space in the input, and
// counts it in r.skipped. A literal character of the format normally consumes one input character, but while r.skipped
// is positive it is matched against the skipped input instead.
func (r *timeReader) read(nodes []formatNode) error {
	for i, n := range nodes {
		if r.rest == "" && r.strict {
			return errFormat("input string is too short for datetime format")
		}
		if r.rest == "" {
			break
		}
		if !r.fixed && (n.pattern != "" || i == 0) {
			r.skipped += r.skipBlanks()
		}
		switch {
		case r.strict && !strings.HasPrefix(r.rest, n.text) && n.quoted:
			return errFormat("unmatched format character \"%s\"", n.text)
		case r.strict && !strings.HasPrefix(r.rest, n.text):
			return errFormat("unmatched format separator \"%s\"", n.text)
		case n.pattern == "" && !r.fixed && !n.quoted && (isBlank(n.text[0]) || isSeparator(n.text[0])):
			r.skipped--
			if r.rest != "" && (isBlank(r.rest[0]) || isSeparator(r.rest[0])) {
				r.rest = r.rest[1:]
				r.skipped++
			}
		case n.pattern == "":
			if !r.fixed && r.skipped > 0 {
				r.skipped--
				continue
			}
			if r.rest != "" {
				_, size := utf8.DecodeRuneInString(r.rest)
				r.rest = r.rest[size:]
			}
		default:
			var next *formatNode
			if i+1 < len(nodes) {
				next = &nodes[i+1]
			}
			if err := r.field(n, next); err != nil {
				return err
			}
			if n.ordinal != "" && len(r.rest) >= 2 {
				r.rest = r.rest[2:]
			}
			if !r.fixed {
				r.skipped = r.skipBlanks()
			}
		}
	}
	if r.skipBlanks(); r.strict && r.rest != "" {
		return errFormat("trailing characters remain in input string after datetime format")
	}
	return nil
}

// endsNumber reports whether the numeric field n may consume all available digits instead of a fixed number. That is
// the case if n has the FM prefix, or if the next node of the format cannot begin with a digit. For example, YYYY takes
// any number of digits in "YYYY-MM", but exactly four in "YYYYMM".
func endsNumber(n formatNode, next *formatNode) bool {
	if n.fill || next == nil {
		return true
	}
	if next.pattern == "" {
		return !(next.text[0] >= '0' && next.text[0] <= '9')
	}
	switch next.upper {
	case "A.D.", "A.M.", "AD", "AM", "B.C.", "BC", "DAY", "DY", "MONTH", "MON", "OF", "P.M.", "PM", "RM", "TZ", "TZH":
		return true
	}
	return false
}

// integer parses a number. It has exactly width digits, unless endsNumber allows any number of them.
func (r *timeReader) integer(n formatNode, next *formatNode, width int) (value, used int, err error) {
	s := strings.TrimLeftFunc(r.rest, unicode.IsSpace)
	limit := len(s)
	slurp := endsNumber(n, next)
	if !slurp {
		if s = r.rest; len(s) < width {
			return 0, 0, errFormat("source string too short for \"%s\" formatting field", n.pattern).
				WithDetail("Field requires %d characters, but only %d remain.", width, len(s)).
				WithHint("If your source string is not fixed-width, try using the \"FM\" modifier.")
		}
		limit = width
	}
	end := 0
	if end < limit && (s[end] == '-' || s[end] == '+') {
		end++
	}
	for end < limit && s[end] >= '0' && s[end] <= '9' {
		end++
	}
	invalid := errFormat("invalid value \"%s\" for \"%s\"", s[:min(width, len(s))], n.pattern)
	if end == 0 || end == 1 && (s[0] == '-' || s[0] == '+') {
		return 0, 0, invalid.WithDetail("Value must be an integer.")
	}
	if !slurp && end < width {
		return 0, 0, invalid.WithDetail("Field requires %d characters, but only %d could be parsed.", width, end).
			WithHint("If your source string is not fixed-width, try using the \"FM\" modifier.")
	}
	v, err := strconv.ParseInt(strings.TrimPrefix(s[:end], "+"), 10, 32)
	if err != nil {
		return 0, 0, pgerror.Newf(pgerror.DatetimeFieldOverflow,
			"value for \"%s\" in source string is out of range", n.pattern).
			WithDetail("Value must be in the range %d to %d.", -1<<31, 1<<31-1)
	}
	r.rest = s[end:]
	return int(v), end, nil
}

// name consumes one of the given names and returns its index.
func (r *timeReader) name(n formatNode, names []string) (int, error) {
	best, index := 0, -1
	for i, name := range names {
		if len(name) > best && len(r.rest) >= len(name) && strings.EqualFold(r.rest[:len(name)], name) {
			best, index = len(name), i
		}
	}
	if index < 0 {
		word := r.rest
		if end := strings.IndexFunc(word, unicode.IsSpace); end > 0 {
			word = word[:end]
		}
		return 0, errFormat("invalid value \"%s\" for \"%s\"", word, n.pattern).
			WithDetail("The given value did not match any of the allowed values for this field.")
	}
	r.rest = r.rest[best:]
	return index, nil
}

func (r *timeReader) field(n formatNode, next *formatNode) error {
	f := &r.fields
	number := func(width int, target *int) error {
		v, _, err := r.integer(n, next, width)
		*target = v
		return err
	}
	switch p := n.upper; p {
	case "HH", "HH12":
		f.twelveHours = true
		return number(2, &f.hour)
	case "HH24":
		return number(2, &f.hour)
	case "MI":
		return number(2, &f.minute)
	case "SS":
		return number(2, &f.second)
	case "MS", "US", "FF1", "FF2", "FF3", "FF4", "FF5", "FF6":
		return r.fraction(n, next, p)
	case "SSSS", "SSSSS":
		return number(len(p), &f.secondsOfDay)
	case "AM", "PM", "A.M.", "P.M.":
		names := []string{"am", "pm"}
		if strings.Contains(p, ".") {
			names = []string{"a.m.", "p.m."}
		}
		i, err := r.name(n, names)
		f.twelveHours, f.afternoon = true, i == 1
		return err
	case "AD", "BC", "A.D.", "B.C.":
		names := []string{"ad", "bc"}
		if strings.Contains(p, ".") {
			names = []string{"a.d.", "b.c."}
		}
		i, err := r.name(n, names)
		f.bc = i == 1
		return err
	case "TZ", "TZH", "TZM", "OF":
		return r.zoneField(n, next, p)
	}
	return r.dateField(n, next)
}

func (r *timeReader) fraction(n formatNode, next *formatNode, p string) error {
	width := map[string]int{"MS": 3, "US": 6}[p]
	if width == 0 {
		width = int(p[2] - '0')
		r.fields.precision = width
	}
	v, used, err := r.integer(n, next, width)
	if err != nil {
		return err
	}
	// The digits are a fraction, so 5 means five tenths. More digits than MS or US allow make the value too large,
	// which timeOfDay rejects.
	digits := 6
	if p == "MS" {
		digits = 3
		v *= 1000
	}
	for i := used; i < digits; i++ {
		v *= 10
	}
	r.fields.micros += v
	return nil
}

func (r *timeReader) zoneField(n formatNode, next *formatNode, p string) error {
	f := &r.fields
	if p == "TZ" && strings.IndexFunc(r.rest, unicode.IsLetter) == 0 {
		var length int
		f.zone, length = types.LeadingZoneAbbreviation(r.rest)
		if f.zone == nil {
			return errFormat("invalid value \"%s\" for \"%s\"", r.rest, n.pattern).
				WithDetail("Time zone abbreviation is not recognized.")
		}
		f.hasZone, r.rest = true, r.rest[length:]
		return nil
	}
	if p == "TZM" {
		f.hasZone = true
		if f.offsetSign == 0 {
			f.offsetSign = 1
		}
		v, _, err := r.integer(n, next, 2)
		f.offsetMinutes = v
		return err
	}
	f.offsetSign = 1
	if r.rest != "" && (r.rest[0] == '+' || r.rest[0] == '-' || r.rest[0] == ' ') {
		if r.rest[0] == '-' {
			f.offsetSign = -1
		}
		r.rest = r.rest[1:]
	} else if read := r.input[:len(r.input)-len(r.rest)]; r.skipped > 0 && strings.HasSuffix(read, "-") {
		f.offsetSign = -1 // The offset's minus sign was already consumed as a separator, so apply it here.
	}
	f.hasZone = true
	v, _, err := r.integer(n, next, 2)
	f.offsetHours = v
	if err == nil && p != "TZH" && strings.HasPrefix(r.rest, ":") {
		r.rest = r.rest[1:]
		f.offsetMinutes, _, err = r.integer(n, next, 2)
	}
	return err
}

func (r *timeReader) dateField(n formatNode, next *formatNode) error {
	f := &r.fields
	p := n.upper
	iso := strings.HasPrefix(p, "I")
	if iso || strings.HasPrefix(p, "Y") || p == "DDD" || p == "WW" || p == "W" || p == "MM" || p == "DD" ||
		p == "MONTH" || p == "MON" || p == "RM" {
		if f.isoSet && f.iso != iso {
			return errFormat("invalid combination of date conventions").
				WithHint("Do not mix Gregorian and ISO week date conventions in a formatting template.")
		}
		f.iso, f.isoSet = iso, true
	}
	var err error
	set := func(target *int, v int) error {
		if *target != 0 && *target != v {
			return errFormat("conflicting values for \"%s\" field in formatting string", n.pattern).
				WithDetail("This value contradicts a previous setting for the same field type.")
		}
		*target = v
		return nil
	}
	number := func(width int, target *int) error {
		v, _, err := r.integer(n, next, width)
		if err != nil {
			return err
		}
		return set(target, v)
	}
	if names := map[string][]string{
		"MONTH": monthNames, "MON": shortNames(monthNames), "RM": romanMonth,
	}[p]; names != nil {
		month, err := r.name(n, names)
		if err != nil {
			return err
		}
		return set(&f.month, month+1)
	}
	switch p {
	case "DAY":
		f.weekday, err = r.name(n, dayNames)
		return err
	case "DY":
		f.weekday, err = r.name(n, shortNames(dayNames))
		return err
	case "MM":
		return number(2, &f.month)
	case "DD":
		return number(2, &f.day)
	case "DDD", "IDDD":
		return number(3, &f.dayOfYear)
	case "D":
		f.weekday, _, err = r.integer(n, next, 1)
		f.weekday--
		return err
	case "ID":
		if f.weekday, _, err = r.integer(n, next, 1); f.weekday > 6 {
			f.weekday = 0
		}
		return err
	case "WW", "IW":
		return number(2, &f.week)
	case "W":
		return number(1, &f.weekOfMonth)
	case "Q": // The quarter does not affect the date.
		var ignored int
		return number(1, &ignored)
	case "CC":
		return number(2, &f.century)
	case "J":
		f.julian, _, err = r.integer(n, next, 1)
		return err
	}
	return r.yearField(n, next, p)
}

func shortNames(names []string) []string {
	out := make([]string, len(names))
	for i, name := range names {
		out[i] = name[:3]
	}
	return out
}

func (r *timeReader) yearField(n formatNode, next *formatNode, p string) error {
	f := &r.fields
	if p == "Y,YYY" {
		head, rest, found := strings.Cut(r.rest, ",")
		millennium, err := strconv.ParseInt(head, 10, 32)
		if !found || err != nil || len(rest) < 3 {
			return errFormat("invalid input string for \"Y,YYY\"")
		}
		year, err := strconv.Atoi(rest[:3])
		if err != nil {
			return errFormat("invalid input string for \"Y,YYY\"")
		}
		f.year, f.yearDigits, r.rest = int(millennium)*1000+year, 4, rest[3:]
		return nil
	}
	width := len(p)
	v, used, err := r.integer(n, next, width)
	if err != nil {
		return err
	}
	if width < 4 && used < 4 {
		v = nearYear2020(v)
	}
	f.year, f.yearDigits = v, width
	return nil
}

// nearYear2020 completes a year of up to three digits to the one nearest 2020.
func nearYear2020(year int) int {
	switch {
	case year < 70:
		return year + 2000
	case year < 100:
		return year + 1900
	case year < 520:
		return year + 2000
	case year < 1000:
		return year + 1000
	}
	return year
}

// timeOfDay combines the time fields into microseconds.
func (r *timeReader) timeOfDay() (int64, error) {
	f := &r.fields
	hour, minute, second := f.hour, f.minute, f.second
	if f.secondsOfDay != unset {
		hour, minute, second = f.secondsOfDay/3600, f.secondsOfDay/60%60, f.secondsOfDay%60
	}
	if f.twelveHours {
		if hour < 1 || hour > 12 {
			return 0, errFormat("hour \"%d\" is invalid for the 12-hour clock", hour).
				WithHint("Use the 24-hour clock, or give an hour between 1 and 12.")
		}
		if f.afternoon && hour < 12 {
			hour += 12
		} else if !f.afternoon && hour == 12 {
			hour = 0
		}
	}
	if hour < 0 || hour > 23 || minute < 0 || minute > 59 || second < 0 || second > 59 || f.micros < 0 ||
		f.micros >= microsPerSecond {
		return 0, r.outOfRange()
	}
	c := civil{hour: hour, minute: minute, second: second, micros: f.micros}
	return c.timeOfDay(), nil
}

// fullYear combines the year, century and BC fields. Year 0 is 1 BC.
func (f *datetimeFields) fullYear() int {
	century, year := f.century, f.year
	if f.bc {
		century = -century
	}
	switch {
	case year != 0 && century != 0 && f.yearDigits <= 2: // the year within the century
		year %= 100
		switch {
		case year == 0 && century >= 0:
			return century * 100
		case year == 0:
			return century*100 + 1
		case century < 0:
			return century*100 + year
		}
		return (century-1)*100 + year
	case year != 0:
		if f.bc {
			year = -year
		}
		if year < 0 {
			year++
		}
		return year
	case century > 0:
		return (century-1)*100 + 1
	case century < 0:
		return century*100 + 1
	}
	return 0
}

// date combines the date fields into days since 2000-01-01.
func (r *timeReader) date() (int64, error) {
	f := &r.fields
	if f.julian != unset {
		return int64(f.julian) - epochJulian, nil
	}
	year := f.fullYear()
	month, day, dayOfYear := f.month, f.day, f.dayOfYear
	switch {
	case f.week > 0 && f.iso:
		offset := 0
		if f.weekday >= 0 {
			offset = (f.weekday + 6) % 7
		}
		return firstISOWeek(year) + int64(f.week-1)*7 + int64(offset), nil
	case f.week > 0:
		dayOfYear = (f.week-1)*7 + 1
	case f.weekOfMonth > 0:
		day = (f.weekOfMonth-1)*7 + 1
	}
	if dayOfYear > 0 && (month <= 1 || day <= 1) {
		if f.year == 0 && f.century == 0 {
			return 0, errFormat("cannot calculate day of year without year information")
		}
		if f.iso {
			return firstISOWeek(year) + int64(dayOfYear) - 1, nil
		}
		at := 1
		for at <= 12 && dayOfYear > daysInMonth(year, at) {
			dayOfYear -= daysInMonth(year, at)
			at++
		}
		if month <= 1 {
			month = at
		}
		if day <= 1 {
			day = dayOfYear
		}
	}
	if month == 0 {
		month = 1
	}
	if day == 0 {
		day = 1
	}
	if month < 1 || month > 12 || day < 1 || day > daysInMonth(year, month) {
		return 0, r.outOfRange()
	}
	return types.DaysOf(year, month, day), nil
}
