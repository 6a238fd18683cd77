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
	byOID sync.Map // ID → *scanCounter
	size  atomic.Int64
}

type scanCounter struct{ count, last atomic.Int64 }

// ScanCount is a number of scans, with the timestamptz of the last one.
type ScanCount struct{ Count, Last int64 }

// Plus combines two counts.
func (c ScanCount) Plus(other ScanCount) ScanCount {
	return ScanCount{c.Count + other.Count, max(c.Last, other.Last)}
}

// Add counts n scans of the index or the whole table with an OID, at a timestamptz.
func (c *ScanCounts) Add(oid ID, n int, at int64) {
	count, known := c.byOID.Load(oid)
	if !known {
		if c.size.Add(1) > maxScanCounts {
			c.byOID.Clear()
			c.size.Store(1)
		}
		count, _ = c.byOID.LoadOrStore(oid, new(scanCounter))
	}
	count.(*scanCounter).count.Add(int64(n))
	count.(*scanCounter).last.Store(at)
}

// All returns the counts by OID.
func (c *ScanCounts) All() map[ID]ScanCount {
	all := map[ID]ScanCount{}
	for oid, count := range c.byOID.Range {
		all[oid.(ID)] = ScanCount{count.(*scanCounter).count.Load(), count.(*scanCounter).last.Load()}
	}
	return all
}
