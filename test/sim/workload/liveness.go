package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/test/sim/check"
)

// Liveness is a workload of short SQL transactions and logins on all nodes, for check.Liveness. Its writes increment
// counters, so it also notices a commit that is reported as failed, or repeated by the server.
type Liveness struct {
	env      *Env
	sessions sessions
	requests history[check.Request]
	// increments counts the increments by the outcomes of their transactions.
	increments [check.Unknown + 1]atomic.Int64
	total      int64
}

// Each range has one counter that all clients share, and one for each client.
const (
	livenessRanges   = 6
	livenessCounters = 100 // per range
)

// Name implements Workload.
func (*Liveness) Name() string { return "liveness" }

// SplitKeys implements Workload.
func (*Liveness) SplitKeys() [][]byte { return nil }

// Setup implements Workload. It waits until the leases are spread, so that each fault strikes some.
func (w *Liveness) Setup(ctx context.Context, e *Env) error {
	w.env = e
	statements := []string{
		"CREATE TABLE counters (id INT PRIMARY KEY, n INT NOT NULL)",
		fmt.Sprintf("INSERT INTO counters SELECT generate_series(0, %d), 0", livenessRanges*livenessCounters),
	}
	for i := 1; i < livenessRanges; i++ {
		statements = append(statements, fmt.Sprintf("ALTER TABLE counters SPLIT AT VALUES (%d)", i*livenessCounters))
	}
	if err := e.exec(ctx, statements...); err != nil {
		return err
	}
	for {
		holders, err := e.numbers(ctx, "SELECT count(DISTINCT leaseholder) FROM cairn.ranges")
		time.Sleep(raftstore.LeaseDuration)
		if err != nil || holders[0] >= 3 {
			return err
		}
	}
}

// Operate implements Workload.
func (w *Liveness) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()
	c := &client{env: e, random: random, id: id, stays: true}
	if random.IntN(20) == 0 {
		w.sessions.drop(c)
	}
	var conn *pgx.Conn
	err := w.measure(c, check.Request{Text: "login"}, func() (err error) {
		conn, err = w.sessions.session(ctx, e, c)
		return err
	})
	if err != nil {
		time.Sleep(100 * time.Millisecond)
		return
	}
	statements, increments, uncontended := livenessTransaction(c)
	outcome := check.Aborted
	for i := 0; i < len(statements) && err == nil; i++ {
		err = w.measure(c, check.Request{Text: statements[i], Uncontended: uncontended}, func() error {
			_, err := conn.Exec(ctx, statements[i])
			return err
		})
		if i == len(statements)-1 {
			outcome = check.SQLOutcome(err)
		}
	}
	w.increments[outcome].Add(increments)
	if err != nil {
		w.sessions.drop(c)
	}
}

// livenessTransaction returns a random transaction.
func livenessTransaction(c *client) (statements []string, increments int64, uncontended bool) {
	increment := func(inRange, counter int) string {
		return fmt.Sprintf("UPDATE counters SET n = n + 1 WHERE id = %d", inRange*livenessCounters+counter)
	}
	const half = livenessRanges / 2
	switch c.random.IntN(6) {
	case 0:
		return []string{"SELECT sum(n) FROM counters WHERE id IN (0, 100, 200, 300, 400, 500)"}, 0, false
	case 1, 2:
		begin := []string{"BEGIN", "BEGIN ISOLATION LEVEL READ COMMITTED"}[c.random.IntN(2)]
		first, second := increment(c.random.IntN(half), 0), increment(half+c.random.IntN(half), 0)
		return []string{begin, first, second, "COMMIT"}, 2, false
	}
	return []string{increment(c.random.IntN(livenessRanges), 1+c.id)}, 1, true
}

// measure calls send and adds the request to the history.
func (w *Liveness) measure(c *client, r check.Request, send func() error) error {
	m, ready := c.machine(), make(chan bool, 1)
	askReadiness := func() {
		n := m.Node()
		ready <- n != nil && n.Health().Ready
	}
	r.Node, r.Begin, r.Forwards = m.Name, w.env.now(), c.forwards()
	overdue := time.AfterFunc(check.AnswerBound, askReadiness)
	err := send()
	if overdue.Stop() {
		askReadiness()
	}
	r.End, r.Ready = w.env.now(), <-ready
	if err != nil {
		r.Error, r.State = err.Error(), check.SQLState(err)
	}
	w.requests.add(w.env, r)
	return err
}

// Finish implements Workload.
func (w *Liveness) Finish(ctx context.Context, e *Env) error {
	w.sessions.close()
	sum, err := e.numbers(ctx, "SELECT sum(n) FROM counters")
	if err == nil {
		w.total = sum[0]
	}
	return err
}

// Check implements Workload.
func (w *Liveness) Check() *check.Anomaly {
	committed, unknown := w.increments[check.Committed].Load(), w.increments[check.Unknown].Load()
	if w.total < committed || w.total > committed+unknown {
		return &check.Anomaly{Name: "wrong count", Explanation: []string{
			fmt.Sprintf("the sum is %d after %d committed and %d unknown increments", w.total, committed, unknown),
		}}
	}
	return check.Liveness(len(w.env.Cluster.Machines()), w.env.Outages, w.requests.all)
}

// Operations implements Workload.
func (w *Liveness) Operations() int { return w.requests.len() }
