package concurrency

import (
	"bytes"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
)

func TestHandoverRoundTrips(t *testing.T) {
	m := newManager(Config{})
	m.LockAcquired(&kvpb.TxnMeta{ID: kvpb.TxnID{1}}, []byte("a"), kvpb.LockShare, 1, false)
	m.LockAcquired(&kvpb.TxnMeta{ID: kvpb.TxnID{2}}, []byte("a"), kvpb.LockKeyShare, 2, false)
	m.LockAcquired(&kvpb.TxnMeta{ID: kvpb.TxnID{2}}, []byte("b"), kvpb.LockUpdate, 3, false)
	held, _ := m.HandOver()
	next := newManager(Config{})
	if err := next.TakeOver(held); err != nil {
		t.Fatal(err)
	}
	if got, txns := next.HandOver(); !bytes.Equal(got, held) || len(txns) != 2 {
		t.Errorf("transferred %x for %d transactions, want %x for 2", got, len(txns), held)
	}
}
