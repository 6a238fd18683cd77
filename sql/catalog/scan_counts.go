package catalog

import (
	"sync"
	"sync/atomic"
)

// maxScanCounts bounds ScanCounts, which does not learn of dropped relations. All counts restart when it is reached.
const maxScanCounts = 1 << 18

// ScanCounts counts the scans that one node has started, for seq_scan and idx_scan in the statistics views. The zero
// value is empty. It is safe for concurrent use.
type ScanCounts struct {
	byOID sync.Map // ID → *atomic.Int64
	size  atomic.Int64
}

// Add counts n scans of the index or the whole table with an OID. It does nothing if c is nil.
func (c *ScanCounts) Add(oid ID, n int) {
	if c == nil {
		return
	}
	count, known := c.byOID.Load(oid)
	if !known {
		if c.size.Add(1) > maxScanCounts {
			c.byOID.Clear()
			c.size.Store(1)
		}
		count, _ = c.byOID.LoadOrStore(oid, new(atomic.Int64))
	}
	count.(*atomic.Int64).Add(int64(n))
}

// All returns the counts by OID.
func (c *ScanCounts) All() map[ID]int64 {
	all := map[ID]int64{}
	for oid, count := range c.byOID.Range {
		all[oid.(ID)] = count.(*atomic.Int64).Load()
	}
	return all
}
