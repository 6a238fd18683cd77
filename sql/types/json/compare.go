package json

import (
	"cmp"
	"strings"

	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/types/sortkey"
)

// jsonb values are compared directly on their stored text (the normal form), in linear time and without
// building a tree. Sorts and joins call this code without a guard (see sql/types/guard.go), so nothing would
// account for a tree's memory or interrupt a slow comparison.

// KindOf returns the kind of the value that a valid text begins with.
func KindOf(text string) Kind {
	switch text[0] {
	case '{':
		return Object
	case '[':
		return Array
	case '"':
		return String
	case 't', 'f':
		return Boolean
	case 'n':
		return Null
	}
	return Number
}

// String returns the name that json_typeof gives to the kind.
func (k Kind) String() string {
	return [...]string{"null", "string", "number", "boolean", "array", "object"}[k]
}

// Compare compares two jsonb values in normal form. rules order the strings, and nil does so by their bytes.
func Compare(limiter limit.Limiter, rules *sortkey.Rules, a, b string) int {
	switch {
	case a == b || a == "" || b == "":
		return strings.Compare(a, b)
	// PostgreSQL stores a top-level scalar as an array of one element, so the empty array sorts before scalars,
	// although all other arrays sort after them.
	case a == "[]" && KindOf(b) < Array:
		return -1
	case b == "[]" && KindOf(a) < Array:
		return 1
	}
	c, _, _ := compareValues(limiter, rules, a, b)
	return c
}

// compareValues compares the values that two texts begin with, and returns what follows them.
func compareValues(limiter limit.Limiter, rules *sortkey.Rules, a, b string) (c int, restA, restB string) {
	kind := KindOf(a)
	if kind != KindOf(b) {
		return cmp.Compare(kind, KindOf(b)), Skip(a), Skip(b)
	}
	if kind >= Array {
		return compareContainers(limiter, rules, a, b)
	}
	restA, restB = Skip(a), Skip(b)
	a, b = a[:len(a)-len(restA)], b[:len(b)-len(restB)]
	switch {
	case a == b:
		return 0, restA, restB
	case kind == Number:
		return compareNumbers(a, b), restA, restB
	}
	// Compare strings and booleans by their text, which also puts false before true. unquoteJSON cannot fail, because
	// stored jsonb has only valid escapes.
	x, _ := Unquote(a)
	y, _ := Unquote(b)
	if kind == String && rules != nil {
		return rules.Compare(limiter, x, y), restA, restB
	}
	return strings.Compare(x, y), restA, restB
}

// compareContainers compares two arrays or two objects by their lengths, and then by the first elements, keys or
// values that differ.
func compareContainers(limiter limit.Limiter, rules *sortkey.Rules, a, b string) (c int, restA, restB string) {
	for {
		a, b = afterJSONSeparator(a), afterJSONSeparator(b)
		switch endA, endB := endsJSON(a), endsJSON(b); {
		case endA && endB:
			return c, a[min(1, len(a)):], b[min(1, len(b)):]
		case endA:
			c, b = -1, Skip(b)
		case endB:
			c, a = 1, Skip(a)
		case c != 0:
			a, b = Skip(a), Skip(b)
		default:
			c, a, b = compareValues(limiter, rules, a, b)
		}
	}
}

func endsJSON(s string) bool { return s == "" || s[0] == ']' || s[0] == '}' }

// afterJSONSeparator skips an opening bracket, a comma or a colon.
func afterJSONSeparator(s string) string {
	if endsJSON(s) {
		return s
	}
	return strings.TrimPrefix(s[1:], " ")
}

// compareNumbers compares numbers in normal form, which have no exponent, no leading zeros and no negative zero.
func compareNumbers(a, b string) int {
	switch negativeA, negativeB := a[0] == '-', b[0] == '-'; {
	case negativeA && negativeB:
		a, b = b, a
	case negativeA:
		return -1
	case negativeB:
		return 1
	}
	wholeA, _, _ := strings.Cut(a, ".")
	wholeB, _, _ := strings.Cut(b, ".")
	return cmp.Or(len(wholeA)-len(wholeB), strings.Compare(WithoutTrailingZeros(a), WithoutTrailingZeros(b)))
}

// WithoutTrailingZeros returns the one spelling of all equal numbers in normal form.
func WithoutTrailingZeros(number string) string {
	if !strings.Contains(number, ".") {
		return number
	}
	return strings.TrimSuffix(strings.TrimRight(number, "0"), ".")
}
