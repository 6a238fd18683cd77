// Shop places orders from several concurrent customers, and then reports the sales with a follower read. See README.md.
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
	orders := flag.Int("orders", 50, "number of orders of each customer")
	flag.Parse()
	if err := run(context.Background(), *url, *orders); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, url string, orders int) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute) // This also limits the retries.
	defer cancel()
	pool, err := Connect(ctx, url)
	if err != nil {
		return err
	}
	defer pool.Close()
	_, err = pool.Exec(ctx, schema+sample)
	if e, ok := errors.AsType[*pgconn.PgError](err); err != nil && (!ok || e.Code != "42P06") { // duplicate_schema
		return fmt.Errorf("creating the schema: %w", err)
	}

	shop := &Shop{pool}
	customers, customersCtx := errgroup.WithContext(ctx)
	for range 4 {
		customers.Go(func() error { return customer(customersCtx, shop, orders) })
	}
	if err := customers.Wait(); err != nil {
		return err
	}

	time.Sleep(6 * time.Second) // A follower read lags by 4.5 s, and this report should include all orders.
	sales, err := shop.Sales(ctx)
	for _, item := range sales {
		fmt.Println("sold", item.SKU, item.Quantity)
	}
	return err
}

// customer registers a user, who then orders two random products at a time.
func customer(ctx context.Context, shop *Shop, orders int) error {
	user := uuid.New()
	if err := shop.Register(ctx, user, user.String()+"@example.org", 1_000_000); err != nil {
		return err
	}
	skus := []string{"boots", "compass", "lantern", "map", "rope", "socks", "stove", "tent"}
	for range orders {
		id, pick := uuid.New(), rand.Perm(len(skus))
		items := []Item{{skus[pick[0]], 1}, {skus[pick[1]], 1 + rand.IntN(3)}}
		switch err := shop.PlaceOrder(ctx, id, user, items); {
		case errors.Is(err, ErrOutOfStock), errors.Is(err, ErrNoMoney):
			fmt.Println("refused", id, err)
		case err != nil:
			return err
		default:
			fmt.Println("placed", id, items[0].SKU, items[0].Quantity, items[1].SKU, items[1].Quantity)
		}
	}
	return nil
}
