package exec

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec/scancache"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/types/vector"
	"github.com/cairndb/cairn/txn"
)

// Transaction is the part of *txn.Txn that the executor uses.
type Transaction interface {
	Send(ctx context.Context, b *txn.Batch) ([]kvpb.Response, error)
	Step()
	CommitAfterPresent()
	View() txn.View
	ViewOfAllWrites() txn.View
	AtPresent(txn.View) txn.View
	IsBackdated() bool
	CoverCommits(ctx context.Context) error
	Modified(ctx context.Context, since txn.View, keys [][]byte) ([]bool, error)
	RemoveUncertainty(ctx context.Context) error
	LockTentatively(ctx context.Context, lock func() (unwanted [][]byte, err error)) error
	// The following methods are used only to check exclusion constraints.
	Flush(ctx context.Context) error
	Savepoint() txn.Savepoint
	RollbackTo(ctx context.Context, s txn.Savepoint) error
}

var _ Transaction = (*txn.Txn)(nil)

// Env is the environment of one execution of a plan. It must not change while the Query runs.
type Env struct {
	Txn Transaction
	// Types is the evaluation context of functions. Its Ctx is that of the execution.
	Types *types.Context
	// Resolver looks up the tables at the other end of foreign keys, and supplies the contents of virtual tables.
	Resolver catalog.Resolver
	Session  catalog.SessionState // for virtual tables and the audit log; may be nil
	// Isolation is the transaction's isolation level. Below Serializable, constraint checks read the latest committed
	// data, and rows are locked before they are written.
	Isolation kvpb.Isolation
	// StableSnapshot is the read timestamp if the transaction has the option of that name (see txn.Options), or zero.
	StableSnapshot hlc.Timestamp
	// InBlock is set in a transaction block.
	InBlock bool
	// View, if set, is the read view of the execution in place of the transaction's current one.
	View *txn.View
	// Parameters are the values of $1, $2, …, which must have the plan's parameter types.
	Parameters []types.Datum
	// Input supplies the batches of plan.Input. It returns nil at the end.
	Input func(ctx context.Context) (*vector.Batch, error)
	// NewLoader, if set, makes Insert bulk-ingest its rows outside Txn, with one Loader per index. The table's index
	// IDs must not be visible to any other transaction. Afterwards the caller must advance Txn to the current time.
	NewLoader func(budget.Pool) *txn.Loader
	// Memory is the query's memory budget. Nil means no limit.
	Memory *limit.Memory
	// Disk receives the rows that spill from Memory. If it is nil, the query fails with 53200 instead of spilling.
	Disk *Disk
	// DiskLimit bounds the query's temporary file, in bytes. If it is 0, only the limit of Disk applies.
	DiskLimit   int64
	LockTimeout time.Duration // 0 means no timeout
	// BindExpression binds a table's default, check constraint or generated column, as
	// bind.TableExpression does: Variables have the IDs of the table's columns. Referential actions need it for tables
	// that the plan does not mention.
	BindExpression func(
		ctx context.Context, table *catalog.Table, text catalog.StoredSQL, want *types.T,
	) (plan.Scalar, error)
	// ShowRows begins to send the result of a rule's SELECT action to the client, and returns the function that sends
	// its rows. If it is nil, the rows are discarded.
	ShowRows func([]plan.ResultColumn) func([][]types.Datum) error
	// BindTriggerCondition binds a catalog.Trigger.When, as bind.StoredTriggerCondition does.
	BindTriggerCondition func(ctx context.Context, table *catalog.Table, stored catalog.StoredSQL) (plan.Scalar, error)
	// RunReferentialAction runs the action of a foreign key as a statement, with the current privileges.
	RunReferentialAction func(context.Context, *ReferentialAction) error
	// Members is needed for partitions, partitioned tables and tables with children.
	Members MemberPlanner
	// Views is needed for writes to tables that incremental views read.
	Views ViewMaintainer
	// baseReads is set for the delta query of an incremental view.
	baseReads baseReads
	// TransitionTables are those of the trigger whose function runs the statement.
	TransitionTables []types.TransitionTable
	// Replica is set if session_replication_role is replica, which selects the triggers and foreign keys that fire.
	Replica bool
	// Roles switches the current user. It is nil if there is no session.
	Roles Roles
	// MayDeferChecks, if set, reports whether an INSERT may leave its uniqueness checks to the commit. That requires
	// that the commit follows at once, and that the caller can retry the statement without deferring them.
	MayDeferChecks func() bool
	// OfClient is set for a client's own statement that is opened at once, so that no other is using the transaction.
	// OwesBarrier may then be set if ScansOnce holds and nothing depends on the snapshot yet. The execution removes the
	// snapshot's uncertainty, unless it reads everything with one request.
	OfClient, OwesBarrier bool
	// TransactionID returns the number that is recorded as the xmin of written rows. It is nil if there is no session.
	TransactionID func(context.Context) (uint64, error)
	// Changed, if set, receives the number of rows that were inserted, updated and deleted in a table.
	Changed func(*catalog.RowChanges)
	// Scans counts the scans of tables and indexes. It may be nil.
	Scans *catalog.ScanCounts
	// Deferred collects the pending checks of deferred constraints. If it is nil, all constraints are checked at the
	// end of the statement. It needs Roles.
	Deferred *Deferred
	// Callers is the session's stack of running executions. It is nil if there is no session.
	Callers *Callers
	// Statistics enables the per-node measurements of EXPLAIN ANALYZE.
	Statistics bool
	// RangeSpans splits a span at range boundaries and names each range's leaseholder, according to this node's
	// possibly stale information. If it is nil, all ranges count as local.
	RangeSpans func(context.Context, kvpb.Span) []RangeSpan
	// SplitKeys returns ascending keys between start and end that divide the locally stored data into pieces of a few
	// megabytes, for a parallel scan. It may be nil.
	SplitKeys func(start, end []byte) [][]byte
	// ScanCache holds copies of the entries that large scans have read. It may be nil.
	ScanCache *scancache.Cache
	// Exchange lets large parts of the plan run on other nodes. It may be nil. For testing, ForceParallel extends
	// that to small parts and to all nodes, and makes small reads use the scan cache.
	Exchange      *Exchange
	ForceParallel bool
	// For testing, BatchRows limits the rows in each batch unless it is 0, and ForceSpill makes operators spill as soon
	// as they hold any rows. Small tables then reach the code for large ones.
	BatchRows  int
	ForceSpill bool
	// SkipForeignKeyChecks disables the checks and referential actions of the foreign keys that have ChecksOptional
	// set.
	SkipForeignKeyChecks bool
	// CheckUnresolvedKeys enforces the foreign keys whose referenced table is missing. PostgreSQL's dialect does not
	// know them, so that a dump can restore the rows of their tables.
	CheckUnresolvedKeys bool
	// NotInserted, if set, receives the auto-increment value of a proposed row that an upsert did not insert.
	NotInserted func(value int64)
	// Logger, which may be nil, also gets the warnings about work that stays committed if the statement fails.
	Logger *slog.Logger

	// warnedOfJump is set once a deletion has warned of a jump of the clock.
	warnedOfJump bool
}

// Roles lets the executor run the expressions of a table with the rights of another role than the statement's user.
type Roles interface {
	// ActAs makes a role the current user until restore is called.
	ActAs(role string) (restore func())
	// RestrictTo is ActAs in a security-restricted operation.
	RestrictTo(role string) (restore func())
	// EnterCondition and EnterTrigger must enclose the evaluation of a trigger's WHEN condition and the call of its
	// function, which the table's owner need not have chosen. With skip, the condition counts as false.
	EnterCondition(context.Context, *catalog.Table, *catalog.Trigger) (leave func(), skip bool, _ error)
	EnterTrigger(context.Context, *catalog.Table, *catalog.Trigger) (leave func(), _ error)
	// StatementRights returns the rights with which the running statement uses its tables.
	StatementRights(context.Context) (*catalog.Rights, error)
	// Deferring reports whether a constraint trigger, or else a check of keys, may be deferred now. role is the one as
	// which it must then run, or "" for the user who commits.
	Deferring(trigger bool) (role string, allowed bool)
}

// RangeSpan is a span of keys within one range. Node is the range's leaseholder, or 0 if that is unknown. Local is set
// if this node serves the range.
type RangeSpan struct {
	kvpb.Span
	Node  kvpb.NodeID
	Local bool
}

// Operator is a pull-based iterator over batches. Open starts or restarts it. Next returns a batch of at least one row,
// or nil at the end. Close releases its resources and may be called more than once.
type Operator interface {
	Open(context.Context) error
	Next(context.Context) (*vector.Batch, error)
	Close() error
}

// runtime is the state that the operators and expressions of one Prepared share. Its fields change with each execution.
type runtime struct {
	env *Env
	ctx context.Context
	// view is the read view of the execution. See read_view.go.
	view txn.View
	// candidates holds the reads of SKIP LOCKED.
	candidates txn.Candidates
	// writers are the table writers of the plan's nodes. modifyingCTEs is set if a CTE updates or deletes rows.
	writers       []*tableWriter
	modifyingCTEs bool
	// routers counts the nodes that change hierarchies. mayShareMembers is set if one of them may come to write a table
	// that another node writes, which is not known until the statement runs.
	routers         int
	mayShareMembers bool
	// suspensions counts the calls of suspend. If it has changed, nested statements may have modified any row. failure
	// is the error of the writes that were sent for the sake of such a statement.
	suspensions int
	failure     error
	// unchanged holds the keys that await sendUnchanged.
	unchanged [][]byte
	// ownRows holds the primary keys of the rows that the statement has modified and may come upon again. It is kept
	// only if tracksOwnRows is set, because nested statements can modify rows too and must be told apart.
	ownRows       map[string]struct{}
	tracksOwnRows bool
	// trackedMembers are the members of hierarchies for which ownRows is kept in any case. Their triggers are not known
	// until the statement reaches them.
	trackedMembers map[catalog.ID]bool
	// execution is incremented each time the plan is started. Expressions that depend only on parameters cache their
	// value together with this number, and recompute it when the number changes.
	execution uint64
	// outer holds, by column ID, the values of the outer columns for the inner plans of lateral joins and subqueries.
	// outerVersion is incremented on each change of such a value or of a rowSource.
	outer        []outerValue
	outerVersion uint64

	// rowByRow is set if one volatile call of the plan could observe another, as currval observes nextval. Operators
	// with volatile calls then process one row at a time, to keep PostgreSQL's order of evaluation.
	rowByRow     bool
	interleaving interleaving
	// distributionFailed is set once a distributed part of the execution has failed. No other part is distributed then.
	distributionFailed bool
	// deferredChecks is set if the execution leaves uniqueness checks to the commit. See Env.MayDeferChecks.
	deferredChecks bool
	// skipDomainChecks is set while index entries are computed for an existing row.
	skipDomainChecks bool
	// interrupted is set once a cancellation has made a comparison or a hash arbitrary. See compare.
	interrupted atomic.Bool
	// work is Query.Work, and correction is Query.Outcome.
	work       atomic.Int64
	correction plan.Outcome
	// expected is the number of further rows that the query's caller has promised to read. See Query.Expect.
	expected int

	// largeValues lists the memory reservations for large function results, which Query.Close releases. It is nil if
	// the runtime does not belong to a Query, as in an Evaluator. Since no Close follows in that case, a large value is
	// charged only while it is being computed.
	largeValues *largeValues
	footprint   footprint

	writes     bool      // the plan modifies rows
	calls      uint64    // number of times that endCall has run, normally once per Query.Next
	reading    []pauser  // operators that may have started background reads in this call
	memory     account   // memory that belongs to no particular operator
	temporary  *tempFile // nil until the execution spills
	atEnd      []func()  // run by Query.Close, for state that outlives an operator's Close
	affected   int64
	keyChecks  keyChecks
	unresolved unresolvedColumns
	after      afterQueue

	viewChanges viewChanges
}

// isThrottled reports whether the execution's processor time is limited.
func (rt *runtime) isThrottled() bool {
	c := rt.env.Types
	return c != nil && c.Meter != nil && c.Meter.Throttled()
}

// statement returns the context of the execution's functions, which may be nil.
func (rt *runtime) statement() *types.Context {
	if rt == nil || rt.env == nil {
		return nil
	}
	return rt.env.Types
}

// compare is types.Compare, but stops within a collated string if the statement is canceled. The result is then
// arbitrary, so measured.Next lets no operator return anything more. An expression must check for the cancellation
// itself. If rt is nil, the comparison is always completed.
func (rt *runtime) compare(t *types.T, a, b types.Datum) int {
	order, err := rt.statement().Compare(t, a, b)
	if err != nil {
		rt.interrupted.Store(true)
	}
	return order
}

// pace lets a throttled execution pause now and then within a loop that cannot fail. step counts its iterations.
func (rt *runtime) pace(step int) {
	const stepsPerPause = 256
	if step%stepsPerPause == stepsPerPause-1 && rt.env != nil {
		_ = rt.env.Types.Interrupted() // The operator notices a cancellation after the loop.
	}
}

// newRun returns an empty run in the execution's temporary file.
func (rt *runtime) newRun() *run {
	if rt.temporary == nil {
		rt.temporary = &tempFile{disk: rt.env.Disk, limit: rt.env.DiskLimit}
	}
	return &run{file: rt.temporary}
}

// closeTemporary deletes the execution's temporary file.
func (rt *runtime) closeTemporary() {
	if rt.temporary != nil {
		rt.temporary.close()
		rt.temporary = nil
	}
}

// pauser is an operator that runs background goroutines, which pause stops.
type pauser interface{ pause() }

// endCall stops the background reads of all operators before Query.Next returns. A query must be idle between calls of
// Next, because the caller may then write through the same transaction.
func (rt *runtime) endCall() {
	for _, s := range rt.reading {
		s.pause()
	}
	clear(rt.reading)
	rt.reading = rt.reading[:0]
	rt.calls++
}

// outerValue is the value of an outer column. changedAt is runtime.outerVersion at the time when it was set.
type outerValue struct {
	value     types.Datum
	failure   error // raised by each use of the value; see plan.Join.DefersErrors
	changedAt uint64
}

// setOuter sets the value of an outer column.
func (rt *runtime) setOuter(id plan.ColumnID, d types.Datum) {
	for int(id) >= len(rt.outer) {
		rt.outer = append(rt.outer, outerValue{value: types.DNull})
	}
	rt.outerVersion++
	rt.outer[id] = outerValue{value: d, changedAt: rt.outerVersion}
}

// outerValue returns the value of an outer column.
func (rt *runtime) outerValue(id plan.ColumnID) types.Datum {
	if int(id) >= len(rt.outer) {
		return types.DNull
	}
	return rt.outer[id].value
}

// outerFailure returns the error that takes the place of an outer column's value, or nil.
func (rt *runtime) outerFailure(id plan.ColumnID) error {
	if int(id) >= len(rt.outer) {
		return nil
	}
	return rt.outer[id].failure
}

// restoreOuter gives outer columns the values that they had earlier, which does not count as a change.
func (rt *runtime) restoreOuter(columns []outerUse, values []outerValue) {
	for i, u := range columns {
		rt.outer[u.id] = values[i]
	}
	rt.outerVersion++
}

func (e *Env) countScans(oid catalog.ID, n int) {
	if e.Scans != nil {
		e.Scans.Add(oid, n, e.Types.StatementTime)
	}
}

// audit is catalog.SessionState.AuditAccess. Only the statement's goroutine may call it. Other nodes have no session,
// so the gateway calls it for them.
func (e *Env) audit(t *catalog.Table, access catalog.Access) error {
	if e.Session == nil {
		return nil
	}
	return e.Session.AuditAccess(t, access)
}
