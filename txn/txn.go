package txn

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Options configures a transaction. The zero value is a serializable read-write transaction.
type Options struct {
	Name      string // for logs
	Isolation kvpb.Isolation
	// A ReadOnly transaction refuses writes with *kvpb.RequestError. The SQL layer checks first and returns its own
	// error.
	ReadOnly bool
	// A transaction with a higher Priority wins conflicts without waiting. The default is 0.
	Priority int32
	// AsOf makes the transaction a read-only historical read at that timestamp.
	AsOf hlc.Timestamp
	// Snapshot is the read timestamp of another transaction that is still running, for this one to share. Unlike AsOf
	// it leaves the transaction free to write. It has no uncertainty interval, and Restart abandons it.
	Snapshot hlc.Timestamp
	// StableSnapshot makes a transaction above ReadCommitted report conflicts as PostgreSQL does, even those that it
	// could avoid by moving to another timestamp. See stable_snapshot.go.
	StableSnapshot bool
	// LateCommit makes the transaction commit at the present time if it can, instead of at the earliest possible
	// timestamp. At Serializable that costs a refresh of its reads.
	LateCommit bool
	// Gateway is the node to which the client is connected, if that is another one. Leases follow it.
	Gateway kvpb.NodeID
}

// Expendable is the Priority of a transaction that is the first choice as the victim of a deadlock. In all other
// conflicts it counts as 0.
const Expendable = -1

// MakeExpendable gives the transaction the priority Expendable until it restarts.
func (t *Txn) MakeExpendable() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.changeLocked().Priority = Expendable
}

// Txn is a transaction. The package comment describes its concurrency rules.
type Txn struct {
	db      *DB
	options Options
	// counted is the size of the write buffer when it was last counted. See large_buffer.go.
	counted atomic.Int64
	late    atomic.Bool // see CommitLate
	// readCheck is nil unless SetReadCheck has been called.
	readCheck atomic.Pointer[ReadCheck]

	mu sync.Mutex
	// txn is the state that is sent to the ranges. It is immutable, so changeLocked replaces it. It and all following
	// fields are guarded by mu.
	txn *kvpb.Transaction
	epoch
	acquired
	stepping bool // see Step

	// newestSeen is at or above the timestamp of every version of a row that the transaction has read.
	newestSeen hlc.Timestamp
	shown      shownVersions
	// statementBegan is the time of the last BeginStatement of a serializable transaction.
	statementBegan hlc.Timestamp
	// session holds the locks of the transaction's client that the commit depends on, or is nil.
	session lockHolder
	// interrupted is set once a locking request has been canceled. It may still take its lock after the rollback has
	// released the others, so the rollback must be recorded where the waiters for that lock can find it.
	interrupted bool
	inFlight    int // the number of batches in flight
	lockedKeys  int // the number of keys that locking reads have asked for, including repetitions
	flushes     []*pipelinedFlush

	downgrades  int32       // see firstNameMark
	lateNames   []kvpb.Span // the names that LockNames has requested during the commit
	lockTimeout time.Duration
	origin      hlc.Timestamp // see SetOrigin

	deadline hlc.Timestamp
	keeper   DeadlineKeeper // extends the deadline; may be nil
	commit   hlc.Timestamp

	onAbort   func()         // may be nil; is called without mu when a heartbeat finds the transaction aborted
	heartbeat heartbeatState // guarded by db.heartbeats.mu

	// initial and observed are inline storage for the first value of txn and its observed timestamp, so that Begin
	// needs no further allocations.
	initial  kvpb.Transaction
	observed [1]kvpb.ObservedTimestamp
}

// Begin begins a transaction without sending any request.
func (db *DB) Begin(o Options) *Txn {
	t := &Txn{db: db, options: o, epoch: epoch{reads: spanSet{bound: maxReadBytes}}}
	if !o.AsOf.IsEmpty() {
		// All isolation levels behave alike for a historical read.
		t.options.ReadOnly, t.options.Isolation = true, kvpb.Serializable
	}
	t.options.StableSnapshot = o.StableSnapshot && o.AsOf.IsEmpty() && o.Isolation != kvpb.ReadCommitted
	t.txn = &t.initial
	t.start(t.observed[:])
	if at := o.Snapshot; !at.IsEmpty() {
		t.txn.ReadTimestamp, t.txn.UncertaintyLimit, t.pinned = at, at, true
		// At Snapshot isolation, the first statement takes a new snapshot. Count the exporting transaction's statement
		// as the first, so that the shared snapshot is kept.
		t.begun = 1
		t.txn.WriteTimestamp = t.txn.WriteTimestamp.Max(at)
	}
	return t
}

// start assigns the transaction's ID and timestamps. observed provides storage for one observed timestamp.
func (t *Txn) start(observed []kvpb.ObservedTimestamp) {
	now := t.db.config.Clock.Now()
	read, limit := now, now.Add(t.db.config.Clock.MaxOffset())
	if as := t.options.AsOf; !as.IsEmpty() {
		read, limit = as, as
	}
	*t.txn = kvpb.Transaction{
		TxnMeta: kvpb.TxnMeta{
			ID: newID(), Priority: t.options.Priority, Isolation: t.options.Isolation,
			WriteTimestamp: read, MinTimestamp: read, Gateway: t.db.config.Node, Origin: t.origin,
		},
		Name: t.options.Name, ReadTimestamp: read, UncertaintyLimit: limit,
	}
	if t.options.AsOf.IsEmpty() && t.db.config.Node != 0 {
		// Any value that this node's leaseholders write from now on is concurrent with the transaction, and so not
		// uncertain.
		observed[0] = kvpb.ObservedTimestamp{Node: t.db.config.Node, Timestamp: now}
		t.txn.ObservedTimestamps = observed[:1:1]
	}
}

// changeLocked replaces the transaction's state with a copy and returns it. The caller may modify the copy until it
// releases mu.
func (t *Txn) changeLocked() *kvpb.Transaction {
	c := *t.txn
	t.txn = &c
	return t.txn
}

var (
	errEnded      = &kvpb.RequestError{Message: "the transaction has ended"}
	errCommitting = &kvpb.RequestError{Message: "the transaction is being committed"}
	errReadOnly   = &kvpb.RequestError{Message: "the transaction is read-only"}
)

func (t *Txn) usableLocked() error {
	switch {
	case t.failed != nil:
		return t.failed
	case t.state.over():
		return errEnded
	case t.state == stateCommitting:
		return errCommitting
	case t.sequence > maxSequence, t.lockLog.marks > maxSequence, t.downgrades > maxDowngrades:
		return errTooManyWrites
	default:
		return nil
	}
}

// visibleLocked returns the sequence number of the last own write that reads see.
func (t *Txn) visibleLocked() int32 {
	if t.stepping {
		return t.readSequence
	}
	return t.sequence
}

// Step begins a statement or a part of one. Until the next Step, reads see the transaction's earlier writes but not its
// later ones. At ReadCommitted they also get a new snapshot.
func (t *Txn) Step() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stepping, t.readSequence = true, t.sequence
	if t.options.Isolation == kvpb.ReadCommitted {
		t.nextSnapshotLocked()
	}
}

// Savepoint is a point in a transaction to which RollbackTo can return.
type Savepoint struct {
	sequence int32
	epoch    int32
	mark     int32
	id       kvpb.TxnID
}

// Savepoint returns a savepoint for RollbackTo. It stays valid until the transaction ends, restarts or calls
// ReleaseViews.
func (t *Txn) Savepoint() Savepoint {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.savepoint = t.sequence
	t.watched.mark++
	return Savepoint{sequence: t.sequence, epoch: t.txn.Epoch, mark: t.watched.mark, id: t.txn.ID}
}

// RollbackTo undoes all writes since s and begins a statement. It keeps the transaction's read spans and locks. It
// fails if the transaction must be restarted, except after a deadlock if MarkLocks was called before.
func (t *Txn) RollbackTo(_ context.Context, s Savepoint) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.victim {
		t.failed, t.victim = nil, false
	}
	if err := t.usableLocked(); err != nil {
		return err
	}
	if s.id != t.txn.ID || s.epoch != t.txn.Epoch {
		return &kvpb.RequestError{Message: "the savepoint is of an earlier attempt of the transaction"}
	}
	if s.sequence < t.horizon {
		return errReleased
	}
	t.undoLocked(s.sequence)
	t.watched.rollback(s.mark)
	maps.DeleteFunc(t.reused, func(_ uint32, before int32) bool { return before >= s.sequence })
	t.readSequence = t.sequence
	return nil
}

// undoLocked undoes all writes after a sequence number.
func (t *Txn) undoLocked(sequence int32) {
	t.buffer.rollback(sequence)
	if t.lastIntentSeq > sequence && t.sequence > sequence {
		c := t.changeLocked()
		c.IgnoredSeqNums = ignore(c.IgnoredSeqNums, kvpb.SequenceRange{Start: sequence + 1, End: t.sequence})
	}
}

// ignore appends a sequence range that ends after all others, and merges those that it overlaps.
func ignore(ranges []kvpb.SequenceRange, r kvpb.SequenceRange) []kvpb.SequenceRange {
	ranges = slices.Clone(ranges)
	for len(ranges) > 0 && ranges[len(ranges)-1].End >= r.Start-1 {
		r.Start = min(r.Start, ranges[len(ranges)-1].Start)
		ranges = ranges[:len(ranges)-1]
	}
	return append(ranges, r)
}

// Restart starts the transaction again at a later timestamp after a retryable error, and discards its reads and writes.
// Unless the transaction was aborted, it keeps its ID and its locks, which makes the retry more likely to succeed.
func (t *Txn) Restart() {
	if count := t.db.config.OnRestart; count != nil {
		count()
	}
	t.cancelFlushes()
	t.mu.Lock()
	if t.victim {
		t.victim = false
		t.abandon()
		t.mu.Lock()
	}
	defer t.mu.Unlock()
	if invariants.Enabled {
		t.assertExclusiveLocked("restarts")
	}
	aborted := t.status == kvpb.Aborted || errors.As(t.failed, new(*kvpb.TransactionAbortedError))
	t.epoch.reset()
	t.readCheck.Store(nil)
	if aborted {
		// The aborted transaction's locks were released when the error occurred.
		t.txn = new(kvpb.Transaction)
		t.acquired.reset()
		t.start(make([]kvpb.ObservedTimestamp, 1))
		return
	}
	now := t.db.config.Clock.Now()
	c := t.changeLocked()
	c.Epoch++
	c.Sequence, c.IgnoredSeqNums, c.Priority = 0, nil, t.options.Priority
	c.ReadTimestamp = c.WriteTimestamp.Max(now)
	c.WriteTimestamp = c.ReadTimestamp
	c.UncertaintyLimit = c.ReadTimestamp.Add(t.db.config.Clock.MaxOffset())
	c.ObservedTimestamps = nil
}

// SetDeadline sets the latest allowed commit timestamp, or removes the limit if deadline is zero. A later commit asks
// keeper, unless it is nil, to extend the deadline. If that fails, it returns a *kvpb.TransactionRetryError with
// RetryDeadline.
func (t *Txn) SetDeadline(deadline hlc.Timestamp, keeper DeadlineKeeper) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.deadline, t.keeper = deadline, keeper
}

// SetLockTimeout bounds each wait for a lock from now on, unless a batch has a bound of its own. It also covers the
// waits of buffered writes, which happen in the background or during the commit. Zero removes the bound.
func (t *Txn) SetLockTimeout(timeout time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lockTimeout = timeout
}

// ReadTimestamp returns the transaction's read timestamp, which any Send may advance.
func (t *Txn) ReadTimestamp() hlc.Timestamp {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.txn.ReadTimestamp
}

// NewestSeen returns an upper bound for the commit timestamps of the transactions whose rows this one has read. It can
// be well below the read timestamp, which also moves when a write is pushed.
func (t *Txn) NewestSeen() hlc.Timestamp {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.newestSeen
}

// CommitTimestamp returns the commit timestamp after a successful Commit.
func (t *Txn) CommitTimestamp() hlc.Timestamp {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.commit
}

// ID returns the transaction's id; Restart may change it.
func (t *Txn) ID() kvpb.TxnID {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.txn.ID
}

// MayBlockOthers reports whether the transaction has sent a write or has requested a lock.
func (t *Txn) MayBlockOthers() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.txn.Key != nil
}

// IsUnused reports whether nothing depends on the transaction or on its snapshot, apart from its locks on names.
func (t *Txn) IsUnused() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.hasNoReadsLocked() && t.buffer.empty() && !t.hasIntents && t.lockedKeys == 0 && !t.pinned
}

// gateway returns the value of kvpb.Header.Gateway for the transaction's reads and writes.
func (t *Txn) gateway() kvpb.NodeID { return cmp.Or(t.options.Gateway, t.db.config.Node) }

// HasWrites reports whether the transaction has any writes.
func (t *Txn) HasWrites() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return !t.buffer.empty() || t.hasIntents
}

// HasLocks reports whether the transaction may hold a lock or an intent.
func (t *Txn) HasLocks() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return !t.locks.empty()
}

// Options returns the transaction's options.
func (t *Txn) Options() Options { return t.options }

// Status returns Pending, Committed or Aborted, as far as the coordinator knows.
func (t *Txn) Status() kvpb.TxnStatus {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.status
}

// IsRetryable reports whether a transaction that failed with err may succeed
// after Restart.
func IsRetryable(err error) bool {
	return errors.As(err, new(*kvpb.TransactionRetryError)) || errors.As(err, new(*kvpb.TransactionAbortedError)) ||
		errors.As(err, new(*kvpb.UncertaintyError)) || errors.As(err, new(*kvpb.WriteTooOldError))
}

// maxSequence bounds the sequence numbers of a transaction, with room for the batch that passes it.
const maxSequence = 1<<31 - 1<<26

var errTooManyWrites = &kvpb.RequestError{
	Message: "a transaction cannot have more than 2 billion writes and savepoints", Limit: true,
}
