package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/sim/check"
)

// Outcomes checks pg_xact_status. Each transaction inserts its own ID, while the clients of other nodes ask about it.
// Every answer but "in progress" must agree with the rows that exist in the end.
type Outcomes struct {
	sessions sessions
	latest   [8]atomic.Int64 // the IDs of the clients' latest transactions
	begun    history[int64]
	answers  history[statusAnswer]
	rows     []int64
}

type statusAnswer struct {
	ID     int64
	Status string
}

// Name implements Workload.
func (*Outcomes) Name() string { return "outcomes" }

// SplitKeys implements Workload.
func (*Outcomes) SplitKeys() [][]byte { return nil }

// Setup implements Workload.
func (*Outcomes) Setup(ctx context.Context, e *Env) error {
	return e.exec(ctx, "CREATE TABLE outcomes (id bigint PRIMARY KEY)")
}

// Operate implements Workload. Half of the clients only ask, because pg_current_xact_id waits for a failed node.
func (w *Outcomes) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id}
	if id%2 == 1 {
		w.ask(ctx, c, w.latest[random.IntN(len(w.latest))].Load())
		return
	}
	var xid int64
	outcome, _ := w.sessions.run(ctx, e, c, beginAnyLevel(random), func(ctx context.Context, conn *pgx.Conn) error {
		row := conn.QueryRow(ctx, "INSERT INTO outcomes VALUES (txid_current()) RETURNING id")
		if err := row.Scan(&xid); err != nil {
			return err
		}
		w.begun.add(e, xid)
		w.latest[id/2%len(w.latest)].Store(xid)
		if random.IntN(8) == 0 {
			e.Cluster.Sleep(5 * time.Second)
		}
		_, err := conn.Exec(ctx, "SELECT 1 / $1", random.IntN(6))
		return err
	})
	if w.ask(ctx, c, xid) == "in progress" && outcome == check.Committed {
		w.answers.add(e, statusAnswer{xid, "in progress after its commit"})
	}
}

// ask records and returns the status of a transaction, or returns "" if there is no answer.
func (w *Outcomes) ask(ctx context.Context, c *client, xid int64) (status string) {
	if xid == 0 {
		return ""
	}
	_, err := w.sessions.run(ctx, c.env, c, "", func(ctx context.Context, conn *pgx.Conn) error {
		return conn.QueryRow(ctx, "SELECT coalesce(txid_status($1), 'null')", xid).Scan(&status)
	})
	if err != nil {
		return ""
	}
	w.answers.add(c.env, statusAnswer{xid, status})
	return status
}

// Finish implements Workload. It waits until no transaction is in progress.
func (w *Outcomes) Finish(ctx context.Context, e *Env) (err error) {
	w.sessions.close()
	defer w.sessions.close()
	c := &client{env: e, random: rand.New(rand.NewPCG(e.Cluster.Seed(), 0))}
	for _, xid := range w.begun.all {
		for slices.Contains([]string{"", "in progress"}, w.ask(ctx, c, xid)) {
			if ctx.Err() != nil {
				return fmt.Errorf("transaction %d has no outcome: %w", xid, ctx.Err())
			}
			time.Sleep(200 * time.Millisecond)
		}
	}
	w.rows, err = e.numbers(ctx, "SELECT id FROM outcomes")
	return err
}

// Check implements Workload.
func (w *Outcomes) Check() *check.Anomaly {
	for _, a := range w.answers.all {
		truth := "aborted"
		if slices.Contains(w.rows, a.ID) {
			truth = "committed"
		}
		if a.Status != truth && a.Status != "in progress" {
			return &check.Anomaly{Name: fmt.Sprintf("transaction %d has %s, but was %q", a.ID, truth, a.Status)}
		}
	}
	for _, xid := range w.rows {
		if !slices.Contains(w.begun.all, xid) {
			return &check.Anomaly{Name: fmt.Sprintf("no client has seen the committed transaction %d", xid)}
		}
	}
	return nil
}

// Operations implements Workload.
func (w *Outcomes) Operations() int { return w.answers.len() }
