package mvcc

import (
	"encoding/hex"
	"reflect"
	"testing"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// TestIntentEncoding pins the bytes that are stored.
func TestIntentEncoding(t *testing.T) {
	const golden = "0a140a100100000000000000000000000000000020081201761a0c0500000000000000000000002801" +
		"220302016122010422020601"
	want := Intent{
		Txn: kvpb.TxnMeta{ID: kvpb.TxnID{1}, Sequence: 4}, Value: []byte("v"), Local: hlc.Timestamp{WallTime: 5},
		Weak:    true,
		earlier: []kvpb.Provisional{{Sequence: 1, Value: []byte("a")}, {Sequence: 2}, {Sequence: 3, Value: []byte{}}},
	}
	b := want.Append(nil)
	if hex.EncodeToString(b) != golden {
		t.Errorf("encoded as %x, want %s", b, golden)
	}
	var got Intent
	if err := got.decode(b); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("decoded as %+v, %v, want %+v", got, err, want)
	}
}
