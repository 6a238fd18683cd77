package main

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/cairndb/cairn/pgwire/retry"
)

// idempotent retries after conflicts, lost connections and unknown outcomes. It suits only work that may commit twice.
var idempotent = retry.Options{
	Reconnect:  true,
	Idempotent: true,
	OnRetry:    func(a retry.Attempt) { log.Print("retrying after: ", a.Err) },
}

// Batch counts the words of the CSV files at one location, and writes Parquet files to another. Both are directories
// that all nodes share, or S3 URLs. All batches use the same table, so only one may run at a time.
type Batch struct {
	pool          *pgxpool.Pool
	input, output string
}

// Run runs the steps that remain. It continues a batch with the same output that another process has begun.
func (b *Batch) Run(ctx context.Context) error {
	err := b.step(ctx, "import", func(tx pgx.Tx) (job int64, err error) {
		// An interrupted batch whose lines are removed here has to import them again.
		_, err = tx.Exec(ctx, `TRUNCATE wordcount.lines; DELETE FROM wordcount.steps WHERE step = 'import'`)
		if err != nil {
			return 0, err
		}
		err = tx.QueryRow(ctx, `SELECT cairn.import($1, 'wordcount.lines')`, b.input).Scan(&job)
		return job, err
	})
	if err != nil {
		return err
	}
	err = retry.Statement(ctx, idempotent, func() error {
		_, err := b.pool.Exec(ctx, `ANALYZE wordcount.lines`) // A query is distributed if it is known to be large.
		return err
	})
	if err != nil {
		return err
	}
	return b.step(ctx, "export", func(tx pgx.Tx) (job int64, err error) {
		err = tx.QueryRow(ctx, `SELECT cairn.export($1, query => 'TABLE wordcount.counts', format => 'parquet')`,
			b.output).Scan(&job)
		return job, err
	})
}

// step starts a job unless the batch has already done so, and waits for it. The job runs in the cluster, so it needs
// neither this process nor the node that started it.
func (b *Batch) step(ctx context.Context, name string, start func(pgx.Tx) (job int64, err error)) error {
	var job int64
	err := retry.Pgx(ctx, b.pool, idempotent, func(tx pgx.Tx) error {
		err := tx.QueryRow(ctx, `SELECT job FROM wordcount.steps WHERE output = $1 AND step = $2`, b.output, name).
			Scan(&job)
		if !errors.Is(err, pgx.ErrNoRows) {
			return err
		}
		if job, err = start(tx); err != nil {
			return err
		}
		_, err = tx.Exec(ctx, `INSERT INTO wordcount.steps VALUES ($1, $2, $3)`, b.output, name, job)
		return err
	})
	if err != nil {
		return fmt.Errorf("starting the %s: %w", name, err)
	}
	fmt.Println("started", name, "job", job)

	var result string
	err = retry.Statement(ctx, idempotent, func() error {
		return b.pool.QueryRow(ctx, `SELECT cairn.await_job($1)`, job).Scan(&result)
	})
	if err != nil {
		return fmt.Errorf("waiting for the %s: %w", name, err)
	}
	fmt.Println("finished", name, result)
	return nil
}
