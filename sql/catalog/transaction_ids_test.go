package catalog_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
)

// slowCounter is a counter that takes a millisecond to answer.
type slowCounter struct {
	value       atomic.Int64
	unavailable atomic.Bool
}

func (c *slowCounter) Send(_ context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	if time.Sleep(time.Millisecond); c.unavailable.Load() {
		return nil, errors.New("unavailable")
	}
	return &kvpb.BatchResponse{Responses: []kvpb.Response{{Int: c.value.Add(b.Requests[0].Delta())}}}, nil
}

func TestTransactionIDs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		counter := &slowCounter{}
		counter.value.Store(1<<32 - 70_000) // The IDs pass the wraparound of xid.
		busy := catalog.NewTransactionIDs(counter, hlc.Timestamp{})
		quiet := catalog.NewTransactionIDs(counter, hlc.Timestamp{})
		defer busy.Close()
		defer quiet.Close()
		seen := map[uint64]bool{}
		// write takes n IDs, a millisecond apart. It returns the last one and the total time that it had to wait.
		write := func(node *catalog.TransactionIDs, n int) (last uint64, waited time.Duration) {
			for range n {
				start := time.Now()
				id, err := node.Next(t.Context())
				if err != nil || seen[id] || uint32(id) <= catalog.FrozenTransactionID {
					t.Fatalf("got the invalid or repeated ID %d, error %v", id, err)
				}
				if id < last && !counter.unavailable.Load() {
					t.Fatalf("ID %d follows %d", id, last)
				}
				seen[id], last, waited = true, id, waited+time.Since(start)
				time.Sleep(time.Millisecond)
			}
			return last, waited
		}
		write(busy, 100)
		if _, waited := write(busy, 10_000); waited > 0 {
			t.Errorf("a busy node waited for %v", waited)
		}
		write(quiet, 1)
		last, _ := write(busy, 10_000)
		if id, _ := write(quiet, 1); id < last {
			t.Errorf("after a pause, a node gave out %d, which is behind %d", id, last)
		}
		counter.unavailable.Store(true)
		if _, waited := write(busy, 70_000); waited > time.Second {
			t.Errorf("a node that cannot reach the counter waited for %v", waited)
		}
	})
}
