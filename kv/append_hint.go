package kv

import (
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
)

// writeExpecter is implemented by a local Sender that can group the writes of several ranges.
type writeExpecter interface {
	// ExpectWrites announces that batches with writes are about to be sent to n of the node's ranges at once. It is a
	// hint that lets them share an fsync.
	ExpectWrites(n int)
}

// expectWrites gives the local Sender its hint if the requests are for several ranges whose leases are on this node.
func (r *Router) expectWrites(requests []kvpb.Request) {
	local := r.local.Load()
	if local == nil {
		return
	}
	ranges := make([]kvpb.RangeID, 0, 16)
	var known *cachedRange
	for i := range requests {
		if key := requests[i].Key; known == nil || !known.descriptor.Contains(key) {
			known = r.cache.lookup(key)
			if known != nil && known.leaseholder.Node == r.config.Node &&
				len(ranges) < cap(ranges) && !slices.Contains(ranges, known.descriptor.Range) {
				ranges = append(ranges, known.descriptor.Range)
			}
		}
	}
	if store, ok := (*local).(writeExpecter); ok && len(ranges) > 1 {
		store.ExpectWrites(len(ranges))
	}
}
