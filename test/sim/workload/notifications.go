package workload

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/test/sim/check"
)

// Notifications is a workload of transactions that insert a row and notify. Each node has one listener that stays as
// long as it can, and one that keeps reconnecting and looks up the row of each notification.
type Notifications struct {
	sessions  sessions
	next      atomic.Int64
	notifiers history[check.Notifier]
	listeners history[check.Listener]
	invisible history[string]
	present   map[int64]bool

	stop      context.CancelFunc
	listening sync.WaitGroup
}

// settleTime is how long a healed cluster has to deliver the remaining notifications.
const settleTime = 20 * time.Second

// Name implements Workload.
func (*Notifications) Name() string { return "notifications" }

// SplitKeys implements Workload. The keys divide the queue between the streams of the nodes.
func (*Notifications) SplitKeys() (all [][]byte) {
	for node := range byte(4) {
		all = append(all, append(keys.Index(keys.NotificationTable, 1), 0, 0, 0, node+1))
	}
	return all
}

// Setup implements Workload.
func (w *Notifications) Setup(ctx context.Context, e *Env) error {
	if err := e.exec(ctx, "CREATE TABLE announced (id INT PRIMARY KEY)"); err != nil {
		return err
	}
	ctx, w.stop = context.WithCancel(ctx)
	for _, m := range e.Cluster.Machines() {
		for _, brief := range []bool{false, true} {
			w.listening.Go(func() {
				for ctx.Err() == nil {
					w.listen(ctx, e, m, brief)
					time.Sleep(200 * time.Millisecond)
				}
			})
		}
	}
	return nil
}

// listen records the history of one connection.
func (w *Notifications) listen(ctx context.Context, e *Env, m *cluster.Machine, brief bool) {
	opening, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()
	conn, err := Connect(opening, m)
	if err != nil {
		return
	}
	defer func() { _ = conn.Close(opening) }()
	l := check.Listener{Listen: check.Interval{Begin: e.now()}}
	if _, err := conn.Exec(opening, "LISTEN announcements"); err != nil {
		return
	}
	l.Listen.End = e.now()
	defer func() { w.listeners.add(e, l) }()
	for !brief || len(l.Received) < 30 {
		n, err := conn.WaitForNotification(ctx)
		if err != nil {
			// The client may not have noticed that its node was killed, so the connection must prove to be alive.
			alive, cancel := context.WithTimeout(context.WithoutCancel(ctx), operationTimeout)
			defer cancel()
			l.Complete = ctx.Err() != nil && conn.Ping(alive) == nil
			return
		}
		var r check.Notification
		_, _ = fmt.Sscan(n.Payload, &r.Notifier, &r.Number) // The checker reports a malformed payload.
		l.Received = append(l.Received, r)
		if brief {
			err := conn.QueryRow(ctx, "SELECT id FROM announced WHERE id = $1", r.Notifier).Scan(new(int))
			if errors.Is(err, pgx.ErrNoRows) {
				w.invisible.add(e, fmt.Sprintf("the row of transaction %d", r.Notifier))
			} else if err != nil {
				return
			}
		}
	}
}

// Operate implements Workload.
func (w *Notifications) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id}
	n := check.Notifier{ID: w.next.Add(1), Count: 1 + random.IntN(3), Interval: check.Interval{Begin: e.now()}}
	statements := fmt.Sprintf("INSERT INTO announced VALUES (%d); "+
		"SELECT pg_notify('announcements', '%[1]d ' || g) FROM generate_series(0, %d) g", n.ID, n.Count-1)
	begin := []string{"", "BEGIN", "BEGIN ISOLATION LEVEL READ COMMITTED"}[random.IntN(3)]
	if random.IntN(10) == 0 {
		statements += "; SELECT 1 / 0"
	}
	n.Outcome, _ = w.sessions.run(ctx, e, c, begin, func(ctx context.Context, conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, statements)
		return err
	})
	n.End = e.now()
	w.notifiers.add(e, n)
}

// Finish implements Workload.
func (w *Notifications) Finish(ctx context.Context, e *Env) error {
	w.sessions.close()
	ids, err := e.numbers(ctx, "SELECT id FROM announced")
	w.present = map[int64]bool{}
	for _, id := range ids {
		w.present[id] = true
	}
	time.Sleep(settleTime)
	w.stop()
	w.listening.Wait()
	return err
}

// Check implements Workload.
func (w *Notifications) Check() *check.Anomaly {
	if len(w.invisible.all) > 0 {
		return &check.Anomaly{Name: "notified of an invisible row", Explanation: w.invisible.all}
	}
	if !slices.ContainsFunc(w.listeners.all, func(l check.Listener) bool { return l.Complete }) {
		return &check.Anomaly{Name: "no listener lasted until the end"}
	}
	return check.Notifications(w.notifiers.all, w.listeners.all, w.present)
}

// Operations implements Workload. It counts the notifications that were received.
func (w *Notifications) Operations() (count int) {
	for _, l := range w.listeners.all {
		count += len(l.Received)
	}
	return count
}
