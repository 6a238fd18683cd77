// Video records the events of simulated players while it follows them in a changefeed, and then prints the totals and
// the recent history of each video. See README.md.
package main

import (
	"context"
	_ "embed"
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"golang.org/x/sync/errgroup"
)

//go:embed schema.sql
var schema string

func main() {
	url := flag.String("url", "postgresql://postgres@127.0.0.1:26257/postgres", "connection string")
	batches := flag.Int("batches", 50, "number of batches of events from each collector")
	flag.Parse()
	if *batches < 1 {
		log.Fatal("-batches must be at least 1")
	}
	if err := run(context.Background(), *url, *batches); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, url string, batches int) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute) // This also limits the retries.
	defer cancel()
	pool, err := pgxpool.New(ctx, url)
	if err != nil {
		return err
	}
	defer pool.Close()
	_, err = pool.Exec(ctx, schema)
	if e, ok := errors.AsType[*pgconn.PgError](err); err != nil && (!ok || e.Code != "42P06") { // duplicate_schema
		return fmt.Errorf("creating the schema: %w", err)
	}

	analytics := &Analytics{pool}
	if err := analytics.RotatePartitions(ctx); err != nil { // A service would repeat this every hour.
		return err
	}
	var start string
	if err := pool.QueryRow(ctx, `SELECT now()::text`).Scan(&start); err != nil {
		return err
	}
	group, groupCtx := errgroup.WithContext(ctx)
	group.Go(func() error {
		missing := collectors * batches * players
		return analytics.Follow(groupCtx, start, func(e Event) bool {
			fmt.Println("streamed", e.Playback, e.At.UnixMicro())
			missing--
			return missing > 0
		})
	})
	for range collectors {
		group.Go(func() error { return collect(groupCtx, analytics, batches) })
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return report(ctx, analytics)
}

const (
	collectors = 2
	players    = 5 // of each collector
	videos     = 5
)

// collect records a batch with one event from each of its players, five times a second.
func collect(ctx context.Context, analytics *Analytics, batches int) error {
	events := make([]Event, players)
	for n := range batches {
		for i := range events {
			if n == 0 || rand.IntN(10) == 0 { // The player begins another video.
				events[i] = Event{Video: 1 + rand.Int64N(videos), Playback: uuid.New()}
			}
			events[i].At, events[i].Seconds = time.Now().Truncate(time.Microsecond), 1+rand.IntN(10)
		}
		if err := analytics.Record(ctx, events); err != nil {
			return err
		}
		for _, e := range events {
			fmt.Println("recorded", e.Playback, e.At.UnixMicro(), "video", e.Video, "seconds", e.Seconds)
		}
		time.Sleep(200 * time.Millisecond)
	}
	return nil
}

func report(ctx context.Context, analytics *Analytics) error {
	for video := int64(1); video <= videos; video++ {
		plays, seconds, err := analytics.Totals(ctx, video)
		if err != nil {
			return err
		}
		fmt.Println("total", video, "plays", plays, "seconds", seconds)
		history, err := analytics.History(ctx, video, time.Hour)
		if err != nil {
			return err
		}
		for _, m := range history {
			fmt.Println("minute", video, m.Start.Format("15:04"), "seconds", m.Seconds)
		}
	}
	return nil
}
