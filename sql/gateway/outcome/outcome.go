// Package outcome remembers whether transactions have committed, for pg_xact_status. It tracks only the transactions
// that have shown their ID to the client, so the others cost nothing. Each has up to two keys:
//
//	keys.ShownTransactionPrefix + ID   → its gateway; written before the client sees the ID
//	keys.TransactionOutcomePrefix + ID → its Status; written once, on the condition that the key does not exist
//
// A transaction writes Committed atomically with its other writes. A rollback writes nothing. Instead, an inquiry that
// finds no outcome writes Aborted, which keeps the transaction from committing later. The answer therefore depends on
// neither clocks nor the gateway, which is asked only so that an inquiry does not abort a healthy transaction.
package outcome

import (
	"context"
	"encoding/binary"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// Status is a result of pg_xact_status. All but InProgress are also stored.
type Status string

// These are the statuses. Unknown stands for NULL.
const (
	Unknown    Status = "unknown"
	InProgress Status = "in progress"
	Committed  Status = "committed"
	Aborted    Status = "aborted"
)

const (
	// retention is the promised hour, and a margin because a commit's timestamp can precede the commit. It is also the
	// pause before each of a node's sweeps, so that clients have that long to ask after an outage of the whole cluster.
	retention = 70 * time.Minute
	// sweepKeys is the number of transactions that a sweep deletes at once.
	sweepKeys = 500
	// commitWait is how long an inquiry waits for a commit before it asks again whether that is still in progress.
	commitWait = time.Second
	// writeAttempts limits the repetitions of a write whose own outcome is unknown.
	writeAttempts = 3
)

// Config holds the dependencies of a Log.
type Config struct {
	DB     *txn.DB
	Node   kvpb.NodeID
	Logger *slog.Logger
	// IsOpenOn calls Log.IsOpen on a node. It reports false for a node that has left the cluster.
	IsOpenOn func(ctx context.Context, gateway kvpb.NodeID, id uint64) (bool, error)
	// IsPrepared reports whether a transaction waits for COMMIT PREPARED.
	IsPrepared func(ctx context.Context, id uint64) (bool, error)
}

// Log is a node's access to the outcomes of all nodes' transactions. It is safe for concurrent use.
type Log struct {
	config  Config
	open    sync.Map // the set of IDs between Begin and End
	cancel  context.CancelFunc
	sweeper sync.WaitGroup
}

// NewLog returns a Log, which the caller must close.
func NewLog(c Config) *Log {
	ctx, cancel := context.WithCancel(context.Background())
	l := &Log{config: c, cancel: cancel}
	l.sweeper.Go(func() { l.runSweeps(ctx) })
	return l
}

// Close stops the sweeps.
func (l *Log) Close() {
	l.cancel()
	l.sweeper.Wait()
}

func shownKey(id uint64) []byte {
	return binary.BigEndian.AppendUint64(slices.Clip(keys.ShownTransactionPrefix), id)
}

func outcomeKey(id uint64) []byte {
	return binary.BigEndian.AppendUint64(slices.Clip(keys.TransactionOutcomePrefix), id)
}

// Begin starts to track a transaction of this node, and may be repeated. Even if it fails, the transaction must call
// Record in order to commit, and End afterwards.
func (l *Log) Begin(ctx context.Context, id uint64) error {
	l.open.Store(id, nil)
	gateway := binary.AppendUvarint(nil, uint64(l.config.Node))
	return l.write(ctx, kvpb.Request{Kind: kvpb.Put, Key: shownKey(id), Value: gateway})
}

// End notes that the session has left a transaction, with any outcome.
func (l *Log) End(id uint64) { l.open.Delete(id) }

// IsOpen reports whether a transaction of this node is between Begin and End.
func (l *Log) IsOpen(id uint64) bool {
	_, open := l.open.Load(id)
	return open
}

// Record makes the commit of t decide the status of the transaction id. The error is 40001 if that has one already.
func Record(ctx context.Context, t *txn.Txn, id uint64, status Status) error {
	err := insert(ctx, t, id, status)
	if errors.As(err, new(*kvpb.ConditionFailedError)) {
		return pgerror.New(pgerror.SerializationFailure,
			"the transaction was reported as aborted while its node was unreachable").
			WithHint("The transaction might succeed if retried.")
	}
	return err
}

func insert(ctx context.Context, t *txn.Txn, id uint64, status Status) error {
	put := kvpb.Request{Kind: kvpb.ConditionalPut, Key: outcomeKey(id), Value: []byte(status)}
	_, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{put}})
	return err
}

// Status returns the status of a transaction. It aborts one whose gateway does not answer, unless that is prepared.
func (l *Log) Status(ctx context.Context, id uint64) (Status, error) {
	for ctx.Err() == nil {
		e, err := l.read(ctx, id)
		if err != nil {
			return Unknown, err
		}
		if e.status == Committed || e.status == Aborted {
			return e.status, nil
		}
		if e.status == InProgress {
			open, err := l.config.IsOpenOn(ctx, e.gateway, id)
			if err == nil && open {
				return InProgress, nil
			}
		}
		prepared, err := l.config.IsPrepared(ctx, id)
		if err != nil || prepared {
			return InProgress, err
		}
		if e.status == Unknown {
			return Unknown, nil
		}
		if err := l.abort(ctx, id); err != nil {
			return Unknown, err
		}
	}
	return Unknown, ctx.Err()
}

// entry is the stored state of a transaction. The status is Unknown if the transaction is not tracked, and InProgress
// if it has no outcome yet.
type entry struct {
	gateway kvpb.NodeID
	status  Status
}

func (l *Log) read(ctx context.Context, id uint64) (e entry, err error) {
	err = l.run(ctx, func(ctx context.Context, t *txn.Txn) error {
		e = entry{status: Unknown}
		shown, err := get(ctx, t, shownKey(id))
		if shown == nil {
			return err
		}
		e = entry{gatewayOf(shown), InProgress}
		t.SetLockTimeout(commitWait)
		status, err := get(ctx, t, outcomeKey(id))
		if status != nil {
			e.status = Status(status)
		}
		return err
	})
	if e.status == InProgress && isLocked(err) {
		return e, nil
	}
	return e, err
}

// abort gives a transaction the outcome Aborted, unless it has one, is writing one, or has been swept.
func (l *Log) abort(ctx context.Context, id uint64) error {
	err := l.run(ctx, func(ctx context.Context, t *txn.Txn) error {
		t.SetLockTimeout(commitWait)
		shown, err := get(ctx, t, shownKey(id))
		if shown == nil {
			return err
		}
		return insert(ctx, t, id, Aborted)
	})
	if isLocked(err) || errors.As(err, new(*kvpb.ConditionFailedError)) {
		return nil
	}
	return err
}

func isLocked(err error) bool { return errors.As(err, new(*kvpb.LockNotAvailableError)) }

func gatewayOf(value []byte) kvpb.NodeID {
	id, _ := binary.Uvarint(value)
	return kvpb.NodeID(id)
}

func get(ctx context.Context, t *txn.Txn, key []byte) ([]byte, error) {
	responses, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key}}})
	if err != nil {
		return nil, err
	}
	return responses[0].Value, nil
}

func (l *Log) write(ctx context.Context, requests ...kvpb.Request) error {
	return l.run(ctx, func(ctx context.Context, t *txn.Txn) error {
		_, err := t.Send(ctx, &txn.Batch{Requests: requests, Commit: true})
		return err
	})
}

// run runs an idempotent transaction. Its error is never ambiguous, because the client would take that for the outcome
// of its own transaction.
func (l *Log) run(ctx context.Context, fn func(context.Context, *txn.Txn) error) error {
	for attempt := 1; ; attempt++ {
		err := l.config.DB.Run(ctx, txn.Options{Name: "transaction outcome"}, fn)
		lost, ambiguous := errors.AsType[*kvpb.AmbiguousResultError](err)
		switch {
		case !ambiguous:
			return err
		case ctx.Err() != nil:
			return ctx.Err()
		case attempt == writeAttempts:
			return &kvpb.UnavailableError{Cause: lost.Cause}
		}
	}
}
