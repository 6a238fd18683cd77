package main

import (
	"cmp"
	"context"
	"errors"
	"log"
	"slices"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/cairndb/cairn/pgwire/retry"
)

// idempotent retries after conflicts, lost connections and unknown outcomes. It suits only work that may commit twice.
var idempotent = retry.Options{
	Reconnect:  true,
	Idempotent: true,
	OnRetry:    func(a retry.Attempt) { log.Print("retrying after: ", a.Err) },
}

// These errors mean that an order was not placed.
var (
	ErrOutOfStock = errors.New("out of stock")
	ErrNoMoney    = errors.New("not enough money")
)

// Shop keeps users and their orders. It is safe for concurrent use.
type Shop struct{ pool *pgxpool.Pool }

// Item is a quantity of a product.
type Item struct {
	SKU      string
	Quantity int
}

// Register adds a user with a balance in cents. It does nothing if the ID exists.
func (s *Shop) Register(ctx context.Context, id uuid.UUID, email string, balance int64) error {
	return retry.Statement(ctx, idempotent, func() error {
		_, err := s.pool.Exec(ctx, `INSERT INTO shop.users VALUES ($1, $2, $3) ON CONFLICT (id) DO NOTHING`,
			id, email, balance)
		return err
	})
}

// PlaceOrder takes items from the stock and charges the user for them. It does nothing if the order's ID exists, so
// after an error the caller may repeat it with the same ID.
func (s *Shop) PlaceOrder(ctx context.Context, id, user uuid.UUID, items []Item) error {
	// Orders that lock their products in the same order cannot deadlock.
	items = slices.SortedFunc(slices.Values(items), func(a, b Item) int { return cmp.Compare(a.SKU, b.SKU) })
	err := retry.Pgx(ctx, s.pool, idempotent, func(tx pgx.Tx) error {
		tag, err := tx.Exec(ctx, `INSERT INTO shop.orders VALUES ($1, $2) ON CONFLICT (id) DO NOTHING`, id, user)
		if err != nil || tag.RowsAffected() == 0 {
			return err // If the order exists, an earlier attempt has committed all of it.
		}
		var batch pgx.Batch // The remaining statements share one round trip.
		for _, item := range items {
			batch.Queue(`UPDATE shop.products SET stock = stock - $2 WHERE sku = $1`, item.SKU, item.Quantity)
			batch.Queue(`
				INSERT INTO shop.order_items VALUES ($1, $2, $3, (SELECT price FROM shop.products WHERE sku = $2))`,
				id, item.SKU, item.Quantity)
		}
		batch.Queue(`
			UPDATE shop.users
			SET balance = balance - (SELECT sum(quantity * price) FROM shop.order_items WHERE order_id = $1)
			WHERE id = $2`, id, user)
		return tx.SendBatch(ctx, &batch).Close()
	})
	// The attempt that violated a constraint had not found the order, so no earlier attempt has committed either.
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		switch e.ConstraintName {
		case "enough_stock":
			return ErrOutOfStock
		case "enough_money":
			return ErrNoMoney
		}
	}
	return err
}

// Sales returns the quantities that had been sold a few seconds ago, largest first. The nearest replica of each range
// can answer, and the query neither waits for orders nor makes them retry.
func (s *Shop) Sales(ctx context.Context) (sales []Item, err error) {
	err = retry.Statement(ctx, idempotent, func() (err error) {
		rows, _ := s.pool.Query(ctx, `
			SELECT sku, sum(quantity) FROM shop.order_items AS OF SYSTEM TIME follower_read_timestamp()
			GROUP BY sku ORDER BY 2 DESC`) // CollectRows reports the error.
		sales, err = pgx.CollectRows(rows, pgx.RowToStructByPos[Item])
		return err
	})
	return sales, err
}
