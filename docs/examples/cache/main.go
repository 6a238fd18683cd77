// Cache writes and reads strings and hashes from several clients, and shows that entries expire. See README.md.
package main

import (
	"context"
	_ "embed"
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"golang.org/x/sync/errgroup"
)

//go:embed schema.sql
var schema string

func main() {
	url := flag.String("url", "postgresql://postgres@127.0.0.1:26257/postgres", "connection string")
	rounds := flag.Int("rounds", 40, "number of rounds of each client")
	flag.Parse()
	if err := run(context.Background(), *url, *rounds); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, url string, rounds int) error {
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

	cache := &Cache{pool}
	clients, ctx := errgroup.WithContext(ctx)
	for range 4 {
		clients.Go(func() error { return client(ctx, cache, rounds) })
	}
	return clients.Wait()
}

// client uses keys of its own. Its entries live for an hour, except for the last ones.
func client(ctx context.Context, cache *Cache, rounds int) error {
	prefix := fmt.Sprintf("%08x:", rand.Uint32())
	randomKey := func() string { return prefix + strconv.Itoa(rand.IntN(10)) }
	for round := range rounds {
		if err := write(ctx, cache, randomKey(), strconv.Itoa(round), time.Hour); err != nil {
			return err
		}
		if err := read(ctx, cache, randomKey()); err != nil {
			return err
		}
	}
	key := prefix + "brief"
	if err := write(ctx, cache, key, "gone", time.Second); err != nil {
		return err
	}
	time.Sleep(2 * time.Second)
	return read(ctx, cache, key)
}

// write sets a string, and one of the fields of a hash with the same key.
func write(ctx context.Context, cache *Cache, key, value string, ttl time.Duration) error {
	if err := cache.Set(ctx, key, value, ttl); err != nil {
		return err
	}
	fmt.Println("set", key, value, ttl)
	field := []string{"cart", "theme", "user"}[rand.IntN(3)]
	if err := cache.HSet(ctx, key, map[string]string{field: value}, ttl); err != nil {
		return err
	}
	fmt.Println("hset", key, field, value, ttl)
	return nil
}

func read(ctx context.Context, cache *Cache, key string) error {
	value, found, err := cache.Get(ctx, key)
	if err != nil {
		return err
	}
	if !found {
		value = "(nil)"
	}
	fmt.Println("get", key, value)
	fields, err := cache.HGetAll(ctx, key)
	if err != nil {
		return err
	}
	fmt.Println("hgetall", key, fields)
	return nil
}
