// Package exec runs plans: it turns the nodes of a plan.Plan into operators
// that pass batches of column vectors on, and expressions into kernels over
// such vectors.
//
//	plan.Plan → Prepare → Prepared → Start(Env) → Query: Open, Next…, Close
//
//	                 Query
//	                   │ pulls batches (sql/vector)
//	   operators: Project, Filter, Join, Aggregate, Sort, Insert …
//	                   │                      │ tableWriter: rows → entries
//	   leaves: Scan, IndexJoin, Values …      │ end of the statement: foreign keys
//	                   │ Get, Scan            │ ConditionalPut, Put, Delete
//	                   └──────── txn ─────────┘
//
// A Prepared is the operators of one plan, without anything of an execution:
// a session keeps it beside the cached plan and starts it again and again. It
// never changes the plan, which is shared with other sessions, and serves one
// execution at a time.
//
// Operators may be opened again after they were closed or read in part: that
// is how lateral joins and correlated subqueries run their inner plans, with
// the outer row's values in runtime.outer. A batch belongs to the operator that
// returned it until its next Next.
//
// # Scans
//
// A scan finds where the wanted columns of a page's entries are (rowenc.Page), then
// decodes them column by column: those of a condition for the rows that the
// conditions before let through, all others for the rows that are left. Numerics are
// computed in 64 bits as long as these hold them exactly (vector.Decimal). Of a long
// scan the next page is read, and its batches are made, in goroutines beside the
// query's own work (scanAhead). They end before the query returns rows: between its
// calls a query does nothing.
//
// Of many rows, those that other nodes have are filtered there, and grouped for an
// aggregate (Leaseholder, delegation), with the joins between the two if their other sides
// are small (stage). Hash joins tell scans which keys they have (sieve), and ranges are read
// at the same time where the order doesn't show (inAnyOrder).
//
// # Order of evaluation
//
// A query must behave as if its rows were computed one at a time and on demand. demand.go paces the operators that
// have side effects, and row_errors.go delays an error until its row is asked for.
//
// # Memory
//
// What an operator keeps beyond a batch is accounted in Env.Memory, once a batch.
// Memory says when an operator has more than its share; then it goes on on Env.Disk:
//
//	Sort, Window, aggregates with an order    rowSorter: sorted runs, merged
//	Aggregate, DistinctRows, SetOperation     partitions: rows of groups that are not
//	                                          known yet wait until those that are have left
//	hash joins                                partitions of both sides; blocks of the right
//	                                          side where that doesn't help
//	With, RETURNING, cursors, partitions of   spool: rows to be read again, from anywhere
//	windows, groups of merge joins
//
// An execution has one temporary file (tempFile), in which rows lie in runs of chunks
// (chunk.go). It is gone when the execution ends, however that is. 53200 is left for
// what has to be in memory at once: a value, or the state of one group.
//
// Large values that functions compute are charged to the same budget (value_memory.go). A function whose result can
// be much larger than its arguments reserves the memory before it allocates it (types.Context.Reserve).
//
// # Writing
//
// Rows are written through the transaction as they come. Each execution reads under its own read view (read_view.go),
// so it sees neither its own writes nor those of later statements, and it modifies each row at most once.
// Constraints of single rows and unique indexes are checked as rows are
// written, foreign keys at the end of the statement, after a Step. A plan that
// writes is run to its end before its first row is returned, as in PostgreSQL.
package exec
