package workload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/test/sim/check"
)

// Locks is a SQL workload that checks mutual exclusion and foreign keys at every isolation level. Some of its
// transactions last longer than a failover.
//
//   - No two committed transactions have held the same row, table or advisory lock at the same time.
//   - At READ COMMITTED, each holder of a lock sees what the previous one has written.
//   - No child outlives its parent.
type Locks struct {
	// NoFailures states that no node fails. No transaction at READ COMMITTED may then fail with 40001.
	NoFailures bool

	splitKeys [][]byte
	sessions  sessions
	holds     history[lockHold]
	anomalies history[string]
	done      atomic.Int64
}

// lockHold is a time during which a transaction that has committed held a lock.
type lockHold struct {
	Mutex       int
	Client      int
	From, Until time.Duration
}

// The mutexes are numbered: first come the rows, then the advisory locks, and the last one is a table.
const (
	rowMutexes      = 4
	advisoryMutexes = 2
	tableMutex      = rowMutexes + advisoryMutexes
)

// Name implements Workload.
func (*Locks) Name() string { return "locks" }

// SplitKeys implements Workload.
func (w *Locks) SplitKeys() [][]byte { return w.splitKeys }

// Setup implements Workload.
func (w *Locks) Setup(ctx context.Context, e *Env) error {
	err := e.exec(ctx,
		"CREATE TABLE mutexes (id int PRIMARY KEY, note text)", "CREATE TABLE gate ()",
		"CREATE TABLE tickets (mutex int, n int)", "CREATE INDEX tickets_mutex ON tickets (mutex, n)",
		"CREATE TABLE owners (id int PRIMARY KEY)",
		"CREATE TABLE pets (owner int REFERENCES owners)", "CREATE INDEX pets_owner ON pets (owner)",
		"INSERT INTO mutexes SELECT generate_series(0, 39) ON CONFLICT DO NOTHING",
		"INSERT INTO owners SELECT generate_series(0, 399) ON CONFLICT DO NOTHING")
	if err != nil {
		return err
	}
	const tables = "SELECT unnest('{mutexes,gate,tickets,owners,pets}'::regclass[])::oid"
	return e.query(ctx, tables, func(rows pgx.Rows) error {
		var id uint32
		err := rows.Scan(&id)
		w.splitKeys = append(w.splitKeys, keys.Table(id), keys.EncodeVarintAscending(keys.Index(id, 1), 12))
		return err
	})
}

// Operate implements Workload.
func (w *Locks) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id}
	level := []string{"READ COMMITTED", "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"}[random.IntN(4)]
	longest := []time.Duration{20 * time.Millisecond, time.Second, 7 * time.Second}[random.IntN(3)]
	pause := time.Duration(random.Int64N(int64(longest)))
	var hold *lockHold
	outcome, err := w.sessions.run(ctx, e, c, "BEGIN ISOLATION LEVEL "+level,
		func(ctx context.Context, conn *pgx.Conn) (err error) {
			if random.IntN(3) > 0 {
				hold, err = w.lock(ctx, c, conn, level == "READ COMMITTED")
			} else {
				statements := []string{"DELETE FROM owners WHERE id = %d", "INSERT INTO pets VALUES (%d)"}
				_, err = conn.Exec(ctx, fmt.Sprintf(statements[random.IntN(2)], int(e.now()/(2*time.Second))%400))
			}
			if err == nil {
				time.Sleep(pause)
			}
			if hold != nil {
				hold.Until = e.now()
			}
			return err
		})
	if outcome == check.Committed {
		w.done.Add(1)
		if hold != nil {
			w.holds.add(e, *hold)
		}
	}
	if failure, ok := errors.AsType[*pgconn.PgError](err); ok && failure.Code == "40001" && w.NoFailures &&
		level == "READ COMMITTED" {
		w.anomalies.add(e, fmt.Sprintf("client %d has failed at READ COMMITTED: %s", id, failure.Detail))
	}
}

// lock takes a random mutex. If draws is set, it may draw the mutex's next ticket.
func (w *Locks) lock(ctx context.Context, c *client, conn *pgx.Conn, draws bool) (*lockHold, error) {
	hold := &lockHold{Mutex: c.random.IntN(tableMutex + 1), Client: c.id}
	first := 10 * hold.Mutex
	take := fmt.Sprintf("SELECT FROM mutexes WHERE id BETWEEN %d AND %d FOR UPDATE", first, first+c.random.IntN(6))
	var then []string
	switch {
	case hold.Mutex == tableMutex:
		take = "LOCK TABLE gate"
	case hold.Mutex >= rowMutexes:
		take = fmt.Sprintf("SELECT pg_advisory_xact_lock(%d)", hold.Mutex)
	case c.random.IntN(2) == 0: // The lock must outlast a write that is rolled back.
		then = append(then, fmt.Sprintf(
			"SAVEPOINT s; DELETE FROM mutexes WHERE id BETWEEN %d AND %d; ROLLBACK TO s", first, first+9))
	}
	if draws && c.random.IntN(3) > 0 {
		then = append(then, fmt.Sprintf(
			"INSERT INTO tickets SELECT %[1]d, coalesce(max(n), 0) + 1 FROM tickets WHERE mutex = %[1]d", hold.Mutex))
	}
	_, err := conn.Exec(ctx, take)
	hold.From = c.env.now()
	for i := 0; i < len(then) && err == nil; i++ {
		_, err = conn.Exec(ctx, then[i])
	}
	return hold, err
}

// Finish implements Workload.
func (w *Locks) Finish(ctx context.Context, e *Env) error {
	w.sessions.close()
	const query = `
		SELECT format('ticket %s of mutex %s was drawn twice', n, mutex)
		FROM tickets GROUP BY mutex, n HAVING count(*) > 1
		UNION SELECT format('owner %s is gone', p.owner) FROM pets p LEFT JOIN owners o ON o.id = p.owner + 0
		WHERE o.id IS NULL`
	for {
		err := e.query(ctx, query, func(rows pgx.Rows) error {
			var anomaly string
			err := rows.Scan(&anomaly)
			w.anomalies.add(e, anomaly)
			return err
		})
		if err == nil || ctx.Err() != nil {
			return err
		}
		time.Sleep(200 * time.Millisecond)
	}
}

// Check implements Workload.
func (w *Locks) Check() *check.Anomaly {
	found := w.anomalies.all
	holds := slices.SortedFunc(slices.Values(w.holds.all), func(a, b lockHold) int {
		return cmp.Or(cmp.Compare(a.Mutex, b.Mutex), cmp.Compare(a.From, b.From))
	})
	for i := 1; i < len(holds); i++ {
		if a, b := holds[i-1], holds[i]; a.Mutex == b.Mutex && b.From < a.Until {
			found = append(found, fmt.Sprintf("two holders have committed: %+v and %+v", a, b))
		}
	}
	if len(found) == 0 {
		return nil
	}
	return &check.Anomaly{Name: "lock not held", Explanation: found}
}

// Operations implements Workload.
func (w *Locks) Operations() int { return int(w.done.Load()) }
