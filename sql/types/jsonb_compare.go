package types

import (
	"cmp"
	"strings"
)

// jsonb values are compared and hashed directly on their stored text (the normal form), in linear time and without
// building a tree. Sorts and joins call this code without a guard (see guard.go), so nothing would account for a tree's
// memory or interrupt a slow comparison.

// JSONKindOf returns the kind of the value that a valid text begins with.
func JSONKindOf(text string) JSONKind {
	switch text[0] {
	case '{':
		return JSONObject
	case '[':
		return JSONArray
	case '"':
		return JSONString
	case 't', 'f':
		return JSONBoolean
	case 'n':
		return JSONNull
	}
	return JSONNumber
}

// String returns the name that json_typeof gives to the kind.
func (k JSONKind) String() string {
	return [...]string{"null", "string", "number", "boolean", "array", "object"}[k]
}

// compareJSONTexts compares two jsonb values in normal form.
func compareJSONTexts(ctx *Context, collation *Collation, a, b string) int {
	switch {
	case a == b || a == "" || b == "":
		return strings.Compare(a, b)
	// PostgreSQL stores a top-level scalar as an array of one element, so the empty array sorts before scalars,
	// although all other arrays sort after them.
	case a == "[]" && JSONKindOf(b) < JSONArray:
		return -1
	case b == "[]" && JSONKindOf(a) < JSONArray:
		return 1
	}
	c, _, _ := compareJSONValues(ctx, collation, a, b)
	return c
}

// compareJSONValues compares the values that two texts begin with, and returns what follows them.
func compareJSONValues(ctx *Context, collation *Collation, a, b string) (c int, restA, restB string) {
	kind := JSONKindOf(a)
	if kind != JSONKindOf(b) {
		return cmp.Compare(kind, JSONKindOf(b)), skipJSON(a), skipJSON(b)
	}
	if kind >= JSONArray {
		return compareJSONContainers(ctx, collation, a, b)
	}
	restA, restB = skipJSON(a), skipJSON(b)
	a, b = a[:len(a)-len(restA)], b[:len(b)-len(restB)]
	switch {
	case a == b:
		return 0, restA, restB
	case kind == JSONNumber:
		return compareJSONNumbers(a, b), restA, restB
	}
	// Compare strings and booleans by their text, which also puts false before true. jsonAsText cannot fail, because
	// stored jsonb has only valid escapes.
	x, _ := jsonAsText(a)
	y, _ := jsonAsText(b)
	if kind == JSONString && collation.IsLinguistic() {
		return collation.Rules.Compare(ctx, x.S, y.S), restA, restB
	}
	return strings.Compare(x.S, y.S), restA, restB
}

// compareJSONContainers compares two arrays or two objects by their lengths, and then by the first elements, keys or
// values that differ.
func compareJSONContainers(ctx *Context, collation *Collation, a, b string) (c int, restA, restB string) {
	for {
		a, b = afterJSONSeparator(a), afterJSONSeparator(b)
		switch endA, endB := endsJSON(a), endsJSON(b); {
		case endA && endB:
			return c, a[min(1, len(a)):], b[min(1, len(b)):]
		case endA:
			c, b = -1, skipJSON(b)
		case endB:
			c, a = 1, skipJSON(a)
		case c != 0:
			a, b = skipJSON(a), skipJSON(b)
		default:
			c, a, b = compareJSONValues(ctx, collation, a, b)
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

// compareJSONNumbers compares numbers in normal form, which have no exponent, no leading zeros and no negative zero.
func compareJSONNumbers(a, b string) int {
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
	return cmp.Or(len(wholeA)-len(wholeB), strings.Compare(withoutTrailingZeros(a), withoutTrailingZeros(b)))
}

func withoutTrailingZeros(number string) string {
	if !strings.Contains(number, ".") {
		return number
	}
	return strings.TrimSuffix(strings.TrimRight(number, "0"), ".")
}

// hashJSON hashes numbers by value, and everything else by its text.
func hashJSON(h uint64, text string) uint64 {
	for text != "" {
		if c := text[0]; c != '"' && jsonStructure[c] || c == ' ' {
			h, text = mixHash(h, uint64(c)), text[1:]
			continue
		}
		rest := skipJSON(text)
		scalar := text[:len(text)-len(rest)]
		if isJSONNumber(scalar) {
			scalar = withoutTrailingZeros(scalar)
		}
		h, text = hashString(h, scalar), rest
	}
	return h
}
