package txn

import (
	"context"
	"encoding/binary"
	"errors"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
)

// Config configures a DB.
type Config struct {
	Sender kv.Sender // usually the node's kv.Router
	Clock  *hlc.Clock
	Node   kvpb.NodeID  // this node, the gateway
	Logger *slog.Logger // may be nil
	// Version is the active cluster version. If it is nil, the cluster has this binary's version.
	Version *version.Cluster
	// ClockPeers returns the nodes that the clock barrier asks. If it is nil, the barrier always waits.
	ClockPeers func() ClockPeers
	// BoundsCommits is the method of the node's raftstore.Store. It may be nil.
	BoundsCommits func([]kvpb.Span) bool
	// OnCommit receives the duration and the outcome of each attempt to commit writes, and OnRestart is called for each
	// Txn.Restart. They may be nil and must not block.
	OnCommit  func(time.Duration, error)
	OnRestart func()
	// OnDistributedCommit is like OnRestart, for each commit that has needed intents or a transaction record.
	OnDistributedCommit func()
	// BufferBytes is the size at which a transaction's write buffer is flushed as intents. The default is 4 MiB.
	BufferBytes int
	// LargeBufferBytes is the size up to which the buffer of one transaction at a time may grow instead; see
	// large_buffer.go. Zero means that none may.
	LargeBufferBytes int
	// SpillLocks is the number of locks from which a transaction moves them to storage if a store's memory for locks is
	// used up. The default is 256.
	SpillLocks int64
}

// DB begins transactions. It is safe for concurrent use. Close it before its
// sender.
type DB struct {
	config     Config
	heartbeats heartbeats
	resolver   resolver
	readLog    readLog
	flushes    sync.WaitGroup // the background flushes of all transactions
	// allClocks serves PassBarrier, and mostClocks serves CoverCommits.
	allClocks, mostClocks barrier
	// buffered is the sum of Txn.counted.
	buffered atomic.Int64
	// largeBuffer is the transaction whose write buffer may exceed BufferBytes, or nil.
	largeBuffer atomic.Pointer[Txn]
}

// NewDB returns a DB whose background work runs until Close.
func NewDB(c Config) *DB {
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.BufferBytes == 0 {
		c.BufferBytes = 4 << 20
	}
	if c.SpillLocks == 0 {
		c.SpillLocks = 256
	}
	db := &DB{config: c}
	db.readLog.since = c.Clock.Now()
	for _, b := range []*barrier{&db.allClocks, &db.mostClocks} {
		b.db, b.asking = db, map[string]chan struct{}{}
	}
	db.mostClocks.sparesFrom = c.Clock.PhysicalNow() + int64(c.Clock.MaxOffset())
	db.heartbeats.start(db)
	db.resolver.start(db)
	return db
}

// Close stops the background work. Open transactions no longer send heartbeats, and any remaining locks are cleaned up
// by the requests that meet them.
func (db *DB) Close() {
	db.heartbeats.stop()
	db.resolver.stop()
	db.flushes.Wait()
	db.allClocks.rounds.Wait()
	db.mostClocks.rounds.Wait()
}

// Clock returns the node's clock.
func (db *DB) Clock() *hlc.Clock { return db.config.Clock }

// Version returns the active cluster version.
func (db *DB) Version() version.Version { return db.config.Version.Version() }

// NonTransactional returns a sender for batches outside any transaction, such as sequence allocations and splits.
func (db *DB) NonTransactional() kv.Sender { return db.config.Sender }

// Locate returns the range that contains a key, as its leaseholder describes it. As a side effect, it corrects this
// node's range cache. The errors are those of kv.Router.Send.
func (db *DB) Locate(ctx context.Context, key []byte) (*kvpb.RangeDescriptor, error) {
	response, err := db.config.Sender.Send(ctx,
		&kvpb.BatchRequest{Requests: []kvpb.Request{{Kind: kvpb.RangeStats, Key: key}}})
	if err != nil {
		return nil, err
	}
	return &response.Ranges[0].Descriptor, nil
}

// newID returns a random UUID (version 4).
func newID() kvpb.TxnID {
	var id kvpb.TxnID
	binary.LittleEndian.PutUint64(id[:8], rand.Uint64())
	binary.LittleEndian.PutUint64(id[8:], rand.Uint64())
	id[6] = id[6]&0x0f | 0x40
	id[8] = id[8]&0x3f | 0x80
	return id
}

// maxRetryWait is the longest backoff between two attempts of Run.
const maxRetryWait = 100 * time.Millisecond

// Run calls fn in a new transaction and commits it, unless fn has done so. After a retryable error (see IsRetryable) it
// restarts the transaction and calls fn again for as long as ctx lasts, so any side effects of fn must be idempotent.
// After any other error it rolls back and returns the error. If ctx comes from OnBehalfOf, a deadlock is not retried
// either.
func (db *DB) Run(ctx context.Context, o Options, fn func(context.Context, *Txn) error) error {
	if err := db.config.Clock.AwaitConfirmed(ctx); err != nil {
		return err
	}
	t := db.Begin(o)
	wait := time.Millisecond
	parent, _ := ctx.Value(parentKey{}).(*Txn)
	for {
		if parent != nil {
			t.actOnBehalfOf(parent)
		}
		err := fn(ctx, t)
		if err == nil && !t.isEnded() {
			err = t.Commit(ctx)
		}
		if err == nil {
			return nil
		}
		blocksParent := parent != nil && IsDeadlock(err)
		if !IsRetryable(err) || ctx.Err() != nil || t.isEnded() || blocksParent {
			// Release the locks even if the caller's context has ended.
			if rollbackErr := t.Rollback(context.WithoutCancel(ctx)); rollbackErr != nil {
				db.config.Logger.Debug("a transaction could not be rolled back", "error", rollbackErr)
			}
			return err
		}
		_ = hlc.Sleep(ctx, rand.N(wait)) // If ctx has ended, the next attempt fails and is rolled back.
		wait = min(2*wait, maxRetryWait)
		t.Restart()
	}
}

type parentKey struct{}

// OnBehalfOf returns a context in which Run works for parent, which waits for the result while it holds its locks. The
// new transaction obeys the parent's lock timeout, and its waits count as the parent's in the deadlock graph. For
// example, a schema change marks a table in a transaction of its own, which may have to wait for a session that in
// turn waits for the schema change.
func OnBehalfOf(ctx context.Context, parent *Txn) context.Context {
	return context.WithValue(ctx, parentKey{}, parent)
}

// actOnBehalfOf makes t act on behalf of parent (see OnBehalfOf). t gets parent's lock timeout. Parent and its
// companions become t's companions, which are the transactions that deadlock detection treats as waiting whenever t
// waits.
func (t *Txn) actOnBehalfOf(parent *Txn) {
	parent.mu.Lock()
	timeout, companions := parent.lockTimeout, parent.txn.Companions
	if len(parent.txn.Key) > 0 && !parent.state.over() {
		companions = append(slices.Clip(companions), parent.txn.TxnMeta)
	}
	parent.mu.Unlock()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lockTimeout, t.changeLocked().Companions = timeout, companions
}

// IsDeadlock reports whether a transaction failed with err because it was chosen to break a deadlock.
func IsDeadlock(err error) bool {
	aborted, ok := errors.AsType[*kvpb.TransactionAbortedError](err)
	return ok && aborted.Reason == kvpb.AbortDeadlock
}

func (t *Txn) isEnded() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.state.over()
}

// ReadOnce sends a batch of non-locking reads in a transaction of its own. The errors are those of Txn.Send.
func (db *DB) ReadOnce(ctx context.Context, b *Batch) ([]kvpb.Response, error) {
	b.Commit = true
	return db.Begin(Options{Name: "read", ReadOnly: true}).Send(ctx, b)
}
