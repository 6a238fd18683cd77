package copyio

import (
	"strings"
	"testing"
)

// FuzzReader checks that the rows of accepted data can be written and read again.
func FuzzReader(f *testing.F) {
	f.Add("1\ta\\x41\\101\n2\t\\N\n\\.\n")
	f.Add("1,\"a\"\"\r\n\"\r\n")
	f.Add("PGCOPY\n\xff\r\n" + strings.Repeat("\x00", 10) + "\x02\xff\xff\xff\xff\x00\x00\x00\x01a\xff\xff")
	f.Fuzz(func(t *testing.T, data string) {
		for _, format := range []string{"text", "csv", "binary"} {
			rows, err := read(t, format, data)
			if err != nil || rows == nil {
				continue
			}
			written := write(t, format, rows)
			if again, err := read(t, format, written); err != nil || write(t, format, again) != written {
				t.Errorf("%s: %q is not read back: %v", format, written, err)
			}
		}
	})
}
