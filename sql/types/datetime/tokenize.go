package datetime

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ascii"
)

// fieldKind is the lexical class of a field in a date, time or interval literal.
type fieldKind uint8

const (
	numberField  fieldKind = iota // 1999, 19990108, 3.5
	wordField                     // Jan, BC, PM, EST
	dateField                     // 1999-01-08, 8-Jan-1999, America/New_York
	timeField                     // 04:05:06.789
	signedField                   // +08, -8:00, -3.5
	specialField                  // -infinity
)

// datetimeField is one field of the input, in lower case.
type datetimeField struct {
	kind fieldKind
	text string
}

// Sentinel errors of date and time parsing. datetimeError adds the input and its type.
var (
	errBadFormat     = pgerror.New(pgerror.InvalidDatetimeFormat, "invalid input syntax")
	errFieldOverflow = pgerror.New(pgerror.DatetimeFieldOverflow, "date/time field value out of range")
	// errMonthDayOverflow gets a hint that the day and month may be swapped.
	errMonthDayOverflow = pgerror.New(pgerror.DatetimeFieldOverflow, "date/time field value out of range")
	errIntervalOverflow = pgerror.New(pgerror.IntervalFieldOverflow, "interval field value out of range")
)

// datetimeError converts a sentinel error to a client error that quotes the input.
func datetimeError(err error, typeName, text string) error {
	switch err {
	case errBadFormat:
		return pgerror.Newf(pgerror.InvalidDatetimeFormat, "invalid input syntax for type %s: \"%s\"", typeName, text)
	case errMonthDayOverflow:
		return pgerror.Newf(pgerror.DatetimeFieldOverflow, "date/time field value out of range: \"%s\"", text).
			WithHint("Perhaps you need a different \"datestyle\" setting.")
	case errFieldOverflow, errIntervalOverflow, errZoneDisplacement:
		e := err.(*pgerror.Error)
		return pgerror.Newf(e.Code, "%s: \"%s\"", e.Message, text)
	}
	return err
}

func isPunctuation(c byte) bool {
	return c > ' ' && c < 0x7f && !ascii.IsDigit(c) && !ascii.IsAlpha(c)
}

// PostgreSQL accepts no more fields than maxDatetimeFields, and none of more than maxDatetimeField bytes.
const maxDatetimeFields, maxDatetimeField = 25, 256

// splitDatetime splits the input into fields, like PostgreSQL's ParseDateTime.
func splitDatetime(text string) ([]datetimeField, error) {
	var fields []datetimeField
	s := strings.ToLower(text)
	for s != "" && len(fields) <= maxDatetimeFields {
		n, kind := 0, numberField
		switch c := s[0]; {
		case ascii.IsSpace(c):
			s = s[1:]
			continue
		case ascii.IsDigit(c):
			n, kind = scanNumber(s)
		case c == '.':
			n = 1 + ascii.SpanOf(s[1:], ascii.IsDigit)
		case ascii.IsAlpha(c):
			n, kind = scanWord(s)
		case c == '+' || c == '-':
			rest := s[1:]
			spaces := ascii.SpanOf(rest, ascii.IsSpace)
			rest = rest[spaces:]
			switch {
			case rest != "" && (ascii.IsDigit(rest[0])):
				kind = signedField
				n = ascii.SpanOf(rest, func(c byte) bool {
					return ascii.IsDigit(c) || c == ':' || c == '.' || c == '-'
				})
			case rest != "" && ascii.IsAlpha(rest[0]):
				kind = specialField
				n = ascii.SpanOf(rest, ascii.IsAlpha)
			default:
				return nil, errBadFormat
			}
			fields = append(fields, datetimeField{kind, string(c) + rest[:n]})
			s = rest[n:]
			continue
		case isPunctuation(c):
			s = s[1:]
			continue
		default:
			return nil, errBadFormat
		}
		fields = append(fields, datetimeField{kind, s[:n]})
		s = s[n:]
	}
	isLong := func(f datetimeField) bool { return len(f.text) > maxDatetimeField }
	if len(fields) > maxDatetimeFields || slices.ContainsFunc(fields, isLong) {
		return nil, errBadFormat
	}
	return fields, nil
}

func scanNumber(s string) (int, fieldKind) {
	n := ascii.SpanOf(s, ascii.IsDigit)
	if n == len(s) {
		return n, numberField
	}
	switch delimiter := s[n]; delimiter {
	case ':':
		return n + ascii.SpanOf(s[n:], func(c byte) bool { return ascii.IsDigit(c) || c == ':' || c == '.' }), timeField
	case '-', '/', '.':
		n++
		if n < len(s) && ascii.IsDigit(s[n]) {
			kind := dateField
			if delimiter == '.' {
				kind = numberField
			}
			n += ascii.SpanOf(s[n:], ascii.IsDigit)
			if n < len(s) && s[n] == delimiter {
				kind = dateField
				n += ascii.SpanOf(s[n:], func(c byte) bool { return ascii.IsDigit(c) || c == delimiter })
			}
			return n, kind
		}
		n += ascii.SpanOf(s[n:], func(c byte) bool { return ascii.IsAlphanumeric(c) || c == delimiter })
		return n, dateField
	}
	return n, numberField
}

func scanWord(s string) (int, fieldKind) {
	n := ascii.SpanOf(s, ascii.IsAlpha)
	if n == len(s) {
		return n, wordField
	}
	c := s[n]
	isDate := c == '-' || c == '/' || c == '.'
	if c == '+' || ascii.IsDigit(c) {
		_, known := datetimeWords[s[:n]]
		known = known || (n == 1 && strings.IndexByte("ymdhs", s[0]) >= 0) || s[:n] == "mm"
		isDate = !known
	}
	if !isDate {
		return n, wordField
	}
	n += ascii.SpanOf(s[n:], func(c byte) bool {
		return ascii.IsAlphanumeric(c) || strings.IndexByte("+-/_.:", c) >= 0
	})
	return n, dateField
}

// These flags record which parts of a date and time have been seen.
const (
	haveYear uint32 = 1 << iota
	haveMonth
	haveDay
	haveTime
	haveZone
	haveDayOfYear
	haveBC
	haveMeridian
	haveWeekday
	haveDate = haveYear | haveMonth | haveDay
)

// wordKind classifies the keywords of date and time literals.
type wordKind uint8

const (
	monthWord wordKind = iota
	weekdayWord
	meridianWord
	eraWord
	specialWord // now, today …
	ignoredWord
	timeMarkWord // the T between the date and the time in ISO 8601
	julianWord
	daylightWord
)

type datetimeWord struct {
	kind  wordKind
	value int
}

// The special date and time values.
const (
	specialNow = iota
	specialToday
	specialTomorrow
	specialYesterday
	specialEpoch
	specialInfinity
	specialNegativeInfinity
	specialAllballs
)

var datetimeWords = func() map[string]datetimeWord {
	words := map[string]datetimeWord{
		"am": {meridianWord, 0}, "pm": {meridianWord, 1}, "ad": {eraWord, 0}, "bc": {eraWord, 1},
		"now": {specialWord, specialNow}, "today": {specialWord, specialToday},
		"tomorrow": {specialWord, specialTomorrow}, "yesterday": {specialWord, specialYesterday},
		"epoch": {specialWord, specialEpoch}, "infinity": {specialWord, specialInfinity},
		"-infinity": {specialWord, specialNegativeInfinity}, "+infinity": {specialWord, specialInfinity},
		"allballs": {specialWord, specialAllballs}, "at": {ignoredWord, 0}, "on": {ignoredWord, 0},
		"t": {timeMarkWord, 0}, "j": {julianWord, 0}, "jd": {julianWord, 0},
		"julian": {julianWord, 0},
		"dst":    {daylightWord, 0},
	}
	for i, name := range []string{
		"january", "february", "march", "april", "may", "june", "july", "august", "september", "october", "november",
		"december",
	} {
		words[name] = datetimeWord{monthWord, i + 1}
		words[name[:3]] = datetimeWord{monthWord, i + 1}
	}
	words["sept"] = datetimeWord{monthWord, 9}
	for i, name := range []string{"sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"} {
		words[name] = datetimeWord{weekdayWord, i}
		words[name[:3]] = datetimeWord{weekdayWord, i}
	}
	for name, i := range map[string]int{"tues": 2, "wednes": 3, "weds": 3, "thur": 4, "thurs": 4} {
		words[name] = datetimeWord{weekdayWord, i}
	}
	return words
}()

// atoi parses the digits of a date or time field.
func atoi(s string) (int, error) {
	if s == "" {
		return 0, errBadFormat
	}
	for i := range len(s) {
		if !ascii.IsDigit(s[i]) {
			return 0, errBadFormat
		}
	}
	v, err := strconv.ParseInt(s, 10, 32)
	if err != nil {
		return 0, errFieldOverflow
	}
	return int(v), nil
}

// fractionMicros parses ".ddd" and rounds it to microseconds.
func fractionMicros(s string) (int64, error) {
	if s == "" || s == "." {
		return 0, nil
	}
	if ascii.SpanOf(s[1:], ascii.IsDigit) != len(s)-1 {
		return 0, errBadFormat
	}
	f, err := strconv.ParseFloat(s, 64)
	if err != nil {
		return 0, errBadFormat
	}
	return int64(math.RoundToEven(f * 1e6)), nil
}

// clock parses h:mm[:ss[.fff]] or mm:ss.fff. It does not check the range of the hours.
func clock(s string, minutesSeconds bool) (hour, minute, second int, micros int64, err error) {
	parts := strings.Split(s, ":")
	if len(parts) < 2 || len(parts) > 3 {
		return 0, 0, 0, 0, errBadFormat
	}
	fraction := ""
	last := &parts[len(parts)-1]
	if i := strings.IndexByte(*last, '.'); i >= 0 {
		fraction, *last = (*last)[i:], (*last)[:i]
	}
	var values [3]int
	for i, p := range parts {
		if values[i], err = atoi(p); err == errFieldOverflow && i == 0 && len(p) <= 10 {
			values[i], err = strconv.Atoi(p) // An interval can have up to 2,562,047,788 hours.
		}
		if err != nil {
			return 0, 0, 0, 0, err
		}
	}
	if micros, err = fractionMicros(fraction); err != nil {
		return 0, 0, 0, 0, err
	}
	if len(parts) == 2 && (fraction != "" || minutesSeconds) {
		values = [3]int{0, values[0], values[1]}
	}
	if values[1] > 59 || values[2] > 60 {
		return 0, 0, 0, 0, errFieldOverflow
	}
	return values[0], values[1], values[2], micros, nil
}
