// Locks numbers invoices under a distributed lock, once with leases and once with advisory locks. It shows how a
// fencing token rejects a holder that has paused for too long. See README.md.
package main

import (
	"context"
	_ "embed"
	"errors"
	"flag"
	"fmt"
	"log"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"golang.org/x/sync/errgroup"
)

//go:embed schema.sql
var schema string

func main() {
	url := flag.String("url", "postgresql://postgres@127.0.0.1:26257/postgres", "connection string")
	invoices := flag.Int("invoices", 20, "number of invoices of each client")
	flag.Parse()
	if err := run(context.Background(), *url, *invoices); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, url string, invoices int) error {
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

	const ttl = 2 * time.Second
	clerks := []clerk{
		{&Leases{pool, ttl}, &Ledger{pool, "lease"}},
		{&AdvisoryLocks{url, ttl}, &Ledger{pool, "advisory"}},
	}
	for _, c := range clerks {
		// This holder does not continue until another client has taken over the lock and issued an invoice.
		if err := c.issue(ctx, func() error { return c.issue(ctx, nil) }); err != nil {
			return err
		}
	}
	clients, ctx := errgroup.WithContext(ctx)
	for _, c := range slices.Repeat(clerks, 2) {
		clients.Go(func() error {
			for range invoices {
				if err := c.issue(ctx, nil); err != nil {
					return err
				}
			}
			return nil
		})
	}
	return clients.Wait()
}

type clerk struct {
	locker Locker
	ledger *Ledger
}

// issue adds an invoice with the next number. If pause is not nil, it runs at the worst moment: between reading the
// number and using it.
func (c clerk) issue(ctx context.Context, pause func() error) error {
	token, release, err := c.locker.Acquire(ctx, c.ledger.name)
	if err != nil {
		return err
	}
	defer release()
	number, err := c.ledger.NextNumber(ctx, token)
	if err == nil && pause != nil {
		err = pause()
	}
	if err == nil {
		err = c.ledger.Append(ctx, token, number)
	}
	switch {
	case errors.Is(err, ErrFenced):
		fmt.Println("rejected", c.ledger.name, "token", token)
	case err != nil:
		return err
	default:
		fmt.Println("issued", c.ledger.name, "token", token, "number", number)
	}
	return nil
}
