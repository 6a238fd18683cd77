package plan

// Methods is a set of the plan methods that a session can disable with PostgreSQL's enable_* settings. The optimizer
// uses a disabled method only if there is no alternative.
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
	FullScans                            // no setting: scans of a whole primary or secondary index
	UnhedgedLimits                       // debug_parallel_query = on: a LIMIT that could have a Hedge, but has none
)

// MethodSettings maps the enable_* parameters to the planner methods that they control.
var MethodSettings = map[string]Methods{
	"enable_seqscan":          SequentialScans,
	"enable_indexscan":        IndexScans,
	"enable_indexonlyscan":    IndexOnlyScans,
	"enable_bitmapscan":       CombinedScans,
	"enable_hashjoin":         HashJoins,
	"enable_mergejoin":        MergeJoins,
	"enable_nestloop":         NestedLoops,
	"enable_sort":             Sorts,
	"enable_incremental_sort": IncrementalSorts,
	"enable_hashagg":          HashAggregates,
}
