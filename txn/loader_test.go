package txn_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/onestore"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/txn"
)

// TestLoader loads pairs in and out of order, over several ranges, and reads them back.
func TestLoader(t *testing.T) {
	store := onestore.Open(t)
	db := store.DB(t, 1)
	key := func(table, i int) []byte { return fmt.Appendf(nil, "\x04%d/%07d", table, i) }
	if _, err := store.Router.Send(t.Context(), &kvpb.BatchRequest{Requests: []kvpb.Request{
		{Kind: kvpb.AdminSplit, Key: key(1, 12345), Admin: &kvpb.AdminArgs{SplitKey: key(1, 12345)}}}}); err != nil {
		t.Fatal(err)
	}
	const count = 50_000
	padding := make([]byte, 400)
	before := db.Begin(txn.Options{})
	// This is enough to hold one run but not two, so there are several merges.
	memory := &budget{free: 20 << 20}
	defer func() {
		if memory.free != 20<<20 {
			t.Errorf("%d bytes are free after the load", memory.free)
		}
	}()
	for table, order := range [][]int{nil, rand.New(rand.NewPCG(tier.Seed(t), 0)).Perm(count)} {
		l := db.NewLoader(memory)
		for i := range count {
			if order != nil {
				i = order[i]
			}
			if err := l.Add(t.Context(), key(table, i), append(padding, fmt.Sprint(i)...)); err != nil {
				t.Fatal(err)
			}
		}
		if err := l.Finish(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if err := before.MoveToPresent(t.Context()); err != nil {
		t.Fatal(err)
	}
	next := 0
	span := kvpb.Span{Key: key(0, 0), EndKey: key(2, 0)}
	for {
		found, err := before.Send(t.Context(), &txn.Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: span.Key, EndKey: span.EndKey}}, MaxKeys: 10_000,
		})
		if err != nil {
			t.Fatal(err)
		}
		for _, row := range found[0].Rows {
			if string(row.Key) != string(key(next/count, next%count)) ||
				string(row.Value[len(padding):]) != fmt.Sprint(next%count) {
				t.Fatalf("%s has %s instead of %d", row.Key, row.Value[len(padding):], next)
			}
			next++
		}
		if found[0].Resume == nil {
			break
		}
		span.Key = found[0].Resume.Key
	}
	if next != 2*count {
		t.Fatalf("%d pairs", next)
	}
	for _, twice := range [][]int{{1, 1}, {3, 1, 2, 3}} {
		l := db.NewLoader(nil)
		var err error
		for _, i := range twice {
			err = errors.Join(err, l.Add(t.Context(), key(3, i), nil))
		}
		err = errors.Join(err, l.Finish(t.Context()))
		if !errors.As(err, new(*kvpb.ConditionFailedError)) {
			t.Errorf("%v: %v", twice, err)
		}
	}
}

type budget struct{ free int64 }

func (b *budget) Grow(n int64) error {
	if n > b.free {
		return errors.New("out of memory")
	}
	b.free -= n
	return nil
}

func (b *budget) Shrink(n int64) { b.free += n }
