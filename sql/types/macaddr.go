package types

import (
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ascii"
)

// A macaddr is stored as 6 bytes, and a macaddr8 as 8.

// macForms lists the input formats of macaddr, each as a separator and the number of bytes between separators.
var macForms = []struct {
	separator byte
	bytes     int
}{{':', 1}, {'-', 1}, {':', 3}, {'-', 3}, {'.', 2}, {'-', 2}, {0, 6}}

func parseMacaddr(text string) (Datum, error) {
	for _, form := range macForms {
		values, ok := scanMac(text, form.separator, form.bytes)
		if !ok {
			continue
		}
		b := make([]byte, 6)
		for i, v := range values {
			if v > 255 {
				return DNull, pgerror.Newf(pgerror.NumericValueOutOfRange,
					"invalid octet value in \"macaddr\" value: \"%s\"", text)
			}
			b[i] = byte(v)
		}
		return String(string(b)), nil
	}
	return DNull, invalidInput(Macaddr, text)
}

// scanMac parses six hexadecimal bytes, with a separator after every group of bytes. The parameter together is the size
// of a group. Within a group of several bytes, each byte has at most two digits. If every byte is separated, it may
// have any number of digits, and the caller checks its range.
func scanMac(s string, separator byte, together int) (values [6]uint64, ok bool) {
	for i := range values {
		if i > 0 && i%together == 0 {
			if s == "" || s[0] != separator {
				return values, false
			}
			s = s[1:]
		}
		s = strings.TrimLeft(s, " \t\n\r\v\f")
		digits := 0
		for digits < len(s) && (together == 1 || digits < 2) {
			v, ok := ascii.HexDigit(s[digits])
			if !ok {
				break
			}
			values[i] = min(values[i]<<4|uint64(v), 1<<32)
			digits++
		}
		if digits == 0 {
			return values, false
		}
		s = s[digits:]
	}
	return values, ascii.TrimSpace(s) == ""
}

// parseMacaddr8 parses 8 bytes, or 6 bytes with FF and FE inserted in the middle. One kind of separator may follow any
// byte.
func parseMacaddr8(text string) (Datum, error) {
	var b []byte
	separator := byte(0)
	s := ascii.TrimSpace(text)
	for len(s) >= 2 {
		high, ok := ascii.HexDigit(s[0])
		low, ok2 := ascii.HexDigit(s[1])
		if !ok || !ok2 || len(b) == 8 {
			return DNull, invalidInput(Macaddr8, text)
		}
		b, s = append(b, high<<4|low), s[2:]
		if s != "" && strings.IndexByte(":-.", s[0]) >= 0 {
			if separator != 0 && separator != s[0] {
				return DNull, invalidInput(Macaddr8, text)
			}
			separator, s = s[0], s[1:]
		}
	}
	if s != "" || (len(b) != 6 && len(b) != 8) {
		return DNull, invalidInput(Macaddr8, text)
	}
	return macaddr8Of(string(b)), nil
}

// macaddr8Of converts an address of 6 or 8 bytes to a macaddr8.
func macaddr8Of(s string) Datum {
	if len(s) == 6 {
		return String(s[:3] + "\xff\xfe" + s[3:])
	}
	return String(s)
}

func appendMac(b []byte, s string) []byte {
	const digits = "0123456789abcdef"
	for i := range len(s) {
		if i > 0 {
			b = append(b, ':')
		}
		b = append(b, digits[s[i]>>4], digits[s[i]&15])
	}
	return b
}

func defineMacaddrs() {
	combine := func(a, b string, op func(x, y byte) byte) Datum {
		r := []byte(a)
		for i := range r {
			r[i] = op(r[i], b[i])
		}
		return String(string(r))
	}
	for _, name := range []string{"macaddr", "macaddr8"} {
		defineComparison(name+"_*", func(_ *Context, a, b Datum) int { return strings.Compare(a.S, b.S) })
		define(name+"_not", func(_ *Context, a []Datum) (Datum, error) {
			return combine(a[0].S, a[0].S, func(x, _ byte) byte { return ^x }), nil
		})
		define(name+"_and", func(_ *Context, a []Datum) (Datum, error) {
			return combine(a[0].S, a[1].S, func(x, y byte) byte { return x & y }), nil
		})
		define(name+"_or", func(_ *Context, a []Datum) (Datum, error) {
			return combine(a[0].S, a[1].S, func(x, y byte) byte { return x | y }), nil
		})
	}
	define("macaddrtomacaddr8", func(_ *Context, a []Datum) (Datum, error) { return macaddr8Of(a[0].S), nil })
	define("macaddr8tomacaddr", func(_ *Context, a []Datum) (Datum, error) {
		if a[0].S[3:5] != "\xff\xfe" {
			return DNull, pgerror.New(pgerror.NumericValueOutOfRange,
				"macaddr8 data out of range to convert to macaddr").
				WithHint(
					"Only addresses that have FF and FE as values in the 4th and 5th bytes from the left, for " +
						"example xx:xx:xx:ff:fe:xx:xx:xx, are eligible to be converted from macaddr8 to macaddr.",
				)
		}
		return String(a[0].S[:3] + a[0].S[5:]), nil
	})
}
