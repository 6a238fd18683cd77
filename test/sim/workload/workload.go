// Package workload generates the operations of simulated clients. Each workload records a history and verifies it with
// package check.
//
//	Setup ─→ Operate, concurrently and under faults ─→ Finish, after healing ─→ Check
package workload

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/sim/check"
	"github.com/cairndb/cairn/txn"
)

// Workload generates operations and records their history. Only Operate is called concurrently.
type Workload interface {
	Name() string
	// Setup creates the initial data.
	Setup(ctx context.Context, e *Env) error
	// Operate runs one operation of a client and records its result.
	Operate(ctx context.Context, e *Env, client int, random *rand.Rand)
	// Finish reads the final state.
	Finish(ctx context.Context, e *Env) error
	// Check looks for an anomaly in the history.
	Check() *check.Anomaly
	// Operations returns the number of operations in the history.
	Operations() int
	// SplitKeys returns keys at which ranges may be split, merged and moved. Nil stands for Env.TableKeys.
	SplitKeys() [][]byte
}

// Env holds the cluster that a workload runs on and the start time of the run.
type Env struct {
	Cluster *cluster.Cluster
	Began   time.Time
	// Record receives each entry of the workloads' histories. It must be safe for concurrent use.
	Record func(entry any)
	// Colocated makes the workloads use colocated indexes where they can.
	Colocated bool
	// Outages lists the hardware faults. It is set before Finish.
	Outages []check.Outage
}

func (e *Env) now() time.Duration { return time.Since(e.Began) }

// key returns a key outside all SQL tables.
func key(name string) []byte {
	return append(keys.Table(4_000_000), name...)
}

// history is a list of recorded operations. It is safe for concurrent use.
type history[T any] struct {
	mu  sync.Mutex
	all []T // guarded by mu
}

func (h *history[T]) add(e *Env, entries ...T) {
	for _, entry := range entries {
		e.Record(entry)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.all = append(h.all, entries...)
}

func (h *history[T]) len() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.all)
}

// operationTimeout limits an operation.
const operationTimeout = 15 * time.Second

// client runs transactions for a workload.
type client struct {
	env    *Env
	random *rand.Rand
	id     int
	// eager disables write buffering.
	eager bool
	// stays makes the client always use its usual machine.
	stays bool
}

// machine returns the machine for the client's next operation. Nine times out of ten it is the client's usual one.
func (c *client) machine() *cluster.Machine {
	machines := c.env.Cluster.Machines()
	if c.stays || c.random.IntN(10) > 0 {
		if m := machines[c.id%len(machines)]; !m.Removed() {
			return m
		}
	}
	return machines[c.random.IntN(len(machines))]
}

// transact runs fn in a transaction with retries. It returns the outcome and the last attempt.
func (c *client) transact(
	ctx context.Context, o txn.Options, fn func(context.Context, *txn.Txn) error,
) (check.Outcome, *txn.Txn) {
	var last *txn.Txn
	m := c.machine()
	err := m.Do(c.eager, func(db *txn.DB) error {
		ctx, cancel := context.WithTimeout(ctx, operationTimeout)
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

// outcomeOf returns the outcome of a transaction that returned err.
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

// must retries fn in a transaction until it commits or ctx ends.
func (e *Env) must(ctx context.Context, fn func(context.Context, *txn.Txn) error) error {
	for {
		m, ok := e.Cluster.Serving()
		var err error = cluster.ErrDown
		if ok {
			err = m.Do(false, func(db *txn.DB) error {
				ctx, cancel := context.WithTimeout(ctx, operationTimeout)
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

// linger pauses briefly, so that other clients run between the steps of a transaction.
func linger(random *rand.Rand) {
	time.Sleep(time.Duration(random.Int64N(int64(2 * time.Millisecond))))
}
