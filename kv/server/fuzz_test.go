package server

import (
	"bytes"
	"testing"
)

// FuzzHandover checks that a decoded message survives another round of encoding.
func FuzzHandover(f *testing.F) {
	f.Add(new(handoverState).Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		var m, again handoverState
		if m.Unmarshal(b) != nil {
			return
		}
		encoded := m.Append(nil)
		if err := again.Unmarshal(encoded); err != nil || !bytes.Equal(again.Append(nil), encoded) {
			t.Errorf("%+v becomes %+v: %v", m, again, err)
		}
	})
}
