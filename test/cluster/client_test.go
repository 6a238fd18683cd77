//go:build integration

package cluster

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/wait"
	"github.com/cairndb/cairn/test/sim/check"
)

// transactionTimeout is the time after which a client gives up on a node that a fault has hit.
const transactionTimeout = 10 * time.Second

// client runs transactions on one connection at a time, usually to the same node.
type client struct {
	run    *run
	id     int
	random *rand.Rand
	conn   *pgx.Conn
	node   int // node that conn is connected to
}

// session returns the client's connection, and opens one if necessary.
//
// It uses real time to give up on a node, which the histories record as an abort.
func (c *client) session(ctx context.Context) (*pgx.Conn, error) {
	if c.conn != nil && !c.conn.IsClosed() {
		return c.conn, nil
	}
	c.node = c.id % len(c.run.cluster.Nodes)
	if c.random.IntN(5) == 0 {
		c.node = c.random.IntN(len(c.run.cluster.Nodes))
	}
	config, err := pgx.ParseConfig(c.run.cluster.Nodes[c.node].URL())
	if err != nil {
		return nil, err
	}
	// Test both the simple and the extended protocol.
	if c.random.IntN(3) == 0 {
		config.DefaultQueryExecMode = pgx.QueryExecModeSimpleProtocol
	}
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	c.conn, err = pgx.ConnectConfig(ctx, config)
	if err != nil {
		c.conn = nil
	}
	return c.conn, err
}

// drop closes the connection, without waiting for the network.
func (c *client) drop() {
	if c.conn == nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_ = c.conn.Close(ctx)
	c.conn = nil
}

// transact runs fn between begin and COMMIT. If begin is empty, fn must run one autocommit statement.
//
// It uses real time to give up on a node, which the histories record as an abort or an unknown outcome.
func (c *client) transact(begin string, fn func(context.Context, *pgx.Conn) error) check.Outcome {
	ctx, cancel := context.WithTimeout(context.Background(), transactionTimeout)
	defer cancel()
	conn, err := c.session(ctx)
	if err != nil {
		wait.Pause()
		return check.Aborted
	}
	started := c.run.now()
	outcome, err := attempt(ctx, conn, begin, fn)
	c.run.note(c, err)
	if err != nil && check.SQLState(err) == "" {
		c.drop()
	}
	if outcome == check.Committed {
		c.run.succeeded(success{client: c.id, node: c.node, Interval: check.Interval{Begin: started, End: c.run.now()}})
	}
	return outcome
}

// attempt implements transact on a given connection.
func attempt(
	ctx context.Context, conn *pgx.Conn, begin string, fn func(context.Context, *pgx.Conn) error,
) (check.Outcome, error) {
	if begin == "" {
		err := fn(ctx, conn)
		return check.SQLOutcome(err), err
	}
	_, err := conn.Exec(ctx, begin)
	if err == nil {
		err = fn(ctx, conn)
	}
	if err == nil {
		var tag pgconn.CommandTag
		if tag, err = conn.Exec(ctx, "COMMIT"); err == nil && tag.String() == "ROLLBACK" {
			return check.Aborted, nil
		}
		return check.SQLOutcome(err), err
	}
	// The transaction failed before or at COMMIT, so it is aborted.
	if check.SQLState(err) != "" {
		if _, rollback := conn.Exec(ctx, "ROLLBACK"); rollback != nil && check.SQLState(rollback) == "" {
			return check.Aborted, rollback
		}
	}
	return check.Aborted, err
}

// success is a transaction that was committed.
type success struct {
	client, node int
	check.Interval
}

// run is a cluster together with the results of its clients.
type run struct {
	cluster *Cluster
	began   time.Time

	mu        sync.Mutex
	successes []success      // guarded by mu
	errors    map[string]int // guarded by mu; by SQLSTATE, "" for lost connections
	wrong     []string       // guarded by mu; unexpected errors
}

// now returns the age of the run. It uses real time to order the operations of a history.
func (r *run) now() time.Duration { return time.Since(r.began) }

func (r *run) succeeded(s success) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.successes = append(r.successes, s)
}

// expected lists the SQLSTATEs that faults and concurrent clients can cause.
var expected = []string{
	// conflicts, an overdrawn account, and a concurrent insertion of the same key
	"", "40001", "40P01", "40003", "23514", "23505",
	"57P01", "57P02", "57P03", "57014", "53100", "08006", // a node that is stopping, starting or isolated; a full disk
}

// note records a client's error.
func (r *run) note(c *client, err error) {
	if err == nil {
		return
	}
	state := check.SQLState(err)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.errors[state]++
	if !slices.Contains(expected, state) && len(r.wrong) < 20 {
		r.wrong = append(r.wrong, fmt.Sprintf("client %d, node %d, at %s: %v", c.id, c.node, r.now(), err))
	}
}

// eventually runs fn on a connection to some node until it succeeds.
func (r *run) eventually(fn func(context.Context, *pgx.Conn) error) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), wait.Limit)
	defer cancel()
	attempts := 0
	wait.Poll(func() bool {
		var conn *pgx.Conn
		conn, err = pgx.Connect(ctx, r.cluster.Nodes[attempts%len(r.cluster.Nodes)].URL())
		attempts++
		if err == nil {
			err = fn(ctx, conn)
			_ = conn.Close(ctx)
		}
		return err == nil
	})
	return err
}

// commits returns the number of committed transactions.
func (r *run) commits() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.successes)
}

// exec runs idempotent statements, with retries.
func (r *run) exec(statements ...string) error {
	for _, statement := range statements {
		err := r.eventually(func(ctx context.Context, conn *pgx.Conn) error {
			_, err := conn.Exec(ctx, statement)
			if check.SQLState(err) == "42P07" { // An earlier attempt has succeeded.
				return nil
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("%s: %w", statement, err)
		}
	}
	return nil
}

// numbers returns the single column of a query.
func (r *run) numbers(query string) (all []int64, err error) {
	err = r.eventually(func(ctx context.Context, conn *pgx.Conn) error {
		rows, err := conn.Query(ctx, query)
		if err != nil {
			return err
		}
		all, err = pgx.CollectRows(rows, pgx.RowTo[int64])
		return err
	})
	return all, err
}
