package sim

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

func get(ctx context.Context, t *txn.Txn, key string, lock kvpb.LockStrength) ([]byte, error) {
	r, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: []byte(key), Lock: lock}}})
	if err != nil {
		return nil, err
	}
	return r[0].Value, nil
}

func put(ctx context.Context, t *txn.Txn, key string, value []byte) error {
	_, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Put, Key: []byte(key), Value: value}}})
	return err
}

// simulation is a cluster for scripted tests.
type simulation struct {
	*cluster.Cluster
	nodes []*member
}

// member is a node of a simulation.
type member struct {
	id     kvpb.NodeID
	router *kv.Router
	db     *txn.DB
}

func newSimulation(t testing.TB, nodes int, seed uint64) *simulation {
	s := &simulation{Cluster: cluster.Start(t, cluster.Options{Nodes: nodes, Seed: seed, Skewed: true})}
	for _, m := range s.Machines() {
		n := m.Node()
		s.nodes = append(s.nodes, &member{id: n.ID(), router: n.Router(), db: n.DB()})
	}
	return s
}

// simulate runs a test on a cluster in which the keys a… and b… are on different ranges.
func simulate(t *testing.T, nodes int, test func(ctx context.Context, t *testing.T, s *simulation)) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimulation(t, nodes, 1)
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
		defer cancel()
		if err := s.Split(ctx, []byte("\x04b")); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second) // Wait until the leases are spread.
		test(ctx, t, s)
	})
}

func TestWriteSkewDoesNotHappen(t *testing.T) {
	simulate(t, 1, func(ctx context.Context, t *testing.T, s *simulation) {
		db := s.nodes[0].db
		one, other := db.Begin(txn.Options{}), db.Begin(txn.Options{})
		for _, x := range []*txn.Txn{one, other} {
			for _, key := range []string{"\x04a", "\x04b"} {
				if _, err := get(ctx, x, key, kvpb.LockNone); err != nil {
					t.Fatal(err)
				}
			}
		}
		if err := put(ctx, one, "\x04a", []byte("1")); err != nil {
			t.Fatal(err)
		}
		if err := put(ctx, other, "\x04b", []byte("1")); err != nil {
			t.Fatal(err)
		}
		first, second := one.Commit(ctx), other.Commit(ctx)
		if first != nil || !txn.IsRetryable(second) {
			t.Fatalf("commits returned %v and %v", first, second)
		}
		if err := other.Rollback(ctx); err != nil {
			t.Fatal(err)
		}
	})
}

func TestDeadlocksAreBrokenSoon(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		simulate(t, nodes, func(ctx context.Context, t *testing.T, s *simulation) {
			names := []string{"\x04a", "\x04b", "\x04c"}
			var txns []*txn.Txn
			for i, key := range names {
				x := s.nodes[i%nodes].db.Begin(txn.Options{})
				time.Sleep(50 * time.Millisecond) // The ages must differ by more than the clock skew.
				if _, err := get(ctx, x, key, kvpb.LockUpdate); err != nil {
					t.Fatal(err)
				}
				txns = append(txns, x)
			}
			began := time.Now()
			var failures [3]error
			var running sync.WaitGroup
			for i, x := range txns {
				running.Go(func() {
					_, failures[i] = get(ctx, x, names[(i+1)%3], kvpb.LockUpdate)
					if failures[i] == nil {
						failures[i] = x.Commit(ctx)
					} else if err := x.Rollback(ctx); err != nil {
						t.Error(err)
					}
				})
			}
			running.Wait()
			took := time.Since(began)
			t.Logf("%d nodes: %s", nodes, took)
			if took > time.Second {
				t.Errorf("the deadlock lasted %s", took)
			}
			if failures[0] != nil || failures[1] != nil {
				t.Errorf("the older transactions failed: %v, %v", failures[0], failures[1])
			}
			if aborted, ok := errors.AsType[*kvpb.TransactionAbortedError](failures[2]); !ok ||
				aborted.Reason != kvpb.AbortDeadlock {
				t.Errorf("the youngest got %v", failures[2])
			}
		})
	}
}

// TestFirstTransactionsAfterARestart checks that a transaction is not aborted because its own request has made a range
// acquire its lease.
func TestFirstTransactionsAfterARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := startForRoundTrips(t)
		for _, m := range c.Machines() {
			m.Kill()
		}
		c.Heal()
		c.Await("the first node serves", func(context.Context) bool { return c.Machines()[0].Node() != nil })
		s := connectTo(t, c, 0)
		for _, first := range []string{"LOCK TABLE b", "UPDATE c SET v = 0 WHERE k = 1", "TRUNCATE d"} {
			s.rows("BEGIN ISOLATION LEVEL READ COMMITTED")
			s.rows(first)
			s.rows("UPDATE a SET v = 0 WHERE k = 1")
			s.rows("COMMIT")
		}
	})
}
