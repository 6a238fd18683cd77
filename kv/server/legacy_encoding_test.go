package server

import (
	"encoding/hex"
	"reflect"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/txn/hlc"
)

// TestHandoverStateEncodings pins the legacy encoding, and checks that both encodings round-trip.
func TestHandoverStateEncodings(t *testing.T) {
	const golden = "016c" + "0c000000000000000500000006" + "040a001802"
	want := handoverState{
		locks: []byte("l"), since: hlc.Timestamp{WallTime: 5, Logical: 6},
		txns: []kvpb.Transaction{{Status: kvpb.Committed}},
	}
	legacy := version.NewCluster(version.ProtobufRecords - 1)
	if b := want.encode(legacy); hex.EncodeToString(b) != golden {
		t.Errorf("encoded as %x, want %s", b, golden)
	}
	for _, v := range []*version.Cluster{legacy, nil} {
		var got handoverState
		if err := got.decode(want.encode(v)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("version %d: decoded as %+v, %v, want %+v", v.Version(), got, err, want)
		}
	}
}
