// Documents migrates a collection of JSON documents to a new format, while clients search, change and add documents.
// See README.md.
package main

import (
	"context"
	_ "embed"
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"golang.org/x/sync/errgroup"
)

var (
	//go:embed schema.sql
	schema string
	//go:embed sample.sql
	sample string
)

func main() {
	url := flag.String("url", "postgresql://postgres@127.0.0.1:26257/postgres", "connection string")
	pause := flag.Duration("pause", 20*time.Millisecond, "pause after each batch of the migration")
	flag.Parse()
	if err := run(context.Background(), *url, *pause); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, url string, pause time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute) // This also limits the retries.
	defer cancel()
	pool, err := pgxpool.New(ctx, url)
	if err != nil {
		return err
	}
	defer pool.Close()
	_, err = pool.Exec(ctx, schema+sample)
	if e, ok := errors.AsType[*pgconn.PgError](err); err != nil && (!ok || e.Code != "42P06") { // duplicate_schema
		return fmt.Errorf("creating the schema: %w", err)
	}

	store := &Store{pool}
	group, ctx := errgroup.WithContext(ctx)
	var migrated atomic.Bool
	group.Go(func() error {
		defer migrated.Store(true)
		return store.Migrate(ctx, func(last uuid.UUID) {
			fmt.Println("migrated", last)
			time.Sleep(pause) // Leave capacity for the clients.
		})
	})
	for range 3 {
		group.Go(func() error { return client(ctx, store, &migrated) })
	}
	return group.Wait()
}

// client repeatedly tags a book of a random author, and adds a book. Its last round follows the migration.
func client(ctx context.Context, store *Store, migrated *atomic.Bool) error {
	for last := false; !last; time.Sleep(10 * time.Millisecond) {
		last = migrated.Load()
		books, err := store.ByAuthor(ctx, fmt.Sprint("Author ", rand.IntN(200)))
		if err != nil {
			return err
		}
		fmt.Println("found", len(books))
		if len(books) > 0 {
			book, tag := books[rand.IntN(len(books))], fmt.Sprint("shelf-", rand.IntN(1000))
			if err := store.AddTag(ctx, book.ID, tag); err != nil {
				return err
			}
			fmt.Println("tagged", book.ID, tag)
		}
		book := Book{ID: uuid.New(), Title: "Collected Essays", Authors: []string{"Ada", "Grace"}}
		if err := store.Add(ctx, book); err != nil {
			return err
		}
		fmt.Println("added", book.ID)
	}
	return nil
}
