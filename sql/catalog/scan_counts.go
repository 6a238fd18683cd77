package catalog

import (
	"sync"
	"sync/atomic"
)

// maxScanCounts bounds ScanCounts, which does not learn of dropped relations. All counts restart when it is reached.
const maxScanCounts = 1 << 18

// ScanCounts counts the scans that one node has started and the rows that they have read, for the statistics views. The
// zero value is empty. It is safe for concurrent use.
type ScanCounts struct {
	byOID sync.Map // ID → *scanCounter
	size  atomic.Int64
}

type scanCounter struct{ count, last, rows, fetched atomic.Int64 }

// ScanCount describes the scans of an index, or the sequential scans of a table.
type ScanCount struct {
	// Count is their number, and Last the timestamptz of the last one.
	Count, Last int64
	// Rows is the number of rows or entries that they have read. It is 0 for a primary index, whose entries are the
	// table's rows. Those that are read by their keys count as Fetched for the table.
	Rows, Fetched int64
}

// Plus combines two counts.
func (c ScanCount) Plus(other ScanCount) ScanCount {
	return ScanCount{c.Count + other.Count, max(c.Last, other.Last), c.Rows + other.Rows, c.Fetched + other.Fetched}
}

// Add counts n scans of the index or the whole table with an OID, at a timestamptz.
func (c *ScanCounts) Add(oid ID, n int, at int64) {
	counter := c.counter(oid)
	counter.count.Add(int64(n))
	counter.last.Store(at)
}

// AddRows counts n entries that were read from an index of a table, or from the whole table by a sequential scan.
func (c *ScanCounts) AddRows(t *Table, index IndexID, sequential bool, n int64) {
	switch ix := t.Index(index); {
	case sequential:
		c.counter(t.ID).rows.Add(n)
	case index == t.Primary.ID:
		c.counter(t.ID).fetched.Add(n)
	case ix != nil:
		c.counter(ix.OID).rows.Add(n)
	}
}

func (c *ScanCounts) counter(oid ID) *scanCounter {
	counter, known := c.byOID.Load(oid)
	if !known {
		if c.size.Add(1) > maxScanCounts {
			c.byOID.Clear()
			c.size.Store(1)
		}
		counter, _ = c.byOID.LoadOrStore(oid, new(scanCounter))
	}
	return counter.(*scanCounter)
}

// All returns the counts by OID.
func (c *ScanCounts) All() map[ID]ScanCount {
	all := map[ID]ScanCount{}
	for oid, counter := range c.byOID.Range {
		k := counter.(*scanCounter)
		all[oid.(ID)] = ScanCount{k.count.Load(), k.last.Load(), k.rows.Load(), k.fetched.Load()}
	}
	return all
}
