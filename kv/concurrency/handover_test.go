package concurrency

import (
	"encoding/hex"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
)

// TestHandoverEncodings pins the legacy encoding, and checks that both encodings transfer the same locks.
func TestHandoverEncodings(t *testing.T) {
	const golden = "0102120a1001000000000000000000000000000000120a1002000000000000000000000000000000" +
		"016102000000020200000000010303000000000000016201010000000000000404"
	legacy := version.NewCluster(version.ProtobufRecords - 1)
	m := newManager(Config{})
	m.LockAcquired(&kvpb.TxnMeta{ID: kvpb.TxnID{1}}, []byte("a"), kvpb.LockShare, 1, false)
	m.LockAcquired(&kvpb.TxnMeta{ID: kvpb.TxnID{2}}, []byte("a"), kvpb.LockKeyShare, 2, false)
	m.LockAcquired(&kvpb.TxnMeta{ID: kvpb.TxnID{2}}, []byte("b"), kvpb.LockUpdate, 3, false)
	for _, v := range []*version.Cluster{legacy, nil} {
		held, _ := m.HandOver(v)
		next := newManager(Config{})
		if err := next.TakeOver(held); err != nil {
			t.Fatal(err)
		}
		if got, _ := next.HandOver(legacy); hex.EncodeToString(got) != golden {
			t.Errorf("version %d transferred %x, want %s", v.Version(), got, golden)
		}
	}
}
