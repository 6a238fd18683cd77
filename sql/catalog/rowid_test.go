package catalog

import (
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// TestRowIDs checks that row IDs increase, identify their node, and do not run ahead of the clock during a bulk load.
func TestRowIDs(t *testing.T) {
	defer rowIDs.node.Store(rowIDs.node.Load())
	start, seen := time.Now().Add(time.Hour).UnixMicro()/10, map[int64]bool{}
	for node, ticks := range map[kvpb.NodeID]int64{1: 10, 511: 10, 513: 320} {
		setRowIDNode(node)
		rowIDs.last.Store(start << rowIDFineBits)
		var last int64
		for range 320 {
			id := NextRowID(hlc.NewClock(hlc.SystemClock, 0))
			if id <= last || seen[id] {
				t.Fatalf("node %d: %x after %x", node, id, last)
			}
			last, seen[id] = id, true
		}
		if took := last>>rowIDLowBits - start; took != ticks {
			t.Errorf("node %d took %d times 10 µs, want %d", node, took, ticks)
		}
	}
}
