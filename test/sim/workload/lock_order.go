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

// LockOrder is a SQL workload that checks that locks order commits, at every isolation level. Each holder of a lock
// inserts an event, and no snapshot may have that event without those of the earlier holders of conflicting locks.
// The clients number the events themselves, because a counter in the database would order the commits too.
type LockOrder struct {
	sessions  sessions
	last      atomic.Int64
	snapshots history[[]lockEvent]
	final     []lockEvent
}

// lockEvent is a row that the holder of a lock has inserted. N increases in the order of the grants.
type lockEvent struct {
	N      int64
	Lock   int // an index of orderingLocks
	Shared bool
}

// orderingLocks has the statements that take each lock in an exclusive and in a shared mode.
var orderingLocks = [][2]string{
	{"SELECT FROM topics WHERE id = 1 FOR UPDATE", "SELECT FROM topics WHERE id = 1 FOR KEY SHARE"},
	{"SELECT FROM topics WHERE id = 2 FOR NO KEY UPDATE", "SELECT FROM topics WHERE id = 2 FOR SHARE"},
	{"LOCK TABLE turnstile", "SELECT FROM turnstile"},
	{"SELECT pg_advisory_xact_lock(-1)", "SELECT pg_advisory_xact_lock_shared(-1)"},
	{"SELECT pg_advisory_lock(-2)", "SELECT pg_advisory_lock_shared(-2)"},
}

// lastLockEvents returns the query for the last events of a snapshot, in ascending order.
func lastLockEvents(limit int64) string {
	return fmt.Sprintf("SELECT json_agg(e ORDER BY n) FROM (TABLE lock_events ORDER BY n DESC LIMIT %d) e", limit)
}

// Name implements Workload.
func (*LockOrder) Name() string { return "order of locks" }

// SplitKeys implements Workload.
func (*LockOrder) SplitKeys() [][]byte { return nil }

// Setup implements Workload.
func (*LockOrder) Setup(ctx context.Context, e *Env) error {
	return e.exec(ctx, "CREATE TABLE topics (id int PRIMARY KEY)", "CREATE TABLE turnstile ()",
		"CREATE TABLE lock_events (n int PRIMARY KEY, lock int, shared bool)",
		"INSERT INTO topics VALUES (0), (1), (2) ON CONFLICT DO NOTHING")
}

// Operate implements Workload.
func (w *LockOrder) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id}
	if random.IntN(3) == 0 {
		w.read(ctx, c)
		return
	}
	lock, mode := random.IntN(len(orderingLocks)), random.IntN(2)
	w.sessions.run(ctx, e, c, beginAnyLevel(random), func(ctx context.Context, conn *pgx.Conn) error {
		// The read fixes the transaction's timestamp, and the pause lets a younger transaction take the lock first.
		_, err := conn.Exec(ctx, fmt.Sprintf("SELECT pg_sleep(%f) FROM topics WHERE id = 0; %s",
			random.Float64()/3, orderingLocks[lock][mode]))
		if err != nil {
			return err
		}
		_, err = conn.Exec(ctx, "INSERT INTO lock_events VALUES ($1, $2, $3)", w.last.Add(1), lock, mode == 1)
		return err
	})
	_ = w.sessions.exec(ctx, c, "", "SELECT pg_advisory_unlock_all()")
}

// read records a snapshot. It reads the past, because a read of the present pushes all running writers above itself.
func (w *LockOrder) read(ctx context.Context, c *client) {
	var events []lockEvent
	begin := fmt.Sprintf("BEGIN AS OF SYSTEM TIME '-%dms'", 1+c.random.IntN(2000))
	outcome, _ := w.sessions.run(ctx, c.env, c, begin, func(ctx context.Context, conn *pgx.Conn) error {
		return conn.QueryRow(ctx, lastLockEvents(30)).Scan(&events)
	})
	if outcome == check.Committed && len(events) > 0 {
		w.snapshots.add(c.env, events)
	}
}

// Finish implements Workload.
func (w *LockOrder) Finish(ctx context.Context, e *Env) error {
	w.sessions.close()
	for {
		err := e.query(ctx, lastLockEvents(w.last.Load()), func(rows pgx.Rows) error { return rows.Scan(&w.final) })
		if err == nil || ctx.Err() != nil {
			return err
		}
		time.Sleep(200 * time.Millisecond)
	}
}

// Check implements Workload.
func (w *LockOrder) Check() *check.Anomaly {
	if len(w.final) == 0 || w.snapshots.len() == 0 {
		return &check.Anomaly{Name: "no event was written or no snapshot was read"}
	}
	for _, seen := range w.snapshots.all {
		for _, earlier := range w.final {
			later := slices.IndexFunc(seen, func(e lockEvent) bool {
				return e.N > earlier.N && e.Lock == earlier.Lock && (!e.Shared || !earlier.Shared)
			})
			if later >= 0 && earlier.N > seen[0].N && !slices.Contains(seen, earlier) {
				return &check.Anomaly{Name: "a later holder has committed earlier",
					Explanation: []string{fmt.Sprintf("a snapshot has %+v without %+v", seen[later], earlier)}}
			}
		}
	}
	return nil
}

// Operations implements Workload.
func (w *LockOrder) Operations() int { return len(w.final) + w.snapshots.len() }
