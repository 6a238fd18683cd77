package node

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/kv/hlc"
)

// The sample workload gives the demo's console something to show. It is light, and its tables do not grow.
const (
	sampleAccounts = 1200
	samplePause    = 50 * time.Millisecond
)

// runSampleWorkload creates the schema "sample" and runs one client for each URL until ctx ends.
func runSampleWorkload(ctx context.Context, urls []string) (err error) {
	for _, url := range urls {
		if err = withConnection(ctx, url, createSampleSchema); err == nil {
			break
		}
	}
	if err != nil {
		return fmt.Errorf("creating the sample tables: %w", err)
	}
	var clients sync.WaitGroup
	for _, url := range urls {
		clients.Go(func() {
			for hlc.Sleep(ctx, 10*samplePause) == nil {
				_ = withConnection(ctx, url, transferRepeatedly) // Errors are expected, because the user stops nodes.
			}
		})
	}
	clients.Wait()
	return nil
}

func withConnection(ctx context.Context, url string, use func(context.Context, *pgx.Conn) error) error {
	conn, err := pgx.Connect(ctx, url+"?sslmode=disable&application_name=sample")
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	return use(ctx, conn)
}

func createSampleSchema(ctx context.Context, conn *pgx.Conn) error {
	_, err := conn.Exec(ctx, fmt.Sprintf(`CREATE SCHEMA IF NOT EXISTS sample;
		CREATE TABLE IF NOT EXISTS sample.accounts (id int PRIMARY KEY, balance bigint NOT NULL);
		INSERT INTO sample.accounts SELECT generate_series(0, %d), 1000 ON CONFLICT DO NOTHING`, sampleAccounts-1))
	if err != nil {
		return err
	}
	split := "ALTER TABLE sample.accounts SPLIT AT VALUES (0)"
	for id := 100; id < sampleAccounts; id += 100 {
		split += fmt.Sprintf(", (%d)", id)
	}
	_, err = conn.Exec(ctx, split)
	return err
}

// transferRepeatedly moves money between accounts. It prefers low IDs, so that some ranges are hotter than others.
func transferRepeatedly(ctx context.Context, conn *pgx.Conn) (err error) {
	account := func() int { return int(rand.ExpFloat64()*sampleAccounts/4) % sampleAccounts }
	for err == nil && hlc.Sleep(ctx, samplePause) == nil {
		var batch pgx.Batch
		from, to := account(), account()
		batch.Queue("UPDATE sample.accounts SET balance = balance - 1 WHERE id = $1", from)
		batch.Queue("UPDATE sample.accounts SET balance = balance + 1 WHERE id = $1", to)
		if err = conn.SendBatch(ctx, &batch).Close(); err == nil {
			_, err = conn.Exec(ctx, "SELECT sum(balance) FROM sample.accounts WHERE id BETWEEN $1 AND $2", to, to+10)
		}
	}
	return err
}
