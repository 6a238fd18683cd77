package datetime

import (
	"math"
	"regexp"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/types/ascii"
)

// isoPart describes the date part or the time part of an ISO 8601 duration.
type isoPart struct {
	// designators maps the letters of the form 1Y2M to their units.
	designators map[byte]intervalUnit
	// units lists the three fields of ISO 8601's alternative format, which has no designator letters. The fields are
	// either joined by separator, as in 0001-02-10, or run together as basicWidth digits, as in 00010210.
	units      [3]intervalUnit
	separator  byte
	basicWidth int
}

var (
	isoDate = isoPart{
		designators: map[byte]intervalUnit{'Y': yearUnit, 'M': monthUnit, 'W': weekUnit, 'D': dayUnit},
		units:       [3]intervalUnit{yearUnit, monthUnit, dayUnit}, separator: '-', basicWidth: len("YYYYMMDD"),
	}
	isoTime = isoPart{
		designators: map[byte]intervalUnit{'H': hourUnit, 'M': minuteUnit, 'S': secondUnit},
		units:       [3]intervalUnit{hourUnit, minuteUnit, secondUnit}, separator: ':', basicWidth: len("HHMMSS"),
	}
	isoNumber = regexp.MustCompile(`^-?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?`)
)

// decodeISOInterval reads what follows the P: 1Y2M10DT2H30M, 0001-02-10T02:30:00 or 00010210T023000. Each part can have
// its own form, trailing fields can be left out, and any number can be negative or have a fraction.
func decodeISOInterval(s string) (Interval, error) {
	if s == "" {
		return Interval{}, errBadFormat
	}
	var sum intervalSum
	part := &isoDate
	for text := range strings.SplitSeq(s, "T") {
		if err := part.addTo(&sum, text); err != nil {
			return Interval{}, err
		}
		part = &isoTime
	}
	return sum.value()
}

// addTo adds the fields of one part to a sum.
func (p *isoPart) addTo(sum *intervalSum, text string) error {
	for first := true; text != ""; first = false {
		whole, fraction, rest, err := cutISONumber(text)
		if err != nil {
			return err
		}
		if first && (rest == "" || rest[0] == p.separator) {
			if rest == "" && ascii.SpanOf(strings.TrimPrefix(text, "-"), ascii.IsDigit) == p.basicWidth {
				return p.addBasic(sum, whole, fraction)
			}
			return p.addExtended(sum, text)
		}
		if rest == "" {
			return errBadFormat
		}
		unit, ok := p.designators[rest[0]]
		if !ok {
			return errBadFormat
		}
		if err := sum.add(unit, whole, fraction); err != nil {
			return err
		}
		text = rest[1:]
	}
	return nil
}

// addBasic adds a number of the form YYYYMMDD or HHMMSS to sum. As in PostgreSQL, a fraction after YYYYMMDD is a
// fraction of a day, and one after HHMMSS is a fraction of a microsecond.
func (p *isoPart) addBasic(sum *intervalSum, digits int64, fraction float64) error {
	for i, v := range [3]int64{digits / 10000, digits / 100 % 100, digits % 100} {
		if err := sum.add(p.units[i], v, 0); err != nil {
			return err
		}
	}
	if p == &isoTime {
		return sum.add(microsecondUnit, 0, fraction)
	}
	return sum.add(dayUnit, 0, fraction)
}

// addExtended adds up to three numbers with separators between them.
func (p *isoPart) addExtended(sum *intervalSum, text string) error {
	for _, unit := range p.units {
		whole, fraction, rest, err := cutISONumber(text)
		if err == nil {
			err = sum.add(unit, whole, fraction)
		}
		if err != nil || rest == "" {
			return err
		}
		if rest[0] != p.separator {
			break
		}
		text = rest[1:]
	}
	return errBadFormat
}

// cutISONumber reads the number at the start of a text.
func cutISONumber(text string) (whole int64, fraction float64, rest string, _ error) {
	number := isoNumber.FindString(text)
	v, err := strconv.ParseFloat(number, 64)
	if err != nil {
		return 0, 0, "", errBadFormat
	}
	if math.Abs(v) > 1e15 {
		return 0, 0, "", errIntervalOverflow
	}
	integer, fraction := math.Modf(v)
	return int64(integer), fraction, text[len(number):], nil
}
