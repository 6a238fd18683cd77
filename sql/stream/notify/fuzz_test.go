package notify

import (
	"bytes"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
)

func FuzzEntry(f *testing.F) {
	seed := (&entry{stream: "s", notifications: []Notification{{Channel: "c", Payload: "p"}}}).encode()
	f.Add(seed.Key, seed.Value)
	f.Fuzz(func(t *testing.T, key, value []byte) {
		e, err := decodeEntry(kvpb.KeyValue{Key: key, Value: value})
		if err == nil && !bytes.Equal(e.encode().Value, value) {
			t.Errorf("%+v is encoded differently", e)
		}
	})
}
