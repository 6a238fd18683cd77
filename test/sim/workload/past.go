package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/sim/check"
	"github.com/cairndb/cairn/txn"
)

// Past is a workload of writes to one or two keys and historical reads of all keys, which followers may serve. Some
// keys are rarely written, so their range quiesces and uses the side transport.
type Past struct {
	values  atomic.Int64
	began   hlc.Timestamp
	writes  history[check.PastWrite]
	reads   history[check.PastRead]
	refused atomic.Int64
}

const (
	pastKeys = 8
	// pastReach is the maximum age of a read. It covers timestamps on both sides of the closed timestamp.
	pastReach = 8 * time.Second
)

// Name implements Workload.
func (*Past) Name() string { return "historical reads" }

func pastKey(k int) []byte { return key(fmt.Sprintf("past/%d", k)) }

// SplitKeys implements Workload.
func (*Past) SplitKeys() [][]byte { return [][]byte{pastKey(2), pastKey(4), pastKey(6)} }

// Setup implements Workload.
func (w *Past) Setup(_ context.Context, e *Env) error {
	for _, m := range e.Cluster.Machines() {
		if n := m.Node(); n != nil {
			w.began = w.began.Max(n.DB().Clock().Now())
		}
	}
	return nil
}

// Operate implements Workload.
func (w *Past) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id, eager: random.IntN(3) == 0}
	if random.IntN(2) == 0 {
		w.read(ctx, c, time.Duration(random.Int64N(int64(pastReach))))
		return
	}
	// The first keys are written frequently and the last ones rarely.
	k := random.IntN(1 + random.IntN(pastKeys))
	write := check.PastWrite{Keys: []int{k}, Value: w.values.Add(1)}
	if other := random.IntN(pastKeys / 2); other != k && random.IntN(2) == 0 {
		write.Keys = append(write.Keys, other)
	}
	var t *txn.Txn
	write.Outcome, t = c.transact(ctx, txn.Options{}, func(ctx context.Context, t *txn.Txn) error {
		for _, k := range write.Keys {
			if err := put(ctx, t, pastKey(k), encode(write.Value)); err != nil {
				return err
			}
			linger(random)
		}
		return nil
	})
	if write.Outcome == check.Committed {
		write.At = t.CommitTimestamp()
	}
	w.writes.add(e, write)
}

// read reads all keys at the given age.
func (w *Past) read(ctx context.Context, c *client, ago time.Duration) {
	r := check.PastRead{Client: c.id}
	byScan := c.random.IntN(2) == 0
	err := c.machine().Do(false, func(db *txn.DB) error {
		r.At = db.Clock().Now().Add(-ago)
		if r.At.Less(w.began) {
			return nil
		}
		ctx, cancel := context.WithTimeout(ctx, operationTimeout)
		defer cancel()
		return db.Run(ctx, txn.Options{AsOf: r.At}, func(ctx context.Context, t *txn.Txn) (err error) {
			r.Values, err = w.valuesOf(ctx, t, byScan)
			return err
		})
	})
	if err != nil {
		w.refused.Add(1)
		time.Sleep(20 * time.Millisecond)
	} else if r.Values != nil {
		w.reads.add(c.env, r)
	}
}

func (w *Past) valuesOf(ctx context.Context, t *txn.Txn, byScan bool) ([]int64, error) {
	values := make([]int64, pastKeys)
	if byScan {
		rows, err := scan(ctx, t, key("past/"))
		for _, row := range rows {
			values[int(row.Key[len(row.Key)-1]-'0')] = number(row.Value)
		}
		return values, err
	}
	for k := range values {
		value, err := get(ctx, t, pastKey(k), kvpb.LockNone)
		if err != nil {
			return nil, err
		}
		values[k] = number(value)
	}
	return values, nil
}

// Finish implements Workload. It reads the history of the whole run through every node.
func (w *Past) Finish(ctx context.Context, e *Env) error {
	// Wait for commits that their clients have abandoned.
	time.Sleep(operationTimeout)
	end := time.Since(e.Began) - operationTimeout
	for i, m := range e.Cluster.Machines() {
		if m.Removed() || m.Node() == nil {
			continue
		}
		c := &client{env: e, random: rand.New(rand.NewPCG(uint64(i), 5)), id: i}
		for at := time.Duration(0); at < end && ctx.Err() == nil; at += end/50 + time.Millisecond {
			w.read(ctx, c, operationTimeout+at)
		}
	}
	return ctx.Err()
}

// Check implements Workload.
func (w *Past) Check() *check.Anomaly { return check.Past(w.writes.all, w.reads.all) }

// Operations implements Workload.
func (w *Past) Operations() int { return w.writes.len() + w.reads.len() }
