// Package ascii classifies bytes as the C locale does, for the parsers of values. No byte above 127 is in any class.
// sql/types/ctype classifies the characters of Unicode.
package ascii

// IsDigit reports whether c is a decimal digit.
func IsDigit(c byte) bool { return c >= '0' && c <= '9' }

// IsAlpha reports whether c is a letter.
func IsAlpha(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' }

// IsAlphanumeric reports whether c is a letter or a digit.
func IsAlphanumeric(c byte) bool { return IsDigit(c) || IsAlpha(c) }

// IsSpace reports whether c is white space.
func IsSpace(c byte) bool { return c == ' ' || (c >= '\t' && c <= '\r') }

// SpanOf returns the length of the longest prefix of s whose bytes are in a class.
func SpanOf(s string, in func(byte) bool) int {
	n := 0
	for n < len(s) && in(s[n]) {
		n++
	}
	return n
}

// TrimSpace removes leading and trailing white space, as defined by C's isspace.
func TrimSpace(s string) string {
	for s != "" && IsSpace(s[0]) {
		s = s[1:]
	}
	for s != "" && IsSpace(s[len(s)-1]) {
		s = s[:len(s)-1]
	}
	return s
}

// HexDigit returns the value of a hexadecimal digit, and whether c is one.
func HexDigit(c byte) (byte, bool) {
	switch {
	case c >= '0' && c <= '9':
		return c - '0', true
	case c >= 'a' && c <= 'f':
		return c - 'a' + 10, true
	case c >= 'A' && c <= 'F':
		return c - 'A' + 10, true
	}
	return 0, false
}
