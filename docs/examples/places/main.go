// Places moves food trucks through a city, and finds the nearest ones. See README.md.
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

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

var (
	//go:embed schema.sql
	schema string
	//go:embed sample.sql
	sample string
)

func main() {
	url := flag.String("url", "postgresql://postgres@127.0.0.1:26257/postgres", "connection string")
	moves := flag.Int("moves", 60, "number of times that a truck moves")
	flag.Parse()
	if err := run(context.Background(), *url, *moves); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, url string, moves int) error {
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

	places := &Places{pool}
	for range moves {
		truck := 3 + 4*rand.IntN(20) // Every fourth place of the sample is a truck.
		to := Position{-9.14 + rand.NormFloat64()/50, 38.72 + rand.NormFloat64()/50}
		if err := places.Move(ctx, truck, to); err != nil {
			return err
		}
		fmt.Printf("moved %d to %.5f %.5f\n", truck, to.Longitude, to.Latitude)
		found, err := places.Nearest(ctx, "food truck", to)
		if err != nil {
			return err
		}
		fmt.Printf("nearest %+v\n", found)
	}
	return nil
}
