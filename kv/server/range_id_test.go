package server

import (
	"context"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
)

// TestKnownRangeIDsAreNotReused has a counter that is behind the ranges, as it can be after a recovery.
func TestKnownRangeIDsAreNotReused(t *testing.T) {
	const last = 1000
	configure := func(c *Config) { c.LastKnownRange = last }
	withRoutedStore(t, configure, func(_ *testCluster, n *testNode, ctx context.Context) {
		for previous := kvpb.RangeID(last); previous < last+3*rangeIDsAtOnce; {
			id := must[kvpb.RangeID](t)(n.server.allocateRangeID(ctx))
			if id <= previous {
				t.Fatalf("got the ID %d, but those up to %d are in use", id, previous)
			}
			previous = id
		}
	})
}
