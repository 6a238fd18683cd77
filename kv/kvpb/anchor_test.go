package kvpb

import "testing"

// TestAnchorDoesNotRetainItsBatch guards the cache of finished transactions, which would keep thousands of batches.
func TestAnchorDoesNotRetainItsBatch(t *testing.T) {
	var sent, received BatchRequest
	sent.Txn = &Transaction{TxnMeta: TxnMeta{Key: []byte("anchor")}}
	frame := sent.Append(nil)
	if err := received.Unmarshal(frame); err != nil {
		t.Fatal(err)
	}
	clear(frame)
	if string(received.Txn.Key) != "anchor" {
		t.Error("the anchor key is a part of the frame")
	}
}
