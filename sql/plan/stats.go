package plan

import "time"

// ActualStats is what EXPLAIN ANALYZE measured of a node.
type ActualStats struct {
	// Rows is the total of all Loops.
	Rows, Loops    int64
	Startup, Total time.Duration
	// Extra are further lines, as "Memory: 3kB".
	Extra []string
	// Reads is what it has read of a table; nil: nothing.
	Reads *ReadStats
}

// ReadStats is what a node of a plan has read of a table.
type ReadStats struct {
	Pairs, Bytes int64         // of keys and values, wherever they were read
	NetworkBytes int64         // bytes between nodes, in both directions
	LockWait     time.Duration // for others' locks
	// Remote is what the nodes have done that have the rows; "" for nothing.
	Remote string
}
