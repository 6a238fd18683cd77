package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/sim/check"
)

// TwoPhase is a workload in which the clients act as a transaction manager. Each prepares a transaction on one node,
// records a decision, and finishes the transaction on any node. It checks that every decision takes effect, that
// foreign keys hold, and that serializable prepared transactions show no write skew.
type TwoPhase struct {
	sessions sessions
	next     atomic.Int64
	// decided maps a transaction's number to whether it must commit.
	decided    sync.Map
	insertions history[check.Insertion]
	violations history[string]
	final      []int64
}

const twoPhaseParents = 6

// Name implements Workload.
func (*TwoPhase) Name() string { return "two-phase commit" }

// SplitKeys implements Workload.
func (*TwoPhase) SplitKeys() [][]byte { return nil }

// Setup implements Workload.
func (*TwoPhase) Setup(ctx context.Context, e *Env) error {
	return e.exec(ctx,
		"CREATE TABLE xa_log (id BIGINT PRIMARY KEY)",
		"CREATE TABLE xa_parents (id INT PRIMARY KEY)",
		"CREATE TABLE xa_children (id BIGINT PRIMARY KEY, parent INT REFERENCES xa_parents ON DELETE CASCADE)",
		"CREATE TABLE xa_duty (id INT PRIMARY KEY, present BOOL)",
		"INSERT INTO xa_duty VALUES (0, true), (1, true) ON CONFLICT DO NOTHING")
}

// Operate implements Workload.
func (w *TwoPhase) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id}
	parent := random.IntN(twoPhaseParents)
	switch n := random.IntN(12); {
	case n == 0:
		w.recover(ctx, e)
	case n == 1:
		w.run(ctx, e, c, fmt.Sprintf(
			"BEGIN ISOLATION LEVEL READ COMMITTED; DELETE FROM xa_parents WHERE id = %d; COMMIT", parent))
	case n < 4:
		w.run(ctx, e, c, fmt.Sprintf("INSERT INTO xa_parents VALUES (%d) ON CONFLICT DO NOTHING", parent))
	case n < 6:
		w.checkInvariants(ctx, e)
	case n < 9:
		// One of the two leaves if both are present, and otherwise returns.
		w.transact(ctx, e, c, "SERIALIZABLE", fmt.Sprintf(
			"UPDATE xa_duty SET present = (SELECT NOT bool_and(present) FROM xa_duty) WHERE id = %d", parent%2))
	default:
		w.transact(ctx, e, c, "READ COMMITTED",
			fmt.Sprintf("INSERT INTO xa_children VALUES (%d, %d)", w.next.Add(1), parent))
	}
}

// run runs a query string, and leaves the client's session outside a transaction.
func (w *TwoPhase) run(ctx context.Context, e *Env, c *client, statements string) check.Outcome {
	outcome, err := w.sessions.run(ctx, e, c, "", func(ctx context.Context, conn *pgx.Conn) error {
		_, err := conn.PgConn().Exec(ctx, statements).ReadAll()
		return err
	})
	if err != nil {
		w.sessions.drop(c)
	}
	return outcome
}

// transact prepares a transaction and then commits it or rolls it back.
func (w *TwoPhase) transact(ctx context.Context, e *Env, c *client, level, statement string) {
	i := check.Insertion{Element: w.next.Add(1), Outcome: check.Aborted, Interval: check.Interval{Begin: e.now()}}
	prepared := w.run(ctx, e, c, fmt.Sprintf(
		"BEGIN ISOLATION LEVEL %s; %s; INSERT INTO xa_log VALUES (%d); PREPARE TRANSACTION '%[3]d'",
		level, statement, i.Element))
	if prepared == check.Committed && c.random.IntN(4) > 0 {
		i.Outcome = check.Committed
	}
	i.End = e.now()
	w.decided.Store(i.Element, i.Outcome == check.Committed)
	w.insertions.add(e, i)
	if prepared == check.Aborted {
		return
	}
	if c.random.IntN(8) == 0 {
		time.Sleep(time.Duration(c.random.Int64N(int64(8 * time.Second)))) // Outlast the expiry of a record.
	}
	for w.finish(ctx, e, i.Element) != nil && ctx.Err() == nil {
		time.Sleep(200 * time.Millisecond)
	}
}

// finish applies the decision about a transaction, if there is one.
func (w *TwoPhase) finish(ctx context.Context, e *Env, number int64) error {
	commit, decided := w.decided.Load(number)
	if !decided {
		return nil
	}
	command := "ROLLBACK"
	if commit.(bool) {
		command = "COMMIT"
	}
	err := e.query(ctx, fmt.Sprintf("%s PREPARED '%d'", command, number), nil)
	if check.SQLState(err) == "42704" {
		return nil // Check finds out whether it has ended as decided.
	}
	return err
}

// recover finishes the prepared transactions that have a decision, as a transaction manager does after a failure.
func (w *TwoPhase) recover(ctx context.Context, e *Env) error {
	numbers, err := e.numbers(ctx, "SELECT gid::bigint FROM pg_prepared_xacts")
	for i := 0; i < len(numbers) && err == nil; i++ {
		err = w.finish(ctx, e, numbers[i])
	}
	return err
}

func (w *TwoPhase) checkInvariants(ctx context.Context, e *Env) error {
	return e.query(ctx, `SELECT 'write skew' FROM xa_duty HAVING NOT bool_or(present) UNION ALL
		SELECT 'orphan ' || id FROM xa_children WHERE parent + 0 NOT IN (SELECT id FROM xa_parents)`,
		func(rows pgx.Rows) error {
			var violation string
			err := rows.Scan(&violation)
			w.violations.add(e, violation)
			return err
		})
}

// Finish implements Workload.
func (w *TwoPhase) Finish(ctx context.Context, e *Env) (err error) {
	w.sessions.close()
	for (w.recover(ctx, e) != nil || w.checkInvariants(ctx, e) != nil) && ctx.Err() == nil {
		time.Sleep(200 * time.Millisecond)
	}
	w.final, err = e.numbers(ctx, "SELECT id FROM xa_log")
	return err
}

// Check implements Workload.
func (w *TwoPhase) Check() *check.Anomaly {
	if len(w.violations.all) > 0 {
		return &check.Anomaly{Name: "broken invariant", Explanation: w.violations.all}
	}
	return check.Set(w.insertions.all, nil, w.final)
}

// Operations implements Workload. It counts only the transactions that have committed.
func (w *TwoPhase) Operations() int { return len(w.final) }
