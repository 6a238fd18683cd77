package ascii

func IsDigit(c byte) bool { return c >= '0' && c <= '9' }

func IsAlpha(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' }

func IsSpace(c byte) bool { return c == ' ' || c >= '\t' && c <= '\r' }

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
