package datetime

import (
	"math"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ascii"
	"github.com/cairndb/cairn/sql/types/checked"
	"github.com/cairndb/cairn/sql/types/decimal"
)

func intervalOutOfRange() *pgerror.Error {
	return pgerror.New(pgerror.DatetimeFieldOverflow, "interval out of range")
}

// intervalUnit is a unit of time, from small to large.
type intervalUnit uint8

const (
	noUnit intervalUnit = iota
	microsecondUnit
	millisecondUnit
	secondUnit
	minuteUnit
	hourUnit
	dayUnit
	weekUnit
	monthUnit
	yearUnit
	decadeUnit
	centuryUnit
	millenniumUnit
	agoUnit
)

// intervalUnits maps unit names, truncated to ten letters, to units.
var intervalUnits = func() map[string]intervalUnit {
	names := map[intervalUnit]string{
		microsecondUnit: "us usec usecs usecond useconds microsecon",
		millisecondUnit: "ms msec msecs msecond mseconds millisecon",
		secondUnit:      "s sec secs second seconds",
		minuteUnit:      "m min mins minute minutes",
		hourUnit:        "h hr hrs hour hours",
		dayUnit:         "d day days",
		weekUnit:        "w week weeks",
		monthUnit:       "mon mons month months",
		yearUnit:        "y yr yrs year years",
		decadeUnit:      "dec decs decade decades",
		centuryUnit:     "c cent century centuries",
		millenniumUnit:  "mil mils millennium millennia",
		agoUnit:         "ago",
	}
	units := make(map[string]intervalUnit)
	for unit, list := range names {
		for name := range strings.FieldsSeq(list) {
			units[name] = unit
		}
	}
	return units
}()

// microsOf gives the length in microseconds of each unit smaller than a day.
var microsOf = map[intervalUnit]float64{
	microsecondUnit: 1, millisecondUnit: 1e3, secondUnit: 1e6, minuteUnit: 60e6, hourUnit: 3600e6,
}

// intervalSum adds up the parts of an interval.
type intervalSum struct {
	months, days, micros int64
}

func (s *intervalSum) addMicros(unit float64, v int64, fraction float64) error {
	whole, ok := checked.Multiply(v, int64(unit))
	if !ok {
		return errIntervalOverflow
	}
	if whole, ok = checked.Add(whole, roundHalf(fraction*unit)); !ok {
		return errIntervalOverflow
	}
	if s.micros, ok = checked.Add(s.micros, whole); !ok {
		return errIntervalOverflow
	}
	return nil
}

func roundHalf(f float64) int64 {
	whole := math.Trunc(f)
	if rest := f - whole; rest > 0.5 {
		whole++
	} else if rest < -0.5 {
		whole--
	}
	return int64(whole)
}

// addDays adds (v + fraction) × unit days, where unit is the length in days of the unit being added, for example 7 for
// weeks. A fraction of a day is added to the time part.
func (s *intervalSum) addDays(unit float64, v int64, fraction float64) error {
	days := fraction * unit
	whole := math.Trunc(days)
	s.days += v*int64(unit) + int64(whole)
	return s.addMicros(float64(MicrosPerDay), 0, days-whole)
}

func (s *intervalSum) add(unit intervalUnit, v int64, fraction float64) error {
	if v > math.MaxInt32 || v < math.MinInt32 {
		if _, ok := microsOf[unit]; !ok {
			return errIntervalOverflow
		}
	}
	switch unit {
	case dayUnit:
		return s.addDays(1, v, fraction)
	case weekUnit:
		return s.addDays(7, v, fraction)
	case monthUnit:
		s.months += v
		if s.months != int64(int32(s.months)) {
			return errIntervalOverflow
		}
		return s.addDays(30, 0, fraction)
	case yearUnit, decadeUnit, centuryUnit, millenniumUnit:
		years := map[intervalUnit]float64{yearUnit: 1, decadeUnit: 10, centuryUnit: 100, millenniumUnit: 1000}[unit]
		s.months += v*int64(years)*12 + int64(math.RoundToEven(fraction*years*12))
		return nil
	}
	return s.addMicros(microsOf[unit], v, fraction)
}

func (s *intervalSum) value() (Interval, error) {
	if s.months != int64(int32(s.months)) || s.days != int64(int32(s.days)) {
		return Interval{}, errIntervalOverflow
	}
	return Interval{Months: int32(s.months), Days: int32(s.days), Micros: s.micros}, nil
}

// ParseInterval reads an interval. The fields in typmod, which may be -1, decide the unit of a bare number, but the
// result is not truncated to them. The error is 22007 or 22015.
func ParseInterval(env Settings, text string, typmod int32) (Interval, error) {
	switch strings.ToLower(ascii.TrimSpace(text)) {
	case "infinity", "+infinity":
		return InfiniteInterval(1), nil
	case "-infinity":
		return InfiniteInterval(-1), nil
	}
	fields := int32(IntervalFullRange)
	if typmod >= 0 {
		fields = typmod >> 16 & IntervalFullRange
	}
	v, err := decodeInterval(env, text, fields)
	if err == errBadFormat {
		if iso, ok := strings.CutPrefix(text, "P"); ok {
			v, err = decodeISOInterval(iso)
		}
	}
	if err == errFieldOverflow {
		err = errIntervalOverflow
	}
	if err != nil {
		return Interval{}, datetimeError(err, "interval", text)
	}
	return v, nil
}

// rightmostUnit returns the smallest unit in an interval type's field mask, which is the unit of a bare number.
func rightmostUnit(fields int32) intervalUnit {
	switch {
	case fields == IntervalFullRange || fields&IntervalSecond != 0:
		return secondUnit
	case fields&IntervalMinute != 0:
		return minuteUnit
	case fields&IntervalHour != 0:
		return hourUnit
	case fields&IntervalDay != 0:
		return dayUnit
	case fields&IntervalMonth != 0:
		return monthUnit
	case fields&IntervalYear != 0:
		return yearUnit
	}
	return secondUnit
}

// decodeInterval decodes the fields from right to left, because a unit follows its number.
func decodeInterval(env Settings, text string, rangeFields int32) (Interval, error) {
	fields, err := splitDatetime(text)
	if err != nil || len(fields) == 0 {
		return Interval{}, errBadFormat
	}
	var sum intervalSum
	unit := noUnit
	seen := make(map[intervalUnit]bool)
	ago := false
	negative := env.IntervalStyle == SQLStandardIntervals && leadingMinusOnly(fields)
	markSeen := func(u intervalUnit) error {
		if seen[u] {
			return errBadFormat
		}
		seen[u] = true
		return nil
	}
	for i := len(fields) - 1; i >= 0; i-- {
		f := fields[i]
		switch {
		case f.kind == wordField || f.kind == specialField:
			name := f.text[:min(len(f.text), 10)]
			u, ok := intervalUnits[name]
			followsNumber := i > 0 && fields[i-1].kind != wordField && fields[i-1].kind != specialField
			if !ok || (u == agoUnit && i < len(fields)-1) || (u != agoUnit && !followsNumber) {
				return Interval{}, errBadFormat
			}
			unit = u
			if u == agoUnit {
				ago = true
			}
		case f.kind == timeField || (f.kind == signedField && strings.Contains(f.text, ":")):
			if seen[hourUnit] || seen[minuteUnit] || seen[secondUnit] || seen[millisecondUnit] ||
				seen[microsecondUnit] {
				return Interval{}, errBadFormat
			}
			if err := sum.addClock(f.text, rangeFields, negative); err != nil {
				return Interval{}, err
			}
			seen[hourUnit], seen[minuteUnit], seen[secondUnit] = true, true, true
			seen[millisecondUnit], seen[microsecondUnit] = true, true
			unit = dayUnit
		default:
			if unit == agoUnit {
				return Interval{}, errBadFormat
			}
			if unit == noUnit {
				unit = rightmostUnit(rangeFields)
			}
			u, err := sum.addNumber(f.text, unit, negative)
			if err != nil {
				return Interval{}, err
			}
			if err := markSeen(u); err != nil {
				return Interval{}, err
			}
			if u == secondUnit && strings.Contains(strings.TrimRight(f.text, "0."), ".") {
				// Seconds with a fraction, as in '1.5 seconds', also count as giving the milliseconds and microseconds,
				// so those units may not appear separately.
				if err := markSeen(millisecondUnit); err != nil {
					return Interval{}, err
				}
				if err := markSeen(microsecondUnit); err != nil {
					return Interval{}, err
				}
			}
			unit = u
			if u == hourUnit {
				unit = dayUnit // A bare number to the left of the hours counts days.
			}
			if u == monthUnit && strings.Contains(f.text[1:], "-") {
				seen[yearUnit] = true
			}
		}
	}
	if len(seen) == 0 {
		return Interval{}, errBadFormat
	}
	v, err := sum.value()
	if err == nil && ago {
		isLeast := v.Infinity() < 0 // Each field has its minimum, which cannot be negated.
		if v, err = NegateInterval(v); err != nil || isLeast {
			err = errIntervalOverflow
		}
	}
	return v, err
}

// leadingMinusOnly reports whether the first field is negative and no other has a sign. In the sql_standard style, that
// sign applies to all fields.
func leadingMinusOnly(fields []datetimeField) bool {
	if fields[0].text[0] != '-' {
		return false
	}
	for _, f := range fields[1:] {
		if f.text[0] == '-' || f.text[0] == '+' {
			return false
		}
	}
	return true
}

func (s *intervalSum) addClock(text string, rangeFields int32, negative bool) error {
	if text[0] == '-' || text[0] == '+' {
		negative = text[0] == '-'
		text = text[1:]
	}
	hour, minute, second, micros, err := clock(text, rangeFields == IntervalMinute|IntervalSecond)
	if err != nil {
		return err
	}
	total := int64(hour)*3600e6 + int64(minute)*60e6 + int64(second)*1e6 + micros
	if hour > math.MaxInt64/3_600_000_000 || total < 0 {
		return errFieldOverflow
	}
	if negative {
		total = -total
	}
	return s.addMicros(1, total, 0)
}

// addNumber adds one numeric field of an interval literal: either a number in the given unit, or years and months in
// the form "1-2". It returns the unit that it used, which is monthUnit for the second form.
func (s *intervalSum) addNumber(text string, unit intervalUnit, negative bool) (intervalUnit, error) {
	digits := text
	if text[0] == '-' || text[0] == '+' {
		negative = text[0] == '-'
		digits = text[1:]
	}
	sign := int64(1)
	if negative {
		sign = -1
	}
	if years, months, ok := strings.Cut(digits, "-"); ok {
		y, err := atoi(years)
		if err != nil {
			return 0, intervalFieldError(err)
		}
		m, err := atoi(months)
		if err != nil || m > 11 {
			if err == errBadFormat {
				return 0, err
			}
			return 0, errFieldOverflow
		}
		s.months += sign * (int64(y)*12 + int64(m))
		return monthUnit, nil
	}
	whole, fractionDigits, _ := strings.Cut(digits, ".")
	onlyDigits := func(s string) bool { return ascii.SpanOf(s, ascii.IsDigit) == len(s) }
	if !onlyDigits(whole) || !onlyDigits(fractionDigits) || (whole == "" && fractionDigits == "") {
		return 0, errBadFormat
	}
	v := int64(0)
	if whole != "" {
		var err error
		if negative {
			whole = "-" + whole
		}
		if v, err = strconv.ParseInt(whole, 10, 64); err != nil {
			return 0, errIntervalOverflow
		}
	}
	fraction := 0.0
	if fractionDigits != "" {
		fraction, _ = strconv.ParseFloat("0."+fractionDigits, 64)
	}
	return unit, s.add(unit, v, float64(sign)*fraction)
}

func intervalFieldError(err error) error {
	if err == errFieldOverflow {
		return errIntervalOverflow
	}
	return err
}

// AdjustInterval truncates an interval to the fields of its type, and rounds it to the type's precision.
func AdjustInterval(v Interval, typmod int32) (Interval, error) {
	if typmod < 0 || v.Infinity() != 0 {
		return v, nil
	}
	fields, precision := typmod>>16&IntervalFullRange, typmod&0xffff
	if fields != IntervalFullRange {
		const all = IntervalYear | IntervalMonth | IntervalDay | IntervalHour | IntervalMinute | IntervalSecond
		fields &= all
		lowest := rightmostUnit(fields)
		switch lowest {
		case yearUnit:
			v = Interval{Months: v.Months / 12 * 12}
		case monthUnit:
			v = Interval{Months: v.Months}
		case dayUnit:
			v.Micros = 0
		case hourUnit:
			v.Micros = v.Micros / 3600e6 * 3600e6
		case minuteUnit:
			v.Micros = v.Micros / 60e6 * 60e6
		}
	}
	if precision != IntervalFullPrecision {
		// Rounding adds half a unit, which can overflow.
		if half := int64(decimal.Uint64Powers[6-min(precision, 6)]) / 2; v.Micros > math.MaxInt64-half ||
			v.Micros < math.MinInt64+half {
			return v, intervalOutOfRange()
		}
		v.Micros = RoundMicros(v.Micros, precision)
	}
	return v, nil
}
