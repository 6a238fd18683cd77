package charset

import (
	"testing"
	"unicode/utf8"
)

// FuzzDecode checks that the text of a client becomes valid UTF-8 or is refused.
func FuzzDecode(f *testing.F) {
	for id := range uint8(42) {
		f.Add(id, []byte("a\xb0\xa1"))
	}
	f.Fuzz(func(t *testing.T, id uint8, text []byte) {
		e := ByID(int64(id))
		if !e.Converts() {
			return
		}
		if decoded, err := e.Decode(text); (err == nil && !utf8.Valid(decoded)) || e.CompleteBytes(text) > len(text) {
			t.Errorf("%x becomes %q", text, decoded)
		}
	})
}
