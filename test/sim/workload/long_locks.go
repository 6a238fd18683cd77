package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/sim/check"
	"github.com/cairndb/cairn/txn"
)

// LongLocks is a workload of long transactions that hold locks while others wait for them. The holders must not be
// aborted while their coordinators are alive. It requires a cluster without faults.
type LongLocks struct {
	held    atomic.Int64
	aborted history[string]
}

// Name implements Workload.
func (*LongLocks) Name() string { return "long locks" }

// Setup implements Workload.
func (*LongLocks) Setup(context.Context, *Env) error { return nil }

// SplitKeys implements Workload.
func (*LongLocks) SplitKeys() [][]byte { return nil }

func longLockKey(k int) []byte { return key(fmt.Sprintf("patient/%d", k)) }

// holdTime is how long locks are held. It exceeds the time after which a transaction without heartbeats expires.
const holdTime = 6 * time.Second

// Operate implements Workload. The first three clients each hold a lock, and the others wait for one.
func (w *LongLocks) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id, eager: true}
	k := id % 3
	attempts := 0
	outcome, _ := c.transact(ctx, txn.Options{}, func(ctx context.Context, t *txn.Txn) error {
		attempts++
		if id >= 3 { // a waiting client
			_, err := get(ctx, t, longLockKey(k), kvpb.LockUpdate)
			return err
		}
		if err := put(ctx, t, longLockKey(k), encode(w.held.Add(1))); err != nil {
			return err
		}
		time.Sleep(holdTime)
		return nil
	})
	if id < 3 && (outcome != check.Committed || attempts > 1) {
		w.aborted.add(e, fmt.Sprintf("client %d: %s at attempt %d", id, outcome, attempts))
	}
}

// Finish implements Workload.
func (*LongLocks) Finish(context.Context, *Env) error { return nil }

// Check implements Workload.
func (w *LongLocks) Check() *check.Anomaly {
	if len(w.aborted.all) == 0 {
		return nil
	}
	return &check.Anomaly{Name: "live transaction aborted", Explanation: w.aborted.all}
}

// Operations implements Workload.
func (w *LongLocks) Operations() int { return int(w.held.Load()) }

// Large is a Set workload with additional large values, which cause frequent Raft log truncations.
type Large struct{ Set }

// Name implements Workload.
func (*Large) Name() string { return "large values" }

// largeBytes is the size of a value.
const largeBytes = 400 << 10

// Operate implements Workload.
func (w *Large) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	if random.IntN(3) > 0 {
		w.Set.Operate(ctx, e, id, random)
		return
	}
	c := &client{env: e, random: random, id: id}
	c.transact(ctx, txn.Options{}, func(ctx context.Context, t *txn.Txn) error {
		return put(ctx, t, key(fmt.Sprintf("large/%d", random.IntN(5))), make([]byte, largeBytes))
	})
}
