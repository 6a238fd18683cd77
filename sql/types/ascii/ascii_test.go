package ascii

import (
	"strconv"
	"testing"
	"unicode"
)

func TestClassesAgreeWithUnicode(t *testing.T) {
	for n := range 256 {
		c, r := byte(n), rune(n)
		if n > unicode.MaxASCII {
			r = '#' // It is in no class.
		}
		if IsDigit(c) != unicode.IsDigit(r) || IsAlpha(c) != unicode.IsLetter(r) || IsSpace(c) != unicode.IsSpace(r) {
			t.Errorf("byte %d is in the wrong classes", c)
		}
		want, err := strconv.ParseUint(string(r), 16, 8)
		if got, ok := HexDigit(c); ok != (err == nil) || uint64(got) != want {
			t.Errorf("HexDigit(%d) = %d, %v", c, got, ok)
		}
	}
}
