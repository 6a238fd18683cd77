package plan

// Methods are ways to run parts of a plan that a session can turn off, as
// PostgreSQL's enable_… settings do: what is off is only used where nothing else
// will do.
type Methods uint16

// The methods, each with its setting.
const (
	SequentialScans  Methods = 1 << iota // enable_seqscan
	IndexScans                           // enable_indexscan
	IndexOnlyScans                       // enable_indexonlyscan
	CombinedScans                        // enable_bitmapscan: several indexes for one table
	HashJoins                            // enable_hashjoin
	MergeJoins                           // enable_mergejoin
	NestedLoops                          // enable_nestloop
	Sorts                                // enable_sort
	IncrementalSorts                     // enable_incremental_sort
	HashAggregates                       // enable_hashagg
)
