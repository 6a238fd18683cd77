package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/sim/check"
	"github.com/cairndb/cairn/txn"
)

// Queue is a workload of a job queue whose workers use SKIP LOCKED. Jobs have random priorities, so they are inserted
// among the deleted ones. Every job must be taken exactly once, or be left at the end.
type Queue struct {
	jobs  atomic.Int64
	added history[queueEvent]
	taken history[queueEvent]
	left  []kvpb.KeyValue
}

type queueEvent struct {
	job     int64
	outcome check.Outcome
}

// Name implements Workload.
func (*Queue) Name() string { return "queue" }

// Setup implements Workload.
func (*Queue) Setup(context.Context, *Env) error { return nil }

var queuePrefix = key("queue/")

// SplitKeys implements Workload.
func (*Queue) SplitKeys() [][]byte { return [][]byte{key("queue/3"), key("queue/6")} }

// Operate implements Workload.
func (w *Queue) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id, eager: random.IntN(8) == 0}
	var jobs []int64
	record, operation := &w.taken, func(ctx context.Context, t *txn.Txn) (err error) {
		jobs, err = takeJobs(ctx, t, random)
		return err
	}
	if random.IntN(2) == 0 {
		jobs = []int64{w.jobs.Add(1), w.jobs.Add(1)}
		priorities := []int{random.IntN(1000), random.IntN(1000)}
		record, operation = &w.added, func(ctx context.Context, t *txn.Txn) (err error) {
			for i := 0; i < len(jobs) && err == nil; i++ {
				err = put(ctx, t, key(fmt.Sprintf("queue/%03d/%d", priorities[i], jobs[i])), encode(jobs[i]))
			}
			return err
		}
	}
	levels := []kvpb.Isolation{kvpb.Serializable, kvpb.ReadCommitted}
	outcome, _ := c.transact(ctx, txn.Options{Isolation: levels[random.IntN(2)]}, operation)
	for _, job := range jobs {
		record.add(e, queueEvent{job, outcome})
	}
}

// takeJobs deletes a few jobs from either end of the queue. It locks them either in the scan or afterwards.
func takeJobs(ctx context.Context, t *txn.Txn, random *rand.Rand) (jobs []int64, _ error) {
	var candidates txn.Candidates
	send := func(q kvpb.Request) (kvpb.Response, error) {
		b := &txn.Batch{Requests: []kvpb.Request{q}, Wait: kvpb.WaitSkip, Candidates: &candidates, MaxKeys: 3}
		responses, err := t.Send(ctx, b)
		if err != nil {
			return kvpb.Response{}, err
		}
		return responses[0], nil
	}
	t.BeginStatement()
	lock := []kvpb.LockStrength{kvpb.LockNone, kvpb.LockUpdate}[random.IntN(2)]
	kind := []kvpb.Kind{kvpb.Scan, kvpb.ReverseScan}[random.IntN(2)]
	found, err := send(kvpb.Request{Kind: kind, Key: queuePrefix, EndKey: keys.PrefixEnd(queuePrefix), Lock: lock})
	var deletions []kvpb.Request
	for i := 0; i < len(found.Rows) && err == nil; i++ {
		row, locked := found.Rows[i], kvpb.Response{Found: true}
		if linger(random); lock == kvpb.LockNone {
			locked, err = send(kvpb.Request{Kind: kvpb.Get, Key: row.Key, Lock: kvpb.LockUpdate})
		}
		if locked.Found {
			jobs = append(jobs, number(row.Value))
			deletions = append(deletions, kvpb.Request{Kind: kvpb.Delete, Key: row.Key})
		}
	}
	if candidates.Release(); err == nil {
		_, err = t.Send(ctx, &txn.Batch{Requests: deletions})
	}
	return jobs, err
}

// Finish implements Workload.
func (w *Queue) Finish(ctx context.Context, e *Env) error {
	return e.must(ctx, func(ctx context.Context, t *txn.Txn) (err error) {
		w.left, err = scan(ctx, t, queuePrefix)
		return err
	})
}

// Check implements Workload.
func (w *Queue) Check() *check.Anomaly {
	certain, possible := map[int64]int{}, map[int64]int{}
	for _, row := range w.left {
		certain[number(row.Value)]++
	}
	for _, e := range w.taken.all {
		switch e.outcome {
		case check.Committed:
			certain[e.job]++
		case check.Unknown:
			possible[e.job]++
		}
	}
	for _, e := range w.added.all {
		if n := certain[e.job]; n > 1 || (n > 0 && e.outcome == check.Aborted) ||
			(n+possible[e.job] == 0 && e.outcome == check.Committed) {
			return &check.Anomaly{Name: "lost or duplicated job", Explanation: []string{
				fmt.Sprintf("job %d, whose insertion was %s, was taken or left %d times", e.job, e.outcome, n),
			}}
		}
	}
	return nil
}

// Operations implements Workload.
func (w *Queue) Operations() int { return w.added.len() + w.taken.len() }
