package mvcc

import (
	"bytes"
	"testing"
)

// FuzzIntent checks that a decoded message survives another round of encoding.
func FuzzIntent(f *testing.F) {
	f.Add(new(Intent).Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		var m, again Intent
		if m.Unmarshal(b) != nil {
			return
		}
		encoded := m.Append(nil)
		if err := again.Unmarshal(encoded); err != nil || !bytes.Equal(again.Append(nil), encoded) {
			t.Errorf("%+v becomes %+v: %v", m, again, err)
		}
	})
}

func FuzzVersion(f *testing.F) {
	f.Add([]byte{plainValue, 1})
	f.Add([]byte{trailPrefix, 0, trailPrefix, 0})
	f.Fuzz(func(t *testing.T, b []byte) {
		if value, _, err := DecodeVersion(b); err == nil && !bytes.HasSuffix(b, value) {
			t.Errorf("the value %x is not part of the version", value)
		}
	})
}
