package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/sim/check"
)

// Ledger is a workload of serializable statements that the server retries. Each appends a row whose balance is one more
// than that of the row with the highest serial ID, so the balances must count up in the order of the IDs.
type Ledger struct {
	sessions sessions
	deposits atomic.Int64
	balances []int64
}

// Name implements Workload.
func (*Ledger) Name() string { return "ledger" }

// SplitKeys implements Workload.
func (*Ledger) SplitKeys() [][]byte { return nil }

// Setup implements Workload.
func (*Ledger) Setup(ctx context.Context, e *Env) error {
	return e.exec(ctx, "CREATE TABLE ledger (id serial PRIMARY KEY, balance int)",
		"INSERT INTO ledger VALUES (0, 0) ON CONFLICT DO NOTHING")
}

// Operate implements Workload.
func (w *Ledger) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id}
	// The pause between the read and the write lets other deposits overtake this one.
	pause := time.Duration(random.IntN(3)) * time.Millisecond
	w.sessions.run(ctx, e, c, "", func(ctx context.Context, conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, `INSERT INTO ledger (balance) SELECT balance + 1
			FROM (SELECT balance FROM ledger ORDER BY id DESC LIMIT 1) newest WHERE pg_sleep($1) IS NOT NULL`,
			pause.Seconds())
		return err
	})
	w.deposits.Add(1)
}

// Finish implements Workload.
func (w *Ledger) Finish(ctx context.Context, e *Env) (err error) {
	w.sessions.close()
	w.balances, err = e.numbers(ctx, "SELECT balance FROM ledger ORDER BY id")
	return err
}

// Check implements Workload.
func (w *Ledger) Check() *check.Anomaly {
	for i, balance := range w.balances {
		if balance != int64(i) {
			evidence := fmt.Sprintf("the balance is %d after %d deposits", balance, i)
			return &check.Anomaly{Name: "lost deposit", Explanation: []string{evidence}}
		}
	}
	return nil
}

// Operations implements Workload.
func (w *Ledger) Operations() int { return int(w.deposits.Load()) }
