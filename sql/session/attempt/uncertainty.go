package attempt

// A read-only transaction must not fail because of clock uncertainty. There are two ways to ensure that:
//
//   - The snapshot is taken behind the clock barrier (txn.Txn.RemoveUncertainty), which costs a round trip to the other
//     nodes.
//   - The statement runs optimistically while its output is buffered, so that the session can retry it transparently.
//     The retry takes the barrier.
//
// The second way usually costs nothing, so a statement uses it if it has a snapshot of its own and a small estimated
// result. If the result outgrows the connection's buffer after all, the attempt ends with ErrEarlyOutput.
//
// At READ COMMITTED, no statement may fail because of uncertainty, and only a whole transaction can be retried. So
// every other statement takes the barrier, unless it reads its snapshot only once, which can always be moved. A query
// with a single scan leaves the barrier to the executor, which finds out whether one request is enough.

// MaxOptimisticRows is the largest estimated result for which a statement runs optimistically.
const MaxOptimisticRows = 1000

// Query holds the facts about a statement that is about to start.
type Query struct {
	// ReadCommitted and ReadOnlyTransaction are modes of the transaction.
	ReadCommitted, ReadOnlyTransaction bool
	// Alone is set if the statement is the only one of an implicit transaction.
	Alone bool
	// Retried is set unless this is the first attempt. Irreversible is set if there cannot be another.
	Retried, Irreversible bool
	// Cursor and Limited are set if the rows are fetched in parts, by FETCH or by Execute messages with a row limit.
	Cursor, Limited bool

	// Writes is set if the plan changes or locks rows. Select is set if the statement is a SELECT.
	Writes, Select bool
	// NoTables is set if the plan reads no stored table.
	NoTables bool
	// Volatile is set if it has a volatile expression. CallsRoutines is set if it calls a user-defined routine, and
	// CallsVolatile if such a routine is volatile.
	Volatile, CallsRoutines, CallsVolatile bool
	// ReadsOnce is set if it sends a single request. ScansOnce is set if it has a single scan that can take the
	// barrier.
	ReadsOnce, ScansOnce bool
	// Large is set if the result is estimated to exceed MaxOptimisticRows. Streams is set if an earlier result of the
	// plan has outgrown the connection's buffer.
	Large, Streams bool
}

// Protection is the way in which a statement deals with clock uncertainty.
type Protection uint8

const (
	// Unprotected keeps the uncertainty interval. The statement cannot meet it, or may fail like any writer.
	Unprotected Protection = iota
	// Optimistic keeps it too, but the statement must be restarted before any of its output is sent.
	Optimistic
	// BarrierIfNeeded lets the executor take the barrier if its scan needs more than one request.
	BarrierIfNeeded
	// BarrierFirst takes the barrier before the statement starts.
	BarrierFirst
)

// Protect chooses the protection of a statement.
func Protect(q Query) Protection {
	inParts := q.Cursor || q.Limited
	isPlainRead := q.Alone && !q.Writes && !q.CallsRoutines
	switch {
	case q.ReadCommitted && q.ReadsOnce && !q.Cursor:
		return Unprotected
	case q.ReadCommitted && !isPlainRead && q.ScansOnce:
		return BarrierIfNeeded
	case q.ReadCommitted && !isPlainRead:
		return BarrierFirst
	case q.Writes && q.ReadOnlyTransaction:
		return BarrierFirst // It can write only temporary tables, so it is protected like a read.
	case q.Writes && q.Select && inParts:
		return BarrierFirst // A locking query cannot be retried once it has returned rows.
	case q.Writes, isPlainRead && q.NoTables:
		return Unprotected
	case !q.Alone, q.Retried, inParts, q.Large:
		return BarrierFirst
	case q.CallsVolatile && !q.ReadOnlyTransaction:
		return Unprotected // The functions probably write, so the query is treated like other writers.
	case q.Volatile, q.Irreversible, q.Streams:
		return BarrierFirst
	}
	return Optimistic
}
