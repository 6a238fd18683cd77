package workload

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/sim/check"
	"github.com/cairndb/cairn/txn"
)

func number(value []byte) int64 {
	if len(value) != 8 {
		return 0
	}
	return int64(binary.BigEndian.Uint64(value))
}

func encode(n int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(n)) }

// Registers is a workload of reads, writes and compare-and-sets of single keys.
type Registers struct {
	Keys    int
	values  atomic.Int64
	history history[check.RegisterOperation]
}

// Name implements Workload.
func (*Registers) Name() string { return "registers" }

// Setup implements Workload.
func (*Registers) Setup(context.Context, *Env) error { return nil }

func registerKey(k int) []byte { return key(fmt.Sprintf("register/%03d", k)) }

// SplitKeys implements Workload.
func (w *Registers) SplitKeys() [][]byte { return [][]byte{registerKey(w.Keys / 2)} }

// Operate implements Workload.
func (w *Registers) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id}
	o := check.RegisterOperation{Client: id, Key: random.IntN(w.Keys), Kind: check.RegisterKind(random.IntN(3))}
	if o.Kind != check.Read {
		o.Value = w.values.Add(1)
	}
	target := o.Value
	o.Begin = e.now()
	o.Outcome, _ = c.transact(ctx, txn.Options{}, func(ctx context.Context, t *txn.Txn) error {
		k := registerKey(o.Key)
		o.Failed = false
		switch o.Kind {
		case check.Read:
			r, err := t.Send(ctx, &txn.Batch{Commit: true, Requests: []kvpb.Request{{Kind: kvpb.Get, Key: k}}})
			if err == nil {
				o.Value = number(r[0].Value)
			}
			return err
		case check.Write:
			_, err := t.Send(ctx, &txn.Batch{
				Commit: true, Requests: []kvpb.Request{{Kind: kvpb.Put, Key: k, Value: encode(target)}},
			})
			return err
		default:
			value, err := get(ctx, t, k, kvpb.LockNone)
			if err != nil {
				return err
			}
			// The expected value is the one that was just read.
			o.Value, o.Expected = target, number(value)
			linger(random)
			return put(ctx, t, k, encode(target))
		}
	})
	o.End = e.now()
	w.history.add(e, o)
}

// Finish implements Workload.
func (w *Registers) Finish(ctx context.Context, e *Env) error {
	for k := range w.Keys {
		o := check.RegisterOperation{Client: -1, Key: k, Kind: check.Read, Interval: check.Interval{Begin: e.now()}}
		err := e.must(ctx, func(ctx context.Context, t *txn.Txn) error {
			value, err := get(ctx, t, registerKey(k), kvpb.LockNone)
			o.Value = number(value)
			return err
		})
		if err != nil {
			return err
		}
		o.Client, o.End = 1000, e.now()
		w.history.add(e, o)
	}
	return nil
}

// Check implements Workload.
func (w *Registers) Check() *check.Anomaly { return check.Registers(w.history.all) }

// Operations implements Workload.
func (w *Registers) Operations() int { return w.history.len() }

// Bank is a workload of transfers between accounts and audits of all accounts.
type Bank struct {
	Accounts  int
	Isolation kvpb.Isolation
	reads     history[check.BankRead]
	transfers atomic.Int64
}

const startBalance = 100

// Name implements Workload.
func (*Bank) Name() string { return "bank" }

func accountKey(k int) []byte { return key(fmt.Sprintf("bank/%03d", k)) }

// SplitKeys implements Workload.
func (w *Bank) SplitKeys() (all [][]byte) {
	for k := 2; k < w.Accounts; k += 2 {
		all = append(all, accountKey(k))
	}
	return all
}

// Setup implements Workload.
func (w *Bank) Setup(ctx context.Context, e *Env) error {
	return e.must(ctx, func(ctx context.Context, t *txn.Txn) error {
		for k := range w.Accounts {
			if err := put(ctx, t, accountKey(k), encode(startBalance)); err != nil {
				return err
			}
		}
		return nil
	})
}

// Operate implements Workload.
func (w *Bank) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id, eager: random.IntN(3) == 0}
	if random.IntN(3) == 0 {
		w.audit(ctx, c)
		return
	}
	from, to := random.IntN(w.Accounts), random.IntN(w.Accounts)
	amount := 1 + random.Int64N(5)
	locks := random.IntN(2) == 0
	c.transact(ctx, txn.Options{Isolation: w.Isolation}, func(ctx context.Context, t *txn.Txn) error {
		if from == to {
			return nil
		}
		lock := kvpb.LockNone
		if locks {
			lock = kvpb.LockUpdate
		}
		one, err := get(ctx, t, accountKey(from), lock)
		if err != nil {
			return err
		}
		other, err := get(ctx, t, accountKey(to), lock)
		if err != nil || number(one) < amount {
			return err
		}
		linger(random)
		if err := put(ctx, t, accountKey(from), encode(number(one)-amount)); err != nil {
			return err
		}
		return put(ctx, t, accountKey(to), encode(number(other)+amount))
	})
	w.transfers.Add(1)
}

func (w *Bank) audit(ctx context.Context, c *client) {
	read := check.BankRead{Client: c.id}
	byScan := c.random.IntN(2) == 0
	outcome, _ := c.transact(ctx, txn.Options{Isolation: w.Isolation},
		func(ctx context.Context, t *txn.Txn) (err error) {
			read.Balances, err = w.balances(ctx, t, byScan)
			return err
		})
	if outcome == check.Committed {
		w.reads.add(c.env, read)
	}
}

func (w *Bank) balances(ctx context.Context, t *txn.Txn, byScan bool) (all []int64, err error) {
	if byScan {
		rows, err := scan(ctx, t, key("bank/"))
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			all = append(all, number(row.Value))
		}
		return all, nil
	}
	for k := range w.Accounts {
		value, err := get(ctx, t, accountKey(k), kvpb.LockNone)
		if err != nil {
			return nil, err
		}
		all = append(all, number(value))
	}
	return all, nil
}

// Finish implements Workload.
func (w *Bank) Finish(ctx context.Context, e *Env) error {
	for _, byScan := range []bool{false, true} {
		var read check.BankRead
		err := e.must(ctx, func(ctx context.Context, t *txn.Txn) (err error) {
			read.Balances, err = w.balances(ctx, t, byScan)
			return err
		})
		if err != nil {
			return err
		}
		w.reads.add(e, read)
	}
	return nil
}

// Check implements Workload.
func (w *Bank) Check() *check.Anomaly {
	return check.Bank(w.reads.all, int64(w.Accounts)*startBalance)
}

// Operations implements Workload.
func (w *Bank) Operations() int { return w.reads.len() + int(w.transfers.Load()) }

// Set is a workload that inserts elements as separate keys, rolls some of them back, and reads the whole set. It also
// increments a counter.
type Set struct {
	// OnlyCounter limits the workload to the counter.
	OnlyCounter bool

	elements   atomic.Int64
	insertions history[check.Insertion]
	reads      history[check.SetRead]
	final      []int64
	counts     history[check.Count]
	counter    int64
}

// Name implements Workload.
func (*Set) Name() string { return "set and counter" }

// Setup implements Workload.
func (*Set) Setup(context.Context, *Env) error { return nil }

func elementKey(element int64) []byte { return key(fmt.Sprintf("set/%06d", element*7919%100_000)) }

var counterKey = key("set-counter")

// SplitKeys implements Workload.
func (*Set) SplitKeys() [][]byte {
	return [][]byte{key("set/010000"), key("set/030000"), key("set/050000"), key("set/080000")}
}

var errUndo = errors.New("rolled back on purpose")

// Operate implements Workload.
func (w *Set) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id, eager: random.IntN(2) == 0}
	if w.OnlyCounter {
		w.count(ctx, c)
		return
	}
	switch random.IntN(8) {
	case 0:
		r := check.SetRead{Interval: check.Interval{Begin: e.now()}}
		outcome, _ := c.transact(ctx, txn.Options{}, func(ctx context.Context, t *txn.Txn) (err error) {
			r.Elements, err = w.elementsOf(ctx, t)
			return err
		})
		r.End = e.now()
		if outcome == check.Committed {
			w.reads.add(e, r)
		}
		return
	case 1, 2:
		w.count(ctx, c)
		return
	}
	// Insert several elements, so that the transaction spans several ranges.
	var batch []check.Insertion
	for range 1 + random.IntN(3) {
		batch = append(batch, check.Insertion{Element: w.elements.Add(1), Interval: check.Interval{Begin: e.now()}})
	}
	undo := random.IntN(5) == 0
	outcome, _ := c.transact(ctx, txn.Options{}, func(ctx context.Context, t *txn.Txn) error {
		for _, i := range batch {
			if err := put(ctx, t, elementKey(i.Element), encode(i.Element)); err != nil {
				return err
			}
		}
		linger(random)
		if undo {
			return errUndo
		}
		return nil
	})
	for i := range batch {
		batch[i].Outcome, batch[i].End = outcome, e.now()
	}
	w.insertions.add(e, batch...)
}

// count increments the counter without a transaction. Such a request must never be applied twice.
func (w *Set) count(ctx context.Context, c *client) {
	m := c.machine()
	var sent bool
	err := m.Do(false, func(db *txn.DB) error {
		ctx, cancel := context.WithTimeout(ctx, operationTimeout)
		defer cancel()
		sent = true
		_, err := db.NonTransactional().Send(ctx, &kvpb.BatchRequest{
			Requests: []kvpb.Request{kvpb.IncrementRequest(counterKey, 1)},
		})
		return err
	})
	outcome := outcomeOf(err)
	switch {
	case !sent:
		return
	case err != nil && errors.Is(err, context.DeadlineExceeded), errors.Is(err, cluster.ErrCrashed):
		outcome = check.Unknown
	}
	w.counts.add(c.env, check.Count{Delta: 1, Outcome: outcome})
}

func (w *Set) elementsOf(ctx context.Context, t *txn.Txn) (all []int64, err error) {
	rows, err := scan(ctx, t, key("set/"))
	for _, row := range rows {
		all = append(all, number(row.Value))
	}
	return all, err
}

// Finish implements Workload.
func (w *Set) Finish(ctx context.Context, e *Env) error {
	return e.must(ctx, func(ctx context.Context, t *txn.Txn) (err error) {
		if w.final, err = w.elementsOf(ctx, t); err != nil {
			return err
		}
		value, err := get(ctx, t, counterKey, kvpb.LockNone)
		w.counter = number(value)
		return err
	})
}

// Check implements Workload.
func (w *Set) Check() *check.Anomaly {
	if a := check.Set(w.insertions.all, w.reads.all, w.final); a != nil {
		return a
	}
	return check.Counter(w.counts.all, w.counter)
}

// Operations implements Workload.
func (w *Set) Operations() int { return w.insertions.len() + w.reads.len() + w.counts.len() }

// Order combines three workloads that check the order in which writes become visible. See check.Monotonic,
// check.Sequential and check.LongFork.
type Order struct {
	trailSeq, forkSeq atomic.Int64
	steps             history[check.Step]
	reverseReads      history[check.ReverseRead]
	observations      map[int64]*history[check.Observation] // by group
	final             []int64
}

// Name implements Workload.
func (*Order) Name() string { return "monotonic, sequential, long fork" }

// Setup implements Workload.
func (w *Order) Setup(context.Context, *Env) error {
	w.observations = map[int64]*history[check.Observation]{}
	for g := range int64(forkGroups) {
		w.observations[g] = &history[check.Observation]{}
	}
	return nil
}

const (
	monotonicKeys = 5
	trailLength   = 4
	forkGroups    = 400
	forkKeys      = 3
)

func monotonicKey(k int) []byte      { return key(fmt.Sprintf("order/a%03d", k)) }
func trailKey(n int64, i int) []byte { return key(fmt.Sprintf("order/b%d/%05d", i, n)) }
func forkKey(g int64, i int) []byte  { return key(fmt.Sprintf("order/c%d/%05d", i, g)) }

// SplitKeys implements Workload.
func (*Order) SplitKeys() [][]byte {
	return [][]byte{
		key("order/a002"), key("order/b"), key("order/b1"), key("order/b2"), key("order/c"), key("order/c1"),
		key("order/c2"),
	}
}

// Operate implements Workload.
func (w *Order) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id, eager: random.IntN(3) == 0}
	switch random.IntN(3) {
	case 0:
		w.monotonic(ctx, c)
	case 1:
		w.sequential(ctx, c)
	default:
		w.longFork(ctx, c)
	}
}

func (w *Order) monotonic(ctx context.Context, c *client) {
	var s check.Step
	var t *txn.Txn
	to := c.random.IntN(monotonicKeys)
	s.Outcome, t = c.transact(ctx, txn.Options{}, func(ctx context.Context, t *txn.Txn) error {
		s.Value = 0
		for k := range monotonicKeys {
			value, err := get(ctx, t, monotonicKey(k), kvpb.LockNone)
			if err != nil {
				return err
			}
			for _, v := range decodeList(value) {
				s.Value = max(s.Value, v)
			}
		}
		s.Value++
		value, err := get(ctx, t, monotonicKey(to), kvpb.LockNone)
		if err != nil {
			return err
		}
		return put(ctx, t, monotonicKey(to), appendElement(value, s.Value))
	})
	if s.Outcome == check.Committed {
		s.At = t.CommitTimestamp()
	}
	w.steps.add(c.env, s)
}

func (w *Order) sequential(ctx context.Context, c *client) {
	if c.random.IntN(2) == 0 {
		n := w.trailSeq.Add(1)
		for i := range trailLength {
			outcome, _ := c.transact(ctx, txn.Options{}, func(ctx context.Context, t *txn.Txn) error {
				return put(ctx, t, trailKey(n, i), encode(1))
			})
			if outcome != check.Committed {
				return
			}
		}
		return
	}
	latest := w.trailSeq.Load()
	if latest == 0 {
		return
	}
	n := latest - c.random.Int64N(min(latest, 3))
	var reverseRead check.ReverseRead
	for i := trailLength - 1; i >= 0; i-- {
		var there bool
		outcome, _ := c.transact(ctx, txn.Options{}, func(ctx context.Context, t *txn.Txn) error {
			value, err := get(ctx, t, trailKey(n, i), kvpb.LockNone)
			there = value != nil
			return err
		})
		if outcome != check.Committed {
			return
		}
		reverseRead.Seen = append(reverseRead.Seen, there)
	}
	w.reverseReads.add(c.env, reverseRead)
}

func (w *Order) longFork(ctx context.Context, c *client) {
	g := w.forkSeq.Load() / (4 * forkKeys)
	if g >= forkGroups {
		time.Sleep(10 * time.Millisecond)
		return
	}
	n := w.forkSeq.Add(1)
	if n%4 == 0 {
		c.transact(ctx, txn.Options{}, func(ctx context.Context, t *txn.Txn) error {
			return put(ctx, t, forkKey(g, int(n/4)%forkKeys), encode(1))
		})
		return
	}
	p := check.Observation{Client: c.id}
	outcome, _ := c.transact(ctx, txn.Options{}, func(ctx context.Context, t *txn.Txn) error {
		p.Seen = make([]bool, forkKeys)
		for _, i := range c.random.Perm(forkKeys) {
			value, err := get(ctx, t, forkKey(g, i), kvpb.LockNone)
			if err != nil {
				return err
			}
			p.Seen[i] = value != nil
		}
		return nil
	})
	if outcome == check.Committed {
		w.observations[g].add(c.env, p)
	}
}

// Finish implements Workload.
func (w *Order) Finish(ctx context.Context, e *Env) error {
	return e.must(ctx, func(ctx context.Context, t *txn.Txn) error {
		w.final = nil
		for k := range monotonicKeys {
			value, err := get(ctx, t, monotonicKey(k), kvpb.LockNone)
			if err != nil {
				return err
			}
			w.final = append(w.final, decodeList(value)...)
		}
		return nil
	})
}

// Check implements Workload.
func (w *Order) Check() *check.Anomaly {
	if a := check.Monotonic(w.steps.all, w.final); a != nil {
		return a
	}
	if a := check.Sequential(w.reverseReads.all); a != nil {
		return a
	}
	for _, p := range w.observations {
		if a := check.LongFork(p.all); a != nil {
			return a
		}
	}
	return nil
}

// Operations implements Workload.
func (w *Order) Operations() int {
	n := w.steps.len() + w.reverseReads.len()
	for _, p := range w.observations {
		n += p.len()
	}
	return n
}
