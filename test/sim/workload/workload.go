// Package workload is what clients do to a cluster in a simulation, and what
// must hold of what they are told. Each workload writes its history down and has
// it judged by package check.
//
//	Setup ─→ Operate, by many clients, while faults go on ─→ Finish, after all is healed ─→ Check
package workload

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/sim/check"
	"github.com/cairndb/cairn/test/sim/cluster"
	"github.com/cairndb/cairn/txn"
)

// Workload is operations of clients and their history. Operate is called
// concurrently, the others are not.
type Workload interface {
	Name() string
	// Setup prepares what the clients work on.
	Setup(ctx context.Context, e *Env) error
	// Operate is one operation of a client. What it is told goes into the history.
	Operate(ctx context.Context, e *Env, client int, random *rand.Rand)
	// Finish reads what there is in the end.
	Finish(ctx context.Context, e *Env) error
	// Check judges the history.
	Check() *check.Anomaly
	// Operations is how many operations the history has.
	Operations() int
	// SplitKeys are where ranges may be split.
	SplitKeys() [][]byte
}

// Env is the cluster that a workload runs on, and the time since the run began.
type Env struct {
	Cluster *cluster.Cluster
	Began   time.Time
}

func (e *Env) now() time.Duration { return time.Since(e.Began) }

// key returns a key that no table has.
func key(name string) []byte {
	return append(keys.Table(4_000_000), name...)
}

// history is what all workloads collect.
type history[T any] struct {
	mu  sync.Mutex
	all []T // guarded by mu
}

func (h *history[T]) add(entries ...T) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.all = append(h.all, entries...)
}

func (h *history[T]) len() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.all)
}

// patience bounds an operation. What takes longer has no known outcome, or none.
const patience = 15 * time.Second

// client is who runs transactions.
type client struct {
	env    *Env
	random *rand.Rand
	id     int
	// eager: each write is laid down at once.
	eager bool
}

// machine returns where the client is connected: mostly to one node, sometimes to
// another.
func (c *client) machine() *cluster.Machine {
	machines := c.env.Cluster.Machines()
	if c.random.IntN(10) > 0 {
		if m := machines[c.id%len(machines)]; !m.Removed() {
			return m
		}
	}
	return machines[c.random.IntN(len(machines))]
}

// transact runs fn in a transaction until it commits, and returns what the client
// knows of it. began is called before each attempt.
func (c *client) transact(
	ctx context.Context, o txn.Options, fn func(context.Context, *txn.Txn) error,
) (check.Outcome, *txn.Txn) {
	var last *txn.Txn
	m := c.machine()
	err := m.Do(c.eager, func(db *txn.DB) error {
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		return db.Run(ctx, o, func(ctx context.Context, t *txn.Txn) error {
			last = t
			return fn(ctx, t)
		})
	})
	if errors.Is(err, cluster.ErrDown) {
		time.Sleep(50*time.Millisecond + time.Duration(c.random.Int64N(int64(100*time.Millisecond))))
	}
	return outcomeOf(err), last
}

// outcomeOf says what an error of a transaction leaves known.
func outcomeOf(err error) check.Outcome {
	switch {
	case err == nil:
		return check.Committed
	case errors.Is(err, cluster.ErrCrashed), errors.As(err, new(*kvpb.AmbiguousResultError)):
		return check.Unknown
	default:
		return check.Aborted
	}
}

// must runs fn in a transaction until it commits, however long that takes.
func (e *Env) must(ctx context.Context, fn func(context.Context, *txn.Txn) error) error {
	for {
		m, ok := e.Cluster.Serving()
		var err error = cluster.ErrDown
		if ok {
			err = m.Do(false, func(db *txn.DB) error {
				ctx, cancel := context.WithTimeout(ctx, patience)
				defer cancel()
				return db.Run(ctx, txn.Options{}, fn)
			})
		}
		if err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return errors.Join(err, ctx.Err())
		}
		time.Sleep(200 * time.Millisecond)
	}
}

func get(ctx context.Context, t *txn.Txn, k []byte, lock kvpb.LockStrength) ([]byte, error) {
	r, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: k, Lock: lock}}})
	if err != nil {
		return nil, err
	}
	return r[0].Value, nil
}

func put(ctx context.Context, t *txn.Txn, k, value []byte) error {
	_, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Put, Key: k, Value: value}}})
	return err
}

func scan(ctx context.Context, t *txn.Txn, prefix []byte) ([]kvpb.KeyValue, error) {
	r, err := t.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: prefix, EndKey: keys.PrefixEnd(prefix)}},
	})
	if err != nil {
		return nil, err
	}
	return r[0].Rows, nil
}

// linger lets other clients come between a transaction's steps.
func linger(random *rand.Rand) {
	time.Sleep(time.Duration(random.Int64N(int64(2 * time.Millisecond))))
}
