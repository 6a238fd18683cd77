package subscription

import (
	"strings"
	"testing"

	_ "github.com/cairndb/cairn/test/harness/cleanenv"
)

// FuzzPublisher checks that no message of a publisher causes a panic or exhausts the memory.
func FuzzPublisher(f *testing.F) {
	zeros := strings.Repeat("\x00", 24)
	f.Add([]byte("k" + zeros[:17]))
	for _, body := range []string{
		"B" + zeros, "C\x00" + zeros, "R" + zeros, "T\x00\x00\x00\x01\x00abcd", "IabcdN\x00\x02nt\x00\x00\x00\x01x",
	} {
		f.Add([]byte("w" + zeros + body))
	}
	f.Fuzz(func(_ *testing.T, data []byte) { _, _, _, _ = decode(data) })
}

func TestOverstatedLengthsAreRefused(t *testing.T) {
	const huge, one = "\xff\xff\xff\xff", "\x00\x00\x00\x01"
	const update = "UabcdO\x00\x02nt" + one + "xN\x00\x02ub"
	for body, want := range map[string]error{
		"T" + one + "\x00abcd": nil, "T" + huge + "\x00abcd": errOverstatedLength,
		update + one + "y": nil, update + huge + "y": errOverstatedLength,
	} {
		if _, _, _, err := decode([]byte("w" + strings.Repeat("\x00", 24) + body)); err != want {
			t.Errorf("%q: got %v, want %v", body, err, want)
		}
	}
}
