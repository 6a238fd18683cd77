package wire

import (
	"bytes"
	"errors"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
)

func TestAppendDelimited(t *testing.T) {
	for _, n := range []int{0, 1, 127, 128, 16383, 16384} {
		content := bytes.Repeat([]byte("abc"), n)[:n]
		got := AppendDelimited([]byte("prefix"), func(b []byte) []byte { return append(b, content...) })
		if want := protowire.AppendBytes([]byte("prefix"), content); !bytes.Equal(got, want) {
			t.Errorf("wrong encoding of %d bytes", n)
		}
	}
}

// FuzzDecoder checks that Decoder finds the same fields and the same errors as package protowire.
func FuzzDecoder(f *testing.F) {
	seed := AppendBytes(AppendInt(AppendBool(nil, 1, true), 1000, -300), 2, make([]byte, 200))
	seed = protowire.AppendFixed64(protowire.AppendTag(seed, 3, protowire.Fixed64Type), 1)
	seed = AppendBytes(seed, 4, []byte{})
	for cut := range len(seed) + 1 {
		f.Add(seed[:cut])
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		d := NewDecoder(b)
		for len(b) > 0 {
			field, kind, n := protowire.ConsumeField(b)
			if n < 0 {
				if d.Next() || !errors.Is(d.Err(), ErrMalformed) {
					t.Fatalf("accepted %x", b)
				}
				return
			}
			_, _, tagBytes := protowire.ConsumeTag(b)
			var varint uint64
			var content []byte
			switch kind {
			case protowire.VarintType:
				varint, _ = protowire.ConsumeVarint(b[tagBytes:])
			case protowire.BytesType:
				content, _ = protowire.ConsumeBytes(b[tagBytes:])
			}
			if !d.Next() || d.Field() != field || d.Uint() != varint || !bytes.Equal(d.Bytes(), content) {
				t.Fatalf("decoded %x as %+v", b[:n], d)
			}
			b = b[n:]
		}
		if d.Next() || d.Err() != nil {
			t.Fatalf("did not end cleanly: %v", d.Err())
		}
	})
}
