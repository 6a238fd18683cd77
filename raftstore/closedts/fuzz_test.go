package closedts

import (
	"bytes"
	"testing"
)

// FuzzMessage checks that a decoded message survives another round of encoding.
func FuzzMessage(f *testing.F) {
	f.Add(new(Message).Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		var m, again Message
		if m.Unmarshal(b) != nil {
			return
		}
		encoded := m.Append(nil)
		if err := again.Unmarshal(encoded); err != nil || !bytes.Equal(again.Append(nil), encoded) {
			t.Errorf("%+v becomes %+v: %v", m, again, err)
		}
		NewReceiver(1).Step(m)
		NewSender(1, 1).Step(m)
	})
}
