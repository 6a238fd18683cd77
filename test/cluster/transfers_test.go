//go:build integration

package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/wait"
)

// transfers are clients that move money between accounts in multi-statement transactions and record the outcome of
// each.
type transfers struct {
	accounts int
	stop     chan struct{}
	done     sync.WaitGroup

	mu        sync.Mutex
	next      int64
	committed map[int64]bool // by transfer ID
	unknown   map[int64]bool
	refused   map[int64]bool // failed with a retryable error
	codes     map[string]int
}

const startBalance = 1000

// startTransfers creates the accounts and starts clients on each node.
func startTransfers(t *testing.T, accounts, clients int, nodes ...*Node) *transfers {
	t.Helper()
	x := &transfers{
		accounts: accounts, stop: make(chan struct{}), committed: map[int64]bool{}, unknown: map[int64]bool{},
		refused: map[int64]bool{}, codes: map[string]int{},
	}
	_, err := nodes[0].Connect(t).Exec(context.Background(), fmt.Sprintf(`
		CREATE TABLE accounts (id INT PRIMARY KEY, balance INT NOT NULL);
		CREATE TABLE moves (id BIGINT, amount INT NOT NULL);
		INSERT INTO accounts SELECT n, %d FROM generate_series(1, %d) AS n`, startBalance, accounts))
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes {
		for range clients {
			x.done.Go(func() { x.run(n) })
		}
	}
	return x
}

func (x *transfers) run(n *Node) {
	ctx := context.Background()
	var conn *pgx.Conn
	defer func() {
		if conn != nil {
			conn.Close(ctx)
		}
	}()
	for {
		select {
		case <-x.stop:
			return
		default:
		}
		if conn == nil || conn.IsClosed() {
			c, err := pgx.Connect(ctx, n.URL())
			if err != nil {
				wait.Pause()
				continue
			}
			conn = c
		}
		x.mu.Lock()
		x.next++
		id := x.next
		x.mu.Unlock()
		attempt, cancel := context.WithTimeout(ctx, wait.Limit)
		committing, err := x.transfer(attempt, conn, id)
		cancel()
		x.note(n, id, committing, err)
		if err != nil && !conn.IsClosed() {
			if _, err := conn.Exec(ctx, "ROLLBACK"); err != nil {
				conn.Close(ctx)
			}
		}
	}
}

// transfer runs one transfer. committing reports whether COMMIT was sent.
func (x *transfers) transfer(ctx context.Context, conn *pgx.Conn, id int64) (committing bool, err error) {
	from, to, amount := rand.IntN(x.accounts)+1, rand.IntN(x.accounts)+1, rand.IntN(20)-10
	for _, s := range []struct {
		sql       string
		arguments []any
	}{
		{"BEGIN", nil},
		{"UPDATE accounts SET balance = balance - $2 WHERE id = $1", []any{from, amount}},
		{"UPDATE accounts SET balance = balance + $2 WHERE id = $1", []any{to, amount}},
		{"INSERT INTO moves (id, amount) VALUES ($1, $2)", []any{id, amount}},
		{"COMMIT", nil},
	} {
		committing = s.sql == "COMMIT"
		if _, err := conn.Exec(ctx, s.sql, s.arguments...); err != nil {
			return committing, fmt.Errorf("%s: %w", s.sql, err)
		}
	}
	return true, nil
}

func (x *transfers) note(n *Node, id int64, committing bool, err error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if err == nil {
		x.committed[id] = true
		return
	}
	pgErr, ok := errors.AsType[*pgconn.PgError](err)
	switch {
	case !ok:
		x.codes["connection lost"]++
	default:
		x.codes[pgErr.Code+" "+pgErr.Message]++
	}
	switch {
	case ok && pgErr.Code != "40003" && pgErr.Code[:2] != "57", !committing:
		x.refused[id] = true
	default:
		x.unknown[id] = true
	}
}

func (x *transfers) count() int {
	x.mu.Lock()
	defer x.mu.Unlock()
	return len(x.committed)
}

func (x *transfers) waitFor(t *testing.T, more int) {
	t.Helper()
	target := x.count() + more
	wait.Until(t, "more committed transfers", func() bool { return x.count() >= target })
}

// expectOnlyConflicts fails the test if clients have received errors other than conflicts.
func (x *transfers) expectOnlyConflicts(t *testing.T) {
	t.Helper()
	x.mu.Lock()
	defer x.mu.Unlock()
	for code, times := range x.codes {
		if !strings.HasPrefix(code, "40001") && !strings.HasPrefix(code, "40P01") {
			t.Errorf("clients got %q %d times", code, times)
		}
	}
}

// verify stops the clients and checks that the stored transfers match the outcomes that the clients saw.
func (x *transfers) verify(t *testing.T, through *Node) {
	t.Helper()
	close(x.stop)
	x.done.Wait()
	ctx := context.Background()
	conn := through.Connect(t)
	rows, err := conn.Query(ctx, "SELECT id, count(*) FROM moves GROUP BY id")
	if err != nil {
		t.Fatal(err)
	}
	there := map[int64]int64{}
	var id, times int64
	if _, err := pgx.ForEachRow(rows, []any{&id, &times}, func() error { there[id] = times; return nil }); err != nil {
		t.Fatal(err)
	}
	for id := range x.committed {
		if there[id] != 1 {
			t.Errorf("transfer %d was acknowledged and is there %d times", id, there[id])
		}
	}
	for id := range x.refused {
		if there[id] != 0 {
			t.Errorf("transfer %d was refused and is there %d times", id, there[id])
		}
	}
	for id := range x.unknown {
		if there[id] > 1 {
			t.Errorf("transfer %d is there %d times", id, there[id])
		}
	}
	var sum int64
	if err := conn.QueryRow(ctx, "SELECT sum(balance) FROM accounts").Scan(&sum); err != nil ||
		sum != int64(x.accounts)*startBalance {
		t.Errorf("the accounts' sum is %d, %v", sum, err)
	}
	t.Logf("%d transfers acknowledged, %d refused, %d with unknown outcome; errors %v",
		len(x.committed), len(x.refused), len(x.unknown), x.codes)
}

// TestTransfersSurviveTheLossOfANode kills the leaseholder of all ranges in the middle of transactions, including those
// of its own clients.
func TestTransfersSurviveTheLossOfANode(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	c.WaitReplicated(t)
	c.holdLease(t, c.Nodes[0])
	x := startTransfers(t, 20, 2, c.Nodes...)
	for lost := range 2 {
		c.holdLease(t, c.Nodes[lost])
		x.waitFor(t, 200)
		c.Nodes[lost].Kill(t)
		x.waitFor(t, 200)
		c.Nodes[lost].Start(t)
		c.Nodes[lost].WaitReady(t)
	}
	x.waitFor(t, 200)
	x.verify(t, c.Nodes[0])
	for code := range x.codes {
		switch code[:5] {
		case "40001", "40003", "40P01", "conne":
		default:
			t.Errorf("clients got %q", code)
		}
	}
}

// TestDrainCostsOtherClientsNothing checks that a node transfers its leases on SIGTERM, so that clients of the other
// nodes see no errors.
func TestDrainCostsOtherClientsNothing(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	c.WaitReplicated(t)
	x := startTransfers(t, 1000, 2, c.Nodes[1], c.Nodes[2])
	for range 3 {
		c.holdLease(t, c.Nodes[0])
		x.waitFor(t, 100)
		c.Nodes[0].stop(t)
		if code := c.Nodes[0].ExitCode(); code != 0 {
			t.Errorf("exit code %d", code)
		}
		x.waitFor(t, 100)
		c.Nodes[0].Start(t)
		c.Nodes[0].WaitReady(t)
	}
	x.verify(t, c.Nodes[0])
	x.expectOnlyConflicts(t)
}

// TestSplitsUnderWrites splits a table during transactions, and kills a node once the leases are spread over all nodes.
func TestSplitsUnderWrites(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	c.WaitReplicated(t)
	x := startTransfers(t, 100, 2, c.Nodes...)
	conn := c.Nodes[1].Connect(t)
	for at := 10; at <= 90; at += 10 {
		if _, err := conn.Exec(
			context.Background(), fmt.Sprintf("ALTER TABLE accounts SPLIT AT VALUES (%d)", at),
		); err != nil {
			t.Errorf("split at %d: %v", at, err)
		}
		x.waitFor(t, 20)
	}
	x.expectOnlyConflicts(t)
	c.WaitReplicated(t)
	if ranges, _ := c.Nodes[2].Metric("cairn_replicas"); ranges < 10 {
		t.Errorf("%v ranges after 9 splits", ranges)
	}
	x.waitFor(t, 100)
	c.Nodes[2].Kill(t)
	x.waitFor(t, 100)
	c.Nodes[2].Start(t)
	c.Nodes[2].WaitReady(t)
	x.waitFor(t, 100)
	x.verify(t, c.Nodes[2])
}
