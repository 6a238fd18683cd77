package functions

import (
	"cmp"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// datetimeFields holds the fields that to_timestamp and to_date have parsed. As in PostgreSQL, a field
// that is zero counts as absent. Sunday is weekday 1.
type datetimeFields struct {
	hour, minute, second, millis, micros, secondsOfDay int
	afternoon, bc                                      int // 0 or 1
	day, month, dayOfYear, weekday, week               int
	weekOfMonth, year, yearDigits, century             int
	twelveHours, iso, isoSet                           bool
	julian                                             int
	offsetSign, offsetHours, offsetMinutes             int
	hasZone                                            bool
	zone                                               *time.Location // for an abbreviation, instead of the offset
	precision                                          int            // for FF1 to FF6
}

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
		half := unit / 2
		if days < 0 { // As in PostgreSQL, ties are rounded away from the year 2000.
			half = (unit - 1) / 2
		}
		micros = (micros + half) / unit * unit
	}
	if f.hasZone && (min(f.offsetHours, f.offsetMinutes) < 0 || f.offsetHours > 15 || f.offsetMinutes > 59) {
		return 0, 0, 0, false, pgerror.Newf(pgerror.InvalidTimeZoneDisplacement,
			"time zone displacement out of range: \"%s\"", input)
	}
	if f.zone != nil && f.offsetSign == 0 && days >= minimumDate && days <= endTimestamp/microsPerDay {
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
	return c > ' ' && c < 0x7f && !((c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'))
}

func isBlank(c byte) bool { return c == ' ' || (c >= '\t' && c <= '\r') }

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
			for range len(n.ordinal) {
				_, size := utf8.DecodeRuneInString(r.rest)
				r.rest = r.rest[size:]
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
	if n.fill || n.ordinal != "" || next == nil {
		return true
	}
	if next.pattern == "" {
		return !(next.text[0] >= '0' && next.text[0] <= '9')
	}
	return !next.isNumber()
}

// isNumber reports whether the text of a pattern for dates and times begins with a digit.
func (n *formatNode) isNumber() bool {
	switch n.upper {
	case "A.D.", "A.M.", "AD", "AM", "B.C.", "BC", "DAY", "DY", "MONTH", "MON", "OF", "P.M.", "PM", "RM", "TZ", "TZH":
		return false
	}
	return true
}

// integer parses a number. It has exactly width digits, unless endsNumber allows any number of them.
// used is its length, including the white space before it.
func (r *timeReader) integer(n formatNode, next *formatNode, width int) (value, used int, err error) {
	blanks := r.skipBlanks()
	s := r.rest
	limit := len(s)
	slurp := endsNumber(n, next)
	if !slurp {
		if len(s) < width {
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
	invalid := func() *pgerror.Error {
		return errFormat("invalid value \"%s\" for \"%s\"", s[:min(width, len(s))], n.pattern)
	}
	if end == 0 || (end == 1 && (s[0] == '-' || s[0] == '+')) {
		return 0, 0, invalid().WithDetail("Value must be an integer.")
	}
	if !slurp && end < width {
		return 0, 0, invalid().WithDetail("Field requires %d characters, but only %d could be parsed.", width, end).
			WithHint("If your source string is not fixed-width, try using the \"FM\" modifier.")
	}
	v, err := strconv.ParseInt(strings.TrimPrefix(s[:end], "+"), 10, 32)
	if err != nil {
		return 0, 0, pgerror.Newf(pgerror.DatetimeFieldOverflow,
			"value for \"%s\" in source string is out of range", n.pattern).
			WithDetail("Value must be in the range %d to %d.", -1<<31, 1<<31-1)
	}
	r.rest = s[end:]
	return int(v), blanks + end, nil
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

// setField stores the value of a pattern. The error is 22007 if an earlier one has stored another value.
func setField(n formatNode, target *int, v int) error {
	if *target != 0 && *target != v {
		return errFormat("conflicting values for \"%s\" field in formatting string", n.pattern).
			WithDetail("This value contradicts a previous setting for the same field type.")
	}
	*target = v
	return nil
}

// number is integer followed by setField.
func (r *timeReader) number(n formatNode, next *formatNode, width int, target *int) (used int, _ error) {
	v, used, err := r.integer(n, next, width)
	if err != nil {
		return 0, err
	}
	return used, setField(n, target, v)
}

// choice is name followed by setField. first is the value of the first name.
func (r *timeReader) choice(n formatNode, names []string, first int, target *int) error {
	i, err := r.name(n, names)
	if err != nil {
		return err
	}
	return setField(n, target, first+i)
}

func (r *timeReader) field(n formatNode, next *formatNode) error {
	f := &r.fields
	number := func(width int, target *int) error {
		_, err := r.number(n, next, width, target)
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
		f.twelveHours = true
		return r.choice(n, names, 0, &f.afternoon)
	case "AD", "BC", "A.D.", "B.C.":
		names := []string{"ad", "bc"}
		if strings.Contains(p, ".") {
			names = []string{"a.d.", "b.c."}
		}
		return r.choice(n, names, 0, &f.bc)
	case "TZ", "TZH", "TZM", "OF":
		return r.zoneField(n, next, p)
	}
	return r.dateField(n, next)
}

func (r *timeReader) fraction(n formatNode, next *formatNode, p string) error {
	target, digits, width := &r.fields.micros, 6, 6
	if p == "MS" {
		target, digits, width = &r.fields.millis, 3, 3
	} else if p != "US" {
		width = int(p[2] - '0')
		r.fields.precision = width
	}
	used, err := r.number(n, next, width, target)
	// The digits are a fraction, so 5 means five tenths. More digits than MS or US allow make the value too large,
	// which timeOfDay rejects.
	for i := used; i < digits; i++ {
		*target *= 10
	}
	return err
}

func (r *timeReader) zoneField(n formatNode, next *formatNode, p string) error {
	f := &r.fields
	if p == "TZ" && strings.IndexFunc(r.rest, unicode.IsLetter) == 0 {
		var length int
		f.zone, length = datetime.LeadingZoneAbbreviation(r.rest)
		if f.zone == nil {
			return errFormat("invalid value \"%s\" for \"%s\"", r.rest, n.pattern).
				WithDetail("Time zone abbreviation is not recognized.")
		}
		f.hasZone, f.offsetSign, r.rest = true, 0, r.rest[length:]
		return nil
	}
	if p == "TZM" {
		f.hasZone = true
		if f.offsetSign == 0 {
			f.offsetSign = 1
		}
		_, err := r.number(n, next, 2, &f.offsetMinutes)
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
	_, err := r.number(n, next, 2, &f.offsetHours)
	if err == nil && p != "TZH" && strings.HasPrefix(r.rest, ":") {
		r.rest = r.rest[1:]
		_, err = r.number(n, next, 2, &f.offsetMinutes)
	}
	return err
}

func (r *timeReader) dateField(n formatNode, next *formatNode) error {
	f := &r.fields
	p := n.upper
	iso := strings.HasPrefix(p, "I")
	if iso || strings.HasPrefix(p, "Y") || p == "DDD" || p == "WW" || p == "W" || p == "MM" || p == "DD" ||
		p == "D" || p == "MONTH" || p == "MON" || p == "RM" {
		if f.isoSet && f.iso != iso {
			return errFormat("invalid combination of date conventions").
				WithHint("Do not mix Gregorian and ISO week date conventions in a formatting template.")
		}
		f.iso, f.isoSet = iso, true
	}
	number := func(width int, target *int) error {
		_, err := r.number(n, next, width, target)
		return err
	}
	switch p {
	case "MONTH":
		return r.choice(n, monthNames, 1, &f.month)
	case "MON":
		return r.choice(n, shortMonthNames, 1, &f.month)
	case "RM":
		return r.choice(n, romanMonth, 1, &f.month)
	case "DAY", "DY":
		names := dayNames
		if p == "DY" {
			names = shortDayNames
		}
		err := r.choice(n, names, 0, &f.weekday) // PostgreSQL looks for a conflict before it adds 1.
		f.weekday++
		return err
	case "MM":
		return number(2, &f.month)
	case "DD":
		return number(2, &f.day)
	case "DDD", "IDDD":
		return number(3, &f.dayOfYear)
	case "D":
		return number(1, &f.weekday)
	case "ID":
		err := number(1, &f.weekday)
		f.weekday = min(f.weekday, 7)%7 + 1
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
		return number(1, &f.julian)
	}
	return r.yearField(n, next, p)
}

var shortMonthNames, shortDayNames = shortNames(monthNames), shortNames(dayNames)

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
		f.yearDigits, r.rest = 4, rest[3:]
		return setField(n, &f.year, int(millennium)*1000+year)
	}
	f.yearDigits = len(p)
	used, err := r.number(n, next, f.yearDigits, &f.year)
	if f.yearDigits < 4 && used < 4 {
		f.year = nearYear2020(f.year)
	}
	return err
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
	hour, minute := cmp.Or(f.hour, f.secondsOfDay/3600), cmp.Or(f.minute, f.secondsOfDay/60%60)
	second, micros := cmp.Or(f.second, f.secondsOfDay%60), f.millis*1000+f.micros
	if f.twelveHours {
		if hour < 1 || hour > 12 {
			return 0, errFormat("hour \"%d\" is invalid for the 12-hour clock", hour).
				WithHint("Use the 24-hour clock, or give an hour between 1 and 12.")
		}
		hour = hour%12 + 12*f.afternoon
	}
	if hour < 0 || hour > 23 || minute < 0 || minute > 59 || second < 0 || second > 59 || micros < 0 ||
		micros >= microsPerSecond {
		return 0, r.outOfRange()
	}
	c := civil{hour: hour, minute: minute, second: second, micros: micros}
	return c.timeOfDay(), nil
}

// fullYear combines the year, century and BC fields. Year 0 is 1 BC.
func (f *datetimeFields) fullYear() int {
	century, year := f.century, f.year
	if f.bc != 0 {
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
			return (century+1)*100 - year + 1
		}
		return (century-1)*100 + year
	case year != 0:
		if f.bc != 0 {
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
	base, dayOfYear := civil{year: f.fullYear(), month: 1, day: 1}, f.dayOfYear
	if f.julian != 0 {
		base = civilOfDate(int64(f.julian) - epochJulian)
	}
	if f.week != 0 && f.iso {
		offset := cmp.Or(f.weekday, 2) - 2
		if offset < 0 {
			offset = 6
		}
		base = civilOfDate(firstISOWeek(base.year) + int64(f.week-1)*7 + int64(offset))
	} else if f.week != 0 {
		dayOfYear = (f.week-1)*7 + 1
	}
	year, month, day := base.year, cmp.Or(f.month, base.month), cmp.Or(f.day, base.day)
	if f.weekOfMonth != 0 {
		day = (f.weekOfMonth-1)*7 + 1
	}
	if dayOfYear != 0 && (month <= 1 || day <= 1) {
		if year == 0 && f.bc == 0 {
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
	if month < 1 || month > 12 || day < 1 || day > daysInMonth(year, month) {
		return 0, r.outOfRange()
	}
	return datetime.DaysOf(year, month, day), nil
}
