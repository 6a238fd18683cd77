package txn

import (
	"math/rand/v2"
	"testing"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// TestReadLogForgetsNoConflict checks that a read and a window on one key exclude each other in either order, however
// many other reads and windows come between them.
func TestReadLogForgetsNoConflict(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	at := func(n int) hlc.Timestamp { return hlc.Timestamp{WallTime: int64(n)} }
	row := func(n int) []kvpb.Span {
		return []kvpb.Span{{Key: keys.EncodeUvarintAscending(keys.Index(100, 1), uint64(n))}}
	}
	for _, between := range []int{0, maxWindows + 1, 2 * readsPerShard} {
		db := &DB{}
		read := func(reader byte, n, when int) error {
			x := &Txn{db: db, txn: &kvpb.Transaction{TxnMeta: kvpb.TxnMeta{ID: kvpb.TxnID{reader}}}}
			return x.logReads(row(n), at(when))
		}
		closeWindow := func(n, from int) bool {
			return db.CloseWindow(Window{kvpb.TxnID{1}, row(n), nil, at(from), at(from + 10)})
		}
		if read(2, 1, 15) != nil || read(1, 2, 15) != nil || !closeWindow(2, 10) {
			t.Fatal("a window conflicts with another key or with its own transaction")
		}
		for i := range between {
			_ = read(1, 3+random.IntN(100), 100+i)
			if i <= maxWindows {
				closeWindow(3+random.IntN(100), 100+i)
			}
		}
		if closeWindow(1, 10) || read(2, 2, 15) == nil {
			t.Errorf("a conflict is forgotten after %d others", between)
		}
		if !closeWindow(1, 15) || read(2, 2, 10) != nil {
			t.Errorf("a read at the start of a window conflicts after %d others", between)
		}
	}
}
