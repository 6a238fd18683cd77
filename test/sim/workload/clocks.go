package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/sim/check"
)

// Clocks is a SQL workload that checks that wrong clocks leave no trace. Once they are corrected, now() is right, no
// row has expired, the history is complete, and a time from now() names the right snapshot.
type Clocks struct {
	// MostAreRight makes it check now() during the faults too.
	MostAreRight bool

	began      string // the timestamp of the first version
	readings   history[time.Duration]
	violations history[string]
}

// clockTolerance allows for the skew of the clocks.
const clockTolerance = 500 * time.Millisecond

// Name implements Workload.
func (*Clocks) Name() string { return "clocks" }

// SplitKeys implements Workload.
func (*Clocks) SplitKeys() [][]byte { return nil }

// Setup implements Workload.
func (w *Clocks) Setup(ctx context.Context, e *Env) error {
	err := e.exec(ctx, `CREATE TABLE tokens (id int PRIMARY KEY, issued timestamptz)
			WITH (ttl = '30 minutes', ttl_column = issued, ttl_job_interval = '1 second')`,
		"INSERT INTO tokens VALUES (1, now())",
		"CREATE TABLE odometer (n int)", "INSERT INTO odometer VALUES (0)")
	time.Sleep(clockTolerance)
	w.began = fmt.Sprint(time.Now().UnixNano())
	time.Sleep(clockTolerance)
	return err
}

// Operate implements Workload.
func (w *Clocks) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	n := (&client{env: e, random: random, id: id}).machine().Node()
	if n == nil || random.IntN(10) > 0 {
		_, _ = w.advance(ctx, e, w.MostAreRight)
		return
	}
	// A node of release 0.1 sends such a request if its clock has jumped.
	clock := n.DB().Clock()
	future := clock.Now().Add(100 * 365 * 24 * time.Hour)
	attempt, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	_, _ = n.Router().Send(attempt, &kvpb.BatchRequest{
		Header: kvpb.Header{Timestamp: future}, Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key("clock")}},
	})
	if future.LessEq(clock.Now()) {
		w.violations.add(e, "a request has moved a clock into the future")
	}
}

// advance increments the odometer, and returns the time just before that.
func (w *Clocks) advance(ctx context.Context, e *Env, verify bool) (at time.Time, err error) {
	asked := time.Now()
	err = e.query(ctx, "UPDATE odometer SET n = n + 1 RETURNING now()", func(r pgx.Rows) error { return r.Scan(&at) })
	if err != nil {
		return at, err
	}
	off := max(asked.Sub(at), time.Until(at), 0)
	w.readings.add(e, off)
	if verify && off > clockTolerance {
		w.violations.add(e, fmt.Sprintf("at %s, now() is wrong by %s", e.now(), off))
	}
	return at, nil
}

// Finish implements Workload.
func (w *Clocks) Finish(ctx context.Context, e *Env) error {
	if err := e.exec(ctx, "UPDATE odometer SET n = -10"); err != nil {
		return err
	}
	time.Sleep(15 * time.Second) // The nodes agree on the time, and collect garbage.
	at, err := w.advance(ctx, e, true)
	if err != nil {
		return err
	}
	time.Sleep(2 * clockTolerance)
	const past = "SELECT n FROM odometer AS OF SYSTEM TIME '%s'"
	for query, want := range map[string]int64{
		"SELECT count(*) FROM tokens":                                       1,
		fmt.Sprintf(past, w.began):                                          0,
		fmt.Sprintf(past, at.Add(-clockTolerance).Format(time.RFC3339Nano)): -10,
		fmt.Sprintf(past, "-0.1s"):                                          -9,
	} {
		got, err := e.numbers(ctx, query)
		if err != nil {
			return err
		}
		if len(got) != 1 || got[0] != want {
			w.violations.add(e, fmt.Sprintf("%s returns %v instead of %d", query, got, want))
		}
	}
	return nil
}

// Check implements Workload.
func (w *Clocks) Check() *check.Anomaly {
	if w.violations.len() > 0 {
		return &check.Anomaly{Name: "a wrong clock has done harm", Explanation: w.violations.all}
	}
	return nil
}

// Operations implements Workload.
func (w *Clocks) Operations() int { return w.readings.len() }
