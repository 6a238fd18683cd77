// Command river runs jobs through River. It has the arguments and the output that harness.mjs describes.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"log/slog"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
)

type numbered struct {
	N int `json:"n"`
}

func (numbered) Kind() string { return "numbered" }

func (numbered) InsertOpts() river.InsertOpts {
	return river.InsertOpts{UniqueOpts: river.UniqueOpts{ByArgs: true}}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	ctx, jobs := context.Background(), must(strconv.Atoi(os.Args[1]))
	pool := must(pgxpool.New(ctx, "postgres://postgres@127.0.0.1:"+strings.Join(os.Args[2:], ",127.0.0.1:")))
	driver := riverpgxv5.New(pool)
	must(must(rivermigrate.New(driver, nil)).Migrate(ctx, rivermigrate.DirectionUp, nil))
	must(pool.Exec(ctx, `CREATE TABLE completions (n int);
		CREATE FUNCTION record_completion() RETURNS trigger LANGUAGE plpgsql AS
			$$BEGIN INSERT INTO completions VALUES ((NEW.args ->> 'n')::int); RETURN NULL; END$$;
		CREATE TRIGGER completed AFTER UPDATE ON river_job FOR EACH ROW
			WHEN (NEW.state = 'completed' AND OLD.state <> 'completed') EXECUTE FUNCTION record_completion()`))

	runs, workers := make([]atomic.Int32, jobs), river.NewWorkers()
	var started atomic.Int64
	river.AddWorker(workers, river.WorkFunc(func(_ context.Context, job *river.Job[numbered]) error {
		if runs[job.Args.N].Add(1); started.Add(1) == int64(jobs/3) {
			fmt.Println("kill")
		}
		return nil
	}))
	client := must(river.NewClient(driver, &river.Config{
		Queues: map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: 100}}, Workers: workers,
		JobTimeout: 5 * time.Second, RescueStuckJobsAfter: 20 * time.Second, Logger: slog.Default(),
	}))
	// River tells a duplicate from a new job by RETURNING (xmax != 0).
	var list []river.InsertManyParams
	for n := range jobs {
		list = append(list, river.InsertManyParams{Args: numbered{n}})
	}
	for _, duplicate := range []bool{false, true} {
		for _, result := range must(client.InsertMany(ctx, list)) {
			if result.UniqueSkippedAsDuplicate != duplicate {
				log.Fatalf("job %d: UniqueSkippedAsDuplicate should be %v", result.Job.ID, duplicate)
			}
		}
	}
	must(0, client.Start(ctx))
	report(ctx, pool, runs)
}

// report waits until all jobs are completed, and prints the counts.
func report(ctx context.Context, pool *pgxpool.Pool, runs []atomic.Int32) {
	var counts struct{ Completions, Completed, NeverRun, RunTwice, Released int }
	var open int
	var released []int
	for range time.Tick(time.Second) {
		err := pool.QueryRow(ctx, `SELECT count(*), count(DISTINCT n),
				(SELECT count(*) FROM river_job WHERE state <> 'completed'),
				ARRAY(SELECT (args ->> 'n')::int FROM river_job WHERE attempt > 1)
			FROM completions`).Scan(&counts.Completions, &counts.Completed, &open, &released)
		if err == nil && open == 0 {
			break
		}
	}
	for _, n := range released {
		runs[n].Store(min(runs[n].Load(), 1))
	}
	for n := range runs {
		if count := runs[n].Load(); count == 0 {
			counts.NeverRun++
		} else if count > 1 {
			counts.RunTwice++
		}
	}
	counts.Released = len(released)
	must(0, json.NewEncoder(os.Stdout).Encode(counts))
}
