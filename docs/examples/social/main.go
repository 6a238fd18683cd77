// Social lets users follow the people who are recommended to them, and then prints some recommendations and distances
// in the resulting graph. See README.md.
package main

import (
	"context"
	_ "embed"
	"errors"
	"flag"
	"fmt"
	"log"
	"time"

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
	follows := flag.Int("follows", 40, "number of recommendations that each client accepts")
	flag.Parse()
	if err := run(context.Background(), *url, *follows); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, url string, follows int) error {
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

	network := &Network{pool}
	group, groupCtx := errgroup.WithContext(ctx)
	for first := range clients {
		group.Go(func() error { return client(groupCtx, network, first, follows) })
	}
	if err := group.Wait(); err != nil {
		return err
	}

	for user := int64(1); user <= 10; user++ {
		candidates, err := network.Recommend(ctx, user, 3)
		if err != nil {
			return err
		}
		fmt.Println("recommended", user, candidates)
		other := user * users / 10
		hops, found, err := network.Distance(ctx, user, other)
		if err != nil {
			return err
		}
		if found {
			fmt.Println("distance", user, other, hops)
		} else {
			fmt.Println("distance", user, other, "unknown")
		}
	}
	return nil
}

const (
	users   = 500 // in sample.sql
	clients = 4
)

// client acts for every fourth user, each of whom follows the best recommendation.
func client(ctx context.Context, network *Network, first, follows int) error {
	for n := range follows {
		user := int64((first+n*clients)%users + 1)
		candidates, err := network.Recommend(ctx, user, 1)
		if err != nil {
			return err
		}
		for _, c := range candidates {
			if err := network.Follow(ctx, user, c.User); err != nil {
				return err
			}
			fmt.Println("followed", user, c.User)
		}
	}
	return nil
}
