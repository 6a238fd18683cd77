package kvpb

import (
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cairndb/cairn/kv/wire"
)

// TestModesOnTheWire decodes every combination of the flags that release 0.1.0 can send, by their field numbers.
func TestModesOnTheWire(t *testing.T) {
	const (
		coarse = 1 << iota
		visibleOnly
		ignoreUpdates
		yields
		probe
		awaitsChanges
		follows
		unchanged
		combinations
	)
	encode := func(flags int) (b []byte) {
		for bit, field := range []protowire.Number{12, 13, 14, 15, 17, 19, 31, 33} {
			b = wire.AppendBool(b, field, flags&(1<<bit) != 0)
		}
		return b
	}
	modes := map[int]Mode{
		0: ModePlain, coarse: ModeCoarse, visibleOnly: ModeVisible, visibleOnly | ignoreUpdates: ModeIgnoreUpdates,
		visibleOnly | follows: ModeFollow, yields: ModeYield, probe: ModeProbe, probe | awaitsChanges: ModeAwaitChanges,
		unchanged: ModeUnchanged,
	}
	for flags, mode := range modes {
		if got := (&Header{Mode: mode}).Append(nil); string(got) != string(encode(flags)) {
			t.Errorf("%s is encoded as %x, want %x", mode, got, encode(flags))
		}
	}
	for flags := range combinations {
		effective := flags
		if flags&visibleOnly == 0 {
			effective &^= ignoreUpdates | follows
		} else if flags&follows != 0 {
			effective &^= ignoreUpdates
		}
		want, valid := modes[effective]
		if !valid {
			want = ModeInvalid
		}
		var h Header
		if err := h.Unmarshal(encode(flags)); err != nil || h != (Header{Mode: want}) {
			t.Errorf("the flags %08b are decoded as %+v, %v; want %s", flags, h, err, want)
		}
	}
}
