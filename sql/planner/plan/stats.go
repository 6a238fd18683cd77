package plan

import "time"

// ActualStats holds the measurements of EXPLAIN ANALYZE for one node.
type ActualStats struct {
	// Loops is the number of times that the node ran, and the next fields are totals over all runs.
	Rows, Loops    int64
	Startup, Total time.Duration
	// Extra are additional lines of output, for example "Memory: 3kB".
	Extra []string
	// Reads is nil if the node did not read from a table.
	Reads *ReadStats
}

// ReadStats describes the KV reads of one plan node.
type ReadStats struct {
	Pairs, Bytes int64         // key-value pairs read on any server, and their size
	Work         int64         // the cost of the reads, in rows of a scan
	NetworkBytes int64         // bytes sent between servers, in both directions
	LockWait     time.Duration // time spent waiting for other transactions' locks
	// Remote describes the work that was pushed down to the leaseholders, or is "" if there was none.
	Remote string
}

// TriggerStats are the measurements of one trigger for EXPLAIN ANALYZE. Constraint is empty unless it is a constraint
// trigger.
type TriggerStats struct {
	Name, Constraint, Relation string
	Calls                      int64
	Time                       time.Duration
}
