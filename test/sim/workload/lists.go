package workload

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/sim/check"
	"github.com/cairndb/cairn/txn"
)

// Lists is a workload of transactions that read and append to random lists. It uses point reads, scans, locking reads,
// conditional writes and savepoint rollbacks, with buffered and unbuffered writes.
type Lists struct {
	// Keys is the number of lists. Fewer lists cause more conflicts.
	Keys int
	// Isolation is the level of all transactions.
	Isolation kvpb.Isolation
	// Linger is the maximum pause between the steps of a transaction. It is at least 2 ms.
	Linger time.Duration

	colocated bool
	elements  atomic.Int64
	history   history[check.Transaction]
	final     map[int][]int64
}

// Name implements Workload.
func (l *Lists) Name() string {
	if l.Isolation != kvpb.Serializable {
		return "lists, " + l.level().String()
	}
	return "lists"
}

func (l *Lists) level() check.Level {
	switch l.Isolation {
	case kvpb.Snapshot:
		return check.Snapshot
	case kvpb.ReadCommitted:
		return check.ReadCommitted
	default:
		return check.Serializable
	}
}

// Setup implements Workload.
func (l *Lists) Setup(_ context.Context, e *Env) error {
	l.colocated = e.Colocated
	return nil
}

// listTenants is the number of lists in each colocated index.
const listTenants = 4

func (l *Lists) key(k int) []byte {
	if l.colocated {
		return tenantKey(k/listTenants, k%listTenants)
	}
	return key(fmt.Sprintf("list/%03d", k))
}

// SplitKeys implements Workload.
func (l *Lists) SplitKeys() (all [][]byte) {
	for k := 1; k < l.Keys; k += 2 {
		all = append(all, l.key(k))
	}
	return all
}

func decodeList(value []byte) []int64 {
	list := make([]int64, 0, len(value)/8)
	for ; len(value) >= 8; value = value[8:] {
		list = append(list, int64(binary.BigEndian.Uint64(value)))
	}
	return list
}

func appendElement(list []byte, element int64) []byte {
	return binary.BigEndian.AppendUint64(append([]byte(nil), list...), uint64(element))
}

// Operate implements Workload.
func (l *Lists) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id, eager: random.IntN(3) == 0}
	steps := 1 + random.IntN(4)
	var attempt *check.Transaction
	options := txn.Options{Isolation: l.Isolation, StableSnapshot: random.IntN(3) == 0, LateCommit: random.IntN(3) == 0}
	outcome, _ := c.transact(ctx, options, func(ctx context.Context, t *txn.Txn) error {
		if attempt != nil { // The previous attempt failed.
			attempt.Outcome = check.Aborted
			l.history.add(e, *attempt)
		}
		attempt = &check.Transaction{Client: id}
		t.Step()
		if random.IntN(4) == 0 { // The history shows whether such a snapshot misses an earlier commit.
			if err := t.RemoveUncertainty(ctx); err != nil {
				return err
			}
		}
		for range steps {
			if err := l.step(ctx, t, attempt, random); err != nil {
				return err
			}
			if err := t.CheckCanCommit(ctx); err != nil {
				return err
			}
			t.Step()
			time.Sleep(time.Duration(random.Int64N(int64(max(l.Linger, 2*time.Millisecond)))))
		}
		return nil
	})
	if attempt != nil {
		attempt.Outcome = outcome
		l.history.add(e, *attempt)
	}
}

func (l *Lists) step(ctx context.Context, t *txn.Txn, a *check.Transaction, random *rand.Rand) error {
	k := random.IntN(l.Keys)
	kind := random.IntN(7)
	weak := l.Isolation != kvpb.Serializable
	if weak && kind == 4 {
		kind = 5
	}
	switch kind {
	case 0: // a scan over some lists
		to := min(k+1+random.IntN(4), l.Keys)
		for !keys.MayShareSpan(l.key(k), l.key(to-1)) {
			to--
		}
		direction := kvpb.Scan
		if random.IntN(2) == 0 {
			direction = kvpb.ReverseScan
		}
		r, err := t.Send(ctx, &txn.Batch{
			Requests: []kvpb.Request{{Kind: direction, Key: l.key(k), EndKey: keys.Next(l.key(to - 1))}},
		})
		if err != nil {
			return err
		}
		seen := map[string][]byte{}
		for _, row := range r[0].Rows {
			seen[string(row.Key)] = row.Value
		}
		for ; k < to; k++ {
			a.Operations = append(a.Operations, check.Operation{Key: k, List: decodeList(seen[string(l.key(k))])})
		}
		return nil
	case 1, 2: // a read
		value, err := get(ctx, t, l.key(k), kvpb.LockNone)
		if err != nil {
			return err
		}
		a.Operations = append(a.Operations, check.Operation{Key: k, List: decodeList(value)})
		return nil
	case 3: // an append that is rolled back
		s := t.Savepoint()
		var undone check.Transaction
		if err := l.append(ctx, t, &undone, k, kvpb.LockUpdate); err != nil {
			return err
		}
		return t.RollbackTo(ctx, s)
	case 4: // a conditional append
		value, err := get(ctx, t, l.key(k), kvpb.LockNone)
		if err != nil {
			return err
		}
		a.Operations = append(a.Operations, check.Operation{Key: k, List: decodeList(value)})
		element := l.elements.Add(1)
		_, err = t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.ConditionalPut, Key: l.key(k),
			Expected: value, Value: appendElement(value, element)}}})
		a.Operations = append(a.Operations, check.Operation{Key: k, Append: element})
		return err
	default:
		lock := kvpb.LockNone
		// The weaker levels prevent lost updates only if the read locks the row, as UPDATE does.
		if weak || random.IntN(2) == 0 {
			lock = kvpb.LockUpdate
		} else if random.IntN(4) == 0 {
			lock = kvpb.LockKeyShare // This lock does not keep the list from changing.
		}
		return l.append(ctx, t, a, k, lock)
	}
}

func (l *Lists) append(ctx context.Context, t *txn.Txn, a *check.Transaction, k int, lock kvpb.LockStrength) error {
	value, err := get(ctx, t, l.key(k), lock)
	if err != nil {
		return err
	}
	a.Operations = append(a.Operations, check.Operation{Key: k, List: decodeList(value)})
	element := l.elements.Add(1)
	a.Operations = append(a.Operations, check.Operation{Key: k, Append: element})
	return put(ctx, t, l.key(k), appendElement(value, element))
}

// Finish implements Workload.
func (l *Lists) Finish(ctx context.Context, e *Env) error {
	return e.must(ctx, func(ctx context.Context, t *txn.Txn) error {
		l.final = map[int][]int64{}
		for k := range l.Keys {
			value, err := get(ctx, t, l.key(k), kvpb.LockNone)
			if err != nil {
				return err
			}
			l.final[k] = decodeList(value)
		}
		return nil
	})
}

// Check implements Workload.
func (l *Lists) Check() *check.Anomaly { return check.Lists(l.history.all, l.final, l.level()) }

// Operations implements Workload.
func (l *Lists) Operations() int { return l.history.len() }
