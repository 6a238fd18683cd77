package exec

import (
	"context"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/vector"
	"github.com/cairndb/cairn/txn"
)

// Transaction is what the executor needs of a *txn.Txn.
type Transaction interface {
	Send(ctx context.Context, b *txn.Batch) ([]kvpb.Response, error)
	Step()
	View() txn.View
	Modified(ctx context.Context, since txn.View, keys [][]byte) ([]bool, error)
}

var _ Transaction = (*txn.Txn)(nil)

// Env is what one execution of a plan works with. It must not change while the
// Query runs.
type Env struct {
	Txn Transaction
	// Types is what functions may depend on; its Ctx is that of the execution.
	Types *types.Context
	// Resolver finds the tables that foreign keys lead to, and feeds virtual tables.
	Resolver catalog.Resolver
	Session  catalog.SessionState // for virtual tables; may be nil
	// Isolation is the transaction's level. Below Serializable constraints look at
	// what is committed by now, and whatever is written is locked first.
	Isolation kvpb.Isolation
	// Parameters are $1, $2, …, in the plan's parameter types.
	Parameters []types.Datum
	// Input feeds plan.Input: batches of its columns, nil at the end.
	Input func(ctx context.Context) (*vector.Batch, error)
	// NewLoader, if set, has Insert write its rows past Txn, by one Loader an index: the
	// table's indexes have ids that nobody else knows of. Txn must be moved to the
	// present afterwards.
	NewLoader func() *txn.Loader
	// Memory is the query's budget; nil: no limit.
	Memory *Memory
	// Disk takes the rows that Memory has no room for; nil: the query fails then.
	Disk *Disk
	// DiskLimit bounds what the query puts there, in bytes; 0: no limit of its own.
	DiskLimit   int64
	LockTimeout time.Duration // 0: none
	// BindExpression binds the text of a default, check or generated column of a
	// table (bind.TableExpression does it; Variables have the ids of the table's
	// columns). Referential actions need it for tables that the plan doesn't name.
	BindExpression func(ctx context.Context, table *catalog.Table, text string, want *types.T) (plan.Scalar, error)
	// ActAs makes a role the current user until its result is called. Referential actions evaluate the expressions of
	// a table as its owner. It is nil if there is no session.
	ActAs func(role string) (restore func())
	// Changed, if set, is told how many rows of a table were written.
	Changed func(*catalog.Changes)
	// Deferred takes what constraints owe that are checked at the transaction's end; nil:
	// all are checked with the statement.
	Deferred *Deferred
	// Statistics asks to measure each node, for EXPLAIN ANALYZE.
	Statistics bool
	// Parts divides a span of keys by the nodes that serve them, as far as this one has
	// heard; nil: it serves all by itself.
	Parts func(context.Context, kvpb.Span) []Part
	// Cuts returns ascending keys between two others that divide what this node stores there into
	// parts of some megabytes; nil: none are known.
	Cuts func(start, end []byte) [][]byte
	// WaiveKeys: foreign keys that are Waivable are neither checked nor do they act.
	WaiveKeys bool
	// NotInserted is told of the value that a row has in a column with a sequence, where the row met
	// another and so was not inserted; it may be nil.
	NotInserted func(value int64)
}

// Part is some neighbouring keys that lie in one range. Node serves it (0: not known); Here: that
// is this one.
type Part struct {
	kvpb.Span
	Node kvpb.NodeID
	Here bool
}

// Operator yields batches. Open begins (or begins again), Next returns the
// next batch, which has at least one row, or nil at the end; Close frees
// what is held and may be called more than once.
type Operator interface {
	Open(context.Context) error
	Next(context.Context) (*vector.Batch, error)
	Close() error
}

// runtime is what the operators and expressions of one Prepared share. Its
// fields change with each execution.
type runtime struct {
	env *Env
	ctx context.Context
	// view is the read view of the execution. See read_view.go.
	view txn.View
	// writers are those of the plan's nodes. modifyingCTEs is set if one of these is in a CTE.
	writers       []*tableWriter
	modifyingCTEs bool
	// execution counts the executions: what depends on parameters only is
	// computed once in each.
	execution uint64
	// outer has at a column's id its value for the inner plans of lateral joins
	// and subqueries; outerVersion counts its changes.
	outer        []types.Datum
	outerVersion uint64

	// rowByRow is set if the plan's volatile calls can observe each other, see effects.
	rowByRow bool
	// skipDomainChecks is set while index entries are computed for an existing row.
	skipDomainChecks bool
	// expected is the demand of the query's caller, see Query.Expect.
	expected int

	// largeValues is nil if the runtime is not a Query's. Nothing closes it then, so values are charged only while
	// they are computed.
	largeValues *largeValues
	footprint   footprint

	writes    bool      // the plan writes
	calls     uint64    // of the query for rows
	reading   []pauser  // that were read in this call
	memory    account   // what belongs to no operator
	temporary *tempFile // of this execution; nil: nothing was written to disk
	atEnd     []func()  // release what outlives Close until the query's end
	affected  int64
	keyChecks keyChecks
}

// newRun returns an empty run in the execution's temporary file.
func (rt *runtime) newRun() *run {
	if rt.temporary == nil {
		rt.temporary = &tempFile{disk: rt.env.Disk, limit: rt.env.DiskLimit}
	}
	return &run{file: rt.temporary}
}

// closeTemporary gives the disk back.
func (rt *runtime) closeTemporary() {
	if rt.temporary != nil {
		rt.temporary.close()
		rt.temporary = nil
	}
}

// pauser is an operator that works beside the query's own goroutine.
type pauser interface{ pause() }

// endCall ends what was begun for later pages: between its calls a query does
// nothing, since whoever has its rows may write.
func (rt *runtime) endCall() {
	for _, s := range rt.reading {
		s.pause()
	}
	rt.reading = rt.reading[:0]
	rt.calls++
}

// setOuter makes d the value of an outer column.
func (rt *runtime) setOuter(id plan.ColumnID, d types.Datum) {
	for int(id) >= len(rt.outer) {
		rt.outer = append(rt.outer, types.DNull)
	}
	rt.outer[id] = d
	rt.outerVersion++
}

// outerValue returns the value of an outer column.
func (rt *runtime) outerValue(id plan.ColumnID) types.Datum {
	if int(id) >= len(rt.outer) {
		return types.DNull
	}
	return rt.outer[id]
}
