package server

import (
	"context"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
)

// TestCountersAreStoredAhead checks that most sequence allocations need no write, that no value is returned twice after
// the cache is lost, and that direct writes to the counter take effect.
func TestCountersAreStoredAhead(t *testing.T) {
	withOneStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		key := []byte("\x04counter")
		draw := func(a kvpb.AllocateArgs) (last, taken int64) {
			response := must[*kvpb.BatchResponse](c.t)(c.Send(ctx, &kvpb.BatchRequest{
				Requests: []kvpb.Request{{Kind: kvpb.AllocateSequence, Key: key, Allocate: &a}},
			}))
			return response.Responses[0].Int, response.Responses[0].NumKeys
		}
		put := func(value byte) {
			if _, err := c.Send(ctx, &kvpb.BatchRequest{
				Requests: []kvpb.Request{{Kind: kvpb.Put, Key: key, Value: []byte{7: value}}},
			}); err != nil {
				c.t.Fatal(err)
			}
		}
		writes := 0 // Each write reserves 32 further values.
		for i := range int64(100) {
			if last, taken := draw(kvpb.AllocateArgs{Count: 1, Step: 1, Limit: 1000}); last != i+1 || taken != 1 {
				c.t.Fatalf("draw %d: %d, %d", i, last, taken)
			}
			if _, ahead := draw(kvpb.AllocateArgs{Step: 1}); ahead == 32 {
				writes++
			}
		}
		if writes != 4 {
			c.t.Errorf("100 values took %d writes", writes)
		}
		if last, ahead := draw(kvpb.AllocateArgs{Step: 1}); last != 100 || ahead != 32 {
			c.t.Errorf("the last value is %d, %d are stored ahead", last, ahead)
		}
		draw(kvpb.AllocateArgs{Count: 1, Step: 1, Limit: 1000})
		n.server.counters = counters{} // as after a crash
		for _, step := range []struct {
			what        string
			put         byte
			args        kvpb.AllocateArgs
			last, taken int64
		}{
			{"after a crash", 0, kvpb.AllocateArgs{Count: 1, Step: 1, Limit: 1000}, 133, 1},
			{"after a write", 5, kvpb.AllocateArgs{Count: 1, Step: 1, Limit: 1000}, 6, 1},
			{"several, written in part", 0, kvpb.AllocateArgs{Count: 40, Step: 1, Limit: 1000}, 46, 40},
			{"another step", 0, kvpb.AllocateArgs{Count: 2, Step: 10, Limit: 1000}, 66, 2},
			{"up to a limit below what is stored", 0, kvpb.AllocateArgs{Count: 5, Step: 2, Limit: 71}, 70, 2},
			{"at the limit", 0, kvpb.AllocateArgs{Count: 1, Step: 2, Limit: 71}, 70, 0},
			{"a cycle", 0, kvpb.AllocateArgs{Count: 3, Step: 2, Limit: 71, Cycle: true, First: -1}, 3, 3},
			{"backwards", 0, kvpb.AllocateArgs{Count: 2, Step: -3, Limit: -4}, -3, 2},
			{"backwards at the limit", 0, kvpb.AllocateArgs{Count: 2, Step: -3, Limit: -4}, -3, 0},
		} {
			if step.put != 0 {
				put(step.put)
			}
			if last, taken := draw(step.args); last != step.last || taken != step.taken {
				c.t.Errorf("%s: %d values up to %d, not %d up to %d", step.what, taken, last, step.taken, step.last)
			}
		}
		// The stored value must be within the limit, because the sequence continues from it after a crash.
		n.server.counters = counters{known: map[string]mvcc.Counter{}}
		if last, _ := draw(kvpb.AllocateArgs{Step: -3}); last != -3 {
			c.t.Errorf("a crash at the limit leaves %d", last)
		}
	})
}
