package txn_test

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/onestore"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/txn"
)

// TestExportReturnsEachVersionOnce reads random intervals of a history in pages that end among the versions of a key.
func TestExportReturnsEachVersionOnce(t *testing.T) {
	db := onestore.Open(t).DB(t, 1)
	send := func(r kvpb.Request) *kvpb.BatchResponse {
		response, err := db.NonTransactional().Send(t.Context(), &kvpb.BatchRequest{Requests: []kvpb.Request{r}})
		if err != nil {
			t.Fatal(err)
		}
		return response
	}
	send(kvpb.Request{Kind: kvpb.AdminSplit, Key: []byte("\x04c"), Admin: &kvpb.AdminArgs{SplitKey: []byte("\x04c")}})
	random := rand.New(rand.NewPCG(tier.Seed(t), 2))
	var written []kvpb.KeyValue
	live := map[byte]bool{}
	for range 200 {
		name := byte('a' + random.IntN(5))
		r := kvpb.Request{Kind: kvpb.Put, Key: []byte{4, name}, Value: make([]byte, random.IntN(3))}
		live[name] = !live[name] || random.IntN(3) > 0
		if !live[name] {
			r.Kind, r.Value = kvpb.Delete, nil
		}
		written = append(written, kvpb.KeyValue{Key: r.Key, Value: r.Value, Timestamp: send(r).Timestamp})
	}
	for range 100 {
		first := random.IntN(len(written))
		last := first + random.IntN(len(written)-first)
		want := slices.SortedFunc(slices.Values(written[first+1:last+1]), func(a, b kvpb.KeyValue) int {
			return cmp.Or(bytes.Compare(a.Key, b.Key), b.Timestamp.Compare(a.Timestamp))
		})
		e := txn.Export{
			Span:  kvpb.Span{Key: []byte("\x04a"), EndKey: []byte("\x04e\x00")},
			Since: written[first].Timestamp, Until: written[last].Timestamp,
		}
		var got []kvpb.KeyValue
		for !e.Done() {
			size := 1 + random.IntN(40)
			rows, err := db.Export(t.Context(), &e, int64(size), nil)
			got = append(got, rows...)
			if err != nil || len(rows) > size {
				t.Fatalf("%d versions for %d bytes: %v", len(rows), size, err)
			}
		}
		if fmt.Sprintf("%#v", got) != fmt.Sprintf("%#v", want) {
			t.Fatalf("after write %d up to write %d:\n got %v\nwant %v", first, last, got, want)
		}
	}
}
