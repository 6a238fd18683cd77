package kvpb

import (
	"testing"

	"github.com/cairndb/cairn/kv/hlc"
)

func typicalTransaction() *Transaction {
	now := hlc.Timestamp{WallTime: 1_800_000_000_000_000_000}
	return &Transaction{
		TxnMeta: TxnMeta{ID: TxnID{1}, Key: []byte("anchor key"), Sequence: 3, WriteTimestamp: now,
			MinTimestamp: now},
		ReadTimestamp: now, UncertaintyLimit: now, ObservedTimestamps: []ObservedTimestamp{{Node: 1, Timestamp: now}},
	}
}

// benchmarkCodec measures the encoding of m into a reused buffer, and its decoding into a new message.
func benchmarkCodec(b *testing.B, m message, decode func([]byte) error) {
	buffer := m.Append(nil)
	b.Run("encode", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			buffer = m.Append(buffer[:0])
		}
	})
	b.Run("decode", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if err := decode(buffer); err != nil {
				b.Fatal(err)
			}
		}
	})
}

func BenchmarkWriteBatch(b *testing.B) {
	put := Request{Kind: Put, Sequence: 2, Key: []byte("some key"), Value: make([]byte, 100)}
	commit := Request{Kind: EndTxn, Key: put.Key, EndTxn: &EndTxnArgs{Commit: true, LockSpans: []Span{{Key: put.Key}}}}
	m := &BatchRequest{Header: Header{Txn: typicalTransaction(), Range: 7}, Requests: []Request{put, put, commit}}
	benchmarkCodec(b, m, func(encoded []byte) error { return new(BatchRequest).Unmarshal(encoded) })
}

func BenchmarkScanResponse(b *testing.B) {
	txn := typicalTransaction()
	rows := make([]KeyValue, 10)
	for i := range rows {
		rows[i] = KeyValue{Key: []byte("some key"), Value: make([]byte, 100), Timestamp: txn.ReadTimestamp}
	}
	m := &BatchResponse{Txn: txn, Now: txn.ReadTimestamp, Responses: []Response{{Rows: rows, NumKeys: 10}}}
	benchmarkCodec(b, m, func(encoded []byte) error { return new(BatchResponse).Unmarshal(encoded) })
}
