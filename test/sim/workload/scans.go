package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/sim/check"
)

// Scans runs short and long scans at READ COMMITTED, while writers move amounts between their first and last rows. No
// scan may have a serialization failure, see half of a transfer, or miss an acknowledged one.
type Scans struct {
	sessions  sessions
	transfers atomic.Int64 // acknowledged
	reads     history[scanRead]
}

// scanRead is the result of a scan of the keys from -Bound to Bound.
type scanRead struct {
	Bound, Rows, Sum   int64
	Acknowledged, Seen int64 // transfers
	Failure            error
}

// Name implements Workload.
func (*Scans) Name() string { return "short and long scans" }

// SplitKeys implements Workload.
func (*Scans) SplitKeys() [][]byte { return nil }

// Setup implements Workload.
func (*Scans) Setup(ctx context.Context, e *Env) error {
	return e.exec(ctx, "CREATE TABLE scanned (k INT PRIMARY KEY, v INT)",
		"INSERT INTO scanned SELECT generate_series(-400, 400), 0 ON CONFLICT DO NOTHING",
		"ALTER TABLE scanned SPLIT AT VALUES (-400), (0)", "ANALYZE scanned")
}

// Operate implements Workload.
func (w *Scans) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id}
	if random.IntN(2) == 0 {
		outcome, _ := w.sessions.run(ctx, e, c, "", func(ctx context.Context, conn *pgx.Conn) error {
			_, err := conn.Exec(ctx, "UPDATE scanned SET v = v + sign(k) WHERE k IN (-400, -5, 5, 400)")
			return err
		})
		if outcome == check.Committed {
			w.transfers.Add(1)
		}
		return
	}
	// A new statement soon has a generic plan that expects a short scan, and has not met a long one yet.
	query := fmt.Sprintf("SELECT count(*), sum(v), max(v) AS m%d FROM scanned WHERE k BETWEEN $1 AND $2",
		random.Uint32())
	// A block that is not forwarded to the leaseholder needs the clock barrier.
	begin := fmt.Sprint("BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL forward_transactions = ", random.IntN(4) == 0)
	w.sessions.run(ctx, e, c, begin, func(ctx context.Context, conn *pgx.Conn) error {
		for _, bound := range []int64{5, 5, 5, 5, 5, 5, 127, 400, 400} {
			r := scanRead{Bound: bound, Acknowledged: w.transfers.Load()}
			row := conn.QueryRow(ctx, query, pgx.QueryExecModeCacheStatement, -bound, bound)
			r.Failure = row.Scan(&r.Rows, &r.Sum, &r.Seen)
			if r.Failure == nil || check.SQLState(r.Failure) == "40001" {
				w.reads.add(e, r)
			}
			if r.Failure != nil {
				return r.Failure
			}
		}
		return nil
	})
}

// Finish implements Workload.
func (w *Scans) Finish(context.Context, *Env) error {
	w.sessions.close()
	return nil
}

// Check implements Workload.
func (w *Scans) Check() *check.Anomaly {
	for _, r := range w.reads.all {
		if r.Failure != nil || r.Rows != 2*r.Bound+1 || r.Sum != 0 || r.Seen < r.Acknowledged {
			return &check.Anomaly{Name: "failed or wrong scan", Explanation: []string{fmt.Sprintf("%+v", r)}}
		}
	}
	return nil
}

// Operations implements Workload.
func (w *Scans) Operations() int { return w.reads.len() + int(w.transfers.Load()) }
