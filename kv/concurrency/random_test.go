package concurrency

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
)

// TestRandomRequests makes random transactions acquire, wait for and release locks. It is driven by one goroutine from
// a seed, so a run can be reproduced. A model tracks the locks of every transaction, and the test checks these
// properties after each step:
//
//   - Mutual exclusion: no two transactions hold locks that conflict in PostgreSQL, unless locks were lost with the
//     lease.
//   - No lost wakeups: every waiter is blocked by a holder or by an earlier request.
//   - Fairness: no request overtakes an earlier, conflicting request for the same key, unless its transaction already
//     holds that lock.
//
// When all transactions have ended, the test checks that no request waits and that the lock table is empty.
func TestRandomRequests(t *testing.T) {
	for _, seed := range tier.Seeds(t, tier.Pick[uint64](40, 40, 1000)) {
		synctest.Test(t, func(t *testing.T) {
			m := newLockModel(t, seed)
			for range 400 {
				m.step()
				synctest.Wait()
				m.check()
			}
			m.endAll()
		})
		if t.Failed() {
			t.Fatalf("repeat with CAIRN_SEED=%d", seed)
		}
	}
}

const (
	modelTxns = 8
	modelKeys = 5
)

// lockModel is the test's model of the requests and locks.
type lockModel struct {
	t       *testing.T
	seed    uint64
	random  *rand.Rand
	m       *Manager
	txns    [modelTxns]*modelTxn
	arrival int
}

// modelTxn is a transaction with at most one request at a time.
type modelTxn struct {
	txn      *kvpb.Transaction
	held     map[string]map[kvpb.LockStrength]int32 // by key; sequence of the last locking read
	sequence int32
	request  *modelRequest
	ends     int
}

type modelRequest struct {
	key      string
	strength kvpb.LockStrength
	arrival  int
	cancel   context.CancelFunc
	done     chan error
	guard    *Guard
	granted  bool
}

func newLockModel(t *testing.T, seed uint64) *lockModel {
	m := &lockModel{t: t, seed: seed, random: rand.New(rand.NewPCG(seed, 7))}
	m.m = newManager(Config{Pusher: neverPushes{}})
	for i := range m.txns {
		m.txns[i] = &modelTxn{}
		m.renew(i)
	}
	return m
}

// neverPushes is a Pusher whose pushes never succeed. The model ends its transactions itself.
type neverPushes struct{}

func (neverPushes) Push(ctx context.Context, args *kvpb.PushArgs) (*kvpb.Transaction, error) {
	if args.Type == kvpb.PushTouch {
		return nil, &kvpb.TransactionPushError{}
	}
	<-ctx.Done()
	return nil, ctx.Err()
}

func (neverPushes) Resolve(context.Context, []kvpb.Span, *kvpb.Transaction, hlc.Timestamp) error {
	return nil
}

// renew replaces transaction i with a new transaction.
func (m *lockModel) renew(i int) {
	x := m.txns[i]
	x.ends++
	x.txn = &kvpb.Transaction{
		TxnMeta:       kvpb.TxnMeta{Key: []byte("anchor"), WriteTimestamp: at(10), MinTimestamp: at(10)},
		ReadTimestamp: at(10),
	}
	x.txn.ID = kvpb.TxnID{byte(i + 1), byte(x.ends), byte(x.ends >> 8)}
	x.held, x.sequence = map[string]map[kvpb.LockStrength]int32{}, 0
}

func (m *lockModel) step() {
	i := m.random.IntN(modelTxns)
	x := m.txns[i]
	switch {
	case x.request == nil && m.random.IntN(4) > 0:
		m.begin(x)
	case x.request == nil:
		if m.random.IntN(3) == 0 && x.sequence > 0 {
			m.release(x)
		} else {
			m.end(i)
		}
	case x.request.granted:
		m.take(x)
	case m.random.IntN(3) == 0:
		x.request.cancel() // a timeout, or a deadlock's victim
	default:
		time.Sleep(time.Duration(m.random.IntN(60)) * time.Millisecond)
	}
}

func (m *lockModel) begin(x *modelTxn) {
	m.arrival++
	ctx, cancel := context.WithCancel(context.Background())
	q := &modelRequest{
		key: fmt.Sprint("k", m.random.IntN(modelKeys)), strength: kvpb.LockStrength(1 + m.random.IntN(4)),
		arrival: m.arrival, cancel: cancel, done: make(chan error, 1),
	}
	x.request = q
	span := kvpb.Span{Key: []byte(q.key)}
	r := Request{Txn: x.txn, Timestamp: at(10), Locks: []LockAccess{{Span: span, Strength: q.strength}},
		Latches: []Latch{{Span: span, Write: true}}}
	if m.random.IntN(8) == 0 {
		r.Wait = kvpb.WaitError
	}
	go func() {
		g, err := m.m.Sequence(ctx, nil, r)
		q.guard = g
		q.done <- err
	}()
}

// settle records the requests that have been granted or have failed.
func (m *lockModel) settle() {
	var granted []*modelTxn
	defer func() {
		for _, x := range granted { // This runs after all failures have been recorded.
			m.checkGrant(x)
		}
	}()
	for _, x := range m.txns {
		q := x.request
		if q == nil || q.granted {
			continue
		}
		select {
		case err := <-q.done:
			if err == nil {
				q.granted = true
				granted = append(granted, x)
				continue
			}
			if !errors.Is(err, context.Canceled) && !errors.As(err, new(*kvpb.LockNotAvailableError)) {
				m.t.Errorf("seed %d: %v", m.seed, err)
			}
			q.cancel()
			x.request = nil
		default:
		}
	}
}

// checkGrant checks a request that has just been granted.
func (m *lockModel) checkGrant(x *modelTxn) {
	q := x.request
	for _, other := range m.txns {
		if other == x {
			continue
		}
		for held := range other.held[q.key] {
			if lockConflicts[q.strength][held] {
				m.t.Errorf("seed %d: %s goes on with strength %d beside %d", m.seed, q.key, q.strength, held)
			}
		}
		p := other.request
		if p != nil && p.key == q.key && p.arrival < q.arrival && lockConflicts[q.strength][p.strength] &&
			len(x.held[q.key]) == 0 {
			m.t.Errorf("seed %d: on %s a request overtook an earlier one", m.seed, q.key)
		}
	}
}

// take acquires the lock of a granted request and finishes the request.
func (m *lockModel) take(x *modelTxn) {
	q := x.request
	x.sequence++
	m.m.LockAcquired(&x.txn.TxnMeta, []byte(q.key), q.strength, x.sequence, false)
	if x.held[q.key] == nil {
		x.held[q.key] = map[kvpb.LockStrength]int32{}
	}
	x.held[q.key][q.strength] = x.sequence
	m.m.Finish(q.guard)
	q.cancel()
	x.request = nil
}

// release releases the most recently acquired locks, like a rollback to a savepoint.
func (m *lockModel) release(x *modelTxn) {
	released := kvpb.SequenceRange{Start: 1 + m.random.Int32N(x.sequence), End: x.sequence}
	x.sequence++
	for key, held := range x.held {
		for strength, sequence := range held {
			if sequence >= released.Start && m.firstTaken(x, key, strength) >= released.Start {
				delete(held, strength)
			}
		}
		if len(held) == 0 {
			delete(x.held, key)
		}
	}
	m.m.LocksResolved(&kvpb.ResolveArgs{Txn: x.txn.TxnMeta, Released: released},
		kvpb.Span{Key: []byte("k"), EndKey: []byte("l")})
}

// firstTaken returns the sequence number at which the lock table says that a strength was first acquired.
func (m *lockModel) firstTaken(x *modelTxn, key string, strength kvpb.LockStrength) int32 {
	m.m.mu.Lock()
	defer m.m.mu.Unlock()
	if l := m.m.table.get([]byte(key)); l != nil {
		if h := l.holder(x.txn.ID); h != nil {
			return h.taken[strength-1].first - 1
		}
	}
	return 0
}

func (m *lockModel) end(i int) {
	x := m.txns[i]
	args := &kvpb.ResolveArgs{Txn: x.txn.TxnMeta, Status: kvpb.Committed}
	m.m.LocksResolved(args, kvpb.Span{Key: []byte("k"), EndKey: []byte("l")})
	m.renew(i)
}

// check compares the lock table with the model and looks for waiters that are not blocked.
func (m *lockModel) check() {
	m.settle()
	for _, l := range m.m.Waiting(1000) {
		for _, h := range l.Holders {
			x := m.txns[h.Txn.ID[0]-1]
			strongest := kvpb.LockNone
			for strength := range x.held[string(l.Key)] {
				strongest = max(strongest, strength)
			}
			if x.txn.ID != h.Txn.ID || strongest != h.Strength {
				m.t.Errorf("seed %d: %s is held by %s with strength %d, not %d", m.seed, l.Key, h.Txn.ID.Short(),
					h.Strength, strongest)
			}
		}
		for _, w := range l.Waiters {
			if !w.Since.IsZero() && len(w.BlockedBy) == 0 {
				m.t.Errorf("seed %d: on %s a request waits although it is not blocked", m.seed, l.Key)
			}
		}
	}
	for _, x := range m.txns {
		for key := range x.held {
			if held, _ := m.m.HeldBy(x.txn.ID, kvpb.Span{Key: []byte(key)}, 1); len(held) == 0 {
				m.t.Errorf("seed %d: the lock on %s is lost", m.seed, key)
			}
		}
	}
}

// endAll ends the transactions one by one. Every waiter must then proceed.
func (m *lockModel) endAll() {
	for rounds := 0; rounds < 10*modelTxns; rounds++ {
		busy := false
		for i, x := range m.txns {
			switch {
			case x.request != nil && x.request.granted:
				m.take(x)
				m.end(i)
			case x.request == nil:
				m.end(i)
			case len(x.held) > 0 && rounds > modelTxns:
				x.request.cancel() // The request may be deadlocked.
			}
			synctest.Wait()
			m.check()
			busy = busy || x.request != nil
		}
		if !busy {
			break
		}
	}
	for _, x := range m.txns {
		if x.request != nil {
			m.t.Errorf("seed %d: a request for %s never ends", m.seed, x.request.key)
			x.request.cancel()
		}
	}
	for i := range m.txns {
		m.end(i)
	}
	synctest.Wait()
	if left := m.m.Waiting(10); len(left) > 0 {
		m.t.Errorf("seed %d: %d locks are left", m.seed, len(left))
	}
}
