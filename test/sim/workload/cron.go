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

// Cron is a workload of pg_cron jobs, each of whose runs inserts its own number into a table. The clients only watch.
// Each scheduled minute must get one run. A run must take effect once if its history says that it has committed, and
// otherwise not at all.
type Cron struct {
	sessions   sessions
	scheduled  time.Time
	operations atomic.Int64
	violations history[string]
}

// cronJobs have the jobid of their position, from 1. They sleep so that faults strike before and after their commits.
var cronJobs = []struct{ schedule, command string }{
	{"* * * * *", "SELECT take_effect(1); SELECT pg_sleep(2)"},
	{"1 seconds", "SELECT take_effect(2)"},
	{"1 seconds", "SELECT take_effect(3); SELECT pg_sleep(1.5)"},
	{"1 seconds", "BEGIN; SELECT take_effect(4); COMMIT; SELECT pg_sleep(3)"},
}

// wrongCronRuns selects the runs with too many or too few effects. Job 4 can fail after its commit.
const wrongCronRuns = `
	SELECT coalesce(runid, 0) FROM cron.job_run_details
	FULL JOIN (SELECT runid, count(*) AS n FROM cron_effects GROUP BY runid) e USING (runid)
	WHERE n > 1 OR status IS NULL OR status = 'succeeded' AND n IS NULL OR status = 'failed' AND n = 1 AND jobid <> 4`

// Name implements Workload.
func (*Cron) Name() string { return "cron" }

// SplitKeys implements Workload.
func (*Cron) SplitKeys() [][]byte { return nil }

// settledMinute waits until all clocks agree on the current minute and will do so for a while, and returns it.
func settledMinute() time.Time {
	for time.Now().Second() < 2 || time.Now().Second() > 45 {
		time.Sleep(time.Second)
	}
	return time.Now().Truncate(time.Minute)
}

// Setup implements Workload.
func (w *Cron) Setup(ctx context.Context, e *Env) error {
	err := e.exec(ctx, "CREATE EXTENSION IF NOT EXISTS pg_cron", "CREATE TABLE cron_effects (runid bigint)",
		`CREATE OR REPLACE FUNCTION take_effect(job int) RETURNS void LANGUAGE sql
		AS 'INSERT INTO cron_effects SELECT max(runid) FROM cron.job_run_details WHERE jobid = job'`)
	w.scheduled = settledMinute()
	for i := 0; i < len(cronJobs) && err == nil; i++ {
		err = e.exec(ctx, fmt.Sprintf(
			"INSERT INTO cron.job (jobid, schedule, command) VALUES (%d, '%s', '%s') ON CONFLICT DO NOTHING",
			i+1, cronJobs[i].schedule, cronJobs[i].command))
	}
	return err
}

// Operate implements Workload.
func (w *Cron) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	var wrong []int64
	c := &client{env: e, random: random, id: id}
	outcome, _ := w.sessions.run(ctx, e, c, "", func(ctx context.Context, conn *pgx.Conn) error {
		return conn.QueryRow(ctx, "SELECT ARRAY("+wrongCronRuns+")").Scan(&wrong)
	})
	if outcome == check.Committed {
		w.judge(e, wrong)
	}
}

func (w *Cron) judge(e *Env, wrong []int64) {
	w.operations.Add(1)
	if len(wrong) > 0 {
		w.violations.add(e, fmt.Sprintf("at %s, the effects of the runs %v contradict their history", e.now(), wrong))
	}
}

// Finish implements Workload. It waits until the missed minutes have been made up for and each job has succeeded.
func (w *Cron) Finish(ctx context.Context, e *Env) error {
	w.sessions.close()
	for done := false; !done; time.Sleep(time.Second) {
		minutes := int64(settledMinute().Sub(w.scheduled) / time.Minute)
		counts, err := e.numbers(ctx, `SELECT unnest(ARRAY[count(*) FILTER (WHERE jobid = 1),
			count(end_time) FILTER (WHERE jobid = 1), count(DISTINCT jobid) FILTER (WHERE status = 'succeeded')])
			FROM cron.job_run_details`)
		if err != nil {
			return fmt.Errorf("waiting for the runs of %d minutes: %w", minutes, err)
		}
		begun, ended, succeeded := counts[0], counts[1], counts[2]
		if begun > int64((time.Since(w.scheduled)+time.Second)/time.Minute) {
			w.violations.add(e, fmt.Sprintf("%d scheduled minutes have had %d runs", minutes, begun))
		}
		done = ended >= minutes && succeeded == int64(len(cronJobs))
	}
	// The cluster must become idle for the checks that follow.
	if err := e.exec(ctx, "UPDATE cron.job SET active = false"); err != nil {
		return err
	}
	wrong, err := e.numbers(ctx, wrongCronRuns)
	w.judge(e, wrong)
	return err
}

// Check implements Workload.
func (w *Cron) Check() *check.Anomaly {
	if w.violations.len() > 0 {
		return &check.Anomaly{Name: "lost or repeated run of a cron job", Explanation: w.violations.all}
	}
	return nil
}

// Operations implements Workload.
func (w *Cron) Operations() int { return int(w.operations.Load()) }
