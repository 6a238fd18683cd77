// Package exec executes query plans. It compiles the nodes of a plan.Plan into vectorized operators that pull batches
// of columns from their inputs, and expressions into kernels over those columns.
//
//	plan.Plan → Prepare → Prepared → Start(Env) → Query: Open, Next…, Close
//
//	                 Query
//	                   │ pulls batches (sql/types/vector)
//	   operators: Project, Filter, Join, Aggregate, Sort, Insert …
//	                   │                      │ tableWriter: rows → index entries
//	   leaves: Scan, IndexJoin, Values …      │ end of the statement: foreign keys
//	                   │ Get, Scan            │ ConditionalPut, Put, Delete
//	                   └──────── txn ─────────┘
//
// A Prepared holds the operators of one plan. A session keeps it beside the cached plan and reuses it, for one
// execution at a time. It never modifies the plan, which is shared with other sessions.
//
// An operator can be reopened after it was closed or partly read. Lateral joins and correlated subqueries rerun their
// inner plans in this way, with the outer row's values in runtime.outer. A batch belongs to the operator that returned
// it, and is valid until the next call of that operator's Next.
//
// An exported function names the errors that it raises itself. Any that evaluates expressions or reads or writes rows
// also passes on the errors of functions, constraints, the memory budget and the transaction.
//
// # Files
//
//	query.go, build.go, env.go   the public interface, and compilation of a plan into operators
//	expr*.go                     expressions and their vectorized kernels
//	scan*.go                     table and index scans, read-ahead, parallel scans
//	large_values.go              values that are stored out of line
//	join*.go                     hash, merge, lookup and lateral joins; Bloom filters (join_bloom.go)
//	aggregate*.go, window*.go    GROUP BY, aggregate functions, window functions
//	sort*.go, distinct.go, …     the other relational operators, one per file
//	row_store.go, hash_table.go  in-memory row storage that the operators share
//	memory_*.go                  memory budgets and accounting
//	spill_*.go                   spilling to disk: temporary files, external sort, hash partitions, spools
//	remote_*.go                  pushdown of plan fragments to leaseholders
//	exchange*.go                 joins, aggregates and sorts that run on several nodes
//	write*.go, lock*.go          INSERT, UPDATE, DELETE, ON CONFLICT, row locks, the recheck of READ COMMITTED
//	append.go, partition_key.go  scans of partitioned and inherited tables; the keys of partitioned tables
//	rules.go                     statements that rules have turned into several
//	trigger*.go                  triggers: calls, the queue of AFTER triggers, transition tables
//	callers.go                   suspension of a statement while a routine runs other statements
//	fk_*.go                      foreign keys, referential actions, deferred constraints
//
// # Scans
//
// A scan locates the requested columns in a page of index entries (rowenc.Page) and decodes them lazily: the columns of
// a condition only for the rows that passed the earlier conditions, and the remaining columns only for the rows that
// passed all of them. A long scan fetches and decodes in background goroutines (scanAhead), and reads several ranges in
// parallel if the row order does not matter (allowAnyOrder). These goroutines stop before Query.Next returns, so a
// query does no work between calls.
//
// A hash join passes a Bloom filter of its build-side keys to the scan below its probe side (bloomFilter). A large scan
// of remote ranges pushes its filter down to the leaseholders (fragment, Leaseholder). Large joins, aggregates
// and sorts run on all nodes that serve their data (Exchange).
//
// # Order of evaluation
//
// A query must behave as if its rows were computed one at a time and on demand. demand.go paces the operators that have
// side effects, and row_errors.go delays an error until its row is requested.
//
// # Memory and spilling
//
// An operator charges the data that it keeps beyond one batch to Env.Memory, once per batch. When it exceeds its share
// of the budget, it spills to Env.Disk:
//
//	Sort, Window, ordered aggregates        rowSorter: external merge sort
//	Aggregate, DistinctRows, SetOperation   partitions: rows of new groups are spilled, and processed
//	                                        after the groups in memory have been returned
//	hash joins                              partitions of both inputs (Grace hash join), or a block
//	                                        nested loop where partitioning does not help
//	CTEs, RETURNING, cursors, window        spool: a row buffer with random access
//	partitions, groups of merge joins
//
// An execution has one temporary file (tempFile), which holds rows as runs of chunks (spill_chunk.go) and disappears
// however the execution ends. SQLSTATE 53200 remains for data that must be in memory at once, such as one value or the
// state of one group.
//
// Large values that functions compute are charged to the same budget (memory_values.go). A function whose result can be
// much larger than its arguments reserves the memory before it allocates it (types.Context.Reserve).
//
// # Writing
//
// Rows are written through the transaction as they are produced. Each execution reads under its own read view
// (read_view.go), so it sees neither its own writes nor those of later statements, and it modifies each row at most
// once. Single-row constraints and unique indexes are checked as rows are written. Foreign keys are checked at the end
// of the statement, after a Step. As in PostgreSQL, a plan that writes runs to completion before its first row is
// returned.
package exec
