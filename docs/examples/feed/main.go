// Feed lets several authors post while a reader watches live, and then pages through the reader's timeline. See
// README.md.
package main

import (
	"context"
	_ "embed"
	"errors"
	"flag"
	"fmt"
	"log"
	"math"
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
	posts := flag.Int("posts", 40, "number of posts of each author")
	flag.Parse()
	if *posts < 1 {
		log.Fatal("-posts must be at least 1")
	}
	if err := run(context.Background(), *url, *posts); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, url string, posts int) error {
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

	feed := &Feed{pool}
	suffix := fmt.Sprintf("_%06x", rand.IntN(1<<24)) // Each run has its own users.
	authors, reader := []string{"ada" + suffix, "alan" + suffix, "grace" + suffix}, "reader"+suffix
	for i, author := range authors {
		for _, follower := range []string{reader, authors[(i+1)%len(authors)]} {
			if err := feed.Follow(ctx, follower, author); err != nil {
				return err
			}
		}
	}

	group, groupCtx := errgroup.WithContext(ctx)
	group.Go(func() error {
		return feed.Watch(groupCtx, reader, 0, func(e Entry) bool {
			fmt.Println("live", e.Position, e.Author, e.Body)
			return e.Position < int64(len(authors)*posts)
		})
	})
	for _, author := range authors {
		group.Go(func() error {
			for n := range posts {
				body := fmt.Sprint("post-", n+1)
				if err := feed.Post(groupCtx, uuid.New(), author, body); err != nil {
					return err
				}
				fmt.Println("posted", author, body)
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return printTimeline(ctx, feed, reader)
}

func printTimeline(ctx context.Context, feed *Feed, reader string) error {
	for before := int64(math.MaxInt64); ; {
		page, err := feed.Page(ctx, reader, before, 25)
		if err != nil || len(page) == 0 {
			return err
		}
		for _, e := range page {
			fmt.Println("paged", e.Position, e.Author, e.Body)
			before = e.Position
		}
	}
}
